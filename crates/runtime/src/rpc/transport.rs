//! The transport of a connection: QUIC between processes, or memory between the roles of one process.
//!
//! Both carry the same frames, so the layers above do not differ.

use std::{
    collections::HashMap,
    fmt, io,
    sync::{Arc, OnceLock},
};

use bytes::{Bytes, BytesMut};
use parking_lot::Mutex;
use quinn::{
    ApplicationClose, ConnectionError, RecvStream, SendStream, VarInt, WriteError, crypto::rustls::HandshakeData,
};
use tertulia_shard_map::JoinTokenId;
use tokio::{io::AsyncReadExt, sync::mpsc};
use tokio_util::sync::CancellationToken;

use super::Class;
use crate::{PeerName, tls::Identity};

/// The capacity of an in-memory connection, in batches. More wait in the outbox, which is bounded in bytes.
const BATCHES: usize = 4;
/// Connections that a role has not accepted yet.
const BACKLOG_MAX: usize = 64;

/// A handle on one connection, for either side.
pub(super) enum Transport {
    Quic(quinn::Connection),
    Memory(Arc<CloseState>),
}

/// How a connection through memory was closed.
#[derive(Default)]
pub(super) struct CloseState {
    is_closed: CancellationToken,
    reason: OnceLock<ConnectionError>,
}

impl Transport {
    pub const fn quic(&self) -> Option<&quinn::Connection> {
        match self {
            Self::Quic(connection) => Some(connection),
            Self::Memory(_) => None,
        }
    }

    pub fn close(&self, code: VarInt, reason: &[u8]) {
        match self {
            Self::Quic(connection) => connection.close(code, reason),
            Self::Memory(ending) => {
                let closed = ApplicationClose { error_code: code, reason: Bytes::copy_from_slice(reason) };
                ending.reason.get_or_init(|| ConnectionError::ApplicationClosed(closed));
                ending.is_closed.cancel();
            }
        }
    }

    pub fn close_reason(&self) -> Option<ConnectionError> {
        match self {
            Self::Quic(connection) => connection.close_reason(),
            Self::Memory(ending) => ending.reason.get().cloned(),
        }
    }

    pub async fn closed(&self) -> ConnectionError {
        match self {
            Self::Quic(connection) => connection.closed().await,
            Self::Memory(ending) => {
                ending.is_closed.cancelled().await;
                ending.reason.get().cloned().unwrap_or(ConnectionError::LocallyClosed)
            }
        }
    }
}

pub(super) fn alpn_of(connection: &quinn::Connection) -> Option<Vec<u8>> {
    connection.handshake_data()?.downcast::<HandshakeData>().ok()?.protocol
}

pub(super) enum Out {
    Quic(SendStream),
    Memory(mpsc::Sender<Bytes>),
}

impl Out {
    pub async fn write(&mut self, batch: Bytes) -> Result<(), WriteError> {
        match self {
            Self::Quic(stream) => stream.write_chunk(batch).await,
            Self::Memory(batches) => batches.send(batch).await.map_err(|_| WriteError::ClosedStream),
        }
    }

    /// Ends the stream, and waits until the peer has received all of it.
    pub async fn finish(&mut self) {
        if let Self::Quic(stream) = self
            && stream.finish().is_ok()
        {
            let _unacknowledged = stream.stopped().await;
        }
    }
}

pub(super) enum In {
    Quic(RecvStream),
    Memory(mpsc::Receiver<Bytes>),
}

impl In {
    /// Waits for more bytes; `false` at the end.
    pub async fn read(&mut self, buffer: &mut BytesMut, room: usize) -> io::Result<bool> {
        match self {
            Self::Quic(stream) => {
                buffer.reserve(room);
                Ok(stream.read_buf(buffer).await? > 0)
            }
            Self::Memory(batches) => {
                let Some(batch) = batches.recv().await else { return Ok(false) };
                if buffer.is_empty() {
                    *buffer = BytesMut::from(batch);
                } else {
                    buffer.extend_from_slice(&batch);
                }
                Ok(true)
            }
        }
    }
}

/// The roles of this process that take connections.
#[derive(Clone, Default)]
pub struct Neighbours {
    listeners: Arc<HashMap<PeerName, LocalListener>>,
}

struct LocalListener {
    connect: mpsc::Sender<PeerConnection>,
    /// Held here until the role takes it to accept connections.
    backlog: Mutex<Option<mpsc::Receiver<PeerConnection>>>,
}

/// A connection from an identified peer, for the server to run.
pub(super) struct PeerConnection {
    pub peer: PeerName,
    pub token: Option<JoinTokenId>,
    pub class: Class,
    pub transport: Transport,
    pub out: Out,
    pub into: In,
}

/// The role has ended, or is about to.
#[derive(Debug, thiserror::Error)]
#[error("the peer is not running in this process")]
pub(super) struct NotListening;

impl Neighbours {
    pub fn new(names: impl IntoIterator<Item = PeerName>) -> Self {
        let listener = |name| {
            let (connect, backlog) = mpsc::channel(BACKLOG_MAX);
            (name, LocalListener { connect, backlog: Mutex::new(Some(backlog)) })
        };
        Self { listeners: Arc::new(names.into_iter().map(listener).collect()) }
    }

    /// Takes the receiver of a role's in-memory connections. It yields nothing if it was taken before, or the role runs
    /// alone.
    pub(super) fn backlog(&self, name: PeerName) -> mpsc::Receiver<PeerConnection> {
        let waiting = self.listeners.get(&name).and_then(|listener| {
            // No code that can panic runs under this lock.
            listener.backlog.lock().take()
        });
        waiting.unwrap_or_else(|| mpsc::channel(1).1)
    }

    /// Connects through memory. Returns `None` if the peer is not in this process.
    pub(super) fn connect(
        &self,
        from: &Identity,
        to: PeerName,
        class: Class,
    ) -> Option<Result<(Transport, Out, In), NotListening>> {
        let listener = self.listeners.get(&to)?;
        let ((there, from_here), (here, from_there)) = (mpsc::channel(BATCHES), mpsc::channel(BATCHES));
        let ending = Arc::new(CloseState::default());
        let transport = Transport::Memory(ending.clone());
        let accepted = PeerConnection {
            peer: from.name(),
            token: from.token(),
            class,
            transport,
            out: Out::Memory(here),
            into: In::Memory(from_here),
        };
        let opened = listener.connect.try_send(accepted).map_err(|_| NotListening);
        Some(opened.map(|()| (Transport::Memory(ending), Out::Memory(there), In::Memory(from_there))))
    }
}

impl fmt::Debug for Neighbours {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_set().entries(self.listeners.keys()).finish()
    }
}
