//! Today's processes on the data of a whole cluster of an earlier release: its archive `cluster-data.tar.zst`, which
//! `tests/releases/README.md` describes.

use std::{
    fs,
    net::{TcpListener, UdpSocket},
    path::{Path, PathBuf},
    process::Command,
};

use super::{Builder, Cluster, bucket::Bucket, builder::START_LIMIT};
use crate::{Member, Release, bindings::run, config, eventually_within, postgres, within};

/// The section and key of each address that is replaced. The nodes keep their `cluster_address`: Raft stores the address with
/// which a node joined, and changing it needs a majority that can already communicate.
const ADDRESSES: [(&str, &str, Member); 5] = [
    ("nodes.1", "admin_address", Member::Node(1)),
    ("nodes.2", "admin_address", Member::Node(2)),
    ("nodes.3", "admin_address", Member::Node(3)),
    ("routers.1", "client_address", Member::Router(1)),
    ("workers.1", "admin_address", Member::Worker(1)),
];

/// By the number of the store.
const DATABASES: [(u32, &str); 2] = [(1, "store_a"), (2, "store_b")];

/// Where Redis finds what was kept, in the cluster's folder.
pub(super) const REDIS: &str = "data/redis";

/// Three nodes, a router, a worker and two stores, which hold what they were left.
#[derive(Debug)]
pub struct Inherited {
    pub cluster: Cluster,
    /// What else is in the archive: `check.py`, `clients/dora`, …
    pub files: PathBuf,
    /// Whoever listens here has the nodes' ports: one test at a time, of all on this machine.
    _turn: TcpListener,
}

impl Inherited {
    /// Starts all of it, and waits until it is ready.
    pub async fn start(release: Release) -> Self {
        // Who checks asks more than people do.
        let mut cluster = Builder::default().routers(1).workers(1).set("limits.enabled", false).prepare();
        let files = cluster.folder.join("inherited");
        release.unpack("cluster-data.tar.zst", &files);
        // Its configuration names paths from the folder that both are in.
        fs::rename(files.join("data"), cluster.folder.join("data")).expect("an empty folder gives way");
        let configuration = fs::read_to_string(files.join("cluster.toml")).expect("the archive has a configuration");
        let turn = eventually_within("the old ports to be free", START_LIMIT, async || take_turn(&configuration)).await;
        cluster.shape.slots = setting(&configuration, "cluster", "slots").parse().expect("a number");
        let bucket = cluster.folder.join("data/bucket");
        if bucket.is_dir() {
            fs::rename(bucket, cluster.folder.join("bucket")).expect("a folder can be moved");
            cluster.bucket = Some(Bucket::start(&cluster.folder, cluster.ports.take(), None));
        }
        fs::write(cluster.config_path(), moved(&configuration, &cluster)).expect("a file can be written");
        within("an inherited cluster's start", START_LIMIT, async {
            cluster.start_servers().await;
            for (store, name) in DATABASES {
                cluster.fill_store(store, &files.join("dumps").join(name).with_extension("sql"));
            }
            cluster.start_ours().await;
        })
        .await;
        Self { cluster, files, _turn: turn }
    }
}

impl Cluster {
    /// By a dump, which every Postgres reads: a data folder is for one version only.
    fn fill_store(&self, store: u32, dump: &Path) {
        let server = self.address(Member::Postgres);
        let (host, port) = (server.ip().to_string(), server.port().to_string());
        let mut psql = Command::new("psql");
        psql.args(["-X", "-q", "-v", "ON_ERROR_STOP=1", "-h", &host, "-p", &port, "-U", postgres::USER]);
        run(psql.args(["-d", &config::store_database(store), "-f"]).arg(dump));
    }
}

/// A value in the archive's configuration, without quotes.
fn setting<'a>(configuration: &'a str, section: &str, key: &str) -> &'a str {
    let header = format!("[{section}]");
    let lines = configuration.lines().skip_while(|line| *line != header).skip(1);
    let value =
        lines.take_while(|line| !line.starts_with('[')).find_map(|line| line.strip_prefix(key)?.strip_prefix(" = "));
    value.unwrap_or_else(|| panic!("the configuration has no {section}.{key}")).trim_matches('"')
}

/// `None` while one of the nodes' ports is in use, by another test or by an outgoing connection.
fn take_turn(configuration: &str) -> Option<TcpListener> {
    let nodes = ["nodes.1", "nodes.2", "nodes.3"].map(|node| setting(configuration, node, "cluster_address"));
    let turn = TcpListener::bind(nodes[0]).ok()?;
    nodes.iter().all(|address| UdpSocket::bind(address).is_ok()).then_some(turn)
}

/// The configuration with this cluster's addresses and databases in place of the old ones.
fn moved(configuration: &str, cluster: &Cluster) -> String {
    let old = |section: &str, key: &str| setting(configuration, section, key);
    let processes = ADDRESSES.map(|(section, key, member)| (old(section, key), cluster.address(member).to_string()));
    let stores = DATABASES.map(|(store, _)| (old(&format!("stores.{store}"), "dsn"), cluster.dsn(store)));
    let redis = (old("redis", "url"), format!("redis://{}/0", cluster.address(Member::Redis)));
    let changes = processes.into_iter().chain(stores).chain([redis]);
    changes.fold(configuration.to_owned(), |text, (old, new)| text.replace(old, &new))
}
