//! Sanctions, and what is checked before a message is committed: with real routers, nodes, a worker and the app's back end.

mod hook;
mod lists;
mod sanctions;
mod shadow;

use std::time::Duration;

use serde_json::{Value, json};
use tertulia_shard_map::UserId;
use tertulia_test_support::{
    Builder, Cluster, Member, Receiver,
    actor::{Actor, Transport},
    eventually,
};
use tertulia_wire::client::{ErrorCode, ErrorReply, Moderation, ModerationKind, Push};
use tokio::time::sleep;

pub const API_KEY: &str = "tertulia_test";
/// SHA-256 of the key.
pub const API_KEY_HASH: &str = "6a9196215dd36ed3eb98ba41a7faac81930f0fdb29786149d1f3df1c6101de67";
/// REST uses what it has read of a user for this long, however slow the machine is.
const REST_REMEMBERS: Duration = Duration::from_secs(1);

struct Stage {
    cluster: Cluster,
    /// Of webhooks.
    receiver: Receiver,
}

impl Stage {
    async fn new(builder: impl FnOnce(Builder) -> Builder) -> Self {
        let receiver = Receiver::start().await;
        let base = Cluster::builder()
            .stores(1)
            .slots(4)
            .workers(1)
            .long_timeouts()
            .set("auth.api_keys.test", API_KEY_HASH)
            .set("webhooks.url", receiver.url())
            .set("webhooks.secret", receiver.secret())
            .set("webhooks.events", "message.created,sanction.imposed,sanction.lifted,message.refused,message.masked");
        let cluster = builder(base).start().await;
        Self { cluster, receiver }
    }

    /// On the router that the app does not call.
    async fn actor(&self, name: &str, transport: Transport) -> Actor {
        Actor::connect(&self.cluster, 2, name, transport).await
    }

    /// The first answer that is not `unavailable`.
    async fn app(&self, method: &str, path: &str, body: Option<Value>) -> (u16, Value) {
        let (path, body) = (format!("/v1/app/{path}"), body.map(|it| it.to_string()));
        eventually(&path, async || {
            let answer = self.cluster.ask_as(API_KEY, Member::Router(1), method, &path, body.as_deref()).await.ok()?;
            (answer.status != 503).then(|| (answer.status, answer.json()))
        })
        .await
    }

    /// Returns the sanction's path. An open session may not know of it yet.
    async fn impose(&self, user: UserId, mut sanction: Value) -> String {
        sanction["temp_id"] = json!(rand::random::<u64>().to_string());
        let (status, imposed) = self.app("POST", &format!("users/{user}/sanctions"), Some(sanction)).await;
        assert_eq!((status, &imposed["active"]), (201, &json!(true)), "{imposed}");
        sleep(REST_REMEMBERS).await;
        format!("users/{user}/sanctions/{}", imposed["sanction_id"].as_str().unwrap())
    }

    async fn lift(&self, path: &str) {
        let (status, lifted) = self.app("DELETE", path, None).await;
        assert_eq!((status, &lifted["active"]), (200, &json!(false)), "{lifted}");
        sleep(REST_REMEMBERS).await;
    }

    /// Changes the sanctions of the user with this name, and waits until the user's sessions know.
    async fn known_to<T>(&self, name: &str, change: impl Future<Output = T>) -> T {
        let mut witness = self.actor(name, Transport::NativeJson).await;
        let changed = change.await;
        witness.hear(|push| matches!(push, Push::ProfileChanged(_)).then_some(())).await;
        witness.close().await;
        changed
    }

    /// The `data` of a webhook that has all fields of `wanted`.
    async fn webhook(&self, event: &str, wanted: Value) -> Value {
        let fits = |data: &Value| wanted.as_object().unwrap().iter().all(|(name, value)| data[name] == *value);
        let find = async || self.receiver.taken(event).into_values().map(|it| it["data"].clone()).find(fits);
        eventually(&format!("{event} with {wanted}"), find).await
    }

    /// Replaces `[moderation]` in the running cluster's file, and waits until both routers have taken it.
    async fn configure(&self, moderation: &str) {
        const MARK: &str = "\n# moderation\n";
        let reloads = |router| {
            let log = self.cluster.log(Member::Router(router));
            log.lines().filter(|line| line.contains("reloaded") && line.contains("[moderation]")).count()
        };
        let (before, path) = ([1, 2].map(reloads), self.cluster.config_path());
        let text = std::fs::read_to_string(&path).unwrap();
        let draft = path.with_extension("new");
        std::fs::write(&draft, format!("{}{MARK}{moderation}\n", text.split(MARK).next().unwrap())).unwrap();
        std::fs::rename(draft, path).unwrap();
        eventually("the routers to reload", async || (reloads(1) > before[0] && reloads(2) > before[1]).then_some(()))
            .await;
    }

    fn ends_well(&self) {
        self.cluster.ctl_ok(&["verify", "--no-rest"]);
        assert_eq!(self.receiver.violations(), Vec::<String>::new());
        self.cluster.assert_no_errors();
    }
}

/// Released clients treat `forbidden` as final.
#[track_caller]
fn told(error: ErrorReply, kind: ModerationKind) -> Moderation {
    assert_eq!((error.code, error.retryable), (ErrorCode::Forbidden, false), "{error:?}");
    assert_eq!(error.moderation.as_ref().map(|it| it.kind), Some(kind), "{error:?}");
    *error.moderation.unwrap()
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn sanctions_apply_on_every_transport_and_after_a_take_over() {
    let stage = Stage::new(|builder| builder.set("node.fanout_limit", 2)).await;
    tokio::join!(
        sanctions::a_bar_from_writing_holds_on_every_transport(&stage),
        sanctions::a_bar_in_one_conversation_ends_by_itself(&stage),
        sanctions::a_ban_closes_sessions_and_says_why(&stage),
        sanctions::imposing_is_idempotent_and_bounded(&stage),
        shadow::only_its_sender_and_the_app_see_what_a_shadowed_user_writes(&stage),
        shadow::a_large_group_hides_it_too(&stage),
        shadow::a_first_message_shows_no_conversation(&stage),
    );
    stage.ends_well();
    sanctions::they_hold_after_a_take_over(&stage).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn word_lists_and_new_user_limits_are_enforced_as_configured() {
    let stage = Stage::new(|builder| {
        builder.nodes(1).set("limits.enabled", true).set("limits.sends", 0).set("limits.new_user_sends", 4)
    })
    .await;
    lists::play(&stage).await;
    stage.ends_well();
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_moderation_hook_keeps_message_order_and_has_a_fallback_on_timeout() {
    let stage = Stage::new(|builder| builder.nodes(1)).await;
    hook::play(&stage).await;
    stage.ends_well();
}

/// A message with a plain picture that claims to be encrypted.
fn file_beside_ciphertext(name: &str) -> Value {
    let file = json!({ "key": "k", "name": name, "content_type": "image/png", "size_bytes": 1 });
    json!({ "ciphertext": "x", "nonce": "x", "tag": "x", "key_version": "x", "algorithm": "x", "attachments": [file] })
}
