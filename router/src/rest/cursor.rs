//! The opaque cursor of the conversation list.
//!
//! It is a version byte, then the time and id of the last row. The id orders rows of the same millisecond, so none is
//! skipped or repeated. It is not signed, because a forged cursor only yields a page of the caller's own list.

use std::{fmt, str::FromStr};

use serde::{Deserialize, de};
use tertulia_shard_map::ConversationId;
use tertulia_wire::cluster::InboxPosition;
use utoipa::openapi::{ObjectBuilder, schema::Type};

const VERSION: u8 = 1;
/// A version byte, the time and the id.
const BYTES: usize = 1 + 8 + 16;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Cursor(pub InboxPosition);

#[derive(Debug, PartialEq, Eq, thiserror::Error)]
#[error("invalid cursor: expected `next_cursor` from an earlier page")]
pub struct InvalidCursor;

impl fmt::Display for Cursor {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let position = self.0;
        write!(f, "{VERSION:02x}{:016x}{:032x}", position.last_at_ms, position.conversation.to_u128())
    }
}

impl FromStr for Cursor {
    type Err = InvalidCursor;

    fn from_str(text: &str) -> Result<Self, InvalidCursor> {
        let is_plain = text.bytes().all(|byte| matches!(byte, b'0'..=b'9' | b'a'..=b'f'));
        if text.len() != 2 * BYTES || !is_plain {
            return Err(InvalidCursor);
        }
        let (version, rest) = text.split_at(2);
        let (time, id) = rest.split_at(16);
        if u8::from_str_radix(version, 16) != Ok(VERSION) {
            return Err(InvalidCursor);
        }
        let time = u64::from_str_radix(time, 16).map_err(|_| InvalidCursor)?;
        let id = u128::from_str_radix(id, 16).map_err(|_| InvalidCursor)?;
        let conversation = ConversationId::from_u128(id);
        Ok(Self(InboxPosition { last_at_ms: time.cast_signed(), conversation }))
    }
}

impl<'de> Deserialize<'de> for Cursor {
    fn deserialize<D: de::Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        String::deserialize(deserializer)?.parse().map_err(de::Error::custom)
    }
}

/// The cursor is opaque; the pattern is for programs that validate requests.
pub fn schema() -> ObjectBuilder {
    ObjectBuilder::new()
        .schema_type(Type::String)
        .pattern(Some("^01[0-9a-f]{48}$"))
        .description(Some("`next_cursor` from the previous page. Treat it as opaque."))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn fuzz_cursors() {
        tertulia_test_fuzz::run("cursors", [format!("01{:048x}", 7)], |bytes| {
            let text = String::from_utf8_lossy(bytes);
            text.parse::<Cursor>().inspect(|cursor| assert_eq!(cursor.to_string(), text)).is_ok()
        });
    }

    #[test]
    fn a_cursor_survives_the_round_trip() {
        for (last_at_ms, id) in [(0, 0), (1_762_012_345_678, 7), (-1, u128::MAX), (i64::MIN, 1), (i64::MAX, 1 << 127)] {
            let cursor = Cursor(InboxPosition { last_at_ms, conversation: ConversationId::from_u128(id) });
            assert_eq!(cursor.to_string().parse(), Ok(cursor));
        }
    }

    #[test]
    fn a_made_up_cursor_is_refused() {
        let good =
            Cursor(InboxPosition { last_at_ms: 5, conversation: ConversationId::from_u128(u128::MAX) }).to_string();
        let bad = [
            String::new(),
            "null".into(),
            good[1..].into(),
            format!("{good}0"),
            good.to_uppercase(),
            good.replacen("01", "02", 1),
            good.replacen("01", "+1", 1),
            good.replacen('f', "g", 1),
            "é".repeat(25),
            "0".repeat(1 << 20),
        ];
        for text in bad {
            assert_eq!(text.parse::<Cursor>(), Err(InvalidCursor), "{:.60}", text);
        }
    }
}
