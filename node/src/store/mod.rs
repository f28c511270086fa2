//! All SQL of the node, one file per family of tables. A [`Store`] is one Postgres database; a [`LaneConnection`] one of its
//! connections that writes, always through a function that checks the fence first (`migrations/functions/fences.sql`).
//!
//! A slot's data is written through lanes only. Reads that decide something carry the epoch and check it in their own snapshot; the
//! other reads here are loads by an owner, who checks the epoch before it acts on them.

pub mod cache;
mod connections;
mod conversation;
mod cursors;
pub mod entry;
mod error;
mod features;
mod feed;
mod frequent;
mod health;
mod lane;
mod log;
mod moves;
mod ownership;
mod user;

use std::{
    sync::{Arc, atomic::AtomicBool},
    time::Duration,
};

use deadpool_postgres::{
    Connect, Manager, ManagerConfig, Object, Pool, PoolBuilder, PoolError, QueueMode, RecyclingMethod, Runtime,
    TimeoutType,
};
use futures_util::{FutureExt, future::BoxFuture};
use tertulia_connect::{Dsn, InvalidDsn, LoginRefused, PrimaryRefused, StoreUse, check_store, has_password};
use tertulia_runtime::{config::StoreConfig, reload::Live};
use tertulia_shard_map::{ClusterId, ConversationId, EventId, Incarnation, NodeId, Slot, SlotCount, StoreId, UserId};
use tertulia_wire::cluster::Check;
use tokio::{task::JoinHandle, time::timeout};
use tokio_postgres::{Client, config::TargetSessionAttrs};
use uuid::Uuid;

pub use connections::failures::WriteFailure;
pub use connections::meter::{PoolUse, StoreMeter};
pub use connections::of_users::ServedUser;
pub use connections::open::{PerStore, Stores};
pub use connections::planned::PLANNING;
use connections::standby::Standbys;
use connections::turns::{Turn, Turns};
pub use conversation::conversations::{
    ConversationKey, NEWEST_DIRECT_EVENTS, NEWEST_EVENTS, StoredConversation, StoredMember, StoredPosition,
};
pub use conversation::departures::Departure;
pub use conversation::details::{MemberKey, MemberSeniority, PositionKey, StoredTarget, TargetKey};
pub use conversation::duplicates::{DuplicateKey, StoredEvent};
pub use conversation::followers::{StoredFollower, StoredFollowers};
pub use conversation::history::{FoundHistory, OwnReaction, ReaderView, page_bytes};
pub use conversation::imported::{FoundEvent, SoughtEvent, SoughtReaction};
pub use conversation::listeners::{ListenersMessage, RecentEvent};
pub use conversation::previews::{PreviewDetail, ServedSpan};
pub use conversation::responses::StoredReactions;
pub use conversation::sequel::{Sequel, SequelKey};
pub use conversation::tails::Audience;
use conversation::tails::Tails;
pub use conversation::teams;
pub use conversation::unwritten_marks::{MarksAhead, UnwrittenMarks};
pub use cursors::{Consumer, PageReach, StoredCursors, WebhookItem, WebhookPage, WebhookSubject};
pub use error::StoreError;
pub use features::directory::{Directory, DirectoryIds};
pub use features::personal::EventFilter;
pub use features::reports::{Case, OpenReports, RemovalCursor};
pub use features::retention::{FileLookup, SLOTS_AT_ONCE as EXPIRY_SLOTS_AT_ONCE};
pub use features::search::{IndexedText, Located, MessageQuery, Searchable};
pub use feed::FeedEnds;
pub use frequent::frequent_statements;
pub use health::health_check::HealthCheck;
pub use health::slow_faults::{BackupAge, REPAIR_ARCHIVE};
pub use lane::{
    AppendBatch, Claimed, DIRECT, EndingJob, ExpiryStep, Filed, Filing, FoldBatch, GROUP, JOURNAL_ROW_MARKS,
    JobWebhooks, JournalStep, KeyWriteRefused, KeysKept, LaneConnection, LaneId, MemberPast, Milestones, NewEvent,
    NewReport, NoticeBatch, PastChange, Recovery, RetentionRules, Settled, Superseded, WorkEnd, WrittenConversation,
    WrittenExpiry, WrittenKind, WrittenMember, WrittenPast, WrittenPoll, WrittenReaction, WrittenStanding,
};
pub use log::both;
pub use moves::{Copied, Differing, Drained, Filling, Mark, MoveEnd, MoveTable, Position, ReplicationLag};
pub use ownership::adopt::{Holdings, StoredSlots};
pub use ownership::backfill::BackfillItem;
pub use ownership::fence::TakenSlot;
pub use ownership::lease::{LeaseRequest, LeaseSession, StoredLease};
pub use ownership::unset_keys::UnsetKeys;
pub use user::blocks::{BlockKey, ServedPair, Sharing, StoredBlock, WatchPair};
pub use user::direct::Candidate;
pub use user::inbox::{InboxKey, InboxPage, MailboxHead, NEWEST_ROWS, PagePlan, RowSummary, StoredInboxRow};
pub use user::notices::{
    DeviceState, NoticeFacts, StoredDevice, StoredNotice, Unnotified, UnnotifiedEvent, WrittenNotice,
};
pub use user::profiles::{NameFrom, StoredProfile};
pub use user::push_attempts::{StoredAttempts, StoredShown};
pub use user::unread_counts::CountedFor;
pub use user::unread_rows::{UnreadRow, UnreadRows};

/// A statement that takes longer is cancelled by Postgres; its outcome is then known: not committed.
const STATEMENT_TIMEOUT: Duration = Duration::from_secs(10);
/// No answer for this long: the connection is given up, and the outcome of its statement is unknown.
const REPLY_TIMEOUT: Duration = Duration::from_secs(15);
/// A connection is closed if sent data stays unacknowledged this long. TCP's own backoff would roughly double the
/// length of a network outage.
const UNACKED_TIMEOUT: Duration = Duration::from_secs(3);
/// The timeout for reading a page of the log.
const LOG_READ_TIMEOUT: Duration = Duration::from_secs(10);
const CONNECT_TIMEOUT: Duration = Duration::from_secs(3);
/// The TCP keepalive interval. A dead host is detected after three intervals.
const KEEPALIVE: Duration = Duration::from_secs(5);
/// Connections for what lanes, inbox writers and fan-out read.
const LOADS_POOL_SIZE: usize = 4;
/// Connections for the look-ups that several conversations share, and the timeout that keeps one from holding up the others.
pub const QUICK_POOL_SIZE: usize = 2;
const QUICK_TIMEOUT: Duration = Duration::from_millis(100);
/// How long a read waits for a free connection of the pool.
const POOL_TIMEOUT: Duration = Duration::from_secs(2);

/// Overrides a role's or database's weaker `synchronous_commit`, with which a crash could lose acknowledged messages.
const DURABLE: &str = "SELECT set_config('synchronous_commit', 'on', false) \
     WHERE current_setting('synchronous_commit') NOT IN ('on', 'remote_apply')";

/// A process's identity towards its stores.
#[derive(Debug, Clone, Copy)]
pub struct Writer {
    pub node: NodeId,
    pub incarnation: Incarnation,
}

/// The cluster identity that is recorded in a store, so that no other cluster uses it.
#[derive(Debug, Clone, Copy)]
pub struct Stamp {
    pub cluster: ClusterId,
    pub slots: SlotCount,
}

/// One Postgres database and its pool of connections for reads. Cheap to clone.
#[derive(Clone)]
pub struct Store {
    id: StoreId,
    writer: Writer,
    dsn: Dsn,
    /// The DSN by which a move's target connects to this store, if it differs from `dsn`.
    replication_dsn: Live<Option<String>>,
    /// Connections for clients' reads, shared fairly through `turns`.
    pool: Pool,
    turns: Turns,
    merged_reads: connections::merged_reads::MergedReads,
    /// Limits searches to half of the pool.
    search_turns: Turns,
    /// Limits reads to one at a time while this node is a [guest](Self::set_guest).
    guest_turn: Turns,
    is_guest: Arc<AtomicBool>,
    search_step: Arc<features::search_step::SearchStep>,
    /// Connections for the loads that precede writes, so that those never wait behind clients' reads.
    loads: Pool,
    quick: Pool,
    /// `None` if the store has one host, or reads from standbys are off.
    standbys: Option<Arc<Standbys>>,
    meter: Arc<StoreMeter>,
    feed_ends: Arc<FeedEnds>,
    unwritten_marks: UnwrittenMarks,
    unread_counts: user::unread_counts::UnreadCounts,
    tails: Arc<Tails>,
    lane_clients: Arc<connections::idle::LaneClients>,
    is_migrated: Arc<AtomicBool>,
    unset_keys: UnsetKeys,
    copies_wanted: Live<u32>,
    failures: Arc<parking_lot::Mutex<connections::failures::RecentFailures>>,
    sightings: Arc<parking_lot::Mutex<health::slow_faults::Sightings>>,
}

impl Store {
    /// Connects lazily: a store that is down shows at the first use. To be called after the metrics recorder is installed.
    pub fn new(id: StoreId, dsn: &str, writer: Writer, pool_size: usize) -> Result<Self, InvalidDsn> {
        let mut dsn = Dsn::parse(dsn)?;
        for parameter in overridden(&dsn) {
            tracing::warn!(store = %id, parameter, "ignoring a parameter of the DSN: nodes set it themselves");
        }
        dsn.connect_timeout(CONNECT_TIMEOUT)
            .tcp_user_timeout(UNACKED_TIMEOUT)
            .keepalives_idle(KEEPALIVE)
            .keepalives_interval(KEEPALIVE)
            .keepalives_retries(2)
            .target_session_attrs(TargetSessionAttrs::ReadWrite);
        // Warnings must reach the client: Postgres reports a cancelled wait for a standby only as a warning.
        dsn.own_options(&format!(
            "-c statement_timeout={} -c jit=off -c client_min_messages=warning",
            STATEMENT_TIMEOUT.as_millis()
        ));
        let reading_within = |timeout: Duration| {
            let mut options = format!(
                "-c statement_timeout={} -c jit=off -c idle_in_transaction_session_timeout=2000",
                timeout.as_millis()
            );
            options.extend(PLANNING.iter().map(|(name, value)| format!(" -c {name}={value}")));
            let mut reading = dsn.clone();
            reading.own_options(&options).application_name(format!("{} read", writer_name(writer)));
            reading
        };
        let reading = reading_within(STATEMENT_TIMEOUT);
        let tails = Arc::new(Tails::default());
        let pool = pool_builder(&reading, pool_size).post_create(tails.outdating_hook()).build().expect(HAS_RUNTIME);
        let loads = make_pool(&reading, LOADS_POOL_SIZE);
        let quick = make_pool(&reading_within(QUICK_TIMEOUT), QUICK_POOL_SIZE);
        let standbys = reading.standby().map(|dsn| Arc::new(Standbys::new(id, &dsn, pool_size)));
        let (turns, meter) = (Turns::new(pool_size), Arc::new(StoreMeter::new(id)));
        let search_turns = Turns::new(pool_size.div_ceil(2));
        Ok(Self {
            id,
            writer,
            dsn,
            replication_dsn: Live::default(),
            pool,
            turns,
            merged_reads: connections::merged_reads::MergedReads::default(),
            search_turns,
            guest_turn: Turns::new(1),
            is_guest: Arc::default(),
            search_step: Arc::new(features::search_step::SearchStep::new()),
            loads,
            quick,
            standbys,
            meter,
            feed_ends: Arc::default(),
            unwritten_marks: UnwrittenMarks::default(),
            unread_counts: user::unread_counts::UnreadCounts::default(),
            tails,
            lane_clients: Arc::default(),
            failures: Arc::default(),
            sightings: Arc::default(),
            is_migrated: Arc::default(),
            unset_keys: UnsetKeys::default(),
            copies_wanted: Live::new(1),
        })
    }

    pub fn configured(id: StoreId, config: &StoreConfig, writer: Writer, pool_size: usize) -> Result<Self, InvalidDsn> {
        let store = Self::new(id, config.dsn.expose(), writer, pool_size)?;
        store.take_settings(config);
        Ok(if config.standby_reads { store } else { store.without_standbys() })
    }

    /// Sends all reads to the primary.
    #[must_use]
    pub fn without_standbys(self) -> Self {
        Self { standbys: None, ..self }
    }

    /// A handle to the same store whose loads have a short timeout, after which they fail as
    /// [cancelled](StoreError::is_cancelled).
    #[must_use]
    pub fn quick(&self) -> Self {
        Self { loads: self.quick.clone(), ..self.clone() }
    }

    /// Takes new passwords, and returns whether there were any. Open connections stay.
    pub async fn renew_logins(&self, config: &StoreConfig) -> Result<bool, LoginRefused> {
        let is_new = self.dsn.renew_login(config.dsn.expose()).await?;
        Ok(self.take_settings(config) || is_new)
    }

    /// Closes all connections, as a fail-over would, and opens later ones at the new address.
    pub fn move_to(&self, config: &StoreConfig) -> Result<(), InvalidDsn> {
        self.take_settings(config);
        self.dsn.move_to(config.dsn.expose())
    }

    fn take_settings(&self, config: &StoreConfig) -> bool {
        self.copies_wanted.set(config.copies.get());
        self.replication_dsn.update(config.replication_dsn.as_ref().map(|dsn| dsn.expose().to_owned()))
    }

    /// How many machines should have a commit.
    pub fn copies_wanted(&self) -> u32 {
        *self.copies_wanted.get()
    }

    pub async fn check(&self, purpose: StoreUse, slots: SlotCount) -> Vec<Check> {
        check_store(&format!("store {}", self.id), &self.dsn, purpose, slots).await
    }

    /// Whether the target of a move logs in here with a password.
    pub fn replicates_with_password(&self) -> bool {
        match self.replication_dsn.get().as_ref() {
            Some(dsn) => has_password(dsn).unwrap_or(true),
            None => self.dsn.current().get_password().is_some(),
        }
    }

    pub fn id(&self) -> StoreId {
        self.id
    }

    /// Why the store is not used although one of its hosts takes writes.
    pub fn refusal(&self) -> Option<PrimaryRefused> {
        self.dsn.refusal()
    }

    pub fn meter(&self) -> &StoreMeter {
        &self.meter
    }

    pub fn unwritten_marks(&self) -> &UnwrittenMarks {
        &self.unwritten_marks
    }

    /// Keeps track of which host is the primary, and whether a standby is available. Runs until dropped.
    pub async fn follow_hosts(&self) {
        let mut dsn = self.dsn.clone();
        dsn.application_name(format!("{} follow", writer_name(self.writer)));
        let standbys = async {
            if let Some(standbys) = &self.standbys {
                standbys.look().await;
            }
        };
        tokio::join!(dsn.follow_primary(), standbys);
    }

    /// Opens a connection outside the pools. `for_what` becomes part of its `application_name`.
    async fn connect(&self, for_what: &str) -> Result<Client, StoreError> {
        let mut dsn = self.dsn.clone();
        dsn.application_name(format!("{} {for_what}", writer_name(self.writer)));
        refuse_pooler(&dsn).await?;
        let connecting = timeout(2 * CONNECT_TIMEOUT, dsn.connect()).await;
        let client = connecting.map_err(|_| StoreError::Unavailable(None))??;
        let lowered = timeout(REPLY_TIMEOUT, client.execute(DURABLE, &[])).await;
        if lowered.map_err(|_| StoreError::Unavailable(None))?? > 0 {
            tracing::warn!(store = %self.id, "synchronous_commit is lower than `on` for the role or database; using `on` for tertulia's writes");
        }
        Ok(client)
    }

    async fn reader(&self) -> Result<Object, StoreError> {
        Ok(self.pool.get().await?)
    }

    /// Waits for the user's turn. Holding it reserves one connection of the read pool.
    async fn turn(&self, user: Option<UserId>) -> Result<Turn, StoreError> {
        let turn = timeout(POOL_TIMEOUT, self.turns_now().take(user)).await.ok().flatten();
        turn.ok_or(StoreError::Pool(PoolError::Timeout(TimeoutType::Wait)))
    }

    async fn loader(&self) -> Result<Object, StoreError> {
        Ok(self.loads.get().await?)
    }
}

/// Fails behind a transaction pooler, where a session's locks and settings would stay on other clients' backends.
async fn refuse_pooler(dsn: &Dsn) -> Result<(), StoreError> {
    let probed = timeout(2 * CONNECT_TIMEOUT, dsn.has_transaction_pooler().boxed()).await;
    if probed.map_err(|_| StoreError::Unavailable(None))?? { Err(StoreError::TransactionPooler) } else { Ok(()) }
}

/// The parameters of a DSN that a node replaces, because fencing and the time that a fail-over takes depend on them.
fn overridden(dsn: &Dsn) -> impl Iterator<Item = &'static str> + use<> {
    let given = [
        ("application_name", dsn.get_application_name().is_some()),
        ("connect_timeout", dsn.get_connect_timeout().is_some()),
        ("tcp_user_timeout", dsn.get_tcp_user_timeout().is_some()),
        ("keepalives_idle", dsn.get_keepalives_idle() != tokio_postgres::Config::new().get_keepalives_idle()),
        ("keepalives_interval", dsn.get_keepalives_interval().is_some()),
        ("keepalives_retries", dsn.get_keepalives_retries().is_some()),
        ("target_session_attrs", dsn.get_target_session_attrs() == TargetSessionAttrs::ReadOnly),
    ];
    given.into_iter().filter_map(|(parameter, is_given)| is_given.then_some(parameter))
}

/// Opens connections for the pools.
struct ToStore(Dsn);

impl Connect for ToStore {
    fn connect(
        &self,
        _config: &tokio_postgres::Config,
    ) -> BoxFuture<'_, Result<(Client, JoinHandle<()>), tokio_postgres::Error>> {
        self.0.open().boxed()
    }
}

const HAS_RUNTIME: &str = "a runtime is given, which is all that can be missing";

fn make_pool(dsn: &Dsn, size: usize) -> Pool {
    pool_builder(dsn, size).build().expect(HAS_RUNTIME)
}

fn pool_builder(dsn: &Dsn, size: usize) -> PoolBuilder {
    let config: &tokio_postgres::Config = dsn;
    let recycling = ManagerConfig { recycling_method: RecyclingMethod::Fast };
    let manager = Manager::from_connect(config.clone(), ToStore(dsn.clone()), recycling);
    Pool::builder(manager)
        .max_size(size)
        // The connection that was used last has the most plans cached.
        .queue_mode(QueueMode::Lifo)
        .runtime(Runtime::Tokio1)
        .wait_timeout(Some(POOL_TIMEOUT))
        .create_timeout(Some(CONNECT_TIMEOUT))
        .recycle_timeout(Some(CONNECT_TIMEOUT))
}

/// The `application_name` of this process's connections. Operators use it, and so does a new owner to terminate them.
fn writer_name(writer: Writer) -> String {
    format!("tertulia node-{} i{}", writer.node, writer.incarnation)
}

/// A LIKE pattern that matches the writer names of all incarnations of a node.
fn writer_pattern(node: i64) -> String {
    format!("tertulia node-{node} i%")
}

fn slot_column(slot: Slot) -> i32 {
    i32::from(slot.get())
}

fn slot_from_column(slot: i32) -> Result<Slot, StoreError> {
    u16::try_from(slot).map(Slot::new).map_err(|_| StoreError::Unreadable("slot"))
}

/// Counters start at 0 and grow by one: they stay far below 2^63.
fn column(counter: u64) -> i64 {
    counter as i64
}

fn counter(column: i64) -> u64 {
    column as u64
}

fn event_column(id: EventId) -> Uuid {
    Uuid::from_bytes(id.to_bytes())
}

fn user_column(id: UserId) -> Uuid {
    Uuid::from_bytes(id.to_bytes())
}

fn conversation_column(id: ConversationId) -> Uuid {
    Uuid::from_bytes(id.to_bytes())
}

fn event_from(id: Uuid) -> EventId {
    EventId::from_bytes(id.into_bytes())
}

fn user_from(id: Uuid) -> UserId {
    UserId::from_bytes(id.into_bytes())
}

fn conversation_from(id: Uuid) -> ConversationId {
    ConversationId::from_bytes(id.into_bytes())
}
