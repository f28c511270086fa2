//! Sessions of a real router, over real sockets, against nodes that do what the test says.

use std::{
    assert_matches,
    time::{Duration, Instant},
};

use futures_util::{SinkExt, StreamExt};
use tertulia_shard_map::{ConversationId, MapVersion, ShardMap, Slot};
use tertulia_test_support::eventually;
use tertulia_wire::{
    EventKind, MessageBody,
    client::{
        Command, ErrorCode, Format, HistoryQuery, Outbound, ProfileQuery, Push, Reply, Resync, ResyncReason, SetTyping,
        decode_outbound, encode_commands,
    },
    cluster::{ProfileRecord, PushItem, Refusal},
    encode_message, limits,
};
use tokio::{io::AsyncReadExt, time::timeout};
use tokio_tungstenite::tungstenite::Message;

use crate::fake::{
    Cluster, WITHIN,
    client::{TestClient, get, hello, message, token, user},
    closes::Closes,
    node::{Act, FakeNode, Memory, event, profile},
};

fn ack(reply: Reply) -> u64 {
    match reply {
        Reply::Ack(ack) => ack.message.seq.get(),
        other => panic!("no ack: {other:?}"),
    }
}

#[tokio::test]
async fn a_message_is_acked_and_a_push_arrives_in_both_formats() {
    let cluster = Cluster::start(&[]).await;
    let node = cluster.node(1).await;
    for format in Format::ALL {
        let (mut alice, welcome) = TestClient::sign_in(cluster.router.address, "alice", format).await;
        assert_eq!((welcome.user.user_id, welcome.rev.get()), (user("alice"), 3));
        let id = alice.send(&message(user("bob"), &format!("{format:?}"), "hello")).await;
        ack(alice.reply(id).await);
        node.push(welcome.session_id, 5, "hi");
        let Push::New(new) = alice.push().await else { panic!("no message") };
        assert_eq!(new.message.content.as_deref(), Some("hi"));
        let id = alice.send(&Command::Profiles(ProfileQuery { user_ids: vec![user("a"), user("b"), user("c")] })).await;
        let Reply::Profiles(list) = alice.reply(id).await else { panic!("no profiles") };
        assert_eq!(list.users.len(), 3);
        drop(alice);
        node.until("the session is detached", |memory| memory.detached.contains(&welcome.session_id)).await;
    }
    assert!(!node.memory().traces.is_empty(), "calls carry a trace");
    cluster.stop().await;
}

#[tokio::test]
async fn a_command_waits_for_a_node_that_is_not_there_yet() {
    let cluster = Cluster::start(&[]).await;
    let address = cluster.router.address;
    let mut client = TestClient::connect(address, Format::Json).await;
    let id = client.send(&hello(Some(token(address, "alice").await))).await;
    assert_eq!(get(address, "/health/ready").await.status, 503);
    let _node = cluster.node(1).await;
    assert_matches!(client.reply(id).await, Reply::Welcome(_));
    cluster.stop().await;
}

#[tokio::test]
async fn refused_sends_are_retried_in_their_order_with_the_same_temp_id() {
    let cluster = Cluster::start(&[]).await;
    let node = cluster.node(1).await;
    let (mut alice, _) = TestClient::sign_in(cluster.router.address, "alice", Format::Json).await;
    let not_owner = Refusal::NotOwner { version: MapVersion::new(1) };
    let refusals = [not_owner, Refusal::NotServing, Refusal::StoreUnavailable];
    node.script(refusals.into_iter().cycle().take(1000).map(Act::Refuse));
    let mut ids = Vec::new();
    for n in 0..20 {
        ids.push(alice.send(&message(user("bob"), &format!("t{n}"), "hello")).await);
    }
    // Wait until all sends that were in flight at the first refusal have been refused too.
    let settled = |memory: &Memory| memory.appends.iter().rev().take(4).filter(|it| it.temp_id == "t0").count() == 4;
    node.until("only the first is tried again", settled).await;
    node.memory().script.clear();
    for (id, seq) in ids.into_iter().zip(1..) {
        assert_eq!(ack(alice.reply(id).await), seq);
    }
    let committed: Vec<String> = node.memory().committed.iter().map(|(append, _)| append.temp_id.clone()).collect();
    assert_eq!(committed, (0..20).map(|n| format!("t{n}")).collect::<Vec<_>>());
    cluster.stop().await;
}

#[tokio::test]
async fn a_send_survives_the_death_of_its_node_and_the_session_gets_a_resync() {
    let cluster = Cluster::start(&[]).await;
    let node = cluster.node(1).await;
    let (mut alice, welcome) = TestClient::sign_in(cluster.router.address, "alice", Format::Json).await;
    node.script([Act::Hang]);
    let id = alice.send(&message(user("bob"), "once", "hello")).await;
    node.until("the append arrived", |memory| memory.appends.len() == 1).await;
    node.die().await;
    let node = cluster.node(1).await;
    // The ack and the `resync` may arrive in either order.
    let (mut acked, mut resynced) = (false, false);
    while !(acked && resynced) {
        match alice.next().await {
            tertulia_wire::client::Outbound::Reply { id: Some(it), reply } if it == id => {
                ack(reply);
                acked = true;
            }
            tertulia_wire::client::Outbound::Push(Push::Resync(resync)) => {
                assert_eq!(resync, Resync { reason: ResyncReason::OwnerChanged });
                resynced = true;
            }
            other => panic!("unexpected: {other:?}"),
        }
    }
    assert_eq!(node.memory().appends.last().unwrap().temp_id, "once");
    assert!(node.memory().attached.contains_key(&welcome.session_id));
    cluster.stop().await;
}

#[tokio::test]
async fn sends_and_sessions_follow_the_map_to_a_new_owner() {
    let mut cluster = Cluster::start(&[]).await;
    let (one, two) = (cluster.node(1).await, cluster.node(2).await);
    let (mut alice, welcome) = TestClient::sign_in(cluster.router.address, "alice", Format::Json).await;
    let map = cluster.give_all_to(2);
    // Publish on both nodes, because the router may watch the map on either.
    one.publish(map.clone());
    two.publish(map);
    two.until("the session is attached there", |memory| memory.attached.contains_key(&welcome.session_id)).await;
    assert_eq!(alice.push().await, Push::Resync(Resync { reason: ResyncReason::OwnerChanged }));
    let id = alice.send(&message(user("bob"), "t", "hello")).await;
    ack(alice.reply(id).await);
    assert_eq!((one.memory().appends.len(), two.memory().appends.len()), (0, 1));
    cluster.stop().await;
}

/// Reassigns all slots to node 2, and publishes the new map on both nodes.
fn hand_over(cluster: &mut Cluster, one: &FakeNode, two: &FakeNode) {
    let map = cluster.give_all_to(2);
    one.publish(map.clone());
    two.publish(map);
}

#[tokio::test]
async fn a_send_that_its_deposed_owner_never_answers_goes_to_the_new_one_at_once() {
    let mut cluster = Cluster::start(&[]).await;
    let (one, two) = (cluster.node(1).await, cluster.node(2).await);
    let (mut alice, _) = TestClient::sign_in(cluster.router.address, "alice", Format::Json).await;
    one.script([Act::Hang]);
    let id = alice.send(&message(user("bob"), "t", "hello")).await;
    one.until("the append arrived", |memory| memory.appends.len() == 1).await;
    hand_over(&mut cluster, &one, &two);
    ack(alice.reply(id).await);
    assert_eq!(two.memory().appends[0].temp_id, "t");
    cluster.stop().await;
}

#[tokio::test]
async fn a_user_is_disconnected_when_the_new_owner_reports_them_disabled() {
    let mut cluster = Cluster::start(&[]).await;
    let (one, two) = (cluster.node(1).await, cluster.node(2).await);
    let (mut alice, _) = TestClient::sign_in(cluster.router.address, "alice", Format::Json).await;
    two.memory().disabled.push(user("alice"));
    hand_over(&mut cluster, &one, &two);
    assert_eq!(alice.error().await.code, ErrorCode::Forbidden);
    assert_eq!(u16::from(alice.closed().await.code), 4401);
    cluster.stop().await;
}

#[tokio::test]
async fn a_session_adopts_the_profile_flags_from_the_new_owner() {
    let mut cluster = Cluster::start(&[]).await;
    let (one, two) = (cluster.node(1).await, cluster.node(2).await);
    let (mut alice, _) = TestClient::sign_in(cluster.router.address, "alice", Format::Json).await;
    two.memory().discreet.push(user("alice"));
    hand_over(&mut cluster, &one, &two);
    assert_eq!(alice.push().await, Push::Resync(Resync { reason: ResyncReason::OwnerChanged }));
    let typing = SetTyping { conversation_id: ConversationId::from_u128(1), typing: true };
    let id = alice.send(&Command::Typing(typing)).await;
    assert_eq!(alice.reply(id).await, Reply::Ok);
    // A typing call would have reached the node before this message, on the same stream.
    let id = alice.send(&message(user("bob"), "t", "hello")).await;
    ack(alice.reply(id).await);
    assert!(two.memory().typing.is_empty(), "the user shares no presence any more");
    cluster.stop().await;
}

#[tokio::test]
async fn a_busy_router_defers_a_typing_reply_until_the_next_push_or_a_timeout() {
    let cluster = Cluster::start(&["router.receipt_delay_ms=1000"]).await;
    let node = cluster.node(1).await;
    let (mut alice, welcome) = TestClient::sign_in(cluster.router.address, "alice", Format::Json).await;
    let typing = Command::Typing(SetTyping { conversation_id: ConversationId::from_u128(1), typing: true });
    let make_busy = async |alice: &mut TestClient| {
        let commands = Vec::from_iter((0..40).map(|id| (id, &typing)));
        for _ in 0..50 {
            let frame = String::from_utf8(encode_commands(Format::Json, &commands)).unwrap();
            alice.socket.send(Message::text(frame)).await.unwrap();
        }
        let id = alice.send(&Command::Ping).await;
        while alice.next().await != (Outbound::Reply { id: Some(id), reply: Reply::Pong }) {}
    };
    // Retry, because after a stall of the machine the router is no longer busy, or the delay is over.
    eventually("a reply and a later message to share a frame", async || {
        make_busy(&mut alice).await;
        let id = alice.send(&typing).await;
        tokio::time::sleep(Duration::from_millis(20)).await;
        node.push(welcome.session_id, 5, "hi");
        let frame = alice.socket.next().await.unwrap().unwrap().into_data();
        match decode_outbound(Format::Json, &frame).unwrap()[..] {
            [Outbound::Reply { id: first, reply: Reply::Ok }, Outbound::Push(Push::New(_))] => {
                (first == Some(id)).then_some(())
            }
            _ => None,
        }
    })
    .await;
    make_busy(&mut alice).await;
    let id = alice.send(&typing).await;
    assert_eq!(alice.reply(id).await, Reply::Ok, "with nothing to take it along");
    cluster.stop().await;
}

#[tokio::test]
async fn a_busy_router_holds_commands_for_a_moment_and_keeps_their_order() {
    let cluster = Cluster::start(&["router.gather_ms=100"]).await;
    let _node = cluster.node(1).await;
    let mut clients = Vec::new();
    for number in 0..100 {
        clients.push(TestClient::sign_in(cluster.router.address, &format!("user-{number}"), Format::Json).await.0);
    }
    // Retry, because after a stall of the machine the router is no longer busy.
    eventually("each of four round trips to wait for its moment", async || {
        tokio::time::sleep(Duration::from_millis(100)).await;
        let mut sent = Vec::new();
        for client in &mut clients {
            sent.push([client.send(&Command::Ping).await, client.send(&Command::Ping).await]);
        }
        for (client, ids) in clients.iter_mut().zip(sent) {
            for id in ids {
                assert_eq!(client.next().await, Outbound::Reply { id: Some(id), reply: Reply::Pong });
            }
        }
        let began = std::time::Instant::now();
        for _ in 0..4 {
            let id = clients[0].send(&Command::Ping).await;
            clients[0].reply(id).await;
        }
        (began.elapsed() >= Duration::from_millis(290)).then_some(())
    })
    .await;
    cluster.stop().await;
}

#[tokio::test]
async fn a_node_that_hangs_delays_nobody_at_another() {
    let mut cluster = Cluster::start(&[]).await;
    let (one, two) = (cluster.node(1).await, cluster.node(2).await);
    let address = cluster.router.address;
    let is_odd = |slot: Slot| slot.get() % 2 == 1;
    let (mut clients, mut even) = (Vec::new(), 0);
    for n in 0..8 {
        let name = format!("user{n}");
        even += usize::from(!is_odd(cluster.map.slot_of_user(user(&name))));
        clients.push(TestClient::sign_in(address, &name, Format::Json).await);
    }
    assert!(even > 0 && even < 8);
    let publish = |map: ShardMap| {
        one.publish(map.clone());
        two.publish(map);
    };
    publish(cluster.give(2, is_odd));
    two.until("the odd ones are there", |memory| memory.attaches == 8 - even).await;
    one.memory().hangs = true;
    let before = one.memory().attaches;
    publish(cluster.give(1, is_odd));
    one.until("it is asked for the odd ones", |memory| memory.attaches > before).await;
    let started = Instant::now();
    publish(cluster.give(2, |slot| !is_odd(slot)));
    two.until("the even ones are there", |memory| memory.attaches >= 8).await;
    assert!(started.elapsed() < Duration::from_secs(1), "while the other has not answered yet");
    cluster.stop().await;
}

#[tokio::test]
async fn a_refused_detach_is_retried() {
    let cluster = Cluster::start(&[]).await;
    let node = cluster.node(1).await;
    let (alice, welcome) = TestClient::sign_in(cluster.router.address, "alice", Format::Json).await;
    node.memory().refused_detaches = 2;
    drop(alice);
    node.until("the session is detached", |memory| memory.detached.contains(&welcome.session_id)).await;
    cluster.stop().await;
}

#[tokio::test]
async fn a_slow_client_gets_a_large_page_as_long_as_it_reads() {
    let cluster = Cluster::start(&["router.ping_interval_ms=1100"]).await;
    let node = cluster.node(1).await;
    let text = "x".repeat(16_000);
    let body = encode_message(&MessageBody { content: Some(text), ..MessageBody::default() });
    node.memory().history = (1..=200).map(|seq| event(seq, EventKind::Message, body.clone())).collect();
    let (mut alice, _) = TestClient::sign_in(cluster.router.address, "alice", Format::Json).await;
    let conversation_id = ConversationId::from_u128(1);
    let history = HistoryQuery { conversation_id, after_seq: None, before_seq: None, limit: Some(200) };
    // Two pages, because most of the first fits into the kernel's buffers.
    const PAGES: usize = 2;
    for _ in 0..PAGES {
        alice.send(&Command::History(history.clone())).await;
    }
    // Read at 1.6 MB/s, so that a page takes two ping intervals but writes never stall for one. The socket becomes
    // writable when a third of its buffer is free, which takes half an interval.
    let (mut received, mut part) = (0, vec![0; 16 * 1024]);
    let mut pace = tokio::time::interval(Duration::from_millis(10));
    while received < PAGES * 200 * 16_000 {
        pace.tick().await;
        let read = timeout(WITHIN, alice.socket.get_mut().read(&mut part)).await.expect("nothing came").unwrap();
        assert!(read > 0, "closed after {received} bytes");
        received += read;
        alice.socket.send(Message::Pong(bytes::Bytes::new())).await.unwrap();
    }
    cluster.stop().await;
}

#[tokio::test]
async fn a_client_that_does_not_read_is_still_closed_when_its_user_is_disabled() {
    let cluster = Cluster::start(&["router.session_queue_bytes=65536", "router.ping_interval_ms=60000"]).await;
    let node = cluster.node(1).await;
    let (alice, welcome) = TestClient::sign_in(cluster.router.address, "alice", Format::Json).await;
    let (mut bob, _) = TestClient::sign_in(cluster.router.address, "bob", Format::Json).await;
    let text = "x".repeat(16_000);
    for seq in (1..=400).step_by(2) {
        (seq..seq + 2).for_each(|seq| node.push(welcome.session_id, seq, &text));
        // The answer follows both pushes on the node's stream, so the router has handled them by then.
        let id = bob.send(&Command::Profiles(ProfileQuery { user_ids: vec![user("bob")] })).await;
        bob.reply(id).await;
    }
    let record = ProfileRecord { disabled: true, ..profile(user("alice")) };
    node.push_item(welcome.session_id, PushItem::Profile(record));
    node.until("the session is closed", |memory| memory.detached.contains(&welcome.session_id)).await;
    drop(alice);
    cluster.stop().await;
}

#[tokio::test]
async fn an_expired_hold_is_reported_as_unavailable() {
    let cluster = Cluster::start(&["router.hold_ms=2000"]).await;
    let node = cluster.node(1).await;
    let (mut alice, _) = TestClient::sign_in(cluster.router.address, "alice", Format::Json).await;
    node.script((0..1000).map(|_| Act::Refuse(Refusal::NotServing)));
    let id = alice.send(&message(user("bob"), "t", "hello")).await;
    let Reply::Error(error) = alice.reply(id).await else { panic!("no error") };
    assert_eq!((error.code, error.retryable), (ErrorCode::Unavailable, true));
    node.memory().script.clear();
    let id = alice.send(&message(user("bob"), "t", "hello")).await;
    ack(alice.reply(id).await);
    cluster.stop().await;
}

#[tokio::test]
async fn a_client_that_does_not_read_loses_pushes_and_gets_a_resync() {
    let cluster = Cluster::start(&["router.session_queue_bytes=65536"]).await;
    let node = cluster.node(1).await;
    let (mut alice, welcome) = TestClient::sign_in(cluster.router.address, "alice", Format::Json).await;
    // Push more than the socket buffers hold, in batches that fit the node's connection to the router.
    let text = "x".repeat(16_000);
    const PUSHES: u64 = 400;
    for seq in 1..=PUSHES {
        node.push(welcome.session_id, seq, &text);
        if seq % 50 == 0 {
            // The answer to this sign-in follows the pushes on the node's stream, so the router has handled them by
            // then.
            let (other, _) = TestClient::sign_in(cluster.router.address, "bob", Format::Json).await;
            drop(other);
        }
    }
    let mut last = 0;
    loop {
        match alice.push().await {
            Push::New(new) => {
                assert_eq!(new.message.seq.get(), last + 1, "a hole without a word");
                last += 1;
            }
            Push::Resync(resync) => {
                assert_eq!(resync.reason, ResyncReason::Overflow);
                break;
            }
            other => panic!("unexpected: {other:?}"),
        }
    }
    assert!(last < PUSHES);
    // The queue may overflow again while the client catches up, so repeat the push after each `resync`.
    node.push(welcome.session_id, PUSHES + 1, "live again");
    loop {
        match alice.push().await {
            Push::New(new) if new.message.content.as_deref() == Some("live again") => break,
            Push::New(_) => {}
            Push::Resync(_) => node.push(welcome.session_id, PUSHES + 1, "live again"),
            other => panic!("unexpected: {other:?}"),
        }
    }
    cluster.stop().await;
}

#[tokio::test]
async fn a_client_that_never_reads_is_closed() {
    let closes = Closes::record();
    let cluster = Cluster::start(&["router.ping_interval_ms=4000"]).await;
    let node = cluster.node(1).await;
    let (alice, welcome) = TestClient::sign_in(cluster.router.address, "alice", Format::Json).await;
    let text = "x".repeat(16_000);
    for seq in 1..=400 {
        node.push(welcome.session_id, seq, &text);
    }
    node.until("the session is closed", |memory| memory.detached.contains(&welcome.session_id)).await;
    assert_eq!(closes.reason().await, "too_slow", "the ping timeout would close it too, but later");
    drop(alice);
    cluster.stop().await;
}

#[tokio::test]
async fn a_bad_frame_a_missing_hello_and_a_bad_token_each_close_with_their_own_code() {
    let cluster = Cluster::start(&["router.hello_timeout_ms=2000"]).await;
    let _node = cluster.node(1).await;
    let address = cluster.router.address;

    let (mut binary, _) = TestClient::sign_in(address, "alice", Format::Json).await;
    binary.socket.send(Message::binary(vec![0x80])).await.unwrap();
    assert_eq!(u16::from(binary.closed().await.code), 1003);

    let (mut big, _) = TestClient::sign_in(address, "alice", Format::Json).await;
    big.socket.send(Message::text("x".repeat(limits::CLIENT_FRAME_BYTES * 20))).await.unwrap();
    assert_eq!(u16::from(big.closed().await.code), 1009);

    let mut silent = TestClient::connect(address, Format::Json).await;
    assert_eq!(u16::from(silent.closed().await.code), 4408);

    let mut stranger = TestClient::connect(address, Format::MessagePack).await;
    let id = stranger.send(&hello(Some("a.b.c".into()))).await;
    let Reply::Error(error) = stranger.reply(id).await else { panic!("no error") };
    assert_eq!(error.code, ErrorCode::Unauthorized);
    assert_eq!(u16::from(stranger.closed().await.code), 4401);
    cluster.stop().await;
}

#[tokio::test]
async fn a_malformed_frame_gets_an_error_and_the_session_goes_on() {
    let cluster = Cluster::start(&[]).await;
    let _node = cluster.node(1).await;
    let (mut alice, _) = TestClient::sign_in(cluster.router.address, "alice", Format::Json).await;
    alice.socket.send(Message::text("{\"type\":")).await.unwrap();
    assert_eq!(alice.error().await.code, ErrorCode::BadFrame);
    let id = alice.send(&Command::Ping).await;
    assert_eq!(alice.reply(id).await, Reply::Pong);
    cluster.stop().await;
}

#[tokio::test]
async fn a_silent_client_is_closed() {
    let cluster = Cluster::start(&["router.ping_interval_ms=200"]).await;
    let node = cluster.node(1).await;
    // Pongs are sent only by a client that polls its socket.
    let (alice, welcome) = TestClient::sign_in(cluster.router.address, "alice", Format::Json).await;
    node.until("the session ended", |memory| memory.detached.contains(&welcome.session_id)).await;
    drop(alice);
    cluster.stop().await;
}

#[tokio::test]
async fn a_stopping_router_sends_goaway_and_closes_with_1001() {
    let cluster = Cluster::start(&["router.drain_ms=1000"]).await;
    let _node = cluster.node(1).await;
    let (mut alice, _) = TestClient::sign_in(cluster.router.address, "alice", Format::Json).await;
    let address = cluster.router.address;
    let stopped = tokio::spawn(async move { cluster.supervisor.drain(WITHIN).await });
    assert_matches!(alice.push().await, Push::GoAway(_));
    assert_eq!(u16::from(alice.closed().await.code), 1001);
    timeout(WITHIN, stopped).await.unwrap().unwrap();
    assert!(tokio::net::TcpStream::connect(address).await.is_err());
}
