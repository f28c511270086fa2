//! Who a process is and where it listens: from its section of the configuration, or from [joining](crate::join).

use std::{
    net::{Ipv4Addr, SocketAddr},
    path::PathBuf,
    sync::Arc,
    time::{Duration, Instant},
};

use anyhow::Context as _;
use tertulia_shard_map::{NodeId, SecretHash, SlotCount};
use tertulia_wire::cluster::{Check, ProcessFacts, ProcessReport};

use crate::{
    PeerName,
    config::{Address, Config},
    join::Joiner,
    metrics::CERTIFICATE_RENEWAL_PENDING,
    reload,
    report::shared_settings,
    rpc::{Endpoint, EndpointConfig, IDLE_TIMEOUT},
    tasks::{Supervisor, TaskSpec},
    tls::Identity,
};

#[derive(Debug, Clone)]
pub struct Setup {
    pub(crate) identity: Arc<Identity>,
    /// Where a node's cluster port, or a router's client port, listens.
    pub address: Option<Address>,
    pub admin_address: Option<Address>,
    /// The addresses at which other machines reach this process.
    pub report: ProcessReport,
    /// The nodes to ask for the first map.
    pub nodes: Vec<(NodeId, String)>,
    pub slots: SlotCount,
    /// The data folder. Only nodes use it.
    pub folder: PathBuf,
    pub zone: Option<String>,
    /// For a node that joined by address: the hash of the secret with which it requests certificates.
    pub secret: Option<SecretHash>,
    pub(crate) started: Instant,
    pub(crate) joiner: Option<Joiner>,
}

impl Setup {
    /// The setup of a process that has its own section in the configuration, and a certificate in `tls.dir`.
    pub fn configured(name: PeerName, config: &Config) -> anyhow::Result<Self> {
        let section = match name {
            PeerName::Node(id) => {
                config.nodes.get(&id).map(|it| (Some(&it.cluster_address), None, Some(&it.admin_address)))
            }
            PeerName::Router(id) => config
                .routers
                .get(&id)
                .map(|it| (Some(&it.client_address), it.peer_address.as_ref(), it.admin_address.as_ref())),
            PeerName::Worker(id) => config.workers.get(&id).map(|it| (None, None, Some(&it.admin_address))),
            PeerName::Operator => None,
        };
        let (address, public, admin) = section.with_context(|| format!("the configuration has no {name}"))?;
        let advertised = |address: Option<&Address>| address.filter(|it| !it.is_wildcard()).map(Address::to_string);
        let node = if let PeerName::Node(id) = name { config.nodes.get(&id) } else { None };
        Ok(Self {
            identity: Arc::new(Identity::load(name, &config.tls)?),
            address: address.cloned(),
            admin_address: admin.cloned(),
            report: ProcessReport {
                address: advertised(public.or(address)),
                metrics_address: advertised(admin),
                ..ProcessReport::default()
            },
            nodes: config.nodes.iter().map(|(id, node)| (*id, node.cluster_address.to_string())).collect(),
            slots: config.cluster.slots,
            folder: config.cluster.data_dir.join(name.to_string()),
            zone: node.and_then(|node| node.zone.clone()),
            secret: None,
            started: Instant::now(),
            joiner: None,
        })
    }

    pub fn name(&self) -> PeerName {
        self.identity.name()
    }

    /// The certificate that the process has started with.
    pub fn identity(&self) -> &Identity {
        &self.identity
    }

    /// The addresses of the nodes that it knows without a map, perhaps with its own.
    pub fn known_nodes(&self) -> Vec<String> {
        match &self.joiner {
            Some(joiner) => joiner.known_nodes().collect(),
            None => self.nodes.iter().map(|(_, address)| address.clone()).collect(),
        }
    }

    /// The facts that all roles have.
    pub fn facts(&self, config: &Config, endpoint: &Endpoint) -> ProcessFacts {
        let (uptime_s, settings) = (self.started.elapsed().as_secs(), shared_settings(self.name(), config));
        let mut troubles = reload::check(endpoint.supervisor());
        troubles.extend(Some(endpoint.identity().check()).filter(Check::has_failed));
        ProcessFacts { uptime_s, sessions: None, settings, troubles }
    }

    /// Opens the process's QUIC endpoint, and keeps its certificate valid. Only nodes listen on a fixed port.
    pub fn bind(&self, config: &Config, supervisor: &Supervisor) -> anyhow::Result<Endpoint> {
        let listen = match (self.name(), &self.address) {
            (PeerName::Node(_), Some(address)) => address.resolve()?,
            _ => SocketAddr::from((Ipv4Addr::UNSPECIFIED, 0)),
        };
        // The idle timeout is at least the node timeout, so that a pause that is too short for a fail-over does not
        // drop connections either.
        let idle_timeout = IDLE_TIMEOUT.max(Duration::from_millis(config.node.node_timeout_ms));
        let endpoint =
            Endpoint::bind(EndpointConfig { listen, identity: self.identity.clone(), idle_timeout }, supervisor)?;
        metrics::gauge!(CERTIFICATE_RENEWAL_PENDING).set(0.0);
        if let Some(joiner) = self.joiner.clone() {
            supervisor
                .spawn(TaskSpec::fatal("certificate renewal").abort_last(), joiner.keep_renewing(endpoint.clone()));
        }
        Ok(endpoint)
    }
}
