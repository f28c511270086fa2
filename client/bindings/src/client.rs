//! The objects: a client, and an observer of its changes.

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

/// Where tokens come from: the app's own back end. Called on a thread that may wait.
#[uniffi::export(with_foreign)]
pub trait TokenProvider: Send + Sync {
    /// A token of the user; where `renew`, another one than the last, which was refused. None where there is none to be had now.
    fn token(&self, renew: bool) -> Option<String>;
}

pub(crate) fn id<T: FromStr>(text: &str) -> Fallible<T> {
    text.parse().map_err(|_| TertuliaError::NotHere { reason: format!("{text:?} is not an id") })
}

pub(crate) fn ids(texts: &[String]) -> Fallible<Vec<UserId>> {
    texts.iter().map(|text| id(text)).collect()
}

pub(crate) fn custom(json: Option<String>) -> Fallible<Option<Custom>> {
    let refused =
        |error| TertuliaError::Refused { code: "bad_request".to_owned(), reason: format!("`custom`: {error}") };
    json.map(|json| json.parse().map_err(refused)).transpose()
}

#[derive(Debug, uniffi::Object)]
pub struct TertuliaClient(pub(crate) Client);

#[uniffi::export]
impl TertuliaClient {
    /// Opens the user's database. It does not connect before `foreground` or `background`.
    #[uniffi::constructor]
    pub fn open(options: ClientOptions, tokens: Arc<dyn TokenProvider>) -> Fallible<Arc<Self>> {
        let user = id(&options.user_id)?;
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
            .map_err(|_| TertuliaError::NotHere { reason: "the pickle key has not 32 bytes".to_owned() })?;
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

    pub fn user_id(&self) -> String {
        self.0.user().to_string()
    }

    /// This device, among those with keys.
    pub fn device_id(&self) -> String {
        self.0.device_id().to_string()
    }

    /// What waits to be sent is sent after the next start.
    pub fn close(&self) {
        self.0.close();
    }

    /// Why there is no connection, where something hinders it: a certificate that is not trusted, say. `Connection` tells when it may be another.
    pub fn connection_problem(&self) -> Option<String> {
        self.0.connection_problem()
    }

    /// Changes from now on.
    pub fn changes(&self) -> Arc<Changes> {
        Arc::new(Changes(Mutex::new(self.0.changes())))
    }

    // --- the device ---

    /// The user looks at the app: a connection is kept.
    pub fn foreground(&self) {
        self.0.set_stage(Stage::Foreground);
    }

    /// What waits is sent and fetched, for so long at most; `Flushed` tells when that is done.
    pub fn background(&self, flush_ms: u64) {
        self.0.set_stage(Stage::Background { flush_ms });
    }

    /// No connection is wanted.
    pub fn offline(&self) {
        self.0.set_stage(Stage::Offline);
    }

    /// What the device thinks of its network.
    pub fn network_changed(&self, is_up: bool) {
        self.0.network_changed(if is_up { Reachability::Up } else { Reachability::Down });
    }

    // --- what there is ---

    /// The newest first; `after_id` continues after the last one of a page.
    #[uniffi::method(default(after_id = None, limit = 50))]
    pub fn conversations(&self, after_id: Option<String>, limit: u32) -> Fallible<Vec<Conversation>> {
        let after = after_id.map(|text| id(&text).and_then(|id| Ok(self.0.conversation(id)?))).transpose()?.flatten();
        Ok(self.0.conversations(after.as_ref(), limit)?.into_iter().map(Conversation::from).collect())
    }

    pub fn conversation(&self, conversation_id: String) -> Fallible<Option<Conversation>> {
        Ok(self.0.conversation(id(&conversation_id)?)?.map(Conversation::from))
    }

    /// Events before `before_seq`, or the newest ones and what is not sent yet; ascending.
    #[uniffi::method(default(before_seq = None, limit = 50))]
    pub fn messages(&self, conversation_id: String, before_seq: Option<u64>, limit: u32) -> Fallible<Vec<Message>> {
        let messages = self.0.messages(id(&conversation_id)?, before_seq.map(Seq::new), limit)?;
        Ok(messages.into_iter().map(Message::from).collect())
    }

    pub fn message(&self, message_id: i64) -> Fallible<Option<Message>> {
        Ok(self.0.message(MessageId(message_id))?.map(Message::from))
    }

    /// Messages with all of these words, the newest first.
    #[uniffi::method(default(limit = 50))]
    pub fn search(&self, words: String, limit: u32) -> Fallible<Vec<SearchHit>> {
        let hits = self.0.search(&words, limit)?.into_iter();
        Ok(hits.map(|hit| SearchHit { message: hit.message.into(), excerpt: hit.excerpt }).collect())
    }

    /// Unread messages of all conversations: what a badge shows.
    pub fn unread(&self) -> Fallible<u64> {
        Ok(self.0.unread()?)
    }

    pub fn name_of(&self, user_id: String) -> Fallible<Option<String>> {
        Ok(self.0.name_of(id(&user_id)?)?)
    }

    /// Users who are known by this name; case does not matter.
    pub fn users_named(&self, name: String) -> Fallible<Vec<String>> {
        Ok(self.0.users_named(&name)?.iter().map(ToString::to_string).collect())
    }

    /// How much waits to be sent.
    pub fn waiting(&self) -> Fallible<u64> {
        Ok(self.0.waiting()?)
    }

    pub fn failed(&self) -> Fallible<Vec<FailedCommand>> {
        Ok(self.0.failed()?.into_iter().map(FailedCommand::from).collect())
    }

    /// The direct conversation with a user, whether it exists or not.
    pub fn direct(&self, user_id: String) -> Fallible<String> {
        Ok(self.0.direct(id(&user_id)?).to_string())
    }

    // --- what the user says ---

    /// Keeps a message, shows it as pending, and sends it as soon as it can be. Its id on this device.
    pub fn send(&self, conversation_id: String, text: String) -> Fallible<i64> {
        Ok(self.0.send(id(&conversation_id)?, &text)?.0)
    }

    /// The same, to a user: the first message begins the conversation.
    pub fn send_to(&self, user_id: String, text: String) -> Fallible<i64> {
        Ok(self.0.send_to(id(&user_id)?, &text)?.0)
    }

    /// The same with files, mentions, or as an answer.
    pub fn send_message(&self, conversation_id: String, message: MessageDraft) -> Fallible<i64> {
        Ok(self.0.send_message(id(&conversation_id)?, message.read()?)?.0)
    }

    pub fn send_message_to(&self, user_id: String, message: MessageDraft) -> Fallible<i64> {
        Ok(self.0.send_message_to(id(&user_id)?, message.read()?)?.0)
    }

    /// New text for a message of one's own; what else it has stays.
    pub fn edit(&self, message_id: i64, text: String) -> Fallible<()> {
        Ok(self.0.edit(MessageId(message_id), &text)?)
    }

    /// Sends a message on to a conversation, without uploading its files again. The new one's id on this device.
    pub fn forward(&self, message_id: i64, conversation_id: String) -> Fallible<i64> {
        Ok(self.0.forward(MessageId(message_id), id(&conversation_id)?)?.0)
    }

    /// For everybody, for good.
    pub fn delete(&self, message_id: i64) -> Fallible<()> {
        Ok(self.0.delete(MessageId(message_id))?)
    }

    #[uniffi::method(default(remove = false))]
    pub fn react(&self, message_id: i64, emoji: String, remove: bool) -> Fallible<()> {
        let change = if remove { ReactionChange::Remove } else { ReactionChange::Add };
        Ok(self.0.react(MessageId(message_id), &emoji, change)?)
    }

    /// What `retry` and `withdraw` want, of a message that is not sent.
    pub fn order_of(&self, message_id: i64) -> Fallible<Option<i64>> {
        Ok(self.0.order_of(MessageId(message_id))?.map(|order| order.0))
    }

    /// Says again what failed.
    pub fn retry(&self, order: i64) -> Fallible<bool> {
        Ok(self.0.retry(Order(order))?)
    }

    /// Takes back what failed, with its message.
    pub fn withdraw(&self, order: i64) -> Fallible<bool> {
        Ok(self.0.withdraw(Order(order))?)
    }

    // --- groups ---

    /// Makes a group, also without a network. Its id.
    pub fn create_group(&self, name: String, member_ids: Vec<String>) -> Fallible<String> {
        Ok(self.0.create_group(&name, ids(&member_ids)?)?.to_string())
    }

    pub fn rename_group(&self, conversation_id: String, name: String) -> Fallible<()> {
        Ok(self.0.rename_group(id(&conversation_id)?, &name)?)
    }

    pub fn add_members(&self, conversation_id: String, member_ids: Vec<String>) -> Fallible<()> {
        Ok(self.0.add_members(id(&conversation_id)?, ids(&member_ids)?)?)
    }

    pub fn remove_members(&self, conversation_id: String, member_ids: Vec<String>) -> Fallible<()> {
        Ok(self.0.remove_members(id(&conversation_id)?, ids(&member_ids)?)?)
    }

    pub fn set_role(&self, conversation_id: String, user_id: String, role: MemberRole) -> Fallible<()> {
        Ok(self.0.set_role(id(&conversation_id)?, id(&user_id)?, role.into())?)
    }

    pub fn leave_group(&self, conversation_id: String) -> Fallible<()> {
        Ok(self.0.leave_group(id(&conversation_id)?)?)
    }

    /// From the server.
    pub fn members(&self, conversation_id: String) -> Fallible<Vec<Member>> {
        let members = self.0.members(id(&conversation_id)?)?.into_iter().map(|it| Member {
            user_id: it.user.to_string(),
            role: it.role.into(),
            delivered_seq: it.delivered_seq.get(),
            read_seq: it.read_seq.get(),
        });
        Ok(members.collect())
    }

    /// Makes an invitation. Its code, for `join_group`.
    pub fn invite(&self, conversation_id: String, expires_at_ms: i64) -> Fallible<String> {
        Ok(self.0.invite(id(&conversation_id)?, expires_at_ms)?)
    }

    /// An open group, or any with the code of an invitation.
    #[uniffi::method(default(code = None))]
    pub fn join_group(&self, conversation_id: String, code: Option<String>) -> Fallible<()> {
        Ok(self.0.join_group(id(&conversation_id)?, code)?)
    }

    // --- any conversation ---

    /// Changes what all members share.
    pub fn update_conversation(&self, conversation_id: String, change: ConversationChange) -> Fallible<()> {
        Ok(self.0.update_conversation(id(&conversation_id)?, change.read()?)?)
    }

    /// Changes how this user keeps it, on all devices. The draft of an encrypted conversation stays on this one.
    pub fn keep(&self, conversation_id: String, change: KeptChange) -> Fallible<()> {
        Ok(self.0.keep(id(&conversation_id)?, change.read()?)?)
    }

    /// The replies under a message, as `messages` has them.
    #[uniffi::method(default(before_seq = None, limit = 50))]
    pub fn replies(&self, message_id: i64, before_seq: Option<u64>, limit: u32) -> Fallible<Vec<Message>> {
        let replies = self.0.replies(MessageId(message_id), before_seq.map(Seq::new), limit)?;
        Ok(replies.into_iter().map(Message::from).collect())
    }

    /// From the server: those in which this user has written.
    pub fn threads(&self, conversation_id: String) -> Fallible<Vec<ThreadSummary>> {
        Ok(self.0.threads(id(&conversation_id)?)?.into_iter().map(ThreadSummary::from).collect())
    }

    /// The user has seen all replies under this message that are here.
    pub fn see_thread(&self, message_id: i64) -> Fallible<()> {
        Ok(self.0.see_thread(MessageId(message_id))?)
    }

    // --- what the user looks at ---

    /// The conversation is on screen.
    pub fn show(&self, conversation_id: String) -> Fallible<()> {
        self.0.show(id(&conversation_id)?);
        Ok(())
    }

    pub fn hide(&self, conversation_id: String) -> Fallible<()> {
        self.0.hide(id(&conversation_id)?);
        Ok(())
    }

    /// Names of these users are asked for, where they are not known; `ConversationList` follows.
    pub fn meet(&self, user_ids: Vec<String>) -> Fallible<()> {
        self.0.meet(ids(&user_ids)?);
        Ok(())
    }

    /// Fetches what comes before the oldest event that is here; a change of the conversation follows.
    pub fn load_older(&self, conversation_id: String) -> Fallible<()> {
        self.0.load_older(id(&conversation_id)?);
        Ok(())
    }

    /// The user has seen everything up to this event.
    pub fn see(&self, conversation_id: String, seq: u64) -> Fallible<()> {
        Ok(self.0.see(id(&conversation_id)?, Seq::new(seq))?)
    }

    /// Say it again every few seconds while it lasts.
    pub fn typing(&self, conversation_id: String, is_typing: bool) -> Fallible<()> {
        self.0.typing(id::<ConversationId>(&conversation_id)?, is_typing);
        Ok(())
    }

    /// From now on `Presence` tells of these users.
    pub fn watch(&self, user_ids: Vec<String>) -> Fallible<()> {
        self.0.watch(ids(&user_ids)?);
        Ok(())
    }

    pub fn unwatch(&self, user_ids: Vec<String>) -> Fallible<()> {
        self.0.unwatch(ids(&user_ids)?);
        Ok(())
    }

    /// What is left out stays as it is; an empty `avatar_url` is none.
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

    /// From the server.
    pub fn profile(&self, user_id: String) -> Fallible<Option<Profile>> {
        Ok(self.0.profile(id(&user_id)?)?.map(Profile::from))
    }

    pub fn blocked(&self) -> Fallible<Vec<String>> {
        Ok(self.0.blocked()?.iter().map(ToString::to_string).collect())
    }

    pub fn block(&self, user_id: String) -> Fallible<()> {
        Ok(self.0.block(id(&user_id)?)?)
    }

    pub fn unblock(&self, user_id: String) -> Fallible<()> {
        Ok(self.0.unblock(id(&user_id)?)?)
    }
}

/// An observer's place in the stream of changes.
#[derive(Debug, uniffi::Object)]
pub struct Changes(Mutex<tertulia_client::Changes>);

#[uniffi::export]
impl Changes {
    /// The next change; waits so long at most. None where nothing came.
    pub fn next(&self, timeout_ms: u64) -> Fallible<Option<ChangeEvent>> {
        let mut changes = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        match changes.next_within(Duration::from_millis(timeout_ms)) {
            Ok(event) => Ok(event.map(ChangeEvent::from)),
            Err(_) => Err(TertuliaError::Closed),
        }
    }
}
