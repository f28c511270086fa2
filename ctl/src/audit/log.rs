//! Calls the node that owns the audit log.

use std::{ops::ControlFlow, time::Duration};

use anyhow::{Context as _, ensure};
use tertulia_runtime::{audit::stamp, config::Config, rpc::CallError};
use tertulia_shard_map::{ShardMap, Slot, UserId};
use tertulia_wire::{
    audit::{Act, AuditRead, AuditReply, Entry, Filter, Outcome, SLOT, Start},
    cluster::{
        Call, CallReply,
        call::{self, Request},
    },
};
use tokio::time::{Instant, sleep};

use crate::nodes::Nodes;

const CALL_TIMEOUT: Duration = Duration::from_secs(5);
/// Long enough for a failover.
const TIMEOUT: Duration = Duration::from_secs(20);
const PAUSE: Duration = Duration::from_millis(200);

pub struct Log {
    nodes: Nodes,
    map: Box<ShardMap>,
}

impl Log {
    pub async fn connect(config: &Config) -> anyhow::Result<Self> {
        let nodes = Nodes::connect(config)?;
        let map = nodes.newest_map().await?;
        Ok(Self { nodes, map })
    }

    /// Gives `take` page after page, until it has enough or the log ends.
    pub async fn read(
        &self,
        start: Start,
        filter: Filter,
        limit: u32,
        mut take: impl FnMut(Vec<String>) -> anyhow::Result<ControlFlow<()>>,
    ) -> anyhow::Result<()> {
        let mut next = Some(start);
        while let Some(start) = next {
            let page = self.ask(SLOT, AuditRead { start, filter: filter.clone(), limit }).await?;
            next = take(page.lines)?.continue_value().and(page.next);
        }
        Ok(())
    }

    pub async fn trim(&self, act: Act, before: u64) -> anyhow::Result<()> {
        let mut newest = 0;
        let note = |lines: Vec<String>| {
            let last = lines.first().map(|line| serde_json::from_str::<Entry>(line)).transpose()?;
            newest = last.map_or(0, |it| it.seq);
            Ok(ControlFlow::Break(()))
        };
        self.read(Start::Before(None), Filter::default(), 1, note).await?;
        ensure!(before <= newest + 1, "the newest entry is {newest}: --before can be {} at most", newest + 1);
        let trim = call::audit::Trim { by: stamp(Act { outcome: Outcome::Ok, ..act }), before };
        while self.ask(SLOT, trim.clone()).await? == AuditReply::MoreToTrim {}
        Ok(())
    }

    /// The id as the app wrote it, unless the user is erased.
    pub async fn text_of(&self, user: UserId) -> anyhow::Result<Option<String>> {
        let slot = self.map.slot_of_user(user);
        Ok(self.ask(slot, call::UserTexts { slot, users: vec![user] }).await?.pop())
    }

    async fn ask<R: Request>(&self, slot: Slot, request: R) -> anyhow::Result<R::Reply> {
        Ok(R::read_answer(self.call(slot, request.into_call()).await?)?)
    }

    /// Calls the slot's owner, and retries with the new owner after a change.
    async fn call(&self, slot: Slot, call: Call) -> anyhow::Result<CallReply> {
        let (started, mut owner) = (Instant::now(), self.map.owner(slot));
        loop {
            let error = match owner {
                Some(owner) => match self.nodes.call(owner.node, call.clone(), CALL_TIMEOUT).await {
                    Ok(answer) => return Ok(answer),
                    Err(error) => error,
                },
                None => CallError::Unreachable,
            };
            if matches!(&error, CallError::Refused(refusal) if !refusal.is_transient()) || started.elapsed() > TIMEOUT {
                return Err(error).with_context(|| format!("slot {slot}"));
            }
            sleep(PAUSE).await;
            owner = self.nodes.newest_map().await.map_or(owner, |map| map.owner(slot));
        }
    }

    pub async fn close(self) {
        self.nodes.close().await;
    }
}
