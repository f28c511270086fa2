use super::*;

/// Texts and the ULIDs of their ids, computed with Python's `hashlib`.
const GOLDEN: [(&str, &str); 5] = [
    ("42", "5CFBYFH4AJ91RAB2B0JQHDQ72J"),
    ("ana@example.org", "5N8PJEF0N4MW8KFG3G7480ZVDC"),
    ("550e8400-e29b-41d4-a716-446655440000", "5YXYA07NA5JGJSX3T437ZW6XYD"),
    ("José Ñ/1,2", "6QMG167C5FZF1KTM981MAABWJC"),
    ("7ZZZZZZZZZZZZZZZZZZZZZZZZZ", "5MDBHPSH2R78SMHF2FFPXV2TKV"),
];

#[test]
fn external_ids_map_to_golden_user_ids_and_round_trip_unchanged() {
    for (text, ulid) in GOLDEN {
        let user: UserId = serde_json::from_value(text.into()).unwrap();
        assert_eq!(user.to_string(), ulid, "{text}");
        assert!(user.is_mapped());
        assert_eq!(serde_json::to_value(user).unwrap(), text);
        assert_eq!(rmp_serde::to_vec(&user).unwrap()[2..], user.to_bytes());
    }
    assert_ne!(UserId::of_text("Ana"), UserId::of_text("ana"));
}

#[test]
fn a_ulid_is_its_own_id_in_either_case() {
    let ulid = "01ARZ3NDEKTSV4RRFFQ69G5FAV";
    for text in [ulid.to_owned(), ulid.to_lowercase()] {
        let user = UserId::of_text(&text).unwrap();
        assert_eq!((user.is_mapped(), user.text().as_str()), (false, ulid));
    }
}

#[test]
fn an_invalid_external_id_is_rejected_with_a_specific_error() {
    assert!(UserId::of_text(&"é".repeat(64)).is_ok());
    assert_eq!(UserId::of_text(&format!("{}x", "é".repeat(64))), Err(InvalidExternalId::Length));
    assert_eq!(UserId::of_text(""), Err(InvalidExternalId::Length));
    for text in ["a\0b", "a\n", "\u{1b}[2J", "\u{85}"] {
        assert_eq!(UserId::of_text(text), Err(InvalidExternalId::ControlCharacter), "{text:?}");
    }
}

#[test]
fn a_user_id_with_unknown_external_text_is_reported_and_still_round_trips() {
    let (unknown, known) = (UserId::from_u128(u128::MAX - 7), UserId::of_text("known").unwrap());
    known.confirm_text();
    let (json, missing) = with_missing_texts(|| serde_json::to_string(&[unknown, known, unknown]).unwrap());
    assert_eq!(missing, [unknown]);
    assert_eq!(serde_json::from_str::<[UserId; 3]>(&json).unwrap(), [unknown, known, unknown]);
}

#[test]
fn an_external_id_cannot_be_chosen_to_collide_with_another_users_id() {
    let victim = UserId::of_text("victim@example.org").unwrap();
    assert_ne!(UserId::of_text(&victim.to_string()), Ok(victim));
    assert_eq!(UserId::of_text(&victim.stand_in()), Err(InvalidExternalId::Reserved));
}

#[test]
fn an_unconfirmed_text_is_written_only_for_the_request_that_named_it() {
    let (mut own, mut other) = (NamedTexts::default(), NamedTexts::default());
    let user = own.scope(|| UserId::named("erased@example.org").unwrap());
    other.scope(|| UserId::named(&user.pseudonym()).unwrap());
    let write = || with_missing_texts(|| user.text());
    assert_eq!(own.scope(write), ("erased@example.org".to_owned(), vec![]));
    assert_eq!(write(), (user.pseudonym(), vec![user]));
    assert_eq!(other.scope(|| user.text()), user.pseudonym());

    user.confirm_text();
    assert_eq!(other.scope(write), ("erased@example.org".to_owned(), vec![]));
    user.forget_text();
    UserId::named("erased@example.org").unwrap();
    assert_eq!(write().1, [user]);
}
