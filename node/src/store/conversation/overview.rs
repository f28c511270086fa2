//! Reads a conversation's details, members and newest event. As in [`history`](crate::store::conversation::history), each statement checks slot
//! ownership and the reader's access.

use tertulia_connect::sql;
use tertulia_shard_map::{ConversationId, DirectPair, Epoch, MessageNo, Seq, Slot, UserId};
use tertulia_wire::{
    Open, Role,
    client::ConversationSettings,
    cluster::{
        ConversationRead, ConversationRecord, ConversationView, Head, MemberRecord, MembersPage, MembersRead, Reader,
    },
};
use tokio_postgres::Row;
use uuid::Uuid;

use crate::store::{
    DIRECT, Store, StoreError, column,
    connections::meter::Query,
    conversation::conversations::role,
    conversation::details::has_expired,
    conversation::history::{owned, owner, size},
    conversation::record::open,
    conversation::tails::Tail,
    conversation_column, counter, event_from,
    user::direct::is_blocked,
    user_column, user_from,
};

/// Uses primary keys.
pub(in crate::store) const CONVERSATION: &str = sql!(concat!(
    "SELECT ",
    owner!(),
    ", c.kind, c.direct_lo, c.direct_hi, c.name, c.large, c.members, c.created_by, c.created_at_ms, m.role, \
       nullif((SELECT x.seq FROM newest_events($1, $5, 1) x), c.deleted_seq), \
       ",
    is_blocked!(),
    ", c.settings, @m_is_follower AND m.left_seq IS NULL \
     FROM (VALUES (1)) one \
     LEFT JOIN @readers_ever m ON m.slot = $1 AND m.conversation_id = $5 AND m.user_id = $6 \
         AND (@m_may_read OR $7 = @as_mailbox) \
     LEFT JOIN conversation c ON c.slot = $1 AND c.id = $5 AND ($7 >= @as_app OR m.user_id IS NOT NULL)"
));

/// Uses primary keys. A follower finds only themselves, and nobody else finds them.
const MEMBERS: &str = sql!(concat!(
    "SELECT head.owner, head.may, head.hidden, m.user_id, m.role, m.joined_seq, m.delivered_seq, m.read_seq \
     FROM (SELECT ",
    owner!(),
    " AS owner, @m_is_follower AS follows, ($7 = @as_app OR m.user_id IS NOT NULL) \
            AND EXISTS (SELECT FROM newest_events($1, $5, 1)) AS may, \
            $7 < @as_app AND EXISTS (SELECT 1 FROM conversation c WHERE c.slot = $1 AND c.id = $5 AND (c.large OR ",
    is_blocked!(),
    ")) AS hidden \
           FROM (VALUES (1)) one LEFT JOIN @readers m ON m.slot = $1 AND m.conversation_id = $5 AND m.user_id = $6) head \
     LEFT JOIN LATERAL ((SELECT * FROM @members x WHERE x.slot = $1 AND x.conversation_id = $5 AND x.user_id > $8 AND NOT head.follows \
                        ORDER BY x.user_id LIMIT $9) \
         UNION ALL SELECT * FROM @readers_ever x WHERE head.follows AND x.slot = $1 AND x.conversation_id = $5 AND x.user_id = $6 AND $6 > $8) m ON head.may"
));

/// Uses the primary key.
const HEADS: &str = sql!(concat!(
    "SELECT want.ord, c.name, e.seq, e.id, e.created_at_ms, e.message_no, c.settings \
     FROM unnest($5::uuid[]) WITH ORDINALITY AS want (id, ord) \
     JOIN conversation c ON c.slot = $1 AND c.id = want.id AND c.kind = @group \
     CROSS JOIN newest_events($1, want.id, 1) e \
     WHERE ",
    owner!()
));

/// Those of the messages `$6` that have not expired, by the partition's index on (conversation_id, seq).
const UNEXPIRED: &str = concat!(
    "SELECT ",
    owner!(),
    ", ARRAY(SELECT e.seq FROM event e WHERE e.slot = $1 AND e.conversation_id = $5 AND e.seq = ANY ($6) AND NOT ",
    has_expired!(),
    ")"
);

impl Store {
    /// The conversation as the reader sees it. `None` if the reader may not, it is deleted, or nothing was ever written
    /// in it.
    pub async fn conversation(
        &self,
        slot: Slot,
        epoch: Epoch,
        read: &ConversationRead,
    ) -> Result<Option<ConversationRecord>, StoreError> {
        let key = self.reader_key((slot, epoch), read.conversation, read.reader);
        let rows = self.ask_one((Query::Conversation, CONVERSATION), key).await?;
        let row = owned(&rows)?;
        let (Some(kind), Some(last_seq)) = (row.try_get::<_, Option<i16>>(1)?, row.try_get::<_, Option<i64>>(10)?)
        else {
            return Ok(None);
        };
        let user = |column| -> Result<UserId, StoreError> {
            row.try_get::<_, Option<Uuid>>(column)?.map(user_from).ok_or(StoreError::Unreadable("conversation.direct"))
        };
        let view = if kind == DIRECT {
            ConversationView::Direct { pair: DirectPair::new(user(2)?, user(3)?), blocked: row.try_get(11)? }
        } else {
            ConversationView::Group { name: row.try_get(4)?, size: size(row.try_get(5)?) }
        };
        let outsider = if read.reader == Reader::App { Role::Owner } else { Role::Member };
        Ok(Some(ConversationRecord {
            view,
            members: counter(row.try_get(6)?),
            created_by: user(7)?,
            created_at_ms: row.try_get(8)?,
            role: row.try_get::<_, Option<i16>>(9)?.map_or(Ok(outsider), role)?,
            last_seq: Seq::new(counter(last_seq)),
            settings: self.without_expired_pins((slot, epoch), read.conversation, open(row, 12)?).await?,
            is_follower: row.try_get(13)?,
        }))
    }

    /// A group's name, and the settings. `None` as for [`conversation`](Self::conversation).
    pub async fn heading(
        &self,
        (slot, epoch): (Slot, Epoch),
        read: &ConversationRead,
    ) -> Result<Option<(Option<String>, Open<ConversationSettings>)>, StoreError> {
        let of_tail = |tail: &Tail| Some((tail.audience.name.clone(), tail.audience.settings.clone()));
        if let Some(found) = self.read_tail((slot, epoch), (read.conversation, read.reader), of_tail).await? {
            return Ok(Some(found));
        }
        Ok(self.conversation(slot, epoch, read).await?.map(|found| match found.view {
            ConversationView::Group { name, .. } => (Some(name), found.settings),
            ConversationView::Direct { .. } => (None, found.settings),
        }))
    }

    /// A page of the present members. `None` as for [`conversation`](Self::conversation).
    pub async fn members(
        &self,
        slot: Slot,
        epoch: Epoch,
        read: &MembersRead,
    ) -> Result<Option<MembersPage>, StoreError> {
        let after = read.after.map_or(Uuid::nil(), user_column);
        let limit = i64::from(read.limit) + 1;
        let query = (Query::Members, MEMBERS);
        let ahead = self.unwritten_marks.of_conversations([(slot, read.conversation)]);
        let rows = self.read_as(query, (slot, epoch), read.conversation, read.reader, &[&after, &limit]).await?;
        let head = owned(&rows)?;
        if !head.try_get::<_, bool>(1)? {
            return Ok(None);
        }
        let hidden: bool = head.try_get(2)?;
        let own = read.reader.user();
        let mut members = Vec::with_capacity(rows.len());
        for row in &rows {
            let Some(user) = row.try_get::<_, Option<Uuid>>(3)?.map(user_from) else { break };
            let ahead = ahead.get(read.conversation, user);
            let mark = |index, ahead: Option<Seq>| -> Result<Seq, StoreError> {
                let seq = Seq::new(counter(row.try_get(index)?)).max(ahead.unwrap_or(Seq::ZERO));
                Ok(if hidden && own != Some(user) { Seq::ZERO } else { seq })
            };
            members.push(MemberRecord {
                user,
                role: role(row.try_get(4)?)?,
                joined_seq: Seq::new(counter(row.try_get(5)?)),
                delivered_seq: mark(6, ahead.map(|it| it.delivered_seq))?,
                read_seq: mark(7, ahead.map(|it| it.read_seq))?,
            });
        }
        let has_more = members.len() > read.limit as usize;
        members.truncate(read.limit as usize);
        Ok(Some(MembersPage { members, has_more }))
    }

    /// The heads of groups in one slot, in order. `None` if there is no such group, or another node owns the slot.
    pub async fn heads(
        &self,
        slot: Slot,
        epoch: Epoch,
        conversations: &[ConversationId],
    ) -> Result<Vec<Option<Head>>, StoreError> {
        let ids: Vec<Uuid> = conversations.iter().copied().map(conversation_column).collect();
        let rows = self.ask(Query::Heads, HEADS, &self.claim(slot, epoch).and(&[&ids])).await?;
        let mut heads = vec![None; conversations.len()];
        for row in &rows {
            let index = usize::try_from(row.try_get::<_, i64>(0)? - 1).unwrap_or(usize::MAX);
            *heads.get_mut(index).ok_or(StoreError::Unreadable("ordinality"))? = Some(head(row, 1)?);
        }
        Ok(heads)
    }

    /// Removes the pins of expired messages. Expiry causes no event, so the stored settings still have them.
    async fn without_expired_pins(
        &self,
        (slot, epoch): (Slot, Epoch),
        conversation: ConversationId,
        mut settings: Open<ConversationSettings>,
    ) -> Result<Open<ConversationSettings>, StoreError> {
        let pinned: Vec<i64> =
            settings.get().iter().flat_map(|it| &it.pinned).map(|pin| column(pin.message_seq.get())).collect();
        if !pinned.is_empty() {
            let (claim, conversation) = (self.claim(slot, epoch), conversation_column(conversation));
            let rows = self.ask(Query::Conversation, UNEXPIRED, &claim.and(&[&conversation, &pinned])).await?;
            let unexpired: Vec<i64> = owned(&rows)?.try_get(1)?;
            settings.change(|it| it.pinned.retain(|pin| unexpired.contains(&column(pin.message_seq.get()))));
        }
        Ok(settings)
    }
}

/// Reads the columns from `first` on: name, seq, id, created_at_ms, message_no, settings.
pub(in crate::store) fn head(row: &Row, first: usize) -> Result<Head, StoreError> {
    Ok(Head {
        name: row.try_get(first)?,
        last_seq: Seq::new(counter(row.try_get(first + 1)?)),
        last_event_id: event_from(row.try_get(first + 2)?),
        last_at_ms: row.try_get(first + 3)?,
        last_message_no: MessageNo::new(counter(row.try_get(first + 4)?)),
        settings_seq: open::<ConversationSettings>(row, first + 5)?.get().map(|settings| settings.seq),
    })
}
