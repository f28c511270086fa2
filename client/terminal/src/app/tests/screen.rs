//! Rendering of the screen.

use std::assert_matches;

use tertulia_client::{Hit, Order, PresenceState, Reactions, StopReason};

use super::*;

#[test]
fn an_empty_conversation_list_shows_getting_started_hints() {
    let mut rig = Rig::new(40, 8);
    rig.list(Vec::new());
    rig.assert_shows(&[
        " Tertulia  ana                 ● online",
        "",
        " No conversations yet.",
        "",
        " n  chat with somebody",
        " g  create a group",
        "",
        " ↑↓ choose  ⏎ open  n chat with  ? help",
    ]);
}

#[test]
fn a_conversation_shows_senders_times_receipts_edits_and_deletions() {
    let mut first = text_message(1, BRUNO, "hola, ana");
    first.reactions = vec![Reactions { emoji: "👍".into(), count: 2, mine: true }];
    let mut second = text_message(2, ANA, "¿qué tal?");
    second.status = MessageStatus::Read;
    let mut third = text_message(3, ANA, "all is well here, and I hope that it is there");
    third.edited_at_ms = Some(NOW_MS);
    let mut fourth = text_message(4, BRUNO, "");
    fourth.content = Content::default();
    fourth.deleted_at_ms = Some(NOW_MS);
    let mut fifth = text_message(5, ANA, "yes");
    fifth.content.reply_to = first.event_id;
    fifth.status = MessageStatus::Pending;
    (fifth.seq, fifth.event_id) = (None, None);
    let rig = Rig::chatting(80, 23, vec![first, second, third, fourth, fifth]);
    rig.assert_shows(&[
        " Tertulia  ana                                                         ● online",
        "▌ bruno           13:50 │ bruno",
        "▌ ◌ yes                 │───────────────────────────────────────────────────────",
        "                        │            ──────────── Today ────────────",
        "                        │",
        "                        │ bruno",
        "                        │   hola, ana                                   13:50",
        "                        │   👍 2",
        "                        │",
        "                        │ you",
        "                        │   ¿qué tal?                                   13:50 ✓✓",
        "                        │   all is well here, and I hope that it is     13:50 ✓",
        "                        │   there edited",
        "                        │",
        "                        │ bruno",
        "                        │   deleted                                     13:50",
        "                        │",
        "                        │ you",
        "                        │   ┃ bruno: hola, ana",
        "                        │   yes                                         13:50 ◌",
        "                        │───────────────────────────────────────────────────────",
        "                        │ › write a message, or / for commands",
        " ⏎ send  ↑ choose a message  F1 help  Esc list  ^F search  Alt-⏎ new line",
    ]);
}

#[test]
fn a_narrow_terminal_shows_one_pane_at_a_time() {
    let mut rig = Rig::chatting(
        40,
        10,
        vec![text_message(1, BRUNO, "hola"), text_message(2, ANA, "and a text of some more words")],
    );
    rig.assert_shows(&[
        " Tertulia  ana                 ● online",
        " bruno",
        "────────────────────────────────────────",
        "   hola",
        "",
        " you  13:50",
        "   and a text of some more words      ✓",
        "────────────────────────────────────────",
        " › write a message, or / for commands",
        " ⏎ send  ↑ choose a message  F1 help",
    ]);
    rig.key(KeyCode::Esc);
    assert!(!rig.shows("hola") && rig.shows("✓ and a text of some more words"), "{:#?}", rig.screen());
}

#[test]
fn unread_messages_get_a_divider_and_are_marked_read_only_with_focus() {
    let messages = vec![text_message(1, ANA, "one"), text_message(2, BRUNO, "two"), text_message(3, BRUNO, "three")];
    let mut rig = Rig::new(80, 20);
    rig.list(vec![summary(direct(), &messages, 2)]);
    assert!(rig.shows(" 2"), "{:#?}", rig.screen());
    rig.key(KeyCode::Enter);
    rig.page(direct(), messages.clone());
    let screen = rig.screen();
    let place = |what: &str| screen.iter().position(|row| row.contains(what)).expect(what);
    assert!(place("  one ") < place("─ new ─") && place("─ new ─") < place("  two "), "{screen:#?}");
    let seen = Effect::See { conversation: direct(), shown: Seq::new(1)..=Seq::new(3) };
    assert_eq!(rig.done().last(), Some(&seen));

    // Nothing is marked as read while the terminal has no focus.
    rig.feed(Event::FocusChanged(false));
    rig.page(direct(), [messages, vec![text_message(4, BRUNO, "four")]].concat());
    assert!(!rig.done().iter().any(|effect| matches!(effect, Effect::See { .. })));
    rig.feed(Event::FocusChanged(true));
    assert_eq!(
        rig.done(),
        [Effect::SetIdle(false), Effect::See { conversation: direct(), shown: Seq::new(1)..=Seq::new(4) }]
    );

    rig.now_ms = rig.app.wakes_at().expect("it becomes idle without input");
    rig.feed(Event::Tick);
    assert_eq!(rig.done(), [Effect::SetIdle(true)]);
}

#[test]
fn a_group_shows_its_membership_role_and_name_changes() {
    let messages = vec![
        event(1, BRUNO, ClientEventKind::Created, &[(BRUNO, RoleName::Owner), (ANA, RoleName::Member)]),
        event(2, BRUNO, ClientEventKind::Joined, &[(CARLA, RoleName::Member)]),
        event(3, ANA, ClientEventKind::Renamed, &[]),
        event(4, BRUNO, ClientEventKind::RoleChanged, &[(ANA, RoleName::Admin)]),
        event(5, ANA, ClientEventKind::Left, &[(CARLA, RoleName::Member)]),
        event(6, BRUNO, ClientEventKind::Left, &[(BRUNO, RoleName::Member), (ANA, RoleName::Owner)]),
    ];
    let mut rig = Rig::new(80, 30);
    rig.list(vec![summary(group(), &messages, 0)]);
    rig.key(KeyCode::Enter);
    rig.page(group(), messages);
    for row in [
        "bruno created “The team” with you",
        "bruno added carla",
        "you renamed the group to “The team”",
        "bruno changed a role: you are an admin now",
        "you removed carla",
        "bruno left; you own the group now",
    ] {
        assert!(rig.shows(row), "{row}: {:#?}", rig.screen());
    }
}

#[test]
fn the_status_bar_shows_a_disconnect_after_a_delay_and_the_pending_count() {
    let mut rig = Rig::new(80, 10);
    rig.feed(Event::Client(ClientEvent::Connection(Connection::Connecting)));
    assert!(!rig.shows("connecting"), "most come back at once");
    rig.now_ms = rig.app.wakes_at().expect("it is to be drawn then");
    rig.feed(Event::Tick);
    assert!(rig.shows("◌ connecting …"));
    rig.feed(Event::Answered(RequestResult::List { items: Vec::new(), waiting: 3, names: Vec::new() }));
    assert!(rig.shows("◌ connecting … · 3 waiting"));
    rig.feed(Event::Unreachable(Some("the router answers 404 Not Found".into())));
    assert!(rig.shows("◌ connecting … the router answers 404 Not Found · 3 waiting"));
    rig.feed(Event::SignedIn(Err("no answer from 127.0.0.1:8001".into())));
    assert!(rig.shows("○ not signed in: no answer from 127.0.0.1:8001 · 3 waiting"));
    rig.feed(Event::Client(ClientEvent::Connection(Connection::Online)));
    assert!(rig.shows("● online · 3 waiting"));
    rig.feed(Event::Client(ClientEvent::Connection(Connection::Stopped(StopReason::Outdated))));
    assert!(rig.shows("stopped: this program is too old"));
    let narrow = Rig { app: App { size: (40, 10), ..rig.app }, ..rig };
    assert!(narrow.screen()[0].ends_with('…'), "{:#?}", narrow.screen());
}

#[test]
fn typing_shows_until_it_ends_or_the_message_arrives() {
    let mut rig = Rig::chatting(80, 12, vec![text_message(1, BRUNO, "hola")]);
    let typing = |is_typing| ClientEvent::Typing { conversation: direct(), user: BRUNO, is_typing, expires_ms: 6_000 };
    rig.feed(Event::Client(typing(true)));
    assert!(rig.shows("bruno is typing …") && rig.shows("▌ typing …"), "{:#?}", rig.screen());
    assert_eq!(rig.app.wakes_at(), Some(NOW_MS + 6_000));
    rig.wait(6_000);
    assert!(!rig.shows("typing"));
    rig.feed(Event::Client(typing(true)));
    rig.feed(Event::Client(typing(false)));
    assert!(!rig.shows("typing"));

    // A message ends an earlier typing indicator, but not a later one.
    rig.feed(Event::Client(typing(true)));
    rig.feed(Event::Client(ClientEvent::Conversation(direct())));
    rig.page(direct(), vec![text_message(1, BRUNO, "hola"), text_message(2, BRUNO, "ana")]);
    assert!(!rig.shows("typing"));
    rig.feed(Event::Client(ClientEvent::Conversation(direct())));
    rig.feed(Event::Client(typing(true)));
    rig.page(
        direct(),
        vec![text_message(1, BRUNO, "hola"), text_message(2, BRUNO, "ana"), text_message(3, BRUNO, "!")],
    );
    assert!(rig.shows("typing"));
}

#[test]
fn presence_shows_beside_names() {
    let mut rig = Rig::chatting(80, 12, vec![text_message(1, BRUNO, "hola")]);
    let is = |online, last_seen_ms| PresenceState { user_id: BRUNO, online, last_seen_ms };
    rig.feed(Event::Client(ClientEvent::Presence(is(true, None))));
    assert!(rig.shows("bruno  ● online") && rig.shows("▌ bruno ●"), "{:#?}", rig.screen());
    rig.feed(Event::Client(ClientEvent::Presence(is(false, Some(NOW_MS - 60 * MINUTE_MS)))));
    assert!(rig.shows("bruno  last seen 13:00"));
}

#[test]
fn a_rejected_command_shows_its_reason_and_can_be_retried_or_withdrawn() {
    let mut refused = text_message(2, ANA, "hello?");
    (refused.seq, refused.event_id, refused.status) = (None, None, MessageStatus::Failed);
    refused.error = Some("one of the two users has blocked the other".into());
    let mut first = text_message(1, ANA, "hola");
    first.status = MessageStatus::Read;
    let target = first.event_id;
    let messages = vec![first, refused];
    let mut rig = Rig::chatting(80, 20, messages.clone());
    let failed = FailedCommand {
        order: Order(9),
        conversation: direct(),
        what: "dm:edit",
        target,
        code: "forbidden".into(),
        reason: "it is too late".into(),
    };
    rig.page_of(summary(direct(), &messages, 0), messages, vec![failed]);
    assert!(rig.shows("✗ hello?") && rig.shows("not sent: one of the two users has blocked"), "{:#?}", rig.screen());
    assert!(rig.shows("the edit was refused: it is too late"), "{:#?}", rig.screen());
    rig.key(KeyCode::Up);
    assert!(rig.shows(" t try again  w take back  Esc back"), "{:#?}", rig.screen());
    rig.types("t");
    assert_eq!(rig.done(), [Effect::Retry(FailedItem::Message(MessageId(2)))]);
    rig.key(KeyCode::Up);
    rig.types("w");
    assert_eq!(rig.done(), [Effect::Withdraw(FailedItem::Command(Order(9)))]);
}

#[test]
fn an_unreadable_message_shows_a_placeholder() {
    let states = [
        (DecryptState::Waiting, "encrypted, not decrypted yet"),
        (DecryptState::KeyMissing, "encrypted: its key was requested"),
        (DecryptState::Failed, "encrypted: it cannot be read"),
    ];
    for (state, words) in states {
        let mut sealed = text_message(1, BRUNO, "");
        (sealed.content, sealed.decrypt_state) = (Content::default(), state);
        let rig = Rig::chatting(90, 12, vec![sealed]);
        assert!(rig.shows(words), "{words}: {:#?}", rig.screen());
    }
    let mut read = text_message(1, BRUNO, "a secret");
    read.decrypt_state = DecryptState::Decrypted;
    assert!(Rig::chatting(90, 12, vec![read]).shows("a secret"));
}

#[test]
fn escape_sequences_in_messages_never_reach_the_terminal() {
    let rig = Rig::chatting(80, 12, vec![text_message(1, BRUNO, "\u{1b}]0;title\u{7}\u{1b}[2J and so on")]);
    let screen = rig.screen().join("\n");
    assert!(screen.contains("and so on") && !screen.contains('\u{1b}') && !screen.contains('\u{7}'), "{screen}");
}

#[test]
fn scrolled_history_keeps_its_position_and_loads_older_messages_at_the_top() {
    let messages: Vec<Message> = (10..70).map(|place| text_message(place, BRUNO, &format!("line {place}"))).collect();
    let mut rig = Rig::chatting(80, 20, messages.clone());
    let mut newest = summary(direct(), &messages, 0);
    newest.first_seq = Seq::new(10);
    rig.page_of(newest.clone(), messages.clone(), Vec::new());
    assert!(rig.shows("│   line 69"));
    rig.done();
    rig.key(KeyCode::PageUp);
    let top = |rig: &Rig| rig.screen()[3].clone();
    assert!(!rig.shows("│   line 69") && rig.shows("newer messages are below"), "{:#?}", rig.screen());
    let first = top(&rig);
    rig.page(direct(), [messages.clone(), vec![text_message(70, BRUNO, "line 70")]].concat());
    assert_eq!(top(&rig), first, "what comes does not move what is read");
    assert!(
        rig.done().iter().all(|effect| !matches!(effect, Effect::See { shown, .. } if shown.end().get() >= 70)),
        "it is not on screen"
    );
    for _ in 0..6 {
        rig.key(KeyCode::PageUp);
    }
    rig.page_of(newest.clone(), messages.clone(), Vec::new());
    rig.key(KeyCode::PageUp);
    let done = rig.done();
    assert_eq!(done.iter().filter(|effect| **effect == Effect::LoadOlder(direct())).count(), 1, "{done:?}");
    assert!(rig.shows("loading older messages"), "{:#?}", rig.screen());
    let first = rig.screen().into_iter().find(|row| row.contains("line")).unwrap();
    let older: Vec<Message> = (1..10).map(|place| text_message(place, BRUNO, &format!("line {place}"))).collect();
    newest.first_seq = Seq::new(1);
    rig.page_of(newest, [older, messages].concat(), Vec::new());
    assert_eq!(rig.screen().into_iter().find(|row| row.contains("line")).unwrap(), first);
    rig.with(KeyModifiers::CONTROL, KeyCode::End);
    assert!(rig.shows("│   line 69"));
}

#[test]
fn search_shows_results_and_jumps_to_the_selected_message() {
    let messages: Vec<Message> = (1..60).map(|place| text_message(place, BRUNO, &format!("line {place}"))).collect();
    let mut rig = Rig::chatting(80, 20, messages.clone());
    rig.with(KeyModifiers::CONTROL, KeyCode::Char('f'));
    rig.types("line 7");
    assert_eq!(rig.done().last(), Some(&Effect::Search("line 7".into())));
    let hits = vec![Hit { message: messages[6].clone(), excerpt: "[line] [7]".into() }];
    rig.feed(Event::Answered(RequestResult::Found { words: "line".into(), hits: Vec::new(), names: Vec::new() }));
    assert!(!rig.shows("no results"), "an answer to what is not asked any more");
    rig.feed(Event::Answered(RequestResult::Found { words: "line 7".into(), hits, names: Vec::new() }));
    assert!(rig.shows("bruno") && rig.shows("2026-11-28 13:50"), "{:#?}", rig.screen());
    rig.key(KeyCode::Enter);
    let read = rig.done().pop();
    assert_matches!(read, Some(Effect::ReadPage { until: Some(seq), .. }) if seq == Seq::new(7));
    rig.page(direct(), messages);
    assert!(rig.shows("▌  line 7 ") && !rig.shows("│   line 59"), "{:#?}", rig.screen());
}

#[test]
fn overlays_render_at_any_terminal_size_without_a_panic() {
    let long = text_message(3, BRUNO, &"日本語 and words ".repeat(12));
    let mut rig = Rig::chatting(80, 20, vec![text_message(1, BRUNO, "hola"), text_message(2, ANA, "¿qué tal?"), long]);
    rig.types("one\ntwo and a rather long line of words that goes on and on");
    rig.feed(Event::Answered(RequestResult::Verifications(vec![(BRUNO, tertulia_client::Verification::Changed)])));
    let overlays = [
        None,
        Some(Overlay::Help { scroll: 3 }),
        Some(Overlay::Search(Search::default())),
        Some(Overlay::Prompt(Composer::with("/g".into()))),
        Some(Overlay::Identity {
            identity: Identity {
                verified: Vec::new(),
                user: BRUNO,
                number: Some("12345 ".repeat(12)),
                verification: tertulia_client::Verification::Changed,
                devices: Vec::new(),
            },
            scroll: 2,
        }),
        Some(Overlay::Backup(Backup::Confirming { replaces: true })),
        Some(Overlay::Backup(Backup::Creating)),
        Some(Overlay::Backup(Backup::Created { recovery_key: "ABCD-".repeat(14) })),
        Some(Overlay::Text { title: "members".into(), lines: vec!["ana".into()], scroll: 9 }),
    ];
    for overlay in overlays {
        rig.app.overlay = overlay;
        for columns in (1..100).step_by(13) {
            for rows in (1..30).step_by(5) {
                rig.feed(Event::Resized(columns, rows));
                rig.key(KeyCode::PageUp);
                rig.screen();
            }
        }
    }
}
