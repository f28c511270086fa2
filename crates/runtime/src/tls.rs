//! A process's TLS identity (certificate, key and trusted authority), and the QUIC configuration built from it.
//!
//! TLS 1.3 only, both sides show a certificate, one cipher suite: AES-128-GCM, the fastest that both ends have in
//! hardware. No session resumption: every connection proves its certificate anew.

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
use rustls_pki_types::{CertificateDer, PrivateKeyDer, pem::PemObject};
use tertulia_wire::cluster::ALPN;
use x509_cert::der::Decode;

use crate::{ClusterName, PeerName, config::TlsConfig};

/// Certificate, key and trusted authority of this process.
#[derive(Debug)]
pub struct Identity {
    name: PeerName,
    files: TlsConfig,
    authorities: Vec<CertificateDer<'static>>,
    chain: Vec<CertificateDer<'static>>,
    key: PrivateKeyDer<'static>,
    roots: Arc<RootCertStore>,
}

/// Names the section of the configuration that it comes from.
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

impl Identity {
    /// Reads `<name>.pem` and `<name>.key` in the folder, and the authority, and checks that the certificate is the one of `name`.
    pub fn load(name: PeerName, files: &TlsConfig) -> Result<Self, IdentityError> {
        let TlsConfig { dir, ca_file, cluster } = files;
        let chain_path = dir.join(format!("{name}.pem"));
        let key_path = dir.join(format!("{name}.key"));
        let chain = read_certificates(&chain_path)?;
        let key = PrivateKeyDer::from_pem_file(&key_path)
            .map_err(|source| IdentityError::Unreadable { path: key_path, source })?;
        let (mut roots, authorities) = (RootCertStore::empty(), read_certificates(ca_file)?);
        for root in &authorities {
            roots.add(root.clone()).map_err(|source| IdentityError::Unusable { path: ca_file.clone(), source })?;
        }
        let found = peer_name(&chain, cluster.as_ref())
            .map_err(|source| IdentityError::Nameless { path: chain_path.clone(), source })?;
        if found != name {
            return Err(IdentityError::WrongName { path: chain_path, expected: name, found });
        }
        Ok(Self { name, files: files.clone(), authorities, chain, key, roots: Arc::new(roots) })
    }

    /// Reloads the identity from its files. Returns `None` if they have not changed.
    pub(crate) fn read_again(&self) -> Result<Option<Self>, IdentityError> {
        let now = Self::load(self.name, &self.files)?;
        let is_same = (&now.chain, &now.authorities, now.key.secret_der())
            == (&self.chain, &self.authorities, self.key.secret_der());
        Ok((!is_same).then_some(now))
    }

    /// When the first of its certificates or authorities expires, since 1970.
    pub fn expires_at(&self) -> Duration {
        expiry(self.chain.iter().chain(&self.authorities))
    }

    pub fn name(&self) -> PeerName {
        self.name
    }

    /// That its peers must be of too.
    pub(crate) fn cluster(&self) -> Option<&ClusterName> {
        self.files.cluster.as_ref()
    }

    /// For the side that connects; which peer it wants it says when it connects.
    pub(crate) fn client_config(&self) -> Result<Arc<QuicClientConfig>, TlsError> {
        let mut config = self.connecting()?;
        config.alpn_protocols = ALPN.iter().map(|name| name.to_vec()).collect();
        Ok(Arc::new(config.try_into()?))
    }

    /// The same for TLS over TCP. The server's name to ask for is [`Identity::dns_name_of`] the peer.
    pub fn connecting(&self) -> Result<rustls::ClientConfig, TlsError> {
        let mut config = rustls::ClientConfig::builder_with_provider(provider())
            .with_protocol_versions(&[&rustls::version::TLS13])?
            .with_root_certificates(self.roots.clone())
            .with_client_auth_cert(self.chain.clone(), self.key.clone_key())?;
        config.resumption = rustls::client::Resumption::disabled();
        Ok(config)
    }

    /// For the side that accepts; any process of the cluster may connect, see [`peer_name`].
    pub(crate) fn server_config(&self) -> Result<Arc<QuicServerConfig>, TlsError> {
        let mut config = self.accepting()?;
        config.alpn_protocols = ALPN.iter().map(|name| name.to_vec()).collect();
        Ok(Arc::new(config.try_into()?))
    }

    /// The same for TLS over TCP. [`Identity::name_in`] says who has connected.
    pub fn accepting(&self) -> Result<rustls::ServerConfig, TlsError> {
        let provider = provider();
        let verifier = WebPkiClientVerifier::builder_with_provider(self.roots.clone(), provider.clone()).build()?;
        let mut config = rustls::ServerConfig::builder_with_provider(provider)
            .with_protocol_versions(&[&rustls::version::TLS13])?
            .with_client_cert_verifier(verifier)
            .with_single_cert(self.chain.clone(), self.key.clone_key())?;
        config.send_tls13_tickets = 0;
        Ok(config)
    }

    /// The name in the certificate of another process of this cluster.
    pub fn dns_name_of(&self, peer: PeerName) -> String {
        peer.dns_name(self.cluster())
    }

    /// The process of this cluster that a verified certificate chain belongs to.
    pub fn name_in(&self, chain: &[CertificateDer<'_>]) -> Result<PeerName, PeerNameError> {
        peer_name(chain, self.cluster())
    }

    /// A key that survives restarts, so that a restarted process can reset its peers' old connections at once. Without
    /// it they would wait for the idle timeout.
    pub(crate) fn reset_key(&self) -> Option<Arc<dyn HmacKey>> {
        let hkdf = TLS13_AES_128_GCM_SHA256.tls13()?.hkdf_provider;
        let secret = hkdf.extract_from_secret(Some(b"tertulia/stateless-reset/v1"), self.key.secret_der());
        Some(Arc::new(ResetKey { hkdf, key: secret.expand_block(&[b"hmac"]) }))
    }
}

/// The process of the cluster that a verified certificate chain belongs to. What else the certificate names counts for nothing: it may
/// have names in two clusters while the one gets its name.
pub(crate) fn peer_name(
    chain: &[CertificateDer<'_>],
    cluster: Option<&ClusterName>,
) -> Result<PeerName, PeerNameError> {
    let leaf = chain.first().ok_or(PeerNameError::NoCertificate)?;
    let certificate = webpki::EndEntityCert::try_from(leaf).map_err(PeerNameError::Unparsable)?;
    let names: Vec<&str> = certificate.valid_dns_names().collect();
    let processes: Vec<PeerName> = names.iter().filter_map(|name| PeerName::from_dns_name(name, cluster)).collect();
    let all = || names.into_iter().map(str::to_owned).collect();
    match processes[..] {
        [name] => Ok(name),
        [] => Err(PeerNameError::Stranger(all())),
        _ => Err(PeerNameError::Ambiguous(all())),
    }
}

/// When the first of these certificates expires, since 1970.
pub fn expiry<'a>(certificates: impl IntoIterator<Item = &'a CertificateDer<'static>>) -> Duration {
    // What cannot be parsed here TLS refuses as well.
    let parsed = certificates.into_iter().filter_map(|it| x509_cert::Certificate::from_der(it).ok());
    parsed.map(|it| it.tbs_certificate.validity.not_after.to_unix_duration()).min().unwrap_or_default()
}

fn read_certificates(path: &Path) -> Result<Vec<CertificateDer<'static>>, IdentityError> {
    let unreadable = |source| IdentityError::Unreadable { path: path.to_owned(), source };
    let chain: Vec<_> =
        CertificateDer::pem_file_iter(path).map_err(unreadable)?.collect::<Result<_, _>>().map_err(unreadable)?;
    if chain.is_empty() {
        let empty = io::Error::new(io::ErrorKind::InvalidData, "the file contains no certificate");
        return Err(unreadable(rustls_pki_types::pem::Error::Io(empty)));
    }
    Ok(chain)
}

fn provider() -> Arc<CryptoProvider> {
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
