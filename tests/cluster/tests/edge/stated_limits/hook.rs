//! `moderation.hook.calls_max`, with a hook that does not answer some messages, and `unanswered = "hold"`.

use std::time::{Duration, Instant};

use futures_util::future::join_all;
use serde_json::{Value, json};
use tertulia_test_limits::Way;
use tertulia_test_support::{DEADLINE, becomes, eventually, perhaps_within, within};

use super::stage::{HOOK_CALLS_MAX, HOOK_TIMEOUT_MS, PACED, Person, Stage};

/// Fewer than the requests that a user may have under way.
const MANY: usize = 24;

fn decide(request: &Value) -> (Duration, Value) {
    let pause = if request["data"]["content"] == "ignored" { DEADLINE } else { Duration::ZERO };
    (pause, json!({ "action": "allow" }))
}

pub async fn play(stage: &Stage) {
    stage.hook.decide(decide);
    let Person { login, scene } = stage.person().await;
    let send = async |content: &str| {
        let request = scene.request("dm:send").with("content", content);
        // The hook takes half of a request's time, and a stall can take the rest.
        eventually("a final answer", async || {
            let answer = stage.caller(PACED, Way::Rest, &login).call(&request).await.unwrap();
            (answer.to_string() != "503 unavailable").then_some(answer)
        })
        .await
    };
    let hook_has = async |calls: usize| becomes("the number of calls", calls, async || stage.hook.count()).await;
    let (began, timeout) = (Instant::now(), Duration::from_millis(HOOK_TIMEOUT_MS));

    let all_but_one = join_all((1..HOOK_CALLS_MAX).map(|_| send("ignored")));
    let further = async {
        hook_has(HOOK_CALLS_MAX - 1).await;
        stage.expect("the hook's last place", &send("answered").await, "accepted");
        let one_more = async {
            hook_has(HOOK_CALLS_MAX + 1).await;
            let is_called = async || (stage.hook.count() > HOOK_CALLS_MAX + 1).then_some(());
            let waiting = join_all((0..MANY).map(|_| send("ignored")));
            // None comes if the router stalls until those that wait have timed out too.
            let first_call = async { perhaps_within(2 * timeout, is_called).await.map(|()| began.elapsed()) };
            let (waiting, first_call) = tokio::join!(waiting, first_call);
            // No place is free before the first call has timed out.
            let is_late = first_call.is_none_or(|after| after >= timeout);
            stage.require(is_late, || format!("a call above calls_max came after {first_call:?}"));
            waiting
        };
        let (last, waiting) = tokio::join!(send("ignored"), one_more);
        [vec![last], waiting].concat()
    };
    let (first, further) = within("the verdicts", DEADLINE, async { tokio::join!(all_but_one, further) }).await;

    for answer in first.iter().chain(&further) {
        stage.expect("a message without a verdict", answer, "403 forbidden");
    }
    let queue = scene.request("GET /v1/app/reports").with("user_id", login.user.to_string());
    let queue = stage.ask(&login, &queue).await["reports"].take();
    let held = queue.as_array().unwrap().iter().filter(|report| report["kind"] == "held").count();
    stage.require(held == HOOK_CALLS_MAX + MANY, || format!("{held} messages are held: {queue}"));
    let log = stage.ask(&login, &scene.request("conversation:get")).await;
    // The group, its first message, and the one that was answered.
    stage.require(log["last_seq"] == 3, || format!("a held message is in the log: {log}"));
    stage.expect("a message after the calls have timed out", &send("answered").await, "accepted");
}
