//! A room's push, which is encoded once for all its viewers.

use std::{collections::BTreeSet, time::Duration};

use bytes::Bytes;
use futures_util::future::join_all;
use tertulia_runtime::clock::unix_ms;
use tertulia_shard_map::{UserId, with_missing_texts};
use tertulia_wire::{
    EventRecord,
    client::{Event, Format, Profile, Push, RoomFile, RoomPage, RoomUpdate},
    cluster::{Reader, RoomRules},
};
use tokio::time::{Instant, timeout};

use crate::{
    commands::shown,
    session::{Shared, encoding::encoded_push},
};

/// A room goes on without a name or the text of an id whose store does not answer in this time.
const LOOK_UP_TIMEOUT: Duration = Duration::from_secs(1);

pub(super) struct Broadcast<'a> {
    shared: &'a Shared,
    push: Push,
    /// The events that only their senders see, by their index.
    shadowed: Vec<(usize, EventRecord)>,
    json: Option<Bytes>,
    message_pack: Option<Bytes>,
}

impl<'a> Broadcast<'a> {
    /// Completes a page or an update with these events, their senders and their files.
    pub async fn new(shared: &'a Shared, rules: &RoomRules, mut push: Push, records: Vec<EventRecord>) -> Self {
        if let Push::RoomPage(RoomPage { events, users, files, .. })
        | Push::RoomUpdate(RoomUpdate { events, users, files, .. }) = &mut push
        {
            *events = records.iter().map(|record| event(shared, record)).collect();
            *users = senders(shared, &records).await;
            if rules.admit_visitors() {
                *files = events.iter().flat_map(|event| links(shared, event)).collect();
            }
        }
        shared.moderation.pictures().hide_in_push(&mut push);
        let (json, missing) = with_missing_texts(|| encoded_push(Format::Json, &push));
        if !missing.is_empty() {
            let _fetched_or_not = timeout(LOOK_UP_TIMEOUT, shared.routes.fetch_texts(&missing, None)).await;
        }
        let shadowed = records.into_iter().enumerate().filter(|(_, it)| it.kind.behind_shadow().is_some()).collect();
        Self { shared, push, shadowed, json: missing.is_empty().then_some(json), message_pack: None }
    }

    pub fn envelope(&mut self, viewer: Option<UserId>, format: Format) -> Bytes {
        if let Some(sender) = viewer.filter(|user| self.shadowed.iter().any(|(_, it)| it.sender == *user)) {
            return encoded_push(format, &self.revealed_to(sender));
        }
        let kept = match format {
            Format::Json => &mut self.json,
            Format::MessagePack => &mut self.message_pack,
        };
        kept.get_or_insert_with(|| encoded_push(format, &self.push)).clone()
    }

    fn revealed_to(&self, sender: UserId) -> Push {
        let mut push = self.push.clone();
        if let Push::RoomPage(RoomPage { events, .. }) | Push::RoomUpdate(RoomUpdate { events, .. }) = &mut push {
            for (index, mut record) in self.shadowed.iter().cloned() {
                record.reveal(Reader::Viewer(sender));
                events[index] = event(self.shared, &record);
            }
        }
        push
    }
}

fn event(shared: &Shared, record: &EventRecord) -> Event {
    let mut event = shown(record);
    shared.attachments.iter().for_each(|it| it.receipts().add_to(&mut event));
    event
}

/// Only names and pictures, because viewers may be strangers to the senders.
async fn senders(shared: &Shared, records: &[EventRecord]) -> Vec<Profile> {
    let users = BTreeSet::from_iter(records.iter().filter(|it| it.kind.behind_shadow().is_none()).map(|it| it.sender));
    let deadline = Instant::now() + LOOK_UP_TIMEOUT;
    let found = join_all(users.into_iter().map(|user| shared.routes.profile(user, deadline, None))).await;
    let records = found.into_iter().flatten().flatten();
    records.map(|it| Profile { name: it.name, avatar_url: it.avatar_url, ..Profile::bare(it.user) }).collect()
}

fn links(shared: &Shared, event: &Event) -> impl Iterator<Item = RoomFile> {
    event.attachments.iter().filter_map(|file| {
        let link = shared.attachments.as_ref()?.link(event.sender_id, file, unix_ms()).ok()??;
        Some(RoomFile::new(file.key.clone(), link.url, link.expires_at_ms))
    })
}
