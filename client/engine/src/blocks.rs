//! The users whom this user blocks. Their messages in groups are not counted as unread.
//!
//! Sync does not cover the list, so it is fetched once per connection, and only if a group has had unread messages.

use std::collections::BTreeMap;

use tertulia_shard_map::UserId;
use tertulia_wire::{
    client::{BlockChanged, Command, ListBlocks, Reply},
    limits::BLOCKS_PAGE_MAX,
};

use crate::{
    Change, Loaded, Moment, Ticket,
    effect::Users,
    engine::{Engine, InFlight, Step, retry_delay_ms},
};

/// No further pages are fetched beyond this many users.
const BLOCKED_MAX: usize = 10_000;

#[derive(Debug, Clone)]
enum Fetch {
    /// The next page is due at this time. It follows these users.
    Due(Moment, Vec<UserId>),
    InFlight(Vec<UserId>),
    /// A page is in flight, and may predate a change.
    Outdated,
    Done,
}

#[derive(Debug, Clone)]
pub struct Blocks {
    blocked: Users,
    pub are_needed: bool,
    fetch: Fetch,
    attempt: u32,
    /// The app's own changes in flight. The server does not push them back.
    requested: BTreeMap<Ticket, BlockChanged>,
}

impl Blocks {
    const FROM_START: Fetch = Fetch::Due(Moment::from_ms(0), Vec::new());

    pub fn load(loaded: &Loaded) -> Self {
        let are_needed =
            loaded.conversations.iter().any(|it| !it.conversation.is_direct() && it.newest > it.seen.max(it.read));
        Self {
            blocked: loaded.blocked.iter().copied().collect(),
            are_needed,
            fetch: Self::FROM_START,
            attempt: 0,
            requested: BTreeMap::new(),
        }
    }

    pub const fn due_at(&self) -> Option<Moment> {
        match self.fetch {
            Fetch::Due(at, _) if self.are_needed => Some(at),
            _ => None,
        }
    }

    /// Fetches the list again, because a change may have been missed.
    pub fn refetch(&mut self) {
        let is_in_flight = matches!(self.fetch, Fetch::InFlight(_) | Fetch::Outdated);
        self.fetch = if is_in_flight { Fetch::Outdated } else { Self::FROM_START };
    }

    pub fn reset_in_flight(&mut self) {
        self.fetch = Self::FROM_START;
        self.requested.clear();
    }

    pub fn note_request(&mut self, ticket: Ticket, command: &Command) {
        if let Command::Block(it) | Command::Unblock(it) = command {
            let blocked = matches!(command, Command::Block(_));
            self.requested.insert(ticket, BlockChanged { user_id: it.user_id, blocked });
        }
    }
}

impl Engine {
    pub(crate) fn fetch_blocks_if_due(&mut self, step: &mut Step<'_>) {
        if self.blocks.due_at().is_some_and(|due| due <= step.now)
            && let Fetch::Due(_, users) = std::mem::replace(&mut self.blocks.fetch, Fetch::Done)
        {
            let query = ListBlocks { after: users.last().copied(), limit: Some(BLOCKS_PAGE_MAX) };
            self.blocks.fetch = Fetch::InFlight(users);
            self.send_command(Command::Blocks(query), InFlight::Blocks, step);
        }
    }

    pub(crate) fn on_blocks_page(&mut self, reply: Reply, step: &mut Step<'_>) {
        let Fetch::InFlight(mut users) = std::mem::replace(&mut self.blocks.fetch, Fetch::Done) else {
            return self.blocks.refetch();
        };
        match reply {
            Reply::Blocks(page) => {
                self.blocks.attempt = 0;
                let has_more = page.has_more && !page.user_ids.is_empty();
                users.extend(page.user_ids);
                if has_more && users.len() < BLOCKED_MAX {
                    self.blocks.fetch = Fetch::Due(step.now, users);
                } else {
                    self.replace_blocks(users.into_iter().collect(), step);
                }
            }
            Reply::Error(error) if error.retryable => {
                let pause = retry_delay_ms(&error, &mut self.rng, self.blocks.attempt);
                self.blocks.attempt += 1;
                self.blocks.fetch = Fetch::Due(step.now + pause, users);
            }
            _ => {}
        }
    }

    pub(crate) fn on_block_reply(&mut self, ticket: Ticket, reply: &Reply, step: &mut Step<'_>) {
        if let Some(change) = self.blocks.requested.remove(&ticket).filter(|_| *reply == Reply::Ok) {
            self.block_changed(&change, step);
        }
    }

    pub(crate) fn block_changed(&mut self, change: &BlockChanged, step: &mut Step<'_>) {
        // Until the list is fetched, previews may have been counted with a block that this device does not know.
        if !matches!(self.blocks.fetch, Fetch::Done) {
            self.blocks.refetch();
            self.recount_groups(step);
        }
        let mut blocked = self.blocks.blocked.clone();
        if change.blocked {
            blocked.insert(change.user_id);
        } else {
            blocked.remove(&change.user_id);
        }
        self.replace_blocks(blocked, step);
    }

    fn replace_blocks(&mut self, blocked: Users, step: &mut Step<'_>) {
        if blocked != self.blocks.blocked {
            step.changes.push(Change::Blocks(blocked.iter().copied().collect()));
            self.blocks.blocked = blocked;
            self.recount_groups(step);
        }
    }
}
