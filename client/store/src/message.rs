//! One row of `messages`: an event, or an unsent command that will become one.

use rusqlite::{ErrorCode, OptionalExtension, Row, Transaction, named_params, types::FromSqlError};
use serde::{Deserialize, Serialize};
use tertulia_shard_map::{ConversationId, EventId, MessageNo, Seq, UserId};
use tertulia_wire::{
    Custom, ReactionChange,
    client::{
        ClientEventKind, Event, FileAttachment, ForwardedFrom, HasContent, MemberRole, Merged, MessageContent,
        Reactions, Replies, Timer,
    },
};

use crate::{
    StoreError,
    disappear::{set_timer, timer_of},
    sql::{Count, Id, count},
};

/// A message's local id. It is never reused, and has no meaning on other devices.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct MessageId(pub i64);

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum MessageStatus {
    /// In the outbox.
    Pending,
    /// The server has stored it durably.
    Sent,
    /// It has reached a device of another member.
    Delivered,
    /// Another member has read it.
    Read,
    /// The server refused it permanently.
    Failed,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum DecryptState {
    NotEncrypted,
    /// The message has just arrived, and decryption has not been tried yet.
    Waiting,
    Decrypted,
    /// The key is missing, but may still arrive.
    KeyMissing,
    /// It can never be decrypted.
    Failed,
}

/// A message's content.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Content {
    /// The text to show, decrypted if necessary.
    pub text: Option<String>,
    pub reply_to: Option<EventId>,
    pub attachments: Vec<FileAttachment>,
    pub mentions: Vec<UserId>,
    pub mentions_all: bool,
    pub forwarded_from: Option<ForwardedFrom>,
    /// The app's own JSON object. It is never encrypted.
    pub custom: Option<Custom>,
}

/// The current state of an event, or of an unsent command that will become one.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Message {
    pub id: MessageId,
    pub conversation: ConversationId,
    /// None while pending or failed.
    pub seq: Option<Seq>,
    pub event_id: Option<EventId>,
    pub kind: ClientEventKind,
    pub sender: UserId,
    pub temp_id: String,
    pub created_at_ms: i64,
    pub status: MessageStatus,
    pub content: Content,
    pub decrypt_state: DecryptState,
    pub edited_at_ms: Option<i64>,
    pub deleted_at_ms: Option<i64>,
    pub reactions: Vec<Reactions>,
    /// The message that an edit, a deletion or a reaction refers to.
    pub target_id: Option<EventId>,
    pub emoji: Option<String>,
    pub change: Option<ReactionChange>,
    /// The name of a group that was created or renamed.
    pub name: Option<String>,
    pub members: Vec<MemberRole>,
    /// Whether it already shows a change by the user that the server has not confirmed.
    pub is_changing: bool,
    /// Why it failed, or why it was not sent yet.
    pub error: Option<String>,
    /// For a reply in a thread: the thread's first message.
    pub thread: Option<EventId>,
    /// For a thread's first message: its replies.
    pub replies: Option<Replies>,
    /// For an update: the names of the changed fields.
    pub changed: Vec<String>,
    /// For a disappearing message. Once it has disappeared it has `deleted_at_ms`, and apps do not show it.
    pub timer: Option<Timer>,
    /// When it disappears from this device. None while its timer waits for the user to read it.
    pub disappears_at_ms: Option<i64>,
    /// The number of messages up to this event, for `if_last_message_no`. 0 while pending or failed.
    pub message_no: MessageNo,
    /// The app's back end sent it in its own name. No user can forge this.
    pub from_app: bool,
    /// It causes no notification, and is never unread.
    pub silent: bool,
    /// It is from before the user joined. If it is encrypted, no other member shares its key.
    pub before_joining: bool,
}

/// Rarely used fields, stored as JSON in the column `extra`.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct Extra {
    /// The content, except for the fields that have their own columns.
    #[serde(flatten)]
    pub content: MessageContent,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub reactions: Vec<Reactions>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub emoji: Option<String>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub change: Option<ReactionChange>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub name: Option<String>,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub members: Vec<MemberRole>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub thread: Option<EventId>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub replies: Option<Replies>,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub changed: Vec<String>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub merged: Option<Merged>,
    /// The server counts the votes of this poll, or of the poll that this reaction is to.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_counted_poll: bool,
}

impl Extra {
    pub fn of(event: &Event) -> Self {
        Self {
            reactions: event.reactions.clone(),
            emoji: event.emoji.clone(),
            change: event.change,
            name: event.name.clone(),
            members: event.members.clone(),
            thread: event.thread,
            replies: event.replies.as_deref().copied(),
            changed: event.changed.clone(),
            merged: event.merged.as_deref().copied(),
            is_counted_poll: event.poll.is_some(),
            ..Self::of_content(event)
        }
    }

    pub fn of_content(message: &impl HasContent) -> Self {
        let mut content = message.to_content();
        [content.content, content.ciphertext, content.nonce, content.tag, content.key_version, content.algorithm] =
            Default::default();
        content.reply_to = None;
        Self { content, ..Self::default() }
    }

    pub fn to_column(&self) -> Option<String> {
        (*self != Self::default()).then(|| serde_json::to_string(self).expect("plain data encodes"))
    }

    pub fn from_column(text: Option<&str>) -> rusqlite::Result<Self> {
        text.map_or_else(
            || Ok(Self::default()),
            |text| serde_json::from_str(text).map_err(|error| FromSqlError::other(error).into()),
        )
    }
}

pub const fn kind_column(kind: ClientEventKind) -> i64 {
    match kind {
        ClientEventKind::Message => 1,
        ClientEventKind::Edit => 2,
        ClientEventKind::Delete => 3,
        ClientEventKind::Reaction => 4,
        ClientEventKind::Created => 5,
        ClientEventKind::Renamed => 6,
        ClientEventKind::Joined => 7,
        ClientEventKind::Left => 8,
        ClientEventKind::RoleChanged => 9,
        ClientEventKind::Unknown => 10,
        ClientEventKind::Updated => 11,
    }
}

pub fn kind_of(column: i64) -> rusqlite::Result<ClientEventKind> {
    Ok(match column {
        1 => ClientEventKind::Message,
        2 => ClientEventKind::Edit,
        3 => ClientEventKind::Delete,
        4 => ClientEventKind::Reaction,
        5 => ClientEventKind::Created,
        6 => ClientEventKind::Renamed,
        7 => ClientEventKind::Joined,
        8 => ClientEventKind::Left,
        9 => ClientEventKind::RoleChanged,
        10 => ClientEventKind::Unknown,
        11 => ClientEventKind::Updated,
        other => return Err(FromSqlError::OutOfRange(other).into()),
    })
}

impl DecryptState {
    pub const fn column(self) -> i64 {
        match self {
            Self::NotEncrypted => 0,
            Self::Waiting => 1,
            Self::Decrypted => 2,
            Self::KeyMissing => 3,
            Self::Failed => 4,
        }
    }

    pub fn from_column(column: i64) -> rusqlite::Result<Self> {
        Ok(match column {
            0 => Self::NotEncrypted,
            1 => Self::Waiting,
            2 => Self::Decrypted,
            3 => Self::KeyMissing,
            4 => Self::Failed,
            other => return Err(FromSqlError::OutOfRange(other).into()),
        })
    }
}

/// The stored status of a pending message. 2 means sent.
pub const PENDING: i64 = 1;
pub const FAILED: i64 = 3;

/// The columns that [`Message::read`] needs. The query must join `messages m`, `conversations c` and `outbox o`.
pub const COLUMNS: &str = "m.message_id, m.conversation_id, m.seq, m.event_id, m.kind, m.sender_id, m.temp_id, m.created_at_ms, \
    m.status, m.content, m.decrypt_state, m.reply_to, m.edited_at_ms, m.deleted_at_ms, m.target_id, m.extra, \
    c.others_delivered_seq, c.others_read_seq, c.kept ->> 'unreadable' AS unreadable, o.error, m.timer_s, \
    m.message_no, m.silent, coalesce(m.seq < c.newcomer_seq, 0) AS before_joining, \
    CASE WHEN m.timer_state IS NOT 1 THEN m.disappears_at_ms END AS disappears_at_ms";

impl Message {
    pub fn read(row: &Row<'_>) -> rusqlite::Result<Self> {
        let extra = Extra::from_column(row.get_ref("extra")?.as_str_or_null()?)?;
        let seq: Option<Count> = row.get("seq")?;
        let (delivered, read): (Option<Count>, Option<Count>) =
            (row.get("others_delivered_seq")?, row.get("others_read_seq")?);
        let reached = |mark: Option<Count>| seq.zip(mark).is_some_and(|(seq, mark)| seq.0 <= mark.0);
        let Id(sender) = row.get::<_, Id<UserId>>("sender_id")?;
        let unreadable = crate::unreadable::ranges_in(row.get_ref("unreadable")?.as_str_or_null()?);
        let is_plain =
            row.get::<_, i64>("decrypt_state")? == 0 && row.get::<_, Option<i64>>("deleted_at_ms")?.is_none();
        let is_unreadable =
            !is_plain && seq.is_some_and(|seq| unreadable.iter().any(|it| it.covers(sender, seq.into())));
        let status = match row.get("status")? {
            PENDING => MessageStatus::Pending,
            FAILED => MessageStatus::Failed,
            _ if reached(read) && !is_unreadable => MessageStatus::Read,
            _ if reached(delivered) => MessageStatus::Delivered,
            _ => MessageStatus::Sent,
        };
        let id = |column| row.get::<_, Option<Id<EventId>>>(column).map(|id| id.map(|Id(id)| id));
        let content = Content {
            text: row.get("content")?,
            reply_to: id("reply_to")?,
            attachments: extra.content.attachments,
            mentions: extra.content.mentions,
            mentions_all: extra.content.mentions_all,
            forwarded_from: extra.content.forwarded_from,
            custom: extra.content.custom,
        };
        Ok(Self {
            id: MessageId(row.get("message_id")?),
            conversation: row.get::<_, Id<ConversationId>>("conversation_id")?.0,
            seq: seq.map(Seq::from),
            event_id: id("event_id")?,
            kind: kind_of(row.get("kind")?)?,
            sender,
            temp_id: row.get("temp_id")?,
            created_at_ms: row.get("created_at_ms")?,
            status,
            content,
            decrypt_state: DecryptState::from_column(row.get("decrypt_state")?)?,
            edited_at_ms: row.get("edited_at_ms")?,
            deleted_at_ms: row.get("deleted_at_ms")?,
            reactions: extra.reactions,
            target_id: id("target_id")?,
            emoji: extra.emoji,
            change: extra.change,
            name: extra.name,
            members: extra.members,
            is_changing: false,
            error: row.get("error")?,
            thread: extra.thread,
            replies: extra.replies,
            changed: extra.changed,
            timer: row.get::<_, Option<i64>>("timer_s")?.map(timer_of),
            disappears_at_ms: row.get("disappears_at_ms")?,
            message_no: row.get::<_, Count>("message_no")?.into(),
            from_app: sender.to_u128() == 0,
            silent: row.get("silent")?,
            before_joining: row.get("before_joining")?,
        })
    }
}

/// The fields of a stored message that later events can change.
#[derive(Debug, Clone)]
pub struct Changing {
    pub message_id: i64,
    pub as_of: Seq,
    pub content: Option<String>,
    pub sealed: Sealed,
    pub decrypt_state: DecryptState,
    pub reply_to: Option<EventId>,
    pub edited_at_ms: Option<i64>,
    pub deleted_at_ms: Option<i64>,
    pub extra: Extra,
}

/// The fields of an encrypted message.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Sealed {
    pub ciphertext: Option<String>,
    pub nonce: Option<String>,
    pub tag: Option<String>,
    pub key_version: Option<String>,
    pub algorithm: Option<String>,
}

impl Sealed {
    pub fn of(event: &Event) -> Self {
        Self {
            ciphertext: event.ciphertext.clone(),
            nonce: event.nonce.clone(),
            tag: event.tag.clone(),
            key_version: event.key_version.clone(),
            algorithm: event.algorithm.clone(),
        }
    }
}

const CHANGING: &str = "SELECT message_id, as_of, content, ciphertext, nonce, tag, key_version, algorithm, decrypt_state, reply_to, \
    edited_at_ms, deleted_at_ms, extra FROM messages WHERE conversation_id = ?1 AND seq = ?2";

const CHANGED: &str = "UPDATE messages SET as_of = :as_of, content = :content, ciphertext = :ciphertext, nonce = :nonce, tag = :tag, \
    key_version = :key_version, algorithm = :algorithm, decrypt_state = :decrypt_state, reply_to = :reply_to, \
    edited_at_ms = :edited_at_ms, deleted_at_ms = :deleted_at_ms, extra = :extra WHERE message_id = :message_id";

impl Changing {
    pub fn find(
        transaction: &Transaction<'_>,
        conversation: ConversationId,
        seq: Seq,
    ) -> Result<Option<Self>, StoreError> {
        let mut statement = transaction.prepare_cached(CHANGING)?;
        let read = |row: &Row<'_>| {
            Ok(Self {
                message_id: row.get(0)?,
                as_of: row.get::<_, Count>(1)?.into(),
                content: row.get(2)?,
                sealed: Sealed {
                    ciphertext: row.get(3)?,
                    nonce: row.get(4)?,
                    tag: row.get(5)?,
                    key_version: row.get(6)?,
                    algorithm: row.get(7)?,
                },
                decrypt_state: DecryptState::from_column(row.get(8)?)?,
                reply_to: row.get::<_, Option<Id<EventId>>>(9)?.map(|Id(id)| id),
                edited_at_ms: row.get(10)?,
                deleted_at_ms: row.get(11)?,
                extra: Extra::from_column(row.get_ref(12)?.as_str_or_null()?)?,
            })
        };
        Ok(statement.query_row((Id(conversation), count(seq)), read).optional()?)
    }

    pub fn write(&self, transaction: &Transaction<'_>) -> Result<(), StoreError> {
        transaction.prepare_cached(CHANGED)?.execute(named_params! {
            ":as_of": count(self.as_of), ":content": self.content, ":ciphertext": self.sealed.ciphertext,
            ":nonce": self.sealed.nonce, ":tag": self.sealed.tag, ":key_version": self.sealed.key_version,
            ":algorithm": self.sealed.algorithm, ":decrypt_state": self.decrypt_state.column(),
            ":reply_to": self.reply_to.map(Id), ":edited_at_ms": self.edited_at_ms, ":deleted_at_ms": self.deleted_at_ms,
            ":extra": self.extra.to_column(), ":message_id": self.message_id,
        })?;
        Ok(())
    }
}

/// Stores an event from the server. If this device sent it, the pending row is updated and keeps its plaintext.
const PUT: &str = "INSERT INTO messages (conversation_id, seq, event_id, message_no, kind, sender_id, temp_id, created_at_ms, status, \
        as_of, content, ciphertext, nonce, tag, key_version, algorithm, decrypt_state, reply_to, edited_at_ms, deleted_at_ms, \
        target_id, target_seq, extra, silent) \
    VALUES (:conversation_id, :seq, :event_id, :message_no, :kind, :sender_id, :temp_id, :created_at_ms, 2, :as_of, :content, \
        :ciphertext, :nonce, :tag, :key_version, :algorithm, :decrypt_state, :reply_to, :edited_at_ms, :deleted_at_ms, \
        :target_id, :target_seq, :extra, :silent) \
    ON CONFLICT (conversation_id, temp_id, sender_id) DO UPDATE SET seq = excluded.seq, event_id = excluded.event_id, \
        message_no = excluded.message_no, created_at_ms = excluded.created_at_ms, status = 2, \
        as_of = max(as_of, excluded.as_of), \
        content = CASE WHEN excluded.deleted_at_ms IS NOT NULL THEN NULL \
                       WHEN excluded.ciphertext IS NOT NULL AND excluded.ciphertext IS ciphertext THEN content \
                       ELSE excluded.content END, \
        decrypt_state = CASE WHEN excluded.ciphertext IS NOT NULL AND excluded.ciphertext IS ciphertext THEN decrypt_state \
                             ELSE excluded.decrypt_state END, \
        ciphertext = excluded.ciphertext, nonce = excluded.nonce, tag = excluded.tag, key_version = excluded.key_version, \
        algorithm = excluded.algorithm, reply_to = excluded.reply_to, edited_at_ms = excluded.edited_at_ms, \
        deleted_at_ms = excluded.deleted_at_ms, target_id = excluded.target_id, target_seq = excluded.target_seq, \
        extra = excluded.extra \
    WHERE seq IS NULL OR as_of <= excluded.as_of";

pub fn put(transaction: &Transaction<'_>, event: &Event, as_of: Seq) -> Result<(), StoreError> {
    let extra = Extra::of(event);
    let decrypt_state = if event.ciphertext.is_some() { DecryptState::Waiting } else { DecryptState::NotEncrypted };
    let mut put = transaction.prepare_cached(PUT)?;
    let values = named_params! {
        ":conversation_id": Id(event.conversation_id), ":seq": count(event.seq), ":event_id": Id(event.id),
        ":message_no": count(event.message_no), ":kind": kind_column(event.kind), ":sender_id": Id(event.sender_id),
        ":temp_id": event.temp_id, ":created_at_ms": event.created_at_ms, ":as_of": count(as_of), ":content": event.content,
        ":ciphertext": event.ciphertext, ":nonce": event.nonce, ":tag": event.tag, ":key_version": event.key_version,
        ":algorithm": event.algorithm, ":decrypt_state": decrypt_state.column(), ":reply_to": event.reply_to.map(Id),
        ":edited_at_ms": event.edited_at_ms, ":deleted_at_ms": event.deleted_at_ms, ":target_id": event.message_id.map(Id),
        ":target_seq": event.message_seq.or(event.thread_seq).map(count), ":extra": extra.to_column(),
        ":silent": event.silent,
    };
    match put.execute(values) {
        // Another stored event has this `seq`. The server has lost that one, as after a restore from a backup.
        Err(rusqlite::Error::SqliteFailure(error, _)) if error.code == ErrorCode::ConstraintViolation => {
            transaction.execute(
                "DELETE FROM messages WHERE conversation_id = ?1 AND seq = ?2",
                (Id(event.conversation_id), count(event.seq)),
            )?;
            put.execute(values)?;
        }
        done => {
            done?;
        }
    }
    set_timer(transaction, event)
}
