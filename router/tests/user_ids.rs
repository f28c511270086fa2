//! What a client gets while the text of a user id cannot be had.

use std::assert_matches;

use tertulia_shard_map::{ConversationId, UserId};
use tertulia_wire::{
    EventKind, EventRecord, MessageBody,
    client::{Command, ErrorCode, Format, HistoryQuery, Push, Reply},
    cluster::PushItem,
    encode_message,
};

use crate::fake::{Cluster, client::TestClient, node::event};

/// A message from a user whose text no process of this test has read.
fn from_a_stranger(number: u128) -> EventRecord {
    let body = encode_message(&MessageBody { content: Some("who am I?".into()), ..MessageBody::default() });
    EventRecord { sender: UserId::from_u128(u128::MAX - number), ..event(1, EventKind::Message, body) }
}

fn history() -> Command {
    let query = serde_json::json!({ "conversation_id": ConversationId::from_u128(1) });
    Command::History(serde_json::from_value::<HistoryQuery>(query).unwrap())
}

#[tokio::test]
async fn a_user_id_lookup_outage_fails_only_pushes_and_pages_with_that_user() {
    let cluster = Cluster::start(&[]).await;
    let node = cluster.node(1).await;
    let (mut ana, of_ana) = TestClient::sign_in(cluster.router.address, "ana", Format::Json).await;
    let (mut bea, of_bea) = TestClient::sign_in(cluster.router.address, "bea", Format::Json).await;
    node.memory().texts_are_away = true;
    node.push_item(of_ana.session_id, PushItem::Event(from_a_stranger(1)));
    node.push(of_bea.session_id, 2, "for somebody else");
    assert_matches!(bea.push().await, Push::New(_));
    assert_matches!(ana.push().await, Push::Resync(_));

    node.memory().history = vec![from_a_stranger(1)];
    let id = ana.send(&history()).await;
    assert_matches!(ana.reply(id).await, Reply::Error(error) if error.code == ErrorCode::Unavailable);

    // A text that the store has lost does not hide the conversation.
    node.memory().texts_are_away = false;
    let id = ana.send(&history()).await;
    let Reply::HistoryPage(page) = ana.reply(id).await else { panic!("no page") };
    assert_eq!(page.events[0].sender_id, from_a_stranger(1).sender);
    node.push_item(of_ana.session_id, PushItem::Event(from_a_stranger(2)));
    assert_matches!(ana.push().await, Push::New(_));
    cluster.stop().await;
}
