//! Finds the primary among several hosts, even if a deposed one still claims the role. Each promotion starts a new
//! timeline, and the newest timeline wins.

use std::{pin::pin, sync::Arc, time::Duration};

use futures_util::{StreamExt, future::join_all, stream::FuturesUnordered};
use tokio::{
    sync::watch,
    task::JoinHandle,
    time::{Instant, sleep, timeout, timeout_at},
};
use tokio_postgres::{Client, Config, Error, SimpleQueryMessage};
use tokio_postgres_rustls::MakeRustlsConnect;

use crate::carry::carry;

/// Eight hexadecimal digits; nothing of a standby.
const TIMELINE: &str =
    "SELECT CASE WHEN NOT pg_is_in_recovery() THEN left(pg_walfile_name(pg_current_wal_lsn()), 8) END";
/// How long others are waited for once a primary has answered.
const GRACE: Duration = Duration::from_millis(300);
/// Between two looks at hosts.
const PAUSE: Duration = Duration::from_millis(500);
const ANSWER_WITHIN: Duration = Duration::from_secs(2);

/// The newest timeline seen for a database. Clones are cheap and share it.
#[derive(Clone, Default)]
pub struct Newest(Arc<watch::Sender<u32>>);

struct Primary {
    client: Client,
    carrying: JoinHandle<()>,
    timeline: u32,
}

impl Newest {
    /// Connects to the primary with the newest timeline. It waits while only older primaries answer.
    pub async fn connect(&self, hosts: &[Config], tls: &MakeRustlsConnect) -> Result<(Client, JoinHandle<()>), Error> {
        loop {
            let found = newest_of(hosts, tls).await?;
            if self.saw(found.timeline) {
                return Ok((found.client, self.end_with(found.timeline, found.carrying)));
            }
            sleep(PAUSE).await;
        }
    }

    /// Keeps a connection to each host, and polls it.
    pub async fn follow(&self, hosts: &[Config], tls: &MakeRustlsConnect) {
        join_all(hosts.iter().map(|host| self.follow_host(host, tls))).await;
    }

    async fn follow_host(&self, host: &Config, tls: &MakeRustlsConnect) {
        let mut kept: Option<Client> = None;
        loop {
            let asking = async {
                let client = match kept.take().filter(|client| !client.is_closed()) {
                    Some(client) => client,
                    None => connect(host, tls).await?.0,
                };
                let timeline = timeline(&client).await?;
                Ok::<_, Error>((client, timeline))
            };
            if let Ok(Ok((client, timeline))) = timeout(ANSWER_WITHIN, asking).await {
                kept = Some(client);
                timeline.map(|timeline| self.saw(timeline));
            }
            sleep(PAUSE).await;
        }
    }

    /// Whether no newer one is known.
    fn saw(&self, timeline: u32) -> bool {
        self.0.send_if_modified(|newest| {
            let is_newer = timeline > *newest;
            *newest = timeline.max(*newest);
            is_newer
        });
        timeline >= *self.0.borrow()
    }

    /// With the connection, or once there is a newer primary.
    fn end_with(&self, timeline: u32, mut carrying: JoinHandle<()>) -> JoinHandle<()> {
        let mut newest = self.0.subscribe();
        tokio::spawn(async move {
            let mut deposed = pin!(newest.wait_for(|newest| *newest > timeline));
            tokio::select! {
                _ended = &mut carrying => {}
                // Not where nobody looks for a newer one any more.
                Ok(_newer) = &mut deposed => {
                    tracing::debug!(timeline, "the primary has changed; closing a connection to the old one");
                    carrying.abort();
                }
            }
        })
    }
}

async fn newest_of(hosts: &[Config], tls: &MakeRustlsConnect) -> Result<Primary, Error> {
    let mut asked: FuturesUnordered<_> = hosts.iter().map(|host| primary(host, tls)).collect();
    let mut newest: Option<(Primary, Instant)> = None;
    let mut failure = None;
    loop {
        let next = match &newest {
            Some((_, found_at)) => timeout_at(*found_at + GRACE, asked.next()).await.ok().flatten(),
            None => asked.next().await,
        };
        match (next, newest) {
            (Some(Ok(found)), before) => {
                let found_at = before.as_ref().map_or_else(Instant::now, |(_, found_at)| *found_at);
                let older = before.filter(|(before, _)| before.timeline >= found.timeline);
                newest = Some(older.unwrap_or((found, found_at)));
            }
            (Some(Err(error)), before) => {
                failure = Some(error);
                newest = before;
            }
            (None, Some((found, _))) => return Ok(found),
            (None, None) => return Err(failure.expect("each host has answered or failed")),
        }
    }
}

/// Fails for a standby, which takes no writes.
async fn primary(host: &Config, tls: &MakeRustlsConnect) -> Result<Primary, Error> {
    let (client, carrying) = connect(host, tls).await?;
    // Where it has become a standby since, it is older than any.
    let timeline = timeline(&client).await?.unwrap_or_default();
    Ok(Primary { client, carrying, timeline })
}

async fn connect(host: &Config, tls: &MakeRustlsConnect) -> Result<(Client, JoinHandle<()>), Error> {
    let (client, connection) = host.connect(tls.clone()).await?;
    Ok((client, tokio::spawn(carry(connection))))
}

/// `None` of a standby.
async fn timeline(client: &Client) -> Result<Option<u32>, Error> {
    let messages = client.simple_query(TIMELINE).await?;
    let shown = messages.iter().find_map(|message| match message {
        SimpleQueryMessage::Row(row) => row.get(0),
        _ => None,
    });
    Ok(shown.and_then(|digits| u32::from_str_radix(digits, 16).ok()))
}
