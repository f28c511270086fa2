//! Keeps a session's writes to each conversation in order, even across retries.
//!
//! Commands are pipelined: each normally starts at once, on the ordered stream to the owner. If one fails, the
//! conversation's later commands wait while the oldest is retried alone, and its success releases them. Only a command
//! that was already in flight can overtake the failed one.
//!
//! A command with [several steps](Pending::has_steps) has no single position on that stream, so it runs alone in its
//! conversation.
//!
//! Pure: the caller performs the retries and releases that this module returns.

use std::time::Instant;

use tertulia_shard_map::{ConversationId, NamedTexts};
use tertulia_wire::{Trace, client::CommandId};

use super::held::HeldPermit;
use crate::{commands::Ordered, moderation::Objection};

/// Identifies one job of a session. Tickets increase.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct Ticket(pub u32);

/// A command without an answer yet.
pub struct Pending {
    pub ticket: Ticket,
    pub id: Option<CommandId>,
    /// The command's type.
    pub kind: &'static str,
    pub ordered: Ordered,
    /// Whether more than one owner may have to be asked.
    pub has_steps: bool,
    /// Whether it will need further steps if its direct conversation has not begun.
    pub may_begin: bool,
    /// Set if moderation must act on the command, which then has several steps.
    pub objection: Option<Box<Objection>>,
    pub received: Instant,
    pub deadline: Instant,
    /// Attempts that failed.
    pub attempts: u32,
    pub state: State,
    /// Set if the client supplied a trace, or an attempt has started.
    pub trace: Option<Trace>,
    pub named: NamedTexts,
    pub held: HeldPermit,
}

impl Pending {
    fn conversation(&self) -> ConversationId {
        self.ordered.conversation()
    }

    fn runs_alone(&self, begun: Option<ConversationId>) -> bool {
        self.has_steps || self.may_begin && begun != Some(self.conversation())
    }
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum State {
    /// Sent to the owner, as were all earlier commands of its conversation.
    InFlight,
    /// The oldest command of its conversation, which is being retried.
    Retrying,
    /// Waits for an earlier command that is being retried, or because a command with several steps must run alone.
    Waiting,
}

/// How a command ended.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum End {
    /// The owner answered, perhaps with a refusal, so it is reachable.
    Answered,
    GivenUp,
}

/// All ordered commands of a session that have no answer yet, in the order of their receipt.
#[derive(Default)]
pub struct WriteOrder {
    pending: Vec<Pending>,
    /// The last conversation in which a command that [may begin](Pending::may_begin) it has succeeded.
    begun: Option<Box<ConversationId>>,
}

impl WriteOrder {
    pub fn len(&self) -> usize {
        self.pending.len()
    }

    pub fn held_bytes(&self) -> usize {
        self.pending.iter().map(|it| it.held.bytes()).sum()
    }

    /// Frees the memory of finished commands.
    pub fn shrink(&mut self) {
        self.pending.shrink_to_fit();
    }

    /// Adds a command. If this returns `InFlight`, the caller must start it now.
    pub fn accept(&mut self, mut new: Pending) -> State {
        let conversation = new.conversation();
        let begun = self.begun.as_deref().copied();
        let holds_up = |it: &Pending| it.state != State::InFlight || it.runs_alone(begun) || new.runs_alone(begun);
        let closed = self.pending.iter().any(|it| it.conversation() == conversation && holds_up(it));
        new.state = if closed { State::Waiting } else { State::InFlight };
        let state = new.state;
        self.pending.push(new);
        state
    }

    /// Records a transient failure. Returns the command to retry, unless it must wait for an older one.
    pub fn hold(&mut self, ticket: Ticket) -> Option<&Pending> {
        let at = self.position(ticket)?;
        let conversation = self.pending[at].conversation();
        let behind = self.pending[..at].iter().any(|it| it.conversation() == conversation);
        let held = &mut self.pending[at];
        held.attempts = held.attempts.saturating_add(1);
        held.state = if behind { State::Waiting } else { State::Retrying };
        (!behind).then_some(&self.pending[at])
    }

    /// Makes the command's next attempt one with several steps.
    pub fn add_steps(&mut self, ticket: Ticket) {
        if let Some(at) = self.position(ticket) {
            self.pending[at].has_steps = true;
        }
    }

    pub fn get(&self, ticket: Ticket) -> Option<&Pending> {
        self.position(ticket).map(|at| &self.pending[at])
    }

    pub fn has_events(&self) -> bool {
        self.pending.iter().any(|it| matches!(it.ordered, Ordered::Event { .. }))
    }

    /// Records that a command has succeeded, before it is finished.
    pub fn succeeded(&mut self, ticket: Ticket) {
        if let Some(conversation) = self.get(ticket).filter(|it| it.may_begin).map(Pending::conversation) {
            self.begun = Some(Box::new(conversation));
        }
    }

    /// Later attempts are part of this trace.
    pub fn trace(&mut self, ticket: Ticket, trace: Trace) {
        if let Some(at) = self.position(ticket) {
            self.pending[at].trace = Some(trace);
        }
    }

    /// Removes a finished command, and appends those that may start now to `release`, in order.
    pub fn finish(&mut self, ticket: Ticket, end: End, release: &mut Vec<Ticket>) -> Option<Pending> {
        let done = self.pending.remove(self.position(ticket)?);
        let conversation = done.conversation();
        let mut rest = self.pending.iter_mut().filter(|it| it.conversation() == conversation).peekable();
        if rest.peek().is_some_and(|oldest| oldest.state == State::Waiting) {
            match end {
                End::Answered => {
                    let mut has_steps = false;
                    for (place, it) in rest.filter(|it| it.state == State::Waiting).enumerate() {
                        has_steps |= it.runs_alone(self.begun.as_deref().copied());
                        if has_steps && place > 0 {
                            break;
                        }
                        it.state = State::InFlight;
                        release.push(it.ticket);
                    }
                }
                End::GivenUp => {
                    if let Some(oldest) = rest.next() {
                        oldest.state = State::Retrying;
                        release.push(oldest.ticket);
                    }
                }
            }
        }
        Some(done)
    }

    /// Removes the waiting commands whose deadline has passed.
    pub fn expire(&mut self, now: Instant) -> impl Iterator<Item = Pending> {
        self.pending.extract_if(.., move |it| it.state == State::Waiting && it.deadline <= now)
    }

    /// When [`WriteOrder::expire`] is due next.
    pub fn next_expiry(&self) -> Option<Instant> {
        self.pending.iter().filter(|it| it.state == State::Waiting).map(|it| it.deadline).min()
    }

    fn position(&self, ticket: Ticket) -> Option<usize> {
        self.pending.iter().position(|it| it.ticket == ticket)
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use bytes::Bytes;
    use tertulia_shard_map::UserId;
    use tertulia_wire::cluster::{Action, Append, Authority};

    use super::*;
    use crate::session::held::HeldBytes;

    const A: u128 = 1;
    const B: u128 = 2;

    struct Fixture {
        write_order: WriteOrder,
        start: Instant,
    }

    impl Fixture {
        fn new() -> Self {
            Self { write_order: WriteOrder::default(), start: Instant::now() }
        }

        fn send(&mut self, ticket: u32, conversation: u128) -> State {
            self.accept(ticket, conversation, Action::Message { body: Bytes::new() })
        }

        fn accept(&mut self, ticket: u32, conversation: u128, action: Action) -> State {
            let append = Append {
                conversation: ConversationId::from_u128(conversation),
                direct_peer: None,
                sender: UserId::from_u128(9),
                authority: Authority::Member,
                origin: None,
                temp_id: ticket.to_string(),
                action,
                facts: Default::default(),
            };
            let ordered = Ordered::Event { append, body: None };
            self.write_order.accept(Pending {
                objection: None,
                has_steps: ordered.has_steps(),
                may_begin: false,
                ticket: Ticket(ticket),
                id: None,
                kind: "dm:send",
                ordered,
                received: self.start,
                deadline: self.start + Duration::from_secs(ticket.into()),
                attempts: 0,
                state: State::InFlight,
                trace: None,
                named: NamedTexts::default(),
                held: HeldBytes::new(1000).try_hold(1).unwrap(),
            })
        }

        fn hold(&mut self, ticket: u32) -> bool {
            self.write_order.hold(Ticket(ticket)).is_some()
        }

        fn finish(&mut self, ticket: u32, end: End) -> Vec<u32> {
            let mut release = Vec::new();
            self.write_order.finish(Ticket(ticket), end, &mut release).unwrap();
            release.into_iter().map(|ticket| ticket.0).collect()
        }
    }

    #[test]
    fn sends_are_pipelined_while_all_is_well() {
        let mut it = Fixture::new();
        assert_eq!([1, 2, 3].map(|ticket| it.send(ticket, A)), [State::InFlight; 3]);
        assert!([1, 2, 3].into_iter().all(|ticket| it.finish(ticket, End::Answered).is_empty()));
        assert_eq!(it.write_order.len(), 0);
    }

    #[test]
    fn a_later_send_waits_behind_one_that_is_retried() {
        let mut it = Fixture::new();
        it.send(1, A);
        assert!(it.hold(1), "the oldest is retried");
        assert_eq!(it.send(2, A), State::Waiting);
        assert_eq!(it.send(3, A), State::Waiting);
        assert_eq!(it.send(4, B), State::InFlight, "other conversations are not concerned");
        assert!(it.hold(1), "again");
        assert_eq!(it.finish(1, End::Answered), [2, 3], "in order");
        assert_eq!(it.send(5, A), State::InFlight);
    }

    #[test]
    fn sends_that_failed_together_are_retried_oldest_first() {
        let mut it = Fixture::new();
        for ticket in 1..=3 {
            it.send(ticket, A);
        }
        assert!(!it.hold(2), "1 is still on its way, and must not be passed");
        assert!(it.hold(1));
        assert!(!it.hold(3));
        assert_eq!(it.finish(1, End::Answered), [2, 3]);
    }

    #[test]
    fn a_held_send_is_retried_once_the_send_before_it_succeeds() {
        let mut it = Fixture::new();
        it.send(1, A);
        it.send(2, A);
        assert!(!it.hold(2));
        assert_eq!(it.finish(1, End::Answered), [2]);
    }

    #[test]
    fn after_a_send_was_given_up_the_next_is_tried_alone() {
        let mut it = Fixture::new();
        it.send(1, A);
        it.hold(1);
        it.send(2, A);
        it.send(3, A);
        assert_eq!(it.finish(1, End::GivenUp), [2]);
        assert_eq!(it.send(4, A), State::Waiting);
        assert_eq!(it.finish(2, End::Answered), [3, 4]);
    }

    #[test]
    fn a_waiting_send_expires_at_its_own_deadline() {
        let mut it = Fixture::new();
        it.send(5, A);
        it.hold(5);
        it.send(6, A);
        it.send(7, A);
        assert_eq!(it.write_order.next_expiry(), Some(it.start + Duration::from_secs(6)));
        let expired: Vec<u32> =
            it.write_order.expire(it.start + Duration::from_secs(6)).map(|send| send.ticket.0).collect();
        assert_eq!(expired, [6], "the one being retried is not touched: its attempt ends by itself");
        assert_eq!(it.finish(5, End::Answered), [7]);
    }

    #[test]
    fn a_multi_step_command_is_an_ordering_barrier_in_its_conversation() {
        let mut it = Fixture::new();
        let add = || Action::Add { users: vec![UserId::from_u128(3)] };
        assert_eq!([it.accept(1, A, add()), it.send(2, B)], [State::InFlight; 2]);
        assert_eq!([it.send(3, A), it.send(4, A), it.accept(5, A, add()), it.send(6, A)], [State::Waiting; 4]);
        let released = [1, 3, 4, 5].map(|ticket| it.finish(ticket, End::Answered));
        assert_eq!(released, [vec![3, 4], vec![], vec![5], vec![6]]);
    }
}
