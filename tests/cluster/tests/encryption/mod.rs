//! End-to-end encryption.

pub mod keys;
pub mod messages;
pub mod phones;
pub mod terminal;
pub mod trust;
pub mod web;
