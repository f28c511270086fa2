//! A live room: viewers arrive, watch and vote, while users write without joining. The same visitors can subscribe at NATS.

mod nats;
mod nodes;
mod poll;
pub mod reactions;
mod report;
mod visitor;
mod writers;

use std::{
    net::SocketAddr,
    path::PathBuf,
    time::{Duration, Instant, SystemTime, UNIX_EPOCH},
};

use anyhow::Context as _;
use clap::Args;
use serde::{Deserialize, Serialize};
use tertulia_bench::processes::{Kind, Processes, kernel_kib};
use tertulia_shard_map::{ConversationId, EventId};
use tokio::time::sleep;

pub use self::visitor::Visitors;
use self::{
    nodes::Nodes,
    poll::Results,
    report::{AudienceReport, Phase, Recovery, Voting},
    visitor::Watched,
    writers::Writers,
};
use crate::{
    Options,
    holders::{Holders, Order},
    load::{self, WARM_UP},
    report::round,
};

/// For all visitors to get a new message.
const CURRENT_LIMIT: Duration = Duration::from_secs(120);
const POLL_EVERY: Duration = Duration::from_millis(100);

#[derive(Debug, Clone, Args)]
pub struct AudienceOptions {
    /// N visitors arrive at a room, and watch it for --seconds. With --rate, the pairs chat meanwhile. It needs an API key in
    /// `TERTULIA_API_KEY`.
    #[arg(long, value_name = "N", conflicts_with_all = ["idle", "profile", "reads", "room", "members", "format"], value_parser = clap::value_parser!(u32).range(1..))]
    pub watch: Option<u32>,
    /// With --watch: the time in which they arrive.
    #[arg(long, value_name = "SECONDS", default_value_t = 20, requires = "watch", value_parser = clap::value_parser!(u64).range(3..=3600))]
    arrive: u64,
    /// With --watch: the room's messages a second.
    #[arg(long, value_name = "PER_SECOND", default_value_t = 10, requires = "watch", value_parser = clap::value_parser!(u32).range(1..=100))]
    messages: u32,
    /// With --watch: the share of the viewers who are users, and not visitors.
    #[arg(long, value_name = "PERCENT", default_value_t = 0, requires = "watch", value_parser = clap::value_parser!(u32).range(..=100))]
    signed_in: u32,
    /// With --signed-in: these users vote in the pinned poll within --seconds, and every screen must end with the exact result.
    #[arg(long, requires = "signed_in")]
    vote: bool,
    /// N users react to one message of a room. Then it compares the CPU time of a further reaction with that to a new message. It needs an
    /// API key in `TERTULIA_API_KEY`.
    #[arg(long, value_name = "N", conflicts_with_all = ["watch", "idle", "profile", "reads", "room", "members", "rate"])]
    pub reactions: Option<u32>,
    /// With --watch: at the end, kill the room's owner and then the first router, and see how soon all are back.
    #[arg(long, requires = "watch", requires = "nodes")]
    kill: bool,
    /// With --watch: use the NATS server at this address instead of the cluster.
    #[arg(long, value_name = "HOST:PORT", requires = "watch", conflicts_with_all = ["rate", "kill", "nodes", "signed_in"])]
    nats: Option<SocketAddr>,
    /// With --watch: a node's id and admin address, for its metrics; repeat it.
    #[arg(long = "node", value_name = "ID=HOST:PORT", value_parser = nodes::parse)]
    nodes: Vec<nodes::Node>,
    /// With --watch: the cluster's configuration, for `tertuliactl`.
    #[arg(long, value_name = "FILE")]
    config: Option<PathBuf>,
}

/// What a process that holds visitors needs to know.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct Plan {
    source: Source,
    arrive: Duration,
    signed_in_percent: u32,
}

#[derive(Debug, Clone, Serialize, Deserialize)]
enum Source {
    Room { id: ConversationId, poll: EventId, token: String, routers: Vec<SocketAddr> },
    Nats(SocketAddr),
}

/// The clock that all processes of the run share.
fn now_us() -> u64 {
    SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default().as_micros() as u64
}

struct Run<'a> {
    options: &'a Options,
    visitors: u32,
    processes: Processes,
    holders: Holders,
    nodes: Nodes,
}

pub async fn run(options: &Options, visitors: u32) -> anyhow::Result<AudienceReport> {
    let (writers, source) = match options.audience.nats {
        Some(address) => (Writers::of_nats(address).await?, Source::Nats(address)),
        None => Writers::of_room(options).await?,
    };
    let run = Run {
        options,
        visitors,
        processes: Processes::find(&options.data)?,
        holders: Holders::spawn(options, &options.routers, visitors)?,
        nodes: Nodes::new(options.audience.nodes.clone())?,
    };
    tokio::select! {
        report = run.measure(source) => report,
        error = writers.keep_writing(options.audience.messages) => Err(error.context("writing to the room")),
    }
}

impl Run<'_> {
    async fn measure(mut self, source: Source) -> anyhow::Result<AudienceReport> {
        let audience = &self.options.audience;
        let (servers_kib, slabs_kib) = (self.servers_kib()?, kernel_kib()?);
        let arrive = Duration::from_secs(audience.arrive);
        self.holders.order(&Order::Watch(Plan { source, arrive, signed_in_percent: audience.signed_in }))?;
        let arriving = self.phase(arrive).await?;
        let (arrived, _) = self.wait_until_current().await?;
        let late = self.take_watched()?;
        let began = Instant::now();
        if audience.vote {
            self.holders.order(&Order::Vote { within: self.options.duration() })?;
        }
        let watching = self.phase(self.options.duration()).await?;
        let voting = if audience.vote { Some(self.wait_for_result(began).await?) } else { None };

        let each = |before: u64, after: u64| after.saturating_sub(before) as f64 / f64::from(self.visitors);
        let server_kb_per_visitor = round(each(servers_kib, self.servers_kib()?));
        // Both ends of each connection are on this machine.
        let kernel_kb_per_visitor = round(each(slabs_kib, kernel_kib()?) / 2.0);
        let (complete, _) = self.wait_until_current().await?;
        let between = late.add(self.take_watched()?);
        let mut recoveries = Vec::new();
        if audience.kill {
            recoveries.push(self.recover_from(format!("node-{}", self.nodes.owner().await?)).await?);
            recoveries.push(self.recover_from("router-1".to_owned()).await?);
        }
        Ok(AudienceReport {
            visitors: self.visitors,
            messages_per_s: audience.messages,
            complete: arrived.min(complete),
            gaps: between.gaps + arriving.gaps + watching.gaps,
            resets: between.resets + arriving.resets + watching.resets,
            disconnections: between.disconnections + arriving.disconnections + watching.disconnections,
            server_kb_per_visitor,
            kernel_kb_per_visitor,
            arriving,
            watching,
            voting,
            recoveries,
        })
    }

    async fn phase(&mut self, time: Duration) -> anyhow::Result<Phase> {
        let (cpu, work, began) = (self.processes.cpu()?, self.nodes.work().await, Instant::now());
        let others = match self.options.rate {
            Some(_) => {
                let seconds = time.saturating_sub(WARM_UP).as_secs().max(1);
                Some(load::run(&Options { seconds, ..self.options.clone() }).await?)
            }
            None => None,
        };
        sleep(time.saturating_sub(began.elapsed())).await;
        let (watched, cpu_after) = (self.take_watched()?, self.processes.cpu()?);
        Phase::new(began.elapsed(), &watched, [&cpu, &cpu_after], self.nodes.work().await.since(&work), others)
    }

    /// Waits until every screen shows the votes of all users.
    async fn wait_for_result(&mut self, began: Instant) -> anyhow::Result<Voting> {
        loop {
            let results =
                self.holders.ask::<Results>(&Order::CountResults)?.into_iter().fold(Results::default(), Results::add);
            let (voters, exact) = (results.voters(), results.exact());
            if exact == self.visitors || began.elapsed() > CURRENT_LIMIT {
                return Ok(Voting { voters, exact, seconds: round(began.elapsed().as_secs_f64()) });
            }
            sleep(POLL_EVERY).await;
        }
    }

    async fn recover_from(&mut self, process: String) -> anyhow::Result<Recovery> {
        let work = self.nodes.work().await;
        self.processes.kill(&process)?;
        let (back, time) = self.wait_until_current().await?;
        let work = self.nodes.work().await.since(&work);
        let gaps = self.take_watched()?.gaps;
        Ok(Recovery { killed: process, back, seconds: round(time.as_secs_f64()), gaps, work })
    }

    /// Waits until all have a message that was written after this call. Returns how many do, and after what time.
    async fn wait_until_current(&mut self) -> anyhow::Result<(u32, Duration)> {
        let began = Instant::now();
        self.holders.order(&Order::Expect { after_us: now_us() })?;
        loop {
            sleep(POLL_EVERY).await;
            let current = self.holders.ask::<u32>(&Order::CountCurrent)?.into_iter().sum();
            if current == self.visitors || began.elapsed() > CURRENT_LIMIT {
                return Ok((current, began.elapsed()));
            }
        }
    }

    fn take_watched(&mut self) -> anyhow::Result<Watched> {
        self.holders.ask(&Order::TakeWatched)?.into_iter().reduce(Watched::add).context("no process holds visitors")
    }

    fn servers_kib(&self) -> anyhow::Result<u64> {
        let kinds = [Kind::Router, Kind::Node, Kind::Server, Kind::Peer];
        kinds.into_iter().map(|kind| self.processes.resident_kib(kind)).sum()
    }
}
