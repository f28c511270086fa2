//! Sends one webhook: fetches its content from the owner and posts it to the app's receiver, signed according to
//! version 1 of Standard Webhooks: <https://github.com/standard-webhooks/standard-webhooks>.
//!
//! Invariants: a webhook keeps its id across retries, and is done only after a 2xx response. Its content, the response,
//! the URL and the secret are never logged.

mod events;
mod teams;
mod types;
mod unread;

use std::{
    sync::Arc,
    time::{Duration, Instant},
};

use aws_lc_rs::hmac;
use base64::{Engine, engine::general_purpose::STANDARD as BASE64};
use reqwest::{
    Client, RequestBuilder, StatusCode, Url,
    header::{CONTENT_TYPE, HeaderName},
    redirect,
};
use serde::Serialize;
use tertulia_cluster_client::{Routes, Unanswered};
use tertulia_queue::Taken;
use tertulia_runtime::{
    clock::unix_time,
    config::{Teams, WebhookSecret},
    reload::Live,
};
use tertulia_shard_map::{ConversationId, EventId, SanctionId, UserId};
use tertulia_wire::{
    PushJob, ScreenedMessage, Trace, WebhookEvent, WebhookJob,
    client::{Event, Profile},
    cluster::Reader,
    decode_job,
    reports::{Removal, ReportSummary},
    sanctions::Sanction,
};

pub use self::unread::UnreadSettings;
use crate::{
    ask::{profile, retry},
    jobs::JobOutcome,
    metrics as names,
    push::{
        exchange::{TransportError, retry_after},
        http_url,
    },
};

const ID: HeaderName = HeaderName::from_static("webhook-id");
const TIMESTAMP: HeaderName = HeaderName::from_static("webhook-timestamp");
const SIGNATURE: HeaderName = HeaderName::from_static("webhook-signature");
/// The W3C header with which the receiver can continue the message's trace.
const TRACEPARENT: HeaderName = HeaderName::from_static("traceparent");

/// Up to this much of a response is read and discarded, so that the connection can be reused.
const ANSWER_BYTES_MAX: usize = 64 * 1024;
/// The retry delay after a 429 without `Retry-After`.
const TOO_MANY_WAIT: Duration = Duration::from_secs(60);

pub struct WebhookSettings {
    pub url: String,
    pub secret: WebhookSecret,
    /// The timeout of one request.
    pub timeout: Duration,
    pub teams: Teams,
    /// Empty for all conversations.
    pub conversation_types: Vec<String>,
    pub unread: UnreadSettings,
}

#[derive(Debug, thiserror::Error)]
pub enum WebhookError {
    #[error("not an http(s) address")]
    Url,
    #[error("the HTTP client cannot be built")]
    Http(#[source] reqwest::Error),
}

/// Sends one receiver's webhooks. Shared by all its jobs.
pub struct Webhooks {
    routes: Arc<Routes>,
    url: Url,
    http: Client,
    secret: Live<WebhookSecret>,
    /// `None` in a cluster without teams.
    teams: Option<teams::TeamFinder>,
    conversation_types: Vec<String>,
    unread: UnreadSettings,
}

/// The JSON body of a webhook request.
#[derive(Serialize)]
struct Body<'a> {
    #[serde(rename = "type")]
    event: WebhookEvent,
    /// When it happened, in milliseconds since 1970.
    timestamp: i64,
    #[serde(skip_serializing_if = "Option::is_none")]
    team: Option<String>,
    data: Data<'a>,
}

#[derive(Serialize)]
#[serde(untagged)]
enum Data<'a> {
    Event(Box<Event>),
    Profile(Box<Profile>),
    Unread {
        user_id: UserId,
        conversation_id: ConversationId,
        unread: u64,
        message: Box<Event>,
    },
    Exported {
        user_id: UserId,
        started_at_ms: i64,
    },
    Merged {
        user_id: UserId,
        into: UserId,
        started_at_ms: i64,
    },
    Erased {
        pseudonym: String,
        started_at_ms: i64,
    },
    User {
        user_id: UserId,
        name: Option<String>,
    },
    Failed {
        user_id: UserId,
        conversation_id: ConversationId,
        event_id: EventId,
        reason: &'a str,
    },
    Sanction {
        user_id: UserId,
        #[serde(flatten)]
        sanction: Sanction,
    },
    Screened {
        user_id: UserId,
        conversation_id: ConversationId,
        #[serde(skip_serializing_if = "Option::is_none")]
        event_id: Option<EventId>,
        rule: &'a str,
    },
    Report(&'a ReportSummary),
    Removal(&'a Removal),
}

/// Why an attempt ended before anything was sent.
struct EarlyExit(JobOutcome);

impl From<Unanswered> for EarlyExit {
    fn from(unanswered: Unanswered) -> Self {
        Self(retry(unanswered))
    }
}

impl Webhooks {
    /// Creates the sender without connecting.
    pub fn new(settings: WebhookSettings, routes: Arc<Routes>) -> Result<Self, WebhookError> {
        let WebhookSettings { url, secret, timeout, teams, conversation_types, unread } = settings;
        let url = http_url(&url).ok_or(WebhookError::Url)?;
        // Do not follow redirects, which could send the content to any host.
        let http = Client::builder()
            .redirect(redirect::Policy::none())
            .timeout(timeout)
            .user_agent(concat!("tertulia/", env!("CARGO_PKG_VERSION")))
            .build()
            .map_err(WebhookError::Http)?;
        let teams = teams.are_on().then(Default::default);
        Ok(Self { routes, url, http, secret: Live::new(secret), teams, conversation_types, unread })
    }

    /// Signs with this secret from now on, and returns whether it changed.
    pub fn renew(&self, secret: WebhookSecret) -> bool {
        self.secret.update(secret)
    }

    fn key(&self) -> hmac::Key {
        hmac::Key::new(hmac::HMAC_SHA256, self.secret.get().key())
    }

    pub async fn run(&self, taken: &Taken, trace: Option<Trace>) -> JobOutcome {
        let job: WebhookJob = match decode_job(&taken.payload) {
            Ok(job) => job,
            Err(error) => return JobOutcome::Never { why: error.to_string() },
        };
        match self.body(taken, &job, trace).await {
            Ok(body) => self.post(&taken.id, trace, body).await,
            Err(EarlyExit(done)) => done,
        }
    }

    async fn body(&self, taken: &Taken, job: &WebhookJob, trace: Option<Trace>) -> Result<Vec<u8>, EarlyExit> {
        if !types::is_wanted(&self.routes, &self.conversation_types, job, trace).await? {
            return Err(EarlyExit(JobOutcome::Finished("other_type")));
        }
        let (timestamp, data) = match job {
            &WebhookJob::MessageCreated { conversation, seq, event, .. }
            | &WebhookJob::Event { conversation, seq, event, .. } => {
                let record = events::fetch(&self.routes, Reader::App, (conversation, seq, event), trace).await?;
                (record.created_at_ms, Data::Event(events::decode(&record)?))
            }
            &WebhookJob::MessageUnread { user, conversation, seq, event } => {
                let record =
                    events::fetch(&self.routes, Reader::Member(user), (conversation, seq, event), None).await?;
                let unread = unread::Run { routes: &self.routes, settings: &self.unread, user }.unread(&record).await?;
                let message = events::decode(&record)?;
                (taken.first_ms, Data::Unread { user_id: user, conversation_id: conversation, unread, message })
            }
            WebhookJob::UserFirstSeen { user } => {
                (taken.first_ms, Data::User { user_id: *user, name: self.name(*user).await? })
            }
            &WebhookJob::UserUpdated { user, .. } => {
                let now = profile(&self.routes, None, user).await?.map_or(Profile::bare(user), |it| it.public());
                (taken.first_ms, Data::Profile(Box::new(now)))
            }
            &WebhookJob::UserExported { user, started_at_ms } => {
                (taken.first_ms, Data::Exported { user_id: user, started_at_ms })
            }
            &WebhookJob::UserErased { user, started_at_ms } => {
                (taken.first_ms, Data::Erased { pseudonym: user.pseudonym(), started_at_ms })
            }
            &WebhookJob::UserMerged { user, into, started_at_ms } => {
                (taken.first_ms, Data::Merged { user_id: user, into, started_at_ms })
            }
            WebhookJob::SanctionImposed { user, sanction } | WebhookJob::SanctionLifted { user, sanction } => {
                let sanction = self.sanction(*user, *sanction).await?;
                let lifted_at_ms = sanction.lifted_at_ms.filter(|_| job.event() == WebhookEvent::SanctionLifted);
                (lifted_at_ms.unwrap_or(sanction.imposed_at_ms), Data::Sanction { user_id: *user, sanction })
            }
            WebhookJob::MessageRefused(message) | WebhookJob::MessageMasked(message) => {
                let ScreenedMessage { user: user_id, conversation: conversation_id, event: event_id, .. } = *message;
                (taken.first_ms, Data::Screened { user_id, conversation_id, event_id, rule: &message.rule })
            }
            WebhookJob::DeliveryFailed { user, conversation, event, reason, .. } => {
                let (user_id, conversation_id, event_id) = (*user, *conversation, *event);
                (taken.first_ms, Data::Failed { user_id, conversation_id, event_id, reason })
            }
            WebhookJob::ReportFiled(report) | WebhookJob::ReportResolved(report) => {
                let at_ms = report.resolution.as_ref().map_or(report.created_at_ms, |it| it.resolved_at_ms);
                (at_ms, Data::Report(report))
            }
            WebhookJob::MessagesRemoved(removal) => {
                (removal.finished_at_ms.unwrap_or(taken.first_ms), Data::Removal(removal))
            }
        };
        let team = match &self.teams {
            Some(teams) => teams.team(&self.routes, job).await?,
            None => None,
        };
        let body = Body { event: job.event(), timestamp, team, data };
        let encoded = self.routes.with_texts(|| serde_json::to_vec(&body), trace).await?;
        encoded.map_err(|_| EarlyExit(JobOutcome::Never { why: "failed to encode the webhook".to_owned() }))
    }

    async fn name(&self, user: UserId) -> Result<Option<String>, EarlyExit> {
        Ok(profile(&self.routes, None, user).await?.and_then(|profile| profile.name))
    }

    /// The sanction as it is now.
    async fn sanction(&self, user: UserId, id: SanctionId) -> Result<Sanction, EarlyExit> {
        let profile = profile(&self.routes, None, user).await?;
        let sanction = profile.and_then(|it| it.fields.get()?.sanctions.get(id).cloned());
        sanction.ok_or(EarlyExit(JobOutcome::Finished("deleted")))
    }

    async fn post(&self, id: &str, trace: Option<Trace>, body: Vec<u8>) -> JobOutcome {
        let started = Instant::now();
        let mut request = signed(self.http.post(self.url.clone()), &self.key(), id, body);
        if let Some(trace) = trace {
            request = request.header(TRACEPARENT, trace.traceparent());
        }
        let done = match request.send().await {
            Ok(mut response) => {
                let done = judge(response.status(), retry_after(&response));
                let mut read = 0;
                while let Ok(Some(chunk)) = response.chunk().await
                    && read < ANSWER_BYTES_MAX
                {
                    read += chunk.len();
                }
                done
            }
            Err(error) => JobOutcome::again(TransportError::from(error).to_string()),
        };
        metrics::histogram!(names::WEBHOOK_SECONDS).record(started.elapsed().as_secs_f64());
        done
    }
}

/// What the receiver's answer means.
fn judge(status: StatusCode, retry_after: Option<Duration>) -> JobOutcome {
    let description = format!("the webhook receiver returned HTTP {}", status.as_u16());
    match status {
        status if status.is_success() => JobOutcome::Finished("sent"),
        // With 410 the receiver asks not to be retried.
        StatusCode::GONE => JobOutcome::Never { why: description },
        StatusCode::TOO_MANY_REQUESTS => {
            JobOutcome::Again { why: description, not_before: retry_after.unwrap_or(TOO_MANY_WAIT) }
        }
        _ => JobOutcome::Again { why: description, not_before: retry_after.unwrap_or_default() },
    }
}

/// Gives a request its JSON body, and the headers that sign it.
pub(crate) fn signed(request: RequestBuilder, key: &hmac::Key, id: &str, body: Vec<u8>) -> RequestBuilder {
    let seconds = unix_time().as_secs();
    request
        .header(CONTENT_TYPE, "application/json")
        .header(ID, id)
        .header(TIMESTAMP, seconds)
        .header(SIGNATURE, signature(key, id, seconds, &body))
        .body(body)
}

fn signature(key: &hmac::Key, id: &str, seconds: u64, body: &[u8]) -> String {
    let mut signing = hmac::Context::with_key(key);
    signing.update(format!("{id}.{seconds}.").as_bytes());
    signing.update(body);
    format!("v1,{}", BASE64.encode(signing.sign()))
}

/// The trace of the webhook's message, if it has one.
pub fn trace_of(taken: &Taken) -> Option<Trace> {
    decode_job::<WebhookJob>(&taken.payload).ok()?.trace()
}

/// Builds the webhook job for a notification that becomes a dead letter.
pub fn delivery_failed(taken: &Taken, why: &str) -> Option<WebhookJob> {
    let PushJob { user, conversation, event, trace, .. } = decode_job(&taken.payload).ok()?;
    Some(WebhookJob::DeliveryFailed { user, conversation, event, reason: why.to_owned(), trace })
}

#[cfg(test)]
mod tests {
    use std::assert_matches;

    use super::*;

    /// The test vector is from the documentation of the Standard Webhooks libraries.
    #[test]
    fn the_signature_matches_the_standard_webhooks_test_vector() {
        let secret = WebhookSecret::try_from("whsec_MfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw".to_owned()).unwrap();
        let key = hmac::Key::new(hmac::HMAC_SHA256, secret.key());
        let signed = signature(&key, "msg_p5jXN8AQM9LWM0D4loKWxJek", 1_614_265_330, br#"{"test": 2432232314}"#);
        assert_eq!(signed, "v1,g0hM9SsE+OTPJTGt/tmIKtSyZlE3uFJELVlNIOLJ1OE=");
    }

    #[test]
    fn a_webhook_succeeds_on_2xx_fails_permanently_on_410_and_is_otherwise_retried() {
        let judged = |status: u16, wait| judge(StatusCode::from_u16(status).unwrap(), wait);
        let wait = Some(Duration::from_secs(7));
        for status in [200, 201, 204, 299] {
            assert_eq!(judged(status, wait), JobOutcome::Finished("sent"));
        }
        for status in [301, 302, 307, 400, 401, 404, 408, 500, 502, 503] {
            let JobOutcome::Again { why, not_before } = judged(status, wait) else { panic!("{status}") };
            assert_eq!((why, Some(not_before)), (format!("the webhook receiver returned HTTP {status}"), wait));
            assert_eq!(judged(status, None), JobOutcome::again(format!("the webhook receiver returned HTTP {status}")));
        }
        assert_matches!(judged(429, None), JobOutcome::Again { not_before: TOO_MANY_WAIT, .. });
        assert_matches!(judged(410, wait), JobOutcome::Never { .. });
    }

    #[test]
    fn a_webhook_body_has_a_type_a_timestamp_and_data() {
        let data = Data::Failed {
            user_id: UserId::from_u128(1),
            conversation_id: ConversationId::from_u128(2),
            event_id: EventId::from_u128(3),
            reason: "it took too long",
        };
        let body = Body { team: None, event: WebhookEvent::DeliveryFailed, timestamp: 5, data };
        let expected = serde_json::json!({
            "type": "delivery.failed",
            "timestamp": 5,
            "data": {
                "user_id": "00000000000000000000000001",
                "conversation_id": "00000000000000000000000002",
                "event_id": "00000000000000000000000003",
                "reason": "it took too long",
            },
        });
        assert_eq!(serde_json::to_value(&body).unwrap(), expected);
    }
}
