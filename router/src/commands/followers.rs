//! Changes a room's followers for the back end. The room's owner decides, by the profiles that are sent along.

use tertulia_cluster_client::Key;
use tertulia_shard_map::{ConversationId, UserId};
use tertulia_wire::cluster::{FollowAction, FollowChange, Person, ROOMS, Refusal};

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
        self.routes.wait_for_map(self.deadline).await;
        if room.is_direct() || self.routes.map().is_some_and(|map| map.level() < ROOMS) {
            return Ok(());
        }
        match self.change_followers(room, action, &[user]).await {
            Ok(_) | Err(Failure::Refused(Refusal::NotFound)) => Ok(()),
            Err(failure) => Err(failure),
        }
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
