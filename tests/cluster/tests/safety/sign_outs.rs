//! Signing out holds on every router, without Redis, and through a take-over, a move and a restart of everything.

use std::{
    assert_matches,
    sync::{Arc, Mutex},
    time::Duration,
};

use serde_json::{Value, json};
use tertulia_client::{
    ClientError, ClientEvent, Connection, DevicePlatform, DeviceRegistration, Options, PushStatus, Stage, StopReason,
};
use tertulia_shard_map::InstallationId;
use tertulia_test_support::{
    Client, Cluster, DEADLINE, Login, Member,
    actor::{Actor, Transport},
    becomes,
    client::{Closed, hello},
    eventually,
};
use tertulia_wire::client::{
    Command, ErrorCode, Format, Hello, ListSessions, ListedSession, Reply, SignOut, SignOutScope, SignedOut,
};
use tokio::time::sleep;

use crate::fixtures::{commands::now_ms, phone::Phone};

const API_KEY: &str = "tertulia_test";
/// SHA-256 of the key.
const API_KEY_HASH: &str = "6a9196215dd36ed3eb98ba41a7faac81930f0fdb29786149d1f3df1c6101de67";
/// What docs/build/sessions.md promises.
const PROMISED: Duration = Duration::from_secs(1);

pub async fn sessions(actor: &mut Actor) -> Vec<ListedSession> {
    match actor.call(ListSessions {}.into()).await {
        Reply::Sessions(list) => list.sessions,
        other => panic!("no sessions, but {other:?}"),
    }
}

/// The first answer that is not `unavailable`.
async fn ask(cluster: &Cluster, router: u32, token: &str, path: &str, body: Option<Value>) -> (u16, Value) {
    let (method, body) = (if body.is_some() { "POST" } else { "GET" }, body.map(|it| it.to_string()));
    eventually(path, async || {
        let answer = cluster.ask_as(token, Member::Router(router), method, path, body.as_deref()).await.ok()?;
        (answer.status != 503).then(|| (answer.status, answer.json()))
    })
    .await
}

/// Whether the token is accepted. Both routers, by REST and by socket, must agree.
async fn is_accepted(cluster: &Cluster, login: &Login) -> bool {
    let mut verdicts = Vec::new();
    for router in [1, 2] {
        let (status, answer) = ask(cluster, router, &login.token, "/v1/conversations", None).await;
        assert!(status == 200 || answer["code"] == "unauthorized", "{answer}");
        verdicts.push(status == 200);
        let by_socket = eventually("an answer to hello", async || {
            let mut client = Client::connect(&cluster.ws_url(router), Format::Json).await;
            match client.call(Command::Hello(hello(&login.token))).await {
                Reply::Error(error) if error.retryable => None,
                Reply::Error(error) => {
                    assert_eq!((error.code, client.closed().await), (ErrorCode::Unauthorized, Closed::Code(4401)));
                    Some(false)
                }
                _ => Some(true),
            }
        });
        verdicts.push(by_socket.await);
    }
    assert!(verdicts.iter().all(|it| *it == verdicts[0]), "{verdicts:?}");
    verdicts[0]
}

async fn check(cluster: &Cluster, when: &str, accepted: &[&Login], refused: &[&Login]) {
    for (logins, expected) in [(accepted, true), (refused, false)] {
        for (number, login) in logins.iter().enumerate() {
            assert_eq!(is_accepted(cluster, login).await, expected, "{when}: token {number}");
        }
    }
}

async fn listed(cluster: &Cluster, login: &Login) -> Vec<Value> {
    let (status, answer) = ask(cluster, 1, API_KEY, &format!("/v1/app/users/{}/sessions", login.user), None).await;
    assert_eq!(status, 200, "{answer}");
    answer["sessions"].as_array().unwrap().clone()
}

async fn sign_out_as_app(cluster: &Cluster, login: &Login, body: Value) {
    let answer = ask(cluster, 1, API_KEY, &format!("/v1/app/users/{}/sign-out", login.user), Some(body)).await;
    assert_eq!(answer, (200, json!({ "current": false })));
}

#[tokio::test]
async fn a_sign_out_holds_on_both_routers_without_redis_and_after_a_take_over_a_move_and_a_restart() {
    let builder =
        Cluster::builder().long_timeouts_for_moves().stores(2).slots(4).set("auth.api_keys.test", API_KEY_HASH);
    let cluster = builder.long_timeouts().start().await;
    let earlier = now_ms() / 1000 - 600;
    let firebase = async |auth_time: i64| cluster.login_with_claims("ana", json!({ "auth_time": auth_time })).await;
    let old = firebase(earlier).await;
    let socket = Actor::connect_as(&cluster, 2, old.clone(), Transport::NativeJson).await;
    becomes("the session to be listed", 1, async || listed(&cluster, &old).await.len()).await;
    let entry = listed(&cluster, &old).await.remove(0);
    assert_eq!((&entry["since_ms"], &entry["connected"]), (&json!(earlier * 1000), &json!(true)));

    let unused = cluster.login_with_claims("ana", json!({ "jti": "never used" })).await;
    let timeless = cluster.login_with_claims("ana", json!({ "iat": null })).await;
    let fast = cluster.login_with_claims("ana", json!({ "iat": earlier + 900 })).await;
    let fast_socket = Actor::connect_as(&cluster, 1, fast.clone(), Transport::NativeMessagePack).await;
    let bea = cluster.login("bea").await;
    cluster.kill(Member::Redis);
    check(&cluster, "before", &[&old, &timeless], &[]).await;

    sign_out_as_app(&cluster, &old, json!({})).await;
    sleep(PROMISED).await;
    let refreshed = firebase(earlier).await;
    let (new, lost) = (firebase(now_ms() / 1000).await, cluster.login_with_claims("ana", json!({ "sid": "s" })).await);
    assert_ne!(refreshed.token, old.token);
    check(&cluster, "a second later", &[&new, &lost, &bea], &[&old, &refreshed, &unused, &timeless, &fast]).await;
    socket.is_signed_out().await;
    fast_socket.is_signed_out().await;

    let mut leaving = Actor::connect_as(&cluster, 1, lost.clone(), Transport::NativeJson).await;
    let reply = leaving.call(SignOut::from(SignOutScope::This).into()).await;
    assert_eq!(reply, Reply::SignedOut(SignedOut { current: true }));
    sleep(PROMISED).await;
    let lost = cluster.login_with_claims("ana", json!({ "sid": "s" })).await;
    let holds = async |when| check(&cluster, when, &[&new], &[&old, &lost]).await;
    holds("after signing out one").await;
    cluster.start(Member::Redis);
    cluster.wait_ready(Member::Redis).await;

    let place = || {
        let map: Value = serde_json::from_slice(&cluster.ctl(&["map", "--json"]).stdout).unwrap();
        let slot = tertulia_shard_map::SlotCount::try_from(4).unwrap().of_user(old.user).get();
        map["slots"].as_array().unwrap().iter().find(|it| it["slot"] == slot).unwrap().clone()
    };
    let other_store = if place()["store"] == 1 { "2" } else { "1" };
    cluster.ctl_ok(&["move", &place()["slot"].to_string(), "--to", other_store]);
    holds("after a move").await;

    // A sign-out in the middle of a take-over reaches a session that is attaching again.
    let third = cluster.login_with_claims("ana", json!({ "sid": "third" })).await;
    let mut homeless = Actor::connect_as(&cluster, 2, third.clone(), Transport::NativeJson).await;
    let sign_in_id = sessions(&mut homeless).await[0].sign_in_id;
    let owner = Member::Node(place()["owner"].as_u64().unwrap() as u32);
    cluster.kill(owner);
    sign_out_as_app(&cluster, &third, json!({ "sign_in_id": sign_in_id })).await;
    homeless.is_signed_out().await;
    holds("after a take-over").await;

    let ours: Vec<Member> = cluster.members().into_iter().filter(|member| member.is_ours()).collect();
    ours.iter().filter(|member| **member != owner).for_each(|member| cluster.kill(*member));
    ours.iter().for_each(|member| cluster.start(*member));
    for member in ours {
        cluster.wait_ready(member).await;
    }
    check(&cluster, "after a restart", &[&new], &[&old, &lost, &third]).await;
    cluster.assert_no_errors();
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_rust_client_signs_out_another_device_and_then_itself() {
    let cluster = Cluster::builder().nodes(1).stores(1).long_timeouts().start().await;
    let login = cluster.login_with_claims("ana", json!({ "sid": "laptop" })).await;
    let laptop = Actor::connect_as(&cluster, 2, login, Transport::NativeJson).await;
    let phone = Phone::new(&cluster, "ana").await;
    let listed = eventually("the phone to be online", async || phone.client.sessions().ok()).await;
    assert_eq!(listed.iter().map(|it| it.current).collect::<Vec<_>>(), [true, false]);

    assert!(!phone.client.sign_out(listed[1].sign_in_id).unwrap().current);
    laptop.is_signed_out().await;
    assert_eq!(phone.client.sessions().unwrap(), listed[..1]);
    assert!(phone.client.sign_out(SignOutScope::This).unwrap().current);
    assert_matches!(phone.client.sessions(), Err(ClientError::Offline));
    cluster.assert_no_errors();
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_rust_client_renews_its_token_without_reconnecting() {
    let cluster = Cluster::builder().nodes(1).stores(1).long_timeouts().start().await;
    // Without `iat`, a session is listed with the time at which it connected.
    let next = cluster.login_with_claims("ana", json!({ "iat": null, "sid": "next" })).await;
    let first = cluster.login_with_claims("ana", json!({ "iat": null, "exp": now_ms() / 1000 + 10 })).await;
    let options = Options::new(cluster.folder().join("ana.db"), first.user, vec![cluster.ws_url(1)]);
    let tokens = move |renew: bool| Some(if renew { next.token.clone() } else { first.token.clone() });
    let client = tertulia_client::Client::open(options, tokens).unwrap();
    client.set_stage(Stage::Foreground);
    let own = || client.sessions().ok()?.into_iter().find(|it| it.current && it.connected);
    let before = eventually("the client to be online", async || own()).await;
    let after = eventually("the new token", async || own().filter(|it| it.sign_in_id != before.sign_in_id)).await;
    assert_eq!(after.since_ms, before.since_ms);
    cluster.assert_no_errors();
}

async fn devices(cluster: &Cluster, login: &Login) -> usize {
    ask(cluster, 1, &login.token, "/v1/devices", None).await.1["devices"].as_array().unwrap().len()
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_phone_whose_tokens_have_nothing_in_common_is_listed_once_and_stays_signed_out() {
    let builder = Cluster::builder().nodes(1).stores(1).set("auth.api_keys.test", API_KEY_HASH);
    let cluster = builder.long_timeouts().start().await;
    let mut logins = Vec::new();
    for number in 0..5 {
        logins.push(cluster.login_with_claims("ana", json!({ "jti": number })).await);
    }
    let laptop = logins.pop().unwrap();
    // The app makes a new token whenever it is asked.
    let tokens = Arc::new(Mutex::new(logins.clone().into_iter()));
    let open = || {
        let options = Options::new(cluster.folder().join("ana.db"), laptop.user, vec![cluster.ws_url(1)]);
        let tokens = tokens.clone();
        let next = move |_: bool| tokens.lock().unwrap().next().map(|it| it.token);
        let phone = tertulia_client::Client::open(options, next).unwrap();
        phone.set_stage(Stage::Foreground);
        phone
    };
    let phone = open();
    phone.register_device(&DeviceRegistration::new(DevicePlatform::Ios, "ab".repeat(32), "1.0")).unwrap();
    becomes("the registration", PushStatus::Registered, async || phone.push_status().unwrap()).await;
    phone.close();
    let phone = open();
    let list = eventually("the phone to be online", async || phone.sessions().ok()).await;
    assert_eq!(list.len(), 1, "{list:?}");

    let mut changes = phone.changes();
    sign_out_as_app(&cluster, &laptop, json!({ "sign_in_id": list[0].sign_in_id })).await;
    let stopped = ClientEvent::Connection(Connection::Stopped(StopReason::SignedOut));
    while changes.next_within(DEADLINE).unwrap().expect("the phone stops") != stopped {}
    assert_eq!(devices(&cluster, &laptop).await, 0);
    sleep(PROMISED).await;
    check(&cluster, "without the installation", &[&laptop], &[&logins[0], &logins[1]]).await;
    let other = Hello { installation: Some(InstallationId::from_u128(7)), ..hello(&logins[1].token) };
    let reply = Client::connect(&cluster.ws_url(1), Format::Json).await.call(Command::Hello(other)).await;
    assert_matches!(reply, Reply::Error(error) if error.code == ErrorCode::Unauthorized);

    phone.close();
    let phone = open();
    eventually("the next sign-in", async || phone.sessions().ok()).await;
    cluster.assert_no_errors();
}

#[tokio::test]
async fn a_renewal_carries_the_registration_of_a_client_that_names_no_installation() {
    let builder = Cluster::builder().nodes(1).stores(1).routers(1).set("auth.api_keys.test", API_KEY_HASH);
    let cluster = builder.long_timeouts().start().await;
    let login = async |jti: &str| cluster.login_with_claims("ana", json!({ "jti": jti })).await;
    let (first, next, laptop) = (login("first").await, login("next").await, login("laptop").await);
    let mut phone = Client::connect(&cluster.ws_url(1), Format::Json).await;
    phone.hello(hello(&first.token)).await;
    let device = json!({ "token": "phone", "platform": "android", "app_version": "1" });
    assert_eq!(ask(&cluster, 1, &first.token, "/v1/devices/register", Some(device)).await.0, 200);
    let renew = serde_json::from_value(json!({ "token": next.token })).unwrap();
    assert_matches!(phone.call(Command::Renew(renew)).await, Reply::Renewed(_));
    assert_eq!(listed(&cluster, &first).await.len(), 1);

    let this = Some(json!({ "scope": "this" }));
    assert_eq!(ask(&cluster, 1, &next.token, "/v1/session/sign_out", this).await.0, 200);
    assert_eq!(devices(&cluster, &laptop).await, 0);
    cluster.assert_no_errors();
}
