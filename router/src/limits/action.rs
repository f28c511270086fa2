//! A rate-limited action, and whose limit it counts against.

use std::fmt;

use tertulia_shard_map::{SignInId, UserId};
use tertulia_wire::cluster::{
    Call, Reader,
    call::rate::{Action, Rate},
};

use crate::origin::Origin;

/// The user, sign-in or address that a limit applies to.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub enum Subject {
    User(UserId),
    SignIn(SignInId),
    Address(Origin),
}

/// The form used in Redis keys.
impl fmt::Display for Subject {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::User(user) => user.fmt(f),
            Self::SignIn(sign_in) => sign_in.fmt(f),
            Self::Address(origin) => origin.fmt(f),
        }
    }
}

/// Identifies one rate-limit window: an action and its subject.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub struct LimitKey {
    pub subject: Subject,
    pub action: Action,
}

impl LimitKey {
    pub const fn of_user(user: UserId, action: Action) -> Self {
        Self { subject: Subject::User(user), action }
    }

    /// The key for a read. `None` for the app's back end, which is not limited.
    pub fn read(reader: Reader) -> Option<Self> {
        reader.user().map(|user| Self::of_user(user, Action::Read))
    }

    /// A request from this origin, by any caller.
    pub const fn request(origin: Origin) -> Self {
        Self { subject: Subject::Address(origin), action: Action::Request }
    }

    /// The key that a call counts against. `None` if it is not rate-limited.
    pub fn of(call: &Call) -> Option<Self> {
        Some(match call.rate()? {
            Rate::PerUser(user, action) => Self::of_user(user, action),
            Rate::PerSignIn(sign_in, action) => Self { subject: Subject::SignIn(sign_in), action },
        })
    }
}
