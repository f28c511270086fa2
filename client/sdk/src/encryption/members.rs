//! Fetches the members of conversations from the server, and caches them for a while.

use std::{
    collections::HashMap,
    time::{Duration, Instant},
};

use tertulia_client_engine::{Change, Input, RequestFailure, Ticket};
use tertulia_shard_map::{ConversationId, UserId};
use tertulia_wire::{
    client::{ClientEventKind, Command, ErrorCode, ErrorReply, MembersQuery, Reply},
    limits::ENCRYPTED_MEMBERS_MAX,
};

/// How long a member list is cached, unless an event changes it.
const FRESH: Duration = Duration::from_secs(5 * 60);
pub const MEMBERS_MAX: usize = ENCRYPTED_MEMBERS_MAX as usize;
const PAGE: u32 = 500;
/// The number of cached member lists.
const REMEMBERED_MAX: usize = 256;
/// Keeps these tickets apart from those of the app's requests.
const TICKETS: u64 = 1 << 63;

#[derive(Debug, Clone)]
pub enum Known {
    Members(Vec<UserId>),
    /// A request is in flight.
    Soon,
    Failed(RequestFailure),
}

/// A request in flight.
struct PendingFetch {
    conversation: ConversationId,
    so_far: Vec<UserId>,
    /// The membership changed since the request, so the answer may be out of date.
    is_stale: bool,
}

#[derive(Default)]
pub struct Members {
    known: HashMap<ConversationId, (Instant, Result<Vec<UserId>, RequestFailure>)>,
    asked: HashMap<Ticket, PendingFetch>,
    tickets: u64,
}

impl Members {
    /// Whether a ticket belongs to this module.
    pub const fn owns_ticket(ticket: Ticket) -> bool {
        ticket.0 & TICKETS != 0
    }

    /// Returns the cached members, or adds a request to `inputs`.
    pub fn of(&mut self, conversation: ConversationId, inputs: &mut Vec<Input>) -> Known {
        match self.known.get(&conversation) {
            Some((at, Ok(members))) if at.elapsed() < FRESH => return Known::Members(members.clone()),
            // Report the failure once. The next call asks the server again.
            Some((_, Err(failure))) => {
                let failure = failure.clone();
                self.known.remove(&conversation);
                return Known::Failed(failure);
            }
            _ => {}
        }
        if !self.asked.values().any(|fetch| fetch.conversation == conversation) {
            inputs.push(self.ask(conversation, Vec::new()));
        }
        Known::Soon
    }

    /// The next call of [`of`](Self::of) asks the server.
    pub fn expire(&mut self, conversation: ConversationId) {
        self.known.remove(&conversation);
    }

    fn ask(&mut self, conversation_id: ConversationId, so_far: Vec<UserId>) -> Input {
        let ticket = Ticket(TICKETS | self.tickets);
        self.tickets += 1;
        let after = so_far.last().copied();
        self.asked.insert(ticket, PendingFetch { conversation: conversation_id, so_far, is_stale: false });
        Input::Request { ticket, command: Command::Members(MembersQuery { conversation_id, after, limit: Some(PAGE) }) }
    }

    pub fn answered(&mut self, ticket: Ticket, answer: Result<Reply, RequestFailure>, inputs: &mut Vec<Input>) {
        let Some(PendingFetch { conversation, so_far: mut members, is_stale }) = self.asked.remove(&ticket) else {
            return;
        };
        if is_stale && answer.is_ok() {
            return inputs.push(self.ask(conversation, Vec::new()));
        }
        let known = match answer {
            Ok(Reply::MemberPage(page)) => {
                members.extend(page.members.iter().map(|member| member.user_id));
                if members.len() > MEMBERS_MAX {
                    let message = format!("more than {MEMBERS_MAX} members: too many for encryption");
                    Err(RequestFailure::Refused(ErrorReply::new(ErrorCode::LimitReached, message)))
                } else if page.has_more && !page.members.is_empty() {
                    return inputs.push(self.ask(conversation, members));
                } else {
                    Ok(members)
                }
            }
            Ok(_) => Err(RequestFailure::Offline),
            Err(failure) => Err(failure),
        };
        if self.known.len() >= REMEMBERED_MAX {
            self.known.clear();
        }
        self.known.insert(conversation, (Instant::now(), known));
    }

    /// Drops the cached lists that these changes make stale.
    pub fn observe(&mut self, changes: &[Change]) {
        let mut changed = |event: &tertulia_wire::client::Event| {
            if matches!(event.kind, ClientEventKind::Created | ClientEventKind::Joined | ClientEventKind::Left) {
                self.known.remove(&event.conversation_id);
                let asked = self.asked.values_mut().filter(|fetch| fetch.conversation == event.conversation_id);
                asked.for_each(|fetch| fetch.is_stale = true);
            }
        };
        for change in changes {
            match change {
                Change::Take(taken) => taken.events.iter().for_each(&mut changed),
                Change::Acked { event, .. } => changed(event),
                _ => {}
            }
        }
    }

    /// Forgets the requests of a connection that has ended.
    pub fn forget(&mut self) {
        self.known.clear();
        self.asked.clear();
    }
}

#[cfg(test)]
mod tests {
    use std::assert_matches;

    use serde_json::json;
    use tertulia_client_engine::Order;
    use tertulia_shard_map::EventId;
    use tertulia_wire::client::MemberPage;

    use super::*;

    #[test]
    fn a_member_list_is_refetched_if_a_member_leaves_during_the_request() {
        let (group, ana, bea) = (ConversationId::from_u128(1), UserId::from_u128(1), UserId::from_u128(2));
        let (mut members, mut inputs) = (Members::default(), Vec::new());
        let answer = |users: &[UserId]| {
            let member = |user_id: &UserId| json!({ "user_id": user_id, "role": "member", "joined_seq": 1, "delivered_seq": 0, "read_seq": 0 });
            let users: Vec<_> = users.iter().map(member).collect();
            let page = json!({ "conversation_id": group, "members": users, "has_more": false });
            Ok(Reply::MemberPage(serde_json::from_value::<MemberPage>(page).expect("a page")))
        };
        let asked = |inputs: &mut Vec<Input>| match inputs.pop() {
            Some(Input::Request { ticket, .. }) => ticket,
            other => panic!("{other:?}"),
        };
        assert_matches!(members.of(group, &mut inputs), Known::Soon);
        let first = asked(&mut inputs);
        let left = json!({
            "id": EventId::from_u128(1), "conversation_id": group, "seq": 2, "message_no": 1, "kind": "left",
            "sender_id": ana, "created_at_ms": 1, "temp_id": "t",
        });
        let event = serde_json::from_value(left).expect("an event");
        members.observe(&[Change::Acked { order: Order(1), event: Box::new(event) }]);
        members.answered(first, answer(&[ana, bea]), &mut inputs);
        assert_matches!(members.of(group, &mut inputs), Known::Soon);
        let second = asked(&mut inputs);
        members.answered(second, answer(&[ana]), &mut inputs);
        assert_matches!(members.of(group, &mut inputs), Known::Members(known) if known == [ana]);
    }
}
