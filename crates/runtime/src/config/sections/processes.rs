//! The configuration of the processes: addresses, identities and tuning.

use std::{collections::BTreeMap, num::NonZeroU32, path::PathBuf};

use serde::{Deserialize, Deserializer, de};
use tertulia_shard_map::{Level, SlotCount, StoreId, Weight};
use tertulia_wire::client::ClientVersion;

use crate::{
    ClusterName,
    config::{Address, Network, OriginPattern, Secret},
};

/// `[cluster]`: what all processes must agree on.
#[derive(Debug, Clone, PartialEq, Deserialize)]
#[serde(deny_unknown_fields, default)]
pub struct ClusterConfig {
    /// The number of slots. It is read when the cluster is initialised, and fixed from then on.
    pub slots: SlotCount,
    /// The parent of each process's own data folder: `node-1`, …
    pub data_dir: PathBuf,
    /// The folder with the passwords of stores that the shard map locates.
    pub secrets_dir: PathBuf,
    /// Caps the cluster's level, so that you can still roll back to the release of that level. With `None`, it rises as
    /// far as all processes support.
    pub level_max: Option<Level>,
}

impl Default for ClusterConfig {
    fn default() -> Self {
        Self {
            slots: SlotCount::DEFAULT,
            data_dir: ".tertulia/data".into(),
            secrets_dir: ".tertulia/secrets".into(),
            level_max: None,
        }
    }
}

/// `[tls]`: the identities of the processes.
#[derive(Debug, Clone, PartialEq, Eq, Deserialize)]
#[serde(deny_unknown_fields, default)]
pub struct TlsConfig {
    /// The authority (PEM) that has signed the certificates of all processes.
    pub ca_file: PathBuf,
    /// The folder with each process's certificate and key, such as `node-1.pem` and `node-1.key`.
    pub dir: PathBuf,
    /// This cluster's name in certificates, if the authority also signs for other clusters.
    pub cluster: Option<ClusterName>,
    /// Of the certificates that nodes issue. Processes renew theirs after half of it.
    pub certificate_lifetime_ms: u64,
}

impl Default for TlsConfig {
    fn default() -> Self {
        Self {
            ca_file: ".tertulia/pki/ca.pem".into(),
            dir: ".tertulia/pki".into(),
            cluster: None,
            certificate_lifetime_ms: 86_400_000,
        }
    }
}

/// `[stores.ID]`: a Postgres database.
#[derive(Debug, Clone, PartialEq, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct StoreConfig {
    /// A unique name, for people.
    pub name: String,
    /// libpq keywords, or a `postgresql://` URL.
    pub dsn: Secret,
    /// The connection string that another store's Postgres uses to copy moving slots. The default is `dsn` without the
    /// files that it names.
    #[serde(default)]
    pub replication_dsn: Option<Secret>,
    /// How many machines should have a message before it is acknowledged: 1 plus the synchronous standbys. A shortfall
    /// is reported.
    #[serde(default = "one")]
    pub copies: NonZeroU32,
    /// Whether old messages are read from standbys, if `dsn` names several hosts.
    #[serde(default = "yes")]
    pub standby_reads: bool,
    /// Share of the slots, relative to the other stores.
    #[serde(default, deserialize_with = "weight")]
    pub weight: Weight,
}

/// `[nodes.ID]`: a process that owns slots.
#[derive(Debug, Clone, PartialEq, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct NodeConfig {
    /// QUIC over UDP, for routers and other nodes.
    pub cluster_address: Address,
    /// HTTP: health, metrics and the operator's console.
    pub admin_address: Address,
    /// The store whose slots it prefers.
    pub home_store: StoreId,
    /// Nodes that may fail together share a zone.
    #[serde(default)]
    pub zone: Option<String>,
    /// Share of its store's slots, relative to the other nodes.
    #[serde(default, deserialize_with = "weight")]
    pub weight: Weight,
}

/// `[routers.ID]`: a process that clients connect to.
#[derive(Debug, Clone, PartialEq, Eq, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct RouterConfig {
    /// HTTP and WebSocket, for clients.
    pub client_address: Address,
    /// HTTP: health and metrics. With it, the client port serves no metrics.
    #[serde(default)]
    pub admin_address: Option<Address>,
    /// Where other routers reach the client port, if not at `client_address`.
    #[serde(default)]
    pub peer_address: Option<Address>,
}

/// `[redis]`.
#[derive(Debug, Clone, PartialEq, Eq, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct RedisConfig {
    /// `redis://USER:PASSWORD@HOST:PORT/DATABASE`; `rediss://` with TLS.
    pub url: Secret,
    /// More nodes of a Redis Cluster, or more Sentinels, for when the one in `url` is down.
    #[serde(default)]
    pub addresses: Vec<Address>,
    /// The name by which Sentinels know the primary. With it, the hosts of `url` and `addresses` are Sentinels.
    #[serde(default)]
    pub master_name: Option<String>,
    /// The Sentinels' own user, if they have ACLs.
    #[serde(default)]
    pub sentinel_user: Option<String>,
    /// The Sentinels' own password. The login in `url` is for the primary.
    #[serde(default)]
    pub sentinel_password: Option<Secret>,
    /// The authority that verifies Redis's certificate, instead of the system's.
    #[serde(default)]
    pub ca_file: Option<PathBuf>,
    /// The client certificate, if Redis requires one.
    #[serde(default)]
    pub cert_file: Option<PathBuf>,
    #[serde(default)]
    pub key_file: Option<PathBuf>,
}

/// `[node]`: tuning of every node.
#[derive(Debug, Clone, PartialEq, Eq, Deserialize)]
#[serde(deny_unknown_fields, default)]
pub struct NodeTuning {
    /// Threads that run tasks; 0: its share of the process's cores.
    pub worker_threads: usize,
    /// Committers per store: each has a connection, and a fixed part of the store's slots.
    pub append_lanes_per_store: usize,
    /// The most events in one commit.
    pub append_batch_max: usize,
    /// The size of one lane's queue. When it is full, clients are told to retry.
    pub append_queue_bytes: usize,
    /// Above this many members a group is large: its messages are announced to interested nodes instead of updating
    /// every member's row.
    pub fanout_limit: u64,
    /// The longest that a mailbox collects deliveries before it applies them.
    pub fold_interval_ms: u64,
    /// The longest that a busy node waits before it writes the positions in inbox rows, and the marks in `member`.
    pub write_behind_ms: u64,
    /// The longest that a busy committer collects watermarks before it writes them.
    pub mark_interval_ms: u64,
    /// Whether to keep a key in Redis for each user who is online.
    pub presence_in_redis: bool,
    /// Connections per store, besides the committers'.
    pub pool_size: usize,
    /// A node that is silent for this long loses its slots.
    pub node_timeout_ms: u64,
    /// Limits the copy rate of one live move, to leave the stores capacity for normal traffic.
    pub move_bytes_per_second: u64,
    /// A move is aborted when its slots have been sealed for this long.
    pub move_sealed_ms: u64,
    pub raft_heartbeat_ms: u64,
    /// Without a heartbeat, an election starts after a random time between these two.
    pub raft_election_min_ms: u64,
    pub raft_election_max_ms: u64,
    /// The longest that a stopping node takes to finish accepted work.
    pub drain_ms: u64,
    /// The token that authorises changes from the console. Without it, the console is read-only.
    pub operator_token: Option<Secret>,
}

impl Default for NodeTuning {
    fn default() -> Self {
        Self {
            worker_threads: 0,
            append_lanes_per_store: 1,
            append_batch_max: 500,
            append_queue_bytes: 16 * 1024 * 1024,
            fanout_limit: 500,
            fold_interval_ms: 200,
            write_behind_ms: 5_000,
            mark_interval_ms: 100,
            presence_in_redis: true,
            pool_size: 4,
            node_timeout_ms: 600,
            move_bytes_per_second: 32 * 1024 * 1024,
            move_sealed_ms: 500,
            raft_heartbeat_ms: 50,
            raft_election_min_ms: 150,
            raft_election_max_ms: 300,
            drain_ms: 5_000,
            operator_token: None,
        }
    }
}

/// `[router]`: tuning of every router.
#[derive(Debug, Clone, PartialEq, Eq, Deserialize)]
#[serde(deny_unknown_fields, default)]
pub struct RouterTuning {
    /// Threads that run tasks; 0: its share of the process's cores.
    pub worker_threads: usize,
    /// With these two PEM files, clients must use TLS.
    pub tls_cert_file: Option<PathBuf>,
    pub tls_key_file: Option<PathBuf>,
    /// The most sessions on one router. Further ones are refused.
    pub sessions_max: usize,
    /// The most connections from one address (for IPv6, one /64). Further ones are refused.
    pub connections_per_address: usize,
    /// The WebSocket handshakes that one router accepts per second. Further clients are told when to retry.
    pub handshakes_per_second: u32,
    /// The handshakes accepted at once after a quiet period, before the rate limit applies.
    pub handshakes_burst: u32,
    /// The load balancers whose `X-Forwarded-For` is trusted.
    pub trusted_proxies: Vec<Network>,
    /// The web origins whose pages may use REST and sockets. If it is empty, all may use sockets and none REST.
    pub allowed_origins: Vec<OriginPattern>,
    /// More origins, which do not close sockets to the others as `allowed_origins` does.
    pub dev_origins: Vec<OriginPattern>,
    /// The oldest client version that may sign in, by platform in lower case. Other platforms have no minimum.
    pub min_client_version: BTreeMap<String, ClientVersion>,
    /// How long a new connection may take to send `hello`.
    pub hello_timeout_ms: u64,
    /// How often an idle client is pinged.
    pub ping_interval_ms: u64,
    /// The size of one client's push queue. When it is full, pushes are dropped and the client gets `resync`.
    pub session_queue_bytes: usize,
    /// The most unanswered commands per session. Further ones get `overloaded`.
    pub commands_in_flight: usize,
    /// The longest that a busy router keeps a receipt, or the reply to a mark or to typing, for the session's next write.
    pub receipt_delay_ms: u64,
    /// How long a command is held while its slot has no owner.
    pub hold_ms: u64,
    /// The longest that a stopping router takes to finish accepted work.
    pub drain_ms: u64,
}

impl Default for RouterTuning {
    fn default() -> Self {
        Self {
            worker_threads: 0,
            tls_cert_file: None,
            tls_key_file: None,
            sessions_max: 16_000,
            connections_per_address: 4_096,
            handshakes_per_second: 1_000,
            handshakes_burst: 2_000,
            trusted_proxies: Vec::new(),
            allowed_origins: Vec::new(),
            dev_origins: Vec::new(),
            min_client_version: BTreeMap::new(),
            hello_timeout_ms: 10_000,
            ping_interval_ms: 25_000,
            session_queue_bytes: 256 * 1024,
            commands_in_flight: 64,
            receipt_delay_ms: 250,
            hold_ms: 5_000,
            drain_ms: 5_000,
        }
    }
}

/// `[workers.ID]`: a process that runs queued jobs.
#[derive(Debug, Clone, PartialEq, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct WorkerConfig {
    /// HTTP: health and metrics.
    pub admin_address: Address,
}

/// `[worker]`: tuning of every worker.
#[derive(Debug, Clone, PartialEq, Eq, Deserialize)]
#[serde(deny_unknown_fields, default)]
pub struct WorkerTuning {
    /// Threads that run tasks; 0: its share of the process's cores.
    pub worker_threads: usize,
    /// The concurrent jobs per queue on one worker.
    pub jobs_at_once: usize,
    /// The longest that a stopping worker takes to finish its running jobs.
    pub drain_ms: u64,
}

impl Default for WorkerTuning {
    fn default() -> Self {
        Self { worker_threads: 0, jobs_at_once: 64, drain_ms: 10_000 }
    }
}

const fn one() -> NonZeroU32 {
    NonZeroU32::MIN
}

const fn yes() -> bool {
    true
}

pub(super) fn weight<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Weight, D::Error> {
    Weight::try_from(f64::deserialize(deserializer)?).map_err(de::Error::custom)
}
