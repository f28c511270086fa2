//! The room's pinned poll: a viewer's vote, and the result on their screen.

use std::collections::HashMap;

use serde::{Deserialize, Serialize, de::DeserializeOwned};
use serde_json::{Value, json};
use tertulia_shard_map::Seq;
use tertulia_wire::client::{PinnedMessages, VoteTotal};

pub const OPTIONS: [&str; 4] = ["1. Home", "2. Away", "3. A draw", "4. Rain"];

/// The votes for each option.
pub type Counts = [u32; OPTIONS.len()];

pub fn message() -> Value {
    let content = format!("📊 Who wins?\n{}", OPTIONS.join("\n"));
    json!({ "temp_id": "poll", "content": content, "custom": { "type": tertulia_wire::poll::TYPE } })
}

#[derive(Debug, Clone, Copy, Default)]
pub struct Screen {
    pub counts: Counts,
    as_of: Seq,
}

impl Screen {
    /// Takes a page or an update. It decodes only the fields that concern the poll.
    pub fn take(&mut self, push: &str) {
        if let Some(PinnedMessages { events, last_seq, .. }) = field(push, r#""pinned":"#, '{') {
            *self = Self { counts: Counts::default(), as_of: last_seq };
            events.iter().flat_map(|it| &it.reactions).for_each(|it| self.set(&it.emoji, it.count));
        }
        for total in field::<Vec<VoteTotal>>(push, r#""totals":"#, '[').into_iter().flatten() {
            if total.seq > self.as_of {
                self.set(&total.emoji, total.count);
            }
        }
    }

    fn set(&mut self, emoji: &str, count: u32) {
        self.counts.iter_mut().zip(OPTIONS).filter(|it| it.1 == emoji).for_each(|it| *it.0 = count);
    }
}

/// The first value under this key that begins with this character.
fn field<T: DeserializeOwned>(text: &str, key: &str, first: char) -> Option<T> {
    let value = text.match_indices(key).map(|(at, _)| &text[at + key.len()..]).find(|it| it.starts_with(first))?;
    serde_json::Deserializer::from_str(value).into_iter().next()?.ok()
}

#[derive(Debug, Default, Serialize, Deserialize)]
pub struct Results {
    /// What the users vote.
    chosen: Counts,
    /// How many screens show each result.
    shown: Vec<(Counts, u32)>,
}

impl Results {
    pub fn new(chosen: Counts, screens: &[Screen]) -> Self {
        let mut shown = HashMap::new();
        screens.iter().for_each(|it| *shown.entry(it.counts).or_default() += 1);
        Self { chosen, shown: shown.into_iter().collect() }
    }

    pub fn add(mut self, other: Self) -> Self {
        self.chosen.iter_mut().zip(other.chosen).for_each(|(all, more)| *all += more);
        self.shown.extend(other.shown);
        self
    }

    pub fn voters(&self) -> u32 {
        self.chosen.iter().sum()
    }

    pub fn exact(&self) -> u32 {
        self.shown.iter().filter(|it| it.0 == self.chosen).map(|it| it.1).sum()
    }
}
