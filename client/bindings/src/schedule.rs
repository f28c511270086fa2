//! Scheduled messages. Each call waits for the server.

use tertulia_client::SendMessage;

use crate::{
    Attachment, MessageDraft, TertuliaClient,
    client::{Fallible, id},
};

/// A message that the server will send later.
#[derive(Debug, Clone, uniffi::Record)]
pub struct ScheduledMessage {
    pub conversation_id: String,
    pub temp_id: String,
    pub send_at_ms: i64,
    /// The error code, if it was rejected when it was due.
    pub failed: Option<String>,
    pub draft: MessageDraft,
}

impl From<tertulia_client::ScheduledMessage> for ScheduledMessage {
    fn from(it: tertulia_client::ScheduledMessage) -> Self {
        let tertulia_client::ScheduledMessage { conversation_id, send_at_ms, failed, message, media, link } = it;
        let draft = MessageDraft {
            text: message.content,
            reply_to: message.reply_to.map(|id| id.to_string()),
            attachments: message.attachments.into_iter().map(Attachment::from).collect(),
            mentions: message.mentions.iter().map(|id| id.text()).collect(),
            mentions_all: message.mentions_all,
            thread: message.thread.map(|id| id.to_string()),
            custom: message.custom.map(|custom| custom.as_json().to_owned()),
            if_last_message_no: message.if_last_message_no.map(|it| it.get()),
            media: crate::Media::list(media),
            link: link.map(|it| (*it).into()),
        };
        let failed = failed.map(|code| code.as_str().to_owned());
        Self { conversation_id: conversation_id.to_string(), temp_id: message.temp_id, send_at_ms, failed, draft }
    }
}

#[uniffi::export]
impl TertuliaClient {
    // --- Scheduled messages ---

    /// Schedules a message and returns its `temp_id`. Pass an existing `temp_id` to change that message. Not available
    /// in encrypted conversations. Needs a connection.
    #[uniffi::method(default(temp_id = None))]
    pub fn schedule(
        &self,
        conversation_id: String,
        draft: MessageDraft,
        send_at_ms: i64,
        temp_id: Option<String>,
    ) -> Fallible<String> {
        let message = SendMessage { temp_id: temp_id.unwrap_or_default(), ..draft.read()? };
        Ok(self.0.schedule(id(&conversation_id)?, message, send_at_ms)?)
    }

    /// Lists waiting and failed scheduled messages, earliest first. Needs a connection.
    #[uniffi::method(default(conversation_id = None))]
    pub fn scheduled(&self, conversation_id: Option<String>) -> Fallible<Vec<ScheduledMessage>> {
        let all = self.0.scheduled(conversation_id.as_deref().map(id).transpose()?)?;
        Ok(all.into_iter().map(ScheduledMessage::from).collect())
    }

    /// Cancels a scheduled message. Needs a connection.
    pub fn cancel_scheduled(&self, conversation_id: String, temp_id: String) -> Fallible<()> {
        Ok(self.0.cancel_scheduled(id(&conversation_id)?, temp_id)?)
    }
}
