//! Counts what the apps of one process send and get.

use std::{
    collections::{BTreeMap, HashMap},
    time::{SystemTime, UNIX_EPOCH},
};

use serde::{Deserialize, Serialize};
use serde_json::Value;
use tertulia_wire::client::{Command, ErrorCode, ErrorReply, Format, encode_commands};
use tokio::time::Instant;

/// How often each kind of thing has happened.
pub type Kinds = BTreeMap<String, u64>;

#[derive(Default, Serialize, Deserialize)]
pub struct Counts {
    pub expected_deliveries: u64,
    pub expected_notifications: u64,
    pub delivery_ms: Vec<u64>,
    pub request_ms: Vec<u64>,
    pub notification_ms: Vec<u64>,
    pub commands: Kinds,
    pub faults: Kinds,
    pub bytes: u64,
    /// Actions for which no user was in the right state.
    pub skipped: u64,
}

impl Counts {
    pub fn add(&mut self, other: Self) {
        self.expected_deliveries += other.expected_deliveries;
        self.expected_notifications += other.expected_notifications;
        self.delivery_ms.extend(other.delivery_ms);
        self.request_ms.extend(other.request_ms);
        self.notification_ms.extend(other.notification_ms);
        for (sums, more) in [(&mut self.commands, other.commands), (&mut self.faults, other.faults)] {
            more.into_iter().for_each(|(kind, count)| *sums.entry(kind).or_default() += count);
        }
        self.bytes += other.bytes;
        self.skipped += other.skipped;
    }
}

pub struct Tally {
    pub counts: Counts,
    /// The apps that are connected and wait for nothing.
    pub current: usize,
    /// Distinguishes this run's `temp_id`s from those of earlier ones.
    started_ms: u64,
    numbers: usize,
    /// When each message was due that no app has received yet.
    messages: HashMap<String, Instant>,
    recorded: Option<Vec<Value>>,
}

pub fn now_ms() -> u64 {
    SystemTime::now().duration_since(UNIX_EPOCH).map_or(0, |it| it.as_millis() as u64)
}

impl Tally {
    pub fn new() -> Self {
        let (counts, messages) = Default::default();
        Self { counts, current: 0, started_ms: now_ms(), numbers: 0, messages, recorded: None }
    }

    /// A tally that also keeps each command.
    pub fn recording() -> Self {
        Self { recorded: Some(Vec::new()), ..Self::new() }
    }

    /// Messages that are still under way count for neither these counts nor the next.
    pub fn take_counts(&mut self) -> Counts {
        self.messages.clear();
        std::mem::take(&mut self.counts)
    }

    pub fn take_recorded(&mut self) -> Vec<Value> {
        self.recorded.as_mut().map(std::mem::take).unwrap_or_default()
    }

    pub const fn next_number(&mut self) -> usize {
        self.numbers += 1;
        self.numbers
    }

    pub fn temp_id(&self, number: usize) -> String {
        format!("{}-{number:012}", self.started_ms)
    }

    pub const fn expect(&mut self, is_online: bool) {
        let Counts { expected_deliveries, expected_notifications, .. } = &mut self.counts;
        *(if is_online { expected_deliveries } else { expected_notifications }) += 1;
    }

    /// Returns the `temp_id` of a new message.
    pub fn message(&mut self, due: Instant) -> String {
        let number = self.next_number();
        self.messages.insert(self.temp_id(number), due);
        self.temp_id(number)
    }

    pub fn delivered(&mut self, temp_id: &str) {
        self.counts.delivery_ms.extend(self.messages.remove(temp_id).map(|due| due.elapsed().as_millis() as u64));
    }

    pub fn notified(&mut self, temp_id: &str) {
        self.counts.notification_ms.extend(self.messages.remove(temp_id).map(|due| due.elapsed().as_millis() as u64));
    }

    pub fn sent(&mut self, command: &Command) {
        *self.counts.commands.entry(command.type_name().to_owned()).or_default() += 1;
        if let Some(recorded) = &mut self.recorded {
            recorded.extend(serde_json::from_slice::<Value>(&encode_commands(Format::Json, &[(0, command)])));
        }
    }

    pub fn answered(&mut self, sent: Instant) {
        self.counts.request_ms.push(sent.elapsed().as_millis() as u64);
    }

    pub fn refused(&mut self, error: &ErrorReply) {
        // The user has given that reaction before.
        if error.code != ErrorCode::NoChange {
            self.fault(format!("{:?}: {}", error.code, error.message));
        }
    }

    pub fn fault(&mut self, what: String) {
        *self.counts.faults.entry(what).or_default() += 1;
    }

    /// A value that changes with everything that is sent or received.
    pub fn activity(&self) -> u64 {
        self.counts.bytes + self.counts.commands.values().sum::<u64>()
    }
}
