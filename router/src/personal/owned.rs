//! Erases the conversations that belong to a user, by the setting `belongs_to`.
//!
//! They are deleted as the back end would delete them. The sweeper then empties their events, and releases their files.
//! A file is not deleted here, because a bot may have sent it to other people too.

use std::{collections::BTreeSet, time::Duration};

use anyhow::ensure;
use tertulia_cluster_client::Key;
use tertulia_shard_map::ConversationId;
use tertulia_wire::{
    cluster::{Action, ConversationLabel, ErasedRows, removed, server_temp_id},
    teams::team_record,
};
use tokio::time::{Instant, sleep};

use super::{
    Attempt, POLL_INTERVAL,
    erase::{APP, as_app},
};

const EMPTYING_TIMEOUT: Duration = Duration::from_secs(60);
const CONVERSATIONS_AT_ONCE: usize = 1000;

impl Attempt {
    /// Deletes those of the conversations that belong to the user.
    pub(super) async fn delete_owned(&self, labels: &[ConversationLabel]) -> anyhow::Result<()> {
        let owned: Vec<_> = labels.iter().filter(|it| self.owns(it)).map(|it| it.conversation).collect();
        // Erase the evidence first: a deletion clears `belongs_to`, so a job that restarts afterwards would not find
        // it.
        self.erase_evidence(&owned).await?;
        for &conversation in &owned {
            // The key is random, because a direct conversation can begin again.
            let temp_id = server_temp_id(format_args!("erased:{:016x}", rand::random::<u64>()));
            self.append(removed::CONVERSATIONS, as_app(conversation, APP, temp_id, Action::DeleteConversation)).await?;
        }
        // Again, for the reports that were filed meanwhile.
        self.erase_evidence(&owned).await
    }

    /// Erases what reports have copied from the deleted conversations of closed teams. That is how a team is erased.
    pub(super) async fn erase_evidence_of_teams(&self, labels: &[ConversationLabel]) -> anyhow::Result<()> {
        let deleted = || labels.iter().filter(|it| it.is_deleted && !it.team.is_empty());
        for team in deleted().map(|it| it.team.as_str()).collect::<BTreeSet<_>>() {
            if self.context.calls.profile(team_record(team)).await?.is_some_and(|it| it.disabled) {
                let conversations: Vec<_> = deleted().filter(|it| it.team == team).map(|it| it.conversation).collect();
                self.erase_evidence(&conversations).await?;
            }
        }
        Ok(())
    }

    /// Waits until the deleted conversations have no content, also those that an earlier attempt has deleted.
    pub(super) async fn await_emptied(&self, labels: &[ConversationLabel]) -> anyhow::Result<()> {
        let deadline = Instant::now() + EMPTYING_TIMEOUT;
        for label in labels {
            if self.owns(label) || label.is_being_emptied {
                while self.context.calls.label(label.conversation).await?.is_some_and(|it| it.is_being_emptied) {
                    ensure!(Instant::now() < deadline, "a deleted conversation is still being emptied");
                    sleep(POLL_INTERVAL).await;
                }
            }
        }
        Ok(())
    }

    fn owns(&self, label: &ConversationLabel) -> bool {
        label.belongs_to == Some(self.user)
    }

    /// A report is in the slot of whoever filed it, which can be any.
    async fn erase_evidence(&self, conversations: &[ConversationId]) -> anyhow::Result<()> {
        let slots: Vec<_> = self.context.calls.map()?.slot_count().slots().collect();
        for some in conversations.chunks(CONVERSATIONS_AT_ONCE) {
            for &slot in &slots {
                self.erase_rows(Key::Slot(slot), ErasedRows::Evidence { slot, conversations: some.to_vec() }).await?;
            }
        }
        Ok(())
    }
}
