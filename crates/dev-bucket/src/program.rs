//! `tertulia-bucket`: the S3 server of a development cluster.
//!
//! Its folder holds `objects/`, two random keys made at the first start, `router.env` (the environment variables that point a
//! router at this bucket) and `address`. It writes `address` last, once it listens.

use std::{
    fs::{self, OpenOptions},
    io::{self, Write as _},
    net::SocketAddr,
    os::unix::fs::OpenOptionsExt as _,
    path::{Path, PathBuf},
    process::ExitCode,
};

use anyhow::{Context as _, bail};
use clap::Parser;

use crate::{NAME, Server, router_settings};

pub const PROGRAM: &str = "tertulia-bucket";

/// An S3 server with one bucket, on 127.0.0.1. For development only
#[derive(Debug, Parser)]
#[command(name = PROGRAM, version)]
struct Arguments {
    /// The directory for objects, keys and router.env (the settings for routers)
    #[arg(long)]
    dir: PathBuf,
    /// The port to listen on; 0 picks a free port
    #[arg(long)]
    port: u16,
    /// How many ports to try, from --port upwards
    #[arg(long, default_value_t = 1, value_parser = clap::value_parser!(u16).range(1..))]
    tries: u16,
}

/// Runs the program with the process's arguments.
#[tokio::main(flavor = "current_thread")]
pub async fn main() -> ExitCode {
    let Err(error) = serve(Arguments::parse()).await;
    eprintln!("{PROGRAM}: {error:#}");
    ExitCode::FAILURE
}

async fn serve(arguments: Arguments) -> anyhow::Result<!> {
    let dir = &arguments.dir;
    fs::create_dir_all(dir).with_context(|| format!("cannot create {}", dir.display()))?;
    let (secret, receipt_key) = (key(&dir.join("secret.key"))?, key(&dir.join("receipt.key"))?);
    let server = bind(&arguments, &secret).await?;
    let address = server.address()?;
    write(&dir.join("router.env"), &router_environment(address, &secret, &receipt_key))?;
    write(&dir.join("address"), &format!("{address}\n"))?;
    println!("serving http://{address}/{NAME} from {}", dir.display());
    Err(server.serve().await).context("cannot accept connections")
}

async fn bind(arguments: &Arguments, secret: &str) -> anyhow::Result<Server> {
    let (first, last) = (arguments.port, arguments.port.saturating_add(arguments.tries - 1));
    for port in first..=last {
        match Server::bind(&arguments.dir.join("objects"), port, secret).await {
            Err(error) if error.kind() == io::ErrorKind::AddrInUse => {}
            bound => return bound.with_context(|| format!("cannot serve {} on port {port}", arguments.dir.display())),
        }
    }
    bail!("no port from {first} to {last} is free")
}

fn router_environment(address: SocketAddr, secret: &str, receipt_key: &str) -> String {
    let settings = router_settings(address, secret, receipt_key);
    settings.map(|(key, value)| format!("TERTULIA__ATTACHMENTS__{}={value}\n", key.to_uppercase())).concat()
}

/// Reads or creates a key. It is random because any page in the developer's browser can reach the port, and saved so
/// that receipts survive a restart.
fn key(path: &Path) -> anyhow::Result<String> {
    if !path.exists() {
        write(path, &rand::random::<[u8; 32]>().map(|byte| format!("{byte:02x}")).concat())?;
    }
    fs::read_to_string(path).with_context(|| format!("cannot read {}", path.display()))
}

/// Writes a file atomically, readable only by its owner.
fn write(path: &Path, text: &str) -> anyhow::Result<()> {
    let draft = path.with_extension("new");
    let file = OpenOptions::new().write(true).create(true).truncate(true).mode(0o600).open(&draft);
    file.and_then(|mut file| file.write_all(text.as_bytes()))
        .and_then(|()| fs::rename(&draft, path))
        .with_context(|| format!("cannot write {}", path.display()))
}
