//! Signs a population in, creates its groups and opens its sessions.

use std::{net::SocketAddr, time::Duration};

use anyhow::bail;
use futures_util::{StreamExt, TryStreamExt, stream};
use tertulia_bench::{
    connection::{Session, SignIn, SignedIn},
    profile::{Population, Profile},
};
use tertulia_shard_map::{ConversationId, DirectPair, Rev, UserId};
use tertulia_wire::client::{Command, Format, Outbound, Reply, SyncQuery};
use tokio::time::{MissedTickBehavior, interval};

use crate::{Options, groups, load::OPENING_AT_ONCE};

/// Stays within the default of `router.handshakes_per_second`.
const HANDSHAKE_EVERY: Duration = Duration::from_millis(1);

pub struct Crowd {
    pub population: Population,
    pub conversations: Vec<ConversationId>,
    users: Vec<SignedIn>,
    routers: Vec<SocketAddr>,
    format: Format,
}

impl Crowd {
    pub async fn gather(options: &Options, population: Population) -> anyhow::Result<Self> {
        let (mut sign_in, mut users) = (SignIn::connect(options.routers[0]).await?, Vec::new());
        for user in 0..population.users {
            users.push(sign_in.sign_in(&format!("{}-{user}", population.name())).await?);
        }
        let (routers, format) = (options.routers.clone(), options.format.format());
        let crowd = Self { population, conversations: Vec::new(), users, routers, format };
        let creating = stream::iter(0..population.conversations).map(|number| crowd.create(number));
        let conversations = creating.buffered(OPENING_AT_ONCE).try_collect().await?;
        groups::delivered(&options.stores).await?;
        Ok(Self { conversations, ..crowd })
    }

    pub fn member_id(&self, conversation: usize, nth: usize) -> UserId {
        self.users[self.population.member(conversation, nth)].user.user_id
    }

    async fn create(&self, conversation: usize) -> anyhow::Result<ConversationId> {
        let members: Vec<_> = (0..self.population.members).map(|nth| self.member_id(conversation, nth)).collect();
        if self.population.profile == Profile::Apps {
            return Ok(DirectPair::new(members[0], members[1]).conversation_id());
        }
        let mut session = self.open(self.population.member(conversation, 0)).await?;
        Ok(groups::create_with(&mut session, members[1], &format!("group-{conversation}"), &members[2..]).await?.id)
    }

    async fn open(&self, user: usize) -> anyhow::Result<Session> {
        Session::open(self.routers[user % self.routers.len()], self.format, &self.users[user]).await
    }

    pub async fn open_all(&self) -> anyhow::Result<Vec<Session>> {
        let mut ticks = interval(HANDSHAKE_EVERY / self.routers.len() as u32);
        ticks.set_missed_tick_behavior(MissedTickBehavior::Delay);
        let ticks = stream::poll_fn(|cx| ticks.poll_tick(cx).map(Some));
        let opening = stream::iter(0..self.users.len()).zip(ticks).map(|(user, _)| self.open(user));
        opening.buffered(OPENING_AT_ONCE).try_collect().await
    }

    /// Another device of a user connects, syncs and leaves.
    pub async fn visit(&self) -> anyhow::Result<()> {
        let mut session = self.open(rand::random_range(0..self.users.len())).await?;
        session.send(&Command::Sync(SyncQuery { rev: Rev::ZERO, limit: None, previews: false })).await?;
        loop {
            for outbound in session.receive().await? {
                match outbound {
                    Outbound::Reply { reply: Reply::SyncPage(_), .. } => return session.close().await,
                    Outbound::Reply { reply, .. } => bail!("expected a page, got {reply:?}"),
                    Outbound::Push(_) => {}
                }
            }
        }
    }
}
