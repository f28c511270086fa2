//! Deletes uploads that were never completed. Every router sweeps periodically, without coordination.

use std::error::Error;

use futures_util::{StreamExt, stream};
use tertulia_runtime::clock::unix_ms;
use tokio::time::sleep;
use tokio_util::sync::CancellationToken;

use super::{
    Attachments, UPLOAD_TTL,
    path::{UPLOADS, announced_at_ms},
    storage::{Page, StorageError},
};
use crate::metrics::{SWEEPS, UPLOADS_SWEPT};

const DELETIONS_AT_ONCE: usize = 4;

impl Attachments {
    /// Sweeps periodically until `stop`.
    pub async fn sweep(self, stop: CancellationToken) {
        loop {
            // Routers that were started together must not list the bucket together.
            let wait = self.inner.sweep_interval.mul_f64(rand::random_range(0.5..1.5));
            tokio::select! {
                () = stop.cancelled() => return,
                () = sleep(wait) => {}
            }
            let outcome = match self.sweep_once(unix_ms()).await {
                Ok(0) => "ok",
                Ok(left) => {
                    tracing::warn!(left, "failed to delete some abandoned uploads; the next sweep will retry");
                    "failed"
                }
                Err(error) => {
                    tracing::warn!(%error, cause = ?error.source(), "failed to sweep abandoned uploads; the next sweep will retry");
                    "failed"
                }
            };
            if let Err(error) = self.delete_expired_exports(unix_ms()).await {
                tracing::warn!(%error, cause = ?error.source(), "failed to delete expired exports; the next sweep will retry");
            }
            metrics::counter!(SWEEPS, "outcome" => outcome).increment(1);
        }
    }

    /// Deletes old uploads page by page, continuing after failed deletions. Returns how many failed.
    async fn sweep_once(&self, now_ms: i64) -> Result<usize, StorageError> {
        let storage = &self.inner.storage;
        let mut from: Option<String> = None;
        let mut left = 0;
        loop {
            let Page { keys, next } = storage.list(UPLOADS, from.as_deref()).await?;
            let old = keys.into_iter().filter(|key| is_old(key, now_ms));
            let mut deletions = stream::iter(old)
                .map(|key| async move { storage.delete(&key).await })
                .buffer_unordered(DELETIONS_AT_ONCE);
            while let Some(deleted) = deletions.next().await {
                match deleted {
                    Ok(()) => metrics::counter!(UPLOADS_SWEPT).increment(1),
                    Err(error) => {
                        tracing::debug!(%error, cause = ?error.source(), "failed to delete an upload");
                        left += 1;
                    }
                }
            }
            match next {
                // Stop if the bucket returns the same page again, or the listing would never end.
                Some(next) if from.as_ref() != Some(&next) => from = Some(next),
                _ => return Ok(left),
            }
        }
    }
}

/// Whether an upload has expired, by the time in its key. A key that no router made never expires.
fn is_old(key: &str, now_ms: i64) -> bool {
    announced_at_ms(key).is_some_and(|at_ms| now_ms - at_ms > UPLOAD_TTL.as_millis() as i64)
}

#[cfg(test)]
mod tests {
    use std::sync::{
        Arc,
        atomic::{AtomicUsize, Ordering},
    };

    use tertulia_runtime::config::AttachmentsConfig;
    use tertulia_shard_map::UserId;
    use tokio::{
        io::{AsyncReadExt, AsyncWriteExt},
        net::TcpListener,
    };

    use super::*;
    use crate::attachments::path::{FileName, FilePath, new_id};

    #[test]
    fn only_incomplete_uploads_older_than_a_day_are_swept() {
        let name = FileName::read("a.png").unwrap();
        let announced_at = |ms| FilePath { user: UserId::from_u128(1), id: new_id(ms, 5), name: &name };
        let (now, day) = (1_800_000_000_000, 24 * 60 * 60 * 1000);
        assert!(is_old(&announced_at(now - day - 1).upload_key(), now));
        assert!(!is_old(&announced_at(now - day).upload_key(), now));
        assert!(!is_old(&announced_at(now + day).upload_key(), now), "by a clock that is ahead");
        assert!(!is_old(&announced_at(0).key(), now), "completed");
        assert!(!is_old("uploads/notes.txt", now), "not ours");
    }

    /// Starts a fake bucket with these uploads, which counts deletions and fails the first. Returns its endpoint.
    async fn undeletable_store(keys: &[String], deletions: Arc<AtomicUsize>) -> String {
        let contents: String = keys.iter().map(|key| format!("<Contents><Key>{key}</Key></Contents>")).collect();
        let list = format!(
            "<ListBucketResult xmlns=\"http://s3.amazonaws.com/doc/2006-03-01/\"><IsTruncated>false</IsTruncated>{contents}</ListBucketResult>"
        );
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let endpoint = format!("http://{}", listener.local_addr().unwrap());
        tokio::spawn(async move {
            while let Ok((mut stream, _)) = listener.accept().await {
                let mut request = [0; 4096];
                let _ = stream.read(&mut request).await;
                let (status, body) = match request.starts_with(b"DELETE ") {
                    true if deletions.fetch_add(1, Ordering::Relaxed) == 0 => ("500 Internal Server Error", ""),
                    true => ("200 OK", ""),
                    false => ("200 OK", list.as_str()),
                };
                let length = body.len();
                let answer =
                    format!("HTTP/1.1 {status}\r\ncontent-length: {length}\r\nconnection: close\r\n\r\n{body}");
                let _ = stream.write_all(answer.as_bytes()).await;
            }
        });
        endpoint
    }

    #[tokio::test]
    async fn the_sweep_continues_after_a_failed_deletion() {
        let name = FileName::read("a.png").unwrap();
        let key = |random| FilePath { user: UserId::from_u128(1), id: new_id(0, random), name: &name }.upload_key();
        let (keys, deletions): (Vec<String>, _) = ((0..20).map(key).collect(), Arc::<AtomicUsize>::default());
        let config = AttachmentsConfig {
            enabled: true,
            endpoint: undeletable_store(&keys, deletions.clone()).await,
            bucket: "files".to_owned(),
            ..AttachmentsConfig::default()
        };
        let attachments =
            Attachments::new(&config, &tertulia_runtime::tasks::Supervisor::new()).unwrap().expect("they are enabled");
        assert_eq!(attachments.sweep_once(unix_ms()).await.unwrap(), 1);
        assert_eq!(deletions.load(Ordering::Relaxed), keys.len());
    }
}
