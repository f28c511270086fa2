//! Splits a JWT into its parts, and reads its claims. Nothing here is trustworthy until a key has verified it.
//!
//! Of the header only `alg`, `kid` and `crit` are read. `jku`, `jwk`, `x5u` and `x5c` are deliberately not: keys come
//! from the configuration alone (RFC 8725, 3.10).

use base64::{Engine, engine::general_purpose::URL_SAFE_NO_PAD};
use jsonwebtoken::Algorithm;
use serde_json::{Map, Value};
use tertulia_wire::limits::TOKEN_BYTES;

use super::{TokenError, token_key::algorithm};

/// In seconds, this is the year 5138. In milliseconds, it is 1973.
const SECONDS_MAX: f64 = 100_000_000_000.0;

pub(super) struct Token<'a> {
    pub algorithm: Algorithm,
    pub kid: Option<String>,
    pub claims: Map<String, Value>,
    /// The encoded header and claims.
    pub signed: &'a str,
    pub signature: &'a str,
}

impl<'a> Token<'a> {
    pub fn parse(text: &'a str) -> Result<Self, TokenError> {
        if text.len() > TOKEN_BYTES {
            return Err(TokenError::TooLong(text.len()));
        }
        let (signed, signature) = text.rsplit_once('.').ok_or(TokenError::Malformed)?;
        let (header, claims) = signed.split_once('.').ok_or(TokenError::Malformed)?;
        let (mut header, claims) = (object(header)?, object(claims)?);
        if header.contains_key("crit") {
            return Err(TokenError::Critical);
        }
        let algorithm = header.get("alg").and_then(Value::as_str).and_then(algorithm).ok_or(TokenError::Algorithm)?;
        let kid = match header.remove("kid") {
            None | Some(Value::Null) => None,
            Some(Value::String(kid)) => Some(kid),
            Some(_) => return Err(TokenError::Malformed),
        };
        Ok(Self { algorithm, kid, claims, signed, signature })
    }

    /// The claim of this name, or else the one at this dotted path. `null` counts as absent.
    pub fn claim(&self, name: &str) -> Option<&Value> {
        let nested = || {
            let mut path = name.split('.');
            let outermost = self.claims.get(path.next()?)?;
            path.try_fold(outermost, |value, step| value.get(step))
        };
        self.claims.get(name).or_else(nested).filter(|value| !value.is_null())
    }

    /// Seconds since 1970, which may have a fraction (RFC 7519, NumericDate), in milliseconds.
    pub fn time_ms(&self, name: &str) -> Result<Option<i64>, TokenError> {
        let Some(claim) = self.claim(name) else { return Ok(None) };
        match claim.as_f64() {
            None => Err(TokenError::Claim(name.to_owned())),
            Some(seconds) if seconds > SECONDS_MAX => Err(TokenError::Milliseconds(name.to_owned())),
            Some(seconds) => Ok(Some((seconds * 1000.0) as i64)),
        }
    }
}

fn object(part: &str) -> Result<Map<String, Value>, TokenError> {
    let json = URL_SAFE_NO_PAD.decode(part).map_err(|_| TokenError::Malformed)?;
    serde_json::from_slice(&json).map_err(|_| TokenError::Malformed)
}
