//! Records the commands of this program that change or export something, when they begin and when they end.
//!
//! A command never waits for the log's store, since operators act when stores are down: any node takes the entry.

use std::{env, time::Duration};

use clap::{ArgMatches, Command, parser::ValueSource};
use futures_util::{StreamExt, stream::FuturesUnordered};
use tertulia_runtime::{audit::stamp, config::Config, rpc::CallError};
use tertulia_shard_map::UserId;
use tertulia_wire::{
    audit::{Act, Actor, Outcome},
    cluster::call,
};

use crate::{
    discover::{Passwords, complete},
    nodes::Nodes,
};

const CALL_TIMEOUT: Duration = Duration::from_secs(2);

/// Describes a command line. It leaves out the global flags, which may hold secrets, and gives users by their internal id.
pub fn act_of(mut command: &Command, mut given: &ArgMatches, reason: Option<String>) -> Act {
    let mut names = Vec::new();
    while let Some((name, inner)) = given.subcommand()
        && let Some(subcommand) = command.find_subcommand(name)
    {
        names.push(name);
        (command, given) = (subcommand, inner);
    }
    let account = ["SUDO_USER", "USER", "LOGNAME"].into_iter().find_map(|name| env::var(name).ok());
    let mut act =
        Act::new(Actor::Operator(account.unwrap_or_else(|| "unknown".into())), names.join(" "), Outcome::Begun);
    let (mut details, mut further_users) = (Vec::new(), Vec::new());
    for name in command.get_arguments().map(|argument| argument.get_id().as_str()) {
        if given.value_source(name) != Some(ValueSource::CommandLine) {
            continue;
        }
        for value in given.get_raw(name).into_iter().flatten().map(|value| value.to_string_lossy()) {
            match name.contains("user").then(|| UserId::named(&value).ok()) {
                Some(user) if act.user.is_none() => act.user = user,
                Some(user) => further_users.extend(user.map(|user| format!("{name}={user}"))),
                None => details.push(format!("{name}={value}")),
            }
        }
    }
    // For a command about a user, omit the other arguments: a folder's name could identify the user.
    let details = if act.user.is_some() { further_users } else { details };
    let host = Some(rustix::system::uname().nodename().to_string_lossy().into_owned());
    Act { from: host, detail: (!details.is_empty()).then(|| details.join(" ")), reason, ..act }
}

pub struct Recorder {
    /// `None` without the operator's certificate.
    nodes: Option<Nodes>,
    act: Act,
}

impl Recorder {
    pub async fn begin(config: &Config, act: Act) -> Self {
        let recorder = Self { nodes: Nodes::connect(config).ok(), act };
        recorder.record(Outcome::Begun).await;
        recorder
    }

    /// Records the command's end, and warns if a successful command could not be recorded.
    pub async fn end(mut self, config: &Config, outcome: Outcome) {
        // The command may have created the cluster.
        if outcome == Outcome::Ok && self.nodes.as_ref().is_some_and(|nodes| nodes.ids().next().is_none()) {
            self.nodes = complete(config.clone(), Passwords::Unneeded).await.and_then(|it| Nodes::connect(&it)).ok();
        }
        if !self.record(outcome).await && outcome == Outcome::Ok {
            eprintln!("tertuliactl: failed to record this command in the audit log: no node accepted the entry");
        }
        if let Some(nodes) = self.nodes {
            nodes.close().await;
        }
    }

    /// Returns whether a node accepted the entry.
    async fn record(&self, outcome: Outcome) -> bool {
        let Some(nodes) = &self.nodes else { return false };
        let note = call::audit::Note(stamp(Act { outcome, ..self.act.clone() }));
        let status = async |node| Ok::<_, CallError>((node, nodes.ask(node, call::Status, CALL_TIMEOUT).await?));
        let mut statuses: FuturesUnordered<_> = nodes.ids().map(status).collect();
        while let Some(answer) = statuses.next().await {
            let Ok((node, status)) = answer else { continue };
            // Skip nodes outside the cluster: they may never reach the log.
            if status.raft_members.iter().any(|member| member.node == node)
                && nodes.ask(node, note.clone(), CALL_TIMEOUT).await.is_ok()
            {
                return true;
            }
        }
        false
    }
}

#[cfg(test)]
mod tests {
    use clap::CommandFactory;

    use super::*;

    fn act(line: &str) -> Act {
        let command = crate::Arguments::command();
        act_of(&command, &command.clone().get_matches_from(line.split(' ')), None)
    }

    #[test]
    fn a_command_is_recorded_without_secrets_and_without_the_text_of_a_user_id() {
        let drain = act("tertuliactl store drain 2 --set stores.1.dsn=hunter2");
        assert_eq!((drain.action.as_str(), drain.detail.as_deref()), ("store drain", Some("store=2")));
        let export = act("tertuliactl user export ana@example.org --to exports/ana");
        assert_eq!((export.user, export.detail), (UserId::of_text("ana@example.org").ok(), None));
    }
}
