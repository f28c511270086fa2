//! Who has a conversation with whom. Pure.
//!
//! Users are numbered from 0, and stand in a ring. Each talks with the ten on either side. Of every hundred, ten have 180
//! older conversations too, and one has 1,980. Those are with dormant contacts, who are numbered after the users.

use std::ops::Range;

use tertulia_shard_map::ConversationId;

/// The conversations of most users, and the most of a dormant contact.
pub const NEIGHBOURS: usize = 20;
const GROUP_CHAT_MEMBERS: usize = 10;

#[derive(Debug, Clone, Copy)]
pub struct Population {
    pub group: usize,
    pub users: usize,
    /// Only the users below this number have older conversations.
    pub large_among: usize,
    pub with_histories: bool,
}

impl Population {
    pub fn name(self, person: usize) -> String {
        format!("day-{}-{person}", self.group)
    }

    const fn older_conversations(user: usize) -> usize {
        match user % 100 {
            0 => 2000 - NEIGHBOURS,
            place if place % 10 == 5 => 200 - NEIGHBOURS,
            _ => 0,
        }
    }

    /// The users and their dormant contacts.
    pub fn people(self) -> usize {
        let counts = (0..self.large_among.min(self.users)).map(Self::older_conversations);
        self.users + counts.clone().sum::<usize>().div_ceil(NEIGHBOURS).max(counts.max().unwrap_or(0))
    }

    /// The `nth` of a user's neighbours. The first half come after the user in the ring.
    pub const fn neighbour(self, user: usize, nth: usize) -> usize {
        let step = if nth < NEIGHBOURS / 2 { nth + 1 } else { self.users + NEIGHBOURS / 2 - nth - 1 };
        (user + step) % self.users
    }

    /// The id and the members of a user's group chat.
    pub fn group_chat(self, user: usize) -> (ConversationId, Range<usize>) {
        let first = user - user % GROUP_CHAT_MEMBERS;
        let id = ConversationId::from_u128(((self.group as u128 + 1) << 80) + first as u128);
        (id, first..(first + GROUP_CHAT_MEMBERS).min(self.users))
    }

    pub fn pairs(self) -> impl Iterator<Item = (usize, usize)> {
        let later = move |user| (0..NEIGHBOURS / 2).map(move |nth| (user, self.neighbour(user, nth)));
        self.older().chain((0..self.users).flat_map(later))
    }

    /// The older conversations, each as a user and a dormant contact.
    pub fn older(self) -> impl Iterator<Item = (usize, usize)> {
        let users = (0..self.large_among.min(self.users))
            .flat_map(|user| std::iter::repeat_n(user, Self::older_conversations(user)));
        users.zip((self.users..self.people()).cycle())
    }
}
