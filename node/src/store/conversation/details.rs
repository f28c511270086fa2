//! Look-ups that individual commands need before they are decided: target messages, members of large groups, and log
//! positions.

use std::collections::HashMap;
use tertulia_connect::sql;

use bytes::Bytes;
use tertulia_shard_map::{ConversationId, EventId, MessageNo, Seq, Slot, UserId};
use tertulia_wire::{EventKind, Role, client::Timer, poll};
use tokio_postgres::Row;

use crate::store::{
    Store, StoreError, StoredMember, column,
    connections::look_up::column_of,
    connections::planned::planned,
    conversation::conversations::{event_kind, member, role},
    conversation::responses::{StoredReactions, counted, reaction_columns},
    conversation_column, counter, event_column,
    features::retention::timer_from,
    slot_column, user_column, user_from,
};

/// SQL for whether message `e` has expired: it is below the conversation's retention floor, or was emptied without a
/// delete event.
macro_rules! has_expired {
    () => {
        "CASE WHEN e.deleted_at_ms IS NULL THEN false ELSE NOT (EXISTS (SELECT FROM conversation c \
             WHERE c.slot = $1 AND c.id = e.conversation_id AND c.floor_seq < e.seq OFFSET 0) AND has_deletion($1, e.conversation_id, e.seq)) END"
    };
}
pub(in crate::store) use has_expired;

/// A message, and its reactions by primary key. If retention has deleted the row of a thread's first message, a reply stands
/// in for it.
pub(in crate::store) const TARGETS: &str = sql!(concat!(
    "SELECT want.ord, e.seq, e.kind, e.sender_id, e.deleted_at_ms IS NOT NULL, e.target_seq IS NOT NULL, e.timer_s, e.edited_at_ms, \
            coalesce(e.reply_count > 0, EXISTS (SELECT FROM newest_replies($1, want.conversation, ARRAY[e.seq], '{0}'))), ",
    has_expired!(),
    ", e.poll_body, e.poll_body IS NOT NULL AND e.poll_closed IS NULL AND EXISTS (SELECT 1 FROM reaction r WHERE r.slot = $1 \
            AND r.conversation_id = want.conversation AND r.message_seq = e.seq AND r.user_id = e.sender_id AND r.emoji = $6 OFFSET 0), ",
    reaction_columns!("want.conversation", "want.user_id"),
    " FROM unnest($2::uuid[], $3::uuid[], $4::uuid[]) WITH ORDINALITY AS want (conversation, message, user_id, ord) \
     CROSS JOIN LATERAL (SELECT x.conversation_id, x.seq, x.kind, x.sender_id, x.deleted_at_ms, x.edited_at_ms, x.target_seq, x.timer_s, \
                          x.reply_count, x.reaction_emojis, x.reaction_counts, x.voter_count, x.poll_closed, x.poll_round, \
                          CASE WHEN position($5::bytea IN x.body) > 0 THEN x.body END AS poll_body \
                   FROM event_with_id($1, want.message) x WHERE x.conversation_id = want.conversation \
                   UNION ALL SELECT y.conversation_id, y.target_seq, y.kind, y.sender_id, 0, NULL, NULL, NULL, \
                          NULL, NULL, NULL, NULL, NULL, NULL, NULL \
                   FROM reply_to_removed($1, want.conversation, want.message) y LIMIT 1) e",
    counted!("want.conversation")
));
const BODIES: &str = "SELECT want.ord, e.body FROM unnest($2::uuid[], $3::uuid[]) WITH ORDINALITY AS want (conversation, message, ord) \
     CROSS JOIN LATERAL event_with_id($1, want.message) e WHERE e.conversation_id = want.conversation";
/// Reads current members in one slot, by primary key.
const MEMBERS_OF: &str = sql!(
    "SELECT want.ord, m.user_id, m.role, m.joined_seq, m.delivered_seq, m.read_seq, m.read_message_no, m.blocks_peer, \
            m.first_seq, m.cleared_seq \
     FROM unnest($2::uuid[], $3::uuid[]) WITH ORDINALITY AS want (conversation, user_id, ord) \
     JOIN @members m ON m.slot = $1 AND m.conversation_id = want.conversation AND m.user_id = want.user_id"
);
/// A position whose row retention has deleted counts as the last such one.
const POSITIONS: &str = sql!(
    "SELECT want.ord, e.message_no - (e.seq > want.seq AND e.kind = @message AND NOT e.silent)::int \
     FROM unnest($2::uuid[], $3::bigint[]) WITH ORDINALITY AS want (conversation, seq, ord) \
     CROSS JOIN LATERAL (SELECT x.removed_seq FROM conversation x WHERE x.slot = $1 AND x.id = want.conversation LIMIT 1) c \
     CROSS JOIN event_at($1, want.conversation, greatest(want.seq, c.removed_seq + 1)) e"
);
/// Reads by primary key; sorts all members of one group.
const SENIORITY: &str = sql!(
    "SELECT m.user_id, m.role, m.joined_seq FROM @members m WHERE m.slot = $1 AND m.conversation_id = $2 \
     ORDER BY m.role DESC, m.joined_seq, m.user_id LIMIT $3"
);
/// Uses the primary key.
const EVERYBODY: &str = sql!("SELECT m.user_id FROM @members m WHERE m.slot = $1 AND m.conversation_id = $2");
/// Uses the primary key.
const MEMBERS_EVER: &str = sql!("SELECT m.user_id FROM @readers_ever m WHERE m.slot = $1 AND m.conversation_id = $2");
/// An imported message's key begins with U+0001.
const LAST_MESSAGES: &str = sql!(
    "SELECT e.sender_id, max(e.created_at_ms) FROM newest_events($1, $2, $3) e \
     WHERE e.kind IN (@message, @shadowed_message) AND ascii(e.temp_id) <> 1 AND e.silent IS NOT TRUE GROUP BY 1"
);

/// The newest events that [`Store::load_last_messages`] reads. A member whose last message is older need not wait.
const LAST_MESSAGES_EVENTS_MAX: i64 = 5_000;

/// The most members that [`Store::load_seniority`] returns. It exceeds the number that one command can remove.
pub const SENIORITY_MAX: i64 = 1_100;

/// A message and the user whose reactions to it are wanted.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub struct TargetKey {
    pub slot: Slot,
    pub conversation: ConversationId,
    pub message: EventId,
    pub user: UserId,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct StoredTarget {
    pub seq: Seq,
    pub kind: EventKind,
    pub sender: UserId,
    pub deleted: bool,
    /// Whether a timer or retention has removed the message's content.
    pub has_expired: bool,
    pub edited_at_ms: Option<i64>,
    /// Whether the message is a reply in a thread.
    pub is_reply: bool,
    pub has_replies: bool,
    pub reactions: StoredReactions,
    /// The message's content, if that may be a poll.
    pub poll_body: Option<Bytes>,
    /// Whether the poll's author has closed it. Used for polls without a stored result.
    pub is_closed_by_author: bool,
    pub timer: Option<Timer>,
}

impl StoredTarget {
    /// A message as it is sent.
    pub fn new(seq: Seq, sender: UserId) -> Self {
        Self {
            seq,
            kind: EventKind::Message,
            sender,
            deleted: false,
            has_expired: false,
            edited_at_ms: None,
            is_reply: false,
            has_replies: false,
            reactions: StoredReactions::default(),
            poll_body: None,
            is_closed_by_author: false,
            timer: None,
        }
    }
}

/// The fields by which a group's members are ranked when an owner must be replaced.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct MemberSeniority {
    pub user: UserId,
    pub role: Role,
    pub joined_seq: Seq,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct MemberKey {
    pub slot: Slot,
    pub conversation: ConversationId,
    pub user: UserId,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub struct PositionKey {
    pub slot: Slot,
    pub conversation: ConversationId,
    pub seq: Seq,
}

impl Store {
    /// For each key, in order, the event of that id in that conversation.
    pub async fn load_targets(&self, keys: &[TargetKey]) -> Result<Vec<Option<StoredTarget>>, StoreError> {
        let columns = |keys: &[&TargetKey]| {
            vec![
                column_of(keys, |key| conversation_column(key.conversation)),
                column_of(keys, |key| event_column(key.message)),
                column_of(keys, |key| user_column(key.user)),
                Box::new(poll::TYPE.as_bytes()),
                Box::new(poll::CLOSING),
            ]
        };
        let read = |row: &Row| {
            Ok(StoredTarget {
                seq: Seq::new(counter(row.try_get(1)?)),
                kind: event_kind(row.try_get(2)?)?,
                sender: user_from(row.try_get(3)?),
                deleted: row.try_get(4)?,
                is_reply: row.try_get(5)?,
                timer: row.try_get::<_, Option<i32>>(6)?.map(timer_from),
                edited_at_ms: row.try_get(7)?,
                has_replies: row.try_get(8)?,
                has_expired: row.try_get(9)?,
                poll_body: row.try_get::<_, Option<Vec<u8>>>(10)?.map(Bytes::from),
                is_closed_by_author: row.try_get(11)?,
                reactions: StoredReactions::of(row, 12)?,
            })
        };
        self.look_up(TARGETS, keys, |key| key.slot, columns, read).await
    }

    /// For each key, in order, the newest content of that message.
    pub async fn load_bodies(&self, keys: &[TargetKey]) -> Result<Vec<Option<Bytes>>, StoreError> {
        let columns = |keys: &[&TargetKey]| {
            vec![
                column_of(keys, |key| conversation_column(key.conversation)),
                column_of(keys, |key| event_column(key.message)),
            ]
        };
        let read = |row: &Row| Ok(Bytes::from(row.try_get::<_, Vec<u8>>(1)?));
        self.look_up(BODIES, keys, |key| key.slot, columns, read).await
    }

    /// For each key, in order, the present member.
    pub async fn load_members(&self, keys: &[MemberKey]) -> Result<Vec<Option<StoredMember>>, StoreError> {
        let columns = |keys: &[&MemberKey]| {
            vec![
                column_of(keys, |key| conversation_column(key.conversation)),
                column_of(keys, |key| user_column(key.user)),
            ]
        };
        let ahead = self.unwritten_marks.of_members(keys);
        let mut members = self.look_up(MEMBERS_OF, keys, |key| key.slot, columns, |row| member(row, 1)).await?;
        for (key, member) in keys.iter().zip(&mut members) {
            member.iter_mut().for_each(|member| ahead.apply(key.conversation, member));
        }
        Ok(members)
    }

    /// For each key, in order, `message_no` at that seq.
    pub async fn load_positions(&self, keys: &[PositionKey]) -> Result<Vec<Option<MessageNo>>, StoreError> {
        let columns = |keys: &[&PositionKey]| {
            vec![
                column_of(keys, |key| conversation_column(key.conversation)),
                column_of(keys, |key| column(key.seq.get())),
            ]
        };
        let read = |row: &Row| Ok(MessageNo::new(counter(row.try_get(1)?)));
        self.look_up(POSITIONS, keys, |key| key.slot, columns, read).await
    }

    /// Present members of a group: owners first, then admins, then the others, each in order of joining.
    pub async fn load_seniority(
        &self,
        slot: Slot,
        conversation: ConversationId,
    ) -> Result<Vec<MemberSeniority>, StoreError> {
        let client = self.loader().await?;
        let slot = slot_column(slot);
        let statement = planned(&client, SENIORITY, slot).await?;
        let rows = client.query(&statement, &[&slot, &conversation_column(conversation), &SENIORITY_MAX]).await?;
        let senior = |row: &Row| {
            let joined_seq = Seq::new(counter(row.try_get(2)?));
            Ok(MemberSeniority { user: user_from(row.try_get(0)?), role: role(row.try_get(1)?)?, joined_seq })
        };
        rows.iter().map(senior).collect()
    }

    /// When each recent sender of a conversation last wrote.
    pub async fn load_last_messages(&self, slot: Slot, id: ConversationId) -> Result<HashMap<UserId, i64>, StoreError> {
        let (client, slot) = (self.loader().await?, slot_column(slot));
        let statement = planned(&client, LAST_MESSAGES, slot).await?;
        let rows = client.query(&statement, &[&slot, &conversation_column(id), &LAST_MESSAGES_EVENTS_MAX]).await?;
        rows.iter().map(|row| Ok((user_from(row.try_get(0)?), row.try_get(1)?))).collect()
    }

    /// All present members of a group.
    pub async fn load_everybody(&self, slot: Slot, conversation: ConversationId) -> Result<Vec<UserId>, StoreError> {
        self.load_users(EVERYBODY, slot, conversation).await
    }

    /// All present and former members.
    pub async fn load_members_ever(&self, slot: Slot, conversation: ConversationId) -> Result<Vec<UserId>, StoreError> {
        self.load_users(MEMBERS_EVER, slot, conversation).await
    }

    async fn load_users(
        &self,
        sql: &'static str,
        slot: Slot,
        conversation: ConversationId,
    ) -> Result<Vec<UserId>, StoreError> {
        let (client, slot) = (self.loader().await?, slot_column(slot));
        let rows =
            client.query(&planned(&client, sql, slot).await?, &[&slot, &conversation_column(conversation)]).await?;
        rows.iter().map(|row| Ok(user_from(row.try_get(0)?))).collect()
    }
}
