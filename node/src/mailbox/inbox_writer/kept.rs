//! A user's own state of a conversation (pinned, archived, draft and so on), which is committed as part of the inbox
//! row.

use tertulia_shard_map::{Seq, Slot};
use tertulia_wire::{
    Open,
    client::KeptChange,
    cluster::{CallReply, Keep, Refusal},
};

use super::{InboxWriter, changes::Changes, memory::Memory};
use crate::{
    jobs::notify::{Fact, Item},
    mailbox::{fold, updates::SessionUpdate},
};

pub(super) fn decide(memory: &Memory, changes: &mut Changes, slot: Slot, keep: &Keep) {
    let key = (keep.user, keep.conversation);
    let row = changes.rows.get(&key).map(|(_, row)| row).or_else(|| memory.row(&key).flatten());
    if let Some(changed) = row.and_then(|row| fold::keep(row, keep)) {
        changes.rows.insert(key, (slot, changed));
        changes.kept.insert(key);
        let may_count_less =
            |it: &KeptChange| it.muted_until_ms > Some(0) || it.hidden_seq > Some(Seq::ZERO) || it.notify.is_some();
        if keep.change.get().is_some_and(may_count_less) {
            let item = Item { slot, user: keep.user, conversation: keep.conversation, seq: Seq::ZERO };
            changes.facts.push(Fact::Uncounted(item));
        }
    }
}

impl InboxWriter {
    /// After the commit, notifies the user's other sessions and builds the answer.
    pub(super) async fn kept(&mut self, changes: &Changes, slot: Slot, keep: &Keep) -> Result<CallReply, Refusal> {
        let Keep { user, conversation, origin, .. } = *keep;
        let row = self.memory.row(&(user, conversation)).ok_or(Refusal::StoreUnavailable)?.ok_or(Refusal::NotFound)?;
        let kept = Open::new(row.fields.value().kept.unwrap_or_default());
        if changes.kept.contains(&(user, conversation)) {
            self.send(SessionUpdate::Kept { slot, user, conversation, kept: kept.clone(), origin }).await;
        }
        Ok(CallReply::Keep(kept))
    }
}
