//! The send buffer of one connection.
//!
//! Senders encode directly into the buffer that the writer hands to QUIC, with no channel and no copy. The bound is in
//! wire bytes. Frames that are queued while the writer waits go out in one write.
//!
//! Marks and typing wait for a write that happens anyway. After a write at 0 ms, a mark at 5 ms leaves with a message
//! at 12 ms, or else alone at 20 ms. A mark at 30 ms leaves at once.

use std::{mem, time::Duration};

use bytes::{Bytes, BytesMut};
use parking_lot::Mutex;
use tertulia_wire::cluster::{Call, CallReply, CodecError, Frame, encode_frame};
use tokio::{
    sync::Notify,
    time::{Instant, timeout_at},
};

use crate::metrics::RPC_DELAYED_WRITES_TOTAL;

const CAPACITY_MIN: usize = 4 * 1024;
const CAPACITY_MAX: usize = 256 * 1024;
/// Ephemeral frames are accepted only while the buffer is below its limit divided by this.
const SPARE_SHARE: usize = 16;
/// After a write, frames that [can wait](can_wait) are delayed by up to this long.
const LINGER: Duration = Duration::from_millis(20);

#[derive(Debug)]
pub(super) struct Outbox {
    state: Mutex<State>,
    readable: Notify,
    drained: Notify,
    limit_bytes: usize,
}

#[derive(Debug)]
struct State {
    buffer: BytesMut,
    closed: bool,
    /// When the buffer must be written. `None` means at once, because it has an urgent frame.
    lingers_until: Option<Instant>,
}

/// Whether the outbox's limit holds for a frame.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Bound {
    Limited,
    /// For frames that may be dropped. They get a fraction of the limit, so they never crowd out the others.
    Spare,
    /// For answers, whose number is already bounded by the calls in flight.
    Unlimited,
}

#[derive(Debug)]
pub(super) enum PushError {
    Full,
    Closed,
    Codec(CodecError),
}

impl Outbox {
    pub fn new(limit_bytes: usize) -> Self {
        let state = State { buffer: BytesMut::with_capacity(CAPACITY_MIN), closed: false, lingers_until: None };
        Self { state: Mutex::new(state), readable: Notify::new(), drained: Notify::new(), limit_bytes }
    }

    pub fn push(&self, frame: &Frame, bound: Bound) -> Result<(), PushError> {
        let mut state = self.state.lock();
        if state.closed {
            return Err(PushError::Closed);
        }
        let limit_bytes = match bound {
            Bound::Limited => self.limit_bytes,
            Bound::Spare => self.limit_bytes / SPARE_SHARE,
            Bound::Unlimited => usize::MAX,
        };
        if state.buffer.len() >= limit_bytes {
            return Err(PushError::Full);
        }
        let was_empty = state.buffer.is_empty();
        encode_frame(frame, &mut state.buffer).map_err(PushError::Codec)?;
        let is_urgent = !can_wait(frame) || state.buffer.len() >= CAPACITY_MIN;
        let ends_wait = state.lingers_until.take_if(|_| is_urgent).is_some();
        drop(state);
        if was_empty || ends_wait {
            self.readable.notify_one();
        }
        Ok(())
    }

    /// Refuses further frames. Those already queued are still delivered.
    pub fn close(&self) {
        self.state.lock().closed = true;
        self.readable.notify_one();
        self.drained.notify_one();
    }

    pub fn is_closed(&self) -> bool {
        self.state.lock().closed
    }

    /// Everything that was pushed, for the one writer; `None` once closed and empty.
    pub async fn next_batch(&self) -> Option<Bytes> {
        loop {
            self.readable.notified().await;
            if let Some(until) = self.lingers_until() {
                metrics::counter!(RPC_DELAYED_WRITES_TOTAL).increment(1);
                let _woken_or_due = timeout_at(until, self.readable.notified()).await;
            }
            // Lets every task that is ready to send add to this batch.
            tokio::task::yield_now().await;
            let mut state = self.state.lock();
            if state.closed {
                // The outbox is closed, so no push will wake the writer's next call. Wake it now.
                self.readable.notify_one();
            }
            if !state.buffer.is_empty() {
                let capacity = state.buffer.len().clamp(CAPACITY_MIN, CAPACITY_MAX);
                let batch = mem::replace(&mut state.buffer, BytesMut::with_capacity(capacity));
                state.lingers_until = Some(Instant::now() + LINGER);
                drop(state);
                self.drained.notify_one();
                return Some(batch.freeze());
            }
            if state.closed {
                return None;
            }
        }
    }

    fn lingers_until(&self) -> Option<Instant> {
        let state = self.state.lock();
        state.lingers_until.filter(|until| !state.closed && !state.buffer.is_empty() && *until > Instant::now())
    }

    /// Waits, for the one reader, until the outbox is below its limit (or closed).
    pub async fn below_limit(&self) {
        loop {
            {
                let state = self.state.lock();
                if state.closed || state.buffer.len() < self.limit_bytes {
                    return;
                }
            }
            self.drained.notified().await;
        }
    }
}

const fn can_wait(frame: &Frame) -> bool {
    matches!(
        frame,
        Frame::Call { call: Call::Mark(_) | Call::Typing(_) | Call::DeliverTyping(_), .. }
            | Frame::Answer { answer: CallReply::Typing | CallReply::DeliverTyping, .. }
    )
}

#[cfg(test)]
mod tests {
    use std::assert_matches;

    use tertulia_wire::cluster::decode_frame;

    use super::*;

    fn call(id: u64) -> Frame {
        Frame::Call { id, trace: None, call: Call::Load }
    }

    #[tokio::test]
    async fn queued_frames_are_written_as_one_batch_in_order() {
        let outbox = Outbox::new(1024);
        for id in 0..3 {
            outbox.push(&call(id), Bound::Limited).unwrap();
        }
        let mut batch = BytesMut::from(outbox.next_batch().await.unwrap());
        for id in 0..3 {
            assert_eq!(decode_frame(&mut batch).unwrap(), Some(call(id)));
        }
        assert!(batch.is_empty());
    }

    #[tokio::test]
    async fn a_deferrable_frame_is_sent_with_the_next_write_or_after_the_linger_time() {
        let (outbox, start) = (Outbox::new(1024), Instant::now());
        let deferrable = Frame::Answer { id: 1, answer: CallReply::Typing };
        for _ in 0..2 {
            outbox.push(&deferrable, Bound::Limited).unwrap();
            outbox.next_batch().await.unwrap();
        }
        assert!(start.elapsed() >= LINGER);
        outbox.state.lock().lingers_until = Some(start + Duration::from_secs(3600));
        outbox.push(&deferrable, Bound::Limited).unwrap();
        let (batch, ()) = tokio::join!(outbox.next_batch(), async {
            tokio::time::sleep(LINGER).await;
            outbox.push(&call(2), Bound::Limited).unwrap();
        });
        let mut batch = BytesMut::from(batch.unwrap());
        assert_eq!([(); 2].map(|()| decode_frame(&mut batch).unwrap()), [Some(deferrable), Some(call(2))]);
    }

    #[tokio::test]
    async fn a_full_outbox_rejects_calls_but_accepts_answers_until_it_is_drained() {
        let outbox = Outbox::new(16);
        while outbox.push(&call(1), Bound::Limited).is_ok() {}
        assert_matches!(outbox.push(&call(1), Bound::Limited), Err(PushError::Full));
        outbox.push(&Frame::Answer { id: 1, answer: CallReply::Detach }, Bound::Unlimited).unwrap();
        outbox.next_batch().await.unwrap();
        outbox.below_limit().await;
        outbox.push(&call(1), Bound::Limited).unwrap();
    }

    #[tokio::test]
    async fn a_closed_outbox_rejects_new_frames_and_still_yields_the_queued_ones() {
        let outbox = Outbox::new(1024);
        outbox.push(&call(1), Bound::Limited).unwrap();
        outbox.close();
        assert_matches!(outbox.push(&call(2), Bound::Limited), Err(PushError::Closed));
        assert!(outbox.next_batch().await.is_some());
        assert!(outbox.next_batch().await.is_none());
        assert!(outbox.next_batch().await.is_none());
    }
}
