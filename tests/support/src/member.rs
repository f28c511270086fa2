//! One process of a cluster.

use std::{
    fmt,
    fs::{self, OpenOptions},
    path::{Path, PathBuf},
    process::{Child, Command, ExitStatus, Stdio},
    time::{Duration, Instant},
};

/// What a failed test prints of each log.
const TAIL_LINES: usize = 15;

/// Which process. Nodes, routers and workers are counted from 1, as in the configuration.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub enum Member {
    Postgres,
    /// A second Postgres, which plays back what the first one has written.
    Standby,
    Redis,
    Node(u32),
    Router(u32),
    Worker(u32),
}

impl Member {
    /// Whether it is one of our own processes.
    pub const fn is_ours(self) -> bool {
        matches!(self, Self::Node(_) | Self::Router(_) | Self::Worker(_))
    }
}

impl fmt::Display for Member {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Postgres => f.write_str("postgres"),
            Self::Standby => f.write_str("standby"),
            Self::Redis => f.write_str("redis"),
            Self::Node(id) => write!(f, "node-{id}"),
            Self::Router(id) => write!(f, "router-{id}"),
            Self::Worker(id) => write!(f, "worker-{id}"),
        }
    }
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Signal {
    /// This and `Interrupt` ask the process to stop.
    Terminate,
    Interrupt,
    /// Of Postgres: ends at once, as in a crash.
    Quit,
    /// Freezes the process, as a long pause of its machine would.
    Stop,
    Continue,
}

impl Signal {
    const fn name(self) -> &'static str {
        match self {
            Self::Terminate => "TERM",
            Self::Interrupt => "INT",
            Self::Quit => "QUIT",
            Self::Stop => "STOP",
            Self::Continue => "CONT",
        }
    }
}

/// A running process and where its output goes.
#[derive(Debug)]
pub struct Process {
    child: Child,
}

impl Process {
    /// Starts it in the cluster's folder (which is how the watchdog finds it), its output appended to the log.
    pub fn spawn(mut command: Command, folder: &Path, log: &Path) -> Self {
        let output = OpenOptions::new().create(true).append(true).open(log).expect("a log can be opened");
        let errors = output.try_clone().expect("a file handle can be cloned");
        let child = command
            .current_dir(folder)
            .stdin(Stdio::null())
            .stdout(output)
            .stderr(errors)
            .spawn()
            .unwrap_or_else(|error| panic!("cannot start {command:?}: {error}"));
        Self { child }
    }

    pub fn pid(&self) -> u32 {
        self.child.id()
    }

    /// `Some` once it has ended.
    pub fn exit_status(&mut self) -> Option<ExitStatus> {
        self.child.try_wait().expect("a child can be waited for")
    }

    pub fn signal(&self, signal: Signal) {
        // The shell's own kill: no program needed, and no unsafe code.
        let status = Command::new("sh")
            .args(["-c", &format!("kill -{} {}", signal.name(), self.child.id())])
            .stderr(Stdio::null())
            .status()
            .expect("a shell starts");
        // It fails only where the process has ended already, which is no harm: it is not reaped yet, so the pid is ours.
        let _ = status;
    }

    pub fn kill(&mut self) -> ExitStatus {
        let _ = self.child.kill();
        self.child.wait().expect("a killed child can be waited for")
    }

    /// Waits for the end; `None` where it does not come in time.
    pub async fn end_within(&mut self, limit: Duration) -> Option<ExitStatus> {
        let start = Instant::now();
        loop {
            let status = self.exit_status();
            if status.is_some() || start.elapsed() > limit {
                return status;
            }
            tokio::time::sleep(Duration::from_millis(5)).await;
        }
    }
}

/// A binary of this workspace, where cargo puts it: in the folder of the running program's profile.
pub fn binary(name: &str) -> PathBuf {
    let path = profile_folder().join(name);
    assert!(path.is_file(), "{} is not built: run scripts/test, or first cargo build --workspace", path.display());
    path
}

/// Of `target/debug/build/PACKAGE/HASH/out/test`, and of `target/debug/binary`: `target/debug`.
fn profile_folder() -> PathBuf {
    let own = std::env::current_exe().expect("a process knows its own path");
    let folder = own.parent().expect("it lies in a folder");
    let build = folder.ancestors().nth(3).filter(|build| folder.ends_with("out") && build.ends_with("build"));
    build.and_then(Path::parent).unwrap_or(folder).to_owned()
}

/// The build's folder: `target`.
pub fn target_folder() -> PathBuf {
    profile_folder().parent().expect("a profile's folder lies in the build's").to_owned()
}

pub fn kept_logs_folder() -> PathBuf {
    target_folder().join("test-logs")
}

/// Keeps the files of a failed test, and prints the end of our own processes' logs.
pub fn keep_logs(files: impl IntoIterator<Item = PathBuf>) {
    // Test threads carry the test's name.
    let test = std::thread::current().name().unwrap_or("unnamed").replace("::", ".");
    let kept = kept_logs_folder().join(test);
    let _ = fs::remove_dir_all(&kept);
    let _ = fs::create_dir_all(&kept);
    for file in files {
        let (Some(name), Ok(text)) = (file.file_name(), fs::read_to_string(&file)) else { continue };
        let _ = fs::write(kept.join(name), &text);
        let lines: Vec<&str> = text.lines().collect();
        if text.contains(r#""process":"#) {
            eprintln!(
                "--- the end of {}\n{}",
                name.display(),
                lines[lines.len().saturating_sub(TAIL_LINES)..].join("\n")
            );
        }
    }
    eprintln!("--- all logs are kept in {}", kept.display());
}

pub fn is_error(line: &str) -> bool {
    line.contains(r#""level":"ERROR""#) || line.contains(" ERROR ") || line.contains("panicked at")
}
