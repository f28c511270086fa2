//! Checks that a webhook `message.unread` is still needed.
//!
//! Its job is for the first message of a run, which the conversation's owner has picked without knowing the user's blocks, mute and
//! choice. If those rule the message out, the run is made to begin with the first that they do not (ADR 45).

use std::collections::HashSet;

use tertulia_cluster_client::{Key, Routes, Unanswered};
use tertulia_queue::WebhookQueues;
use tertulia_runtime::clock::unix_ms;
use tertulia_shard_map::{Seq, UserId};
use tertulia_wire::{
    EventRecord, WebhookJob,
    cluster::{HistoryRange, HistoryRead, LEVEL, Reader, Refusal, StillUnread, Unneeded, UnreadCheck, call},
    decode_message,
    limits::HISTORY_PAGE_MAX,
};

use super::EarlyExit;
use crate::{ask::ask, badge::Badge, jobs::JobOutcome};

/// How many pages after a message are searched for the next one. Beyond them, the run begins with a later message.
const PAGES_MAX: usize = 5;

#[derive(Clone, Default)]
pub struct UnreadSettings {
    /// How old a message is when the conversation's owner looks at it.
    pub after_ms: i64,
    pub queues: WebhookQueues,
}

pub(super) struct Run<'a> {
    pub routes: &'a Routes,
    pub settings: &'a UnreadSettings,
    pub user: UserId,
}

/// What the mailbox's answers so far rule out.
#[derive(Default)]
struct RuledOut {
    senders: HashSet<UserId>,
    ordinary: bool,
    mentions: bool,
}

impl RuledOut {
    /// Returns whether the answer rules the message out.
    fn learn(&mut self, check: &UnreadCheck, answer: StillUnread) -> bool {
        match answer {
            StillUnread::No(Unneeded::Blocked) => _ = self.senders.insert(check.sender),
            StillUnread::No(Unneeded::Muted) => (self.ordinary, self.mentions) = (true, check.mentioned),
            _ => return false,
        }
        true
    }

    fn has(&self, check: &UnreadCheck) -> bool {
        self.senders.contains(&check.sender) || if check.mentioned { self.mentions } else { self.ordinary }
    }
}

impl Run<'_> {
    /// The user's unread count in the conversation of the run's first message.
    pub async fn unread(&self, first: &EventRecord) -> Result<u64, EarlyExit> {
        let (check, conversation) = (self.check(first), first.conversation);
        match ask(self.routes, None, Key::User(self.user), check).await? {
            StillUnread::Yes { .. } if self.is_bot().await => Err(EarlyExit(JobOutcome::Finished("bot"))),
            StillUnread::Yes { unread } => {
                let badge = Badge::count(self.routes, self.user, Some(conversation), None).await?;
                Ok(badge.of(conversation).map_or(unread, |(counted, _)| counted))
            }
            answer @ StillUnread::No(reason) => {
                let mut ruled_out = RuledOut::default();
                if ruled_out.learn(&check, answer) && self.routes.level() >= LEVEL {
                    match self.begin_later(first, ruled_out).await {
                        Ok(next) => self.offer(next).await?,
                        Err(Unanswered::Refused(Refusal::NotFound)) => {}
                        Err(unanswered) => return Err(unanswered.into()),
                    }
                }
                Err(EarlyExit(JobOutcome::Finished(reason.as_str())))
            }
            StillUnread::NotDelivered => {
                Err(EarlyExit(JobOutcome::again("the message has not reached the user's mailbox")))
            }
        }
    }

    fn check(&self, message: &EventRecord) -> UnreadCheck {
        let mentioned = self.routes.level() >= LEVEL
            && decode_message(&message.body).is_ok_and(|it| it.mentions_all || it.mentions.contains(&self.user));
        let EventRecord { conversation, seq, sender, .. } = *message;
        UnreadCheck { user: self.user, conversation, seq, sender, mentioned }
    }

    /// Has the conversation's owner skip what is ruled out. Returns the message that begins the run then, if it exists yet.
    async fn begin_later(&self, first: &EventRecord, ruled_out: RuledOut) -> Result<Option<EventRecord>, Unanswered> {
        let (up_to, next) = self.next(first, ruled_out).await?;
        let skip = call::notify::SkipUnread { conversation: first.conversation, user: self.user, up_to };
        ask(self.routes, None, Key::Conversation(first.conversation), skip).await.map(|()| next)
    }

    /// The first later message that is not ruled out, and the last event before it.
    async fn next(
        &self,
        first: &EventRecord,
        mut ruled_out: RuledOut,
    ) -> Result<(Seq, Option<EventRecord>), Unanswered> {
        let (conversation, reader) = (first.conversation, Reader::Member(self.user));
        let (mut after, mut last_seq) = (first.seq, first.seq);
        for _ in 0..PAGES_MAX {
            let read = HistoryRead { conversation, reader, range: HistoryRange::After(after), limit: HISTORY_PAGE_MAX };
            let page = ask(self.routes, None, Key::Conversation(conversation), read).await?;
            for event in page.events {
                let is_news = event.counts_as_message() && !event.is_imported() && !event.body.is_empty();
                if let Some(check) = (is_news && event.sender != self.user).then(|| self.check(&event))
                    && !ruled_out.has(&check)
                    && !ruled_out.learn(&check, ask(self.routes, None, Key::User(self.user), check).await?)
                {
                    return Ok((after, Some(event)));
                }
                after = event.seq;
            }
            last_seq = page.last_seq;
            if !page.has_more || ruled_out.mentions {
                break;
            }
        }
        Ok((last_seq, None))
    }

    /// Queues the webhook for a message that the conversation's owner may have passed already. The queue takes each only once.
    async fn offer(&self, next: Option<EventRecord>) -> Result<(), EarlyExit> {
        let Some(next) = next.filter(|it| it.created_at_ms <= unix_ms() - self.settings.after_ms) else {
            return Ok(());
        };
        let (user, conversation, seq, event) = (self.user, next.conversation, next.seq, next.id);
        let offered = self.settings.queues.offer(&[WebhookJob::MessageUnread { user, conversation, seq, event }]).await;
        offered.map(drop).map_err(|error| EarlyExit(JobOutcome::again(error.to_string())))
    }

    /// False if the profile cannot be read, so that in doubt the webhook is sent.
    async fn is_bot(&self) -> bool {
        let Self { routes, user, .. } = *self;
        let Some(slot) = routes.map().map(|map| map.slot_of_user(user)) else { return false };
        let profiles = ask(routes, None, Key::User(user), call::Profiles { slot, users: vec![user] }).await;
        profiles.is_ok_and(|all| all.iter().any(|it| it.public().bot))
    }
}
