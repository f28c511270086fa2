//! Checks invariant I7 across stores: every member has a row, and every row has a member. Rows live in their users'
//! slots and lag the log briefly (see [`super::inbox`]), so differences are checked again at the end.

use std::{
    collections::{BTreeMap, HashMap, HashSet},
    pin::pin,
    time::Duration,
};

use futures_util::TryStreamExt as _;
use tertulia_shard_map::{MessageNo, ShardMap, Slot};
use tokio::time::sleep;
use tokio_postgres::{Client, types::ToSql};
use uuid::Uuid;

use super::{
    check::{Check, CheckResults, Violation},
    cluster::Cluster,
    inbox::{ExpectedRow, Observation, Others, Position, Row, RowKey, RowVerdict, judge},
    store::{Snapshot, conversation, event, number, of_slot, seq, user, uuid},
};

/// The inbox rows compared in one batch. It is large, because they are spread over all slots.
const BATCH_ROWS: usize = 16_384;
/// The most differing rows that are rechecked. Further ones are reported as not checked.
const SUSPECTS_MAX: usize = 100_000;
/// The delay before each recheck. Their sum exceeds the longest recovery time (invariant I9).
const PAUSES: [Duration; 7] = [
    Duration::ZERO,
    Duration::from_millis(500),
    Duration::from_secs(1),
    Duration::from_secs(2),
    Duration::from_secs(4),
    Duration::from_secs(8),
    Duration::from_secs(8),
];

/// Computes each member's expected inbox row, by the rules of `node/src/mailbox/fold.rs` and
/// `tests/invariants/src/inbox.rs`.
///
/// Sending marks a conversation as read, joining a group marks its past as read, and leaving freezes the row. A
/// conversation without events has no rows. In a direct conversation the peer's watermarks are the sum of both minus
/// the user's own, unless a merge has closed it or it has a key. In a group the highest watermarks are an upper bound.
/// Deleting a conversation moves the rows of all present and former members to that event.
///
/// `merged` finds `Replacement::into` in the bodies of `Joined` events, by its MessagePack key and header.
macro_rules! expected_rows {
    ($of_events:literal, $of_members:literal) => {
        concat!(
            "WITH newest AS (SELECT e.conversation_id, max(e.seq) AS seq FROM event_s{slot} e WHERE ",
            $of_events,
            " GROUP BY e.conversation_id), \
             merged AS (SELECT e.conversation_id, substring(e.body FROM target.at + 4 FOR 16) AS target, max(e.seq) AS seq \
                FROM event_s{slot} e, LATERAL (SELECT position('\\xa169c410'::bytea IN e.body) AS at) target \
                WHERE CASE WHEN e.kind = @joined THEN target.at > 0 END AND ",
            $of_events,
            " GROUP BY 1, 2), \
             own AS (SELECT m.conversation_id, m.user_id, max(e.seq) FILTER (WHERE e.is_reading) AS seq, \
                    count(*) FILTER (WHERE NOT e.is_reading) AS not_reading FROM {member} m \
                JOIN LATERAL (SELECT x.conversation_id, x.sender_id, x.seq, NOT (on_behalf OR keeps_unread) AS is_reading \
                              FROM event_s{slot} x) e \
                    ON e.conversation_id = m.conversation_id AND e.sender_id = m.user_id \
                    AND e.seq <= coalesce(m.left_seq, e.seq) \
                WHERE m.slot = {slot} AND ",
            $of_members,
            " GROUP BY m.conversation_id, m.user_id), \
             due AS (SELECT m.user_id, m.conversation_id, c.large, own.not_reading, \
                    greatest(coalesce(m.first_seq, m.joined_seq), gone.deleted_seq) AS joined_seq, \
                    CASE WHEN m.left_seq IS NOT NULL THEN greatest(m.left_seq, gone.deleted_seq) END AS left_seq, \
                    greatest(coalesce(m.left_seq, n.seq), gone.deleted_seq) AS last_seq, \
                    greatest(mark.read_seq, own.seq, gone.deleted_seq, \
                        CASE WHEN c.kind = @group OR gone.deleted_seq IS NOT NULL THEN m.joined_seq END) AS read_seq, \
                    c.kind = @direct AND NOT bool_or(m.blocks_peer OR m.left_seq IS NOT NULL) OVER w AND gone.deleted_seq IS NULL \
                        AND substring(uuid_send(c.id) FROM 2) = substring(sha256('tertulia/direct/v1'::bytea \
                            || uuid_send(c.direct_lo) || uuid_send(c.direct_hi)) FROM 2 FOR 15) AS exact, \
                    CASE c.kind WHEN 1 THEN (sum(mark.delivered_seq) OVER w)::bigint - mark.delivered_seq \
                        ELSE max(mark.delivered_seq) OVER w END AS others_delivered_seq, \
                    CASE c.kind WHEN 1 THEN (sum(mark.read_seq) OVER w)::bigint - mark.read_seq \
                        ELSE max(mark.read_seq) OVER w END AS others_read_seq \
                FROM {member} m {marks of m} \
                JOIN {conversation} c ON c.slot = {slot} AND c.id = m.conversation_id \
                JOIN newest n ON n.conversation_id = m.conversation_id \
                LEFT JOIN {retention} gone ON gone.id = m.conversation_id \
                LEFT JOIN own ON own.conversation_id = m.conversation_id AND own.user_id = m.user_id \
                WHERE m.slot = {slot} AND ",
            $of_members,
            " WINDOW w AS (PARTITION BY m.conversation_id)) \
             SELECT d.user_id, d.conversation_id, d.large, d.joined_seq, d.left_seq, d.last_seq, l.id, l.message_no, \
                    d.read_seq, CASE d.read_seq WHEN 0 THEN 0 ELSE r.message_no END, d.exact, d.others_delivered_seq, \
                    d.others_read_seq, coalesce(x.removed_seq, 0), coalesce(d.not_reading, 0), coalesce(g.seq, 0) \
             FROM due d LEFT JOIN {retention} x ON x.id = d.conversation_id \
             LEFT JOIN merged g ON g.conversation_id = d.conversation_id AND g.target = uuid_send(d.user_id) \
             LEFT JOIN event_s{slot} l ON l.conversation_id = d.conversation_id AND l.seq = d.last_seq \
             LEFT JOIN event_s{slot} r ON r.conversation_id = d.conversation_id AND r.seq = d.read_seq"
        )
    };
}
const EXPECTED_ROWS: &str = expected_rows!("true", "true");
const EXPECTED_ROWS_OF: &str = expected_rows!("e.conversation_id = ANY ($1)", "m.conversation_id = ANY ($1)");

const KEYS: &str = "SELECT user_id, conversation_id FROM {inbox} t";
/// Uses the primary key.
const ROWS: &str = "SELECT i.user_id, i.conversation_id, i.large, i.joined_seq, i.left_seq, i.last_seq, i.last_event_id, \
        i.last_message_no, i.read_seq, i.read_message_no, i.others_delivered_seq, i.others_read_seq \
     FROM unnest($1::uuid[], $2::uuid[]) AS want (user_id, conversation_id) \
     JOIN {inbox} i ON i.slot = {slot} AND i.user_id = want.user_id AND i.conversation_id = want.conversation_id";
/// Uses the primary key.
const MEMBERS: &str = "SELECT m.user_id, m.conversation_id FROM unnest($1::uuid[], $2::uuid[]) AS want (user_id, conversation_id) \
     JOIN {member} m ON m.slot = {slot} AND m.conversation_id = want.conversation_id AND m.user_id = want.user_id";
/// Uses the partition's index on (conversation_id, seq).
const POSITIONS: &str = "SELECT want.place, e.id, e.message_no \
     FROM unnest($1::uuid[], $2::bigint[]) WITH ORDINALITY AS want (conversation_id, seq, place) \
     JOIN event_s{slot} e ON e.conversation_id = want.conversation_id AND e.seq = want.seq";

/// An inbox row that differed from the expected one, and will be rechecked.
struct Suspect {
    due: ExpectedRow,
    /// The result of the last recheck; `None` if the row could not be read.
    verdict: Option<RowVerdict>,
}

/// Counts of the rows that differed at the first comparison.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, serde::Serialize)]
pub struct Lagging {
    /// Rows that were behind the log, or ahead of the snapshot of it.
    pub rows: u64,
    /// How many of those could not be checked to the end.
    pub not_checked: u64,
}

#[derive(Default)]
pub struct Mailboxes {
    expected_rows: Vec<ExpectedRow>,
    keys: Vec<RowKey>,
    suspects: Vec<Suspect>,
    strangers: Vec<RowKey>,
    lagging: Lagging,
}

impl Mailboxes {
    /// Collects a slot's own inbox rows, and the rows expected for its conversations' members.
    pub async fn read(
        &mut self,
        snapshot: &Snapshot<'_>,
        cluster: &Cluster<'_>,
        findings: &mut CheckResults,
    ) -> anyhow::Result<()> {
        let mut rows = pin!(snapshot.rows(EXPECTED_ROWS).await?);
        while let Some(row) = rows.try_next().await? {
            self.expected_rows.push(due(&row)?);
            if self.expected_rows.len() >= BATCH_ROWS {
                self.compare(cluster, findings).await;
            }
        }
        let mut rows = pin!(snapshot.rows(KEYS).await?);
        while let Some(row) = rows.try_next().await? {
            self.keys.push(key(&row)?);
            if self.keys.len() >= BATCH_ROWS {
                self.find_members(cluster, findings).await;
            }
        }
        Ok(())
    }

    /// Discards what was collected from a slot, before it is read again.
    pub fn forget(&mut self, map: &ShardMap, slot: Slot) {
        let is_of_log = |key: &RowKey| map.slot_of_conversation(key.conversation) == slot;
        let is_row = |key: &RowKey| map.slot_of_user(key.user) == slot;
        self.expected_rows.retain(|due| !is_of_log(&due.key));
        self.suspects.retain(|suspect| !is_of_log(&suspect.due.key));
        self.keys.retain(|key| !is_row(key));
        self.strangers.retain(|key| !is_row(key));
    }

    /// Compares the collected rows for the first time, and keeps those that differ for a recheck.
    async fn compare(&mut self, cluster: &Cluster<'_>, findings: &mut CheckResults) {
        findings.checked(Check::Inboxes, self.expected_rows.len() as u64);
        let expected_rows = std::mem::take(&mut self.expected_rows);
        for (slot, expected_rows) in by_slot(expected_rows, |due| cluster.map.slot_of_user(due.key.user)) {
            let keys: Vec<RowKey> = expected_rows.iter().map(|due| due.key).collect();
            let rows = self::rows(cluster, slot, &keys).await.unwrap_or_default();
            let differing = expected_rows.into_iter().filter(|due| !due.is_met_by(rows.get(&due.key)));
            for due in differing {
                self.lagging.rows += 1;
                if self.suspects.len() < SUSPECTS_MAX {
                    self.suspects.push(Suspect { due, verdict: None });
                } else {
                    self.lagging.not_checked += 1;
                }
            }
        }
    }

    async fn find_members(&mut self, cluster: &Cluster<'_>, findings: &mut CheckResults) {
        findings.checked(Check::Strangers, self.keys.len() as u64);
        let keys = std::mem::take(&mut self.keys);
        for (slot, keys) in by_slot(keys, |key| cluster.map.slot_of_conversation(key.conversation)) {
            let found = match cluster.store_of(slot) {
                Ok(store) => members(store.lookup(), slot, &keys).await.unwrap_or_default(),
                Err(_) => HashSet::new(),
            };
            for key in keys.into_iter().filter(|key| !found.contains(key)) {
                if self.strangers.len() < SUSPECTS_MAX {
                    self.strangers.push(key);
                } else {
                    self.lagging.not_checked += 1;
                }
            }
        }
    }

    /// After all slots are read, rechecks the differing rows until they match or time runs out.
    pub async fn settle(&mut self, cluster: &mut Cluster<'_>, findings: &mut CheckResults) -> Lagging {
        self.compare(cluster, findings).await;
        self.find_members(cluster, findings).await;
        for pause in PAUSES {
            if self.suspects.is_empty() && self.strangers.is_empty() {
                break;
            }
            sleep(pause).await;
            cluster.refresh().await;
            cluster.connect_all().await;
            self.recheck(cluster, findings).await;
            self.look_for_members(cluster, findings).await;
        }
        for suspect in self.suspects.drain(..) {
            match suspect.verdict {
                Some(RowVerdict::Behind(what)) => {
                    findings.add(violation(cluster, Check::Inboxes, suspect.due.key, what))
                }
                // The membership changed during every recheck, which is not a violation.
                Some(_) => {}
                None => self.lagging.not_checked += 1,
            }
        }
        self.lagging.not_checked += self.strangers.drain(..).count() as u64;
        self.lagging
    }

    async fn recheck(&mut self, cluster: &Cluster<'_>, findings: &mut CheckResults) {
        let mut found: HashMap<RowKey, Option<Row>> = HashMap::new();
        let suspects = std::mem::take(&mut self.suspects);
        let keys = suspects.iter().map(|suspect| suspect.due.key);
        for (slot, keys) in by_slot(keys, |key| cluster.map.slot_of_user(key.user)) {
            if let Ok(rows) = rows(cluster, slot, &keys).await {
                found.extend(keys.into_iter().map(|key| (key, rows.get(&key).copied())));
            }
        }
        // Read the log after the rows, so that a correct row cannot be ahead of it.
        for (slot, suspects) in by_slot(suspects, |it| cluster.map.slot_of_conversation(it.due.key.conversation)) {
            let rows: Vec<(RowKey, Option<Row>)> =
                suspects.iter().filter_map(|it| Some((it.due.key, *found.get(&it.due.key)?))).collect();
            let observations = match cluster.lookup_snapshot(slot).await {
                Some(snapshot) => {
                    let observations = observations(&snapshot, &rows).await;
                    drop(snapshot.end().await);
                    observations.unwrap_or_default()
                }
                None => HashMap::new(),
            };
            for mut suspect in suspects {
                let key = suspect.due.key;
                let Some(observation) = observations.get(&key) else {
                    suspect.verdict = None;
                    self.suspects.push(suspect);
                    continue;
                };
                match judge(&suspect.due, observation) {
                    RowVerdict::Right => {}
                    RowVerdict::Wrong(what) => findings.add(violation(cluster, Check::Inboxes, key, what)),
                    behind @ RowVerdict::Behind(_) => {
                        suspect.verdict = Some(behind);
                        self.suspects.push(suspect);
                    }
                    RowVerdict::Changing => {
                        self.suspects.push(Suspect { due: observation.now, verdict: Some(RowVerdict::Changing) });
                    }
                }
            }
        }
    }

    async fn look_for_members(&mut self, cluster: &Cluster<'_>, findings: &mut CheckResults) {
        let strangers = std::mem::take(&mut self.strangers);
        for (slot, keys) in by_slot(strangers, |key| cluster.map.slot_of_conversation(key.conversation)) {
            let found = match cluster.lookup_snapshot(slot).await {
                Some(snapshot) => {
                    let found = members(snapshot.client, slot, &keys).await;
                    drop(snapshot.end().await);
                    found.ok()
                }
                None => None,
            };
            match found {
                Some(found) => {
                    for key in keys.into_iter().filter(|key| !found.contains(key)) {
                        let what = "the user is no member, and never was".to_owned();
                        findings.add(violation(cluster, Check::Strangers, key, what));
                    }
                }
                None => self.strangers.extend(keys),
            }
        }
    }
}

fn violation(cluster: &Cluster<'_>, check: Check, key: RowKey, what: String) -> Violation {
    let slot = cluster.map.slot_of_user(key.user);
    let store = cluster.map.slot(slot).store;
    Violation { check, store, slot, conversation: Some(key.conversation), user: Some(key.user), what }
}

fn by_slot<T>(items: impl IntoIterator<Item = T>, slot: impl Fn(&T) -> Slot) -> BTreeMap<Slot, Vec<T>> {
    let mut by_slot: BTreeMap<Slot, Vec<T>> = BTreeMap::new();
    for item in items {
        by_slot.entry(slot(&item)).or_default().push(item);
    }
    by_slot
}

/// Reads the inbox rows that exist for these keys.
async fn rows(cluster: &Cluster<'_>, slot: Slot, keys: &[RowKey]) -> anyhow::Result<HashMap<RowKey, Row>> {
    let (users, conversations) = columns(keys);
    let client = cluster.store_of(slot)?.lookup();
    let found = client.query(&of_slot(ROWS, slot), &[&users, &conversations]).await?;
    let row = |row: &tokio_postgres::Row| {
        let of_row = Row {
            large: row.try_get(2)?,
            joined_seq: seq(row, 3)?,
            left_seq: row.try_get::<_, Option<i64>>(4)?.map(|_| seq(row, 4)).transpose()?,
            last_seq: seq(row, 5)?,
            last_event: event(row, 6)?.unwrap_or(tertulia_shard_map::EventId::from_u128(0)),
            last_message_no: number(row, 7).map(MessageNo::new)?,
            read_seq: seq(row, 8)?,
            read_message_no: number(row, 9).map(MessageNo::new)?,
            others_delivered_seq: seq(row, 10)?,
            others_read_seq: seq(row, 11)?,
        };
        Ok((key(row)?, of_row))
    };
    found.iter().map(row).collect()
}

/// Returns the keys whose user is or was a member of the conversation.
async fn members(client: &Client, slot: Slot, keys: &[RowKey]) -> anyhow::Result<HashSet<RowKey>> {
    let (users, conversations) = columns(keys);
    let found = client.query(&of_slot(MEMBERS, slot), &[&users, &conversations]).await?;
    found.iter().map(key).collect()
}

/// Pairs each inbox row with the current state of its conversation's log.
async fn observations(
    snapshot: &Snapshot<'_>,
    rows: &[(RowKey, Option<Row>)],
) -> anyhow::Result<HashMap<RowKey, Observation>> {
    let (_, conversations) = columns(&rows.iter().map(|(key, _)| *key).collect::<Vec<_>>());
    let distinct: Vec<Uuid> = conversations.iter().copied().collect::<HashSet<_>>().into_iter().collect();
    let mut nows: HashMap<RowKey, ExpectedRow> = HashMap::new();
    let wanted: HashMap<RowKey, Option<Row>> = rows.iter().copied().collect();
    let parameters: [&(dyn ToSql + Sync); 1] = [&distinct];
    let mut expected_rows =
        pin!(snapshot.client.query_raw(&of_slot(EXPECTED_ROWS_OF, snapshot.slot), parameters).await?);
    while let Some(row) = expected_rows.try_next().await? {
        let now = due(&row)?;
        if wanted.contains_key(&now.key) {
            nows.insert(now.key, now);
        }
    }
    // Look up the events at all rows' `last_seq`, followed by those at their `read_seq`.
    let place = |of: fn(&Row) -> i64| rows.iter().map(move |(_, row)| row.as_ref().map_or(0, of));
    let seqs: Vec<i64> = place(|row| row.last_seq.get() as i64).chain(place(|row| row.read_seq.get() as i64)).collect();
    let twice = [conversations.as_slice(), conversations.as_slice()].concat();
    let mut positions: Vec<Position> = seqs
        .iter()
        .map(|&seq| Position {
            seq: tertulia_shard_map::Seq::new(seq as u64),
            event: None,
            message_no: (seq == 0).then_some(MessageNo::ZERO),
        })
        .collect();
    for row in snapshot.client.query(&of_slot(POSITIONS, snapshot.slot), &[&twice, &seqs]).await? {
        if let Some(position) = positions.get_mut(number(&row, 0)? as usize - 1) {
            (position.event, position.message_no) = (event(&row, 1)?, Some(MessageNo::new(number(&row, 2)?)));
        }
    }
    let (lasts, reads) = positions.split_at(rows.len());
    let observation = |((key, row), (last, read)): (&(RowKey, Option<Row>), (&Position, &Position))| {
        let now = *nows.get(key)?;
        Some((*key, Observation { row: *row, now, last: *last, read: *read }))
    };
    Ok(rows.iter().zip(lasts.iter().zip(reads)).filter_map(observation).collect())
}

fn columns(keys: &[RowKey]) -> (Vec<Uuid>, Vec<Uuid>) {
    keys.iter().map(|key| (uuid(key.user.to_bytes()), uuid(key.conversation.to_bytes()))).unzip()
}

fn key(row: &tokio_postgres::Row) -> anyhow::Result<RowKey> {
    Ok(RowKey { user: user(row, 0)?, conversation: conversation(row, 1)? })
}

fn due(row: &tokio_postgres::Row) -> anyhow::Result<ExpectedRow> {
    let message_no = |place| -> anyhow::Result<Option<MessageNo>> {
        let found: Option<i64> = row.try_get(place)?;
        Ok(found.map(|number| MessageNo::new(number as u64)))
    };
    Ok(ExpectedRow {
        key: key(row)?,
        large: row.try_get(2)?,
        joined_seq: seq(row, 3)?,
        left_seq: row.try_get::<_, Option<i64>>(4)?.map(|_| seq(row, 4)).transpose()?,
        last: Position { seq: seq(row, 5)?, event: event(row, 6)?, message_no: message_no(7)? },
        read: Position { seq: seq(row, 8)?, event: None, message_no: message_no(9)? },
        others: if row.try_get(10)? { Others::Exact } else { Others::AtMost },
        others_delivered_seq: seq(row, 11)?,
        others_read_seq: seq(row, 12)?,
        removed_seq: seq(row, 13)?,
        not_reading: number(row, 14)?,
        merged_seq: seq(row, 15)?,
    })
}
