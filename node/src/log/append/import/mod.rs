//! Imports. Each entry becomes the command that a user or the app would have sent, with the app's authority and its own
//! time, and is decided like any other. A batch has at most one import.
//!
//! [`past`] asks the store which entries it already has, [`requests`] makes the commands, and [`decide`] drafts them.

mod decide;
mod past;
mod requests;

pub use past::Past;
