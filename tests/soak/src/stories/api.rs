//! REST requests and `tertuliactl` commands that are repeated until the cluster gives a final answer.

use std::{
    net::SocketAddr,
    time::{Duration, Instant},
};

use anyhow::{Context as _, ensure};
use serde_json::{Value, json};
use tokio::time::{sleep, timeout};

use crate::Ctl;

/// Covers several faults in a row, and a background job's backoff after them.
pub const TIMEOUT: Duration = Duration::from_secs(300);
/// A router answers within 15 s.
const REQUEST_LIMIT: Duration = Duration::from_secs(16);
const RETRY_AFTER: Duration = Duration::from_millis(500);

pub struct Api {
    pub http: reqwest::Client,
    routers: Vec<SocketAddr>,
    ctl: Ctl,
    /// The back end's key, if there is one.
    pub key: Option<String>,
}

pub struct User {
    pub id: String,
    pub token: String,
}

/// Repeats `attempt` until it succeeds. After `limit` it returns the last error.
pub async fn until<T>(limit: Duration, mut attempt: impl AsyncFnMut() -> anyhow::Result<T>) -> anyhow::Result<T> {
    let deadline = Instant::now() + limit;
    loop {
        match attempt().await {
            Err(_) if Instant::now() < deadline => sleep(RETRY_AFTER).await,
            result => return result,
        }
    }
}

/// A JSON string, or nothing.
pub fn text(value: &Value) -> &str {
    value.as_str().unwrap_or_default()
}

/// The items of a JSON array, or none.
pub fn items(value: &Value) -> impl Iterator<Item = &Value> {
    value.as_array().into_iter().flatten()
}

impl Api {
    pub fn new(routers: Vec<SocketAddr>, ctl: Ctl, key: Option<String>) -> anyhow::Result<Self> {
        // An idle connection would outlive the router that a fault has ended.
        let http = reqwest::Client::builder().no_proxy().pool_max_idle_per_host(0).timeout(REQUEST_LIMIT).build()?;
        Ok(Self { http, routers, ctl, key })
    }

    /// The final answer to a `route` such as `GET /v1/sync`. A refusal has a `code`.
    pub async fn answer(&self, token: &str, route: &str, body: Value) -> anyhow::Result<Value> {
        until(TIMEOUT, async || self.attempt(token, route, &body).await).await.with_context(|| route.to_owned())
    }

    /// The same for a request that must succeed.
    pub async fn ask(&self, token: &str, route: &str, body: Value) -> anyhow::Result<Value> {
        let answer = self.answer(token, route, body).await?;
        ensure!(answer["code"].is_null(), "{route} was refused: {answer}");
        Ok(answer)
    }

    pub async fn get(&self, user: &User, path: &str) -> anyhow::Result<Value> {
        self.ask(&user.token, &format!("GET {path}"), Value::Null).await
    }

    pub fn any_router(&self) -> SocketAddr {
        self.routers[rand::random_range(0..self.routers.len())]
    }

    async fn attempt(&self, token: &str, route: &str, body: &Value) -> anyhow::Result<Value> {
        let (method, path) = route.split_once(' ').context("a route needs a method")?;
        let router = self.any_router();
        let mut request = self.http.request(method.parse()?, format!("http://{router}{path}")).bearer_auth(token);
        if !body.is_null() {
            request = request.header("content-type", "application/json").body(body.to_string());
        }
        let response = request.send().await?;
        let status = response.status();
        let answer: Value = serde_json::from_slice(&response.bytes().await?).unwrap_or_default();
        ensure!(status.is_success() || answer["retryable"] == false, "{status}: {answer}");
        Ok(answer)
    }

    /// Runs an operator's command until it succeeds.
    pub async fn operate(&self, arguments: &[&str]) -> anyhow::Result<String> {
        let done = until(TIMEOUT, async || timeout(TIMEOUT, self.ctl.run(arguments)).await?).await;
        done.with_context(|| arguments.join(" "))
    }

    /// A new user whose id is this text.
    pub async fn user(&self, id: String) -> anyhow::Result<User> {
        let token = self.operate(&["token", "--user", &id]).await?.trim().to_owned();
        self.ask(&token, "PATCH /v1/profile", json!({ "name": id })).await?;
        Ok(User { id, token })
    }
}
