//! A user's list of sessions, and signing out.

use std::{cmp::Reverse, time::Duration};

use tertulia_wire::{
    SignIn,
    client::{ListedSession, Reply, SessionList, SignOut, SignOutScope},
    cluster::{CallReply, Refusal, RelayOrigin, SessionDetails},
};
use tokio::time::timeout;

use super::relayed::CommandCaller;
use crate::{
    mailbox::{SignOutJob, SignOutTarget},
    store::{ServedUser, StoredDevice},
};

/// How long a command waits for the mailboxes. The router then retries it.
const MAILBOX_TIMEOUT: Duration = Duration::from_secs(2);

/// Where the user is known to be signed in.
struct KnownSignIns {
    sockets: Vec<SessionDetails>,
    devices: Vec<SessionDetails>,
}

impl CommandCaller {
    pub(super) async fn list_sessions(&self) -> Result<Reply, Refusal> {
        Ok(Reply::Sessions(self.known_sign_ins().await?.list(self.origin)))
    }

    pub(super) async fn sign_out(&self, command: &SignOut) -> Result<Reply, Refusal> {
        let RelayOrigin { at_ms, sign_in: caller } = self.origin;
        let mut known = self.known_sign_ins().await?.known_at(self.origin);
        known.extend(self.key_sign_ins().await?);
        let target = target(command, caller, known)?;
        let (shared, place) = (&self.shared, (self.slot, self.serving.epoch, self.serving.store));
        let committed = shared.mailboxes.sign_out(place, self.user, SignOutJob { at_ms, caller, target });
        match timeout(MAILBOX_TIMEOUT, committed).await.unwrap_or(CallReply::Refused(Refusal::StoreUnavailable)) {
            CallReply::Relay(reply) => {
                shared.notify.erase_signed_out(place, self.user);
                Ok(*reply.0)
            }
            CallReply::Refused(refusal) => Err(refusal),
            _ => Err(Refusal::Internal),
        }
    }

    /// The sign-ins of the user's devices with keys, which may be offline and get no notifications. Those that began
    /// after the command are left out, so that a retry ends no later one.
    async fn key_sign_ins(&self) -> Result<impl Iterator<Item = SignIn> + use<>, Refusal> {
        let Self { ref shared, user, slot, serving, origin, .. } = *self;
        let found = shared.store(serving)?.key_devices(&[ServedUser { slot, epoch: serving.epoch, user }]).await;
        let sign_ins =
            found.map_err(|error| shared.refusal(&error))?.into_iter().filter_map(|it| it.details.value().sign_in);
        Ok(sign_ins.filter(move |it| it.began_at_ms.is_none_or(|began| began <= origin.at_ms)))
    }

    async fn known_sign_ins(&self) -> Result<KnownSignIns, Refusal> {
        let Self { ref shared, user, slot, serving, .. } = *self;
        let store = shared.store(serving)?;
        let (devices, sign_outs) =
            store.devices_and_sign_outs(slot, serving.epoch, user).await.map_err(|error| shared.refusal(&error))?;
        let sockets = timeout(MAILBOX_TIMEOUT, shared.mailboxes.sessions_of(slot, user)).await;
        let mut sockets = sockets.ok().flatten().ok_or(Refusal::NotServing)?;
        let mut devices: Vec<SessionDetails> = devices.into_iter().filter_map(details).collect();
        // A socket stays attached until its router has closed it.
        sockets.retain(|it| !sign_outs.refuses(&it.sign_in));
        devices.retain(|it| !sign_outs.refuses(&it.sign_in));
        Ok(KnownSignIns { sockets, devices })
    }
}

fn details(device: StoredDevice) -> Option<SessionDetails> {
    let (platform, version) = (device.platform.as_str().to_owned(), device.app_version);
    Some(SessionDetails { team: None, sign_in: device.sign_in?, platform, version, since_ms: device.registered_at_ms })
}

impl KnownSignIns {
    /// One entry per sign-in. A socket describes it better than a push device.
    fn list(self, origin: RelayOrigin) -> SessionList {
        let entry = |sign_in: SignIn, since_ms: i64| ListedSession {
            sign_in_id: sign_in.listed_id(),
            platform: None,
            version: None,
            since_ms: sign_in.began_at_ms.unwrap_or(since_ms),
            connected: false,
            current: origin.sign_in.is_some_and(|own| own.is_same(&sign_in)),
        };
        let described = |it: SessionDetails, connected: bool| {
            let (platform, version) = (Some(it.platform), Some(it.version));
            (it.sign_in, ListedSession { platform, version, connected, ..entry(it.sign_in, it.since_ms) })
        };
        let sockets = self.sockets.into_iter().map(|it| described(it, true));
        let devices = self.devices.into_iter().map(|it| described(it, false));
        let own = origin.sign_in.map(|own| (own, entry(own, origin.at_ms)));
        let mut entries: Vec<(SignIn, ListedSession)> = Vec::new();
        for (sign_in, found) in sockets.chain(devices).chain(own) {
            match entries.iter_mut().find(|(it, _)| it.is_same(&sign_in)) {
                Some((_, listed)) => {
                    listed.since_ms = listed.since_ms.min(found.since_ms);
                    listed.current |= found.current;
                }
                None => entries.push((sign_in, found)),
            }
        }
        let mut sessions: Vec<ListedSession> = entries.into_iter().map(|(_, listed)| listed).collect();
        sessions.sort_by_key(|it| (!it.current, Reverse(it.since_ms), it.sign_in_id));
        SessionList { sessions }
    }

    /// The sign-ins that were here when the router received the command, so that a retry ends no later one.
    fn known_at(&self, origin: RelayOrigin) -> Vec<SignIn> {
        let earlier = self.sockets.iter().chain(&self.devices).filter(|it| it.since_ms <= origin.at_ms);
        origin.sign_in.into_iter().chain(earlier.map(|it| it.sign_in)).collect()
    }
}

fn target(command: &SignOut, caller: Option<SignIn>, known: Vec<SignIn>) -> Result<SignOutTarget, Refusal> {
    match (command.sign_in_id, command.scope, caller) {
        (Some(id), ..) => {
            let named = known.iter().copied().find(|it| it.has_id(id)).unwrap_or(SignIn::unknown(id));
            Ok(SignOutTarget::One(tokens_of(named, known)))
        }
        (None, Some(SignOutScope::This), Some(own)) => Ok(SignOutTarget::One(tokens_of(own, known))),
        // Without `iat`, a cutoff time would also reject all of this issuer's future tokens.
        (None, Some(_), Some(SignIn { began_at_ms: None, .. })) => {
            Err(Refusal::NotAllowed("this needs tokens with `iat`: sign out each listed session instead".to_owned()))
        }
        (None, Some(SignOutScope::Others), spared @ Some(_)) => Ok(SignOutTarget::All { spared, known }),
        (None, Some(SignOutScope::Everywhere), _) => Ok(SignOutTarget::All { spared: None, known }),
        (None, ..) => Err(Refusal::Invalid("specify which sessions to sign out".to_owned())),
    }
}

/// `first`, and those of `known` that a chain of shared tokens and installations ties to it.
fn tokens_of(first: SignIn, mut known: Vec<SignIn>) -> Vec<SignIn> {
    let mut tokens = vec![first];
    while let Some(at) = known.iter().position(|it| tokens.iter().any(|token| token.is_same(it))) {
        tokens.push(known.swap_remove(at));
    }
    tokens
}

#[cfg(test)]
mod tests {
    use tertulia_shard_map::SignInId;
    use tertulia_wire::Renewal;

    use super::*;

    fn sign_in(id: u128, began_at_ms: Option<i64>) -> SignIn {
        SignIn { id: SignInId::from_u128(id), began_at_ms, renewal: Renewal::KeepsId, installation: None }
    }

    fn seen(sign_in: SignIn, platform: &str, since_ms: i64) -> SessionDetails {
        SessionDetails { team: None, sign_in, platform: platform.into(), version: "1".into(), since_ms }
    }

    #[test]
    fn the_list_has_each_sign_in_once_and_starts_with_the_callers_own() {
        let (phone, tabs, tablet) = (sign_in(1, Some(10)), sign_in(2, None), sign_in(3, Some(20)));
        let sockets = vec![seen(tabs, "web", 50), seen(tabs, "web", 40), seen(phone, "iphone", 60)];
        let devices = vec![seen(phone, "ios", 15), seen(tablet, "android", 25)];
        let origin = RelayOrigin { at_ms: 70, sign_in: Some(sign_in(4, Some(5))) };
        let listed = KnownSignIns { sockets, devices }.list(origin).sessions;
        let brief: Vec<_> = listed.iter().map(|it| (it.platform.as_deref(), it.since_ms, it.connected)).collect();
        let others = [(Some("web"), 40, true), (Some("android"), 20, false), (Some("iphone"), 10, true)];
        assert_eq!((brief[0], &brief[1..]), ((None, 5, false), &others[..]));
        assert_eq!(listed.iter().map(|it| it.current).collect::<Vec<_>>(), [true, false, false, false]);
    }

    #[test]
    fn a_retried_sign_out_ignores_sign_ins_that_connected_after_the_first_attempt() {
        let (before, after) = (sign_in(1, Some(10)), sign_in(2, Some(31)));
        let found = KnownSignIns { sockets: vec![seen(before, "web", 20), seen(after, "web", 32)], devices: vec![] };
        assert_eq!(found.known_at(RelayOrigin { at_ms: 30, sign_in: None }), [before]);
    }

    #[test]
    fn a_token_without_an_issue_time_can_sign_out_only_itself() {
        let own = Some(sign_in(1, None));
        for scope in [SignOutScope::Others, SignOutScope::Everywhere] {
            assert!(matches!(target(&scope.into(), own, vec![]), Err(Refusal::NotAllowed(_))));
        }
        assert!(target(&SignOutScope::This.into(), own, vec![]).is_ok());
    }
}
