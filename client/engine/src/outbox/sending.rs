//! Sends the outbox's commands, and handles their replies.

use tertulia_shard_map::{ConversationId, UserId};
use tertulia_wire::client::{Command, ErrorCode, ErrorReply, Event, MemberRole, Reply};

use super::{Entry, HeadState, Order, OutboxCommand, Payload, SealFailure};
use crate::{
    Change, Effect, Notice,
    engine::{Engine, InFlight, Step, retry_delay_ms},
    window::Window,
};

/// The most outbox commands in flight at once, across all conversations.
const SENT_MAX: usize = 16;

/// Whether a file has been deleted since its upload, or the cluster's receipt key has changed.
fn refuses_receipt(error: &ErrorReply) -> bool {
    error.code == ErrorCode::BadRequest && error.message.starts_with("`data.attachments.receipt`")
}

impl Engine {
    /// Completes the command that has made this event, if it is the user's and still in the outbox.
    pub(crate) fn acknowledge(&mut self, event: &Event, step: &mut Step<'_>) {
        let key = (event.conversation_id, event.temp_id.clone());
        if event.sender_id == self.user
            && let Some(&order) = self.outbox.by_temp_id.get(&key)
        {
            self.tell_left_out(order, &event.members, step);
            self.outbox.withdraw(order);
            step.changes.push(Change::Acked { order, event: Box::new(event.clone()) });
        }
    }

    fn tell_left_out(&self, order: Order, joined: &[MemberRole], step: &mut Step<'_>) {
        let is_left_out = |user: &UserId| *user != self.user && joined.iter().all(|it| it.user_id != *user);
        let users: Vec<UserId> = self.outbox.added_by(order).iter().copied().filter(is_left_out).collect();
        if let Some(entry) = self.outbox.entries.get(&order).filter(|_| !users.is_empty()) {
            step.notify(Notice::LeftOut { conversation: entry.command.conversation, users });
        }
    }

    pub(crate) fn enqueue(&mut self, command: OutboxCommand, step: &mut Step<'_>) {
        if let Payload::Ready(ready) = &command.payload
            && let Command::Keep(keep) = &**ready
        {
            self.clear(command.conversation, keep.change.cleared_seq.unwrap_or_default(), step);
        }
        self.outbox.add(command);
    }

    /// Whether the conversation has all events from before this connection. Encryption needs them, to know who has left
    /// and what this device has already sent. A page that failed to load does not block sending.
    fn is_current(&self, conversation: ConversationId) -> bool {
        let is_behind = |window: &Window| window.is_behind() && window.not_before.is_none();
        self.inbox.is_current() && !self.windows.get(&conversation).is_some_and(is_behind)
    }

    /// Whether a command may go now. An unsealed one waits until its conversation is up to date. So does a draft, and
    /// for a short time plain text, because encryption may have been turned on meanwhile.
    fn may_send(&self, order: Order, conversation: ConversationId) -> bool {
        let outbox = &self.outbox;
        if outbox.is_unsealed(order) || outbox.has_draft(order) {
            return self.is_current(conversation);
        }
        outbox.plain_text_held_until.is_none()
            || outbox.payload(order).and_then(Payload::plain_text).is_none()
            || (self.inbox.is_current() && !self.refresh.is_stale(conversation))
    }

    pub(crate) fn send_due_commands(&mut self, step: &mut Step<'_>) {
        self.outbox.wake(step.now);
        while self.has_room()
            && self.outbox.sent < SENT_MAX
            && let Some(&(order, conversation)) = self.outbox.ready.iter().find(|it| self.may_send(it.0, it.1))
        {
            // Even a text that was sent and has no answer yet is encrypted. If the server did store that attempt, the
            // retry gets `conflict`, which completes the command.
            let is_required = self.requires_encryption(conversation);
            if let Some(Entry { command, .. }) = self.outbox.entries.get_mut(&order)
                && is_required
                && let Some(plain) = command.payload.plain_text()
            {
                command.payload = Payload::unsealed(plain);
                step.changes.push(Change::Unsealed { order });
                continue;
            }
            self.outbox.set_head_state(conversation, HeadState::Underway(order));
            match self.outbox.payload(order) {
                Some(Payload::Ready(command)) => {
                    let seen = self.windows.get(&conversation).map(Window::read_by_user).unwrap_or_default();
                    let command = command.as_ref().clone().with_seen_seq(Some(seen));
                    self.send_command(command, InFlight::Outbox(order), step);
                }
                Some(Payload::Unsealed(_)) => step.effects.push(Effect::Seal(order)),
                None => self.outbox.withdraw(order),
            }
        }
    }

    pub(crate) fn on_outbox_reply(&mut self, order: Order, reply: Reply, step: &mut Step<'_>) {
        match reply {
            Reply::Ack(ack) => {
                // Handling the event also removes its command from the outbox.
                self.take(&ack.message, step);
                // The command is still there if the server put its event in another conversation than expected.
                if self.outbox.entries.contains_key(&order) {
                    self.outbox.withdraw(order);
                    step.changes.push(Change::Acked { order, event: Box::new(ack.message) });
                }
            }
            Reply::Kept(kept) => {
                self.outbox.withdraw(order);
                self.kept(kept, step);
                step.changes.push(Change::Settled { order });
            }
            Reply::Error(error) if error.retryable && !self.outbox.is_over_daily_limit(order, &error) => {
                self.retry_later(order, error, step);
            }
            Reply::Error(error)
                if error.code == ErrorCode::NoChange
                    || self.outbox.is_optional(order)
                    || error.code == ErrorCode::Conflict
                        && self.outbox.payload(order).is_some_and(Payload::conflicts_only_with_itself) =>
            {
                self.outbox.withdraw(order);
                step.changes.push(Change::Settled { order });
            }
            Reply::Error(error) if refuses_receipt(&error) && self.outbox.await_uploads(order) => {
                step.effects.push(Effect::UploadAgain(order, error));
            }
            Reply::Error(_) if let Some(rest) = self.outbox.payload(order).and_then(without_notify) => {
                self.outbox.sealed(order, rest);
                step.changes.push(Change::NotifyRefused { order });
            }
            Reply::Error(error) => {
                let entry = self.outbox.entries.get(&order);
                let is_addition = matches!(self.outbox.payload(order), Some(Payload::Ready(it)) if matches!(**it, Command::AddMembers(_)));
                if is_addition && error.code == ErrorCode::Forbidden && error.moderation.is_none() {
                    self.tell_left_out(order, &[], step);
                }
                if let Some(cancel) = entry.and_then(|it| self.streams.cancel(&it.command.temp_id)) {
                    self.send_command(cancel, InFlight::Ephemeral, step);
                }
                self.outbox.withdraw(order);
                step.changes.push(Change::Failed { order, error });
            }
            other => {
                let message = format!("unexpected response: {}", other.type_name());
                self.retry_later(order, ErrorReply::new(ErrorCode::Internal, message), step);
            }
        }
    }

    fn retry_later(&mut self, order: Order, error: ErrorReply, step: &mut Step<'_>) {
        let Some(entry) = self.outbox.entries.get_mut(&order) else { return };
        let pause = retry_delay_ms(&error, &mut self.rng, entry.attempts);
        entry.attempts = entry.attempts.saturating_add(1);
        let (attempts, conversation) = (entry.attempts, entry.command.conversation);
        let is_limited_message = error.code == ErrorCode::RateLimited && entry.command.payload.is_message();
        if self.outbox.is_underway(order) {
            let head_state = match error.retry_after_ms {
                Some(delay_ms @ 1..) if is_limited_message && self.may_be_slow(conversation) => {
                    self.outbox.delayed.insert(conversation, step.now + delay_ms);
                    HeadState::Idle
                }
                _ => HeadState::RetryAt(step.now + pause),
            };
            self.outbox.set_head_state(conversation, head_state);
        }
        step.changes.push(Change::Attempted { order, attempts, error: Some(error) });
    }

    pub(crate) fn not_sealed(&mut self, order: Order, failure: &SealFailure, step: &mut Step<'_>) {
        match failure {
            SealFailure::Later(error) => self.retry_later(order, error.clone(), step),
            SealFailure::Never(error) => {
                self.outbox.withdraw(order);
                step.changes.push(Change::Failed { order, error: error.clone() });
            }
        }
    }
}

/// The rest of a change of kept state that has a `notify`. The server decides who is notified, so a refused choice must
/// not hold on this device.
fn without_notify(payload: &Payload) -> Option<Command> {
    let Payload::Ready(command) = payload else { return None };
    let Command::Keep(mut keep) = (**command).clone() else { return None };
    keep.change.notify.take().map(|_| Command::Keep(keep))
}
