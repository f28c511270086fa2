//! Applies sanctions to messages that a node sends for their senders: scheduled ones, and held ones that are released.

use tertulia_runtime::clock;
use tertulia_shard_map::{ConversationId, Epoch, Slot};
use tertulia_wire::{
    client::ProfileFields,
    cluster::{Append, Treatment},
    sanctions::Writing,
};

use crate::store::{Store, StoreError};

/// Applies the sanctions that are in force now. All senders must belong to this slot.
pub async fn apply(store: &Store, (slot, epoch): (Slot, Epoch), appends: Vec<&mut Append>) -> Result<(), StoreError> {
    let senders: Vec<_> = appends.iter().map(|it| it.sender).collect();
    let (profiles, now_ms) = (store.profiles(slot, epoch, &senders).await?, clock::unix_ms());
    for append in appends {
        let fields = profiles.iter().find(|it| it.user == append.sender).and_then(|it| it.fields.get());
        if let Some(treatment) = fields.and_then(|it| treatment(it, append.conversation, now_ms)) {
            append.moderate(treatment);
        }
    }
    Ok(())
}

fn treatment(sender: &ProfileFields, conversation: ConversationId, now_ms: i64) -> Option<Treatment> {
    // A merged account may not send: that would bypass the blocks and sanctions of the account that replaced it.
    if sender.merged_into.is_some() {
        return Some(Treatment::Withheld);
    }
    match sender.sanctions.writing(conversation, now_ms) {
        Writing::Free => None,
        Writing::Shadowed => Some(Treatment::Shadowed),
        Writing::Barred(_) => Some(Treatment::Withheld),
    }
}

#[cfg(test)]
mod tests {
    use std::assert_matches;

    use tertulia_shard_map::UserId;

    use super::*;

    #[test]
    fn messages_of_a_merged_account_are_withheld() {
        let of = |merged_into| {
            treatment(&ProfileFields { merged_into, ..ProfileFields::default() }, ConversationId::from_u128(1), 1)
        };
        assert!(of(None).is_none());
        assert_matches!(of(Some(UserId::from_u128(2))), Some(Treatment::Withheld));
    }
}
