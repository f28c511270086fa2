//! The setting `keeps_record`, which forbids editing, deleting and expiring a conversation's messages.

use tertulia_wire::{
    client::{ConversationSettings, SettingsChange},
    cluster::{Action, Append, Refusal},
};

/// Whether the command changes or removes messages, now or later.
pub fn is_altered_by(append: &Append) -> bool {
    match &append.action {
        Action::Edit { .. } | Action::Delete { .. } => true,
        Action::Ban { .. } => append.facts.get().is_some_and(|facts| facts.removes_messages),
        Action::Update(change) => {
            change.get().and_then(|it| it.settings.as_ref()?.disappear_after_s).is_some_and(|after_s| after_s > 0)
        }
        _ => false,
    }
}

/// Turns the timer off with a change that begins to keep the record, because a user may have set it.
pub fn checked(before: &ConversationSettings, mut change: SettingsChange) -> Result<SettingsChange, Refusal> {
    if change.keeps_record.unwrap_or(before.keeps_record) && *change.disappear_after_s.get_or_insert(0) > 0 {
        return Err(Refusal::NotAllowed("a conversation with `keeps_record` cannot have `disappear_after_s`".into()));
    }
    Ok(change)
}
