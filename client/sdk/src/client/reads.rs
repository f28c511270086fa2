//! Reads from the local database, which work offline.

use std::sync::{Mutex, PoisonError};

use tertulia_client_engine::Order;
use tertulia_client_store::{ConversationSummary, FailedCommand, Hit, Message, MessageId, Reader, Reads, StoreError};
use tertulia_shard_map::{ConversationId, DirectPair, Seq, UserId};

use super::{Client, ClientError};
use crate::clock::ServerClock;

impl Client {
    pub(super) fn read<T>(&self, read: impl FnOnce(Reads<'_>) -> Result<T, StoreError>) -> Result<T, ClientError> {
        self.read_with(&self.0.reader, read)
    }

    /// Whether new messages are encrypted. A deleted conversation keeps this, though it has no summary.
    pub(super) fn encrypts(&self, conversation: ConversationId) -> Result<bool, ClientError> {
        Ok(self.0.always_encrypt || self.read(|reads| reads.encrypts(conversation))?)
    }

    /// Returns the conversation's policy for encryption, or else the cluster's, as last received.
    ///
    /// A policy never turns this device's encryption off. Where the server refuses ciphertext, messages fail until
    /// [`set_encrypted`](Self::set_encrypted) does that; ask the user first.
    ///
    /// # Errors
    /// If the database cannot be read.
    pub fn encryption_policy(&self, conversation: ConversationId) -> Result<crate::EncryptionPolicy, ClientError> {
        self.read(|reads| reads.encryption_policy(conversation))
    }

    /// Runs a read on a database connection, opening it on first use.
    fn read_with<T>(
        &self,
        reader: &Mutex<Option<Reader>>,
        read: impl FnOnce(Reads<'_>) -> Result<T, StoreError>,
    ) -> Result<T, ClientError> {
        let mut reader = reader.lock().unwrap_or_else(PoisonError::into_inner);
        let reader = match &mut *reader {
            Some(reader) => reader,
            none => none.insert(Reader::open(&self.0.database, self.0.user)?),
        };
        Ok(reader.snapshot(read)?)
    }

    /// Returns a page of conversations, newest first. Pass the last one of a page as `after` to continue.
    ///
    /// # Errors
    /// If the database cannot be read.
    pub fn conversations(
        &self,
        after: Option<&ConversationSummary>,
        limit: u32,
    ) -> Result<Vec<ConversationSummary>, ClientError> {
        self.read(|reads| reads.conversations(after.map(|it| (it.last_at_ms, it.id)), limit))
    }

    /// Returns one conversation, if it is on this device.
    ///
    /// # Errors
    /// If the database cannot be read.
    pub fn conversation(&self, id: ConversationId) -> Result<Option<ConversationSummary>, ClientError> {
        self.read(|reads| reads.conversation(id))
    }

    /// Returns a conversation's events before `before`, oldest first. Without `before`, returns the newest events and
    /// the unsent messages.
    ///
    /// # Errors
    /// If the database cannot be read.
    pub fn messages(&self, id: ConversationId, before: Option<Seq>, limit: u32) -> Result<Vec<Message>, ClientError> {
        self.read(|reads| reads.messages(id, before, limit))
    }

    /// Returns one message, if it is on this device.
    ///
    /// # Errors
    /// If the database cannot be read.
    pub fn message(&self, id: MessageId) -> Result<Option<Message>, ClientError> {
        self.read(|reads| reads.message(id))
    }

    /// Returns the replies in a message's thread, paged like [`messages`](Self::messages). If the thread's first
    /// message is not on this device, pass any of its replies.
    ///
    /// # Errors
    /// If the database cannot be read.
    pub fn replies(&self, first: MessageId, before: Option<Seq>, limit: u32) -> Result<Vec<Message>, ClientError> {
        self.read(|reads| reads.replies(first, before, limit))
    }

    /// Finds stored messages that contain all of these words.
    ///
    /// # Errors
    /// If the database cannot be read.
    pub fn search(&self, words: &str, limit: u32) -> Result<Vec<Hit>, ClientError> {
        self.read_with(&self.0.searcher, |reads| reads.search(words, limit))
    }

    /// Returns the sum of `unread_visible` over all conversations, also muted ones.
    ///
    /// # Errors
    /// If the database cannot be read.
    pub fn unread(&self) -> Result<u64, ClientError> {
        self.read(|reads| reads.unread())
    }

    /// Returns the number for the app's icon: the unread messages that would notify the user, in the conversations that
    /// are neither muted nor hidden.
    ///
    /// # Errors
    /// If the database cannot be read.
    pub fn badge(&self) -> Result<u64, ClientError> {
        let now_ms = self.server_time_ms()?;
        self.read(|reads| reads.badge(now_ms))
    }

    /// Returns the server's time in milliseconds since 1970, or the device's before the first connection. Compute and
    /// compare `muted_until_ms` with it: the device's clock can be hours off.
    ///
    /// # Errors
    /// If the database cannot be read.
    pub fn server_time_ms(&self) -> Result<i64, ClientError> {
        self.read(|reads| Ok(ServerClock::new(reads.clock()?).now_ms()))
    }

    /// Returns a user's name, if it is known on this device.
    ///
    /// # Errors
    /// If the database cannot be read.
    pub fn name_of(&self, user: UserId) -> Result<Option<String>, ClientError> {
        self.read(|reads| reads.name_of(user))
    }

    /// Returns the known users with this name, ignoring case.
    ///
    /// # Errors
    /// If the database cannot be read.
    pub fn users_named(&self, name: &str) -> Result<Vec<UserId>, ClientError> {
        self.read(|reads| reads.users_named(name))
    }

    /// Returns the number of commands that are waiting to be sent.
    ///
    /// # Errors
    /// If the database cannot be read.
    pub fn waiting(&self) -> Result<u64, ClientError> {
        self.read(|reads| reads.waiting())
    }

    /// Returns the commands that the server refused permanently. They stay until they are retried or withdrawn.
    ///
    /// # Errors
    /// If the database cannot be read.
    pub fn failed(&self) -> Result<Vec<FailedCommand>, ClientError> {
        self.read(|reads| reads.failed())
    }

    /// Returns the outbox entry of an unsent message.
    ///
    /// # Errors
    /// If the database cannot be read.
    pub fn order_of(&self, id: MessageId) -> Result<Option<Order>, ClientError> {
        self.read(|reads| reads.order_of(id))
    }

    /// Returns the id of the direct conversation with a user, which need not exist yet. After this call, the first
    /// message that is [sent](Self::send) to the id creates the conversation. After a restart, call this again or use
    /// [`send_to`](Self::send_to).
    pub fn direct(&self, other: UserId) -> ConversationId {
        let conversation = DirectPair::new(self.0.user, other).conversation_id();
        self.0.met.lock().unwrap_or_else(PoisonError::into_inner).insert(conversation, other);
        conversation
    }
}

#[cfg(test)]
mod tests {
    use std::{sync::mpsc, thread, time::Duration};

    use tertulia_shard_map::UserId;

    use crate::{Client, Options};

    #[test]
    fn a_search_and_other_reads_do_not_wait_for_each_other() {
        let folder = tempfile::tempdir().unwrap();
        let [ana, bea] = [1, 2].map(UserId::from_u128);
        let options = Options::new(folder.path().join("ana.db"), ana, Vec::new());
        let client = Client::open(options, |_| Some("a token".to_owned())).unwrap();
        client.send_to(bea, "hola").unwrap();
        let reading = client.0.reader.lock().unwrap();
        let (found, finds) = mpsc::channel();
        let searching = client.clone();
        thread::spawn(move || found.send(searching.search("hola", 10).unwrap().len()));
        assert_eq!(finds.recv_timeout(Duration::from_secs(20)), Ok(1));
        drop(reading);
    }
}
