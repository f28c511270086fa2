//! Scheduled messages. The server keeps and sends them, so each call needs a connection.

use tertulia_shard_map::ConversationId;
use tertulia_wire::client::{CancelSchedule, Command, ListSchedule, Reply, ScheduledMessage, SendMessage, SetSchedule};
use ulid::Ulid;

use super::{Client, ClientError};

impl Client {
    /// Returns the message's `temp_id`: a new one where that is empty. With that of a scheduled message, it changes that one.
    ///
    /// # Errors
    /// Where there is no connection, or the server refuses it. In an encrypted conversation: who is to read it is not known before its time.
    pub fn schedule(
        &self,
        conversation: ConversationId,
        message: SendMessage,
        send_at_ms: i64,
    ) -> Result<String, ClientError> {
        if self.0.always_encrypt || self.conversation(conversation)?.is_some_and(|it| it.encrypts) {
            return Err(ClientError::NotHere("an encrypted message cannot be scheduled"));
        }
        let mut message = self.addressed(conversation, message)?;
        if message.temp_id.is_empty() {
            message.temp_id = Ulid::generate().to_string();
        }
        message.clone().validate().map_err(ClientError::Refused)?;
        let temp_id = message.temp_id.clone();
        self.ask(Command::SetSchedule(SetSchedule { send_at_ms, message })).map(|_| temp_id)
    }

    /// Those that wait or have failed, the earliest first; of one conversation, or of all.
    ///
    /// # Errors
    /// Where there is no connection.
    pub fn scheduled(&self, conversation_id: Option<ConversationId>) -> Result<Vec<ScheduledMessage>, ClientError> {
        match self.ask(Command::Schedule(ListSchedule { conversation_id }))? {
            Reply::Schedule(schedule) => Ok(schedule.messages),
            _ => Err(ClientError::Offline),
        }
    }

    /// # Errors
    /// Where there is no connection, or it is too late.
    pub fn cancel_scheduled(&self, conversation_id: ConversationId, temp_id: String) -> Result<(), ClientError> {
        self.ask(Command::CancelSchedule(CancelSchedule { conversation_id, temp_id })).map(drop)
    }
}
