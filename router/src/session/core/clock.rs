//! A session's timers: pings, deadlines, token expiry and the router's shutdown.

use std::time::{Duration, Instant};

use tertulia_cluster_client::HoldReason;
use tertulia_wire::client::{CloseCode, ErrorCode, ErrorReply, GoAway, Push, Upgraded};

use super::{Core, Effect, LeaveSchedule, Now, Phase};
use crate::{
    auth::TokenError,
    commands::{Failure, Outcome},
};

/// The longest timer for a token's expiry. A later expiry is checked again after this time.
const EXPIRY_CHECK_MAX: Duration = Duration::from_secs(24 * 3600);
const LEAVE_POLL: Duration = Duration::from_millis(20);
/// Pings are sent at only so many moments of an interval. Waking a thread costs more than a ping.
const PING_MOMENTS: u128 = 100;

/// The last of the moments for pings that is at most `interval` away. They are the same for all sessions and routers.
fn next_ping(now: Now, interval: Duration) -> Instant {
    let step_ms = (interval.as_millis() / PING_MOMENTS).max(1) as u64;
    let due_ms = now.unix_ms.unsigned_abs() + interval.as_millis() as u64;
    now.instant + interval - Duration::from_millis(due_ms % step_ms)
}

impl Core {
    /// Sends `goaway` and schedules the close, because the router is stopping.
    pub fn go_away(&mut self, leave: Box<LeaveSchedule>, effects: &mut Vec<Effect>) {
        if self.leave.is_some() || matches!(self.phase, Phase::Closed) {
            return;
        }
        let retry_after_ms = leave.retry_after.as_millis() as u64;
        self.leave = Some(leave);
        effects.push(Effect::Push(Push::GoAway(GoAway { retry_after_ms })));
    }

    /// Handles the timer, once [`Core::next_deadline`] has passed.
    pub fn tick(&mut self, now: Now, effects: &mut Vec<Effect>) {
        let interval = self.shared.policy.ping_interval;
        match &self.phase {
            Phase::Closed => return,
            Phase::AwaitHello { until, .. } if *until <= now.instant => {
                return self.close(CloseCode::HelloTimeout, effects);
            }
            _ if self.token_expires_at_ms().is_some_and(|ms| ms <= now.unix_ms) => {
                let error = ErrorReply::new(ErrorCode::TokenExpired, TokenError::Expired.to_string());
                self.send_error(None, error, effects);
                return self.close(CloseCode::Unauthorized, effects);
            }
            _ => {}
        }
        if self.write_order.next_expiry().is_some_and(|expiry| expiry <= now.instant) {
            let expired: Vec<_> = self.write_order.expire(now.instant).collect();
            for done in expired {
                self.end(done, Outcome::Failed(Failure::Hold(HoldReason::Behind)), now, effects);
            }
        }
        if let Some(leave) = &self.leave
            && (leave.close_by <= now.instant || (self.in_flight() == 0 && leave.close_from <= now.instant))
        {
            return self.close(CloseCode::GoingAway, effects);
        }
        if self.last_received + 2 * interval <= now.instant {
            return self.close(CloseCode::PingTimeout, effects);
        }
        if self.next_ping <= now.instant {
            self.next_ping = next_ping(now, interval);
            self.shrink();
            effects.push(Effect::Ping);
            // Announce a raised level with the ping, so that the clients do not all act on it at once.
            let level = self.shared.routes.level();
            if self.is_active() && level > self.level {
                self.level = level;
                effects.push(Effect::Push(Push::Upgraded(Upgraded::new(level))));
            }
        }
    }

    fn token_expires_at_ms(&self) -> Option<i64> {
        match &self.phase {
            Phase::Attaching { identity, .. } | Phase::Active { identity, .. } => Some(identity.expires_at_ms),
            Phase::Visiting(visit) => Some(visit.visitor.expires_at_ms),
            Phase::AwaitHello { .. } | Phase::SignedOut | Phase::Closed => None,
        }
    }

    /// A burst must not hold its memory for as long as the session lives.
    fn shrink(&mut self) {
        if self.in_flight() == 0 {
            self.write_order.shrink();
            self.marks.shrink();
            self.mark_calls = None;
            self.queries.shrink_to_fit();
            self.typing = None;
        }
    }

    /// When [`Core::tick`] is due next.
    pub fn next_deadline(&self, now: Now) -> Instant {
        let mut next = self.next_ping.min(self.last_received + 2 * self.shared.policy.ping_interval);
        if let Phase::AwaitHello { until, .. } = self.phase {
            next = next.min(until);
        }
        if let Some(expires_at_ms) = self.token_expires_at_ms() {
            let left_ms = expires_at_ms.saturating_sub(now.unix_ms).max(0) as u64;
            next = next.min(now.instant + Duration::from_millis(left_ms).min(EXPIRY_CHECK_MAX));
        }
        if let Some(expiry) = self.write_order.next_expiry() {
            next = next.min(expiry);
        }
        if let Some(leave) = &self.leave {
            // After `close_from`, poll until nothing is in flight or `close_by` is reached.
            let poll = now.instant + LEAVE_POLL;
            next = next.min(if leave.close_from > now.instant { leave.close_from } else { poll.min(leave.close_by) });
        }
        next
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn sessions_that_were_pinged_close_together_are_next_pinged_at_once() {
        let (start, interval) = (Instant::now(), Duration::from_secs(25));
        let next =
            |ms: u64| next_ping(Now { instant: start + Duration::from_millis(ms), unix_ms: ms as i64 }, interval);
        assert_eq!([next(3), next(249)], [start + interval; 2]);
        assert_eq!(next(250), start + interval + Duration::from_millis(250));
    }
}
