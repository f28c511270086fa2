//! A conversation's name, settings and pins. An event has all of them, and its line only what an import has to change.

use std::mem;

use anyhow::bail;
use serde_json::{Map, Value};
use tertulia_shard_map::ConversationId;
use tertulia_wire::client::{ConversationSettings, HistoryAccess, SettingsChange};

use super::start::Start;
use crate::lines::Id;

/// The state that importing the lines so far would give the current conversation.
#[derive(Debug, Clone, Default)]
pub struct Written {
    pub conversation: Option<ConversationId>,
    /// Whether any line was written yet. Tracked only for a direct conversation.
    pub has_lines: bool,
    name: Option<String>,
    settings: ConversationSettings,
    pins: Vec<Id>,
}

impl Written {
    pub fn at(start: &Start) -> Self {
        let mut written = Self { conversation: Some(start.id), name: start.name.clone(), ..Self::default() };
        start.settings.apply(&mut written.settings);
        written
    }

    /// The name, if it is a new one.
    pub fn rename(&mut self, name: Option<String>) -> Option<String> {
        name.filter(|name| self.name.replace(name.clone()).as_ref() != Some(name))
    }

    /// The message that was pinned, and the one that was unpinned.
    pub fn pin(&mut self, pins: Vec<Id>) -> [Option<Id>; 2] {
        let before = mem::replace(&mut self.pins, pins);
        let only_in = |these: &[Id], others: &[Id]| these.iter().find(|id| !others.contains(id)).cloned();
        match [only_in(&self.pins, &before), only_in(&before, &self.pins)] {
            // Only the order changed: a message was unpinned and pinned again, which moved it to the end.
            [None, None] if self.pins != before => [self.pins.last().cloned(), self.pins.last().cloned()],
            change => change,
        }
    }

    /// The change of `history`, if any, to write before members join. A rebuilt start omits settings that change later,
    /// so the value may differ.
    pub fn admit_with(&mut self, history: HistoryAccess) -> Option<SettingsChange> {
        let differs = mem::replace(&mut self.settings.history, history) != history;
        differs.then(|| SettingsChange { history: Some(history), ..SettingsChange::default() })
    }

    /// Returns the change of the `changed` settings to export. It omits a retention rule that no longer applies `now`,
    /// because an import would apply it and remove history for good. It also omits an earlier `audience` or `visitors`,
    /// which would let people watch while the import runs.
    pub fn set(
        &mut self,
        after: &ConversationSettings,
        changed: &[String],
        now: &ConversationSettings,
    ) -> anyhow::Result<Option<SettingsChange>> {
        let change = difference(&self.settings, after, |field| match field {
            "retention_days" if after.retention_days != now.retention_days => false,
            "retention_messages" if after.retention_messages != now.retention_messages => false,
            "audience" if after.audience != now.audience => false,
            "visitors" if after.visitors != now.visitors => false,
            _ => changed.iter().any(|it| it == field),
        })?;
        change.apply(&mut self.settings);
        Ok(Some(change).filter(|change| !change.is_empty()))
    }
}

/// A change with those selected fields that differ between the two settings.
pub fn difference(
    before: &ConversationSettings,
    after: &ConversationSettings,
    is_wanted: impl Fn(&str) -> bool,
) -> anyhow::Result<SettingsChange> {
    let (before, mut fields) = (Value::Object(all_fields(before)?), all_fields(after)?);
    // The team is in the conversation's own line.
    fields.retain(|field, value| {
        is_wanted(field) && before[field] != *value && !["team", "teamless"].contains(&field.as_str())
    });
    let mut change: SettingsChange = serde_json::from_value(Value::Object(fields))?;
    // Copy the app's JSON directly, to keep the order of its keys.
    change.custom = change.custom.map(|_| after.custom.clone());
    change.app_data = change.app_data.map(|_| after.app_data.clone());
    Ok(change)
}

fn all_fields(settings: &ConversationSettings) -> anyhow::Result<Map<String, Value>> {
    let Value::Object(fields) = serde_json::to_value(settings.to_change())? else {
        bail!("the settings are not a JSON object")
    };
    Ok(fields)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_export_writes_only_the_current_retention_rule_and_only_once() {
        let keeping = |retention_days| ConversationSettings { retention_days, ..ConversationSettings::default() };
        let (mut written, changed) = (Written::default(), ["retention_days".to_owned()]);
        let lines = [1, 30, 0, 30].map(|days| written.set(&keeping(days), &changed, &keeping(30)).unwrap());
        assert_eq!(lines.map(|change| change?.retention_days), [None, Some(30), None, None]);
    }

    #[test]
    fn a_setting_that_returns_to_its_default_is_written() {
        let before = serde_json::from_str(r#"{"reactions": "listed", "reaction_list": ["+1"]}"#).unwrap();
        let change = difference(&before, &ConversationSettings::default(), |_| true).unwrap();
        assert_eq!(serde_json::to_string(&change).unwrap(), r#"{"reactions":"unset","reaction_list":[]}"#);
    }
}
