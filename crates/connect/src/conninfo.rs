//! Writes the connection string by which another Postgres, or one of its programs, reaches a store.

use std::path::PathBuf;

use tokio_postgres::config::{ChannelBinding, Host, TargetSessionAttrs};

use crate::{
    Dsn, dsn,
    options::{Roots, SslMode, TlsOptions, next_separator},
};

impl Dsn {
    /// Whether the server's certificate is checked. [`conninfo`](Self::conninfo) cannot pass that on.
    pub fn checks_certificate(&self) -> bool {
        let options = self.current().options;
        options.mode != SslMode::Disable && options.roots != Roots::None
    }

    /// The environment in which libpq's programs reach the primary. Unlike an argument, it hides the password from other users.
    pub async fn libpq_environment(&self) -> Vec<(&'static str, String)> {
        let now = self.current();
        let path = |path: &PathBuf| path.display().to_string();
        let mode = match now.options.mode.at(&now).await {
            SslMode::Disable => "disable",
            SslMode::Unset | SslMode::Prefer => "prefer",
            SslMode::Require => "require",
            SslMode::VerifyCa => "verify-ca",
            SslMode::VerifyFull => "verify-full",
        };
        let roots = match &now.options.roots {
            Roots::None => String::new(),
            Roots::System => "system".to_owned(),
            Roots::File(file) => path(file),
        };
        let variables = [
            ("PGHOST", list(now.get_hosts().iter().map(host))),
            ("PGHOSTADDR", list(now.get_hostaddrs())),
            ("PGPORT", list(now.get_ports())),
            ("PGUSER", list(now.get_user())),
            ("PGPASSWORD", list(now.get_password().map(String::from_utf8_lossy))),
            ("PGDATABASE", list(now.get_dbname())),
            ("PGOPTIONS", list(&now.given_options)),
            ("PGTARGETSESSIONATTRS", "read-write".to_owned()),
            ("PGSSLMODE", mode.to_owned()),
            ("PGSSLROOTCERT", roots),
            ("PGSSLCERT", list(now.options.identity.iter().map(|(certificate, _)| path(certificate)))),
            ("PGSSLKEY", list(now.options.identity.iter().map(|(_, key)| path(key)))),
        ];
        variables.into_iter().filter(|(_, value)| !value.is_empty()).collect()
    }

    /// A connection string for another machine. It has the password, but not `sslrootcert`, `sslcert` and `sslkey`,
    /// whose files are local.
    pub async fn conninfo(&self) -> String {
        let config = self.current();
        let sslmode = match config.options.mode.at(&config).await {
            SslMode::Disable => "disable",
            SslMode::Unset | SslMode::Prefer => "prefer",
            SslMode::Require | SslMode::VerifyCa | SslMode::VerifyFull => "require",
        };
        let channel_binding = match config.get_channel_binding() {
            ChannelBinding::Disable => "disable",
            ChannelBinding::Require => "require",
            _ => "",
        };
        let wants_primary = config.get_target_session_attrs() == TargetSessionAttrs::ReadWrite;
        // Disable the statement timeout, because copying a table is one long statement.
        let options = config.given_options.as_ref().map(|given| format!("{given} -c statement_timeout=0"));
        let pairs = [
            ("host", list(config.get_hosts().iter().map(host))),
            ("hostaddr", list(config.get_hostaddrs())),
            ("port", list(config.get_ports())),
            ("user", list(config.get_user())),
            ("password", list(config.get_password().map(String::from_utf8_lossy))),
            ("dbname", list(config.get_dbname())),
            ("options", list(options)),
            ("target_session_attrs", list(wants_primary.then_some("read-write"))),
            ("channel_binding", channel_binding.to_owned()),
        ];
        let words: Vec<String> = pairs
            .iter()
            .filter(|(_, value)| !value.is_empty())
            .map(|(key, value)| format!("{key}='{}'", value.replace('\\', "\\\\").replace('\'', "\\'")))
            .collect();
        format!("{} sslmode={sslmode} connect_timeout=5", words.join(" "))
    }
}

/// Adds `sslmode=require` to a connection string for libpq, if it leaves TLS open at a public address. One with
/// parameters that only libpq knows stays as it is.
pub async fn with_tls_if_public(conninfo: String) -> String {
    let Ok((config, TlsOptions { mode, .. })) = dsn::read(&conninfo) else { return conninfo };
    if mode.at(&config).await == mode {
        return conninfo;
    }
    format!("{conninfo}{}sslmode=require", next_separator(&conninfo))
}

fn host(host: &Host) -> String {
    match host {
        Host::Tcp(name) => name.clone(),
        Host::Unix(path) => path.display().to_string(),
    }
}

fn list(values: impl IntoIterator<Item = impl ToString>) -> String {
    values.into_iter().map(|value| value.to_string()).collect::<Vec<_>>().join(",")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn conninfo_serializes_and_escapes_the_connection_parameters() {
        let dsn = Dsn::parse(r"postgresql://me:it%27s%20s%5Cecret@one:5432,two:5433/chat?sslmode=require").unwrap();
        assert_eq!(
            dsn.conninfo().await,
            r"host='one,two' port='5432,5433' user='me' password='it\'s s\\ecret' dbname='chat' sslmode=require connect_timeout=5"
        );
        let mut dsn = Dsn::parse("host=db hostaddr=192.0.2.1 options=-cwork_mem=8MB channel_binding=require").unwrap();
        dsn.own_options("-c jit=off");
        assert_eq!(dsn.get_options(), Some("-cwork_mem=8MB -c jit=off"));
        assert_eq!(
            dsn.conninfo().await,
            "host='db' hostaddr='192.0.2.1' options='-cwork_mem=8MB -c statement_timeout=0' \
             channel_binding='require' sslmode=require connect_timeout=5"
        );
        assert!(dsn.libpq_environment().await.contains(&("PGSSLMODE", "require".to_owned())));
    }

    #[tokio::test]
    async fn a_given_conninfo_changes_only_where_it_leaves_tls_open_at_a_public_address() {
        for (text, added) in [
            ("host=192.0.2.1", " sslmode=require"),
            ("postgresql://192.0.2.1/chat", "?sslmode=require"),
            ("postgresql://192.0.2.1/chat?sslmode=prefer", "&sslmode=require"),
            ("host=192.0.2.1 sslmode=disable", ""),
            ("host=192.0.2.1 sslmode=verify-full sslrootcert=/of/another/machine.pem", ""),
            ("host=10.0.0.1", ""),
        ] {
            assert_eq!(with_tls_if_public(text.to_owned()).await, format!("{text}{added}"));
        }
    }
}
