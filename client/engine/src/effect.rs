//! What is to be done.

use tertulia_shard_map::{ConversationId, Rev, Seq, UserId};
use tertulia_wire::client::{
    BlockChanged, Command, CommandId, ConversationRow, ConversationSettings, ErrorReply, Event, KeptConversation,
    PresenceState, Profile, Receipt, Reply, TypingState,
};

use crate::Order;

/// To be carried out in order, but what is committed first: nothing is sent that relies on what was not committed.
#[derive(Debug, Clone, PartialEq)]
#[allow(clippy::large_enum_variant, reason = "lives for one step: a box would only cost an allocation")]
pub enum Effect {
    /// All or nothing.
    Commit(Vec<Change>),
    /// Have the app give a token: a new one where `renew`, since the last was refused.
    GetToken {
        renew: bool,
    },
    /// Open a WebSocket to some router; another one than the last time, where there are several.
    Open,
    Close,
    Send(CommandId, Command),
    /// Make what is to be sent of a command of the outbox.
    Seal(Order),
    Tell(Notice),
}

/// To the store. Each is harmless to repeat.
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
    /// Everything that is held of it cannot be continued. Of a doubted one, nothing was read or said to be.
    DropWindow(ConversationId),
    Receipt(Receipt),
    /// What the server knows of this user's own marks.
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
    /// What a command of the outbox wanted is so already: it is done, and has no event.
    Settled {
        order: Order,
    },
    /// A command of the outbox was answered for the `attempts`-th time, and is to be said again.
    Attempted {
        order: Order,
        attempts: u32,
        error: Option<ErrorReply>,
    },
    /// A command of the outbox failed for good.
    Failed {
        order: Order,
        error: ErrorReply,
    },
    Profiles(Vec<Profile>),
    /// Of these two the newest counts.
    Settings {
        conversation: ConversationId,
        settings: Box<ConversationSettings>,
    },
    Kept(KeptConversation),
}

/// Events of a conversation, ascending and without a hole.
#[derive(Debug, Clone, PartialEq)]
pub struct TakenEvents {
    pub conversation: ConversationId,
    pub events: Vec<Event>,
    /// Changes up to here are in the events already; later ones are yet to be applied to them. `None`: of each its own seq.
    pub as_of: Option<Seq>,
    pub place: Place,
}

/// Where events go in a window.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Place {
    /// They follow its last one; where it is empty, they begin it.
    After,
    /// They end just before its first one.
    Before,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Ticket(pub u64);

/// To the app: what is not kept.
#[derive(Debug, Clone, PartialEq)]
#[allow(clippy::large_enum_variant, reason = "lives for one step: a box would only cost an allocation")]
pub enum Notice {
    Connection(Connection),
    Typing(TypingState),
    Presence(PresenceState),
    Answered {
        ticket: Ticket,
        answer: Result<Reply, AskFailure>,
    },
    OwnProfile(Profile),
    Block(BlockChanged),
    /// Pushes were lost: what is not kept (blocks, presence) is to be asked again where it is shown.
    Resync,
    /// A message for a device of this user waits at the server.
    KeysWaiting,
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
    /// It does not come by itself any more.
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

/// Users that are to be told of, each once.
pub(crate) type Users = std::collections::BTreeSet<UserId>;
