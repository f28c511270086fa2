//! Drives a Postgres connection in the background, and closes it if a commit may have missed the standbys.

use std::future::poll_fn;

use tokio::io::{AsyncRead, AsyncWrite};
use tokio_postgres::{AsyncMessage, Connection, error::DbError};

/// Drives the connection until it or its client ends. The client's calls report either.
pub async fn drive<S, T>(mut connection: Connection<S, T>)
where
    S: AsyncRead + AsyncWrite + Unpin,
    T: AsyncRead + AsyncWrite + Unpin,
{
    while let Some(message) = poll_fn(|context| connection.poll_message(context)).await {
        match message {
            Ok(AsyncMessage::Notice(notice)) if is_unconfirmed(&notice) => {
                tracing::warn!("a wait for a standby was cancelled; treating the outcome of the commit as unknown");
                return;
            }
            Ok(_) => {}
            Err(error) => {
                tracing::debug!(%error, "a connection to Postgres ended");
                return;
            }
        }
    }
}

/// Whether this is Postgres's warning that a commit may not have reached the standbys. It is recognised by its source
/// location, because its text is localised.
fn is_unconfirmed(notice: &DbError) -> bool {
    notice.routine() == Some("SyncRepWaitForLSN")
}
