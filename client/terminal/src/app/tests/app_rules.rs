//! Closed, keyed and deleted conversations, and streamed messages.

use std::assert_matches;

use tertulia_client::StreamedMessage;

use super::*;

fn feed_page(rig: &mut Rig, summary: Option<ConversationSummary>, streams: Vec<StreamedMessage>) {
    let (messages, failed, names, confirmed, unreadable) = Default::default();
    let page =
        Page { conversation: direct(), summary, messages, streams, is_all: true, failed, names, confirmed, unreadable };
    rig.feed(Event::Answered(RequestResult::Page(Box::new(page))));
}

#[test]
fn a_closed_conversation_shows_its_reason_and_takes_commands_but_no_message() {
    let mut rig = Rig::chatting(100, 20, vec![text_message(1, BRUNO, "hola")]);
    let mut closed = summary(direct(), &[], 0);
    (closed.settings.closed, closed.settings.closed_reason) = (true, "It was delivered.".into());
    closed.settings.key = Some("order-17".into());
    feed_page(&mut rig, Some(closed), Vec::new());
    assert!(rig.shows("closed: It was delivered.") && rig.shows("bruno · order-17"));
    assert_matches!(
        rig.enters("/clear history")[..],
        [Effect::ConversationCommand { action: ConversationCommand::Clear(_), .. }]
    );
    assert!(rig.enters("hello?").is_empty());
}

#[test]
fn streamed_text_is_shown_and_a_conversation_closes_when_it_is_deleted() {
    let mut rig = Rig::chatting(100, 20, Vec::new());
    let (temp_id, text) = ("s".into(), "Let me see".into());
    let stream = StreamedMessage { conversation: direct(), sender: UserId::from_u128(0), temp_id, text, thread: None };
    feed_page(&mut rig, Some(summary(direct(), &[], 0)), vec![stream]);
    assert!(rig.shows("the app") && rig.shows("Let me see …"));
    rig.types("a draft");
    feed_page(&mut rig, None, Vec::new());
    assert!(rig.shows("the conversation was deleted") && !rig.shows("Let me see"));
    assert_eq!(rig.done(), [Effect::Hide(direct())]);
}

#[test]
fn an_answer_without_text_is_not_an_empty_row() {
    let mut answer = text_message(1, BRUNO, "");
    answer.content.text = None;
    assert!(Rig::chatting(100, 20, vec![answer]).shows("an answer without text"));
}
