//! Computes a command's effect on retention: a new message's timer, and when the conversation is next swept. Pure.
//!
//! A conversation without retention settings adds nothing to a batch.

use tertulia_wire::client::{ConversationSettings, Timer, TimerStart};

use super::{context::CommandContext, conversation::Conversation};
use crate::store::WrittenExpiry;

const DAY_MS: i64 = 86_400_000;
/// The delay before messages beyond `retention_messages` are removed, so that one sweep removes several.
const SURPLUS_WAITS_MS: i64 = 2_000;

impl Conversation {
    /// The timer of a new message. A large group and an audience have no receipts, so there it is counted from sending.
    ///
    /// An agent's answer can repeat its question, so the question's timer applies if it is the shorter one.
    pub fn timer(&self, of_question: Option<Timer>) -> Option<Timer> {
        let current = self.settings.get().and_then(|it| it.timer());
        let timer = current.into_iter().chain(of_question).min_by_key(|it| it.after_s)?;
        Some(if self.is_large() || self.is_room() { Timer { from: TimerStart::Sending, ..timer } } else { timer })
    }
}

/// Why a conversation may need retention.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Cause {
    Event { timer: Option<Timer> },
    Reading,
    NewRules,
}

pub fn note(context: &mut CommandContext<'_, '_>, cause: Cause) {
    let conversation = &*context.conversation;
    let timer = if let Cause::Event { timer } = cause { timer } else { None };
    let settings = match conversation.settings.get() {
        Some(settings) => settings,
        // An imported message brings its own timer.
        None if timer.is_some() => &ConversationSettings::default(),
        None => return,
    };
    let (keep_ms, keep_messages) = rules(settings);
    let now_ms = context.moment.now_ms;
    let due_at_ms = match cause {
        Cause::NewRules => Some(now_ms),
        Cause::Reading => None,
        Cause::Event { .. } => {
            let has_surplus = keep_messages.is_some_and(|count| conversation.message_no.get() > count.unsigned_abs());
            let by_age = keep_ms.map(|keep_ms| context.at_ms.saturating_add(keep_ms));
            by_age.into_iter().chain(has_surplus.then_some(now_ms + SURPLUS_WAITS_MS)).min()
        }
    };
    // Any event can start read timers: the last member who has not read may leave, or the group may become large, and
    // large groups do not wait for readers.
    let may_start_timers = settings.had_read_timers && !(conversation.is_large() && cause == Cause::Reading);
    let read_at_ms = may_start_timers.then_some(now_ms);
    if due_at_ms.or(read_at_ms).is_some() || timer.is_some() {
        let (slot, conversation) = (context.slot, context.id);
        context.draft.expiry(WrittenExpiry { slot, conversation, keep_ms, keep_messages, due_at_ms, read_at_ms });
    }
}

/// The conversation's retention limits: the age in milliseconds, and the number of messages.
pub fn rules(settings: &ConversationSettings) -> (Option<i64>, Option<i64>) {
    let unless_zero = |number: u32| (number > 0).then_some(i64::from(number));
    (unless_zero(settings.retention_days).map(|days| days * DAY_MS), unless_zero(settings.retention_messages))
}
