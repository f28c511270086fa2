//! Members from outside a conversation's team.

use std::assert_matches;

use super::*;

async fn roles(app: &Caller<'_>, group: &str) -> Vec<String> {
    let members = app.get(&format!("{group}/members")).await["members"].take();
    let role = |it: &Value| format!("{} {}", it["user_id"].as_str().unwrap(), it["role"].as_str().unwrap());
    let mut all = Vec::from_iter(members.as_array().unwrap().iter().map(role));
    all.sort();
    all
}

#[tokio::test]
async fn a_guest_never_inherits_a_group_and_only_the_back_end_promotes_one() {
    for fanout_limit in [100, 2] {
        let builder = Cluster::builder().set(TEAMS, "from_token").set("node.fanout_limit", fanout_limit);
        let cluster = &start(builder).await;
        let (app, [ana, abe, _]) = (Caller::app(cluster), people(cluster).await);
        let group = ana.group("job", &[], json!({})).await;
        // More than the owner looks up at first. They have never signed in.
        let guests = Vec::from_iter((0..9).map(|number| format!("guest{number}")).chain(["ada".to_owned()]));
        app.ok("PATCH", "/users/gone", json!({ "team": "a", "disabled": true })).await;
        for users in [json!(guests), json!(["gone"]), json!(["abe"])] {
            assert_eq!(app.code("POST", &format!("{group}/members"), json!({ "user_ids": users })).await, "ok");
        }
        let (ada, admin) = (format!("{group}/members/ada"), json!({ "role": "admin" }));
        assert_eq!(ana.code("PATCH", &ada, admin.clone()).await, "forbidden");
        assert_eq!(app.code("PATCH", &ada, admin).await, "ok");

        assert_eq!(ana.code("POST", &format!("{group}/leave"), json!({})).await, "ok");
        assert_eq!(roles(&app, &group).await[..3], ["abe owner", "ada admin", "gone member"]);
        let (mut socket, id) = (hello(&abe).await.0, group.replace("/conversations/", ""));
        let leave = command("conversation:leave", &json!({ "conversation_id": id, "temp_id": "bye" }));
        assert_matches!(socket.call(leave).await, Reply::Ack(_));
        assert!(roles(&app, &group).await.iter().all(|it| !it.ends_with("owner")));
        assert_eq!(app.get(&group).await["settings"]["app_owned"], true);
        cluster.assert_no_errors();
    }
}

#[tokio::test]
async fn profiles_mark_outsiders_bots_and_disabled_accounts() {
    let cluster = &start(Cluster::builder().set(TEAMS, "from_token")).await;
    let (app, [ana, ..]) = (Caller::app(cluster), people(cluster).await);
    app.group("job", &["ana", "abe", "ada", "bot"], json!({ "team": "a" })).await;
    app.ok("PATCH", "/users/bot", json!({ "bot": true })).await;
    app.ok("PATCH", "/users/abe", json!({ "disabled": true })).await;
    for (user, expected) in [("ada", "external"), ("bot", "external bot"), ("abe", "disabled"), ("ana", "")] {
        let profile = ana.get(&format!("/users/{user}")).await;
        let marks = Vec::from_iter(["external", "bot", "disabled"].into_iter().filter(|mark| profile[mark] == true));
        assert_eq!(marks.join(" "), expected, "{user}");
    }
}

#[tokio::test]
async fn naming_a_shared_conversation_in_a_profile_look_up_works_only_for_its_members() {
    let cluster = &start(Cluster::builder().set(TEAMS, "from_token")).await;
    let (app, [ana, abe, _]) = (Caller::app(cluster), people(cluster).await);
    let job = app.group("job", &["ana", "ada"], json!({ "team": "a" })).await.replace("/conversations/", "");
    let file = cluster.folder().join("newer.jsonl");
    let newer = |id| json!({ "type": "conversation", "id": id, "kind": "group", "name": "newer", "team": "a", "members": ["ana"], "at": now_ms() });
    std::fs::write(&file, (0..1001).map(|id| newer(id).to_string() + "\n").collect::<String>()).unwrap();
    cluster.ctl_ok(&["import", file.to_str().unwrap()]);
    let finds = async |user: &Caller<'_>, named: &[&str]| {
        let look_up = command("profile:sync", &json!({ "users": [{ "user_id": "ada" }], "conversation_ids": named }));
        matches!(hello(user).await.0.call(look_up).await, Reply::ProfileChanges(it) if it.missing.is_empty())
    };
    eventually("the job to be too old", async || (!finds(&ana, &[]).await).then_some(())).await;
    assert_eq!([finds(&ana, &[&job]).await, finds(&abe, &[&job]).await], [true, false]);
}

#[tokio::test]
async fn the_back_end_clears_a_group_from_a_former_members_devices() {
    let cluster = &start(Cluster::builder().set(TEAMS, "from_token")).await;
    let (app, [ana, _, ada]) = (Caller::app(cluster), people(cluster).await);
    let group = app.group("job", &["ana", "ada"], json!({ "team": "a" })).await;
    assert_eq!(ana.write(&group, "the gate's code").await, "ok");
    let (mut phone, clear) = (hello(&ada).await.0, format!("{group}/members/ada/clear"));
    assert_eq!(app.ask("POST", &clear, Value::Null).await.0, 403);
    assert_eq!(app.code("DELETE", &format!("{group}/members/ada"), Value::Null).await, "ok");
    app.ok("POST", &clear, Value::Null).await;
    let kept = loop {
        if let Push::Kept(it) = phone.push().await {
            break it.kept;
        }
    };
    assert_eq!([kept.cleared_seq.get(), kept.hidden_seq.get()], [3, 3]);
}
