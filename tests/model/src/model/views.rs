//! What each reader sees.

use super::{Message, Model};
use crate::{
    facts::{Consumer, Fact, Facts, Query},
    steps::{Chat, No, PEOPLE, Penalty, Role, Strangers, TEAMS, User},
};

pub(super) fn passes_shadow(reader: User, author: User, is_shadowed: bool) -> bool {
    !is_shadowed || reader == author || reader == User::App
}

impl Message {
    pub(super) fn is_searchable(&self) -> bool {
        self.is_live() && !self.is_shadowed && !self.body.is_encrypted
    }

    pub(super) fn fact(&self, no: No) -> Fact {
        Fact::Message { no, sender: self.actor.user, thread: self.thread, body: self.body.clone() }
    }
}

impl Model {
    /// Picks among equal ways to ask. It varies between seeds and phases, and is the same in a replay.
    pub fn turn(&self) -> usize {
        self.messages.keys().chain([&self.now]).map(|no| usize::from(*no)).sum()
    }

    /// All that is worth asking, and who asks it.
    pub fn queries(&self) -> Vec<(User, Query)> {
        let mut all = Vec::from([Consumer::Steady, Consumer::Late].map(|it| (User::App, Query::Feed(it))));
        let users: Vec<User> = PEOPLE.into_iter().filter(|user| self.accounts[user].can_sign_in()).collect();
        // If the answer is the same for all readers, only one asks. Another asks in the next phase.
        let any = |readers: &[User]| readers[self.turn() / 7 % readers.len()];
        let everybody = [&users[..], &[User::App]].concat();
        for &user in &users {
            all.extend([
                (user, Query::Inbox(user)),
                (user, Query::Search),
                (any(&[user, user, User::App]), Query::Previews(user)),
            ]);
            all.extend(self.may_have_hidden(user).then_some((user, Query::Listed(user))));
            if self.has_teams() {
                all.extend([(user, Query::OpenGroups), (user, Query::People)]);
                all.extend(
                    TEAMS
                        .into_iter()
                        .flat_map(|it| [Query::TeamChats(it), Query::TeamUsers(it)])
                        .map(|it| (User::App, it)),
                );
            }
            // An empty list is asked for only now and then.
            let is_due = |query: &Query| user == any(&users) || !self.answer(user, *query).is_empty();
            all.extend([Query::Scheduled, Query::Blocks(user)].into_iter().filter(is_due).map(|it| (user, it)));
        }
        for (&chat, conversation) in &self.chats {
            let (readers, strangers): (Vec<User>, Vec<User>) =
                everybody.iter().partition(|it| self.since(**it, chat).is_some());
            let former = strangers.iter().filter(|it| conversation.former_members.contains_key(it));
            all.extend(readers.iter().chain(former).chain(strangers.first()).map(|it| (*it, Query::History(chat))));
            let outsiders = Vec::from_iter(
                strangers.iter().copied().filter(|it| !self.belongs_to(*it, conversation.settings.team)),
            );
            if !outsiders.is_empty() {
                let outsider = any(&outsiders);
                all.extend(
                    [Query::History(chat), Query::Details(chat), Query::Members(chat), Query::Online(chat, outsider)]
                        .map(|it| (outsider, it)),
                );
            }
            let one = any(&readers);
            all.push((one, Query::Details(chat)));
            all.extend(self.room_queries(chat));
            if self.exists(chat) {
                all.push((one, Query::Members(chat)));
                all.extend((!self.follows(chat, one)).then_some((one, Query::Online(chat, one))));
            }
            if !conversation.bans.is_empty() {
                let may_list =
                    |it: &User| *it == User::App || self.member(chat, *it).is_some_and(|it| it.role >= Role::Admin);
                all.extend(readers.iter().copied().filter(may_list).map(|it| (it, Query::Bans(chat))));
            }
            for (no, message) in self.messages_in(chat) {
                let readers = Vec::from_iter(readers.iter().copied().filter(|it| !self.is_only_on_page(*it, message)));
                let one = any(&readers);
                if message.body.file.is_some_and(|file| self.has_file(file) || !message.is_live()) {
                    let barred = readers.iter().copied().find(|it| message.is_live() && !self.shows(*it, message));
                    all.extend(barred.into_iter().chain([one]).map(|it| (it, Query::File(no))));
                }
                all.extend((message.is_live() && !message.reactions.is_empty()).then_some((one, Query::Reactors(no))));
                all.extend(
                    (message.is_live() && message.body.app_data.is_some()).then_some((User::App, Query::Message(no))),
                );
                let Some(first) = message.thread else { continue };
                all.extend((one == User::App && message.is_live()).then_some((one, Query::Thread(first))));
                for &user in users.iter().filter(|it| self.shows(**it, message)) {
                    all.push((user, Query::Thread(first)));
                    all.extend(self.has_row(chat, user).then_some((user, Query::Threads(chat))));
                }
            }
        }
        for user in PEOPLE {
            let account = &self.accounts[&user];
            if account.name.or(account.app_data).is_some() || account.is_disabled {
                // The manual does not say which users may see a merged account's profile, so only the app asks for it.
                let is_open = self.strangers == Strangers::Everybody && account.merged_into.is_some();
                let readers = match self.strangers {
                    Strangers::Nobody => vec![any(&everybody)],
                    _ if is_open => vec![User::App],
                    _ => everybody.clone(),
                };
                all.extend(
                    readers
                        .into_iter()
                        .filter(|it| self.may_look_up(*it, user).is_some())
                        .map(|it| (it, Query::Profile(user))),
                );
            }
            if account.is_erased || !account.sanctions.is_empty() {
                all.push((User::App, Query::Sanctions(user)));
            }
        }
        for (&no, report) in &self.reports {
            all.push((User::App, Query::Report(no)));
            all.extend(report.file.filter(|file| self.has_file(*file)).map(|_| (User::App, Query::Evidence(no))));
        }
        if let Some(&user) = users.first() {
            all.push((any(&[user, User::App]), Query::Badge(user)));
            all.extend([(user, Query::People), (user, Query::Other(user)), (User::App, Query::Other(user))]);
        }
        all.sort_unstable();
        all.dedup();
        all
    }

    pub fn answer(&self, reader: User, query: Query) -> Facts {
        let not_found = || [Fact::Refused("not_found".into())].into();
        let all = || self.messages.iter().map(|(no, it)| (*no, it));
        let shown = || all().filter(|(_, it)| self.shows(reader, it));
        match query {
            Query::History(chat) | Query::Details(chat) | Query::Members(chat) | Query::Online(chat, _)
                if self.since(reader, chat).is_none() =>
            {
                not_found()
            }
            Query::Members(chat) if self.follows(chat, reader) => [Fact::Member(reader, Role::Member)].into(),
            Query::Members(chat) | Query::Online(chat, _) if self.is_viewer(chat, reader) => not_found(),
            Query::Followers(chat) => self.chats[&chat].followers.keys().copied().map(Fact::Person).collect(),
            Query::Screen(_) if !self.accounts[&reader].can_sign_in() => [Fact::Refused("no session".into())].into(),
            Query::Screen(chat) | Query::Page(chat) if !self.may_watch(chat, reader) => not_found(),
            Query::Screen(chat) => self.screen_of(reader, chat),
            Query::Page(chat) => self.page(reader, chat),
            Query::History(chat) => self.history(reader, chat),
            Query::Details(chat) if !self.exists(chat) => not_found(),
            Query::Details(chat) => {
                let it = &self.chats[&chat];
                let pins = it.pins.iter().copied().map(Fact::Pin);
                pins.chain(it.name.map(Fact::Name)).chain([Fact::Settings(it.settings.clone())]).collect()
            }
            Query::Members(chat) => {
                self.chats[&chat].members.iter().map(|(user, it)| Fact::Member(*user, it.role)).collect()
            }
            Query::Threads(chat) => self.messages_in(chat).filter_map(|(no, _)| self.thread(reader, no)).collect(),
            Query::Thread(first) => shown()
                .filter(|(no, it)| *no == first || it.thread == Some(first))
                .map(|(no, it)| it.fact(no))
                .collect(),
            Query::Message(no) => [self.messages[&no].fact(no)].into(),
            Query::File(no) | Query::Reactors(no) if !self.shows(reader, &self.messages[&no]) => not_found(),
            Query::File(no) => self.messages[&no].body.file.map(Fact::File).into_iter().collect(),
            Query::Inbox(user) => self.inbox(reader, user),
            Query::Listed(user) => {
                let own = self.chats.keys().copied().filter(|chat| self.has_row(*chat, user));
                own.filter(|chat| self.is_listed(user, *chat) == Some(true)).map(Fact::Listed).collect()
            }
            Query::OpenGroups => self.open_groups(reader),
            Query::TeamChats(team) => self.chats_of(team),
            Query::TeamUsers(team) => self.users_of(team),
            Query::Search => shown()
                .filter(|(_, it)| it.is_searchable() && self.has_row(it.chat, reader))
                .map(|(_, it)| Fact::Hit(it.body.text))
                .collect(),
            Query::Scheduled => {
                let own = self.scheduled.iter().filter(|(_, it)| it.writing.actor.user == reader);
                own.map(|(no, it)| Fact::Scheduled { text: *no, has_failed: it.has_failed }).collect()
            }
            Query::Previews(user) => self.previews(user),
            Query::Badge(user) => [self.badge(user)].into(),
            Query::Reactors(no) => self.messages[&no].reactors(no).collect(),
            Query::Online(chat, _) if self.chats[&chat].is_large => [Fact::Refused("forbidden".into())].into(),
            Query::Streams(_) | Query::Heard(_) => self.live_for(reader).map(Fact::Live).into_iter().collect(),
            Query::Feed(_) => self.copy_by_feed(),
            Query::Bans(chat) => self.chats[&chat].bans.iter().map(|(user, by)| Fact::Ban(*user, *by)).collect(),
            Query::Blocks(user) => self.accounts[&user].blocks.iter().copied().map(Fact::Person).collect(),
            Query::Profile(user) if self.may_look_up(reader, user) == Some(false) => Facts::new(),
            Query::Profile(user) => {
                let it = &self.accounts[&user];
                [it.name.map(Fact::Name), it.app_data.map(Fact::UserData), it.merged_into.map(Fact::MergedInto)]
                    .into_iter()
                    .flatten()
                    .collect()
            }
            Query::People if self.strangers == Strangers::Everybody => [Fact::Refused("forbidden".into())].into(),
            Query::People => {
                let named = self.accounts.iter().filter(|(_, it)| it.name.is_some() && !it.is_disabled);
                named
                    .filter(|(user, _)| self.belongs_to(**user, self.team(reader)))
                    .map(|(user, _)| Fact::Person(*user))
                    .collect()
            }
            Query::Sanctions(user) => {
                let sanctions = self.accounts[&user].sanctions.iter();
                sanctions.map(|(no, it)| Fact::Sanction { reason: *no, penalty: it.penalty, chat: it.chat }).collect()
            }
            Query::Removals(user) => {
                self.accounts[&user].removals.iter().map(|(&by, &messages)| Fact::Removed { by, messages }).collect()
            }
            Query::Report(no) if !self.reports[&no].is_open => [Fact::Resolved, Fact::Announced].into(),
            Query::Evidence(no) => self.reports[&no].file.map(Fact::File).into_iter().collect(),
            Query::Archive(user) => {
                let messages =
                    all().filter(|(_, it)| it.is_live() && self.is_own(user, it)).map(|(no, it)| it.fact(no));
                let is_own = |uploader| uploader == user || self.accounts[&user].former.contains(&uploader);
                let files = self.files.iter().filter(|(_, it)| is_own(it.uploader)).map(|(no, _)| Fact::File(*no));
                messages.chain(files).collect()
            }
            Query::Online(..) | Query::Report(_) | Query::Other(_) => Facts::new(),
        }
    }

    /// Whether the manual allows an answer both with and without this fact.
    pub fn leaves_open(&self, reader: User, query: Query, fact: &Fact) -> bool {
        let may_have_expired = |no: &No| self.messages.get(no).is_some_and(|it| self.may_have_expired(it));
        match (query, fact) {
            (Query::History(chat), Fact::Tombstone(no)) => {
                self.recounted.contains(&chat)
                    || self.messages.get(no).is_some_and(|it| !self.is_surplus(it) && !self.is_purged(it))
            }
            (Query::Screen(_), Fact::Message { no, .. }) => self.messages[no].may_differ_on_screen(reader),
            // Only a user who is still in the shadow must find their shadowed messages.
            (Query::Page(chat), Fact::Message { no, sender, .. }) => {
                *sender == reader
                    && self.messages[no].is_shadowed
                    && self.accounts[&reader].penalty(chat) != Some(Penalty::Shadow)
            }
            (Query::Screen(_), Fact::Live(no)) => *no < self.now,
            // Only `sync` has the row of a former follower.
            (Query::Inbox(user), Fact::Left(chat) | Fact::Deleted(chat) | Fact::Draft(chat, _))
                if self.is_former_follower(*chat, user) =>
            {
                true
            }
            // A stranger is left out of a list, and not found alone. So is a disabled account without a name, as if erased.
            (Query::Profile(user), Fact::Refused(code)) => {
                let it = &self.accounts[&user];
                (self.strangers != Strangers::Nobody || it.is_disabled && it.name.is_none()) && code == "not_found"
            }
            (Query::Profile(user), Fact::MergedInto(_)) => reader != User::App && self.accounts[&user].is_erased,
            // The model does not remember who has answered in a conversation that the back end has not opened.
            (Query::Profile(user), Fact::UserData(_)) => {
                let is_theirs = |chat: &Chat| chat.pair().is_some_and(|pair| pair.contains(&user));
                self.strangers != Strangers::Nobody
                    && self.chats.iter().any(|(chat, it)| is_theirs(chat) && !it.is_opened)
            }
            (Query::Listed(user), Fact::Listed(chat)) => self.is_listed(user, *chat).is_none(),
            (Query::TeamChats(_), Fact::Listed(chat)) => self.left_out.contains(chat),
            (_, Fact::Pin(no)) => may_have_expired(no) && self.messages[no].is_deleted,
            // Empty messages count only while history has them.
            (_, Fact::Thread { first, .. }) => {
                may_have_expired(first) && self.replies(*first).any(|(no, _)| may_have_expired(&no))
                    || may_have_expired(first) && self.messages[first].is_deleted
                    || self.messages.get(first).is_some_and(|it| it.has_expired && it.timer.is_some())
            }
            (Query::Archive(_), Fact::File(no)) => self.files.contains_key(no) && !self.has_file(*no),
            (Query::Removals(user), Fact::Removed { by, .. }) => !self.accounts[&user].removals.contains_key(by),
            (_, Fact::Row { chat, .. } | Fact::Unread(chat, _) | Fact::Left(chat) | Fact::Deleted(chat))
                if self.recounted.contains(chat) =>
            {
                true
            }
            (Query::Inbox(user), Fact::Unread(chat, _)) | (Query::Previews(user), Fact::Visible { chat, .. }) => {
                self.may_count_own(user, *chat)
            }
            (Query::Previews(user) | Query::Badge(user), Fact::Badge(_)) => {
                self.chats.keys().any(|chat| self.may_count_own(user, *chat))
            }
            (Query::Online(chat, reader), Fact::Person(user)) => self.may_see_online(reader, chat, *user),
            _ => false,
        }
    }

    /// After a merge, what was sent in the name of either account may count until it is read. The manual does not say what a
    /// follower has read who inherits a membership.
    fn may_count_own(&self, user: User, chat: Chat) -> bool {
        let has_followed = self.member(chat, user).is_some() && self.chats[&chat].ever_followed.contains(&user);
        !self.accounts[&user].former.is_empty()
            && self.after_read(user, chat).any(|it| has_followed || self.is_own(user, it))
    }

    fn history(&self, reader: User, chat: Chat) -> Facts {
        let mut facts = Facts::new();
        for (no, message) in self.messages_in(chat).filter(|(_, it)| it.is_live()) {
            facts.extend(self.reaction_events(reader, message).map(|text| Fact::ReactionEvent { to: no, text }));
            if self.may_read(reader, message) {
                facts.insert(message.fact(no));
                let edits = message.edits.iter().filter(|it| passes_shadow(reader, it.by, it.is_shadowed));
                facts.extend(edits.map(|it| Fact::Edit { of: no, body: it.body.clone() }));
                facts.extend(message.reaction_counts(no));
            }
        }
        facts
    }

    /// The reactions that were added or taken back in the reader's sight.
    fn reaction_events(&self, reader: User, message: &Message) -> impl Iterator<Item = No> {
        let since = self.since(reader, message.chat);
        message.reactions.iter().filter_map(move |(&no, it)| {
            (since? <= it.taken_back_at.unwrap_or(no) && passes_shadow(reader, it.by, it.is_shadowed)).then_some(no)
        })
    }

    /// A thread is listed for those who have written in it.
    fn thread(&self, reader: User, first: No) -> Option<Fact> {
        let replies = self.replies(first).map(|(_, it)| it).filter(|it| !it.is_shadowed && self.may_read(reader, it));
        let (own, others): (Vec<_>, Vec<_>) = replies.partition(|it| it.actor.user == reader);
        let message = &self.messages[&first];
        let has_begun = message.actor.user == reader && self.may_read(reader, message) && !message.has_expired;
        let read = own.iter().filter(|it| !it.actor.is_on_behalf && !it.keeps_unread).map(|it| it.at).max();
        let unread = others.iter().filter(|it| !it.is_silent && Some(it.at) > read).count() as u64;
        (!own.is_empty() || has_begun && !others.is_empty()).then_some(Fact::Thread { first, unread })
    }

    fn inbox(&self, reader: User, user: User) -> Facts {
        let mut facts = Facts::new();
        for (&chat, it) in &self.chats {
            facts.extend(self.follows(chat, user).then_some(Fact::Follows(chat)));
            if self.has_row(chat, user) {
                let unread = self.after_read(user, chat).filter(|it| it.actor.user != user).count() as u64;
                facts.extend([
                    Fact::Row { chat, messages: it.messages, is_large: it.is_large },
                    Fact::Unread(chat, unread),
                ]);
            } else if it.former_members.contains_key(&user) {
                facts.insert(if it.is_deleted { Fact::Deleted(chat) } else { Fact::Left(chat) });
            }
        }
        let drafts = self.accounts[&user].drafts.iter().filter(|_| reader == user);
        facts.extend(drafts.map(|(chat, text)| Fact::Draft(*chat, *text)));
        facts
    }

    pub(super) fn after_read(&self, user: User, chat: Chat) -> impl Iterator<Item = &Message> {
        let read = self.chats[&chat].marks(user).map_or(No::MAX, |it| it.read);
        self.messages_in(chat).map(|(_, it)| it).filter(move |it| !it.is_shadowed && !it.is_silent && it.at > read)
    }

    /// The step from which the reader may read the conversation.
    pub(super) fn since(&self, reader: User, chat: Chat) -> Option<No> {
        self.chats.get(&chat)?.since(reader).or_else(|| self.is_viewer(chat, reader).then_some(0))
    }

    pub(super) fn may_read(&self, reader: User, message: &Message) -> bool {
        self.since(reader, message.chat).is_some_and(|since| since <= message.at)
            && passes_shadow(reader, message.actor.user, message.is_shadowed)
    }

    pub(super) fn shows(&self, reader: User, message: &Message) -> bool {
        message.is_live() && self.may_read(reader, message)
    }

    pub fn messages_in(&self, chat: Chat) -> impl Iterator<Item = (No, &Message)> {
        self.messages.iter().filter(move |(_, it)| it.chat == chat).map(|(no, it)| (*no, it))
    }

    pub(super) fn replies(&self, first: No) -> impl Iterator<Item = (No, &Message)> {
        self.messages.iter().filter(move |(_, it)| it.thread == Some(first)).map(|(no, it)| (*no, it))
    }

    pub fn select(&self, is_wanted: impl Fn(&Message) -> bool) -> Vec<No> {
        self.messages.iter().filter(|(_, it)| is_wanted(it)).map(|(no, _)| *no).collect()
    }
}
