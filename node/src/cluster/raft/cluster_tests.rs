//! Tests of consensus among three members while one is down, lagging, partitioned or sent invalid requests.

use std::{assert_matches, collections::BTreeMap, sync::Arc, time::Duration};

use tertulia_runtime::tasks::Supervisor;
use tertulia_shard_map::{ChangeRefused, ClusterId, Incarnation, MapVersion, NodeId, ShardMap};
use tertulia_test_support::eventually;

use super::{
    ProposeError, Raft, RaftConfig,
    test_cluster::{CLUSTER, Cluster, DEADLINE},
    types::LogId,
};

fn has_started(node: u32, incarnation: u64) -> impl Fn(&ShardMap) -> bool {
    move |map| map.node(NodeId::new(node)).is_some_and(|node| node.incarnation == Incarnation::new(incarnation))
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_change_through_any_member_reaches_the_map_of_all() {
    let cluster = Cluster::initialised().await;
    let leader = cluster.leader(None).await;
    let follower = &cluster.members[&cluster.any_but(leader)].raft;

    assert_eq!(follower.propose(cluster.started(1, 1)).await, Err(ProposeError::NotLeader { leader: Some(leader) }));
    let version = follower.propose_anywhere(cluster.started(1, 1), DEADLINE).await.unwrap();
    assert_eq!(version, MapVersion::new(2));
    for member in cluster.members.values() {
        member.wait_for_map(has_started(1, 1)).await;
        assert_eq!(member.version(), Some(version));
    }

    let stale = ChangeRefused::StaleIncarnation { node: NodeId::new(1), known: Incarnation::new(1) };
    let refused = cluster.members[&leader].raft.propose(cluster.started(1, 1)).await;
    assert_eq!(refused, Err(ProposeError::Refused(stale.clone())));
    let refused = follower.propose_anywhere(cluster.started(1, 1), DEADLINE).await;
    assert_eq!(refused, Err(ProposeError::RefusedByLeader(stale.to_string())));

    let read = cluster.members[&leader].raft.read_linearizable().await.unwrap();
    assert_eq!(read.map(|map| map.version()), Some(version));
    assert_matches!(follower.read_linearizable().await, Err(ProposeError::NotLeader { .. }));
    cluster.stop().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_cluster_is_initialised_once() {
    let cluster = Cluster::start().await;
    let first = &cluster.members[&NodeId::new(1)].raft;
    assert_eq!(first.propose(cluster.started(1, 1)).await, Err(ProposeError::NotInitialised));
    assert_eq!(first.status().members, BTreeMap::new());

    let mut others = cluster.addresses.clone();
    others.remove(&NodeId::new(1));
    assert_eq!(first.initialise(others, cluster.genesis(CLUSTER)).await, Err(ProposeError::NotAMember));

    let addresses = &cluster.addresses;
    assert_eq!(first.initialise(addresses.clone(), cluster.genesis(CLUSTER)).await, Ok(ClusterId::from_u128(CLUSTER)));
    let again = Err(ProposeError::Refused(ChangeRefused::AlreadyInitialised(ClusterId::from_u128(CLUSTER))));
    for member in cluster.members.values() {
        member.wait_for_map(|_| true).await;
        assert_eq!(member.raft.initialise(addresses.clone(), cluster.genesis(8)).await, again);
    }
    let members = first.status().members;
    assert_eq!(
        members.into_iter().map(|(node, member)| (node, member.address)).collect::<BTreeMap<_, _>>(),
        *addresses
    );
    cluster.stop().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_new_leader_is_elected_when_the_leader_stops_and_the_old_one_catches_up_on_restart() {
    let mut cluster = Cluster::initialised().await;
    let lost = cluster.leader(None).await;
    cluster.stop_member(lost).await;

    let survivor = cluster.any_but(lost);
    let version = cluster.members[&survivor].raft.propose_anywhere(cluster.started(2, 1), DEADLINE).await.unwrap();
    assert_ne!(cluster.leader(None).await, lost);

    cluster.start_member(lost).await;
    let back = &cluster.members[&lost];
    assert!(back.version().is_some(), "the map of before is there at once");
    back.wait_for_map(has_started(2, 1)).await;
    assert_eq!(back.version(), Some(version));
    let version = back.raft.propose_anywhere(cluster.started(lost.get(), 9), DEADLINE).await.unwrap();
    for member in cluster.members.values() {
        member.wait_for_map(|map| map.version() == version).await;
    }
    cluster.stop().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_member_that_missed_the_log_gets_a_snapshot() {
    let mut cluster = Cluster::initialised().await;
    let leader = cluster.leader(None).await;
    let late = cluster.any_but(leader);
    cluster.stop_member(late).await;

    let raft = &cluster.members[&leader].raft;
    let version = raft.propose(cluster.started(2, 1)).await.unwrap();
    // A linearizable read waits until the status shows what it read.
    raft.read_linearizable().await.unwrap();
    let applied = raft.status().applied;
    raft.inner.raft.trigger().snapshot().await.unwrap();
    let wait = raft.inner.raft.wait(Some(DEADLINE));
    let is_taken = |snapshot: Option<LogId>| snapshot.is_some_and(|snapshot| snapshot.index >= applied);
    wait.metrics(|metrics| is_taken(metrics.snapshot), "a snapshot").await.unwrap();
    raft.inner.raft.trigger().purge_log(applied).await.unwrap();
    wait.metrics(|metrics| is_taken(metrics.purged), "a purge").await.unwrap();

    cluster.start_member(late).await;
    let late = &cluster.members[&late];
    late.wait_for_map(|map| map.version() == version).await;
    let received = late.raft.inner.raft.wait(Some(DEADLINE));
    received.metrics(|metrics| is_taken(metrics.snapshot), "a received snapshot").await.unwrap();
    cluster.stop().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_member_that_returns_with_an_older_copy_of_its_log_catches_up() {
    let mut cluster = Cluster::initialised().await;
    let leader = cluster.leader(None).await;
    let (copied, raft) = (cluster.any_but(leader), cluster.members[&leader].raft.clone());
    let file = cluster.folder_of(copied).join(super::disk::FILE_NAME);
    cluster.members[&copied].wait_for_map(|_| true).await;
    cluster.stop_member(copied).await;
    let copy = std::fs::read(&file).unwrap();
    cluster.start_member(copied).await;
    for incarnation in 1..=10 {
        raft.propose_anywhere(cluster.started(2, incarnation), DEADLINE).await.unwrap();
        cluster.members[&copied].wait_for_map(has_started(2, incarnation)).await;
    }

    cluster.stop_member(copied).await;
    std::fs::write(&file, copy).unwrap();
    cluster.start_member(copied).await;
    // An election would hide the case, because a new leader knows nothing of what the member had.
    cluster.members[&copied].raft.inner.raft.runtime_config().elect(false);
    cluster.members[&copied].wait_for_map(has_started(2, 10)).await;
    cluster.stop().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn watch_channels_stay_open_after_raft_stops_until_its_handle_is_dropped() {
    let mut cluster = Cluster::initialised().await;
    let raft = cluster.members[&NodeId::new(1)].raft.clone();
    let (map, leadership) = (raft.map(), raft.leadership());
    cluster.stop_member(NodeId::new(1)).await;
    assert!(map.has_changed().is_ok() && leadership.has_changed().is_ok());
    drop(raft);
    assert!(map.has_changed().is_err() && leadership.has_changed().is_err());
    cluster.stop().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_leader_that_is_cut_off_commits_nothing() {
    let cluster = Cluster::initialised().await;
    let cut_off = cluster.leader(None).await;
    cluster.cut_off.send_replace(vec![cut_off]);

    let minority = cluster.members[&cut_off].raft.clone();
    let (lost, read) = tokio::join!(minority.propose(cluster.started(3, 5)), minority.read_linearizable());
    assert_matches!(lost, Err(ProposeError::Timeout | ProposeError::NotLeader { .. }));
    assert_matches!(read, Err(ProposeError::Timeout | ProposeError::NotLeader { .. }));

    let majority = cluster.leader(Some(cut_off)).await;
    let version = cluster.members[&majority].raft.propose(cluster.started(3, 1)).await.unwrap();
    assert_eq!(version, MapVersion::new(2), "what the minority wrote was never applied");
    assert_eq!(cluster.members[&cut_off].version(), Some(MapVersion::new(1)));
    eventually("it to notice that nobody answers", async || (!minority.is_led()).then_some(())).await;
    assert!(cluster.members[&majority].raft.is_led());

    cluster.cut_off.send_replace(vec![]);
    let healed = &cluster.members[&cut_off];
    healed.wait_for_map(|map| map.version() >= version).await;
    healed.wait_for_map(has_started(3, 1)).await;
    assert_eq!(healed.version(), Some(version));
    cluster.stop().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_leader_that_has_just_lost_its_majority_is_not_still_led() {
    let cluster = Cluster::initialised().await;
    let leader = cluster.leader(None).await;
    let raft = &cluster.members[&leader].raft;
    eventually("a heartbeat to be acknowledged", async || raft.is_still_led().await.then_some(())).await;
    cluster.cut_off.send_replace(vec![leader]);
    assert!(!raft.is_still_led().await);
    cluster.stop().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_only_voter_stays_led_while_nothing_is_written() {
    let cluster = Cluster::initialised().await;
    let leader = cluster.leader(None).await;
    let raft = &cluster.members[&leader].raft;
    raft.set_voters(&[leader].into()).await.unwrap();
    cluster.cut_off.send_replace(vec![leader]);
    tokio::time::sleep(raft.inner.leaderless_max).await;
    assert!(raft.is_led());
    cluster.stop().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_request_with_a_forged_sender_or_unknown_format_is_rejected() {
    let cluster = Cluster::initialised().await;
    let leader = cluster.leader(None).await;
    let follower = cluster.any_but(leader);
    let status = cluster.members[&follower].raft.status();

    let vote = openraft::Vote::new(status.term + 100, u64::from(leader.get()));
    let forged =
        super::codec::encode(&super::rpc::Request::Vote(openraft::raft::VoteRequest::new(vote, None))).unwrap();
    let mut foreign = forged.clone();
    foreign[0] = 9;
    for (from, request) in [(follower, forged), (leader, foreign), (leader, vec![])] {
        let (sender, receiver) = tokio::sync::oneshot::channel();
        cluster.members[&follower].raft.handle(from, &request.into(), |answer| sender.send(answer).unwrap());
        let answer = super::codec::decode(&receiver.await.unwrap()).unwrap();
        assert_matches!(answer, super::rpc::Response::Failed(_));
    }
    assert_eq!(cluster.members[&follower].raft.status().term, status.term);
    cluster.stop().await;
}

#[tokio::test]
async fn a_damaged_log_is_a_clear_error_at_the_start() {
    let folder = tempfile::tempdir().unwrap();
    std::fs::write(folder.path().join(super::disk::FILE_NAME), "not a log").unwrap();
    let config = RaftConfig {
        node: NodeId::new(1),
        dir: folder.path().to_owned(),
        heartbeat: Duration::from_millis(50),
        election_min: Duration::from_millis(150),
        election_max: Duration::from_millis(300),
    };
    let make_client = |_: NodeId, _: &str| unreachable!("a start connects to nobody");
    let error = Raft::start(config, Arc::new(make_client), &Supervisor::new()).await.err().unwrap();
    assert!(format!("{error:#}").starts_with("cannot open the Raft log"), "{error:#}");
}
