//! Announces and completes uploads, and makes download links for a message's files.

use std::{error::Error, time::Duration};

use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, utf8_percent_encode};
use tertulia_shard_map::{AttachmentId, UserId};
use tertulia_wire::client::{ErrorCode, ErrorReply, FileAttachment};
use tokio::time::timeout;

use super::{
    Attachments, UPLOAD_TTL, URL_VALID,
    media::{MediaType, refused},
    path::{FileName, FilePath, new_id, proven_uploader},
    receipts::{Announced, Stored},
    storage::{Copied, Copy, Object, StorageError},
};

/// The timeout of a request to complete an upload, below the client port's own. A longer copy continues in the
/// background.
const COMPLETION_TIMEOUT: Duration = Duration::from_secs(9);
/// The timeout for deleting a completed upload. It is short, because the sweep deletes leftovers.
const DELETION_TIMEOUT: Duration = Duration::from_secs(1);

/// The file that a client wants to upload.
#[derive(Debug, Clone)]
pub struct UploadRequest {
    pub filename: String,
    pub content_type: String,
    pub size_bytes: u64,
}

/// The client's instructions for uploading a file.
#[derive(Debug, Clone)]
pub struct Upload {
    pub id: AttachmentId,
    /// The file's key once it is completed.
    pub key: String,
    pub announced_at_ms: i64,
    /// Takes a `PUT` with these headers.
    pub url: String,
    pub headers: Vec<(&'static str, String)>,
    pub expires_at_ms: i64,
    /// Needed to complete the upload.
    pub ticket: String,
}

/// A download link.
#[derive(Debug, Clone)]
pub struct Link {
    pub url: String,
    /// `None` if the link never expires.
    pub expires_at_ms: Option<i64>,
}

impl Attachments {
    /// Announces a file without contacting the bucket. `random` makes its id unguessable.
    pub fn announce(
        &self,
        user: UserId,
        wanted: &UploadRequest,
        now_ms: i64,
        random: u128,
    ) -> Result<Upload, ErrorReply> {
        let name = FileName::read(&wanted.filename)?;
        let content_type = self.inner.allowed.check(name.display(), &wanted.content_type, wanted.size_bytes)?;
        let path = FilePath { user, id: new_id(now_ms, random), name: &name };
        let (url, headers) =
            self.inner.storage.upload_url(&path.upload_key(), &content_type, wanted.size_bytes).map_err(failed)?;
        let announced = Announced { content_type, size_bytes: wanted.size_bytes };
        let ticket = self.inner.receipts.ticket(&path, &announced, now_ms + millis(UPLOAD_TTL));
        Ok(Upload {
            id: path.id,
            key: path.key(),
            announced_at_ms: now_ms,
            url,
            headers,
            expires_at_ms: now_ms + millis(URL_VALID),
            ticket,
        })
    }

    /// Keeps an upload if it matches its announcement. Idempotent; an already completed upload needs no ticket.
    pub async fn complete(
        &self,
        user: UserId,
        id: AttachmentId,
        filename: &str,
        ticket: Option<&str>,
        now_ms: i64,
    ) -> Result<FileAttachment, ErrorReply> {
        let name = FileName::read(filename)?;
        let path = FilePath { user, id, name: &name };
        let completed = timeout(COMPLETION_TIMEOUT, self.keep(&path, ticket, now_ms)).await;
        let object = completed.unwrap_or_else(|_| Err(unavailable()))?;
        let Object { size_bytes, content_type, .. } = object;
        let key = path.key();
        let receipt = self.inner.receipts.receipt(user, Stored { key: &key, content_type: &content_type, size_bytes });
        Ok(FileAttachment {
            key,
            name: self.inner.allowed.fitting_name(name.display(), &content_type),
            content_type,
            size_bytes,
            width: None,
            height: None,
            duration_ms: None,
            receipt: Some(receipt),
        })
    }

    async fn keep(&self, path: &FilePath<'_>, ticket: Option<&str>, now_ms: i64) -> Result<Object, ErrorReply> {
        let (storage, upload) = (&self.inner.storage, path.upload_key());
        let kept = async || storage.head(&path.key()).await.map_err(failed);
        // Check this first, so that a later upload cannot replace a completed file.
        if let Some(object) = kept().await? {
            return Ok(object);
        }
        let nothing = || ErrorReply::new(ErrorCode::NotFound, "no upload found with this id and file name");
        let Some(ticket) = ticket else { return Err(nothing()) };
        let announced = self.inner.receipts.announced(path, ticket, now_ms)?;
        let Some(object) = storage.head(&upload).await.map_err(failed)? else {
            // A concurrent request, such as the client's retry, may have just completed and deleted the upload.
            return kept().await?.ok_or_else(nothing);
        };
        check(&object, &announced)?;
        let stored_as = self.inner.allowed.stored_as(announced.content_type);
        let content_type = stored_as.as_str().to_owned();
        let name = FileName::read(&self.inner.allowed.fitting_name(path.name.display(), &content_type))?;
        let copy = Copy {
            from: upload,
            etag: object.etag.clone(),
            size_bytes: object.size_bytes,
            to: path.key(),
            content_type: content_type.clone(),
            disposition: disposition(&stored_as, &name),
        };
        match self.inner.copies.run(path.key(), self.clone().move_upload(copy)).await.ok_or_else(unavailable)? {
            // Return the stored type, as a repeated request would.
            Copied::Done => Ok(Object { content_type, ..object }),
            Copied::Changed => kept().await?.ok_or_else(unavailable),
        }
    }

    async fn move_upload(self, copy: Copy) -> Option<Copied> {
        let storage = &self.inner.storage;
        let copied = storage.copy(&copy).await.map_err(failed).ok()?;
        if copied == Copied::Done && !matches!(timeout(DELETION_TIMEOUT, storage.delete(&copy.from)).await, Ok(Ok(())))
        {
            tracing::debug!("failed to delete the temporary copy of a completed upload; a sweep will delete it");
        }
        Some(copied)
    }

    /// A download link for a file in a message of `sender`. `None` if the file is not in the bucket, because the
    /// message was sent while attachments were unchecked.
    pub fn link(&self, sender: UserId, file: &FileAttachment, now_ms: i64) -> Result<Option<Link>, ErrorReply> {
        if proven_uploader(sender, file).is_none() {
            return Ok(None);
        }
        let key = &file.key;
        Ok(Some(match &self.inner.cdn_base_url {
            Some(base) => Link { url: format!("{base}/{key}"), expires_at_ms: None },
            None => {
                let url = self.inner.storage.download_url(key, URL_VALID).map_err(failed)?;
                Link { url, expires_at_ms: Some(now_ms + millis(URL_VALID)) }
            }
        }))
    }
}

fn check(object: &Object, announced: &Announced) -> Result<(), ErrorReply> {
    let Announced { content_type, size_bytes } = announced;
    if object.size_bytes != *size_bytes {
        return Err(refused(format!("the upload has {} bytes, expected {size_bytes}", object.size_bytes)));
    }
    if !object.content_type.eq_ignore_ascii_case(content_type.as_str()) {
        return Err(refused(format!("the upload has the wrong content type, expected {}", content_type.as_str())));
    }
    Ok(())
}

/// The characters to escape in a header's `filename*`: all but `attr-char` of RFC 8187.
const NAME: &AsciiSet = &NON_ALPHANUMERIC
    .remove(b'!')
    .remove(b'#')
    .remove(b'$')
    .remove(b'&')
    .remove(b'+')
    .remove(b'-')
    .remove(b'.')
    .remove(b'^')
    .remove(b'_')
    .remove(b'`')
    .remove(b'|')
    .remove(b'~');

/// Builds `content-disposition`, with the original name in `filename*` and an ASCII fallback in `filename`.
fn disposition(content_type: &MediaType, name: &FileName) -> String {
    let how = if content_type.is_shown() { "inline" } else { "attachment" };
    let plain = format!("{how}; filename=\"{}\"", name.safe());
    if name.display() == name.safe() {
        return plain;
    }
    format!("{plain}; filename*=UTF-8''{}", utf8_percent_encode(name.display(), NAME))
}

pub(super) fn failed(error: StorageError) -> ErrorReply {
    tracing::warn!(%error, cause = ?error.source(), "attachment store request failed");
    unavailable()
}

fn unavailable() -> ErrorReply {
    ErrorReply::new(ErrorCode::Unavailable, "the attachment store is unavailable; retry later")
}

const fn millis(time: Duration) -> i64 {
    time.as_millis() as i64
}
