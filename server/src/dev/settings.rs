//! The cluster's configuration. It is rewritten at each start, for `tertuliactl` to read.

use std::{fmt::Write as _, net::Ipv4Addr, path::Path};

use anyhow::bail;
use sha2::{Digest as _, Sha256};
use tertulia_runtime::{
    cli::{CONFIG_FILE, environment},
    config::Config,
    pki::{CA_FILE, JWT_KEY_FILE, JWT_PUBLIC_KEY_FILE},
};

use super::{
    bucket::BucketSettings,
    database::Database,
    folder::{Folder, hex},
};
use crate::own_config::{ID, create_certificates, first_override, quoted};

const OPENED: &str = include_str!("opened.toml");
/// Expo's development server.
const EXPO_PORT: u16 = 8081;
/// The URL used without a Redis. Nothing listens on this port.
const NO_REDIS: &str = "redis://127.0.0.1:1/0";

/// Sections and keys that say where the cluster listens and what data it uses. Overriding one would bypass the checks.
const RESERVED: [&str; 10] = [
    "cluster.data_dir",
    "cluster.secrets_dir",
    "cluster.slots",
    "join",
    "nodes",
    "redis",
    "routers",
    "stores",
    "tls",
    "workers",
];

pub struct Settings<'a> {
    pub folder: &'a Path,
    pub client_port: u16,
    pub console_port: u16,
    pub router_admin_port: u16,
    pub worker_port: u16,
    pub cluster_port: u16,
    pub lan: Option<Ipv4Addr>,
    pub database: &'a Database,
    pub redis_url: Option<&'a str>,
    pub bucket: BucketSettings,
    pub api_key: &'a str,
}

/// Refuses reserved keys in the flags and the environment, before anything is started.
pub fn check_overrides(sets: &[String]) -> anyhow::Result<()> {
    if let Some(source) = first_override(sets, &RESERVED) {
        bail!(
            "{source}: `tertulia-server dev` chooses this itself. Remove it, and use --data, --port, --lan, --postgres or --redis"
        );
    }
    Ok(())
}

impl Settings<'_> {
    /// Writes the configuration and the keys that it names, and returns it with the overrides applied.
    pub fn install(&self, folder: &Folder, sets: &[String]) -> anyhow::Result<Config> {
        let text = self.text();
        // Pass a label instead of the file's path, so that relative paths in overrides start at the current folder.
        let config = Config::read(&text, Path::new("the development configuration"), environment(), sets)?;
        create_certificates(&config)?;
        folder.subfolder("nodes")?;
        folder.write(CONFIG_FILE, &text)?;
        Ok(config)
    }

    fn text(&self) -> String {
        let Self { client_port, console_port, router_admin_port, worker_port, cluster_port, .. } = self;
        let path = |name: &str| quoted(&self.folder.join(name).to_string_lossy());
        let key = |name: &str| path(&format!("pki/{name}"));
        let (data, secrets, pki) = (path(&format!("nodes/{}", self.database.id)), path("secrets"), path("pki"));
        let (ca, public_key, signing_key) = (key(CA_FILE), key(JWT_PUBLIC_KEY_FILE), key(JWT_KEY_FILE));
        let (dsn, redis) = (quoted(&self.database.dsn), quoted(self.redis_url.unwrap_or(NO_REDIS)));
        let api_key = hex(&Sha256::digest(self.api_key));
        let hosts = ["localhost".to_owned(), "127.0.0.1".to_owned()].into_iter();
        let hosts = hosts.chain(self.lan.map(|lan| lan.to_string()));
        let origins: Vec<String> = hosts.map(|host| format!("http://{host}:{EXPO_PORT}")).collect();
        let (has_redis, is_local) = (self.redis_url.is_some(), self.lan.is_none());
        let mut text = format!(
            r#"# Written by `tertulia-server dev` at each start. To change a key, use its option --set.
cluster = {{ slots = 16, data_dir = {data}, secrets_dir = {secrets} }}
tls = {{ ca_file = {ca}, dir = {pki} }}
stores.1 = {{ name = "dev", dsn = {dsn} }}
redis.url = {redis}
nodes.{ID} = {{ cluster_address = "127.0.0.1:{cluster_port}", admin_address = "127.0.0.1:{console_port}", home_store = 1 }}
routers.{ID} = {{ client_address = "127.0.0.1:{client_port}", admin_address = "127.0.0.1:{router_admin_port}" }}
auth = {{ public_key_file = {public_key}, dev_signing_key_file = {signing_key}, api_keys.dev = "{api_key}" }}
desk.dev_sign_in = {is_local}
node = {{ worker_threads = 1, presence_in_redis = {has_redis} }}
router = {{ worker_threads = 1, drain_ms = 200, dev_origins = {origins:?} }}
worker = {{ worker_threads = 1, drain_ms = 1000 }}
cache.enabled = {has_redis}
log = {{ level = "warn,tertulia_router::process=error,tertulia_worker::process=error", format = "text" }}
{OPENED}"#
        );
        if has_redis {
            let _ = writeln!(text, "workers.{ID}.admin_address = \"127.0.0.1:{worker_port}\"");
        }
        for (key, value) in &self.bucket {
            let _ =
                writeln!(text, "attachments.{key} = {}", if value == "true" { value.clone() } else { quoted(value) });
        }
        text
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn keys_that_would_open_the_cluster_or_point_it_at_other_data_are_refused() {
        for set in
            ["routers.1.client_address=0.0.0.0:80", " stores.1.dsn =secret", "redis.url_file=x", "join.listen=::"]
        {
            let error = check_overrides(&[set.to_owned()]).unwrap_err().to_string();
            assert!(error.contains("chooses this itself") && !error.contains("secret"), "{error}");
        }
        check_overrides(&["router.hold_ms=100".to_owned(), "cluster.level_max=19".to_owned()]).unwrap();
    }

    #[test]
    fn settings_escape_the_folder_name_and_disable_desk_dev_sign_in_on_a_lan() {
        let folder = Path::new(r#"/home/ana maría/"chat" \ data"#);
        let database = Database { name: String::new(), dsn: "host=db password='a\"b'".to_owned(), id: "1".to_owned() };
        let settings = |lan| Settings {
            folder,
            client_port: 8001,
            console_port: 8002,
            router_admin_port: 8005,
            worker_port: 8003,
            cluster_port: 8004,
            lan,
            database: &database,
            redis_url: None,
            bucket: Vec::new(),
            api_key: "key",
        };
        let read = |lan| Config::read(&settings(lan).text(), Path::new(""), [], &[]).unwrap();
        let (local, shared) = (read(None), read(Some(Ipv4Addr::new(192, 168, 1, 7))));
        assert_eq!(local.tls.dir, folder.join("pki"));
        assert_eq!((local.desk.dev_sign_in, shared.desk.dev_sign_in), (true, false));
        assert_eq!(shared.routers, local.routers, "the router stays on loopback");
    }
}
