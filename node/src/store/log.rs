//! Reads a slot's log for fan-out: events and current member standings, in id order.

use std::{
    collections::{BTreeMap, HashMap, HashSet},
    sync::Arc,
};
use tertulia_connect::sql;

use tertulia_shard_map::{ConversationId, DirectPair, Epoch, EventId, MessageNo, Seq, Slot, UserId};
use tertulia_wire::{
    EventKind, EventRecord, GroupBody, Replacement, Role,
    client::ConversationSettings,
    cluster::{
        ConversationView, DeliverEntry, DeliverEvent, DeliverStanding, GroupSize, Membership, Recipient, Standing,
    },
    decode_group,
};
use tokio_postgres::Row;
use uuid::Uuid;

use super::{
    DIRECT, LOG_READ_TIMEOUT, Store, StoreError,
    connections::planned::planned,
    conversation::conversations::{NEWEST_EVENTS, role},
    conversation::history::size,
    conversation::record::{RECORD_COLUMNS, open, record, record_columns},
    conversation_column, conversation_from, counter, event_column, event_from, slot_column,
    user::direct::is_blocked,
    user_column, user_from,
};
use crate::store::entry::{LogEntry, Mentions, Reach, is_announcement, mentions, staying};

/// A page of the log. Events, members and the journal are read in one snapshot, so that no entry is missed. Uses the
/// indexes on (id) and (standing_id), and primary keys. A direct conversation that a user has left, by an account merge
/// or a deletion, counts as blocked.
const LOG: &str = sql!(concat!(
    "SELECT e.standing, e.user_id, e.delivered_seq, e.read_seq, e.read_message_no, e.blocks_peer, \
            c.kind, c.direct_lo, c.direct_hi, c.name, c.large, \
            ",
    is_blocked!(),
    ", \
            (SELECT s.role FROM @members_ever s WHERE c.large AND s.slot = $1 AND s.conversation_id = c.id \
                AND s.user_id = e.sender_id AND e.seq BETWEEN s.joined_seq AND coalesce(s.left_seq, e.seq)), ",
    record_columns!(),
    ", c.deleted_seq, e.follows, CASE WHEN c.large AND e.kind = @message THEN c.settings END \
     FROM ((SELECT false AS standing, NULL::uuid AS user_id, 0::bigint AS delivered_seq, 0::bigint AS read_seq, \
                    0::bigint AS read_message_no, false AS blocks_peer, x.id, x.conversation_id, x.seq, x.message_no, x.kind, \
                    x.sender_id, x.created_at_ms, x.temp_id, x.body, x.target_seq, x.target_id, x.edited_at_ms, x.deleted_at_ms, \
                    x.timer_s, x.on_behalf, x.silent, x.keeps_unread, false AS follows \
             FROM event x WHERE x.slot = $1 AND x.id > $2 ORDER BY x.id LIMIT $3) \
            UNION ALL \
            (SELECT true, m.user_id, m.delivered_seq, m.read_seq, m.read_message_no, m.blocks_peer, \
                    m.standing_id, m.conversation_id, 0, 0, 0::smallint, m.user_id, 0, '', ''::bytea, NULL, NULL, NULL, NULL, NULL, false, false, false, \
                    @m_is_follower \
             FROM @readers_ever m WHERE m.slot = $1 AND m.standing_id > $2 ORDER BY m.standing_id LIMIT $3) \
            UNION ALL \
            (SELECT true, j.user_id, greatest(j.delivered_seq, m.delivered_seq), greatest(j.read_seq, m.read_seq), \
                    greatest(j.read_message_no, m.read_message_no), m.blocks_peer, \
                    j.standing_id, j.conversation_id, 0, 0, 0::smallint, j.user_id, 0, '', ''::bytea, NULL, NULL, NULL, NULL, NULL, false, false, false, \
                    @m_is_follower \
             FROM journaled_marks($1) j CROSS JOIN LATERAL (SELECT * FROM @readers_ever y WHERE y.slot = $1 \
                 AND y.conversation_id = j.conversation_id AND y.user_id = j.user_id LIMIT 1) m \
             WHERE j.key > $2 AND j.standing_id > $2 AND (m.standing_id < j.standing_id) IS NOT FALSE \
             ORDER BY j.key, j.place LIMIT $3)) e \
     JOIN conversation c ON c.slot = $1 AND c.id = e.conversation_id ORDER BY e.id LIMIT $3"
));
macro_rules! spans {
    ($from:literal) => {
        concat!(
            "SELECT m.conversation_id, m.user_id, m.joined_seq, m.left_seq, first_seq_of(m), @m_is_follower FROM ",
            $from
        )
    };
}
/// Every member and follower that groups have now or had, by primary key.
const MEMBERS: &str = sql!(spans!("member m WHERE m.slot = $1 AND m.conversation_id = ANY ($2)"));
/// The same, without the members.
const FOLLOWERS: &str =
    sql!(spans!("@readers_ever m WHERE m.slot = $1 AND m.conversation_id = ANY ($2) AND @m_is_follower"));
/// Those of these users who are or were members or followers of the large groups, by primary key.
const NAMED: &str = sql!(spans!(
    "unnest($2::uuid[], $3::uuid[]) AS want (id, user_id) \
     JOIN @readers_ever m ON m.slot = $1 AND m.conversation_id = want.id AND m.user_id = want.user_id"
));
/// Members who wrote in groups lately, by the partition's index on (conversation_id, seq) and by primary key.
const SENDERS: &str = sql!(
    "SELECT DISTINCT want.id, e.sender_id FROM unnest($2::uuid[]) AS want (id) \
     CROSS JOIN LATERAL (SELECT x.sender_id, x.kind FROM event x WHERE x.slot = $1 AND x.conversation_id = want.id \
                         ORDER BY x.seq DESC LIMIT $3) e \
     JOIN @members m ON m.slot = $1 AND m.conversation_id = want.id AND m.user_id = e.sender_id \
     WHERE e.kind = @message"
);

/// A user's latest time as a member or follower.
struct MemberSpan {
    joined_seq: Seq,
    left_seq: Option<Seq>,
    /// The first event that they may read.
    first_seq: Seq,
    follows: bool,
}

type MemberSpans = BTreeMap<UserId, MemberSpan>;

impl MemberSpan {
    /// `None` for an event outside the span.
    fn membership(&self, record: &EventRecord, size: GroupSize) -> Option<Membership> {
        let (from, membership) = match self.follows {
            true => (self.joined_seq.next(), Membership::Follows),
            false => (self.joined_seq, Membership::of_member(self.first_seq, record, size)),
        };
        (from..=self.left_seq.unwrap_or(record.seq)).contains(&record.seq).then_some(membership)
    }
}

/// A log entry whose recipients are not yet resolved.
struct Found {
    entry: DeliverEntry,
    conversation: ConversationId,
    /// Set for an event that may change the members.
    change: Option<GroupBody>,
    /// Whether the event goes to all followers of a large room.
    is_announcement: bool,
    /// The user of a standing, if they are or were a follower.
    follower: Option<UserId>,
    /// For an event of a large group: its sender and whom it mentions, including non-members.
    named: Mentions,
    /// The conversation's latest deletion; zero if there was none.
    deleted_seq: Seq,
}

impl Store {
    /// Entries of a slot's log after `after`, in order; fewer than `limit` where that is its end. Only for the slot's owner:
    /// where the slot has left the store, its partitions there are empty.
    pub async fn log_page(
        &self,
        slot: Slot,
        epoch: Epoch,
        after: EventId,
        limit: u32,
    ) -> Result<Vec<LogEntry>, StoreError> {
        let reading = async {
            let page = self.read_log(slot, after, limit).await?;
            // Check ownership after the read: an unchanged epoch proves that this node was the owner during it.
            if self.owned(&[(slot, epoch)]).await?.is_empty() { Err(StoreError::NotOwner) } else { Ok(page) }
        };
        tokio::time::timeout(LOG_READ_TIMEOUT, reading).await.map_err(|_| StoreError::Unavailable(None))?
    }

    async fn read_log(&self, slot: Slot, after: EventId, limit: u32) -> Result<Vec<LogEntry>, StoreError> {
        let client = self.loader().await?;
        let slot = slot_column(slot);
        let statement = planned(&client, LOG, slot).await?;
        let rows = client.query(&statement, &[&slot, &event_column(after), &i64::from(limit)]).await?;
        let mut found = rows.iter().map(found).collect::<Result<Vec<Found>, StoreError>>()?;
        // Only a user's newest standing is stored, and it may have replaced the one that started their following. So
        // add the state of the following to every standing of a follower.
        let followers = Vec::from_iter(found.iter().filter_map(|it| Some((it.conversation, it.follower?))));
        let followings = self.followings(&client, slot, &followers).await?;
        for it in &mut found {
            if let (DeliverEntry::Standing(standing), Some(user)) = (&mut it.entry, it.follower) {
                standing.following = followings.get(&(it.conversation, user)).cloned().map(Box::new);
            }
        }

        let groups = |wanted: &dyn Fn(&Found) -> bool| -> Vec<Uuid> {
            let ids: HashSet<ConversationId> = found.iter().filter(|it| wanted(it)).map(|it| it.conversation).collect();
            ids.into_iter().map(conversation_column).collect()
        };
        let to_all = groups(&|it| it.concerns_all_members());
        let to_senders = groups(&|it| it.concerns_senders());
        let named = found.iter().flat_map(|it| it.named.users.iter().map(|user| (it.conversation, *user)));
        let named: HashSet<(Uuid, Uuid)> = named
            .map(|(conversation, user)| (conversation_column(conversation), user_column(user)))
            .filter(|(conversation, _)| !to_all.contains(conversation))
            .collect();
        let mut members: HashMap<ConversationId, MemberSpans> = HashMap::new();
        let mut senders: HashMap<ConversationId, Vec<UserId>> = HashMap::new();
        let mut member_rows = Vec::new();
        for (sql, groups) in [(MEMBERS, to_all), (FOLLOWERS, groups(&|it| it.is_announcement))] {
            if !groups.is_empty() {
                let statement = planned(&client, sql, slot).await?;
                member_rows.extend(client.query(&statement, &[&slot, &groups]).await?);
            }
        }
        if !named.is_empty() {
            let (conversations, users): (Vec<Uuid>, Vec<Uuid>) = named.into_iter().unzip();
            let statement = planned(&client, NAMED, slot).await?;
            member_rows.extend(client.query(&statement, &[&slot, &conversations, &users]).await?);
        }
        for row in member_rows {
            let span = MemberSpan {
                joined_seq: Seq::new(counter(row.try_get(2)?)),
                left_seq: row.try_get::<_, Option<i64>>(3)?.map(|seq| Seq::new(counter(seq))),
                first_seq: Seq::new(counter(row.try_get(4)?)),
                follows: row.try_get(5)?,
            };
            members.entry(conversation_from(row.try_get(0)?)).or_default().insert(user_from(row.try_get(1)?), span);
        }
        if !to_senders.is_empty() {
            let statement = planned(&client, SENDERS, slot).await?;
            for row in client.query(&statement, &[&slot, &to_senders, &(NEWEST_EVENTS as i64)]).await? {
                senders.entry(conversation_from(row.try_get(0)?)).or_default().push(user_from(row.try_get(1)?));
            }
        }
        let nobody = MemberSpans::new();
        let of = |id| (members.get(&id).unwrap_or(&nobody), senders.get(&id).map_or(&[][..], Vec::as_slice));
        Ok(found.into_iter().map(|found| found.addressed(of)).collect())
    }
}

impl Found {
    fn concerns_all_members(&self) -> bool {
        match &self.entry {
            DeliverEntry::Event(event) if event.record.seq <= self.deleted_seq => event.record.seq == self.deleted_seq,
            DeliverEntry::Event(event) => match event.view {
                ConversationView::Direct { blocked, .. } => {
                    blocked || matches!(event.record.kind, EventKind::Edit | EventKind::Joined)
                }
                ConversationView::Group { size: GroupSize::Small, .. } => true,
                ConversationView::Group { size: GroupSize::Large, .. } => {
                    let is_update = event.record.kind == EventKind::Updated;
                    let changes_rows = |it: &GroupBody| it.became_large || is_update && it.notify.is_some();
                    self.named.all || self.change.as_ref().is_some_and(changes_rows)
                }
            },
            DeliverEntry::Standing(standing) => matches!(standing.view, ConversationView::Direct { blocked: true, .. }),
        }
    }

    fn concerns_senders(&self) -> bool {
        matches!(
            &self.entry,
            DeliverEntry::Standing(DeliverStanding {
                view: ConversationView::Group { size: GroupSize::Small, .. },
                ..
            })
        )
    }

    fn addressed<'a>(self, of: impl Fn(ConversationId) -> (&'a MemberSpans, &'a [UserId])) -> LogEntry {
        let (members, senders) = of(self.conversation);
        let to_all = self.concerns_all_members();
        let has_lost_members = || members.values().any(|it| it.left_seq.is_some());
        let (recipients, reach): (Arc<[Recipient]>, Reach) = match &self.entry {
            // A conversation's deletion goes to all current and former members. Earlier events go to nobody.
            DeliverEntry::Event(event) if event.record.seq <= self.deleted_seq => {
                let users = members.keys().filter(|_| to_all);
                (users.map(|&user| Recipient { user, membership: Membership::Leaves }).collect(), Reach::Recipients)
            }
            DeliverEntry::Event(DeliverEvent { view: ConversationView::Direct { pair, .. }, .. }) if !to_all => {
                (both(*pair), Reach::Recipients)
            }
            DeliverEntry::Standing(DeliverStanding { view: ConversationView::Direct { pair, .. }, .. })
                if !has_lost_members() =>
            {
                (both(*pair), Reach::Recipients)
            }
            DeliverEntry::Standing(DeliverStanding { view: ConversationView::Direct { .. }, .. }) => {
                (staying(members.keys().copied()), Reach::Recipients)
            }
            DeliverEntry::Event(event) => {
                let changing = changing(&event.record, self.change.as_ref());
                let (size, reach) = match event.view {
                    ConversationView::Group { size: GroupSize::Large, .. } => (GroupSize::Large, Reach::Interested),
                    _ => (GroupSize::Small, Reach::Recipients),
                };
                let recipient = |(&user, span): (&UserId, &MemberSpan)| {
                    Some(Recipient { user, membership: span.membership(&event.record, size)? })
                };
                let now: Vec<Recipient> = if to_all || self.is_announcement {
                    let concerned =
                        members.iter().filter(|(user, span)| to_all || span.follows || self.named.users.contains(user));
                    concerned.filter_map(recipient).collect()
                } else {
                    self.named
                        .users
                        .iter()
                        .filter_map(|user| members.get_key_value(user))
                        .filter_map(recipient)
                        .collect()
                };
                let stays = now.into_iter().filter(|stays| !changing.iter().any(|it| it.user == stays.user));
                (stays.chain(changing.iter().copied()).collect(), reach)
            }
            DeliverEntry::Standing(standing) => {
                let own = standing.standing.user;
                let others = senders.iter().copied().filter(|user| *user != own && self.follower.is_none());
                (staying(std::iter::once(own).chain(others)), Reach::Recipients)
            }
        };
        LogEntry { entry: self.entry, recipients, reach }
    }
}

/// Both users of a direct conversation, once where they are the same.
pub fn both(pair: DirectPair) -> Arc<[Recipient]> {
    let hi = (pair.lo() != pair.hi()).then_some(pair.hi());
    staying(std::iter::once(pair.lo()).chain(hi))
}

/// The users whose membership an event changes.
fn changing(record: &EventRecord, change: Option<&GroupBody>) -> Vec<Recipient> {
    let Some(change) = change else { return Vec::new() };
    let as_membership = |membership| move |user| Recipient { user, membership };
    match record.kind {
        EventKind::Created | EventKind::Joined => {
            change.members.iter().map(|it| it.user).map(as_membership(Membership::Joins)).collect()
        }
        // A `Left` event also lists the new owner, if there is one, who stays.
        EventKind::Left => {
            let gone = change.members.iter().filter(|it| it.role == Role::Member);
            gone.map(|it| it.user).map(as_membership(Membership::Leaves)).collect()
        }
        EventKind::Updated if record.conversation.is_direct() => {
            let both = |it: &Replacement| {
                [as_membership(Membership::Joins)(it.into), as_membership(Membership::Leaves)(it.from)]
            };
            change.replacement.iter().flat_map(both).collect()
        }
        _ => Vec::new(),
    }
}

fn found(row: &Row) -> Result<Found, StoreError> {
    let view = view(row, 6)?;
    let first = 13;
    let deleted_seq = Seq::new(counter(row.try_get(first + RECORD_COLUMNS)?));
    if !row.try_get::<_, bool>(0)? {
        let record = record(row, first)?;
        let conversation = record.conversation;
        let change = match record.kind {
            EventKind::Created | EventKind::Joined | EventKind::Left => {
                Some(decode_group(&record.body).map_err(|_| StoreError::Unreadable("event.body"))?)
            }
            EventKind::Updated => decode_group(&record.body).ok(),
            _ => None,
        };
        let (named, is_announcement) = match view {
            ConversationView::Group { size: GroupSize::Large, .. } => {
                let sender_role = row.try_get::<_, Option<i16>>(12)?.map(role).transpose()?;
                let is_announcement = is_announcement(&record, sender_role)
                    && open(row, first + RECORD_COLUMNS + 2)?.get().is_some_and(ConversationSettings::is_room);
                (mentions(record.kind, &record.body).with(record.sender), is_announcement)
            }
            _ => (Mentions::default(), false),
        };
        let entry = DeliverEntry::Event(DeliverEvent { record, view, origin: None, trace: None });
        return Ok(Found { entry, conversation, change, is_announcement, follower: None, named, deleted_seq });
    }
    let conversation = conversation_from(row.try_get(first + 1)?);
    let seq = |index| -> Result<Seq, StoreError> { Ok(Seq::new(counter(row.try_get(index)?))) };
    let standing = DeliverStanding {
        id: event_from(row.try_get(first)?),
        conversation,
        view,
        standing: Standing {
            user: user_from(row.try_get(1)?),
            delivered_seq: seq(2)?,
            read_seq: seq(3)?,
            read_message_no: MessageNo::new(counter(row.try_get(4)?)),
            blocks_peer: row.try_get(5)?,
        },
        origin: None,
        following: None,
    };
    let follower = row.try_get::<_, bool>(first + RECORD_COLUMNS + 1)?.then_some(standing.standing.user);
    let entry = DeliverEntry::Standing(standing);
    Ok(Found {
        entry,
        conversation,
        change: None,
        is_announcement: false,
        follower,
        named: Mentions::default(),
        deleted_seq,
    })
}

/// Reads the columns from `first` on: kind, direct_lo, direct_hi, name, large, blocked.
fn view(row: &Row, first: usize) -> Result<ConversationView, StoreError> {
    if row.try_get::<_, i16>(first)? == DIRECT {
        let user = |index| -> Result<UserId, StoreError> {
            row.try_get::<_, Option<Uuid>>(index)?.map(user_from).ok_or(StoreError::Unreadable("conversation.direct"))
        };
        let pair = DirectPair::new(user(first + 1)?, user(first + 2)?);
        return Ok(ConversationView::Direct { pair, blocked: row.try_get(first + 5)? });
    }
    Ok(ConversationView::Group { name: row.try_get(first + 3)?, size: size(row.try_get(first + 4)?) })
}

const _: () = assert!(RECORD_COLUMNS == 17, "LOG names the same columns");
