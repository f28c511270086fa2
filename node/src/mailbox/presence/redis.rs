//! Publishes who is online to Redis, for the app's other services: `user:online:{user id}` exists while the user is
//! online.
//!
//! Nothing in the cluster reads these keys. A Redis that is down, slow or flushed only causes delay: the keys expire,
//! and each refresh rewrites all online users.

use std::{collections::HashSet, time::Duration};

use redis::Pipeline;
use tertulia_connect::{RedisClient, RedisLink};
use tertulia_shard_map::UserId;
use tokio::{
    sync::mpsc,
    time::{MissedTickBehavior, interval, sleep},
};
use tokio_util::sync::CancellationToken;

use crate::{errors, metrics as names};

/// How long a key outlives its session if the node dies before deleting it.
const TTL: Duration = Duration::from_secs(60);
const REFRESH: Duration = Duration::from_secs(20);
/// Changes that follow a write wait this long, to share the next one.
const PAUSE: Duration = Duration::from_millis(250);
const TIMEOUT: Duration = Duration::from_millis(500);
const COMMANDS_PER_PIPELINE: usize = 1000;

enum Change {
    Online(UserId),
    Offline(UserId),
    /// The user's mailbox went to another owner, who publishes from now on.
    Gone(UserId),
}

/// Reports changes of presence. It never waits: reports are consumed within a second, even while Redis is down.
#[derive(Clone)]
pub struct RedisHandle(mpsc::UnboundedSender<Change>);

/// The other end of a [`RedisHandle`], for [`run`].
pub struct RedisInputs(mpsc::UnboundedReceiver<Change>);

impl RedisHandle {
    pub fn new() -> (Self, RedisInputs) {
        let (sender, receiver) = mpsc::unbounded_channel();
        (Self(sender), RedisInputs(receiver))
    }

    pub(super) fn online(&self, user: UserId) {
        // Nobody listens if publishing is off, or the process stops; the keys expire.
        let _ = self.0.send(Change::Online(user));
    }

    pub(super) fn offline(&self, user: UserId) {
        let _ = self.0.send(Change::Offline(user));
    }

    pub(super) fn gone(&self, user: UserId) {
        let _ = self.0.send(Change::Gone(user));
    }
}

/// Runs until `stop`.
pub async fn run(client: RedisClient, inputs: RedisInputs, stop: CancellationToken) -> anyhow::Result<()> {
    let mut changes = inputs.0;
    let link = RedisLink::required(client);
    let mut online: HashSet<UserId> = HashSet::new();
    let mut received = Vec::new();
    let mut refresh = interval(REFRESH);
    refresh.set_missed_tick_behavior(MissedTickBehavior::Delay);
    loop {
        let mut commands = Vec::new();
        tokio::select! {
            () = stop.cancelled() => return Ok(()),
            count = changes.recv_many(&mut received, COMMANDS_PER_PIPELINE) => {
                if count == 0 {
                    return Ok(());
                }
                for change in received.drain(..) {
                    match change {
                        Change::Online(user) => {
                            online.insert(user);
                            commands.push(Command::Set(user));
                        }
                        Change::Offline(user) => {
                            online.remove(&user);
                            commands.push(Command::Delete(user));
                        }
                        Change::Gone(user) => drop(online.remove(&user)),
                    }
                }
            }
            _ = refresh.tick() => commands.extend(online.iter().copied().map(Command::Set)),
        }
        for commands in commands.chunks(COMMANDS_PER_PIPELINE) {
            if let Err(error) = link.pipeline::<()>(&pipeline(commands), TIMEOUT).await {
                metrics::counter!(names::PRESENCE_FAILURES_TOTAL).increment(1);
                tracing::debug!(error = %errors::chain(&error), "failed to publish presence: Redis is unavailable");
                break;
            }
        }
        if changes.len() < COMMANDS_PER_PIPELINE && stop.run_until_cancelled(sleep(PAUSE)).await.is_none() {
            return Ok(());
        }
    }
}

#[derive(Clone, Copy)]
enum Command {
    Set(UserId),
    Delete(UserId),
}

fn pipeline(commands: &[Command]) -> Pipeline {
    let mut pipeline = Pipeline::with_capacity(commands.len());
    for command in commands {
        match command {
            Command::Set(user) => pipeline.set_ex(key(*user), 1, TTL.as_secs()).ignore(),
            Command::Delete(user) => pipeline.del(key(*user)).ignore(),
        };
    }
    pipeline
}

fn key(user: UserId) -> String {
    format!("user:online:{user}")
}
