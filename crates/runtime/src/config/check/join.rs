//! Validates `[join]`, and what goes with it in other sections.

use std::net::IpAddr;

use tertulia_shard_map::is_label;

use super::Check;
use crate::config::{Config, ConfigError, Domain};

const ZONE: &str = "1 to 64 letters, digits, '.', '_' and '-'";
const YEAR_MS: u64 = 365 * 86_400_000;

pub(super) fn check(config: &Config, check: &Check<'_>) -> Result<(), ConfigError> {
    let join = &config.join;
    check.range("tls.certificate_lifetime_ms", config.tls.certificate_lifetime_ms, 4_000..=YEAR_MS)?;
    for (key, port) in [
        ("join.cluster_port", join.cluster_port),
        ("join.node_admin_port", join.node_admin_port),
        ("join.worker_admin_port", join.worker_admin_port),
        ("join.router_admin_port", join.router_admin_port),
    ] {
        check.range(key, port, 1..=u16::MAX)?;
    }
    let is_host = |host: &String| match host.parse::<IpAddr>() {
        Ok(address) => !address.is_unspecified(),
        Err(_) => Domain::try_from(host.clone()).is_ok(),
    };
    if let Some(host) = join.host.as_ref().filter(|host| !is_host(host)) {
        return check.refuse(
            "join.host",
            &format!("{host:?}"),
            "a name or IP address that others reach, without a port",
        );
    }
    let of_nodes = config.nodes.iter().map(|(id, node)| (format!("nodes.{id}.zone"), &node.zone));
    for (key, zone) in of_nodes.chain([("join.zone".to_owned(), &join.zone)]) {
        if let Some(zone) = zone.as_ref().filter(|zone| !is_label(zone)) {
            return check.refuse(&key, &format!("{zone:?}"), ZONE);
        }
    }
    Ok(())
}
