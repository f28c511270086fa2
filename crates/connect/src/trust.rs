//! Chooses which server certificates to trust.

use std::{
    path::{Path, PathBuf},
    sync::Arc,
};

use rustls::{
    CertificateError, ClientConfig, DigitallySignedStruct, Error, RootCertStore, SignatureScheme,
    client::{
        WebPkiServerVerifier,
        danger::{HandshakeSignatureValid, ServerCertVerified, ServerCertVerifier},
    },
    crypto::{CryptoProvider, aws_lc_rs},
};
use rustls_pki_types::{
    CertificateDer, PrivateKeyDer, ServerName, UnixTime,
    pem::{self, PemObject},
};

use crate::options::{Roots, SslMode, TlsOptions};

#[derive(Debug, thiserror::Error)]
pub enum Untrusted {
    #[error("cannot read {}", path.display())]
    File { path: PathBuf, source: pem::Error },
    #[error("no certificate in {}", .0.display())]
    Empty(PathBuf),
    #[error("no readable CA certificates in the system trust store")]
    NoSystemRoots,
    #[error("invalid TLS certificate or key")]
    Rejected(#[from] Error),
    #[error("failed to set up TLS certificate verification")]
    Verifier(#[from] rustls::server::VerifierBuilderError),
}

/// How strictly the server's certificate is verified.
#[derive(Debug)]
enum Verification {
    /// Accepts any certificate: the connection is encrypted but not authenticated.
    Anything,
    /// Accepts a certificate from a trusted CA, without checking its name.
    Signed(Arc<WebPkiServerVerifier>),
}

#[derive(Debug)]
struct Lenient {
    wanted: Verification,
    provider: Arc<CryptoProvider>,
}

pub fn client_config(options: &TlsOptions) -> Result<ClientConfig, Untrusted> {
    let provider = Arc::new(aws_lc_rs::default_provider());
    let strict = match &options.roots {
        Roots::None => None,
        roots => {
            let roots = Arc::new(read_roots(roots)?);
            Some(WebPkiServerVerifier::builder_with_provider(roots, provider.clone()).build()?)
        }
    };
    let verifier: Arc<dyn ServerCertVerifier> = match (options.mode, strict) {
        (SslMode::VerifyFull, Some(strict)) => strict,
        (_, Some(strict)) => Arc::new(Lenient { wanted: Verification::Signed(strict), provider: provider.clone() }),
        (_, None) => Arc::new(Lenient { wanted: Verification::Anything, provider: provider.clone() }),
    };
    let builder = ClientConfig::builder_with_provider(provider)
        .with_safe_default_protocol_versions()?
        .dangerous()
        .with_custom_certificate_verifier(verifier);
    Ok(match &options.identity {
        None => builder.with_no_client_auth(),
        Some((certificate, key)) => {
            let key_der = PrivateKeyDer::from_pem_file(key).map_err(|source| unreadable(key, source))?;
            builder.with_client_auth_cert(certificates(certificate)?, key_der)?
        }
    })
}

fn read_roots(roots: &Roots) -> Result<RootCertStore, Untrusted> {
    let mut store = RootCertStore::empty();
    match roots {
        Roots::File(path) => certificates(path)?.into_iter().try_for_each(|root| store.add(root))?,
        Roots::System | Roots::None => {
            store.add_parsable_certificates(rustls_native_certs::load_native_certs().certs);
            if store.is_empty() {
                return Err(Untrusted::NoSystemRoots);
            }
        }
    }
    Ok(store)
}

fn certificates(path: &Path) -> Result<Vec<CertificateDer<'static>>, Untrusted> {
    let read = CertificateDer::pem_file_iter(path).and_then(Iterator::collect);
    let found: Vec<CertificateDer<'static>> = read.map_err(|source| unreadable(path, source))?;
    if found.is_empty() { Err(Untrusted::Empty(path.to_owned())) } else { Ok(found) }
}

fn unreadable(path: &Path, source: pem::Error) -> Untrusted {
    Untrusted::File { path: path.to_owned(), source }
}

impl ServerCertVerifier for Lenient {
    fn verify_server_cert(
        &self,
        end_entity: &CertificateDer<'_>,
        intermediates: &[CertificateDer<'_>],
        server_name: &ServerName<'_>,
        ocsp: &[u8],
        now: UnixTime,
    ) -> Result<ServerCertVerified, Error> {
        let Verification::Signed(strict) = &self.wanted else { return Ok(ServerCertVerified::assertion()) };
        match strict.verify_server_cert(end_entity, intermediates, server_name, ocsp, now) {
            // The name is checked last, so this error means that all other checks passed.
            Err(Error::InvalidCertificate(
                CertificateError::NotValidForName | CertificateError::NotValidForNameContext { .. },
            )) => Ok(ServerCertVerified::assertion()),
            verified => verified,
        }
    }

    fn verify_tls12_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signed: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        let algorithms = &self.provider.signature_verification_algorithms;
        rustls::crypto::verify_tls12_signature(message, certificate, signed, algorithms)
    }

    fn verify_tls13_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signed: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        let algorithms = &self.provider.signature_verification_algorithms;
        rustls::crypto::verify_tls13_signature(message, certificate, signed, algorithms)
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        self.provider.signature_verification_algorithms.supported_schemes()
    }
}
