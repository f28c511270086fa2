//! The other routers of the configuration, and mutual TLS with them. Renewed certificates apply to new connections.

use std::{
    collections::BTreeMap,
    net::{Ipv4Addr, SocketAddr},
    sync::{Arc, Mutex, PoisonError},
    time::Duration,
};

use axum::http::Method;
use reqwest::{
    RequestBuilder,
    dns::{Addrs, Name, Resolve, Resolving},
    redirect,
};
use tertulia_runtime::{
    PeerName,
    config::{Config, RouterConfig},
    rpc::Endpoint,
    tls::Identity,
};
use tertulia_shard_map::RouterId;
use tokio::{
    net::{TcpStream, lookup_host},
    time::timeout,
};
use tokio_rustls::{StartHandshake, rustls::ServerConfig, server::TlsStream};

/// For TCP and TLS together.
const CONNECT_WITHIN: Duration = Duration::from_secs(3);
/// Well below the 10 s after which the other router closes an idle connection.
const IDLE_MAX: Duration = Duration::from_secs(4);
/// Per router. Admission does not count them.
const IDLE_CONNECTIONS_MAX: usize = 16;

pub(super) struct Peers {
    /// `host:port` of each other router.
    addresses: BTreeMap<RouterId, String>,
    endpoint: Endpoint,
    tls: Mutex<Option<Arc<Tls>>>,
}

/// What is made of one identity.
struct Tls {
    identity: Arc<Identity>,
    client: reqwest::Client,
    accepting: Arc<ServerConfig>,
}

impl Peers {
    pub(super) fn new(own: RouterId, config: &Config, endpoint: Endpoint) -> Self {
        let others = config.routers.iter().filter(|(id, _)| **id != own);
        Self {
            addresses: others.map(|(id, router)| (*id, address_of(router))).collect(),
            endpoint,
            tls: Mutex::default(),
        }
    }

    /// `None` if the configuration has no such router. `target` is a path and a query.
    pub(super) fn request(&self, to: RouterId, method: Method, target: &str) -> Option<RequestBuilder> {
        let tls = self.addresses.contains_key(&to).then(|| self.tls())??;
        let host = tls.identity.dns_name_of(PeerName::Router(to));
        Some(tls.client.request(method, format!("https://{host}{target}")))
    }

    /// Any router of the cluster may connect, so that a new one works before the others' configuration lists it.
    pub(super) async fn accept(&self, start: StartHandshake<TcpStream>) -> Option<TlsStream<TcpStream>> {
        let tls = self.tls()?;
        let stream = timeout(CONNECT_WITHIN, start.into_stream(tls.accepting.clone())).await.ok()?.ok()?;
        let name = tls.identity.name_in(stream.get_ref().1.peer_certificates()?).ok()?;
        matches!(name, PeerName::Router(_)).then_some(stream)
    }

    fn tls(&self) -> Option<Arc<Tls>> {
        let identity = self.endpoint.identity();
        let mut tls = self.tls.lock().unwrap_or_else(PoisonError::into_inner);
        if !tls.as_ref().is_some_and(|tls| Arc::ptr_eq(&tls.identity, &identity)) {
            match Tls::new(identity, &self.addresses) {
                Ok(new) => *tls = Some(Arc::new(new)),
                Err(error) => tracing::error!(error = format!("{error:#}"), "cannot set up TLS between routers"),
            }
        }
        tls.clone()
    }
}

impl Tls {
    fn new(identity: Arc<Identity>, addresses: &BTreeMap<RouterId, String>) -> anyhow::Result<Self> {
        let named =
            addresses.iter().map(|(id, address)| (identity.dns_name_of(PeerName::Router(*id)), address.clone()));
        let client = reqwest::Client::builder()
            .tls_backend_preconfigured(identity.connecting()?)
            .dns_resolver(AddressBook(named.collect()))
            .no_proxy()
            .redirect(redirect::Policy::none())
            .http1_only()
            .connect_timeout(CONNECT_WITHIN)
            .pool_idle_timeout(IDLE_MAX)
            .pool_max_idle_per_host(IDLE_CONNECTIONS_MAX)
            .build()?;
        Ok(Self { accepting: Arc::new(identity.accepting()?), client, identity })
    }
}

/// A router that listens on all interfaces is looked for on this machine. If another one answers there, its certificate
/// shows that.
fn address_of(router: &RouterConfig) -> String {
    let address = router.peer_address.as_ref().unwrap_or(&router.client_address).as_str();
    match address.parse::<SocketAddr>() {
        Ok(any) if any.ip().is_unspecified() => SocketAddr::from((Ipv4Addr::LOCALHOST, any.port())).to_string(),
        _ => address.to_owned(),
    }
}

/// Resolves the names in routers' certificates to their configured addresses, and no other name.
struct AddressBook(BTreeMap<String, String>);

impl Resolve for AddressBook {
    fn resolve(&self, name: Name) -> Resolving {
        let address = self.0.get(name.as_str()).cloned();
        Box::pin(async move {
            let found = lookup_host(address.ok_or("the router is not in the configuration")?).await?;
            Ok(Box::new(found.collect::<Vec<_>>().into_iter()) as Addrs)
        })
    }
}
