//! A session that watches a room through all faults, and keeps what a screen would show.

use std::{cell::RefCell, rc::Rc, time::Duration};

use anyhow::bail;
use serde_json::{Value, json};
use tertulia_bench::connection::{Receive, Session};
use tertulia_shard_map::{ConversationId, Seq};
use tertulia_wire::client::{Command, Event, Format, Outbound, Push, Reply, RoomQuery};
use tokio::task::{JoinHandle, spawn_local};

use super::api::Api;

const RETRY_AFTER: Duration = Duration::from_millis(200);

pub struct Viewer {
    screen: Rc<RefCell<Screen>>,
    task: JoinHandle<()>,
}

#[derive(Default)]
struct Screen {
    messages: Vec<Event>,
    last_seq: Seq,
    /// The ban that holds.
    barred_after: Option<Seq>,
    /// The first broken promise.
    fault: Option<String>,
}

impl Viewer {
    pub fn start(api: Rc<Api>, token: String, room: ConversationId) -> Self {
        let screen = Rc::<RefCell<Screen>>::default();
        let shared = screen.clone();
        let task = spawn_local(async move {
            loop {
                let Err(_refused_or_lost) = watch(&api, &token, room, &shared).await;
                tokio::time::sleep(RETRY_AFTER).await;
            }
        });
        Self { screen, task }
    }

    /// While this is set, it is a fault to get a later event.
    pub fn bar_after(&self, ban: Option<Seq>) {
        self.screen.borrow_mut().barred_after = ban;
    }

    /// The `seq`, id and text of each message.
    pub fn shown(&self) -> anyhow::Result<Vec<Value>> {
        let screen = self.screen.borrow();
        if let Some(fault) = &screen.fault {
            bail!("{fault}");
        }
        Ok(screen.messages.iter().map(|it| json!([it.seq, it.id, it.content])).collect())
    }
}

impl Drop for Viewer {
    fn drop(&mut self) {
        self.task.abort();
    }
}

async fn watch(api: &Api, token: &str, room: ConversationId, screen: &RefCell<Screen>) -> anyhow::Result<!> {
    let mut session = Session::open_as(api.any_router(), Format::Json, token, Receive::Usual).await?;
    session.send(&Command::WatchRoom(RoomQuery::new(room, false))).await?;
    loop {
        for outbound in session.receive().await? {
            match outbound {
                Outbound::Push(Push::RoomPage(page)) => screen.borrow_mut().replace(page.events, page.last_seq),
                Outbound::Push(Push::RoomUpdate(update)) => screen.borrow_mut().extend(update.events),
                Outbound::Push(Push::RoomEnded(_) | Push::GoAway(_))
                | Outbound::Reply { reply: Reply::Error(_), .. } => bail!("the watch has ended"),
                _ => {}
            }
        }
    }
}

impl Screen {
    fn replace(&mut self, messages: Vec<Event>, last_seq: Seq) {
        self.messages = messages;
        self.advance_to(last_seq);
    }

    fn extend(&mut self, events: Vec<Event>) {
        let known = self.last_seq;
        for event in events.into_iter().filter(|it| it.seq > known) {
            if event.seq != self.last_seq.next() {
                self.fault.get_or_insert(format!("got seq {} after {}", event.seq, self.last_seq));
            }
            self.advance_to(event.seq);
            // Only deletions name a message here.
            self.messages.retain(|it| Some(it.id) != event.message_id);
            self.messages.extend(Some(event).filter(|it| it.content.is_some()));
        }
    }

    fn advance_to(&mut self, seq: Seq) {
        self.last_seq = seq;
        if let Some(ban) = self.barred_after.filter(|ban| *ban < seq) {
            self.fault.get_or_insert(format!("got seq {seq} after the ban at {ban}"));
        }
    }
}
