//! Erases what a user has put into the settings of conversations.
//!
//! Every update carries all settings, so a value is also in each later update until somebody changes it. Those are rewritten. They keep
//! their sender and their `changed`, by which a repeated erasure finds them again.

use tertulia_cluster_client::Key;
use tertulia_shard_map::{ConversationId, EventId, Seq};
use tertulia_wire::{
    EventKind, EventRecord, Open,
    client::ConversationChange,
    cluster::{Action, ErasedRows, WrittenSetting, removed, server_temp_id},
    decode_group,
};

use super::{
    Attempt,
    erase::{APP, as_app},
};

/// A setting, and the user's update that changed it.
#[derive(Clone, Copy)]
pub(super) struct OwnSetting {
    conversation: ConversationId,
    update: EventId,
    seq: Seq,
    setting: WrittenSetting,
}

impl OwnSetting {
    pub fn set_by(event: &EventRecord) -> Vec<Self> {
        let changed = WrittenSetting::ERASED.iter().copied().filter(|setting| changes(event, *setting));
        changed
            .map(|setting| Self { conversation: event.conversation, update: event.id, seq: event.seq, setting })
            .collect()
    }
}

fn changes(event: &EventRecord, setting: WrittenSetting) -> bool {
    matches!(event.kind, EventKind::Created | EventKind::Updated)
        && decode_group(&event.body).is_ok_and(|body| setting.is_among(&body.changed))
}

impl Attempt {
    pub(super) async fn erase_settings(&self, all: Vec<OwnSetting>) -> anyhow::Result<()> {
        for own in all {
            let before = Seq::new(own.seq.get() - 1);
            let Some(end) = self.erase_copies(own, before).await? else { continue };
            let temp_id = server_temp_id(format_args!("erased:{}:{}", own.update, own.setting.name()));
            let action = Action::Update(Open::new(ConversationChange::from(own.setting.clearing())));
            self.append(removed::SETTINGS, as_app(own.conversation, APP, temp_id, action)).await?;
            // Also rewrite the updates that were appended meanwhile.
            self.erase_copies(own, end).await?;
        }
        Ok(())
    }

    /// Erases a direct conversation's `app_data`. It describes both users, so erasing either of them removes it.
    pub(super) async fn erase_app_data(&self, conversation: ConversationId) -> anyhow::Result<()> {
        let setting = WrittenSetting::AppData;
        let temp_id = server_temp_id(format_args!("erased:{}:{}", self.started_at_ms, setting.name()));
        let action = Action::Update(Open::new(ConversationChange::from(setting.clearing())));
        self.append(removed::SETTINGS, as_app(conversation, APP, temp_id, action)).await?;
        let has_data = |event: &EventRecord| {
            decode_group(&event.body).is_ok_and(|body| body.settings.get().is_some_and(|it| !it.app_data.is_empty()))
        };
        let mut next = Some(Seq::ZERO);
        while let Some(after) = next {
            let (events, up_to, has_more) = self.context.calls.updates(conversation, after).await?;
            for seq in events.into_iter().filter(has_data).map(|event| event.seq).collect::<Vec<_>>() {
                self.erase_rows(Key::Conversation(conversation), ErasedRows::Setting { conversation, seq, setting })
                    .await?;
            }
            next = has_more.then_some(up_to);
        }
        Ok(())
    }

    /// Rewrites the updates up to the next change of the setting. If there is none, it returns the end of the log.
    async fn erase_copies(&self, own: OwnSetting, mut after: Seq) -> anyhow::Result<Option<Seq>> {
        let OwnSetting { conversation, setting, .. } = own;
        loop {
            let (events, up_to, has_more) = self.context.calls.updates(conversation, after).await?;
            // Finish only after an empty read. During a rewrite, a newer update may have changed the value.
            if events.is_empty() && !has_more {
                return Ok(Some(up_to));
            }
            for event in events {
                if event.seq > own.seq && changes(&event, setting) {
                    return Ok(None);
                }
                let rows = ErasedRows::Setting { conversation, seq: event.seq, setting };
                self.erase_rows(Key::Conversation(conversation), rows).await?;
            }
            after = up_to;
        }
    }
}
