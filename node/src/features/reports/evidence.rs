//! Gathers a new report's evidence from the owners of the conversation and of the reported user.
//!
//! Everything is read with the reporter's rights, so a report reveals nothing that its reporter could not read.

use tertulia_shard_map::{ConversationId, DirectPair, EventId, Seq, UserId};
use tertulia_wire::{
    EventKind, EventRecord, MessageBody, Open,
    client::{CreateReport, ReportTarget},
    cluster::{
        Action, Append, ConversationRead, ConversationView, HistoryRange, HistoryRead, Reader, Refusal, ThreadRead,
        call::Request,
    },
    decode_message, encode_message,
    franking::{Context, Disclosure, Franking},
    reports::{Evidence, Particulars, ReportKind},
};

use crate::{cluster::peers::Peers, store::NewReport};

/// Messages kept on each side of a reported one.
const BEFORE: usize = 5;
const AFTER: usize = 2;
/// How many of the newest messages are kept for a report that names no single message.
const LATEST: usize = 10;
/// How many events are read to find the context messages, because not every event is a message.
const EVENTS_READ: u32 = 40;
/// The size limit for each run of context messages. The nearest ones are kept.
const CONTEXT_BYTES: usize = 32 * 1024;

/// Returns the report, and the conversation that its evidence is from. A former member may report what it read as a member.
pub async fn of_report(
    peers: &Peers,
    reporter: UserId,
    target: ReportTarget,
    command: CreateReport,
) -> Result<(NewReport, Option<ConversationId>), Refusal> {
    let log = |conversation| Log::of(peers, conversation, reporter, Reader::Mailbox);
    let mut particulars = Particulars::default();
    let mut verified = true;
    let (kind, subject, conversation, messages) = match target {
        ReportTarget::Message { conversation, message } => {
            let log = log(conversation).await?;
            let message = log.message(message).await?;
            let before = log.nearest(HistoryRange::Before(message.seq), BEFORE).await?;
            let after = log.nearest(HistoryRange::After(message.seq), AFTER).await?;
            verified = is_readable(&message.body);
            if !verified && let Some(disclosure) = command.disclosure {
                let franking = check(&disclosure, &message);
                verified = franking == Franking::Verified;
                (particulars.disclosure, particulars.franking) = (Some(*disclosure), Some(franking));
            }
            (ReportKind::Message, Some(message.sender), Some(conversation), [before, vec![message], after].concat())
        }
        ReportTarget::User { user, conversation: named } => {
            let conversation = named.unwrap_or_else(|| DirectPair::new(reporter, user).conversation_id());
            let found = match log(conversation).await?.nearest(HistoryRange::Latest, LATEST).await {
                Err(Refusal::NotFound) if named.is_none() => None,
                found => Some(found?),
            };
            (ReportKind::User, Some(user), found.is_some().then_some(conversation), found.unwrap_or_default())
        }
        ReportTarget::Conversation(conversation) => {
            let log = log(conversation).await?;
            let peer = log.describe(reporter, &mut particulars).await?;
            let messages = log.nearest(HistoryRange::Latest, LATEST).await?;
            (ReportKind::Conversation, peer, Some(conversation), messages)
        }
    };
    if subject == Some(reporter) {
        return Err(Refusal::Invalid("users cannot report themselves or their own messages".into()));
    }
    // An id without a profile is taken too, because a refusal would reveal who has an account.
    if let Some(user) = subject
        && let Some(profile) = peers.profile(user).await?
    {
        (particulars.user_name, particulars.user_avatar_url) = (profile.name, profile.avatar_url);
    }
    let report = NewReport {
        kind,
        subject,
        message: command.message_id,
        reason: command.reason.as_str().to_owned(),
        verified,
        comment: command.comment.filter(|comment| !comment.is_empty()),
        evidence: Evidence { messages, particulars: Open::new(particulars) },
    };
    Ok((report, conversation))
}

/// Builds the report for a held message. Non-members are refused, so that they cannot fill the moderation queue. Other
/// permissions are checked on release.
pub async fn of_held(peers: &Peers, append: Append, rule: String) -> Result<NewReport, Refusal> {
    let (Action::Message { body } | Action::Edit { body, .. }) = &append.action else {
        return Err(Refusal::Invalid("only messages and edits can be held".into()));
    };
    let (sender, verified) = (append.sender, is_readable(body));
    let log = Log::of(peers, append.conversation, sender, Reader::Member).await?;
    let messages = match log.nearest(HistoryRange::Latest, BEFORE).await {
        // The held message would be the first of a new direct conversation.
        Err(Refusal::NotFound) if append.direct_peer.is_some() => Vec::new(),
        found => found?,
    };
    let (user_name, user_avatar_url) = peers.profile(sender).await?.map_or((None, None), |it| (it.name, it.avatar_url));
    // Clear the origin, so that the sender's own session also gets the push when the message is released.
    let held = Some(Append { origin: None, ..append });
    let particulars = Open::new(Particulars { user_name, user_avatar_url, held, ..Particulars::default() });
    Ok(NewReport {
        kind: ReportKind::Held,
        subject: Some(sender),
        message: None,
        reason: rule,
        verified,
        comment: None,
        evidence: Evidence { messages, particulars },
    })
}

/// Whether the server itself can show what a body says: it is neither deleted nor encrypted.
fn is_readable(body: &[u8]) -> bool {
    decode_message(body).is_ok_and(|body| body.encrypted.is_none())
}

/// Verifies the disclosed plain text against the encrypted message's commitment. A deleted message no longer has one.
fn check(disclosure: &Disclosure, message: &EventRecord) -> Franking {
    let context = Context { conversation: message.conversation, sender: message.sender };
    let stored = decode_message(&message.body).ok().and_then(|body| body.encrypted);
    stored.map_or(Franking::Uncommitted, |stored| disclosure.verify(context, &stored))
}

/// A conversation, as one reader sees it.
struct Log<'a> {
    peers: &'a Peers,
    conversation: ConversationId,
    reader: Reader,
}

impl<'a> Log<'a> {
    /// Reads as a viewer if the conversation is a room that admits the user, and as `otherwise(user)` if not.
    async fn of(
        peers: &'a Peers,
        conversation: ConversationId,
        user: UserId,
        otherwise: fn(UserId) -> Reader,
    ) -> Result<Self, Refusal> {
        Ok(Self { peers, conversation, reader: peers.viewer(conversation, user).await?.unwrap_or(otherwise(user)) })
    }

    async fn ask<R: Request>(&self, request: R) -> Result<R::Reply, Refusal> {
        self.peers.ask_owner(|map| map.slot_of_conversation(self.conversation), request).await
    }

    const fn read(&self, range: HistoryRange, limit: u32) -> HistoryRead {
        HistoryRead { conversation: self.conversation, reader: self.reader, range, limit }
    }

    /// Fetches one message by reading its thread, whose page always starts with the message itself.
    async fn message(&self, message: EventId) -> Result<EventRecord, Refusal> {
        let history = self.read(HistoryRange::After(Seq::ZERO), 1);
        let page = self.ask(ThreadRead { history, message }).await?;
        page.events.into_iter().find(|it| it.id == message).map(without_responses).ok_or(Refusal::NotFound)
    }

    async fn nearest(&self, range: HistoryRange, count: usize) -> Result<Vec<EventRecord>, Refusal> {
        Ok(nearest(self.ask(self.read(range, EVENTS_READ)).await?.events, range, count))
    }

    /// Notes a group's name and description. For a direct conversation it returns the other user.
    async fn describe(&self, reporter: UserId, particulars: &mut Particulars) -> Result<Option<UserId>, Refusal> {
        let read = ConversationRead { conversation: self.conversation, reader: self.reader };
        let record = self.ask(read).await?;
        Ok(match record.view {
            ConversationView::Direct { pair, .. } => {
                // After an account merge, the reporter may not be one of the original two users.
                let after_merge = record.settings.value().continued_in.and_then(|it| it.peer_of(reporter));
                after_merge.or(Some(if pair.lo() == reporter { pair.hi() } else { pair.lo() }))
            }
            ConversationView::Group { name, .. } => {
                particulars.group_name = Some(name);
                particulars.group_description = Some(record.settings.value().description).filter(|it| !it.is_empty());
                None
            }
        })
    }
}

/// The messages of a page that are nearest to where it was read from, in order.
fn nearest(mut events: Vec<EventRecord>, range: HistoryRange, count: usize) -> Vec<EventRecord> {
    events.retain(|it| it.kind == EventKind::Message && !it.body.is_empty());
    if !matches!(range, HistoryRange::After(_)) {
        events.reverse();
    }
    let mut bytes = 0;
    let fits = |it: &EventRecord| {
        bytes += it.body.len();
        bytes <= CONTEXT_BYTES
    };
    let mut kept: Vec<_> =
        events.into_iter().take(count).map(without_parts).take_while(fits).map(without_responses).collect();
    kept.sort_by_key(|it| it.seq);
    kept
}

/// One answer's parts could take all the room for context. Only a message that is itself reported keeps them.
fn without_parts(mut message: EventRecord) -> EventRecord {
    if let Some(body) = decode_message(&message.body).ok().filter(|it| it.parts.is_some()) {
        message.body = encode_message(&MessageBody { parts: None, ..body });
    }
    message
}

/// Strips reactions and replies: they are other users' data, which an erasure would not find in the evidence.
fn without_responses(mut message: EventRecord) -> EventRecord {
    if let Some(since) = &mut message.since {
        (since.reactions, since.replies) = (Vec::new(), None);
    }
    message
}

#[cfg(test)]
mod tests {
    use tertulia_shard_map::MessageNo;

    use super::*;

    fn event(seq: u64, kind: EventKind, bytes: usize) -> EventRecord {
        EventRecord {
            id: EventId::from_u128(seq.into()),
            conversation: ConversationId::from_u128(1),
            seq: Seq::new(seq),
            message_no: MessageNo::new(seq),
            kind,
            sender: UserId::from_u128(2),
            created_at_ms: 0,
            temp_id: seq.to_string(),
            body: vec![1; bytes].into(),
            target: None,
            since: None,
        }
    }

    #[test]
    fn report_context_is_the_nearest_messages_within_the_count_and_byte_limits() {
        let seqs = |sizes: [usize; 5], range, count| -> Vec<u64> {
            let mut page: Vec<_> = (1..).zip(sizes).map(|(seq, bytes)| event(seq, EventKind::Message, bytes)).collect();
            page.push(event(6, EventKind::Reaction, 1));
            nearest(page, range, count).iter().map(|it| it.seq.get()).collect()
        };
        assert_eq!(seqs([1, 1, 1, 0, 1], HistoryRange::Latest, 3), [2, 3, 5]);
        assert_eq!(seqs([1, 1, 1, 0, 1], HistoryRange::After(Seq::ZERO), 2), [1, 2]);
        assert_eq!(seqs([1, 1, 1, CONTEXT_BYTES - 1, 1], HistoryRange::Latest, 5), [4, 5]);
    }
}
