//! The address of a Postgres server, and how to connect to it.

use std::{
    ops::{Deref, DerefMut},
    sync::{Arc, Once},
    time::Duration,
};

use tokio::{sync::watch, task::JoinHandle, time::timeout};
use tokio_postgres::{
    Client,
    config::{self, Config, Host, LoadBalanceHosts, TargetSessionAttrs},
};
use tokio_util::task::AbortOnDropHandle;

use crate::{
    lineage::PrimaryRefused,
    normalise_dsn,
    options::{self, InvalidOption, SslMode, TlsOptions},
    pooler::PoolerProbes,
    primary::Newest,
    schema,
    transport::Transport,
    trust::Untrusted,
};

/// How long Postgres has to accept a new user and password.
const TRIAL_TIMEOUT: Duration = Duration::from_secs(3);

/// A parsed connection string: libpq keywords or a URL. It can be modified as a [`Config`].
#[derive(Clone)]
pub struct Dsn {
    config: Config,
    pub(crate) options: TlsOptions,
    /// The connection string's own `options`.
    pub(crate) given_options: Option<String>,
    own_options: Option<String>,
    schema_warning: Arc<Once>,
    transport: Transport,
    /// Shared by all clones.
    pub(crate) pooler: Arc<PoolerProbes>,
    newest: Newest,
    /// The current user and password, which override those in `config`. Shared by all clones.
    login: watch::Sender<Login>,
    /// The store's new address, if it has changed. It overrides all but the caller's own settings. Shared by all
    /// clones.
    moved_to: watch::Sender<Option<Arc<Self>>>,
}

#[derive(Clone, PartialEq, Eq)]
struct Login {
    user: Option<String>,
    password: Option<Vec<u8>>,
}

/// Why a new connection string is rejected.
#[derive(Debug, thiserror::Error)]
pub enum LoginRefused {
    #[error(transparent)]
    Invalid(#[from] InvalidDsn),
    #[error("changing the hosts, ports or database requires a restart")]
    Elsewhere,
    #[error("cannot connect with the new credentials")]
    Connect(#[source] tokio_postgres::Error),
    #[error("timed out connecting to Postgres")]
    Silent,
}

/// An invalid connection string. The error never quotes it, because it contains a password.
#[derive(Debug, thiserror::Error)]
pub enum InvalidDsn {
    #[error(transparent)]
    Option(#[from] InvalidOption),
    #[error(transparent)]
    Tls(#[from] Untrusted),
    #[error("not a Postgres connection string")]
    Rest(#[source] tokio_postgres::Error),
}

impl Dsn {
    pub fn parse(text: &str) -> Result<Self, InvalidDsn> {
        let (config, options) = read(text)?;
        let transport = Transport::new(&options)?;
        let login =
            Login { user: config.get_user().map(str::to_owned), password: config.get_password().map(Vec::from) };
        let (given_options, login) = (config.get_options().map(str::to_owned), watch::Sender::new(login));
        Ok(Self {
            config,
            options,
            given_options,
            own_options: None,
            schema_warning: Arc::new(Once::new()),
            transport,
            pooler: Arc::default(),
            newest: Newest::default(),
            login,
            moved_to: watch::Sender::new(None),
        })
    }

    /// Parses without reading the files that the string names.
    pub fn inspect(text: &str) -> Result<Config, InvalidDsn> {
        Ok(read(text)?.0)
    }

    /// Sets the caller's session options, as `-c NAME=VALUE` without spaces in a value. They take precedence over those of the
    /// connection string. Each connection also sets them once it is open, because PgBouncer drops startup options.
    pub fn own_options(&mut self, own: &str) -> &mut Self {
        self.config
            .options(self.given_options.as_ref().map_or_else(|| own.to_owned(), |given| format!("{given} {own}")));
        self.own_options = Some(own.to_owned());
        self
    }

    /// Takes the user and password of `text` for new connections of all clones, if Postgres accepts them. Returns whether
    /// they are new.
    pub async fn renew_login(&self, text: &str) -> Result<bool, LoginRefused> {
        let (new, now) = (Self::parse(text)?, self.current());
        if (new.get_hosts(), new.get_hostaddrs(), new.get_ports(), new.get_dbname())
            != (now.get_hosts(), now.get_hostaddrs(), now.get_ports(), now.get_dbname())
        {
            return Err(LoginRefused::Elsewhere);
        }
        let login = new.login.borrow().clone();
        if login == *self.login.borrow() {
            return Ok(false);
        }
        let trial = Self { login: new.login, ..self.clone() };
        timeout(TRIAL_TIMEOUT, trial.connect())
            .await
            .map_err(|_| LoginRefused::Silent)?
            .map_err(LoginRefused::Connect)?;
        self.login.send_replace(login);
        Ok(true)
    }

    /// Makes all clones use `text` from now on, and closes their connections. The caller must ensure that it is the
    /// same database.
    pub fn move_to(&self, text: &str) -> Result<(), InvalidDsn> {
        let new = Self::parse(text)?;
        self.login.send_replace(new.login.borrow().clone());
        self.moved_to.send_replace(Some(Arc::new(new)));
        Ok(())
    }

    /// A copy whose [`Config`] shows the hosts, user and password that are in use now.
    #[must_use]
    pub fn current(&self) -> Self {
        let (mut current, Login { user, password }) = (self.clone(), self.login.borrow().clone());
        if let Some(new) = &*self.moved_to.borrow() {
            current = Self { login: current.login, moved_to: current.moved_to, ..Self::clone(new) };
            copy_own_settings(&self.config, &mut current.config);
            if let Some(own) = &self.own_options {
                current.own_options(own);
            }
        }
        if let Some(user) = user {
            current.user(user);
        }
        if let Some(password) = password {
            current.password(password);
        }
        current
    }

    /// Connects. The connection lives as long as the client. It is closed if another host becomes the primary, or if
    /// Postgres confirms a commit before its standbys have it. That confirmation is withheld, so the caller sees an
    /// unknown outcome.
    pub async fn connect(&self) -> Result<Client, tokio_postgres::Error> {
        Ok(self.open().await?.0)
    }

    /// Connects, and also returns the task that ends with the connection.
    pub async fn open(&self) -> Result<(Client, JoinHandle<()>), tokio_postgres::Error> {
        let mut moves = self.moved_to.subscribe();
        let (client, driver) = loop {
            let now = self.current();
            tokio::select! {
                opened = now.open_here() => break opened?,
                _moved = moves.changed() => {}
            }
        };
        let driver = end_on_move(driver, moves);
        let (schema, ()) = tokio::try_join!(schema::enter(&client), self.set_own_options(&client))?;
        if let Some(schema) = schema {
            let database = self.get_dbname();
            self.schema_warning.call_once(|| {
                tracing::warn!(database, schema, "ignoring search_path: the store's tables are in another schema");
            });
        }
        Ok((client, driver))
    }

    async fn set_own_options(&self, client: &Client) -> Result<(), tokio_postgres::Error> {
        let Some(own) = &self.own_options else { return Ok(()) };
        let settings = own.split(' ').filter_map(|word| word.split_once('='));
        let statements: String = settings.map(|(name, value)| format!("SET {name} = '{value}';")).collect();
        client.batch_execute(&statements).await
    }

    /// Connects without changing anything in the session.
    pub(crate) async fn open_here(&self) -> Result<(Client, JoinHandle<()>), tokio_postgres::Error> {
        if self.wants_primary_of_several() {
            return self.newest.connect(&self.hosts(TargetSessionAttrs::ReadWrite), &self.transport).await;
        }
        self.transport.connect(&self.config).await
    }

    /// Why the last attempt to connect rejected a host that claims to be the primary.
    pub fn refusal(&self) -> Option<PrimaryRefused> {
        self.current().newest.refusal()
    }

    /// Tracks which of several hosts is the primary, for as long as it is polled.
    pub async fn follow_primary(&self) {
        let (mut logins, mut moves) = (self.login.subscribe(), self.moved_to.subscribe());
        loop {
            let now = self.current();
            let hosts = now.hosts(TargetSessionAttrs::Any);
            tokio::select! {
                () = now.newest.follow(&hosts, &now.transport), if now.wants_primary_of_several() => return,
                _renewed = logins.changed() => {}
                _moved = moves.changed() => {}
            }
        }
    }

    /// A connection string for any standby among the hosts, or `None` if there is one host. A standby may lag, and
    /// stays connected if it is promoted.
    pub fn standby(&self) -> Option<Self> {
        let mut standby = self.wants_primary_of_several().then(|| self.clone())?;
        standby.target_session_attrs(TargetSessionAttrs::ReadOnly).load_balance_hosts(LoadBalanceHosts::Random);
        Some(standby)
    }

    fn wants_primary_of_several(&self) -> bool {
        self.config.get_hosts().len() > 1 && self.config.get_target_session_attrs() == TargetSessionAttrs::ReadWrite
    }

    /// One configuration for each host.
    fn hosts(&self, wanted: TargetSessionAttrs) -> Vec<Config> {
        (0..self.get_hosts().len()).map(|index| one_host(&self.config, index, wanted)).collect()
    }
}

impl Deref for Dsn {
    type Target = Config;

    fn deref(&self) -> &Config {
        &self.config
    }
}

impl DerefMut for Dsn {
    fn deref_mut(&mut self) -> &mut Config {
        &mut self.config
    }
}

pub fn read(text: &str) -> Result<(Config, TlsOptions), InvalidDsn> {
    let (rest, options) = options::part(&normalise_dsn(text))?;
    let mut config: Config = rest.parse().map_err(InvalidDsn::Rest)?;
    // An `sslmode` that was not split off would be overwritten below.
    if config.get_ssl_mode() == config::SslMode::Require {
        return Err(InvalidOption::Form.into());
    }
    config.ssl_mode(match options.mode {
        SslMode::Unset | SslMode::Disable => config::SslMode::Disable,
        SslMode::Prefer => config::SslMode::Prefer,
        SslMode::Require | SslMode::VerifyCa | SslMode::VerifyFull => config::SslMode::Require,
    });
    // TLS verifies the certificate against a host name. Without one, use the IP address.
    if config.get_hosts().is_empty() {
        for address in config.get_hostaddrs().to_vec() {
            config.host(address.to_string());
        }
    }
    Ok((config, options))
}

/// The configuration for the host at `index`, with the settings that all hosts share.
fn one_host(all: &Config, index: usize, wanted: TargetSessionAttrs) -> Config {
    let mut one = Config::new();
    match &all.get_hosts()[index] {
        Host::Tcp(name) => one.host(name),
        Host::Unix(path) => one.host_path(path),
    };
    if let Some(address) = all.get_hostaddrs().get(index) {
        one.hostaddr(*address);
    }
    let ports = all.get_ports();
    if let Some(port) = ports.get(index).or(ports.first()) {
        one.port(*port);
    }
    let text = [
        (all.get_user(), Config::user as fn(&mut Config, String) -> &mut Config),
        (all.get_dbname(), Config::dbname),
        (all.get_options(), Config::options),
    ];
    for (value, set) in text {
        if let Some(value) = value {
            set(&mut one, value.to_owned());
        }
    }
    if let Some(password) = all.get_password() {
        one.password(password);
    }
    one.ssl_mode(all.get_ssl_mode())
        .ssl_negotiation(all.get_ssl_negotiation())
        .channel_binding(all.get_channel_binding());
    copy_own_settings(all, &mut one);
    one.target_session_attrs(wanted);
    one
}

/// Copies the settings that callers add and that do not depend on the server.
fn copy_own_settings(from: &Config, to: &mut Config) {
    if let Some(name) = from.get_application_name() {
        to.application_name(name);
    }
    if let Some(timeout) = from.get_connect_timeout() {
        to.connect_timeout(*timeout);
    }
    if let Some(timeout) = from.get_tcp_user_timeout() {
        to.tcp_user_timeout(*timeout);
    }
    if let Some(interval) = from.get_keepalives_interval() {
        to.keepalives_interval(interval);
    }
    if let Some(retries) = from.get_keepalives_retries() {
        to.keepalives_retries(retries);
    }
    to.keepalives(from.get_keepalives())
        .keepalives_idle(from.get_keepalives_idle())
        .load_balance_hosts(from.get_load_balance_hosts())
        .target_session_attrs(from.get_target_session_attrs());
}

fn end_on_move(driver: JoinHandle<()>, mut moves: watch::Receiver<Option<Arc<Dsn>>>) -> JoinHandle<()> {
    let driver = AbortOnDropHandle::new(driver);
    tokio::spawn(async move {
        tokio::select! {
            _ended = driver => {}
            // An error means that the last `Dsn` was dropped. Ignore it, because a client may outlive its `Dsn`.
            Ok(()) = moves.changed() => {}
        }
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_multi_host_dsn_splits_into_hosts_that_keep_all_parameters() {
        let text =
            "host=a,b port=1,2 user=u password=p dbname=d connect_timeout=3 keepalives_retries=2 sslmode=require";
        let hosts = Dsn::parse(text).unwrap().hosts(TargetSessionAttrs::Any);
        let alone = |host, port| {
            let text = text.replace("host=a,b port=1,2", &format!("host={host} port={port}"));
            Dsn::parse(&text).unwrap().config
        };
        assert_eq!(hosts, [alone("a", 1), alone("b", 2)]);
        let shared = Dsn::parse("postgresql://u@a,b:7/d").unwrap().hosts(TargetSessionAttrs::Any);
        assert_eq!(shared.iter().map(|host| host.get_ports().to_vec()).collect::<Vec<_>>(), [[5432], [7]]);
    }
}
