//! What can be asked, and the terms in which both the model and the cluster answer. A text is the number of the step that wrote it.

use std::collections::BTreeSet;

use crate::steps::{Chat, No, Penalty, Role, Room, Team, Timer, User};

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Query {
    History(Chat),
    Details(Chat),
    Members(Chat),
    Followers(Chat),
    /// What the reader's session has of a room: its page, with all updates since.
    Screen(Chat),
    /// The page that a new session gets. It replaces that session, so it is asked second.
    Page(Chat),
    Threads(Chat),
    Thread(No),
    Message(No),
    /// Downloads the file of a message.
    File(No),
    Inbox(User),
    /// The user's conversations, without those that are hidden until their first message.
    Listed(User),
    OpenGroups,
    TeamChats(Team),
    TeamUsers(Team),
    Search,
    Scheduled,
    Blocks(User),
    Bans(Chat),
    Previews(User),
    Badge(User),
    Reactors(No),
    /// As this user sees it.
    Online(Chat, User),
    Streams(Chat),
    /// Whether the reader's socket has received this step's text.
    Heard(No),
    Feed(Consumer),
    Profile(User),
    People,
    Sanctions(User),
    Removals(User),
    Report(No),
    /// Downloads the file of a reported or held message.
    Evidence(No),
    /// Downloads the user's personal export.
    Archive(User),
    /// One of the reads that the model knows nothing about, except that they succeed and leak no canary.
    Other(User),
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Consumer {
    /// Follows the feed all the time.
    Steady,
    /// Reads it from its start.
    Late,
}

pub type Facts = BTreeSet<Fact>;

#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub enum Fact {
    /// An error code.
    Refused(String),
    Message {
        no: No,
        sender: User,
        thread: Option<No>,
        body: Body,
    },
    OutOfOrder(No),
    /// An answer without its parts, or another message with some.
    WrongParts(No),
    /// A message that has no content and is not marked as deleted.
    Blank(No),
    /// An empty message that is not the newest event.
    Tombstone(No),
    Edit {
        of: No,
        body: Body,
    },
    ReactionEvent {
        to: No,
        text: No,
    },
    Reaction {
        to: No,
        text: No,
    },
    Name(No),
    Settings(Settings),
    Pin(No),
    Member(User, Role),
    Thread {
        first: No,
        unread: u64,
    },
    File(No),
    CorruptFile,
    Row {
        chat: Chat,
        messages: u64,
        is_large: bool,
    },
    Unread(Chat, u64),
    Follows(Chat),
    Preview {
        chat: Chat,
        r#type: Option<No>,
        is_closed: bool,
        key: Option<String>,
    },
    Visible {
        chat: Chat,
        unread: u64,
        mentions: u64,
    },
    Badge(u64),
    Reactor {
        to: No,
        by: User,
        text: No,
    },
    /// The text of a signal or a stream.
    Live(No),
    InGroup(Chat, User),
    Erased(User),
    Merged(User),
    /// The feed or a room's update has this `seq` out of turn.
    Gap(Chat, u64),
    Deleted(Chat),
    Left(Chat),
    Draft(Chat, No),
    Hit(No),
    Scheduled {
        text: No,
        has_failed: bool,
    },
    Person(User),
    Ban(User, LiftedBy),
    UserData(No),
    Listed(Chat),
    OpenGroup {
        chat: Chat,
        name: Option<No>,
        description: Option<No>,
        members: u64,
    },
    /// A record of this type lacks the team of its conversation or user.
    WrongTeam(String),
    MergedInto(User),
    Sanction {
        reason: No,
        penalty: Penalty,
        chat: Option<Chat>,
    },
    Removed {
        by: No,
        messages: u64,
    },
    Resolved,
    /// The webhook `report.resolved` has come.
    Announced,
}

/// Who can lift a ban.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum LiftedBy {
    Admins,
    Backend,
}

/// The content of a message or an edit.
#[derive(Debug, Clone, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct Body {
    pub text: No,
    pub file: Option<No>,
    pub mention: Option<User>,
    pub forwarded_from: Option<User>,
    pub has_custom: bool,
    pub has_link: bool,
    pub app_data: Option<No>,
    pub is_encrypted: bool,
    pub is_masked: bool,
    pub is_locked: bool,
    pub answer: Option<AnswerState>,
}

/// The parts of an answer have the same canary as its text.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct AnswerState {
    pub approver: Option<User>,
    pub approved_by: Option<User>,
    pub retried_by: Option<User>,
}

#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct Settings {
    pub description: Option<No>,
    pub custom: Option<No>,
    pub is_open: bool,
    pub who_writes: Role,
    pub who_adds: Role,
    pub who_changes: Role,
    pub timer: Option<Timer>,
    pub keep_messages: u64,
    pub r#type: Option<No>,
    /// The reason.
    pub closed: Option<No>,
    pub is_slow: bool,
    pub shares_history: bool,
    pub is_app_owned: bool,
    pub is_hidden_until_message: bool,
    pub team: Option<Team>,
    pub room: Room,
    /// An audience sets `encryption: never`, which outlasts it.
    pub refuses_ciphertext: bool,
}

impl Default for Settings {
    fn default() -> Self {
        Self {
            description: None,
            custom: None,
            is_open: false,
            who_writes: Role::Member,
            who_adds: Role::Admin,
            who_changes: Role::Admin,
            timer: None,
            keep_messages: 0,
            r#type: None,
            closed: None,
            is_slow: false,
            shares_history: false,
            is_app_owned: false,
            is_hidden_until_message: false,
            team: None,
            room: Room::default(),
            refuses_ciphertext: false,
        }
    }
}
