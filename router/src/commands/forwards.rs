//! Checks that a user can still read the files that they forward.

use tertulia_shard_map::{ConversationId, Seq};
use tertulia_wire::{
    Attachment,
    client::{ErrorCode, ErrorReply},
    cluster::{Append, HistoryRange, HistoryRead, Reader, Refusal},
    decode_message,
};

use super::{Failure, Steps};
use crate::attachments::{files_of_others, source_of};

impl Steps<'_> {
    /// The error for the first forwarded file of another user that is in no message which the sender can read.
    pub(super) async fn unreadable_source(&self, append: &Append) -> Result<Option<ErrorReply>, Failure> {
        // Files usually have the same source.
        let mut readable: Vec<Attachment> = Vec::new();
        for file in files_of_others(append) {
            let is_among = |files: &[Attachment]| files.iter().any(|it| it.key == file.key);
            if let Some(source) = file.receipt.as_deref().and_then(source_of).filter(|_| !is_among(&readable)) {
                readable.extend(self.files_at(source, Reader::Member(append.sender)).await?);
            }
            if !is_among(&readable) {
                let why = "a file can be forwarded only from a message that you can still read";
                return Ok(Some(ErrorReply::new(ErrorCode::Forbidden, why)));
            }
        }
        Ok(None)
    }

    async fn files_at(
        &self,
        (conversation, seq): (ConversationId, Seq),
        reader: Reader,
    ) -> Result<Vec<Attachment>, Failure> {
        let range = HistoryRange::After(Seq::new(seq.get().saturating_sub(1)));
        match self.history(HistoryRead { conversation, reader, range, limit: 1 }).await {
            Ok(page) => {
                let body = page.events.first().and_then(|event| decode_message(&event.body).ok());
                Ok(body.unwrap_or_default().attachments)
            }
            Err(Failure::Refused(Refusal::NotFound)) => Ok(Vec::new()),
            Err(failure) => Err(failure),
        }
    }
}
