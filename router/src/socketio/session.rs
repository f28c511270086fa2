//! A session from its admission to its end.

use std::sync::Arc;

use socketioxide::extract::SocketRef;
use tertulia_wire::client::{Command, CommandId, ErrorReply, Format, Hello, Reply};

use super::{driver::Driver, link::Link};
use crate::session::{Core, Effect, Now, SessionTrace, Sessions, Transport as _, new_session_id};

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
        let mut core = Core::new(shared, new_session_id(), Format::Json, link.bearer.clone(), link.origin, now);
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
        let mut driver = {
            let Self { core, effects, hello, now } = *self;
            let mut runner = sessions.runner(core, &open.push_queue, trace);
            runner.effects = effects;
            Box::new(Driver::new(runner, hello, socket, link, now))
        };
        open.end((&mut *driver).await);
        driver.runner().finish_writes().await;
    }
}
