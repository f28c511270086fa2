//! Teams: `docs/build/teams.md`. `tests/model` checks that nothing crosses their edge.

mod guests;
mod leaving;
mod strict;

use std::assert_matches;

use serde_json::{Value, json};
use tertulia_shard_map::{derived_group_id, own_group_id};
use tertulia_test_support::{Builder, Client, Cluster, Member, Receiver, client, eventually};
use tertulia_wire::client::{Command, ErrorCode, Format, Push, RenewSession, Reply};

use super::{API_KEY_HASH, Caller, each, path_of};
use crate::fixtures::commands::{FAR_MS, command, now_ms, once, schedule, send};

const TEAMS: &str = "conversations.teams";

async fn start(builder: Builder) -> Cluster {
    let builder = builder.nodes(1).routers(1).stores(2).slots(4).long_timeouts().set("search.people", true);
    let cluster = builder.set("auth.api_keys.test", API_KEY_HASH).start().await;
    Caller::app(&cluster).ok("PATCH", "/users/bot", json!({ "name": "bot", "teamless": true })).await;
    cluster
}

fn with_token<'a>(cluster: &'a Cluster, id: &str, team: Option<&str>) -> Caller<'a> {
    Caller { cluster, token: cluster.login_in_team(id, team).token, root: "/v1" }
}

/// Ana and Abe of the team `a`, and Ada of `b`.
async fn people(cluster: &Cluster) -> [Caller<'_>; 3] {
    let all = [("ana", "a"), ("abe", "a"), ("ada", "b")].map(|(id, team)| with_token(cluster, id, Some(team)));
    for user in &all {
        user.get("/profile").await;
    }
    all
}

async fn hello(user: &Caller<'_>) -> (Client, Option<ErrorCode>) {
    let mut socket = Client::connect(&user.cluster.ws_url(1), Format::Json).await;
    let reply = socket.call(Command::Hello(client::hello(&user.token))).await;
    (socket, if let Reply::Error(error) = reply { Some(error.code) } else { None })
}

async fn browsed(user: &Caller<'_>) -> Vec<String> {
    let (mut groups, mut after) = (Vec::new(), Value::Null);
    loop {
        let page = user.ok("POST", "/group/browse", json!({ "after": after, "limit": 1 })).await;
        groups.extend(page["groups"].as_array().unwrap().clone());
        if page["has_more"] == false {
            return each(&groups.into(), "name");
        }
        after = page["groups"][0]["conversation_id"].clone();
    }
}

#[tokio::test]
async fn a_token_must_have_its_accounts_team() {
    let cluster = &start(Cluster::builder().set(TEAMS, "from_token")).await;
    let (app, [ana, ..]) = (Caller::app(cluster), people(cluster).await);
    app.ok("PUT", "/teams/a", json!({ "admits_new_users": false })).await;
    for (id, team, status) in [
        ("ana", Some("a"), 200),
        ("ana", Some("b"), 401),
        ("ana", None, 401),
        ("new", None, 401),
        ("new", Some("a"), 403),
        ("bot", None, 200),
        ("bot", Some("b"), 401),
        ("bea", Some(" b"), 401),
        ("bea", Some("b"), 200),
    ] {
        let user = with_token(cluster, id, team);
        assert_eq!(
            (hello(&user).await.1.is_none(), user.status("/profile").await),
            (status == 200, status),
            "{id} {team:?}"
        );
    }
    let renewal = Command::Renew(RenewSession { token: with_token(cluster, "ana", Some("b")).token });
    assert_matches!(hello(&ana).await.0.call(renewal).await, Reply::Error(it) if it.code == ErrorCode::Unauthorized);
    for change in [json!({ "team": "b", "name": "moved" }), json!({ "teamless": true })] {
        assert_eq!(app.ask("PATCH", "/users/ana", change).await.0, 403);
    }
    assert_eq!(app.ask("PATCH", "/users/amy", json!({ "team": "a " })).await.0, 422);
    assert_eq!(each(&app.get("/directory/users").await["users"], "user_id"), ["abe", "ada", "ana", "bea", "bot"]);
    assert_eq!(each(&app.get("/directory/users?team=a").await["users"], "name"), ["abe", "ana"]);
    cluster.assert_no_errors();
}

#[tokio::test]
async fn a_user_of_another_team_is_indistinguishable_from_an_unknown_user() {
    let cluster = &start(Cluster::builder().set(TEAMS, "from_token")).await;
    let (app, [ana, abe, ada]) = (Caller::app(cluster), people(cluster).await);
    let group = ana.group("ours", &["ada", "bot", "nobody"], json!({ "open": true })).await;
    assert_eq!(ana.get(&group).await["members"], 1);
    let answers = async |id: &str| {
        [
            ana.ask("GET", &format!("/users/{id}"), Value::Null).await,
            ana.ask("POST", &format!("/users/{id}/messages"), json!({ "temp_id": id, "content": "hi" })).await,
            ana.ask("POST", &format!("{group}/members"), json!({ "temp_id": id, "user_ids": [id] })).await,
        ]
        .map(|(status, body)| (status, body["detail"].clone()))
    };
    let of_nobody = answers("nobody").await;
    assert_eq!(of_nobody.each_ref().map(|it| it.0), [404, 404, 403]);
    assert_eq!([answers("ada").await, answers("bot").await], [of_nobody.clone(), of_nobody]);
    assert!(answers("abe").await.iter().all(|it| it.0 < 300));
    assert_eq!(each(&ana.ok("POST", "/search/people", json!({ "text": "a" })).await["users"], "name"), ["abe", "ana"]);

    let code = "an invitation's code";
    let invite = json!({ "change": { "invite": { "code": code, "expires_at_ms": FAR_MS } } });
    assert_eq!(ana.code("PATCH", &format!("{group}/settings"), invite).await, "ok");
    assert_eq!(ada.code("POST", &format!("{group}/join"), json!({ "code": code })).await, "not_found");

    // A guest writes and sees the members, but reaches them nowhere else.
    assert_eq!(app.code("POST", &format!("{group}/members"), json!({ "user_ids": ["ada"] })).await, "ok");
    assert_eq!(ada.write(&group, "hello").await, "ok");
    eventually("the guest's name", async || (abe.status("/users/ada").await == 200).then_some(())).await;
    assert_eq!(ada.write("/users/abe", "hello").await, "not_found");
    assert_eq!(ada.get(&ada.group("theirs", &["abe"], json!({})).await).await["members"], 1);
    cluster.assert_no_errors();
}

#[tokio::test]
async fn first_direct_messages_keep_their_order_and_scheduling_one_to_another_team_fails() {
    let cluster = &start(Cluster::builder().set(TEAMS, "from_token")).await;
    let [ana, ..] = people(cluster).await;
    Caller::app(cluster).ok("PATCH", "/users/amy", json!({ "team": "a" })).await;
    let (mut socket, mut ids) = (hello(&ana).await.0, Vec::new());
    let to = |id, temp_id: &str| client::message(cluster.login_in_team(id, None).user, temp_id, "hi");
    for seq in 1..=20 {
        ids.push((seq, socket.begin(&Command::Send(to("abe", &seq.to_string()))).await));
    }
    for (seq, id) in ids {
        assert!(matches!(socket.reply(id).await, Reply::Ack(it) if it.message.seq.get() == seq), "{seq}");
    }
    for id in ["ada", "amy"] {
        assert_eq!(socket.call(schedule(to(id, id), now_ms() + 500)).await, Reply::Ok);
    }
    assert_eq!(socket.new_message().await.temp_id, "amy");
    let failures = async || Some(each(&ana.get("/schedule").await["messages"], "failed")).filter(|it| !it.is_empty());
    assert_eq!(eventually("the failure", failures).await, ["not_found"]);
}

#[tokio::test]
async fn each_team_has_its_own_groups_in_lists_webhooks_and_the_feed() {
    let receiver = Receiver::start().await;
    let builder = Cluster::builder().workers(1).set(TEAMS, "from_token");
    let builder = builder.set("webhooks.url", receiver.url()).set("webhooks.secret", receiver.secret());
    let cluster = &start(builder.set("webhooks.events", "message.created,conversation.deleted,user.updated")).await;
    let (app, [ana, abe, ada]) = (Caller::app(cluster), people(cluster).await);
    let general =
        async |team| app.group("general", &[], json!({ "team": team, "open": true, "app_owned": true })).await;
    let (ours, theirs) = (general("a").await, general("b").await);
    assert!(ours != theirs && ours == general("a").await);
    abe.group("lunch", &[], json!({ "open": true })).await;
    abe.group("secret", &[], json!({})).await;
    ana.write("/users/abe", "hi").await;
    for _ in 0..2 {
        assert_eq!([browsed(&ana).await, browsed(&ada).await], [vec!["general", "lunch"], vec!["general"]]);
        assert_eq!(each(&app.get("/directory/conversations?team=a").await["conversations"], "team"), ["a"; 4]);
        assert_eq!(each(&app.get("/directory/users?team=b").await["users"], "name"), ["ada"]);
        // As after a move.
        for store in [1, 2] {
            cluster
                .sql(store)
                .await
                .batch_execute("TRUNCATE involvement_cursor, typed_conversation, team_user")
                .await
                .unwrap();
        }
    }
    assert_eq!(ana.code("POST", &format!("{ours}/join"), json!({})).await, "ok");
    let moving = json!({ "change": { "settings": { "team": "b" } } });
    assert_eq!(app.code("PATCH", &format!("{ours}/settings"), moving).await, "forbidden");

    app.ok("DELETE", &theirs, Value::Null).await;
    ada.ok("PATCH", "/profile", json!({ "name": "Ada" })).await;
    for (event, team) in [("message.created", "a"), ("conversation.deleted", "b"), ("user.updated", "b")] {
        assert_eq!(eventually(event, async || receiver.taken(event).pop_first()).await.1["team"], team);
    }
    let mut records = Vec::new();
    for part in 0..app.get("/feed?part=0").await["parts"].as_u64().unwrap() {
        let page = app.get(&format!("/feed?part={part}&types=message.created,conversation.deleted")).await;
        records.extend(page["records"].as_array().unwrap().clone());
    }
    assert_eq!(each(&records.into(), "team"), ["a", "b"]);
    cluster.ctl_ok(&["verify"]);
    cluster.assert_no_errors();
}

#[tokio::test]
async fn teams_can_be_enabled_on_a_cluster_that_already_has_users() {
    let cluster = &start(Cluster::builder()).await;
    let (app, [ana, abe, ada]) = (Caller::app(cluster), people(cluster).await);
    assert!(ana.get("/profile").await["team"].is_null(), "the claim is not read");
    assert_eq!(ana.ask("POST", "/group/browse", json!({})).await.0, 403);
    ana.write("/users/abe", "before").await;
    ana.group("old", &[], json!({ "open": true })).await;
    for user in ["ana", "abe"] {
        app.ok("PATCH", &format!("/users/{user}"), json!({ "team": "a" })).await;
    }
    for conversation in app.get("/directory/conversations").await["conversations"].as_array().unwrap() {
        let change = json!({ "change": { "settings": { "team": "a" } } });
        assert_eq!(app.code("PATCH", &format!("{}/settings", path_of(conversation)), change).await, "ok");
    }
    let forgotten = ana.group("forgotten", &[], json!({ "open": true })).await;
    for member in [Member::Router(1), Member::Node(1)] {
        cluster.terminate(member).await;
        cluster.start_with(member, &[(TEAMS, "from_back_end")]);
    }
    assert_eq!(abe.write("/users/ana", "after").await, "ok");
    assert_eq!(browsed(&abe).await, ["old"]);
    assert_eq!(abe.code("POST", &format!("{forgotten}/join"), json!({})).await, "not_found");
    assert_eq!(ada.status("/profile").await, 401);
    assert_eq!(app.write("/users/ada", "it would belong to no team").await, "forbidden");

    cluster.terminate(Member::Router(1)).await;
    cluster.start_with(Member::Router(1), &[("router.hold_ms", "1000")]);
    let look_up = async || cluster.ask_as(&ada.token, Member::Router(1), "GET", "/v1/users/ana", None).await;
    eventually("the node to refuse the router without the key", async || {
        assert_eq!(look_up().await.ok()?.status, 503);
        cluster.log(Member::Node(1)).contains("refusing sign-ins").then_some(())
    })
    .await;
    assert_eq!((look_up().await.unwrap().status, hello(&ada).await.1), (503, Some(ErrorCode::Unavailable)));

    cluster.terminate(Member::Node(1)).await;
    cluster.start(Member::Node(1));
    eventually("the node to refuse the missing key", async || (!cluster.is_running(Member::Node(1))).then_some(()))
        .await;
}

#[tokio::test]
async fn sends_pipelined_after_a_join_or_just_before_the_socket_closes_are_delivered() {
    let cluster = &start(Cluster::builder().set(TEAMS, "from_token")).await;
    let [ana, abe, _] = people(cluster).await;
    let group = abe.group("lunch", &[], json!({ "open": true })).await.replace("/conversations/", "").parse().unwrap();
    let (mut anas, mut abes) = (hello(&ana).await.0, hello(&abe).await.0);
    anas.begin(&once("conversation:join", group, json!({}))).await;
    anas.begin(&send(group, json!({ "content": "here" }))).await;
    for temp_id in ["1", "2"] {
        anas.begin(&command("dm:send", &json!({ "to": "abe", "temp_id": temp_id, "content": "bye" }))).await;
    }
    anas.close().await;
    for _ in 0..3 {
        while !matches!(abes.push().await, Push::New(_)) {}
    }
}

#[tokio::test]
async fn pseudonyms_and_blocks_do_not_reveal_another_teams_user_ids() {
    let cluster = &start(Cluster::builder().set(TEAMS, "from_token")).await;
    let [_, _, ada] = people(cluster).await;
    let stand_in = cluster.login_in_team("ana", None).user.pseudonym();
    let note = |temp_id| json!({ "temp_id": temp_id, "content": "x", "mentions": [stand_in] });
    let mut data = note("socket");
    data["to"] = "ada".into();
    let mut socket = hello(&ada).await.0;
    socket.send_frame(json!({ "id": 9, "type": "dm:send", "data": data }).to_string().into_bytes()).await;
    let notes = format!("{}/messages", path_of(&ada.ok("POST", "/users/ada/messages", note("rest")).await["message"]));
    let both = eventually("both notes", async || Some(ada.get(&notes).await).filter(|it| it["last_seq"] == 2)).await;
    ada.ok("PUT", &format!("/blocks/{stand_in}"), Value::Null).await;
    for id in ["ana", "nobody"] {
        ada.ok("DELETE", &format!("/blocks/{}", cluster.login_in_team(id, None).user.pseudonym()), Value::Null).await;
    }
    ada.ok("PUT", "/blocks/abe", Value::Null).await;
    cluster.ctl_ok(&["user", "merge", "abe", "--into", "ana", "--yes"]);
    let shown = json!([both, ada.get("/blocks").await]).to_string();
    assert!(shown.contains("\"abe\"") && !shown.contains("\"ana\""), "{shown}");
}

#[tokio::test]
async fn a_guessed_id_does_not_reveal_another_teams_group() {
    let cluster = &start(Cluster::builder().set(TEAMS, "from_token")).await;
    let [ana, _, ada] = people(cluster).await;
    assert_eq!(ana.group("rest", &[], json!({})).await, ana.group("rest", &[], json!({})).await);
    let create = command("conversation:create", &json!({ "temp_id": "socket", "name": "x" }));
    assert_matches!(hello(&ana).await.0.call(create).await, Reply::Ack(_));
    for temp_id in ["rest", "socket", "none"] {
        for (derive, status) in [derived_group_id, own_group_id].into_iter().zip([201, 422]) {
            let id = derive(cluster.login_in_team("ana", None).user, temp_id);
            let group = json!({ "conversation_id": id, "temp_id": temp_id, "name": "x" });
            assert_eq!(ada.ask("POST", "/conversations", group).await.0, status, "{temp_id}");
        }
    }
}

#[tokio::test]
async fn a_pseudonym_does_not_resolve_to_its_user_without_teams_either() {
    let cluster = &start(Cluster::builder()).await;
    let [.., ada] = people(cluster).await;
    let note =
        json!({ "temp_id": "t", "content": "x", "mentions": [cluster.login_in_team("ana", None).user.pseudonym()] });
    let notes = format!("{}/messages", path_of(&ada.ok("POST", "/users/ada/messages", note).await["message"]));
    assert!(!ada.get(&notes).await.to_string().contains("\"ana\""));
    for id in ["ana", "nobody"] {
        let pseudonym = cluster.login_in_team(id, None).user.pseudonym();
        assert_eq!(ada.write(&format!("/users/{pseudonym}"), "hi").await, "not_found", "{id}");
    }
}

#[tokio::test]
async fn an_erased_user_is_not_listed_after_an_export_and_import() {
    let start = || start(Cluster::builder().set(TEAMS, "from_token"));
    let (first, second) = tokio::join!(start(), start());
    people(&first).await;
    Caller::app(&first)
        .ok("PATCH", "/users/amy", json!({ "team": "a", "disabled": true, "shares_presence": false }))
        .await;
    first.ctl_ok(&["user", "erase", "ana", "--yes"]);
    let file = second.folder().join("all.jsonl");
    std::fs::write(&file, first.ctl_ok(&["export"])).unwrap();
    second.ctl_ok(&["import", file.to_str().unwrap()]);
    assert_eq!(each(&Caller::app(&second).get("/directory/users?team=a").await["users"], "user_id"), ["abe", "amy"]);
}

#[tokio::test]
async fn two_teams_can_import_groups_with_the_same_id() {
    let cluster = &start(Cluster::builder().set(TEAMS, "from_token")).await;
    let (file, at) = (cluster.folder().join("team.jsonl"), "2020-01-01T00:00:00Z");
    for team in ["a", "b"] {
        let group = json!({ "type": "conversation", "id": "general", "kind": "group", "name": team, "team": team, "members": [team], "at": at });
        std::fs::write(&file, format!("{}\n{group}\n", json!({ "type": "user", "id": team, "team": team }))).unwrap();
        cluster.ctl_ok(&["import", file.to_str().unwrap()]);
        let listed = Caller::app(cluster).get(&format!("/directory/conversations?team={team}")).await;
        assert_eq!(each(&listed["conversations"], "name"), [team]);
    }
}

#[tokio::test]
async fn only_the_first_direct_message_of_a_pair_needs_a_profile_look_up() {
    let cluster = &start(Cluster::builder().set(TEAMS, "from_token")).await;
    let [ana, ..] = people(cluster).await;
    assert_eq!(ana.write("/users/abe", "first").await, "ok");
    let calls = async || {
        let metrics = cluster.get(Member::Node(1), "/metrics").await.unwrap().body;
        [r#"kind="append""#, r#"kind="profiles""#].map(|kind| {
            let lines = metrics.lines().filter(|it| it.starts_with("tertulia_rpc_calls_total") && it.contains(kind));
            lines.map(|it| it.rsplit(' ').next().unwrap().parse::<u64>().unwrap()).sum::<u64>()
        })
    };
    let mut socket = hello(&ana).await.0;
    let [appends, profiles] = calls().await;
    for number in 0..20 {
        socket.send(cluster.login_in_team("abe", None).user, &format!("m{number}"), "hi").await;
    }
    eventually("one call for each", async || (calls().await == [appends + 20, profiles]).then_some(())).await;
}
