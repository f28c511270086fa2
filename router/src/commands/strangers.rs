//! Hides strangers from a user (ADR 74).

use tertulia_cluster_client::Key;
use tertulia_runtime::config::ConversationsConfig;
use tertulia_shard_map::UserId;
use tertulia_wire::{
    cluster::{Approach, ProfileRecord, Reader, Refusal, StrangersRead},
    teams::is_same_team,
};

use super::{Failure, Steps};
use crate::metrics::STRANGERS;

impl Steps<'_> {
    /// The profiles that the user may see. Of somebody who has not answered yet, that is the name and the picture.
    pub(super) async fn known_profiles(
        &self,
        config: ConversationsConfig,
        read: &StrangersRead,
    ) -> Result<Vec<ProfileRecord>, Failure> {
        let mut profiles =
            self.profiles(&[&read.others[..], &[read.user][..usize::from(config.teams.are_on())]].concat()).await?;
        let profile = |user: UserId| profiles.iter().find(|it| it.user == user);
        let is_erased = |other| profile(other).is_some_and(ProfileRecord::is_erased);
        let has_data = |other: &UserId| {
            profile(*other)
                .and_then(|it| it.fields.get())
                .is_some_and(|it| !(it.custom.is_empty() && it.app_data.is_empty()))
        };
        // Ids without an account are asked about too, so that the answer takes as long.
        let (with_data, plain): (Vec<_>, Vec<_>) = (read.others.iter().copied())
            .filter(|other| is_erased(*other) || !is_public(config, &profiles, read.user, *other))
            .partition(|other| has_data(other) || is_erased(*other));
        let unanswered =
            self.ask_about(StrangersRead { others: with_data, approach: Approach::Know, ..read.clone() }).await?;
        let strangers =
            self.ask_about(StrangersRead { others: [&plain[..], &unanswered].concat(), ..read.clone() }).await?;
        profiles.retain(|it| read.others.contains(&it.user) && !strangers.contains(&it.user));
        profiles.retain(|it| !(it.is_erased() && unanswered.contains(&it.user)));
        profiles.sort_unstable_by_key(|it| it.user);
        profiles.dedup_by_key(|it| it.user);
        for profile in profiles.iter_mut().filter(|it| unanswered.contains(&it.user)) {
            profile.fields.change(|it| (it.custom, it.app_data) = Default::default());
        }
        Ok(profiles)
    }

    /// Those of `read.others` whom the user may not approach in this way.
    pub async fn strangers(
        &self,
        config: ConversationsConfig,
        mut read: StrangersRead,
    ) -> Result<Vec<UserId>, Failure> {
        if read.approach == Approach::Reach && !config.keeps_users_apart() {
            return Ok(Vec::new());
        }
        let has_teams =
            config.users_open_direct && config.teams.are_on() && read.others.iter().any(|it| *it != read.user);
        let profiles =
            if has_teams { self.profiles(&[&read.others[..], &[read.user]].concat()).await? } else { Vec::new() };
        read.others.retain(|other| !is_public(config, &profiles, read.user, *other));
        self.ask_about(read).await
    }

    /// Asks the owner of the user's mailbox.
    pub(super) async fn ask_about(&self, mut read: StrangersRead) -> Result<Vec<UserId>, Failure> {
        // The app, whose id is 0, is a stranger to nobody.
        read.others.retain(|other| *other != read.user && other.to_u128() != 0);
        read.others.sort_unstable();
        read.others.dedup();
        if self.routes.level() < read.approach.level() {
            read.approach = Approach::LookUp;
        }
        if read.others.is_empty() {
            return Ok(Vec::new());
        }
        // Check each room, because a session already lists a room while it is still waiting to be admitted.
        for room in std::mem::take(&mut read.rooms) {
            match self.viewer(room, Reader::Member(read.user)).await {
                Ok(_) => read.rooms.push(room),
                Err(Failure::Refused(Refusal::NotFound)) => {}
                Err(failure) => return Err(failure),
            }
        }
        let approach = read.approach.as_str();
        let found = self.ask(Key::User(read.user), read).await?;
        metrics::counter!(STRANGERS, "approach" => approach).increment(found.len() as u64);
        Ok(found)
    }
}

/// Whether the user knows `other` without a conversation: as a teammate, or because users are public.
fn is_public(config: ConversationsConfig, profiles: &[ProfileRecord], user: UserId, other: UserId) -> bool {
    let team_of = |user| profiles.iter().find(|it| it.user == user).and_then(ProfileRecord::team).unwrap_or_default();
    config.users_open_direct
        && if config.teams.are_on() { is_same_team(team_of(user), team_of(other)) } else { config.users_are_public }
}
