//! Receives processes' reports about themselves, and gives routers the addresses of the others.

use std::collections::BTreeMap;

use tertulia_connect::has_password;
use tertulia_runtime::{
    PeerName,
    config::Teams,
    rpc::{Connection, Responder},
};
use tertulia_shard_map::{Change, StoreLocation, TopologyChange};
use tertulia_wire::{
    Trace,
    cluster::{
        CallReply, ProcessCall, ProcessEntry, ProcessFacts, ProcessReply, RecoveredState, Refusal,
        call::{Request as _, processes::PlanRecovery},
    },
};

use super::{NodeService, Shared};
use crate::{cluster::directory::Listing, errors};

impl NodeService {
    pub(super) fn process_call(&self, from: &Connection, trace: Option<Trace>, call: ProcessCall, reply: Responder) {
        if !call.is_within_limits() {
            return reply.refuse(Refusal::Invalid("the report is too large".to_owned()));
        }
        let (shared, answer) =
            (self.shared.clone(), |reply: Responder, it| reply.send(CallReply::Processes(Box::new(it))));
        match call {
            ProcessCall::Report(report) => {
                if let (PeerName::Node(node), Some(address)) = (from.peer(), &report.address) {
                    shared.raft.found_at(node, address);
                }
                shared.directory.reported(from, report);
                answer(reply, ProcessReply::Report);
            }
            ProcessCall::Findings(checks) => {
                shared.directory.found(from, checks);
                answer(reply, ProcessReply::Report);
            }
            ProcessCall::Routers => {
                let routers = shared.directory.listings().into_iter().filter_map(|(name, listing)| match name {
                    PeerName::Router(id) => Some((id, listing.report.address?)),
                    _ => None,
                });
                answer(reply, ProcessReply::Routers(routers.collect()));
            }
            ProcessCall::Check(scope) => {
                self.spawn(trace, async move { answer(reply, ProcessReply::Checks(shared.check(scope).await)) });
            }
            ProcessCall::CheckLocation { store, location } => {
                self.spawn(trace, async move {
                    answer(reply, ProcessReply::Checks(shared.check_location(store, &location).await))
                });
            }
            ProcessCall::Facts(facts) => {
                shared.directory.described(from, facts);
                if shared.may_ignore_teams(from) {
                    tracing::warn!(router = %from.peer(), "refusing sign-ins: set `{}` on this router", Teams::KEY);
                }
                answer(reply, ProcessReply::Report);
            }
            ProcessCall::Describe { with_others } => {
                self.spawn(
                    trace,
                    async move { answer(reply, ProcessReply::Processes(shared.describe(with_others).await)) },
                );
            }
            ProcessCall::Monitor => answer(reply, ProcessReply::Monitor(shared.monitor.state())),
            ProcessCall::PlanRecovery { survivors } => self.spawn(trace, async move {
                let planned = shared.plan_recovery(&survivors).await;
                reply.send(planned.map_or_else(CallReply::Refused, PlanRecovery::answer));
            }),
            ProcessCall::Recover(state) => self.spawn(trace, async move {
                reply.send(shared.recover(*state).await.map_or_else(CallReply::Refused, RecoveredState::answer));
            }),
        }
    }
}

impl Shared {
    /// Whether there are teams, and this is a router that is not known to keep them apart.
    pub(super) fn may_ignore_teams(&self, from: &Connection) -> bool {
        self.config.conversations.teams.are_on()
            && matches!(from.peer(), PeerName::Router(_))
            && self.directory.setting(from, Teams::KEY).is_none_or(|teams| teams == Teams::Off.as_str())
    }

    pub(super) async fn describe(&self, with_others: bool) -> Vec<ProcessEntry> {
        let sessions = Some(self.mailboxes.sessions());
        let mut own = ProcessFacts { sessions, ..self.setup.facts(&self.config, &self.endpoint) };
        own.troubles.extend(self.refused_writes().into_iter().chain(self.losses.check()));
        let others = async { if with_others { self.directory.ask_for_facts().await } else { BTreeMap::new() } };
        let (own, mut facts) = tokio::join!(self.redis.add_location(own), others);
        let own =
            ProcessEntry { name: self.setup.name().to_string(), report: self.setup.report.clone(), facts: Some(own) };
        let listed =
            self.directory.listings().into_iter().filter(|(name, _)| with_others && !matches!(name, PeerName::Node(_)));
        let entry = |(name, listing): (PeerName, Listing)| ProcessEntry {
            name: name.to_string(),
            report: listing.report,
            facts: facts.remove(&name).flatten(),
        };
        std::iter::once(own).chain(listed.map(entry)).collect()
    }
}

/// Refuses a store location that contains a password: the map goes to every process, and stays in the Raft log.
pub fn refuse_passwords(change: &Change) -> Result<(), Refusal> {
    let Change::Topology(change) = change else { return Ok(()) };
    match &**change {
        TopologyChange::AddStore { location, .. } | TopologyChange::SetStoreLocation { location, .. } => {
            refuse_password_in(location)
        }
        _ => Ok(()),
    }
}

pub fn refuse_password_in(location: &StoreLocation) -> Result<(), Refusal> {
    [&location.dsn].into_iter().chain(&location.replication_dsn).try_for_each(|dsn| match has_password(dsn) {
        Ok(false) => Ok(()),
        Ok(true) => {
            Err(Refusal::Invalid("a DSN in the shard map must have no password: use --password-secret".to_owned()))
        }
        Err(error) => Err(Refusal::Invalid(errors::chain(&error).to_string())),
    })
}
