//! Passes the statements about this user's devices to other devices, and takes theirs.
//!
//! They travel in Olm messages, so the server needs no support for them. The server can withhold such a message, so the
//! newest removals also accompany every session key. A device therefore cannot read new messages without learning of
//! them.

use rusqlite::{Connection, Transaction};
use tertulia_shard_map::UserId;

use crate::{
    DeviceAddress, Encryption, EncryptionError,
    body::Body,
    devices::CLAIM_AGAIN_MS,
    outbound::end_sessions_of,
    sql::{Id, begin},
    statements::Statement,
};

/// The most bytes of statements in one device message, which keeps the message below the server's limit.
const STATEMENTS_BYTES_MAX: usize = 4_000;
/// The most users who are sent statements in one turn.
const USERS_MAX: u32 = 50;

const LAST: &str = "SELECT coalesce(max(place), 0) FROM encryption_statements WHERE user_id = ?1";
/// Devices that lack statements, and that share a session with this one or belong to this user or a verified one.
const LACKING_STATEMENTS: &str = "FROM encryption_devices d WHERE state = 1 AND told < ?1 AND NOT is_recovery AND (\
        EXISTS (SELECT 1 FROM encryption_olm s WHERE s.user_id = d.user_id AND s.device_id = d.device_id) \
        OR (claimed_at_ms NOT BETWEEN ?3 AND ?4 \
            AND (user_id = ?2 OR EXISTS (SELECT 1 FROM encryption_compared c WHERE c.other_id = d.user_id))))";
const AFTER: &str =
    "SELECT place, statement FROM encryption_statements WHERE user_id = ?1 AND place > ?2 ORDER BY place";
const REMOVALS: &str = "SELECT place, statement FROM encryption_statements WHERE user_id = ?1 AND is_removal AND place > ?2 ORDER BY place DESC";

impl Encryption {
    /// Users with a device that should be sent statements now. Check [`needs`](Self::needs) for them, then call
    /// [`send_statements`](Self::send_statements).
    ///
    /// # Errors
    /// If the database fails.
    pub fn users_lacking_statements(
        &self,
        connection: &Connection,
        now_ms: i64,
    ) -> Result<Vec<UserId>, EncryptionError> {
        let values =
            (self.last_statement(connection)?, Id(self.user()), now_ms - CLAIM_AGAIN_MS + 1, now_ms, USERS_MAX);
        let mut untold =
            connection.prepare_cached(&format!("SELECT DISTINCT user_id {LACKING_STATEMENTS} LIMIT ?5"))?;
        let users = untold.query_map(values, |row| row.get(0).map(|Id(user)| user))?;
        Ok(users.collect::<Result<_, _>>()?)
    }

    /// Queues the statements that these users' devices lack. Returns whether anything was queued.
    ///
    /// # Errors
    /// If the database fails.
    pub fn send_statements(
        &self,
        connection: &mut Connection,
        users: &[UserId],
        now_ms: i64,
    ) -> Result<bool, EncryptionError> {
        let transaction = begin(connection)?;
        let last = self.last_statement(&transaction)?;
        let mut is_queued = false;
        for user in users {
            let behind = "SELECT device_id, told FROM encryption_devices WHERE user_id = ?1 AND state = 1 AND told < ?2 AND NOT is_recovery";
            let behind: Vec<(DeviceAddress, i64)> = transaction
                .prepare_cached(behind)?
                .query_map((Id(*user), last), |row| {
                    let Id(device) = row.get(0)?;
                    Ok((DeviceAddress { user: *user, device }, row.get(1)?))
                })?
                .collect::<Result<_, _>>()?;
            for (to, told) in behind {
                let (up_to, statements) = self.statement_batch(&transaction, AFTER, told)?;
                if self.write_with(&transaction, to, &Body::Statements, statements, now_ms)? {
                    let told = "UPDATE encryption_devices SET told = ?3 WHERE user_id = ?1 AND device_id = ?2";
                    transaction.prepare_cached(told)?.execute((Id(to.user), Id(to.device), up_to))?;
                    is_queued = true;
                }
            }
        }
        transaction.commit()?;
        Ok(is_queued)
    }

    /// The removals that accompany a session key.
    pub(crate) fn newest_removals(&self, connection: &Connection) -> Result<Vec<Statement>, EncryptionError> {
        Ok(self.statement_batch(connection, REMOVALS, 0)?.1)
    }

    /// Stores the statements that a device of this user has sent. Returns whether any is new.
    pub(crate) fn take_statements(
        &self,
        transaction: &Transaction<'_>,
        user: UserId,
        statements: &[Statement],
    ) -> Result<bool, EncryptionError> {
        let mut is_new = false;
        for statement in statements {
            // Ignore this device's own removal. Otherwise any device with the user's token could make this one spread
            // it.
            let is_own_removal =
                user == self.user() && statement.is_removal() && statement.of == self.signing_key(transaction)?;
            if is_own_removal || !statement.keep(transaction, user)? {
                continue;
            }
            is_new = true;
            if statement.is_removal() {
                end_sessions_of(transaction, user, self.user())?;
            }
        }
        Ok(is_new)
    }

    fn last_statement(&self, connection: &Connection) -> Result<i64, EncryptionError> {
        Ok(connection.prepare_cached(LAST)?.query_row([Id(self.user())], |row| row.get(0))?)
    }

    /// Reads statements until one device message is full. Returns the `after` for the next batch, and the statements.
    fn statement_batch(
        &self,
        connection: &Connection,
        query: &str,
        after: i64,
    ) -> Result<(i64, Vec<Statement>), EncryptionError> {
        let mut query = connection.prepare_cached(query)?;
        let mut rows = query.query((Id(self.user()), after))?;
        let (mut last, mut statements, mut bytes) = (0, Vec::new(), 0);
        while let Some(row) = rows.next()? {
            let json: String = row.get(1)?;
            bytes += json.len() + 1;
            if bytes > STATEMENTS_BYTES_MAX {
                break;
            }
            last = row.get(0)?;
            statements.push(Statement::from_json(&json)?);
        }
        Ok((last, statements))
    }
}
