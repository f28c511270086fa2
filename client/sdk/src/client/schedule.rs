//! Scheduled messages. The server keeps and sends them, so each call needs a connection.

use tertulia_shard_map::ConversationId;
use tertulia_wire::client::{CancelSchedule, Command, ListSchedule, Reply, ScheduledMessage, SendMessage, SetSchedule};
use ulid::Ulid;

use super::{Client, ClientError};

impl Client {
    /// Schedules a message and returns its `temp_id`, which is generated if empty. Passing the `temp_id` of a scheduled
    /// message replaces that message.
    ///
    /// # Errors
    /// If there is no connection, the server refuses the request, or the conversation is encrypted (its future
    /// recipients are not known yet).
    pub fn schedule(
        &self,
        conversation: ConversationId,
        message: SendMessage,
        send_at_ms: i64,
    ) -> Result<String, ClientError> {
        if self.encrypts(conversation)? {
            return Err(ClientError::NotHere("an encrypted message cannot be scheduled"));
        }
        let mut message = self.addressed(conversation, message)?;
        if message.temp_id.is_empty() {
            message.temp_id = Ulid::generate().to_string();
        }
        message.clone().validate().map_err(ClientError::Refused)?;
        let temp_id = message.temp_id.clone();
        self.call(Command::SetSchedule(SetSchedule { send_at_ms, message })).map(|_| temp_id)
    }

    /// Fetches the pending and failed scheduled messages of one conversation or of all, earliest first.
    ///
    /// # Errors
    /// If there is no connection.
    pub fn scheduled(&self, conversation_id: Option<ConversationId>) -> Result<Vec<ScheduledMessage>, ClientError> {
        match self.call(Command::Schedule(ListSchedule { conversation_id }))? {
            Reply::Schedule(schedule) => Ok(schedule.messages),
            _ => Err(ClientError::Offline),
        }
    }

    /// Cancels a scheduled message.
    ///
    /// # Errors
    /// If there is no connection, or it is too late to cancel.
    pub fn cancel_scheduled(&self, conversation_id: ConversationId, temp_id: String) -> Result<(), ClientError> {
        self.call(Command::CancelSchedule(CancelSchedule { conversation_id, temp_id })).map(drop)
    }
}
