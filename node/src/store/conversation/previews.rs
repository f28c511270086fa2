//! Reads the last message of conversations, and counts their unread messages that still exist (ADR 43).

use std::sync::Arc;

use tertulia_connect::sql;
use tertulia_shard_map::{Epoch, Seq, Slot, UserId};
use tertulia_wire::{
    EventRecord, Open,
    client::ConversationSettings,
    cluster::{PreviewFields, PreviewRecord, Reader, UnreadSpan},
    decode_message,
};
use tokio_postgres::Row;
use uuid::Uuid;

use crate::store::{
    Store, StoreError,
    connections::keys::{Key, Value},
    connections::meter::Query,
    conversation::history::{first_seq, owner, view},
    conversation::record::{open, record_columns},
    conversation::responses::{page, response_columns, shown},
    conversation::tails::Tail,
    counter,
    user::unread_counts::{Counted, CountedFor},
};

/// How many of a conversation's newest events are looked at. Older unread messages are counted by `message_no`.
const EVENTS_MAX: u64 = 1000;
/// The most conversations and unread events of a page whose read is merged with others.
const NEWS_EVENTS_MAX: u64 = 32;

/// Counts the reader's unread messages after `$8` and up to `$9`, among the newest `$10` events. `$11` asks for the last message
/// and the settings, and `$12` for mentions. `$16` has the ids of the senders who do not count.
///
/// `$13` to `$15` describe an earlier [`Counted`]. If that still fits, only the events after it are read.
///
/// A body may mention the reader if it has the bytes of the id, or of `mentions_all`. Text can have those too, so the
/// first 32 KiB of such bodies are returned for decoding.
pub(in crate::store) const PREVIEW: &str = sql!(concat!(
    "SELECT head.owner, span.read, span.last, head.emptyings, span.continues, unread.changes_counted, \
       unread.count + coalesce((SELECT z.message_no - a.message_no + (a.kind = @message AND NOT a.silent)::integer \
                                FROM event_at($1, $5, span.read + 1) a, event_at($1, $5, span.edge) z \
                                WHERE span.read < span.edge AND NOT span.continues), 0), \
       unread.mentions, (SELECT c.settings FROM conversation c WHERE c.slot = $1 AND c.id = $5 AND $11 AND span.last IS NOT NULL), ",
    record_columns!(of_message),
    response_columns!("$5"),
    " FROM ",
    view!("$5"),
    "LEFT JOIN LATERAL (SELECT *, last - $10 AS edge, (read = $13 AND $14 BETWEEN last - $10 AND last AND head.emptyings = $15) IS true AS continues \
         FROM (SELECT greatest(head.first_seq - 1, $8) AS read, least($9, head.last_seq) AS last) ends \
         WHERE head.first_seq IS NOT NULL AND head.last_seq IS NOT NULL OFFSET 0) span ON true \
     CROSS JOIN LATERAL (SELECT count(*) FILTER (WHERE x.is_unread), \
             bool_or(span.continues AND x.kind IN (@edit, @delete, @shadowed_delete) AND x.target_seq BETWEEN span.read + 1 AND $14) IS true AS changes_counted, \
             array_agg(CASE WHEN x.bytes <= 32768 THEN x.body ELSE '' END) FILTER (WHERE x.may_mention) AS mentions \
         FROM (SELECT y.kind, y.target_seq, y.body, y.is_unread, y.may_mention, \
                      sum(octet_length(y.body)) FILTER (WHERE y.may_mention) OVER (ROWS UNBOUNDED PRECEDING) AS bytes \
               FROM (SELECT r.*, u.is_unread, u.is_unread AND $12 \
                                AND (position(uuid_send($6) IN r.body) > 0 OR position('\\xa16cc3'::bytea IN r.body) > 0) AS may_mention \
                     FROM log_range(head.readable_slot, $5, greatest(span.read, span.edge, CASE WHEN span.continues THEN $14 END), span.last, $10) r, \
                          LATERAL (SELECT r.kind = @message AND NOT r.silent AND r.deleted_at_ms IS NULL AND r.sender_id <> $6 \
                                   AND position(uuid_send(r.sender_id) IN $16) = 0 AS is_unread) u) y) x) unread",
    page!(
        "$5",
        "span.last < head.log_seq",
        "SELECT * FROM log_range(head.readable_slot, $5, greatest(head.first_seq - 1, span.edge), span.last, 1, $6) WHERE $11"
    )
));
/// The columns before the last message.
const PREVIEW_COLUMNS: usize = 9;

/// Has a row if the user can read everything after `$8`, and nothing was ever removed without an event. Checks the fence,
/// and reads by primary keys.
pub(in crate::store) const INTACT: &str = sql!(concat!(
    "SELECT true FROM conversation c, @readers_ever m \
     WHERE c.slot = $1 AND c.id = $5 AND m.slot = $1 AND m.conversation_id = $5 AND m.user_id = $6 AND c.emptyings = 0 AND ",
    owner!(),
    " AND ",
    first_seq!(),
    " <= greatest($8, 1)"
));

/// A span, and the slot and epoch at which this node serves its conversation.
pub type ServedSpan = ((Slot, Epoch), UnreadSpan);

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum PreviewDetail {
    /// Only `unread_visible`.
    Count,
    /// That and `unread_mentions`.
    Mentions,
    Full,
}

impl Store {
    /// For each span, in order, its `unread_visible` if that is known without a read of the log. It is known if it is
    /// remembered or in the conversation's tail, or if the span has only unread messages, because a deletion would be one more event.
    pub async fn known_counts(&self, whom: &CountedFor, spans: &[ServedSpan]) -> Result<Vec<Option<u64>>, StoreError> {
        let (mut counts, mut candidates, mut keys) = (Vec::with_capacity(spans.len()), Vec::new(), Vec::new());
        for (index, &(at, span)) in spans.iter().enumerate() {
            let as_of = self.unread_counts.as_of(at);
            let remembered = as_of.and_then(|as_of| self.unread_counts.get(as_of, whom, &span));
            let of_tail = || self.preview_from_tail(whom, (at, span), PreviewDetail::Count);
            counts.push(remembered.or_else(|| of_tail().map(|(_, preview)| preview.unread_visible)));
            let events = span.last_seq.and_then(|last| last.get().checked_sub(span.read_seq.get()));
            let is_whole = events == Some(span.unread) && whom.blocked_in(span.conversation).is_empty();
            if let Some(as_of) = as_of.filter(|_| counts[index].is_none() && is_whole) {
                candidates.push((index, as_of));
                keys.push(self.span_key(whom.user, (at, span)));
            }
        }
        for ((index, as_of), rows) in candidates.into_iter().zip(self.ask_merged((Query::Lists, INTACT), keys).await?) {
            if !rows.is_empty() {
                let (_, span) = spans[index];
                self.unread_counts.insert(as_of, whom, span, span.unread);
                counts[index] = Some(span.unread);
            }
        }
        Ok(counts)
    }

    /// A preview for each span whose slot this node owns, in any order. It is empty where the user is not a member.
    pub async fn previews(
        &self,
        whom: &CountedFor,
        spans: &[ServedSpan],
        detail: PreviewDetail,
    ) -> Result<Vec<PreviewRecord>, StoreError> {
        let (mut tails, mut previews, mut others) = (Vec::new(), Vec::new(), Vec::new());
        for &span in spans {
            match self.preview_from_tail(whom, span, detail) {
                Some((tail, preview)) => {
                    tails.push(tail);
                    previews.push(preview);
                }
                None => others.push(span),
            }
        }
        if !self.confirm_tails(&tails).await? {
            return self.stored_previews(whom, spans, detail).await;
        }
        previews.extend(self.stored_previews(whom, &others, detail).await?);
        Ok(previews)
    }

    /// The preview, if the span and its last message are in the conversation's tail.
    fn preview_from_tail(
        &self,
        whom: &CountedFor,
        (at, span): ServedSpan,
        detail: PreviewDetail,
    ) -> Option<(Arc<Tail>, PreviewRecord)> {
        let tail = self.tail(at, span.conversation, Reader::Member(whom.user))?;
        let (last, is_full) = (tail.last_up_to(span.last_seq?)?, detail == PreviewDetail::Full);
        let (mut unread, mut mentioning) = (0, 0);
        let counts =
            |it: &&EventRecord| it.seq <= last.seq && !it.is_silent() && whom.counts(span.conversation, it.sender);
        for event in tail.after(span.read_seq)?.filter(counts) {
            unread += 1;
            mentioning += u64::from(detail != PreviewDetail::Count && mentions(&event.body, whom.user));
        }
        let counted = Counted { unread, mentions: Some(mentioning), ..Counted::default() };
        let settings = if is_full { tail.audience.settings.value() } else { ConversationSettings::default() };
        let preview = preview(&span, &counted, settings, is_full.then(|| last.clone()));
        if span.unread > 0 {
            self.unread_counts.insert(tail.as_of(), whom, span, preview.unread_visible);
        }
        Some((tail, preview))
    }

    async fn stored_previews(
        &self,
        whom: &CountedFor,
        spans: &[ServedSpan],
        detail: PreviewDetail,
    ) -> Result<Vec<PreviewRecord>, StoreError> {
        let with_earlier = |&(at, span): &ServedSpan| {
            let earlier = self.unread_counts.counted(at.1, whom, span.conversation);
            (
                (at, span),
                self.unread_counts.as_of(at),
                earlier.filter(|it| it.mentions.is_some() || detail == PreviewDetail::Count),
            )
        };
        let (mut unread, mut previews) = (Vec::from_iter(spans.iter().map(with_earlier)), Vec::new());
        // A span is read a second time if an edit or a deletion has outdated its earlier count.
        while !unread.is_empty() {
            let keys = unread.iter().map(|(span, _, earlier)| self.preview_key(whom, *span, detail, earlier.as_ref()));
            let (statement, keys) = ((Query::Lists, PREVIEW), keys.collect());
            let found = if is_news(spans) {
                self.ask_merged(statement, keys).await?
            } else {
                self.ask_alone(Some(whom.user), statement, keys).await?
            };
            for (((at, span), as_of, earlier), rows) in std::mem::take(&mut unread).into_iter().zip(found) {
                let row = rows.first().ok_or(StoreError::Unreadable("preview"))?;
                if !row.try_get::<_, bool>(0)? {
                    continue;
                }
                if row.try_get(5)? {
                    unread.push(((at, span), as_of, None));
                    continue;
                }
                let counted = count(row, whom.user, detail, earlier)?;
                let message: Option<Uuid> = row.try_get(PREVIEW_COLUMNS)?;
                let message = message.map(|_| shown(row, PREVIEW_COLUMNS)).transpose()?;
                let preview = preview(&span, &counted, open::<ConversationSettings>(row, 8)?.value(), message);
                if let Some(as_of) = as_of.filter(|_| span.unread > 0) {
                    self.unread_counts.insert(as_of, whom, span, preview.unread_visible);
                }
                self.unread_counts.keep(at.1, whom, span.conversation, counted);
                previews.push(preview);
            }
        }
        Ok(previews)
    }

    fn span_key(&self, user: UserId, (at, span): ServedSpan) -> Key {
        let mut key = self.reader_key(at, span.conversation, Reader::Member(user));
        key.push(Some(span.read_seq).into());
        key
    }

    fn preview_key(
        &self,
        whom: &CountedFor,
        span: ServedSpan,
        detail: PreviewDetail,
        earlier: Option<&Counted>,
    ) -> Key {
        let mut key = self.span_key(whom.user, span);
        key.extend([span.1.last_seq.into(), Value::counter(Some(EVENTS_MAX))]);
        key.extend([detail == PreviewDetail::Full, has_mentions(detail, earlier)].map(Value::Flag));
        key.extend([earlier.map(|it| it.read), earlier.map(|it| it.last)].map(Value::from));
        key.extend([
            Value::counter(earlier.map(|it| it.emptyings)),
            Value::Bytes(whom.blocked_in(span.1.conversation)),
        ]);
        key
    }
}

/// Whether the spans are as short as those of an app that was away for a while, so that other users' reads can wait for them.
fn is_news(spans: &[ServedSpan]) -> bool {
    let events =
        |span: &UnreadSpan| span.last_seq.map_or(EVENTS_MAX, |last| last.get().saturating_sub(span.read_seq.get()));
    spans.iter().map(|(_, span)| 1 + events(span).min(EVENTS_MAX)).sum::<u64>() <= NEWS_EVENTS_MAX
}

/// A mere count looks for mentions only to keep those of the earlier count current.
fn has_mentions(detail: PreviewDetail, earlier: Option<&Counted>) -> bool {
    detail != PreviewDetail::Count || earlier.is_some_and(|it| it.mentions.is_some())
}

/// Adds what the row has counted to the earlier count, if it continues that.
fn count(row: &Row, user: UserId, detail: PreviewDetail, earlier: Option<Counted>) -> Result<Counted, StoreError> {
    let number = |index| row.try_get::<_, Option<i64>>(index).map(|it| it.map_or(0, counter));
    let has_mentions = has_mentions(detail, earlier.as_ref());
    let continues = row.try_get::<_, Option<bool>>(4)? == Some(true);
    let earlier = earlier.filter(|_| continues).unwrap_or_default();
    let bodies: Option<Vec<&[u8]>> = row.try_get(7)?;
    let mentioning = bodies.into_iter().flatten().filter(|body| body.is_empty() || mentions(body, user)).count();
    Ok(Counted {
        read: Seq::new(number(1)?),
        last: Seq::new(number(2)?),
        emptyings: number(3)?,
        unread: earlier.unread + number(6)?,
        mentions: has_mentions.then_some(earlier.mentions.unwrap_or(0) + mentioning as u64),
    })
}

fn mentions(body: &[u8], user: UserId) -> bool {
    decode_message(body).is_ok_and(|it| it.mentions_all || it.mentions.contains(&user))
}

fn preview(
    span: &UnreadSpan,
    counted: &Counted,
    settings: ConversationSettings,
    last_message: Option<EventRecord>,
) -> PreviewRecord {
    // The part that is counted by `message_no` may hold the user's own messages.
    let unread_visible = counted.unread.min(span.last_seq.map_or(u64::MAX, |_| span.unread));
    let set = |text: String| (!text.is_empty()).then_some(text);
    PreviewRecord {
        conversation: span.conversation,
        last_message,
        r#type: set(settings.r#type),
        picture_url: set(settings.picture_url),
        key: settings.key,
        closed: settings.closed,
        unread_visible,
        unread_mentions: counted.mentions.unwrap_or(0).min(unread_visible),
        fields: Open::new(PreviewFields {
            title: set(settings.title),
            hidden_until_message: settings.hidden_until_message,
            picture_from_app: settings.picture_from_app,
            encrypted: settings.encrypted,
            encryption: Some(settings.encryption).filter(|policy| !policy.is_unset()),
            encryption_on: settings.encryption_on,
        }),
    }
}
