//! Other users' names, presence and typing.

use std::collections::{BTreeMap, BTreeSet};

use tertulia_shard_map::{ConversationId, UserId};
use tertulia_wire::{
    client::{Command, Event, PresenceQuery, ProfileQuery, ProfileVersion, Reply, SetTyping, SyncProfiles},
    limits::{PRESENCE_USERS_MAX, PROFILES_MAX},
};

use crate::{
    Change, Notice,
    effect::Users,
    engine::{Engine, InFlight, Step},
};

#[derive(Debug, Clone, Default)]
pub struct People {
    known: Users,
    unknown: Users,
    in_flight: Users,
    /// The users in `known` for whom the server returned no profile.
    withheld: Users,
    /// The users in `known` who had no profile, and have sent nothing since.
    absent: Users,
    /// Users whose absent profile was requested a second time, after they had sent something.
    retried: Users,
    /// A group in which an unknown user was seen. The server then need not search for one.
    seen_in: BTreeMap<UserId, ConversationId>,
    watched: Users,
    wants_own: bool,
}

impl People {
    pub fn new(known: Vec<UserId>) -> Self {
        Self { known: known.into_iter().collect(), ..Self::default() }
    }

    /// Notes a user whose name may need fetching. The all-zero id is the app itself.
    pub fn need_profile(&mut self, user: Option<UserId>) {
        if let Some(user) = user.filter(|user| user.to_u128() != 0)
            && !self.known.contains(&user)
            && !self.in_flight.contains(&user)
        {
            self.unknown.insert(user);
        }
    }

    /// Notes a member of a conversation. The server may have withheld the profile while the user was a stranger.
    pub fn need_member_profile(&mut self, user: Option<UserId>) {
        if let Some(user) = user.filter(|user| self.withheld.remove(user)) {
            self.known.remove(&user);
        }
        self.need_profile(user);
    }

    /// Notes the users that an event displays. For a large membership change, only the first ones.
    pub fn need_profiles_of(&mut self, event: &Event) {
        // A sender who had no profile has probably signed in since, which creates one. Ask again only once, because an
        // app can also send for a user who never signs in.
        if self.absent.remove(&event.sender_id) && self.retried.insert(event.sender_id) {
            self.refresh(Some(event.sender_id));
        }
        self.need_profile(Some(event.sender_id));
        // A merged user takes the other's name.
        self.refresh(event.merged.as_ref().map(|it| it.from));
        event.members.iter().take(PROFILES_MAX).for_each(|member| self.need_member_profile(Some(member.user_id)));
        if !event.conversation_id.is_direct() {
            let users = event.members.iter().take(PROFILES_MAX).map(|it| it.user_id).chain([event.sender_id]);
            self.seen_in.extend(users.filter(|it| self.unknown.contains(it)).map(|it| (it, event.conversation_id)));
        }
    }

    /// Fetches a name again, because name changes are not pushed.
    pub fn refresh(&mut self, user: Option<UserId>) {
        self.unknown.extend(user);
    }

    /// Whether no profile request is pending or in flight.
    pub fn is_settled(&self) -> bool {
        self.unknown.is_empty() && self.in_flight.is_empty()
    }

    pub fn reset_in_flight(&mut self) {
        self.unknown.append(&mut self.in_flight);
    }
}

impl Engine {
    pub(crate) fn fetch_profiles(&mut self, step: &mut Step<'_>) {
        if std::mem::take(&mut self.people.wants_own) {
            self.send_command(
                Command::Profiles(ProfileQuery { user_ids: vec![self.user] }),
                InFlight::OwnProfile,
                step,
            );
        }
        if self.people.unknown.is_empty() || !self.people.in_flight.is_empty() || !self.has_room() {
            return;
        }
        let user_ids: Vec<UserId> = self.people.unknown.iter().take(PROFILES_MAX).copied().collect();
        for user in &user_ids {
            self.people.unknown.remove(user);
            self.people.in_flight.insert(*user);
        }
        // The members that an app lists are those of a group on its screen.
        let mut groups: BTreeSet<_> = self.repair.on_screen().filter(|it| !it.is_direct()).collect();
        groups.extend(user_ids.iter().filter_map(|user| self.people.seen_in.remove(user)));
        let mut query = SyncProfiles::new(user_ids.into_iter().map(|user| ProfileVersion::new(user, None)).collect());
        query.conversation_ids = groups.into_iter().take(PROFILES_MAX).collect();
        self.send_command(Command::SyncProfiles(query), InFlight::Profiles, step);
    }

    pub(crate) fn on_profiles(&mut self, reply: Reply, step: &mut Step<'_>) {
        // Users without a profile count as known too, or they would be requested again and again.
        let in_flight = std::mem::take(&mut self.people.in_flight);
        self.people.known.extend(&in_flight);
        if let Reply::ProfileChanges(changes) = reply {
            let profiles: Vec<_> = changes.changed.into_iter().map(|it| it.profile).collect();
            let absent = in_flight.iter().filter(|user| profiles.iter().all(|it| it.user_id != **user));
            self.people.withheld.extend(absent.clone());
            self.people.absent.extend(absent);
            step.changes.push(Change::Profiles(profiles));
        }
    }

    pub(crate) fn own_profile(&mut self, reply: Reply, step: &mut Step<'_>) {
        if let Reply::Profiles(list) = reply {
            list.users.iter().cloned().for_each(|profile| step.notify(Notice::OwnProfile(profile)));
            step.changes.push(Change::Profiles(list.users));
        }
    }

    /// Fetches presence and the user's own profile again after lost pushes, because sync does not cover them.
    pub(crate) fn refresh_people(&mut self, step: &mut Step<'_>) {
        self.people.wants_own = true;
        self.watch_again(step);
    }

    pub(crate) fn typing(&mut self, conversation_id: ConversationId, typing: bool, step: &mut Step<'_>) {
        // A typing indicator is useless later, so it is never queued.
        if self.link.is_online() && self.has_room() {
            self.send_command(Command::Typing(SetTyping { conversation_id, typing }), InFlight::Ephemeral, step);
        }
    }

    pub(crate) fn watch(&mut self, users: Vec<UserId>, step: &mut Step<'_>) {
        let room = PRESENCE_USERS_MAX - self.people.watched.len();
        let new: BTreeSet<UserId> =
            users.into_iter().filter(|user| !self.people.watched.contains(user)).take(room).collect();
        self.people.watched.extend(new.iter().copied());
        self.subscribe(new, step);
    }

    pub(crate) fn unwatch(&mut self, users: Vec<UserId>, step: &mut Step<'_>) {
        let user_ids: Vec<UserId> = users.into_iter().filter(|user| self.people.watched.remove(user)).collect();
        if self.link.is_online() && !user_ids.is_empty() {
            self.send_command(Command::UnsubscribePresence(PresenceQuery { user_ids }), InFlight::Ephemeral, step);
        }
    }

    pub(crate) fn watch_again(&mut self, step: &mut Step<'_>) {
        self.subscribe(self.people.watched.clone(), step);
    }

    fn subscribe(&mut self, users: Users, step: &mut Step<'_>) {
        if self.link.is_online() && !users.is_empty() {
            let user_ids = users.into_iter().collect();
            self.send_command(Command::SubscribePresence(PresenceQuery { user_ids }), InFlight::Presence, step);
        }
    }

    pub(crate) fn on_presence(reply: Reply, step: &mut Step<'_>) {
        if let Reply::Presence(list) = reply {
            list.users.into_iter().for_each(|state| step.notify(Notice::Presence(state)));
        }
    }
}
