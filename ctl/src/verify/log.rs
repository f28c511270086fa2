//! Checks that need only one slot's tables. They run in SQL, because a slot may have millions of events.

use std::pin::pin;

use futures_util::TryStreamExt as _;
use tertulia_shard_map::{DirectPair, SlotCount, StoreId};
use tertulia_wire::{Open, client::ConversationSettings};
use tokio_postgres::Row;

use super::{
    check::{Check, CheckResults, Violation},
    responses,
    store::{Snapshot, conversation, number, user},
};

/// Counts what is checked: conversations, events, messages with their changes, reactions, members and cursors.
const COUNTS: &str = "SELECT (SELECT count(*) FROM {conversation} t), e.total, e.contents, \
        (SELECT count(*) FROM {reaction} t), (SELECT count(*) FROM {member} t), \
        (SELECT count(*) FROM slot_cursor WHERE slot = {slot}) \
     FROM (SELECT count(*) AS total, count(*) FILTER (WHERE kind <= @reaction) AS contents FROM event_s{slot}) e";

/// Each query returns a row per violation: the conversation, the user, and a description.
const CHECKS: [(Check, &str); 13] = [
    (Check::TempIds, TEMP_IDS),
    (Check::Seqs, SEQS),
    (Check::Origins, WITHOUT_CONVERSATION),
    (Check::Origins, KINDS),
    (Check::Contents, FLOORS),
    (Check::Contents, DELETIONS),
    (Check::Contents, TARGETS),
    (Check::Contents, MESSAGES),
    (Check::Contents, responses::WITHOUT_MESSAGE),
    (Check::Members, MEMBERS),
    (Check::Members, MARKS),
    (Check::Cursors, CURSORS),
    (Check::Strangers, REVS),
];

const TEMP_IDS: &str = "SELECT conversation_id, sender_id, \
        format('%s events have the temp_id %L, seqs %s to %s', count(*), temp_id, min(seq), max(seq)) \
     FROM event_s{slot} GROUP BY conversation_id, sender_id, temp_id HAVING count(*) > 1";

/// A gap is reported once, at the first event after it. Kind 1 is a message. A log begins after the rows that retention has deleted.
const SEQS: &str = "SELECT conversation_id, NULL::uuid, CASE \
        WHEN seq <> due THEN format('seq %s where %s is due', seq, due) \
        WHEN id_falls THEN format('the id of seq %s is not above the one before', seq) \
        ELSE format('message_no of seq %s is %s where %s is due', seq, message_no, due_no) END \
     FROM (SELECT conversation_id, seq, message_no, coalesce(lag(seq) OVER w, r.removed_seq, 0) + 1 AS due, \
                  coalesce(lag(message_no) OVER w + counted, \
                           CASE WHEN r.removed_seq > 0 THEN message_no ELSE counted END) AS due_no, \
                  coalesce(e.id <= lag(e.id) OVER w, false) AS id_falls \
           FROM (SELECT false AS silent) before_v19 \
           CROSS JOIN LATERAL (SELECT x.*, (kind = @message AND NOT silent)::int AS counted FROM event_s{slot} x) e \
           LEFT JOIN {retention} r ON r.id = e.conversation_id WINDOW w AS (PARTITION BY conversation_id ORDER BY seq)) log \
     WHERE seq <> due OR message_no <> due_no OR id_falls";

const WITHOUT_CONVERSATION: &str = "SELECT x.conversation_id, NULL::uuid, format('%s rows of %s, and no conversation', count(*), x.name) \
     FROM (SELECT conversation_id, 'event' AS name FROM event_s{slot} \
           UNION ALL SELECT conversation_id, 'member' FROM {member} t \
           UNION ALL SELECT conversation_id, 'reaction' FROM {reaction} t) x \
     LEFT JOIN {conversation} c ON c.id = x.conversation_id \
     WHERE c.id IS NULL GROUP BY x.conversation_id, x.name";

/// Group events may occur only in groups, and kind 5 (created) is a group's first event. A deleted direct conversation
/// may have kinds 8 (left) and 7 (joined). Unknown kinds are not checked. Neither is the sender's membership, because
/// the app can send as anybody.
const KINDS: &str = "SELECT e.conversation_id, e.sender_id, \
        format('seq %s has kind %s in a conversation of kind %s', e.seq, e.kind, c.kind) \
     FROM event_s{slot} e JOIN {conversation} c ON c.id = e.conversation_id \
     LEFT JOIN {retention} r ON r.id = c.id \
     WHERE e.kind NOT BETWEEN 1 AND 255 \
        OR (c.kind = @direct AND e.kind IN ({kinds of groups}) AND NOT (e.kind IN (@joined, @left) AND e.seq <= coalesce(r.deleted_seq + 1, 0))) \
        OR (c.kind = @group AND (e.kind = @created) <> (e.seq = 1))";

/// No content may remain up to a conversation's retention floor once it is purged, and at least one event must be above
/// the floor.
const FLOORS: &str = "SELECT r.id, NULL::uuid, format('the floor is at seq %s, and %s', r.floor_seq, CASE \
        WHEN max(e.seq) > r.floor_seq THEN 'an event up to there has a content' ELSE 'no event is above it' END) \
     FROM {retention} r LEFT JOIN event_s{slot} e ON e.conversation_id = r.id GROUP BY r.id, r.floor_seq \
     HAVING coalesce(max(e.seq), 0) <= r.floor_seq OR bool_or(e.seq <= coalesce(r.purged_seq, r.floor_seq) AND e.kind <= @reaction AND length(e.body) > 0)";

/// Deleting a conversation hides all that was before it, ends every membership, and leaves no name and no settings in
/// the log.
const DELETIONS: &str = "SELECT id, NULL::uuid, format('it was deleted at seq %s, and %s', deleted_seq, what) FROM ( \
        SELECT r.id, r.deleted_seq, CASE \
            WHEN r.floor_seq < r.deleted_seq - 1 THEN 'earlier events can be read' \
            WHEN EXISTS (SELECT 1 FROM {member} m WHERE m.slot = {slot} AND m.conversation_id = r.id AND m.left_seq IS NULL \
                         AND m.joined_seq <= r.deleted_seq) THEN 'a membership has not ended' \
            WHEN EXISTS (SELECT 1 FROM event_s{slot} e WHERE e.conversation_id = r.id AND e.seq <= coalesce(r.purged_seq, r.deleted_seq) \
                         AND e.kind IN (@created, @renamed, @updated) AND length(e.body) > 2) THEN 'an earlier event has its name or settings' END AS what \
        FROM {retention} r WHERE r.deleted_seq IS NOT NULL) found WHERE what IS NOT NULL";

/// Edits (2), deletions (3) and reactions (4) must target an earlier message, and a reply its thread's first message.
/// No other known kind has a target. Only messages can be edited or deleted.
const TARGETS: &str = "SELECT e.conversation_id, e.sender_id, CASE \
        WHEN e.kind NOT IN (@edit, @delete, @reaction) THEN format('seq %s, of kind %s, is about another, edited or deleted', e.seq, e.kind) \
        WHEN e.edited_at_ms IS NOT NULL OR e.deleted_at_ms IS NOT NULL \
            THEN format('seq %s, of kind %s, is edited or deleted', e.seq, e.kind) \
        WHEN e.kind = @delete AND length(e.body) > 0 THEN format('seq %s, a deletion, has a content', e.seq) \
        ELSE format('seq %s is about seq %s, which is no earlier message of this id', e.seq, e.target_seq) END \
     FROM event_s{slot} e \
     LEFT JOIN event_s{slot} t ON t.conversation_id = e.conversation_id AND t.seq = e.target_seq \
     LEFT JOIN {retention} r ON r.id = e.conversation_id \
     WHERE CASE WHEN e.kind NOT IN ({kinds}) OR e.target_seq <= r.removed_seq THEN false \
        WHEN e.kind = @message AND e.target_seq IS NOT NULL \
        THEN t.kind IS DISTINCT FROM 1 OR t.id IS DISTINCT FROM e.target_id OR t.seq >= e.seq OR t.target_seq IS NOT NULL \
        WHEN e.kind IN (@edit, @delete, @reaction) \
        THEN t.kind IS DISTINCT FROM 1 OR t.id IS DISTINCT FROM e.target_id OR t.seq >= e.seq \
            OR e.edited_at_ms IS NOT NULL OR e.deleted_at_ms IS NOT NULL OR (e.kind = @delete AND length(e.body) > 0) \
        ELSE e.target_seq IS NOT NULL OR e.target_id IS NOT NULL \
            OR (e.kind <> @message AND (e.edited_at_ms IS NOT NULL OR e.deleted_at_ms IS NOT NULL)) END";

/// A message must have the content of its last edit. If it is deleted or erased, it and its edits must be empty.
const MESSAGES: &str = "WITH about AS ( \
        SELECT conversation_id, target_seq, max(created_at_ms) FILTER (WHERE kind = @delete) AS deleted_at_ms, \
               max(seq) FILTER (WHERE kind = @edit) AS last_edit, bool_or(kind = @edit AND length(body) > 0) AS edit_has_content \
        FROM event_s{slot} WHERE kind IN (@edit, @delete) GROUP BY conversation_id, target_seq), \
     found AS ( \
        SELECT m.conversation_id, m.sender_id, m.seq, CASE \
            WHEN m.deleted_at_ms IS DISTINCT FROM a.deleted_at_ms AND (a.deleted_at_ms IS NOT NULL OR r.id IS NULL) \
                THEN 'its deletion and the log''s are not the same' \
            WHEN m.deleted_at_ms IS NOT NULL AND length(m.body) > 0 THEN 'it is deleted, and has a content' \
            WHEN m.deleted_at_ms IS NOT NULL AND a.edit_has_content AND (m.conversation_id, m.seq) NOT IN {being emptied} \
                THEN 'it is deleted, and an edit of it has a content' \
            WHEN m.deleted_at_ms IS NOT NULL THEN NULL \
            WHEN length(m.body) = 0 THEN 'it has no content, and is not deleted' \
            WHEN m.edited_at_ms IS DISTINCT FROM e.created_at_ms THEN 'its last edit is not the log''s' \
            WHEN m.body <> e.body THEN 'its content is not its last edit''s' END AS what \
        FROM event_s{slot} m \
        LEFT JOIN {retention} r ON r.id = m.conversation_id \
        LEFT JOIN about a ON a.conversation_id = m.conversation_id AND a.target_seq = m.seq \
        LEFT JOIN event_s{slot} e ON e.conversation_id = a.conversation_id AND e.seq = a.last_edit \
        WHERE m.kind = @message) \
     SELECT conversation_id, sender_id, format('message at seq %s: %s', seq, what) FROM found WHERE what IS NOT NULL";

/// Checks members and their count. In a direct conversation, a merge of accounts may have replaced one of the two
/// users.
const MEMBERS: &str = "SELECT c.id, NULL::uuid, format('%s members are counted, and %s are there', c.members, \
            count(m.user_id) FILTER (WHERE m.left_seq IS NULL)) \
        FROM {conversation} c LEFT JOIN {member without followers} m ON m.conversation_id = c.id \
        GROUP BY c.id, c.members HAVING c.members <> count(m.user_id) FILTER (WHERE m.left_seq IS NULL) \
     UNION ALL SELECT c.id, m.user_id, 'a member who is neither of the two users' \
        FROM {conversation} c JOIN {member} m ON m.conversation_id = c.id \
        WHERE c.kind = @direct AND m.user_id NOT IN (c.direct_lo, c.direct_hi) \
            AND NOT EXISTS (SELECT 1 FROM {member} g WHERE g.conversation_id = c.id AND g.left_seq IS NOT NULL)";

/// Checks watermarks against the log. A direct conversation that a block created has members but no events.
const MARKS: &str = "WITH newest AS (SELECT conversation_id, max(seq) AS seq FROM event_s{slot} GROUP BY conversation_id), \
     found AS ( \
        SELECT m.conversation_id, m.user_id, CASE \
            WHEN m.joined_seq NOT BETWEEN 1 AND greatest(n.seq, 1) THEN format('joined_seq is %s', m.joined_seq) \
            WHEN m.left_seq NOT BETWEEN m.joined_seq AND coalesce(n.seq, 0) THEN format('left_seq is %s', m.left_seq) \
            WHEN m.delivered_seq > coalesce(n.seq, 0) THEN format('delivered_seq is %s', m.delivered_seq) \
            WHEN m.read_seq > m.delivered_seq THEN format('read_seq is %s, delivered_seq %s', m.read_seq, m.delivered_seq) \
            WHEN m.read_message_no <> CASE m.read_seq WHEN 0 THEN 0 ELSE r.message_no END \
                THEN format('read_message_no is %s at seq %s', m.read_message_no, m.read_seq) END AS what, n.seq AS newest \
        FROM {member} m LEFT JOIN newest n ON n.conversation_id = m.conversation_id \
        LEFT JOIN event_s{slot} r ON r.conversation_id = m.conversation_id AND r.seq = m.read_seq) \
     SELECT conversation_id, user_id, format('%s, the newest seq %s', what, coalesce(newest, 0)) FROM found WHERE what IS NOT NULL";

/// Uses the indexes on (id) and (standing_id).
const CURSORS: &str = "SELECT NULL::uuid, NULL::uuid, format('the cursor of %L is above the newest entry of the log', k.consumer) \
     FROM slot_cursor k WHERE k.slot = {slot} AND k.event_id > coalesce(greatest( \
        (SELECT e.id FROM event_s{slot} e ORDER BY e.id DESC LIMIT 1), \
        (SELECT m.standing_id FROM {member} m WHERE m.standing_id IS NOT NULL ORDER BY m.standing_id DESC LIMIT 1), \
        (SELECT j.standing_id FROM journaled_marks({slot}) j ORDER BY j.standing_id DESC LIMIT 1)), \
        '00000000-0000-0000-0000-000000000000')";

/// No two inbox rows of a user may share a `rev`, or delta sync could miss one.
const REVS: &str = "SELECT NULL::uuid, user_id, format('%s of the user''s rows have rev %s', count(*), rev) \
     FROM {inbox} t GROUP BY user_id, rev HAVING count(*) > 1";

const CONVERSATIONS: &str = "SELECT id, direct_lo, direct_hi, \
        (SELECT (SELECT settings FROM (SELECT c.*) own) FROM (SELECT NULL::bytea AS settings) absent), members = 0 FROM {conversation} c";
const USERS: &str = "SELECT user_id FROM {inbox} t UNION SELECT user_id FROM {block} t \
     UNION SELECT user_id FROM {profile} t";

/// The amount of data in a slot.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Volume {
    pub conversations: u64,
    pub events: u64,
}

/// Checks what is in a slot.
pub async fn check(
    snapshot: &Snapshot<'_>,
    store: StoreId,
    slots: SlotCount,
    findings: &mut CheckResults,
) -> anyhow::Result<Volume> {
    let counts = pin!(snapshot.rows(COUNTS).await?).try_next().await?;
    let count = |place| counts.as_ref().map_or(Ok(0), |row| number(row, place));
    let (volume, contents) = (Volume { conversations: count(0)?, events: count(1)? }, count(2)? + count(3)?);
    for (check, checked) in [
        (Check::TempIds, volume.events),
        (Check::Seqs, volume.events),
        (Check::Origins, volume.events),
        (Check::Contents, contents),
        (Check::Members, count(4)?),
        (Check::Cursors, count(5)?),
    ] {
        findings.checked(check, checked);
    }
    for (check, statement) in CHECKS.into_iter().chain(responses::KEPT_COUNTS) {
        let mut rows = pin!(snapshot.rows(statement).await?);
        while let Some(row) = rows.try_next().await? {
            findings.add(violation(snapshot, store, check, &row)?);
        }
    }
    responses::replay(snapshot, store, findings).await?;
    placement(snapshot, store, slots, findings).await?;
    Ok(volume)
}

fn violation(snapshot: &Snapshot<'_>, store: StoreId, check: Check, row: &Row) -> anyhow::Result<Violation> {
    let is_there = |place| -> anyhow::Result<bool> { Ok(row.try_get::<_, Option<uuid::Uuid>>(place)?.is_some()) };
    Ok(Violation {
        check,
        store,
        slot: snapshot.slot,
        conversation: if is_there(0)? { Some(conversation(row, 0)?) } else { None },
        user: if is_there(1)? { Some(user(row, 1)?) } else { None },
        what: row.try_get(2)?,
    })
}

/// Checks that ids hash to this slot, and that a direct conversation's id derives from its two users.
async fn placement(
    snapshot: &Snapshot<'_>,
    store: StoreId,
    slots: SlotCount,
    findings: &mut CheckResults,
) -> anyhow::Result<()> {
    let slot = snapshot.slot;
    let wrong = |what: String| Violation { check: Check::Places, store, slot, conversation: None, user: None, what };
    let mut rows = pin!(snapshot.rows(CONVERSATIONS).await?);
    while let Some(row) = rows.try_next().await? {
        findings.checked(Check::Places, 1);
        let id = conversation(&row, 0)?;
        let belongs = slots.of_conversation(id);
        if belongs != slot {
            let what = format!("the conversation belongs into slot {belongs}");
            findings.add(Violation { conversation: Some(id), ..wrong(what) });
        }
        let is_direct = row.try_get::<_, Option<uuid::Uuid>>(1)?.is_some();
        let key = Open::<ConversationSettings>::from_bytes(row.try_get(3)?).ok().and_then(|it| it.value().key);
        if id.is_direct() != is_direct
            || is_direct && {
                let derived = DirectPair::new(user(&row, 1)?, user(&row, 2)?).id(key.as_deref());
                // A deleted conversation has lost its key, so only the slot of its id can be checked.
                if row.try_get(4)? { slots.of_conversation(derived) != belongs } else { derived != id }
            }
        {
            let what = "the id is not that of a conversation of its two users".to_owned();
            findings.add(Violation { conversation: Some(id), ..wrong(what) });
        }
    }
    let mut rows = pin!(snapshot.rows(USERS).await?);
    while let Some(row) = rows.try_next().await? {
        findings.checked(Check::Places, 1);
        let id = user(&row, 0)?;
        let belongs = slots.of_user(id);
        if belongs != slot {
            let what = format!("the user's mailbox belongs into slot {belongs}");
            findings.add(Violation { user: Some(id), ..wrong(what) });
        }
    }
    Ok(())
}
