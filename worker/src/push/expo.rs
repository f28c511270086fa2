//! Expo's push service. It answers with a ticket, and later has a [receipt](super::receipts) from Apple or Google.
//!
//! Messages are not batched: one token of another project, which any user can register, would fail the whole batch.
//! Reasons contain only Expo's codes, because its messages quote tokens.

use std::{collections::HashMap, time::Duration};

use reqwest::{Client, Url, header};
use serde_json::{Value, json};
use tertulia_runtime::config::Secret;

use super::{
    Platform, Push, PushOutcome, Target,
    data::{CHANNEL, SOUND, data, fit},
    exchange::{TOO_MANY_WAIT, client, code, exchange_up_to},
};

/// Below Apple's and Google's limit of 4,096 bytes, with room for what Expo adds. An excess would show only in the
/// receipt.
const MESSAGE_BYTES_MAX: usize = 3072;
/// Receipts of failures are verbose.
const ANSWER_BYTES_MAX: usize = 1024 * 1024;
const TICKET_BYTES_MAX: usize = 64;

pub(super) struct Expo {
    endpoint: Url,
    access_token: Option<Secret>,
    http: Client,
}

impl Expo {
    pub fn new(endpoint: Url, access_token: Option<Secret>, timeout: Duration) -> reqwest::Result<Self> {
        Ok(Self { endpoint, access_token, http: client(timeout).build()? })
    }

    pub async fn send(&self, target: &Target, push: Push<'_>, scheme: &str) -> PushOutcome {
        let message = fit(push, MESSAGE_BYTES_MAX, |push| message(target, push, scheme));
        match self.post("send", format!("[{message}]")).await {
            Ok(tickets) => judge_ticket(&tickets[0]),
            Err(outcome) => outcome,
        }
    }

    /// The receipts that exist, by ticket.
    pub async fn receipts(&self, tickets: &[&str]) -> Result<HashMap<String, PushOutcome>, PushOutcome> {
        let receipts = self.post("getReceipts", json!({ "ids": tickets }).to_string()).await?;
        Ok(tickets.iter().filter_map(|&it| Some((it.to_owned(), judge_receipt(&receipts[it])?))).collect())
    }

    /// The response's `data`.
    async fn post(&self, method: &str, body: String) -> Result<Value, PushOutcome> {
        let mut url = self.endpoint.clone();
        url.set_path(&format!("/--/api/v2/push/{method}"));
        let mut request = self.http.post(url).header(header::CONTENT_TYPE, "application/json").body(body);
        if let Some(token) = &self.access_token {
            request = request.bearer_auth(token.expose().trim());
        }
        let answer = exchange_up_to(request.header(header::ACCEPT, "application/json"), ANSWER_BYTES_MAX).await?;
        let (status, mut body) = (answer.status.as_u16(), answer.json());
        let why = format!("Expo: {status} {}", code(&body["errors"][0]["code"]));
        match (status, body.get_mut("data").map(Value::take)) {
            (200, Some(data)) => Ok(data),
            (400 | 413, _) => Err(PushOutcome::Rejected { why }),
            (401 | 403, _) => Err(PushOutcome::Retry { after: None, why: format!("{why}; check access_token") }),
            // Also 429: the limit is per second, so the queue's backoff is enough.
            _ => Err(PushOutcome::Retry { after: answer.retry_after, why }),
        }
    }
}

fn message(target: &Target, push: Push<'_>, scheme: &str) -> Value {
    let (data, is_ios) = (data(target, push, scheme), target.platform == Platform::Ios);
    if let Push::Badge(badge) = push {
        return json!({"to": target.token, "badge": super::badge_i32(badge), "priority": "normal", "ttl": 0});
    }
    let Push::Show(it) = push else {
        // Not stored for iOS: see `apns::headers`.
        let ttl = if is_ios { 0 } else { push.ttl_s() };
        return json!({"to": target.token, "data": data, "priority": "normal", "ttl": ttl, "contentAvailable": true});
    };
    let mut message = json!({
        "to": target.token,
        "title": it.title,
        "body": it.body,
        "data": data,
        "priority": "high",
        "ttl": push.ttl_s(),
        "sound": SOUND,
        "badge": it.icon_badge(),
        "richContent": it.image.as_ref().map(|image| json!({ "image": image })),
    });
    if is_ios {
        message["mutableContent"] = json!(true);
        message["collapseId"] = json!(it.event);
        message["threadId"] = json!(it.conversation);
    } else {
        message["channelId"] = json!(CHANNEL);
        message["tag"] = json!(it.conversation);
    }
    message
}

fn judge_ticket(ticket: &Value) -> PushOutcome {
    let id = ticket["id"].as_str().filter(|id| (1..=TICKET_BYTES_MAX).contains(&id.len()));
    match (judge_receipt(ticket), code(&ticket["details"]["error"])) {
        (Some(PushOutcome::Sent), _) => id.map_or(PushOutcome::Sent, |id| PushOutcome::Ticket(id.to_owned())),
        (Some(PushOutcome::Refused { why }), "MessageRateExceeded") => {
            PushOutcome::Retry { after: Some(TOO_MANY_WAIT), why }
        }
        (Some(PushOutcome::Refused { why }), "ExpoError" | "ProviderError") => PushOutcome::Retry { after: None, why },
        (Some(outcome), _) => outcome,
        (None, _) => PushOutcome::Retry { after: None, why: "Expo: 200 without a ticket".to_owned() },
    }
}

fn judge_receipt(receipt: &Value) -> Option<PushOutcome> {
    Some(match (receipt["status"].as_str()?, code(&receipt["details"]["error"])) {
        ("ok", _) => PushOutcome::Sent,
        (_, "DeviceNotRegistered") => PushOutcome::InvalidToken,
        (_, error @ ("InvalidCredentials" | "MismatchSenderId")) => {
            PushOutcome::Refused { why: format!("Expo: {error}; check the project's push credentials at Expo") }
        }
        (_, error) => PushOutcome::Refused { why: format!("Expo: {error}") },
    })
}
