//! Checks on a real Postgres that frequent statements use an index and touch only one slot.

use tertulia_node::store::{
    HOT_CONVERSATION_STATEMENTS, HOT_DUPLICATE_STATEMENTS, HOT_HISTORY_STATEMENTS, HOT_INBOX_STATEMENTS,
    HOT_KEY_STATEMENTS, HOT_LIST_STATEMENTS, HOT_LOAD_STATEMENTS, HOT_NOTICE_STATEMENTS, HOT_THREAD_STATEMENTS,
    HOT_USER_STATEMENTS, PLANNING, across_slots, of_slot,
};
use tertulia_test_support::Cluster;
use tokio_postgres::Client;

use crate::store::{Owner, writer};

const ID: &str = "'00000000-0000-0000-0000-000000000001'::uuid";
const IDS: &str = "'{00000000-0000-0000-0000-000000000001}'::uuid[]";
/// Slot, epoch, node and incarnation.
const CLAIM: [&str; 4] = ["5", "1", "1", "1"];
/// The tables that hold slots' data.
const TABLES: [&str; 10] =
    ["event", "conversation", "member", "reaction", "inbox", "device", "notice", "block", "profile", "key_"];

async fn check(sql: &Client, name: &str, explain: &str) {
    let rows = sql.query(explain, &[]).await.unwrap_or_else(|error| panic!("{name}: {error:?}"));
    let plan: Vec<String> = rows.iter().map(|row| row.get(0)).collect();
    let is_of_a_slot = |lines: &&[String]| TABLES.iter().any(|table| lines[0].contains(&format!(" on {table}")));
    let scans: Vec<&[String]> = plan.windows(2).filter(is_of_a_slot).collect();
    assert!(!scans.is_empty(), "{name}: {plan:#?}");
    for (scan, condition) in scans.iter().map(|lines| (&lines[0], &lines[1])) {
        let is_narrow = match scan.contains(" on event") {
            true => scan.contains("_s5"),
            false => condition.contains("Index Cond") && condition.contains("(slot = "),
        };
        assert!(scan.contains("Index") && is_narrow, "{name}: {scan} {condition}");
        // Replies are found by their first message, not by a walk through the log.
        assert!(!scan.contains("event_s5 y") || scan.contains("event_s5_target"), "{name}: {plan:#?}");
    }
}

/// Checks the generic plans, made while the tables are empty.
#[tokio::test]
async fn frequent_statements_use_an_index_and_touch_only_one_slot() {
    let cluster = Cluster::builder().start_servers().await;
    let _owner = Owner::take(&cluster, writer(1, 1), 1).await;
    let sql = cluster.sql(1).await;
    for (name, value) in PLANNING {
        sql.batch_execute(&format!("SET {name} = {value}")).await.expect("a setting");
    }
    let reads = [
        &HOT_HISTORY_STATEMENTS[..],
        &HOT_INBOX_STATEMENTS,
        &HOT_NOTICE_STATEMENTS,
        &HOT_KEY_STATEMENTS,
        &HOT_LIST_STATEMENTS,
        &HOT_THREAD_STATEMENTS,
    ];
    let loads =
        [&HOT_CONVERSATION_STATEMENTS[..], &HOT_DUPLICATE_STATEMENTS, &HOT_LOAD_STATEMENTS, &HOT_USER_STATEMENTS];
    for (name, statement) in [reads.concat(), loads.concat()].concat() {
        let rest: &[&str] = match name {
            "history after" | "history before" => &[ID, ID, "0", "7", "50"],
            "history batch" => &[IDS, ID, "0", "'{7}'", "50", "1000"],
            "thread" => &[ID, ID, "0", "7", "50", ID],
            "threads" => &[ID, ID, "0", "'{1}'", "'{2}'", "0", "100", "50", "0"],
            "previews" => &[IDS, ID, "0", "'{1}'", "'{7}'", "1000", "true"],
            "reactions" => &[ID, ID, "0", ID, ID, "'+'", "50"],
            "profiles" | "key devices" | "first blocks" => &["'{1}'", IDS, "1", "1"],
            "intact" => &["'{1}'", IDS, "1", "1", ID, "0", "'{1}'"],
            "show presence" => &["'{1}'", IDS, "1", "1", ID],
            "presence" => &["'{1}'", IDS, IDS, IDS, "1", "1"],
            "sync" => &[ID, "1", "10"],
            "planned sync" => &[ID, IDS],
            "inbox from the top" => &[ID, "10"],
            "inbox below" => &[ID, "1", ID, "10"],
            "devices" | "backup header" => &[ID],
            "facts" => &[ID, ID, ID, ID],
            "key messages" => &[ID, ID, "0", "50"],
            "backup entries" => &[ID, "''", "50"],
            "conversations" | "members" | "mailboxes" | "unread" => &[IDS],
            "newest events" => &[IDS, "'{32}'"],
            "duplicates" => &[IDS, IDS, "'{key}'"],
            "rows" => &[IDS, IDS],
            _ => panic!("what are the values of {name}?"),
        };
        let claim = if reads.concat().contains(&(name, statement)) { &CLAIM[..] } else { &CLAIM[..1] };
        let (claim, prepared) = match across_slots(statement) {
            Some(statement) => (&["'{5}'"][..], format!("PREPARE it AS {statement}")),
            None => (claim, format!("PREPARE it (int) AS {}", of_slot(statement, 5))),
        };
        sql.batch_execute(&prepared).await.expect("a statement");
        check(&sql, name, &format!("EXPLAIN EXECUTE it({})", [claim, rest].concat().join(","))).await;
        sql.batch_execute("DEALLOCATE it").await.expect("it is there");
    }
}
