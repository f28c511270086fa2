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
    pub slots: SlotCount,
    pub data_dir: PathBuf,
    pub secrets_dir: PathBuf,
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
    pub ca_file: PathBuf,
    pub dir: PathBuf,
    pub cluster: Option<ClusterName>,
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
    pub name: String,
    pub dsn: Secret,
    #[serde(default)]
    pub replication_dsn: Option<Secret>,
    #[serde(default = "one")]
    pub copies: NonZeroU32,
    #[serde(default = "yes")]
    pub standby_reads: bool,
    #[serde(default, deserialize_with = "weight")]
    pub weight: Weight,
}

/// `[nodes.ID]`: a process that owns slots.
#[derive(Debug, Clone, PartialEq, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct NodeConfig {
    pub cluster_address: Address,
    pub admin_address: Address,
    pub home_store: StoreId,
    #[serde(default)]
    pub zone: Option<String>,
    #[serde(default, deserialize_with = "weight")]
    pub weight: Weight,
}

/// `[routers.ID]`: a process that clients connect to.
#[derive(Debug, Clone, PartialEq, Eq, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct RouterConfig {
    pub client_address: Address,
    #[serde(default)]
    pub admin_address: Option<Address>,
    #[serde(default)]
    pub peer_address: Option<Address>,
}

#[derive(Debug, Clone, PartialEq, Eq, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct RedisConfig {
    pub url: Secret,
    #[serde(default)]
    pub addresses: Vec<Address>,
    #[serde(default)]
    pub master_name: Option<String>,
    #[serde(default)]
    pub sentinel_user: Option<String>,
    #[serde(default)]
    pub sentinel_password: Option<Secret>,
    #[serde(default)]
    pub ca_file: Option<PathBuf>,
    #[serde(default)]
    pub cert_file: Option<PathBuf>,
    #[serde(default)]
    pub key_file: Option<PathBuf>,
}

impl RedisConfig {
    /// The `url` of a cluster that runs without Redis.
    pub const NONE: &str = "none";

    pub fn is_none(&self) -> bool {
        self.url.expose() == Self::NONE
    }
}

/// `[node]`: tuning of every node.
#[derive(Debug, Clone, PartialEq, Eq, Deserialize)]
#[serde(deny_unknown_fields, default)]
pub struct NodeTuning {
    pub worker_threads: usize,
    pub append_lanes_per_store: usize,
    pub append_batch_max: usize,
    pub append_queue_bytes: usize,
    pub fanout_limit: u64,
    pub fold_interval_ms: u64,
    pub write_behind_ms: u64,
    pub mark_interval_ms: u64,
    pub presence_in_redis: bool,
    pub presence_watches_max: usize,
    pub pool_size: usize,
    pub node_timeout_ms: u64,
    pub move_bytes_per_second: u64,
    pub move_sealed_ms: u64,
    pub raft_heartbeat_ms: u64,
    pub raft_election_min_ms: u64,
    pub raft_election_max_ms: u64,
    pub drain_ms: u64,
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
            presence_watches_max: 2_000_000,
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
    pub worker_threads: usize,
    pub tls_cert_file: Option<PathBuf>,
    pub tls_key_file: Option<PathBuf>,
    pub sessions_max: usize,
    pub visitors_percent: usize,
    pub visitors_per_address: usize,
    pub connections_per_address: usize,
    pub handshakes_per_second: u32,
    pub handshakes_burst: u32,
    pub trusted_proxies: Vec<Network>,
    pub forwarded_header: String,
    pub allowed_origins: Vec<OriginPattern>,
    pub dev_origins: Vec<OriginPattern>,
    pub min_client_version: BTreeMap<String, ClientVersion>,
    pub hello_timeout_ms: u64,
    pub ping_interval_ms: u64,
    pub session_queue_bytes: usize,
    pub commands_in_flight: usize,
    pub gather_ms: u64,
    pub receipt_delay_ms: u64,
    pub hold_ms: u64,
    pub drain_ms: u64,
}

impl Default for RouterTuning {
    fn default() -> Self {
        Self {
            worker_threads: 0,
            tls_cert_file: None,
            tls_key_file: None,
            sessions_max: 16_000,
            visitors_percent: 50,
            visitors_per_address: 256,
            connections_per_address: 4_096,
            handshakes_per_second: 1_000,
            handshakes_burst: 2_000,
            trusted_proxies: Vec::new(),
            forwarded_header: "X-Forwarded-For".to_owned(),
            allowed_origins: Vec::new(),
            dev_origins: Vec::new(),
            min_client_version: BTreeMap::new(),
            hello_timeout_ms: 10_000,
            ping_interval_ms: 25_000,
            session_queue_bytes: 256 * 1024,
            commands_in_flight: 64,
            gather_ms: 50,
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
    pub admin_address: Address,
}

/// `[worker]`: tuning of every worker.
#[derive(Debug, Clone, PartialEq, Eq, Deserialize)]
#[serde(deny_unknown_fields, default)]
pub struct WorkerTuning {
    pub worker_threads: usize,
    pub jobs_at_once: usize,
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
