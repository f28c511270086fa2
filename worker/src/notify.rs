//! Runs the jobs of the push queue: notifications of messages, their withdrawals, and tests.
//!
//! Each successful device is recorded in the job and in this worker, so that a retry skips it. If the worker dies
//! between sending and recording, the device is notified twice, and deduplicates by event id.

mod attempts;
mod device;
mod languages;
mod message;
mod silent;
mod texts;

use std::sync::Arc;

use futures_util::future::join_all;
use tertulia_cluster_client::{Key, Routes, Unanswered};
use tertulia_queue::{Consumer, Taken};
use tertulia_runtime::{clock::unix_ms, config::Domain};
use tertulia_shard_map::{ConversationId, DeviceId, EventId, Seq, UserId};
use tertulia_wire::{
    DeviceJob, PushJob, Trace,
    cluster::{
        NotificationDevice, PushSubject, Refusal,
        call::{self, Request},
    },
    decode_job,
};

use self::{attempts::DeviceResult, texts::Wording};
pub use self::{silent::SilentBudget, texts::Texts};
use crate::{
    ask::{ask, retry},
    device_owners::DeviceOwners,
    jobs::JobOutcome,
    push::{self, Push, Services, receipts::Receipts},
    recent::Recent,
};

/// A test notification that has waited longer for a worker would only puzzle the user.
const TEST_EXPIRES_MS: i64 = 5 * 60_000;

/// The trace of the notification's message.
pub fn trace_of(taken: &Taken) -> Option<Trace> {
    decode_job::<PushJob>(&taken.payload).ok()?.trace
}

/// Sends notifications. Shared by all jobs.
pub struct Notifier {
    pub routes: Arc<Routes>,
    pub consumer: Arc<Consumer>,
    pub device_owners: DeviceOwners,
    pub services: Arc<Services>,
    pub receipts: Arc<Receipts>,
    pub texts: Texts,
    pub budget: SilentBudget,
    /// The allowed hosts of senders' pictures.
    pub picture_hosts: Vec<Domain>,
    pub recent: Recent,
}

/// One attempt at a job.
#[derive(Clone, Copy)]
struct Sending<'a> {
    taken: &'a Taken,
    user: UserId,
    subject: PushSubject,
}

/// Why an attempt ended early.
struct EarlyExit(JobOutcome);

impl From<Unanswered> for EarlyExit {
    fn from(unanswered: Unanswered) -> Self {
        Self(retry(unanswered))
    }
}

impl Notifier {
    pub async fn run(&self, taken: &Taken, trace: Option<Trace>) -> JobOutcome {
        if let Ok(job) = decode_job::<PushJob>(&taken.payload) {
            let sending = Sending { taken, user: job.user, subject: PushSubject::Message(job.conversation, job.seq) };
            return self.conclude(sending, self.notify(sending, PushJob { trace, ..job }).await).await;
        }
        // Withdrawals and tests leave no dead letter: by the time that an operator retries one, it is out of date.
        match decode_job(&taken.payload) {
            Ok(DeviceJob::Withdraw(job)) => {
                let subject = PushSubject::Withdrawal(job.conversation, job.seq);
                let sending = Sending { taken, user: job.user, subject };
                match self.conclude(sending, self.withdraw(sending, job).await).await {
                    JobOutcome::Finished("sent") => JobOutcome::Finished("withdrawn"),
                    JobOutcome::Again { .. } if self.consumer.is_last(taken) => JobOutcome::Finished("not_withdrawn"),
                    JobOutcome::Never { .. } => JobOutcome::Finished("not_withdrawn"),
                    done => done,
                }
            }
            Ok(DeviceJob::Test { user, at_ms }) => {
                let sending = Sending { taken, user, subject: PushSubject::Test(at_ms) };
                self.conclude(sending, self.test(sending, at_ms).await).await;
                JobOutcome::Finished("tested")
            }
            Err(error) => JobOutcome::Never { why: error.to_string() },
        }
    }

    /// Records the devices' results, and combines them into the job's.
    async fn conclude(&self, sending: Sending<'_>, results: Result<Vec<DeviceResult>, EarlyExit>) -> JobOutcome {
        let results = results.unwrap_or_else(|EarlyExit(done)| vec![DeviceResult::of(None, done)]);
        self.record(sending.user, sending.subject, &results).await;
        results.into_iter().filter_map(|it| it.done).reduce(combine).unwrap_or(JobOutcome::Finished("sent"))
    }

    async fn test(&self, sending: Sending<'_>, at_ms: i64) -> Result<Vec<DeviceResult>, EarlyExit> {
        if unix_ms().saturating_sub(at_ms) > TEST_EXPIRES_MS {
            return Err(finished("expired"));
        }
        let (devices, _) = self.targets(sending.user).await?;
        if devices.is_empty() {
            return Err(finished("no_device"));
        }
        let (user, mut sends) = (self.user_text(sending.user).await?, Vec::new());
        for device in devices {
            let Wording { title, body } = self.texts.of_test(&device.options.value());
            let notification = push::Notification {
                conversation: ConversationId::from_u128(0),
                // Give each test its own id, because push services collapse notifications with the same event.
                event: EventId::from_u128(at_ms.unsigned_abs().into()),
                seq: Seq::ZERO,
                title,
                body,
                image: None,
                badge: 0,
                unread_here: 1,
                is_direct: true,
                user: user.clone(),
                carried: None,
                is_test: true,
                expires_in: None,
            };
            sends.push(async move { self.send(sending, device, Push::Show(&notification)).await });
        }
        Ok(join_all(sends).await)
    }

    /// The user's devices, and which of them are connected.
    async fn targets(&self, user: UserId) -> Result<(Vec<NotificationDevice>, Vec<DeviceId>), EarlyExit> {
        self.ask(None, Key::User(user), call::notify::Targets { user }).await
    }

    /// The user's id as the app writes it.
    async fn user_text(&self, user: UserId) -> Result<String, EarlyExit> {
        Ok(self.routes.with_texts(|| user.text(), None).await?)
    }

    async fn ask<R: Request>(&self, trace: Option<Trace>, key: Key, request: R) -> Result<R::Reply, EarlyExit> {
        ask(&self.routes, trace, key, request).await.map_err(|unanswered| match unanswered {
            // The user is no longer a member.
            Unanswered::Refused(Refusal::NotFound) => finished("not_visible"),
            other => other.into(),
        })
    }
}

fn finished(outcome: &'static str) -> EarlyExit {
    EarlyExit(JobOutcome::Finished(outcome))
}

/// Combines two devices' results into the job's. A retry takes precedence, and waits for the longer of two delays. A
/// permanent rejection takes precedence over success, so that an operator sees it as a dead letter.
fn combine(one: JobOutcome, other: JobOutcome) -> JobOutcome {
    match (one, other) {
        (JobOutcome::Again { why, not_before }, JobOutcome::Again { not_before: other, .. }) => {
            JobOutcome::Again { why, not_before: not_before.max(other) }
        }
        (again @ JobOutcome::Again { .. }, _) | (_, again @ JobOutcome::Again { .. }) => again,
        (busy @ JobOutcome::Busy { .. }, _) | (_, busy @ JobOutcome::Busy { .. }) => busy,
        (never @ JobOutcome::Never { .. }, _) | (_, never) => never,
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::*;

    #[test]
    fn a_job_is_retried_after_the_longest_delay_among_its_devices() {
        let again = |seconds| JobOutcome::Again { why: "busy".to_owned(), not_before: Duration::from_secs(seconds) };
        assert_eq!(combine(again(1), again(9)), again(9));
        assert_eq!(combine(JobOutcome::Finished("sent"), again(2)), again(2));
        assert_eq!(combine(again(2), JobOutcome::Finished("sent")), again(2));
        let never = || JobOutcome::Never { why: "refused".to_owned() };
        let busy = || JobOutcome::Busy("full");
        assert_eq!((combine(busy(), again(2)), combine(busy(), never())), (again(2), busy()));
        assert_eq!((combine(never(), again(2)), combine(JobOutcome::Finished("sent"), never())), (again(2), never()));
    }
}
