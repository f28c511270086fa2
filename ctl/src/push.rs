//! `tertuliactl push`: sends a test notification, and shows why a user was or was not notified.

use std::{cmp::Reverse, process::ExitCode, time::Duration};

use anyhow::{Context as _, bail, ensure};
use clap::{Args, Subcommand};
use jiff::Timestamp;
use serde::Serialize;
use serde_json::{Value, json};
use tertulia_connect::redis_client;
use tertulia_queue::{Job, Producer, QueueName};
use tertulia_runtime::config::Config;
use tertulia_shard_map::{ConversationId, DeviceId, Seq, ShardMap, UserId};
use tertulia_wire::{
    DeviceJob,
    cluster::{DeviceRecord, PushAttempt, PushExplanation, PushSubject, call},
    encode_job,
};
use tokio::time::{Instant, sleep};

use crate::{nodes::Nodes, output};

const POLL: Duration = Duration::from_millis(300);
const TEST_TIMEOUT: Duration = Duration::from_secs(30);

#[derive(Debug, Subcommand)]
pub enum PushCommand {
    /// Send a test notification to each of a user's devices; exit code 1 unless the push services accept all
    Test(PushArgs),
    /// Show a user's devices, and why each recent message caused a notification or none
    Attempts(PushArgs),
}

#[derive(Debug, Args)]
pub struct PushArgs {
    /// The user's id, as the app writes it
    #[arg(value_parser = UserId::named)]
    user: UserId,
    /// Print JSON
    #[arg(long)]
    json: bool,
}

#[derive(Serialize)]
struct Line {
    at_ms: i64,
    kind: &'static str,
    conversation_id: Option<ConversationId>,
    seq: Option<Seq>,
    device_id: Option<DeviceId>,
    outcome: String,
    reason: String,
    inferred: bool,
}

pub async fn run(config: &Config, command: &PushCommand) -> anyhow::Result<ExitCode> {
    let nodes = Nodes::connect(config)?;
    let done = async {
        let mut map = nodes.newest_map().await?;
        let (PushCommand::Test(args) | PushCommand::Attempts(args)) = command;
        let found = explain(&nodes, &mut map, args.user).await?;
        if matches!(command, PushCommand::Attempts(_)) {
            return print(args, found).map(|()| ExitCode::SUCCESS);
        }
        ensure!(!found.devices.is_empty(), "{} has no device: the app must register one", args.user.text());
        let recorded = test(config, &nodes, &mut map, args.user).await?;
        let is_sent = recorded.iter().all(|it| matches!(it.outcome.as_str(), "sent" | "handed_on"));
        print(args, PushExplanation { recorded, inferred: Vec::new(), ..found })?;
        Ok(if is_sent { ExitCode::SUCCESS } else { ExitCode::FAILURE })
    };
    let done = done.await;
    nodes.close().await;
    done
}

/// Queues a test notification like a real one, so that it tests the workers and their credentials.
async fn test(config: &Config, nodes: &Nodes, map: &mut ShardMap, user: UserId) -> anyhow::Result<Vec<PushAttempt>> {
    ensure!(config.queue.enabled && config.push.enabled, "{}", reason("push_off"));
    config.require_secrets("redis")?;
    let at_ms = Timestamp::now().as_millisecond();
    let job = Job { id: format!("{user}:test:{at_ms}"), payload: encode_job(&DeviceJob::Test { user, at_ms }) };
    let queue = Producer::new(redis_client(&config.redis)?, QueueName::Push);
    queue.offer(&[job]).await.context("the queue cannot be reached")?;
    let deadline = Instant::now() + TEST_TIMEOUT;
    while Instant::now() < deadline {
        sleep(POLL).await;
        let mut recorded = explain(nodes, map, user).await?.recorded;
        recorded.retain(|it| it.subject == PushSubject::Test(at_ms));
        if !recorded.is_empty() {
            return Ok(recorded);
        }
    }
    bail!("no result after {} s: check that a worker runs, and `tertuliactl queue list push`", TEST_TIMEOUT.as_secs())
}

async fn explain(nodes: &Nodes, map: &mut ShardMap, user: UserId) -> anyhow::Result<PushExplanation> {
    let slot = map.slot_of_user(user);
    nodes.ask_owner(map, slot, call::notify::Explain { user }).await
}

fn print(args: &PushArgs, found: PushExplanation) -> anyhow::Result<()> {
    let inferred = found.inferred.into_iter().map(|it| Line { inferred: true, ..line(it) });
    let mut lines: Vec<Line> = found.recorded.into_iter().map(line).chain(inferred).collect();
    lines.sort_by_key(|it| Reverse(it.at_ms));
    output::print(|out| {
        if args.json {
            let devices: Vec<Value> = found.devices.iter().map(device_json).collect();
            return writeln!(out, "{:#}", json!({ "devices": devices, "attempts": lines }));
        }
        if found.devices.is_empty() {
            writeln!(out, "no device is registered")?;
        }
        for it in &found.devices {
            let (id, platform, version) = (it.device, it.platform.as_str(), it.app_version.escape_debug());
            let (registered, options) = (time(it.registered_at_ms), json!(it.options.value()));
            writeln!(out, "device {id}  {platform} {version}  registered {registered}  {options}")?;
        }
        writeln!(out, "{}", if lines.is_empty() { "no attempts, and no recent messages" } else { "" })?;
        for Line { at_ms, kind, conversation_id, seq, device_id, outcome, reason, inferred } in &lines {
            let place = conversation_id.zip(*seq).map(|(id, seq)| format!(" {seq} in {id}")).unwrap_or_default();
            let device = device_id.map(|id| format!(" to device {id}")).unwrap_or_default();
            let note = if *inferred { " (inferred)" } else { "" };
            writeln!(out, "{}  {kind}{place}{device}\n    {outcome}{note}: {reason}", time(*at_ms))?;
        }
        Ok(())
    })
}

fn device_json(it: &DeviceRecord) -> Value {
    json!({
        "device_id": it.device, "platform": it.platform.as_str(), "app_version": it.app_version,
        "registered_at_ms": it.registered_at_ms, "options": it.options.value(),
    })
}

fn line(attempt: PushAttempt) -> Line {
    let PushAttempt { at_ms, subject, device, outcome, detail } = attempt;
    let (conversation_id, seq) = subject.position().unzip();
    let reason = detail.unwrap_or_else(|| reason(&outcome).to_owned());
    Line { at_ms, kind: subject.kind(), conversation_id, seq, device_id: device, outcome, reason, inferred: false }
}

fn time(unix_ms: i64) -> String {
    Timestamp::from_second(unix_ms / 1000).unwrap_or_default().to_string()
}

fn reason(outcome: &str) -> &'static str {
    match outcome {
        "sent" => "the push service accepted it",
        "handed_on" => "Expo reports that Apple or Google accepted it",
        "invalid_token" => "the push service does not know the token; for APNs, `sandbox` may not match the build",
        "changed_hands" => "another user has registered the device",
        "not_configured" => "the worker has no credentials for the device's provider",
        "no_device" => "the user had no device, or is disabled or banned",
        "seen" => "a session acknowledged the message, or the user read it",
        "muted" => "the conversation is muted, and the message does not mention the user",
        "quiet_hours" => "it came during the user's quiet hours",
        "blocked" => "the user has blocked the sender",
        "deleted" => "the message was deleted or has expired",
        "not_visible" => "the user can no longer read the message",
        "unreadable" => "the message could not be decoded",
        "silent" => "the back end sent the message as silent",
        "large_group" => "a large group notifies of one ordinary message a minute, and this was not it",
        "push_off" => "push.enabled or queue.enabled is false",
        "waiting" => "it waits for a session to acknowledge it, or for a worker",
        "over_budget" => "the device has had its silent pushes for this hour",
        "unneeded" => "no device takes withdrawals, or its app is connected",
        "expired" => "no worker took the test in time, or this machine's clock is behind",
        _ => "there is no record of it",
    }
}
