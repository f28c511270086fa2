//! RPC over real QUIC on the loopback.

#![allow(clippy::unwrap_used)]

mod support;

use std::{
    assert_matches,
    sync::Arc,
    task::Poll,
    time::{Duration, Instant},
};

use tertulia_runtime::{
    config::TlsConfig,
    rpc::{CallError, CallOptions, Class, Endpoint, EndpointConfig, IDLE_TIMEOUT, LinkState, Neighbours, PeerAddress},
    tasks::{ExitReason, Supervisor},
    tls::Identity,
};
use tertulia_shard_map::MapVersion;
use tertulia_wire::{
    SpanId, Trace, TraceId,
    cluster::{Call, CallReply, Frame, LEVEL, Outdated, Refusal, encode_frame},
};
use tokio::time::timeout;

use support::{ANY_PORT, Authority, NODE, OTHER_NODE, Process, ROUTER, reach};

const SOON: Duration = Duration::from_secs(10);
const LONG_TIMEOUT: CallOptions = CallOptions::within(SOON);

/// A call that the scripted service answers with the same number.
fn echo(number: u64) -> Call {
    Call::WatchMap { have: MapVersion::new(number) }
}

fn echoed(number: u64) -> CallReply {
    CallReply::Propose { version: MapVersion::new(number) }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_service_receives_a_calls_sender_class_and_trace() {
    let authority = Authority::new();
    let node = Process::serving(&authority, NODE).await;
    let router = Process::calling(&authority, ROUTER);
    let client = router.client_of(&node, Class::Data);
    let trace = TraceId::new(0xabc).map(|id| Trace {
        id,
        span: SpanId::new(7),
        received_at_ms: 1_800_000_000_000.try_into().ok(),
    });
    assert_eq!(client.call(echo(5), LONG_TIMEOUT.traced(trace)).await, Ok(echoed(5)));
    let seen = node.service.calls.lock().unwrap().clone();
    assert_eq!(seen, [support::Seen { from: ROUTER, class: Class::Data, trace, call: echo(5) }]);
    assert_eq!(client.call(Call::Initialise, LONG_TIMEOUT).await, Err(CallError::Refused(Refusal::Forbidden)));
    // Dropped by the service without an answer.
    assert_eq!(client.call(Call::Status, LONG_TIMEOUT).await, Err(CallError::Refused(Refusal::Internal)));
    assert_eq!(client.generation(), Some(1));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_one_way_call_is_ordered_with_other_calls_and_fails_without_a_connection() {
    let authority = Authority::new();
    let node = Process::serving(&authority, NODE).await;
    let router = Process::calling(&authority, ROUTER);
    let client = router.client_of(&node, Class::Data);
    assert_eq!(client.send_one_way(echo(1)), Err(CallError::Unreachable));
    client.call(echo(2), LONG_TIMEOUT).await.unwrap();
    client.send_one_way(echo(3)).unwrap();
    assert_eq!(client.call(echo(4), LONG_TIMEOUT).await, Ok(echoed(4)));
    let seen = Vec::from_iter(node.service.calls.lock().unwrap().iter().map(|it| it.call.clone()));
    assert_eq!(seen, [2, 3, 4].map(echo));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn ten_thousand_calls_at_once_arrive_in_the_order_of_their_start() {
    const CALLS: u64 = 10_000;
    let authority = Authority::new();
    let node = Process::serving(&authority, NODE).await;
    let router = Process::calling(&authority, ROUTER);
    let client = router.client_of(&node, Class::Data);
    client.call(support::introduction(), LONG_TIMEOUT).await.unwrap();
    let started = Instant::now();
    let mut calls = Vec::new();
    for number in 0..CALLS {
        let mut call = Box::pin(client.call(echo(number), LONG_TIMEOUT));
        // The first poll starts the call; its answer may already be there.
        let polled = std::future::poll_fn(|context| Poll::Ready(call.as_mut().poll(context))).await;
        calls.push((call, polled));
    }
    for (number, (call, polled)) in calls.into_iter().enumerate() {
        let answer = match polled {
            Poll::Ready(answer) => answer,
            Poll::Pending => call.await,
        };
        assert_eq!(answer, Ok(echoed(number as u64)));
    }
    println!("{CALLS} calls took {:?}", started.elapsed());
    let seen: Vec<Call> = node.service.calls.lock().unwrap().iter().map(|seen| seen.call.clone()).collect();
    assert_eq!(seen, (0..CALLS).map(echo).collect::<Vec<_>>());
}

#[tokio::test]
async fn an_unanswered_call_times_out_without_affecting_later_calls() {
    let authority = Authority::new();
    let node = Process::serving(&authority, NODE).await;
    let router = Process::calling(&authority, ROUTER);
    let client = router.client_of(&node, Class::Data);
    client.call(support::introduction(), LONG_TIMEOUT).await.unwrap();
    let started = Instant::now();
    let late = client.call(support::HELD, CallOptions::within(Duration::from_millis(100))).await;
    assert_eq!(late, Err(CallError::Deadline));
    assert!(started.elapsed() >= Duration::from_millis(100));
    node.service.release_held(CallReply::Raft("late".into()));
    assert_eq!(client.call(echo(1), LONG_TIMEOUT).await, Ok(echoed(1)));
    assert_eq!(client.generation(), Some(1));
}

#[tokio::test]
async fn calls_beyond_the_bound_fail_at_once() {
    let authority = Authority::new();
    let node = Process::serving(&authority, NODE).await;
    let router = Process::calling(&authority, ROUTER);
    let client = router.client_of(&node, Class::Data);
    client.call(support::introduction(), LONG_TIMEOUT).await.unwrap();
    let mut held = Vec::new();
    let refused = loop {
        let mut call = Box::pin(client.call(support::HELD, LONG_TIMEOUT));
        match std::future::poll_fn(|context| Poll::Ready(call.as_mut().poll(context))).await {
            Poll::Pending => held.push(call),
            Poll::Ready(outcome) => break outcome,
        }
    };
    assert_eq!(refused, Err(CallError::TooManyInFlight));
    assert_eq!(held.len(), tertulia_runtime::rpc::CALLS_IN_FLIGHT_MAX);
    drop(held);
    assert_eq!(client.call(echo(1), LONG_TIMEOUT).await, Ok(echoed(1)));
}

#[tokio::test]
async fn a_call_that_fits_into_no_frame_fails_alone() {
    let authority = Authority::new();
    let node = Process::serving(&authority, NODE).await;
    let router = Process::calling(&authority, ROUTER);
    let client = router.client_of(&node, Class::Raft);
    let large = vec![0; tertulia_wire::limits::CLUSTER_FRAME_BYTES];
    assert_eq!(client.call(Call::Raft(large.into()), LONG_TIMEOUT).await, Err(CallError::TooLarge));
    let fits = bytes::Bytes::from(vec![7; tertulia_wire::limits::CLUSTER_FRAME_BYTES - 100]);
    assert_eq!(client.call(Call::Raft(fits.clone()), LONG_TIMEOUT).await, Ok(CallReply::Raft(fits)));
    assert_eq!(client.generation(), Some(1));
}

#[tokio::test]
async fn a_client_reconnects_to_a_restarted_peer_with_a_higher_link_generation() {
    let authority = Authority::new();
    let node = Process::serving(&authority, NODE).await;
    let address = node.endpoint.local_address();
    let router = Process::calling(&authority, ROUTER);
    let client = router.client_of(&node, Class::Data);
    let mut state = client.watch_state();
    reach(&mut state, LinkState::Up { generation: 1 }, SOON).await;
    node.stop().await;
    reach(&mut state, LinkState::Down, SOON).await;
    let node = Process::serving_as(authority.identity(NODE), address).await;
    reach(&mut state, LinkState::Up { generation: 2 }, SOON).await;
    assert_eq!(client.call(echo(2), LONG_TIMEOUT).await, Ok(echoed(2)));
    drop(node);
}

#[tokio::test]
async fn a_peer_restart_is_detected_long_before_the_idle_timeout() {
    let authority = Authority::new();
    let node = Process::serving(&authority, NODE).await;
    let relay = support::Relay::to(node.endpoint.local_address()).await;
    let router = Process::calling(&authority, ROUTER);
    let client = router.client_at(NODE, relay.address(), Class::Data);
    let mut state = client.watch_state();
    reach(&mut state, LinkState::Up { generation: 1 }, SOON).await;
    // The peer behind the relay is now another process with the same identity, as after kill -9 and a restart.
    let successor = Process::serving(&authority, NODE).await;
    let started = Instant::now();
    relay.switch_to(successor.endpoint.local_address());
    assert_eq!(client.call(support::HELD, LONG_TIMEOUT).await, Err(CallError::Closed));
    assert!(started.elapsed() < IDLE_TIMEOUT / 2, "took {:?}", started.elapsed());
    assert_eq!(client.call(echo(1), LONG_TIMEOUT).await, Ok(echoed(1)));
}

#[tokio::test]
async fn calls_in_flight_fail_promptly_when_the_peer_ends() {
    let authority = Authority::new();
    let node = Process::serving(&authority, NODE).await;
    let router = Process::calling(&authority, ROUTER);
    let client = router.client_of(&node, Class::Data);
    client.call(support::introduction(), LONG_TIMEOUT).await.unwrap();
    let calls: Vec<_> = (0..100)
        .map(|_| {
            let client = client.clone();
            tokio::spawn(async move { client.call(support::HELD, LONG_TIMEOUT).await })
        })
        .collect();
    node.service.wait_held(100).await;
    let started = Instant::now();
    tokio::join!(node.endpoint.close(), async {
        for call in calls {
            assert_eq!(call.await.unwrap(), Err(CallError::Closed));
        }
        assert!(started.elapsed() < IDLE_TIMEOUT / 2, "took {:?}", started.elapsed());
    });
    assert_eq!(node.service.wait_closed().await, ROUTER);
}

#[tokio::test]
async fn a_stopping_peer_answers_what_it_has_accepted() {
    let authority = Authority::new();
    let node = Process::serving(&authority, NODE).await;
    let router = Process::calling(&authority, ROUTER);
    let client = router.client_of(&node, Class::Data);
    client.call(support::introduction(), LONG_TIMEOUT).await.unwrap();
    let call = tokio::spawn({
        let client = client.clone();
        async move { client.call(support::HELD, LONG_TIMEOUT).await }
    });
    node.service.wait_held(1).await;
    let draining = tokio::spawn({
        let supervisor = node.supervisor.clone();
        async move { supervisor.drain(SOON).await }
    });
    node.supervisor.token().cancelled().await;
    node.service.release_held(CallReply::Raft("kept".into()));
    assert_eq!(call.await.unwrap(), Ok(CallReply::Raft("kept".into())));
    timeout(SOON, draining).await.unwrap().unwrap();
    assert_eq!(
        client.call(echo(1), CallOptions::within(Duration::from_millis(300))).await,
        Err(CallError::Unreachable)
    );
}

#[tokio::test]
async fn a_peer_that_is_not_there_is_reported_as_unreachable_at_once_after_the_first_attempt() {
    let authority = Authority::new();
    let router = Process::calling(&authority, ROUTER);
    let nowhere = std::net::UdpSocket::bind("127.0.0.1:0").unwrap().local_addr().unwrap();
    let client = router.client_at(NODE, nowhere, Class::Data);
    assert_eq!(client.call(echo(1), LONG_TIMEOUT).await, Err(CallError::Unreachable));
    let at_once = timeout(Duration::ZERO, client.call(echo(1), LONG_TIMEOUT)).await;
    assert_eq!(at_once, Ok(Err(CallError::Unreachable)));
    // A new address is tried at once.
    let node = Process::serving(&authority, NODE).await;
    let mut state = client.watch_state();
    client.set_address(node.endpoint.local_address().to_string());
    reach(&mut state, LinkState::Up { generation: 1 }, SOON).await;
}

#[tokio::test]
async fn the_certificate_of_another_process_or_role_is_refused() {
    let authority = Authority::new();
    for imposter in [OTHER_NODE, ROUTER] {
        let node = Process::serving(&authority, imposter).await;
        let router = Process::calling(&authority, ROUTER);
        let client = router.client_at(NODE, node.endpoint.local_address(), Class::Data);
        assert_eq!(client.call(echo(1), LONG_TIMEOUT).await, Err(CallError::Unreachable));
        assert!(node.service.calls.lock().unwrap().is_empty());
    }
}

#[tokio::test]
async fn the_certificate_of_another_authority_is_refused_on_both_sides() {
    let (ours, theirs) = (Authority::new(), Authority::new());
    let node = Process::serving(&ours, NODE).await;
    // The caller does not trust the node.
    let stranger = Process::calling(&theirs, ROUTER);
    let client = stranger.client_of(&node, Class::Data);
    assert_eq!(client.call(echo(1), LONG_TIMEOUT).await, Err(CallError::Unreachable));
    // The caller trusts the node, but shows a certificate that the node does not trust: the handshake of TLS succeeds for
    // the caller, the introduction does not.
    let forged = tempfile::tempdir().unwrap();
    for file in ["router-1.pem", "router-1.key"] {
        std::fs::copy(theirs.dir().join(file), forged.path().join(file)).unwrap();
    }
    let files = TlsConfig {
        dir: forged.path().to_owned(),
        ca_file: ours.dir().join("ca.pem"),
        cluster: None,
        ..TlsConfig::default()
    };
    let identity = Identity::load(ROUTER, &files).unwrap();
    let supervisor = Supervisor::new();
    let endpoint = Endpoint::bind(EndpointConfig::client(Arc::new(identity)), &supervisor).unwrap();
    let peer = PeerAddress { name: NODE, address: node.endpoint.local_address().to_string() };
    let client = endpoint.peer(peer, Class::Data, Arc::new(support::Notices::default()));
    let state = client.watch_state();
    assert_eq!(client.call(echo(1), LONG_TIMEOUT).await, Err(CallError::Unreachable));
    assert_eq!(*state.borrow(), LinkState::Down);
    assert!(node.service.calls.lock().unwrap().is_empty());
}

#[tokio::test]
async fn a_peer_of_another_cluster_is_rejected_despite_a_shared_authority() {
    let authority = Authority::new();
    let serving = |cluster| Process::serving_as(authority.identity_in(cluster, NODE), ANY_PORT);
    let (prod, nameless) = (serving(Some("prod")).await, serving(None).await);
    for (cluster, is_welcome) in [(Some("prod"), true), (Some("staging"), false), (None, false)] {
        let router = Process::calling_as(authority.identity_in(cluster, ROUTER));
        let called = router.client_of(&prod, Class::Data).call(echo(1), LONG_TIMEOUT).await;
        assert_eq!(called.is_ok(), is_welcome, "{cluster:?}: {called:?}");
    }
    // Knowing the server's name is not enough: the caller's certificate must be of the same cluster.
    authority.identity_in(Some("staging"), ROUTER);
    let closed = support::send_raw(&authority, nameless.endpoint.local_address(), &[0]).await;
    assert!(closed.contains("router-1.staging.tertulia.internal"), "{closed}");
}

#[tokio::test]
async fn certificates_replaced_on_disk_take_effect_without_a_restart() {
    let authority = Authority::new();
    let (node, router) = (Process::serving(&authority, NODE).await, Process::calling(&authority, ROUTER));
    let before = router.client_of(&node, Class::Data);
    before.call(echo(1), LONG_TIMEOUT).await.unwrap();
    assert!(!node.endpoint.renew_credentials().unwrap(), "nothing has changed");

    authority.replace();
    assert!(node.endpoint.renew_credentials().unwrap());
    before.call(echo(2), LONG_TIMEOUT).await.expect("connections that are there go on");
    let late = router.client_of(&node, Class::Data);
    assert_eq!(late.call(echo(3), LONG_TIMEOUT).await, Err(CallError::Unreachable), "it goes by the old authority");
    assert!(router.endpoint.renew_credentials().unwrap());
    router.client_of(&node, Class::Data).call(echo(4), LONG_TIMEOUT).await.unwrap();

    std::fs::write(authority.dir().join("node-1.pem"), "half a cert").unwrap();
    assert!(node.endpoint.renew_credentials().is_err());
    router.client_of(&node, Class::Raft).call(echo(5), LONG_TIMEOUT).await.expect("the old ones stay");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn notices_arrive_in_order_and_are_bounded() {
    const NOTICES: u64 = 5_000;
    let authority = Authority::new();
    let node = Process::serving(&authority, NODE).await;
    let router = Process::calling(&authority, ROUTER);
    let client = router.client_of(&node, Class::Data);
    client.call(echo(1), LONG_TIMEOUT).await.unwrap();
    let connection = node.service.connections.lock().unwrap()[0].clone();
    for number in 0..NOTICES {
        connection.notify(support::numbered(number)).unwrap();
    }
    let received = router.notices.wait(NOTICES as usize).await;
    let expected: Vec<_> = (0..NOTICES).map(|number| (NODE, 1, support::numbered(number))).collect();
    assert!(received == expected, "notices are missing or out of order");
    router.stop().await;
    assert_eq!(node.service.wait_closed().await, ROUTER);
    assert!(connection.is_closed());
    assert!(connection.notify(support::numbered(0)).is_err());
}

#[tokio::test]
async fn a_closed_connection_takes_no_call_and_ends_although_the_peer_does_not_read() {
    let authority = Authority::new();
    let node = Process::serving(&authority, NODE).await;
    let quic = support::connect_raw(&authority, node.endpoint.local_address()).await;
    let (mut send, _never_read) = quic.open_bi().await.unwrap();
    let frame = |call| {
        let mut bytes = bytes::BytesMut::new();
        encode_frame(&Frame::Call { id: 1, trace: None, call }, &mut bytes).unwrap();
        bytes
    };
    // The answer to this call exceeds the stream's flow-control window.
    let large = frame(Call::Raft(vec![0; 4 << 20].into()));
    let first = frame(support::introduction());
    send.write_all(&[&[Class::Data as u8], &first[..], &large[..], &frame(support::HELD)].concat()).await.unwrap();
    node.service.wait_held(1).await;

    node.service.connections.lock().unwrap()[0].close("revoked");
    send.write_all(&frame(echo(1))).await.unwrap();
    timeout(2 * SOON, quic.closed()).await.expect("the connection stayed open");
    assert_eq!(node.service.calls.lock().unwrap().len(), 2);
}

#[tokio::test]
async fn a_call_before_the_introduction_closes_the_connection() {
    let authority = Authority::new();
    let node = Process::serving(&authority, NODE).await;
    let mut bytes = bytes::BytesMut::from(&[Class::Data as u8][..]);
    encode_frame(&Frame::Call { id: 1, trace: None, call: echo(1) }, &mut bytes).unwrap();
    support::send_raw(&authority, node.endpoint.local_address(), &bytes).await;
    assert_eq!(*node.service.calls.lock().unwrap(), []);
}

#[tokio::test]
async fn a_frame_above_the_limit_closes_the_connection_with_a_clear_reason() {
    let authority = Authority::new();
    let node = Process::serving(&authority, NODE).await;
    let cases: [(&[u8], &str); 4] = [
        (&[2, 0xff, 0xff, 0xff, 0xff], "bad frame: frame too large: 4294967295 bytes, at most 8388608 are allowed"),
        (&[2, 0, 0, 0, 1, 0xc1], "bad frame: malformed frame"),
        (&[2, 0, 0, 0, 7, 0x81, 0xa6, b'N', b'o', b't', b'i', b'c'], "bad frame: malformed frame"),
        (&[9], "unknown traffic class"),
    ];
    for (bytes, reason) in cases {
        let closed = support::send_raw(&authority, node.endpoint.local_address(), bytes).await;
        assert!(closed.contains(reason), "{closed:?} does not say {reason:?}");
    }
}

#[tokio::test]
async fn a_process_below_the_clusters_level_exits_without_making_a_call() {
    let authority = Authority::new();
    let node = Process::serving(&authority, NODE).await;
    *node.service.outdated.lock().unwrap() = Some(Outdated { cluster: LEVEL.next(), process: LEVEL });
    let router = Process::calling(&authority, ROUTER);
    let client = router.client_of(&node, Class::Data);
    assert_eq!(client.call(echo(1), LONG_TIMEOUT).await, Err(CallError::Unreachable));
    let ended = timeout(SOON, router.supervisor.wait_for_end()).await.unwrap().unwrap();
    assert_matches!(&ended, ExitReason::TaskFailed { task } if task == "membership");
    assert!(node.service.calls.lock().unwrap().is_empty());
}

#[tokio::test]
async fn dropping_the_last_client_closes_the_connection() {
    let authority = Authority::new();
    let node = Process::serving(&authority, NODE).await;
    let router = Process::calling(&authority, ROUTER);
    let client = router.client_of(&node, Class::Data);
    client.call(echo(1), LONG_TIMEOUT).await.unwrap();
    drop(client);
    assert_eq!(node.service.wait_closed().await, ROUTER);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn roles_of_one_process_reach_each_other_through_memory() {
    const NOTICES: u64 = 5_000;
    let authority = Authority::new();
    let neighbours = Neighbours::new([NODE]);
    let (mut node, mut router) = (Process::calling(&authority, NODE), Process::calling(&authority, ROUTER));
    node.endpoint = node.endpoint.beside(neighbours.clone());
    router.endpoint = router.endpoint.beside(neighbours);
    // Nothing listens at this address. It is never used, because the peer is in the same process.
    let client = router.client_at(NODE, "127.0.0.1:1".parse().unwrap(), Class::Data);

    // A call made before the node starts serving waits for it.
    let (first, ()) = tokio::join!(client.call(echo(1), LONG_TIMEOUT), async {
        tokio::time::sleep(Duration::from_millis(20)).await;
        node.endpoint.serve(node.service.clone());
    });
    assert_eq!(first, Ok(echoed(1)));
    let large = bytes::Bytes::from(vec![7; tertulia_wire::limits::CLUSTER_FRAME_BYTES - 100]);
    assert_eq!(client.call(Call::Raft(large.clone()), LONG_TIMEOUT).await, Ok(CallReply::Raft(large)));
    let connection = node.service.connections.lock().unwrap()[0].clone();
    assert_eq!((connection.peer(), connection.class()), (ROUTER, Class::Data));
    for number in 0..NOTICES {
        connection.notify(support::numbered(number)).unwrap();
    }
    let received = router.notices.wait(NOTICES as usize).await;
    let expected: Vec<_> = (0..NOTICES).map(|number| (NODE, 1, support::numbered(number))).collect();
    assert!(received == expected, "notices are missing or out of order");

    let mut state = client.watch_state();
    assert_matches!(*state.borrow_and_update(), LinkState::Up { generation: 1 });
    node.stop().await;
    timeout(SOON, state.wait_for(|state| *state == LinkState::Down)).await.unwrap().unwrap();
    assert!(client.call(echo(2), LONG_TIMEOUT).await.is_err());
}
