//! Spaces the commits of a lane that serves many conversations, so that more commands share each. Pure.
//!
//! A commit costs Postgres several times as much as a message in it. A lane with few conversations never waits, because each
//! of their senders may be waiting for an acknowledgement before it sends again.

use std::{collections::HashSet, time::Duration};

use tertulia_shard_map::ConversationId;
use tokio::time::Instant;

/// The shortest time from one batch of a busy lane to the next.
const INTERVAL: Duration = Duration::from_millis(5);
/// A lane is busy if so many conversations had commands within one window, and stays so for another.
const BUSY_CONVERSATIONS: usize = 32;
const WINDOW: Duration = Duration::from_millis(100);

pub(super) struct Pace {
    conversations: HashSet<ConversationId>,
    window_ends: Instant,
    busy_until: Instant,
    not_before: Instant,
}

impl Pace {
    pub fn new(now: Instant) -> Self {
        Self { conversations: HashSet::new(), window_ends: now, busy_until: now, not_before: now }
    }

    /// Notes a batch that begins now.
    pub fn begin(&mut self, conversations: impl IntoIterator<Item = ConversationId>, now: Instant) {
        if now >= self.window_ends {
            self.conversations.clear();
            self.window_ends = now + WINDOW;
        }
        self.conversations.extend(conversations.into_iter().take(BUSY_CONVERSATIONS));
        if self.conversations.len() >= BUSY_CONVERSATIONS {
            self.busy_until = self.window_ends + WINDOW;
        }
        self.not_before = if now < self.busy_until { now + INTERVAL } else { now };
    }

    /// When the next batch may begin, unless that is now.
    pub fn next_at(&self, now: Instant) -> Option<Instant> {
        (self.not_before > now).then_some(self.not_before)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Whether the lane waits after a batch each millisecond, which go round so many conversations.
    fn waits(pace: &mut Pace, conversations: u128, from: Instant) -> bool {
        let at = |ms: u32| from + Duration::from_millis(ms.into());
        (0..=300).for_each(|ms| pace.begin([ConversationId::from_u128(u128::from(ms) % conversations)], at(ms)));
        pace.next_at(at(300)).is_some()
    }

    #[test]
    fn only_a_lane_with_many_conversations_waits_between_batches() {
        let start = Instant::now();
        let mut pace = Pace::new(start);
        let loads = [(1, false), (100, true), (10, false)];
        for (second, (conversations, is_expected)) in (0..).zip(loads) {
            assert_eq!(
                waits(&mut pace, conversations, start + Duration::from_secs(second)),
                is_expected,
                "{conversations}"
            );
        }
    }
}
