//! `tertulia-server dev`: a whole cluster for development in one process, with a Postgres and a Redis as its children.
//!
//! It must not become production by accident. So only this subcommand starts it, it listens on loopback unless `--lan` is
//! given, and it uses no folder or database that it did not create.

mod account;
mod bucket;
mod database;
mod folder;
mod installed;
mod network;
mod postgres;
mod redis;
mod service;
mod settings;

use std::{
    io::{self, Write as _},
    net::Ipv4Addr,
    path::PathBuf,
    process::ExitCode,
    time::Duration,
};

use anyhow::{Context as _, bail};
use clap::{Args, Parser};
use rustix::process::{Resource, Rlimit, getrlimit, setrlimit};
use tertulia_ctl::locate::{default_dev_folder, path_in};
use tertulia_runtime::{cli, roles::Roles, tasks::signalled, telemetry::init_logs};
use tokio::task::JoinSet;

use self::{
    folder::Folder,
    network::{CONSOLE_OFFSET, stable_port},
    service::Services,
    settings::Settings,
};
use crate::{
    PROGRAM,
    own_config::{ID, any_port, any_udp_port, distinct_ports},
    parts,
};

const START_TIMEOUT: Duration = Duration::from_secs(120);
/// The limit of open files to ask for. macOS allows 256 by default, and refuses more than this.
const OPEN_FILES: u64 = 10_240;

#[derive(Debug, Parser)]
enum Command {
    /// Run a whole cluster for development, in which anybody can sign in as anybody. Ctrl-C stops it
    Dev(DevArgs),
}

#[derive(Debug, Args)]
struct DevArgs {
    /// The folder for all data; the default is TERTULIA_DATA, or else ~/.local/share/tertulia-dev
    #[arg(long, value_name = "FOLDER")]
    data: Option<PathBuf>,
    /// The port for clients; the console's is 100 higher and the bucket's 200, if those are free
    #[arg(long, default_value_t = 8001, value_parser = clap::value_parser!(u16).range(1..))]
    port: u16,
    /// Let phones in this network connect, at this private IPv4 address or else at that of the default route
    #[arg(long, value_name = "ADDRESS")]
    lan: Option<Option<Ipv4Addr>>,
    /// Create a database on this PostgreSQL server, instead of starting one: postgresql://USER:PASSWORD@HOST:PORT
    #[arg(long, value_name = "DSN")]
    postgres: Option<String>,
    /// Use this empty Redis database, instead of starting Redis or Valkey: redis://HOST:PORT/NUMBER
    #[arg(long, value_name = "URL")]
    redis: Option<String>,
    /// Set a configuration key; can be repeated
    #[arg(long = "set", value_name = "SECTION.KEY=VALUE")]
    sets: Vec<String>,
}

pub fn main() -> ExitCode {
    match cli::parse(PROGRAM, "") {
        Ok(Command::Dev(args)) => cli::block_on(PROGRAM, 1, run(args)),
        Err(code) => code,
    }
}

/// What has been started, and must be stopped however the run ends.
#[derive(Default)]
struct Started {
    folder: Option<Folder>,
    services: Services,
    /// The bucket and the relays. Each ends only with an error.
    listeners: JoinSet<io::Error>,
    roles: Option<Roles>,
}

async fn run(args: DevArgs) -> anyhow::Result<ExitCode> {
    let mut started = Started::default();
    let outcome = tokio::select! {
        // Poll the signal first, so that its handlers are installed before anything starts.
        biased;
        signal = signalled() => signal.map(|_| print("stopping")).map_err(Into::into),
        ended = serve(&args, &mut started) => ended,
    };
    let stopped = started.roles.map(Roles::stop).transpose();
    started.services.stop().await;
    // Report a role's own error first, because `outcome` may be only its consequence.
    let code = stopped?.map_or(0, |reason| reason.exit_code());
    outcome.map(|()| ExitCode::from(code))
}

/// Starts everything, and returns when a part of it ends.
async fn serve(args: &DevArgs, started: &mut Started) -> anyhow::Result<()> {
    let Started { folder, services, listeners, roles } = started;
    settings::check_overrides(&args.sets)?;
    let lan = args.lan.map(network::lan_address).transpose()?;
    network::bypass_proxy(lan)?;
    let path = args.data.clone().or_else(|| path_in("TERTULIA_DATA")).or_else(default_dev_folder);
    let folder = &*folder.insert(Folder::open(&path.context("HOME is not set: give --data FOLDER")?)?);
    service::stop_leftovers(folder).await?;
    raise_open_file_limit();

    network::check_client_port(args.port)?;
    let bucket = bucket::start(folder, args.port, lan, listeners).await?;
    let (server, postgres) = match &args.postgres {
        Some(dsn) => (dsn.clone(), "the server of --postgres".to_owned()),
        None => postgres::start(folder, any_port()?, services).await?,
    };
    let database = database::open(&server, folder).await?;
    let redis = redis::open(args.redis.as_deref(), folder, services).await?;

    let console_port = stable_port(args.port, CONSOLE_OFFSET)?;
    let [router_admin_port, worker_port] = distinct_ports()?;
    let api_key = format!("tertulia_{}", folder.secret("api")?);
    let settings = Settings {
        folder: folder.path(),
        client_port: args.port,
        console_port,
        router_admin_port,
        worker_port,
        cluster_port: any_udp_port()?,
        lan,
        database: &database,
        redis_url: redis.url(),
        bucket,
        api_key: &api_key,
    };
    let config = settings.install(folder, &args.sets)?;
    init_logs(&config.log, "server")?;
    if let Some(lan) = lan {
        listeners.spawn(network::relay(lan, args.port).await?);
    }
    let roles = roles.insert(Roles::start_configured(&config, ID, parts())?);

    let ready = async {
        tertulia_ctl::initialise_and_wait(&config, START_TIMEOUT).await?;
        folder.register();
        print(&format!("chat       http://127.0.0.1:{0}/   ws://127.0.0.1:{0}/v1/ws", args.port));
        print(&format!("console    http://127.0.0.1:{console_port}/"));
        print(&format!("api key    {api_key}"));
        print(&format!("postgres   {postgres}, database {}", database.name));
        print(&format!("redis      {redis}"));
        match config.attachments.enabled {
            true => print(&format!("bucket     {}", config.attachments.endpoint)),
            false => {
                print("bucket     none, so there are no uploads. The tarball's program has one; or set [attachments]")
            }
        }
        print(&format!("data       {}", folder.path().display()));
        print("warning    for development only: whoever reaches the chat can sign in as anybody");
        if let Some(lan) = lan {
            print(&format!("phone      http://{lan}:{}", args.port));
            print(
                "warning    everybody in this network can reach the chat, without TLS. Use a trusted network, and no real data",
            );
        }
        print("ready");
        std::future::pending().await
    };
    tokio::select! {
        failed = ready => failed,
        () = roles.one_has_ended() => bail!("a role has stopped"),
        error = services.failure(folder) => Err(error),
        Some(error) = listeners.join_next() => Err(error?).context("cannot accept connections"),
    }
}

/// Unlike `println!`, it survives a closed terminal or pipe: the services must still be stopped.
fn print(line: &str) {
    let _ = writeln!(io::stdout(), "{line}");
}

fn raise_open_file_limit() {
    let Rlimit { current, maximum } = getrlimit(Resource::Nofile);
    let wanted = maximum.map_or(OPEN_FILES, |maximum| maximum.min(OPEN_FILES));
    if current.is_some_and(|current| current < wanted) {
        // Ignore a failure: the old limit only allows fewer sessions.
        let _ = setrlimit(Resource::Nofile, Rlimit { current: Some(wanted), maximum });
    }
}
