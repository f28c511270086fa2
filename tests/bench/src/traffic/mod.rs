//! The traffic that apps make: many conversations, typing before each message, `dm:delivered` at once and `dm:read` a
//! second later, and sessions that come and go.

mod crowd;
mod gaps;
mod phone;
mod reads;
mod record;

use std::{
    cell::RefCell,
    rc::Rc,
    time::{Duration, Instant},
};

use anyhow::ensure;
use tertulia_bench::{
    body::Bodies,
    processes::Processes,
    profile::{OPEN_MARKS_PER_USER, Population, Profile},
};
use tertulia_shard_map::Seq;
use tertulia_wire::{
    client::{Command, HistoryQuery, SetTyping},
    limits::HISTORY_PAGE_MAX,
};
use tokio::{
    sync::{Notify, mpsc},
    task::JoinSet,
    time::{Interval, MissedTickBehavior, interval},
};

use self::{crowd::Crowd, phone::Phone, record::Record};
use crate::{
    Options,
    load::{MESSAGE_LIMIT, Tally, WARM_UP, Window},
    report::LoadReport,
    writes::Stores,
};

const TICK: Duration = Duration::from_millis(1);
const LOOK_EVERY: Duration = Duration::from_millis(50);

struct Shared {
    record: RefCell<Record>,
    receipts: Receipts,
    progress: Notify,
}

/// Which marks and typing the apps send.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Receipts {
    None,
    Every,
    /// Only reads have replies. A large group gets no `dm:delivered`, and few reads.
    Lean {
        /// No other conversation gets `dm:delivered` either.
        one_mark: bool,
    },
}

#[derive(Clone, Copy)]
enum Pace {
    ClosedLoop,
    PerSecond(f64),
    Silence,
}

struct Driver {
    crowd: Rc<Crowd>,
    shared: Rc<Shared>,
    phones: Vec<mpsc::UnboundedSender<Box<Command>>>,
    /// Phones and visits. An error in one ends the run.
    tasks: JoinSet<anyhow::Result<()>>,
    visits_per_second: u32,
    ticks: Interval,
}

pub async fn run(options: &Options, profile: Profile) -> anyhow::Result<LoadReport> {
    let processes = Processes::find(&options.data)?;
    let population = Population::new(profile, options.users.map(|users| users as usize));
    let mut driver = Driver::start(options, population).await?;
    let shared = driver.shared.clone();

    let stores = Stores::connect(&options.stores).await?;
    let pace = options.rate.map_or(Pace::ClosedLoop, Pace::PerSecond);
    if !options.cold {
        // Creating or loading a conversation costs more than a message, and is not measured.
        while shared.record.borrow().tally.counts.acked < population.conversations as u64 {
            driver.drive(Pace::ClosedLoop, LOOK_EVERY).await?;
        }
        driver.drive(pace, WARM_UP).await?;
    }
    let written_before = stores.written().await?;
    let (cpu_before, start) = (processes.cpu()?, Instant::now());
    shared.record.borrow_mut().tally.window = Window { start, end: start + options.duration() };
    driver.drive(pace, options.duration()).await?;
    let (cpu_after, written_after) = (processes.cpu()?, stores.written().await?);
    driver.settle().await?;

    let record = shared.record.borrow();
    let is_warm = record.tally.counts.sent > population.conversations as u64;
    ensure!(
        !(options.cold && is_warm),
        "some conversations got a second message: use fewer --seconds, or more --users"
    );
    let mut report = LoadReport::new(&record.tally, options, &cpu_before, &cpu_after);
    report.written_per_message = written_after.since(&written_before, record.tally.acked_in_window);
    Ok(report.of_profile(population.name(), &record.mark_us, record.fetched))
}

impl Driver {
    async fn start(options: &Options, population: Population) -> anyhow::Result<Self> {
        let crowd = Rc::new(Crowd::gather(options, population).await?);
        let (sessions, now) = (crowd.open_all().await?, Instant::now());
        let bodies = Bodies::new(options.bytes.map(|bytes| bytes as usize));
        let record = RefCell::new(Record::new(population, bodies, Tally::new(Window { start: now, end: now })?));
        let receipts = match (options.no_receipts, options.lean) {
            (true, _) => Receipts::None,
            (false, true) => Receipts::Lean { one_mark: options.one_mark },
            (false, false) => Receipts::Every,
        };
        let shared = Rc::new(Shared { record, receipts, progress: Notify::new() });
        let (mut phones, mut tasks) = (Vec::new(), JoinSet::new());
        for (user, session) in sessions.into_iter().enumerate() {
            let (phone, commands) = mpsc::unbounded_channel();
            tasks.spawn_local(Phone::new(user, session, shared.clone()).run(commands));
            phones.push(phone);
        }
        let mut ticks = interval(TICK);
        ticks.set_missed_tick_behavior(MissedTickBehavior::Delay);
        Ok(Self { crowd, shared, phones, tasks, visits_per_second: options.churn, ticks })
    }

    async fn drive(&mut self, pace: Pace, duration: Duration) -> anyhow::Result<()> {
        let (start, mut sent, mut visits) = (Instant::now(), 0.0, 0.0);
        while start.elapsed() < duration {
            let seconds = start.elapsed().as_secs_f64();
            self.send_reads();
            self.fetch_gaps();
            match pace {
                Pace::ClosedLoop => {
                    while self.has_room() {
                        self.send_message(Instant::now());
                    }
                }
                Pace::PerSecond(rate) => {
                    while sent < seconds * rate {
                        self.send_message(start + Duration::from_secs_f64(sent / rate));
                        sent += 1.0;
                    }
                }
                Pace::Silence => {}
            }
            while visits + 1.0 < seconds * f64::from(self.visits_per_second) {
                let crowd = self.crowd.clone();
                self.tasks.spawn_local(async move { crowd.visit().await });
                visits += 1.0;
            }
            tokio::select! {
                Some(ended) = self.tasks.join_next() => ended??,
                () = self.shared.progress.notified() => {}
                _ = self.ticks.tick() => {}
            }
        }
        Ok(())
    }

    fn has_room(&self) -> bool {
        let (record, population) = (self.shared.record.borrow(), self.crowd.population);
        let in_flight = if record.gaps.is_some() && record.tally.counts.acked == 0 { 1 } else { population.in_flight };
        record.open < in_flight && record.open_marks < OPEN_MARKS_PER_USER * population.users
    }

    fn send_reads(&self) {
        let (record, now) = (&mut *self.shared.record.borrow_mut(), Instant::now());
        while let Some((user, mark)) = record.reads.take_due(now) {
            record.open_marks += 1;
            self.send(user, Command::Read(mark));
        }
    }

    fn fetch_gaps(&self) {
        let Some(gaps) = &mut self.shared.record.borrow_mut().gaps else { return };
        for (user, gap) in gaps.to_fetch.drain(..) {
            let query = HistoryQuery {
                conversation_id: self.crowd.conversations[0],
                after_seq: Some(Seq::new(gap.start - 1)),
                before_seq: None,
                limit: Some((gap.end - gap.start).min(HISTORY_PAGE_MAX.into()) as u32),
            };
            self.send(user, Command::History(query));
        }
    }

    fn send_message(&self, due: Instant) {
        let Crowd { population, conversations, .. } = &*self.crowd;
        let (number, mut message) = self.shared.record.borrow_mut().next(due);
        let (conversation, nth) = population.turn(number);
        match population.profile {
            Profile::Apps => message.to = Some(self.crowd.member_id(conversation, 1 - nth)),
            Profile::Groups | Profile::Large => message.conversation_id = Some(conversations[conversation]),
        }
        self.send(population.member(conversation, nth), Command::Send(message));
        if self.shared.receipts != Receipts::None && population.profile == Profile::Apps {
            // For a later message: people type well before they send, so the two never share a packet.
            let (conversation, nth) = population.turn(number + population.users / 4);
            let typing = SetTyping { conversation_id: conversations[conversation], typing: true };
            self.send(population.member(conversation, nth), Command::Typing(typing));
        }
    }

    fn send(&self, user: usize, command: Command) {
        // A phone that has ended reports why through its task.
        let _ = self.phones[user].send(Box::new(command));
    }

    /// Waits for all that is still on its way, and counts what does not come.
    async fn settle(&mut self) -> anyhow::Result<()> {
        let start = Instant::now();
        loop {
            self.drive(Pace::Silence, LOOK_EVERY).await?;
            let record = &mut *self.shared.record.borrow_mut();
            let receipts = if self.shared.receipts == Receipts::None { 0 } else { record.missing_receipts() };
            let marks = record.open_marks + record.reads.len();
            if record.open + marks + receipts == 0 || start.elapsed() > MESSAGE_LIMIT {
                if marks + receipts > 0 {
                    record.tally.error(|| format!("{marks} marks have no reply, and {receipts} senders no receipt"));
                }
                record.close();
                return Ok(());
            }
        }
    }
}
