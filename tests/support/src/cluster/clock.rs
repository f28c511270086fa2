//! A wall clock that a test can advance, by libfaketime. The product has no code for it.
//!
//! Nodes, routers, `tertuliactl` and the bucket follow it. Workers do not, because receivers check the time of their signatures, nor
//! do Postgres and Redis. Timeouts stay in real time.

use std::{
    fs,
    path::{Path, PathBuf},
    process::Command,
    time::{Duration, UNIX_EPOCH},
};

use super::Cluster;

/// How long libfaketime may use the offset that it has read.
const CACHE_S: u64 = 1;

#[derive(Debug)]
pub(super) struct Clock {
    /// Has the seconds that it is ahead.
    file: PathBuf,
}

impl Clock {
    pub fn create(cluster_folder: &Path) -> Self {
        let clock = Self { file: cluster_folder.join("clock") };
        clock.set_ahead(Duration::ZERO);
        clock
    }

    pub fn apply(&self, command: &mut Command) {
        command.env("LD_PRELOAD", "/usr/$LIB/faketime/libfaketimeMT.so.1").env("FAKETIME_TIMESTAMP_FILE", &self.file);
        command.env("FAKETIME_CACHE_DURATION", CACHE_S.to_string()).env("FAKETIME_DONT_FAKE_MONOTONIC", "1");
    }

    fn ahead(&self) -> Duration {
        Duration::from_secs(fs::read_to_string(&self.file).ok().and_then(|it| it.parse().ok()).expect("an offset"))
    }

    fn set_ahead(&self, ahead: Duration) {
        let new = self.file.with_extension("new");
        let written = fs::write(&new, format!("+{}", ahead.as_secs()));
        written.and_then(|()| fs::rename(new, &self.file)).expect("a file can be written");
    }
}

impl Drop for Clock {
    /// A killed process leaves libfaketime's shared memory behind, under its id.
    fn drop(&mut self) {
        for entry in fs::read_dir("/dev/shm").into_iter().flatten().flatten() {
            let name = entry.file_name().to_string_lossy().into_owned();
            let id = name.strip_prefix("faketime_shm_").or_else(|| name.strip_prefix("sem.faketime_sem_"));
            if id.is_some_and(|id| !Path::new("/proc").join(id).exists()) {
                let _ = fs::remove_file(entry.path());
            }
        }
    }
}

impl Cluster {
    /// Returns once all processes have the new time. Needs [`Builder::with_clock`](super::Builder::with_clock).
    pub async fn advance_clock(&self, by: Duration) {
        let clock = self.clock.as_ref().expect("the cluster has a clock");
        clock.set_ahead(clock.ahead() + by);
        // The cache counts in whole seconds.
        tokio::time::sleep(Duration::from_secs(CACHE_S + 1)).await;
    }

    /// The Unix time of its nodes and routers.
    pub fn now_ms(&self) -> i64 {
        let ahead = self.clock.as_ref().map_or(Duration::ZERO, Clock::ahead);
        (UNIX_EPOCH.elapsed().expect("it is after 1970") + ahead).as_millis() as i64
    }
}
