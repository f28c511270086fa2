//! Requests that a user waits for: attaching a session, changing a profile, and signing out.

use std::collections::HashSet;

use tertulia_shard_map::{Slot, UserId};
use tertulia_wire::{
    client::ProfileFields,
    cluster::{Attached, CallReply, ImportProfile, MergedProfile, ProfileRecord, Refusal, SetProfile},
    teams::is_team_record,
};

use super::{
    InboxWriter,
    changes::{ChangedProfile, Changes, ProfileOrigin},
    kept,
    memory::Memory,
    queue::{PersonJob, PersonWork, Rewind},
};
use crate::{
    mailbox::{rewind::after_loss, updates::SessionUpdate},
    store::{NameFrom, StoredProfile},
};

/// Applies the job to `changes`. Returns false if the user may not sign in.
///
/// A new profile records `first_seen_ms`, unless it is imported.
pub(super) fn decide(memory: &Memory, changes: &mut Changes, job: &PersonJob, first_seen_ms: i64) -> bool {
    let committed = match memory.profile(job.user) {
        Some(committed) => committed.cloned(),
        // The profile was evicted from the cache. The job will be answered with `StoreUnavailable`.
        None => return true,
    };
    let changed = changes.profiles.get(&job.user).map(|(_, changed)| &changed.profile);
    let known = changed.cloned().or_else(|| committed.clone());
    let before_shared = committed.as_ref().is_none_or(|profile| profile.record.shares_presence);
    let (mut next, origin) = match &job.what {
        PersonWork::Attach { .. } if known.as_ref().is_some_and(|profile| profile.record.disabled) => return false,
        // The session's token is signed out, so it must not change the user's name.
        PersonWork::Attach { sign_in: Some(sign_in), .. }
            if known.as_ref().is_some_and(|profile| profile.record.has_signed_out(sign_in)) =>
        {
            return true;
        }
        // Nothing changes, and the answer is a refusal.
        work if is_of_another_team(work, known.as_ref()) => return true,
        PersonWork::Attach { session, name, team, .. } => {
            let mut profile = named(known.clone(), job.user, name.as_deref());
            if let Some(team) = team.as_ref().filter(|_| profile.record.team().is_none()) {
                profile.record.fields.change(|fields| fields.team.clone_from(team));
            }
            (profile, Some(*session))
        }
        PersonWork::SetProfile(change) => (set(known.clone(), change), change.origin),
        PersonWork::SignOut(sign_out) => {
            let mut profile = known.clone().unwrap_or_else(|| new_profile(job.user));
            profile.record.fields.change(|fields| sign_out.decide(&mut fields.sign_outs));
            (profile, None)
        }
        PersonWork::Sanction(change) => {
            let mut profile = known.clone().unwrap_or_else(|| new_profile(job.user));
            profile.record.fields.change(|fields| fields.sanctions.apply(&change.step));
            (profile, None)
        }
        PersonWork::Grant(change) => {
            let mut profile = known.clone().unwrap_or_else(|| new_profile(job.user));
            profile.record.fields.change(|fields| fields.grants.set(change.room, change.until_ms, change.at_ms));
            (profile, None)
        }
        PersonWork::ImportProfile(profile) => (imported(known.clone(), profile), None),
        PersonWork::Erase { at_ms } => (erased(known.as_ref(), job.user, *at_ms), None),
        PersonWork::Merge { change, at_ms } => (merged(known.clone(), job.user, change, *at_ms), None),
        PersonWork::Keep(keep) => {
            kept::decide(memory, changes, job.slot, keep);
            return true;
        }
        PersonWork::Rewind(rows) => {
            rows.iter().for_each(|it| rewind(memory, changes, job, it));
            return true;
        }
    };
    if known.is_none() && !matches!(job.what, PersonWork::ImportProfile(_)) {
        next.record.fields.change(|fields| fields.first_seen_ms = Some(first_seen_ms));
    }
    if known.as_ref() != Some(&next) {
        let origin = match changes.profiles.get(&job.user) {
            Some((_, earlier)) if earlier.origin != origin => None,
            _ => origin,
        };
        let standing = match &committed {
            _ if matches!(job.what, PersonWork::ImportProfile(_) | PersonWork::Erase { .. }) => ProfileOrigin::Known,
            _ if is_team_record(job.user) => ProfileOrigin::Known,
            None => ProfileOrigin::New,
            Some(before) if before.record.public() != next.record.public() => ProfileOrigin::Updated,
            Some(_) => ProfileOrigin::Known,
        };
        let changed = ChangedProfile { profile: next, standing, before_shared, origin };
        changes.profiles.insert(job.user, (job.slot, changed));
    }
    true
}

fn rewind(memory: &Memory, changes: &mut Changes, job: &PersonJob, rewind: &Rewind) {
    let key = (job.user, rewind.conversation);
    let row = changes.rows.get(&key).map(|(_, row)| row).or_else(|| memory.row(&key).flatten());
    if let Some(row) = row.filter(|row| row.last_event_id == rewind.lost) {
        let row = after_loss(row, rewind.remains.as_ref());
        changes.rows.insert(key, (job.slot, row));
    }
}

/// Whether the work names another team than the account has. An account's team never changes.
fn is_of_another_team(work: &PersonWork, known: Option<&StoredProfile>) -> bool {
    let Some(own) = known.and_then(|it| it.record.team()) else { return false };
    let change = match work {
        PersonWork::Attach { team, .. } => return team.as_ref().is_some_and(|team| team != own),
        PersonWork::SetProfile(change) => change.fields.value(),
        PersonWork::ImportProfile(import) => import.change.fields.value(),
        _ => return false,
    };
    change.team.is_some_and(|team| team != own) || change.teamless.is_some_and(|it| it != own.is_empty())
}

/// The profile of a new user.
fn new_profile(user: UserId) -> StoredProfile {
    let record = ProfileRecord {
        user,
        name: None,
        avatar_url: None,
        shares_presence: true,
        disabled: false,
        fields: Default::default(),
    };
    StoredProfile { record, name_from: NameFrom::Token }
}

/// The profile of an erased user. It keeps the sign-outs, so that old tokens stay invalid if the user is enabled again,
/// the ids of merged accounts, which must be erased too, and the team, so that no other can take the id.
fn erased(known: Option<&StoredProfile>, user: UserId, at_ms: i64) -> StoredProfile {
    let ProfileFields { mut sign_outs, merged_into, former_ids, team, teamless, .. } =
        known.map(|it| it.record.fields.value()).unwrap_or_default();
    sign_outs.cut_off(at_ms, None, &[]);
    let mut profile = new_profile(user);
    (profile.record.disabled, profile.record.shares_presence) = (true, false);
    profile.record.fields.change(|fields| {
        *fields = ProfileFields { sign_outs, merged_into, former_ids, team, teamless, ..ProfileFields::default() }
    });
    profile
}

fn merged(known: Option<StoredProfile>, user: UserId, change: &MergedProfile, at_ms: i64) -> StoredProfile {
    let mut profile = known.unwrap_or_else(|| new_profile(user));
    let record = &mut profile.record;
    match change {
        MergedProfile::Retired { into, name, avatar_url } => {
            (record.disabled, record.shares_presence) = (true, false);
            record.name = name.clone().or(record.name.take());
            let keeps_avatar = avatar_url.is_none() || *avatar_url == record.avatar_url;
            record.avatar_url = avatar_url.clone().or(record.avatar_url.take());
            record.fields.change(|fields| {
                fields.avatar_from_app &= keeps_avatar;
                fields.merged_into.get_or_insert(*into);
                fields.sign_outs.cut_off(at_ms, None, &[]);
            });
        }
        MergedProfile::Adopts { former_ids } => record.fields.change(|fields| {
            fields.former_ids.extend(former_ids);
            fields.former_ids.sort_unstable();
            fields.former_ids.dedup();
        }),
    }
    profile
}

fn named(known: Option<StoredProfile>, user: UserId, token_name: Option<&str>) -> StoredProfile {
    let mut profile = known.unwrap_or_else(|| new_profile(user));
    if profile.name_from == NameFrom::Token
        && let Some(name) = token_name
        && profile.record.name.as_deref() != Some(name)
    {
        profile.record.name = Some(name.to_owned());
    }
    profile
}

fn set(known: Option<StoredProfile>, change: &SetProfile) -> StoredProfile {
    let mut profile = known.unwrap_or_else(|| new_profile(change.user));
    if let Some(name) = &change.name {
        profile.record.name = Some(name.clone());
        profile.name_from = NameFrom::Own;
    }
    if let Some(url) = &change.avatar_url {
        profile.record.avatar_url = (!url.is_empty()).then(|| url.clone());
    }
    profile.record.shares_presence = change.shares_presence.unwrap_or(profile.record.shares_presence);
    let is_merged = profile.record.fields.get().is_some_and(|fields| fields.merged_into.is_some());
    profile.record.disabled = is_merged || change.disabled.unwrap_or(profile.record.disabled);
    let (is_from_app, own) = (change.origin == SetProfile::FROM_APP, change.fields.value());
    profile.record.fields.change(|fields| {
        own.apply(fields);
        fields.chose_who_adds |= own.who_adds_me.is_some();
        fields.chose_name = change.name.as_ref().map_or(fields.chose_name, |_| !is_from_app);
        fields.avatar_from_app =
            change.avatar_url.as_ref().map_or(fields.avatar_from_app, |url| is_from_app && !url.is_empty());
    });
    profile
}

fn imported(known: Option<StoredProfile>, import: &ImportProfile) -> StoredProfile {
    let ImportProfile { change, name_from_token, fields } = import;
    let mut profile = named(known, change.user, change.name.as_deref().filter(|_| *name_from_token));
    profile.record.fields.change(|own| fields.value().apply(own));
    let name = change.name.clone().filter(|_| !name_from_token);
    set(Some(profile), &SetProfile { name, origin: SetProfile::FROM_APP, ..change.clone() })
}

impl InboxWriter {
    pub(super) async fn refuse(&self, job: PersonJob) {
        self.refuse_because(job, "this user is disabled").await;
    }

    async fn refuse_because(&self, job: PersonJob, reason: &str) {
        if let PersonWork::Attach { session, .. } = job.what {
            self.send(SessionUpdate::Refused { slot: job.slot, user: job.user, session }).await;
        }
        job.reply.refuse(Refusal::NotAllowed(reason.to_owned()));
    }

    pub(super) async fn answer(&mut self, job: PersonJob, changes: &Changes, failed: &HashSet<Slot>) {
        if is_of_another_team(&job.what, self.memory.profile(job.user).flatten()) {
            return self.refuse_because(job, "an account's team cannot change; use another user id").await;
        }
        let PersonJob { slot, epoch, user, what, reply } = job;
        let profile = match self.memory.profile(user) {
            Some(Some(profile)) if !failed.contains(&slot) => profile.record.clone(),
            // A user who has only ever used REST has no profile.
            Some(None) if !failed.contains(&slot) && matches!(what, PersonWork::Keep(_) | PersonWork::Rewind(_)) => {
                new_profile(user).record
            }
            _ => return reply.refuse(Refusal::StoreUnavailable),
        };
        match what {
            PersonWork::SetProfile(_) | PersonWork::ImportProfile(_) | PersonWork::Erase { .. } => {
                reply.send(CallReply::SetProfile(profile))
            }
            PersonWork::Sanction(_) | PersonWork::Grant(_) | PersonWork::Merge { .. } | PersonWork::Rewind(_) => {
                reply.send(CallReply::SetProfile(profile))
            }
            PersonWork::Keep(keep) => {
                reply.send(self.kept(changes, slot, &keep).await.unwrap_or_else(CallReply::Refused))
            }
            PersonWork::SignOut(sign_out) => reply.send(sign_out.answer(&profile.fields.value().sign_outs)),
            PersonWork::Attach { session, sign_in, .. } => {
                let Some(head) = self.memory.head(user) else { return reply.refuse(Refusal::StoreUnavailable) };
                let rev = self.map.borrow().as_ref().map_or(head.rev, |map| map.client_rev(head.rev));
                let large = head.large.clone();
                // The router makes the same check on the returned profile, and closes a signed-out session.
                let is_signed_out = sign_in.is_some_and(|sign_in| profile.has_signed_out(&sign_in));
                let attached = Attached { rev, in_large_group: !large.is_empty(), profile, epoch };
                let update = if is_signed_out {
                    SessionUpdate::Refused { slot, user, session }
                } else {
                    SessionUpdate::Attached { slot, epoch, user, session, large }
                };
                // Update the sessions task before replying, so that an attached session already gets large groups'
                // events.
                self.send(update).await;
                reply.send(CallReply::Attach(attached));
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const ANA: UserId = UserId::from_u128(1);

    fn change() -> SetProfile {
        SetProfile {
            user: ANA,
            origin: None,
            name: None,
            avatar_url: None,
            shares_presence: None,
            disabled: None,
            fields: Default::default(),
        }
    }

    #[test]
    fn the_name_from_the_token_applies_until_the_user_sets_one() {
        let first = named(None, ANA, Some("ana"));
        assert_eq!((first.record.name.as_deref(), first.record.shares_presence), (Some("ana"), true));
        let other = named(Some(first), ANA, Some("anna"));
        assert_eq!(other.record.name.as_deref(), Some("anna"));
        assert_eq!(named(Some(other.clone()), ANA, None), other);
        let own = set(Some(other), &SetProfile { name: Some("Ana María".into()), ..change() });
        assert_eq!(named(Some(own.clone()), ANA, Some("ana")), own);
    }

    #[test]
    fn a_merged_user_stays_disabled_and_erasure_keeps_the_merge_target_and_former_ids() {
        let (guest, into) = (UserId::from_u128(2), UserId::from_u128(3));
        let adopts = MergedProfile::Adopts { former_ids: vec![guest] };
        let twice = merged(Some(merged(Some(named(None, ANA, Some("ana"))), ANA, &adopts, 5)), ANA, &adopts, 5);
        let retires = MergedProfile::Retired { into, name: Some("Ana".into()), avatar_url: None };
        let enabled =
            set(Some(merged(Some(twice), ANA, &retires, 6)), &SetProfile { disabled: Some(false), ..change() });
        assert_eq!((enabled.record.disabled, enabled.record.name.as_deref()), (true, Some("Ana")));
        let fields = erased(Some(&enabled), ANA, 7).record.fields.value();
        assert_eq!((fields.merged_into, fields.former_ids), (Some(into), vec![guest]));
    }

    #[test]
    fn a_profile_update_keeps_omitted_fields_and_an_empty_url_clears_the_avatar() {
        let url = Some("https://example.org/a.png".to_owned());
        let first = set(None, &SetProfile { avatar_url: url.clone(), shares_presence: Some(false), ..change() });
        assert_eq!((&first.record.avatar_url, first.record.shares_presence), (&url, false));
        let disabled = set(Some(first.clone()), &SetProfile { disabled: Some(true), ..change() });
        assert_eq!((&disabled.record.avatar_url, disabled.record.shares_presence), (&url, false));
        assert!(disabled.record.disabled);
        let none = set(Some(first), &SetProfile { avatar_url: Some(String::new()), ..change() });
        assert_eq!(none.record.avatar_url, None);
    }
}
