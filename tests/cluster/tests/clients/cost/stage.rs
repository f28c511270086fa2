//! Accounts of any size, apps that perform one action at a time, and what Postgres does for them.

use std::{
    assert_matches,
    collections::BTreeSet,
    io::{BufRead as _, BufReader, Write as _},
    path::Path,
    process::{Child, ChildStdout, Command as Process, Stdio},
    time::Duration,
};

use serde_json::Value;
use tertulia_shard_map::UserId;
use tertulia_test_support::{Builder, Cluster, Login, Member, binary, client::message};
use tertulia_wire::client::{Command, Reply};
use tokio::{task::block_in_place, time::sleep};

/// The conversations at the top of an account's list. Their peers have profiles.
const NEWEST: usize = 20;
/// Long enough for rows and marks that are written behind, and for each periodic statement.
const IDLE: Duration = Duration::from_secs(7);

pub struct Stage {
    pub cluster: Cluster,
    pub sql: tokio_postgres::Client,
}

pub struct Account {
    pub login: Login,
    /// The peers of the newest conversations, the oldest first.
    pub peers: Vec<Login>,
}

/// What Postgres has done, without its periodic statements.
#[derive(Debug)]
pub struct Work {
    /// Those that a node has sent.
    pub statements: i64,
    /// Those that functions have run.
    pub inner_statements: i64,
    /// Those that have passed the fence to write.
    pub commits: i64,
    pub buffers: i64,
    pub wal_records: i64,
    /// How often each statement ran, for the message of a failure.
    pub _each: Vec<(i64, i64, String)>,
}

impl Stage {
    /// One store with 256 slots.
    pub async fn start(builder: Builder) -> Self {
        let cluster =
            builder.routers(1).stores(1).slots(256).long_timeouts().without_pings().counting_statements().start().await;
        let sql = cluster.sql(1).await;
        sql.batch_execute("CREATE EXTENSION pg_stat_statements").await.unwrap();
        Self { cluster, sql }
    }

    /// An account with so many direct conversations, of which every tenth has an unread message.
    pub async fn account(&self, name: &str, conversations: usize) -> Account {
        let (login, mut peers) = (self.cluster.login(name).await, Vec::new());
        let (mut own, mut sending) = (self.cluster.connect(1, name).await, Vec::new());
        for number in 0..conversations {
            let (is_new, is_unread, peer) =
                (number + NEWEST >= conversations, number % 10 == 0, format!("{name}-{number}"));
            let text = format!("message {number}: {}", "long text ".repeat(if number % 3 == 0 { 200 } else { 5 }));
            if sending.len() == NEWEST || is_new {
                for id in std::mem::take(&mut sending) {
                    assert_matches!(own.reply(id).await, Reply::Ack(_));
                }
            }
            let to = if is_new || is_unread {
                let mut session = self.cluster.connect(1, &peer).await;
                if is_unread {
                    session.send(login.user, "first", &text).await;
                }
                session.user()
            } else {
                self.cluster.login(&peer).await.user
            };
            if !is_unread {
                sending.push(own.begin(&Command::Send(message(to, "first", &text))).await);
            }
            if is_new {
                peers.push(self.cluster.login(&peer).await);
            }
        }
        for id in sending {
            assert_matches!(own.reply(id).await, Reply::Ack(_));
        }
        Account { login, peers }
    }

    pub async fn wait_for_background_work(&self) {
        sleep(IDLE).await;
    }

    /// Waits for background work, and returns the statements that run although nobody does anything.
    pub async fn periodic_statements(&self) -> BTreeSet<i64> {
        self.wait_for_background_work().await;
        self.reset().await;
        sleep(IDLE).await;
        let rows =
            self.sql.query("SELECT queryid FROM pg_stat_statements WHERE query !~ '_fence|FROM lane'", &[]).await;
        rows.unwrap().iter().map(|row| row.get(0)).collect()
    }

    pub async fn reset(&self) {
        self.sql.batch_execute("SELECT pg_stat_statements_reset()").await.unwrap();
    }

    /// The work since the last reset.
    pub async fn work(&self, periodic: &BTreeSet<i64>) -> Work {
        let sql = "SELECT queryid, calls, shared_blks_hit + shared_blks_read, left(regexp_replace(query, '^SELECT found.*?slot_fence[^)]*', ''), 100), wal_records, toplevel \
                   FROM pg_stat_statements WHERE query !~ 'pg_stat_statements' ORDER BY calls DESC";
        let rows = self.sql.query(sql, &[]).await.unwrap();
        let own = rows.iter().filter(|row| !periodic.contains(&row.get(0)));
        let sum = |column, is_sent: bool| {
            own.clone().filter(|row| row.get::<_, bool>(5) == is_sent).map(|row| row.get::<_, i64>(column)).sum()
        };
        Work {
            statements: sum(1, true),
            inner_statements: sum(1, false),
            commits: own
                .clone()
                .filter(|row| row.get::<_, &str>(3).contains("FROM lane l"))
                .map(|row| row.get::<_, i64>(1))
                .sum(),
            buffers: sum(2, true),
            wal_records: sum(4, true),
            _each: own.clone().map(|row| (row.get(1), row.get(2), row.get(3))).collect(),
        }
    }
}

/// A process that performs the actions of `client/typescript/tests/cluster/day.mjs`.
pub struct App {
    process: Child,
    answers: BufReader<ChildStdout>,
}

impl App {
    pub fn typescript(cluster: &Cluster, login: &Login) -> Self {
        let mut node = Process::new("node");
        node.arg(Path::new(env!("CARGO_MANIFEST_DIR")).join("../../client/typescript/tests/cluster/day.mjs"));
        Self::start(node.args([&cluster.router_url(1), &login.user.to_string(), &login.token]))
    }

    pub fn of_benchmark(cluster: &Cluster, login: &Login) -> Self {
        let router = cluster.address(Member::Router(1)).to_string();
        Self::start(Process::new(binary("tertulia-bench-day")).args(["--router", &router, "replay", &login.token]))
    }

    fn start(command: &mut Process) -> Self {
        let mut process = command.stdin(Stdio::piped()).stdout(Stdio::piped()).spawn().unwrap();
        Self { answers: BufReader::new(process.stdout.take().unwrap()), process }
    }

    pub fn act(&mut self, action: &str) -> Value {
        writeln!(self.process.stdin.as_ref().unwrap(), "{action}").unwrap();
        let mut line = String::new();
        block_in_place(|| self.answers.read_line(&mut line)).unwrap();
        serde_json::from_str(&line).unwrap_or_else(|_| panic!("the app has ended during `{action}`"))
    }

    pub fn act_with(&mut self, action: &str, peer: UserId) -> Value {
        self.act(&format!("{action} {peer}"))
    }
}

impl Drop for App {
    fn drop(&mut self) {
        let _ended_before = self.process.kill().and_then(|()| self.process.wait());
    }
}
