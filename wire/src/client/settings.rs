//! A conversation's own fields, which all members share: how they change, and how they let users in.

use serde::{Deserialize, Serialize};
use sha2::{Digest, Sha256};
use tertulia_shard_map::{ConversationId, EventId, Seq, UserId};

use super::{
    ErrorReply, RoleName,
    fields::fields,
    validate::{bad, check_custom, check_lines, check_name, check_temp_id, check_text, check_url},
};
use crate::{
    Custom,
    cluster::OPEN_FIELDS,
    limits::{DESCRIPTION_BYTES, INVITATION_CODE_BYTES, INVITATION_CODE_BYTES_MIN},
};

fields! {
    /// A conversation's own fields. A direct conversation uses `pinned` and `custom` only.
    state ConversationSettings {
        /// The event that changed them last: of two copies, the one with the higher `seq` counts.
        seq: Seq,
        /// In the order in which they were pinned.
        pinned: Vec<Pin>,
        invitations: Vec<Invitation>,
    }
    /// What is left out stays as it is.
    change SettingsChange at "change.settings.";

    /// Empty for none.
    description: String = String::new(), since OPEN_FIELDS, checked by check_description;
    /// An http or https URL; empty for none.
    picture_url: String = String::new(), since OPEN_FIELDS, checked by check_url;
    /// The lowest role that sends and edits messages: `admin` makes an announcement group.
    who_writes: RoleName = RoleName::Member, since OPEN_FIELDS;
    /// The lowest role that adds members and invites.
    who_adds: RoleName = RoleName::Admin, since OPEN_FIELDS;
    /// The lowest role that changes the name, the pins and the settings.
    who_changes: RoleName = RoleName::Admin, since OPEN_FIELDS;
    /// The lowest role that mentions all members.
    who_mentions_all: RoleName = RoleName::Admin, since OPEN_FIELDS;
    /// Whether anybody who knows the group's id may join.
    open: bool = false, since OPEN_FIELDS;
    custom: Custom = Custom::default(), since OPEN_FIELDS, checked by check_custom;
}

impl SettingsChange {
    /// Whether it is about who may do what, which no plain member decides.
    pub const fn has_rules(&self) -> bool {
        let Self {
            who_writes,
            who_adds,
            who_changes,
            who_mentions_all,
            open,
            description: _,
            picture_url: _,
            custom: _,
        } = self;
        who_writes.is_some()
            || who_adds.is_some()
            || who_changes.is_some()
            || who_mentions_all.is_some()
            || open.is_some()
    }
}

fn check_description(field: &str, text: &str) -> Result<(), ErrorReply> {
    check_lines(field, text, DESCRIPTION_BYTES)
}

/// A pinned message.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Pin {
    pub message_id: EventId,
    pub message_seq: Seq,
}

/// An invitation as members see it. Its code is stored nowhere.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Invitation {
    /// A hash of the code.
    pub id: String,
    /// It holds while this user may add members. 26 zeros: the app.
    pub created_by: UserId,
    pub expires_at_ms: i64,
}

impl Invitation {
    /// `SHA-256("tertulia/invitation/v1" ‖ conversation ‖ code)`: the first 16 bytes, in hex.
    pub fn id_of(conversation: ConversationId, code: &str) -> String {
        let hash = Sha256::new_with_prefix("tertulia/invitation/v1").chain_update(conversation.to_bytes());
        hash.chain_update(code).finalize()[..16].iter().map(|byte| format!("{byte:02x}")).collect()
    }
}

/// Whoever has the code may join until then.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub struct NewInvitation {
    /// A random text of 16 to 128 bytes, made by the client.
    pub code: String,
    pub expires_at_ms: i64,
}

/// What one update changes: all of it, or nothing.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub struct ConversationChange {
    #[serde(skip_serializing_if = "Option::is_none")]
    pub name: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub settings: Option<SettingsChange>,
    /// A message of this conversation.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub pin: Option<EventId>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub unpin: Option<EventId>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub invite: Option<NewInvitation>,
    /// The `id` of an invitation.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub withdraw: Option<String>,
}

impl From<SettingsChange> for ConversationChange {
    fn from(settings: SettingsChange) -> Self {
        Self { settings: Some(settings), ..Self::default() }
    }
}

impl ConversationChange {
    pub fn validate(&self) -> Result<(), ErrorReply> {
        if *self == Self::default() {
            return Err(bad("`data.change`: must not be empty"));
        }
        self.name.iter().try_for_each(|name| check_name("change.name", name))?;
        self.settings.iter().try_for_each(SettingsChange::validate)?;
        self.invite.iter().try_for_each(|invite| check_code("change.invite.code", &invite.code))?;
        self.withdraw.iter().try_for_each(|id| check_code("change.withdraw", id))
    }
}

/// `conversation:update`
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct UpdateConversation {
    pub conversation_id: ConversationId,
    pub temp_id: String,
    pub change: ConversationChange,
}

impl UpdateConversation {
    pub fn validate(&self) -> Result<(), ErrorReply> {
        check_temp_id(&self.temp_id)?;
        self.change.validate()
    }
}

/// `conversation:join`: an open group, or any with the code of an invitation.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct JoinConversation {
    pub conversation_id: ConversationId,
    pub temp_id: String,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub code: Option<String>,
}

impl JoinConversation {
    pub fn validate(&self) -> Result<(), ErrorReply> {
        check_temp_id(&self.temp_id)?;
        self.code.iter().try_for_each(|code| check_code("code", code))
    }
}

fn check_code(field: &str, code: &str) -> Result<(), ErrorReply> {
    if code.len() < INVITATION_CODE_BYTES_MIN {
        return Err(bad(format!("`data.{field}`: want at least {INVITATION_CODE_BYTES_MIN} bytes")));
    }
    check_text(field, code, INVITATION_CODE_BYTES)
}
