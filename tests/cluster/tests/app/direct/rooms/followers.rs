//! Following a room.

use std::{assert_matches, time::Duration};

use tertulia_test_support::{FakeFcm, Member};

use super::*;

async fn mention(by: &Caller<'_>, room: &Room<'_>, users: &[&str]) {
    assert_eq!(by.code("POST", &room.at("messages"), json!({ "content": "look", "mentions": users })).await, "ok");
}

#[tokio::test]
async fn nothing_reveals_a_follower_to_members_or_to_other_followers() {
    let cluster = &small().set("conversations.users_open_direct", false).start().await;
    let room = Room::public(cluster).await;
    let (host, ana, bea) =
        tokio::join!(Caller::user(cluster, "host"), Caller::user(cluster, "ana"), Caller::user(cluster, "bea"));
    assert_eq!(room.app.code("POST", &room.at("members"), json!({ "user_ids": ["host"] })).await, "ok");
    assert_eq!(room.add_followers(&["bea", "host", "never signed in"]).await, json!([]));
    for writer in [&host, &bea] {
        assert_eq!(writer.write(&room.path, "hi").await, "ok");
    }
    let (mut anas, others) =
        (room.connect(1, &ana.token).await, [room.connect(1, &host.token).await, room.connect(2, &bea.token).await]);
    anas.ask("room:follow").await.unwrap();
    assert_matches!(anas.socket.push().await, Push::Resync(_));
    assert_eq!(host.write(&room.path, "news").await, "ok");
    anas.follows_with(Some(1)).await;
    anas.call(about("dm:read", room.id, json!({ "seq": 5 }))).await.unwrap();
    anas.call(about("dm:typing", room.id, json!({ "typing": true }))).await.unwrap();
    anas.follows_with(Some(0)).await;
    room.write("last").await;
    for mut other in others {
        loop {
            match other.socket.push().await {
                Push::New(new) if new.message.seq.get() == 6 => break,
                Push::New(_) | Push::Resync(_) => {}
                push => panic!("{push:?}"),
            }
        }
    }
    for (caller, listed) in [(&room.app, "host"), (&host, "host"), (&bea, "bea")] {
        assert_eq!(each(&caller.get(&room.at("members")).await["members"], "user_id"), [listed]);
        assert_eq!(
            caller.get(&room.at("online")).await["user_ids"].as_array().unwrap().iter().find(|it| *it == "ana"),
            None
        );
    }
    assert_eq!(
        [host.status("/users/ana").await, bea.status("/users/ana").await, ana.status("/users/bea").await],
        [404, 404, 200]
    );
    assert_eq!(room.followers().await, ["ana", "bea", "never signed in"]);
}

#[tokio::test]
async fn a_mention_adds_and_notifies_a_follower_and_an_announcement_notifies_all() {
    let fcm = FakeFcm::start().await;
    let builder = small().workers(1).notifying_by(&fcm).set("push.push_after_ms", 200);
    let cluster = &builder.set("node.fanout_limit", 2).start().await;
    let (room, ana) = (Room::public(cluster).await, Caller::user(cluster, "ana").await);
    for name in ["bea", "eve", "banned", "blocker"] {
        let device = json!({ "token": name, "platform": "android", "app_version": "1" });
        Caller::user(cluster, name).await.ok("POST", "/devices/register", device).await;
    }
    Caller::user(cluster, "blocker").await.ok("PUT", "/blocks/ana", Value::Null).await;
    assert_eq!(room.app.code("POST", &room.at("bans"), json!({ "user_ids": ["banned"] })).await, "ok");
    let notified = async |expected: &[&str]| {
        let sent = eventually("notifications", async || Some(fcm.sent()).filter(|it| it.len() >= expected.len())).await;
        let mut tokens = Vec::from_iter(sent.into_iter().map(|it| it.token));
        tokens.sort();
        assert_eq!(tokens, expected);
    };

    mention(&ana, &room, &["eve"]).await;
    assert_eq!(room.set(json!({ "writers_follow": true, "mentioned_follow": true })).await, "ok");
    mention(&ana, &room, &["bea", "banned", "blocker", "nobody"]).await;
    assert_eq!(room.followers().await, ["ana", "bea"]);
    notified(&["bea"]).await;
    mention(&room.app, &room, &["eve"]).await;
    assert_eq!(ana.get(&room.path).await["kind"], "large_group");
    notified(&["bea", "bea", "eve"]).await;
    mention(&ana, &room, &["eve"]).await;
    notified(&["bea", "bea", "eve", "eve"]).await;
}

#[tokio::test]
async fn a_scheduled_mention_makes_a_contact_follow_but_no_stranger() {
    let cluster = &small().set("search.people", false).start().await;
    let room = Room::public(cluster).await;
    let (ana, bea, _eve) =
        tokio::join!(Caller::user(cluster, "ana"), Caller::user(cluster, "bea"), Caller::user(cluster, "eve"));
    assert_eq!(room.set(json!({ "mentioned_follow": true })).await, "ok");
    assert_eq!(room.app.code("POST", &room.at("members"), json!({ "user_ids": ["ana"] })).await, "ok");
    assert_eq!(bea.write("/users/ana", "hi").await, "ok");
    let message = json!({ "conversation_id": room.id, "temp_id": "t", "content": "look", "mentions": ["bea", "eve"] });
    let later = json!({ "send_at_ms": cluster.now_ms() + 500, "message": message }).to_string();
    let scheduled = cluster.ask_as(&ana.token, Member::Router(1), "POST", "/v1/schedule", Some(&later)).await.unwrap();
    assert!(scheduled.status < 300, "{}", scheduled.body);
    let followers = eventually("a follower", async || Some(room.followers().await).filter(|it| !it.is_empty())).await;
    assert_eq!(followers, ["bea"]);
}

#[tokio::test]
async fn following_lasts_as_long_as_the_newest_grant_even_in_a_silent_room() {
    let cluster = &small().with_clock().start().await;
    let room = Room::create(cluster, "a", json!({ "audience": "granted", "mentioned_follow": true })).await;
    let (ana, bea) = (Caller::user(cluster, "ana").await, Caller::user(cluster, "bea").await);
    for user in ["ana", "bea"] {
        room.grant(user, cluster.now_ms() + 600_000).await;
    }
    ana.ok("POST", "/room/follow", json!({ "conversation_id": room.id })).await;
    assert_eq!(room.add_followers(&["ana", "bea", "eve"]).await, json!(["eve"]));
    room.grant("bea", FAR_MS).await;
    room.write("hi").await;
    let (mut anas, mut beas) = (room.connect(1, &ana.token).await, room.connect(2, &bea.token).await);
    anas.follows_with(Some(1)).await;
    cluster.advance_clock(Duration::from_secs(601)).await;
    anas.follows_with(None).await;
    beas.follows_with(Some(1)).await;
    assert_eq!((ana.status(&room.at("messages")).await, &ana.get("/badge").await["count"]), (404, &json!(0)));
    assert_eq!(ana.get("/conversations").await["conversations"], json!([]));
}

#[tokio::test]
async fn restricting_a_room_to_grants_keeps_only_followers_with_a_grant_until_it_expires() {
    let cluster = &small().with_clock().start().await;
    let (narrowed, open) =
        (Room::public(cluster).await, Room::create(cluster, "b", json!({ "audience": "users" })).await);
    let ana = Caller::user(cluster, "ana").await;
    for room in [&narrowed, &open] {
        room.grant("ana", cluster.now_ms() + 600_000).await;
        room.add_followers(&["ana", "bea"]).await;
        room.write("unread").await;
    }
    assert_eq!(narrowed.set(json!({ "audience": "granted" })).await, "ok");
    assert_eq!(open.set(json!({ "audience": "granted", "history": "joined" })).await, "forbidden");
    assert_eq!(narrowed.followers().await, ["ana"]);
    let mut anas = narrowed.connect(1, &ana.token).await;
    anas.follows_with(Some(1)).await;
    cluster.advance_clock(Duration::from_secs(601)).await;
    anas.follows_with(None).await;
    open.add_followers(&["eve"]).await;
    assert_eq!(open.followers().await, ["ana", "bea", "eve"]);
}

#[tokio::test]
async fn follower_inbox_rows_are_rebuilt_from_the_log_and_not_exported_as_members() {
    let (cluster, second) = &tokio::join!(small().set("node.fanout_limit", 3).start(), small().start());
    let (ana, mut rooms) = (Caller::user(cluster, "ana").await, Vec::new());
    for users in [&["ana", "gone", "host"][..], &["ana", "gone", "host", "large"], &["ana", "gone", "deleted"]] {
        let room =
            Room::create(cluster, &users.concat(), json!({ "audience": "users", "audience_may": "write" })).await;
        room.write("before").await;
        room.add_followers(users).await;
        room.write("read").await;
        let seq = ana.get(&room.path).await["last_seq"].take();
        room.write("unread").await;
        room.connect(1, &ana.token).await.call(about("dm:read", room.id, json!({ "seq": seq }))).await.unwrap();
        room.app.ok("DELETE", &room.at("followers/gone"), Value::Null).await;
        assert_eq!(room.app.code("POST", &room.at("members"), json!({ "user_ids": ["host"] })).await, "ok");
        rooms.push(room);
    }
    rooms[2].app.ok("DELETE", &rooms[2].path, Value::Null).await;
    cluster.ctl_ok(&["verify"]);
    cluster.terminate(Member::Node(1)).await;
    let forget = "DELETE FROM inbox; UPDATE slot_cursor SET event_id = '00000000-0000-0000-0000-000000000000'";
    cluster.sql(1).await.batch_execute(forget).await.unwrap();
    cluster.start(Member::Node(1));
    cluster.wait_ready(Member::Node(1)).await;
    for room in &rooms[..2] {
        room.write("after the restart").await;
        room.connect(1, &ana.token).await.follows_with(Some(2)).await;
    }
    cluster.ctl_ok(&["verify"]);

    let file = second.folder().join("all.jsonl");
    std::fs::write(&file, cluster.ctl_ok(&["export"])).unwrap();
    second.ctl_ok(&["import", file.to_str().unwrap()]);
    assert_eq!(each(&Caller::app(second).get(&rooms[1].at("members")).await["members"], "user_id"), ["host"]);
}

#[tokio::test]
async fn a_merge_transfers_follows_and_bans_and_an_erasure_removes_the_follower() {
    let cluster = &small().set("router.hold_ms", 1000).start().await;
    let room = Room::public(cluster).await;
    for name in ["guest", "ana", "banned", "bea", "eve"] {
        Caller::user(cluster, name).await;
    }
    room.add_followers(&["guest", "bea", "eve"]).await;
    assert_eq!(room.app.code("POST", &room.at("bans"), json!({ "user_ids": ["banned"] })).await, "ok");
    for (from, into) in [("guest", "ana"), ("banned", "bea")] {
        room.app.ok("POST", &format!("/users/{from}/merge"), json!({ "into": into })).await;
    }
    room.app.ok("POST", "/users/eve/erasure", Value::Null).await;
    eventually("only ana to follow", async || (room.followers().await == ["ana"]).then_some(())).await;
    assert_eq!(room.add_followers(&["guest", "bea", "eve"]).await, json!(["bea", "eve"]));
    eventually("the merge to end", async || {
        (room.app.get("/users/guest/merge").await["state"] == "done").then_some(())
    })
    .await;
    let row = Caller::user(cluster, "ana").await.get("/conversations").await["conversations"][0].take();
    assert_eq!((&row["follows"], &row["kept"]), (&json!(true), &Value::Null));
}
