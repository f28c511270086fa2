//! Loads the state that a batch needs and the lane has not cached.

use std::collections::HashMap;

use futures_util::future::try_join4;
use tertulia_shard_map::MessageNo;
use tertulia_wire::cluster::Refusal;

use super::Committer;
use crate::{
    log::append::{Details, Log, Lookups, Request, backlog::Command, import::Past},
    store::{ConversationKey, DuplicateKey, StoreError, StoredConversation, StoredMember, StoredTarget},
};

/// The result of loading conversations for parked commands.
pub(super) type Loaded = (Vec<ConversationKey>, Result<Vec<StoredConversation>, StoreError>);

impl Committer {
    /// The backlog's next batch, without the commands whose conversations have to be loaded first.
    pub(super) fn take_ready(&mut self) -> Vec<Command> {
        let may_park = !self.backlog.is_retrying();
        let ready = |command: Command| {
            if matches!(command.request, Request::Import(_)) {
                return Some(command);
            }
            let key = ConversationKey { slot: command.slot, id: command.request.conversation() };
            self.parked.offer(key, command, may_park && !self.log.has(key.id))
        };
        let commands = self.backlog.take().into_iter().filter_map(ready).collect();
        self.start_load();
        commands
    }

    fn start_load(&mut self) {
        let keys = if self.loads.is_empty() { self.parked.start_load(self.batch_max) } else { Vec::new() };
        if !keys.is_empty() {
            let store = self.lane.store().clone();
            self.loads.spawn(async move {
                let stored = store.load_conversations(&keys).await;
                (keys, stored)
            });
        }
    }

    pub(super) fn release(&mut self, (keys, stored): Loaded) {
        match stored {
            Ok(stored) => self.backlog.back(self.parked.end_load(&keys, Some(stored))),
            Err(error) => {
                let commands = self.parked.end_load(&keys, None);
                self.failed_to_load(commands, &error);
            }
        }
        self.start_load();
    }

    pub(super) fn failed_to_load(&self, commands: Vec<Command>, error: &StoreError) {
        self.lane.store().warn("failed to load conversations", error);
        for command in commands {
            self.answer(command, Err(Refusal::StoreUnavailable));
        }
    }

    async fn load(&mut self, keys: &[ConversationKey]) -> Result<Vec<StoredConversation>, StoreError> {
        let (mut stored, rest) = self.parked.take_loaded(keys);
        if !rest.is_empty() {
            stored.extend(self.lane.store().load_conversations(&rest).await?);
        }
        Ok(stored)
    }

    /// Everything that deciding these commands needs from the store.
    pub(super) async fn look_up(&mut self, commands: &[Command]) -> Result<Details, StoreError> {
        let mut details = Details::default();
        let (mut pairs, mut imported) = (Vec::with_capacity(commands.len()), Vec::new());
        for Command { slot, request, .. } in commands {
            if let Request::Import(import) = request {
                details.past = Past::look_up(self.lane.store(), import).await?;
                imported.extend(details.past.requests(import).into_iter().map(|request| (*slot, request)));
            } else {
                pairs.push((*slot, request));
            }
        }
        pairs.extend(imported.iter().map(|(slot, request)| (*slot, request)));
        let missing = self.log.missing(pairs.iter().copied());
        if !missing.is_empty() {
            let stored = self.load(&missing).await?;
            let slots: HashMap<_, _> = missing.iter().map(|key| (key.id, key.slot)).collect();
            for conversation in stored {
                self.log.load(slots[&conversation.id], conversation);
            }
        }
        let plain = self.log.missing_pairs(pairs.iter().copied());
        if !plain.is_empty() {
            let keys = Vec::from_iter(plain.keys().copied());
            let stored = self.load(&keys).await?;
            self.log.load_pairs(plain, stored);
        }
        let wanted = self.log.wanted(pairs.iter().copied());
        let store = self.lane.store();
        if !wanted.is_empty() {
            let (targets, bodies) = (store.load_targets(&wanted.targets), store.load_bodies(&wanted.bodies));
            let (members, positions) = (store.load_members(&wanted.members), store.load_positions(&wanted.positions));
            let (targets, bodies, members, positions) = try_join4(targets, bodies, members, positions).await?;
            for (key, body) in wanted.bodies.iter().zip(bodies) {
                details.set_body(key.conversation, key.message, body.unwrap_or_default());
            }
            self.note(wanted, targets, members, positions, &mut details);
        }
        let answers = self.log.wanted_answers(pairs.iter().copied());
        if !answers.is_empty() {
            let keys = Vec::from_iter(answers.iter().map(|(slot, call, temp_id)| DuplicateKey {
                slot: *slot,
                conversation: call.conversation,
                sender: call.user,
                temp_id,
            }));
            let stored = self.lane.store().find_duplicates(&keys).await?.into_iter().flatten().map(|it| it.record);
            details.stored_answers.extend(stored.map(|it| (it.conversation, it.sender, it.temp_id)));
        }
        let with_bans = Log::wanted_bans(pairs.iter().copied());
        if !with_bans.is_empty() {
            let banned = self.lane.store().load_bans(&with_bans).await?;
            details.bans.extend(with_bans.iter().zip(banned).filter_map(|(key, users)| Some((key.id, users?))));
        }
        for key in self.log.wanted_seniority(pairs.iter().copied()) {
            details.add_seniority(key.id, self.lane.store().load_seniority(key.slot, key.id).await?);
        }
        for key in self.log.wanted_last_messages(pairs.iter().copied()) {
            self.log.learn_last_messages(key.id, self.lane.store().load_last_messages(key.slot, key.id).await?);
        }
        for key in self.log.wanted_everybody(pairs.iter().copied()) {
            details.add_everybody(key.id, self.lane.store().load_everybody(key.slot, key.id).await?);
        }
        for (slot, request) in pairs.iter().filter(|(_, request)| request.deletes_conversation()) {
            let id = request.conversation();
            details.members_ever.insert(id, self.lane.store().load_members_ever(*slot, id).await?);
        }
        Ok(details)
    }

    fn note(
        &mut self,
        wanted: Lookups,
        targets: Vec<Option<StoredTarget>>,
        members: Vec<Option<StoredMember>>,
        positions: Vec<Option<MessageNo>>,
        details: &mut Details,
    ) {
        for (key, member) in wanted.members.iter().zip(members) {
            self.log.learn(key, member);
        }
        for (key, target) in wanted.targets.into_iter().zip(targets) {
            if let Some(target) = target {
                details.add_target(key, target);
            }
        }
        for (key, message_no) in wanted.positions.into_iter().zip(positions) {
            if let Some(message_no) = message_no {
                details.add_position(key, message_no);
            }
        }
    }
}
