//! Sessions: one client on one WebSocket each.
//!
//! A session is one task. Its [`core`] (pure) decides, and its [`driver`] does the IO. Pushes arrive through its
//! [`mailslot`], which the [`registry`] finds by session id. Memory matters, because a router holds tens of thousands
//! of idle sessions.

mod attachments;
mod core;
mod detaches;
mod detour;
mod drain;
mod driver;
mod encoding;
mod fragments;
mod held;
mod lanes;
mod mailslot;
mod marks;
mod meter;
mod perform;
mod presence;
mod pushes;
mod registry;
mod sessions;
mod trace;
mod watches;

pub use self::{
    attachments::reattach,
    core::{Core, Effect, Job, Now, Policy, ProfileFlags, Shared},
    detaches::{Detacher, Ended, detach},
    drain::{Drain, Leave, let_go},
    held::{HeldBytes, HeldPermit},
    lanes::Ticket,
    mailslot::{Mailslot, Pushed, SignedIn, Taken},
    meter::Meter,
    perform::{begin, perform},
    pushes::RouterInbox,
    registry::Registry,
    sessions::{Client, Sessions},
    trace::SessionTrace,
};
pub(crate) use self::{
    driver::{CLOSE_GRACE, DISCARD_BYTES_MAX},
    encoding::{encoded_push, encoded_reply, resync_name},
    sessions::{End, new_session_id},
};
