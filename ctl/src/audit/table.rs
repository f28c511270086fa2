//! Entries of the audit log as lines for people.

use std::collections::{BTreeSet, HashMap};

use anyhow::Context as _;
use jiff::Timestamp;
use tertulia_shard_map::UserId;
use tertulia_wire::audit::{Entry, Fields};

use super::log::Log;

/// Users appear by the app's ids.
pub async fn rows(log: &Log, lines: &[String]) -> anyhow::Result<Vec<String>> {
    let entries: Result<Vec<Entry>, _> = lines.iter().map(|line| serde_json::from_str(line)).collect();
    let entries = entries.context("an entry cannot be read: run tertuliactl audit verify")?;
    let ids: BTreeSet<&String> =
        entries.iter().flat_map(|it| [&it.fields.user, &it.fields.on_behalf_of]).flatten().collect();
    let mut texts = HashMap::new();
    for id in ids {
        if let Some(user) = id.parse::<UserId>().ok().filter(|user| user.is_mapped()) {
            texts.extend(log.text_of(user).await?.map(|text| (id.clone(), text)));
        }
    }
    Ok(entries.iter().map(|entry| row(entry, &texts)).collect())
}

fn row(Entry { seq, fields, .. }: &Entry, texts: &HashMap<String, String>) -> String {
    let Fields { at_ms, actor, from, on_behalf_of, action, user, conversation, detail, reason, outcome, .. } = fields;
    let at = Timestamp::from_millisecond(*at_ms).unwrap_or_default().strftime("%F %T");
    let mut row = format!("{seq:>6}  {at}  {:<9} {actor}  {action}", outcome.as_str());
    let text = |id: &Option<String>| id.as_ref().map(|id| texts.get(id).unwrap_or(id).clone());
    for (label, value) in [
        ("", detail.clone()),
        ("user=", text(user)),
        ("conversation=", conversation.clone()),
        ("as=", text(on_behalf_of)),
        ("from=", from.clone()),
        ("reason: ", reason.clone()),
    ] {
        row.extend(value.map(|value| format!("  {label}{value}")));
    }
    // Strip control characters, so that a tampered entry cannot send escape sequences to the terminal.
    row.replace(char::is_control, " ")
}
