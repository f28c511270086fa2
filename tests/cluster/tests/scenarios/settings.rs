//! A conversation's own fields, and who gets into a group.

use serde_json::json;
use tertulia_shard_map::ConversationId;
use tertulia_test_support::eventually;
use tertulia_wire::client::{ClientEventKind, Command, ErrorCode, Reply};

use super::{
    conversations::{add, info, remove},
    messages::{delete, edit},
    stage::Stage,
};
use crate::fixtures::commands::{FAR_MS, command, once, send, set, update};

const CODE: &str = "0123456789abcdef";

fn join(group: ConversationId, code: Option<&str>) -> Command {
    once("conversation:join", group, json!({ "code": code }))
}

pub async fn settings_and_pins_reach_all_members_also_later_ones(stage: &Stage<'_>) {
    let (mut ana, mut bea, mut caro) = stage.three().await;
    let group = ana.create("g", "old", &[bea.user()]).await.conversation_id;
    let rules = bea.send_in(group, "m", "be kind").await;
    let settings =
        json!({ "description": "two\nlines", "picture_url": "https://example.org/a.png", "custom": { "n": 1 } });
    let change = update(group, json!({ "name": "new", "pin": rules.id, "settings": settings }));
    assert_eq!(bea.refused(change.clone()).await.code, ErrorCode::Forbidden);
    let updated = ana.make(change.clone()).await;
    assert_eq!(updated.changed, ["description", "picture_url", "custom", "pinned", "name"]);
    assert_eq!(bea.hear_event(updated.id).await, updated);
    assert_eq!(ana.make(change).await, updated, "a retry");
    assert_eq!(ana.refused(set(group, settings)).await.code, ErrorCode::NoChange);

    ana.make(add(group, "a", &[caro.user()])).await;
    for member in [&mut bea, &mut caro] {
        let tells = async || member.row(group).await.filter(|row| row.settings_seq == Some(updated.seq));
        assert_eq!(eventually("the row to tell of the settings", tells).await.name.as_deref(), Some("new"));
        let now = info(member, group).await.settings.expect("there are some");
        assert_eq!((&*now.description, now.pinned[0].message_seq), ("two\nlines", rules.seq));
    }
    assert_eq!(ana.make(update(group, json!({ "name": "newer" }))).await.kind, ClientEventKind::Renamed);
    let unpinned = ana.make(update(group, json!({ "unpin": rules.id }))).await.settings.expect("all of them");
    assert_eq!((unpinned.pinned.len(), &*unpinned.description), (0, "two\nlines"));

    let hello = ana.send(bea.user(), "d", "hello").await;
    let pinned = bea.make(update(hello.conversation_id, json!({ "pin": hello.id }))).await;
    assert_eq!(ana.hear_event(pinned.id).await.changed, ["pinned"]);
    assert_eq!(bea.refused(set(hello.conversation_id, json!({ "open": true }))).await.code, ErrorCode::Forbidden);
    assert_eq!(ana.refused(update(group, json!({ "pin": hello.id }))).await.code, ErrorCode::NotFound);
}

pub async fn settings_decide_who_writes_and_who_mentions_all(stage: &Stage<'_>) {
    let (mut ana, mut bea) = stage.two().await;
    let group = ana.create("g", "news", &[bea.user()]).await.conversation_id;
    let to_all = || send(group, json!({ "content": "listen", "mentions_all": true }));
    assert_eq!(bea.refused(to_all()).await.code, ErrorCode::Forbidden);
    ana.make(set(group, json!({ "who_mentions_all": "member" }))).await;
    let said = bea.make(to_all()).await;
    assert!(ana.hear_event(said.id).await.mentions_all);

    ana.make(set(group, json!({ "who_writes": "admin" }))).await;
    for writing in [send(group, json!({ "content": "me too" })), edit(&said, "e", "by the back door")] {
        assert_eq!(bea.refused(writing).await.code, ErrorCode::Forbidden);
    }
    let news = ana.send_in(group, "n", "news").await;
    bea.make(once("dm:react", group, json!({ "message_id": news.id, "emoji": "👍", "change": "add" }))).await;
    bea.make(delete(&said, "d")).await;
}

pub async fn strangers_join_an_open_group_or_by_invitation(stage: &Stage<'_>) {
    let (mut ana, mut bea) = stage.two().await;
    let group = ana.create("g", "club", &[]).await.conversation_id;
    let invited = ana.make(update(group, json!({ "invite": { "code": CODE, "expires_at_ms": FAR_MS } }))).await;
    assert!(!json!(invited).to_string().contains(CODE), "members do not learn the code");
    for code in [None, Some("fedcba9876543210")] {
        assert_eq!(bea.refused(join(group, code)).await.code, ErrorCode::NotFound);
    }
    let joining = join(group, Some(CODE));
    let joined = bea.make(joining.clone()).await;
    assert_eq!(ana.hear_event(joined.id).await.members[0].user_id, bea.user());
    assert_eq!(bea.make(joining).await, joined, "a retry");
    assert_eq!(bea.refused(join(group, Some(CODE))).await.code, ErrorCode::NoChange);

    ana.make(remove(group, "r", &[bea.user()])).await;
    ana.make(update(group, json!({ "withdraw": invited.settings.expect("all of them").invitations[0].id }))).await;
    assert_eq!(bea.refused(join(group, Some(CODE))).await.code, ErrorCode::NotFound);
    ana.make(set(group, json!({ "open": true }))).await;
    let back = bea.make(join(group, None)).await;
    assert_eq!(bea.history(group).await, [back]);
}

pub async fn users_decide_who_adds_them_to_groups(stage: &Stage<'_>) {
    let (mut ana, mut bea, mut caro) = stage.three().await;
    bea.call(command("profile:set", &json!({ "who_adds_me": "contacts", "custom": { "team": "red" } }))).await;
    caro.call(command("profile:set", &json!({ "who_adds_me": "nobody" }))).await;
    let Reply::Profiles(seen) = ana.call(command("profile:get", &json!({ "user_ids": [bea.user()] }))).await else {
        panic!("no profiles")
    };
    assert_eq!((seen.users[0].who_adds_me, json!(seen.users[0].custom)), (None, json!({ "team": "red" })));

    let both = [bea.user(), caro.user()];
    let group = ana.create("g", "wanted?", &both).await.conversation_id;
    assert_eq!(info(&mut ana, group).await.members, 1);
    ana.send(bea.user(), "m", "to write to somebody makes no contact").await;
    assert_eq!(ana.refused(add(group, "a", &both)).await.code, ErrorCode::Forbidden);
    bea.send(ana.user(), "m", "to answer does").await;
    let added = ana.make(add(group, "b", &both)).await.members;
    assert_eq!((added.len(), added[0].user_id), (1, bea.user()));

    caro.call(command("profile:set", &json!({ "who_adds_me": "everybody" }))).await;
    let of_ana = json!({ "user_id": ana.user() });
    caro.call(command("block", &of_ana)).await;
    let is_listed = async || {
        let blocks = caro.call(command("block:list", &json!({}))).await;
        matches!(blocks, Reply::Blocks(list) if !list.user_ids.is_empty()).then_some(())
    };
    eventually("the block to be in the mailbox", is_listed).await;
    assert_eq!(ana.refused(add(group, "c", &[caro.user()])).await.code, ErrorCode::Forbidden);
    caro.call(command("unblock", &of_ana)).await;
    eventually("caro to be added", async || ana.try_make(add(group, "d", &[caro.user()])).await.ok()).await;
}
