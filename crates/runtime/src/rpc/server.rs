//! The answering side: reads a connection's calls in order, and carries answers and notices back.

use std::{
    fmt,
    sync::{
        Arc, OnceLock,
        atomic::{AtomicU64, AtomicUsize, Ordering},
    },
    time::{Duration, Instant},
};

use futures_util::{FutureExt, future::BoxFuture};
use quinn::{ConnectionError, VarInt};
use tertulia_shard_map::JoinTokenId;
use tertulia_wire::{
    Trace,
    cluster::{
        Call, CallKind, CallReply, CodecError, Dismissal, Frame, Introduction, Notice, ONE_WAY, Refusal, UnknownFrame,
        join,
    },
};
use tokio::{
    sync::Notify,
    time::{sleep, timeout},
};
use tokio_util::sync::CancellationToken;

use super::{
    CLOSE_DRAIN, Class, QUEUE_BYTES_MAX, SERVED_IN_FLIGHT_MAX, close,
    counters::{CallEnd, Counters},
    outbox::{Bound, Outbox, PushError},
    stream::{FrameReader, ReadFrameError, write_batches},
    transport::PeerConnection,
};
use crate::{Holder, PeerName};

/// How long the last bytes of a connection may take to arrive at the peer.
const FLUSH_TIMEOUT: Duration = Duration::from_millis(500);

/// Handles the RPC calls that a process receives from its peers.
pub trait Service: Send + Sync + 'static {
    /// Handles one call. It runs inline in the connection's reader, in call order, so it must not block: pass slow work
    /// to a task, together with `reply`. Introductions never get here.
    fn call(&self, from: &Connection, trace: Option<Trace>, call: Call, reply: Responder);

    /// Called before a peer's first call.
    fn introduced(&self, from: &Connection, introduction: &Introduction) -> Result<(), Dismissal> {
        let (_from, _introduction) = (from, introduction);
        Ok(())
    }

    /// Answers a request of the join protocol. `from` is the holder of the peer's certificate, if it has shown one.
    fn join(&self, from: Option<Holder>, request: join::Request) -> BoxFuture<'static, join::JoinReply> {
        let (_from, _request) = (from, request);
        std::future::ready(join::JoinReply::Refused(join::JoinRefusal::NotNow(
            "the peer does not accept join requests".to_owned(),
        )))
        .boxed()
    }

    /// Called once when a connection has ended, after its last call.
    fn closed(&self, from: &Connection);
}

/// Names a connection for the life of the process.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct ConnectionId(u64);

/// A peer that connected to this process. Cheap to clone.
#[derive(Clone)]
pub struct Connection {
    inner: Arc<Inner>,
}

struct Inner {
    id: ConnectionId,
    peer: PeerName,
    token: Option<JoinTokenId>,
    /// Why the connection ended. It stays unset if this side closed it.
    end: OnceLock<ConnectionError>,
    class: Class,
    outbox: Outbox,
    /// Cancelled by [`Connection::close`].
    closing: CancellationToken,
    in_flight: AtomicUsize,
    /// Wakes the reader or the shutdown, which may be waiting for calls to be answered.
    answered: Notify,
    counters: Arc<Counters>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum NotifyError {
    #[error("the connection's send queue is full")]
    Full,
    #[error("the connection is closed")]
    Closed,
    #[error("the notice exceeds the maximum frame size")]
    TooLarge,
}

impl Connection {
    pub fn id(&self) -> ConnectionId {
        self.inner.id
    }

    pub fn peer(&self) -> PeerName {
        self.inner.peer
    }

    /// The join token with which the peer obtained its certificate.
    pub fn token(&self) -> Option<JoinTokenId> {
        self.inner.token
    }

    /// Whether the peer closed the connection cleanly.
    pub fn has_left(&self) -> bool {
        matches!(self.inner.end.get(), Some(ConnectionError::ApplicationClosed(_)))
    }

    /// Whether the peer has fallen silent: it has crashed, is frozen or is cut off.
    pub fn is_lost(&self) -> bool {
        matches!(self.inner.end.get(), Some(ConnectionError::TimedOut | ConnectionError::Reset))
    }

    pub fn class(&self) -> Class {
        self.inner.class
    }

    /// Queues a notice for the peer, behind what is queued.
    pub fn notify(&self, notice: Notice) -> Result<(), NotifyError> {
        self.push(notice, Bound::Limited)
    }

    /// Queues a notice that may be dropped. It is refused as `Full` as soon as the connection is busy.
    pub fn notify_ephemeral(&self, notice: Notice) -> Result<(), NotifyError> {
        self.push(notice, Bound::Spare)
    }

    fn push(&self, notice: Notice, bound: Bound) -> Result<(), NotifyError> {
        self.inner.outbox.push(&Frame::Notice(notice), bound).map_err(|error| match error {
            PushError::Full => NotifyError::Full,
            PushError::Closed => NotifyError::Closed,
            PushError::Codec(_) => NotifyError::TooLarge,
        })
    }

    pub fn is_closed(&self) -> bool {
        self.inner.outbox.is_closed()
    }

    /// Stops reading calls, and closes the connection once the queue is sent or a timeout passes. Having to reconnect
    /// shows the peer that it may have missed notices.
    pub fn close(&self, reason: &'static str) {
        tracing::info!(peer = %self.peer(), reason, "closing a connection");
        self.inner.closing.cancel();
        self.inner.outbox.close();
    }
}

impl fmt::Debug for Connection {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Connection({} {} #{})", self.peer(), self.class().as_str(), self.id().0)
    }
}

/// Answers one call, from any task. Dropped unanswered it answers [`Refusal::Internal`].
pub struct Responder {
    connection: Arc<Inner>,
    id: u64,
    kind: CallKind,
    started: Instant,
    answered: bool,
}

impl Responder {
    pub fn send(mut self, answer: CallReply) {
        self.answer(answer);
    }

    pub fn refuse(self, refusal: Refusal) {
        self.send(CallReply::Refused(refusal));
    }

    fn answer(&mut self, answer: CallReply) {
        self.answered = true;
        let outcome = if matches!(answer, CallReply::Refused(_)) { CallEnd::Refused } else { CallEnd::Answered };
        let frame = Frame::Answer { id: self.id, answer };
        let pushed = if self.id == ONE_WAY { Ok(()) } else { self.connection.outbox.push(&frame, Bound::Unlimited) };
        let outcome = match pushed {
            Ok(()) => outcome,
            Err(PushError::Closed | PushError::Full) => CallEnd::Closed,
            Err(PushError::Codec(error)) => {
                tracing::error!(call = self.kind.as_str(), %error, "cannot encode a response");
                let refusal = Frame::Answer { id: self.id, answer: CallReply::Refused(Refusal::Internal) };
                match self.connection.outbox.push(&refusal, Bound::Unlimited) {
                    Ok(()) => CallEnd::TooLarge,
                    Err(_) => CallEnd::Closed,
                }
            }
        };
        self.connection.counters.call_ended(self.kind, outcome, self.started);
        self.connection.in_flight.fetch_sub(1, Ordering::Release);
        self.connection.answered.notify_one();
    }
}

impl Drop for Responder {
    fn drop(&mut self) {
        if !self.answered {
            tracing::warn!(call = self.kind.as_str(), peer = %self.connection.peer, "a call was dropped without a response");
            self.answer(CallReply::Refused(Refusal::Internal));
        }
    }
}

impl fmt::Debug for Responder {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Responder({} of {})", self.kind.as_str(), self.connection.peer)
    }
}

pub(super) struct Server {
    pub service: Arc<dyn Service>,
    pub counters: Arc<Counters>,
    pub last_id: AtomicU64,
    pub stop: CancellationToken,
}

impl Server {
    /// Serves one connection until it ends.
    pub async fn run(&self, accepted: PeerConnection) {
        let PeerConnection { peer, token, class, transport, mut out, into } = accepted;
        let connection = Connection {
            inner: Arc::new(Inner {
                id: ConnectionId(self.last_id.fetch_add(1, Ordering::Relaxed) + 1),
                peer,
                token,
                end: OnceLock::new(),
                class,
                outbox: Outbox::new(QUEUE_BYTES_MAX),
                closing: CancellationToken::new(),
                in_flight: AtomicUsize::new(0),
                answered: Notify::new(),
                counters: self.counters.clone(),
            }),
        };
        let gauge = self.counters.connected(connection.class());
        tracing::debug!(peer = %connection.peer(), class = connection.class().as_str(), "accepted a connection");
        // This guard calls `Service::closed` however the connection ends, even if the service panics.
        let end = End { service: &*self.service, connection: &connection };
        let mut reader = FrameReader::new(into);
        let (code, reason): (VarInt, String) = {
            let reading = self.stop.run_until_cancelled(read_calls(&*self.service, &connection, &mut reader));
            let writing = write_batches(&connection.inner.outbox, &mut out);
            let overdue = async {
                connection.inner.closing.cancelled().await;
                sleep(CLOSE_DRAIN).await;
            };
            tokio::pin!(reading, writing);
            tokio::select! {
                read = &mut reading => match read {
                    None => {
                        let drained = async {
                            tokio::select! {
                                () = connection.drained() => {}
                                _ = &mut writing => return,
                            }
                            connection.inner.outbox.close();
                            let _broken = (&mut writing).await;
                        };
                        let _late = timeout(CLOSE_DRAIN, drained).await;
                        (close::ENDED, "shutting down".to_owned())
                    }
                    Some(Ok(())) => (close::ENDED, "ended".to_owned()),
                    Some(Err(error @ (ReadFrameError::Codec(_) | ReadFrameError::Unexpected | ReadFrameError::Truncated))) => {
                        tracing::warn!(peer = %connection.peer(), %error, "closing a connection after a protocol error");
                        (close::PROTOCOL_ERROR, format!("bad frame: {error}"))
                    }
                    Some(Err(ReadFrameError::Dismissed(removed @ Dismissal::Removed(_)))) => (close::REMOVED, removed.to_string()),
                    Some(Err(ReadFrameError::Dismissed(reason))) => {
                        tracing::warn!(peer = %connection.peer(), %reason, "rejecting a peer");
                        (close::DISMISSED, reason.to_string())
                    }
                    Some(Err(_)) => (close::ENDED, "broken".to_owned()),
                },
                _ = &mut writing => (close::ENDED, "broken".to_owned()),
                () = overdue => (close::ENDED, "closed".to_owned()),
                never = self.counters.network.watch(peer, transport.quic()) => match never {},
            }
        };
        if let Some(reason) = transport.close_reason() {
            connection.inner.end.get_or_init(|| reason);
        }
        drop(end);
        if self.stop.is_cancelled() && transport.close_reason().is_none() {
            let _unacknowledged = timeout(FLUSH_TIMEOUT, out.finish()).await;
        }
        let lost = transport.close_reason();
        transport.close(code, reason.as_bytes());
        drop(gauge);
        match lost {
            Some(lost) => {
                tracing::debug!(peer = %connection.peer(), class = connection.class().as_str(), reason = %lost, "connection lost")
            }
            None => {
                tracing::debug!(peer = %connection.peer(), class = connection.class().as_str(), reason, "closed a connection")
            }
        }
    }
}

struct End<'a> {
    service: &'a dyn Service,
    connection: &'a Connection,
}

impl Drop for End<'_> {
    fn drop(&mut self) {
        self.connection.inner.outbox.close();
        self.service.closed(self.connection);
    }
}

impl Connection {
    /// Waits until every call is answered.
    async fn drained(&self) {
        while self.inner.in_flight.load(Ordering::Acquire) > 0 {
            self.inner.answered.notified().await;
        }
    }

    /// Refuses a call that only a later release knows.
    fn refuse_unknown(&self, id: u64) {
        tracing::debug!(peer = %self.peer(), "received a call that this release does not support");
        let refusal = Refusal::Invalid("this release does not support the call".to_owned());
        let answer = Frame::Answer { id, answer: CallReply::Refused(refusal) };
        // The push fails only if the connection is closed.
        let _closed = self.inner.outbox.push(&answer, Bound::Unlimited);
    }

    /// Waits until one more call may be taken, which is never once the connection is closing.
    async fn has_room(&self) {
        while self.inner.in_flight.load(Ordering::Acquire) >= SERVED_IN_FLIGHT_MAX {
            self.inner.answered.notified().await;
        }
        self.inner.outbox.below_limit().await;
        if self.inner.closing.is_cancelled() {
            std::future::pending().await
        }
    }
}

async fn read_calls(
    service: &dyn Service,
    connection: &Connection,
    reader: &mut FrameReader,
) -> Result<(), ReadFrameError> {
    let inner = &connection.inner;
    let mut is_introduced = false;
    while reader.fill().await? {
        loop {
            let (id, trace, call) = match reader.next_frame() {
                Ok(Some(Frame::Call { id, trace, call })) => (id, trace, call),
                Ok(Some(_)) => return Err(ReadFrameError::Unexpected),
                Ok(None) => break,
                Err(CodecError::Unknown(UnknownFrame::Call { id })) => {
                    connection.has_room().await;
                    connection.refuse_unknown(id);
                    continue;
                }
                Err(error) => return Err(error.into()),
            };
            connection.has_room().await;
            match &call {
                Call::Introduce(introduction) => service.introduced(connection, introduction)?,
                _ if !is_introduced => return Err(ReadFrameError::Unexpected),
                _ => {}
            }
            is_introduced = true;
            inner.in_flight.fetch_add(1, Ordering::Relaxed);
            let kind = call.kind();
            let reply = Responder { connection: inner.clone(), id, kind, started: Instant::now(), answered: false };
            match call {
                Call::Introduce(_) => reply.send(CallReply::Introduce),
                call => service.call(connection, trace, call, reply),
            }
        }
    }
    Ok(())
}
