//! The files of unsent messages. They are stored in their message's transaction, and deleted with its outbox row.

use std::fmt;

use rusqlite::{OptionalExtension, Row, Transaction, TransactionBehavior};
use serde::{Deserialize, Serialize};
use tertulia_client_engine::Order;
use tertulia_shard_map::ConversationId;
use tertulia_wire::{
    client::{Command, FileAttachment, HasContent, MessageContent},
    franking::EncryptedFile,
};

use crate::{
    DecryptState, EnqueueError, MessageId, Reads, Store, StoreError,
    message::Extra,
    outbox::{from_text, to_text},
    sql::{Count, Id, Json},
};

/// The most bytes of files in the outbox, including those of failed messages.
pub const OUTBOX_FILE_BYTES_MAX: u64 = 512 * 1024 * 1024;

/// A file to send.
#[derive(Clone, Default, PartialEq, Eq)]
pub struct NewFile {
    pub name: String,
    /// The media type, such as `image/jpeg`.
    pub content_type: String,
    pub bytes: Vec<u8>,
    /// The width of an image or a video, in pixels.
    pub width: Option<u32>,
    pub height: Option<u32>,
    /// The length of a video or a recording.
    pub duration_ms: Option<u64>,
    /// A small preview that the app has made. Only encrypted files have one.
    pub thumbnail: Option<NewThumbnail>,
    /// Sends the coordinates in a photo, a video or a sound, which are erased otherwise.
    pub keep_location: bool,
}

/// The preview of a file to send.
#[derive(Clone, Default, PartialEq, Eq)]
pub struct NewThumbnail {
    pub content_type: String,
    pub bytes: Vec<u8>,
    pub width: u32,
    pub height: u32,
}

/// A file in the outbox, without its bytes.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct QueuedFile {
    /// The file's index among the message's attachments.
    pub index: usize,
    pub size_bytes: u64,
    pub thumbnail_type: Option<String>,
}

/// The progress of a message's uploads.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Uploading {
    pub encrypts: bool,
    /// The files uploaded so far, in order.
    pub done: Vec<Uploaded>,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Uploaded {
    pub attachment: FileAttachment,
    pub encrypted: Option<EncryptedFile>,
}

const SET_UPLOADING: &str = "UPDATE outbox SET uploading = ?2 WHERE place = ?1";

impl NewFile {
    /// Returns the placeholder attachment that a message shows until the file is uploaded.
    pub fn stand_in(&self) -> FileAttachment {
        FileAttachment {
            key: "outbox".into(),
            name: self.name.clone(),
            content_type: self.content_type.clone(),
            size_bytes: self.bytes.len() as u64,
            width: self.width,
            height: self.height,
            duration_ms: self.duration_ms,
            receipt: None,
        }
    }
}

/// Stores the files of a message, the first of which is its attachment number `first`.
pub fn queue(
    transaction: &Transaction<'_>,
    Order(order): Order,
    first: usize,
    files: &[NewFile],
    uploading: Uploading,
) -> Result<(), EnqueueError> {
    let sum = "SELECT coalesce(sum(length(bytes) + coalesce(length(thumbnail), 0)), 0) FROM outbox_files";
    let Count(held) = transaction.query_row(sum, [], |row| row.get(0))?;
    let size = |file: &NewFile| (file.bytes.len() + file.thumbnail.as_ref().map_or(0, |it| it.bytes.len())) as u64;
    if held + files.iter().map(size).sum::<u64>() > OUTBOX_FILE_BYTES_MAX {
        return Err(EnqueueError::Full);
    }
    for (index, file) in (first..).zip(files) {
        let thumbnail = file.thumbnail.as_ref();
        let values = (
            order,
            Count(index as u64),
            &file.name,
            &file.content_type,
            file.width,
            file.height,
            file.duration_ms.map(Count),
            thumbnail.map(|it| &it.content_type),
            thumbnail.map(|it| it.width),
            thumbnail.map(|it| it.height),
            thumbnail.map(|it| &it.bytes),
            &file.bytes,
        );
        transaction.execute("INSERT INTO outbox_files VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?)", values)?;
    }
    transaction.execute(SET_UPLOADING, (order, Json(uploading)))?;
    Ok(())
}

impl Reads<'_> {
    /// All of a message's content, with its text decrypted. Empty if the message is gone.
    ///
    /// # Errors
    /// If the database fails.
    pub fn content(self, MessageId(id): MessageId) -> Result<MessageContent, StoreError> {
        let find = "SELECT extra, content, reply_to FROM messages WHERE message_id = ?1";
        let read = |row: &Row<'_>| {
            let mut content = Extra::from_column(row.get_ref(0)?.as_str_or_null()?)?.content;
            content.content = row.get(1)?;
            content.reply_to = row.get::<_, Option<Id<_>>>(2)?.map(|Id(id)| id);
            Ok(content)
        };
        Ok(self.connection.prepare_cached(find)?.query_row([id], read).optional()?.unwrap_or_default())
    }

    /// A message's conversation and uploads, or `None` if it has nothing to upload or is gone.
    ///
    /// # Errors
    /// If the database fails.
    pub fn uploading(self, Order(order): Order) -> Result<Option<(ConversationId, Uploading)>, StoreError> {
        let find = "SELECT conversation_id, uploading FROM outbox WHERE place = ?1 AND uploading IS NOT NULL";
        let read = |row: &Row<'_>| Ok((row.get::<_, Id<ConversationId>>(0)?.0, row.get::<_, Json<Uploading>>(1)?.0));
        Ok(self.connection.prepare_cached(find)?.query_row([order], read).optional()?)
    }

    /// The files of an unsent message, in order.
    ///
    /// # Errors
    /// If the database fails.
    pub fn queued_files(self, Order(order): Order) -> Result<Vec<QueuedFile>, StoreError> {
        let list =
            "SELECT position, length(bytes), thumbnail_type FROM outbox_files WHERE place = ?1 ORDER BY position";
        let mut statement = self.connection.prepare_cached(list)?;
        let files = statement.query_map([order], |row| {
            let (Count(index), Count(size_bytes)) = (row.get(0)?, row.get(1)?);
            Ok(QueuedFile { index: index as usize, size_bytes, thumbnail_type: row.get(2)? })
        })?;
        Ok(files.collect::<Result<_, _>>()?)
    }

    /// One file of an unsent message, with its bytes.
    ///
    /// # Errors
    /// If the database fails.
    pub fn queued_file(self, Order(order): Order, index: usize) -> Result<Option<NewFile>, StoreError> {
        let find = "SELECT * FROM outbox_files WHERE place = ?1 AND position = ?2";
        Ok(self.connection.query_row(find, (order, Count(index as u64)), file_of).optional()?)
    }
}

fn file_of(row: &Row<'_>) -> rusqlite::Result<NewFile> {
    let thumbnail = match row.get("thumbnail_type")? {
        Some(content_type) => Some(NewThumbnail {
            content_type,
            bytes: row.get("thumbnail")?,
            width: row.get("thumbnail_width")?,
            height: row.get("thumbnail_height")?,
        }),
        None => None,
    };
    Ok(NewFile {
        name: row.get("name")?,
        content_type: row.get("content_type")?,
        bytes: row.get("bytes")?,
        width: row.get("width")?,
        height: row.get("height")?,
        duration_ms: row.get::<_, Option<Count>>("duration_ms")?.map(|it| it.0),
        thumbnail,
        keep_location: false,
    })
}

impl Store {
    /// Stores the progress of a message's uploads.
    ///
    /// # Errors
    /// If the database fails.
    pub fn set_uploading(&mut self, Order(order): Order, uploading: &Uploading) -> Result<(), StoreError> {
        self.connection.execute(SET_UPLOADING, (order, Json(uploading)))?;
        Ok(())
    }

    /// Takes a refused message back to before its uploads, and before its encryption. Returns false if the outbox has no
    /// files of it.
    ///
    /// # Errors
    /// If the database fails.
    pub fn upload_again(&mut self, order: Order) -> Result<bool, StoreError> {
        let mut stand_ins = Vec::new();
        for queued in self.reads().queued_files(order)? {
            stand_ins.extend(self.reads().queued_file(order, queued.index)?.as_ref().map(NewFile::stand_in));
        }
        let find = "SELECT command, message_id FROM outbox JOIN messages USING (conversation_id, temp_id) \
                    WHERE place = ?1 AND seq IS NULL";
        let read = |row: &Row<'_>| Ok((row.get::<_, String>(0)?, MessageId(row.get(1)?)));
        let found = self.connection.query_row(find, [order.0], read).optional()?;
        let Some((text, id)) = found.filter(|_| !stand_ins.is_empty()) else { return Ok(false) };
        let Command::Send(mut message) = from_text(&text)? else { return Ok(false) };
        let uploading = Uploading { encrypts: message.ciphertext.is_some(), done: Vec::new() };
        if uploading.encrypts {
            message = message.with_content(self.reads().content(id)?);
        }
        message.attachments.truncate(message.attachments.len().saturating_sub(stand_ins.len()));
        message.attachments.extend(stand_ins);
        let transaction = self.connection.transaction_with_behavior(TransactionBehavior::Immediate)?;
        let show = "UPDATE messages SET extra = json_set(extra, '$.attachments', json(?2)), ciphertext = NULL, nonce = NULL, \
                        tag = NULL, key_version = NULL, algorithm = NULL WHERE message_id = ?1";
        transaction.execute(show, (id.0, Json(&message.attachments)))?;
        let again = "UPDATE outbox SET command = ?2, sealed = 0, uploading = ?3 WHERE place = ?1";
        transaction.execute(again, (order.0, to_text(&Command::Send(message)), Json(uploading)))?;
        transaction.commit()?;
        Ok(true)
    }

    /// Replaces a message's stand-ins with its uploaded files. Returns the command, unless it must be encrypted first.
    ///
    /// # Errors
    /// If the message is gone, or the database fails.
    pub fn finish_uploads(
        &mut self,
        Order(order): Order,
        uploaded: Vec<FileAttachment>,
    ) -> Result<Option<Command>, StoreError> {
        let transaction = self.connection.transaction_with_behavior(TransactionBehavior::Immediate)?;
        let find = "SELECT command, uploading ->> 'encrypts' FROM outbox WHERE place = ?1";
        let (text, encrypts): (String, bool) =
            transaction.query_row(find, [order], |row| Ok((row.get(0)?, row.get(1)?)))?;
        let Command::Send(mut message) = from_text(&text)? else {
            return Err(StoreError::unreadable("files without a message"));
        };
        message.attachments.truncate(message.attachments.len().saturating_sub(uploaded.len()));
        message.attachments.extend(uploaded);
        let show = "UPDATE messages SET extra = json_set(extra, '$.attachments', json(?2)), decrypt_state = ?3 \
                    WHERE seq IS NULL AND (conversation_id, temp_id) = (SELECT conversation_id, temp_id FROM outbox WHERE place = ?1)";
        let state = if encrypts { DecryptState::Decrypted } else { DecryptState::NotEncrypted };
        transaction.execute(show, (order, Json(&message.attachments), state.column()))?;
        let command = Command::Send(message);
        let ready = "UPDATE outbox SET command = ?2, sealed = ?3, uploading = NULL WHERE place = ?1";
        transaction.execute(ready, (order, to_text(&command), !encrypts))?;
        transaction.commit()?;
        Ok((!encrypts).then_some(command))
    }
}

/// Omits the name and the bytes, which are private.
impl fmt::Debug for NewFile {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("NewFile").field("size_bytes", &self.bytes.len()).finish_non_exhaustive()
    }
}

/// Omits the bytes, which are private.
impl fmt::Debug for NewThumbnail {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("NewThumbnail").field("size_bytes", &self.bytes.len()).finish_non_exhaustive()
    }
}
