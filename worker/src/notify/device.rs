//! Sends one push to one device, and acts on what its service answers, at once or in a later receipt.

use std::time::Instant;

use futures_util::future::try_join_all;
use tertulia_cluster_client::{Key, Unanswered};
use tertulia_queue::Taken;
use tertulia_runtime::clock::unix_ms;
use tertulia_shard_map::{DeviceId, UserId};
use tertulia_wire::cluster::{
    DeviceChange, DeviceOptions, DeviceWork, NotificationDevice, Platform, PushProvider, Refusal, call,
};

use super::{EarlyExit, Notifier, Sending, attempts::DeviceResult, finished};
use crate::{
    ask::ask,
    jobs::JobOutcome,
    push::{self, Push, PushOutcome, Route, Target, receipts::Awaited},
};

const INVALID_TOKEN: &str = "the push token is invalid";

impl Notifier {
    /// Filters out the devices that this job has already notified. A first attempt needs this too: the job may have
    /// been returned to the queue, or lost by Redis and offered again.
    pub(super) async fn not_yet_sent(
        &self,
        taken: &Taken,
        mut devices: Vec<NotificationDevice>,
    ) -> Result<Vec<NotificationDevice>, EarlyExit> {
        let sent =
            self.consumer.parts_done(taken).await.map_err(|error| EarlyExit(JobOutcome::again(error.to_string())))?;
        devices.retain(|device| {
            let part = device.device.to_string();
            !sent.contains(&part) && !self.recent.has(&taken.id, &part, Instant::now())
        });
        Ok(devices)
    }

    pub(super) async fn send(&self, sending: Sending<'_>, device: NotificationDevice, push: Push<'_>) -> DeviceResult {
        let id = device.device;
        self.try_send(sending, device, push).await.unwrap_or_else(|EarlyExit(done)| DeviceResult::of(Some(id), done))
    }

    async fn try_send(
        &self,
        sending: Sending<'_>,
        device: NotificationDevice,
        push: Push<'_>,
    ) -> Result<DeviceResult, EarlyExit> {
        let Sending { taken, user, subject } = sending;
        let (target, device) = (target_of(&device), device.device);
        if self.has_changed_hands(user, device).await? {
            self.deactivate(user, device, "another user has registered it").await?;
            return Err(finished("changed_hands"));
        }
        let (part, sent_ms) = (device.to_string(), unix_ms());
        let outcome = self.services.send(&target, push).await.ok_or(finished("not_configured"))?;
        let result = match outcome {
            PushOutcome::Sent => DeviceResult::sent(device, push),
            PushOutcome::Ticket(ticket) => {
                let note = serde_json::to_string(&subject).unwrap_or_default();
                self.receipts.expect(&Awaited { ticket, app: target.route.app, user, device, sent_ms, note }).await;
                DeviceResult::sent(device, push)
            }
            PushOutcome::InvalidSince { at_ms } if self.registered_at_ms(user, device).await? > Some(at_ms) => {
                DeviceResult::refused(device, "the token was invalid, and has been registered again since".to_owned())
            }
            PushOutcome::InvalidToken | PushOutcome::InvalidSince { .. } => {
                self.deactivate(user, device, INVALID_TOKEN).await?;
                DeviceResult::settled(device, "invalid_token")
            }
            PushOutcome::Refused { why } => {
                tracing::debug!(%device, why, "a push service refused a notification");
                DeviceResult::refused(device, why)
            }
            PushOutcome::Rejected { why } => return Err(EarlyExit(JobOutcome::Never { why })),
            PushOutcome::Busy => {
                return Err(EarlyExit(JobOutcome::Busy("too many requests to the push service in flight")));
            }
            PushOutcome::Retry { after, why } => {
                return Err(EarlyExit(JobOutcome::Again { why, not_before: after.unwrap_or_default() }));
            }
        };
        self.recent.add(&taken.id, &part, Instant::now());
        if let Err(error) = self.consumer.part_is_done(taken, &part).await {
            tracing::debug!(job = taken.id, %error, "failed to record a sent notification in Redis");
        }
        Ok(result)
    }

    /// Tries once, and records nothing: the next notification has the badge too.
    pub(super) async fn set_badge(&self, user: UserId, device: &NotificationDevice, badge: u64) {
        let target = target_of(device);
        // Skip the webhook provider, which gets the badge as part of the withdrawal.
        if target.provider() != PushProvider::Webhook
            && matches!(self.has_changed_hands(user, device.device).await, Ok(false))
        {
            self.services.send(&target, Push::Badge(badge)).await;
        }
    }

    /// Acts on Expo's receipt. False if that has to be tried again later.
    pub async fn receipt(&self, awaited: &Awaited, outcome: PushOutcome) -> bool {
        let &Awaited { user, device, sent_ms, .. } = awaited;
        let result = match outcome {
            PushOutcome::Sent => DeviceResult::settled(device, "handed_on"),
            PushOutcome::InvalidToken | PushOutcome::InvalidSince { .. } => {
                let Ok(registered_at_ms) = self.registered_at_ms(user, device).await else { return false };
                // An app that has registered again since then has a valid token.
                let is_stale = registered_at_ms.is_some_and(|at_ms| at_ms <= sent_ms);
                if is_stale && self.deactivate(user, device, INVALID_TOKEN).await.is_err() {
                    return false;
                }
                DeviceResult::settled(device, "invalid_token")
            }
            PushOutcome::Refused { why } | PushOutcome::Rejected { why } | PushOutcome::Retry { why, .. } => {
                DeviceResult::refused(device, why)
            }
            PushOutcome::Busy | PushOutcome::Ticket(_) => return false,
        };
        let Ok(subject) = serde_json::from_str(&awaited.note) else { return true };
        // Retry a refusal until it is recorded, because the record is its only effect. A new worker may not reach the
        // owner yet.
        let is_refusal = result.detail.is_some();
        self.record(user, subject, &[result]).await || !is_refusal
    }

    /// Whether another user has registered the device since this one did. If that cannot be determined, the job is
    /// retried instead of notifying.
    async fn has_changed_hands(&self, user: UserId, device: DeviceId) -> Result<bool, EarlyExit> {
        let others = self.device_owners.other_owners(user, device).await;
        let others = others.ok_or_else(|| EarlyExit(JobOutcome::again("failed to read device owners from Redis")))?;
        if others.is_empty() {
            return Ok(false);
        }
        let own_ms = self.registered_at_ms(user, device).await?;
        let theirs = try_join_all(others.into_iter().map(|other| self.registered_at_ms(other, device))).await?;
        Ok(is_lost(own_ms, &theirs))
    }

    /// When the user registered the device. `None` if it is not registered for them.
    async fn registered_at_ms(&self, user: UserId, device: DeviceId) -> Result<Option<i64>, EarlyExit> {
        let devices = self.ask(None, Key::User(user), call::Devices { user }).await?;
        Ok(devices.into_iter().find(|it| it.device == device).map(|it| it.registered_at_ms))
    }

    async fn deactivate(&self, user: UserId, device: DeviceId, reason: &'static str) -> Result<(), EarlyExit> {
        let change = DeviceChange { user, change: DeviceWork::Deactivate(device) };
        match ask(&self.routes, None, Key::User(user), change).await {
            // `NotFound` means that the device was removed meanwhile.
            Ok(_) | Err(Unanswered::Refused(Refusal::NotFound)) => {
                tracing::info!(%device, reason, "deactivated push notifications for a device");
                Ok(())
            }
            Err(other) => Err(other.into()),
        }
    }
}

/// Whether the user has lost a device: another user registered it later, or the user's registration was removed while
/// this job ran.
fn is_lost(own_ms: Option<i64>, theirs: &[Option<i64>]) -> bool {
    own_ms.is_none_or(|own_ms| theirs.iter().flatten().any(|their_ms| *their_ms > own_ms))
}

fn target_of(device: &NotificationDevice) -> Target {
    let DeviceOptions { provider, app, sandbox, draws, .. } = device.options.value();
    let (platform, route) = (platform_of(device.platform), Route { provider, app, sandbox, draws });
    Target { device: device.device.to_string(), platform, token: device.token.clone(), route }
}

const fn platform_of(platform: Platform) -> push::Platform {
    match platform {
        Platform::Ios => push::Platform::Ios,
        Platform::Android => push::Platform::Android,
        Platform::Web => push::Platform::Web,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_device_no_longer_belongs_to_a_user_if_unregistered_or_registered_later_by_another() {
        assert!(!is_lost(Some(5), &[None, Some(4)]));
        assert!(is_lost(Some(5), &[None, Some(6)]));
        assert!(is_lost(None, &[Some(4)]));
        assert!(is_lost(None, &[None]));
    }
}
