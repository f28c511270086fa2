//! Who may do what in a conversation: what a person is to it, and one table of what each such relation may do.
//!
//! A new relation or act does not compile until the table decides each of its cases. What holds for all users alike, such as a
//! closed conversation or a block, is not in the table.

use tertulia_shard_map::{ConversationId, UserId};
use tertulia_wire::{
    Role,
    client::{AudienceRight, ConversationSettings, Invitation},
    cluster::{Action, Append, Authority, Refusal},
};

use super::{
    bans,
    context::CommandContext,
    conversation::{Conversation, Kind},
};

/// The sender id of the app's own messages.
pub const APP: UserId = UserId::from_u128(0);

/// What somebody is to a conversation.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Relation {
    /// The app's back end, also when it acts in a user's name.
    App,
    Member(Role),
    Follower,
    /// Any other user, if the conversation is a room. Only their profile shows whether they are in its audience.
    Viewer,
    Outsider,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Act {
    /// Create a conversation that does not exist.
    Start,
    /// Send a message, or edit one's own.
    Write,
    MentionAll,
    SkipSlowMode,
    React,
    DeleteOwn,
    /// Edit or delete any message, or make messages expire.
    AlterRecord,
    EditOthers,
    /// Delete others' messages, and close their polls.
    Moderate,
    RemoveOthersReaction,
    /// Send a signal or a stream, and stop an answer.
    Signal,
    ListStreams,
    Type,
    /// Move one's read mark.
    Mark,
    /// Decide an answer's approval, or ask for another attempt.
    Respond,
    WriteAnswer,
    Join,
    Leave,
    /// Send an update. Each of its parts is an act of its own.
    Update,
    /// Change the name, the pins, or a setting of `Setter::Members`.
    Change,
    /// Change a setting of `Setter::Admins`.
    ChangeRules,
    /// Add or invite members.
    Add,
    WithdrawOthersInvitation,
    Remove,
    RemoveAdmin,
    /// Ban, lift a ban, or learn of one.
    Ban,
    SetRole,
    /// Delete the conversation, merge accounts, or set a message's `app_data`.
    Manage,
}

/// A setting that names the lowest role for an act.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Who {
    Writes,
    Adds,
    Changes,
    MentionsAll,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Rule {
    Yes,
    No(&'static str),
    /// Refused as if the conversation did not exist.
    Hidden,
    IfRole(Role),
    IfAmong(Who),
    /// For those in the room's audience who are not banned. Others get no hint that the room exists.
    IfAudienceMay(AudienceRight),
    /// Hidden, unless the group [admits](CommandContext::admits) the user.
    IfInvited,
    /// Unless the conversation has `keeps_record`.
    IfUnkept,
}

impl Relation {
    pub const fn rule(self, act: Act) -> Rule {
        use Role::{Admin, Owner};
        use Rule::{Hidden, IfAmong, IfAudienceMay, IfInvited, IfRole, IfUnkept, No, Yes};
        const READ: Rule = IfAudienceMay(AudienceRight::Read);
        const REACT: Rule = IfAudienceMay(AudienceRight::React);
        const WRITE: Rule = IfAudienceMay(AudienceRight::Write);
        const NOT_APP: Rule = No("only the app's back end can do this");
        const NOT_MEMBER: Rule = No("only members can do this");
        const UNFOLLOW: Rule = No("you follow this room and are no member; use `room:unfollow`");
        #[rustfmt::skip]
        let [app, member, follower, viewer, outsider] = match act {
            //                                app  member                     follower    viewer      outsider
            Act::Start                    => [Yes, Yes,                       Yes,        Yes,        Yes],
            Act::Write                    => [Yes, IfAmong(Who::Writes),      WRITE,      WRITE,      Hidden],
            Act::MentionAll               => [Yes, IfAmong(Who::MentionsAll), NOT_MEMBER, NOT_MEMBER, Hidden],
            Act::SkipSlowMode             => [Yes, IfRole(Admin),             NOT_MEMBER, NOT_MEMBER, Hidden],
            Act::React                    => [Yes, Yes,                       REACT,      REACT,      Hidden],
            Act::DeleteOwn                => [Yes, Yes,                       READ,       READ,       Hidden],
            Act::AlterRecord              => [Yes, IfUnkept,                  IfUnkept,   IfUnkept,   Hidden],
            Act::EditOthers               => [Yes, NOT_APP,                   NOT_APP,    NOT_APP,    Hidden],
            Act::Moderate                 => [Yes, IfRole(Admin),             NOT_MEMBER, NOT_MEMBER, Hidden],
            Act::RemoveOthersReaction     => [Yes, IfRole(Admin),             Hidden,     Hidden,     Hidden],
            Act::Signal                   => [Yes, IfAmong(Who::Writes),      Hidden,     Hidden,     Hidden],
            Act::ListStreams              => [Yes, Yes,                       Hidden,     Hidden,     Hidden],
            Act::Type                     => [Yes, Yes,                       Hidden,     Hidden,     Hidden],
            Act::Mark                     => [Yes, Yes,                       Yes,        Hidden,     Hidden],
            Act::Respond                  => [Yes, Yes,                       Hidden,     Hidden,     Hidden],
            Act::WriteAnswer              => [Yes, NOT_APP,                   Hidden,     Hidden,     Hidden],
            Act::Join                     => [Yes, Yes,                       IfInvited,  IfInvited,  IfInvited],
            Act::Leave                    => [Yes, Yes,                       UNFOLLOW,   Hidden,     Hidden],
            Act::Update                   => [Yes, Yes,                       Hidden,     Hidden,     Hidden],
            Act::Change                   => [Yes, IfAmong(Who::Changes),     Hidden,     Hidden,     Hidden],
            Act::ChangeRules              => [Yes, IfRole(Admin),             Hidden,     Hidden,     Hidden],
            Act::Add                      => [Yes, IfAmong(Who::Adds),        Hidden,     Hidden,     Hidden],
            Act::WithdrawOthersInvitation => [Yes, IfRole(Admin),             Hidden,     Hidden,     Hidden],
            Act::Remove                   => [Yes, IfRole(Admin),             Hidden,     Hidden,     Hidden],
            Act::RemoveAdmin              => [Yes, IfRole(Owner),             Hidden,     Hidden,     Hidden],
            Act::Ban                      => [Yes, IfRole(Admin),             Hidden,     Hidden,     Hidden],
            Act::SetRole                  => [Yes, IfRole(Owner),             Hidden,     Hidden,     Hidden],
            Act::Manage                   => [Yes, NOT_APP,                   Hidden,     Hidden,     Hidden],
        };
        match self {
            Self::App => app,
            Self::Member(_) => member,
            Self::Follower => follower,
            Self::Viewer => viewer,
            Self::Outsider => outsider,
        }
    }
}

impl Act {
    /// What every command of this kind needs. Its content can need more.
    pub const fn of(action: &Action) -> Self {
        match action {
            Action::Create { .. } | Action::OpenDirect(_) => Self::Start,
            Action::Message { .. } | Action::Edit { .. } => Self::Write,
            Action::React { .. } => Self::React,
            Action::Delete { .. } => Self::DeleteOwn,
            Action::Respond { .. } => Self::Respond,
            Action::Join { .. } => Self::Join,
            Action::Leave => Self::Leave,
            Action::Update(_) => Self::Update,
            Action::Rename { .. } => Self::Change,
            Action::Add { .. } => Self::Add,
            Action::Remove { .. } => Self::Remove,
            Action::Ban { .. } | Action::Unban { .. } => Self::Ban,
            Action::SetRole { .. } => Self::SetRole,
            Action::DeleteConversation | Action::HandOver(_) | Action::SetAppData { .. } => Self::Manage,
        }
    }
}

impl Conversation {
    /// In a large group, the user must have been [looked up](Self::learn).
    pub fn relation(&self, user: UserId, authority: Authority) -> Relation {
        if authority == Authority::App {
            Relation::App
        } else if let Some(member) = self.member(user) {
            Relation::Member(member.role)
        } else if self.follower(user).is_some() {
            Relation::Follower
        } else if self.is_room() {
            Relation::Viewer
        } else {
            Relation::Outsider
        }
    }

    /// The relation of somebody who is named by their id alone, which is [`APP`] for the app.
    pub fn relation_by_id(&self, user: UserId) -> Relation {
        self.relation(user, if user == APP { Authority::App } else { Authority::Member })
    }

    pub fn relation_of(&self, append: &Append) -> Relation {
        self.relation(append.sender, append.authority)
    }

    /// Applies the table. It takes a viewer to be in the audience, and nobody to be invited.
    pub fn permit(&self, relation: Relation, act: Act) -> Result<(), Refusal> {
        let lowest = match relation.rule(act) {
            Rule::Yes => return Ok(()),
            Rule::No(why) => return Err(Refusal::NotAllowed(why.into())),
            Rule::Hidden | Rule::IfInvited => return Err(Refusal::NotFound),
            Rule::IfAudienceMay(right) if self.audience_may(right) => return Ok(()),
            Rule::IfAudienceMay(_) => return Err(Refusal::NotAllowed("the room's audience may not do this".into())),
            Rule::IfUnkept if self.settings.get().is_none_or(|settings| !settings.keeps_record) => return Ok(()),
            Rule::IfUnkept => {
                let why =
                    "this conversation keeps its record: users cannot edit or delete messages, or make them expire";
                return Err(Refusal::NotAllowed(why.into()));
            }
            Rule::IfRole(lowest) => lowest,
            Rule::IfAmong(who) => self.lowest_role(who),
        };
        if matches!(relation, Relation::Member(role) if role >= lowest) {
            return Ok(());
        }
        let who = if lowest == Role::Owner { "an owner" } else { "an admin" };
        Err(Refusal::NotAllowed(format!("you must be {who} to do this")))
    }

    pub fn allow(&self, append: &Append, act: Act) -> Result<(), Refusal> {
        self.permit(self.relation_of(append), act)
    }

    pub fn allows(&self, append: &Append, act: Act) -> bool {
        self.allow(append, act).is_ok()
    }

    fn audience_may(&self, right: AudienceRight) -> bool {
        let only_admins_write = self.lowest_role(Who::Writes) > Role::Member;
        self.settings.get().is_some_and(|settings| settings.audience_may >= right)
            && !(right == AudienceRight::Write && only_admins_write)
    }

    fn lowest_role(&self, who: Who) -> Role {
        let of = |settings: &ConversationSettings| match who {
            Who::Writes => settings.who_writes.into(),
            Who::Adds => settings.who_adds.into(),
            Who::Changes => settings.who_changes.into(),
            // Only admins may mention everybody in a large group, because that writes to every member's mailbox.
            Who::MentionsAll if self.is_large() => Role::Admin.max(settings.who_mentions_all.into()),
            Who::MentionsAll => settings.who_mentions_all.into(),
        };
        match (&self.kind, self.settings.get()) {
            (Kind::Direct(_), _) => Role::Member,
            (Kind::Group { .. }, Some(settings)) => of(settings),
            (Kind::Group { .. }, None) => of(&ConversationSettings::default()),
        }
    }

    pub fn is_app_owned(&self) -> bool {
        self.settings.get().is_some_and(|settings| settings.app_owned)
    }

    /// Refuses the two users of a blocked conversation, also if the back end acts for one of them.
    pub fn require_unblocked(&self, user: UserId, authority: Authority) -> Result<(), Refusal> {
        if self.is_blocked() && (authority == Authority::Member || user != APP && self.member(user).is_some()) {
            self.require_open()?;
            return Err(Refusal::Blocked);
        }
        Ok(())
    }

    /// Refuses a member's change of the name or settings if the app has locked them.
    pub fn require_unlocked(&self, append: &Append) -> Result<(), Refusal> {
        if append.authority == Authority::Member && self.settings.get().is_some_and(|settings| settings.locked) {
            return Err(Refusal::NotAllowed("the app has locked the conversation's name and settings".into()));
        }
        Ok(())
    }

    /// Finds the invitation with this code, even if it has expired.
    pub fn invitation(&self, id: ConversationId, code: Option<&str>) -> Option<&Invitation> {
        let wanted = Invitation::id_of(id, code?);
        self.settings.get()?.invitations.iter().find(|invitation| invitation.id == wanted)
    }
}

impl CommandContext<'_, '_> {
    /// Whether a non-member may join. An invitation is valid only while its creator may add members, and not for somebody
    /// who was removed after it was made.
    pub fn admits(&self, append: &Append, code: Option<&str>) -> bool {
        let group = &*self.conversation;
        let may_add = |user| group.permit(group.relation_by_id(user), Act::Add).is_ok();
        let departure = self.details.departure(self.id, append.sender);
        // A banned user gets the refusal that says so.
        let is_banned = bans::is_banned(self, append, append.sender);
        let removed_seq = departure.filter(|it| !it.is_voluntary && !is_banned).map(|it| it.seq);
        let code = code.filter(|_| append.facts.get().is_none_or(|facts| !facts.inviter_is_barred));
        let is_invited = group.invitation(self.id, code).is_some_and(|it| {
            it.expires_at_ms > self.moment.now_ms && may_add(it.created_by) && removed_seq < Some(it.seq)
        });
        // Nobody may join an empty group, because it would have no owner. A group that the app owns is exempt.
        (group.member_count > 0 || group.is_app_owned())
            && (is_invited || group.settings.get().is_some_and(|settings| settings.open))
    }
}
