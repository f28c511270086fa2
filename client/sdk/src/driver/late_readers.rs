//! Fetches the members' watermarks for a group on screen. The server pushes a receipt only for a group's newest events,
//! so the user's older messages would otherwise never show as read.

use std::{collections::BTreeSet, time::Duration};

use tertulia_client_engine::{Change, Input, RequestFailure, Ticket};
use tertulia_client_store::StoreError;
use tertulia_shard_map::{ConversationId, MessageNo, Seq, UserId};
use tertulia_wire::{
    client::{Command, Member, MembersQuery, Receipt, Reply},
    limits::MEMBERS_PAGE_MAX,
};
use tokio::time::Instant;

use super::{Driver, explain};
use crate::backoff::FailureBackoff;

/// The ticket of this module's requests. It cannot collide with those of the app or of the encryption.
pub const TICKET: Ticket = Ticket(1 << 61);
const RETRY_AFTER_MAX: Duration = Duration::from_secs(10 * 60);

#[derive(Default)]
pub struct LateReaders {
    /// The conversations to check, if they are on screen.
    due: BTreeSet<ConversationId>,
    /// The conversation whose members were requested, and the user's message that waits for a reader.
    in_flight: Option<(ConversationId, Seq)>,
    /// The conversation that has another page of members, and the member after whom that begins.
    next_page: Option<(ConversationId, UserId)>,
    backoff: FailureBackoff,
    /// After a failure, no work is done until this time.
    pub retry_at: Option<Instant>,
}

impl LateReaders {
    pub fn of(conversations: impl Iterator<Item = ConversationId>) -> Self {
        Self { due: conversations.collect(), ..Self::default() }
    }

    pub fn check(&mut self, conversation: ConversationId) {
        self.due.insert(conversation);
    }

    fn retry(&mut self, conversation: ConversationId, retry_after_ms: u64) {
        let now = Instant::now();
        self.retry_at =
            Some(now + self.backoff.failed(now) + Duration::from_millis(retry_after_ms).min(RETRY_AFTER_MAX));
        self.check(conversation);
    }

    /// Checks the conversations that got a page of history, which may have older messages of the user.
    pub fn observe(&mut self, changes: &[Change]) {
        self.due.extend(changes.iter().filter_map(|change| match change {
            Change::Take(taken) if taken.as_of.is_some() => Some(taken.conversation),
            _ => None,
        }));
    }
}

impl Driver {
    /// Returns the next request for members, if one is due.
    pub(super) fn advance_late_readers(&mut self) -> Option<Input> {
        self.late_readers.retry_at.take_if(|at| *at <= Instant::now());
        // The sync comes first, because it brings the notices of who cannot read.
        if self.late_readers.retry_at.is_some() || self.late_readers.in_flight.is_some() || !self.engine.is_synced() {
            return None;
        }
        loop {
            let (conversation_id, after) = match self.late_readers.next_page.take() {
                Some((conversation, after)) => (conversation, Some(after)),
                None => (self.late_readers.due.pop_first()?, None),
            };
            if !self.app_state.shown().any(|it| it == conversation_id) {
                continue;
            }
            match self.store.reads().awaits_late_reader(conversation_id) {
                Ok(None) => {}
                Ok(Some(seq)) => {
                    self.late_readers.in_flight = Some((conversation_id, seq));
                    let query = MembersQuery { conversation_id, after, limit: Some(MEMBERS_PAGE_MAX) };
                    return Some(Input::Request { ticket: TICKET, command: Command::Members(query) });
                }
                Err(error) => log_failure(&error),
            }
        }
    }

    pub(super) fn members_answered(&mut self, answer: Result<Reply, RequestFailure>) {
        let Some((conversation, seq)) = self.late_readers.in_flight.take() else { return };
        let page = match answer {
            Ok(Reply::MemberPage(page)) => page,
            Err(RequestFailure::Refused(error)) if error.retryable => {
                return self.late_readers.retry(conversation, error.retry_after_ms.unwrap_or(0));
            }
            // A new connection checks again.
            _ => return,
        };
        self.late_readers.next_page =
            page.members.last().filter(|_| page.has_more).map(|it| (conversation, it.user_id));
        let readers = page.members.iter().filter(|it| it.user_id != self.engine.user() && it.joined_seq < seq);
        match self.store.commit(&Vec::from_iter(readers.map(|it| receipt_of(conversation, it)))) {
            Ok(touched) => self.touched.merge(touched),
            Err(error) => log_failure(&error),
        }
    }
}

fn receipt_of(conversation_id: ConversationId, member: &Member) -> Change {
    // A member who has seen only their own joining has not read the messages before it.
    let since_joining = |mark| if mark > member.joined_seq { mark } else { Seq::ZERO };
    Change::Receipt(Receipt {
        conversation_id,
        user_id: member.user_id,
        delivered_seq: since_joining(member.delivered_seq),
        read_seq: since_joining(member.read_seq),
        read_message_no: MessageNo::default(),
    })
}

/// Nothing is lost by this failure: the check is repeated when the conversation is next shown.
fn log_failure(error: &StoreError) {
    tracing::warn!(error = explain(error), "failed to update a group's watermarks");
}
