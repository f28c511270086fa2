//! Checks a run: each message reaches every other member once, in order and unaltered, and each mark is confirmed.
//! In the large group a message may instead be fetched, after a later one has revealed the gap.

use std::{
    collections::HashMap,
    time::{Duration, Instant},
};

use anyhow::{Context as _, ensure};
use hdrhistogram::Histogram;
use tertulia_bench::{
    body::Bodies,
    profile::{Population, Profile},
};
use tertulia_shard_map::{ConversationId, Seq};
use tertulia_wire::client::{Event, Receipt, SendMessage};

use super::{gaps::Gaps, reads::Reads};
use crate::load::Tally;

struct Message {
    due: Instant,
    is_acked: bool,
    undelivered: usize,
}

/// What one user has seen of one conversation.
#[derive(Default)]
struct Seen {
    pushed: u64,
    own: u64,
    read_by_others: u64,
}

pub struct Record {
    population: Population,
    /// Of this run's `temp_id`s.
    prefix: String,
    bodies: Bodies,
    messages: Vec<Message>,
    seen: HashMap<(usize, ConversationId), Seen>,
    /// Only in the profile `large`.
    pub gaps: Option<Gaps>,
    /// Deliveries by a page of history.
    pub fetched: u64,
    pub tally: Tally,
    /// Messages that lack their ack or a delivery.
    pub open: usize,
    /// Marks that lack their reply.
    pub open_marks: usize,
    pub mark_us: Histogram<u64>,
    pub reads: Reads,
}

impl Record {
    pub fn new(population: Population, bodies: Bodies, tally: Tally) -> Self {
        Self {
            population,
            prefix: format!("{:08x}-", rand::random::<u32>()),
            bodies,
            messages: Vec::new(),
            seen: HashMap::new(),
            gaps: (population.profile == Profile::Large).then(|| Gaps::new(population.users)),
            fetched: 0,
            mark_us: tally.ack_us.clone(),
            tally,
            open: 0,
            open_marks: 0,
            reads: Reads::default(),
        }
    }

    /// The next message's number, and the message without its addressee.
    pub fn next(&mut self, due: Instant) -> (usize, SendMessage) {
        let number = self.messages.len();
        self.messages.push(Message { due, is_acked: false, undelivered: self.population.members - 1 });
        self.open += 1;
        self.tally.counts.sent += 1;
        let (temp_id, content) = (format!("{}{number}", self.prefix), Some(self.bodies.text(0, number as u32)));
        (number, SendMessage { temp_id, content, ..SendMessage::default() })
    }

    pub fn acked(&mut self, user: usize, event: &Event, now: Instant) -> anyhow::Result<()> {
        let number = self.number_of(event)?.context("an ack of another run")?;
        let message = &mut self.messages[number];
        message.is_acked = true;
        self.open -= usize::from(message.undelivered == 0);
        self.tally.counts.acked += 1;
        self.tally.ack_took(message.due, now);
        self.seen.entry((user, event.conversation_id)).or_default().own = event.seq.get();
        if let Some(gaps) = &mut self.gaps {
            gaps.receive(user, event.seq.get());
        }
        Ok(())
    }

    /// Returns whether the message is new to the user.
    pub fn delivered(&mut self, user: usize, event: &Event, now: Instant) -> anyhow::Result<bool> {
        let Some(number) = self.number_of(event)? else { return Ok(false) };
        let (conversation, sender) = self.population.turn(number);
        let seen = self.seen.entry((user, event.conversation_id)).or_default();
        let is_new = match &mut self.gaps {
            Some(gaps) => gaps.receive(user, event.seq.get()),
            // A message that was overtaken also counts as lost.
            None => event.seq.get() > seen.pushed,
        };
        if !is_new || self.population.member(conversation, sender) == user {
            self.tally.counts.duplicated += 1;
            return Ok(false);
        }
        seen.pushed = event.seq.get();
        let message = &mut self.messages[number];
        message.undelivered = message.undelivered.checked_sub(1).context("more deliveries than members")?;
        self.open -= usize::from(message.undelivered == 0 && message.is_acked);
        self.tally.counts.delivered += 1;
        self.tally.delivery_took(message.due, now);
        Ok(true)
    }

    pub fn marked(&mut self, asked: Seq, confirmed: Seq, sent: Instant, took: Duration) -> anyhow::Result<()> {
        ensure!(confirmed >= asked, "the mark {asked} was confirmed as {confirmed}");
        self.open_marks -= 1;
        if self.tally.window.holds(sent) {
            self.mark_us.saturating_record(took.as_micros() as u64);
        }
        Ok(())
    }

    pub fn receipt(&mut self, user: usize, receipt: &Receipt) {
        let seen = self.seen.entry((user, receipt.conversation_id)).or_default();
        seen.read_by_others = seen.read_by_others.max(receipt.read_seq.get());
    }

    /// Senders who have not heard that their last message was read. A large group has no receipts.
    pub fn missing_receipts(&self) -> usize {
        let has_receipts = self.population.profile != Profile::Large;
        self.seen.values().filter(|it| has_receipts && it.read_by_others < it.own).count()
    }

    pub fn close(&mut self) {
        for message in &self.messages {
            match message.is_acked {
                true => self.tally.counts.lost += message.undelivered as u64,
                false => self.tally.counts.errors += 1,
            }
        }
    }

    /// `None` for a message of an earlier run, which a large group pushes to new sessions.
    fn number_of(&self, event: &Event) -> anyhow::Result<Option<usize>> {
        let Some(number) = event.temp_id.strip_prefix(&self.prefix) else { return Ok(None) };
        let number: usize = number.parse()?;
        let is_intact = number < self.messages.len() && event.content == Some(self.bodies.text(0, number as u32));
        ensure!(is_intact, "{} was altered", event.temp_id);
        Ok(Some(number))
    }
}
