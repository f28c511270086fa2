//! `[moderation]`: what routers check before a message is committed. All of it is read again while they run.

use std::{
    collections::BTreeMap,
    path::{Path, PathBuf},
};

use serde::Deserialize;

use crate::config::WebhookSecret;

#[derive(Debug, Clone, Default, PartialEq, Eq, Deserialize)]
#[serde(deny_unknown_fields, default)]
pub struct ModerationConfig {
    pub lists: BTreeMap<String, ListConfig>,
    pub new_users: NewUsersConfig,
    pub hook: HookConfig,
}

impl ModerationConfig {
    pub(in crate::config) fn resolve_paths(&mut self, folder: &Path) {
        let files = self.lists.values_mut().flat_map(|list| [&mut list.words_file, &mut list.patterns_file]);
        files.flatten().for_each(|path| *path = folder.join(&*path));
    }
}

/// `[moderation.lists.NAME]`: words and regular expressions, and what becomes of a message that has one.
#[derive(Debug, Clone, PartialEq, Eq, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct ListConfig {
    pub action: ListAction,
    #[serde(default)]
    pub words: Vec<String>,
    pub words_file: Option<PathBuf>,
    #[serde(default)]
    pub patterns: Vec<String>,
    pub patterns_file: Option<PathBuf>,
    pub reason: Option<String>,
}

/// In order of severity.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum ListAction {
    Mask,
    Hold,
    Refuse,
}

/// `[moderation.new_users]`
#[derive(Debug, Clone, Copy, PartialEq, Eq, Deserialize)]
#[serde(deny_unknown_fields, default)]
pub struct NewUsersConfig {
    pub period_ms: u32,
    pub links: NewUserRule,
    pub attachments: NewUserRule,
    pub groups: bool,
}

impl Default for NewUsersConfig {
    fn default() -> Self {
        Self { period_ms: 0, links: NewUserRule::Allow, attachments: NewUserRule::Allow, groups: true }
    }
}

/// In order of severity.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum NewUserRule {
    Allow,
    Hold,
    Refuse,
}

/// `[moderation.hook]`: the app's back end decides on each message.
#[derive(Debug, Clone, PartialEq, Eq, Deserialize)]
#[serde(deny_unknown_fields, default)]
pub struct HookConfig {
    pub url: Option<String>,
    pub secret: Option<WebhookSecret>,
    pub timeout_ms: u64,
    pub calls_max: usize,
    pub unanswered: Unanswered,
    pub names: bool,
}

impl Default for HookConfig {
    fn default() -> Self {
        Self { url: None, secret: None, timeout_ms: 1_000, calls_max: 256, unanswered: Unanswered::Retry, names: false }
    }
}

/// What becomes of a message for which the hook gives no valid answer in time.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Unanswered {
    Allow,
    Hold,
    /// The sender gets `unavailable`, and clients send the message again.
    Retry,
}
