//! Renews the session's token before it expires. If that fails, or the server is too old for it, the session ends with
//! its token and the link reconnects.

use tertulia_wire::client::{Command, RenewSession, Reply};

use crate::{
    Effect, Moment, Notice,
    engine::{Engine, InFlight, Step},
};

/// Renewal starts after three quarters of the token's remaining time, but at most this long before it expires.
const LEAD_MAX_MS: u64 = 30_000;
const PAUSE_MIN_MS: u64 = 1_000;

#[derive(Debug, Clone, Default)]
pub struct Renewal {
    expires_at: Moment,
    due_at: Option<Moment>,
    wants_token: bool,
}

impl Renewal {
    pub const fn due_at(&self) -> Option<Moment> {
        self.due_at
    }

    pub fn start(&mut self, expires_in_ms: Option<u64>, now: Moment) {
        *self = Self { expires_at: now + expires_in_ms.unwrap_or(0), ..Self::default() };
        self.schedule(now);
    }

    fn schedule(&mut self, now: Moment) {
        let left_ms = self.expires_at.as_ms().saturating_sub(now.as_ms());
        let wait_ms = (left_ms - (left_ms / 4).min(LEAD_MAX_MS)).max(PAUSE_MIN_MS);
        self.due_at = (left_ms > 0).then(|| now + wait_ms);
    }
}

impl Engine {
    pub(crate) fn renew_if_due(&mut self, step: &mut Step<'_>) {
        if self.renewal.due_at.take_if(|at| *at <= step.now).is_some() {
            self.renewal.wants_token = true;
            step.effects.push(Effect::GetToken { renew: true });
        }
    }

    pub(crate) fn renew_with(&mut self, token: Option<String>, step: &mut Step<'_>) {
        if !std::mem::take(&mut self.renewal.wants_token) {
            return;
        }
        match token.filter(|token| self.link.token() != Some(token.as_str())) {
            Some(token) => {
                self.send_command(Command::Renew(RenewSession { token: token.clone() }), InFlight::Renewal(token), step)
            }
            None => self.renewal.schedule(step.now),
        }
    }

    pub(crate) fn renewed(&mut self, token: String, reply: &Reply, step: &mut Step<'_>) {
        let Reply::Renewed(renewed) = reply else { return self.renewal.schedule(step.now) };
        self.link.set_token(token);
        self.renewal.start(Some(renewed.token_expires_in_ms), step.now);
        step.notify(Notice::TokenRenewed);
    }
}
