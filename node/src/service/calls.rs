//! Passes each call to its handler. The table in [`call`] says who may make it, and what it is answered with.

use std::sync::Arc;

use futures_util::TryFutureExt;
use tertulia_runtime::{
    PeerName,
    rpc::{Connection, Responder},
};
use tertulia_shard_map::{ConversationId, Slot, UserId};
use tertulia_wire::{
    Trace,
    cluster::{
        Call, CallReply, EXTERNAL_IDS_MAX, HistoryRead, KeysFound, KeysRead, LIST_ITEMS_MAX, Refusal, WhoAddsRead,
        call::{self, Callers, Request as _},
    },
    limits::{KEYS_QUERY_USERS_MAX, PRESENCE_USERS_MAX, PROFILES_MAX},
};
use tokio::time::Instant;

use super::{
    NodeService, Shared, conversations, genesis, keys, mailboxes, notifications, processes, relayed, schedule,
    strangers, unread,
};
use crate::{
    cluster::{controller::Heartbeat, slots::Serving},
    log::append::Request,
    store::Store,
};

/// The slot of a call, or why this node does not serve it.
pub(super) type Served = Result<(Slot, Serving), Refusal>;

pub(super) const fn is_among(peer: PeerName, callers: Callers) -> bool {
    match peer {
        PeerName::Router(_) => callers.include_routers(),
        PeerName::Node(_) => callers.include_nodes(),
        PeerName::Worker(_) => callers.include_workers(),
        PeerName::Operator => callers.include_operators(),
    }
}

impl NodeService {
    pub(super) fn dispatch(&self, from: &Connection, trace: Option<Trace>, call: Call, reply: Responder) {
        let (shared, peer) = (&self.shared, from.peer());
        match call {
            // The map, Raft, and the node itself.
            Call::Introduce(_) => reply.send(CallReply::Introduce),
            Call::WatchMap { have } => {
                self.watchers.lock().insert(from.id(), from.clone());
                let newer = shared.map.borrow().clone().filter(|map| map.version() > have);
                reply.send(CallReply::WatchMap(newer.map(|map| Box::new((*map).clone()))));
            }
            Call::Raft(request) => {
                let PeerName::Node(node) = peer else { return reply.refuse(Refusal::Forbidden) };
                let handle = move |shared: &Shared, reply: Responder| {
                    shared.raft.handle(node, &request, |response| reply.send(CallReply::Raft(response)));
                };
                if shared.gate.is_open() {
                    return handle(shared, reply);
                }
                let shared = shared.clone();
                self.spawn(trace, async move {
                    if shared.gate.opens().await { handle(&shared, reply) } else { reply.refuse(Refusal::NotServing) }
                });
            }
            Call::Heartbeat { is_stopping, stores_away } => {
                let PeerName::Node(node) = peer else { return reply.refuse(Refusal::Forbidden) };
                shared.heartbeats.received(node, &Heartbeat { is_stopping, stores_away }, Instant::now());
                reply.send(CallReply::Heartbeat);
            }
            Call::Propose(_) if shared.is_container && peer == PeerName::Operator => {
                let reason = "a container's cluster has one node and one store: to grow, adopt its store with machines";
                reply.refuse(Refusal::Invalid(reason.to_owned()));
            }
            Call::Propose(change) => self.run(*change, trace, reply, |shared, change| async move {
                processes::refuse_passwords(&change)?;
                Ok(shared.raft.propose(change).await?)
            }),
            Call::ChangeMembership(change) => self.run(change, trace, reply, |shared, change| async move {
                Ok(shared.raft.change_membership(change).await?)
            }),
            Call::Initialise => self.run(call::Initialise, trace, reply, |shared, _| genesis::initialise(shared)),
            Call::Adopt => self.run(call::Adopt, trace, reply, |shared, _| genesis::adopt(shared)),
            Call::Found(founding) => self.run(*founding, trace, reply, genesis::found),
            Call::Status => reply.send(call::Status::answer(shared.status())),
            Call::Load => reply.send(call::Load::answer(shared.load())),
            Call::Moves => reply.send(shared.moves().map_or_else(CallReply::Refused, CallReply::Moves)),

            // Conversations.
            Call::Append(append) => self.append(peer, append, trace, reply),
            Call::Mark(mark) => self.write(Request::Mark(mark), trace, reply),
            Call::Block(block) => self.write(Request::Block(block), trace, reply),
            Call::Typing(typing) => self.write(Request::Typing(typing), trace, reply),
            Call::Live(live) => self.write(Request::Live(live), trace, reply),
            Call::Import(import) => self.import(import, trace, reply),
            Call::History(read) => pass(self.of_conversation(read.conversation), reply, |slot, serving, reply| {
                let history = |shared| conversations::history(shared, slot, serving, read).map_ok(HistoryRead::answer);
                self.read_for(peer, serving, trace, reply, history);
            }),
            Call::HistoryBatch(read) => {
                self.read_at(self.slot(|_| read.slot), read, trace, reply, conversations::history_batch)
            }
            Call::Conversation(read) => {
                self.read_at(self.of_conversation(read.conversation), read, trace, reply, conversations::conversation)
            }
            Call::Members(read) => {
                self.read_at(self.of_conversation(read.conversation), read, trace, reply, conversations::members)
            }
            Call::Thread(read) => {
                self.read_at(self.of_conversation(read.history.conversation), read, trace, reply, conversations::thread)
            }
            Call::Threads(read) => {
                self.read_at(self.of_conversation(read.conversation), read, trace, reply, conversations::threads)
            }
            Call::HasWritten { conversation, user } => {
                let read = call::HasWritten { conversation, user };
                self.read_at(self.of_conversation(conversation), read, trace, reply, conversations::has_written);
            }
            Call::Interest(ids) => {
                let PeerName::Node(node) = peer else { return reply.refuse(Refusal::Forbidden) };
                // Declare interest before reading the heads, so that an event in between is sent twice instead of
                // missed.
                shared.fanout.declare_interest(node, ids.clone());
                self.read_within(&shared.head_reads, trace, reply, |it| {
                    conversations::heads(it, ids).map_ok(CallReply::Interest)
                });
            }
            Call::Heads(ids) => self.read_within(&shared.head_reads, trace, reply, |it| {
                conversations::heads(it, ids).map_ok(CallReply::Heads)
            }),

            // Deliveries from the owners of conversations.
            Call::Deliver(deliver) => shared.mailboxes.deliver(deliver, reply),
            Call::DeliverTyping(typing) => {
                shared.mailboxes.typing(typing);
                reply.send(CallReply::DeliverTyping);
            }
            Call::DeliverLive(live) => {
                shared.mailboxes.live(live);
                reply.send(CallReply::Live);
            }
            Call::Announce(announcements) => {
                shared.mailboxes.announce(announcements);
                reply.send(CallReply::Announce);
            }

            // Users.
            // Every sign-in needs one of these.
            Call::Attach(_) | Call::Profiles { .. } if shared.may_ignore_teams(from) => {
                reply.refuse(Refusal::NotServing)
            }
            Call::Attach(attach) => pass(self.of_user(attach.user), reply, |slot, _, reply| {
                shared.mailboxes.attach(slot, attach, from.clone(), reply)
            }),
            Call::Detach { user, session } => {
                pass(self.of_user(user), reply, |slot, _, reply| shared.mailboxes.detach(slot, user, session, reply))
            }
            Call::Sync(read) => self.read_at(self.of_user(read.user), read, trace, reply, mailboxes::sync),
            Call::Inbox(read) => self.read_at(self.of_user(read.user), read, trace, reply, mailboxes::inbox),
            Call::Blocks(read) => self.read_at(self.of_user(read.user), read, trace, reply, mailboxes::blocks),
            Call::Strangers(read) => self.read_at(self.of_user(read.user), read, trace, reply, strangers::find),
            Call::WhoAdds(WhoAddsRead { slot, adder, users }) => {
                let are_public = shared.config.search.people;
                let read = move |_, store: Arc<Store>, users: Vec<_>| async move {
                    store.who_adds(&users, adder, are_public).await
                };
                self.read_users(self.of_users(slot, &users, LIST_ITEMS_MAX), (trace, reply), CallReply::WhoAdds, read);
            }
            Call::Profiles { slot, users } => {
                let served = self.of_users(slot, &users, PROFILES_MAX);
                self.read_users(served, (trace, reply), CallReply::Profiles, mailboxes::profiles);
            }
            Call::SetProfile(change) => {
                let served = checked(self.of_user(change.user), mailboxes::check_profile(&change));
                pass(served, reply, |slot, at, reply| {
                    shared.mailboxes.set_profile(slot, at.epoch, at.store, change, reply)
                });
            }
            Call::ImportProfile(profile) => self.import_profile(profile, reply),
            Call::Sanction(change) => pass(self.of_user(change.user), reply, |slot, at, reply| {
                shared.mailboxes.sanction((slot, at.epoch, at.store), change, reply)
            }),
            Call::Grant(change) => pass(self.of_user(change.user), reply, |slot, at, reply| {
                shared.mailboxes.grant((slot, at.epoch, at.store), change, reply)
            }),
            Call::Keep(keep) => pass(self.of_user(keep.user), reply, |slot, at, reply| {
                shared.mailboxes.keep(slot, at.epoch, at.store, keep, reply)
            }),
            Call::WatchPresence(watch) => match self.of_users(watch.slot, &watch.users, PRESENCE_USERS_MAX) {
                Ok((_, users)) => shared.mailboxes.watch(&watch, &users, from.clone(), reply),
                Err(refusal) => reply.refuse(refusal),
            },
            Call::UnwatchPresence(unwatch) => shared.mailboxes.unwatch(unwatch, from, reply),
            Call::ChangeSchedule(change) => pass(self.of_user(change.user()), reply, |slot, at, reply| {
                shared.schedule.change(slot, at, *change, reply)
            }),
            Call::Schedule { user, conversation } => {
                self.read_at(self.of_user(user), call::Schedule { user, conversation }, trace, reply, schedule::list)
            }
            Call::StoreUserTexts { slot, texts, blocker } => self.store_texts(slot, texts, blocker, reply),
            Call::CreateMemorySecret => self.create_memory_secret(reply),
            Call::UserTexts { slot, users } => {
                let read = |_, store: Arc<Store>, users: Vec<_>| async move { store.external_ids(&users).await };
                self.read_users(
                    self.of_users(slot, &users, EXTERNAL_IDS_MAX),
                    (trace, reply),
                    CallReply::UserTexts,
                    read,
                );
            }
            Call::Relay { user, command, origin } => {
                self.read_at(self.of_user(user), call::Relay { user, command, origin }, trace, reply, relayed::relay)
            }

            // Notifications.
            Call::Devices { user } => {
                self.read_at(self.of_user(user), call::Devices { user }, trace, reply, notifications::devices)
            }
            Call::ChangeDevice(it) => {
                let served = checked(self.of_user(it.user), notifications::check_device(peer, &it.change));
                pass(served, reply, |slot, at, reply| {
                    shared.notify.change_device((slot, at.epoch, at.store), it.user, it.change, reply)
                });
            }
            Call::NotificationSettings { user } => self.read_at(
                self.of_user(user),
                call::NotificationSettings { user },
                trace,
                reply,
                notifications::settings,
            ),
            Call::SetNotifications(change) => {
                let served = checked(self.of_user(change.user), notifications::check_settings(&change));
                pass(served, reply, |slot, at, reply| shared.notify.set((slot, at.epoch, at.store), change, reply));
            }
            Call::Notification(read) => {
                self.read_at(self.of_user(read.user), read, trace, reply, notifications::notification)
            }
            Call::CheckUnread(check) => self.read_at(self.of_user(check.user), check, trace, reply, unread::check),

            // Calls that group several operations of one feature.
            Call::ReadKeys(KeysRead::Devices { slot, users }) => {
                let answer = |devices| CallReply::ReadKeys(KeysFound::Devices(devices));
                self.read_users(
                    self.of_users(slot, &users, KEYS_QUERY_USERS_MAX),
                    (trace, reply),
                    answer,
                    keys::devices,
                );
            }
            Call::ReadKeys(read) => {
                let served = checked(self.keys_slot(|map| read.slot(map)), read.validate().map_err(keys::invalid));
                pass(served, reply, |slot, at, reply| self.read(at, trace, reply, |it| keys::find(it, slot, at, read)));
            }
            Call::WriteKeys(write) => {
                let served = checked(self.keys_slot(|map| write.slot(map)), write.validate().map_err(keys::invalid));
                pass(served, reply, |slot, at, reply| shared.keys.write(slot, at, *write, reply));
            }
            Call::Audit(call) => self.audit_call(peer, trace, *call, reply),
            Call::Feed(call) => self.feed_call(trace, *call, reply),
            Call::List(call) => self.list_call(trace, *call, reply),
            Call::Notify(call) => self.notify_call(trace, *call, reply),
            Call::Personal(call) => self.personal_call(trace, *call, reply),
            Call::Processes(call) => self.process_call(from, trace, *call, reply),
            Call::Reports(call) => self.reports_call(peer, trace, *call, reply),
            Call::Rooms(call) => self.room_call(from, trace, *call, reply),
            Call::Retention(call) => self.retention_call(trace, call, reply),
        }
    }

    pub(super) fn of_user(&self, user: UserId) -> Served {
        self.slot(|map| map.slot_of_user(user))
    }

    fn of_conversation(&self, conversation: ConversationId) -> Served {
        self.slot(|map| map.slot_of_conversation(conversation))
    }
}

/// Hands the call on if this node serves its slot, and refuses it otherwise.
pub(super) fn pass(served: Served, reply: Responder, handle: impl FnOnce(Slot, Serving, Responder)) {
    match served {
        Ok((slot, serving)) => handle(slot, serving, reply),
        Err(refusal) => reply.refuse(refusal),
    }
}

/// Applies `check` only if this node serves the slot. Otherwise the caller is redirected, even with an invalid call.
fn checked(served: Served, check: Result<(), Refusal>) -> Served {
    served.and_then(|served| check.map(|()| served))
}

#[cfg(test)]
mod tests {
    use tertulia_shard_map::{NodeId, RouterId, SessionId, TopologyChange, WorkerId};
    use tertulia_wire::cluster::{MergedProfile, PersonalCall, PersonalJobKind};

    use super::*;

    #[test]
    fn each_peer_role_may_make_only_the_calls_permitted_to_it() {
        let peers = [
            PeerName::Router(RouterId::new(1)),
            PeerName::Node(NodeId::new(1)),
            PeerName::Worker(WorkerId::new(1)),
            PeerName::Operator,
        ];
        let (user, slot) = (UserId::from_u128(1), Slot::new(1));
        let change = MergedProfile::Adopts { former_ids: vec![] };
        for (call, expected) in [
            (Call::Status, [true, true, true, true]),
            (Call::Raft(vec![].into()), [false, true, false, false]),
            (Call::Heads(vec![]), [false, true, false, false]),
            (Call::Announce(vec![]), [false, true, false, false]),
            (Call::Initialise, [false, false, false, true]),
            (Call::Propose(Box::new(TopologyChange::SetAutoRebalance(None).into())), [false, false, false, true]),
            (Call::Load, [false, true, false, true]),
            (Call::Detach { user, session: SessionId::from_u128(2) }, [true, false, false, false]),
            (Call::Profiles { slot, users: vec![] }, [true, true, true, false]),
            (Call::Devices { user }, [true, false, true, false]),
            (PersonalCall::Start { user, kind: PersonalJobKind::Erasure }.into(), [true, false, false, true]),
            (PersonalCall::StartMerge { user, into: user }.into(), [true, false, false, true]),
            (PersonalCall::MergeProfile { user, change }.into(), [true, false, false, false]),
            (PersonalCall::Erased.into(), [true, false, true, false]),
            (PersonalCall::EraseProfile { user }.into(), [true, false, false, false]),
            (PersonalCall::Claim { slot, lease: 1 }.into(), [true, false, false, false]),
        ] {
            assert_eq!(peers.map(|peer| is_among(peer, call.callers())), expected, "{call:?}");
        }
    }
}
