//! Threads.

/// The summary of a thread, on its first message.
#[derive(Debug, Clone, uniffi::Record)]
pub struct Replies {
    pub count: u64,
    pub last_event_id: String,
    pub last_seq: u64,
    pub last_sender_id: String,
    pub last_at_ms: i64,
}

impl From<tertulia_client::Replies> for Replies {
    fn from(it: tertulia_client::Replies) -> Self {
        let tertulia_client::Replies { count, last_id, last_seq, last_sender_id, last_at_ms } = it;
        let (last_event_id, last_sender_id) = (last_id.to_string(), last_sender_id.to_string());
        Self { count, last_event_id, last_seq: last_seq.get(), last_sender_id, last_at_ms }
    }
}

/// A thread in which the user has written. `event_id` and `seq` are those of its first message.
#[derive(Debug, Clone, uniffi::Record)]
pub struct ThreadSummary {
    pub event_id: String,
    pub seq: u64,
    pub replies: Option<Replies>,
    pub unread: u64,
}

impl From<tertulia_client::ThreadSummary> for ThreadSummary {
    fn from(tertulia_client::ThreadSummary { message, unread }: tertulia_client::ThreadSummary) -> Self {
        let replies = message.replies.map(|replies| (*replies).into());
        Self { event_id: message.id.to_string(), seq: message.seq.get(), replies, unread }
    }
}
