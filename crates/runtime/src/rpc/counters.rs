//! RPC metrics. Handles are looked up once per label combination.

use std::{
    sync::{Arc, OnceLock},
    time::{Duration, Instant},
};

use metrics::{Counter, Gauge, Histogram, counter, gauge, histogram};
use tertulia_wire::cluster::CallKind;

use super::{Class, network::Network};
use crate::metrics::{RPC_CALL_SECONDS, RPC_CALLS_TOTAL, RPC_CONNECTIONS, RPC_CONNECTS_TOTAL};

/// How a call ended.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[repr(u8)]
pub(super) enum CallEnd {
    Answered,
    Refused,
    Unreachable,
    Deadline,
    Closed,
    TooMany,
    TooLarge,
    Abandoned,
}

impl CallEnd {
    const COUNT: usize = 8;

    const fn as_str(self) -> &'static str {
        match self {
            Self::Answered => "answered",
            Self::Refused => "refused",
            Self::Unreachable => "unreachable",
            Self::Deadline => "deadline",
            Self::Closed => "closed",
            Self::TooMany => "too_many",
            Self::TooLarge => "too_large",
            Self::Abandoned => "abandoned",
        }
    }
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Side {
    /// The one that calls.
    Client,
    /// The one that answers.
    Server,
}

impl Side {
    const fn as_str(self) -> &'static str {
        match self {
            Self::Client => "client",
            Self::Server => "server",
        }
    }
}

/// The counters of one side of an endpoint.
pub(super) struct Counters {
    side: Side,
    calls: [[OnceLock<Counter>; CallEnd::COUNT]; CallKind::COUNT],
    seconds: [OnceLock<Histogram>; CallKind::COUNT],
    /// Shared by the calling and the answering side.
    pub network: Arc<Network>,
}

impl Counters {
    pub fn new(side: Side, network: Arc<Network>) -> Self {
        Self {
            side,
            network,
            calls: [const { [const { OnceLock::new() }; CallEnd::COUNT] }; CallKind::COUNT],
            seconds: [const { OnceLock::new() }; CallKind::COUNT],
        }
    }

    pub fn call_ended(&self, kind: CallKind, outcome: CallEnd, started: Instant) {
        let side = self.side.as_str();
        self.calls[kind as usize][outcome as usize]
            .get_or_init(
                || counter!(RPC_CALLS_TOTAL, "side" => side, "kind" => kind.as_str(), "outcome" => outcome.as_str()),
            )
            .increment(1);
        if matches!(outcome, CallEnd::Answered | CallEnd::Refused) {
            let elapsed: Duration = started.elapsed();
            self.seconds[kind as usize]
                .get_or_init(|| histogram!(RPC_CALL_SECONDS, "side" => side, "kind" => kind.as_str()))
                .record(elapsed.as_secs_f64());
        }
    }

    /// Counts a connection as open until the returned value is dropped.
    pub fn connected(&self, class: Class) -> ConnectedGauge {
        let gauge = gauge!(RPC_CONNECTIONS, "side" => self.side.as_str(), "class" => class.as_str());
        gauge.increment(1.0);
        self.attempted(class, "connected");
        ConnectedGauge(gauge)
    }

    pub fn attempted(&self, class: Class, outcome: &'static str) {
        counter!(RPC_CONNECTS_TOTAL, "side" => self.side.as_str(), "class" => class.as_str(), "outcome" => outcome)
            .increment(1);
    }
}

pub(super) struct ConnectedGauge(Gauge);

impl Drop for ConnectedGauge {
    fn drop(&mut self) {
        self.0.decrement(1.0);
    }
}
