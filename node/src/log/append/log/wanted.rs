//! What must be looked up in the store before a batch's commands can be decided, once their conversations are loaded.

use std::collections::{HashMap, HashSet};

use tertulia_shard_map::{ConversationId, Seq, Slot, UserId};
use tertulia_wire::{
    EventKind, Role,
    cluster::{Action, Append, Authority, LiveAction, LiveCall},
};

use super::Log;
use crate::{
    log::append::{Request, answers, bans, conversation::Conversation, details::Lookups, rights::Right},
    store::{ConversationKey, MemberKey, PositionKey, StoredMember, TargetKey},
};

impl Log {
    /// What else must be looked up before these commands can be decided; their conversations are loaded.
    pub fn wanted<'a>(&mut self, commands: impl Iterator<Item = (Slot, &'a Request)> + Clone) -> Lookups {
        let mut wanted = Lookups::default();
        for (_, request) in commands.clone() {
            if let Some(conversation) = self.conversations.get_mut(&request.conversation()) {
                conversation.make_room();
            }
        }
        for (slot, request) in commands {
            let id = request.conversation();
            let Some(conversation) = self.conversations.peek(&id) else { continue };
            let mut member = |user| {
                if !conversation.knows(user) {
                    wanted.members.push(MemberKey { slot, conversation: id, user });
                }
            };
            member(request.user());
            let mut position = |seq| {
                if seq <= conversation.last_seq && conversation.message_no_at(seq).is_none() {
                    wanted.positions.push(PositionKey { slot, conversation: id, seq });
                }
            };
            match request {
                Request::Append(append) => {
                    if let Action::HandOver(it) = &append.action {
                        position(it.read);
                    }
                    let is_unmarked =
                        |seen: &Seq| conversation.member(append.sender).is_none_or(|it| it.standing.read_seq < *seen);
                    if let Some(seen) = append.seen_seq().filter(is_unmarked) {
                        position(seen);
                    }
                    if !conversation.is_complete() {
                        concerned(conversation, append).into_iter().for_each(member);
                    }
                    let is_update = matches!(append.action, Action::Update(_) | Action::OpenDirect(_));
                    let settings = conversation.settings.get().filter(|_| is_update);
                    let pinned = settings.into_iter().flat_map(|it| &it.pinned).map(|pin| pin.message_id);
                    for message in
                        pinned.chain(append.action.message().or(append.thread())).chain(answers::question(append))
                    {
                        wanted.targets.push(TargetKey { slot, conversation: id, message, user: append.sender });
                    }
                    if let (
                        Action::Edit { message, .. }
                        | Action::SetAppData { message, .. }
                        | Action::Respond { message, .. },
                        _,
                    )
                    | (Action::Delete { message }, Authority::Member) = (&append.action, append.authority)
                    {
                        let message = *message;
                        wanted.bodies.push(TargetKey { slot, conversation: id, message, user: append.sender });
                    }
                }
                Request::Mark(mark) => position(mark.read),
                Request::Live(live) => live.action.users().iter().copied().for_each(member),
                Request::Follow(change) => change.people.iter().map(|it| it.id).for_each(member),
                Request::Block(_) | Request::Typing(_) | Request::Import(_) => {}
            }
        }
        wanted.dedup();
        wanted
    }

    /// The writes that would open an answer, each with the `temp_id` to look up.
    pub fn wanted_answers<'a>(
        &self,
        commands: impl Iterator<Item = (Slot, &'a Request)>,
    ) -> Vec<(Slot, &'a LiveCall, String)> {
        let wanted = |(slot, request): (Slot, &'a Request)| {
            let Request::Live(call) = request else { return None };
            let LiveAction::Answer(write) = &call.action else { return None };
            (!self.answers.has(call, write)).then(|| (slot, &**call, write.temp_id()))
        };
        commands.filter_map(wanted).collect()
    }

    /// Caches the store's answer about a user of a large group.
    pub fn learn(&mut self, key: &MemberKey, found: Option<StoredMember>) {
        if let Some(conversation) = self.conversations.get_mut(&key.conversation) {
            conversation.learn(key.user, found);
            self.conversations.reweigh(&key.conversation, Conversation::weight);
        }
    }

    /// The distinct groups whose senior members must be loaded, because an owner may leave or be demoted. The members
    /// that the commands refer to must be cached already.
    pub fn wanted_seniority<'a>(&self, commands: impl Iterator<Item = (Slot, &'a Request)>) -> Vec<ConversationKey> {
        let mut wanted = Vec::new();
        for (slot, request) in commands {
            let Request::Append(append) = request else { continue };
            let (id, own) = (append.conversation, [append.sender]);
            let going = match &append.action {
                Action::Remove { users } => &users[..],
                Action::Ban { users } => &bans::with_heirs(append, users),
                Action::HandOver(it) => std::slice::from_ref(&it.from),
                Action::Leave => &own[..],
                Action::SetRole { user, .. } => std::slice::from_ref(user),
                _ => continue,
            };
            let Some(conversation) = self.conversations.peek(&id).filter(|it| !it.is_complete()) else { continue };
            let is_owner = |user: &UserId| conversation.member(*user).is_some_and(|it| it.role == Role::Owner);
            let key = ConversationKey { slot, id };
            if going.iter().any(is_owner) && !wanted.contains(&key) {
                wanted.push(key);
            }
        }
        wanted
    }

    /// The distinct groups whose bans must be loaded.
    pub fn wanted_bans<'a>(commands: impl Iterator<Item = (Slot, &'a Request)>) -> Vec<ConversationKey> {
        let wanted = |(slot, request): (Slot, &Request)| {
            let append = match request {
                Request::Append(append) => append,
                Request::Follow(change) => return Some(ConversationKey { slot, id: change.room }),
                _ => return None,
            };
            let checks_bans = matches!(
                append.action,
                Action::Add { .. }
                    | Action::Join { .. }
                    | Action::HandOver(_)
                    | Action::Ban { .. }
                    | Action::Unban { .. }
            );
            // A viewer's command comes with its sender's profile.
            ((checks_bans || append.people().is_some()) && !append.conversation.is_direct())
                .then_some(ConversationKey { slot, id: append.conversation })
        };
        commands.filter_map(wanted).collect::<HashSet<_>>().into_iter().collect()
    }

    /// The groups in slow mode whose recent send times must be loaded. The senders' memberships must be cached already.
    pub fn wanted_last_messages<'a>(
        &self,
        commands: impl Iterator<Item = (Slot, &'a Request)>,
    ) -> HashSet<ConversationKey> {
        let wanted = |(slot, request): (Slot, &Request)| {
            let id = Some(request.conversation()).filter(|id| !id.is_direct())?;
            let is_known = self.conversations.peek(&id)?.slow_mode_left_ms(request.user(), 0).is_some();
            (!is_known).then_some(ConversationKey { slot, id })
        };
        commands.filter_map(wanted).collect()
    }

    pub fn learn_last_messages(&mut self, id: ConversationId, sent_at_ms: HashMap<UserId, i64>) {
        if let Some(conversation) = self.conversations.get_mut(&id) {
            conversation.learn_last_messages(sent_at_ms);
        }
    }

    /// The large groups whose full member list must be loaded, because a message mentions everybody. The senders'
    /// memberships must be cached already.
    pub fn wanted_everybody<'a>(
        &self,
        commands: impl Iterator<Item = (Slot, &'a Request)>,
    ) -> HashSet<ConversationKey> {
        let wanted = |(slot, request): (Slot, &Request)| match request {
            Request::Append(append) if append.mentions_all() && append.action.kind() == EventKind::Message => {
                let conversation = self.conversations.peek(&append.conversation).filter(|it| !it.is_complete())?;
                conversation.allow(append, Right::MentionAll).ok()?;
                Some(ConversationKey { slot, id: append.conversation })
            }
            _ => None,
        };
        commands.filter_map(wanted).collect()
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
        Action::Ban { users } => bans::with_heirs(append, users),
        action => action.users().to_vec(),
    }
}
