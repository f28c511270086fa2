//! Requests to the router's REST interface, and their answers.

use std::net::SocketAddr;

use serde_json::Value;
use sha2::{Digest, Sha256};
use tertulia_shard_map::UserId;

use super::{
    Cluster,
    client::{http, token, user},
};

pub const GROUP: &str = "01ARZ3NDEKTSV4RRFFQ69G5FAV";
const API_KEY: &str = "tertulia_test";

/// The setting with which the router knows [`RestClient::app`].
pub fn api_key() -> String {
    let hash: String = Sha256::digest(API_KEY).iter().map(|byte| format!("{byte:02x}")).collect();
    format!("auth.api_keys.test={hash}")
}

#[derive(Debug)]
pub struct Answer {
    pub status: u16,
    pub head: String,
    pub body: String,
}

impl Answer {
    pub fn json(&self) -> Value {
        serde_json::from_str(&self.body).unwrap_or_else(|error| panic!("{error}: {}", self.body))
    }

    pub fn header(&self, name: &str) -> Option<&str> {
        let lines = self.head.lines().filter_map(|line| line.split_once(':'));
        lines.into_iter().find(|(key, _)| key.eq_ignore_ascii_case(name)).map(|(_, value)| value.trim())
    }

    /// Asserts that the response is a problem with this status, and returns its code.
    #[track_caller]
    pub fn problem(&self, status: u16) -> String {
        assert_eq!(self.status, status, "{}\n{}", self.head, self.body);
        assert_eq!(self.header("content-type"), Some("application/problem+json"));
        let problem = self.json();
        let code = problem["code"].as_str().unwrap();
        assert_eq!(problem["type"], format!("/docs#{code}"));
        assert_eq!(problem["status"], status);
        assert!(problem["title"].is_string() && problem["detail"].is_string() && problem["retryable"].is_boolean());
        code.to_owned()
    }

    #[track_caller]
    pub fn good(&self, status: u16) -> Value {
        assert_eq!(self.status, status, "{}\n{}", self.head, self.body);
        if self.body.is_empty() { Value::Null } else { self.json() }
    }

    /// Asserts a 2xx status, and returns the JSON body.
    #[track_caller]
    pub fn success(&self) -> Value {
        assert!((200..300).contains(&self.status), "{}\n{}", self.head, self.body);
        self.good(self.status)
    }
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

    pub async fn ask(&self, method: &str, path: &str, body: Option<Value>) -> Answer {
        let authorization = format!("authorization: Bearer {}", self.token);
        let body = body.map(|body| body.to_string()).unwrap_or_default();
        raw(self.address, method, path, &[&authorization, "content-type: application/json"], &body).await
    }

    pub async fn get(&self, path: &str) -> Answer {
        self.ask("GET", path, None).await
    }

    pub async fn post(&self, path: &str, body: Value) -> Answer {
        self.ask("POST", path, Some(body)).await
    }
}

pub async fn raw(address: SocketAddr, method: &str, path: &str, headers: &[&str], body: &str) -> Answer {
    let lines: String = headers.iter().map(|line| format!("\r\n{line}")).collect();
    let length = body.len();
    let head = format!("{method} {path} HTTP/1.1\r\ncontent-length: {length}{lines}");
    let answer = http(address, &head, body).await;
    let (head, body) = answer.split_once("\r\n\r\n").unwrap_or_else(|| panic!("no HTTP: {answer}"));
    let status = head.split(' ').nth(1).unwrap().parse().unwrap();
    Answer { status, head: head.to_owned(), body: body.to_owned() }
}
