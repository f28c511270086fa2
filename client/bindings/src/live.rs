//! Signals and streamed messages.

use std::{
    sync::{Arc, Mutex, MutexGuard, PoisonError},
    time::Duration,
};

use tertulia_client::SendSignal;

use crate::{
    MessageDraft, TertuliaClient, TertuliaError,
    client::{Fallible, id, ids, json_object},
};

/// An event of the app's own, which is not stored.
#[derive(Debug, Clone, uniffi::Record)]
pub struct Signal {
    pub conversation_id: String,
    pub sender_id: String,
    /// The app's back end sent it in its own name.
    pub from_app: bool,
    pub name: String,
    /// A JSON object, as text.
    pub data: Option<String>,
}

/// The text so far of a message that is being written.
#[derive(Debug, Clone, uniffi::Record)]
pub struct StreamedMessage {
    pub sender_id: String,
    /// The app's back end writes it in its own name.
    pub from_app: bool,
    /// The finished message has the same `temp_id`.
    pub temp_id: String,
    pub text: String,
    /// The `event_id` of the thread's first message.
    pub thread: Option<String>,
    /// For an agent's answer: the `event_id` of its question.
    #[uniffi(default = None)]
    pub question_id: Option<String>,
}

#[uniffi::export]
impl TertuliaClient {
    // --- Signals and streamed messages ---

    /// Sends a signal to the members who are online, or to `user_ids` among them. `data` is a JSON object, as text, and
    /// is never encrypted. Needs a connection.
    #[uniffi::method(default(data = None, user_ids = None))]
    pub fn send_signal(
        &self,
        conversation_id: String,
        name: String,
        data: Option<String>,
        user_ids: Option<Vec<String>>,
    ) -> Fallible<()> {
        let (data, user_ids) = (json_object("data", data)?, user_ids.as_deref().map(ids).transpose()?);
        Ok(self.0.send_signal(SendSignal { conversation_id: id(&conversation_id)?, name, data, user_ids })?)
    }

    /// Subscribes to signals from now on.
    pub fn signals(&self) -> Arc<Signals> {
        Arc::new(Signals(Mutex::new(self.0.signals())))
    }

    /// Lists the messages that are being written, oldest first. Read them again after each `Conversation` event.
    pub fn streams(&self, conversation_id: String) -> Fallible<Vec<StreamedMessage>> {
        let streams = self.0.streams(id(&conversation_id)?)?.into_iter().map(|it| StreamedMessage {
            sender_id: it.sender.text(),
            from_app: it.sender.to_u128() == 0,
            question_id: it.question().map(|id| id.to_string()),
            temp_id: it.temp_id,
            text: it.text,
            thread: it.thread.map(|id| id.to_string()),
        });
        Ok(streams.collect())
    }

    /// Begins a message that others see as it is written. `message` has its other fields.
    #[uniffi::method(default(message = None))]
    pub fn stream(&self, conversation_id: String, message: Option<MessageDraft>) -> Fallible<Arc<StreamWriter>> {
        let message = message.map(MessageDraft::read).transpose()?.unwrap_or_default();
        Ok(Arc::new(StreamWriter(Mutex::new(Some(self.0.stream(id(&conversation_id)?, message))))))
    }
}

/// A subscription to the signals of all conversations.
#[derive(Debug, uniffi::Object)]
pub struct Signals(Mutex<tertulia_client::Signals>);

#[uniffi::export]
impl Signals {
    /// Waits up to `timeout_ms` for the next signal. Returns none on timeout.
    pub fn next(&self, timeout_ms: u64) -> Fallible<Option<Signal>> {
        let signal = locked(&self.0).next_within(Duration::from_millis(timeout_ms));
        Ok(signal.map_err(|_| TertuliaError::Closed)?.map(|it| Signal {
            conversation_id: it.conversation_id.to_string(),
            sender_id: it.sender_id.text(),
            from_app: it.sender_id.to_u128() == 0,
            name: it.name,
            data: it.data.map(|data| data.as_json().to_owned()),
        }))
    }
}

/// A message that is being written. Offline and in an encrypted conversation, others see only the finished message.
#[derive(Debug, uniffi::Object)]
pub struct StreamWriter(Mutex<Option<tertulia_client::StreamWriter>>);

#[uniffi::export]
impl StreamWriter {
    /// Appends text, and flushes up to ten times a second.
    pub fn append(&self, text: String) -> Fallible<()> {
        Ok(locked(&self.0).as_mut().ok_or_else(ended)?.append(&text)?)
    }

    /// Sends the text that is still unsent, and keeps the stream from expiring. Fails if the server would reject the
    /// message.
    pub fn flush(&self) -> Fallible<()> {
        Ok(locked(&self.0).as_mut().ok_or_else(ended)?.flush()?)
    }

    /// Sends the whole message, like `send`. Returns its local id.
    pub fn finish(&self) -> Fallible<i64> {
        Ok(locked(&self.0).take().ok_or_else(ended)?.finish()?.0)
    }

    /// Ends the stream without a message.
    pub fn cancel(&self) {
        *locked(&self.0) = None;
    }
}

fn locked<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

fn ended() -> TertuliaError {
    TertuliaError::NotHere { reason: "the stream is already finished or cancelled".to_owned() }
}
