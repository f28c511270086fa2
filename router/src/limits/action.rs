//! The rate-limited actions.

use std::fmt;

use tertulia_shard_map::{SignInId, UserId};
use tertulia_wire::{
    EventKind,
    client::RateClass,
    cluster::{Append, Authority, Call, LiveAction, Reader, ScheduleChange},
};

use crate::origin::Origin;

/// What is done, as far as it is limited.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub enum Action {
    /// `dm:send`
    Send,
    /// `dm:send` of a new user, who is limited by both
    NewUserSend,
    /// `dm:edit`, `dm:delete`, `dm:react`
    Change,
    /// `conversation:create`, and everything that changes a group
    Group,
    /// `profile:set`, `block`, `unblock`, and what concerns devices and notifications
    Account,
    /// A file that is announced; only over REST
    Upload,
    /// Uploads, counted over a day.
    UploadOfDay,
    /// What is written, asked and claimed of keys for end-to-end encryption; only over REST
    Keys,
    /// A page of a conversation, of its members, of the list of conversations or of blocks. Each router counts these alone
    Read,
    /// `search:messages`
    Search,
    /// `signal:send`, `stream:cancel`, and `stream:append` after offset 0
    Signal,
    /// `report:create`
    Report,
    /// A request over HTTP, or the handshake of a session
    Request,
}

impl Action {
    /// The name in the configuration, in metrics and in `RateLimit-Policy`.
    pub const fn as_str(self) -> &'static str {
        match self {
            Self::Send => "sends",
            Self::NewUserSend => "new_user_sends",
            Self::Change => "changes",
            Self::Group => "groups",
            Self::Account => "account",
            Self::Upload => "uploads",
            Self::UploadOfDay => "uploads_per_day",
            Self::Keys => "keys",
            Self::Read => "reads",
            Self::Search => "searches",
            Self::Signal => "signals",
            Self::Report => "reports",
            Self::Request => "requests_per_address",
        }
    }
}

/// Whose deeds are counted together.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub enum Subject {
    User(UserId),
    SignIn(SignInId),
    Address(Origin),
}

/// As in Redis's keys.
impl fmt::Display for Subject {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::User(user) => user.fmt(f),
            Self::SignIn(sign_in) => sign_in.fmt(f),
            Self::Address(origin) => origin.fmt(f),
        }
    }
}

/// An action that is about to be counted.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub struct Deed {
    pub subject: Subject,
    pub action: Action,
}

impl Deed {
    pub const fn of_user(user: UserId, action: Action) -> Self {
        Self { subject: Subject::User(user), action }
    }

    /// `None` of the app's back end.
    pub fn read(reader: Reader) -> Option<Self> {
        reader.user().map(|user| Self::of_user(user, Action::Read))
    }

    /// A request from this origin, by any caller.
    pub const fn request(origin: Origin) -> Self {
        Self { subject: Subject::Address(origin), action: Action::Request }
    }

    /// `None` of what is not limited.
    pub fn of(call: &Call) -> Option<Self> {
        let (user, action) = match call {
            Call::Append(append) => {
                let Append { sender, authority: Authority::Member, .. } = **append else { return None };
                let action = match append.action.kind() {
                    EventKind::Message => Action::Send,
                    EventKind::Edit | EventKind::Delete | EventKind::Reaction => Action::Change,
                    _ => Action::Group,
                };
                (sender, action)
            }
            Call::Block(block) => (block.user, Action::Account),
            Call::SetProfile(change) => (change.user, Action::Account),
            Call::ChangeDevice(change) => (change.user, Action::Account),
            Call::SetNotifications(change) => (change.user, Action::Account),
            Call::Sync(read) => (read.user, Action::Read),
            Call::Inbox(read) => (read.user, Action::Read),
            Call::Blocks(read) => (read.user, Action::Read),
            Call::Conversation(read) => return Self::read(read.reader),
            Call::Members(read) => return Self::read(read.reader),
            Call::History(read) => return Self::read(read.reader),
            Call::Thread(read) => return Self::read(read.history.reader),
            Call::Threads(read) => (read.user, Action::Read),
            Call::Schedule { user, .. } => (*user, Action::Read),
            Call::Live(live) => match &live.action {
                _ if live.authority == Authority::App => return None,
                LiveAction::List => (live.user, Action::Read),
                // It looks like a new message to its readers.
                LiveAction::Append(part) if part.offset == 0 => (live.user, Action::Send),
                _ => (live.user, Action::Signal),
            },
            Call::ChangeSchedule(change) => match **change {
                ScheduleChange::Set { .. } => (change.user(), Action::Send),
                ScheduleChange::Cancel { user, .. } => (user, Action::Change),
            },
            // Drafts change as often as pages are read, and concern nobody else.
            Call::Keep(keep) => (keep.user, Action::Read),
            Call::Relay { user, command, origin } => {
                let action = match command.0.description().rate {
                    RateClass::Search => Action::Search,
                    RateClass::Read => Action::Read,
                    RateClass::Account => Action::Account,
                    // Per user: signing in again must not allow more.
                    RateClass::Report => return Some(Self::of_user(*user, Action::Report)),
                };
                // Per sign-in, so that a stolen token cannot use up the sign-outs of its user. The app is not limited.
                if let Some(origin) = origin {
                    return Some(Self { subject: Subject::SignIn(origin.sign_in?.id), action });
                }
                (*user, action)
            }
            // No wildcard: a new call must not go unlimited by oversight.
            Call::Ping
            | Call::Raft(_)
            | Call::WatchMap { .. }
            | Call::Propose(_)
            | Call::ChangeMembership(_)
            | Call::Initialise
            | Call::Adopt
            | Call::Found(_)
            | Call::Processes(_)
            | Call::Status
            | Call::Load
            | Call::Moves
            | Call::Feed(_)
            | Call::Mark(_)
            | Call::Typing(_)
            | Call::HistoryBatch(_)
            | Call::List(_)
            | Call::Attach(_)
            | Call::Detach { .. }
            | Call::Profiles { .. }
            | Call::WatchPresence(_)
            | Call::UnwatchPresence(_)
            | Call::Devices { .. }
            | Call::NotificationSettings { .. }
            | Call::Notification(_)
            | Call::CheckUnread(_)
            | Call::Notify(_)
            | Call::Reports(_)
            | Call::ReadKeys(_)
            | Call::WriteKeys(_)
            | Call::Sanction(_)
            | Call::Import(_)
            | Call::ImportProfile(_)
            | Call::Deliver(_)
            | Call::Personal(_)
            | Call::DeliverTyping(_)
            | Call::DeliverLive(_)
            | Call::Retention(_)
            | Call::Interest(_)
            | Call::Announce(_)
            | Call::Heads(_)
            | Call::Heartbeat { .. }
            | Call::Audit(_)
            | Call::Introduce(_)
            | Call::Strangers(_)
            | Call::HasWritten { .. }
            | Call::StoreUserTexts { .. }
            | Call::UserTexts { .. }
            | Call::WhoAdds(_) => return None,
        };
        Some(Self::of_user(user, action))
    }
}
