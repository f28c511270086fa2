//! Commands that may be carried out in any order: reads, watermarks, profiles, presence, typing.

use tertulia_cluster_client::Key;
use tertulia_shard_map::Seq;
use tertulia_wire::{
    Open,
    client::{
        self, ConversationQuery, ErrorReply, HistoryBatch, HistoryPosition, HistoryQuery, ListBlocks, MembersQuery,
        PresenceQuery, ProfileChange, ProfileQuery, Relayed, SetTyping, SyncProfiles, SyncQuery, ThreadQuery,
        ValidHistory,
    },
    cluster::{
        BlocksRead, Call, ConversationRead, FramedCommand, HistoryFrom, HistoryRange, HistoryRead, Mark, MembersRead,
        SetProfile, SyncRead, ThreadRead, ThreadsRead, Typing,
    },
};

use super::{Caller, Planned, Query, ReplyContext, Routed, Work, lists::ListWork, plan::not_expected};

pub(super) fn delivered(caller: &Caller, command: &client::Mark) -> Result<Planned, ErrorReply> {
    mark(caller, command, command.seq, Seq::ZERO)
}

pub(super) fn read(caller: &Caller, command: &client::Mark) -> Result<Planned, ErrorReply> {
    // The owner raises the delivered watermark along with the read one.
    mark(caller, command, Seq::ZERO, command.seq)
}

fn mark(caller: &Caller, command: &client::Mark, delivered: Seq, read: Seq) -> Result<Planned, ErrorReply> {
    command.validate()?;
    let conversation = command.conversation_id;
    Ok(Planned::Mark(Mark {
        conversation,
        user: caller.user,
        origin: caller.session,
        delivered,
        read,
        cleared: Seq::ZERO,
    }))
}

pub(super) fn typing(caller: &Caller, command: &SetTyping) -> Planned {
    let SetTyping { conversation_id: conversation, typing } = *command;
    Planned::Typing(Typing { conversation, user: caller.user, origin: caller.session, typing })
}

pub(super) fn conversation(caller: &Caller, command: &ConversationQuery) -> Planned {
    let conversation = command.conversation_id;
    let read = ConversationRead { conversation, reader: caller.reader() };
    let asked = ReplyContext::Conversation { conversation, reader: caller.user };
    call(Key::Conversation(conversation), Call::Conversation(read), asked)
}

pub(super) fn members(caller: &Caller, command: &MembersQuery) -> Result<Planned, ErrorReply> {
    let page = command.validate()?;
    let conversation = command.conversation_id;
    let read = MembersRead { conversation, reader: caller.reader(), after: page.after, limit: page.limit };
    Ok(call(Key::Conversation(conversation), Call::Members(read), ReplyContext::Members(conversation)))
}

pub(super) fn sync(caller: &Caller, command: &SyncQuery) -> Result<Planned, ErrorReply> {
    let valid = command.validate()?;
    let read = SyncRead { user: caller.user, after: valid.rev, limit: valid.limit };
    if command.previews {
        return Ok(ListWork::Sync(read).planned(caller));
    }
    Ok(call(Key::User(caller.user), Call::Sync(read), ReplyContext::Sync))
}

pub(super) fn history(caller: &Caller, command: &HistoryQuery) -> Result<Planned, ErrorReply> {
    let (conversation, read) = (command.conversation_id, history_read(caller, command.validate()?));
    Ok(call(Key::Conversation(conversation), Call::History(read), ReplyContext::History(conversation)))
}

pub(super) fn thread(caller: &Caller, command: &ThreadQuery) -> Result<Planned, ErrorReply> {
    let conversation = command.conversation_id;
    let read = ThreadRead { history: history_read(caller, command.validate()?), message: command.message_id };
    Ok(call(Key::Conversation(conversation), Call::Thread(read), ReplyContext::Thread(conversation)))
}

pub(super) fn threads(caller: &Caller, command: &ConversationQuery) -> Planned {
    let conversation = command.conversation_id;
    let read = ThreadsRead { conversation, user: caller.user, marks: Vec::new() };
    call(Key::Conversation(conversation), Call::Threads(read), ReplyContext::Threads(conversation))
}

fn history_read(caller: &Caller, valid: ValidHistory) -> HistoryRead {
    let range = match valid.position {
        HistoryPosition::Latest => HistoryRange::Latest,
        HistoryPosition::After(seq) => HistoryRange::After(seq),
        HistoryPosition::Before(seq) => HistoryRange::Before(seq),
    };
    HistoryRead { conversation: valid.conversation_id, reader: caller.reader(), range, limit: valid.limit }
}

pub(super) fn history_batch(caller: &Caller, command: &HistoryBatch) -> Result<Planned, ErrorReply> {
    let limit = command.validate()?;
    let from = |it: &client::HistoryFrom| HistoryFrom { conversation: it.conversation_id, after: it.after_seq };
    let conversations = command.conversations.iter().map(from).collect();
    let work = Work::HistoryBatch { reader: caller.reader(), conversations, limit };
    Ok(Planned::Query(Query { work, asked: ReplyContext::HistoryBatch }))
}

pub(super) fn profiles(caller: &Caller, command: ProfileQuery) -> Result<Planned, ErrorReply> {
    command.validate()?;
    let asked = ReplyContext::Profiles { reader: caller.user, copies: None, shared: Vec::new(), team: None };
    Ok(Planned::Query(Query { work: Work::Profiles(command.user_ids), asked }))
}

pub(super) fn sync_profiles(caller: &Caller, command: SyncProfiles) -> Result<Planned, ErrorReply> {
    command.validate()?;
    let work = Work::Profiles(command.users.iter().map(|it| it.user_id).collect());
    let asked = ReplyContext::Profiles {
        reader: caller.user,
        copies: Some(command.users),
        shared: command.conversation_ids,
        team: None,
    };
    Ok(Planned::Query(Query { work, asked }))
}

pub(super) fn set_profile(caller: &Caller, command: ProfileChange) -> Result<Planned, ErrorReply> {
    command.validate()?;
    let fields = Open::new(command.fields());
    let ProfileChange { name, avatar_url, shares_presence, .. } = command;
    let (user, origin) = (caller.user, caller.session);
    let change = SetProfile { user, origin, name, avatar_url, shares_presence, disabled: None, fields };
    Ok(call(Key::User(user), Call::SetProfile(change), ReplyContext::OwnProfile))
}

pub(super) fn blocks(caller: &Caller, command: &ListBlocks) -> Result<Planned, ErrorReply> {
    let page = command.validate()?;
    let read = BlocksRead { user: caller.user, after: page.after, limit: page.limit };
    Ok(call(Key::User(caller.user), Call::Blocks(read), ReplyContext::Blocks))
}

pub(super) fn relay(caller: &Caller, command: Relayed) -> Result<Planned, ErrorReply> {
    command.validate()?;
    let origin = Some(Box::new(caller.origin));
    let asked = if matches!(command, Relayed::SignOut(_)) { ReplyContext::SignOut } else { ReplyContext::Relayed };
    let (user, command) = (caller.user, FramedCommand(Box::new(command)));
    Ok(call(Key::User(user), Call::Relay { user, command, origin }, asked))
}

pub(super) fn subscribe(caller: &Caller, command: PresenceQuery) -> Result<Planned, ErrorReply> {
    command.validate()?;
    in_session(caller)?;
    Ok(Planned::Watch(command.user_ids))
}

pub(super) fn unsubscribe(caller: &Caller, command: PresenceQuery) -> Result<Planned, ErrorReply> {
    command.validate()?;
    in_session(caller)?;
    Ok(Planned::Unwatch(command.user_ids))
}

fn in_session(caller: &Caller) -> Result<(), ErrorReply> {
    caller.session.map(drop).ok_or_else(|| not_expected("subscriptions require a session; connect first"))
}

pub(super) fn call(key: Key, call: Call, asked: ReplyContext) -> Planned {
    Planned::Query(Query { work: Work::Call(Routed { key, call }), asked })
}
