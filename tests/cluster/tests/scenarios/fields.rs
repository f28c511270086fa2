//! A message's own fields, threads, and how a user keeps a conversation.

use serde_json::{Value, json};
use tertulia_shard_map::{ConversationId, Rev, Seq};
use tertulia_test_support::{actor::Actor, eventually};
use tertulia_wire::client::{Command, ErrorCode, Event, Kept, Push, Reply};

use super::{
    messages::{delete, edit},
    stage::Stage,
};
use crate::fixtures::commands::{FAR_MS, about, keep, send};

fn reply(first: &Event, text: &str) -> Command {
    send(first.conversation_id, json!({ "content": text, "thread": first.id }))
}

async fn page(actor: &mut Actor, first: &Event, mut range: Value) -> (Vec<String>, bool) {
    range["message_id"] = json!(first.id);
    match actor.call(about("thread:get", first.conversation_id, range)).await {
        Reply::ThreadPage(page) => {
            (page.messages.into_iter().map(|it| it.content.unwrap_or_default()).collect(), page.has_more)
        }
        other => panic!("no page, but {other:?}"),
    }
}

async fn unread(actor: &mut Actor, conversation: ConversationId) -> Vec<(Seq, u64)> {
    match actor.call(about("thread:list", conversation, json!({}))).await {
        Reply::Threads(list) => list.threads.iter().map(|it| (it.message.seq, it.unread)).collect(),
        other => panic!("no threads, but {other:?}"),
    }
}

async fn kept(actor: &mut Actor, command: Command) -> Kept {
    match actor.call(command).await {
        Reply::Kept(it) => it.kept,
        other => panic!("not kept, but {other:?}"),
    }
}

pub async fn a_thread_has_pages_a_count_and_unread_replies(stage: &Stage<'_>) {
    let (mut ana, mut bea, mut caro) = stage.three().await;
    let group = ana.create("g", "three", &[bea.user(), caro.user()]).await.conversation_id;
    let first = ana.send_in(group, "f", "first").await;
    let one = bea.make(reply(&first, "one")).await;
    caro.send_in(group, "b", "beside it").await;
    let two = bea.make(reply(&first, "too")).await;
    assert_eq!((two.thread, two.thread_seq), (Some(first.id), Some(first.seq)));
    assert_eq!(caro.hear_event(two.id).await, two);
    bea.make(edit(&two, "e", "two")).await;
    assert_eq!(ana.refused(reply(&one, "deeper")).await.code, ErrorCode::BadRequest);

    let replies = caro.history(group).await.remove(1).replies.expect("it has some");
    assert_eq!((replies.count, replies.last_id, replies.last_sender_id), (2, two.id, bea.user()));
    assert_eq!(page(&mut caro, &first, json!({ "limit": 2 })).await, (vec!["one".into(), "two".into()], true));
    assert_eq!(page(&mut caro, &first, json!({ "before_seq": one.seq })).await, (vec!["first".into()], false));
    assert_eq!(page(&mut caro, &first, json!({ "after_seq": one.seq })).await, (vec!["two".into()], false));

    assert_eq!(unread(&mut ana, group).await, [(first.seq, 2)]);
    assert_eq!(unread(&mut bea, group).await, [(first.seq, 0)]);
    assert_eq!(unread(&mut caro, group).await, []);
    let mark = json!({ "threads_read": [{ "thread_seq": first.seq, "read_seq": one.seq }] });
    kept(&mut ana, about("conversation:keep", group, mark)).await;
    assert_eq!(unread(&mut ana, group).await, [(first.seq, 1)]);

    ana.make(delete(&first, "d")).await;
    assert_eq!(page(&mut caro, &first, json!({})).await.0, ["", "one", "two"]);
}

pub async fn custom_fields_pass_through_and_a_forward_names_no_author(stage: &Stage<'_>) {
    let (mut ana, mut bea) = stage.two().await;
    let conversation = ana.send(bea.user(), "m", "hello").await.conversation_id;
    let custom = json!({ "place": { "lat": 40.416_775_1, "tags": ["ñ\u{0}", null, true, -7] } });
    let from = json!({ "sender_id": bea.user(), "created_at_ms": 5 });
    let sent =
        ana.make(send(conversation, json!({ "content": "here", "custom": custom, "forwarded_from": from }))).await;
    assert_eq!(
        (json!(sent.custom), json!(sent.forwarded_from)),
        (custom, json!({ "sender_id": ana.user(), "created_at_ms": 5 }))
    );
    assert_eq!(bea.hear_event(sent.id).await, sent);
    assert_eq!(bea.history(conversation).await[1], sent);
    ana.make(delete(&sent, "d")).await;
    assert_eq!(bea.history(conversation).await[1].custom, None);

    let large = ana.refused(send(conversation, json!({ "content": "x", "custom": { "a": "x".repeat(4096) } }))).await;
    assert!(large.code == ErrorCode::BadRequest && large.message.contains("custom"), "{large:?}");
}

pub async fn kept_state_reaches_the_users_devices_and_nobody_else(stage: &Stage<'_>) {
    let (mut ana, mut bea) = stage.two().await;
    let mut tablet = stage.device("ana", 2).await;
    let conversation = ana.send(bea.user(), "m", "hello").await.conversation_id;
    // At once: the row may not be in the mailbox yet.
    kept(&mut ana, keep(conversation, json!({ "pinned": true, "draft": "dear" }))).await;
    let (_, rev) = tablet.sync(Rev::ZERO).await;
    let change = keep(conversation, json!({ "draft": "dear\nBea", "hidden_seq": 1, "muted_until_ms": FAR_MS }));
    let now = kept(&mut ana, change.clone()).await;
    assert_eq!((now.version, now.pinned, &*now.draft), (2, true, "dear\nBea"));
    assert_eq!(kept(&mut ana, change).await, now, "a retry");
    assert_eq!(tablet.sync(rev).await.0[0].kept.as_ref(), Some(&now));
    if tablet.transport().is_live() {
        tablet.hear(|push| matches!(push, Push::Kept(it) if it.kept == now).then_some(())).await;
    }

    let answer = bea.send(ana.user(), "m", "hello").await;
    for (device, wanted) in [(&mut tablet, Some(now)), (&mut bea, None)] {
        let has_answer = async || device.row(conversation).await.filter(|row| row.last_seq == answer.seq);
        assert_eq!(eventually("the answer to be in the row", has_answer).await.kept, wanted);
    }
    let in_seconds = keep(conversation, json!({ "muted_until_ms": FAR_MS / 1000 }));
    assert_eq!(ana.refused(in_seconds).await.code, ErrorCode::BadRequest);
    let elsewhere = keep(ConversationId::from_u128(7), json!({ "pinned": true }));
    assert_eq!(ana.refused(elsewhere).await.code, ErrorCode::NotFound);
}
