//! How a cluster under test comes up.

use std::{
    collections::BTreeMap,
    fs,
    net::{IpAddr, Ipv4Addr},
    time::Duration,
};

use parking_lot::Mutex;

use super::{Cluster, bucket::Bucket, clock::Clock, releases::Earlier};
use crate::{
    FakeFcm, Hosts, Member, Release, config,
    config::{Addresses, Shape},
    folder::new_folder,
    ports::PortBlock,
    postgres::PostgresFolder,
    watchdog::Watchdog,
    within,
};

/// From an empty folder until every process is ready.
pub(super) const START_LIMIT: Duration = Duration::from_secs(60);

/// Slots of a cluster unless told otherwise. Each has a dozen tables, which take their time to be made.
pub const SLOTS: u32 = 8;

/// Three times the default timings. With the defaults, unoptimised nodes spend a quarter of a core on heartbeats in
/// each running cluster.
const CALM: [(&str, u32); 4] = [
    ("node.node_timeout_ms", 1_800),
    ("node.raft_heartbeat_ms", 150),
    ("node.raft_election_min_ms", 450),
    ("node.raft_election_max_ms", 900),
];

/// What a cluster is to be. Three nodes, two routers, no worker, two stores and [`SLOTS`] unless told otherwise; with no nodes and
/// no routers it is just a Postgres and a Redis, and needs no binaries.
#[derive(Debug, Clone)]
pub struct Builder {
    shape: Shape,
    settings: Vec<(String, String)>,
    on_hosts: bool,
    on_disks: bool,
    has_bucket: bool,
    has_clock: bool,
    counts_statements: bool,
    routers_join: bool,
    elsewhere: BTreeMap<u32, String>,
    release: Option<Release>,
}

/// What most tests need in order to set a scene quickly: a user adds anybody to a group, encrypts, takes any name and picture, and
/// reacts with text.
const OPEN: [(&str, &str); 5] = [
    ("search.people", "true"),
    ("conversations.encryption", "allowed"),
    ("profiles.users_edit", "name,avatar_url,custom"),
    ("profiles.picture_hosts", "example.org,example.com,127.0.0.1"),
    (TEXT_REACTIONS, "true"),
];
/// The previous release does not know this key.
const TEXT_REACTIONS: &str = "conversations.text_reactions";

impl Default for Builder {
    fn default() -> Self {
        Self {
            shape: Shape { nodes: 3, routers: 2, workers: 0, stores: 2, slots: SLOTS, has_standby: false },
            settings: (CALM.into_iter().map(|(key, value)| (key.to_owned(), value.to_string())))
                .chain(OPEN.map(|(key, value)| (key.to_owned(), value.to_owned())))
                .collect(),
            on_hosts: false,
            on_disks: false,
            has_bucket: false,
            has_clock: false,
            counts_statements: false,
            routers_join: false,
            elsewhere: BTreeMap::new(),
            release: None,
        }
    }
}

impl Builder {
    pub fn nodes(mut self, count: u32) -> Self {
        self.shape.nodes = count;
        self
    }

    pub fn routers(mut self, count: u32) -> Self {
        self.shape.routers = count;
        self
    }

    pub fn workers(mut self, count: u32) -> Self {
        self.shape.workers = count;
        self
    }

    pub fn stores(mut self, count: u32) -> Self {
        self.shape.stores = count;
        self
    }

    pub fn slots(mut self, count: u32) -> Self {
        self.shape.slots = count;
        self
    }

    /// A setting of every node, router and worker: `set("node.fold_interval_ms", 20)`.
    pub fn set(mut self, key: &str, value: impl ToString) -> Self {
        self.settings.retain(|(known, _)| known != key);
        self.settings.push((key.to_owned(), value.to_string()));
        self
    }

    /// Uses the product's default timings for failure detection: for tests of how soon a take-over happens.
    pub fn as_shipped(mut self) -> Self {
        self.settings.retain(|(known, _)| CALM.iter().all(|(key, _)| key != known));
        self
    }

    /// Uses the product's defaults for what users may do with each other. Call it before [`set`](Self::set).
    pub fn with_default_privacy(mut self) -> Self {
        self.settings.retain(|(known, _)| OPEN.iter().all(|(key, _)| key != known));
        self
    }

    /// Uses timeouts so long that a loaded machine causes no take-over: for tests that one would disturb.
    pub fn long_timeouts(self) -> Self {
        self.set("node.node_timeout_ms", 4_000)
    }

    /// Aborts no move that a loaded machine slows down: for tests of what a move keeps, and not of how long users wait for it.
    pub fn long_timeouts_for_moves(self) -> Self {
        self.set("node.move_sealed_ms", 4_000)
    }

    /// Routers close no session for silence: for tests that leave sessions unread for long, so that they answer no ping.
    pub fn without_pings(self) -> Self {
        self.set("router.ping_interval_ms", 300_000)
    }

    pub fn set_all(self, settings: Vec<(String, String)>) -> Self {
        settings.into_iter().fold(self, |builder, (key, value)| builder.set(&key, value))
    }

    /// Workers notify Android and iOS devices by this.
    pub fn notifying_by(self, fcm: &FakeFcm) -> Self {
        self.set("push.fcm_endpoint", fcm.endpoint())
            .set("push.fcm_service_account_file", fcm.service_account_file().display())
    }

    /// Each process on a host of its own: see [`Hosts`].
    pub fn on_hosts(mut self) -> Self {
        self.on_hosts = true;
        self
    }

    /// Each store's tables on a disk of its own: see [`Disks`](crate::Disks).
    pub fn on_disks(mut self) -> Self {
        self.on_disks = true;
        self
    }

    /// All stores have a standby, for which no commit waits.
    pub fn with_standby(mut self) -> Self {
        self.shape.has_standby = true;
        self
    }

    /// Routers accept files, into an S3 server of the cluster's own: the program `tertulia-bucket`.
    pub fn with_bucket(mut self) -> Self {
        self.has_bucket = true;
        self
    }

    /// The test can move the time forward: see [`Cluster::advance_clock`].
    pub fn with_clock(mut self) -> Self {
        self.has_clock = true;
        self
    }

    /// Postgres loads `pg_stat_statements`.
    pub fn counting_statements(mut self) -> Self {
        self.counts_statements = true;
        self
    }

    /// A store that is not in the cluster's own Postgres. Its database is there, and empty.
    pub fn store_at(mut self, store: u32, dsn: String) -> Self {
        self.elsewhere.insert(store, dsn);
        self
    }

    /// Begins as a cluster of an earlier release, whose `tertuliactl` makes it; [`Cluster::upgrade`] has its processes follow one by
    /// one.
    pub fn release(mut self, release: &Release) -> Self {
        self.release = Some(*release);
        self.settings.retain(|(key, _)| key != TEXT_REACTIONS);
        self
    }

    /// Routers join by address, under a new id at each start, with certificates that last so long.
    pub fn routers_joining(mut self, certificate_lifetime: Duration) -> Self {
        self.routers_join = true;
        self.set("tls.certificate_lifetime_ms", certificate_lifetime.as_millis())
    }

    /// Starts everything, initialises the cluster, and waits until all is ready.
    pub async fn start(self) -> Cluster {
        let cluster = self.prepare();
        within("the cluster's start", START_LIMIT, cluster.start_all()).await;
        cluster
    }

    /// Its folder and its configuration alone: for tests of what starts it.
    pub fn lay_out(self) -> Cluster {
        self.prepare()
    }

    /// Lays out the folder, but starts no node and no router: for tests of starting itself.
    pub async fn start_servers(self) -> Cluster {
        let cluster = self.prepare();
        within("Postgres and Redis", START_LIMIT, cluster.start_servers()).await;
        cluster
    }

    pub(super) fn prepare(self) -> Cluster {
        assert!(!(self.on_hosts && self.shape.has_standby), "standbys run on this host");
        assert!(!(self.on_hosts && self.has_bucket), "other hosts cannot reach the bucket");
        let folder = new_folder();
        let watchdog = Watchdog::start(&folder);
        let mut ports = PortBlock::reserve();
        // Workers are where the test is, with the push services that it plays.
        let have_hosts = |member: &Member| !matches!(member, Member::Worker(_));
        let hosts = self.on_hosts.then(|| Hosts::create(&folder, self.shape.members().into_iter().filter(have_hosts)));
        let ip = |member| {
            let host = hosts.as_ref().filter(|hosts| hosts.has(member));
            host.map_or(IpAddr::V4(Ipv4Addr::LOCALHOST), |hosts| hosts.ip(member))
        };
        let addresses = Addresses::assign(self.shape, &mut ports, ip);
        fs::create_dir(folder.join("log")).expect("a folder can be made");
        fs::create_dir(folder.join("data")).expect("a folder can be made");
        fs::write(folder.join("cluster.toml"), config::cluster_toml(self.shape, &addresses, &self.elsewhere))
            .expect("a file can be written");
        let clock = self.has_clock.then(|| Clock::create(&folder));
        let bucket = self.has_bucket.then(|| Bucket::start(&folder, ports.take(), clock.as_ref()));
        let network = hosts.as_ref().map(Hosts::network);
        let mut postgres = PostgresFolder::create(&folder, addresses.of(Member::Postgres), network.as_deref());
        if self.counts_statements {
            postgres.count_statements();
        }
        if self.on_disks {
            postgres.add_disks(self.shape.stores);
        }
        let ours = self.shape.members().into_iter().filter(|member| member.is_ours());
        let earlier = self.release.map(|release| Earlier::new(release, ours));
        Cluster {
            shape: self.shape,
            settings: self.settings,
            addresses,
            postgres,
            elsewhere: self.elsewhere,
            hosts,
            bucket,
            clock,
            routers_join: self.routers_join,
            earlier,
            running: Mutex::new(BTreeMap::new()),
            folder,
            watchdog: Some(watchdog),
            ports,
        }
    }
}

impl Cluster {
    pub(super) async fn start_servers(&self) {
        self.start(Member::Postgres);
        self.start(Member::Redis);
        if self.shape.nodes + self.shape.routers > 0 {
            self.expect_ctl(if self.routers_join { &["pki", "--issuer"] } else { &["pki"] });
        }
        self.wait_ready(Member::Postgres).await;
        self.wait_ready(Member::Redis).await;
        if let Some(bucket) = &self.bucket {
            bucket.wait_ready().await;
        }
        let admin = self.sql_database("postgres").await.expect("Postgres is ready");
        for store in (1..=self.shape.stores).filter(|store| !self.elsewhere.contains_key(store)) {
            // The default strategy writes the whole template to the WAL, and takes three times as long.
            let mut create = format!("CREATE DATABASE {} STRATEGY FILE_COPY", config::store_database(store));
            if let Some(disks) = self.postgres.disks() {
                let folder = disks.folder(store);
                let space = format!("CREATE TABLESPACE disk_{store} LOCATION '{}'", folder.display());
                admin.batch_execute(&space).await.expect("a tablespace can be made");
                create += &format!(" TABLESPACE disk_{store}");
            }
            admin.batch_execute(&create).await.expect("a database can be made");
        }
        if self.shape.has_standby {
            self.postgres.make_standby(self.address(Member::Postgres), self.address(Member::Standby));
            self.start(Member::Standby);
            self.wait_ready(Member::Standby).await;
        }
    }

    async fn start_all(&self) {
        self.start_servers().await;
        self.start_ours().await;
    }

    pub(super) async fn start_ours(&self) {
        let all = self.members();
        let ours = || all.iter().copied().filter(|member| member.is_ours());
        ours().for_each(|member| self.start(member));
        if self.shape.nodes > 0 {
            self.initialise().await;
        }
        for member in ours() {
            self.wait_ready(member).await;
        }
    }

    /// The explicit, once-only step of a new cluster.
    pub async fn initialise(&self) {
        let mut command = self.first_binary("tertuliactl");
        command.arg("init");
        let output = tokio::task::spawn_blocking(move || command.output()).await.expect("no panic").expect("it starts");
        assert!(output.status.success(), "tertuliactl init: {}", String::from_utf8_lossy(&output.stderr));
    }
}
