//! Mailboxes: each user's attached sessions and inbox rows, in the slot of the user's id.
//!
//! Each of these tasks owns its state:
//! - [`sessions`] receives every delivery, pushes it to the attached sessions and passes it on. It never waits.
//! - An [`inbox_writer`] per store folds deliveries into inbox rows, mirrors blocks, stores profiles, and answers reads
//!   of these. A delivery is acknowledged after its commit, seconds later. Pushes and notifications do not wait for that.
//! - [`interest`] notifies the nodes that own large groups that members are attached here, and fetches missed events.
//! - [`presence`] tracks who is online, and publishes it to permitted watchers and to Redis.
//!
//! Ephemeral pushes are dropped under load: typing is lost, and presence is sent again soon. If a router's connection
//! cannot take any other push, it is closed, so that its clients resync.

mod deletion;
mod delivery;
pub mod fold;
#[cfg(test)]
mod fold_tests;
mod following;
mod inbox_writer;
mod interest;
mod presence;
mod pushes;
pub mod rewind;
mod sessions;
mod updates;

use std::sync::{
    Arc,
    atomic::{AtomicU64, Ordering},
};

use tertulia_connect::RedisClient;
use tertulia_runtime::{
    clock,
    rpc::{Connection, ConnectionId, Responder},
    tasks::{Supervisor, TaskSpec},
    telemetry::traces::Traces,
};
use tertulia_shard_map::{Epoch, KeyDeviceId, SessionId, ShardMap, Slot, StoreId, UserId};
use tertulia_wire::{
    cluster::{
        Announcement, Attach, CallReply, Deliver, DeliverLive, DeliverTyping, GrantChange, ImportProfile, Keep,
        MergedProfile, Notice, Refusal, SessionDetails, SetProfile, StreamResult, UnwatchPresence, WatchPresence,
    },
    sanctions::SanctionChange,
};
use tokio::sync::{mpsc, oneshot, watch};
use tokio_util::sync::CancellationToken;

use self::{
    delivery::{Budget, DeliverReply, announcement_bytes, delivery_bytes},
    inbox_writer::{InboxWriterParts, PersonJob, PersonReply, PersonWork},
    interest::InterestHandle,
    presence::{PresenceHandle, PresenceParts, RedisHandle, WatchRequest},
    pushes::Batch,
    sessions::{Control, Ephemeral, Input, SessionsParts},
};
use crate::{
    cluster::{losses::Losses, peers::Peers},
    jobs::{
        notify::{FlushRequest, NotifyHandle},
        webhooks::WebhooksHandle,
    },
    metrics as names,
    store::{LaneConnection, LaneId, PerStore, ServedUser, Stores},
};

pub use inbox_writer::{
    FlushScope, InboxWriterHandle, InboxWriterSettings, Mailbox, PageOrder, Part, Rewind, SignOutJob, SignOutTarget,
};

/// The most queued deliveries and attachments. When full, deliveries must be resent and sessions get `Overloaded`.
const CHANNEL: usize = 8192;
/// The most queued updates for the sessions task. Senders wait when the queue is full.
const QUEUED_UPDATES: usize = 1024;
/// The most queued ephemeral notices, such as typing indicators. Further ones are dropped.
const QUEUED_EPHEMERAL: usize = 1024;
const RETRY_AFTER_MS: u64 = 250;

/// The dependencies of a node's mailbox tasks.
pub struct MailboxParts {
    pub stores: Stores,
    pub peers: Peers,
    pub map: watch::Receiver<Option<Arc<ShardMap>>>,
    /// Where to publish who is online, if anywhere.
    pub presence_redis: Option<RedisClient>,
    pub presence_watches_max: usize,
    pub notify: NotifyHandle,
    pub webhooks: WebhooksHandle,
    pub losses: Losses,
    pub traces: Traces,
    pub flush_requests: mpsc::Receiver<FlushRequest>,
    pub settings: InboxWriterSettings,
}

/// The mailboxes of this node. Cheap to clone.
#[derive(Clone)]
pub struct MailboxHandle {
    inputs: mpsc::Sender<Input>,
    control: mpsc::UnboundedSender<Control>,
    ephemeral: mpsc::Sender<Ephemeral>,
    arrivals: Budget,
    inbox_writers: PerStore<InboxWriterHandle>,
    presence: PresenceHandle,
    attached: Arc<AtomicU64>,
}

/// Starts the tasks.
pub fn start(parts: MailboxParts, supervisor: &Supervisor) -> MailboxHandle {
    let MailboxParts { stores, peers, map, presence_redis, notify, webhooks, losses, .. } = parts;
    let presence_map = map.clone();
    let MailboxParts { traces, flush_requests, settings, .. } = parts;
    let token = supervisor.token();
    let (updates, updates_rx) = mpsc::channel(QUEUED_UPDATES);
    let (presence, presence_inputs) = PresenceHandle::new();
    let shared = (peers.clone(), presence.clone(), notify.clone(), updates.clone());
    let inbox_writers = stores.each(move |store, tasks| {
        let ((handle, inputs), (peers, presence, notify, updates)) = (InboxWriterHandle::new(), shared.clone());
        let (map, webhooks, losses) = (map.clone(), webhooks.clone(), losses.clone());
        let lane = LaneConnection::new(store.clone(), LaneId::FOLD);
        let parts = InboxWriterParts { lane, peers, map, settings, presence, notify, webhooks, losses, updates };
        let task = inbox_writer::run(parts, inputs, tasks.token());
        tasks.spawn(TaskSpec::fatal(format!("inbox writer of store {}", store.id())), task);
        handle
    });
    let flushes = flush_on_request(flush_requests, inbox_writers.clone(), token.clone());
    supervisor.spawn(TaskSpec::fatal("flushes for notifications"), flushes);

    let (redis_handle, redis_inputs) = RedisHandle::new();
    if let Some(redis) = presence_redis {
        supervisor.spawn(TaskSpec::fatal("presence in Redis"), presence::run_redis(redis, redis_inputs, token.clone()));
    }
    let parts = PresenceParts {
        inputs: presence_inputs,
        inbox_writers: inbox_writers.clone(),
        stores,
        map: presence_map,
        redis: redis_handle,
        watches_max: parts.presence_watches_max,
    };
    supervisor.spawn(TaskSpec::fatal("presence"), presence::run(parts, token.clone()));
    let (interest, parts) = InterestHandle::new(peers, updates);
    supervisor.spawn(TaskSpec::fatal("interest in large groups"), interest::run(parts, token.clone()));

    let (inputs, received) = mpsc::channel(CHANNEL);
    let (control, controlled) = mpsc::unbounded_channel();
    let (ephemeral, passed) = mpsc::channel(QUEUED_EPHEMERAL);
    let attached = Arc::new(AtomicU64::new(0));
    let parts = SessionsParts {
        inputs: received,
        control: controlled,
        updates: updates_rx,
        ephemeral: passed,
        inbox_writers: inbox_writers.clone(),
        presence: presence.clone(),
        notify,
        interest,
        traces,
        attached: attached.clone(),
    };
    supervisor.spawn(TaskSpec::fatal("sessions"), sessions::run(parts, token));
    MailboxHandle { inputs, control, ephemeral, arrivals: Budget::new(), inbox_writers, presence, attached }
}

async fn flush_on_request(
    mut requests: mpsc::Receiver<FlushRequest>,
    inbox_writers: PerStore<InboxWriterHandle>,
    stop: CancellationToken,
) -> anyhow::Result<()> {
    while let Some(Some(FlushRequest { store, slot, done })) = stop.run_until_cancelled(requests.recv()).await {
        if let Some(inbox_writer) = inbox_writers.get(&store)
            && inbox_writer.flush(slot, FlushScope::Slot).await.is_some()
        {
            // The load may have been cancelled.
            let _ = done.send(());
        }
    }
    // The channel is closed from the start if notifications are off.
    stop.cancelled().await;
    Ok(())
}

impl MailboxHandle {
    /// Sessions attached to mailboxes of this node.
    pub fn sessions(&self) -> u64 {
        self.attached.load(Ordering::Relaxed)
    }

    /// The inbox writer of a store, for reads that must see what was delivered before.
    pub fn inbox_writer(&self, store: StoreId) -> Option<Arc<InboxWriterHandle>> {
        self.inbox_writers.get(&store)
    }

    pub fn deliver(&self, deliver: Deliver, reply: Responder) {
        self.try_deliver(deliver, DeliverReply::Remote(reply));
    }

    /// Delivers to this node's mailboxes without RPC. Resolves to `None` if the delivery was dropped and must be
    /// resent.
    pub fn deliver_locally(
        &self,
        deliver: Deliver,
    ) -> impl Future<Output = Option<Vec<StreamResult>>> + Send + 'static {
        let (sender, receiver) = oneshot::channel();
        self.try_deliver(deliver, DeliverReply::Local(sender));
        async move { receiver.await.ok() }
    }

    fn try_deliver(&self, deliver: Deliver, reply: DeliverReply) {
        let streams = deliver.streams.len();
        let Some(arrived) = self.arrivals.take(delivery_bytes(&deliver)) else { return reply.retry(streams) };
        if let Err(error) = self.inputs.try_send(Input::Deliver { deliver, reply, arrived })
            && let Input::Deliver { reply, .. } = error.into_inner()
        {
            reply.retry(streams);
        }
    }

    /// Passes on new events of large groups. They are dropped under load; clients detect the gap by seq.
    pub fn announce(&self, announcements: Vec<Announcement>) {
        if let Some(bytes) = self.arrivals.take(announcement_bytes(&announcements)) {
            let _ = self.inputs.try_send(Input::Announce { announcements, _bytes: bytes });
        }
    }

    /// Dropped under load.
    pub fn typing(&self, typing: DeliverTyping) {
        self.pass(Ephemeral::Typing(typing));
    }

    /// Notifies the user's sessions that a key message waits for `device`. Dropped under load: devices also check after
    /// each `welcome`.
    pub fn keys_waiting(&self, slot: Slot, user: UserId, device: KeyDeviceId) {
        self.pass(Ephemeral::KeysWaiting { slot, user, device });
    }

    pub fn live(&self, live: Box<DeliverLive>) {
        self.pass(Ephemeral::Live(live));
    }

    fn pass(&self, ephemeral: Ephemeral) {
        if self.ephemeral.try_send(ephemeral).is_err() {
            metrics::counter!(names::EPHEMERAL_DROPPED_TOTAL).increment(1);
        }
    }

    pub fn attach(&self, slot: Slot, attach: Attach, connection: Connection, reply: Responder) {
        if let Err(error) = self.inputs.try_send(Input::Attach { slot, attach, connection, reply })
            && let Input::Attach { reply, .. } = error.into_inner()
        {
            reply.refuse(Refusal::Overloaded { retry_after_ms: RETRY_AFTER_MS });
        }
    }

    pub fn detach(&self, slot: Slot, user: UserId, session: SessionId, reply: Responder) {
        if let Err(error) = self.inputs.try_send(Input::Detach { slot, user, session, reply })
            && let Input::Detach { reply, .. } = error.into_inner()
        {
            reply.refuse(Refusal::Overloaded { retry_after_ms: RETRY_AFTER_MS });
        }
    }

    /// Changes a profile, and replies after the commit. The caller has checked the protocol's size limits.
    pub fn set_profile(&self, slot: Slot, epoch: Epoch, store: StoreId, change: SetProfile, reply: Responder) {
        let Some(inbox_writer) = self.inbox_writers.get(&store) else { return reply.refuse(Refusal::Internal) };
        let (user, reply) = (change.user, PersonReply::Router(reply));
        inbox_writer.person(PersonJob { slot, epoch, user, what: PersonWork::SetProfile(change), reply });
    }

    /// Changes a user's sanctions, and replies with the profile after the commit.
    pub fn sanction(
        &self,
        (slot, epoch, store): (Slot, Epoch, StoreId),
        change: Box<SanctionChange>,
        reply: Responder,
    ) {
        let Some(inbox_writer) = self.inbox_writers.get(&store) else { return reply.refuse(Refusal::Internal) };
        let (user, reply) = (change.user, PersonReply::Router(reply));
        inbox_writer.person(PersonJob { slot, epoch, user, what: PersonWork::Sanction(change), reply });
    }

    /// Changes a grant for a room, and replies after the commit.
    pub fn grant(&self, (slot, epoch, store): (Slot, Epoch, StoreId), change: Box<GrantChange>, reply: Responder) {
        let Some(inbox_writer) = self.inbox_writers.get(&store) else { return reply.refuse(Refusal::Internal) };
        let (user, reply) = (change.user, PersonReply::Router(reply));
        inbox_writer.person(PersonJob { slot, epoch, user, what: PersonWork::Grant(change), reply });
    }

    /// Imports a profile, and replies after the commit.
    pub fn import_profile(
        &self,
        slot: Slot,
        epoch: Epoch,
        store: StoreId,
        profile: Box<ImportProfile>,
        reply: Responder,
    ) {
        let Some(inbox_writer) = self.inbox_writers.get(&store) else { return reply.refuse(Refusal::Internal) };
        let user = profile.change.user;
        inbox_writer.person(PersonJob {
            slot,
            epoch,
            user,
            what: PersonWork::ImportProfile(profile),
            reply: PersonReply::Router(reply),
        });
    }

    /// Erases a profile, and replies after the commit.
    pub fn erase_profile(&self, (slot, epoch, store): (Slot, Epoch, StoreId), user: UserId, reply: Responder) {
        let Some(inbox_writer) = self.inbox_writers.get(&store) else { return reply.refuse(Refusal::Internal) };
        let what = PersonWork::Erase { at_ms: clock::unix_ms() };
        inbox_writer.person(PersonJob { slot, epoch, user, what, reply: PersonReply::Router(reply) });
    }

    pub fn merge_profile(
        &self,
        (slot, epoch, store): (Slot, Epoch, StoreId),
        user: UserId,
        change: MergedProfile,
        reply: Responder,
    ) {
        let Some(inbox_writer) = self.inbox_writers.get(&store) else { return reply.refuse(Refusal::Internal) };
        let what = PersonWork::Merge { change: Box::new(change), at_ms: clock::unix_ms() };
        inbox_writer.person(PersonJob { slot, epoch, user, what, reply: PersonReply::Router(reply) });
    }

    pub fn keep(&self, slot: Slot, epoch: Epoch, store: StoreId, keep: Box<Keep>, reply: Responder) {
        let Some(inbox_writer) = self.inbox_writers.get(&store) else { return reply.refuse(Refusal::Internal) };
        inbox_writer.person(PersonJob {
            slot,
            epoch,
            user: keep.user,
            what: PersonWork::Keep(keep),
            reply: PersonReply::Router(reply),
        });
    }

    /// Answered once committed, with the reply for the client or a refusal.
    pub async fn sign_out(&self, at: (Slot, Epoch, StoreId), user: UserId, job: SignOutJob) -> CallReply {
        self.commit(at, user, PersonWork::SignOut(Box::new(job))).await
    }

    pub async fn rewind(&self, at: (Slot, Epoch, StoreId), user: UserId, rows: Vec<Rewind>) -> Result<(), Refusal> {
        match self.commit(at, user, PersonWork::Rewind(rows)).await {
            CallReply::Refused(refusal) => Err(refusal),
            _ => Ok(()),
        }
    }

    async fn commit(&self, (slot, epoch, store): (Slot, Epoch, StoreId), user: UserId, what: PersonWork) -> CallReply {
        let Some(inbox_writer) = self.inbox_writers.get(&store) else { return CallReply::Refused(Refusal::Internal) };
        let (reply, answer) = oneshot::channel();
        inbox_writer.person(PersonJob { slot, epoch, user, what, reply: PersonReply::Local(reply) });
        answer.await.unwrap_or(CallReply::Refused(Refusal::NotServing))
    }

    /// The user's attached sessions. `None` while the node stops.
    pub async fn sessions_of(&self, slot: Slot, user: UserId) -> Option<Vec<SessionDetails>> {
        let (reply, answer) = oneshot::channel();
        self.inputs.send(Input::List { slot, user, reply }).await.ok()?;
        answer.await.ok()
    }

    pub fn watch(&self, watch: &WatchPresence, users: &[ServedUser], connection: Connection, reply: Responder) {
        let users = users.iter().map(|it| (it.slot, it.user)).collect();
        self.presence.watch(WatchRequest { watcher: watch.watcher, session: watch.session, users }, connection, reply);
    }

    /// Those of the users who are online, in slots of this node.
    pub async fn online(&self, users: Vec<UserId>) -> Vec<UserId> {
        self.presence.online(users).await
    }

    pub fn unwatch(&self, unwatch: UnwatchPresence, connection: &Connection, reply: Responder) {
        self.presence.unwatch(unwatch, connection.id());
        reply.send(CallReply::UnwatchPresence);
    }

    /// Drops the sessions and watches of a closed connection. The router recreates them.
    pub async fn connection_closed(&self, connection: ConnectionId) {
        let _ = self.inputs.send(Input::ConnectionClosed(connection)).await;
        self.presence.connection_closed(connection);
    }

    pub fn open(&self, slot: Slot, epoch: Epoch, store: StoreId) {
        // The receiver is gone only during shutdown.
        let _ = self.control.send(Control::Open { slot, epoch, store });
    }

    pub fn close(&self, slot: Slot) {
        let _ = self.control.send(Control::Close(slot));
    }
}

/// Sends ephemeral pushes, dropping those that a busy connection cannot take. Returns whether all were sent.
fn notify_ephemeral(connection: &Connection, batch: Batch) -> bool {
    let mut taken = true;
    for part in batch.finish() {
        if connection.notify_ephemeral(Notice::Push(part)).is_err() {
            metrics::counter!(names::EPHEMERAL_DROPPED_TOTAL).increment(1);
            taken = false;
        }
    }
    taken
}
