//! Validates a line and converts it to the entries that are sent to nodes. No IO.

use std::{
    collections::{BTreeMap, HashMap, HashSet},
    hash::{BuildHasher, RandomState},
};

use tertulia_shard_map::{ConversationId, DirectPair, Generations, UserId, derived_group_id};
use tertulia_wire::{
    EventKind, Open,
    client::{ErrorReply, SettingsChange},
    cluster::{ImportAction, ImportEntry, ImportKey, ImportProfile, Imported, MessageName},
    teams::{OUTER_SPACE, check_team, has_outer_space},
};

use crate::lines::{
    BlockLine, Id, Line, MarkLine,
    time::{Locale, Time},
};

/// The sender of events that name no user.
pub(crate) const APP: UserId = UserId::from_u128(0);
/// The senders of at least this many recent messages are cached. A reference to an older message needs a slower look-up
/// in the store.
const SENDERS_KNOWN: usize = 400_000;
/// How far a timestamp may be ahead of this machine's clock.
const AHEAD_MS_MAX: i64 = 24 * 60 * 60 * 1000;

/// What one line asks for.
#[derive(Debug, Default)]
pub struct Translated {
    pub profile: Option<ImportProfile>,
    pub entries: Vec<ImportEntry>,
    /// The file's id of the conversation that the line declares, and the cluster's.
    pub declared: Option<(Id, ConversationId)>,
}

/// A conversation of the file.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Declared {
    Direct(ConversationId, DirectPair),
    Group,
    /// A group whose id is derived from its team too, so that each team's file can have a `general`.
    TeamGroup(ConversationId),
    /// Two different conversations have this id, so no later line can say which it means.
    Twice,
}

pub struct Translator {
    pub(super) locale: Locale,
    now_ms: i64,
    pub(super) conversations: HashMap<Box<str>, Declared>,
    pub(super) direct_keys: HashMap<ConversationId, String>,
    /// The teams of direct conversations. Any of their events may turn out to be the first.
    direct_teams: HashMap<ConversationId, SettingsChange>,
    /// For the lines that have neither `team` nor `teamless`.
    default_team: Option<String>,
    /// Whether a `format` line has shown that a cluster wrote the file.
    is_export: bool,
    /// The senders of recent messages, keyed by a 128-bit hash of the conversation and the message's key.
    senders: Generations<[u64; 2], UserId>,
    hashers: [RandomState; 2],
    users: HashSet<UserId>,
    /// For each erased message whose `delete` line has not come: the deletion that it gets at the end of the input.
    pub(super) undeleted: BTreeMap<(ConversationId, String), ImportEntry>,
    /// The ids of users who were met for the first time. They must be stored before the lines that name them.
    pub texts: Vec<(UserId, String)>,
}

/// The fields common to all import lines that create an event.
pub(super) struct Header<'a> {
    pub conversation: ConversationId,
    pub sender: UserId,
    pub at_ms: i64,
    pub id: Option<&'a str>,
}

impl Header<'_> {
    /// Builds the event's entry. If the line has no id, the import key is a hash of the time, the sender and `what`.
    /// Stores keep these keys to recognise a repeated import, so callers must never change what they pass as `what`.
    pub fn entry(&self, kind: EventKind, what: &[&[u8]], action: ImportAction) -> ImportEntry {
        let derived = || {
            let mut bytes = [&self.at_ms.to_be_bytes()[..], &self.sender.to_bytes()].concat();
            for part in what {
                bytes.extend((part.len() as u64).to_be_bytes().iter().chain(*part));
            }
            ImportKey::new(kind, &ImportKey::digest(&bytes))
        };
        let key = self.id.map_or_else(derived, |id| ImportKey::new(kind, id));
        let what = Imported::Event { key, at_ms: self.at_ms, action };
        ImportEntry::new(self.conversation, self.sender, what)
    }
}

fn begin_with(entry: &mut ImportEntry, settings: SettingsChange) {
    entry.fields.change(|it| it.first_settings = Open::new(settings));
}

impl Translator {
    pub fn new(locale: Locale, now_ms: i64) -> Self {
        Self {
            locale,
            now_ms,
            conversations: HashMap::new(),
            direct_keys: HashMap::new(),
            direct_teams: HashMap::new(),
            default_team: None,
            is_export: false,
            senders: Generations::new(SENDERS_KNOWN),
            hashers: Default::default(),
            users: HashSet::new(),
            undeleted: BTreeMap::new(),
            texts: Vec::new(),
        }
    }

    /// The error is a message for the operator.
    #[must_use]
    pub fn with_default_team(self, default_team: Option<String>) -> Self {
        Self { default_team, ..self }
    }

    /// The team of a line with these fields. A team cannot be corrected, so one that is likely a slip is refused.
    pub(super) fn team_of(&self, team: Option<Id>, teamless: Option<bool>) -> Result<Option<String>, String> {
        if teamless == Some(true) {
            return if team.is_some() { Err("expected `team` or `teamless`, not both".to_owned()) } else { Ok(None) };
        }
        let Some(team) = team.map(|it| it.0).or_else(|| self.default_team.clone()) else { return Ok(None) };
        check_team("team", &team).map_err(reason)?;
        if has_outer_space(&team) {
            return Err(OUTER_SPACE.to_owned());
        }
        if team.trim() != team && !self.is_export {
            return Err("`team`: has a space at its start or end".to_owned());
        }
        Ok(Some(team))
    }

    pub fn line(&mut self, line: Line) -> Result<Translated, String> {
        let (is_on_behalf, keeps_unread) = (line.is_on_behalf(), line.keeps_unread());
        for user in line.nested_users() {
            self.user("user", &Id(user.text()))?;
        }
        let mut entries = match line {
            Line::Format { .. } => {
                self.is_export = true;
                Vec::new()
            }
            Line::User(line) => return Ok(Translated { profile: Some(self.profile(line)?), ..Translated::default() }),
            Line::Conversation(mut line) => {
                let team = self.team_of(line.team.take(), line.teamless)?;
                line.team = team.clone().map(Id);
                let [app_owned, teamless] = [line.app_owned, line.teamless].map(|flag| flag.filter(|it| *it));
                let first = SettingsChange { team, app_owned, teamless, ..SettingsChange::default() };
                let mut entries = self.declare(&line)?;
                let conversation = self.conversation(&line.id)?;
                match entries.first_mut() {
                    Some(creation) => begin_with(creation, first),
                    None => self.direct_teams.extend((!first.is_empty()).then_some((conversation, first))),
                }
                return Ok(Translated { profile: None, entries, declared: Some((line.id, conversation)) });
            }
            Line::Member(line) => self.member(line)?,
            Line::Rename(line) => vec![self.rename(line)?],
            Line::Update(line) if line.opens == Some(true) => vec![self.opening(line)?],
            Line::Update(line) => vec![self.update(line)?],
            Line::Message(line) => vec![self.message(line)?],
            Line::Edit(line) => vec![self.edit(line)?],
            Line::Delete(line) => vec![self.delete(&line)?],
            Line::Reaction(line) => vec![self.reaction(line)?],
            Line::Merge(line) => vec![self.merge(&line)?],
            Line::Mark(line) => self.mark(line)?,
            Line::Block(line) => vec![self.block(&line)?],
        };
        for entry in &mut entries {
            if let Some(first) = self.direct_teams.get(&entry.conversation) {
                begin_with(entry, first.clone());
            }
        }
        if is_on_behalf {
            entries.iter_mut().for_each(|entry| entry.fields.change(|it| it.on_behalf = true));
        }
        if keeps_unread {
            entries.iter_mut().for_each(|entry| entry.fields.change(|it| it.keeps_unread = true));
        }
        Ok(Translated { entries, ..Translated::default() })
    }

    fn mark(&mut self, line: MarkLine) -> Result<Vec<ImportEntry>, String> {
        let (conversation, user) = (self.conversation(&line.conversation)?, self.user("user", &line.user)?);
        let [delivered, read, cleared] =
            [line.delivered, line.read, line.cleared].map(|id| id.map(|id| self.name(conversation, &id)));
        let mut entries = Vec::new();
        if delivered.is_some() || read.is_some() {
            entries.push(ImportEntry::new(conversation, user, Imported::Mark { delivered, read }));
        }
        if cleared.is_some() {
            let mut entry = ImportEntry::new(conversation, user, Imported::Mark { delivered: None, read: cleared });
            entry.fields.change(|it| it.clears = true);
            entries.push(entry);
        }
        if entries.is_empty() {
            return Err("expected `read` or `delivered`, the id of a message".to_owned());
        }
        Ok(entries)
    }

    fn block(&mut self, line: &BlockLine) -> Result<ImportEntry, String> {
        let (user, peer) = (self.user("user", &line.user)?, self.user("blocked", &line.blocked)?);
        if user == peer {
            return Err("`blocked`: users cannot block themselves".to_owned());
        }
        let conversation = DirectPair::new(user, peer).conversation_id();
        Ok(ImportEntry::new(conversation, user, Imported::Block { peer }))
    }

    /// An event without a sender is the app's.
    pub(super) fn header<'a>(
        &mut self,
        conversation: &Id,
        at: &Time,
        sender: Option<&Id>,
        id: Option<&'a Id>,
    ) -> Result<Header<'a>, String> {
        let sender = sender.map_or(Ok(APP), |sender| self.user("sender", sender))?;
        let (conversation, id) = (self.conversation(conversation)?, id.map(|id| id.0.as_str()));
        Ok(Header { conversation, sender, at_ms: self.ms("at", at)?, id })
    }

    pub(super) fn ms(&self, field: &str, time: &Time) -> Result<i64, String> {
        match self.locale.ms(time) {
            Ok(ms) if ms <= self.now_ms + AHEAD_MS_MAX => Ok(ms),
            Ok(_) => Err(format!("`{field}` is {time}: it is in the future")),
            Err(why) => Err(format!("`{field}` is {time}: {why}")),
        }
    }

    pub(super) fn user(&mut self, field: &str, id: &Id) -> Result<UserId, String> {
        let user = UserId::named(&id.0).map_err(|error| format!("`{field}`: {error}"))?;
        // An id that is given in its internal form has no original text to store.
        if user.is_mapped() && !self.users.contains(&user) && UserId::of_text(&id.0).is_ok() {
            self.users.insert(user);
            self.texts.push((user, id.0.clone()));
        }
        Ok(user)
    }

    pub(super) fn users(&mut self, field: &str, ids: &[Id]) -> Result<Vec<UserId>, String> {
        ids.iter().map(|id| self.user(field, id)).collect()
    }

    /// Maps the file's id to the cluster's. A group's id is derived from it, so the group need not be declared in this
    /// run. No client can derive the same id, because its `temp_id` cannot be an import key.
    pub(super) fn conversation(&self, id: &Id) -> Result<ConversationId, String> {
        let derived = || derived_group_id(APP, ImportKey::new(EventKind::Created, &id.0).as_temp_id());
        Ok(match (self.conversations.get(id.0.as_str()), id.0.parse::<ConversationId>()) {
            (Some(Declared::Twice), _) => return Err("`conversation`: two conversations have this id".to_owned()),
            (Some(Declared::Direct(conversation, _) | Declared::TeamGroup(conversation)), _) => *conversation,
            (Some(Declared::Group), Ok(ulid)) if ulid.is_direct() => derived(),
            (_, Ok(ulid)) => ulid,
            (_, Err(_)) => derived(),
        })
    }

    pub(super) fn name(&mut self, conversation: ConversationId, id: &Id) -> MessageName {
        let key = ImportKey::new(EventKind::Message, &id.0);
        MessageName { sender: self.senders.get_mut(&self.hashes(conversation, &key)).copied(), key }
    }

    pub(super) fn remember(&mut self, conversation: ConversationId, id: &Id, sender: UserId) -> Result<(), String> {
        let hashes = self.hashes(conversation, &ImportKey::new(EventKind::Message, &id.0));
        if self.senders.peek(&hashes).is_some_and(|earlier| *earlier != sender) {
            return Err("`id`: already used in this conversation by a message from another sender".to_owned());
        }
        self.senders.insert(hashes, sender);
        Ok(())
    }

    fn hashes(&self, conversation: ConversationId, key: &ImportKey) -> [u64; 2] {
        self.hashers.each_ref().map(|hasher| hasher.hash_one((conversation, key)))
    }
}

/// The client protocol's refusal, with the names that fields have in a line.
pub(super) fn reason(error: ErrorReply) -> String {
    error.message.replace("`data`: ", "").replace("`data.change.", "`").replace("`data.", "`")
}
