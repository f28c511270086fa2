//! Requests to the router's REST interface, and their answers.

use std::net::SocketAddr;

use serde_json::Value;
use sha2::{Digest, Sha256};
use tertulia_shard_map::UserId;
use tertulia_test_support::{HttpResponse, http};
use tokio::time::timeout;

use super::{
    Cluster, WITHIN,
    client::{token, user},
};

pub const GROUP: &str = "01ARZ3NDEKTSV4RRFFQ69G5FAV";
const API_KEY: &str = "tertulia_test";

/// The setting with which the router knows [`RestClient::app`].
pub fn api_key() -> String {
    let hash: String = Sha256::digest(API_KEY).iter().map(|byte| format!("{byte:02x}")).collect();
    format!("auth.api_keys.test={hash}")
}

/// A router's address, and the credentials to call it with.
#[derive(Debug, Clone)]
pub struct RestClient {
    pub user: UserId,
    pub address: SocketAddr,
    pub token: String,
}

impl RestClient {
    pub async fn user(cluster: &Cluster, name: &str) -> Self {
        let address = cluster.router.address;
        Self { user: user(name), address, token: token(address, name).await }
    }

    pub fn app(cluster: &Cluster) -> Self {
        Self { user: UserId::from_u128(0), address: cluster.router.address, token: API_KEY.into() }
    }

    pub async fn ask(&self, method: &str, path: &str, body: Option<Value>) -> HttpResponse {
        let authorization = format!("authorization: Bearer {}", self.token);
        let body = body.map(|body| body.to_string()).unwrap_or_default();
        raw(self.address, method, path, &[&authorization, "content-type: application/json"], &body).await
    }

    pub async fn get(&self, path: &str) -> HttpResponse {
        self.ask("GET", path, None).await
    }

    pub async fn post(&self, path: &str, body: Value) -> HttpResponse {
        self.ask("POST", path, Some(body)).await
    }
}

/// Each header is a line such as `origin: null`.
pub async fn raw(address: SocketAddr, method: &str, path: &str, headers: &[&str], body: &str) -> HttpResponse {
    let headers: Vec<_> = headers.iter().map(|line| line.split_once(": ").unwrap()).collect();
    timeout(WITHIN, http::send(address, &headers, method, path, body)).await.expect("no response").unwrap()
}
