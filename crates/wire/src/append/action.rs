//! The actions of an append, and the properties of each that routers and nodes need before it is decided.

use bytes::Bytes;
use serde::{Deserialize, Serialize};
use tertulia_shard_map::{EventId, Level, Seq, UserId};

use crate::{Custom, EventKind, Open, ReactionChange, Role, settings::ConversationChange};

/// What an append does. Bodies of messages are as [`crate::encode_message`] makes them.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum Action {
    Message {
        body: Bytes,
    },
    Edit {
        message: EventId,
        body: Bytes,
    },
    Delete {
        message: EventId,
    },
    React {
        message: EventId,
        emoji: String,
        change: ReactionChange,
    },
    /// Creates a group with the sender as its owner.
    Create {
        name: String,
        users: Vec<UserId>,
    },
    Rename {
        name: String,
    },
    Add {
        users: Vec<UserId>,
    },
    Remove {
        users: Vec<UserId>,
    },
    SetRole {
        user: UserId,
        role: Role,
    },
    Leave,
    Update(Open<ConversationChange>),
    /// The sender becomes a member.
    Join {
        code: Option<String>,
    },
    /// A step of merging two accounts. In a group it creates two events, and only the second has the append's
    /// `temp_id`.
    HandOver(Box<HandOver>),
    OpenDirect(Box<super::OpenDirect>),
    /// Ends all memberships, and removes the content. Only for the app.
    DeleteConversation,
    /// Bans users, and removes those who are members. If none is a member, the event's kind is `Updated`.
    Ban {
        users: Vec<UserId>,
    },
    Unban {
        users: Vec<UserId>,
    },
    /// An edit that repeats the message's content, with other `app_data`. Only for the app.
    SetAppData {
        message: EventId,
        app_data: Custom,
    },
    /// An edit that repeats an answer's content, with the sender's response in its `answer`.
    Respond {
        message: EventId,
        response: AnswerResponse,
    },
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum AnswerResponse {
    Decide { approval: String, approved: bool },
    Retry,
}

impl Action {
    /// The action's client command, and the kind of event that it creates.
    const fn description(&self) -> (&'static str, EventKind) {
        match self {
            Self::Message { .. } => ("dm:send", EventKind::Message),
            Self::Edit { .. } => ("dm:edit", EventKind::Edit),
            Self::Delete { .. } => ("dm:delete", EventKind::Delete),
            Self::React { .. } => ("dm:react", EventKind::Reaction),
            Self::Create { .. } => ("conversation:create", EventKind::Created),
            Self::Rename { .. } => ("conversation:rename", EventKind::Renamed),
            Self::Add { .. } => ("conversation:add", EventKind::Joined),
            Self::Remove { .. } => ("conversation:remove", EventKind::Left),
            Self::SetRole { .. } => ("conversation:role", EventKind::RoleChanged),
            Self::Leave => ("conversation:leave", EventKind::Left),
            Self::Update(_) => ("conversation:update", EventKind::Updated),
            Self::Join { .. } => ("conversation:join", EventKind::Joined),
            Self::HandOver(_) => ("merge", EventKind::Updated),
            Self::DeleteConversation => ("conversation:delete", EventKind::Left),
            Self::OpenDirect(_) => ("direct:open", EventKind::Updated),
            Self::Ban { .. } => ("conversation:ban", EventKind::Left),
            Self::Unban { .. } => ("conversation:unban", EventKind::Updated),
            Self::SetAppData { .. } => ("app_data:set", EventKind::Edit),
            Self::Respond { response: AnswerResponse::Retry, .. } => ("answer:retry", EventKind::Edit),
            Self::Respond { .. } => ("answer:decide", EventKind::Edit),
        }
    }

    pub const fn command(&self) -> &'static str {
        self.description().0
    }

    pub const fn kind(&self) -> EventKind {
        self.description().1
    }

    /// The lowest cluster level that accepts its settings.
    pub fn level(&self) -> Level {
        let settings = match self {
            Self::Update(change) => change.get().and_then(|it| it.settings.as_ref()),
            Self::OpenDirect(it) => it.settings.get(),
            _ => None,
        };
        settings.map_or(Level::ZERO, |it| it.level())
    }

    /// The users whom it adds, removes, bans or gives a role.
    pub fn users(&self) -> &[UserId] {
        match self {
            Self::Create { users, .. }
            | Self::Add { users }
            | Self::Remove { users }
            | Self::Ban { users }
            | Self::Unban { users } => users,
            Self::SetRole { user, .. } => std::slice::from_ref(user),
            _ => &[],
        }
    }

    /// The message that the action refers to. The owner must look it up before it decides the action.
    pub fn message(&self) -> Option<EventId> {
        match self {
            Self::Edit { message, .. }
            | Self::Delete { message }
            | Self::React { message, .. }
            | Self::Respond { message, .. }
            | Self::SetAppData { message, .. } => Some(*message),
            Self::Update(change) => change.get()?.pin,
            _ => None,
        }
    }

    /// Feeds its payload to `take`, piece by piece. Stores keep hashes of these bytes forever, so they must never
    /// change.
    pub fn payload(&self, mut take: impl FnMut(&[u8])) {
        for user in self.users() {
            take(&user.to_bytes());
        }
        if let Some(message) = self.message() {
            take(&message.to_bytes());
        }
        match self {
            Self::Message { body } | Self::Edit { body, .. } => take(body),
            Self::React { emoji, change, .. } => {
                take(match change {
                    ReactionChange::Add => &[1],
                    ReactionChange::Remove => &[2],
                });
                take(emoji.as_bytes());
            }
            Self::Create { name, .. } | Self::Rename { name } => take(name.as_bytes()),
            Self::SetRole { role, .. } => take(&[u8::from(*role)]),
            Self::Update(change) => take(change.bytes().unwrap_or_default()),
            Self::Join { code } => take(code.as_deref().unwrap_or_default().as_bytes()),
            Self::HandOver(it) => take(&[it.from.to_bytes(), it.into.to_bytes()].concat()),
            Self::OpenDirect(it) => take(it.settings.bytes().unwrap_or_default()),
            Self::Ban { .. } | Self::Unban { .. } => take(self.command().as_bytes()),
            Self::SetAppData { app_data, .. } => take(app_data.as_json().as_bytes()),
            Self::Respond { response, .. } => {
                take(self.command().as_bytes());
                if let AnswerResponse::Decide { approval, approved } = response {
                    take(&[u8::from(*approved)]);
                    take(approval.as_bytes());
                }
            }
            Self::Delete { .. } | Self::Add { .. } | Self::Remove { .. } | Self::Leave | Self::DeleteConversation => {}
        }
    }

    pub fn payload_bytes(&self) -> usize {
        let mut bytes = 0;
        self.payload(|piece| bytes += piece.len());
        bytes
    }
}

/// Transfers a membership from the user `from` to the user `into`. It changes nothing if `from` is no longer a member.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct HandOver {
    pub from: UserId,
    pub into: UserId,
    /// The higher read position in the two users' inbox rows. The conversation's owner cannot derive it, because it
    /// knows only the receipts that they have sent.
    pub read: Seq,
    /// The users whose blocks were already copied to the continuing conversation. If any other member has a block, the
    /// answer is `Conflict`.
    pub blocks_carried: Vec<UserId>,
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_hashed_payload_of_an_action_never_changes() {
        let (user, message) = (UserId::from_bytes([b'u'; 16]), EventId::from_bytes([b'm'; 16]));
        let (u, m) = ("u".repeat(16), "m".repeat(16));
        for (action, golden) in [
            (Action::Message { body: "b".into() }, "b".to_owned()),
            (Action::Edit { message, body: "b".into() }, format!("{m}b")),
            (Action::Delete { message }, m.clone()),
            (Action::React { message, emoji: "e".into(), change: ReactionChange::Remove }, format!("{m}\x02e")),
            (Action::Create { name: "n".into(), users: vec![user] }, format!("{u}n")),
            (Action::Rename { name: "n".into() }, "n".to_owned()),
            (Action::Add { users: vec![user, user] }, format!("{u}{u}")),
            (Action::SetRole { user, role: Role::Admin }, format!("{u}\x01")),
            (Action::Leave, String::new()),
            (Action::Ban { users: vec![user] }, format!("{u}conversation:ban")),
            (Action::Unban { users: vec![user] }, format!("{u}conversation:unban")),
            (Action::Join { code: Some("c".into()) }, "c".to_owned()),
            (Action::SetAppData { message, app_data: Custom::default() }, format!("{m}{{}}")),
            (Action::Respond { message, response: AnswerResponse::Retry }, format!("{m}answer:retry")),
            (
                Action::Respond { message, response: AnswerResponse::Decide { approval: "a".into(), approved: true } },
                format!("{m}answer:decide\x01a"),
            ),
        ] {
            let mut payload = Vec::new();
            action.payload(|piece| payload.extend_from_slice(piece));
            assert_eq!(payload, golden.as_bytes(), "{action:?}");
        }
    }
}
