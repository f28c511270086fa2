//! Takes what processes say about themselves, and tells routers where the others are.

use tertulia_connect::has_password;
use tertulia_runtime::{
    PeerName,
    rpc::{Connection, Responder},
};
use tertulia_shard_map::{Change, StoreLocation, TopologyChange};
use tertulia_wire::{
    Trace,
    cluster::{Answer, ProcessAnswer, ProcessCall, Refusal},
};

use super::NodeService;
use crate::clock;

impl NodeService {
    pub(super) fn process_call(&self, from: &Connection, trace: Option<Trace>, call: ProcessCall, reply: Responder) {
        if !call.is_within_limits() {
            return reply.refuse(Refusal::Invalid("the report is too large".to_owned()));
        }
        let (shared, answer) = (self.shared.clone(), |answer| reply.send(Answer::Processes(Box::new(answer))));
        match call {
            ProcessCall::Report(report) => {
                if let (PeerName::Node(node), Some(address)) = (from.peer(), &report.address) {
                    shared.raft.found_at(node, address);
                }
                shared.directory.reported(from, report);
                answer(ProcessAnswer::Report);
            }
            ProcessCall::Findings(checks) => {
                shared.directory.found(from, checks);
                answer(ProcessAnswer::Report);
            }
            ProcessCall::Routers => {
                let routers = shared.directory.listings().into_iter().filter_map(|(name, listing)| match name {
                    PeerName::Router(id) => Some((id, listing.report.address?)),
                    _ => None,
                });
                answer(ProcessAnswer::Routers(routers.collect()));
            }
            ProcessCall::Check(scope) => {
                self.spawn(trace, async move { answer(ProcessAnswer::Checks(shared.check(scope).await)) });
            }
            ProcessCall::CheckLocation { store, location } => {
                self.spawn(trace, async move {
                    answer(ProcessAnswer::Checks(shared.check_location(store, &location).await))
                });
            }
        }
    }
}

/// Every process gets the map, and Raft's log keeps what was ever in it.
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
        Err(error) => Err(Refusal::Invalid(clock::chain(&error).to_string())),
    })
}
