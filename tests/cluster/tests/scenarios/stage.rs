//! Where a scenario is played: one cluster for all of them, users of its own for each.

use std::{fmt, future::Future, panic::AssertUnwindSafe, pin::Pin, time::Instant};

use futures_util::{FutureExt, StreamExt, stream};
use tertulia_test_support::{
    Cluster, Login,
    actor::{Actor, Transport},
};

use crate::messaging::cache::API_KEY_HASH;

/// Plays that go on beside each other: they mostly wait, for programs to start and for what was said to get around.
const AT_ONCE: usize = 6;

pub struct Scenario {
    pub name: &'static str,
    pub needs: Needs,
    pub play: for<'a> fn(&'a Stage<'a>) -> Pin<Box<dyn Future<Output = ()> + 'a>>,
}

/// What a scenario needs of the transports it is played on.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Needs {
    Anything,
    /// To be told of things as they happen, also of those that are not stored.
    Live,
}

/// Which actor is on which transport.
#[derive(Debug, Clone, Copy)]
pub enum Casting {
    All(Transport),
    /// Each on another one, in turns.
    /// Their ids are awkward texts, where all other castings have ULIDs.
    Mixed,
}

impl Casting {
    fn can_play(self, scenario: &Scenario) -> bool {
        !matches!(self, Self::All(transport) if scenario.needs == Needs::Live && !transport.is_live())
    }
}

impl fmt::Display for Casting {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::All(transport) => write!(f, "all on {transport}"),
            Self::Mixed => f.write_str("each on another transport"),
        }
    }
}

pub struct Stage<'a> {
    pub cluster: &'a Cluster,
    casting: Casting,
    /// Live transports only.
    needs: Needs,
    /// Keeps the users of plays apart.
    number: usize,
}

impl Stage<'_> {
    /// A device of the user. Devices of one scenario are spread over routers, and over transports where those are mixed: a
    /// `place` is the number of the device in the scenario.
    pub async fn device(&self, name: &str, place: usize) -> Actor {
        self.connect(self.cluster.login(&self.login_name(name)).await, place).await
    }

    /// A device whose token has these further claims.
    pub async fn device_with_claims(&self, name: &str, place: usize, claims: serde_json::Value) -> Actor {
        self.connect(self.cluster.login_with_claims(&self.login_name(name), claims).await, place).await
    }

    pub async fn token_with_claims(&self, name: &str, claims: serde_json::Value) -> String {
        self.cluster.login_with_claims(&self.login_name(name), claims).await.token
    }

    fn login_name(&self, name: &str) -> String {
        match self.casting {
            Casting::All(_) => self.user(name),
            Casting::Mixed => format!("id:{} Ñ/%2F,\\@example.org", self.user(name)),
        }
    }

    async fn connect(&self, login: Login, place: usize) -> Actor {
        let live: Vec<Transport> = Transport::ALL
            .into_iter()
            .filter(|transport| self.needs == Needs::Anything || transport.is_live())
            .collect();
        let transport = match self.casting {
            Casting::All(transport) => transport,
            Casting::Mixed => live[(self.number + place) % live.len()],
        };
        let router = (place % 2) as u32 + 1;
        Actor::connect_as(self.cluster, router, login, transport).await
    }

    /// The development name of a user of this scenario.
    pub fn user(&self, name: &str) -> String {
        format!("{name}-{}", self.number)
    }

    pub async fn two(&self) -> (Actor, Actor) {
        (self.device("ana", 0).await, self.device("bea", 1).await)
    }

    pub async fn three(&self) -> (Actor, Actor, Actor) {
        let (ana, bea) = self.two().await;
        (ana, bea, self.device("caro", 2).await)
    }
}

/// Plays every scenario in every casting that can; fails with the names of those that failed.
pub async fn play(scenarios: &[Scenario], castings: &[Casting]) {
    let cluster = &Cluster::builder()
        .set("search.people", true)
        .set("auth.api_keys.test", API_KEY_HASH)
        .long_timeouts()
        .start()
        .await;
    let all = scenarios.iter().flat_map(|scenario| castings.iter().map(move |casting| (scenario, *casting)));
    let possible = all.filter(|(scenario, casting)| casting.can_play(scenario));
    let plays = possible.enumerate().map(|(number, (scenario, casting))| async move {
        let stage = Stage { cluster, casting, needs: scenario.needs, number };
        let started = Instant::now();
        let outcome = AssertUnwindSafe((scenario.play)(&stage)).catch_unwind().await;
        let (name, took) = (scenario.name, started.elapsed().as_millis());
        println!("{took:>6} ms  {name}, {casting}{}", if outcome.is_err() { ": FAILED" } else { "" });
        outcome.err().map(|_| format!("{name}, {casting}"))
    });
    let outcomes: Vec<Option<String>> = stream::iter(plays).buffer_unordered(AT_ONCE).collect().await;
    let failed: Vec<String> = outcomes.into_iter().flatten().collect();
    assert!(failed.is_empty(), "these failed: {failed:#?}");
    cluster.ctl_ok(&["verify", "--no-rest"]);
    cluster.assert_no_errors();
}
