//! Asks the app's back end about a message or a name. The request is signed like a webhook (Standard Webhooks, version 1).
//!
//! Invariants: every call has a verdict within the hook's timeout. The message, the answer, the URL and the secret are
//! never logged.

use std::time::Duration;

use aws_lc_rs::hmac;
use base64::{Engine, engine::general_purpose::STANDARD as BASE64};
use reqwest::{Client, Url, header::CONTENT_TYPE, redirect::Policy};
use serde::{Deserialize, Serialize};
use tertulia_cluster_client::Routes;
use tertulia_runtime::{
    clock::unix_ms,
    config::{HookConfig, Unanswered, Unusable},
    telemetry::{Recurring, Trouble},
};
use tertulia_shard_map::{ConversationId, EventId, NamedTexts, UserId, with_missing_texts};
use tertulia_wire::{
    MessageBody, Trace,
    client::{SendMessage, check_told_reason},
    cluster::{Action, Append},
};
use tokio::{
    sync::Semaphore,
    time::{Instant, timeout_at},
};

use crate::metrics::{HOOK_CALLS, HOOK_LATENCY};

/// Room for the longest content, with every character escaped.
const ANSWER_BYTES_MAX: usize = 128 * 1024;

pub(super) struct Hook {
    url: Url,
    http: Client,
    key: hmac::Key,
    timeout: Duration,
    calls: Semaphore,
    unanswered: Unanswered,
    trouble: Recurring,
    pub wants_names: bool,
}

/// A message or an edit that is not committed yet.
pub struct HookInput<'a> {
    /// An idempotency key, which is the same for all retries of this content.
    pub key: &'a str,
    pub append: &'a Append,
    /// The body after masking by the word lists.
    pub body: &'a MessageBody,
    /// For a scheduled message.
    pub send_at_ms: Option<i64>,
    pub is_new_user: bool,
}

#[derive(Debug, Clone, PartialEq, Eq, Deserialize)]
#[serde(tag = "action", rename_all = "snake_case")]
pub enum HookVerdict {
    Allow,
    Mask {
        content: String,
    },
    Hold {
        reason: Option<String>,
    },
    Refuse {
        reason: Option<String>,
    },
    /// No valid answer came, and the sender is to try again.
    #[serde(skip)]
    Retry,
}

#[derive(Serialize)]
struct Request<D> {
    #[serde(rename = "type")]
    kind: &'static str,
    timestamp: i64,
    data: D,
}

#[derive(Serialize)]
pub(super) struct Data {
    conversation_id: ConversationId,
    sender_id: UserId,
    #[serde(flatten)]
    message: SendMessage,
    /// The message that an edit changes.
    #[serde(skip_serializing_if = "Option::is_none")]
    message_id: Option<EventId>,
    #[serde(skip_serializing_if = "Option::is_none")]
    send_at_ms: Option<i64>,
    new_user: bool,
}

impl Hook {
    /// `None` if there is no hook. Does not connect.
    pub fn new(config: &HookConfig) -> Result<Option<Self>, Unusable> {
        const KEY: &str = "moderation.hook.url";
        let (Some(url), Some(secret)) = (&config.url, &config.secret) else { return Ok(None) };
        // Do not follow redirects, which could send the message to any host.
        let http =
            Client::builder().redirect(Policy::none()).user_agent(concat!("tertulia/", env!("CARGO_PKG_VERSION")));
        Ok(Some(Self {
            url: Url::parse(url).map_err(|error| Unusable::value(KEY, error))?,
            http: http.build().map_err(|error| Unusable::value(KEY, error))?,
            key: hmac::Key::new(hmac::HMAC_SHA256, secret.key()),
            timeout: Duration::from_millis(config.timeout_ms),
            calls: Semaphore::new(config.calls_max),
            unanswered: config.unanswered,
            trouble: Recurring::default(),
            wants_names: config.names,
        }))
    }

    /// Posts `data` under a type and an idempotency key. Only a `message` can be masked or held.
    pub async fn ask(
        &self,
        routes: &Routes,
        (kind, key): (&'static str, &str),
        data: &impl Serialize,
        message: Option<&MessageBody>,
        trace: Option<Trace>,
    ) -> HookVerdict {
        let began = Instant::now();
        let deadline = began + self.timeout;
        let answer = match timeout_at(deadline, self.calls.acquire()).await {
            Ok(_place) => timeout_at(deadline, self.call(routes, (kind, key), data, message, trace))
                .await
                .unwrap_or(Err("timeout")),
            Err(_) => Err("busy"),
        };
        metrics::histogram!(HOOK_LATENCY).record(began.elapsed().as_secs_f64());
        metrics::counter!(HOOK_CALLS, "outcome" => answer.as_ref().err().copied().unwrap_or("answered")).increment(1);
        match answer {
            Ok(verdict) => {
                if let Some(Trouble { failures, seconds }) = self.trouble.worked(began.into_std()) {
                    tracing::info!(failures, seconds, "the moderation hook has recovered");
                }
                verdict
            }
            Err(why) => {
                if let Some(Trouble { failures, .. }) = self.trouble.failed(began.into_std()) {
                    tracing::warn!(why, failures, "moderation hook calls are failing");
                }
                match self.unanswered {
                    Unanswered::Allow => HookVerdict::Allow,
                    Unanswered::Hold if message.is_some() => HookVerdict::Hold { reason: None },
                    Unanswered::Hold | Unanswered::Retry => HookVerdict::Retry,
                }
            }
        }
    }

    /// The error is the metric's label.
    async fn call(
        &self,
        routes: &Routes,
        (kind, key): (&'static str, &str),
        data: &impl Serialize,
        message: Option<&MessageBody>,
        trace: Option<Trace>,
    ) -> Result<HookVerdict, &'static str> {
        let request = Request { kind, timestamp: unix_ms(), data };
        let encode = || serde_json::to_vec(&request);
        // The hook is asked before the ids that the sender has named are stored.
        let named = NamedTexts::of(with_missing_texts(encode).1);
        let body = routes.with_texts(|| named.clone().scope(encode), trace).await;
        let body = body.ok().and_then(Result::ok).ok_or("failed")?;
        let (id, seconds) = (format!("check_{key}"), request.timestamp / 1000);
        let signed = hmac::sign(&self.key, &[format!("{id}.{seconds}.").as_bytes(), &body].concat());
        let mut post = self
            .http
            .post(self.url.clone())
            .header(CONTENT_TYPE, "application/json")
            .header("webhook-id", id)
            .header("webhook-timestamp", seconds)
            .header("webhook-signature", format!("v1,{}", BASE64.encode(signed)));
        if let Some(trace) = trace {
            post = post.header("traceparent", trace.traceparent());
        }
        let mut response = post.body(body).send().await.ok().filter(|it| it.status().is_success()).ok_or("failed")?;
        let mut answer = Vec::new();
        while let Some(chunk) = response.chunk().await.map_err(|_| "failed")? {
            if answer.len() + chunk.len() > ANSWER_BYTES_MAX {
                return Err("invalid");
            }
            answer.extend_from_slice(&chunk);
        }
        read(&answer, message).ok_or("invalid")
    }
}

impl HookInput<'_> {
    pub(super) fn data(&self) -> Data {
        let Self { append, send_at_ms, is_new_user: new_user, .. } = *self;
        let (to, thread, temp_id) = (append.direct_peer, append.thread(), append.temp_id.clone());
        let message = SendMessage { to, thread, temp_id, ..self.body.clone().into() };
        let message_id = if let Action::Edit { message, .. } = append.action { Some(message) } else { None };
        Data {
            conversation_id: append.conversation,
            sender_id: append.sender,
            message,
            message_id,
            send_at_ms,
            new_user,
        }
    }
}

/// Parses the hook's response. An invalid reason is dropped, but the verdict still applies.
fn read(answer: &[u8], message: Option<&MessageBody>) -> Option<HookVerdict> {
    let mut verdict = serde_json::from_slice(answer).ok()?;
    match &mut verdict {
        HookVerdict::Hold { reason } | HookVerdict::Refuse { reason } => {
            reason.take_if(|reason| check_told_reason(reason).is_err());
        }
        // Masked content must pass the same validation as a sender's.
        HookVerdict::Mask { content } => {
            let Some(body) = message else { return Some(verdict) };
            let (conversation_id, content) = (Some(ConversationId::from_u128(0)), Some(content.clone()));
            SendMessage { conversation_id, content, temp_id: "-".to_owned(), ..body.clone().into() }.validate().ok()?;
        }
        HookVerdict::Allow | HookVerdict::Retry => {}
    }
    Some(verdict)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_valid_hook_response_yields_a_verdict() {
        let body = MessageBody { content: Some("hi".into()), ..MessageBody::default() };
        let verdict = |answer: &str| read(answer.as_bytes(), Some(&body));
        assert_eq!(verdict(r#"{"action":"allow","score":1}"#), Some(HookVerdict::Allow));
        assert_eq!(verdict(r#"{"action":"refuse","reason":"a\nb"}"#), Some(HookVerdict::Refuse { reason: None }));
        assert_eq!(verdict(r#"{"action":"mask","content":"h*"}"#), Some(HookVerdict::Mask { content: "h*".into() }));
        let too_long = format!(r#"{{"action":"mask","content":"{}"}}"#, "a".repeat(70_000));
        for wrong in ["", "{}", r#"{"action":"retry"}"#, r#"{"action":"mask","content":""}"#, &too_long] {
            assert_eq!(verdict(wrong), None, "{wrong:.40}");
        }
    }
}
