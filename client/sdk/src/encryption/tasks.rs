//! Network requests. Each runs as its own task, and returns its result to the client's thread.

use std::{collections::BTreeSet, sync::mpsc as reply};

use tertulia_client_encryption::{
    BackupEntry, BackupHeader, DeviceAddress, DeviceIds, DeviceKeys, DeviceMessage, DeviceUpload, EntryKey, NewBackup,
    RecoveryDevice, RecoveryKey, RecoveryKeyError, SendResult, WaitingMessage,
};
use tertulia_client_engine::Order;
use tertulia_shard_map::{DeviceMessageId, KeyDeviceId, QueuePosition, UserId};
use tokio::task::JoinSet;

use super::{
    recovery::RecoveryResult,
    rest::{Claimed, EntryPage, MessagePage, RestError, Server},
};
use crate::{client::ClientError, fault};

type Responder<T> = reply::SyncSender<Result<T, ClientError>>;

/// The result of a task.
pub enum TaskResult {
    Published(Result<usize, RestError>),
    Devices {
        users: Vec<UserId>,
        found: Result<Vec<DeviceKeys>, RestError>,
    },
    /// The ids of the devices of a group's members, which the command `order` waits for.
    DeviceIds {
        order: Order,
        users: Vec<UserId>,
        found: Result<Vec<DeviceIds>, RestError>,
    },
    /// The devices of unknown senders who wrote to this device.
    Strangers {
        users: Vec<UserId>,
        found: Result<Vec<DeviceKeys>, RestError>,
        messages: Vec<WaitingMessage>,
        has_more: bool,
    },
    Keys {
        asked: Vec<DeviceAddress>,
        claimed: Result<Claimed, RestError>,
    },
    Sent {
        messages: Vec<DeviceMessageId>,
        results: Result<Vec<SendResult>, RestError>,
    },
    Messages(Result<MessagePage, RestError>),
    Acknowledged,
    /// The task has answered the app itself.
    Answered,
    BackedUp {
        backup: String,
        entries: Vec<String>,
        done: Result<(), RestError>,
    },
    Blocked(Result<BTreeSet<UserId>, RestError>),
    Recovery(RecoveryResult),
    BackupLookedFor {
        found: Result<Option<String>, RestError>,
        answer: Responder<bool>,
    },
    BackupBegun {
        recovery: RecoveryKey,
        is_kept: bool,
        backup: NewBackup,
        /// The user's device list from before the replacement, if the replaced backup could have a recovery device.
        listed: Option<Vec<DeviceKeys>>,
        answer: Responder<RecoveryKey>,
    },
    BackupNotBegun {
        error: RestError,
        answer: Responder<RecoveryKey>,
    },
    Restored(Restoring, Result<EntryPage, RestError>),
    NotRestored {
        error: ClientError,
        answer: Responder<u64>,
    },
    Removed {
        device: KeyDeviceId,
        done: Result<(), RestError>,
        answer: Responder<()>,
    },
}

/// The secret that will open a new backup.
pub enum BackupSecret {
    /// A new key for the user. With `is_kept`, this device keeps it until the user has confirmed it.
    RecoveryKey { key: RecoveryKey, is_kept: bool },
    /// A secret that the app supplies. The backup is created only if the server still has the header `replaced`.
    /// `known` is the key of that older backup, if available.
    Supplied { secret: RecoveryKey, replaced: Option<String>, known: Option<EntryKey> },
}

/// A restore of the backup in progress.
pub struct Restoring {
    pub backup: NewBackup,
    pub count: u64,
    pub after: Option<String>,
    pub answer: Responder<u64>,
}

/// Tasks of one connection.
pub struct Tasks {
    running: JoinSet<TaskResult>,
}

impl Tasks {
    pub fn new() -> Self {
        Self { running: JoinSet::new() }
    }

    pub async fn next(&mut self) -> Option<TaskResult> {
        self.running.join_next().await.and_then(fault::resume_panic)
    }

    pub fn is_empty(&self) -> bool {
        self.running.is_empty()
    }

    /// Runs a request whose result only the app needs.
    pub fn answer<T: Send + 'static>(
        &mut self,
        answer: Responder<T>,
        request: impl Future<Output = Result<T, RestError>> + Send + 'static,
    ) {
        self.running.spawn(async move {
            let _ = answer.send(request.await.map_err(Into::into));
            TaskResult::Answered
        });
    }

    pub fn publish(&mut self, server: Server, device: KeyDeviceId, upload: DeviceUpload) {
        self.running.spawn(async move { TaskResult::Published(server.publish(device, &upload).await) });
    }

    pub fn devices(&mut self, server: Server, users: Vec<UserId>) {
        self.running.spawn(async move {
            let found = server.devices(&users).await;
            TaskResult::Devices { users, found }
        });
    }

    pub fn device_ids(&mut self, server: Server, order: Order, users: Vec<UserId>) {
        self.running.spawn(async move {
            let found = server.device_ids(&users).await;
            TaskResult::DeviceIds { order, users, found }
        });
    }

    pub fn strangers(&mut self, server: Server, users: Vec<UserId>, page: MessagePage) {
        let MessagePage { messages, has_more } = page;
        self.running.spawn(async move {
            let found = server.devices(&users).await;
            TaskResult::Strangers { users, found, messages, has_more }
        });
    }

    pub fn claim(&mut self, server: Server, asked: Vec<DeviceAddress>) {
        self.running.spawn(async move {
            let claimed = server.claim(&asked).await;
            TaskResult::Keys { asked, claimed }
        });
    }

    pub fn send(&mut self, server: Server, messages: Vec<DeviceMessage>) {
        self.running.spawn(async move {
            let results = server.send(&messages).await;
            TaskResult::Sent { messages: messages.iter().map(|message| message.id).collect(), results }
        });
    }

    pub fn fetch(&mut self, server: Server, device: KeyDeviceId, after: QueuePosition) {
        self.running.spawn(async move { TaskResult::Messages(server.messages(device, after).await) });
    }

    pub fn acknowledge(&mut self, server: Server, device: KeyDeviceId, up_to: QueuePosition) {
        self.running.spawn(async move {
            // If this fails, the messages are delivered again and dropped as duplicates.
            if let Err(error) = server.acknowledge(device, up_to).await {
                tracing::debug!(%error, "failed to acknowledge to-device messages");
            }
            TaskResult::Acknowledged
        });
    }

    pub fn blocked(&mut self, server: Server) {
        self.running.spawn(async move { TaskResult::Blocked(server.blocked().await) });
    }

    pub fn recovery(&mut self, request: impl Future<Output = RecoveryResult> + Send + 'static) {
        self.running.spawn(async move { TaskResult::Recovery(request.await) });
    }

    pub fn look_for_backup(&mut self, server: Server, answer: Responder<bool>) {
        self.running.spawn(async move { TaskResult::BackupLookedFor { found: server.backup().await, answer } });
    }

    pub fn back_up(&mut self, server: Server, (backup, header): (String, String), entries: Vec<BackupEntry>) {
        self.running.spawn(async move {
            let done = server.back_up(&entries, &header).await;
            TaskResult::BackedUp { backup, entries: entries.into_iter().map(|entry| entry.id).collect(), done }
        });
    }

    /// Starts a new backup. `known` opens the existing one, if any.
    pub fn begin_backup(
        &mut self,
        server: Server,
        user: UserId,
        known: Option<EntryKey>,
        secret: BackupSecret,
        answer: Responder<RecoveryKey>,
    ) {
        let is_kept = matches!(secret, BackupSecret::RecoveryKey { is_kept: true, .. });
        self.running.spawn(async move {
            match begin_backup(&server, user, secret, known).await {
                Ok((recovery, backup, listed)) => TaskResult::BackupBegun { recovery, is_kept, backup, listed, answer },
                Err(error) => TaskResult::BackupNotBegun { error, answer },
            }
        });
    }

    /// Starts a restore: fetches the header, then the first page.
    pub fn restore(&mut self, server: Server, recovery: RecoveryKey, answer: Responder<u64>) {
        self.running.spawn(async move {
            let opened = match server.backup().await {
                Ok(Some(body)) => open(&body, &recovery).map_err(ClientError::from),
                Ok(None) => Err(ClientError::NotHere("there is no backup")),
                Err(error) => Err(error.into()),
            };
            match opened {
                Ok(backup) => {
                    let page = server.entries(None).await;
                    TaskResult::Restored(Restoring { backup, count: 0, after: None, answer }, page)
                }
                Err(error) => TaskResult::NotRestored { error, answer },
            }
        });
    }

    pub fn restore_more(&mut self, server: Server, restoring: Restoring) {
        self.running.spawn(async move {
            let page = server.entries(restoring.after.as_deref()).await;
            TaskResult::Restored(restoring, page)
        });
    }

    pub fn remove(&mut self, server: Server, device: KeyDeviceId, answer: Responder<()>) {
        self.running.spawn(async move {
            let done = server.remove(device).await;
            TaskResult::Removed { device, done, answer }
        });
    }
}

/// Replaces the backup, also an unreadable one.
async fn begin_backup(
    server: &Server,
    user: UserId,
    secret: BackupSecret,
    known: Option<EntryKey>,
) -> Result<(RecoveryKey, NewBackup, Option<Vec<DeviceKeys>>), RestError> {
    let is_supplied = matches!(secret, BackupSecret::Supplied { .. });
    let (recovery, replaced, known) = match secret {
        BackupSecret::RecoveryKey { key, .. } => (key, server.backup().await?, known),
        BackupSecret::Supplied { secret, replaced, known: given } => (secret, replaced, given.or(known)),
    };
    let listed = if replaced.is_some() { Some(server.devices(&[user]).await?) } else { None };
    let body = replaced.as_deref().unwrap_or_default();
    let mut backup = match BackupHeader::from_body(body) {
        Ok(mut older) => {
            older.closed.get_or_insert_with(|| RecoveryDevice::id_of(body));
            NewBackup::replacing(&recovery, older, known)
        }
        Err(_) => NewBackup::begin(&recovery),
    };
    backup.header.supplied = is_supplied;
    backup.header.at_ms = Some(crate::clock::now_ms());
    server.begin_backup(&backup.header.to_body(), replaced.as_deref()).await?;
    Ok((recovery, backup, listed))
}

fn open(header: &str, recovery: &RecoveryKey) -> Result<NewBackup, RecoveryKeyError> {
    NewBackup::open(BackupHeader::from_body(header)?, recovery)
}
