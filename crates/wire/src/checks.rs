//! Checks of single values. Every refusal is a `bad_request` that names the field.

mod blank;

pub use self::blank::is_blank;
use crate::{
    Custom,
    errors::{ErrorCode, ErrorReply},
    limits::{AVATAR_URL_BYTES, CUSTOM_BYTES, CUSTOM_DEPTH_MAX, NAME_BYTES, TEMP_ID_BYTES},
};

pub(crate) fn bad(message: impl Into<String>) -> ErrorReply {
    ErrorReply::new(ErrorCode::BadRequest, message)
}

/// Rejects text without a visible character.
pub(crate) fn check_shown(field: &str, text: &str) -> Result<(), ErrorReply> {
    if is_blank(text) {
        Err(bad(format!("`data.{field}`: must not be empty or contain only invisible characters")))
    } else {
        Ok(())
    }
}

pub(crate) fn check_bytes(field: &str, text: &str, max_bytes: usize) -> Result<(), ErrorReply> {
    match text.len() {
        0 => Err(bad(format!("`data.{field}`: must not be empty"))),
        bytes if bytes > max_bytes => {
            Err(bad(format!("`data.{field}`: {bytes} bytes, at most {max_bytes} are allowed")))
        }
        _ => Ok(()),
    }
}

pub(crate) fn check_limit(limit: Option<u32>, default: u32, max: u32) -> Result<u32, ErrorReply> {
    match limit {
        None => Ok(default),
        Some(limit) if (1..=max).contains(&limit) => Ok(limit),
        Some(limit) => Err(bad(format!("`data.limit`: expected 1 to {max}, got {limit}"))),
    }
}

/// Checks a URL. An empty string means none.
pub(crate) fn check_url(field: &str, url: &str) -> Result<(), ErrorReply> {
    if url.is_empty() {
        return Ok(());
    }
    check_text(field, url, AVATAR_URL_BYTES)?;
    if url.starts_with("https://") || url.starts_with("http://") {
        Ok(())
    } else {
        Err(bad(format!("`data.{field}`: expected an http or https URL")))
    }
}

/// Checks a text that may be empty or have several lines.
pub(crate) fn check_lines(field: &str, text: &str, max_bytes: usize) -> Result<(), ErrorReply> {
    if text.is_empty() { Ok(()) } else { check_text(field, &text.replace(['\n', '\r', '\t'], " "), max_bytes) }
}

pub(crate) fn check_custom(field: &str, custom: &Custom) -> Result<(), ErrorReply> {
    check_bytes(field, custom.as_json(), CUSTOM_BYTES)?;
    if custom.depth() > CUSTOM_DEPTH_MAX {
        return Err(bad(format!(
            "`data.{field}`: nested {} levels deep, at most {CUSTOM_DEPTH_MAX} are allowed",
            custom.depth()
        )));
    }
    Ok(())
}

pub(crate) fn check_name(field: &str, name: &str) -> Result<(), ErrorReply> {
    check_text(field, name, NAME_BYTES)?;
    check_shown(field, name)
}

pub(crate) fn check_reaction(field: &str, emoji: &str) -> Result<(), ErrorReply> {
    check_text(field, emoji, crate::limits::EMOJI_BYTES)?;
    check_shown(field, emoji)
}

pub(crate) fn check_temp_id(temp_id: &str) -> Result<(), ErrorReply> {
    check_text("temp_id", temp_id, TEMP_ID_BYTES)
}

/// Checks a single-line text.
pub(crate) fn check_text(field: &str, text: &str, max_bytes: usize) -> Result<(), ErrorReply> {
    check_bytes(field, text, max_bytes)?;
    if text.chars().any(char::is_control) {
        return Err(bad(format!("`data.{field}`: must not contain control characters")));
    }
    Ok(())
}
