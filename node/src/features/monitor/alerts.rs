//! Calls the webhook and the heartbeat URL. Both are secrets, so no error names them. Each call's outcome is a check.

use std::time::Duration;

use reqwest::{Client, RequestBuilder, Url, header::CONTENT_TYPE, redirect::Policy};
use serde_json::json;
use tertulia_runtime::config::{MonitorConfig, Secret, Unusable};
use tertulia_wire::cluster::{Check, Severity};

use super::message;
use crate::errors;

const RESPONSE_TIMEOUT: Duration = Duration::from_secs(8);

pub struct Alerts {
    pub(super) config: MonitorConfig,
    webhook: Option<AlertUrl>,
    heartbeat: Option<AlertUrl>,
}

struct AlertUrl {
    key: &'static str,
    url: Url,
    http: Client,
}

impl Alerts {
    pub fn new(config: &MonitorConfig) -> Result<Self, Unusable> {
        Ok(Self {
            config: config.clone(),
            webhook: AlertUrl::new("monitor.webhook_url", config.webhook_url.as_ref())?,
            heartbeat: AlertUrl::new("monitor.heartbeat_url", config.heartbeat_url.as_ref())?,
        })
    }

    pub(super) fn ignores(&self, check: &Check) -> bool {
        let line = format!("{}: {}", check.subject, check.text);
        self.config.ignore.iter().any(|text| line.contains(text))
    }

    /// Posts what has changed. After a failure `announced` stays, so the next round tries again.
    pub(super) async fn announce(&self, announced: &mut Vec<Check>, open: &[Check]) -> Option<Check> {
        self.webhook.as_ref()?;
        message::note_pending(announced, open);
        let mut afterwards = announced.clone();
        let text = Some(message::next(&self.config.name, &mut afterwards, open)).filter(|it| !it.is_empty())?;
        let check = self.post(&text).await?;
        if !check.has_failed() {
            *announced = afterwards;
        }
        Some(check)
    }

    /// A failure is only a warning, because a problem would stop the calls that can end it.
    pub(super) async fn beat(&self) -> Option<Check> {
        self.get().await.map(|check| Check { severity: check.severity.max(Severity::Warning), ..check })
    }

    pub(super) async fn test(&self) -> Vec<Check> {
        let text = message::escaped(&format!("{}, test: findings will appear here", self.config.name));
        match tokio::join!(self.post(&text), self.get()) {
            (None, None) => {
                vec![Check::problem("alerts", "go nowhere", "set monitor.webhook_url or monitor.heartbeat_url")]
            }
            (posted, called) => posted.into_iter().chain(called).collect(),
        }
    }

    /// Sends no field but `text`, because Google Chat refuses unknown ones.
    async fn post(&self, text: &str) -> Option<Check> {
        let (to, body) = (self.webhook.as_ref()?, json!({ "text": text.trim_end() }).to_string());
        Some(to.send(to.http.post(to.url.clone()).header(CONTENT_TYPE, "application/json").body(body)).await)
    }

    async fn get(&self) -> Option<Check> {
        let to = self.heartbeat.as_ref()?;
        Some(to.send(to.http.get(to.url.clone())).await)
    }
}

impl AlertUrl {
    fn new(key: &'static str, url: Option<&Secret>) -> Result<Option<Self>, Unusable> {
        let Some(url) = url.map(|it| it.expose().trim()).filter(|it| !it.is_empty()) else { return Ok(None) };
        let url = Url::parse(url)
            .ok()
            .filter(|it| matches!(it.scheme(), "http" | "https") && !url.contains(char::is_whitespace));
        let url = url.ok_or_else(|| Unusable::value(key, "expected an http or https URL, and nothing else"))?;
        // Slack redirects a mistyped URL to a page that answers 200.
        let http = Client::builder().timeout(RESPONSE_TIMEOUT).redirect(Policy::none()).pool_max_idle_per_host(0);
        let http = http.user_agent(concat!("tertulia/", env!("CARGO_PKG_VERSION"))).build();
        Ok(Some(Self { key, url, http: http.map_err(|error| Unusable::value(key, error))? }))
    }

    async fn send(&self, request: RequestBuilder) -> Check {
        let cause = match request.send().await {
            Ok(response) if response.status().is_success() => return Check::ok(self.key, "has accepted a call"),
            Ok(response) => format!("answers {}", response.status()),
            Err(error) => errors::chain(&error.without_url()),
        };
        Check::problem(self.key, cause, "check the URL, and that the nodes reach it")
    }
}
