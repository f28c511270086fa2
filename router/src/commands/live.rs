//! Signals and streamed messages.

use tertulia_cluster_client::Key;
use tertulia_shard_map::ConversationId;
use tertulia_wire::{
    client::{AppendStream, CancelStream, ConversationQuery, ErrorReply, SendSignal, StopAnswer},
    cluster::{Call, LiveAction, LiveCall, StreamPart},
};

use super::{Caller, Planned, ReplyContext, event::allow_app_fields, query};

pub(super) fn signal(caller: &Caller, command: SendSignal) -> Result<Planned, ErrorReply> {
    command.validate()?;
    let SendSignal { conversation_id, name, data, user_ids: users } = command;
    Ok(call(caller, conversation_id, LiveAction::Signal { name, data, users }))
}

pub(super) fn append(caller: &Caller, command: AppendStream) -> Result<Planned, ErrorReply> {
    command.validate()?;
    let AppendStream { conversation_id, temp_id, offset, text, thread, if_last_message_no, markdown } = command;
    allow_app_fields(caller, &[("markdown", markdown)])?;
    let part = StreamPart { temp_id, offset, text, thread, if_last_message_no, markdown };
    Ok(call(caller, conversation_id, LiveAction::Append(part)))
}

pub(super) fn cancel(caller: &Caller, command: CancelStream) -> Result<Planned, ErrorReply> {
    command.validate()?;
    Ok(call(caller, command.conversation_id, LiveAction::Cancel { temp_id: command.temp_id }))
}

pub(super) fn stop(caller: &Caller, command: &StopAnswer) -> Planned {
    call(caller, command.conversation_id, LiveAction::Stop { question: command.question_id, sender: command.sender_id })
}

pub(super) fn list(caller: &Caller, command: &ConversationQuery) -> Planned {
    call(caller, command.conversation_id, LiveAction::List)
}

fn call(caller: &Caller, conversation: ConversationId, action: LiveAction) -> Planned {
    let asked = if action == LiveAction::List { ReplyContext::Streams } else { ReplyContext::Live };
    let Caller { user, authority, session: origin, .. } = *caller;
    let live = LiveCall { conversation, user, authority, origin, is_private: false, action };
    query::call(Key::Conversation(conversation), Call::Live(Box::new(live)), asked)
}
