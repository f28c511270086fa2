//! A token issuer: how its tokens are recognised, its keys, and the claims that name the user.

use serde_json::Value;
use tertulia_runtime::config::IssuerConfig;
use tertulia_shard_map::UserId;
use tertulia_wire::{client::is_blank, limits::NAME_BYTES};

use super::{AUDIENCE, Identity, LEEWAY_MS, TokenError, jwks::Jwks, sign_in, token::Token, token_key::TokenKey};

pub(super) struct Issuer {
    /// The required `iss`. With `None`, it is not checked.
    pub issuer: Option<String>,
    /// The required audience. With `None`, a token must have [`AUDIENCE`] or no `aud`, because any other value means
    /// that it is for another service (RFC 7519, 4.1.3).
    pub audience: Option<String>,
    pub audience_claim: String,
    pub user_claim: String,
    pub name_claim: String,
    pub session_claim: String,
    pub keys: Vec<TokenKey>,
    pub jwks: Option<Jwks>,
}

impl Issuer {
    /// Creates an issuer that has no keys yet.
    pub fn new(config: IssuerConfig) -> Self {
        let IssuerConfig { issuer, audience, audience_claim, user_claim, name_claim, session_claim, .. } = config;
        Self { issuer, audience, audience_claim, user_claim, name_claim, session_claim, keys: Vec::new(), jwks: None }
    }

    /// Creates an issuer that uses the standard claims and has no keys yet.
    pub fn standard(issuer: &str, audience: &str) -> Self {
        let (issuer, audience) = (Some(issuer.to_owned()), Some(audience.to_owned()));
        Self::new(IssuerConfig { issuer, audience, ..IssuerConfig::default() })
    }

    /// The issuer of `auth.public_key_file`, whose tokens are made for Tertulia.
    pub fn plain(key: TokenKey, issuer: &str) -> Self {
        Self { keys: vec![key], ..Self::standard(issuer, AUDIENCE) }
    }

    /// Whether the token has this issuer's `iss` and `aud`.
    pub fn is_named_by(&self, token: &Token<'_>) -> bool {
        let has = |claim: &str, wanted: &str| match token.claim(claim) {
            Some(Value::Array(several)) => several.iter().any(|one| one.as_str() == Some(wanted)),
            one => one.and_then(Value::as_str) == Some(wanted),
        };
        let is_for_us = match &self.audience {
            Some(audience) => has(&self.audience_claim, audience.as_str()),
            None => token.claim("aud").is_none() || has("aud", AUDIENCE),
        };
        is_for_us && self.issuer.as_deref().is_none_or(|issuer| has("iss", issuer))
    }

    /// Checks the claims of a token that this issuer has signed.
    pub fn identify(&self, token: &Token<'_>, now_ms: i64) -> Result<Identity, TokenError> {
        if token.is_for_refreshing() {
            return Err(TokenError::Refresh);
        }
        let (user, name) = (self.user(token)?, self.name(token)?);
        if token.time_ms("nbf")?.is_some_and(|begins| begins.saturating_sub(LEEWAY_MS) > now_ms) {
            return Err(TokenError::Early);
        }
        let expires_at_ms = token.time_ms("exp")?.ok_or_else(|| TokenError::Claim("exp".to_owned()))?;
        let expires_at_ms = expires_at_ms.saturating_add(LEEWAY_MS);
        if expires_at_ms <= now_ms {
            return Err(TokenError::Expired);
        }
        let sign_in = sign_in::of_token(token, &self.session_claim, user, expires_at_ms, now_ms);
        Ok(Identity { user, name, expires_at_ms, sign_in })
    }

    fn user(&self, token: &Token<'_>) -> Result<UserId, TokenError> {
        let user = match token.claim(&self.user_claim) {
            Some(Value::String(text)) => UserId::of_text(text),
            // Reject floats, including integers beyond 64 bits: two users' ids could round to the same value.
            Some(Value::Number(number)) if !number.is_f64() => UserId::of_text(&number.to_string()),
            _ => return Err(TokenError::Claim(self.user_claim.clone())),
        };
        let user = user.map_err(|reason| TokenError::NoUser(self.user_claim.clone(), reason))?;
        // Id 0 is the app's. Reject it, because some issuers let users choose their ids.
        if user.to_u128() == 0 { Err(TokenError::App) } else { Ok(user) }
    }

    /// The user's name, truncated and without NUL, which Postgres rejects. The issuer does not know these limits, so
    /// exceeding them is no error.
    fn name(&self, token: &Token<'_>) -> Result<Option<String>, TokenError> {
        let Some(claim) = token.claim(&self.name_claim) else { return Ok(None) };
        let mut name = claim.as_str().ok_or_else(|| TokenError::Claim(self.name_claim.clone()))?.replace('\0', "");
        name.truncate(name.floor_char_boundary(NAME_BYTES));
        Ok(Some(name).filter(|name| !is_blank(name)))
    }
}
