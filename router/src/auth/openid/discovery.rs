//! Finds a provider's endpoints and keys (OpenID Connect Discovery), when the first person signs in.

use std::{
    sync::Arc,
    time::{Duration, Instant},
};

use anyhow::{Context as _, bail, ensure};
use reqwest::{Client, Url};
use serde::Deserialize;
use tertulia_runtime::tasks::Supervisor;
use tokio::sync::Mutex;

use crate::auth::{
    Verifier, http,
    issuer::Issuer,
    jwks::{Fetcher, Jwks},
};

const FRESH: Duration = Duration::from_secs(60 * 60);
/// The minimum delay after a failed fetch, however many people try to sign in.
const PAUSE: Duration = Duration::from_secs(3);

/// An OpenID Connect provider, as one of its clients sees it.
pub struct Provider {
    issuer: String,
    pub(super) client_id: String,
    document: Url,
    http: Client,
    supervisor: Supervisor,
    /// Held during a fetch, so that there is one at a time.
    known: Mutex<CachedEndpoints>,
}

#[derive(Default)]
struct CachedEndpoints {
    endpoints: Option<Arc<Endpoints>>,
    next_fetch: Option<Instant>,
}

pub(super) struct Endpoints {
    pub authorization: Url,
    pub token: Url,
    pub user_info: Option<Url>,
    /// Whether a client's secret goes into `Authorization`, or else into the form.
    pub takes_basic: bool,
    pub http: Client,
    /// Accepts only tokens of this issuer for this client.
    pub verifier: Verifier,
}

#[derive(Deserialize)]
struct Document {
    issuer: String,
    authorization_endpoint: String,
    token_endpoint: String,
    userinfo_endpoint: Option<String>,
    jwks_uri: String,
    token_endpoint_auth_methods_supported: Option<Vec<String>>,
}

impl Provider {
    pub fn new(issuer: &str, client_id: &str, supervisor: &Supervisor) -> anyhow::Result<Self> {
        let document = Url::parse(&format!("{}/.well-known/openid-configuration", issuer.trim_end_matches('/')))?;
        Ok(Self {
            issuer: issuer.to_owned(),
            client_id: client_id.to_owned(),
            http: http::client_for(&document)?,
            document,
            supervisor: supervisor.clone(),
            known: Mutex::default(),
        })
    }

    /// A failed fetch leaves the known endpoints in use.
    pub(super) async fn endpoints(&self) -> anyhow::Result<Arc<Endpoints>> {
        let mut known = self.known.lock().await;
        if known.next_fetch.is_none_or(|due| due <= Instant::now()) {
            let fetched = self.fetch().await;
            known.next_fetch = Some(Instant::now() + if fetched.is_ok() { FRESH } else { PAUSE });
            match fetched {
                Ok(endpoints) => known.endpoints = Some(Arc::new(endpoints)),
                Err(error) => tracing::warn!(error = format!("{error:#}"), "cannot read the metadata of desk.issuer"),
            }
        }
        known.endpoints.clone().context("failed to read the provider's metadata")
    }

    async fn fetch(&self) -> anyhow::Result<Endpoints> {
        let mut response = self.http.get(self.document.clone()).send().await.map_err(reqwest::Error::without_url)?;
        if !response.status().is_success() {
            bail!("unexpected HTTP status {}", response.status());
        }
        let document: Document = serde_json::from_slice(&http::body(&mut response).await?)?;
        ensure!(
            document.issuer == self.issuer,
            "the provider reports the issuer {:.200}, which does not match desk.issuer",
            document.issuer
        );
        let endpoint = |text: &str| -> anyhow::Result<Url> {
            let url = Url::parse(text)?;
            http::require_secure(&url).with_context(|| format!("invalid endpoint {text:.200}"))?;
            Ok(url)
        };
        let methods = document.token_endpoint_auth_methods_supported;
        Ok(Endpoints {
            authorization: endpoint(&document.authorization_endpoint)?,
            token: endpoint(&document.token_endpoint)?,
            user_info: document.userinfo_endpoint.as_deref().map(endpoint).transpose()?,
            takes_basic: methods.is_none_or(|methods| methods.iter().any(|method| method == "client_secret_basic")),
            http: self.http.clone(),
            verifier: self.verifier(Fetcher::new("desk", &document.jwks_uri)?),
        })
    }

    fn verifier(&self, keys: Fetcher) -> Verifier {
        let verifier = Verifier::default();
        let jwks = Some(Jwks::start(keys, verifier.fetched.clone(), &self.supervisor));
        verifier.issuers.set(vec![Issuer { jwks, ..Issuer::standard(&self.issuer, &self.client_id) }]);
        verifier
    }
}
