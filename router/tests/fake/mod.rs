//! A router in this process, with nodes that do what a test tells them, and clients.

#![allow(dead_code, reason = "each file of tests uses a part")]

pub mod client;
pub mod closes;
pub mod keys;
pub mod node;
pub mod polling;
pub mod rest;
pub mod socketio;

use std::{
    net::{Ipv4Addr, SocketAddr},
    path::Path,
    sync::Arc,
    time::Duration,
};

use tempfile::TempDir;
use tertulia_router::Listening;
use tertulia_runtime::{
    PeerName, config::Config, pki::DevPki, rpc::Neighbours, setup::Setup, tasks::Supervisor, telemetry::traces::Traces,
    tls::Identity,
};
use tertulia_shard_map::{
    Change, ClusterId, Incarnation, Level, NewNode, NewStore, NodeId, OwnerChange, RouterId, ShardMap, Slot, SlotCount,
    StoreId, Weight, apply,
};
use tertulia_test_support::PortBlock;
use tertulia_wire::cluster::LEVEL;

use self::node::FakeNode;

pub const WITHIN: Duration = Duration::from_secs(10);

pub struct Cluster {
    pub folder: TempDir,
    pki: DevPki,
    pub addresses: Vec<SocketAddr>,
    _ports: PortBlock,
    pub router: Listening,
    pub supervisor: Supervisor,
    pub map: ShardMap,
}

impl Cluster {
    /// A router that knows of two nodes, of which none runs yet. Node 1 owns all slots.
    pub async fn start(settings: &[&str]) -> Self {
        let folder = tempfile::tempdir().unwrap();
        let names =
            [1, 2].into_iter().flat_map(|id| [PeerName::Node(NodeId::new(id)), PeerName::Router(RouterId::new(id))]);
        let pki = DevPki::create(folder.path(), None, names).unwrap();
        let mut ports = PortBlock::reserve();
        let addresses: Vec<SocketAddr> = (0..2).map(|_| (Ipv4Addr::LOCALHOST, ports.take()).into()).collect();
        let config = config(folder.path(), &addresses, ports.take(), settings);
        let supervisor = Supervisor::new();
        let setup = Setup::configured(PeerName::Router(RouterId::new(1)), &config).unwrap();
        let router =
            tertulia_router::start(&setup, &config, None, Traces::default(), (&supervisor, Neighbours::default()))
                .await
                .unwrap();
        let map = map(&addresses, LEVEL);
        Self { folder, pki, addresses, _ports: ports, router, supervisor, map }
    }

    /// Router 2, which knows router 1 and reaches no node.
    pub async fn second_router(&mut self, settings: &[&str]) -> (Listening, Supervisor) {
        let [a, b, own] = [(); 3].map(|()| SocketAddr::from((Ipv4Addr::LOCALHOST, self._ports.take())));
        let own = format!("routers.2.client_address={own}");
        let config =
            config(self.folder.path(), &[a, b], self.router.address.port(), &[&[own.as_str()], settings].concat());
        let (setup, supervisor) =
            (Setup::configured(PeerName::Router(RouterId::new(2)), &config).unwrap(), Supervisor::new());
        let start =
            tertulia_router::start(&setup, &config, None, Traces::default(), (&supervisor, Neighbours::default()));
        (start.await.unwrap(), supervisor)
    }

    pub fn identity(&self, name: &str) -> Identity {
        Identity::load(name.parse().unwrap(), self.pki.files()).unwrap()
    }

    pub async fn node(&self, id: u32) -> FakeNode {
        let name = PeerName::Node(NodeId::new(id));
        let identity = Identity::load(name, self.pki.files()).unwrap();
        FakeNode::start(Arc::new(identity), self.addresses[id as usize - 1], self.map.clone()).await
    }

    /// Hands all slots to a node: the next version of the map.
    pub fn give_all_to(&mut self, node: u32) -> ShardMap {
        self.give(node, |_| true)
    }

    /// Hands some slots to a node: the next version of the map.
    pub fn give(&mut self, node: u32, some: impl Fn(Slot) -> bool) -> ShardMap {
        let slots = self
            .map
            .slots()
            .filter(|(slot, _)| some(*slot))
            .map(|(slot, entry)| OwnerChange { slot, expected_epoch: entry.epoch, to: NodeId::new(node) })
            .collect();
        self.map = apply(Some(&self.map), &Change::Reassign { slots }).unwrap();
        self.map.clone()
    }

    /// Replaces a text in the configuration file, and asks the router to read it.
    pub fn edit_config(&self, from: &str, to: &str) {
        let file = self.folder.path().join("cluster.toml");
        let text = std::fs::read_to_string(&file).unwrap();
        assert!(text.contains(from), "{from} is not in {text}");
        std::fs::write(file, text.replacen(from, to, 1)).unwrap();
        self.supervisor.reload();
    }

    /// Stops the router without waiting for unresponsive clients.
    pub async fn stop(self) {
        self.supervisor.drain(Duration::from_millis(100)).await;
        self.router.endpoint.close().await;
    }
}

fn config(folder: &Path, nodes: &[SocketAddr], client_port: u16, settings: &[&str]) -> Config {
    let text = format!(
        r#"
        [tls]
        ca_file = "ca.pem"
        dir = "."
        [auth]
        public_key_file = "jwt.pub.pem"
        dev_signing_key_file = "jwt.key.pem"
        [stores.1]
        name = "a"
        dsn = "host=nowhere"
        [nodes.1]
        cluster_address = "{}"
        admin_address = "127.0.0.1:1"
        home_store = 1
        [nodes.2]
        cluster_address = "{}"
        admin_address = "127.0.0.1:2"
        home_store = 1
        [routers.1]
        client_address = "127.0.0.1:{client_port}"
        [redis]
        url = "redis://nowhere"
        [limits]
        enabled = false
        "#,
        nodes[0], nodes[1]
    );
    let settings: Vec<String> = settings.iter().map(|it| (*it).to_owned()).collect();
    let file = folder.join("cluster.toml");
    std::fs::write(&file, text).unwrap();
    Config::load(&file, [], &settings).unwrap()
}

pub fn map(addresses: &[SocketAddr], level: Level) -> ShardMap {
    let nodes = addresses.iter().zip(1..).map(|(address, id)| NewNode {
        id: NodeId::new(id),
        address: address.to_string(),
        home_store: StoreId::new(1),
        weight: Weight::default(),
    });
    let genesis = Change::Genesis {
        cluster: ClusterId::from_u128(7),
        slots: SlotCount::try_from(16).unwrap(),
        stores: vec![NewStore { id: StoreId::new(1), name: "a".into(), weight: Weight::default() }],
        nodes: nodes.collect(),
        inherited: None,
    };
    let mut map = apply(None, &genesis).unwrap();
    map = apply(Some(&map), &Change::RaiseLevel { to: level }).unwrap();
    for id in [1, 2] {
        let (node, incarnation) = (NodeId::new(id), Incarnation::new(1));
        let address = addresses[id as usize - 1].to_string();
        map = apply(Some(&map), &Change::NodeStarted { node, incarnation, address }).unwrap();
    }
    let slots = map
        .slots()
        .filter(|(_, entry)| entry.owner != Some(NodeId::new(1)))
        .map(|(slot, entry)| OwnerChange { slot, expected_epoch: entry.epoch, to: NodeId::new(1) })
        .collect();
    apply(Some(&map), &Change::Reassign { slots }).unwrap()
}
