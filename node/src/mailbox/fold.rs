//! Folds the log and the members' standings into one inbox row. Pure. Incremental folding gives the same row as folding
//! from the start, even if entries are duplicated or replayed.

use tertulia_shard_map::{ConversationId, EventId, MessageNo, Seq, UserId};
use tertulia_wire::{
    EventKind, EventRecord, GroupBody, Open, Replacement, Target, Trace,
    client::Notify,
    cluster::{
        ConversationView, DeliverEvent, DeliverStanding, GroupSize, InboxRow, Keep, Membership, OPENED, RowFields,
        Standing,
    },
    decode_group,
};

use super::{deletion, following, rewind};
use crate::store::entry::mentions;

/// How many of a user's own messages after the read mark an inbox row tracks. Older ones may count as unread until the
/// user has caught up.
const SENT_ON_BEHALF_MAX: usize = 32;

/// What a row needs to know of an event.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct EventFacts {
    pub conversation: ConversationId,
    pub sender: UserId,
    pub id: EventId,
    pub seq: Seq,
    pub message_no: MessageNo,
    pub created_at_ms: i64,
    pub kind: EventKind,
    pub is_imported: bool,
    pub is_on_behalf: bool,
    /// Whether it marks the events before it as read by its sender.
    pub is_reading: bool,
    pub counts_as_message: bool,
    pub view: ConversationView,
    /// The seq of the conversation's current settings, if the event updates them or adds members.
    pub settings_seq: Option<Seq>,
    /// The first seq that new members may read, if their history starts before this event.
    pub first_seq: Option<Seq>,
    pub ends_conversation: bool,
    /// Whether it only records the conversation's team, which users do not see.
    pub is_bookkeeping: bool,
    /// Set by an update of a direct conversation, and copied to [`RowFields`].
    pub has_key: bool,
    pub hides_presence: bool,
    /// Whether the back end opens a direct conversation with it.
    pub opens: bool,
    /// The group's default, if the event carries it.
    pub default_notify: Option<Notify>,
    /// The joining users who start with mentions, because the group is at its limit.
    pub over_limit: Box<[UserId]>,
    /// Whom a large group's message mentions by name. Not used by the row.
    pub mentioned: Box<[UserId]>,
    /// Set if the event transfers a membership in an account merge.
    pub inheritance: Option<Box<Inheritance>>,
    /// Not used by the row; it is passed on to later steps.
    pub trace: Option<Trace>,
    /// The message that the event deletes. Not used by the row either.
    pub deletes: Option<Box<Target>>,
}

/// The state that the remaining user's inbox row takes over in an account merge.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Inheritance {
    pub replacement: Replacement,
    /// The other user, in a direct conversation.
    pub peer: Option<UserId>,
}

impl EventFacts {
    pub fn new(record: &EventRecord, view: ConversationView) -> Self {
        let mut facts = Self {
            conversation: record.conversation,
            sender: record.sender,
            id: record.id,
            seq: record.seq,
            message_no: record.message_no,
            created_at_ms: record.created_at_ms,
            kind: record.kind,
            is_imported: record.is_imported(),
            is_on_behalf: record.is_on_behalf(),
            is_reading: record.is_reading(),
            counts_as_message: false,
            view,
            settings_seq: None,
            first_seq: None,
            ends_conversation: false,
            is_bookkeeping: false,
            has_key: false,
            hides_presence: false,
            opens: false,
            default_notify: None,
            over_limit: Box::default(),
            mentioned: Box::default(),
            inheritance: None,
            trace: None,
            deletes: None,
        };
        match record.kind {
            EventKind::Message => {
                facts.counts_as_message = !record.is_silent();
                if size_of(&facts.view) == GroupSize::Large {
                    facts.mentioned = mentions(record.kind, &record.body).users.into();
                }
            }
            EventKind::Delete => facts.deletes = record.target.map(Box::new),
            EventKind::Left => facts.ends_conversation = record.ends_conversation(),
            EventKind::Updated => {
                facts.read_body(record);
                facts.settings_seq = Some(record.seq);
            }
            EventKind::Created | EventKind::Joined => facts.read_body(record),
            _ => {}
        }
        facts
    }

    /// Whether it is another user's shadowed event.
    fn is_hidden_from(&self, user: UserId) -> bool {
        self.kind.behind_shadow().is_some() && self.sender != user
    }

    /// Whether it would show the user a direct conversation that has nothing in it for them.
    pub fn announces_nothing_to(&self, user: UserId) -> bool {
        self.is_hidden_from(user) && self.conversation.is_direct() && self.message_no == MessageNo::ZERO
    }

    fn read_body(&mut self, record: &EventRecord) {
        let Ok(body) = decode_group(&record.body) else { return };
        self.settings_seq = body.settings_seq.or(body.settings.get().map(|it| it.seq));
        self.first_seq = body.first_seq;
        self.default_notify = body.notify;
        self.over_limit =
            body.members.iter().skip(body.over_limit_from.unwrap_or(usize::MAX)).map(|it| it.user).collect();
        self.opens = body.changed.iter().any(|name| name == OPENED);
        self.is_bookkeeping = record.kind == EventKind::Updated
            && !body.changed.is_empty()
            && body.changed.iter().all(|name| ["team", "teamless", "spans_teams"].contains(&name.as_str()));
        if let Some(settings) = body.settings.get().filter(|_| record.conversation.is_direct()) {
            self.has_key = settings.key.is_some();
            self.hides_presence = settings.closed || self.has_key && settings.continued_in.is_some();
        }
        self.inheritance = body.replacement.map(|replacement| {
            let peer = body.settings.get().and_then(|it| it.continued_in?.peer_of(replacement.into));
            Box::new(Inheritance { replacement, peer })
        });
    }
}

impl From<&DeliverEvent> for EventFacts {
    fn from(event: &DeliverEvent) -> Self {
        Self { trace: event.trace, ..Self::new(&event.record, event.view.clone()) }
    }
}

/// The other user of a direct conversation. `None` for a group, or if `user` became a member by an account merge.
pub fn peer_of(view: &ConversationView, user: UserId) -> Option<UserId> {
    match view {
        ConversationView::Direct { pair, .. } if pair.lo() == user => Some(pair.hi()),
        ConversationView::Direct { pair, .. } => (pair.hi() == user).then_some(pair.lo()),
        ConversationView::Group { .. } => None,
    }
}

pub fn size_of(view: &ConversationView) -> GroupSize {
    match view {
        ConversationView::Direct { .. } => GroupSize::Small,
        ConversationView::Group { size, .. } => *size,
    }
}

/// Whether the recipient may see this standing. Another user's standing is hidden while the conversation is blocked.
pub fn is_visible_to(recipient: UserId, standing: &DeliverStanding) -> bool {
    let blocked = matches!(standing.view, ConversationView::Direct { blocked: true, .. });
    standing.standing.user == recipient || !blocked
}

/// Whether this standing is pushed to the recipient's sessions. A standing without a watermark only reports a block,
/// and a user who was never written to must not learn of being unblocked.
pub fn is_pushed(recipient: UserId, standing: &DeliverStanding) -> bool {
    is_visible_to(recipient, standing) && standing.standing.delivered_seq > Seq::ZERO
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Folded {
    Changed(InboxRow),
    /// The event is a duplicate, or does not affect this row.
    Unchanged,
    /// Events after this seq are missing in between.
    Gap {
        after: Seq,
    },
}

/// Folds an event into the row of a recipient.
pub fn fold(row: Option<&InboxRow>, user: UserId, membership: Membership, event: &EventFacts) -> Folded {
    let gone_back = row.filter(|row| rewind::has_gone_back(row, event)).map(|row| rewind::before(row, event));
    let row = gone_back.as_ref().or(row);
    if row.is_some_and(|row| event.seq <= row.last_seq) {
        return Folded::Unchanged;
    }
    match (row, membership) {
        _ if event.ends_conversation => Folded::Changed(deletion::tombstone(row, user, event)),
        (_, Membership::Joins) => Folded::Changed(begin(row, user, event)),
        (_, Membership::Follows) => Folded::Changed(apply(row, user, membership, event)),
        (Some(row), _) if row.left_seq.is_some() => Folded::Unchanged,
        // Gaps are normal in a large group, which delivers only the events that concern the user.
        (Some(row), _) if size_of(&event.view) == GroupSize::Large || event.seq == row.last_seq.next() => {
            Folded::Changed(advance(row, user, membership, event))
        }
        (None, _) if event.conversation.is_direct() && event.seq == Seq::ZERO.next() => {
            Folded::Changed(begin(None, user, event))
        }
        _ => Folded::Gap { after: row.map_or(Seq::ZERO, |row| row.last_seq) },
    }
}

/// Folds in the missing events that could be fetched. A row holds positions in the log, not sums, so an event that is still
/// missing can only leave `joined_seq` or the read marks wrong.
pub fn fill(
    row: Option<&InboxRow>,
    user: UserId,
    missing: &[EventRecord],
    view: &ConversationView,
) -> Option<InboxRow> {
    let mut filled = row.cloned();
    for record in missing {
        let event = EventFacts::new(record, view.clone());
        let follows = filled.as_ref().map_or(Seq::ZERO, |row| row.last_seq).next() == event.seq;
        // A gap in the user's visible history means that the user left and rejoined.
        let names_user = |body: GroupBody| body.members.iter().any(|it| it.user == user);
        let joins = record.kind == EventKind::Joined && decode_group(&record.body).is_ok_and(names_user);
        let membership = match follows && !joins && (filled.is_some() || event.conversation.is_direct()) {
            true => Membership::Stays,
            false => Membership::Joins,
        };
        if let Folded::Changed(changed) = fold(filled.as_ref(), user, membership, &event) {
            filled = Some(changed);
        }
    }
    filled
}

/// Applies the event to the row, ignoring any gap before it.
pub fn apply(row: Option<&InboxRow>, user: UserId, membership: Membership, event: &EventFacts) -> InboxRow {
    match (row, membership) {
        (Some(row), Membership::Stays | Membership::StaysSince(_) | Membership::Leaves) => {
            advance(row, user, membership, event)
        }
        (Some(row), Membership::Follows) if row.left_seq.is_none() => advance(row, user, membership, event),
        (_, Membership::Follows) => advance(&following::before_standing(row, event), user, membership, event),
        (None, Membership::Leaves) => advance(&begin(None, user, event), user, membership, event),
        _ => begin(row, user, event),
    }
}

/// Builds the row from the first event that the user sees. In a group, that is the user's latest joining.
fn begin(row: Option<&InboxRow>, user: UserId, event: &EventFacts) -> InboxRow {
    let (name, is_direct) = match &event.view {
        ConversationView::Direct { .. } => (None, true),
        ConversationView::Group { name, .. } => (Some(name.clone()), false),
    };
    // Users join a direct conversation only after its deletion.
    let meets_again = is_direct && event.kind == EventKind::Joined;
    let mut fields = match meets_again {
        true => deletion::fields_after(row, Seq::new(event.seq.get().saturating_sub(1))),
        false => row.map(|row| row.fields.clone()).unwrap_or_default(),
    };
    if row.is_some_and(InboxRow::is_of_follower) {
        fields.change(|it| it.following = None);
    }
    let mut begun = InboxRow {
        conversation: event.conversation,
        peer: peer_of(&event.view, user),
        name,
        size: size_of(&event.view),
        joined_seq: if is_direct && !meets_again { Seq::ZERO.next() } else { event.first_seq.unwrap_or(event.seq) },
        left_seq: None,
        last_seq: event.seq,
        last_event_id: event.id,
        last_at_ms: event.created_at_ms,
        last_message_no: event.message_no,
        read_seq: Seq::ZERO,
        read_message_no: MessageNo::ZERO,
        others_delivered_seq: row.map_or(Seq::ZERO, |row| row.others_delivered_seq),
        others_read_seq: row.map_or(Seq::ZERO, |row| row.others_read_seq),
        fields: with_settings(fields, event),
    };
    // Events from before joining count as read. A new direct conversation has no earlier events.
    if !is_direct || meets_again {
        read_up_to(&mut begun, event.seq, event.message_no);
    } else if event.sender == user {
        fold_own(&mut begun, event);
    } else if event.is_hidden_from(user) {
        hide(&mut begun);
    }
    inherit(&mut begun, row, user, event);
    note_acceptance(&mut begun, user, event);
    if matches!(event.kind, EventKind::Created | EventKind::Joined) {
        // The group forgets a choice when its member joins again. It need not know of one for less than its default.
        let choice = match notify_of(&begun).0 {
            Notify::Nothing => Notify::Nothing,
            _ if event.over_limit.contains(&user) => Notify::Mentions,
            Notify::All => Notify::Unset,
            choice => choice,
        };
        set_notify(&mut begun, (choice, event.default_notify.unwrap_or_default()));
    }
    begun
}

/// The user's choice of notifications, and the group's default.
pub fn notify_of(row: &InboxRow) -> (Notify, Notify) {
    row.fields.get().and_then(|it| it.kept.as_ref()).map(|kept| (kept.notify, kept.default_notify)).unwrap_or_default()
}

fn set_notify(row: &mut InboxRow, new: (Notify, Notify)) {
    if notify_of(row) != new {
        row.fields.change(|fields| {
            let kept = fields.kept.get_or_insert_default();
            ((kept.notify, kept.default_notify), kept.version) = (new, kept.version + 1);
        });
    }
}

/// If the event merges another user into this one: the row starts where that user's did, and keeps what either has read.
fn inherit(row: &mut InboxRow, before: Option<&InboxRow>, user: UserId, event: &EventFacts) {
    let Some(inheritance) = &event.inheritance else { return };
    let Inheritance { replacement, peer } = &**inheritance;
    if replacement.into == user {
        let own = before.map(|row| (row.read_seq, row.read_message_no)).unwrap_or_default();
        (row.read_seq, row.read_message_no) = own;
        row.fields
            .change(|it| it.sent_on_behalf = before.map(|row| row.fields.value().sent_on_behalf).unwrap_or_default());
        read_up_to(row, replacement.read_seq, replacement.read_message_no);
        (row.peer, row.joined_seq) = (*peer, replacement.joined_seq);
        row.others_delivered_seq = row.others_delivered_seq.max(replacement.others_delivered_seq);
        row.others_read_seq = row.others_read_seq.max(replacement.others_read_seq);
    }
}

/// A user accepts a direct conversation by writing in it. The back end's opening accepts it for both.
fn note_acceptance(row: &mut InboxRow, user: UserId, event: &EventFacts) {
    let Some(peer) = row.peer.filter(|peer| *peer != user) else { return };
    let is_by = |who| event.opens || event.kind == EventKind::Message && event.sender == who;
    let before = row.fields.get().map_or((None, None), |it| (it.accepts, it.accepted));
    let begins = event.seq == row.joined_seq && event.inheritance.is_none();
    let next = |known: Option<bool>, who| if is_by(who) { Some(true) } else { known.or(begins.then_some(false)) };
    let after = (next(before.0, user), next(before.1, peer));
    if after != before {
        row.fields.change(|it| (it.accepts, it.accepted) = after);
    }
}

fn with_settings(mut fields: Open<RowFields>, event: &EventFacts) -> Open<RowFields> {
    fields.change(|it| {
        (it.settings_seq, it.has_key, it.hides_presence) = (event.settings_seq, event.has_key, event.hides_presence);
    });
    fields
}

fn advance(row: &InboxRow, user: UserId, membership: Membership, event: &EventFacts) -> InboxRow {
    let name = match &event.view {
        ConversationView::Direct { .. } => None,
        // A redelivered event carries the group's current name, which a member who has left must not learn.
        ConversationView::Group { .. } if membership == Membership::Leaves => row.name.clone(),
        ConversationView::Group { name, .. } => Some(name.clone()),
    };
    let mut changed = InboxRow {
        name,
        size: size_of(&event.view),
        left_seq: (membership == Membership::Leaves).then_some(event.seq),
        last_seq: event.seq,
        last_event_id: event.id,
        // Imported history, or an edit that a moderator releases, must not move the conversation down the list.
        last_at_ms: if event.is_imported || event.is_on_behalf {
            event.created_at_ms.max(row.last_at_ms)
        } else {
            event.created_at_ms
        },
        last_message_no: event.message_no,
        ..row.clone()
    };
    if event.settings_seq.is_some() {
        changed.fields = with_settings(changed.fields, event);
    }
    if let Some(default) = event.default_notify {
        set_notify(&mut changed, (notify_of(row).0, default));
    }
    if event.is_bookkeeping || event.is_hidden_from(user) {
        changed.last_at_ms = row.last_at_ms;
        if row.fields.get().and_then(|it| it.kept.as_ref()).is_some_and(|kept| kept.is_hidden_at(row.last_seq)) {
            hide(&mut changed);
        }
    }
    if event.sender == user {
        fold_own(&mut changed, event);
    }
    inherit(&mut changed, Some(row), user, event);
    note_acceptance(&mut changed, user, event);
    changed
}

/// Keeps the conversation off the user's list until its next event.
fn hide(row: &mut InboxRow) {
    row.fields.change(|fields| {
        let kept = fields.kept.get_or_insert_default();
        (kept.hidden_seq, kept.version) = (kept.hidden_seq.max(row.last_seq), kept.version + 1);
    });
}

/// Folds the user's own event, which marks everything before it as read. A message that was sent on the user's behalf,
/// or before the user had seen everything, leaves the unread count unchanged.
fn fold_own(row: &mut InboxRow, event: &EventFacts) {
    if event.is_reading {
        read_up_to(row, event.seq, event.message_no);
    } else if event.counts_as_message && event.seq > row.read_seq {
        row.read_message_no = row.read_message_no.next().min(event.message_no);
        row.fields.change(|RowFields { sent_on_behalf, .. }| {
            sent_on_behalf.push(event.seq);
            sent_on_behalf.drain(..sent_on_behalf.len().saturating_sub(SENT_ON_BEHALF_MAX));
        });
    }
}

fn read_up_to(row: &mut InboxRow, seq: Seq, message_no: MessageNo) {
    if seq <= row.read_seq {
        return;
    }
    let sent_on_behalf = |row: &InboxRow| row.fields.get().map_or(0, |it| it.sent_on_behalf.len() as u64);
    if sent_on_behalf(row) > 0 {
        row.fields.change(|it| it.sent_on_behalf.retain(|sent| *sent > seq));
    }
    row.read_seq = seq;
    row.read_message_no = row.read_message_no.max(MessageNo::new(message_no.get() + sent_on_behalf(row)));
}

/// Applies a standing to the row; `None` if nothing changes. A user who has left gets no more of others' watermarks.
pub fn stand(row: &InboxRow, user: UserId, standing: &Standing) -> Option<InboxRow> {
    let mut changed = row.clone();
    if standing.user == user {
        read_up_to(&mut changed, standing.read_seq, standing.read_message_no);
    } else if row.left_seq.is_none() {
        changed.others_delivered_seq = row.others_delivered_seq.max(standing.delivered_seq);
        changed.others_read_seq = row.others_read_seq.max(standing.read_seq);
    }
    (changed != *row).then_some(changed)
}

/// Applies a change of the user's own state (pinned, archived, draft and so on); `None` if nothing changes.
pub fn keep(row: &InboxRow, keep: &Keep) -> Option<InboxRow> {
    if row.is_deleted() {
        return None;
    }
    let (mut fields, change) = (row.fields.value(), keep.change.value());
    let before = fields.kept.clone().unwrap_or_default();
    let mut kept = before.clone();
    kept.apply(&change, &keep.threads_read);
    if let Some(range) = &keep.unreadable {
        range.apply_to(&mut kept.unreadable);
    }
    // Cap the cleared position of a former member. The node that owns the conversation checks it only for current ones.
    kept.cleared_seq = kept.cleared_seq.min(row.left_seq.unwrap_or(kept.cleared_seq));
    if kept != before {
        kept.version += 1;
        fields.kept = Some(kept);
    }
    fields.decides_mute |= change.muted_until_ms.is_some();
    (fields != row.fields.value()).then(|| InboxRow { fields: Open::new(fields), ..row.clone() })
}

/// Whether `new` differs from `old` only in the positions that each message and each mark moves.
pub fn only_advances(old: &InboxRow, new: &InboxRow) -> bool {
    let InboxRow {
        conversation,
        peer,
        name,
        size,
        joined_seq,
        left_seq,
        fields,
        last_seq: _,
        last_event_id: _,
        last_at_ms: _,
        last_message_no: _,
        read_seq: _,
        read_message_no: _,
        others_delivered_seq: _,
        others_read_seq: _,
    } = new;
    (conversation, peer, name, size) == (&old.conversation, &old.peer, &old.name, &old.size)
        && (joined_seq, left_seq, fields) == (&old.joined_seq, &old.left_seq, &old.fields)
}
