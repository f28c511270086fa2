//! Lists of words, and the rules for new users.

use serde_json::json;
use tertulia_test_support::{
    Member,
    actor::{Transport, event_of, message_in},
    eventually,
};
use tertulia_wire::client::{Command, ErrorCode, ModerationKind, Reply};

use super::{Stage, file_beside_ciphertext, told};
use crate::fixtures::commands::{command, now_ms, once, schedule, send};

const LISTS: &str = r#"
[moderation.lists.rude]
action = "mask"
words_file = "rude.txt"
[moderation.lists.scams]
action = "refuse"
patterns = ['free\s+money']
reason = "No scams."
[moderation.lists.doubtful]
action = "hold"
words = ["crypto*"]
"#;

pub async fn play(stage: &Stage) {
    let (mut ana, mut bea) =
        (stage.actor("ana", Transport::NativeJson).await, stage.actor("bea", Transport::NativeJson).await);
    let mut by_rest = stage.actor("ana", Transport::Rest).await;
    let group = ana.create("g", "g", &[bea.user()]).await.conversation_id;
    let early = [("early", "darn"), ("early-scam", "free money"), ("early-crypto", "crypto")];
    let mut acks = Vec::new();
    for (temp_id, text) in early {
        acks.push((temp_id, text, ana.send_in(group, temp_id, text).await));
    }
    std::fs::write(stage.cluster.config_path().with_file_name("rude.txt"), "darn\n").unwrap();
    stage.configure(LISTS).await;

    for (actor, temp_id) in [(&mut ana, "socket"), (&mut by_rest, "rest")] {
        let masked = actor.send_in(group, temp_id, "ＤÁＲＮ it").await;
        assert_eq!(masked.content.as_deref(), Some("**** it"));
        assert_eq!(bea.hear_event(masked.id).await, masked);
        stage.webhook("message.masked", json!({ "event_id": masked.id, "rule": "list:rude" })).await;
        acks.push((temp_id, "ＤÁＲＮ it", masked));
        let refusal = actor.refused(send(group, json!({ "content": "darn FRÉE\nmoney" }))).await;
        assert_eq!(told(refusal, ModerationKind::Refused).reason.as_deref(), Some("No scams."));
    }
    stage.webhook("message.refused", json!({ "user_id": ana.user(), "rule": "list:scams" })).await;
    let clean = ana.send_in(group, "clean", "darning").await;
    let edit = |content| once("dm:edit", group, json!({ "message_id": clean.id, "content": content }));
    assert_eq!(ana.make(edit("oh darn")).await.content.as_deref(), Some("oh ****"));
    let card = |url: &str, title: &str| json!({ "content": "see", "link": { "url": url, "title": title } });
    let masked = ana.make(send(group, card("https://a.test", "darn it"))).await;
    assert_eq!(masked.link.map(|it| it.title).as_deref(), Some("**** it"));
    assert_eq!(ana.make(send(group, card("https://a.test/darn", "A page"))).await.link, None);
    let direct = ana.send(ana.user(), "note", "to myself").await.conversation_id;
    for refused in [
        edit("free money"),
        send(group, card("https://a.test", "free money")),
        send(direct, file_beside_ciphertext("free money.png")),
        once("conversation:rename", group, json!({ "name": "darn" })),
        schedule(message_in(group, "s1", "crypto"), now_ms()),
    ] {
        told(ana.refused(refused).await, ModerationKind::Refused);
    }
    assert_eq!(ana.call(schedule(message_in(group, "s2", "darn, later"), now_ms())).await, Reply::Ok);
    let scheduled = bea.hear(|push| event_of(push).filter(|it| it.temp_id == "s2").cloned()).await;
    assert_eq!(scheduled.content.as_deref(), Some("****, later"));
    let of_app = json!({ "temp_id": "app", "content": "free money" });
    assert_eq!(stage.app("POST", &format!("conversations/{group}/messages"), Some(of_app)).await.0, 201);

    // A stranger fills no queue.
    let held = Command::Send(message_in(group, "held", "darn cryptocurrency"));
    assert_eq!(stage.actor("caro", Transport::NativeJson).await.refused(held.clone()).await.code, ErrorCode::NotFound);
    told(ana.refused(held.clone()).await, ModerationKind::Held);
    told(by_rest.refused(held.clone()).await, ModerationKind::Held);
    assert!(bea.history(group).await.iter().all(|it| it.temp_id != "held"));
    let discarded = Command::Send(message_in(group, "discarded", "crypto"));
    told(ana.refused(discarded.clone()).await, ModerationKind::Held);
    let (_, queue) = stage.app("GET", "reports?state=open", None).await;
    let queue = queue["reports"].as_array().unwrap();
    assert_eq!(queue.iter().map(|it| &it["rule"]).collect::<Vec<_>>(), ["list:doubtful"; 2]);
    for (report, outcome) in queue.iter().zip(["released", "discarded"]) {
        let path = format!("reports/{}/resolution", report["report_id"].as_str().unwrap());
        assert_eq!(stage.app("POST", &path, Some(json!({ "outcome": outcome }))).await.0, 200);
    }
    let released = ana.hear(|push| event_of(push).filter(|it| it.temp_id == "held").cloned()).await;
    assert_eq!(released.content.as_deref(), Some("**** cryptocurrency"));
    acks.push(("held", "darn cryptocurrency", released));
    told(ana.refused(discarded).await, ModerationKind::Refused);

    for (temp_id, text, ack) in &acks {
        assert_eq!(ana.send_in(group, temp_id, text).await, *ack, "a retry under the lists");
    }
    stage.configure("[moderation.new_users]\nperiod_ms = 3600000\nlinks = 'refuse'\ngroups = false").await;
    let mut dora = stage.actor("dora", Transport::NativeJson).await;
    let to_bea = |temp_id: &str, content| {
        command("dm:send", &json!({ "to": bea.user(), "temp_id": temp_id, "content": content }))
    };
    let until_ms = told(dora.refused(to_bea("link", "see example.com")).await, ModerationKind::NewUser).until_ms;
    assert!(until_ms > Some(now_ms()));
    let create = command("conversation:create", &json!({ "temp_id": "g", "name": "g", "user_ids": [bea.user()] }));
    told(dora.refused(create).await, ModerationKind::NewUser);
    let mut with_card = card("https://a.test", "A page");
    (with_card["to"], with_card["temp_id"]) = (json!(bea.user()), json!("card"));
    told(dora.refused(command("dm:send", &with_card)).await, ModerationKind::NewUser);
    for temp_id in ["3", "4"] {
        dora.make(to_bea(temp_id, "darn")).await;
    }
    assert_eq!(dora.refused(to_bea("5", "hello")).await.code, ErrorCode::RateLimited);

    // No user counts as new any more, and the node remembers no ack.
    stage.configure("[moderation.new_users]\nperiod_ms = 1\nlinks = 'refuse'").await;
    dora.make(to_bea("5", "see example.com")).await;
    for has_restarted in [false, true] {
        if has_restarted {
            stage.cluster.restart(Member::Node(1)).await;
        }
        for (temp_id, text, ack) in &acks {
            let retry = async || ana.try_make(Command::Send(message_in(group, temp_id, text))).await.ok();
            assert_eq!(eventually("an ack", retry).await, *ack, "a retry without the lists");
        }
    }
    let other = Command::Send(message_in(group, "socket", "**** it"));
    assert_eq!(ana.refused(other).await.code, ErrorCode::Conflict);
    assert!(!stage.cluster.log(Member::Router(2)).contains("money"));
}
