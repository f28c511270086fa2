//! Handles calls about notifications, from routers and workers.

use std::sync::Arc;

use tertulia_runtime::{PeerName, clock};
use tertulia_shard_map::Slot;
use tertulia_wire::{
    Open,
    cluster::{
        DeviceRecord, DeviceWork, MINUTES_PER_DAY, NewDevice, Notification, NotificationRead, NotificationSettings,
        QuietHours, Refusal, SetNotifications, Unneeded, call,
    },
    limits::{APP_VERSION_BYTES, DEVICE_TOKEN_BYTES},
};

use super::{Shared, mailboxes::unread_rows};
use crate::{
    cluster::slots::Serving,
    errors,
    jobs::notify::{Item, NotificationNeed},
    store::{NoticeFacts, StoredDevice},
    time_zones,
};

pub(super) async fn devices(
    shared: Arc<Shared>,
    slot: Slot,
    serving: Serving,
    read: call::Devices,
) -> Result<Vec<DeviceRecord>, Refusal> {
    let devices = shared.store(serving)?.devices(slot, serving.epoch, read.user).await;
    Ok(devices.map_err(|error| shared.refusal(&error))?.into_iter().map(record).collect())
}

pub(super) async fn settings(
    shared: Arc<Shared>,
    slot: Slot,
    serving: Serving,
    read: call::NotificationSettings,
) -> Result<NotificationSettings, Refusal> {
    let stored = shared.store(serving)?.notices(slot, serving.epoch, read.user, clock::unix_ms()).await;
    let stored = stored.map_err(|error| shared.refusal(&error))?;
    Ok(NotificationSettings { quiet: stored.quiet, mutes: stored.mutes, preferences: Open::new(stored.preferences) })
}

pub(super) fn record(device: StoredDevice) -> DeviceRecord {
    let StoredDevice { device, platform, app_version, registered_at_ms, options, .. } = device;
    DeviceRecord { device, platform, app_version, registered_at_ms, options }
}

pub(super) fn check_device(peer: PeerName, change: &DeviceWork) -> Result<(), Refusal> {
    match (change, peer) {
        (DeviceWork::Register(NewDevice { token, app_version, .. }), PeerName::Router(_)) => {
            // Reject invalid text now, because in the store it would fail the whole batch.
            let fits = |text: &str, bytes: usize| text.len() <= bytes && !text.contains('\0');
            if token.is_empty() || !fits(token, DEVICE_TOKEN_BYTES) {
                return Err(Refusal::Invalid(format!(
                    "a device token must have 1 to {DEVICE_TOKEN_BYTES} bytes and no NUL character"
                )));
            }
            if !fits(app_version, APP_VERSION_BYTES) {
                return Err(Refusal::Invalid(format!(
                    "an app version must have at most {APP_VERSION_BYTES} bytes and no NUL character"
                )));
            }
            Ok(())
        }
        (DeviceWork::Remove(_), PeerName::Router(_)) | (DeviceWork::Deactivate(_), PeerName::Worker(_)) => Ok(()),
        _ => Err(Refusal::Forbidden),
    }
}

pub(super) fn check_settings(change: &SetNotifications) -> Result<(), Refusal> {
    if change.preferences.value().time_zone.is_some_and(|zone| time_zones::utc_offset(&zone, 0).is_none()) {
        let why = "`time_zone`: expected an IANA name such as Europe/Madrid; or send only `utc_offset`";
        return Err(Refusal::Invalid(why.to_owned()));
    }
    let is_in_day = |it: QuietHours| it.from_minute < MINUTES_PER_DAY && it.to_minute < MINUTES_PER_DAY;
    let is_zone = |it: QuietHours| it.utc_offset.unsigned_abs() < MINUTES_PER_DAY;
    match (change.quiet, change.mute) {
        (Some(quiet), _) if !is_in_day(quiet) || !is_zone(quiet) => {
            Err(Refusal::Invalid(format!("quiet hours and their UTC offset must be below {MINUTES_PER_DAY} minutes")))
        }
        (_, Some(mute)) if mute.until_ms < 0 => {
            Err(Refusal::Invalid("a mute's end time must not be negative".to_owned()))
        }
        _ => Ok(()),
    }
}

/// Whether the notification is still needed and, if so, the user's devices.
pub(super) async fn notification(
    shared: Arc<Shared>,
    slot: Slot,
    serving: Serving,
    read: NotificationRead,
) -> Result<Notification, Refusal> {
    let NotificationRead { user, conversation, seq, sender, mentioned, revived } = read;
    let unneeded = |why| Ok(Notification::Unneeded(why));
    let store = shared.stores.get(&serving.store).ok_or(Refusal::Internal)?;
    // This also flushes, so that the query sees the user's latest read mark.
    let (unread, _) = unread_rows(&shared, (slot, serving), user).await?;
    let facts = store.notice_facts(slot, serving.epoch, user, conversation, sender).await;
    let (facts, devices) = facts.map_err(|error| shared.refusal(&error))?;
    // Two kinds of job can be needed although the tracker does not know them: a retried dead letter, and a job that a
    // former owner queued for a message that has not been redelivered here yet.
    let may_be_unknown = shared.notify.is_on() && (revived || facts.last_seq < seq);
    match shared.notify.wants(Item { slot, user, conversation, seq }).await {
        Some(NotificationNeed::Wanted) => {}
        Some(NotificationNeed::Replaced) if !mentioned && !revived => return unneeded(Unneeded::Seen),
        Some(NotificationNeed::Unneeded | NotificationNeed::Replaced) if !may_be_unknown => {
            return unneeded(Unneeded::Seen);
        }
        Some(NotificationNeed::Unneeded | NotificationNeed::Replaced | NotificationNeed::Unsure) => {
            if is_acknowledged(&shared, &read).await? {
                return unneeded(Unneeded::Seen);
            }
        }
        None => return Err(Refusal::NotServing),
    }
    if facts.read_seq >= seq {
        return unneeded(Unneeded::Seen);
    }
    if let Some(why) = reason_against(facts, mentioned, clock::unix_ms()) {
        return unneeded(why);
    }
    if devices.is_empty() {
        return unneeded(Unneeded::NoDevice);
    }
    let devices: Vec<_> = devices.into_iter().map(StoredDevice::for_worker).collect();
    // Record the notification before it is sent, so that a read in between still withdraws it.
    if devices.iter().any(|it| it.takes_withdrawals()) {
        shared.notify.shown((serving.epoch, serving.store), Item { slot, user, conversation, seq });
    }
    let badge = unread.iter().map(|row| row.span.unread).sum();
    Ok(Notification::Wanted { devices, badge, hides_previews: facts.hides_previews })
}

/// Asks the conversation's owner whether the user has received the message.
async fn is_acknowledged(shared: &Shared, read: &NotificationRead) -> Result<bool, Refusal> {
    match shared.peers.marks(read.conversation, read.user).await {
        Ok(Some(member)) => Ok(member.delivered_seq.max(member.read_seq) >= read.seq),
        Ok(None) => Ok(true),
        Err(error) => {
            tracing::debug!(error = %errors::chain(&*error), "failed to read a member's receipts");
            Err(Refusal::NotServing)
        }
    }
}

fn reason_against(facts: NoticeFacts, mentioned: bool, now_ms: i64) -> Option<Unneeded> {
    if facts.disabled {
        Some(Unneeded::NoDevice)
    } else if facts.blocked {
        Some(Unneeded::Blocked)
    } else if facts.quiet.include(now_ms) {
        Some(Unneeded::QuietHours)
    } else if facts.muted_until_ms > now_ms && !mentioned || !facts.notify.admits(mentioned) {
        Some(Unneeded::Muted)
    } else {
        None
    }
}

#[cfg(test)]
mod tests {
    use tertulia_shard_map::{DeviceId, NodeId, RouterId, Seq, WorkerId};
    use tertulia_wire::{client::Notify, cluster::Platform};

    use super::*;

    #[test]
    fn a_mention_overrides_a_mute_but_not_the_choice_of_nothing_quiet_hours_or_a_block() {
        let quiet = QuietHours::default();
        let open = NoticeFacts {
            muted_until_ms: 0,
            quiet,
            blocked: false,
            disabled: false,
            read_seq: Seq::ZERO,
            last_seq: Seq::ZERO,
            hides_previews: false,
            notify: Notify::All,
        };
        let muted = NoticeFacts { muted_until_ms: 100, ..open };
        let quiet = NoticeFacts { quiet: QuietHours { from_minute: 0, to_minute: 1, utc_offset: 0 }, ..open };
        let blocked = NoticeFacts { blocked: true, ..open };
        for (facts, plain, mentioned) in [
            (open, None, None),
            (muted, Some(Unneeded::Muted), None),
            (NoticeFacts { notify: Notify::Mentions, ..open }, Some(Unneeded::Muted), None),
            (NoticeFacts { notify: Notify::Nothing, ..open }, Some(Unneeded::Muted), Some(Unneeded::Muted)),
            (quiet, Some(Unneeded::QuietHours), Some(Unneeded::QuietHours)),
            (blocked, Some(Unneeded::Blocked), Some(Unneeded::Blocked)),
            (NoticeFacts { disabled: true, ..open }, Some(Unneeded::NoDevice), Some(Unneeded::NoDevice)),
        ] {
            assert_eq!((reason_against(facts, false, 99), reason_against(facts, true, 99)), (plain, mentioned));
        }
        assert_eq!(reason_against(muted, false, 100), None, "the mute is over");
    }

    #[test]
    fn only_routers_register_or_remove_devices_and_only_workers_deactivate_them() {
        let (router, worker) = (PeerName::Router(RouterId::new(1)), PeerName::Worker(WorkerId::new(1)));
        let device = DeviceId::from_u128(1);
        let new = |token: &str, version: &str| {
            let (token, app_version) = (token.to_owned(), version.to_owned());
            DeviceWork::Register(NewDevice {
                platform: Platform::Ios,
                token,
                app_version,
                sign_in: None,
                options: Open::default(),
            })
        };
        assert_eq!(check_device(router, &new("t", "")), Ok(()));
        assert_eq!(check_device(router, &DeviceWork::Remove(device)), Ok(()));
        assert_eq!(check_device(worker, &DeviceWork::Deactivate(device)), Ok(()));
        let node = PeerName::Node(NodeId::new(1));
        for (peer, change) in [
            (worker, new("t", "")),
            (worker, DeviceWork::Remove(device)),
            (router, DeviceWork::Deactivate(device)),
            (node, new("t", "")),
        ] {
            assert_eq!(check_device(peer, &change), Err(Refusal::Forbidden));
        }
        let (long, longer) = ("v".repeat(APP_VERSION_BYTES + 1), "t".repeat(DEVICE_TOKEN_BYTES + 1));
        for bad in [new("", ""), new("a\0", ""), new("t", &long), new(&longer, "")] {
            assert!(matches!(check_device(router, &bad), Err(Refusal::Invalid(_))), "{bad:?}");
        }
    }
}
