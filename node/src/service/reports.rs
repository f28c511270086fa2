//! Handles calls about reports, held messages and removals, and users' `report:create`.

use std::{cmp::Reverse, sync::Arc};

use futures_util::future::try_join_all;
use tertulia_runtime::{PeerName, clock, rpc::Responder};
use tertulia_shard_map::{ReportId, Slot, StoreId};
use tertulia_wire::{
    Trace,
    client::{CreateReport, Reply, ReportTarget, Reported},
    cluster::{
        Append, CallReply, Refusal, Remove, ReportCall, ReportOrder, ReportPosition, ReportReply, ReportsRead, Resolve,
    },
    reports::{ReportRecord, ReportSummary},
};
use xxhash_rust::xxh3::xxh3_64;

use super::{NodeService, Shared, relayed::CommandCaller};
use crate::{
    cluster::slots::Serving,
    features::reports::{ReportWrite, evidence},
    log::append::{check, payload_hash},
    metrics as names,
    store::{Case, Filed, Filing, StoreError},
};

const DAY_MS: i64 = 86_400_000;
const PAGE_MAX: u32 = 200;
/// The most slots per query, because a query locks each one's partition and indexes.
const SLOTS_LISTED_AT_ONCE: usize = 128;

/// Access to the reports in one slot that this node serves.
struct SlotReports {
    shared: Arc<Shared>,
    slot: Slot,
    serving: Serving,
}

impl NodeService {
    pub(super) fn reports_call(&self, from: PeerName, trace: Option<Trace>, call: ReportCall, reply: Responder) {
        match self.slot(|map| call.slot(map.slot_count())) {
            Ok((slot, serving)) => self.read_for(from, serving, trace, reply, |shared| async move {
                Ok(CallReply::Reports(Box::new(SlotReports { shared, slot, serving }.answer(call).await?)))
            }),
            Err(refusal) => reply.refuse(refusal),
        }
    }
}

impl CommandCaller {
    pub(super) async fn create_report(&self, command: CreateReport) -> Result<Reply, Refusal> {
        let target = command.target().map_err(|error| Refusal::Invalid(error.message))?;
        let reports = SlotReports { shared: self.shared.clone(), slot: self.slot, serving: self.serving };
        let (user, id) = (self.user, ReportId::derived(self.user, &[b"report ", command.temp_id.as_bytes()].concat()));
        // The disclosure of an encrypted message is not hashed, because a retrying client may no longer be able to
        // produce it.
        let payload_hash = hash(&(target, command.reason, &command.comment));
        if reports.earlier(id, payload_hash).await?.is_none() {
            let target = self.with_keyed_conversation(target).await?;
            let (report, conversation) = evidence::of_report(&self.shared.peers, user, target, command).await?;
            reports.file(Filing { id, user, conversation, payload_hash, what: Filed::Report(report) }).await?;
        }
        Ok(Reply::Reported(Reported { report_id: id }))
    }

    /// The evidence against a user is from the newest direct conversation with them, which may have a key.
    async fn with_keyed_conversation(&self, target: ReportTarget) -> Result<ReportTarget, Refusal> {
        let ReportTarget::User { user, conversation: None } = target else { return Ok(target) };
        let store = self.shared.store(self.serving)?;
        let found = store.candidates((self.slot, self.serving.epoch), self.user, &[user]).await;
        let newest = found.map_err(|error| self.shared.refusal(&error))?.into_iter().find(|it| it.peer == Some(user));
        Ok(ReportTarget::User { user, conversation: newest.filter(|it| it.has_key).map(|it| it.conversation) })
    }
}

fn hash(payload: &impl serde::Serialize) -> i64 {
    xxh3_64(&rmp_serde::to_vec(payload).expect("plain fields always encode into memory")) as i64
}

impl SlotReports {
    async fn answer(&self, call: ReportCall) -> Result<ReportReply, Refusal> {
        let (store, slot, epoch) = (self.shared.store(self.serving)?, self.slot, self.serving.epoch);
        let refusal = |error| self.shared.refusal(&error);
        match call {
            ReportCall::Hold { append, rule } => self.hold(append, rule).await.map(ReportReply::Summary),
            ReportCall::List(read) => self.list(read).await,
            ReportCall::Get(id) => self.report(id).await.map(ReportReply::Report),
            ReportCall::Resolve(resolve) => self.resolve(resolve).await.map(ReportReply::Summary),
            ReportCall::Remove(remove) => self.remove(remove).await,
            ReportCall::Removals(user) => {
                store.removals(slot, epoch, user).await.map(ReportReply::Removals).map_err(refusal)
            }
            ReportCall::Written(read) => {
                store.written(slot, epoch, &read).await.map(ReportReply::Written).map_err(refusal)
            }
        }
    }

    async fn case(&self, id: ReportId) -> Result<Option<(Case, i64)>, Refusal> {
        let found = self.shared.store(self.serving)?.case(self.slot, self.serving.epoch, id).await;
        found.map_err(|error| self.shared.refusal(&error))
    }

    /// The report that an earlier attempt filed, if any. A retry returns it even if the evidence is no longer
    /// available.
    async fn earlier(&self, id: ReportId, payload_hash: i64) -> Result<Option<Case>, Refusal> {
        match self.case(id).await? {
            Some((_, filed)) if filed != payload_hash => Err(Refusal::Conflict),
            found => Ok(found.map(|(case, _)| case)),
        }
    }

    async fn report(&self, id: ReportId) -> Result<ReportRecord, Refusal> {
        match self.case(id).await? {
            Some((Case::Report(report), _)) => Ok(*report),
            _ => Err(Refusal::NotFound),
        }
    }

    async fn file(&self, filing: Filing) -> Result<(), Refusal> {
        let kind = if let Filed::Report(report) = &filing.what { Some(report.kind) } else { None };
        self.shared.reports.write(self.slot, self.serving, ReportWrite::File(Box::new(filing))).await?;
        if let Some(kind) = kind {
            metrics::counter!(names::REPORTS_FILED_TOTAL, "kind" => kind.as_str()).increment(1);
        }
        Ok(())
    }

    async fn hold(&self, append: Append, rule: String) -> Result<ReportSummary, Refusal> {
        check(&append)?;
        let (user, conversation, payload_hash) = (append.sender, append.conversation, payload_hash(&append));
        let id = ReportId::derived(user, &[b"held ", &conversation.to_bytes()[..], append.temp_id.as_bytes()].concat());
        if self.earlier(id, payload_hash).await?.is_none() {
            let what = Filed::Report(evidence::of_held(&self.shared.peers, append, rule).await?);
            self.file(Filing { id, user, conversation: Some(conversation), payload_hash, what }).await?;
        }
        Ok(self.report(id).await?.summary)
    }

    async fn resolve(&self, resolve: Resolve) -> Result<ReportSummary, Refusal> {
        let Resolve { report: id, outcome, .. } = resolve;
        let mut summary = self.report(id).await?.summary;
        if !outcome.fits(summary.kind) {
            let why =
                "`outcome`: expected `released` or `discarded` for a held message, else `actioned` or `dismissed`";
            return Err(Refusal::Invalid(why.into()));
        }
        if summary.resolution.is_none() {
            let evidence_until_ms =
                clock::unix_ms() + i64::from(self.shared.config.reports.evidence_keep_days) * DAY_MS;
            self.shared
                .reports
                .write(self.slot, self.serving, ReportWrite::Resolve { resolve, evidence_until_ms })
                .await?;
            summary = self.report(id).await?.summary;
        }
        match summary.resolution.as_ref().ok_or(Refusal::Internal)?.outcome {
            first if first == outcome => Ok(summary),
            first => Err(Refusal::NoChange(format!("the report is already resolved as `{}`", first.as_str()))),
        }
    }

    async fn remove(&self, remove: Remove) -> Result<ReportReply, Refusal> {
        let Remove { user, temp_id, conversation, since_ms, by } = remove;
        let id = ReportId::derived(user, &[b"removal ", temp_id.as_bytes()].concat());
        let payload_hash = hash(&(conversation, since_ms));
        self.file(Filing { id, user, conversation, payload_hash, what: Filed::Removal { since_ms, by } }).await?;
        match self.case(id).await? {
            Some((Case::Removal { removal, .. }, _)) => Ok(ReportReply::Removal(removal)),
            _ => Err(Refusal::Internal),
        }
    }

    /// Merges the first reports of every slot, read from all stores at the same time. A page is complete, or refused.
    async fn list(&self, read: ReportsRead) -> Result<ReportReply, Refusal> {
        let map = self.shared.map.borrow().clone().ok_or(Refusal::NotInitialised)?;
        let limit = read.limit.clamp(1, PAGE_MAX) as usize;
        let read = ReportsRead { limit: limit as u32 + 1, ..read };
        let held = |(id, _)| (id, map.held_by(id).map(|(slot, _)| slot).collect());
        let stores: Vec<(StoreId, Vec<Slot>)> = map.stores().map(held).collect();
        let of_store = |(id, slots): (StoreId, Vec<Slot>)| async move {
            let mut found = Vec::new();
            for slots in slots.chunks(SLOTS_LISTED_AT_ONCE) {
                let store = self.shared.stores.get(&id).ok_or(StoreError::Unavailable(None))?;
                found.extend(store.list_reports(slots, &read).await?);
                keep_first(&mut found, &read);
            }
            Ok::<_, StoreError>(found)
        };
        let found = try_join_all(stores.into_iter().map(of_store)).await.map_err(|error| match error {
            StoreError::SlotsFenced(_) => Refusal::NotServing,
            error => self.shared.refusal(&error),
        })?;
        let mut reports = found.concat();
        keep_first(&mut reports, &read);
        let has_more = reports.len() > limit;
        reports.truncate(limit);
        Ok(ReportReply::Page { reports, has_more })
    }
}

fn keep_first(reports: &mut Vec<ReportSummary>, read: &ReportsRead) {
    match read.order {
        ReportOrder::Oldest => reports.sort_by_key(|it| ReportPosition::from(it)),
        ReportOrder::Newest => reports.sort_by_key(|it| Reverse(ReportPosition::from(it))),
    }
    reports.truncate(read.limit as usize);
}
