//! The values that steps are made of. Most are plausible and recent, so that steps meet; some are anything.

use rand::{RngExt, rngs::StdRng};

use crate::{
    model::Model,
    steps::{Change, Chat, Extra, Job, List, No, PEOPLE, Role, Step, TempId, Time, Timer, User},
};

pub struct Pools<'a> {
    pub rng: &'a mut StdRng,
    pub model: &'a Model,
    pub past: &'a [Step],
    /// The chance of each of [`EXTRAS`] in this seed.
    pub chances: &'a [f64],
    /// Who acts. Choosing a conversation or a message can change that.
    pub by: User,
}

type MakeExtra = fn(&mut Pools<'_>, Chat) -> Option<Extra>;

/// Each with its usual chance.
pub const EXTRAS: [(f64, MakeExtra); 9] = [
    (0.15, |_, _| Some(Extra::File)),
    (0.06, |p, _| p.recent(p.model.select(|it| it.is_live())).map(Extra::Forward)),
    (0.15, |p, chat| p.recent(p.model.messages_in(chat).map(|(no, it)| it.thread.unwrap_or(no))).map(Extra::Thread)),
    (0.04, |p, chat| p.recent(p.model.select(|it| it.chat == chat)).map(Extra::Quote)),
    (0.06, |p, _| p.person().map(Extra::Mention)),
    (0.06, |_, _| Some(Extra::Custom)),
    (0.04, |_, _| Some(Extra::Encrypted)),
    (0.12, |p, _| p.any([List::Hold, List::Hold, List::Hold, List::Hold, List::Mask, List::Refuse]).map(Extra::Word)),
    (0.10, |p, chat| p.temp_id(chat).map(Extra::TempId)),
];

impl Pools<'_> {
    pub fn any<T>(&mut self, values: impl IntoIterator<Item = T>) -> Option<T> {
        let mut values: Vec<T> = values.into_iter().collect();
        (!values.is_empty()).then(|| values.swap_remove(self.rng.random_range(0..values.len())))
    }

    /// Prefers the last ones.
    pub fn recent<T>(&mut self, values: impl IntoIterator<Item = T>) -> Option<T> {
        let values: Vec<T> = values.into_iter().collect();
        let count = self.any([1, 3, usize::MAX])?;
        self.any(values.into_iter().rev().take(count))
    }

    pub fn perhaps<T>(&mut self, make: impl FnOnce(&mut Self) -> Option<T>) -> Option<T> {
        if self.rng.random_bool(0.3) { make(self) } else { None }
    }

    pub fn usually_by(&mut self, users: impl IntoIterator<Item = User>) {
        if self.rng.random_bool(0.9) {
            let accounts = &self.model.accounts;
            self.by = self.any(users.into_iter().filter(|it| accounts[it].can_sign_in())).unwrap_or(self.by);
        }
    }

    /// Also one who is erased or merged.
    pub fn person(&mut self) -> Option<User> {
        self.recent(PEOPLE.into_iter().chain(self.past.iter().map(|it| it.by).filter(|it| *it != User::App)))
    }

    pub fn people(&mut self) -> Option<Vec<User>> {
        (0..self.any([1, 1, 2, 3])?).map(|_| self.any(PEOPLE)).collect()
    }

    /// The busier a conversation, the likelier.
    fn chat_where(&mut self, fits: impl Fn(&Chat) -> bool) -> Option<Chat> {
        let busy = self.model.messages.values().map(|it| it.chat).filter(|it| self.model.exists(*it));
        let chat = self.any(self.model.chats.keys().copied().chain(busy).filter(fits))?;
        let it = &self.model.chats[&chat];
        let viewers =
            PEOPLE.into_iter().filter(|user| self.model.is_viewer(chat, *user) || it.ever_followed.contains(user));
        self.usually_by(it.members.keys().copied().chain(chat.pair().into_iter().flatten()).chain(viewers));
        Some(chat)
    }

    pub fn chat(&mut self) -> Option<Chat> {
        self.chat_where(|_| true)
    }

    pub fn group(&mut self) -> Option<Chat> {
        if self.rng.random_bool(0.05) { self.chat() } else { self.chat_where(|it| !it.is_direct()) }
    }

    /// Also a direct conversation that has not begun.
    pub fn destination(&mut self) -> Option<Chat> {
        let has_direct = self.model.chats.keys().any(|it| it.is_direct());
        let is_new = self.rng.random_bool(if has_direct { 0.05 } else { 0.3 }) && self.by != User::App;
        if is_new {
            let (user, peer) = (self.by, self.any(PEOPLE)?);
            (user != peer || self.rng.random_bool(0.3)).then_some(Chat::between(user, peer))
        } else {
            self.chat()
        }
    }

    /// With or without a key, usually of a pair that has one already.
    pub fn direct(&mut self) -> Option<Chat> {
        let new = [self.person()?, self.any(PEOPLE)?];
        let [one, other] = self.any(self.model.chats.keys().filter_map(|it| it.pair()).chain([new]))?;
        Some(self.any([Chat::Direct(one, other), Chat::Keyed(one, other, 1)])?.of(one, other))
    }

    /// One that the back end can give any new conversation.
    pub fn setting(&mut self) -> Option<Change> {
        let timer = Change::Timer(Some(Timer::Reading));
        self.any([
            Change::Type,
            Change::HiddenUntilMessage,
            Change::Custom,
            Change::Closed(true),
            Change::Closed(false),
            Change::KeepMessages(1),
            timer,
        ])
    }

    pub fn message(&mut self) -> Option<No> {
        let chat = self.chat()?;
        self.message_in(chat)
    }

    pub fn message_in(&mut self, chat: Chat) -> Option<No> {
        self.recent(self.model.select(|it| it.chat == chat))
    }

    pub fn own_message(&mut self) -> Option<No> {
        let no = self.message()?;
        let sender = self.model.messages[&no].actor.user;
        self.usually_by([self.model.accounts[&sender].merged_into.unwrap_or(sender)]);
        Some(no)
    }

    pub fn invitation(&mut self, chat: Chat) -> Option<No> {
        self.recent(self.model.chats[&chat].invitations.keys().copied())
    }

    pub fn scheduled(&mut self) -> Option<No> {
        let (no, it) = self.any(&self.model.scheduled)?;
        self.usually_by([it.writing.actor.user]);
        Some(*no)
    }

    pub fn report(&mut self) -> Option<No> {
        self.any(self.model.reports.iter().filter(|(_, it)| it.is_open).map(|(no, _)| *no))
    }

    pub fn extras(&mut self, chat: Chat) -> Vec<Extra> {
        let offers = EXTRAS.iter().zip(self.chances);
        offers.filter_map(|((_, make), chance)| self.rng.random_bool(*chance).then(|| make(self, chat))?).collect()
    }

    fn temp_id(&mut self, chat: Chat) -> Option<TempId> {
        let (event, sender) = self.any(self.model.events(chat))?;
        self.usually_by([sender]);
        let job = self.any([None, Some(Job::Erased), Some(Job::Merged), Some(Job::Removal)])?;
        Some(job.map_or(TempId::Of(event), |job| TempId::Like(job, event)))
    }

    pub fn time(&mut self) -> Option<Time> {
        if self.rng.random_bool(0.1) {
            Some(Time::InSeconds)
        } else {
            self.any([Time::Yesterday, Time::Tomorrow, Time::Tomorrow])
        }
    }

    pub fn role(&mut self) -> Option<Role> {
        self.any([Role::Member, Role::Admin, Role::Owner])
    }
}
