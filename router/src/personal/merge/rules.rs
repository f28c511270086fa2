//! What a merge decides: whether it may be committed, and which of two kept states counts. Pure.

use tertulia_wire::{
    client::{Kept, KeptChange, ProfileFields},
    cluster::{FORMER_IDS_MAX, PersonalJob, ProfileRecord, ScheduledAppend},
    limits::{SCHEDULED_BYTES, SCHEDULED_MAX},
    sanctions::SANCTIONS_MAX,
};

/// What the checks know of one of the two users.
pub(super) struct Account {
    /// The latest merge of this user into another.
    pub merge: Option<PersonalJob>,
    pub erasure: Option<PersonalJob>,
    pub profile: Option<ProfileRecord>,
    pub scheduled: Vec<ScheduledAppend>,
}

impl Account {
    pub fn fields(&self) -> ProfileFields {
        self.profile.as_ref().map(|it| it.fields.value()).unwrap_or_default()
    }

    fn is_disabled(&self) -> bool {
        self.profile.as_ref().is_some_and(|it| it.disabled)
    }

    /// Whether the user is erased or being erased, and has not been enabled again.
    pub fn is_erased(&self) -> bool {
        self.erasure.as_ref().is_some_and(|job| job.ended_at_ms.is_none() || self.is_disabled())
    }

    /// An earlier erasure does not count: its user may have started again, and be disabled now for another reason.
    pub fn is_erased_since(&self, since_ms: i64) -> bool {
        self.is_erased() && self.erasure.as_ref().is_some_and(|job| job.ended_at_ms.is_none_or(|ms| ms >= since_ms))
    }
}

/// Why the merge is refused. The job of `from` is stored before `into` is read, so in a cycle of merges at least one sees another.
pub(super) fn refusal_reason(from: &Account, into: &Account, now_ms: i64) -> Option<&'static str> {
    let both = [from.fields(), into.fields()];
    let former_ids: usize = both.iter().map(|it| it.former_ids.len()).sum();
    let sanctions: usize = both.iter().map(|it| it.sanctions.in_force(now_ms).all().len()).sum();
    let scheduled = from.scheduled.iter().filter(|it| it.failed.is_none()).chain(&into.scheduled);
    let bytes: usize = scheduled.clone().map(|it| it.append.action.payload_bytes()).sum();
    let is_into_merging = into.merge.as_ref().is_some_and(|job| job.ended_at_ms.is_none());
    let teams = [from, into].map(|it| it.profile.as_ref().and_then(ProfileRecord::team));
    let obstacles = [
        (from.profile.is_none(), "the user has no profile"),
        (into.profile.is_none(), "`into` has no profile"),
        (both[0].merged_into.is_some(), "the user is already merged"),
        (both[1].merged_into.is_some() || is_into_merging, "`into` is merged, or being merged, into another user"),
        (from.is_erased(), "the user is erased, or being erased"),
        (into.is_erased(), "`into` is erased, or being erased"),
        (into.is_disabled(), "`into` is disabled"),
        (teams[0].is_some() && teams[0] != teams[1], "the two users are not in the same team"),
        (former_ids >= FORMER_IDS_MAX, "too many accounts would be merged into one"),
        (sanctions > SANCTIONS_MAX, "the merged user would have too many sanctions; lift some first"),
        (
            scheduled.count() > SCHEDULED_MAX as usize || bytes > SCHEDULED_BYTES as usize,
            "the merged user would have too many scheduled messages; cancel some first",
        ),
    ];
    obstacles.into_iter().find_map(|(holds, why)| holds.then_some(why))
}

/// The fields that only `theirs` has set.
pub(super) fn inherited(own: &Kept, theirs: &Kept) -> KeptChange {
    fn field<T: Clone + Default + PartialEq>(own: &T, theirs: &T) -> Option<T> {
        (*own == T::default() && own != theirs).then(|| theirs.clone())
    }
    KeptChange {
        pinned: field(&own.pinned, &theirs.pinned),
        archived: field(&own.archived, &theirs.archived),
        hidden_seq: field(&own.hidden_seq, &theirs.hidden_seq),
        marked_unread: field(&own.marked_unread, &theirs.marked_unread),
        muted_until_ms: field(&own.muted_until_ms, &theirs.muted_until_ms),
        draft: field(&own.draft, &theirs.draft),
        custom: field(&own.custom, &theirs.custom),
        // `cleared_seq` is handed over with the membership.
        cleared_seq: None,
        notify: field(&own.notify, &theirs.notify),
    }
}

#[cfg(test)]
mod tests {
    use tertulia_shard_map::{SanctionId, UserId};
    use tertulia_wire::{
        Open,
        cluster::PersonalJobKind,
        sanctions::{Sanction, SanctionKind, SanctionStep},
    };

    use super::*;

    const USER: UserId = UserId::from_u128(1);

    fn account(change: impl FnOnce(&mut ProfileFields)) -> Account {
        let mut fields = Open::default();
        fields.change(change);
        let profile =
            ProfileRecord { user: USER, name: None, avatar_url: None, shares_presence: true, disabled: false, fields };
        Account { merge: None, erasure: None, profile: Some(profile), scheduled: Vec::new() }
    }

    fn plain() -> Account {
        account(|_| ())
    }

    fn disabled() -> Account {
        Account { profile: plain().profile.map(|it| ProfileRecord { disabled: true, ..it }), ..plain() }
    }

    fn job(kind: PersonalJobKind, ended_at_ms: Option<i64>) -> PersonalJob {
        PersonalJob { user: USER, kind, started_at_ms: 1, ended_at_ms, progress: Open::default() }
    }

    #[test]
    fn two_concurrent_merges_in_opposite_directions_block_each_other() {
        let merging = || Account { merge: Some(job(PersonalJobKind::Merge, None)), ..plain() };
        assert_eq!(refusal_reason(&merging(), &plain(), 5), None);
        assert!(refusal_reason(&merging(), &merging(), 5).is_some());
        assert!(refusal_reason(&merging(), &account(|it| it.merged_into = Some(USER)), 5).is_some());
        let has_failed = Account { merge: Some(job(PersonalJobKind::Merge, Some(2))), ..plain() };
        assert_eq!(refusal_reason(&merging(), &has_failed, 5), None);
    }

    #[test]
    fn a_merge_rejects_unknown_or_erased_users_and_a_disabled_target() {
        let erasure = |ended_at_ms| Some(job(PersonalJobKind::Erasure, ended_at_ms));
        for bad in [
            Account { profile: None, ..plain() },
            Account { erasure: erasure(None), ..plain() },
            Account { erasure: erasure(Some(2)), ..disabled() },
        ] {
            assert!(refusal_reason(&bad, &plain(), 5).is_some() && refusal_reason(&plain(), &bad, 5).is_some());
        }
        let has_started_again = Account { erasure: erasure(Some(2)), ..plain() };
        assert_eq!(refusal_reason(&disabled(), &has_started_again, 5), None);
        assert_eq!(refusal_reason(&plain(), &disabled(), 5), Some("`into` is disabled"));
    }

    #[test]
    fn a_disabled_target_is_erased_again_only_if_the_erasure_overlapped_the_merge() {
        let merge_target =
            |ended_at_ms| Account { erasure: Some(job(PersonalJobKind::Erasure, ended_at_ms)), ..disabled() };
        assert_eq!([Some(4), Some(5), None].map(|ended| merge_target(ended).is_erased_since(5)), [false, true, true]);
    }

    #[test]
    fn a_merge_is_rejected_if_former_ids_or_sanctions_exceed_their_limit() {
        let with_former = |count| account(|it| it.former_ids = vec![USER; count]);
        assert_eq!(refusal_reason(&with_former(1), &with_former(FORMER_IDS_MAX - 2), 5), None);
        assert!(refusal_reason(&with_former(1), &with_former(FORMER_IDS_MAX - 1), 5).is_some());

        let sanction = |id| Sanction {
            sanction_id: SanctionId::from_u128(id),
            kind: SanctionKind::Write,
            conversation_id: None,
            reason: String::new(),
            imposed_at_ms: 1,
            until_ms: (id == 0).then_some(9),
            lifted_at_ms: None,
        };
        let sanctioned = |ids: std::ops::Range<u128>| {
            account(|it| ids.for_each(|id| it.sanctions.apply(&SanctionStep::Impose(sanction(id)))))
        };
        let (from, into) = (sanctioned(0..1), sanctioned(1..SANCTIONS_MAX as u128 + 1));
        assert_eq!([8, 9].map(|now_ms| refusal_reason(&from, &into, now_ms).is_some()), [true, false]);
    }

    #[test]
    fn a_merge_keeps_the_targets_own_conversation_settings() {
        let own = Kept { draft: "mine".into(), archived: true, ..Kept::default() };
        let theirs = Kept { draft: "theirs".into(), pinned: true, ..Kept::default() };
        assert_eq!(inherited(&own, &theirs), KeptChange { pinned: Some(true), ..KeptChange::default() });
    }
}
