//! VAPID (RFC 8292), which identifies the application server to a push service.

use std::time::{Duration, SystemTime, UNIX_EPOCH};

use aws_lc_rs::signature::{ECDSA_P256_SHA256_FIXED_SIGNING, EcdsaKeyPair, KeyPair};
use base64::{Engine, prelude::BASE64_URL_SAFE_NO_PAD};
use jsonwebtoken::{Algorithm, EncodingKey, Header};
use parking_lot::Mutex;
use reqwest::Url;
use rustls_pki_types::{PrivatePkcs8KeyDer, pem::PemObject};
use serde::Serialize;
use tertulia_shard_map::Generations;

/// The lifetime of a VAPID token. A service may reject one that lasts more than a day.
const LIFE: Duration = Duration::from_secs(12 * 3600);
/// How long a token is used. Apple asks for at most one new token an hour.
const USED_FOR: Duration = Duration::from_hours(6);
const ORIGINS_MAX: usize = 256;

#[derive(Serialize)]
struct Claims<'a> {
    aud: String,
    /// Seconds since 1970.
    exp: u64,
    sub: &'a str,
}

pub(super) struct Vapid {
    key: EncodingKey,
    /// In base64url, as browsers need it for `applicationServerKey`.
    public_key: String,
    contact: String,
    /// For each origin, the newest `Authorization` and when it was signed.
    signed: Mutex<Generations<String, (String, SystemTime)>>,
}

impl Vapid {
    /// `None` where it is not a private key on P-256 in PKCS#8 and PEM.
    pub fn new(private_key_pem: &str, contact: String) -> Option<Self> {
        let der = PrivatePkcs8KeyDer::from_pem_slice(private_key_pem.as_bytes()).ok()?;
        let der = der.secret_pkcs8_der();
        let pair = EcdsaKeyPair::from_pkcs8(&ECDSA_P256_SHA256_FIXED_SIGNING, der).ok()?;
        let public_key = BASE64_URL_SAFE_NO_PAD.encode(pair.public_key());
        let signed = Mutex::new(Generations::new(ORIGINS_MAX));
        Some(Self { key: EncodingKey::from_ec_der(der), public_key, contact, signed })
    }

    pub fn public_key(&self) -> &str {
        &self.public_key
    }

    /// The `Authorization` for a request to this endpoint.
    pub fn authorization(&self, endpoint: &Url, now: SystemTime) -> Result<String, jsonwebtoken::errors::Error> {
        let (origin, mut signed) = (endpoint.origin().ascii_serialization(), self.signed.lock());
        if let Some((authorization, at)) = signed.get_mut(&origin)
            && now.duration_since(*at).is_ok_and(|age| age < USED_FOR)
        {
            return Ok(authorization.clone());
        }
        let claims = Claims {
            aud: origin.clone(),
            exp: (now.duration_since(UNIX_EPOCH).unwrap_or_default() + LIFE).as_secs(),
            sub: &self.contact,
        };
        let token = jsonwebtoken::encode(&Header::new(Algorithm::ES256), &claims, &self.key)?;
        let authorization = format!("vapid t={token}, k={}", self.public_key);
        signed.insert(origin, (authorization.clone(), now));
        Ok(authorization)
    }
}

#[cfg(test)]
mod tests {
    use base64::prelude::BASE64_STANDARD;

    use super::*;

    #[test]
    fn a_token_is_used_for_hours_and_only_for_its_origin() {
        let der = EcdsaKeyPair::generate(&ECDSA_P256_SHA256_FIXED_SIGNING).unwrap().to_pkcs8v1().unwrap();
        let pem = format!("-----BEGIN PRIVATE KEY-----\n{}\n-----END PRIVATE KEY-----\n", BASE64_STANDARD.encode(der));
        let vapid = Vapid::new(&pem, "mailto:ops@example.org".to_owned()).unwrap();
        let at =
            |url: &str, hours| vapid.authorization(&url.parse().unwrap(), UNIX_EPOCH + Duration::from_hours(hours));
        let first = at("https://a.test/1", 0).unwrap();
        assert_eq!(at("https://a.test/2", 5).unwrap(), first);
        assert_ne!(at("https://b.test/1", 0).unwrap(), first);
        assert_ne!(at("https://a.test/1", 7).unwrap(), first);
    }
}
