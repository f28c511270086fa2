//! What is checked before a user's write is committed: sanctions, lists of words, rules for new users, and the app's hook (ADR 32).
//!
//! - [`Restrictions`]: the sanctions and account age in a user's profile
//! - `screen`: the decision on one write, as far as it needs no IO
//! - `names`, `pictures`: what describes a user or a conversation
//! - `lists`, `text`: finding and masking words and patterns
//! - `hook`: asking the app's back end
//! - `load`, `list_file`: the rules from `[moderation]`, again at each change
//!
//! Invariants: without rules and sanctions a write costs three comparisons here. The app's back end is bound only by the sanctions of
//! the user for whom it acts. What users wrote is never logged.
//!
//! Not here: carrying a decision out (`commands::screened`).

mod hook;
mod list_file;
mod lists;
mod load;
mod names;
mod pictures;
mod restrictions;
mod screen;
mod text;

use std::{
    fmt,
    sync::{
        Arc,
        atomic::{AtomicBool, Ordering},
    },
};

use tertulia_queue::BestEffort;
use tertulia_runtime::{
    config::{ConversationsConfig, ProfilesConfig},
    reload::Live,
};
use tertulia_wire::{
    WebhookJob,
    client::{ErrorCode, ErrorReply, PublicField},
    cluster::ProfileRecord,
};

use self::load::Rules;
pub use self::{
    hook::{HookInput, HookVerdict},
    load::start,
    names::Names,
    pictures::Pictures,
    restrictions::Restrictions,
    screen::{Masked, Objection, Screen, Stop},
};
use crate::attachments::GoneFiles;

/// The rule's name if the hook has decided.
pub const HOOK_RULE: &str = "hook";

pub fn cannot_check() -> ErrorReply {
    ErrorReply::new(ErrorCode::Unavailable, "moderation is temporarily unavailable; try again")
}

/// The rules of one router. Cheap to clone; the default has none.
#[derive(Clone, Default)]
pub struct Screener(Arc<Inner>);

#[derive(Default)]
struct Inner {
    /// Lets a write skip the lock of `rules` when there are none.
    has_rules: AtomicBool,
    rules: Live<Rules>,
    conversations: ConversationsConfig,
    profiles: ProfilesConfig,
    pictures: Pictures,
    webhooks: BestEffort,
    gone_files: Option<GoneFiles>,
}

impl Screener {
    /// The rules as they apply to one user.
    pub fn screen<'a>(&'a self, restrictions: &'a Restrictions, now_ms: i64) -> Screen<'a> {
        Screen { moderation: self, restrictions, now_ms }
    }

    /// What remains for the app's back end, to which no rule applies.
    #[must_use]
    pub fn without_rules(&self) -> Self {
        Self(Arc::new(Inner { gone_files: self.0.gone_files.clone(), ..Inner::default() }))
    }

    /// `None` without a bucket.
    pub fn gone_files(&self) -> Option<&GoneFiles> {
        self.0.gone_files.as_ref()
    }

    /// Queues a webhook, if its event is enabled. Never waits.
    pub fn announce(&self, job: WebhookJob) {
        if !self.0.webhooks.send(job) {
            metrics::counter!(crate::metrics::MODERATION_WEBHOOKS_DROPPED).increment(1);
        }
    }

    pub fn conversations(&self) -> ConversationsConfig {
        self.0.conversations
    }

    pub fn pictures(&self) -> &Pictures {
        &self.0.pictures
    }

    /// The fields of their profile that users cannot change.
    fn locked_fields(&self) -> impl Iterator<Item = PublicField> {
        PublicField::ALL.iter().copied().filter(|it| self.0.profiles.is_locked(*it))
    }

    /// Whether the name in this profile is the app's to change.
    pub fn keeps_name_of(&self, profile: &ProfileRecord) -> bool {
        !self.0.profiles.lets_users_replace_names() && profile.has_name_from_app()
    }

    /// The fields that a client should not offer to change. `None` is the profile of a visitor.
    pub fn fixed_fields(&self, profile: Option<&ProfileRecord>) -> Vec<String> {
        let is_fixed = |field: &&PublicField| {
            self.0.profiles.is_locked(**field)
                || **field == PublicField::Name && profile.is_some_and(|it| self.keeps_name_of(it))
                || **field == PublicField::AvatarUrl && self.0.profiles.picture_hosts().is_empty()
        };
        PublicField::ALL.iter().filter(is_fixed).map(|it| it.as_str().to_owned()).collect()
    }

    fn has_rules(&self) -> bool {
        self.0.has_rules.load(Ordering::Relaxed)
    }

    fn set(&self, rules: Rules) {
        let has_rules = !rules.is_empty();
        self.0.rules.set(rules);
        self.0.has_rules.store(has_rules, Ordering::Relaxed);
    }
}

/// Compares by identity. Needed because `Work` contains a screener, and tests compare `Work`.
impl PartialEq for Screener {
    fn eq(&self, other: &Self) -> bool {
        Arc::ptr_eq(&self.0, &other.0)
    }
}

impl fmt::Debug for Screener {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Screener")
    }
}
