//! Loads a conversation, the end of its log and its members before the owner writes.
//!
//! These reads may be stale; the fence then rejects the write.

use futures_util::future::try_join3;
use tertulia_connect::sql;
use tertulia_shard_map::{ConversationId, DirectPair, MessageNo, Seq, Slot, UserId};
use tertulia_wire::{EventKind, Open, Role, client::ConversationSettings};
use tokio_postgres::Row;
use uuid::Uuid;

use crate::store::{
    DIRECT, GROUP, MemberPast, Store, StoreError, StoredFollowers, WrittenKind, connections::look_up::column_of,
    conversation::record::open, conversation_column, counter, user_from,
};

/// Uses the primary key.
pub(in crate::store) const LOAD: &str = "SELECT want.ord, c.kind, c.direct_lo, c.direct_hi, c.name, c.large, c.members, c.created_by, c.created_at_ms, \
            c.settings, c.deleted_seq, c.ban_count \
     FROM unnest($2::uuid[]) WITH ORDINALITY AS want (id, ord) \
     CROSS JOIN LATERAL (SELECT * FROM conversation x WHERE x.slot = $1 AND x.id = want.id LIMIT 1) c";
/// The newest events of each conversation, newest first.
pub(in crate::store) const NEWEST: &str = "SELECT want.ord, e.seq, e.message_no, e.kind, e.sender_id \
     FROM unnest($2::uuid[], $3::bigint[]) WITH ORDINALITY AS want (id, events, ord) \
     CROSS JOIN LATERAL newest_events($1, want.id, want.events) e";
/// The current members of conversations that are not large, by primary key. For a deleted direct conversation, its last
/// members, because their blocks still apply.
pub(in crate::store) const MEMBERS: &str = sql!(
    "SELECT want.ord, m.user_id, m.role, m.joined_seq, m.delivered_seq, m.read_seq, m.read_message_no, \
            m.blocks_peer, m.first_seq, m.cleared_seq \
     FROM unnest($2::uuid[]) WITH ORDINALITY AS want (id, ord) \
     CROSS JOIN LATERAL (SELECT * FROM conversation x WHERE x.slot = $1 AND x.id = want.id AND NOT x.large LIMIT 1) c \
     CROSS JOIN LATERAL (SELECT * FROM @members_ever y WHERE y.slot = $1 AND y.conversation_id = c.id \
                         AND (y.left_seq IS NULL OR c.kind = @direct AND y.left_seq = c.deleted_seq) OFFSET 0) m"
);

/// How many of the newest events are loaded and cached for a group, and for a direct conversation.
pub const NEWEST_EVENTS: usize = tertulia_wire::limits::RECEIPT_EVENTS;
pub const NEWEST_DIRECT_EVENTS: usize = 4;

#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub struct ConversationKey {
    pub slot: Slot,
    pub id: ConversationId,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct StoredConversation {
    pub id: ConversationId,
    pub kind: WrittenKind,
    pub member_count: u64,
    pub ban_count: usize,
    pub created_by: UserId,
    pub created_at_ms: i64,
    /// Up to [`NEWEST_EVENTS`] or [`NEWEST_DIRECT_EVENTS`], newest first.
    pub newest: Vec<StoredPosition>,
    /// All current members; empty for a large group.
    pub members: Vec<StoredMember>,
    /// Set for a room.
    pub followers: Option<StoredFollowers>,
    pub settings: Open<ConversationSettings>,
    /// The seq at which the conversation was last deleted; zero if it never was.
    pub deleted_seq: Seq,
}

/// An event's position and sender.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct StoredPosition {
    pub seq: Seq,
    pub message_no: MessageNo,
    pub kind: EventKind,
    pub sender: UserId,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct StoredMember {
    pub user: UserId,
    pub role: Role,
    pub joined_seq: Seq,
    pub delivered_seq: Seq,
    pub read_seq: Seq,
    pub read_message_no: MessageNo,
    pub blocks_peer: bool,
    pub past: MemberPast,
}

impl Store {
    /// Loads those of the conversations that exist.
    pub async fn load_conversations(&self, keys: &[ConversationKey]) -> Result<Vec<StoredConversation>, StoreError> {
        let ahead = self.unwritten_marks.of_conversations(keys.iter().map(|key| (key.slot, key.id)));
        let client = self.loader().await?;
        let ids = |keys: &[&ConversationKey]| column_of(keys, |key| conversation_column(key.id));
        let events =
            |key: &ConversationKey| if key.id.is_direct() { NEWEST_DIRECT_EVENTS } else { NEWEST_EVENTS } as i64;
        let (conversations, newest, members) = try_join3(
            self.rows_of_keys(&client, LOAD, keys, |key| key.slot, |keys| vec![ids(keys)]),
            self.rows_of_keys(&client, NEWEST, keys, |key| key.slot, |keys| vec![ids(keys), column_of(keys, events)]),
            self.rows_of_keys(&client, MEMBERS, keys, |key| key.slot, |keys| vec![ids(keys)]),
        )
        .await?;
        let mut found = vec![None; keys.len()];
        for (index, row) in conversations {
            found[index] = Some(conversation(keys[index].id, &row)?);
        }
        for (index, row) in newest {
            if let Some(conversation) = &mut found[index] {
                conversation.newest.push(position(&row, 1)?);
            }
        }
        for (index, row) in members {
            if let Some(conversation) = &mut found[index] {
                let mut member = member(&row, 1)?;
                ahead.apply(conversation.id, &mut member);
                conversation.members.push(member);
            }
        }
        let is_room = |it: &&mut StoredConversation| it.settings.get().is_some_and(ConversationSettings::is_room);
        let (room_keys, rooms): (Vec<_>, Vec<_>) =
            keys.iter().zip(&mut found).filter_map(|(key, it)| Some((*key, it.as_mut().filter(is_room)?))).unzip();
        for (room, mut followers) in rooms.into_iter().zip(self.load_followers(&client, &room_keys).await?) {
            followers.iter_mut().flat_map(|it| &mut it.all).for_each(|it| ahead.apply(room.id, &mut it.row));
            room.followers = followers;
        }
        Ok(found.into_iter().flatten().collect())
    }
}

fn conversation(id: ConversationId, row: &Row) -> Result<StoredConversation, StoreError> {
    let kind = match row.try_get::<_, i16>(1)? {
        DIRECT => {
            let user = |column| -> Result<UserId, StoreError> {
                row.try_get::<_, Option<Uuid>>(column)?
                    .map(user_from)
                    .ok_or(StoreError::Unreadable("conversation.direct"))
            };
            WrittenKind::Direct(DirectPair::new(user(2)?, user(3)?))
        }
        GROUP => WrittenKind::Group { name: row.try_get(4)?, large: row.try_get(5)? },
        _ => return Err(StoreError::Unreadable("conversation.kind")),
    };
    Ok(StoredConversation {
        id,
        kind,
        member_count: counter(row.try_get(6)?),
        ban_count: row.try_get::<_, i32>("ban_count")?.unsigned_abs() as usize,
        created_by: user_from(row.try_get(7)?),
        created_at_ms: row.try_get(8)?,
        settings: open(row, 9)?,
        deleted_seq: Seq::new(counter(row.try_get("deleted_seq")?)),
        newest: Vec::new(),
        members: Vec::new(),
        followers: None,
    })
}

/// Reads the columns from `first` on: seq, message_no, kind, sender_id.
fn position(row: &Row, first: usize) -> Result<StoredPosition, StoreError> {
    Ok(StoredPosition {
        seq: Seq::new(counter(row.try_get(first)?)),
        message_no: MessageNo::new(counter(row.try_get(first + 1)?)),
        kind: event_kind(row.try_get(first + 2)?)?,
        sender: user_from(row.try_get(first + 3)?),
    })
}

/// Reads the columns from `first` on: user_id, role, joined_seq, delivered_seq, read_seq, read_message_no, blocks_peer,
/// first_seq, cleared_seq.
pub(in crate::store) fn member(row: &Row, first: usize) -> Result<StoredMember, StoreError> {
    Ok(StoredMember {
        user: user_from(row.try_get(first)?),
        role: role(row.try_get(first + 1)?)?,
        joined_seq: Seq::new(counter(row.try_get(first + 2)?)),
        delivered_seq: Seq::new(counter(row.try_get(first + 3)?)),
        read_seq: Seq::new(counter(row.try_get(first + 4)?)),
        read_message_no: MessageNo::new(counter(row.try_get(first + 5)?)),
        blocks_peer: row.try_get(first + 6)?,
        past: MemberPast {
            reads_all: row.try_get::<_, Option<i64>>(first + 7)?.is_some(),
            cleared_seq: Seq::new(counter(row.try_get(first + 8)?)),
        },
    })
}

pub(in crate::store) fn role(column: i16) -> Result<Role, StoreError> {
    u8::try_from(column).ok().and_then(|role| Role::try_from(role).ok()).ok_or(StoreError::Unreadable("member.role"))
}

pub(in crate::store) fn event_kind(column: i16) -> Result<EventKind, StoreError> {
    u8::try_from(column).map(EventKind::from).map_err(|_| StoreError::Unreadable("event.kind"))
}
