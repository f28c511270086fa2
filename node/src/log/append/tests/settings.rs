//! Tests of settings: permissions, limits, and joining a group.

use std::assert_matches;

use serde_json::{Value, json};
use tertulia_wire::{
    Open,
    client::Invitation,
    limits::{INVITATIONS_MAX, PINS_MAX},
};
use xxhash_rust::xxh3::xxh3_64;

use super::*;

const CODE: &str = "0123456789abcdef";

fn update(sender: UserId, change: Value) -> Append {
    let temp_id = xxh3_64(change.to_string().as_bytes()).to_string();
    append(GROUP, sender, &temp_id, Action::Update(Open::new(serde_json::from_value(change).unwrap())))
}

fn invite(sender: UserId, code: &str, expires_at_ms: i64) -> Append {
    update(sender, json!({ "invite": { "code": code, "expires_at_ms": expires_at_ms } }))
}

fn join(sender: UserId, code: &str) -> Append {
    append(GROUP, sender, "join", Action::Join { code: Some(code.into()) })
}

/// Ana's group, in which Bea is a plain member who may add members and change settings.
fn group() -> Lane {
    let mut lane = Lane::new();
    lane.made(append(GROUP, ANA, "create", Action::Create { name: "us".into(), users: vec![BEA] }));
    lane.made(update(ANA, json!({ "settings": { "who_adds": "member", "who_changes": "member" } })));
    lane
}

#[test]
fn a_plain_member_changes_no_rules_and_withdraws_no_invitation_of_another() {
    let mut lane = group();
    lane.made(invite(ANA, CODE, NOW_MS + 1));
    lane.made(update(BEA, json!({ "settings": { "description": "ours" } })));
    for change in [json!({ "settings": { "open": true } }), json!({ "withdraw": Invitation::id_of(GROUP, CODE) })] {
        assert_matches!(lane.refusal(update(BEA, change)), Refusal::NotAllowed(_));
    }
}

#[test]
fn an_invitation_ends_when_it_expires_or_its_creator_is_removed() {
    let mut lane = group();
    assert_matches!(lane.refusal(invite(BEA, CODE, NOW_MS)), Refusal::Invalid(_));
    lane.made(invite(BEA, CODE, NOW_MS + 1));
    let late = Request::Append(Box::new(join(EVE, CODE)));
    let (_, draft) =
        lane.log.assign(&[(SLOT, &late)], &mut lane.details, Moment { now_ms: NOW_MS + 1, entropy: &mut || 5 });
    assert!(draft.batch.events.is_empty());
    lane.made(join(EVE, CODE));
    lane.made(append(GROUP, ANA, "remove", Action::Remove { users: vec![BEA] }));
    assert_eq!(lane.refusal(join(BEA, CODE)), Refusal::NotFound);
}

#[test]
fn an_update_beyond_a_limit_changes_nothing() {
    let mut lane = group();
    for number in 0..INVITATIONS_MAX {
        lane.made(invite(ANA, &format!("{CODE}{number}"), NOW_MS + 1));
    }
    assert_matches!(lane.refusal(invite(ANA, CODE, NOW_MS + 1)), Refusal::LimitReached(_));
    for id in (1..=PINS_MAX as u128).map(EventId::from_u128) {
        lane.knows_message(GROUP, id, ANA, BEA, 1);
        lane.made(update(ANA, json!({ "pin": id })));
    }
    let beyond = update(ANA, json!({ "pin": EventId::from_u128(99), "settings": { "open": true } }));
    assert_matches!(lane.refusal(beyond), Refusal::LimitReached(_));
    assert_eq!(lane.refusal(join(EVE, CODE)), Refusal::NotFound, "it is not open");
}
