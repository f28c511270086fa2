//! A key that verifies tokens. Its kind determines its one algorithm, so a token cannot choose another (RFC 8725, 3.1).

use aws_lc_rs::{
    rsa,
    signature::{ECDSA_P256_SHA256_FIXED, ED25519, ParsedPublicKey, RsaPublicKeyComponents},
};
use base64::{Engine, engine::general_purpose::URL_SAFE_NO_PAD};
use jsonwebtoken::{Algorithm, DecodingKey};
use serde::Deserialize;

use super::token::Token;

/// RFC 7518, 3.2: as long as the hash. Anybody who has one token can guess a shorter secret offline.
const SECRET_BYTES_MIN: usize = 32;
const RSA_BITS_MIN: usize = 2048;
const RSA_BITS_MAX: usize = 8192;

#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum InvalidKey {
    #[error("not an RSA, P-256 or Ed25519 public key")]
    Unknown,
    #[error("expected a public key, got a private key; extract the public key with `openssl pkey -pubout`")]
    Private,
    #[error("the RSA key has {0} bits, expected {RSA_BITS_MIN} to {RSA_BITS_MAX}")]
    RsaSize(usize),
    #[error("the secret has {0} bytes, expected at least {SECRET_BYTES_MIN}; generate one with `openssl rand -hex 32`")]
    WeakSecret(usize),
    #[error("a PEM key cannot be used as an HS256 secret; use public_key_file for a public key")]
    PemAsSecret,
    #[error("not a signature verification key for RS256, ES256 or EdDSA")]
    OtherUse,
}

pub(super) struct TokenKey {
    /// With `None`, the key is tried for tokens with any `kid`.
    pub kid: Option<String>,
    algorithm: Algorithm,
    key: DecodingKey,
}

/// A public key in a key set (RFC 7517).
#[derive(Default, Deserialize)]
#[serde(default)]
pub(super) struct Jwk {
    pub kid: Option<String>,
    kty: String,
    crv: String,
    alg: Option<String>,
    #[serde(rename = "use")]
    purpose: Option<String>,
    key_ops: Option<Vec<String>>,
    n: String,
    e: String,
    x: String,
    y: String,
}

/// The supported algorithm of this name.
pub(super) fn algorithm(name: &str) -> Option<Algorithm> {
    match name {
        "HS256" => Some(Algorithm::HS256),
        "RS256" => Some(Algorithm::RS256),
        "ES256" => Some(Algorithm::ES256),
        // The second is the name from RFC 9864.
        "EdDSA" | "Ed25519" => Some(Algorithm::EdDSA),
        _ => None,
    }
}

impl TokenKey {
    pub fn of_secret(secret: &str) -> Result<Self, InvalidKey> {
        if secret.contains("-----BEGIN") {
            return Err(InvalidKey::PemAsSecret);
        }
        if secret.len() < SECRET_BYTES_MIN {
            return Err(InvalidKey::WeakSecret(secret.len()));
        }
        let key = DecodingKey::from_secret(secret.as_bytes()).expect("the secret is not empty");
        Ok(Self { kid: None, algorithm: Algorithm::HS256, key })
    }

    /// From a public key or a certificate. Nothing else of a certificate is checked.
    pub fn of_pem(pem: &[u8]) -> Result<Self, InvalidKey> {
        if String::from_utf8_lossy(pem).contains("PRIVATE KEY-----") {
            return Err(InvalidKey::Private);
        }
        let raw = |key: jsonwebtoken::errors::Result<DecodingKey>| Some(key.ok()?.try_get_as_bytes().ok()?.to_vec());
        if let Some(der) = raw(DecodingKey::from_rsa_pem(pem)) {
            let key = rsa::PublicKey::from_der(&der).map_err(|_| InvalidKey::Unknown)?;
            let RsaPublicKeyComponents { n, e } = RsaPublicKeyComponents::<Vec<u8>>::from(&key);
            Self::rsa(&n, &e)
        } else if let Some(point) = raw(DecodingKey::from_ec_pem(pem)) {
            Self::p256(&point)
        } else {
            Self::ed25519(&raw(DecodingKey::from_ed_pem(pem)).ok_or(InvalidKey::Unknown)?)
        }
    }

    /// Parses a JWK. Symmetric keys are rejected, because a key set is public.
    pub fn of_jwk(jwk: &Jwk) -> Result<Self, InvalidKey> {
        let bytes = |text: &str| URL_SAFE_NO_PAD.decode(text.trim_end_matches('=')).map_err(|_| InvalidKey::Unknown);
        let key = match (jwk.kty.as_str(), jwk.crv.as_str()) {
            ("RSA", _) => Self::rsa(&bytes(&jwk.n)?, &bytes(&jwk.e)?),
            // 4 marks an uncompressed point.
            ("EC", "P-256") => Self::p256(&[vec![4], bytes(&jwk.x)?, bytes(&jwk.y)?].concat()),
            ("OKP", "Ed25519") => Self::ed25519(&bytes(&jwk.x)?),
            _ => Err(InvalidKey::Unknown),
        }?;
        let verifies = jwk.purpose.as_ref().is_none_or(|purpose| purpose == "sig")
            && jwk.key_ops.as_ref().is_none_or(|operations| operations.iter().any(|it| it == "verify"))
            && jwk.alg.as_deref().is_none_or(|name| algorithm(name) == Some(key.algorithm));
        if verifies { Ok(Self { kid: jwk.kid.clone(), ..key }) } else { Err(InvalidKey::OtherUse) }
    }

    fn rsa(modulus: &[u8], exponent: &[u8]) -> Result<Self, InvalidKey> {
        // Some issuers write a sign byte.
        let unsigned = |number: &[u8]| number.iter().copied().skip_while(|byte| *byte == 0).collect::<Vec<u8>>();
        let (modulus, exponent) = (unsigned(modulus), unsigned(exponent));
        let bits = modulus.first().map_or(0, |top| modulus.len() * 8 - top.leading_zeros() as usize);
        if !(RSA_BITS_MIN..=RSA_BITS_MAX).contains(&bits) {
            return Err(InvalidKey::RsaSize(bits));
        }
        Ok(Self {
            kid: None,
            algorithm: Algorithm::RS256,
            key: DecodingKey::from_rsa_raw_components(&modulus, &exponent),
        })
    }

    fn p256(point: &[u8]) -> Result<Self, InvalidKey> {
        ParsedPublicKey::new(&ECDSA_P256_SHA256_FIXED, point).map_err(|_| InvalidKey::Unknown)?;
        Ok(Self { kid: None, algorithm: Algorithm::ES256, key: DecodingKey::from_ec_der(point) })
    }

    fn ed25519(point: &[u8]) -> Result<Self, InvalidKey> {
        ParsedPublicKey::new(&ED25519, point).map_err(|_| InvalidKey::Unknown)?;
        Ok(Self { kid: None, algorithm: Algorithm::EdDSA, key: DecodingKey::from_ed_der(point) })
    }

    /// Whether this key signed the token. A token without `kid` may be of any key.
    pub fn signed(&self, token: &Token<'_>) -> bool {
        let is_named = self.kid.is_none() || token.kid.is_none() || self.kid == token.kid;
        is_named
            && token.algorithm == self.algorithm
            && jsonwebtoken::crypto::verify(token.signature, token.signed.as_bytes(), &self.key, self.algorithm)
                .unwrap_or(false)
    }
}
