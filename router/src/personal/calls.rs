//! A job's calls to the nodes. They wait out take-overs, moves and full queues.

use std::{sync::Arc, time::Duration};

use anyhow::{Context as _, bail};
use tertulia_cluster_client::{AttemptOutcome, Key, Routes};
use tertulia_shard_map::{ConversationId, Seq, ShardMap, Slot, UserId};
use tertulia_wire::{
    EventRecord,
    client::ProfileFields,
    cluster::{
        Append, Call, CallReply, ConversationLabel, FollowAction, InboxPosition, InboxRead, InboxRow, Involvement,
        PersonalJob, PersonalJobKind, ProfileRecord, Refusal,
        call::{self, Request},
    },
};
use tokio::time::{Instant, sleep};

use crate::commands::{Failure, Steps, error_of};

/// After this time without an answer the attempt ends, and the job is begun again later.
const CALL_TIMEOUT: Duration = Duration::from_secs(60);
const INBOX_PAGE: u32 = 100;
const LABELS_AT_ONCE: usize = 500;

/// A job's access to the nodes. Cheap to clone.
#[derive(Clone)]
pub(super) struct Calls(pub Arc<Routes>);

/// The matching events in a range of a log, the `seq` at which the range ends, and whether more follows.
pub(super) type LogPage = (Vec<EventRecord>, Seq, bool);

impl Calls {
    pub fn map(&self) -> anyhow::Result<Arc<ShardMap>> {
        self.0.map().context("there is no shard map")
    }

    /// A final refusal is an error of the type [`Refusal`]. Stores no text of a user's id.
    pub async fn ask<R: Request>(&self, key: Key, request: R) -> anyhow::Result<R::Reply> {
        Ok(R::read_answer(self.call(key, request.into_call()).await?)?)
    }

    /// Appends what may depend on bans or teams.
    pub async fn append(&self, append: Append) -> anyhow::Result<()> {
        match (Steps {
            routes: &self.0,
            limits: &crate::limits::UNLIMITED,
            deadline: Instant::now() + CALL_TIMEOUT,
            trace: None,
        })
        .append(append)
        .await
        {
            Ok(_) => Ok(()),
            Err(Failure::Refused(refusal)) => Err(refusal.into()),
            Err(failure) => bail!(error_of(failure).message),
        }
    }

    pub async fn change_following(
        &self,
        room: ConversationId,
        action: FollowAction,
        user: UserId,
    ) -> anyhow::Result<()> {
        let steps = Steps {
            routes: &self.0,
            limits: &crate::limits::UNLIMITED,
            deadline: Instant::now() + CALL_TIMEOUT,
            trace: None,
        };
        steps.change_following(room, action, user).await.or_else(|failure| bail!(error_of(failure).message))
    }

    pub async fn label(&self, conversation: ConversationId) -> anyhow::Result<Option<ConversationLabel>> {
        let label = self.0.label(conversation, Instant::now() + CALL_TIMEOUT, None).await;
        label.or_else(|unanswered| bail!(error_of(unanswered.into()).message))
    }

    pub async fn is_deleted(&self, conversation: ConversationId) -> anyhow::Result<bool> {
        Ok(self.label(conversation).await?.is_some_and(|it| it.is_deleted))
    }

    async fn call(&self, key: Key, call: Call) -> anyhow::Result<CallReply> {
        let deadline = Instant::now() + CALL_TIMEOUT;
        loop {
            match self.0.retry(key, &call, deadline, None).await.0 {
                AttemptOutcome::Answered(answer) => return Ok(answer),
                AttemptOutcome::Refused(Refusal::Overloaded { retry_after_ms }) if Instant::now() < deadline => {
                    sleep(Duration::from_millis(retry_after_ms)).await;
                }
                AttemptOutcome::Refused(refusal) => return Err(refusal.into()),
                AttemptOutcome::Hold { reason, .. } => bail!("a slot is unavailable: {}", reason.as_str()),
            }
        }
    }

    pub async fn job(&self, user: UserId, kind: PersonalJobKind) -> anyhow::Result<Option<PersonalJob>> {
        Ok(self.ask(Key::User(user), call::personal::Job { user, kind }).await?.pop())
    }

    pub async fn start_erasure(&self, user: UserId) -> anyhow::Result<()> {
        self.ask(Key::User(user), call::personal::Start { user, kind: PersonalJobKind::Erasure }).await.map(drop)
    }

    pub async fn profile(&self, user: UserId) -> anyhow::Result<Option<ProfileRecord>> {
        let read = call::Profiles { slot: self.map()?.slot_of_user(user), users: vec![user] };
        Ok(self.ask(Key::User(user), read).await?.pop())
    }

    /// The defaults for a user without a profile.
    pub async fn profile_fields(&self, user: UserId) -> anyhow::Result<ProfileFields> {
        Ok(self.profile(user).await?.map(|it| it.fields.value()).unwrap_or_default())
    }

    /// All of a user's rows, the newest first.
    pub async fn inbox(&self, user: UserId) -> anyhow::Result<Vec<InboxRow>> {
        let (mut rows, mut before) = (Vec::new(), None);
        loop {
            let page = self.ask(Key::User(user), InboxRead { user, before, limit: INBOX_PAGE }).await?;
            let last = page.rows.last().filter(|_| page.has_more);
            before = last.map(|last| InboxPosition { last_at_ms: last.last_at_ms, conversation: last.conversation });
            rows.extend(page.rows);
            if before.is_none() {
                return Ok(rows);
            }
        }
    }

    /// The conversations of a slot that the user is in, or has events in.
    pub async fn involvements(&self, slot: Slot, user: UserId) -> anyhow::Result<Vec<Involvement>> {
        let (mut all, mut after) = (Vec::new(), None);
        loop {
            let (found, next) = self.ask(Key::Slot(slot), call::personal::Conversations { slot, user, after }).await?;
            all.extend(found);
            after = next;
            if after.is_none() {
                return Ok(all);
            }
        }
    }

    /// The labels of a slot's conversations.
    pub async fn labels(&self, slot: Slot, involvements: &[Involvement]) -> anyhow::Result<Vec<ConversationLabel>> {
        let mut labels = Vec::new();
        for some in involvements.chunks(LABELS_AT_ONCE) {
            let conversations = some.iter().map(|it| it.conversation).collect();
            labels.extend(self.ask(Key::Slot(slot), call::list::Labels { slot, conversations }).await?);
        }
        Ok(labels)
    }

    /// Those of a slot's conversations that belong to the user.
    pub async fn owned(&self, slot: Slot, user: UserId, among: &[Involvement]) -> anyhow::Result<Vec<ConversationId>> {
        let labels = self.labels(slot, among).await?;
        Ok(labels.into_iter().filter(|it| it.belongs_to == Some(user)).map(|it| it.conversation).collect())
    }

    pub async fn log_page(&self, conversation: ConversationId, user: UserId, after: Seq) -> anyhow::Result<LogPage> {
        self.ask(Key::Conversation(conversation), call::personal::Events { conversation, user, after }).await
    }

    pub async fn updates(&self, conversation: ConversationId, after: Seq) -> anyhow::Result<LogPage> {
        self.ask(Key::Conversation(conversation), call::personal::Updates { conversation, after }).await
    }
}

pub(super) fn found<T>(answer: anyhow::Result<T>) -> anyhow::Result<Option<T>> {
    match answer {
        Err(error) if matches!(error.downcast_ref(), Some(Refusal::NotFound)) => Ok(None),
        other => other.map(Some),
    }
}
