//! The offline-first client: its real engine and its real store, in memory, on phones that lose their network, are killed between
//! any two steps, and come back with what they had committed.
//!
//! A model is what is between them and the nodes: a router that carries commands out once, and answers `unavailable` where it
//! does not hear in time; and the mailbox, which pushes what it has folded, or tells that it dropped something. What a device says
//! is recorded as what any other client says, and held against the same promises.

mod check;
pub mod router;

use std::collections::BTreeMap;

use tertulia_client_engine::{Change, Effect, Engine, Input, Moment, Order, SealFailure, Settings, Stage};
use tertulia_client_store::{Draft, Store, StoreError, keep_sealed};
use tertulia_shard_map::{ConversationId, DirectPair, Rev, Seq, UserId};
use tertulia_wire::{
    client::{ClientInfo, Command, CommandId, ErrorCode, ErrorReply, SendMessage},
    cluster::InboxRow,
};

use crate::{
    agenda::Event,
    known_fault::KnownFault,
    network::Fate,
    rng::Rng,
    time::{Span, Time},
    world::World,
};

/// Waiting in an outbox; with more, its user says nothing new.
const WAITING_MAX: u64 = 8;
const CRASH_PER_MILLE: u64 = 10;
const SEALED_PER_MILLE: u64 = 300;
const CUT_PER_MILLE: u64 = 40;

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct DeviceId(usize);

/// Numbers a device's connections. Events of an older connection are ignored.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct Generation(u64);

/// Where the answer to a command goes.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Origin {
    device: DeviceId,
    generation: Generation,
    id: CommandId,
}

#[derive(Debug)]
pub enum DeviceEvent {
    /// Its user does something, or something happens to it.
    Acts,
    /// The engine's timer fires, unless it was reset meanwhile.
    Wakes(Time),
    Happens(Generation, Input),
    /// Background work has finished. The number identifies the start of the app that began it.
    Done(u64, Input),
    /// A command is with the router.
    Reaches(Generation, CommandId, Box<Command>),
    /// The router has waited for a node for long enough.
    GivesUp(Origin),
    Starts,
}

pub struct Device {
    user: UserId,
    store: Store,
    /// None while the app is dead.
    engine: Option<Engine>,
    starts: u64,
    generation: Generation,
    /// Whether the router pushes to it: from `hello` on.
    is_attached: bool,
    wake: Option<Time>,
    said: u64,
}

/// All devices, and the rows that mailboxes have pushed to them.
#[derive(Default)]
pub struct Devices {
    devices: Vec<Device>,
    revs: BTreeMap<UserId, Rev>,
    rows: BTreeMap<(UserId, ConversationId), (Rev, InboxRow)>,
    /// Answers that are still to come.
    awaited: BTreeMap<(DeviceId, CommandId), Generation>,
    pub connections: u64,
    pub killed: u64,
}

impl Devices {
    pub fn new(users: impl Iterator<Item = UserId>, rng: &mut Rng) -> Self {
        let device = |user| {
            let store = Store::in_memory(user).expect("a database in memory");
            let starts = rng.number();
            Device {
                user,
                store,
                engine: None,
                starts,
                generation: Generation(0),
                is_attached: false,
                wake: None,
                said: 0,
            }
        };
        Self { devices: users.map(device).collect(), ..Self::default() }
    }

    pub fn ids(&self) -> impl Iterator<Item = DeviceId> + use<> {
        (0..self.devices.len()).map(DeviceId)
    }

    pub fn unrest(&self) -> Vec<String> {
        let is_settled = |device: &Device| device.engine.as_ref().is_some_and(Engine::is_settled);
        let unsettled = self.devices.iter().filter(|device| !is_settled(device));
        unsettled.map(|device| format!("the device of {} is not settled", device.user)).collect()
    }
}

impl World {
    fn device(&mut self, DeviceId(place): DeviceId) -> &mut Device {
        &mut self.devices.devices[place]
    }

    pub(crate) fn device_event(&mut self, id: DeviceId, event: DeviceEvent) {
        match event {
            DeviceEvent::Acts => self.device_acts(id),
            DeviceEvent::Wakes(at) if self.device(id).wake == Some(at) => {
                self.device(id).wake = None;
                self.device_steps(id, Input::Tick);
            }
            DeviceEvent::Wakes(_) => {}
            DeviceEvent::Happens(generation, input) if self.device(id).generation == generation => {
                if matches!(input, Input::Closed { .. }) {
                    self.hangs_up(id);
                }
                self.device_steps(id, input);
            }
            DeviceEvent::Happens(..) => {}
            DeviceEvent::Done(starts, input) => {
                if self.device(id).starts == starts {
                    self.device_steps(id, input);
                }
            }
            DeviceEvent::Reaches(generation, command_id, command) => {
                self.router_takes(Origin { device: id, generation, id: command_id }, *command);
            }
            DeviceEvent::GivesUp(origin) => self.router_gives_up(origin),
            DeviceEvent::Starts => self.device_starts(id),
        }
    }

    fn tell_device(&mut self, id: DeviceId, event: DeviceEvent) {
        let at = self.soon();
        self.agenda.put(at, Event::Device(id, event));
    }

    /// The app begins with what it had committed.
    fn device_starts(&mut self, id: DeviceId) {
        if self.device(id).engine.is_some() {
            return;
        }
        let device = self.device(id);
        device.starts = device.starts.wrapping_add(1);
        let client = ClientInfo { platform: "simulation".into(), version: "1".into() };
        let loaded = device.store.reads().load().expect("what was committed can be read");
        device.engine = Some(Engine::new(Settings { client, seed: device.starts }, loaded));
        self.device_steps(id, Input::Stage(Stage::Foreground));
    }

    /// The app is killed.
    fn device_dies(&mut self, id: DeviceId) {
        self.note(|| format!("device {}: killed", id.0));
        self.devices.killed += 1;
        let device = self.device(id);
        (device.engine, device.wake) = (None, None);
        self.hangs_up(id);
        let pause = Span::millis(self.rng.within(1..2_000));
        self.agenda.put(self.now + pause, Event::Device(id, DeviceEvent::Starts));
    }

    fn hangs_up(&mut self, id: DeviceId) {
        let device = self.device(id);
        device.generation = Generation(device.generation.0 + 1);
        device.is_attached = false;
    }

    fn device_dies_now(&mut self) -> bool {
        !self.is_calm() && self.rng.happens(CRASH_PER_MILLE)
    }

    fn device_acts(&mut self, id: DeviceId) {
        if self.is_calm() {
            return;
        }
        let pause = Span::millis(self.rng.within(20..300));
        self.agenda.put(self.now + pause, Event::Device(id, DeviceEvent::Acts));
        if self.device(id).engine.is_none() {
            return;
        }
        if self.rng.happens(CUT_PER_MILLE) {
            let (generation, closed) = (self.device(id).generation, Input::Closed { code: None });
            return self.tell_device(id, DeviceEvent::Happens(generation, closed));
        }
        match self.rng.within(0..10) {
            0..5 => self.device_says(id),
            5..7 => self.device_reads(id),
            7 => {
                let conversation = self.device_picks(id);
                self.device_steps(id, Input::WantsOlder(conversation));
            }
            _ => {
                let conversation = self.device_picks(id);
                self.device_steps(id, Input::Shown(conversation));
            }
        }
    }

    fn device_picks(&mut self, id: DeviceId) -> ConversationId {
        let peer = self.device_peer(id);
        DirectPair::new(self.device(id).user, peer).conversation_id()
    }

    fn device_peer(&mut self, id: DeviceId) -> UserId {
        let user = self.device(id).user;
        let others: Vec<UserId> = self.clients.users().filter(|other| *other != user).collect();
        *self.rng.pick(&others).expect("there are others")
    }

    fn device_says(&mut self, id: DeviceId) {
        let peer = self.device_peer(id);
        let (encrypts, now_ms) = (self.rng.happens(SEALED_PER_MILLE), self.now.millis() as i64);
        let device = self.device(id);
        if device.store.reads().waiting().expect("it can be read") >= WAITING_MAX {
            return;
        }
        device.said += 1;
        let temp_id = format!("{}-{}", id.0, device.said);
        let number = ((id.0 as u64 + 1) << 32) + device.said;
        let message = SendMessage { to: Some(peer), content: Some(number.to_string()), ..SendMessage::default() };
        let conversation = DirectPair::new(device.user, peer).conversation_id();
        let draft = Draft { conversation, command: Command::Send(message), encrypts };
        let (command, _) = device.store.enqueue(draft, &temp_id, now_ms).expect("it is kept");
        if self.device_dies_now() {
            return self.device_dies(id);
        }
        self.device_steps(id, Input::Enqueued(command));
    }

    fn device_reads(&mut self, id: DeviceId) {
        let conversation = self.device_picks(id);
        let device = self.device(id);
        let held = device.store.reads().conversation(conversation).expect("it can be read").map(|it| it.held_seq);
        let Some(seq) = held.filter(|seq| *seq > Seq::ZERO) else { return };
        if device.store.see(conversation, seq).expect("it is kept") {
            self.device_steps(id, Input::Seen { conversation, seq });
        }
    }

    fn device_steps(&mut self, id: DeviceId, input: Input) {
        let now = Moment::from_ms(self.now.millis());
        let Some(engine) = &mut self.device(id).engine else { return };
        let mut effects = Vec::new();
        engine.step(now, input, &mut effects);
        let (mut changes, mut rest) = (Vec::new(), Vec::new());
        for effect in effects {
            match effect {
                Effect::Commit(more) => changes.extend(more),
                other => rest.push(other),
            }
        }
        if !changes.is_empty() {
            if self.device_dies_now() {
                return self.device_dies(id);
            }
            if self.has(KnownFault::RevBeforeRows) {
                let revs = changes.iter().filter_map(|change| match change {
                    Change::Rows { rev, .. } => Some(Change::Rows { rows: Vec::new(), rev: *rev }),
                    _ => None,
                });
                let revs: Vec<Change> = revs.collect();
                self.device(id).store.commit(&revs).expect("it can be committed");
                if !revs.is_empty() && !self.is_calm() && self.rng.happens(100) {
                    return self.device_dies(id);
                }
            }
            match self.device(id).store.commit(&changes) {
                // Another engine begins with what is left. Without a fault no store loses what it has committed.
                Err(StoreError::Contradicted) if self.known_fault.is_some() => return self.device_dies(id),
                committed => committed.expect("it can be committed"),
            };
            if self.device_dies_now() {
                return self.device_dies(id);
            }
        }
        for effect in rest {
            self.device_does(id, effect);
        }
        let Some(at) = self.device(id).engine.as_ref().and_then(Engine::wakes_at) else { return };
        let at = self.now.max(Time::ZERO + Span::millis(at.as_ms())) + Span::micros(1);
        if self.device(id).wake.is_none_or(|wake| at < wake) {
            self.device(id).wake = Some(at);
            self.agenda.put(at, Event::Device(id, DeviceEvent::Wakes(at)));
        }
    }

    fn device_does(&mut self, id: DeviceId, effect: Effect) {
        match effect {
            Effect::GetToken { .. } => {
                let generation = self.device(id).generation;
                self.tell_device(id, DeviceEvent::Happens(generation, Input::Token(Some("token".into()))));
            }
            Effect::Open => {
                self.hangs_up(id);
                self.devices.connections += 1;
                let arrives = self.weather.fate(&mut self.rng) == Fate::Arrives;
                let input = if arrives { Input::Opened } else { Input::NotOpened { retry_after_ms: None } };
                let generation = self.device(id).generation;
                self.tell_device(id, DeviceEvent::Happens(generation, input));
            }
            Effect::Close => self.hangs_up(id),
            Effect::Send(command_id, command) => {
                let generation = self.device(id).generation;
                let fate = self.weather.fate(&mut self.rng);
                if fate != Fate::Lost {
                    self.tell_device(id, DeviceEvent::Reaches(generation, command_id, Box::new(command)));
                }
                // A stream cannot lose a single frame, so a loss closes the connection.
                if fate != Fate::Arrives {
                    self.tell_device(id, DeviceEvent::Happens(generation, Input::Closed { code: None }));
                }
            }
            Effect::Seal(order) => self.device_seals(id, order),
            Effect::UploadAgain(..) => unreachable!("simulated messages have no files"),
            Effect::Notify(_) | Effect::Commit(_) => {}
        }
    }

    /// Encrypts a message. The keys can be late, and a message keeps its first ciphertext.
    fn device_seals(&mut self, id: DeviceId, order: Order) {
        let is_late = !self.is_calm() && self.rng.happens(200);
        let keeps = !self.has(KnownFault::CiphertextNotKept);
        let device = self.device(id);
        let (store, starts) = (&mut device.store, device.starts);
        let input = match store.unsealed(order).expect("it can be read") {
            _ if is_late => {
                let failure = SealFailure::Later(ErrorReply::new(ErrorCode::Unavailable, "no keys yet"));
                Input::NotSealed { order, failure }
            }
            Some((_, Command::Send(mut message))) => {
                // The ciphertext differs with each start of the app, so a retry that encrypted again would be a
                // conflict.
                message.ciphertext = message.content.take().map(|text| router::sealed(&text, starts));
                for field in [&mut message.nonce, &mut message.tag, &mut message.key_version, &mut message.algorithm] {
                    *field = Some("simulated".into());
                }
                let command = Command::Send(message);
                let transaction = store.connection().transaction().expect("a transaction begins");
                if keeps {
                    keep_sealed(&transaction, order, &command).expect("it is kept");
                }
                transaction.commit().expect("it is committed");
                Input::Sealed { order, command }
            }
            _ => return,
        };
        if self.device_dies_now() {
            return self.device_dies(id);
        }
        self.tell_device(id, DeviceEvent::Done(starts, input));
    }
}
