//! Other users' names, presence and typing.

use std::collections::{HashMap, HashSet};

use tertulia_client::{ConversationId, PresenceState, UserId, Verification};

/// The typing indicator of one user in one conversation.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
struct Typing {
    conversation: ConversationId,
    user: UserId,
    until_ms: i64,
    /// The app's turn in which the indicator arrived, to order it against messages.
    turn: u64,
}

/// The most users whose presence is watched. The server allows 200.
const WATCHED_MAX: usize = 150;
/// The most users whose verification state is cached.
const VERIFICATIONS_MAX: usize = 1_000;

#[derive(Debug, Default)]
pub struct People {
    names: HashMap<UserId, String>,
    /// The names that the local user typed, shown until the real ones are known.
    called: HashMap<UserId, String>,
    presence: HashMap<UserId, PresenceState>,
    typing: Vec<Typing>,
    watched: HashSet<UserId>,
    /// The verification states that have been requested.
    verifications: HashMap<UserId, Verification>,
}

impl People {
    pub fn learn(&mut self, names: impl IntoIterator<Item = (UserId, String)>) {
        self.names.extend(names);
    }

    pub fn call(&mut self, user: UserId, name: String) {
        self.called.insert(user, name);
    }

    pub fn name(&self, user: UserId) -> String {
        self.names.get(&user).or_else(|| self.called.get(&user)).cloned().unwrap_or_else(|| short(user))
    }

    pub fn is(&mut self, presence: PresenceState) {
        self.presence.insert(presence.user_id, presence);
    }

    /// Clears presence, which is not updated without a connection.
    pub fn forget_presence(&mut self) {
        self.presence.clear();
        self.typing.clear();
    }

    pub fn presence(&self, user: UserId) -> Option<&PresenceState> {
        self.presence.get(&user)
    }

    pub fn is_online(&self, user: UserId) -> bool {
        self.presence(user).is_some_and(|presence| presence.online)
    }

    pub fn types(&mut self, conversation: ConversationId, user: UserId, until_ms: Option<i64>, turn: u64) {
        self.typing.retain(|it| it.conversation != conversation || it.user != user);
        self.typing.extend(until_ms.map(|until_ms| Typing { conversation, user, until_ms, turn }));
    }

    /// Clears the user's typing indicator if it arrived before `turn`, the turn of their new message.
    pub fn end_typing(&mut self, conversation: ConversationId, user: UserId, turn: u64) {
        self.typing.retain(|it| it.conversation != conversation || it.user != user || it.turn >= turn);
    }

    pub fn forget_typing(&mut self, now_ms: i64) {
        self.typing.retain(|it| it.until_ms > now_ms);
    }

    pub fn typing_until(&self) -> Option<i64> {
        self.typing.iter().map(|it| it.until_ms).min()
    }

    pub fn typing_in(&self, conversation: ConversationId) -> Vec<UserId> {
        self.typing.iter().filter(|it| it.conversation == conversation).map(|it| it.user).collect()
    }

    /// Returns the users whose verification state is not tracked yet, and starts tracking it.
    pub fn unknown_verifications(&mut self, users: impl Iterator<Item = UserId>) -> Vec<UserId> {
        let mut unknown: Vec<UserId> = users.filter(|user| !self.verifications.contains_key(user)).collect();
        unknown.sort_unstable();
        unknown.dedup();
        unknown.truncate(VERIFICATIONS_MAX.saturating_sub(self.verifications.len()));
        self.verifications.extend(unknown.iter().map(|user| (*user, Verification::Unverified)));
        unknown
    }

    pub fn tracked_users(&self) -> Vec<UserId> {
        let mut users: Vec<UserId> = self.verifications.keys().copied().collect();
        users.sort_unstable();
        users
    }

    pub fn set_verifications(&mut self, verifications: impl IntoIterator<Item = (UserId, Verification)>) {
        self.verifications.extend(verifications);
    }

    pub fn verification(&self, user: UserId) -> Verification {
        self.verifications.get(&user).copied().unwrap_or_default()
    }

    pub fn has_changed(&self) -> bool {
        self.verifications.values().any(|verification| *verification == Verification::Changed)
    }

    /// Adds a user to those whose presence is watched. Returns false if already watched, or if the limit is reached.
    pub fn watches(&mut self, user: UserId) -> bool {
        self.watched.len() < WATCHED_MAX && self.watched.insert(user)
    }
}

/// A short label for a user: the app's own id, or the end of a ULID, whose start is a timestamp that many share.
pub fn short(user: UserId) -> String {
    if user.to_u128() == 0 {
        return "the app".to_owned();
    }
    if let Some(text) = user.known_text() {
        return format!("user {text}");
    }
    let id = user.to_string();
    format!("user {}", &id[id.len() - 6..])
}
