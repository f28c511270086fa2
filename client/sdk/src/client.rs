//! What an app holds: a handle, cheap to clone. What it does is in its parts: [`reads`], [`says`], [`asks`], [`schedule`], and `keys` beside it.

mod asks;
mod error;
mod reads;
mod says;
mod schedule;

use std::{
    collections::HashMap,
    path::{Path, PathBuf},
    sync::{Arc, Mutex, PoisonError, mpsc},
    thread::JoinHandle,
};

use tertulia_client_encryption::{Encryption, PickleKey};
use tertulia_client_engine::{Input, Reachability, Stage};
use tertulia_client_store::{Reader, Store};
use tertulia_shard_map::{ConversationId, KeyDeviceId, Seq, UserId};
use tertulia_wire::client::ClientInfo;
use ulid::Ulid;

use crate::{
    address,
    changes::{Announcer, Changes},
    driver::{self, Problem, Request, Requests},
    encryption::{Encrypter, beside, remove_beside},
    tls::{self, Trust},
};

pub use asks::{ASK_LIMIT, GroupMember};
pub use error::ClientError;

/// Where tokens come from. Called on a thread that may wait.
pub trait TokenSource: Send + Sync + 'static {
    /// A token of the user; where `renew`, another one than the last time, which was refused. `None` where there is none to be
    /// had now: it is asked again later.
    fn token(&self, renew: bool) -> Option<String>;
}

impl<F: Fn(bool) -> Option<String> + Send + Sync + 'static> TokenSource for F {
    fn token(&self, renew: bool) -> Option<String> {
        self(renew)
    }
}

#[derive(Debug, Clone)]
pub struct Options {
    /// The user's own database; made where there is none.
    pub database: PathBuf,
    pub user: UserId,
    /// `wss://HOST/v1/ws`, or `ws://` where that is safe; of several, another one is tried each time.
    pub routers: Vec<String>,
    pub platform: String,
    pub version: String,
    /// Who says that a router of `wss://` is one.
    pub trust: Trust,
    /// What the keys of encryption are encrypted with on this device: 32 bytes from its safe (Keychain, Keystore), the same ones
    /// each time. Without it, one is made and kept in a file beside the database, which protects from nobody who reads both.
    pub pickle_key: Option<PickleKey>,
    /// What the user's other devices and those of others see this one as.
    pub device_name: Option<String>,
    /// Texts are encrypted in every conversation, also before anything encrypted was seen there; `set_encrypted(…, false)` changes nothing. What is
    /// for a user without a device that could read it waits until there is one.
    pub always_encrypt: bool,
    /// For waits; different on each start.
    pub seed: u64,
}

impl Options {
    pub fn new(database: PathBuf, user: UserId, routers: Vec<String>) -> Self {
        Self {
            database,
            user,
            routers,
            platform: std::env::consts::OS.to_owned(),
            version: env!("CARGO_PKG_VERSION").to_owned(),
            trust: Trust::default(),
            pickle_key: None,
            device_name: None,
            always_encrypt: false,
            seed: Ulid::generate().0 as u64,
        }
    }
}

#[derive(Debug, Clone)]
pub struct Client(Arc<Inner>);

#[derive(Debug)]
struct Inner {
    user: UserId,
    device: KeyDeviceId,
    /// From the first read on, as the next one.
    reader: Mutex<Option<Reader>>,
    /// For searches: a common word takes long, and nothing else is to wait for it.
    searcher: Mutex<Option<Reader>>,
    database: PathBuf,
    problem: Problem,
    requests: Requests,
    announcer: Announcer,
    thread: Mutex<Option<JoinHandle<()>>>,
    /// Users whose direct conversation was named: the first message there has to name them.
    met: Mutex<HashMap<ConversationId, UserId>>,
    always_encrypt: bool,
}

impl Client {
    /// Opens the user's database, and does not connect before [`set_stage`](Self::set_stage) says so.
    ///
    /// # Errors
    /// Where the database cannot be used, or is another user's. Where what its keys are encrypted with is lost:
    /// [`forget_keys`](Self::forget_keys) is the way on.
    pub fn open(options: Options, tokens: impl TokenSource) -> Result<Self, ClientError> {
        let mut store = Store::open(&options.database, options.user)?;
        let routers = options.routers.iter().map(|text| address::router(text)).collect::<Result<_, _>>()?;
        let announcer = Announcer::new();
        let tls = tls::config(&options.trust)?;
        let user = options.user;
        let key = match options.pickle_key {
            Some(key) => key,
            None => beside(&options.database, Encryption::is_in(store.connection())?).map_err(ClientError::KeyFile)?,
        };
        let encryption = Encryption::open(store.connection(), user, key)?;
        let device = encryption.device();
        let encrypter = Encrypter::new(encryption, options.device_name, &tls, announcer.clone())?;
        let client = ClientInfo { platform: options.platform, version: options.version };
        let Options { seed, always_encrypt, database, .. } = options;
        let problem = Problem::default();
        let setup = driver::Setup { client, seed, routers, tls, always_encrypt, problem: problem.clone() };
        let (requests, thread) = driver::start(store, setup, Arc::new(tokens), encrypter, announcer.clone())?;
        let thread = Mutex::new(Some(thread));
        let (reader, searcher, met) = (Mutex::default(), Mutex::default(), Mutex::default());
        let inner = Inner {
            user,
            device,
            reader,
            searcher,
            database,
            problem,
            requests,
            announcer,
            thread,
            met,
            always_encrypt,
        };
        Ok(Self(Arc::new(inner)))
    }

    /// For a database that [`open`](Self::open) refuses with [`EncryptionError::WrongKey`](crate::EncryptionError::WrongKey) or
    /// [`ClientError::KeyFile`]: on a new phone, say, whose backup brings the database, but not what was in the old one's safe.
    /// Its keys go, for good, and the next `open` makes another device. Messages stay, decrypted ones too, and what waits to be
    /// sent; but what of that was encrypted already goes out as it is, and nobody can read it who has not got its key before. Not to
    /// be called while a client has the database open.
    ///
    /// # Errors
    /// Where the database cannot be used, or is another user's.
    pub fn forget_keys(database: &Path, user: UserId) -> Result<(), ClientError> {
        Encryption::forget_secrets(Store::open(database, user)?.connection())?;
        remove_beside(database).map_err(ClientError::KeyFile)
    }

    pub fn user(&self) -> UserId {
        self.0.user
    }

    /// This device, as it publishes its keys.
    pub fn device_id(&self) -> KeyDeviceId {
        self.0.device
    }

    pub(crate) fn requests(&self) -> &Requests {
        &self.0.requests
    }

    /// Why there is no connection, where something hinders it: a certificate that is not trusted, say, or an address where no router is.
    /// [`ClientEvent::Connection`](crate::ClientEvent::Connection) tells when it may be another one.
    pub fn connection_problem(&self) -> Option<String> {
        self.0.problem.get()
    }

    /// Ends the connection and the client's thread, once what it is doing is done, and closes the database, which is one file then. What waits
    /// to be sent is sent after the next start. Other handles are closed with it.
    pub fn close(&self) {
        // Who closes the database last puts everything into its file, and only a writer can.
        for reader in [&self.0.reader, &self.0.searcher] {
            reader.lock().unwrap_or_else(PoisonError::into_inner).take();
        }
        self.0.requests.close();
        let thread = self.0.thread.lock().unwrap_or_else(PoisonError::into_inner).take();
        if let Some(thread) = thread {
            let _ = thread.join();
        }
        self.0.announcer.close();
    }

    /// Changes from now on.
    pub fn changes(&self) -> Changes {
        self.0.announcer.observe()
    }

    // --- the device ---

    /// Whether the user looks at the app. A connection is kept in the foreground only; in the background what waits is sent and
    /// fetched once, for as long as that may take.
    pub fn set_stage(&self, stage: Stage) {
        self.0.requests.tell(Input::Stage(stage));
    }

    /// What the device thinks of its network.
    pub fn network_changed(&self, reachability: Reachability) {
        self.0.requests.tell(Input::Network(reachability));
    }

    fn write<T>(&self, request: impl FnOnce(mpsc::SyncSender<T>) -> Request) -> Result<T, ClientError> {
        let (answer, answered) = mpsc::sync_channel(1);
        self.0.requests.send(request(answer))?;
        // As long as the disk takes: given up before it, it might be kept all the same, and said twice.
        answered.recv().map_err(|_| self.0.requests.unanswered())
    }

    // --- what the user looks at ---

    /// The conversation is on screen: it is fetched first, and its other user's name is asked for.
    pub fn show(&self, conversation: ConversationId) {
        self.0.requests.tell(Input::Shown(conversation));
    }

    /// Names of these users are asked for, where they are not known; [`ClientEvent::List`](crate::ClientEvent) follows.
    pub fn meet(&self, users: Vec<UserId>) {
        self.0.requests.tell(Input::Met(users));
    }

    pub fn hide(&self, conversation: ConversationId) {
        self.0.requests.tell(Input::Hidden(conversation));
    }

    /// Fetches what comes before the oldest event that is here; [`ClientEvent::Conversation`](crate::ClientEvent) follows.
    pub fn load_older(&self, conversation: ConversationId) {
        self.0.requests.tell(Input::WantsOlder(conversation));
    }

    /// The user has seen everything up to this event.
    ///
    /// # Errors
    /// Where the database cannot be written.
    pub fn see(&self, conversation: ConversationId, seq: Seq) -> Result<(), ClientError> {
        self.write(|answer| Request::See { conversation, seq, answer })?
    }

    /// Say it again every few seconds while it lasts.
    pub fn typing(&self, conversation: ConversationId, is_typing: bool) {
        self.0.requests.tell(Input::Typing { conversation, is_typing });
    }

    /// From now on [`ClientEvent::Presence`](crate::ClientEvent) tells of these users.
    pub fn watch(&self, users: Vec<UserId>) {
        self.0.requests.tell(Input::Watch(users));
    }

    pub fn unwatch(&self, users: Vec<UserId>) {
        self.0.requests.tell(Input::Unwatch(users));
    }
}

impl Drop for Inner {
    fn drop(&mut self) {
        self.requests.close();
        let thread = self.thread.get_mut().unwrap_or_else(PoisonError::into_inner).take();
        if let Some(thread) = thread {
            let _ = thread.join();
        }
    }
}
