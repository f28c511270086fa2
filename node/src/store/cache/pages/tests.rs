//! Checks against a naive model of the store that a shared page, trimmed for a reader, equals the store's answer to
//! that reader, for all readers, ranges and limits.

use bytes::Bytes;
use proptest::prelude::*;
use tertulia_shard_map::{MessageNo, UserId};
use tertulia_wire::{EventKind, ReactionCount, Since, cluster::Reader};

use super::*;
use crate::store::cache::codec::Codec;

const CONVERSATION: ConversationId = ConversationId::from_u128(9);
const EMOJIS: [&str; 2] = ["👍", "🎉"];

/// A model of a conversation's events and reactions.
#[derive(Debug, Clone)]
struct Log {
    /// For each event the users that have reacted with each of [`EMOJIS`].
    reactions: Vec<[Vec<u8>; 2]>,
}

fn event(seq: u64, reactions: Vec<ReactionCount>) -> EventRecord {
    EventRecord {
        id: EventId::from_u128(seq.into()),
        conversation: CONVERSATION,
        seq: Seq::new(seq),
        message_no: MessageNo::new(seq),
        kind: EventKind::Message,
        sender: UserId::from_u128(1),
        created_at_ms: 0,
        temp_id: format!("t{seq}"),
        body: Bytes::from_static(b"text"),
        target: None,
        since: (!reactions.is_empty()).then(|| Box::new(Since { reactions, ..Since::default() })),
    }
}

impl Log {
    fn view(&self, first: u64, last: u64) -> ReaderView {
        let log = self.reactions.len() as u64;
        ReaderView {
            first_seq: Seq::new(first),
            last_seq: Seq::new(last),
            log_seq: Seq::new(log),
            log_id: EventId::from_u128(log.into()),
            emptyings: 0,
        }
    }

    fn own(&self, user: u8) -> Vec<OwnReaction> {
        let mut own = Vec::new();
        for (index, reactions) in self.reactions.iter().enumerate() {
            for (emoji, users) in EMOJIS.iter().zip(reactions) {
                if users.contains(&user) {
                    own.push((Seq::new(index as u64 + 1), (*emoji).to_owned()));
                }
            }
        }
        own
    }

    /// The page that the store would return to this reader.
    fn page(&self, user: u8, (first, last): (u64, u64), range: HistoryRange, limit: usize) -> FoundHistory {
        let visible = (first..=last).filter(|seq| match range {
            HistoryRange::Latest => true,
            HistoryRange::After(after) => *seq > after.get(),
            HistoryRange::Before(before) => *seq < before.get(),
        });
        let mut seqs: Vec<u64> = visible.collect();
        let has_more = seqs.len() > limit;
        if matches!(range, HistoryRange::After(_)) {
            seqs.truncate(limit);
        } else {
            seqs.drain(..seqs.len().saturating_sub(limit));
        }
        let record = |seq: u64| {
            let of_event = EMOJIS.iter().zip(&self.reactions[seq as usize - 1]);
            let counted = of_event.filter(|(_, users)| !users.is_empty()).map(|(emoji, users)| ReactionCount {
                emoji: (*emoji).to_owned(),
                count: users.len() as u32,
                mine: users.contains(&user),
            });
            event(seq, counted.collect())
        };
        let events = seqs.into_iter().map(record).collect();
        let view = self.view(first, last);
        FoundHistory { page: HistoryEvents { events, has_more, last_seq: view.last_seq }, view }
    }
}

fn range() -> impl Strategy<Value = HistoryRange> {
    prop_oneof![
        Just(HistoryRange::Latest),
        (0_u64..25).prop_map(|seq| HistoryRange::After(Seq::new(seq))),
        (0_u64..25).prop_map(|seq| HistoryRange::Before(Seq::new(seq))),
    ]
}

fn reader() -> impl Strategy<Value = (u8, (u64, u64))> {
    (0_u8..4, (1_u64..22, 0_u64..25))
}

proptest! {
    #[test]
    fn a_cached_page_gives_each_reader_the_same_result_as_the_store(
        reactions in prop::collection::vec(prop::array::uniform2(prop::collection::vec(0_u8..4, 0..3)), 1..20),
        loader in reader(),
        others in prop::collection::vec(reader(), 1..20),
        range in range(),
        limit in 1_usize..12,
    ) {
        let log = Log { reactions };
        let end = log.reactions.len() as u64;
        // Most generated readers are current members, whose access reaches the end of the log.
        let bounds = |(first, last): (u64, u64)| (first.min(end), if last < 8 { last.max(first).min(end) } else { end });
        let Some(page) = Page::of(&log.page(loader.0, bounds(loader.1), range, limit), range) else { return Ok(()) };
        let key = PageKey { conversation: CONVERSATION, range, limit: limit as u32 };
        let name = key.name();
        let codec = Codec::random();
        let bytes = codec.encode(&name, &page).expect("it is small");
        let page: Page = codec.decode(&name, bytes).expect("it is a page");
        prop_assert!(page.is_sound(&key));
        for (user, seen) in others {
            let expected = log.page(user, bounds(seen), range, limit);
            let reacted = page.reacted();
            let own: Vec<OwnReaction> = log.own(user).into_iter().filter(|(seq, _)| reacted.contains(seq)).collect();
            match page.seen(range, expected.view, &own) {
                PageCheck::Answer(answer) => prop_assert_eq!(answer, expected.page),
                PageCheck::Unfit => {
                    let begins_later = matches!(range, HistoryRange::After(after) if after.get() + 1 < bounds(seen).0);
                    prop_assert!(begins_later || bounds(seen).1 < end);
                }
                PageCheck::Stale | PageCheck::MayNotRead => prop_assert!(false, "nothing has changed"),
            }
        }
    }
}

fn page(log: &Log, range: HistoryRange, limit: usize) -> Page {
    let end = log.reactions.len() as u64;
    Page::of(&log.page(0, (1, end), range, limit), range).expect("whoever sees all can share it")
}

#[test]
fn a_cached_page_is_stale_for_every_reader_once_a_newer_event_exists() {
    let mut log = Log { reactions: vec![Default::default(); 5] };
    let earlier = page(&log, HistoryRange::Latest, 3);
    log.reactions.push(Default::default());
    assert!(matches!(earlier.seen(HistoryRange::Latest, log.view(1, 6), &[]), PageCheck::Stale));
    assert!(matches!(earlier.seen(HistoryRange::Latest, log.view(1, 5), &[]), PageCheck::Stale), "who has left");
}

#[test]
fn a_cached_page_is_stale_if_the_store_lost_its_events_and_reused_their_seqs() {
    let log = Log { reactions: vec![Default::default(); 5] };
    let lost = page(&log, HistoryRange::Latest, 3);
    let again = ReaderView { log_id: EventId::from_u128(99), ..log.view(1, 5) };
    assert!(matches!(lost.seen(HistoryRange::Latest, again, &[]), PageCheck::Stale));
}

#[test]
fn a_page_cut_short_by_the_readers_membership_is_not_shared() {
    let log = Log { reactions: vec![Default::default(); 5] };
    let shared = |bounds, range, limit| Page::of(&log.page(0, bounds, range, limit), range).is_some();
    assert!(shared((3, 5), HistoryRange::Latest, 2), "there is more below, and the reader sees that far");
    assert!(!shared((3, 5), HistoryRange::Latest, 3));
    assert!(!shared((1, 4), HistoryRange::Latest, 3), "who has left");
    assert!(!shared((3, 5), HistoryRange::After(Seq::new(1)), 3));
    assert!(shared((3, 5), HistoryRange::After(Seq::new(2)), 3));
}

#[test]
fn a_cached_page_is_invalid_if_it_mismatches_its_key_or_has_a_gap() {
    let log = Log { reactions: vec![Default::default(); 5] };
    let range = HistoryRange::After(Seq::new(1));
    let key = PageKey { conversation: CONVERSATION, range, limit: 3 };
    let sound = page(&log, range, 3);
    assert!(sound.is_sound(&key));
    assert!(!sound.is_sound(&PageKey { conversation: ConversationId::from_u128(8), ..key }));
    assert!(!sound.is_sound(&PageKey { limit: 2, ..key }));
    assert!(!sound.is_sound(&PageKey { range: HistoryRange::After(Seq::new(2)), ..key }));
    assert!(!sound.is_sound(&PageKey { range: HistoryRange::Before(Seq::new(4)), ..key }));
    let mut with_a_hole = sound;
    with_a_hole.events.remove(1);
    assert!(!with_a_hole.is_sound(&key));
}

#[test]
fn keys_of_different_pages_have_different_names() {
    let read = |range, limit| HistoryRead { conversation: CONVERSATION, reader: Reader::App, range, limit };
    let seq = Seq::new(3);
    let ranges = [HistoryRange::Latest, HistoryRange::After(seq), HistoryRange::Before(seq)];
    let reads = ranges.into_iter().flat_map(|range| [read(range, 5), read(range, 50)]);
    let mut names: Vec<String> =
        reads.map(|it| PageKey { conversation: it.conversation, range: it.range, limit: it.limit }.name()).collect();
    assert_eq!(names[0], format!("tertulia:page:{CONVERSATION}:latest:5"));
    names.sort();
    names.dedup();
    assert_eq!(names.len(), 6);
}
