//! The recovery key, which the user writes down and which opens a backup.

use std::{fmt, str::FromStr};

use aws_lc_rs::digest::{SHA256, digest};

use crate::pickle::{derive, random};

/// Crockford's base32 alphabet, which has no letters that look like digits.
const LETTERS: &[u8; 32] = b"0123456789ABCDEFGHJKMNPQRSTVWXYZ";
const SECRET_BYTES: usize = 32;
/// The length of the checksum that detects typos. It is the start of the secret's hash.
const CHECK_BYTES: usize = 3;

/// The secret that opens a backup: 32 random bytes, shown as text to write down.
#[derive(Clone, PartialEq, Eq)]
pub struct RecoveryKey(pub(super) [u8; SECRET_BYTES]);

#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum RecoveryKeyError {
    #[error("invalid recovery key: a character is wrong or missing")]
    NotOne,
    #[error("the recovery key belongs to another backup")]
    OfAnother,
    /// The backup cannot be read, for example because a newer version of this library wrote it.
    #[error("the backup cannot be read")]
    Unreadable,
}

impl RecoveryKey {
    pub fn random() -> Self {
        Self(random())
    }

    /// Derives the key that encrypts the entries of the backup with this salt.
    pub(crate) fn entry_key(&self, salt: &[u8]) -> [u8; 32] {
        derive(&self.0, salt, b"tertulia/backup/v1/entries")
    }
}

/// From a secret that the app supplies, which must be random.
impl From<[u8; SECRET_BYTES]> for RecoveryKey {
    fn from(secret: [u8; SECRET_BYTES]) -> Self {
        Self(secret)
    }
}

impl fmt::Debug for RecoveryKey {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("RecoveryKey(…)")
    }
}

/// Formats the key as 14 groups of four characters.
impl fmt::Display for RecoveryKey {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let check = digest(&SHA256, &self.0);
        let bytes = [self.0.as_slice(), &check.as_ref()[..CHECK_BYTES]].concat();
        for (place, five) in bytes.as_chunks::<5>().0.iter().enumerate() {
            let bits = five.iter().fold(0_u64, |bits, byte| bits << 8 | u64::from(*byte));
            for letter in 0..8 {
                if letter % 4 == 0 && (place > 0 || letter > 0) {
                    f.write_str("-")?;
                }
                let letter = LETTERS[(bits >> (35 - 5 * letter) & 31) as usize];
                write!(f, "{}", char::from(letter))?;
            }
        }
        Ok(())
    }
}

impl FromStr for RecoveryKey {
    type Err = RecoveryKeyError;

    /// Only letters and digits matter, in any case and width; `O`, `I` and `L` are taken for the digits that they look like.
    fn from_str(text: &str) -> Result<Self, RecoveryKeyError> {
        let mut values = Vec::new();
        for letter in text.chars().map(narrow).filter(char::is_ascii_alphanumeric) {
            let letter = match letter.to_ascii_uppercase() {
                'O' => '0',
                'I' | 'L' => '1',
                other => other,
            };
            let value = LETTERS.iter().position(|it| char::from(*it) == letter).ok_or(RecoveryKeyError::NotOne)?;
            values.push(value as u64);
        }
        let mut bytes = Vec::new();
        for eight in values.chunks(8) {
            let bits = eight.iter().fold(0_u64, |bits, value| bits << 5 | value);
            bytes.extend(&bits.to_be_bytes()[3..]);
        }
        let is_whole = values.len() == (SECRET_BYTES + CHECK_BYTES) * 8 / 5;
        let secret = bytes.first_chunk::<SECRET_BYTES>().filter(|_| is_whole).ok_or(RecoveryKeyError::NotOne)?;
        let is_right = digest(&SHA256, secret).as_ref()[..CHECK_BYTES] == bytes[SECRET_BYTES..];
        is_right.then_some(Self(*secret)).ok_or(RecoveryKeyError::NotOne)
    }
}

/// The ASCII character for a full-width one, as East Asian keyboards type it.
fn narrow(letter: char) -> char {
    let ascii = u32::from(letter).checked_sub(0xFEE0).and_then(char::from_u32).filter(char::is_ascii_graphic);
    ascii.unwrap_or(letter)
}
