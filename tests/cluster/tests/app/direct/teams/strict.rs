//! The server never guesses a conversation's team.

use super::*;

async fn team_of_direct(app: &Caller<'_>, users: &str, settings: Value) -> Result<Value, u16> {
    let (status, mut opened) = app.ask("PUT", &format!("/direct/{users}"), json!({ "settings": settings })).await;
    if status == 200 { Ok(opened["settings"]["team"].take()) } else { Err(status) }
}

#[tokio::test]
async fn the_back_end_must_name_the_team_when_it_is_ambiguous() {
    let cluster = &start(Cluster::builder().set(TEAMS, "from_token")).await;
    let (app, [ana, ..]) = (Caller::app(cluster), people(cluster).await);
    for (settings, expected) in [
        (json!({}), "forbidden"),
        (json!({ "team": "a " }), "forbidden"),
        (json!({ "team": "a", "teamless": true }), "forbidden"),
        (json!({ "team": "a" }), "ok"),
        (json!({ "teamless": true }), "ok"),
    ] {
        let group = json!({ "name": "general", "user_ids": ["ana"], "settings": settings });
        assert_eq!(app.code("POST", "/conversations", group).await, expected, "{settings}");
    }
    let listed = app.get("/directory/conversations").await["conversations"].take();
    assert_eq!(listed.as_array().unwrap().iter().filter(|it| it["teamless"] == true).count(), 1);
    assert_eq!(team_of_direct(&app, "ana/ada", json!({})).await, Err(403));
    assert_eq!(app.code("POST", "/users/ada/messages?as_user=ana", json!({ "content": "hi" })).await, "forbidden");
    assert_eq!(team_of_direct(&app, "ada/ana", json!({ "team": "a" })).await, Ok("a".into()));
    assert_eq!(team_of_direct(&app, "bot/ada", json!({})).await, Ok("b".into()));
    assert_eq!(ana.write("/users/abe", "hi").await, "ok");

    let file = cluster.folder().join("general.jsonl");
    let group = json!({ "type": "conversation", "id": "general", "kind": "group", "name": "imported", "members": ["ada"], "at": now_ms() });
    std::fs::write(&file, group.to_string()).unwrap();
    assert_eq!(cluster.ctl(&["import", file.to_str().unwrap()]).status.code(), Some(3));
    cluster.ctl_ok(&["import", "--team", "b", file.to_str().unwrap()]);
    assert_eq!(each(&app.get("/directory/conversations?team=b").await["conversations"], "name"), ["imported"]);
    assert!(!String::from_utf8_lossy(&cluster.ctl(&["doctor"]).stdout).contains("team"));
    cluster.assert_no_errors();
}

#[tokio::test]
async fn a_room_for_all_users_is_read_only_unless_it_spans_teams() {
    let cluster = &start(Cluster::builder().set(TEAMS, "from_token")).await;
    let (app, [ana, ..]) = (Caller::app(cluster), people(cluster).await);
    let settings = json!({ "teamless": true, "app_owned": true, "history": "all", "audience": "users" });
    let room = app.group("news", &[], settings).await;
    let set = async |settings: Value| {
        app.code("PATCH", &format!("{room}/settings"), json!({ "change": { "settings": settings } })).await
    };
    assert_eq!(set(json!({ "audience_may": "write" })).await, "forbidden");
    assert_eq!(ana.write(&room, "hi").await, "forbidden");
    assert_eq!(set(json!({ "audience_may": "write", "spans_teams": true })).await, "ok");
    assert_eq!(ana.write(&room, "hi").await, "ok");
}

#[tokio::test]
async fn a_group_from_before_teams_takes_no_members_and_doctor_counts_it_until_it_has_a_team() {
    let cluster = &start(Cluster::builder()).await;
    let app = Caller::app(cluster);
    let group = app.group("general", &[], json!({ "app_owned": true, "custom": { "team": "a" } })).await;
    let add = async |user: &str| app.code("POST", &format!("{group}/members"), json!({ "user_ids": [user] })).await;
    assert_eq!(add("ana").await, "ok");
    for member in [Member::Router(1), Member::Node(1)] {
        cluster.terminate(member).await;
        cluster.start_with(member, &[(TEAMS, "from_token")]);
    }
    cluster.wait_ready(Member::Router(1)).await;
    let [ana, ..] = people(cluster).await;
    assert_eq!(add("abe").await, "forbidden");
    let findings = || String::from_utf8_lossy(&cluster.ctl(&["doctor"]).stdout).into_owned();
    let (before, id) = (findings(), group.replace("/conversations/", ""));
    assert!(before.contains(&format!(": 1, such as {id}")), "{before}");

    // Giving it a team moves nothing in the list.
    let row = async |last_seq: u64| {
        eventually("the group's row", async || {
            let rows = ana.get("/conversations").await["conversations"].take();
            rows.as_array()?.iter().find(|it| it["conversation_id"] == id && it["last_seq"] == last_seq).cloned()
        })
        .await
    };
    let old = row(2).await;
    ana.ok("PATCH", &format!("{group}/kept"), json!({ "change": { "hidden_seq": 2 } })).await;
    let team = json!({ "change": { "settings": { "team": "a" } } });
    assert_eq!(app.code("PATCH", &format!("{group}/settings"), team).await, "ok");
    let new = row(3).await;
    assert_eq!((&new["last_at_ms"], &new["kept"]["hidden_seq"]), (&old["last_at_ms"], &json!(3)));
    assert!(!findings().contains("without a team"));
    let again = json!({ "temp_id": "general", "name": "general", "settings": { "app_owned": true, "team": "a" } });
    assert_eq!(app.ask("POST", "/conversations", again).await.1["code"], "conflict");
}
