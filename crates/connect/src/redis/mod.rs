//! Connects to Redis: one server, the primary that Sentinels name, or a Redis Cluster. `rediss://` means TLS.
//!
//! Callers see no difference, as long as each script and each transaction keeps to keys with one hash tag.

mod connection;
mod link;
mod scan;
mod server;
mod servers;

use std::time::Duration;

use redis::{Client, RedisResult};
use tertulia_runtime::{
    config::{Config, RedisConfig, Unusable},
    reload::{self, Live},
    tasks::Supervisor,
};
use tertulia_wire::cluster::Check;

use self::servers::Servers;
pub use self::{link::RedisLink, scan::KeyScan};

const CHECK_PATIENCE: Duration = Duration::from_secs(1);

/// Opens connections with the user and password that are configured at the time. Cheap to clone; all clones are one.
#[derive(Clone)]
pub struct RedisClient(Live<Servers>);

impl From<Client> for RedisClient {
    fn from(client: Client) -> Self {
        Self(Live::new(Servers::only(&client)))
    }
}

/// Creates a client without connecting.
pub fn redis_client(config: &RedisConfig) -> Result<RedisClient, Unusable> {
    Ok(RedisClient(Live::new(Servers::new(config)?)))
}

impl RedisClient {
    /// Says what answers now, and whether it runs scripts and keeps what it is given.
    pub async fn check(&self) -> Vec<Check> {
        const SUBJECT: &str = "Redis";
        let link = RedisLink::required(self.clone());
        let tried = async {
            let server = self.0.get().find().await?.server;
            let mut write = redis::cmd("EVAL");
            write.arg("return redis.call('SET', KEYS[1], 1, 'PX', 1)").arg(1).arg("tertulia:doctor");
            link.command::<()>(&write, CHECK_PATIENCE).await.map(|()| server)
        };
        let mut checks = match tried.await {
            Ok(server) => vec![Check::ok(SUBJECT, server.to_string())],
            Err(error) => {
                let text = error.detail().map_or_else(|| error.to_string(), str::to_owned);
                return vec![Check::problem(
                    SUBJECT,
                    text,
                    "check [redis], and that the server runs and has free memory",
                )];
            }
        };
        // Managed services refuse `CONFIG`.
        let policy = link.command(redis::cmd("CONFIG").arg("GET").arg("maxmemory-policy"), CHECK_PATIENCE).await;
        if let Some((_, policy)) = policy.ok().filter(|(_, policy): &(String, String)| policy.starts_with("allkeys")) {
            let text = format!("maxmemory-policy is {policy}, so a full Redis drops dead letters");
            checks.push(Check::warning(SUBJECT, text, "CONFIG SET maxmemory-policy noeviction"));
        }
        checks
    }

    /// Begins to list all keys. Each request may take `patience`.
    pub async fn scan(&self, patience: Duration) -> RedisResult<KeyScan> {
        KeyScan::begin(&self.0.get(), patience).await
    }

    /// Takes changed passwords for new connections, once Redis accepts them.
    pub fn follow(&self, config: &Config, supervisor: &Supervisor) {
        let (live, mut in_use, runtime) = (self.0.clone(), config.redis.clone(), tokio::runtime::Handle::current());
        reload::follow(config, "redis", supervisor, move |config| {
            let RedisConfig { url, sentinel_password, .. } = config.redis.clone();
            let wanted = RedisConfig { url, sentinel_password, ..in_use.clone() };
            if wanted == in_use {
                return Ok(false);
            }
            let servers = Servers::new(&wanted)?;
            // Open connections stay, so the process would use two servers at once.
            if servers.place() != live.get().place() {
                return Err(Unusable::value("redis.url", "changing the server or database requires a restart"));
            }
            runtime.block_on(servers.find()).map_err(|error| Unusable::value("redis.url", error))?;
            live.set(servers);
            in_use = wanted;
            Ok(true)
        });
    }
}
