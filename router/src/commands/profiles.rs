//! Reads other users' profiles, whole or as changes to the client's copies.

use tertulia_runtime::config::ConversationsConfig;
use tertulia_shard_map::{ConversationId, UserId};
use tertulia_wire::{
    client::{
        ErrorReply, Profile, ProfileChanges, ProfileList, ProfileQuery, ProfileVersion, Reply, SyncProfiles,
        VersionedProfile,
    },
    cluster::{Approach, ProfileRecord, StrangersRead},
    teams::is_same_team,
};
use xxhash_rust::xxh3::xxh3_64;

use super::{Failure, Steps, Work, profile, reads::Read};
use crate::moderation::Screen;

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ProfilesRead {
    users: Vec<UserId>,
    /// The client's copies, if it wants only the profiles that differ from them.
    copies: Option<Vec<ProfileVersion>>,
    /// The conversations that the client has named.
    named: Vec<ConversationId>,
    /// `None` for the app's back end, to which nobody is a stranger.
    circle: Option<Circle>,
}

/// What decides whom a user knows, besides their conversations.
#[derive(Debug, Clone, PartialEq, Eq)]
struct Circle {
    config: ConversationsConfig,
    /// Set in a cluster with teams.
    team: Option<String>,
    watched_rooms: Vec<ConversationId>,
}

impl Read {
    pub(super) fn profiles(command: ProfileQuery) -> Result<Self, ErrorReply> {
        command.validate()?;
        Ok(Self::Profiles(ProfilesRead { users: command.user_ids, copies: None, named: Vec::new(), circle: None }))
    }

    pub(super) fn profile_changes(command: SyncProfiles) -> Result<Self, ErrorReply> {
        command.validate()?;
        let (users, named) = (command.users.iter().map(|it| it.user_id).collect(), command.conversation_ids);
        Ok(Self::Profiles(ProfilesRead { users, copies: Some(command.users), named, circle: None }))
    }
}

impl Work {
    /// The same work, without the profiles of strangers. The reply then marks those of other teams.
    #[must_use]
    pub fn without_strangers(mut self, screen: Screen<'_>, rooms: impl IntoIterator<Item = ConversationId>) -> Self {
        if let Self::Read { read, .. } = &mut self
            && let Read::Profiles(read) = &mut **read
        {
            let (config, team) = (screen.moderation.conversations(), screen.team().map(str::to_owned));
            read.circle = Some(Circle { config, team, watched_rooms: Vec::from_iter(rooms) });
        }
        self
    }
}

impl Steps<'_> {
    pub(super) async fn read_profiles(&self, user: UserId, read: ProfilesRead) -> Result<Reply, Failure> {
        let ProfilesRead { users: others, copies, named, circle } = read;
        let (records, team) = match circle {
            Some(Circle { config, team, watched_rooms: rooms }) => {
                let read = StrangersRead { user, others, approach: Approach::LookUp, rooms, named };
                (self.known_profiles(config, &read).await?, team)
            }
            None => (self.profiles(&others).await?, None),
        };
        let for_user = |record: ProfileRecord| {
            let is_outside = |own: &str| !is_same_team(own, record.team().unwrap_or_default());
            let external = record.user != user && team.as_deref().is_some_and(is_outside);
            Profile { external, ..profile(record, user) }
        };
        let users: Vec<Profile> = records.into_iter().map(for_user).collect();
        Ok(match copies {
            Some(copies) => Reply::ProfileChanges(profile_changes(&copies, &users)),
            None => Reply::Profiles(ProfileList { users }),
        })
    }
}

/// The profiles that differ from the client's copies. Missing ones are listed by position, not by id: an id in the
/// reply could reveal a stranger's external id.
fn profile_changes(copies: &[ProfileVersion], current: &[Profile]) -> ProfileChanges {
    let (mut changed, mut missing) = (Vec::new(), Vec::new());
    for (copy, position) in copies.iter().zip(0..) {
        let Some(profile) = current.iter().find(|it| it.user_id == copy.user_id) else {
            missing.push(position);
            continue;
        };
        // Hash the binary form. In JSON, the id would depend on whether this router knows the user's external id.
        let version = xxh3_64(&rmp_serde::to_vec_named(profile).unwrap_or_default()) as u32;
        if copy.version != Some(version) {
            changed.push(VersionedProfile::new(profile.clone(), version));
        }
    }
    ProfileChanges::new(changed, missing)
}
