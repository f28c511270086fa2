//! Finds files that may never have had a message: users' uploads, and the pages of the bucket that an operator asks
//! for. Both are [released](super::released) like the files of a deleted message.

use std::{sync::Arc, time::Duration};

use tertulia_cluster_client::{Key, Routes};
use tertulia_shard_map::UserId;
use tertulia_wire::cluster::{
    FilePage, LISTING_SLOT, ListedFile, ReleasedFile, UNSENT_FILE_DAYS,
    call::retention::{ListedFiles, ReleaseFiles},
};
use tokio::{sync::mpsc, time::Instant};

use super::{
    Attachments, Upload,
    path::{ATTACHMENTS, uploaded_at_ms, uploader},
    storage::Page,
};

const UNSENT_MS: i64 = UNSENT_FILE_DAYS as i64 * 24 * 60 * 60 * 1_000;
const CALL_TIMEOUT: Duration = Duration::from_secs(3);

impl Upload {
    /// The call that has the file deleted if it is never sent.
    pub fn release(&self, uploader: UserId) -> ReleaseFiles {
        ReleaseFiles { uploader, keys: vec![self.key.clone()], at_ms: self.announced_at_ms + UNSENT_MS }
    }
}

/// The record that [`Upload::release`] has made for this file, unless that is due by now.
pub(super) fn pending_release(routes: &Routes, key: &str, now_ms: i64) -> Option<ReleasedFile> {
    let (uploader, at_ms) = (uploader(key)?, uploaded_at_ms(key)? + UNSENT_MS);
    let slot = routes.map()?.slot_of_user(uploader);
    (at_ms > now_ms).then(|| ReleasedFile::of_uploader(slot, uploader, key.to_owned(), at_ms))
}

/// Sends each page of the bucket that a node asks for.
pub async fn list_on_request(
    attachments: Option<Attachments>,
    routes: Arc<Routes>,
    mut requests: mpsc::Receiver<Option<String>>,
) {
    while let Some(from) = requests.recv().await {
        let page = match &attachments {
            Some(attachments) => attachments.listed(from.clone()).await,
            None => Err("the cluster has no bucket: see [attachments]".to_owned()),
        };
        let deadline = Instant::now() + CALL_TIMEOUT;
        let _taken_or_asked_again =
            routes.ask(Key::Slot(LISTING_SLOT), ListedFiles { from, page }, deadline, None).await;
    }
}

impl Attachments {
    /// Leaves out the objects that no router has made.
    async fn listed(&self, from: Option<String>) -> Result<FilePage, String> {
        let Page { keys, next } = self.page(ATTACHMENTS, from).await.map_err(|error| error.to_string())?;
        let file =
            |key: String| Some(ListedFile { uploader: uploader(&key)?, uploaded_at_ms: uploaded_at_ms(&key)?, key });
        Ok(FilePage { files: keys.into_iter().filter_map(file).collect(), next })
    }
}
