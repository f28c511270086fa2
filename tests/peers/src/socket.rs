//! A WebSocket to whichever server, as a client has it.

use std::net::SocketAddr;

use anyhow::{Context as _, bail};
use futures_util::{SinkExt as _, StreamExt as _};
use tokio::net::TcpStream;
use tokio_tungstenite::{
    WebSocketStream,
    tungstenite::{Message, Utf8Bytes, client::IntoClientRequest, http::HeaderValue, protocol::WebSocketConfig},
};

const BUFFER_BYTES: usize = 2048;

pub struct Socket(WebSocketStream<TcpStream>);

impl Socket {
    pub async fn open(address: SocketAddr, path: &str, subprotocol: Option<&'static str>) -> anyhow::Result<Self> {
        let stream = TcpStream::connect(address).await.with_context(|| format!("cannot connect to {address}"))?;
        stream.set_nodelay(true)?;
        let mut request = format!("ws://{address}{path}").into_client_request()?;
        if let Some(name) = subprotocol {
            request.headers_mut().insert("Sec-WebSocket-Protocol", HeaderValue::from_static(name));
        }
        let config = WebSocketConfig::default().read_buffer_size(BUFFER_BYTES).write_buffer_size(0);
        let (socket, _) = tokio_tungstenite::client_async_with_config(request, stream, Some(config)).await?;
        Ok(Self(socket))
    }

    /// These frames, in one go.
    pub async fn send(&mut self, frames: impl IntoIterator<Item = String>) -> anyhow::Result<()> {
        for frame in frames {
            self.0.feed(Message::text(frame)).await?;
        }
        Ok(self.0.flush().await?)
    }

    /// The next frame of text. Safe to cancel.
    pub async fn next(&mut self) -> anyhow::Result<Utf8Bytes> {
        loop {
            match self.0.next().await.context("the server has dropped the connection")?? {
                Message::Text(text) => return Ok(text),
                Message::Close(frame) => bail!("the server has closed the connection: {frame:?}"),
                _ => {}
            }
        }
    }

    /// The next that begins so; what comes before is of no concern.
    pub async fn until(&mut self, start: &str) -> anyhow::Result<Utf8Bytes> {
        loop {
            let text = self.next().await?;
            if text.starts_with(start) {
                return Ok(text);
            }
        }
    }
}
