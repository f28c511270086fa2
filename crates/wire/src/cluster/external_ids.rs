//! Finds the external (non-ULID) user ids that a call may store for the first time. Their original text must be stored
//! first.

use tertulia_shard_map::UserId;

use super::{Action, Append};
use crate::{MessageBody, decode_message};

/// The most external ids that one call stores or fetches.
pub const EXTERNAL_IDS_MAX: usize = 1024;

impl Append {
    /// The users with external ids that this append names. Pass the decoded `body`, if available, to avoid decoding it
    /// again.
    pub fn mapped_users(&self, body: Option<&MessageBody>) -> Vec<UserId> {
        let mut users = mapped([self.sender].into_iter().chain(self.direct_peer));
        match (&self.action, body) {
            (_, Some(body)) => users.extend(mapped(named_in(body))),
            (Action::Message { body } | Action::Edit { body, .. }, None) => {
                users.extend(mapped(decode_message(body).iter().flat_map(named_in)));
            }
            (Action::Create { users: members, .. } | Action::Add { users: members }, None) => {
                users.extend(mapped(members.iter().copied()));
            }
            // A banned user may never have signed in, so the ban can be the first to store their id. Skip pseudonyms,
            // which have no text to store.
            (Action::Ban { users: banned }, None) => {
                users.extend(mapped(banned.iter().copied().filter(|user| user.known_text().is_some())));
            }
            (Action::OpenDirect(it), None) => users.extend(mapped([it.pair.lo(), it.pair.hi()])),
            _ => {}
        }
        users.extend(mapped(self.new_data_subject()));
        users
    }

    /// The value to which the append sets `belongs_to`.
    fn new_data_subject(&self) -> Option<UserId> {
        match &self.action {
            Action::Create { .. } => self.first_settings()?.belongs_to,
            Action::OpenDirect(it) => it.settings.get()?.belongs_to,
            Action::Update(change) => change.get()?.settings.as_ref()?.belongs_to,
            _ => None,
        }
    }
}

fn named_in(body: &MessageBody) -> impl Iterator<Item = UserId> {
    let in_answer = body.answer.iter().flat_map(|it| it.users());
    body.mentions.iter().copied().chain(body.forwarded_from.iter().map(|from| from.sender_id)).chain(in_answer)
}

pub(super) fn mapped(users: impl IntoIterator<Item = UserId>) -> Vec<UserId> {
    users.into_iter().filter(|user| user.is_mapped() && !user.is_blinded()).collect()
}
