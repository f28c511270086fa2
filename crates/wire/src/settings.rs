//! A conversation's shared settings, their updates, and invitations.

use serde::{Deserialize, Serialize};
use sha2::{Digest, Sha256};
use tertulia_shard_map::{ConversationId, DirectPair, EventId, Seq, UserId};

#[cfg(feature = "v0_5")]
use crate::audience::{
    AudienceRight, RATE_DEFAULT, RoomAudience,
    settings::{check_rate, is_default, is_default_rate},
};
#[cfg(feature = "v0_6")]
use crate::reactions::AllowedReactions;
use crate::{
    Custom,
    checks::{bad, check_custom, check_lines, check_name, check_text, check_url},
    errors::ErrorReply,
    fields::fields,
    level::{APP_RULES, OPEN_FIELDS, SAFETY},
    limits::{
        CLOSED_REASON_BYTES, CONVERSATION_TYPE_BYTES, DESCRIPTION_BYTES, INVITATION_CODE_BYTES,
        INVITATION_CODE_BYTES_MIN, SLOW_MODE_S_MAX,
    },
    role::RoleName,
    timer::{Timer, TimerStart, check_after_s, check_days},
    unix_ms::UnixMs,
};

fields! {
    /// A conversation's settings, shared by all members. A direct conversation uses only `pinned`, `custom`, its timer, its
    /// retention, `picture_url`, and those that only the back end sets.
    state ConversationSettings {
        /// The event that last changed the settings. Of two copies, the one with the higher `seq` is newer.
        seq: Seq,
        /// The pinned messages, in pinning order. Messages before the user's `joined_seq` stay unreadable.
        pinned: Vec<Pin>,
        /// The group's invitations, without their codes.
        invitations: Vec<Invitation>,
        /// Whether `disappear_from` has ever been `reading` in this conversation.
        had_read_timers: bool,
        /// Set if a merge of accounts has closed this direct conversation: the one that continues it.
        #[serde(skip_serializing_if = "Option::is_none")]
        continued_in: Option<Continuation>,
        /// The key with which the back end has opened this direct conversation. Address it by its id, and not by `to`.
        #[serde(skip_serializing_if = "Option::is_none")]
        key: Option<String>,
    }
    /// A change to a conversation's settings. Omitted fields keep their values.
    change SettingsChange at "change.settings.";

    /// The group's description: up to 2,048 bytes, which may have line breaks.
    description: String = String::new(), since OPEN_FIELDS, checked by check_description;
    /// The picture: an http or https URL of up to 2,048 bytes; empty for none. In a direct conversation only the back
    /// end sets it.
    picture_url: String = String::new(), since OPEN_FIELDS, checked by check_url;
    /// The lowest role that may send and edit. `admin` makes an announcement group; members can still react.
    who_writes: RoleName = RoleName::Member, since OPEN_FIELDS;
    /// The lowest role that may add and invite members.
    who_adds: RoleName = RoleName::Admin, since OPEN_FIELDS;
    /// The lowest role that may change the name, pins and settings.
    who_changes: RoleName = RoleName::Admin, since OPEN_FIELDS;
    /// The lowest role that may use `mentions_all`.
    who_mentions_all: RoleName = RoleName::Admin, since OPEN_FIELDS;
    /// Whether every user may join, or with teams everybody in the group's team, including removed members. A group's id
    /// is no secret.
    open: bool = false, since OPEN_FIELDS;
    /// The app's own data.
    custom: Custom = Custom::default(), since OPEN_FIELDS, checked by check_custom;
    /// New messages disappear after this many seconds, at most a year. 0: they stay.
    disappear_after_s: u32 = 0, since SAFETY, checked by check_after_s;
    /// What starts the time of `disappear_after_s`. In a large group or a room it is always the sending.
    disappear_from: TimerStart = TimerStart::Sending, since SAFETY;
    /// The server keeps events for this many days, at most 36,500. 0: as long as the cluster does.
    retention_days: u32 = 0, since SAFETY, checked by check_days;
    /// The server keeps this many of the newest messages. 0: as many as the cluster does.
    retention_messages: u32 = 0, since SAFETY;
    /// What the conversation is to the app, such as `match` or `order`. Only the back end sets it.
    r#type: String = String::new(), since APP_RULES, checked by check_type;
    /// Members of a closed conversation can only read. Only the back end sets it.
    closed: bool = false, since APP_RULES;
    /// The text that members see while it is closed. Only the back end sets it.
    closed_reason: String = String::new(), since APP_RULES, checked by check_reason;
    /// The seconds that a member who is no admin must wait between messages, at most 21,600. An early message gets
    /// `rate_limited`.
    slow_mode_s: u32 = 0, since APP_RULES, checked by check_slow_mode;
    /// What those who join from now on can read: the events since they joined, or all.
    history: HistoryAccess = HistoryAccess::Joined, since APP_RULES;
    /// What a direct conversation is about: one line of up to 128 bytes. Only the back end sets it.
    title: String = String::new(), since crate::level::APP_DATA, in "v0_4", checked by check_title;
    /// Data that only the app's back end can write.
    app_data: Custom = Custom::default(), since crate::level::APP_DATA, in "v0_4", checked by check_custom;
    /// Whether users can change no setting and no name. They can still pin. Only the back end sets it.
    locked: bool = false, since crate::level::APP_DATA, in "v0_4";
    /// Whether lists leave the conversation out while it has no message. Only the back end sets it.
    hidden_until_message: bool = false, since crate::level::APP_DATA, in "v0_4";
    /// Whether the server refuses users' plain text, files and drafts. It cannot be turned off, and limits a group to 500
    /// members. The back end sets it, or a user who creates a group.
    encrypted: bool = false, since crate::level::REQUIRED_ENCRYPTION, in "v0_4";
    /// The policy for end-to-end encryption, in place of the cluster's. `required` also sets `encrypted`. Only the back
    /// end sets it.
    encryption: EncryptionPolicy = EncryptionPolicy::Unset, since crate::level::ENCRYPTION_POLICY, in "v0_5";
    /// Whether the members' devices are asked to encrypt. The server still takes plain text. Only the back end turns it
    /// off.
    encryption_on: bool = false, since crate::level::ENCRYPTION_POLICY, in "v0_5";
    /// Whether the group belongs to the app: nobody becomes its owner, and it can be joined while it is empty. Only the
    /// back end sets it, and it cannot be turned off.
    app_owned: bool = false, since crate::level::APP_OWNERSHIP, in "v0_5", omitted if "std::ops::Not::not";
    /// The team that the conversation belongs to: up to 128 bytes. By default it is that of its first members. Only the
    /// back end sets it, and only once.
    team: String = String::new(), since crate::level::TEAMS, in "v0_5", checked by crate::teams::check_team,
        omitted if "String::is_empty";
    /// Who may watch the group without joining it, which makes it a room. It needs `history: all`, and sets
    /// `encryption: never`. Only the back end sets it.
    audience: RoomAudience = RoomAudience::Nobody, since crate::level::ROOMS, in "v0_5", omitted if "is_default";
    /// What the audience may do. Only the back end sets it.
    audience_may: AudienceRight = AudienceRight::Read, since crate::level::ROOMS, in "v0_5", omitted if "is_default";
    /// The messages, edits and reactions a second that the whole audience may send: 1 to 200, by default 20. Votes do not
    /// count. Only the back end sets it.
    audience_rate: u32 = RATE_DEFAULT, since crate::level::ROOMS, in "v0_5", checked by check_rate, omitted if "is_default_rate";
    /// Whether a room admits people without an account, by a token that names it. Only the back end sets it.
    visitors: bool = false, since crate::level::ROOMS, in "v0_5", omitted if "is_default";
    /// Whether a message makes its sender a follower of the room. Only the back end sets it.
    writers_follow: bool = false, since crate::level::ROOMS, in "v0_5", omitted if "is_default";
    /// Whether a message makes followers of those whom it mentions, so that they are notified. Only the back end sets it.
    mentioned_follow: bool = false, since crate::level::ROOMS, in "v0_5", omitted if "is_default";
    /// The user whose personal data the whole conversation is: their export has its messages, and their erasure deletes
    /// it. An id of 26 zeros means nobody. Only the back end sets it.
    belongs_to: UserId = NOBODY, since crate::level::ANSWERS, in "v0_5", omitted if "is_nobody";
    /// The reactions that users may add: `any` text, one `emoji`, or those `listed`. It leaves existing ones alone.
    reactions: AllowedReactions = AllowedReactions::Any, since crate::level::COUNTS, in "v0_6", omitted if "is_default";
    /// Up to 64 reactions, for `reactions: listed`. An empty list turns reactions off.
    reaction_list: Vec<String> = Vec::new(), since crate::level::COUNTS, in "v0_6", checked by check_reactions,
        omitted if "Vec::is_empty";
}

#[cfg(feature = "v0_6")]
fn check_reactions(field: &str, list: &[String]) -> Result<(), ErrorReply> {
    use crate::limits::REACTIONS_PER_MESSAGE_MAX as MOST;
    if list.len() > MOST as usize {
        return Err(bad(format!("`data.{field}`: expected at most {MOST} reactions, got {}", list.len())));
    }
    list.iter().try_for_each(|emoji| crate::checks::check_reaction(field, emoji))
}

#[cfg(feature = "v0_5")]
const NOBODY: UserId = UserId::from_u128(0);

#[cfg(feature = "v0_5")]
fn is_nobody(user: &UserId) -> bool {
    *user == NOBODY
}

/// Whether messages may be, or must be, end-to-end encrypted.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum EncryptionPolicy {
    /// A conversation follows the cluster. If neither has a policy, any member can send ciphertext.
    #[default]
    Unset,
    /// The server refuses ciphertext.
    Never,
    /// The server refuses ciphertext in a group or a locked conversation until it has `encryption_on`.
    Allowed,
    /// The server refuses plain text.
    Required,
}

impl EncryptionPolicy {
    pub const fn as_str(self) -> &'static str {
        match self {
            Self::Unset => "unset",
            Self::Never => "never",
            Self::Allowed => "allowed",
            Self::Required => "required",
        }
    }

    pub const fn is_unset(&self) -> bool {
        matches!(self, Self::Unset)
    }

    /// This policy, or `default` if it is unset.
    #[must_use]
    pub const fn or(self, default: Self) -> Self {
        if self.is_unset() { default } else { self }
    }
}

/// What a new member of a group can read.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "snake_case")]
pub enum HistoryAccess {
    /// The events since they joined.
    #[default]
    Joined,
    /// All that the server has.
    All,
}

impl ConversationSettings {
    #[cfg(feature = "v0_5")]
    pub fn is_room(&self) -> bool {
        self.audience != RoomAudience::Nobody
    }

    /// The user in `belongs_to`, if there is one.
    #[cfg(feature = "v0_5")]
    pub fn data_subject(&self) -> Option<UserId> {
        Some(self.belongs_to).filter(|user| !is_nobody(user))
    }

    /// The timer of new messages, if they disappear.
    pub const fn timer(&self) -> Option<Timer> {
        match self.disappear_after_s {
            0 => None,
            after_s => Some(Timer { after_s, from: self.disappear_from }),
        }
    }

    /// The conversation's own policy, which takes precedence over the cluster's.
    pub const fn encryption_policy(&self) -> EncryptionPolicy {
        #[cfg(feature = "v0_4")]
        if self.encrypted {
            return EncryptionPolicy::Required;
        }
        #[cfg(feature = "v0_5")]
        if !self.encryption.is_unset() {
            return self.encryption;
        }
        EncryptionPolicy::Unset
    }
}

impl SettingsChange {
    /// Whether the change affects permissions or retention, which ordinary members may never change.
    pub const fn has_rules(&self) -> bool {
        let Self {
            who_writes,
            who_adds,
            who_changes,
            who_mentions_all,
            open,
            retention_days,
            retention_messages,
            slow_mode_s,
            history,
            r#type: _,
            closed: _,
            closed_reason: _,
            disappear_after_s: _,
            disappear_from: _,
            description: _,
            picture_url: _,
            custom: _,
            #[cfg(feature = "v0_4")]
                title: _,
            #[cfg(feature = "v0_4")]
                app_data: _,
            #[cfg(feature = "v0_4")]
                locked: _,
            #[cfg(feature = "v0_4")]
                hidden_until_message: _,
            #[cfg(feature = "v0_4")]
                encrypted: _,
            #[cfg(feature = "v0_5")]
                encryption: _,
            #[cfg(feature = "v0_5")]
                encryption_on: _,
            #[cfg(feature = "v0_5")]
                app_owned: _,
            #[cfg(feature = "v0_5")]
                team: _,
            #[cfg(feature = "v0_5")]
                audience: _,
            #[cfg(feature = "v0_5")]
                audience_may: _,
            #[cfg(feature = "v0_5")]
                audience_rate: _,
            #[cfg(feature = "v0_5")]
                visitors: _,
            #[cfg(feature = "v0_5")]
                writers_follow: _,
            #[cfg(feature = "v0_5")]
                mentioned_follow: _,
            #[cfg(feature = "v0_5")]
                belongs_to: _,
            #[cfg(feature = "v0_6")]
            reactions,
            #[cfg(feature = "v0_6")]
            reaction_list,
        } = self;
        #[cfg(feature = "v0_6")]
        if reactions.is_some() || reaction_list.is_some() {
            return true;
        }
        who_writes.is_some()
            || who_adds.is_some()
            || who_changes.is_some()
            || who_mentions_all.is_some()
            || open.is_some()
            || retention_days.is_some()
            || retention_messages.is_some()
            || slow_mode_s.is_some()
            || history.is_some()
    }

    /// Whether only the app's back end may make the change in a conversation that exists.
    pub const fn needs_back_end(&self) -> bool {
        #[cfg(feature = "v0_4")]
        if self.has_app_data() || self.encrypted.is_some() {
            return true;
        }
        #[cfg(feature = "v0_5")]
        if self.encryption.is_some()
            || self.app_owned.is_some()
            || self.team.is_some()
            || self.belongs_to.is_some()
            || self.has_audience()
        {
            return true;
        }
        self.r#type.is_some() || self.closed.is_some() || self.closed_reason.is_some()
    }

    /// Whether it sets one of a room's settings.
    #[cfg(feature = "v0_5")]
    pub const fn has_audience(&self) -> bool {
        self.audience.is_some()
            || self.audience_may.is_some()
            || self.audience_rate.is_some()
            || self.visitors.is_some()
            || self.writers_follow.is_some()
            || self.mentioned_follow.is_some()
    }

    /// Whether it sets `app_data`, `title`, `locked` or `hidden_until_message`.
    #[cfg(feature = "v0_4")]
    pub const fn has_app_data(&self) -> bool {
        self.title.is_some() || self.app_data.is_some() || self.locked.is_some() || self.hidden_until_message.is_some()
    }
}

#[cfg(feature = "v0_4")]
fn check_title(field: &str, text: &str) -> Result<(), ErrorReply> {
    if text.is_empty() { Ok(()) } else { check_name(field, text) }
}

fn check_type(field: &str, text: &str) -> Result<(), ErrorReply> {
    if text.is_empty() { Ok(()) } else { check_text(field, text, CONVERSATION_TYPE_BYTES) }
}

fn check_reason(field: &str, text: &str) -> Result<(), ErrorReply> {
    check_lines(field, text, CLOSED_REASON_BYTES)
}

fn check_slow_mode(field: &str, seconds: &u32) -> Result<(), ErrorReply> {
    if *seconds > SLOW_MODE_S_MAX {
        return Err(bad(format!("`data.{field}`: expected at most {SLOW_MODE_S_MAX} seconds, got {seconds}")));
    }
    Ok(())
}

fn check_description(field: &str, text: &str) -> Result<(), ErrorReply> {
    check_lines(field, text, DESCRIPTION_BYTES)
}

/// The direct conversation that continues a closed one. It may not have begun yet.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Continuation {
    pub conversation_id: ConversationId,
    /// Its two users, who are also the members of the closed one.
    #[cfg_attr(feature = "openapi", schema(value_type = Vec<UserId>, min_items = 2, max_items = 2))]
    pub user_ids: [UserId; 2],
}

impl Continuation {
    pub fn between(one: UserId, other: UserId, key: Option<&str>) -> Self {
        let pair = DirectPair::new(one, other);
        // Notes to oneself have no key.
        Self { conversation_id: pair.id(key.filter(|_| one != other)), user_ids: [pair.lo(), pair.hi()] }
    }

    /// The other user of the pair, or `None` if `user` is not one of the two.
    pub fn peer_of(&self, user: UserId) -> Option<UserId> {
        let [lo, hi] = self.user_ids;
        self.user_ids.contains(&user).then_some(if lo == user { hi } else { lo })
    }
}

/// A pinned message.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Pin {
    pub message_id: EventId,
    pub message_seq: Seq,
}

/// An invitation, as members see it. Its code is not stored.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Invitation {
    /// Derived from the code, which is not stored.
    pub id: String,
    /// The invitation is valid while this user may add members. An id of 26 zeros means the app.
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

/// A new invitation. Anyone with the code may join until it expires.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub struct NewInvitation {
    /// 16 to 128 unguessable bytes, generated by the client.
    pub code: String,
    #[cfg_attr(feature = "openapi", schema(value_type = UnixMs))]
    pub expires_at_ms: i64,
}

/// The changes of one update, which are applied atomically.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub struct ConversationChange {
    /// 1 to 128 bytes. On its own, the same as `conversation:rename`. Needs the role in `who_changes`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub name: Option<String>,
    /// Any of the settings; the others stay. Needs the role in `who_changes`, and at least `admin` for `open`,
    /// `history`, `slow_mode_s`, `reactions`, `reaction_list`, `who_…` and `retention_…`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub settings: Option<SettingsChange>,
    /// A message of this conversation to pin. Needs the role in `who_changes`. A deleted message stays pinned until it
    /// is unpinned. One that disappears or expires is unpinned, without an event.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub pin: Option<EventId>,
    /// A message to unpin. Needs the role in `who_changes`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub unpin: Option<EventId>,
    /// A new invitation. Needs the role in `who_adds`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub invite: Option<NewInvitation>,
    /// The `id` of an invitation to withdraw. Needs the role in `who_adds`, and `admin` for another member's.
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
        if let Some(invite) = &self.invite {
            check_code("change.invite.code", &invite.code)?;
            UnixMs::new(invite.expires_at_ms).checked("change.invite.expires_at_ms")?;
        }
        self.withdraw.iter().try_for_each(|id| check_code("change.withdraw", id))
    }
}

pub(crate) fn check_code(field: &str, code: &str) -> Result<(), ErrorReply> {
    if code.len() < INVITATION_CODE_BYTES_MIN {
        return Err(bad(format!(
            "`data.{field}`: expected at least {INVITATION_CODE_BYTES_MIN} bytes, got {}",
            code.len()
        )));
    }
    check_text(field, code, INVITATION_CODE_BYTES)
}
