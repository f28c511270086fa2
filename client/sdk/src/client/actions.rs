//! The user's actions. Each is stored and shown at once, and sent as soon as possible.

use std::sync::PoisonError;

use tertulia_client_engine::Order;
use tertulia_client_store::{DecryptState, Draft, MessageId, NewFile};
use tertulia_shard_map::{ConversationId, DirectPair, EventId, Seq, UserId};
use tertulia_wire::{
    ReactionChange,
    client::{
        ClientEventKind, Command, ConversationChange, CreateConversation, DeleteMessage, EditMessage, ForwardedFrom,
        HasContent, JoinConversation, KeepConversation, KeptChange, LeaveConversation, MembersChange, MessageContent,
        NewInvitation, ReactToMessage, RenameConversation, RoleChange, RoleName, SendMessage, SettingsChange,
        ThreadMark, UpdateConversation,
    },
};
use ulid::Ulid;

use super::{Client, ClientError};
use crate::{clock::now_ms, driver::Request};

const REPLIES_EXAMINED: u32 = 500;

impl Client {
    fn enqueue(
        &self,
        conversation: ConversationId,
        command: Command,
    ) -> Result<(Order, Option<MessageId>), ClientError> {
        self.enqueue_as(conversation, command, Ulid::generate().to_string())
    }

    pub(super) fn enqueue_as(
        &self,
        conversation: ConversationId,
        command: Command,
        temp_id: String,
    ) -> Result<(Order, Option<MessageId>), ClientError> {
        self.enqueue_with(conversation, command, temp_id, Vec::new())
    }

    pub(super) fn enqueue_with(
        &self,
        conversation: ConversationId,
        command: Command,
        temp_id: String,
        files: Vec<NewFile>,
    ) -> Result<(Order, Option<MessageId>), ClientError> {
        let draft = Draft { conversation, command, encrypts: false };
        let now_ms = now_ms();
        self.write(|answer| Request::Enqueue { draft: Box::new(draft), files, temp_id, now_ms, answer })?
    }

    /// Stores a text message as pending, and sends it as soon as possible.
    ///
    /// # Errors
    /// If the server would refuse the message, the outbox is full, or the database cannot be written.
    pub fn send(&self, conversation: ConversationId, text: &str) -> Result<MessageId, ClientError> {
        self.send_message(conversation, SendMessage { content: Some(text.to_owned()), ..SendMessage::default() })
    }

    /// Sends a message with any fields. This method sets `conversation_id`, `to` and `temp_id`. Where encryption is on,
    /// attachments that were uploaded in plain are refused: use [`queue_files`](Self::queue_files).
    ///
    /// # Errors
    /// If the server would refuse the message, the outbox is full, or the database cannot be written.
    pub fn send_message(&self, conversation: ConversationId, message: SendMessage) -> Result<MessageId, ClientError> {
        let (_, message) = self.enqueue(conversation, Command::Send(self.addressed(conversation, message)?))?;
        message.ok_or(ClientError::NotHere("internal error: the message has no id"))
    }

    /// Addresses a message. The first one in a direct conversation must name the other user, to create it.
    pub(super) fn addressed(
        &self,
        conversation: ConversationId,
        message: SendMessage,
    ) -> Result<SendMessage, ClientError> {
        let to = if conversation.is_direct() { self.peer(conversation)? } else { None };
        Ok(SendMessage { conversation_id: to.is_none().then_some(conversation), to, ..message })
    }

    /// Returns the other user of a direct conversation, if known on this device. Returns `None` if the conversation has
    /// a key or results from a merge, because a message addressed to that user would go to another conversation.
    fn peer(&self, conversation: ConversationId) -> Result<Option<UserId>, ClientError> {
        let met = || self.0.met.lock().unwrap_or_else(PoisonError::into_inner).get(&conversation).copied();
        let peer = self.conversation(conversation)?.and_then(|it| it.peer).or_else(met);
        Ok(peer.filter(|peer| DirectPair::new(self.user(), *peer).conversation_id() == conversation))
    }

    /// Sends a text message to a user, creating the direct conversation if necessary.
    ///
    /// # Errors
    /// If the server would refuse the message, the outbox is full, or the database cannot be written.
    pub fn send_to(&self, user: UserId, text: &str) -> Result<MessageId, ClientError> {
        self.send_message_to(user, SendMessage { content: Some(text.to_owned()), ..SendMessage::default() })
    }

    /// Sends a message with any fields to a user. This method sets `conversation_id`, `to` and `temp_id`.
    ///
    /// # Errors
    /// If the server would refuse the message, the outbox is full, or the database cannot be written.
    pub fn send_message_to(&self, user: UserId, message: SendMessage) -> Result<MessageId, ClientError> {
        let message = SendMessage { conversation_id: None, to: Some(user), ..message };
        let (_, message) = self.enqueue(self.direct(user), Command::Send(message))?;
        message.ok_or(ClientError::NotHere("internal error: the message has no id"))
    }

    pub(super) fn sent(&self, id: MessageId) -> Result<(ConversationId, EventId), ClientError> {
        let message = self.message(id)?.ok_or(ClientError::NotHere("there is no such message"))?;
        let event = message.event_id.ok_or(ClientError::NotHere("the message is not sent yet"))?;
        Ok((message.conversation, event))
    }

    /// Returns all fields of a message's content, including those that [`Content`](crate::Content) lacks. The text is decrypted.
    ///
    /// # Errors
    /// If the database cannot be read.
    pub fn content(&self, id: MessageId) -> Result<MessageContent, ClientError> {
        self.read(|reads| reads.content(id))
    }

    /// Replaces the text of one of the user's own messages. Its other fields stay, except those of an answer.
    ///
    /// # Errors
    /// If the message is not on this device or not sent yet, or as for [`send`](Self::send).
    pub fn edit(&self, id: MessageId, text: &str) -> Result<(), ClientError> {
        let (conversation, message_id) = self.sent(id)?;
        let mut content = self.content(id)?;
        // The server keeps `app_data` and `locked`, and refuses them from a user.
        (content.content, content.app_data, content.locked) = (Some(text.to_owned()), None, false);
        (content.markdown, content.parts, content.answer) = (false, None, None);
        if let Some(seq) = self.message(id)?.and_then(|it| it.seq) {
            super::files::name_source(&mut content.attachments, conversation, seq);
        }
        let edit = EditMessage::to(conversation, message_id, SendMessage::default().with_content(content));
        self.enqueue(conversation, Command::Edit(edit)).map(|_| ())
    }

    /// Forwards a message's text, files, link card and `custom` to a conversation, naming the original sender, and
    /// never its `app_data`, or an answer's parts and files. Files are not uploaded again. The text is encrypted if the
    /// target conversation is.
    ///
    /// # Errors
    /// If the message is not on this device or cannot be read here, if its files are encrypted and the target is
    /// not or the reverse, or as for [`send`](Self::send).
    pub fn forward(&self, id: MessageId, to: ConversationId) -> Result<MessageId, ClientError> {
        let (message, mut copy) = self.copy_of(id, to)?;
        let first = ForwardedFrom { sender_id: message.sender, created_at_ms: message.created_at_ms };
        copy.forwarded_from = message.content.forwarded_from.or(Some(first));
        self.send_message(to, SendMessage::default().with_content(copy))
    }

    /// Sends a copy of one of the user's messages for the members who [cannot read it](Self::unreadable_by), who are
    /// then no longer listed there. The server may have made their new device up, so let the user decide.
    ///
    /// # Errors
    /// If the user has sent no such message, encryption is off, or as for [`forward`](Self::forward).
    pub fn send_again(&self, id: MessageId) -> Result<MessageId, ClientError> {
        let (conversation, _) = self.sent(id)?;
        let (message, mut copy) = self.copy_of(id, conversation)?;
        let seq = message.seq.filter(|_| message.sender == self.user());
        let seq = seq.ok_or(ClientError::NotHere("the user has sent no such message"))?;
        if !self.read(|reads| reads.encrypts(conversation))? {
            return Err(ClientError::NotHere("the conversation is not encrypted"));
        }
        let (original, readers) = (self.content(id)?, self.unreadable_by(id)?);
        (copy.reply_to, copy.mentions) = (original.reply_to, original.mentions);
        let in_thread = SendMessage { thread: message.thread, ..SendMessage::default() };
        let sent = self.send_message(conversation, in_thread.with_content(copy))?;
        self.with_keys(move |_, store| Ok(store.report_copy(conversation, seq, &readers)?))?;
        Ok(sent)
    }

    /// Returns a message, and a copy of its content to send in the conversation `to`.
    fn copy_of(&self, id: MessageId, to: ConversationId) -> Result<(crate::Message, MessageContent), ClientError> {
        let message = self.message(id)?.filter(|it| it.kind == ClientEventKind::Message && it.deleted_at_ms.is_none());
        let message = message.ok_or(ClientError::NotHere("there is no such message"))?;
        if !matches!(message.decrypt_state, DecryptState::NotEncrypted | DecryptState::Decrypted) {
            return Err(ClientError::NotHere("the message cannot be read on this device"));
        }
        let (original, mut copy) = (self.content(id)?, MessageContent::default());
        (copy.content, copy.custom) = (message.content.text.clone(), message.content.custom.clone());
        // The files of an agent's answer belong to its `parts`, which are not copied, so leave the files out too.
        if original.answer.is_none() {
            (copy.attachments, copy.placeholders) = (self.forwarded_files(id, to)?, original.placeholders);
            (copy.media, copy.link) = (original.media, original.link);
        }
        Ok((message, copy))
    }

    /// Deletes a message permanently, for everyone.
    ///
    /// # Errors
    /// If the message is not on this device or not sent yet, or as for [`send`](Self::send).
    pub fn delete(&self, id: MessageId) -> Result<(), ClientError> {
        let (conversation_id, message_id) = self.sent(id)?;
        let delete = DeleteMessage::new(conversation_id, message_id, String::new());
        self.enqueue(conversation_id, Command::Delete(delete)).map(|_| ())
    }

    /// Adds or removes a reaction.
    ///
    /// # Errors
    /// If the message is not on this device or not sent yet, or as for [`send`](Self::send).
    pub fn react(&self, id: MessageId, emoji: &str, change: ReactionChange) -> Result<(), ClientError> {
        let (conversation_id, message_id) = self.sent(id)?;
        let react = ReactToMessage::new(conversation_id, message_id, String::new(), emoji.to_owned(), change);
        self.enqueue(conversation_id, Command::React(react)).map(|_| ())
    }

    /// Retries a failed command.
    ///
    /// # Errors
    /// If the database cannot be written.
    pub fn retry(&self, order: Order) -> Result<bool, ClientError> {
        self.write(|answer| Request::Retry { order, answer })?
    }

    /// Discards a failed command and its message, or cancels a message that has files left to upload.
    ///
    /// # Errors
    /// If the database cannot be written.
    pub fn withdraw(&self, order: Order) -> Result<bool, ClientError> {
        self.write(|answer| Request::Withdraw { order, answer })?
    }

    // --- groups ---

    /// Creates a group. This also works offline. [`ClientEvent::LeftOut`](crate::ClientEvent::LeftOut) names those who do
    /// not get in.
    ///
    /// # Errors
    /// As for [`send`](Self::send).
    pub fn create_group(&self, name: &str, members: Vec<UserId>) -> Result<ConversationId, ClientError> {
        self.create_group_with(name, members, SettingsChange::default())
    }

    /// Creates a group with the settings that it begins with.
    ///
    /// # Errors
    /// As for [`send`](Self::send).
    pub fn create_group_with(
        &self,
        name: &str,
        members: Vec<UserId>,
        settings: SettingsChange,
    ) -> Result<ConversationId, ClientError> {
        let conversation = ConversationId::from_u128(Ulid::generate().0);
        let create = CreateConversation {
            conversation_id: Some(conversation),
            temp_id: String::new(),
            name: name.to_owned(),
            user_ids: members,
            settings: (!settings.is_empty()).then_some(settings),
        };
        self.enqueue(conversation, Command::Create(create))?;
        Ok(conversation)
    }

    /// Renames a group.
    ///
    /// # Errors
    /// As for [`send`](Self::send).
    pub fn rename_group(&self, conversation_id: ConversationId, name: &str) -> Result<(), ClientError> {
        let rename = RenameConversation::new(conversation_id, String::new(), name.to_owned());
        self.enqueue(conversation_id, Command::Rename(rename)).map(|_| ())
    }

    /// Adds members to a group. [`ClientEvent::LeftOut`](crate::ClientEvent::LeftOut) names those who do not get in.
    ///
    /// # Errors
    /// As for [`send`](Self::send).
    pub fn add_members(&self, conversation_id: ConversationId, user_ids: Vec<UserId>) -> Result<(), ClientError> {
        let change = MembersChange::new(conversation_id, String::new(), user_ids);
        self.enqueue(conversation_id, Command::AddMembers(change)).map(|_| ())
    }

    /// Removes members from a group.
    ///
    /// # Errors
    /// As for [`send`](Self::send).
    pub fn remove_members(&self, conversation_id: ConversationId, user_ids: Vec<UserId>) -> Result<(), ClientError> {
        let change = MembersChange::new(conversation_id, String::new(), user_ids);
        self.enqueue(conversation_id, Command::RemoveMembers(change)).map(|_| ())
    }

    /// Bans users from a group, and removes those who are members.
    ///
    /// # Errors
    /// As for [`send`](Self::send).
    pub fn ban(&self, conversation_id: ConversationId, user_ids: Vec<UserId>) -> Result<(), ClientError> {
        let change = MembersChange::new(conversation_id, String::new(), user_ids);
        self.enqueue(conversation_id, Command::Ban(change)).map(|_| ())
    }

    /// Lifts bans from a group.
    ///
    /// # Errors
    /// As for [`send`](Self::send).
    pub fn unban(&self, conversation_id: ConversationId, user_ids: Vec<UserId>) -> Result<(), ClientError> {
        let change = MembersChange::new(conversation_id, String::new(), user_ids);
        self.enqueue(conversation_id, Command::Unban(change)).map(|_| ())
    }

    /// Sets a member's role.
    ///
    /// # Errors
    /// As for [`send`](Self::send).
    pub fn set_role(
        &self,
        conversation_id: ConversationId,
        user_id: UserId,
        role: RoleName,
    ) -> Result<(), ClientError> {
        let change = RoleChange::new(conversation_id, String::new(), user_id, role);
        self.enqueue(conversation_id, Command::SetRole(change)).map(|_| ())
    }

    /// Leaves a group.
    ///
    /// # Errors
    /// As for [`send`](Self::send).
    pub fn leave_group(&self, conversation_id: ConversationId) -> Result<(), ClientError> {
        let leave = LeaveConversation { conversation_id, temp_id: String::new() };
        self.enqueue(conversation_id, Command::Leave(leave)).map(|_| ())
    }

    /// Creates an invitation and returns its code. Until it expires, anyone with the code and the group's id may
    /// [join](Self::join_group).
    ///
    /// # Errors
    /// As for [`send`](Self::send).
    pub fn invite(&self, conversation: ConversationId, expires_at_ms: i64) -> Result<String, ClientError> {
        let code = format!("{:032x}", rand::random::<u128>());
        let invite = Some(NewInvitation { code: code.clone(), expires_at_ms });
        self.update_conversation(conversation, ConversationChange { invite, ..ConversationChange::default() })?;
        Ok(code)
    }

    /// Joins an open group, or any group with an invitation's code.
    ///
    /// # Errors
    /// As for [`send`](Self::send).
    pub fn join_group(&self, conversation_id: ConversationId, code: Option<String>) -> Result<(), ClientError> {
        let join = JoinConversation { conversation_id, temp_id: String::new(), code };
        self.enqueue(conversation_id, Command::Join(join)).map(|_| ())
    }

    // --- any conversation ---

    /// Changes a conversation's shared settings. The change is shown once the server has accepted it.
    ///
    /// # Errors
    /// As for [`send`](Self::send).
    pub fn update_conversation(
        &self,
        conversation_id: ConversationId,
        change: ConversationChange,
    ) -> Result<(), ClientError> {
        let update = UpdateConversation::new(conversation_id, String::new(), change);
        self.enqueue(conversation_id, Command::Update(update)).map(|_| ())
    }

    /// Changes the user's own state of a conversation on all devices. The change is shown at once. The draft of an
    /// encrypted conversation stays on this device.
    ///
    /// # Errors
    /// As for [`send`](Self::send).
    pub fn keep(&self, conversation: ConversationId, change: KeptChange) -> Result<(), ClientError> {
        self.enqueue(conversation, Command::Keep(KeepConversation::new(conversation, change))).map(|_| ())
    }

    /// Permanently removes the history so far for this user: here at once, and then on all devices. Unsent messages stay.
    ///
    /// # Errors
    /// If the database cannot be written.
    pub fn clear_history(&self, conversation: ConversationId) -> Result<(), ClientError> {
        let newest = self.read(|reads| reads.newest_seq(conversation))?;
        if newest == Seq::ZERO {
            return Ok(());
        }
        self.keep(conversation, KeptChange { cleared_seq: Some(newest), ..KeptChange::default() })
    }

    /// Marks this message's thread as read up to the newest reply that this device can read, but not past an unreadable one
    /// with a timer. `first` is as for [`replies`](Self::replies).
    ///
    /// # Errors
    /// If the message is not on this device, or as for [`send`](Self::send).
    pub fn see_thread(&self, first: MessageId) -> Result<(), ClientError> {
        let first = self.message(first)?.ok_or(ClientError::NotHere("there is no such message"))?;
        let (readable, others): (Vec<_>, Vec<_>) = (self.replies(first.id, None, REPLIES_EXAMINED)?.into_iter())
            .partition(|it| matches!(it.decrypt_state, DecryptState::NotEncrypted | DecryptState::Decrypted));
        let stop = others.iter().filter(|it| it.timer.is_some()).filter_map(|it| it.seq).min();
        let last = readable.iter().filter_map(|it| it.seq).filter(|seq| stop.is_none_or(|stop| *seq < stop)).max();
        let Some((thread_seq, read_seq)) = self.read(|reads| reads.thread_seq(first.id))?.zip(last) else {
            return Ok(());
        };
        let threads_read = vec![ThreadMark { thread_seq, read_seq }];
        let keep =
            KeepConversation { threads_read, ..KeepConversation::new(first.conversation, KeptChange::default()) };
        self.enqueue(first.conversation, Command::Keep(keep)).map(|_| ())
    }
}
