//! Checks on a real Postgres that frequent statements use an index, and touch only one slot.

use tertulia_node::store::{PLANNING, frequent_statements};
use tertulia_test_support::Cluster;
use tokio_postgres::{
    Client,
    types::{Kind, Type},
};

use crate::store::{Owner, writer};

/// The tables that hold slots' data.
const TABLES: [&str; 10] =
    ["event", "conversation", "member", "reaction", "inbox", "device", "notice", "block", "profile", "key_"];
/// The frequent statements that have a plan for each slot.
const OF_ONE_SLOT: [&str; 2] = ["thread", "threads"];

async fn connect(cluster: &Cluster) -> Client {
    let sql = cluster.sql(1).await;
    for (name, value) in PLANNING {
        sql.batch_execute(&format!("SET {name} = {value}")).await.expect("a setting");
    }
    sql
}

/// The generic plan does not depend on the values.
async fn plan(sql: &Client, name: &str, statement: &str) -> Vec<String> {
    let types = sql.prepare_typed(statement, &[]).await.unwrap_or_else(|error| panic!("{name}: {error:?}"));
    let values = Vec::from_iter(types.params().iter().map(|it| match it.kind() {
        Kind::Array(_) => "'{}'",
        _ if *it == Type::UUID => "'00000000-0000-0000-0000-000000000001'",
        _ => "'1'",
    }));
    sql.batch_execute(&format!("DEALLOCATE ALL; PREPARE it AS {statement}")).await.expect("a statement");
    let rows = sql.query(&format!("EXPLAIN EXECUTE it({})", values.join(",")), &[]).await;
    rows.unwrap_or_else(|error| panic!("{name}: {error:?}")).iter().map(|row| row.get(0)).collect()
}

/// Checks the generic plans, made while the tables are empty.
#[tokio::test]
async fn frequent_statements_use_an_index_and_have_one_plan_for_all_slots() {
    let cluster = Cluster::builder().start_servers().await;
    let _owner = Owner::take(&cluster, writer(1, 1), 1).await;
    let sql = connect(&cluster).await;
    for ((name, statement), (_, of_another)) in frequent_statements(5).into_iter().zip(frequent_statements(6)) {
        assert_eq!(statement != of_another, OF_ONE_SLOT.contains(&name), "{name}");
        let plan = plan(&sql, name, &statement).await;
        let is_of_a_slot = |lines: &&[String]| {
            !lines[0].contains("Function Scan") && TABLES.iter().any(|table| lines[0].contains(&format!(" on {table}")))
        };
        for (scan, condition) in plan.windows(2).filter(is_of_a_slot).map(|lines| (&lines[0], &lines[1])) {
            let is_narrow = match scan.contains(" on event") {
                true => scan.contains("_s5"),
                false => condition.contains("Index Cond") && condition.contains("(slot = "),
            };
            assert!(scan.contains("Index") && is_narrow, "{name}: {scan} {condition}");
            // Replies are found by their first message, not by a walk through the log.
            assert!(!scan.contains("event_s5 y") || scan.contains("event_s5_target"), "{name}: {plan:#?}");
        }
        assert!(plan.iter().any(|line| line.contains("Index") || line.contains("log_range")), "{name}: {plan:#?}");
    }
}
