//! Tests of the push clients against strict fake services.
//!
//! All of this crate's integration tests are one program, which saves linking time.

mod fcm;
mod services;
mod webpush;
