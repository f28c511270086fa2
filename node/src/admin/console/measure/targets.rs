//! The processes that are configured or connected, and the address at which this node reaches the HTTP port of each.

use std::{collections::BTreeMap, net::SocketAddr};

use tertulia_runtime::{PeerName, config::Config};

/// `host:port` by process; `None` if it is unknown.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Targets(BTreeMap<PeerName, Option<String>>);

impl Targets {
    pub fn of(config: &Config) -> Self {
        let nodes = config.nodes.iter().map(|(id, node)| {
            (PeerName::Node(*id), reachable(node.admin_address.as_str(), Some(node.cluster_address.as_str())))
        });
        let routers = config.routers.iter().filter_map(|(id, router)| {
            let metrics = router.admin_address.as_ref()?;
            let other = router.peer_address.as_ref().unwrap_or(&router.client_address);
            Some((PeerName::Router(*id), reachable(metrics.as_str(), Some(other.as_str()))))
        });
        let workers =
            config.workers.iter().map(|(id, it)| (PeerName::Worker(*id), reachable(it.admin_address.as_str(), None)));
        let mut targets = Self::new(nodes.chain(routers).chain(workers));
        for id in config.routers.keys() {
            targets.0.entry(PeerName::Router(*id)).or_default();
        }
        targets
    }

    /// An address that several processes have (`127.0.0.1:7201` on each machine) is not used: one would be taken for another.
    pub fn new(addresses: impl IntoIterator<Item = (PeerName, String)>) -> Self {
        let all: Vec<(PeerName, String)> = addresses.into_iter().collect();
        let is_unique = |address: &String| all.iter().filter(|(_, other)| other == address).count() == 1;
        Self(all.iter().map(|(name, address)| (*name, Some(address.clone()).filter(is_unique))).collect())
    }

    /// Adds the addresses that processes report. Configured addresses take precedence, and duplicates are not used.
    pub fn with_reported(&self, reported: impl IntoIterator<Item = (PeerName, String)>) -> Self {
        let is_plain =
            |address: &str| address.bytes().all(|byte| byte.is_ascii_alphanumeric() || b".-_:[]".contains(&byte));
        let is_new = |(name, address): &(PeerName, String)| !self.0.contains_key(name) && is_plain(address);
        let known = self.0.iter().filter_map(|(name, address)| Some((*name, address.clone()?)));
        let mut all = Self::new(known.chain(reported.into_iter().filter(is_new)));
        all.0.extend(self.0.clone());
        all
    }

    pub fn names(&self) -> impl Iterator<Item = PeerName> {
        self.0.keys().copied()
    }

    pub fn address(&self, name: PeerName) -> Option<&str> {
        self.0.get(&name)?.as_deref()
    }
}

/// The address at which to reach a listener. A wildcard such as `0.0.0.0` is replaced by the host of the process's
/// `other` address, or else by `127.0.0.1`.
fn reachable(listen: &str, other: Option<&str>) -> String {
    let wildcard = |address: &str| address.parse::<SocketAddr>().ok().filter(|it| it.ip().is_unspecified());
    let Some(address) = wildcard(listen) else { return listen.to_owned() };
    let host = other.filter(|other| wildcard(other).is_none()).and_then(|other| other.rsplit_once(':'));
    format!("{}:{}", host.map_or("127.0.0.1", |(host, _)| host), address.port())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_wildcard_listen_address_is_replaced_by_a_reachable_host() {
        assert_eq!(reachable("admin.example:7201", Some("10.0.0.2:7100")), "admin.example:7201");
        assert_eq!(reachable("0.0.0.0:7201", Some("10.0.0.2:7100")), "10.0.0.2:7201");
        assert_eq!(reachable("[::]:8001", None), "127.0.0.1:8001");
    }

    #[test]
    fn a_reported_metrics_address_is_used_unless_it_conflicts_with_the_config_or_has_a_path() {
        let of = |(process, address): (&str, &str)| (process.parse::<PeerName>().unwrap(), address.to_owned());
        let reported =
            [("router-1", "b:1"), ("router-2", "c:1"), ("router-3", "a:1"), ("router-4", "d/admin?x=:1")].map(of);
        let targets = Targets::new([of(("router-1", "a:1"))]).with_reported(reported.clone());
        assert_eq!(reported.map(|(name, _)| targets.address(name)), [Some("a:1"), Some("c:1"), None, None]);
    }

    #[test]
    fn a_metrics_address_shared_by_two_processes_is_used_for_neither() {
        let name = |text: &str| text.parse::<PeerName>().unwrap();
        let all = [("router-1", "127.0.0.1:8001"), ("router-2", "127.0.0.1:8001"), ("worker-1", "127.0.0.1:7301")];
        let targets = Targets::new(all.map(|(process, address)| (name(process), address.to_owned())));
        assert_eq!(all.map(|(process, _)| targets.address(name(process))), [None, None, Some("127.0.0.1:7301")]);
    }
}
