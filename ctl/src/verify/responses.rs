//! Checks a slot's reactions against its log, and the counts that are kept against the rows that they count.

use std::{collections::BTreeSet, pin::pin};

use futures_util::TryStreamExt as _;
use tertulia_shard_map::StoreId;
use tertulia_wire::{BodyError, ReactionBody, ReactionChange, decode_reaction, poll::is_vote};

use super::{
    check::{Check, CheckResults, Violation},
    store::{Snapshot, conversation, number, user},
};

pub const WITHOUT_MESSAGE: &str = "WITH found AS ( \
        SELECT r.conversation_id, r.user_id, r.message_seq, CASE \
            WHEN m.kind IS DISTINCT FROM 1 THEN 'there is no message' \
            WHEN m.deleted_at_ms IS NOT NULL THEN 'the message is deleted' END AS what \
        FROM {reaction} r \
        LEFT JOIN event_s{slot} m ON m.conversation_id = r.conversation_id AND m.seq = r.message_seq) \
     SELECT conversation_id, user_id, format('a reaction to seq %s: %s', message_seq, what) FROM found \
     WHERE what IS NOT NULL AND (conversation_id, message_seq) NOT IN {being emptied}";

pub const KEPT_COUNTS: [(Check, &str); 2] = [(Check::Contents, OF_MESSAGES), (Check::Members, OF_BANS)];

const OF_MESSAGES: &str = "WITH counted AS (SELECT * FROM event_s{slot} WHERE reply_count IS NOT NULL), \
     held AS (SELECT r.* FROM {reaction} r JOIN counted m ON (m.conversation_id, m.seq) = (r.conversation_id, r.message_seq) \
        WHERE m.deleted_at_ms IS NULL AND is_current(r.emoji, r.poll_round, m.poll_round)), \
     sums AS (SELECT conversation_id, seq, array_agg(emoji ORDER BY emoji) AS emojis, array_agg(n ORDER BY emoji) AS counts \
        FROM (SELECT conversation_id, message_seq AS seq, emoji, count(*)::integer AS n FROM held GROUP BY 1, 2, 3) g GROUP BY 1, 2), \
     voters AS (SELECT conversation_id, message_seq AS seq, count(DISTINCT user_id) AS n FROM held WHERE is_vote(emoji) GROUP BY 1, 2), \
     replies AS (SELECT conversation_id, target_seq AS seq, count(*) AS n FROM event_s{slot} \
        WHERE kind = @message AND target_seq IS NOT NULL GROUP BY 1, 2), \
     found AS ( \
        SELECT conversation_id, seq, CASE \
            WHEN m.reply_count <> coalesce(y.n, 0) THEN format('%s replies are counted, and %s are there', m.reply_count, coalesce(y.n, 0)) \
            WHEN m.reaction_emojis IS DISTINCT FROM s.emojis OR m.reaction_counts IS DISTINCT FROM s.counts \
                THEN format('the reactions %L are counted as %L, and %L are there as %L', m.reaction_emojis, m.reaction_counts, s.emojis, s.counts) \
            WHEN m.voter_count IS DISTINCT FROM coalesce(v.n, 0) \
                THEN format('%s voters are counted, and %s are there', m.voter_count, coalesce(v.n, 0)) END AS what \
        FROM counted m LEFT JOIN sums s USING (conversation_id, seq) LEFT JOIN voters v USING (conversation_id, seq) \
        LEFT JOIN replies y USING (conversation_id, seq)) \
     SELECT conversation_id, NULL::uuid, format('message at seq %s: %s', seq, what) FROM found WHERE what IS NOT NULL";

const OF_BANS: &str = "SELECT coalesce(c.id, b.conversation_id), NULL::uuid, \
        format('%s bans are counted, and %s are there', coalesce(c.ban_count, 0), coalesce(b.n, 0)) \
     FROM {conversation} c FULL JOIN (SELECT conversation_id, count(*) AS n FROM ban WHERE slot = {slot} GROUP BY 1) b \
        ON b.conversation_id = c.id \
     WHERE coalesce(c.ban_count, 0) <> coalesce(b.n, 0)";

/// For each user and undeleted message: the reaction events in order, and the stored reactions. Each has a flag for being from
/// before an edit that voided the votes.
const REACTED: &str = "WITH open AS ( \
        SELECT conversation_id, seq, poll_round AS round FROM event_s{slot} WHERE kind = @message AND deleted_at_ms IS NULL), \
     sent AS (SELECT e.conversation_id, e.sender_id AS user_id, e.target_seq AS seq, array_agg(e.body ORDER BY e.seq) AS bodies, \
            array_agg((e.seq < o.round) IS true ORDER BY e.seq) AS earlier \
        FROM event_s{slot} e JOIN open o ON o.conversation_id = e.conversation_id AND o.seq = e.target_seq \
        WHERE e.kind = @reaction AND length(e.body) > 0 GROUP BY 1, 2, 3), \
     held AS (SELECT r.conversation_id, r.user_id, r.message_seq AS seq, array_agg(r.emoji) AS emojis, \
            array_agg(poll_round IS DISTINCT FROM o.round) AS earlier \
        FROM {reaction} r JOIN open o ON o.conversation_id = r.conversation_id AND o.seq = r.message_seq GROUP BY 1, 2, 3) \
     SELECT conversation_id, user_id, seq, coalesce(sent.bodies, '{}'), coalesce(sent.earlier, '{}'), \
        coalesce(held.emojis, '{}'), coalesce(held.earlier, '{}') \
     FROM sent FULL JOIN held USING (conversation_id, user_id, seq)";

/// Checks that the stored reactions match a replay of the reaction events.
pub async fn replay(snapshot: &Snapshot<'_>, store: StoreId, findings: &mut CheckResults) -> anyhow::Result<()> {
    let mut rows = pin!(snapshot.rows(REACTED).await?);
    while let Some(row) = rows.try_next().await? {
        let sent = row.try_get::<_, Vec<&[u8]>>(3)?.into_iter().zip(row.try_get::<_, Vec<bool>>(4)?);
        let held = row.try_get::<_, Vec<String>>(5)?.into_iter().zip(row.try_get::<_, Vec<bool>>(6)?);
        let held = held.filter(|(emoji, is_earlier)| !(*is_earlier && is_vote(emoji))).map(|it| it.0).collect();
        let what = match sent_reactions(sent) {
            Ok(sent) if sent == held => continue,
            Ok(sent) => format!("the reactions are {held:?}, the log says {sent:?}"),
            Err(error) => format!("a reaction cannot be read: {error}"),
        };
        findings.add(Violation {
            check: Check::Contents,
            store,
            slot: snapshot.slot,
            conversation: Some(conversation(&row, 0)?),
            user: Some(user(&row, 1)?),
            what: format!("message at seq {}: {what}", number(&row, 2)?),
        });
    }
    Ok(())
}

/// Replays one user's reaction events on one message, and returns the remaining emoji.
fn sent_reactions<'a>(events: impl IntoIterator<Item = (&'a [u8], bool)>) -> Result<BTreeSet<String>, BodyError> {
    let mut left = BTreeSet::new();
    for (body, is_earlier) in events {
        let ReactionBody { emoji, change } = decode_reaction(body)?;
        match change {
            _ if is_earlier && is_vote(&emoji) => {}
            ReactionChange::Add => drop(left.insert(emoji)),
            ReactionChange::Remove => drop(left.remove(&emoji)),
        }
    }
    Ok(left)
}

#[cfg(test)]
mod tests {
    use ReactionChange::{Add, Remove};
    use tertulia_wire::encode_reaction;

    use super::*;

    #[test]
    fn replaying_reaction_events_yields_the_current_reactions() {
        let events = [("a", Add, true), ("b", Add, true), ("1.", Add, true), ("a", Remove, false), ("2.", Add, false)];
        let events = events.map(|(emoji, change, is_earlier)| {
            (encode_reaction(&ReactionBody { emoji: emoji.to_owned(), change }), is_earlier)
        });
        let left = sent_reactions(events.iter().map(|(body, is_earlier)| (&body[..], *is_earlier))).unwrap();
        assert_eq!(left, ["2.".to_owned(), "b".to_owned()].into());
        assert_eq!(sent_reactions([]).unwrap(), BTreeSet::new());
        assert!(sent_reactions([(&b"nonsense"[..], false)]).is_err());
    }
}
