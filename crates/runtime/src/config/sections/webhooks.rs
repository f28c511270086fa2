//! `[webhooks]`: requests to the app's back end.

use std::collections::BTreeMap;

use serde::Deserialize;
use tertulia_wire::WebhookEvent;

use crate::config::WebhookSecret;

#[derive(Debug, Clone, PartialEq, Eq, Deserialize)]
#[serde(deny_unknown_fields, default)]
pub struct WebhooksConfig {
    pub url: Option<String>,
    pub secret: Option<WebhookSecret>,
    pub events: Vec<WebhookEvent>,
    pub conversation_types: Vec<String>,
    pub request_timeout_ms: u64,
    pub unread_after_ms: u64,
    pub receivers: BTreeMap<String, ReceiverConfig>,
}

/// `[webhooks.receivers.NAME]`
#[derive(Debug, Clone, PartialEq, Eq, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct ReceiverConfig {
    pub url: String,
    /// `None` only in a process that cannot read the secret's file.
    #[serde(default)]
    pub secret: Option<WebhookSecret>,
    pub events: Vec<WebhookEvent>,
    #[serde(default)]
    pub conversation_types: Vec<String>,
}

/// A receiver, with a name or without.
#[derive(Clone, Copy)]
pub struct WebhookReceiver<'a> {
    pub name: Option<&'a str>,
    pub url: &'a str,
    pub secret: Option<&'a WebhookSecret>,
    pub events: &'a [WebhookEvent],
    /// Empty for all conversations.
    pub conversation_types: &'a [String],
}

impl Default for WebhooksConfig {
    fn default() -> Self {
        Self {
            url: None,
            secret: None,
            events: WebhookEvent::DEFAULT.to_vec(),
            conversation_types: Vec::new(),
            request_timeout_ms: 10_000,
            unread_after_ms: 900_000,
            receivers: BTreeMap::new(),
        }
    }
}

impl WebhooksConfig {
    pub(crate) fn all_receivers(&self) -> impl Iterator<Item = WebhookReceiver<'_>> {
        let unnamed = self.url.as_deref().map(|url| WebhookReceiver {
            name: None,
            url,
            secret: self.secret.as_ref(),
            events: &self.events,
            conversation_types: &self.conversation_types,
        });
        unnamed.into_iter().chain(self.receivers.iter().map(|(name, it)| WebhookReceiver {
            name: Some(name.as_str()),
            url: &it.url,
            secret: it.secret.as_ref(),
            events: &it.events,
            conversation_types: &it.conversation_types,
        }))
    }
}

impl WebhookReceiver<'_> {
    /// The full name of one of its keys, for error messages.
    pub fn key(&self, key: &str) -> String {
        self.name.map_or_else(|| format!("webhooks.{key}"), |name| format!("webhooks.receivers.{name}.{key}"))
    }
}
