//! Calls to the owners of conversations and mailboxes.

use std::time::Duration;

use tertulia_cluster_client::{Key, Routes, Verdict};
use tertulia_shard_map::Slot;
use tertulia_wire::{Trace, cluster::Call};

/// For each question.
const ASK_WITHIN: Duration = Duration::from_secs(5);

pub async fn ask(routes: &Routes, trace: Option<Trace>, key: Key, call: impl Fn(Slot) -> Call) -> Verdict {
    routes.hold(key, call, tokio::time::Instant::now() + ASK_WITHIN, trace).await.0
}

/// Describes why a call had no usable answer.
pub fn why(verdict: &Verdict) -> String {
    match verdict {
        Verdict::Answered(_) => "unexpected response from a node".to_owned(),
        Verdict::Hold { reason, .. } => format!("the slot owner is unavailable: {}", reason.as_str()),
        Verdict::Refused(refusal) => format!("the slot owner refused the request: {refusal}"),
    }
}
