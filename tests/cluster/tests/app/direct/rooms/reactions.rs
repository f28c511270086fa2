//! Reactions, polls and pins in a crowd. `tests/model` checks their counts at random.

use futures_util::future::join_all;
use tertulia_test_support::becomes;
use tertulia_wire::poll::{CLOSING, PollState, is_vote};

use super::*;

impl Room<'_> {
    /// Returns the message's path.
    async fn post(&self, mut message: Value) -> String {
        message["temp_id"] = "first".into();
        let id = self.app.ok("POST", &self.at("messages"), message).await["message"]["id"].take();
        self.at(&format!("messages/{}", id.as_str().unwrap()))
    }

    async fn pin(&self, path: &str) {
        let pin = json!({ "change": { "pin": path.rsplit('/').next() } });
        assert_eq!(self.app.code("PATCH", &self.at("settings"), pin).await, "ok");
    }

    async fn react_as(&self, user: &str, message: &str, emoji: &str) -> String {
        self.app.code("POST", &format!("{message}/reactions?as_user={user}"), json!({ "emoji": emoji })).await
    }

    async fn events(&self) -> Vec<Event> {
        let mut events: Vec<Event> = Vec::new();
        loop {
            let after = events.last().map_or(0, |it| it.seq.get());
            let mut page = self.app.get(&self.at(&format!("messages?after_seq={after}&limit=200"))).await;
            events.extend(serde_json::from_value::<Vec<Event>>(page["events"].take()).unwrap());
            if page["has_more"] != true {
                return events;
            }
        }
    }

    async fn result(&self) -> PollResult {
        result_in(&self.events().await)
    }
}

/// The count of each vote, and the state.
type PollResult = (Vec<(String, u32)>, PollState);

/// Of the first poll.
fn result_in(events: &[Event]) -> PollResult {
    let poll = events.iter().find(|it| it.custom.is_some()).expect("a poll");
    let votes = poll.reactions.iter().filter(|it| is_vote(&it.emoji));
    (votes.map(|it| (it.emoji.clone(), it.count)).collect(), poll.poll.expect("a result"))
}

fn poll() -> Value {
    json!({ "content": "Who wins?\n1. Home\n2. Away", "custom": { "type": "tertulia.poll" } })
}

#[tokio::test]
async fn a_late_viewer_gets_the_pinned_poll_and_then_totals_in_place_of_votes() {
    let cluster = &small().set("limits.enabled", false).start().await;
    let room = Room::public(cluster).await;
    let poll = room.post(poll()).await;
    room.pin(&poll).await;
    let ana = Caller::user(cluster, "ana").await;
    assert_eq!(ana.code("POST", &format!("{poll}/reactions"), json!({ "emoji": "2. Away" })).await, "ok");
    for number in 0..55 {
        room.write(&number.to_string()).await;
    }

    let (mut anas, mut visitors) =
        (room.connect(1, &ana.token).await, room.connect(2, &room.visitor_token().await).await);
    for viewer in [&mut anas, &mut visitors] {
        viewer.call(about("room:watch", room.id, json!({ "totals": true }))).await.unwrap();
        viewer.until(|it| !it.pages.is_empty()).await;
        let pinned = &viewer.pages[0].pinned.as_ref().expect("the pins").events[0];
        assert_eq!((pinned.poll, pinned.reactions[0].count), (Some(PollState::new(1, false, false)), 1));
    }
    anas.until(|it| it.updates.iter().flat_map(|it| &it.own_votes).any(|it| it.emoji == "2. Away")).await;

    assert_eq!(room.set(json!({ "audience_rate": 1, "reactions": "listed" })).await, "ok");
    let voters =
        join_all((0..20).map(|number| async move { Caller::user(cluster, &format!("fan{number}")).await })).await;
    let path = format!("{poll}/reactions");
    let votes = join_all(voters.iter().map(|it| it.code("POST", &path, json!({ "emoji": "1. Home" })))).await;
    assert_eq!(votes, ["ok"; 20], "neither the room's rate nor its list holds for votes");
    loop {
        let Push::RoomUpdate(update) = visitors.socket.push().await else { continue };
        assert!(update.events.iter().all(|it| it.emoji.is_none()) && update.totals.len() <= 1);
        if update.totals.first().is_some_and(|it| (it.count, it.poll.voters) == (20, 21)) {
            break;
        }
    }
    cluster.assert_no_errors();
}

#[tokio::test]
async fn a_deleted_message_with_many_reactions_shows_none_of_them_before_they_are_emptied() {
    let cluster = &small().routers(1).set("limits.enabled", false).set("retention.interval_ms", 500).start().await;
    let room = Room::public(cluster).await;
    let message = room.post(json!({ "content": "Goal" })).await;
    for number in 0..30 {
        let (user, emojis) = (format!("fan{number}"), Vec::from_iter((0..10).map(|it| format!("text {it}"))));
        assert_eq!(join_all(emojis.iter().map(|it| room.react_as(&user, &message, it))).await, ["ok"; 10]);
    }
    let (locker, sql) = (cluster.sql(1).await, cluster.sql(1).await);
    let left = async || sql.query("SELECT 1 FROM reaction", &[]).await.unwrap().len();
    // Whoever empties the rest takes this lock.
    locker.batch_execute("SELECT pg_advisory_lock(x'736561726368'::bigint)").await.unwrap();
    assert_eq!(room.app.code("DELETE", &message, Value::Null).await, "ok");

    assert!(left().await > 0);
    assert!(room.events().await.iter().all(|it| it.emoji.is_none() && it.reactions.is_empty()));
    assert!(!cluster.ctl_ok(&["export"]).contains("text 1"));
    cluster.ctl_ok(&["verify"]);
    drop(locker);
    becomes("the reactions to be emptied", 0, left).await;
    assert!(sql.query("SELECT 1 FROM event WHERE kind = 4 AND body <> ''", &[]).await.unwrap().is_empty());
    cluster.ctl_ok(&["verify"]);
}

#[tokio::test]
async fn a_store_restore_rolls_back_a_polls_votes_counts_and_closed_state() {
    let cluster = &small().routers(1).start().await;
    let room = Room::public(cluster).await;
    let poll = room.post(poll()).await;
    assert_eq!(room.react_as("ana", &poll, "1. Home").await, "ok");
    let copy = cluster.copy_stores().await;
    for user in ["ana", "bea"] {
        assert_eq!(room.react_as(user, &poll, "2. Away").await, "ok");
    }
    assert_eq!(room.app.code("POST", &format!("{poll}/reactions"), json!({ "emoji": CLOSING })).await, "ok");
    assert_eq!(room.result().await, (vec![("2. Away".into(), 2)], PollState::new(2, true, false)));

    cluster.put_stores_back(copy).await;
    let restored = (vec![("1. Home".into(), 1)], PollState::new(1, false, false));
    becomes("the result of the copy", restored, async || room.result().await).await;
    assert_eq!(room.react_as("bea", &poll, "1. Home").await, "ok");
    let page = room.watch(1, &room.visitor_token().await).await.pages.remove(0);
    assert_eq!(result_in(&page.events), (vec![("1. Home".into(), 2)], PollState::new(2, false, false)));
    cluster.ctl_ok(&["verify"]);
}

#[tokio::test]
async fn an_encrypted_poll_enforces_the_same_voting_and_closing_rules_as_a_plain_one() {
    let cluster = &small().routers(1).start().await;
    let (ana, bea) = (Caller::user(cluster, "ana").await, Caller::user(cluster, "bea").await);
    let messages = format!(
        "{}/messages",
        ana.group("Club", &["bea"], json!({ "reactions": "emoji", "encryption_on": true })).await
    );
    let poll = json!({
        "temp_id": "poll", "custom": { "type": "tertulia.poll", "options": 2 },
        "ciphertext": "AAAA", "nonce": "AAAA", "tag": "AAAA", "key_version": "1", "algorithm": "test",
    });
    let path =
        format!("{messages}/{}/reactions", ana.ok("POST", &messages, poll).await["message"]["id"].as_str().unwrap());
    let mut accepted = Vec::new();
    for (user, emoji) in
        [(&bea, "1."), (&bea, "2."), (&ana, "2."), (&bea, "3."), (&bea, CLOSING), (&ana, CLOSING), (&bea, "1.")]
    {
        accepted.push(user.code("POST", &path, json!({ "emoji": emoji })).await == "ok");
    }
    assert_eq!(accepted, [true, true, true, false, false, true, false]);
    let events: Vec<Event> = serde_json::from_value(bea.get(&messages).await["events"].take()).unwrap();
    assert_eq!(result_in(&events), (vec![("2.".into(), 2)], PollState::new(2, true, false)));
}

#[tokio::test]
async fn verify_finds_a_wrong_count() {
    let cluster = &small().routers(1).start().await;
    let room = Room::public(cluster).await;
    let poll = room.post(poll()).await;
    assert_eq!(room.react_as("ana", &poll, "1. Home").await, "ok");
    assert_eq!(room.app.code("POST", &room.at("bans"), json!({ "user_ids": ["eve"] })).await, "ok");

    let sql = cluster.sql(1).await;
    for (table, change, found) in [
        ("event", "reply_count = reply_count {} 1", "1 replies are counted"),
        ("event", "voter_count = voter_count {} 1", "2 voters are counted"),
        ("event", "reaction_counts[1] = reaction_counts[1] {} 1", "are counted as '{2}'"),
        ("conversation", "ban_count = ban_count {} 1", "2 bans are counted"),
    ] {
        let only = if table == "event" { "WHERE reply_count IS NOT NULL" } else { "" };
        let update = |sign| format!("UPDATE {table} SET {} {only}", change.replace("{}", sign));
        sql.batch_execute(&update("+")).await.unwrap();
        let output = cluster.ctl(&["verify"]);
        assert!(!output.status.success() && String::from_utf8_lossy(&output.stdout).contains(found), "{output:?}");
        sql.batch_execute(&update("-")).await.unwrap();
    }
    cluster.ctl_ok(&["verify"]);
}

#[tokio::test]
async fn a_ban_keeps_the_id_of_a_user_who_has_never_signed_in() {
    let cluster = &small().routers(1).start().await;
    let room = Room::public(cluster).await;
    assert_eq!(room.app.code("POST", &room.at("bans"), json!({ "user_ids": ["eve"] })).await, "ok");
    cluster.restart(Member::Router(1)).await;
    assert_eq!(each(&room.app.get(&room.at("bans")).await["bans"], "user_id"), ["eve"]);
}

#[tokio::test]
async fn a_follower_who_leaves_stops_following() {
    let cluster = &small().routers(1).start().await;
    let room = Room::public(cluster).await;
    let ana = Caller::user(cluster, "ana").await;
    room.add_followers(&["ana"]).await;
    assert_eq!(ana.code("POST", &room.at("leave"), json!({})).await, "no_change");
    assert!(room.followers().await.is_empty());
    assert_eq!(ana.code("POST", &room.at("leave"), json!({})).await, "not_found");
}
