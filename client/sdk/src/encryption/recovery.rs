//! Looks after the backup that is in use: checks that the server still has it, publishes its recovery device, moves the
//! sessions in that device's queue to the backup, and looks for missing sessions there.
//!
//! One request runs at a time. A message to the recovery device is acknowledged only after the backup has its session.
//!
//! A removed device may have the backup's key, so a removal pauses the backup until the key is replaced. Devices that
//! receive the signed removal stop sending to the recovery device. The backup also gets a new header, which makes the
//! server close the recovery device and so stops all other senders. Its queue stays, as that of a replaced backup does.

use std::{mem::take, time::Duration};

use tertulia_client_encryption::{
    BackupEntry, BackupHeader, DeviceKeys, EncryptionError, NewBackup, Received, RecoveryDevice, RecoveryKey,
};
use tertulia_client_store::{MissingKeys, Store};
use tertulia_shard_map::{KeyDeviceId, QueuePosition, UserId};
use tertulia_wire::client::ErrorCode;
use tokio::time::Instant;

use super::{BackupSecret, Encrypter, Fetch, Responder, RestError, Server, rest::MessagePage};
use crate::{ClientError, changes::ClientEvent, clock::now_ms};

/// How long a request for a new backup may be queued. It is shorter than the caller's timeout, so that no backup is
/// created whose recovery key nobody receives.
const REPLACE_WITHIN: Duration = Duration::from_secs(10 * 60);

/// The most recovery devices that one connection closes, so that a server that keeps showing new ones causes no loop.
const CLOSED_MAX: usize = 32;

/// The result of a request.
pub enum RecoveryResult {
    /// The server's header, which was fetched while the backup with this id was in use.
    Header {
        backup: String,
        found: Result<Option<String>, RestError>,
    },
    /// The server's header, which was fetched while this device used no backup.
    Exists(Result<Option<String>, RestError>),
    Published(Box<RecoveryDevice>, Result<usize, RestError>),
    Messages(Result<MessagePage, RestError>),
    /// The devices of unknown senders in a page.
    Senders {
        users: Vec<UserId>,
        found: Result<Vec<DeviceKeys>, RestError>,
        page: MessagePage,
    },
    Acknowledged(QueuePosition, Result<(), RestError>),
    Entries(Result<Vec<BackupEntry>, RestError>),
    /// The user's devices, as listed after the backup was paused.
    Paused(Result<Vec<DeviceKeys>, RestError>),
}

/// What is known on this connection of the backup in use.
#[derive(Default)]
struct Progress {
    /// The server's header, once it is known to be this backup's.
    header: Option<String>,
    /// The backup's recovery device. It is set once that is published, or known to be closed.
    device: Option<RecoveryDevice>,
    /// Whether the recovery device's queue was read to the end, and no new message was announced since.
    is_collected: bool,
    /// Whether any page of that queue was read.
    has_read: bool,
    taken: QueuePosition,
    acknowledged: QueuePosition,
    /// The missing sessions to look for.
    sought: Vec<String>,
}

#[derive(Default)]
pub struct Recovery {
    progress: Progress,
    is_busy: bool,
    /// Whether the user has a backup that this device does not use. It is asked only once a key is missing.
    has_unopened: Option<bool>,
    /// The recovery devices that this connection has closed. Each is closed once, even if the server goes on listing it.
    closed: Vec<KeyDeviceId>,
    /// Whether the work that is due at the start of a connection is done.
    pub has_caught_up: bool,
    /// Whether the backup in use changed while the request was in flight. Its result is then ignored.
    is_outdated: bool,
    /// The header of the backup whose recovery device the server has refused.
    refused: Option<String>,
    /// Requests for a new backup. They wait until the old recovery device's queue is read, so that the new backup gets its
    /// sessions.
    replacements: Vec<(Instant, BackupSecret, Responder<RecoveryKey>)>,
    /// Callbacks that answer the app once the recovery device is published and its queue is read, or once that fails.
    /// Each is called with `collected`.
    answers: Vec<Box<dyn FnOnce(u64) + Send>>,
    /// The number of new sessions that have come from recovery devices' queues on this connection.
    collected: u64,
}

impl Recovery {
    /// The header of the backup in use, if the server has confirmed it.
    pub fn header(&self) -> Option<String> {
        self.progress.header.clone()
    }

    /// Notes that the recovery device may have new messages, so that its queue is read again.
    pub const fn expect(&mut self) {
        self.progress.is_collected = false;
    }

    /// Starts anew, because the backup in use, or the server's, has changed.
    pub fn reset(&mut self) {
        (self.progress, self.is_outdated) = (Progress::default(), self.is_busy);
        self.has_unopened = None;
    }

    /// Answers all waiting requests of the app now. After a failure they could otherwise wait indefinitely.
    pub fn give_up(&mut self) {
        take(&mut self.replacements).into_iter().for_each(|(.., answer)| drop(answer.send(Err(ClientError::Offline))));
        self.answer();
    }

    fn answer(&mut self) {
        take(&mut self.answers).into_iter().for_each(|answer| answer(self.collected));
    }

    pub fn answer_later<T: Send + 'static>(&mut self, answer: Responder<T>, value: T) {
        self.answers.push(Box::new(move |_| drop(answer.send(Ok(value)))));
    }

    /// Answers a restore once the recovery device's queue is read. The answer is the number of new sessions from the
    /// backup's entries plus those from that queue.
    pub fn answer_restore(&mut self, answer: Responder<u64>, from_entries: u64) {
        let before = self.collected;
        self.answers.push(Box::new(move |collected| drop(answer.send(Ok(from_entries + collected - before)))));
    }

    pub fn replace(&mut self, secret: BackupSecret, answer: Responder<RecoveryKey>) {
        self.expect();
        self.replacements.push((Instant::now() + REPLACE_WITHIN, secret, answer));
    }

    pub fn seek(&mut self, sessions: Vec<String>) {
        if self.progress.header.is_some() && self.progress.sought.is_empty() {
            self.progress.sought = sessions;
        }
    }

    fn start(&mut self, tasks: &mut super::Tasks, request: impl Future<Output = RecoveryResult> + Send + 'static) {
        self.is_busy = true;
        tasks.recovery(request);
    }
}

fn is_paused_header(body: &str) -> bool {
    BackupHeader::from_body(body).is_ok_and(|it| it.is_paused)
}

impl Encrypter {
    /// Whether a restore may bring the keys that this device lacks. `None` until the server has answered that.
    pub fn missing_keys(&mut self, store: &mut Store) -> Result<Option<MissingKeys>, EncryptionError> {
        if self.is_erased || self.encryption.backup_id(store.connection())?.is_some() {
            return Ok(Some(MissingKeys::MayNeverCome));
        }
        self.is_due |= !std::mem::replace(&mut self.lacks_keys, true);
        Ok(self
            .recovery
            .has_unopened
            .map(|has| if has { MissingKeys::MayBeRestored } else { MissingKeys::MayNeverCome }))
    }

    /// Answers once the work that is due for the backup in use is done, or has failed.
    pub fn after_recovery_work(&mut self, answer: Responder<()>) {
        if self.server.is_some() && !self.is_erased {
            self.recovery.answer_later(answer, ());
        } else {
            let _ = answer.send(Ok(()));
        }
    }

    /// Starts the next request, or serves the app's requests that have waited for this work.
    pub(super) fn recover_keys(&mut self, store: &mut Store) -> Result<(), EncryptionError> {
        let Some(server) = self.server.clone() else { return Ok(()) };
        if self.recovery.is_busy || self.is_publishing() || self.is_erased {
            return Ok(());
        }
        let is_stuck = !self.is_published || self.is_backing_off();
        let is_late = self.recovery.replacements.iter().any(|(deadline, ..)| *deadline < Instant::now());
        if is_late || (is_stuck && self.encryption.backup_id(store.connection())?.is_some()) {
            self.recovery.give_up();
            return Ok(());
        }
        if self.is_published && !self.is_backing_off() && self.start_recovery_request(server.clone(), store)? {
            return Ok(());
        }
        if self.is_published && !self.is_backing_off() && !self.recovery.has_caught_up {
            (self.recovery.has_caught_up, self.is_due) = (true, true);
        }
        self.recovery.answer();
        // The sessions that were just collected must reach the old backup before it is replaced.
        if self.is_backing_up {
            return Ok(());
        }
        for (_, secret, answer) in take(&mut self.recovery.replacements) {
            if let BackupSecret::RecoveryKey { key, is_kept: true } = &secret
                && let Err(error) = self.encryption.keep_begun_key(store.connection(), key)
            {
                let _ = answer.send(Err(error.into()));
                continue;
            }
            let known = self.encryption.backup_key(store.connection())?;
            self.tasks.begin_backup(server.clone(), self.encryption.user(), known, secret, answer);
        }
        Ok(())
    }

    /// Returns whether there is work left.
    fn start_recovery_request(&mut self, server: Server, store: &mut Store) -> Result<bool, EncryptionError> {
        if self.start_pause(&server, store)? {
            return Ok(true);
        }
        let Self { recovery, tasks, encryption, lacks_keys, .. } = self;
        let Some(key) = encryption.backup_key(store.connection())? else {
            let asks =
                recovery.has_unopened.is_none() && (*lacks_keys || encryption.begun_key(store.connection())?.is_some());
            if asks {
                recovery.start(tasks, async move { RecoveryResult::Exists(server.backup().await) });
            }
            return Ok(asks);
        };
        let Some(header) = recovery.header() else {
            recovery.start(tasks, async move {
                RecoveryResult::Header { backup: key.backup, found: server.backup().await }
            });
            return Ok(true);
        };
        let is_paused = encryption.is_recovery_removed(store.connection())?;
        if is_paused {
            // No device of the user publishes a recovery device for a paused header, so this one is an intruder's.
            if is_paused_header(&header) && encryption.lists_recovery_of(store.connection(), &header)? {
                self.abandon_backup(store)?;
                return Ok(false);
            }
            recovery.progress.device.get_or_insert_with(|| encryption.recovery_device(&header, &key));
        }
        let Progress { taken, acknowledged, is_collected, .. } = recovery.progress;
        match recovery.progress.device.as_ref().map(|it| it.address.device) {
            None => {
                // The server has other keys for this recovery device. Only a new backup can fix that.
                if recovery.refused.as_ref() == Some(&header) {
                    self.abandon_backup(store)?;
                    return Ok(false);
                }
                let device = Box::new(encryption.recovery_device(&header, &key));
                let upload = encryption.approve_recovery(store.connection(), &device)?;
                recovery.start(tasks, async move {
                    let done = server.publish(device.address.device, &upload).await;
                    RecoveryResult::Published(device, done)
                });
            }
            // Fetch this device's own queue first. A session that arrives there can be verified, and is accepted before
            // a removal of the device that created it.
            Some(_) if !is_collected && self.fetches != Fetch::Nothing => {}
            Some(id) if !is_collected => {
                recovery.progress.is_collected = true;
                recovery.start(tasks, async move {
                    let page = if is_paused {
                        server.messages_if_any(id, taken).await
                    } else {
                        server.messages(id, taken).await
                    };
                    RecoveryResult::Messages(page)
                });
            }
            Some(id) if taken > acknowledged && encryption.not_in_backup(store.connection())? == Some(0) => {
                recovery.start(tasks, async move {
                    RecoveryResult::Acknowledged(taken, server.acknowledge(id, taken).await)
                });
            }
            _ if recovery.progress.sought.is_empty() => return Ok(false),
            _ => {
                let sessions = take(&mut recovery.progress.sought);
                recovery.start(tasks, async move { RecoveryResult::Entries(server.entries_of(&sessions).await) });
            }
        }
        Ok(true)
    }

    /// Pauses the backup at the server, if the removal of its recovery device has been signed, and then fetches the
    /// user's devices to see the effect. This device need not have the backup's key. Returns whether a request was
    /// started.
    fn start_pause(&mut self, server: &Server, store: &mut Store) -> Result<bool, EncryptionError> {
        let removed = match self.recovery.header() {
            Some(header) if self.encryption.is_recovery_removed(store.connection())? => {
                Some(RecoveryDevice::id_of(&header))
            }
            _ => self.encryption.listed_removed_recovery(store.connection())?,
        };
        let closed = &mut self.recovery.closed;
        let Some(removed) = removed.filter(|it| !closed.contains(it) && closed.len() < CLOSED_MAX) else {
            return Ok(false);
        };
        closed.push(removed);
        let (server, user) = (server.clone(), self.encryption.user());
        let pause = async move {
            if let Some(header) = server.backup().await?.filter(|it| removed == RecoveryDevice::id_of(it)) {
                server.pause_backup(&header).await?;
            }
            server.devices(&[user]).await
        };
        self.recovery.start(&mut self.tasks, async move { RecoveryResult::Paused(pause.await) });
        Ok(true)
    }

    pub(super) fn on_recovery_result(
        &mut self,
        result: RecoveryResult,
        store: &mut Store,
        now_ms: i64,
    ) -> Result<(), EncryptionError> {
        self.recovery.is_busy = false;
        if matches!(result, RecoveryResult::Paused(Err(_))) {
            self.recovery.closed.pop();
        }
        if take(&mut self.recovery.is_outdated) {
            return Ok(());
        }
        if let RecoveryResult::Header { found: Ok(Some(body)), .. } | RecoveryResult::Exists(Ok(Some(body))) = &result
            && self.resume_backup(body, store)?
        {
            return Ok(());
        }
        match result {
            RecoveryResult::Header { backup, found: Ok(body) } => {
                let header = body.as_ref().and_then(|it| BackupHeader::from_body(it).ok());
                let Some(header) = header.filter(|it| it.id() == backup) else { return self.abandon_backup(store) };
                let is_signed = self.encryption.is_pause_signed(store.connection(), &backup)?;
                if header.is_paused || is_signed {
                    self.encryption.pause_backup(store.connection())?;
                }
                if header.is_paused && !is_signed {
                    self.announcer.notify(ClientEvent::Devices(self.encryption.user()));
                }
                // An upload that the last connection left unanswered is repeated.
                if !self.is_backing_up {
                    self.encryption.not_backed_up(store.connection())?;
                }
                self.encryption.note_backup_seen(store.connection(), now_ms)?;
                self.recovery.progress.header = body;
                self.recovery.seek(self.encryption.missing_sessions(store.connection(), None)?);
            }
            RecoveryResult::Exists(Ok(body)) => self.recovery.has_unopened = Some(body.is_some()),
            RecoveryResult::Published(device, Ok(_)) => self.recovery.progress.device = Some(*device),
            // The next request shows whether the header has changed meanwhile.
            RecoveryResult::Published(_, Err(RestError::Refused(error))) if error.code == ErrorCode::Conflict => {
                self.recovery.refused = self.recovery.header();
                self.recovery.reset();
            }
            RecoveryResult::Messages(Ok(page)) => {
                let users = self.encryption.strangers(store.connection(), &page.messages)?;
                let Some(server) = self.server.clone().filter(|_| !users.is_empty()) else {
                    return self.collect(&page, store, now_ms);
                };
                self.recovery.start(&mut self.tasks, async move {
                    let found = server.devices(&users).await;
                    RecoveryResult::Senders { users, found, page }
                });
            }
            RecoveryResult::Senders { users, found: Ok(devices), page } => {
                self.store_device_lists(&users, &devices, store, now_ms)?;
                self.collect(&page, store, now_ms)?;
            }
            RecoveryResult::Paused(Ok(devices)) => {
                self.store_device_lists(&[self.encryption.user()], &devices, store, now_ms)?;
                self.recovery.reset();
            }
            RecoveryResult::Acknowledged(position, Ok(())) => self.recovery.progress.acknowledged = position,
            RecoveryResult::Entries(Ok(entries)) => {
                let header = self.recovery.header().and_then(|body| BackupHeader::from_body(&body).ok());
                if let Some((header, key)) = header.zip(self.encryption.backup_key(store.connection())?) {
                    self.encryption.restore(store.connection(), &NewBackup::with_key(header, key), &entries)?;
                    self.is_decrypt_due = true;
                }
            }
            RecoveryResult::Header { found: Err(error), .. }
            | RecoveryResult::Exists(Err(error))
            | RecoveryResult::Published(_, Err(error))
            | RecoveryResult::Messages(Err(error))
            | RecoveryResult::Senders { found: Err(error), .. }
            | RecoveryResult::Acknowledged(_, Err(error))
            | RecoveryResult::Paused(Err(error))
            | RecoveryResult::Entries(Err(error)) => {
                // `not_found` means that the header was replaced, which deleted the recovery device. Start over at
                // once, and back off only if it happens again.
                let is_replaced = matches!(&error, RestError::Refused(error) if error.code == ErrorCode::NotFound);
                if !(is_replaced && self.recovery.progress.has_read) {
                    self.back_off(&error);
                }
                self.recovery.reset();
            }
        }
        Ok(())
    }

    fn collect(&mut self, page: &MessagePage, store: &mut Store, now_ms: i64) -> Result<(), EncryptionError> {
        let Some(mut device) = self.recovery.progress.device.take() else { return Ok(()) };
        let up_to = self.collect_for(&mut device, page, store, now_ms).map(|it| it.0);
        let progress = &mut self.recovery.progress;
        progress.device = Some(device);
        if let Some(up_to) = up_to?.filter(|it| *it > progress.taken) {
            progress.taken = up_to;
            progress.is_collected &= !page.has_more;
        }
        progress.has_read = true;
        Ok(())
    }

    /// Stores the sessions in a page of a recovery device's queue. Returns the position that was reached, and the number of
    /// new sessions.
    pub fn collect_for(
        &mut self,
        device: &mut RecoveryDevice,
        page: &MessagePage,
        store: &mut Store,
        now_ms: i64,
    ) -> Result<(Option<QueuePosition>, u64), EncryptionError> {
        let Received { up_to, changes, sessions, .. } =
            self.encryption.collect(store.connection(), device, &page.messages, now_ms)?;
        self.is_decrypt_due |= up_to.is_some();
        self.recovery.collected += sessions;
        self.announce(changes);
        Ok((up_to, sessions))
    }

    /// Starts to use the backup with this header if this device has created it, but has ended or lost its connection
    /// before the response. Returns whether it has.
    fn resume_backup(&mut self, body: &str, store: &mut Store) -> Result<bool, EncryptionError> {
        let Some(key) = self.encryption.begun_key(store.connection())? else { return Ok(false) };
        let opened = BackupHeader::from_body(body).and_then(|header| NewBackup::open(header, &key));
        let Some(backup) = opened.ok().filter(|it| it.current().is_some()) else { return Ok(false) };
        self.encryption.remove_recovery(store.connection())?;
        self.use_backup(&backup, Some(&key), store)?;
        self.announcer.notify(ClientEvent::Devices(self.encryption.user()));
        Ok(self.encryption.begun_key(store.connection())?.is_none())
    }

    fn abandon_backup(&mut self, store: &mut Store) -> Result<(), EncryptionError> {
        self.encryption.forget_backup(store.connection())?;
        self.recovery.reset();
        self.announcer.notify(ClientEvent::BackupReplaced);
        Ok(())
    }

    /// Starts to use a backup that this device has just created. If the replaced backup could have a recovery device,
    /// `listed` is the user's device list from before the replacement.
    pub(super) fn use_new_backup(
        &mut self,
        backup: &NewBackup,
        unconfirmed: Option<&RecoveryKey>,
        listed: Option<&[DeviceKeys]>,
        store: &mut Store,
    ) -> Result<(), EncryptionError> {
        if let Some(listed) = listed {
            self.store_device_lists(&[self.encryption.user()], listed, store, now_ms())?;
            self.encryption.remove_recovery(store.connection())?;
        }
        self.use_backup(backup, unconfirmed, store)?;
        if backup.header.supplied {
            self.encryption.note_supplied(store.connection())?;
        }
        Ok(())
    }

    pub(super) fn use_backup(
        &mut self,
        backup: &NewBackup,
        unconfirmed: Option<&RecoveryKey>,
        store: &mut Store,
    ) -> Result<(), EncryptionError> {
        self.is_backup_full = false;
        self.recovery.reset();
        self.encryption.use_backup_and_keep(store.connection(), backup, unconfirmed)
    }
}
