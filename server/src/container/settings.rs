//! Turns a platform's variables into a configuration, in a folder where `tertuliactl` finds it.

use std::{
    env,
    fmt::Write as _,
    fs::{self, DirBuilder, File},
    net::{Ipv6Addr, TcpListener},
    os::unix::fs::DirBuilderExt as _,
    path::Path,
};

use anyhow::{Context as _, bail};
use tertulia_connect::Dsn;
use tertulia_runtime::{
    cli::{CONFIG_FILE, environment},
    config::{Config, RedisConfig, Unusable},
};

use crate::own_config::{
    ID, any_udp_port, create_certificates, distinct_ports, first_override, key_of_variable, quoted,
};

const DEFAULT_PORT: u16 = 8080;
/// A variable with this prefix holds the contents of the file that its key would name.
const FILE_PREFIX: &str = "TERTULIA_FILE__";
/// Keys and sections that follow from `PORT`, `DATABASE_URL` and `REDIS_URL`, or must stay inside the container.
const RESERVED: [&str; 11] = [
    "cluster.data_dir",
    "cluster.secrets_dir",
    "join",
    "nodes",
    "redis.url",
    "redis.url_file",
    "routers",
    "stores.1.dsn",
    "stores.1.dsn_file",
    "tls",
    "workers",
];
/// A platform's proxy connects from a private network.
const PROXIES: [&str; 7] =
    ["10.0.0.0/8", "172.16.0.0/12", "192.168.0.0/16", "100.64.0.0/10", "127.0.0.0/8", "fc00::/7", "::1"];
/// For each platform, a variable that identifies it and the header that has the client's address. `X-Forwarded-For` is
/// not usable on these platforms: they end it with a public address of their own, or do not document it.
const CLIENT_HEADERS: [(&str, &str); 3] =
    [("FLY_APP_NAME", "Fly-Client-IP"), ("RAILWAY_SERVICE_ID", "X-Real-IP"), ("RENDER", "CF-Connecting-IP")];

pub struct Settings {
    pub client_address: String,
    dsn: String,
    redis_url: Option<String>,
}

impl Settings {
    pub fn of_environment() -> anyhow::Result<Self> {
        if let Some(name) = first_override(&[], &RESERVED) {
            bail!(Unusable::value(name, "a container chooses this itself: use PORT, DATABASE_URL or REDIS_URL"));
        }
        let port = variable("PORT").map_or(Some(DEFAULT_PORT), |port| port.parse().ok().filter(|port| *port > 0));
        let port = port.ok_or_else(|| Unusable::value("PORT", "expected a number from 1 to 65535"))?;
        let dsn = variable("DATABASE_URL").ok_or_else(|| {
            Unusable::value("DATABASE_URL", "it is not set; expected postgresql://USER:PASSWORD@HOST/NAME")
        })?;
        Dsn::parse(&dsn).map_err(|error| Unusable::value("DATABASE_URL", error))?;
        // `[::]` takes IPv4 too.
        let host = if TcpListener::bind((Ipv6Addr::UNSPECIFIED, 0)).is_ok() { "[::]" } else { "0.0.0.0" };
        Ok(Self { client_address: format!("{host}:{port}"), dsn, redis_url: variable("REDIS_URL") })
    }

    /// Replaces the folder's contents by the configuration, its files and new certificates. The returned file is a lock
    /// on the folder.
    pub fn install(&self, folder: &Path) -> anyhow::Result<(Config, File)> {
        let lock =
            empty(folder).with_context(|| format!("cannot use {} (TERTULIA_DATA moves it)", folder.display()))?;
        let mut files = String::new();
        for (name, text) in environment() {
            let Some(key) = key_of_variable(&name, FILE_PREFIX) else { continue };
            if !key.ends_with("_file") || key.contains('/') {
                bail!(Unusable::value(name, "expected the name of a key that ends with _FILE"));
            }
            fs::write(folder.join(&key), with_line_breaks(&text))?;
            let _ = writeln!(files, "{key} = {}", quoted(&key));
        }
        let file = folder.join(CONFIG_FILE);
        self.check(&Config::read(&self.text(&files, Some("redis://unused"))?, &file, environment(), &[])?)?;
        fs::write(&file, self.text(&files, self.redis_url.as_deref())?)?;
        let config = Config::load(&file, environment(), &[])?;
        tertulia_connect::redis_client(&config.redis).context("REDIS_URL")?;
        create_certificates(&config)?;
        Ok((config, lock))
    }

    fn check(&self, config: &Config) -> Result<(), Unusable> {
        if config.auth.issuers.is_empty() && config.auth.public_key_file.is_none() {
            let reason = "it is not set, so no user could sign in: set it, or TERTULIA__AUTH__ISSUERS__APP__JWKS_URL";
            return Err(Unusable::value("TERTULIA__AUTH__ISSUERS__APP__SECRET", reason));
        }
        if let Some(feature) = config.needs_redis_for().filter(|_| self.redis_url.is_none()) {
            return Err(Unusable::value("REDIS_URL", format!("it is not set, and {feature} need Redis")));
        }
        match config.stores.keys().nth(1) {
            Some(id) => Err(Unusable::value(format!("TERTULIA__STORES__{id}"), "a container has one store")),
            None => Ok(()),
        }
    }

    /// Each key is dotted, so that `files` can add to any section.
    fn text(&self, files: &str, redis_url: Option<&str>) -> anyhow::Result<String> {
        let (dsn, redis) = (quoted(&self.dsn), quoted(redis_url.unwrap_or(RedisConfig::NONE)));
        let (client_address, cluster_port) = (&self.client_address, any_udp_port()?);
        let [console_port, router_port, worker_port] = distinct_ports()?;
        let mut text = format!(
            r#"# Written by `tertulia-server container` at each start. To change a key, set TERTULIA__SECTION__KEY.
cluster.data_dir = "data"
cluster.secrets_dir = "secrets"
tls.ca_file = "pki/ca.pem"
tls.dir = "pki"
stores.1.name = "main"
stores.1.dsn = {dsn}
redis.url = {redis}
nodes.{ID}.cluster_address = "127.0.0.1:{cluster_port}"
nodes.{ID}.admin_address = "127.0.0.1:{console_port}"
nodes.{ID}.home_store = 1
routers.{ID}.client_address = "{client_address}"
routers.{ID}.admin_address = "127.0.0.1:{router_port}"
router.trusted_proxies = {PROXIES:?}
# The platform backs the database up.
monitor.backup_age_max_hours = 0
node.drain_ms = 1000
router.drain_ms = 1000
worker.drain_ms = 2000
{files}"#
        );
        if redis_url.is_some() {
            let _ = writeln!(text, r#"workers.{ID}.admin_address = "127.0.0.1:{worker_port}""#);
        }
        if let Some((_, header)) = CLIENT_HEADERS.iter().find(|(name, _)| variable(name).is_some()) {
            let _ = writeln!(text, r#"router.forwarded_header = "{header}""#);
        }
        Ok(text)
    }
}

/// An empty variable counts as unset: a platform leaves one where a reference to another service has no value.
fn variable(name: &str) -> Option<String> {
    env::var(name).ok().map(|value| value.trim().to_owned()).filter(|value| !value.is_empty())
}

/// Creates or empties the folder, which only its owner can enter, and locks it.
fn empty(folder: &Path) -> anyhow::Result<File> {
    DirBuilder::new().recursive(true).mode(0o700).create(folder)?;
    let lock = File::open(folder)?;
    lock.try_lock().context("the server runs already")?;
    for entry in fs::read_dir(folder)? {
        let entry = entry?;
        if entry.file_type()?.is_dir() { fs::remove_dir_all(entry.path())? } else { fs::remove_file(entry.path())? }
    }
    Ok(lock)
}

/// Turns each `\n` in a PEM text into a line break, because some platforms' forms accept only one line.
fn with_line_breaks(text: &str) -> String {
    if text.trim_start().starts_with("-----BEGIN") { text.replace("\\n", "\n") } else { text.to_owned() }
}
