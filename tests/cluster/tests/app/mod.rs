//! What an app's back end decides, and what it is told.

mod bans;
mod deferred;
mod direct;
mod directory;
mod feed;
mod lists;
mod live;
pub mod past;
mod rules;
pub mod webhooks;
