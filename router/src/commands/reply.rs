//! Turns the cluster's answers into client replies.

use tertulia_shard_map::{ConversationId, UserId};
use tertulia_wire::{
    EventRecord,
    client::{
        ConversationInfo, ConversationKind, ConversationRow, Event, HistoryPage, Marked, Member, MemberPage,
        PresenceList, PresenceState, Profile, ProfileFields, Reply, StreamList, SyncPage,
    },
    cluster::{
        CallReply, ConversationRecord, ConversationView, GroupSize, HistoryEvents, InboxRow, MemberRecord, MembersPage,
        Presence, ProfileRecord, RowFields, SyncRows,
    },
};

use super::{Outcome, refusal::unexpected};

/// The details of a request that are needed to build its reply.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum ReplyContext {
    Mark(ConversationId),
    /// The outcome has the whole reply, which may be megabytes long if `is_large`.
    Read {
        is_large: bool,
    },
    ScheduleChange,
    OwnProfile,
    Presence(Vec<UserId>),
    NoPresence,
    WatchRoom,
    /// A signal, or a change to a stream.
    Live,
    Streams,
    Relayed,
    /// A finished reply that waits for the texts of its user ids.
    Texts(Box<Reply>),
    /// A relayed command whose reply is sent even if it ends its own session.
    SignOut,
}

impl ReplyContext {
    pub fn reply(self, outcome: Outcome) -> Reply {
        let answer = match outcome {
            Outcome::Answered(answer) => answer,
            failed @ Outcome::Failed(_) => return unexpected(failed),
        };
        match (self, answer) {
            (Self::Mark(conversation_id), CallReply::Mark(marked)) => {
                Reply::Marked(Marked { conversation_id, delivered_seq: marked.delivered, read_seq: marked.read })
            }
            (Self::NoPresence, CallReply::UnwatchPresence) => Reply::Ok,
            (Self::Live | Self::WatchRoom, CallReply::Live) => Reply::Ok,
            (Self::Streams, CallReply::Streams(streams) | CallReply::NamedStreams(streams)) => {
                Reply::Streams(StreamList { streams })
            }
            (Self::ScheduleChange, CallReply::ChangeSchedule) => Reply::Ok,
            (Self::OwnProfile, CallReply::SetProfile(record)) => {
                let owner = record.user;
                Reply::Profile(profile(record, owner))
            }
            (Self::Presence(users), CallReply::WatchPresence(known)) => Reply::Presence(presence_list(&users, &known)),
            (Self::Read { .. } | Self::Relayed | Self::SignOut, CallReply::Relay(reply)) => *reply.0,
            (Self::Texts(reply), CallReply::UserTexts(_)) => *reply,
            (_, answer) => unexpected(Outcome::Answered(answer)),
        }
    }
}

pub(super) fn conversation_info(
    conversation_id: ConversationId,
    reader: UserId,
    record: ConversationRecord,
) -> ConversationInfo {
    let (kind, peer_id, name) = match record.view {
        ConversationView::Direct { pair, .. } => {
            let peer = if pair.lo() == reader { pair.hi() } else { pair.lo() };
            // The app's back end may read a conversation without being a member, and then has no peer.
            let peer = pair.contains(reader).then_some(peer);
            (ConversationKind::Direct, peer.or_else(|| record.settings.get()?.continued_in?.peer_of(reader)), None)
        }
        ConversationView::Group { name, size } => (group_kind(size), None, Some(name)),
    };
    ConversationInfo {
        conversation_id,
        kind,
        peer_id,
        name,
        created_by: record.created_by,
        created_at_ms: record.created_at_ms,
        members: record.members,
        role: record.role.into(),
        last_seq: record.last_seq,
        settings: record.settings.get().cloned(),
    }
}

fn group_kind(size: GroupSize) -> ConversationKind {
    match size {
        GroupSize::Small => ConversationKind::Group,
        GroupSize::Large => ConversationKind::LargeGroup,
    }
}

pub(super) fn member_page(conversation_id: ConversationId, page: MembersPage) -> MemberPage {
    let member = |it: MemberRecord| Member {
        user_id: it.user,
        role: it.role.into(),
        joined_seq: it.joined_seq,
        delivered_seq: it.delivered_seq,
        read_seq: it.read_seq,
    };
    MemberPage { conversation_id, members: page.members.into_iter().map(member).collect(), has_more: page.has_more }
}

pub(super) fn sync_page(rows: SyncRows) -> SyncPage {
    SyncPage {
        conversations: rows.rows.into_iter().map(conversation_row).collect(),
        rev: rows.rev,
        has_more: rows.has_more,
        reset: rows.reset,
        unread_total: rows.unread_total,
        badge: None,
    }
}

/// A mailbox's row as clients see it.
pub fn conversation_row(row: InboxRow) -> ConversationRow {
    let kind = if row.peer.is_some() { ConversationKind::Direct } else { group_kind(row.size) };
    let RowFields {
        settings_seq,
        kept,
        deleted_seq,
        following,
        accepts: _,
        accepted: _,
        decides_mute: _,
        has_key: _,
        hides_presence: _,
        sent_on_behalf: _,
    } = row.fields.value();
    ConversationRow {
        unread: row.unread(),
        follows: following.is_some(),
        conversation_id: row.conversation,
        kind,
        peer_id: row.peer,
        name: row.name,
        joined_seq: row.joined_seq,
        left_seq: row.left_seq,
        deleted_seq,
        last_seq: row.last_seq,
        last_event_id: row.last_event_id,
        last_at_ms: row.last_at_ms,
        last_message_no: row.last_message_no,
        read_seq: row.read_seq,
        others_delivered_seq: row.others_delivered_seq,
        others_read_seq: row.others_read_seq,
        settings_seq,
        kept,
        preview: None,
    }
}

pub fn shown(record: &EventRecord) -> Event {
    let (event, unreadable) = Event::of_record(record);
    if let Some(error) = unreadable {
        tracing::warn!(conversation_id = %record.conversation, event = %event.id, %error, "failed to decode a stored event");
    }
    event
}

pub(super) fn history_page(conversation_id: ConversationId, read: &HistoryEvents) -> HistoryPage {
    let events = read.events.iter().map(shown).collect();
    HistoryPage { conversation_id, events, has_more: read.has_more, last_seq: read.last_seq }
}

/// A profile as `reader` sees it. Privacy settings are shown only to their own user.
pub fn profile(record: ProfileRecord, reader: UserId) -> Profile {
    if record.user != reader {
        return record.public();
    }
    let fields = record.fields.value();
    let who_adds_me = Some(fields.who_adds());
    let ProfileFields { former_ids, team, .. } = fields;
    Profile {
        shares_presence: Some(record.shares_presence),
        who_adds_me,
        former_ids,
        team: Some(team).filter(|team| !team.is_empty()),
        ..record.public()
    }
}

/// The presence of every requested user. One whom the owner has left out is not watched, and appears offline.
fn presence_list(users: &[UserId], known: &[Presence]) -> PresenceList {
    let state = |user: &UserId| {
        let found = known.iter().find(|it| it.user == *user);
        found.map_or(PresenceState { user_id: *user, online: false, last_seen_ms: None }, |it| presence_state(*it))
    };
    let unwatched = users.iter().copied().filter(|user| known.iter().all(|it| it.user != *user)).collect();
    PresenceList { users: users.iter().map(state).collect(), unwatched }
}

pub fn presence_state(presence: Presence) -> PresenceState {
    let Presence { user, online, last_seen_ms } = presence;
    PresenceState { user_id: user, online, last_seen_ms: last_seen_ms.filter(|_| !online) }
}
