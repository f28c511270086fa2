//! Prints an error and its causes on one line.

use std::{error::Error, fmt::Write};

use tokio_postgres::error::DbError;

/// `error: cause: cause of the cause`. Without the detail of an error of Postgres, which can quote a row with a message.
pub fn chain(error: &dyn Error) -> String {
    let mut text = error.to_string();
    let mut cause = error.source();
    while let Some(error) = cause {
        let _ = match error.downcast_ref::<DbError>() {
            Some(error) => write!(text, ": {}: {}", error.severity(), error.message()),
            None => write!(text, ": {error}"),
        };
        cause = error.source();
    }
    text
}
