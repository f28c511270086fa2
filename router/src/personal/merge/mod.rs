//! The steps of a merge (ADR 36).
//!
//! The checks change nothing. The commit point is one save of the job, under its lease. After it the job only goes forward.
//!
//! Two jobs that concern the same user take no lock. Each writes first and then looks for the other, so at least one of them sees
//! the other's work, and either is refused or completes it.

mod continuation;
mod conversations;
mod rules;
mod schedule;

use anyhow::{Context as _, bail, ensure};
use tertulia_cluster_client::Key;
use tertulia_runtime::clock::unix_ms;
use tertulia_shard_map::{ConversationId, Seq, UserId};
use tertulia_wire::{
    Open,
    audit::{Act, Actor, Outcome},
    cluster::{
        AfterSave, FollowAction, MergedProfile, NotificationSettings, PersonalJobKind, ProfileRecord, PushPreferences,
        Refusal, SetNotifications, Withdrawal,
        call::{self, Request},
        server_temp_id,
    },
    poll::Tally,
    sanctions::{Sanction, SanctionChange, SanctionStep},
};
use tokio::time::sleep;

use self::rules::{Account, refusal_reason};
use super::{Attempt, LEASE_MS, PermanentFailure, erase::withdrawal};

/// A committed merge of one account into another, which is being carried out.
struct Merge<'a> {
    attempt: &'a Attempt,
    from: UserId,
    into: UserId,
}

impl Attempt {
    /// The target of the merge. `None` before the commit point.
    pub(super) fn committed_into(&self) -> Option<UserId> {
        self.progress.borrow().merge.as_ref().filter(|it| it.is_committed).map(|it| it.into)
    }

    pub(super) async fn commit_merge(&self) -> anyhow::Result<()> {
        let merge = self.progress.borrow().merge.clone().ok_or(PermanentFailure("the merge job has no target user"))?;
        if merge.is_committed {
            return Ok(());
        }
        let (from, into) = (self.account(self.user).await?, self.account(merge.into).await?);
        if let Some(why) = refusal_reason(&from, &into, unix_ms()) {
            bail!(PermanentFailure(why));
        }
        // If the outcome of this save is unknown, every later save of this attempt commits too.
        self.progress.send_modify(|it| it.merge.iter_mut().for_each(|merge| merge.is_committed = true));
        ensure!(self.save(AfterSave::DueInMs(LEASE_MS)).await?, "this router no longer holds the job's lease");
        Ok(())
    }

    /// The jobs are read before the profile: one that ends in between has changed the profile by then.
    async fn account(&self, user: UserId) -> anyhow::Result<Account> {
        let calls = &self.context.calls;
        let merge = calls.job(user, PersonalJobKind::Merge).await?;
        let erasure = calls.job(user, PersonalJobKind::Erasure).await?;
        let (profile, scheduled) = (calls.profile(user).await?, self.scheduled(user).await?);
        Ok(Account { merge, erasure, profile, scheduled })
    }

    pub(super) async fn merge(&self) -> anyhow::Result<()> {
        let calls = &self.context.calls;
        let (map, into) = (calls.map()?, self.committed_into().context("the merge is not committed")?);
        let mut merge = Merge { attempt: self, from: self.user, into };
        let merge_target = loop {
            merge.roll_forward().await?;
            let merge_target = self.account(merge.into).await?;
            // If the target was itself merged meanwhile, its job may have missed what this one handed over.
            let Some(next) = merge_target.fields().merged_into else { break merge_target };
            (merge.from, merge.into) = (merge.into, next);
        };
        // A concurrent erasure of the target may have missed the handed-over data too, so it is repeated.
        if merge_target.is_erased_since(self.started_at_ms) {
            ensure!(merge_target.erasure.is_some_and(|it| it.ended_at_ms.is_some()), "the target user is being erased");
            calls.start_erasure(merge.into).await?;
        }
        ensure!(calls.map()?.revs_from() == map.revs_from(), "a store lost data while the job was running");
        self.record_merge(into).await
    }

    async fn record_merge(&self, into: UserId) -> anyhow::Result<()> {
        let moved = self.progress.borrow().merge.clone().map(|it| it.moved).unwrap_or_default();
        let counts: String = moved.iter().map(|(what, count)| format!(" {what}={count}")).collect();
        let act = Act {
            user: Some(self.user),
            detail: Some(format!("into={into}{counts}")),
            ..Act::new(Actor::Cluster, "merge", Outcome::Ok)
        };
        self.context.auditor.record(act).await.ok().context("failed to write the result to the audit log")
    }
}

impl Merge<'_> {
    async fn roll_forward(&self) -> anyhow::Result<()> {
        let Self { attempt, from, into } = *self;
        let context = &attempt.context;
        let (name, avatar_url) =
            context.calls.profile(into).await?.map(|it| (it.name, it.avatar_url)).unwrap_or_default();
        let retired = self.change_profile(from, MergedProfile::Retired { into, name, avatar_url }).await?;
        let mut former_ids = retired.fields.value().former_ids;
        former_ids.push(from);
        self.change_profile(into, MergedProfile::Adopts { former_ids }).await?;
        self.carry_sanctions().await?;
        self.carry_push_preferences().await?;

        // Start with the inbox, which lists nearly all conversations cheaply. Oldest first preserves their order in
        // lists.
        let (rows, read) = self.inboxes().await?;
        for row in rows.iter().rev().filter(|row| row.left_seq.is_none()) {
            self.hand_over(row.conversation, &read).await?;
        }
        sleep(context.commands_linger).await;
        // Then scan all slots: the inbox can lag, and has no row for a conversation that only holds a block.
        let (_, read) = self.inboxes().await?;
        let slots: Vec<_> = context.calls.map()?.slot_count().slots().collect();
        for (done, &slot) in slots.iter().enumerate() {
            let involvements = context.calls.involvements(slot, from).await?;
            for conversation in context.calls.owned(slot, from, &involvements).await? {
                // A direct conversation is closed, and stays with the id under which it was written.
                if !conversation.is_direct() {
                    self.transfer_owned(conversation).await?;
                }
            }
            for involvement in involvements {
                // A ban now holds for `into` too.
                if involvement.joined_seq.is_some() || involvement.banned_at_ms.is_some() {
                    context.calls.change_following(involvement.conversation, FollowAction::Replace(from), into).await?;
                }
                if involvement.joined_seq.is_some() {
                    self.hand_over(involvement.conversation, &read).await?;
                }
                if involvement.has_events {
                    self.drop_second_votes(involvement.conversation).await?;
                }
            }
            attempt.searched(done + 1, slots.len());
        }
        self.move_kept().await?;
        self.move_scheduled().await?;
        // Repeat this, for a sanction that was being imposed during the first pass.
        self.carry_sanctions().await
    }

    /// One person has one vote: that of `into`, in the polls in which both have voted.
    async fn drop_second_votes(&self, conversation: ConversationId) -> anyhow::Result<()> {
        let (calls, mut next) = (&self.attempt.context.calls, Some(Seq::ZERO));
        while let Some(after) = next {
            let (events, up_to, has_more) = calls.log_page(conversation, self.from, after).await?;
            for event in events.iter().filter(|it| Tally::of(&it.body).is_some()) {
                let temp_id = server_temp_id(format_args!("merged:{}", event.id));
                let Some(append) = withdrawal(event, temp_id, Withdrawal::Merge(self.into)) else { continue };
                match self.ask(Key::Conversation(conversation), append).await {
                    Err(error) if !matches!(error.downcast_ref(), Some(Refusal::NoChange(_) | Refusal::NotFound)) => {
                        return Err(error);
                    }
                    _ => {}
                }
            }
            next = has_more.then_some(up_to);
        }
        Ok(())
    }

    async fn ask<R: Request>(&self, key: Key, request: R) -> anyhow::Result<R::Reply> {
        self.attempt.context.calls.ask(key, request).await
    }

    fn count(&self, what: &str) {
        self.attempt.progress.send_modify(|it| {
            it.merge.iter_mut().for_each(|merge| *merge.moved.entry(what.to_owned()).or_default() += 1);
        });
    }

    async fn change_profile(&self, user: UserId, change: MergedProfile) -> anyhow::Result<ProfileRecord> {
        self.ask(Key::User(user), call::personal::MergeProfile { user, change }).await
    }

    /// Copies quiet hours and the preview setting, each unless `into` has its own.
    async fn carry_push_preferences(&self) -> anyhow::Result<()> {
        let (theirs, own) = (self.push_settings(self.from).await?, self.push_settings(self.into).await?);
        let is_quiet = |it: &NotificationSettings| it.quiet.from_minute != it.quiet.to_minute;
        let quiet = (is_quiet(&theirs) && !is_quiet(&own)).then_some(theirs.quiet);
        let PushPreferences { time_zone, previews } = theirs.preferences.value();
        let previews = previews.filter(|_| own.preferences.value().previews.is_none());
        if quiet.is_some() || previews.is_some() {
            let preferences = Open::new(PushPreferences { time_zone, previews });
            let change = SetNotifications { user: self.into, mute: None, quiet, preferences };
            self.ask(Key::User(self.into), change).await?;
        }
        Ok(())
    }

    async fn push_settings(&self, user: UserId) -> anyhow::Result<NotificationSettings> {
        self.ask(Key::User(user), call::NotificationSettings { user }).await
    }

    /// Copies the active sanctions to `into`. They keep their ids, so one that was lifted since is not imposed again.
    /// Sanctions in a direct conversation are moved with that conversation.
    async fn carry_sanctions(&self) -> anyhow::Result<()> {
        let calls = &self.attempt.context.calls;
        let theirs = calls.profile_fields(self.from).await?.sanctions.in_force(unix_ms());
        let own = calls.profile_fields(self.into).await?.sanctions;
        for sanction in theirs.all().iter().filter(|it| own.get(it.sanction_id).is_none()) {
            if !sanction.conversation_id.is_some_and(|id| id.is_direct()) {
                ensure!(
                    self.impose(self.into, sanction.clone()).await?,
                    "the target user has reached the sanction limit"
                );
                self.count("sanctions");
            }
        }
        Ok(())
    }

    /// Returns whether the user's list had room.
    async fn impose(&self, user: UserId, sanction: Sanction) -> anyhow::Result<bool> {
        // Use the current time, because the list makes room by dropping sanctions that ended before `imposed_at_ms`.
        let (id, sanction) = (sanction.sanction_id, Sanction { imposed_at_ms: unix_ms(), ..sanction });
        let change = SanctionChange { user, step: SanctionStep::Impose(sanction) };
        let profile = self.ask(Key::User(user), change).await?;
        Ok(profile.fields.value().sanctions.get(id).is_some())
    }
}
