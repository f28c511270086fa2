//! Whole clusters of real binaries, and what clients, operators and databases see of them.
//!
//! One program for all of this crate's tests: each would link everything for itself.

#![allow(clippy::unwrap_used, reason = "a test may panic")]

mod app;
mod clients;
mod edge;
mod encryption;
mod faults;
mod fixtures;
mod messaging;
mod operations;
mod releases;
mod safety;
mod scenarios;
mod suites;
mod web;
