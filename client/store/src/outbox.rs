//! Stores the user's commands. One transaction makes a command visible and queues it, before anything is sent.

use rusqlite::{OptionalExtension, Transaction, TransactionBehavior, named_params};
use tertulia_client_engine::{Order, OutboxCommand, Payload};
use tertulia_shard_map::{ConversationId, EventId, UserId};
use tertulia_wire::{
    ENCRYPTED_FILE_TYPE, ReactionChange,
    client::{
        ClientEventKind, Command, ConversationChange, ConversationKind, ErrorCode, ErrorReply, FileAttachment, Format,
        SendMessage, SettingsChange, UpdateConversation, decode_commands, encode_commands,
    },
};

use crate::{
    Store, StoreError, Touched,
    commit::kind_column as conversation_kind_column,
    files::{self, NewFile, Uploading},
    kept::Drafts,
    message::{DecryptState, Extra, MessageId, PENDING, kind_column},
    policy,
    sql::{Count, Id},
};

/// The most commands in the outbox, including failed ones.
pub const OUTBOX_MAX: u64 = 10_000;

/// A command of the user's that has no `temp_id` yet.
#[derive(Debug, Clone, PartialEq)]
pub struct Draft {
    pub conversation: ConversationId,
    /// The command, with an empty `temp_id` that the store fills in.
    pub command: Command,
    /// Whether its content is to be encrypted before it is sent.
    pub encrypts: bool,
}

impl Draft {
    /// The change of the settings that turns encryption on for all members.
    pub fn encryption_on(conversation: ConversationId) -> Self {
        let settings = Some(SettingsChange { encryption_on: Some(true), ..SettingsChange::default() });
        let change = ConversationChange { settings, ..ConversationChange::default() };
        let command = Command::Update(UpdateConversation::new(conversation, String::new(), change));
        Self { conversation, command, encrypts: false }
    }
}

#[derive(Debug, thiserror::Error)]
pub enum EnqueueError {
    /// The server would refuse the command.
    #[error("{0:?}")]
    Invalid(ErrorReply),
    /// The command creates no event, so it does not belong in the outbox.
    #[error("the command {0} does not create an event")]
    NotAnEvent(&'static str),
    #[error("the outbox is full: {OUTBOX_MAX} commands, or too many bytes of files, are pending")]
    Full,
    #[error(transparent)]
    Store(#[from] StoreError),
}

impl From<rusqlite::Error> for EnqueueError {
    fn from(error: rusqlite::Error) -> Self {
        Self::Store(error.into())
    }
}

/// A permanently refused command that waits to be retried or withdrawn.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct FailedCommand {
    pub order: Order,
    pub conversation: ConversationId,
    pub what: &'static str,
    /// The message that was to be edited, deleted or reacted to.
    pub target: Option<EventId>,
    /// An error code; if moderation stopped it, `sanctioned`, `refused`, `held` or `new_user`.
    pub code: String,
    pub reason: String,
}

const ENQUEUE: &str =
    "INSERT INTO outbox (conversation_id, temp_id, target_id, command, sealed) VALUES (?1, ?2, ?3, ?4, ?5)";
const SHOW: &str = "INSERT INTO messages (conversation_id, kind, sender_id, temp_id, created_at_ms, status, content, decrypt_state, \
        reply_to, extra) \
    VALUES (:conversation_id, :kind, :sender_id, :temp_id, :now_ms, :status, :content, :decrypt_state, :reply_to, :extra)";
/// Lists a conversation before the server knows of it.
const BEGIN: &str = "INSERT INTO conversations (conversation_id, kind, peer_id, name, listed, said_at_ms) VALUES (?1, ?2, ?3, ?4, 1, ?5) \
    ON CONFLICT (conversation_id) DO UPDATE SET listed = 1, peer_id = coalesce(peer_id, excluded.peer_id), \
        said_at_ms = excluded.said_at_ms";
/// Recomputes a conversation's time after a command leaves the outbox. The device's clock may be wrong, so it is used
/// only until the server supplies a time.
pub const SAID_AT: &str = "UPDATE conversations SET said_at_ms = coalesce((SELECT created_at_ms FROM messages \
        WHERE conversation_id = ?1 AND seq IS NULL ORDER BY message_id DESC LIMIT 1), 0) \
    WHERE conversation_id = ?1";

impl Store {
    /// Stores a command, makes it visible and puts it in the outbox.
    ///
    /// `temp_id` must be unique forever, such as a ULID. `now_ms` is shown until the server supplies the time.
    ///
    /// # Errors
    /// If the server would refuse it, or the outbox or the disk is full.
    pub fn enqueue(
        &mut self,
        draft: Draft,
        temp_id: &str,
        now_ms: i64,
    ) -> Result<(OutboxCommand, Option<MessageId>), EnqueueError> {
        self.enqueue_with_files(draft, &[], temp_id, now_ms)
    }

    /// Like [`enqueue`](Self::enqueue), for a message with files to upload. They follow the attachments that it has.
    ///
    /// # Errors
    /// As for [`enqueue`](Self::enqueue).
    pub fn enqueue_with_files(
        &mut self,
        draft: Draft,
        files: &[NewFile],
        temp_id: &str,
        now_ms: i64,
    ) -> Result<(OutboxCommand, Option<MessageId>), EnqueueError> {
        let enqueued = self.try_enqueue(draft, files, temp_id, now_ms);
        if matches!(enqueued, Err(EnqueueError::Store(_))) {
            self.overwrite_failed_commit();
        }
        enqueued
    }

    fn try_enqueue(
        &mut self,
        draft: Draft,
        files: &[NewFile],
        temp_id: &str,
        now_ms: i64,
    ) -> Result<(OutboxCommand, Option<MessageId>), EnqueueError> {
        let Draft { conversation, mut command, encrypts } = draft;
        if let Command::Keep(keep) = command {
            let drafts = if encrypts { Drafts::ThisDevice } else { Drafts::AllDevices };
            return Ok((self.change_kept(keep, drafts)?, None));
        }
        if let Command::Send(message) = &mut command {
            if encrypts && !message.attachments.iter().all(is_encrypted_file) {
                let reason = "the conversation is encrypted, and an attachment is not: send it as a new file";
                return Err(EnqueueError::Invalid(ErrorReply::new(ErrorCode::BadRequest, reason)));
            }
            message.attachments.extend(files.iter().map(NewFile::stand_in));
        }
        command
            .name_event(temp_id)
            .ok_or(EnqueueError::NotAnEvent(command.type_name()))?
            .map_err(EnqueueError::Invalid)?;
        let user = self.user;
        let transaction = self.connection.transaction_with_behavior(TransactionBehavior::Immediate)?;
        let waiting: Count = transaction.query_row("SELECT count(*) FROM outbox", [], |row| row.get(0))?;
        if waiting.0 >= OUTBOX_MAX {
            return Err(EnqueueError::Full);
        }
        let encrypts = encrypts && (has_content(&command) || !files.is_empty()) || has_encrypted_file(&command);
        let sealed = !encrypts && files.is_empty();
        let text = to_text(&command);
        transaction.prepare_cached(ENQUEUE)?.execute((
            Id(conversation),
            temp_id,
            command.target().map(Id),
            &text,
            sealed,
        ))?;
        let order = Order(transaction.last_insert_rowid());
        begin(&transaction, conversation, &command, now_ms)?;
        let message = match &command {
            Command::Send(message) => Some(show(&transaction, conversation, message, user, encrypts, now_ms)?),
            _ => None,
        };
        if let Command::Send(message) = &command
            && !files.is_empty()
        {
            let first = message.attachments.len() - files.len();
            files::queue(&transaction, order, first, files, Uploading { encrypts, done: Vec::new() })?;
        }
        transaction.commit()?;
        let payload = if sealed { Payload::Ready(Box::new(command)) } else { Payload::unsealed(&command) };
        Ok((OutboxCommand { order, conversation, temp_id: temp_id.to_owned(), payload }, message))
    }

    /// Turns encryption of new messages on or off. `peer` is the other user of a direct conversation, if known; the
    /// conversation need not exist yet.
    ///
    /// # Errors
    /// If the database fails.
    pub fn set_encrypts(
        &mut self,
        conversation: ConversationId,
        peer: Option<UserId>,
        encrypts: bool,
    ) -> Result<(), StoreError> {
        let kind = if conversation.is_direct() { ConversationKind::Direct } else { ConversationKind::Group };
        let set = "INSERT INTO conversations (conversation_id, kind, peer_id, listed, encrypts) VALUES (?1, ?2, ?3, 0, ?4) \
                   ON CONFLICT (conversation_id) DO UPDATE SET encrypts = excluded.encrypts OR settings ->> 'encrypted' IS 1, \
                       peer_id = coalesce(peer_id, excluded.peer_id)";
        let values = (Id(conversation), conversation_kind_column(kind), peer.map(Id), encrypts);
        self.connection.prepare_cached(set)?.execute(values)?;
        Ok(())
    }

    /// The plaintext command to encrypt, or `None` if it is already encrypted or gone.
    ///
    /// # Errors
    /// If the database fails.
    pub fn unsealed(&self, Order(order): Order) -> Result<Option<(ConversationId, Command)>, StoreError> {
        let find = "SELECT conversation_id, command FROM outbox WHERE place = ?1 AND NOT sealed AND NOT failed AND uploading IS NULL";
        let read = |row: &rusqlite::Row<'_>| Ok((row.get::<_, Id<ConversationId>>(0)?, row.get::<_, String>(1)?));
        let found = self.connection.prepare_cached(find)?.query_row([order], read).optional()?;
        found.map(|(Id(conversation), text)| Ok((conversation, from_text(&text)?))).transpose()
    }

    /// Queues a failed command again.
    ///
    /// # Errors
    /// If the database fails.
    pub fn retry(&mut self, order: Order) -> Result<Option<OutboxCommand>, StoreError> {
        let command = self.try_again(order);
        if command.is_err() {
            self.overwrite_failed_commit();
        }
        command
    }

    fn try_again(&mut self, Order(order): Order) -> Result<Option<OutboxCommand>, StoreError> {
        let transaction = self.connection.transaction_with_behavior(TransactionBehavior::Immediate)?;
        let again = "UPDATE outbox SET failed = 0, attempts = 0, error_code = NULL, error = NULL WHERE place = ?1 AND failed \
                     RETURNING conversation_id, temp_id, command, sealed";
        let read = |row: &rusqlite::Row<'_>| {
            Ok((
                row.get::<_, Id<ConversationId>>(0)?.0,
                row.get::<_, String>(1)?,
                row.get::<_, String>(2)?,
                row.get(3)?,
            ))
        };
        let Some((conversation, temp_id, command, sealed)) = transaction.query_row(again, [order], read).optional()?
        else {
            return Ok(None);
        };
        let pending = "UPDATE messages SET status = ?3 WHERE conversation_id = ?1 AND temp_id = ?2 AND seq IS NULL";
        transaction.execute(pending, (Id(conversation), &temp_id, PENDING))?;
        let sealed = sealed && !encrypt_again(&transaction, conversation, order, &from_text(&command)?)?;
        let payload = payload(&command, sealed)?;
        transaction.commit()?;
        Ok(Some(OutboxCommand { order: Order(order), conversation, temp_id, payload }))
    }

    /// Removes a command that failed or has files left to upload, together with its message.
    ///
    /// # Errors
    /// If the database fails.
    pub fn withdraw(&mut self, order: Order) -> Result<Option<Touched>, StoreError> {
        let withdrawn = self.try_withdraw(order);
        if withdrawn.is_err() {
            self.overwrite_failed_commit();
        }
        withdrawn
    }

    fn try_withdraw(&mut self, Order(order): Order) -> Result<Option<Touched>, StoreError> {
        let transaction = self.connection.transaction_with_behavior(TransactionBehavior::Immediate)?;
        let take = "DELETE FROM outbox WHERE place = ?1 AND (failed OR uploading IS NOT NULL) RETURNING conversation_id, temp_id";
        let read = |row: &rusqlite::Row<'_>| Ok((row.get::<_, Id<ConversationId>>(0)?.0, row.get::<_, String>(1)?));
        let Some((conversation, temp_id)) = transaction.query_row(take, [order], read).optional()? else {
            return Ok(None);
        };
        let forget = "DELETE FROM messages WHERE conversation_id = ?1 AND temp_id = ?2 AND seq IS NULL";
        transaction.execute(forget, (Id(conversation), &temp_id))?;
        transaction.execute(SAID_AT, [Id(conversation)])?;
        transaction.commit()?;
        let mut touched = Touched::default();
        touched.conversation(conversation);
        Ok(Some(touched))
    }

    /// Marks the plain texts in the outbox for encryption, where it has been turned on since they were written.
    ///
    /// # Errors
    /// If the database fails.
    pub fn encrypt_queued_texts(&mut self) -> Result<(), StoreError> {
        for entry in self.reads().outbox()? {
            let OutboxCommand { order, conversation, payload, .. } = entry.command;
            if payload.plain_text().is_some() && self.reads().encrypts(conversation)? {
                let transaction = self.connection.transaction_with_behavior(TransactionBehavior::Immediate)?;
                unseal(&transaction, order)?;
                transaction.commit()?;
            }
        }
        Ok(())
    }
}

/// Turns encryption on within a transaction, even if the conversation is not stored yet.
///
/// # Errors
/// If the database fails.
pub fn remember_encrypted(transaction: &Transaction<'_>, conversation: ConversationId) -> Result<(), StoreError> {
    let kind = if conversation.is_direct() { ConversationKind::Direct } else { ConversationKind::Group };
    let put = "INSERT INTO conversations (conversation_id, kind, listed, encrypts) VALUES (?1, ?2, 0, 1) \
               ON CONFLICT (conversation_id) DO UPDATE SET encrypts = 1 WHERE NOT encrypts";
    transaction.prepare_cached(put)?.execute((Id(conversation), conversation_kind_column(kind)))?;
    Ok(())
}

/// Stores the encrypted command in the transaction that produced it, so that every retry sends the same bytes.
///
/// # Errors
/// If the database fails.
pub fn keep_sealed(transaction: &Transaction<'_>, Order(order): Order, command: &Command) -> Result<(), StoreError> {
    let seal = "UPDATE outbox SET command = ?2, sealed = 1 WHERE place = ?1 AND NOT sealed";
    transaction.prepare_cached(seal)?.execute((order, to_text(command)))?;
    if let Command::Send(message) = command {
        let ciphertext = "UPDATE messages SET ciphertext = ?2, nonce = ?3, tag = ?4, key_version = ?5, algorithm = ?6 \
                          WHERE seq IS NULL AND (conversation_id, temp_id) = (SELECT conversation_id, temp_id FROM outbox WHERE place = ?1)";
        transaction.prepare_cached(ciphertext)?.execute((
            order,
            &message.ciphertext,
            &message.nonce,
            &message.tag,
            &message.key_version,
            &message.algorithm,
        ))?;
    }
    Ok(())
}

/// Marks a failed plaintext command for encryption if its conversation is now encrypted. Returns whether it does.
fn encrypt_again(
    transaction: &Transaction<'_>,
    conversation: ConversationId,
    order: i64,
    command: &Command,
) -> Result<bool, StoreError> {
    let encrypts = has_content(command) && policy::encrypts(transaction, conversation)?;
    if encrypts {
        unseal(transaction, Order(order))?;
    }
    Ok(encrypts)
}

/// Marks a plaintext command for encryption.
pub fn unseal(transaction: &Transaction<'_>, Order(order): Order) -> Result<(), StoreError> {
    transaction.execute("UPDATE outbox SET sealed = 0 WHERE place = ?1", [order])?;
    let shown = "UPDATE messages SET decrypt_state = ?2 \
                 WHERE seq IS NULL AND (conversation_id, temp_id) = (SELECT conversation_id, temp_id FROM outbox WHERE place = ?1)";
    transaction.execute(shown, (order, DecryptState::Decrypted.column()))?;
    Ok(())
}

fn begin(
    transaction: &Transaction<'_>,
    conversation: ConversationId,
    command: &Command,
    now_ms: i64,
) -> Result<(), StoreError> {
    let (kind, peer, name) = match command {
        Command::Send(SendMessage { to: Some(to), .. }) => (ConversationKind::Direct, Some(*to), None),
        Command::Create(create) => (ConversationKind::Group, None, Some(create.name.as_str())),
        Command::Send(_) if conversation.is_direct() => (ConversationKind::Direct, None, None),
        Command::Send(_) => (ConversationKind::Group, None, None),
        Command::Update(update) if turns_encryption_on(update.change.settings.as_ref()) => {
            return remember_encrypted(transaction, conversation);
        }
        _ => return Ok(()),
    };
    let values = (Id(conversation), conversation_kind_column(kind), peer.map(Id), name, now_ms);
    transaction.prepare_cached(BEGIN)?.execute(values)?;
    if matches!(command, Command::Create(create) if turns_encryption_on(create.settings.as_ref())) {
        remember_encrypted(transaction, conversation)?;
    }
    Ok(())
}

fn turns_encryption_on(settings: Option<&SettingsChange>) -> bool {
    settings.is_some_and(|it| it.encrypted == Some(true) || it.encryption_on == Some(true))
}

fn show(
    transaction: &Transaction<'_>,
    conversation: ConversationId,
    message: &SendMessage,
    user: UserId,
    encrypts: bool,
    now_ms: i64,
) -> Result<MessageId, StoreError> {
    let extra = Extra { thread: message.thread, ..Extra::of_content(message) };
    let decrypt_state = if encrypts { DecryptState::Decrypted } else { DecryptState::NotEncrypted };
    transaction.prepare_cached(SHOW)?.execute(named_params! {
        ":conversation_id": Id(conversation), ":kind": kind_column(ClientEventKind::Message), ":sender_id": Id(user),
        ":temp_id": message.temp_id, ":now_ms": now_ms, ":status": PENDING, ":content": message.content,
        ":decrypt_state": decrypt_state.column(), ":reply_to": message.reply_to.map(Id), ":extra": extra.to_column(),
    })?;
    Ok(MessageId(transaction.last_insert_rowid()))
}

const fn has_content(command: &Command) -> bool {
    match command {
        Command::Send(it) => it.content.is_some(),
        Command::Edit(it) => it.content.is_some(),
        _ => false,
    }
}

/// Whether an attachment holds an encrypted file, whose name, type and key are inside its message's ciphertext.
pub fn is_encrypted_file(attachment: &FileAttachment) -> bool {
    attachment.content_type == ENCRYPTED_FILE_TYPE
}

/// A command with an encrypted file is always encrypted, because only its ciphertext can carry the file's key.
fn has_encrypted_file(command: &Command) -> bool {
    match command {
        Command::Send(it) => it.attachments.iter().any(is_encrypted_file),
        Command::Edit(it) => it.attachments.iter().any(is_encrypted_file),
        _ => false,
    }
}

pub fn to_text(command: &Command) -> String {
    String::from_utf8(encode_commands(Format::Json, &[(0, command)])).expect("JSON is UTF-8")
}

pub fn from_text(text: &str) -> Result<Command, StoreError> {
    let mut commands = decode_commands(Format::Json, text.as_bytes()).map_err(StoreError::unreadable)?;
    let command = commands.pop().ok_or_else(|| StoreError::unreadable("an empty command"))?;
    command.command.map_err(|error| StoreError::unreadable(error.message))
}

pub fn payload(text: &str, sealed: bool) -> Result<Payload, StoreError> {
    let command = from_text(text)?;
    Ok(if sealed { Payload::Ready(Box::new(command)) } else { Payload::unsealed(&command) })
}

/// A pending change by the user to a message.
#[derive(Debug, Clone, PartialEq)]
pub enum PendingChange {
    Text(Option<String>),
    Gone,
    Reaction { emoji: String, change: ReactionChange },
}

impl PendingChange {
    pub fn of(command: &Command) -> Option<Self> {
        match command {
            Command::Edit(it) if it.content.is_some() => Some(Self::Text(it.content.clone())),
            Command::Delete(_) => Some(Self::Gone),
            Command::React(it) => Some(Self::Reaction { emoji: it.emoji.clone(), change: it.change }),
            _ => None,
        }
    }

    /// Reads the change from an event that the server has acknowledged.
    pub fn of_event(kind: ClientEventKind, content: Option<String>, extra: Extra) -> Option<Self> {
        match kind {
            // An encrypted edit has no text until it is decrypted.
            ClientEventKind::Edit => content.map(|text| Self::Text(Some(text))),
            ClientEventKind::Delete => Some(Self::Gone),
            ClientEventKind::Reaction => Some(Self::Reaction { emoji: extra.emoji?, change: extra.change? }),
            _ => None,
        }
    }
}
