//! What Postgres does for a request, from the plans that `auto_explain` logs. Statements inside functions count.

use std::{
    fs::{self, File},
    io::{Read as _, Seek as _, SeekFrom},
    time::Duration,
};

use serde_json::Value;
use tertulia_test_support::Member;
use tokio::time::{sleep, timeout};

use crate::safety::access::stage::Stage;

/// The work of a request has ended once Postgres has logged nothing for this long.
const QUIET: Duration = Duration::from_millis(60);
const BATCH_PAUSE: Duration = Duration::from_secs(1);
const BATCHES_MAX: Duration = Duration::from_secs(15);

/// The name of each count, and by how much it may exceed the double.
const COUNTS: [(&str, u64); 3] = [("statements", 8), ("rows and index entries", 30), ("pages", 50)];
const SPARE_BYTES: u64 = 200;
/// These statements are not counted, so that all else that their operations read is.
const UNCOUNTED: [&str; 3] = [
    // Earlier requests' attempts to notify are written together, at any time.
    "INSERT INTO notice AS n (slot, user_id, conversation_id, handled_seq, attempts)",
    // Whoever reads a conversation's settings checks which of its pins have expired, up to 50.
    "ARRAY(SELECT e.seq FROM event e WHERE",
    // The first delivery to a user after a restart reads their list of conversations.
    "SELECT want.ord, m.rev, m.large",
];

type Counts = [u64; COUNTS.len()];

#[derive(Debug, Clone, Default)]
pub struct Work {
    all: Counts,
    /// On the connection that commits messages.
    in_lane: Counts,
    response_bytes: u64,
    /// The statement that has read the most, and how much.
    largest: (u64, String),
}

impl Work {
    /// Applies to the connections that are opened later.
    pub async fn enable(stage: &Stage) {
        for setting in [
            "session_preload_libraries = auto_explain",
            "auto_explain.log_min_duration = 0",
            "auto_explain.log_analyze = on",
            "auto_explain.log_buffers = on",
            "auto_explain.log_timing = off",
            "auto_explain.log_nested_statements = on",
            "auto_explain.log_format = json",
        ] {
            stage.store.batch_execute("LOAD 'auto_explain'").await.unwrap();
            stage.store.batch_execute(&format!("ALTER SYSTEM SET {setting}")).await.unwrap();
        }
        stage.store.batch_execute("SELECT pg_reload_conf(); SET auto_explain.log_min_duration = -1").await.unwrap();
    }

    /// The work of a request, and of what follows from it at once.
    pub async fn of<T>(stage: &Stage, request: impl Future<Output = T>) -> (T, Self) {
        let start = wait_until_quiet(stage).await;
        let (result, mut log) = (request.await, String::new());
        let end = wait_until_quiet(stage).await;
        let mut file = File::open(stage.cluster.log_path(Member::Postgres)).unwrap();
        file.seek(SeekFrom::Start(start)).unwrap();
        file.take(end - start).read_to_string(&mut log).unwrap();

        let mut work = Self::default();
        // Further lines of an entry begin with a tab.
        let log = log.replace("\n\t", " ");
        for (prefix, plan) in log
            .lines()
            .filter(|it| !UNCOUNTED.iter().any(|part| it.contains(part)))
            .filter_map(|line| line.split_once(" plan: "))
        {
            let (plan, mut counts): (Value, Counts) = (serde_json::from_str(plan).unwrap(), [1, 0, 0]);
            add_scans(&plan["Plan"], &mut counts);
            add(&mut work.all, counts);
            if prefix.contains(" lane 0 ") {
                add(&mut work.in_lane, counts);
            }
            work.largest = work.largest.max((counts[1] + counts[2], plan["Query Text"].to_string()));
        }
        (result, work)
    }

    pub fn with_response(self, response: &str) -> Self {
        Self { response_bytes: response.len() as u64, ..self }
    }

    /// The lower of each count.
    pub fn least(self, other: &Self) -> Self {
        let least = |one: Counts, other: Counts| std::array::from_fn(|index| one[index].min(other[index]));
        Self {
            all: least(self.all, other.all),
            in_lane: least(self.in_lane, other.in_lane),
            response_bytes: self.response_bytes.min(other.response_bytes),
            largest: self.largest.min(other.largest.clone()),
        }
    }

    /// Describes a count that has more than doubled.
    pub fn growth_from(&self, small: &Self) -> Option<String> {
        self.growth(small.all, self.all)
    }

    pub fn growth_of_response_from(&self, small: &Self) -> Option<String> {
        let (from, to) = (small.response_bytes, self.response_bytes);
        (to > 2 * from + SPARE_BYTES).then(|| format!("from {from} to {to} bytes"))
    }

    pub fn growth_in_lane_from(&self, small: &Self) -> Option<String> {
        Some(format!("in the lane {}", self.growth(small.in_lane, self.in_lane)?))
    }

    fn growth(&self, from: Counts, to: Counts) -> Option<String> {
        let index = (0..COUNTS.len()).find(|&index| to[index] > 2 * from[index] + COUNTS[index].1)?;
        let (most, statement) = &self.largest;
        Some(format!(
            "from {} to {} {}; {most} rows and pages in {statement:.150}",
            from[index], to[index], COUNTS[index].0
        ))
    }
}

/// Returns the length of Postgres's log.
pub async fn wait_until_quiet(stage: &Stage) -> u64 {
    wait_until_quiet_for(stage, QUIET).await
}

/// An earlier request can have left work that goes on in batches, as when a room's followers all stop.
pub async fn wait_for_batches(stage: &Stage) {
    let _ = timeout(BATCHES_MAX, wait_until_quiet_for(stage, BATCH_PAUSE)).await;
}

async fn wait_until_quiet_for(stage: &Stage, quiet: Duration) -> u64 {
    let length = || fs::metadata(stage.cluster.log_path(Member::Postgres)).unwrap().len();
    let busy = "SELECT 1 FROM pg_stat_activity WHERE state = 'active' AND application_name LIKE 'tertulia node%'";
    loop {
        let before = length();
        sleep(quiet).await;
        if stage.store.query(busy, &[]).await.unwrap().is_empty() && length() == before {
            return before;
        }
    }
}

fn add(sum: &mut Counts, counts: Counts) {
    sum.iter_mut().zip(counts).for_each(|(sum, count)| *sum += count);
}

/// Entries that an index scan passes over show only in its pages, and so do large values that are stored out of line.
fn add_scans(node: &Value, counts: &mut Counts) {
    let number = |name: &str| node[name].as_f64().unwrap_or(0.0);
    let is_scan = node["Node Type"].as_str().is_some_and(|it| it.ends_with("Scan"));
    if is_scan && node["Relation Name"].as_str().is_some_and(|it| !it.starts_with("pg_")) {
        let rows = (number("Actual Rows") + number("Rows Removed by Filter")) * number("Actual Loops");
        add(counts, [0, rows as u64, (number("Shared Hit Blocks") + number("Shared Read Blocks")) as u64]);
    } else if node["Function Name"] == "unnest" {
        add(counts, [0, (number("Actual Rows") * number("Actual Loops")) as u64, 0]);
    }
    node["Plans"].as_array().into_iter().flatten().for_each(|inner| add_scans(inner, counts));
}
