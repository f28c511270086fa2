//! Validates a command, and turns it into a call and the key that selects the owner.

use tertulia_cluster_client::Key;
use tertulia_shard_map::UserId;
use tertulia_wire::{
    client::{Command, ErrorCode, ErrorReply},
    cluster::{Append, Call, Mark, Reader, Typing},
};

use super::{
    Caller, Ordered, ReplyContext, Screened, event, live, query, reads::Read, schedule,
    screened_profile::ScreenedProfile,
};
use crate::attachments::Receipts;

/// A validated command, classified by how it must be scheduled.
#[derive(Debug, Clone, PartialEq)]
#[expect(clippy::large_enum_variant, reason = "the largest is the most frequent: a box would only cost an allocation")]
pub enum Planned {
    /// Runs in order with its conversation's other writes. It is idempotent, so it is retried after an unknown outcome.
    Ordered(Ordered),
    /// Watermarks: in any order, and several may be merged. The answer is for [`ReplyContext::Mark`].
    Mark(Mark),
    /// Best effort: the reply is `ok` whatever the outcome.
    Typing(Typing),
    /// Subscribes the session to these users' presence, and returns their current state.
    Watch(Vec<UserId>),
    Unwatch(Vec<UserId>),
    /// Independent of other commands, so it may run in any order.
    Query(Query),
}

#[derive(Debug, Clone, PartialEq)]
pub struct Query {
    pub work: Work,
    pub asked: ReplyContext,
}

/// A call, and the key that selects the node to call.
#[derive(Debug, Clone, PartialEq)]
pub struct Routed {
    pub key: Key,
    pub call: Call,
}

/// Something for the cluster to do, by one owner or by several.
#[derive(Debug, Clone, PartialEq)]
pub enum Work {
    Call(Routed),
    /// A write that moderation changes, stops, or must first send to the app's hook.
    Screened(Box<Screened>),
    /// A change of what others see of a profile.
    ScreenedProfile(Box<ScreenedProfile>),
    /// A write to repeat with its users' profiles, because the owner answered `NeedsPeople`. It has passed its rate
    /// limit.
    WithPeople(Box<Append>),
    /// A signal or a piece of a streamed message that a sanction forbids. No owner is called.
    Barred(Box<ErrorReply>),
    /// A read for `user`, with the rights of `reader`.
    Read {
        user: UserId,
        reader: Reader,
        read: Box<Read>,
    },
    /// A `dm:delivered` of an idle session. It marks only what comes before a pending notification.
    IdleDelivery(Mark),
    /// Fetches the texts of these users' ids, for this router to remember. Answered as an empty `CallReply::UserTexts`.
    Texts(Vec<UserId>),
}

/// Validates a command and plans its work. Pure. `hello` and `ping` are handled by the session instead.
///
/// With `receipts`, a message may attach only files that the caller uploaded. Without, attachments are not checked.
pub fn plan(caller: &Caller, receipts: Option<&Receipts>, mut command: Command) -> Result<Planned, ErrorReply> {
    let seen_seq = command.seen_seq_mut().and_then(Option::take);
    let mut planned = plan_by_type(caller, receipts, command)?;
    if let (Some(_), Planned::Ordered(Ordered::Event { append, .. })) = (seen_seq, &mut planned) {
        append.facts.change(|facts| facts.seen_seq = seen_seq);
    }
    Ok(planned)
}

fn plan_by_type(caller: &Caller, receipts: Option<&Receipts>, command: Command) -> Result<Planned, ErrorReply> {
    let read = |read: Read| Ok(read.planned(caller));
    match command {
        Command::Send(it) => event::send(caller, receipts, it),
        Command::Edit(it) => event::edit(caller, receipts, it),
        Command::Delete(it) => event::delete(caller, it),
        Command::React(it) => event::react(caller, it),
        Command::Create(it) => event::create(caller, it),
        Command::Rename(it) => event::rename(caller, it),
        Command::AddMembers(it) => event::add(caller, it),
        Command::RemoveMembers(it) => event::remove(caller, it),
        Command::Ban(it) => event::ban(caller, it),
        Command::Unban(it) => event::unban(caller, it),
        Command::Bans(it) => read(Read::bans(caller, &it)?),
        Command::SetRole(it) => event::set_role(caller, it),
        Command::Leave(it) => event::leave(caller, it),
        Command::Update(it) => event::update(caller, it),
        Command::Join(it) => event::join(caller, it),
        Command::Keep(it) => event::keep(caller, it),
        Command::Block(it) => event::block(caller, &it),
        Command::Unblock(it) => event::unblock(caller, &it),
        Command::Delivered(it) => query::delivered(caller, &it),
        Command::Read(it) => query::read(caller, &it),
        Command::Typing(it) => Ok(query::typing(caller, &it)),
        Command::Signal(it) => live::signal(caller, it),
        Command::AppendStream(it) => live::append(caller, it),
        Command::CancelStream(it) => live::cancel(caller, it),
        Command::StopAnswer(it) => Ok(live::stop(caller, &it)),
        Command::Decide(it) => event::decide(caller, it),
        Command::RetryAnswer(it) => event::retry(caller, it),
        Command::Streams(it) => Ok(live::list(caller, &it)),
        Command::Conversation(it) => read(Read::Conversation(it.conversation_id)),
        Command::Members(it) => read(Read::members(caller, &it)?),
        Command::Sync(it) => read(Read::sync(caller, &it)?),
        Command::Previews(it) => read(Read::previews(caller, it)?),
        Command::Badge(_) => read(Read::Badge),
        Command::Reactions(it) => read(Read::reactions(caller, it)?),
        Command::Online(it) => read(Read::Online(it.conversation_id)),
        Command::History(it) => read(Read::history(caller, &it)?),
        Command::HistoryBatch(it) => read(Read::history_batch(&it)?),
        Command::Thread(it) => read(Read::thread(caller, &it)?),
        Command::Threads(it) => read(Read::Threads(it.conversation_id)),
        Command::SetSchedule(it) => schedule::set(caller, receipts, it),
        Command::CancelSchedule(it) => schedule::cancel(caller, it),
        Command::Schedule(it) => read(Read::Schedule(it.conversation_id)),
        Command::Profiles(it) => read(Read::profiles(it)?),
        Command::SyncProfiles(it) => read(Read::profile_changes(it)?),
        Command::SetProfile(it) => query::set_profile(caller, it),
        Command::Blocks(it) => read(Read::blocks(caller, &it)?),
        Command::SubscribePresence(it) => query::subscribe(caller, it),
        Command::UnsubscribePresence(it) => query::unsubscribe(caller, it),
        Command::Relayed(it) => query::relay(caller, it),
        Command::Hello(_) | Command::Ping => Err(not_expected("`hello` and `ping` require a session")),
        Command::WatchRoom(_) | Command::UnwatchRoom(_) | Command::Heart(_) => {
            Err(not_expected("watching a room requires a session"))
        }
        Command::Renew(_) => Err(not_expected("`session:renew` requires a session")),
        Command::Idle(_) => Err(not_expected("`session:idle` requires a session")),
        Command::Receipts(_) => Err(not_expected("`session:receipts` requires a session")),
    }
}

pub(super) fn not_expected(message: &str) -> ErrorReply {
    ErrorReply::new(ErrorCode::NotExpected, message)
}
