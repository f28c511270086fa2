//! Mutual TLS with the other routers. Renewed certificates apply to new connections.

use std::{sync::Arc, time::Duration};

use axum::http::Method;
use parking_lot::Mutex;
use reqwest::{
    RequestBuilder,
    dns::{Addrs, Name, Resolve, Resolving},
    redirect,
};
use tertulia_cluster_client::Routes;
use tertulia_runtime::{PeerName, config::Config, rpc::Endpoint, tls::Identity};
use tertulia_shard_map::RouterId;
use tokio::{
    net::{TcpStream, lookup_host},
    time::timeout,
};
use tokio_rustls::{StartHandshake, rustls::ServerConfig, server::TlsStream};

use super::addresses::Addresses;

/// For TCP and TLS together.
const CONNECT_TIMEOUT: Duration = Duration::from_secs(3);
/// Well below the 10 s after which the other router closes an idle connection.
const IDLE_MAX: Duration = Duration::from_secs(4);
/// The idle connections kept to each router. Admission control does not count them.
const IDLE_CONNECTIONS_MAX: usize = 16;

pub(super) struct Peers {
    pub(super) addresses: Arc<Addresses>,
    routes: Arc<Routes>,
    endpoint: Endpoint,
    tls: Mutex<Option<Arc<Tls>>>,
}

/// The TLS client and server configuration for one certificate.
struct Tls {
    identity: Arc<Identity>,
    client: reqwest::Client,
    accepting: Arc<ServerConfig>,
}

impl Peers {
    pub(super) fn new(own: RouterId, config: &Config, endpoint: Endpoint, routes: Arc<Routes>) -> Self {
        let addresses = Arc::new(Addresses::new(own, config, routes.clone()));
        Self { addresses, routes, endpoint, tls: Mutex::default() }
    }

    /// `None` if no such router is known. `target` is a path and a query.
    pub(super) async fn request(&self, to: RouterId, method: Method, target: &str) -> Option<RequestBuilder> {
        self.addresses.find(to).await?;
        let tls = self.tls()?;
        let host = tls.identity.dns_name_of(PeerName::Router(to));
        Some(tls.client.request(method, format!("https://{host}{target}")))
    }

    /// Any router of the cluster may connect, unless its join token was revoked.
    pub(super) async fn accept(&self, start: StartHandshake<TcpStream>) -> Option<TlsStream<TcpStream>> {
        let tls = self.tls()?;
        let stream = timeout(CONNECT_TIMEOUT, start.into_stream(tls.accepting.clone())).await.ok()?.ok()?;
        let (name, token) = tls.identity.process_in(stream.get_ref().1.peer_certificates()?).ok()?;
        let is_revoked = token.zip(self.routes.map()).is_some_and(|(token, map)| map.topology().is_revoked(token));
        (matches!(name, PeerName::Router(_)) && !is_revoked).then_some(stream)
    }

    fn tls(&self) -> Option<Arc<Tls>> {
        let identity = self.endpoint.identity();
        let mut tls = self.tls.lock();
        if !tls.as_ref().is_some_and(|tls| Arc::ptr_eq(&tls.identity, &identity)) {
            match Tls::new(identity, self.addresses.clone()) {
                Ok(new) => *tls = Some(Arc::new(new)),
                Err(error) => tracing::error!(error = format!("{error:#}"), "cannot set up TLS between routers"),
            }
        }
        tls.clone()
    }
}

impl Tls {
    fn new(identity: Arc<Identity>, addresses: Arc<Addresses>) -> anyhow::Result<Self> {
        let client = reqwest::Client::builder()
            .tls_backend_preconfigured(identity.connecting()?)
            .dns_resolver(AddressBook(addresses))
            .no_proxy()
            .redirect(redirect::Policy::none())
            .http1_only()
            .connect_timeout(CONNECT_TIMEOUT)
            .pool_idle_timeout(IDLE_MAX)
            .pool_max_idle_per_host(IDLE_CONNECTIONS_MAX)
            .build()?;
        Ok(Self { accepting: Arc::new(identity.accepting()?), client, identity })
    }
}

/// Resolves the names in routers' certificates to their addresses, and no other name.
struct AddressBook(Arc<Addresses>);

impl Resolve for AddressBook {
    fn resolve(&self, name: Name) -> Resolving {
        let address = match name.as_str().split('.').next().and_then(|label| label.parse().ok()) {
            Some(PeerName::Router(id)) => self.0.known(id),
            _ => None,
        };
        Box::pin(async move {
            let found = lookup_host(address.ok_or("the router is unknown")?).await?;
            Ok(Box::new(found.collect::<Vec<_>>().into_iter()) as Addrs)
        })
    }
}
