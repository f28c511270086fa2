//! What a node that has joined remembers. The file lies beside the Raft log, so that both are lost together: a node that
//! has forgotten its votes must not keep its id. The node refuses a folder that has lost only the log.

use std::{
    fs, io,
    os::unix::fs::DirBuilderExt,
    path::{Path, PathBuf},
    sync::Arc,
};

use anyhow::{Context as _, ensure};
use base64::{Engine, engine::general_purpose::STANDARD as BASE64};
use rustls_pki_types::{CertificateDer, PrivatePkcs8KeyDer};
use serde::{Deserialize, Serialize};
use tertulia_wire::cluster::join::JoinSecret;

use crate::{pki::write_new, tls::Keys};

const FILE_NAME: &str = "identity.json";
const FORMAT: u32 = 1;

#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct NodeFile {
    path: PathBuf,
    pub secret: JoinSecret,
    /// The newest certificate, which has the node's id. `None` until it has joined.
    pub keys: Option<Keys>,
    /// The nodes' addresses when the file was saved, in case the seeds are gone.
    pub nodes: Vec<String>,
}

/// The file's format. Binary values are in base64.
#[derive(Default, Serialize, Deserialize)]
struct Stored {
    format: u32,
    secret: String,
    key: Option<String>,
    chain: Vec<String>,
    authorities: Vec<String>,
    nodes: Vec<String>,
}

impl NodeFile {
    /// Creates the file, with a new secret, if there is none.
    pub fn open(folder: &Path) -> anyhow::Result<Self> {
        let path = folder.join(FILE_NAME);
        match fs::read(&path) {
            Ok(bytes) => Self::parse(path.clone(), &bytes).with_context(|| {
                format!("{} is damaged; delete its folder, and the node joins under a new id", path.display())
            }),
            Err(error) if error.kind() == io::ErrorKind::NotFound => {
                let made = fs::DirBuilder::new().recursive(true).mode(0o700).create(folder);
                made.with_context(|| format!("cannot create {}", folder.display()))?;
                let file = Self { path, secret: JoinSecret(rand::random()), keys: None, nodes: Vec::new() };
                file.save().map(|()| file)
            }
            Err(error) => Err(error).with_context(|| format!("cannot read {}", path.display())),
        }
    }

    pub fn save(&self) -> anyhow::Result<()> {
        let encode = |certificates: &[CertificateDer<'_>]| certificates.iter().map(|it| BASE64.encode(it)).collect();
        let (secret, nodes) = (BASE64.encode(self.secret.0), self.nodes.clone());
        let mut stored = Stored { format: FORMAT, secret, nodes, ..Stored::default() };
        if let Some(Keys { authorities, chain, key }) = &self.keys {
            stored.key = Some(BASE64.encode(key.secret_der()));
            (stored.chain, stored.authorities) = (encode(chain), encode(authorities));
        }
        write_new(&self.path, &serde_json::to_string(&stored)?)?;
        // Sync the folder, so that the rename survives a crash as the Raft log does.
        Ok(fs::File::open(self.path.parent().unwrap_or(Path::new(".")))?.sync_all()?)
    }

    fn parse(path: PathBuf, bytes: &[u8]) -> anyhow::Result<Self> {
        let stored: Stored = serde_json::from_slice(bytes)?;
        ensure!(stored.format == FORMAT, "it has format {}, of a later release", stored.format);
        let decode = |texts: &[String]| {
            texts.iter().map(|text| BASE64.decode(text).map(CertificateDer::from)).collect::<Result<Vec<_>, _>>()
        };
        let keys = match stored.key {
            Some(key) => {
                let key = Arc::new(PrivatePkcs8KeyDer::from(BASE64.decode(key)?).into());
                Some(Keys { authorities: decode(&stored.authorities)?, chain: decode(&stored.chain)?, key })
            }
            None => None,
        };
        let secret = JoinSecret(BASE64.decode(stored.secret)?[..].try_into()?);
        Ok(Self { path, secret, keys, nodes: stored.nodes })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn format_1_is_read_and_written_and_a_damaged_file_is_never_replaced() {
        let golden = r#"{"format":1,"secret":"BwcHBwcHBwcHBwcHBwcHBwcHBwcHBwcHBwcHBwcHBwc=","key":"AQ==","chain":["Ag=="],"authorities":["Aw=="],"nodes":["a:1"]}"#;
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join(FILE_NAME);
        assert_eq!(NodeFile::open(folder.path()).unwrap(), NodeFile::open(folder.path()).unwrap());
        fs::write(&path, golden).unwrap();
        let file = NodeFile::open(folder.path()).unwrap();
        assert_eq!((file.secret, &file.keys.as_ref().unwrap().chain[0][..]), (JoinSecret([7; 32]), &[2][..]));
        file.save().unwrap();
        assert_eq!(fs::read_to_string(&path).unwrap(), golden);
        for damaged in ["", &golden[..40], &golden.replace(":1,", ":2,")] {
            fs::write(&path, damaged).unwrap();
            assert!(NodeFile::open(folder.path()).is_err());
            assert_eq!(fs::read_to_string(&path).unwrap(), damaged);
        }
    }
}
