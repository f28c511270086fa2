//! Handles the app's requests about keys.

use std::{collections::BTreeSet, sync::mpsc as reply};

use tertulia_client_encryption::{
    Changes, DeviceState, Encryption, EncryptionError, KnownDevice, RecoveryKey, SafetyNumber, Verification,
};
use tertulia_client_store::Store;
use tertulia_shard_map::{ConversationId, KeyDeviceId, UserId};

use super::{Encrypter, jobs::Job};
use crate::client::ClientError;

pub type Responder<T> = reply::SyncSender<Result<T, ClientError>>;

pub enum KeysRequest {
    Run(Job),
    SetEncrypted {
        conversation: ConversationId,
        peer: Option<UserId>,
        encrypted: bool,
        answer: Responder<()>,
    },
    Devices {
        user: UserId,
        answer: Responder<Vec<KnownDevice>>,
    },
    SafetyNumber {
        user: UserId,
        answer: Responder<SafetyNumber>,
    },
    Verify {
        user: UserId,
        number: String,
        answer: Responder<()>,
    },
    Unverify {
        user: UserId,
        answer: Responder<()>,
    },
    Verification {
        user: UserId,
        answer: Responder<Verification>,
    },
    /// Whether the server has this device's keys.
    Published {
        answer: Responder<()>,
    },
    HasBackup {
        answer: Responder<bool>,
    },
    NotInBackup {
        answer: Responder<Option<u64>>,
    },
    CreateBackup {
        secret: super::BackupSecret,
        answer: Responder<RecoveryKey>,
    },
    RestoreBackup {
        recovery: RecoveryKey,
        answer: Responder<u64>,
    },
    ForgetDevice {
        device: KeyDeviceId,
        pauses_backup: bool,
        answer: Responder<()>,
    },
}

impl KeysRequest {
    /// Whether the request needs the server.
    const fn wants_server(&self) -> bool {
        matches!(
            self,
            Self::Published { .. }
                | Self::HasBackup { .. }
                | Self::CreateBackup { .. }
                | Self::RestoreBackup { .. }
                | Self::ForgetDevice { .. }
        )
    }
}

/// A query about a user's current devices, which cached data cannot answer.
pub struct DeviceQuery {
    about: About,
    look: QueryState,
}

enum About {
    Devices { user: UserId, answer: Responder<Vec<KnownDevice>> },
    SafetyNumber { user: UserId, answer: Responder<SafetyNumber> },
}

/// The progress of the query's request to the server.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum QueryState {
    NotYet,
    Underway,
    Done,
}

impl DeviceQuery {
    const fn user(&self) -> UserId {
        match &self.about {
            About::Devices { user, .. } | About::SafetyNumber { user, .. } => *user,
        }
    }

    fn answer(self, encryption: &Encryption, store: &mut Store) {
        // Send errors are ignored: the caller may have timed out.
        match self.about {
            About::Devices { user, answer } => {
                let devices = encryption.devices(store.connection(), user);
                let _ = answer.send(devices.map_err(ClientError::from));
            }
            About::SafetyNumber { user, answer } => {
                let _ = answer.send(number(encryption, store, user));
            }
        }
    }
}

fn number(encryption: &Encryption, store: &mut Store, user: UserId) -> Result<SafetyNumber, ClientError> {
    let devices = encryption.devices(store.connection(), user)?;
    let is_alone = user == encryption.user();
    if !is_alone && !devices.iter().any(|device| device.state == DeviceState::Known) {
        return Err(ClientError::NotHere("the user has no device with keys"));
    }
    Ok(encryption.safety_number(store.connection(), user)?)
}

impl Encrypter {
    pub fn handle_request(&mut self, request: KeysRequest, store: &mut Store) {
        self.is_due = true;
        if request.wants_server() && self.is_starting() {
            return self.early.push(request);
        }
        match request {
            KeysRequest::Run(job) => job(self, store),
            KeysRequest::SetEncrypted { conversation, peer, encrypted, answer } => {
                let set = store.set_encrypts(conversation, peer, encrypted);
                if set.is_ok() {
                    self.touched.conversation(conversation);
                }
                let _ = answer.send(set.map_err(ClientError::from));
            }
            KeysRequest::Devices { user, answer } => self.question(About::Devices { user, answer }),
            KeysRequest::SafetyNumber { user, answer } => self.question(About::SafetyNumber { user, answer }),
            KeysRequest::Verify { user, number, answer } => {
                let verified = self.encryption.verify(store.connection(), user, &number);
                let _ = answer.send(match verified {
                    Ok(Ok(())) => Ok(()),
                    Ok(Err(error)) => Err(error.into()),
                    Err(error) => Err(error.into()),
                });
            }
            KeysRequest::Unverify { user, answer } => {
                let withdrawn = self.encryption.unverify(store.connection(), user);
                let _ = answer.send(withdrawn.map_err(ClientError::from));
            }
            KeysRequest::Verification { user, answer } => {
                let verification = self.encryption.verification(store.connection(), user);
                let _ = answer.send(verification.map_err(ClientError::from));
            }
            KeysRequest::NotInBackup { answer } => {
                let left = self.encryption.not_in_backup(store.connection());
                let _ = answer.send(left.map_err(ClientError::from));
            }
            KeysRequest::Published { answer } if self.is_erased => {
                let _ = answer.send(Err(EncryptionError::ERASED.into()));
            }
            KeysRequest::CreateBackup { answer, .. } if self.is_erased => {
                let _ = answer.send(Err(EncryptionError::ERASED.into()));
            }
            KeysRequest::RestoreBackup { answer, .. } if self.is_erased => {
                let _ = answer.send(Err(EncryptionError::ERASED.into()));
            }
            KeysRequest::Published { answer } => {
                let published = match &self.refused {
                    Some(error) => Err(ClientError::Refused(error.clone())),
                    None if self.is_published => Ok(()),
                    None => Err(ClientError::Offline),
                };
                let _ = answer.send(published);
            }
            // The remaining requests need a connection, but must work while this device is unpublished, as when the
            // user has too many devices.
            KeysRequest::HasBackup { answer } => match self.server.clone() {
                Some(server) => self.tasks.look_for_backup(server, answer),
                None => drop(answer.send(Err(ClientError::Offline))),
            },
            KeysRequest::CreateBackup { secret, answer } if self.server.is_some() => {
                self.recovery.replace(secret, answer)
            }
            KeysRequest::CreateBackup { answer, .. } => drop(answer.send(Err(ClientError::Offline))),
            KeysRequest::RestoreBackup { recovery, answer } => match self.server.clone() {
                Some(server) => self.tasks.restore(server, recovery, answer),
                None => drop(answer.send(Err(ClientError::Offline))),
            },
            // The server has already removed this device, so only the local keys are left to erase.
            KeysRequest::ForgetDevice { device, answer, .. }
                if self.is_removed && device == self.encryption.device() =>
            {
                let _ = answer.send(self.erase(store).map_err(ClientError::from));
            }
            KeysRequest::ForgetDevice { device, pauses_backup, answer } => match self.server.clone() {
                // There is no key left to sign with.
                Some(server) if self.is_erased => self.tasks.remove(server, device, answer),
                // Sign the removal first, so that it holds even if the server refuses it or only pretends to comply.
                Some(server) => match self.sign_removal(store, device, pauses_backup) {
                    Ok(changes) => {
                        self.announce(changes);
                        self.recovery.reset();
                        self.tasks.remove(server, device, answer);
                    }
                    Err(error) => drop(answer.send(Err(error.into()))),
                },
                None => drop(answer.send(Err(ClientError::Offline))),
            },
        }
    }

    /// The pause comes first, so that a failure cannot leave the device removed and the backup open to it.
    fn sign_removal(
        &mut self,
        store: &mut Store,
        device: KeyDeviceId,
        pauses_backup: bool,
    ) -> Result<Changes, EncryptionError> {
        if pauses_backup {
            self.encryption.pause_backup(store.connection())?;
            self.encryption.remove_recovery(store.connection())?;
        }
        self.encryption.remove(store.connection(), device)
    }

    /// Whether this device is being published, or is fetching its messages or the recovery device's for the first time
    /// on this connection. Requests wait for this, because once a device is removed, its queued messages are refused.
    fn is_starting(&self) -> bool {
        let has_fetched = self.has_fetched && self.recovery.has_caught_up;
        self.is_publishing() || (self.server().is_some() && !has_fetched && !self.is_backing_off())
    }

    /// Handles the requests that arrived while this device was starting, or fails them if there is no connection.
    pub(super) fn answer_early(&mut self, store: &mut Store) {
        if !self.is_starting() {
            std::mem::take(&mut self.early).into_iter().for_each(|request| self.handle_request(request, store));
        }
    }

    fn question(&mut self, about: About) {
        self.questions.push(DeviceQuery { about, look: QueryState::NotYet });
    }

    /// Answers queries once the server has listed the devices, or from stored data if there is no connection.
    pub(super) fn answer_questions(&mut self, store: &mut Store) {
        let Some(server) = self.server.clone() else { return self.give_up_questions(store) };
        if self.is_publishing() {
            return;
        }
        let (known, mut others): (Vec<_>, Vec<_>) =
            std::mem::take(&mut self.questions).into_iter().partition(|question| question.look == QueryState::Done);
        known.into_iter().for_each(|question| question.answer(&self.encryption, store));
        if !others.is_empty() && !self.is_querying {
            self.is_querying = true;
            others.iter_mut().for_each(|question| question.look = QueryState::Underway);
            let mut users: BTreeSet<UserId> = others.iter().map(DeviceQuery::user).collect();
            users.insert(self.encryption.user());
            self.tasks.devices(server, users.into_iter().collect());
        }
        self.questions = others;
    }

    /// Records that the request for devices has succeeded or failed.
    pub(super) fn looked_for_questions(&mut self, is_answered: bool) {
        for question in self.questions.iter_mut().filter(|question| question.look == QueryState::Underway) {
            question.look = if is_answered { QueryState::Done } else { QueryState::NotYet };
        }
    }

    /// Answers the queries from stored data, because the server is not available.
    pub(super) fn give_up_questions(&mut self, store: &mut Store) {
        for question in std::mem::take(&mut self.questions) {
            question.answer(&self.encryption, store);
        }
    }
}
