//! Who is in which conversation, and who writes next. Pure.

use std::time::Duration;

use clap::ValueEnum;

/// The closed loop waits at this many unanswered marks for each user, so that a server gains nothing by leaving them.
pub const OPEN_MARKS_PER_USER: usize = 2;
/// From a message's arrival until it is marked as read.
pub const READ_AFTER: Duration = Duration::from_secs(1);
/// The clients send a large group's reads no more often.
pub const LARGE_READ_EVERY: Duration = Duration::from_secs(5);
/// Consecutive messages are this many conversations apart. It is a prime above every count of them, so all get their turn.
const STRIDE: u64 = 1_000_003;

#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
pub enum Profile {
    /// 4,000 users in 20,000 direct conversations.
    Apps,
    /// 4,000 users in 400 groups of 50.
    Groups,
    /// One group of 5,000.
    Large,
}

/// Users and conversations are numbered from 0.
#[derive(Debug, Clone, Copy)]
pub struct Population {
    pub profile: Profile,
    pub users: usize,
    pub conversations: usize,
    /// Of each conversation.
    pub members: usize,
    /// Messages in the closed loop.
    pub in_flight: usize,
}

impl Population {
    pub fn new(profile: Profile, users: Option<usize>) -> Self {
        let users = users.unwrap_or(if profile == Profile::Large { 5000 } else { 4000 });
        let (conversations, members, in_flight) = match profile {
            Profile::Apps => (users * 5, 2, users.div_ceil(20)),
            Profile::Groups => (users / 10, 50, users.div_ceil(200)),
            Profile::Large => (1, users, 2),
        };
        Self { profile, users, conversations, members, in_flight }
    }

    /// The same in every run, so that later runs find their users and conversations.
    pub fn name(&self) -> String {
        format!("{:?}-{}", self.profile, self.users).to_lowercase()
    }

    pub fn member(&self, conversation: usize, nth: usize) -> usize {
        let user = match self.profile {
            // An odd distance puts the two on different routers, if there are two.
            Profile::Apps => conversation + nth * (conversation / self.users * 2 + 1),
            Profile::Groups | Profile::Large => conversation * 10 + nth,
        };
        user % self.users
    }

    /// The conversation of a run's message, and which of its members sends it.
    pub fn turn(&self, message: usize) -> (usize, usize) {
        let conversation = message as u64 * STRIDE % self.conversations as u64;
        (conversation as usize, message / self.conversations % self.members)
    }
}
