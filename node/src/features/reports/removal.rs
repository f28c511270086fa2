//! Deletes a user's messages and reactions, conversation by conversation, with ordinary commands of the app or of an admin.

use futures_util::future::join_all;
use tertulia_shard_map::{ConversationId, Epoch, EventId, Slot, UserId};
use tertulia_wire::{
    Open, ReactionChange,
    cluster::{
        Action, AddedReaction, Append, AppendFacts, Authority, Refusal, WrittenRead, call::personal, server_temp_id,
    },
    reports::Removal,
};

use super::processor::ReportProcessor;
use crate::{log::append::APP, metrics as names, store::RemovalCursor};

/// Pages without a message that one step may pass over. A page with messages ends the step.
const PAGES_PER_STEP: usize = 20;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Step {
    Continues,
    Finished,
    /// An owner or the store did not answer.
    Stuck,
}

/// Advances the count and the cursor together, by whole pages. A page that is repeated finds its own deletions by their `temp_id`s, so
/// each is counted once.
pub(super) async fn step(
    processor: &ReportProcessor,
    (slot, epoch): (Slot, Epoch),
    (removal, by): (&mut Removal, Option<UserId>),
    cursor: &mut RemovalCursor,
) -> Step {
    for _ in 0..PAGES_PER_STEP {
        let (conversation, after) = match (cursor.conversation, cursor.after.clone(), removal.conversation_id) {
            (Some(conversation), Some(after), _) => (conversation, after),
            (None, _, Some(only)) => (only, String::new()),
            (Some(_), None, Some(_)) => return Step::Finished,
            (done, _, None) => match next_conversation(processor, (slot, epoch), removal.user_id, done).await {
                Ok(Some(next)) => (next, String::new()),
                Ok(None) => return Step::Finished,
                Err(_) => return Step::Stuck,
            },
        };
        let (user, since_ms, until_ms) = (removal.user_id, removal.since_ms, removal.created_at_ms);
        let read = WrittenRead { conversation, user, since_ms, until_ms, after };
        let Ok(page) = processor.peers.ask_owner(|map| map.slot_of_conversation(conversation), read).await else {
            return Step::Stuck;
        };

        let is_empty = page.messages.is_empty() && page.reactions.is_empty();
        let undo = |event, action| undo(processor, (removal, by), (conversation, event), action);
        let withdrawals = page.reactions.into_iter().map(|AddedReaction { event, message, emoji }| {
            undo(event, Action::React { message, emoji, change: ReactionChange::Remove })
        });
        if join_all(withdrawals).await.contains(&None) {
            return Step::Stuck;
        }
        let deletions = page.messages.iter().map(|&message| undo(message, Action::Delete { message }));
        let Some(removed) = join_all(deletions).await.into_iter().sum::<Option<u64>>() else { return Step::Stuck };
        metrics::counter!(names::MESSAGES_REMOVED_TOTAL).increment(removed);
        removal.removed += removed;
        *cursor = RemovalCursor { conversation: Some(conversation), after: page.next };
        if !is_empty {
            break;
        }
    }
    Step::Continues
}

/// First come the conversations in the user's inbox, by id. Then come those in which they have written without joining, by
/// slot and id.
async fn next_conversation(
    ReportProcessor { store, peers, .. }: &ReportProcessor,
    (slot, epoch): (Slot, Epoch),
    user: UserId,
    done: Option<ConversationId>,
) -> anyhow::Result<Option<ConversationId>> {
    let is_in_inbox = |id: ConversationId| async move {
        let before = id.to_u128().checked_sub(1).map(ConversationId::from_u128);
        anyhow::Ok(store.next_conversation(slot, epoch, user, before).await? == Some(id))
    };
    let mut after = match done {
        Some(id) if !is_in_inbox(id).await? => done,
        _ => match store.next_conversation(slot, epoch, user, done).await? {
            None => None,
            next => return Ok(next),
        },
    };
    let slots = peers.map().borrow().as_ref().ok_or(Refusal::NotInitialised)?.slot_count();
    let first = after.map(|id| slots.of_conversation(id));
    for slot in Vec::from_iter(slots.slots().filter(|slot| Some(*slot) >= first)) {
        loop {
            let (found, next) = peers.ask_owner(|_| slot, personal::Conversations { slot, user, after }).await?;
            for it in found {
                if it.has_events && !is_in_inbox(it.conversation).await? {
                    return Ok(Some(it.conversation));
                }
            }
            after = next;
            if after.is_none() {
                break;
            }
        }
    }
    Ok(None)
}

/// Returns 1 if this removal has undone the event, 0 if something else has or it must stay, and `None` if that is not known.
async fn undo(
    processor: &ReportProcessor,
    (removal, by): (&Removal, Option<UserId>),
    (conversation, event): (ConversationId, EventId),
    action: Action,
) -> Option<u64> {
    let reaction_of = matches!(action, Action::React { .. }).then_some(removal.user_id);
    let append = Append {
        conversation,
        direct_peer: None,
        sender: by.unwrap_or(APP),
        authority: if by.is_some() { Authority::Member } else { Authority::App },
        origin: None,
        temp_id: server_temp_id(format_args!("removal:{}:{event}", removal.removal_id)),
        action,
        facts: Open::new(AppendFacts { reaction_of, ..AppendFacts::default() }),
    };
    match processor.peers.append(append).await {
        Ok(_) => Some(1),
        Err(Refusal::NoChange(_) | Refusal::NotFound | Refusal::NotAllowed(_) | Refusal::NeedsPeople) => Some(0),
        Err(_) => None,
    }
}
