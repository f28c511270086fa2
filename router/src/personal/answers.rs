//! Erases what agents have answered to a user. An answer's tool calls and text repeat what its asker has written.
//!
//! Only its question names an answer's asker. So where retention has removed the question, the answer counts as the
//! user's: it would be among the next messages to expire.

use std::{collections::HashSet, time::Duration};

use anyhow::ensure;
use futures_util::future::try_join_all;
use tertulia_cluster_client::Key;
use tertulia_shard_map::{ConversationId, EventId, Seq};
use tertulia_wire::{
    EventKind, EventRecord,
    cluster::{
        Action, Authority, CallReply, ErasedRows, HistoryRange, HistoryRead, LiveAction, LiveCall, Reader, call,
        erasure_temp_id, removed,
    },
    decode_message,
};
use tokio::time::{Instant, sleep};

use super::{
    Attempt, POLL_INTERVAL,
    calls::found,
    erase::{APP, as_app},
};

/// How long to wait for open answers to end. After a stop, the back-end packages may still wait for an approved tool
/// call, but for less than this.
const WRITER_TIMEOUT: Duration = Duration::from_secs(90);
const COPIES_AT_ONCE: usize = 1000;
const DELETIONS_AT_ONCE: usize = 64;

/// A message of an answer.
pub(super) struct AnswerMessage {
    conversation: ConversationId,
    message: EventId,
}

/// The user's messages in one conversation, also the deleted ones.
#[derive(Default)]
pub(super) struct Questions {
    first_seq: Option<Seq>,
    ids: HashSet<EventId>,
}

impl Questions {
    /// Takes the user's events, oldest first.
    pub fn note(&mut self, events: &[EventRecord]) {
        for message in events.iter().filter(|it| it.kind.behind_shadow().unwrap_or(it.kind) == EventKind::Message) {
            self.first_seq.get_or_insert(message.seq);
            self.ids.insert(message.id);
        }
    }

    /// If the event is an answer to one of the questions, or an edit of one, returns the id of that answer's message.
    fn answer_in(&self, event: &EventRecord, oldest_kept: Option<EventId>) -> Option<EventId> {
        let body = decode_message(&event.body).ok().filter(|it| it.answer.is_some())?;
        let is_edit = event.kind.behind_shadow().unwrap_or(event.kind) == EventKind::Edit;
        let message = if is_edit { event.target?.id } else { event.id };
        let question = body.reply_to?;
        (self.ids.contains(&question) || Some(question) < oldest_kept).then_some(message)
    }
}

impl Attempt {
    /// The answers to these questions, which must have been deleted.
    pub(super) async fn find_answers(
        &self,
        conversation: ConversationId,
        questions: &Questions,
    ) -> anyhow::Result<Vec<AnswerMessage>> {
        let calls = &self.context.calls;
        if !questions.ids.is_empty() {
            self.await_writers(conversation, questions).await?;
        }
        let oldest = HistoryRead { conversation, reader: Reader::App, range: HistoryRange::After(Seq::ZERO), limit: 1 };
        let oldest = found(calls.ask(Key::Conversation(conversation), oldest).await)?;
        let oldest_kept = oldest.and_then(|mut page| page.events.pop()).filter(|it| it.seq.get() > 1);
        let start = oldest_kept.as_ref().map(|it| Seq::new(it.seq.get() - 1));
        let (mut answers, mut next) = (HashSet::new(), start.or(questions.first_seq));
        while let Some(after) = next {
            let read = call::personal::AnswerEvents { conversation, after };
            let (events, up_to, has_more) = calls.ask(Key::Conversation(conversation), read).await?;
            answers
                .extend(events.iter().filter_map(|it| questions.answer_in(it, oldest_kept.as_ref().map(|it| it.id))));
            next = has_more.then_some(up_to);
        }
        Ok(answers.into_iter().map(|message| AnswerMessage { conversation, message }).collect())
    }

    pub(super) async fn erase_answers(&self, answers: &[AnswerMessage]) -> anyhow::Result<()> {
        let deletion = |&AnswerMessage { conversation, message }| {
            self.append(
                removed::MESSAGES,
                as_app(conversation, APP, erasure_temp_id(message), Action::Delete { message }),
            )
        };
        for some in answers.chunks(COPIES_AT_ONCE) {
            // Erase the reports' copies first: if the job restarts after the deletions, it no longer finds the answers.
            self.erase_from_reports(some).await?;
            for few in some.chunks(DELETIONS_AT_ONCE) {
                try_join_all(few.iter().map(deletion)).await?;
            }
            // Again, for the reports that were filed meanwhile.
            self.erase_from_reports(some).await?;
        }
        Ok(())
    }

    /// A report is in the slot of whoever filed it, which can be any.
    async fn erase_from_reports(&self, answers: &[AnswerMessage]) -> anyhow::Result<()> {
        let slots: Vec<_> = self.context.calls.map()?.slot_count().slots().collect();
        for slot in slots {
            let messages = answers.iter().map(|it| it.message).collect();
            self.erase_rows(Key::Slot(slot), ErasedRows::Copies { slot, messages }).await?;
        }
        Ok(())
    }

    /// Waits until no answer to these questions is being written. The owner drops an open answer when an erasure
    /// deletes its question. But if the user had deleted the question earlier, the answer is only stopping, and will be
    /// stored.
    async fn await_writers(&self, conversation: ConversationId, questions: &Questions) -> anyhow::Result<()> {
        let (authority, action) = (Authority::App, LiveAction::List);
        let list = LiveCall { conversation, user: APP, authority, origin: None, is_private: false, action };
        let deadline = Instant::now() + WRITER_TIMEOUT;
        loop {
            let listed = found(self.context.calls.ask(Key::Conversation(conversation), list.clone()).await)?;
            let Some(CallReply::NamedStreams(streams)) = listed else { return Ok(()) };
            if !streams.iter().filter_map(|it| it.answer.as_ref()).any(|it| questions.ids.contains(&it.question_id)) {
                return Ok(());
            }
            ensure!(Instant::now() < deadline, "an agent is still answering the user");
            sleep(POLL_INTERVAL).await;
        }
    }
}
