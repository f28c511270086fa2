//! Sends and downloads files. In an encrypted conversation, the files are encrypted too.
//!
//! These calls block until the transfer ends, and hold the file in memory. They encrypt and decrypt on the caller's
//! thread, so the client keeps running meanwhile.

use std::time::Duration;

use tertulia_client_encryption::{FilePart, NewFile, decrypt_file, encrypt_file};
use tertulia_client_store::{ENCRYPTED_FILE_TYPE, Message, MessageId, is_encrypted_file};
use tertulia_shard_map::{ConversationId, Seq};
use tertulia_wire::{
    client::{ErrorCode, ErrorReply, FileAttachment, SendMessage},
    franking::EncryptedFile,
    limits::CONTENT_TYPE_BYTES,
};

use super::{Client, ClientError};
use crate::{
    clock::now_ms,
    encryption::{KeysRequest, Progress, RestError, Server, TRANSFER_TIMEOUT},
    location::erase_locations,
};

/// The largest file that is sent or downloaded, with its thumbnail. The cluster's own limit is usually lower.
pub const FILE_BYTES_MAX: usize = 256 * 1024 * 1024;
/// The largest thumbnail. Apps download thumbnails without being asked to.
pub const THUMBNAIL_BYTES_MAX: usize = 256 * 1024;
/// Room for the authentication tags of a file and its thumbnail.
const TAGS_BYTES: usize = 32;

/// A file of a message, as its sender described it. The name and the type are the sender's choice: treat them as
/// untrusted input.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct MessageFile {
    /// The file's index among the message's attachments.
    pub index: usize,
    pub name: String,
    pub content_type: String,
    pub size_bytes: u64,
    pub width: Option<u32>,
    pub height: Option<u32>,
    pub duration_ms: Option<u64>,
    /// If false, the server can read the file, and could have added it.
    pub is_encrypted: bool,
    /// The media type of its thumbnail, if it has one.
    pub thumbnail_type: Option<String>,
}

impl MessageFile {
    fn plain(index: usize, attachment: &FileAttachment) -> Self {
        let FileAttachment { name, content_type, size_bytes, width, height, duration_ms, .. } = attachment.clone();
        let (is_encrypted, thumbnail_type) = (false, None);
        Self { index, name, content_type, size_bytes, width, height, duration_ms, is_encrypted, thumbnail_type }
    }

    fn encrypted(index: usize, described: &EncryptedFile) -> Self {
        let EncryptedFile { name, file, thumbnail, duration_ms, .. } = described.clone();
        Self {
            index,
            name,
            content_type: file.content_type,
            size_bytes: file.size_bytes,
            width: file.width,
            height: file.height,
            duration_ms,
            is_encrypted: true,
            thumbnail_type: thumbnail.map(|it| it.content_type),
        }
    }
}

impl Client {
    /// Uploads files, and then sends a message with them like [`send_message`](Self::send_message). In an encrypted
    /// conversation the server sees only how many files there are and their sizes. Unlike
    /// [`queue_files`](Self::queue_files), this needs a connection and never stores the files on the device.
    ///
    /// # Errors
    /// If there is no connection, the server refuses a file, or as for [`queue_files`](Self::queue_files). No message is
    /// sent then.
    pub fn send_files(
        &self,
        conversation: ConversationId,
        mut message: SendMessage,
        mut files: Vec<NewFile>,
    ) -> Result<MessageId, ClientError> {
        self.check_files(conversation, &message, &files)?;
        erase_locations(&mut files)?;
        let encrypts = self.encrypts(conversation)?;
        let mut encrypted = Vec::new();
        for file in files {
            if encrypts {
                let (described, object) = encrypt_file(file);
                encrypted.push((self.upload("encrypted".into(), ENCRYPTED_FILE_TYPE.into(), object)?, described));
            } else {
                let NewFile { name, content_type, bytes, width, height, duration_ms, .. } = file;
                let uploaded = self.upload(name, content_type, bytes)?;
                message.attachments.push(FileAttachment { width, height, duration_ms, ..uploaded });
            }
        }
        if self.encrypts(conversation)? != encrypts {
            return Err(ClientError::NotHere(
                "encryption was turned on or off during the upload: send the files again",
            ));
        }
        for (uploaded, described) in encrypted {
            message.attachments.push(self.attach(uploaded, described)?);
        }
        self.send_message(conversation, message)
    }

    /// Returns a message's files. An encrypted file is left out while its message cannot be decrypted.
    ///
    /// # Errors
    /// If the message is not on this device, or the database cannot be read.
    pub fn files(&self, id: MessageId) -> Result<Vec<MessageFile>, ClientError> {
        let (message, keys) = self.with_file_keys(id)?;
        let file = |(index, attachment): (usize, &FileAttachment)| match key_of(&keys, attachment) {
            Some(described) => Some(MessageFile::encrypted(index, described)),
            None => (!is_encrypted_file(attachment)).then(|| MessageFile::plain(index, attachment)),
        };
        let mut files: Vec<_> = message.content.attachments.iter().enumerate().filter_map(file).collect();
        self.mark_queued(id, &mut files)?;
        Ok(files)
    }

    /// Downloads one of a message's [`files`](Self::files), or only its thumbnail. An encrypted file is returned only
    /// if every byte is what its sender encrypted. A file in the outbox is read from there.
    ///
    /// # Errors
    /// [`ClientError::Tampered`] if it was changed or cut short. Also if there is no such file or no connection.
    pub fn download(&self, id: MessageId, index: usize, part: FilePart) -> Result<Vec<u8>, ClientError> {
        if let Some(bytes) = self.queued_bytes(id, index, part)? {
            return Ok(bytes);
        }
        let (message, keys) = self.with_file_keys(id)?;
        let seq = message.seq.ok_or(ClientError::NotHere("the message is not sent yet"))?;
        let attachment = message.content.attachments.get(index).ok_or(ClientError::NotHere("there is no such file"))?;
        let described = key_of(&keys, attachment);
        let size_bytes = match described {
            Some(described) => part.range(described).map(|range| range.end),
            None if is_encrypted_file(attachment) => return Err(ClientError::NotHere(NO_KEY)),
            None => (part == FilePart::File).then_some(attachment.size_bytes),
        };
        let size_bytes = size_bytes.ok_or(ClientError::NotHere("the file has no thumbnail"))?;
        let max_bytes = TAGS_BYTES + if part == FilePart::File { FILE_BYTES_MAX } else { THUMBNAIL_BYTES_MAX };
        let size_bytes = usize::try_from(size_bytes).ok().filter(|size| *size <= max_bytes);
        let size_bytes = size_bytes.ok_or(ClientError::NotHere("the file is too large to be downloaded"))?;
        let event = (message.conversation, seq);
        let bytes = self.transfer(move |server| async move { server.download(event, index, size_bytes).await })?;
        match described {
            Some(described) => Ok(decrypt_file(described, part, bytes)?),
            None => Ok(bytes),
        }
    }

    /// The attachments with which a message is forwarded. The keys of encrypted files go into the new message.
    pub(super) fn forwarded_files(
        &self,
        id: MessageId,
        to: ConversationId,
    ) -> Result<Vec<FileAttachment>, ClientError> {
        if self.is_uploading(id)? {
            return Err(ClientError::NotHere("the message's files are not uploaded yet"));
        }
        let (mut message, keys) = self.with_file_keys(id)?;
        if let Some(seq) = message.seq {
            name_source(&mut message.content.attachments, message.conversation, seq);
        }
        let forward = |attachment: FileAttachment| match key_of(&keys, &attachment) {
            Some(_) if !self.encrypts(to)? => {
                Err(ClientError::NotHere("an encrypted file can be forwarded only to an encrypted conversation"))
            }
            Some(described) => self.attach(attachment, described.clone()),
            None if is_encrypted_file(&attachment) => Err(ClientError::NotHere(NO_KEY)),
            None => Ok(attachment),
        };
        message.content.attachments.into_iter().map(forward).collect()
    }

    /// Validates the message and its files before anything is uploaded.
    pub(super) fn check_files(
        &self,
        to: ConversationId,
        message: &SendMessage,
        files: &[NewFile],
    ) -> Result<(), ClientError> {
        let mut trial = SendMessage { temp_id: "trial".into(), ..self.addressed(to, message.clone())? };
        for file in files {
            let thumbnail_bytes = file.thumbnail.as_ref().map_or(0, |it| it.bytes.len());
            let is_too_large = thumbnail_bytes > THUMBNAIL_BYTES_MAX
                || file.bytes.len() + thumbnail_bytes > FILE_BYTES_MAX
                || file.thumbnail.as_ref().is_some_and(|it| it.content_type.len() > CONTENT_TYPE_BYTES);
            if is_too_large {
                let message =
                    format!("a file can have at most {FILE_BYTES_MAX} bytes, and a thumbnail {THUMBNAIL_BYTES_MAX}");
                return Err(ClientError::Refused(ErrorReply::new(ErrorCode::BadRequest, message)));
            }
            trial.attachments.push(file.stand_in());
        }
        trial.validate().map(drop).map_err(ClientError::Refused)
    }

    fn with_file_keys(&self, id: MessageId) -> Result<(Message, Vec<EncryptedFile>), ClientError> {
        self.with_keys(move |keys, store| {
            let message = store.reads().message(id)?.ok_or(ClientError::NotHere("there is no such message"))?;
            if message.content.attachments.is_empty() {
                return Ok((message, Vec::new()));
            }
            let files = keys.encryption().files(store.connection(), &message)?;
            Ok((message, files))
        })
    }

    fn attach(&self, uploaded: FileAttachment, described: EncryptedFile) -> Result<FileAttachment, ClientError> {
        self.with_keys(move |keys, store| {
            Ok(keys.encryption().attach(store.connection(), uploaded, described, now_ms())?)
        })
    }

    fn upload(&self, name: String, content_type: String, bytes: Vec<u8>) -> Result<FileAttachment, ClientError> {
        self.transfer(move |server| async move {
            server.upload(&name, &content_type, bytes, Progress::default(), TRANSFER_TIMEOUT).await
        })
    }

    fn transfer<T, F>(&self, request: impl FnOnce(Server) -> F + Send + 'static) -> Result<T, ClientError>
    where
        T: Send + 'static,
        F: Future<Output = Result<T, RestError>> + Send + 'static,
    {
        // The extra minute is for the requests to the router before and after the transfer.
        let limit = TRANSFER_TIMEOUT + Duration::from_secs(60);
        self.keys(limit, |answer| KeysRequest::Run(Box::new(move |keys, _| keys.request(answer, request))))
    }
}

const NO_KEY: &str = "the file cannot be decrypted on this device";

/// Adds their message to receipts that name none, as those from 0.6.0. The server forwards a file only from a message
/// that the user can read.
pub(super) fn name_source(files: &mut [FileAttachment], conversation: ConversationId, seq: Seq) {
    for receipt in files.iter_mut().filter_map(|file| file.receipt.as_mut()).filter(|it| !it.contains('.')) {
        *receipt = format!("{receipt}.{conversation}.{seq}");
    }
}

fn key_of<'a>(keys: &'a [EncryptedFile], attachment: &FileAttachment) -> Option<&'a EncryptedFile> {
    keys.iter().find(|file| file.attachment_key == attachment.key)
}
