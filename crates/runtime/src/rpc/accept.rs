//! Accepts connections, finds out who the peer is, and passes members on to the [`Server`].

use std::sync::{Arc, atomic::AtomicU64};

use quinn::Incoming;
use rustls_pki_types::CertificateDer;
use tertulia_wire::cluster::join;
use tokio::{
    sync::{Semaphore, mpsc},
    time::timeout,
};
use tokio_util::sync::CancellationToken;

use super::{
    CONNECT_TIMEOUT, CONNECTIONS_MAX, Class, JOINING_MAX, Service, close,
    counters::Counters,
    credentials::Credentials,
    server::Server,
    transport::{In, Out, PeerConnection, Transport, alpn_of},
};
use crate::{
    tasks::{Supervisor, TaskSpec},
    tls::PeerNameError,
};

/// Accepts connections for ever. At shutdown it turns new ones away.
pub(super) async fn accept(endpoint: quinn::Endpoint, acceptor: Arc<Acceptor>, supervisor: Supervisor) {
    let room = Arc::new(Semaphore::new(CONNECTIONS_MAX));
    while let Some(incoming) = endpoint.accept().await {
        let permit = match room.clone().try_acquire_owned() {
            Ok(permit) if !acceptor.server.stop.is_cancelled() => permit,
            _ => {
                incoming.refuse();
                continue;
            }
        };
        let acceptor = acceptor.clone();
        supervisor.spawn(TaskSpec::log_and_end("rpc connection"), async move {
            let _permit = permit;
            acceptor.serve(incoming).await;
            Ok(())
        });
    }
}

/// Accepts connections from other roles of this process.
pub(super) async fn receive(
    mut backlog: mpsc::Receiver<PeerConnection>,
    acceptor: Arc<Acceptor>,
    supervisor: Supervisor,
) {
    while let Some(accepted) = backlog.recv().await {
        // Drop connections that arrive during shutdown.
        if acceptor.server.stop.is_cancelled() {
            continue;
        }
        let acceptor = acceptor.clone();
        supervisor.spawn(TaskSpec::log_and_end("in-process connection"), async move {
            acceptor.server.run(accepted).await;
            Ok(())
        });
    }
}

pub(super) struct Acceptor {
    credentials: Credentials,
    joining: Semaphore,
    server: Server,
}

enum Arrival {
    Member(PeerConnection),
    Joining(quinn::Connection),
}

#[derive(Debug, thiserror::Error)]
enum AcceptError {
    #[error("the handshake failed")]
    Handshake(#[from] quinn::ConnectionError),
    #[error("the handshake timed out after {} ms", CONNECT_TIMEOUT.as_millis())]
    Timeout,
    #[error("cannot identify the peer")]
    Nameless(#[from] PeerNameError),
    #[error("the stream's first byte did not arrive")]
    FirstByte(#[from] quinn::ReadExactError),
    #[error("traffic class {0} is unknown")]
    UnknownClass(u8),
}

impl Acceptor {
    pub fn new(
        credentials: Credentials,
        service: Arc<dyn Service>,
        counters: Counters,
        stop: CancellationToken,
    ) -> Self {
        let server = Server { service, counters: Arc::new(counters), last_id: AtomicU64::new(0), stop };
        Self { credentials, joining: Semaphore::new(JOINING_MAX), server }
    }

    async fn serve(&self, incoming: Incoming) {
        let address = incoming.remote_address();
        match timeout(CONNECT_TIMEOUT, self.welcome(incoming)).await.unwrap_or(Err(AcceptError::Timeout)) {
            Ok(Arrival::Member(accepted)) => self.server.run(accepted).await,
            Ok(Arrival::Joining(quic)) => self.admit(&quic).await,
            Err(error) => {
                let error = anyhow::Error::from(error);
                tracing::info!(%address, error = format!("{error:#}"), "a peer failed to connect");
            }
        }
    }

    async fn admit(&self, quic: &quinn::Connection) {
        let Ok(_place) = self.joining.try_acquire() else {
            return quic.close(close::UNWELCOME, b"too many are joining");
        };
        let (identity, answer) = (self.credentials.identity(), |from, request| self.server.service.join(from, request));
        let serving = crate::join::server::serve(quic, &identity.keys().authorities, identity.cluster(), answer);
        self.server.stop.run_until_cancelled(serving).await;
    }

    async fn welcome(&self, incoming: Incoming) -> Result<Arrival, AcceptError> {
        let quic = incoming.await?;
        if alpn_of(&quic).is_some_and(|name| name == join::ALPN) {
            return Ok(Arrival::Joining(quic));
        }
        let (peer, token) = match self.credentials.identity().process_in(&chain_of(&quic)) {
            Ok(peer) => peer,
            Err(error) => {
                quic.close(close::UNWELCOME, error.to_string().as_bytes());
                return Err(error.into());
            }
        };
        let (send, mut recv) = quic.accept_bi().await?;
        let mut class = [0];
        recv.read_exact(&mut class).await?;
        let Some(class) = Class::from_byte(class[0]) else {
            quic.close(close::PROTOCOL_ERROR, b"unknown traffic class");
            return Err(AcceptError::UnknownClass(class[0]));
        };
        Ok(Arrival::Member(PeerConnection {
            peer,
            token,
            class,
            transport: Transport::Quic(quic),
            out: Out::Quic(send),
            into: In::Quic(recv),
        }))
    }
}

/// The peer's certificates; none if it has shown none.
pub(crate) fn chain_of(quic: &quinn::Connection) -> Vec<CertificateDer<'static>> {
    quic.peer_identity().and_then(|identity| identity.downcast().ok()).map_or_else(Vec::new, |chain| *chain)
}
