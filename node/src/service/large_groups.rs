//! Brings a user's large groups into their lists. Messages do not change those rows, so each read asks the groups' owners.

use std::{cmp::Reverse, collections::HashMap, time::Duration};

use tertulia_shard_map::{ConversationId, Rev, Seq};
use tertulia_wire::{
    client::Notify,
    cluster::{Head, InboxPosition, InboxRow, Refusal},
};
use tokio::time::timeout;

use super::Shared;
use crate::store::{StoredInboxRow, UnreadRow};

/// How long a read waits for the owners of large groups.
const HEADS_TIMEOUT: Duration = Duration::from_secs(2);
/// The most large groups of a user that each read brings up to date.
const CURRENT_MAX: usize = 500;

/// Separates the groups that are brought up to date from the further ones. Those that the user has read come first, so that
/// whoever adds the user to new groups cannot displace them.
pub(super) fn current_and_further(mut large: Vec<StoredInboxRow>) -> (Vec<InboxRow>, Vec<InboxRow>) {
    large.sort_unstable_by_key(|it| Reverse((it.row.read_seq >= it.row.joined_seq, it.rev)));
    let mut rows = large.into_iter().map(|it| it.row);
    (rows.by_ref().take(CURRENT_MAX).collect(), rows.collect())
}

/// If the last page of a sync cannot have all large groups, adds those that changed after `after` to this page, like other rows.
/// Returns whether that has moved rows to the next page.
pub(super) fn add_changed(page: &mut Vec<StoredInboxRow>, large: &[StoredInboxRow], after: Rev, limit: usize) -> bool {
    if large.len() <= CURRENT_MAX {
        return false;
    }
    page.extend(large.iter().filter(|it| it.rev > after).cloned());
    page.sort_unstable_by_key(|it| it.rev);
    let has_more = page.len() > limit;
    page.truncate(limit);
    has_more
}

/// Makes hidden conversations count nothing for the badge. A large group is hidden only if its owner has no later event, so it
/// counts while that does not answer.
pub(super) async fn leave_out_hidden(shared: &Shared, rows: &mut [UnreadRow]) {
    let large = rows.iter().filter(|row| row.is_of_large_group() && row.hidden_seq.is_some()).take(CURRENT_MAX);
    let heads = heads(shared, large.map(|row| row.span.conversation).collect()).await.unwrap_or_default();
    let last_seq = |row: &UnreadRow| row.span.last_seq.or_else(|| Some(heads.get(&row.span.conversation)?.last_seq));
    for row in rows.iter_mut().filter(|row| last_seq(row).is_some_and(|last| row.hidden_seq >= Some(last))) {
        row.span.badge = Notify::Nothing;
    }
}

fn position(row: &InboxRow) -> InboxPosition {
    InboxPosition { last_at_ms: row.last_at_ms, conversation: row.conversation }
}

/// Removes the large groups whose stored position is before this page. Rows only move up, so these cannot be in the
/// page, and their owners need not be asked.
pub(super) fn take_those_above(large: &mut Vec<InboxRow>, before: Option<InboxPosition>) -> Vec<InboxRow> {
    large.extract_if(.., |row| before.is_some_and(|before| position(row) >= before)).collect()
}

/// Merges the large groups' rows into a page, newest first.
pub(super) fn merge(
    mut rows: Vec<InboxRow>,
    has_more: bool,
    large: Vec<InboxRow>,
    before: Option<InboxPosition>,
    limit: usize,
) -> (Vec<InboxRow>, bool) {
    rows.extend(large.into_iter().filter(|row| before.is_none_or(|before| position(row) < before)));
    rows.sort_by_key(|row| Reverse(position(row)));
    let has_more = has_more || rows.len() > limit;
    rows.truncate(limit);
    (rows, has_more)
}

/// Updates large groups' rows with the newest events from their owners.
pub(super) async fn derive(shared: &Shared, rows: Vec<InboxRow>) -> Result<Vec<InboxRow>, Refusal> {
    let heads = heads(shared, rows.iter().map(|row| row.conversation).collect()).await?;
    let current = |row: InboxRow| heads.get(&row.conversation).map(|head| derived(row, head));
    Ok(rows.into_iter().filter_map(current).collect())
}

/// The newest event of each of these large groups. Fails if one is missing, rather than let a stale row pass.
async fn heads(shared: &Shared, conversations: Vec<ConversationId>) -> Result<HashMap<ConversationId, Head>, Refusal> {
    let wanted = conversations.len();
    if wanted == 0 {
        return Ok(HashMap::new());
    }
    let heads = timeout(HEADS_TIMEOUT, shared.peers.heads(conversations)).await.map_err(|_| Refusal::NotServing)?;
    let heads: HashMap<_, _> =
        heads.into_iter().filter_map(|(conversation, head)| Some((conversation, head?))).collect();
    if heads.len() == wanted { Ok(heads) } else { Err(Refusal::NotServing) }
}

fn derived(row: InboxRow, head: &Head) -> InboxRow {
    // Large groups have no receipts, so clear those left from when the group was small.
    let mut row = InboxRow { others_delivered_seq: Seq::ZERO, others_read_seq: Seq::ZERO, ..row };
    if head.last_seq < row.last_seq {
        return row;
    }
    row.fields.change(|fields| fields.settings_seq = head.settings_seq);
    InboxRow {
        name: Some(head.name.clone()),
        last_seq: head.last_seq,
        last_event_id: head.last_event_id,
        last_at_ms: head.last_at_ms,
        last_message_no: head.last_message_no,
        ..row
    }
}

#[cfg(test)]
mod tests {
    use tertulia_shard_map::{EventId, MessageNo};
    use tertulia_wire::cluster::GroupSize;

    use super::*;

    fn row(conversation: u128, last_at_ms: i64, size: GroupSize) -> InboxRow {
        InboxRow {
            conversation: ConversationId::from_u128(conversation),
            peer: None,
            name: Some("us".into()),
            size,
            joined_seq: Seq::new(1),
            left_seq: None,
            last_seq: Seq::new(4),
            last_event_id: EventId::from_u128(4),
            last_at_ms,
            last_message_no: MessageNo::new(3),
            read_seq: Seq::new(2),
            read_message_no: MessageNo::new(1),
            others_delivered_seq: Seq::ZERO,
            others_read_seq: Seq::ZERO,
            fields: Default::default(),
        }
    }

    #[test]
    fn inbox_pages_include_large_groups_in_order_and_without_gaps() {
        let small: Vec<InboxRow> = (1..=7).map(|number| row(number, 10 * number as i64, GroupSize::Small)).collect();
        let large = [row(20, 35, GroupSize::Large), row(21, 70, GroupSize::Large)];
        let (mut found, mut before) = (Vec::new(), None);
        loop {
            let mut page: Vec<InboxRow> =
                small.iter().filter(|row| before.is_none_or(|before| position(row) < before)).cloned().collect();
            page.reverse();
            let more = page.len() > 2;
            page.truncate(2);
            let (rows, has_more) = merge(page, more, large.to_vec(), before, 2);
            before = rows.last().map(position);
            found.extend(rows.into_iter().map(|row| row.conversation.to_u128()));
            if !has_more {
                break;
            }
        }
        assert_eq!(found, [21, 7, 6, 5, 4, 20, 3, 2, 1]);
    }

    #[test]
    fn large_groups_newer_than_the_requested_page_are_not_fetched_from_their_owners() {
        let stored = [row(20, 35, GroupSize::Large), row(21, 70, GroupSize::Large)];
        for (before, asked) in [(None, vec![20, 21]), (Some(70), vec![20]), (Some(30), vec![])] {
            let before = before.map(|last_at_ms| InboxPosition { last_at_ms, conversation: stored[0].conversation });
            let mut large = stored.to_vec();
            let above = take_those_above(&mut large, before);
            let ids: Vec<u128> = large.iter().map(|row| row.conversation.to_u128()).collect();
            assert_eq!((ids, above.len() + large.len()), (asked, 2));
        }
    }

    #[test]
    fn a_large_groups_row_is_updated_from_a_newer_head_only() {
        let head = |last_seq| Head {
            name: "all".into(),
            last_seq: Seq::new(last_seq),
            last_event_id: EventId::from_u128(last_seq.into()),
            last_at_ms: 90,
            last_message_no: MessageNo::new(8),
            settings_seq: None,
        };
        let derived_row = derived(row(20, 35, GroupSize::Large), &head(9));
        assert_eq!((derived_row.last_seq, derived_row.last_at_ms, derived_row.unread()), (Seq::new(9), 90, 7));
        assert_eq!(derived_row.name.as_deref(), Some("all"));
        assert_eq!(derived(row(20, 35, GroupSize::Large), &head(3)), row(20, 35, GroupSize::Large));
    }

    #[test]
    fn newer_groups_do_not_displace_one_that_the_user_has_read() {
        let group = |number: u64| {
            let read_seq = Seq::new(u64::from(number == 1));
            StoredInboxRow {
                row: InboxRow { read_seq, ..row(number.into(), 0, GroupSize::Large) },
                rev: Rev::new(number),
            }
        };
        let (current, further) = current_and_further((1..=CURRENT_MAX as u64 + 1).map(group).collect());
        assert_eq!((&current[0], current.len(), further), (&group(1).row, CURRENT_MAX, vec![group(2).row]));
    }
}
