//! A token issuer: how its tokens are recognised, its keys, and the claims that name the user.

use std::collections::BTreeMap;

use serde_json::Value;
use sha2::{Digest, Sha256};
use tertulia_runtime::config::{IssuerConfig, Teams};
use tertulia_shard_map::UserId;
use tertulia_wire::{
    client::is_blank,
    limits::NAME_BYTES,
    teams::{check_team, is_team_record},
};

use super::{
    AUDIENCE, ClaimRules, Identity, LEEWAY_MS, PersonId, ROOM_CLAIM, TeamClaim, TokenError, Visitor, jwks::Jwks,
    purpose, sign_in, token::Token, token_key::TokenKey,
};

pub(super) struct Issuer {
    /// The required `iss`. With `None`, it is not checked.
    pub issuer: Option<String>,
    /// The required audience. With `None`, a token must have [`AUDIENCE`] or no `aud`, because any other value means
    /// that it is for another service (RFC 7519, 4.1.3).
    pub audience: Option<String>,
    pub audience_claim: String,
    pub user_claim: String,
    pub name_claim: Option<String>,
    pub team_claim: Option<String>,
    pub user_per_team: bool,
    pub session_claim: String,
    pub require: BTreeMap<String, Vec<String>>,
    pub keys: Vec<TokenKey>,
    pub jwks: Option<Jwks>,
}

impl Issuer {
    /// Creates an issuer that has no keys yet.
    pub fn new(config: IssuerConfig) -> Self {
        let IssuerConfig {
            issuer,
            audience,
            audience_claim,
            user_claim,
            name_claim,
            team_claim,
            user_per_team,
            session_claim,
            require,
            ..
        } = config;
        Self {
            issuer,
            audience,
            audience_claim,
            user_claim,
            name_claim,
            team_claim,
            user_per_team,
            session_claim,
            require,
            keys: Vec::new(),
            jwks: None,
        }
    }

    /// Creates an issuer that uses the standard claims and has no keys yet.
    pub fn standard(issuer: &str, audience: &str) -> Self {
        let (issuer, audience) = (Some(issuer.to_owned()), Some(audience.to_owned()));
        Self::new(IssuerConfig { issuer, audience, ..IssuerConfig::default() })
    }

    /// The issuer of `auth.public_key_file`, whose tokens are made for Tertulia.
    pub fn plain(key: TokenKey, issuer: &str) -> Self {
        let (name_claim, team_claim) = (Some("name".to_owned()), Some("team".to_owned()));
        Self { keys: vec![key], name_claim, team_claim, ..Self::standard(issuer, AUDIENCE) }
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
    pub fn identify(&self, token: &Token<'_>, rules: ClaimRules, now_ms: i64) -> Result<Identity, TokenError> {
        purpose::check(token, &self.require)?;
        // A token that names a user is never a visitor's, because that user may be able to add claims to it.
        if let Some(room) = token.claim(ROOM_CLAIM)
            && token.claim("sub").or(token.claim(&self.user_claim)).is_none()
        {
            let room =
                room.as_str().and_then(|it| it.parse().ok()).ok_or_else(|| TokenError::Claim(ROOM_CLAIM.to_owned()))?;
            return Err(TokenError::Visitor(Visitor { room, expires_at_ms: expiry_ms(token, now_ms)? }));
        }
        let (user, name) = (self.user(token)?, self.name(token, rules)?);
        let team = match rules.teams {
            Teams::Unset | Teams::Off => TeamClaim::NotNeeded,
            Teams::FromBackEnd => TeamClaim::NotRead,
            Teams::FromToken => self.team(token)?.map_or(TeamClaim::Absent, |team| TeamClaim::Named(team.into())),
        };
        let expires_at_ms = expiry_ms(token, now_ms)?;
        let sign_in = sign_in::of_token(token, &self.session_claim, user, expires_at_ms, now_ms);
        Ok(Identity { user, name, team, expires_at_ms, sign_in, person: self.person(token)? })
    }

    fn person(&self, token: &Token<'_>) -> Result<Option<PersonId>, TokenError> {
        if !self.user_per_team {
            return Ok(None);
        }
        let (issuer, id) = (self.issuer.as_deref(), id_in(token, &self.user_claim)?);
        let digest = Sha256::digest(format!("{}\0{}", issuer.unwrap_or_default(), id.unwrap_or_default()));
        Ok(digest.first_chunk().copied().map(PersonId))
    }

    fn user(&self, token: &Token<'_>) -> Result<UserId, TokenError> {
        let mut id = id_in(token, &self.user_claim)?.ok_or_else(|| TokenError::Claim(self.user_claim.clone()))?;
        if let Some(claim) = self.team_claim.as_ref().filter(|_| self.user_per_team && !id.is_empty()) {
            // Without a team, or with a colon in it, the id could be that of another team's user.
            let team =
                self.team(token)?.filter(|it| !it.contains(':')).ok_or_else(|| TokenError::Claim(claim.clone()))?;
            id = format!("{team}:{id}");
        }
        let user = UserId::of_text(&id).map_err(|reason| TokenError::NoUser(self.user_claim.clone(), reason))?;
        // Id 0 is the app's. Reject it, because some issuers let users choose their ids.
        if user.to_u128() == 0 || is_team_record(user) { Err(TokenError::App) } else { Ok(user) }
    }

    fn team(&self, token: &Token<'_>) -> Result<Option<String>, TokenError> {
        let Some(claim) = &self.team_claim else { return Ok(None) };
        let team = id_in(token, claim)?.filter(|it| !it.is_empty());
        team.iter().try_for_each(|it| check_team(claim, it)).map_err(|_| TokenError::Claim(claim.clone()))?;
        Ok(team)
    }

    /// The user's name, truncated and without NUL, which Postgres rejects. The issuer does not know these limits, so
    /// exceeding them is no error.
    fn name(&self, token: &Token<'_>, rules: ClaimRules) -> Result<Option<String>, TokenError> {
        // An issuer with a published key set is a provider, at which users may be able to write their `name`.
        let takes_name = self.jwks.is_none() || !rules.has_locked_names;
        let key = self.name_claim.as_deref().or(takes_name.then_some("name"));
        let Some((key, claim)) = key.and_then(|key| Some((key, token.claim(key)?))) else { return Ok(None) };
        let mut name = claim.as_str().ok_or_else(|| TokenError::Claim(key.to_owned()))?.replace('\0', "");
        name.truncate(name.floor_char_boundary(NAME_BYTES));
        Ok(Some(name).filter(|name| !is_blank(name)))
    }
}

fn id_in(token: &Token<'_>, claim: &str) -> Result<Option<String>, TokenError> {
    match token.claim(claim) {
        None => Ok(None),
        Some(Value::String(text)) => Ok(Some(text.clone())),
        // Reject floats, including integers beyond 64 bits: two ids could round to the same value.
        Some(Value::Number(number)) if !number.is_f64() => Ok(Some(number.to_string())),
        Some(_) => Err(TokenError::Claim(claim.to_owned())),
    }
}

/// When a token that is valid now expires, with the leeway.
fn expiry_ms(token: &Token<'_>, now_ms: i64) -> Result<i64, TokenError> {
    if token.time_ms("nbf")?.is_some_and(|begins| begins.saturating_sub(LEEWAY_MS) > now_ms) {
        return Err(TokenError::Early);
    }
    let expires_at_ms = token.time_ms("exp")?.ok_or_else(|| TokenError::Claim("exp".to_owned()))?;
    let expires_at_ms = expires_at_ms.saturating_add(LEEWAY_MS);
    if expires_at_ms <= now_ms {
        return Err(TokenError::Expired);
    }
    Ok(expires_at_ms)
}
