//! Validates `[auth]`. Keys themselves are checked by the router, which reads them.

use tertulia_wire::client::PublicField;

use super::{Check, NAME_BYTES_MAX};
use crate::config::Config;
use crate::config::{ApiKeyConfig, AuthConfig, ConfigError, IssuerConfig, Teams};

const NOT_EMPTY: &str = "a non-empty string";

pub(super) fn check(auth: &AuthConfig, check: &Check<'_>) -> Result<(), ConfigError> {
    if auth.issuer.is_empty() {
        return check.refuse("auth.issuer", "\"\"", NOT_EMPTY);
    }
    for (name, issuer) in &auth.issuers {
        check_name("auth.issuers", name, check)?;
        check_issuer(&format!("auth.issuers.{name}"), issuer, check)?;
    }
    for (name, key) in &auth.api_keys {
        check_name("auth.api_keys", name, check)?;
        let section = format!("auth.api_keys.{name}");
        // Reject two entries with the same hash and different limits: it would be unclear which apply.
        if let Some((first, _)) = auth.api_keys.iter().find(|(other, it)| *other < name && it.hash == key.hash)
            && auth.api_keys[first] != *key
        {
            return check.refuse_because(
                &section,
                "duplicate hash",
                &format!("a key different from auth.api_keys.{first}"),
            );
        }
        check_api_key(&section, key, check)?;
    }
    Ok(())
}

/// Teams and locked names must not come from the claims that Supabase, Auth0, Clerk and Firebase let users write.
pub(super) fn check_trusted_claims(config: &Config, check: &Check<'_>) -> Result<(), ConfigError> {
    for (name, issuer) in &config.auth.issuers {
        let is_firebase = issuer.issuer.as_ref().is_some_and(|it| it.starts_with("https://securetoken.google.com/"));
        let is_writable = |claim: &&String| {
            ["user_metadata", "unsafe_metadata"].iter().any(|it| claim.contains(it))
                || is_firebase && ["name", "picture"].contains(&claim.as_str())
        };
        let locked_name = issuer.name_claim.as_ref().filter(|_| config.profiles.is_locked(PublicField::Name));
        for (key, claim) in [("team_claim", issuer.team_claim.as_ref()), ("name_claim", locked_name)] {
            if let Some(claim) = claim.filter(is_writable) {
                let (key, why) = (format!("auth.issuers.{name}.{key}"), format!("users can write the claim `{claim}`"));
                return check.refuse_because(&key, &why, "one that only your back end writes, such as in app_metadata");
            }
        }
        if issuer.team_claim.is_some() && config.conversations.teams == Teams::Unset {
            let why = format!("{} is not set, so nothing would keep teams apart", Teams::KEY);
            let expected = "that key to be \"from_token\", or \"off\" to ignore teams";
            return check.refuse_because(&format!("auth.issuers.{name}.team_claim"), &why, expected);
        }
    }
    Ok(())
}

fn check_name(section: &str, name: &str, check: &Check<'_>) -> Result<(), ConfigError> {
    // An environment variable's name is read in lower case.
    let is_plain = |byte: u8| matches!(byte, b'a'..=b'z' | b'0'..=b'9' | b'_' | b'-');
    if name.is_empty() || name.len() > NAME_BYTES_MAX || !name.bytes().all(is_plain) {
        let expected = format!("a name of 1 to {NAME_BYTES_MAX} characters of a-z, 0-9, _ and -");
        return check.refuse(section, &format!("{name:?}"), &expected);
    }
    Ok(())
}

fn check_issuer(section: &str, config: &IssuerConfig, check: &Check<'_>) -> Result<(), ConfigError> {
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
        jwks_url,
        secret,
        public_key_file,
        keys,
    } = config;
    for (key, text) in [
        ("issuer", issuer.as_ref()),
        ("audience", audience.as_ref()),
        ("user_claim", Some(user_claim)),
        ("name_claim", name_claim.as_ref()),
        ("team_claim", team_claim.as_ref()),
        ("audience_claim", Some(audience_claim)),
        ("session_claim", Some(session_claim)),
    ] {
        if text.is_some_and(String::is_empty) {
            return check.refuse(&format!("{section}.{key}"), "\"\"", NOT_EMPTY);
        }
    }
    if let Some((claim, _)) = require.iter().find(|(_, values)| values.is_empty()) {
        return check.refuse(&format!("{section}.require.{claim}"), "[]", "at least one value");
    }
    if *user_per_team && team_claim.is_none() {
        return check.refuse_because(
            &format!("{section}.team_claim"),
            "not set",
            "the claim that `user_per_team` needs",
        );
    }
    if audience.is_none() && audience_claim != "aud" {
        let expected = format!("the value that `{audience_claim}` must have");
        return check.refuse_because(&format!("{section}.audience"), "not set", &expected);
    }
    if jwks_url.is_none() && secret.is_none() && public_key_file.is_none() && keys.is_empty() {
        let expected = "jwks_url, secret, secret_file, public_key_file, or a section keys.KID";
        return check.refuse_because(section, "no key is set", expected);
    }
    for (kid, key) in keys.iter().filter(|(_, key)| key.secret.is_some() == key.public_key_file.is_some()) {
        let found = if key.secret.is_some() { "two keys are set" } else { "no key is set" };
        check.refuse_because(
            &format!("{section}.keys.{kid}"),
            found,
            "exactly one of secret, secret_file and public_key_file",
        )?;
    }
    Ok(())
}

/// Rejects empty lists, which could be read as either all or none.
fn check_api_key(section: &str, key: &ApiKeyConfig, check: &Check<'_>) -> Result<(), ConfigError> {
    if key.scopes.as_ref().is_some_and(Vec::is_empty) {
        return check.refuse(
            &format!("{section}.scopes"),
            "[]",
            "at least one scope; omit the setting to allow all scopes",
        );
    }
    if key.networks.as_ref().is_some_and(Vec::is_empty) {
        return check.refuse(
            &format!("{section}.networks"),
            "[]",
            "at least one network; omit the setting to allow any network",
        );
    }
    Ok(())
}
