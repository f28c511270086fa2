//! The client's decisions: when to connect and disconnect, what to fetch, what to retry and what to store.
//!
//! This is a pure state machine: [`Engine::step`] takes an [`Input`] and returns [`Effect`]s. It has no clock, socket
//! or database. Each step is given the time, and randomness is seeded. A driver performs the effects in order,
//! committing before it sends.
//!
//! Invariants:
//! - State that must survive the process is in an effect's [`Change`] before anything relies on it. An engine reloaded
//!   from committed state loses and duplicates nothing, so a driver whose commit fails discards the engine and loads a
//!   new one.
//! - Each conversation has one outbox command in flight, the oldest. It is retried with the same `temp_id` until it
//!   gets a final answer. Only a message that slow mode holds back is passed, by commands that are not messages.
//! - A conversation's window, from the first to the last event held, has no gap.
//! - Every queue is bounded: by the outbox's limit, the number of the user's conversations, or a constant.
//!
//! Not here: message content, including edits, encryption and display.

mod app_requests;
mod blocks;
mod effect;
mod engine;
mod inbox;
mod input;
mod link;
mod loaded;
mod marks;
mod outbox;
mod people;
mod refresh;
mod removal;
mod renewal;
mod repair;
mod rng;
mod rules;
mod streams;
#[cfg(test)]
mod tests;
mod time;
mod window;

pub use effect::{Change, Connection, Effect, Notice, RequestFailure, StopReason, TakenEvents, Ticket, WindowEnd};
pub use engine::{Engine, Permissions, Settings};
pub use input::{Input, Reachability, Stage};
pub use loaded::{Loaded, LoadedConversation, LoadedEntry};
pub use outbox::{OPTIONAL_PREFIX, Order, OutboxCommand, Payload, SealFailure, UnsealedKind, is_daily_limit};
pub use rng::Rng;
pub use rules::SendingRules;
pub use streams::StreamedMessage;
pub use time::Moment;
