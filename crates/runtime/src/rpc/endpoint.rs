//! The UDP socket of a process: every connection, to and from its peers, goes through it.

use std::{
    io,
    net::{Ipv4Addr, SocketAddr, UdpSocket},
    sync::Arc,
    time::Duration,
};

use quinn::{
    ConnectionId, ConnectionIdGenerator, IdleTimeout, TokioRuntime, TransportConfig, VarInt, congestion::CubicConfig,
};
use socket2::{Domain, Protocol, Socket, Type};
use tokio::time::timeout;
use tokio_util::sync::CancellationToken;

use super::{
    Class, Client, IDLE_TIMEOUT, Inbox, KEEP_ALIVE, PeerAddress, Service,
    accept::{self, Acceptor},
    close,
    counters::{Counters, Side},
    credentials::{Credentials, RenewError},
    link::{self, Dismissals, Shared},
    transport::{In, Neighbours, NotListening, Out, Transport},
};
use crate::{
    PeerName,
    tasks::{Supervisor, TaskSpec},
    tls::{Identity, TlsError},
};

/// The requested size of the socket's buffers, to absorb bursts. The kernel may grant less.
const SOCKET_BUFFER_BYTES: usize = 4 * 1024 * 1024;
const STREAM_WINDOW_BYTES: u32 = 16 * 1024 * 1024;
/// A first burst of small calls should not wait for acknowledgements.
const INITIAL_CONGESTION_WINDOW_BYTES: u64 = 256 * 1024;
/// Suits a data centre. The default of 333 ms makes the first retransmission of a handshake wait for a second.
const INITIAL_RTT: Duration = Duration::from_millis(30);
const CLOSE_TIMEOUT: Duration = Duration::from_secs(1);

#[derive(Debug, Clone)]
pub struct EndpointConfig {
    pub listen: SocketAddr,
    pub identity: Arc<Identity>,
    /// A connection that has received nothing for this long is lost. The shorter time of its two ends applies.
    pub idle_timeout: Duration,
}

impl EndpointConfig {
    pub const fn new(listen: SocketAddr, identity: Arc<Identity>) -> Self {
        Self { listen, identity, idle_timeout: IDLE_TIMEOUT }
    }

    /// For a process that only connects: any free port.
    pub fn client(identity: Arc<Identity>) -> Self {
        Self::new((Ipv4Addr::UNSPECIFIED, 0).into(), identity)
    }
}

#[derive(Debug, thiserror::Error)]
pub enum BindError {
    #[error("cannot listen on UDP {address}")]
    Socket { address: SocketAddr, source: io::Error },
    #[error("[tls] cannot use the certificate and key")]
    Tls(#[from] TlsError),
}

/// The QUIC endpoint of this process. Cheap to clone.
#[derive(Clone)]
pub struct Endpoint {
    quic: quinn::Endpoint,
    credentials: Credentials,
    name: PeerName,
    neighbours: Neighbours,
    local_address: SocketAddr,
    supervisor: Supervisor,
    client_counters: Arc<Counters>,
    dismissals: Dismissals,
    stop: CancellationToken,
}

impl Endpoint {
    /// Binds the socket. Nothing is accepted before [`Endpoint::serve`].
    pub fn bind(config: EndpointConfig, supervisor: &Supervisor) -> Result<Self, BindError> {
        let credentials = Credentials::new(config.identity.clone(), Arc::new(transport(config.idle_timeout)))?;
        let address = config.listen;
        let socket_error = |source| BindError::Socket { address, source };
        let socket = bind_socket(address).map_err(socket_error)?;
        let quic = quinn::Endpoint::new(endpoint_config(&config.identity), None, socket, Arc::new(TokioRuntime))
            .map_err(socket_error)?;
        let local_address = quic.local_addr().map_err(socket_error)?;
        let dismissals = Dismissals::default();
        let mut dismissal = dismissals.subscribe();
        let stop = supervisor.token();
        supervisor.spawn(TaskSpec::fatal("membership").abort_last(), async move {
            // If the endpoint was dropped, no dismissal can arrive.
            let Some(closed) = dismissal.wait_for(Option::is_some).await.ok().and_then(|it| it.clone()) else {
                return Ok(());
            };
            let reason = String::from_utf8_lossy(&closed.reason).into_owned();
            if closed.error_code != close::REMOVED {
                return Err(anyhow::Error::msg(reason));
            }
            tracing::info!(reason, "this node's work is done");
            stop.cancel();
            Ok(())
        });
        credentials.clone().keep_renewing(quic.clone(), supervisor);
        Ok(Self {
            quic,
            credentials,
            name: config.identity.name(),
            neighbours: Neighbours::default(),
            local_address,
            supervisor: supervisor.clone(),
            client_counters: Arc::new(Counters::new(Side::Client, Arc::default())),
            dismissals,
            stop: CancellationToken::new(),
        })
    }

    /// Reaches other roles of this process through memory.
    #[must_use]
    pub fn beside(self, neighbours: Neighbours) -> Self {
        Self { neighbours, ..self }
    }

    pub fn name(&self) -> PeerName {
        self.name
    }

    /// The certificate and key that new connections use. Each renewal replaces them.
    pub fn identity(&self) -> Arc<Identity> {
        self.credentials.identity()
    }

    pub fn local_address(&self) -> SocketAddr {
        self.local_address
    }

    /// Names the peers to which the network has been poor in the last seconds.
    pub fn check_network(&self) -> Vec<tertulia_wire::cluster::Check> {
        self.client_counters.network.checks(std::time::Instant::now())
    }

    pub(crate) fn supervisor(&self) -> &Supervisor {
        &self.supervisor
    }

    /// A client of one peer. The connection is made at the first call (or [`Client::watch_state`]) and kept from then on.
    pub fn peer(&self, peer: PeerAddress, class: Class, inbox: Arc<dyn Inbox>) -> Client {
        let stop = self.stop.child_token();
        let shared = Arc::new(Shared::new(peer, class, inbox, self.client_counters.clone(), self.dismissals.clone()));
        let (keeping, keeper) = (shared.clone(), stop.clone().drop_guard());
        let dialer = Dialer {
            quic: self.quic.clone(),
            credentials: self.credentials.clone(),
            neighbours: self.neighbours.clone(),
        };
        self.supervisor.spawn(TaskSpec::log_and_end(format!("rpc to {}", shared.peer())).abort_last(), async move {
            link::keep(keeping, dialer, stop).await;
            Ok(())
        });
        Client::new(shared, keeper)
    }

    /// Accepts connections from now on and hands their calls to `service`. To be called once.
    pub fn serve(&self, service: Arc<dyn Service>) {
        self.credentials.serve(&self.quic);
        let counters = Counters::new(Side::Server, self.client_counters.network.clone());
        let acceptor = Arc::new(Acceptor::new(self.credentials.clone(), service, counters, self.supervisor.token()));
        let receiving = accept::receive(self.neighbours.backlog(self.name), acceptor.clone(), self.supervisor.clone());
        let accepting = accept::accept(self.quic.clone(), acceptor, self.supervisor.clone());
        self.supervisor.spawn(TaskSpec::fatal("rpc accept").abort_last(), async move {
            accepting.await;
            Ok(())
        });
        self.supervisor.spawn(TaskSpec::fatal("neighbours").abort_last(), async move {
            receiving.await;
            Ok(())
        });
    }

    /// Reloads the certificate, key and authority, and returns whether they changed. This also happens automatically
    /// once a minute.
    pub fn renew_credentials(&self) -> Result<bool, RenewError> {
        self.credentials.renew(&self.quic)
    }

    /// Uses a renewed certificate for new connections.
    pub(crate) fn set_identity(&self, identity: Identity) -> Result<(), TlsError> {
        self.credentials.replace(identity, &self.quic)
    }

    /// Closes every connection, and waits (bounded) until the peers have been notified.
    pub async fn close(&self) {
        self.stop.cancel();
        self.quic.close(close::ENDED, b"shutting down");
        if timeout(CLOSE_TIMEOUT, self.quic.wait_idle()).await.is_err() {
            tracing::debug!("timed out waiting for connections to close");
        }
    }
}

/// Opens outgoing connections, over QUIC or through memory.
pub(super) struct Dialer {
    quic: quinn::Endpoint,
    credentials: Credentials,
    neighbours: Neighbours,
}

impl Dialer {
    /// Connects through memory, or returns `None` if the peer is another process.
    pub fn through_memory(&self, peer: PeerName, class: Class) -> Option<Result<(Transport, Out, In), NotListening>> {
        self.neighbours.connect(&self.credentials.identity(), peer, class)
    }

    pub fn connect(&self, address: SocketAddr, peer: PeerName) -> Result<quinn::Connecting, quinn::ConnectError> {
        self.credentials.connect(&self.quic, address, peer)
    }
}

impl std::fmt::Debug for Endpoint {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "Endpoint({} at {})", self.name, self.local_address)
    }
}

fn bind_socket(address: SocketAddr) -> io::Result<UdpSocket> {
    let socket = Socket::new(Domain::for_address(address), Type::DGRAM, Some(Protocol::UDP))?;
    for grown in [socket.set_recv_buffer_size(SOCKET_BUFFER_BYTES), socket.set_send_buffer_size(SOCKET_BUFFER_BYTES)] {
        if let Err(error) = grown {
            tracing::debug!(%error, "failed to resize a UDP buffer");
        }
    }
    socket.bind(&address.into())?;
    Ok(socket.into())
}

pub(crate) fn transport(idle_timeout: Duration) -> TransportConfig {
    let mut transport = TransportConfig::default();
    let mut congestion = CubicConfig::default();
    congestion.initial_window(INITIAL_CONGESTION_WINDOW_BYTES);
    let idle = VarInt::from_u32(idle_timeout.as_millis() as u32);
    transport
        .max_idle_timeout(Some(IdleTimeout::from(idle)))
        .keep_alive_interval(Some(KEEP_ALIVE))
        .max_concurrent_bidi_streams(VarInt::from_u32(1))
        .max_concurrent_uni_streams(VarInt::from_u32(0))
        .stream_receive_window(VarInt::from_u32(STREAM_WINDOW_BYTES))
        .receive_window(VarInt::from_u32(STREAM_WINDOW_BYTES))
        .send_window(STREAM_WINDOW_BYTES.into())
        .initial_rtt(INITIAL_RTT)
        .datagram_receive_buffer_size(None)
        .congestion_controller_factory(Arc::new(congestion));
    transport
}

fn endpoint_config(identity: &Identity) -> quinn::EndpointConfig {
    let mut config = match identity.reset_key() {
        Some(key) => quinn::EndpointConfig::new(key),
        None => quinn::EndpointConfig::default(),
    };
    config.cid_generator(|| Box::new(ConnectionIds));
    config
}

/// Generates random connection ids, and accepts any id as possibly its own. So a restarted process answers packets of
/// old connections with a stateless reset. Quinn's generator would ignore them, and the peer would wait for the idle
/// timeout.
struct ConnectionIds;

const CONNECTION_ID_BYTES: usize = 8;

impl ConnectionIdGenerator for ConnectionIds {
    fn generate_cid(&mut self) -> ConnectionId {
        ConnectionId::new(&rand::random::<[u8; CONNECTION_ID_BYTES]>())
    }

    fn cid_len(&self) -> usize {
        CONNECTION_ID_BYTES
    }

    fn cid_lifetime(&self) -> Option<Duration> {
        None
    }
}
