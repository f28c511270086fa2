//! `tertuliactl join-token`: creates, lists and ends the tokens with which processes join.

use anyhow::{Context as _, ensure};
use clap::{Args, Subcommand};
use jiff::{SignedDuration, Span, SpanRelativeTo, Timestamp};
use serde::Serialize;
use tertulia_runtime::{config::Config, join::TokenText};
use tertulia_shard_map::{JoinToken, JoinTokenId, NodeId, ProcessRole, ShardMap, TopologyChange};

use crate::{
    OutputArgs,
    membership::{confirm, with_nodes},
    nodes::operator,
    output,
};

#[derive(Debug, Subcommand)]
pub enum JoinTokenCommand {
    /// Create a token with which any number of processes of one role can join; prints it, only once
    Create(CreateArgs),
    /// List the tokens that are not revoked
    List(OutputArgs),
    /// Let no more processes join with a token; those that have joined keep running
    Expire {
        /// The token's number
        id: u32,
    },
    /// Revoke a token, and stop every process that has joined with it
    Revoke {
        /// The token's number
        id: u32,
        /// Do not ask for confirmation
        #[arg(long)]
        yes: bool,
    },
}

#[derive(Debug, Args)]
pub struct CreateArgs {
    /// node, router or worker
    role: ProcessRole,
    /// How long processes can join with the token, such as 30m, 12h or 90d
    #[arg(long, value_name = "TIME", default_value = "24h", value_parser = lifetime)]
    expires_in: SignedDuration,
    /// Create a token that never expires, for routers and workers that start at any time
    #[arg(long, conflicts_with = "expires_in")]
    no_expiry: bool,
}

#[derive(Debug, Serialize)]
struct Line {
    id: JoinTokenId,
    role: ProcessRole,
    expires_at_ms: Option<i64>,
    nodes: Vec<NodeId>,
}

fn lifetime(text: &str) -> anyhow::Result<SignedDuration> {
    let span: Span = text.parse().ok().context("expected a time such as 30m, 12h or 90d")?;
    let lifetime = span.to_duration(SpanRelativeTo::days_are_24_hours())?;
    ensure!(lifetime.is_positive(), "expected a time above zero");
    Ok(lifetime)
}

pub async fn run(config: &Config, command: &JoinTokenCommand) -> anyhow::Result<()> {
    with_nodes(config, async |nodes| match *command {
        JoinTokenCommand::Create(CreateArgs { role, expires_in, no_expiry }) => {
            let text = TokenText::generate(role, &operator(config)?)
                .context("tls.ca_file has not signed the operator's certificate")?;
            let end = Timestamp::now().checked_add(expires_in)?;
            let token =
                JoinToken { role, secret: text.hash(), expires_at_ms: (!no_expiry).then_some(end.as_millisecond()) };
            nodes.propose(TopologyChange::AddToken(token).into()).await?;
            let map = nodes.next_map().await?;
            let (id, _) = map.topology().token_with(token.secret).context("the token was revoked")?;
            eprintln!("token {id} for {role}s, {}", expiry(token.expires_at_ms));
            output::print(|out| writeln!(out, "{text}"))
        }
        JoinTokenCommand::List(OutputArgs { json }) => list(&*nodes.newest_map().await?, json),
        JoinTokenCommand::Expire { id } => {
            nodes.propose(TopologyChange::ExpireToken { id: JoinTokenId::new(id) }.into()).await?;
            output::print(|out| writeln!(out, "token {id} admits no more processes"))
        }
        JoinTokenCommand::Revoke { id, yes } => {
            if !yes {
                confirm(&format!("Every process that has joined with token {id} will stop."))?;
            }
            nodes.propose(TopologyChange::RevokeToken { id: JoinTokenId::new(id) }.into()).await?;
            output::print(|out| writeln!(out, "token {id} is revoked"))
        }
    })
    .await
}

fn list(map: &ShardMap, json: bool) -> anyhow::Result<()> {
    let topology = map.topology();
    let line = |(&id, token): (&JoinTokenId, &JoinToken)| {
        let nodes = topology.joined.iter().filter(|(_, node)| node.token == Some(id)).map(|(node, _)| *node).collect();
        Line { id, role: token.role, expires_at_ms: token.expires_at_ms, nodes }
    };
    let lines: Vec<Line> = topology.tokens.iter().map(line).collect();
    let as_json = serde_json::to_string_pretty(&lines)?;
    output::print(|out| match (json, lines.is_empty()) {
        (true, _) => writeln!(out, "{as_json}"),
        (false, true) => writeln!(out, "there are no join tokens"),
        (false, false) => lines.iter().try_for_each(|Line { id, role, expires_at_ms, nodes }| {
            let nodes: String = nodes.iter().map(|node| format!("  node-{node}")).collect();
            writeln!(out, "{:<4} {role:<7} {}{nodes}", id.get(), expiry(*expires_at_ms))
        }),
    })
}

fn expiry(at_ms: Option<i64>) -> String {
    match at_ms.and_then(|ms| Timestamp::from_millisecond(ms).ok()) {
        None => "never expires".to_owned(),
        Some(end) if end <= Timestamp::now() => "expired".to_owned(),
        Some(end) => format!("expires at {}", end.strftime("%F %R UTC")),
    }
}
