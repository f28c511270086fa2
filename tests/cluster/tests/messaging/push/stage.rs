//! A cluster whose workers send to a fake FCM.

use std::{
    assert_matches,
    sync::atomic::{AtomicU64, Ordering},
    time::Duration,
};

use serde_json::{Value, json};
use tertulia_shard_map::{ConversationId, Seq};
use tertulia_test_support::{
    Builder, Client, Cluster, FakeFcm, Login, Member, SLOTS_RETURN, eventually_within, fcm::Sent,
};
use tertulia_wire::client::{Command, Mark, Reply};
use tokio::time::sleep;

use crate::messaging::cache::API_KEY;

/// The time that a session has to acknowledge a message before a notification is sent. It suits a loaded machine.
pub const PUSH_AFTER: Duration = Duration::from_secs(2);
/// The same for tests in which no session acknowledges.
pub const AT_ONCE: Duration = Duration::from_millis(200);
/// From the decision to push to FCM, on a loaded machine.
const SOON: Duration = Duration::from_secs(20);
/// How often a node checks on the jobs that it has queued.
const RESWEEP: Duration = Duration::from_secs(1);
/// Extra time to wait before concluding that no notification comes.
const MARGIN: Duration = Duration::from_millis(500);

pub struct Stage {
    pub cluster: Cluster,
    pub fcm: FakeFcm,
    push_after: Duration,
}

impl Stage {
    pub async fn new(push_after: Duration, builder: impl FnOnce(Builder) -> Builder) -> Self {
        let fcm = FakeFcm::start().await;
        let bare = Cluster::builder().nodes(2).routers(2).workers(1).slots(8).notifying_by(&fcm);
        let told = bare.set("push.push_after_ms", push_after.as_millis()).set("queue.resweep_ms", RESWEEP.as_millis());
        Self { cluster: builder(told).start().await, fcm, push_after }
    }

    pub async fn rest(&self, login: &Login, method: &str, path: &str, body: Option<Value>) -> (u16, Value) {
        let body = body.map(|body| body.to_string());
        let router = Member::Router(1);
        let answer = self.cluster.ask_as(&login.token, router, method, path, body.as_deref()).await.unwrap();
        let json = if answer.body.is_empty() { Value::Null } else { answer.json() };
        (answer.status, json)
    }

    /// Makes a request that must succeed, and repeats it while its slot has no owner.
    pub async fn ask(&self, token: &str, method: &str, path: &str, body: Value) -> Value {
        let body = (!body.is_null()).then(|| body.to_string());
        let answer = eventually_within(path, SLOTS_RETURN, async || {
            let answer = self.cluster.ask_as(token, Member::Router(1), method, path, body.as_deref()).await;
            answer.ok().filter(|it| it.status != 503)
        })
        .await;
        assert!(answer.status < 300, "{method} {path}: {}", answer.body);
        serde_json::from_str(&answer.body).unwrap_or_default()
    }

    /// Returns the group's path.
    pub async fn group(&self, owner: &Login, with: &[&Login]) -> String {
        let user_ids = Vec::from_iter(with.iter().map(|login| login.user));
        let group = json!({ "temp_id": temp_id(), "name": "us", "user_ids": user_ids });
        path_of(&self.ask(&owner.token, "POST", "/v1/conversations", group).await["message"])
    }

    /// Sends a message to a conversation's or a user's path, and returns its event.
    pub async fn say(&self, sender: &Login, path: &str, mut fields: Value) -> Value {
        (fields["temp_id"], fields["content"]) = (json!(temp_id()), json!("hello"));
        self.ask(&sender.token, "POST", &format!("{path}/messages"), fields).await["message"].take()
    }

    pub async fn delete(&self, sender: &Login, message: &Value) -> Value {
        let path = format!("{}/messages/{}?temp_id={}", path_of(message), message["id"].as_str().unwrap(), temp_id());
        self.ask(&sender.token, "DELETE", &path, Value::Null).await["message"].take()
    }

    /// Changes the user's own state of a conversation, and returns it.
    pub async fn keep(&self, login: &Login, path: &str, change: Value) -> Value {
        self.ask(&login.token, "PATCH", &format!("{path}/kept"), json!({ "change": change })).await["kept"].take()
    }

    /// Changes settings as the back end, and returns the event.
    pub async fn set(&self, path: &str, settings: Value) -> Value {
        let change = json!({ "temp_id": temp_id(), "change": { "settings": settings } });
        self.ask(API_KEY, "PATCH", &(path.replace("/v1/", "/v1/app/") + "/settings"), change).await["message"].take()
    }

    pub async fn badge(&self, login: &Login) -> u64 {
        self.ask(&login.token, "GET", "/v1/badge", Value::Null).await["count"].as_u64().unwrap()
    }

    pub async fn register(&self, login: &Login, token: &str, platform: &str) {
        let body = json!({ "token": token, "platform": platform, "app_version": "4.2.0" });
        let (status, answer) = self.rest(login, "POST", "/v1/devices/register", Some(body)).await;
        assert_eq!(status, 200, "{answer}");
    }

    pub async fn devices(&self, login: &Login) -> usize {
        let (status, answer) = self.rest(login, "GET", "/v1/devices", None).await;
        assert_eq!(status, 200, "{answer}");
        answer["devices"].as_array().unwrap().len()
    }

    /// Waits until offline users count as offline. After a take-over, sessions get a moment to attach again.
    pub async fn settle(&self) {
        sleep(self.push_after + MARGIN).await;
    }

    /// What these devices were sent, in that order.
    pub fn sent(&self, devices: &[&str]) -> Vec<Sent> {
        let mut sent = self.fcm.sent();
        sent.retain(|it| devices.contains(&it.token.as_str()));
        sent
    }

    /// The same, once it is so many.
    pub async fn wait_for(&self, devices: &[&str], count: usize) -> Vec<Sent> {
        self.wait_within(SOON, devices, count).await
    }

    pub async fn wait_within(&self, limit: Duration, devices: &[&str], count: usize) -> Vec<Sent> {
        let what = format!("for {count} messages to {devices:?} at FCM; refused: {:?}", self.fcm.refusals());
        eventually_within(&what, limit, async || Some(self.sent(devices)).filter(|sent| sent.len() >= count)).await
    }

    /// Waits long enough for any further notification, including a job that is queued again, and asserts that none
    /// came.
    pub async fn nothing_more(&self, devices: &[&str], than: usize) {
        sleep(self.push_after + RESWEEP + MARGIN).await;
        assert_eq!(events(&self.sent(devices)).len(), than, "to {devices:?}");
        self.no_violations();
    }

    pub fn no_violations(&self) {
        assert_eq!(self.fcm.refusals(), Vec::<String>::new(), "FCM would call these invalid");
    }
}

pub fn temp_id() -> String {
    static NEXT: AtomicU64 = AtomicU64::new(0);
    format!("t{}", NEXT.fetch_add(1, Ordering::Relaxed))
}

/// The path of an event's conversation.
pub fn path_of(event: &Value) -> String {
    format!("/v1/conversations/{}", event["conversation_id"].as_str().unwrap())
}

/// Which event was shown on which device, each time.
pub fn events(sent: &[Sent]) -> Vec<(String, String)> {
    sent.iter().map(|it| (it.token.clone(), it.data["event_id"].clone())).collect()
}

pub async fn read(client: &mut Client, conversation_id: ConversationId, seq: Seq) {
    let reply = client.call(Command::Read(Mark { conversation_id, seq })).await;
    assert_matches!(reply, Reply::Marked(_));
}

pub async fn create(client: &mut Client, with: &[&Login]) -> ConversationId {
    let user_ids: Vec<_> = with.iter().map(|login| login.user).collect();
    let group = json!({ "temp_id": "g", "name": "us", "user_ids": user_ids });
    match client.call(Command::Create(serde_json::from_value(group).unwrap())).await {
        Reply::Ack(ack) => ack.message.conversation_id,
        other => panic!("{other:?}"),
    }
}
