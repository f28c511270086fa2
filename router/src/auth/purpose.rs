//! Refuses tokens that are not meant for signing in. An issuer signs those with the same key and for the same user: refresh
//! tokens, the links in its e-mails, and the tokens of a sign-in that still waits for a second factor.

use std::collections::BTreeMap;

use serde_json::Value;

use super::{TokenError, token::Token};

const SIGN_IN: &[&str] =
    &["access", "access_token", "accesstoken", "at+jwt", "bearer", "dpop", "id", "id_token", "jwt"];

/// The values that a claim may have if it is there. The first four are where Flask-JWT-Extended, Django's Simple JWT,
/// Cognito and Keycloak say what a token is for. `sts` is the status of Clerk's session.
const DECLARED: [(&str, &[&str]); 5] =
    [("type", SIGN_IN), ("token_type", SIGN_IN), ("token_use", SIGN_IN), ("typ", SIGN_IN), ("sts", &["active"])];

/// `require` lists the values that claims must have. For those claims it replaces the built-in rule.
pub(super) fn check(token: &Token<'_>, require: &BTreeMap<String, Vec<String>>) -> Result<(), TokenError> {
    for (claim, allowed) in require {
        if !token.claim(claim).and_then(as_text).is_some_and(|value| allowed.contains(&value)) {
            return Err(TokenError::Required(claim.clone()));
        }
    }
    for (claim, allowed) in DECLARED.into_iter().filter(|(claim, _)| !require.contains_key(*claim)) {
        if let Some(value) = token.claim(claim).and_then(Value::as_str)
            && !allowed.iter().any(|it| it.eq_ignore_ascii_case(value))
        {
            return Err(TokenError::Purpose { claim, value: value.to_owned() });
        }
    }
    Ok(())
}

fn as_text(value: &Value) -> Option<String> {
    match value {
        Value::String(text) => Some(text.clone()),
        Value::Bool(_) | Value::Number(_) => Some(value.to_string()),
        Value::Null | Value::Array(_) | Value::Object(_) => None,
    }
}
