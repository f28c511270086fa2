//! A session from its registration to its end.

use std::{sync::Arc, time::Instant};

use tertulia_cluster_client::Routes;
use tertulia_runtime::clock::unix_ms;
use tertulia_shard_map::SessionId;
use tertulia_wire::{
    Trace,
    client::{CloseCode, Format},
};

use super::{
    Runner, Start, Transport as _,
    core::{Core, Job, Now, Shared},
    detaches::{DetachGuard, Detacher},
    driver::Driver,
    perform::{begin, perform},
    push_queue::PushQueue,
    registry::Registry,
    trace::SessionTrace,
    write_order::Ticket,
};
use crate::{
    limits::SessionLimiter,
    metrics::{ACTIVE_CONNECTIONS, SESSIONS_CLOSED},
    origin::Origin,
    websocket::WebSocket,
};

/// What sessions need of the router. Cheap to clone.
#[derive(Clone)]
pub struct Sessions {
    pub shared: Arc<Shared>,
    pub routes: Arc<Routes>,
    pub registry: Registry,
    pub detacher: Detacher,
}

/// The client's details from the handshake.
pub struct Client {
    pub format: Format,
    pub bearer: Option<Box<str>>,
    /// The handshake's trace, if it named one.
    pub trace: Option<Trace>,
    pub origin: Option<Origin>,
}

impl Sessions {
    /// Runs one session of the native protocol to its end. The future must stay small, because there are tens of
    /// thousands.
    pub fn run(&self, socket: WebSocket, client: Client) -> impl Future<Output = ()> + use<> {
        let Client { format, bearer, trace, origin } = client;
        let (id, now, trace) = (new_session_id(), Now::read(), SessionTrace::new(trace));
        let open = self.open(id, format, trace);
        let runner =
            self.runner(Core::new(self.shared.clone(), id, format, bearer, origin, now), &open.push_queue, trace);
        let mut driver = Box::new(Driver::new(socket, runner, now));
        async move {
            open.end((&mut *driver).await);
            driver.runner().finish_writes().await;
        }
    }

    pub(crate) fn runner(
        &self,
        core: Core,
        push_queue: &Arc<PushQueue>,
        trace: SessionTrace,
    ) -> Runner<impl Start + use<>> {
        let (id, routes, slot, traces) =
            (core.id(), self.routes.clone(), push_queue.clone(), self.shared.traces.clone());
        let limiter = SessionLimiter::new(self.shared.limits.clone());
        let start = move |ticket: Ticket, job: Job, deadline: Instant, named: Option<Trace>| {
            let (step, trace) = begin(&traces, named.unwrap_or_else(|| trace.of(ticket)), id, &job);
            (trace, perform(routes.clone(), limiter.clone(), slot.clone(), ticket, job, deadline.into(), step))
        };
        Runner::new(core, push_queue.clone(), self.shared.clone(), start)
    }

    /// Registers the session, so that it receives pushes from now on.
    pub(crate) fn open(&self, id: SessionId, format: Format, trace: SessionTrace) -> Open {
        let push_queue = Arc::new(PushQueue::new(id, format, self.shared.policy.queue_bytes));
        let detach_guard = self.detacher.guard(self.registry.register(push_queue.clone()));
        metrics::gauge!(ACTIVE_CONNECTIONS).increment(1.0);
        tracing::debug!(trace_id = %trace.id(), session = %id, "session started");
        Open { push_queue, detach_guard, trace }
    }
}

/// A registered session, on any transport.
pub(crate) struct Open {
    pub(crate) push_queue: Arc<PushQueue>,
    detach_guard: DetachGuard,
    trace: SessionTrace,
}

impl Open {
    pub(crate) fn end(self, end: End) {
        let Self { push_queue, detach_guard, trace } = self;
        drop(detach_guard);
        metrics::gauge!(ACTIVE_CONNECTIONS).decrement(1.0);
        metrics::counter!(SESSIONS_CLOSED, "reason" => end.as_str()).increment(1);
        tracing::debug!(trace_id = %trace.id(), session = %push_queue.id, reason = end.as_str(), "session ended");
    }
}

/// Why a session ended.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum End {
    /// The client closed or lost the connection.
    Client,
    Closed(CloseCode),
}

impl End {
    pub(super) const fn as_str(self) -> &'static str {
        match self {
            Self::Client => "client",
            Self::Closed(CloseCode::GoingAway) => "going_away",
            Self::Closed(CloseCode::WrongFrameType) => "wrong_frame_type",
            Self::Closed(CloseCode::TooBig) => "too_big",
            Self::Closed(CloseCode::ProtocolError) => "protocol_error",
            Self::Closed(CloseCode::NotUtf8) => "not_utf8",
            Self::Closed(CloseCode::Unauthorized) => "unauthorized",
            Self::Closed(CloseCode::HelloTimeout) => "hello_timeout",
            Self::Closed(CloseCode::PingTimeout) => "ping_timeout",
            Self::Closed(CloseCode::TooSlow) => "too_slow",
            Self::Closed(CloseCode::ClientOutdated) => "client_outdated",
        }
    }
}

/// A ULID: 48 bits of milliseconds, 80 random ones.
pub(crate) fn new_session_id() -> SessionId {
    let random: u128 = rand::random();
    SessionId::from_u128(((unix_ms() as u128) << 80) | (random >> 48))
}
