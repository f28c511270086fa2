//! Drives a Postgres connection in the background, and closes it if a commit may have missed the standbys.

use std::future::poll_fn;

use tokio::io::{AsyncRead, AsyncWrite};
use tokio_postgres::{AsyncMessage, Connection, error::DbError};

/// Drives the connection until it or its client ends. The client's calls report either.
pub async fn carry<S, T>(mut connection: Connection<S, T>)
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

/// Comes between a commit and its answer: the standbys may not have it. By the place in Postgres's source, for the text is in the server's
/// language.
fn is_unconfirmed(notice: &DbError) -> bool {
    notice.routine() == Some("SyncRepWaitForLSN")
}
