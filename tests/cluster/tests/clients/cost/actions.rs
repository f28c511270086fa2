//! The statements of each action of a day, when it is alone and its conversation is cached.

use std::{collections::BTreeSet, time::Duration};

use tertulia_test_support::{Cluster, FakeFcm};
use tokio::time::sleep;

use super::{
    ATTEMPTS,
    stage::{App, Stage, Work},
};

/// Fails if even the cheapest attempt takes more statements.
async fn assert_statements(
    stage: &Stage,
    periodic: &BTreeSet<i64>,
    (name, most): (&str, i64),
    mut act: impl AsyncFnMut(usize),
) {
    let mut attempts: Vec<Work> = Vec::new();
    for attempt in 0..=ATTEMPTS {
        stage.wait_for_background_work().await;
        stage.reset().await;
        act(attempt).await;
        attempts.push(stage.work(periodic).await);
    }
    let work = attempts.into_iter().min_by_key(|it| it.statements).unwrap();
    println!("{name}: {work:#?}");
    assert!(work.statements <= most, "{name}");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn each_action_of_a_day_takes_few_statements() {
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

    assert_statements(&stage, &periodic, ("a delivered message", 2), async |attempt| {
        bea.send(ana.user(), &attempt.to_string(), "news").await;
        app.act("wait");
    })
    .await;
    assert_statements(&stage, &periodic, ("an opening", 5), async |_| {
        app.act("background");
        app.act("foreground");
    })
    .await;
    assert_statements(&stage, &periodic, ("a message and a reaction to it", 4), async |_| {
        app.act_with("send", bea.user());
        app.act("react");
    })
    .await;
    drop(app);
    assert_statements(&stage, &periodic, ("a notified message", 12), async |attempt| {
        ana.send(phone, &attempt.to_string(), "hello").await;
        fcm.wait_for(attempt + 1, Duration::from_secs(20)).await;
        sleep(Duration::from_millis(500)).await;
    })
    .await;
}
