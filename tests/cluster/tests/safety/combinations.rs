//! Cases in which two features meet, each with its exact result. `tests/model` looks for more of them.

use serde_json::{Value, json};
use tertulia_shard_map::{ConversationId, EventId};
use tertulia_test_support::{
    Cluster, Member,
    actor::{Actor, Transport, event_of, message_in},
    becomes, eventually,
};
use tertulia_wire::client::{ErrorCode, Event, Push, Reply};

use super::{
    moderation::{API_KEY, API_KEY_HASH},
    retention::{curl, link, texts, upload},
};
use crate::fixtures::{
    back_end::keep_messages,
    commands::{about, now_ms, once, schedule, send, set, update},
    tables::tables_with,
};

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn features_keep_their_guarantees_in_combination() {
    let builder = Cluster::builder().nodes(1).routers(1).stores(1).slots(4).long_timeouts().with_bucket();
    let cluster = builder
        .set("auth.api_keys.test", API_KEY_HASH)
        .set("node.fanout_limit", 3)
        .set("moderation.lists.doubtful.action", "hold")
        .set("moderation.lists.doubtful.words", "doubtful")
        .set("retention.direct.messages", 1000)
        .set("retention.interval_ms", 100)
        .set("retention.retry_window_ms", 1000)
        .set("retention.file_grace_ms", 0)
        .set("attachments.sweep_interval_ms", 1000)
        .start()
        .await;
    tokio::join!(
        a_deletion_takes_reactions_and_files_along(&cluster),
        a_newcomer_gets_no_edit_of_an_older_message(&cluster),
        a_thread_goes_on_without_its_first_message(&cluster),
        timers_start_when_a_group_becomes_large_and_unpin_their_messages(&cluster),
        acting_for_a_user_is_not_reading(&cluster),
        the_edit_that_was_written_last_stays(&cluster),
        sanctions_reach_invitations_and_removals(&cluster),
        no_client_can_take_the_key_of_an_erasure(&cluster),
    );
    cluster.ctl_ok(&["verify"]);
    cluster.assert_no_errors();
}

async fn people<const N: usize>(cluster: &Cluster, names: [&str; N]) -> [Actor; N] {
    let mut actors = Vec::new();
    for name in names {
        actors.push(Actor::connect(cluster, 1, name, Transport::NativeJson).await);
    }
    std::array::from_fn(|_| actors.remove(0))
}

async fn app(cluster: &Cluster, method: &str, path: &str, body: Option<Value>) -> Value {
    let (path, body) = (format!("/v1/app/{path}"), body.map(|it| it.to_string()));
    let response = cluster.ask_as(API_KEY, Member::Router(1), method, &path, body.as_deref()).await.unwrap();
    assert!(response.status < 300, "{path}: {}", response.body);
    response.json()
}

async fn add(admin: &mut Actor, group: ConversationId, newcomer: &Actor) {
    admin.make(once("conversation:add", group, json!({ "user_ids": [newcomer.user()] }))).await;
}

async fn edit(sender: &mut Actor, message: &Event, content: &str) -> Result<Event, ErrorCode> {
    let edit = once("dm:edit", message.conversation_id, json!({ "message_id": message.id, "content": content }));
    sender.try_make(edit).await.map_err(|error| error.code)
}

async fn a_deletion_takes_reactions_and_files_along(cluster: &Cluster) {
    let [mut ana, mut bea] = people(cluster, ["ana", "bea"]).await;
    let sql = cluster.sql(1).await;
    let cursors = "SELECT 1 FROM slot_cursor WHERE consumer LIKE 'retention %'";
    becomes("retention to begin in every slot", 4, async || sql.execute(cursors, &[]).await.unwrap()).await;
    let direct = ana.send(bea.user(), "first", "first").await.conversation_id;
    let message = ana.make(send(direct, json!({ "attachments": [upload(cluster).await] }))).await;
    let file = link(cluster, &message, 0).await;
    bea.make(once("dm:react", direct, json!({ "message_id": message.id, "emoji": "canary" }))).await;
    assert!(curl(&[&file]));

    ana.make(once("dm:delete", direct, json!({ "message_id": message.id }))).await;
    assert!(bea.history(direct).await.iter().all(|event| event.emoji.is_none()));
    assert_eq!(tables_with(cluster, 1, "canary").await.len(), 0);
    eventually("the file to go", async || (!curl(&[&file])).then_some(())).await;
}

async fn a_newcomer_gets_no_edit_of_an_older_message(cluster: &Cluster) {
    let [mut writer, mut early, third, fourth] = people(cluster, ["writer", "early", "third", "fourth"]).await;
    let group = writer.create("g", "g", &[early.user()]).await.conversation_id;
    let message = writer.send_in(group, "old", "old").await;
    let mut newcomers = Vec::new();
    for (newcomer, size) in [(third, "small"), (fourth, "large")] {
        add(&mut writer, group, &newcomer).await;
        newcomers.push(newcomer);
        let edit = edit(&mut writer, &message, size).await.unwrap();
        assert_eq!(early.hear_event(edit.id).await, edit);
        assert_eq!(early.history(group).await.last(), Some(&edit));
        let emptied = Event { content: None, ..edit };
        for newcomer in &mut newcomers {
            assert_eq!(newcomer.hear_event(emptied.id).await, emptied, "{size}");
            assert_eq!(newcomer.history(group).await.last(), Some(&emptied), "{size}");
        }
    }
}

/// Replies in the thread, and returns the texts that the user reads in it.
async fn reply(user: &mut Actor, first: &Event, content: &str) -> Vec<String> {
    let group = first.conversation_id;
    let reply = user.make(send(group, json!({ "content": content, "thread": first.id }))).await;
    assert_eq!(reply.thread_seq, Some(first.seq));
    let page = user.call(about("thread:get", group, json!({ "message_id": first.id }))).await;
    let Reply::ThreadPage(page) = page else { panic!("{page:?}") };
    page.messages.into_iter().filter_map(|it| it.content).collect()
}

async fn threads(user: &mut Actor, group: ConversationId) -> Vec<(EventId, Option<String>, u64)> {
    let list = user.call(about("thread:list", group, json!({}))).await;
    let Reply::Threads(list) = list else { panic!("{list:?}") };
    list.threads.into_iter().map(|it| (it.message.id, it.message.content, it.unread)).collect()
}

async fn a_thread_goes_on_without_its_first_message(cluster: &Cluster) {
    let [mut starter, mut late] = people(cluster, ["starter", "late"]).await;
    let group = starter.create("g", "g", &[]).await.conversation_id;
    let (alone, first) =
        (starter.send_in(group, "alone", "alone").await, starter.send_in(group, "first", "first").await);
    add(&mut starter, group, &late).await;
    assert_eq!(reply(&mut starter, &first, "one").await, ["first", "one"]);
    assert_eq!(reply(&mut late, &first, "two").await, ["one", "two"]);
    assert_eq!(threads(&mut late, group).await, [(first.id, None, 0)]);
    let new_thread = send(group, json!({ "content": "what?", "thread": alone.id }));
    assert_eq!(late.refused(new_thread).await.code, ErrorCode::NotFound);

    keep_messages(cluster, group, 2).await;
    let row = format!("SELECT 1 FROM event WHERE id = '{:032x}'", first.id.to_u128());
    let sql = cluster.sql(1).await;
    becomes("the first message's row to go", 0, async || sql.execute(&row, &[]).await.unwrap()).await;
    keep_messages(cluster, group, 0).await;
    assert_eq!(threads(&mut starter, group).await, [(first.id, None, 1)]);
    assert_eq!(reply(&mut starter, &first, "three").await, ["one", "two", "three"]);
}

async fn timers_start_when_a_group_becomes_large_and_unpin_their_messages(cluster: &Cluster) {
    let [mut owner, one, two, three] = people(cluster, ["owner", "one", "two", "three"]).await;
    let group = owner.create("g", "g", &[one.user(), two.user()]).await.conversation_id;
    let lasting = owner.send_in(group, "lasting", "lasting").await;
    owner.make(set(group, json!({ "disappear_after_s": 1, "disappear_from": "reading" }))).await;
    let brief = owner.send_in(group, "brief", "brief").await;
    for message in [&lasting, &brief] {
        owner.make(update(group, json!({ "pin": message.id }))).await;
    }
    add(&mut owner, group, &three).await;
    becomes("the unread message to disappear", ["lasting"], async || texts(&mut owner, group).await).await;

    let pinned = json!([{ "message_id": lasting.id, "message_seq": lasting.seq }]);
    assert_eq!(app(cluster, "GET", &format!("conversations/{group}"), None).await["settings"]["pinned"], pinned);
    let updated = owner.make(set(group, json!({ "description": "later" }))).await;
    assert_eq!(json!(updated.settings.unwrap().pinned), pinned);
}

async fn acting_for_a_user_is_not_reading(cluster: &Cluster) {
    let [mut absent, mut peer] = people(cluster, ["absent", "peer"]).await;
    let first = peer.send(absent.user(), "1", "one").await;
    let direct = first.conversation_id;
    peer.send_in(direct, "2", "two").await;
    let third = peer.send_in(direct, "3", "three").await;
    let path = format!("conversations/{direct}/messages?as_user={}", absent.user());
    let ack =
        app(cluster, "POST", &path, Some(json!({ "temp_id": "app", "content": "away", "thread": first.id }))).await;
    assert_eq!(ack["message"]["on_behalf"], true);
    assert_eq!(absent.call(schedule(message_in(direct, "due", "due"), now_ms())).await, Reply::Ok);
    let due = absent.hear(|push| event_of(push).filter(|it| it.temp_id == "due").cloned()).await;
    let marked: Vec<bool> = absent.history(direct).await.iter().map(|it| it.on_behalf).collect();
    assert_eq!(marked, [false, false, false, true, true]);

    for (read, unread) in [(None, 3), (Some(first.seq), 2), (Some(third.seq), 0)] {
        if let Some(seq) = read {
            absent.read(direct, seq).await;
        }
        let row = async || absent.row(direct).await.map(|it| (it.last_seq, it.read_seq, it.unread));
        becomes("the unread count", Some((due.seq, read.unwrap_or_default(), unread)), row).await;
    }
}

async fn the_edit_that_was_written_last_stays(cluster: &Cluster) {
    let [mut editor] = people(cluster, ["editor"]).await;
    let message = editor.send(editor.user(), "m", "first").await;
    for text in ["doubtful 0", "harmless", "doubtful 1", "doubtful 2", "doubtful 3"] {
        assert_eq!(edit(&mut editor, &message, text).await.is_ok(), text == "harmless");
    }
    let queue = app(cluster, "GET", "reports?state=open", None).await;
    for (held, failed, text) in [
        (0, Some("conflict"), "harmless"),
        (1, None, "doubtful 1"),
        (3, None, "doubtful 3"),
        (2, Some("conflict"), "doubtful 3"),
    ] {
        let report = format!("reports/{}", queue["reports"][held]["report_id"].as_str().unwrap());
        app(cluster, "POST", &format!("{report}/resolution"), Some(json!({ "outcome": "released" }))).await;
        let failure = async || app(cluster, "GET", &report, None).await["resolution"]["failed"].clone();
        becomes("the release to end", json!(failed), failure).await;
        becomes("the newest text", [text], async || texts(&mut editor, message.conversation_id).await).await;
    }
}

async fn sanctions_reach_invitations_and_removals(cluster: &Cluster) {
    let [mut spammer, mut guest] = people(cluster, ["spammer", "guest"]).await;
    let (user, code) = (format!("users/{}", spammer.user()), "a code of enough bytes");
    let group = spammer.create("g", "g", &[]).await.conversation_id;
    spammer.make(update(group, json!({ "invite": { "code": code, "expires_at_ms": now_ms() + 3_600_000 } }))).await;
    let impose = async |kind: &str| {
        let sanction = json!({ "temp_id": kind, "kind": kind, "reason": "Spam." });
        let imposed = app(cluster, "POST", &format!("{user}/sanctions"), Some(sanction)).await;
        format!("{user}/sanctions/{}", imposed["sanction_id"].as_str().unwrap())
    };
    let shadow = impose("shadow").await;
    spammer.hear(|push| matches!(push, Push::ProfileChanged(_)).then_some(())).await;
    assert_eq!(spammer.send_in(group, "spam", "spam").await.message_no.get(), 0, "it is shadowed");
    let removals = format!("{user}/removals");
    app(cluster, "POST", &removals, Some(json!({ "temp_id": "all", "conversation_id": group }))).await;
    becomes("the removal", json!(1), async || {
        app(cluster, "GET", &removals, None).await["removals"][0]["removed"].clone()
    })
    .await;
    assert_eq!(texts(&mut spammer, group).await.len(), 0);

    let join = once("conversation:join", group, json!({ "code": code }));
    for sanction in [shadow, impose("sign_in").await] {
        assert_eq!(guest.refused(join.clone()).await.code, ErrorCode::NotFound);
        app(cluster, "DELETE", &sanction, None).await;
    }
    guest.make(join).await;
}

async fn no_client_can_take_the_key_of_an_erasure(cluster: &Cluster) {
    let [mut erased, mut other] = people(cluster, ["erased", "other"]).await;
    let message = other.send(erased.user(), "m", "stays").await;
    let direct = message.conversation_id;
    let reaction = erased.make(once("dm:react", direct, json!({ "message_id": message.id, "emoji": "👍" }))).await;
    erased.send_in(direct, &format!("erased:{}", reaction.id), "goes").await;
    let path = format!("users/{}/erasure", erased.user());
    app(cluster, "POST", &path, None).await;
    becomes("the erasure to end", json!("done"), async || app(cluster, "GET", &path, None).await["state"].clone())
        .await;
    assert_eq!(texts(&mut other, direct).await, ["stays"]);
}
