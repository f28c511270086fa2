//! Tests of the engine, with scripted replies in place of a server.

mod app_rules;
mod connection;
mod marks;
mod outbox;
mod renewal;
mod restored_server;
mod samples;
mod sync;

use std::assert_matches;

use tertulia_shard_map::{ConversationId, DirectPair, EventId, Rev, Seq, SessionId, SlotCount, UserId};
use tertulia_wire::{
    client::{
        Ack, ClientEventKind, ClientInfo, Command, CommandId, ConversationRow, ErrorCode, ErrorReply, Event, EventPush,
        GoAway, Hello, HistoryPage, HistoryPages, MemberRole, NewMessage, Outbound, PreviewPage, Profile,
        ProfileChanges, Push, Reply, Resync, ResyncReason, RoleName, SendMessage, SessionLimits, SyncPage, Welcome,
    },
    cluster::OLDEST,
};

use crate::{
    Change, Connection, Effect, Engine, Input, Loaded, Moment, Notice, Order, OutboxCommand, Payload, Reachability,
    Settings, Stage, StopReason,
};
use samples::{ack, error, event, welcome};

const ANA: UserId = UserId::from_u128(1);
const BEA: UserId = UserId::from_u128(2);
const PING_MS: u64 = 25_000;

struct Rig {
    engine: Engine,
    now: Moment,
    sent: Vec<(CommandId, Command)>,
    changes: Vec<Change>,
    notices: Vec<Notice>,
    /// All other effects, in order.
    done: Vec<Effect>,
}

fn conversation() -> ConversationId {
    DirectPair::new(ANA, BEA).conversation_id()
}

fn loaded() -> Loaded {
    Loaded {
        user: ANA,
        installation: tertulia_shard_map::InstallationId::from_u128(1),
        rev: Rev::ZERO,
        rereads: false,
        conversations: Vec::new(),
        outbox: Vec::new(),
        profiles: vec![ANA, BEA],
        blocked: Vec::new(),
    }
}

impl Rig {
    fn new() -> Self {
        Self::with(loaded())
    }

    fn with(loaded: Loaded) -> Self {
        let client = ClientInfo { platform: "test".into(), version: "1".into() };
        let engine = Engine::new(Settings { client, seed: 7 }, loaded);
        let (sent, changes, notices, done) = (Vec::new(), Vec::new(), Vec::new(), Vec::new());
        Self { engine, now: Moment::default(), sent, changes, notices, done }
    }

    fn online(rev: u64) -> Self {
        let mut rig = Self::new();
        rig.take(Input::Stage(Stage::Foreground));
        rig.send_hello(rev);
        rig
    }

    fn send_hello(&mut self, rev: u64) {
        if matches!(self.done.last(), Some(Effect::GetToken { .. })) {
            self.take(Input::Token(Some("token".into())));
        }
        assert_eq!(self.done.pop(), Some(Effect::Open));
        self.take(Input::Opened);
        let (id, hello) = self.sent.pop().expect("hello is said");
        assert_matches!(hello, Command::Hello(Hello { token: Some(_), .. }));
        self.answer(id, welcome(ANA, rev));
        assert_eq!(self.notices.last(), Some(&Notice::Connection(Connection::Online)));
        self.skip_previews();
    }

    /// Answers a new device's request for its newest conversations with none, so that the sync begins.
    fn skip_previews(&mut self) {
        if let Some(place) = self.sent.iter().position(|(_, it)| matches!(it, Command::Previews(_))) {
            let (id, _) = self.sent.remove(place);
            self.answer(id, Reply::PreviewPage(PreviewPage::new(Vec::new(), false)));
        }
    }

    fn take(&mut self, input: Input) {
        let mut effects = Vec::new();
        self.engine.step(self.now, input, &mut effects);
        for effect in effects {
            match effect {
                Effect::Send(id, command) => self.sent.push((id, command)),
                Effect::Commit(changes) => self.changes.extend(changes),
                Effect::Notify(notice) => self.notices.push(notice),
                other => self.done.push(other),
            }
        }
    }

    fn answer(&mut self, id: CommandId, reply: Reply) {
        self.take(Input::Received(Outbound::Reply { id: Some(id), reply }));
    }

    fn push(&mut self, push: Push) {
        self.take(Input::Received(Outbound::Push(push)));
    }

    /// Advances the clock to the engine's next deadline, `times` times.
    fn wait(&mut self, times: u32) {
        for _ in 0..times {
            let Some(at) = self.engine.wakes_at() else { return };
            self.now = self.now.max(at);
            self.take(Input::Tick);
        }
    }

    fn enqueue(&mut self, order: i64, text: &str) {
        let message = SendMessage {
            to: Some(BEA),
            temp_id: format!("t{order}"),
            content: Some(text.into()),
            ..SendMessage::default()
        };
        let payload = Payload::Ready(Box::new(Command::Send(message)));
        let command =
            OutboxCommand { order: Order(order), conversation: conversation(), temp_id: format!("t{order}"), payload };
        self.take(Input::Enqueued(command));
    }

    /// Takes the outbox messages that were sent since the last call.
    fn take_messages(&mut self) -> Vec<(CommandId, String)> {
        let messages = std::mem::take(&mut self.sent).into_iter().filter_map(|(id, command)| match command {
            Command::Send(message) => Some((id, message.content.unwrap_or_default())),
            _ => None,
        });
        messages.collect()
    }
}
