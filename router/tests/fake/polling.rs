//! Clients that poll, request by request.

use std::net::SocketAddr;

use futures_util::{SinkExt, StreamExt};
use serde_json::{Value, json};
use tertulia_test_support::HttpResponse;
use tokio::{net::TcpStream, time::timeout};
use tokio_tungstenite::{WebSocketStream, client_async, tungstenite::Message};

use super::{WITHIN, client::token, rest::raw, socketio::SocketIoClient};

pub const ENGINE_IO: &str = "/socket.io/?EIO=4&transport=polling";

/// A Socket.IO client.
#[derive(Clone)]
pub struct Poller {
    /// Where its next request goes.
    pub address: SocketAddr,
    pub sid: String,
    pub open: Value,
}

impl Poller {
    pub async fn open(address: SocketAddr, headers: &[&str]) -> Self {
        let answer = raw(address, "GET", ENGINE_IO, headers, "").await;
        let packet = answer.body.strip_prefix('0').unwrap_or_else(|| panic!("{answer:?}"));
        let open: Value = serde_json::from_str(packet).unwrap();
        Self { address, sid: open["sid"].as_str().unwrap().to_owned(), open }
    }

    /// Returns the payload of `welcome` too.
    pub async fn sign_in(address: SocketAddr, name: &str) -> (Self, Value) {
        let client = Self::open(address, &[]).await;
        client.send_raw(&format!("40{}", json!({"token": token(address, name).await}))).await;
        let packets = client.until("welcome").await;
        let welcome: Value = serde_json::from_str(&packets.last().unwrap()[2..]).unwrap();
        (client, welcome[1].clone())
    }

    pub fn through(&self, address: SocketAddr) -> Self {
        Self { address, ..self.clone() }
    }

    pub async fn request(&self, method: &str, body: &str) -> HttpResponse {
        raw(self.address, method, &format!("{ENGINE_IO}&sid={}", self.sid), &[], body).await
    }

    pub async fn send_raw(&self, body: &str) {
        let answer = self.request("POST", body).await;
        assert_eq!((answer.status, answer.body.as_str()), (200, "ok"));
    }

    /// One poll, with pings answered. `None` if the session is unknown.
    pub async fn poll(&self) -> Option<Vec<String>> {
        let answer = self.request("GET", "").await;
        if answer.status != 200 {
            assert_eq!(answer.good(400), json!({"code": 1, "message": "Session ID unknown"}));
            return None;
        }
        assert_eq!(answer.header("cache-control"), Some("no-store"));
        let packets: Vec<&str> = answer.body.split('\x1e').collect();
        assert!(packets.len() <= 16, "Python's client takes no more");
        if packets.contains(&"2") {
            self.request("POST", "3").await;
        }
        Some(packets.into_iter().filter(|packet| !["2", "6"].contains(packet)).map(str::to_owned).collect())
    }

    /// All packets until a poll has brought one with this text.
    pub async fn until(&self, text: &str) -> Vec<String> {
        let mut packets: Vec<String> = Vec::new();
        let polls = async {
            while !packets.iter().any(|packet| packet.contains(text)) {
                packets.extend(self.poll().await.expect("the session has ended"));
            }
        };
        timeout(WITHIN, polls).await.unwrap_or_else(|_| panic!("no {text}"));
        packets
    }

    /// The first half of an upgrade.
    pub async fn probe(&self) -> WebSocketStream<TcpStream> {
        let url = format!("ws://{}/socket.io/?EIO=4&transport=websocket&sid={}", self.address, self.sid);
        let (mut socket, _) = client_async(url, TcpStream::connect(self.address).await.unwrap()).await.unwrap();
        socket.send(Message::text("2probe")).await.unwrap();
        assert_eq!(timeout(WITHIN, socket.next()).await.unwrap().unwrap().unwrap(), Message::text("3probe"));
        socket
    }

    pub async fn upgrade(&self) -> SocketIoClient {
        let mut client = SocketIoClient { socket: self.probe().await, open: self.open.clone() };
        client.send_raw("5").await;
        client
    }
}

/// A client of the native protocol.
#[derive(Clone)]
pub struct NativePoller {
    pub address: SocketAddr,
    pub sid: String,
}

impl NativePoller {
    pub async fn open(address: SocketAddr) -> Self {
        let opened = raw(address, "POST", "/v1/poll", &[], "").await.good(200);
        Self { address, sid: opened["sid"].as_str().unwrap().to_owned() }
    }

    pub async fn post(&self, seq: u64, body: &str) -> u16 {
        raw(self.address, "POST", &format!("/v1/poll?sid={}&seq={seq}", self.sid), &[], body).await.status
    }

    pub async fn get(&self, ack: u64) -> HttpResponse {
        raw(self.address, "GET", &format!("/v1/poll?sid={}&ack={ack}", self.sid), &[], "").await
    }

    /// Sends `hello` as request 1, and returns the first frame of response 1.
    pub async fn hello(&self, token: &str) -> Value {
        let data = json!({"token": token, "client": {"platform": "test", "version": "1"}});
        assert_eq!(self.post(1, &json!({"id": 1, "type": "hello", "data": data}).to_string()).await, 204);
        loop {
            let answer = self.get(0).await.good(200);
            if answer["ack"] == 1 {
                return answer["frames"][0].clone();
            }
        }
    }
}
