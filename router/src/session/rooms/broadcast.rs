//! A room's push, which is encoded once for all its viewers.

use std::{
    collections::{BTreeSet, HashMap},
    sync::Arc,
    time::Duration,
};

use bytes::Bytes;
use futures_util::future::join_all;
use tertulia_runtime::clock::unix_ms;
use tertulia_shard_map::{UserId, with_missing_texts};
use tertulia_wire::{
    EventRecord,
    client::{Event, Format, PinnedMessages, Profile, Push, RoomFile, RoomPage, RoomUpdate},
    cluster::{HistoryEvents, Reader, RoomRules},
};
use tokio::time::{Instant, timeout};

use crate::{
    commands::shown,
    session::{Shared, encoding::encoded_push},
};

/// The timeout for fetching senders' names and external ids. After it, the push is sent without them.
const LOOK_UP_TIMEOUT: Duration = Duration::from_secs(1);

pub(super) struct Broadcast<'a> {
    shared: &'a Shared,
    push: Push,
    /// The events that only their senders get: shadowed ones, of which the others get a stand-in, and folded votes.
    own: HashMap<UserId, Vec<EventRecord>>,
    json: Option<Bytes>,
    message_pack: Option<Bytes>,
}

/// The events of a page or an update.
#[derive(Default)]
pub(super) struct Contents {
    pub events: Vec<EventRecord>,
    pub pinned: Option<HistoryEvents>,
    /// The votes that were folded into totals. Each goes only to its sender.
    pub votes: Vec<EventRecord>,
    /// All hosts of the room, not only those who sent these events.
    pub hosts: Arc<BTreeSet<UserId>>,
}

impl<'a> Broadcast<'a> {
    /// Completes a page or an update with these events, their senders and their files.
    pub async fn new(shared: &'a Shared, rules: &RoomRules, mut push: Push, contents: Contents) -> Self {
        let Contents { events: records, pinned: pins, votes, hosts: all_hosts } = contents;
        let shown = |records: &[EventRecord]| Vec::from_iter(records.iter().map(|record| event(shared, record)));
        if let Push::RoomPage(RoomPage { events, pinned, users, hosts, files, .. })
        | Push::RoomUpdate(RoomUpdate { events, pinned, users, hosts, files, .. }) = &mut push
        {
            *events = shown(&records);
            *pinned = pins.as_ref().map(|it| PinnedMessages::new(shown(&it.events), it.last_seq));
            *users = senders(shared, &records, pins.as_ref().map_or(&[], |it| &it.events)).await;
            *hosts = users.iter().map(|it| it.user_id).filter(|user| all_hosts.contains(user)).collect();
            if rules.admit_visitors() {
                let all = events.iter().chain(pinned.iter().flat_map(|it| &it.events));
                *files = all.flat_map(|event| links(shared, event)).collect();
            }
        }
        shared.moderation.pictures().hide_in_push(&mut push);
        let (json, missing) = with_missing_texts(|| encoded_push(Format::Json, &push));
        if !missing.is_empty() {
            let _fetched_or_not = timeout(LOOK_UP_TIMEOUT, shared.routes.fetch_texts(&missing, None)).await;
        }
        let mut own: HashMap<UserId, Vec<EventRecord>> = HashMap::new();
        for record in records.into_iter().filter(|it| it.kind.behind_shadow().is_some()).chain(votes) {
            own.entry(record.sender).or_default().push(record);
        }
        Self { shared, push, own, json: missing.is_empty().then_some(json), message_pack: None }
    }

    pub fn envelope(&mut self, viewer: Option<UserId>, format: Format) -> Bytes {
        if let Some(own) = viewer.and_then(|user| self.own.get(&user)) {
            return encoded_push(format, &self.with_own(own));
        }
        let kept = match format {
            Format::Json => &mut self.json,
            Format::MessagePack => &mut self.message_pack,
        };
        kept.get_or_insert_with(|| encoded_push(format, &self.push)).clone()
    }

    fn with_own(&self, own: &[EventRecord]) -> Push {
        let mut push = self.push.clone();
        if let Push::RoomPage(RoomPage { events, .. }) | Push::RoomUpdate(RoomUpdate { events, .. }) = &mut push {
            for mut record in own.iter().cloned() {
                record.reveal(Reader::Viewer(record.sender));
                match events.binary_search_by_key(&record.seq, |it| it.seq) {
                    Ok(index) => events[index] = event(self.shared, &record),
                    Err(index) => events.insert(index, event(self.shared, &record)),
                }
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
async fn senders(shared: &Shared, records: &[EventRecord], pinned: &[EventRecord]) -> Vec<Profile> {
    let users = BTreeSet::from_iter(
        records.iter().chain(pinned).filter(|it| it.kind.behind_shadow().is_none()).map(|it| it.sender),
    );
    let deadline = Instant::now() + LOOK_UP_TIMEOUT;
    let found = join_all(users.into_iter().map(|user| shared.routes.profile(user, deadline, None))).await;
    let records = found.into_iter().flatten().flatten();
    records
        .map(|it| Profile {
            bot: it.fields.get().is_some_and(|fields| fields.bot),
            avatar_from_app: it.fields.get().is_some_and(|fields| fields.avatar_from_app),
            name: it.name,
            avatar_url: it.avatar_url,
            ..Profile::bare(it.user)
        })
        .collect()
}

fn links(shared: &Shared, event: &Event) -> impl Iterator<Item = RoomFile> {
    event.attachments.iter().filter_map(|file| {
        let link = shared.attachments.as_ref()?.link(event.sender_id, file, unix_ms()).ok()??;
        Some(RoomFile::new(file.key.clone(), link.url, link.expires_at_ms))
    })
}
