//! Handles relayed commands, which routers pass whole to the owner of the user's slot.

use std::sync::Arc;

use tertulia_shard_map::{ConversationId, ShardMap, Slot, UserId};
use tertulia_wire::{
    client::{
        BrowseGroups, OpenGroupPage, ProfileList, Relayed, Reply, RoomFollowing, SearchMessages, SearchPage,
        SearchPeople,
    },
    cluster::{FollowAction, FollowChange, FramedReply, Person, ProfileRecord, Refusal, RelayOrigin, call},
};

use super::{Shared, directory};
use crate::cluster::slots::Serving;

/// The user of a command, in a slot that this node serves.
pub(super) struct CommandCaller {
    pub shared: Arc<Shared>,
    pub map: Arc<ShardMap>,
    pub user: UserId,
    pub slot: Slot,
    pub serving: Serving,
    /// The sign-in and time of the command. A search that the previous release relays has the default value.
    pub origin: RelayOrigin,
}

pub(super) async fn relay(
    shared: Arc<Shared>,
    slot: Slot,
    serving: Serving,
    relay: call::Relay,
) -> Result<FramedReply, Refusal> {
    let call::Relay { user, command, origin } = relay;
    let origin = origin.map(|it| *it).unwrap_or_default();
    let map = shared.map.borrow().clone().ok_or(Refusal::NotInitialised)?;
    let reply = CommandCaller { shared, map, user, slot, serving, origin }.reply(*command.0).await?;
    Ok(FramedReply(Box::new(reply)))
}

impl CommandCaller {
    async fn reply(&self, command: Relayed) -> Result<Reply, Refusal> {
        match command {
            Relayed::SearchMessages(it) => self.search_messages(&it).await.map(Reply::SearchPage),
            Relayed::SearchPeople(it) => self.search_people(&it).await.map(Reply::Profiles),
            Relayed::BrowseGroups(it) => Box::pin(self.open_groups(&it)).await.map(Reply::OpenGroups),
            Relayed::FollowRoom(it) => Box::pin(self.follow(it.conversation_id, FollowAction::Follow)).await,
            Relayed::UnfollowRoom(it) => Box::pin(self.follow(it.conversation_id, FollowAction::Stop)).await,
            Relayed::ListSessions(_) => self.list_sessions().await,
            Relayed::SignOut(it) => self.sign_out(&it).await,
            Relayed::CreateReport(it) => Box::pin(self.create_report(it)).await,
        }
    }

    async fn search_messages(&self, command: &SearchMessages) -> Result<SearchPage, Refusal> {
        let Self { ref shared, ref map, user, slot, serving, .. } = *self;
        if !shared.config.search.messages {
            return Err(Refusal::NotAllowed("message search is disabled: see `search.messages`".into()));
        }
        let refusal = |error| shared.refusal(&error);
        if let Some(id) = command.conversation_id {
            return shared.search.messages(map, user, &[id], command).await.map_err(refusal)?.ok_or(Refusal::NotFound);
        }
        let all = shared.store(serving)?.conversations_to_search(slot, serving.epoch, user).await.map_err(refusal)?;
        Ok(shared.search.messages(map, user, &all, command).await.map_err(refusal)?.unwrap_or_default())
    }

    async fn search_people(&self, command: &SearchPeople) -> Result<ProfileList, Refusal> {
        if !self.shared.config.search.people {
            return Err(Refusal::NotAllowed("people search is disabled: see `search.people`".into()));
        }
        if !self.shared.config.conversations.users_open_direct {
            return Err(Refusal::NotAllowed("people search is disabled: see `conversations.users_open_direct`".into()));
        }
        let found = self.shared.search.people(&self.map, self.user, self.team().await?.as_deref(), command).await;
        found.map_err(|error| self.shared.refusal(&error))
    }

    async fn open_groups(&self, command: &BrowseGroups) -> Result<OpenGroupPage, Refusal> {
        match self.team().await?.as_deref() {
            None => {
                Err(Refusal::NotAllowed("open groups are listed only with teams: see `conversations.teams`".into()))
            }
            Some("") => Ok(OpenGroupPage::default()),
            Some(team) => directory::open_groups(&self.shared, &self.map, team, command).await,
        }
    }

    async fn follow(&self, room: ConversationId, action: FollowAction) -> Result<Reply, Refusal> {
        let people = vec![self.profile().await?.map_or(Person::bare(self.user), |it| it.person(self.user, room))];
        let change = FollowChange { room, action, people: people.clone() };
        match self.shared.peers.ask_owner(|map| map.slot_of_conversation(room), change).await {
            // Stopping must not reveal whether a room exists.
            Err(Refusal::NotFound) if action == FollowAction::Stop => {}
            Ok(_) if action == FollowAction::Follow => self.shared.peers.recheck_grants(room, people).await?,
            answer => drop(answer?),
        }
        Ok(Reply::Following(RoomFollowing::new(room)))
    }

    async fn profile(&self) -> Result<Option<ProfileRecord>, Refusal> {
        let found = self.shared.store(self.serving)?.profiles(self.slot, self.serving.epoch, &[self.user]).await;
        Ok(found.map_err(|error| self.shared.refusal(&error))?.pop())
    }

    /// The user's team, which may be empty. `None` in a cluster without teams.
    async fn team(&self) -> Result<Option<String>, Refusal> {
        if !self.shared.config.conversations.teams.are_on() {
            return Ok(None);
        }
        Ok(Some(self.profile().await?.map(|it| it.fields.value().team).unwrap_or_default()))
    }
}
