//! Runs a write that [moderation](crate::moderation) has flagged.
//!
//! A write that is stopped still goes to the conversation's owner, as `Withheld`: it may be the retry of a committed one, which gets
//! its first answer whatever the rules are now.

use sha2::{Digest, Sha256};
use tertulia_cluster_client::Key;
use tertulia_runtime::clock::unix_ms;
use tertulia_shard_map::EventId;
use tertulia_wire::{
    MessageBody, ScreenedMessage, WebhookJob,
    client::{ErrorReply, Moderation, ModerationKind},
    cluster::{Action, Append, Approach, Call, CallReply, Refusal, ScheduleChange, StrangersRead, Treatment, call},
    decode_message, encode_message,
    reports::ReportOutcome,
};

use super::{Failure, Outcome, Routed, Work, screened_profile::ScreenedProfile, steps::Steps};
use crate::{
    limits::{self, LimitKey},
    metrics::SCREENED,
    moderation::{HOOK_RULE, HookInput, HookVerdict, Masked, Names, Objection, Screen, Stop, cannot_check},
};

/// A write, and what moderation has found.
#[derive(Debug, Clone, PartialEq)]
pub struct Screened {
    pub append: Append,
    /// Set for a message that is being scheduled.
    pub send_at_ms: Option<i64>,
    pub objection: Box<Objection>,
}

impl Work {
    /// Applies moderation to work that writes. Other work is returned unchanged.
    #[must_use]
    pub fn screened(mut self, screen: Screen<'_>) -> Self {
        if let Self::Call(Routed { call: Call::Live(live), .. }) = &mut self {
            match screen.hides(live) {
                Ok(is_private) => live.is_private = is_private,
                Err(error) => return Self::Barred(Box::new(error)),
            }
        }
        let (append, send_at_ms) = match &self {
            Self::Call(Routed { call: Call::Append(append), .. }) => (&**append, None),
            Self::Call(Routed { call: Call::ChangeSchedule(change), .. }) => match &**change {
                ScheduleChange::Set { append, send_at_ms } => (append, Some(*send_at_ms)),
                ScheduleChange::Cancel { .. } => return self,
            },
            Self::Call(Routed { call: Call::SetProfile(change), .. }) => {
                return ScreenedProfile::of(change, screen).map(Box::new).map_or(self, Self::ScreenedProfile);
            }
            _ => return self,
        };
        match screen.examine(append) {
            Some(objection) => Self::Screened(Box::new(Screened { append: append.clone(), send_at_ms, objection })),
            None => self,
        }
    }
}

impl Screened {
    /// The limits that the write counts against, the strictest first.
    pub(super) fn limit_keys(&self) -> impl Iterator<Item = LimitKey> + use<> {
        let is_limited = self.objection.is_new_user && matches!(self.append.action, Action::Message { .. });
        let of_new_user = is_limited.then_some(LimitKey::of_user(self.append.sender, limits::Action::NewUserSend));
        of_new_user.into_iter().chain(LimitKey::of(&self.routed(self.append.clone()).call))
    }

    pub(super) async fn carry_out(&self, steps: &Steps<'_>) -> Outcome {
        let (stop, masked) = match self.refusal_of_files(steps).await {
            Ok(None) => self.verdict(steps).await,
            Ok(Some(error)) => (Some(Stop::Forbidden(error)), None),
            Err(failure) => return Outcome::Failed(failure),
        };
        let mut append = self.append.clone();
        if !self.objection.former_ids.is_empty() {
            append.facts.change(|facts| facts.former_ids.clone_from(&self.objection.former_ids));
        }
        let approach = match append.action {
            Action::Create { .. } | Action::Add { .. } => Some(Approach::Reach),
            Action::Ban { .. } | Action::Unban { .. } => Some(Approach::LookUp),
            _ => None,
        };
        if let Some(approach) = approach {
            let read = StrangersRead::new(append.sender, append.action.users().to_vec(), approach);
            match steps.strangers(self.objection.moderation.conversations(), read).await {
                Ok(strangers) => append.facts.change(|facts| facts.unwilling = strangers),
                Err(failure) => return Outcome::Failed(failure),
            }
        }
        if let Some(masked) = &masked {
            append.mask(encode_message(&masked.body));
        }
        if !self.objection.former_ids.is_empty() {
            prove_own_files(&mut append);
        }
        let stop = match stop {
            // Do not hold a shadow-banned user's message for review: releasing it would make it visible.
            Some(Stop::Hold { .. }) if self.objection.is_shadowed && self.send_at_ms.is_none() => None,
            stop => stop,
        };
        match stop {
            Some(stop) => self.stop(steps, append, stop).await,
            None => self.commit(steps, append, masked).await,
        }
    }

    async fn refusal_of_files(&self, steps: &Steps<'_>) -> Result<Option<ErrorReply>, Failure> {
        Ok(match (steps.unreadable_source(&self.append).await?, self.objection.moderation.gone_files()) {
            (None, Some(gone_files)) => gone_files.refusal(&self.append, unix_ms()).await,
            (refusal, _) => refusal,
        })
    }

    /// Decides whether to stop or mask the write, calling the app's hook if necessary.
    async fn verdict(&self, steps: &Steps<'_>) -> (Option<Stop>, Option<Masked>) {
        let Objection { stop, masked, is_new_user, asks_hook, .. } = &*self.objection;
        if !asks_hook {
            return (stop.clone(), masked.clone());
        }
        let (Action::Message { body } | Action::Edit { body, .. }) = &self.append.action else {
            let names = Names::of_conversation(&self.append);
            return (
                self.objection.moderation.ask_hook_about(steps.routes, &self.key(), &names, steps.trace).await,
                None,
            );
        };
        let body = masked.as_ref().map_or_else(|| decode_message(body).unwrap_or_default(), |it| it.body.clone());
        let (key, send_at_ms, is_new_user) = (self.key(), self.send_at_ms, *is_new_user);
        let question = HookInput { key: &key, append: &self.append, body: &body, send_at_ms, is_new_user };
        let (verdict, rule) =
            (self.objection.ask_hook(steps.routes, &question, steps.trace).await, HOOK_RULE.to_owned());
        let stop = match verdict {
            HookVerdict::Allow => None,
            HookVerdict::Mask { content } => {
                // Drop the link preview: the hook cannot mask it, and it may repeat what was removed from the text.
                let body = MessageBody { content: Some(content), link: None, ..body };
                return (None, Some(Masked { rule, body }));
            }
            HookVerdict::Hold { reason } => Some(Stop::Hold { rule, reason }),
            HookVerdict::Refuse { reason } => {
                Some(Stop::Refuse { rule, for_sender: Moderation::new(ModerationKind::Refused, reason) })
            }
            HookVerdict::Retry => Some(Stop::Barred(cannot_check())),
        };
        (stop, masked.clone())
    }

    async fn commit(&self, steps: &Steps<'_>, mut append: Append, masked: Option<Masked>) -> Outcome {
        // A scheduled message is subject to the sanctions in force when it is due, not to today's.
        let is_shadowed = self.objection.is_shadowed && self.send_at_ms.is_none();
        if is_shadowed {
            append.moderate(Treatment::Shadowed);
        }
        let outcome = self.send(steps, append).await;
        let event = match &outcome {
            // There is no record if this is the retry of a message that was committed unmasked.
            Outcome::Answered(CallReply::Append(appended)) => appended.record.as_ref().map(|it| Some(it.id)),
            Outcome::Answered(_) => Some(None),
            Outcome::Failed(_) => return outcome,
        };
        if is_shadowed {
            count("shadowed", "sanction");
        }
        if let Some((masked, event)) = masked.zip(event) {
            count("masked", &masked.rule);
            self.objection.moderation.announce(WebhookJob::MessageMasked(self.described(masked.rule, event)));
        }
        outcome
    }

    async fn stop(&self, steps: &Steps<'_>, append: Append, stop: Stop) -> Outcome {
        if self.send_at_ms.is_none() {
            let mut withheld = append.clone();
            withheld.moderate(Treatment::Withheld);
            match self.send(steps, withheld).await {
                Outcome::Failed(Failure::Refused(Refusal::Withheld)) => {}
                other => return other,
            }
        }
        let error = match stop {
            Stop::Forbidden(error) => error,
            Stop::Barred(error) if error.retryable => error,
            Stop::Barred(error) => {
                count("refused", "sanction");
                error
            }
            Stop::Hold { rule, reason } if self.send_at_ms.is_none() => match hold(steps, append, &rule).await {
                Ok(kind) => Moderation::new(kind, reason).into(),
                Err(failure) => return Outcome::Failed(failure),
            },
            // A scheduled message is refused instead of held, because releasing it would send it early.
            Stop::Hold { rule, reason } => self.refuse(rule, Moderation::new(ModerationKind::Refused, reason)),
            Stop::Refuse { rule, for_sender } => self.refuse(rule, for_sender),
        };
        Outcome::Failed(Failure::Stopped(Box::new(error)))
    }

    fn refuse(&self, rule: String, for_sender: Moderation) -> ErrorReply {
        count("refused", &rule);
        if matches!(self.append.action, Action::Message { .. } | Action::Edit { .. }) {
            self.objection.moderation.announce(WebhookJob::MessageRefused(self.described(rule, None)));
        }
        for_sender.into()
    }

    async fn send(&self, steps: &Steps<'_>, append: Append) -> Outcome {
        let Routed { key, call } = self.routed(append);
        steps.take(key, &call).await
    }

    fn routed(&self, append: Append) -> Routed {
        match self.send_at_ms {
            None => Routed { key: Key::Conversation(append.conversation), call: Call::Append(Box::new(append)) },
            Some(send_at_ms) => {
                let key = Key::User(append.sender);
                Routed { key, call: Call::ChangeSchedule(Box::new(ScheduleChange::Set { append, send_at_ms })) }
            }
        }
    }

    fn described(&self, rule: String, event: Option<EventId>) -> ScreenedMessage {
        ScreenedMessage {
            key: self.key(),
            user: self.append.sender,
            conversation: self.append.conversation,
            event,
            rule,
        }
    }

    /// An idempotency key, which is the same for all retries of this write.
    fn key(&self) -> String {
        let Append { conversation, sender, temp_id, action, facts, .. } = &self.append;
        let mut hash = Sha256::new().chain_update(conversation.to_bytes()).chain_update(sender.to_bytes());
        hash.update(temp_id);
        hash.update([0]);
        action.payload(|piece| hash.update(piece));
        hash.update(facts.get().and_then(|it| it.settings.bytes()).unwrap_or_default());
        hash.finalize()[..16].iter().map(|byte| format!("{byte:02x}")).collect()
    }
}

/// Queues the write for review by moderators. Returns the status to report to its sender.
async fn hold(steps: &Steps<'_>, append: Append, rule: &str) -> Result<ModerationKind, Failure> {
    let summary = steps.ask(Key::User(append.sender), call::reports::Hold { append, rule: rule.to_owned() }).await?;
    // A retry may come after the review. A released message that has not failed is about to be committed.
    if summary.resolution.is_some_and(|it| it.outcome == ReportOutcome::Discarded || it.failed.is_some()) {
        return Ok(ModerationKind::Refused);
    }
    count("held", rule);
    Ok(ModerationKind::Held)
}

/// Marks the editor's own files in an edit as checked. The message keeps its sender, who may be the editor's former
/// account, and readers get another uploader's file only if it is marked. The files' real receipts were verified when
/// the command arrived.
fn prove_own_files(append: &mut Append) {
    let Action::Edit { body, .. } = &append.action else { return };
    let Some(mut message) = decode_message(body).ok().filter(|it| !it.attachments.is_empty()) else { return };
    message.prove_files_of(append.sender);
    append.mask(encode_message(&message));
}

pub(super) fn count(action: &'static str, rule: &str) {
    metrics::counter!(SCREENED, "action" => action, "rule" => rule.to_owned()).increment(1);
}
