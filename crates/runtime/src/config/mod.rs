//! The configuration that all processes of a cluster share. `cluster.toml` is overridden by environment variables
//! (`TERTULIA__SECTION__KEY=value`), and those by flags (`--set section.key=value`).
//!
//! A configuration is accepted whole, or rejected with one line that names the location, the key and the allowed
//! values. Key names include their unit. Relative paths start at the file's folder.

mod check;
mod error;
mod grants;
mod origins;
mod push_templates;
mod read;
mod secret_files;
mod sections;
mod tree;
mod upgrade;
mod values;

use std::{
    collections::BTreeMap,
    fmt, fs,
    path::{Path, PathBuf},
    sync::Arc,
};

use serde::Deserialize;
use tertulia_shard_map::{NodeId, RouterId, StoreId, WorkerId};
use tertulia_wire::WebhookEvent;

use self::{
    read::Reader,
    secret_files::SecretFile,
    tree::{ENV_PREFIX, Node},
};

pub use error::{ConfigError, Problem, Unusable};
pub use grants::{Access, Expiry, InvalidExpiry, InvalidScope, Resource, Scope};
pub use origins::{InvalidOrigin, OriginPattern};
pub use push_templates::{Language, PushTemplates, TemplateSet, fill_template};
pub use secret_files::{read_text, read_text_from};
pub use sections::{
    AndroidMessages, ApiKeyConfig, AttachmentsConfig, AuthConfig, BucketCredentials, BucketUrlStyle, CacheConfig,
    ClusterConfig, IssuerConfig, LimitsConfig, LogConfig, LogFormat, MetricsConfig, MonitorConfig, NodeConfig,
    NodeTuning, PushConfig, QueueConfig, RedisConfig, ReportsConfig, RouterConfig, RouterTuning, SearchConfig,
    ServerSideEncryption, StoreConfig, TlsConfig, TokenKeyConfig, TracesConfig, WebhooksConfig, WorkerConfig,
    WorkerTuning,
};
pub use sections::{ApnsConfig, ExpoConfig, PushAppConfig, PushWebhookConfig};
pub use sections::{ConversationsConfig, DeskConfig, JoinConfig, ProfilesConfig, RoleHolders, Teams};
pub use sections::{HookConfig, ListAction, ListConfig, ModerationConfig, NewUserRule, NewUsersConfig, Unanswered};
pub use sections::{KindRetention, RetentionConfig};
pub use sections::{ReceiverConfig, WebhookReceiver};
pub use tree::ValueOrigin;
pub use values::{
    Address, Domain, InvalidAddress, InvalidDomain, InvalidHash, InvalidMediaRange, InvalidNetwork,
    InvalidWebhookSecret, MediaRange, Network, Secret, Sha256Hash, WebhookSecret,
};

/// The sections that are keyed by the id of a process or store.
const BY_ID: [&str; 4] = ["stores", "nodes", "routers", "workers"];

/// Rejects misspelt variables such as `TERTULIA_NODE_POOL_SIZE` and `TERTULIA_NODE__POOL_SIZE`, which would otherwise
/// be ignored. Variables that match no key are allowed, because Kubernetes sets some, such as `TERTULIA_NODE_PORT` and
/// `TERTULIA_NODES_1_PORT`.
fn refuse_misspelt(tree: &Node, name: &str, folder: &Path) -> Result<(), ConfigError> {
    let Some((section, key)) = name.strip_prefix("TERTULIA_").and_then(|rest| rest.split_once('_')) else {
        return Ok(());
    };
    let may_be_a_service = BY_ID.contains(&section.to_ascii_lowercase().as_str()) && !key.starts_with('_');
    let (right, mut trial) = (format!("{ENV_PREFIX}{section}__{}", key.trim_start_matches('_')), tree.clone());
    if may_be_a_service || trial.overlay_variable(&right, "").is_err() {
        return Ok(());
    }
    // These errors are ignored here, because loading reports them later.
    let _unread = (upgrade::drop_removed_keys(&mut trial), secret_files::fill(&mut trial, folder));
    let is_key = match Config::deserialize(Reader::new(&trial)) {
        Ok(_) => true,
        Err(error) => {
            let is_of_it = error.origin == Some(ValueOrigin::Variable(right.clone()));
            is_of_it && !matches!(error.problem, Problem::UnknownKey { .. })
        }
    };
    if !is_key {
        return Ok(());
    }
    Err(ConfigError { origin: ValueOrigin::Variable(name.to_owned()), problem: Problem::OneUnderscore(right) })
}

/// `cluster.toml`, complete and checked.
#[derive(Debug, Clone, PartialEq, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Config {
    #[serde(default)]
    pub cluster: ClusterConfig,
    #[serde(default)]
    pub tls: TlsConfig,
    #[serde(default)]
    pub auth: AuthConfig,
    #[serde(default)]
    pub desk: DeskConfig,
    #[serde(default)]
    pub join: JoinConfig,
    /// There must be at least one store and one node, unless `join.seeds` is set.
    #[serde(default)]
    pub stores: BTreeMap<StoreId, StoreConfig>,
    #[serde(default)]
    pub nodes: BTreeMap<NodeId, NodeConfig>,
    #[serde(default)]
    pub routers: BTreeMap<RouterId, RouterConfig>,
    #[serde(default)]
    pub workers: BTreeMap<WorkerId, WorkerConfig>,
    pub redis: RedisConfig,
    #[serde(default)]
    pub node: NodeTuning,
    #[serde(default)]
    pub router: RouterTuning,
    #[serde(default)]
    pub worker: WorkerTuning,
    #[serde(default)]
    pub limits: LimitsConfig,
    #[serde(default)]
    pub attachments: AttachmentsConfig,
    #[serde(default)]
    pub queue: QueueConfig,
    #[serde(default)]
    pub push: PushConfig,
    #[serde(default)]
    pub webhooks: WebhooksConfig,
    #[serde(default)]
    pub moderation: ModerationConfig,
    #[serde(default)]
    pub cache: CacheConfig,
    #[serde(default)]
    pub reports: ReportsConfig,
    #[serde(default)]
    pub search: SearchConfig,
    #[serde(default)]
    pub conversations: ConversationsConfig,
    #[serde(default)]
    pub profiles: ProfilesConfig,
    #[serde(default)]
    pub retention: RetentionConfig,
    #[serde(default)]
    pub log: LogConfig,
    #[serde(default)]
    pub metrics: MetricsConfig,
    #[serde(default)]
    pub monitor: MonitorConfig,
    #[serde(default)]
    pub traces: TracesConfig,
    #[serde(skip)]
    source: Option<Source>,
    #[serde(skip)]
    secret_files: Vec<SecretFile>,
}

/// What a configuration was loaded from, so that it can be loaded again.
#[derive(Clone, PartialEq)]
pub(crate) struct Source {
    file: PathBuf,
    variables: Vec<(String, String)>,
    sets: Vec<String>,
}

impl Source {
    pub fn load(&self) -> Result<Config, ConfigError> {
        let text = fs::read_to_string(&self.file).map_err(|error| ConfigError {
            origin: ValueOrigin::File(self.file.as_path().into()),
            problem: Problem::Unreadable(error.to_string()),
        })?;
        let config = Config::read(&text, &self.file, self.variables.clone(), &self.sets)?;
        // Only a regular file is reloaded: a pipe can be read only once.
        Ok(Config { source: self.file.is_file().then(|| self.clone()), ..config })
    }
}

/// Omits variables and flags, which may be secrets.
impl fmt::Debug for Source {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("Source").field(&self.file).finish()
    }
}

impl Config {
    /// Reads the file, then applies `variables` (those that start with `TERTULIA__`) and `sets`.
    pub fn load(
        file: &Path,
        variables: impl IntoIterator<Item = (String, String)>,
        sets: &[String],
    ) -> Result<Self, ConfigError> {
        let variables = variables.into_iter().filter(|(name, _)| name.starts_with("TERTULIA_")).collect();
        Source { file: file.to_owned(), variables, sets: sets.to_vec() }.load()
    }

    /// Like [`Config::load`], but takes the file's text.
    pub fn read(
        text: &str,
        file: &Path,
        variables: impl IntoIterator<Item = (String, String)>,
        sets: &[String],
    ) -> Result<Self, ConfigError> {
        let file: Arc<Path> = file.into();
        let folder = file.parent().unwrap_or(Path::new(""));
        let mut tree = Node::parse(text, &file)?;
        let (mut variables, others): (Vec<_>, Vec<_>) =
            variables.into_iter().partition(|(name, _)| name.starts_with(ENV_PREFIX));
        // Sort, so that the reported error does not depend on the order of the environment.
        variables.sort();
        for (name, _) in &others {
            refuse_misspelt(&tree, name, folder)?;
        }
        for (name, value) in &variables {
            tree.overlay_variable(name, value)?;
        }
        for flag in sets {
            tree.overlay_flag(flag)?;
        }
        upgrade::drop_removed_keys(&mut tree)?;
        let files = secret_files::fill(&mut tree, folder)?;
        let mut config = Self::deserialize(Reader::new(&tree)).map_err(|error| ConfigError {
            origin: error.origin.unwrap_or_else(|| ValueOrigin::File(file.clone())),
            problem: error.problem,
        })?;
        config.secret_files = files;
        config.check(&tree)?;
        config.resolve_paths(folder);
        if config.redis.is_none() {
            (config.queue.enabled, config.cache.enabled, config.node.presence_in_redis) = (false, false, false);
        }
        Ok(config)
    }

    /// Fails if a secret of this section is in a file that cannot be read. Call it before using the section's secrets.
    pub fn require_secrets(&self, section: &str) -> Result<(), Unusable> {
        let mut of_section = self.secret_files.iter().filter(|it| it.key.split('.').next() == Some(section));
        of_section.try_for_each(|SecretFile { key, file, error }| match error {
            Some(error) => Err(Unusable::secret_file(format!("{key}_file"), file, error)),
            None => Ok(()),
        })
    }

    /// The current contents of the configuration file and its secret files, to detect changes without parsing.
    pub(crate) fn file_contents(&self) -> Vec<Option<String>> {
        let own = self.source.iter().map(|source| fs::read_to_string(&source.file).ok());
        own.chain(self.secret_files.iter().map(|it| secret_files::read_text(&it.file).ok())).collect()
    }

    pub(crate) const fn source(&self) -> Option<&Source> {
        self.source.as_ref()
    }

    /// Whether webhooks are sent for this event.
    pub fn has_webhook_for(&self, event: WebhookEvent) -> bool {
        self.webhook_receivers().any(|receiver| receiver.events.contains(&event))
    }

    /// The configured receivers, or none if the queue is turned off.
    pub fn webhook_receivers(&self) -> impl Iterator<Item = WebhookReceiver<'_>> {
        self.webhooks.all_receivers().filter(move |_| self.queue.enabled)
    }

    /// A configured feature that cannot work without Redis.
    pub fn needs_redis_for(&self) -> Option<&'static str> {
        let has_providers = |(app, _)| self.push.providers(app).is_some_and(|it| !it.is_empty());
        let pushes = self.queue.enabled && self.push.enabled && self.push.all_apps().any(has_providers);
        self.webhook_receivers().next().map(|_| "webhooks").or(pushes.then_some("push notifications"))
    }

    fn resolve_paths(&mut self, folder: &Path) {
        let resolve = |path: &mut PathBuf| *path = folder.join(&*path);
        resolve(&mut self.cluster.data_dir);
        resolve(&mut self.cluster.secrets_dir);
        resolve(&mut self.tls.ca_file);
        resolve(&mut self.tls.dir);
        self.auth.resolve_paths(folder);
        self.moderation.resolve_paths(folder);
        let files = [
            &mut self.push.fcm_service_account_file,
            &mut self.push.vapid_private_key_file,
            &mut self.redis.ca_file,
            &mut self.redis.cert_file,
            &mut self.redis.key_file,
            &mut self.router.tls_cert_file,
            &mut self.router.tls_key_file,
        ];
        files.into_iter().flatten().for_each(resolve);
        self.push.apps.values_mut().filter_map(|app| app.fcm_service_account_file.as_mut()).for_each(resolve);
    }
}

#[cfg(test)]
mod tests;
