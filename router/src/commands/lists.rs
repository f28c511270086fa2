//! Previews, the badge, and who is online (ADR 43).
//!
//! The first owner that a command calls must answer. Further owners get one call each, and their data is omitted if
//! they do not answer.

use std::{
    collections::{BTreeMap, HashMap},
    time::Duration,
};

use futures_util::{StreamExt, future::OptionFuture, stream};
use serde::Serialize;
use tertulia_cluster_client::Key;
use tertulia_shard_map::{ConversationId, NodeId, UserId, with_missing_texts};
use tertulia_wire::{
    client::{ConversationPreview, ConversationRow, Event, OnlineMembers, PreviewPage, Reply, SyncPage},
    cluster::{
        Approach, BlocksRead, ConversationRead, ConversationView, GroupSize, InboxRow, LIST_ITEMS_MAX, MembersRead,
        PreviewFields, PreviewRecord, Reader, Refusal, StrangersRead, SyncRead, UnreadSpan,
        call::{self, Request},
    },
    limits::{HISTORY_PAGE_BYTES, MEMBERS_PAGE_MAX, PREVIEW_PAGE_BYTES, PREVIEW_TEXT_BYTES},
};
use tokio::time::Instant;

use super::{
    Failure,
    reply::{conversation_row, shown, sync_page},
    steps::Steps,
};

const OWNERS_AT_ONCE: usize = 16;
/// One page of the users whom a user blocks.
const BLOCKS_READ: u32 = 500;
/// How long a reply waits for the further owners. `badge:get` has nothing else to return, so it waits until its deadline.
const OWNERS_TIMEOUT: Duration = Duration::from_millis(2500);

impl Steps<'_> {
    pub(super) async fn sync_with_previews(&self, read: SyncRead) -> Result<Reply, Failure> {
        let mut page = self.ask(Key::User(read.user), read.clone()).await?;
        let badge = OptionFuture::from((!page.has_more).then(|| self.badge_of_page(read.user)));
        let (conversations, badge) = tokio::join!(self.previewed(read.user, std::mem::take(&mut page.rows)), badge);
        Ok(Reply::SyncPage(SyncPage { conversations, badge: badge.flatten(), ..sync_page(page) }))
    }

    /// The first of these rows that fit in a page, with short previews.
    pub(super) async fn preview_page(&self, user: UserId, rows: Vec<InboxRow>) -> Reply {
        let mut rows = self.previewed_as(user, rows, shorten).await;
        let (all, mut bytes) = (rows.len(), 0_usize);
        let fits = |row: &&ConversationRow| {
            bytes = bytes.saturating_add(measure(*row).0);
            bytes <= PREVIEW_PAGE_BYTES
        };
        let fitting = rows.iter().take_while(fits).count().max(1);
        rows.truncate(fitting);
        Reply::PreviewPage(PreviewPage::new(rows, fitting < all))
    }

    /// Converts inbox rows for the client, and adds the previews whose owners answer in time.
    pub async fn previewed(&self, user: UserId, rows: Vec<InboxRow>) -> Vec<ConversationRow> {
        self.previewed_as(user, rows, |_| {}).await
    }

    /// Removes mentions by blocked users from the previews' counts. They stay if the user's mailbox does not answer.
    async fn drop_blocked_mentions(&self, user: UserId, mut previews: Vec<&mut PreviewRecord>) {
        previews.retain(|preview| preview.unread_mentions > 0);
        if previews.is_empty() {
            return;
        }
        let read = BlocksRead { user, after: None, limit: BLOCKS_READ };
        let Ok(blocked) = self.ask(Key::User(user), read).await else { return };
        for preview in previews {
            let senders = preview.fields.get().into_iter().flat_map(|fields| &fields.mentioned_by);
            let of_blocked = senders.filter(|(sender, _)| blocked.users.contains(sender)).map(|(_, count)| count).sum();
            preview.unread_mentions = preview.unread_mentions.saturating_sub(of_blocked);
        }
    }

    async fn previewed_as(&self, user: UserId, rows: Vec<InboxRow>, change: fn(&mut Event)) -> Vec<ConversationRow> {
        let spans: Vec<_> = rows.iter().filter(|row| row.left_seq.is_none()).map(UnreadSpan::of).collect();
        let mut found = self.briefly().previews(&spans, |spans| call::list::Previews { user, spans }).await;
        self.briefly().drop_blocked_mentions(user, found.values_mut().collect()).await;
        let mut rows: Vec<ConversationRow> = rows.into_iter().map(conversation_row).collect();
        let (mut room, mut missing) = (HISTORY_PAGE_BYTES, Vec::new());
        for row in &mut rows {
            let Some(mut preview) = found.remove(&row.conversation_id).map(|it| preview(it, user)) else { continue };
            preview.last_message.iter_mut().for_each(change);
            let (bytes, lacking) = measure(&preview);
            if let Some(left) = room.checked_sub(bytes) {
                (room, row.preview) = (left, Some(Box::new(preview)));
                missing.extend(lacking);
            }
        }
        // A user id whose text cannot be fetched would fail the whole reply.
        if !missing.is_empty() && self.routes.fetch_texts(&missing, self.trace).await.is_err() {
            for row in &mut rows {
                row.preview.take_if(|preview| !measure(&*preview).1.is_empty());
            }
        }
        rows
    }

    /// The conversations among `rows` that are hidden until their first message. Those whose owner does not answer are
    /// omitted.
    pub async fn hidden(&self, user: UserId, rows: &[InboxRow]) -> Vec<ConversationId> {
        // A deletion does not reset `message_no`, so only the preview shows whether such a conversation is empty.
        let was_deleted = |row: &InboxRow| row.fields.get().is_some_and(|it| it.deleted_seq.is_some());
        let may_be_empty =
            |row: &&InboxRow| row.left_seq.is_none() && (row.last_message_no.get() == 0 || was_deleted(row));
        let spans: Vec<_> = rows.iter().filter(may_be_empty).map(UnreadSpan::of).collect();
        if spans.is_empty() {
            return Vec::new();
        }
        let found = self.briefly().previews(&spans, |spans| call::list::Previews { user, spans }).await;
        let is_hidden = |row: &&InboxRow| {
            found.get(&row.conversation).is_some_and(|it| {
                it.fields.get().is_some_and(|fields| fields.hidden_until_message)
                    && (row.last_message_no.get() == 0 || row.unread() == 0 && it.last_message.is_none())
            })
        };
        rows.iter().filter(is_hidden).map(|it| it.conversation).collect()
    }

    /// The badge count for a page of conversations. `None` if it is not available in time.
    pub async fn badge_of_page(&self, user: UserId) -> Option<u64> {
        self.briefly().badge(user).await.ok()
    }

    pub(super) async fn badge(&self, user: UserId) -> Result<u64, Failure> {
        let (spans, further) = self.ask(Key::User(user), call::list::Unread { user }).await?;
        let found = self.previews(&spans, |spans| call::list::Counts { user, spans }).await;
        let count = |span: &UnreadSpan| found.get(&span.conversation).map_or(span.unread, |it| it.unread_visible);
        Ok(further + spans.iter().map(count).sum::<u64>())
    }

    async fn previews<R: Request<Reply = Vec<PreviewRecord>>>(
        &self,
        spans: &[UnreadSpan],
        request: impl Fn(Vec<UnreadSpan>) -> R,
    ) -> HashMap<ConversationId, PreviewRecord> {
        let found = self.ask_owners(spans, |span| Key::Conversation(span.conversation), request).await;
        found.into_iter().flatten().map(|it| (it.conversation, it)).collect()
    }

    pub(super) async fn online(&self, reader: Reader, conversation: ConversationId) -> Result<Reply, Failure> {
        let (key, read) = (Key::Conversation(conversation), ConversationRead { conversation, reader });
        let record = self.ask(key, read).await?;
        if matches!(record.view, ConversationView::Group { size: GroupSize::Large, .. }) {
            return Err(Failure::Refused(Refusal::NotAllowed("a large group does not show who is online".into())));
        }
        let mut members: Vec<UserId> = Vec::new();
        let is_hidden = reader != Reader::App && record.settings.get().is_some_and(|it| it.closed);
        while !is_hidden && members.len() < LIST_ITEMS_MAX {
            let read = MembersRead { conversation, reader, after: members.last().copied(), limit: MEMBERS_PAGE_MAX };
            let page = self.ask(key, read).await?;
            members.extend(page.members.iter().map(|member| member.user));
            if !page.has_more {
                break;
            }
        }
        // Writing to somebody does not show their presence.
        if let (ConversationView::Direct { .. }, Some(user)) = (&record.view, reader.user()) {
            let hidden = self.ask_about(StrangersRead::new(user, members.clone(), Approach::Contact)).await?;
            members.retain(|member| !hidden.contains(member));
        }
        let mut user_ids =
            self.briefly().ask_owners(&members, Key::User, |users| call::list::Online { reader, users }).await.concat();
        user_ids.sort_unstable();
        Ok(Reply::Online(OnlineMembers { conversation_id: conversation, user_ids }))
    }

    /// Calls each connected node once, with the items whose slots it owns.
    async fn ask_owners<T: Copy, R: Request>(
        &self,
        items: &[T],
        key: fn(T) -> Key,
        request: impl Fn(Vec<T>) -> R,
    ) -> Vec<R::Reply> {
        let mut by_node: BTreeMap<NodeId, Vec<T>> = BTreeMap::new();
        for item in items.iter().take(LIST_ITEMS_MAX) {
            if let Ok(target) = self.routes.target(key(*item)) {
                by_node.entry(target.attachment.node).or_default().push(*item);
            }
        }
        let mut calls = Vec::new();
        for items in by_node.into_values() {
            calls.push(self.routes.ask_once(key(items[0]), request(items), self.deadline, self.trace));
        }
        let answers: Vec<_> = stream::iter(calls).buffer_unordered(OWNERS_AT_ONCE).collect().await;
        answers.into_iter().flatten().collect()
    }

    /// A copy whose deadline is at most [`OWNERS_TIMEOUT`] away, for calls whose answers are optional.
    fn briefly(&self) -> Self {
        Self { deadline: self.deadline.min(Instant::now() + OWNERS_TIMEOUT), ..*self }
    }
}

fn preview(record: PreviewRecord, user: UserId) -> ConversationPreview {
    let PreviewRecord {
        conversation: _,
        last_message,
        r#type,
        picture_url,
        key,
        closed,
        unread_visible,
        unread_mentions,
        fields,
    } = record;
    let PreviewFields {
        title,
        hidden_until_message,
        picture_from_app,
        encrypted,
        encryption,
        encryption_on,
        mentioned_by: _,
    } = fields.value();
    let last_message = last_message.map(|mut message| {
        message.reveal(Reader::Member(user));
        // A list shows only the text, and a page has limited room for previews.
        Event { parts: None, ..shown(&message) }
    });
    ConversationPreview {
        last_message,
        r#type,
        picture_url,
        picture_from_app,
        key,
        closed,
        unread_visible,
        unread_mentions,
        title,
        hidden_until_message,
        encrypted,
        encryption,
        encryption_on,
    }
}

/// Cuts a message down to what one line of a list can show.
fn shorten(message: &mut Event) {
    if let Some(text) = &mut message.content {
        text.truncate(text.floor_char_boundary(PREVIEW_TEXT_BYTES));
    }
    message.reactions.clear();
}

/// A value's size in JSON, and the users in it whose texts this router lacks.
fn measure(value: &impl Serialize) -> (usize, Vec<UserId>) {
    with_missing_texts(|| serde_json::to_vec(value).map_or(usize::MAX, |json| json.len()))
}
