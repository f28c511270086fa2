//! Records what became of each push, with the owner of the user's slot.

use std::time::Duration;

use tertulia_cluster_client::Key;
use tertulia_runtime::clock::unix_ms;
use tertulia_shard_map::{DeviceId, UserId};
use tertulia_wire::cluster::{PushAttempt, PushSubject, call};
use tokio::time::Instant;

use super::Notifier;
use crate::{jobs::JobOutcome, push::Push};

const RECORD_TIMEOUT: Duration = Duration::from_secs(1);
/// The start of a sent push's detail. The number for the icon follows.
const SENT_WITH: &str = "the push service accepted it, with the badge ";

/// How an attempt ended for one device, or for all.
pub(super) struct DeviceResult {
    pub device: Option<DeviceId>,
    pub outcome: &'static str,
    pub detail: Option<String>,
    /// The job outcome that this result calls for. `None` if the push was accepted, or the device is gone.
    pub done: Option<JobOutcome>,
}

impl DeviceResult {
    pub const fn settled(device: DeviceId, outcome: &'static str) -> Self {
        Self { device: Some(device), outcome, detail: None, done: None }
    }

    pub fn sent(device: DeviceId, push: Push<'_>) -> Self {
        let badge = match push {
            Push::Show(it) => (!it.is_test).then_some(it.badge),
            Push::Withdraw(it) => Some(it.badge),
            Push::Badge(badge) => Some(badge),
        };
        Self { detail: badge.map(|badge| format!("{SENT_WITH}{badge}")), ..Self::settled(device, "sent") }
    }

    pub fn of(device: Option<DeviceId>, done: JobOutcome) -> Self {
        let (outcome, detail) = match &done {
            JobOutcome::Finished(outcome) => (*outcome, None),
            JobOutcome::Again { why, .. } => ("failed", Some(why.clone())),
            JobOutcome::Busy(why) => ("failed", Some((*why).to_owned())),
            JobOutcome::Never { why } => ("rejected", Some(why.clone())),
        };
        Self { device, outcome, detail, done: Some(done) }
    }

    pub fn refused(device: DeviceId, why: String) -> Self {
        Self { detail: Some(why), ..Self::of(Some(device), JobOutcome::Finished("refused")) }
    }
}

/// The number that a device was last sent, by the user's attempts, which have the newest first.
pub(super) fn last_badge(attempts: &[PushAttempt], device: DeviceId) -> Option<u64> {
    let sent = attempts.iter().find(|it| it.device == Some(device) && it.outcome == "sent")?;
    sent.detail.as_ref()?.strip_prefix(SENT_WITH)?.parse().ok()
}

impl Notifier {
    /// Records the results with the owner of the user's slot, and returns whether that succeeded. It tries once,
    /// because a lost record does not justify repeating a push.
    pub(super) async fn record(&self, user: UserId, subject: PushSubject, results: &[DeviceResult]) -> bool {
        if results.is_empty() {
            return true;
        }
        let at_ms = unix_ms();
        let attempt = |it: &DeviceResult| PushAttempt {
            at_ms,
            subject,
            device: it.device,
            outcome: it.outcome.to_owned(),
            detail: it.detail.clone(),
        };
        let record = call::notify::Record { user, attempts: results.iter().map(attempt).collect() };
        self.routes.ask_once(Key::User(user), record, Instant::now() + RECORD_TIMEOUT, None).await.is_ok()
    }
}
