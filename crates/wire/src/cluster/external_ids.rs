//! The users whose ids a call can bring into a store for the first time. If such an id is no ULID, its text is stored first.

use tertulia_shard_map::UserId;

use super::{Action, Append, Call, ScheduleChange};
use crate::{MessageBody, decode_message};

/// The most texts that one call stores or fetches.
pub const EXTERNAL_IDS_MAX: usize = 1024;

impl Call {
    /// The mapped ids that this call may store. Other calls store only ids that one of these has brought.
    pub fn mapped_users(&self) -> Vec<UserId> {
        match self {
            Self::Append(append) => append.mapped_users(None),
            Self::ChangeSchedule(change) => match &**change {
                ScheduleChange::Set { append, .. } => append.mapped_users(None),
                ScheduleChange::Cancel { .. } => Vec::new(),
            },
            Self::Reports(call) => call.mapped_users(),
            Self::Block(block) => mapped([block.user, block.peer]),
            Self::Attach(attach) => mapped([attach.user]),
            Self::Live(live) => mapped([live.user]),
            Self::SetProfile(change) => mapped([change.user]),
            Self::Sanction(change) => mapped([change.user]),
            // It makes the profile of a user who has never signed in.
            Self::Relay { user, command, .. } if matches!(*command.0, crate::client::Relayed::SignOut(_)) => {
                mapped([*user])
            }
            _ => Vec::new(),
        }
    }
}

impl Append {
    /// The mapped ids that this append names. A caller that has its decoded `body` saves decoding it again.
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
            (Action::OpenDirect(it), None) => users.extend(mapped([it.pair.lo(), it.pair.hi()])),
            _ => {}
        }
        users
    }
}

fn named_in(body: &MessageBody) -> impl Iterator<Item = UserId> {
    body.mentions.iter().copied().chain(body.forwarded_from.iter().map(|from| from.sender_id))
}

fn mapped(users: impl IntoIterator<Item = UserId>) -> Vec<UserId> {
    users.into_iter().filter(|user| user.is_mapped()).collect()
}
