//! `tertuliactl export`: writes the cluster's history as [JSON Lines](crate::lines).
//!
//! It reads the stores as `verify` does, one snapshot per slot, a page at a time. The same data gives the same lines in
//! the same order.

mod events;
mod left_out;
mod members;
mod names;
mod people;
mod pictures;
mod settings;
mod start;

use std::{collections::BTreeSet, io::Write, ops::ControlFlow, time::Duration};

use anyhow::{Context as _, bail, ensure};
use clap::Args;
use tertulia_runtime::config::Config;
use tertulia_shard_map::Slot;
use tertulia_wire::cluster::START_ID_PREFIX;
use tokio::time::sleep;
use tokio_postgres::Row;

use self::{left_out::LeftOut, names::Names, pictures::Pictures, settings::Written, start::Starts};
use crate::{
    lines::{Line, VERSION},
    membership::with_nodes,
    moves::parse_slots,
    output::{self, grouped},
    progress::{Progress, bar},
    verify::{
        cluster::Cluster,
        fence::{FenceStatus, compare},
        store::{self, Snapshot, accesses},
    },
};

const FETCH: &str = "FETCH 2000 FROM exported";
const STATEMENT_TIMEOUT: Duration = Duration::from_secs(300);
/// The attempts to find a slot that is not in the store that the map names.
const TRIES: u32 = 20;
const PAUSE: Duration = Duration::from_millis(500);

/// Whether the event `e` is a message that gets a line: one that has neither expired nor disappeared, and is not shadowed.
const IS_EXPORTED: &str = "(e.kind = @message \
     AND e.seq > (SELECT f.floor_seq FROM {conversation} f WHERE f.slot = {slot} AND f.id = e.conversation_id) \
     AND (e.deleted_at_ms IS NULL OR e.timer_s IS NULL AND EXISTS (SELECT 1 FROM event_s{slot} d WHERE d.conversation_id = e.conversation_id AND d.target_seq = e.seq AND d.kind = @delete OFFSET 0)))";

/// Also fills in `{is_exported}`, and `{is_of_start}`: whether the event `e` was imported from a [`start`] line.
fn of_slot(statement: &str, slot: Slot) -> String {
    let is_of_start = format!("(e.temp_id LIKE chr(1) || '_{START_ID_PREFIX}%')");
    store::of_slot(&statement.replace("{is_exported}", IS_EXPORTED).replace("{is_of_start}", &is_of_start), slot)
}

#[derive(Debug, Args)]
pub struct ExportArgs {
    /// Export only these slots, such as 3,17,40-47
    #[arg(long, value_parser = parse_slots)]
    slots: Option<BTreeSet<Slot>>,
}

/// The parts of a slot, in the order in which an import needs them.
#[derive(Debug, Clone, Copy)]
enum Part {
    Users,
    Events,
    Marks,
    Blocks,
}

impl Part {
    const ALL: [Self; 4] = [Self::Users, Self::Events, Self::Marks, Self::Blocks];

    const fn statement(self) -> &'static str {
        match self {
            Self::Users => people::USERS,
            Self::Events => events::EVENTS,
            Self::Marks => people::MARKS,
            Self::Blocks => people::BLOCKS,
        }
    }

    fn lines(
        self,
        rows: &[Row],
        starts: &Starts,
        names: &mut Names,
        so_far: &mut ExportState,
    ) -> anyhow::Result<Vec<Line>> {
        let mut lines = Vec::with_capacity(rows.len());
        for row in rows {
            match self {
                Self::Users => lines.push(people::user(row, names, so_far)?),
                Self::Events => lines.extend(events::lines(row, starts, names, so_far)?),
                Self::Marks => lines.extend(people::mark(row, names)?),
                Self::Blocks => lines.push(people::block(row, names)?),
            }
        }
        Ok(lines)
    }
}

/// The running totals of an export, carried from one page of rows to the next.
#[derive(Debug, Clone, Default)]
struct ExportState {
    written: Written,
    left_out: LeftOut,
    pictures: Pictures,
}

#[derive(Default)]
struct Exporter {
    so_far: ExportState,
    names: Names,
    lines: u64,
}

pub async fn run(config: &Config, args: &ExportArgs) -> anyhow::Result<()> {
    let accesses = accesses(config, STATEMENT_TIMEOUT)?;
    with_nodes(config, async |nodes| {
        let mut cluster = Cluster::new(nodes.newest_map().await?, nodes, &accesses);
        let slots = args.slots.clone().unwrap_or_else(|| cluster.map.slot_count().slots().collect());
        if let Some(slot) = slots.iter().find(|slot| cluster.map.get(**slot).is_none()) {
            bail!("the cluster has no slot {slot}");
        }
        let so_far = ExportState { pictures: Pictures::new(config), ..ExportState::default() };
        let (mut exporter, mut progress) = (Exporter { so_far, ..Exporter::default() }, Progress::new());
        let mut flow = exporter.write(&[Line::Format { version: VERSION }])?;
        for (done, &slot) in slots.iter().enumerate() {
            if flow.is_break() {
                break;
            }
            // Redrawing the progress bar would erase exported lines on the same terminal.
            let part = done as f64 / slots.len() as f64;
            if !progress.is_terminal() {
                progress.show([format!("{} % of the slots", done * 10 / slots.len() * 10)].into_iter())?;
            } else if !std::io::IsTerminal::is_terminal(&std::io::stdout()) {
                progress.show([format!("{} {} lines", bar(part), grouped(exporter.lines))].into_iter())?;
            }
            flow = exporter
                .slot(&mut cluster, slot)
                .await
                .with_context(|| format!("the export is incomplete: slot {slot}"))?;
        }
        exporter.so_far.left_out.lines().try_for_each(|line| progress.line(&line))?;
        Ok(progress.line(&format!("lines exported: {}", grouped(exporter.lines)))?)
    })
    .await
}

impl Exporter {
    async fn slot(&mut self, cluster: &mut Cluster<'_>, slot: Slot) -> anyhow::Result<ControlFlow<()>> {
        for _ in 0..TRIES {
            // Users' external ids may be in any store.
            cluster.connect_all().await;
            let store = cluster.map.slot(slot).store;
            cluster.connect(store).await.with_context(|| format!("store {store}"))?;
            if let Some(snapshot) = cluster.store(store)?.snapshot(slot).await? {
                if compare(&snapshot.fence, &cluster.map, slot) == FenceStatus::Fits {
                    let flow = self.snapshot(cluster, &snapshot).await?;
                    snapshot.end().await?;
                    return Ok(flow);
                }
                snapshot.end().await?;
            }
            sleep(PAUSE).await;
            cluster.refresh().await;
        }
        bail!("not found in the store that the shard map assigns it to")
    }

    async fn snapshot(&mut self, cluster: &Cluster<'_>, snapshot: &Snapshot<'_>) -> anyhow::Result<ControlFlow<()>> {
        self.so_far.left_out.count_rows(snapshot).await?;
        self.names.begin_slot(snapshot).await?;
        let mut starts = Starts::default();
        for part in Part::ALL {
            let statement = of_slot(part.statement(), snapshot.slot);
            let declare = format!("DECLARE exported NO SCROLL CURSOR FOR {statement}");
            snapshot.client.batch_execute(&declare).await?;
            loop {
                let rows = snapshot.client.query(FETCH, &[]).await?;
                if rows.is_empty() {
                    break;
                }
                if matches!(part, Part::Events) {
                    starts.look_up(snapshot, &rows, &self.names, &self.so_far.pictures).await?;
                }
                // The first pass only collects the user and message names that the page needs.
                self.names.begin_page();
                part.lines(&rows, &starts, &mut self.names, &mut self.so_far.clone())?;
                self.names.look_up(cluster, snapshot).await?;
                let lines = part.lines(&rows, &starts, &mut self.names, &mut self.so_far)?;
                ensure!(self.names.is_complete(), "internal error: a name was not resolved");
                if self.write(&lines)?.is_break() {
                    return Ok(ControlFlow::Break(()));
                }
            }
            snapshot.client.batch_execute("CLOSE exported").await?;
        }
        Ok(ControlFlow::Continue(()))
    }

    fn write(&mut self, lines: &[Line]) -> anyhow::Result<ControlFlow<()>> {
        self.lines += lines.len() as u64;
        let mut bytes = Vec::new();
        for line in lines {
            serde_json::to_writer(&mut bytes, line)?;
            writeln!(bytes)?;
        }
        output::print_on(|out| out.write_all(&bytes))
    }
}
