//! An endpoint's certificate, key and trusted authority, which are replaced while it runs.

use std::{
    net::SocketAddr,
    sync::{
        Arc,
        atomic::{AtomicBool, Ordering},
    },
    time::Duration,
};

use quinn::{ClientConfig, ServerConfig, TransportConfig};
use tokio::sync::watch;

use crate::{
    PeerName,
    metrics::CERTIFICATE_EXPIRY_SECONDS,
    reload,
    tasks::Supervisor,
    tls::{Identity, IdentityError, TlsError},
};

/// The interval at which the files are reloaded.
const RELOAD_INTERVAL: Duration = Duration::from_secs(60);

#[derive(Clone)]
struct Held {
    identity: Arc<Identity>,
    client: ClientConfig,
    server: ServerConfig,
}

#[derive(Debug, thiserror::Error)]
pub enum RenewError {
    #[error(transparent)]
    Files(#[from] IdentityError),
    #[error(transparent)]
    Tls(#[from] TlsError),
}

/// Cheap to clone; clones share their state.
#[derive(Clone)]
pub(super) struct Credentials {
    held: Arc<watch::Sender<Held>>,
    transport: Arc<TransportConfig>,
    is_serving: Arc<AtomicBool>,
}

impl Credentials {
    pub fn new(identity: Arc<Identity>, transport: Arc<TransportConfig>) -> Result<Self, TlsError> {
        let held = Arc::new(watch::Sender::new(hold(identity, &transport)?));
        Ok(Self { held, transport, is_serving: Arc::default() })
    }

    pub fn identity(&self) -> Arc<Identity> {
        self.held.borrow().identity.clone()
    }

    /// Begins to accept connections.
    pub fn serve(&self, endpoint: &quinn::Endpoint) {
        self.is_serving.store(true, Ordering::Relaxed);
        endpoint.set_server_config(Some(self.held.borrow().server.clone()));
    }

    pub fn connect(
        &self,
        endpoint: &quinn::Endpoint,
        address: SocketAddr,
        peer: PeerName,
    ) -> Result<quinn::Connecting, quinn::ConnectError> {
        let Held { identity, client, .. } = self.held.borrow().clone();
        endpoint.connect_with(client, address, &peer.dns_name(identity.cluster()))
    }

    /// Reloads the files. New connections use the changed credentials, and existing ones continue.
    pub fn renew(&self, endpoint: &quinn::Endpoint) -> Result<bool, RenewError> {
        let Some(identity) = self.identity().read_again()? else { return Ok(false) };
        self.replace(identity, endpoint)?;
        Ok(true)
    }

    pub fn replace(&self, identity: Identity, endpoint: &quinn::Endpoint) -> Result<(), TlsError> {
        self.held.send_replace(hold(Arc::new(identity), &self.transport)?);
        if self.is_serving.load(Ordering::Relaxed) {
            self.serve(endpoint);
        }
        Ok(())
    }

    /// Reloads the files periodically, so that replacing them needs no restart.
    pub fn keep_renewing(self, endpoint: quinn::Endpoint, supervisor: &Supervisor) {
        reload::repeat("certificates".to_owned(), RELOAD_INTERVAL, supervisor, move || Ok(self.renew(&endpoint)?));
    }
}

fn hold(identity: Arc<Identity>, transport: &Arc<TransportConfig>) -> Result<Held, TlsError> {
    let mut client = ClientConfig::new(identity.client_config()?);
    client.transport_config(transport.clone());
    let mut server = ServerConfig::with_crypto(identity.server_config()?);
    server.transport_config(transport.clone()).migration(false);
    metrics::gauge!(CERTIFICATE_EXPIRY_SECONDS).set(identity.expires_at().as_secs_f64());
    Ok(Held { identity, client, server })
}
