//! Which files may be uploaded.

use tertulia_runtime::config::MediaRange;
use tertulia_wire::{
    client::{ErrorCode, ErrorReply},
    limits::CONTENT_TYPE_BYTES,
};

pub struct Allowed {
    pub types: Vec<MediaRange>,
    pub max_bytes: u64,
}

/// A media type without parameters, in lower case.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct MediaType(String);

impl MediaType {
    pub fn read(text: &str) -> Option<Self> {
        let is_token = |part: &str| {
            let is_plain = |byte: u8| byte.is_ascii_alphanumeric() || b"!#$&^_.+-".contains(&byte);
            !part.is_empty() && part.bytes().all(is_plain)
        };
        let (kind, of) = text.split_once('/')?;
        let valid = text.len() <= CONTENT_TYPE_BYTES && is_token(kind) && is_token(of);
        valid.then(|| Self(text.to_ascii_lowercase()))
    }

    pub fn as_str(&self) -> &str {
        &self.0
    }

    /// Whether a browser may display it inline. Other types are only downloaded, because they could hold scripts that
    /// would run with the bucket's origin.
    pub fn is_shown(&self) -> bool {
        let kind = ["image/", "video/", "audio/"].into_iter().any(|kind| self.0.starts_with(kind));
        kind && !self.0.ends_with("+xml")
    }
}

impl Allowed {
    pub fn check(&self, content_type: &str, size_bytes: u64) -> Result<MediaType, ErrorReply> {
        let Some(media_type) = MediaType::read(content_type) else {
            return Err(refused("`content_type`: expected a media type without parameters, such as image/jpeg"));
        };
        if !self.types.iter().any(|range| range.contains(media_type.as_str())) {
            return Err(refused("`content_type`: this file type is not allowed"));
        }
        if size_bytes == 0 || size_bytes > self.max_bytes {
            return Err(refused(format!("`size_bytes`: expected 1 to {}, got {size_bytes}", self.max_bytes)));
        }
        Ok(media_type)
    }
}

pub fn refused(message: impl Into<String>) -> ErrorReply {
    ErrorReply::new(ErrorCode::BadRequest, message)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_file_is_of_an_allowed_type_and_not_too_large() {
        let types = ["image/*", "application/pdf"].map(|text| MediaRange::try_from(text.to_owned()).unwrap());
        let allowed = Allowed { types: types.to_vec(), max_bytes: 10 };
        assert_eq!(allowed.check("Image/PNG", 10).unwrap().as_str(), "image/png");
        assert!(allowed.check("application/pdf", 1).is_ok());
        for (content_type, size) in [
            ("image/png", 0),
            ("image/png", 11),
            ("text/html", 1),
            ("image/*", 1),
            ("image/", 1),
            ("image", 1),
            ("image/png; charset=utf-8", 1),
            ("image/png\r\nx: y", 1),
            ("image/ñ", 1),
        ] {
            let error = allowed.check(content_type, size).unwrap_err();
            assert_eq!(error.code, ErrorCode::BadRequest, "{content_type} {size}");
        }
        assert!(allowed.check(&format!("image/{}", "x".repeat(CONTENT_TYPE_BYTES)), 1).is_err());
    }

    #[test]
    fn what_may_hold_scripts_is_not_shown() {
        let shown = |text| MediaType::read(text).unwrap().is_shown();
        assert!(shown("image/png") && shown("video/mp4") && shown("audio/ogg"));
        assert!(!shown("image/svg+xml") && !shown("text/html") && !shown("application/pdf"));
    }
}
