//! Scheduled messages. Each is validated like `dm:send`, and stored as its future append.

use tertulia_cluster_client::Key;
use tertulia_shard_map::UserId;
use tertulia_wire::{
    client::{CancelSchedule, ErrorReply, Schedule, ScheduledMessage, SendMessage, SetSchedule},
    cluster::{Action, Call, ScheduleChange, ScheduledAppend},
    decode_message,
};

use super::{Caller, Planned, ReplyContext, event, query::call};
use crate::attachments::Receipts;

pub(super) fn set(caller: &Caller, receipts: Option<&Receipts>, command: SetSchedule) -> Result<Planned, ErrorReply> {
    command.validate()?;
    let (append, _) = event::message(caller, receipts, command.message)?;
    Ok(change(ScheduleChange::Set { append, send_at_ms: command.send_at_ms }))
}

pub(super) fn cancel(caller: &Caller, command: CancelSchedule) -> Result<Planned, ErrorReply> {
    command.validate()?;
    Ok(change(ScheduleChange::Cancel {
        user: caller.user,
        conversation: command.conversation_id,
        temp_id: command.temp_id,
    }))
}

fn change(change: ScheduleChange) -> Planned {
    call(Key::User(change.user()), Call::ChangeSchedule(Box::new(change)), ReplyContext::ScheduleChange)
}

pub fn listed(sender_id: UserId, all: Vec<ScheduledAppend>) -> Schedule {
    Schedule { sender_id, messages: all.into_iter().map(shown).collect() }
}

/// Converts a scheduled message for the client. If its body cannot be decoded, it is listed without content, so that it
/// can still be cancelled.
fn shown(ScheduledAppend { append, send_at_ms, failed }: ScheduledAppend) -> ScheduledMessage {
    let body = if let Action::Message { body } = &append.action { decode_message(body).ok() } else { None };
    let mut message = SendMessage {
        conversation_id: append.direct_peer.is_none().then_some(append.conversation),
        to: append.direct_peer,
        thread: append.thread(),
        if_last_message_no: append.facts.get().and_then(|facts| facts.if_last_message_no),
        temp_id: append.temp_id,
        // The protocol lists a scheduled message without `placeholders`, and with `media` and `link` beside it.
        placeholders: Vec::new(),
        ..body.map(SendMessage::from).unwrap_or_default()
    };
    let (media, link) = (std::mem::take(&mut message.media), message.link.take());
    ScheduledMessage { conversation_id: append.conversation, send_at_ms, failed, message, media, link }
}
