//! Handles [`NotifyCall`]s, and explains why a user got no notification.
//!
//! Most messages never become a job, because a session acknowledges them or the user has no device. Recording those
//! would cost a write per message, so their reasons are inferred when somebody asks (ADR 49).

use std::{sync::Arc, time::Duration};

use futures_util::future::join_all;
use tertulia_runtime::rpc::Responder;
use tertulia_shard_map::{ConversationId, Seq, Slot, UserId};
use tertulia_wire::{
    Open, Trace,
    cluster::{
        CallReply, ConversationHeading, ConversationRead, ConversationSubject, GroupSize, InboxRead, InboxRow,
        ListCall, ListReply, NotifyCall, NotifyReply, PUSH_ATTEMPTS_KEPT, PushAttempt, PushExplanation, PushSubject,
        Reader, Refusal, UnreadSpan,
        call::notify::{Choose, SkipUnread},
    },
};
use tokio::time::timeout;

use super::{
    NodeService, Shared,
    calls::pass,
    lists::unread_spans,
    mailboxes::{flush, inbox, read_mailbox},
    notifications::record,
};
use crate::{
    cluster::slots::Serving,
    jobs::notify::{Item, NotificationNeed},
    log::append::Request,
    mailbox::{Mailbox, Part},
    store::{
        StoredAttempts, StoredDevice,
        entry::{is_announcement, mentions},
    },
};

/// An explanation covers this many of the user's newest conversations, and this many events of each.
const CONVERSATIONS: u32 = 10;
const EVENTS: u32 = 5;
/// The timeout for asking the mailboxes, or a conversation's owner.
const LOOKUP_TIMEOUT: Duration = Duration::from_secs(2);

/// A call about one user, on the slot that it was routed to.
struct UserCall {
    shared: Arc<Shared>,
    slot: Slot,
    serving: Serving,
    user: UserId,
}

impl NodeService {
    pub(super) fn notify_call(&self, trace: Option<Trace>, call: NotifyCall, reply: Responder) {
        let (user, place) = match call {
            NotifyCall::Unread { user } => return self.unread_for_icon(trace, user, reply),
            NotifyCall::Counts { user, spans, blocked } => {
                return self.list_call(trace, ListCall::Counts { user, spans, blocked }, reply);
            }
            NotifyCall::Choose { conversation, user, notify } => {
                return self.write(Request::Choose(Choose { conversation, user, notify }), trace, reply);
            }
            NotifyCall::SkipUnread { conversation, user, up_to } => {
                return self.write(Request::SkipUnread(SkipUnread { conversation, user, up_to }), trace, reply);
            }
            NotifyCall::Bulletin { slots, news } => {
                let Some(map) = self.shared.map.borrow().clone() else { return reply.refuse(Refusal::NotServing) };
                return self.shared.notify.bulletin(slots, news, map.slot_count(), reply);
            }
            NotifyCall::Heading { user, conversation } => {
                (user, self.slot(|map| map.slot_of_conversation(conversation)))
            }
            NotifyCall::Targets { user }
            | NotifyCall::Record { user, .. }
            | NotifyCall::Attempts { user }
            | NotifyCall::FirstPending { user, .. }
            | NotifyCall::Explain { user } => (user, self.slot(|map| map.slot_of_user(user))),
        };
        match place {
            Ok((slot, serving)) => self.read(serving, trace, reply, |shared| async move {
                let about = UserCall { shared, slot, serving, user };
                Ok(CallReply::Notify(Box::new(about.answer(call).await?)))
            }),
            Err(refusal) => reply.refuse(refusal),
        }
    }

    /// A worker asks this before it sends a number, which must be corrected when one of these conversations counts less.
    fn unread_for_icon(&self, trace: Option<Trace>, user: UserId, reply: Responder) {
        pass(self.of_user(user), reply, |slot, serving, reply| {
            self.read(serving, trace, reply, |shared| async move {
                let unread = unread_spans(&shared, (slot, serving), user, false).await?;
                let read = |span: &UnreadSpan| Item { slot, user, conversation: span.conversation, seq: span.read_seq };
                shared.notify.counted(unread.spans.iter().map(read).collect());
                Ok(CallReply::List(Box::new(ListReply::Unread(unread))))
            });
        });
    }
}

impl UserCall {
    async fn answer(&self, call: NotifyCall) -> Result<NotifyReply, Refusal> {
        match call {
            NotifyCall::Heading { conversation, .. } => self.heading(conversation).await.map(NotifyReply::Heading),
            NotifyCall::Targets { .. } => self.targets().await,
            NotifyCall::Record { user, attempts } => {
                let attempts = attempts.into_iter().take(PUSH_ATTEMPTS_KEPT).map(PushAttempt::bounded).collect();
                self.shared.notify.record((self.slot, self.serving.epoch, self.serving.store), user, attempts);
                Ok(NotifyReply::Recorded)
            }
            NotifyCall::Attempts { .. } => Ok(NotifyReply::Attempts(self.stored().await?.attempts)),
            NotifyCall::Explain { .. } => self.explain().await.map(NotifyReply::Explained),
            NotifyCall::FirstPending { conversation, .. } => {
                self.first_pending(conversation).await.map(NotifyReply::FirstPending)
            }
            NotifyCall::Unread { .. }
            | NotifyCall::Counts { .. }
            | NotifyCall::Choose { .. }
            | NotifyCall::SkipUnread { .. }
            | NotifyCall::Bulletin { .. } => Err(Refusal::Internal),
        }
    }

    /// Waits for the inbox writer, because a session can have a message before its notification is pending. In a large group that
    /// can take a minute, so there all messages count as pending.
    async fn first_pending(&self, conversation: ConversationId) -> Result<Option<Seq>, Refusal> {
        let Self { ref shared, slot, serving, user } = *self;
        let is_large = move |mailbox: &Mailbox| mailbox.is_in_large_group(conversation);
        if conversation.is_direct() {
            flush(shared, slot, serving.store, user).await?;
        } else if read_mailbox(shared, (slot, serving), (user, Part::Head), is_large).await? {
            return Ok(Some(Seq::ZERO.next()));
        }
        shared.notify.first_pending(slot, user, conversation).await.ok_or(Refusal::NotServing)
    }

    async fn heading(&self, conversation: ConversationId) -> Result<ConversationHeading, Refusal> {
        let read = ConversationRead { conversation, reader: Reader::Member(self.user) };
        let found = self.shared.store(self.serving)?.heading((self.slot, self.serving.epoch), &read).await;
        let (group, settings) = found.map_err(|error| self.shared.refusal(&error))?.ok_or(Refusal::NotFound)?;
        let settings = settings.value();
        let subject = match group {
            Some(_) => ConversationSubject::default(),
            None => ConversationSubject { title: settings.title, picture_url: settings.picture_url },
        };
        Ok(ConversationHeading { group, r#type: settings.r#type, subject: Open::new(subject) })
    }

    async fn devices(&self) -> Result<Vec<StoredDevice>, Refusal> {
        let devices = self.shared.store(self.serving)?.devices(self.slot, self.serving.epoch, self.user).await;
        devices.map_err(|error| self.shared.refusal(&error))
    }

    async fn stored(&self) -> Result<StoredAttempts, Refusal> {
        let stored = self.shared.store(self.serving)?.push_attempts(self.slot, self.serving.epoch, self.user).await;
        stored.map_err(|error| self.shared.refusal(&error))
    }

    /// The devices to notify. A disabled or banned user has none.
    async fn targets(&self) -> Result<NotifyReply, Refusal> {
        let Self { ref shared, slot, serving, user } = *self;
        let none = ConversationId::from_u128(0);
        let facts = shared.store(serving)?.notice_facts(slot, serving.epoch, user, none, user).await;
        let (facts, devices) = facts.map_err(|error| shared.refusal(&error))?;
        let devices = if facts.disabled { Vec::new() } else { devices };
        let sessions = timeout(LOOKUP_TIMEOUT, shared.mailboxes.sessions_of(slot, user)).await;
        let sessions = sessions.ok().flatten().unwrap_or_default();
        let is_connected =
            |it: &&StoredDevice| it.sign_in.is_some_and(|own| sessions.iter().any(|it| it.sign_in.is_same(&own)));
        let connected = devices.iter().filter(is_connected).map(|it| it.device).collect();
        Ok(NotifyReply::Targets { devices: devices.into_iter().map(StoredDevice::for_worker).collect(), connected })
    }

    async fn explain(&self) -> Result<PushExplanation, Refusal> {
        let (devices, stored) = (self.devices().await?, self.stored().await?);
        let newest = InboxRead { user: self.user, before: None, limit: CONVERSATIONS };
        let page = inbox(self.shared.clone(), self.slot, self.serving, newest).await?;
        let asked: Vec<_> = page.rows.iter().map(|row| timeout(LOOKUP_TIMEOUT, self.infer(row, &stored))).collect();
        let inferred = join_all(asked).await.into_iter().filter_map(|it| it.ok().flatten()).flatten().collect();
        Ok(PushExplanation { devices: devices.into_iter().map(record).collect(), recorded: stored.attempts, inferred })
    }

    /// Infers why a conversation's newest messages caused no notification. `None` if the user is not a member, or the
    /// conversation's owner does not answer.
    async fn infer(&self, row: &InboxRow, stored: &StoredAttempts) -> Option<Vec<PushAttempt>> {
        let Self { ref shared, slot, user, .. } = *self;
        let conversation = row.conversation;
        let marks = shared.peers.marks(conversation, user).await.ok()??;
        // Only the newest attempts are stored, so nothing can be inferred about messages before the oldest one.
        let known_since_ms = stored.attempts.get(PUSH_ATTEMPTS_KEPT - 1).map_or(0, |oldest| oldest.at_ms);
        let mut inferred = Vec::new();
        for event in shared.peers.latest_events(conversation, Reader::Mailbox(user), EVENTS).await? {
            let (seq, at_ms) = (event.seq, event.created_at_ms);
            let subject = PushSubject::Message(conversation, seq);
            let is_news = event.kind.counts_as_message() && event.sender != user && !event.is_imported();
            if !is_news || at_ms <= known_since_ms || stored.attempts.iter().any(|it| it.subject == subject) {
                continue;
            }
            let mentioned = mentions(event.kind, &event.body);
            let is_mention = mentioned.all || mentioned.users.contains(&user);
            let is_announced = row.is_of_follower()
                && is_announcement(
                    &event,
                    shared.peers.marks(conversation, event.sender).await.ok()?.map(|it| it.role),
                );
            let outcome = if !shared.notify.is_on() {
                "push_off"
            } else if stored.has_device_since_ms.is_none_or(|since_ms| since_ms > at_ms) {
                "no_device"
            } else if event.is_silent() {
                "silent"
            } else if !row.notify().admits(is_mention) {
                "muted"
            } else if row.size == GroupSize::Large && !is_announced && !is_mention {
                "large_group"
            } else if marks.delivered_seq.max(marks.read_seq) >= seq {
                "seen"
            } else if let Some(NotificationNeed::Unneeded | NotificationNeed::Replaced) =
                shared.notify.wants(Item { slot, user, conversation, seq }).await
            {
                "unknown"
            } else {
                "waiting"
            };
            inferred.push(PushAttempt { at_ms, subject, device: None, outcome: outcome.to_owned(), detail: None });
        }
        Some(inferred)
    }
}
