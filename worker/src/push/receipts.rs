//! Expo's tickets that wait for their receipts: for each app a sorted set in Redis, by the time of the next check.
//!
//! Taking a ticket only postpones it, so another worker checks it if this one dies. A lost ticket is harmless: the next
//! notification to a dead token gets the same receipt. Entries hold ids, and no text or push token.

use std::{sync::Arc, time::Duration};

use futures_util::future::join_all;
use redis::RedisResult;
use serde::{Deserialize, Serialize};
use tertulia_connect::{RedisClient, RedisLink};
use tertulia_runtime::clock::unix_ms;
use tertulia_shard_map::{DeviceId, UserId};
use tertulia_wire::{cluster::PushProvider, decode_job, encode_job};

use super::{PushOutcome, Services, expo::Expo, services::results};

/// The most waiting tickets per app. Further ones are not checked.
const WAITING_MAX: usize = 100_000;
/// The tickets checked in one request. Expo allows 1,000.
const BATCH_MAX: usize = 100;
/// Expo deletes receipts after a day.
const RECEIPT_TTL_MS: i64 = 86_400_000;
const PAUSE_MAX: Duration = Duration::from_secs(5);
const REDIS_TIMEOUT: Duration = Duration::from_secs(2);

/// Arguments: the limit, the due time, the entry, the set's lifetime.
const ADD: &str = "
if redis.call('ZCARD', KEYS[1]) >= tonumber(ARGV[1]) then return 0 end
redis.call('ZADD', KEYS[1], ARGV[2], ARGV[3])
return redis.call('PEXPIRE', KEYS[1], ARGV[4])";

/// Arguments: the time, the most entries, their next due time. The no-op `ZREM` comes first because a Redis that is out
/// of memory allows `ZADD` only in a script that has already written.
const TAKE: &str = "
local due = redis.call('ZRANGEBYSCORE', KEYS[1], '-inf', ARGV[1], 'LIMIT', 0, ARGV[2])
redis.call('ZREM', KEYS[1], '')
for _, entry in ipairs(due) do redis.call('ZADD', KEYS[1], ARGV[3], entry) end
return due";

/// A push whose receipt is awaited.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Awaited {
    pub ticket: String,
    pub app: Option<String>,
    pub user: UserId,
    pub device: DeviceId,
    pub sent_ms: i64,
    /// What the caller needs to record the receipt.
    pub note: String,
}

pub struct Receipts {
    redis: RedisLink,
    /// The delay before a ticket's first check, and between checks.
    delay: Duration,
}

impl Receipts {
    pub fn new(client: RedisClient, delay: Duration) -> Self {
        Self { redis: RedisLink::required(client), delay }
    }

    pub async fn expect(&self, awaited: &Awaited) {
        let app = awaited.app.as_deref();
        let mut add = redis::cmd("EVAL");
        add.arg(ADD)
            .arg(1)
            .arg(key(app))
            .arg(WAITING_MAX)
            .arg(self.due_ms())
            .arg(encode_job(awaited))
            .arg(RECEIPT_TTL_MS);
        if !self.redis.command::<bool>(&add, REDIS_TIMEOUT).await.unwrap_or(false) {
            results(PushProvider::Expo, app, "no_receipt").increment(1);
        }
    }

    /// Passes receipts to `settle` until dropped. If that returns false, it gets the receipt again later.
    pub async fn run<F: Future<Output = bool>>(
        &self,
        services: Arc<Services>,
        settle: impl Fn(Awaited, PushOutcome) -> F,
    ) {
        loop {
            let mut has_more = false;
            for (app, expo) in services.expo_apps() {
                match self.check(app.as_deref(), &expo, &settle).await {
                    Ok(taken) => has_more |= taken == BATCH_MAX,
                    Err(error) => tracing::debug!(%error, "failed to read or remove Expo tickets in Redis"),
                }
            }
            if !has_more {
                tokio::time::sleep(self.delay.min(PAUSE_MAX)).await;
            }
        }
    }

    /// Returns how many tickets were checked.
    async fn check<F: Future<Output = bool>>(
        &self,
        app: Option<&str>,
        expo: &Expo,
        settle: &impl Fn(Awaited, PushOutcome) -> F,
    ) -> RedisResult<usize> {
        let mut take = redis::cmd("EVAL");
        take.arg(TAKE).arg(1).arg(key(app)).arg(unix_ms()).arg(BATCH_MAX).arg(self.due_ms());
        let entries: Vec<Vec<u8>> = self.redis.command(&take, REDIS_TIMEOUT).await?;
        let mut checked = entries.len();
        let (mut finished, mut waiting) = (Vec::new(), Vec::new());
        for entry in entries {
            match decode_job::<Awaited>(&entry) {
                Ok(awaited) if unix_ms().saturating_sub(awaited.sent_ms) < RECEIPT_TTL_MS => {
                    waiting.push((entry, awaited))
                }
                _ => finished.push(entry),
            }
        }
        results(PushProvider::Expo, app, "no_receipt").increment(finished.len() as u64);
        let mut settling = Vec::new();
        if !waiting.is_empty() {
            let tickets: Vec<&str> = waiting.iter().map(|(_, it)| it.ticket.as_str()).collect();
            let mut receipts = expo.receipts(&tickets).await.unwrap_or_else(|outcome| {
                tracing::warn!(app, ?outcome, "failed to fetch receipts from Expo; will retry");
                checked = 0;
                Default::default()
            });
            for (entry, awaited) in waiting {
                let Some(outcome) = receipts.remove(&awaited.ticket) else { continue };
                let (label, settled) = (outcome.as_str(), settle(awaited, outcome));
                settling.push(async move { settled.await.then_some((entry, label)) });
            }
        }
        for (entry, label) in join_all(settling).await.into_iter().flatten() {
            results(PushProvider::Expo, app, label).increment(1);
            finished.push(entry);
        }
        if !finished.is_empty() {
            self.redis.command::<usize>(redis::cmd("ZREM").arg(key(app)).arg(finished), REDIS_TIMEOUT).await?;
        }
        Ok(checked)
    }

    fn due_ms(&self) -> i64 {
        unix_ms() + self.delay.as_millis() as i64
    }
}

fn key(app: Option<&str>) -> String {
    format!("tertulia:push:tickets:{}", app.unwrap_or("default"))
}
