//! Maintains one connection to one peer: connects, introduces this process, runs it and reconnects.

use std::{
    collections::HashMap,
    future::Future,
    io,
    pin::Pin,
    sync::Arc,
    task::{Context, Poll},
    time::{Duration, Instant},
};

use parking_lot::Mutex;
use tertulia_backoff::Backoff;
use tertulia_wire::{
    Trace,
    cluster::{Call, CallReply, CodecError, Frame, Introduction, LEVEL, ONE_WAY, UnknownFrame},
};
use tokio::{
    net::lookup_host,
    sync::{Notify, oneshot, watch},
    task::JoinSet,
    time::{sleep, timeout},
};
use tokio_util::sync::CancellationToken;

use super::{
    CALLS_IN_FLIGHT_MAX, CONNECT_TIMEOUT, CallError, Class, Inbox, LinkState, PeerAddress, QUEUE_BYTES_MAX, close,
    counters::Counters,
    endpoint::Dialer,
    outbox::{Bound, Outbox, PushError},
    stream::{FrameReader, ReadFrameError, write_batches},
    transport::{In, NotListening, Out, Transport},
};
use crate::PeerName;

const BACKOFF: Backoff = Backoff::from_millis(20, 1_000);
/// A connection that lived this long was a good one: after it, the backoff is reset.
const STABLE_AFTER: Duration = Duration::from_secs(1);

/// Holds the close reason once a node has ordered this process to exit.
pub(super) type Dismissals = Arc<watch::Sender<Option<quinn::ApplicationClose>>>;

/// The state shared by a peer's clients and the task that maintains the connection.
pub(super) struct Shared {
    name: PeerName,
    class: Class,
    address: watch::Sender<String>,
    inbox: Arc<dyn Inbox>,
    counters: Arc<Counters>,
    dismissals: Dismissals,
    wanted: Notify,
    phase: watch::Sender<Phase>,
    state: watch::Sender<LinkState>,
}

#[derive(Clone)]
pub(super) enum Phase {
    /// Nobody has asked for the connection yet.
    Idle,
    /// The first attempt to connect, or to reconnect, is in progress.
    Connecting,
    /// The last attempt failed. Retries continue in the background.
    Unreachable,
    Up(Arc<Link>),
}

#[derive(Debug, thiserror::Error)]
enum ConnectError {
    #[error(transparent)]
    Nobody(#[from] NotListening),
    #[error("cannot resolve the address")]
    Resolve(#[source] io::Error),
    #[error("the host name has no IP address")]
    NoAddress,
    #[error("cannot initiate the connection")]
    Start(#[from] quinn::ConnectError),
    #[error("cannot connect")]
    Connect(#[from] quinn::ConnectionError),
    #[error("cannot open the stream")]
    Open(#[from] quinn::WriteError),
    #[error("timed out connecting after {} ms", CONNECT_TIMEOUT.as_millis())]
    Timeout,
    #[error("the first call failed: {0}")]
    Refused(CallError),
}

impl ConnectError {
    fn dismissal(&self) -> Option<quinn::ApplicationClose> {
        match self {
            Self::Connect(quinn::ConnectionError::ApplicationClosed(closed))
                if [close::DISMISSED, close::REMOVED].contains(&closed.error_code) =>
            {
                Some(closed.clone())
            }
            _ => None,
        }
    }
}

impl Shared {
    pub fn new(
        peer: PeerAddress,
        class: Class,
        inbox: Arc<dyn Inbox>,
        counters: Arc<Counters>,
        dismissals: Dismissals,
    ) -> Self {
        Self {
            name: peer.name,
            class,
            address: watch::Sender::new(peer.address),
            inbox,
            counters,
            dismissals,
            wanted: Notify::new(),
            phase: watch::Sender::new(Phase::Idle),
            state: watch::Sender::new(LinkState::Down),
        }
    }

    pub fn peer(&self) -> PeerName {
        self.name
    }

    pub fn class(&self) -> Class {
        self.class
    }

    pub fn counters(&self) -> &Counters {
        &self.counters
    }

    pub fn link(&self) -> Option<Arc<Link>> {
        match &*self.phase.borrow() {
            Phase::Up(link) => Some(link.clone()),
            _ => None,
        }
    }

    pub fn want(&self) {
        self.wanted.notify_one();
    }

    pub fn watch_phase(&self) -> watch::Receiver<Phase> {
        self.phase.subscribe()
    }

    pub fn watch_state(&self) -> watch::Receiver<LinkState> {
        self.state.subscribe()
    }

    pub fn set_address(&self, address: String) {
        self.address.send_if_modified(|current| {
            let changed = *current != address;
            *current = address;
            changed
        });
    }

    fn enter(&self, phase: Phase) {
        let state = match &phase {
            Phase::Up(link) => LinkState::Up { generation: link.generation },
            _ => LinkState::Down,
        };
        self.phase.send_replace(phase);
        self.state.send_if_modified(|current| {
            let changed = *current != state;
            *current = state;
            changed
        });
    }
}

/// Keeps the connection until `stop`.
pub(super) async fn keep(shared: Arc<Shared>, dialer: Dialer, stop: CancellationToken) {
    stop.run_until_cancelled(keep_for_ever(&shared, &dialer)).await;
    shared.enter(Phase::Unreachable);
}

async fn keep_for_ever(shared: &Arc<Shared>, dialer: &Dialer) {
    shared.wanted.notified().await;
    let mut address = shared.address.subscribe();
    let mut backoff = BACKOFF;
    let mut generation = 0;
    shared.enter(Phase::Connecting);
    loop {
        let target = address.borrow_and_update().clone();
        let attempt = connect(shared, dialer, &target, generation + 1);
        match timeout(CONNECT_TIMEOUT, attempt).await.unwrap_or(Err(ConnectError::Timeout)) {
            Ok(session) => {
                generation += 1;
                let up_since = Instant::now();
                let gauge = shared.counters.connected(shared.class);
                tracing::info!(peer = %shared.name, class = shared.class.as_str(), generation, "connected");
                shared.enter(Phase::Up(session.link.clone()));
                let reason = session.run(shared).await;
                shared.enter(Phase::Connecting);
                drop(gauge);
                tracing::info!(peer = %shared.name, class = shared.class.as_str(), generation, %reason, "connection lost");
                if up_since.elapsed() >= STABLE_AFTER {
                    backoff.reset();
                }
            }
            Err(error) => {
                shared.counters.attempted(shared.class, "failed");
                if let Some(reason) = error.dismissal() {
                    shared.dismissals.send_replace(Some(reason));
                }
                let error = anyhow::Error::from(error);
                let known = matches!(&*shared.phase.borrow(), Phase::Unreachable);
                if known {
                    tracing::debug!(peer = %shared.name, class = shared.class.as_str(), error = format!("{error:#}"), "still cannot connect");
                } else {
                    tracing::info!(peer = %shared.name, class = shared.class.as_str(), error = format!("{error:#}"), "cannot connect");
                }
                shared.enter(Phase::Unreachable);
            }
        }
        // Full jitter, so that those who lost the same peer do not all return at once.
        let wait = backoff.next_delay().mul_f64(rand::random::<f64>());
        tokio::select! {
            () = sleep(wait) => {}
            // Try a new address at once. `changed` cannot fail, because `shared` holds the sender.
            _ = address.changed() => backoff.reset(),
        }
    }
}

async fn connect(
    shared: &Arc<Shared>,
    dialer: &Dialer,
    address: &str,
    generation: u64,
) -> Result<Session, ConnectError> {
    let (transport, out, into) = open(shared, dialer, address).await?;
    let first = Call::Introduce(Introduction { version: env!("CARGO_PKG_VERSION").to_owned(), level: LEVEL });
    let session = Session::start(shared, transport, out, into, generation);
    let answered = async { session.link.send(first, None)?.await };
    let answer = tokio::select! {
        answer = answered => answer,
        lost = session.transport.closed() => return Err(lost.into()),
    };
    match answer {
        Ok(CallReply::Introduce) => Ok(session),
        Ok(_) => Err(ConnectError::Refused(CallError::Closed)),
        Err(error) => Err(session.transport.close_reason().map_or(ConnectError::Refused(error), ConnectError::Connect)),
    }
}

async fn open(shared: &Shared, dialer: &Dialer, address: &str) -> Result<(Transport, Out, In), ConnectError> {
    if let Some(opened) = dialer.through_memory(shared.name, shared.class) {
        return Ok(opened?);
    }
    let address = lookup_host(address).await.map_err(ConnectError::Resolve)?.next().ok_or(ConnectError::NoAddress)?;
    let connection = dialer.connect(address, shared.name)?.await?;
    let (mut send, recv) = connection.open_bi().await?;
    send.write_all(&[shared.class as u8]).await?;
    Ok((Transport::Quic(connection), Out::Quic(send), In::Quic(recv)))
}

/// One connection and its two tasks. Dropping it ends them and fails what is in flight.
struct Session {
    transport: Transport,
    link: Arc<Link>,
    tasks: JoinSet<Result<(), ReadFrameError>>,
}

impl Session {
    fn start(shared: &Arc<Shared>, transport: Transport, mut out: Out, into: In, generation: u64) -> Self {
        let link = Arc::new(Link {
            generation,
            outbox: Outbox::new(QUEUE_BYTES_MAX),
            pending: Mutex::new(Pending { calls: HashMap::new(), next_id: 0, closed: false }),
        });
        let mut tasks = JoinSet::new();
        let writing = link.clone();
        tasks.spawn(async move { Ok(write_batches(&writing.outbox, &mut out).await?) });
        tasks.spawn(read_answers(shared.clone(), link.clone(), into));
        Self { transport, link, tasks }
    }

    /// Runs until the connection is lost, and returns the reason.
    async fn run(mut self, shared: &Shared) -> anyhow::Error {
        let ended = tokio::select! {
            ended = self.tasks.join_next() => ended,
            never = shared.counters.network.watch(shared.name, self.transport.quic()) => match never {},
        };
        let reason = match ended {
            Some(Ok(Ok(()))) | None => anyhow::anyhow!("the peer ended the stream"),
            Some(Ok(Err(ReadFrameError::Codec(error)))) => {
                let text = format!("bad frame: {error}");
                self.transport.close(close::PROTOCOL_ERROR, text.as_bytes());
                anyhow::Error::from(error)
            }
            Some(Ok(Err(error))) => anyhow::Error::from(error),
            Some(Err(join)) if join.is_panic() => {
                tracing::error!(panic = crate::tasks::panic_text(join), "the notice handler of a connection panicked");
                anyhow::anyhow!("the notice handler panicked")
            }
            Some(Err(join)) => anyhow::Error::from(join),
        };
        match self.transport.close_reason() {
            Some(closed) => anyhow::Error::from(closed),
            None => reason,
        }
    }
}

impl Drop for Session {
    fn drop(&mut self) {
        self.transport.close(close::ENDED, b"ended");
        self.tasks.abort_all();
        self.link.fail_all();
    }
}

async fn read_answers(shared: Arc<Shared>, link: Arc<Link>, into: In) -> Result<(), ReadFrameError> {
    let mut reader = FrameReader::new(into);
    while reader.fill().await? {
        loop {
            match reader.next_frame() {
                Ok(Some(Frame::Answer { id, answer })) => link.answered(id, answer),
                Ok(Some(Frame::Notice(notice))) => shared.inbox.notice(&shared.name, link.generation, notice),
                Ok(Some(Frame::Call { .. })) => return Err(ReadFrameError::Unexpected),
                Ok(None) => break,
                Err(CodecError::Unknown(unknown @ (UnknownFrame::Answer { .. } | UnknownFrame::Notice))) => {
                    tracing::debug!(peer = %shared.name, %unknown, "skipped an unknown frame");
                    if let UnknownFrame::Answer { id } = unknown {
                        link.forget(id);
                    }
                }
                Err(error) => return Err(error.into()),
            }
        }
    }
    Ok(())
}

/// The calls on one connection.
pub(super) struct Link {
    generation: u64,
    outbox: Outbox,
    pending: Mutex<Pending>,
}

struct Pending {
    calls: HashMap<u64, oneshot::Sender<CallReply>>,
    next_id: u64,
    closed: bool,
}

impl Link {
    pub fn generation(&self) -> u64 {
        self.generation
    }

    /// Queues the call at once; the future waits for the answer.
    pub fn send(self: &Arc<Self>, call: Call, trace: Option<Trace>) -> Result<Sent, CallError> {
        let (sender, answer) = oneshot::channel();
        let id = {
            let mut pending = self.pending.lock();
            if pending.closed {
                return Err(CallError::Unreachable);
            }
            if pending.calls.len() >= CALLS_IN_FLIGHT_MAX {
                return Err(CallError::TooManyInFlight);
            }
            let id = pending.next_id;
            pending.next_id += 1;
            pending.calls.insert(id, sender);
            id
        };
        let sent = Sent { link: self.clone(), id, answer };
        self.push(&Frame::Call { id, trace, call }, Bound::Limited).map(|()| sent)
    }

    pub fn send_one_way(&self, call: Call) -> Result<(), CallError> {
        self.push(&Frame::Call { id: ONE_WAY, trace: None, call }, Bound::Spare)
    }

    fn push(&self, frame: &Frame, bound: Bound) -> Result<(), CallError> {
        match self.outbox.push(frame, bound) {
            Ok(()) => Ok(()),
            Err(PushError::Full) => Err(CallError::TooManyInFlight),
            Err(PushError::Closed) => Err(CallError::Unreachable),
            Err(PushError::Codec(CodecError::TooLarge { .. })) => Err(CallError::TooLarge),
            Err(PushError::Codec(error)) => {
                tracing::error!(%error, "cannot encode a call");
                Err(CallError::TooLarge)
            }
        }
    }

    fn answered(&self, id: u64, answer: CallReply) {
        // A call that has timed out was already removed.
        let waiting = self.pending.lock().calls.remove(&id);
        if let Some(waiting) = waiting {
            let _gave_up = waiting.send(answer);
        }
    }

    /// Drops a pending call. If its caller still waits, it gets an unknown outcome.
    fn forget(&self, id: u64) {
        let _sender = self.pending.lock().calls.remove(&id);
    }

    fn fail_all(&self) {
        let calls = {
            let mut pending = self.pending.lock();
            pending.closed = true;
            std::mem::take(&mut pending.calls)
        };
        self.outbox.close();
        // Dropping the senders wakes the callers with an error.
        drop(calls);
    }
}

/// A call that was sent. Dropping it forgets the call.
pub(super) struct Sent {
    link: Arc<Link>,
    id: u64,
    answer: oneshot::Receiver<CallReply>,
}

impl Future for Sent {
    type Output = Result<CallReply, CallError>;

    fn poll(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<Self::Output> {
        Pin::new(&mut self.answer).poll(context).map(|answer| answer.map_err(|_| CallError::Closed))
    }
}

impl Drop for Sent {
    fn drop(&mut self) {
        // This does nothing for an answered call. The look-up is cheaper than tracking that.
        self.link.forget(self.id);
    }
}
