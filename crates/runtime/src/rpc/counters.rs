//! RPC metrics. Handles are looked up once per label combination.

use std::{
    sync::OnceLock,
    time::{Duration, Instant},
};

use metrics::{Counter, Gauge, Histogram, counter, gauge, histogram};
use tertulia_wire::cluster::Call;

use super::Class;
use crate::metrics::{RPC_CALL_SECONDS, RPC_CALLS_TOTAL, RPC_CONNECTIONS, RPC_CONNECTS_TOTAL};

macro_rules! call_kinds {
    ($($variant:ident: $pattern:pat => $name:literal,)+) => {
        /// The kind of a [`Call`], for labels and logs.
        #[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
        #[repr(u8)]
        pub enum CallKind {
            $($variant,)+
        }

        impl CallKind {
            const COUNT: usize = [$($name,)+].len();

            pub const fn of(call: &Call) -> Self {
                match call {
                    $($pattern => Self::$variant,)+
                }
            }

            pub const fn as_str(self) -> &'static str {
                match self {
                    $(Self::$variant => $name,)+
                }
            }
        }
    };
}

call_kinds! {
    Ping: Call::Ping => "ping",
    Introduce: Call::Introduce(_) => "introduce",
    Raft: Call::Raft(_) => "raft",
    WatchMap: Call::WatchMap { .. } => "watch_map",
    Propose: Call::Propose(_) => "propose",
    Initialise: Call::Initialise => "initialise",
    Adopt: Call::Adopt => "adopt",
    Status: Call::Status => "status",
    Append: Call::Append(_) => "append",
    Import: Call::Import(_) => "import",
    ImportProfile: Call::ImportProfile(_) => "import_profile",
    Personal: Call::Personal(_) => "personal",
    Feed: Call::Feed(_) => "feed",
    Mark: Call::Mark(_) => "mark",
    Retention: Call::Retention(_) => "retention",
    Block: Call::Block(_) => "block",
    Conversation: Call::Conversation(_) => "conversation",
    Members: Call::Members(_) => "members",
    Typing: Call::Typing(_) => "typing",
    History: Call::History(_) => "history",
    HistoryBatch: Call::HistoryBatch(_) => "history_batch",
    Attach: Call::Attach(_) => "attach",
    Detach: Call::Detach { .. } => "detach",
    Sync: Call::Sync(_) => "sync",
    Inbox: Call::Inbox(_) => "inbox",
    Blocks: Call::Blocks(_) => "blocks",
    Profiles: Call::Profiles { .. } => "profiles",
    SetProfile: Call::SetProfile(_) => "set_profile",
    Sanction: Call::Sanction(_) => "sanction",
    WatchPresence: Call::WatchPresence(_) => "watch_presence",
    UnwatchPresence: Call::UnwatchPresence(_) => "unwatch_presence",
    Deliver: Call::Deliver(_) => "deliver",
    DeliverTyping: Call::DeliverTyping(_) => "deliver_typing",
    Live: Call::Live(_) => "live",
    DeliverLive: Call::DeliverLive(_) => "deliver_live",
    Interest: Call::Interest(_) => "interest",
    Announce: Call::Announce(_) => "announce",
    ChangeMembership: Call::ChangeMembership(_) => "change_membership",
    Heartbeat: Call::Heartbeat { .. } => "heartbeat",
    Heads: Call::Heads(_) => "heads",
    Load: Call::Load => "load",
    Moves: Call::Moves => "moves",
    Devices: Call::Devices { .. } => "devices",
    ChangeDevice: Call::ChangeDevice(_) => "change_device",
    NotificationSettings: Call::NotificationSettings { .. } => "notification_settings",
    SetNotifications: Call::SetNotifications(_) => "set_notifications",
    Notification: Call::Notification(_) => "notification",
    CheckUnread: Call::CheckUnread(_) => "check_unread",
    Notify: Call::Notify(_) => "notify",
    Processes: Call::Processes(_) => "processes",
    Found: Call::Found(_) => "found",
    ReadKeys: Call::ReadKeys(_) => "read_keys",
    WriteKeys: Call::WriteKeys(_) => "write_keys",
    Thread: Call::Thread(_) => "thread",
    List: Call::List(_) => "list",
    Threads: Call::Threads(_) => "threads",
    HasWritten: Call::HasWritten { .. } => "has_written",
    Keep: Call::Keep(_) => "keep",
    WhoAdds: Call::WhoAdds(_) => "who_adds",
    Strangers: Call::Strangers(_) => "strangers",
    ChangeSchedule: Call::ChangeSchedule(_) => "change_schedule",
    Schedule: Call::Schedule { .. } => "schedule",
    Reports: Call::Reports(_) => "reports",
    Relay: Call::Relay { .. } => "relay",
    StoreUserTexts: Call::StoreUserTexts { .. } => "store_user_texts",
    UserTexts: Call::UserTexts { .. } => "user_texts",
    Audit: Call::Audit(_) => "audit",
}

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
}

impl Counters {
    pub fn new(side: Side) -> Self {
        Self {
            side,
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
