//! The real client's engine and store, on a socket that tests can watch and take away. It turns to another router with each connection.

mod held;

use std::{
    collections::{BTreeMap, VecDeque},
    sync::{Mutex, MutexGuard},
    time::Duration,
};

use serde_json::Value;
use tertulia_client_engine::{
    Change, Connection, Effect, Engine, Input, Moment, Notice, Reachability, Settings, Stage,
};
use tertulia_client_store::{Draft, Store};
use tertulia_shard_map::{ConversationId, DirectPair, UserId};
use tertulia_wire::client::{
    Command, ConversationRow, ErrorReply, Event, Format, Outbound, Push, Resync, ResyncReason, SendMessage,
    encode_commands,
};
use tokio::time::{Instant, sleep, timeout};

pub use self::held::Held;
use crate::{
    Client, Cluster, DEADLINE, Login, Member,
    client::{self, Closed, Received},
    within,
};

/// How often whatever waits for a time is looked at.
const TICK: Duration = Duration::from_millis(10);

/// How a connection is given up.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Leaving {
    /// With a close frame.
    Close,
    /// Without a word, as a phone that loses its network.
    Drop,
}

pub struct Device {
    routers: Vec<String>,
    router: usize,
    login: Login,
    client: Option<Client>,
    engine: Engine,
    store: Mutex<Store>,
    /// What the engine has asked for, and is not done yet.
    effects: VecDeque<Effect>,
    /// The engine's clock. It stands still while the test does something else.
    lived: Duration,
    // What a test looks at.
    rows: BTreeMap<ConversationId, ConversationRow>,
    acked: Vec<Event>,
    refused: Vec<ErrorReply>,
    put_off: Vec<ErrorReply>,
    goaways: u32,
    opens: u32,
    welcomes: u32,
    closes: Vec<Closed>,
}

impl Device {
    /// Signed in, and not connected yet. The first connection is to this router.
    pub async fn new(cluster: &Cluster, router: u32, name: &str, seed: u64) -> Self {
        let routers = cluster.members().into_iter().filter_map(|member| match member {
            Member::Router(id) => Some(cluster.ws_url(id)),
            _ => None,
        });
        Self::among(routers.collect(), router as usize - 1, cluster.login(name).await, seed)
    }

    /// The same with the URLs of the routers, and the index of the first.
    pub fn among(routers: Vec<String>, router: usize, login: Login, seed: u64) -> Self {
        let store = Store::in_memory(login.user).expect("a database in memory");
        let settings = Settings { client: client::hello(&login.token).client, seed };
        let engine = Engine::new(settings, store.reads().load().expect("it can be read"));
        let mut device = Self {
            routers,
            router,
            login,
            client: None,
            engine,
            store: Mutex::new(store),
            effects: VecDeque::new(),
            lived: Duration::ZERO,
            rows: BTreeMap::new(),
            acked: Vec::new(),
            refused: Vec::new(),
            put_off: Vec::new(),
            goaways: 0,
            opens: 0,
            welcomes: 0,
            closes: Vec::new(),
        };
        device.handle(Input::Stage(Stage::Foreground));
        device
    }

    /// From now on it knows this address only: a balancer's, behind which the routers are.
    pub fn through(mut self, ws_url: String) -> Self {
        (self.routers, self.router) = (vec![ws_url], 0);
        self
    }

    // --- what it has ---

    pub fn user(&self) -> UserId {
        self.login.user
    }

    pub fn name(&self) -> &str {
        &self.login.name
    }

    /// As `sync` has brought them.
    pub fn rows(&self) -> &BTreeMap<ConversationId, ConversationRow> {
        &self.rows
    }

    /// The newest 500 events of a conversation, each as it is now.
    pub fn events(&self, conversation: ConversationId) -> Vec<Held> {
        let messages = self.store().reads().messages(conversation, None, u32::MAX).expect("it can be read");
        messages.into_iter().filter_map(Held::of).collect()
    }

    /// Everything that was acked to this device, in that order.
    pub fn acked(&self) -> &[Event] {
        &self.acked
    }

    /// Refused for good.
    pub fn refused(&self) -> &[ErrorReply] {
        &self.refused
    }

    /// Errors after which it had to say the same again.
    pub fn put_off(&self) -> &[ErrorReply] {
        &self.put_off
    }

    pub fn goaways(&self) -> u32 {
        self.goaways
    }

    pub fn welcomes(&self) -> u32 {
        self.welcomes
    }

    /// How often it tried to connect and was not welcome.
    pub fn turned_away(&self) -> u32 {
        self.opens - self.welcomes
    }

    pub fn closes(&self) -> &[Closed] {
        &self.closes
    }

    /// The router that it is, or was last, connected to.
    pub fn router(&self) -> u32 {
        self.router as u32 + 1
    }

    /// Online, and nothing is waiting: everything said is acked or refused, and no hole is known.
    pub fn is_settled(&self) -> bool {
        self.engine.is_settled()
    }

    /// What was said and is neither acked nor refused yet.
    pub fn waiting(&self) -> usize {
        self.store().reads().waiting().expect("it can be read") as usize
    }

    fn store(&self) -> MutexGuard<'_, Store> {
        self.store.lock().expect("no panic")
    }

    // --- what it does ---

    /// Says something that makes an event: now, or as soon as it is connected.
    pub fn say(&mut self, command: Command) {
        let written: Value = serde_json::from_slice(&encode_commands(Format::Json, &[(1, &command)])).expect("JSON");
        let field = |name| written["data"][name].as_str().unwrap_or_else(|| panic!("no {name}: {written}"));
        let conversation = match command {
            Command::Send(SendMessage { to: Some(peer), .. }) => DirectPair::new(self.user(), peer).conversation_id(),
            _ => field("conversation_id").parse().expect("an id"),
        };
        let said = self.store().enqueue(Draft { conversation, command, encrypts: false }, field("temp_id"), 0);
        self.handle(Input::Enqueued(said.expect("it is kept").0));
    }

    /// Marks everything held of a conversation as read.
    pub fn read(&mut self, conversation: ConversationId) {
        let Some(Held { seq, .. }) = self.events(conversation).pop() else { return };
        self.store().see(conversation, seq).expect("it is kept");
        self.handle(Input::Seen { conversation, seq });
    }

    /// Loses or closes its connection. It comes back with the next [`run`](Self::run).
    pub async fn leave(&mut self, leaving: Leaving) {
        self.perform().await;
        let Some(client) = self.client.take() else { return };
        match leaving {
            Leaving::Close => client.close().await,
            Leaving::Drop => drop(client),
        }
        self.handle(Input::Closed { code: None });
        self.handle(Input::Network(Reachability::Up));
    }

    /// Lives for so long.
    pub async fn run(&mut self, time: Duration) {
        let end = Instant::now() + time;
        while Instant::now() < end {
            self.step().await;
        }
    }

    /// Lives until this is so; panics with `what` where it does not come.
    pub async fn run_until(&mut self, what: &str, done: impl Fn(&Self) -> bool) {
        let name = self.login.name.clone();
        let living = async {
            while !done(self) {
                self.step().await;
            }
        };
        within(&format!("{name}: {what}"), DEADLINE, living).await;
    }

    /// Asks for what has changed, once more, and for a page of older events of each conversation. Lives until nothing is waiting.
    pub async fn catch_up(&mut self) {
        self.handle(Input::Received(Outbound::Push(Push::Resync(Resync { reason: ResyncReason::Overflow }))));
        self.run_until("to have caught up", Self::is_settled).await;
        for row in self.rows.clone().into_values().filter(|row| row.left_seq.is_none()) {
            self.handle(Input::WantsOlder(row.conversation_id));
        }
        self.run_until("to have older events", Self::is_settled).await;
    }

    // --- one step ---

    async fn step(&mut self) {
        let began = Instant::now();
        self.perform().await;
        let received = match &mut self.client {
            Some(client) => timeout(TICK, client.receive()).await.ok(),
            None => {
                sleep(TICK).await;
                None
            }
        };
        let input = match received {
            None => Input::Tick,
            Some(Ok(Received::Reply(id, reply))) => Input::Received(Outbound::Reply { id: Some(id), reply }),
            Some(Ok(Received::Push(push))) => {
                self.goaways += u32::from(matches!(push, Push::GoAway(_)));
                Input::Received(Outbound::Push(push))
            }
            Some(Err(closed)) => {
                let code = if let Closed::Code(code) = closed { Some(code) } else { None };
                self.closes.push(closed);
                self.client = None;
                Input::Closed { code }
            }
        };
        self.handle(input);
        self.lived += began.elapsed();
    }

    fn handle(&mut self, input: Input) {
        let mut effects = Vec::new();
        self.engine.step(Moment::from_ms(self.lived.as_millis() as u64), input, &mut effects);
        for effect in effects {
            match effect {
                Effect::Commit(changes) => self.commit(changes),
                Effect::Notify(notice) => self.welcomes += u32::from(notice == Notice::Connection(Connection::Online)),
                other => self.effects.push_back(other),
            }
        }
    }

    fn commit(&mut self, changes: Vec<Change>) {
        self.store().commit(&changes).expect("it can be committed");
        for change in changes {
            match change {
                Change::Rows { rows, .. } => self.rows.extend(rows.into_iter().map(|row| (row.conversation_id, row))),
                Change::Acked { event, .. } => self.acked.push(*event),
                Change::Failed { error, .. } => self.refused.push(error),
                Change::Attempted { error, .. } => self.put_off.extend(error),
                _ => {}
            }
        }
    }

    async fn perform(&mut self) {
        while let Some(effect) = self.effects.pop_front() {
            match (effect, &mut self.client) {
                (Effect::GetToken { .. }, _) => self.handle(Input::Token(Some(self.login.token.clone()))),
                (Effect::Open, _) => self.open().await,
                (Effect::Close, client) => {
                    if let Some(client) = client.take() {
                        client.close().await;
                    }
                }
                (Effect::Send(id, command), Some(client)) => {
                    client.send_frame(encode_commands(Format::Json, &[(id, &command)])).await
                }
                (other, _) => panic!("{}: {other:?} cannot be carried out", self.login.name),
            }
        }
    }

    async fn open(&mut self) {
        self.router = (self.router + usize::from(self.opens > 0)) % self.routers.len();
        self.opens += 1;
        self.client = Client::try_connect(&self.routers[self.router], Format::Json).await.ok();
        self.handle(if self.client.is_some() { Input::Opened } else { Input::NotOpened { retry_after_ms: None } });
    }
}
