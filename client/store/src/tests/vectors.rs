//! Runs the engine and the store against `client/vectors`, as the TypeScript client does.

use std::collections::{BTreeMap, VecDeque};

use serde::Deserialize;
use serde_json::{Value, json};
use tertulia_client_engine::{Effect, Engine, Input, Moment, Settings, Stage};
use tertulia_shard_map::{ConversationId, DirectPair, Seq};
use tertulia_wire::client::{ClientEventKind, ClientInfo, Command, CommandId, Format, SendMessage, decode_outbound};

use super::{ANA, BEA};
use crate::{Draft, Message, MessageStatus, Store};

const VECTORS: &str = include_str!("../../../vectors/vectors.json");

#[derive(Default, Deserialize)]
#[serde(default, deny_unknown_fields)]
struct Step {
    restored: bool,
    stored: Vec<Value>,
    pushed: Vec<Value>,
    resync: bool,
    reconnect: bool,
    answers: VecDeque<String>,
    send: Vec<String>,
    shows: Vec<String>,
    unread: Option<u64>,
    sent: Vec<String>,
}

fn conversation() -> ConversationId {
    DirectPair::new(ANA, BEA).conversation_id()
}

fn whole(fields: &Value) -> Value {
    let (seq, id) = (&fields["seq"], |name| fields[name].as_u64().map(|seq| format!("{seq:026}")));
    let mut event = json!({
        "id": id("seq"), "conversation_id": conversation(), "kind": "message", "sender_id": BEA, "temp_id": format!("t{seq}"),
        "message_no": seq, "created_at_ms": seq, "message_id": id("message_seq"),
    });
    event.as_object_mut().unwrap().extend(fields.as_object().unwrap().clone());
    event
}

fn received(envelope: &Value) -> Input {
    Input::Received(decode_outbound(Format::Json, envelope.to_string().as_bytes()).unwrap().remove(0))
}

fn push(event: &Value) -> Input {
    let (kind, field) = match event["kind"].as_str() {
        Some("edit") => ("dm:edited", "event"),
        Some("delete") => ("dm:deleted", "event"),
        Some("reaction") => ("dm:reacted", "event"),
        _ => ("dm:new", "message"),
    };
    received(&json!({ "type": kind, "data": { field: whole(event) } }))
}

#[derive(Default)]
struct Server {
    log: BTreeMap<u64, Value>,
    rev: u64,
    answers: VecDeque<String>,
    sent: Vec<String>,
}

impl Server {
    fn store(&mut self, events: &[Value]) {
        self.log.extend(events.iter().map(|it| (it["seq"].as_u64().unwrap(), whole(it))));
        self.rev += u64::from(!events.is_empty());
    }

    fn answer(&mut self, id: CommandId, command: Command) -> Input {
        let (kind, data) = match command {
            Command::Hello(_) => ("welcome", self.welcome()),
            Command::Sync(query) => ("sync:page", self.sync(query.rev.get())),
            Command::History(query) => {
                let range = query.after_seq.map_or(0, Seq::get) + 1..query.before_seq.map_or(u64::MAX, Seq::get);
                let events: Vec<&Value> = self.log.range(range).map(|(_, event)| event).collect();
                let page = json!({ "conversation_id": conversation(), "events": events, "has_more": false, "last_seq": self.log.len() });
                ("history:page", page)
            }
            Command::Delivered(mark) => {
                ("dm:marked", json!({ "conversation_id": conversation(), "delivered_seq": mark.seq, "read_seq": 0 }))
            }
            Command::Profiles(_) => ("profile:list", json!({ "users": [] })),
            Command::Send(message) => return self.send(id, message),
            other => panic!("{other:?}"),
        };
        received(&json!({ "id": id, "type": kind, "data": data }))
    }

    fn send(&mut self, id: CommandId, SendMessage { temp_id, content, .. }: SendMessage) -> Input {
        self.sent.push(temp_id.clone());
        match self.answers.pop_front().as_deref() {
            Some("cut") => Input::Closed { code: None },
            Some(code) => {
                let error = json!({ "code": code, "message": "", "retryable": code == "unavailable" });
                received(&json!({ "id": id, "type": "error", "error": error }))
            }
            None => {
                let event =
                    [json!({ "seq": self.log.len() + 1, "sender_id": ANA, "temp_id": temp_id, "content": content })];
                self.store(&event);
                received(
                    &json!({ "id": id, "type": "dm:ack", "data": { "temp_id": temp_id, "message": whole(&event[0]) } }),
                )
            }
        }
    }

    fn welcome(&self) -> Value {
        json!({
            "user": { "user_id": ANA }, "session_id": ANA, "rev": self.rev, "in_large_group": false, "ping_interval_ms": 25_000,
            "limits": {
                "frame_bytes": 65_536, "frame_envelopes": 64, "content_bytes": 16_384, "ciphertext_bytes": 32_768, "temp_id_bytes": 64,
                "commands_in_flight": 64,
            },
        })
    }

    fn sync(&self, rev: u64) -> Value {
        let row = self.log.values().next_back().filter(|_| rev < self.rev).map(|last| {
            json!({
                "conversation_id": conversation(), "kind": "direct", "peer_id": BEA, "joined_seq": 1, "last_seq": last["seq"],
                "last_event_id": last["id"], "last_at_ms": last["created_at_ms"], "last_message_no": last["message_no"],
                "read_seq": 0, "unread": last["message_no"], "others_delivered_seq": 0, "others_read_seq": 0,
            })
        });
        json!({ "conversations": row.as_slice(), "rev": self.rev, "has_more": false, "reset": rev > self.rev, "unread_total": 0 })
    }
}

struct Player {
    engine: Engine,
    store: Store,
    server: Server,
    now: Moment,
}

impl Player {
    fn online() -> Self {
        let store = Store::in_memory(ANA).unwrap();
        let client = ClientInfo { platform: "test".into(), version: "1".into() };
        let engine = Engine::new(Settings { client, seed: 1 }, store.reads().load().unwrap());
        let mut player = Self { engine, store, server: Server::default(), now: Moment::default() };
        player.configure([Input::Stage(Stage::Foreground)].into());
        player
    }

    fn play(&mut self, step: &Step) {
        if step.restored {
            self.server = Server::default();
        }
        self.server.store(&step.stored);
        self.server.answers.clone_from(&step.answers);
        let mut inputs: VecDeque<Input> = step.pushed.iter().map(push).collect();
        inputs.extend(step.resync.then(|| received(&json!({ "type": "resync", "data": { "reason": "overflow" } }))));
        inputs.extend(step.reconnect.then_some(Input::Closed { code: Some(1001) }));
        for text in &step.send {
            let command =
                Command::Send(SendMessage { to: Some(BEA), content: Some(text.clone()), ..SendMessage::default() });
            let draft = Draft { conversation: conversation(), command, encrypts: false };
            inputs.push_back(Input::Enqueued(self.store.enqueue(draft, text, 0).unwrap().0));
        }
        self.configure(inputs);
    }

    fn configure(&mut self, mut inputs: VecDeque<Input>) {
        for _ in 0..1000 {
            if inputs.is_empty() {
                if self.engine.is_settled() {
                    return;
                }
                self.now = self.now.max(self.engine.wakes_at().unwrap());
            }
            let mut effects = Vec::new();
            self.engine.step(self.now, inputs.pop_front().unwrap_or(Input::Tick), &mut effects);
            for effect in effects {
                match effect {
                    Effect::Commit(changes) => drop(self.store.commit(&changes).unwrap()),
                    Effect::GetToken { .. } => inputs.push_back(Input::Token(Some("token".into()))),
                    Effect::Open => inputs.push_back(Input::Opened),
                    Effect::Send(id, command) => inputs.push_back(self.server.answer(id, command)),
                    Effect::Close | Effect::Seal(_) | Effect::Notify(_) => {}
                }
            }
        }
        panic!("the client does not come to rest");
    }
}

fn shown(message: Message) -> String {
    if message.deleted_at_ms.is_some() {
        return "(deleted)".into();
    }
    let mut parts = Vec::from_iter(message.content.text);
    parts.extend(message.edited_at_ms.map(|_| "(edited)".into()));
    parts.extend(message.reactions.iter().map(|it| format!("{}{}", it.emoji, it.count)));
    parts.extend((message.status == MessageStatus::Failed).then(|| "(failed)".into()));
    parts.join(" ")
}

#[test]
fn the_client_does_what_the_vectors_say() {
    for (name, steps) in serde_json::from_str::<BTreeMap<String, Vec<Step>>>(VECTORS).unwrap() {
        let mut player = Player::online();
        for step in steps {
            player.play(&step);
            let mut messages = player.store.reads().messages(conversation(), None, 100).unwrap();
            messages.retain(|it| it.kind == ClientEventKind::Message);
            assert_eq!(messages.into_iter().map(shown).collect::<Vec<_>>(), step.shows, "{name}");
            assert_eq!(step.unread.and(player.store.reads().unread().ok()), step.unread, "{name}");
            assert_eq!(player.server.sent, step.sent, "{name}");
        }
    }
}
