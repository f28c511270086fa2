//! Today's processes on the data of a whole cluster of an earlier release: one of the archives that
//! `tests/releases/README.md` describes.

mod joined;

use std::{
    fs,
    net::{TcpListener, UdpSocket},
    ops::RangeInclusive,
    path::{Path, PathBuf},
    process::Command,
};

use super::{Builder, Cluster, bucket::Bucket, builder::START_LIMIT};
use crate::{Member, Release, bindings::run, config, eventually_within, postgres, within};

/// The names of the dumps, in the order of the stores' numbers.
const DATABASES: [&str; 2] = ["store_a", "store_b"];

/// Where Redis finds what was kept, in the cluster's folder.
pub(super) const REDIS: &str = "data/redis";

/// The archive's nodes and stores with their data, a router and a worker.
#[derive(Debug)]
pub struct Inherited {
    pub cluster: Cluster,
    /// What else is in the archive: `check.py`, `clients/dora`, …
    pub files: PathBuf,
    /// Whoever listens here has the archive's fixed ports: one test at a time, of all on this machine.
    _turn: TcpListener,
}

impl Inherited {
    /// Starts the release's main cluster, and waits until it is ready.
    pub async fn start(release: Release) -> Self {
        Self::start_from(release, "cluster-data.tar.zst").await
    }

    /// The same for another of its archives.
    pub async fn start_from(release: Release, archive: &str) -> Self {
        let configuration = release.read_in(archive, "cluster.toml");
        let count = |kind: &str| configuration.matches(&format!("\n[{kind}.")).count() as u32;
        let builder = Builder::default().nodes(count("nodes")).stores(count("stores")).routers(1).workers(1);
        // What an upgrade asks of a cluster with encryption and pictures.
        let decisions = [("conversations.encryption", "allowed"), ("profiles.picture_hosts", "example.org")];
        let decisions = decisions.map(|(key, value)| (key.to_owned(), value.to_owned())).into();
        // The checks send more requests than the limits allow.
        let mut cluster = builder.with_default_privacy().set("limits.enabled", false).set_all(decisions).prepare();
        let files = cluster.folder.join("inherited");
        release.unpack(archive, &files);
        // Its configuration names paths from the folder that both are in.
        fs::rename(files.join("data"), cluster.folder.join("data")).expect("an empty folder gives way");
        let reserve = async || take_turn(&configuration, cluster.shape.nodes);
        let turn = eventually_within("the old ports to be free", START_LIMIT, reserve).await;
        cluster.shape.slots = setting(&configuration, "cluster", "slots").parse().expect("a number");
        let bucket = cluster.folder.join("data/bucket");
        if bucket.is_dir() {
            fs::rename(bucket, cluster.folder.join("bucket")).expect("a folder can be moved");
            cluster.bucket = Some(Bucket::start(&cluster.folder, cluster.ports.take(), None));
        }
        fs::write(cluster.config_path(), moved(&configuration, &cluster)).expect("a file can be written");
        within("an inherited cluster's start", START_LIMIT, async {
            cluster.start_servers().await;
            cluster.load_dumps(&files);
            cluster.start_ours().await;
        })
        .await;
        Self { cluster, files, _turn: turn }
    }
}

impl Cluster {
    /// The numbers of its stores.
    pub const fn stores(&self) -> RangeInclusive<u32> {
        1..=self.shape.stores
    }

    /// Fills the empty stores from an unpacked archive. It has dumps because a data folder fits only one version of Postgres.
    pub fn load_dumps(&self, files: &Path) {
        // A dump lacks the replication of a move that is under way. An archive with one has a second script for each store.
        for extension in ["sql", "replication.sql"] {
            for (store, name) in self.stores().zip(DATABASES) {
                let script = files.join("dumps").join(name).with_extension(extension);
                if extension == "sql" || script.exists() {
                    self.run_script(store, &script);
                }
            }
        }
    }

    fn run_script(&self, store: u32, script: &Path) {
        let server = self.address(Member::Postgres);
        let (host, port) = (server.ip().to_string(), server.port().to_string());
        let mut psql = Command::new("psql");
        psql.args(["-X", "-q", "-v", "ON_ERROR_STOP=1", "-h", &host, "-p", &port, "-U", postgres::USER]);
        psql.args(["-v", &format!("source={}", self.dsn(1))]);
        run(psql.args(["-d", &config::store_database(store), "-f"]).arg(script));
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
fn take_turn(configuration: &str, nodes: u32) -> Option<TcpListener> {
    let nodes: Vec<&str> =
        (1..=nodes).map(|id| setting(configuration, &format!("nodes.{id}"), "cluster_address")).collect();
    let turn = TcpListener::bind(nodes[0]).ok()?;
    nodes.iter().all(|address| UdpSocket::bind(address).is_ok()).then_some(turn)
}

/// The configuration with this cluster's addresses and databases in place of the old ones. The nodes keep their `cluster_address`:
/// Raft stores the address with which a node joined, and changing it needs a majority that can already communicate.
fn moved(configuration: &str, cluster: &Cluster) -> String {
    let old = |section: &str, key: &str| setting(configuration, section, key);
    let address = |member| cluster.address(member).to_string();
    let mut changes = vec![
        (old("routers.1", "client_address"), address(Member::Router(1))),
        (old("workers.1", "admin_address"), address(Member::Worker(1))),
        (old("redis", "url"), format!("redis://{}/0", address(Member::Redis))),
    ];
    for id in 1..=cluster.shape.nodes {
        changes.push((old(&format!("nodes.{id}"), "admin_address"), address(Member::Node(id))));
    }
    for id in 1..=cluster.shape.stores {
        changes.push((old(&format!("stores.{id}"), "dsn"), cluster.dsn(id)));
    }
    changes.into_iter().fold(configuration.to_owned(), |text, (old, new)| text.replace(old, &new))
}
