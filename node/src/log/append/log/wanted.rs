//! What must be looked up in the store before a command can be decided.

use std::{collections::HashMap, slice};

use tertulia_shard_map::{ConversationId, Seq, Slot, UserId};
use tertulia_wire::{
    EventKind, Role,
    client::Notify,
    cluster::{Action, Append, Authority, LiveAction, Person, erasure_temp_id},
};

use super::Log;
use crate::{
    log::append::{
        Request,
        details::{Details, Lookup},
        rules::{
            answers, bans,
            conversation::Conversation,
            reactions, responses,
            rights::{APP, Act},
        },
    },
    store::{ConversationKey, MemberKey, PositionKey, StoredMember, TargetKey},
};

/// Collects the look-ups for one command.
struct Wanted<'a> {
    key: ConversationKey,
    conversation: &'a Conversation,
    details: &'a Details,
    lookups: &'a mut Vec<Lookup>,
}

impl Log {
    /// Adds what the command needs, and neither the cache nor `details` has. What that finds can lead to further look-ups,
    /// so ask until there are none. The conversation then stays cached until the next [`make_room`](Self::make_room).
    pub fn want(&mut self, slot: Slot, request: &Request, details: &Details, lookups: &mut Vec<Lookup>) {
        let key = ConversationKey { slot, id: request.conversation() };
        let Some(conversation) = self.conversations.get_mut(&key.id) else {
            return lookups.extend(Some(Lookup::Conversation(key)).filter(|it| !details.has(it)));
        };
        let (pair, mut wanted) = (conversation.keyed_pair(), Wanted { key, conversation, details, lookups });
        wanted.member(request.user());
        if wanted.conversation.slow_mode_left_ms(request.user(), 0).is_none() {
            wanted.add(Lookup::LastMessages(key));
        }
        match request {
            Request::Append(append) => {
                wanted.ban_of_outsider(append.sender, append.authority);
                wanted.append(append);
            }
            Request::Mark(mark) => wanted.position(mark.read),
            Request::Live(live) => {
                wanted.ban_of_outsider(live.user, live.authority);
                live.action.users().iter().for_each(|user| wanted.member(*user));
                if let LiveAction::Answer(write) = &live.action
                    && !self.answers.has(live, write)
                {
                    wanted.add(Lookup::Answer(wanted.key_of(live.user), write.temp_id()));
                    wanted.add(Lookup::Answer(wanted.key_of(APP), erasure_temp_id(write.question_id)));
                }
            }
            Request::Follow(change) => {
                change.people.iter().for_each(|person| wanted.member(person.id));
                wanted.bans(change.people.iter().flat_map(Person::ids).copied());
            }
            Request::Choose(choice) => wanted.listeners(choice.notify),
            Request::Block(_) | Request::SkipUnread(_) | Request::Typing(_) | Request::Import(_) => {}
        }
        if let Some(pair) = pair.filter(|pair| self.conversations.get_mut(&pair.conversation_id()).is_none()) {
            lookups.push(Lookup::Pair(ConversationKey { slot, id: pair.conversation_id() }, pair));
        }
    }

    /// Caches the store's answer about a user of a large group.
    pub fn learn(&mut self, key: &MemberKey, found: Option<StoredMember>) {
        if let Some(conversation) = self.conversations.get_mut(&key.conversation) {
            conversation.learn(key.user, found);
            self.conversations.reweigh(&key.conversation, Conversation::weight);
        }
    }

    pub fn learn_listeners(&mut self, id: ConversationId, may_listen: HashMap<UserId, bool>) {
        if let Some(conversation) = self.conversations.get_mut(&id) {
            conversation.may_listen = Some(Box::new(may_listen));
            self.conversations.reweigh(&id, Conversation::weight);
        }
    }

    pub fn learn_last_messages(&mut self, id: ConversationId, sent_at_ms: HashMap<UserId, i64>) {
        if let Some(conversation) = self.conversations.get_mut(&id) {
            conversation.learn_last_messages(sent_at_ms);
        }
    }
}

impl Wanted<'_> {
    fn add(&mut self, lookup: Lookup) {
        if !self.details.has(&lookup) {
            self.lookups.push(lookup);
        }
    }

    const fn key_of(&self, user: UserId) -> MemberKey {
        MemberKey { slot: self.key.slot, conversation: self.key.id, user }
    }

    fn member(&mut self, user: UserId) {
        if !self.conversation.knows(user) {
            self.add(Lookup::Member(self.key_of(user)));
        }
    }

    fn position(&mut self, seq: Seq) {
        if seq <= self.conversation.last_seq && self.conversation.message_no_at(seq).is_none() {
            self.add(Lookup::Position(PositionKey { slot: self.key.slot, conversation: self.key.id, seq }));
        }
    }

    fn listeners(&mut self, notify: Notify) {
        if matches!(notify, Notify::All | Notify::Unset) && self.conversation.lacks_listeners() {
            self.add(Lookup::Listeners(self.key));
        }
    }

    fn bans(&mut self, users: impl Iterator<Item = UserId>) {
        if self.conversation.ban_count > 0 {
            users.for_each(|user| self.add(Lookup::Ban(self.key_of(user))));
        }
    }

    fn ban_of_outsider(&mut self, user: UserId, authority: Authority) {
        if bans::is_for_outsider(self.conversation, user, authority) {
            self.bans([user].into_iter());
        }
    }

    fn append(&mut self, append: &Append) {
        let conversation = self.conversation;
        if let Action::HandOver(it) = &append.action {
            self.position(it.read);
        }
        let is_unmarked = |seen: &Seq| conversation.member(append.sender).is_none_or(|it| it.standing.read_seq < *seen);
        if let Some(seen) = append.seen_seq().filter(is_unmarked) {
            self.position(seen);
        }
        self.messages(append);
        self.answers(append);
        self.bans(bans::concerned(append));
        let returning = match &append.action {
            Action::Add { users } if append.authority == Authority::Member => &users[..],
            Action::Join { code: Some(_) } => slice::from_ref(&append.sender),
            _ => &[],
        };
        for user in returning.iter().filter(|user| conversation.member(**user).is_none()) {
            self.add(Lookup::Departure(self.key_of(*user)));
        }
        if matches!(append.action, Action::DeleteConversation) {
            self.add(Lookup::MembersEver(self.key));
        }
        if let Action::Update(change) = &append.action
            && let Some(notify) = change.get().and_then(|it| it.settings.as_ref()?.notify)
            && append.authority == Authority::App
        {
            self.listeners(notify);
            if !conversation.is_complete() {
                self.add(Lookup::Everybody(self.key));
            }
        }
        if !conversation.is_complete() {
            self.members_of_large_group(append);
        }
    }

    fn messages(&mut self, append: &Append) {
        let (conversation, ConversationKey { slot, id }) = (self.conversation, self.key);
        let key = |message, user| TargetKey { slot, conversation: id, message, user };
        let is_update = matches!(append.action, Action::Update(_) | Action::OpenDirect(_));
        let settings = conversation.settings.get().filter(|_| is_update);
        let pinned = settings.into_iter().flat_map(|it| &it.pinned).map(|pin| pin.message_id);
        for message in pinned.chain(append.action.message().or(append.thread())).chain(answers::question(append)) {
            self.add(Lookup::Target(key(message, append.sender)));
        }
        match (&append.action, append.authority) {
            (
                Action::Edit { message, .. } | Action::SetAppData { message, .. } | Action::Respond { message, .. },
                _,
            )
            | (Action::Delete { message }, Authority::Member) => self.add(Lookup::Body(key(*message, append.sender))),
            (Action::React { message, emoji, .. }, _) => {
                reactions::other_voters(append, emoji).for_each(|user| self.add(Lookup::Target(key(*message, user))));
            }
            _ => {}
        }
    }

    fn answers(&mut self, append: &Append) {
        let (details, id) = (self.details, self.key.id);
        if let Some(question) = answers::question(append)
            && let Some(target) = details.known_target(id, question)
        {
            self.member(target.sender);
            if target.deleted {
                self.add(Lookup::Answer(self.key_of(APP), erasure_temp_id(question)));
            }
        }
        if let Some(key) = responses::sequel_key(self.conversation, details, append) {
            self.add(Lookup::Sequel(key));
        }
    }

    fn members_of_large_group(&mut self, append: &Append) {
        let conversation = self.conversation;
        let users = concerned(conversation, append);
        users.iter().for_each(|user| self.member(*user));
        let going = match &append.action {
            Action::Remove { .. } | Action::Ban { .. } | Action::SetRole { .. } => &users[..],
            Action::HandOver(it) => slice::from_ref(&it.from),
            Action::Leave => slice::from_ref(&append.sender),
            _ => &[],
        };
        if going.iter().any(|user| conversation.member(*user).is_some_and(|it| it.role == Role::Owner)) {
            self.add(Lookup::Seniority(self.key));
        }
        if append.mentions_all()
            && append.action.kind() == EventKind::Message
            && conversation.allows(append, Act::MentionAll)
        {
            self.add(Lookup::Everybody(self.key));
        }
    }
}

/// The users besides the sender whose membership the command depends on.
fn concerned(conversation: &Conversation, append: &Append) -> Vec<UserId> {
    match &append.action {
        Action::Message { .. } => append.mentioned_in_group(),
        Action::Join { code } => {
            Vec::from_iter(conversation.invitation(append.conversation, code.as_deref()).map(|it| it.created_by))
        }
        Action::HandOver(it) => vec![it.from, it.into],
        Action::Ban { users } => bans::with_merge_targets(append, users),
        Action::React { .. } => Vec::from_iter(append.moderator()),
        action => action.users().to_vec(),
    }
}
