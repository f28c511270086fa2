//! Connects to Redis: `redis://`, or `rediss://` for TLS.

use std::{fs, path::Path};

use redis::{Client, ClientTlsConfig, TlsCertificates};
use tertulia_runtime::config::{RedisConfig, Unusable};

/// Creates a client without connecting.
pub fn redis_client(config: &RedisConfig) -> Result<Client, Unusable> {
    let RedisConfig { url, ca_file, cert_file, key_file } = config;
    let root_cert = ca_file.as_deref().map(|path| read("redis.ca_file", path)).transpose()?;
    let client_tls = match (cert_file, key_file) {
        (Some(certificate), Some(key)) => Some(ClientTlsConfig {
            client_cert: read("redis.cert_file", certificate)?,
            client_key: read("redis.key_file", key)?,
        }),
        (None, None) => None,
        (Some(_), None) => return Err(Unusable::value("redis.cert_file", "it wants redis.key_file beside it")),
        (None, Some(_)) => return Err(Unusable::value("redis.key_file", "it wants redis.cert_file beside it")),
    };
    let client = if root_cert.is_none() && client_tls.is_none() {
        Client::open(url.expose())
    } else {
        Client::build_with_tls(url.expose(), TlsCertificates { client_tls, root_cert })
    };
    client.map_err(|error| Unusable::value("redis.url", error))
}

fn read(key: &str, path: &Path) -> Result<Vec<u8>, Unusable> {
    fs::read(path).map_err(|error| Unusable::file(key, path, error))
}
