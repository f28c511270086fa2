//! What commands need from the store beyond their cached conversations. It stays valid until a batch has decided a command of that
//! conversation, because only this lane changes it.

use std::collections::{HashMap, HashSet};

use bytes::Bytes;
use tertulia_shard_map::{ConversationId, DirectPair, EventId, MessageNo, Seq, UserId};

use super::{import::Past, rules::target::TargetMessage};
use crate::store::{
    ConversationKey, Departure, MemberKey, MemberSeniority, PositionKey, Sequel, SequelKey, StoredTarget, TargetKey,
};

/// Something to read from the store.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub enum Lookup {
    Conversation(ConversationKey),
    /// The direct conversation without a key, which has the blocks of those with one.
    Pair(ConversationKey, DirectPair),
    Member(MemberKey),
    Ban(MemberKey),
    Departure(MemberKey),
    Target(TargetKey),
    Body(TargetKey),
    Position(PositionKey),
    /// Whether the user has a message with this `temp_id`.
    Answer(MemberKey, String),
    Sequel(SequelKey),
    LastMessages(ConversationKey),
    Seniority(ConversationKey),
    Everybody(ConversationKey),
    MembersEver(ConversationKey),
    Listeners(ConversationKey),
}

impl Lookup {
    pub const fn conversation(&self) -> ConversationId {
        match self {
            Self::Conversation(key)
            | Self::Pair(key, _)
            | Self::LastMessages(key)
            | Self::Seniority(key)
            | Self::Everybody(key)
            | Self::Listeners(key)
            | Self::MembersEver(key) => key.id,
            Self::Member(key) | Self::Ban(key) | Self::Departure(key) | Self::Answer(key, _) => key.conversation,
            Self::Target(key) | Self::Body(key) => key.conversation,
            Self::Position(key) => key.conversation,
            Self::Sequel(key) => key.conversation,
        }
    }

    /// Whether the look-up reads a list that can be long, rather than one row by its key.
    pub const fn is_list(&self) -> bool {
        matches!(
            self,
            Self::Sequel(_)
                | Self::LastMessages(_)
                | Self::Seniority(_)
                | Self::Everybody(_)
                | Self::MembersEver(_)
                | Self::Listeners(_)
        )
    }
}

/// What the look-ups found, with the changes that the current batch has made so far.
#[derive(Debug, Default)]
pub struct Details {
    /// The existing events that the batch's import repeats or refers to.
    pub(super) past: Past,
    conversations: HashMap<ConversationId, ConversationDetails>,
}

#[derive(Debug, Default)]
pub(super) struct ConversationDetails {
    /// The finished look-ups, including those that found nothing.
    done: HashSet<Lookup>,
    /// The present and former members, if the conversation is to be deleted.
    pub members_ever: Option<Vec<UserId>>,
    /// Those of the users in the commands who are banned, each with whether only the back end can lift the ban.
    pub bans: HashMap<UserId, bool>,
    /// How those of the users in the commands who were members have last left.
    pub departures: HashMap<UserId, Departure>,
    /// The sender and `temp_id` of each agent's answer that was looked up and found in the store.
    pub stored_answers: HashSet<(UserId, String)>,
    pub sequels: HashMap<SequelKey, Sequel>,
    /// The members of a large group before this batch.
    pub everybody: Option<Vec<UserId>>,
    targets: HashMap<EventId, TargetMessage>,
    bodies: HashMap<EventId, Bytes>,
    positions: HashMap<Seq, MessageNo>,
    seniority: Option<Vec<MemberSeniority>>,
}

impl Details {
    pub(super) fn get(&self, conversation: ConversationId) -> Option<&ConversationDetails> {
        self.conversations.get(&conversation)
    }

    pub(super) fn of(&mut self, conversation: ConversationId) -> &mut ConversationDetails {
        self.conversations.entry(conversation).or_default()
    }

    pub fn has(&self, lookup: &Lookup) -> bool {
        self.get(lookup.conversation()).is_some_and(|it| it.done.contains(lookup))
    }

    /// Marks a look-up as finished, so that it is not repeated.
    pub fn done(&mut self, lookup: Lookup) {
        self.of(lookup.conversation()).done.insert(lookup);
    }

    pub(super) fn forget(&mut self, conversation: ConversationId) {
        if !self.conversations.is_empty() {
            self.conversations.remove(&conversation);
        }
    }

    pub fn add_target(&mut self, key: TargetKey, stored: StoredTarget) {
        let own = stored.reactions.counts.iter().filter(|it| it.mine).map(|it| it.emoji.clone()).collect();
        let message = self.of(key.conversation).targets.entry(key.message).or_insert_with(|| stored.into());
        message.reactions.insert(key.user, own);
    }

    pub fn add_position(&mut self, key: PositionKey, message_no: MessageNo) {
        self.of(key.conversation).positions.insert(key.seq, message_no);
    }

    pub fn add_seniority(&mut self, conversation: ConversationId, members: Vec<MemberSeniority>) {
        self.of(conversation).seniority = Some(members);
    }

    pub fn target(&mut self, conversation: ConversationId, message: EventId) -> Option<&mut TargetMessage> {
        self.conversations.get_mut(&conversation)?.targets.get_mut(&message)
    }

    pub fn known_target(&self, conversation: ConversationId, message: EventId) -> Option<&TargetMessage> {
        self.get(conversation)?.targets.get(&message)
    }

    /// The content of a message that the batch edits, as it is at this point of the batch. Empty if it has none.
    pub fn body(&self, conversation: ConversationId, message: EventId) -> &[u8] {
        self.get(conversation).and_then(|it| it.bodies.get(&message)).map_or(&[][..], |body| &body[..])
    }

    pub fn set_body(&mut self, conversation: ConversationId, message: EventId, body: Bytes) {
        self.of(conversation).bodies.insert(message, body);
    }

    pub fn position(&self, conversation: ConversationId, seq: Seq) -> Option<MessageNo> {
        self.get(conversation)?.positions.get(&seq).copied()
    }

    /// The group's most senior members. `None` if they have to be looked up (again).
    pub fn seniority(&self, conversation: ConversationId) -> Option<&[MemberSeniority]> {
        self.get(conversation)?.seniority.as_deref()
    }

    /// Call this when the group's members or roles change.
    pub fn forget_seniority(&mut self, conversation: ConversationId) {
        if let Some(details) = self.conversations.get_mut(&conversation) {
            details.seniority = None;
        }
    }

    /// The members of a large group before this batch, where they were looked up.
    pub fn everybody(&self, conversation: ConversationId) -> Option<&[UserId]> {
        self.get(conversation)?.everybody.as_deref()
    }

    pub(super) fn departure(&self, conversation: ConversationId, user: UserId) -> Option<Departure> {
        self.get(conversation)?.departures.get(&user).copied()
    }

    pub(super) fn is_banned(&self, conversation: ConversationId, user: UserId) -> bool {
        self.get(conversation).is_some_and(|it| it.bans.contains_key(&user))
    }
}
