//! Reports in a real Postgres: their limits, their claims, the fence, and erasure.

use std::assert_matches;

use tertulia_node::store::{Case, Filed, Filing, Milestones, NewReport, Settled, StoreError};
use tertulia_shard_map::{ReportId, UserId};
use tertulia_test_support::Cluster;
use tertulia_wire::{
    Open,
    cluster::{Refusal, Resolve},
    limits::REPORTS_OPEN_MAX,
    reports::{Evidence, Particulars, ReportKind, ReportOutcome, ReportRecord},
};

use crate::store::{ANA, BEA, Owner, SLOT, event, writer};

const CARO: UserId = UserId::from_u128(3);

fn id(number: u32) -> ReportId {
    ReportId::from_u128(number.into())
}

/// Files a report whose evidence has one message from each of three users.
async fn file(owner: &mut Owner, number: u32, kind: ReportKind, user: UserId, subject: UserId) -> Result<(), Refusal> {
    let by = |(seq, sender)| tertulia_wire::EventRecord { sender, ..event(seq).record };
    let evidence = Evidence {
        messages: (1..).zip([ANA, BEA, CARO]).map(by).collect(),
        particulars: Open::new(Particulars { user_name: Some("a name".into()), ..Particulars::default() }),
    };
    let (reason, comment) = ("spam".to_owned(), Some("a comment".to_owned()));
    let report = NewReport { kind, subject: Some(subject), message: None, reason, verified: true, comment, evidence };
    let filing = Filing { id: id(number), user, conversation: None, payload_hash: 1, what: Filed::Report(report) };
    owner.lane.file_report((SLOT, owner.epoch), 10, &filing).await.expect("it owns the slot")
}

async fn resolve(owner: &mut Owner, number: u32, now_ms: i64, outcome: ReportOutcome) {
    let resolve = Resolve { report: id(number), outcome, note: None, by: "staff:1".into() };
    owner.lane.resolve_report((SLOT, owner.epoch), now_ms, &resolve, 1_000).await.expect("it owns the slot");
}

async fn read(owner: &Owner, number: u32) -> ReportRecord {
    match owner.store.case(SLOT, owner.epoch, id(number)).await.expect("it owns the slot") {
        Some((Case::Report(report), _)) => *report,
        other => panic!("{other:?}"),
    }
}

#[tokio::test]
async fn open_reports_are_limited_per_user_and_erasure_keeps_others_content() {
    let cluster = Cluster::builder().start_servers().await;
    let mut owner = Owner::take(&cluster, writer(1, 1), 1).await;
    for number in 0..REPORTS_OPEN_MAX {
        file(&mut owner, number, ReportKind::User, ANA, BEA).await.unwrap();
    }
    assert_matches!(file(&mut owner, 200, ReportKind::User, ANA, BEA).await, Err(Refusal::LimitReached(_)));
    file(&mut owner, 0, ReportKind::User, ANA, BEA).await.expect("a retry");
    file(&mut owner, 201, ReportKind::Held, ANA, ANA).await.expect("counted apart");
    file(&mut owner, 202, ReportKind::User, BEA, ANA).await.unwrap();
    file(&mut owner, 203, ReportKind::User, BEA, CARO).await.unwrap();
    resolve(&mut owner, 1, 20, ReportOutcome::Dismissed).await;
    file(&mut owner, 200, ReportKind::User, ANA, BEA).await.expect("there is room again");

    let sql = cluster.sql(1).await;
    let erase = "SELECT erase_from_reports(5, '00000000-0000-0000-0000-000000000001')";
    for changed in [104, 0] {
        assert_eq!(sql.query_one(erase, &[]).await.unwrap().get::<_, i64>(0), changed);
    }
    for (number, comment) in [(0, None), (203, Some("a comment"))] {
        let report = read(&owner, number).await;
        assert_eq!(report.comment.as_deref(), comment);
        assert!(report.evidence.unwrap().messages.iter().map(|it| it.sender).eq([BEA, CARO]));
    }
    assert_eq!(owner.store.case(SLOT, owner.epoch, id(201)).await.unwrap().unwrap().1, 0, "the hash of its payload");
    let (about, held) = (read(&owner, 202).await, read(&owner, 201).await);
    assert_eq!((about.comment, about.evidence, held.evidence), (None, None, None));
    assert_eq!(held.summary.resolution.unwrap().outcome, ReportOutcome::Discarded);
}

#[tokio::test]
async fn a_report_stays_due_until_settled_and_a_concurrent_resolution_is_kept() {
    let cluster = Cluster::builder().start_servers().await;
    let mut old = Owner::take(&cluster, writer(1, 1), 1).await;
    file(&mut old, 1, ReportKind::User, ANA, BEA).await.unwrap();
    let (filed, ended) = (Milestones { filed: true, ended: false }, Milestones { filed: false, ended: true });
    let sent = |sent| Settled { id: id(1), sent, end: None, progress: None, next_ms: 500 };
    assert_eq!(old.lane.claim_reports((SLOT, old.epoch), 10, 20).await.unwrap()[0].unsent, filed);

    let mut new = Owner::take(&cluster, writer(2, 1), 2).await;
    let owned = (SLOT, new.epoch);
    let late = old.lane.settle_report((SLOT, old.epoch), 11, 20, &sent(filed)).await;
    assert_matches!(late, Err(StoreError::SlotsFenced(_)));
    assert_eq!(new.lane.claim_reports(owned, 20, 30).await.unwrap()[0].unsent, filed);
    resolve(&mut new, 1, 21, ReportOutcome::Actioned).await;
    resolve(&mut new, 1, 22, ReportOutcome::Dismissed).await;
    new.lane.settle_report(owned, 23, 30, &sent(filed)).await.unwrap();
    assert_eq!(new.lane.claim_reports(owned, 24, 40).await.unwrap()[0].unsent, ended);
    new.lane.settle_report(owned, 25, 40, &sent(ended)).await.unwrap();

    assert_eq!(new.store.next_reports_due(&[owned]).await.unwrap(), [Some(1_000)], "the end of the evidence");
    let kept = read(&new, 1).await;
    assert!(kept.evidence.is_some() && kept.summary.resolution.unwrap().outcome == ReportOutcome::Actioned);
    assert_eq!(new.lane.claim_reports(owned, 1_000, 2_000).await.unwrap().len(), 1);
    new.lane.settle_report(owned, 1_001, 2_000, &sent(Milestones::default())).await.unwrap();
    assert_eq!(read(&new, 1).await.evidence, None);
    assert_eq!(new.store.next_reports_due(&[owned]).await.unwrap(), [None]);
}
