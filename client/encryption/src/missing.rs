//! Requests missing sessions from the device that created them, and answers such requests.

use rusqlite::{Connection, OptionalExtension, Transaction};
use tertulia_shard_map::{ConversationId, UserId};

use crate::{
    DeviceAddress, Encryption, EncryptionError,
    body::Body,
    inbound::Origin,
    sql::{Id, begin},
};

/// The delay before a missing session is first requested, because it may still be in transit.
const GRACE_MS: i64 = 2_000;
/// The delays between further requests. After the last one, the session is not requested again.
const PAUSES_MS: [i64; 5] = [20_000, 2 * 60_000, 20 * 60_000, 3 * 60 * 60_000, 24 * 60 * 60_000];
/// The most session requests that are sent or answered in one turn.
const BATCH_MAX: u32 = 50;
/// The shortest time before the same session is sent to the same device again.
const ANSWER_AGAIN_MS: i64 = 10_000;
/// Selects up to `?2` missing sessions whose request is due at the time `?1`.
const DUE: &str = "WHERE wait_ms IS NOT NULL AND ?1 NOT BETWEEN since_ms AND since_ms + wait_ms - 1 \
                   ORDER BY since_ms + wait_ms LIMIT ?2";

/// Another device's request for a session.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Request {
    pub from: DeviceAddress,
    pub session_id: String,
    pub conversation: ConversationId,
}

impl Encryption {
    pub(crate) fn is_missing(
        &self,
        transaction: &Transaction<'_>,
        session_id: &str,
        origin: Origin,
        now_ms: i64,
    ) -> Result<(), EncryptionError> {
        let put = "INSERT INTO encryption_missing (session_id, user_id, device_id, conversation_id, since_ms, wait_ms) \
                   VALUES (?1, ?2, ?3, ?4, ?5, ?6) ON CONFLICT DO NOTHING";
        // If this device created the session, there is nobody to request it from.
        let wait_ms = (origin.owner != self.address()).then_some(GRACE_MS);
        let owner = (Id(origin.owner.user), Id(origin.owner.device));
        let values = (session_id, owner.0, owner.1, Id(origin.conversation), now_ms, wait_ms);
        transaction.prepare_cached(put)?.execute(values)?;
        Ok(())
    }

    /// The users whose devices should be asked for sessions now. Check [`needs`](Self::needs) for them first.
    ///
    /// # Errors
    /// If the database fails.
    pub fn users_to_request_from(&self, connection: &Connection, now_ms: i64) -> Result<Vec<UserId>, EncryptionError> {
        let due = format!("SELECT DISTINCT user_id FROM (SELECT user_id FROM encryption_missing {DUE})");
        let mut due = connection.prepare_cached(&due)?;
        let users = due.query_map((now_ms, BATCH_MAX), |row| row.get::<_, Id<UserId>>(0))?;
        users.map(|user| Ok(user?.0)).collect()
    }

    /// Requests the sessions that are due. One that cannot be requested still counts as attempted.
    ///
    /// # Errors
    /// If the database fails.
    pub fn request_sessions(&self, connection: &mut Connection, now_ms: i64) -> Result<(), EncryptionError> {
        let transaction = begin(connection)?;
        let due =
            format!("SELECT session_id, user_id, device_id, conversation_id, times FROM encryption_missing {DUE}");
        let due: Vec<(String, DeviceAddress, ConversationId, usize)> = transaction
            .prepare_cached(&due)?
            .query_map((now_ms, BATCH_MAX), |row| {
                let (Id(user), Id(device), Id(conversation)) = (row.get(1)?, row.get(2)?, row.get(3)?);
                Ok((row.get(0)?, DeviceAddress { user, device }, conversation, row.get::<_, u32>(4)? as usize))
            })?
            .collect::<Result<_, _>>()?;
        for (session_id, owner, conversation_id, times) in due {
            let wait_ms = PAUSES_MS.get(times);
            let body = Body::Request { conversation_id, session_id: session_id.clone() };
            self.write(&transaction, owner, &body, now_ms)?;
            let asked = "UPDATE encryption_missing SET times = times + 1, since_ms = ?4, wait_ms = ?5 \
                         WHERE session_id = ?1 AND user_id = ?2 AND device_id = ?3";
            let values = (session_id, Id(owner.user), Id(owner.device), now_ms, wait_ms);
            transaction.prepare_cached(asked)?.execute(values)?;
        }
        transaction.commit()?;
        Ok(())
    }

    /// Other devices' pending requests, oldest first. [`answer`](Self::answer) completes one.
    ///
    /// # Errors
    /// If the database fails.
    pub fn requests(&self, connection: &Connection) -> Result<Vec<Request>, EncryptionError> {
        let list =
            "SELECT user_id, device_id, session_id, conversation_id FROM encryption_requests ORDER BY at_ms LIMIT ?1";
        let mut list = connection.prepare_cached(list)?;
        let requests = list.query_map([BATCH_MAX], |row| {
            let (Id(user), Id(device), Id(conversation)) = (row.get(0)?, row.get(1)?, row.get(3)?);
            Ok(Request { from: DeviceAddress { user, device }, session_id: row.get(2)?, conversation })
        })?;
        Ok(requests.collect::<Result<_, _>>()?)
    }

    /// Answers or ignores a request. Only a device of one of these members gets a session, only one that this device
    /// created, and only from the index that it was meant to have. That is the index at which the session was shared
    /// with it. For a device that the server had not listed yet, it covers what was encrypted since the device was
    /// created and since the last query that did not list it.
    ///
    /// # Errors
    /// If the database fails.
    pub fn answer(
        &self,
        connection: &mut Connection,
        request: &Request,
        members: &[UserId],
        now_ms: i64,
    ) -> Result<(), EncryptionError> {
        let transaction = begin(connection)?;
        let DeviceAddress { user, device } = request.from;
        let done = "DELETE FROM encryption_requests WHERE user_id = ?1 AND device_id = ?2 AND session_id = ?3";
        transaction.prepare_cached(done)?.execute((Id(user), Id(device), &request.session_id))?;
        let is_reader = self.readers(&transaction, user)?.contains(&device);
        let is_of = "SELECT EXISTS (SELECT 1 FROM encryption_outbound WHERE session_id = ?1 AND conversation_id = ?2)";
        let values = (&request.session_id, Id(request.conversation));
        let is_of: bool = transaction.prepare_cached(is_of)?.query_row(values, |row| row.get(0))?;
        if is_reader && is_of && members.contains(&user) {
            let absent = "INSERT INTO encryption_shares (session_id, user_id, device_id, from_index, is_given) \
                          SELECT s.session_id, d.user_id, d.device_id, min(s.message_index), 0 FROM encryption_sent s, encryption_devices d \
                          WHERE s.session_id = ?1 AND d.user_id = ?2 AND d.device_id = ?3 AND s.sealed_at_ms >= max(d.absent_at_ms, ?5) \
                          AND (d.user_id = ?4 OR EXISTS (SELECT 1 FROM encryption_shares o WHERE o.session_id = s.session_id AND o.user_id = d.user_id)) \
                          GROUP BY s.session_id ON CONFLICT DO NOTHING";
            // The device's id claims its creation time. Backdating it gains nothing from before the last device query.
            let made_at_ms = i64::try_from(device.to_u128() >> 80).unwrap_or(i64::MAX);
            let values = (&request.session_id, Id(user), Id(device), Id(self.user()), made_at_ms);
            transaction.prepare_cached(absent)?.execute(values)?;
            let again = "UPDATE encryption_shares SET is_given = 0, answered_at_ms = ?4 WHERE session_id = ?1 AND user_id = ?2 \
                         AND device_id = ?3 AND answered_at_ms NOT BETWEEN ?5 AND ?4 RETURNING 1";
            let values = (&request.session_id, Id(user), Id(device), now_ms, now_ms - ANSWER_AGAIN_MS + 1);
            let may: Option<i64> = transaction.prepare_cached(again)?.query_row(values, |row| row.get(0)).optional()?;
            if may.is_some() {
                self.share_session(&transaction, &request.session_id, request.conversation, now_ms)?;
            }
        }
        transaction.commit()?;
        Ok(())
    }
}
