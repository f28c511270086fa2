//! Commands that must stay in order within a conversation: those that create an event, blocks (which decide whether an
//! event is allowed), and a user's own state such as drafts (where the last write wins). All are idempotent.

use std::mem;

use tertulia_cluster_client::Key;
use tertulia_runtime::config::Teams;
use tertulia_shard_map::{ConversationId, DirectPair, EventId, UserId, derived_group_id, own_group_id};
use tertulia_wire::{
    MessageBody, Open,
    client::{
        Ack, BlockQuery, ClientEventKind, Command, ConversationChange, CreateConversation, DecideApproval,
        DeleteMessage, EditMessage, ErrorCode, ErrorReply, Event, EventHead, JoinConversation, KeepConversation,
        KeptConversation, LeaveConversation, MembersChange, ReactToMessage, RenameConversation, Reply, RetryAnswer,
        RoleChange, SendMessage, SendTarget, UpdateConversation, ValidSend, answer_temp_id,
    },
    cluster::{
        Action, AnswerResponse, Append, AppendFacts, Appended, Authority, Block, BlockChange, Call, CallReply, Keep,
    },
    decode_message, encode_message,
};

use super::{
    Caller, Outcome, Planned, Routed,
    people::concerns_bans,
    refusal::{internal, unexpected},
    steps::{invitation_code, newcomers},
};
use crate::attachments::Receipts;

/// Work that must stay in order within its conversation.
#[derive(Debug, Clone, PartialEq, Eq)]
#[expect(clippy::large_enum_variant, reason = "the largest is the most frequent: a box would only cost an allocation")]
pub enum Ordered {
    /// `body` is the decoded form of a message in `append`, kept to build its ack. `None` for any other event.
    Event {
        append: Append,
        body: Option<MessageBody>,
    },
    Block(Block),
    Keep(Box<Keep>),
}

impl Ordered {
    pub fn conversation(&self) -> ConversationId {
        match self {
            Self::Event { append, .. } => append.conversation,
            Self::Block(block) => block.conversation,
            Self::Keep(keep) => keep.conversation,
        }
    }

    /// The call, which is the same for every attempt.
    pub fn routed(&self) -> Routed {
        let call = match self {
            Self::Event { append, .. } => Call::Append(Box::new(append.clone())),
            Self::Block(block) => Call::Block(block.clone()),
            Self::Keep(keep) => return Routed { key: Key::User(keep.user), call: Call::Keep(keep.clone()) },
        };
        Routed { key: Key::Conversation(self.conversation()), call }
    }

    /// The bytes that the command holds while it is pending, apart from a fixed overhead.
    pub fn bytes(&self) -> usize {
        match self {
            // The payload is held twice: as received, and encoded.
            Self::Event { append, .. } => 2 * append.action.payload_bytes(),
            Self::Keep(keep) => 2 * keep.change.len(),
            Self::Block(_) => 0,
        }
    }

    /// Whether the command may need calls to more than one slot owner.
    pub fn has_steps(&self) -> bool {
        match self {
            Self::Event { append, .. } => {
                !newcomers(append).is_empty() || invitation_code(append).is_some() || concerns_bans(append)
            }
            Self::Keep(_) => true,
            Self::Block(block) => block.peer.is_mapped(),
        }
    }

    /// The users in the command whose ids are mapped from external ids.
    pub fn mapped_users(&self) -> Vec<UserId> {
        match self {
            Self::Event { append, body } => append.mapped_users(body.as_ref()),
            Self::Block(_) | Self::Keep(_) => self.routed().call.mapped_users(),
        }
    }

    /// Whether the command is a `dm:send`.
    pub fn is_message(&self) -> bool {
        matches!(self, Self::Event { append: Append { action: Action::Message { .. }, .. }, .. })
    }

    pub fn reply(self, outcome: Outcome) -> Reply {
        match (self, outcome) {
            (Self::Event { append, body }, Outcome::Answered(CallReply::Append(appended))) => {
                ack(append, body, appended)
            }
            (Self::Block(_), Outcome::Answered(CallReply::Block)) => Reply::Ok,
            (Self::Keep(keep), Outcome::Answered(CallReply::Keep(kept))) => {
                Reply::Kept(KeptConversation { conversation_id: keep.conversation, kept: kept.value() })
            }
            (_, other) => unexpected(other),
        }
    }
}

fn ack(append: Append, body: Option<MessageBody>, appended: Appended) -> Reply {
    let temp_id = append.temp_id.clone();
    let message = match (body, &appended.record) {
        (Some(body), None) => message_event(append, body, &appended),
        // The node returned the stored record, as it does for a thread reply, a disappearing message or a masked one.
        // If the message has since been edited or deleted, use the request's body, so that a retry gets the original
        // ack.
        (Some(body), Some(record)) => {
            let (mut event, is_unchanged) = (Event::bare(record), record.is_as_sent());
            event.set_content(is_unchanged.then(|| decode_message(&record.body).ok()).flatten().unwrap_or(body));
            event
        }
        (None, Some(record)) => match Event::from_record(record) {
            Ok(event) => event,
            Err(error) => {
                tracing::warn!(event = %record.id, %error, "failed to decode a committed event");
                return Reply::Error(internal());
            }
        },
        (None, None) => {
            tracing::warn!(event = %appended.id, "the slot owner's response lacks the committed event");
            return Reply::Error(internal());
        }
    };
    Reply::Ack(Ack { temp_id, message })
}

/// Builds the same event as [`Event::from_record`] would, without decoding the body that was just encoded.
fn message_event(append: Append, body: MessageBody, appended: &Appended) -> Event {
    let mut event = Event::new(EventHead {
        id: appended.id,
        conversation_id: append.conversation,
        seq: appended.seq,
        message_no: appended.message_no,
        kind: ClientEventKind::Message,
        sender_id: append.sender,
        created_at_ms: appended.created_at_ms,
        temp_id: append.temp_id,
    });
    event.set_content(body);
    event
}

pub(super) fn send(caller: &Caller, receipts: Option<&Receipts>, command: SendMessage) -> Result<Planned, ErrorReply> {
    let (append, body) = message(caller, receipts, command)?;
    Ok(Planned::Ordered(Ordered::Event { append, body: Some(body) }))
}

pub(super) fn message(
    caller: &Caller,
    receipts: Option<&Receipts>,
    command: SendMessage,
) -> Result<(Append, MessageBody), ErrorReply> {
    let SendMessage { silent, if_last_message_no, .. } = command;
    if silent && caller.authority != Authority::App {
        return Err(ErrorReply::new(ErrorCode::Forbidden, "only the app's back end sends `silent` messages"));
    }
    allow_app_fields(
        caller,
        &[
            ("app_data", command.app_data.is_some()),
            ("locked", command.locked),
            ("markdown", command.markdown),
            ("answer", command.answer.is_some()),
            ("parts", command.parts.is_some()),
        ],
    )?;
    let valid = validate(caller, receipts, command)?;
    check_new_answer(&valid)?;
    let mut facts = facts(&valid.body, valid.thread);
    facts.change(|it| (it.silent, it.if_last_message_no) = (silent, if_last_message_no));
    let (conversation, direct_peer) = match valid.target {
        SendTarget::Conversation(conversation) => (conversation, None),
        // It would begin a conversation with nobody, beside the one with the erased user.
        SendTarget::User(peer) if peer.is_mapped() && peer.is_blinded() => {
            return Err(ErrorReply::new(
                ErrorCode::NotFound,
                "`to` is a pseudonym, which names nobody in a user's command",
            ));
        }
        SendTarget::User(peer) => (DirectPair::new(caller.user, peer).conversation_id(), Some(peer)),
    };
    let action = Action::Message { body: encode_message(&valid.body) };
    let append = Append { direct_peer, facts, ..append(caller, conversation, valid.temp_id, action) };
    Ok((append, valid.body))
}

pub(super) fn edit(caller: &Caller, receipts: Option<&Receipts>, command: EditMessage) -> Result<Planned, ErrorReply> {
    let EditMessage { conversation_id, message_id: message, .. } = command;
    allow_app_fields(
        caller,
        &[("app_data", command.app_data.is_some()), ("locked", command.locked), ("markdown", command.markdown)],
    )?;
    if command.answer.is_some() || command.parts.is_some() {
        return Err(ErrorReply::new(ErrorCode::Forbidden, "an edit cannot have `answer` or `parts`"));
    }
    let ValidSend { body, temp_id, .. } = match (caller.authority, receipts) {
        // The app may edit any sender's message, so check each file against its uploader's receipt.
        (Authority::App, Some(receipts)) => validate_seen(receipts, command.into_message())?,
        _ => validate(caller, receipts, command.into_message())?,
    };
    let action = Action::Edit { message, body: encode_message(&body) };
    let append = Append { facts: facts(&body, None), ..append(caller, conversation_id, temp_id, action) };
    Ok(Planned::Ordered(Ordered::Event { append, body: None }))
}

/// Each of the `fields` is a name, and whether the command sets it.
pub(super) fn allow_app_fields(caller: &Caller, fields: &[(&str, bool)]) -> Result<(), ErrorReply> {
    match fields.iter().find(|(_, is_set)| *is_set) {
        Some((field, _)) if caller.authority != Authority::App => {
            Err(ErrorReply::new(ErrorCode::Forbidden, format!("only the app's back end writes `{field}`")))
        }
        _ => Ok(()),
    }
}

fn check_new_answer(message: &ValidSend) -> Result<(), ErrorReply> {
    let Some((answer, question)) = message.body.answer.as_ref().zip(message.body.reply_to) else { return Ok(()) };
    let temp_id = answer_temp_id(question, answer.index);
    let why = if message.temp_id != temp_id {
        format!("`data.temp_id`: expected `{temp_id}` for this answer")
    } else if answer.responders().next().is_some() {
        "`data.answer`: only the server sets `decision` and `retried_by`".to_owned()
    } else {
        return Ok(());
    };
    Err(ErrorReply::new(ErrorCode::BadRequest, why))
}

pub(super) fn decide(caller: &Caller, command: DecideApproval) -> Result<Planned, ErrorReply> {
    command.validate()?;
    let response = AnswerResponse::Decide { approval: command.approval_id, approved: command.approved };
    let action = Action::Respond { message: command.message_id, response };
    Ok(event(caller, command.conversation_id, command.temp_id, action))
}

pub(super) fn retry(caller: &Caller, command: RetryAnswer) -> Result<Planned, ErrorReply> {
    command.validate()?;
    let action = Action::Respond { message: command.message_id, response: AnswerResponse::Retry };
    Ok(event(caller, command.conversation_id, command.temp_id, action))
}

/// Validates a message. It may attach only files that its sender uploaded, unless it is forwarded: then it may attach
/// any file whose receipt the sender has, and the receipt is stored with it.
fn validate(caller: &Caller, receipts: Option<&Receipts>, message: SendMessage) -> Result<ValidSend, ErrorReply> {
    let Some(receipts) = receipts else { return message.validate() };
    if message.forwarded_from.is_none() {
        receipts.check(caller.user, &message.attachments)?;
        let mut valid = message.validate()?;
        receipts.fit_names(&mut valid.body.attachments);
        return Ok(valid);
    }
    validate_seen(receipts, message)
}

fn validate_seen(receipts: &Receipts, message: SendMessage) -> Result<ValidSend, ErrorReply> {
    let files = message.attachments.clone();
    let mut valid = message.validate()?;
    for (file, stored) in files.into_iter().zip(&mut valid.body.attachments) {
        receipts.check_seen(&file)?;
        stored.receipt = file.receipt;
    }
    receipts.fit_names(&mut valid.body.attachments);
    Ok(valid)
}

fn facts(body: &MessageBody, thread: Option<EventId>) -> Open<AppendFacts> {
    // The level also marks a body with hints, which the owner leaves out of the stored hash.
    let level = body.level();
    Open::new(AppendFacts { level, thread, mentions_all: body.mentions_all, ..AppendFacts::default() })
}

pub(super) fn delete(caller: &Caller, command: DeleteMessage) -> Result<Planned, ErrorReply> {
    command.validate()?;
    let action = Action::Delete { message: command.message_id };
    Ok(event(caller, command.conversation_id, command.temp_id, action))
}

pub(super) fn react(caller: &Caller, command: ReactToMessage) -> Result<Planned, ErrorReply> {
    command.validate()?;
    let action = Action::React { message: command.message_id, emoji: command.emoji, change: command.change };
    let mut append = append(caller, command.conversation_id, command.temp_id, action);
    if let Some(user) = command.user_id.filter(|user| *user != caller.user) {
        append.facts = Open::new(AppendFacts { reaction_of: Some(user), ..AppendFacts::default() });
    }
    Ok(Planned::Ordered(Ordered::Event { append, body: None }))
}

/// With teams, gives a user's new group [an id](own_group_id) that no outsider can probe, unless it has one.
pub fn reserve_group_id(command: &mut Command, user: UserId, teams: Teams) {
    if let Command::Create(create) = command
        && teams.are_on()
    {
        create.conversation_id.get_or_insert_with(|| own_group_id(user, &create.temp_id));
    }
}

pub(super) fn create(caller: &Caller, command: CreateConversation) -> Result<Planned, ErrorReply> {
    command.validate()?;
    let conversation = command.conversation_id.unwrap_or_else(|| derived_group_id(caller.user, &command.temp_id));
    let action = Action::Create { name: command.name, users: command.user_ids };
    let settings = command.settings.unwrap_or_default();
    let mut append = append(caller, conversation, command.temp_id, action);
    if !settings.is_empty() {
        append.facts = Open::new(AppendFacts { settings: Open::new(settings), ..AppendFacts::default() });
    }
    Ok(Planned::Ordered(Ordered::Event { append, body: None }))
}

pub(super) fn rename(caller: &Caller, command: RenameConversation) -> Result<Planned, ErrorReply> {
    command.validate()?;
    Ok(event(caller, command.conversation_id, command.temp_id, Action::Rename { name: command.name }))
}

pub(super) fn add(caller: &Caller, command: MembersChange) -> Result<Planned, ErrorReply> {
    command.validate()?;
    Ok(event(caller, command.conversation_id, command.temp_id, Action::Add { users: command.user_ids }))
}

pub(super) fn remove(caller: &Caller, command: MembersChange) -> Result<Planned, ErrorReply> {
    command.validate()?;
    Ok(event(caller, command.conversation_id, command.temp_id, Action::Remove { users: command.user_ids }))
}

pub(super) fn ban(caller: &Caller, mut command: MembersChange) -> Result<Planned, ErrorReply> {
    let removes_messages = command.user_ids.len() == 1 && mem::take(&mut command.remove_messages);
    command.validate()?;
    let mut append = append(caller, command.conversation_id, command.temp_id, Action::Ban { users: command.user_ids });
    if removes_messages {
        append.facts = Open::new(AppendFacts { removes_messages, ..AppendFacts::default() });
    }
    Ok(Planned::Ordered(Ordered::Event { append, body: None }))
}

pub(super) fn unban(caller: &Caller, command: MembersChange) -> Result<Planned, ErrorReply> {
    command.validate()?;
    Ok(event(caller, command.conversation_id, command.temp_id, Action::Unban { users: command.user_ids }))
}

pub(super) fn set_role(caller: &Caller, command: RoleChange) -> Result<Planned, ErrorReply> {
    command.validate()?;
    let action = Action::SetRole { user: command.user_id, role: command.role.into() };
    Ok(event(caller, command.conversation_id, command.temp_id, action))
}

pub(super) fn leave(caller: &Caller, command: LeaveConversation) -> Result<Planned, ErrorReply> {
    command.validate()?;
    Ok(event(caller, command.conversation_id, command.temp_id, Action::Leave))
}

pub(super) fn update(caller: &Caller, command: UpdateConversation) -> Result<Planned, ErrorReply> {
    command.validate()?;
    let action = match command.change {
        // A change of only the name becomes a rename event.
        ConversationChange {
            name: Some(name),
            settings: None,
            pin: None,
            unpin: None,
            invite: None,
            withdraw: None,
        } => Action::Rename { name },
        change => Action::Update(Open::new(change)),
    };
    Ok(event(caller, command.conversation_id, command.temp_id, action))
}

pub(super) fn join(caller: &Caller, command: JoinConversation) -> Result<Planned, ErrorReply> {
    command.validate()?;
    Ok(event(caller, command.conversation_id, command.temp_id, Action::Join { code: command.code }))
}

pub(super) fn keep(caller: &Caller, command: KeepConversation) -> Result<Planned, ErrorReply> {
    command.validate()?;
    let KeepConversation { conversation_id: conversation, change, threads_read, unreadable } = command;
    unreadable.map(|it| it.other_than(caller.user)).transpose()?;
    let keep =
        Keep { origin: caller.session, threads_read, unreadable, ..Keep::new(caller.user, conversation, change) };
    Ok(Planned::Ordered(Ordered::Keep(Box::new(keep))))
}

pub(super) fn block(caller: &Caller, command: &BlockQuery) -> Result<Planned, ErrorReply> {
    change_block(caller, command, BlockChange::Block)
}

pub(super) fn unblock(caller: &Caller, command: &BlockQuery) -> Result<Planned, ErrorReply> {
    change_block(caller, command, BlockChange::Unblock)
}

fn change_block(caller: &Caller, command: &BlockQuery, change: BlockChange) -> Result<Planned, ErrorReply> {
    let (user, peer) = (caller.user, command.user_id);
    let conversation = DirectPair::new(user, peer).conversation_id();
    Ok(Planned::Ordered(Ordered::Block(Block { conversation, user, peer, origin: caller.session, change })))
}

fn append(caller: &Caller, conversation: ConversationId, temp_id: String, action: Action) -> Append {
    Append {
        conversation,
        direct_peer: None,
        sender: caller.user,
        authority: caller.authority,
        origin: caller.session,
        temp_id,
        action,
        facts: Default::default(),
    }
}

fn event(caller: &Caller, conversation: ConversationId, temp_id: String, action: Action) -> Planned {
    Planned::Ordered(Ordered::Event { append: append(caller, conversation, temp_id, action), body: None })
}
