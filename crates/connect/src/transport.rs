//! Opens one connection to Postgres. A public address requires TLS, unless `sslmode` is `disable`. At other addresses, without
//! `sslmode`, it tries both with and without TLS, as libpq does.

use std::net::IpAddr;

use futures_util::future::join_all;
use tokio::{net::lookup_host, task::JoinHandle};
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
        use config::SslMode::{Disable, Prefer, Require};
        if self.mode.at(config).await == SslMode::Require {
            return self.attempt(config, Require).await;
        }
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

impl SslMode {
    /// The mode that applies to these hosts: one that leaves TLS to the server becomes `Require` at a public address.
    pub async fn at(self, config: &Config) -> Self {
        let is_optional = matches!(self, Self::Unset | Self::Prefer) && !is_local(config);
        if is_optional && may_be_public(config).await { Self::Require } else { self }
    }
}

async fn may_be_public(config: &Config) -> bool {
    let mut addresses = config.get_hostaddrs().to_vec();
    if addresses.is_empty() {
        let names = config.get_hosts().iter().filter_map(|host| match host {
            Host::Tcp(name) => Some(lookup_host((name.as_str(), 0))),
            Host::Unix(_) => None,
        });
        // A name that does not resolve is skipped, because a standby's may resolve only while it runs.
        addresses.extend(join_all(names).await.into_iter().flatten().flatten().map(|it| it.ip()));
    }
    addresses.is_empty() || !addresses.into_iter().all(is_private)
}

/// This machine, private and link-local networks, and the shared range that VPNs and platforms use.
const fn is_private(address: IpAddr) -> bool {
    match address.to_canonical() {
        IpAddr::V4(it) => matches!(
            it.octets(),
            [0 | 10 | 127, ..] | [100, 64..=127, ..] | [169, 254, ..] | [172, 16..=31, ..] | [192, 168, ..]
        ),
        IpAddr::V6(it) => it.is_loopback() || it.is_unique_local() || it.is_unicast_link_local(),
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
    config.get_hostaddrs().iter().all(IpAddr::is_loopback)
        && config.get_hosts().iter().all(|host| match host {
            Host::Tcp(name) => name == "localhost" || name.parse().is_ok_and(|ip: IpAddr| ip.is_loopback()),
            Host::Unix(_) => true,
        })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::Dsn;

    #[tokio::test]
    async fn only_sslmode_disable_makes_tls_optional_at_a_public_address() {
        for (text, mode) in [
            ("host=192.0.2.1", SslMode::Require),
            ("host=172.32.0.1 sslmode=prefer", SslMode::Require),
            ("host=db hostaddr=192.0.2.1", SslMode::Require),
            ("host=localhost hostaddr=192.0.2.1", SslMode::Require),
            ("host=10.0.0.1,192.0.2.1", SslMode::Require),
            ("postgresql://me@[2001:db8::1]/chat", SslMode::Require),
            ("postgresql://me@192.0.2.1/chat?sslmode=disable", SslMode::Disable),
            ("host=db.example.org hostaddr=10.0.0.1", SslMode::Unset),
            ("host=localhost,172.31.0.1,192.168.0.1,100.64.0.1,fd00::1,::ffff:10.0.0.1", SslMode::Unset),
            ("host=/run/postgresql sslmode=prefer", SslMode::Prefer),
        ] {
            let dsn = Dsn::parse(text).unwrap();
            assert_eq!(dsn.options.mode.at(&dsn).await, mode, "{text}");
        }
    }
}
