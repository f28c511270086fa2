//! Gives the feed's records their teams.

use std::collections::BTreeSet;

use tertulia_cluster_client::Key;
use tertulia_shard_map::{ConversationId, Slot, UserId};
use tertulia_wire::cluster::{FeedEntry, FeedNote, call};

use super::record::FeedRecord;
use crate::commands::{Failure, Steps};

enum Subject {
    Conversation(ConversationId),
    User(UserId),
}

fn subject(entry: &FeedEntry) -> Subject {
    match entry {
        FeedEntry::Event(record) => Subject::Conversation(record.conversation),
        FeedEntry::Note { note, .. } => match *note {
            FeedNote::Expired { conversation, .. } | FeedNote::Trimmed { conversation, .. } => {
                Subject::Conversation(conversation)
            }
            FeedNote::Erased { user, .. } | FeedNote::Merged { user, .. } => Subject::User(user),
        },
    }
}

/// The records of one slot's entries.
pub async fn with_teams(steps: &Steps<'_>, slot: Slot, entries: Vec<FeedEntry>) -> Result<Vec<FeedRecord>, Failure> {
    let (mut conversations, mut users) = (BTreeSet::new(), BTreeSet::new());
    for entry in &entries {
        match subject(entry) {
            Subject::Conversation(id) => conversations.insert(id),
            Subject::User(id) => users.insert(id),
        };
    }
    let labels =
        steps.ask(Key::Slot(slot), call::list::Labels { slot, conversations: Vec::from_iter(conversations) }).await?;
    let profiles = steps.profiles(&Vec::from_iter(users)).await?;
    let record = |entry| {
        let team = match subject(&entry) {
            Subject::Conversation(id) => labels.iter().find(|it| it.conversation == id).map(|it| it.team.as_str()),
            Subject::User(id) => profiles.iter().find(|it| it.user == id).and_then(|it| it.team()),
        };
        let mut record = FeedRecord::from(entry);
        record.team = team.filter(|it| !it.is_empty()).map(str::to_owned);
        record
    };
    Ok(entries.into_iter().map(record).collect())
}
