//! Commands for scripts: each opens the database, does one thing, and ends.

mod files;
mod keys;
mod read;
mod send;
mod sync;
mod tail;

use std::{
    collections::HashMap,
    io::{self, Read as _, Write as _},
    sync::{Arc, Mutex, PoisonError},
    time::{Duration, Instant},
};

use anyhow::Context as _;
use jiff::tz::TimeZone;
use serde::Serialize;
use tertulia_client::{Changes, Client, ClientEvent, Connection, ConversationId, Stage, UserId};

pub use files::download;
pub use keys::keys;
pub use read::{list, search};
pub use send::send;
pub use sync::sync;
pub use tail::tail;

use crate::{
    account::{Account, Directory},
    arguments::{AccountArgs, WaitArgs},
};

/// The exit code for work that is saved on this device, but was not sent or fetched in time.
pub const KEPT: u8 = 3;

/// The most bytes read from standard input, far more than any valid message.
const INPUT_BYTES_MAX: u64 = 1024 * 1024;
/// How often to poll the database, in case an event was missed.
const POLL_INTERVAL: Duration = Duration::from_millis(500);

/// An error in the command-line arguments.
#[derive(Debug, thiserror::Error)]
#[error("{0}")]
pub struct Misuse(pub String);

/// An open account, with its last sign-in error and a cache of names.
struct ScriptSession {
    account: Account,
    problem: Arc<Mutex<Option<String>>>,
    names: Names,
}

impl ScriptSession {
    fn open(arguments: &AccountArgs) -> anyhow::Result<Self> {
        let problem = Arc::new(Mutex::new(None));
        let last_problem = problem.clone();
        let on_sign_in = move |result: Result<(), String>| {
            *last_problem.lock().unwrap_or_else(PoisonError::into_inner) = result.err();
        };
        let account = Account::open(arguments, Arc::new(on_sign_in))?;
        let names = Names { directory: account.people.clone(), known: HashMap::new() };
        Ok(Self { account, problem, names })
    }

    fn client(&self) -> &Client {
        &self.account.client
    }

    /// Why there is no connection, as far as that is known.
    fn problem(&self) -> Option<String> {
        let problem = self.problem.lock().unwrap_or_else(PoisonError::into_inner).clone();
        problem.or_else(|| self.client().connection_problem())
    }

    /// The conversation that `name` means, and the other user if it names one. A group that this device has not fetched
    /// yet would be taken for a user, so an unknown name is looked up again after a sync.
    fn conversation(&self, name: &str, wait: WaitArgs) -> anyhow::Result<(ConversationId, Option<UserId>)> {
        let people = &self.account.people;
        if let Ok((id, peer)) = people.conversation(name)
            && (peer.is_none() || self.client().conversation(id)?.is_some())
        {
            return Ok((id, peer));
        }
        if !self.flush(wait) && name.parse::<ConversationId>().is_ok() {
            anyhow::bail!("there is no conversation {name} on this device, and the list could not be fetched");
        }
        Ok(people.conversation(name).map_err(Misuse)?)
    }

    /// Connects. Returns false if that does not succeed in time.
    fn connect(&self, wait: WaitArgs) -> bool {
        let mut changes = self.client().changes();
        self.client().set_stage(Stage::Foreground);
        let until = Instant::now() + Duration::from_secs(wait.timeout);
        while let Some(event) = next(&mut changes, until) {
            match event {
                ClientEvent::Connection(Connection::Online) => return true,
                ClientEvent::Connection(Connection::Stopped(_)) => return false,
                _ => {}
            }
        }
        false
    }

    /// Sends the outbox and fetches updates. Returns whether all of it finished in time.
    fn flush(&self, wait: WaitArgs) -> bool {
        let mut changes = self.client().changes();
        let limit = Duration::from_secs(wait.timeout);
        let flush_ms = u64::try_from(limit.as_millis()).unwrap_or(u64::MAX);
        self.client().set_stage(Stage::Background { flush_ms });
        // Wait a little longer than the client's own timeout, so that the client reports the result.
        let until = Instant::now() + limit + Duration::from_secs(2);
        while let Some(event) = next(&mut changes, until) {
            match event {
                ClientEvent::Flushed { settled } => return settled,
                ClientEvent::Connection(Connection::Stopped(_)) => return false,
                _ => {}
            }
        }
        false
    }
}

/// Joins the arguments, or reads standard input if the only one is `-`.
fn words(words: &[String]) -> anyhow::Result<String> {
    if words != ["-"] {
        return Ok(words.join(" "));
    }
    let mut input = String::new();
    io::stdin().take(INPUT_BYTES_MAX).read_to_string(&mut input).context("cannot read standard input")?;
    Ok(input.trim_end_matches('\n').to_owned())
}

/// Waits for the next event until the deadline.
fn next(changes: &mut Changes, until: Instant) -> Option<ClientEvent> {
    let rest = until.checked_duration_since(Instant::now())?;
    changes.next_within(rest).ok().flatten()
}

/// Names of users, each looked up once.
struct Names {
    directory: Directory,
    known: HashMap<UserId, Option<String>>,
}

impl Names {
    fn of(&mut self, user: UserId) -> Option<String> {
        self.known.entry(user).or_insert_with(|| self.directory.name(user)).clone()
    }

    fn shown(&mut self, user: UserId) -> String {
        self.of(user).unwrap_or_else(|| crate::app::short(user))
    }

    /// Clears the cache, so that changed names are picked up.
    fn forget(&mut self) {
        self.known.clear();
    }
}

fn zone() -> TimeZone {
    TimeZone::system()
}

fn print_json(value: &impl Serialize) -> anyhow::Result<()> {
    let line = serde_json::to_string(value).context("failed to encode JSON")?;
    print_line(&line)
}

fn print_line(line: &str) -> anyhow::Result<()> {
    let mut out = io::stdout().lock();
    writeln!(out, "{line}")?;
    out.flush()?;
    Ok(())
}
