use std::assert_matches;

use tertulia_wire::{cluster::UnwatchPresence, limits::PRESENCE_USERS_MAX};

use super::*;

const SLOT: Slot = Slot::new(3);
const ANA: UserId = UserId::from_u128(1);
const BEA: UserId = UserId::from_u128(2);
const SESSION: SessionId = SessionId::from_u128(9);
const ROUTER: u8 = 1;

/// A board whose visibility look-ups all return `allowed`.
struct Stage {
    board: Board<u8>,
    started: Instant,
    now: Now,
    allowed: bool,
    effects: Vec<Effect<u8>>,
}

impl Stage {
    fn new() -> Self {
        let now = Now { at: Instant::now(), unix_ms: 1_000_000 };
        let mut stage = Self { board: Board::new(1000), started: now.at, now, allowed: true, effects: Vec::new() };
        stage.board.open(SLOT, Epoch::new(1), StoreId::new(1), now, &mut stage.effects);
        stage
    }

    /// A board whose grace period after the take-over has ended.
    fn settled() -> Self {
        let mut stage = Self::new();
        stage.after(GRACE);
        stage
    }

    fn after(&mut self, time: Duration) {
        self.now = Now { at: self.now.at + time, unix_ms: self.now.unix_ms + time.as_millis() as i64 };
        self.board.tick(self.now, &mut self.effects);
    }

    fn attached(&mut self, user: UserId) {
        self.board.attached(SLOT, user, self.now, &mut self.effects);
    }

    fn watch(&mut self, ticket: Ticket, users: &[UserId]) {
        self.watch_by(ROUTER, ticket, users);
    }

    fn watch_by(&mut self, connection: u8, ticket: Ticket, users: &[UserId]) {
        let watch =
            WatchRequest { watcher: BEA, session: SESSION, users: users.iter().map(|it| (SLOT, *it)).collect() };
        self.board.watch(ticket, watch, connection, self.now, &mut self.effects);
    }

    fn look_up(&mut self) {
        for load in self.board.take_loads() {
            let found = vec![Ok(self.allowed); load.pairs.len()];
            self.board.loaded(load, found, self.now, &mut self.effects);
        }
    }

    fn take_effects(&mut self) -> Vec<Effect<u8>> {
        self.effects.drain(..).filter(|it| !matches!(it, Effect::Online(_) | Effect::Offline(_))).collect()
    }
}

fn state(online: bool, last_seen_ms: Option<i64>) -> Presence {
    Presence { user: ANA, online, last_seen_ms }
}

fn answer(ticket: Ticket, online: bool, last_seen_ms: Option<i64>) -> Vec<Effect<u8>> {
    vec![Effect::Answer { ticket, states: vec![state(online, last_seen_ms)] }]
}

fn push(online: bool, last_seen_ms: Option<i64>) -> Vec<Effect<u8>> {
    vec![Effect::Push { connection: ROUTER, session: SESSION, presence: state(online, last_seen_ms) }]
}

#[test]
fn a_watcher_is_notified_of_presence_changes_but_not_of_reconnects() {
    let mut stage = Stage::settled();
    stage.watch(1, &[ANA]);
    stage.look_up();
    assert_eq!(stage.take_effects(), answer(1, false, None));
    stage.attached(ANA);
    assert_eq!(stage.take_effects(), push(true, None));

    stage.board.left(SLOT, ANA, stage.now);
    stage.after(LINGER / 2);
    stage.attached(ANA);
    stage.after(LINGER);
    assert_eq!(stage.take_effects(), [], "a reconnect");

    let left_at = stage.now.unix_ms;
    stage.board.left(SLOT, ANA, stage.now);
    stage.after(LINGER);
    assert_eq!(stage.take_effects(), push(false, Some(left_at)));
    stage.watch(2, &[ANA]);
    stage.look_up();
    assert_eq!(stage.take_effects(), answer(2, false, Some(left_at)));
}

#[test]
fn redis_is_updated_once_per_presence_change() {
    let mut stage = Stage::settled();
    stage.attached(ANA);
    stage.attached(ANA);
    stage.board.left(SLOT, ANA, stage.now);
    stage.after(LINGER);
    assert_eq!(stage.effects, [Effect::Online(ANA), Effect::Offline(ANA)]);
    stage.attached(ANA);
    stage.board.close(SLOT, &mut stage.effects);
    assert_eq!(stage.effects.last(), Some(&Effect::Gone(ANA)));
}

#[test]
fn a_watcher_sees_a_user_as_offline_while_it_lacks_permission() {
    let mut stage = Stage::settled();
    stage.allowed = false;
    stage.attached(ANA);
    stage.watch(1, &[ANA]);
    stage.look_up();
    assert_eq!(stage.take_effects(), answer(1, false, None));
    stage.allowed = true;
    stage.board.visibility_changed(SLOT, WatchPair { user: ANA, watcher: BEA });
    stage.look_up();
    assert_eq!(stage.take_effects(), push(true, None), "a first message");
    stage.allowed = false;
    stage.board.user_changed(SLOT, ANA);
    stage.look_up();
    assert_eq!(stage.take_effects(), push(false, None), "without a word of when she was last seen");
}

#[test]
fn a_visibility_look_up_started_before_a_block_is_discarded() {
    let mut stage = Stage::settled();
    stage.attached(ANA);
    stage.watch(1, &[ANA]);
    let before = stage.board.take_loads().remove(0);
    stage.board.visibility_changed(SLOT, WatchPair { user: ANA, watcher: BEA });
    stage.board.loaded(before, vec![Ok(true)], stage.now, &mut stage.effects);
    assert_eq!(stage.take_effects(), []);
    stage.allowed = false;
    stage.look_up();
    assert_eq!(stage.take_effects(), answer(1, false, None));
}

#[test]
fn no_user_is_reported_offline_in_the_grace_period_after_a_take_over() {
    let mut stage = Stage::new();
    stage.watch(1, &[ANA]);
    stage.look_up();
    assert_eq!(stage.take_effects(), []);
    stage.after(GRACE / 2);
    stage.attached(ANA);
    stage.after(Duration::from_millis(250));
    assert_eq!(stage.take_effects(), answer(1, true, None));

    let mut stage = Stage::new();
    stage.watch(1, &[ANA]);
    stage.look_up();
    stage.after(GRACE);
    assert_eq!(stage.take_effects(), answer(1, false, None));
    assert!(stage.now.at > stage.started);
}

#[test]
fn a_deferred_offline_status_is_pushed_when_the_grace_period_ends() {
    let mut stage = Stage::settled();
    stage.attached(ANA);
    let left_at = stage.now.unix_ms;
    stage.board.left(SLOT, ANA, stage.now);
    stage.after(LINGER);
    stage.board.open(SLOT, Epoch::new(2), StoreId::new(1), stage.now, &mut stage.effects);
    stage.allowed = false;
    stage.watch(1, &[ANA]);
    stage.look_up();
    assert_eq!(stage.take_effects(), answer(1, false, None));
    stage.allowed = true;
    stage.board.visibility_changed(SLOT, WatchPair { user: ANA, watcher: BEA });
    stage.look_up();
    assert_eq!(stage.take_effects(), [], "she may be about to come");
    stage.after(GRACE);
    assert_eq!(stage.take_effects(), push(false, Some(left_at)));
    stage.after(GRACE);
    assert_eq!(stage.take_effects(), []);
}

#[test]
fn a_resend_pushes_the_current_presence_only_while_it_is_watched() {
    let mut stage = Stage::settled();
    stage.watch(1, &[ANA]);
    stage.look_up();
    stage.attached(ANA);
    stage.take_effects();
    let again = |stage: &mut Stage| {
        stage.board.resend(ROUTER, SESSION, ANA, &mut stage.effects);
        stage.take_effects()
    };
    assert_eq!(again(&mut stage), push(true, None));
    stage.board.unwatch(&UnwatchPresence { slot: SLOT, session: SESSION, users: vec![ANA] }, ROUTER);
    assert_eq!(again(&mut stage), []);
}

#[test]
fn a_failed_presence_look_up_refuses_the_watch_and_the_next_watch_looks_up_again() {
    let mut stage = Stage::settled();
    stage.attached(ANA);
    stage.watch(1, &[ANA]);
    let load = stage.board.take_loads().remove(0);
    stage.board.loaded(load, vec![Err(Refusal::StoreUnavailable)], stage.now, &mut stage.effects);
    assert_eq!(stage.take_effects(), [Effect::Refuse { ticket: 1, refusal: Refusal::StoreUnavailable }]);
    stage.watch(2, &[ANA]);
    stage.look_up();
    assert_eq!(stage.take_effects(), answer(2, true, None));
    stage.after(Duration::from_millis(250));
    stage.look_up();
    assert_eq!(stage.take_effects(), []);
}

#[test]
fn presence_watches_are_limited_per_session_and_end_on_unwatch_or_disconnect() {
    let mut stage = Stage::settled();
    let many: Vec<UserId> = (0..PRESENCE_USERS_MAX as u128).map(|number| UserId::from_u128(100 + number)).collect();
    stage.watch(1, &many);
    stage.look_up();
    stage.take_effects();
    stage.watch(2, &[ANA]);
    assert_matches!(stage.take_effects()[..], [Effect::Refuse { refusal: Refusal::LimitReached(_), .. }]);
    stage.board.unwatch(&UnwatchPresence { slot: SLOT, session: SESSION, users: many[..1].to_vec() }, ROUTER);
    stage.watch(3, &[ANA]);
    stage.look_up();
    assert_eq!(stage.take_effects(), answer(3, false, None));
    stage.board.connection_closed(ROUTER);
    stage.attached(ANA);
    assert_eq!(stage.take_effects(), [], "nobody is left to be told");

    stage.board.close(SLOT, &mut stage.effects);
    stage.take_effects();
    stage.watch(4, &[ANA]);
    assert_eq!(stage.take_effects(), [Effect::Refuse { ticket: 4, refusal: Refusal::NotServing }]);
}

#[test]
fn a_full_node_watches_the_users_that_fit_and_more_once_there_is_room() {
    let mut stage = Stage::settled();
    stage.board.watches_max = 1;
    let carla = UserId::from_u128(3);
    stage.watch(1, &[ANA, carla]);
    stage.look_up();
    assert_eq!(stage.take_effects(), [vec![Effect::NoRoom { users: 1 }], answer(1, false, None)].concat());
    stage.watch(2, &[carla]);
    assert_eq!(stage.take_effects(), [Effect::NoRoom { users: 1 }, Effect::Answer { ticket: 2, states: vec![] }]);
    stage.board.unwatch(&UnwatchPresence { slot: SLOT, session: SESSION, users: vec![ANA] }, ROUTER);
    stage.watch(3, &[carla]);
    stage.look_up();
    let states = vec![Presence { user: carla, ..state(false, None) }];
    assert_eq!(stage.take_effects(), [Effect::Answer { ticket: 3, states }]);
}

#[test]
fn the_end_of_a_routers_old_connection_leaves_the_watches_of_its_new_one() {
    let mut stage = Stage::settled();
    stage.watch_by(ROUTER + 1, 1, &[ANA]);
    stage.watch(2, &[ANA]);
    stage.look_up();
    stage.take_effects();
    stage.board.connection_closed(ROUTER + 1);
    stage.attached(ANA);
    assert_eq!((stage.take_effects(), stage.board.watches()), (push(true, None), 1));
    stage.board.close(SLOT, &mut stage.effects);
    assert_eq!((stage.board.watches(), stage.board.sessions.len()), (0, 0));
}
