//! Uploads the files of a message when its turn in the outbox has come.
//!
//! To the engine this is a part of sealing, so the conversation's later commands wait, and failures are retried like
//! any other. Each finished file is committed: after a restart or a lost connection only the current one starts again.

use std::{collections::BTreeMap, time::Duration};

use tertulia_client_encryption::encrypt_file;
use tertulia_client_engine::{Input, Order, SealFailure};
use tertulia_client_store::{ENCRYPTED_FILE_TYPE, NewFile, StoreError, Uploaded, Uploading};
use tertulia_wire::client::{ErrorCode, ErrorReply, FileAttachment};
use tokio::{
    task::{AbortHandle, JoinSet, spawn_blocking},
    time::{Instant, sleep},
};

use super::{Driver, explain};
use crate::{
    changes::ClientEvent,
    client::{ClientError, Upload},
    clock::now_ms,
    encryption::{Progress, RestError, Server},
    fault,
};

/// The most concurrent uploads. Each holds its file in memory.
const TRANSFERS_MAX: usize = 2;
/// The most messages that upload at once. It is half of the engine's outbox commands in flight, so that files never
/// block the texts of other conversations.
const MESSAGES_MAX: usize = 8;
const PROGRESS_EVERY: Duration = Duration::from_millis(250);
/// An upload may take as long as it advances. It starts again after this long without a byte.
const STALL_TIMEOUT: Duration = Duration::from_secs(120);
/// A cluster forgets an unfinished upload after a day.
const UPLOAD_TIMEOUT: Duration = Duration::from_secs(24 * 60 * 60);

type Ended = (Order, Result<Uploaded, RestError>);

#[derive(Default)]
pub(super) struct Uploads {
    /// The messages that the engine waits for.
    messages: BTreeMap<Order, Option<Transfer>>,
    pub tasks: JoinSet<Ended>,
    inputs: Vec<Input>,
}

/// An upload in progress. Dropping it cancels the upload.
struct Transfer {
    task: AbortHandle,
    progress: Progress,
}

impl Drop for Transfer {
    fn drop(&mut self) {
        self.task.abort();
    }
}

impl Uploads {
    /// Cancels all uploads, and hands their messages back to the engine. It retries each once its conversation is up to
    /// date.
    pub fn offline(&mut self) {
        self.tasks = JoinSet::new();
        for order in std::mem::take(&mut self.messages).into_keys() {
            self.postpone(order, "not connected");
        }
    }

    fn postpone(&mut self, order: Order, why: &str) {
        self.fail(order, SealFailure::Later(ErrorReply::new(ErrorCode::Unavailable, why)));
    }

    fn fail(&mut self, order: Order, failure: SealFailure) {
        self.messages.remove(&order);
        self.inputs.push(Input::NotSealed { order, failure });
    }
}

impl Driver {
    /// Makes a command ready to be sent: uploads its files, encrypts it, or both.
    pub(super) fn prepare(&mut self, order: Order) {
        match self.store.reads().uploading(order) {
            Ok(None) => self.encrypter.seal(order, &self.store),
            Ok(Some(_)) if self.uploads.messages.len() >= MESSAGES_MAX => {
                self.uploads.postpone(order, "waiting for other uploads");
            }
            Ok(Some(_)) => drop(self.uploads.messages.insert(order, None)),
            Err(error) => self.upload_not_stored(order, &error),
        }
    }

    /// Uploads the files of a message again, or lets it fail with the server's error if the outbox lacks them.
    pub(super) fn upload_again(&mut self, order: Order, error: ErrorReply) {
        match self.store.upload_again(order) {
            Ok(true) => return self.prepare(order),
            Ok(false) => {}
            Err(cause) => self.announcer.notify(ClientEvent::StorageFailed { reason: explain(&cause) }),
        }
        self.uploads.fail(order, SealFailure::Never(error));
    }

    /// Starts the uploads that are due, and returns the inputs for the engine.
    pub(super) fn advance_uploads(&mut self) -> Vec<Input> {
        // Check running uploads first, because a cancelled one frees a slot for a waiting one.
        let mut messages: Vec<_> = self.uploads.messages.iter().map(|(order, it)| (it.is_none(), *order)).collect();
        messages.sort_unstable();
        for (_, order) in messages {
            if let Err(error) = self.advance(order) {
                self.upload_not_stored(order, &error);
            }
        }
        std::mem::take(&mut self.uploads.inputs)
    }

    fn advance(&mut self, order: Order) -> Result<(), ClientError> {
        let Some((conversation, mut uploading)) = self.store.reads().uploading(order)? else {
            // The message was withdrawn, or its conversation was deleted.
            self.uploads.messages.remove(&order);
            return Ok(());
        };
        if !uploading.encrypts && (self.setup.always_encrypt || self.store.reads().encrypts(conversation)?) {
            uploading = Uploading { encrypts: true, done: Vec::new() };
            self.uploads.messages.insert(order, None);
            self.store.set_uploading(order, &uploading)?;
        }
        if matches!(self.uploads.messages.get(&order), Some(Some(_))) {
            return Ok(());
        }
        let Some(next) = self.store.reads().queued_files(order)?.into_iter().nth(uploading.done.len()) else {
            self.touched.conversation(conversation);
            return self.finish_uploads(order, uploading.done);
        };
        let has_room = self.uploads.messages.values().flatten().count() < TRANSFERS_MAX;
        if let Some(server) = self.encrypter.connected().filter(|_| has_room)
            && let Some(file) = self.store.reads().queued_file(order, next.index)?
        {
            let (progress, announcer, encrypts) = (Progress::default(), self.announcer.clone(), uploading.encrypts);
            let counter = progress.clone();
            let task = self.uploads.tasks.spawn(async move {
                let advanced = move || announcer.notify(ClientEvent::Conversation(conversation));
                tokio::select! {
                    uploaded = upload(server, file, encrypts, counter.clone()) => (order, uploaded),
                    () = stalled(counter.clone(), advanced) => (order, Err(RestError::NoAnswer(None))),
                }
            });
            self.uploads.messages.insert(order, Some(Transfer { task, progress }));
        }
        Ok(())
    }

    fn finish_uploads(&mut self, order: Order, done: Vec<Uploaded>) -> Result<(), ClientError> {
        let mut attachments = Vec::new();
        for Uploaded { attachment, encrypted } in done {
            attachments.push(match encrypted {
                Some(file) => {
                    self.encrypter.encryption().attach(self.store.connection(), attachment, file, now_ms())?
                }
                None => attachment,
            });
        }
        match self.store.finish_uploads(order, attachments)? {
            Some(command) => self.uploads.inputs.push(Input::Sealed { order, command }),
            None => self.encrypter.seal(order, &self.store),
        }
        self.uploads.messages.remove(&order);
        Ok(())
    }

    pub(super) fn upload_ended(&mut self, ended: Option<(tokio::task::Id, Ended)>) {
        let Some((task, (order, result))) = ended else { return };
        // A task can end just before it is cancelled.
        if self.uploads.messages.get_mut(&order).and_then(|it| it.take_if(|it| it.task.id() == task)).is_none() {
            return;
        }
        match result {
            Ok(uploaded) => {
                if let Err(error) = self.keep_upload(order, uploaded) {
                    self.upload_not_stored(order, &error);
                }
            }
            Err(error) => self.uploads.fail(order, error.into_failure()),
        }
    }

    fn keep_upload(&mut self, order: Order, uploaded: Uploaded) -> Result<(), StoreError> {
        let Some((conversation, mut uploading)) = self.store.reads().uploading(order)? else { return Ok(()) };
        uploading.done.push(uploaded);
        self.touched.conversation(conversation);
        self.store.set_uploading(order, &uploading)
    }

    fn upload_not_stored(&mut self, order: Order, error: &dyn std::error::Error) {
        self.announcer.notify(ClientEvent::StorageFailed { reason: explain(error) });
        self.uploads.postpone(order, "the database cannot be read or written");
    }

    pub(super) fn uploads_of(&self, order: Order) -> Result<Vec<Upload>, StoreError> {
        let files = self.store.reads().queued_files(order)?;
        let done = self.store.reads().uploading(order)?.map_or(files.len(), |(_, it)| it.done.len());
        let transfer = self.uploads.messages.get(&order).and_then(Option::as_ref);
        let uploads = files.into_iter().enumerate().map(|(number, file)| {
            let underway = transfer.filter(|_| number == done).map_or(0, |it| it.progress.sent_bytes());
            let sent_bytes = if number < done { file.size_bytes } else { underway.min(file.size_bytes) };
            Upload { index: file.index, size_bytes: file.size_bytes, sent_bytes }
        });
        Ok(uploads.collect())
    }
}

async fn upload(server: Server, file: NewFile, encrypts: bool, progress: Progress) -> Result<Uploaded, RestError> {
    if encrypts {
        let encrypted = fault::resume_panic(spawn_blocking(move || encrypt_file(file)).await);
        let (described, object) = encrypted.ok_or(RestError::NoAnswer(None))?;
        let attachment = server.upload("encrypted", ENCRYPTED_FILE_TYPE, object, progress, UPLOAD_TIMEOUT).await?;
        return Ok(Uploaded { attachment, encrypted: Some(described) });
    }
    let NewFile { name, content_type, bytes, width, height, duration_ms, .. } = file;
    let stored = server.upload(&name, &content_type, bytes, progress, UPLOAD_TIMEOUT).await?;
    Ok(Uploaded { attachment: FileAttachment { width, height, duration_ms, ..stored }, encrypted: None })
}

/// Reports progress, and returns when there has been none for [`STALL_TIMEOUT`].
async fn stalled(progress: Progress, advanced: impl Fn()) {
    let (mut sent_bytes, mut since) = (0, Instant::now());
    while since.elapsed() < STALL_TIMEOUT {
        sleep(PROGRESS_EVERY).await;
        if progress.sent_bytes() > sent_bytes {
            (sent_bytes, since) = (progress.sent_bytes(), Instant::now());
            advanced();
        }
    }
}
