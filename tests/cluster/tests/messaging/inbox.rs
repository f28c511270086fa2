//! What a node keeps of inbox rows in memory: rows that it has not written yet, and the index of a large mailbox.

use std::time::Duration;

use serde_json::json;
use tertulia_shard_map::{Rev, UserId};
use tertulia_test_support::{
    Cluster, Member,
    actor::{Actor, Transport},
    eventually,
};
use tertulia_wire::{client::Event, limits::HISTORY_PAGE_MAX};
use tokio::time::sleep;

use crate::{app::webhooks::caught_up, fixtures::commands::once};

const GAPS: &str = "tertulia_node_inbox_gaps_total";
/// Several times `node.fold_interval_ms`.
const FOLDED_WITHIN: Duration = Duration::from_millis(600);

/// Sends until the newest message is missing from the stored rows, well after its delivery.
async fn leave_unwritten(cluster: &Cluster, sender: &mut Actor, to: UserId, prefix: &str) -> Event {
    let (sql, mut number) = (cluster.sql(1).await, 0);
    eventually("a row to wait", async || {
        number += 1;
        let newest = sender.send(to, &format!("{prefix}{number}"), "hello").await;
        sleep(FOLDED_WITHIN).await;
        let stored: Option<i64> = sql.query_one("SELECT max(last_seq) FROM inbox", &[]).await.unwrap().get(0);
        stored.is_some_and(|stored| stored < newest.seq.get() as i64).then_some(newest)
    })
    .await
}

#[tokio::test]
async fn unwritten_rows_are_part_of_a_sync_and_survive_a_crash() {
    let cluster = Cluster::builder().nodes(1).routers(1).stores(1).start().await;
    let mut ana = Actor::connect(&cluster, 1, "ana", Transport::NativeJson).await;
    let mut bea = cluster.connect(1, "bea").await;

    let newest = leave_unwritten(&cluster, &mut ana, bea.user(), "a").await;
    let page = bea.sync_page(None, None).await;
    assert_eq!((page.conversations[0].last_seq, page.unread_total), (newest.seq, newest.seq.get()));

    let newest = leave_unwritten(&cluster, &mut ana, bea.user(), "b").await;
    assert!(cluster.connect(1, "bea").await.welcome().rev > page.rev, "a new session learns that it must sync");

    leave_unwritten(&cluster, &mut ana, bea.user(), "c").await;
    cluster.kill(Member::Node(1));
    cluster.start(Member::Node(1));
    cluster.wait_ready(Member::Node(1)).await;
    cluster.ctl_ok(&["verify"]);
    assert!(cluster.connect(1, "bea").await.sync_page(None, None).await.conversations[0].last_seq > newest.seq);
    assert_eq!(cluster.metric(Member::Node(1), GAPS).await, 0.0);
    cluster.assert_no_errors();
}

async fn restart_after(cluster: &Cluster, statements: &str) {
    cluster.terminate(Member::Node(1)).await;
    cluster.sql(1).await.batch_execute(statements).await.unwrap();
    cluster.start(Member::Node(1));
    cluster.wait_ready(Member::Node(1)).await;
}

#[tokio::test]
async fn the_gap_metric_counts_lost_inbox_rows_but_not_a_replayed_merge_or_rejoin() {
    let cluster = Cluster::builder().nodes(1).routers(1).stores(1).set("node.write_behind_ms", 0).start().await;
    let mut ana = Actor::connect(&cluster, 1, "ana", Transport::NativeJson).await;
    let (bea, guest) = (cluster.login("bea").await.user, cluster.connect(1, "guest").await.user());
    let merge_target = cluster.connect(1, "heir").await.user();
    let group = ana.create("g", "us", &[bea, guest]).await.conversation_id;
    ana.send(guest, "direct", "hello").await;
    // The merge is not on the first page after the gap.
    for number in 0..HISTORY_PAGE_MAX {
        ana.send_in(group, &format!("m{number}"), "hello").await;
    }
    ana.make(once("conversation:remove", group, json!({ "user_ids": [bea] }))).await;
    ana.make(once("conversation:add", group, json!({ "user_ids": [bea] }))).await;
    cluster.ctl_ok(&["user", "merge", &guest.to_string(), "--into", &merge_target.to_string(), "--yes"]);

    let forget_deliveries = "UPDATE slot_cursor SET event_id = '00000000-0000-0000-0000-000000000000'";
    restart_after(&cluster, &format!("DELETE FROM inbox; {forget_deliveries}")).await;
    caught_up(&cluster, "mailbox").await;
    cluster.ctl_ok(&["verify"]);
    assert_eq!(cluster.metric(Member::Node(1), GAPS).await, 0.0);

    restart_after(&cluster, "DELETE FROM inbox WHERE name IS NOT NULL AND left_seq IS NULL").await;
    ana.send_in(group, "after", "hello").await;
    caught_up(&cluster, "mailbox").await;
    cluster.ctl_ok(&["verify"]);
    assert_eq!(cluster.metric(Member::Node(1), GAPS).await, 3.0, "one for each member");
    cluster.assert_no_errors();
}

#[tokio::test]
async fn a_large_mailbox_syncs_in_pages_and_then_only_its_changes() {
    let cluster = Cluster::builder().nodes(1).routers(1).stores(1).start().await;
    let mut ana = Actor::connect(&cluster, 1, "ana", Transport::NativeJson).await;
    let mut bea = Actor::connect(&cluster, 1, "bea", Transport::NativeJson).await;
    let mut groups = Vec::new();
    for number in 0..300 {
        groups.push(ana.create(&format!("g{number}"), "us", &[bea.user()]).await.conversation_id);
    }
    let first = ana.send_in(groups[0], "first", "hello").await;
    let (all, rev) = eventually("all rows", async || {
        let (rows, rev) = bea.sync(Rev::ZERO).await;
        (rows.len() == groups.len() && rows.iter().any(|row| row.unread == 1)).then_some((rows, rev))
    })
    .await;
    let (mut paged, mut after) = (Vec::new(), Rev::ZERO);
    for expected_more in [true, true, false] {
        let page = bea.sync_page(after, Some(100)).await;
        assert_eq!((page.conversations.len(), page.has_more, page.unread_total), (100, expected_more, 1));
        paged.extend(page.conversations);
        after = page.rev;
    }
    assert_eq!((paged, after), (all, rev));

    bea.read(groups[0], first.seq).await;
    for number in 0..2 {
        ana.send_in(groups[7], &format!("m{number}"), "hello").await;
    }
    eventually("the two changed rows and nothing else", async || {
        let page = bea.sync_page(rev, None).await;
        let mut changed: Vec<_> = page.conversations.iter().map(|row| (row.unread, row.conversation_id)).collect();
        changed.sort_unstable();
        (changed == [(0, groups[0]), (2, groups[7])]).then(|| assert_eq!(page.unread_total, 2))
    })
    .await;
    cluster.assert_no_errors();
}
