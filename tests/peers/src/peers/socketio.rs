//! Socket.IO 5 over a WebSocket, to the server in `tests/peers/socketio`.

use anyhow::{Context as _, ensure};
use serde::{Deserialize, Serialize};

use super::{Heard, Pair, Session};
use crate::socket::Socket;

pub struct OfSocketIo {
    socket: Socket,
    other: String,
}

#[derive(Serialize, Deserialize)]
struct Message<'a> {
    to: &'a str,
    text: std::borrow::Cow<'a, str>,
}

impl Session for OfSocketIo {
    async fn open_both(pair: &Pair) -> anyhow::Result<[Self; 2]> {
        let open = async |own: usize| {
            let mut socket = Socket::open(pair.addresses[own], "/socket.io/?EIO=4&transport=websocket", None).await?;
            socket.until("0").await?;
            socket.send([format!("40{{\"user\":\"{}\"}}", pair.names[own])]).await?;
            let answer = socket.until("4").await?;
            ensure!(answer.starts_with("40"), "refused: {answer}");
            anyhow::Ok(Self { socket, other: pair.names[1 - own].clone() })
        };
        Ok([open(0).await?, open(1).await?])
    }

    async fn send(&mut self, number: u32, text: &str) -> anyhow::Result<()> {
        let message = serde_json::to_string(&("send", Message { to: &self.other, text: text.into() }))?;
        self.socket.send([format!("42{number}{message}")]).await
    }

    async fn hear(&mut self) -> anyhow::Result<Vec<Heard>> {
        let frame = self.socket.next().await?;
        if frame.as_str() == "2" {
            self.socket.send(["3".to_owned()]).await?;
            return Ok(Vec::new());
        }
        if let Some(ack) = frame.strip_prefix("43") {
            let (number, _) = ack.split_once('[').context("invalid ack")?;
            return Ok(vec![Heard::Acked(number.parse()?)]);
        }
        let event = frame.strip_prefix("42").with_context(|| format!("unexpected frame: {frame}"))?;
        let (_, message): (&str, Message<'_>) = serde_json::from_str(event)?;
        Ok(vec![Heard::Arrived(message.text.into_owned())])
    }
}
