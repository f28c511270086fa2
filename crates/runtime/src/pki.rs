//! A small certificate authority: certificates for the processes of a cluster, and the key pair that signs
//! development tokens. A deployment can bring its own, with the same names ([`PeerName::dns_name`]) in them.

use std::{
    fs::{self, OpenOptions},
    io::{self, Write},
    os::unix::fs::{DirBuilderExt, MetadataExt, OpenOptionsExt, PermissionsExt, fchown},
    path::{Path, PathBuf},
    time::Duration,
};

use rcgen::{
    BasicConstraints, CertificateParams, GeneralSubtree, IsCa, Issuer, KeyPair, KeyUsagePurpose, NameConstraints,
};
use tertulia_shard_map::ProcessRole;

use crate::{
    ClusterName, Holder, PeerName,
    clock::unix_time,
    config::TlsConfig,
    issuer::{self, common_name, leaf_params, new_key},
    peer::domain,
    tls::{Identity, IdentityError, Keys, PeerNameError, expiry, holder_of},
};

pub const CA_FILE: &str = "ca.pem";
pub const CA_KEY_FILE: &str = "ca.key";
/// PKCS#8 key that signs development tokens (ES256).
pub const JWT_KEY_FILE: &str = "jwt.key.pem";
/// Its public half, which every router has.
pub const JWT_PUBLIC_KEY_FILE: &str = "jwt.pub.pem";
/// The lifetime of the issuer's and the roles' certificates, and of an operator's certificate created with them.
const JOIN_LIFETIME: Duration = Duration::from_secs(3 * 365 * 86_400);
const RENEWED_WITHIN: Duration = Duration::from_secs(30 * 86_400);

#[derive(Debug, thiserror::Error)]
pub enum PkiError {
    #[error("cannot read or write {path}")]
    Io { path: PathBuf, source: io::Error },
    #[error("{path}: invalid signing key")]
    Key { path: PathBuf, source: rcgen::Error },
    #[error("cannot create a certificate for {name}")]
    Certificate { name: String, source: rcgen::Error },
    #[error(
        "the issuer in {0} was made before the cluster had this name, and its key could sign for the named cluster's operator: \
         create a new CA in an empty folder"
    )]
    EarlierIssuer(PathBuf),
    #[error(
        "the issuer in {dir} is for a cluster with another name ({names}): set tls.cluster to that name, or create a new CA in \
         an empty folder"
    )]
    OtherName { dir: PathBuf, names: String },
    #[error("{0} does not have the key of its ca.pem: run this where the CA was created")]
    ForeignAuthority(PathBuf),
}

/// The folder of a development authority.
#[derive(Debug, Clone)]
pub struct DevPki {
    files: TlsConfig,
}

impl DevPki {
    /// Creates any missing parts of the authority, the certificates of `names` and the token keys.
    pub fn create(
        dir: &Path,
        cluster: Option<&ClusterName>,
        names: impl IntoIterator<Item = PeerName>,
    ) -> Result<Self, PkiError> {
        let io_error = |source| PkiError::Io { path: dir.to_owned(), source };
        fs::DirBuilder::new().recursive(true).mode(0o700).create(dir).map_err(io_error)?;
        let pki = Self {
            files: TlsConfig {
                ca_file: dir.join(CA_FILE),
                dir: dir.to_owned(),
                cluster: cluster.cloned(),
                ..TlsConfig::default()
            },
        };
        let is_usable = |cluster| issuer::Issuer::load(&TlsConfig { cluster, ..pki.files.clone() }).is_ok();
        if !is_usable(cluster.cloned()) && is_usable(None) {
            return Err(PkiError::EarlierIssuer(dir.to_owned()));
        }
        // Check the cluster name in the roles' certificates too. They were created with the issuer, so they show its
        // name even after it has expired.
        for keys in ProcessRole::ALL.into_iter().filter_map(|role| Keys::load(role.as_str(), &pki.files).ok()) {
            if let Err(PeerNameError::Stranger(names)) = holder_of(&keys.chain, cluster) {
                return Err(PkiError::OtherName { dir: dir.to_owned(), names: names.join(", ") });
            }
        }
        let issuer = pki.issuer()?;
        for name in names {
            pki.certificate(name, &issuer)?;
        }
        pki.token_keys()?;
        Ok(pki)
    }

    /// Creates the [issuer](crate::issuer) for nodes, and a certificate with which each role can join. The operator's
    /// certificate gets their lifetime. Each is renewed in its last month, for the same key, so that what the issuer has
    /// signed stays valid.
    pub fn add_issuer(&self) -> Result<(), PkiError> {
        let (root, cluster) = (self.issuer()?, self.files.cluster.as_ref());
        let mut params = CertificateParams::default();
        params.distinguished_name = common_name("Tertulia issuer");
        params.is_ca = IsCa::Ca(BasicConstraints::Constrained(0));
        params.key_usages = vec![KeyUsagePurpose::KeyCertSign];
        params.use_authority_key_identifier_extension = true;
        params.name_constraints = Some(NameConstraints {
            permitted_subtrees: vec![GeneralSubtree::DnsName(domain(cluster))],
            excluded_subtrees: vec![GeneralSubtree::DnsName(PeerName::Operator.dns_name(cluster))],
        });
        let roles = ProcessRole::ALL.map(|role| (role.as_str(), leaf_params(Holder::Role(role), cluster)));
        let mut wanted: Vec<_> = roles.into_iter().chain([(issuer::FILE_STEM, Ok(params))]).collect();
        let left = |keys: Keys| expiry(&keys.chain).saturating_sub(unix_time());
        wanted.retain(|(stem, _)| {
            !self.files.dir.join(format!("{stem}.pem")).exists()
                || Keys::load(stem, &self.files).is_ok_and(|keys| left(keys) < RENEWED_WITHIN)
        });
        if Keys::load("operator", &self.files).is_ok_and(|keys| !(RENEWED_WITHIN..=JOIN_LIFETIME).contains(&left(keys)))
        {
            wanted.push(("operator", leaf_params(Holder::Process { name: PeerName::Operator, token: None }, cluster)));
        }
        let own = self.key_pair(CA_KEY_FILE)?.public_key_raw().to_vec();
        let is_foreign = |keys: Keys| keys.authorities.iter().all(|ca| ca.windows(own.len()).all(|it| it != own));
        if wanted.iter().any(|(stem, _)| Keys::load(stem, &self.files).is_ok_and(is_foreign)) {
            return Err(PkiError::ForeignAuthority(self.files.dir.clone()));
        }
        for (stem, params) in wanted {
            let failed = |source| PkiError::Certificate { name: stem.to_owned(), source };
            let (mut params, key) = (params.map_err(failed)?, self.key_pair(&format!("{stem}.key"))?);
            params.not_after = rcgen::date_time_ymd(1970, 1, 1) + unix_time() + JOIN_LIFETIME;
            write_new(
                &self.files.dir.join(format!("{stem}.pem")),
                &params.signed_by(&key, &root).map_err(failed)?.pem(),
            )?;
        }
        Ok(())
    }

    /// The `[tls]` settings that point at these files.
    pub fn files(&self) -> &TlsConfig {
        &self.files
    }

    fn issuer(&self) -> Result<Issuer<'static, KeyPair>, PkiError> {
        let key = self.key_pair(CA_KEY_FILE)?;
        let mut params = CertificateParams::default();
        params.distinguished_name = common_name("Tertulia development authority");
        params.is_ca = IsCa::Ca(BasicConstraints::Constrained(1));
        params.key_usages = vec![KeyUsagePurpose::KeyCertSign, KeyUsagePurpose::CrlSign];
        let path = &self.files.ca_file;
        if !path.exists() {
            let certificate = params
                .self_signed(&key)
                .map_err(|source| PkiError::Certificate { name: "the certificate authority".to_owned(), source })?;
            write_new(path, &certificate.pem())?;
            // The CA certificate is public, and the service's user must be able to read a copy that root makes.
            let opened = fs::set_permissions(path, fs::Permissions::from_mode(0o644));
            opened.map_err(|source| PkiError::Io { path: path.clone(), source })?;
        }
        // The same parameters and key give the same issuer as the certificate on disk.
        Ok(Issuer::new(params, key))
    }

    fn certificate(&self, name: PeerName, issuer: &Issuer<'static, KeyPair>) -> Result<(), PkiError> {
        let path = self.files.dir.join(format!("{name}.pem"));
        let key = self.key_pair(&format!("{name}.key"))?;
        let now = Identity::load(name, &self.files);
        // Replace a certificate that was created before `tls.cluster` was set.
        let is_of_no_use = matches!(now, Err(IdentityError::Nameless { source: PeerNameError::Stranger(_), .. }));
        if path.exists() && !is_of_no_use {
            return Ok(());
        }
        let failed = |source| PkiError::Certificate { name: name.to_string(), source };
        let params = leaf_params(Holder::Process { name, token: None }, self.files.cluster.as_ref()).map_err(failed)?;
        let certificate = params.signed_by(&key, issuer).map_err(failed)?;
        write_new(&path, &certificate.pem())
    }

    fn token_keys(&self) -> Result<(), PkiError> {
        let key = self.key_pair(JWT_KEY_FILE)?;
        let path = self.files.dir.join(JWT_PUBLIC_KEY_FILE);
        if path.exists() { Ok(()) } else { write_new(&path, &key.public_key_pem()) }
    }

    fn key_pair(&self, file: &str) -> Result<KeyPair, PkiError> {
        let path = self.files.dir.join(file);
        match fs::read_to_string(&path) {
            Ok(pem) => KeyPair::from_pem(&pem).map_err(|source| PkiError::Key { path, source }),
            Err(error) if error.kind() == io::ErrorKind::NotFound => {
                let key = new_key().map_err(|source| PkiError::Key { path: path.clone(), source })?;
                write_new(&path, &key.serialize_pem())?;
                Ok(key)
            }
            Err(source) => Err(PkiError::Io { path, source }),
        }
    }
}

/// Complete or absent: a crash leaves no half-written key behind. A new file is readable by its owner alone. A replaced
/// one keeps its owner and mode, so that the service can still read what root renews.
pub(crate) fn write_new(path: &Path, text: &str) -> Result<(), PkiError> {
    let io_error = |source| PkiError::Io { path: path.to_owned(), source };
    let mut partial = path.as_os_str().to_owned();
    partial.push(".partial");
    let mut file =
        OpenOptions::new().write(true).create(true).truncate(true).mode(0o600).open(&partial).map_err(io_error)?;
    if let Ok(old) = fs::metadata(path)
        && fchown(&file, Some(old.uid()), Some(old.gid())).is_ok()
    {
        file.set_permissions(old.permissions()).map_err(io_error)?;
    }
    file.write_all(text.as_bytes()).and_then(|()| file.sync_all()).map_err(io_error)?;
    fs::rename(&partial, path).map_err(io_error)
}

#[cfg(test)]
mod tests {
    use std::{assert_matches, collections::BTreeMap};

    use tertulia_shard_map::{NodeId, RouterId};

    use super::*;

    fn files(dir: &Path) -> BTreeMap<String, String> {
        let entry = |entry: io::Result<fs::DirEntry>| {
            let entry = entry.unwrap();
            let mode = entry.metadata().unwrap().permissions().mode() & 0o777;
            assert_eq!(mode, if entry.file_name() == CA_FILE { 0o644 } else { 0o600 }, "{:?}", entry.path());
            (entry.file_name().into_string().unwrap(), fs::read_to_string(entry.path()).unwrap())
        };
        fs::read_dir(dir).unwrap().map(entry).collect()
    }

    #[test]
    fn creating_the_pki_again_keeps_existing_files_and_adds_missing_certificates() {
        let dir = tempfile::tempdir().unwrap();
        let dir = dir.path().join("pki");
        let (node, router) = (PeerName::Node(NodeId::new(1)), PeerName::Router(RouterId::new(2)));
        DevPki::create(&dir, None, [node]).unwrap();
        let first = files(&dir);
        let pki = DevPki::create(&dir, None, [node, router, PeerName::Operator]).unwrap();
        let second = files(&dir);
        for (name, text) in &first {
            assert_eq!(second.get(name), Some(text), "{name} changed");
        }
        let mut names: Vec<_> = second.keys().map(String::as_str).collect();
        names.sort_unstable();
        assert_eq!(
            names,
            [
                "ca.key",
                "ca.pem",
                "jwt.key.pem",
                "jwt.pub.pem",
                "node-1.key",
                "node-1.pem",
                "operator.key",
                "operator.pem",
                "router-2.key",
                "router-2.pem"
            ]
        );
        assert!(second["jwt.key.pem"].starts_with("-----BEGIN PRIVATE KEY-----"));
        assert!(second["jwt.pub.pem"].starts_with("-----BEGIN PUBLIC KEY-----"));
        for name in [node, router, PeerName::Operator] {
            assert_eq!(Identity::load(name, pki.files()).unwrap().name(), name);
        }
    }

    #[test]
    fn naming_a_cluster_reissues_its_certificates_with_that_name() {
        let dir = tempfile::tempdir().unwrap();
        let node = PeerName::Node(NodeId::new(1));
        let [prod, staging] = ["prod", "staging"].map(|name| ClusterName::try_from(name.to_owned()).unwrap());
        let nameless = DevPki::create(dir.path(), None, [node]).unwrap();
        let first = files(dir.path());
        let named = DevPki::create(dir.path(), Some(&prod), [node]).unwrap();
        assert_eq!(Identity::load(node, named.files()).unwrap().name(), node);
        let changed: Vec<_> = files(dir.path()).into_iter().filter(|(name, text)| first[name] != *text).collect();
        assert_eq!(changed.iter().map(|(name, _)| name.as_str()).collect::<Vec<_>>(), ["node-1.pem"]);
        let error = Identity::load(node, nameless.files()).unwrap_err();
        assert!(matches!(error, IdentityError::Nameless { source: PeerNameError::Stranger(_), .. }), "{error}");
        let of_another = TlsConfig { cluster: Some(staging), ..named.files().clone() };
        assert!(Identity::load(node, &of_another).is_err());
    }

    #[test]
    fn adding_an_issuer_limits_the_operator_certificates_lifetime_and_prevents_naming_the_cluster() {
        let (dir, prod) = (tempfile::tempdir().unwrap(), ClusterName::try_from("prod".to_owned()).unwrap());
        let pki = DevPki::create(dir.path(), None, [PeerName::Operator]).unwrap();
        pki.add_issuer().unwrap();
        assert!(Identity::load(PeerName::Operator, pki.files()).unwrap().expires_at() <= unix_time() + JOIN_LIFETIME);
        let before = files(dir.path());
        pki.add_issuer().unwrap();
        let named = DevPki::create(dir.path(), Some(&prod), [PeerName::Operator]);
        assert_matches!(named, Err(PkiError::EarlierIssuer(_)));
        assert_eq!(files(dir.path()), before);
    }

    #[test]
    fn an_issuer_certificate_close_to_expiry_is_renewed_with_the_same_key_and_file_mode() {
        let dir = tempfile::tempdir().unwrap();
        let (pki, file) = (DevPki::create(dir.path(), None, []).unwrap(), dir.path().join("issuer.pem"));
        let (mut params, key) = (CertificateParams::default(), pki.key_pair("issuer.key").unwrap());
        params.not_after = rcgen::date_time_ymd(1970, 1, 6) + unix_time();
        fs::write(&file, params.signed_by(&key, &pki.issuer().unwrap()).unwrap().pem()).unwrap();
        fs::set_permissions(&file, fs::Permissions::from_mode(0o640)).unwrap();
        let [ca_key, away] = [CA_KEY_FILE, "away"].map(|name| dir.path().join(name));
        fs::rename(&ca_key, &away).unwrap();
        assert_matches!(pki.add_issuer(), Err(PkiError::ForeignAuthority(_)));
        fs::rename(away, ca_key).unwrap();
        pki.add_issuer().unwrap();
        assert!(issuer::Issuer::load(pki.files()).unwrap().unwrap().expires_at() > unix_time() + RENEWED_WITHIN);
        assert_eq!(pki.key_pair("issuer.key").unwrap().serialize_pem(), key.serialize_pem());
        assert_eq!(fs::metadata(file).unwrap().mode() & 0o777, 0o640);
    }

    #[test]
    fn loading_an_identity_fails_if_the_certificate_names_another_process() {
        let dir = tempfile::tempdir().unwrap();
        let dir = dir.path();
        let (one, two) = (PeerName::Node(NodeId::new(1)), PeerName::Node(NodeId::new(2)));
        let pki = DevPki::create(dir, None, [one, two]).unwrap();
        fs::copy(dir.join("node-2.pem"), dir.join("node-1.pem")).unwrap();
        let error = Identity::load(one, pki.files()).unwrap_err();
        assert!(
            matches!(error, IdentityError::WrongName { expected, found, .. } if (expected, found) == (one, two)),
            "{error}"
        );
        let missing = Identity::load(PeerName::Operator, pki.files()).unwrap_err();
        assert!(missing.to_string().contains("operator.pem"), "{missing}");
    }
}
