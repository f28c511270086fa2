//! The timers of disappearing messages.

use serde::{Deserialize, Serialize};

use crate::{checks::bad, errors::ErrorReply};

/// The longest timer: a year.
const AFTER_S_MAX: u32 = 365 * 86_400;
const RETENTION_DAYS_MAX: u32 = 36_500;

/// When a message disappears. The conversation's owner gives it to a message that is sent while the conversation has a
/// timer, and to that message's edits. It never changes.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Timer {
    /// The seconds until the message disappears.
    pub after_s: u32,
    /// What starts the timer.
    pub from: TimerStart,
}

/// What starts a timer.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "snake_case")]
pub enum TimerStart {
    #[default]
    Sending,
    /// The timer starts on a device when its user reads the message, and on the server when the last member has read
    /// it.
    Reading,
}

impl Timer {
    /// A message that is not read counts as read this long after it was sent: 30 days.
    pub const UNREAD_MS_MAX: i64 = 30 * 86_400_000;

    pub const fn after_ms(self) -> i64 {
        self.after_s as i64 * 1000
    }
}

pub(crate) fn check_after_s(field: &str, seconds: &u32) -> Result<(), ErrorReply> {
    at_most(field, *seconds, AFTER_S_MAX)
}

pub(crate) fn check_days(field: &str, days: &u32) -> Result<(), ErrorReply> {
    at_most(field, *days, RETENTION_DAYS_MAX)
}

fn at_most(field: &str, value: u32, max: u32) -> Result<(), ErrorReply> {
    if value <= max { Ok(()) } else { Err(bad(format!("`data.{field}`: expected 0 to {max}, got {value}"))) }
}
