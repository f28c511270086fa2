//! What a configuration that was written for the previous release needs: its keys that are gone, and its defaults that were unsafe.

use tertulia_wire::{
    WebhookEvent::{DeliveryFailed, MessageCreated, UserFirstSeen},
    cluster::Check,
};

use super::{
    Config, ConfigError, Problem, Unanswered,
    tree::{Node, Value},
};

/// A key that has lost all of its values but one.
struct RemovedKey {
    section: &'static str,
    key: &'static str,
    /// The value that now always applies: `true`, `false` or `[]`.
    remaining: &'static str,
    /// What the other value's users must do.
    step: &'static str,
}

const REMOVED_KEYS: &[RemovedKey] = &[
    RemovedKey {
        section: "conversations",
        key: "forwards_need_source",
        remaining: "true",
        step: "expect `forbidden` for a forward of a file whose message its sender cannot read",
    },
    RemovedKey {
        section: "conversations",
        key: "strict_teams",
        remaining: "true",
        step: "with teams, have your back end give each conversation that it begins a `team`, or `teamless`",
    },
    RemovedKey {
        section: "conversations",
        key: "users_use_pseudonyms",
        remaining: "false",
        step: "have clients name users by their own ids",
    },
    RemovedKey {
        section: "conversations",
        key: "users_require_encryption",
        remaining: "true",
        step: "leave `conversations.encryption` at \"never\" if users must not encrypt",
    },
    RemovedKey { section: "cache", key: "profiles", remaining: "false", step: "expect faster reads of profiles" },
    RemovedKey {
        section: "push",
        key: "picture_hosts",
        remaining: "[]",
        step: "list its hosts in `profiles.picture_hosts`",
    },
    RemovedKey {
        section: "moderation",
        key: "hide_user_streams",
        remaining: "true",
        step: "give `bot` to the accounts whose streams others should see",
    },
];

/// Drops the removed keys from the tree, and refuses the values that are gone.
pub(super) fn drop_removed_keys(tree: &mut Node) -> Result<(), ConfigError> {
    let Value::Table(sections) = &mut tree.value else { return Ok(()) };
    for &RemovedKey { section, key, remaining, step } in REMOVED_KEYS {
        let Some(Node { value: Value::Table(keys), .. }) = sections.get_mut(section) else { continue };
        let Some(Node { origin, value }) = keys.remove(key) else { continue };
        let is_remaining = match value {
            Value::Boolean(value) => value.to_string() == remaining,
            Value::Array(items) => items.is_empty() && remaining == "[]",
            Value::Untyped(text) => text == remaining || text.is_empty() && remaining == "[]",
            _ => false,
        };
        if !is_remaining {
            let reason = format!("this is now always {remaining}; remove the key, and {step}");
            return Err(ConfigError { origin, problem: Problem::Invalid { key: format!("{section}.{key}"), reason } });
        }
    }
    Ok(())
}

impl Config {
    /// The keys that have a former, unsafe default. A copy of the previous release's `cluster.toml` sets them.
    pub fn former_defaults(&self) -> Vec<Check> {
        let (hook, conversations) = (&self.moderation.hook, self.conversations);
        let all = [
            (
                hook.url.is_some() && hook.unanswered == Unanswered::Allow,
                "moderation.hook.unanswered = \"allow\"",
                "messages pass unchecked while the hook fails",
            ),
            (
                !conversations.users_open_direct && conversations.lets_users_create_groups(),
                "conversations.users_create_groups = true",
                "a user can keep reaching a former match in a group",
            ),
            (
                self.profiles.lets_users_replace_names(),
                "\"name\" in profiles.users_edit",
                "users can replace the name that your app gives them, as with \"Support\"",
            ),
            (
                self.webhooks.url.is_some() && self.webhooks.events == [MessageCreated, UserFirstSeen, DeliveryFailed],
                "these webhooks.events",
                "the receiver gets messages and users, but not their deletion",
            ),
        ];
        let warn = |(_, setting, effect)| {
            Check::warning(
                "former default",
                format!("with {setting}, {effect}"),
                "remove the key, unless you want that",
            )
        };
        all.into_iter().filter(|(is_set, ..)| *is_set).map(warn).collect()
    }
}
