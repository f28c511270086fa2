//! A conversation's shared settings, their updates, and invitations.

use serde::{Deserialize, Serialize};
use sha2::{Digest, Sha256};
use tertulia_shard_map::{ConversationId, DirectPair, EventId, Seq, UserId};

use crate::audience::{
    AudienceRight, RATE_DEFAULT, RoomAudience,
    settings::{check_rate, is_default, is_default_rate},
};
use crate::reactions::AllowedReactions;
use crate::{
    Custom,
    checks::{bad, check_custom, check_lines, check_name, check_text, check_url},
    errors::ErrorReply,
    fields::fields,
    level::LEVEL,
    limits::{
        CLOSED_REASON_BYTES, CONVERSATION_TYPE_BYTES, DESCRIPTION_BYTES, INVITATION_CODE_BYTES,
        INVITATION_CODE_BYTES_MIN, SLOW_MODE_S_MAX,
    },
    notify::Notify,
    role::RoleName,
    setting_access::{Setter, Setting, SettingScope, sets, settings},
    timer::{Timer, TimerStart, check_after_s, check_days},
    unix_ms::UnixMs,
};

settings! {
    /// A conversation's settings, shared by all members.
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
        /// Whether the back end has set `picture_url`. Any other picture is shown only if its host is listed.
        #[serde(skip_serializing_if = "std::ops::Not::not")]
        picture_from_app: bool,
    }
    /// A change to a conversation's settings. Omitted fields keep their values.
    change SettingsChange at "change.settings.";

    /// The group's description: up to 2,048 bytes, which may have line breaks.
    #[set(groups: Members, direct: Nobody, scope: Conversations)]
    description: String = String::new(), checked by check_description;
    /// The picture: an http or https URL of up to 2,048 bytes; empty for none.
    #[set(groups: Members, direct: BackEnd, scope: Conversations, direct_scope: AppData)]
    picture_url: String = String::new(), checked by check_url;
    /// The lowest role that may send and edit. `admin` makes an announcement group; members can still react.
    #[set(groups: Admins, direct: Nobody, scope: Conversations)]
    who_writes: RoleName = RoleName::Member;
    /// The lowest role that may add and invite members.
    #[set(groups: Admins, direct: Nobody, scope: Conversations)]
    who_adds: RoleName = RoleName::Admin;
    /// The lowest role that may change the name, pins and settings.
    #[set(groups: Admins, direct: Nobody, scope: Conversations)]
    who_changes: RoleName = RoleName::Admin;
    /// The lowest role that may use `mentions_all`.
    #[set(groups: Admins, direct: Nobody, scope: Conversations)]
    who_mentions_all: RoleName = RoleName::Admin;
    /// Whether every user may join, or with teams everybody in the group's team, including removed members. A group's id
    /// is no secret.
    #[set(groups: Admins, direct: Nobody, scope: Conversations)]
    open: bool = false;
    /// The app's own data.
    #[set(groups: Members, direct: Members, scope: Conversations)]
    custom: Custom = Custom::default(), checked by check_custom;
    /// New messages disappear after this many seconds, at most a year. 0: they stay.
    #[set(groups: Members, direct: Members, scope: Conversations)]
    disappear_after_s: u32 = 0, checked by check_after_s;
    /// What starts the time of `disappear_after_s`. In a large group or a room it is always the sending.
    #[set(groups: Members, direct: Members, scope: Conversations)]
    disappear_from: TimerStart = TimerStart::Sending;
    /// The server keeps events for this many days, at most 36,500. 0: as long as the cluster does.
    #[set(groups: BackEnd, direct: BackEnd, scope: Conversations)]
    retention_days: u32 = 0, checked by check_days;
    /// The server keeps this many of the newest messages. 0: as many as the cluster does.
    #[set(groups: BackEnd, direct: BackEnd, scope: Conversations)]
    retention_messages: u32 = 0;
    /// What the conversation is to the app, such as `match` or `order`.
    #[set(groups: BackEnd, direct: BackEnd, scope: Conversations)]
    r#type: String = String::new(), checked by check_type;
    /// Members of a closed conversation can only read.
    #[set(groups: BackEnd, direct: BackEnd, scope: Conversations)]
    closed: bool = false;
    /// The text that members see while it is closed.
    #[set(groups: BackEnd, direct: BackEnd, scope: Conversations)]
    closed_reason: String = String::new(), checked by check_reason;
    /// The seconds that a member who is no admin must wait between messages, at most 21,600. An early message gets
    /// `rate_limited`.
    #[set(groups: Admins, direct: Nobody, scope: Conversations)]
    slow_mode_s: u32 = 0, checked by check_slow_mode;
    /// What those who join from now on can read: the events since they joined, or all.
    #[set(groups: Admins, direct: Nobody, scope: Conversations)]
    history: HistoryAccess = HistoryAccess::Joined;
    /// What a direct conversation is about: one line of up to 128 bytes.
    #[set(groups: Nobody, direct: BackEnd, scope: AppData)]
    title: String = String::new(), checked by check_title;
    /// The back end's own data.
    #[set(groups: BackEnd, direct: BackEnd, scope: AppData)]
    app_data: Custom = Custom::default(), checked by check_custom;
    /// Whether users can change no setting and no name. They can still pin.
    #[set(groups: BackEnd, direct: BackEnd, scope: AppData)]
    locked: bool = false;
    /// Whether lists leave the conversation out while it has no message.
    #[set(groups: BackEnd, direct: BackEnd, scope: AppData)]
    hidden_until_message: bool = false;
    /// Whether the server refuses users' plain text, files and drafts. It cannot be turned off, and limits a group to 500
    /// members. A user who creates a group may set it too.
    #[set(groups: BackEnd, direct: BackEnd, scope: Encryption)]
    encrypted: bool = false;
    /// The policy for end-to-end encryption, in place of the cluster's. `required` also sets `encrypted`.
    #[set(groups: BackEnd, direct: BackEnd, scope: Encryption)]
    encryption: EncryptionPolicy = EncryptionPolicy::Unset;
    /// Whether the members' devices encrypt. The server then refuses their plain text, but not the back end's. Only the
    /// back end turns it off.
    #[set(groups: Members, direct: Members, scope: Encryption)]
    encryption_on: bool = false;
    /// Whether the group belongs to the app: nobody becomes its owner, and it can be joined while it is empty. It cannot
    /// be turned off. A group that the back end creates without `as_user` has it, unless it is given as `false`.
    #[set(groups: BackEnd, direct: Nobody, scope: Ownership)]
    app_owned: bool = false, omitted if "std::ops::Not::not";
    /// The team that the conversation belongs to: up to 128 bytes. By default it is that of the first user who is named.
    /// It is set only once.
    #[set(groups: BackEnd, direct: BackEnd, scope: Teams)]
    team: String = String::new(), checked by crate::teams::check_team,
        omitted if "String::is_empty";
    /// Who may watch the group without joining it, which makes it a room. It needs `history: all`, and sets `encryption:
    /// never`.
    #[set(groups: BackEnd, direct: Nobody, scope: Rooms)]
    audience: RoomAudience = RoomAudience::Nobody, omitted if "is_default";
    /// What the audience may do.
    #[set(groups: BackEnd, direct: Nobody, scope: Rooms)]
    audience_may: AudienceRight = AudienceRight::Read, omitted if "is_default";
    /// The messages, edits and reactions a second that the whole audience may send: 1 to 200, by default 20. Votes do not
    /// count.
    #[set(groups: BackEnd, direct: Nobody, scope: Rooms)]
    audience_rate: u32 = RATE_DEFAULT, checked by check_rate, omitted if "is_default_rate";
    /// Whether a room admits people without an account, by a token that names it.
    #[set(groups: BackEnd, direct: Nobody, scope: Rooms)]
    visitors: bool = false, omitted if "is_default";
    /// Whether a message makes its sender a follower of the room.
    #[set(groups: BackEnd, direct: Nobody, scope: Rooms)]
    writers_follow: bool = false, omitted if "is_default";
    /// Whether a message makes followers of those whom it mentions, so that they are notified.
    #[set(groups: BackEnd, direct: Nobody, scope: Rooms)]
    mentioned_follow: bool = false, omitted if "is_default";
    /// The user whose personal data the whole conversation is: their export has its messages, and their erasure deletes
    /// it. An id of 26 zeros means nobody.
    #[set(groups: BackEnd, direct: BackEnd, scope: Ownership)]
    belongs_to: UserId = NOBODY, omitted if "is_nobody";
    /// The reactions that users may add: one `emoji`, those `listed`, or `any` text, which only the back end or the cluster
    /// allows. It leaves existing ones alone.
    #[set(groups: Admins, direct: BackEnd, scope: Conversations)]
    reactions: AllowedReactions = AllowedReactions::Unset, omitted if "is_default";
    /// Up to 64 reactions, for `reactions: listed`. An empty list turns reactions off.
    #[set(groups: Admins, direct: BackEnd, scope: Conversations)]
    reaction_list: Vec<String> = Vec::new(), checked by check_reactions,
        omitted if "Vec::is_empty";
    /// Declares that the conversation belongs to no team. With teams, it needs this or a `team`.
    #[set(groups: BackEnd, direct: BackEnd, scope: Teams)]
    teamless: bool = false, omitted if "is_default";
    /// Lets the audience `users` react and write in a cluster with teams. Users of different teams then see each other's
    /// names.
    #[set(groups: BackEnd, direct: Nobody, scope: Teams)]
    spans_teams: bool = false, omitted if "is_default";
    /// The set of rooms that this one is in, such as a course: up to 128 bytes. A grant for the set admits to all of them.
    #[set(groups: BackEnd, direct: Nobody, scope: Rooms)]
    room_set: String = String::new(), checked by check_room_set,
        omitted if "String::is_empty";
    /// Whether users can neither delete nor edit messages, nor set timers. It turns a timer off. Erasure,
    /// retention and the back end still remove messages.
    #[set(groups: BackEnd, direct: BackEnd, scope: Ownership)]
    keeps_record: bool = false, omitted if "is_default";
    /// Which messages notify the members who have not chosen. `unset` means `all`, but `mentions` in a large group. It changes
    /// to `all` when the group becomes large.
    #[set(groups: BackEnd, direct: Nobody, scope: Conversations)]
    notify: Notify = Notify::Unset, since LEVEL, omitted if "is_default";
}

/// The name of a set is in paths, as a team's is.
fn check_room_set(field: &str, name: &str) -> Result<(), ErrorReply> {
    if name.is_empty() { Ok(()) } else { crate::teams::check_team(field, name) }
}

fn check_reactions(field: &str, list: &[String]) -> Result<(), ErrorReply> {
    use crate::limits::REACTIONS_PER_MESSAGE_MAX as MOST;
    if list.len() > MOST as usize {
        return Err(bad(format!("`data.{field}`: expected at most {MOST} reactions, got {}", list.len())));
    }
    list.iter().try_for_each(|emoji| crate::checks::check_reaction(field, emoji))
}

const NOBODY: UserId = UserId::from_u128(0);

fn is_nobody(user: &UserId) -> bool {
    *user == NOBODY
}

/// Whether messages may be, or must be, end-to-end encrypted.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum EncryptionPolicy {
    /// The conversation follows the cluster.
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
    pub fn is_room(&self) -> bool {
        self.audience != RoomAudience::Nobody
    }

    /// The user in `belongs_to`, if there is one.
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
        if self.encrypted { EncryptionPolicy::Required } else { self.encryption }
    }

    /// Whether the server refuses members' plain text, under this policy of the cluster.
    pub const fn needs_ciphertext(&self, of_cluster: EncryptionPolicy) -> bool {
        match self.encryption_policy().or(of_cluster) {
            EncryptionPolicy::Required => true,
            EncryptionPolicy::Allowed => self.encryption_on,
            EncryptionPolicy::Never | EncryptionPolicy::Unset => false,
        }
    }
}

impl SettingsChange {
    /// Whether the change affects permissions or retention, which ordinary members may never change.
    pub const fn has_rules(&self) -> bool {
        sets!(self, Setting { in_groups: Setter::Admins, .. })
    }

    /// Whether only the app's back end may make the change in a conversation that exists.
    pub const fn needs_back_end(&self) -> bool {
        use Setter::{BackEnd, Nobody};
        sets!(self, Setting { in_groups: BackEnd | Nobody, in_direct: BackEnd | Nobody, .. })
    }

    /// Whether it sets one of a room's settings.
    pub const fn has_audience(&self) -> bool {
        sets!(self, Setting { scope: SettingScope::Rooms, .. })
    }

    /// Whether it sets `app_data`, `title`, `locked` or `hidden_until_message`.
    pub const fn has_app_data(&self) -> bool {
        sets!(self, Setting { scope: SettingScope::AppData, .. })
    }
}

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
    /// The event that made it. It admits nobody who was removed after that. 0 if the event is not known.
    #[serde(default)]
    pub seq: Seq,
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
    /// Any of the settings; the others stay. Needs the role in `who_changes`. Some settings need more.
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
