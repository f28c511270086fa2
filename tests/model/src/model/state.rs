//! What the model remembers.

use std::collections::{BTreeMap, BTreeSet};

use super::Actor;
use crate::{
    canary::Canary,
    facts::{Body, LiftedBy, Settings},
    steps::{Chat, List, No, Penalty, Role, TempId, Term, Timer, User, WhoAddsMe},
};

#[derive(Debug, Clone, Default)]
pub struct Account {
    pub name: Option<No>,
    pub has_own_name: bool,
    pub app_data: Option<No>,
    pub who_adds_me: WhoAddsMe,
    pub is_disabled: bool,
    pub is_erased: bool,
    pub merged_into: Option<User>,
    pub former: BTreeSet<User>,
    pub blocks: BTreeSet<User>,
    pub drafts: BTreeMap<Chat, No>,
    pub muted: BTreeSet<Chat>,
    pub sanctions: BTreeMap<No, Sanction>,
    /// How many messages each removal has deleted.
    pub removals: BTreeMap<No, u64>,
    /// What the user's latest export may have.
    pub exported: BTreeSet<Canary>,
}

impl Account {
    pub fn can_sign_in(&self) -> bool {
        !self.is_disabled && self.sanctions.values().all(|it| it.penalty != Penalty::SignIn)
    }

    pub fn may_be_added_by(&self, user: User) -> bool {
        self.who_adds_me == WhoAddsMe::Everybody && !self.blocks.contains(&user)
    }

    /// The most severe penalty that applies in a conversation.
    pub fn penalty(&self, chat: Chat) -> Option<Penalty> {
        self.sanctions.values().filter(|it| it.chat.is_none_or(|only| only == chat)).map(|it| it.penalty).max()
    }
}

#[derive(Debug, Clone, Copy)]
pub struct Sanction {
    pub penalty: Penalty,
    pub chat: Option<Chat>,
}

#[derive(Debug, Clone, Default)]
pub struct Conversation {
    pub name: Option<No>,
    pub members: BTreeMap<User, Member>,
    /// Each with the position up to which they had read.
    pub former_members: BTreeMap<User, No>,
    /// The step at which each has last left or was removed, and who took it.
    pub departures: BTreeMap<User, (No, User)>,
    pub grants: BTreeMap<User, Term>,
    pub followers: BTreeMap<User, Follower>,
    pub ever_followed: BTreeSet<User>,
    /// By the user id that each ban named.
    pub bans: BTreeMap<User, LiftedBy>,
    /// The users in whose name the back end has acted here, and the viewers who have acted themselves.
    pub represented: BTreeSet<User>,
    pub settings: Settings,
    pub pins: BTreeSet<No>,
    /// With their creators.
    pub invitations: BTreeMap<No, User>,
    /// The newest `message_no`.
    pub messages: u64,
    pub is_large: bool,
    /// Whether a merge has continued it in another conversation.
    pub is_continued: bool,
    /// Whether the back end has opened it.
    pub is_opened: bool,
    pub is_deleted: bool,
    /// The step that deleted it, or 0. It stays when the pair meets again.
    pub deleted_at: No,
    /// How far each user has cleared the history, including former members.
    pub cleared: BTreeMap<User, No>,
    /// Names, settings and drafts, which go when it is deleted.
    pub texts: BTreeSet<No>,
    /// The earliest start of a member who has searched.
    pub searched_since: Option<No>,
}

#[derive(Debug, Clone, Copy)]
pub struct Member {
    pub role: Role,
    pub since: No,
    /// By `dm:read` or by writing.
    pub read: No,
    /// By `dm:read`, or by the `seen_seq` of a write that keeps messages unread.
    pub marked: No,
    pub reads_all: bool,
}

#[derive(Debug, Clone, Copy)]
pub struct Follower {
    pub marks: Member,
    pub is_by_grant: bool,
}

/// A signal or a stream.
#[derive(Debug, Clone)]
pub struct Live {
    pub text: No,
    pub audience: BTreeSet<User>,
    /// It also reaches all who watch this room.
    pub room: Option<Chat>,
}

/// A message or an edit that is not committed yet.
#[derive(Debug, Clone)]
pub struct Writing {
    pub actor: Actor,
    pub chat: Chat,
    pub body: Body,
    pub thread: Option<No>,
    pub question: Option<No>,
    pub edits: Option<No>,
    pub list: Option<List>,
    pub temp_id: TempId,
    pub is_silent: bool,
    pub if_last_message_no: Option<u64>,
    /// It forwards a file from a message that its sender cannot read.
    pub lacks_source: bool,
}

#[derive(Debug, Clone)]
pub struct Message {
    pub chat: Chat,
    pub actor: Actor,
    /// The step that committed it, which is a later one if it was held or scheduled.
    pub at: No,
    pub message_no: u64,
    pub thread: Option<No>,
    pub body: Body,
    pub edits: Vec<Edit>,
    pub reactions: BTreeMap<No, Reaction>,
    pub timer: Option<Timer>,
    pub is_shadowed: bool,
    pub is_deleted: bool,
    pub is_silent: bool,
    /// By a timer, by retention, or with its conversation.
    pub has_expired: bool,
    /// Its sender had not seen all earlier messages.
    pub keeps_unread: bool,
    /// What it answers, or answered before an edit.
    pub question: Option<No>,
    /// Its sender was erased after it was sent.
    pub is_erased: bool,
}

impl Message {
    pub fn is_live(&self) -> bool {
        !self.is_deleted && !self.has_expired
    }
}

#[derive(Debug, Clone)]
pub struct Edit {
    pub by: User,
    pub body: Body,
    pub is_shadowed: bool,
}

#[derive(Debug, Clone, Copy)]
pub struct Reaction {
    pub by: User,
    pub is_shadowed: bool,
    pub taken_back_at: Option<No>,
}

#[derive(Debug, Clone)]
pub struct Scheduled {
    pub writing: Writing,
    pub has_failed: bool,
    /// Within the next `Wait`.
    pub is_due_soon: bool,
}

#[derive(Debug, Clone)]
pub struct Report {
    pub about: User,
    pub file: Option<No>,
    pub held: Option<Writing>,
    pub is_open: bool,
}

#[derive(Debug, Clone, Copy)]
pub struct File {
    pub uploader: User,
    pub fate: Fate,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Fate {
    Stays,
    /// It was released while something else named it.
    StaysWhileNamed,
    Gone,
}
