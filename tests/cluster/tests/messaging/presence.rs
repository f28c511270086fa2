//! Who is online is in Redis, for the app's other services; and Redis is needed for nothing else.

use tertulia_shard_map::UserId;
use tertulia_test_support::{Client, Cluster, Member, eventually};
use tertulia_wire::client::{Command, PresenceQuery, Reply};
use tokio::{
    io::{AsyncReadExt, AsyncWriteExt},
    net::TcpStream,
};

/// What another service would ask.
async fn is_online(cluster: &Cluster, user: UserId) -> bool {
    let mut redis = TcpStream::connect(cluster.address(Member::Redis)).await.expect("Redis listens");
    redis.write_all(format!("EXISTS user:online:{user}\r\n").as_bytes()).await.expect("Redis reads");
    let mut answer = [0; 4];
    redis.read_exact(&mut answer).await.expect("Redis answers");
    &answer == b":1\r\n"
}

#[tokio::test]
async fn a_user_is_online_while_a_session_is_attached() {
    let cluster = Cluster::builder().long_timeouts().start().await;
    let phone = cluster.connect(1, "ana").await;
    let laptop = cluster.connect(2, "ana").await;
    let ana = phone.user();
    eventually("ana to be online", async || is_online(&cluster, ana).await.then_some(())).await;
    phone.close().await;
    let bea = cluster.connect(2, "bea").await;
    eventually("bea to be online", async || is_online(&cluster, bea.user()).await.then_some(())).await;
    assert!(is_online(&cluster, ana).await, "the laptop is still there");
    laptop.close().await;
    eventually("ana to be offline", async || (!is_online(&cluster, ana).await).then_some(())).await;
    cluster.assert_no_errors();
}

#[tokio::test]
async fn presence_is_not_written_to_redis_when_disabled() {
    let cluster = Cluster::builder().nodes(1).set("node.presence_in_redis", false).long_timeouts().start().await;
    let (mut ana, mut bea) = (cluster.connect(1, "ana").await, cluster.connect(2, "bea").await);
    assert_eq!(ana.send(bea.user(), "t1", "hello").await, bea.new_message().await);
    assert!(!is_online(&cluster, ana.user()).await);
    cluster.assert_no_errors();
}

#[tokio::test]
async fn messages_are_delivered_without_redis_and_presence_recovers_with_it() {
    let cluster = Cluster::builder().long_timeouts().start().await;
    let mut ana = cluster.connect(1, "ana").await;
    cluster.kill(Member::Redis);
    let mut bea = cluster.connect(2, "bea").await;
    let sent = ana.send(bea.user(), "t1", "still here?").await;
    assert_eq!(bea.new_message().await, sent);
    cluster.start(Member::Redis);
    cluster.wait_ready(Member::Redis).await;
    let carla = cluster.connect(1, "carla").await;
    eventually("presence to be published again", async || is_online(&cluster, carla.user()).await.then_some(())).await;
    cluster.assert_no_errors();
}

#[tokio::test]
async fn at_its_watch_limit_a_node_reports_unwatched_users_and_accepts_them_once_there_is_room() {
    let cluster =
        Cluster::builder().nodes(1).routers(1).set("node.presence_watches_max", 3).long_timeouts().start().await;
    let (mut ana, mut bea) = (cluster.connect(1, "ana").await, cluster.connect(1, "bea").await);
    let mut peers = Vec::new();
    for name in ["carla", "dora"] {
        let peer = cluster.connect(1, name).await;
        ana.send(peer.user(), name, "hello").await;
        bea.send(peer.user(), name, "hello").await;
        peers.push(peer);
    }
    let subscribe = Command::SubscribePresence(PresenceQuery { user_ids: peers.iter().map(Client::user).collect() });
    let unwatched = async |client: &mut Client| match client.call(subscribe.clone()).await {
        Reply::Presence(list) => {
            assert_eq!(list.users.len(), 2);
            list.unwatched.len()
        }
        other => panic!("{other:?}"),
    };
    assert_eq!((unwatched(&mut ana).await, unwatched(&mut bea).await), (0, 1));
    assert_eq!(cluster.metric(Member::Node(1), "tertulia_node_presence_watches_refused_total").await, 1.0);
    ana.close().await;
    eventually("the last watch to be taken", async || (unwatched(&mut bea).await == 0).then_some(())).await;
    cluster.assert_no_errors();
}
