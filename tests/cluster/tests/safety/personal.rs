//! Exporting and erasing a person's data, and merging accounts: `docs/moderate/personal-data.md`.

mod agents;
mod blocks;
mod canary;
mod faults;
mod leftovers;
mod merge;
mod merge_features;
mod pages;
mod person;
mod pseudonyms;
mod push;

use std::time::Duration;

use serde_json::Value;
use tertulia_shard_map::SlotCount;
use tertulia_test_support::{Builder, Cluster, Member, eventually_within};

use self::person::Person;
use crate::{
    fixtures::tables::tables_with,
    messaging::cache::{API_KEY, API_KEY_HASH},
};

/// A job waits for commands under way, and after a fault for a lease to run out.
const JOB_LIMIT: Duration = Duration::from_secs(120);
const SLOTS: u32 = 4;

fn with_files() -> Builder {
    let builder = Cluster::builder()
        .nodes(2)
        .with_bucket()
        .long_timeouts()
        .long_timeouts_for_moves()
        .set("auth.api_keys.test", API_KEY_HASH);
    // The harness sends every body as JSON.
    builder.set("attachments.content_types", "application/json")
}

/// Asks the first router until the answer is final.
async fn ask(cluster: &Cluster, token: &str, method: &str, path: &str, body: Option<Value>) -> (u16, Value) {
    let body = body.map(|body| body.to_string());
    let answer = eventually_within(path, JOB_LIMIT, async || {
        let answer = cluster.ask_as(token, Member::Router(1), method, path, body.as_deref()).await;
        answer.ok().filter(|answer| answer.status != 503)
    })
    .await;
    (answer.status, serde_json::from_str(&answer.body).unwrap_or_default())
}

async fn granted(cluster: &Cluster, token: &str, method: &str, path: &str, body: Option<Value>) -> Value {
    let (status, answer) = ask(cluster, token, method, path, body).await;
    assert!((200..300).contains(&status), "{method} {path}: {status} {answer}");
    answer
}

async fn job_when(cluster: &Cluster, path: &str, is_so: impl Fn(&Value) -> bool) -> Value {
    eventually_within(path, JOB_LIMIT, async || {
        tokio::time::sleep(Duration::from_millis(100)).await;
        Some(ask(cluster, API_KEY, "GET", path, None).await.1).filter(&is_so)
    })
    .await
}

async fn is_stored(cluster: &Cluster, text: &str) -> bool {
    !(tables_with(cluster, 1, text).await.is_empty() && tables_with(cluster, 2, text).await.is_empty())
}

/// Moves the slot with the person's unfinished job to the other store, in a cluster of [`SLOTS`].
async fn move_interrupted_job(cluster: &Cluster, person: &Person<'_>) {
    let slot = SlotCount::try_from(SLOTS).unwrap().of_user(person.login.user).to_string();
    let holds = format!("SELECT EXISTS (SELECT 1 FROM personal_job WHERE slot = {slot} AND ended_at_ms IS NULL)");
    let mut other_store = None;
    for (store, other) in [(1, "2"), (2, "1")] {
        if cluster.sql(store).await.query_one(&holds, &[]).await.unwrap().get(0) {
            other_store = Some(other);
        }
    }
    cluster.ctl_ok(&["move", &slot, "--to", other_store.expect("the job was interrupted")]);
}
