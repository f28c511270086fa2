//! Child processes that are stopped in order, also by the next run if this one is killed.
//!
//! A child's standard input is a locked file that holds its process id. The lock lasts as long as the child, so a process id is
//! never trusted after its process has ended.

use std::{
    fs::{self, File, OpenOptions},
    io::{Read as _, Write as _},
    path::PathBuf,
    process::ExitStatus,
    time::{Duration, Instant},
};

use anyhow::{Context as _, anyhow, bail};
use rustix::process::{Pid, Signal, kill_process, kill_process_group};
use tokio::{
    process::{Child, Command},
    time::{sleep, timeout},
};

use super::{START_TIMEOUT, folder::Folder, print};

const STOP_TIMEOUT: Duration = Duration::from_secs(30);
const POLL_INTERVAL: Duration = Duration::from_millis(50);
const LOG_LINES_SHOWN: usize = 4;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum ServiceKind {
    Postgres,
    Redis,
}

impl ServiceKind {
    const fn name(self) -> &'static str {
        match self {
            Self::Postgres => "postgres",
            Self::Redis => "redis",
        }
    }

    fn lock_file(self, folder: &Folder) -> anyhow::Result<File> {
        let path = folder.subfolder("run")?.join(self.name()).with_extension("pid");
        let file = OpenOptions::new().read(true).append(true).create(true).open(&path);
        file.with_context(|| format!("cannot open {}", path.display()))
    }
}

/// Stops what a killed run has left running.
pub async fn stop_leftovers(folder: &Folder) -> anyhow::Result<()> {
    for kind in [ServiceKind::Redis, ServiceKind::Postgres] {
        let (mut lock, mut text) = (kind.lock_file(folder)?, String::new());
        if lock.try_lock().is_ok() {
            continue;
        }
        print(&format!("stopping the {} that an earlier run has left", kind.name()));
        lock.read_to_string(&mut text)?;
        let pid = text.trim().parse().ok().and_then(Pid::from_raw);
        for step in [stop_gently, kill] {
            let deadline = Instant::now() + STOP_TIMEOUT;
            pid.filter(|_| lock.try_lock().is_err()).into_iter().for_each(step);
            while lock.try_lock().is_err() && Instant::now() < deadline {
                sleep(POLL_INTERVAL).await;
            }
        }
        if lock.try_lock().is_err() {
            bail!(
                "the {} of an earlier run (process {}) does not stop: end it, and try again",
                kind.name(),
                text.trim()
            );
        }
    }
    Ok(())
}

/// SIGINT is a fast, clean shutdown for both. Errors mean that the process has ended.
fn stop_gently(pid: Pid) {
    let _ = kill_process(pid, Signal::INT).and_then(|()| kill_process(pid, Signal::CONT));
}

fn kill(pid: Pid) {
    let _ = kill_process_group(pid, Signal::KILL);
}

#[derive(Default)]
pub struct Services(Vec<Service>);

struct Service {
    kind: ServiceKind,
    child: Child,
    log: PathBuf,
}

impl Services {
    /// Runs a command to its end.
    pub async fn run(&mut self, kind: ServiceKind, command: Command, folder: &Folder) -> anyhow::Result<()> {
        let service = self.spawn(kind, command, folder)?;
        let status = service.child.wait().await?;
        let outcome = if status.success() { Ok(()) } else { Err(service.failure(status)) };
        self.0.pop();
        outcome
    }

    /// Starts a server, and waits until `probe` succeeds.
    pub async fn start(
        &mut self,
        kind: ServiceKind,
        command: Command,
        folder: &Folder,
        probe: impl AsyncFn() -> anyhow::Result<()>,
    ) -> anyhow::Result<()> {
        let (service, deadline) = (self.spawn(kind, command, folder)?, Instant::now() + START_TIMEOUT);
        while let Err(error) = probe().await {
            if let Some(status) = service.child.try_wait()? {
                return Err(service.failure(status));
            }
            if Instant::now() > deadline {
                return Err(error.context(format!("{} does not answer: see {}", kind.name(), service.log.display())));
            }
            sleep(POLL_INTERVAL).await;
        }
        Ok(())
    }

    fn spawn(&mut self, kind: ServiceKind, mut command: Command, folder: &Folder) -> anyhow::Result<&mut Service> {
        let mut lock = kind.lock_file(folder)?;
        lock.try_lock().with_context(|| format!("another {} is using this folder", kind.name()))?;
        lock.set_len(0)?;
        let log = folder.subfolder("log")?.join(kind.name()).with_extension("log");
        let output = File::create(&log).with_context(|| format!("cannot write {}", log.display()))?;
        // In a group of its own, so that Ctrl-C reaches only this process, which stops the roles first.
        command.stdin(lock.try_clone()?).stdout(output.try_clone()?).stderr(output).process_group(0);
        // On macOS, PostgreSQL does not start without a valid locale.
        let child = command.env("LC_ALL", "C").current_dir("/").spawn();
        let child = child.with_context(|| format!("cannot run {}", command.as_std().get_program().display()))?;
        let (index, pid) = (self.0.len(), child.id().unwrap_or_default());
        self.0.push(Service { kind, child, log });
        writeln!(lock, "{pid}")?;
        Ok(&mut self.0[index])
    }

    /// Waits until a server ends by itself.
    pub async fn one_has_ended(&mut self) -> anyhow::Error {
        loop {
            for service in &mut self.0 {
                if let Ok(Some(status)) = service.child.try_wait() {
                    return service.failure(status);
                }
            }
            sleep(Duration::from_millis(500)).await;
        }
    }

    pub async fn stop(self) {
        for Service { mut child, .. } in self.0.into_iter().rev() {
            let Some(pid) = child.id().and_then(|id| Pid::from_raw(id.try_into().ok()?)) else { continue };
            stop_gently(pid);
            if timeout(STOP_TIMEOUT, child.wait()).await.is_err() {
                kill(pid);
            }
        }
    }
}

impl Service {
    fn failure(&self, status: ExitStatus) -> anyhow::Error {
        let log = String::from_utf8_lossy(&fs::read(&self.log).unwrap_or_default()).into_owned();
        let lines: Vec<&str> = log.lines().filter(|line| !line.trim().is_empty()).collect();
        let last = lines[lines.len().saturating_sub(LOG_LINES_SHOWN)..].join("\n");
        anyhow!("{} has ended ({status}). The end of {}: {last}", self.kind.name(), self.log.display())
    }
}
