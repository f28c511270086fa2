//! The parts of a message that few messages have: the back end's data, media, and a link card.

use tertulia_client::MessageId;

use crate::client::{Fallible, TertuliaClient};

/// What a player needs to know about an attachment. A plain file has neither field.
#[derive(Debug, Clone, Default, uniffi::Record)]
pub struct Media {
    /// Base64 of up to 64 levels from 0 to 255. It makes the file a voice message.
    #[uniffi(default = None)]
    pub waveform: Option<String>,
    /// The index of the video whose thumbnail this picture is.
    #[uniffi(default = None)]
    pub thumbnail_of: Option<u32>,
}

/// A card for a link. Show the host of `url`, because the sender chooses the other fields freely.
#[derive(Debug, Clone, uniffi::Record)]
pub struct LinkCard {
    pub url: String,
    pub title: String,
    #[uniffi(default = None)]
    pub description: Option<String>,
    /// The index of the attachment that is the card's picture.
    #[uniffi(default = None)]
    pub picture: Option<u32>,
}

impl Media {
    pub(crate) fn list(all: Vec<Option<tertulia_client::Media>>) -> Vec<Self> {
        let known = |it: tertulia_client::Media| Self { waveform: it.waveform, thumbnail_of: it.thumbnail_of };
        all.into_iter().map(|it| it.map(known).unwrap_or_default()).collect()
    }
}

impl From<Media> for tertulia_client::Media {
    fn from(it: Media) -> Self {
        let mut media = Self::default();
        (media.waveform, media.thumbnail_of) = (it.waveform, it.thumbnail_of);
        media
    }
}

impl From<tertulia_client::Link> for LinkCard {
    fn from(it: tertulia_client::Link) -> Self {
        Self { url: it.url, title: it.title, description: it.description, picture: it.picture }
    }
}

impl From<LinkCard> for tertulia_client::Link {
    fn from(it: LinkCard) -> Self {
        let mut link = Self::new(it.url, it.title);
        (link.description, link.picture) = (it.description, it.picture);
        link
    }
}

#[uniffi::export]
impl TertuliaClient {
    // --- App data, media and link cards ---

    /// A message's JSON object, as text, that only the app's back end can write.
    pub fn app_data(&self, message_id: i64) -> Fallible<Option<String>> {
        Ok(self.0.content(MessageId(message_id))?.app_data.map(|it| it.as_json().to_owned()))
    }

    /// One entry for each of a message's files. Empty if none is a voice message or a thumbnail.
    pub fn media(&self, message_id: i64) -> Fallible<Vec<Media>> {
        Ok(Media::list(self.0.content(MessageId(message_id))?.media))
    }

    /// A message's link card, if it has one.
    pub fn link_card(&self, message_id: i64) -> Fallible<Option<LinkCard>> {
        Ok(self.0.content(MessageId(message_id))?.link.map(|it| LinkCard::from(*it)))
    }
}
