//! Withdraws notifications by silent pushes, within each platform's budget.

use std::time::Duration;

use futures_util::future::join_all;
use tertulia_cluster_client::Key;
use tertulia_connect::{RedisClient, RedisLink};
use tertulia_shard_map::Seq;
use tertulia_wire::{
    WithdrawalJob,
    cluster::{NotificationDevice, Platform, call},
};

use super::{
    EarlyExit, Notifier, Sending,
    attempts::{DeviceResult, last_badge},
    finished,
};
use crate::{
    badge::Badge,
    jobs::JobOutcome,
    push::{Push, Withdrawal, Withdrawn},
};

const REDIS_TIMEOUT: Duration = Duration::from_secs(1);
/// Counts the job `ARGV[1]` against a limit of `ARGV[2]` pushes in the last hour. A retry is not counted again.
const SPEND: &str = "local now = tonumber(redis.call('TIME')[1])
redis.call('ZREMRANGEBYSCORE', KEYS[1], '-inf', now - 3600)
if redis.call('ZSCORE', KEYS[1], ARGV[1]) then return 1 end
if redis.call('ZCARD', KEYS[1]) >= tonumber(ARGV[2]) then return 0 end
redis.call('ZADD', KEYS[1], now, ARGV[1])
redis.call('EXPIRE', KEYS[1], 3600)
return 1";

/// Counts each device's silent pushes, for all workers.
pub struct SilentBudget(RedisLink);

impl SilentBudget {
    pub fn new(client: RedisClient) -> Self {
        Self(RedisLink::required(client))
    }

    async fn spend(&self, (id, job): (&str, WithdrawalJob), device: &NotificationDevice) -> Result<bool, EarlyExit> {
        // Apple asks for at most two or three an hour. Reads leave a third of the budget to deletions.
        let per_hour: u32 = if device.platform == Platform::Ios { 3 } else { 60 };
        let limit = if job.deleted.is_some() { per_hour } else { per_hour * 2 / 3 };
        // An erasure finds the key by the user's id.
        let key = format!("tertulia:silent:{}:{}", job.user, device.device);
        let mut spend = redis::cmd("EVAL");
        spend.arg(SPEND).arg(1).arg(key).arg(id).arg(limit);
        self.0
            .command(&spend, REDIS_TIMEOUT)
            .await
            .map_err(|_| EarlyExit(JobOutcome::again("failed to count silent pushes in Redis")))
    }
}

impl Notifier {
    pub(super) async fn withdraw(
        &self,
        sending: Sending<'_>,
        job: WithdrawalJob,
    ) -> Result<Vec<DeviceResult>, EarlyExit> {
        let WithdrawalJob { user, conversation, seq, deleted } = job;
        let (mut devices, connected) = self.targets(user).await?;
        // Skip connected devices for a read: the user probably read there, and their sessions learn of it anyway.
        devices.retain(|it| it.takes_withdrawals() && (deleted.is_some() || !connected.contains(&it.device)));
        if devices.is_empty() {
            return Err(finished("unneeded"));
        }
        let (mut results, mut allowed) = (Vec::new(), Vec::new());
        let mut devices = self.not_yet_sent(sending.taken, devices).await?;
        // iOS devices also get a badge update, because silent pushes are rationed and do not reach a force-quit app.
        let on_ios = Vec::from_iter(devices.iter().filter(|it| it.platform == Platform::Ios).cloned());
        let badge = Badge::count(&self.routes, user, None, None).await?.total();
        // Up to seq 0 there is nothing to withdraw. So an iPhone needs only that, and no device a number that is not lower.
        if seq == Seq::ZERO {
            devices.retain(|it| it.platform != Platform::Ios);
            if !devices.is_empty() {
                let attempts =
                    self.ask(None, Key::User(user), call::notify::Attempts { user }).await.unwrap_or_default();
                devices.retain(|it| last_badge(&attempts, it.device).is_none_or(|last| last > badge));
            }
        }
        for device in devices {
            match self.budget.spend((&sending.taken.id, job), &device).await? {
                true => allowed.push(device),
                false => results.push(DeviceResult::of(Some(device.device), JobOutcome::Finished("over_budget"))),
            }
        }
        if !allowed.is_empty() {
            let what = deleted.map_or(Withdrawn::UpTo(seq), Withdrawn::Event);
            let withdrawal = Withdrawal { user: self.user_text(user).await?, conversation, badge, what };
            let sends = allowed.into_iter().map(|device| self.send(sending, device, Push::Withdraw(&withdrawal)));
            results.extend(join_all(sends).await);
        }
        join_all(on_ios.iter().map(|device| self.set_badge(user, device, badge))).await;
        Ok(results)
    }
}
