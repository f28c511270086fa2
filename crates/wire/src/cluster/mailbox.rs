//! Calls to the owner of a user's slot: attaching sessions, sync, and user data.

use serde::{Deserialize, Serialize};
use tertulia_shard_map::{ConversationId, Epoch, EventId, MessageNo, Rev, Seq, SessionId, Slot, UserId};

use super::GroupSize;
use crate::{
    Open, SignIn,
    client::{Kept, KeptChange, Notify, ProfileFields, ProfileFieldsChange, ThreadMark, UnreadableRange, WhoAddsMe},
};

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Attach {
    pub user: UserId,
    pub session: SessionId,
    /// The display name from the token. It is stored in the user's profile, unless the user has chosen a name.
    pub name: Option<String>,
    /// Shown in the user's list of sessions, which omits a session without details.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub details: Option<Box<SessionDetails>>,
}

/// What the list of sessions knows about a connection.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct SessionDetails {
    pub sign_in: SignIn,
    pub platform: String,
    pub version: String,
    /// When it connected, on its router's clock.
    pub since_ms: i64,
    /// The team in the token. An account whose team is still undecided gets this one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub team: Option<String>,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Attached {
    pub rev: Rev,
    pub in_large_group: bool,
    pub profile: ProfileRecord,
    /// The answering owner's epoch. An attachment to a deposed owner is void.
    pub epoch: Epoch,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct SyncRead {
    pub user: UserId,
    pub after: Rev,
    pub limit: u32,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct SyncRows {
    /// The last page ends with all rows of large groups.
    pub rows: Vec<InboxRow>,
    pub rev: Rev,
    pub has_more: bool,
    pub reset: bool,
    /// Uses the stored counts of large groups that are not on this page, so it is exact only on the last page.
    pub unread_total: u64,
}

/// The rows below `before`, newest first.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct InboxRead {
    pub user: UserId,
    pub before: Option<InboxPosition>,
    pub limit: u32,
}

/// Ties in time are ordered by id, so that none is skipped.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct InboxPosition {
    pub last_at_ms: i64,
    pub conversation: ConversationId,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct InboxRows {
    pub rows: Vec<InboxRow>,
    pub has_more: bool,
    /// Uses the stored counts of large groups above this page, so it is exact only on the first page.
    pub unread_total: u64,
}

/// A mailbox's row for one conversation. A large group's row is brought up to date on each read.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct InboxRow {
    pub conversation: ConversationId,
    /// The other user of a direct conversation; `None` for a group.
    pub peer: Option<UserId>,
    /// The group's name.
    pub name: Option<String>,
    pub size: GroupSize,
    pub joined_seq: Seq,
    pub left_seq: Option<Seq>,
    pub last_seq: Seq,
    pub last_event_id: EventId,
    pub last_at_ms: i64,
    pub last_message_no: MessageNo,
    pub read_seq: Seq,
    pub read_message_no: MessageNo,
    /// The highest watermarks of the other members.
    pub others_delivered_seq: Seq,
    pub others_read_seq: Seq,
    #[serde(default, skip_serializing_if = "Open::is_empty")]
    pub fields: Open<RowFields>,
}

impl InboxRow {
    /// Whether the conversation is deleted, and has not begun again.
    pub fn is_deleted(&self) -> bool {
        self.left_seq.is_some() && self.fields.get().is_some_and(|it| it.deleted_seq == self.left_seq)
    }

    /// Whether the user follows the room, or did until `left_seq`.
    pub fn is_of_follower(&self) -> bool {
        self.fields.get().is_some_and(|it| it.following.is_some())
    }

    /// The first event that the user may read and has not cleared.
    pub fn first_seq(&self) -> Seq {
        self.fields.get().map_or(self.joined_seq, |it| it.first_seq(self.joined_seq))
    }

    pub fn notify(&self) -> Notify {
        self.fields.get().unwrap_or(&RowFields::default()).notify(self.size)
    }

    /// The unread count, derived from log positions. It is 0 for a former member.
    pub const fn unread(&self) -> u64 {
        match self.left_seq {
            Some(_) => 0,
            None => self.last_message_no.get().saturating_sub(self.read_message_no.get()),
        }
    }
}

/// The row's extensible fields, which have no columns of their own.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct RowFields {
    /// The event that last changed the conversation's settings.
    pub settings_seq: Option<Seq>,
    pub kept: Option<Kept>,
    /// Whether a mute was ever set through `kept`. Until then, a mute stored beside the row applies.
    pub decides_mute: bool,
    /// The newest messages after `read_seq` that were sent on the user's behalf. `read_message_no` counts them as read.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub sent_on_behalf: Vec<Seq>,
    /// Whether this is a direct conversation with a key.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub has_key: bool,
    /// Set for a closed direct conversation, whose users no longer share presence through it.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub hides_presence: bool,
    /// The conversation's latest deletion.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub deleted_seq: Option<Seq>,
    /// For a current or former follower of a room: the log entry that last started or ended the following.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub following: Option<EventId>,
    /// In a direct conversation: whether the user has written, or the back end has opened it. `None` if the row has not seen
    /// the conversation begin: then the log decides.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub accepts: Option<bool>,
    /// The same for the other user.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub accepted: Option<bool>,
}

impl RowFields {
    /// The first event from `joined_seq` on that the user has not cleared.
    pub fn first_seq(&self, joined_seq: Seq) -> Seq {
        self.kept.as_ref().map_or(joined_seq, |kept| joined_seq.max(kept.cleared_seq.next()))
    }

    /// Which messages notify the user.
    pub fn notify(&self, size: GroupSize) -> Notify {
        let (is_large, follows) = (size == GroupSize::Large, self.following.is_some());
        self.kept.as_ref().unwrap_or(&Kept::default()).notify_in_effect(is_large, follows)
    }

    pub fn muted_until_ms(&self) -> Option<i64> {
        self.decides_mute.then(|| self.kept.as_ref().map_or(0, |kept| kept.muted_until_ms))
    }
}

/// Changes a user's own state of a conversation. An empty change only returns it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Keep {
    pub user: UserId,
    pub conversation: ConversationId,
    /// The originating session, which gets no push.
    pub origin: Option<SessionId>,
    pub change: Open<KeptChange>,
    pub threads_read: Vec<ThreadMark>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub unreadable: Option<UnreadableRange>,
}

impl Keep {
    /// A change that no session has made.
    pub fn new(user: UserId, conversation: ConversationId, change: KeptChange) -> Self {
        Self { user, conversation, origin: None, change: Open::new(change), threads_read: Vec::new(), unreadable: None }
    }
}

/// Whether these users let `adder` add them to a group.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct WhoAddsRead {
    pub slot: Slot,
    pub adder: UserId,
    pub users: Vec<UserId>,
}

/// Who may add one user to groups. It is `Nobody` if the user has blocked the adder.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct WhoAdds {
    pub user: UserId,
    pub who: WhoAddsMe,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct BlocksRead {
    pub user: UserId,
    pub after: Option<UserId>,
    pub limit: u32,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct BlocksPage {
    pub users: Vec<UserId>,
    pub has_more: bool,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ProfileRecord {
    pub user: UserId,
    pub name: Option<String>,
    pub avatar_url: Option<String>,
    /// Whether others see when the user is online and typing.
    pub shares_presence: bool,
    /// A user who may not sign in.
    pub disabled: bool,
    #[serde(default, skip_serializing_if = "Open::is_empty")]
    pub fields: Open<ProfileFields>,
}

impl ProfileRecord {
    pub fn has_signed_out(&self, sign_in: &SignIn) -> bool {
        self.fields.get().is_some_and(|fields| fields.sign_outs.refuses(sign_in))
    }
}

impl ProfileRecord {
    /// The user's team, which is empty for a bot or staff. `None` while it is undecided.
    pub fn team(&self) -> Option<&str> {
        self.fields.get().filter(|it| it.teamless || !it.team.is_empty()).map(|it| it.team.as_str())
    }

    /// Whether only the app may change the name, unless `profiles.users_edit` says otherwise.
    pub fn has_name_from_app(&self) -> bool {
        self.name.is_some() && !self.fields.get().is_some_and(|it| it.chose_name)
    }

    /// Whether nothing is left of the account but its id, as after an erasure.
    pub fn is_erased(&self) -> bool {
        self.disabled && self.name.is_none() && self.fields.get().is_none_or(|it| it.merged_into.is_none())
    }

    /// An erasure also turns presence off, which tells it from an account that was disabled before it had a name.
    pub fn was_erased(&self) -> bool {
        self.is_erased() && !self.shares_presence
    }

    /// The part of the profile that other users see.
    pub fn public(&self) -> crate::client::Profile {
        let ProfileFields { custom, app_data, merged_into, avatar_from_app, .. } = self.fields.value();
        let [custom, app_data] = [custom, app_data].map(|data| Some(data).filter(|it| !it.is_empty()));
        let (name, avatar_url) = (self.name.clone(), self.avatar_url.clone());
        crate::client::Profile {
            name,
            avatar_url,
            avatar_from_app,
            custom,
            app_data,
            merged_into,
            bot: self.fields.get().is_some_and(|it| it.bot),
            // Erased and merged accounts are not shown as disabled. An erased one must look like a user without a name,
            // and a merged one continues under another id.
            disabled: self.disabled && self.name.is_some() && merged_into.is_none(),
            ..crate::client::Profile::bare(self.user)
        }
    }

    /// The data that a conversation's owner needs about this user. `named` is the id in the command, which may be a
    /// former id.
    pub fn person(&self, named: UserId, conversation: ConversationId) -> super::Person {
        let (ProfileFields { former_ids, grants, .. }, team) = (self.fields.value(), self.team().map(str::to_owned));
        super::Person {
            named,
            id: self.user,
            former_ids,
            team,
            granted_until_ms: grants.until_ms(conversation),
            is_disabled: self.disabled,
            set_grants: grants.for_sets(),
        }
    }
}

/// Changes a profile. Fields that are `None` keep their values.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct SetProfile {
    pub user: UserId,
    /// The originating session, which gets no push, or [`Self::FROM_APP`].
    pub origin: Option<SessionId>,
    pub name: Option<String>,
    /// An empty string removes it.
    pub avatar_url: Option<String>,
    pub shares_presence: Option<bool>,
    pub disabled: Option<bool>,
    #[serde(default, skip_serializing_if = "Open::is_empty")]
    pub fields: Open<ProfileFieldsChange>,
}

impl SetProfile {
    /// The origin of the back end's changes. No session has this id.
    pub const FROM_APP: Option<SessionId> = Some(SessionId::from_u128(0));
}

/// Subscribes the session to the presence of these users. A user shares it in a direct conversation that they have accepted
/// and that has no block; anybody else is reported as offline. The answer leaves out the users for whom the node has no room.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct WatchPresence {
    pub slot: Slot,
    pub watcher: UserId,
    pub session: SessionId,
    pub users: Vec<UserId>,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct UnwatchPresence {
    pub slot: Slot,
    pub session: SessionId,
    pub users: Vec<UserId>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct Presence {
    pub user: UserId,
    pub online: bool,
    pub last_seen_ms: Option<i64>,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Typing {
    pub conversation: ConversationId,
    pub user: UserId,
    pub origin: Option<SessionId>,
    pub typing: bool,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct DeliverTyping {
    pub typing: Typing,
    pub recipients: Vec<UserId>,
}
