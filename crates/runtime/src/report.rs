//! What every process reports to the nodes: its addresses, its clock, and its certificate's expiry.

use std::{
    collections::{BTreeMap, HashMap},
    time::Duration,
};

use futures_util::future::join_all;
use tertulia_wire::cluster::{Check, ProcessReport};
use tokio::{
    sync::watch,
    time::{Instant, sleep},
};

use crate::{
    PeerName,
    clock::{unix_ms, unix_time},
    config::{Config, Teams},
    rpc::{CallOptions, Client},
};

const ANSWER_TIMEOUT: Duration = Duration::from_secs(1);
const LOOK_EVERY: Duration = Duration::from_secs(1);
/// The report is repeated at this interval, and when the clock is set, so that nodes can detect clock skew.
const REPEAT_AFTER: Duration = Duration::from_secs(60);
const EXPIRY_WARNING: Duration = Duration::from_secs(14 * 86_400);

/// Sends the report on each new connection to a node. `nodes` is called again after each of the `changes`.
/// Never returns.
pub async fn keep_reporting<T>(
    report: ProcessReport,
    nodes: impl Fn() -> Vec<Client>,
    mut changes: watch::Receiver<T>,
) {
    let mut sent: HashMap<PeerName, (u64, Instant)> = HashMap::new();
    let mut last_look = (Instant::now(), unix_time());
    loop {
        let was_clock_set = unix_time().abs_diff(last_look.1 + last_look.0.elapsed()) > LOOK_EVERY;
        last_look = (Instant::now(), unix_time());
        sent.retain(|_, (_, at)| at.elapsed() < REPEAT_AFTER && !was_clock_set);
        let mut calls = Vec::new();
        for node in nodes() {
            let known = sent.get(&node.peer()).map(|(generation, _)| *generation);
            let Some(generation) = node.generation().filter(|now| Some(*now) != known) else { continue };
            let report = ProcessReport { clock_ms: unix_ms(), ..report.clone() };
            calls.push(async move {
                node.ask(report, CallOptions::within(ANSWER_TIMEOUT)).await.ok()?;
                Some((node.peer(), (generation, Instant::now())))
            });
        }
        sent.extend(join_all(calls).await.into_iter().flatten());
        tokio::select! {
            Ok(()) = changes.changed() => {}
            () = sleep(LOOK_EVERY) => {}
        }
    }
}

/// The settings of this role that must be the same in all processes that use them. A change of any needs a restart.
pub(crate) fn shared_settings(name: PeerName, config: &Config) -> BTreeMap<String, String> {
    let Config { cluster, conversations, attachments, retention, .. } = config;
    let receivers: Vec<&str> = config.webhook_receivers().map(|it| it.name.unwrap_or("webhooks.url")).collect();
    let receivers =
        ("the receivers of webhooks", if receivers.is_empty() { "none".to_owned() } else { receivers.join(", ") });
    let of_role = match name {
        PeerName::Node(_) => vec![
            receivers,
            ("cluster.level_max", cluster.level_max.map_or_else(|| "not set".to_owned(), |it| it.to_string())),
            ("conversations.encryption", conversations.encryption.as_str().to_owned()),
            ("conversations.text_reactions", conversations.text_reactions.to_string()),
            ("push.enabled", config.push.enabled.to_string()),
            ("retention.days", retention.days.to_string()),
            ("retention.messages", retention.messages.to_string()),
            ("search.messages", config.search.messages.to_string()),
            ("search.people", config.search.people.to_string()),
        ],
        PeerName::Router(_) => vec![
            ("attachments.bucket", if attachments.enabled { attachments.bucket.clone() } else { "off".to_owned() }),
            ("conversations.encryption", conversations.encryption.as_str().to_owned()),
            ("conversations.users_create_groups", conversations.lets_users_create_groups().to_string()),
            ("conversations.users_open_direct", conversations.users_open_direct.to_string()),
            ("search.people", config.search.people.to_string()),
        ],
        PeerName::Worker(_) => vec![receivers],
        PeerName::Operator => Vec::new(),
    };
    let of_all =
        [(Teams::KEY, conversations.teams.as_str().to_owned()), ("queue.enabled", config.queue.enabled.to_string())];
    let all = of_role.into_iter().chain(of_all);
    all.map(|(key, value)| (key.to_owned(), value)).collect()
}

/// Checks the expiry of a certificate that is not renewed automatically. `expires_at` is a Unix time.
pub fn check_expiry(subject: &str, expires_at: Duration, fix: &str) -> Check {
    let date = jiff::Timestamp::from_second(expires_at.as_secs() as i64).unwrap_or(jiff::Timestamp::MAX).strftime("%F");
    match expires_at.checked_sub(unix_time()) {
        None => Check::problem(subject, format!("expired on {date}"), fix),
        Some(left) if left < EXPIRY_WARNING => Check::warning(subject, format!("expires on {date}"), fix),
        Some(_) => Check::ok(subject, format!("valid until {date}")),
    }
}

#[cfg(test)]
mod tests {
    use tertulia_wire::cluster::Severity;

    use super::*;

    #[test]
    fn a_certificate_is_reported_two_weeks_before_it_expires() {
        let (now, day) = (unix_time(), Duration::from_secs(86_400));
        let judged = [now - day, now + 13 * day, now + 15 * day].map(|end| check_expiry("it", end, "renew").severity);
        assert_eq!(judged, [Severity::Problem, Severity::Warning, Severity::Ok]);
    }
}
