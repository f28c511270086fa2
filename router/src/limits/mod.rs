//! Rate limits per user and per address: sliding windows in Redis, shared by all routers.
//!
//! Invariants: while Redis is up, no window exceeds its limit, except by sessions' sends that are still [`unreported`]. A
//! command waits for Redis at most `limits.redis_patience_ms`.
//!
//! Each router also keeps its own windows. While Redis is down, limits apply per router. Reads are always counted per
//! router, because they are frequent and must not wait.
//!
//! The app's back end is not limited. Not here: limits on connections, a router's handshake rate and requests in flight
//! (see `edge` and `rest`).

mod action;
mod daily;
mod redis;
mod session_limiter;
mod unreported;
mod windows;

use std::{
    collections::BTreeSet,
    sync::Arc,
    time::{Duration, Instant},
};

use parking_lot::Mutex;
use tertulia_connect::RedisClient;
use tertulia_runtime::config::LimitsConfig;
use tertulia_shard_map::{ConversationId, UserId};
pub use tertulia_wire::cluster::call::rate::Action;
use tertulia_wire::{
    client::{ErrorCode, ErrorReply},
    cluster::Call,
};
use tokio::{sync::Notify, time::sleep};
use tokio_util::sync::CancellationToken;
use xxhash_rust::xxh3::xxh3_64;

pub use self::{
    action::{LimitKey, Subject},
    session_limiter::SessionLimiter,
};
use self::{
    daily::{Days, Item},
    redis::{Counted, SharedWindows},
    unreported::Unreported,
    windows::Windows,
};
use crate::metrics::{LIMITED, LIMITS_ALONE};

const DAY: Duration = Duration::from_secs(24 * 60 * 60);
/// How long sends are collected for one report to Redis.
const REPORT_AFTER: Duration = Duration::from_millis(250);

/// At most `count` in any window. A `count` of 0 means no limit.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Limit {
    pub count: u32,
    pub window: Duration,
}

/// What is left of a limit after an action was counted.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Allowance {
    pub action: Action,
    pub limit: Limit,
    pub remaining: u32,
    /// The time until the oldest action leaves the window, which allows one more.
    pub resets_in: Duration,
}

/// A rate limit is exceeded, and the client should retry later.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Limited {
    pub allowance: Allowance,
}

impl Limited {
    pub fn error(&self) -> ErrorReply {
        let Allowance { action, limit, resets_in, .. } = self.allowance;
        let message = format!(
            "rate limit for {} exceeded: at most {} in {} ms",
            action.as_str(),
            limit.count,
            limit.window.as_millis()
        );
        // Round up, so that a client that waits exactly this long is not refused again.
        let wait = resets_in.as_nanos().div_ceil(1_000_000).max(1);
        ErrorReply::new(ErrorCode::RateLimited, message).with_retry_after_ms(u64::try_from(wait).unwrap_or(u64::MAX))
    }
}

/// The limits of one router. Cheap to clone.
#[derive(Clone)]
pub struct Limits {
    /// `None` where nothing is limited.
    inner: Option<Arc<Inner>>,
}

/// For the router's own work.
pub static UNLIMITED: Limits = Limits::none();

struct Inner {
    limits: LimitsConfig,
    own: Mutex<Windows>,
    days: Mutex<Days>,
    unreported: Mutex<Unreported>,
    has_unreported: Notify,
    shared: SharedWindows,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Counting {
    Exact,
    /// The action may be admitted locally, and reported to Redis later.
    Deferred,
}

impl Limits {
    pub fn new(limits: LimitsConfig, client: RedisClient) -> Self {
        let own = Mutex::new(Windows::default());
        let timeout = Duration::from_millis(limits.redis_patience_ms);
        let inner = Inner {
            limits,
            own,
            days: Mutex::default(),
            unreported: Mutex::default(),
            has_unreported: Notify::new(),
            shared: SharedWindows::new(client, timeout),
        };
        Self { inner: limits.enabled.then(|| Arc::new(inner)) }
    }

    /// Limits nothing.
    pub const fn none() -> Self {
        Self { inner: None }
    }

    /// Keeps the connection to Redis and reports to it, until `stop`.
    pub async fn run(self, stop: CancellationToken) {
        match &self.inner {
            Some(inner) => drop(tokio::join!(inner.shared.run(stop.clone()), stop.run_until_cancelled(inner.report()))),
            None => stop.cancelled().await,
        }
    }

    /// The key that a call counts against, if a limit is configured for it.
    pub fn limit_key(&self, call: &Call) -> Option<LimitKey> {
        LimitKey::of(call).filter(|limit_key| self.counts(*limit_key))
    }

    /// Whether a limit is configured for this action.
    pub fn counts(&self, limit_key: LimitKey) -> bool {
        self.inner.as_deref().is_some_and(|inner| inner.limit(limit_key.action).count > 0)
    }

    /// Counts an action, if a limit is configured for it.
    pub async fn admit_where_limited(&self, limit_key: LimitKey) -> Result<(), Limited> {
        if self.counts(limit_key) { self.admit(limit_key).await.map(drop) } else { Ok(()) }
    }

    /// Counts an action, and returns the remaining allowance. `None` if rate limits are off.
    pub async fn admit(&self, limit_key: LimitKey) -> Result<Option<Allowance>, Limited> {
        match &self.inner {
            Some(inner) => inner.admit(limit_key, Counting::Exact, Instant::now()).await.map(Some),
            None => Ok(None),
        }
    }

    /// Counts a session's command. A send of a user who is far below the limit does not wait for Redis.
    async fn admit_in_session(&self, limit_key: LimitKey) -> Result<(), Limited> {
        let Some(inner) = &self.inner else { return Ok(()) };
        let counting = if limit_key.action == Action::Send { Counting::Deferred } else { Counting::Exact };
        inner.admit(limit_key, counting, Instant::now()).await.map(drop)
    }

    /// Counts one request against several limits: against all of them, or none if one refuses. Returns what is left of the first.
    pub async fn admit_all(&self, limit_keys: &[LimitKey]) -> Result<Option<Allowance>, Limited> {
        self.admit_all_at(limit_keys, Instant::now()).await
    }

    async fn admit_all_at(&self, limit_keys: &[LimitKey], now: Instant) -> Result<Option<Allowance>, Limited> {
        let Some(inner) = &self.inner else { return Ok(None) };
        let mut first = None;
        for (place, &limit_key) in limit_keys.iter().enumerate().filter(|(_, limit_key)| self.counts(**limit_key)) {
            match inner.admit(limit_key, Counting::Exact, now).await {
                Ok(left) => first = first.or(Some(left)),
                Err(limited) => {
                    self.refund(&limit_keys[..place], now).await;
                    return Err(limited);
                }
            }
        }
        Ok(first)
    }

    /// Counts the people whom a user reaches, alone or by adding them to a group. Each counts once a day.
    pub async fn admit_people(
        &self,
        user: UserId,
        group: Option<ConversationId>,
        people: &[UserId],
    ) -> Result<(), Limited> {
        let id = |other: &UserId| xxh3_64(&(other.to_u128() ^ group.map_or(0, ConversationId::to_u128)).to_be_bytes());
        let ids = BTreeSet::from_iter(people.iter().filter(|other| **other != user).map(id));
        let items = Vec::from_iter(ids.into_iter().map(|id| Item { id, weight: 1 }));
        self.admit_in_day(LimitKey::of_user(user, Action::PeopleOfDay), &items).await
    }

    /// Counts an upload against the limits of the minute and of the day. Returns what is left of the first.
    pub async fn admit_upload(&self, user: UserId, size_bytes: u64) -> Result<Option<Allowance>, Limited> {
        let (of, now) = (|action| LimitKey::of_user(user, action), Instant::now());
        let left = self.admit_all_at(&[of(Action::Upload)], now).await?;
        let (id, mib) = (rand::random(), u32::try_from(size_bytes.div_ceil(1 << 20)).unwrap_or(u32::MAX));
        // The size first: a file that is too large for today must not use up one of the day's uploads.
        for (action, weight) in [(Action::UploadBytesOfDay, mib), (Action::UploadOfDay, 1)] {
            if let Err(limited) = self.admit_in_day(of(action), &[Item { id, weight }]).await {
                self.refund(&[of(Action::Upload)], now).await;
                return Err(limited);
            }
        }
        Ok(left)
    }

    async fn refund(&self, limit_keys: &[LimitKey], counted_at: Instant) {
        let Some(inner) = &self.inner else { return };
        for &limit_key in limit_keys.iter().filter(|limit_key| self.counts(**limit_key)) {
            inner.own.lock().refund(&limit_key, counted_at);
            inner.shared.refund(limit_key).await;
        }
    }

    async fn admit_in_day(&self, limit_key: LimitKey, items: &[Item]) -> Result<(), Limited> {
        let Some(inner) = self.inner.as_deref().filter(|_| !items.is_empty() && self.counts(limit_key)) else {
            return Ok(());
        };
        let limit = inner.limit(limit_key.action);
        let shared = inner.shared.count_in_day(limit_key, limit, items).await;
        let mut days = inner.days.lock();
        let counted = match shared {
            Some(refused @ Counted::Refused { .. }) => refused,
            Some(admitted) if days.is_full() => admitted,
            // Also what Redis has admitted, or one late answer would begin a new day.
            _ => days.count(limit_key, limit, items, Instant::now()),
        };
        allowance(limit_key.action, limit, counted).map(drop)
    }
}

fn allowance(action: Action, limit: Limit, counted: Counted) -> Result<Allowance, Limited> {
    match counted {
        Counted::Admitted { remaining, resets_in } => Ok(Allowance { action, limit, remaining, resets_in }),
        Counted::Refused { resets_in } => {
            metrics::counter!(LIMITED, "action" => action.as_str()).increment(1);
            Err(Limited { allowance: Allowance { action, limit, remaining: 0, resets_in } })
        }
    }
}

impl Inner {
    fn limit(&self, action: Action) -> Limit {
        let limits = &self.limits;
        let count = match action {
            Action::Send => limits.sends,
            Action::NewUserSend => limits.new_user_sends,
            Action::Change => limits.changes,
            Action::Group => limits.groups,
            Action::Account => limits.account,
            Action::Upload => limits.uploads,
            Action::UploadOfDay => return Limit { count: limits.uploads_per_day, window: DAY },
            Action::UploadBytesOfDay => return Limit { count: limits.upload_mib_per_day, window: DAY },
            Action::PeopleOfDay => return Limit { count: limits.people_per_day, window: DAY },
            Action::Keys => limits.keys,
            Action::Read => limits.reads,
            Action::Search => limits.searches,
            Action::Signal => limits.signals,
            Action::Report => limits.reports,
            Action::Request => limits.requests_per_address,
        };
        Limit { count, window: Duration::from_millis(limits.window_ms) }
    }

    async fn admit(&self, limit_key: LimitKey, counting: Counting, now: Instant) -> Result<Allowance, Limited> {
        let limit = self.limit(limit_key.action);
        // Count locally first: a flooding client is then refused without Redis, and the windows are ready if Redis
        // fails.
        let own = self.own.lock().count(limit_key, limit, now);
        let decided = match own {
            Counted::Refused { .. } => own,
            Counted::Admitted { .. } if limit_key.action == Action::Read => own,
            Counted::Admitted { .. } if counting == Counting::Deferred && self.defer(limit_key, limit, now) => own,
            Counted::Admitted { .. } => match self.count_in_redis(limit_key, limit, now).await {
                Some(shared) => {
                    if let Counted::Refused { .. } = shared {
                        self.own.lock().refund(&limit_key, now);
                    }
                    shared
                }
                None => {
                    metrics::counter!(LIMITS_ALONE).increment(1);
                    own
                }
            },
        };
        allowance(limit_key.action, limit, decided)
    }

    fn defer(&self, limit_key: LimitKey, limit: Limit, now: Instant) -> bool {
        let is_admitted = self.shared.is_connected() && self.unreported.lock().admit(limit_key, limit, now);
        if is_admitted {
            self.has_unreported.notify_one();
        }
        is_admitted
    }

    async fn count_in_redis(&self, limit_key: LimitKey, limit: Limit, now: Instant) -> Option<Counted> {
        let earlier = self.unreported.lock().of(limit_key);
        let counted = self.shared.count(limit_key, limit, &earlier).await?;
        if limit_key.action == Action::Send {
            let remaining = if let Counted::Admitted { remaining, .. } = counted { remaining } else { 0 };
            self.unreported.lock().counted(limit_key, limit, limit.count - remaining, now);
        }
        Some(counted)
    }

    /// A report that fails is not repeated: its sends count on this router alone.
    async fn report(&self) {
        let limit = self.limit(Action::Send);
        loop {
            self.has_unreported.notified().await;
            sleep(REPORT_AFTER).await;
            let clock = self.shared.clock().await;
            let sends = self.unreported.lock().take();
            let counts = match clock {
                Some(clock) if !sends.is_empty() => self.shared.add(&sends, limit, clock).await,
                _ => None,
            };
            if counts.is_none() {
                metrics::counter!(LIMITS_ALONE).increment(sends.iter().map(|(_, times)| times.len() as u64).sum());
            }
            let (mut unreported, now) = (self.unreported.lock(), Instant::now());
            for ((limit_key, _), used) in sends.iter().zip(counts.into_iter().flatten()) {
                unreported.counted(*limit_key, limit, used, now);
            }
            unreported.reported();
        }
    }
}
