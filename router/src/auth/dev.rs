//! Sign-in for development and tests: a name is enough. Present only where the configuration names a signing key.

use jsonwebtoken::{Algorithm, EncodingKey, Header};
use tertulia_runtime::config::{Address, AuthConfig, Unusable, read_text};
use tertulia_shard_map::DevName;

use super::{AUDIENCE, Claims};

/// How long a development token is good for, in seconds.
const TOKEN_LIFE_S: i64 = 12 * 3600;

/// A token and the moment it stops working.
pub struct DevToken {
    pub token: String,
    pub expires_at_ms: i64,
}

/// Signs a token for any name.
pub struct DevSigner {
    key: EncodingKey,
    issuer: String,
}

impl DevSigner {
    pub fn new(private_key_pem: &[u8], issuer: &str) -> Result<Self, jsonwebtoken::errors::Error> {
        Ok(Self { key: EncodingKey::from_ec_pem(private_key_pem)?, issuer: issuer.to_owned() })
    }

    /// The signer of a router that listens on `address`, or `None` if the development sign-in is off.
    pub fn configured(config: &AuthConfig, address: &Address) -> Result<Option<Self>, Unusable> {
        const KEY: &str = "auth.dev_signing_key_file";
        let Some(file) = &config.dev_signing_key_file else { return Ok(None) };
        let is_loopback = address.resolve().is_ok_and(|address| address.ip().to_canonical().is_loopback());
        if !is_loopback && !config.dev_sign_in_off_loopback {
            let reason = format!(
                "it lets anybody sign in as anybody, and this router listens on {address}, which is not loopback: \
                 remove the key, or set auth.dev_sign_in_off_loopback = true"
            );
            return Err(Unusable::value(KEY, reason));
        }
        let pem = read_text(file).map_err(|error| Unusable::file(KEY, file, error))?;
        let signer = Self::new(pem.as_bytes(), &config.issuer);
        signer.map(Some).map_err(|_| Unusable::file(KEY, file, "not a private P-256 key in PEM form"))
    }

    pub fn sign(&self, name: &DevName, now_ms: i64) -> Result<DevToken, jsonwebtoken::errors::Error> {
        self.sign_in_team(name, None, now_ms)
    }

    pub fn sign_in_team(
        &self,
        name: &DevName,
        team: Option<String>,
        now_ms: i64,
    ) -> Result<DevToken, jsonwebtoken::errors::Error> {
        let iat = now_ms / 1000;
        let exp = iat + TOKEN_LIFE_S;
        let claims = Claims {
            sub: name.user_id().to_string(),
            name: Some(name.as_str().to_owned()),
            team,
            iss: self.issuer.clone(),
            aud: AUDIENCE.to_owned(),
            exp,
            iat,
            nbf: None,
            jti: Some(format!("{:032x}", rand::random::<u128>())),
        };
        let token = jsonwebtoken::encode(&Header::new(Algorithm::ES256), &claims, &self.key)?;
        Ok(DevToken { token, expires_at_ms: exp * 1000 })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::auth::Verifier;

    #[test]
    fn dev_sign_in_off_loopback_requires_an_explicit_setting() {
        let file = tempfile::NamedTempFile::new().unwrap();
        std::fs::write(&file, rcgen::KeyPair::generate_for(&rcgen::PKCS_ECDSA_P256_SHA256).unwrap().serialize_pem())
            .unwrap();
        let on = AuthConfig { dev_signing_key_file: Some(file.path().into()), ..AuthConfig::default() };
        let allowed = AuthConfig { dev_sign_in_off_loopback: true, ..on.clone() };
        for (address, is_loopback) in
            [("127.0.0.1:1", true), ("[::1]:1", true), ("0.0.0.0:1", false), ("[::]:1", false)]
        {
            let address = Address::try_from(address.to_owned()).unwrap();
            assert_eq!(DevSigner::configured(&on, &address).is_ok(), is_loopback, "{address}");
            assert!(DevSigner::configured(&allowed, &address).unwrap().is_some());
            assert!(DevSigner::configured(&AuthConfig::default(), &address).unwrap().is_none());
        }
    }

    #[test]
    fn two_dev_tokens_issued_in_the_same_second_have_different_sign_in_ids() {
        let key = rcgen::KeyPair::generate_for(&rcgen::PKCS_ECDSA_P256_SHA256).unwrap();
        let signer = DevSigner::new(key.serialize_pem().as_bytes(), "tests").unwrap();
        let verifier = Verifier::new(key.public_key_pem().as_bytes(), "tests").unwrap();
        let [phone, laptop] = [(); 2].map(|()| {
            let token = signer.sign(&"bob".parse().unwrap(), 1_800_000_000_000).unwrap();
            verifier.verify(&token.token, 1_800_000_000_000).unwrap().sign_in.id
        });
        assert_ne!(phone, laptop);
    }

    #[test]
    fn a_signed_token_verifies() {
        let key = rcgen::KeyPair::generate_for(&rcgen::PKCS_ECDSA_P256_SHA256).unwrap();
        let signer = DevSigner::new(key.serialize_pem().as_bytes(), "tests").unwrap();
        let verifier = Verifier::new(key.public_key_pem().as_bytes(), "tests").unwrap();
        let name: DevName = "bob".parse().unwrap();
        let token = signer.sign(&name, 1_800_000_000_000).unwrap();
        let identity = verifier.verify(&token.token, 1_800_000_000_000).unwrap();
        assert_eq!((identity.user, identity.name.as_deref()), (name.user_id(), Some("bob")));
    }
}
