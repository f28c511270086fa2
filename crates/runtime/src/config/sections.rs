//! The sections of the configuration.
//!
//! Keys are described only in the `cluster.toml` at the root of the repository, from which
//! `docs/reference/configuration.md` is generated. A test fails if a field here has no entry there.

mod auth;
mod conversations;
mod desk;
mod features;
mod join;
mod moderation;
mod processes;
mod profiles;
mod push_apps;
mod retention;
mod telemetry;
mod webhooks;

pub use auth::{ApiKeyConfig, AuthConfig, IssuerConfig, TokenKeyConfig};
pub use conversations::{ConversationsConfig, Teams};
pub use desk::{DeskConfig, RoleHolders};
pub use features::{
    AndroidMessages, AttachmentsConfig, BucketCredentials, BucketUrlStyle, CacheConfig, LimitsConfig, PushConfig,
    QueueConfig, ReportsConfig, SearchConfig, ServerSideEncryption,
};
pub use join::JoinConfig;
pub use moderation::{HookConfig, ListAction, ListConfig, ModerationConfig, NewUserRule, NewUsersConfig, Unanswered};
pub use processes::{
    ClusterConfig, NodeConfig, NodeTuning, RedisConfig, RouterConfig, RouterTuning, StoreConfig, TlsConfig,
    WorkerConfig, WorkerTuning,
};
pub use profiles::ProfilesConfig;
pub use push_apps::{ApnsConfig, ExpoConfig, PushAppConfig, PushWebhookConfig};
pub use retention::{KindRetention, RetentionConfig};
pub use telemetry::{LogConfig, LogFormat, MetricsConfig, MonitorConfig, TracesConfig};
pub use webhooks::{ReceiverConfig, WebhookReceiver, WebhooksConfig};
