//! The effects that the engine asks its driver to perform.

use tertulia_shard_map::{ConversationId, InstallationId, Rev, Seq, UserId};
use tertulia_wire::client::{
    BlockChanged, Command, CommandId, ConversationRow, ConversationSettings, EncryptionPolicy, ErrorReply, Event,
    KeptConversation, PresenceState, Profile, Receipt, Reply, Signal, TypingState,
};

use crate::Order;

/// An action for the driver. Effects run in order, commits first, so that nothing sent relies on uncommitted state.
#[derive(Debug, Clone, PartialEq)]
#[allow(clippy::large_enum_variant, reason = "lives for one step: a box would only cost an allocation")]
pub enum Effect {
    /// Apply these changes to the store in one transaction.
    Commit(Vec<Change>),
    /// Get a token from the app. With `renew` it must be a new one: the last was rejected or is about to expire.
    GetToken {
        renew: bool,
    },
    /// Open a WebSocket to a router; to the next one if there are several.
    Open,
    Close,
    Send(CommandId, Command),
    /// Make an outbox command ready to send, by uploading its files and encrypting it as needed.
    Seal(Order),
    /// Like `Seal`, for a message whose files the server no longer accepts. It fails with this error if the device lacks them.
    UploadAgain(Order, ErrorReply),
    Notify(Notice),
}

/// A change to the store. Each is idempotent.
#[derive(Debug, Clone, PartialEq)]
pub enum Change {
    /// A page of conversation rows from `sync`, and the `rev` from which the next sync continues.
    Rows {
        rows: Vec<ConversationRow>,
        rev: Rev,
    },
    /// The server was restored to an earlier state. Each conversation's row is invalid until it is synced again, and
    /// its stored events are unconfirmed.
    ForgetRows,
    Take(TakenEvents),
    /// Discard the conversation's held events, which cannot be continued. For an unconfirmed window, the read marks are
    /// reset too.
    DropWindow(ConversationId),
    /// The user's history on the server begins at this event. Earlier events may have expired.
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
    /// The server has acknowledged an outbox command with this event.
    Acked {
        order: Order,
        event: Box<Event>,
    },
    /// An outbox command would change nothing, or is already in the log. It is done, without an event.
    Settled {
        order: Order,
    },
    /// An outbox command failed for the `attempts`-th time, and will be retried.
    Attempted {
        order: Order,
        attempts: u32,
        error: Option<ErrorReply>,
    },
    /// An outbox command has plain text, and its conversation now requires encryption.
    Unsealed {
        order: Order,
    },
    /// An outbox command failed permanently.
    Failed {
        order: Order,
        error: ErrorReply,
    },
    /// The server has refused the `notify` of an outbox command. The rest of the command is sent again.
    NotifyRefused {
        order: Order,
    },
    Profiles(Vec<Profile>),
    /// The users whom this user blocks.
    Blocks(Vec<UserId>),
    /// A conversation's settings. They replace the stored ones unless those are newer.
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
    /// The conversation rows and settings that an earlier release stored are being fetched again.
    Rereading,
    /// The cluster's policy, for conversations that have none of their own.
    EncryptionPolicy(EncryptionPolicy),
    /// Replaces the installation, which was signed out.
    Installation(InstallationId),
}

/// Events of one conversation, in ascending order and without a gap.
#[derive(Debug, Clone, PartialEq)]
pub struct TakenEvents {
    pub conversation: ConversationId,
    pub events: Vec<Event>,
    /// The events already include changes up to this seq. With `None`, each is as of its own seq.
    pub as_of: Option<Seq>,
    pub place: WindowEnd,
}

/// The end of a conversation's window at which events are added.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum WindowEnd {
    /// After the window's last event, or as its start if it is empty.
    After,
    /// Directly before the window's first event.
    Before,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Ticket(pub u64);

/// A notification for the app that is not stored.
#[derive(Debug, Clone, PartialEq)]
#[allow(clippy::large_enum_variant, reason = "lives for one step: a box would only cost an allocation")]
pub enum Notice {
    Connection(Connection),
    /// The cluster's level is too low for this client. It sends nothing there, and connects again after a delay.
    ServerTooOld,
    Typing(TypingState),
    Presence(PresenceState),
    Signal(Signal),
    /// This conversation's [streams](crate::Engine::streams) changed.
    Streams(ConversationId),
    Answered {
        ticket: Ticket,
        answer: Result<Reply, RequestFailure>,
    },
    OwnProfile(Profile),
    Block(BlockChanged),
    /// These users were to be added to a group, and were not.
    LeftOut {
        conversation: ConversationId,
        users: Vec<UserId>,
    },
    /// Pushes were lost. Fetch unstored state (blocks, presence) again if it is shown.
    Resync,
    /// The server has queued an encryption message for one of this user's devices.
    KeysWaiting,
    /// The connection's [token](crate::Engine::token) was replaced.
    TokenRenewed,
    /// The background flush has finished (`settled`) or timed out, and the connection is closed.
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
    /// The server requires a newer client.
    Outdated,
    /// The user is disabled.
    Disabled,
    /// The token and the local database belong to different users.
    WrongUser,
    /// Another device or the back end has signed this device out. Connect again only after the user has signed in again.
    SignedOut,
}

#[derive(Debug, Clone, PartialEq)]
pub enum RequestFailure {
    /// There was no connection, or it was lost before the reply.
    Offline,
    Refused(ErrorReply),
}

pub(crate) type Users = std::collections::BTreeSet<UserId>;
