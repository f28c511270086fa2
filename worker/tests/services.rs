//! From the configuration to each push service's stand-in.

#![allow(clippy::unwrap_used, reason = "a test may panic")]

mod apns;
mod expo;
mod others;

use std::{path::Path, time::Duration};

use serde_json::{Value, json};
use tertulia_runtime::config::Config;
use tertulia_shard_map::Seq;
use tertulia_wire::cluster::PushProvider;
use tertulia_worker::push::{
    Notification, Platform, Push, PushOutcome, Route, Services, Target, Withdrawal, Withdrawn,
};

const CONVERSATION: &str = "01J00000000000000000000001";
const EVENT: &str = "01J00000000000000000000002";
const CARRIED: &str = r#"{"content":"¿Vienes?"}"#;

fn config(settings: &[(String, String)], more: &[&str]) -> Config {
    let sets = settings.iter().map(|(key, value)| format!("{key}={value}"));
    let sets: Vec<String> = sets.chain(more.iter().map(|&it| it.to_owned())).collect();
    let config = Config::read(include_str!("../../cluster.toml"), Path::new("cluster.toml"), [], &sets).unwrap();
    // No test may reach a real service.
    let (push, is_local) = (&config.push, |url: &str| url.starts_with("http://127.0.0.1:"));
    for (_, app) in push.all_apps() {
        assert!(app.fcm_service_account_file.is_none() || is_local(&push.fcm_endpoint));
        assert!(app.apns.is_none() || (is_local(&push.apns_endpoint) && is_local(&push.apns_sandbox_endpoint)));
        assert!(!app.expo.enabled || is_local(&push.expo_endpoint));
    }
    config
}

fn services(settings: &[(String, String)], more: &[&str]) -> Services {
    Services::new(&config(settings, more)).unwrap()
}

fn target(provider: PushProvider, platform: Platform, token: &str) -> Target {
    let route = Route { provider: Some(provider), ..Route::default() };
    Target { device: "device-1".to_owned(), platform, token: token.to_owned(), route }
}

fn notification() -> Notification {
    Notification {
        conversation: CONVERSATION.parse().unwrap(),
        event: EVENT.parse().unwrap(),
        seq: Seq::new(7),
        title: "Ana".to_owned(),
        body: "¿Vienes?".to_owned(),
        image: None,
        badge: 3,
        unread_here: 2,
        is_direct: true,
        user: "auth0|bea".to_owned(),
        carried: Some(CARRIED.to_owned()),
        is_test: false,
        expires_in: None,
    }
}

fn shown_data() -> Value {
    json!({
        "type": "message", "user_id": "auth0|bea", "conversation_id": CONVERSATION, "event_id": EVENT, "seq": "7",
        "badge": "3", "link": format!("tertulia://chat/{CONVERSATION}"), "event": CARRIED,
    })
}

fn withdrawn_data() -> Value {
    json!({"type": "withdraw", "user_id": "auth0|bea", "conversation_id": CONVERSATION, "badge": "2", "up_to_seq": "7"})
}

async fn show(services: &Services, target: &Target) -> PushOutcome {
    services.send(target, Push::Show(&notification())).await.unwrap()
}

async fn withdraw(services: &Services, target: &Target) -> PushOutcome {
    let Notification { user, conversation, seq, .. } = notification();
    let withdrawal = Withdrawal { user, conversation, badge: 2, what: Withdrawn::UpTo(seq) };
    services.send(target, Push::Withdraw(&withdrawal)).await.unwrap()
}

fn retry(after_s: Option<u64>, why: &str) -> PushOutcome {
    PushOutcome::Retry { after: after_s.map(Duration::from_secs), why: why.to_owned() }
}

fn refused(why: &str) -> PushOutcome {
    PushOutcome::Refused { why: why.to_owned() }
}
