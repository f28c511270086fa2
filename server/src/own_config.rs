//! What the commands that write their own configuration share.

use std::{
    io,
    net::{Ipv4Addr, TcpListener, UdpSocket},
};

use tertulia_runtime::{
    PeerName,
    cli::environment,
    config::Config,
    pki::{DevPki, PkiError},
};

/// The id of the node, the router and the worker.
pub const ID: u32 = 1;

/// The first flag or variable that sets one of these keys or sections.
pub fn first_override(sets: &[String], reserved: &[&str]) -> Option<String> {
    let key_of = |set: &String| set.split('=').next().unwrap_or_default().trim().to_owned();
    let flags = sets.iter().map(|set| (format!("--set {}", key_of(set)), key_of(set)));
    let variables = environment().filter_map(|(name, _)| {
        let key = key_of_variable(&name, "TERTULIA__")?;
        Some((name, key))
    });
    let is_reserved = |key: &str| reserved.iter().any(|it| format!("{key}.").starts_with(&format!("{it}.")));
    flags.chain(variables).find(|(_, key)| is_reserved(key)).map(|(source, _)| source)
}

pub fn key_of_variable(name: &str, prefix: &str) -> Option<String> {
    Some(name.strip_prefix(prefix)?.replace("__", ".").to_lowercase())
}

/// Creates what is missing of the authority, and of the certificates of the processes and the operator.
pub fn create_certificates(config: &Config) -> Result<(), PkiError> {
    let nodes = config.nodes.keys().copied().map(PeerName::Node);
    let routers = config.routers.keys().copied().map(PeerName::Router);
    let workers = config.workers.keys().copied().map(PeerName::Worker);
    DevPki::create(&config.tls.dir, None, nodes.chain(routers).chain(workers).chain([PeerName::Operator])).map(drop)
}

/// A JSON string is a TOML string too.
pub fn quoted(text: &str) -> String {
    serde_json::Value::from(text).to_string()
}

/// A port that is free on loopback.
pub fn any_port() -> io::Result<u16> {
    Ok(TcpListener::bind((Ipv4Addr::LOCALHOST, 0))?.local_addr()?.port())
}

/// Several ports that are free on loopback.
pub fn distinct_ports<const N: usize>() -> io::Result<[u16; N]> {
    let (mut ports, mut listeners) = ([0; N], Vec::new());
    for port in &mut ports {
        *port = listeners.push_mut(TcpListener::bind((Ipv4Addr::LOCALHOST, 0))?).local_addr()?.port();
    }
    Ok(ports)
}

pub fn any_udp_port() -> io::Result<u16> {
    Ok(UdpSocket::bind((Ipv4Addr::LOCALHOST, 0))?.local_addr()?.port())
}
