//! A connection to a router, with or without TLS.

use std::{
    path::Path,
    sync::{Arc, OnceLock},
};

use anyhow::Context as _;
use rustls_pki_types::{CertificateDer, ServerName, pem::PemObject as _};
use tokio::net::TcpStream;
use tokio_rustls::{
    TlsConnector,
    client::TlsStream,
    rustls::{ClientConfig, RootCertStore, client::Resumption, crypto::aws_lc_rs::default_provider},
};
use tokio_util::either::Either;

/// The name in the certificate of a development cluster's first router.
const ROUTER_NAME: &str = "router-1.tertulia.internal";

static TLS: OnceLock<TlsConnector> = OnceLock::new();

pub type Transport = Either<TcpStream, Box<TlsStream<TcpStream>>>;

/// Makes all later connections of this process use TLS, each with a full handshake.
pub fn use_tls(ca_file: &Path) -> anyhow::Result<()> {
    let mut roots = RootCertStore::empty();
    roots.add(CertificateDer::from_pem_file(ca_file).with_context(|| format!("cannot read {}", ca_file.display()))?)?;
    let builder = ClientConfig::builder_with_provider(Arc::new(default_provider()));
    let mut config = builder.with_safe_default_protocol_versions()?.with_root_certificates(roots).with_no_client_auth();
    config.resumption = Resumption::disabled();
    // A router that is sent this name takes the client for a process of the cluster.
    config.enable_sni = false;
    TLS.get_or_init(|| Arc::new(config).into());
    Ok(())
}

pub async fn over(stream: TcpStream) -> anyhow::Result<Transport> {
    stream.set_nodelay(true)?;
    let Some(tls) = TLS.get() else { return Ok(Either::Left(stream)) };
    Ok(Either::Right(Box::new(Box::pin(tls.connect(ServerName::try_from(ROUTER_NAME)?, stream)).await?)))
}
