//! A full disk, at each page of a write, and a full outbox. Nothing is stored partly, and a retry is stored once.

use std::assert_matches;

use rusqlite::{ErrorCode as SqliteCode, types::Value};
use tertulia_client_engine::Order;

use super::*;
use crate::outbox::OUTBOX_MAX;

/// Lets the file grow by at most this many pages.
fn leave_room(store: &mut Store, pages: i64) {
    let connection = store.connection();
    let now: i64 = connection.pragma_query_value(None, "page_count", |row| row.get(0)).expect("it is known");
    let limit = format!("PRAGMA max_page_count = {}", now + pages);
    connection.query_row(&limit, [], |row| row.get::<_, i64>(0)).expect("it is set");
}

/// The contents of all tables, except the full-text index.
fn held(store: &mut Store) -> Vec<(String, Vec<Vec<Value>>)> {
    let connection = store.connection();
    let tables = "SELECT name FROM sqlite_schema WHERE type = 'table' AND name NOT LIKE 'message_text%' ORDER BY name";
    let mut tables = connection.prepare(tables).expect("a query");
    let tables: Vec<String> =
        tables.query_map([], |row| row.get(0)).expect("names").collect::<Result<_, _>>().expect("names");
    let rows_of = |table: &String| {
        let mut all = connection.prepare(&format!("SELECT * FROM {table}")).expect("a query");
        let columns = all.column_count();
        let row = |row: &rusqlite::Row<'_>| (0..columns).map(|column| row.get(column)).collect();
        all.query_map([], row).expect("rows").collect::<Result<_, _>>().expect("rows")
    };
    tables.iter().map(|table| (table.clone(), rows_of(table))).collect()
}

fn is_full(error: &StoreError) -> bool {
    matches!(error, StoreError::Sqlite(rusqlite::Error::SqliteFailure(error, _)) if error.code == SqliteCode::DiskFull)
}

/// Runs `work` with room for 0, 1, 2, … more pages until it succeeds. Also returns the number of failures.
fn until_it_fits<T>(store: &mut Store, mut work: impl FnMut(&mut Store) -> Result<T, StoreError>) -> (T, i64) {
    let before = held(store);
    for pages in 0..1_000 {
        leave_room(store, pages);
        match work(store) {
            Ok(done) => return (done, pages),
            Err(error) => {
                assert!(is_full(&error), "{error:?}");
                assert_eq!(held(store), before, "with {pages} pages more");
            }
        }
    }
    panic!("no disk is large enough");
}

fn enqueue(store: &mut Store, text: &str, temp_id: &str) -> Result<Order, StoreError> {
    match store.enqueue(draft(text), temp_id, 5) {
        Ok((command, _)) => Ok(command.order),
        Err(EnqueueError::Store(error)) => Err(error),
        Err(other) => panic!("{other:?}"),
    }
}

/// One store whose disk fills up, and one with enough room to compare it with.
fn two_stores(folder: &tempfile::TempDir) -> [Store; 2] {
    ["full.db", "roomy.db"].map(|name| {
        let mut store = Store::open(&folder.path().join(name), ANA).expect("it opens");
        store.connection().execute("UPDATE sync_state SET installation = zeroblob(16)", []).expect("there is room");
        store
    })
}

#[test]
fn the_users_commands_are_stored_atomically() {
    let folder = tempfile::tempdir().expect("a folder");
    let [mut store, mut roomy] = two_stores(&folder);
    let long = "palabra ".repeat(1_500);
    for number in 0..3 {
        let temp_id = format!("t{number}");
        let (order, failures) = until_it_fits(&mut store, |store| enqueue(store, &long, &temp_id));
        assert!(failures > 3, "it takes many pages, and had {failures}");
        assert_eq!(enqueue(&mut roomy, &long, &temp_id).expect("there is room"), order);
    }
    assert_eq!(held(&mut store), held(&mut roomy));
    assert_eq!(store.reads().search("palabra", 10).expect("it is read").len(), 3);
    assert_eq!(store.reads().load().expect("it is read").outbox.len(), 3);
}

#[test]
fn incoming_changes_are_stored_atomically_and_an_engine_loads_them() {
    let folder = tempfile::tempdir().expect("a folder");
    let [mut store, mut roomy] = two_stores(&folder);
    let stores = [&mut store, &mut roomy];
    let orders = stores.map(|store| enqueue(store, "mine", "t1").expect("there is room"));
    assert_eq!(orders[0], orders[1]);
    let loaded = store.reads().load().expect("it is read");
    let own = event(41, "message", json!({ "content": "mine", "sender_id": ANA, "temp_id": "t1" }));
    let events: Vec<Event> = (1..=40).map(|seq| message(seq, &"palabra ".repeat(100))).collect();
    let changes = [
        Change::Rows { rows: vec![row(41, 40)], rev: Rev::new(7) },
        Change::Acked { order: orders[0], event: Box::new(own.clone()) },
        taken(events.into_iter().chain([own]).collect(), Some(41), WindowEnd::After),
    ];
    let ((), failures) = until_it_fits(&mut store, |store| match store.commit(&changes) {
        Ok(_) => Ok(()),
        Err(error) => {
            assert_eq!(store.reads().load().expect("it is read"), loaded);
            assert_eq!(texts(store), ["mine"]);
            Err(error)
        }
    });
    assert!(failures > 10, "it takes many pages, and had {failures}");
    roomy.commit(&changes).expect("there is room");
    assert_eq!(held(&mut store), held(&mut roomy));
    let loaded = store.reads().load().expect("it is read");
    assert_eq!((loaded.rev, loaded.outbox.len(), loaded.conversations[0].last), (Rev::new(7), 0, Seq::new(41)));
    assert_eq!(store.reads().search("palabra", 100).expect("it is read").len(), 40);
}

#[test]
fn a_full_outbox_rejects_new_commands_until_one_is_sent() {
    let mut store = store();
    let first = enqueue(&mut store, "the first", "t1").expect("it is kept");
    // Fill the outbox with commands of another conversation.
    let many = "INSERT INTO outbox (conversation_id, temp_id, command, sealed, failed) \
                WITH RECURSIVE n (i) AS (SELECT 2 UNION ALL SELECT i + 1 FROM n WHERE i < ?1 - 1) \
                SELECT zeroblob(16), 'x' || i, '', 1, i % 2 FROM n";
    store.connection().execute(many, [OUTBOX_MAX as i64]).expect("they are put there");
    let last = enqueue(&mut store, "the last", "t2").expect("there is room for one");
    let before = held(&mut store);
    assert_matches!(store.enqueue(draft("too many"), "t3", 5), Err(EnqueueError::Full));
    assert_eq!(held(&mut store), before, "nothing of it is kept");
    assert_eq!(texts(&store), ["the first", "the last"]);

    let own = event(1, "message", json!({ "content": "the first", "sender_id": ANA, "temp_id": "t1" }));
    let acked = Change::Acked { order: first, event: Box::new(own.clone()) };
    store.commit(&[acked, taken(vec![own], None, WindowEnd::After)]).expect("committed");
    let next = enqueue(&mut store, "one more", "t3").expect("there is room for one again");
    assert!(next > last, "after what was said before");
    assert_matches!(store.enqueue(draft("too many"), "t4", 5), Err(EnqueueError::Full));
    // A failed command counts towards the limit until the user retries or withdraws it.
    store
        .commit(&[Change::Failed { order: next, error: ErrorReply::new(ErrorCode::Blocked, "because") }])
        .expect("committed");
    assert_matches!(store.enqueue(draft("too many"), "t4", 5), Err(EnqueueError::Full));
    assert!(store.withdraw(next).expect("it is kept").is_some());
    enqueue(&mut store, "in its place", "t4").expect("there is room for one again");
}
