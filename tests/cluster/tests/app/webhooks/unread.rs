//! `message.unread`. None of these users has a device.

use std::cell::Cell;

use tertulia_shard_map::UserId;

use tertulia_test_support::becomes;

use super::*;
use crate::fixtures::commands::FAR_MS;

const UNREAD: &str = "message.unread";
const CURSOR: &str = "webhook-mail unread";
const AFTER_MS: i64 = 3_000;

#[tokio::test]
async fn a_run_of_unread_messages_causes_one_webhook_after_the_delay_even_through_a_crash() {
    let mail = Receiver::start().await;
    let cluster = with_receiver(small(), "mail", &mail, UNREAD).set("webhooks.unread_after_ms", AFTER_MS).start().await;
    until_no_row(&cluster, &format!("slot_cursor WHERE consumer = '{CURSOR}' HAVING count(*) < 4")).await;
    // Nothing is sent until all is set up, however slow the machine is.
    cluster.kill(Member::Worker(1));

    let (ana, sent) = (cluster.login("ana").await, Cell::new(0));
    let post = async |token: &str, place: &str, mut body: Value| {
        body["temp_id"] = json!(sent.replace(sent.get() + 1).to_string());
        ask(&cluster, token, &format!("POST {place}/messages"), body).await["message"].take()
    };
    let say = async |to: UserId| post(&ana.token, &format!("/v1/users/{to}"), json!({"content": "hello"})).await;
    let place = |event: &Value| format!("/v1/conversations/{}", text(&event["conversation_id"]));
    let read = async |token: &str, event: &Value| {
        ask(&cluster, token, &format!("PUT {}/read", place(event)), json!({"seq": event["seq"]})).await;
    };
    let id = |user: UserId, message: &Value| format!("unread_{user}_{}", text(&message["id"]));

    let away = cluster.login("away").await;
    let first = say(away.user).await;
    for _ in 0..48 {
        say(away.user).await;
    }
    let fiftieth = say(away.user).await;
    let mut expected = BTreeSet::from([id(away.user, &first)]);

    let reader = cluster.login("reader").await;
    read(&reader.token, &say(reader.user).await).await;

    let muter = cluster.login("muter").await;
    let muted = say(muter.user).await;
    let until = muted["created_at_ms"].as_i64().unwrap() + 3_600_000;
    ask(&cluster, &muter.token, &format!("PUT {}/mute", place(&muted)), json!({"until": until})).await;

    let blocker = cluster.login("blocker").await;
    say(blocker.user).await;
    ask(&cluster, &blocker.token, &format!("PUT /v1/blocks/{}", ana.user), Value::Null).await;

    // A reply counts as reading, without a mark. That goes for Ana too.
    let writer = cluster.login("writer").await;
    post(&writer.token, &place(&say(writer.user).await), json!({"content": "yes"})).await;
    expected.insert(id(writer.user, &say(writer.user).await));

    // The app is no user.
    say(UserId::from_u128(0)).await;

    // Neither a silent nor a deleted message starts a run.
    let group = json!({"temp_id": "g", "name": "Lunch", "user_ids": [away.user, reader.user]});
    let group = place(&ask(&cluster, &ana.token, "POST /v1/conversations", group).await["message"]);
    post(API_KEY, &group.replace("/v1", "/v1/app"), json!({"content": "welcome", "silent": true})).await;
    let deleted = post(&ana.token, &group, json!({"content": "oops"})).await;
    let deletion = format!("DELETE {group}/messages/{}?temp_id=d", text(&deleted["id"]));
    ask(&cluster, &ana.token, &deletion, Value::Null).await;
    let kept = post(&ana.token, &group, json!({"content": "at 1"})).await;
    expected.extend([id(away.user, &kept), id(reader.user, &kept)]);

    lose_memory_and_redis(&cluster, || ()).await;
    caught_up(&cluster, CURSOR).await;
    assert_eq!(BTreeSet::from_iter(mail.taken(UNREAD).into_keys()), expected);
    assert_eq!(mail.taken(UNREAD)[&id(away.user, &kept)]["data"]["unread"], 1, "without the deleted message");
    assert_eq!(
        mail.taken(UNREAD)[&id(away.user, &first)]["data"],
        json!({"user_id": away.user, "conversation_id": first["conversation_id"], "unread": 50, "message": first})
    );

    // The group's run goes on. Reading has ended the other.
    post(&ana.token, &group, json!({"content": "or at 2"})).await;
    read(&away.token, &fiftieth).await;
    let next = say(away.user).await;
    caught_up(&cluster, CURSOR).await;
    let body = &mail.taken(UNREAD)[&id(away.user, &next)];
    assert_eq!((mail.count(), &body["data"]["unread"]), (expected.len() + 1, &json!(1)));
    assert!(body["timestamp"].as_i64().unwrap() >= next["created_at_ms"].as_i64().unwrap() + AFTER_MS);
    cluster.assert_no_errors();
}

#[tokio::test]
async fn a_run_begins_with_the_first_message_that_blocks_mutes_and_choices_allow() {
    let mail = Receiver::start().await;
    let builder = with_receiver(small(), "mail", &mail, UNREAD).set("webhooks.unread_after_ms", 1_000);
    let cluster = builder.set("node.fanout_limit", 7).start().await;
    until_no_row(&cluster, &format!("slot_cursor WHERE consumer = '{CURSOR}' HAVING count(*) < 4")).await;
    let mut logins = Vec::new();
    for name in ["ana", "pest", "blocker", "muter", "mentions", "nothing", "plain", "eighth"] {
        logins.push(cluster.login(name).await);
    }
    let [ana, pest, blocker, muter, mentions, nothing, plain, _] = &logins[..] else { panic!() };
    let sent = Cell::new(0);
    let post = async |token: &str, path: &str, mut body: Value| {
        body["temp_id"] = json!(sent.replace(sent.get() + 1).to_string());
        ask(&cluster, token, &format!("POST {path}"), body).await["message"].take()
    };
    let group = async |size: usize| {
        let users = Vec::from_iter(logins[1..size].iter().map(|it| it.user));
        let created = post(&ana.token, "/v1/conversations", json!({"name": "Lunch", "user_ids": users})).await;
        format!("/v1/conversations/{}", text(&created["conversation_id"]))
    };
    let id = |user: UserId, message: &Value| format!("unread_{user}_{}", text(&message["id"]));
    let mut expected = BTreeSet::new();
    let mut arrive = async |more: Vec<String>| {
        expected.extend(more);
        caught_up(&cluster, CURSOR).await;
        becomes("the webhooks", expected.clone(), async || BTreeSet::from_iter(mail.taken(UNREAD).into_keys())).await;
    };

    let lunch = group(7).await;
    let messages = format!("{lunch}/messages");
    ask(&cluster, &blocker.token, &format!("PUT /v1/blocks/{}", pest.user), Value::Null).await;
    for (login, change) in [
        (muter, json!({"muted_until_ms": FAR_MS})),
        (mentions, json!({"notify": "mentions"})),
        (nothing, json!({"notify": "nothing"})),
        // They write, so their runs are of no interest here.
        (ana, json!({"notify": "nothing"})),
        (pest, json!({"notify": "nothing"})),
    ] {
        ask(&cluster, &login.token, &format!("PATCH {lunch}/kept"), json!({"change": change})).await;
    }
    let first = post(&pest.token, &messages, json!({"content": "1"})).await;
    let second = post(&ana.token, &messages, json!({"content": "2"})).await;
    arrive(vec![id(plain.user, &first), id(blocker.user, &second)]).await;
    assert_eq!(mail.taken(UNREAD)[&id(blocker.user, &second)]["data"]["unread"], 1, "without the blocked user's");
    let to_all = post(&ana.token, &messages, json!({"content": "3", "mentions_all": true})).await;
    arrive(vec![id(mentions.user, &to_all)]).await;
    // The mute must outlast the webhook's job.
    let skipped = format!("member WHERE skipped_seq = {} HAVING count(*) < 3", to_all["seq"]);
    until_no_row(&cluster, &skipped).await;
    ask(&cluster, &muter.token, &format!("DELETE {lunch}/mute"), Value::Null).await;
    let after_mute = post(&ana.token, &messages, json!({"content": "4"})).await;
    arrive(vec![id(muter.user, &after_mute)]).await;

    let messages = format!("{}/messages", group(8).await);
    post(&ana.token, &messages, json!({"content": "ordinary"})).await;
    let named = post(&ana.token, &messages, json!({"content": "you", "mentions": [plain.user]})).await;
    post(&ana.token, &messages, json!({"content": "you again", "mentions": [plain.user]})).await;
    arrive(vec![id(plain.user, &named)]).await;
    cluster.assert_no_errors();
}
