//! Verifies clients' tokens and the back end's API keys.
//!
//! A token's `iss` and `aud` select among the configured issuers, and one of their keys must have signed it. Verifying
//! is synchronous and does no IO. All issuers share one space of user ids.
//!
//! The development sign-in, which has a private key, is a separate module and is off in production.

pub mod dev;
mod http;
mod issuer;
mod jwks;
mod keys;
mod load;
pub mod openid;
mod purpose;
mod sign_in;
pub mod staff;
mod team;
mod token;
mod token_key;

pub use keys::{ApiKey, ApiKeys, KeyRefusal};
pub use load::Loader;
pub use team::TeamClaim;
pub use token_key::InvalidKey;

use std::time::Duration;

use serde::{Deserialize, Serialize};
use tertulia_runtime::{config::Teams, reload::Live};
use tertulia_shard_map::{ConversationId, InvalidExternalId, UserId};
use tertulia_wire::{
    SignIn,
    client::{ErrorCode, ErrorReply},
    cluster::Check,
    limits::TOKEN_BYTES,
};
use tokio::{sync::watch, time::timeout};

use self::{issuer::Issuer, jwks::SignatureCheck, token::Token, token_key::TokenKey};

/// The `aud` of tokens that `auth.public_key_file` verifies.
pub const AUDIENCE: &str = "tertulia";
/// The claim by which a visitor's token names its room.
const ROOM_CLAIM: &str = "tertulia_room";
/// Tolerated difference between the issuer's clock and ours.
pub const LEEWAY_MS: i64 = 5_000;

/// How long a request waits for an issuer's keys: the pause between two fetches, and then a fetch.
const KEYS_TIMEOUT: Duration = Duration::from_secs(5);
const KEYS_RETRY_AFTER_MS: u64 = 500;

/// The claims of a token that is made for Tertulia.
#[derive(Debug, Serialize, Deserialize)]
pub struct Claims {
    pub sub: String,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub name: Option<String>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub team: Option<String>,
    pub iss: String,
    pub aud: String,
    /// Seconds since 1970.
    pub exp: i64,
    #[serde(default)]
    pub iat: i64,
    /// The time from which the token is valid, if it has one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub nbf: Option<i64>,
    /// The token's id. Without one, a user's tokens of the same second are one sign-in.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub jti: Option<String>,
}

/// A verified user.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Identity {
    pub user: UserId,
    pub name: Option<String>,
    pub team: TeamClaim,
    /// When the session must end, leeway included; milliseconds since 1970.
    pub expires_at_ms: i64,
    pub sign_in: SignIn,
    /// With `user_per_team`, what the person's accounts in all teams have in common.
    pub person: Option<PersonId>,
}

/// A hash of a token's issuer and subject.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct PersonId(pub [u8; 16]);

impl Identity {
    /// The time until the token's `exp`, without the leeway.
    pub fn expires_in_ms(&self, now_ms: i64) -> u64 {
        expires_in_ms(self.expires_at_ms, now_ms)
    }
}

/// Somebody without an account, whom the app lets watch one room.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Visitor {
    pub room: ConversationId,
    /// As in [`Identity`].
    pub expires_at_ms: i64,
}

impl Visitor {
    pub fn expires_in_ms(&self, now_ms: i64) -> u64 {
        expires_in_ms(self.expires_at_ms, now_ms)
    }
}

fn expires_in_ms(expires_at_ms: i64, now_ms: i64) -> u64 {
    u64::try_from(expires_at_ms.saturating_sub(now_ms + LEEWAY_MS)).unwrap_or(0)
}

#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum TokenError {
    #[error("the token has expired")]
    Expired,
    #[error("the token is not a JWT")]
    Malformed,
    #[error("the token has {0} bytes, at most {TOKEN_BYTES} are allowed; have its issuer send fewer claims")]
    TooLong(usize),
    #[error("the token's algorithm is not supported: expected HS256, RS256, ES256 or EdDSA")]
    Algorithm,
    #[error("the token's header has `crit`, and no extension is supported")]
    Critical,
    #[error("the token's signature or algorithm is wrong")]
    Signature,
    #[error("the token's issuer or audience is not accepted; check its `iss` and `aud`")]
    Foreign,
    #[error("the token's key is not known yet: the issuer's keys are being fetched")]
    KeyPending,
    #[error("expected an access token of a complete sign-in, got one whose `{claim}` is {value:?}")]
    Purpose { claim: &'static str, value: String },
    #[error("the token's claim `{0}` does not have a value that its issuer's `require` lists")]
    Required(String),
    #[error("the token's claim `{0}` is in milliseconds; expected seconds since 1970")]
    Milliseconds(String),
    #[error("the token's claim `{0}` is missing or malformed")]
    Claim(String),
    #[error("the token's claim `{0}` is not a valid user id: {1}")]
    NoUser(String, InvalidExternalId),
    #[error("the token's user id is reserved for the app; use an API key to act as the app")]
    App,
    #[error("the token is not valid yet")]
    Early,
    /// The token is valid, but not a user's.
    #[error("a visitor's token can only watch its room, in a session of its own")]
    Visitor(Visitor),
}

impl From<TokenError> for ErrorReply {
    fn from(error: TokenError) -> Self {
        let reply = |code| Self::new(code, error.to_string());
        match error {
            TokenError::Expired => reply(ErrorCode::TokenExpired),
            TokenError::KeyPending => reply(ErrorCode::Unavailable).with_retry_after_ms(KEYS_RETRY_AFTER_MS),
            _ => reply(ErrorCode::Unauthorized),
        }
    }
}

/// Verifies tokens against the issuers that a [`Loader`] last gave it. Clones share their state.
#[derive(Clone, Default)]
pub struct Verifier {
    issuers: Live<Vec<Issuer>>,
    /// Signalled after each fetch of a JWKS.
    fetched: watch::Sender<()>,
    rules: ClaimRules,
}

/// What other sections of the configuration mean for a token's claims.
#[derive(Debug, Clone, Copy, Default)]
pub struct ClaimRules {
    pub teams: Teams,
    pub has_locked_names: bool,
}

impl Verifier {
    /// For one key, and tokens with [`Claims`].
    pub fn new(public_key_pem: &[u8], issuer: &str) -> Result<Self, InvalidKey> {
        let issuers = Live::new(vec![Issuer::plain(TokenKey::of_pem(public_key_pem)?, issuer)]);
        Ok(Self { issuers, ..Self::default() })
    }

    #[must_use]
    pub fn with_rules(self, rules: ClaimRules) -> Self {
        Self { rules, ..self }
    }

    pub fn verify(&self, token: &str, now_ms: i64) -> Result<Identity, TokenError> {
        let (token, issuers) = (Token::parse(token)?, self.issuers.get());
        signer(&issuers, &token)?.identify(&token, self.rules, now_ms)
    }

    /// Waits, for a few seconds at most, while the token would get [`TokenError::KeyPending`].
    pub async fn wait_for_key(&self, token: &str) {
        let Ok(token) = Token::parse(token) else { return };
        let mut fetched = self.fetched.subscribe();
        let is_pending = || matches!(signer(&self.issuers.get(), &token), Err(TokenError::KeyPending));
        let waiting = async { while is_pending() && fetched.changed().await.is_ok() {} };
        let _known_or_not = timeout(KEYS_TIMEOUT, waiting).await;
    }

    /// Fetches every issuer's keys again, and waits a few seconds for the outcome.
    pub async fn fetch_keys(&self) {
        let (issuers, mut fetched) = (self.issuers.get(), self.fetched.subscribe());
        let asked: Vec<_> =
            issuers.iter().filter_map(|issuer| issuer.jwks.as_ref()).map(|it| (it, it.refresh())).collect();
        let waiting = fetched.wait_for(|()| asked.iter().all(|(jwks, fetch)| jwks.has_ended(*fetch)));
        let _ended_or_not = timeout(KEYS_TIMEOUT, waiting).await.map(drop);
    }

    /// The outcome of the last fetch of each issuer's keys.
    pub fn key_checks(&self) -> Vec<Check> {
        self.issuers.get().iter().filter_map(|issuer| Some(issuer.jwks.as_ref()?.status())).collect()
    }
}

/// The issuer that has signed the token.
fn signer<'a>(issuers: &'a [Issuer], token: &Token<'_>) -> Result<&'a Issuer, TokenError> {
    let named = || issuers.iter().filter(|issuer| issuer.is_named_by(token));
    // Try configured keys first, so that their tokens never trigger a JWKS fetch.
    if let Some(issuer) = named().find(|issuer| issuer.keys.iter().any(|key| key.signed(token))) {
        return Ok(issuer);
    }
    let mut error = if named().next().is_some() { TokenError::Signature } else { TokenError::Foreign };
    for issuer in named() {
        match issuer.jwks.as_ref().map(|jwks| jwks.check(token)) {
            Some(SignatureCheck::Signed) => return Ok(issuer),
            Some(SignatureCheck::Pending) => error = TokenError::KeyPending,
            Some(SignatureCheck::NotSigned) | None => {}
        }
    }
    Err(error)
}

#[cfg(test)]
mod tests;
