//! A session's pure state machine: it takes frames, outcomes and timer ticks, and returns effects.
//!
//! Invariants:
//! - Every command is answered once, at the latest when its hold expires.
//! - Commands in flight are bounded.
//! - Writes to one conversation start in order (see [`write_order`](super::write_order)).
//! - Nothing is carried out for a user who may not sign in, or for a token that is known to be signed out.
//! - No effect follows a `Close`.
//!
//! Not here: the socket ([driver](super::driver)), the push queue ([push_queue](super::push_queue)), presence subscriptions
//! and calls to nodes ([`perform`](super::perform)), and the meaning of [`commands`](crate::commands).

mod clock;
mod decode;
mod dispatch;
mod hello;
mod renew;
mod rooms;
mod sign_out;
mod typing;
mod visit;

use std::{
    collections::{BTreeMap, VecDeque},
    sync::Arc,
    time::{Duration, Instant},
};

use tertulia_cluster_client::{Routes, StoredExternalIds};
use tertulia_runtime::{clock::unix_ms, config::PushConfig, telemetry::traces::Traces};
use tertulia_shard_map::{Level, NamedTexts, SessionId, SlotCount, UserId};
use tertulia_wire::{
    SignIn, Trace,
    client::{ClientVersion, CloseCode, Command, CommandId, ErrorCode, ErrorReply, Format, Push, Reply, SetReceipts},
    cluster::{Authority, RelayOrigin, SessionDetails},
};

use self::{renew::Renewals, typing::Throttle, visit::Visit};
use super::{
    delay::DelayPolicy,
    drain::LeaveSchedule,
    gather::Gathering,
    held::{HeldBytes, HeldPermit},
    marks::{MarkCall, Marks},
    meter::Meter,
    rooms::{RoomWatch, Rooms, Subscription},
    write_order::{Ticket, WriteOrder},
};
use crate::{
    admission::Visitors,
    attachments::Attachments,
    auth::{Identity, TeamClaim, TokenError, Verifier},
    commands::{Caller, ReplyContext, Routed, Work, overloaded},
    device_owners::DeviceOwners,
    limits::Limits,
    moderation::{Restrictions, Screener},
    origin::Origin,
};

/// The retry delay sent to a client that has reached a limit of its session.
const OVERLOADED_RETRY_AFTER_MS: u64 = 200;
/// The most commands that may wait for the session to attach. They run only if the attach succeeds.
const ATTACHING_COMMANDS_MAX: usize = 16;
/// One session's maximum share of the router's [`HeldBytes`] budget.
const SESSION_HELD_BYTES_MAX: usize = 1024 * 1024;

/// The session-related part of the configuration.
#[derive(Debug, Clone)]
pub struct Policy {
    pub hello_timeout: Duration,
    pub ping_interval: Duration,
    pub queue_bytes: usize,
    pub commands_in_flight: usize,
    pub hold: Duration,
    /// The number of slots, which clients use to batch requests by slot.
    pub slots: SlotCount,
    /// By platform, in lower case.
    pub min_client_version: BTreeMap<String, ClientVersion>,
}

/// What all sessions share.
pub struct Shared {
    pub policy: Policy,
    pub verifier: Verifier,
    pub limits: Limits,
    /// `None` if uploads are off and attachments are unchecked.
    pub attachments: Option<Attachments>,
    /// `None` if devices are not registered.
    pub device_owners: Option<DeviceOwners>,
    /// Determines which push providers a device may register with.
    pub push: PushConfig,
    pub moderation: Screener,
    pub stored_texts: Arc<StoredExternalIds>,
    pub routes: Arc<Routes>,
    pub rooms: Rooms,
    pub visitors: Visitors,
    pub held: HeldBytes,
    pub meter: Meter,
    pub delay_policy: DelayPolicy,
    pub gathering: Gathering,
    pub traces: Traces,
}

impl Shared {
    /// Verifies a user's token. Its name is ignored if a word list has it.
    pub fn identify(&self, token: &str, now_ms: i64) -> Result<Identity, TokenError> {
        let mut identity = self.verifier.verify(token, now_ms)?;
        identity.name.take_if(|name| self.moderation.lists_word_of(name));
        Ok(identity)
    }
}

/// The session's running and queued calls that store delivered and read watermarks.
#[derive(Default)]
struct MarkCalls {
    under_way: usize,
    waiting: VecDeque<(Ticket, MarkCall)>,
}

/// The current time: monotonic for deadlines, and wall-clock for token expiry.
#[derive(Debug, Clone, Copy)]
pub struct Now {
    pub instant: Instant,
    pub unix_ms: i64,
}

impl Now {
    pub fn read() -> Self {
        Self { instant: Instant::now(), unix_ms: unix_ms() }
    }
}

#[derive(Debug, PartialEq)]
pub enum Effect {
    /// A reply to send. If it has user ids whose texts this router lacks, the driver passes it to
    /// [`Core::fetch_texts`].
    Reply {
        id: Option<CommandId>,
        reply: Reply,
    },
    /// A reply that may [wait for the next write](super::delay). It names no user.
    DelayableReply {
        id: Option<CommandId>,
        reply: Reply,
    },
    /// A reply whose user ids' texts were fetched. It is sent even if some are still missing.
    FetchedReply {
        id: Option<CommandId>,
        reply: Reply,
    },
    /// Precedes a reply whose command has named user ids that may not be stored. The reply repeats their texts.
    Repeat(NamedTexts),
    Push(Push),
    /// The user is authenticated, so the session can receive pushes from now on.
    SignIn(UserId),
    Start {
        ticket: Ticket,
        job: Job,
        deadline: Instant,
        /// The trace that the client supplied with the command, if any.
        trace: Option<Trace>,
    },
    /// A call that may be lost, and has no outcome.
    OneWay(Routed),
    SetReceipts(SetReceipts),
    Ping,
    /// Closes the socket once all earlier output is sent.
    Close(CloseCode),
}

/// Asynchronous work that the driver runs for a session.
#[derive(Debug, Clone, PartialEq)]
pub enum Job {
    Attach {
        user: UserId,
        name: Option<String>,
        team: TeamClaim,
        details: Box<SessionDetails>,
    },
    /// Attaches again with the claims of a new token.
    Renew {
        user: UserId,
        name: Option<String>,
        sign_in: Box<SignIn>,
    },
    /// One attempt of a call. Attempt 0 starts at once, and later ones after a growing backoff.
    Attempt {
        routed: Routed,
        attempt: u32,
    },
    /// Held and retried until the deadline.
    Hold(Work),
    Watch(Vec<UserId>),
    Unwatch(Vec<UserId>),
    WatchRoom(RoomWatch),
}

/// What a session needs to know of its user's profile.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ProfileFlags {
    pub shares_presence: bool,
    pub disabled: bool,
    /// Whether this session's token is signed out.
    pub signed_out: bool,
    pub restrictions: Restrictions,
}

enum Phase {
    AwaitHello {
        until: Instant,
        /// The user of an earlier, failed `hello`. Pushes for that user may still reach the session.
        user: Option<UserId>,
        /// For the limit of an address's visitors.
        origin: Option<Origin>,
    },
    Attaching {
        hello: Option<CommandId>,
        received: Instant,
        ticket: Ticket,
        identity: Box<Identity>,
        /// Commands received while the session attaches.
        waiting: Vec<Waiting>,
        flags: Option<Box<ProfileFlags>>,
    },
    Active {
        identity: Box<Identity>,
        shares_presence: bool,
        renewals: Option<Box<Renewals>>,
    },
    /// Without an account or a mailbox.
    Visiting(Box<Visit>),
    /// Waits only for the reply to its own `session:sign_out`.
    SignedOut,
    Closed,
}

/// A command that came before the `welcome`.
struct Waiting {
    id: Option<CommandId>,
    command: Command,
    trace: Option<Trace>,
    no_reply: bool,
    named: NamedTexts,
    held: HeldPermit,
}

struct PendingQuery {
    ticket: Ticket,
    id: Option<CommandId>,
    /// The command's type.
    kind: &'static str,
    asked: ReplyContext,
    received: Instant,
    trace: Option<Trace>,
    named: NamedTexts,
    /// The query's job, until it is started.
    waiting: Option<Box<Job>>,
}

pub struct Core {
    shared: Arc<Shared>,
    id: SessionId,
    format: Format,
    /// The token from the handshake's `Authorization` header.
    bearer: Option<Box<str>>,
    phase: Phase,
    /// One for each watched room.
    subscriptions: Vec<Arc<Subscription>>,
    /// The user's moderation state. Set at the `welcome`.
    restrictions: Restrictions,
    /// The idle state that the client last reported.
    is_idle: bool,
    /// The cluster's level, as the client knows it.
    level: Level,
    write_order: WriteOrder,
    marks: Marks,
    mark_calls: Option<Box<MarkCalls>>,
    queries: Vec<PendingQuery>,
    /// Allocated at the first typing indicator.
    typing: Option<Box<Throttle>>,
    next_ticket: u32,
    /// The trace that the client supplied with the current command.
    trace: Option<Trace>,
    /// Whether the current command has `no_reply`.
    no_reply: bool,
    /// The texts that the current command has named.
    named: NamedTexts,
    last_received: Instant,
    next_ping: Instant,
    /// Set while the router drains: when to close this session.
    leave: Option<Box<LeaveSchedule>>,
}

impl Core {
    pub fn new(
        shared: Arc<Shared>,
        id: SessionId,
        format: Format,
        bearer: Option<Box<str>>,
        origin: Option<Origin>,
        now: Now,
    ) -> Self {
        let until = now.instant + shared.policy.hello_timeout;
        let next_ping = now.instant + shared.policy.ping_interval;
        Self {
            shared,
            id,
            format,
            bearer,
            subscriptions: Vec::new(),
            phase: Phase::AwaitHello { until, user: None, origin },
            restrictions: Restrictions::NONE,
            is_idle: false,
            level: Level::ZERO,
            write_order: WriteOrder::default(),
            marks: Marks::default(),
            mark_calls: None,
            queries: Vec::new(),
            typing: None,
            next_ticket: 0,
            trace: None,
            no_reply: false,
            named: NamedTexts::default(),
            last_received: now.instant,
            next_ping,
            leave: None,
        }
    }

    pub fn id(&self) -> SessionId {
        self.id
    }

    /// Records that the client is alive, which postpones the ping timeout.
    pub fn note_received(&mut self, now: Now) {
        self.last_received = now.instant;
    }

    /// Handles one command from any transport.
    pub fn command(&mut self, id: Option<CommandId>, command: Command, now: Now, effects: &mut Vec<Effect>) {
        let kind = command.type_name();
        match (&mut self.phase, command) {
            (Phase::Closed, _) => {}
            (Phase::SignedOut, _) => self.answer(id, kind, Reply::Error(ErrorReply::signed_out()), effects),
            (Phase::AwaitHello { .. }, Command::Hello(hello)) => self.hello(id, &hello, now, effects),
            (Phase::AwaitHello { .. }, _) => {
                let error = ErrorReply::new(ErrorCode::NotExpected, "`hello` must come first");
                self.answer(id, kind, Reply::Error(error), effects);
            }
            (_, Command::Hello(_)) => {
                let error = ErrorReply::new(ErrorCode::NotExpected, "`hello` was already sent");
                self.answer(id, kind, Reply::Error(error), effects);
            }
            (_, Command::Ping) => self.answer(id, kind, Reply::Pong, effects),
            (Phase::Attaching { .. }, command) => {
                if let Err(error) = self.wait_for_welcome(id, command) {
                    self.answer(id, kind, Reply::Error(error), effects);
                }
            }
            (_, Command::WatchRoom(it)) => self.watch_room(id, kind, &it, now, effects),
            (_, Command::UnwatchRoom(it)) => {
                self.subscriptions.retain(|subscription| subscription.room != it.conversation_id);
                self.answer(id, kind, Reply::Ok, effects);
            }
            (_, Command::Heart(it)) => self.heart(id, kind, it.conversation_id, now, effects),
            (Phase::Visiting(visit), command) => {
                let reply = visit.reply(&self.shared, &command, now);
                self.answer(id, kind, reply, effects);
            }
            (Phase::Active { .. }, Command::Renew(renew)) => self.renew(id, &renew.token, now, effects),
            (Phase::Active { .. }, Command::Idle(it)) => {
                self.is_idle = it.idle;
                self.answer(id, kind, Reply::Ok, effects);
            }
            (Phase::Active { .. }, Command::Receipts(setting)) => {
                effects.push(Effect::SetReceipts(setting));
                self.answer(id, kind, Reply::Ok, effects);
            }
            (Phase::Active { identity, .. }, command) => {
                let origin = RelayOrigin { at_ms: now.unix_ms, sign_in: Some(identity.sign_in) };
                let caller =
                    Caller { user: identity.user, session: Some(self.id), authority: Authority::Member, origin };
                self.carry_out(id, &caller, command, now, effects);
            }
        }
    }

    /// The profile of the session's user changed elsewhere.
    pub fn flags_changed(&mut self, flags: ProfileFlags, effects: &mut Vec<Effect>) {
        if matches!(self.phase, Phase::Closed) {
            return;
        }
        if flags.disabled {
            self.send_error(None, ErrorReply::new(ErrorCode::Forbidden, DISABLED), effects);
            return self.close(CloseCode::Unauthorized, effects);
        }
        if flags.signed_out {
            return self.signed_out(effects);
        }
        if let Some(ban) = flags.restrictions.ban() {
            // An attaching session's error answers its `hello`.
            let hello = if let Phase::Attaching { hello, .. } = self.phase { hello } else { None };
            self.send_error(hello, ban, effects);
            return self.close(CloseCode::Unauthorized, effects);
        }
        match &mut self.phase {
            Phase::Active { shares_presence, .. } => {
                self.subscriptions.iter().for_each(|subscription| subscription.update(&flags.restrictions));
                (*shares_presence, self.restrictions) = (flags.shares_presence, flags.restrictions);
            }
            // These flags are newer than those in the pending attach's answer.
            Phase::Attaching { flags: known, .. } => *known = Some(Box::new(flags)),
            Phase::AwaitHello { .. } | Phase::Visiting(_) | Phase::SignedOut | Phase::Closed => {}
        }
    }

    /// Whether the client was welcomed, so that it may be pushed to.
    pub fn is_active(&self) -> bool {
        matches!(self.phase, Phase::Active { .. } | Phase::Visiting(_))
    }

    /// Whether a command that creates an event is still being carried out.
    pub fn is_writing(&self) -> bool {
        self.is_active() && self.write_order.has_events()
    }

    /// Closes the session, unless it is closed already.
    pub fn close(&mut self, code: CloseCode, effects: &mut Vec<Effect>) {
        if !matches!(self.phase, Phase::Closed) {
            self.phase = Phase::Closed;
            self.subscriptions.clear();
            effects.push(Effect::Close(code));
        }
    }

    /// The number of commands that have no reply yet.
    fn in_flight(&self) -> usize {
        let waiting = if let Phase::Attaching { waiting, .. } = &self.phase { waiting.len() } else { 0 };
        self.write_order.len() + self.marks.len() + self.queries.len() + waiting
    }

    /// Reserves bytes of the router's [`HeldBytes`] budget. Fails if the budget or this session's share is used up.
    fn hold(&self, bytes: usize) -> Result<HeldPermit, ErrorReply> {
        let waiting = if let Phase::Attaching { waiting, .. } = &self.phase { waiting.as_slice() } else { &[] };
        let of_waiting: usize = waiting.iter().map(|it| it.held.bytes()).sum();
        if self.write_order.held_bytes() + of_waiting + bytes > SESSION_HELD_BYTES_MAX {
            return Err(overloaded(
                &format!("pending commands would exceed {SESSION_HELD_BYTES_MAX} bytes; wait for replies, then retry"),
                OVERLOADED_RETRY_AFTER_MS,
            ));
        }
        let permit = self.shared.held.try_hold(bytes);
        permit.ok_or_else(|| {
            overloaded("the router has too many pending commands; retry later", OVERLOADED_RETRY_AFTER_MS)
        })
    }

    fn ticket(&mut self) -> Ticket {
        self.next_ticket = self.next_ticket.wrapping_add(1);
        Ticket(self.next_ticket)
    }

    fn answer(&self, id: Option<CommandId>, kind: &'static str, reply: Reply, effects: &mut Vec<Effect>) {
        self.answer_after(Duration::ZERO, id, kind, reply, effects);
    }

    fn answer_after(
        &self,
        after: Duration,
        id: Option<CommandId>,
        kind: &'static str,
        mut reply: Reply,
        effects: &mut Vec<Effect>,
    ) {
        self.shared.meter.answered(kind, &reply, after);
        if let Some(attachments) = &self.shared.attachments {
            attachments.receipts().add_to_reply(&mut reply);
        }
        self.shared.moderation.pictures().hide_in_reply(&mut reply);
        let is_delayable = matches!(reply, Reply::Marked(_)) || matches!(reply, Reply::Ok) && kind == "dm:typing";
        effects.push(if is_delayable { Effect::DelayableReply { id, reply } } else { Effect::Reply { id, reply } });
    }

    /// Sends an error that the metrics do not count as a failed command.
    fn send_error(&self, id: Option<CommandId>, error: ErrorReply, effects: &mut Vec<Effect>) {
        self.shared.meter.count_error(&error);
        effects.push(Effect::Reply { id, reply: Reply::Error(error) });
    }
}

const DISABLED: &str = "this user may not sign in";

#[cfg(test)]
mod tests;
