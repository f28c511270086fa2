//! Moves the read mark, but not over messages that the user could not read yet.

use tertulia_client_engine::Input;
use tertulia_client_store::MissingKeys;
use tertulia_shard_map::{ConversationId, Seq};

use super::{Driver, explain};
use crate::{ClientError, changes::ClientEvent};

impl Driver {
    /// Returns the input for the engine, if the mark has moved.
    pub(super) fn see(&mut self, conversation: ConversationId, shown: Seq) -> Result<Option<Input>, ClientError> {
        let mut seq = self.store.reads().readable_to(conversation, shown, MissingKeys::MayBeRestored)?;
        if seq < shown {
            match self.encrypter.missing_keys(&mut self.store)? {
                Some(keys) => seq = self.store.reads().readable_to(conversation, shown, keys)?,
                None => drop(self.held_marks.insert(conversation, shown)),
            }
        }
        let has_moved = self.store.see(conversation, seq)?;
        self.touched.list |= has_moved;
        Ok(has_moved.then_some(Input::Seen { conversation, seq }))
    }

    /// Moves the marks that have waited for the answer whether the user has a backup, if the user has none.
    pub(super) fn release_marks(&mut self) -> Vec<Input> {
        let Some(has_backup) = self.encrypter.user_has_backup() else { return Vec::new() };
        let mut inputs = Vec::new();
        for (conversation, shown) in std::mem::take(&mut self.held_marks).into_iter().filter(|_| !has_backup) {
            match self.see(conversation, shown) {
                Ok(input) => inputs.extend(input),
                Err(error) => self.announcer.notify(ClientEvent::StorageFailed { reason: explain(&error) }),
            }
        }
        inputs
    }
}
