//! Counts sessions' replies. The success counters are looked up once, because every command uses them.

use std::{num::NonZeroI64, time::Duration};

use metrics::{Counter, Histogram};
use tertulia_runtime::clock::unix_ms;
use tertulia_wire::client::{Command, ErrorReply, Reply};

use crate::metrics::{
    COMMAND_LATENCY, COMMANDS, DELAYED_ENVELOPES, DELIVERY_LATENCY, ERRORS, MESSAGES_SENT, SEND, count_command,
};

pub struct Meter {
    /// In the order of [`Command::TYPES`].
    succeeded: Vec<(Counter, Histogram)>,
    sent: Counter,
    delivery: Histogram,
    pub(super) delayed: Counter,
}

impl Meter {
    /// Call after the metrics recorder is installed.
    pub fn new() -> Self {
        let of = |kind: &&'static str| {
            let succeeded = metrics::counter!(COMMANDS, "type" => *kind, "status" => "ok");
            (succeeded, metrics::histogram!(COMMAND_LATENCY, "type" => *kind))
        };
        Self {
            succeeded: Command::TYPES.iter().map(of).collect(),
            sent: metrics::counter!(MESSAGES_SENT, "status" => "ok"),
            delivery: metrics::histogram!(DELIVERY_LATENCY),
            delayed: metrics::counter!(DELAYED_ENVELOPES),
        }
    }

    /// Records that an event was written to a client's connection.
    pub fn delivered(&self, since_ms: NonZeroI64) {
        self.delivery.record(unix_ms().saturating_sub(since_ms.get()).max(0) as f64 / 1000.0);
    }

    /// Counts a reply. `kind` is the command's type, and `after` the time since it was received.
    pub(super) fn answered(&self, kind: &'static str, reply: &Reply, after: Duration) {
        if let Reply::Error(error) = reply {
            self.count_error(error);
            count_command(kind, reply);
            return;
        }
        let at = Command::TYPES.iter().position(|it| *it == kind);
        if let Some((counter, latency)) = at.and_then(|at| self.succeeded.get(at)) {
            counter.increment(1);
            latency.record(after.as_secs_f64());
        }
        if kind == SEND {
            self.sent.increment(1);
        }
    }

    /// Counts an error by its code.
    pub(crate) fn count_error(&self, error: &ErrorReply) {
        metrics::counter!(ERRORS, "code" => error.code.as_str()).increment(1);
    }
}

impl Default for Meter {
    fn default() -> Self {
        Self::new()
    }
}
