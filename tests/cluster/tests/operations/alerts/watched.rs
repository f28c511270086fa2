//! A cluster with traffic, and the Prometheus that watches it.

use std::{
    assert_matches,
    collections::BTreeSet,
    future::Future,
    time::{Duration, Instant},
};

use tertulia_shard_map::{DirectPair, UserId};
use tertulia_test_support::{
    Builder, Client, Cluster, Prometheus,
    client::{Received, hello, message},
    eventually_within,
};
use tertulia_wire::client::{Command, Format, HistoryQuery, Reply};
use tokio::{task::JoinSet, time::sleep};

/// For an alert to come or to go.
pub const LIMIT: Duration = Duration::from_secs(120);
/// Between two commands: this is not about load.
pub const PAUSE: Duration = Duration::from_millis(50);
const POLL_INTERVAL: Duration = Duration::from_millis(200);

pub struct Watched {
    pub cluster: Cluster,
    prometheus: Prometheus,
}

impl Watched {
    pub async fn start(builder: Builder) -> Self {
        let cluster = builder.start().await;
        let prometheus = Prometheus::watch(&cluster).await;
        Self { cluster, prometheus }
    }

    /// Pairs chat across the two routers until the result is dropped. Use a new name prefix `who` in each call: the
    /// same users would repeat their `temp_id`s, and commit nothing.
    pub async fn chat(&self, who: &str, pairs: usize) -> JoinSet<()> {
        let mut work = JoinSet::new();
        for pair in 0..pairs {
            let to = self.cluster.connect(2, &format!("{who}b{pair}")).await;
            let from = self.cluster.connect(1, &format!("{who}a{pair}")).await;
            let (writer, reader) = (from.user(), to.user());
            work.spawn(write(from, reader));
            work.spawn(read(to, writer));
        }
        work
    }

    /// Waits until the alerts are clear, then runs the fault until each has fired.
    pub async fn raised_by(&self, fault: impl Future<Output = ()>, alerts: &[&str]) {
        self.cleared(alerts).await;
        tokio::select! {
            () = fault => panic!("the fault has ended"),
            () = self.raised(alerts) => {}
        }
    }

    /// Waits until each alert has fired. They need not fire at the same time.
    pub async fn raised(&self, alerts: &[&str]) {
        let mut missing: BTreeSet<&str> = alerts.iter().copied().collect();
        let deadline = Instant::now() + LIMIT;
        while !missing.is_empty() {
            assert!(Instant::now() < deadline, "nothing has raised {missing:?}");
            let firing = self.prometheus.firing().await;
            missing.retain(|alert| !firing.contains(*alert));
            sleep(POLL_INTERVAL).await;
        }
    }

    /// Waits until the expression has a result.
    pub async fn measures(&self, expression: &str) {
        eventually_within(expression, LIMIT, async || self.prometheus.query(expression).await.pop()).await;
    }

    pub async fn cleared(&self, alerts: &[&str]) {
        let deadline = Instant::now() + LIMIT;
        loop {
            let mut firing = self.prometheus.firing().await;
            firing.retain(|alert| alerts.contains(&alert.as_str()));
            if firing.is_empty() {
                return;
            }
            assert!(Instant::now() < deadline, "its fault is over, and yet there is {firing:?}");
            sleep(POLL_INTERVAL).await;
        }
    }
}

/// Keeps sending, and ignores refusals.
async fn write(mut client: Client, to: UserId) {
    for number in 0..u64::MAX {
        let _refused = client.try_send(message(to, &number.to_string(), "hello")).await;
        sleep(PAUSE).await;
    }
}

/// Until the session ends.
async fn read(mut client: Client, from: UserId) {
    let conversation_id = DirectPair::new(client.user(), from).conversation_id();
    let newest = HistoryQuery { conversation_id, after_seq: None, before_seq: None, limit: Some(5) };
    loop {
        let id = client.begin(&Command::History(newest.clone())).await;
        loop {
            match client.receive().await {
                Ok(Received::Reply(answered, _)) if answered == id => break,
                Ok(_) => {}
                Err(_) => return,
            }
        }
        sleep(PAUSE).await;
    }
}

/// Signs in again and again, with a token that no router takes.
pub async fn knock(cluster: &Cluster) {
    loop {
        let mut client = Client::connect(&cluster.ws_url(1), Format::Json).await;
        let reply = client.call(Command::Hello(hello("not a token"))).await;
        assert_matches!(reply, Reply::Error(_));
        sleep(PAUSE).await;
    }
}
