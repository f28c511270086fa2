//! What signed-in users do in a room that they have not joined.

use std::assert_matches;

use super::*;

#[tokio::test]
async fn a_non_member_can_write_read_and_report_in_a_public_room_and_erasure_removes_their_messages() {
    let cluster = &small().set("conversations.users_open_direct", false).start().await;
    let room = Room::public(cluster).await;
    let (ana, bea) = (Caller::user(cluster, "ana").await, Caller::user(cluster, "bea").await);
    let (mut anas, mut beas) = (room.connect(1, &ana.token).await, room.watch(2, &bea.token).await);
    for text in ["1", "2", "3"] {
        anas.socket.begin(&send(room.id, json!({ "content": text }))).await;
    }
    beas.sees("3").await;
    assert_eq!(beas.texts(), ["1", "2", "3"]);
    assert_eq!(beas.updates.last().unwrap().users[0].name.as_deref(), Some("ana"));

    let first = beas.events[0].id;
    let message = room.at(&format!("messages/{first}"));
    assert_eq!(bea.code("POST", &format!("{message}/reactions"), json!({ "emoji": "+" })).await, "ok");
    assert_eq!(bea.code("POST", &room.at("messages"), json!({ "content": "reply", "thread": first })).await, "ok");
    assert_eq!(bea.code("DELETE", &message, Value::Null).await, "forbidden");
    assert_eq!(ana.code("PUT", &message, json!({ "content": "one" })).await, "ok");
    assert_eq!(each(&bea.get(&room.at(&format!("threads/{first}"))).await["messages"], "content"), ["one", "reply"]);
    assert!(ana.get(&format!("{message}/reactions")).await.to_string().contains("bea"));
    let report = json!({ "reason": "spam", "conversation_id": room.id, "message_id": first });
    assert_eq!(bea.code("POST", "/report/create", report).await, "ok");
    assert_eq!(bea.get(&room.path).await["role"], "member");
    assert_eq!([bea.status(&room.at("members")).await, bea.status("/users/ana").await], [404, 404]);
    assert!(anas.socket.sync(None).await.0.is_empty());

    cluster.ctl_ok(&["user", "erase", "ana", "--yes"]);
    assert_eq!(each(&bea.get(&room.at("messages")).await["events"], "content"), ["reply"]);
    cluster.ctl_ok(&["verify"]);
    cluster.assert_no_errors();
}

#[tokio::test]
async fn moderation_and_slow_mode_hold_for_viewers() {
    let builder = small().set("moderation.lists.l.words", "doubt").set("moderation.lists.l.action", "hold");
    let cluster = &builder.start().await;
    let room = Room::public(cluster).await;
    let (ana, bea) = (Caller::user(cluster, "ana").await, Caller::user(cluster, "bea").await);
    let (mut anas, mut beas) = (room.watch(1, &ana.token).await, room.watch(1, &bea.token).await);
    assert_ne!(ana.write(&room.path, "doubt").await, "ok");
    let held = each(&room.app.get("/reports").await["reports"], "report_id").remove(0);
    room.app.ok("POST", &format!("/reports/{held}/resolution"), json!({ "outcome": "released" })).await;
    beas.sees("doubt").await;

    assert_eq!(
        room.app.code("POST", "/users/ana/sanctions", json!({ "kind": "shadow", "reason": "Spam." })).await,
        "ok"
    );
    assert_eq!(ana.write(&room.path, "spam").await, "ok");
    assert_eq!(room.set(json!({ "slow_mode_s": 3600 })).await, "ok");
    assert_eq!([bea.write(&room.path, "once").await, bea.write(&room.path, "twice").await], ["ok", "rate_limited"]);
    for (viewer, texts) in [(&mut anas, &["doubt", "spam", "once"][..]), (&mut beas, &["doubt", "once"])] {
        viewer.sees("once").await;
        assert_eq!(viewer.texts(), texts);
        viewer.watch().await.unwrap();
        assert_eq!(viewer.texts(), texts);
    }
}

#[tokio::test]
async fn a_room_rate_limits_its_audience_and_an_expired_grant_ends_access() {
    let cluster = &small().with_clock().start().await;
    let room =
        Room::create(cluster, "a", json!({ "audience": "granted", "audience_may": "write", "audience_rate": 1 })).await;
    room.grant("ana", cluster.now_ms() + 600_000).await;
    let ana = Caller::user(cluster, "ana").await;
    let mut anas = room.watch(1, &ana.token).await;
    for code in ["rate_limited", "ok"] {
        eventually(code, async || (ana.write(&room.path, "hi").await == code).then_some(())).await;
        room.write("the app is not slowed").await;
    }
    cluster.advance_clock(std::time::Duration::from_secs(601)).await;
    anas.is_ended().await;
    assert_eq!(ana.status(&room.at("messages")).await, 404);
}

#[tokio::test]
async fn a_room_rejects_incompatible_settings_and_keeps_its_access_rules_on_import() {
    let (first, second) = &tokio::join!(small().start(), small().start());
    let room = Room::public(first).await;
    for change in [
        json!({ "history": "joined" }),
        json!({ "encryption": "required" }),
        json!({ "team": "a" }),
        json!({ "audience": "team" }),
    ] {
        assert_eq!(room.set(change.clone()).await, "forbidden", "{change}");
    }
    let (ana, own) = (Caller::user(first, "ana").await, json!({ "history": "all", "audience": "users" }));
    assert_eq!(ana.code("POST", "/conversations", json!({ "name": "own", "settings": own })).await, "forbidden");
    assert_eq!(ana.write(&room.path, "hi").await, "ok");
    assert_eq!(room.set(json!({ "audience_may": "read", "visitors": false })).await, "ok");
    let shut = Room::create(first, "shut", own).await;
    assert_eq!(shut.set(json!({ "audience": "nobody" })).await, "ok");

    let file = second.folder().join("all.jsonl");
    std::fs::write(&file, first.ctl_ok(&["export"])).unwrap();
    second.ctl_ok(&["import", file.to_str().unwrap()]);
    let bea = Caller::user(second, "bea").await;
    assert_eq!(each(&bea.get(&room.at("messages")).await["events"], "content"), ["hi"]);
    assert_eq!((bea.write(&room.path, "no").await.as_str(), bea.status(&shut.path).await), ("forbidden", 404));
}

#[tokio::test]
async fn an_admin_can_delete_messages_from_before_joining_and_a_removed_member_stops_getting_events() {
    let cluster = &small().start().await;
    let room = Room::create(cluster, "a", json!({})).await;
    assert_eq!(room.set(json!({ "visitors": true })).await, "forbidden");
    room.write("early").await;
    assert_eq!(room.set(json!({ "history": "joined" })).await, "ok");
    assert_eq!(room.app.code("POST", &room.at("members"), json!({ "user_ids": ["ana", "bea"] })).await, "ok");
    assert_eq!(room.app.code("PATCH", &room.at("members/ana"), json!({ "role": "admin" })).await, "ok");
    assert_eq!(room.set(json!({ "history": "all", "audience": "granted" })).await, "ok");
    let (ana, bea) = (Caller::user(cluster, "ana").await, Caller::user(cluster, "bea").await);
    let (mut anas, mut beas) = (room.watch(1, &ana.token).await, room.watch(1, &bea.token).await);
    assert_eq!(ana.code("DELETE", &room.at(&format!("messages/{}", anas.events[0].id)), Value::Null).await, "ok");
    assert_eq!(ana.code("DELETE", &room.at("members/bea"), Value::Null).await, "ok");
    room.write("late").await;
    anas.sees("late").await;
    beas.is_ended().await;
    assert_eq!(beas.texts(), ["early"]);
}

#[tokio::test]
async fn removing_a_spammers_messages_covers_all_rooms_and_keeps_other_messages() {
    let cluster = &small().start().await;
    let (spammer, mut rooms) = (Caller::user(cluster, "spammer").await, Vec::new());
    assert_eq!(spammer.write("/users/ana", "spam").await, "ok");
    for (name, count) in [("a", 30), ("b", 1), ("c", 1), ("d", 1), ("e", 1)] {
        let room =
            Room::create(cluster, name, json!({ "audience": "users", "audience_may": "write", "audience_rate": 200 }))
                .await;
        room.write("welcome").await;
        for _ in 0..count {
            assert_eq!(spammer.write(&room.path, "spam").await, "ok");
        }
        rooms.push(room);
    }
    let remove = async || rooms[0].app.ok("POST", "/users/spammer/removals", json!({ "temp_id": "r" })).await;
    eventually("all to be removed", async || (remove().await["removed"] == 35).then_some(())).await;
    for room in &rooms {
        assert_eq!(room.watch(1, &spammer.token).await.texts(), ["welcome"]);
    }
}

#[tokio::test]
async fn profiles_of_a_rooms_writers_are_visible_to_a_stranger_only_while_watching() {
    let cluster = &small().set("conversations.users_open_direct", false).start().await;
    let (room, ana, bea) =
        tokio::join!(Room::public(cluster), Caller::user(cluster, "ana"), Caller::user(cluster, "bea"));
    Caller::user(cluster, "host").await;
    assert_eq!(room.app.code("POST", &room.at("members"), json!({ "user_ids": ["host"] })).await, "ok");
    assert_eq!(bea.write(&room.path, "hi").await, "ok");
    let mut anas = room.connect(1, &ana.token).await;
    for (step, found) in [("room:watch", 1), ("room:unwatch", 0)] {
        anas.ask(step).await.unwrap();
        let reply = anas.socket.call(command("profile:get", &json!({ "user_ids": ["bea", "host"] }))).await;
        assert_matches!(&reply, Reply::Profiles(list) if list.users.len() == found);
    }
}
