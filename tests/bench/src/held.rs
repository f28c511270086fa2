//! A process that holds sessions for [`holders`](crate::holders).

use std::{
    cell::RefCell,
    net::SocketAddr,
    rc::Rc,
    time::{Duration, Instant},
};

use anyhow::{bail, ensure};
use futures_util::{StreamExt, TryStreamExt, stream, stream::FuturesUnordered};
use serde::Serialize;
use tertulia_bench::connection::{Session, SignIn, SignedIn, retry_after};
use tertulia_shard_map::Rev;
use tertulia_wire::client::{Command, Format, Outbound, Push, Reply, SendMessage, SyncQuery};
use tokio::{
    sync::{Semaphore, oneshot},
    task::JoinSet,
};

use crate::{
    Options,
    audience::Visitors,
    groups,
    holders::{Opened, Order, Seen},
    room::viewer::{self, Visit},
};

const OPENING_AT_ONCE: usize = 64;
/// A session is not retried for longer: the router may stay full.
const COME_WITHIN: Duration = Duration::from_secs(120);
const FAULTS_SHOWN: u64 = 5;

struct Held {
    router: SocketAddr,
    format: Format,
    users: Vec<SignedIn>,
    has_mailboxes: bool,
    sessions: JoinSet<()>,
    /// Sends each session to a room, with its turn from 0 to 1.
    visits: Vec<oneshot::Sender<(Visit, f64)>>,
    seen: Rc<RefCell<Seen>>,
}

/// Runs until standard input ends.
pub async fn hold(options: &Options, count: u32) -> anyhow::Result<()> {
    let (router, format) = (options.routers[0], options.format.format());
    let (users, sessions, visits, seen) = Default::default();
    let mut held = Held { router, format, users, has_mailboxes: false, sessions, visits, seen };
    let mut visitors = Visitors::new()?;
    while let Some(line) = tokio::task::spawn_blocking(|| std::io::stdin().lines().next()).await? {
        match serde_json::from_str(&line?)? {
            Order::SignIn => answer(&held.sign_in(count).await?)?,
            Order::Fill(conversations) => answer(&held.fill(conversations).await?)?,
            Order::Open => answer(&held.open().await)?,
            Order::Visit(visit) => answer(&held.visit(visit))?,
            Order::Count => answer(&*held.seen.borrow())?,
            Order::Watch(plan) => answer(&visitors.arrive(plan, router, count).await?)?,
            Order::Vote { within } => answer(&visitors.vote(within))?,
            Order::CountResults => answer(&visitors.results())?,
            Order::TakeWatched => answer(&visitors.take())?,
            Order::Expect { after_us } => answer(&visitors.expect(after_us))?,
            Order::CountCurrent => answer(&visitors.current())?,
        }
    }
    Ok(())
}

fn answer(value: &impl Serialize) -> anyhow::Result<()> {
    println!("{}", serde_json::to_string(value)?);
    Ok(())
}

impl Held {
    async fn sign_in(&mut self, count: u32) -> anyhow::Result<()> {
        let (mut sign_in, run) = (SignIn::connect(self.router).await?, rand::random::<u32>());
        for user in 0..count {
            self.users.push(sign_in.sign_in(&format!("idle-{run:08x}-{user}")).await?);
        }
        Ok(())
    }

    /// Each user writes to half as many of the next ones.
    async fn fill(&mut self, conversations: u32) -> anyhow::Result<()> {
        let (users, peers, places) = (&self.users, conversations.div_ceil(2) as usize, Semaphore::new(OPENING_AT_ONCE));
        ensure!(2 * peers < users.len(), "too few sessions for mailboxes of {conversations}");
        let write = async |user: usize| {
            let mut session = come(self.router, self.format, &users[user], &places).await?;
            for peer in 1..=peers {
                let (to, content) = (Some(users[(user + peer) % users.len()].user.user_id), Some("hello".to_owned()));
                let message = SendMessage { to, temp_id: "1".to_owned(), content, ..SendMessage::default() };
                groups::acked(&mut session, Command::Send(message)).await?;
            }
            session.close().await
        };
        stream::iter(0..users.len()).map(&write).buffer_unordered(OPENING_AT_ONCE).try_collect::<()>().await?;
        self.has_mailboxes = true;
        Ok(())
    }

    async fn open(&mut self) -> Opened {
        self.sessions.shutdown().await;
        self.visits.clear();
        self.seen.take();
        let (began, mut errors, places) = (Instant::now(), 0, Semaphore::new(OPENING_AT_ONCE));
        let (router, format, has_mailboxes) = (self.router, self.format, self.has_mailboxes);
        let open = async |user: &SignedIn| {
            let session = come(router, format, user, &places).await?;
            if has_mailboxes { sync_last_change(session).await } else { Ok(session) }
        };
        let mut opening: FuturesUnordered<_> = self.users.iter().map(&open).collect();
        while let Some(session) = opening.next().await {
            match session {
                Ok(session) => {
                    let (order, visit) = oneshot::channel();
                    self.visits.push(order);
                    self.seen.borrow_mut().connected += 1;
                    self.sessions.spawn_local(stay(session, visit, self.seen.clone()));
                }
                Err(error) => {
                    errors += 1;
                    if errors <= FAULTS_SHOWN {
                        eprintln!("fault: {error:#}");
                    }
                }
            }
        }
        Opened { sessions: self.seen.borrow().connected, errors, seconds: began.elapsed().as_secs_f64() }
    }

    fn visit(&mut self, visit: Visit) {
        let count = self.visits.len() as f64;
        for (order, number) in self.visits.drain(..).zip(0..) {
            // A session that has ended is missing from the count of those that are connected.
            let _ended = order.send((visit, f64::from(number) / count));
        }
    }
}

/// Opens a session, and retries after `Retry-After` as apps do.
async fn come(router: SocketAddr, format: Format, user: &SignedIn, places: &Semaphore) -> anyhow::Result<Session> {
    let end = Instant::now() + COME_WITHIN;
    loop {
        let place = places.acquire().await?;
        let opened = Session::open(router, format, user).await;
        drop(place);
        match opened.as_ref().err().and_then(retry_after) {
            Some(wait) if Instant::now() + wait < end => tokio::time::sleep(wait).await,
            _ => return opened,
        }
    }
}

/// Syncs as a client does that has missed one change.
async fn sync_last_change(mut session: Session) -> anyhow::Result<Session> {
    let rev = Rev::new(session.rev.get().saturating_sub(1));
    session.send(&Command::Sync(SyncQuery { rev, limit: None, previews: false })).await?;
    loop {
        for outbound in session.receive().await? {
            match outbound {
                Outbound::Reply { reply: Reply::SyncPage(page), .. } if !page.conversations.is_empty() => {
                    return Ok(session);
                }
                Outbound::Reply { reply, .. } => bail!("expected a changed row, got {reply:?}"),
                Outbound::Push(_) => {}
            }
        }
    }
}

/// Answers pings until the router ends the session, or it is sent to a room.
async fn stay(mut session: Session, visit: oneshot::Receiver<(Visit, f64)>, seen: Rc<RefCell<Seen>>) {
    let idle = async {
        while let Ok(frame) = session.receive().await {
            if frame.iter().any(|outbound| matches!(outbound, Outbound::Push(Push::GoAway(_)))) {
                break;
            }
        }
    };
    let visit = tokio::select! {
        () = idle => None,
        Ok(visit) = visit => Some(visit),
    };
    if let Some((visit, turn)) = visit
        && let Err(error) = Box::pin(viewer::watch(session, visit, turn, &seen)).await
    {
        eprintln!("fault: {error:#}");
    }
    seen.borrow_mut().connected -= 1;
}
