//! The engine's top level, which dispatches each input to the part that handles it.

use std::collections::BTreeMap;

use tertulia_shard_map::{ConversationId, InstallationId, Level, UserId};
use tertulia_wire::{
    client::{ClientInfo, Command, CommandId, EncryptionPolicy, ErrorReply, Event, Outbound, Push, Reply},
    cluster::OLDEST,
};

use crate::{
    Change, Effect, Input, Loaded, Moment, Notice, Rng, Ticket,
    blocks::Blocks,
    inbox::Inbox,
    link::Link,
    marks::Marks,
    outbox::{Order, Outbox},
    people::People,
    refresh::Refresh,
    renewal::Renewal,
    repair::{Query, Repair},
    rules::KnownRules,
    streams::Streams,
    window::Window,
};

/// The most commands in flight at once. It leaves headroom below the server's limit.
pub(crate) const IN_FLIGHT_MAX: usize = 48;

#[derive(Debug, Clone)]
pub struct Settings {
    pub client: ClientInfo,
    /// Seeds the jitter of delays. It differs for each start of each client, so that they do not all reconnect at once.
    pub seed: u64,
}

/// Which conversations users may create themselves. The app's back end creates the others.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Permissions {
    pub users_open_direct: bool,
    pub users_create_groups: bool,
}

/// The purpose of a command in flight, which decides how its reply is handled.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum InFlight {
    Hello,
    Probe,
    /// A renewal of the session, with the new token.
    Renewal(String),
    Sync,
    /// The newest rows, before a sync from the beginning.
    TopRows,
    /// The previews that the rows of these conversations lacked.
    Recount(Vec<ConversationId>),
    History(ConversationId, Query),
    /// The new events of each of these conversations.
    HistoryBatch(Vec<ConversationId>),
    Outbox(Order),
    Mark(ConversationId),
    Profiles,
    OwnProfile,
    Blocks,
    Settings,
    Presence,
    Streams,
    Ephemeral,
    App(Ticket),
}

#[derive(Debug, Clone)]
pub struct Engine {
    pub(crate) client: ClientInfo,
    pub(crate) user: UserId,
    pub(crate) rng: Rng,
    pub(crate) link: Link,
    pub(crate) in_flight: BTreeMap<CommandId, InFlight>,
    next_id: CommandId,
    pub(crate) windows: BTreeMap<ConversationId, Window>,
    pub(crate) inbox: Inbox,
    pub(crate) repair: Repair,
    pub(crate) outbox: Outbox,
    pub(crate) marks: Marks,
    pub(crate) people: People,
    pub(crate) blocks: Blocks,
    pub(crate) refresh: Refresh,
    pub(crate) renewal: Renewal,
    pub(crate) rules: KnownRules,
    pub(crate) streams: Streams,
    pub(crate) level: Level,
    pub(crate) installation: InstallationId,
    /// The cluster's policy, from the last `welcome`.
    pub(crate) encryption: EncryptionPolicy,
    pub(crate) welcomed_at_ms: Option<i64>,
    pub(crate) permissions: Option<Permissions>,
    /// Whether key exchange or push registration is in progress. A background flush waits for it.
    keys_underway: bool,
}

/// The time of one step, and the changes and effects that it produces.
pub(crate) struct Step<'a> {
    pub now: Moment,
    pub changes: Vec<Change>,
    pub effects: &'a mut Vec<Effect>,
}

impl Step<'_> {
    pub fn notify(&mut self, notice: Notice) {
        self.effects.push(Effect::Notify(notice));
    }
}

impl Engine {
    /// Creates an engine that stays disconnected until the app comes to the foreground.
    pub fn new(settings: Settings, loaded: Loaded) -> Self {
        let windows: BTreeMap<_, _> =
            loaded.conversations.iter().map(|it| (it.conversation, Window::load(it))).collect();
        let mut engine = Self {
            client: settings.client,
            user: loaded.user,
            installation: loaded.installation,
            rng: Rng::new(settings.seed),
            link: Link::default(),
            in_flight: BTreeMap::new(),
            next_id: 1,
            inbox: Inbox::load(&loaded),
            blocks: Blocks::load(&loaded),
            repair: Repair::default(),
            outbox: Outbox::load(loaded.outbox),
            marks: Marks::default(),
            people: People::new(loaded.profiles),
            refresh: Refresh::load(&loaded.conversations),
            renewal: Renewal::default(),
            rules: KnownRules::load(&loaded.conversations),
            streams: Streams::default(),
            level: OLDEST,
            encryption: EncryptionPolicy::Unset,
            welcomed_at_ms: None,
            permissions: None,
            keys_underway: false,
            windows,
        };
        for window in engine.windows.values() {
            engine.repair.consider(window);
            engine.marks.consider(window);
            engine.people.need_profile(window.peer);
        }
        engine
    }

    pub const fn user(&self) -> UserId {
        self.user
    }

    pub const fn installation(&self) -> InstallationId {
        self.installation
    }

    /// The server's time in its last `welcome`.
    pub const fn welcomed_at_ms(&self) -> Option<i64> {
        self.welcomed_at_ms
    }

    /// The permissions that the server sent in its last `welcome`.
    pub const fn permissions(&self) -> Option<Permissions> {
        self.permissions
    }

    /// The current connection's token.
    pub fn token(&self) -> Option<&str> {
        self.link.token()
    }

    /// If a ban has stopped the client: the server's message, with the ban's reason and end.
    pub fn ban(&self) -> Option<&str> {
        self.link.ban()
    }

    /// Whether everything known is sent, answered and fetched.
    pub fn is_settled(&self) -> bool {
        self.link.is_online()
            && self.inbox.is_settled()
            && self.outbox.is_empty()
            && self.repair.is_empty()
            && self.marks.is_empty()
            && self.people.is_settled()
            && self.refresh.is_settled()
            && !self.keys_underway
            && self.pages_in_flight() == 0
            && !self.in_flight.values().any(|in_flight| matches!(in_flight, InFlight::Mark(_) | InFlight::Blocks))
    }

    /// When [`Input::Tick`] is due.
    pub fn wakes_at(&self) -> Option<Moment> {
        let waits = if self.link.is_online() {
            [
                self.inbox.due_at(),
                self.inbox.recount_due_at(),
                self.blocks.due_at(),
                self.repair.due_at(),
                self.outbox.due_at(),
                self.marks.due_at(),
                self.refresh.due_at(),
                self.renewal.due_at(),
                self.streams.due_at(),
            ]
        } else {
            [None; 9]
        };
        waits.into_iter().chain([self.link.due_at()]).flatten().min()
    }

    pub fn step(&mut self, now: Moment, input: Input, effects: &mut Vec<Effect>) {
        let start = effects.len();
        let mut step = Step { now, changes: Vec::new(), effects };
        self.handle_input(input, &mut step);
        self.learn_rules(&step.changes);
        self.run_due_work(&mut step);
        let changes = std::mem::take(&mut step.changes);
        if !changes.is_empty() {
            effects.insert(start, Effect::Commit(changes));
        }
    }

    fn handle_input(&mut self, input: Input, step: &mut Step<'_>) {
        match input {
            Input::Received(Outbound::Reply { id, reply }) => {
                self.link.alive(step.now);
                match id.and_then(|id| self.in_flight.remove(&id)) {
                    Some(in_flight) => self.answered(in_flight, reply, step),
                    // The reply is to an abandoned command, or has no id and concerns the session itself.
                    None => self.on_unmatched_reply(&reply),
                }
            }
            Input::Received(Outbound::Push(push)) => {
                self.link.alive(step.now);
                self.pushed(push, step);
            }
            Input::Alive => self.link.alive(step.now),
            Input::Token(token) if self.link.is_online() => self.renew_with(token, step),
            Input::Token(token) => self.on_token(token, step),
            Input::Opened => self.opened(step),
            Input::NotOpened { retry_after_ms } => self.lost(retry_after_ms, step),
            Input::Closed { code } => self.closed(code, step),
            Input::Tick => {}
            Input::Network(reachability) => self.network(reachability, step),
            Input::Stage(stage) => {
                self.marks.resume_all();
                self.on_stage(stage, step);
            }
            Input::Idle(is_idle) => self.marks.set_idle(is_idle),
            Input::Enqueued(command) => self.enqueue(command, step),
            Input::Sealed { order, command } => self.outbox.sealed(order, command),
            Input::NotSealed { order, failure } => self.not_sealed(order, &failure, step),
            Input::KeysUnderway(keys_underway) => self.keys_underway = keys_underway,
            Input::Withdrawn(order) => self.outbox.withdraw(order),
            Input::Shown(conversation) => self.shown(conversation),
            Input::Hidden(conversation) => {
                self.repair.hide(conversation);
                self.marks.resume(conversation);
            }
            Input::WantsOlder(conversation) => self.wants_older(conversation),
            Input::Seen { conversation, seq } => self.seen(conversation, seq),
            Input::Typing { conversation, is_typing } => self.typing(conversation, is_typing, step),
            Input::Met(users) => users.into_iter().for_each(|user| self.people.need_profile(Some(user))),
            Input::Watch(users) => self.watch(users, step),
            Input::Unwatch(users) => self.unwatch(users, step),
            Input::Request { ticket, command } => self.send_app_request(ticket, command, step),
        }
    }

    /// Runs all work that is due.
    fn run_due_work(&mut self, step: &mut Step<'_>) {
        self.run_link_timers(step);
        if self.link.is_online() {
            self.renew_if_due(step);
            self.sync_if_due(step);
            self.send_due_commands(step);
            self.fetch_due_history(step);
            self.send_due_receipts(step);
            self.fetch_profiles(step);
            self.fetch_blocks_if_due(step);
            self.refresh_due_settings(step);
            self.maintain_streams(step);
        }
    }

    pub(crate) fn has_room(&self) -> bool {
        self.in_flight.len() < IN_FLIGHT_MAX
    }

    pub(crate) fn send_command(&mut self, command: Command, in_flight: InFlight, step: &mut Step<'_>) {
        let id = self.next_id;
        self.next_id += 1;
        self.in_flight.insert(id, in_flight);
        self.link.on_command_sent(step.now);
        step.effects.push(Effect::Send(id, command));
    }

    /// The cluster's level, as last received. It is never below [`OLDEST`].
    pub const fn level(&self) -> Level {
        self.level
    }

    /// Whether the client is online, and has fetched the conversation rows that changed while it was not.
    pub fn is_synced(&self) -> bool {
        self.link.is_online() && self.inbox.is_settled()
    }

    fn answered(&mut self, in_flight: InFlight, reply: Reply, step: &mut Step<'_>) {
        self.link.answered(step.now, self.in_flight.is_empty());
        if matches!(reply, Reply::HistoryPage(_) | Reply::HistoryPages(_)) {
            self.repair.answered();
        }
        match in_flight {
            InFlight::Hello => self.on_hello_reply(reply, step),
            InFlight::Renewal(token) => self.renewed(token, &reply, step),
            InFlight::Sync => self.synced(reply, step),
            InFlight::TopRows => self.on_top_rows(reply, step),
            InFlight::Recount(conversations) => self.recounted(&conversations, reply, step),
            InFlight::History(conversation, query) => self.fetched(conversation, query, reply, step),
            InFlight::HistoryBatch(conversations) => self.fetched_batch(conversations, reply, step),
            InFlight::Outbox(order) => self.on_outbox_reply(order, reply, step),
            InFlight::Mark(conversation) => self.marked(conversation, reply, step),
            InFlight::Profiles => self.on_profiles(reply, step),
            InFlight::OwnProfile => self.own_profile(reply, step),
            InFlight::Blocks => self.on_blocks_page(reply, step),
            InFlight::Settings => self.refreshed(reply, step),
            InFlight::Presence => Self::on_presence(reply, step),
            InFlight::Streams => self.streams.listed(reply, step),
            InFlight::Probe | InFlight::Ephemeral => {}
            InFlight::App(ticket) => self.on_app_reply(ticket, reply, step),
        }
    }

    fn on_unmatched_reply(&mut self, reply: &Reply) {
        if let Reply::Error(error) = reply {
            self.link.warned(error);
        }
    }

    fn pushed(&mut self, push: Push, step: &mut Step<'_>) {
        match push {
            Push::New(it) => self.take(&it.message, step),
            Push::Edited(it) | Push::Deleted(it) | Push::Reacted(it) | Push::ConversationChanged(it) => {
                self.take(&it.event, step);
            }
            Push::Receipt(receipt) => self.receipt(receipt, step),
            Push::Typing(typing) => step.notify(Notice::Typing(typing)),
            Push::Presence(presence) => step.notify(Notice::Presence(presence)),
            Push::ProfileChanged(profile) => {
                step.changes.push(Change::Profiles(vec![profile.clone()]));
                step.notify(Notice::OwnProfile(profile));
            }
            Push::BlockChanged(block) => {
                self.block_changed(&block, step);
                step.notify(Notice::Block(block));
            }
            Push::Kept(kept) => self.kept(kept, step),
            Push::Signal(signal) => step.notify(Notice::Signal(signal)),
            Push::StreamDelta(delta) => self.streams.take(delta, step),
            Push::KeysWaiting(_) => step.notify(Notice::KeysWaiting),
            Push::Resync(resync) => self.resync(resync.reason, step),
            Push::GoAway(goaway) => {
                let wait = self.rng.up_to(goaway.retry_after_ms);
                self.link.leave_at(step.now + wait);
            }
            Push::Upgraded(upgraded) => self.level = upgraded.level,
            // This client watches no rooms.
            Push::RoomPage(_) | Push::RoomUpdate(_) | Push::RoomEnded(_) => {}
        }
    }

    /// Handles a single event from a push, an ack or a preview. History pages take another path.
    pub(crate) fn take(&mut self, event: &Event, step: &mut Step<'_>) {
        if event.deleted {
            return self.delete(event.conversation_id, event.seq, event.seq, step);
        }
        self.streams.end(|it| it.is(event.conversation_id, event.sender_id, &event.temp_id), step);
        let user = self.user;
        let is_known = self.windows.get_mut(&event.conversation_id).is_some_and(|window| {
            window.check_order(event.seq, event.id);
            !window.is_unconfirmed && !window.is_deleted()
        });
        let window = self.windows.entry(event.conversation_id).or_insert_with(|| Window::new(event.conversation_id));
        window.reset_if_unconfirmed(&mut step.changes);
        let is_about_me = event.members.iter().any(|member| member.user_id == user);
        if is_about_me && matches!(event.kind, tertulia_wire::client::ClientEventKind::Joined) {
            window.joined_at(event, &mut step.changes);
        }
        window.last_at_ms = window.last_at_ms.max(event.created_at_ms);
        window.take(event, user, &mut step.changes);
        self.repair.wait_for_reordered(window, step.now);
        self.marks.consider(window);
        if event.sender_id != user && self.repair.on_screen().any(|id| id == event.conversation_id) {
            self.marks.expect_read(event.conversation_id, step.now);
        }
        if is_about_me && event.first_seq.is_some() {
            self.wants_older(event.conversation_id);
        }
        self.blocks.are_needed |= event.sender_id != user && !event.conversation_id.is_direct();
        self.acknowledge(event, step);
        self.people.need_profiles_of(event);
        // The conversation is new or the user's membership has changed, so its row must be synced.
        if !is_known {
            self.inbox.misses_row(event.conversation_id, step.now);
        } else if is_about_me || event.merged.as_ref().is_some_and(|it| it.into == user) {
            self.inbox.sync_soon(step.now);
        }
    }

    /// Abandons all commands in flight, because their connection has ended.
    pub(crate) fn abandon_in_flight(&mut self, step: &mut Step<'_>) {
        for in_flight in std::mem::take(&mut self.in_flight).into_values() {
            if let InFlight::App(ticket) = in_flight {
                step.notify(Notice::Answered { ticket, answer: Err(crate::RequestFailure::Offline) });
            }
        }
        self.inbox.reset_in_flight();
        self.outbox.reset_in_flight();
        self.marks.reset_in_flight(&self.windows);
        self.repair.reset_in_flight(&self.windows);
        self.people.reset_in_flight();
        self.blocks.reset_in_flight();
        self.refresh.reset_in_flight();
        self.streams.end(|_| true, step);
    }
}

/// The delay before a command is resent after a retryable error.
pub(crate) fn retry_delay_ms(error: &ErrorReply, rng: &mut Rng, attempt: u32) -> u64 {
    const FIRST_MS: u64 = 500;
    const MAX_MS: u64 = 30_000;
    error.retry_after_ms.unwrap_or(0).min(10 * 60_000) + rng.backoff(FIRST_MS, MAX_MS, attempt)
}
