//! A user's own state of a conversation. It is shared by the user's devices and hidden from other members.

use serde::{Deserialize, Serialize};
use tertulia_shard_map::{ConversationId, Seq};

use super::UnreadableRange;
use super::{ErrorReply, Notify, UnixMs, validate::in_range};
use crate::{
    Custom,
    checks::{bad, check_custom, check_lines},
    fields::fields,
    level::LEVEL,
    limits::{DRAFT_BYTES, THREADS_MAX},
};

fields! {
    /// A user's own state of a conversation.
    state Kept {
        /// Grows with each change. Of two copies, the one with the higher `version` is newer.
        version: u64,
        /// The read marks of threads, highest first.
        threads_read: Vec<ThreadMark>,
        /// Messages that the user cannot decrypt, and the user's own that others cannot. Absent if there are none.
        #[serde(skip_serializing_if = "Vec::is_empty")]
        unreadable: Vec<UnreadableRange>,
        /// The group's setting `notify`. Absent if it is `unset`.
        #[serde(skip_serializing_if = "Notify::is_unset")]
        default_notify: Notify,
    }
    /// A change to the user's own state of a conversation. Omitted fields keep their values.
    change KeptChange at "change.";

    pinned: bool = false;
    archived: bool = false;
    /// Hides the conversation until it has an event after this one. 0: not hidden.
    hidden_seq: Seq = Seq::ZERO, checked by check_seq;
    marked_unread: bool = false;
    /// No notifications until this time, except for mentions. 0: not muted.
    muted_until_ms: i64 = 0, checked by check_until, described as UnixMs;
    /// Unsent text of up to 4,096 bytes. The server can read it: keep drafts of encrypted conversations on the device.
    draft: String = String::new(), checked by check_draft;
    /// The app's own data.
    custom: Custom = Custom::default(), checked by check_custom;
    /// Clears the history up to this event, and marks it as read, with a receipt. It only grows.
    cleared_seq: Seq = Seq::ZERO, checked by check_seq;
    /// Which messages notify the user, and count for the badge. `unset` follows the group's default.
    notify: Notify = Notify::Unset, since LEVEL, omitted if "Notify::is_unset";
}

fn check_seq(field: &str, seq: &Seq) -> Result<(), ErrorReply> {
    in_range(field, *seq).map(drop)
}

fn check_until(field: &str, ms: &i64) -> Result<(), ErrorReply> {
    UnixMs::new(*ms).checked_or_zero(field).map(drop)
}

fn check_draft(field: &str, text: &str) -> Result<(), ErrorReply> {
    check_lines(field, text, DRAFT_BYTES)
}

/// The user has read a thread up to `read_seq`.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub struct ThreadMark {
    /// The `seq` of the thread's first message.
    pub thread_seq: Seq,
    /// The thread is read up to this event.
    pub read_seq: Seq,
}

impl ThreadMark {
    /// Merges marks, which only grow. Above [`THREADS_MAX`] the lowest are dropped.
    pub fn merge(marks: &mut Vec<Self>, more: &[Self]) {
        marks.extend(more);
        marks.sort_unstable_by_key(|mark| (mark.thread_seq, std::cmp::Reverse(mark.read_seq)));
        marks.dedup_by_key(|mark| mark.thread_seq);
        marks.sort_by_key(|mark| std::cmp::Reverse(mark.read_seq));
        marks.truncate(THREADS_MAX);
    }

    /// The position up to which a thread without a mark counts as read, because its mark may have been dropped.
    pub fn floor(marks: &[Self]) -> Seq {
        marks.get(THREADS_MAX - 1).map_or(Seq::ZERO, |lowest| lowest.read_seq)
    }
}

/// `conversation:keep`: changes the user's own state of a conversation.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub struct KeepConversation {
    pub conversation_id: ConversationId,
    #[serde(default, skip_serializing_if = "KeptChange::is_empty")]
    pub change: KeptChange,
    /// Up to 50 read marks of threads.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub threads_read: Vec<ThreadMark>,
    /// Changes `unreadable` in the kept states of both its users, who must be members.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub unreadable: Option<UnreadableRange>,
}

impl KeepConversation {
    pub const fn new(conversation_id: ConversationId, change: KeptChange) -> Self {
        Self { conversation_id, change, threads_read: Vec::new(), unreadable: None }
    }

    pub fn validate(&self) -> Result<(), ErrorReply> {
        if self.threads_read.len() > THREADS_MAX {
            return Err(bad(format!(
                "`data.threads_read`: {} threads, at most {THREADS_MAX} are allowed",
                self.threads_read.len()
            )));
        }
        self.threads_read.iter().try_for_each(|mark| check_seq("threads_read", &mark.thread_seq.max(mark.read_seq)))?;
        self.change.validate()
    }
}

impl Kept {
    /// Applies a change. It does not touch `version`, which the server sets.
    pub fn apply(&mut self, change: &KeptChange, threads_read: &[ThreadMark]) {
        let cleared_seq = self.cleared_seq;
        change.apply(self);
        self.cleared_seq = self.cleared_seq.max(cleared_seq);
        ThreadMark::merge(&mut self.threads_read, threads_read);
    }

    /// Which messages notify the user: their own choice, or else the default. A room's followers have no default but `All`.
    pub const fn notify_in_effect(&self, is_large_group: bool, follows: bool) -> Notify {
        let built_in = if is_large_group { Notify::Mentions } else { Notify::All };
        self.notify.or(if follows { Notify::All } else { self.default_notify.or(built_in) })
    }

    pub fn is_hidden_at(&self, last_seq: Seq) -> bool {
        self.hidden_seq > Seq::ZERO && self.hidden_seq >= last_seq
    }
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct KeptConversation {
    pub conversation_id: ConversationId,
    pub kept: Kept,
}

#[cfg(test)]
mod tests {
    use super::*;

    fn mark(thread: u64, read: u64) -> ThreadMark {
        ThreadMark { thread_seq: Seq::new(thread), read_seq: Seq::new(read) }
    }

    #[test]
    fn thread_read_marks_only_advance_and_evicting_one_raises_the_default_for_other_threads() {
        let mut marks = vec![mark(1, 7)];
        ThreadMark::merge(&mut marks, &[mark(1, 5), mark(2, 9)]);
        assert_eq!((&marks[..], ThreadMark::floor(&marks)), (&[mark(2, 9), mark(1, 7)][..], Seq::ZERO));
        let later: Vec<_> = (1..THREADS_MAX as u64).map(|it| mark(100 + it, 200 + it)).collect();
        ThreadMark::merge(&mut marks, &later);
        assert_eq!((marks.len(), ThreadMark::floor(&marks)), (THREADS_MAX, Seq::new(9)));
    }
}
