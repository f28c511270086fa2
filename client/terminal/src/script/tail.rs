//! `tertulia tail`.

use std::{
    collections::{HashMap, VecDeque},
    process::ExitCode,
    time::{Duration, Instant},
};

use jiff::tz::TimeZone;
use tertulia_client::{
    ClientEvent, ClientEventKind, Connection, ConversationId, ConversationSummary, DecryptState, Message, MessageId,
    Seq, Stage,
};

use super::{KEPT, Misuse, ScriptSession, next, print_json, print_line, zone};
use crate::{
    account::all_conversations,
    arguments::{AccountArgs, TailArgs},
    json::EventLine,
    view::{text, time},
};

const PAGE: u32 = 200;
/// The timeout of one wait for an event. When it expires, the next wait begins.
const WAIT: Duration = Duration::from_secs(3_600);
/// The most undecrypted messages that are tracked. Above it the oldest are dropped.
const UNREADABLE_MAX: usize = 1_024;

struct Tail {
    session: ScriptSession,
    /// The deadline for fetching older history from the server.
    fetches_until: Option<Instant>,
    only: Option<ConversationId>,
    is_json: bool,
    zone: TimeZone,
    /// The newest event shown in each conversation.
    shown: HashMap<ConversationId, Seq>,
    /// Messages that were printed before their keys arrived. They are printed again once decrypted.
    unreadable: VecDeque<(ConversationId, MessageId)>,
}

pub fn tail(account: &AccountArgs, arguments: &TailArgs) -> anyhow::Result<ExitCode> {
    let session = ScriptSession::open(account)?;
    let is_all = session.flush(arguments.wait);
    if !is_all {
        let problem = session.problem().map(|problem| format!(": {problem}")).unwrap_or_default();
        eprintln!("tertulia: showing local data; not everything was fetched{problem}");
    }
    let only = arguments.conversation.as_deref().map(|name| session.account.people.conversation(name));
    let only = only.transpose().map_err(Misuse)?.map(|(conversation, _)| conversation);
    let mut changes = session.client().changes();
    let (is_json, zone) = (arguments.output.json, zone());
    let fetches_until = is_all.then(|| Instant::now() + Duration::from_secs(arguments.wait.timeout));
    let mut tail =
        Tail { session, fetches_until, only, is_json, zone, shown: HashMap::new(), unreadable: VecDeque::new() };
    tail.print_last(arguments.lines as usize)?;
    if !arguments.follow {
        tail.session.client().close();
        return Ok(if is_all { ExitCode::SUCCESS } else { ExitCode::from(KEPT) });
    }
    if let Some(only) = only {
        tail.session.client().show(only);
    }
    tail.session.client().set_idle(true);
    tail.session.client().set_stage(Stage::Foreground);
    loop {
        match next(&mut changes, Instant::now() + WAIT) {
            Some(ClientEvent::Conversation(id)) if only.is_none_or(|only| only == id) => tail.print_new(id)?,
            Some(ClientEvent::List) => tail.session.names.forget(),
            Some(ClientEvent::Missed) => tail.print_all_new()?,
            Some(ClientEvent::Connection(Connection::Stopped(reason))) => {
                anyhow::bail!("the server rejected this client: {reason:?}")
            }
            _ => {}
        }
    }
}

impl Tail {
    fn conversations(&self) -> anyhow::Result<Vec<ConversationId>> {
        match self.only {
            Some(only) => Ok(vec![only]),
            None => Ok(all_conversations(self.session.client())?.into_iter().map(|item| item.id).collect()),
        }
    }

    /// Prints the newest `lines` events across all conversations, in time order.
    fn print_last(&mut self, lines: usize) -> anyhow::Result<()> {
        let mut last = Vec::new();
        for id in self.conversations()? {
            let Some(item) = self.session.client().conversation(id)? else { continue };
            self.shown.insert(id, item.held_seq);
            last.extend(self.newest(id, lines, item.held_seq)?);
        }
        last.sort_by_key(|message| (message.created_at_ms, message.conversation, message.seq));
        let first = last.len().saturating_sub(lines);
        last[first..].iter().try_for_each(|message| self.print(message))
    }

    /// Returns a conversation's newest `lines` printable events.
    fn newest(&self, id: ConversationId, lines: usize, held: Seq) -> anyhow::Result<Vec<Message>> {
        let mut found: Vec<Message> = Vec::new();
        let mut before = held.next();
        while found.len() < lines {
            let page = self.session.client().messages(id, Some(before), PAGE)?;
            let Some(first) = page.first().and_then(|message| message.seq) else {
                if self.fetch_older(id)? {
                    continue;
                }
                break;
            };
            let mut page: Vec<Message> = page.into_iter().filter(|message| self.prints(message)).collect();
            page.append(&mut found);
            (found, before) = (page, first);
        }
        Ok(found.split_off(found.len().saturating_sub(lines)))
    }

    /// Fetches older history. Returns whether any arrived.
    fn fetch_older(&self, id: ConversationId) -> anyhow::Result<bool> {
        let first =
            |item: ConversationSummary| (item.first_seq > item.joined_seq.max(Seq::new(1))).then_some(item.first_seq);
        let held = self.session.client().conversation(id)?.and_then(first);
        let (Some(held), Some(until)) = (held, self.fetches_until) else { return Ok(false) };
        let mut changes = self.session.client().changes();
        self.session.client().set_stage(Stage::Foreground);
        self.session.client().load_older(id);
        while next(&mut changes, until).is_some() {
            match self.session.client().conversation(id)? {
                Some(item) if item.first_seq < held => return Ok(true),
                // The older events have expired.
                Some(item) if item.joined_seq >= held => break,
                _ => {}
            }
        }
        Ok(false)
    }

    fn print_all_new(&mut self) -> anyhow::Result<()> {
        self.conversations()?.into_iter().try_for_each(|id| self.print_new(id))
    }

    fn print_new(&mut self, id: ConversationId) -> anyhow::Result<()> {
        self.print_decrypted(id)?;
        let Some(item) = self.session.client().conversation(id)? else { return Ok(()) };
        let shown = self.shown.get(&id).copied().unwrap_or_default();
        if item.held_seq <= shown {
            return Ok(());
        }
        let mut new = Vec::new();
        let mut before = item.held_seq.next();
        loop {
            let page = self.session.client().messages(id, Some(before), PAGE)?;
            let Some(first) = page.first().and_then(|message| message.seq) else { break };
            new.extend(page.into_iter().rev().filter(|message| message.seq.is_some_and(|seq| seq > shown)));
            if first <= shown.next() {
                break;
            }
            before = first;
        }
        self.shown.insert(id, item.held_seq);
        new.retain(|message| self.prints(message));
        new.iter().rev().try_for_each(|message| self.print_quietly(message))
    }

    /// Prints the messages again whose keys have arrived since they were first printed.
    fn print_decrypted(&mut self, id: ConversationId) -> anyhow::Result<()> {
        let (here, elsewhere): (VecDeque<_>, VecDeque<_>) =
            std::mem::take(&mut self.unreadable).into_iter().partition(|(conversation, _)| *conversation == id);
        self.unreadable = elsewhere;
        for (_, message) in here {
            match self.session.client().message(message)? {
                Some(message) if message.decrypt_state == DecryptState::Decrypted => self.print_quietly(&message)?,
                Some(message) => self.remember(&message),
                None => {}
            }
        }
        Ok(())
    }

    /// Tracks an undecrypted message whose key may still arrive.
    fn remember(&mut self, message: &Message) {
        if matches!(message.decrypt_state, DecryptState::Waiting | DecryptState::KeyMissing) {
            self.unreadable.push_back((message.conversation, message.id));
            if self.unreadable.len() > UNREADABLE_MAX {
                self.unreadable.pop_front();
            }
        }
    }

    /// Whether to print this event. Text output skips deletions and reactions, which are applied to their messages.
    fn prints(&self, message: &Message) -> bool {
        self.is_json
            || !matches!(message.kind, ClientEventKind::Delete | ClientEventKind::Reaction | ClientEventKind::Unknown)
    }

    fn print(&mut self, message: &Message) -> anyhow::Result<()> {
        let name = self.session.names.of(message.sender);
        self.print_as(message, name)
    }

    /// Prints a message without using the cache of names, because the sender's name may have just arrived.
    fn print_quietly(&mut self, message: &Message) -> anyhow::Result<()> {
        self.print_as(message, self.session.account.people.name(message.sender))
    }

    fn print_as(&mut self, message: &Message, name: Option<String>) -> anyhow::Result<()> {
        self.remember(message);
        if self.is_json {
            return print_json(&EventLine::of(message, self.session.client().user(), name));
        }
        let who = text::one_line(&name.unwrap_or_else(|| crate::app::short(message.sender)));
        let group = match self.only {
            Some(_) => None,
            None => {
                self.session.client().conversation(message.conversation)?.filter(|_| !message.conversation.is_direct())
            }
        };
        let place = group.and_then(|item| item.title).map(|title| format!("[{}] ", text::one_line(&title)));
        let words = match (&message.content.text, message.kind) {
            (Some(words), ClientEventKind::Edit) => format!("{who} edits: {}", text::clean(words)),
            (Some(words), _) => format!("{who}: {}", text::clean(words)),
            (None, ClientEventKind::Message) => format!("{who}: ({})", crate::view::without_text(message)),
            (None, kind) => format!("{who}: ({})", happened(kind)),
        };
        let when = time::full(message.created_at_ms, &self.zone);
        print_line(&format!("{when}  {}{}", place.unwrap_or_default(), words.replace('\n', "\n    ")))
    }
}

const fn happened(kind: ClientEventKind) -> &'static str {
    match kind {
        ClientEventKind::Message => "a message",
        ClientEventKind::Edit => "an edit",
        ClientEventKind::Delete => "a deletion",
        ClientEventKind::Reaction => "a reaction",
        ClientEventKind::Created => "created the group",
        ClientEventKind::Renamed => "renamed the group",
        ClientEventKind::Joined => "members joined",
        ClientEventKind::Left => "members left",
        ClientEventKind::RoleChanged => "a role changed",
        ClientEventKind::Updated => "changed the settings",
        ClientEventKind::Unknown => "an event that needs a newer version",
    }
}
