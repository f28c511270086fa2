//! Tests of the whole client against a fake server.

#![allow(clippy::unwrap_used, reason = "a test may panic")]

mod disk;
mod server;
mod talk;

use std::{
    path::PathBuf,
    time::{Duration, Instant},
};

use tertulia_client_store::{Store, StoredClock};
use tertulia_shard_map::UserId;

use crate::{Changes, Client, ClientEvent, Options};

const ANA: UserId = UserId::from_u128(1);
const BEA: UserId = UserId::from_u128(2);
const DEADLINE: Duration = Duration::from_secs(20);

fn open(database: PathBuf, routers: Vec<String>) -> Client {
    Client::open(Options::new(database, ANA, routers), |_| Some("a token".to_owned())).unwrap()
}

/// Waits for the next event that matches `is_it`.
fn until(changes: &mut Changes, what: &str, is_it: impl Fn(&ClientEvent) -> bool) -> ClientEvent {
    let end = Instant::now() + DEADLINE;
    while let Some(rest) = end.checked_duration_since(Instant::now()) {
        if let Some(event) = changes.next_within(rest).unwrap()
            && is_it(&event)
        {
            return event;
        }
    }
    panic!("still waiting: {what}");
}

#[test]
fn the_servers_time_is_known_offline_on_a_device_whose_clock_is_behind() {
    const OFFSET_MS: i64 = 7_200_000;
    let folder = tempfile::tempdir().unwrap();
    let path = folder.path().join("ana.db");
    let at_ms = crate::clock::now_ms() + OFFSET_MS;
    Store::open(&path, ANA).unwrap().set_clock(StoredClock { offset_ms: OFFSET_MS, at_ms }).unwrap();
    let client = open(path, vec![server::Server::start().url]);
    assert!(client.server_time_ms().unwrap() >= at_ms);
}
