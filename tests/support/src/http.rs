//! The tests' HTTP client. Each request has its own connection, and its path is sent unchanged.
//!
//! It uses hyper directly, so there is no proxy from the environment, no redirect, no pool and no TLS setup.

use std::{io, net::SocketAddr, time::Duration};

use axum::body::{Body, to_bytes};
use hyper::{HeaderMap, Request, client::conn::http1};
use hyper_util::rt::TokioIo;
use serde_json::Value;
use tokio::{net::TcpStream, time::timeout};

const TIMEOUT: Duration = Duration::from_secs(5);
/// A router holds a request that it cannot serve yet, and answers within its own 15 s.
const HELD_TIMEOUT: Duration = Duration::from_secs(16);

#[derive(Debug, Clone)]
pub struct HttpResponse {
    pub status: u16,
    pub headers: HeaderMap,
    pub body: String,
}

impl HttpResponse {
    pub fn json(&self) -> Value {
        serde_json::from_str(&self.body).unwrap_or_else(|error| panic!("not JSON ({error}): {}", self.body))
    }

    pub fn header(&self, name: &str) -> Option<&str> {
        self.headers.get(name).map(|value| str::from_utf8(value.as_bytes()).expect("a header is text"))
    }

    /// Asserts that the response is a problem with this status, and returns its code.
    #[track_caller]
    pub fn problem(&self, status: u16) -> String {
        assert_eq!(self.status, status, "{self:?}");
        assert_eq!(self.header("content-type"), Some("application/problem+json"));
        let problem = self.json();
        let code = problem["code"].as_str().expect("a problem has a code");
        assert_eq!(problem["type"], format!("/docs#{code}"));
        assert_eq!(problem["status"], status);
        assert!(problem["title"].is_string() && problem["detail"].is_string() && problem["retryable"].is_boolean());
        code.to_owned()
    }

    #[track_caller]
    pub fn good(&self, status: u16) -> Value {
        assert_eq!(self.status, status, "{self:?}");
        if self.body.is_empty() { Value::Null } else { self.json() }
    }

    /// Asserts a 2xx status, and returns the JSON body.
    #[track_caller]
    pub fn success(&self) -> Value {
        assert!((200..300).contains(&self.status), "{self:?}");
        self.good(self.status)
    }
}

/// Fails if the server cannot be reached or does not respond in time.
pub async fn request(address: SocketAddr, method: &str, path: &str, json: Option<&str>) -> io::Result<HttpResponse> {
    request_within(TIMEOUT, address, method, path, json).await
}

/// Like [`request`], with the caller's timeout.
pub async fn request_within(
    limit: Duration,
    address: SocketAddr,
    method: &str,
    path: &str,
    json: Option<&str>,
) -> io::Result<HttpResponse> {
    timeout(limit, with_json(address, &[], method, path, json)).await?
}

/// Sends a bearer token, and waits as long as a router may hold the request.
pub async fn authorized(
    address: SocketAddr,
    token: &str,
    method: &str,
    path: &str,
    json: Option<&str>,
) -> io::Result<HttpResponse> {
    with_headers(address, &[("Authorization", &format!("Bearer {token}"))], method, path, json).await
}

/// Like [`authorized`], with any headers.
pub async fn with_headers(
    address: SocketAddr,
    headers: &[(&str, &str)],
    method: &str,
    path: &str,
    json: Option<&str>,
) -> io::Result<HttpResponse> {
    timeout(HELD_TIMEOUT, with_json(address, headers, method, path, json)).await?
}

async fn with_json(
    address: SocketAddr,
    headers: &[(&str, &str)],
    method: &str,
    path: &str,
    json: Option<&str>,
) -> io::Result<HttpResponse> {
    let mut headers = headers.to_vec();
    headers.extend(json.and(Some(("content-type", "application/json"))));
    // Boxed, to keep the connection's state out of every test's future.
    Box::pin(send(address, &headers, method, path, json.unwrap_or_default())).await
}

/// Sends any body, without a default content type and without a timeout.
pub async fn send(
    address: SocketAddr,
    headers: &[(&str, &str)],
    method: &str,
    path: &str,
    body: &str,
) -> io::Result<HttpResponse> {
    let mut request = Request::builder().method(method).uri(path).header("host", address.to_string());
    for (name, value) in headers {
        request = request.header(*name, *value);
    }
    let request = request.header("connection", "close").header("content-length", body.len()).body(body.to_owned());
    let request = request.unwrap_or_else(|error| panic!("{method} {path}: {error}"));
    let stream = TokioIo::new(TcpStream::connect(address).await?);
    let (mut sender, connection) = http1::handshake(stream).await.map_err(io::Error::other)?;
    let response = async move {
        let (head, body) = sender.send_request(request).await.map_err(io::Error::other)?.into_parts();
        let body = to_bytes(Body::new(body), usize::MAX).await.map_err(io::Error::other)?;
        let body = String::from_utf8_lossy(&body).into_owned();
        io::Result::Ok(HttpResponse { status: head.status.as_u16(), headers: head.headers, body })
    };
    // The connection is not spawned, so that a cancelled request closes it at once. Its errors also fail the response.
    tokio::join!(response, connection).0
}
