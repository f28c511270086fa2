//! A store's shared tables on a real Postgres: what a move compares again, the index of a user's conversations, and migrations.

use std::assert_matches;

use tertulia_node::store::{AppendBatch, NewEvent, StoreError};
use tertulia_shard_map::{MoveId, UserId};
use tertulia_test_support::{Cluster, eventually};
use tertulia_wire::cluster::PersonalReply;
use tokio_postgres::Client;

use crate::store::{ANA, BEA, Owner, SLOT, event, stamp, writer};

const OUTSIDER: UserId = UserId::from_u128(3);

async fn text(sql: &Client, query: &str) -> String {
    sql.query_one(&format!("SELECT coalesce(({query})::text, '')"), &[]).await.expect("the store answers").get(0)
}

#[tokio::test]
async fn a_move_detects_rows_changed_in_its_slots() {
    let cluster = Cluster::builder().start_servers().await;
    let (mut owner, sql) = (Owner::take(&cluster, writer(1, 1), 1).await, cluster.sql(1).await);
    owner.lane.append(&owner.batch([1])).await.unwrap();
    assert_eq!(text(&sql, "SELECT count(*) FROM changed_unit").await, "0");
    sql.batch_execute("SELECT publish_move('tertulia_move_0000004d_1_1', 1, '{5}')").await.unwrap();
    let source = owner.store.move_end(stamp().cluster, MoveId::new(1), vec![SLOT]).await.unwrap();
    let positions = source.positions(&[SLOT]).await.unwrap();
    owner.lane.append(&owner.batch([2])).await.unwrap();
    assert_eq!(source.changed_since(&positions).await.unwrap().len(), 3, "a conversation, its members, its events");
    eventually("nothing to be new", async || {
        let positions = source.positions(&[SLOT]).await.unwrap();
        source.changed_since(&positions).await.unwrap().is_empty().then_some(())
    })
    .await;
    source.delete_rows(SLOT).await.unwrap();
    assert_eq!(text(&sql, "SELECT count(*) FROM member").await, "2", "the slot was not given up");
    source.unpublish().await.unwrap();
    owner.lane.append(&owner.batch([3])).await.unwrap();
    assert_eq!(text(&sql, "SELECT count(*) FROM changed_unit").await, "0");
}

/// How many conversations are found, in how many pages.
async fn found(owner: &Owner, user: UserId) -> (usize, usize) {
    let (mut conversations, mut pages, mut after) = (0, 0, None);
    while pages == 0 || after.is_some() {
        let page = owner.store.involvements((SLOT, owner.epoch), user, after).await.expect("the store answers");
        let PersonalReply::Conversations { found, next } = page else { panic!("{page:?}") };
        (conversations, pages, after) = (conversations + found.len(), pages + 1, next);
    }
    (conversations, pages)
}

#[tokio::test]
async fn members_and_other_senders_are_found_without_looking_at_every_conversation() {
    let cluster = Cluster::builder().start_servers().await;
    let (mut owner, sql) = (Owner::take(&cluster, writer(1, 1), 1).await, cluster.sql(1).await);
    owner.lane.append(&owner.batch([1])).await.unwrap();
    let mut by_outsider = NewEvent { is_by_outsider: true, ..event(2) };
    by_outsider.record.sender = OUTSIDER;
    let batch = AppendBatch { slots: vec![(SLOT, owner.epoch)], events: vec![by_outsider], ..AppendBatch::default() };
    owner.lane.append(&batch).await.unwrap();
    let others = "INSERT INTO conversation SELECT 5, gen_random_uuid(), 2, NULL, NULL, 'other', 0, false, gen_random_uuid(), 0 \
         FROM generate_series(1, 2500)";
    sql.batch_execute(others).await.unwrap();
    let of_all = async || [found(&owner, OUTSIDER).await, found(&owner, ANA).await, found(&owner, BEA).await];
    assert_eq!(of_all().await, [(1, 1); 3]);

    // Remove the index, as in a slot that was moved or written by an earlier release.
    sql.batch_execute("TRUNCATE involvement, involvement_cursor").await.unwrap();
    assert_eq!(of_all().await, [(1, 3), (1, 1), (1, 1)]);
    assert_eq!(found(&owner, OUTSIDER).await, (1, 1));
}

#[tokio::test]
async fn a_migration_that_waits_too_long_for_a_lock_can_be_tried_again() {
    let cluster = Cluster::builder().start_servers().await;
    let (owner, sql) = (Owner::take(&cluster, writer(1, 1), 1).await, cluster.sql(1).await);
    sql.batch_execute("DELETE FROM tertulia_schema_history WHERE version >= 34").await.unwrap();
    let prepare = async || owner.store.prepare(stamp()).await;
    assert!(matches!(prepare().await, Err(StoreError::Migration(_))), "its column exists");

    sql.batch_execute("ALTER TABLE key_device DROP COLUMN sign_in").await.unwrap();
    sql.batch_execute("ALTER TABLE member DROP COLUMN listens, DROP COLUMN skipped_seq").await.unwrap();
    for column in ["cluster", "holder", "predecessor", "revs_from", "level", "level_due"] {
        sql.batch_execute(&format!("ALTER TABLE store_identity DROP COLUMN lease_{column}")).await.unwrap();
    }
    sql.batch_execute("BEGIN; LOCK key_device IN ACCESS SHARE MODE").await.unwrap();
    assert_matches!(prepare().await, Err(StoreError::MigrationInterrupted(_)));
    sql.batch_execute("COMMIT").await.unwrap();
    prepare().await.unwrap();
}
