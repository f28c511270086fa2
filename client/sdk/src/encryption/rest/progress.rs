//! A request body that counts the bytes which the connection has taken.

use std::{
    pin::Pin,
    sync::{
        Arc,
        atomic::{AtomicU64, Ordering},
    },
    task::{Context, Poll},
};

use hyper::body::{Body, Bytes, Frame, SizeHint};

const CHUNK_BYTES: usize = 16 * 1024;

#[derive(Debug, Clone, Default)]
pub struct Progress(Arc<AtomicU64>);

impl Progress {
    pub fn sent_bytes(&self) -> u64 {
        self.0.load(Ordering::Relaxed)
    }

    pub(super) fn body(self, bytes: Vec<u8>) -> reqwest::Body {
        reqwest::Body::wrap(Counted { rest: bytes.into(), progress: self })
    }
}

struct Counted {
    rest: Bytes,
    progress: Progress,
}

impl Body for Counted {
    type Data = Bytes;
    type Error = !;

    fn poll_frame(mut self: Pin<&mut Self>, _: &mut Context<'_>) -> Poll<Option<Result<Frame<Bytes>, !>>> {
        let size = self.rest.len().min(CHUNK_BYTES);
        self.progress.0.fetch_add(size as u64, Ordering::Relaxed);
        Poll::Ready((size > 0).then(|| Ok(Frame::data(self.rest.split_to(size)))))
    }

    /// Becomes the `Content-Length`, which the upload URL signs.
    fn size_hint(&self) -> SizeHint {
        SizeHint::with_exact(self.rest.len() as u64)
    }
}
