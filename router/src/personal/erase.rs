//! The steps of an erasure.
//!
//! Whatever other users or an owner's memory have a copy of is changed by ordinary commands, in the app's name. So
//! devices, caches and inboxes follow, and the log keeps its invariants. Only the rest is erased in the stores directly.

use std::{collections::HashSet, time::Duration};

use anyhow::{Context as _, ensure};
use futures_util::future::try_join_all;
use tertulia_cluster_client::Key;
use tertulia_shard_map::{ConversationId, Level, Seq, UserId};
use tertulia_wire::{
    Custom, EventKind, EventRecord, MessageBody, Open, ReactionBody, ReactionChange,
    audit::{Act, Actor, Outcome},
    client::{KeptChange, Notify},
    cluster::{
        Action, Append, AppendFacts, Authority, Block, BlockChange, ErasedRows, FollowAction, HistoryRange,
        HistoryRead, Involvement, Keep, LEVEL, ListedErasure, PersonalJobKind, Reader, Refusal, Withdrawal, call,
        erasure_temp_id, removed, server_temp_id,
    },
    decode_message, decode_reaction,
};
use tokio::time::{Instant, sleep};

use super::{
    Attempt, POLL_INTERVAL,
    answers::{AnswerMessage, Questions},
    redis,
    settings::OwnSetting,
};
use crate::attachments::Folder;

pub(super) const APP: UserId = UserId::from_u128(0);
const FORMER_IDS_TIMEOUT: Duration = Duration::from_secs(60);

impl Attempt {
    pub(super) async fn erase(&self) -> anyhow::Result<()> {
        let (context, user) = (&self.context, self.user);
        let map = context.calls.map()?;
        // First remove what could still act for the user: sessions, scheduled messages, devices and a running export.
        self.erase_profile().await?;
        self.erase_rows(Key::User(user), ErasedRows::Own).await?;
        // A bucket that is down delays the end of the erasure, but none of the steps before.
        let listed = self.list().await;
        let former_ids = self.start_former().await?;
        sleep(context.commands_linger).await;

        let (slots, mut conversations) = (map.slot_count().slots().collect::<Vec<_>>(), HashSet::new());
        let (mut settings, mut labels, mut answers) = (Vec::new(), Vec::new(), Vec::new());
        for (done, &slot) in slots.iter().enumerate() {
            let involvements = context.calls.involvements(slot, user).await?;
            labels.extend(context.calls.labels(slot, &involvements).await?);
            for involvement in involvements {
                conversations.insert(involvement.conversation);
                settings.extend(self.erase_from(involvement, &mut answers).await?);
            }
            self.searched(done + 1, slots.len());
        }
        // An error of this step is returned later, so that the other steps still run.
        let settings = self.erase_settings(settings).await;
        self.erase_answers(&answers).await?;
        self.delete_owned(&labels).await?;
        self.erase_evidence_of_teams(&labels).await?;
        // This must follow the deletion of messages, because until then they can be copied into a report.
        for slot in slots {
            self.erase_rows(Key::Slot(slot), ErasedRows::OfOthers(slot)).await?;
        }
        self.erase_kept().await?;
        // Erase again, to remove what commands that were still in flight have written.
        self.erase_profile().await?;
        self.erase_rows(Key::User(user), ErasedRows::Own).await?;

        if let Some(bucket) = &context.bucket {
            for (folder, place) in [
                (Folder::Uploads, removed::FILES),
                (Folder::Files, removed::FILES),
                (Folder::Exports, removed::EXPORT_PARTS),
            ] {
                self.count(place, bucket.empty(folder, user).await.context("failed to delete files")?);
            }
            // The export of an account has the data of those that were merged into it.
            let mut account = user;
            while let Some(merge_target) = context.calls.profile_fields(account).await?.merged_into {
                self.count(
                    removed::EXPORT_PARTS,
                    bucket.empty(Folder::Exports, merge_target).await.context("failed to delete files")?,
                );
                account = merge_target;
            }
        }
        if context.redis.is_configured() {
            let dead_letters = redis::drop_dead_letters(&context.redis, &context.queues, user).await;
            self.count(removed::DEAD_LETTERS, dead_letters.context("failed to delete dead letters")?);
            let keys = redis::erase_keys(&context.redis, user, &conversations).await;
            self.count(removed::REDIS_KEYS, keys.context("failed to delete Redis keys")?);
        }
        listed.context("failed to update the list of erasures")?;
        settings.context("failed to erase settings of conversations")?;
        self.await_emptied(&labels).await?;
        self.await_former(former_ids).await?;
        ensure!(context.calls.map()?.revs_from() == map.revs_from(), "a store lost data while the job was running");
        self.record().await
    }

    async fn list(&self) -> anyhow::Result<()> {
        if let Some(bucket) = &self.context.bucket {
            bucket.list_erasure(ListedErasure { user: self.user, started_at_ms: self.started_at_ms }).await?;
            self.progress.send_modify(|it| it.survives_restore = true);
        }
        Ok(())
    }

    /// Puts the report into the audit log.
    async fn record(&self) -> anyhow::Result<()> {
        let counts: Vec<String> =
            self.progress.borrow().removed.iter().map(|(place, count)| format!("{place}={count}")).collect();
        let act = Act {
            user: Some(self.user),
            detail: Some(counts.join(" ")),
            ..Act::new(Actor::Cluster, "erasure", Outcome::Ok)
        };
        self.context.auditor.record(act).await.ok().context("failed to write the result to the audit log")
    }

    fn count(&self, place: &str, removed: u64) {
        if removed > 0 {
            self.progress.send_modify(|it| *it.removed.entry(place.to_owned()).or_default() += removed);
        }
    }

    async fn erase_profile(&self) -> anyhow::Result<()> {
        let user = self.user;
        self.context.calls.ask(Key::User(user), call::personal::EraseProfile { user }).await?;
        self.progress.send_modify(|it| it.removed.extend([(removed::PROFILE.to_owned(), 1)]));
        Ok(())
    }

    pub(super) async fn erase_rows(&self, key: Key, rows: ErasedRows) -> anyhow::Result<()> {
        let tables = self.context.calls.ask(key, call::personal::EraseRows { user: self.user, rows }).await?;
        tables.into_iter().for_each(|(table, rows)| self.count(&table, rows));
        Ok(())
    }

    /// Erases the user from one conversation. Returns the settings that the user set there, and adds to `answers`.
    /// Both are erased later.
    async fn erase_from(
        &self,
        involvement: Involvement,
        answers: &mut Vec<AnswerMessage>,
    ) -> anyhow::Result<Vec<OwnSetting>> {
        let (Involvement { conversation, has_events, joined_seq, blocks, banned_at_ms: _ }, user) =
            (involvement, self.user);
        let key = Key::Conversation(conversation);
        let (mut next, mut stretches, mut settings) = (has_events.then_some(Seq::ZERO), Vec::new(), Vec::new());
        let mut questions = Questions::default();
        while let Some(after) = next {
            let (events, up_to, has_more) = self.context.calls.log_page(conversation, user, after).await?;
            settings.extend(events.iter().flat_map(OwnSetting::set_by));
            questions.note(&events);
            let mut appends = Vec::new();
            for (place, append) in events.iter().filter_map(undo_command) {
                appends.push(self.append(place, append));
            }
            let is_own = |seq| events.iter().any(|it| it.seq == seq);
            for edit in events.iter().filter(|it| it.target.is_some_and(|target| !is_own(target.seq))) {
                self.undo_edit(edit).await?;
            }
            // Removing a reaction appends another event of the user, so read one more page.
            next = (has_more || !appends.is_empty()).then_some(up_to);
            try_join_all(appends).await?;
            stretches.extend((!events.is_empty()).then_some(ErasedRows::Derived { conversation, after, up_to }));
        }
        answers.extend(self.find_answers(conversation, &questions).await?);
        // This must follow the removals: emptying a reaction also empties the user's later ones, without notifying
        // devices.
        for rows in stretches {
            self.erase_rows(key, rows).await?;
        }
        if let Some(joined_seq) = joined_seq.filter(|_| !conversation.is_direct()) {
            self.context.calls.change_following(conversation, FollowAction::Stop, user).await?;
            let (temp_id, action) =
                (server_temp_id(format_args!("erased:{user}:{joined_seq}")), Action::Remove { users: vec![user] });
            self.append(removed::MEMBERSHIPS, as_app(conversation, APP, temp_id, action)).await?;
        }
        if joined_seq.is_some() && conversation.is_direct() {
            self.erase_app_data(conversation).await?;
        }
        if let Some(peer) = blocks {
            let unblock = Block { conversation, user, peer, origin: None, change: BlockChange::Unblock };
            self.context.calls.ask(key, unblock).await?;
            self.count(removed::BLOCKS, 1);
        }
        Ok(settings)
    }

    /// An edit replaces the whole content. So another sender's message that still has the user's edit is nothing but the user's
    /// words, and is deleted. An edit that a later one has replaced is emptied with the derived rows.
    async fn undo_edit(&self, edit: &EventRecord) -> anyhow::Result<()> {
        let is_edit = edit.kind.behind_shadow().unwrap_or(edit.kind) == EventKind::Edit;
        let Some(target) = edit.target.filter(|_| is_edit && !edit.body.is_empty()) else {
            return Ok(());
        };
        // A decision or a retry only copies the answer, and adds nothing but the user's id.
        if decode_message(&edit.body).is_ok_and(|body| body.answer.is_some()) {
            return Ok(());
        }
        let (conversation, range) = (edit.conversation, HistoryRange::After(Seq::new(target.seq.get() - 1)));
        let read = HistoryRead { conversation, reader: Reader::App, range, limit: 1 };
        let page = self.context.calls.ask(Key::Conversation(conversation), read).await?;
        let Some(message) = page.events.into_iter().find(|message| message.id == target.id) else { return Ok(()) };
        if has_same_words(&message, edit) {
            let temp_id = erasure_temp_id(edit.id);
            self.append(removed::MESSAGES, as_app(conversation, APP, temp_id, Action::Delete { message: target.id }))
                .await?;
        } else if decode_message(&message.body).is_ok_and(|body| body.app_data.is_some()) {
            self.erase_repetitions(edit).await?;
        }
        Ok(())
    }

    /// The app's changes of `app_data` copy the message's content. Empties those that copied this replaced edit.
    async fn erase_repetitions(&self, edit: &EventRecord) -> anyhow::Result<()> {
        let (calls, conversation, mut next) = (&self.context.calls, edit.conversation, Some(edit.seq));
        while let Some(after) = next {
            let (events, up_to, has_more) = calls.log_page(conversation, APP, after).await?;
            for event in events {
                let is_edit = event.kind.behind_shadow().unwrap_or(event.kind) == EventKind::Edit;
                if is_edit && event.target == edit.target && has_same_words(&event, edit) {
                    let rows =
                        ErasedRows::Derived { conversation, after: Seq::new(event.seq.get() - 1), up_to: event.seq };
                    calls.ask(Key::Conversation(conversation), call::personal::EraseRows { user: APP, rows }).await?;
                }
            }
            next = has_more.then_some(up_to);
        }
        Ok(())
    }

    pub(super) async fn append(&self, place: &str, append: Append) -> anyhow::Result<()> {
        match self.context.calls.append(append).await {
            Ok(()) => self.count(place, 1),
            // The target was already removed.
            Err(error) if matches!(error.downcast_ref(), Some(Refusal::NoChange(_) | Refusal::NotFound)) => {}
            Err(error) => return Err(error),
        }
        Ok(())
    }

    /// Drafts, and the user's other own state of conversations.
    async fn erase_kept(&self) -> anyhow::Result<()> {
        for row in self.context.calls.inbox(self.user).await? {
            let mut kept = row.fields.value().kept.unwrap_or_default();
            if !clear_kept(LEVEL).apply(&mut kept).is_empty() {
                self.forget_kept(self.user, row.conversation).await?;
                self.count(removed::KEPT, 1);
            }
        }
        Ok(())
    }

    pub(super) async fn forget_kept(&self, user: UserId, conversation: ConversationId) -> anyhow::Result<()> {
        let keep = Keep::new(user, conversation, clear_kept(self.context.calls.0.level()));
        self.context.calls.ask(Key::User(user), keep).await.map(drop)
    }

    /// Accounts that were merged into this one have erasures of their own, with their own entries in the bucket's list.
    async fn start_former(&self) -> anyhow::Result<Vec<UserId>> {
        let calls = &self.context.calls;
        let former_ids = calls.profile_fields(self.user).await?.former_ids;
        for &former in &former_ids {
            let job = calls.job(former, PersonalJobKind::Erasure).await?;
            if job.is_none_or(|job| job.started_at_ms < self.started_at_ms) {
                calls.start_erasure(former).await?;
            }
        }
        Ok(former_ids)
    }

    /// Waits for the erasures of merged accounts. It times out, because they may be queued behind this job on the
    /// router.
    async fn await_former(&self, former_ids: Vec<UserId>) -> anyhow::Result<()> {
        let deadline = Instant::now() + FORMER_IDS_TIMEOUT;
        for former in former_ids {
            while self
                .context
                .calls
                .job(former, PersonalJobKind::Erasure)
                .await?
                .is_none_or(|it| it.ended_at_ms.is_none())
            {
                ensure!(Instant::now() < deadline, "an account that was merged into this one is still being erased");
                sleep(POLL_INTERVAL).await;
            }
        }
        Ok(())
    }
}

/// Whether two events have the same content, apart from what a change of `app_data` changes.
fn has_same_words(one: &EventRecord, other: &EventRecord) -> bool {
    let words = |event: &EventRecord| {
        let mut body = decode_message(&event.body).ok()?;
        body.attachments.iter_mut().for_each(|file| file.receipt = None);
        Some(MessageBody { app_data: None, ..body })
    };
    words(one).is_some_and(|it| Some(it) == words(other))
}

/// A change that clears a user's own state of a conversation. It lists every field, so that a new one is a compile
/// error.
fn clear_kept(level: Level) -> KeptChange {
    KeptChange {
        pinned: Some(false),
        archived: Some(false),
        hidden_seq: Some(Seq::ZERO),
        marked_unread: Some(false),
        muted_until_ms: Some(0),
        draft: Some(String::new()),
        custom: Some(Custom::default()),
        cleared_seq: None,
        notify: (level >= LEVEL).then_some(Notify::Unset),
    }
}

/// The command that undoes one of the user's events, and its category in the erasure's report.
fn undo_command(event: &EventRecord) -> Option<(&'static str, Append)> {
    let temp_id = erasure_temp_id(event.id);
    match event.kind {
        EventKind::Message if !event.body.is_empty() => {
            Some((removed::MESSAGES, as_app(event.conversation, APP, temp_id, Action::Delete { message: event.id })))
        }
        EventKind::Reaction => Some((removed::REACTIONS, withdrawal(event, temp_id, Withdrawal::Erasure)?)),
        _ => None,
    }
}

/// The command that removes the reaction which this event has added.
pub(super) fn withdrawal(event: &EventRecord, temp_id: String, why: Withdrawal) -> Option<Append> {
    let ReactionBody { emoji, change } =
        decode_reaction(&event.body).ok().filter(|_| event.kind == EventKind::Reaction)?;
    let action = Action::React { message: event.target?.id, emoji, change: ReactionChange::Remove };
    let facts = Open::new(AppendFacts { withdrawal: Some(why), ..AppendFacts::default() });
    (change == ReactionChange::Add)
        .then(|| Append { facts, ..as_app(event.conversation, event.sender, temp_id, action) })
}

pub(super) fn as_app(conversation: ConversationId, sender: UserId, temp_id: String, action: Action) -> Append {
    let (authority, facts) = (Authority::App, Open::default());
    Append { conversation, direct_peer: None, sender, authority, origin: None, temp_id, action, facts }
}
