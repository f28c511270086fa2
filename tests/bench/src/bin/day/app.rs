//! Decides the commands of one app, as the TypeScript client does under the kits' screens. Pure.
//!
//! The test `clients::cost::the_benchmarks_simulated_apps_send_the_same_commands_as_the_typescript_clients`
//! compares the two for each action.

use std::{
    cmp::Reverse,
    collections::{HashMap, HashSet},
    mem,
};

use clap::ValueEnum;
use tertulia_shard_map::{ConversationId, DirectPair, Rev, Seq, UserId};
use tertulia_wire::client::{
    Command, ConversationQuery, ConversationRow, Event, HistoryPage, HistoryQuery, ListBlocks, Mark, PresenceQuery,
    PreviewQuery, ProfileVersion, Reply, SendMessage, SetTyping, SyncProfiles, SyncQuery,
};

use crate::chat::Chat;

const ROWS_ON_SCREEN: usize = 15;
const PROFILES_PER_QUERY: usize = 100;
const PREVIEWS_PER_QUERY: usize = 20;
const MARKS_AT_ONCE: usize = 4;
const SYNC_PAGE: u32 = 200;
const HISTORY_PAGE: u32 = 50;
const REPAIR_PAGE: u32 = 200;

#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum, serde::Serialize)]
pub enum ClientKind {
    /// This checkout's client, which fetches what is on screen.
    #[serde(rename = "current")]
    Current,
    /// The client of 0.6.0, which sends each command in a frame of its own.
    #[value(name = "0.6.0")]
    #[serde(rename = "0.6.0")]
    Previous,
    /// An XMPP client, for ejabberd.
    #[serde(rename = "xmpp")]
    Xmpp,
}

pub struct App {
    me: UserId,
    pub rev: Rev,
    chats: HashMap<ConversationId, Chat>,
    /// The version of each profile that was fetched.
    profiles: HashMap<UserId, Option<u32>>,
    session: SessionState,
    /// The commands to send.
    pub out: Vec<Command>,
}

/// What ends with a connection.
#[derive(Default)]
struct SessionState {
    is_syncing: bool,
    /// A first start syncs only once the top of the list has its names.
    syncs_after_profiles: bool,
    watched: HashSet<UserId>,
    asked_profiles: HashSet<UserId>,
    wanted_profiles: Vec<UserId>,
    awaits_profiles: bool,
    awaits_previews: bool,
    asked_previews: HashSet<(ConversationId, u64)>,
    awaited_history: HashSet<ConversationId>,
    /// Chats that are open until their messages have loaded.
    open: HashSet<ConversationId>,
    due_marks: Vec<ConversationId>,
}

impl App {
    /// An app that has never started.
    pub fn new(me: UserId) -> Self {
        let (chats, profiles, session) = Default::default();
        Self { me, rev: Rev::ZERO, chats, profiles, session, out: Vec::new() }
    }

    pub fn reinstall(&mut self) {
        *self = Self::new(self.me);
    }

    /// Takes the state that a first start would have left, from rows without previews. That spares a run thousands of them.
    pub fn restore(&mut self, rows: &[ConversationRow], rev: Rev) {
        self.rev = rev;
        self.apply_rows(rows);
        let on_screen = self.on_screen();
        for (id, chat) in &mut self.chats {
            self.profiles.extend(chat.peer.map(|peer| (peer, None)));
            if chat.is_unread || on_screen.contains(id) {
                chat.previewed = Some((chat.read_seq, chat.known_seq));
            }
        }
        self.session = SessionState::default();
    }

    pub fn welcomed(&mut self, rev: Rev) {
        self.session = SessionState { is_syncing: rev != self.rev, ..SessionState::default() };
        if self.rev == Rev::ZERO {
            (self.session.syncs_after_profiles, self.session.awaits_previews) = (true, true);
            self.out.push(Command::Previews(PreviewQuery::newest(PREVIEWS_PER_QUERY as u32)));
        } else if self.session.is_syncing {
            self.sync();
        }
        self.out.push(Command::Blocks(ListBlocks { after: None, limit: Some(500) }));
        for id in Vec::from_iter(self.chats.iter().filter(|(_, it)| it.gap_after().is_some()).map(|(id, _)| *id)) {
            self.changed(id);
        }
        self.update();
    }

    fn sync(&mut self) {
        self.out.push(Command::Sync(SyncQuery { rev: self.rev, limit: Some(SYNC_PAGE), previews: false }));
    }

    pub fn reply(&mut self, reply: &Reply) {
        match reply {
            Reply::SyncPage(page) => {
                (self.rev, self.session.is_syncing) = (page.rev, page.has_more);
                self.apply_rows(&page.conversations);
                if page.has_more {
                    self.sync();
                }
            }
            Reply::PreviewPage(page) => {
                self.session.awaits_previews = false;
                self.apply_rows(&page.conversations);
            }
            Reply::ProfileChanges(changes) => {
                self.session.awaits_profiles = false;
                self.profiles.extend(changes.changed.iter().map(|it| (it.profile.user_id, Some(it.version))));
            }
            Reply::HistoryPage(page) => self.apply_history(page),
            Reply::Ack(ack) => return self.event(&ack.message),
            _ => return,
        }
        self.update();
    }

    /// An event that was pushed or acknowledged.
    pub fn event(&mut self, event: &Event) {
        if let Some(chat) = self.chats.get_mut(&event.conversation_id) {
            chat.add(event);
            self.changed(event.conversation_id);
            self.update();
        }
    }

    fn apply_rows(&mut self, rows: &[ConversationRow]) {
        for row in rows {
            self.chats.entry(row.conversation_id).or_insert_with(|| Chat::new(self.me, row.peer_id)).apply_row(row);
            if let Some(peer) = row.peer_id.filter(|peer| !self.profiles.contains_key(peer)) {
                self.want_profile(peer);
            }
            self.changed(row.conversation_id);
        }
    }

    fn apply_history(&mut self, page: &HistoryPage) {
        let id = page.conversation_id;
        let Some(chat) = self.chats.get_mut(&id) else { return };
        self.session.awaited_history.remove(&id);
        let is_older = page.events.last().is_some_and(|last| chat.older_before() == Some(last.seq.get() + 1));
        if is_older {
            page.events.iter().rev().for_each(|event| chat.add(event));
        } else {
            page.events.iter().for_each(|event| chat.add(event));
        }
        self.changed(id);
    }

    /// Fetches what a chat's window lacks, and notes the marks that are due.
    fn changed(&mut self, id: ConversationId) {
        let Some(chat) = self.chats.get_mut(&id) else { return };
        let history = |after: Option<u64>, before: Option<u64>, limit| HistoryQuery {
            conversation_id: id,
            after_seq: after.map(Seq::new),
            before_seq: before.map(Seq::new),
            limit: Some(limit),
        };
        let is_open = self.session.open.contains(&id);
        let held = chat.window.as_ref().map_or(0, |window| window.clone().count());
        let wants_older = if is_open { held < HISTORY_PAGE as usize } else { chat.message.is_none() };
        let query = match (chat.gap_after(), chat.older_before()) {
            (Some(last), _) => Some(history(Some(last), None, REPAIR_PAGE)),
            (None, Some(first)) if wants_older => Some(history(None, Some(first), HISTORY_PAGE)),
            _ => (is_open && held == 0).then(|| history(None, None, HISTORY_PAGE)),
        };
        match query {
            Some(query) => self.out.extend(self.session.awaited_history.insert(id).then_some(Command::History(query))),
            None if self.session.open.remove(&id) && mem::take(&mut chat.is_unread) => {
                (chat.read_seq, chat.wanted.read) = (chat.known_seq, chat.known_seq);
            }
            None => {}
        }
        let is_due = chat.wanted.read > chat.sent.read || chat.wanted.delivered > chat.sent.delivered;
        if is_due && !self.session.due_marks.contains(&id) {
            self.session.due_marks.push(id);
        }
    }

    /// Fetches what the list lacks.
    fn update(&mut self) {
        let on_screen = self.watch_screen();
        for id in &on_screen {
            if let Some(peer) = self.chats[id].peer {
                self.want_profile(peer);
            }
        }
        self.fetch_previews(&on_screen);
        self.fetch_profiles();
        let session = &mut self.session;
        if !session.awaits_previews && !session.awaits_profiles && mem::take(&mut session.syncs_after_profiles) {
            self.sync();
        }
    }

    fn on_screen(&self) -> Vec<ConversationId> {
        let mut all: Vec<_> = self.chats.iter().map(|(id, chat)| (Reverse(chat.last_at_ms), *id)).collect();
        if all.len() > ROWS_ON_SCREEN {
            all.select_nth_unstable(ROWS_ON_SCREEN);
        }
        all.into_iter().take(ROWS_ON_SCREEN).map(|(_, id)| id).collect()
    }

    /// Watches the peers of the chats on screen, and returns those chats.
    fn watch_screen(&mut self) -> Vec<ConversationId> {
        let newest = self.on_screen();
        let wanted: HashSet<UserId> = newest.iter().filter_map(|id| self.chats[id].peer).collect();
        let query = |users: Vec<UserId>| (!users.is_empty()).then_some(PresenceQuery { user_ids: users });
        let watched = &self.session.watched;
        self.out.extend(query(watched.difference(&wanted).copied().collect()).map(Command::UnsubscribePresence));
        self.out.extend(query(wanted.difference(watched).copied().collect()).map(Command::SubscribePresence));
        self.session.watched = wanted;
        newest
    }

    fn want_profile(&mut self, user: UserId) {
        if self.session.asked_profiles.insert(user) {
            self.session.wanted_profiles.push(user);
        }
    }

    fn fetch_profiles(&mut self) {
        let wanted = &mut self.session.wanted_profiles;
        if wanted.is_empty() || mem::replace(&mut self.session.awaits_profiles, true) {
            return;
        }
        let user_ids: Vec<UserId> = wanted.drain(..wanted.len().min(PROFILES_PER_QUERY)).collect();
        let copies = user_ids.iter().map(|&user| ProfileVersion::new(user, *self.profiles.entry(user).or_default()));
        self.out.push(Command::SyncProfiles(SyncProfiles::new(copies.collect())));
    }

    fn fetch_previews(&mut self, on_screen: &[ConversationId]) {
        if self.session.awaits_previews {
            return;
        }
        let is_pending = |(id, chat): &(&ConversationId, &Chat)| {
            chat.lacks_preview(on_screen.contains(id)) && !self.session.asked_previews.contains(&(**id, chat.known_seq))
        };
        let pending = self.chats.iter().filter(is_pending).map(|(id, _)| *id);
        let (shown, others): (Vec<_>, Vec<_>) = pending.partition(|id| on_screen.contains(id));
        let mut next = if shown.is_empty() && !self.session.is_syncing { others } else { shown };
        next.truncate(PREVIEWS_PER_QUERY);
        if !next.is_empty() {
            self.session.awaits_previews = true;
            self.session.asked_previews.extend(next.iter().map(|id| (*id, self.chats[id].known_seq)));
            self.out.push(Command::Previews(PreviewQuery::of(next)));
        }
    }

    /// The chat that the user would open next: an unread one on screen, or else any there.
    pub fn next_chat(&self, random: usize) -> Option<ConversationId> {
        let on_screen = self.on_screen();
        let any = on_screen.get(random % on_screen.len().max(1));
        on_screen.iter().find(|id| self.chats[id].is_unread).or(any).copied()
    }

    pub fn id_of(&self, peer: UserId) -> ConversationId {
        DirectPair::new(self.me, peer).conversation_id()
    }

    /// Opens a chat, reads it to its end, and goes back to the list.
    pub fn open(&mut self, conversation_id: ConversationId) {
        self.session.open.insert(conversation_id);
        self.changed(conversation_id);
        self.out.push(Command::Streams(ConversationQuery { conversation_id }));
    }

    /// `to` is the peer of a direct conversation.
    pub fn send(&mut self, chat: ConversationId, to: Option<UserId>, temp_id: String, text: String) {
        let seen_seq = Some(Seq::new(self.chats.get(&chat).map_or(0, |chat| chat.read_seq)));
        self.out.push(Command::Typing(SetTyping { conversation_id: chat, typing: true }));
        let (conversation_id, content) = (to.is_none().then_some(chat), Some(text));
        let message = SendMessage { conversation_id, to, temp_id, content, seen_seq, ..SendMessage::default() };
        self.out.push(Command::Send(message));
    }

    /// Reacts to the newest message that the app holds. Returns false if it holds none.
    pub fn react(&mut self, temp_id: &str, emoji: &str) -> bool {
        let held = self.chats.iter().filter(|(_, chat)| chat.message.is_some());
        let Some((id, chat)) = held.max_by_key(|(_, chat)| chat.last_at_ms) else { return false };
        let reaction = serde_json::json!({
            "conversation_id": id, "message_id": chat.message, "emoji": emoji, "change": "add", "temp_id": temp_id,
            "seen_seq": chat.read_seq,
        });
        self.out.push(Command::React(serde_json::from_value(reaction).expect("these are a reaction's fields")));
        true
    }

    pub fn has_marks(&self) -> bool {
        !self.session.due_marks.is_empty()
    }

    pub fn send_marks(&mut self) {
        let due = &mut self.session.due_marks;
        for conversation_id in due.drain(..due.len().min(MARKS_AT_ONCE)) {
            let Some(Chat { wanted, sent, .. }) = self.chats.get_mut(&conversation_id) else { continue };
            if wanted.read > sent.read {
                (sent.read, sent.delivered) = (wanted.read, sent.delivered.max(wanted.read));
                self.out.push(Command::Read(Mark { conversation_id, seq: Seq::new(wanted.read) }));
            }
            if wanted.delivered > sent.delivered {
                sent.delivered = wanted.delivered;
                self.out.push(Command::Delivered(Mark { conversation_id, seq: Seq::new(wanted.delivered) }));
            }
        }
    }
}
