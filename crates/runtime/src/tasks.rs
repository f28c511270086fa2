//! Supervised tasks. Each has a name and a policy for failure and for shutdown. A token asks tasks to stop, a gate
//! waits for them, and a panic counts as an error.
//!
//! Invariant: every task that a process starts goes through its [`Supervisor`]; nothing is detached and forgotten.

use std::{
    borrow::Cow,
    collections::BTreeMap,
    fmt, fs,
    future::Future,
    io::{self, IsTerminal as _},
    sync::{
        Arc, LazyLock, OnceLock,
        atomic::{AtomicUsize, Ordering},
    },
    time::Duration,
};

use futures_util::future::{BoxFuture, OptionFuture};
use tokio::{
    signal::unix::{SignalKind, signal},
    sync::watch,
    task::JoinError,
    time::timeout,
};
use tokio_util::{sync::CancellationToken, task::TaskTracker};

/// A task's name, and its policies for failure and shutdown.
#[derive(Debug, Clone)]
pub struct TaskSpec {
    name: Cow<'static, str>,
    on_error: OnError,
    on_shutdown: OnShutdown,
}

/// What an error or a panic of a task means for the process.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum OnError {
    /// The process is of no use without it: shut down, and exit non-zero.
    Fatal,
    /// Only the task's own work is lost: log it.
    LogAndEnd,
}

/// What becomes of a task at shutdown.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum OnShutdown {
    /// It watches [`Supervisor::token`] and ends in its own time, within the drain deadline.
    Wait,
    /// Others may need it while they drain: it is aborted once they have ended.
    AbortLast,
}

impl TaskSpec {
    /// A task without which the process cannot go on.
    pub fn fatal(name: impl Into<Cow<'static, str>>) -> Self {
        Self { name: name.into(), on_error: OnError::Fatal, on_shutdown: OnShutdown::Wait }
    }

    /// A task whose failure is logged, and costs only its own work.
    pub fn log_and_end(name: impl Into<Cow<'static, str>>) -> Self {
        Self { name: name.into(), on_error: OnError::LogAndEnd, on_shutdown: OnShutdown::Wait }
    }

    /// Goes on while others drain, and is aborted after them.
    #[must_use]
    pub fn abort_last(self) -> Self {
        Self { on_shutdown: OnShutdown::AbortLast, ..self }
    }
}

/// Why the process ends.
#[derive(Debug)]
pub enum ExitReason {
    /// SIGTERM or SIGINT.
    Signal(&'static str),
    /// [`Supervisor::shut_down`] was called.
    Requested,
    /// A task with [`OnError::Fatal`] failed.
    TaskFailed { task: String },
}

impl ExitReason {
    /// The exit code of the process: 0 where it was asked to end.
    pub const fn exit_code(&self) -> u8 {
        match self {
            Self::Signal(_) | Self::Requested => 0,
            Self::TaskFailed { .. } => 1,
        }
    }
}

impl fmt::Display for ExitReason {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Signal(name) => write!(f, "received {name}"),
            Self::Requested => f.write_str("asked to shut down"),
            Self::TaskFailed { task } => write!(f, "task {task} failed"),
        }
    }
}

/// The owner of a process's tasks. Cheap to clone; all clones are one supervisor.
#[derive(Debug, Clone, Default)]
pub struct Supervisor {
    inner: Arc<Inner>,
    /// Aborts the tasks that this handle has started.
    scope: Option<CancellationToken>,
}

#[derive(Debug, Default)]
struct Inner {
    asked: CancellationToken,
    abort: CancellationToken,
    waited: TaskTracker,
    aborted: TaskTracker,
    running: AtomicUsize,
    failed: OnceLock<String>,
    reloads: watch::Sender<()>,
    failed_reloads: parking_lot::Mutex<BTreeMap<String, String>>,
    /// Replaces the stop signal for a role that shares its process with others.
    stop_request: Option<CancellationToken>,
}

/// How long aborted tasks get to drop what they hold.
const ABORT_GRACE: Duration = Duration::from_secs(1);

/// Whether SIGHUP stops this process; otherwise it asks for a reload. Read once, because catching the signal changes the
/// process's status.
static HANGUP_STOPS: LazyLock<bool> = LazyLock::new(|| {
    match ["/proc/self/stat", "/proc/self/status"].map(fs::read_to_string) {
        [Ok(stat), Ok(status)] => hangup_stops(&stat, &status),
        // Without `/proc`, check standard error instead, which `nohup` redirects away from the terminal.
        _ => io::stderr().is_terminal(),
    }
});

/// For a process with a terminal, SIGHUP means that the terminal was closed. Under `nohup` it is meant to outlive that.
fn hangup_stops(stat: &str, status: &str) -> bool {
    // After the program's name: state, parent, group, session, terminal.
    let terminal = stat.rsplit_once(')').and_then(|(_, fields)| fields.split_whitespace().nth(4));
    let ignored = status.lines().find_map(|line| line.strip_prefix("SigIgn:"));
    // SIGHUP is the first signal, and has the lowest bit.
    let is_ignored =
        ignored.and_then(|mask| u64::from_str_radix(mask.trim(), 16).ok()).is_some_and(|mask| mask & 1 == 1);
    terminal.is_some_and(|terminal| terminal != "0") && !is_ignored
}

/// Waits for SIGTERM, SIGINT or a closed terminal, and names the signal.
pub async fn signalled() -> io::Result<&'static str> {
    let mut terminate = signal(SignalKind::terminate())?;
    let mut interrupt = signal(SignalKind::interrupt())?;
    let stops = *HANGUP_STOPS;
    let mut hangup = signal(SignalKind::hangup())?;
    Ok(tokio::select! {
        _ = hangup.recv(), if stops => "SIGHUP",
        _ = terminate.recv() => "SIGTERM",
        _ = interrupt.recv() => "SIGINT",
    })
}

impl Supervisor {
    pub fn new() -> Self {
        Self::default()
    }

    /// Creates the supervisor of one of a process's roles, which stop in turn. `stop_request` is its stop signal.
    pub fn stopped_by(stop_request: CancellationToken) -> Self {
        Self { inner: Arc::new(Inner { stop_request: Some(stop_request), ..Inner::default() }), scope: None }
    }

    /// A handle for a component that may stop before the process does. Its tasks are aborted when `end` is cancelled.
    #[must_use]
    pub fn until(&self, end: CancellationToken) -> Self {
        Self { inner: self.inner.clone(), scope: Some(end) }
    }

    /// Starts a task, on the runtime of the caller. A task that ends with `Ok` before the shutdown has done its work.
    pub fn spawn(&self, spec: TaskSpec, task: impl Future<Output = anyhow::Result<()>> + Send + 'static) {
        self.spawn_boxed(spec, Box::pin(task));
    }

    /// Not generic, because tokio compiles its whole task machinery for each type of future.
    fn spawn_boxed(&self, spec: TaskSpec, task: BoxFuture<'static, anyhow::Result<()>>) {
        let (inner, scope) = (self.inner.clone(), self.scope.clone());
        let tracker = match spec.on_shutdown {
            OnShutdown::Wait => &self.inner.waited,
            OnShutdown::AbortLast => &self.inner.aborted,
        };
        self.inner.running.fetch_add(1, Ordering::Relaxed);
        tracker.spawn(async move {
            // A task of its own, so that a panic unwinds there and is an error here.
            let mut join = tokio::spawn(task);
            let outcome = tokio::select! {
                biased;
                // Check cancellation before the task's result: the task may have failed only because others in its
                // scope were aborted.
                Some(()) = OptionFuture::from(scope.as_ref().map(CancellationToken::cancelled)) => {
                    join.abort();
                    Ok(Ok(()))
                }
                outcome = &mut join => outcome,
                () = inner.abort.cancelled() => {
                    join.abort();
                    join.await
                }
            };
            inner.running.fetch_sub(1, Ordering::Relaxed);
            inner.ended(&spec, outcome);
        });
    }

    /// Cancelled at shutdown: tasks end when they see it.
    pub fn token(&self) -> CancellationToken {
        self.inner.asked.clone()
    }

    /// Asks all tasks to end. [`Supervisor::run_until_shutdown`] then returns.
    pub fn shut_down(&self) {
        self.inner.asked.cancel();
    }

    /// Asks the tasks of [`crate::reload`] to read their files now.
    pub fn reload(&self) {
        self.inner.reloads.send_replace(());
    }

    pub(crate) fn reloads(&self) -> watch::Receiver<()> {
        self.inner.reloads.subscribe()
    }

    /// The error of each reload whose last attempt has failed, by what it reloads.
    pub(crate) fn failed_reloads(&self) -> parking_lot::MutexGuard<'_, BTreeMap<String, String>> {
        self.inner.failed_reloads.lock()
    }

    /// Turns each SIGHUP into a reload, for as long as it is polled.
    async fn reload_at_hangups(&self) -> io::Result<!> {
        if !*HANGUP_STOPS {
            let mut hangup = signal(SignalKind::hangup())?;
            while hangup.recv().await.is_some() {
                self.reload();
            }
        }
        std::future::pending().await
    }

    pub fn running(&self) -> usize {
        self.inner.running.load(Ordering::Relaxed)
    }

    /// [`Supervisor::wait_for_end`], then [`Supervisor::drain`].
    pub async fn run_until_shutdown(&self, drain: Duration) -> io::Result<ExitReason> {
        let reason = self.wait_for_end().await?;
        self.drain(drain).await;
        Ok(self.outcome(reason))
    }

    /// Waits for SIGTERM, SIGINT, a closed terminal, [`Supervisor::shut_down`] or a fatal failure. After a signal all
    /// tasks go on until [`Supervisor::drain`].
    pub async fn wait_for_end(&self) -> io::Result<ExitReason> {
        let signal = async {
            match &self.inner.stop_request {
                Some(stop_request) => {
                    stop_request.cancelled().await;
                    Ok("a shutdown signal")
                }
                None => signalled().await,
            }
        };
        let reason = tokio::select! {
            signal = signal => ExitReason::Signal(signal?),
            () = self.inner.asked.cancelled() => ExitReason::Requested,
            Err(error) = self.reload_at_hangups() => return Err(error),
        };
        let reason = self.outcome(reason);
        tracing::info!(%reason, "shutting down");
        Ok(reason)
    }

    /// The process's exit reason: a fatal failure, even one during shutdown, or else `reason`.
    pub fn outcome(&self, reason: ExitReason) -> ExitReason {
        match self.inner.failed.get() {
            Some(task) => ExitReason::TaskFailed { task: task.clone() },
            None => reason,
        }
    }

    /// Asks all tasks to end, waits at most `drain` for those that want to be waited for, and aborts the rest.
    pub async fn drain(&self, drain: Duration) {
        self.inner.asked.cancel();
        self.inner.waited.close();
        if timeout(drain, self.inner.waited.wait()).await.is_err() {
            tracing::warn!(
                tasks = self.inner.waited.len(),
                "aborting tasks that did not end within the drain deadline"
            );
        }
        self.inner.abort.cancel();
        self.inner.aborted.close();
        let ended = async { tokio::join!(self.inner.waited.wait(), self.inner.aborted.wait()) };
        if timeout(ABORT_GRACE, ended).await.is_err() {
            tracing::warn!("abandoning tasks that are blocking a thread");
        }
    }
}

impl Inner {
    fn ended(&self, spec: &TaskSpec, outcome: Result<anyhow::Result<()>, JoinError>) {
        let error = match outcome {
            Ok(Ok(())) => return,
            Ok(Err(error)) => error,
            Err(join) if join.is_panic() => anyhow::anyhow!("panicked: {}", panic_text(join)),
            // The task was aborted, by the supervisor or because the runtime is shutting down.
            Err(_) => return,
        };
        match spec.on_error {
            OnError::Fatal => {
                tracing::error!(task = %spec.name, error = format!("{error:#}"), "a critical task failed");
                self.failed.get_or_init(|| spec.name.clone().into_owned());
                self.asked.cancel();
            }
            OnError::LogAndEnd => tracing::warn!(task = %spec.name, error = format!("{error:#}"), "a task failed"),
        }
    }
}

pub(crate) fn panic_text(join: JoinError) -> String {
    let payload = match join.try_into_panic() {
        Ok(payload) => payload,
        Err(join) => return join.to_string(),
    };
    match payload.downcast::<String>() {
        Ok(text) => *text,
        Err(payload) => {
            payload.downcast_ref::<&str>().map_or_else(|| "no panic message".to_owned(), |text| (*text).to_owned())
        }
    }
}

#[cfg(test)]
mod tests {
    use std::assert_matches;

    use tokio::sync::oneshot;

    use super::*;

    const DRAIN: Duration = Duration::from_secs(5);

    #[tokio::test]
    async fn a_fatal_error_shuts_the_process_down_and_names_the_task() {
        let supervisor = Supervisor::new();
        supervisor.spawn(TaskSpec::fatal("raft"), async { anyhow::bail!("disk full") });
        let reason = timeout(DRAIN, supervisor.run_until_shutdown(DRAIN)).await.unwrap().unwrap();
        assert_matches!(&reason, ExitReason::TaskFailed { task } if task == "raft");
        assert_eq!(reason.exit_code(), 1);
    }

    #[test]
    fn sighup_stops_only_a_process_with_a_terminal_and_without_nohup() {
        let stat = |terminal: u32| format!("7 (a (b) 0 c) S 1 7 7 {terminal} 7 4194304");
        assert!(hangup_stops(&stat(34816), "SigIgn:\t0000000000001000"));
        assert!(!hangup_stops(&stat(34816), "SigIgn:\t0000000000001001"));
        assert!(!hangup_stops(&stat(0), "SigIgn:\t0000000000001000"));
    }

    #[tokio::test]
    async fn sighup_triggers_a_reload_or_a_graceful_shutdown() {
        let supervisor = Supervisor::new();
        let mut reloads = supervisor.reloads();
        let (ending, ends) = (supervisor.clone(), oneshot::channel());
        let running = tokio::spawn(async move { ends.0.send(ending.run_until_shutdown(DRAIN).await.unwrap()) });
        // Wait until the SIGHUP handler is installed, or the signal would kill the test.
        tokio::task::yield_now().await;
        while fs::read_to_string("/proc/self/status").unwrap().lines().all(|line| !is_caught(line)) {
            tokio::task::yield_now().await;
        }
        let id = std::process::id().to_string();
        assert!(std::process::Command::new("kill").args(["-HUP", &id]).status().unwrap().success());
        let mut expected = "received SIGHUP";
        if !*HANGUP_STOPS {
            timeout(DRAIN, reloads.changed()).await.unwrap().unwrap();
            supervisor.shut_down();
            expected = "asked to shut down";
        }
        assert_eq!(timeout(DRAIN, ends.1).await.unwrap().unwrap().to_string(), expected);
        running.await.unwrap().unwrap();
    }

    /// Whether this line of `/proc/self/status` shows that SIGHUP is caught.
    fn is_caught(line: &str) -> bool {
        let mask = line.strip_prefix("SigCgt:").and_then(|mask| u64::from_str_radix(mask.trim(), 16).ok());
        mask.is_some_and(|mask| mask & 1 == 1)
    }

    #[tokio::test]
    async fn a_panic_counts_as_an_error() {
        let supervisor = Supervisor::new();
        supervisor.spawn(TaskSpec::fatal("boom"), async { panic!("on purpose") });
        let reason = timeout(DRAIN, supervisor.run_until_shutdown(DRAIN)).await.unwrap().unwrap();
        assert_eq!(reason.exit_code(), 1);
    }

    #[tokio::test]
    async fn a_non_fatal_error_ends_only_its_task() {
        let supervisor = Supervisor::new();
        let (sender, ended) = oneshot::channel::<()>();
        supervisor.spawn(TaskSpec::log_and_end("one connection"), async move {
            let _sender = sender;
            anyhow::bail!("reset by peer")
        });
        assert!(ended.await.is_err());
        assert!(!supervisor.token().is_cancelled());
        supervisor.shut_down();
        assert_matches!(supervisor.run_until_shutdown(DRAIN).await.unwrap(), ExitReason::Requested);
    }

    #[tokio::test]
    async fn shutdown_waits_for_draining_tasks_and_then_aborts_the_others() {
        let supervisor = Supervisor::new();
        let (drained, mut saw_drained) = oneshot::channel();
        let (aborted, saw_aborted) = oneshot::channel::<()>();
        let (token, gate) = (supervisor.token(), tokio::sync::Semaphore::new(0));
        supervisor.spawn(TaskSpec::fatal("drains"), async move {
            token.cancelled().await;
            let _ = drained.send(());
            Ok(())
        });
        supervisor.spawn(TaskSpec::fatal("goes on").abort_last(), async move {
            let _aborted = aborted;
            let _never = gate.acquire().await;
            Ok(())
        });
        assert_eq!(supervisor.running(), 2);
        supervisor.shut_down();
        let reason = timeout(DRAIN, supervisor.run_until_shutdown(DRAIN)).await.unwrap().unwrap();
        assert_matches!(reason, ExitReason::Requested);
        assert!(saw_drained.try_recv().is_ok());
        assert!(saw_aborted.await.is_err());
        assert_eq!(supervisor.running(), 0);
    }

    #[tokio::test]
    async fn a_task_that_ignores_the_shutdown_is_aborted_at_the_deadline() {
        let supervisor = Supervisor::new();
        supervisor.spawn(TaskSpec::fatal("deaf"), std::future::pending());
        supervisor.shut_down();
        let reason = timeout(DRAIN, supervisor.run_until_shutdown(Duration::from_millis(20))).await.unwrap().unwrap();
        assert_eq!(reason.exit_code(), 0);
    }
}
