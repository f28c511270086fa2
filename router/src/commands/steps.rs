//! Calls that need an answer from a second owner. The router asks both, so that no owner waits for another.

use tertulia_cluster_client::{HoldReason, Key, Routes};
use tertulia_runtime::clock::unix_ms;
use tertulia_shard_map::{ConversationId, Seq, UserId};
use tertulia_wire::{
    Open, Trace,
    client::{Invitation, Kept, KeptChange, Notify, Readability, UnreadableRange},
    cluster::{
        Action, Append, Appended, Authority, Block, BlockChange, BlocksRead, Call, CallReply, ConversationRead, Keep,
        Mark, Mute, ProfileRecord, Reader, Refusal, ScheduleChange, SetNotifications,
        call::{self, Request},
    },
    decode_message,
    limits::PROFILES_MAX,
    sanctions::Writing,
};
use tokio::time::Instant;

use super::{Failure, Outcome};
use crate::limits::Limits;

/// The users whom this command adds to a group.
pub(super) fn newcomers(append: &Append) -> &[UserId] {
    match &append.action {
        Action::Create { users, .. } | Action::Add { users } => users,
        _ => &[],
    }
}

pub(super) fn invitation_code(append: &Append) -> Option<&str> {
    if let Action::Join { code } = &append.action { code.as_deref() } else { None }
}

/// Runs the calls of one command. Each is idempotent, and is retried until the shared `deadline`.
pub struct Steps<'a> {
    pub routes: &'a Routes,
    pub limits: &'a Limits,
    pub deadline: Instant,
    pub trace: Option<Trace>,
}

impl Steps<'_> {
    /// Makes a call, along with any calls to other owners that must precede or follow it.
    pub async fn take(&self, key: Key, call: &Call) -> Outcome {
        // Boxed: the size of this future is paid for every call.
        let answer = match call {
            Call::Append(append) if !newcomers(append).is_empty() => {
                Box::pin(self.add(append)).await.map(CallReply::Append)
            }
            Call::Append(append) if invitation_code(append).is_some() => {
                Box::pin(self.join(append)).await.map(CallReply::Append)
            }
            Call::Append(append) => Box::pin(self.append((**append).clone())).await.map(CallReply::Append),
            Call::Keep(keep) => Box::pin(self.keep((**keep).clone())).await.map(CallReply::Keep),
            Call::Block(block) if block.change == BlockChange::Block && block.peer.is_mapped() => {
                Box::pin(self.block(key, block)).await.map(|()| CallReply::Block)
            }
            Call::SetNotifications(change) => {
                Box::pin(self.set_notifications(change)).await.map(|()| CallReply::SetNotifications)
            }
            Call::ChangeSchedule(change) => Box::pin(self.schedule(change)).await.map(|()| CallReply::ChangeSchedule),
            _ => self.routes.hold(key, call, self.deadline, self.trace).await.0.into_answer().map_err(Failure::from),
        };
        answer.into()
    }

    async fn block(&self, key: Key, block: &Block) -> Result<(), Failure> {
        self.routes.store_blocked_text(block.user, block.peer, self.deadline, self.trace).await?;
        self.ask(key, block.clone()).await
    }

    pub async fn ask<R: Request>(&self, key: Key, request: R) -> Result<R::Reply, Failure> {
        Ok(self.routes.ask(key, request, self.deadline, self.trace).await?)
    }

    pub async fn profiles(&self, users: &[UserId]) -> Result<Vec<ProfileRecord>, Failure> {
        let read = |slot, users| call::Profiles { slot, users };
        Ok(self.routes.ask_owners(users, PROFILES_MAX, read, self.deadline, self.trace).await?)
    }

    async fn add(&self, append: &Append) -> Result<Appended, Failure> {
        let (users, mut append) = (newcomers(append), append.clone());
        let mut left_out = Vec::new();
        if append.authority == Authority::Member {
            // Those who are left out count too, because their ids are stored.
            self.limits.admit_people(append.sender, Some(append.conversation), users).await?;
            left_out = self.unwilling(append.sender, users).await?;
        }
        left_out.extend(self.profiles(users).await?.iter().filter(|it| it.was_erased()).map(|it| it.user));
        append.facts.change(|facts| facts.unwilling.extend(left_out));
        self.append(append).await
    }

    /// An invitation does not work while its creator could not add members.
    async fn join(&self, append: &Append) -> Result<Appended, Failure> {
        let (conversation, mut append) = (append.conversation, append.clone());
        let (key, read) = (Key::Conversation(conversation), ConversationRead { conversation, reader: Reader::App });
        let group = self.ask(key, read).await?;
        let id = invitation_code(&append).map(|code| Invitation::id_of(conversation, code));
        if let Some(invitation) = group.settings.value().invitations.iter().find(|it| Some(&it.id) == id.as_ref())
            && self.is_barred(invitation.created_by, conversation).await?
        {
            append.facts.change(|facts| facts.inviter_is_barred = true);
        }
        self.append(append).await
    }

    async fn is_barred(&self, user: UserId, conversation: ConversationId) -> Result<bool, Failure> {
        let profile = self.routes.profile(user, self.deadline, self.trace).await?;
        Ok(profile.is_some_and(|it| {
            it.disabled || it.fields.value().sanctions.writing(conversation, unix_ms()) != Writing::Free
        }))
    }

    /// Marks messages as delivered to an idle session. A delivered mark cancels notifications up to its `seq`, so it is
    /// lowered to just before the first pending one.
    pub async fn deliver_to_idle(&self, mark: Mark) -> Outcome {
        let Mark { user, conversation, .. } = mark;
        match self.ask(Key::User(user), call::notify::FirstPending { user, conversation }).await {
            Ok(pending) => {
                let delivered =
                    pending.map_or(mark.delivered, |seq| mark.delivered.min(Seq::new(seq.get().saturating_sub(1))));
                self.take(Key::Conversation(conversation), &Call::Mark(Mark { delivered, ..mark })).await
            }
            Err(failure) => Outcome::Failed(failure),
        }
    }

    /// Changes a user's own state of a conversation.
    pub(super) async fn keep(&self, mut keep: Keep) -> Result<Open<Kept>, Failure> {
        let Keep { user, conversation, .. } = keep;
        if keep.change.get().and_then(|it| it.draft.as_ref()).is_some_and(|draft| !draft.is_empty()) {
            self.allow_plain_text(user, conversation).await?;
        }
        // Write the other user's row first, so that a client that finds the range in its own row knows that both rows
        // have it.
        if let Some(range) = keep.unreadable {
            keep.unreadable = self.report_to_other(user, conversation, range).await?;
        }
        // Clearing history has two steps: the conversation's owner hides the events, and the inbox row informs the
        // user's devices. For a former member only the second applies.
        if let Some(cleared) = keep.change.get().and_then(|it| it.cleared_seq).filter(|seq| seq.get() > 0) {
            let mark = Mark { conversation, user, origin: None, delivered: cleared, read: cleared, cleared };
            match self.ask(Key::Conversation(conversation), mark).await {
                Ok(_) | Err(Failure::Refused(Refusal::NotFound)) => {}
                Err(failure) => return Err(failure),
            }
        }
        let Some(mut notify) = keep.change.get().and_then(|it| it.notify).filter(|_| !conversation.is_direct()) else {
            return self.keep_in_row(keep).await;
        };
        // The group's owner must count among its listeners all whose rows say so. It learns of such a choice first, which it can
        // refuse, and then of what the row has, because another device may be choosing too.
        if matches!(notify, Notify::All | Notify::Unset) {
            self.choose(user, conversation, notify).await?;
        }
        let kept = self.keep_in_row(keep).await?;
        loop {
            self.choose(user, conversation, notify).await?;
            let now = self.keep_in_row(Keep::new(user, conversation, KeptChange::default())).await?.value().notify;
            if now == notify {
                return Ok(kept);
            }
            notify = now;
        }
    }

    /// Does nothing for a follower or a former member.
    async fn choose(&self, user: UserId, conversation: ConversationId, notify: Notify) -> Result<(), Failure> {
        match self.ask(Key::Conversation(conversation), call::notify::Choose { conversation, user, notify }).await {
            Err(Failure::Refused(Refusal::NotFound)) => Ok(()),
            chosen => chosen,
        }
    }

    /// Writes an unreadable range to the inbox row of the range's other user. Returns the range, or `None` if it is
    /// dropped.
    async fn report_to_other(
        &self,
        user: UserId,
        conversation: ConversationId,
        range: UnreadableRange,
    ) -> Result<Option<UnreadableRange>, Failure> {
        let Ok(other) = range.other_than(user) else { return Ok(None) };
        for member in [user, other] {
            let read = ConversationRead { conversation, reader: Reader::Member(member) };
            let found = self.ask(Key::Conversation(conversation), read).await?;
            if found.is_follower || range.to_seq > found.last_seq {
                return Err(Failure::Refused(Refusal::NotFound));
            }
        }
        // A blocked user's keys are discarded, so the report would reveal the block.
        if range.state == Readability::Unreadable && self.blocks(user, other).await? {
            return Ok(None);
        }
        if range.state != Readability::Readable && self.blocks(other, user).await? {
            return Ok(Some(range));
        }
        let unchanged = Keep::new(other, conversation, KeptChange::default());
        self.keep_in_row(Keep { unreadable: Some(range), ..unchanged }).await?;
        Ok(Some(range))
    }

    async fn blocks(&self, user: UserId, other: UserId) -> Result<bool, Failure> {
        let read = BlocksRead { user, after: other.to_u128().checked_sub(1).map(UserId::from_u128), limit: 1 };
        Ok(self.ask(Key::User(user), read).await?.users == [other])
    }

    /// The inbox row appears only after the first event is fanned out, so for a member this waits for the row.
    async fn keep_in_row(&self, keep: Keep) -> Result<Open<Kept>, Failure> {
        let Keep { user, conversation, .. } = keep;
        let (membership, mut failures) = (ConversationRead { conversation, reader: Reader::Member(user) }, 0);
        loop {
            match self.ask(Key::User(user), keep.clone()).await {
                Err(Failure::Refused(Refusal::NotFound)) => {
                    self.ask(Key::Conversation(conversation), membership.clone()).await?
                }
                other => return other,
            };
            failures += 1;
            self.routes.wait_to_retry(Key::User(user), failures, self.deadline).await;
            if Instant::now() >= self.deadline {
                return Err(Failure::Hold(HoldReason::NotServing));
            }
        }
    }

    /// Changes a scheduled message. Only membership is checked now; other rights are checked when it is sent.
    async fn schedule(&self, change: &ScheduleChange) -> Result<(), Failure> {
        if let ScheduleChange::Set { append: Append { conversation, sender, direct_peer: None, .. }, .. } = *change {
            let membership = ConversationRead { conversation, reader: Reader::Member(sender) };
            self.ask(Key::Conversation(conversation), membership).await?;
        }
        if let ScheduleChange::Set { append: Append { conversation, sender, action, .. }, .. } = change
            && !matches!(action, Action::Message { body } if decode_message(body).is_ok_and(|it| it.is_fully_encrypted()))
        {
            self.allow_plain_text(*sender, *conversation).await?;
        }
        if let ScheduleChange::Set { append: Append { conversation, sender, direct_peer: Some(peer), .. }, .. } =
            *change
        {
            let read = ConversationRead { conversation, reader: Reader::Member(sender) };
            if self.ask(Key::Conversation(conversation), read).await.is_err() {
                self.limits.admit_people(sender, None, &[peer]).await?;
            }
        }
        self.ask(Key::User(change.user()), change.clone()).await
    }

    /// Fails if the conversation is encrypted. The router checks this for text stored in the user's slot, whose
    /// owner does not know the conversation's settings.
    async fn allow_plain_text(&self, user: UserId, conversation: ConversationId) -> Result<(), Failure> {
        let read = ConversationRead { conversation, reader: Reader::Member(user) };
        let settings = match self.ask(Key::Conversation(conversation), read).await {
            Ok(found) => found.settings,
            Err(Failure::Refused(Refusal::NotFound)) => Open::default(),
            Err(failure) => return Err(failure),
        };
        if settings.value().needs_ciphertext(self.routes.encryption_policy()) {
            return Err(Failure::Refused(Refusal::not_encrypted()));
        }
        Ok(())
    }

    /// Changes notification settings, and copies a mute to the inbox row. The mute also applies if there is no row yet.
    async fn set_notifications(&self, change: &SetNotifications) -> Result<(), Failure> {
        self.ask(Key::User(change.user), change.clone()).await?;
        let Some(Mute { conversation, until_ms }) = change.mute else {
            return Ok(());
        };
        let muted = KeptChange { muted_until_ms: Some(until_ms), ..KeptChange::default() };
        match self.keep(Keep::new(change.user, conversation, muted)).await {
            Ok(_) | Err(Failure::Refused(Refusal::NotFound)) => Ok(()),
            Err(failure) => Err(failure),
        }
    }
}
