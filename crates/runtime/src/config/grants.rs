//! What an API key may do, and until when.

use std::{fmt, str::FromStr};

use jiff::{Timestamp, civil::Date, tz::TimeZone};
use serde::Deserialize;

/// A group of the routes under `/v1/app`.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Resource {
    Conversations,
    Messages,
    Attachments,
    Users,
    Moderation,
    PersonalData,
    Audit,
    Feed,
    Bans,
    Directory,
    AppData,
    /// It has no routes, and guards only settings.
    Encryption,
    /// It has no routes, and guards what users cannot undo: locked messages and bans, the app's groups, profiles' `app_data`.
    Ownership,
    Teams,
    Rooms,
    Answers,
    RoomSets,
    /// Clearing a group from a former member's devices.
    Clearing,
}

/// Writing does not include reading.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Access {
    Read,
    Write,
}

/// A permission of an API key, written as `messages:write`.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Deserialize)]
#[serde(try_from = "String")]
pub struct Scope {
    pub resource: Resource,
    pub access: Access,
}

#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("unknown scope {0:?}: expected one of {all}", all = Scope::all().map(|it| it.to_string()).collect::<Vec<_>>().join(", "))]
pub struct InvalidScope(String);

impl Scope {
    pub fn all() -> impl Iterator<Item = Self> {
        use Resource::*;
        [
            Conversations,
            Messages,
            Attachments,
            Users,
            Moderation,
            PersonalData,
            Audit,
            Feed,
            Bans,
            Directory,
            AppData,
            Encryption,
            Ownership,
            Teams,
            Rooms,
            Answers,
            RoomSets,
            Clearing,
        ]
        .into_iter()
        .flat_map(|resource| [Access::Read, Access::Write].map(|access| Self { resource, access }))
        .filter(|scope| !matches!((scope.resource, scope.access), (Audit | Feed | Directory, Access::Write)))
        .filter(|scope| {
            !matches!(
                (scope.resource, scope.access),
                (Encryption | Ownership | Teams | Answers | RoomSets | Clearing, Access::Read)
            )
        })
    }
}

impl fmt::Display for Scope {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let resource = match self.resource {
            Resource::Conversations => "conversations",
            Resource::Messages => "messages",
            Resource::Attachments => "attachments",
            Resource::Users => "users",
            Resource::Moderation => "moderation",
            Resource::PersonalData => "personal-data",
            Resource::Audit => "audit",
            Resource::Feed => "feed",
            Resource::Bans => "bans",
            Resource::Directory => "directory",
            Resource::AppData => "app-data",
            Resource::Encryption => "encryption",
            Resource::Ownership => "ownership",
            Resource::Teams => "teams",
            Resource::Rooms => "rooms",
            Resource::Answers => "answers",
            Resource::RoomSets => "room-sets",
            Resource::Clearing => "clearing",
        };
        let access = match self.access {
            Access::Read => "read",
            Access::Write => "write",
        };
        write!(f, "{resource}:{access}")
    }
}

impl FromStr for Scope {
    type Err = InvalidScope;

    fn from_str(text: &str) -> Result<Self, InvalidScope> {
        Self::all().find(|scope| scope.to_string() == text).ok_or_else(|| InvalidScope(text.to_owned()))
    }
}

impl TryFrom<String> for Scope {
    type Error = InvalidScope;

    fn try_from(text: String) -> Result<Self, InvalidScope> {
        text.parse()
    }
}

/// The moment from which something is refused: a time with its offset, or the start of a day in UTC.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Deserialize)]
#[serde(try_from = "String")]
pub struct Expiry(Timestamp);

#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error(
    "{0:?} is not a time: expected a date such as 2030-06-30, or a time with an offset such as 2030-06-30T12:00:00Z"
)]
pub struct InvalidExpiry(String);

impl Expiry {
    pub fn unix_ms(self) -> i64 {
        self.0.as_millisecond()
    }
}

impl fmt::Display for Expiry {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Display::fmt(&self.0, f)
    }
}

impl FromStr for Expiry {
    type Err = InvalidExpiry;

    fn from_str(text: &str) -> Result<Self, InvalidExpiry> {
        // Choose the format by length: the date parser would also accept a time without an offset, and drop the time.
        let parsed = if text.len() == "2030-06-30".len() {
            text.parse::<Date>().and_then(|date| date.to_zoned_datetime(TimeZone::UTC)).map(|start| start.timestamp())
        } else {
            text.parse()
        };
        parsed.map(Self).map_err(|_| InvalidExpiry(text.to_owned()))
    }
}

impl TryFrom<String> for Expiry {
    type Error = InvalidExpiry;

    fn try_from(text: String) -> Result<Self, InvalidExpiry> {
        text.parse()
    }
}
