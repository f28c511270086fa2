//! Stores that lose their last commits, as when a lagging standby takes over. All clients lose the same messages, and
//! keep chatting.

use tertulia_client::ConversationId;
use tertulia_shard_map::DirectPair;
use tertulia_test_support::{Cluster, Member, eventually};

use crate::fixtures::phone::Phone;

const BEFORE: [&str; 2] = ["hello", "how are you?"];
pub const LOST: [&str; 3] = ["lost 1", "lost 2", "lost 3"];
const AFTER: [&str; 2] = ["so where were we", "here"];

async fn say(from: &Phone, to: &Phone, conversation: ConversationId, texts: &[&str], shown: &[&str]) {
    for text in texts {
        from.client.send_to(to.user(), text).expect("it is kept");
    }
    from.shows(conversation, shown).await;
    to.shows(conversation, shown).await;
    from.has_sent_all(conversation).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn clients_drop_messages_that_a_rolled_back_store_lost_and_keep_chatting() {
    let cluster = Cluster::builder().start().await;
    let (ana, bruno) = (Phone::new(&cluster, "ana").await, Phone::new(&cluster, "bruno").await);
    let conversation = DirectPair::new(ana.user(), bruno.user()).conversation_id();
    say(&ana, &bruno, conversation, &BEFORE, &BEFORE).await;
    let copy = cluster.copy_stores().await;
    say(&ana, &bruno, conversation, &LOST, &[&BEFORE[..], &LOST].concat()).await;

    cluster.put_stores_back(copy).await;
    say(&ana, &bruno, conversation, &AFTER, &[&BEFORE[..], &AFTER].concat()).await;
    let log = cluster.connect(1, "ana").await.history(conversation).await;
    let seqs: Vec<u64> = log.iter().map(|event| event.seq.get()).collect();
    assert_eq!(seqs, [1, 2, 3, 4], "without a hole");
    let told = async || {
        (1..=3)
            .any(|node| cluster.log(Member::Node(node)).contains("has lost messages that were acknowledged"))
            .then_some(())
    };
    eventually("the operator to be told", told).await;
    cluster.ctl_ok(&["verify", "--no-rest"]);
}

#[tokio::test]
async fn a_node_takes_its_slots_over_again_when_a_store_restore_undoes_the_take_over() {
    let (cluster, node) = (Cluster::builder().nodes(1).routers(1).stores(1).slots(4).start().await, Member::Node(1));
    let mut ana = cluster.connect(1, "ana").await;
    let note = ana.send(ana.user(), "1", "a note").await;
    ana.close().await;
    let epoch = async || -> i64 {
        cluster.sql(1).await.query_one("SELECT min(epoch) FROM slot_fence", &[]).await.unwrap().get(0)
    };
    let (copy, copied) = (cluster.copy_stores().await, epoch().await);
    cluster.restart(node).await;
    let taken = eventually("a take-over", async || Some(epoch().await).filter(|epoch| *epoch > copied)).await;
    cluster.wait_ready(node).await;

    cluster.put_stores_back(copy).await;
    eventually("another take-over", async || (epoch().await > taken).then_some(())).await;
    assert_eq!(cluster.connect(1, "ana").await.history(note.conversation_id).await, [note]);
    assert!(cluster.log(node).contains("has lost a slot's take-over"));
}
