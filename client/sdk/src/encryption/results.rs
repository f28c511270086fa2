//! Handles the results of network tasks. Each is committed before it takes effect.

use std::time::Duration;

use tertulia_client_encryption::{DeviceKeys, EncryptionError, Received, SendStatus};
use tertulia_client_engine::is_daily_limit;
use tertulia_client_store::Store;
use tertulia_shard_map::UserId;
use tertulia_wire::client::{ErrorCode, ErrorReply};
use tokio::time::Instant;

use super::{
    Blocks, Encrypter, Fetch, RestError, TaskResult,
    rest::{Claimed, EntryPage, MessagePage},
    steps::ENTRIES_MAX,
    tasks::Restoring,
};
use crate::{changes::ClientEvent, clock::now_ms};

/// The delay before background work is retried after the server did not answer.
const RETRY_DELAY: Duration = Duration::from_secs(5);
/// The longest retry delay, even if the server asks for more.
const RETRY_DELAY_MAX: Duration = Duration::from_secs(600);

impl Encrypter {
    /// Handles a task's result.
    ///
    /// # Errors
    /// If the database fails. The result is then dropped and requested again.
    pub fn on_task_result(&mut self, result: TaskResult, store: &mut Store) -> Result<(), EncryptionError> {
        let now_ms = now_ms();
        self.is_due = true;
        match result {
            TaskResult::Published(Ok(left)) => {
                self.is_querying = false;
                // If there are more keys to publish, that comes before any other work.
                self.is_published = !self.encryption.uploaded(store.connection(), left)?;
            }
            TaskResult::Published(Err(error)) => self.not_published(error),
            TaskResult::Devices { users, found } => {
                self.is_querying = false;
                match found {
                    Ok(devices) => {
                        self.store_device_lists(&users, &devices, store, now_ms)?;
                        self.looked_for_questions(true);
                    }
                    Err(RestError::Refused(error)) if is_daily_limit(&error) && self.give_up_on(&users, &error) => {
                        self.give_up_questions(store);
                    }
                    Err(error) => self.not_answered(error, store),
                }
            }
            TaskResult::DeviceIds { order, users, found } => {
                self.is_querying = false;
                match found {
                    Ok(listed) => {
                        self.encryption.expire_changed_lists(store.connection(), &users, &listed)?;
                        self.lists_checked(order, users);
                    }
                    Err(error) => self.not_answered(error, store),
                }
            }
            TaskResult::Keys { mut asked, claimed } => {
                self.is_querying = false;
                match claimed {
                    Ok(Claimed { keys, unavailable }) => {
                        asked.retain(|address| unavailable.iter().all(|it| it.device_id != address.device));
                        self.encryption.begin_sessions(store.connection(), &asked, &keys, now_ms)?;
                        if !unavailable.is_empty() {
                            self.not_answered(RestError::NoAnswer(None), store);
                        }
                    }
                    Err(error) => self.not_answered(error, store),
                }
            }
            TaskResult::Sent { mut messages, results } => {
                self.is_sending = false;
                let (mut results, error) = match results {
                    Ok(results) => (results, RestError::NoAnswer(None)),
                    Err(error) => (Vec::new(), error),
                };
                results.retain(|it| !matches!(it.status, SendStatus::Unavailable | SendStatus::Unknown));
                messages.retain(|id| results.iter().all(|it| it.id != *id));
                self.encryption.sent(store.connection(), &results, now_ms)?;
                if !messages.is_empty() {
                    self.encryption.not_sent(store.connection(), &messages, now_ms)?;
                    self.not_answered(error, store);
                }
            }
            TaskResult::Messages(Ok(page)) => self.has_page(page, store, now_ms)?,
            TaskResult::Messages(Err(error)) | TaskResult::Strangers { found: Err(error), .. } => {
                (self.fetches, self.has_fetched) = (Fetch::Due, true);
                self.back_off(&error);
            }
            TaskResult::Strangers { users, found: Ok(devices), messages, has_more } => {
                self.store_device_lists(&users, &devices, store, now_ms)?;
                self.receive(MessagePage { messages, has_more }, store, now_ms)?;
            }
            TaskResult::Acknowledged | TaskResult::Answered => {}
            TaskResult::Blocked(found) => match (std::mem::replace(&mut self.blocks, Blocks::Unknown), found) {
                (Blocks::Underway, Ok(blocked)) => {
                    self.encryption.hold_requests(store.connection(), &blocked)?;
                    self.blocks = Blocks::Known(blocked);
                }
                (_, Ok(_)) => {}
                (_, Err(error)) => self.back_off(&error),
            },
            TaskResult::Recovery(result) => self.on_recovery_result(result, store, now_ms)?,
            TaskResult::BackupLookedFor { found, answer } => {
                let _ = answer.send(found.map(|header| header.is_some()).map_err(Into::into));
            }
            TaskResult::BackedUp { backup, entries, done } => {
                self.is_backing_up = false;
                self.backed_up(&backup, &entries, done, store)?;
            }
            TaskResult::BackupBegun { recovery, is_kept, backup, listed, answer } => {
                match self.use_new_backup(&backup, is_kept.then_some(&recovery), listed.as_deref(), store) {
                    Ok(()) => self.recovery.answer_later(answer, recovery),
                    Err(error) => drop(answer.send(Err(error.into()))),
                }
            }
            TaskResult::BackupNotBegun { error, answer } => {
                // The server may have started it all the same.
                self.recovery.reset();
                let _ = answer.send(Err(error.into()));
            }
            TaskResult::Restored(restoring, page) => self.restored(restoring, page, store),
            TaskResult::NotRestored { error, answer } => drop(answer.send(Err(error))),
            TaskResult::Removed { device, done, answer } => {
                let is_own = device == self.encryption.device();
                let done = match done {
                    // This device was never published, so the server has nothing to remove.
                    Err(RestError::Refused(error)) if is_own && error.code == ErrorCode::NotFound => Ok(()),
                    done => done,
                };
                let removed = done.map_err(Into::into).and_then(|()| {
                    if is_own {
                        self.erase(store)?;
                    } else {
                        self.encryption.expire_device_list(store.connection(), self.encryption.user())?;
                        // The removal may have made room for this device, so publish again at once.
                        if self.refused.take().is_some() {
                            self.backoff_until = None;
                        }
                    }
                    Ok(())
                });
                let _ = answer.send(removed);
            }
        }
        Ok(())
    }

    fn not_published(&mut self, error: RestError) {
        self.is_querying = false;
        self.back_off(&error);
        let RestError::Refused(error) = error else { return };
        match error.code {
            // Retry later: the next connection has a new token.
            ErrorCode::Unauthorized | ErrorCode::TokenExpired => {
                self.give_up_sealing(&ErrorReply { retryable: true, ..error });
            }
            _ if error.retryable => {}
            ErrorCode::Conflict => {
                self.is_removed = true;
                self.announcer.notify(ClientEvent::DeviceRemoved);
                self.give_up_sealing(&error);
            }
            _ => {
                // Retry rarely: the refusal lasts until the user removes a device, here or elsewhere.
                self.backoff_until = Some(Instant::now() + RETRY_DELAY_MAX);
                self.announcer.notify(ClientEvent::Devices(self.encryption.user()));
                self.give_up_sealing(&error);
                self.refused = Some(error);
            }
        }
    }

    pub(super) fn store_device_lists(
        &mut self,
        users: &[UserId],
        devices: &[DeviceKeys],
        store: &mut Store,
        now_ms: i64,
    ) -> Result<(), EncryptionError> {
        let changes = self.encryption.store_device_lists(store.connection(), users, devices, now_ms)?;
        self.announce(changes);
        Ok(())
    }

    /// Fails the requests that someone waits for, and retries the rest later.
    fn not_answered(&mut self, error: RestError, store: &mut Store) {
        self.back_off(&error);
        let error = match error {
            RestError::Refused(error) => ErrorReply { retryable: true, ..error },
            RestError::NoAnswer(_) => {
                ErrorReply::new(ErrorCode::Unavailable, "failed to exchange keys with the server")
            }
        };
        self.give_up_sealing(&error);
        self.give_up_questions(store);
    }

    pub(super) fn back_off(&mut self, error: &RestError) {
        tracing::debug!(%error, "key request failed");
        let pause = match error {
            RestError::Refused(error) => error.retry_after_ms.map(Duration::from_millis),
            RestError::NoAnswer(_) => None,
        };
        self.backoff_until = Some(Instant::now() + pause.unwrap_or_default().clamp(RETRY_DELAY, RETRY_DELAY_MAX));
    }

    fn has_page(&mut self, page: MessagePage, store: &mut Store, now_ms: i64) -> Result<(), EncryptionError> {
        let strangers = self.encryption.strangers(store.connection(), &page.messages)?;
        match self.server.clone() {
            Some(server) if !strangers.is_empty() => self.tasks.strangers(server, strangers, page),
            _ => self.receive(page, store, now_ms)?,
        }
        Ok(())
    }

    fn receive(&mut self, page: MessagePage, store: &mut Store, now_ms: i64) -> Result<(), EncryptionError> {
        let received = self.encryption.receive(store.connection(), &page.messages, now_ms);
        if received.is_err() {
            self.fetches = Fetch::Due;
        }
        let Received { up_to, changes, touched, .. } = received?;
        // Only the header shows whether another device has paused the backup, or has replaced it.
        if changes.users.contains(&self.encryption.user()) && self.encryption.is_recovery_removed(store.connection())? {
            self.recovery.reset();
        }
        self.announce(changes);
        self.touched.merge(touched);
        self.is_decrypt_due = true;
        let (Some(up_to), Some(server)) = (up_to, self.server()) else {
            self.fetched();
            return Ok(());
        };
        self.tasks.acknowledge(server.clone(), self.encryption.device(), up_to);
        if page.has_more {
            self.tasks.fetch(server, self.encryption.device(), up_to);
        } else {
            self.fetched();
        }
        Ok(())
    }

    /// Handles the result of uploading backup entries. The server takes all or none, so if the backup is full, the
    /// batch is halved to find those that fit.
    fn backed_up(
        &mut self,
        backup: &str,
        entries: &[String],
        done: Result<(), RestError>,
        store: &mut Store,
    ) -> Result<(), EncryptionError> {
        let Err(error) = done else {
            self.entries_at_once = (self.entries_at_once * 2).min(ENTRIES_MAX);
            return self.encryption.backed_up(store.connection(), backup, entries);
        };
        let is_full = matches!(&error, RestError::Refused(error) if error.code == ErrorCode::LimitReached);
        if is_full && entries.len() == 1 {
            self.encryption.mark_backup_full(store.connection(), backup, entries)?;
            if !std::mem::replace(&mut self.is_backup_full, true) {
                self.announcer.notify(ClientEvent::BackupFull);
            }
            return Ok(());
        }
        self.encryption.not_backed_up(store.connection())?;
        if is_full {
            self.entries_at_once = (entries.len() as u32 / 2).max(1);
        } else if matches!(&error, RestError::Refused(error) if error.code == ErrorCode::Conflict) {
            // The backup was replaced, here or on another device.
            self.recovery.reset();
        } else {
            self.back_off(&error);
        }
        Ok(())
    }

    fn restored(&mut self, mut restoring: Restoring, page: Result<EntryPage, RestError>, store: &mut Store) {
        let page = match page {
            Ok(page) => page,
            Err(error) => return drop(restoring.answer.send(Err(error.into()))),
        };
        match self.encryption.restore(store.connection(), &restoring.backup, &page.entries) {
            Ok(count) => restoring.count += count,
            Err(error) => return drop(restoring.answer.send(Err(error.into()))),
        }
        self.is_decrypt_due = true;
        restoring.after = page.entries.last().map(|entry| entry.id.clone());
        match self.server.clone() {
            Some(server) if page.has_more && restoring.after.is_some() => self.tasks.restore_more(server, restoring),
            _ => match self.use_backup(&restoring.backup, None, store) {
                Ok(()) => self.recovery.answer_restore(restoring.answer, restoring.count),
                Err(error) => drop(restoring.answer.send(Err(error.into()))),
            },
        }
    }
}

#[cfg(test)]
mod tests {
    use std::assert_matches;

    use tertulia_client_encryption::{Encryption, PickleKey};
    use tertulia_client_engine::{Input, SealFailure};
    use tertulia_client_store::Draft;
    use tertulia_shard_map::DirectPair;
    use tertulia_wire::client::{Command, SendMessage};

    use super::*;
    use crate::{
        changes::Announcer,
        client::ClientError,
        encryption::KeysRequest,
        tls::{self, Trust},
    };

    #[tokio::test]
    async fn with_too_many_devices_the_app_is_notified_and_can_remove_one() {
        let ana = UserId::from_u128(1);
        let mut store = Store::in_memory(ana).unwrap();
        let encryption = Encryption::open(store.connection(), ana, PickleKey::random()).unwrap();
        let tls = tls::config(&Trust::default()).unwrap();
        let mut encrypter = Encrypter::new(encryption, None, &tls, Announcer::new()).unwrap();
        let mut changes = encrypter.announcer.observe();
        encrypter.online("ws://127.0.0.1:9/v1/ws", "a token", tertulia_shard_map::InstallationId::from_u128(1));
        let refused = ErrorReply::new(ErrorCode::LimitReached, "too many devices");
        encrypter.on_task_result(TaskResult::Published(Err(RestError::Refused(refused.clone()))), &mut store).unwrap();
        assert_eq!(changes.next().await, Some(ClientEvent::Devices(ana)));

        let (answer, answered) = std::sync::mpsc::sync_channel(1);
        encrypter.handle_request(KeysRequest::Published { answer }, &mut store);
        assert_matches!(answered.try_recv(), Ok(Err(ClientError::Refused(error))) if error == refused);
        let (answer, answered) = std::sync::mpsc::sync_channel(1);
        let device = tertulia_shard_map::KeyDeviceId::from_u128(7);
        encrypter.handle_request(
            KeysRequest::ForgetDevice { device, pauses_backup: false, answer: answer.clone() },
            &mut store,
        );
        assert!(answered.try_recv().is_err(), "the server is asked");
        encrypter.on_task_result(TaskResult::Removed { device, done: Ok(()), answer }, &mut store).unwrap();
        assert!(answered.try_recv().unwrap().is_ok());
        encrypter.run_turn(&mut store).unwrap();
        assert!(encrypter.is_publishing(), "at once");
    }

    #[tokio::test]
    async fn an_explicit_device_list_request_bypasses_the_cache() {
        let [ana, bea] = [1, 2].map(UserId::from_u128);
        let mut store = Store::in_memory(ana).unwrap();
        let encryption = Encryption::open(store.connection(), ana, PickleKey::random()).unwrap();
        let tls = tls::config(&Trust::default()).unwrap();
        let mut encrypter = Encrypter::new(encryption, None, &tls, Announcer::new()).unwrap();
        encrypter.online("ws://127.0.0.1:9/v1/ws", "a token", tertulia_shard_map::InstallationId::from_u128(1));
        encrypter.is_published = true;
        for _ in 0..2 {
            let (answer, answered) = std::sync::mpsc::sync_channel(1);
            encrypter.handle_request(KeysRequest::Devices { user: bea, answer }, &mut store);
            encrypter.run_turn(&mut store).unwrap();
            assert!(answered.try_recv().is_err(), "what was said a moment ago does not do");
            let users = vec![ana, bea];
            encrypter.on_task_result(TaskResult::Devices { users, found: Ok(Vec::new()) }, &mut store).unwrap();
            encrypter.run_turn(&mut store).unwrap();
            assert!(answered.try_recv().is_ok());
        }
    }

    #[tokio::test]
    async fn a_rejected_token_defers_a_message_instead_of_failing_it() {
        let [ana, bea] = [1, 2].map(UserId::from_u128);
        let mut store = Store::in_memory(ana).unwrap();
        let encryption = Encryption::open(store.connection(), ana, PickleKey::random()).unwrap();
        let tls = tls::config(&Trust::default()).unwrap();
        let mut encrypter = Encrypter::new(encryption, None, &tls, Announcer::new()).unwrap();
        let message = SendMessage { to: Some(bea), content: Some("hola".into()), ..SendMessage::default() };
        let conversation = DirectPair::new(ana, bea).conversation_id();
        let draft = Draft { conversation, command: Command::Send(message), encrypts: true };
        let (command, _) = store.enqueue(draft, "t1", 5).unwrap();
        encrypter.seal(command.order, &store);
        let refused = ErrorReply::new(ErrorCode::Unauthorized, "because");
        encrypter.on_task_result(TaskResult::Published(Err(RestError::Refused(refused))), &mut store).unwrap();
        let (inputs, _) = encrypter.take();
        assert_matches!(&inputs[..], [Input::NotSealed { failure: SealFailure::Later(_), .. }]);
    }
}
