//! Moves the read mark as far as the store allows. Unreadable messages that the mark passes are reported to the server
//! first.

use std::{
    collections::{BTreeSet, HashMap},
    ops::RangeInclusive,
    time::Duration,
};

use tertulia_client_engine::{Change, Connection, Input, RequestFailure, Ticket};
use tertulia_client_store::{HeldMark, MissingKeys, QueuedReport, Shown};
use tertulia_shard_map::{ConversationId, Seq};
use tertulia_wire::client::{Command, KeepConversation, Reply};
use tokio::time::Instant;
use ulid::Ulid;

use super::{Driver, explain};
use crate::{ClientError, changes::ClientEvent};

/// The ticket of this module's requests. It cannot collide with those of the app or of the encryption.
pub const TICKET: Ticket = Ticket(1 << 62);
const RETRY_DELAY: Duration = Duration::from_secs(2);

/// What the user has seen of a conversation.
pub enum Seen {
    Range(RangeInclusive<Seq>),
    /// The user has asked to mark everything as read.
    All,
}

#[derive(Default)]
pub struct Reading {
    /// What was on screen, for each conversation whose read mark has not caught up with that.
    shown: HashMap<ConversationId, Shown>,
    /// The conversations that have changed since they were last examined.
    due: BTreeSet<ConversationId>,
    /// The conversations whose read mark waits for the encryption to finish its work.
    waiting: BTreeSet<ConversationId>,
    /// Each conversation's first stored event when older ones were last requested, so that the same request is not
    /// repeated.
    asked_before: HashMap<ConversationId, Seq>,
    in_flight: Option<QueuedReport>,
    /// Whether the stored reports were reviewed on this connection.
    has_begun: bool,
    /// After a failure, no work is done until this time.
    pub retry_at: Option<Instant>,
}

impl Reading {
    pub fn changed(&mut self, conversation: ConversationId) {
        self.due.insert(conversation);
    }

    pub fn connection_changed(&mut self) {
        self.due.extend(self.shown.keys());
        self.asked_before.clear();
        (self.in_flight, self.has_begun, self.retry_at) = (None, false, None);
    }

    /// Forgets what was on screen, because a restored server reuses those positions for other events.
    pub fn forget_shown(&mut self) {
        self.shown.clear();
    }

    fn ask_for_older(&mut self, conversation: ConversationId, first: Seq) -> Option<Input> {
        (self.asked_before.insert(conversation, first) != Some(first)).then_some(Input::WantsOlder(conversation))
    }
}

impl Driver {
    /// Returns the inputs for the engine.
    pub(super) fn see(&mut self, conversation: ConversationId, seen: &Seen) -> Result<Vec<Input>, ClientError> {
        let reads = self.store.reads();
        match seen {
            Seen::Range(range) => {
                reads.note_shown(conversation, range, self.reading.shown.entry(conversation).or_default())?;
            }
            Seen::All => {
                let newest = reads.conversation(conversation)?.map_or(Seq::ZERO, |it| it.last_seq);
                self.touched.list |= self.store.see(conversation, newest)?;
            }
        }
        self.examine(conversation)
    }

    /// Advances the read marks that were waiting, and sends the next report of unreadable messages.
    pub(super) fn advance_reading(&mut self) -> Vec<Input> {
        let mut inputs = Vec::new();
        self.reading.retry_at.take_if(|at| *at <= Instant::now());
        if self.reading.retry_at.is_none()
            && let Err(error) = self.try_to_advance(&mut inputs)
        {
            self.reading_failed(&error);
        }
        inputs
    }

    fn try_to_advance(&mut self, inputs: &mut Vec<Input>) -> Result<(), ClientError> {
        let is_online = self.connection == Connection::Online;
        if is_online && !self.reading.has_begun {
            self.reading.due.extend(self.store.begin_reports()?);
            self.reading.has_begun = true;
        }
        if !self.encrypter.is_underway() {
            self.reading.due.append(&mut self.reading.waiting);
        }
        while let Some(&conversation) = self.reading.due.first() {
            inputs.extend(self.examine(conversation)?);
            self.reading.due.remove(&conversation);
        }
        while is_online
            && self.reading.in_flight.is_none()
            && let Some(report) = self.store.next_report()?
        {
            inputs.push(Input::Request { ticket: TICKET, command: command_of(&report) });
            self.reading.in_flight = Some(report);
        }
        Ok(())
    }

    fn examine(&mut self, conversation: ConversationId) -> Result<Vec<Input>, ClientError> {
        let older = self.move_mark(conversation)?;
        self.store.report_readable(conversation)?;
        let mark = match self.store.release_mark(conversation)? {
            HeldMark::Sendable(seq) => {
                (seq > self.engine.seen_in(conversation).unwrap_or(seq)).then_some(Input::Seen { conversation, seq })
            }
            HeldMark::NeedsOlder(first) => self.reading.ask_for_older(conversation, first),
            HeldMark::Waits => None,
        };
        Ok(older.into_iter().chain(mark).collect())
    }

    fn move_mark(&mut self, conversation: ConversationId) -> Result<Option<Input>, ClientError> {
        let Some(shown) = self.reading.shown.get_mut(&conversation) else { return Ok(None) };
        shown.blocked = self.encrypter.blocked().cloned().unwrap_or_default();
        if let Some(first) = self.store.reads().lacks_unread_before(conversation)? {
            return Ok(self.reading.ask_for_older(conversation, first));
        }
        let reached = shown.reached();
        let mut seq = self.store.reads().readable_to(conversation, shown, MissingKeys::MayBeRestored)?;
        if seq < reached && self.store.reads().encrypts(conversation)? {
            let keys = self.encrypter.missing_keys(&mut self.store)?;
            // The key may be on its way.
            if keys.is_none() || self.encrypter.is_underway() {
                self.reading.waiting.insert(conversation);
            } else if keys == Some(MissingKeys::MayNeverCome) {
                let created_ms = Ulid(self.encrypter.encryption().device().to_u128()).timestamp_ms().cast_signed();
                let offset_ms = self.clock.stored().map_or(0, |it| it.offset_ms);
                self.store.report_older(conversation, reached, created_ms.saturating_add(offset_ms))?;
            }
            seq = self.store.reads().readable_to(conversation, shown, keys.unwrap_or(MissingKeys::MayBeRestored))?;
        }
        self.touched.list |= self.store.see(conversation, seq)?;
        if seq == reached {
            self.reading.shown.remove(&conversation);
        }
        Ok(None)
    }

    pub(super) fn report_answered(&mut self, answer: Result<Reply, RequestFailure>) {
        let Some(report) = self.reading.in_flight.take() else { return };
        let changes = match answer {
            Ok(Reply::Kept(kept)) => vec![Change::Kept(kept)],
            // A final refusal, as when the reader or the sender has left. The report is not retried.
            Err(RequestFailure::Refused(error)) if !error.retryable => Vec::new(),
            _ => return self.reading.retry_at = Some(Instant::now() + RETRY_DELAY),
        };
        self.reading.changed(report.conversation);
        match self.store.report_sent(&report).and_then(|()| self.store.commit(&changes)) {
            Ok(touched) => self.touched.merge(touched),
            Err(error) => self.reading_failed(&error),
        }
    }

    fn reading_failed(&mut self, error: &dyn std::error::Error) {
        self.reading.retry_at = Some(Instant::now() + RETRY_DELAY);
        self.announcer.notify(ClientEvent::StorageFailed { reason: explain(error) });
    }
}

fn command_of(report: &QueuedReport) -> Command {
    let mut keep = KeepConversation::new(report.conversation, crate::KeptChange::default());
    keep.unreadable = Some(report.range);
    Command::Keep(keep)
}
