//! Slow mode: the time that a plain member or a viewer must wait between messages. Pure.

use std::collections::HashMap;

use tertulia_shard_map::UserId;
use tertulia_wire::cluster::{Authority, Refusal};

use super::{conversation::Conversation, rights::Act};

/// The last send time of each user who wrote within `wait_ms`. Loaded from the log when first needed, so slow mode
/// survives a take-over.
pub struct LastMessages {
    wait_ms: i64,
    sent_at_ms: HashMap<UserId, i64>,
}

impl Conversation {
    /// `None` if slow mode is off, or does not apply to this user.
    pub fn slow_mode_ms(&self, user: UserId, authority: Authority) -> Option<i64> {
        let seconds = Some(self.settings.get()?.slow_mode_s).filter(|seconds| *seconds > 0)?;
        let skips = self.permit(self.relation(user, authority), Act::SkipSlowMode);
        matches!(skips, Err(Refusal::NotAllowed(_))).then_some(i64::from(seconds) * 1000)
    }

    /// How long the user must still wait. `None` until [`learn_last_messages`](Self::learn_last_messages) has been called.
    pub fn slow_mode_left_ms(&self, user: UserId, now_ms: i64) -> Option<u64> {
        let Some(wait_ms) = self.slow_mode_ms(user, Authority::Member) else { return Some(0) };
        let known = self.last_messages.as_ref().filter(|known| known.wait_ms >= wait_ms)?;
        let left_ms = known.sent_at_ms.get(&user).map_or(0, |sent_at_ms| sent_at_ms + wait_ms - now_ms);
        Some(left_ms.clamp(0, wait_ms).unsigned_abs())
    }

    pub fn learn_last_messages(&mut self, sent_at_ms: HashMap<UserId, i64>) {
        let wait_ms = self.settings.get().map_or(0, |settings| i64::from(settings.slow_mode_s) * 1000);
        self.last_messages = Some(Box::new(LastMessages { wait_ms, sent_at_ms }));
    }

    pub fn note_message(&mut self, sender: UserId, now_ms: i64) {
        let Some(LastMessages { wait_ms, sent_at_ms }) = self.last_messages.as_deref_mut() else { return };
        if sent_at_ms.len() == sent_at_ms.capacity() {
            sent_at_ms.retain(|_, at_ms| *at_ms + *wait_ms > now_ms);
            // Leave spare capacity, so that the cost of pruning is amortised over the following messages.
            sent_at_ms.reserve(sent_at_ms.len());
        }
        sent_at_ms.insert(sender, now_ms);
    }
}
