use std::time::Duration;

use axum::{Json, body::to_bytes, response::IntoResponse};
use tertulia_queue::{Depth, QueueName};
use tertulia_shard_map::{
    Change, ChangeDescription, Incarnation, MapVersion, MovingSlot, NewMove, NewNode, NewStore, SlotCount, Weight,
    apply,
};
use tertulia_wire::cluster::{Levels, NodeLoad, NodeStatus, ProcessLevel, SlotLoad, StoreSeen};
use tokio::time::Instant;

use super::*;
use crate::{
    admin::console::{
        measure::{Reading, Scrape, Windows},
        timeline::timeline,
    },
    cluster::{map_event::MapEvent, raft::Role},
};

const NOW_MS: i64 = 1_766_000_000_000;
const NODE: NodeId = NodeId::new(1);
const FIRST: StoreId = StoreId::new(1);
const SECOND: StoreId = StoreId::new(2);

/// Four slots, all of node 1 and in the first store. Node 2 and the second store have joined since; one slot moves there.
fn map() -> ShardMap {
    let store = |id, name: &str| NewStore { id, name: name.to_owned(), weight: Weight::ONE };
    let node = |id: u32, home_store| {
        let address = format!("10.0.0.{id}:7100");
        NewNode { id: NodeId::new(id), address, home_store, weight: Weight::ONE }
    };
    let genesis = Change::Genesis {
        cluster: ClusterId::from_u128(7),
        slots: SlotCount::try_from(4).unwrap(),
        stores: vec![store(FIRST, "a")],
        nodes: vec![node(1, FIRST)],
        inherited: None,
    };
    let slots = vec![MovingSlot { slot: Slot::new(0), expected_epoch: Epoch::new(2) }];
    let since = [
        Change::AddStore(store(SECOND, "b")),
        Change::AddNode(node(2, SECOND)),
        Change::NodeStarted { node: NODE, incarnation: Incarnation::new(1), address: "10.0.0.1:7100".to_owned() },
        Change::BeginMove(NewMove { source: FIRST, target: SECOND, slots }),
    ];
    since.iter().fold(apply(None, &genesis).unwrap(), |map, change| apply(Some(&map), change).unwrap())
}

fn name(text: &str) -> PeerName {
    text.parse().unwrap()
}

/// Two scrapes, ten seconds apart. Router 1 is of an earlier release; router 2 has disconnected since.
fn measured() -> BTreeMap<PeerName, Option<Measured>> {
    let (mut windows, start) = (Windows::default(), Instant::now());
    for round in 0..2 {
        let count = round * 100;
        let node = format!(
            "process_resident_memory_bytes 5000\nprocess_cpu_seconds_total {round}\n\
             tertulia_node_store_size_bytes{{store=\"1\"}} 9000\n\
             tertulia_node_commit_seconds_bucket{{store=\"1\",le=\"0.002\"}} {count}"
        );
        let router = format!(
            "tertulia_build_info{{version=\"0.1.0\"}} 1\nactive_websocket_connections 40\n\
             messages_sent_total{{status=\"ok\"}} {count}\n\
             tertulia_router_command_latency_seconds_bucket{{type=\"dm:send\",le=\"0.01\"}} {count}"
        );
        let at = start + Duration::from_secs(10 * round);
        let scrape = |text: &str| Some(Scrape { at, reading: Reading::parse(text), not_ready: Vec::new() });
        let texts = [("node-1", &node), ("router-1", &router), ("router-2", &router)];
        windows.add(texts.map(|(process, text)| (name(process), scrape(text))).to_vec());
    }
    windows.measured()
}

/// The state when only node 1 answers, and has all the load.
fn shown(map: Option<&ShardMap>) -> State {
    let process = |name: &str, version: &str, level| ProcessLevel {
        name: name.to_owned(),
        version: version.to_owned(),
        level: Level::new(level),
    };
    let processes = vec![process("node-1", "0.2.0", 3), process("router-1", "0.1.0", 0)];
    let status = NodeStatus {
        node: NODE,
        cluster: None,
        raft_leader: Some(NODE),
        raft_term: 3,
        raft_applied: 9,
        raft_members: Vec::new(),
        map_version: MapVersion::new(5),
        slots_owned: 4,
        slots_serving: 4,
        sessions: 40,
        levels: Some(Levels { level: Level::ZERO, processes }),
        stores: vec![StoreSeen { store: FIRST, copies: Some(1) }, StoreSeen { store: SECOND, copies: None }],
    };
    let slots = [(0, 0.0), (1, 2.04), (2, 30.0)];
    let slots = slots.map(|(slot, events_per_s)| SlotLoad { slot: Slot::new(slot), events_per_s }).to_vec();
    let of_store = |store, commits_per_s, commit_ms| StoreLoad { store, commits_per_s, commit_ms, queued_bytes: 700 };
    let stores = vec![of_store(FIRST, 10.0, Some(2.0)), of_store(SECOND, 0.0, None)];
    let load = NodeLoad { slots, stores, delivery_lag_ms: Some(12) };
    let description = ChangeDescription { what: "node-1 has started (start 1)".to_owned(), why: None };
    let event = Some(MapEvent::NodeStarted { node: NODE, is_first: true });
    let changes = vec![AppliedChange { version: MapVersion::new(4), at_ms: None, description, event }];
    let member = Member { address: String::new(), voting: Voting::Voter };
    State::new(Seen {
        at_ms: NOW_MS,
        node: NODE,
        can_change: true,
        raft: &RaftStatus {
            leader: Some(NODE),
            term: 3,
            applied: 9,
            role: Role::Leader,
            members: BTreeMap::from([(NODE, member)]),
        },
        map,
        nodes: &[
            NodeReport { node: NODE, status: Some(status), load: Some(load) },
            NodeReport { node: NodeId::new(2), status: None, load: None },
        ],
        moves: &[MoveProgress { bytes: 5, bytes_total: 10, ..MoveProgress::new(MoveId::new(5)) }],
        queues: Some(&[QueueSeen {
            queue: QueueName::Push,
            depth: Depth { waiting: 3, retrying: 2, dead: 1, oldest: Some(Duration::from_millis(4_700)) },
            oldest_dead_ms: Some(NOW_MS - 60_000),
        }]),
        timeline: timeline(&changes, std::iter::empty()),
        changes,
        targets: &Targets::new([(name("router-2"), "10.0.1.2:8000".to_owned())]),
        measured: &measured(),
        doctor: Some(Checked { at_ms: NOW_MS, checks: vec![Check::ok("Redis", "7.0")] }),
        findings: vec![OpenFinding { check: Check::warning("disk", "is full", "enlarge it"), since_ms: NOW_MS }],
    })
}

async fn json(state: State) -> String {
    let body = to_bytes(Json(state).into_response().into_body(), usize::MAX).await.unwrap();
    String::from_utf8(body.to_vec()).unwrap()
}

#[tokio::test]
async fn the_state_json_matches_the_golden_file() {
    let expected: String = include_str!("golden.json").lines().map(str::trim_start).collect();
    assert_eq!(json(shown(Some(&map()))).await, expected);
}

#[test]
fn a_history_point_omits_unknown_values_and_departed_processes() {
    let point: BTreeMap<String, f64> = shown(Some(&map())).point().into_iter().collect();
    let names = ["sends_per_s", "ack.p95_ms", "jobs_waiting", "store-1.size_bytes", "node-1.cpu_percent"];
    assert_eq!(names.map(|name| point[name]), [10.0, 9.5, 5.0, 9_000.0, 10.0]);
    assert!(!point.keys().any(|name| name.starts_with("router-2") || name.starts_with("delivery")), "{point:?}");
}

#[tokio::test]
async fn the_state_without_a_map_has_the_node_id_and_a_null_cluster() {
    let text = json(shown(None)).await;
    assert!(text.contains(r#""node":1,"#) && text.contains(r#""cluster":null"#), "{text}");
}
