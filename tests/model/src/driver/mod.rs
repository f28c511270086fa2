//! Takes one world's steps on the cluster and in the model, until the two differ.

mod answers;
mod checks;
mod feed;
mod live;
mod names;
mod perform;
mod queries;
mod requests;
mod rooms;
mod transport;
mod withdrawals;

use std::{
    collections::{BTreeMap, BTreeSet},
    time::{Duration, Instant},
};

use serde_json::{Value, json};

pub use self::transport::REST_REMEMBERS;
use self::{
    names::Names,
    rooms::Watch,
    transport::{Request, Transport},
};
use crate::{
    canary::{Canary, World},
    facts::Query,
    failure::Failure,
    model::{Model, Objections},
    stage::Stage,
    steps::{Action, BOT, Change, Chat, No, PEOPLE, Step, Strangers, User, Via, variant},
};

pub struct Driver<'a> {
    pub model: Model,
    pub names: Names,
    /// One of each kind.
    pub failures: Vec<Failure>,
    /// The clock's hours at the last step.
    pub ended_at: u32,
    stage: &'a Stage,
    transport: Transport<'a>,
    watches: BTreeMap<(Chat, User), Watch>,
    taken: Vec<Step>,
    sent: BTreeMap<No, Request>,
    /// Messages that have expired in the model, and perhaps not yet in the cluster.
    expiring: BTreeSet<No>,
    /// The first step after the last move or take-over.
    undisturbed_since: No,
    ever_readable: BTreeMap<User, BTreeSet<Canary>>,
    /// What notifications and webhooks may have: since the last `Check`, and also for the app.
    lately_readable: BTreeMap<User, BTreeSet<Canary>>,
}

impl<'a> Driver<'a> {
    pub async fn play(stage: &'a Stage, world: World, steps: &[Step]) -> Self {
        let mut driver = Self {
            model: Model::new(),
            names: Names::new(world),
            failures: Vec::new(),
            ended_at: 0,
            stage,
            transport: Transport::new(stage, &stage.cluster),
            watches: BTreeMap::new(),
            taken: Vec::new(),
            sent: BTreeMap::new(),
            expiring: BTreeSet::new(),
            undisturbed_since: 0,
            ever_readable: BTreeMap::new(),
            lately_readable: BTreeMap::new(),
        };
        stage.clock.begin_world().await;
        let (calm, mut disturbances) = (stage.disturbances.before_step(stage).await, stage.disturbances.count());
        driver.model.strangers = Strangers::of(steps);
        if driver.model.has_teams() {
            let bot = driver.of_user(BOT, json!({ "teamless": true }));
            driver.transport.as_app("change user", bot).await.expect("the back end declares a bot");
        }
        for user in PEOPLE {
            driver.sign_in(user, None).await;
            driver.transport.call(user, Via::Socket, &Request("ping", json!({}))).await.expect("a new user connects");
            let phone = json!({ "token": driver.phone(user), "platform": "android", "app_version": "1", "provider": "webhook", "withdraw": true });
            driver
                .transport
                .call(user, Via::Rest, &Request("register device", phone))
                .await
                .expect("a phone registers");
        }
        drop(calm);
        for step in steps {
            let outcome = driver.model.after(step).filter(|_| driver.failures.is_empty());
            if step.action == Action::Wait && outcome.is_some() {
                stage.clock.wait(stage).await;
            }
            let _calm = stage.disturbances.before_step(stage).await;
            // A session that is not attached again yet would miss a signal.
            if std::mem::replace(&mut disturbances, stage.disturbances.count()) != disturbances {
                driver.transport.close_sockets();
                driver.undisturbed_since = step.no;
            }
            if let Some((next, objections)) = outcome {
                driver.take(step, next, &objections).await;
            }
        }
        driver.ended_at = stage.clock.hours();
        stage.clock.end_world(stage).await;
        // Closes the sockets.
        driver.watches.clear();
        driver.transport = Transport::new(stage, &stage.cluster);
        driver
    }

    async fn sign_in(&mut self, user: User, name: Option<&str>) {
        let team = self.model.team(user).map(|team| self.names.team(team));
        self.transport.sign_in(user, self.names.subject(user), name, team).await;
    }

    async fn take(&mut self, step: &Step, next: Model, objections: &Objections) {
        self.taken.push(step.clone());
        let prerequisites = self.prerequisites(step, &next, objections);
        self.agree(prerequisites).await;
        self.follow_feed().await;
        if objections.is_empty() {
            self.before_live(step).await;
        }
        if !self.failures.is_empty() {
            return;
        }
        let (got, detail) = match self.perform(step).await {
            Ok(()) => ("success".to_owned(), String::new()),
            Err(refusal) => (refusal.code, refusal.error.to_string()),
        };
        let expected = if objections.is_empty() { vec!["success"] } else { objections.iter().copied().collect() };
        if !expected.contains(&got.as_str()) {
            return self.fail(format!("{} gives {got}, not {}", variant(&step.action), expected.join(" or ")), detail);
        }
        let room_changes = self.room_changes(&next);
        self.model = next;
        self.note_readable();
        self.expiring.extend(self.model.expire());
        if objections.is_empty() {
            self.agree(room_changes).await;
            self.agree(self.consequences(step)).await;
            self.after_live(step).await;
            if let Action::Delete(no) = step.action {
                self.check_withdrawals(no).await;
            }
        }
        if step.action == Action::Check {
            self.check_storage().await;
        }
        self.check_edge();
        self.check_frames();
        self.check_observers();
        if step.action == Action::Check {
            self.lately_readable.clear();
            self.note_readable();
        }
    }

    fn note_readable(&mut self) {
        for user in PEOPLE.into_iter().chain([User::App]) {
            self.ever_readable.entry(user).or_default().extend(self.model.readable(user));
            self.lately_readable.entry(user).or_default().extend(self.model.notifiable(user));
        }
    }

    /// What must have caught up before a step, so that its outcome does not depend on timing.
    fn prerequisites(&mut self, step: &Step, next: &Model, objections: &Objections) -> Vec<(User, Query)> {
        let meets_expiry = match step.action {
            Action::Edit(no, _)
            | Action::SetAppData(no)
            | Action::Approve(no)
            | Action::RetryAnswer(no)
            | Action::Delete(no)
            | Action::React(no)
            | Action::Unreact(no, _) => self.expiring.contains(&no),
            Action::Update(_, change) | Action::OpenDirect(_, Some(change)) => {
                matches!(change, Change::KeepMessages(_))
            }
            Action::Accept(no) => self.model.reports[&no].held.as_ref().is_some_and(|it| it.edits.is_some()),
            Action::Report(_)
            | Action::RemoveMessages(..)
            | Action::Export(_)
            | Action::Erase(_)
            | Action::Merge(..)
            | Action::Check => true,
            _ => false,
        };
        let mut queries = BTreeSet::new();
        if meets_expiry || !next.watchers().is_subset(&self.model.watchers()) || objections.contains("held") {
            let chats: Vec<Chat> =
                std::mem::take(&mut self.expiring).iter().map(|no| self.model.messages[no].chat).collect();
            queries.extend(chats.into_iter().map(Query::History));
        }
        match step.action {
            Action::Create(_) | Action::CreateWith(..) | Action::Add(..) | Action::Ban(..) | Action::Unban(..)
                if self.model.strangers != Strangers::Nobody && step.by != User::App =>
            {
                queries.extend([Query::Inbox(step.by)]);
            }
            Action::Draft(_) | Action::Mute(..) => queries.extend([Query::Inbox(step.by)]),
            Action::RemoveMessages(user, ..) | Action::Export(user) => queries.extend([Query::Inbox(user)]),
            Action::Merge(from, into) => queries.extend([from, into].map(Query::Inbox)),
            _ => {}
        }
        queries.into_iter().map(|query| (User::App, query)).collect()
    }

    /// What is asked right after a step.
    fn consequences(&self, step: &Step) -> Vec<(User, Query)> {
        match step.action {
            Action::Block(_) | Action::Unblock(_) => {
                vec![(if step.via == Via::Backend { User::App } else { step.by }, Query::Blocks(step.by))]
            }
            Action::Merge(..) => {
                self.model.queries().into_iter().filter(|(_, it)| matches!(it, Query::Blocks(_))).collect()
            }
            Action::RemoveMessages(user, ..) => vec![(User::App, Query::Removals(user))],
            Action::Export(user) => vec![(User::App, Query::Archive(user))],
            Action::Check => self.model.queries(),
            _ => Vec::new(),
        }
    }

    pub fn fail(&mut self, kind: String, detail: String) {
        if self.failures.iter().all(|known| known.kind != kind) {
            self.failures.push(self.failure(kind, detail));
        }
    }

    fn failure(&self, kind: String, detail: String) -> Failure {
        Failure { kind, detail, steps: self.taken.clone() }
    }
}

/// Paces a loop that waits for the cluster. The pauses grow, because polling takes the cores from what it waits for.
struct Retry {
    began: Instant,
    limit: Duration,
}

impl Retry {
    fn new(stage: &Stage) -> Self {
        Self { began: Instant::now(), limit: stage.timeout.get() }
    }

    /// Pauses, unless the time is up.
    async fn waits(&mut self) -> bool {
        let waited = self.began.elapsed();
        if waited < self.limit {
            tokio::time::sleep(Duration::from_millis(250) + waited / 4).await;
        }
        waited < self.limit
    }
}

fn text(value: &Value) -> &str {
    value.as_str().unwrap_or_default()
}

fn list(value: &Value) -> &[Value] {
    value.as_array().map_or(&[], Vec::as_slice)
}
