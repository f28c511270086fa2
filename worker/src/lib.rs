//! The worker: runs the cluster's queued jobs, which call external services.
//!
//! - [`jobs`]: takes jobs, runs them concurrently and always finishes them
//! - [`notify`]: fetches a notification's content, checks that it is still needed, and sends it
//! - [`push`]: the push services
//! - [`webhook`]: signed requests to the app's back end
//!
//! Any number of workers can run. Any of them can be killed; others claim its jobs after a while.
//!
//! Not here: durable state, and the decision whom to notify, which the mailbox makes.

mod admin;
mod ask;
mod badge;
mod device_owners;
mod jobs;
pub mod metrics;
mod notify;
mod process;
pub mod push;
mod recent;
mod webhook;

pub use process::part;
