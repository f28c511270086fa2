//! Finds the files that no message refers to any more.
//!
//! A file can be forwarded to any conversation, so every store is checked. A file counts as unused only if all slots
//! have answered.

use std::{
    collections::{BTreeMap, HashSet},
    sync::Arc,
    time::Duration,
};

use tertulia_runtime::clock;
use tertulia_shard_map::{ShardMap, Slot, StoreId, UserId};
use tertulia_wire::cluster::{FilePage, Notice, RELEASED_FILES_MAX, Refusal, ReleasedFile, RetentionReply};
use tokio::{
    sync::oneshot,
    time::{Instant, sleep, timeout},
};

use super::{
    RetentionHandle,
    sweeper::{FileChange, FileWrite},
};
use crate::{
    cluster::directory::Directory,
    errors,
    store::{EXPIRY_SLOTS_AT_ONCE, StoreError},
};

/// How long one call may spend scanning logs for file references. The next call continues the scan.
const CATCHES_UP_FOR: Duration = Duration::from_secs(5);
const CATCH_UP_PAUSE: Duration = Duration::from_millis(100);
/// Longer than a router waits for the bucket.
const LISTING_TIMEOUT: Duration = Duration::from_secs(4);
const BUSY: Refusal = Refusal::Overloaded { retry_after_ms: 1_000 };

impl RetentionHandle {
    /// A batch of the released files of this node's slots, each marked with whether a message uses it.
    pub async fn released_files(&self) -> Result<RetentionReply, Refusal> {
        let _turn = self.looking.try_acquire().map_err(|_| BUSY)?;
        let map = self.map()?;
        self.look(&map).await.map_err(failed)
    }

    async fn look(&self, map: &ShardMap) -> Result<RetentionReply, StoreError> {
        let mut files = self.released().await?;
        if !files.is_empty() {
            let keys: Vec<&str> = files.iter().map(|file| file.key.as_str()).collect();
            let mut used = HashSet::new();
            // Check twice: a scheduled or held message can move to an already checked slot when it is sent.
            for _ in 0..2 {
                let Some(found) = self.in_use(map, &keys).await? else { return Ok(RetentionReply::StillLooking) };
                used.extend(found);
            }
            files.iter_mut().for_each(|file| file.is_in_use = used.contains(&file.key));
        }
        Ok(RetentionReply::ReleasedFiles(files))
    }

    async fn released(&self) -> Result<Vec<ReleasedFile>, StoreError> {
        let before_ms = clock::unix_ms().saturating_sub(self.file_grace_ms);
        let mut files = Vec::new();
        for (id, store) in self.parts.stores.all().iter() {
            let slots: Vec<Slot> = self.parts.table.of_store(*id).into_iter().map(|(slot, _)| slot).collect();
            if slots.is_empty() {
                continue;
            }
            let lookup = store.file_lookup().await?;
            for slots in slots.chunks(EXPIRY_SLOTS_AT_ONCE) {
                files.extend(lookup.released(slots, before_ms, RELEASED_FILES_MAX - files.len()).await?);
                if files.len() >= RELEASED_FILES_MAX {
                    return Ok(files);
                }
            }
        }
        Ok(files)
    }

    /// The `keys` that any message refers to. `None` if the logs could not be fully scanned in time.
    async fn in_use(&self, map: &ShardMap, keys: &[&str]) -> Result<Option<HashSet<String>>, StoreError> {
        let mut by_store: BTreeMap<StoreId, Vec<Slot>> = BTreeMap::new();
        for slot in map.slot_count().slots() {
            by_store.entry(map.slot(slot).store).or_default().push(slot);
        }
        let (mut used, deadline) = (HashSet::new(), Instant::now() + CATCHES_UP_FOR);
        for (id, slots) in by_store {
            let Some(store) = self.parts.stores.get(&id) else { return Ok(None) };
            let lookup = store.file_lookup().await?;
            for slots in slots.chunks(EXPIRY_SLOTS_AT_ONCE) {
                loop {
                    match lookup.in_use(slots, keys).await? {
                        Some(found) => break used.extend(found),
                        None if Instant::now() >= deadline => return Ok(None),
                        None => sleep(CATCH_UP_PAUSE).await,
                    }
                }
            }
        }
        Ok(Some(used))
    }

    /// Deletes the records of released files that a router has handled. Returns after the commit.
    pub async fn settle_files(&self, mut files: Vec<ReleasedFile>) -> Result<RetentionReply, Refusal> {
        check_count(&files)?;
        files.sort_unstable_by_key(|file| file.slot);
        // Skip a slot that has moved. Its new owner reports these files again.
        for files in files.chunk_by(|a, b| a.slot == b.slot).filter(|it| self.parts.table.get(it[0].slot).is_some()) {
            self.write(FileChange::Settle, files[0].slot, files.to_vec()).await?;
        }
        Ok(RetentionReply::Done)
    }

    /// Records that these files are to be deleted after `at_ms`, unless a message names them. Returns after the commit.
    pub async fn release_files(
        &self,
        uploader: UserId,
        keys: Vec<String>,
        at_ms: i64,
    ) -> Result<RetentionReply, Refusal> {
        check_count(&keys)?;
        let slot = self.map()?.slot_of_user(uploader);
        let files = keys.into_iter().map(|key| ReleasedFile::of_uploader(slot, uploader, key, at_ms));
        self.write(FileChange::Release, slot, files.collect()).await.map(|()| RetentionReply::Done)
    }

    async fn write(&self, change: FileChange, slot: Slot, files: Vec<ReleasedFile>) -> Result<(), Refusal> {
        let serving = self.parts.table.get(slot).ok_or(Refusal::NotServing)?;
        let sweeper = self.sweepers.get(&serving.store).ok_or(Refusal::Internal)?;
        let (done, written) = oneshot::channel();
        sweeper.try_send(FileWrite { change, owned: (slot, serving.epoch), files, done }).map_err(|_| BUSY)?;
        written.await.map_err(|_| Refusal::NotServing)?
    }

    /// Has a router list a page of the bucket, and returns the files in it that no message names.
    pub async fn unused_files(&self, directory: &Directory, from: Option<String>) -> Result<RetentionReply, Refusal> {
        let (map, mut listings) = (self.map()?, self.listings.subscribe());
        if !directory.notify_a_router(&Notice::ListFiles(from.clone())) {
            return Err(Refusal::Invalid("no router is running to list the bucket".to_owned()));
        }
        let listed = timeout(LISTING_TIMEOUT, async {
            loop {
                match listings.recv().await {
                    Ok((start, page)) if start == from => return page.map_err(Refusal::Invalid),
                    Ok(_) => {}
                    Err(_) => return Err(BUSY),
                }
            }
        });
        let mut page = listed.await.map_err(|_| BUSY)??;
        check_count(&page.files)?;
        let keys: Vec<&str> = page.files.iter().map(|file| file.key.as_str()).collect();
        let Some(used) = self.in_use(&map, &keys).await.map_err(failed)? else {
            return Ok(RetentionReply::StillLooking);
        };
        page.files.retain(|file| !used.contains(&file.key));
        Ok(RetentionReply::UnusedFiles(page))
    }

    /// Takes the page that [`unused_files`](Self::unused_files) waits for.
    pub fn listed_files(&self, from: Option<String>, page: Result<FilePage, String>) -> RetentionReply {
        let _taken_or_too_late = self.listings.send((from, page));
        RetentionReply::Done
    }

    fn map(&self) -> Result<Arc<ShardMap>, Refusal> {
        self.parts.map.borrow().clone().ok_or(Refusal::NotInitialised)
    }
}

fn check_count<T>(files: &[T]) -> Result<(), Refusal> {
    match files.len() {
        ..=RELEASED_FILES_MAX => Ok(()),
        _ => Err(Refusal::Invalid(format!("expected at most {RELEASED_FILES_MAX} files"))),
    }
}

fn failed(error: StoreError) -> Refusal {
    tracing::warn!(error = %errors::chain(&error), "failed to check which files are in use");
    Refusal::StoreUnavailable
}
