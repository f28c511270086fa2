//! User ids as apps write them: `42`, a UUID, an e-mail address.
//!
//! Inside the cluster a user is always 16 bytes. A ULID is its own bytes; any other text is *mapped* by a hash, with the
//! top bit set. In formats that people read, a [`UserId`] is the app's text, in both directions.
//!
//! A hash cannot be undone, so each process remembers the texts that it has read ([`memo`]). An id whose text it does
//! not have is written in a *stand-in* form, `tertulia:` and the ULID of its bytes, which is read back as the same id.
//! Code that writes for a client encodes inside [`with_missing_texts`], fetches what was missing and encodes again.
//!
//! A server shows a text only if a store has [confirmed](UserId::confirm_text) it, or in the reply to the request that has
//! named it ([`NamedTexts`]). Otherwise naming an erased user would show their id to everybody. Outside those two scopes,
//! as in clients, every known text is written.
//!
//! `Display` and `FromStr` are always the ULID of the bytes. Keys and logs therefore never hold an e-mail address.

mod blinding;
mod memo;
mod named;
#[cfg(test)]
mod tests;

use std::{cell::RefCell, fmt, sync::Arc};

use serde::{Deserialize, Deserializer, Serialize, Serializer, de};
use sha2::{Digest, Sha256};

pub use self::{blinding::Blinding, named::NamedTexts};
use crate::UserId;

/// The longest user id, in bytes of UTF-8.
pub const EXTERNAL_ID_BYTES: usize = 128;

const DOMAIN: &[u8] = b"tertulia/user/v1";
const ALIAS_DOMAIN: &[u8] = b"tertulia/blocked/v1";
const STAND_IN: &str = "tertulia:";

#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum InvalidExternalId {
    #[error("a user id must be 1 to {EXTERNAL_ID_BYTES} bytes long")]
    Length,
    #[error("a user id must not contain control characters")]
    ControlCharacter,
    #[error("user ids that consist of `{STAND_IN}` followed by a ULID are reserved")]
    Reserved,
}

impl UserId {
    /// The user whom the app calls `text`. A ULID that starts with 0 to 3, in either case, is its own id. Any other text
    /// becomes `SHA-256("tertulia/user/v1" ‖ text)`, first 16 bytes, top bit set.
    ///
    /// Use this for whatever grants a user's rights, such as a token: it refuses the stand-in of another user.
    pub fn of_text(text: &str) -> Result<Self, InvalidExternalId> {
        if let Ok(user) = text.parse::<Self>()
            && !user.is_mapped()
        {
            return Ok(user);
        }
        if !(1..=EXTERNAL_ID_BYTES).contains(&text.len()) {
            return Err(InvalidExternalId::Length);
        }
        if text.chars().any(char::is_control) {
            return Err(InvalidExternalId::ControlCharacter);
        }
        if Self::of_stand_in(text).is_some() {
            return Err(InvalidExternalId::Reserved);
        }
        let user = Self::of_hash(Sha256::new().chain_update(DOMAIN).chain_update(text));
        if let Some(unconfirmed) = memo::remember(user, text) {
            named::note(user, unconfirmed);
        }
        Ok(user)
    }

    fn of_hash(hash: Sha256) -> Self {
        let mut bytes = [0; 16];
        bytes.copy_from_slice(&hash.finalize()[..16]);
        bytes[0] |= 0x80;
        Self::from_bytes(bytes)
    }

    /// The id under which an erased user's external id is kept for a user who has blocked them. It belongs to no
    /// account, and clients see it only as that external id.
    #[must_use]
    pub fn alias_for(self, blocker: Self) -> Self {
        let hash = Sha256::new().chain_update(ALIAS_DOMAIN).chain_update(blocker.to_bytes());
        Self::of_hash(hash.chain_update(self.to_bytes()))
    }

    /// Makes this process remember a stored `text` for its [alias](Self::alias_for), and not for its user.
    pub fn remember_alias(text: &str, blocker: Self) -> Self {
        let alias = Self::of_hash(Sha256::new().chain_update(DOMAIN).chain_update(text)).alias_for(blocker);
        memo::remember(alias, text);
        memo::confirm(alias);
        alias
    }

    /// The inverse of [`text`](Self::text): like [`of_text`](Self::of_text), and takes a stand-in too.
    pub fn named(text: &str) -> Result<Self, InvalidExternalId> {
        Self::of_stand_in(text).map(blinding::apply).map_or_else(|| Self::of_text(text), Ok)
    }

    fn of_stand_in(text: &str) -> Option<Self> {
        text.strip_prefix(STAND_IN)?.parse().ok().filter(|user: &Self| user.is_mapped())
    }

    /// Whether the id is the hash of an app's text. The top bit of a real ULID is clear for the next four thousand years.
    pub const fn is_mapped(self) -> bool {
        self.to_u128() >> 127 == 1
    }

    /// The text of a mapped id, if this process remembers it. It may be that of an erased user.
    pub fn known_text(self) -> Option<Arc<str>> {
        self.memo_entry().map(|entry| entry.text)
    }

    /// Whether this process remembers the id's text, and may show it to anybody.
    pub fn has_confirmed_text(self) -> bool {
        self.memo_entry().is_some_and(|entry| entry.is_confirmed)
    }

    /// The text of a mapped id, if it may be written in the current scope.
    pub fn shown_text(self) -> Option<Arc<str>> {
        let is_restricted = || named::is_in_scope() || MISSING.with_borrow(Option::is_some);
        match self.memo_entry() {
            Some(entry) if entry.is_confirmed || !is_restricted() => Some(entry.text),
            _ => named::recall(self),
        }
    }

    fn memo_entry(self) -> Option<memo::Entry> {
        if self.is_mapped() { memo::recall(self) } else { None }
    }

    /// Records that a store has the text that this process has just read for the id.
    pub fn confirm_text(self) {
        if self.is_mapped() {
            memo::confirm(self);
        }
    }

    /// Makes this process forget the text of a mapped id, until it reads the text again.
    pub fn forget_text(self) {
        memo::forget(self);
    }

    /// The id as clients see it once its text is erased: a ULID as it is, any other as its stand-in.
    pub fn pseudonym(self) -> String {
        if self.is_mapped() { format!("{STAND_IN}{self}") } else { self.to_string() }
    }

    /// The id as the app wrote it, or its stand-in.
    pub fn text(self) -> String {
        if !self.is_mapped() {
            return self.to_string();
        }
        self.shown_text().map_or_else(|| self.stand_in(), |text| text.as_ref().to_owned())
    }

    fn stand_in(self) -> String {
        MISSING.with_borrow_mut(|missing| {
            if let Some(missing) = missing {
                missing.push(self);
            }
        });
        format!("{STAND_IN}{self}")
    }
}

thread_local! {
    /// `Some` inside [`with_missing_texts`]. Serde gives a value no other way to tell its caller anything.
    static MISSING: RefCell<Option<Vec<UserId>>> = const { RefCell::new(None) };
}

/// Runs `write`, and also returns the users for whom it wrote a stand-in, each once.
pub fn with_missing_texts<T>(write: impl FnOnce() -> T) -> (T, Vec<UserId>) {
    let outer = MISSING.replace(Some(Vec::new()));
    let written = write();
    let mut missing = MISSING.replace(outer).unwrap_or_default();
    missing.sort_unstable();
    missing.dedup();
    (written, missing)
}

impl Serialize for UserId {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        if !serializer.is_human_readable() {
            serializer.serialize_bytes(&self.to_bytes())
        } else if self.is_mapped() {
            serializer.serialize_str(&self.text())
        } else {
            serializer.serialize_str(ulid::Ulid(self.to_u128()).array_to_str(&mut [0; ulid::ULID_LEN]))
        }
    }
}

impl<'de> Deserialize<'de> for UserId {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        if deserializer.is_human_readable() {
            deserializer.deserialize_str(UserVisitor)
        } else {
            deserializer.deserialize_bytes(UserVisitor)
        }
    }
}

struct UserVisitor;

impl de::Visitor<'_> for UserVisitor {
    type Value = UserId;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("a user id string")
    }

    fn visit_str<E: de::Error>(self, text: &str) -> Result<UserId, E> {
        UserId::named(text).map_err(E::custom)
    }

    fn visit_bytes<E: de::Error>(self, bytes: &[u8]) -> Result<UserId, E> {
        bytes
            .try_into()
            .map(UserId::from_bytes)
            .map(blinding::apply)
            .map_err(|_| E::invalid_length(bytes.len(), &"16 bytes"))
    }
}
