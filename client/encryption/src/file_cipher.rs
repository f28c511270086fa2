//! Encrypts and decrypts files and their thumbnails.
//!
//! Each file has its own random AES-256-GCM key, which encrypts the file under nonce 0 and the thumbnail under nonce 1.
//! The message carries the key and the SHA-256 of each ciphertext. GCM alone would not do: every member has the key,
//! and could make another file that it accepts.

use std::ops::Range;

use aws_lc_rs::{
    aead::{AES_256_GCM, Aad, LessSafeKey, NONCE_LEN, Nonce, UnboundKey},
    digest::{SHA256, digest},
};
pub use tertulia_client_store::{NewFile, NewThumbnail};
use tertulia_wire::franking::{EncryptedFile, EncryptedPart};
use vodozemac::{base64_decode, base64_encode};

use crate::pickle::random;

const LABEL: &[u8] = b"tertulia/file/v1";
const TAG_BYTES: u64 = 16;

/// Selects a file's own bytes or its thumbnail.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum FilePart {
    File,
    Thumbnail,
}

/// The downloaded bytes are not those that the sender encrypted.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[error("the file was modified or truncated")]
pub struct Tampered;

impl FilePart {
    fn nonce(self) -> Nonce {
        let mut nonce = [0; NONCE_LEN];
        nonce[NONCE_LEN - 1] = u8::from(self == Self::Thumbnail);
        Nonce::assume_unique_for_key(nonce)
    }

    fn of(self, file: &EncryptedFile) -> Option<&EncryptedPart> {
        match self {
            Self::File => Some(&file.file),
            Self::Thumbnail => file.thumbnail.as_ref(),
        }
    }

    /// Where the part's ciphertext is in the stored object, or `None` if the file has no such part.
    pub fn range(self, file: &EncryptedFile) -> Option<Range<u64>> {
        let stored = |part: &EncryptedPart| part.size_bytes.saturating_add(TAG_BYTES);
        let start = file.thumbnail.as_ref().filter(|_| self == Self::File).map_or(0, stored);
        Some(start..start.saturating_add(stored(self.of(file)?)))
    }
}

fn key(secret: &[u8]) -> Option<LessSafeKey> {
    UnboundKey::new(&AES_256_GCM, secret).ok().map(LessSafeKey::new)
}

/// Returns the file's description, still without its `attachment_key`, and the object to upload.
pub fn encrypt_file(new: NewFile) -> (EncryptedFile, Vec<u8>) {
    let secret: [u8; 32] = random();
    let key = key(&secret).expect("32 bytes are a key");
    let mut object = Vec::new();
    let mut append = |part: FilePart, content_type, mut bytes: Vec<u8>, width, height| {
        let size_bytes = bytes.len() as u64;
        key.seal_in_place_append_tag(part.nonce(), Aad::from(LABEL), &mut bytes).expect("GCM takes 64 GiB");
        let sha256 = base64_encode(digest(&SHA256, &bytes));
        object.append(&mut bytes);
        EncryptedPart { content_type, size_bytes, sha256, width, height }
    };
    let NewFile { name, content_type, bytes, width, height, duration_ms, thumbnail, keep_location: _ } = new;
    let thumbnail =
        thumbnail.map(|it| append(FilePart::Thumbnail, it.content_type, it.bytes, Some(it.width), Some(it.height)));
    let file = append(FilePart::File, content_type, bytes, width, height);
    let secret = base64_encode(secret);
    (EncryptedFile { attachment_key: String::new(), secret, name, file, thumbnail, duration_ms }, object)
}

/// Decrypts a part, given the stored object from its start to at least the end of that part.
///
/// # Errors
/// If any byte of the part is wrong or missing. Nothing of it is returned then.
pub fn decrypt_file(file: &EncryptedFile, part: FilePart, mut object: Vec<u8>) -> Result<Vec<u8>, Tampered> {
    let (described, range) = part.of(file).zip(part.range(file)).ok_or(Tampered)?;
    if (object.len() as u64) < range.end {
        return Err(Tampered);
    }
    object.truncate(range.end as usize);
    object.drain(..range.start as usize);
    if base64_encode(digest(&SHA256, &object)) != described.sha256 {
        return Err(Tampered);
    }
    let key = base64_decode(&file.secret).ok().and_then(|secret| key(&secret)).ok_or(Tampered)?;
    let size = key.open_in_place(part.nonce(), Aad::from(LABEL), &mut object).map_err(|_| Tampered)?.len();
    object.truncate(size);
    Ok(object)
}
