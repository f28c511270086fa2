//! A cluster whose processes joined by address. Its shard map has the addresses of its nodes and stores, so these keep their ports.

use std::{
    fs,
    net::{SocketAddr, TcpListener, UdpSocket},
    process::Command,
};

use tokio::{io::copy_bidirectional, net::TcpStream};

use super::{Builder, Inherited, START_LIMIT};
use crate::{
    Member, Release,
    bindings::run,
    eventually_within,
    member::{Process, binary},
    postgres, within,
};

const ARCHIVE: &str = "joined-data.tar.zst";
/// Where the archive's shard map has its stores.
const POSTGRES: &str = "127.0.0.1:9490";
/// Of its nodes, in the order of their ids. The first has the issuer, and is the seed.
const CLUSTER_PORTS: [u16; 3] = [9561, 9562, 9563];

impl Inherited {
    /// Starts the three nodes on their folders. A router and a worker join with the archive's tokens.
    pub async fn start_joined(release: Release) -> Self {
        let mut joined = Self::lay_out_joined(release, CLUSTER_PORTS.len() as u32).await;
        joined.cluster.load_dumps(&joined.files);
        for member in joined.cluster.members().into_iter().filter(|member| member.is_ours()) {
            joined.start_machine(member);
        }
        joined.wait_ready().await;
        joined
    }

    /// Restores that cluster's backup into empty stores, with one node that has lost its folder.
    pub async fn restore_joined(release: Release) -> Self {
        let mut joined = Self::lay_out_joined(release, 1).await;
        release.unpack("backup.tar.zst", &joined.files);
        fs::remove_dir_all(joined.files.join("machines/node-1/data/data")).expect("a folder can be removed");
        joined.start_machine(Member::Node(1));
        let mut restore = joined.cluster.binary("tertuliactl");
        let path = std::env::var("PATH").unwrap_or_default();
        restore.env("PATH", format!("{}:{path}", postgres::programs().display()));
        restore.arg("restore").arg(joined.files.join("backup"));
        tokio::task::spawn_blocking(move || run(&mut restore)).await.expect("the backup is restored");
        joined.start_machine(Member::Router(1));
        joined.start_machine(Member::Worker(1));
        joined.wait_ready().await;
        joined
    }

    /// Starts Postgres and Redis. The cluster's own folder becomes the operator's.
    async fn lay_out_joined(release: Release, nodes: u32) -> Self {
        let cluster = Builder::default().nodes(nodes).stores(2).routers(1).workers(1).prepare();
        within("Postgres and Redis", START_LIMIT, cluster.start_servers()).await;
        let files = cluster.folder.join("inherited");
        release.unpack(ARCHIVE, &files);
        fs::rename(files.join("data"), cluster.folder.join("data")).expect("an empty folder gives way");
        fs::copy(files.join("cluster.toml"), cluster.config_path()).expect("a file can be copied");
        // The issuer lasts three years, and this renews it.
        cluster.ctl_ok(&["pki", "--issuer"]);
        for name in ["issuer.pem", "issuer.key"] {
            let [from, to] = [&cluster.folder, &files.join("machines/node-1")].map(|it| it.join("data/pki").join(name));
            fs::copy(from, to).expect("a file can be copied");
        }
        let turn = eventually_within("the old ports to be free", START_LIMIT, async || take_turn()).await;
        let listener = turn.try_clone().and_then(tokio::net::TcpListener::from_std).expect("a listener can be shared");
        tokio::spawn(forward(listener, cluster.address(Member::Postgres)));
        Self { cluster, files, _turn: turn }
    }

    /// Starts a process without an id, in its machine's folder.
    fn start_machine(&mut self, member: Member) {
        let cluster = &mut self.cluster;
        let address = cluster.address(member);
        let (program, settings) = match member {
            Member::Node(id) => {
                let port = CLUSTER_PORTS[id as usize - 1];
                ("tertulia-node", vec![format!("cluster_port={port}"), format!("node_admin_port={}", address.port())])
            }
            Member::Router(_) => {
                let admin = format!("router_admin_port={}", cluster.ports.take());
                (
                    "tertulia-router",
                    vec!["token_file=join.token".to_owned(), format!("client_address={address}"), admin],
                )
            }
            _ => {
                let admin = format!("worker_admin_port={}", address.port());
                ("tertulia-worker", vec!["token_file=join.token".to_owned(), admin])
            }
        };
        let folder = self.files.join("machines").join(member.to_string());
        fs::copy(cluster.config_path(), folder.join("cluster.toml")).expect("a file can be copied");
        let mut command = Command::new(binary(program));
        command.env_clear().args(settings.iter().map(|setting| format!("--set=join.{setting}")));
        command.arg(format!("--set=redis.url=redis://{}/0", cluster.address(Member::Redis)));
        cluster.running.lock().insert(member, Process::spawn(command, &folder, &cluster.log_path(member)));
    }

    async fn wait_ready(&self) {
        for member in self.cluster.members() {
            self.cluster.wait_ready(member).await;
        }
    }
}

/// `None` while one of the ports is in use.
fn take_turn() -> Option<TcpListener> {
    let turn = TcpListener::bind(POSTGRES).ok()?;
    turn.set_nonblocking(true).expect("a socket can be made non-blocking");
    CLUSTER_PORTS.iter().all(|port| UdpSocket::bind(("127.0.0.1", *port)).is_ok()).then_some(turn)
}

/// Passes each connection on to the test's Postgres, until the test ends.
async fn forward(listener: tokio::net::TcpListener, postgres: SocketAddr) {
    while let Ok((mut client, _)) = listener.accept().await {
        tokio::spawn(async move {
            let mut server = TcpStream::connect(postgres).await?;
            client.set_nodelay(true)?;
            server.set_nodelay(true)?;
            copy_bidirectional(&mut client, &mut server).await
        });
    }
}
