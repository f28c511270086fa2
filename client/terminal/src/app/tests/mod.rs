//! Tests of the app without a terminal, a database or a server. They feed it events, and read its screen as text.

mod app_rules;
mod encryption;
mod keys;
mod screen;

use jiff::tz::TimeZone;
use ratatui::{
    Terminal,
    backend::TestBackend,
    crossterm::event::{KeyCode, KeyEvent, KeyModifiers},
};
use tertulia_client::{
    ClientEvent, ClientEventKind, Connection, Content, ConversationId, ConversationKind, ConversationSummary,
    DecryptState, EventId, FailedCommand, Message, MessageId, MessageStatus, RoleName, Seq, UserId,
};
use tertulia_wire::client::MemberRole;

use super::*;

const ANA: UserId = UserId::from_u128(1);
const BRUNO: UserId = UserId::from_u128(2);
const CARLA: UserId = UserId::from_u128(3);
/// Saturday 28 November 2026, 14:00 UTC.
const NOW_MS: i64 = 1_795_874_400_000;
const MINUTE_MS: i64 = 60_000;

fn direct() -> ConversationId {
    tertulia_shard_map::DirectPair::new(ANA, BRUNO).conversation_id()
}

const fn group() -> ConversationId {
    ConversationId::from_u128(77)
}

fn text_message(place: u64, sender: UserId, text: &str) -> Message {
    Message {
        id: MessageId(place as i64),
        conversation: direct(),
        seq: Some(Seq::new(place)),
        event_id: Some(EventId::from_u128(place.into())),
        kind: ClientEventKind::Message,
        sender,
        temp_id: format!("t{place}"),
        created_at_ms: NOW_MS + place as i64 * 1_000 - 10 * MINUTE_MS,
        status: MessageStatus::Sent,
        content: Content { text: Some(text.to_owned()), ..Content::default() },
        decrypt_state: DecryptState::NotEncrypted,
        edited_at_ms: None,
        deleted_at_ms: None,
        reactions: Vec::new(),
        target_id: None,
        emoji: None,
        change: None,
        name: None,
        members: Vec::new(),
        is_changing: false,
        error: None,
        thread: None,
        replies: None,
        changed: Vec::new(),
        timer: None,
        disappears_at_ms: None,
        message_no: tertulia_client::MessageNo::new(place),
        from_app: false,
        silent: false,
        before_joining: false,
    }
}

fn event(place: u64, sender: UserId, kind: ClientEventKind, members: &[(UserId, RoleName)]) -> Message {
    let members = members.iter().map(|(user_id, role)| MemberRole { user_id: *user_id, role: *role }).collect();
    let content = Content::default();
    Message { kind, content, members, name: Some("The team".into()), ..text_message(place, sender, "") }
}

fn summary(id: ConversationId, messages: &[Message], unread: u64) -> ConversationSummary {
    let last = messages.iter().filter_map(|message| message.seq).max().unwrap_or_default();
    let is_direct = id.is_direct();
    ConversationSummary {
        id,
        kind: if is_direct { ConversationKind::Direct } else { ConversationKind::Group },
        peer: is_direct.then_some(BRUNO),
        title: Some(if is_direct { "bruno" } else { "The team" }.into()),
        is_member: true,
        encrypts: false,
        unread,
        last_at_ms: NOW_MS - 10 * MINUTE_MS,
        last_seq: last,
        held_seq: last,
        first_seq: Seq::new(1),
        joined_seq: Seq::new(1),
        seen_seq: Seq::ZERO,
        newest: messages.last().cloned(),
        settings: Default::default(),
        kept: Default::default(),
        notify: tertulia_client::Notify::All,
        unread_visible: unread,
        unread_mentions: 0,
        last_message_no: Default::default(),
    }
}

struct Rig {
    app: App,
    effects: Vec<Effect>,
    now_ms: i64,
}

impl Rig {
    fn new(columns: u16, rows: u16) -> Self {
        let app = App::new(ANA, Some("ana".into()), TimeZone::UTC, (columns, rows), NOW_MS);
        let mut rig = Self { app, effects: Vec::new(), now_ms: NOW_MS };
        rig.feed(Event::Client(ClientEvent::Connection(Connection::Online)));
        rig
    }

    /// An app with a conversation open.
    fn chatting(columns: u16, rows: u16, messages: Vec<Message>) -> Self {
        let mut rig = Self::new(columns, rows);
        rig.list(vec![summary(direct(), &messages, 0)]);
        rig.key(KeyCode::Enter);
        rig.page(direct(), messages);
        rig.effects.clear();
        rig
    }

    fn feed(&mut self, event: Event) {
        self.app.update(self.now_ms, event, &mut self.effects);
    }

    fn wait(&mut self, ms: i64) {
        self.now_ms += ms;
        self.feed(Event::Tick);
    }

    fn key(&mut self, code: KeyCode) {
        self.feed(Event::Key(KeyEvent::new(code, KeyModifiers::NONE)));
    }

    fn with(&mut self, modifiers: KeyModifiers, code: KeyCode) {
        self.feed(Event::Key(KeyEvent::new(code, modifiers)));
    }

    fn types(&mut self, text: &str) {
        text.chars().for_each(|letter| self.key(KeyCode::Char(letter)));
    }

    fn enters(&mut self, text: &str) -> Vec<Effect> {
        self.effects.clear();
        self.types(text);
        self.key(KeyCode::Enter);
        self.done()
    }

    /// Takes the effects so far, except typing indicators.
    fn done(&mut self) -> Vec<Effect> {
        let mut done = std::mem::take(&mut self.effects);
        done.retain(|effect| !matches!(effect, Effect::Typing { .. }));
        done
    }

    fn list(&mut self, items: Vec<ConversationSummary>) {
        let names = vec![(BRUNO, "bruno".into()), (CARLA, "carla".into())];
        self.feed(Event::Answered(RequestResult::List { items, waiting: 0, names }));
    }

    fn page(&mut self, conversation: ConversationId, messages: Vec<Message>) {
        let unread = self.app.conversations.find(conversation).map_or(0, |item| item.unread);
        let summary = summary(conversation, &messages, unread);
        self.page_of(summary, messages, Vec::new());
    }

    fn page_of(&mut self, summary: ConversationSummary, messages: Vec<Message>, failed: Vec<FailedCommand>) {
        let names = vec![(BRUNO, "bruno".into()), (CARLA, "carla".into())];
        let (conversation, summary) = (summary.id, Some(summary));
        let page = Page {
            conversation,
            summary,
            messages,
            is_all: true,
            failed,
            names,
            confirmed: Vec::new(),
            unreadable: Vec::new(),
            streams: Vec::new(),
        };
        self.feed(Event::Answered(RequestResult::Page(Box::new(page))));
    }

    /// The rows on screen, without trailing spaces.
    fn screen(&self) -> Vec<String> {
        let (columns, rows) = self.app.size;
        let mut terminal = Terminal::new(TestBackend::new(columns, rows)).unwrap();
        terminal.draw(|frame| crate::view::draw(&self.app, frame)).unwrap();
        let buffer = terminal.backend().buffer().clone();
        let row = |y: u16| {
            let mut text = String::new();
            let mut x = 0;
            while x < columns {
                let symbol = buffer[(x, y)].symbol();
                text.push_str(symbol);
                x += u16::try_from(crate::view::text::width(symbol)).unwrap().max(1);
            }
            text.trim_end().to_owned()
        };
        (0..rows).map(row).collect()
    }

    fn shows(&self, what: &str) -> bool {
        self.screen().iter().any(|row| row.contains(what))
    }

    fn assert_shows(&self, rows: &[&str]) {
        let screen = self.screen();
        assert_eq!(screen, rows, "\n{}", screen.join("\n"));
    }
}
