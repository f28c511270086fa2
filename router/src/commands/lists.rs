//! Previews, the badge, and who is online (ADR 43).
//!
//! The first owner that a command calls must answer. Further owners get one call each, and their data is omitted if
//! they do not answer.

use std::{
    collections::{BTreeMap, HashMap},
    time::Duration,
};

use futures_util::{StreamExt, stream};
use serde::Serialize;
use tertulia_cluster_client::Key;
use tertulia_shard_map::{ConversationId, NodeId, UserId, with_missing_texts};
use tertulia_wire::{
    client::{ConversationPreview, ConversationRow, Event, OnlineMembers, PreviewPage, Reply, SyncPage},
    cluster::{
        Approach, BlocksRead, ConversationRead, ConversationView, GroupSize, InboxRow, LEVEL, LIST_ITEMS_MAX,
        MembersRead, PreviewFields, PreviewRecord, Reader, Refusal, StrangersRead, SyncRead, UNCOUNTED_USERS_MAX,
        UnreadSpan, UnreadSpans,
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
/// How long a reply waits for the further owners. `badge:get` has nothing else to return, so it waits until its deadline.
const OWNERS_TIMEOUT: Duration = Duration::from_millis(2500);

impl Steps<'_> {
    pub(super) async fn sync(&self, read: SyncRead, with_previews: bool) -> Result<Reply, Failure> {
        let mut page = self.ask(Key::User(read.user), read.clone()).await?;
        let totals = self.totals(read.user, page.unread_total, !page.has_more, with_previews);
        let rows = self.listed(read.user, std::mem::take(&mut page.rows), with_previews);
        let (conversations, (unread_total, badge)) = tokio::join!(rows, totals);
        Ok(Reply::SyncPage(SyncPage { conversations, unread_total, badge, ..sync_page(page) }))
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

    /// Converts inbox rows for the client. It can add the previews whose owners answer in time.
    pub async fn listed(&self, user: UserId, rows: Vec<InboxRow>, with_previews: bool) -> Vec<ConversationRow> {
        if with_previews {
            self.previewed_as(user, rows, |_| {}).await
        } else {
            rows.into_iter().map(conversation_row).collect()
        }
    }

    /// The users whose messages do not count in these spans. They do if the user's mailbox does not answer.
    async fn blocked(&self, user: UserId, spans: &[UnreadSpan]) -> Vec<UserId> {
        if self.routes.level() < LEVEL || spans.iter().all(|span| span.unread == 0 || span.conversation.is_direct()) {
            return Vec::new();
        }
        let read = BlocksRead { user, after: None, limit: UNCOUNTED_USERS_MAX as u32 };
        self.ask(Key::User(user), read).await.map(|page| page.users).unwrap_or_default()
    }

    async fn previewed_as(&self, user: UserId, rows: Vec<InboxRow>, change: fn(&mut Event)) -> Vec<ConversationRow> {
        let spans: Vec<_> = rows.iter().filter(|row| row.left_seq.is_none()).map(UnreadSpan::of).collect();
        let blocked = self.briefly().blocked(user, &spans).await;
        let request = |spans| call::list::Previews { user, spans, blocked: blocked.clone() };
        let mut found = self.briefly().previews(&spans, request).await;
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
        let found =
            self.briefly().previews(&spans, |spans| call::list::Previews { user, spans, blocked: Vec::new() }).await;
        let is_hidden = |row: &&InboxRow| {
            found.get(&row.conversation).is_some_and(|it| {
                it.fields.get().is_some_and(|fields| fields.hidden_until_message)
                    && (row.last_message_no.get() == 0 || row.unread() == 0 && it.last_message.is_none())
            })
        };
        rows.iter().filter(is_hidden).map(|it| it.conversation).collect()
    }

    /// A page's `unread_total` and `badge`. `by_rows` is the total of the inbox rows, which also counts messages that are gone. It
    /// stands unless the page `is_whole`, and the messages are counted in time.
    pub async fn totals(&self, user: UserId, by_rows: u64, is_whole: bool, with_badge: bool) -> (u64, Option<u64>) {
        let counted = match by_rows {
            _ if !is_whole => None,
            0 => Some((Some(0), 0)),
            _ => self.briefly().count(user, self.routes.level() >= LEVEL).await.ok(),
        };
        let (total, badge) = counted.unzip();
        (total.flatten().unwrap_or(by_rows), badge.filter(|_| with_badge))
    }

    pub(super) async fn badge(&self, user: UserId) -> Result<u64, Failure> {
        Ok(self.count(user, false).await?.1)
    }

    /// All unread messages, if they are asked for and not in too many conversations, and the badge.
    async fn count(&self, user: UserId, with_rest: bool) -> Result<(Option<u64>, u64), Failure> {
        let UnreadSpans { spans, further, blocked } =
            self.ask(Key::User(user), call::list::Unread { user, with_rest }).await?;
        let found = self.previews(&spans, |spans| call::list::Counts { user, spans, blocked: blocked.clone() }).await;
        let counts = spans.iter().map(|span| span.count(found.get(&span.conversation)));
        let (total, badge) = counts.fold((0, further), |sums, counts| (sums.0 + counts.0, sums.1 + counts.1));
        Ok(((with_rest && spans.len() < LIST_ITEMS_MAX).then_some(total), badge))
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
    let PreviewFields { title, hidden_until_message, picture_from_app, encrypted, encryption, encryption_on } =
        fields.value();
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
