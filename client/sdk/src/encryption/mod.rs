//! Drives encryption on the client's thread, and does its networking.
//!
//! [`Encrypter`] runs beside the engine. Each turn does the due work that needs no network, and starts a task for the
//! rest. Results come back as [`TaskResult`]. Nothing here blocks.
//!
//! Invariants:
//! - A task's result is committed before it takes effect. An incoming device message is acknowledged after its effect
//!   is stored, and an outgoing one leaves the queue after the server has confirmed it.
//! - One task of each kind runs at a time, and belongs to the current connection. If that is lost, the next connection
//!   repeats the request.
//! - A command is encrypted only once the server has its keys.
//! - Every request from the engine to encrypt is answered, with the command or with an error.

mod jobs;
mod key_file;
mod members;
mod recovery;
mod requests;
mod rest;
mod results;
mod sealing;
mod steps;
mod tasks;
#[cfg(test)]
mod tests;

use std::{collections::BTreeSet, sync::Arc, time::Duration};

use rustls::ClientConfig;
use tertulia_client_encryption::{Encryption, EncryptionError};
use tertulia_client_engine::{Change, Input, Order, RequestFailure, SealFailure, Ticket};
use tertulia_client_store::{Store, Touched};
use tertulia_shard_map::{InstallationId, QueuePosition, UserId};
use tertulia_wire::client::{ErrorCode, ErrorReply, Reply};
use tokio::time::Instant;

pub use key_file::{beside, remove_beside};
pub use requests::{KeysRequest, Responder};
pub use rest::{Progress, RestError, Server, TRANSFER_TIMEOUT};
pub use tasks::{BackupSecret, TaskResult};

use crate::{backoff::FailureBackoff, changes::Announcer, clock::now_ms};
use members::Members;
use recovery::Recovery;
use requests::DeviceQuery;
use sealing::Waiting;
use steps::ENTRIES_MAX;
use tasks::Tasks;

pub struct Encrypter {
    encryption: Encryption,
    name: Option<String>,
    http: reqwest::Client,
    announcer: Announcer,
    // The connection.
    server: Option<Server>,
    tasks: Tasks,
    members: Members,
    /// Whether this device's keys have been published on the current connection.
    is_published: bool,
    /// Whether this device was removed from its user's devices. It then encrypts nothing.
    is_removed: bool,
    is_erased: bool,
    /// Why the server refuses this device's keys, if the user must act, as when there are too many devices.
    refused: Option<ErrorReply>,
    is_querying: bool,
    is_sending: bool,
    is_backing_up: bool,
    /// The number of backup entries per request.
    entries_at_once: u32,
    /// Whether the backup is full and the app has been notified.
    is_backup_full: bool,
    /// The state of fetching this device's queued messages.
    fetches: Fetch,
    /// Whether this device's messages have been fetched once on this connection. Nothing is encrypted before that,
    /// because they may carry approvals and removals.
    has_fetched: bool,
    recovery: Recovery,
    blocks: Blocks,
    // Pending work.
    /// Whether the user was shown a message without its key.
    lacks_keys: bool,
    /// Whether the server was restored, and the keys that it may have lost are not queued again yet.
    is_server_restored: bool,
    waiting: Vec<Waiting>,
    questions: Vec<DeviceQuery>,
    /// Requests that need the server and wait for this device to be published.
    early: Vec<KeysRequest>,
    /// No requests until this time, because the server did not answer.
    backoff_until: Option<Instant>,
    is_due: bool,
    is_decrypt_due: bool,
    /// No work until this time, because the database failed.
    paused_until: Option<Instant>,
    backoff: FailureBackoff,
    // Output for the driver.
    inputs: Vec<Input>,
    touched: Touched,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Fetch {
    Nothing,
    Due,
    Underway,
    /// A fetch is in flight, and more messages have arrived since it started.
    UnderwayAndDue,
}

/// The users whom this user has blocked. The list is fetched only while sessions are missing.
enum Blocks {
    Unknown,
    /// A request is in flight.
    Underway,
    /// A request is in flight, but its result may predate a change of the blocks.
    Outdated,
    Known(BTreeSet<UserId>),
}

impl Encrypter {
    pub fn new(
        encryption: Encryption,
        name: Option<String>,
        tls: &Arc<ClientConfig>,
        announcer: Announcer,
    ) -> Result<Self, reqwest::Error> {
        Ok(Self {
            encryption,
            name,
            http: rest::http(tls)?,
            announcer,
            server: None,
            tasks: Tasks::new(),
            members: Members::default(),
            is_published: false,
            is_removed: false,
            is_erased: false,
            refused: None,
            is_querying: false,
            is_sending: false,
            is_backing_up: false,
            entries_at_once: ENTRIES_MAX,
            is_backup_full: false,
            fetches: Fetch::Nothing,
            has_fetched: false,
            recovery: Recovery::default(),
            blocks: Blocks::Unknown,
            lacks_keys: false,
            is_server_restored: false,
            waiting: Vec::new(),
            questions: Vec::new(),
            early: Vec::new(),
            backoff_until: None,
            is_due: true,
            // An earlier run may have left undecrypted messages.
            is_decrypt_due: true,
            paused_until: None,
            backoff: FailureBackoff::default(),
            inputs: Vec::new(),
            touched: Touched::default(),
        })
    }

    /// Takes the pending inputs for the engine, and the changes that the app should show.
    pub fn take(&mut self) -> (Vec<Input>, Touched) {
        (std::mem::take(&mut self.inputs), std::mem::take(&mut self.touched))
    }

    // --- the connection ---

    /// Reports a new connection. Key requests go to the same router.
    pub fn online(&mut self, socket: &str, token: &str, installation: InstallationId) {
        self.offline();
        self.server = Server::new(self.http.clone(), socket, token.to_owned(), installation);
        self.backoff_until = None;
        self.begin();
    }

    fn begin(&mut self) {
        (self.is_due, self.refused) = (true, None);
        if self.server.is_some() && !self.is_erased {
            self.fetches = Fetch::Due;
        }
    }

    pub fn set_token(&self, token: &str) {
        if let Some(server) = &self.server {
            server.set_token(token);
        }
    }

    /// Reports a lost connection, whose requests will not be answered.
    pub fn offline(&mut self) {
        self.server = None;
        self.forget(&ErrorReply::new(ErrorCode::Unavailable, "not connected"));
    }

    /// Pauses after a database failure. Work in flight is dropped and repeated later; an immediate retry would loop.
    pub fn pause(&mut self) {
        self.forget(&ErrorReply::new(ErrorCode::Internal, "the database cannot be read or written"));
        let now = Instant::now();
        self.paused_until = Some(now + self.backoff.failed(now));
    }

    fn is_paused(&mut self) -> bool {
        if self.paused_until.is_some_and(|until| until <= Instant::now()) {
            self.paused_until = None;
            self.is_decrypt_due = true;
            self.begin();
        }
        self.paused_until.is_some()
    }

    fn forget(&mut self, why: &ErrorReply) {
        self.tasks = Tasks::new();
        self.members.forget();
        (self.is_published, self.is_querying, self.is_sending, self.is_backing_up) = (false, false, false, false);
        self.is_backup_full = false;
        (self.fetches, self.has_fetched, self.blocks) = (Fetch::Nothing, false, Blocks::Unknown);
        std::mem::take(&mut self.recovery).give_up();
        self.is_due = true;
        self.looked_for_questions(false);
        self.give_up_sealing(why);
    }

    /// Erases this device's keys, and drops the requests whose results would need them or bring some back.
    fn erase(&mut self, store: &mut Store) -> Result<(), EncryptionError> {
        self.is_removed = true;
        self.forget(&sealing::removed());
        self.encryption.clone().erase(store.connection())?;
        self.is_erased = true;
        Ok(())
    }

    /// Resets for a new engine, which will repeat its requests.
    pub fn recover(&mut self) {
        self.offline();
        self.inputs.clear();
        self.is_decrypt_due = true;
    }

    /// Schedules a fetch of the messages for this device and for the recovery device, as after a push.
    pub fn keys_waiting(&mut self) {
        self.recovery.expect();
        self.fetches = match self.fetches {
            Fetch::Nothing | Fetch::Due => Fetch::Due,
            Fetch::Underway | Fetch::UnderwayAndDue => Fetch::UnderwayAndDue,
        };
        self.is_due = true;
    }

    /// Reports that the server has gone back to an earlier state.
    pub fn server_restored(&mut self) {
        (self.is_server_restored, self.is_due) = (true, true);
    }

    /// The users whom this user has blocked. The list is known only while sessions are missing.
    pub const fn blocked(&self) -> Option<&BTreeSet<UserId>> {
        if let Blocks::Known(blocked) = &self.blocks { Some(blocked) } else { None }
    }

    /// Reports that the user may have blocked or unblocked somebody.
    pub fn blocks_changed(&mut self) {
        let is_asked = matches!(self.blocks, Blocks::Underway | Blocks::Outdated);
        (self.blocks, self.is_due) = (if is_asked { Blocks::Outdated } else { Blocks::Unknown }, true);
    }

    /// The server, if there is a connection.
    pub fn connected(&self) -> Option<Server> {
        self.server.clone()
    }

    /// The server, if there is a connection and this device is published.
    fn server(&self) -> Option<Server> {
        self.server.clone().filter(|_| self.is_published)
    }

    /// Whether this device is being published on the current connection.
    fn is_publishing(&self) -> bool {
        self.server.is_some() && !self.is_published && !self.is_removed && !self.is_erased && self.is_querying
    }

    // --- input from the driver ---

    /// Observes committed changes.
    pub fn observe(&mut self, changes: &[Change]) {
        let is_sealed = |event: &tertulia_wire::client::Event| event.ciphertext.is_some();
        self.is_decrypt_due |= changes.iter().any(|change| match change {
            Change::Take(taken) => taken.events.iter().any(is_sealed),
            Change::Acked { event, .. } => is_sealed(event),
            _ => false,
        });
        self.members.observe(changes);
        // When this device has added members, it confirms that once the event is stored.
        let adds = |event: &tertulia_wire::client::Event| !event.members.is_empty();
        self.is_due |= changes.iter().any(|change| match change {
            Change::Take(taken) => taken.events.iter().any(adds),
            Change::Acked { event, .. } => adds(event),
            _ => false,
        });
    }

    pub const fn owns_ticket(ticket: Ticket) -> bool {
        Members::owns_ticket(ticket)
    }

    pub fn answered(&mut self, ticket: Ticket, answer: Result<Reply, RequestFailure>) {
        self.members.answered(ticket, answer, &mut self.inputs);
        self.is_due = true;
    }

    /// Waits for the next task's result, if a task is running.
    pub async fn next_result(&mut self) -> Option<TaskResult> {
        if self.tasks.is_empty() { std::future::pending().await } else { self.tasks.next().await }
    }

    /// Whether anything is being sent or fetched, or would be if there were a connection.
    pub fn is_underway(&self) -> bool {
        if self.is_erased || self.is_removed || self.paused_until.is_some() {
            return false;
        }
        let is_due = self.is_due || self.fetches != Fetch::Nothing;
        self.server.is_none() || !self.tasks.is_empty() || (is_due && !self.is_backing_off())
    }

    /// The time until the next work that needs a timer.
    pub fn wakes_in(&self, store: &mut Store) -> Option<Duration> {
        if let Some(until) = self.paused_until {
            return Some(until.saturating_duration_since(Instant::now()));
        }
        if self.is_erased {
            return self.is_due.then_some(Duration::ZERO);
        }
        if self.is_due || self.is_decrypt_due {
            return Some(Duration::ZERO);
        }
        self.server.as_ref()?;
        let next = if self.is_published && self.fetches != Fetch::Due && self.backoff_until.is_none() {
            self.encryption.due_in(store.connection(), now_ms()).ok().flatten()?
        } else if !self.is_published && (self.is_removed || !self.tasks.is_empty()) {
            return None;
        } else {
            Duration::ZERO
        };
        let quiet = self.backoff_until.map_or(Duration::ZERO, |until| until.saturating_duration_since(Instant::now()));
        // Always wait a little, so that overdue work that cannot be done does not cause a busy loop.
        Some(next.max(quiet).max(Duration::from_millis(50)))
    }

    fn is_backing_off(&self) -> bool {
        self.backoff_until.is_some_and(|until| Instant::now() < until)
    }

    // --- running a turn ---

    /// Runs one turn of the due work.
    ///
    /// # Errors
    /// If the database fails. The caller must then call [`pause`](Self::pause).
    pub fn run_turn(&mut self, store: &mut Store) -> Result<(), EncryptionError> {
        if self.is_paused() {
            return Ok(());
        }
        self.decrypt(store)?;
        let now_ms = now_ms();
        if self.is_server_restored && !self.is_erased {
            self.encryption.after_server_restore(store.connection(), now_ms)?;
            self.is_server_restored = false;
            self.recovery.reset();
            self.keys_waiting();
        }
        let has_waited = self.backoff_until.take_if(|until| *until <= Instant::now()).is_some();
        let is_due = std::mem::take(&mut self.is_due) || has_waited || self.fetches == Fetch::Due;
        if !is_due && (self.is_erased || self.encryption.due_in(store.connection(), now_ms)? != Some(Duration::ZERO)) {
            return Ok(());
        }
        self.publish(store, now_ms)?;
        self.answer_early(store);
        self.seal_what_waits(store, now_ms)?;
        self.answer_questions(store);
        if let Some(server) = self.server()
            && !self.is_backing_off()
        {
            if self.fetches == Fetch::Due {
                self.fetch(server.clone(), QueuePosition::default());
            }
            self.repair(store, now_ms)?;
            self.send_statements(store, now_ms)?;
            self.confirm_additions(store, now_ms)?;
            self.send(&server, store, now_ms)?;
            self.back_up(&server, store)?;
        }
        self.recover_keys(store)
    }

    /// Decrypts a batch of the stored, undecrypted messages.
    ///
    /// # Errors
    /// If the database fails. The caller must then call [`pause`](Self::pause).
    pub fn decrypt(&mut self, store: &mut Store) -> Result<(), EncryptionError> {
        if self.is_decrypt_due && !self.is_erased && !self.is_paused() {
            let (touched, is_more) = self.encryption.decrypt(store.connection(), now_ms())?;
            self.is_due |= !touched.is_empty();
            self.touched.merge(touched);
            self.is_decrypt_due = is_more;
        }
        Ok(())
    }

    fn fail(&mut self, order: Order, failure: SealFailure) {
        self.inputs.push(Input::NotSealed { order, failure });
    }
}
