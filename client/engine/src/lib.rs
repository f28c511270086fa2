//! What a client decides: when to connect and to give up, what to ask, what to say again, and what to write down.
//!
//! A pure state machine: [`Engine::step`] takes an [`Input`] and gives [`Effect`]s. It has no clock, no socket, no database and
//! no dice of its own making: the time comes with each step, and the dice are seeded. A driver carries effects out, in order:
//! what is to be committed before what is to be sent.
//!
//! Invariants:
//! - What must outlive the process is in a [`Change`] of an effect before it is relied upon: an engine that is loaded anew from
//!   what was committed loses and doubles nothing. So a driver whose commit fails throws the engine away and loads another.
//! - Per conversation one command of the outbox is on its way at a time, the oldest; it is said again, under the same `temp_id`,
//!   until it is answered for good.
//! - The window of a conversation, from its first to its last event held, has no hole.
//! - Everything that waits here is bounded: by the outbox's own limit, by the conversations of the user, or by a constant.
//!
//! Deliberately not here: contents. What an edit does to its message, what a message looks like encrypted, what is shown.

mod asks;
mod dice;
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
mod repair;
#[cfg(test)]
mod tests;
mod time;
mod window;

pub use dice::Dice;
pub use effect::{AskFailure, Change, Connection, Effect, Notice, Place, StopReason, TakenEvents, Ticket};
pub use engine::{Engine, Settings};
pub use input::{Input, Reachability, Stage};
pub use loaded::{Loaded, LoadedConversation, LoadedEntry};
pub use outbox::{Order, OutboxCommand, Payload, SealFailure};
pub use time::Moment;
