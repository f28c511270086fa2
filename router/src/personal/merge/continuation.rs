//! Opens the conversation that continues a direct one after a merge, if only the app may open it and the users cannot.

use tertulia_cluster_client::Key;
use tertulia_shard_map::{ConversationId, DirectPair, UserId};
use tertulia_wire::{
    client::SettingsChange,
    cluster::{Action, Append, ConversationRead, ConversationRecord, OpenDirect, Reader, Refusal, server_temp_id},
    teams::is_same_team,
};

use super::Merge;
use crate::personal::{
    calls::found,
    erase::{APP, as_app},
};

/// The `closed_reason` of a conversation that is opened only to be deleted.
const BEING_MERGED: &str = "An account is being merged.";

impl Merge<'_> {
    /// Reads a direct conversation. `None` if it was deleted, or exists only to hold a block.
    pub(super) async fn direct(&self, conversation: ConversationId) -> anyhow::Result<Option<ConversationRecord>> {
        found(self.ask(Key::Conversation(conversation), ConversationRead { conversation, reader: Reader::App }).await)
    }

    /// Opens the conversation that continues `old`, unless it exists or was deleted. `custom` is not copied: a user may
    /// have written it, and their erasure would not find the copy.
    pub(super) async fn open_continuation(&self, old: &ConversationRecord, peer: UserId) -> anyhow::Result<()> {
        let (context, was) = (&self.attempt.context, old.settings.value());
        let is_opened_by_app = was.key.is_some() || old.created_by == APP && peer != APP;
        // Only the settings that are set, because any of them makes the conversation the app's.
        let given = SettingsChange {
            belongs_to: was.data_subject().map(|user| if user == self.from { self.into } else { user }),
            title: Some(was.title).filter(|it| !it.is_empty()),
            picture_url: Some(was.picture_url).filter(|it| !it.is_empty()),
            app_data: Some(was.app_data).filter(|it| !it.is_empty()),
            locked: was.locked.then_some(true),
            hidden_until_message: was.hidden_until_message.then_some(true),
            encrypted: was.encrypted.then_some(true),
            encryption: Some(was.encryption).filter(|policy| !policy.is_unset()),
            encryption_on: was.encryption_on.then_some(true),
            teamless: was.teamless.then_some(true),
            keeps_record: was.keeps_record.then_some(true),
            ..SettingsChange::default()
        };
        let has_apps_settings = was.closed || !was.r#type.is_empty() || !given.is_empty();
        let is_the_apps = is_opened_by_app || has_apps_settings || !self.can_open_with(peer).await?;
        if !is_the_apps || was.continued_in.is_some() {
            return Ok(());
        }
        let settings = SettingsChange {
            r#type: Some(was.r#type),
            closed: Some(was.closed),
            closed_reason: Some(was.closed_reason),
            disappear_after_s: Some(was.disappear_after_s),
            disappear_from: Some(was.disappear_from),
            retention_days: Some(was.retention_days),
            retention_messages: Some(was.retention_messages),
            team: Some(was.team).filter(|it| !it.is_empty()),
            ..given
        };
        // Either user may be merged meanwhile, by a job that has already passed this slot.
        let mut users = [self.into, peer];
        while users[0] != users[1] {
            let opening = OpenDirect::new(DirectPair::new(users[0], users[1]), was.key.clone(), settings.clone());
            let mut append = OpenDirect { only_if_new: true, ..opening }.into_append(rand::random());
            append.facts.change(|facts| facts.first_user = Some(users[0]));
            self.append_unless_done(append).await?;
            let before = users;
            for user in &mut users {
                *user = context.calls.profile_fields(*user).await?.merged_into.unwrap_or(*user);
            }
            if users == before {
                break;
            }
        }
        Ok(())
    }

    /// Whether the two could open their conversation themselves.
    async fn can_open_with(&self, peer: UserId) -> anyhow::Result<bool> {
        let (config, calls) = (self.attempt.context.conversations, &self.attempt.context.calls);
        if !config.users_open_direct || !config.teams.are_on() || peer == APP {
            return Ok(config.users_open_direct);
        }
        Ok(is_same_team(&calls.profile_fields(self.into).await?.team, &calls.profile_fields(peer).await?.team))
    }

    /// Continues a deleted conversation that required encryption. Its continuation is opened with that setting and then
    /// deleted, so that it has the setting if it begins. It is closed meanwhile, so the deletion takes no message.
    pub(super) async fn continue_as_deleted(&self, peer: UserId) -> anyhow::Result<()> {
        let settings = SettingsChange {
            encrypted: Some(true),
            closed: Some(true),
            closed_reason: Some(BEING_MERGED.to_owned()),
            hidden_until_message: Some(true),
            ..SettingsChange::default()
        };
        let opening = OpenDirect::new(DirectPair::new(self.into, peer), None, settings);
        let mut append = OpenDirect { only_if_new: true, ..opening }.into_append(rand::random());
        append.facts.change(|facts| facts.first_user = Some(self.into));
        let conversation = append.conversation;
        self.append_unless_done(append).await?;
        // An earlier attempt may have opened it.
        if self.direct(conversation).await?.is_some_and(|it| it.settings.value().closed_reason == BEING_MERGED) {
            let temp_id = server_temp_id(format_args!("merged:{:016x}", rand::random::<u64>()));
            self.append_unless_done(as_app(conversation, APP, temp_id, Action::DeleteConversation)).await?;
        }
        Ok(())
    }

    pub(super) async fn append_unless_done(&self, append: Append) -> anyhow::Result<()> {
        if let Err(error) = self.attempt.context.calls.append(append).await
            && !matches!(error.downcast_ref(), Some(Refusal::NoChange(_)))
        {
            return Err(error);
        }
        Ok(())
    }
}
