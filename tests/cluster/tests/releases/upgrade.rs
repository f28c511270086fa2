//! A cluster of an earlier release becomes one of today's while people chat: process by process, in the order that
//! docs/operate/upgrading.md gives. Whatever it consists of meanwhile, it works, and a process may go back. Once the level has risen, none may.

use std::{
    assert_matches,
    collections::{BTreeMap, BTreeSet},
    process,
    sync::Arc,
};

use serde_json::{Value, json};
use tertulia_shard_map::{ConversationId, DirectPair, EventId, Level, Seq, UserId};
use tertulia_test_support::{
    Builder, Cluster, DEADLINE, Device, FakeFcm, Member, Release, SLOTS_RETURN, actor::message_in, client::message,
    device::Held, eventually, eventually_within, within,
};
use tertulia_wire::{
    ReactionChange,
    client::{Command, CreateConversation, DeleteMessage, EditMessage, ReactToMessage, Reply},
    cluster::{self, Outdated},
};

use crate::{
    encryption::keys::Phone as KeysApi,
    fixtures::{
        commands::{command, keep, send},
        talking::Talking,
    },
};

release_tests! { v0_1_0, V0_1_0:
    with_rollbacks_while_people_chat,
}

release_tests! { v0_2_0, V0_2_0:
    each_process_once_while_people_chat,
    with_rollbacks_while_people_chat,
}

release_tests! { v0_3_0, V0_3_0:
    each_process_once_while_people_chat,
    with_rollbacks_while_people_chat,
}

release_tests! { v0_4_0, V0_4_0:
    each_process_once_while_people_chat,
    with_rollbacks_while_people_chat,
}

release_tests! { v0_5_0, V0_5_0:
    an_old_router_lists_the_devices_of_a_user_who_has_replaced_a_backup,
    each_process_once_while_people_chat,
    with_rollbacks_while_people_chat,
}

/// People who talk all the time.
const PAIRS: u32 = 2;
/// What [`Friends::live`] adds to the group's log.
const EVENTS_PER_ROUND: u64 = 5;

/// The release that a process is started as.
#[derive(Debug, Clone, Copy)]
pub(super) enum As {
    Earlier,
    Today,
}

/// Nodes, then routers; the worker is the last. On the way an old node is restarted as the old one that it is, and a new one goes
/// back and comes again.
const STEPS: [(Member, As); 8] = [
    (Member::Node(1), As::Today),
    (Member::Node(2), As::Earlier),
    (Member::Node(2), As::Today),
    (Member::Node(1), As::Earlier),
    (Member::Node(1), As::Today),
    (Member::Node(3), As::Today),
    (Member::Router(1), As::Today),
    (Member::Router(2), As::Today),
];

/// Ana, Bea and Caro, who have a group, and Dora, who is away and has a phone.
struct Friends {
    ana: Device,
    bea: Device,
    caro: Device,
    dora: UserId,
    group: ConversationId,
    rounds: u64,
    /// Messages of which Dora's phone is to be told.
    for_dora: Vec<EventId>,
}

impl Friends {
    async fn meet(cluster: &Cluster) -> Self {
        let mut ana = Device::new(cluster, 1, "ana", 1).await;
        let bea = Device::new(cluster, 2, "bea", 2).await;
        let caro = Device::new(cluster, 1, "caro", 3).await;
        let dora = cluster.login_with_phone("dora").await.user;
        let group = "01JDDDDDDDDDDDDDDDDDDDDDDD".parse().expect("an id");
        ana.say(Command::Create(CreateConversation {
            conversation_id: Some(group),
            temp_id: "group".into(),
            name: "friends".into(),
            user_ids: vec![bea.user(), caro.user()],
            settings: None,
        }));
        ana.catch_up().await;
        Self { ana, bea, caro, dora, group, rounds: 0, for_dora: Vec::new() }
    }

    /// Everything that people do, once, until all of them have it.
    async fn live(&mut self) {
        self.rounds += 1;
        let (group, round) = (self.group, self.rounds);
        let named = |what: &str| format!("{what} {round}");
        for what in ["kept", "deleted"] {
            self.ana.say(Command::Send(message_in(group, &named(what), &named(what))));
        }
        self.ana.say(Command::Send(message(self.dora, &named("to dora"), &named("are you there?"))));
        self.ana.catch_up().await;
        let direct = DirectPair::new(self.ana.user(), self.dora).conversation_id();
        self.for_dora.push(held(&self.ana, direct, &named("to dora")).id);

        let [kept, deleted] = ["kept", "deleted"].map(|what| held(&self.ana, group, &named(what)).id);
        self.ana.say(Command::Edit(EditMessage::plain(group, kept, named("edit"), named("edited"))));
        let (conversation_id, message_id, temp_id) = (group, deleted, named("delete"));
        self.ana.say(Command::Delete(DeleteMessage::new(conversation_id, message_id, temp_id)));
        let (message_id, temp_id, emoji, change) = (kept, named("react"), "👍".into(), ReactionChange::Add);
        self.bea.say(Command::React(ReactToMessage::new(conversation_id, message_id, temp_id, emoji, change)));
        self.ana.catch_up().await;
        self.bea.catch_up().await;

        let last = Seq::new(1 + round * EVENTS_PER_ROUND);
        for device in [&mut self.ana, &mut self.bea, &mut self.caro] {
            within("all to have all of it", DEADLINE, async {
                while device.events(group).last().is_none_or(|event| event.seq < last) {
                    device.catch_up().await;
                }
            })
            .await;
        }
        within("caro to have read it", DEADLINE, async {
            while self.caro.rows().get(&group).is_none_or(|row| row.read_seq < last) {
                self.caro.read(group);
                self.caro.catch_up().await;
            }
        })
        .await;
    }

    async fn dora_is_told(&self, fcm: &FakeFcm) {
        eventually("dora's phone to be told of every message", async || {
            let told: BTreeSet<String> = fcm.sent().iter().map(|sent| sent.data["event_id"].clone()).collect();
            self.for_dora.iter().all(|id| told.contains(&id.to_string())).then_some(())
        })
        .await;
    }

    /// For nobody anything is lost, doubled or in another order.
    async fn check(&self, cluster: &Cluster) {
        let seqs: Vec<u64> = (1..=1 + self.rounds * EVENTS_PER_ROUND).collect();
        for (name, device) in [("ana", &self.ana), ("bea", &self.bea), ("caro", &self.caro)] {
            let history = cluster.connect(1, name).await.history(self.group).await;
            let history: Vec<Held> = history.into_iter().map(Held::from).collect();
            assert_eq!(history.iter().map(|event| event.seq.get()).collect::<Vec<_>>(), seqs, "{name}");
            assert_eq!(device.events(self.group), history, "{name}'s device has what the cluster has");
            assert_eq!(device.refused(), [], "{name}");
        }
    }
}

/// What the device holds under this `temp_id`.
fn held(device: &Device, conversation: ConversationId, temp_id: &str) -> Held {
    let found = device.events(conversation).into_iter().find(|event| event.temp_id == temp_id);
    found.unwrap_or_else(|| panic!("{temp_id:?} is acked, and not held"))
}

/// As an operator does it.
pub(super) async fn restart(cluster: &Cluster, member: Member, release: As) {
    let status = cluster.terminate(member).await;
    assert!(status.success(), "{member}: {status}");
    match release {
        As::Earlier => cluster.downgrade(member),
        As::Today => cluster.upgrade(member),
    }
    cluster.start(member);
    cluster.wait_ready(member).await;
    println!("{member} is of the release {release:?}");
}

fn status(cluster: &Cluster) -> Value {
    let output = cluster.ctl(&["status", "--json"]);
    let complaint = String::from_utf8_lossy(&output.stderr);
    serde_json::from_slice(&output.stdout).unwrap_or_else(|error| panic!("{error}: {complaint}"))
}

/// Waits until the cluster knows each process's level and version.
async fn knows_its_processes(cluster: &Cluster, release: Release) {
    // The first release does not report its version.
    let earlier = json!([release.level, (release != Release::V0_1_0).then_some(release.version)]);
    let today = json!([cluster::LEVEL.get(), env!("CARGO_PKG_VERSION")]);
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

async fn start(builder: Builder, release: Release, fcm: &FakeFcm) -> Cluster {
    let builder = builder.workers(1).slots(8).long_timeouts().notifying_by(fcm).release(&release);
    let cluster = builder.set("push.push_after_ms", 1_000).set("queue.resweep_ms", 1_000).start().await;
    if release.level > 0 {
        reaches_level(&cluster, release.level).await;
    }
    cluster
}

/// Processes of 0.1.0 cannot rejoin after the level has risen.
async fn first_release_is_rejected(cluster: &Cluster) {
    // Routers and workers log the response of today's nodes. A node fails earlier, on its own files and in its own words.
    let too_old = Outdated { cluster: cluster::LEVEL, process: Level::ZERO }.to_string();
    let too_new = format!("format version {}, this build reads version 1", 1 + cluster::LEVEL.get());
    let reasons = [
        (Member::Router(2), too_old.as_str()),
        (Member::Worker(1), too_old.as_str()),
        (Member::Node(3), too_new.as_str()),
    ];
    for (member, reason) in reasons {
        assert!(cluster.terminate(member).await.success(), "{member}");
        cluster.downgrade(member);
        cluster.start(member);
        let says_why = async || cluster.log(member).contains(reason).then_some(());
        eventually(&format!("{member} to say {reason:?}"), says_why).await;
        assert!(!cluster.is_ready(member).await, "{member} takes no part");
        cluster.upgrade(member);
        cluster.restart(member).await;
    }
}

async fn each_process_once_while_people_chat(release: Release) {
    let fcm = FakeFcm::start().await;
    let cluster = start(Cluster::builder().set("router.drain_ms", 1_000), release, &fcm).await;
    let talking = Talking::start(&cluster, PAIRS, |_| [1, 2]).await;
    let mut friends = Friends::meet(&cluster).await;
    friends.live().await;

    for member in (1..=3).map(Member::Node).chain((1..=2).map(Member::Router)).chain([Member::Worker(1)]) {
        restart(&cluster, member, As::Today).await;
        friends.live().await;
    }
    knows_its_processes(&cluster, release).await;
    friends.dora_is_told(&fcm).await;
    verify(cluster.binary("tertuliactl"));

    talking.end(&cluster, 1).await;
    friends.check(&cluster).await;
    cluster.assert_no_errors();
}

async fn with_rollbacks_while_people_chat(release: Release) {
    let fcm = FakeFcm::start().await;
    let cluster = start(Cluster::builder(), release, &fcm).await;
    let talking = Talking::start(&cluster, PAIRS, |_| [1, 2]).await;
    let mut friends = Friends::meet(&cluster).await;
    friends.live().await;

    for (member, version) in STEPS {
        restart(&cluster, member, version).await;
        friends.live().await;
        verify(cluster.binary("tertuliactl"));
        knows_its_processes(&cluster, release).await;
        assert_eq!(status(&cluster)["level"], release.level, "there are old processes");
    }
    // The level rises after the same quiet period as rebalancing. So once the slots are balanced, only the old worker
    // holds the level back.
    let is_balanced = async || (cluster.ctl(&["plan"]).status.code() == Some(0)).then_some(());
    eventually_within("every slot to be where it belongs", SLOTS_RETURN, is_balanced).await;
    friends.live().await;
    verify(cluster.first_binary("tertuliactl"));
    assert_eq!(status(&cluster)["level"], release.level, "the worker is an old one");
    if release.level < cluster::SHARED_TABLES.get() {
        let refused = cluster.ctl(&["store", "convert", "1", "--yes"]);
        assert!(String::from_utf8_lossy(&refused.stderr).contains("finish the upgrade"), "{refused:?}");
    }
    let pinning = keep(friends.group, json!({ "pinned": true }));
    if release == Release::V0_1_0 {
        let sign_out = command("session:sign_out", &json!({ "scope": "everywhere" }));
        for new in [pinning.clone(), sign_out, send(friends.group, json!({ "content": "x", "custom": { "a": 1 } }))] {
            let reply = cluster.connect(1, "ana").await.call(new).await;
            assert_matches!(&reply, Reply::Error(error) if error.message.contains("upgrade"));
        }
    }

    restart(&cluster, Member::Worker(1), As::Today).await;
    reaches_level(&cluster, cluster::LEVEL.get()).await;
    knows_its_processes(&cluster, release).await;
    cluster.wait_for_level().await;
    assert_matches!(cluster.connect(1, "ana").await.call(pinning).await, Reply::Kept(_));
    // Bea's device has been connected since before the level rose.
    let bea = cluster.login_with_claims("bea", json!({ "sid": "another" })).await;
    eventually("bea's device to be listed", async || {
        let list = cluster.ask_as(&bea.token, Member::Router(1), "POST", "/v1/session/list", Some("{}")).await.ok()?;
        (list.json()["sessions"][1]["connected"] == true).then_some(())
    })
    .await;

    // An old worker still takes notifications from Redis, even if the nodes reject it.
    friends.dora_is_told(&fcm).await;
    if release == Release::V0_1_0 {
        first_release_is_rejected(&cluster).await;
    }
    // An operator's command may be of any release.
    let listed = cluster.first_binary("tertuliactl").arg("nodes").output().expect("tertuliactl starts");
    assert!(listed.status.success(), "{listed:?}");
    friends.live().await;
    friends.dora_is_told(&fcm).await;
    if release.level >= cluster::WRITE_BEHIND.get() {
        verify(cluster.first_binary("tertuliactl"));
    }
    verify(cluster.binary("tertuliactl"));

    talking.end(&cluster, 1).await;
    friends.check(&cluster).await;
    // This `verify` does not read the journal of marks. Earlier ones also take a write with `seen_seq` for a read.
    if release == Release::V0_3_0 {
        eventually("the earlier verify to pass once the journal is applied", async || {
            let verified = cluster.first_binary("tertuliactl").args(["verify", "--no-rest"]).status();
            verified.expect("tertuliactl starts").success().then_some(())
        })
        .await;
    }
    cluster.assert_no_errors();
}

async fn an_old_router_lists_the_devices_of_a_user_who_has_replaced_a_backup(release: Release) {
    let builder = Cluster::builder().nodes(1).routers(1).stores(1).slots(2).long_timeouts().release(&release);
    let cluster = Arc::new(builder.start().await);
    reaches_level(&cluster, release.level).await;
    let carl = KeysApi::new(&cluster, "carl", 1, 1).await;
    carl.put(&[], Some("f")).await;
    carl.ask("PUT", "/v1/keys/backup", Some(json!({ "body": "first" }))).await;
    carl.publish_recovery("first").await;
    carl.ask("PUT", "/v1/keys/backup", Some(json!({ "body": "second" }))).await;
    restart(&cluster, Member::Node(1), As::Today).await;
    let listed = carl.ask("POST", "/v1/keys/query", Some(json!({ "user_ids": [carl.login.user] }))).await;
    assert_eq!(listed["devices"][0]["device_id"], carl.device);
}
