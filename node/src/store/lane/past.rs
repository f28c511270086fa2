//! Commits members' history access and choices, followers, bans, polls and deletions of conversations, in the statement of their batch.

use std::sync::OnceLock;

use tertulia_shard_map::{ConversationId, Seq, Slot, UserId};
use tokio_postgres::types::ToSql;

use super::{LaneConnection, collect};
use crate::store::{AppendBatch, StoreError, column, conversation_column, slot_column, user_column};

/// A member's history access, where it differs from the default of all events since joining.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct MemberPast {
    /// The member joined while the group's `history` setting was `all`.
    pub reads_all: bool,
    pub cleared_seq: Seq,
}

/// A rare change of a conversation or its members.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct WrittenPast {
    pub slot: Slot,
    pub conversation: ConversationId,
    pub change: PastChange,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum PastChange {
    Member {
        user: UserId,
        joined_seq: Seq,
        past: MemberPast,
    },
    Banned {
        user: UserId,
        by: UserId,
        at_ms: i64,
        is_locked: bool,
    },
    Unbanned(UserId),
    Deleted(Seq),
    /// Whether the member has chosen to be notified of all messages. `None` follows the group's default.
    Chosen {
        user: UserId,
        joined_seq: Seq,
        listens: Option<bool>,
    },
    /// The user's next run for `message.unread` begins after this event.
    Skipped {
        user: UserId,
        up_to: Seq,
    },
}

impl LaneConnection {
    /// Commits a batch that changes history access, choices, followers, bans or polls, or deletes a conversation. `of_batch` are
    /// the parameters of `statement`, which must be the same in every call.
    pub(super) async fn append_with_past(
        &mut self,
        batch: &AppendBatch,
        statement: &str,
        of_batch: &[&(dyn ToSql + Sync)],
    ) -> Result<(), StoreError> {
        static WHOLE: OnceLock<String> = OnceLock::new();
        let (mut members, mut deletions, mut bans) = (Vec::new(), Vec::new(), Vec::new());
        let (mut choices, mut skips) = (Vec::new(), Vec::new());
        for it in &batch.pasts {
            let (slot, conversation) = (slot_column(it.slot), conversation_column(it.conversation));
            match it.change {
                PastChange::Member { user, joined_seq, past } => {
                    let joined = past.reads_all.then_some(column(joined_seq.get()));
                    members.push((slot, conversation, user_column(user), joined, column(past.cleared_seq.get())));
                }
                PastChange::Banned { user, by, at_ms, is_locked } => {
                    bans.push((slot, conversation, user_column(user), Some(user_column(by)), Some(at_ms), is_locked));
                }
                PastChange::Unbanned(user) => bans.push((slot, conversation, user_column(user), None, None, false)),
                PastChange::Deleted(seq) => deletions.push((slot, conversation, column(seq.get()))),
                PastChange::Chosen { user, joined_seq, listens } => {
                    choices.push((slot, conversation, user_column(user), column(joined_seq.get()), listens));
                }
                PastChange::Skipped { user, up_to } => {
                    skips.push((slot, conversation, user_column(user), column(up_to.get())));
                }
            }
        }
        let followers = Vec::from_iter(batch.followers());
        let params: [&(dyn ToSql + Sync); 31] = [
            &collect(&bans, |it| it.0),
            &collect(&bans, |it| it.1),
            &collect(&bans, |it| it.2),
            &collect(&bans, |it| it.3),
            &collect(&bans, |it| it.4),
            &collect(&bans, |it| it.5),
            &collect(&members, |it| it.0),
            &collect(&members, |it| it.1),
            &collect(&members, |it| it.2),
            &collect(&members, |it| it.3),
            &collect(&members, |it| it.4),
            &collect(&deletions, |it| it.0),
            &collect(&deletions, |it| it.1),
            &collect(&deletions, |it| it.2),
            &collect(&followers, |it| slot_column(it.slot)),
            &collect(&followers, |it| conversation_column(it.conversation)),
            &collect(&followers, |it| user_column(it.user)),
            &collect(&followers, |it| it.follows_until_ms),
            &collect(&batch.polls, |it| slot_column(it.slot)),
            &collect(&batch.polls, |it| conversation_column(it.conversation)),
            &collect(&batch.polls, |it| column(it.seq.get())),
            &collect(&batch.polls, |it| it.is_closed),
            &collect(&choices, |it| it.0),
            &collect(&choices, |it| it.1),
            &collect(&choices, |it| it.2),
            &collect(&choices, |it| it.3),
            &collect(&choices, |it| it.4),
            &collect(&skips, |it| it.0),
            &collect(&skips, |it| it.1),
            &collect(&skips, |it| it.2),
            &collect(&skips, |it| it.3),
        ];
        let whole = WHOLE.get_or_init(|| {
            let places = Vec::from_iter((1..=params.len()).map(|place| format!("${}", of_batch.len() + place)));
            // Bans are written first, because deleting a conversation must lift all of them.
            let [bans, past, followers, polls, choices] =
                [0..6, 6..14, 14..18, 18..22, 22..31].map(|range| places[range].join(","));
            format!(
                "{statement}, commit_lockable_bans({bans}), commit_past({past}), commit_followers({followers}), \
                 commit_polls({polls}), commit_choices({choices})"
            )
        });
        self.ask(whole, &[of_batch, &params].concat()).await.map(drop)
    }
}
