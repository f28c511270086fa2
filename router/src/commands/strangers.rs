//! Hides strangers from a user, if `conversations.users_open_direct` is off (ADR 41) or there are teams (ADR 63).

use tertulia_cluster_client::Key;
use tertulia_runtime::config::ConversationsConfig;
use tertulia_shard_map::{ConversationId, UserId};
use tertulia_wire::{
    cluster::{Approach, ProfileRecord, Reader, Refusal, StrangersRead},
    teams::is_same_team,
};

use super::{Failure, ReplyContext, Steps, Work};
use crate::{metrics::STRANGERS, moderation::Screen};

impl Work {
    /// The same work, without the profiles of strangers if they are hidden.
    #[must_use]
    pub fn without_strangers(
        self,
        asked: &ReplyContext,
        screen: Option<Screen<'_>>,
        rooms: impl IntoIterator<Item = ConversationId>,
    ) -> Self {
        match (self, asked, screen.map(|it| it.moderation.conversations())) {
            (Self::Profiles(users), &ReplyContext::Profiles { reader, .. }, Some(config)) if config.has_strangers() => {
                Self::KnownProfiles { reader, users, config, rooms: Vec::from_iter(rooms) }
            }
            (work, ..) => work,
        }
    }
}

impl Steps<'_> {
    /// Those of `read.others` whom the user may not contact or look up.
    pub async fn strangers(
        &self,
        config: ConversationsConfig,
        mut read: StrangersRead,
    ) -> Result<Vec<UserId>, Failure> {
        // The app, whose id is 0, is a stranger to nobody.
        read.others.retain(|other| config.has_strangers() && *other != read.user && other.to_u128() != 0);
        read.others.sort_unstable();
        read.others.dedup();
        if config.users_open_direct && !read.others.is_empty() {
            let profiles = self.profiles(&[&read.others[..], &[read.user]].concat()).await?;
            let team_of =
                |user| profiles.iter().find(|it| it.user == user).and_then(ProfileRecord::team).unwrap_or_default();
            let own = team_of(read.user);
            read.others.retain(|other| !is_same_team(own, team_of(*other)));
        }
        if read.others.is_empty() {
            return Ok(Vec::new());
        }
        // A session has its seat before the room has admitted it.
        for room in std::mem::take(&mut read.rooms) {
            match self.viewer(room, Reader::Member(read.user)).await {
                Ok(_) => read.rooms.push(room),
                Err(Failure::Refused(Refusal::NotFound)) => {}
                Err(failure) => return Err(failure),
            }
        }
        let approach = if read.approach == Approach::Reach { "reach" } else { "look_up" };
        let found = self.ask(Key::User(read.user), read).await?;
        metrics::counter!(STRANGERS, "approach" => approach).increment(found.len() as u64);
        Ok(found)
    }
}
