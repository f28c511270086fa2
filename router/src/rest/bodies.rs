//! Request bodies: the protocol's commands without the fields that are in the path.

use serde::Deserialize;
use tertulia_shard_map::{ConversationId, EventId, Seq, UserId};
use tertulia_wire::{
    ReactionChange,
    client::{
        Command, ConversationChange, CreateConversation, EditMessage, ErrorCode, Mark, MembersChange, ReactToMessage,
        RenameConversation, RoleChange, RoleName, SendMessage, SettingsChange, UpdateConversation,
    },
};
use utoipa::{
    PartialSchema, ToSchema,
    openapi::{RefOr, Schema},
};

use super::{Problem, schemas};

/// A `dm:send` whose recipient is in the path.
#[derive(Debug, Deserialize)]
#[serde(try_from = "SendMessage")]
pub struct NewMessage(SendMessage);

impl TryFrom<SendMessage> for NewMessage {
    type Error = &'static str;

    fn try_from(message: SendMessage) -> Result<Self, Self::Error> {
        match (message.conversation_id, message.to) {
            (None, None) => Ok(Self(message)),
            (Some(_), _) => Err("unknown field `conversation_id`: the path names the recipient"),
            (_, Some(_)) => Err("unknown field `to`: the path names the recipient"),
        }
    }
}

impl PartialSchema for NewMessage {
    fn schema() -> RefOr<Schema> {
        Schema::OneOf(schemas::message()).into()
    }
}

impl ToSchema for NewMessage {
    fn schemas(schemas: &mut Vec<(String, RefOr<Schema>)>) {
        SendMessage::schemas(schemas);
    }
}

/// A reaction to add or remove.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct NewReaction {
    #[schema(schema_with = schemas::temp_id)]
    temp_id: String,
    #[schema(schema_with = schemas::emoji)]
    emoji: String,
    /// `add` (the default), or `remove`.
    #[serde(default = "add")]
    #[schema(nullable)]
    change: ReactionChange,
    /// The last event that the user has seen. Later messages stay unread. Ignored for the back end.
    seen_seq: Option<Seq>,
    /// Whose reaction to remove, if it is another user's. Only for admins and the back end.
    user_id: Option<UserId>,
}

const fn add() -> ReactionChange {
    ReactionChange::Add
}

/// A new group. Its creator becomes the owner.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct NewConversation {
    #[schema(schema_with = schemas::temp_id)]
    temp_id: String,
    #[schema(schema_with = schemas::name)]
    name: String,
    #[schema(schema_with = schemas::group_id)]
    conversation_id: Option<ConversationId>,
    #[serde(default)]
    #[schema(schema_with = schemas::first_members)]
    user_ids: Vec<UserId>,
    /// The settings that it begins with.
    settings: Option<SettingsChange>,
}

/// The new name of a group.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct NewName {
    #[schema(schema_with = schemas::temp_id)]
    temp_id: String,
    #[schema(schema_with = schemas::name)]
    name: String,
    /// The last event that the user has seen. Later messages stay unread. Ignored for the back end.
    seen_seq: Option<Seq>,
}

/// An update of a conversation's name, settings, pins or invitations.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct ConversationUpdate {
    #[schema(schema_with = schemas::temp_id)]
    temp_id: String,
    change: ConversationChange,
    /// The last event that the user has seen. Later messages stay unread. Ignored for the back end.
    seen_seq: Option<Seq>,
}

/// Users to add or remove. Those who are already members, or already not, are skipped.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct MemberIds {
    #[schema(schema_with = schemas::temp_id)]
    temp_id: String,
    #[schema(schema_with = schemas::group_users)]
    user_ids: Vec<UserId>,
    /// The last event that the user has seen. Later messages stay unread. Ignored for the back end.
    seen_seq: Option<Seq>,
    /// Only for a ban of one user: also deletes their messages and reactions in this group, in the background.
    #[serde(default)]
    remove_messages: bool,
}

/// The new role of a member.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct NewRole {
    #[schema(schema_with = schemas::temp_id)]
    temp_id: String,
    role: RoleName,
    /// The last event that the user has seen. Later messages stay unread. Ignored for the back end.
    seen_seq: Option<Seq>,
}

/// Identifies a change, so that it is safe to retry.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct IdempotencyKey {
    #[schema(schema_with = schemas::temp_id)]
    pub temp_id: String,
}

/// A position in a conversation. It covers all events up to this one.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct Watermark {
    seq: Seq,
}

impl NewMessage {
    pub fn for_conversation(self, conversation: ConversationId) -> Command {
        Command::Send(SendMessage { conversation_id: Some(conversation), ..self.0 })
    }

    pub fn for_user(self, user: UserId) -> Command {
        Command::Send(SendMessage { to: Some(user), ..self.0 })
    }

    /// Builds the edit that replaces all content of that message with this one's.
    pub fn in_place_of(self, conversation_id: ConversationId, message_id: EventId) -> Result<Command, Problem> {
        if self.0.if_last_message_no.is_some() {
            return Err(Problem::new(ErrorCode::Forbidden, "an edit cannot have `if_last_message_no`"));
        }
        Ok(Command::Edit(EditMessage::to(conversation_id, message_id, self.0)))
    }
}

impl ConversationUpdate {
    pub fn of(self, conversation_id: ConversationId) -> Command {
        Command::Update(UpdateConversation {
            conversation_id,
            temp_id: self.temp_id,
            change: self.change,
            seen_seq: self.seen_seq,
        })
    }
}

impl NewReaction {
    pub fn to(self, conversation_id: ConversationId, message_id: EventId) -> Command {
        let Self { temp_id, emoji, change, seen_seq, user_id } = self;
        Command::React(ReactToMessage { conversation_id, message_id, temp_id, emoji, change, seen_seq, user_id })
    }
}

impl NewConversation {
    pub fn command(self) -> Command {
        let Self { temp_id, name, conversation_id, user_ids, settings } = self;
        Command::Create(CreateConversation { conversation_id, temp_id, name, user_ids, settings })
    }
}

impl NewName {
    pub fn of(self, conversation_id: ConversationId) -> Command {
        Command::Rename(RenameConversation {
            conversation_id,
            temp_id: self.temp_id,
            name: self.name,
            seen_seq: self.seen_seq,
        })
    }
}

impl MemberIds {
    pub fn join(self, conversation_id: ConversationId) -> Command {
        Command::AddMembers(self.change(conversation_id))
    }

    pub fn leave(self, conversation_id: ConversationId) -> Command {
        Command::RemoveMembers(self.change(conversation_id))
    }

    pub fn change(self, conversation_id: ConversationId) -> MembersChange {
        let Self { temp_id, user_ids, seen_seq, remove_messages } = self;
        MembersChange { conversation_id, temp_id, user_ids, seen_seq, remove_messages }
    }
}

impl NewRole {
    pub fn of(self, conversation_id: ConversationId, user_id: UserId) -> Command {
        Command::SetRole(RoleChange {
            conversation_id,
            temp_id: self.temp_id,
            user_id,
            role: self.role,
            seen_seq: self.seen_seq,
        })
    }
}

impl Watermark {
    pub fn of(&self, conversation_id: ConversationId) -> Mark {
        Mark { conversation_id, seq: self.seq }
    }
}
