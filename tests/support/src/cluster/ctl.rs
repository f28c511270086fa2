//! Runs `tertuliactl` against a cluster.

use std::process::Output;

use super::Cluster;

impl Cluster {
    /// Runs `tertuliactl`, which may fail. Blocks the thread.
    pub fn ctl(&self, arguments: &[&str]) -> Output {
        self.binary("tertuliactl").args(arguments).output().expect("tertuliactl starts")
    }

    /// Runs `tertuliactl`, which must succeed, and returns its standard output. Blocks the thread.
    #[track_caller]
    pub fn ctl_ok(&self, arguments: &[&str]) -> String {
        succeeded(&self.ctl(arguments))
    }

    /// Like [`Self::ctl`], but the test's other futures keep running.
    pub async fn ctl_async(&self, arguments: &[&str]) -> Output {
        let mut command = self.binary("tertuliactl");
        command.args(arguments);
        tokio::task::spawn_blocking(move || command.output()).await.expect("no panic").expect("tertuliactl starts")
    }
}

/// Asserts that a program succeeded, and returns its standard output.
#[track_caller]
pub fn succeeded(output: &Output) -> String {
    let (stdout, stderr) = (String::from_utf8_lossy(&output.stdout), String::from_utf8_lossy(&output.stderr));
    assert!(output.status.success(), "{}\n{stdout}{stderr}", output.status);
    String::from_utf8(output.stdout.clone()).expect("the output is UTF-8")
}
