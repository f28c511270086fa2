//! Hands conversations over, with their blocks, their sanctions and what the user keeps of them.

use std::{collections::HashMap, time::Duration};

use anyhow::ensure;
use tertulia_cluster_client::Key;
use tertulia_runtime::clock::unix_ms;
use tertulia_shard_map::{ConversationId, DirectPair, SanctionId, Seq, UserId};
use tertulia_wire::{
    Open,
    client::{Kept, KeptChange, SettingsChange, ThreadMark},
    cluster::{
        Action, Block, BlockChange, ConversationRead, HandOver, InboxRow, Keep, Party, Reader, Refusal, call,
        server_temp_id,
    },
    sanctions::Sanction,
};
use tokio::time::{Instant, sleep};

use super::{Merge, rules::inherited};
use crate::personal::{
    calls::found,
    erase::{APP, as_app},
};

/// How long to wait for an inbox row, which is written after its conversation's event.
const ROW_TIMEOUT: Duration = Duration::from_secs(10);
const ROW_PAUSE: Duration = Duration::from_millis(100);

/// The higher of the two users' read positions.
type Read = HashMap<ConversationId, Seq>;

impl Merge<'_> {
    /// The rows of `from`, the newest first, and how far either user has read.
    pub(super) async fn inboxes(&self) -> anyhow::Result<(Vec<InboxRow>, Read)> {
        let calls = &self.attempt.context.calls;
        let (theirs, own) = (calls.inbox(self.from).await?, calls.inbox(self.into).await?);
        let mut read = Read::new();
        // Skip the rows that `into` has left. Their read mark may only be the position of joining, which the
        // conversation's owner cannot tell from reading once the membership has ended.
        for row in theirs.iter().chain(own.iter().filter(|row| row.left_seq.is_none())) {
            let seq = read.entry(row.conversation).or_default();
            *seq = row.read_seq.max(*seq);
        }
        Ok((theirs, read))
    }

    pub(super) async fn hand_over(&self, conversation: ConversationId, read: &Read) -> anyhow::Result<()> {
        let Self { from, into, .. } = *self;
        let mut parties = if conversation.is_direct() { self.parties(conversation).await? } else { Vec::new() };
        for party in parties.iter_mut().filter(|it| it.blocks_peer && it.user != from) {
            party.blocks_peer = !self.is_unmet_outsider(party.user, conversation).await?;
        }
        let own = parties.iter().find(|it| it.user == from);
        // Blocks between the two merged accounts themselves are not carried over.
        let peer = parties.iter().find(|it| it.user != from && it.user != into);
        if let Some((own, peer)) = own.zip(peer) {
            let record = self.direct(conversation).await?;
            let key = record.as_ref().and_then(|it| it.settings.value().key);
            self.carry_bars([*own, *peer], key.as_deref()).await?;
            if let Some(record) = record {
                // The pair's blocks are in its plain conversation, and must apply before this one opens.
                if key.is_some()
                    && let [one, other] = self.parties(DirectPair::new(from, peer.user).conversation_id()).await?[..]
                    && let Some(plain) = [[one, other], [other, one]].into_iter().find(|it| it[0].user == from)
                {
                    self.carry_bars(plain, None).await?;
                }
                self.open_continuation(&record, peer.user).await?;
            } else if own.must_encrypt && conversation == DirectPair::new(from, peer.user).conversation_id() {
                // A deleted conversation's key is not kept, so only one without a key has a known continuation.
                self.continue_as_deleted(peer.user).await?;
            }
        }
        let blocks_carried = parties.iter().filter(|it| it.blocks_peer).map(|it| it.user).collect();
        let step = HandOver { from, into, read: read.get(&conversation).copied().unwrap_or_default(), blocks_carried };
        // Use a random `temp_id`: a repeated hand-over is harmless, and a user who was added again needs a new one.
        let temp_id = server_temp_id(format_args!("merged:{:016x}", rand::random::<u64>()));
        let append = as_app(conversation, APP, temp_id, Action::HandOver(Box::new(step)));
        match self.attempt.context.calls.append(append).await {
            Ok(()) => self.count(if conversation.is_direct() { "direct_conversations" } else { "groups" }),
            // The conversation was already handed over.
            Err(error) if matches!(error.downcast_ref(), Some(Refusal::NoChange(_))) => {}
            // The conversation exists only to hold a block.
            Err(error) if matches!(error.downcast_ref(), Some(Refusal::NotFound)) => {
                self.lift_blocks(conversation, &parties).await?;
            }
            Err(error) if matches!(error.downcast_ref(), Some(Refusal::Conflict)) => {
                return Err(error.context("a user was blocked during the merge"));
            }
            Err(error) => return Err(error),
        }
        Ok(())
    }

    /// Makes a group of `from` belong to `into`, who may go on writing there.
    pub(super) async fn transfer_owned(&self, group: ConversationId) -> anyhow::Result<()> {
        let change = SettingsChange { belongs_to: Some(self.into), ..SettingsChange::default() };
        let temp_id = server_temp_id(format_args!("merged:{:016x}", rand::random::<u64>()));
        self.append_unless_done(as_app(group, APP, temp_id, Action::Update(Open::new(change.into())))).await
    }

    /// Whether the user is of another team, and their conversation exists only to hold a block. Moving the block would
    /// reveal the merge to that user.
    async fn is_unmet_outsider(&self, user: UserId, conversation: ConversationId) -> anyhow::Result<bool> {
        let (context, calls) = (&self.attempt.context, &self.attempt.context.calls);
        Ok(context.conversations.teams.are_on()
            && calls.profile_fields(user).await?.team != calls.profile_fields(self.into).await?.team
            && self.direct(conversation).await?.is_none()
            && !calls.is_deleted(conversation).await?)
    }

    /// Lifts the old conversation's blocks once they are copied. Otherwise a later run would restore a block that was
    /// lifted in the new conversation.
    async fn lift_blocks(&self, conversation: ConversationId, parties: &[Party]) -> anyhow::Result<()> {
        let &[one, other] = parties else { return Ok(()) };
        for (own, peer) in [(one, other), (other, one)].into_iter().filter(|(own, _)| own.blocks_peer) {
            let lift =
                Block { conversation, user: own.user, peer: peer.user, origin: None, change: BlockChange::Unblock };
            self.ask(Key::Conversation(conversation), lift).await?;
        }
        Ok(())
    }

    pub(super) async fn parties(&self, conversation: ConversationId) -> anyhow::Result<Vec<Party>> {
        self.ask(Key::Conversation(conversation), call::personal::Parties { conversation }).await
    }

    /// Copies the blocks and sanctions between `from` and a peer to the conversation that continues theirs. If a
    /// concurrent merge has already closed that conversation too, they are copied on to its continuation.
    async fn carry_bars(&self, parties: [Party; 2], key: Option<&str>) -> anyhow::Result<()> {
        let calls = &self.attempt.context.calls;
        let old = DirectPair::new(parties[0].user, parties[1].user).id(key);
        let mut sanctions = [Vec::new(), Vec::new()];
        for (party, sanctions) in parties.iter().zip(&mut sanctions) {
            let all = calls.profile_fields(party.user).await?.sanctions.in_force(unix_ms());
            sanctions.extend(all.all().iter().filter(|it| it.conversation_id == Some(old)).cloned());
        }
        if parties.iter().all(|it| !it.blocks_peer) && sanctions.iter().all(Vec::is_empty) {
            return Ok(());
        }
        let mut users = [self.into, parties[1].user];
        while users[0] != users[1] {
            for (side, (party, sanctions)) in parties.iter().zip(&sanctions).enumerate() {
                let (user, peer) = (users[side], users[1 - side]);
                let conversation = DirectPair::new(user, peer).id(key);
                if party.blocks_peer {
                    self.block(Block { conversation, user, peer, origin: None, change: BlockChange::Block }).await?;
                }
                for sanction in sanctions {
                    let sanction_id = SanctionId::from_u128(sanction.sanction_id.to_u128() ^ conversation.to_u128());
                    let moved = Sanction { sanction_id, conversation_id: Some(conversation), ..sanction.clone() };
                    if self.impose(user, moved).await? {
                        self.count("sanctions");
                    }
                }
            }
            let before = users;
            for user in &mut users {
                *user = calls.profile_fields(*user).await?.merged_into.unwrap_or(*user);
            }
            if users == before {
                break;
            }
        }
        Ok(())
    }

    async fn block(&self, block: Block) -> anyhow::Result<()> {
        match self.ask(Key::Conversation(block.conversation), block).await {
            Ok(_) => self.count("blocks"),
            // Another merge has closed the conversation.
            Err(error) if matches!(error.downcast_ref(), Some(Refusal::NotAllowed(_))) => {}
            Err(error) => return Err(error),
        }
        Ok(())
    }

    /// Moves pins, drafts and similar state to `into`. The originals are cleared, so that a later run does not restore
    /// what the user has undone.
    pub(super) async fn move_kept(&self) -> anyhow::Result<()> {
        for row in self.attempt.context.calls.inbox(self.from).await? {
            let (conversation, Some(mut theirs)) = (row.conversation, row.fields.value().kept) else { continue };
            if row.is_of_follower() {
                // The row was hidden because the following ended, not by the user, so do not carry that over.
                theirs.hidden_seq = Seq::ZERO;
            }
            if theirs.threads_read.is_empty() && inherited(&Kept::default(), &theirs).is_empty() {
                continue;
            }
            let Some(own) = self.keep(conversation, KeptChange::default(), Vec::new()).await? else { continue };
            let mut change = inherited(&own, &theirs);
            if let Some(notify) = change.notify.filter(|_| !conversation.is_direct()) {
                let choice = call::notify::Choose { conversation, user: self.into, notify };
                match found(self.ask(Key::Conversation(conversation), choice).await) {
                    Err(error) if matches!(error.downcast_ref(), Some(Refusal::LimitReached(_))) => {
                        change.notify = None
                    }
                    chosen => drop(chosen?),
                }
            }
            if !change.is_empty() {
                self.count("kept_states");
            }
            self.keep(conversation, change, theirs.threads_read).await?;
            self.attempt.forget_kept(self.from, conversation).await?;
        }
        Ok(())
    }

    /// Changes the row of `into`. `None` if that user has none, and is no member.
    async fn keep(
        &self,
        conversation: ConversationId,
        change: KeptChange,
        threads_read: Vec<ThreadMark>,
    ) -> anyhow::Result<Option<Kept>> {
        let (user, deadline) = (self.into, Instant::now() + ROW_TIMEOUT);
        let keep = Keep { threads_read, ..Keep::new(user, conversation, change) };
        let membership = ConversationRead { conversation, reader: Reader::Member(user) };
        loop {
            if let Some(kept) = found(self.ask(Key::User(user), keep.clone()).await)? {
                return Ok(Some(kept.value()));
            }
            if found(self.ask(Key::Conversation(conversation), membership.clone()).await)?.is_none() {
                return Ok(None);
            }
            ensure!(Instant::now() < deadline, "a conversation has not reached the other user's inbox yet");
            sleep(ROW_PAUSE).await;
        }
    }

    /// The other user of a direct conversation, once it is handed over.
    pub(super) async fn peer_in(&self, conversation: ConversationId) -> anyhow::Result<UserId> {
        let mut users = self.parties(conversation).await?.into_iter().map(|it| it.user);
        Ok(users.find(|user| *user != self.from && *user != self.into).unwrap_or(self.into))
    }
}
