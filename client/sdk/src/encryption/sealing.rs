//! Encrypts commands for the engine.

use tertulia_client_encryption::{EncryptionError, SMALL_MEMBERS_MAX, SealError};
use tertulia_client_engine::{Input, Order, RequestFailure, SealFailure};
use tertulia_client_store::Store;
use tertulia_shard_map::{ConversationId, UserId};
use tertulia_wire::client::{Command, ErrorCode, ErrorReply, SendMessage};

use super::{Encrypter, members::Known};
use crate::changes::ClientEvent;

/// A command of the outbox that is to be encrypted.
pub struct Waiting {
    order: Order,
    conversation: ConversationId,
    command: Command,
    /// The members whose cached device lists were checked for this command.
    checked: Vec<UserId>,
    /// Whether a new check of the backup's header was requested for this command.
    has_checked_backup: bool,
}

/// The result of trying to encrypt a command.
enum SealAttempt {
    Sealed(Command),
    /// The command waits for a request to the server.
    Waits(Waiting),
    Failed(Order, SealFailure),
}

impl Encrypter {
    /// Starts encrypting a command. The engine waits for the result.
    pub fn seal(&mut self, order: Order, store: &Store) {
        self.is_due = true;
        match store.unsealed(order) {
            Ok(Some((conversation, command))) => {
                // The event of a member's removal may not have arrived yet.
                self.members.expire(conversation);
                self.waiting.push(Waiting {
                    order,
                    conversation,
                    command,
                    checked: Vec::new(),
                    has_checked_backup: false,
                });
            }
            // The command was withdrawn, which the engine learns separately, or is already encrypted, which it sees at
            // its next load.
            Ok(None) => {
                let error = ErrorReply::new(ErrorCode::Internal, "the message to encrypt was not found");
                self.fail(order, SealFailure::Later(error));
            }
            Err(error) => {
                let error = ErrorReply::new(ErrorCode::Internal, error.to_string());
                self.fail(order, SealFailure::Later(error));
            }
        }
    }

    /// Fails all commands that wait to be encrypted.
    pub(super) fn give_up_sealing(&mut self, error: &ErrorReply) {
        for waiting in std::mem::take(&mut self.waiting) {
            let failure = if error.retryable && !self.is_removed {
                SealFailure::Later(error.clone())
            } else {
                SealFailure::Never(error.clone())
            };
            self.fail(waiting.order, failure);
        }
    }

    /// Fails the direct messages to these users for good, and returns whether there were any.
    pub(super) fn give_up_on(&mut self, users: &[UserId], error: &ErrorReply) -> bool {
        let is_to_them = |it: &mut Waiting| peer_of(&it.command).is_some_and(|peer| users.contains(&peer));
        let refused: Vec<Order> = self.waiting.extract_if(.., is_to_them).map(|it| it.order).collect();
        for &order in &refused {
            self.fail(order, SealFailure::Never(error.clone()));
        }
        !refused.is_empty()
    }

    pub(super) fn seal_what_waits(&mut self, store: &mut Store, now_ms: i64) -> Result<(), EncryptionError> {
        if self.is_removed && !self.waiting.is_empty() {
            self.give_up_sealing(&removed());
        }
        if let Some(error) = self.refused.clone() {
            self.give_up_sealing(&error);
        }
        if self.server().is_none() || !self.has_fetched {
            return Ok(());
        }
        let mut waiting = std::mem::take(&mut self.waiting).into_iter();
        while let Some(next) = waiting.next() {
            let order = next.order;
            match self.seal_one(next, store, now_ms) {
                Ok(SealAttempt::Sealed(command)) => self.inputs.push(Input::Sealed { order, command }),
                Ok(SealAttempt::Waits(next)) => self.waiting.push(next),
                Ok(SealAttempt::Failed(order, failure)) => self.fail(order, failure),
                Err(error) => {
                    let reply = ErrorReply::new(ErrorCode::Internal, "the database cannot be written");
                    self.fail(order, SealFailure::Later(reply));
                    self.waiting.extend(waiting);
                    return Err(error);
                }
            }
        }
        Ok(())
    }

    fn seal_one(
        &mut self,
        mut waiting: Waiting,
        store: &mut Store,
        now_ms: i64,
    ) -> Result<SealAttempt, EncryptionError> {
        let (order, conversation, command) = (&waiting.order, &waiting.conversation, &waiting.command);
        let members = match (peer_of(command), self.members_of(*conversation, store)?) {
            (_, Known::Members(members)) => members,
            (Some(peer), Known::Soon) if conversation.is_direct() => vec![self.encryption.user(), peer],
            (_, Known::Soon) if conversation.is_direct() => {
                let error = ErrorReply::new(ErrorCode::Unavailable, "the recipients are not known yet");
                return Ok(SealAttempt::Failed(*order, SealFailure::Later(error)));
            }
            (_, Known::Soon) => return Ok(SealAttempt::Waits(waiting)),
            (_, Known::Failed(failure)) => return Ok(SealAttempt::Failed(*order, failed(failure))),
        };
        let members = if conversation.is_direct() {
            members
        } else {
            let recipients = self.encryption.recipients(store.connection(), *conversation, &members)?;
            let me = self.encryption.user();
            // Notify the app of new recipients before anything is sent to them.
            recipients
                .new
                .iter()
                .filter(|user| **user != me)
                .for_each(|user| self.announcer.notify(ClientEvent::Devices(*user)));
            recipients.users
        };
        if waiting.checked != members {
            if !self.expire_lists(*order, &members, store)? {
                return Ok(SealAttempt::Waits(waiting));
            }
            waiting.checked.clone_from(&members);
        }
        if !self.is_ready(&members, store, now_ms)? {
            return Ok(SealAttempt::Waits(waiting));
        }
        if let Some(peer) = self.nobody_reads(*conversation, &members, store)? {
            self.encryption.expire_device_list(store.connection(), peer)?;
            let message = if self.encryption.is_verified_only(store.connection())? {
                "the other user has no verified device"
            } else {
                "the other user has no device with encryption keys yet"
            };
            let error = ErrorReply::new(ErrorCode::Unavailable, message);
            return Ok(SealAttempt::Failed(*order, SealFailure::Later(error)));
        }
        if self.encryption.lists_other_recovery(store.connection())? {
            if !std::mem::replace(&mut waiting.has_checked_backup, true) {
                self.recovery.reset();
            }
            if self.recovery.header().is_none() {
                return Ok(SealAttempt::Waits(waiting));
            }
        }
        if !self.encryption.share(store.connection(), *conversation, &members, now_ms)? {
            return Ok(SealAttempt::Waits(waiting));
        }
        let sealed = self.encryption.seal(store.connection(), (*order, *conversation), command, &members, now_ms);
        match sealed {
            Ok(command) => Ok(SealAttempt::Sealed(command)),
            Err(SealError::Encryption(error)) => Err(error),
            Err(error @ (SealError::TooLong | SealError::NoText(_) | SealError::NoFileKey)) => {
                let error = ErrorReply::new(ErrorCode::BadRequest, error.to_string());
                Ok(SealAttempt::Failed(*order, SealFailure::Never(error)))
            }
        }
    }

    /// Marks the members' device lists that may have changed as stale. Returns false if the server is asked which those
    /// are. [`lists_checked`](Self::lists_checked) then follows.
    fn expire_lists(&mut self, order: Order, members: &[UserId], store: &mut Store) -> Result<bool, EncryptionError> {
        let is_large = members.len() > SMALL_MEMBERS_MAX;
        if is_large && let Some(server) = self.server.clone() {
            if !std::mem::replace(&mut self.is_querying, true) {
                self.tasks.device_ids(server, order, members.to_vec());
            }
            return Ok(false);
        }
        for &user in members {
            if !is_large || self.encryption.readers(store.connection(), user)?.is_empty() {
                self.encryption.expire_device_list(store.connection(), user)?;
            }
        }
        Ok(true)
    }

    pub(super) fn lists_checked(&mut self, order: Order, members: Vec<UserId>) {
        if let Some(waiting) = self.waiting.iter_mut().find(|it| it.order == order) {
            waiting.checked = members;
        }
    }

    /// Returns the other user of a direct conversation if none of their devices would receive the key.
    fn nobody_reads(
        &self,
        conversation: ConversationId,
        members: &[UserId],
        store: &mut Store,
    ) -> Result<Option<UserId>, EncryptionError> {
        let peer = members.iter().find(|member| conversation.is_direct() && **member != self.encryption.user());
        let Some(peer) = peer.copied() else { return Ok(None) };
        Ok(self.encryption.readers(store.connection(), peer)?.is_empty().then_some(peer))
    }
}

pub(super) fn removed() -> ErrorReply {
    ErrorReply::new(ErrorCode::Forbidden, "this device was removed from its user's devices and can no longer encrypt")
}

const fn peer_of(command: &Command) -> Option<UserId> {
    match command {
        Command::Send(SendMessage { to, .. }) => *to,
        _ => None,
    }
}

fn failed(failure: RequestFailure) -> SealFailure {
    match failure {
        RequestFailure::Offline => SealFailure::Later(ErrorReply::new(ErrorCode::Unavailable, "not connected")),
        RequestFailure::Refused(error) if error.retryable => SealFailure::Later(error),
        RequestFailure::Refused(error) => SealFailure::Never(error),
    }
}
