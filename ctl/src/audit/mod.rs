//! `tertuliactl audit`: lists, exports, verifies and trims the audit log. `recorder` records this program's own commands.

mod log;
mod recorder;
mod table;

use std::{
    fs::File,
    io::{BufRead, BufReader},
    ops::ControlFlow,
    path::{Path, PathBuf},
    process::ExitCode,
};

use anyhow::Context as _;
use clap::{Args, Subcommand};
use jiff::{Span, Timestamp, ZonedDateTime, civil::DateTime, tz::TimeZone};
use tertulia_runtime::config::Config;
use tertulia_shard_map::{ConversationId, UserId};
use tertulia_wire::audit::{Act, Break, Chain, Filter, Head, PAGE_MAX, Start};

use self::log::Log;
pub use self::recorder::{Recorder, act_of};
use crate::output;

#[derive(Debug, Subcommand)]
pub enum AuditCommand {
    /// Show the newest entries that match
    List(ListArgs),
    /// Write the entries to standard output as they are stored, oldest first, as JSON Lines
    Export(FilterArgs),
    /// Check that no entry was changed or removed, and print the head (the last entry's number and hash); exit code 1
    /// if one was
    Verify(VerifyArgs),
    /// Delete the oldest entries; export them first
    Trim(TrimArgs),
}

#[derive(Debug, Args)]
pub struct ListArgs {
    #[command(flatten)]
    filter: FilterArgs,
    /// The maximum number of entries to show
    #[arg(long, value_name = "COUNT", default_value_t = 50, value_parser = clap::value_parser!(u32).range(1..=100_000))]
    limit: u32,
    /// Print the entries as they are stored
    #[arg(long)]
    json: bool,
}

#[derive(Debug, Args)]
pub struct FilterArgs {
    /// Only this actor, such as api_key:billing, or this kind: operator, console, api_key, staff, cluster
    #[arg(long)]
    actor: Option<String>,
    /// Only actions with this prefix, such as "DELETE /v1/app" or drain
    #[arg(long)]
    action: Option<String>,
    /// Only actions on this user, or on their behalf
    #[arg(long, value_name = "ID", value_parser = UserId::named)]
    user: Option<UserId>,
    /// Only actions on this conversation
    #[arg(long, value_name = "ID")]
    conversation: Option<ConversationId>,
    /// Only entries from this time on: a date or time, in UTC unless it has an offset, or an age such as 2h or 30d
    #[arg(long, value_name = "TIME", value_parser = moment_ms)]
    since: Option<i64>,
    /// Only entries before this time; same format as --since
    #[arg(long, value_name = "TIME", value_parser = moment_ms)]
    until: Option<i64>,
}

#[derive(Debug, Args)]
pub struct VerifyArgs {
    /// Check an export instead of the cluster's log
    file: Option<PathBuf>,
    /// A head that an earlier verification printed; the log must still contain that entry
    #[arg(long, value_name = "HEAD")]
    expect: Option<Head>,
}

#[derive(Debug, Args)]
pub struct TrimArgs {
    /// The number of the oldest entry to keep
    #[arg(long, value_name = "SEQ")]
    before: u64,
}

impl AuditCommand {
    /// Whether [`Recorder`] records it. A trim is recorded in the transaction that makes it.
    pub const fn is_audited(&self) -> bool {
        matches!(self, Self::Export(_))
    }
}

/// `act` describes this very command. The configuration is loaded only if the cluster is needed.
pub async fn run(
    command: &AuditCommand,
    act: Act,
    config: impl FnOnce() -> anyhow::Result<Config>,
) -> anyhow::Result<ExitCode> {
    if let AuditCommand::Verify(VerifyArgs { file: Some(file), expect }) = command {
        return verify_file(file, Chain::new(expect.clone()));
    }
    let log = Log::connect(&config()?).await?;
    let done = match command {
        AuditCommand::List(args) => list(&log, args).await.map(|()| ExitCode::SUCCESS),
        AuditCommand::Export(filter) => {
            let print =
                |lines: Vec<String>| output::print_on(|out| lines.iter().try_for_each(|it| writeln!(out, "{it}")));
            log.read(Start::After(0), filter.into(), PAGE_MAX, print).await.map(|()| ExitCode::SUCCESS)
        }
        AuditCommand::Verify(args) => verify(&log, Chain::new(args.expect.clone())).await,
        AuditCommand::Trim(args) => log.trim(act, args.before).await.map(|()| ExitCode::SUCCESS),
    };
    log.close().await;
    done
}

async fn list(log: &Log, args: &ListArgs) -> anyhow::Result<()> {
    let (mut found, limit) = (Vec::new(), args.limit as usize);
    let keep = |lines| {
        found.extend(lines);
        Ok(if found.len() < limit { ControlFlow::Continue(()) } else { ControlFlow::Break(()) })
    };
    log.read(Start::Before(None), (&args.filter).into(), args.limit.min(PAGE_MAX), keep).await?;
    found.truncate(limit);
    found.reverse();
    let rows = if args.json { found } else { table::rows(log, &found).await? };
    output::print(|out| rows.iter().try_for_each(|row| writeln!(out, "{row}")))
}

async fn verify(log: &Log, mut chain: Chain) -> anyhow::Result<ExitCode> {
    let mut intact = Ok(());
    let check = |lines: Vec<String>| {
        intact = lines.iter().try_for_each(|line| chain.take(line));
        Ok(if intact.is_ok() { ControlFlow::Continue(()) } else { ControlFlow::Break(()) })
    };
    log.read(Start::After(0), Filter::default(), PAGE_MAX, check).await?;
    conclude(intact.and_then(|()| chain.finish()))
}

/// Takes a file as an editor or a mail program may have left it: with a byte order mark, CRLF or empty lines.
fn verify_file(path: &Path, mut chain: Chain) -> anyhow::Result<ExitCode> {
    let cannot_read = || format!("cannot read {}", path.display());
    for line in BufReader::new(File::open(path).with_context(cannot_read)?).lines() {
        let line = line.with_context(cannot_read)?;
        let line = line.trim_start_matches('\u{feff}').trim();
        if !line.is_empty()
            && let Err(broken) = chain.take(line)
        {
            return conclude(Err(broken));
        }
    }
    conclude(chain.finish())
}

fn conclude(verdict: Result<Option<(u64, Head)>, Break>) -> anyhow::Result<ExitCode> {
    output::print(|out| match &verdict {
        Ok(Some((first, head))) => writeln!(out, "entries {first} to {} are intact\nhead {head}", head.seq),
        Ok(None) => writeln!(out, "the log is empty"),
        Err(broken) => writeln!(out, "broken: {broken}"),
    })?;
    Ok(if verdict.is_ok() { ExitCode::SUCCESS } else { ExitCode::FAILURE })
}

impl From<&FilterArgs> for Filter {
    fn from(args: &FilterArgs) -> Self {
        let FilterArgs { ref actor, ref action, user, conversation, since: since_ms, until: until_ms } = *args;
        Self { actor: actor.clone(), action: action.clone(), user, conversation, since_ms, until_ms }
    }
}

fn moment_ms(text: &str) -> Result<i64, &'static str> {
    let text = text.trim();
    let in_utc = || text.parse::<DateTime>().ok()?.to_zoned_datetime(TimeZone::UTC).ok();
    let ago = || Timestamp::now().to_zoned_datetime(TimeZone::UTC).checked_sub(text.parse::<Span>().ok()?.abs()).ok();
    let moment = text.parse().ok().or_else(|| in_utc().or_else(ago).as_ref().map(ZonedDateTime::timestamp));
    moment
        .map(Timestamp::as_millisecond)
        .ok_or("expected 2026-05-01, 2026-05-01 10:00, 2026-05-01T10:00+02:00, 2h or 30d")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_time_argument_is_a_date_a_timestamp_or_a_relative_age() {
        for day in ["1970-01-02", " 1970-01-02 00:00", "1970-01-02T02:00+02:00", "1970-01-02T00:00:00Z"] {
            assert_eq!(moment_ms(day), Ok(86_400_000), "{day}");
        }
        let [month, hours] = ["30d", "2h"].map(|text| moment_ms(text).unwrap());
        assert_eq!((hours - month) / 3_600_000, 30 * 24 - 2);
        assert!(moment_ms("01/02/2026").is_err() && moment_ms("").is_err());
    }
}
