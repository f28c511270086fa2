//! The effects that the app asks for.

use tertulia_client::{ConversationId, EventId, KeptChange, MessageId, Order, ReactionChange, Seq, UserId};

use super::{ConversationCommand, Lookup};

/// An action for the effect runner.
#[derive(Debug, Clone, PartialEq)]
pub enum Effect {
    SetIdle(bool),
    ReadList,
    /// Read the newest `depth` events, or as many as it takes to reach `until`.
    ReadPage {
        conversation: ConversationId,
        depth: usize,
        until: Option<Seq>,
    },
    Search(String),
    Show(ConversationId),
    Hide(ConversationId),
    LoadOlder(ConversationId),
    See {
        conversation: ConversationId,
        shown: std::ops::RangeInclusive<Seq>,
    },
    MarkAsRead(ConversationId),
    Typing {
        conversation: ConversationId,
        is_typing: bool,
    },
    Watch(Vec<UserId>),
    Send {
        conversation: ConversationId,
        peer: Option<UserId>,
        text: String,
        reply_to: Option<EventId>,
    },
    Edit {
        message: MessageId,
        text: String,
    },
    Delete(MessageId),
    React {
        message: MessageId,
        emoji: String,
        change: ReactionChange,
    },
    Retry(FailedItem),
    Withdraw(FailedItem),
    Direct(String),
    Group {
        name: String,
        members: Vec<String>,
    },
    Add {
        conversation: ConversationId,
        members: Vec<String>,
    },
    Remove {
        conversation: ConversationId,
        members: Vec<String>,
    },
    Rename {
        conversation: ConversationId,
        name: String,
    },
    Leave(ConversationId),
    Members(ConversationId),
    Block {
        user: UserId,
        blocks: bool,
    },
    BlockNamed {
        name: String,
        blocks: bool,
    },
    Blocked,
    /// Turn the conversation's encryption on or off.
    Encrypt {
        conversation: ConversationId,
        peer: Option<UserId>,
        encrypts: bool,
    },
    /// Read these users' verification states from the local database.
    ReadVerifications(Vec<UserId>),
    /// Fetch a user's safety number and devices.
    Identify(UserId),
    IdentifyNamed(String),
    /// Mark a user as verified with the safety number that was on screen.
    Verify {
        user: UserId,
        number: String,
    },
    Unverify(UserId),
    /// Check whether there is a backup that a new one would replace.
    LookForBackup,
    BackUp,
    /// Read the recovery key that the user has not confirmed, if there is one.
    ReadUnconfirmedKey,
    /// The user has written this recovery key down.
    ConfirmKey(String),
    /// Restore keys from the backup with this recovery key.
    Restore(String),
    /// Run a command in a conversation. `message` is the selected message, or else the newest.
    ConversationCommand {
        conversation: ConversationId,
        message: Option<MessageId>,
        action: ConversationCommand,
    },
    Keep {
        conversation: ConversationId,
        change: KeptChange,
    },
    Join(String),
    Privacy(String),
    Lookup(Lookup),
    /// Redraw everything, because the screen may be garbled.
    Redraw,
    Quit,
}

/// A message or command that the server refused permanently.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum FailedItem {
    Message(MessageId),
    Command(Order),
}

impl Effect {
    /// Whether the effect only reads, so that duplicates can be dropped.
    pub const fn is_reading(&self) -> bool {
        matches!(self, Self::ReadList | Self::ReadPage { .. } | Self::Search(_))
    }
}
