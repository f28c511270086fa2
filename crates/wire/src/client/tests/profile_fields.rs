//! The stored form of a profile's open fields.

use tertulia_shard_map::{SanctionId, SignInId};

use super::*;
use crate::{
    Open, Renewal, SignIn, SignOuts,
    sanctions::{Sanction, SanctionKind, SanctionStep, Sanctions},
};

#[test]
fn profile_fields_match_their_golden_bytes_and_all_defaults_store_nothing() {
    let mut fields = Open::new(ProfileFields { who_adds_me: WhoAddsMe::Nobody, ..ProfileFields::default() });
    assert_eq!(fields.bytes().unwrap(), b"\x01\x82\xabwho_adds_me\xa6nobody\xa6custom\xa2{}");
    fields.change(|it| it.who_adds_me = WhoAddsMe::Everybody);
    assert_eq!(fields.bytes(), None);
}

#[test]
fn fields_of_a_later_release_are_passed_on() {
    let stored = &b"\x01\x82\xabwho_adds_me\xa6nobody\xa5later\x07"[..];
    let read = Open::<ProfileFields>::from_bytes(Some(stored)).unwrap();
    let sent: Open<ProfileFields> = rmp_serde::from_slice(&rmp_serde::to_vec(&read).unwrap()).unwrap();
    assert_eq!((sent.value().who_adds_me, sent.bytes()), (WhoAddsMe::Nobody, Some(stored)));
}

#[test]
fn a_sanction_matches_its_golden_bytes_and_round_trips() {
    let ban = Sanction {
        sanction_id: SanctionId::from_u128(1),
        kind: SanctionKind::SignIn,
        conversation_id: None,
        reason: "spam".to_owned(),
        imposed_at_ms: 10,
        until_ms: Some(20),
        lifted_at_ms: None,
    };
    let mut sanctions = Sanctions::default();
    sanctions.apply(&SanctionStep::Impose(ban.clone()));
    let fields = Open::new(ProfileFields { sanctions, ..ProfileFields::default() });
    let golden =
        b"\x01\x83\xa9sanctions\x91\x85\xabsanction_id\xc4\x10\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\x01\xa4kind\xa7sign_in\
        \xa6reason\xa4spam\xadimposed_at_ms\x0a\xa8until_ms\x14\xabwho_adds_me\xa9everybody\xa6custom\xa2{}";
    assert_eq!(fields.bytes().unwrap().escape_ascii().to_string(), golden.escape_ascii().to_string());
    let step = SanctionStep::Impose(ban);
    assert_eq!(rmp_serde::from_slice::<SanctionStep>(&rmp_serde::to_vec(&step).unwrap()).unwrap(), step);
}

#[test]
fn sign_outs_match_their_golden_bytes() {
    let sign_in = |id, at_ms, renewal| SignIn {
        id: SignInId::from_u128(id),
        began_at_ms: Some(at_ms),
        renewal,
        installation: None,
    };
    let mut sign_outs = SignOuts::default();
    sign_outs.cut_off(
        5,
        Some(sign_in(1, 2, Renewal::KeepsTime)),
        &[sign_in(3, 6, Renewal::KeepsNothing { expires_at_ms: 7 })],
    );
    let fields = Open::new(ProfileFields { sign_outs, ..ProfileFields::default() });
    let id = |last: u8| [&b"\xa2id\xc4\x10"[..], &[0; 15], &[last]].concat();
    let stored = [
        &b"\x01\x83\xa9sign_outs\x83\xa9cutoff_ms\x05\xa6spared\x83"[..],
        &id(1),
        b"\xabbegan_at_ms\x02\xa7renewal\xa9KeepsTime\xa7revoked\x91\x83",
        &id(3),
        b"\xa8cover_ms\x06\xa7ends_ms\x07\xabwho_adds_me\xa9everybody\xa6custom\xa2{}",
    ];
    assert_eq!(fields.bytes().unwrap(), stored.concat());
    assert_eq!(Open::from_bytes(fields.bytes()).unwrap(), fields);
}
