//! `user.exported`, `user.erased` and `user.merged` outlive every process and Redis.

use super::*;

#[tokio::test]
async fn webhooks_for_a_finished_erasure_export_or_merge_are_delivered_even_after_dead_lettering() {
    let (up, down) = (Receiver::start().await, Receiver::start().await);
    down.answer(HookResponse::Gone);
    let events = "user.erased,user.exported,user.merged";
    let builder = with_receiver(small().with_bucket().set("router.hold_ms", 2_000), "up", &up, events);
    let cluster = with_receiver(builder, "down", &down, events).start().await;
    let user = async |name: &str| cluster.connect(1, name).await.user();
    let (erased, exported, guest, merge_target) =
        (user("ana").await, user("bea").await, user("guest").await, user("eva").await);
    let start =
        async |job: String, body: Value| ask(&cluster, API_KEY, &format!("POST /v1/app/users/{job}"), body).await;

    let erasure = start(format!("{erased}/erasure"), Value::Null).await;
    let merge = start(format!("{guest}/merge"), json!({"into": merge_target})).await;
    start(format!("{exported}/exports"), Value::Null).await;
    only(&up, "user.exported").await;
    // It replaces the first export, whose webhook is still pending.
    start(format!("{exported}/exports"), Value::Null).await;
    only(&up, "user.erased").await;
    let report = ask(&cluster, API_KEY, &format!("GET /v1/app/users/{erased}/erasure"), Value::Null).await;
    assert_eq!(report["state"], "done");
    // By then the node has asked for each again, and has found the dead letter.
    until_no_row(&cluster, "personal_job WHERE (offer_at_ms > ended_at_ms + 5000) IS NOT TRUE").await;
    eventually_within("all four", LIMIT, async || (up.count() >= 4).then_some(())).await;
    assert_eq!((up.count(), down.count()), (4, 0));

    cluster.kill(Member::Router(1));
    lose_memory_and_redis(&cluster, || down.answer(HookResponse::Take)).await;
    until_no_row(&cluster, "personal_job WHERE untold IS NOT NULL OR offer_at_ms IS NOT NULL").await;
    let data = json!({"pseudonym": erasure["pseudonym"], "started_at_ms": erasure["started_at_ms"]});
    assert_eq!(only(&down, "user.erased").await, (format!("erased_{erased}_{}", erasure["started_at_ms"]), data));
    let data = json!({"user_id": guest, "into": merge_target, "started_at_ms": merge["started_at_ms"]});
    assert_eq!(only(&down, "user.merged").await.1, data);
    assert_eq!((down.taken("user.exported").len(), down.count()), (2, 4));
    cluster.assert_no_errors();
}
