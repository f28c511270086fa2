//! The rate limits that routers apply, and which of them a call counts against.

use tertulia_shard_map::{SignInId, UserId};

use crate::{
    EventKind,
    client::{RateClass, Relayed},
    cluster::{Append, Authority, FramedCommand, LiveAction, LiveCall, Reader, RelayOrigin, ScheduleChange},
};

/// A kind of action that has its own rate limit.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub enum Action {
    /// `dm:send`
    Send,
    /// `dm:send` of a new user. It also counts as `Send`
    NewUserSend,
    /// `dm:edit`, `dm:delete`, `dm:react`
    Change,
    /// `conversation:create`, and everything that changes a group
    Group,
    /// `profile:set`, `block`, `unblock`, and what concerns devices and notifications
    Account,
    /// Starting an upload; only over REST
    Upload,
    /// Uploads, counted over a day.
    UploadOfDay,
    /// The bytes of uploads, counted over a day.
    UploadBytesOfDay,
    /// The people who are newly reached, counted over a day.
    PeopleOfDay,
    /// Writing, querying or claiming keys for end-to-end encryption; only over REST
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
            Self::UploadBytesOfDay => "upload_mib_per_day",
            Self::PeopleOfDay => "people_per_day",
            Self::Keys => "keys",
            Self::Read => "reads",
            Self::Search => "searches",
            Self::Signal => "signals",
            Self::Report => "reports",
            Self::Request => "requests_per_address",
        }
    }
}

/// The limit that a call counts against, and whose counter it uses.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Rate {
    PerUser(UserId, Action),
    PerSignIn(SignInId, Action),
}

pub(super) const fn reads(user: UserId) -> Option<Rate> {
    Some(Rate::PerUser(user, Action::Read))
}

/// The app's back end is not limited.
pub(super) fn reads_of(reader: Reader) -> Option<Rate> {
    reader.user().and_then(reads)
}

pub(super) const fn account(user: UserId) -> Option<Rate> {
    Some(Rate::PerUser(user, Action::Account))
}

pub(super) fn of_append(append: &Append) -> Option<Rate> {
    let action = match append.action.kind() {
        EventKind::Message => Action::Send,
        EventKind::Edit | EventKind::Delete | EventKind::Reaction => Action::Change,
        _ => Action::Group,
    };
    (append.authority == Authority::Member).then_some(Rate::PerUser(append.sender, action))
}

pub(super) fn of_live(live: &LiveCall) -> Option<Rate> {
    let action = match &live.action {
        LiveAction::List => Action::Read,
        // The start of a stream looks like a new message to readers, so it counts as a send.
        LiveAction::Append(part) if part.offset == 0 => Action::Send,
        _ => Action::Signal,
    };
    (live.authority == Authority::Member).then_some(Rate::PerUser(live.user, action))
}

pub(super) fn of_schedule(change: &ScheduleChange) -> Option<Rate> {
    let action = match change {
        ScheduleChange::Set { .. } => Action::Send,
        ScheduleChange::Cancel { .. } => Action::Change,
    };
    Some(Rate::PerUser(change.user(), action))
}

pub(super) fn of_relayed(user: UserId, command: &FramedCommand, origin: Option<&RelayOrigin>) -> Option<Rate> {
    let action = match command.0.description().rate {
        RateClass::Search => Action::Search,
        RateClass::Read => Action::Read,
        RateClass::Account => Action::Account,
        RateClass::Report => Action::Report,
    };
    let is_about_sign_ins = matches!(*command.0, Relayed::ListSessions(_) | Relayed::SignOut(_));
    match origin.filter(|_| is_about_sign_ins) {
        // Per sign-in, so that a stolen token cannot use up the sign-outs of its user. The app is not limited.
        Some(origin) => Some(Rate::PerSignIn(origin.sign_in?.id, action)),
        // Signing in again must not allow more.
        None => Some(Rate::PerUser(user, action)),
    }
}
