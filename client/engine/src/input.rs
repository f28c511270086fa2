//! The engine's inputs.

use tertulia_shard_map::{ConversationId, Seq, UserId};
use tertulia_wire::client::{Command, Outbound};

use crate::{Order, OutboxCommand, SealFailure, Ticket};

#[derive(Debug, Clone)]
#[allow(clippy::large_enum_variant, reason = "lives for one step: a box would only cost an allocation")]
pub enum Input {
    // --- the connection ---
    /// The requested token, or `None` if none is available now.
    Token(Option<String>),
    /// The WebSocket is open.
    Opened,
    /// The WebSocket did not open.
    NotOpened {
        retry_after_ms: Option<u64>,
    },
    Received(Outbound),
    /// A WebSocket ping or pong arrived, which shows that the server is alive.
    Alive,
    Closed {
        code: Option<u16>,
    },

    // --- the device ---
    /// A timer tick. It is due at [`Engine::wakes_at`](crate::Engine::wakes_at), and harmless at other times.
    Tick,
    Network(Reachability),
    Stage(Stage),
    /// Whether nobody is using the app, although it stays connected.
    Idle(bool),

    // --- the app ---
    /// A command was added to the stored outbox.
    Enqueued(OutboxCommand),
    /// An outbox command is encrypted, and that form is committed.
    Sealed {
        order: Order,
        command: Command,
    },
    NotSealed {
        order: Order,
        failure: SealFailure,
    },
    /// Whether keys for encryption are being sent and fetched, or are about to be with the next connection.
    KeysUnderway(bool),
    /// The user has removed a command from the stored outbox.
    Withdrawn(Order),
    /// The conversation is on screen.
    Shown(ConversationId),
    Hidden(ConversationId),
    /// The user has scrolled to the oldest stored event, and needs earlier history.
    WantsOlder(ConversationId),
    /// The user has seen everything up to here, and that is committed.
    Seen {
        conversation: ConversationId,
        seq: Seq,
    },
    Typing {
        conversation: ConversationId,
        is_typing: bool,
    },
    /// The app displays these users, and needs their names.
    Met(Vec<UserId>),
    /// Subscribe to these users' presence.
    Watch(Vec<UserId>),
    Unwatch(Vec<UserId>),
    /// A request whose result is not stored. A [`Notice::Answered`](crate::Notice::Answered) follows.
    Request {
        ticket: Ticket,
        command: Command,
    },
}

/// The device's network status. It is a hint, and may be wrong.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Reachability {
    /// A network is available, or the device has switched networks.
    Up,
    Down,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Stage {
    /// The app is on screen, and stays connected.
    Foreground,
    /// The app is about to be suspended. The client sends and fetches pending data for up to `flush_ms`, then
    /// disconnects.
    Background { flush_ms: u64 },
    /// No connection is wanted.
    Offline,
}
