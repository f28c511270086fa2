//! Users who read what is old: pages further up in a long conversation, and now and then the whole mailbox, as a new device does.

use std::{cell::RefCell, rc::Rc, time::Instant};

use anyhow::{Context as _, bail, ensure};
use futures_util::{StreamExt, TryStreamExt, stream};
use hdrhistogram::Histogram;
use rand::RngExt as _;
use tertulia_bench::{
    body::Bodies,
    connection::{Session, SignIn, SignedIn},
    processes::Processes,
};
use tertulia_shard_map::{ConversationId, DirectPair, Rev, Seq, UserId};
use tertulia_wire::client::{
    Command, HistoryPage, HistoryQuery, Outbound, Reply, SearchMessages, SendMessage, SyncPage, SyncQuery,
};
use tokio::time::timeout;

use crate::{
    Options,
    load::{MESSAGE_LIMIT, OPENING_AT_ONCE, WARM_UP},
    old::Old,
    report::ReadReport,
};

/// Messages of one conversation that wait for their acks while it is filled.
const WRITING_AT_ONCE: u32 = 32;
const PAGE: u32 = 50;
/// One read in so many is of the whole mailbox.
const MAILBOX_EVERY: u64 = 10;

#[derive(Debug, Clone, Copy, clap::ValueEnum)]
pub enum Wanted {
    /// Old pages of the conversation.
    Pages,
    /// The whole mailbox, as a new device syncs it.
    Mailbox,
    /// Pages, and now and then the mailbox.
    Both,
    /// A search for a frequent word, once the conversation is indexed.
    Search,
}

/// What all readers write into; one thread, so no lock.
pub struct Tally {
    pub reads: u64,
    pub errors: u64,
    pub read_us: Histogram<u64>,
}

struct Reader {
    index: u32,
    session: Session,
    conversation: ConversationId,
    messages: u32,
    bodies: Rc<Bodies>,
}

pub async fn run(options: &Options, messages: u32) -> anyhow::Result<ReadReport> {
    let processes = Processes::find(&options.data)?;
    let run: u32 = rand::random();
    let router_of = |reader: u32| options.routers[reader as usize % options.routers.len()];
    let bodies = Rc::new(Bodies::new(options.bytes.map(|bytes| bytes as usize)));
    let old = options.old.map(|conversations| Old { run, conversations, messages });
    if let Some(old) = &old {
        old.write(&options.stores, &bodies).await.context("writing old conversations")?;
    }
    let mut sign_in = SignIn::connect(options.routers[0]).await?;
    let mut users: Vec<(u32, SignedIn, UserId)> = Vec::new();
    for reader in 0..options.pairs {
        // Spread the readers evenly over the old conversations.
        let index = old
            .map_or(reader, |old| (u64::from(reader) * u64::from(old.conversations) / u64::from(options.pairs)) as u32);
        let [name, peer] = old.map_or_else(
            || ["", "-peer"].map(|side| format!("read-{run:08x}-{reader}{side}")),
            |old| old.people(index),
        );
        let peer = sign_in.sign_in(&peer).await?.user.user_id;
        users.push((index, sign_in.sign_in(&name).await?, peer));
    }
    drop(sign_in);
    let mut readers: Vec<Reader> = stream::iter(&users)
        .map(|(index, user, peer)| {
            let bodies = bodies.clone();
            async move {
                let session = Session::open(router_of(*index), options.format.format(), user).await?;
                if old.is_none() {
                    return fill(session, *index, *peer, messages, bodies).await;
                }
                let conversation = DirectPair::new(session.user, *peer).conversation_id();
                Ok(Reader { index: *index, session, conversation, messages, bodies })
            }
        })
        .buffer_unordered(OPENING_AT_ONCE)
        .try_collect()
        .await
        .context("filling the conversations")?;

    if matches!(options.read, Wanted::Search) {
        let began = Instant::now();
        for reader in &mut readers {
            while !reader.search().await? {}
        }
        eprintln!("indexed in {:.1?}", began.elapsed());
    }

    let start = Instant::now() + WARM_UP;
    let end = start + options.duration();
    let read_us = Histogram::new_with_bounds(1, 120_000_000, 3)?;
    let tally = Rc::new(RefCell::new(Tally { reads: 0, errors: 0, read_us }));
    let read = |reader: Reader| tokio::task::spawn_local(reader.read(options.read, (start, end), tally.clone()));
    let tasks: Vec<_> = readers.into_iter().map(read).collect();
    tokio::time::sleep_until(start.into()).await;
    let cpu_before = processes.cpu()?;
    tokio::time::sleep_until(end.into()).await;
    let cpu_after = processes.cpu()?;
    for task in tasks {
        task.await.context("a reader's task failed")?;
    }
    let tally = tally.borrow();
    Ok(ReadReport::new(&tally, options, messages, &cpu_before, &cpu_after))
}

/// Writes so many messages, and becomes their reader.
async fn fill(
    mut session: Session,
    index: u32,
    peer: UserId,
    messages: u32,
    bodies: Rc<Bodies>,
) -> anyhow::Result<Reader> {
    let mut conversation = None;
    let (mut sent, mut acked) = (0, 0);
    while acked < messages {
        while sent < messages && sent < acked + WRITING_AT_ONCE {
            let message = SendMessage {
                to: Some(peer),
                temp_id: sent.to_string(),
                content: Some(bodies.text(index, sent)),
                ..SendMessage::default()
            };
            session.send(&Command::Send(message)).await?;
            sent += 1;
        }
        for reply in answers(&mut session).await? {
            let Reply::Ack(ack) = reply else { bail!("expected an ack, got {reply:?}") };
            conversation = Some(ack.message.conversation_id);
            acked += 1;
        }
    }
    let conversation = conversation.context("there is nothing to read")?;
    Ok(Reader { index, session, conversation, messages, bodies })
}

impl Reader {
    /// The next read begins when the last one is answered.
    async fn read(mut self, wanted: Wanted, (start, end): (Instant, Instant), tally: Rc<RefCell<Tally>>) {
        for number in u64::from(self.index).. {
            let asked = Instant::now();
            if asked >= end {
                return;
            }
            let read = match (wanted, number % MAILBOX_EVERY) {
                (Wanted::Mailbox, _) | (Wanted::Both, 0) => self.mailbox().await,
                (Wanted::Pages | Wanted::Both, _) => self.page().await,
                (Wanted::Search, _) => self.search().await.map(drop),
            };
            let tally = &mut *tally.borrow_mut();
            if let Err(error) = read {
                tally.errors += 1;
                eprintln!("fault: reader {}: {error:#}", self.index);
                return;
            }
            if asked >= start {
                tally.reads += 1;
                tally.read_us.saturating_record(asked.elapsed().as_micros() as u64);
            }
        }
    }

    /// Anywhere below the newest page.
    async fn page(&mut self) -> anyhow::Result<()> {
        let before = rand::rng().random_range(2..=self.messages);
        let query = HistoryQuery {
            conversation_id: self.conversation,
            after_seq: None,
            before_seq: Some(Seq::new(before.into())),
            limit: Some(PAGE),
        };
        self.session.send(&Command::History(query)).await?;
        let answers = answers(&mut self.session).await?;
        let [Reply::HistoryPage(HistoryPage { events, .. })] = answers.as_slice() else {
            bail!("expected a page of the conversation, got {answers:?}");
        };
        let wanted = before.saturating_sub(PAGE).max(1)..before;
        ensure!(events.len() == wanted.len(), "{} events before {before}", events.len());
        for (event, seq) in events.iter().zip(wanted) {
            // The first message has seq 1.
            let is_so = event.seq == Seq::new(seq.into())
                && event.content.as_deref() == Some(self.bodies.text(self.index, seq - 1).as_str());
            ensure!(is_so, "seq {} differs from what was written", event.seq);
        }
        Ok(())
    }

    /// Returns whether all was searched.
    async fn search(&mut self) -> anyhow::Result<bool> {
        let (text, conversation_id) = ("address".to_owned(), Some(self.conversation));
        self.session.send(&SearchMessages { text, conversation_id, ..SearchMessages::default() }.into()).await?;
        match answers(&mut self.session).await?.as_slice() {
            [Reply::SearchPage(page)] if page.incomplete || !page.hits.is_empty() => Ok(!page.incomplete),
            others => bail!("expected search hits, got {others:?}"),
        }
    }

    async fn mailbox(&mut self) -> anyhow::Result<()> {
        self.session.send(&Command::Sync(SyncQuery { rev: Rev::ZERO, limit: None, previews: false })).await?;
        match answers(&mut self.session).await?.as_slice() {
            [Reply::SyncPage(SyncPage { conversations, .. })] if conversations.len() == 1 => Ok(()),
            others => bail!("expected one conversation, got {others:?}"),
        }
    }
}

/// Returns the replies in the next frame that has any. Pushes are dropped.
async fn answers(session: &mut Session) -> anyhow::Result<Vec<Reply>> {
    let answered = async {
        loop {
            let mut replies = Vec::new();
            for outbound in session.receive().await? {
                match outbound {
                    Outbound::Reply { reply: Reply::Error(error), .. } => bail!("refused: {}", error.message),
                    Outbound::Reply { reply, .. } => replies.push(reply),
                    Outbound::Push(_) => {}
                }
            }
            if !replies.is_empty() {
                return Ok(replies);
            }
        }
    };
    timeout(MESSAGE_LIMIT, answered).await.context("no response")?
}
