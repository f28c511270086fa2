//! Processes that hold idle sessions, since one may open only so many files. Each does what a line on its standard input says, and answers
//! with a line of JSON.

use std::{
    cell::Cell,
    io::{BufRead, BufReader, Write as _},
    net::SocketAddr,
    process::{Child, ChildStdin, ChildStdout, Command, Stdio},
    rc::Rc,
    time::{Duration, Instant},
};

use anyhow::{Context as _, ensure};
use clap::ValueEnum as _;
use futures_util::{StreamExt, stream::FuturesUnordered};
use serde::{Deserialize, Serialize, de::DeserializeOwned};
use tertulia_bench::connection::{Session, SignIn, SignedIn};
use tertulia_wire::client::{Format, Outbound, Push};
use tokio::{sync::Semaphore, task::JoinSet};
use tokio_tungstenite::tungstenite;

use crate::Options;

/// Of each process.
const OPENING_AT_ONCE: usize = 64;
/// Who is told to come again so late gives up: the router may be full for good.
const COME_WITHIN: Duration = Duration::from_secs(120);
/// Files that are not sessions.
const FILES_KEPT_FREE: u64 = 64;
const FAULTS_SHOWN: u64 = 5;

/// Opens all sessions, after those that are open were cut off.
const OPEN: &str = "open";
/// Asks how many are connected.
const COUNT: &str = "count";

#[derive(Debug, Clone, Copy, Default, Serialize, Deserialize)]
pub struct Opened {
    pub sessions: u32,
    pub errors: u64,
    pub seconds: f64,
}

/// All of them, of which each has its part of the sessions.
pub struct Holders(Vec<Holder>);

struct Holder {
    child: Child,
    words: ChildStdin,
    answers: BufReader<ChildStdout>,
}

impl Holders {
    /// Signs the users in. No session is open yet.
    pub fn start(options: &Options, routers: &[SocketAddr], sessions: u32) -> anyhow::Result<Self> {
        let each_max = u32::try_from(open_files_limit()?.saturating_sub(FILES_KEPT_FREE)).unwrap_or(u32::MAX);
        ensure!(each_max > 0, "the open-file limit is too low: raise it with ulimit -n");
        let mut holders = Vec::new();
        for (router, number) in routers.iter().zip(0..) {
            let count = routers.len() as u32;
            let mut left = sessions / count + u32::from(number < sessions % count);
            while left > 0 {
                let held = left.min(each_max);
                left -= held;
                holders.push(Holder::start(options, *router, held)?);
            }
        }
        let mut this = Self(holders);
        this.hear::<()>()?;
        Ok(this)
    }

    /// How long it takes is how long the last of them takes.
    pub fn open(&mut self) -> anyhow::Result<Opened> {
        let opened = self.tell::<Opened>(OPEN)?;
        Ok(opened.into_iter().fold(Opened::default(), |all, one| Opened {
            sessions: all.sessions + one.sessions,
            errors: all.errors + one.errors,
            seconds: all.seconds.max(one.seconds),
        }))
    }

    pub fn connected(&mut self) -> anyhow::Result<u32> {
        Ok(self.tell::<u32>(COUNT)?.into_iter().sum())
    }

    fn tell<A: DeserializeOwned>(&mut self, word: &str) -> anyhow::Result<Vec<A>> {
        for holder in &mut self.0 {
            writeln!(holder.words, "{word}").context("a process that holds sessions has ended")?;
        }
        self.hear()
    }

    fn hear<A: DeserializeOwned>(&mut self) -> anyhow::Result<Vec<A>> {
        self.0.iter_mut().map(Holder::hear).collect()
    }
}

impl Holder {
    fn start(options: &Options, router: SocketAddr, held: u32) -> anyhow::Result<Self> {
        let mut command = Command::new(std::env::current_exe()?);
        command.arg("--data").arg(&options.data).arg("--router").arg(router.to_string());
        command.args(["--held", &held.to_string()]);
        if let Some(format) = options.format.to_possible_value() {
            command.args(["--format", format.get_name()]);
        }
        let mut child =
            command.stdin(Stdio::piped()).stdout(Stdio::piped()).spawn().context("failed to start a child process")?;
        let words = child.stdin.take().context("the child process has no standard input")?;
        let answers = BufReader::new(child.stdout.take().context("the child process has no standard output")?);
        Ok(Self { child, words, answers })
    }

    fn hear<A: DeserializeOwned>(&mut self) -> anyhow::Result<A> {
        let mut line = String::new();
        self.answers.read_line(&mut line)?;
        serde_json::from_str(&line).context("a process that holds sessions has ended")
    }
}

impl Drop for Holder {
    fn drop(&mut self) {
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}

fn open_files_limit() -> anyhow::Result<u64> {
    let limits = std::fs::read_to_string("/proc/self/limits").context("cannot read the process limits")?;
    let line = limits.lines().find(|line| line.starts_with("Max open files")).context("open-file limit not found")?;
    let soft = line.split_whitespace().nth(3).unwrap_or("unlimited");
    Ok(soft.parse().unwrap_or(u64::MAX))
}

/// What such a process does, until its standard input ends.
pub async fn hold(options: &Options, count: u32) -> anyhow::Result<()> {
    let (router, run, format) = (options.routers[0], rand::random::<u32>(), options.format.format());
    let mut sign_in = SignIn::connect(router).await?;
    let mut users = Vec::new();
    for user in 0..count {
        users.push(sign_in.sign_in(&format!("idle-{run:08x}-{user}")).await?);
    }
    drop(sign_in);
    answer(&())?;
    let connected = Rc::new(Cell::new(0));
    let mut sessions = JoinSet::new();
    while let Some(word) = tokio::task::spawn_blocking(|| std::io::stdin().lines().next()).await? {
        match word?.as_str() {
            OPEN => {
                sessions.shutdown().await;
                connected.set(0);
                answer(&open(router, format, &users, &connected, &mut sessions).await)?;
            }
            COUNT => answer(&connected.get())?,
            word => anyhow::bail!("unknown command: {word}"),
        }
    }
    Ok(())
}

fn answer(value: &impl Serialize) -> anyhow::Result<()> {
    println!("{}", serde_json::to_string(value)?);
    Ok(())
}

async fn open(
    router: SocketAddr,
    format: Format,
    users: &[SignedIn],
    connected: &Rc<Cell<u32>>,
    sessions: &mut JoinSet<()>,
) -> Opened {
    let (began, mut errors) = (Instant::now(), 0);
    let places = Semaphore::new(OPENING_AT_ONCE);
    let mut opening: FuturesUnordered<_> = users.iter().map(|user| come(router, format, user, &places)).collect();
    while let Some(session) = opening.next().await {
        match session {
            Ok(session) => {
                connected.set(connected.get() + 1);
                sessions.spawn_local(stay(session, connected.clone()));
            }
            Err(error) => {
                errors += 1;
                if errors <= FAULTS_SHOWN {
                    eprintln!("fault: {error:#}");
                }
            }
        }
    }
    Opened { sessions: connected.get(), errors, seconds: began.elapsed().as_secs_f64() }
}

/// As apps do: who is told to come again later, does.
async fn come(router: SocketAddr, format: Format, user: &SignedIn, places: &Semaphore) -> anyhow::Result<Session> {
    let end = Instant::now() + COME_WITHIN;
    loop {
        let place = places.acquire().await?;
        let opened = Session::open(router, format, user).await;
        drop(place);
        match opened.as_ref().err().and_then(retry_after) {
            Some(wait) if Instant::now() + wait < end => tokio::time::sleep(wait).await,
            _ => return opened,
        }
    }
}

fn retry_after(error: &anyhow::Error) -> Option<Duration> {
    let Some(tungstenite::Error::Http(refusal)) = error.downcast_ref() else { return None };
    let seconds = refusal.headers().get("Retry-After")?.to_str().ok()?.parse().ok()?;
    Some(Duration::from_secs(seconds))
}

/// Answers pings until the router ends the session.
async fn stay(mut session: Session, connected: Rc<Cell<u32>>) {
    while let Ok(frame) = session.receive().await {
        if frame.iter().any(|outbound| matches!(outbound, Outbound::Push(Push::GoAway(_)))) {
            break;
        }
    }
    connected.set(connected.get() - 1);
}
