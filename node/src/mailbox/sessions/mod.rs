//! The attached sessions, and the first stop of every delivery.
//!
//! Nothing here waits for a store, a router or another mailbox task. If a router's connection cannot take a push, the
//! push is dropped and the router must reconnect, so that its clients resync. Ephemeral pushes are simply dropped.

mod attached;
mod crowds;
mod deliver;
mod large;
#[cfg(test)]
mod tests;

use std::{
    collections::{BTreeMap, HashMap},
    sync::{Arc, atomic::AtomicU64},
};

use tertulia_runtime::{
    rpc::{Connection, ConnectionId, Responder},
    telemetry::traces::Traces,
};
use tertulia_shard_map::{Epoch, EventId, KeyDeviceId, SessionId, Slot, StoreId, UserId};
use tertulia_wire::cluster::{
    Announcement, Attach, CallReply, Deliver, DeliverLive, DeliverTyping, Few, Notice, PushItem, Refusal,
    SessionDetails,
};
use tokio::{
    sync::{OwnedSemaphorePermit, mpsc, oneshot},
    time::{Instant, sleep_until},
};
use tokio_util::sync::CancellationToken;

use self::{attached::Router, crowds::Crowds};
use super::{
    delivery::DeliverReply,
    inbox_writer::InboxWriterHandle,
    interest::{Interest, InterestHandle},
    presence::PresenceHandle,
    pushes::Pushes,
    updates::SessionUpdate,
};
use crate::{jobs::notify::NotifyHandle, metrics as names, store::PerStore};

const INPUTS_AT_ONCE: usize = 256;

pub(super) enum Input {
    Deliver { deliver: Deliver, reply: DeliverReply, arrived: OwnedSemaphorePermit },
    Announce { announcements: Vec<Announcement>, _bytes: OwnedSemaphorePermit },
    Attach { slot: Slot, attach: Attach, connection: Connection, reply: Responder },
    Detach { slot: Slot, user: UserId, session: SessionId, reply: Responder },
    List { slot: Slot, user: UserId, reply: oneshot::Sender<Vec<SessionDetails>> },
    ConnectionClosed(ConnectionId),
}

/// A best-effort notice, which is dropped under load.
pub(super) enum Ephemeral {
    Live(Box<DeliverLive>),
    Typing(DeliverTyping),
    KeysWaiting { slot: Slot, user: UserId, device: KeyDeviceId },
}

/// Opens and closes slots. Senders never wait, because changes of the map bound this queue.
pub(super) enum Control {
    Open { slot: Slot, epoch: Epoch, store: StoreId },
    Close(Slot),
}

/// The dependencies of the sessions task.
pub struct SessionsParts {
    pub(super) inputs: mpsc::Receiver<Input>,
    pub(super) control: mpsc::UnboundedReceiver<Control>,
    pub(super) updates: mpsc::Receiver<SessionUpdate>,
    pub(super) ephemeral: mpsc::Receiver<Ephemeral>,
    pub(super) inbox_writers: PerStore<InboxWriterHandle>,
    pub(super) presence: PresenceHandle,
    pub(super) notify: NotifyHandle,
    pub(super) interest: InterestHandle,
    pub(super) traces: Traces,
    pub(super) attached: Arc<AtomicU64>,
}

struct MailboxSlot {
    epoch: Epoch,
    store: StoreId,
    users: HashMap<UserId, Vec<AttachedSession>>,
    /// The last entry accepted from each conversation slot.
    streams: HashMap<Slot, EventId>,
}

struct AttachedSession {
    session: SessionId,
    connection: ConnectionId,
    details: Option<Box<SessionDetails>>,
}

struct Sessions {
    inbox_writers: PerStore<InboxWriterHandle>,
    slots: HashMap<Slot, MailboxSlot>,
    routers: HashMap<ConnectionId, Router>,
    /// The slot of each attached user, for inputs that name only users.
    slot_of: HashMap<UserId, Slot>,
    attached: Arc<AtomicU64>,
    presence: PresenceHandle,
    notify: NotifyHandle,
    large: Interest,
    crowds: Crowds,
    interest: InterestHandle,
    traces: Traces,
}

/// Runs until `stop`.
pub async fn run(parts: SessionsParts, stop: CancellationToken) -> anyhow::Result<()> {
    let SessionsParts { mut inputs, mut control, mut updates, mut ephemeral, .. } = parts;
    let SessionsParts { inbox_writers, presence, notify, interest, traces, attached, .. } = parts;
    let mut sessions = Sessions {
        inbox_writers,
        slots: HashMap::new(),
        routers: HashMap::new(),
        slot_of: HashMap::new(),
        attached,
        presence,
        notify,
        large: Interest::default(),
        crowds: Crowds::default(),
        interest,
        traces,
    };
    let (mut received, mut pending) = (Vec::new(), Vec::new());
    loop {
        let (mut pushes, mut ephemeral_pushes) = (Pushes::default(), Pushes::default());
        let crowd_due = sessions.crowds.due_at();
        tokio::select! {
            biased;
            () = stop.cancelled() => break,
            Some(message) = control.recv() => match message {
                Control::Open { slot, epoch, store } => sessions.open(slot, epoch, store),
                Control::Close(slot) => sessions.close(slot),
            },
            _ = updates.recv_many(&mut pending, INPUTS_AT_ONCE) => {}
            count = inputs.recv_many(&mut received, INPUTS_AT_ONCE) => if count == 0 { break },
            () = async { sleep_until(crowd_due.unwrap_or_else(Instant::now)).await }, if crowd_due.is_some() => {}
            // Polled last, so that ephemeral notices never delay messages.
            Some(notice) = ephemeral.recv() => sessions.on_ephemeral(notice, &mut ephemeral_pushes),
        }
        for update in pending.drain(..) {
            sessions.on_update(update, &mut pushes);
        }
        for input in received.drain(..) {
            sessions.input(input, &mut pushes);
        }
        sessions.push(pushes);
        sessions.push_ephemeral(ephemeral_pushes);
        sessions.push_to_crowds();
    }
    // Refuse the queued requests now, so that their senders retry with the new owner.
    inputs.close();
    while let Some(input) = inputs.recv().await {
        match input {
            Input::Deliver { deliver, reply, .. } => reply.retry(deliver.streams.len()),
            Input::Attach { reply, .. } => reply.refuse(Refusal::NotServing),
            Input::Detach { reply, .. } => reply.send(CallReply::Detach),
            Input::Announce { .. } | Input::List { .. } | Input::ConnectionClosed(_) => {}
        }
    }
    Ok(())
}

impl Sessions {
    fn input(&mut self, input: Input, pushes: &mut Pushes) {
        match input {
            Input::Deliver { deliver, reply, arrived } => {
                self.deliver(deliver, reply, arrived.num_permits(), pushes);
            }
            Input::Announce { announcements, .. } => {
                for announcement in announcements {
                    self.announce(announcement, pushes);
                }
            }
            Input::Attach { slot, attach, connection, reply } => self.attach(slot, attach, connection, reply),
            Input::Detach { slot, user, session, reply } => {
                self.detach(slot, user, session);
                reply.send(CallReply::Detach);
            }
            Input::List { slot, user, reply } => {
                let details = self.sessions_of(slot, user).iter().filter_map(|it| it.details.as_deref().cloned());
                // The caller may have stopped waiting.
                let _ = reply.send(details.collect());
            }
            Input::ConnectionClosed(id) => self.connection_closed(id),
        }
    }

    fn on_update(&mut self, update: SessionUpdate, pushes: &mut Pushes) {
        match update {
            SessionUpdate::Attached { slot, epoch, user, session, large } => {
                self.attachment_answered(slot, epoch, user, session, large);
            }
            SessionUpdate::Refused { slot, user, session } => self.detach(slot, user, session),
            SessionUpdate::Blocked { slot, user, other, change, origin } => {
                self.push_to_user(slot, user, origin, PushItem::Blocked { user: other, change }, pushes);
            }
            SessionUpdate::Profile { slot, record, origin } => {
                self.push_to_user(slot, record.user, origin, PushItem::Profile(record), pushes);
            }
            SessionUpdate::Kept { slot, user, conversation, kept, origin } => {
                if let (Some(kept), Some(first_seq)) = (kept.get(), self.large.joined_seq(user, conversation)) {
                    self.large.set_joined_seq(user, conversation, first_seq.max(kept.cleared_seq.next()));
                }
                self.push_to_user(slot, user, origin, PushItem::Kept { conversation, kept }, pushes);
            }
            SessionUpdate::Heads(heads) => self.heads(heads),
            SessionUpdate::Newest(conversation, record) => self.newest(conversation, record, pushes),
        }
    }

    /// Pushes an item to all of the user's sessions except `origin`, which caused it.
    fn push_to_user(&self, slot: Slot, user: UserId, origin: Option<SessionId>, item: PushItem, pushes: &mut Pushes) {
        let mut by_connection: BTreeMap<ConnectionId, Few<SessionId>> = BTreeMap::new();
        for attached in self.sessions_of(slot, user) {
            if Some(attached.session) != origin {
                by_connection.entry(attached.connection).or_default().push(attached.session);
            }
        }
        for (connection, sessions) in by_connection {
            pushes.add(connection, sessions, item.clone());
        }
    }

    fn on_ephemeral(&self, ephemeral: Ephemeral, pushes: &mut Pushes) {
        match ephemeral {
            Ephemeral::Live(deliver) => self.live(&deliver, pushes),
            Ephemeral::Typing(deliver) => self.typing(&deliver, pushes),
            Ephemeral::KeysWaiting { slot, user, device } => {
                self.push_to_user(slot, user, None, PushItem::KeysWaiting(device), pushes);
            }
        }
    }

    fn typing(&self, deliver: &DeliverTyping, pushes: &mut Pushes) {
        for user in &deliver.recipients {
            if let Some(slot) = self.slot_of.get(user) {
                self.push_to_user(
                    *slot,
                    *user,
                    deliver.typing.origin,
                    PushItem::Typing(deliver.typing.clone()),
                    pushes,
                );
            }
        }
    }

    /// Pushes a signal or stream delta, with one copy per router.
    fn live(&self, deliver: &DeliverLive, pushes: &mut Pushes) {
        let mut by_connection: BTreeMap<ConnectionId, Few<SessionId>> = BTreeMap::new();
        for user in &deliver.recipients {
            let Some(slot) = self.slot_of.get(user) else { continue };
            for attached in self.sessions_of(*slot, *user).iter().filter(|it| Some(it.session) != deliver.origin) {
                by_connection.entry(attached.connection).or_default().push(attached.session);
            }
        }
        for (connection, sessions) in by_connection {
            pushes.add(connection, sessions, PushItem::Live(Box::new(deliver.push.clone())));
        }
    }

    fn push(&self, pushes: Pushes) {
        for (id, batch) in pushes.into_batches() {
            self.notify_router(id, batch.targets(), batch.finish().into_iter().map(Notice::Push));
        }
    }

    /// Sends notices to a router. `pushes` is the number of session pushes in them, for metrics.
    fn notify_router(&self, id: ConnectionId, pushes: usize, notices: impl IntoIterator<Item = Notice>) {
        let Some(router) = self.routers.get(&id) else { return };
        metrics::counter!(names::PUSHES_TOTAL).increment(pushes as u64);
        if let Err(error) = notices.into_iter().try_for_each(|notice| router.connection.notify(notice)) {
            // After it reconnects, the router attaches its sessions again and sends each a `resync`.
            tracing::warn!(router = %router.connection.peer(), %error, "pushes dropped; closing the connection to the router");
            router.connection.close("pushes were dropped");
        }
    }

    fn push_ephemeral(&self, pushes: Pushes) {
        for (id, batch) in pushes.into_batches() {
            let Some(router) = self.routers.get(&id) else { continue };
            // Ephemeral pushes may be dropped.
            let _ = super::notify_ephemeral(&router.connection, batch);
        }
    }
}
