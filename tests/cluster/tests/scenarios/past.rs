//! Where a member's history begins.

use serde_json::json;
use tertulia_shard_map::Seq;
use tertulia_test_support::{becomes, eventually};
use tertulia_wire::client::{ErrorCode, Reply};

use super::{
    conversations::{add, remove},
    stage::Stage,
};
use crate::{
    fixtures::commands::{command, keep, once, send, set},
    messaging::search::finds,
    safety::retention::texts,
};

pub async fn newcomers_read_the_past_if_the_group_allowed_it_when_they_joined(stage: &Stage<'_>) {
    let (mut ana, mut bea, mut caro) = stage.three().await;
    let create =
        |settings| command("conversation:create", &json!({ "temp_id": "g", "name": "us", "settings": settings }));
    assert_eq!(ana.refused(create(json!({ "closed": true }))).await.code, ErrorCode::Forbidden);
    assert_eq!(ana.refused(create(json!({ "picture_url": "none" }))).await.code, ErrorCode::BadRequest);
    let created = ana.make(create(json!({ "history": "all" }))).await;
    assert_eq!(created.changed, ["history"]);
    assert_eq!(ana.make(create(json!({ "history": "all" }))).await, created, "a retry");
    assert_eq!(ana.refused(create(json!({ "open": true }))).await.code, ErrorCode::Conflict);

    let (group, first) = (created.conversation_id, Seq::new(1));
    let old = ana.send_in(group, "m", "heirloom").await;
    assert_eq!(ana.make(add(group, "a", &[bea.user()])).await.first_seq, Some(first));
    let row = eventually("the row", async || bea.row(group).await).await;
    assert_eq!((row.joined_seq, row.unread, row.settings_seq), (first, 0, Some(first)));
    finds(&mut bea, json!({ "text": "heirloom" }), &["[heirloom]"]).await;
    let react = || once("dm:react", group, json!({ "message_id": old.id, "emoji": "👍" }));
    bea.make(react()).await;
    bea.make(send(group, json!({ "content": "reply", "reply_to": old.id, "thread": old.id }))).await;

    ana.make(set(group, json!({ "history": "joined" }))).await;
    assert_eq!(ana.make(add(group, "b", &[caro.user()])).await.first_seq, None);
    assert_eq!(caro.refused(react()).await.code, ErrorCode::NotFound);
    assert_eq!(texts(&mut caro, group).await.len(), 0);
    assert_eq!(texts(&mut bea, group).await, ["heirloom", "reply"]);
    ana.make(remove(group, "c", &[bea.user()])).await;
    let back = ana.make(add(group, "d", &[bea.user()])).await;
    assert_eq!(bea.history(group).await, [back]);
}

pub async fn a_user_clears_a_history_for_themselves(stage: &Stage<'_>) {
    let (mut ana, mut bea) = stage.two().await;
    let old = ana.send(bea.user(), "1", "heirloom one").await;
    let direct = ana.send(bea.user(), "2", "heirloom two").await.conversation_id;
    finds(&mut bea, json!({ "text": "heirloom" }), &["[heirloom] two", "[heirloom] one"]).await;
    assert_eq!(bea.refused(keep(direct, json!({ "cleared_seq": 3 }))).await.code, ErrorCode::BadRequest);
    for seq in [1, 0] {
        let Reply::Kept(reply) = bea.call(keep(direct, json!({ "cleared_seq": seq }))).await else { panic!("refused") };
        assert_eq!((reply.kept.cleared_seq, reply.kept.version), (old.seq, 1));
    }
    assert_eq!(texts(&mut bea, direct).await, ["heirloom two"]);
    assert_eq!(texts(&mut ana, direct).await, ["heirloom one", "heirloom two"]);
    finds(&mut bea, json!({ "text": "heirloom" }), &["[heirloom] two"]).await;
    let read = async || bea.row(direct).await.map(|row| (row.read_seq, row.unread));
    becomes("it to count as read", Some((old.seq, 1)), read).await;

    let edit = ana.make(once("dm:edit", direct, json!({ "message_id": old.id, "content": "back" }))).await;
    assert_eq!(bea.hear_event(edit.id).await.content, None);
    let react = once("dm:react", direct, json!({ "message_id": old.id, "emoji": "👍" }));
    assert_eq!(bea.refused(react).await.code, ErrorCode::NotFound);
}
