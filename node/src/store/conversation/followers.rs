//! Reads a room's followers, who are the rows of `member` with `follows_until_ms`.

use std::collections::HashMap;
use tertulia_connect::sql;

use deadpool_postgres::Object;
use tertulia_shard_map::{ConversationId, Epoch, EventId, Slot, UserId};
use tertulia_wire::cluster::{Following, call::rooms::Followers};
use uuid::Uuid;

use crate::store::{
    ConversationKey, Store, StoreError, StoredMember,
    connections::look_up::column_of,
    connections::meter::Query,
    connections::planned::planned,
    conversation::conversations::member,
    conversation::history::{owned, owner},
    conversation::overview::head,
    conversation_column, conversation_from, event_from, user_column, user_from,
};

/// Each room's newest event, and its followers by primary key.
const LOAD: &str = sql!(
    "SELECT want.ord, e.id, e.created_at_ms, m.follows_until_ms, m.user_id, m.role, m.joined_seq, m.delivered_seq, m.read_seq, \
            m.read_message_no, m.blocks_peer, m.first_seq, m.cleared_seq \
     FROM unnest($2::uuid[]) WITH ORDINALITY AS want (id, ord) \
     CROSS JOIN LATERAL newest_events($1, want.id, 1) e \
     LEFT JOIN LATERAL (SELECT * FROM @followers y WHERE y.slot = $1 AND y.conversation_id = want.id OFFSET 0) m ON true"
);

/// The event at which each of these users started or stopped following, or the next that retention has left. Uses primary keys.
const FOLLOWINGS: &str = sql!(
    "SELECT c.id, m.user_id, m.left_seq IS NOT NULL, c.name, e.seq, e.id, e.created_at_ms, e.message_no, c.settings \
     FROM unnest($2::uuid[], $3::uuid[]) AS want (id, user_id) \
     JOIN @followers_ever m ON m.slot = $1 AND m.conversation_id = want.id AND m.user_id = want.user_id \
     JOIN conversation c ON c.slot = $1 AND c.id = want.id AND c.deleted_seq = 0 \
     CROSS JOIN LATERAL (SELECT * FROM event x WHERE x.slot = $1 AND x.conversation_id = want.id \
                         AND x.seq >= coalesce(m.left_seq, m.joined_seq) ORDER BY x.seq LIMIT 1) e"
);

/// Uses the primary key.
const PAGE: &str = sql!(concat!(
    "SELECT ",
    owner!(),
    ", ARRAY(SELECT m.user_id FROM @followers_ever m WHERE m.slot = $1 AND m.conversation_id = $5 AND m.user_id > $6 \
             AND @m_may_read ORDER BY m.user_id LIMIT $7)"
));

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct StoredFollowers {
    pub last_event_id: EventId,
    pub last_at_ms: i64,
    pub all: Vec<StoredFollower>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct StoredFollower {
    pub row: StoredMember,
    pub until_ms: i64,
}

impl Store {
    /// The followers of each key's room, in the order of the keys.
    pub(in crate::store) async fn load_followers(
        &self,
        client: &Object,
        keys: &[ConversationKey],
    ) -> Result<Vec<Option<StoredFollowers>>, StoreError> {
        let mut found = vec![None; keys.len()];
        if keys.is_empty() {
            return Ok(found);
        }
        let ids = |keys: &[&ConversationKey]| vec![column_of(keys, |key| conversation_column(key.id))];
        for (index, row) in self.rows_of_keys(client, LOAD, keys, |key| key.slot, ids).await? {
            let (last_event_id, last_at_ms) = (event_from(row.try_get(1)?), row.try_get(2)?);
            let room = found[index].get_or_insert(StoredFollowers { last_event_id, last_at_ms, all: Vec::new() });
            if let Some(until_ms) = row.try_get(3)? {
                room.all.push(StoredFollower { row: member(&row, 4)?, until_ms });
            }
        }
        Ok(found)
    }

    /// Whether each user still follows the room, and the event at which that last changed. Omits users who have become
    /// members, and deleted rooms.
    pub(in crate::store) async fn followings(
        &self,
        client: &Object,
        slot: i32,
        of: &[(ConversationId, UserId)],
    ) -> Result<HashMap<(ConversationId, UserId), Following>, StoreError> {
        let mut found = HashMap::new();
        if of.is_empty() {
            return Ok(found);
        }
        let (rooms, users): (Vec<_>, Vec<_>) =
            of.iter().map(|&(room, user)| (conversation_column(room), user_column(user))).unzip();
        let statement = planned(client, FOLLOWINGS, slot).await?;
        for row in client.query(&statement, &[&slot, &rooms, &users]).await? {
            let key = (conversation_from(row.try_get(0)?), user_from(row.try_get(1)?));
            found.insert(key, Following { has_ended: row.try_get(2)?, head: head(&row, 3)? });
        }
        Ok(found)
    }

    pub async fn followers(&self, (slot, epoch): (Slot, Epoch), read: &Followers) -> Result<Vec<UserId>, StoreError> {
        let (room, after, limit) =
            (conversation_column(read.room), read.after.map_or(Uuid::nil(), user_column), i64::from(read.limit));
        let rows = self.ask(Query::Members, PAGE, &self.claim(slot, epoch).and(&[&room, &after, &limit])).await?;
        Ok(owned(&rows)?.try_get::<_, Vec<Uuid>>(1)?.into_iter().map(user_from).collect())
    }
}
