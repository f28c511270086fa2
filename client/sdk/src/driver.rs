//! The client's thread. It owns the clock, the database and the socket, and performs the engine's effects.
//!
//! Each turn collects all inputs, steps the engine, commits in one transaction and only then sends. If a commit fails,
//! the connection is closed and, after a delay, the engine is reloaded from committed state. As after a crash, nothing
//! is lost or done twice. Meanwhile the thread keeps serving the app: writes are tried on disk, server requests fail at
//! once, and the app's state is passed to the next engine. A panic is handled like a failed commit.

mod connection;
mod late_readers;
mod notices;
mod push;
mod reading;
mod requests;
mod storage;
mod timers;
mod uploads;

use std::{
    any::Any,
    collections::HashMap,
    panic::AssertUnwindSafe,
    sync::{Arc, Mutex, PoisonError, mpsc as reply},
    thread::{self, JoinHandle},
    time::Duration,
};

use futures_util::FutureExt as _;
use rustls::ClientConfig;
use tertulia_client_engine::{
    Change, Connection, Effect, Engine, Input, Loaded, Moment, Reachability, RequestFailure, Settings, Ticket,
};
use tertulia_client_store::{Store, StoreError, Touched};
use tertulia_wire::client::{ClientInfo, Command, Reply};
use tokio::{
    sync::mpsc::{self, UnboundedReceiver},
    task::JoinSet,
    time::{Instant, sleep_until},
};

use crate::{
    app_state::AppState,
    backoff::FailureBackoff,
    changes::{Announcer, ClientEvent},
    client::{ClientError, TokenSource},
    clock::ServerClock,
    encryption::{Encrypter, TaskResult},
    fault,
    live::Live,
    socket::{self, Events, Generation, SocketEvent},
};

use late_readers::LateReaders;
pub use reading::Seen;
pub use requests::{Request, Requests};

/// The most inputs handled in one turn, and so in one transaction.
const TURN_MAX: usize = 256;

pub struct Setup {
    pub client: ClientInfo,
    pub seed: u64,
    pub routers: Vec<String>,
    pub tls: Arc<ClientConfig>,
    pub always_encrypt: bool,
    pub problem: Problem,
    pub live: Live,
}

/// The reason why there is no connection, shared with the app's handle.
#[derive(Debug, Clone, Default)]
pub struct Problem(Arc<Mutex<Option<String>>>);

impl Problem {
    /// Sets the reason, and returns whether it changed.
    fn set(&self, problem: Option<String>) -> bool {
        let mut held = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        let is_other = *held != problem;
        *held = problem;
        is_other
    }

    pub fn get(&self) -> Option<String> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner).clone()
    }
}

pub fn start(
    mut store: Store,
    setup: Setup,
    tokens: Arc<dyn TokenSource>,
    encrypter: Encrypter,
    announcer: Announcer,
) -> Result<(Requests, JoinHandle<()>), ClientError> {
    // Erase expired messages before the app can read them. If this fails, the thread retries.
    let mut clock = ServerClock::new(store.reads().clock()?);
    let _ = timers::run(&mut store, clock.now_ms());
    let _ = store.set_synced(false);
    store.encrypt_queued_texts()?;
    let loaded = store.reads().load()?;
    let (sender, mut requests) = mpsc::unbounded_channel();
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
    let thread = thread::Builder::new().name("tertulia-client".into()).spawn(move || {
        runtime.block_on(async {
            let mut driver = Driver::new(store, setup, loaded, tokens, encrypter, announcer, clock);
            // It is safe to continue after a panic, because the interrupted turn's transaction is rolled back.
            while let Err(panic) = AssertUnwindSafe(driver.run(&mut requests)).catch_unwind().await {
                driver.recover_from_panic(&*panic);
            }
        });
        runtime.shutdown_background();
    })?;
    Ok((Requests::to(sender), thread))
}

struct Driver {
    store: Store,
    setup: Setup,
    tokens: Arc<dyn TokenSource>,
    announcer: Announcer,
    engine: Engine,
    encrypter: Encrypter,
    uploads: uploads::Uploads,
    registrar: push::Registrar,
    began: Instant,
    starts: u64,
    app_state: AppState,
    /// Set after a database failure: the engine is invalid, and a new one is loaded at this time.
    loads_at: Option<Instant>,
    backoff: FailureBackoff,
    /// When the timers of disappearing messages run next.
    timers_at: Option<Instant>,
    // The connection.
    events: Events,
    socket_events: mpsc::Receiver<(Generation, SocketEvent)>,
    generation: Generation,
    frames: Option<mpsc::Sender<Vec<u8>>>,
    connections: JoinSet<()>,
    next_router: usize,
    connection: Connection,
    /// The URL of the last connection attempt.
    router: String,
    tokens_coming: JoinSet<Option<String>>,
    // The app's requests in flight.
    next_ticket: u64,
    in_flight: HashMap<Ticket, reply::SyncSender<Result<Reply, RequestFailure>>>,
    touched: Touched,
    /// Whether encryption or push registration is in progress, as last reported to the engine.
    keys_underway: bool,
    reading: reading::Reading,
    late_readers: LateReaders,
    clock: ServerClock,
    /// Whether this connection has fetched everything that changed before it opened.
    is_synced: bool,
}

fn settings(setup: &Setup, starts: u64) -> Settings {
    Settings { client: setup.client.clone(), seed: setup.seed.wrapping_add(starts) }
}

impl Driver {
    fn new(
        store: Store,
        setup: Setup,
        loaded: Loaded,
        tokens: Arc<dyn TokenSource>,
        encrypter: Encrypter,
        announcer: Announcer,
        clock: ServerClock,
    ) -> Self {
        let (events, socket_events) = socket::events();
        let next_router = (setup.seed % setup.routers.len().max(1) as u64) as usize;
        Self {
            engine: Engine::new(settings(&setup, 0), loaded),
            encrypter,
            store,
            setup,
            tokens,
            announcer,
            uploads: uploads::Uploads::default(),
            registrar: push::Registrar::default(),
            began: Instant::now(),
            starts: 0,
            app_state: AppState::default(),
            loads_at: None,
            backoff: FailureBackoff::default(),
            timers_at: Some(Instant::now()),
            events,
            socket_events,
            generation: Generation::default(),
            frames: None,
            connections: JoinSet::new(),
            next_router,
            connection: Connection::Offline,
            router: String::new(),
            tokens_coming: JoinSet::new(),
            next_ticket: 0,
            in_flight: HashMap::new(),
            touched: Touched::default(),
            keys_underway: false,
            reading: reading::Reading::default(),
            late_readers: LateReaders::default(),
            clock,
            is_synced: false,
        }
    }

    fn now(&self) -> Moment {
        Moment::from_ms(u64::try_from(self.began.elapsed().as_millis()).unwrap_or(u64::MAX))
    }

    async fn run(&mut self, requests: &mut UnboundedReceiver<Request>) {
        loop {
            let mut effects = Vec::new();
            let wake = self.wakes_at().into_iter().chain(self.timers_at).min();
            let sleep = async move {
                match wake {
                    Some(at) => sleep_until(at).await,
                    None => std::future::pending().await,
                }
            };
            tokio::select! {
                request = requests.recv() => match request {
                    Some(Request::Close) | None => return self.end().await,
                    Some(request) => self.requested(request, &mut effects),
                },
                Some((generation, event)) = self.socket_events.recv() => self.on_socket_event(generation, event, &mut effects),
                Some(token) = self.tokens_coming.join_next() => {
                    self.step(Input::Token(token.ok().flatten()), &mut effects);
                }
                Some(result) = self.encrypter.next_result() => self.on_task_result(result),
                Some(ended) = self.connections.join_next() => drop(fault::resume_panic(ended)),
                Some(ended) = self.uploads.tasks.join_next_with_id() => self.upload_ended(fault::resume_panic(ended)),
                Some(ended) = self.registrar.task.join_next() => self.push_answered(fault::resume_panic(ended).flatten()),
                () = sleep => self.woken(&mut effects),
            }
            // Handle the inputs that are already queued in the same turn.
            for _ in 0..TURN_MAX {
                if let Ok((generation, event)) = self.socket_events.try_recv() {
                    self.on_socket_event(generation, event, &mut effects);
                } else {
                    break;
                }
            }
            self.perform_all(effects);
            self.run_turn();
        }
    }

    fn wakes_at(&mut self) -> Option<Instant> {
        if let Some(at) = self.loads_at {
            return Some(self.app_state.flush_until().map_or(at, |until| until.min(at)));
        }
        let engine = self.engine.wakes_at().map(|at| self.began + Duration::from_millis(at.as_ms()));
        let keys = self.encrypter.wakes_in(&mut self.store).map(|wait| Instant::now() + wait);
        engine.into_iter().chain(keys).chain(self.reading.retry_at).chain(self.late_readers.retry_at).min()
    }

    fn woken(&mut self, effects: &mut Vec<Effect>) {
        let Some(at) = self.loads_at else { return self.step(Input::Tick, effects) };
        let now = Instant::now();
        if self.app_state.flush_timed_out(now) {
            self.announcer.notify(ClientEvent::Flushed { settled: false });
        }
        if at <= now {
            self.load_again(effects);
        }
    }

    fn on_task_result(&mut self, result: TaskResult) {
        if let Err(error) = self.encrypter.on_task_result(result, &mut self.store) {
            self.keys_failed(&error);
        }
    }

    /// Advances uploads, push registration and encryption, and passes the results to the engine.
    fn run_turn(&mut self) {
        loop {
            if self.loads_at.is_some() {
                return self.announce();
            }
            let mut inputs = self.advance_uploads();
            self.advance_push();
            if let Err(error) = self.encrypter.run_turn(&mut self.store) {
                self.keys_failed(&error);
            }
            let (sealed, touched) = self.encrypter.take();
            inputs.extend(sealed);
            touched.conversations.iter().for_each(|it| self.reading.changed(*it));
            self.touched.merge(touched);
            inputs.extend(self.advance_reading());
            inputs.extend(self.advance_late_readers());
            if self.connection == Connection::Online && self.clock.begins_to_doubt() {
                inputs.extend([Reachability::Down, Reachability::Up].map(Input::Network));
            }
            // Before the app is suspended, the engine waits for pending work on encryption keys. Report a pending push
            // registration as such work, so that the engine waits for it too.
            let keys_underway = self.encrypter.is_underway() || !self.registrar.task.is_empty();
            if self.keys_underway != keys_underway {
                self.keys_underway = keys_underway;
                inputs.push(Input::KeysUnderway(keys_underway));
            }
            if inputs.is_empty() {
                return self.announce();
            }
            let mut effects = Vec::new();
            inputs.into_iter().for_each(|input| self.step(input, &mut effects));
            self.perform_all(effects);
        }
    }

    fn keys_failed(&mut self, error: &dyn std::error::Error) {
        tracing::error!(error = explain(error), "keys cannot be read or written");
        self.announcer.notify(ClientEvent::StorageFailed { reason: explain(error) });
        self.encrypter.pause();
    }

    fn recover_from_panic(&mut self, panic: &(dyn Any + Send)) {
        self.announcer.notify(ClientEvent::StorageFailed { reason: fault::text_of(panic) });
        self.touched = Touched::default();
        self.start_over();
        self.encrypter.pause();
    }

    async fn end(&mut self) {
        self.keep_clock(None);
        self.frames = None;
        // Give the connection a moment to send its close frame.
        let goodbye = async { while self.connections.join_next().await.is_some() {} };
        let _ = tokio::time::timeout(Duration::from_secs(1), goodbye).await;
    }

    fn step(&mut self, input: Input, effects: &mut Vec<Effect>) {
        // Inputs are dropped while the engine is invalid. The next engine gets the stored state and the app's state.
        if self.loads_at.is_none() {
            let now = self.now();
            self.engine.step(now, input, effects);
        }
    }

    /// Performs the effects in order, commits first.
    fn perform_all(&mut self, effects: Vec<Effect>) {
        let (mut changes, mut rest) = (Vec::new(), Vec::new());
        for effect in effects {
            match effect {
                Effect::Commit(more) => changes.extend(more),
                other => rest.push(other),
            }
        }
        if !changes.is_empty() {
            match self.store.commit(&changes) {
                Ok(touched) => self.touched.merge(touched),
                Err(error) => return self.recover(&error),
            }
            self.encrypter.observe(&changes);
            self.late_readers.observe(&changes);
            if changes.contains(&Change::ForgetRows) {
                self.reading.forget_shown();
                self.encrypter.server_restored();
            }
            // Decrypt before the app is notified of new messages.
            if let Err(error) = self.encrypter.decrypt(&mut self.store) {
                self.keys_failed(&error);
            }
        }
        if let Err(error) = self.withhold_drafts(&mut rest) {
            return self.recover(&error);
        }
        self.announce();
        let mut commands = Vec::new();
        for effect in rest {
            match effect {
                Effect::Send(id, command) => commands.push((id, command)),
                effect => {
                    self.send(&mut commands);
                    self.perform(effect);
                }
            }
        }
        self.send(&mut commands);
    }

    /// Keeps a draft on this device if its conversation has become encrypted while the draft was in the outbox.
    fn withhold_drafts(&mut self, effects: &mut [Effect]) -> Result<(), StoreError> {
        for effect in effects {
            if let Effect::Send(_, Command::Keep(keep)) = effect
                && let Some(draft) = &mut keep.change.draft
                && !draft.is_empty()
                && (self.setup.always_encrypt || self.store.reads().encrypts(keep.conversation_id)?)
            {
                self.store.withhold_draft(keep.conversation_id)?;
                draft.clear();
            }
        }
        Ok(())
    }

    fn announce(&mut self) {
        // Run the timers first, so that the app is never notified of an expired message.
        if !self.touched.is_empty() || self.timers_at.is_some() {
            self.run_timers();
        }
        self.note_synced();
        let touched = std::mem::take(&mut self.touched);
        for conversation in touched.conversations {
            self.reading.changed(conversation);
            self.announcer.notify(ClientEvent::Conversation(conversation));
        }
        if touched.list {
            self.announcer.notify(ClientEvent::List);
        }
    }

    fn perform(&mut self, effect: Effect) {
        match effect {
            Effect::GetToken { renew } => {
                let tokens = self.tokens.clone();
                self.tokens_coming.spawn_blocking(move || tokens.token(renew));
            }
            Effect::Open => self.open(),
            Effect::Close => self.disconnect(),
            Effect::Seal(order) => self.prepare(order),
            Effect::UploadAgain(order, error) => self.upload_again(order, error),
            Effect::Notify(notice) => self.notify(notice),
            Effect::Commit(_) | Effect::Send(..) => {}
        }
    }
}

fn explain(error: &dyn std::error::Error) -> String {
    let mut text = error.to_string();
    let mut source = error.source();
    while let Some(error) = source {
        text = format!("{text}: {error}");
        source = error.source();
    }
    text
}
