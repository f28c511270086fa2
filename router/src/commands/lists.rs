//! Previews, the badge, who reacted and who is online (ADR 43).
//!
//! The first owner of a command must answer. The further ones get one call each, and are left out if they do not.

use std::{
    collections::{BTreeMap, HashMap},
    time::Duration,
};

use futures_util::{StreamExt, future::OptionFuture, stream};
use tertulia_cluster_client::{HoldReason, Key, Verdict};
use tertulia_shard_map::{ConversationId, NodeId, UserId, with_missing_texts};
use tertulia_wire::{
    client::{Badge, ConversationPreview, ConversationRow, ErrorReply, OnlineMembers, ReactionsQuery, Reply, SyncPage},
    cluster::{
        APP_RULES, Answer, Call, ConversationRead, ConversationView, FramedReply, GroupSize, InboxRow, LIST_ITEMS_MAX,
        ListAnswer, ListCall, MembersRead, PreviewRecord, ReactionsRead, Reader, Refusal, SyncRead, UnreadSpan,
    },
    limits::{HISTORY_PAGE_BYTES, MEMBERS_PAGE_MAX},
};
use tokio::time::Instant;

use super::{
    Asked, Caller, Failure, Outcome, Planned, Query, Work,
    reply::{conversation_row, shown, sync_page},
    steps::{OTHER_ANSWER, Steps},
};

const OWNERS_AT_ONCE: usize = 16;
/// How long a reply waits for the further owners.
const OWNERS_WITHIN: Duration = Duration::from_millis(2500);

#[derive(Debug, Clone, PartialEq, Eq)]
pub enum ListWork {
    /// With previews.
    Sync(SyncRead),
    Badge(UserId),
    Reactions(ReactionsRead),
    Online(ConversationId),
}

impl ListWork {
    pub(super) fn reactions(caller: &Caller, command: ReactionsQuery) -> Result<Self, ErrorReply> {
        let page = command.validate()?;
        let ReactionsQuery { conversation_id: conversation, message_id: message, emoji, .. } = command;
        let reader = caller.reader();
        Ok(Self::Reactions(ReactionsRead {
            conversation,
            reader,
            message,
            emoji,
            after: page.after,
            limit: page.limit,
        }))
    }

    pub(super) fn planned(self, caller: &Caller) -> Planned {
        let work = Work::List { reader: caller.reader(), work: Box::new(self) };
        Planned::Query(Query { work, asked: Asked::Relayed })
    }

    pub const fn command(&self) -> &'static str {
        match self {
            Self::Sync(_) => "sync",
            Self::Badge(_) => "badge:get",
            Self::Reactions(_) => "reaction:list",
            Self::Online(_) => "conversation:online",
        }
    }
}

impl Steps<'_> {
    pub(super) async fn list(&self, reader: Reader, work: &ListWork) -> Outcome {
        let reply = match work {
            ListWork::Sync(read) => self.sync(read).await,
            ListWork::Badge(user) => self.badge(*user).await.map(|count| Reply::Badge(Badge { count })),
            ListWork::Reactions(read) => self.reactions(read).await,
            ListWork::Online(conversation) => self.online(reader, *conversation).await,
        };
        reply.map_or_else(Outcome::Failed, |reply| Outcome::Answered(Answer::Relay(FramedReply(Box::new(reply)))))
    }

    async fn sync(&self, read: &SyncRead) -> Result<Reply, Failure> {
        let Answer::Sync(mut page) = self.ask(Key::User(read.user), &Call::Sync(read.clone())).await? else {
            return Err(OTHER_ANSWER);
        };
        let badge = OptionFuture::from((!page.has_more).then(|| self.badge_of_page(read.user)));
        let (conversations, badge) = tokio::join!(self.previewed(read.user, std::mem::take(&mut page.rows)), badge);
        Ok(Reply::SyncPage(SyncPage { conversations, badge: badge.flatten(), ..sync_page(page) }))
    }

    /// The rows, with the previews that can be had now.
    pub async fn previewed(&self, user: UserId, rows: Vec<InboxRow>) -> Vec<ConversationRow> {
        let spans: Vec<_> = rows.iter().filter(|row| row.left_seq.is_none()).map(UnreadSpan::of).collect();
        let mut found = self.previews(&spans, |spans| ListCall::Previews { user, spans }).await;
        let mut rows: Vec<ConversationRow> = rows.into_iter().map(conversation_row).collect();
        let (mut room, mut missing) = (HISTORY_PAGE_BYTES, Vec::new());
        for row in &mut rows {
            let Some(preview) = found.remove(&row.conversation_id).map(|it| preview(it, user)) else { continue };
            let (bytes, lacking) = measure(&preview);
            if let Some(left) = room.checked_sub(bytes) {
                (room, row.preview) = (left, Some(Box::new(preview)));
                missing.extend(lacking);
            }
        }
        // A user id whose text cannot be fetched would fail the whole reply.
        if !missing.is_empty() && self.routes.fetch_texts(&missing, self.trace).await.is_err() {
            for row in &mut rows {
                row.preview.take_if(|preview| !measure(preview).1.is_empty());
            }
        }
        rows
    }

    /// The badge, unless a page would have to wait for it.
    pub async fn badge_of_page(&self, user: UserId) -> Option<u64> {
        if self.routes.level() < APP_RULES {
            return None;
        }
        Steps { deadline: self.soon(), ..*self }.badge(user).await.ok()
    }

    async fn badge(&self, user: UserId) -> Result<u64, Failure> {
        let ListAnswer::Unread { spans, further } = self.ask_list(Key::User(user), ListCall::Unread { user }).await?
        else {
            return Err(OTHER_ANSWER);
        };
        let found = self.previews(&spans, |spans| ListCall::Counts { user, spans }).await;
        let count = |span: &UnreadSpan| found.get(&span.conversation).map_or(span.unread, |it| it.unread_visible);
        Ok(further + spans.iter().map(count).sum::<u64>())
    }

    async fn previews(
        &self,
        spans: &[UnreadSpan],
        call: impl Fn(Vec<UnreadSpan>) -> ListCall,
    ) -> HashMap<ConversationId, PreviewRecord> {
        let mut all = HashMap::new();
        for answer in self.ask_owners(spans, |span| Key::Conversation(span.conversation), call).await {
            if let ListAnswer::Previews(found) = answer {
                all.extend(found.into_iter().map(|it| (it.conversation, it)));
            }
        }
        all
    }

    async fn reactions(&self, read: &ReactionsRead) -> Result<Reply, Failure> {
        match self.ask_list(Key::Conversation(read.conversation), ListCall::Reactions(read.clone())).await? {
            ListAnswer::Reactions(page) => Ok(Reply::ReactionPage(page)),
            _ => Err(OTHER_ANSWER),
        }
    }

    async fn online(&self, reader: Reader, conversation: ConversationId) -> Result<Reply, Failure> {
        let (key, read) = (Key::Conversation(conversation), ConversationRead { conversation, reader });
        let Answer::Conversation(record) = self.ask(key, &Call::Conversation(read)).await? else {
            return Err(OTHER_ANSWER);
        };
        if matches!(record.view, ConversationView::Group { size: GroupSize::Large, .. }) {
            return Err(Failure::Refused(Refusal::NotAllowed("a large group does not show who is online".into())));
        }
        if self.routes.level() < APP_RULES {
            return Err(Failure::Hold(HoldReason::Level));
        }
        let mut members: Vec<UserId> = Vec::new();
        let is_hidden = reader != Reader::App && record.settings.get().is_some_and(|it| it.closed);
        while !is_hidden && members.len() < LIST_ITEMS_MAX {
            let read = MembersRead { conversation, reader, after: members.last().copied(), limit: MEMBERS_PAGE_MAX };
            let Answer::Members(page) = self.ask(key, &Call::Members(read)).await? else { return Err(OTHER_ANSWER) };
            members.extend(page.members.iter().map(|member| member.user));
            if !page.has_more {
                break;
            }
        }
        let mut user_ids = Vec::new();
        for answer in self.ask_owners(&members, Key::User, |users| ListCall::Online { reader, users }).await {
            if let ListAnswer::Online(users) = answer {
                user_ids.extend(users);
            }
        }
        user_ids.sort_unstable();
        Ok(Reply::Online(OnlineMembers { conversation_id: conversation, user_ids }))
    }

    async fn ask_list(&self, key: Key, call: ListCall) -> Result<ListAnswer, Failure> {
        match self.ask(key, &Call::List(Box::new(call))).await? {
            Answer::List(answer) => Ok(*answer),
            _ => Err(OTHER_ANSWER),
        }
    }

    /// Calls each connected node once, with the items whose slots it owns.
    async fn ask_owners<T: Copy>(
        &self,
        items: &[T],
        key: fn(T) -> Key,
        call: impl Fn(Vec<T>) -> ListCall,
    ) -> Vec<ListAnswer> {
        let mut by_node: BTreeMap<NodeId, Vec<T>> = BTreeMap::new();
        for item in items.iter().take(LIST_ITEMS_MAX) {
            if let Ok(target) = self.routes.target(key(*item)) {
                by_node.entry(target.attachment.node).or_default().push(*item);
            }
        }
        let (deadline, mut calls) = (self.soon(), Vec::new());
        for items in by_node.into_values() {
            let (key, call) = (key(items[0]), Call::List(Box::new(call(items))));
            calls.push(self.routes.attempt(key, move |_| call, deadline, self.trace));
        }
        let (mut calls, mut answers) = (stream::iter(calls).buffer_unordered(OWNERS_AT_ONCE), Vec::new());
        while let Some((verdict, _)) = calls.next().await {
            if let Verdict::Answered(Answer::List(answer)) = verdict {
                answers.push(*answer);
            }
        }
        answers
    }

    fn soon(&self) -> Instant {
        self.deadline.min(Instant::now() + OWNERS_WITHIN)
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
    } = record;
    let last_message = last_message.map(|mut message| {
        message.reveal(Reader::Member(user));
        shown(&message)
    });
    ConversationPreview { last_message, r#type, picture_url, key, closed, unread_visible, unread_mentions }
}

/// A preview's size in JSON, and the users in it whose texts this router lacks.
fn measure(preview: &ConversationPreview) -> (usize, Vec<UserId>) {
    with_missing_texts(|| serde_json::to_vec(preview).map_or(usize::MAX, |json| json.len()))
}
