//! Creates a population through the client protocol. Neighbours have each written once, so they are each other's
//! contacts. Older conversations get one message. A tenth of each user's conversations stay unread.

use std::net::SocketAddr;

use anyhow::{Context as _, bail};
use futures_util::{StreamExt, TryStreamExt, stream};
use serde_json::json;
use tertulia_bench::{
    body::Bodies,
    connection::{Session, SignIn, SignedIn},
};
use tertulia_shard_map::{DirectPair, Seq};
use tertulia_wire::client::{Command, CreateConversation, Format, Mark, Outbound, Reply, SendMessage};

use crate::population::{NEIGHBOURS, Population};

const SESSIONS_AT_ONCE: usize = 32;
const COMMANDS_AT_ONCE: usize = 16;
/// The further messages of each pair of neighbours, with histories.
const HISTORY: usize = 30;

/// Signs in the first `count` people.
pub async fn sign_in(population: Population, router: SocketAddr, count: usize) -> anyhow::Result<Vec<SignedIn>> {
    let (mut sign_in, mut people) = (SignIn::connect(router).await?, Vec::with_capacity(count));
    for person in 0..count {
        people.push(sign_in.sign_in(&population.name(person)).await?);
    }
    Ok(people)
}

pub async fn fill(population: Population, routers: &[SocketAddr]) -> anyhow::Result<()> {
    let (people, bodies) = (sign_in(population, routers[0], population.people()).await?, Bodies::new(None));
    let id = |person: usize| people[person].user.user_id;
    let nth_message = |nth: usize, from: usize, to: usize| {
        let content = Some(bodies.text(from as u32, (to + nth) as u32));
        Command::Send(SendMessage { to: Some(id(to)), temp_id: nth.to_string(), content, ..SendMessage::default() })
    };
    let message = |from, to| nth_message(0, from, to);

    // The older conversations first, so that the neighbours are at the top of each list.
    let mut older: Vec<Vec<usize>> = vec![Vec::new(); people.len()];
    for (number, (user, contact)) in population.older().enumerate() {
        let (from, to) = if (number + number / people.len()) % 10 == 0 { (contact, user) } else { (user, contact) };
        older[from].push(to);
    }
    perform(&people, routers, |from| older[from].iter().map(|&to| message(from, to)).collect()).await?;

    let (users, later, earlier) = (&people[..population.users], 0..NEIGHBOURS / 2, NEIGHBOURS / 2..NEIGHBOURS);
    let greetings = |user| earlier.clone().map(|nth| message(user, population.neighbour(user, nth))).collect();
    perform(users, routers, greetings).await?;
    // In rounds, so that a conversation's rows are spread over the pages of its table.
    let history = if population.with_histories { HISTORY } else { 0 };
    for round in 1..=history {
        let side = if round % 2 == 1 { &later } else { &earlier };
        let messages =
            |user| side.clone().map(|nth| nth_message(round, user, population.neighbour(user, nth))).collect();
        perform(users, routers, messages).await?;
    }
    let messages = |user| later.clone().map(|nth| message(user, population.neighbour(user, nth))).collect();
    perform(users, routers, messages).await?;

    let read = |user, nth| {
        let conversation_id = DirectPair::new(id(user), id(population.neighbour(user, nth))).conversation_id();
        Command::Read(Mark { conversation_id, seq: Seq::new(2 + history as u64) })
    };
    let reads = |user| earlier.clone().skip(NEIGHBOURS / 10).map(|nth| read(user, nth)).collect();
    perform(users, routers, reads).await?;

    let group_chat = |user| {
        let (chat, members) = population.group_chat(user);
        let (temp_id, name, is_first) = ("chat".to_owned(), "Neighbours".to_owned(), members.start == user);
        let user_ids = members.map(id).collect();
        let create = CreateConversation { conversation_id: Some(chat), temp_id, name, user_ids, settings: None };
        Vec::from_iter(is_first.then_some(Command::Create(create)))
    };
    if population.with_histories {
        perform(users, routers, group_chat).await?;
    }
    register_devices(users, routers[0]).await
}

/// Opens a session for each person, and sends that person's commands.
async fn perform(
    people: &[SignedIn],
    routers: &[SocketAddr],
    commands: impl Fn(usize) -> Vec<Command>,
) -> anyhow::Result<()> {
    let of_person = async |person: usize| {
        let mut session = Session::open(routers[person % routers.len()], Format::Json, &people[person]).await?;
        for commands in commands(person).chunks(COMMANDS_AT_ONCE) {
            for command in commands {
                session.send(command).await?;
            }
            let mut replies = 0;
            while replies < commands.len() {
                for outbound in session.receive().await? {
                    match outbound {
                        Outbound::Reply { reply: Reply::Error(error), .. } => bail!("a command was refused: {error:?}"),
                        Outbound::Reply { .. } => replies += 1,
                        _ => {}
                    }
                }
            }
        }
        session.close().await
    };
    stream::iter(0..people.len()).map(of_person).buffer_unordered(SESSIONS_AT_ONCE).try_collect().await
}

/// Half are Android phones. The options are those of the React Native kit.
pub async fn register_devices(users: &[SignedIn], router: SocketAddr) -> anyhow::Result<()> {
    let http = reqwest::Client::builder().no_proxy().build()?;
    let register = async |(user, signed_in): (usize, &SignedIn)| {
        let device = json!({
            "token": format!("phone-{}", signed_in.user.user_id), "platform": if user % 2 == 0 { "android" } else { "ios" },
            "app_version": "1.0", "provider": "fcm", "events": true, "withdraw": true,
        });
        let request = http.post(format!("http://{router}/v1/devices/register")).bearer_auth(&signed_in.token);
        let response = request.header("Content-Type", "application/json").body(device.to_string()).send().await?;
        response.error_for_status().map(drop).context("failed to register a device")
    };
    stream::iter(users.iter().enumerate()).map(register).buffer_unordered(SESSIONS_AT_ONCE).try_collect().await
}
