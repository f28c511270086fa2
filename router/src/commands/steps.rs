//! Calls that need an answer from a second owner. The router asks both, so that no owner waits for another.

use futures_util::{StreamExt, TryStreamExt, stream};
use tertulia_cluster_client::{HoldReason, Key, Routes};
use tertulia_shard_map::{ConversationId, DirectPair, UserId};
use tertulia_wire::{
    Open, Trace,
    client::{Invitation, KeptChange, WhoAddsMe},
    cluster::{
        Action, Answer, Append, Authority, Call, ConversationRead, Keep, Mark, Mute, OPEN_FIELDS, Reader, Refusal,
        ScheduleChange, SetNotifications, ThreadRead, ThreadsRead, WhoAdds, WhoAddsRead,
    },
    sanctions::Writing,
};
use tokio::time::Instant;

use super::{Failure, Outcome};
use crate::clock::unix_ms;

/// Owners that one command asks at the same time.
const OWNERS_AT_ONCE: usize = 16;
pub(super) const OTHER_ANSWER: Failure = Failure::Refused(Refusal::Internal);

/// Those who have a say in whether this makes them members.
pub(super) fn newcomers(append: &Append) -> &[UserId] {
    match (&append.action, append.authority) {
        (Action::Create { users, .. } | Action::Add { users }, Authority::Member) => users,
        _ => &[],
    }
}

pub(super) fn invitation_code(append: &Append) -> Option<&str> {
    if let Action::Join { code } = &append.action { code.as_deref() } else { None }
}

/// Each step is held and retried until the one `deadline`, and is harmless to repeat.
pub struct Steps<'a> {
    pub routes: &'a Routes,
    pub deadline: Instant,
    pub trace: Option<Trace>,
}

impl Steps<'_> {
    /// Any call, with whatever has to come before or after it.
    pub async fn take(&self, key: Key, call: &Call) -> Outcome {
        // Boxed: the size of this future is paid for every read.
        let answer = match call {
            Call::Append(append) if !newcomers(append).is_empty() => Box::pin(self.add(append)).await,
            Call::Append(append) if invitation_code(append).is_some() => Box::pin(self.join(append)).await,
            Call::Keep(keep) => Box::pin(self.keep((**keep).clone())).await,
            Call::Threads(read) => Box::pin(self.threads(read)).await,
            Call::SetNotifications(change) => Box::pin(self.set_notifications(change)).await,
            Call::ChangeSchedule(change) => Box::pin(self.schedule(change, call)).await,
            _ => self.ask(key, call).await,
        };
        let mut outcome = answer.map_or_else(Outcome::Failed, Outcome::Answered);
        if let Call::History(read) | Call::Thread(ThreadRead { history: read, .. }) = call
            && let Outcome::Answered(Answer::History(page) | Answer::Thread(page)) = &mut outcome
        {
            page.events.iter_mut().for_each(|event| event.reveal(read.reader));
        }
        outcome
    }

    pub async fn ask(&self, key: Key, call: &Call) -> Result<Answer, Failure> {
        match self.routes.hold(key, |_| call.clone(), self.deadline, self.trace).await.0.into() {
            Outcome::Answered(answer) => Ok(answer),
            Outcome::Failed(failure) => Err(failure),
        }
    }

    async fn add(&self, append: &Append) -> Result<Answer, Failure> {
        let mut append = Box::new(append.clone());
        self.routes.wait_for_map(self.deadline).await;
        // A command that needs the level is held until the cluster has it.
        if self.routes.level().max(append.action.level()) >= OPEN_FIELDS {
            let unwilling = self.unwilling(append.sender, newcomers(&append)).await?;
            append.terms.change(|terms| terms.unwilling.extend(unwilling));
        }
        self.ask(Key::Conversation(append.conversation), &Call::Append(append)).await
    }

    /// An invitation does not work while its creator could not add members.
    async fn join(&self, append: &Append) -> Result<Answer, Failure> {
        let (conversation, mut append) = (append.conversation, Box::new(append.clone()));
        let (key, read) = (Key::Conversation(conversation), ConversationRead { conversation, reader: Reader::App });
        let Answer::Conversation(group) = self.ask(key, &Call::Conversation(read)).await? else {
            return Err(OTHER_ANSWER);
        };
        let id = invitation_code(&append).map(|code| Invitation::id_of(conversation, code));
        if let Some(invitation) = group.settings.value().invitations.iter().find(|it| Some(&it.id) == id.as_ref())
            && self.is_barred(invitation.created_by, conversation).await?
        {
            append.terms.change(|terms| terms.inviter_is_barred = true);
        }
        self.ask(key, &Call::Append(append)).await
    }

    async fn is_barred(&self, user: UserId, conversation: ConversationId) -> Result<bool, Failure> {
        let call = |slot| Call::Profiles { slot, users: vec![user] };
        match self.routes.hold(Key::User(user), call, self.deadline, self.trace).await.0.into() {
            Outcome::Answered(Answer::Profiles(found)) => Ok(found.iter().any(|it| {
                it.disabled || it.fields.value().sanctions.writing(conversation, unix_ms()) != Writing::Free
            })),
            Outcome::Answered(_) => Err(OTHER_ANSWER),
            Outcome::Failed(failure) => Err(failure),
        }
    }

    async fn unwilling(&self, adder: UserId, users: &[UserId]) -> Result<Vec<UserId>, Failure> {
        let by_slot = self.routes.users_by_slot(users).ok_or(Failure::Hold(HoldReason::NoMap))?;
        let of_slot = |(slot, users)| self.unwilling_of_slot(WhoAddsRead { slot, adder, users });
        stream::iter(by_slot).map(of_slot).buffer_unordered(OWNERS_AT_ONCE).try_concat().await
    }

    async fn unwilling_of_slot(&self, read: WhoAddsRead) -> Result<Vec<UserId>, Failure> {
        let adder = read.adder;
        let Answer::WhoAdds(all) = self.ask(Key::Slot(read.slot), &Call::WhoAdds(read)).await? else {
            return Err(OTHER_ANSWER);
        };
        let mut unwilling = Vec::new();
        for WhoAdds { user, who } in all {
            let is_willing = match who {
                _ if user == adder => true,
                WhoAddsMe::Everybody => true,
                WhoAddsMe::Nobody => false,
                WhoAddsMe::Contacts => {
                    let conversation = DirectPair::new(user, adder).conversation_id();
                    let question = Call::HasWritten { conversation, user };
                    self.ask(Key::Conversation(conversation), &question).await? == Answer::HasWritten(true)
                }
            };
            unwilling.extend((!is_willing).then_some(user));
        }
        Ok(unwilling)
    }

    /// The row of a conversation follows its first event: for a member it is waited for.
    async fn keep(&self, keep: Keep) -> Result<Answer, Failure> {
        let Keep { user, conversation, .. } = keep;
        // The conversation's owner withholds what is cleared, and the row tells the devices. A former member has only the row.
        if let Some(cleared) = keep.change.get().and_then(|it| it.cleared_seq).filter(|seq| seq.get() > 0) {
            let mark = Mark { conversation, user, origin: None, delivered: cleared, read: cleared, cleared };
            match self.ask(Key::Conversation(conversation), &Call::Mark(mark)).await {
                Ok(_) | Err(Failure::Refused(Refusal::NotFound)) => {}
                Err(failure) => return Err(failure),
            }
        }
        let membership = Call::Conversation(ConversationRead { conversation, reader: Reader::Member(user) });
        let (call, mut failures) = (Call::Keep(Box::new(keep)), 0);
        loop {
            match self.ask(Key::User(user), &call).await {
                Err(Failure::Refused(Refusal::NotFound)) => {
                    self.ask(Key::Conversation(conversation), &membership).await?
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

    async fn threads(&self, read: &ThreadsRead) -> Result<Answer, Failure> {
        let ThreadsRead { conversation, user, .. } = *read;
        let Answer::Keep(kept) = self.keep(keep(user, conversation, KeptChange::default())).await? else {
            return Err(OTHER_ANSWER);
        };
        let read = ThreadsRead { conversation, user, marks: kept.value().threads_read };
        self.ask(Key::Conversation(conversation), &Call::Threads(read)).await
    }

    /// Who is no member learns that now. All other rights count when the message is sent.
    async fn schedule(&self, change: &ScheduleChange, call: &Call) -> Result<Answer, Failure> {
        if let ScheduleChange::Set { append: Append { conversation, sender, direct_peer: None, .. }, .. } = *change {
            let membership = Call::Conversation(ConversationRead { conversation, reader: Reader::Member(sender) });
            self.ask(Key::Conversation(conversation), &membership).await?;
        }
        self.ask(Key::User(change.user()), call).await
    }

    /// A mute is part of the kept state too. It holds without, for a conversation that the user does not have yet.
    async fn set_notifications(&self, change: &SetNotifications) -> Result<Answer, Failure> {
        let answer = self.ask(Key::User(change.user), &Call::SetNotifications(change.clone())).await?;
        let Some(Mute { conversation, until_ms }) = change.mute.filter(|_| self.routes.level() >= OPEN_FIELDS) else {
            return Ok(answer);
        };
        let muted = KeptChange { muted_until_ms: Some(until_ms), ..KeptChange::default() };
        match self.keep(keep(change.user, conversation, muted)).await {
            Ok(_) | Err(Failure::Refused(Refusal::NotFound)) => Ok(answer),
            Err(failure) => Err(failure),
        }
    }
}

fn keep(user: UserId, conversation: ConversationId, change: KeptChange) -> Keep {
    Keep { user, conversation, origin: None, change: Open::new(change), threads_read: Vec::new() }
}
