//! The bucket's part in exports, erasures and merges: a user's objects, and the list of erasures.
//!
//! | key | object |
//! |---|---|
//! | `exports/{user}/{expiry}-{random}-{name}` | a part of an export. Its expiry is in the key, so the sweep needs no store |
//! | `erasures/{user}-{start}` | empty. It stays when the stores are restored, which gives the cluster a new id |

use std::time::Duration;

use tertulia_shard_map::UserId;
use tertulia_wire::client::ErrorReply;
use tertulia_wire::{
    Attachment,
    cluster::{ExportPart, ListedErasure},
};

use super::{
    Attachments,
    path::{ATTACHMENTS, UPLOADS, uploader},
    receipts::Stored,
    storage::{Page, StorageError},
};

const EXPORTS: &str = "exports/";
const ERASURES: &str = "erasures/";

/// Where a user has objects.
#[derive(Debug, Clone, Copy)]
pub enum Folder {
    Uploads,
    Files,
    Exports,
}

pub enum FileContent {
    Bytes(Vec<u8>),
    /// The file exceeds the size limit, and was not downloaded.
    TooLarge {
        size_bytes: u64,
    },
    Gone,
}

impl Folder {
    fn of(self, user: UserId) -> String {
        let name = match self {
            Self::Uploads => UPLOADS,
            Self::Files => ATTACHMENTS,
            Self::Exports => EXPORTS,
        };
        format!("{name}{user}/")
    }
}

impl Attachments {
    /// Deletes all of the user's objects in a folder, and returns how many there were.
    pub async fn empty(&self, folder: Folder, user: UserId) -> Result<u64, StorageError> {
        self.delete_where(&folder.of(user), |_| true).await
    }

    pub(super) async fn delete_expired_exports(&self, now_ms: i64) -> Result<u64, StorageError> {
        self.delete_where(EXPORTS, |key| expiry_of(key).is_some_and(|at_ms| at_ms <= now_ms)).await
    }

    async fn delete_where(&self, prefix: &str, is_due: impl Fn(&str) -> bool) -> Result<u64, StorageError> {
        let (mut from, mut deleted) = (None, 0);
        loop {
            let Page { keys, next } = self.page(prefix, from).await?;
            for key in keys {
                if is_due(&key) {
                    self.inner.storage.delete(&key).await?;
                    deleted += 1;
                }
            }
            from = next;
            if from.is_none() {
                return Ok(deleted);
            }
        }
    }

    pub(super) async fn page(&self, prefix: &str, from: Option<String>) -> Result<Page, StorageError> {
        let page = self.inner.storage.list(prefix, from.as_deref()).await?;
        // Fail if the bucket returns the same page again, or the listing would never end.
        if from.is_some() && page.next == from { Err(StorageError::Unreadable) } else { Ok(page) }
    }

    /// Gives the user's own files their receipts, which a message needs to name a file of somebody other than its sender.
    pub fn add_receipts(&self, user: UserId, files: &mut [Attachment]) {
        for file in files.iter_mut().filter(|file| uploader(&file.key) == Some(user)) {
            let stored = Stored { key: &file.key, content_type: &file.content_type, size_bytes: file.size_bytes };
            file.receipt = Some(self.inner.receipts.receipt(user, stored));
        }
    }

    /// A page of the keys of the user's completed files, and where the next page begins.
    pub async fn files_of(
        &self,
        user: UserId,
        from: Option<String>,
    ) -> Result<(Vec<String>, Option<String>), StorageError> {
        let Page { mut keys, next } = self.page(&Folder::Files.of(user), from).await?;
        keys.retain(|key| uploader(key) == Some(user));
        Ok((keys, next))
    }

    pub async fn read_file(&self, key: &str, bytes_max: u64) -> Result<FileContent, StorageError> {
        let Some(response) = self.inner.storage.get(key).await? else { return Ok(FileContent::Gone) };
        match response.content_length().ok_or(StorageError::Unreadable)? {
            size_bytes if size_bytes > bytes_max => Ok(FileContent::TooLarge { size_bytes }),
            _ => match response.bytes().await {
                Ok(bytes) => Ok(FileContent::Bytes(bytes.into())),
                Err(error) => Err(StorageError::Unreachable(error.without_url())),
            },
        }
    }

    /// Stores a ZIP file of an export under a key that cannot be guessed: a CDN may serve the whole bucket.
    pub async fn put_export(
        &self,
        user: UserId,
        name: &str,
        zip: Vec<u8>,
        expires_at_ms: i64,
    ) -> Result<String, StorageError> {
        let key = format!("{}{expires_at_ms}-{:032x}-{name}", Folder::Exports.of(user), rand::random::<u128>());
        self.inner.storage.put(&key, "application/zip", zip).await?;
        Ok(key)
    }

    /// Describes an object as a part of an export, with a download URL that lasts for `valid`.
    pub fn export_part(
        &self,
        name: String,
        key: String,
        size_bytes: u64,
        valid: Duration,
    ) -> Result<ExportPart, StorageError> {
        Ok(ExportPart { url: self.inner.storage.download_url(&key, valid)?, name, key, size_bytes })
    }

    /// A URL for a part that lasts [`URL_VALID`](super::URL_VALID).
    pub fn export_url(&self, part: &ExportPart) -> Result<String, ErrorReply> {
        self.inner.storage.download_url(&part.key, super::URL_VALID).map_err(super::uploads::failed)
    }

    pub async fn list_erasure(&self, erasure: ListedErasure) -> Result<(), StorageError> {
        let key = format!("{ERASURES}{}-{}", erasure.user, erasure.started_at_ms);
        self.inner.storage.put(&key, "application/octet-stream", Vec::new()).await
    }

    /// A page of the bucket's list of erasures, and where the next page begins.
    pub async fn listed_erasures(
        &self,
        from: Option<String>,
    ) -> Result<(Vec<ListedErasure>, Option<String>), StorageError> {
        let Page { keys, next } = self.page(ERASURES, from).await?;
        Ok((keys.iter().filter_map(|key| erasure_of(key.strip_prefix(ERASURES)?)).collect(), next))
    }
}

/// `None` for a key that no router has made.
fn expiry_of(key: &str) -> Option<i64> {
    let (user, name) = key.strip_prefix(EXPORTS)?.split_once('/')?;
    user.parse::<UserId>().ok()?;
    name.split_once('-')?.0.parse().ok()
}

fn erasure_of(name: &str) -> Option<ListedErasure> {
    let (user, started_at_ms) = name.split_once('-')?;
    let user = user.parse().ok().filter(|user: &UserId| user.to_u128() != 0)?;
    Some(ListedErasure { user, started_at_ms: started_at_ms.parse().ok()? })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn foreign_object_names_are_not_parsed_as_exports_or_erasures() {
        let (user, app) = (UserId::from_u128(7), UserId::from_u128(0));
        assert_eq!(expiry_of(&format!("exports/{user}/12-ab-export-1.zip")), Some(12));
        assert_eq!(expiry_of("exports/billing/2026-01.csv"), None);
        assert_eq!(erasure_of(&format!("{user}-12")), Some(ListedErasure { user, started_at_ms: 12 }));
        for name in ["README".to_owned(), format!("{user}"), format!("{user}-12.bak"), format!("{app}-12")] {
            assert_eq!(erasure_of(&name), None, "{name}");
        }
    }
}
