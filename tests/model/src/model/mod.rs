//! What each user may do and see, as the manual says. Pure.
//!
//! It has no `seq`, no slots and no delays: a timer of a second is over once it has started. A rule collects every error code that applies, because
//! the manual gives them no order. It returns `None` where the manual leaves the outcome open, or the step names something that
//! does not exist. Such a step is not taken.

mod answers;
mod bans;
mod expiry;
mod followers;
mod groups;
mod import;
mod lifecycle;
mod lists;
mod live;
mod messages;
mod moderation;
mod people;
mod rooms;
mod schedule;
mod secrets;
mod state;
mod strangers;
mod teams;
mod views;

use std::collections::{BTreeMap, BTreeSet};

pub use self::state::*;
use crate::{
    canary::Canary,
    facts::LiftedBy,
    steps::{Action, Chat, Extra, No, PEOPLE, Step, Strangers, Team, TempId, Time, User, Via, WhoAddsMe},
};

/// `node.fanout_limit` of the cluster.
pub const FANOUT_LIMIT: usize = 3;
/// `retention.messages` of its groups. Direct conversations have no rule.
pub const GROUPS_KEEP_MESSAGES: u64 = 6;

/// The error codes, or kinds of moderation, that a step may end with. Empty if it must succeed.
pub type Objections = BTreeSet<&'static str>;

#[derive(Debug, Clone, Default)]
pub struct Model {
    pub accounts: BTreeMap<User, Account>,
    pub chats: BTreeMap<Chat, Conversation>,
    pub messages: BTreeMap<No, Message>,
    pub scheduled: BTreeMap<No, Scheduled>,
    pub reports: BTreeMap<No, Report>,
    pub files: BTreeMap<No, File>,
    pub strangers: Strangers,
    has_had_guests: bool,
    /// The team of each step's user.
    step_teams: BTreeMap<No, Team>,
    /// Users whose id somebody outside their team has given to the cluster, which may repeat it.
    named_outside: BTreeSet<User>,
    /// The steps other than `Send` that have made an event by a request with a `temp_id`.
    pub repeatable: BTreeSet<No>,
    /// Erased users whom somebody has blocked since. The id is stored as the blocker wrote it, for the blocker's list.
    blocked_after_erasure: BTreeSet<User>,
    temp_ids: BTreeSet<(Chat, User, TempId)>,
    /// Texts outside messages. Each may stay until this user is erased.
    lasting: BTreeMap<No, User>,
    /// What reports may have copied, with the user whose erasure removes the copy.
    evidence: BTreeSet<(Canary, User)>,
    /// Conversations whose rows an import may have changed.
    recounted: BTreeSet<Chat>,
    /// Conversations that an export may have left out.
    left_out: Vec<Chat>,
    live: Option<Live>,
    now: No,
    /// Whether this step's sender has not seen all messages.
    keeps_unread: bool,
    /// The last `Wait`.
    waited_at: No,
    objections: Objections,
}

/// Who does something, and with which rights.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Actor {
    pub user: User,
    /// Membership, roles, blocks and moderation do not hold for the back end.
    pub is_backend: bool,
    /// Somebody or something else acts in the user's name, which is not reading.
    pub is_on_behalf: bool,
}

impl Model {
    pub fn new() -> Self {
        let accounts = PEOPLE.into_iter().chain([User::App]).map(|user| (user, Account::default())).collect();
        Self { accounts, ..Self::default() }
    }

    /// The model right after a step, and how the step must end. Call [`Self::expire`] before the next.
    pub fn after(&self, step: &Step) -> Option<(Self, Objections)> {
        let is_backend = step.via == Via::Backend;
        let actor = Actor { user: step.by, is_backend, is_on_behalf: is_backend };
        let mut refused = Self { now: step.no, live: None, keeps_unread: false, ..self.clone() };
        refused.begin(actor, &step.action)?;
        let mut done = refused.clone();
        done.authenticate(actor)?;
        if let Some(seen) = step.seen {
            done.see(actor, &step.action, seen)?;
        }
        done.perform(actor, &step.action)?;
        done.keep_only_viewers_following();
        defined(
            !is_backend
                || matches!(step.action, Action::Due(_) | Action::AddGuest(..))
                || done.mixed().is_subset(&self.mixed()),
        )?;
        done.repeatable.extend(step.action.is_repeatable().then_some(step.no));
        let objections = std::mem::take(&mut done.objections);
        if objections.contains("held") {
            defined(objections.len() == 1)?;
            refused.hold(actor, &step.action)?;
        }
        Some((if objections.is_empty() { done } else { refused }, objections))
    }

    /// What happens even if the step is refused.
    fn begin(&mut self, actor: Actor, action: &Action) -> Option<()> {
        self.note_origin(actor, action)?;
        match action {
            Action::Block(user) if self.accounts[user].is_erased => self.blocked_after_erasure.extend([*user]),
            Action::Send(_, extras) | Action::Edit(_, extras) | Action::Schedule(_, extras, _)
                if extras.contains(&Extra::File) =>
            {
                self.files.insert(self.now, File { uploader: actor.user, fate: Fate::Stays });
            }
            Action::Due(no) => self.scheduled.get_mut(no).filter(|it| !it.has_failed)?.has_failed = true,
            Action::Accept(no) | Action::Reject(no) => {
                self.reports.get_mut(no).filter(|it| it.is_open)?.is_open = false
            }
            _ => {}
        }
        Some(())
    }

    fn perform(&mut self, actor: Actor, action: &Action) -> Option<()> {
        match *action {
            Action::Send(..) | Action::Edit(..) => {
                let writing = self.compose(actor, action)?;
                self.refuse_if(
                    (writing.body.app_data.is_some() || writing.body.is_locked) && !actor.is_backend,
                    "forbidden",
                );
                self.screen(&writing);
                self.commit(&writing)
            }
            Action::SetAppData(no) => self.set_app_data(actor, no),
            Action::Delete(no) => self.delete(actor, no),
            Action::React(no) => self.react(actor, no),
            Action::Unreact(no, reaction) => self.unreact(actor, no, reaction),
            Action::Retry(no) => self.messages.get(&no).and_then(|it| defined(it.at == no && it.actor == actor)),
            Action::Repeat(no) => defined(self.repeatable.contains(&no)),
            Action::Read(no) => self.read(actor, no),
            Action::Delivered(no) => self.enter_as_user(actor, self.messages.get(&no)?.chat),
            Action::Typing(chat) => defined(self.chats.contains_key(&chat) && self.stays_inside(actor, chat)),
            Action::Draft(chat) => self.draft(actor, chat),
            Action::Mute(chat, until) => self.mute(actor.user, chat, until),
            Action::Signal(chat, only) => self.signal(actor, chat, only),
            Action::Stream(chat) => self.stream(actor, chat),
            Action::StopAnswer(no) => self.allow_live(actor, self.messages.get(&no)?.chat).map(drop),
            Action::Approve(no) => self.approve(actor, no),
            Action::RetryAnswer(no) => self.retry_answer(actor, no),
            Action::Clear(no) => self.clear(actor, no),

            Action::Schedule(.., time) => self.schedule(self.compose(actor, action)?, time),
            Action::Cancel(no) => self.cancel(actor, no),
            Action::Due(no) => self.send_scheduled(no),
            Action::Wait => self.wait(),

            Action::Create(ref users) => self.create(actor, users, None),
            Action::CreateWith(ref users, change) => self.create(actor, users, Some(change)),
            Action::OpenDirect(chat, change) => self.open(actor, chat, change),
            Action::DeleteChat(chat) => self.delete_chat(chat),
            Action::Rename(chat) => self.rename(actor, chat),
            Action::Add(chat, ref users) => self.add(actor, chat, users),
            Action::AddGuest(chat, user) => self.add_guest(actor, chat, user),
            Action::Remove(chat, ref users) => self.remove(actor, chat, users),
            Action::Ban(chat, ref users) => self.ban(actor, chat, users, LiftedBy::Admins),
            Action::LockBan(chat, ref users) => self.ban(actor, chat, users, LiftedBy::Backend),
            Action::Unban(chat, user) => self.unban(actor, chat, user),
            Action::SetRole(chat, user, role) => self.set_role(actor, chat, user, role),
            Action::Join(chat, invitation) => self.join(actor, chat, invitation),
            Action::Leave(chat) => self.leave(actor, chat),
            Action::Update(chat, change) => self.update(actor, chat, change),

            Action::Grant(chat, user, term) => self.grant(actor, chat, user, term),
            Action::Revoke(chat, user) => self.revoke(chat, user),
            Action::Follow(chat) => self.follow(chat, actor.user),
            Action::Unfollow(chat) => self.unfollow(chat, actor.user),
            Action::AddFollowers(chat, ref users) => self.add_followers(chat, users),
            Action::RemoveFollower(chat, user) => self.unfollow(chat, user).and(defined(self.is_room(chat))),

            Action::SignIn(_) => self.sign_in(actor.user),
            Action::SetProfile(who_adds_me) => self.set_profile(actor.user, who_adds_me),
            Action::TakeListedName(_) => {
                self.objections.insert("refused");
                self.set_profile(actor.user, WhoAddsMe::Everybody)
            }
            Action::SetUserData(user) => self.set_user_data(user),
            Action::RegisterDevice => self.register_device(actor.user),
            Action::Watch(_) | Action::Unwatch(_) => Some(()),
            Action::Block(user) => self.blocks(actor, user).map(|blocks| blocks.extend([user])),
            Action::Unblock(user) => self.blocks(actor, user).map(|blocks| blocks.retain(|it| *it != user)),

            Action::Report(no) => self.report(actor, no),
            Action::Accept(no) => self.release(no),
            Action::Reject(_) => Some(()),
            Action::Sanction(user, penalty, chat, until) => self.sanction(user, Sanction { penalty, chat }, until),
            Action::Lift(user, no) => self.in_use(user)?.sanctions.remove(&no).map(drop),
            Action::RemoveMessages(user, chat, since) => self.remove_messages(user, chat, since),
            Action::Disable(user) => self.in_use(user).map(|account| account.is_disabled = true),
            Action::Enable(user) => self.in_use(user).map(|account| account.is_disabled = false),
            Action::Export(user) => self.export(user),
            Action::Erase(user) => self.erase(user),
            Action::Merge(from, into) => self.merge(from, into),
            Action::Admit(..) => defined(self.has_teams()),

            Action::Hide(strangers) => {
                self.strangers = strangers;
                defined(self.chats.is_empty())
            }
            Action::Check => self.search_everywhere(),
        }
    }

    fn refuse_if(&mut self, applies: bool, code: &'static str) {
        self.objections.extend(applies.then_some(code));
    }

    /// A field for a time that has not come yet.
    fn future(&mut self, time: Option<Time>) -> Option<()> {
        self.refuse_if(time == Some(Time::InSeconds), "bad_request");
        defined(time != Some(Time::Yesterday))
    }

    /// This step's text, which may stay until the user is erased.
    fn text_of(&mut self, user: User) -> No {
        self.lasting.insert(self.now, user);
        self.now
    }

    pub fn member(&self, chat: Chat, user: User) -> Option<&Member> {
        self.chats.get(&chat)?.members.get(&user)
    }

    fn account(&mut self, user: User) -> &mut Account {
        self.accounts.entry(user).or_default()
    }
}

/// `None` unless the manual says what happens.
fn defined(is_defined: bool) -> Option<()> {
    is_defined.then_some(())
}
