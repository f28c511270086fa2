//! Retention in a real Postgres: floors, the retry window, timers, emptying by sender, files, and the fence.

#![allow(clippy::unwrap_used, reason = "a test may panic")]

use std::assert_matches;

use tertulia_node::store::{
    AppendBatch, Consumer, ExpiryStep, NewEvent, PositionKey, RetentionRules, StoreError, WrittenExpiry,
    WrittenReaction, WrittenStanding,
};
use tertulia_shard_map::{EventId, MessageNo, Seq, UserId};
use tertulia_test_support::Cluster;
use tertulia_wire::{
    Attachment, EventKind, EventRecord, MessageBody, ReactionChange, Since, Target,
    client::{Timer, TimerStart},
    cluster::{HistoryRange, HistoryRead, Reader, Standing},
    encode_message,
};

use crate::store::{ANA, BEA, Owner, SLOT, pair, writer};

const HOUR_MS: i64 = 3_600_000;

/// A direct conversation whose event `n` is committed at `n` seconds.
struct Talk {
    cluster: Cluster,
    owner: Owner,
    seq: u64,
    messages: u64,
}

fn id(seq: u64) -> EventId {
    EventId::from_u128((u128::from(seq) * 1000) << 80)
}

fn text(content: &str) -> MessageBody {
    MessageBody { content: Some(content.to_owned()), ..MessageBody::default() }
}

fn rules(keep_ms: Option<i64>, keep_messages: Option<i64>) -> RetentionRules {
    RetentionRules {
        keep_ms: [keep_ms, None, None],
        keep_messages: [keep_messages, None, None],
        retry_window_ms: HOUR_MS,
        interval_ms: 100,
        consumers: vec![Consumer::Mailbox],
    }
}

fn expiry(read_at_ms: Option<i64>) -> WrittenExpiry {
    let conversation = pair().conversation_id();
    WrittenExpiry { slot: SLOT, conversation, keep_ms: None, keep_messages: None, due_at_ms: None, read_at_ms }
}

impl Talk {
    async fn begin() -> Self {
        let cluster = Cluster::builder().start_servers().await;
        let mut owner = Owner::take(&cluster, writer(1, 1), 1).await;
        owner.lane.append(&owner.batch([])).await.unwrap();
        Self { cluster, owner, seq: 0, messages: 0 }
    }

    fn batch(&self) -> AppendBatch {
        AppendBatch { slots: vec![(SLOT, self.owner.epoch)], ..AppendBatch::default() }
    }

    fn event(&mut self, kind: EventKind, sender: UserId, body: &MessageBody, target: Option<u64>) -> NewEvent {
        self.seq += 1;
        self.messages += u64::from(kind == EventKind::Message);
        let record = EventRecord {
            id: id(self.seq),
            conversation: pair().conversation_id(),
            seq: Seq::new(self.seq),
            message_no: MessageNo::new(self.messages),
            kind,
            sender,
            created_at_ms: self.seq as i64 * 1000,
            temp_id: format!("t{}", self.seq),
            body: encode_message(body),
            target: target.map(|seq| Target { id: id(seq), seq: Seq::new(seq) }),
            since: None,
        };
        NewEvent { slot: SLOT, record, payload_hash: 9, is_by_outsider: false }
    }

    /// Commits the batch with the fan-out cursor at its end, so that retention need not wait for delivery.
    async fn commit(&mut self, mut batch: AppendBatch) {
        batch.cursors.push((SLOT, Consumer::Mailbox, id(self.seq)));
        self.owner.lane.append(&batch).await.unwrap();
    }

    async fn send(&mut self, kind: EventKind, sender: UserId, body: &MessageBody, target: Option<u64>) {
        let events = vec![self.event(kind, sender, body, target)];
        let reactions = target.filter(|_| kind == EventKind::Reaction).map(|seq| WrittenReaction {
            slot: SLOT,
            conversation: pair().conversation_id(),
            message_seq: Seq::new(seq),
            user: sender,
            emoji: "!".to_owned(),
            change: ReactionChange::Add,
        });
        self.commit(AppendBatch { events, reactions: Vec::from_iter(reactions), ..self.batch() }).await;
    }

    async fn send_many(&mut self, count: u64) {
        let events = (0..count).map(|_| self.event(EventKind::Message, ANA, &text("hi"), None)).collect();
        self.commit(AppendBatch { events, ..self.batch() }).await;
    }

    async fn say_timed(&mut self, after_s: u32, from: TimerStart) {
        let mut event = self.event(EventKind::Message, ANA, &text("soon gone"), None);
        event.record.since = Some(Box::new(Since { timer: Some(Timer { after_s, from }), ..Since::default() }));
        let expiries = vec![expiry(Some(event.record.created_at_ms))];
        self.commit(AppendBatch { events: vec![event], expiries, ..self.batch() }).await;
    }

    async fn step(&mut self, now_ms: i64, rules: &RetentionRules) -> ExpiryStep {
        self.owner.lane.expire((SLOT, self.owner.epoch), now_ms, rules).await.unwrap()
    }

    /// Steps until nothing is due. Returns how many it took.
    async fn expire(&mut self, now_ms: i64, rules: &RetentionRules) -> usize {
        for steps in 1..100 {
            if self.step(now_ms, rules).await.next_ms.is_none_or(|ms| ms > now_ms) {
                return steps;
            }
        }
        panic!("retention does not come to an end");
    }

    /// The seqs of what a member reads, negative for an event without content.
    async fn seen(&self) -> Vec<i64> {
        let (conversation, range) = (pair().conversation_id(), HistoryRange::After(Seq::ZERO));
        let read = HistoryRead { conversation, reader: Reader::Member(BEA), range, limit: 200 };
        let page = self.owner.store.history(SLOT, self.owner.epoch, &read).await.unwrap().unwrap().page;
        page.events.iter().map(|it| it.seq.get() as i64 * if it.body.is_empty() { -1 } else { 1 }).collect()
    }

    async fn count(&self, rows: &str) -> i64 {
        self.cluster.sql(1).await.query_one(&format!("SELECT count(*) FROM {rows}"), &[]).await.unwrap().get(0)
    }

    /// Empties all that a user has sent, as an erasure does.
    async fn empty_of(&self, user: UserId, now_ms: i64) {
        let empty = "SELECT empty_events(c.slot, c.id, \
             ARRAY(SELECT seq FROM event WHERE sender_id = lpad($1, 32, '0')::uuid), $2) FROM conversation c";
        self.cluster.sql(1).await.execute(empty, &[&format!("{:x}", user.to_u128()), &now_ms]).await.unwrap();
    }
}

#[tokio::test]
async fn content_is_cleared_on_expiry_and_rows_are_deleted_after_the_retry_window() {
    let mut talk = Talk::begin().await;
    talk.send_many(3).await;
    talk.send(EventKind::Edit, ANA, &text("edited"), Some(1)).await;
    talk.send(EventKind::Reaction, BEA, &text("!"), Some(2)).await;
    talk.send_many(1).await;
    assert_eq!(talk.step(HOUR_MS, &rules(None, None)).await.next_ms, None, "no rule applies");

    let by_age = rules(Some(10_000), None);
    assert_eq!(talk.step(10_999, &by_age).await.next_ms, Some(11_000));
    talk.expire(12_000, &by_age).await;
    assert_eq!(talk.seen().await, [3, -4, -5, 6]);
    assert_eq!((talk.count("event WHERE body <> ''").await, talk.count("reaction").await), (2, 0));

    let mut retry = talk.event(EventKind::Message, ANA, &text("hi"), None);
    retry.record.temp_id = "t1".to_owned();
    let retry = AppendBatch { events: vec![retry], ..talk.batch() };
    assert_matches!(talk.owner.lane.append(&retry).await, Err(StoreError::Duplicate));

    talk.expire(HOUR_MS + 2_000, &by_age).await;
    assert_eq!((talk.seen().await, talk.count("event").await), (vec![-6], 4));
    assert_eq!(talk.step(2 * HOUR_MS, &by_age).await.next_ms, None);
    assert_eq!((talk.seen().await, talk.count("event").await), (vec![-6], 1), "the newest event stays");
    let deleted = PositionKey { slot: SLOT, conversation: pair().conversation_id(), seq: Seq::new(2) };
    assert_eq!(talk.owner.store.load_positions(&[deleted]).await.unwrap(), [Some(MessageNo::new(3))]);
    talk.owner.lane.append(&retry).await.expect("after the window its key is free");
}

#[tokio::test]
async fn expiry_waits_for_consumers_runs_in_batches_and_resumes_after_takeover() {
    let mut talk = Talk::begin().await;
    talk.send_many(2_500).await;
    let by_count = rules(None, Some(2));
    let now_ms = 2 * HOUR_MS;
    let with_webhooks =
        RetentionRules { consumers: vec![Consumer::Mailbox, Consumer::Webhook("webhook")], ..by_count.clone() };
    talk.expire(now_ms - 1_000, &with_webhooks).await;
    assert_eq!(talk.count("event WHERE body <> ''").await, 2_500, "no webhook was sent yet");
    let first = talk.step(now_ms, &by_count).await;
    assert_eq!((first.expired, first.removed, first.next_ms), (500, 500, Some(now_ms)));

    let next = Owner::take(&talk.cluster, writer(2, 1), 2).await;
    let mut old = std::mem::replace(&mut talk.owner, next);
    assert_matches!(old.lane.expire((SLOT, old.epoch), now_ms, &by_count).await, Err(StoreError::SlotsFenced(_)));
    assert!(talk.expire(now_ms, &by_count).await >= 4);
    assert_eq!((talk.seen().await, talk.count("event").await), (vec![2_499, 2_500], 2));

    talk.expire(now_ms + 1_000, &rules(None, Some(1))).await;
    assert_eq!(talk.seen().await, [2_500], "other rules apply to what is stored");
    assert_eq!(talk.count("slot_cursor WHERE consumer LIKE 'retention%'").await, 1);
}

#[tokio::test]
async fn a_disappearing_message_timer_starts_on_send_or_on_the_peers_read() {
    let mut talk = Talk::begin().await;
    let off = rules(None, None);
    talk.say_timed(60, TimerStart::Sending).await;
    talk.say_timed(5, TimerStart::Sending).await;
    talk.say_timed(5, TimerStart::Reading).await;
    talk.say_timed(5, TimerStart::Reading).await;
    talk.send_many(1).await;
    assert_eq!(talk.owner.store.next_expiry(&[SLOT]).await.unwrap(), [Some(7_000)]);
    assert_eq!(talk.step(20_000, &off).await.disappeared, 1);
    assert_eq!(talk.seen().await, [1, -2, 3, 4, 5]);

    let (read_seq, read_message_no) = (Seq::new(3), MessageNo::new(3));
    let standing = Standing { user: BEA, delivered_seq: read_seq, read_seq, read_message_no, blocks_peer: false };
    let standings = vec![WrittenStanding { slot: SLOT, conversation: pair().conversation_id(), id: id(6), standing }];
    talk.commit(AppendBatch { standings, expiries: vec![expiry(Some(30_000))], ..talk.batch() }).await;
    assert_eq!(talk.step(34_999, &off).await.disappeared, 0);
    talk.expire(61_000, &off).await;
    talk.expire(62_000, &off).await;
    assert_eq!(talk.seen().await, [4, 5], "the floor follows what has disappeared");
    talk.expire(Timer::UNREAD_MS_MAX + 9_000, &off).await;
    assert_eq!(talk.seen().await, [5], "nothing waits for a reader for ever");
}

#[tokio::test]
async fn emptying_a_senders_events_is_not_undone_by_a_late_edit_or_reaction() {
    let mut talk = Talk::begin().await;
    talk.send_many(3).await;
    talk.send(EventKind::Message, BEA, &text("stays"), None).await;
    talk.send(EventKind::Edit, ANA, &text("edited"), Some(1)).await;
    talk.send(EventKind::Reaction, BEA, &text("!"), Some(2)).await;
    talk.send(EventKind::Reaction, ANA, &text("!"), Some(4)).await;
    talk.send(EventKind::Reaction, BEA, &text("!"), Some(4)).await;
    talk.empty_of(ANA, 50_000).await;
    assert_eq!((talk.seen().await, talk.count("reaction").await), (vec![-1, -2, -3, 4, -5, -6, -7, 8], 1));

    talk.send(EventKind::Edit, ANA, &text("decided before"), Some(3)).await;
    talk.send(EventKind::Reaction, BEA, &text("!"), Some(3)).await;
    assert_eq!((&talk.seen().await[2..9], talk.count("reaction").await), (&[-3, 4, -5, -6, -7, 8, -9][..], 1));
}

#[tokio::test]
async fn a_removed_messages_file_is_released_but_counts_as_in_use_while_another_message_has_it() {
    let mut talk = Talk::begin().await;
    // Key lengths whose encoded length byte is a letter, a backslash, and not ASCII.
    let keys = [1, 26, 96].map(|length| format!("attachments/{ANA}/{BEA}/{}", "a".repeat(length)));
    let with = |keys: &[String]| {
        let file = |key: &String| Attachment {
            key: key.clone(),
            name: "n".to_owned(),
            content_type: "t/t".to_owned(),
            size_bytes: 1,
            width: None,
            height: None,
            duration_ms: None,
            receipt: None,
            placeholder: None,
        };
        MessageBody { attachments: keys.iter().map(file).collect(), ..MessageBody::default() }
    };
    talk.send(EventKind::Message, ANA, &with(&keys), None).await;
    talk.send(EventKind::Message, BEA, &with(&keys[..1]), None).await;
    talk.send(EventKind::Message, BEA, &text(&keys[1]), None).await;
    talk.empty_of(ANA, 9_000).await;

    let lookup = talk.owner.store.file_lookup().await.unwrap();
    assert_eq!(lookup.released(&[SLOT], 8_999, 10).await.unwrap(), []);
    let mut released = lookup.released(&[SLOT], 9_000, 10).await.unwrap();
    released.sort_by_key(|file| file.key.len());
    assert!(released.iter().map(|file| &file.key).eq(&keys));
    let wanted: Vec<&str> = keys.iter().map(String::as_str).collect();
    assert_eq!(lookup.in_use(&[SLOT], &wanted).await.unwrap(), Some([keys[0].clone()].into()));
    let elsewhere = tertulia_shard_map::Slot::new(9);
    assert_eq!(lookup.in_use(&[SLOT, elsewhere], &wanted).await.unwrap(), None);
    talk.owner.lane.settle_files((SLOT, talk.owner.epoch), &released).await.unwrap();

    talk.expire(10_000, &rules(Some(HOUR_MS), None)).await;
    talk.send(EventKind::Edit, BEA, &with(&keys[2..]), Some(2)).await;
    let released = lookup.released(&[SLOT], HOUR_MS, 10).await.unwrap();
    assert!(released.iter().any(|file| file.key == keys[0]), "under retention an edit releases a file");
    assert_eq!(lookup.in_use(&[SLOT], &wanted).await.unwrap(), Some([keys[2].clone()].into()));
    talk.send(EventKind::Message.shadowed(), ANA, &with(&keys[1..2]), None).await;
    assert!(
        lookup.in_use(&[SLOT], &wanted).await.unwrap().unwrap().contains(&keys[1]),
        "a shadowed message keeps its file"
    );
}

#[tokio::test]
async fn shadowed_messages_and_their_edits_expire_like_others() {
    let mut talk = Talk::begin().await;
    talk.send(EventKind::Message.shadowed(), ANA, &text("hidden"), None).await;
    talk.send(EventKind::Edit.shadowed(), ANA, &text("edited"), Some(1)).await;
    talk.send_many(1).await;
    talk.expire(12_000, &rules(Some(10_000), None)).await;
    assert_eq!(talk.count("event WHERE body <> ''").await, 1);
}

#[tokio::test]
async fn a_stores_size_levels_off_once_retention_starts_deleting() {
    let mut talk = Talk::begin().await;
    let sql = talk.cluster.sql(1).await;
    // One event per second. Its content is kept for 1,000 s and its row for 2,000 s.
    let rules = RetentionRules { retry_window_ms: 2_000_000, ..rules(Some(1_000_000), None) };
    let mut sizes = Vec::new();
    for _ in 0..24 {
        talk.send_many(1_000).await;
        talk.expire(talk.seq as i64 * 1000, &rules).await;
        sql.batch_execute("VACUUM event_s5").await.unwrap();
        sizes.push(sql.query_one("SELECT pg_total_relation_size('event_s5')", &[]).await.unwrap().get::<_, i64>(0));
    }
    assert_eq!(talk.count("event").await, 2_000);
    assert!(sizes[23] < sizes[5] * 3 / 2, "{sizes:?}");
}
