//! Features beside the path of a message. The log, fan-out and mailboxes depend on none of them.

pub(crate) mod audit;
pub(crate) mod backfill;
pub(crate) mod external_ids;
pub(crate) mod keys;
pub(crate) mod monitor;
pub(crate) mod personal;
pub(crate) mod personal_webhooks;
pub(crate) mod reports;
pub mod retention;
pub(crate) mod sanctions;
pub(crate) mod schedule;
pub(crate) mod search;
