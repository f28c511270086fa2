//! Connections to external servers: Postgres ([`Dsn`]) and Redis ([`RedisLink`]), with TLS as configured.
//!
//! Not here: pools, timeouts and retries for Postgres, which are up to the caller.

mod conninfo;
mod drive;
mod dsn;
mod lineage;
mod location;
mod options;
mod primary;
mod redis;
mod schema;
mod store_check;
mod trust;

pub use dsn::{Dsn, InvalidDsn, LoginRefused};
pub use lineage::PrimaryRefused;
pub use location::{has_password, locate_store};
pub use redis::{KeyScan, REDIS_DATABASE, RedisClient, RedisLink, redis_client};
pub use store_check::{StoreUse, check_store};
