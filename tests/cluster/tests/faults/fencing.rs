//! A frozen owner loses its slots to others while it is frozen: what it writes when it wakes must not be committed.

use std::{collections::BTreeSet, time::Duration};

use tertulia_shard_map::{ConversationId, DirectPair, EventId, UserId};
use tertulia_test_support::{
    Client, Cluster, Member, SLOTS, SLOTS_RETURN, client::message, eventually, eventually_within,
};
use tertulia_wire::client::{Command, Reply};
use tokio::{sync::watch, task::JoinHandle, time::timeout};

/// In which a node that wakes has tried to write what it had under way, and knows that it was deposed.
const WAKES_WITHIN: Duration = Duration::from_secs(2);

/// What a sender knows for sure: every event that was acknowledged to it.
struct Sent {
    client: Client,
    conversation: ConversationId,
    acked: BTreeSet<EventId>,
}

/// Keeps the owner's queue full: many messages at a time, each tried again until it is acknowledged.
fn flood(mut client: Client, to: UserId, go: watch::Receiver<bool>) -> JoinHandle<Sent> {
    tokio::spawn(async move {
        let mut acked = BTreeSet::new();
        let mut number = 0;
        while *go.borrow() {
            let mut open: Vec<_> = (0..30)
                .map(|_| {
                    number += 1;
                    message(to, &number.to_string(), "flood")
                })
                .collect();
            while !open.is_empty() {
                let mut begun = Vec::new();
                for send in open.drain(..) {
                    begun.push((client.begin(&Command::Send(send.clone())).await, send));
                }
                for (id, send) in begun {
                    match client.reply(id).await {
                        Reply::Ack(ack) => drop(acked.insert(ack.message.id)),
                        Reply::Error(error) if error.retryable => open.push(send),
                        other => panic!("{other:?}"),
                    }
                }
            }
        }
        let conversation = DirectPair::new(client.user(), to).conversation_id();
        Sent { client, conversation, acked }
    })
}

#[tokio::test]
async fn an_owner_that_was_frozen_and_deposed_under_load_commits_nothing_when_it_wakes() {
    let cluster = Cluster::builder().as_shipped().start().await;
    let (go, going) = watch::channel(true);
    let mut floods = Vec::new();
    for number in 0..8 {
        let to = cluster.login(&format!("b{number}")).await.user;
        floods.push(flood(cluster.connect(1 + number % 2, &format!("a{number}")).await, to, going.clone()));
    }

    let (slots, all) = (async |node| cluster.slots_serving(node).await, f64::from(SLOTS));
    let of_first = async |name| cluster.metric(Member::Node(1), name).await;
    let mut is_stopped = false;
    // It may happen to freeze with nothing under way: then once more, when it has its slots back.
    for _ in 0..5 {
        eventually_within("node 1 to serve slots", SLOTS_RETURN, async || (slots(1).await > 0.0).then_some(())).await;
        let commits = async || of_first("tertulia_node_commit_seconds_count").await;
        let before = commits().await;
        eventually("node 1 to write", async || (commits().await > before).then_some(())).await;
        cluster.pause(Member::Node(1));
        eventually("the others to serve all", async || (slots(2).await + slots(3).await == all).then_some(())).await;
        cluster.resume(Member::Node(1));
        let refused = eventually("a stale write to be refused", async || {
            (of_first("tertulia_node_fenced_batches_total").await > 0.0).then_some(())
        });
        is_stopped = timeout(WAKES_WITHIN, refused).await.is_ok();
        if is_stopped {
            break;
        }
    }
    assert!(is_stopped, "no stale write was attempted: the test has shown nothing");
    go.send(false).expect("senders listen");

    for flood in floods {
        let Sent { mut client, conversation, acked } = flood.await.expect("a sender ends well");
        let history = client.history(conversation).await;
        let seqs: Vec<u64> = history.iter().map(|event| event.seq.get()).collect();
        assert_eq!(seqs, (1..=acked.len() as u64).collect::<Vec<_>>(), "contiguous, and no more than was acknowledged");
        assert_eq!(history.iter().map(|event| event.id).collect::<BTreeSet<_>>(), acked);
    }
    cluster.assert_no_errors();
}
