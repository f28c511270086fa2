//! The OAuth side: assertions are checked as RFC 7523 and Google have it, and answered with tokens that expire.

use std::{
    collections::HashMap,
    time::{Duration, Instant, SystemTime, UNIX_EPOCH},
};

use jsonwebtoken::{Algorithm, DecodingKey, Validation};
use parking_lot::Mutex;
use serde::Deserialize;

pub const EMAIL: &str = "pusher@tertulia-test.iam.gserviceaccount.com";
pub const KEY_ID: &str = "0123456789abcdef0123456789abcdef01234567";
const GRANT_TYPE: &str = "urn:ietf:params:oauth:grant-type:jwt-bearer";
const SCOPE: &str = "https://www.googleapis.com/auth/firebase.messaging";
/// The longest that an assertion may be good for, in seconds.
const ASSERTION_LIFE_MAX_S: u64 = 3600;

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Claims {
    #[serde(rename = "iss")]
    _iss: String,
    #[serde(rename = "aud")]
    _aud: String,
    scope: String,
    iat: u64,
    exp: u64,
}

struct Handed {
    /// By token, until when it is good.
    good: HashMap<String, Instant>,
    count: usize,
    life: Duration,
}

pub struct Grants {
    token_uri: String,
    private_key_pem: String,
    public_key: DecodingKey,
    handed: Mutex<Handed>,
}

/// A token, and for how many seconds it is good.
pub struct Grant {
    pub access_token: String,
    pub expires_in_s: u64,
}

impl Grants {
    pub fn new(token_uri: String, life: Duration) -> Self {
        let key = rcgen::KeyPair::generate_rsa_for(&rcgen::PKCS_RSA_SHA256, rcgen::RsaKeySize::_2048)
            .expect("aws-lc-rs makes RSA keys");
        let public_key = DecodingKey::from_rsa_pem(key.public_key_pem().as_bytes()).expect("a key that was just made");
        let handed = Mutex::new(Handed { good: HashMap::new(), count: 0, life });
        Self { token_uri, private_key_pem: key.serialize_pem(), public_key, handed }
    }

    pub fn token_uri(&self) -> &str {
        &self.token_uri
    }

    pub fn private_key_pem(&self) -> &str {
        &self.private_key_pem
    }

    pub fn handed_out(&self) -> usize {
        self.handed.lock().count
    }

    pub fn expire(&self) {
        self.handed.lock().good.clear();
    }

    pub fn set_life(&self, life: Duration) {
        self.handed.lock().life = life;
    }

    pub fn is_good(&self, access_token: &str) -> bool {
        self.handed.lock().good.get(access_token).is_some_and(|&until| Instant::now() < until)
    }

    /// For the form of a request; `Err` says what is wrong with it.
    pub fn grant(&self, form: &str) -> Result<Grant, String> {
        let mut grant_type = None;
        let mut assertion = None;
        for pair in form.split('&') {
            let known = match pair.split_once('=') {
                Some(("grant_type", value)) => grant_type.replace(value.replace("%3A", ":")).is_none(),
                Some(("assertion", value)) => assertion.replace(value).is_none(),
                _ => false,
            };
            if !known {
                return Err("a field of the form is unknown, or there twice".to_owned());
            }
        }
        if grant_type.as_deref() != Some(GRANT_TYPE) {
            return Err(format!("grant_type is {grant_type:?}"));
        }
        self.check(assertion.ok_or("no assertion")?)?;
        Ok(self.hand_out())
    }

    fn check(&self, assertion: &str) -> Result<(), String> {
        let mut validation = Validation::new(Algorithm::RS256);
        validation.leeway = 0;
        validation.set_audience(&[&self.token_uri]);
        validation.set_issuer(&[EMAIL]);
        validation.set_required_spec_claims(&["exp", "aud", "iss"]);
        let decoded = jsonwebtoken::decode::<Claims>(assertion, &self.public_key, &validation)
            .map_err(|error| format!("the assertion: {error}"))?;
        if decoded.header.kid.as_deref().is_some_and(|kid| kid != KEY_ID) {
            return Err("the assertion is signed by another key".to_owned());
        }
        let Claims { scope, iat, exp, .. } = decoded.claims;
        if scope != SCOPE {
            return Err(format!("the assertion's scope is {scope:?}"));
        }
        let now_s = SystemTime::now().duration_since(UNIX_EPOCH).map_or(0, |since| since.as_secs());
        if iat > now_s || exp <= iat || exp - iat > ASSERTION_LIFE_MAX_S {
            return Err(format!("the assertion is good from {iat} to {exp}, and it is {now_s}"));
        }
        Ok(())
    }

    fn hand_out(&self) -> Grant {
        let mut handed = self.handed.lock();
        handed.count += 1;
        let access_token = format!("ya29.{:032x}", rand::random::<u128>());
        let life = handed.life;
        handed.good.insert(access_token.clone(), Instant::now() + life);
        Grant { access_token, expires_in_s: life.as_secs() }
    }
}
