//! `[join]`: for processes that have no section of their own, and find the cluster by an address.

use std::net::IpAddr;

use serde::Deserialize;
use tertulia_shard_map::{StoreId, Weight};

use super::processes::weight;
use crate::config::{Address, Secret};

#[derive(Debug, Clone, PartialEq, Deserialize)]
#[serde(deny_unknown_fields, default)]
pub struct JoinConfig {
    pub seeds: Vec<Address>,
    pub token: Option<Secret>,
    pub host: Option<String>,
    pub listen: Option<IpAddr>,
    pub client_address: Address,
    pub cluster_port: u16,
    pub node_admin_port: u16,
    pub worker_admin_port: u16,
    pub router_admin_port: u16,
    pub zone: Option<String>,
    pub home_store: Option<StoreId>,
    #[serde(deserialize_with = "weight")]
    pub weight: Weight,
}

impl JoinConfig {
    pub const CLUSTER_PORT: u16 = 7101;
}

impl Default for JoinConfig {
    fn default() -> Self {
        Self {
            seeds: Vec::new(),
            token: None,
            host: None,
            listen: None,
            client_address: Address::new("0.0.0.0", 8001),
            cluster_port: Self::CLUSTER_PORT,
            node_admin_port: 7201,
            worker_admin_port: 7301,
            router_admin_port: 7401,
            zone: None,
            home_store: None,
            weight: Weight::ONE,
        }
    }
}
