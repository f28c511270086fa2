//! Firebase Cloud Messaging, HTTP v1: one request for each device.
//!
//! Access tokens are fetched here instead of by `gcp_auth`. That crate cannot be told that a token was rejected,
//! fetches one per waiting caller, reads responses of any length, and logs those that it rejects.
//!
//! Not here: retries and deactivating tokens, which are up to the caller.

mod account;
mod answer;
mod payload;
mod token;

pub use account::AccountError;

use std::{
    fmt,
    sync::Arc,
    time::{Duration, SystemTime},
};

use reqwest::{Client, Url, header, redirect};
use tertulia_runtime::config::AndroidMessages;

use self::{
    account::ServiceAccount,
    answer::{FcmOutcome, judge},
    payload::App,
    token::{AccessToken, TokenError, Tokens},
};
use super::{
    Notification, Push, PushOutcome, Target,
    exchange::{TransportError, exchange},
    http_url, is_scheme,
};

pub const DEFAULT_ENDPOINT: &str = "https://fcm.googleapis.com";

/// Over HTTP/2 one connection serves all requests, so pings must detect one that died silently.
const HTTP2_PING_INTERVAL: Duration = Duration::from_secs(20);
const HTTP2_PING_TIMEOUT: Duration = Duration::from_secs(5);

/// How to reach FCM, and as whom.
#[derive(Clone)]
pub struct FcmSettings {
    /// The URL without a path: [`DEFAULT_ENDPOINT`], except in tests.
    pub endpoint: String,
    /// The content of the service account's file.
    pub service_account_json: String,
    /// The app's project, if it differs from the account's.
    pub project: Option<String>,
    /// The scheme of the app's deep links, as `tertulia` in `tertulia://chat/…`.
    pub app_scheme: String,
    /// The HTTPS URL that a browser's notification opens, with a `{conversation}` placeholder.
    pub page_url: Option<String>,
    pub android: AndroidMessages,
    /// The timeout of one [`Fcm::send`], including fetching an access token.
    pub timeout: Duration,
}

impl fmt::Debug for FcmSettings {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("FcmSettings")
            .field("endpoint", &self.endpoint)
            .field("app_scheme", &self.app_scheme)
            .field("android", &self.android)
            .field("timeout", &self.timeout)
            .finish_non_exhaustive()
    }
}

/// Unusable settings.
#[derive(Debug, thiserror::Error)]
pub enum FcmError {
    #[error("the endpoint is not an http(s) address")]
    Endpoint,
    #[error("invalid app scheme: expected a letter, then letters, digits, \"+\", \"-\" or \".\"")]
    Scheme,
    #[error(transparent)]
    Account(#[from] AccountError),
    #[error("the HTTP client cannot be built")]
    Http(#[source] reqwest::Error),
}

/// A client of FCM. Cheap to clone; clones share connections and the access token.
#[derive(Clone)]
pub struct Fcm(Arc<Inner>);

struct Inner {
    /// `messages:send` of the account's project.
    url: Url,
    http: Client,
    tokens: Tokens,
    app: App,
    timeout: Duration,
}

impl Fcm {
    /// Creates the client without connecting.
    pub fn new(settings: FcmSettings) -> Result<Self, FcmError> {
        let FcmSettings { endpoint, service_account_json, project, app_scheme, page_url, android, timeout } = settings;
        if !is_scheme(&app_scheme) {
            return Err(FcmError::Scheme);
        }
        let account = ServiceAccount::parse(&service_account_json)?;
        let mut url = http_url(&endpoint).ok_or(FcmError::Endpoint)?;
        let project = project.as_ref().unwrap_or(&account.project);
        url.set_path(&format!("/v1/projects/{project}/messages:send"));
        // Do not follow redirects, which could send the access token or the message to any host.
        let http = Client::builder()
            .redirect(redirect::Policy::none())
            .http2_keep_alive_interval(HTTP2_PING_INTERVAL)
            .http2_keep_alive_timeout(HTTP2_PING_TIMEOUT)
            .user_agent(concat!("tertulia/", env!("CARGO_PKG_VERSION")))
            .build()
            .map_err(FcmError::Http)?;
        let tokens = Tokens::new(account, http.clone());
        let app = App { scheme: app_scheme, page_url, android };
        Ok(Self(Arc::new(Inner { url, http, tokens, app, timeout })))
    }

    /// Sends once. If FCM rejects the access token, it retries once with a new one.
    pub async fn send(&self, target: &Target, notification: &Notification) -> PushOutcome {
        self.push(target, Push::Show(notification)).await
    }

    /// Whether Google accepts the service account.
    pub(super) async fn check(&self) -> Result<(), String> {
        self.0.tokens.get().await.map(drop).map_err(|error| error.to_string())
    }

    pub(super) async fn push(&self, target: &Target, push: Push<'_>) -> PushOutcome {
        match tokio::time::timeout(self.0.timeout, self.0.deliver(target, push)).await {
            Ok(Ok(outcome)) => outcome,
            Ok(Err(failure)) => failure.into(),
            Err(_) => Failure::Message(TransportError::TimedOut).into(),
        }
    }
}

impl fmt::Debug for Fcm {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Fcm")
            .field("url", &self.0.url.as_str())
            .field("account", self.0.tokens.account())
            .finish_non_exhaustive()
    }
}

/// A failure before FCM accepted or rejected the message itself.
#[derive(Debug, thiserror::Error)]
enum Failure {
    #[error("no access token: {0}")]
    Token(TokenError),
    #[error("{0}")]
    Message(TransportError),
    #[error("FCM rejected a new access token")]
    AccessRefused,
}

impl From<Failure> for PushOutcome {
    fn from(failure: Failure) -> Self {
        let after = match &failure {
            Failure::Token(error) => error.retry_after(),
            _ => None,
        };
        Self::Retry { after, why: failure.to_string() }
    }
}

impl Inner {
    async fn deliver(&self, target: &Target, push: Push<'_>) -> Result<PushOutcome, Failure> {
        let body = payload::request(target, push, &self.app, SystemTime::now()).into_bytes();
        let access = self.tokens.get().await.map_err(Failure::Token)?;
        if let FcmOutcome::Final(outcome) = self.post(&access, body.clone()).await? {
            return Ok(outcome);
        }
        self.tokens.forget(&access).await;
        let access = self.tokens.get().await.map_err(Failure::Token)?;
        match self.post(&access, body).await? {
            FcmOutcome::Final(outcome) => Ok(outcome),
            FcmOutcome::StaleAccess => {
                self.tokens.forget(&access).await;
                Err(Failure::AccessRefused)
            }
        }
    }

    async fn post(&self, access: &AccessToken, body: Vec<u8>) -> Result<FcmOutcome, Failure> {
        let request = self
            .http
            .post(self.url.clone())
            .bearer_auth(access.as_str())
            .header(header::CONTENT_TYPE, "application/json")
            .body(body);
        Ok(judge(&exchange(request).await.map_err(Failure::Message)?))
    }
}

#[cfg(test)]
mod tests {
    use std::assert_matches;

    use super::*;

    fn refused(endpoint: &str, app_scheme: &str) -> FcmError {
        let settings = FcmSettings {
            endpoint: endpoint.to_owned(),
            service_account_json: "secret".to_owned(),
            project: None,
            app_scheme: app_scheme.to_owned(),
            page_url: None,
            android: AndroidMessages::Notification,
            timeout: Duration::from_secs(1),
        };
        assert!(!format!("{settings:?}").contains("secret"));
        Fcm::new(settings).unwrap_err()
    }

    #[test]
    fn settings_with_which_nothing_can_be_sent_are_refused() {
        assert_matches!(refused(DEFAULT_ENDPOINT, "app"), FcmError::Account(AccountError::Json { .. }));
        for scheme in ["", "1app", "my app", "app:", "ñ"] {
            assert!(matches!(refused(DEFAULT_ENDPOINT, scheme), FcmError::Scheme), "{scheme}");
        }
        for address in ["", "fcm.googleapis.com", "file:///etc", "http://"] {
            assert!(http_url(address).is_none(), "{address}");
        }
    }
}
