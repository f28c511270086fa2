//! Who may talk to whom: `docs/reference/conversations.md`.

mod app_data;
mod as_user;
mod contacts;
mod encrypted;
mod keyed;
mod ownership;
mod rooms;
mod strangers;
mod teams;

use std::sync::atomic::{AtomicU64, Ordering};

use serde_json::{Value, json};
use tertulia_shard_map::UserId;
use tertulia_test_support::{Client, Cluster, Member, eventually};
use tertulia_wire::client::{Command, PresenceQuery, Push, Reply};

use crate::messaging::cache::{API_KEY, API_KEY_HASH};

/// A cluster in which only the back end opens direct conversations.
async fn start(users_create_groups: bool) -> Cluster {
    let builder = Cluster::builder().nodes(1).routers(1).stores(2).slots(4).long_timeouts();
    let builder =
        builder.set("auth.api_keys.test", API_KEY_HASH).set("search.people", true).set("router.hold_ms", 2000);
    let builder = builder.set("conversations.users_create_groups", users_create_groups);
    builder.set("conversations.users_open_direct", false).start().await
}

/// A user or the back end, over REST.
struct Caller<'a> {
    cluster: &'a Cluster,
    token: String,
    root: &'static str,
}

impl<'a> Caller<'a> {
    fn app(cluster: &'a Cluster) -> Self {
        Self { cluster, token: API_KEY.to_owned(), root: "/v1/app" }
    }

    async fn user(cluster: &'a Cluster, id: &str) -> Self {
        let user = Self { cluster, token: cluster.login(&format!("id:{id}")).await.token, root: "/v1" };
        user.get("/profile").await;
        user
    }

    async fn ask(&self, method: &str, path: &str, body: Value) -> (u16, Value) {
        let (path, body) = (format!("{}{path}", self.root), (!body.is_null()).then(|| body.to_string()));
        let answer = eventually(&path, async || {
            let answer = self.cluster.ask_as(&self.token, Member::Router(1), method, &path, body.as_deref()).await;
            answer.ok().filter(|answer| answer.status != 503)
        })
        .await;
        (answer.status, serde_json::from_str(&answer.body).unwrap_or_default())
    }

    async fn ok(&self, method: &str, path: &str, body: Value) -> Value {
        let (status, answer) = self.ask(method, path, body).await;
        assert!(status < 300, "{method} {path}: {status} {answer}");
        answer
    }

    /// Makes a write with a new `temp_id`. Returns `ok` or the error's code.
    async fn code(&self, method: &str, path: &str, mut body: Value) -> String {
        static NEXT: AtomicU64 = AtomicU64::new(0);
        let (mut path, temp_id) = (path.to_owned(), NEXT.fetch_add(1, Ordering::Relaxed).to_string());
        match method {
            "DELETE" => path += &format!("?temp_id={temp_id}"),
            _ => body["temp_id"] = temp_id.into(),
        }
        self.ask(method, &path, body).await.1["code"].as_str().unwrap_or("ok").to_owned()
    }

    async fn status(&self, path: &str) -> u16 {
        self.ask("GET", path, Value::Null).await.0
    }

    /// Creates a group, and returns its path.
    async fn group(&self, name: &str, users: &[&str], settings: Value) -> String {
        let group = json!({ "temp_id": name, "name": name, "user_ids": users, "settings": settings });
        path_of(&self.ok("POST", "/conversations", group).await["message"])
    }

    async fn get(&self, path: &str) -> Value {
        self.ok("GET", path, Value::Null).await
    }

    /// Sends a message to the conversation or user at `path`. Returns `ok` or the error's code.
    async fn write(&self, path: &str, content: &str) -> String {
        self.code("POST", &format!("{path}/messages"), json!({ "content": content })).await
    }
}

fn path_of(conversation: &Value) -> String {
    format!("/conversations/{}", conversation["conversation_id"].as_str().unwrap())
}

/// One text field of each item that has it, sorted.
fn each(items: &Value, field: &str) -> Vec<String> {
    let mut all =
        Vec::from_iter(items.as_array().unwrap().iter().filter_map(|it| it[field].as_str().map(str::to_owned)));
    all.sort();
    all
}

/// Subscribes, and returns whether the user is shown as online.
async fn watch(client: &mut Client, user: UserId) -> bool {
    match client.call(Command::SubscribePresence(PresenceQuery { user_ids: vec![user] })).await {
        Reply::Presence(list) => list.users[0].online,
        other => panic!("{other:?}"),
    }
}

async fn next_presence(client: &mut Client) -> bool {
    loop {
        if let Push::Presence(state) = client.push().await {
            return state.online;
        }
    }
}
