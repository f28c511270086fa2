//! Drives the engine and the store on a virtual clock, in place of the client's thread.

use std::collections::VecDeque;

use serde_json::{Value, json};
use tertulia_client_engine::{
    Connection, Effect, Engine, Input, Moment, Notice, Order, Reachability, SealFailure, Settings, Stage,
};
use tertulia_client_store::{Draft, EnqueueError, Message, MessageStatus, NewFile, Store, keep_sealed};
use tertulia_shard_map::{ConversationId, Seq};
use tertulia_wire::client::{
    ClientEventKind, ClientInfo, Command, FileAttachment, Format, decode_outbound, encode_commands,
};

use crate::server::{ANA, GROUP, ME, Response, Server, direct, error, event_id, list, merged, seq_of, text};

const STEP_MS: u64 = 5_000;
const SERVER_TIME_MS: i64 = 1_000_000;

pub struct Player {
    engine: Engine,
    store: Store,
    server: Server,
    inputs: VecDeque<Input>,
    now: Moment,
    conversation: ConversationId,
    connection: Connection,
    is_reachable: bool,
    is_open: bool,
    tokens: u32,
    temp_ids: u32,
}

fn engine(store: &Store) -> Engine {
    let client = ClientInfo { platform: "test".into(), version: "1".into() };
    Engine::new(Settings { client, seed: 1 }, store.reads().load().unwrap())
}

fn parsed<T: serde::de::DeserializeOwned>(value: Value) -> T {
    serde_json::from_value(value).unwrap()
}

impl Player {
    pub fn online() -> Self {
        let store = Store::in_memory(ME).unwrap();
        let mut player = Self {
            engine: engine(&store),
            store,
            server: Server::default(),
            inputs: [Input::Stage(Stage::Foreground)].into(),
            now: Moment::default(),
            conversation: direct(),
            connection: Connection::Offline,
            is_reachable: true,
            is_open: false,
            tokens: 0,
            temp_ids: 0,
        };
        player.run(0);
        player
    }

    /// Plays a step, and returns everything that it may expect.
    pub fn play(&mut self, step: &Value) -> Value {
        self.server.heard = ["sent", "marks", "session", "asked", "refused"].map(|key| (key, Vec::new())).into();
        self.serve(step);
        self.run(0);
        list(&step["does"]).iter().for_each(|action| self.act(action));
        self.run(step["waits_ms"].as_u64().unwrap_or(STEP_MS));
        merged(self.screen(), &json!(self.server.heard))
    }

    fn serve(&mut self, step: &Value) {
        if let Some(name) = step["in"].as_str() {
            self.conversation = if name == "group" { GROUP } else { direct() };
        }
        let id = self.conversation;
        if step["restored"] == true {
            self.server.restore();
        }
        if let Some(welcome) = step.get("welcome") {
            self.server.welcome = welcome.clone();
        }
        for (kind, answers) in step["answers"].as_object().into_iter().flatten() {
            self.server.answers.insert(kind.clone(), parsed(answers.clone()));
        }
        for event in [&step["stored"], &step["written"]].into_iter().flat_map(list) {
            self.server.store(id, event);
        }
        for event in [&step["written"], &step["pushed"]].into_iter().flat_map(list) {
            let push = self.server.push(id, event);
            self.receive(&push);
        }
        for receipt in list(&step["receipts"]) {
            self.receive(&json!({ "type": "dm:receipt", "data": merged(json!({ "conversation_id": id }), receipt) }));
        }
        if let Some(kept) = step.get("kept") {
            self.receive(&json!({ "type": "conversation:kept", "data": { "conversation_id": id, "kept": kept } }));
        }
        for change in list(&step["blocks"]) {
            self.server.blocked.retain(|user| *user != change["user_id"]);
            self.server.blocked.extend((change["blocked"] == true).then(|| change["user_id"].clone()));
            self.receive(&json!({ "type": "block:changed", "data": change }));
        }
        if step["resync"] == true {
            self.receive(&json!({ "type": "resync", "data": { "reason": "overflow" } }));
        }
        if let Some(code) = step["closes"].as_u64() {
            self.close(code.try_into().ok());
        }
        if let Some(is_reachable) = step["network"].as_bool() {
            self.is_reachable = is_reachable;
            if is_reachable { self.inputs.push_back(Input::Network(Reachability::Up)) } else { self.close(None) }
        }
    }

    fn receive(&mut self, envelope: &Value) {
        if self.is_open {
            let mut envelopes = decode_outbound(Format::Json, envelope.to_string().as_bytes()).unwrap();
            self.inputs.push_back(Input::Received(envelopes.remove(0)));
        }
    }

    fn close(&mut self, code: Option<u16>) {
        self.is_open = false;
        self.inputs.push_back(Input::Closed { code });
    }

    fn act(&mut self, action: &Value) {
        let (id, first, second) = (self.conversation, &action[1], &action[2]);
        let message_id = first.as_u64().map(|seq| event_id(id, seq));
        let data = |more: Value| merged(json!({ "conversation_id": id, "temp_id": "" }), &more);
        let failed = || self.store.reads().failed().unwrap()[0].order;
        let command = match text(&action[0]) {
            "send" => return self.send(text(first), second),
            "send_many" => return (0..first.as_u64().unwrap()).for_each(|n| self.send(&n.to_string(), second)),
            "edit" => Command::Edit(parsed(data(json!({ "message_id": message_id, "content": second })))),
            "delete" => Command::Delete(parsed(data(json!({ "message_id": message_id })))),
            "react" => {
                Command::React(parsed(data(json!({ "message_id": message_id, "emoji": "+", "change": second }))))
            }
            "rename" => Command::Rename(parsed(data(json!({ "name": first })))),
            "leave" => Command::Leave(parsed(data(json!({})))),
            "choose" => Command::Keep(parsed(json!({ "conversation_id": id, "change": { "notify": first } }))),
            "read_thread" => {
                let marks = json!([{ "thread_seq": first, "read_seq": second }]);
                Command::Keep(parsed(json!({ "conversation_id": id, "change": {}, "threads_read": marks })))
            }
            "read" => {
                let seq = Seq::new(first.as_u64().unwrap());
                self.store.see(id, seq).unwrap();
                return self.inputs.push_back(Input::Seen { conversation: id, seq });
            }
            "retry" => {
                let order = failed();
                return self.inputs.extend(self.store.retry(order).unwrap().map(Input::Enqueued));
            }
            "discard" => {
                let order = failed();
                self.store.withdraw(order).unwrap();
                return self.inputs.push_back(Input::Withdrawn(order));
            }
            "start" => return self.inputs.push_back(Input::Stage(Stage::Foreground)),
            "restart" => {
                (self.engine, self.is_open) = (engine(&self.store), false);
                self.inputs.clear();
                return self.inputs.push_back(Input::Stage(Stage::Foreground));
            }
            other => panic!("there is no action {other}"),
        };
        self.enqueue(command, &[]);
    }

    fn send(&mut self, content: &str, more: &Value) {
        let id = self.conversation;
        let to = if id == GROUP { json!({ "conversation_id": id }) } else { json!({ "to": ANA }) };
        let thread = more["thread"].as_u64().map(|seq| event_id(id, seq));
        let fields = json!({ "temp_id": "", "content": content, "thread": thread, "custom": more["custom"] });
        let file = |name: &Value| NewFile {
            name: text(name).into(),
            content_type: "image/png".into(),
            bytes: vec![0],
            ..NewFile::default()
        };
        let files: Vec<_> = list(&more["files"]).iter().map(file).collect();
        self.enqueue(Command::Send(parsed(merged(to, &fields))), &files);
    }

    fn enqueue(&mut self, command: Command, files: &[NewFile]) {
        self.temp_ids += 1;
        let encrypts = self.store.reads().encrypts(self.conversation).unwrap();
        let draft = Draft { conversation: self.conversation, command, encrypts };
        match self.store.enqueue_with_files(draft, files, &format!("own{}", self.temp_ids), 0) {
            Ok((command, _)) => self.inputs.push_back(Input::Enqueued(command)),
            Err(EnqueueError::Invalid(error)) => self.server.note("refused", error.code.as_str().into()),
            Err(error) => panic!("{error}"),
        }
    }

    fn run(&mut self, wait_ms: u64) {
        let end = self.now + wait_ms;
        for _ in 0..100_000 {
            if self.inputs.is_empty() {
                let Some(at) = self.engine.wakes_at().filter(|at| *at <= end) else {
                    self.now = end;
                    return;
                };
                self.now = self.now.max(at);
            }
            let mut effects = Vec::new();
            self.engine.step(self.now, self.inputs.pop_front().unwrap_or(Input::Tick), &mut effects);
            effects.into_iter().for_each(|effect| self.perform(effect));
        }
        panic!("the client does not come to rest");
    }

    fn perform(&mut self, effect: Effect) {
        match effect {
            Effect::Commit(changes) => drop(self.store.commit(&changes).unwrap()),
            Effect::GetToken { renew } => {
                self.server.note("asked", if renew { "new" } else { "any" }.into());
                let answer = self.server.next_answer("token");
                self.tokens += u32::from(answer.is_none());
                let has_token = answer.is_none_or(|it| it == "same");
                self.inputs.push_back(Input::Token(has_token.then(|| format!("t{}", self.tokens))));
            }
            Effect::Open => {
                self.is_open = self.is_reachable;
                self.inputs.push_back(if self.is_open {
                    Input::Opened
                } else {
                    Input::NotOpened { retry_after_ms: None }
                });
            }
            Effect::Close => self.is_open = false,
            Effect::Send(id, command) if self.is_open => {
                let frame: Value = serde_json::from_slice(&encode_commands(Format::Json, &[(id, &command)])).unwrap();
                match self.server.respond(frame.get(0).unwrap_or(&frame)) {
                    Response::Reply(reply) => self.receive(&reply),
                    Response::Silence => {}
                    Response::Cut => self.close(None),
                }
            }
            Effect::Seal(order) => {
                let input = if self.store.reads().uploading(order).unwrap().is_some() {
                    self.upload(order)
                } else {
                    self.encrypt(order)
                };
                self.inputs.push_back(input);
            }
            Effect::UploadAgain(..) => unreachable!("no vector has a file that is gone"),
            Effect::Notify(Notice::Connection(connection)) => self.connection = connection,
            Effect::Send(..) | Effect::Notify(_) => {}
        }
    }

    fn upload(&mut self, order: Order) -> Input {
        let mut uploaded = Vec::new();
        for queued in self.store.reads().queued_files(order).unwrap() {
            let file = self.store.reads().queued_file(order, queued.index).unwrap().unwrap();
            self.server.note("sent", format!("upload {}", file.name));
            if let Some(error) = self.server.next_answer("upload").map(|it| error(&it)) {
                let failure = if error["retryable"] == true { SealFailure::Later } else { SealFailure::Never };
                return Input::NotSealed { order, failure: failure(parsed(error)) };
            }
            uploaded.push(FileAttachment { key: file.name.clone(), ..file.stand_in() });
        }
        Input::Sealed { order, command: self.store.finish_uploads(order, uploaded).unwrap().unwrap() }
    }

    /// Fake encryption: the ciphertext is the plain text.
    fn encrypt(&mut self, order: Order) -> Input {
        let cipher = |plain: Value| {
            let sealed = json!({
                "content": null, "ciphertext": plain["content"], "nonce": "n", "tag": "t", "key_version": "1", "algorithm": "a",
            });
            merged(plain, &sealed)
        };
        let command = match self.store.unsealed(order).unwrap().unwrap().1 {
            Command::Send(it) => Command::Send(parsed(cipher(json!(it)))),
            Command::Edit(it) => Command::Edit(parsed(cipher(json!(it)))),
            other => panic!("{other:?}"),
        };
        let transaction = self.store.connection().transaction().unwrap();
        keep_sealed(&transaction, order, &command).unwrap();
        transaction.commit().unwrap();
        Input::Sealed { order, command }
    }

    fn screen(&self) -> Value {
        let reads = self.store.reads();
        let mut messages = reads.messages(self.conversation, None, 500).unwrap();
        messages.retain(|it| it.kind == ClientEventKind::Message);
        let summary = reads.conversation(self.conversation).unwrap();
        let progress = messages.iter().filter(|it| it.sender == ME).map(|it| format!("{:?}", it.status).to_lowercase());
        let data =
            |it: &Message| json!({ "custom": it.content.custom, "app_data": reads.content(it.id).unwrap().app_data });
        json!({
            "shows": messages.iter().map(shown).collect::<Vec<_>>(),
            "progress": progress.collect::<Vec<_>>(),
            "data": messages.iter().map(data).collect::<Vec<_>>(),
            "forwarders": Vec::from_iter(messages.iter().map(|it| it.content.forwarded_from.map(|from| from.sender_id))),
            "unread": reads.unread().unwrap(),
            "badge": reads.badge(SERVER_TIME_MS).unwrap(),
            "waiting": reads.waiting().unwrap(),
            "failed": reads.failed().unwrap().into_iter().map(|it| it.code).collect::<Vec<_>>(),
            "name": summary.as_ref().map(|it| &it.title),
            "member": summary.as_ref().map(|it| it.is_member),
            "slow_mode_s": summary.as_ref().map(|it| it.settings.slow_mode_s),
            "state": match self.connection {
                Connection::Online => "online",
                Connection::Offline | Connection::Connecting => "connecting",
                Connection::Stopped(_) => "stopped",
            },
        })
    }
}

fn shown(message: &Message) -> String {
    let content = &message.content;
    if message.deleted_at_ms.is_some() || (message.is_changing && content.text.is_none()) {
        return "(deleted)".into();
    }
    let mut parts = Vec::from_iter(content.text.clone());
    parts.extend(content.attachments.iter().map(|it| format!("[{}]", it.name)));
    parts.extend(message.edited_at_ms.map(|_| "(edited)".into()));
    parts.extend(message.reactions.iter().map(|it| format!("{}{}", it.emoji, it.count)));
    parts.extend(message.thread.map(|id| format!("(in {})", seq_of(&id.to_string()))));
    parts.extend(message.replies.map(|it| format!("(replies: {})", it.count)));
    parts.extend((message.status == MessageStatus::Pending).then(|| "(pending)".into()));
    parts.extend((message.status == MessageStatus::Failed).then(|| "(failed)".into()));
    parts.join(" ")
}
