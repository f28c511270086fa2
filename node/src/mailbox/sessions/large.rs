//! Pushes events of large groups to the members attached here, without a commit or a new rev. A client detects a missed
//! event by its seq.

use std::collections::HashMap;

use tertulia_runtime::rpc::ConnectionId;
use tertulia_shard_map::{ConversationId, SessionId, UserId};
use tertulia_wire::{
    EventKind, EventRecord, Trace,
    cluster::{Announcement, CrowdBatch, Head, Notice, SessionGroup},
};
use tokio::time::Instant;

use super::{
    super::pushes::{Pushes, is_deletion},
    Sessions,
    crowds::{Run, Selection, with_own_stream},
};

impl Sessions {
    pub(super) fn announce(&mut self, announcement: Announcement, pushes: &mut Pushes) {
        let record = &announcement.event.record;
        let trace_id = announcement.event.trace.map(tracing::field::display);
        tracing::debug!(trace_id, event = %record.id, "large group event announced");
        for user in &announcement.leaving {
            self.leave(*user, record, pushes);
        }
        self.large.announced(record.conversation, record.seq);
        if record.is_imported() || is_deletion(record) {
            return self.push_announcement(&announcement, pushes);
        }
        let members = self.large.member_count(record.conversation);
        if let Some(announcement) = self.crowds.offer(announcement, members, Instant::now()) {
            self.push_announcement(&announcement, pushes);
        }
    }

    /// Removes a user from a large group. Buffered events are pushed first, because a former member cannot fetch them.
    pub(super) fn leave(&mut self, user: UserId, left: &EventRecord, pushes: &mut Pushes) {
        if let Some(since) = self.large.since(user, left.conversation) {
            for waiting in self.crowds.waiting(left.conversation) {
                let event = &waiting.event;
                if (since..left.seq).contains(&event.record.seq) && with_own_stream(waiting).all(|it| it != user) {
                    self.push_to_member(user, (&event.record, event.trace), event.origin, pushes);
                }
            }
        }
        let dropped = self.large.leaves(user, left.conversation, left.seq);
        self.interest.remove(dropped);
    }

    fn push_announcement(&self, announcement: &Announcement, pushes: &mut Pushes) {
        let event = &announcement.event;
        let except = |user| with_own_stream(announcement).any(|it| it == user);
        self.push_to_members((&event.record, event.trace), event.origin, pushes, except);
    }

    pub(super) fn push_to_crowds(&mut self) {
        while let Some(run) = self.crowds.take_due(Instant::now()) {
            self.push_run(&run);
        }
    }

    fn push_run(&self, run: &Run) {
        let mut by_router: HashMap<ConnectionId, HashMap<Selection, Vec<SessionId>>> = HashMap::new();
        for (user, since) in self.large.members(run.conversation) {
            let Some(slot) = self.slot_of.get(&user) else { continue };
            let selection = run.select(user, since, || self.large.joined_seq(user, run.conversation));
            for attached in self.sessions_of(*slot, user) {
                let of_router = by_router.entry(attached.connection).or_default();
                of_router.entry(selection.clone()).or_default().push(attached.session);
            }
        }
        for (router, audiences) in by_router {
            let audience = |(selection, sessions)| SessionGroup { items: run.indexes(selection), sessions };
            let audiences = Vec::from_iter(audiences.into_iter().map(audience));
            let pushes = audiences.iter().map(|it| it.items.len() * it.sessions.len()).sum();
            let (items, traces) = run.items().unzip();
            self.notify_router(router, pushes, [Notice::Crowd(CrowdBatch { items, traces, audiences })]);
        }
    }

    fn push_to_members(
        &self,
        (record, trace): (&EventRecord, Option<Trace>),
        origin: Option<SessionId>,
        pushes: &mut Pushes,
        except: impl Fn(UserId) -> bool,
    ) {
        if record.is_imported() {
            return;
        }
        let members = self.large.members(record.conversation);
        for (user, _) in members.filter(|&(user, since)| since <= record.seq && !except(user)) {
            self.push_to_member(user, (record, trace), origin, pushes);
        }
    }

    fn push_to_member(
        &self,
        user: UserId,
        (record, trace): (&EventRecord, Option<Trace>),
        origin: Option<SessionId>,
        pushes: &mut Pushes,
    ) {
        let Some(slot) = self.slot_of.get(&user) else { return };
        let is_edit = record.kind == EventKind::Edit;
        let joined_seq = is_edit.then(|| self.large.joined_seq(user, record.conversation)).flatten();
        for attached in self.sessions_of(*slot, user).iter().filter(|it| Some(it.session) != origin) {
            pushes.add_event((attached.connection, attached.session), (user, joined_seq), (record, trace));
        }
    }

    /// Fetches the newest event of each group whose owner reports a higher seq than was announced here.
    pub(super) fn heads(&mut self, heads: Vec<(ConversationId, Option<Head>)>) {
        for (conversation, head) in heads {
            if let Some(head) = head
                && self.large.is_behind(conversation, &head)
            {
                self.interest.fetch(conversation);
            }
        }
    }

    /// Pushes a group's newest event after announcements were missed. Clients see the gap in seqs and fetch the rest.
    pub(super) fn newest(
        &mut self,
        conversation: ConversationId,
        record: Option<Box<EventRecord>>,
        pushes: &mut Pushes,
    ) {
        if self.large.fetched(conversation, record.as_ref().map(|record| record.seq))
            && let Some(record) = record
        {
            self.push_to_members((&record, None), None, pushes, |_| false);
        }
    }
}
