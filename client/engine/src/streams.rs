//! Messages that are still being written. They are kept in memory, for as long as the connection lasts.

use std::collections::{BTreeSet, VecDeque};

use tertulia_shard_map::{ConversationId, EventId, UserId};
use tertulia_wire::{
    client::{AppendStream, CancelStream, Command, ConversationQuery, Reply, StreamDelta},
    limits::CONTENT_BYTES,
};

use crate::{
    Moment, Notice,
    engine::{Engine, InFlight, Step},
};

/// The most incoming streams that are tracked, and also the most outgoing ones. Further incoming streams appear only as
/// finished messages.
const STREAMS_MAX: usize = 64;

/// The text so far of a message that is being written.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct StreamedMessage {
    pub conversation: ConversationId,
    pub sender: UserId,
    /// The finished message has the same `temp_id`.
    pub temp_id: String,
    pub text: String,
    /// For a reply in a thread: the thread's first message.
    pub thread: Option<EventId>,
}

impl StreamedMessage {
    /// For an agent's answer: the message that it answers.
    pub fn question(&self) -> Option<EventId> {
        self.temp_id.strip_prefix("answer:")?.split_once(':')?.0.parse().ok()
    }

    pub(crate) fn is(&self, conversation: ConversationId, sender: UserId, temp_id: &str) -> bool {
        self.conversation == conversation && self.sender == sender && self.temp_id == temp_id
    }
}

#[derive(Debug, Clone, Default)]
pub struct Streams {
    /// Incoming streams, oldest first, each with its expiry.
    open: Vec<(StreamedMessage, Moment)>,
    /// Conversations whose streams are to be fetched.
    wanted: BTreeSet<ConversationId>,
    /// The commands that would cancel this client's latest outgoing streams.
    written: VecDeque<CancelStream>,
}

impl Streams {
    pub fn due_at(&self) -> Option<Moment> {
        self.open.iter().map(|(_, until)| *until).min()
    }

    pub fn want(&mut self, conversation: ConversationId) {
        if self.wanted.len() < STREAMS_MAX {
            self.wanted.insert(conversation);
        }
    }

    pub(crate) fn end(&mut self, is_over: impl Fn(&StreamedMessage) -> bool, step: &mut Step<'_>) {
        for (ended, _) in self.open.extract_if(.., |(it, _)| is_over(it)) {
            step.notify(Notice::Streams(ended.conversation));
        }
    }

    pub(crate) fn take(&mut self, delta: StreamDelta, step: &mut Step<'_>) {
        let StreamDelta { conversation_id: conversation, sender_id: sender, temp_id, thread, .. } = delta;
        if delta.expires_in_ms == 0 {
            return self.end(|it| it.is(conversation, sender, &temp_id), step);
        }
        let index = self.open.iter().position(|(it, _)| it.is(conversation, sender, &temp_id));
        if index.is_none() && self.open.len() >= STREAMS_MAX {
            return;
        }
        let held = index.map_or("", |index| self.open[index].0.text.as_str());
        let Some(at) = held.char_indices().map(|(at, _)| at).chain([held.len()]).nth(delta.offset as usize) else {
            return self.want(conversation);
        };
        // A fetched list of streams may be older than the deltas already applied, and must not shorten the text.
        let text =
            if held[at..].starts_with(&delta.text) { held.to_owned() } else { held[..at].to_owned() + &delta.text };
        if text.len() > CONTENT_BYTES {
            return;
        }
        let stream = (StreamedMessage { conversation, sender, temp_id, text, thread }, step.now + delta.expires_in_ms);
        match index {
            Some(index) => self.open[index] = stream,
            None => self.open.push(stream),
        }
        step.notify(Notice::Streams(conversation));
    }

    pub(crate) fn listed(&mut self, reply: Reply, step: &mut Step<'_>) {
        if let Reply::Streams(list) = reply {
            list.streams.into_iter().filter(|it| it.offset == 0).for_each(|it| self.take(it, step));
        }
    }

    pub fn writes(&mut self, append: &AppendStream) {
        if append.offset == 0 {
            self.written.truncate(STREAMS_MAX - 1);
            let (conversation_id, temp_id) = (append.conversation_id, append.temp_id.clone());
            self.written.push_front(CancelStream { conversation_id, temp_id });
        }
    }

    /// The command that ends this client's stream of a message, if there was one.
    pub fn cancel(&self, temp_id: &str) -> Option<Command> {
        self.written.iter().find(|it| it.temp_id == temp_id).cloned().map(Command::CancelStream)
    }
}

impl Engine {
    /// The open streams, oldest first. A delta can arrive after its message, so leave out those whose message is stored.
    pub fn streams(&self, conversation: ConversationId) -> Vec<StreamedMessage> {
        self.streams.open.iter().map(|(it, _)| it).filter(|it| it.conversation == conversation).cloned().collect()
    }

    /// Fetches the streams of the conversations on screen again, because deltas may have been missed.
    pub(crate) fn want_shown_streams(&mut self) {
        self.repair.on_screen().for_each(|conversation| self.streams.want(conversation));
    }

    pub(crate) fn maintain_streams(&mut self, step: &mut Step<'_>) {
        let now = step.now;
        for (expired, _) in self.streams.open.extract_if(.., |(_, until)| *until <= now) {
            step.notify(Notice::Streams(expired.conversation));
        }
        if !self.streams.wanted.is_empty()
            && self.has_room()
            && !self.in_flight.values().any(|in_flight| *in_flight == InFlight::Streams)
            && let Some(conversation_id) = self.streams.wanted.pop_first()
        {
            self.send_command(Command::Streams(ConversationQuery { conversation_id }), InFlight::Streams, step);
        }
    }
}
