//! Several Redis servers: a Redis Cluster, or a primary and a replica with Sentinels.

use std::{collections::BTreeMap, fs, process::Command, time::Duration};

use crate::{
    GuardedFolder, PortBlock, eventually, eventually_within,
    member::{Process, Signal},
};

/// Sentinel retries a fail-over that it could not begin only after a pause.
const FAIL_OVER_LIMIT: Duration = Duration::from_secs(60);
const MASTER_NAME: &str = "chat";
const PASSWORD: &str = "for-the-data";
/// Processes log in to the Sentinels as this user, with the data's password.
const SENTINEL_USER: &str = "watcher";
const SENTINEL_PASSWORD: &str = "for-the-sentinels";

/// The servers, each known by its port. Dropping this kills them.
#[derive(Debug)]
pub struct RedisServers {
    data: BTreeMap<u16, Process>,
    sentinels: BTreeMap<u16, Process>,
    ports: PortBlock,
    folder: GuardedFolder,
}

impl RedisServers {
    /// Three primaries, each with a replica.
    pub async fn cluster() -> Self {
        let mut servers = Self::none();
        for _ in 0..6 {
            let bus = servers.ports.take();
            servers.start_data(&format!("cluster-enabled yes\ncluster-port {bus}\ncluster-node-timeout 2000")).await;
        }
        let addresses = servers.data.keys().map(|port| format!("127.0.0.1:{port}"));
        let mut create = cli(PASSWORD);
        create.args(["--cluster", "create"]).args(addresses).args(["--cluster-replicas", "1", "--cluster-yes"]);
        assert!(create.output().expect("redis-cli starts").status.success(), "the Redis Cluster was not created");
        let is_whole = |port: &u16| {
            let knows_replicas = servers.ask(*port, "CLUSTER NODES").matches("slave").count() == 3;
            knows_replicas && servers.ask(*port, "CLUSTER INFO").contains("cluster_state:ok")
        };
        eventually("the Redis Cluster", async || servers.data.keys().all(is_whole).then_some(())).await;
        servers.wait_for_replicas().await;
        servers
    }

    /// A primary, its replica and three Sentinels.
    pub async fn sentinel() -> Self {
        let mut servers = Self::none();
        let primary = servers.start_data("").await;
        servers.start_data(&format!("replicaof 127.0.0.1 {primary}")).await;
        servers.wait_for_replicas().await;
        let watch = format!(
            "requirepass {SENTINEL_PASSWORD}\nuser {SENTINEL_USER} on >{PASSWORD} +@all\n\
             sentinel monitor {MASTER_NAME} 127.0.0.1 {primary} 2\n\
             sentinel auth-pass {MASTER_NAME} {PASSWORD}\nsentinel down-after-milliseconds {MASTER_NAME} 1500\n\
             sentinel failover-timeout {MASTER_NAME} 3000"
        );
        for _ in 0..3 {
            let (port, process) = servers.start(&watch, &["--sentinel"]);
            servers.sentinels.insert(port, process);
        }
        let knows_all = |port: &u16| servers.ask(*port, "INFO").contains("slaves=1,sentinels=3");
        eventually("the Sentinels to meet", async || servers.sentinels.keys().all(knows_all).then_some(())).await;
        servers
    }

    /// The settings by which processes find the servers.
    pub fn settings(&self) -> Vec<(String, String)> {
        let seeds = if self.sentinels.is_empty() { &self.data } else { &self.sentinels };
        let addresses: Vec<String> = seeds.keys().map(|port| format!("127.0.0.1:{port}")).collect();
        let mut settings =
            vec![("url", format!("redis://:{PASSWORD}@{}", addresses[0])), ("addresses", addresses[1..].join(","))];
        if !self.sentinels.is_empty() {
            let sentinels =
                [("master_name", MASTER_NAME), ("sentinel_user", SENTINEL_USER), ("sentinel_password", PASSWORD)];
            settings.extend(sentinels.map(|(key, value)| (key, value.to_owned())));
        }
        settings.into_iter().map(|(key, value)| (format!("redis.{key}"), value)).collect()
    }

    /// The keys of all primaries.
    pub fn keys(&self) -> Vec<String> {
        let of = |port| self.ask(port, "KEYS *").split_whitespace().map(str::to_owned).collect::<Vec<_>>();
        self.primaries().into_iter().flat_map(of).collect()
    }

    /// Kills the primary that has the key, and the first Sentinel. Waits until a replica has taken over.
    pub async fn fail_over(&mut self, key: &str) {
        let (primary, count) = (self.primary_of(key), self.primaries().len());
        self.data.remove(&primary).expect("it runs").kill();
        self.sentinels.pop_first().map(|(_, mut sentinel)| sentinel.kill());
        let is_whole = |port: &u16| !self.ask(*port, "CLUSTER INFO").contains("cluster_state:fail");
        let has_ended = async || (self.primaries().len() == count && self.data.keys().all(is_whole)).then_some(());
        eventually_within("a replica to take over", FAIL_OVER_LIMIT, has_ended).await;
    }

    /// Kills the primary that has the key, and its replica. The cluster goes on serving its other keys.
    pub fn lose_shard_of(&mut self, key: &str) {
        self.do_without_shard_of(key).iter().for_each(|port| _ = self.data.remove(port).expect("it runs").kill());
    }

    /// The same by SIGSTOP. Returns their ports, for [`Self::thaw`].
    pub fn freeze_shard_of(&self, key: &str) -> Vec<u16> {
        let ports = self.do_without_shard_of(key);
        ports.iter().for_each(|port| self.data[port].signal(Signal::Stop));
        ports
    }

    pub fn thaw(&self, ports: &[u16]) {
        ports.iter().for_each(|port| self.data[port].signal(Signal::Continue));
    }

    /// Has the other servers go on when the key's shard is gone. Returns the ports of that shard.
    fn do_without_shard_of(&self, key: &str) -> Vec<u16> {
        let primary = self.primary_of(key);
        let is_lost = |port: &u16| {
            *port == primary || self.ask(*port, "INFO replication").contains(&format!("master_port:{primary}\r"))
        };
        let (lost, others): (Vec<u16>, Vec<u16>) = self.data.keys().partition(|port| is_lost(port));
        others.iter().for_each(|port| assert_eq!(self.ask(*port, "CONFIG SET cluster-require-full-coverage no"), "OK"));
        lost
    }

    /// Moves the slot of the key to another primary of the cluster. `halfway` runs when half of its keys have moved.
    pub async fn reshard(&self, key: &str, halfway: impl AsyncFnOnce()) {
        let from = self.primary_of(key);
        let to = self.primaries().into_iter().find(|port| *port != from).expect("another primary");
        let slot = self.ask(from, &format!("CLUSTER KEYSLOT {key}"));
        let set = |at: u16, state: &str, node: u16| {
            self.ask(at, &format!("CLUSTER SETSLOT {slot} {state} {}", self.ask(node, "CLUSTER MYID")))
        };
        let migrate = |part: usize| {
            let keys = self.ask(from, &format!("CLUSTER GETKEYSINSLOT {slot} 10000"));
            let keys: Vec<&str> = keys.split_whitespace().collect();
            let keys = keys[..keys.len().div_ceil(part)].join(" ");
            self.ask(from, &format!("MIGRATE 127.0.0.1 {to}  0 5000 REPLACE AUTH {PASSWORD} KEYS {keys}"));
        };
        assert_eq!([set(to, "IMPORTING", from), set(from, "MIGRATING", to)], ["OK", "OK"]);
        migrate(2);
        halfway().await;
        migrate(1);
        assert_eq!([set(to, "NODE", to), set(from, "NODE", to)], ["OK", "OK"]);
    }

    fn none() -> Self {
        let (data, sentinels) = Default::default();
        Self { data, sentinels, ports: PortBlock::reserve(), folder: GuardedFolder::create() }
    }

    fn primaries(&self) -> Vec<u16> {
        self.data.keys().copied().filter(|port| self.ask(*port, "ROLE").starts_with("master")).collect()
    }

    fn primary_of(&self, key: &str) -> u16 {
        let has_it = |port: &u16| !self.ask(*port, &format!("EXISTS {key}")).contains("MOVED");
        self.primaries().into_iter().find(has_it).expect("a primary has the key")
    }

    async fn wait_for_replicas(&self) {
        let is_down = |port: &u16| self.ask(*port, "INFO replication").contains("master_link_status:down");
        eventually("the replicas", async || (!self.data.keys().any(is_down)).then_some(())).await;
    }

    async fn start_data(&mut self, settings: &str) -> u16 {
        let login = format!("requirepass {PASSWORD}\nmasterauth {PASSWORD}");
        let (port, process) = self.start(&format!("save \"\"\nrepl-diskless-sync-delay 0\n{login}\n{settings}"), &[]);
        self.data.insert(port, process);
        eventually("a Redis server", async || (self.ask(port, "PING") == "PONG").then_some(port)).await
    }

    fn start(&mut self, settings: &str, flags: &[&str]) -> (u16, Process) {
        let port = self.ports.take();
        let folder = self.folder.path().join(port.to_string());
        fs::create_dir(&folder).expect("a folder can be made");
        let file = folder.join("redis.conf");
        fs::write(&file, format!("port {port}\nbind 127.0.0.1\n{settings}\n")).expect("a file can be written");
        let mut command = Command::new("redis-server");
        command.arg(file).args(flags);
        (port, Process::spawn(command, &folder, &folder.join("log")))
    }

    /// Two spaces in the command stand around an empty argument.
    fn ask(&self, port: u16, command: &str) -> String {
        let mut cli = cli(if self.sentinels.contains_key(&port) { SENTINEL_PASSWORD } else { PASSWORD });
        let output = cli.args(["-p", &port.to_string()]).args(command.split(' ')).output().expect("redis-cli starts");
        String::from_utf8_lossy(&output.stdout).trim().to_owned()
    }
}

fn cli(password: &str) -> Command {
    let mut command = Command::new("redis-cli");
    command.env("REDISCLI_AUTH", password);
    command
}
