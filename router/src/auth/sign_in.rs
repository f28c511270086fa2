//! Finds out which sign-in a token belongs to. `docs/reference/authentication.md` has the rules.

use serde_json::Value;
use sha2::{Digest, Sha256};
use tertulia_shard_map::{InstallationId, Level, SignInId, UserId};
use tertulia_wire::{Renewal, SignIn, cluster::LEVEL};

use super::{Identity, token::Token};

const DOMAIN: &[u8] = b"tertulia/sign-in/v1";
/// A time further in the future than this is probably in the wrong unit. It would escape every sign-out, so it is
/// ignored.
const AHEAD_MAX_MS: i64 = 24 * 3600 * 1000;

/// The sign-in of a token that has been verified.
pub(super) fn of_token(
    token: &Token<'_>,
    session_claim: &str,
    user: UserId,
    expires_at_ms: i64,
    now_ms: i64,
) -> SignIn {
    let time = |name: &str| {
        let ms = token.time_ms(name).ok()??;
        (ms > 0 && ms <= now_ms.saturating_add(AHEAD_MAX_MS)).then_some(ms)
    };
    let name = |name: &str| match token.claim(name)? {
        Value::String(text) if !text.is_empty() => Some(text.clone()),
        Value::Number(number) => Some(number.to_string()),
        _ => None,
    };
    let (authenticated, one_token) = (time("auth_time"), Renewal::KeepsNothing { expires_at_ms });
    let (key, renewal) = match (authenticated, name(session_claim), name("jti")) {
        // Include the time, so that signing in again under the same `sid` is a new sign-in.
        (Some(ms), sid, _) => (format!("auth_time:{ms}:{}", sid.unwrap_or_default()), Renewal::KeepsTime),
        (None, Some(sid), _) => (format!("sid:{sid}"), Renewal::KeepsId),
        (None, None, Some(jti)) => (format!("jti:{jti}"), one_token),
        // Leave out the signature: anyone can turn a valid ECDSA signature into another valid one.
        (None, None, None) => (format!("token:{}", token.signed), one_token),
    };
    let began_at_ms = authenticated.or_else(|| time("iat")).or_else(|| time("nbf"));
    SignIn { id: id_of(user, &key), began_at_ms, renewal, installation: None }
}

fn id_of(user: UserId, key: &str) -> SignInId {
    let digest = Sha256::new().chain_update(DOMAIN).chain_update(user.to_bytes()).chain_update(key).finalize();
    let mut id = [0; 16];
    id.copy_from_slice(&digest[..16]);
    SignInId::from_bytes(id)
}

impl Identity {
    /// Adds the installation that the client names, unless the token itself names its sign-in.
    pub fn install(&mut self, installation: Option<InstallationId>, level: Level) {
        if self.takes_installation(level) {
            self.sign_in.installation = installation.map(|it| id_of(self.user, &format!("installation:{it}")));
        }
    }

    /// Keeps a session's installation across a renewal. If its client has named none, its first token serves as one.
    pub fn follow(&mut self, earlier: &Self, level: Level) {
        if self.takes_installation(level) && earlier.takes_installation(level) {
            self.sign_in.installation = Some(earlier.sign_in.listed_id());
        }
    }

    fn takes_installation(&self, level: Level) -> bool {
        level >= LEVEL && matches!(self.sign_in.renewal, Renewal::KeepsNothing { .. })
    }
}

#[cfg(test)]
mod tests {
    use base64::{Engine, prelude::BASE64_URL_SAFE_NO_PAD};
    use serde_json::json;

    use super::*;

    const NOW_MS: i64 = 1_800_000_000_000;

    fn signed(claims: &Value, signature: &str, user: u128) -> SignIn {
        let [header, claims] =
            [&json!({ "alg": "ES256" }), claims].map(|part| BASE64_URL_SAFE_NO_PAD.encode(part.to_string()));
        let token = format!("{header}.{claims}.{signature}");
        of_token(&Token::parse(&token).unwrap(), "sid", UserId::from_u128(user), NOW_MS + 1, NOW_MS)
    }

    fn of(claims: Value) -> SignIn {
        signed(&claims, "c2ln", 1)
    }

    #[test]
    fn a_refreshed_firebase_token_is_the_same_sign_in_from_the_same_time() {
        let first = of(json!({ "auth_time": 100, "iat": 100 }));
        assert_eq!(of(json!({ "auth_time": 100, "iat": 3700 })), first);
        assert_eq!((first.began_at_ms, first.renewal), (Some(100_000), Renewal::KeepsTime));
        assert_ne!(of(json!({ "auth_time": 101, "iat": 3700 })).id, first.id);
        assert_ne!(of(json!({ "auth_time": 100, "sid": "a" })).id, of(json!({ "auth_time": 100, "sid": "b" })).id);
    }

    #[test]
    fn the_sid_claim_takes_precedence_over_jti() {
        let first = of(json!({ "sid": "a", "jti": "1", "iat": 100 }));
        assert_eq!((of(json!({ "sid": "a", "jti": "2", "iat": 200 })).id, first.renewal), (first.id, Renewal::KeepsId));
        // Stored ids must keep their meaning. Computed with Python's `hashlib`.
        assert_eq!(first.id.to_u128(), 0x133d_52e5_f14e_c7a9_8065_3935_56b8_6f40);
        assert_ne!(of(json!({ "jti": "a" })).id, first.id);
        assert_ne!(signed(&json!({ "sid": "a" }), "c2ln", 2).id, first.id, "another user's");
        assert_eq!(of(json!({ "sid": "", "jti": 7 })).id, of(json!({ "sid": null, "jti": "7" })).id);
    }

    #[test]
    fn the_sign_in_id_does_not_depend_on_the_tokens_signature() {
        let claims = json!({ "iat": 100 });
        assert_eq!(signed(&claims, "b25l", 1), signed(&claims, "dHdv", 1));
        assert_ne!(of(claims).id, of(json!({ "iat": 101 })).id);
    }

    #[test]
    fn an_invalid_time_claim_is_treated_as_missing() {
        assert_eq!(of(json!({ "auth_time": 0, "iat": 1.5 })).began_at_ms, Some(1500));
        assert_eq!(of(json!({ "auth_time": "now", "nbf": 2 })).began_at_ms, Some(2000));
        assert_eq!(of(json!({ "iat": NOW_MS })).began_at_ms, None, "milliseconds");
    }
}
