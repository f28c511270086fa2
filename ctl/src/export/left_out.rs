//! Counts what a cluster stores and its export does not have.

use std::collections::BTreeMap;

use super::of_slot;
use crate::{
    output::grouped,
    verify::store::{Snapshot, number},
};

/// For each kind of omitted data: its description, its table, and the condition on its rows.
const ROWS: [(&str, &str, &str); 12] = [
    ("expired starts of conversations", "conversation", "floor_seq > 0 AND floor_seq + 1 IS DISTINCT FROM deleted_seq"),
    ("groups' lists of bans", "conversation", "ban_count > 0"),
    ("rooms' followers", "member", "left_seq IS NULL AND follows_until_ms IS NOT NULL"),
    ("scheduled messages", "schedule", "state IN ('waiting', 'sending', 'failed')"),
    ("held messages", "report", "kind = 'held' AND (state = 'open' OR is_pending)"),
    ("reports and removals", "report", "kind <> 'held' OR NOT (state = 'open' OR is_pending)"),
    ("entries of the audit log", "audit", "true"),
    ("records of personal exports, erasures and merges", "personal_job", "true"),
    ("devices for notifications", "device", "state = 1"),
    ("devices' keys", "key_device", "state = 1"),
    ("messages between devices", "key_message", "body <> ''"),
    ("entries of key backups", "key_backup", "body <> ''"),
];
const UNCOUNTED: &str = "never exported: the files in the bucket; users' drafts, mutes and other personal settings";

#[derive(Debug, Clone, Default)]
pub struct LeftOut(BTreeMap<&'static str, u64>);

impl LeftOut {
    pub fn add(&mut self, what: &'static str, count: u64) {
        if count > 0 {
            *self.0.entry(what).or_default() += count;
        }
    }

    pub async fn count_rows(&mut self, snapshot: &Snapshot<'_>) -> anyhow::Result<()> {
        let counts =
            ROWS.map(|(_, table, rows)| format!("(SELECT count(*) FROM {table} t WHERE slot = {{slot}} AND ({rows}))"));
        let statement = of_slot(&format!("SELECT {}", counts.join(", ")), snapshot.slot);
        let row = snapshot.client.query_one(&statement, &[]).await?;
        for (column, (what, ..)) in ROWS.into_iter().enumerate() {
            self.add(what, number(&row, column)?);
        }
        Ok(())
    }

    pub fn lines(&self) -> impl Iterator<Item = String> {
        self.0
            .iter()
            .map(|(what, count)| format!("left out: {what}: {}", grouped(*count)))
            .chain([UNCOUNTED.to_owned()])
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_slot_table_is_exported_or_known_to_be_left_out() {
        let exported = ["conversation", "member", "event", "reaction", "block", "profile", "user_text", "expiry"];
        // Bans are counted by `conversation`.
        let not_listed = ["inbox", "notice", "ban"];
        let sql = include_str!("../../../migrations/functions/partitions.sql");
        let list = sql.split_once("SELECT ARRAY[").unwrap().1.split_once(']').unwrap().0;
        for table in list.split(',').map(|name| name.trim().trim_matches('\'')) {
            assert!(
                exported.contains(&table) || not_listed.contains(&table) || ROWS.iter().any(|it| it.1 == table),
                "{table}"
            );
        }
    }
}
