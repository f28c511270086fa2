//! Decides signals, streams and open answers: who may send them, and who receives them. Nothing is written.

use tertulia_shard_map::{ConversationId, UserId};
use tertulia_wire::{
    client::{Signal, StreamDelta},
    cluster::{
        AnswerWrite, Authority, CallReply, DeliverLive, LiveAction, LiveCall, LivePush, Refusal, StreamPart,
        WriterState,
    },
};

use super::{
    answers::{OpenAnswers, Progress, is_erased},
    bans,
    context::{CommandContext, Decision},
    conversation::Conversation,
    rights::Act,
    streams::{Stream, Streams},
};

pub fn decide(
    context: &CommandContext<'_, '_>,
    streams: &mut Streams,
    answers: &mut OpenAnswers,
    call: &LiveCall,
) -> Result<Decision, Refusal> {
    let (conversation, now_ms) = (&*context.conversation, context.moment.now_ms);
    conversation.permit(conversation.relation(call.user, call.authority), Act::ListStreams)?;
    if conversation.last_seq.get() == 0 {
        return Err(Refusal::NotFound);
    }
    if matches!(call.action, LiveAction::Signal { .. } | LiveAction::Append(_) | LiveAction::Answer(_)) {
        bans::require_unbanned(context, call.user, call.authority)?;
    }
    match &call.action {
        LiveAction::Signal { name, data, users } => {
            allow_writing(conversation, call.user, call.authority)?;
            let mut recipients: Vec<UserId> = match users {
                Some(users) => users.iter().copied().filter(|user| conversation.member(*user).is_some()).collect(),
                None if conversation.is_large() && room(context, call).is_none() => {
                    return Err(Refusal::NotAllowed("a signal in a large group needs `user_ids`".into()));
                }
                None => members(conversation),
            };
            recipients.retain(|user| !call.is_private || *user == call.user);
            let (name, data) = (name.clone(), data.clone());
            let signal = Signal { conversation_id: context.id, sender_id: call.user, name, data };
            Ok(deliver(
                call,
                LivePush::Signal(signal),
                recipients,
                room(context, call).filter(|_| users.is_none() && !call.is_private),
            ))
        }
        LiveAction::Append(part) => append(context, streams, call, part),
        LiveAction::Cancel { temp_id } => {
            let Some(stream) = streams.end(context.id, call.user, temp_id) else {
                return Ok(Decision::Known(CallReply::Live));
            };
            let last = StreamDelta { text: String::new(), expires_in_ms: 0, ..stream.delta(context.id, 0, now_ms) };
            Ok(deliver(
                call,
                push_of(last),
                readers(conversation, &stream),
                room(context, call).filter(|_| !stream.is_private),
            ))
        }
        LiveAction::List => {
            let shown = streams.of(context.id, now_ms).filter(|it| {
                (!it.is_private || it.sender == call.user || call.authority == Authority::App)
                    && allow_writing(conversation, it.sender, it.authority).is_ok()
            });
            // Nobody gets the deltas of a large group, unless it is a room.
            let shows_answers = call.authority == Authority::App || !conversation.is_large() || conversation.is_room();
            let answers = answers.list(context.id).filter(|_| shows_answers);
            let all = Vec::from_iter(shown.map(|it| it.delta(context.id, 0, now_ms)).chain(answers));
            let is_named = all.iter().any(needs_names);
            Ok(Decision::Known(if is_named { CallReply::NamedStreams(all) } else { CallReply::Streams(all) }))
        }
        LiveAction::Answer(write) => write_answer(context, answers, call, write),
        LiveAction::Stop { question, sender } => {
            allow_writing(conversation, call.user, call.authority)?;
            if !call.is_private {
                answers.stop(context.id, *question, *sender);
            }
            Ok(Decision::Known(CallReply::Live))
        }
    }
}

fn write_answer(
    context: &CommandContext<'_, '_>,
    answers: &mut OpenAnswers,
    call: &LiveCall,
    write: &AnswerWrite,
) -> Result<Decision, Refusal> {
    context.conversation.permit(context.conversation.relation(call.user, call.authority), Act::WriteAnswer)?;
    let is_stored =
        context.details.get(context.id).is_some_and(|it| it.stored_answers.contains(&(call.user, write.temp_id())));
    if is_stored || is_erased(context, write.question_id) {
        return Ok(Decision::Known(CallReply::Writer(WriterState::Taken)));
    }
    context.conversation.require_open()?;
    context.conversation.require_unblocked(call.user, call.authority)?;
    context.allow_plain_text(call.user, call.authority)?;
    if let Some(turn) = write.turn.filter(|_| write.claim && !answers.has(call, write)) {
        if answers.is_busy(call, write) {
            return Ok(Decision::Known(CallReply::Writer(WriterState::Busy)));
        }
        if turn.read_seq.is_some_and(|seq| context.conversation.may_have_events_after(seq, [turn.asker_id, call.user]))
        {
            return Ok(Decision::Known(CallReply::Writer(WriterState::Outdated)));
        }
    }
    Ok(match answers.write(context.slot, call, write, context.moment.now_ms)? {
        Progress::Delta(delta) => deliver(call, push_of(delta), members(context.conversation), room(context, call)),
        Progress::State(state) => Decision::Known(CallReply::Writer(state)),
    })
}

/// Whether the delta has a field that a positional frame cannot carry.
const fn needs_names(delta: &StreamDelta) -> bool {
    delta.markdown || delta.answer.is_some()
}

fn push_of(delta: StreamDelta) -> LivePush {
    if needs_names(&delta) { LivePush::NamedDelta(delta) } else { LivePush::Delta(delta) }
}

fn append(
    context: &CommandContext<'_, '_>,
    streams: &mut Streams,
    call: &LiveCall,
    part: &StreamPart,
) -> Result<Decision, Refusal> {
    let conversation = &*context.conversation;
    // The final message is already committed, so ignore this late part of its stream.
    if conversation.recent(call.user, &part.temp_id).is_some() {
        return Ok(Decision::Known(CallReply::Live));
    }
    allow_writing(conversation, call.user, call.authority)?;
    context.allow_plain_text(call.user, call.authority)?;
    if part.if_last_message_no.is_some_and(|expected| expected != conversation.message_no) {
        return Err(Refusal::ConditionFailed { message_no: conversation.message_no });
    }
    let (stream, delta) = streams.append(context.slot, call, part, context.moment.now_ms)?;
    let room = room(context, call);
    // A stream that stays open would bypass slow mode.
    let is_slowed = conversation.slow_mode_ms(call.user, call.authority).is_some();
    stream.is_private |= call.is_private || conversation.is_large() && room.is_none() || is_slowed;
    Ok(deliver(call, push_of(delta), readers(conversation, stream), room.filter(|_| !stream.is_private)))
}

fn allow_writing(conversation: &Conversation, sender: UserId, authority: Authority) -> Result<(), Refusal> {
    conversation.require_open()?;
    if authority == Authority::Member && conversation.is_closed() {
        return Err(Refusal::NotAllowed("the conversation is closed".into()));
    }
    conversation.require_unblocked(sender, authority)?;
    conversation.permit(conversation.relation(sender, authority), Act::Signal)
}

/// Only the back end reaches a room's viewers.
fn room(context: &CommandContext<'_, '_>, call: &LiveCall) -> Option<ConversationId> {
    (call.authority == Authority::App && context.conversation.is_room()).then_some(context.id)
}

/// The members who receive a signal or a delta. Empty for a large group, whose members get those only by watching it.
fn members(conversation: &Conversation) -> Vec<UserId> {
    if conversation.is_large() { Vec::new() } else { conversation.present().map(|(user, _)| user).collect() }
}

fn readers(conversation: &Conversation, stream: &Stream) -> Vec<UserId> {
    if stream.is_private {
        Vec::from_iter(conversation.member(stream.sender).map(|_| stream.sender))
    } else {
        members(conversation)
    }
}

fn deliver(call: &LiveCall, push: LivePush, mut recipients: Vec<UserId>, room: Option<ConversationId>) -> Decision {
    recipients.sort_unstable();
    recipients.dedup();
    Decision::Deliver(Box::new(DeliverLive { push, origin: call.origin, recipients, room }))
}
