//! The router alone, over real sockets, against scripted nodes.
//!
//! All of this crate's integration tests are one program, which saves linking time.

#![allow(clippy::unwrap_used, reason = "a test may panic")]

mod api_keys;
mod attachments;
mod bucket;
mod cors;
mod edge;
mod fake;
mod health;
mod keys;
mod limits;
mod openapi;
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
