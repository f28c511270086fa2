//! A conversation's state as cached by its lane.

use std::{
    collections::{HashMap, VecDeque},
    sync::Arc,
};

use tertulia_shard_map::{ConversationId, DirectPair, MessageNo, Seq, Slot, UserId};
use tertulia_wire::{
    EventKind, EventRecord, Open, Role,
    client::{Continuation, ConversationSettings},
    cluster::{Appended, ConversationView, GroupSize, Recipient, Refusal, Standing},
    decode_message,
};

use super::{followers::Followers, rooms::AudiencePace, slow_mode::LastMessages};
use crate::store::{
    MemberPast, NEWEST_DIRECT_EVENTS, NEWEST_EVENTS, StoredConversation, StoredMember, StoredPosition,
    WrittenConversation, WrittenKind, both, entry::staying,
};

/// How many recent commits are cached per conversation, so that a retry after a lost ack needs no query.
const RECENT: usize = 4;
/// The largest event body that is cached for retries.
const RECENT_BYTES_MAX: usize = 1024;
/// The most membership look-ups, including negative ones, that are cached for a large group.
const LARGE_MEMBERS_KNOWN_MAX: usize = 16 * 1024;
/// This many members add one unit of cache weight, as much as an empty conversation.
const MEMBERS_PER_WEIGHT: usize = 4;
/// This many bytes of settings add one unit of cache weight.
const SETTINGS_BYTES_PER_WEIGHT: usize = 512;

pub struct Conversation {
    pub slot: Slot,
    pub kind: Kind,
    pub created_by: UserId,
    pub created_at_ms: i64,
    pub member_count: u64,
    pub ban_count: usize,
    pub last_seq: Seq,
    /// The seq at which the conversation was last deleted; zero if it never was.
    pub deleted_seq: Seq,
    pub message_no: MessageNo,
    pub existence: Existence,
    /// For a keyed direct conversation: whether the same users' conversation without a key is blocked. Set before each
    /// decision.
    pub pair_is_blocked: bool,
    /// When the back end last opened this direct conversation; zero if that was before it was loaded.
    pub opened_at_ms: i64,
    pub settings: Open<ConversationSettings>,
    pub last_messages: Option<Box<LastMessages>>,
    pub audience_pace: AudiencePace,
    /// Set for a room.
    pub followers: Option<Box<Followers>>,
    /// The members who have not chosen less than all messages, each with whether they have chosen at all. `None` until it is
    /// looked up.
    #[expect(clippy::box_collection, reason = "few of the cached conversations have it")]
    pub may_listen: Option<Box<HashMap<UserId, bool>>>,
    /// Current members, and `None` for users who are known not to be members.
    members: HashMap<UserId, Option<Member>>,
    completeness: Completeness,
    /// All current members as recipients. Rebuilt lazily after a change.
    everybody: Option<Arc<[Recipient]>>,
    /// The end of the log, oldest first.
    newest: VecDeque<StoredPosition>,
    recent: VecDeque<Recent>,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Kind {
    Direct(DirectPair),
    Group { name: String, size: GroupSize },
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Existence {
    /// In memory only: the next batch creates it.
    Provisional,
    Stored,
}

/// Whether all current members are cached.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Completeness {
    Complete,
    /// In a large group, only the members that were looked up.
    Partial,
}

/// A present member.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Member {
    pub role: Role,
    pub joined_seq: Seq,
    pub standing: Standing,
    pub past: MemberPast,
}

/// A recent commit, cached to answer its retries.
pub struct Recent {
    pub sender: UserId,
    pub temp_id: String,
    pub payload_hash: i64,
    pub appended: Appended,
}

impl Conversation {
    /// A conversation that does not exist yet.
    pub fn provisional(slot: Slot, kind: Kind, created_by: UserId, created_at_ms: i64) -> Self {
        let mut conversation = Self {
            slot,
            kind,
            created_by,
            created_at_ms,
            member_count: 0,
            ban_count: 0,
            last_seq: Seq::ZERO,
            deleted_seq: Seq::ZERO,
            message_no: MessageNo::ZERO,
            existence: Existence::Provisional,
            pair_is_blocked: false,
            opened_at_ms: 0,
            settings: Open::default(),
            last_messages: None,
            audience_pace: AudiencePace::default(),
            followers: None,
            may_listen: None,
            members: HashMap::new(),
            completeness: Completeness::Complete,
            everybody: None,
            newest: VecDeque::new(),
            recent: VecDeque::new(),
        };
        if let Kind::Direct(pair) = conversation.kind {
            for user in [pair.lo(), pair.hi()] {
                conversation.set_member(user, Some(Member::new(user, Role::Member, Seq::new(1))));
            }
            conversation.member_count = conversation.members.len() as u64;
        }
        conversation
    }

    pub fn stored(slot: Slot, stored: StoredConversation) -> Self {
        let StoredConversation { kind, member_count, created_by, created_at_ms, newest, members, settings, .. } =
            stored;
        let kind = match kind {
            WrittenKind::Direct(pair) => Kind::Direct(pair),
            WrittenKind::Group { name, large } => {
                Kind::Group { name, size: if large { GroupSize::Large } else { GroupSize::Small } }
            }
        };
        let end = newest.first().copied();
        let remembered = newest_max(&kind);
        let large = matches!(kind, Kind::Group { size: GroupSize::Large, .. });
        let completeness = if large { Completeness::Partial } else { Completeness::Complete };
        Self {
            slot,
            kind,
            created_by,
            created_at_ms,
            member_count,
            ban_count: stored.ban_count,
            last_seq: end.map_or(Seq::ZERO, |end| end.seq),
            message_no: end.map_or(MessageNo::ZERO, |end| end.message_no),
            deleted_seq: stored.deleted_seq,
            existence: Existence::Stored,
            pair_is_blocked: false,
            opened_at_ms: 0,
            settings,
            members: members.into_iter().map(|member| (member.user, Some(member.into()))).collect(),
            completeness,
            followers: stored.followers.map(|it| Box::new(it.into())),
            may_listen: None,
            last_messages: None,
            audience_pace: AudiencePace::default(),
            everybody: None,
            newest: newest.into_iter().take(remembered).rev().collect(),
            recent: VecDeque::new(),
        }
    }

    /// Its size for the cache's bound.
    pub fn weight(&self) -> usize {
        let listeners = self.may_listen.as_ref().map_or(0, |it| it.len() / 4);
        1 + (self.members.len() + self.follower_count() + listeners) / MEMBERS_PER_WEIGHT
            + self.settings.len() / SETTINGS_BYTES_PER_WEIGHT
    }

    pub fn written(&self, id: ConversationId) -> WrittenConversation {
        let kind = match &self.kind {
            Kind::Direct(pair) => WrittenKind::Direct(*pair),
            Kind::Group { name, size } => WrittenKind::Group { name: name.clone(), large: *size == GroupSize::Large },
        };
        let (slot, members) = (self.slot, self.member_count);
        WrittenConversation {
            slot,
            id,
            kind,
            members,
            created_by: self.created_by,
            created_at_ms: self.created_at_ms,
            settings: self.settings.clone(),
        }
    }

    pub fn is_large(&self) -> bool {
        matches!(self.kind, Kind::Group { size: GroupSize::Large, .. })
    }

    /// Whether the app has closed it.
    pub fn is_closed(&self) -> bool {
        self.settings.get().is_some_and(|settings| settings.closed)
    }

    // --- members ---

    /// Whether all current members are cached.
    pub fn is_complete(&self) -> bool {
        self.completeness == Completeness::Complete
    }

    /// The user's current membership. If the cache is partial, call [`learn`](Self::learn) for the user first.
    pub fn member(&self, user: UserId) -> Option<&Member> {
        self.members.get(&user)?.as_ref()
    }

    /// Whether it is known if the user is a member.
    pub fn knows(&self, user: UserId) -> bool {
        self.is_complete() || self.members.contains_key(&user)
    }

    /// Clears a large group's member cache if it is full. Call it only between batches.
    pub fn make_room(&mut self) {
        if self.is_large() && self.members.len() >= LARGE_MEMBERS_KNOWN_MAX {
            self.members.clear();
            self.completeness = Completeness::Partial;
        }
    }

    /// Drops the oldest cached log positions beyond the limit. Call it only between batches.
    pub fn trim(&mut self) {
        let excess = self.newest.len().saturating_sub(newest_max(&self.kind));
        self.newest.drain(..excess);
    }

    /// Caches the store's answer about a user of a large group.
    pub fn learn(&mut self, user: UserId, found: Option<StoredMember>) {
        self.members.insert(user, found.map(Member::from));
    }

    /// `None`: no longer a member.
    pub fn set_member(&mut self, user: UserId, member: Option<Member>) {
        self.everybody = None;
        if let Some(followers) = &mut self.followers {
            followers.all.remove(&user);
        }
        if let Some(may_listen) = self.may_listen.as_mut().filter(|_| member.is_none()) {
            may_listen.remove(&user);
        }
        if member.is_none() && self.is_complete() {
            self.members.remove(&user);
        } else {
            self.members.insert(user, member);
        }
    }

    /// A member or a follower: somebody with an inbox row and marks.
    pub fn reader(&self, user: UserId) -> Option<&Member> {
        self.member(user).or_else(|| Some(&self.follower(user)?.row))
    }

    pub fn reader_mut(&mut self, user: UserId) -> Option<&mut Member> {
        let member = self.members.get_mut(&user).and_then(Option::as_mut);
        member.or_else(|| Some(&mut self.followers.as_mut()?.all.get_mut(&user)?.row))
    }

    /// Updates a standing without changing the membership.
    pub fn set_standing(&mut self, standing: Standing) {
        if let Some(member) = self.reader_mut(standing.user) {
            member.standing = standing;
        }
    }

    pub fn set_role(&mut self, user: UserId, role: Role) {
        if let Some(Some(member)) = self.members.get_mut(&user) {
            member.role = role;
        }
    }

    /// Makes the group large. Its members stay cached until there are too many.
    pub fn become_large(&mut self) {
        if let Kind::Group { size, .. } = &mut self.kind {
            *size = GroupSize::Large;
        }
    }

    /// The cached members who have not left.
    pub fn present(&self) -> impl Iterator<Item = (UserId, &Member)> {
        self.members.iter().filter_map(|(user, member)| Some((*user, member.as_ref()?)))
    }

    /// All members of a conversation that is not large.
    pub fn everybody(&mut self) -> Arc<[Recipient]> {
        if let Some(everybody) = &self.everybody {
            return everybody.clone();
        }
        let everybody = match self.kind {
            Kind::Direct(pair) if self.continuation().is_none() => both(pair),
            _ => staying(self.present().map(|(user, _)| user)),
        };
        self.everybody = Some(everybody.clone());
        everybody
    }

    // --- direct conversations ---

    /// Whether one of the two users of a direct conversation blocks the other. One that a merge has closed counts as blocked.
    pub fn is_blocked(&self) -> bool {
        matches!(self.kind, Kind::Direct(_))
            && (self.pair_is_blocked
                || self.continuation().is_some()
                || self.present().any(|(_, member)| member.standing.blocks_peer))
    }

    /// The conversation that continues this one, if an account merge has closed it.
    pub fn continuation(&self) -> Option<Continuation> {
        self.settings.get()?.continued_in
    }

    /// Fails if an account merge has closed the conversation.
    pub fn require_open(&self) -> Result<(), Refusal> {
        let Some(Continuation { conversation_id, .. }) = self.continuation() else { return Ok(()) };
        Err(Refusal::NotAllowed(format!("an account was merged, and this conversation continues in {conversation_id}")))
    }

    pub fn view(&self) -> ConversationView {
        match &self.kind {
            Kind::Direct(pair) => {
                ConversationView::Direct { pair: *pair, blocked: self.is_blocked() || self.is_deleted() }
            }
            Kind::Group { name, size } => ConversationView::Group { name: name.clone(), size: *size },
        }
    }

    // --- the end of the log ---

    pub fn appended(&mut self, position: StoredPosition) {
        self.last_seq = position.seq;
        self.message_no = position.message_no;
        self.newest.push_back(position);
    }

    /// The `message_no` at `seq`, if that position is cached.
    pub fn message_no_at(&self, seq: Seq) -> Option<MessageNo> {
        if seq == Seq::ZERO {
            return Some(MessageNo::ZERO);
        }
        if seq == self.last_seq {
            return Some(self.message_no);
        }
        self.newest.iter().find(|position| position.seq == seq).map(|position| position.message_no)
    }

    /// Whether one of these users has an event after `seq`, or the cached positions do not reach back that far.
    pub fn may_have_events_after(&self, seq: Seq, users: [UserId; 2]) -> bool {
        let later = || self.newest.iter().filter(|position| position.seq > seq);
        (later().count() as u64) < self.last_seq.get().saturating_sub(seq.get())
            || later().any(|position| users.contains(&position.sender))
    }

    /// The distinct senders of cached messages after `seq`.
    pub fn senders_after(&self, seq: Seq) -> Vec<UserId> {
        let mut senders: Vec<UserId> = self
            .newest
            .iter()
            .filter(|position| position.seq > seq && position.kind.counts_as_message())
            .map(|position| position.sender)
            .collect();
        senders.sort_unstable();
        senders.dedup();
        senders
    }

    /// Caches a commit to answer its retries. Large events are skipped, as are events with settings and edits with
    /// `app_data` or `answer`: they can contain other users' text, which may be erased later. The store
    /// answers their retries.
    pub fn remember(&mut self, recent: Recent) {
        let has_others_words = |record: &EventRecord| match record.kind {
            EventKind::Created | EventKind::Updated => true,
            EventKind::Edit => {
                decode_message(&record.body).is_ok_and(|body| body.app_data.is_some() || body.answer.is_some())
            }
            _ => false,
        };
        if recent.appended.record.as_ref().is_some_and(|it| it.body.len() > RECENT_BYTES_MAX || has_others_words(it)) {
            return;
        }
        if self.recent.len() == RECENT {
            self.recent.pop_front();
        }
        self.recent.push_back(recent);
    }

    pub fn recent(&self, sender: UserId, temp_id: &str) -> Option<&Recent> {
        self.recent.iter().find(|recent| recent.sender == sender && recent.temp_id == temp_id)
    }
}

const fn newest_max(kind: &Kind) -> usize {
    match kind {
        Kind::Direct(_) => NEWEST_DIRECT_EVENTS,
        Kind::Group { .. } => NEWEST_EVENTS,
    }
}

impl Member {
    pub fn new(user: UserId, role: Role, joined_seq: Seq) -> Self {
        let standing = Standing {
            user,
            delivered_seq: Seq::ZERO,
            read_seq: Seq::ZERO,
            read_message_no: MessageNo::ZERO,
            blocks_peer: false,
        };
        Self { role, joined_seq, standing, past: MemberPast::default() }
    }
}

impl From<StoredMember> for Member {
    fn from(stored: StoredMember) -> Self {
        let StoredMember { user, role, joined_seq, delivered_seq, read_seq, read_message_no, blocks_peer, past } =
            stored;
        let standing = Standing { user, delivered_seq, read_seq, read_message_no, blocks_peer };
        Self { role, joined_seq, standing, past }
    }
}
