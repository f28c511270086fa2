//! A whole cluster under test.

pub(crate) mod app_ids;
mod bucket;
mod builder;
mod clock;
pub(crate) mod ctl;
mod faults;
mod inherited;
mod releases;
mod sign_ins;
mod telemetry;

use std::{
    collections::BTreeMap,
    ffi::OsStr,
    fs,
    net::SocketAddr,
    path::{Path, PathBuf},
    process::Command,
};

use parking_lot::Mutex;
use serde_json::json;
use tertulia_shard_map::UserId;
use tertulia_wire::client::Format;
use tokio_postgres::{NoTls, config::TargetSessionAttrs};

use bucket::Bucket;
pub use builder::{Builder, SLOTS};
use clock::Clock;
pub use inherited::Inherited;
use releases::Earlier;

use crate::{
    Client, Hosts, HttpResponse, Member, client, config,
    config::{Addresses, Shape},
    eventually, http,
    member::{Process, binary},
    ports::PortBlock,
    postgres,
    postgres::PostgresFolder,
    watchdog::Watchdog,
};

/// A running cluster. Dropping it kills every process and removes its folder; the logs are kept under
/// `target/test-logs` where the test is failing.
#[derive(Debug)]
pub struct Cluster {
    shape: Shape,
    settings: Vec<(String, String)>,
    addresses: Addresses,
    postgres: PostgresFolder,
    /// The DSNs of the stores that are not in the cluster's own Postgres.
    elsewhere: BTreeMap<u32, String>,
    hosts: Option<Hosts>,
    bucket: Option<Bucket>,
    clock: Option<Clock>,
    /// Whether routers join by address.
    routers_join: bool,
    /// Where the cluster began with an earlier release.
    earlier: Option<Earlier>,
    running: Mutex<BTreeMap<Member, Process>>,
    folder: PathBuf,
    watchdog: Option<Watchdog>,
    ports: PortBlock,
}

/// A development user who has signed in.
#[derive(Debug, Clone)]
pub struct Login {
    pub token: String,
    pub user: UserId,
    pub name: String,
}

impl Login {
    pub(crate) fn of(response: &HttpResponse) -> Self {
        assert_eq!(response.status, 200, "the sign-in: {}", response.body);
        let answer = response.json();
        let text = |value: &serde_json::Value| value.as_str().unwrap_or_else(|| panic!("odd: {answer}")).to_owned();
        Self {
            token: text(&answer["token"]),
            user: text(&answer["user"]["user_id"]).parse().expect("a user id"),
            name: text(&answer["user"]["name"]),
        }
    }
}

impl Cluster {
    pub fn builder() -> Builder {
        Builder::default()
    }

    // --- where things are ---

    pub fn config_path(&self) -> PathBuf {
        self.folder.join("cluster.toml")
    }

    pub fn folder(&self) -> &Path {
        &self.folder
    }

    pub fn members(&self) -> Vec<Member> {
        self.addresses.main.keys().copied().collect()
    }

    pub fn router_url(&self, router: u32) -> String {
        format!("http://{}", self.address(Member::Router(router)))
    }

    pub fn ws_url(&self, router: u32) -> String {
        format!("ws://{}/v1/ws", self.address(Member::Router(router)))
    }

    /// The origin of the S3 server of [`Builder::with_bucket`].
    pub fn bucket_url(&self) -> String {
        format!("http://{}", self.bucket.as_ref().expect("the cluster was built with a bucket").address)
    }

    /// A router's client port, a node's admin port, or the server's own.
    pub fn address(&self, member: Member) -> SocketAddr {
        self.addresses.of(member)
    }

    pub fn dsn(&self, store: u32) -> String {
        self.elsewhere.get(&store).cloned().unwrap_or_else(|| config::store_dsn(store, &self.addresses))
    }

    /// Writes pid files as `scripts/up` does, in a folder `run`: the load generators find the processes by them.
    pub fn write_pid_files(&self) {
        let run = self.folder.join("run");
        fs::create_dir_all(&run).expect("a folder can be made");
        for member in self.members() {
            fs::write(run.join(format!("{member}.pid")), format!("{}\n", self.pid(member))).expect("it can be written");
        }
    }

    /// Gives the configuration one more node, and the node its certificate. It does not run yet, and is no part of the cluster.
    pub fn configure_node(&mut self, home_store: u32) -> Member {
        self.shape.nodes += 1;
        let id = self.shape.nodes;
        self.addresses.add_node(id, &mut self.ports);
        let mut text = fs::read_to_string(self.config_path()).expect("the configuration can be read");
        text += &config::node_section(id, home_store, &self.addresses);
        fs::write(self.config_path(), text).expect("the configuration can be written");
        self.expect_ctl(&["pki"]);
        Member::Node(id)
    }

    // --- talking to it ---

    pub async fn get(&self, member: Member, path: &str) -> std::io::Result<HttpResponse> {
        http::request(self.address(member), "GET", path, None).await
    }

    /// With a bearer token.
    pub async fn ask_as(
        &self,
        token: &str,
        member: Member,
        method: &str,
        path: &str,
        json_body: Option<&str>,
    ) -> std::io::Result<HttpResponse> {
        http::authorized(self.address(member), token, method, path, json_body).await
    }

    pub async fn post(&self, member: Member, path: &str, json_body: &str) -> std::io::Result<HttpResponse> {
        http::request(self.address(member), "POST", path, Some(json_body)).await
    }

    /// Signs a development user in, at the first router that answers. `id:TEXT` is the user whose id is that text.
    pub async fn login(&self, name: &str) -> Login {
        if let Some(id) = name.strip_prefix("id:") {
            return self.login_with_id(id);
        }
        let body = serde_json::json!({ "name": name }).to_string();
        let response = eventually("the sign-in", async || {
            for router in 1..=self.shape.routers {
                let response = is_final(self.post(Member::Router(router), "/v1/dev/login", &body).await);
                if response.is_some() {
                    return response;
                }
            }
            None
        })
        .await;
        Login::of(&response)
    }

    /// Somebody with an Android phone, whose token for notifications is the name.
    pub async fn login_with_phone(&self, name: &str) -> Login {
        let login = self.login(name).await;
        let phone = json!({ "token": name, "platform": "android", "app_version": "4.2.0" }).to_string();
        let path = "/v1/devices/register";
        let answer = eventually("the phone to be known", async || {
            is_final(self.ask_as(&login.token, Member::Router(1), "POST", path, Some(&phone)).await)
        })
        .await;
        assert_eq!(answer.status, 200, "{}", answer.body);
        login
    }

    pub async fn token(&self, name: &str) -> String {
        self.login(name).await.token
    }

    /// A session of this development user on this router, in JSON, with `hello` done.
    pub async fn connect(&self, router: u32, name: &str) -> Client {
        self.connect_as(router, name, Format::Json).await
    }

    pub async fn connect_as(&self, router: u32, name: &str, format: Format) -> Client {
        let login = self.login(name).await;
        let mut client = Client::connect(&self.ws_url(router), format).await;
        client.hello(client::hello(&login.token)).await;
        client
    }

    /// A database connection to a store; lives until the client is dropped.
    pub async fn sql(&self, store: u32) -> tokio_postgres::Client {
        let connected = match self.elsewhere.get(&store) {
            Some(dsn) => connect_to_primary(dsn).await,
            None => self.sql_database(&config::store_database(store)).await,
        };
        connected.unwrap_or_else(|error| panic!("store {store}: {error}"))
    }

    /// The same to what the standby has of it.
    pub async fn sql_of_standby(&self, store: u32) -> tokio_postgres::Client {
        let connected = self.sql_at(Member::Standby, &config::store_database(store)).await;
        connected.unwrap_or_else(|error| panic!("store {store} of the standby: {error}"))
    }

    async fn sql_database(&self, database: &str) -> Result<tokio_postgres::Client, tokio_postgres::Error> {
        self.sql_at(Member::Postgres, database).await
    }

    async fn sql_at(&self, server: Member, database: &str) -> Result<tokio_postgres::Client, tokio_postgres::Error> {
        let mut config = tokio_postgres::Config::new();
        let address = self.address(server);
        config.host(address.ip().to_string()).port(address.port()).user(postgres::USER).dbname(database);
        let (client, connection) = config.connect(NoTls).await?;
        tokio::spawn(connection);
        Ok(client)
    }

    // --- inside ---

    pub fn log_path(&self, member: Member) -> PathBuf {
        self.folder.join("log").join(format!("{member}.log"))
    }

    fn command(&self, member: Member) -> Command {
        let (name, id) = match member {
            Member::Postgres => {
                let host = self.hosts.as_ref().map(|hosts| hosts.enter(member));
                return host.map_or_else(|| self.postgres.server(), |host| self.postgres.server_on(host));
            }
            Member::Standby => return self.postgres.standby(),
            Member::Redis => {
                let mut command = self.program(member, "redis-server");
                let address = self.address(member);
                let (ip, port) = (address.ip().to_string(), address.port().to_string());
                command.args(["--bind", &ip, "--port", &port, "--save", "", "--protected-mode", "no"]);
                // Redis persists nothing, unless the cluster has inherited its data from an earlier release.
                let inherited = self.folder.join(inherited::REDIS);
                if inherited.is_dir() {
                    command.args(["--appendonly", "yes", "--dir"]).arg(inherited);
                }
                return command;
            }
            Member::Node(id) => ("tertulia-node", id),
            Member::Router(id) => ("tertulia-router", id),
            Member::Worker(id) => ("tertulia-worker", id),
        };
        let mut command = self.program(member, self.binary_of(member, name));
        self.configure(&mut command);
        if let (Member::Node(_) | Member::Router(_), Some(clock)) = (member, &self.clock) {
            clock.apply(&mut command);
        }
        if let (Member::Router(_), Some(bucket)) = (member, &self.bucket) {
            bucket.configure(&mut command);
        }
        match self.addresses.admin.get(&member).filter(|_| self.routers_join) {
            Some(admin) => {
                let seeds = Vec::from_iter(self.addresses.cluster.values().map(ToString::to_string)).join(",");
                command.args(["--join", &seeds, "--set", &format!("join.client_address={}", self.address(member))]);
                command.args(["--set", &format!("join.router_admin_port={}", admin.port())])
            }
            None => command.args(["--id", &id.to_string()]),
        };
        for (key, value) in &self.settings {
            command.arg("--set").arg(format!("{key}={value}"));
        }
        command
    }

    /// One of our binaries, told of this cluster and of nothing else, in its folder.
    pub fn binary(&self, name: &str) -> Command {
        self.configured(&binary(name))
    }

    fn configured(&self, program: &Path) -> Command {
        let mut command = Command::new(program);
        self.configure(&mut command);
        self.clock.iter().for_each(|clock| clock.apply(&mut command));
        command
    }

    /// The program on the member's host.
    fn program(&self, member: Member, program: impl AsRef<OsStr>) -> Command {
        let Some(hosts) = self.hosts.as_ref().filter(|hosts| hosts.has(member)) else { return Command::new(program) };
        let mut command = hosts.enter(member);
        command.arg(program);
        command
    }

    fn configure(&self, command: &mut Command) {
        command.current_dir(&self.folder).arg("--config").arg(self.config_path());
        for (variable, _) in std::env::vars_os() {
            if variable.to_string_lossy().starts_with("TERTULIA__") {
                command.env_remove(variable);
            }
        }
    }

    fn expect_ctl(&self, arguments: &[&str]) {
        let output = self.first_binary("tertuliactl").args(arguments).output().expect("tertuliactl starts");
        let errors = String::from_utf8_lossy(&output.stderr);
        assert!(output.status.success(), "tertuliactl {}: {errors}", arguments.join(" "));
    }
}

impl Drop for Cluster {
    fn drop(&mut self) {
        if std::thread::panicking() {
            self.keep_logs();
        }
        // Kills everything, then removes the folder.
        drop(self.watchdog.take());
        for process in self.running.lock().values_mut() {
            process.kill();
        }
    }
}

pub async fn connect_to_primary(dsn: &str) -> Result<tokio_postgres::Client, tokio_postgres::Error> {
    let mut config: tokio_postgres::Config = dsn.parse()?;
    config.target_session_attrs(TargetSessionAttrs::ReadWrite);
    let (client, connection) = config.connect(NoTls).await?;
    tokio::spawn(connection);
    Ok(client)
}

/// `None` after a connection error or a 503, which a client would retry.
fn is_final(answer: std::io::Result<HttpResponse>) -> Option<HttpResponse> {
    answer.ok().filter(|answer| answer.status != 503)
}
