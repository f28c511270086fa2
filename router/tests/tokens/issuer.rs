//! An issuer's web server on loopback. It answers only `GET /keys`, and records every other request as a mistake.

use std::{
    net::SocketAddr,
    sync::{Arc, Mutex, MutexGuard},
    time::Instant,
};

use serde_json::json;
use tokio::{
    io::{AsyncBufReadExt, AsyncWriteExt, BufReader},
    net::{TcpListener, TcpStream},
};
use tokio_util::task::AbortOnDropHandle;

use super::recorded;

pub struct FakeIssuer {
    pub address: SocketAddr,
    served: Arc<Mutex<Served>>,
    _serving: AbortOnDropHandle<()>,
}

#[derive(Default)]
pub struct Served {
    /// The raw HTTP response, including its headers.
    response: String,
    pub fetches: Vec<Instant>,
    pub mistakes: Vec<String>,
}

impl FakeIssuer {
    pub async fn start(kids: &[&str]) -> Self {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let (address, served) = (listener.local_addr().unwrap(), Arc::<Mutex<Served>>::default());
        let shared = served.clone();
        let serving = tokio::spawn(async move {
            loop {
                // A router that has read enough closes the connection.
                let _answered = answer(listener.accept().await.unwrap().0, &shared).await;
            }
        });
        let issuer = Self { address, served, _serving: AbortOnDropHandle::new(serving) };
        issuer.publish(kids);
        issuer
    }

    pub fn key_set(kids: &[&str]) -> String {
        json!({"keys": kids.iter().map(|kid| recorded()[kid]["jwk"].clone()).collect::<Vec<_>>()}).to_string()
    }

    pub fn publish(&self, kids: &[&str]) {
        self.respond("200 OK\r\ncache-control: public, max-age=21600, must-revalidate", &Self::key_set(kids));
    }

    /// `head` is the status and further headers. The body has no announced length.
    pub fn respond(&self, head: &str, body: &str) {
        self.served().response =
            format!("HTTP/1.1 {head}\r\ncontent-type: application/json\r\nconnection: close\r\n\r\n{body}");
    }

    pub fn served(&self) -> MutexGuard<'_, Served> {
        self.served.lock().unwrap()
    }
}

async fn answer(stream: TcpStream, served: &Mutex<Served>) -> std::io::Result<()> {
    let (mut stream, mut head) = (BufReader::new(stream), String::new());
    while !head.ends_with("\r\n\r\n") && stream.read_line(&mut head).await? > 0 {}
    let response = {
        let mut served = served.lock().unwrap();
        if !head.starts_with("GET /keys HTTP/1.1\r\n") || !head.contains("\r\nhost: ") || head.contains("Bearer") {
            served.mistakes.push(head);
            return Ok(());
        }
        served.fetches.push(Instant::now());
        served.response.clone()
    };
    stream.write_all(response.as_bytes()).await
}
