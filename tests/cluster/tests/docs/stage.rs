//! Where a page runs: a copy of the checkout, with the programs of this build and a small `cluster.toml` on free ports.

use std::{
    env,
    fs::{self, File},
    os::unix::fs::{PermissionsExt as _, symlink},
    path::{Path, PathBuf},
    process::{Command, Stdio},
};

use tertulia_test_support::{GuardedFolder, binary, target_folder};

use crate::{
    page::{Marker, Page, checkout_files, root},
    ports::{self, Ports},
    shell,
};

pub const PROGRAMS: [&str; 7] = [
    "tertulia",
    "tertulia-bucket",
    "tertulia-node",
    "tertulia-router",
    "tertulia-server",
    "tertulia-worker",
    "tertuliactl",
];

/// Few slots start quickly; long timeouts keep a loaded machine from failing nodes over.
const SETTINGS: [(&str, u32); 5] = [
    ("slots", 8),
    ("node_timeout_ms", 4_000),
    ("raft_heartbeat_ms", 150),
    ("raft_election_min_ms", 450),
    ("raft_election_max_ms", 900),
];

/// Folders of `target` that `scripts/test` fills, and pages may read.
const TOOLS: [&str; 3] = ["bindings", "python-tools", "socketio-clients"];

const PAGE_LIMIT_SECONDS: u32 = 200;
const OUTPUT_LINES_SHOWN: usize = 40;
const BLOCK_BEGINS: &str = "--- block at ";
const PAGE_ENDS: &str = "--- end of page";

const PRELUDE: &str = r#"
set -Eeuo pipefail
trap 'echo "${BASH_SOURCE[0]:-}:$LINENO: exit code $? from: $BASH_COMMAND" >&2' ERR
cluster_is_up() { [[ -e $STAGE/checkout/.tertulia/run/postgres.pid ]] || "$STAGE/checkout/scripts/up"; }
"#;

pub struct Stage {
    // Dropped first: the ports are free once its processes are dead.
    folder: GuardedFolder,
    ports: Ports,
}

impl Stage {
    pub fn new() -> Self {
        let mut stage = Self { folder: GuardedFolder::create(), ports: Ports::reserve() };
        let (from, to) = (root(), stage.checkout());
        for file in checkout_files() {
            fs::create_dir_all(to.join(&file).parent().unwrap()).unwrap();
            fs::copy(from.join(&file), to.join(&file)).unwrap_or_else(|error| panic!("{file}: {error}"));
        }
        stage.configure();
        stage.install_programs();
        stage
    }

    fn checkout(&self) -> PathBuf {
        self.folder.path().join("checkout")
    }

    fn programs(&self) -> PathBuf {
        self.checkout().join("target/release")
    }

    fn configure(&mut self) {
        let path = self.checkout().join("cluster.toml");
        let shipped = fs::read_to_string(&path).unwrap();
        self.ports.learn(&shipped);
        let mut lines: Vec<String> = self.ports.replace(&shipped).lines().map(str::to_owned).collect();
        for (key, value) in SETTINGS {
            let line = lines.iter_mut().find(|line| line.starts_with(&format!("#{key} = ")));
            *line.unwrap_or_else(|| panic!("cluster.toml has no {key}")) = format!("{key} = {value}");
        }
        fs::write(path, lines.join("\n") + "\n").unwrap();
        // It must agree with cluster.toml.
        let scrapes = self.checkout().join("deploy/prometheus/prometheus.yml");
        fs::write(&scrapes, self.ports.replace(&fs::read_to_string(&scrapes).unwrap())).unwrap();
    }

    fn install_programs(&self) {
        let programs = self.programs();
        fs::create_dir_all(&programs).unwrap();
        for name in PROGRAMS.into_iter().filter(|name| *name != "tertulia") {
            symlink(binary(name), programs.join(name)).unwrap();
        }
        for name in TOOLS {
            symlink(target_folder().join(name), self.checkout().join("target").join(name)).unwrap();
        }
        // Programs in JavaScript find socket.io-client there.
        symlink(target_folder().join("socketio-clients/node_modules"), self.folder.path().join("node_modules"))
            .unwrap();

        // The terminal client has the default router's address built in.
        let router = self.ports.replace("ws://127.0.0.1:8001/v1/ws");
        let add_router = format!(r#"[[ " $*" == *" --router"* ]] || set -- --router {router} "$@""#);
        wrapper(&programs.join("tertulia"), &format!("{add_router}\nexec '{}' \"$@\"", binary("tertulia").display()));
        wrapper(&programs.join("python3"), &format!("exec '{}' \"$@\"", python()));
        wrapper(&programs.join("cargo"), "echo 'pages do not build: mark the block `not run` or `tested`' >&2; exit 1");
    }

    /// Runs the page's blocks; returns what they printed, or the failure with its line and the end of the output.
    pub fn run(&mut self, page: &Page) -> Result<String, String> {
        let (folder, script) = (self.folder.path().to_owned(), self.script(page));
        // Under the page's name, so that bash's own messages name the page.
        let path = folder.join("pages").join(&page.path);
        fs::create_dir_all(path.parent().unwrap()).unwrap();
        fs::write(&path, script).unwrap();
        // Not a pipe: processes in the background would keep it open.
        let log = File::create(folder.join("output")).unwrap();
        let mut bash = Command::new("timeout");
        bash.args(["--verbose", "--foreground", "--kill-after=5", &PAGE_LIMIT_SECONDS.to_string(), "bash", "-c"]);
        bash.arg(format!("{PRELUDE}source '{}'", path.display()));
        self.set_environment(&mut bash);
        let status = bash.stdin(Stdio::null()).stdout(log.try_clone().unwrap()).stderr(log).status().unwrap();

        let output = String::from_utf8_lossy(&fs::read(folder.join("output")).unwrap()).into_owned();
        let output = output.replace(&format!("{}/pages/", folder.display()), "");
        if status.success() && output.contains(PAGE_ENDS) {
            return Ok(output);
        }
        let last_block = output.rsplit(BLOCK_BEGINS).next().unwrap();
        let (place, printed) = last_block.split_once('\n').unwrap_or((&page.path, last_block));
        let lines: Vec<&str> = printed.lines().collect();
        let shown = lines[lines.len().saturating_sub(OUTPUT_LINES_SHOWN)..].join("\n");
        Err(format!("{place}: this block ended the page ({status}). Its output:\n{shown}\n"))
    }

    /// Each command is on the line that it has in the page; the opening fences become the harness's own steps.
    fn script(&mut self, page: &Page) -> String {
        let is_file = |marker: &Option<Marker>| matches!(marker, Some(Marker::File(_)));
        let blocks: Vec<_> = page.blocks.iter().filter(|block| block.is_run() || is_file(&block.marker)).collect();
        blocks.iter().for_each(|block| self.ports.learn(&block.text));
        let mut lines = Vec::new();
        for block in blocks {
            lines.resize(block.line - 1, String::new());
            let (text, begin) =
                (self.ports.replace(&block.text), format!("echo '{BLOCK_BEGINS}{}:{}'", page.path, block.line));
            if let Some(Marker::File(name)) = &block.marker {
                let saved = self.folder.path().join(format!("block-{}", block.line));
                fs::write(&saved, text).unwrap();
                lines.push(format!("{begin}; install -D '{}' '{name}'", saved.display()));
                continue;
            }
            lines.push(if needs_a_cluster(&block.text) { format!("{begin}; cluster_is_up") } else { begin });
            lines.extend(text.lines().map(str::to_owned));
        }
        lines.push(format!("echo '{PAGE_ENDS}'\n"));
        lines.join("\n")
    }

    fn set_environment(&self, command: &mut Command) {
        for (name, _) in env::vars_os().filter(|(name, _)| name.to_string_lossy().starts_with("TERTULIA_")) {
            command.env_remove(name);
        }
        let path = format!("{}:{}", self.programs().display(), env::var("PATH").unwrap());
        command.current_dir(self.checkout()).env("STAGE", self.folder.path()).env("PATH", path);
        command.env("TERTULIA_BIN", self.programs());
        command.env("TERTULIA_BUCKET_PORT", self.ports.replace(&ports::BUCKET.to_string()));
        command.env("XDG_DATA_HOME", self.folder.path().join("share")).env("no_proxy", "127.0.0.1,localhost");
        // What `mktemp` makes goes with the stage.
        command.env("TMPDIR", self.folder.path()).env_remove("CARGO_TARGET_DIR");
    }
}

impl Drop for Stage {
    /// The folder's guard kills all processes, but a killed Postgres would leave its segments in `/dev/shm`.
    fn drop(&mut self) {
        let stop = "source scripts/lib/base.sh; DATA=.tertulia; stop_process postgres QUIT; stop_process standby QUIT";
        let _ = Command::new("bash").args(["-c", stop]).current_dir(self.checkout()).output();
    }
}

/// Whether the cluster is started before the block, if it is not up: an earlier block may have stopped it.
fn needs_a_cluster(block: &str) -> bool {
    let signs = ["scripts/", "tertulia", ":800", ":720", ":730", "python3", "node ", "psql", "redis-cli"];
    let starts_it = shell::commands(block).first().is_some_and(|first| first.words[0] == "scripts/up");
    !starts_it && signs.iter().any(|sign| block.contains(sign))
}

fn wrapper(path: &Path, body: &str) {
    fs::write(path, format!("#!/usr/bin/env bash\n{body}\n")).unwrap();
    fs::set_permissions(path, fs::Permissions::from_mode(0o755)).unwrap();
}

/// An interpreter with the package `websockets`. Debian's sees what apt installed, whatever is first in the path.
fn python() -> String {
    let locate =
        |python| Command::new(python).args(["-c", "import sys, websockets; print(sys.executable)"]).output().ok();
    let found = ["/usr/bin/python3", "python3"].into_iter().filter_map(locate).find(|output| output.status.success());
    let found = found.expect("no python3 with the package websockets: run scripts/test, which installs it");
    String::from_utf8(found.stdout).unwrap().trim().to_owned()
}
