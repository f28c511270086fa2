//! The visitors of one process. They connect, watch and reconnect as the TypeScript client does.

use std::{cell::RefCell, convert::Infallible, io, net::SocketAddr, rc::Rc, time::Duration};

use anyhow::ensure;
use hdrhistogram::Histogram;
use serde::{Deserialize, Serialize};
use tertulia_bench::connection::{Receive, Session, retry_after};
use tertulia_shard_map::ConversationId;
use tertulia_wire::client::{Command, ConversationQuery, Format};
use tokio::{task::JoinSet, time::sleep};

use super::{Plan, Source, nats::Nats, now_us, writers::stamps};

/// The client's backoff: anything up to a limit that doubles with each attempt.
const BACKOFF_FIRST: Duration = Duration::from_millis(400);
const BACKOFF_MAX: Duration = Duration::from_secs(15);
const REDISPATCH_AFTER: Duration = Duration::from_millis(10);
/// A visitor sends a heart about this often.
const HEART_EVERY_US: u64 = 120_000_000;
const FAULTS_SHOWN: u64 = 3;

/// What visitors have seen in some time.
#[derive(Debug, Default, Serialize, Deserialize)]
pub struct Watched {
    /// How long live messages took, and how many took so long.
    pub latencies_us: Vec<(u64, u64)>,
    pub bytes: u64,
    /// Messages that did not follow the one before.
    pub gaps: u64,
    /// Pages after a session's first.
    pub resets: u64,
    pub disconnections: u64,
}

impl Watched {
    pub fn add(mut self, other: Self) -> Self {
        self.latencies_us.extend(other.latencies_us);
        self.bytes += other.bytes;
        self.gaps += other.gaps;
        self.resets += other.resets;
        self.disconnections += other.disconnections;
        self
    }
}

pub struct Visitors {
    tasks: JoinSet<()>,
    tally: Rc<RefCell<Tally>>,
}

struct Tally {
    watched: Watched,
    latencies_us: Histogram<u64>,
    expected_after_us: u64,
    /// The visitors who have a message from after that time.
    current: u32,
    failures: u64,
}

impl Visitors {
    pub fn new() -> anyhow::Result<Self> {
        let (watched, latencies_us) = (Watched::default(), Histogram::new_with_bounds(1, 600_000_000, 2)?);
        let tally = Tally { watched, latencies_us, expected_after_us: u64::MAX, current: 0, failures: 0 };
        Ok(Self { tasks: JoinSet::new(), tally: Rc::new(RefCell::new(tally)) })
    }

    pub fn arrive(&mut self, Plan { source, arrive }: Plan, router: SocketAddr, count: u32) {
        let source = Rc::new(source);
        for number in 0..count {
            let visitor = Visitor { tally: self.tally.clone(), last: None, current_at_us: 0, attempts: 0 };
            self.tasks.spawn_local(visitor.live(source.clone(), router, arrive * number / count));
        }
    }

    pub fn take(&self) -> Watched {
        let Tally { watched, latencies_us, .. } = &mut *self.tally.borrow_mut();
        watched.latencies_us =
            latencies_us.iter_recorded().map(|it| (it.value_iterated_to(), it.count_at_value())).collect();
        latencies_us.reset();
        std::mem::take(watched)
    }

    pub fn expect(&self, after_us: u64) {
        let tally = &mut *self.tally.borrow_mut();
        (tally.expected_after_us, tally.current) = (after_us, 0);
    }

    pub fn current(&self) -> u32 {
        self.tally.borrow().current
    }
}

struct Visitor {
    tally: Rc<RefCell<Tally>>,
    /// The number of the newest message of this session.
    last: Option<u64>,
    /// The last `expected_after_us` for which it was counted.
    current_at_us: u64,
    attempts: u32,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Delivery {
    Page,
    Live,
}

impl Visitor {
    async fn live(mut self, source: Rc<Source>, mut router: SocketAddr, mut wait: Duration) {
        loop {
            sleep(wait).await;
            self.last = None;
            let Err(error) = match &*source {
                Source::Room { id, token, routers } => {
                    // After the first attempt, as a load balancer would choose.
                    let next = routers[rand::random_range(0..routers.len())];
                    self.watch(std::mem::replace(&mut router, next), token, *id).await
                }
                Source::Nats(address) => self.subscribe(*address).await,
            };
            // A load balancer passes the connection on to a router that is up.
            if error.downcast_ref::<io::Error>().is_some_and(|it| it.kind() == io::ErrorKind::ConnectionRefused) {
                wait = REDISPATCH_AFTER;
                continue;
            }
            let (tally, at_least) = (&mut *self.tally.borrow_mut(), retry_after(&error));
            tally.watched.disconnections += u64::from(self.last.is_some());
            tally.failures += u64::from(at_least.is_none());
            if at_least.is_none() && tally.failures <= FAULTS_SHOWN {
                eprintln!("a visitor reconnects: {error:#}");
            }
            let limit = BACKOFF_FIRST.saturating_mul(1 << self.attempts.min(16)).min(BACKOFF_MAX);
            wait = at_least.unwrap_or_default() + limit.mul_f64(rand::random());
            self.attempts += 1;
        }
    }

    async fn watch(&mut self, router: SocketAddr, token: &str, room: ConversationId) -> anyhow::Result<Infallible> {
        let mut session = Box::pin(Session::open_as(router, Format::Json, token, Receive::Usual)).await?;
        self.attempts = 0;
        let room = ConversationQuery { conversation_id: room };
        session.send(&Command::WatchRoom(room.clone())).await?;
        let (mut has_page, mut heart_at_us) = (false, now_us() + rand::random_range(0..HEART_EVERY_US));
        loop {
            let frame = session.receive_frame().await?;
            let (text, now_us) = (str::from_utf8(&frame)?, now_us());
            self.tally.borrow_mut().watched.bytes += text.len() as u64;
            ensure!(has_page || !text.contains(r#""type":"error""#), "{text:.200}");
            for envelope in text.split(r#""type":"room:"#).skip(1) {
                if envelope.starts_with("page") {
                    self.tally.borrow_mut().watched.resets += u64::from(has_page);
                    (has_page, self.last) = (true, None);
                    self.take(envelope, Delivery::Page, now_us);
                } else {
                    ensure!(!envelope.starts_with("ended"), "the watch has ended");
                    self.take(envelope, Delivery::Live, now_us);
                }
            }
            if has_page && heart_at_us <= now_us {
                heart_at_us += HEART_EVERY_US;
                session.send(&Command::Heart(room.clone())).await?;
            }
        }
    }

    async fn subscribe(&mut self, address: SocketAddr) -> anyhow::Result<Infallible> {
        let mut nats = Nats::connect(address).await?;
        nats.subscribe().await?;
        loop {
            let line = nats.line().await?;
            self.tally.borrow_mut().watched.bytes += line.len() as u64 + 2;
            self.take(&line, Delivery::Live, now_us());
        }
    }

    fn take(&mut self, text: &str, delivery: Delivery, now_us: u64) {
        let tally = &mut *self.tally.borrow_mut();
        for stamp in stamps(text) {
            // An update may repeat the end of the page.
            if self.last.is_some_and(|last| stamp.number <= last) {
                continue;
            }
            tally.watched.gaps += u64::from(self.last.replace(stamp.number).is_some_and(|it| it + 1 != stamp.number));
            if delivery == Delivery::Live {
                tally.latencies_us.saturating_record(now_us.saturating_sub(stamp.due_us));
            }
            if stamp.due_us > tally.expected_after_us && self.current_at_us != tally.expected_after_us {
                self.current_at_us = tally.expected_after_us;
                tally.current += 1;
            }
        }
    }
}
