//! End-to-end encryption.

pub mod keys;
pub mod messages;
pub mod terminal;
pub mod trust;
pub mod web;
