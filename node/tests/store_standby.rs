//! Tests that old messages are read from a standby, and that the answers always match the primary's.

use std::assert_matches;

use metrics_exporter_prometheus::{PrometheusBuilder, PrometheusHandle};
use tertulia_connect::Dsn;
use tertulia_node::store::{FoundHistory, Store, StoreError};
use tertulia_shard_map::{Seq, StoreId};
use tertulia_test_support::{Cluster, Member, becomes, eventually};
use tertulia_wire::cluster::{HistoryRange, HistoryRead, Reader};
use tokio_postgres::config::TargetSessionAttrs;

use crate::store::{ANA, BEA, Owner, SLOT, member, pair, writer};

/// Counts standby reads by outcome, from the metrics.
struct Reads(PrometheusHandle);

impl Reads {
    fn of(&self, outcome: &str) -> u64 {
        let name = format!("tertulia_node_standby_reads_total{{store=\"1\",outcome=\"{outcome}\"}} ");
        let rendered = self.0.render();
        rendered.lines().find_map(|line| line.strip_prefix(&name)?.parse().ok()).unwrap_or_default()
    }

    /// Repeats a read until one has this outcome. Any read may find the standby behind, or too slow to be waited for.
    async fn until(&self, outcome: &str, read: impl AsyncFn()) {
        let before = self.of(outcome);
        eventually(&format!("a read that counts as {outcome}"), async || {
            read().await;
            (self.of(outcome) > before).then_some(())
        })
        .await;
    }
}

fn store(cluster: &Cluster, node: u32) -> (Store, Reads) {
    let recorder = PrometheusBuilder::new().build_recorder();
    let open = || Store::new(StoreId::new(1), &cluster.dsn(1), writer(node, 1), 2).expect("a sound DSN");
    let store = metrics::with_local_recorder(&recorder, open);
    let (following, reads) = (store.clone(), Reads(recorder.handle()));
    tokio::spawn(async move { following.follow_hosts().await });
    (store, reads)
}

async fn read(owner: &Owner, reader: Reader, range: HistoryRange) -> Result<Option<FoundHistory>, StoreError> {
    let read = HistoryRead { conversation: pair().conversation_id(), reader, range, limit: 3 };
    owner.store.history(SLOT, owner.epoch, &read).await
}

async fn seqs(owner: &Owner, range: HistoryRange) -> Vec<u64> {
    let found = read(owner, Reader::Member(BEA), range).await.expect("the store answers").expect("she may read");
    found.page.events.iter().map(|event| event.seq.get()).collect()
}

#[tokio::test]
async fn a_standby_serves_old_history_only_while_it_is_caught_up() {
    let cluster = Cluster::builder().with_standby().start_servers().await;
    let (store, reads) = store(&cluster, 1);
    let mut owner = Owner::of(store, 1).await;
    owner.lane.append(&owner.batch(1..=9)).await.expect("the owner writes");
    let old = HistoryRange::Before(Seq::new(6));

    reads.until("answered", async || assert_eq!(seqs(&owner, old).await, [3, 4, 5])).await;
    let answered = reads.of("answered");
    assert_eq!(seqs(&owner, HistoryRange::Latest).await, [7, 8, 9]);
    assert_eq!(reads.of("answered"), answered, "the newest page is the primary's");

    cluster.hold_standby().await;
    owner.lane.append(&owner.batch([10])).await.expect("the owner writes");
    reads.until("behind", async || assert_eq!(seqs(&owner, HistoryRange::After(Seq::new(7))).await, [8, 9, 10])).await;

    // The lagging standby still has Bea as a member and the old node as owner. Neither may affect the answer.
    let mut gone = owner.batch([11]);
    gone.members = vec![tertulia_node::store::WrittenMember { left_seq: Some(Seq::new(11)), ..member(BEA) }];
    owner.lane.append(&gone).await.expect("the owner writes");
    assert_eq!(read(&owner, Reader::Member(BEA), old).await.expect("the store answers"), None);
    let next = Owner::of(self::store(&cluster, 2).0, 2).await;
    let refused = read(&owner, Reader::Member(ANA), old).await;
    assert_matches!(refused, Err(StoreError::NotOwner));

    cluster.resume_standby().await;
    cluster.kill(Member::Standby);
    becomes("what is read without a standby", Some(3), async || {
        Some(read(&next, Reader::Member(ANA), old).await.ok()??.page.events.len())
    })
    .await;
}

#[tokio::test]
async fn a_connection_to_the_primary_lasts_as_long_as_its_client() {
    let cluster = Cluster::builder().with_standby().start_servers().await;
    let mut dsn = Dsn::parse(&cluster.dsn(1)).expect("a sound DSN");
    dsn.target_session_attrs(TargetSessionAttrs::ReadWrite);
    let client = dsn.connect().await.expect("the primary answers");
    drop(dsn);
    let row = client.query_one("SELECT pg_is_in_recovery()", &[]).await.expect("it is connected");
    assert!(!row.get::<_, bool>(0));
}
