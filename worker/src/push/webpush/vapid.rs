//! VAPID (RFC 8292), which identifies the application server to a push service.

use std::time::{Duration, SystemTime, UNIX_EPOCH};

use aws_lc_rs::signature::{ECDSA_P256_SHA256_FIXED_SIGNING, EcdsaKeyPair, KeyPair};
use base64::{Engine, prelude::BASE64_URL_SAFE_NO_PAD};
use jsonwebtoken::{Algorithm, EncodingKey, Header};
use reqwest::Url;
use rustls_pki_types::{PrivatePkcs8KeyDer, pem::PemObject};
use serde::Serialize;

/// The lifetime of a VAPID token. A service may reject one that lasts more than a day.
const LIFE: Duration = Duration::from_secs(12 * 3600);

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
}

impl Vapid {
    /// `None` where it is not a private key on P-256 in PKCS#8 and PEM.
    pub fn new(private_key_pem: &str, contact: String) -> Option<Self> {
        let der = PrivatePkcs8KeyDer::from_pem_slice(private_key_pem.as_bytes()).ok()?;
        let der = der.secret_pkcs8_der();
        let pair = EcdsaKeyPair::from_pkcs8(&ECDSA_P256_SHA256_FIXED_SIGNING, der).ok()?;
        let public_key = BASE64_URL_SAFE_NO_PAD.encode(pair.public_key());
        Some(Self { key: EncodingKey::from_ec_der(der), public_key, contact })
    }

    pub fn public_key(&self) -> &str {
        &self.public_key
    }

    /// The `Authorization` for a request to this endpoint.
    pub fn authorization(&self, endpoint: &Url, now: SystemTime) -> Result<String, jsonwebtoken::errors::Error> {
        let claims = Claims {
            aud: endpoint.origin().ascii_serialization(),
            exp: (now.duration_since(UNIX_EPOCH).unwrap_or_default() + LIFE).as_secs(),
            sub: &self.contact,
        };
        let token = jsonwebtoken::encode(&Header::new(Algorithm::ES256), &claims, &self.key)?;
        Ok(format!("vapid t={token}, k={}", self.public_key))
    }
}
