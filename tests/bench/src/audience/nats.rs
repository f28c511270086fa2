//! Core NATS over TCP, with one subject. It stores nothing and acknowledges nothing.

use std::net::SocketAddr;

use anyhow::{Context as _, ensure};
use tokio::{
    io::{AsyncBufReadExt as _, AsyncWriteExt as _, BufReader, Lines},
    net::TcpStream,
};

const BUFFER_BYTES: usize = 2048;

/// No text has a line break, so each payload is one line.
pub struct Nats(Lines<BufReader<TcpStream>>);

impl Nats {
    pub async fn connect(address: SocketAddr) -> anyhow::Result<Self> {
        let stream = TcpStream::connect(address).await.with_context(|| format!("cannot connect to {address}"))?;
        stream.set_nodelay(true)?;
        let mut this = Self(BufReader::with_capacity(BUFFER_BYTES, stream).lines());
        this.write("CONNECT {\"verbose\":false,\"protocol\":1}\r\n").await?;
        Ok(this)
    }

    pub async fn subscribe(&mut self) -> anyhow::Result<()> {
        self.write("SUB room 1\r\n").await
    }

    /// Returns once the server has read the message.
    pub async fn publish(&mut self, text: &str) -> anyhow::Result<()> {
        self.write(&format!("PUB room {}\r\n{text}\r\nPING\r\n", text.len())).await?;
        while self.line().await? != "PONG" {}
        Ok(())
    }

    /// The next line of any kind. Pings are answered.
    pub async fn line(&mut self) -> anyhow::Result<String> {
        let line = self.0.next_line().await?.context("the server has dropped the connection")?;
        ensure!(!line.starts_with("-ERR"), "{line}");
        if line == "PING" {
            self.write("PONG\r\n").await?;
        }
        Ok(line)
    }

    async fn write(&mut self, text: &str) -> anyhow::Result<()> {
        Ok(self.0.get_mut().write_all(text.as_bytes()).await?)
    }
}
