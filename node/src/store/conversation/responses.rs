//! Reads a message's reactions and replies with the message. They come from its counts, and are counted only if it has none.

use tertulia_shard_map::{ConversationId, Epoch, Seq, Slot, UserId};
use tertulia_wire::{EventRecord, ReactionCount, client::Replies, cluster::Vote, poll::PollState};
use tokio_postgres::Row;

use crate::store::{
    Store, StoreError, column,
    connections::meter::Query,
    conversation::history::{owned, owner},
    conversation::record::{RECORD_COLUMNS, record},
    conversation_column, counter, event_from, user_column, user_from,
};

/// Joins `counted`, which has the reactions of a message `e` that has no counts. By primary key.
macro_rules! counted {
    ($conversation:literal) => {
        concat!(
            " LEFT JOIN LATERAL (SELECT array_agg(g.emoji ORDER BY g.emoji) AS emojis, array_agg(g.n ORDER BY g.emoji) AS counts \
                  FROM (SELECT r.emoji, count(*)::integer AS n FROM reaction r WHERE e.reply_count IS NULL AND e.kind = @message \
                        AND e.deleted_at_ms IS NULL AND r.slot = $1 AND r.message_seq = e.seq AND r.conversation_id = ",
            $conversation,
            " GROUP BY r.emoji) g) counted ON true "
        )
    };
}

/// The columns of [`StoredReactions`], from `e` and [`counted!`]. The user's own reactions are read by primary key.
macro_rules! reaction_columns {
    ($conversation:literal, $user:literal) => {
        concat!(
            "coalesce(e.reaction_emojis, counted.emojis), coalesce(e.reaction_counts, counted.counts), \
             CASE WHEN coalesce(e.reaction_emojis, counted.emojis) IS NOT NULL THEN ARRAY( \
                 SELECT r.emoji FROM reaction r WHERE r.slot = $1 AND r.message_seq = e.seq AND r.conversation_id = ",
            $conversation,
            " AND r.user_id = ",
            $user,
            " AND is_current(r.emoji, r.poll_round, e.poll_round)) END, e.poll_closed, e.voter_count, e.poll_round IS NOT NULL"
        )
    };
}
pub(in crate::store) const REACTION_COLUMNS: usize = 6;

/// The columns that [`shown`] reads after the record's, for the reader `$6`.
macro_rules! response_columns {
    ($conversation:literal) => {
        concat!(
            ", ",
            $crate::store::conversation::responses::reaction_columns!($conversation, "$6"),
            ", e.replies, e.reply_id, e.reply_seq, e.reply_by, e.reply_at"
        )
    };
}

/// Joins the events of the query `$page` as `e`, with all that [`response_columns!`] needs. Replies are looked up once for the
/// whole page, and only if the aggregate `$may_have_replies` holds for its events `p`.
macro_rules! page {
    ($conversation:literal, $may_have_replies:expr, $($page:expr),+) => {
        concat!(
            " LEFT JOIN LATERAL (WITH page AS MATERIALIZED (",
            $($page,)+
            "), replied AS MATERIALIZED (SELECT r.* FROM ( \
                 SELECT array_agg(p.seq) FILTER (WHERE p.kind = @message AND p.reply_count IS DISTINCT FROM 0) AS seqs, \
                        array_agg(p.reply_count) FILTER (WHERE p.kind = @message AND p.reply_count IS DISTINCT FROM 0) AS counts \
                 FROM page p HAVING ",
            $may_have_replies,
            ") unknown, newest_replies($1, ",
            $conversation,
            ", unknown.seqs, unknown.counts) r) \
             SELECT * FROM page LEFT JOIN replied ON replied.thread_seq = page.seq) e ON true",
            $crate::store::conversation::responses::counted!($conversation)
        )
    };
}
pub(in crate::store) use {counted, page, reaction_columns, response_columns};

/// The votes of the users `$7` in the polls `$6`, by primary keys.
const VOTES: &str = concat!(
    "SELECT ",
    owner!(),
    ", vote.* FROM (VALUES (1)) one LEFT JOIN ( \
         SELECT e.id, r.user_id, r.emoji FROM unnest($6::bigint[]) AS poll (seq) \
         CROSS JOIN LATERAL (SELECT * FROM event_at($1, $5, poll.seq) x WHERE x.deleted_at_ms IS NULL LIMIT 1) e \
         CROSS JOIN unnest($7::uuid[]) AS viewer (id) \
         CROSS JOIN LATERAL (SELECT * FROM reaction x WHERE x.slot = $1 AND x.conversation_id = $5 AND x.message_seq = e.seq \
                             AND x.user_id = viewer.id OFFSET 0) r \
         WHERE is_vote(r.emoji) AND r.poll_round IS NOT DISTINCT FROM e.poll_round) vote ON true"
);

/// A message's reactions, as one user sees them.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct StoredReactions {
    /// In order of the emoji.
    pub counts: Vec<ReactionCount>,
    /// Set if the counts are a poll's result.
    pub poll: Option<PollState>,
    /// Whether an edit has voided votes.
    pub was_reset: bool,
}

impl StoredReactions {
    /// Reads [`reaction_columns!`] from column `first` on.
    pub(in crate::store) fn of(row: &Row, first: usize) -> Result<Self, StoreError> {
        let texts = |index| row.try_get::<_, Option<Vec<String>>>(first + index).map(Option::unwrap_or_default);
        let (emojis, own) = (texts(0)?, texts(2)?);
        let numbers = row.try_get::<_, Option<Vec<i32>>>(first + 1)?.unwrap_or_default();
        let count = |(emoji, count): (String, i32)| ReactionCount {
            mine: own.contains(&emoji),
            emoji,
            count: count.unsigned_abs(),
        };
        let voters = row.try_get::<_, Option<i32>>(first + 4)?.unwrap_or_default().unsigned_abs();
        let was_reset = row.try_get(first + 5)?;
        let poll = row.try_get::<_, Option<bool>>(first + 3)?.map(|closed| PollState::new(voters, closed, was_reset));
        Ok(Self { counts: emojis.into_iter().zip(numbers).map(count).collect(), poll, was_reset })
    }
}

/// Reads a record from column `first` on, and behind it [`response_columns!`].
pub(in crate::store) fn shown(row: &Row, first: usize) -> Result<EventRecord, StoreError> {
    let mut record = record(row, first)?;
    let StoredReactions { counts, poll, .. } = StoredReactions::of(row, first + RECORD_COLUMNS)?;
    let replies = replies(row, first + RECORD_COLUMNS + REACTION_COLUMNS)?;
    if !counts.is_empty() || replies.is_some() || poll.is_some() {
        let since = record.since.get_or_insert_default();
        (since.reactions, since.replies, since.poll) = (counts, replies, poll);
    }
    Ok(record)
}

fn replies(row: &Row, first: usize) -> Result<Option<Replies>, StoreError> {
    let Some(count) = row.try_get(first)? else { return Ok(None) };
    Ok(Some(Replies {
        count: counter(count),
        last_id: event_from(row.try_get(first + 1)?),
        last_seq: Seq::new(counter(row.try_get(first + 2)?)),
        last_sender_id: user_from(row.try_get(first + 3)?),
        last_at_ms: row.try_get(first + 4)?,
    }))
}

impl Store {
    /// The votes that these users have in these polls.
    pub async fn votes(
        &self,
        (slot, epoch): (Slot, Epoch),
        conversation: ConversationId,
        polls: &[Seq],
        users: &[UserId],
    ) -> Result<Vec<Vote>, StoreError> {
        let conversation = conversation_column(conversation);
        let polls = Vec::from_iter(polls.iter().map(|seq| column(seq.get())));
        let users = Vec::from_iter(users.iter().copied().map(user_column));
        let rows =
            self.ask(Query::Lists, VOTES, &self.claim(slot, epoch).and(&[&conversation, &polls, &users])).await?;
        owned(&rows)?;
        let mut votes = Vec::new();
        for row in &rows {
            if let Some(poll) = row.try_get::<_, Option<_>>(1)? {
                votes.push(Vote { poll: event_from(poll), user: user_from(row.try_get(2)?), emoji: row.try_get(3)? });
            }
        }
        Ok(votes)
    }
}
