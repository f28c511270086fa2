//! The hour that passes in a `Wait`. Worlds share the cluster's clock, so it moves only when all of them wait.

use std::{cell::Cell, time::Duration};

use tokio::sync::watch;

use crate::stage::Stage;

pub const HALF_AN_HOUR_S: i64 = 1_800;
pub const AN_HOUR_S: i64 = 3_600;
/// Timers end in the first part, and scheduled messages come due in the second. Nodes do not get a new time at the same moment: a
/// message that one sends to another can be dated before the advance, and its timer would not outlast a whole hour.
const PARTS: [Duration; 2] = [Duration::from_mins(45), Duration::from_mins(15)];

#[derive(Default)]
pub struct Clock {
    /// Worlds that have begun, and neither wait nor have ended.
    running: Cell<usize>,
    waiting: Cell<usize>,
    /// How many hours have passed.
    advanced: watch::Sender<u32>,
}

impl Clock {
    pub fn hours(&self) -> u32 {
        *self.advanced.borrow()
    }

    pub async fn begin_world(&self) {
        if self.running.get() == 0 && self.waiting.get() > 0 {
            self.advanced.subscribe().changed().await.expect("the sender is here");
        }
        self.running.update(|it| it + 1);
    }

    pub async fn end_world(&self, stage: &Stage) {
        self.running.update(|it| it - 1);
        if self.running.get() == 0 && self.waiting.get() > 0 {
            for part in PARTS {
                tokio::join!(stage.cluster.advance_clock(part), stage.copy.advance_clock(part));
            }
            self.running.set(self.waiting.take());
            self.advanced.send_modify(|hours| *hours += 1);
        }
    }

    /// Returns when the hour has passed.
    pub async fn wait(&self, stage: &Stage) {
        let mut advanced = self.advanced.subscribe();
        self.waiting.update(|it| it + 1);
        self.end_world(stage).await;
        advanced.changed().await.expect("the sender is here");
    }
}
