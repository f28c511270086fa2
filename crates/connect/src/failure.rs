//! Names the cause of a failed connection to Postgres, and its remedy.
//!
//! Poolers and proxies use one SQLSTATE for everything, so their messages are matched too.

use std::{error::Error as _, io};

use tertulia_wire::cluster::Check;
use tokio_postgres::{Config, Error, config::Host};

use crate::provider::Provider;

const START: &str = "start Postgres if it is down";

/// Whether an error's text suggests that the server may only be starting, so that waiting can help.
pub fn may_be_starting(text: &str) -> bool {
    text.contains(START)
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Cause {
    Down,
    UnknownHost,
    NoRoute,
    TooManyConnections,
    PoolExhausted,
    Login,
    NoDatabase,
    NotAdmitted,
    NeedsTls,
    LacksTls,
    Handshake,
    Certificate,
    ClientCertificate,
    ChannelBinding,
    ReadOnly,
    Pooler,
    Privilege,
    Other,
}

/// The first match wins.
const MESSAGES: [(&str, Cause); 24] = [
    ("failed to lookup address", Cause::UnknownHost),
    ("does not allow writes", Cause::ReadOnly),
    ("unsupported startup parameter", Cause::Pooler),
    ("command-line options", Cause::Pooler),
    ("max clients reached", Cause::PoolExhausted),
    ("no more connections allowed", Cause::PoolExhausted),
    ("query_wait_timeout", Cause::PoolExhausted),
    ("no such database", Cause::NoDatabase),
    ("does not support tls", Cause::LacksTls),
    ("invalid peer certificate", Cause::Certificate),
    ("client certificate", Cause::ClientCertificate),
    ("channel binding", Cause::ChannelBinding),
    ("pg_hba.conf", Cause::NotAdmitted),
    ("not allowed to connect", Cause::NotAdmitted),
    ("connection is insecure", Cause::NeedsTls),
    ("ssl required", Cause::NeedsTls),
    ("tls required", Cause::NeedsTls),
    ("ssl connection is required", Cause::NeedsTls),
    ("authentication failed", Cause::Login),
    ("password", Cause::Login),
    ("tenant", Cause::Login),
    ("no such user", Cause::Login),
    ("compute node", Cause::Down),
    ("connection closed", Cause::Down),
];

pub fn message(error: &Error) -> String {
    error.source().map_or_else(|| error.to_string(), ToString::to_string)
}

impl Cause {
    pub fn of(error: &Error) -> Self {
        let kind = error.source().and_then(|it| it.downcast_ref::<io::Error>()).map(io::Error::kind);
        Self::classify(error.code().map(|code| code.code()), kind, &message(error))
    }

    fn classify(code: Option<&str>, kind: Option<io::ErrorKind>, message: &str) -> Self {
        let message = message.to_lowercase();
        let named = MESSAGES.into_iter().find(|(part, _)| message.contains(part));
        match (code, named, kind) {
            (Some("53300"), ..) => Self::TooManyConnections,
            (Some("3D000"), ..) => Self::NoDatabase,
            (Some("42501"), ..) => Self::Privilege,
            (Some("28P01"), ..) | (Some("28000"), None, _) => Self::Login,
            (_, Some((_, cause)), _) => cause,
            (.., Some(io::ErrorKind::NetworkUnreachable | io::ErrorKind::AddrNotAvailable)) => Self::NoRoute,
            (.., Some(io::ErrorKind::InvalidData)) => Self::Handshake,
            (Some("57P01" | "57P02" | "57P03" | "57014"), ..) | (.., Some(_)) => Self::Down,
            _ => Self::Other,
        }
    }

    pub fn finding(self, subject: &str, message: &str, config: &Config) -> Check {
        Check::problem(subject, format!("cannot connect to a primary: {message}"), self.remedy(config))
    }

    fn remedy(self, config: &Config) -> String {
        let provider = Provider::of_host(config);
        let (list, is_unknown) = (provider.allow_list(), provider == Provider::Unknown);
        let remedy = match self {
            Self::Down if is_of_setup(config) => {
                &format!("{START}, with tertulia-setup; its log is in /var/log/postgresql, and a full disk stops it")
            }
            Self::Down => &format!("{START}; otherwise check the DSN's host and port, and admit the nodes in {list}"),
            Self::UnknownHost | Self::NoRoute if provider == Provider::Supabase => {
                "the direct connection has only IPv6: use the session pooler's string (port 5432), or the IPv4 add-on; \
                 also check that the project is not paused"
            }
            // The server may only be starting, because a container's name resolves only while it runs.
            Self::UnknownHost => {
                &format!("check the host's name in the DSN: a private name resolves only in its own network; {START}")
            }
            Self::NoRoute => "give this machine a route to the host; if the host has only IPv6, use an IPv4 endpoint",
            Self::TooManyConnections if is_unknown => {
                "close other clients' connections (see pg_stat_activity), or raise max_connections or the role's CONNECTION LIMIT"
            }
            Self::TooManyConnections => {
                &format!("close other clients' connections, or {}", provider.set("max_connections", "a higher value"))
            }
            Self::PoolExhausted => {
                "raise the pooler's pool size and client limit to 30 for each node, or connect directly"
            }
            Self::Login => login_remedy(config, provider),
            Self::NoDatabase => "create the database, or correct its name in the DSN",
            Self::NotAdmitted if is_unknown => {
                "admit the nodes in pg_hba.conf, or in the provider's allowed networks; if the server requires TLS, set sslmode=require"
            }
            Self::NotAdmitted => &format!("set sslmode=require, and admit the nodes in {list}"),
            Self::NeedsTls => "set sslmode=require in the DSN",
            Self::LacksTls => {
                "turn TLS on in Postgres, which a public address requires; if a proxy or a VPN encrypts, set sslmode=disable"
            }
            Self::Handshake => "check that the port is Postgres's, and that it accepts TLS 1.2 or 1.3 and any sslcert",
            Self::Certificate => {
                "name the file of the server's CA in sslrootcert, and use the host name that its certificate has; \
                 that must be a current X.509 v3 certificate"
            }
            Self::ClientCertificate => "give sslcert and sslkey in the DSN",
            Self::ChannelBinding => "connect directly and with TLS, or remove channel_binding=require from the DSN",
            Self::ReadOnly => {
                "use the primary's (writer) endpoint, or promote a standby; if this is the primary, check its free space and \
                 default_transaction_read_only"
            }
            Self::Pooler => provider.bypass_pooler(),
            Self::Privilege => "GRANT the DSN's role the privilege that it was denied",
            Self::Other => "check the DSN, and read the log of Postgres or the provider's console",
        };
        remedy.to_owned()
    }
}

/// Whether this is the instance that `tertulia-setup` creates.
fn is_of_setup(config: &Config) -> bool {
    config.get_hosts() == [Host::Unix("/run/postgresql".into())] && config.get_ports() == [7432]
}

fn login_remedy(config: &Config, provider: Provider) -> &'static str {
    match config.get_password() {
        None => "check the DSN's user, and give its password: with --dsn, by --password-secret",
        Some([b'[', .., b']'] | [b'{', .., b'}'] | [b'<', .., b'>'] | [b'*', b'*', b'*', ..] | b"show-password") => {
            "replace the console's placeholder, including any brackets, with the password"
        }
        Some(_) if provider == Provider::Supabase => {
            "check the password; the pooler also needs the project's own host, and the user postgres.PROJECT"
        }
        Some(_) => "correct the user or the password, on every node; in a URL, write % as %25",
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::Dsn;

    #[test]
    fn connection_errors_get_a_provider_specific_remedy() {
        let (no_route, timed_out) = (Some(io::ErrorKind::NetworkUnreachable), Some(io::ErrorKind::TimedOut));
        for (host, code, kind, message, remedy) in [
            ("db.x.supabase.co", None, no_route, "Network is unreachable", "session pooler"),
            ("db", None, Some(io::ErrorKind::InvalidData), "received fatal alert: ProtocolVersion", "TLS 1.2"),
            ("db", None, no_route, "Network is unreachable", "only IPv6"),
            ("db", None, Some(io::ErrorKind::Other), "failed to lookup address information", "host's name"),
            ("x.pooler.supabase.com", Some("XX000"), None, "Tenant or user not found", "postgres.PROJECT"),
            ("x.pooler.supabase.com", Some("XX000"), None, "MaxClientsInSessionMode: max clients reached", "pool size"),
            ("x-pooler.neon.tech", Some("08P01"), None, "unsupported startup parameter in options", "remove -pooler"),
            ("x.neon.tech", Some("53300"), None, "remaining connection slots are reserved", "larger compute"),
            ("x.rds.amazonaws.com", Some("0A000"), None, "doesn't support command-line options", "RDS Proxy"),
            ("x.rds.amazonaws.com", None, timed_out, "connection timed out", "security group"),
            ("pgbouncer.x.flympg.net", Some("08P01"), None, "unsupported startup parameter", "direct URL"),
            ("/run/postgresql port=7432", None, Some(io::ErrorKind::NotFound), "No such file", "tertulia-setup"),
            ("x.render.com", Some("28000"), None, "SSL/TLS required", "sslmode=require"),
        ] {
            let config = Dsn::inspect(&format!("host={host} password=p")).unwrap();
            let found = Cause::classify(code, kind, message).remedy(&config);
            assert!(found.contains(remedy), "{message}: {found}");
        }
    }
}
