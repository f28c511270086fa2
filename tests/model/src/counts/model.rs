//! What the manual says about the reactions, replies and polls of one room.

use std::collections::{BTreeMap, BTreeSet};

use rand::{prelude::*, rngs::StdRng};
use tertulia_wire::poll::{CLOSING, PollState};

/// The host is an admin, the next user a member, and the others are viewers.
pub type User = usize;
pub const HOST: User = 0;
pub const MEMBER: User = 1;
pub const USERS: usize = 7;
/// All messages and replies fit in a room's page.
const MESSAGES_MAX: usize = 10;
const REPLIES_MAX: u64 = 30;
const EMOJI: [&str; 3] = ["👍", "🎉", "spam"];
pub const OPTIONS: [&str; 3] = ["1. Tea", "2. Coffee", "3. Water"];

/// A number is a message's place.
#[derive(Debug, Clone, Copy)]
pub enum Step {
    Write(User),
    Poll { by: User, multiple: bool },
    Reply(User, usize),
    Add(User, usize, &'static str),
    Remove(User, usize, &'static str),
    RemoveOf { by: User, of: User, message: usize, emoji: &'static str },
    Edit(usize),
    Delete(usize),
    Pin(usize),
    Shadow(User),
    BanAndRemove(User),
    Erase(User),
    Merge { from: User, into: User },
    Reload(User),
}

#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub enum Standing {
    #[default]
    Usual,
    Shadowed,
    /// Another account was merged into it.
    Heir(User),
    Gone,
}

#[derive(Debug, Clone)]
pub struct Message {
    pub author: User,
    /// For a poll: whether it takes several votes.
    pub multiple: Option<bool>,
    is_deleted: bool,
    reactions: BTreeSet<(User, &'static str)>,
    replies: u64,
    /// From the first vote or the close on.
    result: Option<PollState>,
}

/// What a reader gets of a message: each reaction's count and whether it is theirs, the replies, and a poll's state.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Shown {
    pub reactions: BTreeMap<String, (u32, bool)>,
    pub replies: u64,
    pub poll: Option<PollState>,
}

#[derive(Debug, Default)]
pub struct Room {
    pub users: [Standing; USERS],
    pub messages: Vec<Message>,
    pinned: BTreeSet<usize>,
}

fn is_vote(emoji: &str) -> bool {
    OPTIONS.contains(&emoji)
}

impl Message {
    fn has_voted(&self, user: User) -> bool {
        self.reactions.iter().any(|it| it.0 == user && is_vote(it.1))
    }

    fn drop_votes(&mut self, user: User) {
        self.reactions.retain(|it| it.0 != user || !is_vote(it.1));
    }

    fn is_closed(&self) -> bool {
        self.result.is_some_and(|it| it.closed)
    }
}

impl Room {
    /// The messages that are not deleted.
    pub fn shown_to(&self, reader: Option<User>) -> BTreeMap<usize, Shown> {
        let shown = |message: &Message| {
            let mut reactions = BTreeMap::<String, (u32, bool)>::new();
            for &(user, emoji) in &message.reactions {
                let (count, mine) = reactions.entry(emoji.to_owned()).or_default();
                (*count, *mine) = (*count + 1, *mine || Some(user) == reader);
            }
            let voters = (0..USERS).filter(|user| message.has_voted(*user)).count() as u32;
            let poll = message.result.map(|it| PollState::new(voters, it.closed, it.was_reset));
            Shown { reactions, replies: message.replies, poll }
        };
        self.messages.iter().enumerate().filter(|it| !it.1.is_deleted).map(|(at, it)| (at, shown(it))).collect()
    }

    /// A step whose outcome the model knows, if this attempt finds one.
    pub fn choose(&self, random: &mut StdRng) -> Option<Step> {
        let user = (0..USERS).filter(|it| self.users[*it] != Standing::Gone).choose(random)?;
        let is_shadowed = self.users[user] == Standing::Shadowed;
        let live = Vec::from_iter(self.shown_to(None).into_keys());
        if live.len() < 3 && self.messages.len() < MESSAGES_MAX && !is_shadowed {
            let multiple = random.random_bool(0.4);
            return Some(if random.random_bool(0.7) { Step::Poll { by: user, multiple } } else { Step::Write(user) });
        }
        let at = *live.choose(random)?;
        let message = &self.messages[at];
        let emoji =
            *if message.multiple.is_some() && random.random_bool(0.75) { &OPTIONS } else { &EMOJI }.choose(random)?;
        let held = message.reactions.iter().filter(|it| it.1 != CLOSING).choose(random);
        let usual_viewers = || (MEMBER + 1..USERS).filter(|it| self.users[*it] == Standing::Usual);
        let (viewer, other) = (usual_viewers().choose(random), usual_viewers().choose(random));
        let may_lose_viewer = usual_viewers().count() > 2;
        Some(match random.random_range(0..100) {
            0..52 => Step::Add(user, at, emoji),
            52..62 => Step::Remove(user, at, held.map_or(emoji, |it| it.1)),
            62..67 if !is_shadowed => {
                let &(of, emoji) = held.filter(|it| it.0 != user && self.users[it.0] != Standing::Gone)?;
                Step::RemoveOf {
                    by: if of == HOST || random.random_bool(0.2) { user } else { HOST },
                    of,
                    message: at,
                    emoji,
                }
            }
            67..75 if self.messages.iter().map(|it| it.replies).sum::<u64>() < REPLIES_MAX / 2 => Step::Reply(user, at),
            75..79 if message.multiple.is_some() => Step::Add(user, at, CLOSING),
            79..82 if self.users[message.author] == Standing::Usual => Step::Edit(at),
            82..85 if self.messages.len() < MESSAGES_MAX => Step::Delete(at),
            85..87 if !self.pinned.contains(&at) => Step::Pin(at),
            87..88 if may_lose_viewer => Step::Shadow(viewer?),
            88..89 if may_lose_viewer => Step::BanAndRemove(viewer?),
            89..91 if may_lose_viewer => Step::Erase(viewer?),
            91..93 if may_lose_viewer && viewer != other => Step::Merge { from: viewer?, into: other? },
            93..100 => Step::Reload(user),
            _ => return None,
        })
    }

    /// Takes a step. Returns `ok` or its error's code, or `None` for a shadowed user, whose response is not checked.
    pub fn take(&mut self, step: Step) -> Option<&'static str> {
        match step {
            Step::Add(user, ..) | Step::Reply(user, _) if self.users[user] == Standing::Shadowed => return None,
            // Others have seen that reaction, so its removal is not hidden.
            Step::Remove(user, at, emoji) if self.users[user] == Standing::Shadowed => {
                self.remove(user, at, emoji);
                return None;
            }
            Step::Write(author) => self.write(author, None),
            Step::Poll { by, multiple } => self.write(by, Some(multiple)),
            Step::Reply(_, at) => self.messages[at].replies += 1,
            Step::Add(user, at, CLOSING) => return Some(self.close(user, at)),
            Step::Add(user, at, emoji) => return Some(self.add(user, at, emoji)),
            Step::Remove(user, at, emoji) => return Some(self.remove(user, at, emoji)),
            Step::RemoveOf { by: HOST, of, message, emoji } => return Some(self.remove(of, message, emoji)),
            Step::RemoveOf { .. } => return Some("forbidden"),
            Step::Edit(at) => {
                let message = &mut self.messages[at];
                let had_votes = (0..USERS).any(|user| message.has_voted(user));
                message.result = message.result.map(|it| PollState::new(0, it.closed, it.was_reset || had_votes));
                message.reactions.retain(|it| !is_vote(it.1));
            }
            Step::Delete(at) => self.messages[at].is_deleted = true,
            Step::Pin(at) => drop(self.pinned.insert(at)),
            Step::Shadow(user) => self.users[user] = Standing::Shadowed,
            Step::BanAndRemove(user) | Step::Erase(user) => {
                self.users[user] = Standing::Gone;
                for message in &mut self.messages {
                    // Only an erasure changes a closed poll.
                    let keeps_votes = message.is_closed() && matches!(step, Step::BanAndRemove(_));
                    message.reactions.retain(|it| it.0 != user || keeps_votes && is_vote(it.1));
                    message.is_deleted |= message.author == user;
                }
            }
            Step::Merge { from, into } => {
                (self.users[from], self.users[into]) = (Standing::Gone, Standing::Heir(from));
                let open = self.messages.iter_mut().filter(|it| !it.is_closed());
                open.filter(|it| it.has_voted(into)).for_each(|it| it.drop_votes(from));
            }
            Step::Reload(_) => {}
        }
        Some("ok")
    }

    fn write(&mut self, author: User, multiple: Option<bool>) {
        let reactions = BTreeSet::new();
        self.messages.push(Message { author, multiple, is_deleted: false, reactions, replies: 0, result: None });
    }

    fn add(&mut self, user: User, at: usize, emoji: &'static str) -> &'static str {
        let message = &mut self.messages[at];
        if emoji == "spam" || is_vote(emoji) && message.is_closed() {
            return "forbidden";
        } else if message.reactions.contains(&(user, emoji)) {
            return "no_change";
        }
        if is_vote(emoji) {
            message.result.get_or_insert_default();
            if message.multiple == Some(false) {
                message.drop_votes(user);
            }
            if let Standing::Heir(former) = self.users[user] {
                message.drop_votes(former);
            }
        }
        message.reactions.insert((user, emoji));
        "ok"
    }

    fn remove(&mut self, user: User, at: usize, emoji: &'static str) -> &'static str {
        let message = &mut self.messages[at];
        if is_vote(emoji) && message.is_closed() {
            "forbidden"
        } else if message.reactions.remove(&(user, emoji)) {
            "ok"
        } else {
            "no_change"
        }
    }

    fn close(&mut self, user: User, at: usize) -> &'static str {
        let message = &mut self.messages[at];
        if message.is_closed() {
            return "no_change";
        } else if ![HOST, message.author].contains(&user) && self.users[user] != Standing::Heir(message.author) {
            return "forbidden";
        }
        message.result.get_or_insert_default().closed = true;
        message.reactions.extend([(message.author, CLOSING), (user, CLOSING)]);
        "ok"
    }
}
