//! What each action of a day takes, when it is alone and its conversation is cached.

use std::{collections::BTreeSet, time::Duration};

use serde_json::Value;
use tertulia_test_support::{Cluster, FakeFcm, Member};
use tokio::time::sleep;

use super::{
    ATTEMPTS,
    stage::{App, Stage},
};

/// The frames are those of the app, both ways. The calls are those of routers and workers.
const COUNTED: [&str; 4] = ["frames", "calls", "statements", "commits"];

/// Leaves out the periodic question about erasures.
async fn calls(cluster: &Cluster) -> i64 {
    let metrics = cluster.metrics(Member::Router(1)).await + &cluster.metrics(Member::Worker(1)).await;
    let is_counted = |line: &&str| line.starts_with("tertulia_rpc_calls_total") && !line.contains(r#"kind="personal""#);
    metrics.lines().filter(is_counted).map(|line| line.rsplit(' ').next().unwrap().parse::<i64>().unwrap()).sum()
}

/// Fails if every attempt takes more of one of the [`COUNTED`]. `act` returns the app's answers.
async fn assert_at_most(
    stage: &Stage,
    periodic: &BTreeSet<i64>,
    (name, most): (&str, [i64; 4]),
    mut act: impl AsyncFnMut(usize) -> Vec<Value>,
) {
    let mut fewest = [i64::MAX; 4];
    for attempt in 0..=ATTEMPTS {
        stage.wait_for_background_work().await;
        let calls_before = calls(&stage.cluster).await;
        stage.reset().await;
        let frames = act(attempt).await.iter().map(|answer| answer["frames"].as_i64().unwrap()).sum();
        let work = stage.work(periodic).await;
        let counts = [frames, calls(&stage.cluster).await - calls_before, work.statements, work.commits];
        fewest = std::array::from_fn(|index| fewest[index].min(counts[index]));
    }
    println!("{name}: {COUNTED:?} are {fewest:?}");
    assert!(fewest.iter().zip(most).all(|(count, most)| *count <= most), "{name}");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn each_action_of_a_day_takes_few_frames_calls_statements_and_commits() {
    let fcm = FakeFcm::start().await;
    let builder = Cluster::builder().with_default_privacy().nodes(1).workers(1).notifying_by(&fcm);
    let stage = Stage::start(builder.set("push.push_after_ms", 1000)).await;
    let (mut ana, mut bea) = (stage.cluster.connect(1, "ana").await, stage.cluster.connect(1, "bea").await);
    let phone = stage.cluster.login_with_phone("phone").await.user;
    ana.send(bea.user(), "first", "hello").await;
    bea.send(ana.user(), "first", "hello").await;
    let mut app = App::typescript(&stage.cluster, &stage.cluster.login("ana").await);
    app.act("first-start");
    app.act_with("open", bea.user());
    let periodic = stage.periodic_statements().await;

    assert_at_most(&stage, &periodic, ("a delivered message", [4, 4, 2, 2]), async |attempt| {
        bea.send(ana.user(), &attempt.to_string(), "news").await;
        vec![app.act("wait")]
    })
    .await;
    assert_at_most(&stage, &periodic, ("an opening", [4, 11, 4, 0]), async |_| {
        vec![app.act("background"), app.act("foreground")]
    })
    .await;
    assert_at_most(&stage, &periodic, ("a message and a reaction to it", [6, 7, 4, 3]), async |_| {
        vec![app.act_with("send", bea.user()), app.act("react")]
    })
    .await;
    drop(app);
    assert_at_most(&stage, &periodic, ("a notified message", [0, 8, 7, 3]), async |attempt| {
        ana.send(phone, &attempt.to_string(), "hello").await;
        fcm.wait_for(attempt + 1, Duration::from_secs(20)).await;
        sleep(Duration::from_millis(500)).await;
        Vec::new()
    })
    .await;
}
