//! A cluster of the previous release becomes one of today's while people chat: process by process, in the order that
//! docs/operate/upgrading.md gives. It works at each step, and a process may go back until the level has risen.

mod friends;
mod stopped;

use std::{collections::BTreeMap, process};

use serde_json::{Value, json};
use tertulia_test_support::{Builder, Cluster, FakeFcm, Member, Release, SLOTS_RETURN, eventually, eventually_within};
use tertulia_wire::cluster::{LEVEL, OLDEST, Outdated};

use self::friends::Friends;
use super::old_data::ask;
use crate::fixtures::talking::Talking;

const PREVIOUS: Release = Release::V0_6_0;
const OUTDATED: Outdated = Outdated { cluster: LEVEL, process: OLDEST };
/// People who talk all the time.
const PAIRS: u32 = 2;
const NODES: [Member; 3] = [Member::Node(1), Member::Node(2), Member::Node(3)];
const OTHERS: [Member; 3] = [Member::Router(1), Member::Router(2), Member::Worker(1)];

/// The release that a process is started as.
#[derive(Debug, Clone, Copy)]
enum As {
    Earlier,
    Today,
}

async fn restart(cluster: &Cluster, member: Member, release: As) {
    restart_with(cluster, member, release, &[]).await;
}

/// As an operator does it.
async fn restart_with(cluster: &Cluster, member: Member, release: As, settings: &[(&str, &str)]) {
    let status = cluster.terminate(member).await;
    assert!(status.success(), "{member}: {status}");
    match release {
        As::Earlier => cluster.downgrade(member),
        As::Today => cluster.upgrade(member),
    }
    cluster.start_with(member, settings);
    cluster.wait_ready(member).await;
    println!("{member} is of the release {release:?}");
}

fn status(cluster: &Cluster) -> Value {
    let output = cluster.ctl(&["status", "--json"]);
    let complaint = String::from_utf8_lossy(&output.stderr);
    serde_json::from_slice(&output.stdout).unwrap_or_else(|error| panic!("{error}: {complaint}"))
}

/// Waits until the cluster knows each process's level and version.
async fn knows_its_processes(cluster: &Cluster) {
    let earlier = json!([OLDEST, PREVIOUS.version]);
    let today = json!([LEVEL, env!("CARGO_PKG_VERSION")]);
    let ours = cluster.members().into_iter().filter(|member| member.is_ours());
    let wanted: BTreeMap<String, Value> =
        ours.map(|it| (it.to_string(), if cluster.is_earlier(it) { earlier.clone() } else { today.clone() })).collect();
    eventually(&format!("these levels and versions to be known: {wanted:?}"), async || {
        let status = status(cluster);
        let processes = status["processes"].as_array().expect("a list").iter();
        let known = processes
            .map(|it| (it["process"].as_str().expect("a name").to_owned(), json!([it["level"], it["version"]])));
        (known.collect::<BTreeMap<_, _>>() == wanted).then_some(())
    })
    .await;
}

pub(super) async fn reaches_level(cluster: &Cluster, level: u64) {
    let has_risen = async || (status(cluster)["level"] == level).then_some(());
    eventually_within(&format!("the cluster to be at level {level}"), SLOTS_RETURN, has_risen).await;
}

/// By either release's `tertuliactl`.
fn verify(mut ctl: process::Command) {
    let output = ctl.args(["verify", "--no-rest"]).output().expect("tertuliactl starts");
    let complaint = String::from_utf8_lossy(&output.stderr);
    assert!(output.status.success(), "{}{complaint}", String::from_utf8_lossy(&output.stdout));
}

async fn start(builder: Builder, fcm: &FakeFcm) -> Cluster {
    let builder = builder.workers(1).slots(8).long_timeouts().notifying_by(fcm).release(&PREVIOUS);
    let builder = builder.set("router.drain_ms", 1_000).set("push.push_after_ms", 1_000);
    let cluster = builder.set("queue.resweep_ms", 1_000).start().await;
    reaches_level(&cluster, OLDEST.get()).await;
    cluster
}

/// Sends one message with a link's card, which the stored hash leaves out, and returns its id. Each further call is a retry.
async fn send_card(cluster: &Cluster, router: u32) -> Value {
    let (eva, fay) = (cluster.login("eva").await, cluster.login("fay").await);
    let message =
        json!({ "temp_id": "card", "content": "see", "link": { "url": "https://a.test", "title": "A page" } });
    let (path, body) = (format!("/v1/users/{}/messages", fay.user), message.to_string());
    eventually("the card to be acknowledged", async || {
        let answer = cluster.ask_as(&eva.token, Member::Router(router), "POST", &path, Some(&body)).await.ok()?;
        assert_ne!(answer.status, 409, "{}", answer.body);
        (answer.status < 300).then(|| answer.json()["message"]["id"].clone())
    })
    .await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn each_process_once_while_people_chat() {
    let fcm = FakeFcm::start().await;
    let cluster = start(Cluster::builder(), &fcm).await;
    let talking = Talking::start(&cluster, PAIRS, |_| [1, 2]).await;
    let mut friends = Friends::meet(&cluster).await;
    friends.live().await;
    let card = send_card(&cluster, 1).await;

    for member in NODES.into_iter().chain(OTHERS) {
        restart(&cluster, member, As::Today).await;
        friends.live().await;
        assert_eq!(send_card(&cluster, 1).await, card, "after the upgrade of {member}");
    }
    knows_its_processes(&cluster).await;
    friends.dora_is_notified(&fcm).await;
    verify(cluster.binary("tertuliactl"));

    talking.end(&cluster, 1).await;
    friends.check(&cluster).await;
    cluster.assert_no_errors();
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn with_rollbacks_while_people_chat() {
    let fcm = FakeFcm::start().await;
    let cluster = start(Cluster::builder(), &fcm).await;
    let talking = Talking::start(&cluster, PAIRS, |_| [1, 2]).await;
    let mut friends = Friends::meet(&cluster).await;
    friends.live().await;
    let card = send_card(&cluster, 1).await;

    // All processes follow while the level is held, and all go back. The nodes go first, so new routers meet old nodes too.
    let oldest = OLDEST.to_string();
    for release in [As::Today, As::Earlier] {
        for member in NODES.into_iter().chain(OTHERS) {
            restart_with(&cluster, member, release, &[("cluster.level_max", &oldest)]).await;
            friends.live().await;
            assert_eq!(send_card(&cluster, 1).await, card, "{member} is of the release {release:?}");
        }
        knows_its_processes(&cluster).await;
        is_balanced(&cluster).await;
        assert_eq!(status(&cluster)["level"], OLDEST.get());
        verify(cluster.binary("tertuliactl"));
        verify(cluster.first_binary("tertuliactl"));
    }
    // The previous release moves slots, and bans, with today's SQL functions.
    for command in ["move 0,1 --to 1", "move 0,1 --to 2", "rebalance"] {
        let moved = cluster.first_binary("tertuliactl").args(command.split(' ')).output().expect("it starts");
        assert!(moved.status.success(), "{moved:?}");
    }
    let (eva, gil) = (cluster.login("eva").await, cluster.login("gil").await.user);
    let group = json!({ "temp_id": "group", "name": "club", "user_ids": [gil] }).to_string();
    let group = ask(&cluster, &eva.token, "POST", "/v1/conversations", Some(&group)).await;
    let bans = format!("/v1/conversations/{}/bans", group["message"]["conversation_id"].as_str().expect("an id"));
    ask(&cluster, &eva.token, "POST", &bans, Some(&json!({ "temp_id": "ban", "user_ids": [gil] }).to_string())).await;

    for member in NODES.into_iter().chain([Member::Router(1), Member::Router(2)]) {
        restart(&cluster, member, As::Today).await;
        friends.live().await;
    }
    is_balanced(&cluster).await;
    assert_eq!(status(&cluster)["level"], OLDEST.get(), "the worker is an old one");
    restart(&cluster, Member::Worker(1), As::Today).await;
    reaches_level(&cluster, LEVEL.get()).await;
    // An old worker still takes notifications from Redis, even if the nodes reject it.
    friends.dora_is_notified(&fcm).await;
    previous_release_is_rejected(&cluster).await;

    friends.live().await;
    friends.dora_is_notified(&fcm).await;
    assert_eq!(ask(&cluster, &eva.token, "GET", &bans, None).await["bans"][0]["user_id"], json!(gil));
    // An operator's command may be of the previous release.
    verify(cluster.first_binary("tertuliactl"));
    verify(cluster.binary("tertuliactl"));
    talking.end(&cluster, 1).await;
    friends.check(&cluster).await;
    // A rejected process logs that as an error, unless the test has replaced it first.
    cluster.assert_no_errors_but(&[&OUTDATED.to_string()]);
}

/// The level rises after the same quiet period as rebalancing. So if it is still low once the slots are balanced, it is held.
async fn is_balanced(cluster: &Cluster) {
    let is_balanced = async || cluster.ctl(&["plan"]).status.success().then_some(());
    eventually_within("every slot to be where it belongs", SLOTS_RETURN, is_balanced).await;
}

async fn previous_release_is_rejected(cluster: &Cluster) {
    let reason = OUTDATED.to_string();
    for member in [Member::Router(2), Member::Worker(1), Member::Node(3)] {
        assert!(cluster.terminate(member).await.success(), "{member}");
        cluster.downgrade(member);
        cluster.start(member);
        let says_why = async || cluster.log(member).contains(&reason).then_some(());
        eventually(&format!("{member} to say {reason:?}"), says_why).await;
        assert!(!cluster.is_ready(member).await, "{member} takes no part");
        cluster.upgrade(member);
        cluster.restart(member).await;
    }
}
