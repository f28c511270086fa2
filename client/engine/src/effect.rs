//! The effects that the engine asks its driver to perform.

use tertulia_shard_map::{ConversationId, Rev, Seq, UserId};
use tertulia_wire::client::{
    BlockChanged, Command, CommandId, ConversationRow, ConversationSettings, ErrorReply, Event, KeptConversation,
    PresenceState, Profile, Receipt, Reply, Signal, TypingState,
};

use crate::Order;

/// An action for the driver. Effects run in order, commits first, so that nothing sent relies on uncommitted state.
#[derive(Debug, Clone, PartialEq)]
#[allow(clippy::large_enum_variant, reason = "lives for one step: a box would only cost an allocation")]
pub enum Effect {
    /// All or nothing.
    Commit(Vec<Change>),
    /// Have the app give a token: a new one where `renew`, since the last was refused or is about to expire.
    GetToken {
        renew: bool,
    },
    /// Open a WebSocket to a router; to the next one if there are several.
    Open,
    Close,
    Send(CommandId, Command),
    /// Make what is to be sent of a command of the outbox.
    Seal(Order),
    Tell(Notice),
}

/// A change to the store. Each is idempotent.
#[derive(Debug, Clone, PartialEq)]
pub enum Change {
    /// A page of sync, and where to go on from.
    Rows {
        rows: Vec<ConversationRow>,
        rev: Rev,
    },
    /// The server has lost what the rows were about: none of them counts until it comes again, and what is held is doubted.
    ForgetRows,
    Take(TakenEvents),
    /// Discard the conversation's held events, which cannot be continued. For an unconfirmed window, the read marks are
    /// reset too.
    DropWindow(ConversationId),
    /// The server has no event before this one for the user. What was there may have expired.
    BeginsAt {
        conversation: ConversationId,
        seq: Seq,
    },
    Receipt(Receipt),
    /// This user's watermarks, as the server has them.
    Marked {
        conversation: ConversationId,
        delivered: Seq,
        read: Seq,
    },
    /// A command of the outbox was carried out, and this is its event.
    Acked {
        order: Order,
        event: Box<Event>,
    },
    /// An outbox command would change nothing. It is done, without an event.
    Settled {
        order: Order,
    },
    /// An outbox command failed for the `attempts`-th time, and will be retried.
    Attempted {
        order: Order,
        attempts: u32,
        error: Option<ErrorReply>,
    },
    /// An outbox command failed permanently.
    Failed {
        order: Order,
        error: ErrorReply,
    },
    Profiles(Vec<Profile>),
    /// The newer of the stored and the given version wins.
    Settings {
        conversation: ConversationId,
        settings: Box<ConversationSettings>,
    },
    Kept(KeptConversation),
    /// Remove the events up to this one. They count as read.
    Cleared {
        conversation: ConversationId,
        seq: Seq,
    },
    /// This event deleted the conversation. Its events are already cleared.
    Deleted {
        conversation: ConversationId,
        seq: Seq,
    },
    /// Discard the conversation's unsent and failed commands.
    DropOutbox(ConversationId),
    /// The rows that an earlier release stored are being fetched again, and so are its settings.
    Rereading,
}

/// Events of a conversation, ascending and without a hole.
#[derive(Debug, Clone, PartialEq)]
pub struct TakenEvents {
    pub conversation: ConversationId,
    pub events: Vec<Event>,
    /// The events already include changes up to this seq. With `None`, each is as of its own seq.
    pub as_of: Option<Seq>,
    pub place: Place,
}

/// Where events go in a window.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Place {
    /// After the window's last event, or as its start if it is empty.
    After,
    /// They end just before its first one.
    Before,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Ticket(pub u64);

/// A notification for the app that is not stored.
#[derive(Debug, Clone, PartialEq)]
#[allow(clippy::large_enum_variant, reason = "lives for one step: a box would only cost an allocation")]
pub enum Notice {
    Connection(Connection),
    Typing(TypingState),
    Presence(PresenceState),
    Signal(Signal),
    /// This conversation's [streams](crate::Engine::streams) changed.
    Streams(ConversationId),
    Answered {
        ticket: Ticket,
        answer: Result<Reply, AskFailure>,
    },
    OwnProfile(Profile),
    Block(BlockChanged),
    /// Pushes were lost. Fetch unstored state (blocks, presence) again if it is shown.
    Resync,
    /// A message for a device of this user waits at the server.
    KeysWaiting,
    /// The connection has another [token](crate::Engine::token).
    TokenRenewed,
    /// Everything was sent and fetched, or the time for it was over; the connection is closed.
    Flushed {
        settled: bool,
    },
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Connection {
    Offline,
    Connecting,
    Online,
    /// The client has stopped reconnecting.
    Stopped(StopReason),
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum StopReason {
    /// The server takes no client so old.
    Outdated,
    /// The user is disabled.
    Disabled,
    /// The token is of another user than the one whose data this is.
    WrongUser,
}

#[derive(Debug, Clone, PartialEq)]
pub enum AskFailure {
    /// Not connected, or the connection went before the answer.
    Offline,
    Refused(ErrorReply),
}

/// A set of users to report.
pub(crate) type Users = std::collections::BTreeSet<UserId>;
