//! Message franking: lets a recipient prove to the server what an encrypted message said (ADR 37).
//!
//! The sender picks a random key per message and computes HMAC-SHA-256 over the content. The result, the commitment,
//! travels in the clear in the message's `nonce`, and the key inside the ciphertext. A recipient checks the commitment
//! when it decrypts. To report the message it sends a [`Disclosure`], which the server checks against the stored body.
//! The construction is that of Grubbs, Lu and Ristenpart, "Message Franking via Committing Authenticated Encryption".
//!
//! Not here: randomness, and the encryption of messages and files (`client/encryption`).

use std::fmt;

use base64::{Engine as _, prelude::BASE64_STANDARD_NO_PAD};
use hmac::{Hmac, KeyInit as _, Mac as _};
use serde::{Deserialize, Serialize};
use sha2::Sha256;
use tertulia_shard_map::{ConversationId, UserId};

use crate::{
    Encrypted,
    limits::{ATTACHMENT_KEY_BYTES, ATTACHMENT_NAME_BYTES, ATTACHMENTS_MAX, CONTENT_BYTES, CONTENT_TYPE_BYTES},
};

const LABEL: &[u8] = b"tertulia/franking/v1";
/// Separates the rest of a `nonce` from the commitment.
const MARK: &str = ".f1.";

/// The content of an encrypted message, and the key that opens its commitment. It reveals no other message.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Disclosure {
    /// The message's franking key: 32 bytes in base64 without padding.
    pub key: String,
    /// The text. It is empty if the message has only files.
    pub content: String,
    /// The message's encrypted files.
    #[serde(default)]
    pub files: Vec<EncryptedFile>,
}

/// Describes an encrypted file, and has its key. The stored object is the encrypted thumbnail, if there is one,
/// followed by the encrypted file.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct EncryptedFile {
    /// The `key` of the attachment that holds it.
    pub attachment_key: String,
    /// The AES-256-GCM key: 32 bytes in base64 without padding.
    pub secret: String,
    pub name: String,
    pub file: EncryptedPart,
    #[serde(default)]
    pub thumbnail: Option<EncryptedPart>,
    #[serde(default)]
    pub duration_ms: Option<u64>,
}

/// An encrypted file's bytes, or its thumbnail.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct EncryptedPart {
    pub content_type: String,
    /// The size before encryption.
    pub size_bytes: u64,
    /// SHA-256 of the ciphertext, in base64 without padding.
    pub sha256: String,
    #[serde(default)]
    pub width: Option<u32>,
    #[serde(default)]
    pub height: Option<u32>,
}

/// Who sent a message, and where. The server takes both from the stored event, never from the reporter.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Context {
    pub conversation: ConversationId,
    pub sender: UserId,
}

/// The result of checking a disclosure against a stored message.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "snake_case")]
pub enum Franking {
    /// The sender committed to exactly this content.
    Verified,
    /// The message has no commitment, so the content is only the reporter's word.
    Uncommitted,
    /// The sender committed to other content: the disclosure is false, or is of another version of an edited message.
    Mismatch,
}

/// A disclosure that no message can have.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[error("the disclosure's `{0}` is malformed or too long")]
pub struct InvalidDisclosure(pub &'static str);

impl Disclosure {
    /// `key` must be random, and used for one message only.
    pub fn new(key: [u8; 32], content: String, files: Vec<EncryptedFile>) -> Self {
        Self { key: BASE64_STANDARD_NO_PAD.encode(key), content, files }
    }

    /// Checks the sizes, which bounds what a report stores.
    pub fn validate(&self) -> Result<(), InvalidDisclosure> {
        // HMAC pads short keys and hashes long ones, so it binds the key only if the length is fixed.
        check("key", bytes_32(&self.key).is_some())?;
        check("content", self.content.len() <= CONTENT_BYTES)?;
        check("files", self.files.len() <= ATTACHMENTS_MAX && self.files.iter().all(EncryptedFile::is_valid))
    }

    /// Returns the `nonce` of the message: `rest`, followed by the commitment.
    pub fn commit(&self, context: Context, rest: &str) -> Result<String, InvalidDisclosure> {
        let commitment = self.mac(context)?.finalize().into_bytes();
        Ok(format!("{rest}{MARK}{}", BASE64_STANDARD_NO_PAD.encode(commitment)))
    }

    /// Checks the disclosure against the stored body of a message or an edit.
    pub fn verify(&self, context: Context, stored: &Encrypted) -> Franking {
        self.verify_nonce(context, &stored.nonce)
    }

    /// Like [`verify`](Self::verify), given only the message's `nonce`.
    pub fn verify_nonce(&self, context: Context, nonce: &str) -> Franking {
        let Some((_, commitment)) = nonce.split_once(MARK) else { return Franking::Uncommitted };
        match (self.mac(context), bytes_32(commitment)) {
            (Ok(mac), Some(commitment)) => {
                mac.verify_slice(&commitment).map_or(Franking::Mismatch, |()| Franking::Verified)
            }
            _ => Franking::Mismatch,
        }
    }

    fn mac(&self, Context { conversation, sender }: Context) -> Result<Hmac<Sha256>, InvalidDisclosure> {
        self.validate()?;
        let key = bytes_32(&self.key).ok_or(InvalidDisclosure("key"))?;
        let mut input = Input(Hmac::new_from_slice(&key).expect("HMAC takes keys of any length"));
        input.0.update(LABEL);
        input.bytes(&conversation.to_bytes());
        input.bytes(&sender.to_bytes());
        input.bytes(self.content.as_bytes());
        for EncryptedFile { attachment_key, secret, name, file, thumbnail, duration_ms } in &self.files {
            for text in [attachment_key, secret, name] {
                input.bytes(text.as_bytes());
            }
            input.number(*duration_ms);
            input.part(file);
            input.number(Some(thumbnail.is_some().into()));
            thumbnail.iter().for_each(|thumbnail| input.part(thumbnail));
        }
        Ok(input.0)
    }
}

/// Whether a message's `nonce` claims to have a commitment.
pub fn is_committed(nonce: &str) -> bool {
    nonce.contains(MARK)
}

impl EncryptedFile {
    /// Whether its fields have the sizes that a message allows.
    pub fn is_valid(&self) -> bool {
        let is_part =
            |it: &EncryptedPart| it.content_type.len() <= CONTENT_TYPE_BYTES && bytes_32(&it.sha256).is_some();
        self.attachment_key.len() <= ATTACHMENT_KEY_BYTES
            && self.name.len() <= ATTACHMENT_NAME_BYTES
            && bytes_32(&self.secret).is_some()
            && is_part(&self.file)
            && self.thumbnail.as_ref().is_none_or(is_part)
    }
}

/// Feeds values to the MAC, each after its length, so that different contents never give the same bytes.
struct Input(Hmac<Sha256>);

impl Input {
    fn bytes(&mut self, bytes: &[u8]) {
        self.0.update(&u32::try_from(bytes.len()).unwrap_or(u32::MAX).to_be_bytes());
        self.0.update(bytes);
    }

    /// Eight bytes, or none if the number is absent.
    fn number(&mut self, number: Option<u64>) {
        match number {
            Some(number) => self.bytes(&number.to_be_bytes()),
            None => self.bytes(&[]),
        }
    }

    fn part(&mut self, EncryptedPart { content_type, size_bytes, sha256, width, height }: &EncryptedPart) {
        self.bytes(content_type.as_bytes());
        self.bytes(sha256.as_bytes());
        for number in [Some(*size_bytes), width.map(u64::from), height.map(u64::from)] {
            self.number(number);
        }
    }
}

fn bytes_32(text: &str) -> Option<[u8; 32]> {
    BASE64_STANDARD_NO_PAD.decode(text).ok()?.try_into().ok()
}

const fn check(field: &'static str, is_valid: bool) -> Result<(), InvalidDisclosure> {
    if is_valid { Ok(()) } else { Err(InvalidDisclosure(field)) }
}

/// Omits the key and the text, to keep them out of logs.
impl fmt::Debug for Disclosure {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Disclosure").field("files", &self.files).finish_non_exhaustive()
    }
}

/// Omits the key and the name, to keep them out of logs.
impl fmt::Debug for EncryptedFile {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("EncryptedFile").field("file", &self.file).finish_non_exhaustive()
    }
}

#[cfg(test)]
mod tests;
