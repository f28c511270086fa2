//! Engine.IO's upgrade from polling to a WebSocket: the client sends `2probe`, gets `3probe`, ends its polls and sends
//! `5`. If anything fails before that, the session goes on by polling.

use std::{io, sync::Arc, time::Duration};

use axum::{
    extract::Request,
    response::{IntoResponse, Response},
};
use hyper::upgrade::OnUpgrade;
use hyper_util::rt::TokioIo;
use tokio::{
    io::{AsyncReadExt, AsyncWriteExt},
    time::timeout,
};

use super::{Entry, Lifetime};
use crate::{
    admission::ConnectionPermit,
    handshake::{self, Upgrade},
    pipe::Socket,
};

/// The timeout for each step of the upgrade.
const STEP_TIMEOUT: Duration = Duration::from_secs(10);
/// The first byte of a whole text frame, and the bit of the second that says that it is masked.
const TEXT: u8 = 0x81;
const MASKED: u8 = 0x80;
const PROBE_ANSWER: &[u8] = b"\x81\x063probe";

pub(super) fn accept(entry: Arc<Entry>, lifetime: &Lifetime, mut request: Request) -> Response {
    let Upgrade { connection, permit, response, .. } = match handshake::upgrade(&mut request, &lifetime.draining) {
        Ok(upgrade) => upgrade,
        Err(refused) => return refused.into_response(),
    };
    let closed = lifetime.closed.clone();
    lifetime.tasks.spawn(closed.run_until_cancelled_owned(upgrade(entry, connection, permit)));
    response
}

async fn upgrade(entry: Arc<Entry>, connection: OnUpgrade, permit: Option<ConnectionPermit>) {
    let Ok(upgraded) = connection.await else { return };
    let (mut socket, pipe): (Box<dyn Socket>, _) = (Box::new(TokioIo::new(upgraded)), &entry.pipe);
    if !succeeds(expect(&mut socket, b"2probe")).await || !pipe.probe() {
        return;
    }
    let confirmed = async {
        socket.write_all(PROBE_ANSWER).await?;
        socket.flush().await?;
        expect(&mut socket, b"5").await
    };
    if !succeeds(confirmed).await {
        return pipe.give_up_probe();
    }
    entry.count_socket(permit);
    if !succeeds(pipe.upgrade(socket)).await {
        pipe.hang_up();
    }
}

async fn succeeds(step: impl Future<Output = io::Result<()>>) -> bool {
    matches!(timeout(STEP_TIMEOUT, step).await, Ok(Ok(())))
}

/// Reads one short text frame, and not a byte more: what follows is the session's.
async fn expect(socket: &mut Box<dyn Socket>, text: &[u8]) -> io::Result<()> {
    let mut header = [0; 6];
    socket.read_exact(&mut header).await?;
    let [kind, length, mask @ ..] = header;
    if (kind, length) == (TEXT, MASKED | text.len() as u8) {
        let mut payload = vec![0; text.len()];
        socket.read_exact(&mut payload).await?;
        if payload.iter().zip(mask.iter().cycle()).map(|(byte, mask)| byte ^ mask).eq(text.iter().copied()) {
            return Ok(());
        }
    }
    Err(io::ErrorKind::InvalidData.into())
}
