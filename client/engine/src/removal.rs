//! Cleared history and deleted conversations.
//!
//! Both raise a window's floor, at or below which no event is stored again. A deleted conversation is like one that has
//! not begun, so a pair that meets again continues above the floor.

use tertulia_shard_map::{ConversationId, Seq};
use tertulia_wire::client::{ConversationRow, KeptConversation};

use crate::{
    Change,
    engine::{Engine, Step},
    window::Window,
};

impl Engine {
    pub(crate) fn kept(&mut self, kept: KeptConversation, step: &mut Step<'_>) {
        self.clear(kept.conversation_id, kept.kept.cleared_seq, step);
        // A late reply must not bring a draft back.
        if !self.windows.get(&kept.conversation_id).is_some_and(Window::is_deleted) {
            step.changes.push(Change::Kept(kept));
        }
    }

    pub(crate) fn clear(&mut self, conversation: ConversationId, seq: Seq, step: &mut Step<'_>) {
        if seq == Seq::ZERO {
            return;
        }
        let window = self.windows.entry(conversation).or_insert_with(|| Window::new(conversation));
        window.clear(seq, &mut step.changes);
        self.repair.consider(window);
        self.marks.consider(window);
    }

    /// Applies the deletion at `seq`. `newest` is the conversation's newest event according to the same source.
    pub(crate) fn delete(&mut self, conversation: ConversationId, seq: Seq, newest: Seq, step: &mut Step<'_>) {
        let window = self.windows.entry(conversation).or_insert_with(|| Window::new(conversation));
        if seq <= window.deleted {
            return;
        }
        let had_begun = window.has_begun();
        if newest == seq {
            window.reset_if_unconfirmed(&mut step.changes);
        }
        (window.deleted, window.is_member) = (seq, true);
        window.knows_of(newest);
        // On a device that never had the conversation, an unsent message is meant to begin a new one.
        if had_begun && window.is_deleted() {
            self.outbox.withdraw_all(conversation);
            step.changes.push(Change::DropOutbox(conversation));
        }
        self.streams.end(|it| it.conversation == conversation, step);
        self.clear(conversation, seq, step);
        step.changes.push(Change::Deleted { conversation, seq });
    }

    /// Applies the deletion that a row reports. Returns whether the conversation has events after its last deletion.
    pub(crate) fn outlives_deletion(&mut self, row: &ConversationRow, step: &mut Step<'_>) -> bool {
        if let Some(seq) = row.deleted_seq {
            self.delete(row.conversation_id, seq, row.last_seq, step);
        }
        self.windows.get(&row.conversation_id).is_none_or(|it| it.deleted == Seq::ZERO || row.last_seq > it.deleted)
    }
}
