//! What workers send for an agent: the webhooks of its conversations, and the notifications of its answers.

use serde_json::{Value, json};
use tertulia_test_support::{Member, Receiver, eventually};

use super::{API_KEY, ask, caught_up, only, small, text, with_receiver};
use crate::fixtures::answers::{answer, post};

#[tokio::test]
async fn a_receiver_gets_only_its_conversation_types_also_after_a_failed_look_up() {
    let agent = Receiver::start().await;
    let builder = with_receiver(small(), "agent", &agent, "message.created,conversation.deleted,user.updated");
    let cluster = builder.set("webhooks.receivers.agent.conversation_types", "support,sales").start().await;
    let say = async |group: &str, content: &str| {
        post(&cluster, &format!("{group}/messages"), json!({ "temp_id": content, "content": content })).await;
    };
    let mut groups = Vec::new();
    for (name, kind) in [("wanted", "support"), ("other", "match"), ("plain", "")] {
        let group = json!({ "temp_id": format!("create {name}"), "name": name, "user_ids": ["ana"], "settings": { "type": kind } });
        let created = ask(&cluster, API_KEY, "POST /v1/app/conversations", group).await;
        groups.push(text(&created["message"]["conversation_id"]).to_owned());
        say(groups.last().unwrap(), name).await;
    }
    caught_up(&cluster, "webhook-agent").await;
    assert_eq!(only(&agent, "message.created").await.1["content"], "wanted");

    // The look-up of the type needs this function, and a commit does not.
    let sql = cluster.sql(1).await;
    let change = json!({ "temp_id": "type", "change": { "settings": { "type": "sales" } } });
    ask(&cluster, API_KEY, &format!("PATCH /v1/app/conversations/{}/settings", groups[1]), change).await;
    sql.batch_execute("ALTER FUNCTION slot_is_here RENAME TO slot_is_away").await.unwrap();
    say(&groups[1], "changed").await;
    eventually("a failed attempt", async || {
        let metrics = cluster.get(Member::Worker(1), "/metrics").await.ok()?.body;
        metrics.lines().any(|line| line.contains(r#"outcome="again""#) && !line.ends_with(" 0")).then_some(())
    })
    .await;
    sql.batch_execute("ALTER FUNCTION slot_is_away RENAME TO slot_is_here").await.unwrap();
    caught_up(&cluster, "webhook-agent").await;
    assert!(agent.taken("message.created").values().any(|it| it["data"]["content"] == "changed"));

    ask(&cluster, API_KEY, &format!("DELETE /v1/app/conversations/{}", groups[0]), Value::Null).await;
    assert_eq!(only(&agent, "conversation.deleted").await.1["conversation_id"], groups[0]);
    for name in ["Ana", "Anita"] {
        ask(&cluster, API_KEY, "PATCH /v1/app/users/ana", json!({ "name": name })).await;
    }
    eventually("a webhook without a conversation", async || agent.taken("user.updated").pop_first()).await;
}

#[tokio::test]
async fn the_notification_for_an_answer_without_text_does_not_reveal_its_parts() {
    let vendor = Receiver::start().await;
    let builder = small().set("push.push_after_ms", 100).set("push.apps.shop.webhook.url", vendor.url());
    let cluster = builder.set("push.apps.shop.webhook.secret", vendor.secret()).start().await;
    let token = cluster.token("ana").await;
    let device = json!({
        "token": "t", "platform": "android", "app_version": "1", "provider": "webhook", "app": "shop", "events": true,
    });
    ask(&cluster, &token, "POST /v1/devices/register", device).await;
    let question = json!({ "temp_id": "q", "content": "A refund?" });
    let question = ask(&cluster, &token, "POST /v1/users/bot/messages", question).await["message"].take();
    let messages = format!("{}/messages?as_user=bot", text(&question["conversation_id"]));
    post(&cluster, &messages, answer(&question["id"], "canary", None)).await;
    let (_, push) = only(&vendor, "push.send").await;
    assert_eq!(push["notification"]["body"], "New message");
    assert!(!push.to_string().contains("canary"), "{push}");
    cluster.assert_no_errors();
}
