//! The configuration of optional features.

use std::{collections::BTreeMap, path::PathBuf};

use serde::Deserialize;

use super::{ApnsConfig, ExpoConfig, PushAppConfig, PushWebhookConfig};
use crate::config::{Domain, Language, MediaRange, PushTemplates, Secret};

/// `[limits]`: rate limits per user or address, across all routers. 0 means unlimited.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Deserialize)]
#[serde(deny_unknown_fields, default)]
pub struct LimitsConfig {
    pub enabled: bool,
    pub window_ms: u64,
    pub sends: u32,
    pub new_user_sends: u32,
    pub changes: u32,
    pub groups: u32,
    pub account: u32,
    pub uploads: u32,
    pub uploads_per_day: u32,
    pub upload_mib_per_day: u32,
    pub people_per_day: u32,
    pub keys: u32,
    pub searches: u32,
    pub signals: u32,
    pub reports: u32,
    pub reads: u32,
    pub requests_per_address: u32,
    pub redis_patience_ms: u64,
}

impl Default for LimitsConfig {
    fn default() -> Self {
        Self {
            enabled: true,
            window_ms: 60_000,
            sends: 30,
            new_user_sends: 10,
            changes: 60,
            groups: 30,
            account: 30,
            uploads: 30,
            uploads_per_day: 500,
            upload_mib_per_day: 2_048,
            people_per_day: 2_000,
            keys: 300,
            searches: 120,
            signals: 1_200,
            reports: 10,
            reads: 6_000,
            requests_per_address: 6_000,
            redis_patience_ms: 50,
        }
    }
}

/// `[attachments]`: files in an S3-compatible bucket.
#[derive(Debug, Clone, PartialEq, Eq, Deserialize)]
#[serde(deny_unknown_fields, default)]
pub struct AttachmentsConfig {
    pub enabled: bool,
    pub endpoint: String,
    pub region: String,
    pub bucket: String,
    pub url_style: BucketUrlStyle,
    pub credentials: BucketCredentials,
    pub access_key_id: String,
    pub secret_access_key: Secret,
    pub session_token: Option<Secret>,
    pub receipt_key: Secret,
    pub max_bytes: u64,
    pub content_types: Vec<MediaRange>,
    pub server_side_encryption: ServerSideEncryption,
    pub cdn_base_url: Option<String>,
    pub sweep_interval_ms: u64,
    pub export_ttl_ms: u64,
}

impl Default for AttachmentsConfig {
    fn default() -> Self {
        Self {
            enabled: false,
            endpoint: String::new(),
            region: "us-east-1".to_owned(),
            bucket: String::new(),
            url_style: BucketUrlStyle::Path,
            credentials: BucketCredentials::Keys,
            access_key_id: String::new(),
            secret_access_key: Secret::new(""),
            session_token: None,
            receipt_key: Secret::new(""),
            max_bytes: 25 * 1024 * 1024,
            content_types: [
                "image/*",
                "video/*",
                "audio/*",
                "application/pdf",
                "application/zip",
                "application/json",
                "text/plain",
                "text/csv",
                "text/tab-separated-values",
                "text/markdown",
                "text/calendar",
                "text/vcard",
                "application/vnd.openxmlformats-officedocument.wordprocessingml.document",
                "application/vnd.openxmlformats-officedocument.spreadsheetml.sheet",
                "application/vnd.openxmlformats-officedocument.presentationml.presentation",
                "application/vnd.oasis.opendocument.text",
                "application/vnd.oasis.opendocument.spreadsheet",
                "application/vnd.oasis.opendocument.presentation",
                "application/vnd.tertulia.encrypted",
            ]
            .map(MediaRange::known)
            .to_vec(),
            server_side_encryption: ServerSideEncryption::None,
            cdn_base_url: None,
            sweep_interval_ms: 3_600_000,
            export_ttl_ms: 604_800_000,
        }
    }
}

/// Where a router gets its credentials for the bucket. The roles are found as AWS's own tools find them.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum BucketCredentials {
    /// From the configuration.
    Keys,
    /// From STS, for the token of a Kubernetes service account.
    WebIdentity,
    /// From the agent of ECS, or of EKS Pod Identity.
    Container,
    /// From the metadata service of the machine.
    Instance,
}

/// Where an object's URL has the bucket's name.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum BucketUrlStyle {
    Path,
    /// In the host's name.
    VirtualHost,
}

/// The value of the header `x-amz-server-side-encryption`.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Deserialize)]
pub enum ServerSideEncryption {
    /// No header: the bucket's default applies.
    #[serde(rename = "none")]
    None,
    #[serde(rename = "AES256")]
    Aes256,
}

/// `[queue]`: the workers' job queues in Redis.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Deserialize)]
#[serde(deny_unknown_fields, default)]
pub struct QueueConfig {
    pub enabled: bool,
    pub attempts_max: u32,
    pub first_retry_ms: u64,
    pub dead_letters_max: u32,
    pub job_timeout_ms: u64,
    pub resweep_ms: u64,
}

impl Default for QueueConfig {
    fn default() -> Self {
        Self {
            enabled: true,
            attempts_max: 10,
            first_retry_ms: 10_000,
            dead_letters_max: 100_000,
            job_timeout_ms: 30_000,
            resweep_ms: 30_000,
        }
    }
}

/// `[push]`: notifications to devices.
#[derive(Debug, Clone, PartialEq, Eq, Deserialize)]
#[serde(deny_unknown_fields, default)]
pub struct PushConfig {
    pub enabled: bool,
    pub push_after_ms: u64,
    pub large_group_interval_ms: u64,
    pub expires_ms: u64,
    pub link_scheme: String,
    pub fcm_service_account_file: Option<PathBuf>,
    pub fcm_project: Option<String>,
    pub fcm_endpoint: String,
    pub android_messages: AndroidMessages,
    pub apns: Option<ApnsConfig>,
    pub apns_endpoint: String,
    pub apns_sandbox_endpoint: String,
    pub expo: ExpoConfig,
    pub expo_endpoint: String,
    pub expo_receipts_after_ms: u64,
    pub webhook: Option<PushWebhookConfig>,
    pub apps: BTreeMap<String, PushAppConfig>,
    pub vapid_private_key_file: Option<PathBuf>,
    pub vapid_contact: Option<String>,
    pub page_url: Option<String>,
    pub default_language: Option<Language>,
    pub templates: PushTemplates,
    pub plain_text: bool,
    pub browser_services: Vec<Domain>,
    pub request_timeout_ms: u64,
}

impl Default for PushConfig {
    fn default() -> Self {
        Self {
            enabled: true,
            push_after_ms: 3_000,
            large_group_interval_ms: 60_000,
            expires_ms: 24 * 60 * 60 * 1_000,
            link_scheme: "tertulia".to_owned(),
            fcm_service_account_file: None,
            fcm_project: None,
            fcm_endpoint: "https://fcm.googleapis.com".to_owned(),
            android_messages: AndroidMessages::Notification,
            apns: None,
            apns_endpoint: "https://api.push.apple.com".to_owned(),
            apns_sandbox_endpoint: "https://api.sandbox.push.apple.com".to_owned(),
            expo: ExpoConfig::default(),
            expo_endpoint: "https://exp.host".to_owned(),
            expo_receipts_after_ms: 900_000,
            webhook: None,
            apps: BTreeMap::new(),
            vapid_private_key_file: None,
            vapid_contact: None,
            page_url: None,
            default_language: None,
            templates: PushTemplates::new(),
            plain_text: true,
            browser_services: [
                "fcm.googleapis.com",
                "jmt17.google.com",
                "push.services.mozilla.com",
                "notify.windows.com",
                "push.apple.com",
            ]
            .map(Domain::known)
            .to_vec(),
            request_timeout_ms: 10_000,
        }
    }
}

/// Who displays a notification on Android.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum AndroidMessages {
    /// The system. FCM delays these if a device gets many, and keeps only the last while it is offline.
    Notification,
    /// The app, from the message's data.
    Data,
}

/// `[cache]`: the nodes' read cache in Redis.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Deserialize)]
#[serde(deny_unknown_fields, default)]
pub struct CacheConfig {
    pub enabled: bool,
    pub pages: bool,
    pub ttl_ms: u64,
    pub bytes_max: usize,
}

impl Default for CacheConfig {
    fn default() -> Self {
        Self { enabled: true, pages: true, ttl_ms: 60_000, bytes_max: 128 * 1024 * 1024 }
    }
}

/// `[reports]`: the moderators' queue.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Deserialize)]
#[serde(deny_unknown_fields, default)]
pub struct ReportsConfig {
    pub evidence_keep_days: u32,
}

impl Default for ReportsConfig {
    fn default() -> Self {
        Self { evidence_keep_days: 90 }
    }
}

/// `[search]`: search on the server.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Deserialize)]
#[serde(deny_unknown_fields, default)]
pub struct SearchConfig {
    pub messages: bool,
    pub people: bool,
    pub keep_days: u64,
    pub tidy_ms: u64,
}

impl Default for SearchConfig {
    fn default() -> Self {
        Self { messages: true, people: false, keep_days: 30, tidy_ms: 60_000 }
    }
}
