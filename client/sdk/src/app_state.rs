//! App state that is not stored: its stage, the conversations on screen, and the users that it watches. It is replayed
//! to a reloaded engine.
//!
//! Not kept: short-lived input (typing, network hints), and requests for older messages, which the app repeats if it
//! still needs them.

use std::{collections::BTreeSet, time::Duration};

use tertulia_client_engine::{Input, Stage};
use tertulia_shard_map::{ConversationId, UserId};
use tertulia_wire::limits::PRESENCE_USERS_MAX;
use tokio::time::Instant;

/// The most users whose requested names are remembered. Others are requested again when next shown.
const MET_MAX: usize = 1_000;

#[derive(Debug)]
pub struct AppState {
    stage: Stage,
    is_idle: bool,
    /// The deadline for the background flush.
    flush_until: Option<Instant>,
    shown: BTreeSet<ConversationId>,
    watched: BTreeSet<UserId>,
    met: BTreeSet<UserId>,
}

impl Default for AppState {
    fn default() -> Self {
        Self {
            stage: Stage::Offline,
            is_idle: false,
            flush_until: None,
            shown: BTreeSet::new(),
            watched: BTreeSet::new(),
            met: BTreeSet::new(),
        }
    }
}

impl AppState {
    /// The conversations on screen.
    pub fn shown(&self) -> impl Iterator<Item = ConversationId> {
        self.shown.iter().copied()
    }

    pub fn observe(&mut self, input: &Input, now: Instant) {
        match input {
            Input::Stage(stage) => {
                self.stage = *stage;
                self.flush_until = match stage {
                    Stage::Background { flush_ms } => now.checked_add(Duration::from_millis(*flush_ms)),
                    Stage::Foreground | Stage::Offline => None,
                };
            }
            Input::Idle(is_idle) => self.is_idle = *is_idle,
            Input::Shown(conversation) => {
                self.shown.insert(*conversation);
            }
            Input::Hidden(conversation) => {
                self.shown.remove(conversation);
            }
            Input::Watch(users) => add(&mut self.watched, users, PRESENCE_USERS_MAX),
            Input::Unwatch(users) => users.iter().for_each(|user| {
                self.watched.remove(user);
            }),
            Input::Met(users) => add(&mut self.met, users, MET_MAX),
            _ => {}
        }
    }

    /// Records that the background flush has finished or run out of time.
    pub fn flushed(&mut self) {
        (self.stage, self.flush_until) = (Stage::Offline, None);
    }

    pub const fn flush_until(&self) -> Option<Instant> {
        self.flush_until
    }

    /// Returns true once, when the background time runs out.
    pub fn flush_timed_out(&mut self, now: Instant) -> bool {
        let is_over = self.flush_until.is_some_and(|until| until <= now);
        if is_over {
            self.flushed();
        }
        is_over
    }

    /// Returns the inputs that replay this state to a new engine.
    pub fn replay(&self, now: Instant) -> Vec<Input> {
        let stage = match (self.stage, self.flush_until) {
            (Stage::Background { .. }, Some(until)) => {
                let rest = until.saturating_duration_since(now).as_millis();
                Stage::Background { flush_ms: u64::try_from(rest).unwrap_or(u64::MAX) }
            }
            (stage, _) => stage,
        };
        let mut inputs: Vec<Input> = self.shown().map(Input::Shown).collect();
        inputs.push(Input::Watch(self.watched.iter().copied().collect()));
        inputs.push(Input::Met(self.met.iter().copied().collect()));
        inputs.extend(self.is_idle.then_some(Input::Idle(true)));
        inputs.push(Input::Stage(stage));
        inputs
    }
}

/// Adds users until the set is full.
fn add(to: &mut BTreeSet<UserId>, users: &[UserId], most: usize) {
    for user in users {
        if to.len() < most {
            to.insert(*user);
        }
    }
}

#[cfg(test)]
mod tests {
    use std::assert_matches;

    use super::*;

    #[test]
    fn the_current_state_is_replayed_to_a_new_engine() {
        let (mut app_state, now) = (AppState::default(), Instant::now());
        let [ana, bea] = [1, 2].map(UserId::from_u128);
        let shown = ConversationId::from_u128(3);
        for input in [
            Input::Shown(shown),
            Input::Shown(ConversationId::from_u128(4)),
            Input::Hidden(ConversationId::from_u128(4)),
            Input::Watch(vec![ana, bea]),
            Input::Unwatch(vec![ana]),
            Input::Met(vec![ana]),
            Input::Stage(Stage::Background { flush_ms: 5_000 }),
        ] {
            app_state.observe(&input, now);
        }
        let later = now + Duration::from_secs(2);
        assert!(!app_state.flush_timed_out(later));
        let again = app_state.replay(later);
        assert_matches!(&again[..], [Input::Shown(one), Input::Watch(watched), Input::Met(met), Input::Stage(Stage::Background { flush_ms: 3_000 })]
                if *one == shown && *watched == [bea] && *met == [ana]);
        let late = now + Duration::from_secs(6);
        assert!(app_state.flush_timed_out(late) && !app_state.flush_timed_out(late), "once");
        assert_matches!(app_state.replay(late)[..], [.., Input::Stage(Stage::Offline)]);
    }
}
