//! What a member can do with an agent's answer. Nothing waits in the outbox: the user must learn at once whether a
//! decision has counted.

use tertulia_client_store::MessageId;
use tertulia_shard_map::{ConversationId, EventId, Seq};
use tertulia_wire::client::{Command, DecideApproval, RetryAnswer, StopAnswer};
use ulid::Ulid;

use super::{Client, ClientError};

/// Without a `seen_seq`, a command would mark all earlier messages as read.
const NOTHING_SEEN: Option<Seq> = Some(Seq::ZERO);

impl Client {
    /// Asks the writers to end their answers to a [question](crate::StreamedMessage::question). The server does not
    /// store the request, so repeat it while the stream is open.
    ///
    /// # Errors
    /// If there is no connection, or the user may not write in the conversation.
    pub fn stop_answer(&self, conversation_id: ConversationId, question_id: EventId) -> Result<(), ClientError> {
        self.call(Command::StopAnswer(StopAnswer { conversation_id, question_id, sender_id: None })).map(drop)
    }

    /// Grants one of the approvals in a message's [`answer`](Self::content).
    ///
    /// # Errors
    /// If there is no connection; `conflict` if it is already decided; `forbidden` if it has expired, or the user is not
    /// an approver.
    pub fn approve(&self, id: MessageId, approval_id: &str) -> Result<(), ClientError> {
        self.call(Command::Decide(DecideApproval { approved: true, ..self.denial(id, approval_id)? })).map(drop)
    }

    /// Denies an approval.
    ///
    /// # Errors
    /// As for [`approve`](Self::approve).
    pub fn deny(&self, id: MessageId, approval_id: &str) -> Result<(), ClientError> {
        self.call(Command::Decide(self.denial(id, approval_id)?)).map(drop)
    }

    /// Asks the back end for another attempt. `id` is the answer's last message.
    ///
    /// # Errors
    /// If there is no connection, or the answer is waiting for an approval.
    pub fn retry_answer(&self, id: MessageId) -> Result<(), ClientError> {
        let (conversation_id, message_id) = self.sent(id)?;
        let (temp_id, seen_seq) = (Ulid::generate().to_string(), NOTHING_SEEN);
        self.call(Command::RetryAnswer(RetryAnswer { conversation_id, message_id, temp_id, seen_seq })).map(drop)
    }

    fn denial(&self, id: MessageId, approval_id: &str) -> Result<DecideApproval, ClientError> {
        let (conversation_id, message_id) = self.sent(id)?;
        let (temp_id, seen_seq) = (Ulid::generate().to_string(), NOTHING_SEEN);
        let approval_id = approval_id.to_owned();
        let denial = DecideApproval { conversation_id, message_id, temp_id, approval_id, approved: false, seen_seq };
        denial.validate().map_err(ClientError::Refused)?;
        Ok(denial)
    }
}
