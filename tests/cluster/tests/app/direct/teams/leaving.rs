//! A team that is erased and returns, and a person who is in two teams.

use super::*;

#[tokio::test]
async fn an_erased_team_leaves_no_evidence_and_can_create_its_groups_again() {
    let cluster = &start(Cluster::builder().set(TEAMS, "from_token")).await;
    let (app, [_, _, guest]) = (Caller::app(cluster), people(cluster).await);
    let general = json!({ "temp_id": "general", "name": "General", "user_ids": ["ana"], "settings": { "team": "a" } });
    let create = async || path_of(&app.ok("POST", "/conversations", general.clone()).await["message"]);
    let group = create().await;
    assert_eq!(app.code("POST", &format!("{group}/members"), json!({ "user_ids": ["ada"] })).await, "ok");
    let sent = app.ok("POST", &format!("{group}/messages"), json!({ "temp_id": "m", "content": "Q3 prices" })).await;
    let (conversation, message) = (&sent["message"]["conversation_id"], &sent["message"]["id"]);
    let report = json!({ "temp_id": "r", "conversation_id": conversation, "message_id": message, "reason": "spam" });
    let filed = guest.ok("POST", "/report/create", report).await;
    let report = format!("/reports/{}", filed["report_id"].as_str().unwrap());

    app.ok("DELETE", &group, Value::Null).await;
    assert_eq!(create().await, group, "a late retry");
    assert!(app.get(&report).await.to_string().contains("Q3 prices"));
    app.ok("PUT", "/teams/a", json!({ "admits_new_users": false })).await;
    cluster.ctl_ok(&["user", "erase", "ana", "--yes"]);
    assert!(!app.get(&report).await.to_string().contains("Q3 prices"));

    app.ok("PUT", "/teams/a", json!({ "admits_new_users": true })).await;
    app.ok("PATCH", "/users/ana", json!({ "disabled": false })).await;
    let second = create().await;
    assert!(second != group && create().await == second);
    assert_eq!(app.write(&second, "welcome back").await, "ok");
    cluster.assert_no_errors();
}

#[tokio::test]
async fn one_phone_is_registered_for_a_person_in_all_their_teams_until_it_signs_out_or_changes_hands() {
    let issuer =
        [("public_key_file", "pki/jwt.pub.pem"), ("issuer", "sso"), ("team_claim", "org"), ("user_per_team", "true")];
    let builder = Cluster::builder().set(TEAMS, "from_token");
    let builder = issuer.iter().fold(builder, |it, (key, value)| it.set(&format!("auth.issuers.sso.{key}"), *value));
    let (cluster, mut accounts) = (&start(builder).await, Vec::new());
    for (sub, org) in [("ana", "a"), ("ana", "b"), ("bea", "c")] {
        let login = cluster.login_with_claims(sub, json!({ "iss": "sso", "sub": sub, "org": org })).await;
        accounts.push(Caller { cluster, token: login.token, root: "/v1" });
    }
    let register = async |number: usize| {
        let device = json!({ "token": "phone", "platform": "android", "app_version": "1" });
        accounts[number].ok("POST", "/devices/register", device).await["device_id"].as_str().unwrap().to_owned()
    };
    let registered = async || {
        let mut counts = Vec::new();
        for account in &accounts {
            counts.push(account.get("/devices").await["devices"].as_array().unwrap().len());
        }
        counts
    };
    register(0).await;
    let device = register(1).await;
    assert_eq!(registered().await, [1, 1, 0]);
    accounts[1].ok("DELETE", &format!("/devices/{device}"), Value::Null).await;
    assert_eq!(registered().await, [0, 0, 0]);
    for number in 0..3 {
        register(number).await;
    }
    assert_eq!(registered().await, [0, 0, 1]);
    cluster.assert_no_errors();
}
