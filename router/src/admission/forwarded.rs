//! Finds a client's address behind load balancers. Only entries of `X-Forwarded-For`, or of the header that is
//! configured in its place, that a trusted proxy wrote are used.
//!
//! Each proxy appends the address that connected to it, so the list is read from the end, skipping trusted proxies. The
//! first other address is the client's. Entries before it may be forged.

use std::net::{IpAddr, SocketAddr};

use axum::http::HeaderMap;
use tertulia_runtime::config::Network;

/// The client's address. `None` if a trusted proxy names no client, as in its own health checks.
pub(super) fn client(peer: IpAddr, headers: &HeaderMap, name: &str, trusted: &[Network]) -> Option<IpAddr> {
    let is_trusted = |address: IpAddr| trusted.iter().any(|network| network.contains(address));
    if !is_trusted(peer) {
        return Some(peer);
    }
    let lines = headers.get_all(name).into_iter().filter_map(|line| line.to_str().ok());
    let entries: Vec<&str> = lines.flat_map(|line| line.split(',')).map(str::trim).collect();
    let mut nearest = None;
    for entry in entries.into_iter().rev() {
        // Stop at an entry that is no address, such as `unknown`. The proxy that wrote it is the last known hop.
        let Some(address) = address(entry) else { break };
        nearest = Some(address);
        if !is_trusted(address) {
            break;
        }
    }
    nearest
}

/// Parses an address. Some proxies append the port.
fn address(entry: &str) -> Option<IpAddr> {
    let bare = entry.strip_circumfix('[', ']').unwrap_or(entry);
    bare.parse().ok().or_else(|| entry.parse::<SocketAddr>().ok().map(|address| address.ip()))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn found(peer: &str, lines: &[&'static str]) -> Option<String> {
        let trusted = ["10.0.0.0/8", "2001:db8::/32"].map(|text| Network::try_from(text.to_owned()).unwrap());
        let mut headers = HeaderMap::new();
        for line in lines {
            headers.append("x-forwarded-for", line.parse().unwrap());
        }
        client(peer.parse().unwrap(), &headers, "X-Forwarded-For", &trusted).map(|address| address.to_string())
    }

    #[test]
    fn forwarded_addresses_are_accepted_only_from_trusted_proxies() {
        let cases: [(&str, &[&'static str], Option<&str>); 10] = [
            ("192.0.2.1", &[], Some("192.0.2.1")),
            ("192.0.2.1", &["198.51.100.7"], Some("192.0.2.1")),
            ("10.0.0.1", &["198.51.100.7"], Some("198.51.100.7")),
            ("::ffff:10.0.0.1", &["198.51.100.7"], Some("198.51.100.7")),
            ("10.0.0.1", &["203.0.113.1, 198.51.100.7, 10.0.0.2"], Some("198.51.100.7")),
            ("10.0.0.1", &["203.0.113.1", "198.51.100.7", "10.0.0.2"], Some("198.51.100.7")),
            ("10.0.0.1", &["10.9.9.9, 10.0.0.2"], Some("10.9.9.9")),
            ("2001:db8::5", &["[2001:0:1::9]:4711"], Some("2001:0:1::9")),
            ("10.0.0.1", &["198.51.100.7, unknown, 10.0.0.2:80"], Some("10.0.0.2")),
            ("10.0.0.1", &[], None),
        ];
        for (peer, lines, expected) in cases {
            assert_eq!(found(peer, lines).as_deref(), expected, "{peer} {lines:?}");
        }
    }
}
