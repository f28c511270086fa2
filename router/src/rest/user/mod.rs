//! The routes for users: everything under `/v1` except `/v1/app`. Each handler is one protocol command or one page.

pub mod answers;
pub mod attachments;
pub mod blocks;
pub mod conversations;
pub mod devices;
pub mod keys;
pub mod lists;
pub mod live;
pub mod members;
pub mod messages;
pub mod profiles;
mod push_options;
pub mod relayed;
pub mod schedule;
pub mod settings;
pub mod sync;
pub mod threads;
