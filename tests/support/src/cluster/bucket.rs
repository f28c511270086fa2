//! The S3 server of a cluster under test: the program that `scripts/up` starts.

use std::{
    fs,
    net::{Ipv4Addr, SocketAddr},
    path::{Path, PathBuf},
    process::Command,
};

use super::clock::Clock;
use crate::{
    eventually,
    member::{Process, binary},
};

#[derive(Debug)]
pub struct Bucket {
    pub address: SocketAddr,
    dir: PathBuf,
    process: Process,
}

impl Bucket {
    pub(super) fn start(cluster_folder: &Path, port: u16, clock: Option<&Clock>) -> Self {
        let dir = cluster_folder.join("bucket");
        let mut command = Command::new(binary("tertulia-bucket"));
        command.arg("--dir").arg(&dir).args(["--port", &port.to_string()]);
        clock.iter().for_each(|clock| clock.apply(&mut command));
        let process = Process::spawn(command, cluster_folder, &cluster_folder.join("log/bucket.log"));
        Self { address: (Ipv4Addr::LOCALHOST, port).into(), dir, process }
    }

    pub async fn wait_ready(&self) {
        eventually("the bucket to listen", async || self.dir.join("address").exists().then_some(())).await;
    }

    /// Points a router at this bucket, which must be ready.
    pub fn configure(&self, router: &mut Command) {
        let settings = fs::read_to_string(self.dir.join("router.env")).expect("the bucket has written its settings");
        router.envs(settings.lines().filter_map(|line| line.split_once('=')));
    }
}

impl Drop for Bucket {
    fn drop(&mut self) {
        self.process.kill();
    }
}
