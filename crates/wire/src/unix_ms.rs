//! A point in time that a caller supplies.
//!
//! Decoding takes any integer, so stored and imported values stay readable. The structs that the clients' APIs expose keep
//! their `i64`, and use this type to validate and to describe it.

use serde::Deserialize;

use crate::{checks::bad, errors::ErrorReply};

/// Detects timestamps in seconds: as milliseconds this is March 1973, and as seconds it is far in the future.
pub const MILLISECONDS_MIN: i64 = 100_000_000_000;

/// Milliseconds since 1970. A number below 100000000000, such as a time in seconds, is refused, except for 0 where the
/// field gives it a meaning.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct UnixMs(i64);

impl UnixMs {
    pub const fn new(ms: i64) -> Self {
        Self(ms)
    }

    /// Returns the milliseconds, or a `bad_request` that names the field.
    pub fn checked(self, field: &str) -> Result<i64, ErrorReply> {
        match self.0 {
            ms @ MILLISECONDS_MIN.. => Ok(ms),
            ms => Err(bad(format!(
                "`data.{field}`: expected milliseconds since 1970 (at least {MILLISECONDS_MIN}), got {ms}"
            ))),
        }
    }

    /// Like [`checked`](Self::checked), for a field in which 0 means no time.
    pub fn checked_or_zero(self, field: &str) -> Result<i64, ErrorReply> {
        if self.0 == 0 { Ok(0) } else { self.checked(field) }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_time_in_seconds_is_decoded_but_refused() {
        let time = |json| serde_json::from_str::<UnixMs>(json).unwrap();
        for wrong in ["1800000000", "1", "-1800000000000"] {
            assert!(time(wrong).checked_or_zero("at").unwrap_err().message.starts_with("`data.at`"), "{wrong}");
        }
        assert_eq!(time("315532800000").checked("at"), Ok(315_532_800_000));
        assert_eq!((time("0").checked_or_zero("at").ok(), time("0").checked("at").ok()), (Some(0), None));
    }
}
