//! Issuers as they are configured, with tokens that other libraries made.

use std::{fs, path::PathBuf};

use base64::{Engine, engine::general_purpose::URL_SAFE_NO_PAD};
use serde_json::json;
use tempfile::TempDir;
use tertulia_runtime::{
    config::{AuthConfig, IssuerConfig, Secret, TokenKeyConfig},
    tasks::Supervisor,
};

use super::*;

const SECRET: &str = "the first secret, which has 32 bytes";
const OTHER_SECRET: &str = "the second secret, which has as many";

fn config(issuers: impl IntoIterator<Item = IssuerConfig>) -> AuthConfig {
    let issuers = issuers.into_iter().zip('a'..).map(|(issuer, name)| (name.to_string(), issuer)).collect();
    AuthConfig { issuers, ..AuthConfig::default() }
}

fn verifier(issuers: impl IntoIterator<Item = IssuerConfig>) -> Result<Verifier, String> {
    let loader = Loader::new(&config(issuers), &Supervisor::new());
    loader.map(|loader| loader.verifier()).map_err(|error| format!("{:#}", anyhow::Error::from(error)))
}

fn with_secret(secret: &str) -> IssuerConfig {
    IssuerConfig { secret: Some(Secret::new(secret)), ..IssuerConfig::default() }
}

fn file(folder: &TempDir, content: &str) -> Option<PathBuf> {
    let file = folder.path().join("key.pem");
    fs::write(&file, content).unwrap();
    Some(file)
}

fn with_pem(pem: &str) -> Result<Verifier, String> {
    let folder = tempfile::tempdir().unwrap();
    let (audience, public_key_file) = (Some("my-project".to_owned()), file(&folder, pem));
    verifier([IssuerConfig { audience, public_key_file, ..IssuerConfig::default() }])
}

fn signed(header: &Value, mut claims: Value, key: &EncodingKey, algorithm: Algorithm) -> String {
    claims["exp"] = json!(NOW_MS / 1000 + 60);
    let text = [header, &claims].map(|part| URL_SAFE_NO_PAD.encode(part.to_string())).join(".");
    format!("{text}.{}", jsonwebtoken::crypto::sign(text.as_bytes(), key, algorithm).unwrap())
}

fn hs256(kid: Option<&str>, claims: Value, secret: &str) -> String {
    signed(
        &json!({"alg": "HS256", "kid": kid}),
        claims,
        &EncodingKey::from_secret(secret.as_bytes()).unwrap(),
        Algorithm::HS256,
    )
}

fn user(verifier: &Verifier, token: &str) -> Result<UserId, TokenError> {
    verifier.verify(token, NOW_MS).map(|identity| identity.user)
}

fn id(text: &str) -> Result<UserId, TokenError> {
    Ok(UserId::of_text(text).unwrap())
}

#[test]
fn flask_access_tokens_are_accepted_and_refresh_tokens_are_rejected() {
    let flask = &recorded()["flask"];
    let verifier = verifier([with_secret(flask["secret"].as_str().unwrap())]).unwrap();
    let year_2090_ms = 3_786_912_000_000;
    let user = |kind: &str| verifier.verify(flask[kind].as_str().unwrap(), year_2090_ms).map(|identity| identity.user);
    for kind in ["access", "access_with_nbf", "access_of_a_number"] {
        assert_eq!(user(kind), id("42"), "{kind}");
    }
    assert_eq!(user("refresh"), Err(TokenError::Purpose { claim: "type", value: "refresh".to_owned() }));
}

#[test]
fn a_token_for_another_purpose_or_of_a_pending_sign_in_is_refused() {
    let verifier = verifier([with_secret(SECRET)]).unwrap();
    let with = |claim: &str, value: &str| user(&verifier, &hs256(None, json!({"sub": "1", claim: value}), SECRET));
    for (claim, value) in
        [("type", "email_verification"), ("token_type", "reset"), ("typ", "Offline"), ("sts", "pending")]
    {
        assert_eq!(with(claim, value), Err(TokenError::Purpose { claim, value: value.to_owned() }));
    }
    for (claim, value) in [("type", "access"), ("token_use", "id"), ("typ", "Bearer"), ("sts", "active")] {
        assert_eq!(with(claim, value), id("1"), "{claim}");
    }
}

#[test]
fn an_issuer_can_require_the_values_of_claims() {
    let values = |claim: &str, values: &[&str]| (claim.to_owned(), values.iter().map(|it| (*it).to_owned()).collect());
    let require = [values("email_verified", &["true"]), values("type", &["buyer", "seller"])].into();
    let verifier = verifier([IssuerConfig { require, ..with_secret(SECRET) }]).unwrap();
    let with = |verified: Value, kind: &str| {
        user(&verifier, &hs256(None, json!({"sub": "1", "email_verified": verified, "type": kind}), SECRET))
    };
    assert_eq!(with(json!(true), "seller"), id("1"));
    assert_eq!(with(json!("true"), "buyer"), id("1"));
    for verified in [json!(false), Value::Null, json!(["true"])] {
        assert_eq!(with(verified, "buyer"), Err(TokenError::Required("email_verified".to_owned())));
    }
    assert_eq!(with(json!(true), "access"), Err(TokenError::Required("type".to_owned())));
}

#[test]
fn a_token_whose_times_are_in_milliseconds_is_refused() {
    let (verifier, key) =
        (verifier([with_secret(SECRET)]).unwrap(), EncodingKey::from_secret(SECRET.as_bytes()).unwrap());
    for (claim, claims) in [
        ("exp", json!({"sub": "1", "exp": NOW_MS - 86_400_000})),
        ("exp", json!({"tertulia_room": "01JAAAAAAAAAAAAAAAAAAAAAAA", "exp": NOW_MS})),
        ("nbf", json!({"sub": "1", "exp": NOW_MS / 1000 + 60, "nbf": NOW_MS})),
    ] {
        let text = [json!({"alg": "HS256"}), claims].map(|part| URL_SAFE_NO_PAD.encode(part.to_string())).join(".");
        let token = format!("{text}.{}", jsonwebtoken::crypto::sign(text.as_bytes(), &key, Algorithm::HS256).unwrap());
        assert_eq!(user(&verifier, &token), Err(TokenError::Milliseconds(claim.to_owned())));
    }
}

#[test]
fn each_kind_of_key_in_each_form_verifies_its_own_tokens_and_no_others() {
    let (recorded, kids) = (recorded(), ["rsa", "rsa-next", "p256", "ed25519"]);
    for kid in kids {
        for pem in recorded[kid]["pems"].as_array().unwrap().iter().filter_map(Value::as_str) {
            let verifier = with_pem(&format!("\u{feff}{}", pem.replace('\n', "\r\n"))).unwrap();
            for signer in kids {
                let expected =
                    if signer == kid { id("kZ3vQ8mYt1XbN5cR7sLd2WfHj9A4") } else { Err(TokenError::Signature) };
                assert_eq!(user(&verifier, recorded[signer]["token"].as_str().unwrap()), expected, "{signer}: {pem}");
            }
            let with_public_key_as_secret = hs256(Some(kid), json!({"sub": "1", "aud": "my-project"}), pem);
            assert_eq!(user(&verifier, &with_public_key_as_secret), Err(TokenError::Signature));
        }
    }
}

#[test]
fn a_weak_or_mistaken_key_is_refused_with_the_reason() {
    let pem = |kid: &str| recorded()[kid]["pems"][0].as_str().unwrap().to_owned();
    for (loaded, reason) in [
        (with_pem(&pem("rsa-short")), "the RSA key has 1024 bits"),
        (with_pem(&pem("p384")), "not an RSA, P-256 or Ed25519 public key"),
        (with_pem(&ISSUER_KEY.serialize_pem()), "got a private key"),
        (verifier([with_secret(&SECRET[..31])]), "auth.issuers.a.secret cannot be used: the secret has 31 bytes"),
        (verifier([with_secret(&pem("rsa"))]), "cannot be used as an HS256 secret"),
    ] {
        let error = loaded.err().unwrap();
        assert!(error.contains(reason), "{error}");
    }
}

#[test]
fn a_kid_selects_among_the_keys() {
    let key = |secret| TokenKeyConfig { secret: Some(Secret::new(secret)), public_key_file: None };
    let keys = [("old".to_owned(), key(SECRET)), ("new".to_owned(), key(OTHER_SECRET))].into();
    let verifier = verifier([IssuerConfig { keys, ..IssuerConfig::default() }]).unwrap();
    let user = |kid, secret| user(&verifier, &hs256(kid, json!({"sub": "1"}), secret));
    for (kid, secret) in [(Some("old"), SECRET), (Some("new"), OTHER_SECRET), (None, SECRET), (None, OTHER_SECRET)] {
        assert_eq!(user(kid, secret), id("1"), "{kid:?}");
    }
    for kid in ["new", "../key.pem"] {
        assert_eq!(user(Some(kid), SECRET), Err(TokenError::Signature), "{kid}");
    }
}

#[test]
fn a_key_counts_only_for_its_own_issuer_and_audience() {
    let named = |name: &str, secret| IssuerConfig {
        issuer: Some(name.to_owned()),
        audience: Some("chat".to_owned()),
        ..with_secret(secret)
    };
    let verifier = verifier([named("one", SECRET), named("two", OTHER_SECRET), with_secret(SECRET)]).unwrap();
    for (iss, aud, secret, expected) in [
        ("one", json!("chat"), SECRET, id("1")),
        ("two", json!(["mail", "chat"]), OTHER_SECRET, id("1")),
        ("any", Value::Null, SECRET, id("1")),
        ("any", json!("tertulia"), SECRET, id("1")),
        ("one", json!("tertulia"), OTHER_SECRET, Err(TokenError::Signature)),
        ("two", json!("chat"), SECRET, Err(TokenError::Signature)),
        ("two", Value::Null, OTHER_SECRET, Err(TokenError::Signature)),
        ("one", json!("mail"), SECRET, Err(TokenError::Foreign)),
        ("any", json!("chat"), SECRET, Err(TokenError::Foreign)),
    ] {
        let token = hs256(None, json!({"sub": "1", "iss": iss, "aud": aud}), secret);
        assert_eq!(user(&verifier, &token), expected, "{iss} {aud}");
    }
}

#[test]
fn the_user_and_the_name_are_in_the_configured_claims() {
    let (user_claim, name_claim) = ("user.id".to_owned(), Some("https://app.example/name".to_owned()));
    let verifier = verifier([IssuerConfig { user_claim, name_claim, ..with_secret(SECRET) }]).unwrap();
    let token =
        |id: Value| hs256(None, json!({"sub": "x", "user": {"id": id}, "https://app.example/name": "Ana"}), SECRET);
    assert_eq!(verifier.verify(&token(json!("a")), NOW_MS).unwrap().name.as_deref(), Some("Ana"));
    assert_eq!(user(&verifier, &token(json!("ana@example.org"))), id("ana@example.org"));
    assert_eq!(user(&verifier, &token(json!(u64::MAX))), id("18446744073709551615"));
    for wrong in [json!(1.5), json!(1e30), json!(true), json!(["1"]), Value::Null] {
        assert_eq!(user(&verifier, &token(wrong)), Err(TokenError::Claim("user.id".to_owned())));
    }
}

#[test]
fn user_per_team_prefixes_the_user_id_with_the_team_and_the_apps_own_tokens_give_a_locked_name() {
    let issuer = IssuerConfig { team_claim: Some("o.id".to_owned()), user_per_team: true, ..with_secret(SECRET) };
    let verifier =
        verifier([issuer]).unwrap().with_rules(ClaimRules { teams: Teams::FromToken, has_locked_names: true });
    let token = |team: Value| hs256(None, json!({"sub": "ana", "o": {"id": team}, "name": "Support"}), SECRET);
    let identity = verifier.verify(&token(json!(7)), NOW_MS).unwrap();
    assert_eq!((identity.team, identity.name), (TeamClaim::Named("7".into()), Some("Support".into())));
    assert_eq!(user(&verifier, &token(json!("acme"))), id("acme:ana"));
    for wrong in [json!("a:b"), json!(""), json!("a\n"), json!("a".repeat(129)), json!(["a"]), Value::Null] {
        assert_eq!(user(&verifier, &token(wrong)), Err(TokenError::Claim("o.id".to_owned())));
    }
}

#[test]
fn a_key_embedded_in_a_token_header_is_ignored_and_a_critical_extension_is_rejected() {
    let stranger = KeyPair::generate_for(&rcgen::PKCS_ECDSA_P256_SHA256).unwrap();
    let [x, y] = [1..33, 33..65].map(|part| URL_SAFE_NO_PAD.encode(&stranger.public_key_raw()[part]));
    let token = |header: Value, key: &KeyPair| {
        let key = EncodingKey::from_ec_pem(key.serialize_pem().as_bytes()).unwrap();
        signed(&header, json!(claims()), &key, Algorithm::ES256)
    };
    let with_key = json!({"alg": "ES256", "jwk": {"kty": "EC", "crv": "P-256", "x": x, "y": y}, "ver": 2});
    assert_eq!(verify(&token(with_key.clone(), &stranger)), Err(TokenError::Signature));
    assert!(verify(&token(with_key, &ISSUER_KEY)).is_ok());
    assert_eq!(verify(&token(json!({"alg": "ES256", "crit": ["b64"]}), &ISSUER_KEY)), Err(TokenError::Critical));
}

#[test]
fn a_reload_applies_all_valid_issuer_settings_and_none_if_one_is_invalid() {
    let (recorded, folder) = (recorded(), tempfile::tempdir().unwrap());
    let section = |secret, pem: &Value| {
        let (audience, public_key_file) = (Some("my-project".to_owned()), file(&folder, pem.as_str().unwrap()));
        config([with_secret(secret), IssuerConfig { audience, public_key_file, ..IssuerConfig::default() }])
    };
    let pem = |kid: &str| &recorded[kid]["pems"][0];
    let mut loader = Loader::new(&section(SECRET, pem("rsa")), &Supervisor::new()).unwrap();
    let verifier = loader.verifier();
    let accepts = |secret, kid: &str| {
        let tokens = [&hs256(None, json!({"sub": "1"}), secret), recorded[kid]["token"].as_str().unwrap()];
        tokens.map(|token| user(&verifier, token).is_ok())
    };
    assert!(!loader.load(&section(SECRET, pem("rsa"))).unwrap());
    assert!(loader.load(&section(OTHER_SECRET, pem("rsa-short"))).is_err());
    assert_eq!(accepts(SECRET, "rsa"), [true, true]);
    assert!(loader.load(&section(SECRET, pem("rsa-next"))).unwrap(), "only the file has changed");
    assert_eq!((accepts(SECRET, "rsa-next"), accepts(OTHER_SECRET, "rsa")), ([true, true], [false, false]));
}
