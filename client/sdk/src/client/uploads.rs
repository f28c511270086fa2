//! Messages whose files wait in the outbox.

use tertulia_client_encryption::FilePart;
use tertulia_client_store::{MessageId, NewFile};
use tertulia_shard_map::ConversationId;
use tertulia_wire::client::{Command, SendMessage};
use ulid::Ulid;

use super::{Client, ClientError, MessageFile};
use crate::{driver::Request, location::erase_locations};

/// The progress of one file of an unsent message.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[non_exhaustive]
pub struct Upload {
    /// The file's index among the message's attachments.
    pub index: usize,
    pub size_bytes: u64,
    /// The bytes uploaded so far. It returns to 0 if the upload is interrupted.
    pub sent_bytes: u64,
}

impl Client {
    /// Stores a message and its files as pending, also offline. The files are uploaded when its turn comes, encrypted if
    /// the conversation is, and the conversation's later messages wait for it. They follow any `attachments` that the
    /// message has already. [`withdraw`](Self::withdraw) cancels it until the last one is uploaded.
    ///
    /// # Errors
    /// [`ClientError::OutboxFull`] above [`OUTBOX_FILE_BYTES_MAX`](crate::OUTBOX_FILE_BYTES_MAX), if a file is too
    /// large, [`ClientError::LocationNotErased`], or as for [`send`](Self::send). If the cluster refuses a file, the message
    /// fails later.
    pub fn queue_files(
        &self,
        conversation: ConversationId,
        message: SendMessage,
        mut files: Vec<NewFile>,
    ) -> Result<MessageId, ClientError> {
        self.check_files(conversation, &message, &files)?;
        erase_locations(&mut files)?;
        let command = Command::Send(self.addressed(conversation, message)?);
        let (_, message) = self.enqueue_with(conversation, command, Ulid::generate().to_string(), files)?;
        message.ok_or(ClientError::NotHere("internal error: the message has no id"))
    }

    /// The progress of a message's files, or nothing once it is sent. While it changes,
    /// [`ClientEvent::Conversation`](crate::ClientEvent) comes up to four times a second.
    ///
    /// # Errors
    /// If the database cannot be read.
    pub fn uploads(&self, id: MessageId) -> Result<Vec<Upload>, ClientError> {
        let Some(order) = self.order_of(id)? else { return Ok(Vec::new()) };
        self.write(|answer| Request::Uploads { order, answer })?
    }

    /// The base64 ThumbHash of each of a message's attachments. The list can end early, and is empty if none has one.
    ///
    /// # Errors
    /// If the database cannot be read.
    pub fn placeholders(&self, id: MessageId) -> Result<Vec<Option<String>>, ClientError> {
        Ok(self.content(id)?.placeholders)
    }

    pub(super) fn is_uploading(&self, id: MessageId) -> Result<bool, ClientError> {
        let Some(order) = self.order_of(id)? else { return Ok(false) };
        Ok(self.read(|reads| reads.uploading(order))?.is_some())
    }

    /// Marks the files that will be encrypted when they are uploaded.
    pub(super) fn mark_queued(&self, id: MessageId, files: &mut [MessageFile]) -> Result<(), ClientError> {
        let Some(order) = self.order_of(id)? else { return Ok(()) };
        if self.read(|reads| reads.uploading(order))?.is_some_and(|(_, it)| it.encrypts) {
            for queued in self.read(|reads| reads.queued_files(order))? {
                if let Some(file) = files.iter_mut().find(|it| it.index == queued.index) {
                    (file.is_encrypted, file.thumbnail_type) = (true, queued.thumbnail_type);
                }
            }
        }
        Ok(())
    }

    pub(super) fn queued_bytes(
        &self,
        id: MessageId,
        index: usize,
        part: FilePart,
    ) -> Result<Option<Vec<u8>>, ClientError> {
        let Some(order) = self.order_of(id)? else { return Ok(None) };
        Ok(self.read(|reads| reads.queued_file(order, index))?.and_then(|file| match part {
            FilePart::File => Some(file.bytes),
            FilePart::Thumbnail => file.thumbnail.map(|it| it.bytes),
        }))
    }
}
