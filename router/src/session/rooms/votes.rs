//! Folds the votes among an update's events into totals. Pure.

use std::collections::HashSet;

use tertulia_wire::{
    EventKind, EventRecord,
    client::VoteTotal,
    decode_reaction,
    poll::{Tally, is_vote},
};

/// The option's total after this event, if the event is a vote that the server has counted.
pub(super) fn total_of(event: &EventRecord) -> Option<VoteTotal> {
    let Tally { count, poll } = Tally::of((event.kind == EventKind::Reaction).then_some(&event.body)?)?;
    let emoji = decode_reaction(&event.body).ok()?.emoji;
    is_vote(&emoji).then_some(VoteTotal::new(event.seq, event.target?.id, emoji, count, poll))
}

#[derive(Debug, Default)]
pub(super) struct Folded {
    pub votes: Vec<EventRecord>,
    pub others: Vec<EventRecord>,
    /// Each option's total after its last vote, in order.
    pub totals: Vec<VoteTotal>,
}

pub(super) fn fold(events: &[EventRecord]) -> Folded {
    let mut folded = Folded::default();
    for event in events {
        let total = total_of(event);
        if total.is_some() { &mut folded.votes } else { &mut folded.others }.push(event.clone());
        folded.totals.extend(total);
    }
    let mut options = HashSet::new();
    folded.totals.reverse();
    folded.totals.retain(|it| options.insert((it.message_id, it.emoji.clone())));
    folded.totals.reverse();
    folded
}

#[cfg(test)]
mod tests {
    use tertulia_shard_map::{ConversationId, EventId, MessageNo, Seq, UserId};
    use tertulia_wire::{
        ReactionBody, ReactionChange, Target, encode_reaction,
        poll::{CLOSING, PollState},
    };

    use super::*;

    fn reaction(seq: u64, poll: u128, emoji: &str, count: Option<u32>) -> EventRecord {
        let body = ReactionBody { emoji: emoji.to_owned(), change: ReactionChange::Add };
        let tally = count.map(|count| Tally { count, poll: PollState::default() });
        EventRecord {
            id: EventId::from_u128(seq.into()),
            conversation: ConversationId::from_u128(1),
            seq: Seq::new(seq),
            message_no: MessageNo::ZERO,
            kind: EventKind::Reaction,
            sender: UserId::from_u128(seq.into()),
            created_at_ms: 0,
            temp_id: String::new(),
            body: tally.map_or_else(|| encode_reaction(&body), |tally| tally.encode_with(body.clone())),
            target: Some(Target { id: EventId::from_u128(poll), seq: Seq::new(1) }),
            since: None,
        }
    }

    #[test]
    fn vote_totals_keep_the_latest_count_per_option_and_other_events_pass_through() {
        let shadowed = EventRecord { kind: EventKind::Reaction.shadowed(), ..reaction(8, 1, "1.", Some(9)) };
        let Folded { votes, others, totals } = fold(&[
            reaction(2, 1, "1.", Some(1)),
            reaction(3, 1, "2.", Some(1)),
            reaction(4, 2, "1.", Some(7)),
            reaction(5, 1, "1.", Some(2)),
            reaction(6, 3, "1.", None),
            reaction(7, 1, CLOSING, Some(1)),
            shadowed,
        ]);
        let seqs = |events: &[EventRecord]| Vec::from_iter(events.iter().map(|it| it.seq.get()));
        assert_eq!([seqs(&votes), seqs(&others)], [vec![2, 3, 4, 5], vec![6, 7, 8]]);
        assert_eq!(Vec::from_iter(totals.iter().map(|it| (it.seq.get(), it.count))), [(3, 1), (4, 7), (5, 2)]);
    }
}
