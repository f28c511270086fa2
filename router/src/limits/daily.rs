//! Daily limits in this router's memory, which hold when Redis does not answer. Pure: time comes from the caller.
//!
//! A user's day begins with the first item that it counts. An item counts once in it, so a retry is free.

use std::{
    collections::{HashMap, HashSet},
    time::{Duration, Instant},
};

use super::{Limit, LimitKey, redis::Counted};

/// The most items whose ids are kept. Further ones count each time.
const ITEMS_MAX: usize = 1_000_000;
/// The most days in memory. Further users are not counted.
const DAYS_MAX: usize = 500_000;
const SWEEP_EVERY: Duration = Duration::from_secs(600);

/// Something that counts against a daily limit.
#[derive(Debug, Clone, Copy)]
pub struct Item {
    pub id: u64,
    pub weight: u32,
}

#[derive(Default)]
pub struct Days {
    days: HashMap<LimitKey, Day>,
    items: usize,
    sweep_at: Option<Instant>,
}

struct Day {
    ends: Instant,
    used: u32,
    ids: HashSet<u64>,
}

impl Days {
    /// Whether further items would count each time.
    pub const fn is_full(&self) -> bool {
        self.items >= ITEMS_MAX
    }

    /// Admits all items, whose ids must differ, or none.
    pub fn count(&mut self, limit_key: LimitKey, limit: Limit, items: &[Item], now: Instant) -> Counted {
        if self.days.get(&limit_key).is_some_and(|day| day.ends <= now) {
            self.days.remove(&limit_key);
        }
        if self.sweep_at.is_none_or(|at| at <= now) {
            self.days.retain(|_, day| day.ends > now);
            self.items = self.days.values().map(|day| day.ids.len()).sum();
            self.sweep_at = Some(now + SWEEP_EVERY);
        }
        if self.days.len() >= DAYS_MAX && !self.days.contains_key(&limit_key) {
            return Counted::Admitted { remaining: limit.count, resets_in: limit.window };
        }
        let day = self.days.entry(limit_key).or_insert_with(|| Day {
            ends: now + limit.window,
            used: 0,
            ids: HashSet::new(),
        });
        let new = Vec::from_iter(items.iter().filter(|item| !day.ids.contains(&item.id)));
        let used = new.iter().fold(day.used, |used, item| used.saturating_add(item.weight));
        let resets_in = day.ends - now;
        let Some(remaining) = limit.count.checked_sub(used) else { return Counted::Refused { resets_in } };
        day.used = used;
        if self.items < ITEMS_MAX {
            self.items += new.len();
            day.ids.extend(new.iter().map(|item| item.id));
        }
        Counted::Admitted { remaining, resets_in }
    }
}

#[cfg(test)]
mod tests {
    use tertulia_shard_map::UserId;

    use super::{super::Action, *};

    const LIMIT: Limit = Limit { count: 5, window: Duration::from_secs(100) };

    #[test]
    fn a_day_counts_each_item_once_and_a_request_wholly_or_not_at_all() {
        let (mut days, start) = (Days::default(), Instant::now());
        let mut left = |user, items: &[(u64, u32)], second| {
            let items = Vec::from_iter(items.iter().map(|&(id, weight)| Item { id, weight }));
            let key = LimitKey::of_user(UserId::from_u128(user), Action::PeopleOfDay);
            match days.count(key, LIMIT, &items, start + Duration::from_secs(second)) {
                Counted::Admitted { remaining, .. } => Some(remaining),
                Counted::Refused { .. } => None,
            }
        };
        assert_eq!(left(1, &[(1, 1), (2, 2)], 0), Some(2));
        assert_eq!(left(1, &[(3, 1), (4, 2)], 1), None);
        assert_eq!(left(1, &[(2, 2), (4, 2)], 2), Some(0));
        assert_eq!(left(1, &[(1, 1)], 3), Some(0));
        assert_eq!(left(1, &[(3, 1)], 99), None);
        assert_eq!(left(2, &[(3, 1)], 99), Some(4));
        assert_eq!(left(1, &[(3, 1)], 100), Some(4));
    }
}
