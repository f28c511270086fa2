//! What is between devices and nodes: a router that carries commands out, and mailboxes that push.

use std::rc::Rc;

use bytes::Bytes;
use tertulia_client_engine::Input;
use tertulia_node::log::append::Request;
use tertulia_shard_map::{ConversationId, DirectPair, Rev, Seq, SessionId, Slot, SlotCount, UserId};
use tertulia_wire::{
    EventRecord,
    client::{
        Ack, Command, ConversationKind, ConversationRow, ErrorCode, ErrorReply, Event as ClientEvent, HistoryFrom,
        HistoryPage, HistoryPages, HistoryQuery, NewMessage, Outbound, Profile, ProfileChanges, ProfileList, Push,
        Receipt, Reply as ClientReply, Resync, ResyncReason, SendMessage, SessionLimits, SyncPage, SyncQuery, Welcome,
    },
    cluster::{Action, Append, Appended, Authority, InboxRow, Mark, Marked},
};

use super::{DeviceEvent, DeviceId, Origin};
use crate::{
    agenda::Event,
    clients::Reply,
    known_fault::KnownFault,
    network::{Fate, Weather},
    store::Batch,
    time::Span,
    world::World,
};

/// Small, so that most reads take several pages.
const PAGE: usize = 3;
const TIMEOUT: Span = Span::millis(5_000);
/// The share of conversations that a batch of histories leaves out.
const LEFT_OUT_PER_MILLE: u64 = 100;
const REFUSED_PER_MILLE: u64 = 20;
/// This bit marks an encrypted body.
pub const SEALED: u64 = 1 << 63;

/// A stand-in for ciphertext: a number like every body here, which differs with each start of the app.
pub fn sealed(text: &str, starts: u64) -> String {
    let number: u64 = text.parse().expect("contents are numbers");
    (SEALED | (starts % 64) << 48 | number).to_string()
}

fn body(message: &SendMessage) -> Bytes {
    let text = message.content.as_ref().or(message.ciphertext.as_ref()).expect("something is said");
    let number: u64 = text.parse().expect("contents are numbers");
    Bytes::copy_from_slice(&number.to_be_bytes())
}

/// As clients see it. Only messages are sent here.
pub fn event_of(record: &EventRecord) -> ClientEvent {
    let number = record.body.as_ref().try_into().map_or(0, u64::from_be_bytes);
    let text = Some(number.to_string());
    let is_sealed = number & SEALED != 0;
    let field = is_sealed.then(|| "simulated".to_owned());
    ClientEvent {
        content: text.clone().filter(|_| !is_sealed),
        ciphertext: text.filter(|_| is_sealed),
        nonce: field.clone(),
        tag: field.clone(),
        key_version: field.clone(),
        algorithm: field,
        ..ClientEvent::bare(record)
    }
}

fn conversation_row(row: &InboxRow) -> ConversationRow {
    ConversationRow {
        preview: None,
        follows: false,
        unread: row.unread(),
        conversation_id: row.conversation,
        kind: ConversationKind::Direct,
        peer_id: row.peer,
        name: None,
        joined_seq: row.joined_seq,
        left_seq: row.left_seq,
        last_seq: row.last_seq,
        last_event_id: row.last_event_id,
        last_at_ms: row.last_at_ms,
        last_message_no: row.last_message_no,
        read_seq: row.read_seq,
        others_delivered_seq: row.others_delivered_seq,
        others_read_seq: row.others_read_seq,
        settings_seq: None,
        kept: None,
        deleted_seq: None,
    }
}

fn welcome(user: UserId, rev: Rev, slots: SlotCount) -> Welcome {
    let limits = SessionLimits {
        frame_bytes: 65_536,
        frame_envelopes: 64,
        content_bytes: 16_384,
        ciphertext_bytes: 32_768,
        temp_id_bytes: 64,
        commands_in_flight: 64,
    };
    Welcome {
        level: Some(tertulia_wire::cluster::LEVEL),
        uploads: None,
        users_require_encryption: None,
        encryption: None,
        user: Profile::bare(user),
        session_id: SessionId::from_u128(1),
        rev,
        in_large_group: false,
        ping_interval_ms: 25_000,
        token_expires_in_ms: None,
        users_open_direct: None,
        locked_profile_fields: Vec::new(),
        now_ms: None,
        users_create_groups: None,
        slots: Some(slots),
        limits,
    }
}

impl World {
    /// The router carries a command out even if its sender has disconnected.
    pub(super) fn router_takes(&mut self, origin: Origin, command: Command) {
        let user = self.device(origin.device).user;
        if !self.is_calm() && self.rng.happens(REFUSED_PER_MILLE) {
            let code = *self.rng.pick(&[ErrorCode::Overloaded, ErrorCode::Unavailable]).expect("two codes");
            return self.answer_device(origin, ClientReply::Error(ErrorReply::new(code, "simulated")));
        }
        match command {
            Command::Hello(_) => {
                if self.device(origin.device).generation == origin.generation {
                    // First the session is attached, then the mailbox is read.
                    self.device(origin.device).is_attached = true;
                    let rev = self.devices.revs.get(&user).copied().unwrap_or_default();
                    let slots = self.raft.map().slot_count();
                    self.answer_device(origin, ClientReply::Welcome(welcome(user, rev, slots)));
                }
            }
            Command::Send(message) => {
                let peer = message.to.expect("devices name whom they write to");
                let conversation = DirectPair::new(user, peer).conversation_id();
                let action = Action::Message { body: body(&message) };
                let append = Append {
                    conversation,
                    direct_peer: Some(peer),
                    sender: user,
                    authority: Authority::Member,
                    origin: None,
                    temp_id: message.temp_id,
                    action,
                    facts: Default::default(),
                };
                self.device_asks(origin, conversation, Request::Append(Box::new(append)));
            }
            Command::Delivered(mark) | Command::Read(mark) if mark.seq == Seq::ZERO => {
                self.answer_device(origin, ClientReply::Error(ErrorReply::new(ErrorCode::BadRequest, "nothing")));
            }
            Command::Delivered(mark) => self.device_marks(origin, mark.conversation_id, user, (mark.seq, Seq::ZERO)),
            Command::Read(mark) => self.device_marks(origin, mark.conversation_id, user, (mark.seq, mark.seq)),
            Command::Sync(query) => self.device_syncs(origin, user, &query),
            Command::History(query) => {
                let not_found = || ClientReply::Error(ErrorReply::new(ErrorCode::NotFound, "simulated"));
                let reply = self.history_page(&query).map_or_else(not_found, ClientReply::HistoryPage);
                self.answer_device(origin, reply);
            }
            Command::HistoryBatch(batch) => {
                let mut pages = Vec::new();
                for HistoryFrom { conversation_id, after_seq } in batch.conversations {
                    // Leave some pages out, as a real reply does when it is full.
                    if !self.rng.happens(LEFT_OUT_PER_MILLE) {
                        let query = HistoryQuery { conversation_id, after_seq, before_seq: None, limit: None };
                        pages.extend(self.history_page(&query));
                    }
                }
                self.answer_device(origin, ClientReply::HistoryPages(HistoryPages { pages }));
            }
            Command::SyncProfiles(_) => {
                self.answer_device(origin, ClientReply::ProfileChanges(ProfileChanges::new(Vec::new(), Vec::new())))
            }
            Command::Profiles(_) => {
                self.answer_device(origin, ClientReply::Profiles(ProfileList { users: Vec::new() }))
            }
            _ => self.answer_device(origin, ClientReply::Ok),
        }
    }

    fn device_marks(
        &mut self,
        origin: Origin,
        conversation: ConversationId,
        user: UserId,
        (delivered, read): (Seq, Seq),
    ) {
        let mark = Mark { conversation, user, origin: None, delivered, read, cleared: Seq::ZERO };
        self.device_asks(origin, conversation, Request::Mark(mark));
    }

    fn device_asks(&mut self, origin: Origin, conversation: ConversationId, request: Request) {
        self.agenda.put(self.now + TIMEOUT, Event::Device(origin.device, DeviceEvent::GivesUp(origin)));
        self.devices.awaited.insert((origin.device, origin.id), origin.generation);
        self.client_relays(origin, conversation, Rc::new(request));
    }

    pub(super) fn router_gives_up(&mut self, origin: Origin) {
        if self.devices.awaited.get(&(origin.device, origin.id)) == Some(&origin.generation) {
            self.answer_device(origin, ClientReply::Error(ErrorReply::new(ErrorCode::Unavailable, "simulated")));
        }
    }

    /// What a node has answered to what a device said.
    pub(crate) fn relay_reply(&mut self, origin: Origin, slot: Slot, conversation: ConversationId, reply: &Reply) {
        let reply = match reply {
            Reply::Appended(Appended { seq, .. }) => {
                let event = self.named(slot).and_then(|partition| partition.event(conversation, *seq));
                // A missing event is reported by the invariant checks.
                let Some(message) = event.map(|event| event_of(&event.record)) else { return };
                ClientReply::Ack(Ack { temp_id: message.temp_id.clone(), message })
            }
            Reply::Marked(Marked { delivered, read }) => {
                let marked = tertulia_wire::client::Marked {
                    conversation_id: conversation,
                    delivered_seq: *delivered,
                    read_seq: *read,
                };
                ClientReply::Marked(marked)
            }
            Reply::Refused(refusal) if refusal.is_transient() => {
                ClientReply::Error(ErrorReply::new(ErrorCode::Unavailable, "simulated"))
            }
            Reply::Refused(refusal) => ClientReply::Error(ErrorReply::new(ErrorCode::Conflict, refusal.to_string())),
        };
        self.answer_device(origin, reply);
    }

    fn answer_device(&mut self, origin: Origin, reply: ClientReply) {
        let Origin { device, generation, id } = origin;
        self.devices.awaited.remove(&(device, id));
        if self.weather.fate(&mut self.rng) == Fate::Arrives {
            let heard = Input::Received(Outbound::Reply { id: Some(id), reply });
            self.tell_device(device, DeviceEvent::Happens(generation, heard));
        } else {
            self.tell_device(device, DeviceEvent::Happens(generation, Input::Closed { code: None }));
        }
    }

    fn device_syncs(&mut self, origin: Origin, user: UserId, query: &SyncQuery) {
        let newest = self.devices.revs.get(&user).copied().unwrap_or_default();
        let mut rows: Vec<(Rev, &InboxRow)> = self
            .devices
            .rows
            .range((user, ConversationId::from_u128(0))..)
            .take_while(|((of, _), _)| *of == user)
            .map(|(_, (rev, row))| (*rev, row))
            .filter(|(rev, _)| *rev > query.rev)
            .collect();
        rows.sort_by_key(|(rev, _)| *rev);
        let has_more = rows.len() > PAGE;
        rows.truncate(PAGE);
        let rev = if has_more { rows.last().map_or(newest, |(rev, _)| *rev) } else { newest };
        let conversations = rows.into_iter().map(|(_, row)| conversation_row(row)).collect();
        let page = SyncPage { conversations, rev, has_more, reset: query.rev > newest, unread_total: 0, badge: None };
        self.answer_device(origin, ClientReply::SyncPage(page));
    }

    fn history_page(&self, query: &HistoryQuery) -> Option<HistoryPage> {
        let conversation_id = query.conversation_id;
        let slot = self.raft.map().slot_of_conversation(conversation_id);
        let log: Vec<ClientEvent> = self
            .named(slot)
            .into_iter()
            .flat_map(|it| it.log_of(conversation_id))
            .map(|it| event_of(&it.record))
            .collect();
        let last_seq = log.last()?.seq;
        let (events, has_more) = match (query.after_seq, query.before_seq) {
            (Some(after), _) => {
                let mut events: Vec<ClientEvent> = log.into_iter().filter(|event| event.seq > after).collect();
                let has_more = events.len() > PAGE;
                events.truncate(PAGE);
                (events, has_more)
            }
            (None, before) => {
                let events: Vec<ClientEvent> =
                    log.into_iter().filter(|event| before.is_none_or(|before| event.seq < before)).collect();
                let skipped = events.len().saturating_sub(PAGE);
                (events.into_iter().skip(skipped).collect(), skipped > 0)
            }
        };
        Some(HistoryPage { conversation_id, events, has_more, last_seq })
    }

    /// Pushes the rows that a mailbox has committed to its sessions.
    pub(crate) fn mailboxes_tell(&mut self, batch: &Batch) {
        let Batch::Fold(batch) = batch else { return };
        for (_, user, row) in &batch.rows {
            let rev = self.devices.revs.entry(*user).or_default();
            *rev = rev.next();
            let told = self.devices.rows.insert((*user, row.conversation), (*rev, row.clone())).map(|(_, row)| row);
            let devices: Vec<DeviceId> =
                self.devices.ids().filter(|id| self.devices.devices[id.0].user == *user).collect();
            for id in devices {
                if self.device(id).is_attached {
                    self.push_row(id, row, told.as_ref());
                }
            }
        }
    }

    fn push_row(&mut self, id: DeviceId, row: &InboxRow, told: Option<&InboxRow>) {
        let after = told.map_or(Seq::ZERO, |told| told.last_seq);
        let slot = self.raft.map().slot_of_conversation(row.conversation);
        let partition = self.named(slot);
        let new: Vec<ClientEvent> = partition
            .into_iter()
            .flat_map(|it| it.log_of(row.conversation))
            .filter(|event| event.record.seq > after && event.record.seq <= row.last_seq)
            .map(|event| event_of(&event.record))
            .collect();
        let mut pushes: Vec<Push> = new.into_iter().map(|message| Push::New(NewMessage { message })).collect();
        let marks = |row: &InboxRow| (row.others_delivered_seq, row.others_read_seq);
        if let Some(user_id) = row.peer.filter(|_| told.is_none_or(|told| marks(told) != marks(row))) {
            let (delivered_seq, read_seq) = marks(row);
            let receipt = Receipt {
                conversation_id: row.conversation,
                user_id,
                delivered_seq,
                read_seq,
                read_message_no: Default::default(),
            };
            pushes.push(Push::Receipt(receipt));
        }
        let generation = self.device(id).generation;
        // A session's queue can overflow without any fault. Only such a loss can be a run's last, which nothing later repairs.
        let weather = if self.weather == Weather::Calm { Weather::Usual } else { self.weather };
        for push in pushes {
            match weather.fate(&mut self.rng) {
                Fate::Arrives => {
                    self.tell_device(id, DeviceEvent::Happens(generation, Input::Received(Outbound::Push(push))))
                }
                _ if self.has(KnownFault::DroppedInSilence) => {}
                // Dropped, and announced.
                _ => {
                    let resync = Push::Resync(Resync { reason: ResyncReason::Overflow });
                    self.tell_device(id, DeviceEvent::Happens(generation, Input::Received(Outbound::Push(resync))));
                }
            }
        }
    }
}
