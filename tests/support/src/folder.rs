//! Temporary folders.

use std::{
    fs,
    os::unix::fs::DirBuilderExt,
    path::{Path, PathBuf},
    time::{SystemTime, UNIX_EPOCH},
};

use crate::watchdog::Watchdog;

/// A temporary folder for tests that start processes by scripts. Every process that works in it is killed, and the folder removed,
/// when this is dropped or the test is killed.
#[derive(Debug)]
pub struct GuardedFolder {
    path: PathBuf,
    _watchdog: Watchdog,
}

impl GuardedFolder {
    pub fn create() -> Self {
        let path = new_folder();
        Self { _watchdog: Watchdog::start(&path), path }
    }

    pub fn path(&self) -> &Path {
        &self.path
    }
}

/// Open to the user that Postgres runs as, and without symbolic links in its path.
pub fn new_folder() -> PathBuf {
    let base = std::env::temp_dir().canonicalize().expect("there is a temporary folder");
    let nanos = SystemTime::now().duration_since(UNIX_EPOCH).map_or(0, |since| since.subsec_nanos());
    (0..1000_u32)
        .map(|attempt| base.join(format!("tertulia-test-{}-{nanos:09}-{attempt}", std::process::id())))
        .find(|folder| fs::DirBuilder::new().mode(0o711).create(folder).is_ok())
        .expect("a temporary folder can be made")
}
