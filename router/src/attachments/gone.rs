//! Refuses a message whose file has been deleted since its upload.
//!
//! Only a file that is older than `retention.file_grace_ms` can be gone, so most messages need no request to the bucket. If
//! the bucket does not answer in time, the message passes.

use std::time::Duration;

use futures_util::future::join_all;
use tertulia_wire::{
    attached_files,
    client::ErrorReply,
    cluster::{Action, Append},
};
use tokio::time::timeout;

use super::{Attachments, media::refused, path::uploaded_at_ms};

const BUCKET_TIMEOUT: Duration = Duration::from_secs(1);

#[derive(Clone)]
pub struct GoneFiles {
    attachments: Attachments,
    grace_ms: i64,
}

impl GoneFiles {
    pub fn new(attachments: Attachments, grace_ms: u64) -> Self {
        Self { attachments, grace_ms: i64::try_from(grace_ms).unwrap_or(i64::MAX) }
    }

    /// The keys of a message's or an edit's files that are old enough to be gone.
    pub fn candidates(&self, append: &Append, now_ms: i64) -> Vec<String> {
        let (Action::Message { body } | Action::Edit { body, .. }) = &append.action else { return Vec::new() };
        let is_old = |key: &String| uploaded_at_ms(key).is_some_and(|at_ms| now_ms - at_ms >= self.grace_ms);
        attached_files(body).into_iter().map(|file| file.key).filter(is_old).collect()
    }

    /// The error for a message of which a file is gone. Clients upload their files again if an error names this field.
    pub async fn refusal(&self, append: &Append, now_ms: i64) -> Option<ErrorReply> {
        let (storage, keys) = (&self.attachments.inner.storage, self.candidates(append, now_ms));
        let found = join_all(keys.iter().map(|key| timeout(BUCKET_TIMEOUT, storage.head(key)))).await;
        let is_gone = found.iter().any(|it| matches!(it, Ok(Ok(None))));
        is_gone.then(|| refused("`data.attachments.receipt`: the file has been deleted: upload it again"))
    }
}
