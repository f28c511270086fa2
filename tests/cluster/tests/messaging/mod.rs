//! Chat features that need a cluster of their own. The others are in `scenarios`.

pub mod cache;
pub mod chat;
pub mod inbox;
pub mod lanes;
pub mod large_group;
pub mod presence;
pub mod push;
pub mod resume;
pub mod schedule;
pub mod search;
pub mod user_ids;
pub mod webhooks;
