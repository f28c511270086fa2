//! A rate-limited action, and whose limit it counts against.

use std::fmt;

use tertulia_shard_map::{SignInId, UserId};
use tertulia_wire::cluster::{
    Call, Reader,
    call::rate::{Action, Rate},
};

use crate::origin::Origin;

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
pub struct LimitKey {
    pub subject: Subject,
    pub action: Action,
}

impl LimitKey {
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
        Some(match call.rate()? {
            Rate::PerUser(user, action) => Self::of_user(user, action),
            Rate::PerSignIn(sign_in, action) => Self { subject: Subject::SignIn(sign_in), action },
        })
    }
}
