//! Request bodies: the protocol's commands without the fields that are in the path.

use serde::Deserialize;
use tertulia_shard_map::{ConversationId, EventId, MessageNo, Seq, UserId};
use tertulia_wire::{
    Custom, ReactionChange,
    client::{
        Command, ConversationChange, CreateConversation, EditMessage, ErrorCode, FileAttachment, ForwardedFrom, Mark,
        MembersChange, ReactToMessage, RenameConversation, RoleChange, RoleName, SendMessage, SettingsChange,
        UpdateConversation,
    },
};
use utoipa::{
    PartialSchema, ToSchema,
    openapi::{RefOr, Schema},
};

use super::{Problem, schemas};

/// A message. It has `content`, the five fields of an encrypted message, or attachments.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct NewMessage {
    temp_id: String,
    content: Option<String>,
    ciphertext: Option<String>,
    nonce: Option<String>,
    tag: Option<String>,
    key_version: Option<String>,
    algorithm: Option<String>,
    reply_to: Option<EventId>,
    #[serde(default)]
    attachments: Vec<FileAttachment>,
    #[serde(default)]
    placeholders: Vec<Option<String>>,
    #[serde(default)]
    mentions: Vec<UserId>,
    #[serde(default)]
    mentions_all: bool,
    forwarded_from: Option<ForwardedFrom>,
    custom: Option<Custom>,
    thread: Option<EventId>,
    if_last_message_no: Option<MessageNo>,
    #[serde(default)]
    silent: bool,
}

impl PartialSchema for NewMessage {
    fn schema() -> RefOr<Schema> {
        Schema::OneOf(schemas::message()).into()
    }
}

impl ToSchema for NewMessage {
    fn schemas(schemas: &mut Vec<(String, RefOr<Schema>)>) {
        schemas.push((FileAttachment::name().into_owned(), FileAttachment::schema()));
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
    /// `add` (the default), or `remove` to remove the user's own reaction.
    #[serde(default = "add")]
    #[schema(nullable)]
    change: ReactionChange,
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
}

/// An update of a conversation's name, settings, pins or invitations.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct ConversationUpdate {
    #[schema(schema_with = schemas::temp_id)]
    temp_id: String,
    change: ConversationChange,
}

/// Users to add or remove. Those who are already members, or already not, are skipped.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct MemberIds {
    #[schema(schema_with = schemas::temp_id)]
    temp_id: String,
    #[schema(schema_with = schemas::group_users)]
    user_ids: Vec<UserId>,
}

/// The new role of a member.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct NewRole {
    #[schema(schema_with = schemas::temp_id)]
    temp_id: String,
    role: RoleName,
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
        Command::Send(SendMessage { conversation_id: Some(conversation), ..self.message() })
    }

    pub fn for_user(self, user: UserId) -> Command {
        Command::Send(SendMessage { to: Some(user), ..self.message() })
    }

    /// Builds the edit that replaces all content of that message with this one's.
    pub fn in_place_of(self, conversation_id: ConversationId, message_id: EventId) -> Result<Command, Problem> {
        if self.if_last_message_no.is_some() {
            return Err(Problem::new(ErrorCode::Forbidden, "an edit cannot have `if_last_message_no`"));
        }
        Ok(Command::Edit(EditMessage::to(conversation_id, message_id, self.message())))
    }

    fn message(self) -> SendMessage {
        let Self {
            temp_id,
            content,
            ciphertext,
            nonce,
            tag,
            key_version,
            algorithm,
            reply_to,
            attachments,
            placeholders,
            mentions,
            mentions_all,
            forwarded_from,
            custom,
            thread,
            if_last_message_no,
            silent,
        } = self;
        SendMessage {
            conversation_id: None,
            to: None,
            temp_id,
            content,
            ciphertext,
            nonce,
            tag,
            key_version,
            algorithm,
            reply_to,
            attachments,
            placeholders,
            mentions,
            mentions_all,
            forwarded_from,
            custom,
            thread,
            if_last_message_no,
            silent,
        }
    }
}

impl ConversationUpdate {
    pub fn of(self, conversation_id: ConversationId) -> Command {
        Command::Update(UpdateConversation { conversation_id, temp_id: self.temp_id, change: self.change })
    }
}

impl NewReaction {
    pub fn to(self, conversation_id: ConversationId, message_id: EventId) -> Command {
        let Self { temp_id, emoji, change } = self;
        Command::React(ReactToMessage { conversation_id, message_id, temp_id, emoji, change })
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
        Command::Rename(RenameConversation { conversation_id, temp_id: self.temp_id, name: self.name })
    }
}

impl MemberIds {
    pub fn join(self, conversation_id: ConversationId) -> Command {
        Command::AddMembers(self.change(conversation_id))
    }

    pub fn leave(self, conversation_id: ConversationId) -> Command {
        Command::RemoveMembers(self.change(conversation_id))
    }

    fn change(self, conversation_id: ConversationId) -> MembersChange {
        MembersChange { conversation_id, temp_id: self.temp_id, user_ids: self.user_ids }
    }
}

impl NewRole {
    pub fn of(self, conversation_id: ConversationId, user_id: UserId) -> Command {
        Command::SetRole(RoleChange { conversation_id, temp_id: self.temp_id, user_id, role: self.role })
    }
}

impl Watermark {
    pub fn of(&self, conversation_id: ConversationId) -> Mark {
        Mark { conversation_id, seq: self.seq }
    }
}
