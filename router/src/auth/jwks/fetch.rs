//! Fetches an issuer's key set: at the start, when the copy is stale, and when no cached key verifies a token.

use std::{
    sync::Arc,
    time::{Duration, Instant},
};

use anyhow::{Context as _, bail};
use futures_util::FutureExt;
use reqwest::{
    Client, StatusCode, Url,
    header::{self, HeaderMap},
};
use serde::Deserialize;
use serde_json::Value;
use tertulia_runtime::telemetry::{Recurring, Trouble};
use tokio::{
    sync::watch,
    time::{sleep, timeout},
};

use super::Cache;
use crate::{
    auth::{
        http,
        token_key::{Jwk, TokenKey},
    },
    metrics::JWKS_FETCHES,
};

/// The least time between two fetches, however many tokens trigger one.
const PAUSE: Duration = Duration::from_secs(3);
/// The delay after a failed fetch, unless a token triggers one earlier.
const RETRY: Duration = Duration::from_secs(15);
/// How long a key set is cached if the response has no `max-age`.
const FRESH_DEFAULT: Duration = Duration::from_secs(10 * 60);
const FRESH_MIN: Duration = Duration::from_secs(60);
/// Bounds the time for which a key that the issuer has withdrawn is accepted.
const FRESH_MAX: Duration = Duration::from_secs(60 * 60);
/// Bounds the work for a token without `kid`, which is tried against every key.
const KEYS_MAX: usize = 64;

pub(in crate::auth) struct Fetcher {
    /// The issuer's name in the configuration. Logs have this instead of the URL, which may hold a password.
    pub(super) name: String,
    url: Url,
    http: Client,
}

#[derive(Deserialize)]
struct Document {
    /// Read one by one: a key of an unknown kind must not spoil the others (RFC 7517, 5).
    keys: Vec<Value>,
}

impl Fetcher {
    pub fn new(name: &str, url: &str) -> anyhow::Result<Self> {
        let url = Url::parse(url)?;
        Ok(Self { name: name.to_owned(), http: http::client_for(&url)?, url })
    }

    pub(super) async fn run(self, cache: Arc<Cache>, ended: watch::Sender<()>) {
        let (mut trouble, mut logged) = (Recurring::default(), None);
        let count = |outcome| metrics::counter!(JWKS_FETCHES, "issuer" => self.name.clone(), "outcome" => outcome);
        loop {
            // Clear pending refresh requests, because this fetch serves them.
            cache.wanted.notified().now_or_never();
            cache.begin_fetch();
            let next = match self.fetch().await {
                Ok((document, fresh)) => {
                    let (keys, skipped) = usable(document);
                    let kids: Vec<String> = keys.iter().map(|key| key.kid.clone().unwrap_or_default()).collect();
                    cache.replace(keys);
                    if logged.as_ref() != Some(&kids) {
                        self.log(&kids, &skipped);
                    }
                    (trouble, logged) = (Recurring::default(), Some(kids));
                    count("ok").increment(1);
                    fresh
                }
                Err(error) => {
                    let (issuer, error) = (&self.name, format!("{error:#}"));
                    let cached_keys = cache.fail(error.clone());
                    if let Some(Trouble { failures, .. }) = trouble.failed(Instant::now()) {
                        tracing::warn!(issuer, error, failures, cached_keys, "failed to fetch an issuer's keys");
                    }
                    logged = None;
                    count("failed").increment(1);
                    RETRY
                }
            };
            ended.send_replace(());
            sleep(PAUSE).await;
            let _asked_or_stale = timeout(next.saturating_sub(PAUSE), cache.wanted.notified()).await;
        }
    }

    /// The key set, and how long it is fresh.
    async fn fetch(&self) -> anyhow::Result<(Document, Duration)> {
        let request =
            self.http.get(self.url.clone()).header(header::ACCEPT, "application/jwk-set+json, application/json");
        let mut response = request.send().await.map_err(reqwest::Error::without_url)?;
        match response.status() {
            StatusCode::OK => {}
            status if status.is_redirection() => bail!("unexpected HTTP status {status}; redirects are not followed"),
            status => bail!("unexpected HTTP status {status}"),
        }
        let body = http::body(&mut response).await?;
        let json = body.trim_prefix("\u{feff}".as_bytes());
        let document =
            serde_json::from_slice(json).context("the response is not a key set; use the provider's `jwks_uri`")?;
        Ok((document, freshness(response.headers())))
    }

    fn log(&self, kids: &[String], skipped: &[String]) {
        if kids.is_empty() {
            tracing::warn!(issuer = self.name, ?skipped, "an issuer publishes no usable key");
        } else {
            tracing::info!(issuer = self.name, ?kids, ?skipped, "fetched an issuer's keys");
        }
    }
}

/// The keys that can verify tokens, and the reasons why others cannot.
fn usable(document: Document) -> (Vec<TokenKey>, Vec<String>) {
    let (mut keys, mut skipped) = (Vec::new(), Vec::new());
    for entry in document.keys {
        let jwk: Jwk = serde_json::from_value(entry).unwrap_or_default();
        let kid = jwk.kid.as_deref().unwrap_or_default();
        match TokenKey::of_jwk(&jwk) {
            Ok(key) if keys.len() < KEYS_MAX => keys.push(key),
            _ if skipped.len() >= KEYS_MAX => {}
            Ok(_) => skipped.push(format!("{kid:.64}: more than {KEYS_MAX} keys")),
            Err(reason) => skipped.push(format!("{kid:.64}: {reason}")),
        }
    }
    (keys, skipped)
}

/// `max-age` less `Age`, within bounds.
fn freshness(headers: &HeaderMap) -> Duration {
    let seconds = |text: &str| text.trim_matches([' ', '"']).parse().ok().map(Duration::from_secs);
    let lines = headers.get_all(header::CACHE_CONTROL).into_iter().filter_map(|line| line.to_str().ok());
    let directives = lines.flat_map(|line| line.split(',')).map(|directive| directive.trim().to_ascii_lowercase());
    let lifetimes = directives.filter_map(|directive| match directive.as_str() {
        "no-cache" | "no-store" => Some(Duration::ZERO),
        other => seconds(other.strip_prefix("max-age=")?),
    });
    let age = headers.get(header::AGE).and_then(|age| seconds(age.to_str().ok()?)).unwrap_or_default();
    lifetimes.min().map_or(FRESH_DEFAULT, |lifetime| lifetime.saturating_sub(age)).clamp(FRESH_MIN, FRESH_MAX)
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;
    use crate::auth::tests::recorded;

    #[test]
    fn the_jwks_cache_ttl_follows_cache_control_within_bounds() {
        for (cache_control, age, seconds) in [
            ("public, max-age=1800, must-revalidate, no-transform", "0", 1800),
            ("Max-Age=1800", "600", 1200),
            ("max-age=1", "0", 60),
            ("max-age=100", "7200", 60),
            ("max-age=1800, no-store", "0", 60),
            ("max-age=18446744073709551615", "0", 3600),
            ("s-maxage=1800, max-age=soon", "", 600),
        ] {
            let headers = [(header::CACHE_CONTROL, cache_control), (header::AGE, age)];
            let headers = headers.into_iter().map(|(name, value)| (name, value.parse().unwrap())).collect();
            assert_eq!(freshness(&headers).as_secs(), seconds, "{cache_control}");
        }
    }

    #[test]
    fn a_jwks_url_must_use_https_unless_it_is_on_loopback() {
        for url in ["https://id.example/keys", "http://127.0.0.1:1/", "http://[::1]:1/", "http://localhost:1/"] {
            assert!(Fetcher::new("a", url).is_ok(), "{url}");
        }
        for url in ["http://id.example/", "http://localhost.example/", "http://127.0.0.1@id.example/", "file:///k", "k"]
        {
            assert!(Fetcher::new("a", url).is_err(), "{url}");
        }
    }

    #[test]
    fn keys_that_cannot_be_used_are_skipped_and_the_others_stay() {
        let jwk = |kid: &str| recorded()[kid]["jwk"].clone();
        let with = |field: &str, value: Value| {
            let mut jwk = jwk("rsa-next");
            jwk[field] = value;
            jwk
        };
        let mut keys = vec![
            json!({"kty": "oct", "kid": "secret", "k": "A".repeat(64)}),
            json!(7),
            with("use", json!("enc")),
            with("alg", json!("PS256")),
            with("alg", json!("HS256")),
            with("key_ops", json!(["encrypt"])),
            with("n", json!("not base64!")),
        ];
        keys.extend(["rsa-short", "p384", "rsa", "p256", "ed25519"].map(jwk));
        let (keys, skipped) = usable(Document { keys });
        assert_eq!(keys.iter().map(|key| key.kid.as_deref().unwrap()).collect::<Vec<_>>(), ["rsa", "p256", "ed25519"]);
        assert!(
            skipped.contains(&"rsa-short: the RSA key has 1024 bits, expected 2048 to 8192".to_owned()),
            "{skipped:?}"
        );
        assert_eq!(usable(Document { keys: vec![jwk("p256"); 100] }).0.len(), KEYS_MAX);
    }
}
