//! The setting `history`, clearing and deleting: what is left in the store and the bucket, after a replay, and in an export.

use std::assert_matches;

use serde_json::{Value, json};
use tertulia_shard_map::{ConversationId, Seq};
use tertulia_test_support::{
    Builder, Cluster, Member,
    actor::{Actor, Transport, event_of},
    becomes, eventually,
};
use tertulia_wire::client::{ClientEventKind, ErrorCode, Reply};

use crate::{
    fixtures::{
        commands::{about, command, keep, once, send, set},
        tables::tables_with,
    },
    messaging::search::finds,
    safety::{
        moderation::{API_KEY, API_KEY_HASH},
        retention::{curl, link, texts, upload},
    },
};

fn small() -> Builder {
    let builder = Cluster::builder().nodes(1).routers(1).stores(1).slots(4).long_timeouts();
    builder.set("auth.api_keys.test", API_KEY_HASH).set("node.fanout_limit", 3)
}

async fn user(cluster: &Cluster, name: &str) -> Actor {
    Actor::connect(cluster, 1, name, Transport::NativeJson).await
}

async fn app(cluster: &Cluster, method: &str, path: &str, body: Option<Value>) -> u16 {
    let (path, body) = (format!("/v1/app/{path}"), body.map(|it| it.to_string()));
    cluster.ask_as(API_KEY, Member::Router(1), method, &path, body.as_deref()).await.unwrap().status
}

async fn delete(cluster: &Cluster, id: ConversationId) -> u16 {
    app(cluster, "DELETE", &format!("conversations/{id}"), None).await
}

pub fn import(cluster: &Cluster, lines: &str) {
    let file = cluster.folder().join("lines.jsonl");
    std::fs::write(&file, lines).unwrap();
    cluster.ctl_ok(&["import", file.to_str().unwrap()]);
}

/// Waits for a row's `joined_seq`, `left_seq`, `deleted_seq` and `unread`.
async fn row_becomes(actor: &mut Actor, id: ConversationId, wanted: (u64, Option<u64>, Option<u64>, u64)) {
    becomes("the row to follow", Some(wanted), async || {
        let row = actor.row(id).await?;
        Some((row.joined_seq.get(), row.left_seq.map(Seq::get), row.deleted_seq.map(Seq::get), row.unread))
    })
    .await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn history_sharing_clearing_and_deletion_survive_log_replay_and_export() {
    let builder = small().with_bucket().set("conversations.history", "all").set("retention.file_grace_ms", 0);
    let (cluster, copy) = tokio::join!(builder.set("attachments.sweep_interval_ms", 1000).start(), small().start());
    let (shared, deleted, direct, ()) = tokio::join!(
        a_large_group_shares_its_past(&cluster),
        a_group_is_deleted(&cluster),
        a_pair_meets_again(&cluster),
        personal_jobs_reach_it(&cluster)
    );
    a_long_group_is_deleted(&cluster).await;
    becomes("the store to forget", Vec::<String>::new(), async || tables_with(&cluster, 1, "canary").await).await;
    cluster.ctl_ok(&["verify"]);

    // The next owner knows only the logs.
    let (mut hal, mut ida) = (user(&cluster, "hal").await, user(&cluster, "ida").await);
    let blocked = hal.send(ida.user(), "1", "hello").await.conversation_id;
    let block = json!({ "user_id": hal.user() });
    assert_eq!(ida.call(command("block", &block)).await, Reply::Ok);
    assert_eq!(delete(&cluster, blocked).await, 204);
    cluster.terminate(Member::Node(1)).await;
    let sql = cluster.sql(1).await;
    sql.batch_execute("DELETE FROM inbox; UPDATE slot_cursor SET event_id = '00000000-0000-0000-0000-000000000000'")
        .await
        .unwrap();
    cluster.start(Member::Node(1));
    cluster.wait_ready(Member::Node(1)).await;
    row_becomes(&mut user(&cluster, "former").await, deleted, (6, Some(6), Some(6), 0)).await;
    row_becomes(&mut user(&cluster, "gil").await, direct, (7, None, Some(6), 1)).await;
    row_becomes(&mut user(&cluster, "late").await, shared, (1, None, None, 0)).await;
    let again = command("dm:send", &json!({ "to": ida.user(), "temp_id": "2", "content": "again" }));
    assert_eq!(hal.refused(again.clone()).await.code, ErrorCode::Blocked);
    assert_eq!(ida.call(command("unblock", &block)).await, Reply::Ok);
    assert_eq!(hal.make(again).await.seq, Seq::new(4));
    cluster.ctl_ok(&["verify"]);

    let lines = cluster.ctl_ok(&["export"]);
    assert!(!lines.contains(&deleted.to_string()), "{lines}");
    for target in [&cluster, &copy] {
        import(target, &lines);
        assert_eq!(target.ctl_ok(&["export"]), lines);
    }
    assert_eq!(texts(&mut user(&copy, "late").await, shared).await, ["edited again"]);
    assert_eq!(texts(&mut user(&copy, "tidy").await, shared).await.len(), 0);
    assert_eq!(texts(&mut user(&copy, "gil").await, direct).await, ["third time"]);
    copy.ctl_ok(&["verify"]);
    cluster.assert_no_errors();

    sql.batch_execute("UPDATE conversation SET floor_seq = 0 WHERE deleted_seq > 0").await.unwrap();
    assert!(String::from_utf8_lossy(&cluster.ctl(&["verify"]).stdout).contains("earlier events can be read"));
}

async fn a_large_group_shares_its_past(cluster: &Cluster) -> ConversationId {
    let (mut ana, mut tidy, mut late) =
        (user(cluster, "ana").await, user(cluster, "tidy").await, user(cluster, "late").await);
    let group = ana.create("shared", "us", &[tidy.user(), cluster.login("third").await.user]).await.conversation_id;
    let old = ana.make(send(group, json!({ "attachments": [upload(cluster).await] }))).await;
    assert!(ana.make(once("conversation:add", group, json!({ "user_ids": [late.user()] }))).await.became_large);
    assert_matches!(tidy.call(keep(group, json!({ "cleared_seq": old.seq }))).await, Reply::Kept(_));
    let file = format!("/v1/conversations/{group}/messages/{}/attachments/0", old.seq);
    for (name, status) in [("late", 200), ("tidy", 404)] {
        let response = cluster.ask_as(&cluster.token(name).await, Member::Router(1), "GET", &file, None).await;
        assert_eq!(response.unwrap().status, status);
    }
    for content in ["edited", "edited again"] {
        let edit = ana.make(once("dm:edit", group, json!({ "message_id": old.id, "content": content }))).await;
        assert_eq!(late.hear_event(edit.id).await, edit);
        assert_eq!(tidy.hear_event(edit.id).await.content, None);
        tokio::join!(tidy.close(), late.close());
        (tidy, late) = (user(cluster, "tidy").await, user(cluster, "late").await);
    }
    group
}

async fn a_group_is_deleted(cluster: &Cluster) -> ConversationId {
    let (mut ana, mut bea, mut former) =
        (user(cluster, "ana").await, user(cluster, "bea").await, user(cluster, "former").await);
    let others = [bea.user(), former.user(), cluster.login("third").await.user];
    let group = ana.create("doomed", "canary", &others).await.conversation_id;
    let message = ana.make(send(group, json!({ "content": "canary", "attachments": [upload(cluster).await] }))).await;
    let file = link(cluster, &message, 0).await;
    former.make(once("conversation:leave", group, json!({}))).await;
    ana.make(set(group, json!({ "description": "canary", "open": true }))).await;
    bea.make(once("dm:react", group, json!({ "message_id": message.id, "emoji": "canary" }))).await;
    bea.call(keep(group, json!({ "draft": "canary" }))).await;
    finds(&mut bea, json!({ "text": "canary" }), &["[canary]\na.txt"]).await;
    assert!(curl(&[&file]));

    assert_eq!([delete(cluster, group).await, delete(cluster, group).await], [204, 204]);
    assert_eq!(delete(cluster, ConversationId::from_u128(7)).await, 404);
    assert_eq!(app(cluster, "GET", &format!("conversations/{group}"), None).await, 404);
    let members = json!({ "temp_id": "t", "user_ids": others });
    assert_eq!(app(cluster, "POST", &format!("conversations/{group}/members"), Some(members)).await, 404);
    for actor in [&mut bea, &mut former] {
        let last = actor.hear(|push| event_of(push).filter(|it| it.deleted).cloned()).await;
        assert_eq!((last.kind, last.members.len(), last.members[0].user_id), (ClientEventKind::Left, 1, actor.user()));
        row_becomes(actor, group, (6, Some(6), Some(6), 0)).await;
        for refused in [about("history", group, json!({})), once("conversation:join", group, json!({}))] {
            assert_eq!(actor.refused(refused).await.code, ErrorCode::NotFound);
        }
    }
    eventually("the file to go", async || (!curl(&[&file])).then_some(())).await;
    group
}

async fn a_pair_meets_again(cluster: &Cluster) -> ConversationId {
    let (mut fay, mut gil) = (user(cluster, "fay").await, user(cluster, "gil").await);
    let first = fay.send(gil.user(), "1", "canary").await;
    let direct = first.conversation_id;
    assert_eq!(delete(cluster, direct).await, 204);
    assert_eq!(fay.send(gil.user(), "1", "canary").await.id, first.id, "a retry opens nothing");
    assert_eq!(fay.refused(send(direct, json!({ "content": "by id" }))).await.code, ErrorCode::NotFound);
    row_becomes(&mut gil, direct, (2, Some(2), Some(2), 0)).await;

    assert_eq!(app(cluster, "PUT", &format!("direct/{}/{}", fay.user(), gil.user()), None).await, 200);
    assert_eq!(gil.send_in(direct, "2", "second canary").await.seq, Seq::new(5));
    assert_eq!(texts(&mut fay, direct).await, ["second canary"]);
    assert_eq!(delete(cluster, direct).await, 204);
    fay.send(gil.user(), "3", "third time").await;
    row_becomes(&mut gil, direct, (7, None, Some(6), 1)).await;
    direct
}

/// It takes several steps.
async fn a_long_group_is_deleted(cluster: &Cluster) {
    let (id, at) = (ConversationId::from_u128(9), "2024-01-01T00:00:00Z");
    let group =
        json!({ "type": "conversation", "id": id, "kind": "group", "name": "long", "members": ["joe"], "at": at });
    let message = |number| json!({ "type": "message", "conversation": id, "id": number, "sender": "joe", "at": at, "content": "canary" });
    let lines = Vec::from_iter([group].into_iter().chain((1..=1200).map(message)).map(|line| line.to_string()));
    import(cluster, &lines.join("\n"));
    assert_eq!(delete(cluster, id).await, 204);
}

/// An erasure finds the settings that a group began with, and a merge the block in a deleted conversation.
async fn personal_jobs_reach_it(cluster: &Cluster) {
    let (mut erased, mut guest) = (user(cluster, "erased").await, user(cluster, "guest").await);
    let (mut merge_target, mut kim) = (user(cluster, "heir").await, user(cluster, "kim").await);
    let group =
        json!({ "temp_id": "g", "name": "us", "user_ids": [kim.user()], "settings": { "custom": { "a": "canary" } } });
    erased.make(command("conversation:create", &group)).await;
    let direct = guest.send(kim.user(), "1", "canary").await.conversation_id;
    assert_eq!(kim.call(command("block", &json!({ "user_id": guest.user() }))).await, Reply::Ok);
    assert_eq!(delete(cluster, direct).await, 204);

    let jobs = [format!("users/{}/erasure", erased.user()), format!("users/{}/merge", guest.user())];
    assert!(app(cluster, "POST", &jobs[0], None).await < 300);
    assert!(app(cluster, "POST", &jobs[1], Some(json!({ "into": merge_target.user() }))).await < 300);
    for job in jobs.map(|job| format!("/v1/app/{job}")) {
        let state = async || {
            cluster.ask_as(API_KEY, Member::Router(1), "GET", &job, None).await.unwrap().json()["state"].take()
        };
        becomes("the job to end", json!("done"), state).await;
    }
    let hello = command("dm:send", &json!({ "to": kim.user(), "temp_id": "1", "content": "hello" }));
    assert_eq!(merge_target.refused(hello).await.code, ErrorCode::Blocked);
}
