//! Connecting, pings, tokens and reconnecting.

use std::assert_matches;

use tertulia_shard_map::Level;

use super::*;

#[test]
fn the_client_pings_a_silent_server_and_disconnects_on_timeout() {
    let mut rig = Rig::online(0);
    rig.wait(1);
    assert_eq!(rig.now, Moment::from_ms(PING_MS * 3 / 2));
    assert_matches!(rig.sent.pop(), Some((_, Command::Ping)));
    rig.wait(1);
    assert_eq!(rig.done.pop(), Some(Effect::Close));
    rig.wait(1);
    rig.send_hello(0);

    // A server that is alive, but never replies to a command.
    rig.enqueue(1, "1");
    assert_eq!(rig.take_messages().len(), 1);
    for _ in 0..40 {
        rig.now = rig.now + 1_000;
        rig.take(Input::Alive);
    }
    assert!(rig.done.contains(&Effect::Close), "{:?}", rig.done);
}

#[test]
fn a_rejected_token_is_renewed_and_a_disabled_or_outdated_client_stops() {
    let mut rig = Rig::online(0);
    rig.take(Input::Closed { code: Some(4401) });
    rig.wait(1);
    assert_eq!(rig.done.last(), Some(&Effect::GetToken { renew: true }));
    rig.send_hello(0);
    rig.take(Input::Received(Outbound::Reply { id: None, reply: error(ErrorCode::Forbidden) }));
    rig.take(Input::Closed { code: Some(4401) });
    assert_eq!(rig.notices.last(), Some(&Notice::Connection(Connection::Stopped(StopReason::Disabled))));
    assert_eq!(rig.engine.wakes_at(), None);
    rig.done.clear();
    rig.take(Input::Stage(Stage::Foreground));
    rig.send_hello(0);
    rig.take(Input::Closed { code: Some(4426) });
    assert_eq!(rig.notices.last(), Some(&Notice::Connection(Connection::Stopped(StopReason::Outdated))));
}

#[test]
fn a_late_token_result_is_ignored_once_the_client_is_online() {
    let mut rig = Rig::online(0);
    rig.take(Input::Token(None));
    assert_eq!(rig.engine.token(), Some("token"));
}

#[test]
fn a_token_of_another_user_stops_the_engine() {
    let mut rig = Rig::new();
    rig.take(Input::Stage(Stage::Foreground));
    rig.take(Input::Token(Some("token".into())));
    rig.take(Input::Opened);
    let (id, _) = rig.sent.pop().expect("hello");
    rig.answer(id, welcome(BEA, 0));
    assert_eq!(rig.notices.last(), Some(&Notice::Connection(Connection::Stopped(StopReason::WrongUser))));
}

#[test]
fn a_server_that_is_too_old_gets_no_command_until_it_is_upgraded() {
    let mut rig = Rig::new();
    rig.enqueue(1, "waits");
    rig.take(Input::Stage(Stage::Foreground));
    rig.take(Input::Token(Some("token".into())));
    for level in [None, Some(Level::new(OLDEST.get() - 1))] {
        rig.take(Input::Opened);
        let (id, _) = rig.sent.pop().expect("hello");
        let Reply::Welcome(welcome) = welcome(ANA, 0) else { panic!("no welcome") };
        rig.answer(id, Reply::Welcome(Welcome { level, ..welcome }));
        assert_eq!(rig.notices.pop(), Some(Notice::ServerTooOld));
        assert_eq!(rig.done.pop(), Some(Effect::Close));
        assert_eq!(rig.sent, []);
        rig.wait(1);
    }
    rig.send_hello(0);
    assert_matches!(&rig.take_messages()[..], [(_, text)] if text == "waits");
}

#[test]
fn the_client_reconnects_within_the_go_away_deadline() {
    let mut rig = Rig::online(0);
    rig.push(Push::GoAway(GoAway { retry_after_ms: 5_000 }));
    rig.wait(1);
    assert!(rig.now <= Moment::from_ms(5_000));
    assert_eq!(rig.done[rig.done.len() - 2..], [Effect::Close, Effect::Open]);
    // Also before a welcome, and without a backoff.
    for _ in 0..10 {
        rig.take(Input::Opened);
        let before = rig.now;
        rig.push(Push::GoAway(GoAway { retry_after_ms: 100 }));
        rig.wait(1);
        assert!(rig.now <= before + 100);
        assert_eq!(rig.done[rig.done.len() - 2..], [Effect::Close, Effect::Open]);
    }
    rig.sent.clear();
    rig.send_hello(0);
}

#[test]
fn a_network_that_comes_back_is_used_at_once() {
    let mut rig = Rig::online(0);
    rig.take(Input::Network(Reachability::Down));
    assert_eq!(rig.done.pop(), Some(Effect::Close));
    rig.take(Input::Network(Reachability::Up));
    rig.send_hello(0);
}

/// Connects, and answers `hello` with an error. Returns the installation that it named.
fn refuse_hello(rig: &mut Rig, reply: Reply) -> Option<tertulia_shard_map::InstallationId> {
    if rig.sent.is_empty() {
        rig.take(Input::Stage(Stage::Foreground));
        rig.take(Input::Token(Some("token".into())));
        rig.take(Input::Opened);
    }
    let Some((id, Command::Hello(hello))) = rig.sent.pop() else { panic!("no hello") };
    rig.answer(id, reply);
    hello.installation
}

#[test]
fn hello_is_repeated_without_the_installation_for_a_server_that_refuses_it() {
    let mut rig = Rig::new();
    assert!(refuse_hello(&mut rig, error(ErrorCode::BadRequest)).is_some());
    assert_eq!(refuse_hello(&mut rig, error(ErrorCode::BadRequest)), None);
    assert!(rig.sent.is_empty() && rig.done.contains(&Effect::Close));
}

#[test]
fn an_app_that_has_no_token_after_a_sign_out_signs_in_with_a_new_installation() {
    for (code, is_replaced) in [(ErrorCode::Unauthorized, true), (ErrorCode::TokenExpired, false)] {
        let mut rig = Rig::new();
        let first = refuse_hello(&mut rig, error(code));
        rig.wait(1);
        rig.take(Input::Token(None));
        assert_eq!(first != Some(rig.engine.installation()), is_replaced);
    }
}
