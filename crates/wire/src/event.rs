//! Events as they are stored and passed between processes. A node hashes, stores and relays a message's bytes; it
//! decodes them only for search, and for mentions in large groups. Routers turn events into the client's view.

mod body;

use bytes::Bytes;
use serde::{Deserialize, Serialize, Serializer, ser::SerializeStruct};
use tertulia_shard_map::{ConversationId, EventId, MessageNo, Seq, UserId};

pub use self::body::*;
use crate::timer::Timer;

/// What an event is. Its number is stored and sent, and never changes its meaning.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(from = "u8", into = "u8")]
pub enum EventKind {
    Message,
    /// New content for an earlier message. Body: a [`MessageBody`].
    Edit,
    /// An earlier message and its edits lose their content. Body: empty.
    Delete,
    /// Body: a [`ReactionBody`].
    Reaction,
    /// A group begins. Body: a [`GroupBody`] with its name and first members.
    Created,
    /// Body: a [`GroupBody`] with the new name.
    Renamed,
    /// Users became members. Body: a [`GroupBody`] with them.
    Joined,
    /// Users are no longer members: this is the last event that they get. Body: a [`GroupBody`] with them.
    Left,
    /// Body: a [`GroupBody`] with the member and the new role.
    RoleChanged,
    /// A conversation's own fields changed. Body: a [`GroupBody`] with its settings as they are now.
    Updated,
    /// A kind from a later release. It has a position in the log, and is stored and delivered unchanged.
    Later(LaterKind),
}

/// The number of a kind that this release does not know.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub struct LaterKind(u8);

impl EventKind {
    /// The kinds that this release knows, numbered from 1.
    pub const ALL: [Self; 10] = [
        Self::Message,
        Self::Edit,
        Self::Delete,
        Self::Reaction,
        Self::Created,
        Self::Renamed,
        Self::Joined,
        Self::Left,
        Self::RoleChanged,
        Self::Updated,
    ];

    /// Whether only groups have this kind.
    pub const fn is_of_groups(self) -> bool {
        match self {
            Self::Created | Self::Renamed | Self::Joined | Self::Left | Self::RoleChanged => true,
            Self::Message | Self::Edit | Self::Delete | Self::Reaction | Self::Updated | Self::Later(_) => false,
        }
    }

    /// Whether it advances `message_no`, and so `unread`, unless it is silent.
    pub const fn counts_as_message(self) -> bool {
        matches!(self, Self::Message)
    }
}

impl From<EventKind> for u8 {
    fn from(kind: EventKind) -> u8 {
        match kind {
            EventKind::Message => 1,
            EventKind::Edit => 2,
            EventKind::Delete => 3,
            EventKind::Reaction => 4,
            EventKind::Created => 5,
            EventKind::Renamed => 6,
            EventKind::Joined => 7,
            EventKind::Left => 8,
            EventKind::RoleChanged => 9,
            EventKind::Updated => 10,
            EventKind::Later(LaterKind(number)) => number,
        }
    }
}

impl From<u8> for EventKind {
    fn from(number: u8) -> Self {
        Self::ALL.into_iter().find(|kind| u8::from(*kind) == number).unwrap_or(Self::Later(LaterKind(number)))
    }
}

/// One committed event of a conversation's log.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct EventRecord {
    pub id: EventId,
    pub conversation: ConversationId,
    pub seq: Seq,
    pub message_no: MessageNo,
    pub kind: EventKind,
    pub sender: UserId,
    /// The owner's clock at the commit, in milliseconds since 1970 (UTC). For display, never for order.
    pub created_at_ms: i64,
    pub temp_id: String,
    /// Its format depends on the kind. Empty if the content was deleted.
    pub body: Bytes,
    /// The message that an edit, a deletion or a reaction refers to; for a reply in a thread, the thread's first
    /// message.
    pub target: Option<Target>,
    /// The effects of later events on a message, as of the read, and rarely set fields. `None` if all are empty.
    pub since: Option<Box<Since>>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct Target {
    pub id: EventId,
    pub seq: Seq,
}

/// Changes to a message since it was sent. Its record's body is the newest content.
#[derive(Debug, Clone, Default, PartialEq, Eq, Deserialize)]
pub struct Since {
    pub edited_at_ms: Option<i64>,
    /// If set, the body is empty.
    pub deleted_at_ms: Option<i64>,
    /// In order of the emoji.
    pub reactions: Vec<ReactionCount>,
    /// For a thread's first message: its replies.
    #[serde(default)]
    pub replies: Option<Replies>,
    /// For a disappearing message and its edits.
    #[serde(default)]
    pub timer: Option<Timer>,
    /// For an event of any kind that the server made in its sender's name.
    #[serde(default)]
    pub on_behalf: bool,
    /// For a message that has taken no `message_no`.
    #[serde(default)]
    pub silent: bool,
    /// For an event whose sender had not seen all messages before it.
    #[serde(default)]
    pub keeps_unread: bool,
    /// For a poll whose counts are its result.
    #[serde(default)]
    pub poll: Option<PollState>,
}

/// Fields are positional between processes, so only those at the end can be left out.
impl Serialize for Since {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let Self { edited_at_ms, deleted_at_ms, reactions, replies, timer, on_behalf, silent, keeps_unread, poll } =
            self;
        let optional = [replies.is_some(), timer.is_some(), *on_behalf, *silent, *keeps_unread, poll.is_some()]
            .iter()
            .rposition(|is_set| *is_set)
            .map_or(0, |last| last + 1);
        let mut fields = serializer.serialize_struct("Since", 3 + optional)?;
        fields.serialize_field("edited_at_ms", edited_at_ms)?;
        fields.serialize_field("deleted_at_ms", deleted_at_ms)?;
        fields.serialize_field("reactions", reactions)?;
        if optional >= 1 {
            fields.serialize_field("replies", replies)?;
        }
        if optional >= 2 {
            fields.serialize_field("timer", timer)?;
        }
        if optional >= 3 {
            fields.serialize_field("on_behalf", on_behalf)?;
        }
        if optional >= 4 {
            fields.serialize_field("silent", silent)?;
        }
        if optional >= 5 {
            fields.serialize_field("keeps_unread", keeps_unread)?;
        }
        if optional >= 6 {
            fields.serialize_field("poll", poll)?;
        }
        fields.end()
    }
}

impl EventRecord {
    /// Whether a message has the body with which it was committed.
    pub fn is_as_sent(&self) -> bool {
        self.since.as_ref().is_none_or(|it| it.edited_at_ms.is_none() && it.deleted_at_ms.is_none())
    }

    pub fn timer(&self) -> Option<Timer> {
        self.since.as_ref()?.timer
    }

    pub fn is_on_behalf(&self) -> bool {
        self.since.as_ref().is_some_and(|it| it.on_behalf)
    }

    pub fn is_silent(&self) -> bool {
        self.since.as_ref().is_some_and(|it| it.silent)
    }

    pub fn keeps_unread(&self) -> bool {
        self.since.as_ref().is_some_and(|it| it.keeps_unread)
    }

    /// Whether this event marks the earlier ones as read by its sender.
    pub fn is_reading(&self) -> bool {
        !self.is_on_behalf() && !self.keeps_unread()
    }

    /// Whether it has advanced `message_no`, and so `unread`.
    pub fn counts_as_message(&self) -> bool {
        self.kind.counts_as_message() && !self.is_silent()
    }

    /// Whether it is the deletion of its conversation.
    pub fn ends_conversation(&self) -> bool {
        self.kind == EventKind::Left && decode_group(&self.body).is_ok_and(|body| body.deleted)
    }

    /// Whether this event edits a message before `first_seq`. A reader whose history starts there must not see its
    /// content.
    pub fn edits_before(&self, first_seq: Seq) -> bool {
        let kind = self.kind.behind_shadow().unwrap_or(self.kind);
        kind == EventKind::Edit && self.target.is_some_and(|message| message.seq < first_seq)
    }
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ReactionCount {
    pub emoji: String,
    pub count: u32,
    /// Whether the reader has reacted with this emoji.
    pub mine: bool,
}

/// The state of a poll whose votes the server counts. An option's votes are the count of its reaction.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct PollState {
    /// How many users have a vote.
    pub voters: u32,
    pub closed: bool,
    /// Whether an edit has voided votes.
    pub was_reset: bool,
}

impl PollState {
    pub const fn new(voters: u32, closed: bool, was_reset: bool) -> Self {
        Self { voters, closed, was_reset }
    }
}

/// A summary of a thread's replies, carried by its first message. Deleted replies are counted too.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Replies {
    pub count: u64,
    pub last_id: EventId,
    pub last_seq: Seq,
    pub last_sender_id: UserId,
    pub last_at_ms: i64,
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::Role;

    #[test]
    fn a_timer_round_trips_without_replies_and_adds_no_bytes_when_absent() {
        assert_eq!(rmp_serde::to_vec(&Since::default()).unwrap(), b"\x93\xc0\xc0\x90");
        let timer = Some(Timer { after_s: 5, from: crate::timer::TimerStart::Reading });
        let since = Since { timer, ..Since::default() };
        let sent = rmp_serde::to_vec(&since).unwrap();
        assert_eq!(sent, b"\x95\xc0\xc0\x90\xc0\x92\x05\xa7reading");
        assert_eq!(rmp_serde::from_slice::<Since>(&sent).unwrap(), since);
    }

    #[test]
    fn event_flags_are_encoded_last_and_trailing_unset_ones_are_omitted() {
        let unseen = Since { keeps_unread: true, ..Since::default() };
        assert_eq!(rmp_serde::to_vec(&unseen).unwrap(), b"\x98\xc0\xc0\x90\xc0\xc0\xc2\xc2\xc3");
        let silent = Since { silent: true, ..Since::default() };
        assert_eq!(rmp_serde::to_vec(&silent).unwrap(), b"\x97\xc0\xc0\x90\xc0\xc0\xc2\xc3");
        let (since, sent) = (Since { on_behalf: true, ..Since::default() }, b"\x96\xc0\xc0\x90\xc0\xc0\xc3");
        assert_eq!(rmp_serde::to_vec(&since).unwrap(), sent);
        assert_eq!(rmp_serde::from_slice::<Since>(sent).unwrap(), since);
    }

    #[test]
    fn the_number_of_a_kind_never_changes() {
        let numbers = EventKind::ALL.map(|kind| (u8::from(kind), kind));
        assert_eq!(
            numbers,
            [
                (1, EventKind::Message),
                (2, EventKind::Edit),
                (3, EventKind::Delete),
                (4, EventKind::Reaction),
                (5, EventKind::Created),
                (6, EventKind::Renamed),
                (7, EventKind::Joined),
                (8, EventKind::Left),
                (9, EventKind::RoleChanged),
                (10, EventKind::Updated),
            ]
        );
        assert!(numbers.into_iter().all(|(number, kind)| EventKind::from(number) == kind));
        assert_eq!([Role::Member, Role::Admin, Role::Owner].map(u8::from), [0, 1, 2]);
    }

    #[test]
    fn an_unknown_event_kind_round_trips_unchanged() {
        for number in (11..=u8::MAX).chain([0]) {
            let kind = EventKind::from(number);
            assert!(matches!(kind, EventKind::Later(_)) && !kind.counts_as_message());
            assert_eq!(rmp_serde::to_vec(&kind).unwrap(), rmp_serde::to_vec(&number).unwrap());
            assert_eq!(rmp_serde::from_slice::<EventKind>(&rmp_serde::to_vec(&kind).unwrap()).unwrap(), kind);
        }
    }
}
