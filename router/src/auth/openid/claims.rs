//! Checks the claims of an ID token whose signature, issuer and audience are right, and reads who it is. Pure.

use serde_json::{Map, Value};
use tertulia_runtime::config::DeskConfig;

use super::SignInError;
use crate::auth::{LEEWAY_MS, TokenError, token::Token};

const ID_BYTES_MAX: usize = 255;
const NAME_BYTES_MAX: usize = 128;

/// A person whom the provider has authenticated. They may have no role.
#[derive(Debug, PartialEq, Eq)]
pub struct Person {
    pub id: String,
    pub name: String,
    pub groups: Vec<String>,
}

/// OpenID Connect Core, 3.1.3.7.
pub(super) fn check(token: &Token<'_>, client_id: &str, nonce: &str, now_ms: i64) -> Result<(), TokenError> {
    let wrong = |claim: &str| Err(TokenError::Claim(claim.to_owned()));
    if text(token, "nonce") != Some(nonce) {
        return wrong("nonce");
    }
    if text(token, "sub").is_none() {
        return wrong("sub");
    }
    if token.claim("azp").is_some_and(|party| party != client_id) {
        return Err(TokenError::Foreign);
    }
    match token.time_ms("exp")? {
        None => wrong("exp"),
        Some(end) if end.saturating_add(LEEWAY_MS) <= now_ms => Err(TokenError::Expired),
        Some(_) => Ok(()),
    }
}

/// Whether a claim that the configuration uses is missing.
pub(super) fn lacks_some(token: &Token<'_>, config: &DeskConfig) -> bool {
    let uses_groups = [&config.support, &config.moderator, &config.admin].iter().any(|role| !role.groups.is_empty());
    let lacks = |claim: &str| token.claim(claim).is_none();
    lacks(&config.id_claim)
        || config.id_claim == "email" && lacks("email_verified")
        || uses_groups && lacks(&config.groups_claim)
}

/// Adds the claims of the UserInfo endpoint to those of the token.
pub(super) fn add(token: &mut Token<'_>, mut more: Map<String, Value>) -> Result<(), TokenError> {
    if more.get("sub") != token.claim("sub") {
        return Err(TokenError::Claim("sub".to_owned()));
    }
    // UserInfo's `email_verified` is about another address, so it must not apply to the token's.
    if token.claim("email").is_some_and(|email| more.get("email") != Some(email)) {
        more.remove("email_verified");
    }
    for (name, value) in more {
        token.claims.entry(name).or_insert(value);
    }
    Ok(())
}

pub(super) fn person(token: &Token<'_>, config: &DeskConfig) -> Result<Person, SignInError> {
    if config.id_claim == "email" && token.claim("email_verified").is_none() {
        return Err(SignInError::Unverifiable);
    }
    let is_plain = |id: &&str| (1..=ID_BYTES_MAX).contains(&id.len()) && !id.contains(char::is_control);
    let id = text(token, &config.id_claim).filter(is_plain);
    let mut id = id.ok_or_else(|| TokenError::Claim(config.id_claim.clone()))?.to_owned();
    if config.id_claim == "email" {
        // Many providers let people type any address. Cognito writes the flag as a text.
        if !token.claim("email_verified").is_some_and(|flag| flag == true || flag == "true") {
            return Err(SignInError::Unverified);
        }
        id.make_ascii_lowercase();
    }
    let name = text(token, "name").unwrap_or(&id);
    let name = name[..name.floor_char_boundary(NAME_BYTES_MAX)].to_owned();
    let groups = match token.claim(&config.groups_claim) {
        Some(Value::Array(groups)) => groups.iter().filter_map(Value::as_str).map(str::to_owned).collect(),
        Some(Value::String(group)) => vec![group.clone()],
        _ => Vec::new(),
    };
    Ok(Person { id, name, groups })
}

fn text<'a>(token: &'a Token<'_>, claim: &str) -> Option<&'a str> {
    token.claim(claim)?.as_str()
}

#[cfg(test)]
mod tests {
    use std::assert_matches;

    use jsonwebtoken::Algorithm;
    use serde_json::json;

    use super::*;

    fn object(value: Value) -> Map<String, Value> {
        serde_json::from_value(value).unwrap()
    }

    fn token(changes: Value) -> Token<'static> {
        let mut claims = object(json!({ "sub": "7", "nonce": "n", "exp": 100, "email": "Ana@example.org" }));
        claims.extend(object(changes));
        Token { algorithm: Algorithm::RS256, kid: None, claims, signed: "", signature: "" }
    }

    #[test]
    fn an_id_token_with_a_wrong_nonce_wrong_client_or_past_expiry_is_rejected() {
        let checked = |changes| check(&token(changes), "desk", "n", 50_000);
        assert_eq!(checked(json!({ "azp": "desk" })), Ok(()));
        assert_eq!(checked(json!({ "azp": "chat" })), Err(TokenError::Foreign));
        assert_eq!(checked(json!({ "exp": 45 })), Err(TokenError::Expired));
        for (claim, value) in [("nonce", json!("m")), ("nonce", json!(null)), ("exp", json!(null)), ("sub", json!(7))] {
            assert_eq!(checked(json!({ claim: value })), Err(TokenError::Claim(claim.to_owned())));
        }
    }

    #[test]
    fn an_email_address_identifies_a_person_only_if_verified() {
        let config = DeskConfig::default();
        assert_eq!(person(&token(json!({ "email_verified": true })), &config).unwrap().id, "ana@example.org");
        for flag in [json!(false), json!("false")] {
            assert_matches!(person(&token(json!({ "email_verified": flag })), &config), Err(SignInError::Unverified));
        }
        let mut other = token(json!({}));
        add(&mut other, object(json!({ "sub": "7", "email": "eve@example.org", "email_verified": true }))).unwrap();
        assert_matches!(person(&other, &config), Err(SignInError::Unverifiable));
    }

    #[test]
    fn the_documented_desk_setups_read_staff_of_entra_id_and_cognito() {
        let entra = token(json!({ "oid": "object", "roles": ["moderator"] }));
        assert!(person(&entra, &DeskConfig::default()).unwrap_err().to_string().contains("`oid` for Entra ID"));
        let cognito = token(json!({ "email_verified": true, "cognito:groups": ["moderator"] }));
        for (heading, token, id) in
            [("Microsoft Entra ID", entra, "object"), ("Amazon Cognito", cognito, "ana@example.org")]
        {
            let config = crate::auth::tests::providers::documented(heading).desk;
            let person = person(&token, &config).unwrap();
            assert_eq!((person.id.as_str(), &person.groups), (id, &config.moderator.groups));
            assert!(!lacks_some(&token, &config), "{heading}");
        }
    }

    #[test]
    fn claims_may_be_nested_and_come_from_user_info_about_the_same_person() {
        let config = DeskConfig { id_claim: "sub".into(), groups_claim: "realm.roles".into(), ..DeskConfig::default() };
        let mut token = token(json!({}));
        assert!(add(&mut token, object(json!({ "sub": "8" }))).is_err());
        add(&mut token, object(json!({ "sub": "7", "name": "Ana", "realm": { "roles": ["help", 1] } }))).unwrap();
        let expected = Person { id: "7".into(), name: "Ana".into(), groups: vec!["help".into()] };
        assert_eq!(person(&token, &config).unwrap(), expected);
    }
}
