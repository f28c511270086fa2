//! Catches panics in this library and its dependencies. The app is notified, and the client keeps running.

use std::{any::Any, panic::resume_unwind};

use tokio::task::JoinError;

/// Returns a task's result, or `None` if it was cancelled. A task's panic is resumed here, so that it is not lost.
pub fn resume_panic<T>(ended: Result<T, JoinError>) -> Option<T> {
    match ended.map_err(JoinError::try_into_panic) {
        Ok(result) => Some(result),
        Err(Ok(panic)) => resume_unwind(panic),
        Err(Err(_)) => None,
    }
}

pub fn text_of(panic: &(dyn Any + Send)) -> String {
    let text = panic.downcast_ref::<&str>().copied().or_else(|| panic.downcast_ref::<String>().map(String::as_str));
    format!("internal client error: {}", text.unwrap_or("a panic without a message"))
}
