//! `tertulia`: a chat in a terminal, and a few commands for scripts, on the offline-first client.
//!
//! - [`account`]: the user, the sign-in and the data folder.
//! - [`app`], [`view`]: the chat as a pure state machine, and its rendering. Neither does IO.
//! - [`chat`]: the terminal, and the threads that perform the app's effects.
//! - [`script`]: `send`, `tail`, `sync`, `list`, `search`, `keys`.
//!
//! Exit codes: 0 done; 1 permanently refused, or impossible; 2 bad arguments; 3 stored, but not sent or fetched in
//! time.
//!
//! Not here: reconnects, retries and gap repair, which the client library handles.

mod account;
mod app;
mod arguments;
mod chat;
mod json;
mod script;
mod view;

use std::{io, process::ExitCode};

use clap::Parser as _;

use account::AccountError;
use arguments::{Arguments, Command};

const FAILED: u8 = 1;
const MISUSED: u8 = 2;

fn main() -> ExitCode {
    let arguments = Arguments::parse();
    let account = &arguments.account;
    let done = match &arguments.command {
        None => chat::run(account),
        Some(Command::Send(send)) => script::send(account, send),
        Some(Command::Tail(tail)) => script::tail(account, tail),
        Some(Command::Sync(sync)) => script::sync(account, sync),
        Some(Command::List(list)) => script::list(account, list),
        Some(Command::Search(search)) => script::search(account, search),
        Some(Command::Download(download)) => script::download(account, download),
        Some(Command::Keys(keys)) => script::keys(account, keys),
    };
    match done {
        Ok(code) => code,
        // A closed pipe is no error: a reader such as `head` has seen enough.
        Err(error) if error.root_cause().downcast_ref::<io::Error>().is_some_and(is_closed_pipe) => ExitCode::SUCCESS,
        Err(error) => {
            eprintln!("tertulia: {}", view::text::clean(&format!("{error:#}")));
            let is_misuse = error.downcast_ref::<AccountError>().is_some_and(AccountError::is_misuse)
                || error.downcast_ref::<script::Misuse>().is_some();
            ExitCode::from(if is_misuse { MISUSED } else { FAILED })
        }
    }
}

fn is_closed_pipe(error: &io::Error) -> bool {
    error.kind() == io::ErrorKind::BrokenPipe
}
