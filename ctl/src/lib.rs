//! `tertuliactl`: the operator's command.
//!
//! It speaks the cluster protocol as `operator` and needs that certificate. It creates development keys and tokens
//! locally. Results go to standard output and errors to standard error; `--json` makes results machine-readable.
//!
//! Exit codes: 0 success; 1 failure, or the cluster is unhealthy; 2 bad arguments or configuration; 3 `verify` found
//! no violation but could not read everything, or `import` refused lines.

mod adoption;
mod api_key;
mod audit;
mod backup;
mod bundle;
mod copies;
mod discover;
mod doctor;
mod endpoints;
mod export;
mod files;
mod found;
mod hot;
mod import;
mod init;
mod join_token;
mod lines;
pub mod locate;
mod location;
mod map;
mod members;
mod membership;
mod moves;
mod nodes;
mod output;
mod pause;
mod personal;
mod pki;
mod preflight;
mod processes;
mod progress;
mod push;
mod queue;
mod ready;
mod recover;
#[cfg(test)]
mod reference;
mod restore_point;
mod status;
mod stores;
mod token;
mod top;
mod trace;
mod unit_environment;
mod verify;

use std::{cell::LazyCell, path::PathBuf, process::ExitCode};

use anyhow::Context as _;
use clap::{Args, CommandFactory, Parser, Subcommand};
use tertulia_runtime::{cli, cli::ConfigArgs, config::Config};
use tertulia_wire::audit::{Act, Outcome};

use crate::discover::{Passwords, complete};
pub use crate::{discover::with_stores_of_map, ready::initialise_and_wait};

pub const BINARY: &str = "tertuliactl";
const ABOUT: &str = "Operates a Tertulia cluster";

#[derive(Debug, Parser)]
struct Arguments {
    #[command(flatten)]
    config: ConfigArgs,
    /// The reason to record in the audit log
    #[arg(long, value_name = "TEXT", global = true)]
    reason: Option<String>,
    #[command(subcommand)]
    command: Command,
}

#[derive(Debug, Subcommand)]
enum Command {
    #[command(flatten)]
    OfCluster(ClusterCommand),
    /// Create an API key for the app's back end; prints the key, only once, and its line for the configuration
    ApiKey(api_key::ApiKeyArgs),
    /// List, export, verify or trim the log of what operators, staff and API keys did
    #[command(subcommand)]
    Audit(audit::AuditCommand),
}

/// The commands that need a configuration.
#[derive(Debug, Subcommand)]
enum ClusterCommand {
    /// Initialise a new cluster from the configured nodes, or those at --join; waits until the nodes are reachable.
    ///
    /// For nodes that were started with --join, --dsn names the first store, or with --adopt any one of the stores.
    Init(init::InitArgs),
    /// Continue with the nodes that are left, after a majority of them is lost for good
    Recover(recover::RecoverArgs),
    /// Show every process, without writing anything; exit code 1 if a node is unhealthy, or people cannot chat
    Status(OutputArgs),
    /// Probe stores, queues, issuers' keys and the bucket, and check settings, credentials and clocks; exit code 1 if
    /// something does not work
    Doctor(doctor::DoctorArgs),
    /// Show the cluster every second: nodes, stores, moves and the busiest slots
    Top(top::TopArgs),
    /// Show each slot's owner and store.
    ///
    /// The table groups neighbouring slots. With --json, every slot is listed with its event rate.
    Map(OutputArgs),
    /// List the nodes, what each owns, and whether it answers
    Nodes(OutputArgs),
    /// List the stores, their slots and their home nodes; exit code 1 if one does not answer
    Stores(OutputArgs),
    /// Show which slots should move or change owner, and why; exit code 1 if any should.
    ///
    /// It also lists hot slots with their rate, node and store. They affect neither the plan, which only counts slots,
    /// nor the exit code.
    Plan(OutputArgs),
    /// Add a configured, running node, and wait until it has its share of the slots
    Join(membership::JoinArgs),
    /// Create, list or revoke the tokens with which processes join by address
    #[command(subcommand)]
    JoinToken(join_token::JoinTokenCommand),
    /// Move all slots off a node, and give it no new ones
    Drain(membership::DrainArgs),
    /// Give a node a larger or smaller share of the slots
    Weight(membership::WeightArgs),
    /// Set the store whose slots a node prefers
    Home(membership::HomeArgs),
    /// Remove a node permanently
    Remove(membership::RemoveArgs),
    /// Add, drain or remove a store, or set its address or weight
    #[command(subcommand)]
    Store(stores::StoreCommand),
    /// Move slots to another store without downtime; exit code 1 if the move is aborted.
    ///
    /// A later rebalance may move the slots back, so prefer store weights.
    Move(moves::MoveArgs),
    /// Have the cluster move slots between stores as planned, a few at a time; exit code 1 if a move is aborted
    Rebalance(moves::RebalanceArgs),
    /// Show the moves in progress: bytes and rows copied and left, lag, time left and errors
    Moves(OutputArgs),
    /// Abort a move that has not switched to its target store yet; its slots stay where they are
    Abort(moves::AbortArgs),
    /// Check the invariants against the stores' data without changing it; exit code 1 on a violation, 3 if not
    /// everything could be read
    Verify(verify::VerifyArgs),
    /// Import users, conversations and messages from JSON Lines; can be repeated; exit code 3 if lines were refused
    Import(import::ImportArgs),
    /// Write all users, conversations and messages to standard output, as JSON Lines that `import` reads
    Export(export::ExportArgs),
    /// Export or erase one user's data, or merge two accounts
    #[command(subcommand)]
    User(personal::UserCommand),
    /// List the files in the bucket that no sent, scheduled, held or reported message names; --delete deletes them
    UnusedFiles(files::UnusedFilesArgs),
    /// Mark one moment in all stores, so that their backups can be restored to it together; exit code 1 if it does not reach their WAL archives
    RestorePoint(restore_point::RestorePointArgs),
    /// Dump all stores at one moment, with the cluster's topology
    Backup(backup::BackupArgs),
    /// Note that another tool has just backed up all stores, so that the cluster reports no missing backup
    RecordBackup,
    /// Load a backup into empty stores, and make a new cluster of them
    Restore(backup::RestoreArgs),
    /// Inspect the workers' pending jobs, and retry or drop dead letters
    #[command(subcommand)]
    Queue(queue::QueueCommand),
    /// Send a test notification, or show why a user got none
    #[command(subcommand)]
    Push(push::PushCommand),
    /// Show one message's log lines from all processes, in time order
    Trace(trace::TraceArgs),
    /// Show or change the Raft members
    #[command(subcommand)]
    Raft(members::RaftCommand),
    /// Create a certificate authority, certificates for the operator and all configured processes, and the development sign-in's keys
    Pki {
        /// Also create the issuer with which nodes admit processes, and a certificate with which each role can join; renews them in their last month
        #[arg(long)]
        issuer: bool,
        /// Create the files in this folder. Needs no configuration, and takes only tls.cluster from one that names this folder
        #[arg(long, value_name = "FOLDER")]
        dir: Option<PathBuf>,
    },
    /// Print a token that is signed with the development key, for a name or for any user id
    Token(token::TokenArgs),
    /// Print the address of every configured process, one per line, for scripts
    Endpoints {
        /// Instead connect to each configured store, and print the cluster that it belongs to
        #[arg(long)]
        clusters: bool,
    },
}

#[derive(Debug, Args)]
struct OutputArgs {
    /// Print JSON
    #[arg(long)]
    json: bool,
}

/// Runs the command that the process's arguments name.
pub fn main() -> ExitCode {
    let arguments = match cli::parse::<Arguments>(BINARY, ABOUT) {
        Ok(arguments) => arguments,
        Err(code) => return code,
    };
    let command = Arguments::command();
    let act = audit::act_of(&command, &command.clone().get_matches(), arguments.reason);
    let given = arguments.config.clone();
    let located = LazyCell::new(move || locate::cluster(arguments.config));
    let config = move || {
        let located = located.as_ref().map_err(Clone::clone)?;
        match located.config.is_none() && !located.file().exists() {
            true => located.load().context("no development cluster runs, and --config names no other"),
            false => unit_environment::load(located),
        }
    };
    cli::block_on(BINARY, 1, async move {
        match arguments.command {
            Command::OfCluster(ClusterCommand::Pki { issuer, dir: Some(dir) }) => {
                pki::in_folder(&dir, &given, issuer).map(|()| ExitCode::SUCCESS)
            }
            Command::OfCluster(ClusterCommand::Restore(args)) if args.check => {
                backup::check(&args.folder).await.map(|()| ExitCode::SUCCESS)
            }
            Command::OfCluster(command) => {
                let config = match command.needs_map() {
                    Some(passwords) => complete(config()?, passwords).await,
                    None => config(),
                };
                if let (Err(error), ClusterCommand::Status(OutputArgs { json: true })) = (&config, &command) {
                    status::print_unreachable(error)?;
                }
                let config = config?;
                if command.is_audited() {
                    audited(&config, act, run(command, &config)).await
                } else {
                    run(command, &config).await
                }
            }
            Command::ApiKey(args) => {
                let text = api_key::make(&args);
                output::print(|out| out.write_all(text.as_bytes()))?;
                Ok(ExitCode::SUCCESS)
            }
            Command::Audit(command) => {
                // Ignore errors here, because verifying an exported file needs no configuration.
                let completed = async { complete(config()?, Passwords::Unneeded).await }.await.ok();
                let config = || completed.clone().map_or_else(&config, Ok);
                match command.is_audited() {
                    true => audited(&config()?, act.clone(), audit::run(&command, act, &config)).await,
                    false => audit::run(&command, act, config).await,
                }
            }
        }
    })
}

impl ClusterCommand {
    /// `None` for a command that works without a running cluster, or asks for the map by itself.
    const fn needs_map(&self) -> Option<Passwords> {
        match self {
            Self::Init(_)
            | Self::Restore(_)
            | Self::Doctor(_)
            | Self::Trace(_)
            | Self::Pki { .. }
            | Self::Token(_)
            | Self::Endpoints { .. } => None,
            Self::Queue(queue::QueueCommand::List(_) | queue::QueueCommand::Show(_)) => None,
            Self::Verify(_)
            | Self::Export(_)
            | Self::RestorePoint(_)
            | Self::Backup(_)
            | Self::RecordBackup
            | Self::Store(stores::StoreCommand::Set(_)) => Some(Passwords::Needed),
            _ => Some(Passwords::Unneeded),
        }
    }

    /// Whether it goes into the audit log: all do, except those that only show the cluster's state or work locally.
    const fn is_audited(&self) -> bool {
        use self::{join_token::JoinTokenCommand, members::RaftCommand, queue::QueueCommand};
        !matches!(
            self,
            Self::Status(_)
                | Self::Doctor(_)
                | Self::JoinToken(JoinTokenCommand::List(_))
                | Self::Top(_)
                | Self::Map(_)
                | Self::Nodes(_)
                | Self::Stores(_)
                | Self::Plan(_)
                | Self::Moves(_)
                | Self::Verify(verify::VerifyArgs { accept: None, .. })
                | Self::Queue(QueueCommand::List(_) | QueueCommand::Show(_))
                | Self::UnusedFiles(files::UnusedFilesArgs { delete: false, .. })
                | Self::Trace(_)
                | Self::Raft(RaftCommand::Members(_))
                | Self::Pki { .. }
                | Self::Token(_)
                | Self::Endpoints { .. }
        )
    }
}

async fn audited(
    config: &Config,
    act: Act,
    command: impl Future<Output = anyhow::Result<ExitCode>>,
) -> anyhow::Result<ExitCode> {
    let recorder = audit::Recorder::begin(config, act).await;
    let done = command.await;
    recorder
        .end(
            config,
            if done.as_ref().is_ok_and(|code| *code == ExitCode::SUCCESS) { Outcome::Ok } else { Outcome::Failed },
        )
        .await;
    done
}

async fn run(command: ClusterCommand, config: &Config) -> anyhow::Result<ExitCode> {
    if matches!(
        command,
        ClusterCommand::Verify(_)
            | ClusterCommand::Export(_)
            | ClusterCommand::RestorePoint(_)
            | ClusterCommand::Backup(_)
            | ClusterCommand::RecordBackup
            | ClusterCommand::Restore(_)
            | ClusterCommand::Endpoints { .. }
    ) {
        config.require_secrets("stores")?;
    }
    if matches!(command, ClusterCommand::Queue(_) | ClusterCommand::Endpoints { .. }) {
        config.require_secrets("redis")?;
    }
    match command {
        ClusterCommand::Init(args) => init::run(config, &args).await?,
        ClusterCommand::Status(output) => return status::run(config, &output).await,
        ClusterCommand::Doctor(args) => return doctor::run(config, &args).await,
        ClusterCommand::Recover(args) => recover::run(config, &args).await?,
        ClusterCommand::Top(args) => top::run(config, &args).await?,
        ClusterCommand::Map(output) => map::run(config, &output).await?,
        ClusterCommand::Nodes(output) => members::nodes(config, &output).await?,
        ClusterCommand::Stores(output) => return members::stores(config, &output).await,
        ClusterCommand::Plan(output) => return members::plan_of(config, &output).await,
        ClusterCommand::Join(args) => membership::join(config, &args).await?,
        ClusterCommand::JoinToken(command) => join_token::run(config, &command).await?,
        ClusterCommand::Home(args) => membership::home(config, &args).await?,
        ClusterCommand::Drain(args) => membership::drain(config, &args).await?,
        ClusterCommand::Weight(args) => membership::weigh(config, &args).await?,
        ClusterCommand::Remove(args) => membership::remove(config, &args).await?,
        ClusterCommand::Store(command) => return stores::run(config, &command).await,
        ClusterCommand::Move(args) => return moves::move_slots(config, &args).await,
        ClusterCommand::Rebalance(args) => return moves::rebalance(config, &args).await,
        ClusterCommand::Moves(output) => moves::list(config, &output).await?,
        ClusterCommand::Abort(args) => moves::abort(config, &args).await?,
        ClusterCommand::Verify(args) => return verify::run(config, &args).await,
        ClusterCommand::Import(args) => return import::run(config, &args).await,
        ClusterCommand::Export(args) => export::run(config, &args).await?,
        ClusterCommand::User(command) => personal::run(config, &command).await?,
        ClusterCommand::UnusedFiles(args) => files::run(config, &args).await?,
        ClusterCommand::RestorePoint(args) => restore_point::run(config, &args).await?,
        ClusterCommand::Backup(args) => backup::until_terminated(backup::backup(config, &args)).await?,
        ClusterCommand::RecordBackup => backup::record(config).await?,
        ClusterCommand::Restore(args) => backup::until_terminated(backup::restore(config, &args)).await?,
        ClusterCommand::Queue(command) => queue::run(config, &command).await?,
        ClusterCommand::Push(command) => return push::run(config, &command).await,
        ClusterCommand::Trace(args) => trace::run(config, &args)?,
        ClusterCommand::Raft(command) => return members::raft(config, &command).await,
        ClusterCommand::Pki { issuer, .. } => pki::configured(config, issuer)?,
        ClusterCommand::Token(args) => {
            let token = token::mint(config, &args)?;
            output::print(|out| writeln!(out, "{token}"))?;
        }
        ClusterCommand::Endpoints { clusters } => {
            let text = if clusters { endpoints::clusters(config).await? } else { endpoints::text(config)? };
            output::print(|out| out.write_all(text.as_bytes()))?;
        }
    }
    Ok(ExitCode::SUCCESS)
}
