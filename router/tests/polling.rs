//! Long polling on a real router, request by request.

use std::assert_matches;

use serde_json::{Value, json};
use tertulia_shard_map::SessionId;
use tertulia_test_support::eventually;
use tertulia_wire::limits::CLIENT_FRAME_BYTES;

use crate::fake::{
    Cluster, WITHIN,
    client::{token, user},
    polling::{ENGINE_IO, NativePoller, Poller},
    rest::raw,
    socketio::Packet,
};

pub fn send(temp_id: &str) -> Value {
    json!({"to": user("bob"), "temp_id": temp_id, "content": "¡hola!"})
}

pub fn session(welcome: &Value) -> SessionId {
    welcome["session_id"].as_str().unwrap().parse().unwrap()
}

#[tokio::test]
async fn a_socket_io_client_chats_by_polling_alone() {
    let cluster = Cluster::start(&[]).await;
    let node = cluster.node(1).await;
    let (alice, welcome) = Poller::sign_in(cluster.router.address, "alice").await;
    assert_eq!(
        (&alice.open["upgrades"], &alice.open["maxPayload"]),
        (&json!(["websocket"]), &json!(CLIENT_FRAME_BYTES))
    );
    let sends: Vec<String> = (0..40).map(|n| format!("42{n}{}", json!(["dm:send", send(&format!("t{n}"))]))).collect();
    alice.send_raw("6").await;
    alice.send_raw(&sends.join("\x1e")).await;
    let acks = alice.until("\"t39\"").await;
    assert_eq!(acks.len(), 40);
    assert!(acks.iter().enumerate().all(|(n, ack)| ack.starts_with(&format!("43{n}[")) && ack.contains("¡hola!")));
    node.push(session(&welcome), 50, "hi");
    alice.until("dm:new").await;
    alice.send_raw("451-77[\"dm:send\",{\"_placeholder\":true,\"num\":0}]\x1ebAQID").await;
    alice.until("bad_request").await;
    alice.send_raw("1").await;
    node.until("the session is detached", |memory| memory.detached.contains(&session(&welcome))).await;
    eventually("the session to be unknown", async || alice.poll().await.is_none().then_some(())).await;
    cluster.stop().await;
}

#[tokio::test]
async fn an_upgrade_loses_and_repeats_nothing_and_a_failed_one_leaves_polling_working() {
    let cluster = Cluster::start(&[]).await;
    let node = cluster.node(1).await;
    let (alice, welcome) = Poller::sign_in(cluster.router.address, "alice").await;
    let (released, socket) = tokio::join!(alice.poll(), alice.probe());
    assert_eq!(released, Some(Vec::new()), "a probe ends the poll that waits");
    drop(socket);
    node.push(session(&welcome), 1, "by polling");
    alice.until("by polling").await;

    // More than the pipe holds, so that the upgrade finds a write waiting.
    (2..=9).for_each(|seq| node.push(session(&welcome), seq, &"x".repeat(16_000)));
    let mut upgraded = alice.upgrade().await;
    // A noop, as the Swift client may send.
    upgraded.send_raw("6").await;
    for seq in 2..=9 {
        assert_eq!(upgraded.event().await.1["message"]["seq"], seq);
    }
    assert_eq!(upgraded.call(1, "dm:send", send("t")).await["type"], "dm:ack");
    eventually("polls to be refused", async || alice.poll().await.is_none().then_some(())).await;
    assert_eq!(upgraded.call(2, "dm:send", send("u")).await["type"], "dm:ack");
    drop(upgraded);
    node.until("the session is detached", |memory| memory.detached.contains(&session(&welcome))).await;
    cluster.stop().await;
}

#[tokio::test]
async fn two_polls_at_once_and_too_much_data_end_a_socket_io_session() {
    let cluster = Cluster::start(&[]).await;
    let node = cluster.node(1).await;
    let (alice, welcome) = Poller::sign_in(cluster.router.address, "alice").await;
    let (one, other) = tokio::join!(alice.request("GET", ""), alice.request("GET", ""));
    assert_eq!(one.status.max(other.status), 400);
    node.until("the session is detached", |memory| memory.detached.contains(&session(&welcome))).await;
    let large = format!("42{}", json!(["ping", "x".repeat(CLIENT_FRAME_BYTES)]));
    for (body, status) in
        [(large, 200), ("3\x1e".repeat(5_000), 413), ("abc".to_owned(), 400), ("3\x1e9".to_owned(), 400)]
    {
        let (alice, welcome) = Poller::sign_in(cluster.router.address, "alice").await;
        assert_eq!(alice.request("POST", &body).await.status, status);
        node.until("the session is detached", |memory| memory.detached.contains(&session(&welcome))).await;
    }
    cluster.stop().await;
}

#[tokio::test]
async fn a_cancelled_poll_ends_a_socket_io_session_at_once() {
    let cluster = Cluster::start(&[]).await;
    let node = cluster.node(1).await;
    let (alice, welcome) = Poller::sign_in(cluster.router.address, "alice").await;
    let is_detached = async || {
        // Cancels the request, whether or not it has arrived yet.
        let _ = tokio::time::timeout(WITHIN / 50, alice.poll()).await;
        node.memory().detached.contains(&session(&welcome)).then_some(())
    };
    eventually("the session to be detached", is_detached).await;
    cluster.stop().await;
}

#[tokio::test]
async fn polling_sessions_are_admitted_like_sockets() {
    let open = async |cluster: &Cluster, from: &str| {
        let from = format!("x-forwarded-for: {from}");
        let answer = raw(cluster.router.address, "GET", ENGINE_IO, &[&from], "").await;
        assert_eq!(answer.header("retry-after").is_some(), answer.status == 503);
        answer.body
    };
    let cluster = Cluster::start(&["router.trusted_proxies=127.0.0.1", "router.connections_per_address=1"]).await;
    let first = Poller::open(cluster.router.address, &["x-forwarded-for: 192.0.2.1"]).await;
    assert_eq!(open(&cluster, "192.0.2.1").await, "too many connections from this address");
    assert!(open(&cluster, "192.0.2.2").await.starts_with('0'));
    first.send_raw("1").await;
    first.poll().await;
    let is_back = async || {
        first.poll().await;
        open(&cluster, "192.0.2.1").await.starts_with('0').then_some(())
    };
    eventually("the place to be free", is_back).await;
    cluster.stop().await;

    let cluster = Cluster::start(&["router.sessions_max=3"]).await;
    for _ in 0..3 {
        eventually("a session", async || open(&cluster, "").await.starts_with('0').then_some(())).await;
    }
    assert_eq!(open(&cluster, "").await, "this router is full; connect to another router");
    assert_eq!(raw(cluster.router.address, "POST", "/v1/poll", &[], "").await.status, 503);
    cluster.stop().await;

    let cluster = Cluster::start(&["router.handshakes_burst=1", "router.handshakes_per_second=1"]).await;
    // It panics if the upgrade is paced again.
    Poller::open(cluster.router.address, &[]).await.upgrade().await;
    let is_paced = async || (open(&cluster, "").await == "too many handshakes; retry later").then_some(());
    eventually("a refusal", is_paced).await;
    cluster.stop().await;
}

#[tokio::test]
async fn a_client_that_stops_polling_loses_its_session_and_one_that_polls_keeps_it() {
    let cluster = Cluster::start(&["router.ping_interval_ms=700"]).await;
    let (node, address) = (cluster.node(1).await, cluster.router.address);
    let (_, silent) = Poller::sign_in(address, "alice").await;
    let [polling, silent_native] = [NativePoller::open(address).await, NativePoller::open(address).await];
    let token = token(address, "alice").await;
    polling.hello(&token).await;
    let gone = [session(&silent), session(&silent_native.hello(&token).await["data"])];
    // Each empty poll takes one ping interval.
    for _ in 0..4 {
        assert_eq!(polling.get(1).await.good(200), json!({"ack": 1, "frames": []}));
    }
    node.until("the sessions are detached", |memory| gone.iter().all(|id| memory.detached.contains(id))).await;
    assert_eq!(silent_native.get(1).await.status, 404);
    cluster.stop().await;
}

#[tokio::test]
async fn a_client_that_polls_too_slowly_loses_pushes_and_gets_a_resync() {
    let cluster = Cluster::start(&[]).await;
    let node = cluster.node(1).await;
    let (alice, welcome) = Poller::sign_in(cluster.router.address, "alice").await;
    (1..=100).for_each(|seq| node.push(session(&welcome), seq, &"x".repeat(16_000)));
    // The node's answer to this sign-in follows the pushes, so the router has handled them by then.
    Poller::sign_in(cluster.router.address, "bob").await;
    assert!(alice.until("resync").await.len() < 60);
    cluster.stop().await;
}

#[tokio::test]
async fn a_stopping_router_sends_goaway_to_polling_clients() {
    let cluster = Cluster::start(&["router.drain_ms=2000"]).await;
    let (_node, address) = (cluster.node(1).await, cluster.router.address);
    let (alice, _) = Poller::sign_in(address, "alice").await;
    let bob = NativePoller::open(address).await;
    bob.hello(&token(address, "bob").await).await;
    let _never_signs_in = Poller::open(address, &[]).await;
    let clients = async {
        alice.until("goaway").await;
        assert_eq!(raw(address, "GET", ENGINE_IO, &[], "").await.status, 503);
        assert_eq!(bob.get(1).await.good(200)["frames"][0]["type"], "goaway");
        assert_eq!(bob.get(2).await.good(200)["close"], 1001);
    };
    let stops = tokio::time::timeout(WITHIN, cluster.supervisor.drain(10 * WITHIN));
    assert!(tokio::join!(stops, clients).0.is_ok(), "a session that does not poll holds nothing up");
}

#[tokio::test]
async fn a_native_client_repeats_requests_without_a_loss_or_a_duplicate() {
    let cluster = Cluster::start(&[]).await;
    let (_node, address) = (cluster.node(1).await, cluster.router.address);
    let alice = NativePoller::open(address).await;
    let welcome = alice.hello(&token(address, "alice").await).await;
    assert_eq!(welcome["type"], "welcome");
    let ping = |id: u32| json!({"id": id, "type": "ping"}).to_string();
    assert_eq!((alice.post(2, &ping(2)).await, alice.post(2, &ping(2)).await), (204, 204));
    assert_eq!(alice.get(0).await.good(200), json!({"ack": 1, "frames": [welcome]}), "as if it had been lost");
    assert_eq!(alice.get(1).await.good(200), json!({"ack": 2, "frames": [{"id": 2, "type": "pong"}]}));
    assert_eq!((alice.post(4, &ping(3)).await, alice.get(0).await.status, alice.get(3).await.status), (409, 409, 409));
    assert_eq!(alice.post(3, &vec![ping(3); 65].join("\x1e")).await, 413);
    assert_eq!(alice.post(3, &ping(3)).await, 204);
    assert_eq!(alice.get(2).await.good(200), json!({"ack": 3, "frames": [{"id": 3, "type": "pong"}]}));

    let as_socket_io = Poller { address, sid: alice.sid.clone(), open: Value::Null };
    assert_eq!(as_socket_io.poll().await, None);
    let guessed = NativePoller { address, sid: format!("1.{:032x}", 7) };
    assert_eq!(guessed.get(0).await.status, 404);
    assert_eq!(raw(address, "DELETE", &format!("/v1/poll?sid={}", alice.sid), &[], "").await.status, 204);
    eventually("the session to be unknown", async || (alice.get(3).await.status == 404).then_some(())).await;

    let stranger = NativePoller::open(address).await;
    assert_eq!(stranger.hello("a.b.c").await["error"]["code"], "unauthorized");
    assert_eq!(stranger.get(1).await.good(200)["close"], 4401);
    cluster.stop().await;
}

#[tokio::test]
async fn a_token_may_come_with_the_first_request() {
    let cluster = Cluster::start(&[]).await;
    let (_node, address) = (cluster.node(1).await, cluster.router.address);
    let alice = Poller::open(address, &[&format!("authorization: Bearer {}", token(address, "alice").await)]).await;
    let mut alice = alice.upgrade().await;
    alice.send_raw("40").await;
    assert_matches!(alice.next().await, Packet::Connected(_));
    cluster.stop().await;
}
