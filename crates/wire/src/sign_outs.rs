//! Which of a user's tokens are refused. This state is stored and sent as part of the profile.
//!
//! Invariants: the cutoff never falls, and a sign-in leaves the list only if its token has expired or the cutoff covers
//! it. So a token that was once refused is never accepted. `docs/reference/authentication.md` has the rules as users see them.

use serde::{Deserialize, Serialize};
use tertulia_shard_map::SignInId;

/// The most sign-ins of one user that are revoked by id. Beyond it, the cutoff time is raised instead.
const REVOKED_MAX: usize = 64;

/// What a token says about the sign-in that it belongs to. Times are on the issuer's clock.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct SignIn {
    pub id: SignInId,
    /// When the user signed in, if the token has that claim.
    pub began_at_ms: Option<i64>,
    pub renewal: Renewal,
    /// What ties the tokens of one device together if they have nothing in common. The client chooses it, so it never
    /// replaces a check of `id`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub installation: Option<SignInId>,
}

/// What a refreshed token has in common with the one before it.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum Renewal {
    /// A refreshed token keeps the sign-in's id and `began_at_ms`.
    KeepsTime,
    /// A refreshed token keeps only the id. It gets a later time, so a cutoff alone may not refuse it.
    KeepsId,
    /// A refreshed token looks like a new sign-in, because the id belongs to a single token.
    KeepsNothing { expires_at_ms: i64 },
}

impl SignIn {
    /// A sign-in of which only the id is known.
    pub const fn unknown(id: SignInId) -> Self {
        Self { id, began_at_ms: None, renewal: Renewal::KeepsId, installation: None }
    }

    /// The id that clients see, which outlasts a refresh if possible.
    pub fn listed_id(&self) -> SignInId {
        self.installation.unwrap_or(self.id)
    }

    pub fn has_id(&self, id: SignInId) -> bool {
        self.id == id || self.installation == Some(id)
    }

    /// Whether both have a token or an installation in common.
    pub fn is_same(&self, other: &Self) -> bool {
        self.has_id(other.id) || self.has_id(other.listed_id())
    }
}

#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct SignOuts {
    /// Sign-ins that began at or before this time are refused, as are those without a time.
    cutoff_ms: Option<i64>,
    /// The exception to the cutoff: the sign-in that signed out all others.
    spared: Option<SignIn>,
    revoked: Vec<Revoked>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
struct Revoked {
    id: SignInId,
    /// The lowest cutoff that refuses every token that the sign-in had when it was revoked.
    cover_ms: i64,
    /// When its only token expires.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    ends_ms: Option<i64>,
}

impl Revoked {
    /// An installation is no credential, so a full list drops it as it drops an expired token.
    const fn installation(id: SignInId) -> Self {
        Self { id, cover_ms: 0, ends_ms: Some(0) }
    }
}

impl SignOuts {
    pub fn is_empty(&self) -> bool {
        *self == Self::default()
    }

    pub fn refuses(&self, sign_in: &SignIn) -> bool {
        let is_spared = self.spared.is_some_and(|spared| {
            spared.id == sign_in.id || sign_in.installation.is_some_and(|it| spared.installation == Some(it))
        });
        self.has_revoked(sign_in.id)
            || self.has_ended_installation(sign_in)
            || (!is_spared && self.cuts_off(sign_in.began_at_ms))
    }

    /// Whether every token is refused that comes with this sign-in's installation.
    pub fn has_ended_installation(&self, sign_in: &SignIn) -> bool {
        sign_in.installation.is_some_and(|it| self.has_revoked(it))
    }

    /// Whether the cutoff refuses a sign-in that began at this time.
    pub fn cuts_off(&self, began_at_ms: Option<i64>) -> bool {
        self.cutoff_ms.is_some_and(|cutoff| began_at_ms.is_none_or(|began| began <= cutoff))
    }

    fn has_revoked(&self, id: SignInId) -> bool {
        self.revoked.iter().any(|revoked| revoked.id == id)
    }

    /// Signs out one sign-in.
    pub fn revoke(&mut self, sign_in: &SignIn, at_ms: i64) {
        self.revoke_among(&[], sign_in, at_ms);
    }

    /// Signs out one sign-in. If the list is full, the entries in `together` are evicted last, because a retry would
    /// add them again.
    fn revoke_among(&mut self, together: &[SignIn], sign_in: &SignIn, at_ms: i64) {
        self.spared.take_if(|spared| spared.is_same(sign_in));
        self.revoke_token(together, sign_in, at_ms);
        if let Some(id) = sign_in.installation.filter(|id| !self.has_revoked(*id)) {
            self.add(together, Revoked::installation(id), at_ms);
        }
    }

    fn revoke_token(&mut self, together: &[SignIn], sign_in: &SignIn, at_ms: i64) {
        let is_covered = sign_in.renewal != Renewal::KeepsId && self.cuts_off(sign_in.began_at_ms);
        // A token's id can also serve as an installation, whose entry would not last as long as the token.
        let as_installation = Revoked::installation(sign_in.id);
        if is_covered || self.revoked.iter().any(|it| it.id == sign_in.id && *it != as_installation) {
            return;
        }
        self.revoked.retain(|it| *it != as_installation);
        let began = sign_in.began_at_ms.unwrap_or(at_ms);
        let (cover_ms, ends_ms) = match sign_in.renewal {
            Renewal::KeepsTime => (began, None),
            Renewal::KeepsId => (began.max(at_ms), None),
            Renewal::KeepsNothing { expires_at_ms } => (began, Some(expires_at_ms)),
        };
        self.add(together, Revoked { id: sign_in.id, cover_ms, ends_ms }, at_ms);
    }

    fn add(&mut self, together: &[SignIn], revoked: Revoked, at_ms: i64) {
        if self.revoked.len() >= REVOKED_MAX {
            self.make_room(together, at_ms);
        }
        self.revoked.push(revoked);
    }

    /// Signs out everything that began until `at_ms`, except `spared`.
    ///
    /// The `known` sign-ins are also revoked by id where the cutoff is not enough: their issuer's clock may be ahead,
    /// or a refresh may give them a later time.
    pub fn cut_off(&mut self, at_ms: i64, spared: Option<SignIn>, known: &[SignIn]) {
        // A retry can come late, and must not end a sign-in that began after its first attempt.
        let is_late = self.cutoff_ms.is_some_and(|cutoff| cutoff > at_ms);
        let before = self.spared.take_if(|it| !is_late || it.began_at_ms.is_none_or(|began| began <= at_ms));
        self.cutoff_ms = self.cutoff_ms.max(Some(at_ms));
        for sign_in in known.iter().chain(&before).filter(|it| spared.is_none_or(|spared| !spared.is_same(it))) {
            self.revoke_among(known, sign_in, at_ms);
        }
        self.spared = spared.or(self.spared);
    }

    /// Drops an expired token or, if there is none, the oldest sign-in, and raises the cutoff to cover it.
    fn make_room(&mut self, together: &[SignIn], now_ms: i64) {
        let cost = |it: &Revoked| {
            let needed_cutoff = it.ends_ms.is_none_or(|ends| ends > now_ms).then_some(it.cover_ms);
            (together.iter().any(|sign_in| sign_in.has_id(it.id)), needed_cutoff)
        };
        if let Some((place, (_, cutoff))) = self.revoked.iter().map(cost).enumerate().min_by_key(|(_, cost)| *cost) {
            self.revoked.remove(place);
            self.cutoff_ms = self.cutoff_ms.max(cutoff);
        }
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    fn sign_in(id: u128, began_at_ms: i64, renewal: Renewal) -> SignIn {
        SignIn { id: SignInId::from_u128(id), began_at_ms: Some(began_at_ms), renewal, installation: None }
    }

    fn lasting(id: u128, began_at_ms: i64) -> SignIn {
        sign_in(id, began_at_ms, Renewal::KeepsTime)
    }

    #[test]
    fn a_sign_out_cutoff_rejects_tokens_issued_up_to_it_and_tokens_without_an_issue_time() {
        let (mut outs, timeless) = (SignOuts::default(), SignIn::unknown(SignInId::from_u128(9)));
        assert!(!outs.refuses(&timeless));
        outs.cut_off(7_400, None, &[]);
        assert!(outs.refuses(&lasting(1, 7_000)) && outs.refuses(&lasting(1, 7_400)) && outs.refuses(&timeless));
        assert!(!outs.refuses(&lasting(2, 7_401)) && !outs.refuses(&lasting(2, 8_000)));
    }

    #[test]
    fn a_cutoff_rejects_known_sign_ins_despite_clock_skew_or_a_refresh() {
        let (ahead, refreshed) = (lasting(1, 9_000), |at| sign_in(2, at, Renewal::KeepsId));
        let mut outs = SignOuts::default();
        outs.cut_off(7_000, None, &[ahead, refreshed(1_000), lasting(3, 1_000)]);
        assert!(outs.refuses(&ahead) && outs.refuses(&refreshed(20_000)));
        assert_eq!(outs.revoked.len(), 2, "the cutoff is enough for the third");
    }

    #[test]
    fn a_sign_in_exempt_from_a_cutoff_stays_valid_until_a_later_sign_out_covers_it() {
        let (own, other) = (lasting(1, 1_000), lasting(2, 2_000));
        let mut outs = SignOuts::default();
        outs.cut_off(5_000, Some(own), &[own, other]);
        assert!(!outs.refuses(&own) && outs.refuses(&other));
        let (mut by_id, mut everywhere, mut by_a_later_one) = (outs.clone(), outs.clone(), outs);
        by_id.revoke(&own, 6_000);
        everywhere.cut_off(4_900, None, &[]);
        by_a_later_one.cut_off(7_000, Some(lasting(3, 6_000)), &[]);
        assert!(by_id.refuses(&own) && everywhere.refuses(&own) && by_a_later_one.refuses(&own));
    }

    fn installed(token: u128, began_at_ms: i64, installation: u128) -> SignIn {
        let token = sign_in(token, began_at_ms, Renewal::KeepsNothing { expires_at_ms: 90_000 });
        SignIn { installation: Some(SignInId::from_u128(installation)), ..token }
    }

    #[test]
    fn a_sign_out_refuses_the_installations_next_token_and_its_own_under_any_installation() {
        let mut outs = SignOuts::default();
        outs.revoke(&installed(1, 1_000, 100), 2_000);
        assert!(outs.refuses(&installed(2, 3_000, 100)) && outs.refuses(&installed(1, 1_000, 101)));
        assert!(outs.refuses(&SignIn { installation: None, ..installed(1, 1_000, 100) }));
        assert!(!outs.refuses(&installed(2, 3_000, 101)));
    }

    #[test]
    fn a_cutoff_spares_the_earlier_tokens_of_the_callers_installation() {
        let (own, registered, other) = (installed(2, 2_000, 100), installed(1, 1_000, 100), installed(3, 1_000, 101));
        let mut outs = SignOuts::default();
        outs.cut_off(5_000, Some(own), &[own, registered, other]);
        assert!(!outs.refuses(&registered) && outs.refuses(&SignIn { installation: None, ..registered }));
        assert!(outs.refuses(&installed(4, 6_000, 101)));
    }

    #[test]
    fn a_late_retry_of_a_cutoff_does_not_end_newer_sign_ins() {
        let (mut outs, new) = (SignOuts::default(), lasting(1, 6_000));
        outs.cut_off(5_000, None, &[]);
        outs.cut_off(7_000, Some(new), &[]);
        let before = outs.clone();
        outs.cut_off(5_000, None, &[]);
        assert_eq!(outs, before);
    }

    #[test]
    fn a_full_list_drops_an_expired_token_before_it_raises_the_cutoff() {
        let mut outs = SignOuts::default();
        (1..REVOKED_MAX as u128).for_each(|id| outs.revoke(&lasting(id, 1_000 + id as i64), 5_000));
        outs.revoke(&sign_in(100, 4_000, Renewal::KeepsNothing { expires_at_ms: 6_000 }), 5_000);
        outs.revoke(&lasting(101, 6_500), 7_000);
        assert_eq!((outs.cutoff_ms, outs.revoked.len()), (None, REVOKED_MAX));
        outs.revoke(&lasting(102, 6_600), 7_000);
        assert_eq!((outs.cutoff_ms, outs.revoked.len()), (Some(1_001), REVOKED_MAX));
    }

    #[test]
    fn repeating_a_cutoff_changes_nothing_when_the_sign_out_list_is_full() {
        let (mut outs, known) = (SignOuts::default(), [sign_in(100, 1_000, Renewal::KeepsId)]);
        outs.cut_off(2_000, Some(lasting(101, 9_000)), &[]);
        (0..REVOKED_MAX as u128).for_each(|id| outs.revoke(&lasting(id, 8_000 + id as i64), 3_000));
        outs.cut_off(5_000, None, &known);
        let before = outs.clone();
        outs.cut_off(5_000, None, &known);
        assert_eq!(outs, before);
    }

    proptest! {
        #![proptest_config(ProptestConfig::with_cases(24))]

        #[test]
        fn a_refused_token_is_never_accepted_again_and_a_retry_changes_nothing(
            tokens in prop::collection::vec((prop::option::weighted(0.9, 0..600_i64), 0..3, 0..900_i64), 200),
            steps in prop::collection::vec((0..200_usize, 0..60), 0..300),
        ) {
            let token = |(id, (began_at_ms, kind, expires_at_ms)): (usize, (Option<i64>, i32, i64))| {
                let renewal = [Renewal::KeepsTime, Renewal::KeepsId, Renewal::KeepsNothing { expires_at_ms }][kind as usize];
                SignIn { id: SignInId::from_u128(id as u128), began_at_ms, renewal, installation: None }
            };
            let tokens: Vec<SignIn> = tokens.into_iter().enumerate().map(token).collect();
            let (mut outs, mut refused) = (SignOuts::default(), vec![false; tokens.len()]);
            for (now_ms, (which, what)) in (0..).zip(steps) {
                let token = tokens[which];
                let spared = Some(token).filter(|it| what == 0 && !outs.refuses(it));
                let step = |outs: &mut SignOuts| match what {
                    0 | 1 => outs.cut_off(now_ms, spared, &[token]),
                    _ => outs.revoke(&token, now_ms),
                };
                step(&mut outs);
                let has_expired = |it: &SignIn| matches!(it.renewal, Renewal::KeepsNothing { expires_at_ms } if expires_at_ms <= now_ms);
                prop_assert!(has_expired(&token) || outs.refuses(&token) == spared.is_none());
                prop_assert!(outs.revoked.len() <= REVOKED_MAX);
                let mut retried = outs.clone();
                step(&mut retried);
                for (token, was_refused) in tokens.iter().zip(&mut refused) {
                    prop_assert!(!*was_refused || has_expired(token) || outs.refuses(token));
                    *was_refused = outs.refuses(token);
                    prop_assert!(has_expired(token) || retried.refuses(token) == *was_refused);
                }
            }
        }
    }
}
