//! Encrypted conversations, safety numbers and the key backup.

use tertulia_client::{Authorship, DeviceAddress, DeviceState, KeyDeviceId, KnownDevice, Verification};

use super::*;

const NUMBER: &str = "00001 00002 00003 00004 00005 00006 00007 00008 00009 00010 00011 00012";
const RECOVERY_KEY: &str = "AAAA-BBBB-CCCC-DDDD-EEEE-FFFF-GGGG-HHHH-JJJJ-KKKK-MMMM-NNNN-PPPP-QQQQ";

fn encrypted(place: u64, sender: UserId, text: &str) -> Message {
    Message { decrypt_state: DecryptState::Decrypted, ..text_message(place, sender, text) }
}

fn encrypting(messages: &[Message]) -> ConversationSummary {
    ConversationSummary { encrypts: true, ..summary(direct(), messages, 0) }
}

fn device(id: u128, name: Option<&str>, state: DeviceState) -> KnownDevice {
    KnownDevice {
        address: DeviceAddress { user: BRUNO, device: KeyDeviceId::from_u128(id) },
        name: name.map(str::to_owned),
        identity_key: "i".into(),
        signing_key: "s".into(),
        state,
        seen_at_ms: NOW_MS,
    }
}

fn identity(verification: Verification) -> RequestResult {
    let devices = vec![device(1, Some("bruno's laptop"), DeviceState::Known), device(2, None, DeviceState::Refused)];
    RequestResult::Identity(Box::new(Identity {
        user: BRUNO,
        number: Some(NUMBER.into()),
        verification,
        devices,
        verified: Vec::new(),
    }))
}

#[test]
fn an_encrypted_conversation_is_labelled_and_flags_unencrypted_messages() {
    let messages =
        vec![text_message(1, BRUNO, "before"), encrypted(2, ANA, "a secret"), text_message(3, BRUNO, "who says this?")];
    let mut rig = Rig::chatting(80, 17, messages.clone());
    assert!(!rig.shows("encrypted"), "{:#?}", rig.screen());
    assert_eq!(
        rig.enters("/encrypt on"),
        [Effect::Encrypt { conversation: direct(), peer: Some(BRUNO), encrypts: true }]
    );
    rig.feed(Event::Answered(RequestResult::Encrypts { conversation: direct(), encrypts: true }));
    assert!(rig.shows("encrypted from now on") && matches!(rig.done().as_slice(), [Effect::ReadPage { .. }]));
    rig.page_of(encrypting(&messages), messages, Vec::new());
    rig.wait(10_000);
    rig.assert_shows(&[
        " Tertulia  ana                                                         ● online",
        "▌ bruno           13:50 │ bruno  encrypted",
        "▌ who says this?        │───────────────────────────────────────────────────────",
        "                        │",
        "                        │            ──────────── Today ────────────",
        "                        │",
        "                        │ bruno",
        "                        │   before not encrypted                        13:50",
        "                        │",
        "                        │ you",
        "                        │   a secret                                   *13:50 ✓",
        "                        │",
        "                        │ bruno",
        "                        │   who says this? not encrypted                13:50",
        "                        │──────────────────────────────────────── * encrypted ──",
        "                        │ › write an encrypted message, or / for commands",
        " ⏎ send  ↑ choose a message  F1 help  Esc list  ^F search  Alt-⏎ new line",
    ]);
    let style_of = |rig: &Rig, words: &str, row: usize| {
        let mut terminal = Terminal::new(TestBackend::new(80, 17)).unwrap();
        terminal.draw(|frame| crate::view::draw(&rig.app, frame)).unwrap();
        let buffer = terminal.backend().buffer().clone();
        let cells: Vec<String> = (0..80).map(|x| buffer[(x, row as u16)].symbol().to_owned()).collect();
        let x = (0..80).find(|x| cells[*x..].concat().starts_with(words)).expect("it is there");
        buffer[(x as u16, row as u16)].style()
    };
    let (before, after) = (style_of(&rig, "not encrypted", 7), style_of(&rig, "not encrypted", 13));
    assert!(before.fg != after.fg, "what came after the first secret stands out: {before:?} {after:?}");
    assert_eq!(
        rig.enters("/encrypt off"),
        [Effect::Encrypt { conversation: direct(), peer: Some(BRUNO), encrypts: false }]
    );
    assert!(rig.enters("/encrypt maybe").is_empty() && rig.shows("/encrypt [on|off]"));
}

#[test]
fn encryption_indicators_fit_in_forty_columns() {
    let messages = vec![encrypted(1, BRUNO, "hola"), encrypted(2, ANA, "a secret")];
    let mut rig = Rig::chatting(40, 10, messages.clone());
    rig.page_of(encrypting(&messages), messages, Vec::new());
    rig.feed(Event::Answered(RequestResult::Verifications(vec![(BRUNO, Verification::Verified)])));
    rig.assert_shows(&[
        " Tertulia  ana                 ● online",
        " bruno  encrypted, verified",
        "────────────────────────────────────────",
        "   hola                              *",
        "",
        " you  13:50",
        "   a secret                          *✓",
        "───────────────────────── * encrypted ──",
        " › write an encrypted message, or / fo…",
        " ⏎ send  ↑ choose a message  F1 help",
    ]);
}

#[test]
fn a_safety_number_can_be_verified_and_unverified() {
    let mut rig = Rig::chatting(80, 24, vec![text_message(1, BRUNO, "hola")]);
    assert_eq!(rig.enters("/verify"), [Effect::Identify(BRUNO)]);
    rig.feed(Event::Answered(identity(Verification::Unverified)));
    for words in [
        "safety number with bruno",
        "Not verified",
        "00001 00002 00003 00004",
        "00009 00010 00011 00012",
        "bruno's laptop (000001)  since 2026-11-28 14:00",
        "refused: its keys have changed",
        " v they are the same  Esc close",
    ] {
        assert!(rig.shows(words), "{words}: {:#?}", rig.screen());
    }
    rig.types("w");
    assert!(rig.done().is_empty(), "there is nothing to take back");
    rig.types("v");
    assert_eq!(rig.done(), [Effect::Verify { user: BRUNO, number: NUMBER.into() }]);
    rig.feed(Event::Answered(RequestResult::Verifications(vec![(BRUNO, Verification::Verified)])));
    assert!(rig.shows("Verified: you have compared it") && rig.shows("w undo verification"));
    rig.types("vw");
    assert_eq!(rig.done(), [Effect::Unverify(BRUNO)]);
    rig.key(KeyCode::Esc);
    assert!(!rig.shows("safety number"));
    assert_eq!(rig.enters("/verify carla"), [Effect::IdentifyNamed("carla".into())]);
}

#[test]
fn a_changed_safety_number_shows_a_warning_until_it_is_verified_again() {
    let mut rig = Rig::chatting(80, 24, vec![text_message(1, BRUNO, "hola")]);
    rig.feed(Event::Client(ClientEvent::Unverified(BRUNO)));
    assert_eq!(rig.done(), [Effect::ReadVerifications(vec![BRUNO])]);
    rig.feed(Event::Answered(RequestResult::Verifications(vec![(BRUNO, Verification::Changed)])));
    rig.wait(60_000);
    assert!(rig.shows("│ ! the safety number has changed: /verify"), "{:#?}", rig.screen());
    rig.enters("/verify");
    rig.feed(Event::Answered(identity(Verification::Changed)));
    assert!(rig.shows("! It has changed since you compared it") && rig.shows("w clear verification"));
    // The safety number on screen is refreshed when the devices change.
    rig.feed(Event::Client(ClientEvent::Devices(BRUNO)));
    assert_eq!(rig.done(), [Effect::ReadVerifications(vec![BRUNO]), Effect::Identify(BRUNO)]);
    rig.types("v");
    rig.feed(Event::Answered(RequestResult::Verifications(vec![(BRUNO, Verification::Verified)])));
    rig.key(KeyCode::Esc);
    assert!(!rig.shows("has changed"), "{:#?}", rig.screen());
    rig.done();
    // The local user's devices are part of every safety number.
    rig.feed(Event::Client(ClientEvent::Devices(ANA)));
    assert_eq!(rig.done(), [Effect::ReadVerifications(vec![BRUNO]), Effect::ReadUnconfirmedKey]);
}

#[test]
fn a_group_warns_when_a_members_safety_number_changes() {
    let messages = vec![
        event(1, BRUNO, ClientEventKind::Created, &[(ANA, RoleName::Member), (CARLA, RoleName::Member)]),
        text_message(2, BRUNO, "hola"),
    ];
    let mut rig = Rig::new(110, 20);
    rig.list(vec![summary(group(), &messages, 0)]);
    rig.key(KeyCode::Enter);
    rig.page(group(), messages.clone());
    assert!(rig.done().contains(&Effect::ReadVerifications(vec![BRUNO, CARLA])), "each is looked at once");
    rig.page(group(), messages);
    assert!(rig.done().iter().all(|effect| !matches!(effect, Effect::ReadVerifications(_))));
    rig.feed(Event::Answered(RequestResult::Verifications(vec![(CARLA, Verification::Changed)])));
    assert!(rig.shows("! the safety number with carla has changed: /verify carla"), "{:#?}", rig.screen());
    rig.feed(Event::Answered(RequestResult::Verifications(vec![(BRUNO, Verification::Changed)])));
    assert!(rig.shows("! the safety numbers with bruno and 1 more have changed: /verify bruno"), "{:#?}", rig.screen());
    assert!(rig.enters("/verify").is_empty() && rig.shows("usage: /verify NAME"));
}

#[test]
fn backup_asks_for_confirmation_and_shows_the_recovery_key_until_dismissed() {
    let mut rig = Rig::chatting(80, 24, vec![text_message(1, BRUNO, "hola")]);
    assert_eq!(rig.enters("/backup"), [Effect::LookForBackup]);
    rig.feed(Event::Answered(RequestResult::BackupFound { is_there: true }));
    assert!(rig.shows("! There is a backup already.") && rig.shows(" y create it  n cancel"));
    rig.types("n");
    assert!(rig.done().is_empty() && !rig.shows("backup of keys"));
    rig.feed(Event::Answered(RequestResult::BackupFound { is_there: false }));
    assert!(!rig.shows("already"));
    rig.types("y");
    assert_eq!(rig.done(), [Effect::BackUp]);
    rig.feed(Event::Answered(RequestResult::BackedUp { recovery_key: RECOVERY_KEY.into() }));
    rig.with(KeyModifiers::CONTROL, KeyCode::Char('f'));
    rig.key(KeyCode::F(1));
    rig.types("ynq ");
    rig.key(KeyCode::Enter);
    rig.feed(Event::Answered(identity(Verification::Unverified)));
    for words in ["AAAA-BBBB-CCCC-DDDD-EEEE-FFFF-GGGG", "HHHH-JJJJ-KKKK-MMMM-NNNN-PPPP-QQQQ", "Esc it is written down"]
    {
        assert!(rig.shows(words), "{words}: {:#?}", rig.screen());
    }
    assert!(rig.done().is_empty());
    rig.key(KeyCode::Esc);
    assert!(!rig.shows("AAAA"));
    assert_eq!(rig.done(), [Effect::ConfirmKey(RECOVERY_KEY.into())]);
    // If the backup cannot be created, the overlay stops waiting.
    rig.feed(Event::Answered(RequestResult::BackupFound { is_there: false }));
    rig.types("y");
    rig.feed(Event::Answered(RequestResult::Failed { reason: "not connected".into(), text: None }));
    assert!(rig.app.overlay.is_none() && rig.shows("not connected"));
}

#[test]
fn restore_accepts_a_multiline_recovery_key_and_keeps_it_editable_on_error() {
    let mut rig = Rig::chatting(80, 24, vec![text_message(1, BRUNO, "hola")]);
    rig.types("/restore ");
    rig.feed(Event::Paste("AAAA-BBBB\n  CCCC-DDDD\n".into()));
    rig.key(KeyCode::Enter);
    assert_eq!(rig.done(), [Effect::Restore("AAAA-BBBB\n  CCCC-DDDD".into())]);
    let text = Some("/restore AAAA-BBBB".to_owned());
    rig.feed(Event::Answered(RequestResult::Failed { reason: "a letter is wrong".into(), text }));
    assert!(rig.shows("› /restore AAAA-BBBB") && rig.shows("a letter is wrong"));
    rig.feed(Event::Answered(RequestResult::Restored(3)));
    assert!(rig.shows("restored 3 keys"));
}

#[test]
fn an_encrypted_group_shows_which_member_additions_are_confirmed() {
    let added = |place| event(place, BRUNO, ClientEventKind::Joined, &[(CARLA, RoleName::Member)]);
    let messages = vec![added(1), added(2), added(3)];
    let mut rig = Rig::chatting(100, 20, messages.clone());
    assert!(rig.shows("bruno added carla") && !rig.shows("confirmed"), "{:#?}", rig.screen());
    let by = |is_verified| Authorship { device: KeyDeviceId::from_u128(1), is_verified, added_at_ms: Some(NOW_MS) };
    let confirmed = vec![(MessageId(1), by(true)), (MessageId(2), by(false))];
    let (summary, failed, names) = (Some(encrypting(&messages)), Vec::new(), Vec::new());
    let page = Page {
        conversation: direct(),
        summary,
        messages,
        is_all: true,
        failed,
        names,
        confirmed,
        unreadable: Vec::new(),
        streams: Vec::new(),
    };
    rig.feed(Event::Answered(RequestResult::Page(Box::new(page))));
    for words in ["by a verified device, 2026-11-28 14:00", "by an unverified device", "! no device has confirmed this"]
    {
        assert!(rig.shows(words), "{words}: {:#?}", rig.screen());
    }
}

#[test]
fn a_message_lists_the_members_who_cannot_decrypt_it() {
    let messages = vec![text_message(1, ANA, "hola")];
    let mut rig = Rig::chatting(80, 24, messages.clone());
    let (summary, unreadable) = (Some(summary(direct(), &messages, 0)), vec![(messages[0].id, BRUNO)]);
    let (failed, names, confirmed, streams) = Default::default();
    let page =
        Page { conversation: direct(), summary, messages, streams, is_all: true, failed, names, confirmed, unreadable };
    rig.feed(Event::Answered(RequestResult::Page(Box::new(page))));
    assert!(rig.shows("bruno cannot read this (/again)"), "{:#?}", rig.screen());
}
