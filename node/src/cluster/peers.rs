//! Clients for the other nodes in the map.

use std::{
    collections::{BTreeMap, HashMap},
    sync::Arc,
    time::Duration,
};

use anyhow::Context;
use futures_util::future::join_all;
use parking_lot::Mutex;
use tertulia_runtime::{
    PeerName,
    clock::unix_ms,
    rpc::{CallError, CallOptions, Class, Client, Endpoint, NoInbox, PeerAddress},
};
use tertulia_shard_map::{ConversationId, MoveStep, NodeId, Seq, ShardMap, Slot, StoreId, UserId};
use tertulia_wire::{
    EventRecord,
    client::WhoAddsMe,
    cluster::{
        Append, Appended, Approach, FollowAction, FollowChange, Head, HistoryRange, HistoryRead, LEVEL, MemberRecord,
        MembersRead, Person, ProfileRecord, Reader, Refusal, StrangersRead, WhoAddsRead,
        call::{self, Request},
    },
    limits::HISTORY_PAGE_MAX,
};
use tokio::sync::watch;

const HISTORY_DEADLINE: Duration = Duration::from_secs(5);
const APPEND_DEADLINE: Duration = Duration::from_secs(2);
const HEADS_DEADLINE: Duration = Duration::from_secs(2);

/// Clients for the nodes of the map. Cheap to clone.
#[derive(Clone)]
pub struct Peers {
    inner: Arc<Inner>,
}

struct Inner {
    endpoint: Endpoint,
    map: watch::Receiver<Option<Arc<ShardMap>>>,
    clients: Mutex<HashMap<NodeId, Client>>,
}

impl Peers {
    pub fn new(endpoint: Endpoint, map: watch::Receiver<Option<Arc<ShardMap>>>) -> Self {
        Self { inner: Arc::new(Inner { endpoint, map, clients: Mutex::default() }) }
    }

    /// Connects to every other node of the map, so that nothing has to wait for that later.
    pub fn connect_all(&self, map: &ShardMap) {
        self.others(map);
    }

    /// The clients of all other nodes.
    pub fn others(&self, map: &ShardMap) -> Vec<Client> {
        let others = map.nodes().filter(|(node, _)| PeerName::Node(*node) != self.inner.endpoint.name());
        others.filter_map(|(node, _)| self.data(node)).collect()
    }

    /// The client for bulk data and commands, or `None` if the map has no such node.
    pub fn data(&self, node: NodeId) -> Option<Client> {
        let map = self.inner.map.borrow().clone()?;
        let address = map.node(node)?.address.clone();
        let mut clients = self.inner.clients.lock();
        // Drop the clients of nodes that have left the map.
        clients.retain(|known, _| map.node(*known).is_some());
        if let Some(client) = clients.get(&node) {
            client.set_address(address);
            return Some(client.clone());
        }
        let peer = PeerAddress { name: PeerName::Node(node), address };
        let client = self.inner.endpoint.peer(peer, Class::Data, Arc::new(NoInbox));
        client.connect();
        clients.insert(node, client.clone());
        Some(client)
    }

    /// A page of what the reader may see of a conversation, from the conversation's owner. `None` if that does not
    /// answer.
    pub async fn events_after(
        &self,
        conversation: ConversationId,
        reader: Reader,
        after: Seq,
    ) -> Option<Vec<EventRecord>> {
        let range = HistoryRange::After(after);
        self.history(HistoryRead { conversation, reader, range, limit: HISTORY_PAGE_MAX }).await
    }

    /// The newest event of a conversation. `None` if its owner does not answer.
    pub async fn latest_event(&self, conversation: ConversationId) -> Option<EventRecord> {
        let range = HistoryRange::Latest;
        self.history(HistoryRead { conversation, reader: Reader::App, range, limit: 1 }).await?.pop()
    }

    /// The last seq that the reader may see, and its event unless that has expired. `None` if the owner does not answer.
    pub async fn log_end(&self, conversation: ConversationId, reader: Reader) -> Option<(Seq, Option<EventRecord>)> {
        let read = HistoryRead { conversation, reader, range: HistoryRange::Latest, limit: 1 };
        match self.data(self.owner(conversation)?)?.ask(read, CallOptions::within(HISTORY_DEADLINE)).await {
            Ok(mut page) => Some((page.last_seq, page.events.pop())),
            Err(CallError::Refused(Refusal::NotFound)) => Some((Seq::ZERO, None)),
            Err(_) => None,
        }
    }

    /// The newest events that the reader may see, at most `limit`. `None` if the owner does not answer.
    pub async fn latest_events(
        &self,
        conversation: ConversationId,
        reader: Reader,
        limit: u32,
    ) -> Option<Vec<EventRecord>> {
        self.history(HistoryRead { conversation, reader, range: HistoryRange::Latest, limit }).await
    }

    /// A member's watermarks. `None` if the user is not a member.
    pub async fn marks(&self, conversation: ConversationId, user: UserId) -> anyhow::Result<Option<MemberRecord>> {
        let after = user.to_u128().checked_sub(1).map(UserId::from_u128);
        let read = MembersRead { conversation, reader: Reader::Member(user), after, limit: 1 };
        let owner = self
            .owner(conversation)
            .and_then(|owner| self.data(owner))
            .context("the conversation's node is unknown")?;
        match owner.ask(read, CallOptions::within(HISTORY_DEADLINE)).await {
            Ok(page) => Ok(page.members.into_iter().find(|member| member.user == user)),
            Err(CallError::Refused(Refusal::NotFound)) => Ok(None),
            Err(error) => Err(error.into()),
        }
    }

    /// Sends an append to the conversation's owner, without retrying.
    pub async fn append(&self, mut append: Append) -> Result<Appended, Refusal> {
        let conversation = append.conversation;
        let slot = |map: &ShardMap| map.slot_of_conversation(conversation);
        match self.ask_within(APPEND_DEADLINE, slot, append.clone()).await {
            Err(Refusal::NeedsPeople) => {}
            answer => return answer,
        }
        let mut people = Vec::new();
        for user in append.named_users() {
            people.extend(self.profile(user).await?.map(|it| it.person(user, conversation)));
        }
        for user in append.mentioned_in_group() {
            let team_of = |user| people.iter().find(|it| it.named == user)?.team.as_deref().filter(|it| !it.is_empty());
            let are_teammates = team_of(user).is_some() && team_of(user) == team_of(append.sender);
            let is_willing = match self.who_adds(user, append.sender).await? {
                WhoAddsMe::Everybody => true,
                WhoAddsMe::Contacts => are_teammates || self.has_accepted(user, append.sender).await?,
                WhoAddsMe::Nobody => false,
            };
            if !is_willing {
                append.facts.change(|facts| facts.unwilling.extend((user != append.sender).then_some(user)));
            }
        }
        append.facts.change(|facts| facts.people = Some(people.clone()));
        let appended = self.ask_within(APPEND_DEADLINE, slot, append).await?;
        self.recheck_grants(conversation, people).await.map(|()| appended)
    }

    /// Whether `user` has `other` among their contacts. Nodes of the previous release do not tell.
    async fn has_accepted(&self, user: UserId, other: UserId) -> Result<bool, Refusal> {
        if self.inner.map.borrow().as_ref().is_none_or(|map| map.level() < Approach::Contact.level()) {
            return Ok(false);
        }
        let read = StrangersRead::new(other, vec![user], Approach::Contact);
        Ok(self.ask_owner(|map| map.slot_of_user(other), read).await?.is_empty())
    }

    /// Rereads the profiles of the people that were `sent` to a room, and sends them again if they have changed.
    /// Otherwise a user whose grant was revoked in the meantime would keep following the room.
    pub async fn recheck_grants(&self, room: ConversationId, mut sent: Vec<Person>) -> Result<(), Refusal> {
        sent.retain(Person::has_grants);
        loop {
            let mut people = Vec::new();
            for person in &sent {
                people.extend(self.profile(person.id).await?.map(|it| it.person(person.named, room)));
            }
            if people == sent {
                return Ok(());
            }
            sent.clone_from(&people);
            let change = FollowChange { room, action: FollowAction::Recheck, people };
            match self.ask_owner(|map| map.slot_of_conversation(room), change).await {
                Err(Refusal::NotFound) => return Ok(()),
                answer => drop(answer?),
            }
        }
    }

    /// `Nobody` if the user has blocked `adder`.
    async fn who_adds(&self, user: UserId, adder: UserId) -> Result<WhoAddsMe, Refusal> {
        let slot = self.inner.map.borrow().as_ref().ok_or(Refusal::NotInitialised)?.slot_of_user(user);
        let found = self.ask_owner(|_| slot, WhoAddsRead { slot, adder, users: vec![user] }).await?;
        Ok(found.first().map_or(WhoAddsMe::Nobody, |it| it.who))
    }

    /// The user as a viewer, if the conversation is a room that admits them.
    pub async fn viewer(&self, room: ConversationId, user: UserId) -> Result<Option<Reader>, Refusal> {
        if room.is_direct() {
            return Ok(None);
        }
        let Some(person) = self.profile(user).await?.map(|it| it.person(user, room)) else { return Ok(None) };
        let slot = |map: &ShardMap| map.slot_of_conversation(room);
        let rules = self.ask_owner(slot, call::rooms::RulesFor { room, ids: person.ids().copied().collect() }).await;
        match rules {
            Err(Refusal::NotFound) => Ok(None),
            rules => Ok(rules?.admit(&person, unix_ms()).then_some(Reader::Viewer(user))),
        }
    }

    /// A user's profile, or `None` if the user has none.
    pub async fn profile(&self, user: UserId) -> Result<Option<ProfileRecord>, Refusal> {
        let slot = self.inner.map.borrow().as_ref().ok_or(Refusal::NotInitialised)?.slot_of_user(user);
        let found = self.ask_owner(|_| slot, call::Profiles { slot, users: vec![user] }).await?;
        Ok(found.into_iter().find(|it| it.user == user))
    }

    /// Calls the owner of a slot once. All retryable failures, including an unknown outcome, become `NotServing`.
    pub async fn ask_owner<R: Request>(
        &self,
        slot: impl FnOnce(&ShardMap) -> Slot,
        request: R,
    ) -> Result<R::Reply, Refusal> {
        self.ask_within(HISTORY_DEADLINE, slot, request).await
    }

    async fn ask_within<R: Request>(
        &self,
        deadline: Duration,
        slot: impl FnOnce(&ShardMap) -> Slot,
        request: R,
    ) -> Result<R::Reply, Refusal> {
        let owner = self.inner.map.borrow().as_ref().and_then(|map| map.owner(slot(map)));
        let client = owner.and_then(|owner| self.data(owner.node)).ok_or(Refusal::NotServing)?;
        client.ask(request, CallOptions::within(deadline)).await.map_err(|error| match error {
            CallError::Refused(refusal) if !refusal.is_transient() => refusal,
            CallError::Unexpected(_) => Refusal::Internal,
            _ => Refusal::NotServing,
        })
    }

    async fn history(&self, read: HistoryRead) -> Option<Vec<EventRecord>> {
        let owner = self.owner(read.conversation)?;
        Some(self.data(owner)?.ask(read, CallOptions::within(HISTORY_DEADLINE)).await.ok()?.events)
    }

    /// Subscribes this node to the new events of these large groups, and returns their newest positions. `None` for a
    /// group whose owner does not answer, or does not serve it.
    pub async fn interest(&self, conversations: Vec<ConversationId>) -> Vec<(ConversationId, Option<Head>)> {
        self.ask_owners(conversations, call::Interest).await
    }

    /// Fetches the heads of these large groups; `None` as for [`interest`](Self::interest).
    pub async fn heads(&self, conversations: Vec<ConversationId>) -> Vec<(ConversationId, Option<Head>)> {
        self.ask_owners(conversations, call::Heads).await
    }

    /// Sends the request to all the conversations' owners concurrently. The results are unordered.
    async fn ask_owners<R: Request<Reply = Vec<Option<Head>>>>(
        &self,
        conversations: Vec<ConversationId>,
        request: fn(Vec<ConversationId>) -> R,
    ) -> Vec<(ConversationId, Option<Head>)> {
        let mut by_owner: BTreeMap<Option<NodeId>, Vec<ConversationId>> = BTreeMap::new();
        for conversation in conversations {
            by_owner.entry(self.owner(conversation)).or_default().push(conversation);
        }
        let asked = by_owner.into_iter().map(|(owner, conversations)| async move {
            let client = owner.and_then(|owner| self.data(owner));
            let answer = match client {
                Some(client) => {
                    client.ask(request(conversations.clone()), CallOptions::within(HEADS_DEADLINE)).await.ok()
                }
                None => None,
            };
            let heads = match answer {
                Some(heads) if heads.len() == conversations.len() => heads,
                _ => vec![None; conversations.len()],
            };
            conversations.into_iter().zip(heads).collect::<Vec<_>>()
        });
        join_all(asked).await.into_iter().flatten().collect()
    }

    fn owner(&self, conversation: ConversationId) -> Option<NodeId> {
        let map = self.inner.map.borrow();
        let map = map.as_ref()?;
        Some(map.owner(map.slot_of_conversation(conversation))?.node)
    }

    /// Whether one of this node's slots in the store is about to be sealed for a move, or is sealed.
    pub fn is_moving_out_of(&self, store: StoreId) -> bool {
        let map = self.inner.map.borrow();
        let Some(map) = &*map else { return false };
        let is_own = |slot: &Slot| map.slot(*slot).owner.map(PeerName::Node) == Some(self.inner.endpoint.name());
        map.moves().any(|(_, it)| {
            it.source == store && matches!(it.step, MoveStep::Copying | MoveStep::Sealed) && it.slots.iter().any(is_own)
        })
    }

    /// Whether all processes know this release's calls and fields.
    pub fn is_at_level(&self) -> bool {
        self.inner.map.borrow().as_ref().is_some_and(|map| map.level() >= LEVEL)
    }

    /// A receiver of shard map updates.
    pub fn map(&self) -> watch::Receiver<Option<Arc<ShardMap>>> {
        self.inner.map.clone()
    }
}
