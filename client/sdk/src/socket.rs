//! One WebSocket connection. Each connection has its own number.

use std::{error::Error, sync::Arc, time::Duration};

use futures_util::{SinkExt, StreamExt, stream::SplitSink};
use hyper_util::client::legacy::connect::HttpConnector;
use rustls::ClientConfig;
use tertulia_wire::{
    client::{Format, Outbound, decode_outbound},
    limits::SERVER_FRAME_BYTES,
};
use tokio::{
    io::{AsyncRead, AsyncWrite},
    sync::mpsc,
    time::timeout,
};
use tokio_rustls::TlsConnector;
use tokio_tungstenite::{
    WebSocketStream,
    tungstenite::{
        self, Message,
        client::IntoClientRequest,
        http::{HeaderValue, header::RETRY_AFTER},
        protocol::WebSocketConfig,
    },
};

use crate::address;

/// The timeout for name resolution, connecting, TLS and the handshake together.
const OPEN_TIMEOUT: Duration = Duration::from_secs(12);
/// A connection that does not accept a frame within this time is dead.
const WRITE_TIMEOUT: Duration = Duration::from_secs(15);
/// The capacity of the queues of outgoing and incoming frames.
const FRAMES_MAX: usize = 256;

/// Identifies one connection.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Default)]
pub struct Generation(pub u64);

#[derive(Debug)]
pub enum SocketEvent {
    Opened(mpsc::Sender<Vec<u8>>),
    NotOpened { retry_after_ms: Option<u64>, why: String },
    Received(Vec<Outbound>),
    Alive,
    Closed { code: Option<u16> },
}

pub type Events = mpsc::Sender<(Generation, SocketEvent)>;

pub fn events() -> (Events, mpsc::Receiver<(Generation, SocketEvent)>) {
    mpsc::channel(FRAMES_MAX)
}

/// Opens a connection and runs it until it ends, sending its events to `events`. Dropping the channel of outgoing
/// frames ends it, with a close frame if possible.
pub async fn serve(url: String, tls: Arc<ClientConfig>, generation: Generation, events: Events) {
    let listener = Listener { generation, events };
    match timeout(OPEN_TIMEOUT, open(&url, tls)).await {
        Ok(Ok(socket)) => {
            let (frames, waiting) = mpsc::channel(FRAMES_MAX);
            if listener.notify(SocketEvent::Opened(frames)).await {
                let code = run_connection(socket, waiting, &listener).await;
                listener.notify(SocketEvent::Closed { code }).await;
            }
        }
        Ok(Err(error)) => {
            tracing::debug!(url, %error, "not connected");
            let (retry_after_ms, why) = (retry_after_ms(&error), explain(&error));
            listener.notify(SocketEvent::NotOpened { retry_after_ms, why }).await;
        }
        Err(_) => {
            let why = format!("connecting to the router timed out after {} s", OPEN_TIMEOUT.as_secs());
            listener.notify(SocketEvent::NotOpened { retry_after_ms: None, why }).await;
        }
    }
}

/// Receives the events of one connection.
struct Listener {
    generation: Generation,
    events: Events,
}

impl Listener {
    /// Sends an event, and returns whether the receiver still exists.
    async fn notify(&self, event: SocketEvent) -> bool {
        self.events.send((self.generation, event)).await.is_ok()
    }
}

trait Stream: AsyncRead + AsyncWrite + Unpin + Send {}
impl<T: AsyncRead + AsyncWrite + Unpin + Send> Stream for T {}

type Socket = WebSocketStream<Box<dyn Stream>>;

async fn open(url: &str, tls: Arc<ClientConfig>) -> Result<Socket, tungstenite::Error> {
    let mut request = url.into_client_request()?;
    let subprotocol = HeaderValue::from_static(Format::MessagePack.subprotocol());
    request.headers_mut().insert("Sec-WebSocket-Protocol", subprotocol);
    let uri = request.uri();
    let no_host = || tungstenite::Error::Url(tungstenite::error::UrlError::NoHostName);
    let host = uri.host().ok_or_else(no_host)?.trim_matches(['[', ']']).to_owned();
    let is_secure = uri.scheme_str() == Some("wss");
    let port = uri.port_u16().unwrap_or(if is_secure { 443 } else { 80 });
    let tcp = address::connect(HttpConnector::new(), &host, port).await?;
    let stream: Box<dyn Stream> = if is_secure {
        let name = rustls_pki_types::ServerName::try_from(host).map_err(|_| no_host())?;
        Box::new(TlsConnector::from(tls).connect(name, tcp).await?)
    } else {
        Box::new(tcp)
    };
    let config =
        WebSocketConfig::default().max_message_size(Some(SERVER_FRAME_BYTES)).max_frame_size(Some(SERVER_FRAME_BYTES));
    let (socket, _) = tokio_tungstenite::client_async_with_config(request, stream, Some(config)).await?;
    Ok(socket)
}

/// Describes an error for people. For TLS and network errors it gives the root cause.
fn explain(error: &tungstenite::Error) -> String {
    match error {
        tungstenite::Error::Http(response) => format!("the router returned HTTP {}", response.status()),
        tungstenite::Error::Io(error) => {
            let mut innermost: &dyn Error = error;
            while let Some(source) = innermost.source() {
                innermost = source;
            }
            innermost.to_string()
        }
        other => other.to_string(),
    }
}

fn retry_after_ms(error: &tungstenite::Error) -> Option<u64> {
    let tungstenite::Error::Http(response) = error else { return None };
    let seconds: u64 = response.headers().get(RETRY_AFTER)?.to_str().ok()?.parse().ok()?;
    seconds.checked_mul(1_000)
}

/// Runs the connection until it ends. Returns the close code, if a close frame arrived.
async fn run_connection(socket: Socket, mut waiting: mpsc::Receiver<Vec<u8>>, listener: &Listener) -> Option<u16> {
    let (mut sink, mut stream) = socket.split();
    loop {
        tokio::select! {
            frame = waiting.recv() => match frame {
                Some(frame) => write(&mut sink, Message::Binary(frame.into())).await?,
                None => {
                    write(&mut sink, Message::Close(None)).await;
                    return None;
                }
            },
            received = stream.next() => match received {
                Some(Ok(Message::Binary(frame))) => match decode_outbound(Format::MessagePack, &frame) {
                    Ok(envelopes) => if !listener.notify(SocketEvent::Received(envelopes)).await { return None },
                    Err(error) => {
                        tracing::warn!(%error, "received an invalid frame");
                        return None;
                    }
                },
                // The library queues the pong for the next write. Flushing sends it now.
                Some(Ok(Message::Ping(_))) => {
                    timeout(WRITE_TIMEOUT, sink.flush()).await.ok()?.ok()?;
                    if !listener.notify(SocketEvent::Alive).await { return None }
                }
                Some(Ok(Message::Pong(_))) => if !listener.notify(SocketEvent::Alive).await { return None },
                Some(Ok(Message::Close(frame))) => return frame.map(|frame| frame.code.into()),
                Some(Ok(Message::Text(_) | Message::Frame(_)) | Err(_)) | None => return None,
            },
        }
    }
}

async fn write(sink: &mut SplitSink<Socket, Message>, message: Message) -> Option<()> {
    timeout(WRITE_TIMEOUT, sink.send(message)).await.ok()?.ok()
}
