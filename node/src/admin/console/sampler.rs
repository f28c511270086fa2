//! The console's background work. None of it runs on the path of a message.
//!
//! | how often | what |
//! |---|---|
//! | each second | notes who is connected, from this node's memory |
//! | each [`STEP`] | scrapes the connected processes and adds a point to the history |
//! | each [`WATCHED_EVERY`], while a page is open | scrapes them |
//! | each [`CHECK_EVERY`], while a page is open | runs the checks of `tertuliactl doctor` |

use std::time::Duration;

use tertulia_runtime::{PeerName, clock};
use tertulia_wire::cluster::{Check, Severity};
use tokio::time::{Instant, MissedTickBehavior, interval, sleep, sleep_until, timeout_at};
use tokio_util::sync::CancellationToken;

use super::{Console, look::connected, state::Checked, timeline::View};

pub const STEP: Duration = Duration::from_secs(10);
/// Every node scrapes every process. The interval grows by one [`STEP`] per this many nodes, so that a process is
/// scraped at most once a second.
const NODES_PER_STEP: usize = 10;
const WATCHED_EVERY: Duration = Duration::from_secs(2);
const OBSERVE_EVERY: Duration = Duration::from_secs(1);
/// The checks call the bucket and the push services, so they run seldom, unless they have found a problem.
const CHECK_EVERY: Duration = Duration::from_secs(300);
const RECHECK_AFTER: Duration = Duration::from_secs(30);

impl Console {
    /// Runs the console's background work until `stop`.
    pub async fn sample(self, stop: CancellationToken) -> anyhow::Result<()> {
        tokio::select! {
            () = stop.cancelled() => {}
            () = self.observe() => {}
            () = self.measure() => {}
            () = self.check() => {}
        }
        Ok(())
    }

    async fn observe(&self) {
        let mut ticks = interval(OBSERVE_EVERY);
        ticks.set_missed_tick_behavior(MissedTickBehavior::Delay);
        loop {
            ticks.tick().await;
            let Some(map) = self.inner.raft.map().borrow().clone() else { continue };
            let own = &self.inner.sources.own;
            // Read the status first, so that a process that is missing from it after a graceful stop is also in
            // `take_left`.
            let view = View::of(&own.status(), &map, own.directory().take_left());
            self.inner.recorded.lock().observations.add(clock::unix_ms(), view);
        }
    }

    async fn check(&self) {
        loop {
            self.inner.checks_wanted.notified().await;
            let checks = Check::tidy(self.inner.sources.own.findings().await);
            let has_problem = checks.iter().any(|check| check.severity == Severity::Problem);
            self.inner.recorded.lock().checked = Some(Checked { at_ms: clock::unix_ms(), checks });
            sleep(if has_problem { RECHECK_AFTER } else { CHECK_EVERY }).await;
        }
    }

    async fn measure(&self) {
        let mut next_point = Instant::now() + WATCHED_EVERY;
        sleep_until(next_point).await;
        loop {
            let began = Instant::now();
            self.scrape().await;
            if began >= next_point {
                let state = self.look().await;
                let step = STEP * state.node_count().div_ceil(NODES_PER_STEP).max(1) as u32;
                self.inner.recorded.lock().past.add(clock::unix_ms(), step, &state.point());
                next_point = began + step;
            }
            sleep_until(next_point.min(began + WATCHED_EVERY)).await;
            let _watched_or_due = timeout_at(next_point, self.inner.watched.notified()).await;
        }
    }

    /// Only processes that are connected: the address of one that is gone may belong to somebody else by now.
    async fn scrape(&self) {
        let names: Vec<PeerName> = connected(&self.inner.sources.own.status()).map(|(name, _)| name).collect();
        let round = self.inner.scraper.all(names, &self.targets()).await;
        self.inner.recorded.lock().windows.add(round);
    }
}
