//! Checks reads: one user writes through one router, and at once reads through the other. No read may lack a write that was
//! acknowledged before it began.

use std::{cell::Cell, net::SocketAddr, rc::Rc, time::Duration};

use serde_json::{Value, json};
use tertulia_test_invariants::{Invariant, Violations};
use tertulia_test_support::{Cluster, Login, Member, authorized};
use tokio::time::sleep;

use crate::schedule::ROUTERS;

/// The pause after each round, and before a request is repeated.
const PAUSE: Duration = Duration::from_millis(100);
/// The conversations, so that most faults meet the owner of one.
const PEERS: usize = 4;

pub struct Witness {
    routers: Vec<SocketAddr>,
    writer: Login,
    peers: Vec<Login>,
    is_over: Rc<Cell<bool>>,
}

impl Witness {
    pub async fn new(cluster: &Cluster, is_over: Rc<Cell<bool>>) -> Self {
        let (routers, mut peers) = ((1..=ROUTERS).map(|id| cluster.address(Member::Router(id))).collect(), Vec::new());
        for number in 0..PEERS {
            peers.push(cluster.login(&format!("witness-peer-{number}")).await);
        }
        Self { routers, writer: cluster.login("witness").await, peers, is_over }
    }

    /// Goes on until the run is over.
    pub async fn run(self) -> Violations {
        let (mut violations, mut round) = (Violations::default(), 0);
        while self.round(round, &mut violations).await.is_some() {
            round += 1;
            sleep(PAUSE).await;
        }
        if round == 0 {
            violations.add(Invariant::ServesAfterFaults, || "the witness never finished a round".to_owned());
        }
        violations
    }

    /// `None` once the run is over.
    async fn round(&self, round: usize, violations: &mut Violations) -> Option<()> {
        let (text, peer) = (format!("round {round}"), &self.peers[round % PEERS]);
        let mut expect = |what: &str, found: &Value| {
            if *found != text {
                violations.add(Invariant::OwnWritesAreRead, || format!("after `{text}`, {what} is {found}"));
            }
        };
        let (path, message) =
            (format!("/v1/users/{}/messages", peer.user), json!({ "temp_id": text, "content": text }));
        let sent = &self.ask(round, &self.writer, ("POST", &path), Some(message)).await?["message"];
        let (conversation, before) = (sent["conversation_id"].as_str()?, sent["seq"].as_u64()? - 1);
        let path = format!("/v1/conversations/{conversation}/messages?after_seq={before}");
        expect("the message", &self.ask(round + 1, peer, ("GET", &path), None).await?["events"][0]["content"]);

        self.ask(round, peer, ("PATCH", "/v1/profile"), Some(json!({ "name": text }))).await?;
        expect("the name", &self.ask(round + 1, peer, ("GET", "/v1/profile"), None).await?["name"]);
        Some(())
    }

    /// Repeats the request until it succeeds, beginning with this router. `None` once the run is over.
    async fn ask(
        &self,
        router: usize,
        user: &Login,
        (method, path): (&str, &str),
        body: Option<Value>,
    ) -> Option<Value> {
        let body = body.map(|it| it.to_string());
        for router in self.routers.iter().cycle().skip(router % self.routers.len()).take_while(|_| !self.is_over.get())
        {
            match authorized(*router, &user.token, method, path, body.as_deref()).await {
                Ok(answer) if matches!(answer.status, 200 | 201) => return Some(answer.json()),
                _ => sleep(PAUSE).await,
            }
        }
        None
    }
}
