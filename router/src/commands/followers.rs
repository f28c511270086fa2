//! Changes a room's followers for the back end. The room's owner decides, by the profiles that are sent along.

use tertulia_cluster_client::Key;
use tertulia_shard_map::{ConversationId, UserId};
use tertulia_wire::{
    client::RoomAudience,
    cluster::{FollowAction, FollowChange, Person, ROOMS, Refusal, call::rooms},
    limits::GROUP_CHANGE_USERS_MAX,
};

use super::{Failure, Steps};

impl Steps<'_> {
    /// Returns those of the users who are then neither followers nor members.
    pub async fn change_followers(
        &self,
        room: ConversationId,
        mut action: FollowAction,
        users: &[UserId],
    ) -> Result<Vec<UserId>, Failure> {
        let mut people = self.everybody(users, room).await?;
        loop {
            let left_out =
                self.ask(Key::Conversation(room), FollowChange { room, action, people: people.clone() }).await?;
            // A grant that was revoked meanwhile must not live on at the room's owner.
            let now = self.everybody(users, room).await?;
            if now == people {
                return Ok(left_out);
            }
            (action, people) = (FollowAction::Recheck, now);
        }
    }

    /// As [`change_followers`](Self::change_followers), for one user and a conversation that may be no room.
    pub async fn change_following(
        &self,
        room: ConversationId,
        action: FollowAction,
        user: UserId,
    ) -> Result<(), Failure> {
        if !self.may_be_room(room).await {
            return Ok(());
        }
        match self.change_followers(room, action, &[user]).await {
            Ok(_) | Err(Failure::Refused(Refusal::NotFound)) => Ok(()),
            Err(failure) => Err(failure),
        }
    }

    /// The followers who have a grant, if the conversation is a room that admits others too.
    pub async fn followers_with_unneeded_grant(&self, room: ConversationId) -> Result<Vec<UserId>, Failure> {
        let (key, mut after, mut found) = (Key::Conversation(room), None, Vec::new());
        if !self.may_be_room(room).await {
            return Ok(found);
        }
        match self.rules_for(room, Vec::new()).await {
            Ok(rules) if rules.settings.value().audience > RoomAudience::Granted => {}
            Ok(_) | Err(Failure::Refused(Refusal::NotFound)) => return Ok(found),
            Err(failure) => return Err(failure),
        }
        loop {
            let page = self.ask(key, rooms::Followers { room, after, limit: GROUP_CHANGE_USERS_MAX as u32 }).await?;
            let Some(last) = page.last() else { return Ok(found) };
            after = Some(*last);
            let people = self.people(&page, room).await?.into_iter();
            found.extend(people.filter(|it| it.granted_until_ms.is_some() && !it.is_disabled).map(|it| it.named));
        }
    }

    async fn may_be_room(&self, room: ConversationId) -> bool {
        self.routes.wait_for_map(self.deadline).await;
        !room.is_direct() && self.routes.map().is_none_or(|map| map.level() >= ROOMS)
    }

    /// Also the users who have never signed in.
    async fn everybody(&self, users: &[UserId], room: ConversationId) -> Result<Vec<Person>, Failure> {
        let known = self.people(users, room).await?;
        Ok(users
            .iter()
            .map(|user| known.iter().find(|it| it.named == *user).cloned().unwrap_or(Person::bare(*user)))
            .collect())
    }
}
