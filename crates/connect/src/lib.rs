//! Connections to external servers: Postgres ([`Dsn`]) and Redis ([`RedisLink`]), with TLS as configured.
//!
//! Not here: pools, timeouts and retries for Postgres, which are up to the caller.

mod access;
mod conninfo;
mod drive;
mod dsn;
mod failure;
mod lineage;
mod location;
mod options;
mod pasted;
mod pooler;
mod primary;
mod provider;
mod redis;
mod schema;
pub mod sql_names;
mod store_check;
mod transport;
mod trust;

pub use access::revoke_after_restore;
pub use conninfo::with_tls_if_public;
pub use dsn::{Dsn, InvalidDsn, LoginRefused};
pub use failure::may_be_starting;
pub use lineage::PrimaryRefused;
pub use location::{has_password, locate_store};
pub use pasted::normalise_dsn;
pub use provider::is_managed;
pub use redis::{KeyScan, RedisClient, RedisLink, redis_client};
pub use store_check::{StoreUse, check_store, is_about_moves};
