//! Admits imports, which yield to the cluster's own work.

use std::time::Duration;

use tertulia_runtime::rpc::Responder;
use tertulia_shard_map::{Level, Slot};
use tertulia_wire::{
    Trace,
    cluster::{
        Action, IMPORT_ENTRIES_MAX, Import, ImportAction, ImportEntry, ImportKey, ImportProfile, Imported, Refusal,
    },
};

use super::{NodeService, calls::pass, mailboxes::check_profile};
use crate::log::append::Request;

/// Live messages reach mailboxes behind the imported ones of their slot. Above this lag, imports wait.
const DELIVERY_LAG_MAX: Duration = Duration::from_millis(250);
const RETRY_AFTER_MS: u64 = 50;

impl NodeService {
    pub(super) fn import(&self, import: Box<Import>, trace: Option<Trace>, reply: Responder) {
        let needed = import.entries.iter().map(ImportEntry::level).max().unwrap_or_default();
        match self.require_level(needed).and_then(|()| self.admit(&import)) {
            Ok(()) => self.write(Request::Import(import), trace, reply),
            Err(refusal) => reply.refuse(refusal),
        }
    }

    pub(super) fn import_profile(&self, profile: Box<ImportProfile>, reply: Responder) {
        let checked = self.require_level(profile.level()).and_then(|()| check_profile(&profile.change));
        pass(checked.and_then(|()| self.of_user(profile.change.user)), reply, |slot, serving, reply| {
            self.shared.mailboxes.import_profile(slot, serving.epoch, serving.store, profile, reply);
        });
    }

    fn require_level(&self, needed: Level) -> Result<(), Refusal> {
        if self.shared.map.borrow().as_ref().is_some_and(|map| map.level() < needed) {
            return Err(Refusal::NotAllowed(format!("this import needs a cluster at level {needed}")));
        }
        Ok(())
    }

    fn admit(&self, import: &Import) -> Result<(), Refusal> {
        let slot_of = |entry: &ImportEntry| -> Option<Slot> {
            Some(self.shared.map.borrow().as_ref()?.slot_of_conversation(entry.conversation))
        };
        let is_sound = |entry: &ImportEntry| slot_of(entry).is_none_or(|slot| slot == import.slot) && is_sound(entry);
        if !(1..=IMPORT_ENTRIES_MAX).contains(&import.entries.len()) || !import.entries.iter().all(is_sound) {
            return Err(Refusal::Invalid(format!(
                "expected 1 to {IMPORT_ENTRIES_MAX} valid import entries, all in one slot"
            )));
        }
        if self.shared.load.backlog.measured_lag() > DELIVERY_LAG_MAX {
            return Err(Refusal::Overloaded { retry_after_ms: RETRY_AFTER_MS });
        }
        Ok(())
    }
}

/// A key with a NUL would fail the look-up of the whole batch, and one without its marker would pass for a live event.
fn is_sound(entry: &ImportEntry) -> bool {
    let is_key = |key: &ImportKey| ImportKey::id_in(key.as_temp_id()).is_some() && !key.as_temp_id().contains('\0');
    let is_own_sound = match &entry.what {
        Imported::Event { action: ImportAction::Group(action), .. }
            if !action.kind().is_of_groups() && !matches!(action, Action::HandOver(_) | Action::OpenDirect(_)) =>
        {
            false
        }
        Imported::Event { key, .. } => is_key(key),
        Imported::Mark { .. } | Imported::Block { .. } => true,
    };
    is_own_sound && entry.names().all(|name| is_key(&name.key))
}
