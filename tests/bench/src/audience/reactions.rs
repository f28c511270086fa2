//! The cost of a reaction to a popular message, beside that of a reaction to a new one.

use std::{fmt, time::Duration};

use futures_util::{StreamExt, TryStreamExt, stream};
use serde::Serialize;
use serde_json::{Value, json};
use tertulia_bench::{connection::SignIn, processes::Processes};

use super::{report::SERVERS, writers::Rest};
use crate::{
    Options,
    report::{cpu_each, round},
};

/// The reactions that are measured at a time. On a new message they are, on average, the 100th.
const WINDOW: usize = 200;
/// The highest `audience_rate`.
const RATE: u32 = 200;
const ROUNDS: usize = 5;
const FILLING_AT_ONCE: usize = 16;
/// For the servers to finish what a window has caused.
const SETTLE: Duration = Duration::from_millis(500);

#[derive(Debug, Serialize)]
pub struct ReactionsReport {
    reactions: u32,
    /// The servers' CPU time for one reaction to a new message, and to the popular one, in each round.
    cpu_us: Vec<(f64, f64)>,
    ratio: f64,
}

pub async fn run(options: &Options, reactions: u32) -> anyhow::Result<ReactionsReport> {
    let (rest, processes) = (Rest::new(options)?, Processes::find(&options.data)?);
    let room = rest.create_room(json!({ "audience_rate": RATE })).await?;
    let (mut sign_in, mut tokens) = (SignIn::connect(options.routers[0]).await?, Vec::new());
    for user in 0..reactions.max(WINDOW as u32) {
        tokens.push(sign_in.sign_in(&format!("fan-{:08x}-{user}", room.to_u128() as u32)).await?.token);
    }
    let write = async |temp_id: usize| {
        let message = json!({ "temp_id": temp_id.to_string(), "content": "Goal!" });
        anyhow::Ok(rest.as_app(&format!("/conversations/{room}/messages"), &message).await?["message"]["id"].take())
    };
    let react = async |token: &String, message: &Value, emoji: &str| {
        let id = message.as_str().unwrap_or_default();
        let path = format!("/v1/conversations/{room}/messages/{id}/reactions");
        rest.post(token, &path, &json!({ "temp_id": format!("{id}{emoji}"), "emoji": emoji })).await.map(drop)
    };
    let popular = write(ROUNDS).await?;
    let filling = stream::iter(&tokens).map(|token| react(token, &popular, "👍"));
    filling.buffer_unordered(FILLING_AT_ONCE).try_collect::<()>().await?;

    let measure = async |message: &Value, emoji: &str| {
        tokio::time::sleep(SETTLE).await;
        let before = processes.cpu()?;
        for token in &tokens[..WINDOW] {
            react(token, message, emoji).await?;
            tokio::time::sleep(Duration::from_secs(1) / RATE).await;
        }
        let after = processes.cpu()?;
        anyhow::Ok(round(SERVERS.into_iter().map(|kind| cpu_each(kind, &before, &after, WINDOW as u64)).sum()))
    };
    // The users' profiles are then cached for both messages.
    measure(&write(ROUNDS + 1).await?, "👍").await?;
    let mut cpu_us = Vec::new();
    for (number, emoji) in ["🎉", "😂", "🔥", "👏", "⚽"].into_iter().enumerate().take(ROUNDS) {
        cpu_us.push((measure(&write(number).await?, emoji).await?, measure(&popular, emoji).await?));
    }
    let ratio = cpu_us.iter().map(|it| it.1).sum::<f64>() / cpu_us.iter().map(|it| it.0).sum::<f64>();
    Ok(ReactionsReport { reactions, cpu_us, ratio })
}

impl fmt::Display for ReactionsReport {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { reactions, cpu_us, ratio } = self;
        for (new, popular) in cpu_us {
            writeln!(f, "cpu us for a reaction: to a new message {new}   to one with {reactions} {popular}")?;
        }
        writeln!(f, "ratio {ratio:.2}")
    }
}
