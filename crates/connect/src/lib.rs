//! Connections to external servers: Postgres ([`Dsn`]) and Redis ([`redis_client`]), with TLS as configured.
//!
//! Not here: pools, timeouts and retries, which are up to the caller.

mod carry;
mod dsn;
mod options;
mod primary;
mod redis;
mod trust;

pub use dsn::{Dsn, InvalidDsn, LoginRefused};
pub use redis::{RedisClient, redis_client};
