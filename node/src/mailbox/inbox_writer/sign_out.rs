//! Decides a sign-out, which is a change of the user's profile.

use tertulia_wire::{
    SignIn, SignOuts,
    client::{ErrorReply, Reply, SignedOut},
    cluster::{CallReply, FramedReply, Refusal},
};

pub struct SignOutJob {
    /// When the router received the command; the same in every retry.
    pub at_ms: i64,
    /// `None` for the app's back end.
    pub caller: Option<SignIn>,
    pub target: SignOutTarget,
}

pub enum SignOutTarget {
    /// The known tokens of one sign-in.
    One(Vec<SignIn>),
    All {
        spared: Option<SignIn>,
        known: Vec<SignIn>,
    },
}

impl SignOutJob {
    /// Applies the sign-out, unless the caller is already signed out. Its router may not know that yet, and the caller
    /// could otherwise exempt itself.
    pub(super) fn decide(&self, sign_outs: &mut SignOuts) {
        if self.refuses_caller(sign_outs) {
            return;
        }
        let mut changed = sign_outs.clone();
        self.apply(&mut changed);
        // An overflowing list raises the cutoff time, which would reject all future tokens that have no `iat`.
        if !(self.has_timeless_caller() && changed.cuts_off(None)) {
            *sign_outs = changed;
        }
    }

    fn has_timeless_caller(&self) -> bool {
        self.caller.is_some_and(|caller| caller.began_at_ms.is_none())
    }

    /// The answer, given what is committed. It is also right for the retry of a command that signed out its caller.
    pub(super) fn answer(&self, committed: &SignOuts) -> CallReply {
        let current = self.refuses_caller(committed);
        let are_refused = |tokens: &[SignIn]| tokens.iter().all(|it| committed.refuses(it));
        let is_done = match &self.target {
            SignOutTarget::One(tokens) if !current && self.has_timeless_caller() && !are_refused(tokens) => {
                return CallReply::Refused(Refusal::LimitReached(
                    "too many tokens without `iat` are signed out; issue tokens with `iat`".into(),
                ));
            }
            _ if !current => true,
            SignOutTarget::One(tokens) => are_refused(tokens),
            SignOutTarget::All { spared, .. } => spared.is_none() && committed.cuts_off(Some(self.at_ms)),
        };
        let reply =
            if is_done { Reply::SignedOut(SignedOut { current }) } else { Reply::Error(ErrorReply::signed_out()) };
        CallReply::Relay(FramedReply(Box::new(reply)))
    }

    fn refuses_caller(&self, sign_outs: &SignOuts) -> bool {
        self.caller.is_some_and(|caller| sign_outs.refuses(&caller))
    }

    fn apply(&self, sign_outs: &mut SignOuts) {
        match &self.target {
            SignOutTarget::One(tokens) => tokens.iter().for_each(|it| sign_outs.revoke(it, self.at_ms)),
            SignOutTarget::All { spared, known } => sign_outs.cut_off(self.at_ms, *spared, known),
        }
    }
}

#[cfg(test)]
mod tests {
    use tertulia_shard_map::SignInId;
    use tertulia_wire::Renewal;

    use super::*;

    const OWN: SignIn =
        SignIn { id: SignInId::from_u128(1), began_at_ms: Some(1), renewal: Renewal::KeepsTime, installation: None };
    const OTHER: SignIn = SignIn { id: SignInId::from_u128(2), ..OWN };

    fn run(sign_outs: &mut SignOuts, caller: SignIn, target: SignOutTarget) -> Reply {
        let job = SignOutJob { at_ms: 5, caller: Some(caller), target };
        job.decide(sign_outs);
        let CallReply::Relay(reply) = job.answer(sign_outs) else { panic!("no reply") };
        *reply.0
    }

    #[test]
    fn filling_the_sign_out_list_does_not_lock_out_a_caller_whose_token_has_no_issue_time() {
        let (mut sign_outs, caller) = (SignOuts::default(), SignIn::unknown(SignInId::from_u128(1)));
        let answers = (2..100).map(|id| {
            let target = SignOutTarget::One(vec![SignIn::unknown(SignInId::from_u128(id))]);
            let job = SignOutJob { at_ms: 5, caller: Some(caller), target };
            job.decide(&mut sign_outs);
            job.answer(&sign_outs)
        });
        assert_eq!(answers.filter(|answer| matches!(answer, CallReply::Relay(_))).count(), 64);
        assert!(!sign_outs.refuses(&caller));
    }

    fn all_but(spared: Option<SignIn>) -> SignOutTarget {
        SignOutTarget::All { spared, known: vec![] }
    }

    #[test]
    fn a_retry_gets_the_first_answer_although_its_caller_is_signed_out() {
        for target in [|| SignOutTarget::One(vec![OWN]), || all_but(None)] {
            let mut sign_outs = SignOuts::default();
            for _ in 0..2 {
                assert_eq!(run(&mut sign_outs, OWN, target()), Reply::SignedOut(SignedOut { current: true }));
            }
        }
    }

    #[test]
    fn a_signed_out_caller_cannot_sign_out_others_or_exempt_itself() {
        let mut sign_outs = SignOuts::default();
        run(&mut sign_outs, OWN, SignOutTarget::One(vec![OTHER]));
        let before = sign_outs.clone();
        for target in [all_but(Some(OTHER)), all_but(None), SignOutTarget::One(vec![OWN])] {
            assert_eq!(run(&mut sign_outs, OTHER, target), Reply::Error(ErrorReply::signed_out()));
            assert_eq!(sign_outs, before);
        }
    }
}
