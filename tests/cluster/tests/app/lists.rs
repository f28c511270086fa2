//! Previews and the badge across owners, at their bounds, and for the back end.

use serde_json::{Value, json};
use tertulia_shard_map::UserId;
use tertulia_test_support::{
    Cluster, Member,
    actor::{Actor, Transport},
    becomes, eventually,
};
use tertulia_wire::{
    client::{ErrorCode, ReplyData, SyncPage},
    cluster::LEVEL,
};

use crate::fixtures::{
    back_end::keep_messages,
    commands::{about, command, once, send},
};

const API_KEY: &str = "tertulia_test";
const API_KEY_HASH: &str = "6a9196215dd36ed3eb98ba41a7faac81930f0fdb29786149d1f3df1c6101de67";
const NARROW_KEY: &str = "tertulia_narrow";
const NARROW_KEY_HASH: &str = "d809902376fe7f6ac8586d4eaac1eb7e9cd1797400ce1605b22dc6be739d1992";

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_sync_collects_previews_from_all_owners_and_omits_those_that_are_unavailable() {
    let builder = Cluster::builder().nodes(3).routers(1).stores(1).slots(16).long_timeouts().without_pings();
    let cluster = builder
        .set("auth.api_keys.test", API_KEY_HASH)
        .set("auth.api_keys.narrow.hash", NARROW_KEY_HASH)
        .set("auth.api_keys.narrow.scopes", "conversations:read")
        .set("node.fanout_limit", 2)
        .set("retention.interval_ms", 100)
        .start()
        .await;
    assert_eq!(cluster.connect(1, "new").await.welcome().level, Some(LEVEL));
    tokio::join!(
        a_long_backlog_of_a_large_group_is_counted(&cluster),
        the_back_end_needs_the_scope_of_messages(&cluster),
        a_page_of_long_messages_is_cut(&cluster),
    );
    cluster.assert_no_errors();
    each_owner_is_called_once_or_left_out(&cluster).await;
}

async fn pair(cluster: &Cluster, name: &str) -> (Actor, Actor) {
    let connect = async |role| Actor::connect(cluster, 1, &format!("{name}-{role}"), Transport::NativeJson).await;
    (connect("writer").await, connect("reader").await)
}

async fn list(actor: &mut Actor) -> SyncPage {
    SyncPage::of(actor.call(command("sync", &json!({ "rev": 0, "previews": true }))).await).expect("a page")
}

fn previews(page: &SyncPage) -> usize {
    page.conversations.iter().filter(|row| row.preview.is_some()).count()
}

/// Makes 40 groups with one message each, and returns the reader's list.
async fn forty_groups(writer: &mut Actor, reader: &mut Actor, text: &str) -> SyncPage {
    for number in 0..40 {
        let group = writer.create(&number.to_string(), "g", &[reader.user()]).await.conversation_id;
        writer.send_in(group, "m", text).await;
    }
    eventually("all rows", async || Some(list(reader).await).filter(|page| page.unread_total == 40)).await
}

async fn a_long_backlog_of_a_large_group_is_counted(cluster: &Cluster) {
    let mut writer = Actor::connect(cluster, 1, "large-writer", Transport::NativeJson).await;
    let user = cluster.connect(1, "large-reader").await.welcome().user.user_id;
    let group = writer.create("g", "g", &[user, UserId::from_u128(7)]).await.conversation_id;
    for number in 0..1005 {
        writer.send_in(group, &number.to_string(), "hello").await;
    }
    let regretted = writer.send_in(group, "r", "oops").await;
    writer.make(once("dm:delete", group, json!({ "message_id": regretted.id }))).await;
    writer.make(send(group, json!({ "content": "you", "mentions": [user] }))).await;
    let mut reader = Actor::connect(cluster, 1, "large-reader", Transport::NativeJson).await;
    assert_eq!(reader.refused(about("conversation:online", group, json!({}))).await.code, ErrorCode::Forbidden);

    let mut counts = async || {
        let mut page = list(&mut reader).await;
        let row = page.conversations.pop()?;
        let preview = row.preview?;
        Some([row.unread, preview.unread_visible, preview.unread_mentions, page.badge?])
    };
    becomes("the counts", Some([1007, 1006, 1, 1006]), &mut counts).await;
    keep_messages(cluster, group, 5).await;
    becomes("the counts after expiry", Some([1007, 4, 1, 4]), &mut counts).await;

    let mut phone = Actor::connect(cluster, 1, "large-reader", Transport::NativeJson).await;
    phone.call(command("block", &json!({ "user_id": writer.user() }))).await;
    becomes("the counts after a block", Some([1007, 4, 0, 4]), &mut counts).await;
}

async fn the_back_end_needs_the_scope_of_messages(cluster: &Cluster) {
    let (mut writer, reader) = pair(cluster, "scope").await;
    writer.send(reader.user(), "m", "private").await;
    let get = async |key, rest| -> Value {
        let path = format!("/v1/app/users/{}/{rest}", reader.user());
        cluster.ask_as(key, Member::Router(1), "GET", &path, None).await.unwrap().json()
    };
    becomes("the badge", json!({ "count": 1 }), async || get(NARROW_KEY, "badge").await).await;
    assert_eq!(get(NARROW_KEY, "conversations?previews=true").await["code"], "forbidden");
    let list = get(API_KEY, "conversations?previews=true").await;
    assert_eq!(list["conversations"][0]["preview"]["last_message"]["content"], "private");
    assert_eq!(list["badge"], 1);
}

async fn a_page_of_long_messages_is_cut(cluster: &Cluster) {
    let (mut writer, mut reader) = pair(cluster, "long").await;
    let page = forty_groups(&mut writer, &mut reader, &"a".repeat(16 * 1024)).await;
    assert_eq!((page.conversations.len(), page.badge), (40, Some(40)));
    becomes("the previews in 512 KiB", 31, async || previews(&list(&mut reader).await)).await;
}

async fn each_owner_is_called_once_or_left_out(cluster: &Cluster) {
    let (mut writer, mut reader) = pair(cluster, "owners").await;
    forty_groups(&mut writer, &mut reader, "hello").await;
    let calls = async |node| {
        let metrics = cluster.get(Member::Node(node), "/metrics").await.unwrap().body;
        let lines =
            metrics.lines().filter(|it| it.starts_with("tertulia_rpc_calls_total") && it.contains(r#"kind="list""#));
        lines.map(|line| line.rsplit(' ').next().unwrap().parse::<u64>().unwrap()).sum::<u64>()
    };
    let before = [calls(1).await, calls(2).await, calls(3).await];
    assert_eq!(previews(&list(&mut reader).await), 40);
    // One call for the previews and one for the badge's counts. The mailbox's owner also gives the unread rows.
    let mut made = [(calls(1).await - before[0], 1), (calls(2).await - before[1], 2), (calls(3).await - before[2], 3)];
    made.sort_unstable();
    assert_eq!(made.map(|(calls, _)| calls), [2, 2, 3]);

    cluster.pause(Member::Node(made[0].1));
    let page = list(&mut reader).await;
    assert_eq!((page.conversations.len(), page.badge), (40, Some(40)));
    assert!((1..40).contains(&previews(&page)), "{} previews", previews(&page));
    cluster.resume(Member::Node(made[0].1));
}
