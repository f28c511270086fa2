//! Finds the primary among several hosts, even if a deposed one still claims the role. [`Lineage`] decides.

use std::{pin::pin, time::Duration};

use futures_util::{StreamExt, future::join_all, stream::FuturesUnordered};
use tokio::{
    sync::watch,
    task::JoinHandle,
    time::{Instant, sleep, timeout, timeout_at},
};
use tokio_postgres::{Client, Config, Error, SimpleQueryMessage};
use tokio_postgres_rustls::MakeRustlsConnect;
use tokio_util::task::AbortOnDropHandle;

use crate::{
    drive::drive,
    lineage::{Identity, Lineage, PrimaryRefused},
};

/// The timeline is eight hexadecimal digits, and null on a standby.
const IDENTITY: &str = "SELECT system_identifier, \
     CASE WHEN NOT pg_is_in_recovery() THEN left(pg_walfile_name(pg_current_wal_lsn()), 8) END, \
     EXISTS (SELECT 1 FROM pg_class WHERE relname = 'slot_fence') FROM pg_control_system()";
/// How long to wait for the other hosts once a primary has answered.
const GRACE: Duration = Duration::from_millis(300);
/// Replaces `GRACE` if the primary that answered has another system identifier than the one in use.
const OTHER_SYSTEM_GRACE: Duration = Duration::from_millis(1500);
/// The interval at which hosts are polled.
const PAUSE: Duration = Duration::from_millis(500);
const ANSWER_TIMEOUT: Duration = Duration::from_secs(2);

/// What is known of a database's primaries. Clones are cheap and share it.
#[derive(Clone, Default)]
pub struct Newest {
    lineage: watch::Sender<Lineage>,
    refusal: watch::Sender<Option<PrimaryRefused>>,
}

struct Primary {
    client: Client,
    driver: JoinHandle<()>,
    identity: Identity,
}

impl Newest {
    /// Connects to the newest primary. It waits while only refused ones answer.
    pub async fn connect(&self, hosts: &[Config], tls: &MakeRustlsConnect) -> Result<(Client, JoinHandle<()>), Error> {
        loop {
            let best = self.best_of(hosts, tls).await;
            let mut refusal = None;
            if let Ok(Some(found)) = &best {
                self.lineage.send_modify(|lineage| refusal = lineage.accept(found.identity).err());
            }
            self.refusal.send_replace(refusal);
            if let Some(found) = best?.filter(|_| refusal.is_none()) {
                return Ok((found.client, self.end_with(found.identity, found.driver)));
            }
            sleep(PAUSE).await;
        }
    }

    /// Why the latest attempt to connect rejected a primary, if it did.
    pub fn refusal(&self) -> Option<PrimaryRefused> {
        *self.refusal.borrow()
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
                let identity = identity(&client).await?;
                Ok::<_, Error>((client, identity))
            };
            if let Ok(Ok((client, identity))) = timeout(ANSWER_TIMEOUT, asking).await {
                kept = Some(client);
                self.lineage.send_if_modified(|lineage| identity.is_some_and(|identity| lineage.saw(identity)));
            }
            sleep(PAUSE).await;
        }
    }

    /// Returns a task that ends when the connection does. It closes the connection if a newer primary appears.
    fn end_with(&self, identity: Identity, driver: JoinHandle<()>) -> JoinHandle<()> {
        let (mut lineage, driver) = (self.lineage.subscribe(), AbortOnDropHandle::new(driver));
        tokio::spawn(async move {
            let mut deposed = pin!(lineage.wait_for(|lineage| lineage.is_replaced(identity)));
            tokio::select! {
                _ended = driver => {}
                // An error only means that nothing tracks the primary any more, so the connection stays open.
                Ok(_newer) = &mut deposed => {
                    tracing::debug!(?identity, "the primary has changed; closing a connection to the old one");
                }
            }
        })
    }

    async fn best_of(&self, hosts: &[Config], tls: &MakeRustlsConnect) -> Result<Option<Primary>, Error> {
        let mut asked: FuturesUnordered<_> = hosts.iter().map(|host| primary(host, tls)).collect();
        let (mut primaries, mut failure, mut deadline) = (Vec::new(), None, None);
        loop {
            let next = match deadline {
                Some(deadline) => timeout_at(deadline, asked.next()).await.ok().flatten(),
                None => asked.next().await,
            };
            match next {
                Some(Ok(Some(found))) => {
                    let is_other = self.lineage.borrow().is_other_system(found.identity);
                    deadline = Some(Instant::now() + if is_other { OTHER_SYSTEM_GRACE } else { GRACE });
                    primaries.push(found);
                }
                Some(Ok(None)) => {}
                Some(Err(error)) => failure = Some(error),
                None => break,
            }
        }
        match (primaries.into_iter().max_by_key(|found| self.lineage.borrow().rank(found.identity)), failure) {
            (None, Some(error)) => Err(error),
            (best, _) => Ok(best),
        }
    }
}

/// Fails for a standby, which takes no writes. `None` if the host has just become one.
async fn primary(host: &Config, tls: &MakeRustlsConnect) -> Result<Option<Primary>, Error> {
    let (client, driver) = connect(host, tls).await?;
    let identity = identity(&client).await?;
    Ok(identity.map(|identity| Primary { client, driver, identity }))
}

async fn connect(host: &Config, tls: &MakeRustlsConnect) -> Result<(Client, JoinHandle<()>), Error> {
    let (client, connection) = host.connect(tls.clone()).await?;
    Ok((client, tokio::spawn(drive(connection))))
}

/// Returns `None` for a standby.
async fn identity(client: &Client) -> Result<Option<Identity>, Error> {
    Ok(client.simple_query(IDENTITY).await?.iter().find_map(|message| match message {
        SimpleQueryMessage::Row(row) => Some(Identity {
            system: row.get(0)?.parse().ok()?,
            timeline: u32::from_str_radix(row.get(1)?, 16).ok()?,
            has_store: row.get(2)? == "t",
        }),
        _ => None,
    }))
}
