//! The router alone, over real sockets, against scripted nodes.
//!
//! One program for all of this crate's tests: each would link everything for itself.

#![allow(clippy::unwrap_used, reason = "a test may panic")]

mod api_keys;
mod attachments;
mod bucket;
mod cors;
mod edge;
mod fake;
mod keys;
mod limits;
mod passing_on;
mod polling;
mod protocol;
mod rest;
mod sessions;
mod socketio;
mod start;
mod tls;
mod tokens;
mod user_ids;
