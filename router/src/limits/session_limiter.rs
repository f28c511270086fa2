//! Applies rate limits to one session's commands while keeping them in order.

use std::{future::poll_fn, pin::pin, sync::Arc, task::Poll};

use tokio::sync::Mutex;

use super::{LimitKey, Limited, Limits};

/// Lets a session's commands through one after the other, as they came.
#[derive(Clone)]
pub struct SessionLimiter {
    limits: Limits,
    /// A fair mutex, so commands pass in the order of their arrival.
    turn: Arc<Mutex<()>>,
}

impl SessionLimiter {
    pub fn new(limits: Limits) -> Self {
        Self { limits, turn: Arc::default() }
    }

    pub fn limits(&self) -> &Limits {
        &self.limits
    }

    /// Counts the action, then runs `carry_out`. The next command proceeds only after its first poll, which puts the
    /// call on the ordered stream to the owner.
    pub async fn pass<T>(&self, limit_key: LimitKey, carry_out: impl Future<Output = T>) -> Result<T, Limited> {
        let turn = self.turn.lock().await;
        self.limits.admit_in_session(limit_key).await?;
        let mut carry_out = pin!(carry_out);
        let begun = poll_fn(|cx| Poll::Ready(carry_out.as_mut().poll(cx))).await;
        drop(turn);
        match begun {
            Poll::Ready(done) => Ok(done),
            Poll::Pending => Ok(carry_out.await),
        }
    }
}
