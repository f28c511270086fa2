//! Opens one connection to Postgres. Without `sslmode` it tries both with and without TLS, as libpq does.

use std::net::IpAddr;

use tokio::task::JoinHandle;
use tokio_postgres::{
    Client, Config, Error,
    config::{self, Host},
};
use tokio_postgres_rustls::MakeRustlsConnect;

use crate::{
    drive::drive,
    failure::Cause,
    options::{SslMode, TlsOptions},
    trust::{Untrusted, client_config},
};

type Opened = Result<(Client, JoinHandle<()>), Error>;

#[derive(Clone)]
pub struct Transport {
    tls: MakeRustlsConnect,
    mode: SslMode,
}

impl Transport {
    pub fn new(options: &TlsOptions) -> Result<Self, Untrusted> {
        Ok(Self { tls: MakeRustlsConnect::new(client_config(options)?), mode: options.mode })
    }

    pub async fn connect(&self, config: &Config) -> Opened {
        use config::SslMode::{Disable, Prefer};
        if self.mode != SslMode::Unset {
            return self.attempt(config, config.get_ssl_mode()).await;
        }
        // Within one machine, TLS would only cost time.
        let (first, second) = if is_local(config) { (Disable, Prefer) } else { (Prefer, Disable) };
        let earlier = match self.attempt(config, first).await {
            Err(error) if may_depend_on_tls(&error) => error,
            outcome => return outcome,
        };
        self.attempt(config, second).await.map_err(|later| {
            let (plain, encrypted) = if first == Disable { (earlier, later) } else { (later, earlier) };
            let plain_was_admitted = !may_depend_on_tls(&plain) || Cause::of(&plain) == Cause::Login;
            if plain_was_admitted { plain } else { encrypted }
        })
    }

    async fn attempt(&self, config: &Config, mode: config::SslMode) -> Opened {
        let (client, connection) = Box::pin(config.clone().ssl_mode(mode).connect(self.tls.clone())).await?;
        Ok((client, tokio::spawn(drive(connection))))
    }
}

fn may_depend_on_tls(error: &Error) -> bool {
    match error.code() {
        Some(_) => !matches!(Cause::of(error), Cause::Down | Cause::TooManyConnections | Cause::NoDatabase),
        // The library shows an error's kind only as text.
        None => error.to_string() != "error connecting to server",
    }
}

fn is_local(config: &Config) -> bool {
    config.get_hosts().iter().all(|host| match host {
        Host::Tcp(name) => name == "localhost" || name.parse().is_ok_and(|ip: IpAddr| ip.is_loopback()),
        Host::Unix(_) => true,
    })
}
