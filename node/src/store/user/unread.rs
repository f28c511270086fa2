//! Finds the members for whom a message starts a run of unread messages, for the webhook `message.unread` (ADR 45).

use tertulia_connect::sql;
use tertulia_shard_map::{Epoch, EventId, Slot, UserId};
use tertulia_wire::EventKind;
use uuid::Uuid;

use crate::store::{
    Store, StoreError, column,
    connections::planned::planned,
    conversation_column, counter,
    cursors::{PageReach, WebhookItem, WebhookPage, WebhookSubject, item},
    entry::{made_ms, mentions},
    event_from, slot_column, user_column, user_from,
};

/// A gap of this much time, or this many events, starts a new run of unread messages.
const RUN_GAP_MS: i64 = 24 * 3_600_000;
const RUN_GAP_EVENTS: i64 = 1_000;

/// Whether the message `x` begins a run for the member `m`. It goes back to the nearest event that decides: an unread message, whose
/// run this one continues, or the member's own event, which marks all before it as read. `$counts` is a further condition for that
/// message `p`. An imported event's `temp_id` starts with U+0001.
macro_rules! begins_run {
    ($counts:literal) => {
        concat!(
            " m.slot = $1 AND m.conversation_id = x.conversation_id AND m.user_id <> x.sender_id \
             AND m.user_id <> '00000000-0000-0000-0000-000000000000' \
             AND m.joined_seq <= x.seq AND greatest(m.read_seq, m.skipped_seq) < x.seq \
             AND (SELECT p.sender_id <> m.user_id AND p.created_at_ms > x.created_at_ms - $5 FROM event p \
                  WHERE p.slot = $1 AND p.conversation_id = x.conversation_id AND p.seq < x.seq \
                    AND p.seq >= greatest(m.read_seq + 1, m.skipped_seq + 1, m.joined_seq, x.seq - $6) \
                    AND CASE WHEN p.sender_id = m.user_id THEN NOT p.on_behalf AND NOT p.keeps_unread \
                             ELSE p.kind = @message AND NOT p.silent AND p.body <> '' AND ascii(p.temp_id) <> 1 AND ",
            $counts,
            " END ORDER BY p.seq DESC LIMIT 1) IS NOT TRUE"
        )
    };
}

/// Reads by the partition's indexes on (id) and (conversation_id, seq), and by primary keys. Of a large group's message it returns the
/// body in place of the members.
const PAGE: &str = sql!(concat!(
    "SELECT x.id, x.conversation_id, x.seq, x.created_at_ms, x.created_at_ms > $4 AND ascii(x.temp_id) <> 1, \
       CASE WHEN NOT due.large THEN ARRAY(SELECT m.user_id FROM @readers m WHERE",
    begins_run!("true"),
    ") END, CASE WHEN due.large THEN x.body END \
     FROM event x LEFT JOIN LATERAL (SELECT c.large FROM conversation c WHERE c.slot = $1 AND c.id = x.conversation_id \
         AND x.created_at_ms <= $4 AND x.kind = @message AND NOT x.silent AND x.body <> '' AND ascii(x.temp_id) <> 1 LIMIT 1) due ON true \
     WHERE x.slot = $1 AND x.id > $2 ORDER BY x.id LIMIT $3"
));
/// Those of these mentions in large groups that begin a run of mentions. Uses the same indexes.
const MENTIONS: &str = sql!(concat!(
    "SELECT want.ord FROM unnest($2::uuid[], $3::bigint[], $4::uuid[]) WITH ORDINALITY AS want (conversation, seq, user_id, ord) \
     WHERE EXISTS (SELECT FROM event x, @readers m WHERE x.slot = $1 AND x.conversation_id = want.conversation AND x.seq = want.seq \
         AND m.user_id = want.user_id AND",
    begins_run!("position(uuid_send(m.user_id) IN p.body) > 0"),
    " OFFSET 0)"
));

impl Store {
    /// Looks at up to `limit` events after `after`, and stops before the first that is newer than `until_ms`. The
    /// results are candidates: each user's mailbox is checked before a webhook is sent.
    pub async fn unread_page(
        &self,
        owned: (Slot, Epoch),
        after: EventId,
        limit: u32,
        until_ms: i64,
    ) -> Result<WebhookPage, StoreError> {
        // Stop before the oldest watermark that is only in the journal, because the query reads the `member` table.
        let until_ms = self.unwritten_marks.oldest(owned.0).map(made_ms).unwrap_or(i64::MAX).min(until_ms);
        let (mut page, rows) =
            self.webhook_rows(PAGE, owned, after, limit, &[&until_ms, &RUN_GAP_MS, &RUN_GAP_EVENTS]).await?;
        let (mut read_to, mut mentioned) = (after, Vec::new());
        for row in &rows {
            let is_too_new: bool = row.try_get(4)?;
            if is_too_new {
                (page.read_to, page.reach) = (read_to, PageReach::Before { created_at_ms: row.try_get(3)? });
                break;
            }
            read_to = event_from(row.try_get(0)?);
            for user in row.try_get::<_, Option<Vec<Uuid>>>(5)?.unwrap_or_default() {
                page.items.push(item(row, WebhookSubject::UnreadBy(user_from(user)))?);
            }
            if let Some(body) = row.try_get(6)? {
                for user in mentions(EventKind::Message, body).users {
                    mentioned.push((user, item(row, WebhookSubject::UnreadBy(user))?));
                }
            }
        }
        if !mentioned.is_empty() {
            page.items.extend(self.beginning_runs(owned.0, &mentioned).await?);
            page.items.sort_by_key(|item| item.event);
        }
        Ok(page)
    }

    async fn beginning_runs(
        &self,
        slot: Slot,
        mentioned: &[(UserId, WebhookItem)],
    ) -> Result<Vec<WebhookItem>, StoreError> {
        let (client, slot) = (self.loader().await?, slot_column(slot));
        let conversations = Vec::from_iter(mentioned.iter().map(|(_, it)| conversation_column(it.conversation)));
        let seqs = Vec::from_iter(mentioned.iter().map(|(_, it)| column(it.seq.get())));
        let users = Vec::from_iter(mentioned.iter().map(|(user, _)| user_column(*user)));
        let statement = planned(&client, MENTIONS, slot).await?;
        let rows =
            client.query(&statement, &[&slot, &conversations, &seqs, &users, &RUN_GAP_MS, &RUN_GAP_EVENTS]).await?;
        rows.iter().map(|row| Ok(mentioned[counter(row.try_get(0)?) as usize - 1].1)).collect()
    }
}
