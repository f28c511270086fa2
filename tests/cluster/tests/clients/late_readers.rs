//! The Rust client's ticks for a group message that is read after many more events.

use tertulia_client::{ConversationId, MessageId, MessageStatus, Stage, UserId};
use tertulia_test_support::{Cluster, becomes, eventually};
use tertulia_wire::limits::{MEMBERS_PAGE_MAX, RECEIPT_EVENTS};

use crate::fixtures::phone::Phone;

/// Ana writes in a new group, and renames it so often that her message gets no receipt. Omar reads only that message.
async fn read_late(ana: &Phone, omar: &Phone, others: &[UserId], is_shown: bool) -> (ConversationId, MessageId) {
    omar.client.set_stage(Stage::Offline);
    let group = ana.client.create_group("Team", [others, &[omar.user()]].concat()).unwrap();
    if is_shown {
        ana.client.show(group);
    }
    let id = ana.client.send(group, "early").unwrap();
    let seq = eventually("the message's seq", async || ana.client.message(id).unwrap()?.seq).await;
    for number in 0..RECEIPT_EVENTS {
        ana.client.rename_group(group, &number.to_string()).unwrap();
    }
    let newest = async || ana.client.conversation(group).unwrap().map(|it| it.last_seq.get());
    becomes("the last name", Some(seq.get() + RECEIPT_EVENTS as u64), newest).await;
    omar.client.set_stage(Stage::Foreground);
    omar.client.show(group);
    let has_message = async || omar.client.messages(group, None, 100).unwrap().iter().any(|it| it.seq == Some(seq));
    becomes("the message", true, has_message).await;
    omar.client.see_range(group, seq..=seq).unwrap();
    let mark = async || Some(ana.client.members(group).ok()?.iter().find(|it| it.user == omar.user())?.read_seq >= seq);
    becomes("his mark", Some(true), mark).await;
    (group, id)
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_late_reader_shows_when_the_group_is_opened_or_the_client_reconnects() {
    let cluster = Cluster::builder().nodes(1).stores(1).slots(2).long_timeouts().start().await;
    let (ana, omar) = (Phone::new(&cluster, "ana").await, Phone::new(&cluster, "omar").await);
    let status = |id| ana.client.message(id).unwrap().unwrap().status;

    let (group, id) = read_late(&ana, &omar, &[], false).await;
    assert_ne!(status(id), MessageStatus::Read, "no receipt is pushed");
    ana.client.show(group);
    becomes("the ticks on opening", MessageStatus::Read, async || status(id)).await;

    let (_, id) = read_late(&ana, &omar, &[], true).await;
    ana.client.set_stage(Stage::Offline);
    ana.client.set_stage(Stage::Foreground);
    becomes("the ticks on reconnecting", MessageStatus::Read, async || status(id)).await;
    cluster.assert_no_errors();
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_late_reader_is_found_on_the_second_page_of_members() {
    let builder = Cluster::builder().nodes(1).stores(1).slots(2).set("node.fanout_limit", 1000);
    let cluster = builder.long_timeouts().start().await;
    let (ana, omar) = (Phone::new(&cluster, "ana").await, Phone::new(&cluster, "omar").await);
    let first_page = Vec::from_iter((1..=MEMBERS_PAGE_MAX).map(|it| UserId::from_u128((1 << 100) + u128::from(it))));
    assert!(first_page.iter().all(|it| *it < omar.user()));

    let (group, id) = read_late(&ana, &omar, &first_page, false).await;
    let status = || ana.client.message(id).unwrap().unwrap().status;
    assert_ne!(status(), MessageStatus::Read, "no receipt is pushed");
    ana.client.show(group);
    becomes("the ticks", MessageStatus::Read, async || status()).await;
    cluster.assert_no_errors();
}
