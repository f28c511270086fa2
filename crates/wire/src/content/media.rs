//! Voice messages, the thumbnails of videos, and link cards.
//!
//! They refer to attachments by index, so a client that does not know them shows plain files and text. Their types
//! ignore unknown fields, so that clients can still decode them when a later release adds one.

use base64::{Engine, engine::general_purpose::STANDARD_NO_PAD};
use serde::{Deserialize, Serialize};

use super::MessageBody;
use crate::{
    checks::{bad, check_lines, check_shown, check_text},
    errors::ErrorReply,
    limits::{ATTACHMENTS_MAX, LINK_DESCRIPTION_BYTES, LINK_TITLE_BYTES, LINK_URL_BYTES, WAVEFORM_BYTES},
};

/// What a player needs to know about an attachment.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct Media {
    /// Base64 of up to 64 levels from 0 to 255. It makes the file a voice message.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub waveform: Option<String>,
    /// The index of the video whose thumbnail this picture is.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub thumbnail_of: Option<u32>,
}

/// A card for a link.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct Link {
    /// An http or https URL of up to 2,048 bytes. Show its host, because the sender chooses the other fields freely.
    pub url: String,
    /// One line of 1 to 256 bytes.
    pub title: String,
    /// Up to 1,024 bytes.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub description: Option<String>,
    /// The index of the attachment that is the card's picture.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub picture: Option<u32>,
}

impl Link {
    pub const fn new(url: String, title: String) -> Self {
        Self { url, title, description: None, picture: None }
    }

    fn check(&self, files: usize) -> Result<(), ErrorReply> {
        check_text("link.url", &self.url, LINK_URL_BYTES)?;
        if !is_web_address(&self.url) {
            return Err(bad("`data.link.url`: expected an http or https URL with a host and without spaces"));
        }
        check_text("link.title", &self.title, LINK_TITLE_BYTES)?;
        check_shown("link.title", &self.title)?;
        self.description.iter().try_for_each(|it| check_lines("link.description", it, LINK_DESCRIPTION_BYTES))?;
        if self.picture.is_some_and(|index| index as usize >= files) {
            return Err(bad("`data.link.picture`: expected the index of one of the attachments"));
        }
        Ok(())
    }
}

fn is_web_address(url: &str) -> bool {
    url.split_once("://").is_some_and(|(scheme, rest)| {
        let has_host = rest.starts_with(|first| !matches!(first, '/' | '\\' | '?' | '#'));
        let is_web = scheme.eq_ignore_ascii_case("https") || scheme.eq_ignore_ascii_case("http");
        is_web && has_host && !rest.contains(char::is_whitespace)
    })
}

pub(super) fn is_thumbnail(media: &[Option<Media>], index: usize) -> bool {
    media.get(index).and_then(Option::as_ref).is_some_and(|it| it.thumbnail_of.is_some())
}

/// Checks `media` and `link`, and leaves `media` with one entry for each attachment, or with none.
pub(crate) fn check_media(body: &mut MessageBody) -> Result<(), ErrorReply> {
    let (files, count) = (body.attachments.len(), body.media.len());
    if count > ATTACHMENTS_MAX {
        return Err(bad(format!("`data.media`: {count} entries, at most {ATTACHMENTS_MAX} are allowed")));
    }
    for entry in &mut body.media {
        entry.take_if(|it| *it == Media::default());
    }
    if body.media.iter().skip(files).any(Option::is_some) {
        return Err(bad("`data.media`: an entry has no attachment at its index"));
    }
    let has_media = body.media.iter().any(Option::is_some);
    body.media.resize(if has_media { files } else { 0 }, None);
    if body.encrypted.is_some() && (has_media || body.link.is_some()) {
        return Err(bad("`data`: `media` and `link` are not encrypted, so they are not allowed with `ciphertext`"));
    }
    for entry in body.media.iter().flatten() {
        entry.waveform.as_deref().map_or(Ok(()), check_waveform)?;
        let video = entry.thumbnail_of.map(|index| index as usize);
        if video.is_some_and(|video| video >= files || is_thumbnail(&body.media, video)) {
            return Err(bad("`data.media.thumbnail_of`: expected the index of an attachment that is no thumbnail"));
        }
    }
    body.link.iter().try_for_each(|link| link.check(files))
}

fn check_waveform(text: &str) -> Result<(), ErrorReply> {
    let unpadded = text.strip_suffix("==").or_else(|| text.strip_suffix('=')).unwrap_or(text);
    match STANDARD_NO_PAD.decode(unpadded) {
        Ok(levels) if (1..=WAVEFORM_BYTES).contains(&levels.len()) => Ok(()),
        _ => Err(bad(format!("`data.media.waveform`: expected 1 to {WAVEFORM_BYTES} bytes in standard base64"))),
    }
}
