//! Lets each conversation's news out at most once in an interval. Pure.
//!
//! With a minute, news at 0 s goes at once, and that of 10 s and 20 s goes together at 60 s. News at 130 s goes at once again.

use std::collections::{BTreeSet, HashMap};

use tertulia_shard_map::ConversationId;

/// The most conversations that are paced at once. The news of further ones is dropped.
const CONVERSATIONS_MAX: usize = 100_000;

pub(super) struct Pace<T> {
    interval_ms: i64,
    /// The conversations that have a timer, and their news since the last turn.
    waiting: HashMap<ConversationId, Option<T>>,
    timers: BTreeSet<(i64, ConversationId)>,
}

impl<T> Pace<T> {
    pub fn new(interval_ms: i64) -> Self {
        Self { interval_ms, waiting: HashMap::new(), timers: BTreeSet::new() }
    }

    /// Replaces the conversation's waiting news, if it has any, by what `merge` makes of it.
    pub fn add(&mut self, conversation: ConversationId, now_ms: i64, merge: impl FnOnce(Option<T>) -> T) {
        if !self.waiting.contains_key(&conversation) {
            if self.waiting.len() >= CONVERSATIONS_MAX {
                return;
            }
            self.timers.insert((now_ms, conversation));
        }
        let news = self.waiting.entry(conversation).or_default();
        *news = Some(merge(news.take()));
    }

    pub fn next_ms(&self) -> Option<i64> {
        self.timers.first().map(|(at_ms, _)| *at_ms)
    }

    /// Takes the news whose turn has come.
    pub fn due(&mut self, now_ms: i64) -> Vec<(ConversationId, T)> {
        let mut due = Vec::new();
        while self.next_ms().is_some_and(|at_ms| at_ms <= now_ms)
            && let Some((_, conversation)) = self.timers.pop_first()
        {
            if let Some(news) = self.waiting.remove(&conversation).flatten() {
                self.waiting.insert(conversation, None);
                self.timers.insert((now_ms + self.interval_ms, conversation));
                due.push((conversation, news));
            }
        }
        due
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_first_news_goes_at_once_and_later_news_together_after_the_interval() {
        let (mut pace, group) = (Pace::new(60), ConversationId::from_u128(1));
        let mut gone = Vec::new();
        for now in 0..300 {
            if [0, 10, 20, 70, 200].contains(&now) {
                pace.add(group, now, |earlier: Option<Vec<i64>>| [earlier.unwrap_or_default(), vec![now]].concat());
            }
            gone.extend(pace.due(now).into_iter().map(|(_, news)| (now, news)));
        }
        assert_eq!(gone, [(0, vec![0]), (60, vec![10, 20]), (120, vec![70]), (200, vec![200])]);
        assert_eq!((pace.next_ms(), pace.waiting.len()), (None, 0));
    }
}
