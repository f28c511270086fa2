//! One node, and a router for each set of limits, so that a case meets no other limit than its own.

use std::{cell::RefCell, collections::BTreeSet, net::SocketAddr};

use serde_json::Value;
use tertulia_test_limits::{Caller, Encoded, Observed, Request, Scene, Way, text};
use tertulia_test_support::{Cluster, Login, Member, Receiver};

const API_KEY: &str = "tertulia_test";
/// SHA-256 of the key.
const API_KEY_HASH: &str = "6a9196215dd36ed3eb98ba41a7faac81930f0fdb29786149d1f3df1c6101de67";

/// Without rate limits, and without a bucket.
pub const PLAIN: u32 = 1;
/// With [`RATES`].
pub const RATED: u32 = 2;
/// With [`FURTHER_RATES`], and the limits on connections.
pub const NARROW: u32 = 3;
/// With the limit on handshakes, a bucket and the moderation hook.
pub const PACED: u32 = 4;

/// Keys of `[limits]`. Each has another value, so that none can pass for another.
pub const RATES: [(&str, usize); 11] = [
    ("sends", 2),
    ("changes", 3),
    ("groups", 4),
    ("account", 5),
    ("searches", 6),
    ("reports", 1),
    ("reads", 7),
    ("uploads", 8),
    ("keys", 9),
    ("requests_per_address", 10),
    ("signals", 11),
];
/// Limits that need another router, because one of [`RATES`] would refuse first.
pub const FURTHER_RATES: [(&str, usize); 2] = [("new_user_sends", 3), ("uploads_per_day", 2)];
pub const SESSIONS_MAX: usize = 8;
pub const CONNECTIONS_PER_ADDRESS: usize = 3;
pub const COMMANDS_IN_FLIGHT: usize = 5;
/// After the burst, one handshake a second is allowed.
pub const HANDSHAKES_BURST: usize = 6;
pub const HOOK_CALLS_MAX: usize = 2;
pub const HOOK_TIMEOUT_MS: u64 = 2500;

pub struct Stage {
    pub cluster: Cluster,
    pub hook: Receiver,
    faults: RefCell<Vec<String>>,
    /// The constants and keys whose limits were tried.
    pub tried: RefCell<BTreeSet<&'static str>>,
}

/// A new user with a [`Scene`].
pub struct Person {
    pub login: Login,
    pub scene: Scene,
}

fn settings(router: u32, hook: &Receiver) -> Vec<(String, String)> {
    let set = |key: &str, value: &dyn ToString| (key.to_owned(), value.to_string());
    let limited = |rates: &[(&str, usize)]| {
        let rates = rates.iter().map(|(key, count)| set(&format!("limits.{key}"), count));
        rates.chain([set("limits.enabled", &true)]).collect::<Vec<_>>()
    };
    match router {
        PLAIN => vec![set("attachments.enabled", &false)],
        RATED => limited(&RATES),
        NARROW => [
            limited(&FURTHER_RATES),
            vec![
                set("moderation.new_users.period_ms", &3_600_000),
                set("router.sessions_max", &SESSIONS_MAX),
                set("router.connections_per_address", &CONNECTIONS_PER_ADDRESS),
                set("router.commands_in_flight", &COMMANDS_IN_FLIGHT),
            ],
        ]
        .concat(),
        _ => vec![
            set("router.handshakes_per_second", &1),
            set("router.handshakes_burst", &HANDSHAKES_BURST),
            set("moderation.hook.url", &hook.url()),
            set("moderation.hook.secret", &hook.secret()),
            set("moderation.hook.calls_max", &HOOK_CALLS_MAX),
            set("moderation.hook.timeout_ms", &HOOK_TIMEOUT_MS),
            set("moderation.hook.unanswered", &"hold"),
        ],
    }
}

impl Stage {
    pub async fn start() -> Self {
        let hook = Receiver::start().await;
        let cluster = Cluster::builder()
            .nodes(1)
            .routers(PACED)
            .stores(1)
            .slots(2)
            .with_bucket()
            .long_timeouts()
            .set("auth.api_keys.test", API_KEY_HASH)
            .set("search.people", true)
            .set("router.trusted_proxies", "127.0.0.0/8")
            // Sessions that are only held answer no pings.
            .set("router.ping_interval_ms", 600_000)
            // No count expires during the test, and a busy machine does not make a router give up on Redis.
            .set("limits.window_ms", 600_000)
            .set("limits.redis_patience_ms", 5_000)
            .start_servers()
            .await;
        cluster.start(Member::Node(1));
        for router in PLAIN..=PACED {
            let settings = settings(router, &hook);
            let settings: Vec<(&str, &str)> = settings.iter().map(|(key, value)| (&**key, &**value)).collect();
            cluster.start_with(Member::Router(router), &settings);
        }
        cluster.initialise().await;
        for member in cluster.members() {
            cluster.wait_ready(member).await;
        }
        Self { cluster, hook, faults: RefCell::default(), tried: RefCell::default() }
    }

    pub fn address(&self, router: u32) -> SocketAddr {
        self.cluster.address(Member::Router(router))
    }

    pub async fn login(&self) -> Login {
        self.cluster.login(&format!("u{}", text(12))).await
    }

    pub async fn person(&self) -> Person {
        let login = self.login().await;
        let scene = Scene::set_up(&mut self.caller(PLAIN, Way::Rest, &login), login.user).await.unwrap();
        Person { login, scene }
    }

    pub fn caller(&self, router: u32, way: Way, login: &Login) -> Caller {
        Caller::new(self.address(router), way, if way == Way::BackEnd { API_KEY } else { &login.token })
    }

    /// One for each way that has this kind of request.
    pub fn callers(&self, router: u32, kind: &str, login: &Login) -> Vec<Caller> {
        Way::ALL.into_iter().filter(|way| way.has(kind)).map(|way| self.caller(router, way, login)).collect()
    }

    /// A request that must succeed: the user's over REST, or else the back end's.
    pub async fn ask(&self, login: &Login, request: &Request) -> Value {
        let way = if Way::Rest.has(request.kind) { Way::Rest } else { Way::BackEnd };
        self.caller(PLAIN, way, login).call(request).await.unwrap().accepted().expect(request.kind)
    }

    pub fn tries(&self, limit: &'static str) {
        self.tried.borrow_mut().insert(limit);
    }

    pub fn require(&self, holds: bool, fault: impl FnOnce() -> String) {
        if !holds {
            let fault = fault();
            println!("{fault:.400}");
            self.faults.borrow_mut().push(fault);
        }
    }

    /// `wanted` is as an [`Observed`] is displayed.
    pub fn expect(&self, what: &str, answer: &Observed, wanted: &str) {
        self.require(answer.to_string() == wanted, || format!("{what}: not {wanted}, but {answer:?}"));
    }

    pub fn assert_no_faults(&self) {
        assert_eq!(self.faults.borrow().len(), 0, "faults, which are printed above");
    }
}

/// An error code as it arrives on this way.
pub fn refusal(way: Way, status: u16, code: &str) -> String {
    if way.is_http() { format!("{status} {code}") } else { code.to_owned() }
}

/// The refusal of a frame or body that is too large to be read.
pub fn too_large(way: Way) -> String {
    if way.is_http() { "413 bad_request" } else { "closed 1009" }.to_owned()
}

/// The refusal of a request with a field above its limit.
pub fn invalid(way: Way, request: &Encoded) -> String {
    match request {
        Encoded { has_long_head: true, .. } => "431".to_owned(),
        Encoded { is_too_large: true, .. } => too_large(way),
        _ => refusal(way, 422, "bad_request"),
    }
}
