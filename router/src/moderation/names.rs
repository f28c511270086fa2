//! Screens what describes a user or a conversation. That is the same for all who see it, so it can be refused, but neither
//! masked, held nor shadowed.

use serde::Serialize;
use tertulia_cluster_client::Routes;
use tertulia_shard_map::{ConversationId, UserId};
use tertulia_wire::{
    Custom, Trace,
    client::{ErrorCode, ErrorReply, Moderation, ModerationKind, PublicField},
    cluster::{Action, Append, Authority, SetProfile},
    sanctions::Writing,
};

use super::{
    HOOK_RULE, HookVerdict, Screen, Screener, Stop, cannot_check,
    screen::{refuse_any, shadowed},
};

/// The changed fields, as the hook gets them.
#[derive(Serialize)]
pub struct Names<'a> {
    user_id: UserId,
    #[serde(skip_serializing_if = "Option::is_none")]
    conversation_id: Option<ConversationId>,
    #[serde(skip_serializing_if = "Option::is_none")]
    name: Option<&'a String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    description: Option<&'a String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    avatar_url: Option<&'a String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    picture_url: Option<&'a String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    custom: Option<&'a Custom>,
    /// Only the lists check these, as they do reactions.
    #[serde(skip)]
    reaction_list: &'a [String],
}

impl<'a> Names<'a> {
    pub fn of_profile(change: &'a SetProfile) -> Self {
        Self {
            user_id: change.user,
            name: change.name.as_ref(),
            avatar_url: change.avatar_url.as_ref(),
            custom: change.fields.get().and_then(|it| it.custom.as_ref()),
            conversation_id: None,
            description: None,
            picture_url: None,
            reaction_list: &[],
        }
    }

    pub fn of_conversation(append: &'a Append) -> Self {
        let (name, settings) = match &append.action {
            Action::Create { name, .. } | Action::Rename { name } => (Some(name), append.first_settings()),
            Action::Update(change) => change.get().map_or((None, None), |it| (it.name.as_ref(), it.settings.as_ref())),
            _ => (None, None),
        };
        Self {
            user_id: append.sender,
            conversation_id: Some(append.conversation),
            name,
            description: settings.and_then(|it| it.description.as_ref()),
            picture_url: settings
                .and_then(|it| it.picture_url.as_ref())
                .filter(|_| append.authority == Authority::Member),
            custom: settings.and_then(|it| it.custom.as_ref()),
            reaction_list: settings.and_then(|it| it.reaction_list.as_deref()).unwrap_or_default(),
            avatar_url: None,
        }
    }

    pub fn is_empty(&self) -> bool {
        self.name.or(self.description).or(self.avatar_url).or(self.picture_url).is_none() && self.custom.is_none()
    }
}

impl Screen<'_> {
    /// Checks a change of the fields that others see, as far as that needs no IO.
    pub fn examine_profile(&self, names: &Names<'_>) -> Option<Stop> {
        let is_changed = |field: &PublicField| match field {
            PublicField::Name => names.name.is_some(),
            PublicField::AvatarUrl => names.avatar_url.is_some(),
            _ => names.custom.is_some(),
        };
        if let Some(field) = self.moderation.locked_fields().find(is_changed) {
            let why = format!("only the app's back end changes a profile's `{}`", field.as_str());
            return Some(Stop::Forbidden(ErrorReply::new(ErrorCode::Forbidden, why)));
        }
        // No conversation has this id, so only the sanctions for all of them count.
        match self.restrictions.writing(ConversationId::from_u128(u128::MAX), self.now_ms) {
            Writing::Barred(sanction) => Some(Stop::Barred(sanction.error())),
            Writing::Shadowed => Some(shadowed()),
            Writing::Free => self.examine_names(names),
        }
    }

    pub(super) fn examine_names(&self, names: &Names<'_>) -> Option<Stop> {
        let picture = self.moderation.pictures().check(names.avatar_url.or(names.picture_url));
        let texts = names.name.into_iter().chain(names.description).chain(names.reaction_list);
        picture.err().map(Stop::Forbidden).or_else(|| refuse_any(&self.moderation.0.rules.get(), texts))
    }
}

impl Screener {
    pub fn lists_word_of(&self, name: &String) -> bool {
        self.has_rules() && refuse_any(&self.0.rules.get(), [name]).is_some()
    }

    pub fn hook_wants_names(&self) -> bool {
        self.0.rules.get().hook.as_ref().is_some_and(|it| it.wants_names)
    }

    /// Asks the hook about a change. `key` identifies the change across retries.
    pub async fn ask_hook_about(
        &self,
        routes: &Routes,
        key: &str,
        names: &Names<'_>,
        trace: Option<Trace>,
    ) -> Option<Stop> {
        let hook = self.0.rules.get().hook.clone()?;
        let kind = if names.conversation_id.is_some() { "conversation.check" } else { "profile.check" };
        let reason = match hook.ask(routes, (kind, key), names, None, trace).await {
            HookVerdict::Allow => return None,
            HookVerdict::Retry => return Some(Stop::Barred(cannot_check())),
            HookVerdict::Mask { .. } => None,
            HookVerdict::Hold { reason } | HookVerdict::Refuse { reason } => reason,
        };
        Some(Stop::Refuse { rule: HOOK_RULE.to_owned(), for_sender: Moderation::new(ModerationKind::Refused, reason) })
    }
}
