//! Files, which are encrypted where the conversation is.

use tertulia_client::{FilePart, MessageId, SendMessage};

use crate::{
    MessageDraft,
    client::{Fallible, TertuliaClient, id},
};

/// A file to send.
#[derive(Clone, uniffi::Record)]
pub struct NewFile {
    pub name: String,
    /// The media type, such as `image/jpeg`.
    pub content_type: String,
    pub data: Vec<u8>,
    #[uniffi(default = None)]
    pub width: Option<u32>,
    #[uniffi(default = None)]
    pub height: Option<u32>,
    #[uniffi(default = None)]
    pub duration_ms: Option<u64>,
    /// Sent only with an encrypted file.
    #[uniffi(default = None)]
    pub thumbnail: Option<NewThumbnail>,
    /// A ThumbHash in base64, to show while the image loads. Not sent with an encrypted file.
    #[uniffi(default = None)]
    pub placeholder: Option<String>,
    /// Sends the coordinates in a photo, a video or a sound, which are erased otherwise.
    #[uniffi(default = false)]
    pub keep_location: bool,
}

/// The progress of one file of an unsent message.
#[derive(Debug, Clone, uniffi::Record)]
pub struct Upload {
    /// The file's index among the message's attachments.
    pub index: u32,
    pub size_bytes: u64,
    /// It returns to 0 if the upload is interrupted.
    pub sent_bytes: u64,
}

/// A preview of a file, made by the app: at most 256 KiB.
#[derive(Clone, uniffi::Record)]
pub struct NewThumbnail {
    pub content_type: String,
    pub data: Vec<u8>,
    pub width: u32,
    pub height: u32,
}

/// A file of a message. Its sender chose the name and the type, so treat them as untrusted input.
#[derive(Debug, Clone, uniffi::Record)]
pub struct MessageFile {
    /// The file's index among the message's attachments.
    pub index: u32,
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

impl From<NewFile> for tertulia_client::NewFile {
    fn from(it: NewFile) -> Self {
        let NewFile {
            name,
            content_type,
            data: bytes,
            width,
            height,
            duration_ms,
            thumbnail,
            keep_location,
            placeholder: _,
        } = it;
        let thumbnail = thumbnail.map(|NewThumbnail { content_type, data: bytes, width, height }| {
            tertulia_client::NewThumbnail { content_type, bytes, width, height }
        });
        Self { name, content_type, bytes, width, height, duration_ms, thumbnail, keep_location }
    }
}

impl From<tertulia_client::MessageFile> for MessageFile {
    fn from(it: tertulia_client::MessageFile) -> Self {
        let tertulia_client::MessageFile {
            index,
            name,
            content_type,
            size_bytes,
            width,
            height,
            duration_ms,
            is_encrypted,
            thumbnail_type,
        } = it;
        let index = index as u32;
        Self { index, name, content_type, size_bytes, width, height, duration_ms, is_encrypted, thumbnail_type }
    }
}

fn with_files(draft: MessageDraft, files: Vec<NewFile>) -> Fallible<(SendMessage, Vec<tertulia_client::NewFile>)> {
    let mut message = draft.read()?;
    if files.iter().any(|file| file.placeholder.is_some()) {
        message.placeholders = vec![None; message.attachments.len()];
        message.placeholders.extend(files.iter().map(|file| file.placeholder.clone()));
    }
    Ok((message, files.into_iter().map(Into::into).collect()))
}

#[uniffi::export]
impl TertuliaClient {
    // --- Files ---

    /// Stores a message and its files as pending, also offline, and returns its local id. The files are uploaded in the
    /// conversation's order, encrypted if it is. `withdraw` cancels the message.
    pub fn queue_files(&self, conversation_id: String, draft: MessageDraft, files: Vec<NewFile>) -> Fallible<i64> {
        let (message, files) = with_files(draft, files)?;
        Ok(self.0.queue_files(id(&conversation_id)?, message, files)?.0)
    }

    /// The progress of a message's files, or nothing once it is sent. Read it again when its conversation changes.
    pub fn uploads(&self, message_id: i64) -> Fallible<Vec<Upload>> {
        let uploads = self.0.uploads(MessageId(message_id))?.into_iter();
        Ok(uploads
            .map(|it| Upload { index: it.index as u32, size_bytes: it.size_bytes, sent_bytes: it.sent_bytes })
            .collect())
    }

    /// The base64 ThumbHash of one of a message's files, if it has one.
    pub fn placeholder(&self, message_id: i64, index: u32) -> Fallible<Option<String>> {
        Ok(self.0.placeholders(MessageId(message_id))?.into_iter().nth(index as usize).flatten())
    }

    /// Uploads files, encrypted if the conversation is, and sends a message with them. Returns its local id. Needs a
    /// connection, and blocks until the upload ends.
    pub fn send_files(&self, conversation_id: String, draft: MessageDraft, files: Vec<NewFile>) -> Fallible<i64> {
        let (message, files) = with_files(draft, files)?;
        Ok(self.0.send_files(id(&conversation_id)?, message, files)?.0)
    }

    /// A message's files with their real names and types. Encrypted ones are left out while the message is unreadable.
    pub fn files(&self, message_id: i64) -> Fallible<Vec<MessageFile>> {
        Ok(self.0.files(MessageId(message_id))?.into_iter().map(MessageFile::from).collect())
    }

    /// Downloads a file, or reads it from the outbox. Fails with the code `tampered` if
    /// an encrypted file was changed or cut short.
    pub fn download(&self, message_id: i64, index: u32) -> Fallible<Vec<u8>> {
        Ok(self.0.download(MessageId(message_id), index as usize, FilePart::File)?)
    }

    /// Like `download`, for only the file's thumbnail.
    pub fn download_thumbnail(&self, message_id: i64, index: u32) -> Fallible<Vec<u8>> {
        Ok(self.0.download(MessageId(message_id), index as usize, FilePart::Thumbnail)?)
    }
}
