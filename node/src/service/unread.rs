//! Tells a worker whether the webhook `message.unread` is still needed.

use std::sync::Arc;

use tertulia_runtime::clock;
use tertulia_shard_map::Slot;
use tertulia_wire::cluster::{GroupSize, Refusal, StillUnread, Unneeded, UnreadCheck};

use super::{Shared, mailboxes::flush};
use crate::{cluster::slots::Serving, store::InboxKey};

pub(super) async fn check(
    shared: Arc<Shared>,
    slot: Slot,
    serving: Serving,
    check: UnreadCheck,
) -> Result<StillUnread, Refusal> {
    let UnreadCheck { user, conversation, seq, sender, mentioned } = check;
    let store = shared.stores.get(&serving.store).ok_or(Refusal::Internal)?;
    flush(&shared, slot, serving.store, user).await?;
    let rows = store.load_inbox_rows(&[InboxKey { slot, user, conversation }]).await;
    let row = rows.map_err(|error| shared.refusal(&error))?.pop().flatten().map(|stored| stored.row);
    // This read checks the fence, so it comes last and thereby validates the earlier read of the inbox row.
    let facts = store.notice_facts(slot, serving.epoch, user, conversation, sender).await;
    let (facts, _) = facts.map_err(|error| shared.refusal(&error))?;
    let is_large = row.as_ref().is_some_and(|row| row.size == GroupSize::Large);
    let is_wanted = facts.notify.admits(mentioned) && (mentioned || !is_large);
    Ok(match row.filter(|row| row.last_seq >= seq) {
        _ if facts.disabled => StillUnread::No(Unneeded::NoDevice),
        _ if facts.blocked => StillUnread::No(Unneeded::Blocked),
        _ if facts.muted_until_ms > clock::unix_ms() || !is_wanted => StillUnread::No(Unneeded::Muted),
        Some(row) if row.read_seq >= seq || row.unread() == 0 => StillUnread::No(Unneeded::Seen),
        Some(row) => StillUnread::Yes { unread: row.unread() },
        None => StillUnread::NotDelivered,
    })
}
