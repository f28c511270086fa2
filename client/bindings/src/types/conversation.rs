//! Conversations, and who is in them.

use tertulia_client::{ConversationKind, ConversationSummary, RoleName};

use super::{ConversationSettings, Kept, Message, Notify};

/// An entry in the conversation list.
#[derive(Debug, Clone, uniffi::Record)]
pub struct Conversation {
    pub id: String,
    pub is_direct: bool,
    /// The other user of a direct conversation.
    pub peer_id: Option<String>,
    /// The group's name or the other user's name, if known.
    pub title: Option<String>,
    pub is_member: bool,
    /// New messages are encrypted.
    pub encrypts: bool,
    pub unread: u64,
    /// The time of the last activity, by which the list is sorted.
    pub last_at_ms: i64,
    /// The newest local event with no gap before it.
    pub held_seq: u64,
    /// The newest local message that is not deleted.
    pub newest: Option<Message>,
    /// The newest event known to exist.
    #[uniffi(default = 0)]
    pub last_seq: u64,
    /// The oldest local event.
    #[uniffi(default = 0)]
    pub first_seq: u64,
    /// The first event that the user may read.
    #[uniffi(default = 0)]
    pub joined_seq: u64,
    /// The user has read up to this event.
    #[uniffi(default = 0)]
    pub seen_seq: u64,
    /// Always present.
    #[uniffi(default = None)]
    pub settings: Option<ConversationSettings>,
    /// Always present. The app decides where pinned, archived and hidden conversations go.
    #[uniffi(default = None)]
    pub kept: Option<Kept>,
    /// `unread`, without the messages that were deleted, have disappeared or have expired, and in a group without those
    /// of blocked users.
    #[uniffi(default = 0)]
    pub unread_visible: u64,
    /// How many of those mention the user, or all members.
    #[uniffi(default = 0)]
    pub unread_mentions: u64,
    /// The newest known `message_no`.
    #[uniffi(default = 0)]
    pub last_message_no: u64,
    /// Which messages notify the user: their own choice, or else the default. Always present.
    #[uniffi(default = None)]
    pub notify: Option<Notify>,
}

impl From<ConversationSummary> for Conversation {
    fn from(it: ConversationSummary) -> Self {
        let ConversationSummary {
            id,
            kind,
            peer,
            title,
            is_member,
            encrypts,
            unread,
            last_at_ms,
            last_seq,
            held_seq,
            first_seq,
            joined_seq,
            seen_seq,
            newest,
            settings,
            kept,
            notify,
            unread_visible,
            unread_mentions,
            last_message_no,
        } = it;
        Self {
            id: id.to_string(),
            is_direct: kind == ConversationKind::Direct,
            peer_id: peer.map(|id| id.text()),
            title,
            is_member,
            encrypts,
            unread,
            last_at_ms,
            held_seq: held_seq.get(),
            newest: newest.map(Message::from),
            last_seq: last_seq.get(),
            first_seq: first_seq.get(),
            joined_seq: joined_seq.get(),
            seen_seq: seen_seq.get(),
            settings: Some(settings.into()),
            kept: Some(kept.into()),
            notify: Some(notify),
            unread_visible,
            unread_mentions,
            last_message_no: last_message_no.get(),
        }
    }
}

/// A result of the local `search`.
#[derive(Debug, Clone, uniffi::Record)]
pub struct SearchHit {
    pub message: Message,
    /// The matching text, with `[` and `]` around the words.
    pub excerpt: String,
}

/// A member of a group.
#[derive(Debug, Clone, uniffi::Record)]
pub struct Member {
    pub user_id: String,
    pub role: MemberRole,
    /// Events up to this one have reached one of the member's devices.
    pub delivered_seq: u64,
    /// The member has read up to this event.
    pub read_seq: u64,
}

/// A role in a group, from lowest to highest.
#[derive(Debug, Clone, Copy, PartialEq, Eq, uniffi::Enum)]
pub enum MemberRole {
    Member,
    Admin,
    Owner,
}

impl From<RoleName> for MemberRole {
    fn from(role: RoleName) -> Self {
        match role {
            RoleName::Member => Self::Member,
            RoleName::Admin => Self::Admin,
            RoleName::Owner => Self::Owner,
        }
    }
}

impl From<MemberRole> for RoleName {
    fn from(role: MemberRole) -> Self {
        match role {
            MemberRole::Member => Self::Member,
            MemberRole::Admin => Self::Admin,
            MemberRole::Owner => Self::Owner,
        }
    }
}

/// A user's profile.
#[derive(Debug, Clone, uniffi::Record)]
pub struct Profile {
    pub name: Option<String>,
    pub avatar_url: Option<String>,
    /// Whether others see when the user is online. None if the server does not say.
    #[uniffi(default = None)]
    pub shares_presence: Option<bool>,
    /// Only in the user's own profile. None, from a server of 0.6.0, means everybody.
    #[uniffi(default = None)]
    pub who_adds_me: Option<WhoAddsMe>,
    /// The app's own JSON object, as text.
    #[uniffi(default = None)]
    pub custom: Option<String>,
    /// The account that this one was merged into.
    #[uniffi(default = None)]
    pub merged_into: Option<String>,
    /// The accounts that were merged into this one, whose messages the user may edit and delete. Only in the user's own profile.
    #[uniffi(default = [])]
    pub former_ids: Vec<String>,
    /// A JSON object that only the app's back end writes, as text.
    #[uniffi(default = None)]
    pub app_data: Option<String>,
    /// Only in the user's own profile.
    #[uniffi(default = None)]
    pub team: Option<String>,
    #[uniffi(default = false)]
    pub is_bot: bool,
    /// Whether the account is disabled.
    #[uniffi(default = false)]
    pub is_disabled: bool,
    /// With teams: whether the user is outside your team.
    #[uniffi(default = false)]
    pub is_external: bool,
}

impl From<tertulia_client::Profile> for Profile {
    fn from(it: tertulia_client::Profile) -> Self {
        let tertulia_client::Profile {
            user_id: _,
            name,
            avatar_url,
            avatar_from_app: _,
            shares_presence,
            who_adds_me,
            custom,
            merged_into,
            former_ids,
            app_data,
            team,
            bot: is_bot,
            disabled: is_disabled,
            external: is_external,
        } = it;
        let [custom, app_data] = [custom, app_data].map(|data| data.map(|it| it.as_json().to_owned()));
        let (merged_into, former_ids) =
            (merged_into.map(|id| id.text()), former_ids.iter().map(|id| id.text()).collect());
        Self {
            name,
            avatar_url,
            shares_presence,
            who_adds_me,
            custom,
            merged_into,
            former_ids,
            app_data,
            team,
            is_bot,
            is_disabled,
            is_external,
        }
    }
}

pub type WhoAddsMe = tertulia_client::WhoAddsMe;

/// Who may add the user to groups.
#[uniffi::remote(Enum)]
pub enum WhoAddsMe {
    Everybody,
    /// Users to whom this user has sent a direct message.
    Contacts,
    Nobody,
}

/// A command that the server has rejected permanently.
#[derive(Debug, Clone, uniffi::Record)]
pub struct FailedCommand {
    /// The argument for `retry` and `withdraw`.
    pub order: i64,
    pub conversation_id: String,
    /// The command's type: `dm:send`, `dm:edit`, …
    pub what: String,
    pub code: String,
    pub reason: String,
    /// The `event_id` of the message to edit, delete or react to.
    #[uniffi(default = None)]
    pub target_id: Option<String>,
}

impl From<tertulia_client::FailedCommand> for FailedCommand {
    fn from(it: tertulia_client::FailedCommand) -> Self {
        let tertulia_client::FailedCommand { order, conversation, what, target, code, reason } = it;
        let (conversation_id, target_id) = (conversation.to_string(), target.map(|id| id.to_string()));
        Self { order: order.0, conversation_id, what: what.to_owned(), code, reason, target_id }
    }
}
