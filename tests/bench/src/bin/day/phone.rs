//! Runs one [`App`]: performs its user's actions, and carries its commands.

use std::{cell::RefCell, collections::HashMap, net::SocketAddr, rc::Rc, time::Duration};

use anyhow::bail;
use tertulia_backoff::Backoff;
use tertulia_bench::connection::{Receive, Session, hello, retry_after};
use tertulia_shard_map::{ConversationId, InstallationId, Rev, UserId};
use tertulia_wire::client::{
    ClientEventKind, Command, CommandId, Format, Outbound, Push, Reply, SyncQuery, decode_outbound,
};
use tertulia_wire::limits::CLIENT_FRAME_ENVELOPES;
use tokio::{
    sync::{Semaphore, mpsc},
    time::{Instant, sleep, sleep_until},
};

use crate::{
    app::{App, ClientKind},
    tally::Tally,
};

const MARK_INTERVAL: Duration = Duration::from_millis(400);
const BACKOFF: Backoff = Backoff::from_millis(400, 15_000);
/// Limits the apps between their `connect` and their welcome. They share a thread, so with thousands of them each would send
/// its `hello` too late.
static CONNECTING: Semaphore = Semaphore::const_new(200);
const EMOJIS: [&str; 6] = ["👍", "❤️", "😂", "😮", "😢", "🙏"];

pub enum Action {
    Foreground,
    Background,
    /// Comes to the foreground on a new device.
    FirstStart,
    /// Opens the chat with this user, or the one that the user would open next.
    Open(Option<UserId>),
    Send {
        to: UserId,
        text: String,
    },
    SendToGroup {
        chat: ConversationId,
        text: String,
    },
    React,
}

pub struct Phone {
    app: App,
    client: ClientKind,
    router: SocketAddr,
    token: String,
    installation: InstallationId,
    tally: Rc<RefCell<Tally>>,
    /// The connections that have failed since the last welcome.
    failures: u32,
    is_current: bool,
}

struct Link {
    session: Session,
    last_id: CommandId,
    waiting: HashMap<CommandId, Request>,
    /// The refused requests, each with the time of its retry.
    refused: Vec<(Instant, Request)>,
    marks_at: Option<Instant>,
}

struct Request {
    command: Command,
    first_sent: Instant,
    refusals: u32,
}

/// The pause before a retry, as the TypeScript client takes it.
fn pause(at_least: Option<Duration>, failures: u32) -> Duration {
    at_least.unwrap_or_default() + BACKOFF.delay(failures).mul_f64(rand::random())
}

impl Phone {
    pub fn new(app: App, client: ClientKind, router: SocketAddr, token: String, tally: Rc<RefCell<Tally>>) -> Self {
        let installation = InstallationId::from_u128(rand::random());
        Self { app, client, router, token, installation, tally, failures: 0, is_current: false }
    }

    /// Gives the app the state of one that has been used before.
    pub async fn restore(&mut self, mut session: Session) -> anyhow::Result<()> {
        let (mut rows, mut rev, mut has_more) = (Vec::new(), Rev::ZERO, true);
        while has_more {
            session.send(&Command::Sync(SyncQuery { rev, limit: Some(200), previews: false })).await?;
            let page = loop {
                match session.receive().await?.into_iter().find(|it| matches!(it, Outbound::Reply { .. })) {
                    Some(Outbound::Reply { reply: Reply::SyncPage(page), .. }) => break page,
                    Some(other) => bail!("expected a page, got {other:?}"),
                    None => {}
                }
            };
            (rev, has_more) = (page.rev, page.has_more);
            rows.extend(page.conversations);
        }
        self.app.restore(&rows, rev);
        session.close().await
    }

    /// Runs until the actions end. Each comes with the time at which it was due.
    pub async fn run(mut self, mut actions: mpsc::UnboundedReceiver<(Action, Instant)>) {
        while let Some((action, due)) = actions.recv().await {
            match action {
                Action::FirstStart => self.app.reinstall(),
                Action::Foreground => {}
                _ => continue,
            }
            while let Err(error) = Box::pin(self.in_foreground(due, &mut actions)).await {
                self.set_current(false);
                self.tally.borrow_mut().fault(error.root_cause().to_string());
                sleep(pause(retry_after(&error), self.failures)).await;
                self.failures += 1;
            }
            self.set_current(false);
        }
    }

    fn set_current(&mut self, is_current: bool) {
        let current = &mut self.tally.borrow_mut().current;
        *current =
            *current + usize::from(is_current) - usize::from(std::mem::replace(&mut self.is_current, is_current));
    }

    async fn in_foreground(
        &mut self,
        due: Instant,
        actions: &mut mpsc::UnboundedReceiver<(Action, Instant)>,
    ) -> anyhow::Result<()> {
        let mut hello = hello(&self.token, Some(self.app.rev).filter(|rev| *rev > Rev::ZERO));
        hello.installation = (self.client == ClientKind::Current).then_some(self.installation);
        self.tally.borrow_mut().sent(&Command::Hello(hello.clone()));
        let session = {
            let _permit = CONNECTING.acquire().await?;
            Session::greet(self.router, Format::Json, hello, Receive::Usual).await?
        };
        self.tally.borrow_mut().answered(due);
        self.failures = 0;
        self.app.out.clear();
        self.app.welcomed(session.rev);
        let mut link = Link { session, last_id: 1, waiting: HashMap::new(), refused: Vec::new(), marks_at: None };
        if self.client == ClientKind::Current {
            self.send_opening(&mut link).await?;
        }
        loop {
            self.flush(&mut link).await?;
            self.set_current(link.waiting.is_empty() && link.refused.is_empty());
            let retry_at = link.refused.iter().map(|(at, _)| *at).min();
            tokio::select! {
                () = sleep_until(retry_at.unwrap_or(due)), if retry_at.is_some() => {}
                frame = link.session.receive_frame() => self.received(&frame?, &mut link)?,
                () = sleep_until(link.marks_at.unwrap_or(due)), if link.marks_at.is_some() => {
                    link.marks_at = None;
                    self.app.send_marks();
                }
                action = actions.recv() => match action {
                    None | Some((Action::Background, _)) => return link.session.close().await,
                    Some((action, due)) => self.act(action, due),
                },
            }
        }
    }

    fn act(&mut self, action: Action, due: Instant) {
        let mut tally = self.tally.borrow_mut();
        match action {
            Action::Open(peer) => {
                let chat = peer.map(|peer| self.app.id_of(peer));
                if let Some(chat) = chat.or_else(|| self.app.next_chat(tally.next_number())) {
                    self.app.open(chat);
                }
            }
            Action::Send { to, text } => self.app.send(self.app.id_of(to), Some(to), tally.message(due), text),
            Action::SendToGroup { chat, text } => self.app.send(chat, None, tally.message(due), text),
            Action::React => {
                let number = tally.next_number();
                // An app that has no message to react to opens a chat instead.
                if !self.app.react(&tally.temp_id(number), EMOJIS[number % EMOJIS.len()])
                    && let Some(chat) = self.app.next_chat(number)
                {
                    self.app.open(chat);
                }
            }
            Action::Foreground | Action::Background | Action::FirstStart => {}
        }
    }

    /// Sends the commands that follow the welcome in one frame.
    async fn send_opening(&mut self, link: &mut Link) -> anyhow::Result<()> {
        let commands = Vec::from_iter(self.app.out.drain(..self.app.out.len().min(CLIENT_FRAME_ENVELOPES)));
        let numbered = Vec::from_iter((link.last_id + 1..).zip(&commands));
        link.session.send_together(&numbered).await?;
        for command in commands {
            self.tally.borrow_mut().sent(&command);
            link.last_id += 1;
            link.waiting.insert(link.last_id, Request { command, first_sent: Instant::now(), refusals: 0 });
        }
        Ok(())
    }

    async fn flush(&mut self, link: &mut Link) -> anyhow::Result<()> {
        let now = Instant::now();
        let mut requests: Vec<Request> = link.refused.extract_if(.., |(at, _)| *at <= now).map(|(_, it)| it).collect();
        let new = std::mem::take(&mut self.app.out).into_iter();
        requests.extend(new.map(|command| Request { command, first_sent: now, refusals: 0 }));
        for request in requests {
            self.tally.borrow_mut().sent(&request.command);
            if matches!(request.command, Command::Typing(_)) {
                link.session.send_without_reply(&request.command).await?;
                continue;
            }
            link.last_id += 1;
            link.session.send_as(link.last_id, &request.command).await?;
            link.waiting.insert(link.last_id, request);
        }
        if self.app.has_marks() {
            link.marks_at.get_or_insert_with(|| Instant::now() + MARK_INTERVAL);
        }
        Ok(())
    }

    fn received(&mut self, frame: &[u8], link: &mut Link) -> anyhow::Result<()> {
        if frame.is_empty() {
            return Ok(());
        }
        let mut tally = self.tally.borrow_mut();
        tally.counts.bytes += frame.len() as u64;
        for outbound in decode_outbound(Format::Json, frame)? {
            match outbound {
                Outbound::Reply { id, reply } => match (id.and_then(|id| link.waiting.remove(&id)), reply) {
                    (request, Reply::Error(error)) => {
                        tally.refused(&error);
                        if let Some(request) = request.filter(|_| error.retryable) {
                            let at_least = error.retry_after_ms.map(Duration::from_millis);
                            let at = Instant::now() + pause(at_least, request.refusals);
                            link.refused.push((at, Request { refusals: request.refusals + 1, ..request }));
                        }
                    }
                    (_, Reply::Presence(list)) if !list.unwatched.is_empty() => {
                        tally.fault("no room for presence".to_owned())
                    }
                    // A mark's reply is delayed on purpose, and nobody waits for it.
                    (None, _) | (_, Reply::Marked(_)) => {}
                    (Some(request), reply) => {
                        tally.answered(request.first_sent);
                        self.app.reply(&reply);
                    }
                },
                Outbound::Push(Push::New(new)) => {
                    if new.message.kind == ClientEventKind::Message {
                        tally.delivered(&new.message.temp_id);
                    }
                    self.app.event(&new.message);
                }
                Outbound::Push(Push::Reacted(it)) => self.app.event(&it.event),
                _ => {}
            }
        }
        Ok(())
    }
}
