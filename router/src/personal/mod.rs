//! Exports and erasures of a person's data, and merges of two accounts. Routers do the work, because they reach the nodes, Redis and the bucket.
//!
//! A job is a row in its user's slot. A router claims it with a lease, which it renews by saving the progress. If the
//! router stops, the lease runs out and another begins the job again.
//!
//! Invariants: every step can be repeated; an erasure, and a merge that is committed, end only when every step has
//! succeeded; only the holder of the lease can end a job, or commit a merge.

mod answers;
mod archive;
mod calls;
mod erase;
mod export;
mod merge;
mod owned;
mod redis;
mod repeat;
mod settings;

use std::{sync::Arc, time::Duration};

use rand::seq::SliceRandom;
use tertulia_cluster_client::Key;
use tertulia_connect::{RedisClient, redis_client};
use tertulia_queue::QueueName;
use tertulia_runtime::{audit::Auditor, clock::unix_ms, config::Config, tasks::Supervisor};
use tertulia_shard_map::{Slot, UserId};
use tertulia_wire::{
    Open,
    cluster::{AfterSave, JobProgress, PersonalJob, PersonalJobKind, call},
};
use tokio::{
    sync::{Semaphore, watch},
    task::JoinSet,
    time::sleep,
};

use self::calls::Calls;
use crate::{attachments::Attachments, background::spawn, metrics::PERSONAL_JOBS, session::Sessions};

const POLL_INTERVAL: Duration = Duration::from_secs(1);
const SAVE_INTERVAL: Duration = Duration::from_secs(2);
const LEASE_MS: u32 = 10_000;
/// A job is tried again after a quarter of its age, within these bounds: each attempt goes through all slots.
const RETRY_AFTER_MIN_MS: i64 = 10_000;
const RETRY_AFTER_MAX_MS: i64 = 600_000;
/// The most concurrent jobs on one router. Further jobs stay unclaimed in the store.
const JOBS_MAX: usize = 16;
/// The most concurrent exports. Each holds a ZIP part and a file in memory.
const EXPORTS_MAX: usize = 2;
/// An export that still fails after this time is not retried.
const EXPORT_TIMEOUT_MS: i64 = 24 * 3_600_000;
/// A merge whose checks still cannot be completed after this time fails.
const MERGE_CHECK_TIMEOUT_MS: i64 = 600_000;

/// The clients and settings that all jobs share.
struct JobContext {
    calls: Calls,
    auditor: Auditor,
    redis: RedisClient,
    bucket: Option<Attachments>,
    /// How long a command can still arrive after its user was disabled.
    commands_linger: Duration,
    export_ttl: Duration,
    conversations: tertulia_runtime::config::ConversationsConfig,
    exports: Semaphore,
    queues: Vec<QueueName>,
}

/// One router's attempt at a job.
struct Attempt {
    context: Arc<JobContext>,
    user: UserId,
    kind: PersonalJobKind,
    started_at_ms: i64,
    lease: i64,
    progress: watch::Sender<JobProgress>,
}

/// An error that a retry cannot fix.
#[derive(Debug, thiserror::Error)]
#[error("{0}")]
struct PermanentFailure(&'static str);

/// Starts the tasks.
pub fn start(config: &Config, sessions: &Sessions, supervisor: &Supervisor) -> anyhow::Result<()> {
    let redis = redis_client(&config.redis)?;
    redis.follow(config, supervisor);
    let context = Arc::new(JobContext {
        calls: Calls(sessions.routes.clone()),
        queues: QueueName::all(config),
        auditor: sessions.routes.auditor(supervisor),
        redis,
        bucket: sessions.shared.attachments.clone(),
        conversations: config.conversations,
        // The extra 2 s cover REST's one-second cache of profiles, and a margin.
        commands_linger: Duration::from_millis(config.router.hold_ms) + Duration::from_secs(2),
        export_ttl: Duration::from_millis(config.attachments.export_ttl_ms),
        exports: Semaphore::new(EXPORTS_MAX),
    });
    let routes = sessions.routes.clone();
    spawn(supervisor, "erased user id eviction", async move { routes.forget_erased().await });
    if let Some(bucket) = context.bucket.clone() {
        spawn(supervisor, "erasure replay", repeat::run(context.calls.clone(), bucket));
    }
    spawn(supervisor, "exports and erasures", claim_jobs(context));
    Ok(())
}

async fn claim_jobs(context: Arc<JobContext>) {
    let mut attempts = JoinSet::new();
    loop {
        sleep(POLL_INTERVAL).await;
        while let Some(ended) = attempts.try_join_next() {
            if let Err(error) = ended {
                tracing::error!(%error, "an export, erasure or merge job panicked");
            }
        }
        let mut due = context.calls.0.ask_all_nodes(call::personal::Due).await.concat();
        // Shuffle, so that no slot starves.
        due.shuffle(&mut rand::rng());
        for slot in due.into_iter().take(JOBS_MAX - attempts.len()) {
            attempts.spawn(claim(context.clone(), slot));
        }
    }
}

async fn claim(context: Arc<JobContext>, slot: Slot) {
    let lease = rand::random();
    // If the claim fails, the slot is still due at the next poll.
    let claimed = context.calls.ask(Key::Slot(slot), call::personal::Claim { slot, lease }).await;
    let Some(PersonalJob { user, kind, started_at_ms, progress, .. }) = claimed.ok().and_then(|mut jobs| jobs.pop())
    else {
        return;
    };
    let attempt = Attempt { context, user, kind, started_at_ms, lease, progress: watch::Sender::new(progress.value()) };
    let outcome = attempt.run().await;
    metrics::counter!(PERSONAL_JOBS, "kind" => kind.as_str(), "outcome" => outcome).increment(1);
}

impl Attempt {
    /// Returns the outcome, as metrics name it.
    async fn run(&self) -> &'static str {
        let (user, kind) = (self.user, self.kind.as_str());
        // Commit before lease renewals start, so that they cannot overwrite the commit with older progress.
        let committed = if self.kind == PersonalJobKind::Merge { self.commit_merge().await } else { Ok(()) };
        let work = async {
            committed?;
            match self.kind {
                PersonalJobKind::Erasure => self.erase().await,
                PersonalJobKind::Export => self.export().await,
                PersonalJobKind::Merge => self.merge().await,
            }
        };
        let worked = tokio::select! {
            biased;
            worked = Box::pin(work) => worked,
            () = self.hold_lease() => return "lost",
        };
        let age_ms = unix_ms() - self.started_at_ms;
        let is_overdue = match self.kind {
            PersonalJobKind::Erasure => false,
            PersonalJobKind::Export => age_ms > EXPORT_TIMEOUT_MS,
            PersonalJobKind::Merge => age_ms > MERGE_CHECK_TIMEOUT_MS && self.committed_into().is_none(),
        };
        let retry_after_ms = (age_ms / 4).clamp(RETRY_AFTER_MIN_MS, RETRY_AFTER_MAX_MS) as u32;
        let (next, outcome) = match &worked {
            Ok(()) => (AfterSave::Ended, "done"),
            Err(error) if is_overdue || error.is::<PermanentFailure>() => (AfterSave::Ended, "failed"),
            Err(_) => (AfterSave::DueInMs(retry_after_ms), "delayed"),
        };
        let problem = worked.err().map(|error| format!("{error:#}"));
        match &problem {
            Some(problem) => {
                tracing::warn!(%user, kind, outcome, %problem, "an export, erasure or merge job did not finish")
            }
            None => self.progress.send_modify(|it| it.percent = 100),
        }
        self.progress.send_modify(|it| it.problem = problem);
        if !self.save(next).await.unwrap_or(false) {
            return "lost";
        }
        outcome
    }

    /// Renews the lease until another router has the job or it was removed. Errors are ignored: while the slot is
    /// unreachable, no other router can claim the job either.
    async fn hold_lease(&self) {
        while self.save(AfterSave::DueInMs(LEASE_MS)).await.unwrap_or(true) {
            sleep(SAVE_INTERVAL).await;
        }
    }

    /// Returns whether this attempt still has the lease.
    async fn save(&self, next: AfterSave) -> anyhow::Result<bool> {
        let Self { user, kind, lease, .. } = *self;
        let progress = Open::new(self.progress.borrow().clone());
        let saved =
            self.context.calls.ask(Key::User(user), call::personal::Save { user, kind, lease, progress, next }).await?;
        Ok(!saved.is_empty())
    }

    /// Reports that `done` of `all` slots are searched. That is nine tenths of the work.
    fn searched(&self, done: usize, all: usize) {
        self.progress.send_modify(|it| it.percent = (done * 90 / all) as u8);
    }
}
