//! How the back end writes an answer. Routers pass its request on unchanged.

use serde::{Deserialize, Serialize};
use tertulia_shard_map::{EventId, Seq, UserId};

use crate::{
    checks::{check_bytes, check_text},
    content::{answer_temp_id, check_after, check_parts},
    errors::ErrorReply,
    limits::{CONTENT_BYTES, TEMP_ID_BYTES},
};

/// More of an answer's message. `text` and `parts` may repeat what was sent, but not change it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub struct AnswerWrite {
    pub question_id: EventId,
    /// As in the message's `answer`.
    #[cfg_attr(feature = "openapi", schema(maximum = 65_535))]
    pub index: u16,
    /// As in the message's `answer`.
    #[cfg_attr(feature = "openapi", schema(maximum = 65_535))]
    pub after: Option<u16>,
    /// As in the message's `answer`.
    pub asked_at_ms: i64,
    /// The first message of the thread that the message will reply in.
    pub thread: Option<EventId>,
    /// A random id of this run of the model: 1 to 64 bytes.
    pub writer: String,
    /// True until a request of this writer has succeeded. After a failover, running writers go before new ones.
    pub claim: bool,
    /// The number of Unicode code points before `text`.
    pub offset: u32,
    pub text: String,
    /// The number of Unicode code points before `parts`.
    pub parts_offset: u32,
    pub parts: String,
    /// With it, the sender writes one answer at a time for each asker and thread.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub turn: Option<AnswerTurn>,
}

/// Orders an answer among the others for the same person.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub struct AnswerTurn {
    /// The question's sender.
    pub asker_id: UserId,
    /// Whether the answer gives way to a claim with a later `asked_at_ms`.
    pub yields: bool,
    /// How far the writer has read the log. The claim is `outdated` if the asker or the sender may have written since.
    pub read_seq: Option<Seq>,
}

/// What a writer must do next: go on, commit what it has as `stopped`, or leave the message to another writer.
///
/// Only a writer with `turn` gets the last three. After `busy` it claims again later, and after `outdated` it reads the log
/// first. `replaced` is like `stopping`, but the asker has written again.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "snake_case")]
pub enum WriterState {
    Writing,
    Stopping,
    Taken,
    Busy,
    Outdated,
    Replaced,
}

impl AnswerWrite {
    pub fn temp_id(&self) -> String {
        answer_temp_id(self.question_id, self.index)
    }

    pub fn validate(&self) -> Result<(), ErrorReply> {
        check_text("writer", &self.writer, TEMP_ID_BYTES)?;
        check_after("after", self.after, self.index)?;
        if !self.text.is_empty() {
            check_bytes("text", &self.text, CONTENT_BYTES)?;
        }
        if self.parts.is_empty() { Ok(()) } else { check_parts(&self.parts) }
    }
}
