//! The writer of devices and notices: takes the queued requests, commits them in one round trip, and answers.

use std::collections::{BTreeMap, HashMap, HashSet, btree_map::Entry};

use tertulia_runtime::rpc::Responder;
use tertulia_shard_map::{ConversationId, DeviceId, Epoch, Slot, UserId, device_id};
use tertulia_wire::{
    cluster::{Answer, DeviceWork, PushAttempt, PushPreferences, Refusal, SetNotifications},
    limits::DEVICES_MAX,
};
use tokio::sync::mpsc;
use tokio_util::sync::CancellationToken;

use super::{
    driver::NotifyInput,
    pending::{Handled, Item},
};
use crate::{
    clock,
    store::{DeviceState, Lane, NoticeBatch, Recovery, StoreError, StoredDevice, WrittenNotice},
};

/// What waits; beyond, clients are told `Overloaded`, and marks are noted later.
const CHANNEL: usize = 4096;
const AT_ONCE: usize = 512;

pub(super) enum Work {
    Handled(Handled),
    Shown {
        epoch: Epoch,
        item: Item,
    },
    Attempts {
        slot: Slot,
        epoch: Epoch,
        user: UserId,
        attempts: Vec<PushAttempt>,
    },
    Device {
        slot: Slot,
        epoch: Epoch,
        user: UserId,
        change: DeviceWork,
        reply: Responder,
    },
    Settings {
        slot: Slot,
        epoch: Epoch,
        change: SetNotifications,
        reply: Responder,
    },
    /// Erases the push tokens of a user's signed-out devices.
    Erase {
        slot: Slot,
        epoch: Epoch,
        user: UserId,
    },
}

impl Work {
    const fn place(&self) -> (Slot, Epoch) {
        match self {
            Self::Handled(handled) => (handled.slot, handled.epoch),
            Self::Shown { epoch, item } => (item.slot, *epoch),
            Self::Device { slot, epoch, .. }
            | Self::Settings { slot, epoch, .. }
            | Self::Erase { slot, epoch, .. }
            | Self::Attempts { slot, epoch, .. } => (*slot, *epoch),
        }
    }

    pub fn refuse(self, refusal: &Refusal) {
        match self {
            Self::Handled(_) | Self::Erase { .. } | Self::Shown { .. } | Self::Attempts { .. } => {}
            Self::Device { reply, .. } | Self::Settings { reply, .. } => reply.refuse(refusal.clone()),
        }
    }
}

#[derive(Clone)]
pub(super) struct NoticeWriterHandle(mpsc::Sender<Work>);

impl NoticeWriterHandle {
    pub fn new() -> (Self, mpsc::Receiver<Work>) {
        let (sender, receiver) = mpsc::channel(CHANNEL);
        (Self(sender), receiver)
    }

    /// Whether the rest of the queue should be left to requests that somebody waits for.
    pub fn is_busy(&self) -> bool {
        self.0.capacity() < CHANNEL / 2
    }

    /// What it does not take comes back.
    pub fn try_send(&self, work: Work) -> Option<Work> {
        self.0.try_send(work).err().map(mpsc::error::TrySendError::into_inner)
    }
}

/// Runs until `stop`, or until this process is found deposed, which is an error: another incarnation of the node runs.
pub(super) async fn run(
    mut lane: Lane,
    mut inputs: mpsc::Receiver<Work>,
    registered: Option<mpsc::UnboundedSender<NotifyInput>>,
    stop: CancellationToken,
) -> anyhow::Result<()> {
    let mut received = Vec::new();
    loop {
        tokio::select! {
            biased;
            () = stop.cancelled() => break,
            count = inputs.recv_many(&mut received, AT_ONCE) => if count == 0 { break },
        }
        let mut round = Round::default();
        for work in received.drain(..) {
            round.add(&lane, work).await;
        }
        tokio::select! {
            () = stop.cancelled() => round.refuse(&Refusal::NotServing),
            kept = round.keep(&mut lane, registered.as_ref()) => kept?,
        }
    }
    inputs.close();
    while let Some(work) = inputs.recv().await {
        work.refuse(&Refusal::NotServing);
    }
    Ok(())
}

/// What is committed together.
#[derive(Default)]
struct Round {
    slots: BTreeMap<Slot, Epoch>,
    devices: BTreeMap<(Slot, UserId), BTreeMap<DeviceId, StoredDevice>>,
    notices: HashMap<(Slot, UserId, ConversationId), WrittenNotice>,
    attempts: Vec<(Slot, UserId, PushAttempt)>,
    replies: Vec<(Slot, Responder, Answer)>,
    registered: Vec<(Slot, UserId)>,
}

impl Round {
    async fn add(&mut self, lane: &Lane, work: Work) {
        let (slot, epoch) = work.place();
        // Of two epochs only the newer can be ours.
        match self.slots.get(&slot) {
            Some(known) if *known != epoch => return work.refuse(&Refusal::NotServing),
            _ => {}
        }
        match work {
            Work::Handled(Handled { user, conversation, seq, .. }) => {
                self.notice(slot, WrittenNotice::handled(user, conversation, seq));
            }
            Work::Shown { item, .. } => self.notice(slot, WrittenNotice::shown(item.user, item.conversation, item.seq)),
            Work::Attempts { user, attempts, .. } => {
                self.attempts.extend(attempts.into_iter().map(|it| (slot, user, it)))
            }
            Work::Settings { change: SetNotifications { user, mute, quiet, preferences }, reply, .. } => {
                let PushPreferences { time_zone, previews } = preferences.value();
                if let Some(previews) = previews {
                    self.notice(slot, WrittenNotice::previews(user, previews));
                }
                if let Some(mute) = mute {
                    self.notice(slot, WrittenNotice::muted(user, mute));
                }
                if let Some(quiet) = quiet {
                    self.notice(slot, WrittenNotice { time_zone, ..WrittenNotice::quiet(user, quiet) });
                }
                self.replies.push((slot, reply, Answer::SetNotifications));
            }
            Work::Erase { user, .. } => {
                if self.devices_of(lane, slot, epoch, user).await.is_err() {
                    return;
                }
            }
            Work::Device { user, change, reply, .. } => {
                let key = (slot, user);
                let devices = match self.devices_of(lane, slot, epoch, user).await {
                    Ok(devices) => devices,
                    Err(refusal) => return reply.refuse(refusal),
                };
                match change_devices(devices, user, change, clock::unix_ms()) {
                    Some(Changed::Registered(device)) => {
                        self.registered.push(key);
                        self.replies.push((slot, reply, Answer::ChangeDevice(device)));
                    }
                    Some(Changed::Ended(device)) => self.replies.push((slot, reply, Answer::ChangeDevice(device))),
                    None => return reply.refuse(Refusal::NotFound),
                }
            }
        }
        self.slots.insert(slot, epoch);
    }

    /// The user's devices, all of which the round writes. Those that are signed out are ended.
    async fn devices_of(
        &mut self,
        lane: &Lane,
        slot: Slot,
        epoch: Epoch,
        user: UserId,
    ) -> Result<&mut BTreeMap<DeviceId, StoredDevice>, Refusal> {
        let unknown = match self.devices.entry((slot, user)) {
            Entry::Occupied(known) => return Ok(known.into_mut()),
            Entry::Vacant(unknown) => unknown,
        };
        match lane.store().devices_and_sign_outs(slot, epoch, user).await {
            Ok((devices, sign_outs)) => {
                let settled =
                    |it: StoredDevice| if it.is_signed_out(&sign_outs) { it.ended(DeviceState::Removed) } else { it };
                Ok(unknown.insert(devices.into_iter().map(|it| (it.device, settled(it))).collect()))
            }
            Err(StoreError::NotOwner) => Err(Refusal::NotServing),
            Err(error) => {
                tracing::warn!(error = %clock::chain(&error), "failed to read devices");
                Err(Refusal::StoreUnavailable)
            }
        }
    }

    fn notice(&mut self, slot: Slot, notice: WrittenNotice) {
        let key = (slot, notice.user, notice.conversation);
        match self.notices.get_mut(&key) {
            Some(known) => {
                known.handled = known.handled.max(notice.handled);
                known.muted_until_ms = notice.muted_until_ms.or(known.muted_until_ms);
                known.previews = notice.previews.or(known.previews);
                known.shown = known.shown.max(notice.shown);
                if notice.quiet.is_some() {
                    (known.quiet, known.time_zone) = (notice.quiet, notice.time_zone);
                }
            }
            None => drop(self.notices.insert(key, notice)),
        }
    }

    fn batch(&self) -> NoticeBatch {
        let devices = self.devices.iter().flat_map(|((slot, _), it)| it.values().map(|it| (*slot, it.clone())));
        NoticeBatch {
            slots: self.slots.iter().map(|(&slot, &epoch)| (slot, epoch)).collect(),
            devices: devices.filter(|(slot, _)| self.slots.contains_key(slot)).collect(),
            notices: self.notices.iter().map(|((slot, ..), it)| (*slot, it.clone())).collect(),
            attempts: self.attempts.clone(),
        }
    }

    /// Refuses the requests of slots whose writes were not committed.
    fn drop_slots(&mut self, gone: &HashSet<Slot>, refusal: &Refusal) {
        self.slots.retain(|slot, _| !gone.contains(slot));
        self.devices.retain(|(slot, _), _| !gone.contains(slot));
        self.notices.retain(|(slot, ..), _| !gone.contains(slot));
        self.attempts.retain(|(slot, ..)| !gone.contains(slot));
        self.registered.retain(|(slot, _)| !gone.contains(slot));
        for (_, reply, _) in self.replies.extract_if(.., |(slot, ..)| gone.contains(slot)) {
            reply.refuse(refusal.clone());
        }
    }

    fn refuse(&mut self, refusal: &Refusal) {
        for (_, reply, _) in self.replies.drain(..) {
            reply.refuse(refusal.clone());
        }
    }

    async fn keep(
        &mut self,
        lane: &mut Lane,
        registered: Option<&mpsc::UnboundedSender<NotifyInput>>,
    ) -> anyhow::Result<()> {
        while !self.slots.is_empty() {
            let Err(failure) = lane.keep_notices(&self.batch()).await else { break };
            match lane.recover(failure).await? {
                Recovery::Repeat => {}
                Recovery::Unreachable => {
                    self.refuse(&Refusal::StoreUnavailable);
                    lane.pause().await;
                }
                Recovery::Deposed(slots) => self.drop_slots(&slots.into_iter().collect(), &Refusal::NotServing),
                Recovery::Refused(error) => {
                    tracing::warn!(store = %lane.store_id(), error = %clock::chain(&error), "failed to write notification state");
                    self.refuse(&Refusal::StoreUnavailable);
                    return Ok(());
                }
            }
        }
        if let Some(told) = registered {
            for (slot, user) in self.registered.drain(..) {
                // At the stop of the process nobody is left to be told.
                let _ = told.send(NotifyInput::Registered { slot, user });
            }
        }
        for (_, reply, answer) in self.replies.drain(..) {
            reply.send(answer);
        }
        Ok(())
    }
}

#[derive(Debug, PartialEq, Eq)]
enum Changed {
    Registered(DeviceId),
    Ended(DeviceId),
}

/// `None` where the user has no such device.
fn change_devices(
    devices: &mut BTreeMap<DeviceId, StoredDevice>,
    user: UserId,
    change: DeviceWork,
    now_ms: i64,
) -> Option<Changed> {
    match change {
        DeviceWork::Register(new) => {
            let device = device_id(new.platform.as_str(), &new.token);
            let (platform, state, token) = (new.platform, DeviceState::Active, new.token);
            let (app_version, registered_at_ms, sign_in) = (new.app_version, now_ms, new.sign_in.map(|it| *it));
            devices.insert(
                device,
                StoredDevice {
                    user,
                    device,
                    platform,
                    state,
                    token,
                    app_version,
                    registered_at_ms,
                    sign_in,
                    options: new.options,
                },
            );
            let active = devices.values().filter(|it| it.state == DeviceState::Active);
            let oldest = active.clone().filter(|it| it.device != device).min_by_key(|it| it.registered_at_ms);
            if active.clone().count() > DEVICES_MAX
                && let Some(oldest) = oldest.map(|it| it.device)
            {
                end(devices, oldest, DeviceState::Removed);
            }
            Some(Changed::Registered(device))
        }
        DeviceWork::Remove(device) => end(devices, device, DeviceState::Removed),
        DeviceWork::Deactivate(device) => end(devices, device, DeviceState::Gone),
    }
}

fn end(devices: &mut BTreeMap<DeviceId, StoredDevice>, device: DeviceId, state: DeviceState) -> Option<Changed> {
    let known = devices.get_mut(&device).filter(|it| it.state == DeviceState::Active)?;
    *known = known.clone().ended(state);
    Some(Changed::Ended(device))
}

#[cfg(test)]
mod tests {
    use tertulia_wire::cluster::{NewDevice, Platform};

    use super::*;

    const ANA: UserId = UserId::from_u128(1);

    fn register(token: &str) -> DeviceWork {
        let (platform, token) = (Platform::Android, token.to_owned());
        DeviceWork::Register(NewDevice {
            platform,
            token,
            app_version: "1".to_owned(),
            sign_in: None,
            options: Default::default(),
        })
    }

    #[test]
    fn the_same_token_is_the_same_device_and_the_oldest_makes_room() {
        let mut devices = BTreeMap::new();
        let first = change_devices(&mut devices, ANA, register("0"), 0);
        assert_eq!(change_devices(&mut devices, ANA, register("0"), 1), first);
        for number in 1..=DEVICES_MAX {
            change_devices(&mut devices, ANA, register(&number.to_string()), 10 + number as i64);
        }
        let ended: Vec<&StoredDevice> = devices.values().filter(|it| it.state != DeviceState::Active).collect();
        assert_eq!((ended.len(), devices.len()), (1, DEVICES_MAX + 1));
        assert_eq!((first, ended[0].token.as_str()), (Some(Changed::Registered(ended[0].device)), ""));
    }

    #[test]
    fn a_device_ends_once_and_comes_back_when_it_is_registered_again() {
        let mut devices = BTreeMap::new();
        change_devices(&mut devices, ANA, register("0"), 0);
        let device = *devices.keys().next().expect("one");
        assert_eq!(change_devices(&mut devices, ANA, DeviceWork::Remove(device), 1), Some(Changed::Ended(device)));
        assert_eq!(change_devices(&mut devices, ANA, DeviceWork::Deactivate(device), 1), None);
        change_devices(&mut devices, ANA, register("0"), 2);
        assert_eq!((devices[&device].state, devices[&device].token.as_str()), (DeviceState::Active, "0"));
    }
}
