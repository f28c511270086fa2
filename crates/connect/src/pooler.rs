//! Detects a pooler that hands one backend to several sessions. Nodes cannot work through it: they keep locks, settings
//! and prepared statements in their sessions.
//!
//! The probe uses only simple queries that read, so it leaves nothing on backends that other applications will get.

use std::sync::atomic::Ordering;

use tokio_postgres::{Client, Error, SimpleQueryMessage};

use crate::Dsn;

const ROUNDS: usize = 2;

impl Dsn {
    /// Opens two connections to find out. An address that has passed once is not probed again.
    pub async fn has_transaction_pooler(&self) -> Result<bool, Error> {
        Ok(!self.current().keeps_sessions.load(Ordering::Relaxed) && self.probe_pooler().await?)
    }

    /// A pool that reuses its newest backend gives two sessions the same one. A pool that rotates changes a session's.
    pub(crate) async fn probe_pooler(&self) -> Result<bool, Error> {
        let now = self.current();
        let ((first, _), (second, _)) = tokio::try_join!(now.open_here(), now.open_here())?;
        let own = backend(&first).await?;
        for _ in 0..ROUNDS {
            if backend(&second).await? == own || backend(&first).await? != own || backend(&first).await? != own {
                return Ok(true);
            }
        }
        now.keeps_sessions.store(true, Ordering::Relaxed);
        Ok(false)
    }
}

async fn backend(client: &Client) -> Result<Option<String>, Error> {
    Ok(client.simple_query("SELECT pg_backend_pid()").await?.iter().find_map(|message| match message {
        SimpleQueryMessage::Row(row) => row.get(0).map(str::to_owned),
        _ => None,
    }))
}
