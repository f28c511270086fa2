//! Scheduled messages in a real Postgres: their limits, their claims, and the fence.

use std::assert_matches;

use tertulia_node::store::StoreError;
use tertulia_test_support::Cluster;
use tertulia_wire::{
    Open,
    client::ErrorCode,
    cluster::{Action, Append, Authority, Refusal, ScheduleChange},
    limits::{SCHEDULED_BYTES, SCHEDULED_MAX},
};

use crate::store::{ANA, BEA, Owner, SLOT, pair, writer};

/// Message `number`, due at that millisecond.
fn set(number: u32, bytes: u32) -> ScheduleChange {
    let append = Append {
        conversation: pair().conversation_id(),
        direct_peer: Some(BEA),
        sender: ANA,
        authority: Authority::Member,
        origin: None,
        temp_id: number.to_string(),
        action: Action::Message { body: vec![1; bytes as usize].into() },
        facts: Open::default(),
    };
    ScheduleChange::Set { append, send_at_ms: number.into() }
}

fn cancel(number: u32) -> ScheduleChange {
    ScheduleChange::Cancel { user: ANA, conversation: pair().conversation_id(), temp_id: number.to_string() }
}

async fn change(owner: &mut Owner, change: ScheduleChange) -> Result<(), Refusal> {
    owner.lane.change_schedule((SLOT, owner.epoch), 0, &change).await.expect("it owns the slot")
}

#[tokio::test]
async fn scheduled_messages_have_count_and_byte_limits_and_cancelling_frees_quota() {
    let cluster = Cluster::builder().start_servers().await;
    let mut owner = Owner::take(&cluster, writer(1, 1), 1).await;
    for number in 0..SCHEDULED_MAX {
        change(&mut owner, set(number, 1)).await.unwrap();
    }
    for beyond in [set(SCHEDULED_MAX, 1), set(0, SCHEDULED_BYTES)] {
        assert_matches!(change(&mut owner, beyond).await, Err(Refusal::LimitReached(_)));
    }
    for possible in [set(0, 2), cancel(7), cancel(7), set(SCHEDULED_MAX, 1)] {
        change(&mut owner, possible).await.unwrap();
    }
    let listed = owner.store.schedule(SLOT, owner.epoch, ANA, None).await.unwrap();
    assert!(listed.iter().map(|it| it.send_at_ms).eq((0..=i64::from(SCHEDULED_MAX)).filter(|ms| *ms != 7)));
}

#[tokio::test]
async fn a_claimed_scheduled_message_cannot_be_changed_and_is_due_again_for_the_next_owner() {
    let cluster = Cluster::builder().start_servers().await;
    let mut old = Owner::take(&cluster, writer(1, 1), 1).await;
    change(&mut old, set(10, 1)).await.unwrap();
    assert_eq!(old.lane.claim_scheduled((SLOT, old.epoch), 9, 20).await.unwrap(), []);
    let claimed = old.lane.claim_scheduled((SLOT, old.epoch), 10, 20).await.unwrap();
    for too_late in [cancel(10), set(10, 2)] {
        assert_matches!(change(&mut old, too_late).await, Err(Refusal::NotAllowed(_)));
    }

    let mut new = Owner::take(&cluster, writer(2, 1), 2).await;
    let owned = (SLOT, new.epoch);
    assert_matches!(
        old.lane.settle_scheduled((SLOT, old.epoch), 11, &Vec::from_iter(&claimed)).await,
        Err(StoreError::SlotsFenced(_))
    );
    assert_eq!(new.store.next_scheduled(&[owned]).await.unwrap(), [Some(20)]);
    assert_eq!(new.lane.claim_scheduled(owned, 20, 30).await.unwrap(), claimed);
    new.lane.settle_scheduled(owned, 21, &Vec::from_iter(&claimed)).await.unwrap();
    assert_eq!(new.store.next_scheduled(&[owned]).await.unwrap(), [None]);

    let disable = "INSERT INTO profile (slot, user_id, own_name, shares_presence, disabled) SELECT slot, user_id, false, true, true FROM schedule";
    cluster.sql(1).await.batch_execute(disable).await.unwrap();
    change(&mut new, set(40, 1)).await.unwrap();
    assert_eq!(new.lane.claim_scheduled(owned, 40, 50).await.unwrap()[0].failed, Some(ErrorCode::Forbidden));
}
