//! A large group beside the mix. Its members are offline and have a phone each, and its owner writes once a second.

use std::{
    collections::{BTreeMap, HashMap},
    net::SocketAddr,
    time::Duration,
};

use anyhow::{Context as _, bail};
use tertulia_bench::connection::{Session, SignIn};
use tertulia_shard_map::ConversationId;
use tertulia_wire::client::{Command, CreateConversation, Event, Format, MembersChange, Outbound, Reply, SendMessage};

use crate::fill::register_devices;

const TOWN: ConversationId = ConversationId::from_u128(99 << 80);
const OWNER: &str = "town-owner";
const ADDED_AT_ONCE: usize = 1000;

async fn connect_owner(router: SocketAddr) -> anyhow::Result<Session> {
    Session::open(router, Format::Json, &SignIn::connect(router).await?.sign_in(OWNER).await?).await
}

async fn commit(session: &mut Session, command: Command) -> anyhow::Result<Event> {
    session.send(&command).await?;
    loop {
        for outbound in session.receive().await? {
            match outbound {
                Outbound::Reply { reply: Reply::Ack(ack), .. } => return Ok(ack.message),
                Outbound::Reply { reply, .. } => bail!("a command was refused: {reply:?}"),
                Outbound::Push(_) => {}
            }
        }
    }
}

/// Creates the group with so many members, its owner included. Rate limits must be off.
pub async fn fill(router: SocketAddr, members: usize) -> anyhow::Result<()> {
    let (mut sign_in, mut people) = (SignIn::connect(router).await?, Vec::new());
    for number in 1..members {
        people.push(sign_in.sign_in(&format!("town-{number}")).await?);
    }
    register_devices(&people, router).await?;
    let (mut owner, name) = (connect_owner(router).await?, "Town".to_owned());
    let create = CreateConversation {
        conversation_id: Some(TOWN),
        temp_id: name.clone(),
        name,
        user_ids: Vec::new(),
        settings: None,
    };
    commit(&mut owner, Command::Create(create)).await?;
    for (number, people) in people.chunks(ADDED_AT_ONCE).enumerate() {
        let users = people.iter().map(|it| it.user.user_id).collect();
        commit(&mut owner, Command::AddMembers(MembersChange::new(TOWN, number.to_string(), users))).await?;
    }
    Ok(())
}

/// Writes a message each second, and returns them.
#[tokio::main(flavor = "current_thread")]
pub async fn chat(router: SocketAddr, seconds: u64) -> anyhow::Result<Vec<Event>> {
    let (mut owner, mut ticks) = (connect_owner(router).await?, tokio::time::interval(Duration::from_secs(1)));
    let mut messages = Vec::new();
    for _ in 0..seconds {
        ticks.tick().await;
        let (temp_id, content) = (crate::tally::now_ms().to_string(), Some("Good morning, all".to_owned()));
        let message = SendMessage { conversation_id: Some(TOWN), temp_id, content, ..SendMessage::default() };
        messages.push(commit(&mut owner, Command::Send(message)).await?);
    }
    Ok(messages)
}

/// Prints how many notifications each message has caused, and when the last of them reached the push service. Returns the
/// other notifications.
pub fn report(messages: &[Event], notifications: &str) -> anyhow::Result<String> {
    let by_id: HashMap<_, _> = messages.iter().map(|it| (it.id.to_string(), it.created_at_ms)).collect();
    let (mut notified, mut others) = (BTreeMap::<i64, (usize, i64)>::new(), String::new());
    for line in notifications.split_inclusive('\n').filter(|line| line.ends_with('\n')) {
        let Some((sent_ms, at_ms)) = line.split_once(' ').and_then(|(id, at)| Some((by_id.get(id)?, at))) else {
            others += line;
            continue;
        };
        let (count, last_ms) = notified.entry(*sent_ms).or_default();
        (*count, *last_ms) = (*count + 1, at_ms.trim().parse::<i64>()?.max(*last_ms));
    }
    let first_ms = messages.first().context("the large group has no message")?.created_at_ms;
    for (sent_ms, (count, last_ms)) in notified {
        let second = (sent_ms - first_ms) / 1000;
        println!("large group, message at {second} s: {count} notifications, the last after {} ms", last_ms - sent_ms);
    }
    Ok(others)
}
