//! A shadowed user's events take their `seq`, and say nothing to anybody else.

use serde_json::json;
use tertulia_shard_map::UserId;
use tertulia_test_support::{
    actor::{Actor, Transport, event_of, message_in},
    becomes, eventually,
};
use tertulia_wire::client::{ClientEventKind, ConversationKind, ErrorCode, Event, Push, Reply};

use super::Stage;
use crate::fixtures::{
    commands::{about, command, now_ms, once, schedule, send},
    phone::Phone,
};

const CANARY: &str = "canary";

async fn finds(actor: &mut Actor) -> usize {
    match actor.call(command("search:messages", &json!({ "text": CANARY }))).await {
        Reply::SearchPage(page) => page.hits.len(),
        other => panic!("no page, but {other:?}"),
    }
}

pub async fn only_its_sender_and_the_app_see_what_a_shadowed_user_writes(stage: &Stage) {
    let (mut sam, mut tia) =
        (stage.actor("sam", Transport::NativeJson).await, stage.actor("tia", Transport::NativeJson).await);
    let (mut sams_tablet, mut by_rest) =
        (stage.actor("sam", Transport::NativeJson).await, stage.actor("sam", Transport::Rest).await);
    let group = sam.create("g", "g", &[tia.user()]).await.conversation_id;
    let open = sam.send_in(group, "open", "in the open").await;
    let (sams_phone, tias_phone) = (Phone::new(&stage.cluster, "sam").await, Phone::new(&stage.cluster, "tia").await);
    let shadow = json!({ "kind": "shadow", "reason": "Spam." });
    let sanction = stage.known_to("sam", stage.impose(sam.user(), shadow)).await;

    let edit =
        |message: &Event, content| once("dm:edit", group, json!({ "message_id": message.id, "content": content }));
    let hidden = sam.send_in(group, "hidden", CANARY).await;
    assert_eq!((hidden.kind, hidden.content.as_deref()), (ClientEventKind::Message, Some(CANARY)));
    assert_eq!(sams_tablet.hear_event(hidden.id).await, hidden);
    assert_eq!(by_rest.send_in(group, "hidden", CANARY).await, hidden, "a retry");
    let deleted = by_rest.make(send(group, json!({ "content": "canary 2", "mentions": [tia.user()] }))).await;
    sam.make(edit(&deleted, "canary 3")).await;
    sam.make(once("dm:delete", group, json!({ "message_id": deleted.id }))).await;
    sam.make(edit(&open, "canary 4")).await;
    sam.make(once("dm:react", group, json!({ "message_id": open.id, "emoji": CANARY, "change": "add" }))).await;
    sam.make(send(group, json!({ "content": "canary 5", "thread": open.id }))).await;
    sam.call(about("dm:typing", group, json!({ "typing": true }))).await;
    assert_eq!(sam.call(schedule(message_in(group, "due", "canary 6"), now_ms())).await, Reply::Ok);
    sam.hear(|push| event_of(push).filter(|it| it.content.as_deref() == Some("canary 6")).map(drop)).await;
    let renaming = sam.refused(once("conversation:rename", group, json!({ "name": CANARY }))).await;
    assert_eq!((renaming.code, renaming.moderation), (ErrorCode::Forbidden, None));
    assert_eq!(tia.refused(edit(&hidden, "mine")).await.code, ErrorCode::NotFound);

    // What was written in the shadow stays there.
    stage.known_to("sam", stage.lift(&sanction)).await;
    sam.make(edit(&hidden, "canary 7")).await;
    let last = sam.send_in(group, "last", "back").await;

    tia.hear(|push| {
        assert!(!format!("{push:?}").contains(CANARY) && !matches!(push, Push::Typing(_)), "{push:?}");
        event_of(push).filter(|it| it.id == last.id).map(drop)
    })
    .await;
    let (own, others) = (sam.history(group).await, tia.history(group).await);
    let places = |events: &[Event]| events.iter().map(|it| (it.seq.get(), it.id)).collect::<Vec<_>>();
    assert_eq!(places(&own), places(&others));
    assert!(own.iter().map(|it| it.seq.get()).eq(1..=last.seq.get()));
    assert!(others[2..others.len() - 1].iter().all(|it| it.kind == ClientEventKind::Unknown), "{others:?}");
    assert_eq!(others[1], open, "neither edited, nor reacted to, nor replied to");
    let texts: Vec<_> = own.iter().filter_map(|it| it.content.as_deref()).collect();
    assert_eq!(texts, ["in the open", "canary 7", "canary 4", "canary 5", "canary 6", "canary 7", "back"]);
    let (_, as_app) = stage.app("GET", &format!("conversations/{group}/messages"), None).await;
    assert_eq!(as_app["events"][2]["content"], "canary 7");

    let row = eventually("the row", async || tia.row(group).await.filter(|row| row.last_seq == last.seq)).await;
    assert_eq!((row.unread, finds(&mut tia).await), (2, 0));
    tias_phone.shows(group, &["in the open", "back"]).await;
    let has_own = async || ["canary 7", "canary 6"].map(|text| sams_phone.texts(group).contains(&text.to_owned()));
    becomes("what the sender's phone shows", [true, true], has_own).await;
    stage.webhook("message.created", json!({ "id": last.id })).await;
    assert!(!format!("{:?}", stage.receiver.taken("message.created")).contains(CANARY));
}

pub async fn a_large_group_hides_it_too(stage: &Stage) {
    let (mut uma, mut val) =
        (stage.actor("uma", Transport::NativeJson).await, stage.actor("val", Transport::NativeJson).await);
    let mut umas_tablet = stage.actor("uma", Transport::NativeJson).await;
    let created = uma.create("g", "g", &[val.user(), UserId::from_u128(1)]).await;
    let group = created.conversation_id;
    let shadow = json!({ "kind": "shadow", "conversation_id": group, "reason": "Spam." });
    stage.known_to("uma", stage.impose(uma.user(), shadow)).await;
    let hidden = uma.make(send(group, json!({ "content": CANARY, "mentions_all": true }))).await;
    assert_eq!(umas_tablet.hear_event(hidden.id).await, hidden);
    let heard = val.hear_event(hidden.id).await;
    assert_eq!((heard.kind, heard.seq, heard.content), (ClientEventKind::Unknown, hidden.seq, None));
    let row = eventually("the row", async || val.row(group).await).await;
    assert_eq!((row.kind, row.unread), (ConversationKind::LargeGroup, 0));
    let batch = command("history:batch", &json!({ "conversations": [{ "conversation_id": group }] }));
    for (reader, sees_it) in [(&mut uma, true), (&mut val, false)] {
        let Reply::HistoryPages(read) = reader.call(batch.clone()).await else { panic!("no pages") };
        assert_eq!(read.pages[0].events[1].content.is_some(), sees_it);
    }
}

pub async fn a_first_message_shows_no_conversation(stage: &Stage) {
    let (mut walt, mut xia) =
        (stage.actor("walt", Transport::NativeJson).await, stage.actor("xia", Transport::NativeJson).await);
    let shadow = json!({ "kind": "shadow", "reason": "Spam." });
    let sanction = stage.known_to("walt", stage.impose(walt.user(), shadow)).await;
    let is_hidden = async |xia: &mut Actor, last: &Event| {
        let row = async || xia.row(last.conversation_id).await.filter(|row| row.last_seq == last.seq);
        eventually("the row", row).await.kept.is_some_and(|kept| kept.is_hidden_at(last.seq))
    };
    walt.send(xia.user(), "1", CANARY).await;
    let second = walt.send(xia.user(), "2", CANARY).await;
    assert!(is_hidden(&mut xia, &second).await);

    stage.known_to("walt", stage.lift(&sanction)).await;
    let open = walt.send(xia.user(), "3", "hello").await;
    assert_eq!(xia.hear(|push| event_of(push).map(|it| it.id)).await, open.id, "the first push");
    assert!(!is_hidden(&mut xia, &open).await);
}
