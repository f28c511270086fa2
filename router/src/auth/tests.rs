mod issuers;
pub(super) mod providers;

use std::sync::LazyLock;

use jsonwebtoken::{Algorithm, EncodingKey, Header};
use rcgen::KeyPair;
use serde_json::Value;
use tertulia_wire::limits::{NAME_BYTES, TOKEN_BYTES};

use super::*;

const NOW_MS: i64 = 1_800_000_000_000;
const ALICE: &str = "01ARZ3NDEKTSV4RRFFQ69G5FAV";

/// Keys and tokens of PyJWT and Flask-JWT-Extended. `record.py`, beside the file, makes them.
pub(super) fn recorded() -> Value {
    serde_json::from_str(include_str!("../../tests/tokens/recorded.json")).unwrap()
}

fn claims() -> Claims {
    Claims {
        team: None,
        sub: ALICE.into(),
        name: Some("Alice".into()),
        iss: "tests".into(),
        aud: AUDIENCE.into(),
        exp: NOW_MS / 1000 + 60,
        iat: NOW_MS / 1000,
        nbf: None,
        jti: None,
    }
}

static ISSUER_KEY: LazyLock<KeyPair> = LazyLock::new(|| KeyPair::generate_for(&rcgen::PKCS_ECDSA_P256_SHA256).unwrap());

fn sign_with(claims: &impl Serialize, key: &KeyPair) -> String {
    let key = EncodingKey::from_ec_pem(key.serialize_pem().as_bytes()).unwrap();
    jsonwebtoken::encode(&Header::new(Algorithm::ES256), claims, &key).unwrap()
}

fn sign(claims: &impl Serialize) -> String {
    sign_with(claims, &ISSUER_KEY)
}

fn verify(token: &str) -> Result<Identity, TokenError> {
    Verifier::new(ISSUER_KEY.public_key_pem().as_bytes(), "tests").unwrap().verify(token, NOW_MS)
}

/// An input is a whole token, and also a header and claims on two lines, which the issuer signs.
#[test]
fn fuzz_tokens() {
    use base64::{Engine, engine::general_purpose::URL_SAFE_NO_PAD};
    static KEY: LazyLock<EncodingKey> =
        LazyLock::new(|| EncodingKey::from_ec_pem(ISSUER_KEY.serialize_pem().as_bytes()).unwrap());
    let sample = format!("{{\"alg\":\"ES256\",\"kid\":\"1\"}}\n{}", serde_json::to_string(&claims()).unwrap());
    tertulia_test_fuzz::run("tokens", [sample], |bytes| {
        assert!(verify(&String::from_utf8_lossy(bytes)).is_err(), "nobody has signed it");
        let parts: Vec<String> = bytes.splitn(2, |byte| *byte == b'\n').map(|it| URL_SAFE_NO_PAD.encode(it)).collect();
        let signed = parts.join(".");
        let signature = jsonwebtoken::crypto::sign(signed.as_bytes(), &KEY, Algorithm::ES256).unwrap();
        verify(&format!("{signed}.{signature}")).inspect(|identity| assert!(identity.expires_at_ms > NOW_MS)).is_ok()
    });
}

#[test]
fn a_good_token_names_its_user() {
    let identity = verify(&sign(&claims())).unwrap();
    assert_eq!(identity.user.to_string(), ALICE);
    assert_eq!(identity.name.as_deref(), Some("Alice"));
    assert_eq!(identity.expires_at_ms, NOW_MS + 60_000 + LEEWAY_MS);
}

#[test]
fn an_expired_token_is_told_apart_from_a_wrong_one() {
    let expired = Claims { exp: (NOW_MS - LEEWAY_MS) / 1000, ..claims() };
    assert_eq!(verify(&sign(&expired)), Err(TokenError::Expired));
    let just_in_time = Claims { exp: NOW_MS / 1000 - 1, ..claims() };
    assert!(verify(&sign(&just_in_time)).is_ok(), "the leeway covers a second of clock difference");
}

#[test]
fn a_token_is_rejected_before_its_nbf_allowing_for_clock_skew() {
    let from = |seconds: i64| Claims { nbf: Some(NOW_MS / 1000 + seconds), ..claims() };
    assert_eq!(verify(&sign(&from(10))), Err(TokenError::Early));
    assert!(verify(&sign(&from(1))).is_ok(), "clocks differ");
}

#[test]
fn a_token_signed_by_another_key_is_refused() {
    assert_eq!(
        verify(&sign_with(&claims(), &KeyPair::generate_for(&rcgen::PKCS_ECDSA_P256_SHA256).unwrap())),
        Err(TokenError::Signature)
    );
}

#[test]
fn a_token_cannot_choose_its_algorithm() {
    let public_key_as_secret = EncodingKey::from_secret(ISSUER_KEY.public_key_pem().as_bytes()).unwrap();
    let with_public_key_as_secret =
        jsonwebtoken::encode(&Header::new(Algorithm::HS256), &claims(), &public_key_as_secret).unwrap();
    assert_eq!(verify(&with_public_key_as_secret), Err(TokenError::Signature));
    // {"alg":"none"} with the claims of a good token and no signature
    let good = sign(&claims());
    let body = good.split('.').nth(1).unwrap();
    assert_eq!(verify(&format!("eyJhbGciOiJub25lIn0.{body}.")), Err(TokenError::Algorithm));
}

#[test]
fn another_issuer_or_audience_is_refused() {
    assert_eq!(verify(&sign(&Claims { iss: "else".into(), ..claims() })), Err(TokenError::Foreign));
    assert_eq!(verify(&sign(&Claims { aud: "else".into(), ..claims() })), Err(TokenError::Foreign));
}

#[test]
fn a_fractional_expiry_is_accepted_and_a_claim_of_the_wrong_type_is_named_in_the_error() {
    let with = |name: &str, value: Value| {
        let mut all = serde_json::to_value(claims()).unwrap();
        all[name] = value;
        verify(&sign(&all))
    };
    let seconds = NOW_MS as f64 / 1000.0 + 60.5;
    assert_eq!(with("exp", seconds.into()).unwrap().expires_at_ms, NOW_MS + 60_500 + LEEWAY_MS);
    assert!(with("nbf", Value::Null).is_ok());
    for name in ["exp", "sub", "name", "nbf"] {
        assert_eq!(with(name, true.into()), Err(TokenError::Claim(name.into())));
    }
}

#[test]
fn a_subject_that_is_no_user_is_refused() {
    for sub in ["", "a\nb", &"x".repeat(129), "tertulia:7ZZZZZZZZZZZZZZZZZZZZZZZZZ"] {
        let refused = verify(&sign(&Claims { sub: sub.into(), ..claims() }));
        assert!(matches!(refused, Err(TokenError::NoUser(..))), "{sub:?}");
    }
}

#[test]
fn nobody_signs_in_as_the_app() {
    assert_eq!(verify(&sign(&Claims { sub: "0".repeat(26), ..claims() })), Err(TokenError::App));
}

#[test]
fn a_name_beyond_the_limit_is_cut_between_two_characters() {
    let long = Claims { name: Some(format!("\0x{}", "é".repeat(NAME_BYTES))), ..claims() };
    assert_eq!(verify(&sign(&long)).unwrap().name, Some(format!("x{}", "é".repeat(NAME_BYTES / 2 - 1))));
}

#[test]
fn garbage_and_huge_tokens_are_refused() {
    for token in ["", ".", "a.b.c", &"x".repeat(TOKEN_BYTES)] {
        assert_eq!(verify(token), Err(TokenError::Malformed));
    }
    let error = verify(&"x".repeat(TOKEN_BYTES + 1)).unwrap_err().to_string();
    assert!(error.contains("16385 bytes, at most 16384"), "{error}");
}
