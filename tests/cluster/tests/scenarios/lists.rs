//! Previews, the badge, who reacted and who is online.

use serde_json::{Value, json};
use tertulia_shard_map::{ConversationId, UserId};
use tertulia_test_support::{actor::Actor, becomes};
use tertulia_wire::{
    ReactionChange::{Add, Remove},
    client::{Badge, Command, ErrorCode, Event, ReactionPage, Reply, ReplyData, SyncPage, UserReactions},
};

use super::{
    messages::{delete, edit, react},
    stage::Stage,
};
use crate::fixtures::commands::{FAR_MS, about, command, keep, once, send, set};

async fn list(actor: &mut Actor) -> SyncPage {
    SyncPage::of(actor.call(command("sync", &json!({ "rev": 0, "previews": true }))).await).expect("a page")
}

/// `unread`, `unread_visible`, `unread_mentions` and the badge.
async fn counts(actor: &mut Actor, conversation: ConversationId) -> Option<[u64; 4]> {
    let page = list(actor).await;
    let row = page.conversations.into_iter().find(|row| row.conversation_id == conversation)?;
    let preview = row.preview?;
    Some([row.unread, preview.unread_visible, preview.unread_mentions, page.badge?])
}

pub async fn a_list_has_previews_mentions_and_a_badge(stage: &Stage<'_>) {
    let (mut ana, mut bea) = stage.two().await;
    ana.send(bea.user(), "d", "direct").await;
    let group = ana.create("g", "two", &[bea.user()]).await.conversation_id;
    let first = ana.make(send(group, json!({ "content": "you", "mentions": [bea.user()] }))).await;
    ana.make(send(group, json!({ "content": "all", "mentions_all": true }))).await;
    let regretted = ana.make(send(group, json!({ "content": "oops", "mentions": [bea.user()] }))).await;
    let last = ana.send_in(group, "l", "last").await;
    ana.make(delete(&regretted, "x")).await;
    // This text has the bytes that `mentions_all` is stored as.
    ana.make(edit(&last, "e", "¡lástima!")).await;
    ana.make(set(group, json!({ "picture_url": "https://example.org/g.png" }))).await;
    becomes("the counts", Some([4, 3, 2, 4]), async || counts(&mut bea, group).await).await;

    let row = list(&mut bea).await.conversations.into_iter().find(|row| row.conversation_id == group).unwrap();
    let preview = row.preview.unwrap();
    assert_eq!(preview.last_message, bea.history(group).await.into_iter().find(|it| it.id == last.id));
    assert_eq!(preview.picture_url.as_deref(), Some("https://example.org/g.png"));
    assert_eq!(bea.row(group).await.unwrap().preview, None);

    bea.read(group, first.seq).await;
    becomes("one less", Some([3, 2, 1, 3]), async || counts(&mut bea, group).await).await;
    bea.call(keep(group, json!({ "muted_until_ms": FAR_MS }))).await;
    assert_eq!(counts(&mut bea, group).await, Some([3, 2, 1, 1]));
    assert_eq!(bea.call(command("badge:get", &json!({}))).await, Reply::Badge(Badge { count: 1 }));
    bea.make(once("conversation:leave", group, json!({}))).await;
    becomes("no preview", None, async || counts(&mut bea, group).await).await;
}

fn who_reacted(message: &Event, mut query: Value) -> Command {
    query["message_id"] = json!(message.id);
    about("reaction:list", message.conversation_id, query)
}

pub async fn members_see_who_reacted(stage: &Stage<'_>) {
    let (mut ana, mut bea, mut caro) = stage.three().await;
    let group = ana.create("g", "two", &[bea.user()]).await.conversation_id;
    let message = ana.send_in(group, "m", "hello").await;
    ana.make(react(&message, "1", "b", Add)).await;
    ana.make(react(&message, "2", "a", Add)).await;
    for (temp_id, emoji, change) in [("1", "a", Add), ("2", "b", Add), ("3", "b", Remove)] {
        bea.make(react(&message, temp_id, emoji, change)).await;
    }
    let of_ana = UserReactions { user_id: ana.user(), emojis: vec!["a".into(), "b".into()] };
    let mut all = [of_ana.clone(), UserReactions { user_id: bea.user(), emojis: vec!["a".into()] }];
    all.sort_by_key(|it| it.user_id);
    let page =
        |users: &[UserReactions], has_more| Reply::ReactionPage(ReactionPage { users: users.to_vec(), has_more });
    assert_eq!(bea.call(who_reacted(&message, json!({ "limit": 1 }))).await, page(&all[..1], true));
    assert_eq!(bea.call(who_reacted(&message, json!({ "after": all[0].user_id }))).await, page(&all[1..], false));
    assert_eq!(bea.call(who_reacted(&message, json!({ "emoji": "b" }))).await, page(&[of_ana], false));
    assert_eq!(bea.refused(who_reacted(&message, json!({ "limit": 501 }))).await.code, ErrorCode::BadRequest);

    ana.make(once("conversation:add", group, json!({ "user_ids": [caro.user()] }))).await;
    assert_eq!(caro.refused(who_reacted(&message, json!({}))).await.code, ErrorCode::NotFound);
    ana.make(delete(&message, "x")).await;
    assert_eq!(bea.call(who_reacted(&message, json!({}))).await, page(&[], false));
}

async fn sees_online(actor: &mut Actor, group: ConversationId, mut users: Vec<UserId>) {
    users.sort();
    let online = async || match actor.call(about("conversation:online", group, json!({}))).await {
        Reply::Online(it) => it.user_ids,
        other => panic!("no members, but {other:?}"),
    };
    becomes("those who are online", users, online).await;
}

pub async fn members_see_who_is_online_unless_hidden_or_blocked(stage: &Stage<'_>) {
    let (mut ana, mut bea, mut caro) = stage.three().await;
    let (me, caro_id, absent) = (ana.user(), caro.user(), UserId::from_u128(4711));
    let group = ana.create("g", "four", &[bea.user(), caro.user(), absent]).await.conversation_id;
    sees_online(&mut ana, group, vec![me, bea.user(), caro.user()]).await;
    caro.call(command("profile:set", &json!({ "shares_presence": false }))).await;
    sees_online(&mut ana, group, vec![me, bea.user()]).await;
    bea.call(command("block", &json!({ "user_id": me }))).await;
    sees_online(&mut ana, group, vec![me]).await;
    sees_online(&mut caro, group, vec![me, bea.user(), caro_id]).await;
}
