//! Rate-limit windows in Redis, shared by all routers.

use std::time::{Duration, Instant};

use redis::{ErrorKind, RedisResult, Script, ServerErrorKind};
use tertulia_connect::{RedisClient, RedisLink};
use tertulia_runtime::telemetry::Recurring;
use tokio_util::sync::CancellationToken;

use super::{Limit, LimitKey, daily::Item};

/// Counts an action in a sorted set per subject and action, scored by Redis's time in microseconds. Atomically drops
/// the entries that left the window, and adds one if there is room. Returns whether it was added, the new count, and
/// the time until there is room for another.
///
/// Members are unique, so that two actions in the same microsecond both count. The time is Redis's: routers' clocks do
/// not matter. Further arguments are the ages and members of actions that this router has already admitted.
const COUNT: &str = "
local time = redis.call('TIME')
local now = time[1] * 1000000 + time[2]
local count, window = tonumber(ARGV[1]), tonumber(ARGV[2]) * 1000
for at = 4, #ARGV, 2 do
    redis.call('ZADD', KEYS[1], string.format('%.0f', now - ARGV[at]), ARGV[at + 1])
end
redis.call('ZREMRANGEBYSCORE', KEYS[1], '-inf', string.format('%.0f', now - window))
local there = redis.call('ZCARD', KEYS[1])
local added = 0
if there < count then
    redis.call('ZADD', KEYS[1], string.format('%.0f', now), ARGV[3])
    redis.call('PEXPIRE', KEYS[1], ARGV[2])
    there, added = there + 1, 1
end
local excess = math.max(there - count, 0)
local oldest = redis.call('ZRANGE', KEYS[1], excess, excess, 'WITHSCORES')[2]
return {added, there, tonumber(oldest) + window - now}
";

/// Counts items as [`Days::count`](super::daily::Days::count) does, in a hash that expires with the day. The arguments after the
/// limit and the day's length are each item's id and weight. Returns the same as [`COUNT`].
const COUNT_IN_DAY: &str = "
local used = tonumber(redis.call('HGET', KEYS[1], 'used') or 0)
for at = 3, #ARGV, 2 do
    if redis.call('HEXISTS', KEYS[1], ARGV[at]) == 0 then used = used + ARGV[at + 1] end
end
local added = 0
if used <= tonumber(ARGV[1]) then
    for at = 3, #ARGV, 2 do redis.call('HSET', KEYS[1], ARGV[at], 1) end
    redis.call('HSET', KEYS[1], 'used', used)
    if redis.call('PTTL', KEYS[1]) < 0 then redis.call('PEXPIRE', KEYS[1], ARGV[2]) end
    added = 1
end
local left = redis.call('PTTL', KEYS[1])
if left < 0 then left = ARGV[2] end
return {added, math.min(used, ARGV[1]), left * 1000}
";

/// The timeout for reporting sends to Redis. It can be long, because no command waits for it.
const REPORT_TIMEOUT: Duration = Duration::from_secs(1);

/// A reading of Redis's clock, and the local instant when it was taken.
#[derive(Clone, Copy)]
pub struct RedisClock {
    unix_us: u64,
    at: Instant,
}

impl RedisClock {
    fn unix_us(self, at: Instant) -> u64 {
        self.unix_us + (at - self.at).as_micros() as u64 - (self.at - at).as_micros() as u64
    }
}

/// The result of counting an action against a limit.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Counted {
    Admitted { remaining: u32, resets_in: Duration },
    Refused { resets_in: Duration },
}

pub struct SharedWindows {
    link: RedisLink,
    /// The longest that a command waits for Redis.
    timeout: Duration,
    /// [`COUNT`], with the hash by which Redis knows it.
    script: Script,
    failures: Recurring,
    /// Together with `started`, makes the sorted-set members of this router's reports unique.
    salt: u128,
    started: Instant,
}

impl SharedWindows {
    pub fn new(client: RedisClient, timeout: Duration) -> Self {
        Self {
            link: RedisLink::optional(client),
            timeout,
            script: Script::new(COUNT),
            failures: Recurring::default(),
            salt: rand::random(),
            started: Instant::now(),
        }
    }

    /// Keeps the connection, until `stop`.
    pub async fn run(&self, stop: CancellationToken) {
        stop.run_until_cancelled(self.link.keep_connected()).await;
    }

    pub fn is_connected(&self) -> bool {
        self.link.is_connected()
    }

    /// Counts an action, after adding those that were admitted locally `earlier`. `None` if Redis is down, slow or
    /// full.
    pub async fn count(&self, limit_key: LimitKey, limit: Limit, earlier: &[Instant]) -> Option<Counted> {
        if !self.is_connected() {
            return None;
        }
        self.checked(self.run_script(limit_key, limit, earlier).await).map(|answer| counted(answer, limit))
    }

    /// The same for the items of a daily limit. That is rare, so the script's text is sent each time.
    pub async fn count_in_day(&self, limit_key: LimitKey, limit: Limit, items: &[Item]) -> Option<Counted> {
        if !self.is_connected() {
            return None;
        }
        let mut call = redis::cmd("EVAL");
        call.arg(COUNT_IN_DAY).arg(1).arg(format!("{}:day", name(limit_key)));
        call.arg(limit.count).arg(limit.window.as_millis() as u64);
        for item in items {
            call.arg(item.id).arg(item.weight);
        }
        self.checked(self.link.command(&call, self.timeout).await).map(|answer| counted(answer, limit))
    }

    pub async fn clock(&self) -> Option<RedisClock> {
        // A plain `TIME` would go to every primary of a cluster.
        let mut time = redis::cmd("EVAL");
        time.arg("return redis.call('TIME')").arg(0);
        let (seconds, us): (u64, u64) = self.checked(self.link.command(&time, REPORT_TIMEOUT).await)?;
        Some(RedisClock { unix_us: seconds * 1_000_000 + us, at: Instant::now() })
    }

    /// Adds actions that are already admitted. Returns how many each window then has.
    pub async fn add(
        &self,
        admitted: &[(LimitKey, Vec<Instant>)],
        limit: Limit,
        clock: RedisClock,
    ) -> Option<Vec<u32>> {
        let window_start = clock.unix_us.saturating_sub(limit.window.as_micros() as u64);
        let mut pipeline = redis::Pipeline::with_capacity(4 * admitted.len());
        for (limit_key, times) in admitted {
            let key = name(*limit_key);
            pipeline.cmd("ZADD").arg(&key);
            for (nth, at) in times.iter().enumerate() {
                pipeline.arg(clock.unix_us(*at)).arg(&self.member(nth, *at));
            }
            pipeline.ignore().pexpire(&key, limit.window.as_millis() as i64).ignore();
            pipeline.zrembyscore(&key, 0, window_start).ignore().zcard(&key);
        }
        self.checked(self.link.pipeline(&pipeline, REPORT_TIMEOUT).await)
    }

    /// The sorted-set member for an action. It is deterministic, so an action that is reported twice counts once.
    fn member(&self, nth: usize, at: Instant) -> [u8; 16] {
        (self.salt ^ ((nth as u128) << 96) ^ (at - self.started).as_nanos()).to_be_bytes()
    }

    fn checked<T>(&self, result: RedisResult<T>) -> Option<T> {
        if let Err(error) = &result
            && self.failures.failed(Instant::now()).is_some()
        {
            tracing::warn!(%error, "Redis request failed; applying rate limits locally until it recovers");
        }
        result.ok()
    }

    /// Sends the script's text if Redis lacks it, as after a restart.
    async fn run_script(&self, limit_key: LimitKey, limit: Limit, earlier: &[Instant]) -> RedisResult<(u32, u32, u64)> {
        let (started, member) = (Instant::now(), rand::random::<[u8; 16]>());
        let call = |command: &str, script: &str| {
            let mut call = redis::cmd(command);
            call.arg(script)
                .arg(1)
                .arg(name(limit_key))
                .arg(limit.count)
                .arg(limit.window.as_millis() as u64)
                .arg(&member);
            for (nth, at) in earlier.iter().enumerate() {
                call.arg((started - *at).as_micros() as u64).arg(&self.member(nth, *at));
            }
            call
        };
        match self.link.command(&call("EVALSHA", self.script.get_hash()), self.timeout).await {
            Err(error) if error.kind() == ErrorKind::Server(ServerErrorKind::NoScript) => {
                self.link.command(&call("EVAL", COUNT), self.timeout.saturating_sub(started.elapsed())).await
            }
            outcome => outcome,
        }
    }

    /// Removes the newest action from this window. If Redis does not answer, the action counts until it expires.
    pub async fn refund(&self, limit_key: LimitKey) {
        let _ = self.link.command::<()>(redis::cmd("ZPOPMAX").arg(name(limit_key)), self.timeout).await;
    }
}

fn counted((added, there, resets_in_us): (u32, u32, u64), limit: Limit) -> Counted {
    let resets_in = Duration::from_micros(resets_in_us);
    match added {
        0 => Counted::Refused { resets_in },
        _ => Counted::Admitted { remaining: limit.count.saturating_sub(there), resets_in },
    }
}

fn name(limit_key: LimitKey) -> String {
    format!("limit:{}:{}", limit_key.action.as_str(), limit_key.subject)
}
