//! A process's TLS identity (certificate, key and trusted authority), and the QUIC configuration built from it.
//!
//! TLS 1.3 only, both sides show a certificate, one cipher suite: AES-128-GCM, the fastest that both ends have in
//! hardware. No session resumption: every connection proves its certificate again.

use std::{
    fmt, io,
    path::{Path, PathBuf},
    sync::Arc,
    time::Duration,
};

use quinn::crypto::{
    CryptoError, HmacKey,
    rustls::{QuicClientConfig, QuicServerConfig},
};
use rustls::{
    RootCertStore,
    crypto::{
        CryptoProvider, aws_lc_rs,
        aws_lc_rs::cipher_suite::TLS13_AES_128_GCM_SHA256,
        tls13::{Hkdf, OkmBlock},
    },
    server::WebPkiClientVerifier,
};
use rustls_pki_types::{CertificateDer, PrivateKeyDer, UnixTime, pem::PemObject};
use tertulia_shard_map::JoinTokenId;
use tertulia_wire::cluster::{
    ALPN, Check,
    join::{self, JoinSecret},
};
use x509_cert::der::Decode;

use crate::{ClusterName, Holder, PeerName, clock::unix_time, config::TlsConfig, issuer::Issuer, report::check_expiry};

/// Certificate, key and trusted authority of this process.
#[derive(Debug, Clone)]
pub struct Identity {
    name: PeerName,
    token: Option<JoinTokenId>,
    config: TlsConfig,
    keys: Keys,
    origin: Origin,
    /// Whether peers without a certificate may ask for one.
    has_issuer: bool,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Origin {
    Files,
    /// A short-lived certificate that a node has issued. A joined node also has its secret, which outlasts renewals.
    Issued(Option<JoinSecret>),
}

/// A certificate chain with its key, and the authorities that its holder trusts.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Keys {
    pub(crate) authorities: Vec<CertificateDer<'static>>,
    pub(crate) chain: Vec<CertificateDer<'static>>,
    pub(crate) key: Arc<PrivateKeyDer<'static>>,
}

/// Why the identity cannot be loaded. The messages name the configuration's section.
#[derive(Debug, thiserror::Error)]
pub enum IdentityError {
    #[error("[tls] cannot read {path}")]
    Unreadable { path: PathBuf, source: rustls_pki_types::pem::Error },
    #[error("[tls] {path}: invalid certificate or key")]
    Unusable { path: PathBuf, source: rustls::Error },
    #[error("[tls] {path}: cannot determine the process name")]
    Nameless { path: PathBuf, source: PeerNameError },
    #[error("[tls] {path} is the certificate of {found}, not of {expected}")]
    WrongName { path: PathBuf, expected: PeerName, found: PeerName },
}

#[derive(Debug, thiserror::Error)]
pub enum PeerNameError {
    #[error("the peer presented no certificate")]
    NoCertificate,
    #[error("the certificate cannot be parsed")]
    Unparsable(#[source] webpki::Error),
    #[error("the certificate is for {0:?}, not for a process of this cluster")]
    Stranger(Vec<String>),
    #[error("the certificate names more than one process: {0:?}")]
    Ambiguous(Vec<String>),
}

/// The TLS configuration cannot be built from an identity.
#[derive(Debug, thiserror::Error)]
pub enum TlsError {
    #[error("invalid TLS certificate or key")]
    Rejected(#[from] rustls::Error),
    #[error("failed to set up TLS verification of peer certificates")]
    Verifier(#[from] rustls::server::VerifierBuilderError),
    #[error("the TLS provider lacks the initial cipher suite that QUIC requires")]
    Suite(#[from] quinn::crypto::rustls::NoInitialCipherSuite),
}

impl Keys {
    /// Reads `<stem>.pem` and `<stem>.key` in the folder, and the authority.
    pub(crate) fn load(stem: impl fmt::Display, config: &TlsConfig) -> Result<Self, IdentityError> {
        let chain = read_certificates(&config.dir.join(format!("{stem}.pem")))?;
        let path = config.dir.join(format!("{stem}.key"));
        let key = PrivateKeyDer::from_pem_file(&path).map_err(|source| IdentityError::Unreadable { path, source })?;
        let authorities = read_certificates(&config.ca_file)?;
        roots(&authorities).map_err(|source| IdentityError::Unusable { path: config.ca_file.clone(), source })?;
        Ok(Self { authorities, chain, key: Arc::new(key) })
    }

    /// The time until one of the chain's certificates expires.
    pub(crate) fn time_left(&self) -> Duration {
        expiry(&self.chain).saturating_sub(unix_time())
    }

    pub(crate) fn accepting(&self, admits_strangers: bool) -> Result<rustls::ServerConfig, TlsError> {
        let provider = provider();
        let verifier = WebPkiClientVerifier::builder_with_provider(roots(&self.authorities)?, provider.clone());
        let verifier = if admits_strangers { verifier.allow_unauthenticated() } else { verifier };
        let mut config = rustls::ServerConfig::builder_with_provider(provider)
            .with_protocol_versions(&[&rustls::version::TLS13])?
            .with_client_cert_verifier(verifier.build()?)
            .with_single_cert(self.chain.clone(), self.key.clone_key())?;
        config.send_tls13_tickets = 0;
        Ok(config)
    }
}

impl Identity {
    /// Reads `<name>.pem` and `<name>.key` in the folder, and the authority, and checks that the certificate is the one of `name`.
    pub fn load(name: PeerName, config: &TlsConfig) -> Result<Self, IdentityError> {
        let (keys, path) = (Keys::load(name, config)?, config.dir.join(format!("{name}.pem")));
        match Self::new(keys, config, Origin::Files) {
            Ok(identity) if identity.name == name => Ok(identity),
            Ok(other) => Err(IdentityError::WrongName { path, expected: name, found: other.name }),
            Err(source) => Err(IdentityError::Nameless { path, source }),
        }
    }

    pub(crate) fn new(keys: Keys, config: &TlsConfig, origin: Origin) -> Result<Self, PeerNameError> {
        let (name, token) = process_in(&keys.chain, config.cluster.as_ref())?;
        Ok(Self { name, token, config: config.clone(), keys, origin, has_issuer: has_issuer(name, config) })
    }

    /// Reloads the identity from its files. Returns `None` if they have not changed.
    pub(crate) fn read_again(&self) -> Result<Option<Self>, IdentityError> {
        let now = match self.origin {
            Origin::Files => Self::load(self.name, &self.config)?,
            Origin::Issued(_) => Self { has_issuer: has_issuer(self.name, &self.config), ..self.clone() },
        };
        Ok((now.keys != self.keys || now.has_issuer != self.has_issuer).then_some(now))
    }

    /// The earliest expiry, as Unix time, of the certificates that the process does not renew itself.
    pub fn expires_at(&self) -> Duration {
        let renewed = usize::from(self.origin != Origin::Files);
        expiry(self.keys.chain.iter().skip(renewed).chain(&self.keys.authorities))
    }

    /// Checks the certificates' expiry, for `tertuliactl doctor`.
    pub fn check(&self) -> Check {
        match self.origin {
            Origin::Issued(_) if self.keys.time_left().is_zero() => {
                let fix = "start a node that has issuer.pem and issuer.key in tls.dir; the process's log has the cause";
                Check::problem("certificate", "has expired, and no node has renewed it", fix)
            }
            Origin::Issued(_) => check_expiry("certificate", self.expires_at(), "replace the nodes' issuer, or the CA"),
            Origin::Files => check_expiry("certificate", self.expires_at(), "replace the files in tls.dir"),
        }
    }

    pub fn name(&self) -> PeerName {
        self.name
    }

    /// The join token that the process has its certificate from.
    pub fn token(&self) -> Option<JoinTokenId> {
        self.token
    }

    pub fn keys(&self) -> &Keys {
        &self.keys
    }

    /// The cluster name that peers' certificates must have too.
    pub(crate) fn cluster(&self) -> Option<&ClusterName> {
        self.config.cluster.as_ref()
    }

    /// The QUIC configuration for outgoing connections. The expected peer is named when connecting.
    pub(crate) fn client_config(&self) -> Result<Arc<QuicClientConfig>, TlsError> {
        let mut config = self.connecting()?;
        config.alpn_protocols = vec![ALPN.to_vec()];
        Ok(Arc::new(config.try_into()?))
    }

    /// The client configuration for TLS over TCP. The server's name to ask for is [`Identity::dns_name_of`] the peer.
    pub fn connecting(&self) -> Result<rustls::ClientConfig, TlsError> {
        let mut config = rustls::ClientConfig::builder_with_provider(provider())
            .with_protocol_versions(&[&rustls::version::TLS13])?
            .with_root_certificates(roots(&self.keys.authorities)?)
            .with_client_auth_cert(self.keys.chain.clone(), self.keys.key.clone_key())?;
        config.resumption = rustls::client::Resumption::disabled();
        Ok(config)
    }

    /// The QUIC configuration for incoming connections. It accepts the cluster's processes and, with an issuer, peers
    /// that want to join.
    pub(crate) fn server_config(&self) -> Result<Arc<QuicServerConfig>, TlsError> {
        let mut config = self.keys.accepting(self.has_issuer)?;
        config.alpn_protocols = vec![ALPN.to_vec(), join::ALPN.to_vec()];
        Ok(Arc::new(config.try_into()?))
    }

    /// The server configuration for TLS over TCP. [`Identity::process_in`] identifies the peer.
    pub fn accepting(&self) -> Result<rustls::ServerConfig, TlsError> {
        self.keys.accepting(false)
    }

    /// The name in the certificate of another process of this cluster.
    pub fn dns_name_of(&self, peer: PeerName) -> String {
        peer.dns_name(self.cluster())
    }

    /// The process of this cluster that a verified certificate chain belongs to, and its join token.
    pub fn process_in(&self, chain: &[CertificateDer<'_>]) -> Result<(PeerName, Option<JoinTokenId>), PeerNameError> {
        process_in(chain, self.cluster())
    }

    /// A key that survives restarts, so that a restarted process can reset its peers' old connections at once. Without
    /// it they would wait for the idle timeout.
    pub(crate) fn reset_key(&self) -> Option<Arc<dyn HmacKey>> {
        let hkdf = TLS13_AES_128_GCM_SHA256.tls13()?.hkdf_provider;
        let lasting = match &self.origin {
            Origin::Issued(Some(JoinSecret(secret))) => secret,
            _ => self.keys.key.secret_der(),
        };
        let secret = hkdf.extract_from_secret(Some(b"tertulia/stateless-reset/v1"), lasting);
        Some(Arc::new(ResetKey { hkdf, key: secret.expand_block(&[b"hmac"]) }))
    }
}

fn has_issuer(name: PeerName, config: &TlsConfig) -> bool {
    matches!(name, PeerName::Node(_)) && Issuer::is_there(config)
}

/// The process of the cluster that a verified certificate chain belongs to, and its join token.
pub(crate) fn process_in(
    chain: &[CertificateDer<'_>],
    cluster: Option<&ClusterName>,
) -> Result<(PeerName, Option<JoinTokenId>), PeerNameError> {
    match holder_of(chain, cluster)? {
        Holder::Process { name, token } => Ok((name, token)),
        role @ Holder::Role(_) => Err(PeerNameError::Stranger(role.dns_names(cluster))),
    }
}

/// The chain must have been verified.
pub(crate) fn holder_of(chain: &[CertificateDer<'_>], cluster: Option<&ClusterName>) -> Result<Holder, PeerNameError> {
    let leaf = chain.first().ok_or(PeerNameError::NoCertificate)?;
    let certificate = webpki::EndEntityCert::try_from(leaf).map_err(PeerNameError::Unparsable)?;
    let names: Vec<&str> = certificate.valid_dns_names().collect();
    let holders = Holder::all_in(&names, cluster);
    let all = || names.into_iter().map(str::to_owned).collect();
    match holders[..] {
        [holder] => Ok(holder),
        [] => Err(PeerNameError::Stranger(all())),
        _ => Err(PeerNameError::Ambiguous(all())),
    }
}

/// Checks that a chain is valid now and leads to one of the authorities, as a handshake does.
pub(crate) fn verify(chain: &[CertificateDer<'_>], authorities: &[CertificateDer<'_>]) -> Result<(), webpki::Error> {
    let (leaf, intermediates) = chain.split_first().ok_or(webpki::Error::BadDer)?;
    let anchors: Vec<_> = authorities.iter().map(webpki::anchor_from_trusted_cert).collect::<Result<_, _>>()?;
    let (algorithms, usage) = (provider().signature_verification_algorithms.all, webpki::KeyUsage::server_auth());
    let leaf = webpki::EndEntityCert::try_from(leaf)?;
    leaf.verify_for_usage(algorithms, &anchors, intermediates, UnixTime::now(), usage, None, None).map(drop)
}

fn roots(authorities: &[CertificateDer<'static>]) -> Result<Arc<RootCertStore>, rustls::Error> {
    let mut roots = RootCertStore::empty();
    authorities.iter().try_for_each(|authority| roots.add(authority.clone()))?;
    Ok(Arc::new(roots))
}

/// When the first of these certificates expires, since 1970.
pub fn expiry<'a>(certificates: impl IntoIterator<Item = &'a CertificateDer<'static>>) -> Duration {
    // Skip a certificate that does not parse: TLS rejects it anyway.
    let parsed = certificates.into_iter().filter_map(|it| x509_cert::Certificate::from_der(it).ok());
    parsed.map(|it| it.tbs_certificate().validity().not_after.to_unix_duration()).min().unwrap_or_default()
}

pub(crate) fn read_certificates(path: &Path) -> Result<Vec<CertificateDer<'static>>, IdentityError> {
    let unreadable = |source| IdentityError::Unreadable { path: path.to_owned(), source };
    let chain: Vec<_> =
        CertificateDer::pem_file_iter(path).map_err(unreadable)?.collect::<Result<_, _>>().map_err(unreadable)?;
    if chain.is_empty() {
        let empty = io::Error::new(io::ErrorKind::InvalidData, "the file contains no certificate");
        return Err(unreadable(rustls_pki_types::pem::Error::Io(empty)));
    }
    Ok(chain)
}

pub(crate) fn provider() -> Arc<CryptoProvider> {
    Arc::new(CryptoProvider { cipher_suites: vec![TLS13_AES_128_GCM_SHA256], ..aws_lc_rs::default_provider() })
}

struct ResetKey {
    hkdf: &'static dyn Hkdf,
    key: OkmBlock,
}

impl fmt::Debug for ResetKey {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("ResetKey")
    }
}

impl HmacKey for ResetKey {
    fn sign(&self, data: &[u8], signature_out: &mut [u8]) {
        signature_out.copy_from_slice(self.hkdf.hmac_sign(&self.key, data).as_ref());
    }

    fn signature_len(&self) -> usize {
        32
    }

    fn verify(&self, data: &[u8], signature: &[u8]) -> Result<(), CryptoError> {
        if self.hkdf.hmac_sign(&self.key, data).as_ref() == signature { Ok(()) } else { Err(CryptoError) }
    }
}
