//! Fair queueing for read connections: users take turns, however many requests each has.

use std::{
    collections::{HashMap, VecDeque},
    sync::Arc,
};

use parking_lot::Mutex;
use tertulia_shard_map::UserId;
use tokio::sync::oneshot;

/// The most queued reads per user.
const WAITING_MAX: usize = 64;

/// A fair semaphore. Cheap to clone; clones share their state.
#[derive(Clone)]
pub struct Turns {
    queue: Arc<Mutex<Queue>>,
}

/// A permit for one read, released on drop.
pub struct Turn {
    queue: Arc<Mutex<Queue>>,
}

/// The key by which reads are queued. Each key gets one turn per round.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
enum Line {
    Of(UserId),
    /// A read that belongs to no user, and gets its own turn.
    Alone(u64),
}

struct Queue {
    free: usize,
    waiting: HashMap<Line, VecDeque<oneshot::Sender<Turn>>>,
    /// The keys of `waiting`, in round-robin order.
    order: VecDeque<Line>,
    alone: u64,
}

impl Turns {
    pub fn new(at_once: usize) -> Self {
        let queue = Queue { free: at_once, waiting: HashMap::new(), order: VecDeque::new(), alone: 0 };
        Self { queue: Arc::new(Mutex::new(queue)) }
    }

    /// Waits for a turn. `None` if the user already has too many queued reads.
    pub async fn take(&self, user: Option<UserId>) -> Option<Turn> {
        let turn = {
            let mut queue = self.queue.lock();
            if queue.free > 0 {
                queue.free -= 1;
                return Some(Turn { queue: self.queue.clone() });
            }
            queue.stand(user)?
        };
        turn.await.ok()
    }

    /// Whether a read would have to wait.
    pub fn is_contended(&self) -> bool {
        self.queue.lock().free == 0
    }

    pub fn waiting(&self) -> usize {
        self.queue.lock().waiting.values().flatten().filter(|it| !it.is_closed()).count()
    }
}

impl Queue {
    fn stand(&mut self, user: Option<UserId>) -> Option<oneshot::Receiver<Turn>> {
        self.alone += 1;
        let line = user.map_or(Line::Alone(self.alone), Line::Of);
        let waiting = self.waiting.entry(line).or_insert_with(|| {
            self.order.push_back(line);
            VecDeque::new()
        });
        // Remove cancelled reads before counting.
        waiting.retain(|it| !it.is_closed());
        if waiting.len() >= WAITING_MAX {
            return None;
        }
        let (sender, receiver) = oneshot::channel();
        waiting.push_back(sender);
        Some(receiver)
    }

    /// Takes the first waiter of the next line, and moves that line to the back.
    fn next(&mut self) -> Option<oneshot::Sender<Turn>> {
        while let Some(line) = self.order.pop_front() {
            let Some(mut waiting) = self.waiting.remove(&line) else { continue };
            let next = waiting.pop_front();
            if !waiting.is_empty() {
                self.waiting.insert(line, waiting);
                self.order.push_back(line);
            }
            if next.is_some() {
                return next;
            }
        }
        self.free += 1;
        None
    }
}

impl Drop for Turn {
    fn drop(&mut self) {
        let next = self.queue.lock().next();
        if let Some(next) = next {
            // If that waiter was cancelled, dropping the turn passes it to the next.
            drop(next.send(Self { queue: self.queue.clone() }));
        }
    }
}

#[cfg(test)]
mod tests {
    use futures_util::{FutureExt, future::BoxFuture};

    use super::*;

    fn user(id: u128) -> Option<UserId> {
        Some(UserId::from_u128(id))
    }

    type Waiting = BoxFuture<'static, Option<Turn>>;

    /// Requests a turn, and polls the request once so that it is queued.
    fn ask(turns: &Turns, user: Option<UserId>) -> Waiting {
        let turns = turns.clone();
        let mut asking = async move { turns.take(user).await }.boxed();
        assert!((&mut asking).now_or_never().is_none(), "all turns are taken");
        asking
    }

    /// The index of the waiter that got a turn. The turn is released at once.
    fn served(waiting: &mut [Option<Waiting>]) -> Option<usize> {
        waiting.iter_mut().enumerate().find_map(|(index, it)| {
            let turn = it.as_mut()?.now_or_never()?;
            assert!(turn.is_some());
            *it = None;
            Some(index)
        })
    }

    #[test]
    fn waiting_users_are_served_round_robin() {
        let turns = Turns::new(1);
        let first = turns.take(user(1)).now_or_never().flatten().expect("a free one");
        let askers = [user(1), user(1), user(1), user(2), None, None, user(2)];
        let mut waiting: Vec<Option<Waiting>> = askers.into_iter().map(|user| Some(ask(&turns, user))).collect();
        assert_eq!(turns.waiting(), 7);
        drop(first);
        let order: Vec<usize> = std::iter::from_fn(|| served(&mut waiting)).collect();
        assert_eq!(order, [0, 3, 4, 5, 1, 6, 2]);
        assert_eq!(turns.waiting(), 0);
        assert!(turns.take(user(3)).now_or_never().flatten().is_some(), "and it is free again");
    }

    #[test]
    fn a_cancelled_waiter_does_not_leak_its_turn() {
        let turns = Turns::new(1);
        let first = turns.take(None).now_or_never().flatten();
        let (gone, given_up_late, last) = (ask(&turns, user(1)), ask(&turns, user(1)), ask(&turns, user(2)));
        drop(gone);
        drop(first);
        drop(given_up_late);
        assert!(last.now_or_never().flatten().is_some());
        assert!(turns.take(None).now_or_never().flatten().is_some());
    }

    #[test]
    fn one_users_full_queue_does_not_reject_other_users() {
        let turns = Turns::new(1);
        let _first = turns.take(None).now_or_never().flatten();
        let line: Vec<Waiting> = (0..WAITING_MAX).map(|_| ask(&turns, user(1))).collect();
        assert!(turns.take(user(1)).now_or_never().expect("an answer at once").is_none());
        let _other = ask(&turns, user(2));
        drop(line);
        let _again = ask(&turns, user(1));
    }
}
