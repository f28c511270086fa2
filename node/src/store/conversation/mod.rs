//! Reads of a conversation: its members, events, reactions and threads.

pub(super) mod bans;
pub(super) mod conversations;
pub(super) mod departures;
pub(super) mod details;
pub(super) mod duplicates;
pub(super) mod followers;
pub(super) mod history;
pub(super) mod imported;
pub(super) mod listeners;
pub(super) mod lists;
pub(super) mod overview;
mod owned_retention;
pub(super) mod previews;
pub(super) mod record;
pub(super) mod responses;
pub(super) mod sequel;
pub(super) mod tails;
pub mod teams;
pub(super) mod threads;
pub(super) mod unwritten_marks;
