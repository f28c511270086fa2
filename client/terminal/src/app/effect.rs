//! The effects that the app asks for.

use tertulia_client::{ConversationId, EventId, KeptChange, MessageId, Order, ReactionChange, Seq, UserId};

use super::{Errand, Lookup};

/// What is to be done.
#[derive(Debug, Clone, PartialEq)]
pub enum Effect {
    SetIdle(bool),
    ReadList,
    /// So many events from the end, or as many as it takes to reach `until`.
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
        seq: Seq,
    },
    Typing {
        conversation: ConversationId,
        is_typing: bool,
    },
    Watch(Vec<UserId>),
    Say {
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
    Retry(Refused),
    Withdraw(Refused),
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
    /// What is said there is encrypted from now on, or not any more.
    Encrypt {
        conversation: ConversationId,
        peer: Option<UserId>,
        encrypts: bool,
    },
    /// What is known of these users' keys, without asking anybody.
    ReadStandings(Vec<UserId>),
    /// The number that is to be compared with a user, and their devices.
    Identify(UserId),
    IdentifyNamed(String),
    /// The number that was on screen is the same at the user.
    Verify {
        user: UserId,
        number: String,
    },
    Unverify(UserId),
    /// Whether a backup would replace another.
    LookForBackup,
    BackUp,
    /// From the backup, by this recovery key.
    Restore(String),
    /// `message`: the selected one, or the last.
    Errand {
        conversation: ConversationId,
        message: Option<MessageId>,
        errand: Errand,
    },
    Keep {
        conversation: ConversationId,
        change: KeptChange,
    },
    Join(String),
    Privacy(String),
    Lookup(Lookup),
    /// The screen may not be what it was drawn to be.
    Redraw,
    Quit,
}

/// What was refused for good.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Refused {
    Message(MessageId),
    Command(Order),
}

impl Effect {
    /// One that changes nothing: asked twice in a row, once is enough.
    pub const fn is_reading(&self) -> bool {
        matches!(self, Self::ReadList | Self::ReadPage { .. } | Self::Search(_))
    }
}
