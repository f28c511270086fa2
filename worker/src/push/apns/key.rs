//! The signing key of a `.p8` file, and the provider token that is made with it.
//!
//! Apple rejects a token that is older than an hour, and a new one within 20 minutes of the last.

use aws_lc_rs::signature::{ECDSA_P256_SHA256_FIXED_SIGNING, EcdsaKeyPair};
use base64::{Engine, prelude::BASE64_STANDARD};
use jsonwebtoken::{Algorithm, EncodingKey, Header};
use parking_lot::Mutex;
use serde_json::json;

const RENEW_AFTER_S: u64 = 40 * 60;
const RENEW_AFTER_S_MIN: u64 = 20 * 60;

/// An unusable key. The error never quotes it.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum KeyError {
    #[error("this is a certificate; create an APNs key (.p8) under Keys in the Apple developer account")]
    Certificate,
    #[error("the key is protected by a password; use the .p8 file as Apple issued it")]
    Encrypted,
    #[error("this is a file name; add _file to the name of the setting")]
    Path,
    #[error("not a complete P-256 private key; use the .p8 file as Apple issued it")]
    Invalid,
}

pub struct SigningKey {
    key: EncodingKey,
    key_id: String,
    team_id: String,
    current: Mutex<Option<Token>>,
}

struct Token {
    text: String,
    issued_s: u64,
}

impl SigningKey {
    pub fn new(text: &str, key_id: &str, team_id: &str) -> Result<Self, KeyError> {
        let der = decode(text)?;
        // CI systems often hold the whole file in base64.
        let der = std::str::from_utf8(&der).map_or_else(|_| Ok(der.clone()), decode)?;
        let pair = EcdsaKeyPair::from_private_key_der(&ECDSA_P256_SHA256_FIXED_SIGNING, &der);
        let pkcs8 = pair.ok().and_then(|pair| pair.to_pkcs8v1().ok()).ok_or(KeyError::Invalid)?;
        let key = EncodingKey::from_ec_der(pkcs8.as_ref());
        Ok(Self { key, key_id: key_id.to_owned(), team_id: team_id.to_owned(), current: Mutex::new(None) })
    }

    pub(super) fn token(&self, now_s: u64) -> Result<String, jsonwebtoken::errors::Error> {
        let mut current = self.current.lock();
        if let Some(token) = current.as_ref().filter(|it| now_s.abs_diff(it.issued_s) < RENEW_AFTER_S) {
            return Ok(token.text.clone());
        }
        let header = Header { kid: Some(self.key_id.clone()), typ: None, ..Header::new(Algorithm::ES256) };
        let text = jsonwebtoken::encode(&header, &json!({"iss": self.team_id, "iat": now_s}), &self.key)?;
        *current = Some(Token { text: text.clone(), issued_s: now_s });
        Ok(text)
    }

    /// Drops a token that Apple calls expired, unless it is too early for another.
    pub(super) fn expire(&self, now_s: u64) {
        let mut current = self.current.lock();
        current.take_if(|it| now_s.abs_diff(it.issued_s) > RENEW_AFTER_S_MIN);
    }
}

/// Reads PEM that may have lost its line breaks or its first and last lines, as happens in environment variables.
fn decode(text: &str) -> Result<Vec<u8>, KeyError> {
    if text.contains("BEGIN CERTIFICATE") {
        return Err(KeyError::Certificate);
    }
    if text.contains("ENCRYPTED") {
        return Err(KeyError::Encrypted);
    }
    if text.ends_with(".p8") {
        return Err(KeyError::Path);
    }
    let body = text.split_once("PRIVATE KEY-----").map_or(text, |(_, rest)| rest);
    let mut body = body.split('-').next().unwrap_or_default().replace("\\n", "").replace("\\r", "");
    body.retain(|it| !it.is_whitespace() && !matches!(it, '"' | '\''));
    BASE64_STANDARD.decode(body).map_err(|_| KeyError::Invalid)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn pem() -> String {
        rcgen::KeyPair::generate_for(&rcgen::PKCS_ECDSA_P256_SHA256).unwrap().serialize_pem()
    }

    #[test]
    fn a_token_is_renewed_within_an_hour_and_never_within_twenty_minutes() {
        let key = SigningKey::new(&pem(), "K", "T").unwrap();
        let at = |minute: u64| key.token(minute * 60).unwrap();
        let first = at(100);
        key.expire(119 * 60);
        assert_eq!(at(139), first);
        let second = at(140);
        assert_ne!(second, first);
        key.expire(161 * 60);
        let third = at(161);
        assert_ne!(third, second);
        assert_ne!(at(0), third, "the clock was set back");
    }

    #[test]
    fn an_invalid_signing_key_is_rejected_with_a_specific_error() {
        let other_curve = rcgen::KeyPair::generate_for(&rcgen::PKCS_ECDSA_P384_SHA384).unwrap().serialize_pem();
        for (text, expected) in [
            (pem().replace("PRIVATE KEY", "CERTIFICATE"), KeyError::Certificate),
            (pem().replace("PRIVATE KEY", "ENCRYPTED PRIVATE KEY"), KeyError::Encrypted),
            ("keys/AuthKey_KEY1234567.p8".to_owned(), KeyError::Path),
            (pem()[..92].to_owned(), KeyError::Invalid),
            (other_curve, KeyError::Invalid),
            (String::new(), KeyError::Invalid),
        ] {
            assert_eq!(SigningKey::new(&text, "K", "T").err(), Some(expected));
        }
    }
}
