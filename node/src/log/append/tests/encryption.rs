//! The policy for encryption.

use serde_json::{Value, json};
use tertulia_runtime::config::ConversationsConfig;
use tertulia_wire::{Encrypted, MessageBody, Open, client::EncryptionPolicy, cluster::Mark, encode_message};

use super::*;
use crate::log::append::APP;

/// Ana's group with Bea, in a cluster with this policy.
fn group(encryption: EncryptionPolicy) -> Lane {
    let config = ConversationsConfig { encryption, ..Default::default() };
    let mut lane = Lane { log: log().configured(config), details: Details::default() };
    lane.made(append(GROUP, ANA, "create", Action::Create { name: "us".into(), users: vec![BEA] }));
    lane
}

fn is_taken(lane: &mut Lane, append: Append) -> bool {
    match lane.append(append).0 {
        Decision::Commit(_) => true,
        Decision::Refuse(Refusal::NotAllowed(_)) => false,
        other => panic!("{other:?}"),
    }
}

fn sets(lane: &mut Lane, sender: UserId, settings: Value) -> bool {
    let change = serde_json::from_value(json!({ "settings": settings })).unwrap();
    let authority = if sender == APP { Authority::App } else { Authority::Member };
    let update = append(GROUP, sender, &settings.to_string(), Action::Update(Open::new(change)));
    is_taken(lane, Append { authority, ..update })
}

fn plain() -> Bytes {
    encode_message(&MessageBody { content: Some("¡eso!".into()), ..MessageBody::default() })
}

fn sealed() -> Bytes {
    let [ciphertext, nonce, tag, key_version, algorithm] = ["x"; 5].map(str::to_owned);
    let encrypted = Some(Encrypted { ciphertext, nonce, tag, key_version, algorithm });
    encode_message(&MessageBody { encrypted, ..MessageBody::default() })
}

/// Whether Bea can send plain text, and whether she can send ciphertext.
fn takes(lane: &mut Lane, name: &str) -> [bool; 2] {
    [("plain", plain()), ("sealed", sealed())]
        .map(|(kind, body)| is_taken(lane, append(GROUP, BEA, &format!("{name} {kind}"), Action::Message { body })))
}

#[test]
fn the_clusters_encryption_policy_applies_until_the_back_end_overrides_it_for_a_conversation() {
    for (cluster, taken) in [
        (EncryptionPolicy::Unset, [true, false]),
        (EncryptionPolicy::Never, [true, false]),
        (EncryptionPolicy::Allowed, [true, false]),
        (EncryptionPolicy::Required, [false, true]),
    ] {
        let lane = &mut group(cluster);
        assert_eq!(takes(lane, "first"), taken, "{cluster:?}");
        assert!(!sets(lane, ANA, json!({ "encryption": "never" })), "not even the owner");
        assert!(sets(lane, APP, json!({ "encryption": "never" })));
        assert_eq!(takes(lane, "never"), [true, false]);
        assert!(!sets(lane, ANA, json!({ "encryption_on": true })));
        assert!(!sets(lane, APP, json!({ "encrypted": true })));
        assert!(sets(lane, APP, json!({ "encryption": "required" })));
        assert!(!sets(lane, APP, json!({ "encryption": "allowed" })));
        assert!(sets(lane, APP, json!({ "encryption": "unset" })));
        assert_eq!(takes(lane, "required"), [false, true]);
    }
}

#[test]
fn enabling_encryption_needs_permission_and_only_the_back_end_disables_it() {
    let lane = &mut group(EncryptionPolicy::Allowed);
    assert!(!sets(lane, BEA, json!({ "encryption_on": true })));
    assert!(sets(lane, ANA, json!({ "encryption_on": true })));
    assert_eq!(takes(lane, "on"), [false, true]);
    let relayed = append(GROUP, BEA, "relayed", Action::Message { body: plain() });
    assert!(is_taken(lane, Append { authority: Authority::App, ..relayed }), "a member does not stop the back end");
    assert!(!sets(lane, ANA, json!({ "encryption_on": false })));
    assert!(sets(lane, APP, json!({ "encryption_on": false, "locked": true })));
    assert_eq!(takes(lane, "off"), [true, false]);
    let first = Append { action: Action::Message { body: sealed() }, ..send(BEA, ANA, "direct", "") };
    assert!(is_taken(lane, first), "a direct conversation can begin encrypted");
}

#[test]
fn under_required_encryption_the_back_end_may_edit_in_plain_text_only_as_itself() {
    let lane = &mut group(EncryptionPolicy::Required);
    let by_app = |sender, action| Append { authority: Authority::App, ..append(GROUP, sender, "edit", action) };
    let note = Append { temp_id: "note".into(), ..by_app(APP, Action::Message { body: plain() }) };
    let message = event_of(&lane.made(note)).id;
    lane.knows_message(GROUP, message, APP, APP, 2);
    assert!(!is_taken(lane, by_app(ANA, Action::Edit { message, body: plain() })));
    assert!(is_taken(lane, by_app(APP, Action::Edit { message, body: plain() })));
}

#[test]
fn a_newcomers_receipt_covers_the_shared_history_only_if_it_is_not_encrypted() {
    for (settings, body, expected) in [
        (json!({ "history": "all" }), plain(), &[ANA, EVE][..]),
        (json!({ "history": "all", "encryption_on": true }), sealed(), &[EVE]),
        (json!({ "history": "all", "encrypted": true }), sealed(), &[EVE]),
    ] {
        let mut lane = group(EncryptionPolicy::Allowed);
        assert!(sets(&mut lane, APP, settings.clone()));
        lane.made(append(GROUP, ANA, "m", Action::Message { body }));
        lane.made(append(GROUP, ANA, "a", Action::Add { users: vec![EVE] }));
        let (delivered, read, cleared) = (Seq::ZERO, Seq::new(4), Seq::ZERO);
        let mark = Mark { conversation: GROUP, user: EVE, origin: None, delivered, read, cleared };
        let (_, draft) = lane.commit(vec![Request::Mark(mark)]);
        let notified = Vec::from_iter(recipients(&draft.entries[&SLOT][0]).into_iter().map(|(user, _)| user));
        assert_eq!(notified, expected, "{settings}");
    }
}
