//! Signing in and opening a session, as any client would.

use std::{net::SocketAddr, time::Duration};

use anyhow::{Context as _, bail, ensure};
use futures_util::{SinkExt, StreamExt};
use serde::Deserialize;
use tertulia_shard_map::{Rev, UserId};
use tertulia_wire::client::{
    ClientInfo, Command, CommandId, Format, Hello, Outbound, Reply, decode_outbound, encode_commands,
    encode_without_reply,
};
use tokio::{
    io::{AsyncBufReadExt, AsyncReadExt, AsyncWriteExt, BufReader},
    net::{TcpSocket, TcpStream},
};
use tokio_tungstenite::{
    WebSocketStream,
    tungstenite::{self, Bytes, Message, client::IntoClientRequest, http::HeaderValue, protocol::WebSocketConfig},
};

use crate::transport::{self, Transport};

const OPEN_LIMIT: Duration = Duration::from_secs(30);
/// Frames are small; many sockets are open.
const SOCKET_BUFFER_BYTES: usize = 2048;
const ANSWER_BYTES_MAX: usize = 64 * 1024;

/// Signs development users in over one kept connection.
pub struct SignIn {
    stream: BufReader<Transport>,
    router: SocketAddr,
}

#[derive(Debug, Deserialize)]
pub struct SignedIn {
    pub token: String,
    pub user: SignedInUser,
}

#[derive(Debug, Deserialize)]
pub struct SignedInUser {
    pub user_id: UserId,
}

impl SignIn {
    pub async fn connect(router: SocketAddr) -> anyhow::Result<Self> {
        let stream =
            TcpStream::connect(router).await.with_context(|| format!("cannot connect to the router at {router}"))?;
        Ok(Self { stream: BufReader::new(transport::over(stream).await?), router })
    }

    pub async fn sign_in(&mut self, name: &str) -> anyhow::Result<SignedIn> {
        let body = format!("{{\"name\":\"{name}\"}}");
        let request = format!(
            "POST /v1/dev/login HTTP/1.1\r\nHost: {}\r\nContent-Type: application/json\r\nContent-Length: {}\r\n\r\n{body}",
            self.router,
            body.len()
        );
        self.stream.write_all(request.as_bytes()).await?;
        let mut line = String::new();
        self.stream.read_line(&mut line).await?;
        ensure!(line.contains(" 200 "), "the development sign-in failed: {}", line.trim());
        let mut length = None;
        loop {
            line.clear();
            ensure!(self.stream.read_line(&mut line).await? > 0, "the sign-in response is truncated");
            if line.trim().is_empty() {
                break;
            }
            if let Some((name, value)) = line.split_once(':')
                && name.eq_ignore_ascii_case("content-length")
            {
                length = value.trim().parse().ok().filter(|length| *length <= ANSWER_BYTES_MAX);
            }
        }
        let mut answer = vec![0; length.context("the sign-in response has no valid length")?];
        self.stream.read_exact(&mut answer).await?;
        serde_json::from_slice(&answer).context("invalid sign-in response")
    }
}

/// A session after `welcome`.
pub struct Session {
    socket: WebSocketStream<Transport>,
    format: Format,
    last_id: CommandId,
    pub user: UserId,
    /// The mailbox's `rev` in the `welcome`.
    pub rev: Rev,
}

/// The size of the socket's receive buffer in the kernel.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Receive {
    /// The system's default.
    Usual,
    /// Very small, so that a session that does not read soon reaches the router's own limits.
    Little,
}

/// The size of the receive buffer with [`Receive::Little`].
const LITTLE_BYTES: u32 = 4096;

impl Session {
    pub async fn open(router: SocketAddr, format: Format, signed_in: &SignedIn) -> anyhow::Result<Self> {
        Self::open_with(router, format, signed_in, Receive::Usual).await
    }

    pub async fn open_with(
        router: SocketAddr,
        format: Format,
        signed_in: &SignedIn,
        receive: Receive,
    ) -> anyhow::Result<Self> {
        Self::open_as(router, format, &signed_in.token, receive).await
    }

    /// Opens a session with a bare token, such as a visitor's, without knowing its user.
    pub async fn open_as(router: SocketAddr, format: Format, token: &str, receive: Receive) -> anyhow::Result<Self> {
        Self::greet(router, format, hello(token, None), receive).await
    }

    pub async fn greet(router: SocketAddr, format: Format, hello: Hello, receive: Receive) -> anyhow::Result<Self> {
        tokio::time::timeout(OPEN_LIMIT, Self::open_unbounded(router, format, hello, receive))
            .await
            .with_context(|| format!("a session did not open within {OPEN_LIMIT:?}"))?
    }

    async fn open_unbounded(
        router: SocketAddr,
        format: Format,
        hello: Hello,
        receive: Receive,
    ) -> anyhow::Result<Self> {
        let socket = if router.is_ipv4() { TcpSocket::new_v4()? } else { TcpSocket::new_v6()? };
        if receive == Receive::Little {
            socket.set_recv_buffer_size(LITTLE_BYTES)?;
        }
        let stream =
            socket.connect(router).await.with_context(|| format!("cannot connect to the router at {router}"))?;
        let stream = transport::over(stream).await?;
        let mut request = format!("ws://{router}/v1/ws").into_client_request()?;
        request.headers_mut().insert("Sec-WebSocket-Protocol", HeaderValue::from_static(format.subprotocol()));
        let config = WebSocketConfig::default().read_buffer_size(SOCKET_BUFFER_BYTES).write_buffer_size(0);
        let (socket, _) = tokio_tungstenite::client_async_with_config(request, stream, Some(config)).await?;
        let mut this = Self { socket, format, last_id: 0, user: UserId::from_u128(0), rev: Rev::ZERO };
        this.send(&Command::Hello(hello)).await?;
        loop {
            match this.receive().await?.into_iter().next() {
                None => {}
                Some(Outbound::Reply { reply: Reply::Welcome(it), .. }) => {
                    return Ok(Self { user: it.user.user_id, rev: it.rev, ..this });
                }
                Some(other) => bail!("expected a welcome, got {other:?}"),
            }
        }
    }

    pub async fn send(&mut self, command: &Command) -> anyhow::Result<()> {
        self.send_as(self.last_id + 1, command).await
    }

    /// Sends a command with an id that the caller chooses.
    pub async fn send_as(&mut self, id: CommandId, command: &Command) -> anyhow::Result<()> {
        self.last_id = id;
        self.send_frame(encode_commands(self.format, &[(id, command)])).await
    }

    /// Sends commands in one frame, with ids that the caller chooses.
    pub async fn send_together(&mut self, commands: &[(CommandId, &Command)]) -> anyhow::Result<()> {
        self.send_frame(encode_commands(self.format, commands)).await
    }

    /// For a mark, or typing.
    pub async fn send_without_reply(&mut self, command: &Command) -> anyhow::Result<()> {
        self.send_frame(encode_without_reply(self.format, command)).await
    }

    async fn send_frame(&mut self, frame: Vec<u8>) -> anyhow::Result<()> {
        let message = match self.format {
            Format::Json => Message::text(String::from_utf8(frame)?),
            Format::MessagePack => Message::binary(frame),
        };
        Ok(self.socket.send(message).await?)
    }

    /// Closes with a close frame; does not wait for the other side's.
    pub async fn close(mut self) -> anyhow::Result<()> {
        Ok(self.socket.close(None).await?)
    }

    /// The next frame's envelopes; none for a ping, which is answered on the way. Safe to cancel.
    pub async fn receive(&mut self) -> anyhow::Result<Vec<Outbound>> {
        let frame = self.receive_frame().await?;
        Ok(if frame.is_empty() { Vec::new() } else { decode_outbound(self.format, &frame)? })
    }

    /// As [`receive`](Self::receive), without decoding.
    pub async fn receive_frame(&mut self) -> anyhow::Result<Bytes> {
        match self.socket.next().await.context("the router has dropped the connection")?? {
            message @ (Message::Text(_) | Message::Binary(_)) => Ok(message.into_data()),
            Message::Close(frame) => bail!("the router has closed the session: {frame:?}"),
            Message::Ping(_) | Message::Pong(_) | Message::Frame(_) => Ok(Bytes::new()),
        }
    }
}

pub fn hello(token: &str, rev: Option<Rev>) -> Hello {
    let client = ClientInfo { platform: "bench".into(), version: env!("CARGO_PKG_VERSION").into() };
    Hello { token: Some(token.to_owned()), client, rev, installation: None }
}

/// How long to wait, if the router has refused the connection for now.
pub fn retry_after(error: &anyhow::Error) -> Option<Duration> {
    let Some(tungstenite::Error::Http(refusal)) = error.downcast_ref() else { return None };
    let seconds = refusal.headers().get("Retry-After")?.to_str().ok()?.parse().ok()?;
    Some(Duration::from_secs(seconds))
}
