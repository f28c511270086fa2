//! `tertulia-server container`, as a platform runs it: with variables, a port and an empty folder.

use std::{
    fs,
    net::{Ipv4Addr, SocketAddr},
    path::{Path, PathBuf},
    process::{Command, ExitStatus, Output},
    sync::atomic::{AtomicU32, Ordering},
    time::Duration,
};

use jsonwebtoken::{EncodingKey, Header};
use serde_json::json;

use crate::{
    Cluster, PortBlock, binary, eventually_within, http,
    member::{Process, Signal, is_error},
};

const SECRET: &str = "the secret with which the app signs its tokens";
/// A first start creates the schema.
const START_LIMIT: Duration = Duration::from_secs(90);

pub struct Container {
    pub address: SocketAddr,
    folder: PathBuf,
    variables: Vec<(String, String)>,
    process: Process,
    _ports: PortBlock,
}

impl Container {
    /// Starts one on the cluster's first database. `more` adds or replaces variables; an empty value removes one.
    pub fn start(servers: &Cluster, more: &[(&str, &str)]) -> Self {
        let mut ports = PortBlock::reserve();
        let address = SocketAddr::from((Ipv4Addr::LOCALHOST, ports.take()));
        // Not named by the port, which a later container can get again.
        static STARTED: AtomicU32 = AtomicU32::new(1);
        let folder = servers.folder().join(format!("container-{}", STARTED.fetch_add(1, Ordering::Relaxed)));
        fs::create_dir_all(&folder).expect("a folder can be made");
        let (port, dsn, data) = (address.port().to_string(), servers.dsn(1), folder.display().to_string());
        let usual = [
            ("PORT", port.as_str()),
            ("DATABASE_URL", &dsn),
            ("TERTULIA_DATA", &data),
            ("TERTULIA__AUTH__ISSUERS__APP__SECRET", SECRET),
            ("TERTULIA__CLUSTER__SLOTS", "8"),
            ("TERTULIA__LIMITS__ENABLED", "false"),
        ];
        let usual = usual.iter().filter(|(name, _)| more.iter().all(|(other, _)| other != name));
        let given = usual.chain(more).filter(|(_, value)| !value.is_empty());
        let variables: Vec<_> = given.map(|&(name, value)| (name.to_owned(), value.to_owned())).collect();
        let process = spawn(&folder, &variables);
        Self { address, folder, variables, process, _ports: ports }
    }

    /// A token that every container accepts.
    pub fn token(user: &str) -> String {
        let claims = json!({ "sub": user, "exp": u32::MAX });
        let key = EncodingKey::from_secret(SECRET.as_bytes()).expect("the secret is not empty");
        jsonwebtoken::encode(&Header::default(), &claims, &key).expect("claims can be signed")
    }

    /// The configuration that it has written for itself.
    pub fn config_path(&self) -> PathBuf {
        self.folder.join("container/cluster.toml")
    }

    pub fn ws_url(&self) -> String {
        format!("ws://{}/v1/ws", self.address)
    }

    /// The platform's health check.
    pub async fn is_ready(&self) -> bool {
        http::request(self.address, "GET", "/health/ready", None).await.is_ok_and(|it| it.status == 200)
    }

    pub async fn ready(self) -> Self {
        self.wait_ready().await;
        self
    }

    pub async fn wait_ready(&self) {
        eventually_within("the container", START_LIMIT, async || self.is_ready().await.then_some(())).await;
    }

    /// Whether it is live, and unready because another holds the store.
    pub async fn is_displaced(&self) -> bool {
        let ask = async |path| http::request(self.address, "GET", path, None).await;
        ask("/health/ready").await.is_ok_and(|it| it.status == 503 && it.body.contains("another container"))
            && ask("/health/live").await.is_ok_and(|it| it.status == 200)
    }

    /// Runs a program as from a shell in the container.
    pub async fn exec(&self, program: &str, arguments: &[&str]) -> Output {
        let mut command = command(program, &self.variables);
        command.args(arguments).current_dir(&self.folder);
        tokio::task::spawn_blocking(move || command.output()).await.expect("no panic").expect("it starts")
    }

    pub fn freeze(&self) {
        self.process.signal(Signal::Stop);
    }

    pub fn wake(&self) {
        self.process.signal(Signal::Continue);
    }

    pub fn kill(&mut self) {
        self.process.kill();
    }

    /// Kills it, and starts it again with the files that it has left.
    pub fn restart(&mut self) {
        self.kill();
        self.process = spawn(&self.folder, &self.variables);
    }

    pub async fn terminate(&mut self) -> ExitStatus {
        self.process.signal(Signal::Terminate);
        self.ended().await
    }

    pub async fn ended(&mut self) -> ExitStatus {
        self.process.end_within(START_LIMIT).await.unwrap_or_else(|| panic!("it does not end: {}", self.log()))
    }

    pub fn log(&self) -> String {
        fs::read_to_string(log_of(&self.folder)).expect("it has a log")
    }

    pub fn errors(&self) -> Vec<String> {
        self.log().lines().filter(|line| is_error(line)).map(str::to_owned).collect()
    }
}

impl Drop for Container {
    fn drop(&mut self) {
        self.kill();
    }
}

fn command(program: &str, variables: &[(String, String)]) -> Command {
    let mut command = Command::new(binary(program));
    command.env_clear().envs(variables.iter().cloned());
    command
}

fn spawn(folder: &Path, variables: &[(String, String)]) -> Process {
    let mut command = command("tertulia-server", variables);
    command.arg("container");
    Process::spawn(command, folder, &log_of(folder))
}

/// Beside the cluster's logs, which a failed test keeps.
fn log_of(folder: &Path) -> PathBuf {
    folder.with_file_name("log").join(folder.file_name().expect("it has a name")).with_extension("log")
}
