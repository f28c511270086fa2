//! Changes a room's followers for the back end. The room's owner decides, by the profiles that are sent along.

use tertulia_cluster_client::Key;
use tertulia_shard_map::{ConversationId, UserId};
use tertulia_wire::{
    client::RoomAudience,
    cluster::{FollowAction, FollowChange, InboxPosition, InboxRead, Person, Refusal, call::rooms},
    limits::GROUP_CHANGE_USERS_MAX,
};

use super::{Failure, Steps};

const INBOX_PAGE: u32 = 200;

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
            // Reread the profiles and repeat if they have changed, or a grant that was just revoked would stay in
            // force.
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
        if room.is_direct() {
            return Ok(());
        }
        match self.change_followers(room, action, &[user]).await {
            Ok(_) | Err(Failure::Refused(Refusal::NotFound)) => Ok(()),
            Err(failure) => Err(failure),
        }
    }

    /// Rereads the profiles that were `sent` with a message, which may have made their users followers. Otherwise a
    /// user whose grant was revoked in the meantime would keep following the room.
    pub(super) async fn recheck_grants(&self, room: ConversationId, sent: &[Person]) -> Result<(), Failure> {
        let sent = Vec::from_iter(sent.iter().filter(|it| it.has_grants()));
        if sent.is_empty() {
            return Ok(());
        }
        let now = self.everybody(&Vec::from_iter(sent.iter().map(|it| it.named)), room).await?;
        for (person, _) in now.iter().zip(sent).filter(|(now, sent)| now != sent) {
            self.change_following(room, FollowAction::Recheck, person.named).await?;
        }
        Ok(())
    }

    /// Rechecks every room that the user follows against their grants. It reads the whole inbox, because no index lists
    /// the rooms of a set.
    pub async fn recheck_followings(&self, user: UserId) -> Result<(), Failure> {
        let mut before = None;
        loop {
            let page = self.ask(Key::User(user), InboxRead { user, before, limit: INBOX_PAGE }).await?;
            for row in page.rows.iter().filter(|row| row.is_of_follower() && row.left_seq.is_none()) {
                self.change_following(row.conversation, FollowAction::Recheck, user).await?;
            }
            let Some(last) = page.rows.last().filter(|_| page.has_more) else { return Ok(()) };
            before = Some(InboxPosition { last_at_ms: last.last_at_ms, conversation: last.conversation });
        }
    }

    /// The followers who have a grant, if the conversation is a room that admits others too.
    pub async fn followers_with_unneeded_grant(&self, room: ConversationId) -> Result<Vec<UserId>, Failure> {
        let (key, mut after, mut found) = (Key::Conversation(room), None, Vec::new());
        if room.is_direct() {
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
            found.extend(people.filter(|it| it.has_grants() && !it.is_disabled).map(|it| it.named));
        }
    }

    /// Also the users who have never signed in.
    pub(super) async fn everybody(&self, users: &[UserId], room: ConversationId) -> Result<Vec<Person>, Failure> {
        let known = self.people(users, room).await?;
        Ok(users
            .iter()
            .map(|user| known.iter().find(|it| it.named == *user).cloned().unwrap_or(Person::bare(*user)))
            .collect())
    }
}
