//! End-to-end encryption.

pub mod keys;
pub mod lives;
pub mod messages;
mod new_keys;
mod new_phones;
pub mod phones;
pub mod recovery;
pub mod terminal;
pub mod trust;
pub mod web;
