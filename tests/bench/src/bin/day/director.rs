//! Decides who does what and when. Actions are due at random times, however slow the servers are.

use std::{cell::RefCell, net::SocketAddr, rc::Rc, time::Duration};

use futures_util::{StreamExt, TryStreamExt, stream};
use rand::{RngExt as _, SeedableRng as _, rngs::StdRng};
use serde_json::json;
use tertulia_bench::{
    body::Bodies,
    connection::{Session, SignedIn},
    xmpp::XmlStream,
};
use tertulia_shard_map::UserId;
use tertulia_wire::client::Format;
use tokio::{
    sync::mpsc,
    task::{spawn_blocking, spawn_local},
    time::{Instant, sleep, sleep_until},
};

use crate::{
    Run,
    app::{App, ClientKind},
    fill,
    groups::Order,
    mix::{MESSAGES, Mix},
    phone::{Action, Phone},
    population::{NEIGHBOURS, Population},
    tally::Tally,
    xmpp::{XmppPhone, receive_notifications},
};

const RESTORES_AT_ONCE: usize = 32;
/// An app stays in the foreground for at least this long after it has come there, has acted, or was written to.
const STAY: Duration = Duration::from_secs(2);
/// An app acts only after this time in the foreground.
const LOOK: Duration = Duration::from_millis(500);
/// A phone stays offline for this long after it was written to, which is the most that a notification should take.
pub const NOTIFIED_WITHIN: Duration = Duration::from_secs(5);
/// The most apps of a group that have come to the foreground before a run, and are not yet current.
const ARRIVALS_AT_ONCE: usize = 50;
/// A run fails if its apps take longer to arrive, or to come back.
pub const CURRENT_WITHIN: Duration = Duration::from_secs(900);
const PICKS_MAX: usize = 1000;

#[derive(Clone, Copy)]
enum Step {
    Delivered,
    Notified,
    ToGroup,
    Foreground,
    Background,
    Chat,
    Reaction,
    FirstStart,
}

struct User {
    id: UserId,
    actions: mpsc::UnboundedSender<(Action, Instant)>,
    /// Since when the app is in the foreground.
    connected: Option<Instant>,
    /// Until when it stays in the foreground, or out of it.
    stays_until: Instant,
    has_opened_a_chat: bool,
    /// Until then, a message to the user's group chat could replace the notification of the last one.
    group_rests_until: Instant,
}

impl User {
    fn start<F: Future + 'static>(
        id: UserId,
        app: impl FnOnce(mpsc::UnboundedReceiver<(Action, Instant)>) -> F,
    ) -> Self {
        let (actions, queue) = mpsc::unbounded_channel();
        spawn_local(app(queue));
        let now = Instant::now();
        Self { id, actions, connected: None, stays_until: now, has_opened_a_chat: false, group_rests_until: now }
    }
}

struct Director {
    population: Population,
    users: Vec<User>,
    bodies: Bodies,
    random: StdRng,
    tally: Rc<RefCell<Tally>>,
}

/// Carries out the orders for one group, until standard input ends.
pub async fn serve(
    population: Population,
    client: ClientKind,
    routers: &[SocketAddr],
    run: &Run,
) -> anyhow::Result<()> {
    let tally = Rc::new(RefCell::new(Tally::new()));
    let users = match client {
        ClientKind::Xmpp => start_xmpp_apps(population, routers[0], &tally).await?,
        ClientKind::Current | ClientKind::Previous => start_apps(population, client, routers, &tally).await?,
    };
    let (bodies, random) = (Bodies::new(None), StdRng::seed_from_u64(population.group as u64));
    let mut director = Director { population, users, bodies, random, tally: tally.clone() };

    while let Some(line) = spawn_blocking(|| std::io::stdin().lines().next()).await? {
        let answer = match serde_json::from_str(&line?)? {
            Order::Arrive => json!(director.arrive(population.users * run.connected as usize / 100).await),
            Order::Play { mix, rate, seconds } => {
                director.play(&steps(mix, rate), Duration::from_secs(seconds)).await;
                json!(null)
            }
            Order::TakeCounts => json!(tally.borrow_mut().take_counts()),
            Order::CountCurrent => json!(tally.borrow().current),
        };
        println!("{answer}");
    }
    Ok(())
}

async fn start_apps(
    population: Population,
    client: ClientKind,
    routers: &[SocketAddr],
    tally: &Rc<RefCell<Tally>>,
) -> anyhow::Result<Vec<User>> {
    let signed_in = fill::sign_in(population, routers[population.group % routers.len()], population.users).await?;
    let start = async |(number, signed_in): (usize, &SignedIn)| {
        let (id, router) = (signed_in.user.user_id, routers[number % routers.len()]);
        let mut phone = Phone::new(App::new(id), client, router, signed_in.token.clone(), tally.clone());
        phone.restore(Session::open(router, Format::Json, signed_in).await?).await?;
        Ok(User::start(id, |actions| phone.run(actions)))
    };
    stream::iter(signed_in.iter().enumerate()).map(start).buffered(RESTORES_AT_ONCE).try_collect().await
}

async fn start_xmpp_apps(
    population: Population,
    server: SocketAddr,
    tally: &Rc<RefCell<Tally>>,
) -> anyhow::Result<Vec<User>> {
    spawn_local(receive_notifications(XmlStream::sign_in(server, "push").await?, tally.clone()));
    let start = async |person: usize| {
        let phone = XmppPhone::restore(server, person, tally.clone()).await?;
        Ok(User::start(UserId::from_u128(person as u128), |actions| phone.run(actions)))
    };
    stream::iter(0..population.users).map(start).buffered(RESTORES_AT_ONCE).try_collect().await
}

/// How often each step is taken in a second.
fn steps(mix: Mix, messages_per_s: f64) -> [(Step, f64); 8] {
    let Mix { delivered, notified, to_groups, foregrounds, chats, reactions, first_starts } = mix;
    let steps = [
        (Step::Delivered, delivered),
        (Step::Notified, notified),
        (Step::ToGroup, to_groups),
        (Step::Foreground, foregrounds),
        (Step::Background, foregrounds + first_starts),
        (Step::Chat, chats),
        (Step::Reaction, reactions),
        (Step::FirstStart, first_starts),
    ];
    steps.map(|(step, count)| (step, count * messages_per_s / MESSAGES))
}

impl Director {
    /// Brings apps to the foreground as fast as the servers take them, and returns their number.
    async fn arrive(&mut self, count: usize) -> usize {
        let (began, mut arrived) = (Instant::now(), 0);
        while arrived < count && began.elapsed() < CURRENT_WITHIN {
            if arrived < self.tally.borrow().current + ARRIVALS_AT_ONCE {
                arrived += usize::from(self.take(Step::Foreground, Instant::now()).is_some());
            } else {
                sleep(Duration::from_millis(20)).await;
            }
        }
        // Until then, these apps would neither act nor leave.
        sleep(STAY).await;
        arrived
    }

    /// Takes each step so many times a second, at random times.
    async fn play(&mut self, steps: &[(Step, f64)], time: Duration) {
        let (start, mut all) = (Instant::now(), Vec::new());
        for &(step, per_s) in steps {
            let count = (per_s * time.as_secs_f64()).round() as u64;
            all.extend((0..count).map(|_| (start + time.mul_f64(self.random.random()), step)));
        }
        all.sort_by_key(|(due, _)| *due);
        for (due, step) in all {
            sleep_until(due).await;
            if self.take(step, due).is_none() {
                self.tally.borrow_mut().counts.skipped += 1;
            }
        }
        sleep_until(start + time).await;
    }

    /// `None` if no user is in a state to take the step.
    fn take(&mut self, step: Step, due: Instant) -> Option<()> {
        let is_active = |user: &User| user.connected.is_some_and(|since| since + LOOK <= due);
        let (user, action) = match step {
            Step::Delivered | Step::Notified => {
                let is_online = matches!(step, Step::Delivered);
                let is_recipient = |user: &User| if is_online { is_active(user) } else { user.connected.is_none() };
                let (from, to) = (0..PICKS_MAX).find_map(|_| {
                    let from = self.pick(is_active)?;
                    let to = self.population.neighbour(from, self.random.random_range(0..NEIGHBOURS));
                    is_recipient(&self.users[to]).then_some((from, to))
                })?;
                self.users[to].stays_until = due + if is_online { STAY } else { NOTIFIED_WITHIN };
                let text = self.bodies.text(from as u32, self.random.random());
                self.tally.borrow_mut().expect(is_online);
                (from, Action::Send { to: self.users[to].id, text })
            }
            Step::ToGroup => {
                let from = self.pick(|it| is_active(it) && it.group_rests_until <= due)?;
                let (chat, members) = self.population.group_chat(from);
                let mut is_delivered = false;
                for number in members {
                    let member = &mut self.users[number];
                    member.group_rests_until = due + NOTIFIED_WITHIN;
                    member.stays_until = due + if member.connected.is_some() { STAY } else { NOTIFIED_WITHIN };
                    is_delivered |= number != from && is_active(member);
                    if member.connected.is_none() {
                        self.tally.borrow_mut().expect(false);
                    }
                }
                // Only the first delivery is counted.
                if is_delivered {
                    self.tally.borrow_mut().expect(true);
                }
                (from, Action::SendToGroup { chat, text: self.bodies.text(from as u32, self.random.random()) })
            }
            Step::Foreground | Step::FirstStart => {
                let user = self.pick(|it| it.connected.is_none() && it.stays_until <= due)?;
                self.users[user].connected = Some(due);
                self.users[user].has_opened_a_chat &= matches!(step, Step::Foreground);
                (user, if matches!(step, Step::Foreground) { Action::Foreground } else { Action::FirstStart })
            }
            Step::Background => {
                let user = self.pick(|it| it.connected.is_some() && it.stays_until <= due)?;
                self.users[user].connected = None;
                (user, Action::Background)
            }
            Step::Chat => {
                let user = self.pick(is_active)?;
                self.users[user].has_opened_a_chat = true;
                (user, Action::Open(None))
            }
            Step::Reaction => {
                (self.pick(|it| is_active(it) && it.has_opened_a_chat).or_else(|| self.pick(is_active))?, Action::React)
            }
        };
        self.users[user].stays_until = due + STAY;
        self.users[user].actions.send((action, due)).ok()
    }

    fn pick(&mut self, fits: impl Fn(&User) -> bool) -> Option<usize> {
        (0..PICKS_MAX).map(|_| self.random.random_range(0..self.users.len())).find(|&user| fits(&self.users[user]))
    }
}
