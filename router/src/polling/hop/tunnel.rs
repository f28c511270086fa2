//! Copies bytes between a client's WebSocket and the router that has its session.

use std::io;

use hyper::upgrade::OnUpgrade;
use hyper_util::rt::TokioIo;
use tokio::{
    io::{AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt, split},
    time::sleep,
};

use crate::polling::Lifetime;

/// The buffer size for each direction. Small, because it is held for the socket's lifetime.
const BUFFER_BYTES: usize = 2048;

/// Runs until either side ends. The session's deadlines apply at the other router, and TCP's timeouts here.
pub(super) async fn run(client: OnUpgrade, router: reqwest::Upgraded, lifetime: Lifetime) {
    let Ok(client) = client.await else { return };
    let ((from_client, to_client), (from_router, to_router)) = (split(TokioIo::new(client)), split(router));
    // During a drain, close late enough for balancers to have noticed it, and at a random time like local sessions.
    let leave_after = lifetime.drain.mul_f64(rand::random_range(0.25..0.75));
    let stops = async {
        lifetime.draining.cancelled().await;
        sleep(leave_after).await;
    };
    tokio::select! {
        _ = copy(from_client, to_router) => {}
        _ = copy(from_router, to_client) => {}
        () = stops => {}
    }
}

async fn copy(mut from: impl AsyncRead + Unpin, mut to: impl AsyncWrite + Unpin) -> io::Result<()> {
    let mut buffer = vec![0; BUFFER_BYTES];
    loop {
        let bytes = from.read(&mut buffer).await?;
        if bytes == 0 {
            return Ok(());
        }
        to.write_all(&buffer[..bytes]).await?;
        to.flush().await?;
    }
}
