//! Sends claimed messages to the owners of their conversations.

use std::collections::BTreeMap;

use futures_util::future::join_all;
use tertulia_runtime::clock;
use tertulia_shard_map::{Epoch, Slot};
use tertulia_wire::cluster::{Refusal, ScheduledAppend};

use super::redirect;
use crate::{cluster::peers::Peers, errors, features::sanctions, metrics as names, store::Store};

/// The longest postponement for slow mode, which may be turned off in the meantime.
const POSTPONE_MAX_MS: u64 = 30_000;

/// A claimed message whose outcome is known.
#[derive(Clone)]
pub(super) struct Attempted {
    pub message: ScheduledAppend,
    /// Set if slow mode holds it back. Otherwise it is sent, or has `failed` for good.
    pub retry_at_ms: Option<i64>,
}

pub(super) async fn send(
    peers: &Peers,
    store: &Store,
    owned: (Slot, Epoch),
    mut claimed: Vec<ScheduledAppend>,
) -> Vec<Attempted> {
    if let Err(error) = sanctions::apply(store, owned, claimed.iter_mut().map(|it| &mut it.append).collect()).await {
        tracing::debug!(error = %errors::chain(&error), "scheduled messages delayed: failed to read sender profiles");
        count("delayed");
        return Vec::new();
    }
    let mut by_conversation = BTreeMap::<_, Vec<_>>::new();
    for message in claimed {
        by_conversation.entry(message.append.conversation).or_default().push(message);
    }
    join_all(by_conversation.into_values().map(|messages| in_order(peers, store, owned, messages))).await.concat()
}

/// Sends the messages in order, and stops at the first unknown outcome. Slow mode postpones only that sender's
/// messages.
async fn in_order(
    peers: &Peers,
    store: &Store,
    owned: (Slot, Epoch),
    messages: Vec<ScheduledAppend>,
) -> Vec<Attempted> {
    let (mut attempted, mut slowed) = (Vec::new(), BTreeMap::new());
    for mut message in messages {
        let sender = message.append.sender;
        if message.failed.is_none() && !slowed.contains_key(&sender) {
            match redirect::append(peers, store, owned, message.append.clone()).await {
                Ok(_) => {}
                Err(Refusal::SlowMode { retry_after_ms }) => {
                    slowed.insert(sender, clock::unix_ms() + retry_after_ms.min(POSTPONE_MAX_MS) as i64);
                }
                Err(refusal) if refusal.final_code().is_some() => message.failed = refusal.final_code(),
                Err(_) => {
                    count("delayed");
                    break;
                }
            }
        }
        let retry_at_ms = slowed.get(&sender).copied().filter(|_| message.failed.is_none());
        count(match (message.failed, retry_at_ms) {
            (Some(_), _) => "refused",
            (None, Some(_)) => "delayed",
            (None, None) => "sent",
        });
        attempted.push(Attempted { message, retry_at_ms });
    }
    attempted
}

fn count(outcome: &'static str) {
    metrics::counter!(names::SCHEDULED_TOTAL, "outcome" => outcome).increment(1);
}
