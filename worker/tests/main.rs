//! What is sent to push services, held against strict ones.
//!
//! One program for all of this crate's tests: each would link everything for itself.

mod fcm;
mod services;
mod webpush;
