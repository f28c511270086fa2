//! The app's handle to the client, which is cheap to clone. Its methods are in [`reads`], [`actions`],
//! [`server_requests`], [`schedule`] and `keys`.

mod actions;
mod answers;
mod error;
mod files;
mod live;
mod push;
mod reads;
mod reports;
mod schedule;
mod server_requests;
mod sessions;
mod uploads;

use std::{
    collections::HashMap,
    path::{Path, PathBuf},
    sync::{Arc, Mutex, PoisonError, mpsc},
    thread::JoinHandle,
};

use tertulia_client_encryption::{Encryption, PickleKey};
use tertulia_client_engine::{Input, Permissions, Reachability, Stage};
use tertulia_client_store::{Reader, Store};
use tertulia_shard_map::{ConversationId, KeyDeviceId, Seq, UserId};
use tertulia_wire::client::ClientInfo;
use ulid::Ulid;

use crate::{
    address,
    changes::{Announcer, Changes},
    driver::{self, Problem, Request, Requests},
    encryption::{Encrypter, beside, remove_beside},
    live::Live,
    tls::{self, Trust},
};

pub use error::ClientError;
pub use files::{FILE_BYTES_MAX, MessageFile, THUMBNAIL_BYTES_MAX};
pub use live::StreamWriter;
pub use push::DeviceRegistration;
pub use server_requests::{ASK_LIMIT, GroupMember};
pub use uploads::Upload;

/// Supplies the user's tokens. It is called on a thread that may block.
pub trait TokenSource: Send + Sync + 'static {
    /// Returns a token for the user. If `renew` is set, the last token was rejected or is about to expire. Return
    /// `None` if none is available now; the client asks again later.
    fn token(&self, renew: bool) -> Option<String>;
}

impl<F: Fn(bool) -> Option<String> + Send + Sync + 'static> TokenSource for F {
    fn token(&self, renew: bool) -> Option<String> {
        self(renew)
    }
}

#[derive(Debug, Clone)]
pub struct Options {
    /// The user's own database file, which is created if missing.
    pub database: PathBuf,
    pub user: UserId,
    /// Router URLs: `wss://HOST/v1/ws`, or `ws://` on a trusted network. Each connection attempt uses the next one.
    pub routers: Vec<String>,
    pub platform: String,
    pub version: String,
    /// The certificate authorities to trust for `wss://`.
    pub trust: Trust,
    /// The key that encrypts this device's encryption keys at rest: 32 bytes from secure storage (Keychain, Keystore),
    /// the same at every start. If omitted, a key is generated and stored in a file beside the database, which is no
    /// protection against someone who can read both.
    pub pickle_key: Option<PickleKey>,
    /// This device's name, which the user's other devices and other users can see.
    pub device_name: Option<String>,
    /// Encrypts texts in every conversation; `set_encrypted(…, false)` then has no effect. A message to a user who has
    /// no device with keys waits until there is one.
    pub always_encrypt: bool,
    /// Seeds the jitter of delays. It should differ at each start.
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
    /// Opened on the first read, like the next field.
    reader: Mutex<Option<Reader>>,
    /// A separate connection, so that a slow search does not block other reads.
    searcher: Mutex<Option<Reader>>,
    database: PathBuf,
    problem: Problem,
    live: Live,
    requests: Requests,
    announcer: Announcer,
    thread: Mutex<Option<JoinHandle<()>>>,
    /// The other user of each direct conversation that the app has asked for. Its first message must name that user.
    met: Mutex<HashMap<ConversationId, UserId>>,
    always_encrypt: bool,
}

impl Client {
    /// Opens the user's database. The client does not connect until [`set_stage`](Self::set_stage) is called.
    ///
    /// # Errors
    /// If the database is unusable or belongs to another user, or if the key that encrypts its keys is lost. In the
    /// last case, call [`forget_keys`](Self::forget_keys).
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
        let (problem, live) = (Problem::default(), Live::new());
        let setup =
            driver::Setup { client, seed, routers, tls, always_encrypt, problem: problem.clone(), live: live.clone() };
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
            live,
            requests,
            announcer,
            thread,
            met,
            always_encrypt,
        };
        Ok(Self(Arc::new(inner)))
    }

    /// Permanently deletes the encryption keys of a database that [`open`](Self::open) refuses with
    /// [`EncryptionError::WrongKey`](crate::EncryptionError::WrongKey) or [`ClientError::KeyFile`]. This happens, for
    /// example, when a backup restores the database to a new phone without the old phone's secure storage.
    ///
    /// The next `open` creates a new device. Messages stay, including decrypted and unsent ones. Unsent messages that
    /// are already encrypted go out unchanged, and only recipients who already have their key can read them. Do not
    /// call this while a client has the database open.
    ///
    /// # Errors
    /// If the database is unusable or belongs to another user.
    pub fn forget_keys(database: &Path, user: UserId) -> Result<(), ClientError> {
        Encryption::forget_secrets(Store::open(database, user)?.connection())?;
        remove_beside(database).map_err(ClientError::KeyFile)
    }

    pub fn user(&self) -> UserId {
        self.0.user
    }

    /// The id under which this device publishes its keys.
    pub fn device_id(&self) -> KeyDeviceId {
        self.0.device
    }

    pub(crate) fn requests(&self) -> &Requests {
        &self.0.requests
    }

    /// The reason why the client cannot connect, if there is one, such as an untrusted certificate, a wrong address, a ban
    /// or a server that is too old. Read it again after each [`ClientEvent::Connection`](crate::ClientEvent::Connection).
    pub fn connection_problem(&self) -> Option<String> {
        self.0.problem.get()
    }

    /// Which conversations users may create themselves. `None` until this client has connected.
    pub fn permissions(&self) -> Option<Permissions> {
        self.0.live.state().permissions
    }

    /// Closes the connection, stops the client's thread after its current work, and closes the database, leaving a
    /// single file. Unsent messages are sent after the next start. All clones of this handle are closed too.
    pub fn close(&self) {
        // Close the readers first. The last connection checkpoints the WAL into the main file, and only a writer can.
        for reader in [&self.0.reader, &self.0.searcher] {
            reader.lock().unwrap_or_else(PoisonError::into_inner).take();
        }
        self.0.requests.close();
        let thread = self.0.thread.lock().unwrap_or_else(PoisonError::into_inner).take();
        if let Some(thread) = thread {
            let _ = thread.join();
        }
        self.0.announcer.close();
        self.0.live.close();
    }

    /// Subscribes to the client's events from now on.
    pub fn changes(&self) -> Changes {
        self.0.announcer.observe()
    }

    // --- the device ---

    /// Sets whether the app is in the foreground. Only then does the client stay connected. In the background it sends
    /// and fetches pending data once, within the time allowed.
    pub fn set_stage(&self, stage: Stage) {
        self.0.requests.send_input(Input::Stage(stage));
    }

    /// Sets whether nobody is using the app, as when its window is hidden or has had no input for minutes. What arrives meanwhile
    /// is still notified on the user's devices.
    pub fn set_idle(&self, is_idle: bool) {
        self.0.requests.send_input(Input::Idle(is_idle));
    }

    /// Reports the device's network status.
    pub fn network_changed(&self, reachability: Reachability) {
        self.0.requests.send_input(Input::Network(reachability));
    }

    fn write<T>(&self, request: impl FnOnce(mpsc::SyncSender<T>) -> Request) -> Result<T, ClientError> {
        let (answer, answered) = mpsc::sync_channel(1);
        self.0.requests.send(request(answer))?;
        // No timeout: the write could still succeed after one, and the app's retry would send the message twice.
        answered.recv().map_err(|_| self.0.requests.unanswered())
    }

    // --- what the user looks at ---

    /// Reports that a conversation is on screen. It is fetched first, together with the other user's name.
    pub fn show(&self, conversation: ConversationId) {
        self.0.requests.send_input(Input::Shown(conversation));
    }

    /// Fetches the names of these users, if unknown. [`ClientEvent::List`](crate::ClientEvent) follows.
    pub fn meet(&self, users: Vec<UserId>) {
        self.0.requests.send_input(Input::Met(users));
    }

    pub fn hide(&self, conversation: ConversationId) {
        self.0.requests.send_input(Input::Hidden(conversation));
    }

    /// Fetches the events before the oldest stored one. [`ClientEvent::Conversation`](crate::ClientEvent) follows.
    pub fn load_older(&self, conversation: ConversationId) {
        self.0.requests.send_input(Input::WantsOlder(conversation));
    }

    /// Marks the stored events up to `seq` as read, for a program without a screen. Messages that cannot be decrypted,
    /// or are not stored yet, can stay unread. So call it again when the conversation changes.
    ///
    /// # Errors
    /// If the database cannot be written.
    pub fn see(&self, conversation: ConversationId, seq: Seq) -> Result<(), ClientError> {
        self.see_range(conversation, Seq::ZERO..=seq)
    }

    /// Reports the events that are on screen. Call it after each redraw and scroll. The read mark advances over them,
    /// but stops before a disappearing message that was never on screen.
    ///
    /// # Errors
    /// If the database cannot be written.
    pub fn see_range(
        &self,
        conversation: ConversationId,
        shown: std::ops::RangeInclusive<Seq>,
    ) -> Result<(), ClientError> {
        self.write(|answer| Request::See { conversation, seen: driver::Seen::Range(shown), answer })?
    }

    /// Marks everything as read at the user's request, including messages that they have not seen or cannot decrypt.
    ///
    /// # Errors
    /// If the database cannot be written.
    pub fn mark_as_read(&self, conversation: ConversationId) -> Result<(), ClientError> {
        self.write(|answer| Request::See { conversation, seen: driver::Seen::All, answer })?
    }

    /// Starts or stops the typing indicator. Repeat it every few seconds while the user types.
    pub fn typing(&self, conversation: ConversationId, is_typing: bool) {
        self.0.requests.send_input(Input::Typing { conversation, is_typing });
    }

    /// Subscribes to the presence of these users, which arrives as [`ClientEvent::Presence`](crate::ClientEvent).
    pub fn watch(&self, users: Vec<UserId>) {
        self.0.requests.send_input(Input::Watch(users));
    }

    pub fn unwatch(&self, users: Vec<UserId>) {
        self.0.requests.send_input(Input::Unwatch(users));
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
