//! Safety numbers that two users compare, and the record of who has been verified.

use std::fmt;

use aws_lc_rs::digest::{Context, SHA512};
use rusqlite::{Connection, OptionalExtension, Transaction, TransactionBehavior};
use tertulia_shard_map::{KeyDeviceId, UserId};

use crate::{DeviceState, Encryption, EncryptionError, KnownDevice, sql::Id};

/// Stored in place of a verified safety number once that has changed. It matches no real number.
const CHANGED: &str = "";
/// Stored in place of a verified safety number until a change of devices has been checked. It matches no real number.
const DOUBTED: &str = "?";

/// The number of digits in each user's half of a safety number.
const DIGITS: usize = 30;
/// As in Signal, the hash is iterated to slow down a search for keys with a similar number.
const ROUNDS: u32 = 5_200;

/// A 60-digit number that is the same for both users if they see the same devices of each other.
#[derive(Clone, PartialEq, Eq)]
pub struct SafetyNumber(String);

/// The numbers differ: a device is forged, or one user has not seen it yet.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[error("the safety numbers do not match")]
pub struct NotTheSame;

/// What is known of a user's identity.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub enum Verification {
    /// The safety number was not compared.
    #[default]
    Unverified,
    /// The number was compared. It is still the same, or verified devices have signed every change since.
    Verified,
    /// The number has changed since it was compared, or a device's keys have changed. Show a warning. The state lasts
    /// until the number is compared again, or, unless a device is refused, until the verification is cleared.
    Changed,
}

impl SafetyNumber {
    /// The digits without spaces.
    pub fn digits(&self) -> &str {
        &self.0
    }

    /// The safety number between two devices of one user.
    pub(crate) fn of_devices(user: UserId, mut keys: [(KeyDeviceId, String); 2]) -> Self {
        keys.sort();
        Self(keys.map(|key| half(user, &[key])).concat())
    }

    /// Compares the number with a text, ignoring whitespace.
    pub(crate) fn matches(&self, text: &str) -> bool {
        text.chars().filter(|letter| !letter.is_whitespace()).eq(self.0.chars())
    }
}

/// Formats the digits in groups of five, for reading aloud.
impl fmt::Display for SafetyNumber {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        for (place, digit) in self.0.chars().enumerate() {
            if place > 0 && place % 5 == 0 {
                f.write_str(" ")?;
            }
            write!(f, "{digit}")?;
        }
        Ok(())
    }
}

impl fmt::Debug for SafetyNumber {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "SafetyNumber({self})")
    }
}

impl Encryption {
    /// The safety number of this user and another, from the currently known devices.
    ///
    /// # Errors
    /// If the database fails.
    pub fn safety_number(&self, connection: &Connection, other: UserId) -> Result<SafetyNumber, EncryptionError> {
        let mut halves = Vec::new();
        for user in [self.user(), other] {
            halves.push((user, half(user, &self.signing_keys(connection, user)?)));
        }
        halves.sort();
        Ok(SafetyNumber(halves.into_iter().map(|(_, half)| half).collect()))
    }

    fn signing_keys(
        &self,
        connection: &Connection,
        user: UserId,
    ) -> Result<Vec<(KeyDeviceId, String)>, EncryptionError> {
        let devices = KnownDevice::of_user(connection, user)?;
        let known = devices.into_iter().filter(|it| it.state == DeviceState::Known);
        let mut keys: Vec<_> = known.map(|it| (it.address.device, it.signing_key)).collect();
        if user == self.user() {
            keys.push((self.device(), self.account(connection)?.ed25519_key().to_base64()));
        }
        keys.sort();
        Ok(keys)
    }

    /// Marks a user as verified if the number matches. Spaces are ignored.
    ///
    /// # Errors
    /// If the number does not match, or the database fails.
    pub fn verify(
        &self,
        connection: &Connection,
        other: UserId,
        number: &str,
    ) -> Result<Result<(), NotTheSame>, EncryptionError> {
        let transaction = Transaction::new_unchecked(connection, TransactionBehavior::Immediate)?;
        let current = self.safety_number(&transaction, other)?;
        if !current.matches(number) {
            return Ok(Err(NotTheSame));
        }
        let put = "INSERT INTO encryption_users (user_id, looked_at_ms, verified) VALUES (?1, 0, ?2) \
                   ON CONFLICT (user_id) DO UPDATE SET verified = excluded.verified";
        transaction.execute(put, (Id(other), current.digits()))?;
        self.keep_compared(&transaction, other)?;
        transaction.commit()?;
        Ok(Ok(()))
    }

    /// Clears the verification, and any record that the number changed.
    ///
    /// # Errors
    /// If the database fails.
    pub fn unverify(&self, connection: &Connection, other: UserId) -> Result<(), EncryptionError> {
        let transaction = Transaction::new_unchecked(connection, TransactionBehavior::Immediate)?;
        transaction.execute("UPDATE encryption_users SET verified = NULL WHERE user_id = ?1", [Id(other)])?;
        transaction.execute("DELETE FROM encryption_compared WHERE other_id = ?1", [Id(other)])?;
        transaction.commit()?;
        Ok(())
    }

    /// Whether the state is [`Verification::Verified`].
    ///
    /// # Errors
    /// If the database fails.
    pub fn is_verified(&self, connection: &Connection, other: UserId) -> Result<bool, EncryptionError> {
        Ok(self.verification(connection, other)? == Verification::Verified)
    }

    /// A user's verification state.
    ///
    /// # Errors
    /// If the database fails.
    pub fn verification(&self, connection: &Connection, other: UserId) -> Result<Verification, EncryptionError> {
        let verified = "SELECT verified FROM encryption_users WHERE user_id = ?1";
        let verified: Option<Option<String>> =
            connection.query_row(verified, [Id(other)], |row| row.get(0)).optional()?;
        if let Some(number) = verified.flatten() {
            let is_same = self.are_changes_signed(connection, other)?
                || number == self.safety_number(connection, other)?.digits();
            return Ok(if is_same { Verification::Verified } else { Verification::Changed });
        }
        let devices = KnownDevice::of_user(connection, other)?;
        let is_refused = devices.iter().any(|it| it.state == DeviceState::Refused);
        Ok(if is_refused { Verification::Changed } else { Verification::Unverified })
    }

    /// Records that this user has a device that no safety number has covered. From now on, an unchanged number is not
    /// enough to keep the user verified.
    pub(crate) fn doubt_numbers(&self, transaction: &Transaction<'_>, user: UserId) -> Result<(), EncryptionError> {
        let doubt = "UPDATE encryption_users SET verified = ?1 WHERE verified <> ?2 AND (user_id = ?3 OR ?4)";
        transaction.execute(doubt, (DOUBTED, CHANGED, Id(user), user == self.user()))?;
        Ok(())
    }

    /// Records which verifications a change of devices has ended or restored. Returns the users who are no longer
    /// verified.
    pub(crate) fn forget_wrong_numbers(&self, transaction: &Transaction<'_>) -> Result<Vec<UserId>, EncryptionError> {
        let compared = "SELECT user_id, verified FROM encryption_users WHERE verified IS NOT NULL";
        let put = "UPDATE encryption_users SET verified = ?2 WHERE user_id = ?1";
        let mut wrong = Vec::new();
        for (user, number) in numbers(transaction, compared)? {
            if number == CHANGED {
                if self.are_changes_signed(transaction, user)? {
                    transaction.execute(put, (Id(user), self.safety_number(transaction, user)?.digits()))?;
                }
            } else if !self.is_verified(transaction, user)? {
                transaction.execute(put, (Id(user), CHANGED))?;
                wrong.push(user);
            }
        }
        Ok(wrong)
    }

    /// Records the compared devices for verifications that an older version of the library stored as a number only.
    pub(crate) fn adopt_verifications(&self, transaction: &Transaction<'_>) -> Result<(), EncryptionError> {
        let older = "SELECT user_id, verified FROM encryption_users WHERE verified <> '' \
                     AND NOT EXISTS (SELECT 1 FROM encryption_compared WHERE other_id = encryption_users.user_id)";
        for (user, number) in numbers(transaction, older)? {
            if self.safety_number(transaction, user)?.matches(&number) {
                self.keep_compared(transaction, user)?;
            }
        }
        Ok(())
    }
}

fn numbers(connection: &Connection, query: &str) -> Result<Vec<(UserId, String)>, EncryptionError> {
    let mut query = connection.prepare_cached(query)?;
    let rows = query.query_map([], |row| Ok((row.get::<_, Id<UserId>>(0)?.0, row.get(1)?)))?;
    Ok(rows.collect::<Result<_, _>>()?)
}

fn half(user: UserId, keys: &[(KeyDeviceId, String)]) -> String {
    let mut about = b"tertulia/safety/v1".to_vec();
    about.extend(user.to_bytes());
    for (device, key) in keys {
        about.extend(device.to_bytes());
        about.extend(key.as_bytes());
    }
    let mut hash = about.clone();
    for _ in 0..ROUNDS {
        let mut context = Context::new(&SHA512);
        context.update(&hash);
        context.update(&about);
        hash = context.finish().as_ref().to_vec();
    }
    let five = |bytes: &[u8; 5]| {
        let number = bytes.iter().fold(0_u64, |number, byte| number << 8 | u64::from(*byte));
        format!("{:05}", number % 100_000)
    };
    hash.as_chunks().0.iter().take(DIGITS / 5).map(five).collect()
}
