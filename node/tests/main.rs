//! The store alone, on a real Postgres.
//!
//! One program for all of this crate's tests: each would link everything for itself.

mod store;
mod store_cache;
mod store_journal;
mod store_keys;
mod store_layout;
mod store_mailboxes;
mod store_moves;
mod store_plans;
mod store_reports;
mod store_retention;
mod store_schedule;
mod store_standby;
