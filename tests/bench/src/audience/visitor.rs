//! The viewers of one process. They connect, watch, vote and reconnect as the TypeScript client does.

use std::{cell::RefCell, io, net::SocketAddr, rc::Rc, time::Duration};

use anyhow::ensure;
use hdrhistogram::Histogram;
use serde::{Deserialize, Serialize};
use tertulia_bench::connection::{Receive, Session, SignIn, retry_after};
use tertulia_shard_map::{ConversationId, EventId};
use tertulia_wire::{
    ReactionChange,
    client::{Command, ConversationQuery, Format, ReactToMessage, RoomQuery},
};
use tokio::{task::JoinSet, time::sleep};

use super::{
    Plan, Source,
    nats::Nats,
    now_us,
    poll::{Counts, OPTIONS, Results, Screen},
    writers::stamps,
};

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
    /// The latencies of live messages, each with its number of messages.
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
    chosen: Counts,
    screens: Vec<Screen>,
    /// From when, and within what time, the users vote.
    voting_us: Option<(u64, u64)>,
}

impl Visitors {
    pub fn new() -> anyhow::Result<Self> {
        let (watched, latencies_us) = (Watched::default(), Histogram::new_with_bounds(1, 600_000_000, 2)?);
        let tally = Tally {
            watched,
            latencies_us,
            expected_after_us: u64::MAX,
            current: 0,
            failures: 0,
            chosen: Counts::default(),
            screens: Vec::new(),
            voting_us: None,
        };
        Ok(Self { tasks: JoinSet::new(), tally: Rc::new(RefCell::new(tally)) })
    }

    pub async fn arrive(&mut self, plan: Plan, router: SocketAddr, count: u32) -> anyhow::Result<()> {
        let (source, run, mut users) = (Rc::new(plan.source), rand::random::<u32>(), Vec::new());
        let mut sign_in = if plan.signed_in_percent > 0 { Some(SignIn::connect(router).await?) } else { None };
        for number in 0..count {
            let user = match sign_in.as_mut().filter(|_| number % 100 < plan.signed_in_percent) {
                Some(sign_in) => Some(User::new(sign_in.sign_in(&format!("viewer-{run:08x}-{number}")).await?.token)),
                None => None,
            };
            users.push(user);
        }
        let tally = &mut *self.tally.borrow_mut();
        for (user, number) in users.into_iter().zip(0..) {
            user.iter().for_each(|it| tally.chosen[it.option] += 1);
            let screen = tally.screens.len();
            tally.screens.push(Screen::default());
            let visitor =
                Visitor { tally: self.tally.clone(), user, screen, last: None, current_at_us: 0, attempts: 0 };
            self.tasks.spawn_local(visitor.live(source.clone(), router, plan.arrive * number / count));
        }
        Ok(())
    }

    pub fn vote(&self, within: Duration) {
        self.tally.borrow_mut().voting_us = Some((now_us(), within.as_micros() as u64));
    }

    pub fn results(&self) -> Results {
        let tally = self.tally.borrow();
        Results::new(tally.chosen, &tally.screens)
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

struct User {
    token: String,
    option: usize,
    /// When this user votes, as a share of the voting period from 0 to 1.
    turn: f64,
    /// No vote is sent before this time.
    not_before_us: u64,
}

impl User {
    fn new(token: String) -> Self {
        Self { token, option: rand::random_range(0..OPTIONS.len()), turn: rand::random(), not_before_us: 0 }
    }

    /// Whether to send the vote now. If `frame` is an error, the vote is retried after its `retry_after_ms`.
    fn votes(&mut self, frame: &str, (from_us, within_us): (u64, u64), now_us: u64) -> bool {
        if let Some((_, rest)) = frame.split_once(r#""type":"error""#) {
            let wait_ms =
                rest.split_once(r#""retry_after_ms":"#).and_then(|it| it.1.split([',', '}']).next()?.parse().ok());
            self.not_before_us = now_us + 1000 * wait_ms.unwrap_or(BACKOFF_FIRST.as_millis() as u64);
        }
        let is_due = now_us >= self.not_before_us.max(from_us + (within_us as f64 * self.turn) as u64);
        if is_due {
            self.not_before_us = u64::MAX;
        }
        is_due
    }
}

struct Visitor {
    tally: Rc<RefCell<Tally>>,
    user: Option<User>,
    /// The index of this visitor's screen in the tally.
    screen: usize,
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
                Source::Room { id, poll, token, routers } => {
                    // After the first attempt, as a load balancer would choose.
                    let next = routers[rand::random_range(0..routers.len())];
                    self.watch(std::mem::replace(&mut router, next), token, (*id, *poll)).await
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

    async fn watch(
        &mut self,
        router: SocketAddr,
        token: &str,
        (room, poll): (ConversationId, EventId),
    ) -> anyhow::Result<!> {
        let token = self.user.as_ref().map_or(token, |it| &it.token);
        let mut session = Box::pin(Session::open_as(router, Format::Json, token, Receive::Usual)).await?;
        self.attempts = 0;
        let room = ConversationQuery { conversation_id: room };
        session.send(&Command::WatchRoom(RoomQuery::new(room.conversation_id, true))).await?;
        let (mut has_page, mut heart_at_us) = (false, now_us() + rand::random_range(0..HEART_EVERY_US));
        loop {
            let frame = session.receive_frame().await?;
            let (text, now_us) = (str::from_utf8(&frame)?, now_us());
            self.tally.borrow_mut().watched.bytes += text.len() as u64;
            ensure!(has_page || !text.contains(r#""type":"error""#), "{text:.200}");
            for envelope in text.split(r#""type":"room:"#).skip(1) {
                self.tally.borrow_mut().screens[self.screen].take(envelope);
                if envelope.starts_with("page") {
                    self.tally.borrow_mut().watched.resets += u64::from(has_page);
                    (has_page, self.last) = (true, None);
                    self.take(envelope, Delivery::Page, now_us);
                } else {
                    ensure!(!envelope.starts_with("ended"), "the watch has ended");
                    self.take(envelope, Delivery::Live, now_us);
                }
            }
            let voting_us = self.tally.borrow().voting_us;
            if let Some((user, voting_us)) = self.user.as_mut().zip(voting_us)
                && user.votes(text, voting_us, now_us)
            {
                let emoji = OPTIONS[user.option].to_owned();
                let vote =
                    ReactToMessage::new(room.conversation_id, poll, "vote".to_owned(), emoji, ReactionChange::Add);
                session.send(&Command::React(vote)).await?;
            }
            if has_page && heart_at_us <= now_us {
                heart_at_us += HEART_EVERY_US;
                session.send(&Command::Heart(room.clone())).await?;
            }
        }
    }

    async fn subscribe(&mut self, address: SocketAddr) -> anyhow::Result<!> {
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
