//! The audit log: what goes into it, that it outlives its owner and a move, and that tampering shows.

use std::{fs, process::Output, time::Instant};

use serde_json::{Value, json};
use tertulia_shard_map::UserId;
use tertulia_test_support::{Cluster, Member, eventually, http};

use crate::{
    fixtures::answers::claim,
    messaging::cache::{API_KEY, API_KEY_HASH},
};

const ROUTER: Member = Member::Router(1);
const TOKEN: &str = "the-token-of-the-console";

fn printed(output: &Output) -> String {
    format!("{}{}", String::from_utf8_lossy(&output.stdout), String::from_utf8_lossy(&output.stderr))
}

fn ctl(cluster: &Cluster, arguments: &[&str]) -> String {
    let output = cluster.ctl(arguments);
    assert!(output.status.success(), "{arguments:?}: {}", printed(&output));
    printed(&output)
}

fn refused(cluster: &Cluster, arguments: &[&str]) -> String {
    let output = cluster.ctl(arguments);
    assert_eq!(output.status.code(), Some(1), "{arguments:?}: {}", printed(&output));
    printed(&output)
}

/// Waits until so many entries match.
async fn entries(cluster: &Cluster, count: usize, filter: &[&str]) -> Vec<Value> {
    let found = eventually(&format!("{count} entries of {filter:?}"), async || {
        let lines = ctl(cluster, &[&["audit", "list", "--json"], filter].concat());
        let found: Vec<Value> = lines.lines().map(|line| serde_json::from_str(line).expect("an entry")).collect();
        (found.len() >= count).then_some(found)
    })
    .await;
    assert_eq!(found.len(), count, "{found:?}");
    found
}

fn fields<const N: usize>(entry: &Value, names: [&str; N]) -> Value {
    names.iter().map(|name| entry[name].clone()).collect()
}

/// The node and the store of the log.
fn place_of_the_log(cluster: &Cluster) -> (u32, u32) {
    let map: Value = serde_json::from_str(&ctl(cluster, &["map", "--json"])).expect("a map");
    let number = |name: &str| map["slots"][0][name].as_u64().expect("a number") as u32;
    (number("owner"), number("store"))
}

#[tokio::test]
async fn the_audit_log_records_keys_and_operators_survives_failover_and_detects_tampering() {
    let cluster = Cluster::builder()
        .long_timeouts()
        .long_timeouts_for_moves()
        .routers(1)
        .stores(2)
        .set("node.operator_token", TOKEN)
        .start()
        .await;
    let made = ctl(&cluster, &["api-key", "notices", "--scope", "messages:write", "--scope", "audit:read"]);
    let (key, line) = (made.lines().next().unwrap(), made.lines().last().unwrap());
    let config = fs::read_to_string(cluster.config_path()).unwrap();
    fs::write(cluster.config_path(), format!("{config}\n[auth.api_keys]\n{line}\n")).unwrap();
    cluster.restart(ROUTER).await;

    let headers = [("Authorization", &*format!("Bearer {key}")), ("Tertulia-Reason", "caf%C3%A9%0A7")];
    let (path, message) =
        ("/v1/app/users/ana@example.org/messages?as_user=bea", r#"{"temp_id": "1", "content": "private"}"#);
    let sent = http::with_headers(cluster.address(ROUTER), &headers, "POST", path, Some(message)).await.unwrap();
    assert_eq!(sent.status, 201, "{}", sent.body);
    cluster.ask_as(key, ROUTER, "GET", "/v1/app/users/ana@example.org", None).await.unwrap();
    cluster.ask_as("no-key", ROUTER, "GET", "/v1/app/users/ana@example.org", None).await.unwrap();
    let of_ana = entries(&cluster, 2, &["--user", "ana@example.org"]).await;
    let bea = UserId::of_text("bea").unwrap().to_string();
    assert_eq!(
        fields(&of_ana[0], ["via", "actor", "from", "on_behalf_of", "action", "reason", "outcome"]),
        json!([
            "router-1",
            "api_key:notices",
            "127.0.0.1",
            bea,
            "POST /v1/app/users/{user_id}/messages",
            "café 7",
            "ok"
        ])
    );
    assert_eq!(of_ana[1]["outcome"], "denied");
    let table = ctl(&cluster, &["audit", "list", "--user", "bea", "--since", "1h"]);
    assert!(table.contains("user=ana@example.org  as=bea") && table.lines().count() == 1, "{table}");
    assert_eq!(ctl(&cluster, &["audit", "list", "--until", "1h"]), "");
    let page = cluster.ask_as(key, ROUTER, "GET", "/v1/app/audit?actor=api_key&limit=1", None).await.unwrap().json();
    assert_eq!(fields(&page["entries"][0], ["user_id", "outcome"]), json!(["ana@example.org", "denied"]));
    assert_eq!(page["next_before_seq"], of_ana[1]["seq"]);

    let change = Some(r#"{"change": "weight", "node": 1, "weight": 1.1}"#);
    cluster.ask_as(TOKEN, Member::Node(2), "POST", "/console/changes", change).await.unwrap();
    let of_console = entries(&cluster, 2, &["--actor", "console"]).await;
    assert_eq!(fields(&of_console[1], ["from", "detail", "outcome"]), json!(["127.0.0.1", "node=1 weight=1.1", "ok"]));

    let store = (3 - place_of_the_log(&cluster).1).to_string();
    ctl(&cluster, &["move", "0", "--to", &store, "--reason", "a full disk"]);
    let moved = entries(&cluster, 2, &["--actor", "operator", "--action", "move"]).await;
    assert_eq!(moved.iter().map(|it| &it["outcome"]).collect::<Vec<_>>(), ["begun", "ok"]);
    assert_eq!(moved[1]["reason"], "a full disk");

    let (owner, store) = place_of_the_log(&cluster);
    cluster.kill(Member::Node(owner));
    cluster.ask_as(key, ROUTER, "GET", "/v1/app/users/after-the-kill", None).await.unwrap();
    cluster.start(Member::Node(owner));
    entries(&cluster, 1, &["--user", "after-the-kill"]).await;

    let verified = ctl(&cluster, &["audit", "verify"]);
    let head = verified.split_once("head ").expect("a head").1.trim();
    let (exported, file) = (ctl(&cluster, &["audit", "export"]), cluster.folder().join("audit.jsonl"));
    assert!(!exported.contains("private") && !exported.contains("ana@"), "{exported}");
    fs::write(&file, format!("\u{feff}{}", exported.replace('\n', "\r\n"))).unwrap();
    ctl(&cluster, &["audit", "verify", file.to_str().unwrap(), "--expect", head]);

    refused(&cluster, &["audit", "trim", "--before", "1000"]);
    ctl(&cluster, &["audit", "trim", "--before", "3"]);
    assert!(ctl(&cluster, &["audit", "verify", "--expect", head]).starts_with("entries 3 to "));
    let sql = cluster.sql(store).await;
    let compared_again = "SELECT a.hash = s.hash FROM all_units('{0}') a, \
        some_units(ARRAY[a.parent], '{0}', ARRAY[a.key], ARRAY[a.block]) s WHERE a.parent = 'audit'";
    assert!(sql.query_one(compared_again, &[]).await.unwrap().get::<_, bool>(0), "as by a move under load");
    sql.batch_execute("DELETE FROM audit WHERE seq = 3").await.unwrap();
    assert!(refused(&cluster, &["audit", "verify"]).contains("the entries before 4 are missing"));
    sql.batch_execute("UPDATE audit SET line = replace(line, 'a full disk', 'no reason')").await.unwrap();
    let changed = format!("entry {} or the one after it was changed", moved[0]["seq"]);
    assert!(refused(&cluster, &["audit", "verify"]).contains(&changed));
    cluster.assert_no_errors();
}

#[tokio::test]
async fn streamed_deltas_from_a_back_end_neither_flood_the_audit_log_nor_use_up_its_address_limit() {
    const ROUNDS: usize = 20;
    let builder = Cluster::builder().nodes(1).routers(1).stores(1).slots(2).long_timeouts();
    let builder = builder.set("auth.api_keys.test", API_KEY_HASH).set("router.trusted_proxies", "127.0.0.1");
    let builder = builder.set("limits.enabled", true).set("limits.window_ms", 600_000);
    let cluster = builder.set("limits.requests_per_address", 2).start().await;
    let ask = async |key: &str, method: &str, path: &str, body: Value| {
        let headers = [("Authorization", &*format!("Bearer {key}")), ("X-Forwarded-For", "192.0.2.7")];
        let path = format!("/v1/app/conversations{path}");
        http::with_headers(cluster.address(ROUTER), &headers, method, &path, Some(&body.to_string())).await.unwrap()
    };
    let create = async |name: &str, settings: Value| {
        ask(API_KEY, "POST", "", json!({ "temp_id": name, "name": name, "user_ids": ["ana"], "settings": settings }))
            .await
    };
    let open = create("open", json!({})).await.success()["message"].take();
    let encrypted = create("encrypted", json!({ "encrypted": true })).await.success()["message"].take();
    assert_eq!(create("third", json!({})).await.status, 429);

    let path = |group: &Value, route: &str| format!("/{}/{route}", group["conversation_id"].as_str().unwrap());
    let delta = |offset: usize| json!({ "temp_id": "t", "offset": offset, "text": "x" });
    let started = Instant::now();
    for round in 0..ROUNDS {
        for (method, route, body, status) in [
            ("POST", "streams", delta(round), 204),
            ("POST", "streams", delta(1000), 409),
            ("POST", "answers", claim(&open["id"], "x"), 200),
            ("POST", "signals", json!({ "name": "ring" }), 204),
            ("PUT", "typing", json!({ "typing": true }), 204),
        ] {
            assert_eq!(ask(API_KEY, method, &path(&open, route), body).await.status, status, "{route}");
        }
    }
    let minutes = 1 + started.elapsed().as_secs() as usize / 60;
    assert_eq!(ask("unknown", "POST", &path(&open, "streams"), delta(0)).await.status, 429);
    for _ in 0..3 {
        assert_eq!(ask(API_KEY, "POST", &path(&encrypted, "streams?as_user=ana"), delta(0)).await.status, 403);
    }

    let log = eventually("the denied requests", async || {
        Some(ctl(&cluster, &["audit", "export"])).filter(|log| log.matches(r#""denied""#).count() == 3)
    })
    .await;
    let printed = cluster.log(ROUTER);
    let printed = Vec::from_iter(printed.lines().filter(|line| line.contains("an API key was used"))).join("\n");
    for text in [log, printed] {
        for route in ["/streams", "/answers", "/signals", "/typing"] {
            let count = text.lines().filter(|line| line.contains(route) && !line.contains("denied")).count();
            assert!((1..=minutes).contains(&count), "{route}: {text}");
        }
    }
}
