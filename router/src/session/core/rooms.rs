//! A session's commands for the [rooms](crate::session::rooms) that it watches.

use std::sync::Arc;

use tertulia_shard_map::ConversationId;
use tertulia_wire::{
    client::{CommandId, ErrorCode, ErrorReply, Reply, RoomQuery},
    cluster::Refusal,
};

use super::{Core, Effect, Job, Now, Phase, Seat};
use crate::commands::{Failure, ReplyContext, error_of};

/// The most rooms that one session watches.
const ROOMS_MAX: usize = 16;

impl Core {
    pub(super) fn seat(&self, room: ConversationId) -> Option<&Arc<Seat>> {
        self.seats.iter().find(|seat| seat.room == room && seat.is_in_use())
    }

    pub(super) fn watch_room(
        &mut self,
        id: Option<CommandId>,
        kind: &'static str,
        query: &RoomQuery,
        now: Now,
        effects: &mut Vec<Effect>,
    ) {
        if self.refuses_more(id, effects) {
            return;
        }
        match self.new_seat(query.conversation_id) {
            Ok(seat) => {
                let job = Job::WatchRoom(self.shared.rooms.watch(&seat, query.totals));
                self.seats.push(seat);
                self.query(id, kind, ReplyContext::WatchRoom, job, now, effects);
            }
            Err(refusal) => self.answer(id, kind, Reply::Error(error_of(Failure::Refused(refusal))), effects),
        }
    }

    /// It replaces an earlier seat in the room.
    fn new_seat(&mut self, room: ConversationId) -> Result<Arc<Seat>, Refusal> {
        self.seats.retain(|seat| seat.room != room && seat.is_in_use());
        match &self.phase {
            _ if self.seats.len() >= ROOMS_MAX => {
                Err(Refusal::LimitReached(format!("a session can watch at most {ROOMS_MAX} rooms; unwatch one first")))
            }
            Phase::Active { identity, .. } => Ok(Seat::of_user(room, self.restraints.person(identity.user, room))),
            Phase::Visiting(visit) if visit.visitor.room == room => Ok(Seat::of_visitor(room)),
            _ => Err(Refusal::NotFound),
        }
    }

    pub(super) fn heart(
        &self,
        id: Option<CommandId>,
        kind: &'static str,
        room: ConversationId,
        now: Now,
        effects: &mut Vec<Effect>,
    ) {
        let Some(seat) = self.seat(room) else {
            let error = ErrorReply::new(ErrorCode::NotFound, "this session does not watch the room");
            return self.answer(id, kind, Reply::Error(error), effects);
        };
        if self.shared.moderation.screen(&self.restraints, now.unix_ms).lets_type(room) {
            seat.add_heart();
        }
        self.answer(id, kind, Reply::Ok, effects);
    }
}
