//! Each app's credentials for push services. The default app's are directly in `[push]`.

use std::{iter, path::PathBuf};

use serde::Deserialize;
use tertulia_wire::cluster::PushProvider;

use super::{AndroidMessages, PushConfig};
use crate::config::{Secret, WebhookSecret};

/// `[push.apps.NAME]`. It inherits `link_scheme` and `android_messages` from `[push]`, and no credentials.
#[derive(Debug, Clone, Default, PartialEq, Eq, Deserialize)]
#[serde(deny_unknown_fields, default)]
pub struct PushAppConfig {
    pub link_scheme: Option<String>,
    pub android_messages: Option<AndroidMessages>,
    pub fcm_service_account_file: Option<PathBuf>,
    pub fcm_project: Option<String>,
    pub apns: Option<ApnsConfig>,
    pub expo: ExpoConfig,
    pub webhook: Option<PushWebhookConfig>,
}

/// `[push.apns]`. Only workers need the keys.
#[derive(Debug, Clone, PartialEq, Eq, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct ApnsConfig {
    pub team_id: String,
    pub topic: String,
    pub key_id: String,
    #[serde(default)]
    pub key: Option<Secret>,
    #[serde(default)]
    pub sandbox_key_id: Option<String>,
    #[serde(default)]
    pub sandbox_key: Option<Secret>,
}

/// `[push.expo]`
#[derive(Debug, Clone, Default, PartialEq, Eq, Deserialize)]
#[serde(deny_unknown_fields, default)]
pub struct ExpoConfig {
    pub enabled: bool,
    pub access_token: Option<Secret>,
}

/// `[push.webhook]`. Only workers need the secret.
#[derive(Debug, Clone, PartialEq, Eq, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct PushWebhookConfig {
    pub url: String,
    #[serde(default)]
    pub secret: Option<WebhookSecret>,
}

impl PushConfig {
    /// Every app with its name. The default app has none.
    pub fn all_apps(&self) -> impl Iterator<Item = (Option<&str>, PushAppConfig)> {
        let default = PushAppConfig {
            fcm_service_account_file: self.fcm_service_account_file.clone(),
            fcm_project: self.fcm_project.clone(),
            apns: self.apns.clone(),
            expo: self.expo.clone(),
            webhook: self.webhook.clone(),
            ..PushAppConfig::default()
        };
        iter::once((None, default)).chain(self.apps.iter().map(|(name, app)| (Some(name.as_str()), app.clone())))
    }

    /// The full name of an app's key, for error messages.
    pub fn key(app: Option<&str>, key: &str) -> String {
        app.map_or_else(|| format!("push.{key}"), |app| format!("push.apps.{app}.{key}"))
    }

    /// An app's providers, or `None` if there is no such app. All apps share the key for Web Push.
    pub fn providers(&self, app: Option<&str>) -> Option<Vec<PushProvider>> {
        let (_, app) = self.all_apps().find(|(name, _)| *name == app)?;
        let providers = [
            app.fcm_service_account_file.is_some().then_some(PushProvider::Fcm),
            app.apns.is_some().then_some(PushProvider::Apns),
            app.expo.enabled.then_some(PushProvider::Expo),
            app.webhook.is_some().then_some(PushProvider::Webhook),
            self.vapid_private_key_file.is_some().then_some(PushProvider::WebPush),
        ];
        Some(providers.into_iter().flatten().collect())
    }

    /// Fails, with a message for the app's developer, if such a device cannot be notified.
    pub fn check_device(&self, provider: PushProvider, app: Option<&str>) -> Result<(), String> {
        let providers = self.providers(app).ok_or("unknown app: the cluster has no [push.apps.NAME] of that name")?;
        if providers.contains(&provider) {
            return Ok(());
        }
        let names: Vec<&str> = providers.into_iter().map(PushProvider::as_str).collect();
        let names = if names.is_empty() { "none".to_owned() } else { names.join(", ") };
        Err(format!("the push provider {} is not configured for this app; configured: {names}", provider.as_str()))
    }
}
