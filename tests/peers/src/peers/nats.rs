//! Core NATS over TCP, with a subject for each user and group. It stores nothing and acknowledges nothing.

use std::net::SocketAddr;

use anyhow::{Context as _, ensure};
use tokio::{
    io::{AsyncBufReadExt as _, AsyncWriteExt as _, BufReader, Lines},
    net::TcpStream,
};

use crate::traffic::{MARK, Member, Post};

/// No text has a line break, so each payload is one line.
pub struct OfNats(Lines<BufReader<TcpStream>>);

impl OfNats {
    async fn write(&mut self, text: &str) -> anyhow::Result<()> {
        Ok(self.0.get_mut().write_all(text.as_bytes()).await?)
    }
}

impl Member for OfNats {
    async fn join(address: SocketAddr, name: &str, groups: &[String]) -> anyhow::Result<Self> {
        let stream = TcpStream::connect(address).await.with_context(|| format!("cannot connect to {address}"))?;
        stream.set_nodelay(true)?;
        let mut this = Self(BufReader::new(stream).lines());
        this.write("CONNECT {\"verbose\":false,\"echo\":false,\"protocol\":1}\r\n").await?;
        for (number, subject) in groups.iter().map(String::as_str).chain([name]).enumerate() {
            this.write(&format!("SUB {subject} {number}\r\n")).await?;
        }
        this.write("PING\r\n").await?;
        while this.receive().await?.as_deref() != Some("PONG") {}
        Ok(this)
    }

    async fn post(&mut self, to: &str, post: Post) -> anyhow::Result<()> {
        let text = match &post {
            Post::Message(text) => text,
            Post::Mark => MARK,
            Post::Typing => "",
        };
        self.write(&format!("PUB {to} {}\r\n{text}\r\n", text.len())).await
    }

    async fn receive(&mut self) -> anyhow::Result<Option<String>> {
        let line = self.0.next_line().await?.context("the server has dropped the connection")?;
        ensure!(!line.starts_with("-ERR"), "{line}");
        match line.split(' ').next() {
            Some("PING") => self.write("PONG\r\n").await.map(|()| None),
            Some("" | "MSG" | "INFO") => Ok(None),
            _ => Ok(Some(line)),
        }
    }
}
