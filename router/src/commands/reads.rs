//! Reads that the router answers itself. Each is validated into a [`Read`], which [`Steps::read`] turns into its reply.

use futures_util::{StreamExt, stream};
use tertulia_cluster_client::{HoldReason, Key};
use tertulia_shard_map::{ConversationId, UserId};
use tertulia_wire::{
    client::{
        self, Badge, BlockList, ErrorReply, HistoryBatch, HistoryPages, HistoryPosition, HistoryQuery, KeptChange,
        ListBlocks, MembersQuery, PreviewQuery, ReactionsQuery, Reply, SyncQuery, ThreadList, ThreadPage, ThreadQuery,
        ThreadSummary, ValidHistory,
    },
    cluster::{
        BlocksRead, ConversationRead, HistoryBatchRead, HistoryEvents, HistoryFrom, HistoryOf, HistoryRange,
        HistoryRead, InboxRead, Keep, MembersRead, ReactionsRead, Reader, SyncRead, ThreadRead, ThreadsRead, call,
    },
    limits::HISTORY_PAGE_BYTES,
};

use super::{
    Caller, Failure, Planned, Query, ReplyContext, Steps, Work,
    profiles::ProfilesRead,
    reply::{conversation_info, history_page, member_page, shown},
    schedule,
};

/// The concurrent slots of one `history:batch`, whose answers may be half a megabyte each.
const HISTORY_SLOTS_AT_ONCE: usize = 4;

#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Read {
    Conversation(ConversationId),
    Members(MembersRead),
    Bans(MembersRead),
    Online(ConversationId),
    History(HistoryRead),
    HistoryBatch {
        conversations: Vec<HistoryFrom>,
        limit: u32,
    },
    Thread(ThreadRead),
    Threads(ConversationId),
    Reactions(ReactionsRead),
    Sync {
        read: SyncRead,
        previews: bool,
    },
    /// The rows at the top of the list, with short previews.
    NewestPreviews(InboxRead),
    /// The same for named conversations.
    Previews(Vec<ConversationId>),
    Badge,
    Blocks(BlocksRead),
    Schedule(Option<ConversationId>),
    Profiles(ProfilesRead),
}

impl Read {
    pub(super) fn members(caller: &Caller, command: &MembersQuery) -> Result<Self, ErrorReply> {
        members_read(caller, command).map(Self::Members)
    }

    pub(super) fn bans(caller: &Caller, command: &MembersQuery) -> Result<Self, ErrorReply> {
        members_read(caller, command).map(Self::Bans)
    }

    pub(super) fn history(caller: &Caller, command: &HistoryQuery) -> Result<Self, ErrorReply> {
        Ok(Self::History(history_read(caller, command.validate()?)))
    }

    pub(super) fn history_batch(command: &HistoryBatch) -> Result<Self, ErrorReply> {
        let limit = command.validate()?;
        let from = |it: &client::HistoryFrom| HistoryFrom { conversation: it.conversation_id, after: it.after_seq };
        Ok(Self::HistoryBatch { conversations: command.conversations.iter().map(from).collect(), limit })
    }

    pub(super) fn thread(caller: &Caller, command: &ThreadQuery) -> Result<Self, ErrorReply> {
        Ok(Self::Thread(ThreadRead { history: history_read(caller, command.validate()?), message: command.message_id }))
    }

    pub(super) fn reactions(caller: &Caller, command: ReactionsQuery) -> Result<Self, ErrorReply> {
        let (page, reader) = (command.validate()?, caller.reader());
        let ReactionsQuery { conversation_id: conversation, message_id: message, emoji, .. } = command;
        let (after, limit) = (page.after, page.limit);
        Ok(Self::Reactions(ReactionsRead { conversation, reader, message, emoji, after, limit }))
    }

    pub(super) fn sync(caller: &Caller, command: &SyncQuery) -> Result<Self, ErrorReply> {
        let valid = command.validate()?;
        let read = SyncRead { user: caller.user, after: valid.rev, limit: valid.limit };
        Ok(Self::Sync { read, previews: command.previews })
    }

    pub(super) fn previews(caller: &Caller, command: PreviewQuery) -> Result<Self, ErrorReply> {
        let limit = command.validate()?;
        Ok(match command.conversation_ids {
            Some(conversations) => Self::Previews(conversations),
            None => Self::NewestPreviews(InboxRead { user: caller.user, before: None, limit }),
        })
    }

    pub(super) fn blocks(caller: &Caller, command: &ListBlocks) -> Result<Self, ErrorReply> {
        let page = command.validate()?;
        Ok(Self::Blocks(BlocksRead { user: caller.user, after: page.after, limit: page.limit }))
    }

    pub(super) fn planned(self, caller: &Caller) -> Planned {
        let is_large = !matches!(self, Self::Conversation(_) | Self::Blocks(_) | Self::Profiles(_));
        let work = Work::Read { user: caller.user, reader: caller.reader(), read: Box::new(self) };
        Planned::Query(Query { work, asked: ReplyContext::Read { is_large } })
    }

    /// For traces.
    pub const fn command(&self) -> &'static str {
        match self {
            Self::Conversation(_) => "conversation:get",
            Self::Members(_) => "conversation:members",
            Self::Bans(_) => "conversation:bans",
            Self::Online(_) => "conversation:online",
            Self::History(_) => "history",
            Self::HistoryBatch { .. } => "history:batch",
            Self::Thread(_) => "thread:get",
            Self::Threads(_) => "thread:list",
            Self::Reactions(_) => "reaction:list",
            Self::Sync { .. } => "sync",
            Self::NewestPreviews(_) | Self::Previews(_) => "conversation:previews",
            Self::Badge => "badge:get",
            Self::Blocks(_) => "block:list",
            Self::Schedule(_) => "schedule:list",
            Self::Profiles(_) => "profile:get",
        }
    }
}

fn members_read(caller: &Caller, command: &MembersQuery) -> Result<MembersRead, ErrorReply> {
    let (page, conversation) = (command.validate()?, command.conversation_id);
    Ok(MembersRead { conversation, reader: caller.reader(), after: page.after, limit: page.limit })
}

fn history_read(caller: &Caller, valid: ValidHistory) -> HistoryRead {
    let range = match valid.position {
        HistoryPosition::Latest => HistoryRange::Latest,
        HistoryPosition::After(seq) => HistoryRange::After(seq),
        HistoryPosition::Before(seq) => HistoryRange::Before(seq),
    };
    HistoryRead { conversation: valid.conversation_id, reader: caller.reader(), range, limit: valid.limit }
}

impl Steps<'_> {
    /// Reads for `user`, with the rights of `reader`.
    pub(super) async fn read(&self, user: UserId, reader: Reader, read: Read) -> Result<Reply, Failure> {
        let mailbox = Key::User(user);
        Ok(match read {
            Read::Conversation(conversation) => {
                let read = |reader| ConversationRead { conversation, reader };
                let record = self.ask_as_member_or_viewer(conversation, reader, read).await?;
                Reply::Conversation(conversation_info(conversation, user, record))
            }
            Read::Members(read) => {
                let conversation = read.conversation;
                Reply::MemberPage(member_page(conversation, self.ask(Key::Conversation(conversation), read).await?))
            }
            Read::Bans(read) => {
                Reply::BanPage(self.ask(Key::Conversation(read.conversation), call::list::Bans { read }).await?)
            }
            Read::Online(conversation) => Box::pin(self.online(reader, conversation)).await?,
            Read::History(read) => Reply::HistoryPage(history_page(read.conversation, &self.history(read).await?)),
            Read::HistoryBatch { conversations, limit } => {
                let found = Box::pin(self.history_batch(reader, &conversations, limit)).await?;
                let pages = found.iter().map(|it| history_page(it.conversation, &it.history)).collect();
                Reply::HistoryPages(HistoryPages { pages })
            }
            Read::Thread(ThreadRead { history, message }) => {
                let conversation_id = history.conversation;
                let read = |reader| ThreadRead { history: HistoryRead { reader, ..history.clone() }, message };
                let page = revealed(self.ask_as_member_or_viewer(conversation_id, reader, read).await?, reader);
                let messages = page.events.iter().map(shown).collect();
                Reply::ThreadPage(ThreadPage { conversation_id, messages, has_more: page.has_more })
            }
            Read::Threads(conversation) => {
                let kept = Box::pin(self.keep(Keep::new(user, conversation, KeptChange::default()))).await?;
                let read = ThreadsRead { conversation, user, marks: kept.value().threads_read };
                let found = self.ask(Key::Conversation(conversation), read).await?;
                let threads = found.iter().map(|it| ThreadSummary { message: shown(&it.first), unread: it.unread });
                Reply::Threads(ThreadList { conversation_id: conversation, threads: threads.collect() })
            }
            Read::Reactions(read) => {
                let as_reader = |reader| ReactionsRead { reader, ..read.clone() };
                Reply::ReactionPage(self.ask_as_member_or_viewer(read.conversation, reader, as_reader).await?)
            }
            Read::Sync { read, previews } => Box::pin(self.sync(read, previews)).await?,
            Read::NewestPreviews(read) => Box::pin(self.preview_page(user, self.ask(mailbox, read).await?.rows)).await,
            Read::Previews(conversations) => {
                let rows = self.ask(mailbox, call::list::Rows { user, conversations }).await?;
                Box::pin(self.preview_page(user, rows)).await
            }
            Read::Badge => Reply::Badge(Badge { count: Box::pin(self.badge(user)).await? }),
            Read::Blocks(read) => {
                let mut page = self.ask(mailbox, read).await?;
                Box::pin(self.routes.alias_erased(user, &mut page.users, self.trace)).await?;
                Reply::Blocks(BlockList { user_ids: page.users, has_more: page.has_more })
            }
            Read::Schedule(conversation) => {
                Reply::Schedule(schedule::listed(user, self.ask(mailbox, call::Schedule { user, conversation }).await?))
            }
            Read::Profiles(read) => Box::pin(self.read_profiles(user, read)).await?,
        })
    }

    pub(super) async fn history(&self, read: HistoryRead) -> Result<HistoryEvents, Failure> {
        let as_reader = |reader| HistoryRead { reader, ..read.clone() };
        Ok(revealed(self.ask_as_member_or_viewer(read.conversation, read.reader, as_reader).await?, read.reader))
    }

    /// Omits the conversations whose owner does not answer or that would make the reply too large, and fails only if no
    /// owner answers.
    async fn history_batch(
        &self,
        reader: Reader,
        conversations: &[HistoryFrom],
        limit: u32,
    ) -> Result<Vec<HistoryOf>, Failure> {
        self.routes.wait_for_map(self.deadline).await;
        let by_slot = self.routes.by_slot(conversations, |slots, it| slots.of_conversation(it.conversation));
        let mut answers = stream::iter(by_slot.ok_or(Failure::Hold(HoldReason::NoMap))?)
            .map(|(slot, conversations)| {
                self.ask(Key::Slot(slot), HistoryBatchRead { slot, reader, conversations, limit })
            })
            .buffer_unordered(HISTORY_SLOTS_AT_ONCE);
        let (mut pages, mut bytes, mut failed) = (Vec::new(), 0, None);
        while bytes < HISTORY_PAGE_BYTES
            && let Some(answer) = answers.next().await
        {
            match answer {
                Ok(found) => {
                    for mut page in found {
                        page.history = revealed(page.history, reader);
                        bytes += page.history.events.iter().map(|event| event.body.len()).sum::<usize>();
                        if bytes < HISTORY_PAGE_BYTES || pages.is_empty() {
                            pages.push(page);
                        }
                    }
                }
                Err(failure) => failed = Some(failure),
            }
        }
        failed.filter(|_| pages.is_empty()).map_or(Ok(pages), Err)
    }
}

/// The page as its reader may see it.
fn revealed(mut page: HistoryEvents, reader: Reader) -> HistoryEvents {
    page.events.iter_mut().for_each(|event| event.reveal(reader));
    page
}
