//! A conversation's shared settings, and the user's own state of it. Fields are those of `docs/reference/commands.md`;
//! `custom` is JSON text.

use tertulia_client::{HistoryAccess, Seq, SettingsChange, TimerStart};

use super::MemberRole;
use crate::client::{Fallible, custom, id};

/// The settings that all members share.
#[derive(Debug, Clone, uniffi::Record)]
pub struct ConversationSettings {
    pub pinned: Vec<PinnedMessage>,
    pub invitations: Vec<Invitation>,
    pub description: String,
    pub picture_url: String,
    /// The lowest role that may send and edit.
    pub who_writes: MemberRole,
    /// The lowest role that may add and invite members.
    pub who_adds: MemberRole,
    /// The lowest role that may change the name, pins and settings.
    pub who_changes: MemberRole,
    /// The lowest role that may mention everyone.
    pub who_mentions_all: MemberRole,
    /// Anyone who knows the id may join.
    pub open: bool,
    /// The app's own JSON object, as text.
    pub custom: String,
    /// New messages disappear after this many seconds. 0: they stay.
    #[uniffi(default = 0)]
    pub disappear_after_s: u32,
    /// The timer starts when a message is read, not when it is sent.
    #[uniffi(default = false)]
    pub disappear_from_reading: bool,
    /// The server keeps events for this many days. 0: as long as the cluster does.
    #[uniffi(default = 0)]
    pub retention_days: u32,
    /// The server keeps this many of the newest messages. 0: as many as the cluster does.
    #[uniffi(default = 0)]
    pub retention_messages: u32,
    /// Set if a merge of accounts has closed this direct conversation: the one that continues it.
    #[uniffi(default = None)]
    pub continued_in: Option<String>,
    /// The two users of the conversation `continued_in`.
    #[uniffi(default = [])]
    pub continued_by: Vec<String>,
    /// The setting `type`: what the conversation is to the app, such as `order`.
    #[uniffi(default = "")]
    pub conversation_type: String,
    /// The app's key that distinguishes this from other direct conversations of the same two users.
    #[uniffi(default = None)]
    pub key: Option<String>,
    /// Members can read, and do nothing else.
    #[uniffi(default = false)]
    pub closed: bool,
    /// The text to show while it is closed.
    #[uniffi(default = "")]
    pub closed_reason: String,
    /// The seconds that a member who is no admin must wait between messages.
    #[uniffi(default = 0)]
    pub slow_mode_s: u32,
    /// The setting `history` is `all`: those who join can read the past.
    #[uniffi(default = false)]
    pub history_all: bool,
    /// What a direct conversation is about, if the back end has set it.
    #[uniffi(default = "")]
    pub title: String,
    /// A JSON object, as text, that only the back end can write.
    #[uniffi(default = "{}")]
    pub app_data: String,
    /// Users can change no setting and no name.
    #[uniffi(default = false)]
    pub locked: bool,
    /// The list leaves the conversation out while it has no message.
    #[uniffi(default = false)]
    pub hidden_until_message: bool,
    /// The server refuses plain text here, and this client encrypts.
    #[uniffi(default = false)]
    pub encrypted: bool,
    /// The conversation's own policy: `never`, `allowed`, `required` or `unset`. See `encryption_policy`.
    #[uniffi(default = "unset")]
    pub encryption: String,
    /// Somebody has turned encryption on for all members.
    #[uniffi(default = false)]
    pub encryption_on: bool,
    /// The group belongs to the app, and nobody becomes its owner.
    #[uniffi(default = false)]
    pub app_owned: bool,
    /// Empty if it has none.
    #[uniffi(default = "")]
    pub team: String,
    /// Users can neither edit nor delete messages, nor set timers.
    #[uniffi(default = false)]
    pub keeps_record: bool,
}

/// A message pinned for all members.
#[derive(Debug, Clone, uniffi::Record)]
pub struct PinnedMessage {
    pub event_id: String,
    pub seq: u64,
}

/// An invitation to a group.
#[derive(Debug, Clone, uniffi::Record)]
pub struct Invitation {
    pub id: String,
    pub created_by: String,
    pub expires_at_ms: i64,
}

impl From<tertulia_client::ConversationSettings> for ConversationSettings {
    fn from(it: tertulia_client::ConversationSettings) -> Self {
        let tertulia_client::ConversationSettings {
            seq: _,
            pinned,
            invitations,
            description,
            picture_url,
            who_writes,
            who_adds,
            who_changes,
            who_mentions_all,
            open,
            custom,
            had_read_timers: _,
            picture_from_app: _,
            r#type,
            key,
            closed,
            closed_reason,
            slow_mode_s,
            history,
            continued_in,
            disappear_after_s,
            disappear_from,
            retention_days,
            retention_messages,
            title,
            app_data,
            locked,
            hidden_until_message,
            encrypted,
            encryption,
            encryption_on,
            app_owned,
            team,
            audience: _,
            audience_may: _,
            audience_rate: _,
            visitors: _,
            writers_follow: _,
            mentioned_follow: _,
            belongs_to: _,
            reactions: _,
            reaction_list: _,
            teamless: _,
            spans_teams: _,
            room_set: _,
            keeps_record,
            notify: _,
        } = it;
        let pinned =
            pinned.iter().map(|it| PinnedMessage { event_id: it.message_id.to_string(), seq: it.message_seq.get() });
        let invitations = invitations.into_iter().map(|it| Invitation {
            id: it.id,
            created_by: it.created_by.text(),
            expires_at_ms: it.expires_at_ms,
        });
        Self {
            pinned: pinned.collect(),
            invitations: invitations.collect(),
            description,
            picture_url,
            who_writes: who_writes.into(),
            who_adds: who_adds.into(),
            who_changes: who_changes.into(),
            who_mentions_all: who_mentions_all.into(),
            open,
            custom: custom.as_json().to_owned(),
            disappear_after_s,
            disappear_from_reading: disappear_from == TimerStart::Reading,
            retention_days,
            retention_messages,
            continued_in: continued_in.map(|it| it.conversation_id.to_string()),
            continued_by: continued_in.iter().flat_map(|it| it.user_ids).map(|id| id.text()).collect(),
            conversation_type: r#type,
            key,
            closed,
            closed_reason,
            slow_mode_s,
            history_all: history == HistoryAccess::All,
            title,
            app_data: app_data.as_json().to_owned(),
            locked,
            keeps_record,
            hidden_until_message,
            encrypted,
            encryption: encryption.as_str().to_owned(),
            encryption_on,
            app_owned,
            team,
        }
    }
}

/// The argument of `update_conversation`. Omitted fields stay unchanged.
#[derive(Debug, Clone, uniffi::Record)]
pub struct ConversationChange {
    #[uniffi(default = None)]
    pub name: Option<String>,
    /// The `event_id` of a message to pin.
    #[uniffi(default = None)]
    pub pin: Option<String>,
    /// The `event_id` of a message to unpin.
    #[uniffi(default = None)]
    pub unpin: Option<String>,
    /// The `id` of an invitation to revoke.
    #[uniffi(default = None)]
    pub withdraw: Option<String>,
    #[uniffi(default = None)]
    pub description: Option<String>,
    #[uniffi(default = None)]
    pub picture_url: Option<String>,
    #[uniffi(default = None)]
    pub who_writes: Option<MemberRole>,
    #[uniffi(default = None)]
    pub who_adds: Option<MemberRole>,
    #[uniffi(default = None)]
    pub who_changes: Option<MemberRole>,
    #[uniffi(default = None)]
    pub who_mentions_all: Option<MemberRole>,
    #[uniffi(default = None)]
    pub open: Option<bool>,
    #[uniffi(default = None)]
    pub custom: Option<String>,
    #[uniffi(default = None)]
    pub disappear_after_s: Option<u32>,
    #[uniffi(default = None)]
    pub disappear_from_reading: Option<bool>,
    #[uniffi(default = None)]
    pub retention_days: Option<u32>,
    #[uniffi(default = None)]
    pub retention_messages: Option<u32>,
    #[uniffi(default = None)]
    pub slow_mode_s: Option<u32>,
    #[uniffi(default = None)]
    pub history_all: Option<bool>,
    /// Requires encryption, for good. Only for `create_group_with`.
    #[uniffi(default = None)]
    pub encrypted: Option<bool>,
    /// Turns encryption on for all members.
    #[uniffi(default = None)]
    pub encryption_on: Option<bool>,
}

impl ConversationChange {
    pub(crate) fn read(self) -> Fallible<tertulia_client::ConversationChange> {
        let settings = SettingsChange {
            description: self.description,
            picture_url: self.picture_url,
            who_writes: self.who_writes.map(Into::into),
            who_adds: self.who_adds.map(Into::into),
            who_changes: self.who_changes.map(Into::into),
            who_mentions_all: self.who_mentions_all.map(Into::into),
            open: self.open,
            custom: custom(self.custom)?,
            disappear_after_s: self.disappear_after_s,
            disappear_from: self
                .disappear_from_reading
                .map(|is_so| if is_so { TimerStart::Reading } else { TimerStart::Sending }),
            retention_days: self.retention_days,
            retention_messages: self.retention_messages,
            slow_mode_s: self.slow_mode_s,
            history: self.history_all.map(|all| if all { HistoryAccess::All } else { HistoryAccess::Joined }),
            encrypted: self.encrypted,
            encryption_on: self.encryption_on,
            // Only the back end sets these.
            app_owned: None,
            team: None,
            audience: None,
            audience_may: None,
            audience_rate: None,
            visitors: None,
            writers_follow: None,
            mentioned_follow: None,
            belongs_to: None,
            reactions: None,
            reaction_list: None,
            teamless: None,
            spans_teams: None,
            room_set: None,
            keeps_record: None,
            notify: None,
            r#type: None,
            closed: None,
            closed_reason: None,
            title: None,
            app_data: None,
            locked: None,
            hidden_until_message: None,
            encryption: None,
        };
        Ok(tertulia_client::ConversationChange {
            name: self.name,
            settings: (!settings.is_empty()).then_some(settings),
            pin: self.pin.as_deref().map(id).transpose()?,
            unpin: self.unpin.as_deref().map(id).transpose()?,
            invite: None,
            withdraw: self.withdraw,
        })
    }
}

/// The user's own state of a conversation, shared by the user's devices.
#[derive(Debug, Clone, uniffi::Record)]
pub struct Kept {
    pub pinned: bool,
    pub archived: bool,
    /// Hidden until there is an event after this one.
    pub hidden_seq: u64,
    pub marked_unread: bool,
    /// No notifications until then, except for mentions.
    pub muted_until_ms: i64,
    pub draft: String,
    /// The app's own JSON object, as text.
    pub custom: String,
    /// The user has cleared the history up to this event.
    #[uniffi(default = 0)]
    pub cleared_seq: u64,
}

impl From<tertulia_client::Kept> for Kept {
    fn from(it: tertulia_client::Kept) -> Self {
        let tertulia_client::Kept {
            version: _,
            threads_read: _,
            unreadable: _,
            // `Conversation` has the value in effect.
            notify: _,
            default_notify: _,
            cleared_seq,
            pinned,
            archived,
            hidden_seq,
            marked_unread,
            muted_until_ms,
            draft,
            custom,
        } = it;
        let (hidden_seq, custom) = (hidden_seq.get(), custom.as_json().to_owned());
        Self {
            pinned,
            archived,
            hidden_seq,
            marked_unread,
            muted_until_ms,
            draft,
            custom,
            cleared_seq: cleared_seq.get(),
        }
    }
}

/// The argument of `keep`. Omitted fields stay unchanged.
#[derive(Debug, Clone, uniffi::Record)]
pub struct KeptChange {
    #[uniffi(default = None)]
    pub pinned: Option<bool>,
    #[uniffi(default = None)]
    pub archived: Option<bool>,
    #[uniffi(default = None)]
    pub hidden_seq: Option<u64>,
    #[uniffi(default = None)]
    pub marked_unread: Option<bool>,
    #[uniffi(default = None)]
    pub muted_until_ms: Option<i64>,
    #[uniffi(default = None)]
    pub draft: Option<String>,
    #[uniffi(default = None)]
    pub custom: Option<String>,
    /// Like `clear_history`, up to this event.
    #[uniffi(default = None)]
    pub cleared_seq: Option<u64>,
    /// If the server refuses it, the earlier choice applies again.
    #[uniffi(default = None)]
    pub notify: Option<Notify>,
}

pub type Notify = tertulia_client::Notify;

/// Which messages notify the user, and count for the badge.
#[uniffi::remote(Enum)]
#[non_exhaustive]
pub enum Notify {
    /// The default applies.
    Unset,
    All,
    Mentions,
    Nothing,
}

impl KeptChange {
    pub(crate) fn read(self) -> Fallible<tertulia_client::KeptChange> {
        let Self {
            pinned,
            archived,
            hidden_seq,
            marked_unread,
            muted_until_ms,
            draft,
            custom: json,
            cleared_seq,
            notify,
        } = self;
        let cleared_seq = cleared_seq.map(Seq::new);
        let (hidden_seq, custom) = (hidden_seq.map(Seq::new), custom(json)?);
        Ok(tertulia_client::KeptChange {
            pinned,
            archived,
            hidden_seq,
            marked_unread,
            muted_until_ms,
            draft,
            custom,
            cleared_seq,
            notify,
        })
    }
}
