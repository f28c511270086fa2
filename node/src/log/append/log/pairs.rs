//! Two users can have several direct conversations, distinguished by a key. Their blocks are stored only in the plain
//! one, which has no key and is in the same slot.

use tertulia_shard_map::{ConversationId, DirectPair, Generations, Slot};

use super::Log;
use crate::log::append::{
    APP,
    rules::conversation::{Conversation, Kind},
};

impl Conversation {
    /// The two users, if this is a keyed direct conversation.
    pub(super) fn keyed_pair(&self) -> Option<DirectPair> {
        let Kind::Direct(pair) = self.kind else { return None };
        self.settings.get()?.key.as_ref().map(|_| pair)
    }
}

impl Log {
    /// Caches a plain conversation that the store does not have as empty, so that the next message needs no look-up.
    pub fn learn_empty_pair(&mut self, slot: Slot, pair: DirectPair) {
        let id = pair.conversation_id();
        if !self.conversations.contains(&id) {
            self.conversations.insert(id, Conversation::provisional(slot, Kind::Direct(pair), APP, 0));
        }
    }
}

/// Copies the block state from the pair's plain conversation to a keyed one. `None` if the plain one is not loaded,
/// which happens when this batch has opened the keyed one.
pub(super) fn with_block(
    conversations: &mut Generations<ConversationId, Conversation>,
    id: ConversationId,
    pair: DirectPair,
) -> Option<&mut Conversation> {
    let is_blocked = conversations.peek(&pair.conversation_id())?.is_blocked();
    let conversation = conversations.get_mut(&id)?;
    conversation.pair_is_blocked = is_blocked;
    Some(conversation)
}
