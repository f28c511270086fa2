//! The exported client, and the subscription to its changes.

use std::{
    str::FromStr,
    sync::{Arc, Mutex, PoisonError},
    time::Duration,
};

use tertulia_client::{
    Client, ConversationId, Custom, MessageId, Options, Order, PickleKey, ProfileChange, Reachability, ReactionChange,
    Seq, Stage, Trust, UserId,
};

use crate::types::{
    ChangeEvent, ClientOptions, Conversation, ConversationChange, FailedCommand, KeptChange, Member, MemberRole,
    Message, MessageDraft, Profile, SearchHit, TertuliaError, ThreadSummary, WhoAddsMe,
};

pub(crate) type Fallible<T> = Result<T, TertuliaError>;

/// Supplies access tokens, usually from your back end. Implemented by the app. Called on a thread that may block.
#[uniffi::export(with_foreign)]
pub trait TokenProvider: Send + Sync {
    /// Returns a token for the user, or none if it is unavailable now; the client asks again later. `renew` means that
    /// the last token was rejected or is about to expire, so do not return a cached one.
    fn token(&self, renew: bool) -> Option<String>;
}

pub(crate) fn id<T: FromStr>(text: &str) -> Fallible<T> {
    text.parse().map_err(|_| TertuliaError::NotHere { reason: format!("{text:?} is not an id") })
}

pub(crate) fn user(text: &str) -> Fallible<UserId> {
    UserId::named(text).map_err(|error| TertuliaError::NotHere { reason: format!("{text:?} is not an id: {error}") })
}

pub(crate) fn ids(texts: &[String]) -> Fallible<Vec<UserId>> {
    texts.iter().map(|text| user(text)).collect()
}

pub(crate) fn custom(json: Option<String>) -> Fallible<Option<Custom>> {
    json_object("custom", json)
}

pub(crate) fn json_object(field: &str, json: Option<String>) -> Fallible<Option<Custom>> {
    let refused =
        |error| TertuliaError::Refused { code: "bad_request".to_owned(), reason: format!("`{field}`: {error}") };
    json.map(|json| json.parse().map_err(refused)).transpose()
}

/// The client of one user on one device.
#[derive(Debug, uniffi::Object)]
pub struct TertuliaClient(pub(crate) Client);

#[uniffi::export]
impl TertuliaClient {
    // --- Opening and closing ---

    /// Opens or creates the user's database. Does not connect until `foreground` or `background` is called.
    #[uniffi::constructor]
    pub fn open(options: ClientOptions, tokens: Arc<dyn TokenProvider>) -> Fallible<Arc<Self>> {
        let user = user(&options.user_id)?;
        let ClientOptions {
            database,
            user_id: _,
            routers,
            platform,
            version,
            pickle_key,
            device_name,
            trusted_pem,
            always_encrypt,
        } = options;
        let pickle_key = pickle_key
            .map(|key| key.try_into().map(PickleKey::new))
            .transpose()
            .map_err(|_| TertuliaError::NotHere { reason: "the pickle key must be 32 bytes long".to_owned() })?;
        let trust = trusted_pem.map_or(Trust::WebPki, |pem| Trust::Only(pem.into_bytes()));
        let options = Options {
            platform,
            version,
            trust,
            pickle_key,
            device_name,
            always_encrypt,
            ..Options::new(database.into(), user, routers)
        };
        let client = Client::open(options, move |renew| tokens.token(renew))?;
        Ok(Arc::new(Self(client)))
    }

    /// The user that the database belongs to.
    pub fn user_id(&self) -> String {
        self.0.user().text()
    }

    /// This device's id for encryption.
    pub fn device_id(&self) -> String {
        self.0.device_id().to_string()
    }

    /// Disconnects and closes the database. Unsent commands are sent after the next start. In Kotlin: `shutdown`.
    pub fn close(&self) {
        self.0.close();
    }

    /// Why the client cannot connect, such as an untrusted certificate. Read it again after each `Connection` event.
    pub fn connection_problem(&self) -> Option<String> {
        self.0.connection_problem()
    }

    /// Subscribes to changes from now on.
    pub fn changes(&self) -> Arc<Changes> {
        Arc::new(Changes(Mutex::new(self.0.changes())))
    }

    // --- App state ---

    /// Connects and stays connected.
    pub fn foreground(&self) {
        self.0.set_stage(Stage::Foreground);
    }

    /// Sends the outbox and fetches updates for at most `flush_ms`, then disconnects and emits `Flushed`.
    pub fn background(&self, flush_ms: u64) {
        self.0.set_stage(Stage::Background { flush_ms });
    }

    /// Sets whether nobody is using the app. What arrives meanwhile is still notified on the user's devices.
    pub fn set_idle(&self, is_idle: bool) {
        self.0.set_idle(is_idle);
    }

    /// Disconnects and stays disconnected.
    pub fn offline(&self) {
        self.0.set_stage(Stage::Offline);
    }

    /// Reports the system's network state. Up: reconnects at once, or probes the connection. Down: disconnects, and
    /// still tries again after 60 s.
    pub fn network_changed(&self, is_up: bool) {
        self.0.network_changed(if is_up { Reachability::Up } else { Reachability::Down });
    }

    // --- Reading ---

    /// Lists conversations, most recently active first. For the next page, pass the last id as `after_id`.
    #[uniffi::method(default(after_id = None, limit = 50))]
    pub fn conversations(&self, after_id: Option<String>, limit: u32) -> Fallible<Vec<Conversation>> {
        let after = after_id.map(|text| id(&text).and_then(|id| Ok(self.0.conversation(id)?))).transpose()?.flatten();
        Ok(self.0.conversations(after.as_ref(), limit)?.into_iter().map(Conversation::from).collect())
    }

    /// Returns one conversation, if this device has it.
    pub fn conversation(&self, conversation_id: String) -> Fallible<Option<Conversation>> {
        Ok(self.0.conversation(id(&conversation_id)?)?.map(Conversation::from))
    }

    /// Lists events of all kinds before `before_seq`, in ascending order. By default, the newest events, followed by
    /// unsent messages.
    #[uniffi::method(default(before_seq = None, limit = 50))]
    pub fn messages(&self, conversation_id: String, before_seq: Option<u64>, limit: u32) -> Fallible<Vec<Message>> {
        let messages = self.0.messages(id(&conversation_id)?, before_seq.map(Seq::new), limit)?;
        Ok(messages.into_iter().map(Message::from).collect())
    }

    /// Returns one message by its local id.
    pub fn message(&self, message_id: i64) -> Fallible<Option<Message>> {
        Ok(self.0.message(MessageId(message_id))?.map(Message::from))
    }

    /// Finds local messages that contain all the words, newest first.
    #[uniffi::method(default(limit = 50))]
    pub fn search(&self, words: String, limit: u32) -> Fallible<Vec<SearchHit>> {
        let hits = self.0.search(&words, limit)?.into_iter();
        Ok(hits.map(|hit| SearchHit { message: hit.message.into(), excerpt: hit.excerpt }).collect())
    }

    /// The number of unread messages in all conversations, also muted ones. See `badge`.
    pub fn unread(&self) -> Fallible<u64> {
        Ok(self.0.unread()?)
    }

    /// A user's name, if this device knows it. See `meet`.
    pub fn name_of(&self, user_id: String) -> Fallible<Option<String>> {
        Ok(self.0.name_of(user(&user_id)?)?)
    }

    /// The ids of known users with this name, ignoring case.
    pub fn users_named(&self, name: String) -> Fallible<Vec<String>> {
        Ok(self.0.users_named(&name)?.iter().map(|id| id.text()).collect())
    }

    /// The number of commands waiting to be sent.
    pub fn waiting(&self) -> Fallible<u64> {
        Ok(self.0.waiting()?)
    }

    /// Commands that the server has rejected permanently and that were not retried or withdrawn.
    pub fn failed(&self) -> Fallible<Vec<FailedCommand>> {
        Ok(self.0.failed()?.into_iter().map(FailedCommand::from).collect())
    }

    /// The id of the direct conversation with a user. It need not exist yet.
    pub fn direct(&self, user_id: String) -> Fallible<String> {
        Ok(self.0.direct(user(&user_id)?).to_string())
    }

    // --- Sending ---

    /// Stores a message as pending and sends it as soon as possible. Returns its local id.
    pub fn send(&self, conversation_id: String, text: String) -> Fallible<i64> {
        Ok(self.0.send(id(&conversation_id)?, &text)?.0)
    }

    /// Like `send`, to a user. The first message creates the conversation.
    pub fn send_to(&self, user_id: String, text: String) -> Fallible<i64> {
        Ok(self.0.send_to(user(&user_id)?, &text)?.0)
    }

    /// Like `send`, with files, mentions, a quoted message or a thread.
    pub fn send_message(&self, conversation_id: String, message: MessageDraft) -> Fallible<i64> {
        Ok(self.0.send_message(id(&conversation_id)?, message.read()?)?.0)
    }

    /// Like `send_message`, to a user.
    pub fn send_message_to(&self, user_id: String, message: MessageDraft) -> Fallible<i64> {
        Ok(self.0.send_message_to(user(&user_id)?, message.read()?)?.0)
    }

    /// Replaces the text of one of the user's sent messages. Other fields stay.
    pub fn edit(&self, message_id: i64, text: String) -> Fallible<()> {
        Ok(self.0.edit(MessageId(message_id), &text)?)
    }

    /// Forwards a message with its files, which are not uploaded again. The text is encrypted if the target
    /// conversation is. Returns the new local id.
    pub fn forward(&self, message_id: i64, conversation_id: String) -> Fallible<i64> {
        Ok(self.0.forward(MessageId(message_id), id(&conversation_id)?)?.0)
    }

    /// Deletes a sent message for everyone, permanently.
    pub fn delete(&self, message_id: i64) -> Fallible<()> {
        Ok(self.0.delete(MessageId(message_id))?)
    }

    /// Adds or removes a reaction.
    #[uniffi::method(default(remove = false))]
    pub fn react(&self, message_id: i64, emoji: String, remove: bool) -> Fallible<()> {
        let change = if remove { ReactionChange::Remove } else { ReactionChange::Add };
        Ok(self.0.react(MessageId(message_id), &emoji, change)?)
    }

    /// The outbox position of an unsent message, for `retry` and `withdraw`.
    pub fn order_of(&self, message_id: i64) -> Fallible<Option<i64>> {
        Ok(self.0.order_of(MessageId(message_id))?.map(|order| order.0))
    }

    /// Sends a failed command again, with the same `temp_id`. Returns false if there is no such failed command.
    pub fn retry(&self, order: i64) -> Fallible<bool> {
        Ok(self.0.retry(Order(order))?)
    }

    /// Discards a failed command and its message, or cancels a message that has files left to upload. Returns false if
    /// it is neither.
    pub fn withdraw(&self, order: i64) -> Fallible<bool> {
        Ok(self.0.withdraw(Order(order))?)
    }

    // --- Groups ---

    /// Creates a group, also offline. Returns its id.
    pub fn create_group(&self, name: String, member_ids: Vec<String>) -> Fallible<String> {
        Ok(self.0.create_group(&name, ids(&member_ids)?)?.to_string())
    }

    /// Renames a group.
    pub fn rename_group(&self, conversation_id: String, name: String) -> Fallible<()> {
        Ok(self.0.rename_group(id(&conversation_id)?, &name)?)
    }

    /// Adds users to a group.
    pub fn add_members(&self, conversation_id: String, member_ids: Vec<String>) -> Fallible<()> {
        Ok(self.0.add_members(id(&conversation_id)?, ids(&member_ids)?)?)
    }

    /// Removes users from a group.
    pub fn remove_members(&self, conversation_id: String, member_ids: Vec<String>) -> Fallible<()> {
        Ok(self.0.remove_members(id(&conversation_id)?, ids(&member_ids)?)?)
    }

    /// Bans users from a group, and removes those who are members.
    pub fn ban(&self, conversation_id: String, user_ids: Vec<String>) -> Fallible<()> {
        Ok(self.0.ban(id(&conversation_id)?, ids(&user_ids)?)?)
    }

    /// Lifts bans from a group.
    pub fn unban(&self, conversation_id: String, user_ids: Vec<String>) -> Fallible<()> {
        Ok(self.0.unban(id(&conversation_id)?, ids(&user_ids)?)?)
    }

    /// Changes a member's role.
    pub fn set_role(&self, conversation_id: String, user_id: String, role: MemberRole) -> Fallible<()> {
        Ok(self.0.set_role(id(&conversation_id)?, user(&user_id)?, role.into())?)
    }

    /// Leaves a group.
    pub fn leave_group(&self, conversation_id: String) -> Fallible<()> {
        Ok(self.0.leave_group(id(&conversation_id)?)?)
    }

    /// Lists all members. Needs a connection.
    pub fn members(&self, conversation_id: String) -> Fallible<Vec<Member>> {
        let members = self.0.members(id(&conversation_id)?)?.into_iter().map(|it| Member {
            user_id: it.user.text(),
            role: it.role.into(),
            delivered_seq: it.delivered_seq.get(),
            read_seq: it.read_seq.get(),
        });
        Ok(members.collect())
    }

    /// Creates an invitation. Returns its code, for `join_group`.
    pub fn invite(&self, conversation_id: String, expires_at_ms: i64) -> Fallible<String> {
        Ok(self.0.invite(id(&conversation_id)?, expires_at_ms)?)
    }

    /// Joins an open group, or any group with an invitation code.
    #[uniffi::method(default(code = None))]
    pub fn join_group(&self, conversation_id: String, code: Option<String>) -> Fallible<()> {
        Ok(self.0.join_group(id(&conversation_id)?, code)?)
    }

    // --- Settings and threads ---

    /// Changes the name, pins or settings for all members. `Conversation.settings` shows the change once the server has
    /// accepted it.
    pub fn update_conversation(&self, conversation_id: String, change: ConversationChange) -> Fallible<()> {
        Ok(self.0.update_conversation(id(&conversation_id)?, change.read()?)?)
    }

    /// Pins, archives, hides or mutes a conversation, or saves a draft. `Conversation.kept` shows it at once; the
    /// user's other devices follow. These stay on this device: the draft of an encrypted conversation, and the state of
    /// a conversation that does not exist yet.
    pub fn keep(&self, conversation_id: String, change: KeptChange) -> Fallible<()> {
        Ok(self.0.keep(id(&conversation_id)?, change.read()?)?)
    }

    /// Lists the replies in a message's thread, paged like `messages`. `messages` returns them too.
    #[uniffi::method(default(before_seq = None, limit = 50))]
    pub fn replies(&self, message_id: i64, before_seq: Option<u64>, limit: u32) -> Fallible<Vec<Message>> {
        let replies = self.0.replies(MessageId(message_id), before_seq.map(Seq::new), limit)?;
        Ok(replies.into_iter().map(Message::from).collect())
    }

    /// Lists the threads in which the user has written, newest reply first. Needs a connection.
    pub fn threads(&self, conversation_id: String) -> Fallible<Vec<ThreadSummary>> {
        Ok(self.0.threads(id(&conversation_id)?)?.into_iter().map(ThreadSummary::from).collect())
    }

    /// Marks the local replies in a message's thread as read.
    pub fn see_thread(&self, message_id: i64) -> Fallible<()> {
        Ok(self.0.see_thread(MessageId(message_id))?)
    }

    // --- Screen, receipts and presence ---

    /// Reports that a conversation is on screen, so that it is fetched first.
    pub fn show(&self, conversation_id: String) -> Fallible<()> {
        self.0.show(id(&conversation_id)?);
        Ok(())
    }

    /// Reports that a conversation is no longer on screen.
    pub fn hide(&self, conversation_id: String) -> Fallible<()> {
        self.0.hide(id(&conversation_id)?);
        Ok(())
    }

    /// Fetches the names of unknown users. A `ConversationList` event follows.
    pub fn meet(&self, user_ids: Vec<String>) -> Fallible<()> {
        self.0.meet(ids(&user_ids)?);
        Ok(())
    }

    /// Fetches the page before the oldest local event. A `Conversation` event follows.
    pub fn load_older(&self, conversation_id: String) -> Fallible<()> {
        self.0.load_older(id(&conversation_id)?);
        Ok(())
    }

    /// Reports the first and the last event on screen, after each drawing and scrolling. The read mark follows.
    pub fn see_range(&self, conversation_id: String, first_seq: u64, last_seq: u64) -> Fallible<()> {
        Ok(self.0.see_range(id(&conversation_id)?, Seq::new(first_seq)..=Seq::new(last_seq))?)
    }

    /// Marks everything as read because the user asks for it: also what they have not seen, or cannot read.
    pub fn mark_as_read(&self, conversation_id: String) -> Fallible<()> {
        Ok(self.0.mark_as_read(id(&conversation_id)?)?)
    }

    /// Marks the stored events up to `seq` as read, for a program without a screen.
    pub fn see(&self, conversation_id: String, seq: u64) -> Fallible<()> {
        Ok(self.0.see(id(&conversation_id)?, Seq::new(seq))?)
    }

    /// Sends a typing indicator. Repeat it every few seconds while the user types.
    pub fn typing(&self, conversation_id: String, is_typing: bool) -> Fallible<()> {
        self.0.typing(id::<ConversationId>(&conversation_id)?, is_typing);
        Ok(())
    }

    /// Subscribes to `Presence` events for these users.
    pub fn watch(&self, user_ids: Vec<String>) -> Fallible<()> {
        self.0.watch(ids(&user_ids)?);
        Ok(())
    }

    /// Unsubscribes from these users' presence.
    pub fn unwatch(&self, user_ids: Vec<String>) -> Fallible<()> {
        self.0.unwatch(ids(&user_ids)?);
        Ok(())
    }

    // --- Profiles and blocks ---

    /// Changes the given fields of the user's profile. An empty `avatar_url` removes the avatar. Needs a connection.
    #[uniffi::method(default(name = None, avatar_url = None, shares_presence = None, who_adds_me = None, custom = None))]
    pub fn set_profile(
        &self,
        name: Option<String>,
        avatar_url: Option<String>,
        shares_presence: Option<bool>,
        who_adds_me: Option<WhoAddsMe>,
        custom: Option<String>,
    ) -> Fallible<Profile> {
        let custom = self::custom(custom)?;
        Ok(self.0.set_profile(ProfileChange { name, avatar_url, shares_presence, who_adds_me, custom })?.into())
    }

    /// Returns a user's profile, or none if the user has never signed in. Needs a connection.
    pub fn profile(&self, user_id: String) -> Fallible<Option<Profile>> {
        Ok(self.0.profile(user(&user_id)?)?.map(Profile::from))
    }

    /// Lists blocked users. Needs a connection.
    pub fn blocked(&self) -> Fallible<Vec<String>> {
        Ok(self.0.blocked()?.iter().map(|id| id.text()).collect())
    }

    /// Blocks a user. Needs a connection.
    pub fn block(&self, user_id: String) -> Fallible<()> {
        Ok(self.0.block(user(&user_id)?)?)
    }

    /// Unblocks a user. Needs a connection.
    pub fn unblock(&self, user_id: String) -> Fallible<()> {
        Ok(self.0.unblock(user(&user_id)?)?)
    }
}

/// A subscription to changes.
#[derive(Debug, uniffi::Object)]
pub struct Changes(Mutex<tertulia_client::Changes>);

#[uniffi::export]
impl Changes {
    /// Waits up to `timeout_ms` for the next change. Returns none on timeout.
    pub fn next(&self, timeout_ms: u64) -> Fallible<Option<ChangeEvent>> {
        let mut changes = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        match changes.next_within(Duration::from_millis(timeout_ms)) {
            Ok(event) => Ok(event.map(ChangeEvent::from)),
            Err(_) => Err(TertuliaError::Closed),
        }
    }
}
