//! Reads which conversations two users share (ADR 41).

use tertulia_connect::sql;
use tertulia_shard_map::{ConversationId, Epoch, Slot, UserId};
use tertulia_wire::{
    client::ConversationSettings,
    cluster::{Approach, RowFields, StrangersRead},
};
use uuid::Uuid;

use crate::store::{
    Store, StoreError,
    connections::meter::Query,
    conversation::history::{owned, owner},
    conversation::record::open,
    conversation_column, conversation_from,
    ownership::claim::Params,
    slot_column, user_column, user_from,
};

/// How many of a user's newest groups are searched. The same limit applies to direct conversations.
const CANDIDATES_MAX: i64 = 1000;

/// SQL for whether the two users of the keyed conversation `c` have a block in their plain one, whose id is derived as
/// in `DirectPair`. Uses the primary key. A conversation without settings has no key, and is skipped.
macro_rules! pair_blocks {
    () => {
        "(c.kind = @direct AND c.settings IS NOT NULL AND EXISTS (SELECT 1 FROM @readers_ever pb WHERE pb.slot = $1 AND pb.blocks_peer \
            AND pb.conversation_id = encode(set_bit(substring(sha256('tertulia/direct/v1'::bytea || uuid_send(c.direct_lo) \
                || uuid_send(c.direct_hi)) FOR 16), 7, 1), 'hex')::uuid OFFSET 0))"
    };
}

/// SQL for whether `c` is a direct conversation with a block, or one that a merge has closed.
macro_rules! is_blocked {
    () => {
        concat!(
            "(",
            $crate::store::user::direct::pair_blocks!(),
            " OR (c.kind = @direct) IS true AND EXISTS (SELECT 1 FROM @readers_ever b WHERE b.slot = $1 AND b.conversation_id = c.id \
                 AND (b.blocks_peer OR b.left_seq IS NOT NULL)))"
        )
    };
}
pub(in crate::store) use {is_blocked, pair_blocks};

/// Uses the primary key's prefix (slot, user_id).
const CANDIDATES: &str = concat!(
    "SELECT ",
    owner!(),
    ", i.conversation_id, i.peer_id, i.fields FROM (VALUES (1)) one LEFT JOIN ( \
         SELECT x.conversation_id, x.peer_id, CASE WHEN x.peer_id IS NOT NULL THEN x.fields END AS fields, \
                row_number() OVER (PARTITION BY x.peer_id = ANY ($6) ORDER BY x.last_at_ms DESC) AS place \
         FROM inbox x WHERE x.slot = $1 AND x.user_id = $5 AND x.left_seq IS NULL) i ON i.place <= $7 \
     ORDER BY CASE i.peer_id = ANY ($6) WHEN true THEN 1 WHEN false THEN 3 ELSE 2 END, i.place"
);
/// Finds which of the given users share these conversations with the user, by primary keys. Any node may run it while
/// the store has the slot. Conversations without events only record a block, and do not count.
///
/// For a look-up (`$5` is false), any sender of an event counts too, such as a non-member in whose name the back end
/// has written. Where the user is only a follower, or a viewer of the rooms `$6`, only those senders count.
const CO_MEMBERS: &str = sql!(
    "SELECT EXISTS (SELECT 1 FROM slot_fence f WHERE f.slot = $1 AND f.node <> 0), s.settings, s.users \
     FROM (VALUES (1)) one LEFT JOIN ( \
         SELECT (SELECT c.settings FROM conversation c WHERE $5 AND c.slot = $1 AND c.id = own.conversation_id) AS settings, \
                ARRAY(SELECT m.user_id FROM @members_ever m WHERE m.slot = $1 AND m.conversation_id = own.conversation_id \
                      AND m.user_id = ANY ($4) AND (m.left_seq IS NULL OR NOT $5) AND own.is_member \
                      UNION ALL SELECT senders_among($1, own.conversation_id, ARRAY(SELECT u FROM unnest($4) u WHERE NOT $5 \
                          AND NOT (own.is_member AND EXISTS (SELECT FROM @members_ever m WHERE m.slot = $1 \
                                   AND m.conversation_id = own.conversation_id AND m.user_id = u OFFSET 0))))) AS users \
         FROM (SELECT m.conversation_id, NOT @m_is_follower AS is_member FROM @readers m \
               WHERE m.slot = $1 AND m.conversation_id = ANY ($2) AND m.user_id = $3 \
               UNION ALL SELECT room, false FROM unnest($6::uuid[]) room) own \
         WHERE EXISTS (SELECT FROM newest_events($1, own.conversation_id, 1) OFFSET 0)) s ON true"
);

/// A conversation of a user's that others may be in.
#[derive(Debug, Clone, Copy)]
pub struct Candidate {
    pub conversation: ConversationId,
    /// `None` for a group.
    pub peer: Option<UserId>,
    pub has_key: bool,
    /// Whether the row shows that the peer has accepted the conversation.
    pub is_accepted: bool,
}

impl Store {
    /// The user's direct conversations with these peers, then the user's groups, then the other direct conversations; of
    /// each kind the newest first.
    pub async fn candidates(
        &self,
        (slot, epoch): (Slot, Epoch),
        user: UserId,
        peers: &[UserId],
    ) -> Result<Vec<Candidate>, StoreError> {
        let (claim, id) = (self.claim(slot, epoch), user_column(user));
        let peers: Vec<Uuid> = peers.iter().copied().map(user_column).collect();
        let rows =
            self.ask_for(Some(user), Query::Consent, CANDIDATES, &claim.and(&[&id, &peers, &CANDIDATES_MAX])).await?;
        owned(&rows)?;
        let mut candidates = Vec::with_capacity(rows.len());
        for row in &rows {
            let Some(conversation) = row.try_get::<_, Option<Uuid>>(1)?.map(conversation_from) else { break };
            let peer = row.try_get::<_, Option<Uuid>>(2)?.map(user_from);
            let RowFields { has_key, accepted, .. } = open::<RowFields>(row, 3)?.value();
            candidates.push(Candidate { conversation, peer, has_key, is_accepted: has_key || accepted == Some(true) });
        }
        Ok(candidates)
    }

    /// The users in `read.others` whom the user may contact because they share one of these conversations.
    pub async fn co_members(
        &self,
        slot: Slot,
        conversations: &[ConversationId],
        read: &StrangersRead,
    ) -> Result<Vec<UserId>, StoreError> {
        let (slot, user, reaches) = (slot_column(slot), user_column(read.user), read.approach == Approach::Reach);
        let ids: Vec<Uuid> = conversations.iter().copied().map(conversation_column).collect();
        let others: Vec<Uuid> = read.others.iter().copied().map(user_column).collect();
        let rooms: Vec<Uuid> =
            read.rooms.iter().filter(|it| conversations.contains(it)).copied().map(conversation_column).collect();
        let params = Params { slot, all: vec![&slot, &ids, &user, &others, &reaches, &rooms] };
        let rows = self.ask_for(Some(read.user), Query::Consent, CO_MEMBERS, &params).await?;
        owned(&rows)?;
        let mut co_members = Vec::new();
        for row in &rows {
            if !open::<ConversationSettings>(row, 1)?.get().is_some_and(|it| it.closed || it.continued_in.is_some()) {
                co_members.extend(row.try_get::<_, Option<Vec<Uuid>>>(2)?.into_iter().flatten().map(user_from));
            }
        }
        Ok(co_members)
    }
}
