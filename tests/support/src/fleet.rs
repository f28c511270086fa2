//! Machines whose processes join by address, as an operator would set them up: each is a [host](crate::Hosts) with a folder of its
//! own, and all have the same `cluster.toml`, which names no process and no store.
//!
//! Redis and one Postgres for each store run where the test is, and so does `tertuliactl`.

use std::{
    collections::BTreeMap,
    fs,
    net::SocketAddr,
    path::{Path, PathBuf},
    process::{Command, ExitStatus, Output},
    time::Duration,
};

use parking_lot::Mutex;
use serde_json::{Value, json};
use tertulia_wire::client::Format;
use tokio_postgres::NoTls;

use crate::{
    Client, DEADLINE, Disks, Hosts, Login, PortBlock, binary, client, eventually, eventually_within,
    folder::new_folder,
    http,
    member::{Process, Signal, is_error, keep_logs},
    postgres::{self, PostgresFolder},
    watchdog::Watchdog,
};

/// The role of the stores, and the name of the file with its password.
pub const STORE_ROLE: &str = "chat";
const PASSWORD: &str = "it's a p@ss word";
/// The defaults of `[join]`.
const CLIENT_PORT: u16 = 8001;
pub const NODE_ADMIN_PORT: u16 = 7201;
pub const ROUTER_ADMIN_PORT: u16 = 7401;
const READY_WITHIN: Duration = Duration::from_secs(90);

pub struct Fleet {
    folder: PathBuf,
    hosts: Hosts<u32>,
    redis: SocketAddr,
    stores: BTreeMap<u32, (PostgresFolder, u16)>,
    /// By the name of its log.
    running: Mutex<BTreeMap<String, Process>>,
    watchdog: Option<Watchdog>,
    ports: PortBlock,
}

impl Fleet {
    /// Starts the servers, and makes the keys. Machine 1 gets the issuer; the others have no key at all.
    pub async fn prepare(machines: u32, stores: u32, certificate_lifetime: Duration) -> Self {
        let folder = new_folder();
        let (watchdog, mut ports) = (Watchdog::start(&folder), PortBlock::reserve());
        let hosts = Hosts::create(&folder, 1..=machines);
        let redis = SocketAddr::new(hosts.gateway(), ports.take());
        let stores = (1..=stores).map(|store| {
            let (home, port) = (folder.join(format!("store-{store}-{}", ports.take())), ports.take());
            fs::create_dir(&home).expect("a folder can be made");
            let server = PostgresFolder::create(&home, SocketAddr::new(hosts.gateway(), port), Some(&hosts.network()));
            server.require_password_of(STORE_ROLE);
            (store, (server, port))
        });
        let stores = stores.collect();
        let fleet = Self { folder, hosts, redis, stores, running: Mutex::default(), watchdog: Some(watchdog), ports };
        for machine in 0..=machines {
            let own = fleet.folder_of(machine);
            ["pki", "secrets"]
                .iter()
                .for_each(|name| fs::create_dir_all(own.join(name)).expect("a folder can be made"));
            fs::write(own.join("cluster.toml"), cluster_toml(redis, certificate_lifetime))
                .expect("a file can be written");
            fs::write(own.join("secrets").join(STORE_ROLE), format!("{PASSWORD}\n")).expect("a file can be written");
        }
        fleet.start_redis();
        for &store in fleet.stores.keys() {
            fleet.start_store(store).await;
            let admin = fleet.sql(store, "postgres").await;
            let role = format!("CREATE ROLE {STORE_ROLE} LOGIN SUPERUSER PASSWORD $${PASSWORD}$$");
            admin.batch_execute(&role).await.expect("a role can be made");
            admin.batch_execute("CREATE DATABASE chat").await.expect("a database can be made");
        }
        fleet.ctl("pki --issuer").await;
        (1..=machines).for_each(|machine| fleet.give(machine, &["jwt.pub.pem", "jwt.key.pem"]));
        fleet.give_issuer(1);
        fleet
    }

    /// One process with all roles on machine 1, and a cluster of it and store 1.
    pub async fn found(&self) {
        self.join(1, "tertulia-server", "");
        self.ctl_with(&["init", "--dsn", &self.dsn(1), "--password-secret", STORE_ROLE]).await;
        // The router can be ready before the node has set up the store.
        self.wait_ready(1, NODE_ADMIN_PORT).await;
        self.wait_ready(1, ROUTER_ADMIN_PORT).await;
    }

    pub const fn hosts(&self) -> &Hosts<u32> {
        &self.hosts
    }

    /// Machine 0 is the operator's.
    pub fn folder_of(&self, machine: u32) -> PathBuf {
        self.folder.join(format!("machine-{machine}"))
    }

    pub fn address(&self, machine: u32, port: u16) -> SocketAddr {
        SocketAddr::new(self.hosts.ip(machine), port)
    }

    pub fn client_address(&self, machine: u32) -> SocketAddr {
        self.address(machine, CLIENT_PORT)
    }

    pub fn ws_url(&self, machine: u32) -> String {
        format!("ws://{}/v1/ws", self.client_address(machine))
    }

    /// Without the password.
    pub fn dsn(&self, store: u32) -> String {
        format!("host={} port={} user={STORE_ROLE} dbname=chat", self.hosts.gateway(), self.stores[&store].1)
    }

    pub fn redis_url(&self, database: u8) -> String {
        format!("redis://{}/{database}", self.redis)
    }

    /// Starts PgBouncer in front of a store, set up as the manual says. Returns the DSN that leads through it.
    pub async fn pool(&mut self, store: u32) -> String {
        let (name, host, port) = (format!("pgbouncer-{store}"), self.hosts.gateway(), self.ports.take());
        let (settings, users) = (self.folder.join(format!("{name}.ini")), self.folder.join("users.txt"));
        fs::write(&users, format!("\"{STORE_ROLE}\" \"{PASSWORD}\"\n")).expect("a file can be written");
        let text = format!(
            "[databases]\nchat = host={host} port={}\n[pgbouncer]\nlisten_addr = {host}\nlisten_port = {port}\nunix_socket_dir =\n\
             auth_type = scram-sha-256\nauth_file = {}\npool_mode = session\ndefault_pool_size = 100\n\
             ignore_startup_parameters = options, extra_float_digits\n",
            self.stores[&store].1,
            users.display()
        );
        fs::write(&settings, text).expect("a file can be written");
        let mut command = Command::new("/usr/sbin/pgbouncer");
        command.args(postgres::account().map(|_| "--user=postgres")).arg(settings);
        self.spawn(&name, command, &self.folder);
        eventually("PgBouncer", async || tokio::net::TcpStream::connect((host, port)).await.ok()).await;
        format!("host={host} port={port} user={STORE_ROLE} dbname=chat")
    }

    /// Copies files from the operator's keys.
    pub fn give(&self, machine: u32, files: &[&str]) {
        for file in files {
            let [from, to] = [0, machine].map(|machine| self.folder_of(machine).join("pki").join(file));
            fs::copy(from, to).expect("a file can be copied");
        }
    }

    pub fn give_issuer(&self, machine: u32) {
        self.give(machine, &["ca.pem", "issuer.pem", "issuer.key"]);
    }

    /// Creates a join token, and returns the flag with which a process uses it.
    pub async fn token(&self, role_and_flags: &str) -> String {
        let token = self.ctl(&format!("join-token create {role_and_flags}")).await;
        let files = fs::read_dir(&self.folder).expect("a folder can be read").count();
        let file = self.folder.join(format!("{files}.token"));
        fs::write(&file, token).expect("a file can be written");
        format!("--token-file {}", file.display())
    }

    /// The one command that adds a process. Its seed is machine 1.
    pub fn join(&self, machine: u32, program: &str, flags: &str) {
        let mut command = self.hosts.enter(machine);
        command.arg(binary(program)).args(["--join", &self.hosts.ip(1).to_string()]).args(flags.split_whitespace());
        self.spawn(&format!("machine-{machine}"), command, &self.folder_of(machine));
    }

    pub async fn wait_ready(&self, machine: u32, admin_port: u16) {
        eventually_within(&format!("machine {machine} to be ready"), READY_WITHIN, async || {
            assert!(self.is_running(machine), "the process of machine {machine} has ended");
            let answer = http::request(self.address(machine, admin_port), "GET", "/health/ready", None).await;
            answer.ok().filter(|answer| answer.status == 200)
        })
        .await;
    }

    pub fn is_running(&self, machine: u32) -> bool {
        self.with(&format!("machine-{machine}"), Process::exit_status).is_none()
    }

    pub fn terminate(&self, machine: u32) {
        self.with(&format!("machine-{machine}"), |process| process.signal(Signal::Terminate));
    }

    pub fn kill(&self, machine: u32) {
        self.with(&format!("machine-{machine}"), Process::kill);
    }

    pub async fn ended(&self, machine: u32) -> ExitStatus {
        self.end_of(&format!("machine-{machine}")).await
    }

    pub fn kill_redis(&self) {
        self.with("redis", Process::kill);
    }

    pub fn start_redis(&self) {
        let mut command = Command::new("redis-server");
        command.args(["--bind", &self.redis.ip().to_string(), "--port", &self.redis.port().to_string()]);
        command.args(["--save", "", "--protected-mode", "no"]);
        self.spawn("redis", command, &self.folder);
    }

    pub async fn crash_store(&self, store: u32) {
        let name = format!("store-{store}");
        self.with(&name, |process| process.signal(Signal::Quit));
        self.end_of(&name).await;
    }

    /// Puts the tables of a store that is still empty on a disk of their own, which is disk 1 of [`Self::disks_of`].
    pub async fn give_disk(&mut self, store: u32) {
        self.stores.get_mut(&store).expect("it is a store").0.add_disks(1);
        let (admin, folder) = (self.sql(store, "postgres").await, self.disks_of(store).folder(1));
        let create = format!("CREATE TABLESPACE disk LOCATION '{}'", folder.display());
        for statement in [&create, "ALTER DATABASE chat SET TABLESPACE disk"] {
            admin.batch_execute(statement).await.expect("a database can be moved");
        }
    }

    pub fn disks_of(&self, store: u32) -> &Disks {
        self.stores[&store].0.disks().expect("it was given one")
    }

    /// Starts a synchronous standby of a store. Returns the DSN of both servers, and a superuser's session on the standby.
    pub async fn add_standby(&mut self, store: u32) -> (String, tokio_postgres::Client) {
        let (host, standby, (server, primary)) = (self.hosts.gateway(), self.ports.take(), &self.stores[&store]);
        server.make_standby((host, *primary).into(), (host, standby).into());
        let mut command = server.standby();
        command.args(["-c", "max_connections=200"]);
        self.spawn(&format!("standby-{store}"), command, &self.folder);
        let (session, admin) =
            (connect(&format!("host={host} port={standby} dbname=chat")).await, self.sql(store, "chat").await);
        for statement in ["ALTER SYSTEM SET synchronous_standby_names = '*'", "SELECT pg_reload_conf()"] {
            admin.batch_execute(statement).await.expect("a setting can be changed");
        }
        (format!("host={host},{host} port={primary},{standby} user={STORE_ROLE} dbname=chat"), session)
    }

    /// Stops a store's Postgres, and starts it on another port.
    pub async fn move_store(&mut self, store: u32) {
        let name = format!("store-{store}");
        self.with(&name, |process| process.signal(Signal::Interrupt));
        self.end_of(&name).await;
        self.stores.get_mut(&store).expect("it is a store").1 = self.ports.take();
        self.start_store(store).await;
    }

    /// Runs `tertuliactl` with these words, which must succeed, and returns what it printed.
    pub async fn ctl(&self, words: &str) -> String {
        self.ctl_with(&Vec::from_iter(words.split(' '))).await
    }

    pub async fn ctl_with(&self, arguments: &[&str]) -> String {
        let Output { status, stdout, stderr } = self.try_ctl(arguments).await;
        let (printed, errors) = (String::from_utf8_lossy(&stdout), String::from_utf8_lossy(&stderr));
        assert!(status.success(), "tertuliactl {arguments:?}: {status}\n{printed}{errors}");
        printed.into_owned()
    }

    /// The objects of a list that `--json` prints.
    pub async fn list(&self, words: &str) -> Vec<Value> {
        serde_json::from_str(&self.ctl(&format!("{words} --json")).await).expect("a list in JSON")
    }

    pub async fn try_ctl(&self, arguments: &[&str]) -> Output {
        let mut command = self.ctl_command(arguments);
        tokio::task::spawn_blocking(move || command.output()).await.expect("no panic").expect("tertuliactl starts")
    }

    /// `tertuliactl`, on the operator's machine.
    pub fn ctl_command(&self, arguments: &[&str]) -> Command {
        let mut command = Command::new(binary("tertuliactl"));
        command.current_dir(self.folder_of(0)).args(["--join", &self.hosts.ip(1).to_string()]).args(arguments);
        let path = std::env::var("PATH").unwrap_or_default();
        command.env("PATH", format!("{}:{path}", postgres::programs().display()));
        command
    }

    pub async fn login(&self, machine: u32, name: &str) -> Login {
        let body = json!({ "name": name }).to_string();
        let answer = eventually("the sign-in", async || {
            let answer = http::request(self.client_address(machine), "POST", "/v1/dev/login", Some(&body)).await;
            answer.ok().filter(|answer| answer.status != 503)
        });
        Login::of(&answer.await)
    }

    pub async fn connect(&self, machine: u32, name: &str) -> Client {
        let login = self.login(machine, name).await;
        let mut client = Client::connect(&self.ws_url(machine), Format::Json).await;
        client.hello(client::hello(&login.token)).await;
        client
    }

    /// As the superuser, who needs no password.
    pub async fn sql(&self, store: u32, database: &str) -> tokio_postgres::Client {
        connect(&format!("{} dbname={database}", self.dsn(store))).await
    }

    pub fn log(&self, machine: u32) -> String {
        fs::read_to_string(self.log_path(&format!("machine-{machine}"))).unwrap_or_default()
    }

    pub fn assert_no_errors(&self, machines: impl IntoIterator<Item = u32>) {
        for machine in machines {
            let log = self.log(machine);
            assert_eq!(Vec::from_iter(log.lines().filter(|line| is_error(line))), [""; 0], "machine {machine}");
        }
    }

    pub async fn start_store(&self, store: u32) {
        let (server, port) = &self.stores[&store];
        let mut command = server.server();
        command.args(["-c", "max_connections=200", "-p", &port.to_string()]);
        self.spawn(&format!("store-{store}"), command, &self.folder);
        self.sql(store, "postgres").await;
    }

    async fn end_of(&self, name: &str) -> ExitStatus {
        let ended = async || self.with(name, Process::exit_status);
        eventually_within(&format!("{name} to end"), 3 * DEADLINE, ended).await
    }

    fn spawn(&self, name: &str, command: Command, folder: &Path) {
        let before = self.running.lock().insert(name.to_owned(), Process::spawn(command, folder, &self.log_path(name)));
        assert!(before.is_none_or(|mut process| process.exit_status().is_some()), "{name} runs already");
    }

    fn with<T>(&self, name: &str, act: impl FnOnce(&mut Process) -> T) -> T {
        act(self.running.lock().get_mut(name).unwrap_or_else(|| panic!("{name} was never started")))
    }

    fn log_path(&self, name: &str) -> PathBuf {
        self.folder.join(format!("{name}.log"))
    }
}

impl Drop for Fleet {
    fn drop(&mut self) {
        if std::thread::panicking() {
            keep_logs(self.running.lock().keys().map(|name| self.log_path(name)));
        }
        drop(self.watchdog.take());
        self.running.lock().values_mut().for_each(|process| _ = process.kill());
    }
}

async fn connect(dsn: &str) -> tokio_postgres::Client {
    let dsn = format!("{dsn} user={}", postgres::USER);
    let (client, connection) = eventually("Postgres", async || tokio_postgres::connect(&dsn, NoTls).await.ok()).await;
    tokio::spawn(connection);
    client
}

/// The timeouts are for many unoptimised processes on two cores.
fn cluster_toml(redis: SocketAddr, certificate_lifetime: Duration) -> String {
    let lifetime_ms = certificate_lifetime.as_millis();
    format!(
        r#"
        cluster = {{ slots = 16, data_dir = "data", secrets_dir = "secrets" }}
        tls = {{ ca_file = "pki/ca.pem", dir = "pki", certificate_lifetime_ms = {lifetime_ms} }}
        redis.url = "redis://{redis}/0"
        limits.enabled = false
        log.format = "json"
        router = {{ worker_threads = 1, drain_ms = 2000 }}

        [node]
        node_timeout_ms = 4000
        raft_heartbeat_ms = 250
        raft_election_min_ms = 1000
        raft_election_max_ms = 2000

        [auth]
        public_key_file = "pki/jwt.pub.pem"
        issuer = "tertulia-test"
        dev_signing_key_file = "pki/jwt.key.pem"
        dev_sign_in_off_loopback = true
        "#
    )
}
