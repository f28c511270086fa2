//! What the processes of a cluster tell of themselves.

use std::{fs, net::SocketAddr, path::Path};

use super::Cluster;
use crate::{
    Member,
    member::{is_error, keep_logs},
};

impl Cluster {
    /// The value of a metric, added up over all its labels; 0 where it was never touched.
    pub async fn metric(&self, member: Member, name: &str) -> f64 {
        self.try_metric(member, name).await.unwrap_or_else(|error| panic!("{member}: {error}"))
    }

    /// How many slots a node has taken over and serves.
    pub async fn slots_serving(&self, node: u32) -> f64 {
        self.metric(Member::Node(node), "tertulia_node_slots_serving").await
    }

    pub fn metrics_address(&self, member: Member) -> SocketAddr {
        self.addresses.admin.get(&member).copied().unwrap_or_else(|| self.address(member))
    }

    /// All that a process shows at `/metrics`.
    pub async fn metrics(&self, member: Member) -> String {
        let answer = crate::http::request(self.metrics_address(member), "GET", "/metrics", None).await;
        answer.expect("the process answers").body
    }

    /// A metric of a process that may not answer.
    pub async fn try_metric(&self, member: Member, name: &str) -> std::io::Result<f64> {
        let answer = crate::http::request(self.metrics_address(member), "GET", "/metrics", None).await?;
        let samples = answer.body.lines().filter(|line| {
            let rest = line.strip_prefix(name);
            rest.is_some_and(|rest| rest.starts_with([' ', '{']))
        });
        Ok(samples.filter_map(|line| line.rsplit(' ').next()?.parse::<f64>().ok()).sum())
    }

    /// Resident memory.
    pub fn resident_kib(&self, member: Member) -> u64 {
        let status = fs::read_to_string(format!("/proc/{}/status", self.pid(member))).expect("the process runs");
        let line = status.lines().find_map(|line| line.strip_prefix("VmRSS:")).expect("Linux tells it");
        line.trim().trim_end_matches("kB").trim().parse().expect("a number of KiB")
    }

    pub fn log(&self, member: Member) -> String {
        fs::read_to_string(self.log_path(member)).unwrap_or_default()
    }

    /// Panics where a process of ours has logged an ERROR or has panicked.
    pub fn assert_no_errors(&self) {
        self.assert_no_errors_but(&[]);
    }

    /// The same, save for lines that hold one of these texts.
    pub fn assert_no_errors_but(&self, expected: &[&str]) {
        let mut errors = self.errors();
        errors.retain(|line| !expected.iter().any(|text| line.contains(text)));
        assert!(errors.is_empty(), "unexpected errors in the logs:\n{}", errors.join("\n"));
    }

    /// ERROR lines and panics in the logs of our own processes.
    pub fn errors(&self) -> Vec<String> {
        let ours = self.members().into_iter().filter(|member| member.is_ours());
        let of_one = |member| {
            let log = self.log(member);
            log.lines().filter(|line| is_error(line)).map(|line| format!("{member}: {line}")).collect::<Vec<_>>()
        };
        ours.flat_map(of_one).collect()
    }

    /// Copies the configuration and all logs into a folder.
    pub fn copy_logs(&self, folder: &Path) -> std::io::Result<()> {
        fs::copy(self.config_path(), folder.join("cluster.toml"))?;
        for member in self.members() {
            fs::copy(self.log_path(member), folder.join(format!("{member}.log")))?;
        }
        Ok(())
    }

    pub(super) fn keep_logs(&self) {
        let logs = std::fs::read_dir(self.folder().join("log")).into_iter().flatten().flatten();
        keep_logs(logs.map(|entry| entry.path()).chain([self.config_path()]));
    }
}
