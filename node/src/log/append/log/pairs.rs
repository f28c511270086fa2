//! Two users can have several direct conversations, distinguished by a key. Their blocks are stored only in the plain
//! one, which has no key and is in the same slot.

use std::collections::HashMap;

use tertulia_shard_map::{ConversationId, DirectPair, Generations, Slot};

use super::Log;
use crate::{
    log::append::{
        APP, Request,
        conversation::{Conversation, Kind},
    },
    store::{ConversationKey, StoredConversation},
};

impl Conversation {
    /// The two users, if this is a keyed direct conversation.
    pub(super) fn keyed_pair(&self) -> Option<DirectPair> {
        let Kind::Direct(pair) = self.kind else { return None };
        self.settings.get()?.key.as_ref().map(|_| pair)
    }
}

impl Log {
    /// The plain conversations to load for the blocks of keyed ones. Call it after the commands' conversations are
    /// loaded.
    pub fn missing_pairs<'a>(
        &mut self,
        commands: impl Iterator<Item = (Slot, &'a Request)>,
    ) -> HashMap<ConversationKey, DirectPair> {
        let mut missing = HashMap::new();
        if !self.has_keyed {
            return missing;
        }
        for (slot, request) in commands {
            let conversation = self.conversations.peek(&request.conversation());
            let Some(pair) = conversation.and_then(Conversation::keyed_pair) else { continue };
            let id = pair.conversation_id();
            if self.conversations.get_mut(&id).is_none() {
                missing.insert(ConversationKey { slot, id }, pair);
            }
        }
        missing
    }

    /// Caches the loaded plain conversations. A missing one is cached as empty, so that the next message needs no
    /// look-up.
    pub fn load_pairs(&mut self, missing: HashMap<ConversationKey, DirectPair>, stored: Vec<StoredConversation>) {
        let mut stored: HashMap<_, _> = stored.into_iter().map(|it| (it.id, it)).collect();
        for (ConversationKey { slot, id }, pair) in missing {
            match stored.remove(&id) {
                Some(found) => self.load(slot, found),
                None => self.conversations.insert(id, Conversation::provisional(slot, Kind::Direct(pair), APP, 0)),
            }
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
