//! The connection's life cycle: connecting, `hello`, liveness checks and disconnecting.

use tertulia_shard_map::InstallationId;
use tertulia_wire::{
    client::{CloseCode, Command, ErrorCode, ErrorReply, Hello, Reply},
    cluster::OLDEST,
};

use crate::{
    Change, Connection, Effect, Moment, Notice, Permissions, Reachability, Stage, StopReason,
    engine::{Engine, InFlight, Step, retry_delay_ms},
};

const RECONNECT_FIRST_MS: u64 = 400;
const RECONNECT_MAX_MS: u64 = 15_000;
/// The timeout for getting a token, and again for the handshake and `welcome` together.
const CONNECT_TIMEOUT_MS: u64 = 15_000;
/// The timeout of a ping that checks whether the server is alive.
const PROBE_TIMEOUT_MS: u64 = 5_000;
/// The connection is dropped if commands are in flight and no reply arrives for this long. It is longer than a router
/// holds a command while its slot has no owner (5 s by default).
const REPLY_TIMEOUT_MS: u64 = 12_000;
/// The reconnect delay when the device reports no network. That report may be wrong.
const NO_NETWORK_MS: u64 = 60_000;
const PING_INTERVAL_DEFAULT_MS: u64 = 25_000;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum State {
    /// Disconnected until the app asks to connect.
    Off,
    Stopped(StopReason),
    Waiting {
        until: Moment,
    },
    WantsToken {
        since: Moment,
    },
    Opening {
        since: Moment,
    },
    /// `hello` was sent, or is about to be retried.
    Greeting {
        since: Moment,
        again_at: Option<Moment>,
    },
    Online,
}

#[derive(Debug, Clone)]
pub struct Link {
    state: State,
    stage: Stage,
    /// The deadline for the background flush.
    flush_until: Option<Moment>,
    attempt: u32,
    token: Option<String>,
    /// The last token was refused.
    renew: bool,
    /// A token was refused, and not for its age, since the last `welcome`.
    is_unauthorized: bool,
    /// The server of this connection has refused `hello` with an installation, as that of 0.6.0 does.
    omits_installation: bool,
    /// The last error about the session itself. It decides whether and how to reconnect.
    warning: Option<ErrorCode>,
    /// The server's message about a ban from signing in. The next `hello` clears it.
    ban: Option<String>,
    received_at: Moment,
    probed_at: Option<Moment>,
    /// When the reply timeout started: at the last reply, or at the first command after an idle period.
    waits_since: Option<Moment>,
    ping_interval_ms: u64,
    leave_at: Option<Moment>,
}

impl Default for Link {
    fn default() -> Self {
        Self {
            state: State::Off,
            stage: Stage::Offline,
            flush_until: None,
            attempt: 0,
            token: None,
            renew: false,
            is_unauthorized: false,
            omits_installation: false,
            warning: None,
            ban: None,
            received_at: Moment::default(),
            probed_at: None,
            waits_since: None,
            ping_interval_ms: PING_INTERVAL_DEFAULT_MS,
            leave_at: None,
        }
    }
}

impl Link {
    pub fn is_online(&self) -> bool {
        self.state == State::Online
    }

    pub fn token(&self) -> Option<&str> {
        self.token.as_deref()
    }

    pub fn set_token(&mut self, token: String) {
        self.token = Some(token);
    }

    pub fn ban(&self) -> Option<&str> {
        self.ban.as_deref()
    }

    pub fn alive(&mut self, now: Moment) {
        (self.received_at, self.probed_at) = (now, None);
    }

    pub fn on_command_sent(&mut self, now: Moment) {
        self.waits_since.get_or_insert(now);
    }

    pub fn answered(&mut self, now: Moment, is_last: bool) {
        self.waits_since = (!is_last).then_some(now);
    }

    pub fn warned(&mut self, error: &ErrorReply) {
        self.is_unauthorized |= error.code == ErrorCode::Unauthorized;
        self.warning = Some(error.code);
        self.ban = error.moderation.is_some().then(|| error.message.clone());
    }

    /// Schedules leaving a router that is about to stop, but still serves. The first time chosen is kept.
    pub fn leave_at(&mut self, at: Moment) {
        self.leave_at.get_or_insert(at);
    }

    pub fn due_at(&self) -> Option<Moment> {
        let own = match self.state {
            State::Off | State::Stopped(_) => None,
            State::Waiting { until } => Some(until),
            State::WantsToken { since } | State::Opening { since } => Some(since + CONNECT_TIMEOUT_MS),
            State::Greeting { since, again_at } => {
                [again_at, self.leave_at].into_iter().flatten().chain([since + CONNECT_TIMEOUT_MS]).min()
            }
            State::Online => {
                let silence = self.probed_at.map_or(self.silent_at(), |at| at + PROBE_TIMEOUT_MS);
                let others = [self.waits_since.map(|since| since + REPLY_TIMEOUT_MS), self.leave_at];
                others.into_iter().flatten().chain([silence]).min()
            }
        };
        own.into_iter().chain(self.flush_until).min()
    }

    fn silent_at(&self) -> Moment {
        self.received_at + self.ping_interval_ms.saturating_mul(3) / 2
    }

    const fn connection(&self) -> Connection {
        match self.state {
            State::Off => Connection::Offline,
            State::Stopped(reason) => Connection::Stopped(reason),
            State::Waiting { .. } | State::WantsToken { .. } | State::Opening { .. } | State::Greeting { .. } => {
                Connection::Connecting
            }
            State::Online => Connection::Online,
        }
    }

    fn has_socket(&self) -> bool {
        matches!(self.state, State::Opening { .. } | State::Greeting { .. } | State::Online)
    }
}

impl Engine {
    fn set_link_state(&mut self, state: State, step: &mut Step<'_>) {
        let before = self.link.connection();
        self.link.state = state;
        // The app starts a stopped client again once it has a reason to, such as another token.
        if matches!(state, State::Stopped(_)) {
            self.link.token = None;
        }
        let after = self.link.connection();
        if before != after {
            step.notify(Notice::Connection(after));
        }
    }

    pub(crate) fn run_link_timers(&mut self, step: &mut Step<'_>) {
        let now = step.now;
        if self.link.flush_until.is_some() && self.is_settled() {
            return self.flushed(true, step);
        }
        // A stopped client will not reconnect, so its flush fails without waiting for the deadline.
        let is_stopped = matches!(self.link.state, State::Stopped(_));
        if self.link.flush_until.is_some_and(|until| is_stopped || until <= now) {
            return self.flushed(false, step);
        }
        match self.link.state {
            State::Waiting { until } if until <= now => self.connect(step),
            State::WantsToken { since } | State::Opening { since } if since + CONNECT_TIMEOUT_MS <= now => {
                self.drop_link(None, step);
            }
            State::Greeting { since, .. } if since + CONNECT_TIMEOUT_MS <= now => self.drop_link(None, step),
            State::Greeting { since, again_at: Some(again) } if again <= now => self.send_hello(since, step),
            State::Greeting { .. } | State::Online if self.link.leave_at.is_some_and(|at| at <= now) => {
                self.close(step);
                self.connect(step);
            }
            State::Online if self.link.waits_since.is_some_and(|since| since + REPLY_TIMEOUT_MS <= now) => {
                self.drop_link(None, step);
            }
            State::Online if self.link.probed_at.is_some_and(|at| at + PROBE_TIMEOUT_MS <= now) => {
                self.drop_link(None, step)
            }
            State::Online if self.link.probed_at.is_none() && self.link.silent_at() <= now => self.probe(step),
            _ => {}
        }
    }

    /// Sends a ping to check that the connection is alive.
    fn probe(&mut self, step: &mut Step<'_>) {
        self.link.probed_at = Some(step.now);
        self.send_command(Command::Ping, InFlight::Probe, step);
    }

    fn connect(&mut self, step: &mut Step<'_>) {
        match (&self.link.token, self.link.renew) {
            (Some(_), false) => {
                self.set_link_state(State::Opening { since: step.now }, step);
                step.effects.push(Effect::Open);
            }
            (_, renew) => {
                self.set_link_state(State::WantsToken { since: step.now }, step);
                step.effects.push(Effect::GetToken { renew });
            }
        }
    }

    pub(crate) fn on_token(&mut self, token: Option<String>, step: &mut Step<'_>) {
        if !matches!(self.link.state, State::WantsToken { .. }) {
            return;
        }
        if token.is_none() {
            // The app has taken the refusal for a sign-out.
            if self.link.is_unauthorized {
                self.replace_installation(step);
            }
            return self.lost(None, step);
        }
        (self.link.token, self.link.renew) = (token, false);
        self.connect(step);
    }

    /// The server refuses an installation that was signed out, so the next sign-in needs another.
    fn replace_installation(&mut self, step: &mut Step<'_>) {
        let change = u128::from(self.rng.up_to(u64::MAX));
        self.installation = InstallationId::from_u128(self.installation.to_u128() ^ change);
        self.link.is_unauthorized = false;
        step.changes.push(Change::Installation(self.installation));
    }

    pub(crate) fn opened(&mut self, step: &mut Step<'_>) {
        if let State::Opening { since } = self.link.state {
            (self.link.warning, self.link.leave_at, self.link.probed_at) = (None, None, None);
            self.link.omits_installation = false;
            self.send_hello(since, step);
        }
    }

    fn send_hello(&mut self, since: Moment, step: &mut Step<'_>) {
        self.link.ban = None;
        self.set_link_state(State::Greeting { since, again_at: None }, step);
        let (token, client, rev) = (self.link.token.clone(), self.client.clone(), self.inbox.rev_for_hello());
        let installation = (!self.link.omits_installation).then_some(self.installation);
        self.send_command(Command::Hello(Hello { token, client, rev, installation }), InFlight::Hello, step);
    }

    pub(crate) fn on_hello_reply(&mut self, reply: Reply, step: &mut Step<'_>) {
        let State::Greeting { since, .. } = self.link.state else { return };
        match reply {
            // Such a server would refuse queued commands for good. Keep trying, because it may be upgraded at any time.
            Reply::Welcome(welcome) if welcome.level.is_none_or(|level| level < OLDEST) => {
                step.notify(Notice::ServerTooOld);
                self.drop_link(None, step);
            }
            Reply::Welcome(welcome) if welcome.user.user_id == self.user => {
                (self.link.attempt, self.link.is_unauthorized) = (0, false);
                self.link.ping_interval_ms = welcome.ping_interval_ms.clamp(1_000, 10 * 60_000);
                self.link.alive(step.now);
                self.renewal.start(welcome.token_expires_in_ms, step.now);
                self.set_link_state(State::Online, step);
                step.changes.push(Change::Profiles(vec![welcome.user.clone()]));
                self.repair.set_slots(welcome.slots);
                self.owner_may_have_changed(step);
                self.inbox.welcomed(welcome.rev, welcome.in_large_group, step.now);
                self.watch_again(step);
                self.level = welcome.level.unwrap_or_default();
                self.welcomed_at_ms = welcome.now_ms;
                self.encryption = welcome.encryption_policy();
                step.changes.push(Change::EncryptionPolicy(self.encryption));
                self.outbox.hold_plain_text(step.now);
                self.permissions = Some(Permissions {
                    users_open_direct: welcome.users_open_direct.unwrap_or(true),
                    users_create_groups: welcome.users_create_groups.unwrap_or(true),
                });
                self.want_shown_streams();
            }
            Reply::Welcome(_) => self.stop(StopReason::WrongUser, step),
            Reply::Error(error) if error.code == ErrorCode::BadRequest && !self.link.omits_installation => {
                self.link.omits_installation = true;
                self.send_hello(since, step);
            }
            Reply::Error(error) if error.installation_ended => {
                self.replace_installation(step);
                self.link.renew = true;
                self.stop(StopReason::SignedOut, step);
            }
            Reply::Error(error) if error.retryable => {
                let pause = retry_delay_ms(&error, &mut self.rng, self.link.attempt);
                self.link.attempt += 1;
                self.link.state = State::Greeting { since, again_at: Some(step.now + pause) };
            }
            Reply::Error(error) => {
                self.link.warned(&error);
                self.drop_link(None, step);
            }
            _ => self.drop_link(None, step),
        }
    }

    pub(crate) fn closed(&mut self, code: Option<u16>, step: &mut Step<'_>) {
        if !self.link.has_socket() {
            return;
        }
        let outdated = CloseCode::ClientOutdated.code();
        let unauthorized = CloseCode::Unauthorized.code();
        match code {
            Some(code) if code == outdated => self.link.warning = Some(ErrorCode::ClientOutdated),
            Some(code) if code == unauthorized && self.link.warning != Some(ErrorCode::Forbidden) => {
                self.link.warning = Some(ErrorCode::TokenExpired);
            }
            _ => {}
        }
        self.lost(None, step);
    }

    /// Handles a lost connection. The session's last error decides whether to reconnect.
    pub(crate) fn lost(&mut self, retry_after_ms: Option<u64>, step: &mut Step<'_>) {
        if !self.link.has_socket() && !matches!(self.link.state, State::WantsToken { .. }) {
            return;
        }
        if self.link.leave_at.is_none() {
            self.repair.shrink_requests();
        }
        self.clear_connection(step);
        match self.link.warning.take() {
            Some(ErrorCode::ClientOutdated) => return self.set_link_state(State::Stopped(StopReason::Outdated), step),
            Some(ErrorCode::Forbidden) => return self.set_link_state(State::Stopped(StopReason::Disabled), step),
            Some(ErrorCode::Unauthorized | ErrorCode::TokenExpired) => self.link.renew = true,
            _ => {}
        }
        let jitter = self.rng.backoff(RECONNECT_FIRST_MS, RECONNECT_MAX_MS, self.link.attempt);
        self.link.attempt = self.link.attempt.saturating_add(1);
        let until = step.now + (retry_after_ms.unwrap_or(0).min(10 * 60_000) + jitter);
        self.set_link_state(State::Waiting { until }, step);
    }

    fn clear_connection(&mut self, step: &mut Step<'_>) {
        (self.link.leave_at, self.link.probed_at, self.link.waits_since) = (None, None, None);
        self.abandon_in_flight(step);
    }

    fn close(&mut self, step: &mut Step<'_>) {
        if self.link.has_socket() {
            step.effects.push(Effect::Close);
        }
        self.clear_connection(step);
    }

    fn drop_link(&mut self, retry_after_ms: Option<u64>, step: &mut Step<'_>) {
        if self.link.has_socket() {
            step.effects.push(Effect::Close);
        }
        self.lost(retry_after_ms, step);
    }

    fn stop(&mut self, reason: StopReason, step: &mut Step<'_>) {
        self.close(step);
        self.set_link_state(State::Stopped(reason), step);
    }

    fn flushed(&mut self, settled: bool, step: &mut Step<'_>) {
        (self.link.flush_until, self.link.stage) = (None, Stage::Offline);
        self.close(step);
        if !matches!(self.link.state, State::Stopped(_)) {
            self.set_link_state(State::Off, step);
        }
        step.notify(Notice::Flushed { settled });
    }

    pub(crate) fn on_stage(&mut self, stage: Stage, step: &mut Step<'_>) {
        self.link.stage = stage;
        self.link.flush_until = match stage {
            Stage::Background { flush_ms } => Some(step.now + flush_ms),
            Stage::Foreground | Stage::Offline => None,
        };
        if stage == Stage::Offline {
            self.close(step);
            return self.set_link_state(State::Off, step);
        }
        match self.link.state {
            State::Off | State::Stopped(_) | State::Waiting { .. } => {
                self.link.attempt = 0;
                self.connect(step);
            }
            // The device may have slept, and the connection may have died unnoticed.
            State::Online => self.probe(step),
            State::WantsToken { .. } | State::Opening { .. } | State::Greeting { .. } => {}
        }
    }

    pub(crate) fn network(&mut self, reachability: Reachability, step: &mut Step<'_>) {
        match (reachability, self.link.state) {
            (Reachability::Up, State::Waiting { .. }) => {
                self.link.attempt = 0;
                self.connect(step);
            }
            (Reachability::Up, State::Online) => self.probe(step),
            (Reachability::Down, State::Opening { .. } | State::Greeting { .. } | State::Online) => {
                self.close(step);
                self.set_link_state(State::Waiting { until: step.now + NO_NETWORK_MS }, step);
            }
            _ => {}
        }
    }
}
