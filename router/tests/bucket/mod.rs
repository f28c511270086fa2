//! The development cluster's S3 server, in this process, with direct access to its objects.

use std::{
    net::SocketAddr,
    path::{Path, PathBuf},
};

use tempfile::TempDir;
use tertulia_bucket::Server;
pub use tertulia_bucket::{KEY_ID, NAME};
use tokio::task::JoinHandle;

pub const SECRET: &str = "test-secret";

pub struct Bucket {
    pub address: SocketAddr,
    folder: TempDir,
    server: JoinHandle<std::io::Error>,
}

impl Bucket {
    pub async fn start() -> Self {
        let folder = tempfile::tempdir().unwrap();
        let server = Server::bind(folder.path(), 0, SECRET).await.unwrap();
        let address = server.address().unwrap();
        let server = tokio::spawn(server.serve());
        Self { address, folder, server }
    }

    pub fn endpoint(&self) -> String {
        format!("http://{}", self.address)
    }

    /// Where an object's bytes are.
    pub fn path(&self, key: &str) -> PathBuf {
        self.folder.path().join(NAME).join(key)
    }

    pub fn has(&self, key: &str) -> bool {
        self.path(key).exists()
    }

    /// Writes an object directly, as if it had been uploaded.
    pub fn put(&self, key: &str, bytes: &[u8]) {
        let path = self.path(key);
        std::fs::create_dir_all(path.parent().unwrap_or(Path::new("/"))).unwrap();
        std::fs::write(path, bytes).unwrap();
    }
}

impl Drop for Bucket {
    fn drop(&mut self) {
        self.server.abort();
    }
}
