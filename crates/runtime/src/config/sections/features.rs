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
    /// The length of the sliding window.
    pub window_ms: u64,
    /// `dm:send`.
    pub sends: u32,
    /// `dm:send` of a user who is new (`moderation.new_users`).
    pub new_user_sends: u32,
    /// `dm:edit`, `dm:delete`, `dm:react`.
    pub changes: u32,
    /// `conversation:create`, and everything that changes a group.
    pub groups: u32,
    /// `profile:set`, `block`, `unblock`.
    pub account: u32,
    /// Files announced by `POST /v1/attachments`.
    pub uploads: u32,
    /// Files announced in 24 hours.
    pub uploads_per_day: u32,
    /// Requests about encryption keys, except reads of the user's own data and acknowledgements.
    pub keys: u32,
    /// `search:messages`
    pub searches: u32,
    /// `signal:send`, `stream:cancel`, and `stream:append` after offset 0.
    pub signals: u32,
    /// `report:create`
    pub reports: u32,
    /// Pages of history, members, conversations and blocks. Each router counts these separately.
    pub reads: u32,
    /// HTTP requests and session handshakes from one address (for IPv6, one /64).
    pub requests_per_address: u32,
    /// The longest that a command waits for Redis. After a timeout, the router counts locally for a while.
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
    /// If false, uploads are disabled, attachments in messages pass through unchecked, and the keys below may be empty.
    pub enabled: bool,
    /// URL of the S3 API, for routers and for clients.
    pub endpoint: String,
    pub region: String,
    pub bucket: String,
    pub url_style: BucketUrlStyle,
    pub credentials: BucketCredentials,
    pub access_key_id: String,
    pub secret_access_key: Secret,
    /// Goes with temporary keys.
    pub session_token: Option<Secret>,
    /// The key that signs upload receipts. It must be the same on all routers.
    pub receipt_key: Secret,
    /// The maximum file size.
    pub max_bytes: u64,
    /// The allowed media types.
    pub content_types: Vec<MediaRange>,
    /// The encryption that the bucket is asked to apply.
    pub server_side_encryption: ServerSideEncryption,
    /// The URL of a CDN that serves the bucket publicly. Without it, download links expire after a few minutes.
    pub cdn_base_url: Option<String>,
    /// How often incomplete uploads are swept. Each interval varies by up to a half.
    pub sweep_interval_ms: u64,
    /// How long the export of a user's data can be downloaded.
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
    /// If false, no jobs are queued, so no notifications are sent.
    pub enabled: bool,
    /// The number of attempts before a job becomes a dead letter.
    pub attempts_max: u32,
    /// The most dead letters per queue. Above it, the oldest are dropped.
    pub dead_letters_max: u32,
    /// The timeout of one attempt. After twice this time, another worker may claim the job.
    pub job_timeout_ms: u64,
    /// How often a node checks on its jobs, and queues again those that Redis has lost.
    pub resweep_ms: u64,
}

impl Default for QueueConfig {
    fn default() -> Self {
        Self { enabled: true, attempts_max: 10, dead_letters_max: 100_000, job_timeout_ms: 30_000, resweep_ms: 30_000 }
    }
}

/// `[push]`: notifications to devices.
#[derive(Debug, Clone, PartialEq, Eq, Deserialize)]
#[serde(deny_unknown_fields, default)]
pub struct PushConfig {
    /// If false, no notifications are sent. Devices can still be registered.
    pub enabled: bool,
    /// How long a connected client has to acknowledge a message before the user's devices are notified.
    pub push_after_ms: u64,
    /// Messages older than this cause no notification.
    pub expires_ms: u64,
    /// The scheme of the app's links: `tertulia` for `tertulia://chat/{conversation}`.
    pub link_scheme: String,
    /// The service account (JSON) for FCM.
    pub fcm_service_account_file: Option<PathBuf>,
    /// The app's Firebase project. The default is the service account's.
    pub fcm_project: Option<String>,
    /// The URL of FCM.
    pub fcm_endpoint: String,
    pub android_messages: AndroidMessages,
    pub apns: Option<ApnsConfig>,
    pub apns_endpoint: String,
    pub apns_sandbox_endpoint: String,
    pub expo: ExpoConfig,
    pub expo_endpoint: String,
    /// How long after a push Expo is asked for its receipt.
    pub expo_receipts_after_ms: u64,
    pub webhook: Option<PushWebhookConfig>,
    /// More apps, each with its own credentials.
    pub apps: BTreeMap<String, PushAppConfig>,
    /// The private key (PEM, ECDSA P-256) that identifies this cluster to browsers' push services. Without it, browsers
    /// are not notified.
    pub vapid_private_key_file: Option<PathBuf>,
    /// A `mailto:` or `https:` contact for the operators of push services. Set it together with the key.
    pub vapid_contact: Option<String>,
    /// The `https:` URL of a conversation's page, containing `{conversation}`. A browser opens it from an FCM
    /// notification.
    pub page_url: Option<String>,
    /// The hosts from which senders' pictures may be shown. Other hosts are excluded because they would learn the
    /// recipients' addresses.
    pub picture_hosts: Vec<Domain>,
    /// For devices that name no language, or one without templates.
    pub default_language: Option<Language>,
    pub templates: PushTemplates,
    /// Whether a message's markup is removed from its notification.
    pub plain_text: bool,
    /// The hosts of browsers' push services. A subscription with any other host is treated as expired.
    pub browser_services: Vec<Domain>,
    /// The timeout of one request to a push service.
    pub request_timeout_ms: u64,
}

impl Default for PushConfig {
    fn default() -> Self {
        Self {
            enabled: true,
            push_after_ms: 3_000,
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
            picture_hosts: Vec::new(),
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
    /// If false, all reads go to the stores.
    pub enabled: bool,
    /// Whether history pages are cached.
    pub pages: bool,
    /// Whether user profiles are cached.
    pub profiles: bool,
    /// How long an entry stays in Redis after it is written.
    pub ttl_ms: u64,
    /// The most that one node keeps in Redis. At the limit it stops adding entries, to leave memory for the queues.
    pub bytes_max: usize,
}

impl Default for CacheConfig {
    fn default() -> Self {
        Self { enabled: true, pages: true, profiles: false, ttl_ms: 60_000, bytes_max: 128 * 1024 * 1024 }
    }
}

/// `[reports]`: the moderators' queue.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Deserialize)]
#[serde(deny_unknown_fields, default)]
pub struct ReportsConfig {
    /// How long a report's evidence is kept after its resolution.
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
    /// Lets every user find every other by name.
    pub people: bool,
    /// A conversation that is not searched for this long is removed from the index.
    pub keep_days: u64,
    /// How often edited and deleted texts are removed from the index.
    pub tidy_ms: u64,
}

impl Default for SearchConfig {
    fn default() -> Self {
        Self { messages: true, people: false, keep_days: 30, tidy_ms: 60_000 }
    }
}
