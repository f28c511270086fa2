//! The feed's records, as the app's back end gets them. Pure.

use serde::{Deserialize, Serialize};
use tertulia_shard_map::{ConversationId, EventId, Seq, UserId};
use tertulia_wire::{
    Topic,
    client::{ClientEventKind, Event},
    cluster::{FeedEntry, FeedNote, Reader},
};
use utoipa::ToSchema;

#[derive(Serialize, ToSchema)]
pub struct FeedRecord {
    /// Skip a type that you do not know.
    #[serde(rename = "type")]
    #[schema(value_type = String, example = "message.created")]
    pub kind: RecordType,
    /// When it happened, in milliseconds since 1970.
    timestamp: i64,
    /// The team of the record's conversation or user, if there is one.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub team: Option<String>,
    data: FeedData,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum RecordType {
    #[serde(rename = "message.expired")]
    Expired,
    #[serde(rename = "conversation.trimmed")]
    Trimmed,
    #[serde(rename = "user.erased")]
    Erased,
    #[serde(rename = "user.merged")]
    Merged,
    /// A shadowed event. Its own type keeps a consumer from passing it on by mistake.
    #[serde(rename = "event.hidden")]
    Hidden,
    #[serde(untagged)]
    Event(Topic),
}

/// An event, unless the record's type has data of its own.
#[derive(Serialize, ToSchema)]
#[serde(untagged)]
pub enum FeedData {
    Event(Box<Event>),
    Expired(ExpiredMessage),
    /// The data of `conversation.trimmed`: the events up to `floor_seq` have expired.
    Trimmed {
        conversation_id: ConversationId,
        floor_seq: Seq,
    },
    /// The data of `user.erased`.
    Erased {
        pseudonym: String,
        started_at_ms: i64,
    },
    /// The data of `user.merged`.
    Merged {
        user_id: UserId,
        into: UserId,
        started_at_ms: i64,
    },
}

/// The data of `message.expired`: the message has lost its content.
#[derive(Serialize, ToSchema)]
// Otherwise an edit would match this schema too.
#[serde(deny_unknown_fields)]
pub struct ExpiredMessage {
    conversation_id: ConversationId,
    message_id: EventId,
    message_seq: Seq,
}

impl From<FeedEntry> for FeedRecord {
    fn from(entry: FeedEntry) -> Self {
        match entry {
            FeedEntry::Event(mut record) => {
                let kind = Topic::of(&record).map_or(RecordType::Hidden, RecordType::Event);
                record.reveal(Reader::App);
                // Restore the kind of an emptied reaction, which clients ignore: to a consumer it means that its
                // sender's reactions were removed.
                let event = Event { kind: ClientEventKind::from(record.kind), ..Event::of_record(&record).0 };
                Self { kind, timestamp: record.created_at_ms, team: None, data: FeedData::Event(Box::new(event)) }
            }
            FeedEntry::Note { at_ms, note } => {
                let (kind, data) = of_note(note);
                Self { kind, timestamp: at_ms, team: None, data }
            }
        }
    }
}

fn of_note(note: FeedNote) -> (RecordType, FeedData) {
    match note {
        FeedNote::Expired { conversation: conversation_id, message: message_id, seq: message_seq } => {
            (RecordType::Expired, FeedData::Expired(ExpiredMessage { conversation_id, message_id, message_seq }))
        }
        FeedNote::Trimmed { conversation, floor } => {
            (RecordType::Trimmed, FeedData::Trimmed { conversation_id: conversation, floor_seq: floor })
        }
        FeedNote::Erased { user, started_at_ms } => {
            (RecordType::Erased, FeedData::Erased { pseudonym: user.pseudonym(), started_at_ms })
        }
        FeedNote::Merged { user, into, started_at_ms } => {
            (RecordType::Merged, FeedData::Merged { user_id: user, into, started_at_ms })
        }
    }
}
