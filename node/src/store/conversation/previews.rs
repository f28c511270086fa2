//! Reads the last message of conversations, and counts their unread messages that still exist (ADR 43).

use std::collections::BTreeMap;

use tertulia_connect::sql;
use tertulia_shard_map::{Epoch, Slot, UserId};
use tertulia_wire::{
    Open,
    client::ConversationSettings,
    cluster::{PreviewFields, PreviewRecord, UnreadSpan},
    decode_message,
};
use tokio_postgres::Row;
use uuid::Uuid;

use crate::store::{
    Store, StoreError, column,
    connections::look_up::{Column, column_of},
    connections::meter::Query,
    conversation::history::{first_seq, owned, owner, view},
    conversation::record::{open, record_columns},
    conversation::responses::{response_columns, responses, shown},
    conversation_column, counter, user_column,
};

/// How many of a conversation's newest events are looked at. Older unread messages are counted by `message_no`.
const EVENTS_MAX: i64 = 1000;
const MENTIONERS_MAX: usize = 32;

/// The unread messages among the newest events.
macro_rules! unread {
    () => {
        "FROM event x WHERE x.slot = $1 AND x.conversation_id = want.id AND x.seq > greatest(span.read, span.edge) \
           AND x.seq <= span.last AND x.kind = @message AND NOT x.silent AND x.deleted_at_ms IS NULL AND x.sender_id <> $6"
    };
}

/// One row for each conversation, in order. By primary keys, and the partition's index on (conversation_id, seq). `$11`
/// selects full previews rather than only counts.
///
/// A body may mention the reader if it has the bytes of the id, or of `mentions_all`. Text can have those too, so the
/// first 32 KiB of such bodies are returned for decoding, each after its sender's id.
pub(in crate::store) const PREVIEWS: &str = sql!(concat!(
    "SELECT head.owner, \
       (SELECT count(*) ",
    unread!(),
    ") + coalesce((SELECT z.message_no - a.message_no + (a.kind = @message AND NOT a.silent)::integer FROM event a, event z \
                   WHERE span.read < span.edge AND a.slot = $1 AND a.conversation_id = want.id AND a.seq = span.read + 1 \
                     AND z.slot = $1 AND z.conversation_id = want.id AND z.seq = span.edge), 0), \
       ARRAY(SELECT uuid_send(x.sender_id) || CASE WHEN sum(octet_length(x.body)) OVER (ORDER BY x.seq) <= 32768 THEN x.body ELSE '' END ",
    unread!(),
    " AND $11 AND (position(uuid_send($6) IN x.body) > 0 OR position('\\xa16cc3'::bytea IN x.body) > 0)), \
       (SELECT c.settings FROM conversation c WHERE c.slot = $1 AND c.id = want.id AND $11 AND span.last IS NOT NULL), ",
    record_columns!(of_message),
    response_columns!("want.id"),
    " FROM unnest($5::uuid[], $8::bigint[], $9::bigint[]) WITH ORDINALITY AS want (id, read, last, ord) \
     CROSS JOIN LATERAL ",
    view!("want.id"),
    "LEFT JOIN LATERAL (SELECT greatest(head.first_seq - 1, want.read) AS read, \
                               least(want.last, head.last_seq) AS last, least(want.last, head.last_seq) - $10 AS edge \
                        WHERE head.first_seq IS NOT NULL AND head.last_seq IS NOT NULL OFFSET 0) span ON true \
     LEFT JOIN LATERAL (SELECT * FROM event e WHERE $11 AND e.slot = $1 AND e.conversation_id = want.id \
          AND e.seq > greatest(head.first_seq - 1, span.edge) AND e.seq <= span.last AND (e.kind = @message OR e.kind = @shadowed_message AND e.sender_id = $6) \
          ORDER BY e.seq DESC LIMIT 1) e ON true ",
    responses!("want.id"),
    " ORDER BY want.ord"
));
/// The columns before the last message.
const PREVIEW_COLUMNS: usize = 4;

/// The conversations in which the user can read everything after a seq, and nothing was ever removed without an event.
/// Checks the fence, and reads by primary keys.
pub(in crate::store) const INTACT: &str = sql!(concat!(
    "SELECT want.ord FROM unnest($2::bigint[], $3::uuid[], $8::bigint[]) WITH ORDINALITY AS want (epoch, id, read, ord) \
     CROSS JOIN LATERAL (SELECT 1 FROM conversation c, @readers_ever m \
         WHERE c.slot = $1 AND c.id = want.id AND m.slot = $1 AND m.conversation_id = want.id AND m.user_id = $6 \
           AND EXISTS (SELECT 1 FROM slot_fence f WHERE f.slot = $1 AND f.epoch = want.epoch AND f.node = $4 \
                       AND f.incarnation = $5 OFFSET 0) \
           AND c.emptyings = 0 AND ",
    first_seq!(),
    " <= greatest(want.read, 1) OFFSET 0) intact"
));

/// A span, and the slot and epoch at which this node serves its conversation.
pub type ServedSpan = ((Slot, Epoch), UnreadSpan);

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum PreviewDetail {
    /// Only `unread_visible`.
    Count,
    Full,
}

impl Store {
    /// For each span, in order, its `unread_visible` if that is known without a read of the log. It is known if it is
    /// remembered, or if the span has only unread messages, because a deletion would be one more event.
    pub async fn known_counts(&self, user: UserId, spans: &[ServedSpan]) -> Result<Vec<Option<u64>>, StoreError> {
        let (mut counts, mut candidates) = (Vec::with_capacity(spans.len()), Vec::new());
        for (index, &(at, span)) in spans.iter().enumerate() {
            let as_of = self.unread_counts.as_of(at);
            counts.push(as_of.and_then(|as_of| self.unread_counts.get(as_of, user, &span)));
            let events = span.last_seq.and_then(|last| last.get().checked_sub(span.read_seq.get()));
            if counts[index].is_none() && events == Some(span.unread) {
                candidates.extend(as_of.map(|as_of| (index, as_of)));
            }
        }
        if candidates.is_empty() {
            return Ok(counts);
        }
        let ((node, incarnation), as_member) = (self.writer_columns(), 0_i32);
        let keys = || candidates.iter().map(|&(index, _)| spans[index]).collect();
        let columns = |keys: &[&ServedSpan]| -> Vec<Column> {
            vec![
                column_of(keys, |((_, epoch), _)| column(epoch.get())),
                column_of(keys, |(_, span)| conversation_column(span.conversation)),
                Box::new(node),
                Box::new(incarnation),
                Box::new(user_column(user)),
                Box::new(as_member),
                column_of(keys, |(_, span)| column(span.read_seq.get())),
            ]
        };
        for (key, _) in
            self.read_by_keys(Some(user), Query::Lists, INTACT, keys, |it: &ServedSpan| it.0.0, columns).await?
        {
            let (index, as_of) = candidates[key];
            let (_, span) = spans[index];
            self.unread_counts.insert(as_of, user, span, span.unread);
            counts[index] = Some(span.unread);
        }
        Ok(counts)
    }

    /// A preview for each span, in order. It is empty where the user is not a member.
    pub async fn previews(
        &self,
        (slot, epoch): (Slot, Epoch),
        user: UserId,
        spans: &[UnreadSpan],
        detail: PreviewDetail,
    ) -> Result<Vec<PreviewRecord>, StoreError> {
        let as_of = self.unread_counts.as_of((slot, epoch));
        let ids: Vec<Uuid> = spans.iter().map(|it| conversation_column(it.conversation)).collect();
        let read: Vec<i64> = spans.iter().map(|it| column(it.read_seq.get())).collect();
        let last: Vec<Option<i64>> = spans.iter().map(|it| it.last_seq.map(|seq| column(seq.get()))).collect();
        let (claim, reader, as_member) = (self.claim(slot, epoch), user_column(user), 0_i32);
        let is_full = detail == PreviewDetail::Full;
        let params = claim.and(&[&ids, &reader, &as_member, &read, &last, &EVENTS_MAX, &is_full]);
        let rows = self.ask_for(Some(user), Query::Lists, PREVIEWS, &params).await?;
        owned(&rows)?;
        let remembered = |(row, span): (&Row, &UnreadSpan)| {
            let preview = preview(row, user, span)?;
            if let Some(as_of) = as_of.filter(|_| span.unread > 0) {
                self.unread_counts.insert(as_of, user, *span, preview.unread_visible);
            }
            Ok(preview)
        };
        rows.iter().zip(spans).map(remembered).collect()
    }
}

fn preview(row: &Row, user: UserId, span: &UnreadSpan) -> Result<PreviewRecord, StoreError> {
    // The part that is counted by `message_no` may hold the user's own messages.
    let unread_visible = counter(row.try_get(1)?).min(span.last_seq.map_or(u64::MAX, |_| span.unread));
    let candidates: Vec<&[u8]> = row.try_get(2)?;
    let mentions = |body: &[u8]| decode_message(body).is_ok_and(|it| it.mentions_all || it.mentions.contains(&user));
    let mut by_sender: BTreeMap<UserId, u64> = BTreeMap::new();
    for (sender, body) in candidates.into_iter().filter_map(<[u8]>::split_first_chunk) {
        if body.is_empty() || mentions(body) {
            *by_sender.entry(UserId::from_bytes(*sender)).or_default() += 1;
        }
    }
    let unread_mentions: u64 = by_sender.values().sum();
    let settings = open::<ConversationSettings>(row, 3)?.value();
    let set = |text: String| (!text.is_empty()).then_some(text);
    let message: Option<Uuid> = row.try_get(PREVIEW_COLUMNS)?;
    Ok(PreviewRecord {
        conversation: span.conversation,
        last_message: message.map(|_| shown(row, PREVIEW_COLUMNS)).transpose()?,
        r#type: set(settings.r#type),
        picture_url: set(settings.picture_url),
        key: settings.key,
        closed: settings.closed,
        unread_visible,
        unread_mentions: unread_mentions.min(unread_visible),
        fields: Open::new(PreviewFields {
            title: set(settings.title),
            hidden_until_message: settings.hidden_until_message,
            picture_from_app: settings.picture_from_app,
            encrypted: settings.encrypted,
            encryption: Some(settings.encryption).filter(|policy| !policy.is_unset()),
            encryption_on: settings.encryption_on,
            mentioned_by: by_sender.into_iter().take(MENTIONERS_MAX).collect(),
        }),
    })
}
