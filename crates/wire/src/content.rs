//! A message's content, declared once: for sending, editing, events, REST, the stored body and the client's database.
//!
//! To add a field, add a line to `stored`, and follow "Add a field" in `CONTRIBUTING.md`.

mod answer;
mod media;
mod parts;
mod place;

use serde::{Deserialize, Serialize};
use tertulia_shard_map::{EventId, Level, UserId};

pub use self::{
    answer::{AnswerInfo, AnswerStatus, Approval, ApprovalDecision, answer_temp_id},
    media::{Link, Media},
    parts::{Attachment, Encrypted, FileAttachment, ForwardedFrom},
};
pub(crate) use self::{
    answer::{check_after, check_answer, check_parts},
    media::check_media,
};
use crate::{
    Custom,
    checks::{bad, check_custom},
    errors::ErrorReply,
    level::OLDEST,
    limits::MENTIONS_MAX,
};

/// Passes the fields to another macro, after that one's own input.
///
/// The `converted` fields have another shape in a [`MessageBody`]. The `stored` ones go there as they are, and read
///
/// ```text
/// name: Type = "its stored key"[, since LEVEL][, checked by a function];
/// ```
///
/// Types are named by their paths, because the fields are used in several modules. Stored keys and their order never change.
macro_rules! content_fields {
    ($then:ident! $input:tt) => {
        $then! { $input
            converted {
                /// Plain text: 1 to 16,384 bytes.
                content: Option<String>;
                /// Encrypted content, stored and relayed unchanged: 1 to 32,768 bytes.
                ciphertext: Option<String>;
                /// Required with `ciphertext`: 1 to 256 bytes.
                nonce: Option<String>;
                /// Required with `ciphertext`: 1 to 256 bytes.
                tag: Option<String>;
                /// Required with `ciphertext`: 1 to 256 bytes.
                key_version: Option<String>;
                /// Required with `ciphertext`: 1 to 256 bytes.
                algorithm: Option<String>;
                /// The event that this message quotes or answers. The server does not check it.
                reply_to: Option<tertulia_shard_map::EventId>;
                /// Up to 10 files.
                attachments: Vec<crate::content::FileAttachment>;
                /// For each attachment, a base64 ThumbHash of up to 64 bytes to show while it loads, or null.
                placeholders: Vec<Option<String>>;
            }
            stored {
                /// Up to 50 users to notify.
                mentions: Vec<tertulia_shard_map::UserId> = "m", checked by check_mentions;
                /// Mentions every member. Needs the role in `who_mentions_all`; in a large group, at least `admin`.
                mentions_all: bool = "l";
                /// Marks a forward. In an event, `sender_id` is always the event's own sender. The server does not check the time.
                forwarded_from: Option<crate::content::ForwardedFrom> = "f";
                /// The app's own data, stored and delivered unchanged.
                custom: Option<crate::Custom> = "x", checked by check_own_data;
                /// Data that only the app's back end can write. An edit without it keeps it.
                app_data: Option<crate::Custom> = "d", checked by check_own_data;
                /// For each attachment, what a player needs to know about it, or null. Not with `ciphertext`.
                media: Vec<Option<crate::content::Media>> = "v";
                /// A card for a link. The server never fetches the page. Not with `ciphertext`.
                link: Option<Box<crate::content::Link>> = "u";
                /// Whether users can neither edit nor delete the message. Only the back end sets it, and an edit keeps it.
                locked: bool = "k";
                /// Whether `content` is full Markdown, as a model writes it. Only the back end sets it.
                markdown: bool = "w";
                /// An answer's tool calls, sources and other data, as up to 32,768 bytes of JSON lines. The server does not read them.
                parts: Option<String> = "j";
                /// Set in an agent's answer, which needs no `content`. Only the back end sends it. An edit removes it, and `parts`.
                answer: Option<Box<crate::content::AnswerInfo>> = "n";
            }
        }
    };
}
pub(crate) use content_fields;

fn check_mentions(field: &str, users: &[UserId]) -> Result<(), ErrorReply> {
    if users.len() > MENTIONS_MAX {
        return Err(bad(format!("`data.{field}`: {} users, at most {MENTIONS_MAX} are allowed", users.len())));
    }
    Ok(())
}

fn check_own_data(field: &str, custom: &Option<Custom>) -> Result<(), ErrorReply> {
    custom.iter().try_for_each(|custom| check_custom(field, custom))
}

/// A payload that has the fields of [`MessageContent`] among its own.
pub trait HasContent {
    fn swap_content(&mut self, other: &mut MessageContent);

    fn take_content(&mut self) -> MessageContent {
        let mut content = MessageContent::default();
        self.swap_content(&mut content);
        content
    }

    /// Replaces all content fields.
    #[must_use]
    fn with_content(mut self, mut content: MessageContent) -> Self
    where
        Self: Sized,
    {
        self.swap_content(&mut content);
        self
    }

    fn to_content(&self) -> MessageContent;
}

pub(crate) fn is_default<T: Default + PartialEq>(value: &T) -> bool {
    *value == T::default()
}

/// Defines a payload: its own first fields, then the content, then its own optional fields. `from_parts` takes the first ones.
macro_rules! payload {
    (
        {
            $(#[$($attribute:tt)*])*
            pub struct $name:ident {
                $( $(#[$($first_attribute:tt)*])* $first:ident: $first_type:ty, )*
                ..content,
                $( $(#[doc = $last_doc:tt])* $last:ident: $last_type:ty, )*
            }
        }
        converted { $( $(#[doc = $converted_doc:tt])* $converted:ident: $converted_type:ty; )* }
        stored { $(
            $(#[doc = $doc:tt])* $field:ident: $type:ty = $key:tt $(, since $level:expr)? $(, checked by $check:path)?;
        )* }
    ) => {
        $(#[$($attribute)*])*
        pub struct $name {
            $( $(#[$($first_attribute)*])* pub $first: $first_type, )*
            $(
                $(#[doc = $converted_doc])*
                #[serde(default, skip_serializing_if = "crate::content::is_default")]
                pub $converted: $converted_type,
            )*
            $(
                $(#[doc = $doc])*
                #[serde(default, skip_serializing_if = "crate::content::is_default")]
                pub $field: $type,
            )*
            $(
                $(#[doc = $last_doc])*
                #[serde(default, skip_serializing_if = "crate::content::is_default")]
                pub $last: $last_type,
            )*
        }

        impl $name {
            #[allow(clippy::too_many_arguments, reason = "one for each required field")]
            fn from_parts($( $first: $first_type ),*) -> Self {
                Self {
                    $( $first, )*
                    $( $converted: Default::default(), )*
                    $( $field: Default::default(), )*
                    $( $last: Default::default(), )*
                }
            }
        }

        impl $crate::content::HasContent for $name {
            fn swap_content(&mut self, other: &mut $crate::content::MessageContent) {
                $( std::mem::swap(&mut self.$converted, &mut other.$converted); )*
                $( std::mem::swap(&mut self.$field, &mut other.$field); )*
            }

            fn to_content(&self) -> $crate::content::MessageContent {
                let mut content = $crate::content::MessageContent::default();
                $( content.$converted.clone_from(&self.$converted); )*
                $( content.$field.clone_from(&self.$field); )*
                content
            }
        }
    };
}
pub(crate) use payload;

/// Defines the content alone, as clients see it and as it is stored.
macro_rules! content_and_body {
    (
        {}
        converted { $( $(#[doc = $converted_doc:tt])* $converted:ident: $converted_type:ty; )* }
        stored { $(
            $(#[doc = $doc:tt])* $field:ident: $type:ty = $key:tt $(, since $level:expr)? $(, checked by $check:path)?;
        )* }
    ) => {
        /// What a message says: `content`, or the five fields of an encrypted one, or attachments alone.
        #[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
        #[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
        #[non_exhaustive]
        pub struct MessageContent {
            $( $(#[doc = $converted_doc])* #[serde(default, skip_serializing_if = "is_default")] pub $converted: $converted_type, )*
            $( $(#[doc = $doc])* #[serde(default, skip_serializing_if = "is_default")] pub $field: $type, )*
        }

        /// The stored content of a message: plain text, or bytes that only the recipients can read, or attachments alone.
        #[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
        pub struct MessageBody {
            #[serde(rename = "c", default, skip_serializing_if = "is_default")]
            pub content: Option<String>,
            #[serde(rename = "e", default, skip_serializing_if = "is_default")]
            pub encrypted: Option<Encrypted>,
            #[serde(rename = "r", default, skip_serializing_if = "is_default")]
            pub reply_to: Option<EventId>,
            #[serde(rename = "a", default, skip_serializing_if = "is_default")]
            pub attachments: Vec<Attachment>,
            $( $(#[doc = $doc])* #[serde(rename = $key, default, skip_serializing_if = "is_default")] pub $field: $type, )*
        }

        impl MessageBody {
            /// The level for [`AppendFacts`](crate::cluster::AppendFacts): the lowest whose routers can show all its fields. It is
            /// above zero for a message with [hints](crate::without_hints), which are left out of the stored hash only if
            /// the append has facts.
            pub fn level(&self) -> Level {
                let levels = [self.has_hints().then_some(OLDEST), $($( (!is_default(&self.$field)).then_some($level), )?)*];
                levels.into_iter().flatten().max().unwrap_or_default()
            }

            pub(crate) fn swap_stored(&mut self, content: &mut MessageContent) {
                $( std::mem::swap(&mut self.$field, &mut content.$field); )*
            }

            pub(crate) fn check_stored(&self) -> Result<(), ErrorReply> {
                $($( $check(stringify!($field), &self.$field)?; )?)*
                Ok(())
            }
        }
    };
}

content_fields!(content_and_body! {});

/// The media type under which encrypted files are uploaded.
pub const ENCRYPTED_FILE_TYPE: &str = "application/vnd.tertulia.encrypted";

impl MessageBody {
    /// Whether its text and all its files are encrypted, as far as a server can see.
    pub fn is_fully_encrypted(&self) -> bool {
        self.encrypted.is_some()
            && self.content.is_none()
            && self.attachments.iter().all(|file| file.content_type == ENCRYPTED_FILE_TYPE)
    }

    pub fn has_placeholders(&self) -> bool {
        self.attachments.iter().any(|file| file.placeholder.is_some())
    }

    pub(crate) fn has_hints(&self) -> bool {
        self.has_placeholders() || !self.media.is_empty() || self.link.is_some() || self.markdown
    }

    /// The attachments that are shown by themselves: neither a video's thumbnail nor the card's picture.
    pub fn main_attachments(&self) -> impl Iterator<Item = &Attachment> {
        let picture = self.link.as_ref().and_then(|link| link.picture).map(|index| index as usize);
        let is_main = move |index| Some(index) != picture && !media::is_thumbnail(&self.media, index);
        self.attachments.iter().enumerate().filter(move |(index, _)| is_main(*index)).map(|(_, file)| file)
    }

    /// Gives the files that this user has uploaded a placeholder receipt, so that readers can download them even from
    /// another sender's event. Routers replace the placeholder with a real receipt.
    pub fn prove_files_of(&mut self, user: UserId) {
        let folder = format!("attachments/{user}/");
        for file in self.attachments.iter_mut().filter(|file| file.key.starts_with(&folder)) {
            file.receipt.get_or_insert_with(|| "checked".to_owned());
        }
    }
}
