//! Tests of a real router's client port: admission, draining, and buffering for clients that do not read.

use std::{
    assert_matches,
    net::SocketAddr,
    time::{Duration, Instant},
};

use futures_util::{StreamExt, stream};
use tertulia_wire::{
    client::{Command, Format, Outbound, Push, Reply, ResyncReason},
    cluster::Refusal,
};
use tokio::{
    io::{AsyncReadExt, AsyncWriteExt},
    net::{TcpSocket, TcpStream},
    time::timeout,
};

use crate::fake::{
    Cluster, WITHIN,
    client::{TestClient, get, message, user},
    node::Act,
};

/// Sends a handshake with extra `headers`. Returns the open connection and the response.
async fn handshake(address: SocketAddr, headers: &str) -> (TcpStream, String) {
    let mut stream = TcpStream::connect(address).await.unwrap();
    let request = format!(
        "GET /v1/ws HTTP/1.1\r\nhost: test\r\nupgrade: websocket\r\nconnection: upgrade\r\nsec-websocket-version: 13\r\n\
         sec-websocket-key: dGhlIHNhbXBsZSBub25jZQ==\r\nsec-websocket-protocol: tertulia.v1.json\r\n{headers}\r\n"
    );
    stream.write_all(request.as_bytes()).await.unwrap();
    let mut head = Vec::new();
    while !head.ends_with(b"\r\n\r\n") {
        head.push(timeout(WITHIN, stream.read_u8()).await.expect("no answer").unwrap());
    }
    (stream, String::from_utf8(head).unwrap())
}

fn retry_after(head: &str) -> u64 {
    let value = head.lines().find_map(|line| line.strip_prefix("retry-after: "));
    value.unwrap_or_else(|| panic!("no Retry-After: {head}")).parse().unwrap()
}

#[tokio::test]
async fn handshakes_beyond_the_rate_limit_get_a_retry_delay() {
    let cluster = Cluster::start(&["router.handshakes_burst=3", "router.handshakes_per_second=1"]).await;
    let address = cluster.router.address;
    let mut kept = Vec::new();
    for _ in 0..3 {
        let (stream, head) = handshake(address, "").await;
        assert!(head.starts_with("HTTP/1.1 101"), "{head}");
        kept.push(stream);
    }
    let mut waits = Vec::new();
    for _ in 0..5 {
        let (_, head) = handshake(address, "").await;
        assert!(head.starts_with("HTTP/1.1 503"), "{head}");
        waits.push(retry_after(&head));
    }
    assert!(waits[4] > waits[0] && waits[4] >= 4, "a storm comes back as a stream: {waits:?}");
    assert_eq!(get(address, "/health/live").await.status, 200, "only handshakes are paced");
    cluster.stop().await;
}

#[tokio::test]
async fn clients_behind_a_trusted_proxy_are_counted_by_their_own_addresses() {
    let settings = ["router.connections_per_address=2", "router.trusted_proxies=127.0.0.0/8"];
    let cluster = Cluster::start(&settings).await;
    let address = cluster.router.address;
    let forwarded = async |client: &str| handshake(address, &format!("x-forwarded-for: 192.0.2.9, {client}\r\n")).await;
    let first = forwarded("198.51.100.1").await;
    let second = forwarded("198.51.100.1").await;
    assert!(first.1.starts_with("HTTP/1.1 101") && second.1.starts_with("HTTP/1.1 101"));
    let (_, head) = forwarded("198.51.100.1").await;
    assert!(head.starts_with("HTTP/1.1 503") && retry_after(&head) >= 5, "{head}");
    assert!(forwarded("198.51.100.2").await.1.starts_with("HTTP/1.1 101"));
    drop(first);
    let admitted = timeout(WITHIN, async { while !forwarded("198.51.100.1").await.1.starts_with("HTTP/1.1 101") {} });
    assert!(admitted.await.is_ok(), "a place is given back when its session has ended");
    cluster.stop().await;
}

#[tokio::test]
async fn connections_above_the_global_limit_get_503() {
    let cluster = Cluster::start(&["router.sessions_max=1"]).await;
    let address = cluster.router.address;
    let mut kept = Vec::new();
    let refused = timeout(WITHIN, async {
        loop {
            let mut stream = TcpStream::connect(address).await.unwrap();
            let mut answer = [0; 12];
            // An admitted connection gets no response before it sends a request, so its read times out.
            match timeout(Duration::from_millis(5), stream.read_exact(&mut answer)).await {
                Ok(read) => break read.map(|_| String::from_utf8_lossy(&answer).into_owned()),
                Err(_) => kept.push(stream),
            }
        }
    });
    assert_eq!(refused.await.unwrap().unwrap(), "HTTP/1.1 503");
    assert_eq!(kept.len(), 257);
    kept.clear();
    timeout(WITHIN, async { while !live(address).await {} }).await.unwrap();
    cluster.stop().await;
}

async fn live(address: SocketAddr) -> bool {
    let Ok(mut stream) = TcpStream::connect(address).await else { return false };
    let request = b"GET /health/live HTTP/1.1\r\nhost: test\r\nconnection: close\r\n\r\n";
    let mut answer = String::new();
    tokio::io::AsyncWriteExt::write_all(&mut stream, request).await.is_ok()
        && stream.read_to_string(&mut answer).await.is_ok()
        && answer.starts_with("HTTP/1.1 200")
}

/// When a client got `goaway`, and when it was closed.
struct Left {
    notified: Duration,
    closed: Duration,
}

#[tokio::test]
async fn a_stopping_router_drains_its_sessions_in_batches() {
    const SESSIONS: usize = 60;
    const DRAIN: Duration = Duration::from_secs(4);
    // At ten sessions per 100 ms, all are notified within 0.6 s of the 2 s available.
    let cluster = Cluster::start(&["router.drain_ms=4000", "router.handshakes_per_second=200"]).await;
    let _node = cluster.node(1).await;
    let address = cluster.router.address;
    let mut clients = Vec::new();
    for n in 0..SESSIONS {
        clients.push(TestClient::sign_in(address, &format!("user-{n}"), Format::Json).await.0);
    }
    let began = Instant::now();
    cluster.supervisor.shut_down();
    let stopped = tokio::spawn(async move {
        cluster.supervisor.drain(WITHIN).await;
        began.elapsed()
    });
    let unready = get(address, "/health/ready").await;
    assert!(unready.status == 503 && unready.body.contains("the router is stopping"), "{unready:?}");
    let (_, refused) = handshake(address, "").await;
    assert!(refused.starts_with("HTTP/1.1 503") && retry_after(&refused) >= 1, "{refused}");

    let left: Vec<Left> = stream::iter(clients)
        .map(async |mut client| {
            let Push::GoAway(goaway) = client.push().await else { panic!("no goaway") };
            assert_eq!(goaway.retry_after_ms, 1000);
            let notified = began.elapsed();
            let id = client.send(&Command::Ping).await;
            assert_eq!(client.reply(id).await, Reply::Pong, "it still serves");
            assert_eq!(u16::from(client.closed().await.code), 1001);
            Left { notified, closed: began.elapsed() }
        })
        .buffer_unordered(SESSIONS)
        .collect()
        .await;
    let notified_by = |at_ms: u64| left.iter().filter(|left| left.notified < Duration::from_millis(at_ms)).count();
    assert!(notified_by(250) <= 30, "{} were told at once", notified_by(250));
    assert!(left.iter().all(|left| left.notified < DRAIN), "all are told in time");
    assert!(left.iter().all(|left| left.closed >= DRAIN / 4), "each has a second to go by itself");
    let took = timeout(WITHIN, stopped).await.unwrap().unwrap();
    assert!(took < DRAIN, "{took:?}");
    assert!(TcpStream::connect(address).await.is_err(), "the port is closed");
}

#[tokio::test]
async fn a_stopping_router_finishes_what_is_in_flight_and_ends_in_time() {
    const DRAIN: Duration = Duration::from_secs(5);
    let cluster = Cluster::start(&["router.drain_ms=5000"]).await;
    let node = cluster.node(1).await;
    let (mut alice, _) = TestClient::sign_in(cluster.router.address, "alice", Format::Json).await;
    let (mut stuck, _) = TestClient::sign_in(cluster.router.address, "stuck", Format::Json).await;
    node.script([Act::Hang]);
    stuck.send(&message(user("bob"), "never", "hello")).await;
    node.until("the append arrived", |memory| memory.appends.len() == 1).await;
    node.script((0..1000).map(|_| Act::Refuse(Refusal::NotServing)));
    let id = alice.send(&message(user("bob"), "late", "hello")).await;
    node.until("the append arrived", |memory| memory.appends.len() == 2).await;

    let began = Instant::now();
    let supervisor = cluster.supervisor.clone();
    let stopped = tokio::spawn(async move { supervisor.drain(WITHIN).await });
    assert_matches!(alice.push().await, Push::GoAway(_));
    // Wait past the time at which an idle session would be closed.
    tokio::time::sleep_until((began + DRAIN / 4 + Duration::from_millis(500)).into()).await;
    node.memory().script.clear();
    assert_matches!(alice.reply(id).await, Reply::Ack(_));
    assert_eq!(u16::from(alice.closed().await.code), 1001);
    assert!(began.elapsed() < DRAIN);
    // An unanswered command does not keep the router from stopping.
    assert_eq!(u16::from(stuck.closed().await.code), 1001);
    drop((alice, stuck));
    timeout(WITHIN, stopped).await.unwrap().unwrap();
    let took = began.elapsed();
    assert!(took >= DRAIN - Duration::from_millis(100) && took < 2 * DRAIN, "{took:?}");
    cluster.router.endpoint.close().await;
}

#[tokio::test]
async fn a_stopping_router_keeps_listening_briefly_even_without_sessions() {
    let cluster = Cluster::start(&["router.drain_ms=4000"]).await;
    let address = cluster.router.address;
    let began = Instant::now();
    cluster.supervisor.shut_down();
    let unready = get(address, "/health/ready").await;
    assert!(unready.status == 503 && unready.body.contains("the router is stopping"), "{unready:?}");
    cluster.supervisor.drain(WITHIN).await;
    let took = began.elapsed();
    assert!(took >= Duration::from_secs(1) && took < Duration::from_secs(4), "{took:?}");
    assert!(TcpStream::connect(address).await.is_err(), "the port is closed");
}

#[tokio::test]
async fn buffering_for_a_stalled_client_is_bounded_and_blocks_no_other_client() {
    const QUEUE_BYTES: usize = 64 * 1024;
    // The kernel doubles the router's requested buffer size, and at most all of it is payload. The client's own receive
    // buffer is small.
    const KERNEL_BYTES: usize = 2 * 128 * 1024;
    const CLIENT_BYTES: usize = 4 * 16 * 1024;
    const TEXT_BYTES: usize = 8_000;
    let cluster = Cluster::start(&["router.session_queue_bytes=65536"]).await;
    let node = cluster.node(1).await;
    let address = cluster.router.address;
    let (mut deaf, deaf_welcome) = TestClient::sign_in(address, "deaf", Format::Json).await;
    let (mut alice, alice_welcome) = TestClient::sign_in(address, "alice", Format::Json).await;
    let text = "x".repeat(TEXT_BYTES);
    for seq in 1..=300 {
        node.push(deaf_welcome.session_id, seq, &text);
        node.push(alice_welcome.session_id, seq, "hi");
        let Push::New(new) = alice.push().await else { panic!("no message") };
        assert_eq!(new.message.seq.get(), seq, "nothing of it is lost");
    }
    // Everything that the client reads before the `resync` was buffered for it.
    let mut held = 0;
    loop {
        match deaf.next().await {
            Outbound::Push(Push::New(new)) => held += new.message.content.unwrap().len(),
            Outbound::Push(Push::Resync(resync)) => break assert_eq!(resync.reason, ResyncReason::Overflow),
            other => panic!("unexpected: {other:?}"),
        }
    }
    // The queue's limit applies twice: to the push queue, and to the driver's output buffer.
    let most = 2 * QUEUE_BYTES + KERNEL_BYTES + CLIENT_BYTES;
    assert!(held < most, "{held} bytes were held, at most {most} may be");
    cluster.stop().await;
}

#[tokio::test]
async fn a_client_that_never_reads_is_closed_as_too_slow() {
    let cluster = Cluster::start(&["router.session_queue_bytes=65536", "router.ping_interval_ms=4000"]).await;
    let node = cluster.node(1).await;
    let (deaf, welcome) = TestClient::sign_in(cluster.router.address, "deaf", Format::Json).await;
    let text = "x".repeat(16_000);
    let began = Instant::now();
    for seq in 1..=100 {
        node.push(welcome.session_id, seq, &text);
    }
    node.until("the session is closed", |memory| memory.detached.contains(&welcome.session_id)).await;
    let took = began.elapsed();
    // A blocked write closes the session after one ping interval, whereas silence alone would take two.
    assert!(took >= Duration::from_millis(3900) && took < Duration::from_millis(7900), "{took:?}");
    drop(deaf);
    cluster.stop().await;
}

#[tokio::test]
async fn a_client_that_reads_no_answers_is_cut_off() {
    let cluster = Cluster::start(&["router.ping_interval_ms=500"]).await;
    let socket = TcpSocket::new_v4().unwrap();
    socket.set_recv_buffer_size(16 * 1024).unwrap();
    let mut deaf = socket.connect(cluster.router.address).await.unwrap();
    // Send requests without reading responses, until the router drops the connection and a write fails.
    let request = b"GET /v1/openapi.json HTTP/1.1\r\nhost: test\r\n\r\n";
    let asking = async { while deaf.write_all(request).await.is_ok() {} };
    timeout(WITHIN, asking).await.expect("it is still connected");
    cluster.stop().await;
}
