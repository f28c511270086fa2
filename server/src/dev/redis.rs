//! The cluster's Redis: one that is started in the folder, an empty database of a running one, or none.

use std::{fmt, fs, path::PathBuf, time::Duration};

use anyhow::{Context as _, anyhow, ensure};
use redis::{FromRedisValue, cmd};
use tertulia_connect::{RedisLink, redis_client};
use tertulia_runtime::config::{RedisConfig, Secret};
use tokio::process::Command;

use super::{
    folder::Folder,
    installed,
    service::{ServiceKind, Services},
};
use crate::own_config::any_port;

const COMMAND_TIMEOUT: Duration = Duration::from_secs(3);
/// Holds the id of the folder that the database belongs to.
const MARK_KEY: &str = "tertulia:dev";
/// A file in the folder, with the address of the database that was last marked.
const MARKED_FILE: &str = "redis-marked";

pub enum Redis {
    Started { url: String, port: u16, program: PathBuf },
    Given { url: String },
    Missing,
}

pub async fn open(given: Option<&str>, folder: &Folder, services: &mut Services) -> anyhow::Result<Redis> {
    if let Some(url) = given {
        // Keep the credentials out of error messages.
        let address = url.rsplit('@').next().unwrap_or_default();
        claim(url, address, folder).await.with_context(|| format!("--redis {address}"))?;
        return Ok(Redis::Given { url: url.to_owned() });
    }
    let Some(program) = installed::redis() else { return Ok(Redis::Missing) };
    let (port, password) = (any_port()?, folder.secret("redis")?);
    // The password goes into a file, because other users can read a command's arguments. Persistence is off: nodes
    // queue lost jobs again, and the next run may find a Redis that cannot read this one's files.
    let settings = format!("bind 127.0.0.1\nport {port}\nrequirepass {password}\nsave \"\"\n");
    let mut command = Command::new(&program);
    let data = folder.subfolder("redis")?;
    command.arg(folder.write("redis/redis.conf", &settings)?).arg("--dir").arg(data);
    let url = format!("redis://:{password}@127.0.0.1:{port}/0");
    let link = link(&url)?;
    services.start(ServiceKind::Redis, command, folder, async || ask(&link, &["PING"]).await).await?;
    Ok(Redis::Started { url, port, program })
}

/// Two clusters in one database would take each other's jobs.
async fn claim(url: &str, address: &str, folder: &Folder) -> anyhow::Result<()> {
    let link = link(url)?;
    // A Redis that restarts without its data loses the mark, and the running cluster then writes new keys.
    let was_marked = fs::read_to_string(folder.path().join(MARKED_FILE)).is_ok_and(|marked| marked == address);
    if was_marked || ask::<u64>(&link, &["DBSIZE"]).await? == 0 {
        ask::<()>(&link, &["SET", MARK_KEY, folder.id(), "NX"]).await?;
    }
    ensure!(
        ask::<Option<String>>(&link, &["GET", MARK_KEY]).await?.as_deref() == Some(folder.id()),
        "the database has keys that this cluster did not create: name an empty one, as in redis://127.0.0.1:6379/5"
    );
    folder.write(MARKED_FILE, address).map(drop)
}

fn link(url: &str) -> anyhow::Result<RedisLink> {
    let config = RedisConfig {
        url: Secret::new(url),
        addresses: Vec::new(),
        master_name: None,
        sentinel_user: None,
        sentinel_password: None,
        ca_file: None,
        cert_file: None,
        key_file: None,
    };
    Ok(RedisLink::required(redis_client(&config).map_err(|_| anyhow!("expected redis://HOST:PORT/NUMBER"))?))
}

async fn ask<T: FromRedisValue>(link: &RedisLink, words: &[&str]) -> anyhow::Result<T> {
    // Flatten the error to text, because its message already includes its source.
    link.command(cmd(words[0]).arg(&words[1..]), COMMAND_TIMEOUT).await.map_err(|error| anyhow!("{error}"))
}

impl Redis {
    pub fn url(&self) -> Option<&str> {
        match self {
            Self::Started { url, .. } | Self::Given { url } => Some(url),
            Self::Missing => None,
        }
    }
}

impl fmt::Display for Redis {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Started { port, program, .. } => write!(f, "{} on port {port}", program.display()),
            Self::Given { .. } => f.write_str("the database of --redis"),
            Self::Missing => write!(
                f,
                "not found: chat works, but push notifications and webhooks wait. Install it with: {}",
                installed::install_command(ServiceKind::Redis)
            ),
        }
    }
}
