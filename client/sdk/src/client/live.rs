//! Signals and streamed messages.

use std::{
    sync::mpsc,
    time::{Duration, Instant},
};

use tertulia_client_engine::StreamedMessage;
use tertulia_client_store::MessageId;
use tertulia_shard_map::ConversationId;
use tertulia_wire::{
    client::{AppendStream, CancelStream, Command, ErrorCode, ErrorReply, SendMessage, SendSignal},
    limits::CONTENT_BYTES,
};
use ulid::Ulid;

use super::{Client, ClientError};
use crate::{Signals, driver::Request};

/// The shortest time between deltas. Faster text is batched, to stay within the server's rate limit.
const DELTA_EVERY: Duration = Duration::from_millis(100);
/// The pause after a delta that did not get through.
const RETRY_AFTER: Duration = Duration::from_secs(1);

impl Client {
    /// Sends a signal to the members who are online. It is neither stored, retried nor encrypted.
    ///
    /// # Errors
    /// If there is no connection, or the server refuses it.
    pub fn send_signal(&self, signal: SendSignal) -> Result<(), ClientError> {
        signal.validate().map_err(ClientError::Refused)?;
        self.call(Command::Signal(signal)).map(drop)
    }

    /// Subscribes to signals from now on.
    pub fn signals(&self) -> Signals {
        self.0.live.subscribe()
    }

    /// Returns the messages that are being written, oldest first. Read them again after each
    /// [`ClientEvent::Conversation`](crate::ClientEvent). An encrypted conversation has none, because they are plain text.
    ///
    /// # Errors
    /// If the database cannot be read.
    pub fn streams(&self, conversation: ConversationId) -> Result<Vec<StreamedMessage>, ClientError> {
        let open = self.0.live.state().streams.get(&conversation).cloned().unwrap_or_default();
        let mut unfinished = Vec::new();
        for it in open {
            if !self.encrypts(conversation)?
                && !self.read(|reads| reads.has_event(conversation, it.sender, &it.temp_id))?
            {
                unfinished.push(it);
            }
        }
        Ok(unfinished)
    }

    /// Begins a message that others see as it is written. `message` has its other fields, and may have the first text.
    pub fn stream(&self, conversation: ConversationId, mut message: SendMessage) -> StreamWriter {
        message.temp_id = Ulid::generate().to_string();
        let text = message.content.take().unwrap_or_default();
        let (client, due) = (self.clone(), Instant::now());
        StreamWriter { client, conversation, message, text, sent_bytes: 0, due, is_open: false }
    }
}

/// A message that is being written. Dropping it cancels it.
///
/// Offline and in an encrypted conversation, others see only the finished message.
#[derive(Debug)]
pub struct StreamWriter {
    client: Client,
    conversation: ConversationId,
    message: SendMessage,
    text: String,
    sent_bytes: usize,
    due: Instant,
    /// Whether the server may have a stream to cancel.
    is_open: bool,
}

impl StreamWriter {
    /// Appends text, and [flushes](Self::flush) up to ten times a second.
    ///
    /// # Errors
    /// If the message would be too long, or as for `flush`.
    pub fn append(&mut self, text: &str) -> Result<(), ClientError> {
        let bytes = self.text.len() + text.len();
        if bytes > CONTENT_BYTES {
            let reason = format!("the message would have {bytes} bytes, at most {CONTENT_BYTES} are allowed");
            return Err(ClientError::Refused(ErrorReply::new(ErrorCode::BadRequest, reason)));
        }
        self.text.push_str(text);
        if Instant::now() >= self.due { self.flush() } else { Ok(()) }
    }

    /// Sends the text that is still unsent, and waits for the server. This also keeps the stream from expiring.
    ///
    /// # Errors
    /// If the server would refuse the message, as with `conflict` for its `if_last_message_no`.
    pub fn flush(&mut self) -> Result<(), ClientError> {
        if self.client.encrypts(self.conversation)? {
            return Ok(());
        }
        let (sent, unsent) = self.text.split_at(self.sent_bytes);
        let append = AppendStream {
            thread: self.message.thread,
            if_last_message_no: self.message.if_last_message_no,
            ..AppendStream::new(
                self.conversation,
                self.message.temp_id.clone(),
                sent.chars().count() as u32,
                unsent.to_owned(),
            )
        };
        append.validate().map_err(ClientError::Refused)?;
        self.is_open = true;
        let pause = match self.client.call(Command::AppendStream(append)) {
            Ok(_) => {
                self.sent_bytes = self.text.len();
                DELTA_EVERY
            }
            // The stream has expired, or the conversation has moved to another node. Send the whole text again.
            Err(ClientError::Refused(error)) if error.code == ErrorCode::Conflict && self.sent_bytes > 0 => {
                self.sent_bytes = 0;
                return self.flush();
            }
            // `not_found`: the conversation may still be created, by this message or from the outbox.
            Err(ClientError::Refused(error))
                if error.retryable || matches!(error.code, ErrorCode::UnknownType | ErrorCode::NotFound) =>
            {
                RETRY_AFTER
            }
            Err(ClientError::Offline) => RETRY_AFTER,
            Err(error) => return Err(error),
        };
        self.due = Instant::now() + pause;
        Ok(())
    }

    /// Puts the whole message into the outbox.
    ///
    /// # Errors
    /// As for [`Client::send`]. The stream is then cancelled.
    pub fn finish(mut self) -> Result<MessageId, ClientError> {
        let content = Some(std::mem::take(&mut self.text)).filter(|text| !text.is_empty());
        let message = self.client.addressed(self.conversation, SendMessage { content, ..self.message.clone() })?;
        let (_, id) =
            self.client.enqueue_as(self.conversation, Command::Send(message), self.message.temp_id.clone())?;
        self.is_open = false;
        id.ok_or(ClientError::NotHere("internal error: the message has no id"))
    }
}

impl Drop for StreamWriter {
    fn drop(&mut self) {
        if self.is_open {
            let cancel = CancelStream { conversation_id: self.conversation, temp_id: self.message.temp_id.clone() };
            let (command, answer) = (Box::new(Command::CancelStream(cancel)), mpsc::sync_channel(1).0);
            // If this request is lost, the stream expires by itself.
            let _ = self.client.requests().send(Request::Call { command, answer });
        }
    }
}
