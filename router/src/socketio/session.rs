//! A session from its admission to its end.

use std::{sync::Arc, time::Instant};

use socketioxide::extract::SocketRef;
use tertulia_wire::{
    Trace,
    client::{Command, CommandId, ErrorReply, Format, Hello, Reply},
};

use super::{driver::Driver, link::Link};
use crate::{
    limits::SessionLimiter,
    session::{Core, Effect, Job, Now, SessionTrace, Sessions, Ticket, begin, new_session_id, perform},
};

/// The id of the implicit `hello` that connecting stands for. The client's commands count from 1.
pub(super) const HELLO: CommandId = 0;

/// A client that has passed the token check, but whose connection is not yet confirmed.
pub(super) struct Admitted {
    pub(super) core: Core,
    /// The effects of `hello`, which the driver performs first.
    pub(super) effects: Vec<Effect>,
    /// Kept for retries while the cluster is unreachable, because Socket.IO clients do not retry it.
    pub(super) hello: Hello,
    pub(super) now: Now,
}

impl Admitted {
    pub(super) fn admit(sessions: &Sessions, hello: Hello, link: &Link) -> Result<Self, ErrorReply> {
        let now = Now::read();
        let shared = sessions.shared.clone();
        let mut core = Core::new(shared, new_session_id(), Format::Json, link.bearer.clone(), now);
        let mut effects = Vec::new();
        core.command(Some(HELLO), Command::Hello(hello.clone()), now, &mut effects);
        let refused = effects.iter().find_map(|effect| match effect {
            // Clients never retry a refused connection, so the driver repeats `hello` for them.
            Effect::Reply { reply: Reply::Error(error), .. } if !error.retryable => Some(error.clone()),
            _ => None,
        });
        match refused {
            Some(error) => Err(error),
            None => Ok(Self { core, effects, hello, now }),
        }
    }

    /// Runs the session to its end. `socket` is connected.
    pub(super) async fn run(self: Box<Self>, sessions: &Sessions, socket: SocketRef, link: Arc<Link>) {
        let (id, trace) = (self.core.id(), SessionTrace::new(link.trace));
        let open = sessions.open(id, Format::Json, trace);
        let (routes, push_queue) = (sessions.routes.clone(), open.push_queue.clone());
        let (slot, traces) = (push_queue.clone(), sessions.shared.traces.clone());
        let limiter = SessionLimiter::new(sessions.shared.limits.clone());
        let start = move |ticket: Ticket, job: Job, deadline: Instant, named: Option<Trace>| {
            let (step, trace) = begin(&traces, named.unwrap_or_else(|| trace.of(ticket)), id, &job);
            (trace, perform(routes.clone(), limiter.clone(), slot.clone(), ticket, job, deadline.into(), step))
        };
        let end = Box::pin(Driver::new(*self, socket, link, push_queue, sessions.shared.clone(), start)).await;
        open.end(end);
    }
}
