//! The sanctions that a user is told of.

use serde_json::{Value, json};
use tertulia_shard_map::{SlotCount, UserId};
use tertulia_test_support::{
    Client, Member,
    actor::{Actor, Transport, message_in},
    becomes,
    client::{Closed, hello},
    eventually,
};
use tertulia_wire::{
    client::{Command, ErrorCode, Format, ModerationKind, Push, Reply},
    sanctions::SANCTIONS_MAX,
};

use super::{Stage, told};
use crate::fixtures::{
    commands::{FAR_MS, about, command, now_ms, once, schedule, send},
    phone::Phone,
};

pub async fn a_bar_from_writing_holds_on_every_transport(stage: &Stage) {
    let mut bea = stage.actor("bea", Transport::NativeJson).await;
    let mut devices = Vec::new();
    for transport in
        [Transport::NativeJson, Transport::NativeMessagePack, Transport::SocketIoJavaScript, Transport::Rest]
    {
        devices.push(stage.actor("ana", transport).await);
    }
    let ana = devices[0].user();
    let group = devices[0].create("g", "us", &[bea.user()]).await.conversation_id;
    let first = devices[0].send_in(group, "first", "hello").await;
    let phone = Phone::new(&stage.cluster, "ana").await;
    phone.shows(group, &["hello"]).await;

    let bar = json!({ "kind": "write", "reason": "Spam.", "until_ms": FAR_MS });
    let sanction = stage.known_to("ana", stage.impose(ana, bar)).await;
    for device in &mut devices {
        for write in [
            send(group, json!({ "content": "more" })),
            once("dm:edit", group, json!({ "message_id": first.id, "content": "other" })),
            once("dm:react", group, json!({ "message_id": first.id, "emoji": "x", "change": "add" })),
            once("conversation:rename", group, json!({ "name": "mine" })),
            command("conversation:create", &json!({ "temp_id": "new", "name": "new", "user_ids": [bea.user()] })),
            schedule(message_in(group, "later", "more"), now_ms()),
        ] {
            let told = told(device.refused(write).await, ModerationKind::Sanctioned);
            assert_eq!(
                (told.reason.as_deref(), told.until_ms),
                (Some("Spam."), Some(FAR_MS)),
                "{}",
                device.transport()
            );
        }
        assert_eq!(device.send_in(group, "first", "hello").await, first, "a retry");
    }
    assert_eq!(devices[0].call(about("dm:typing", group, json!({ "typing": true }))).await, Reply::Ok);
    let deleted = devices[0].make(once("dm:delete", group, json!({ "message_id": first.id }))).await;
    assert_eq!(deleted.seq, first.seq.next(), "nothing else was committed");
    bea.hear(|push| {
        assert!(!matches!(push, Push::Typing(_)));
        matches!(push, Push::Deleted(_)).then_some(())
    })
    .await;
    let of_bea = bea.send_in(group, "of bea", "mine").await;
    let as_owner = devices[0].refused(once("dm:delete", group, json!({ "message_id": of_bea.id }))).await;
    assert_eq!(as_owner.code, ErrorCode::Forbidden, "a barred owner deletes only their own messages");
    phone.client.send(group, "from the phone").unwrap();
    let failed = eventually("the phone's message to fail", async || phone.client.failed().unwrap().pop()).await;
    assert!(failed.code == "sanctioned" && failed.reason.ends_with("2100-01-01 00:00 UTC: Spam."), "{failed:?}");
    stage.webhook("sanction.imposed", json!({ "user_id": ana, "kind": "write", "reason": "Spam." })).await;

    stage.known_to("ana", stage.lift(&sanction)).await;
    for device in &mut devices {
        device.make(send(group, json!({ "content": "again" }))).await;
    }
    assert!(stage.webhook("sanction.lifted", json!({ "user_id": ana })).await["lifted_at_ms"].is_i64());
}

pub async fn a_bar_in_one_conversation_ends_by_itself(stage: &Stage) {
    let (mut caro, dora) = (stage.actor("caro", Transport::NativeJson).await, stage.cluster.login("dora").await.user);
    let here = caro.create("here", "here", &[dora]).await.conversation_id;
    let there = caro.create("there", "there", &[dora]).await.conversation_id;
    let mut bar = json!({ "kind": "write", "conversation_id": here, "reason": "r" });
    let sanction = stage.known_to("caro", stage.impose(caro.user(), bar.clone())).await;
    let refusal = caro.refused(send(here, json!({ "content": "a" }))).await;
    assert_eq!(told(refusal, ModerationKind::Sanctioned).conversation_id, Some(here));
    caro.send_in(there, "b", "b").await;
    stage.known_to("caro", stage.lift(&sanction)).await;

    let until_ms = now_ms() + 8_000;
    bar["until_ms"] = json!(until_ms);
    stage.known_to("caro", stage.impose(caro.user(), bar)).await;
    let sent =
        eventually("its end", async || caro.try_make(Command::Send(message_in(here, "c", "c"))).await.ok()).await;
    assert!(sent.created_at_ms >= until_ms);
}

pub async fn a_ban_closes_sessions_and_says_why(stage: &Stage) {
    let cluster = &stage.cluster;
    let (login, mut socket) = (cluster.login("eva").await, cluster.connect(2, "eva").await);
    let (mut rest, phone) = (stage.actor("eva", Transport::Rest).await, Phone::new(cluster, "eva").await);
    let sanction = stage.impose(login.user, json!({ "kind": "sign_in", "reason": "Threats." })).await;

    assert_eq!(socket.closed().await, Closed::Code(4401));
    let mut again = Client::connect(&cluster.ws_url(1), Format::Json).await;
    let replies = [
        socket.stray_reply().await,
        again.call(Command::Hello(hello(&login.token))).await,
        rest.call(command("block:list", &json!({}))).await,
    ];
    for reply in replies {
        let Reply::Error(error) = reply else { panic!("not refused, but {reply:?}") };
        assert_eq!(told(error, ModerationKind::Banned).reason.as_deref(), Some("Threats."));
    }
    assert_eq!(again.closed().await, Closed::Code(4401));
    eventually("the phone to be told", async || {
        phone.client.connection_problem().filter(|it| it.ends_with("Threats."))
    })
    .await;

    stage.lift(&sanction).await;
    cluster.connect(2, "eva").await.send(login.user, "note", "back").await;
}

pub async fn imposing_is_idempotent_and_bounded(stage: &Stage) {
    const PATH: &str = "users/never@seen.example/sanctions";
    let post = async |body: Value| stage.app("POST", PATH, Some(body)).await;
    let body = |temp_id: usize| json!({ "temp_id": temp_id.to_string(), "kind": "shadow", "reason": "r" });
    let with = |name: &str, value: Value| {
        let mut body = body(0);
        body[name] = value;
        body
    };
    assert_eq!(stage.app("GET", PATH, None).await, (200, json!({ "sanctions": [] })));
    assert_eq!(stage.app("DELETE", &format!("{PATH}/{}", UserId::from_u128(1)), None).await.0, 404);
    for wrong in
        [with("until_ms", json!(now_ms() / 1000)), with("reason", json!("")), with("reason", json!("r".repeat(501)))]
    {
        assert_eq!(post(wrong).await.0, 422);
    }
    let first = post(body(0)).await;
    assert_eq!((first.0, post(body(0)).await), (201, first.clone()));
    assert_eq!(post(with("kind", json!("write"))).await.1["code"], "conflict");
    for number in 1..SANCTIONS_MAX {
        assert_eq!(post(body(number)).await.0, 201);
    }
    assert_eq!(post(body(SANCTIONS_MAX)).await.1["code"], "limit_reached");
    let (_, listed) = stage.app("GET", PATH, None).await;
    assert_eq!(listed["sanctions"][SANCTIONS_MAX - 1], first.1);
    stage.webhook("sanction.imposed", json!({ "user_id": "never@seen.example" })).await;
}

/// One is imposed before the owner dies, and one while it is replaced. A message that was scheduled before is stopped too.
pub async fn they_hold_after_a_take_over(stage: &Stage) {
    let cluster = &stage.cluster;
    let mut fay = stage.actor("fay", Transport::NativeJson).await;
    let user = fay.user();
    let group = fay.create("g", "g", &[UserId::from_u128(1)]).await.conversation_id;
    let notes = fay.send(user, "note", "note").await.conversation_id;
    let due_ms = now_ms() + 8_000;
    assert_eq!(fay.call(schedule(message_in(group, "due", "later"), due_ms)).await, Reply::Ok);
    let before = json!({ "kind": "write", "conversation_id": group, "reason": "before" });
    stage.known_to("fay", stage.impose(user, before)).await;

    let map: Value = serde_json::from_slice(&cluster.ctl(&["map", "--json"]).stdout).unwrap();
    let slot = SlotCount::try_from(4).unwrap().of_user(user).get();
    let owner = &map["slots"].as_array().unwrap().iter().find(|it| it["slot"] == slot).unwrap()["owner"];
    cluster.kill(Member::Node(owner.as_u64().unwrap() as u32));
    stage.impose(user, json!({ "kind": "write", "conversation_id": notes, "reason": "meanwhile" })).await;
    let note = async || fay.try_make(send(notes, json!({ "content": "a" }))).await.err().filter(|it| !it.retryable);
    eventually("the session to attach to the new owner", note).await;

    let reason = async |actor: &mut Actor, conversation| {
        let refusal = async || {
            Some(actor.refused(send(conversation, json!({ "content": "a" }))).await).filter(|it| !it.retryable)
        };
        told(eventually("a final answer", refusal).await, ModerationKind::Sanctioned).reason.unwrap()
    };
    for actor in [&mut fay, &mut stage.actor("fay", Transport::Rest).await] {
        assert_eq!([reason(actor, group).await, reason(actor, notes).await], ["before", "meanwhile"]);
    }
    let failure = async || match fay.call(command("schedule:list", &json!({}))).await {
        Reply::Schedule(schedule) => schedule.messages[0].failed,
        _ => None,
    };
    becomes("the scheduled message", Some(ErrorCode::Forbidden), failure).await;
    cluster.assert_no_errors();
}
