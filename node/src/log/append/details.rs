//! Extra state that the commands of one batch need beyond their conversations. It is looked up for each batch, and
//! stays valid meanwhile because only this lane changes it.

use std::collections::{BTreeSet, HashMap, HashSet};

use bytes::Bytes;
use tertulia_shard_map::{ConversationId, EventId, MessageNo, Seq, UserId};
use tertulia_wire::{EventKind, client::Timer};

use super::import::Past;
use crate::store::{MemberKey, MemberSeniority, PositionKey, StoredTarget, TargetKey};

/// The look-ups that a batch needs.
#[derive(Debug, Default, PartialEq, Eq)]
pub struct Lookups {
    pub targets: Vec<TargetKey>,
    /// The messages being edited, whose current bodies are needed.
    pub bodies: Vec<TargetKey>,
    pub members: Vec<MemberKey>,
    pub positions: Vec<PositionKey>,
}

impl Lookups {
    pub fn is_empty(&self) -> bool {
        self.targets.is_empty() && self.members.is_empty() && self.positions.is_empty()
    }

    pub fn dedup(&mut self) {
        fn once<T: Eq + std::hash::Hash + Copy>(keys: &mut Vec<T>) {
            let mut seen = HashSet::new();
            keys.retain(|key| seen.insert(*key));
        }
        once(&mut self.targets);
        once(&mut self.bodies);
        once(&mut self.members);
        once(&mut self.positions);
    }
}

/// A message that commands refer to, including the changes that the batch has made so far.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct TargetMessage {
    pub seq: Seq,
    pub kind: EventKind,
    pub sender: UserId,
    pub deleted: bool,
    pub has_expired: bool,
    pub edited_at_ms: Option<i64>,
    pub is_reply: bool,
    pub has_replies: bool,
    /// The message's reactions by user, loaded only for users who react in this batch.
    pub reactions: HashMap<UserId, BTreeSet<String>>,
    /// The distinct emojis of all users' reactions, loaded up to the limit plus one.
    pub emojis: BTreeSet<String>,
    pub timer: Option<Timer>,
}

/// What the look-ups found.
#[derive(Debug, Default)]
pub struct Details {
    /// The existing events that the batch's import repeats or refers to.
    pub(super) past: Past,
    /// The present and former members of the conversations that the batch deletes.
    pub(super) members_ever: HashMap<ConversationId, Vec<UserId>>,
    /// The banned users of each group in which the batch adds a member or changes a ban.
    pub(super) bans: HashMap<ConversationId, crate::store::Bans>,
    /// The keys of the answers that the batch would open, and whose messages are already stored.
    pub(super) stored_answers: HashSet<(ConversationId, UserId, String)>,
    targets: HashMap<(ConversationId, EventId), TargetMessage>,
    bodies: HashMap<(ConversationId, EventId), Bytes>,
    positions: HashMap<(ConversationId, Seq), MessageNo>,
    seniority: HashMap<ConversationId, Vec<MemberSeniority>>,
    everybody: HashMap<ConversationId, Vec<UserId>>,
}

impl Details {
    pub fn add_target(&mut self, key: TargetKey, stored: StoredTarget) {
        let StoredTarget {
            seq,
            kind,
            sender,
            deleted,
            has_expired,
            edited_at_ms,
            is_reply,
            has_replies,
            own_emojis,
            emojis,
            timer,
        } = stored;
        let message = self.targets.entry((key.conversation, key.message)).or_insert_with(|| TargetMessage {
            seq,
            kind,
            sender,
            deleted,
            has_expired,
            edited_at_ms,
            is_reply,
            has_replies,
            reactions: HashMap::new(),
            emojis: emojis.into_iter().collect(),
            timer,
        });
        message.reactions.insert(key.user, own_emojis.into_iter().collect());
    }

    pub fn add_position(&mut self, key: PositionKey, message_no: MessageNo) {
        self.positions.insert((key.conversation, key.seq), message_no);
    }

    pub fn add_seniority(&mut self, conversation: ConversationId, members: Vec<MemberSeniority>) {
        self.seniority.insert(conversation, members);
    }

    pub fn target(&mut self, conversation: ConversationId, message: EventId) -> Option<&mut TargetMessage> {
        self.targets.get_mut(&(conversation, message))
    }

    /// The content of a message that the batch edits, as it is at this point of the batch. Empty if it has none.
    pub fn body(&self, conversation: ConversationId, message: EventId) -> &[u8] {
        self.bodies.get(&(conversation, message)).map_or(&[][..], |body| &body[..])
    }

    pub fn set_body(&mut self, conversation: ConversationId, message: EventId, body: Bytes) {
        self.bodies.insert((conversation, message), body);
    }

    pub fn position(&self, conversation: ConversationId, seq: Seq) -> Option<MessageNo> {
        self.positions.get(&(conversation, seq)).copied()
    }

    /// The group's most senior members. `None` if they have to be looked up (again).
    pub fn seniority(&self, conversation: ConversationId) -> Option<&[MemberSeniority]> {
        self.seniority.get(&conversation).map(Vec::as_slice)
    }

    /// Call this when the group's members or roles change.
    pub fn forget_seniority(&mut self, conversation: ConversationId) {
        self.seniority.remove(&conversation);
    }

    pub fn add_everybody(&mut self, conversation: ConversationId, members: Vec<UserId>) {
        self.everybody.insert(conversation, members);
    }

    /// The members of a large group before this batch, where they were looked up.
    pub fn everybody(&self, conversation: ConversationId) -> Option<&[UserId]> {
        self.everybody.get(&conversation).map(Vec::as_slice)
    }
}
