//! Sessions: one client on one WebSocket each.
//!
//! A session is one task. Its [`core`] (pure) decides, and its [`driver`] does the IO. Pushes arrive through its
//! [`push_queue`], which the [`registry`] finds by session id. Memory matters, because a router holds tens of thousands
//! of idle sessions.

mod attachments;
mod closing;
mod core;
mod crowds;
mod deferred_pushes;
mod delay;
mod detaches;
mod drain;
mod driver;
mod encoding;
mod fragments;
mod held;
mod lanes;
mod marks;
mod meter;
mod perform;
mod presence;
mod push_items;
mod push_queue;
mod pushes;
mod registry;
mod sessions;
mod trace;
mod watches;

pub use self::{
    attachments::reattach,
    core::{Core, Effect, Job, Now, Policy, ProfileFlags, Shared},
    delay::Pace,
    detaches::{Detacher, Ended, detach},
    drain::{Drain, Leave, let_go},
    held::{HeldBytes, HeldPermit},
    lanes::Ticket,
    meter::Meter,
    perform::{begin, perform},
    push_queue::{PushQueue, Pushed, Queued, SignedIn, Taken},
    pushes::RouterInbox,
    registry::Registry,
    sessions::{Client, Sessions},
    trace::SessionTrace,
};
pub(crate) use self::{
    closing::{CLOSE_GRACE, DISCARD_BYTES_MAX},
    encoding::{encoded_push, encoded_reply, resync_name},
    sessions::{End, new_session_id},
};
