//! Requests missing sessions from the device that created them, and answers such requests. When a sender cannot meet a
//! request, it learns that the requester cannot read its messages.

use std::collections::BTreeSet;

use rusqlite::{Connection, OptionalExtension, Transaction};
use tertulia_shard_map::{ConversationId, UserId};

use crate::{
    DeviceAddress, Encryption, EncryptionError, KnownDevice,
    body::Body,
    devices::created_at_ms,
    inbound::{Origin, Source},
    sql::{Id, begin},
    unreadable::{self, Lack},
};

/// The delay before a missing session is first requested, because it may still be in transit.
pub const GRACE_MS: i64 = 2_000;
/// The delays between further requests. After the last one, the session is not requested again.
pub const PAUSES_MS: [i64; 5] = [20_000, 2 * 60_000, 20 * 60_000, 3 * 60 * 60_000, 24 * 60 * 60_000];
/// The most session requests that are sent or answered in one turn.
const BATCH_MAX: u32 = 50;
/// The shortest time before the same session is sent to the same device again.
pub const ANSWER_AGAIN_MS: i64 = 10_000;
/// Selects up to `?2` missing sessions whose request is due at the time `?1`.
const DUE: &str = "WHERE wait_ms IS NOT NULL AND ?1 NOT BETWEEN since_ms AND since_ms + wait_ms - 1 \
                   ORDER BY since_ms + wait_ms LIMIT ?2";
const FORGET: &str = "DELETE FROM encryption_missing WHERE session_id = ?1 AND user_id = ?2 AND device_id = ?3";

/// Another device's request for a session.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Request {
    pub from: DeviceAddress,
    pub session_id: String,
    pub conversation: ConversationId,
    /// The requester has the session from this index on.
    pub before: Option<u32>,
}

/// A missing session whose request is due.
struct Due {
    session_id: String,
    origin: Origin,
    times: u32,
    /// Whether the session has a message that was sent before this device was created.
    is_older: bool,
    /// Whether the session has arrived since. One last request then informs the sender of that.
    is_found: bool,
}

/// Records that a missing session has arrived. If its sender may be showing the messages as unreadable, one last
/// request is scheduled to correct that.
pub fn found(
    transaction: &Transaction<'_>,
    session_id: &str,
    owner: DeviceAddress,
    source: Source,
) -> Result<(), EncryptionError> {
    let name = (session_id, Id(owner.user), Id(owner.device));
    let notify = "UPDATE encryption_missing SET is_found = 1, wait_ms = 0 \
                  WHERE session_id = ?1 AND user_id = ?2 AND device_id = ?3 AND times > 0 AND (is_older OR ?4)";
    if transaction.prepare_cached(notify)?.execute((name.0, name.1, name.2, source == Source::Restored))? == 0 {
        transaction.prepare_cached(FORGET)?.execute(name)?;
    }
    Ok(())
}

impl Encryption {
    pub(crate) fn is_missing(
        &self,
        transaction: &Transaction<'_>,
        (session_id, origin): (&str, Origin),
        sent_at_ms: i64,
        now_ms: i64,
    ) -> Result<(), EncryptionError> {
        let put = "INSERT INTO encryption_missing (session_id, user_id, device_id, conversation_id, since_ms, wait_ms, is_older) \
                   VALUES (?1, ?2, ?3, ?4, ?5, ?6, ?7) ON CONFLICT (session_id, user_id, device_id) DO UPDATE \
                   SET since_ms = ?5, wait_ms = ?6, is_older = ?7, times = 0, is_found = 0 WHERE is_found OR is_older < ?7";
        // If this device created the session, there is nobody to request it from.
        let wait_ms = (origin.owner != self.address()).then_some(GRACE_MS);
        let (owner, is_older) = (origin.owner, sent_at_ms < created_at_ms(self.device()));
        let values = (session_id, Id(owner.user), Id(owner.device), Id(origin.conversation), now_ms, wait_ms, is_older);
        transaction.prepare_cached(put)?.execute(values)?;
        Ok(())
    }

    /// Whether requests are held back because of a block.
    ///
    /// # Errors
    /// If the database fails.
    pub fn holds_requests(&self, connection: &Connection) -> Result<bool, EncryptionError> {
        Ok(connection.prepare_cached("SELECT 1 FROM encryption_missing WHERE is_held")?.exists([])?)
    }

    /// Suspends the requests to blocked users, and restarts those to users who are no longer blocked. The server would
    /// discard a blocked user's answers, and repeated requests would reveal the block.
    ///
    /// # Errors
    /// If the database fails.
    pub fn hold_requests(
        &self,
        connection: &mut Connection,
        blocked: &BTreeSet<UserId>,
    ) -> Result<(), EncryptionError> {
        let transaction = begin(connection)?;
        let users = "SELECT DISTINCT user_id, is_held AND wait_ms IS NULL FROM encryption_missing WHERE is_held OR wait_ms IS NOT NULL";
        let users: Vec<(Id<UserId>, bool)> = transaction
            .prepare_cached(users)?
            .query_map([], |row| Ok((row.get(0)?, row.get(1)?)))?
            .collect::<Result<_, _>>()?;
        for (user, is_held) in users {
            let change = match (blocked.contains(&user.0), is_held) {
                (true, false) => "UPDATE encryption_missing SET is_held = 1, wait_ms = NULL WHERE user_id = ?1",
                (false, true) => {
                    "UPDATE encryption_missing SET is_held = 0, wait_ms = 0, times = 0 WHERE user_id = ?1 AND is_held"
                }
                _ => continue,
            };
            transaction.prepare_cached(change)?.execute([user])?;
        }
        Ok(transaction.commit()?)
    }

    /// The ids of missing sessions, to look them up in the backup. With a time, it returns those whose request is due
    /// then; with `None`, the newest.
    ///
    /// # Errors
    /// If the database fails.
    pub fn missing_sessions(
        &self,
        connection: &Connection,
        due_at_ms: Option<i64>,
    ) -> Result<Vec<String>, EncryptionError> {
        let ids: Vec<String> = match due_at_ms {
            Some(now_ms) => {
                due(connection, now_ms)?.into_iter().filter(|it| !it.is_found).map(|it| it.session_id).collect()
            }
            None => connection
                .prepare_cached(
                    "SELECT session_id FROM encryption_missing WHERE NOT is_found ORDER BY since_ms DESC LIMIT ?1",
                )?
                .query_map([BATCH_MAX], |row| row.get(0))?
                .collect::<Result<_, _>>()?,
        };
        // The ids come from events, where a sender can put any text. Keep only well-formed ones.
        Ok(ids.into_iter().filter(|id| vodozemac::base64_decode(id).is_ok_and(|key| key.len() == 32)).collect())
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
        for Due { session_id, origin: Origin { owner, conversation }, times, is_older, is_found } in
            due(&transaction, now_ms)?
        {
            let before = self.inbound(&transaction, &session_id, owner)?.map(|it| it.session.first_known_index());
            let device_id = Some(owner.device);
            let conversation_key = crate::pairs::direct_key(&transaction, conversation)?;
            let body = Body::Request {
                conversation_id: conversation,
                session_id: session_id.clone(),
                device_id,
                before,
                conversation_key,
                reports: is_older,
            };
            // Send the first and the last request to all of the sender's devices. The others cannot answer, but can
            // show the message as unreadable. This reveals no block, because every new device lacks old keys.
            if is_older && (times == 0 || is_found) && owner.user != self.user() {
                for device in KnownDevice::of_user(&transaction, owner.user)? {
                    self.write(&transaction, device.address, &body, now_ms)?;
                }
            } else {
                self.write(&transaction, owner, &body, now_ms)?;
            }
            let (user, device) = (Id(owner.user), Id(owner.device));
            if is_found {
                transaction.prepare_cached(FORGET)?.execute((session_id, user, device))?;
                continue;
            }
            let asked = "UPDATE encryption_missing SET times = times + 1, since_ms = ?4, wait_ms = ?5 \
                         WHERE session_id = ?1 AND user_id = ?2 AND device_id = ?3";
            transaction.prepare_cached(asked)?.execute((
                session_id,
                user,
                device,
                now_ms,
                PAUSES_MS.get(times as usize),
            ))?;
        }
        transaction.commit()?;
        Ok(())
    }

    /// Other devices' pending requests, oldest first. [`answer`](Self::answer) completes one.
    ///
    /// # Errors
    /// If the database fails.
    pub fn requests(&self, connection: &Connection) -> Result<Vec<Request>, EncryptionError> {
        let list = "SELECT user_id, device_id, session_id, conversation_id, before_index FROM encryption_requests ORDER BY at_ms LIMIT ?1";
        let mut list = connection.prepare_cached(list)?;
        let requests = list.query_map([BATCH_MAX], |row| {
            let (Id(user), Id(device), Id(conversation)) = (row.get(0)?, row.get(1)?, row.get(3)?);
            Ok(Request {
                from: DeviceAddress { user, device },
                session_id: row.get(2)?,
                conversation,
                before: row.get(4)?,
            })
        })?;
        Ok(requests.collect::<Result<_, _>>()?)
    }

    /// Answers or ignores a request. A session is sent only if this device created it, and only to a device of one of
    /// `members`.
    ///
    /// The requester gets the session from the index at which it was first shared with that device. A device that was
    /// missing from a cached device list gets it for the messages that were encrypted after both its creation and the
    /// last query that did not list it. Messages that the requester still cannot decrypt are recorded as unreadable.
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
        let done = "DELETE FROM encryption_requests WHERE user_id = ?1 AND device_id = ?2 AND session_id = ?3 RETURNING reports";
        let name = (Id(user), Id(device), &request.session_id);
        let reports = transaction.prepare_cached(done)?.query_row(name, |row| row.get(0)).optional()?.unwrap_or(false);
        let is_own = "SELECT 1 FROM encryption_inbound WHERE session_id = ?1 AND user_id = ?2 AND conversation_id = ?3";
        let is_own = transaction.prepare_cached(is_own)?.exists((
            &request.session_id,
            Id(self.user()),
            Id(request.conversation),
        ))?;
        if is_own && members.contains(&user) && self.readers(&transaction, user)?.contains(&device) {
            let (given_from, before) =
                (self.share_of(&transaction, request)?, request.before.unwrap_or(unreadable::ALL));
            if user != self.user() {
                let before = before.min(given_from);
                unreadable::note(&transaction, &request.session_id, user, Lack { before, reports })?;
            }
            let again = "UPDATE encryption_shares SET is_given = 0, answered_at_ms = ?4 WHERE session_id = ?1 AND user_id = ?2 \
                         AND device_id = ?3 AND answered_at_ms NOT BETWEEN ?5 AND ?4";
            let values = (&request.session_id, Id(user), Id(device), now_ms, now_ms - ANSWER_AGAIN_MS + 1);
            if given_from < before && transaction.prepare_cached(again)?.execute(values)? > 0 {
                self.share_session(&transaction, &request.session_id, request.conversation, now_ms)?;
            }
        }
        transaction.commit()?;
        Ok(())
    }

    /// The index from which the requester may have the session.
    fn share_of(&self, transaction: &Transaction<'_>, request: &Request) -> Result<u32, EncryptionError> {
        let DeviceAddress { user, device } = request.from;
        let absent = "INSERT INTO encryption_shares (session_id, user_id, device_id, from_index, is_given) \
                      SELECT s.session_id, d.user_id, d.device_id, min(s.message_index), 0 FROM encryption_sent s, encryption_devices d \
                      WHERE s.session_id = ?1 AND d.user_id = ?2 AND d.device_id = ?3 AND s.sealed_at_ms >= max(d.absent_at_ms, ?5) \
                      AND (d.user_id = ?4 OR EXISTS (SELECT 1 FROM encryption_shares o WHERE o.session_id = s.session_id AND o.user_id = d.user_id)) \
                      GROUP BY s.session_id ON CONFLICT DO NOTHING";
        // A device can backdate the timestamp in its id. `absent_at_ms` still keeps it from getting keys from before
        // the last device query that did not list it.
        let values = (&request.session_id, Id(user), Id(device), Id(self.user()), created_at_ms(device));
        transaction.prepare_cached(absent)?.execute(values)?;
        let share =
            "SELECT from_index FROM encryption_shares WHERE session_id = ?1 AND user_id = ?2 AND device_id = ?3";
        let name = (&request.session_id, Id(user), Id(device));
        Ok(transaction.prepare_cached(share)?.query_row(name, |row| row.get(0)).optional()?.unwrap_or(unreadable::ALL))
    }
}

fn due(connection: &Connection, now_ms: i64) -> Result<Vec<Due>, EncryptionError> {
    let due = format!(
        "SELECT session_id, user_id, device_id, conversation_id, times, is_older, is_found FROM encryption_missing {DUE}"
    );
    let mut due = connection.prepare_cached(&due)?;
    let rows = due.query_map((now_ms, BATCH_MAX), |row| {
        let (Id(user), Id(device), Id(conversation)) = (row.get(1)?, row.get(2)?, row.get(3)?);
        let origin = Origin { owner: DeviceAddress { user, device }, conversation };
        Ok(Due { session_id: row.get(0)?, origin, times: row.get(4)?, is_older: row.get(5)?, is_found: row.get(6)? })
    })?;
    Ok(rows.collect::<Result<_, _>>()?)
}
