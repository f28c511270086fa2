//! The app's input events.

use ratatui::crossterm::event::KeyEvent;
use tertulia_client::{
    Authorship, ClientEvent, ConversationId, ConversationSummary, FailedCommand, GroupMember, Hit, Message, MessageId,
    StreamedMessage, UserId, Verification,
};

use super::Identity;

/// An input to the app's state machine.
#[derive(Debug, Clone, PartialEq)]
pub enum Event {
    Key(KeyEvent),
    Paste(String),
    /// The terminal's new size, in columns and rows.
    Resized(u16, u16),
    /// The terminal has gained or lost the focus. Not all terminals report this.
    FocusChanged(bool),
    /// A timer tick.
    Tick,
    Client(ClientEvent),
    Answered(RequestResult),
    /// The result of the last attempt to get a token.
    SignedIn(Result<(), String>),
    /// Why there is no connection, as far as that is known.
    Unreachable(Option<String>),
    /// The process was asked to end, or its terminal is gone.
    Ended,
}

/// The result of an [`Effect`].
#[derive(Debug, Clone, PartialEq)]
pub enum RequestResult {
    List {
        items: Vec<ConversationSummary>,
        waiting: u64,
        names: Names,
    },
    Page(Box<Page>),
    Found {
        words: String,
        hits: Vec<Hit>,
        names: Names,
    },
    /// Open the conversation that a command has created or found.
    Open {
        conversation: ConversationId,
        peer: Option<UserId>,
        name: String,
    },
    Members {
        conversation: ConversationId,
        members: Vec<GroupMember>,
        names: Names,
    },
    Blocked {
        users: Vec<UserId>,
        names: Names,
    },
    Encrypts {
        conversation: ConversationId,
        encrypts: bool,
    },
    Verifications(Verifications),
    Identity(Box<Identity>),
    BackupFound {
        is_there: bool,
    },
    /// A backup was created, and the user has not confirmed its key.
    BackedUp {
        recovery_key: String,
    },
    /// The number of new keys that were restored from the backup.
    Restored(u64),
    /// Text to show in an overlay.
    Text {
        title: String,
        lines: Vec<String>,
    },
    /// A short confirmation to show.
    Done(String),
    /// The effect failed. `text` is an unsaved message, which goes back into the input.
    Failed {
        reason: String,
        text: Option<String>,
    },
}

pub type Names = Vec<(UserId, String)>;
pub type Verifications = Vec<(UserId, Verification)>;

/// The newest stored events of a conversation.
#[derive(Debug, Clone, PartialEq)]
pub struct Page {
    pub conversation: ConversationId,
    pub summary: Option<ConversationSummary>,
    /// Events of all kinds, oldest first, followed by unsent messages.
    pub messages: Vec<Message>,
    pub streams: Vec<StreamedMessage>,
    /// Whether this device has no older events.
    pub is_all: bool,
    pub failed: Vec<FailedCommand>,
    /// The additions of members that a device has confirmed.
    pub confirmed: Vec<(MessageId, Authorship)>,
    /// The user's messages that cannot be read, each with a user who cannot read it.
    pub unreadable: Vec<(MessageId, UserId)>,
    pub names: Names,
}
