//! Runs the chat on a real terminal: input threads, a worker, and the event loop between them.

mod conversation_commands;
mod effect_runner;
mod encryption;
mod later;
mod lookup;
mod report;
mod screen;
mod sources;

use std::{
    io::{self, IsTerminal as _},
    process::ExitCode,
    sync::{Arc, mpsc},
    time::{Duration, SystemTime, UNIX_EPOCH},
};

use jiff::tz::TimeZone;
use tertulia_client::Stage;

use crate::{
    account::Account,
    app::{App, Effect, Event},
    arguments::AccountArgs,
    script::Misuse,
    view,
};
use effect_runner::EffectRunner;
use screen::Screen;

/// The capacity of the event queue. Senders block when it is full.
const EVENTS_MAX: usize = 1024;
/// The most events handled between two redraws.
const TURN_MAX: usize = 256;
/// The longest time between redraws, which keeps the times on screen current.
const IDLE: Duration = Duration::from_secs(30);

pub fn run(arguments: &AccountArgs) -> anyhow::Result<ExitCode> {
    if !io::stdin().is_terminal() || !io::stdout().is_terminal() {
        return Err(
            Misuse("the chat needs a terminal; in scripts, use send, tail, sync, list, search or keys".into()).into()
        );
    }
    let (events, happened) = mpsc::sync_channel(EVENTS_MAX);
    let sign_in_events = events.clone();
    // The result is only displayed, so it may be dropped if the queue is full or closed.
    let account =
        Account::open(arguments, Arc::new(move |result| drop(sign_in_events.try_send(Event::SignedIn(result)))))?;
    let client = account.client.clone();
    sources::forward_client_events(&client, events.clone())?;
    let runner = EffectRunner::start(client.clone(), account.people.clone(), events.clone())?;
    let mut screen = Screen::enter()?;
    sources::forward_terminal_input(events.clone())?;
    sources::forward_signals(events)?;
    let mut app = App::new(client.user(), account.name.clone(), TimeZone::system(), screen.size()?, now_ms());
    runner.perform(Effect::ReadList);
    runner.perform(Effect::ReadUnconfirmedKey);
    client.set_stage(Stage::Foreground);
    let ended = event_loop(&mut app, &mut screen, &happened, &runner);
    drop(screen);
    // Save the last messages before closing the client.
    runner.finish();
    let waiting = client.waiting().unwrap_or(0);
    client.close();
    ended?;
    if waiting > 0 {
        eprintln!("tertulia: {waiting} waiting to be sent on the next connection");
    }
    Ok(ExitCode::SUCCESS)
}

fn event_loop(
    app: &mut App,
    screen: &mut Screen,
    happened: &mpsc::Receiver<Event>,
    runner: &EffectRunner,
) -> anyhow::Result<()> {
    let mut effects = Vec::new();
    while !app.is_over {
        screen.draw(|frame| view::draw(app, frame))?;
        let wait = app
            .wakes_at()
            .map_or(IDLE, |at| Duration::from_millis(u64::try_from(at - now_ms()).unwrap_or(0)).min(IDLE));
        match happened.recv_timeout(wait) {
            Ok(event) => app.update(now_ms(), event, &mut effects),
            Err(mpsc::RecvTimeoutError::Timeout) => app.update(now_ms(), Event::Tick, &mut effects),
            Err(mpsc::RecvTimeoutError::Disconnected) => return Ok(()),
        }
        for event in happened.try_iter().take(TURN_MAX) {
            app.update(now_ms(), event, &mut effects);
        }
        let (columns, rows) = screen.size()?;
        if (columns, rows) != app.size {
            app.update(now_ms(), Event::Resized(columns, rows), &mut effects);
        }
        let mut asked: Vec<Effect> = Vec::new();
        // Of duplicate reads, keep the last, so that it sees the writes before it.
        for effect in effects.drain(..) {
            if effect == Effect::Redraw {
                screen.clear()?;
                continue;
            }
            if effect.is_reading() {
                asked.retain(|other| *other != effect);
            }
            asked.push(effect);
        }
        asked.into_iter().for_each(|effect| runner.perform(effect));
    }
    Ok(())
}

fn now_ms() -> i64 {
    let since = SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default();
    i64::try_from(since.as_millis()).unwrap_or(i64::MAX)
}
