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
mod gather;
mod held;
mod marks;
mod meter;
mod perform;
mod presence;
mod push_items;
mod push_queue;
mod pushes;
mod registry;
mod rooms;
mod runner;
mod sessions;
mod trace;
mod watches;
mod write_order;

pub use self::{
    attachments::reattach,
    core::{Core, Effect, Job, Now, Policy, ProfileFlags, Shared},
    delay::DelayPolicy,
    detaches::{Detacher, EndedSession, detach},
    drain::{Drain, LeaveSchedule, drain_sessions},
    gather::Gathering,
    held::{HeldBytes, HeldPermit},
    meter::Meter,
    perform::{begin, perform},
    push_queue::{PushQueue, Pushed, Queued, SignedIn, Taken},
    pushes::RouterInbox,
    registry::Registry,
    rooms::Rooms,
    sessions::{Client, Sessions},
    trace::SessionTrace,
    write_order::Ticket,
};
pub(crate) use self::{
    closing::{CLOSE_GRACE, DISCARD_BYTES_MAX},
    runner::{Runner, Start, Transport, Write},
    sessions::{End, new_session_id},
};
