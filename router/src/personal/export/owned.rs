//! Exports a conversation that belongs to the user. It is read with the user's rights, so an export reveals nothing.

use std::collections::{BTreeSet, HashSet};

use tertulia_cluster_client::Key;
use tertulia_shard_map::{ConversationId, Seq, UserId};
use tertulia_wire::{
    EventKind,
    client::Event,
    cluster::{HistoryEvents, HistoryRange, HistoryRead, Reader},
};

use super::{Export, PAGE};
use crate::{attachments::proven_uploader, personal::calls::found};

impl Export<'_> {
    /// Writes the messages that any of the accounts can read, or could when it left. Returns the keys of their files
    /// that other users have uploaded.
    pub(super) async fn whole(
        &mut self,
        conversation: ConversationId,
        accounts: &[UserId],
    ) -> anyhow::Result<BTreeSet<String>> {
        let (mut written, mut files) = (HashSet::new(), BTreeSet::new());
        for &account in accounts {
            let (left_at_ms, mut next) = (self.left_at_ms(conversation, account).await?, Some(Seq::ZERO));
            while let Some(after) = next
                && let Some(page) =
                    self.page(conversation, Reader::Mailbox(account), HistoryRange::After(after), PAGE).await?
            {
                next = page.events.last().filter(|_| page.has_more).map(|last| last.seq);
                for mut record in page.events {
                    record.reveal(Reader::Member(account));
                    if record.kind != EventKind::Message || record.body.is_empty() {
                        continue;
                    }
                    // Reactions and replies are counted up to now, also for a reader who has left.
                    let message = Event { reactions: Vec::new(), replies: None, ..Event::of_record(&record).0 };
                    let is_rewritten = message.edited_at_ms.zip(left_at_ms).is_some_and(|(edited, left)| edited > left);
                    if is_rewritten || !written.insert(message.seq) {
                        continue;
                    }
                    for file in &message.attachments {
                        if proven_uploader(message.sender_id, file).is_some_and(|user| !accounts.contains(&user)) {
                            files.insert(file.key.clone());
                        }
                    }
                    self.line("message", || &message).await?;
                }
            }
        }
        Ok(files)
    }

    /// `None` unless the user is a former member.
    async fn left_at_ms(&self, conversation: ConversationId, user: UserId) -> anyhow::Result<Option<i64>> {
        if self.page(conversation, Reader::Member(user), HistoryRange::Latest, 1).await?.is_some() {
            return Ok(None);
        }
        let last = self.page(conversation, Reader::Mailbox(user), HistoryRange::Latest, 1).await?;
        Ok(last.and_then(|page| page.events.last().map(|event| event.created_at_ms)))
    }

    /// `None` if the reader may read nothing.
    async fn page(
        &self,
        conversation: ConversationId,
        reader: Reader,
        range: HistoryRange,
        limit: u32,
    ) -> anyhow::Result<Option<HistoryEvents>> {
        let read = HistoryRead { conversation, reader, range, limit };
        found(self.attempt.context.calls.ask(Key::Conversation(conversation), read).await)
    }
}
