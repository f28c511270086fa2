//! The app's input events.

use ratatui::crossterm::event::KeyEvent;
use tertulia_client::{
    Authorship, ClientEvent, ConversationId, ConversationSummary, FailedCommand, GroupMember, Hit, Message, MessageId,
    StreamedMessage, UserId, Verification,
};

use super::Identity;

/// What happens.
#[derive(Debug, Clone, PartialEq)]
pub enum Event {
    Key(KeyEvent),
    Paste(String),
    /// Columns and rows.
    Resized(u16, u16),
    /// Whether the terminal is the one that the user looks at, where it says so.
    Looked(bool),
    /// It is later.
    Woken,
    Client(ClientEvent),
    Answered(Answer),
    /// How the last try to get a token went: why it failed.
    SignedIn(Result<(), String>),
    /// Why there is no connection, as far as that is known.
    Unreachable(Option<String>),
    /// The process was asked to end, or its terminal is gone.
    Ended,
}

/// What comes of an [`Effect`].
#[derive(Debug, Clone, PartialEq)]
pub enum Answer {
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
    /// A conversation to be shown: what a command made.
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
    Standings(Standings),
    Identity(Box<Identity>),
    BackupFound {
        is_there: bool,
    },
    /// Begun: what opens it.
    BackedUp {
        recovery_key: String,
    },
    /// So many keys were not here.
    Restored(u64),
    /// Something to be read.
    Text {
        title: String,
        lines: Vec<String>,
    },
    /// A word on what was done.
    Done(String),
    /// What was typed is given back where it was not taken.
    Failed {
        reason: String,
        text: Option<String>,
    },
}

pub type Names = Vec<(UserId, String)>;
pub type Standings = Vec<(UserId, Verification)>;

/// What is held of a conversation, from its end.
#[derive(Debug, Clone, PartialEq)]
pub struct Page {
    pub conversation: ConversationId,
    pub summary: Option<ConversationSummary>,
    /// All kinds of events, ascending; then what is not sent.
    pub messages: Vec<Message>,
    pub streams: Vec<StreamedMessage>,
    /// Nothing more is held on this device.
    pub is_all: bool,
    pub failed: Vec<FailedCommand>,
    /// The additions of members that a device has confirmed.
    pub confirmed: Vec<(MessageId, Authorship)>,
    pub names: Names,
}
