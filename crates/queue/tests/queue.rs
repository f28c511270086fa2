//! Queues in a real Redis, also one that is flushed, killed and full.

#![allow(clippy::unwrap_used)]

use std::{assert_matches, collections::HashSet, time::Duration};

use tertulia_queue::{
    Consumer, Depth, Failed, Job, JobStage, JobState, JobStatus, Operator, Prober, Producer, QueueError, QueueName,
    Rules, Taken, backoff,
};
use tertulia_test_support::{Cluster, Member, eventually};

const RULES: Rules =
    Rules { attempts_max: 3, first_retry: Duration::from_secs(10), claim: Duration::from_secs(60), dead_max: 100 };
const QUEUE: QueueName = QueueName::Push;

async fn redis() -> (Cluster, redis::Client) {
    let cluster = Cluster::builder().nodes(0).routers(0).start().await;
    let client = redis::Client::open(format!("redis://{}/0", cluster.address(Member::Redis))).unwrap();
    (cluster, client)
}

fn job(id: &str) -> Job {
    Job { id: id.to_owned(), payload: format!("what {id} is").into_bytes() }
}

fn consumer(client: &redis::Client, name: &str) -> Consumer {
    Consumer::new(client.clone(), QUEUE, name.to_owned(), RULES)
}

async fn run(client: &redis::Client, command: &[&str]) {
    let mut connection = client.get_multiplexed_async_connection().await.unwrap();
    redis::cmd(command[0]).arg(&command[1..]).query_async::<()>(&mut connection).await.unwrap();
}

/// Makes all scheduled retries due now.
async fn make_due(client: &redis::Client) {
    let mut connection = client.get_multiplexed_async_connection().await.unwrap();
    let key = "tertulia:queue:{push}:later";
    let ids: Vec<String> = redis::cmd("ZRANGE").arg(key).arg(0).arg(-1).query_async(&mut connection).await.unwrap();
    for id in ids {
        redis::cmd("ZADD").arg(key).arg(0).arg(id).query_async::<()>(&mut connection).await.unwrap();
    }
}

async fn one(consumer: &Consumer) -> Taken {
    let mut taken = consumer.take(10).await.unwrap();
    assert_eq!(taken.len(), 1, "{taken:?}");
    taken.remove(0)
}

#[tokio::test]
async fn a_job_offered_repeatedly_is_delivered_once_and_is_final_when_finished() {
    let (_cluster, client) = redis().await;
    let producer = Producer::new(client.clone(), QUEUE);
    let (one_worker, other) = (consumer(&client, "worker-1"), consumer(&client, "worker-2"));
    assert!(one_worker.take(10).await.unwrap().is_empty(), "a queue that never was is empty");
    let jobs = [job("a"), job("b")];
    for _ in 0..3 {
        assert_eq!(producer.offer(&jobs).await.unwrap(), [JobStatus::ToDo; 2]);
    }
    let taken = one_worker.take(10).await.unwrap();
    let seen: Vec<(&str, &[u8], u32)> =
        taken.iter().map(|job| (job.id.as_str(), job.payload.as_slice(), job.attempts)).collect();
    assert_eq!(seen, [("a", b"what a is".as_slice(), 1), ("b", b"what b is".as_slice(), 1)]);
    assert!(other.take(10).await.unwrap().is_empty());
    one_worker.finish(&taken[0]).await.unwrap();
    assert_eq!(producer.offer(&jobs).await.unwrap(), [JobStatus::Final, JobStatus::ToDo]);
    assert!(other.take(10).await.unwrap().is_empty());
}

#[tokio::test]
async fn a_failed_job_is_retried_with_backoff_and_then_dead_lettered() {
    let (_cluster, client) = redis().await;
    let producer = Producer::new(client.clone(), QUEUE);
    let (worker, operator) = (consumer(&client, "worker-1"), Operator::new(client.clone(), QUEUE));
    producer.offer(&[job("a")]).await.unwrap();
    for attempt in 1..RULES.attempts_max {
        let taken = one(&worker).await;
        assert_eq!(taken.attempts, attempt);
        let hour = Duration::from_secs(3000);
        let Failed::Retry { after } = worker.fail(&taken, "no", hour).await.unwrap() else { panic!("it was the last") };
        assert!(
            after > hour && after <= hour + backoff(RULES.first_retry, attempt, 1.0),
            "those that wait an hour come back apart: {after:?}"
        );
        assert!(worker.take(10).await.unwrap().is_empty(), "it waits");
        let depth = operator.depth().await.unwrap();
        assert_eq!((depth.waiting, depth.retrying, depth.dead), (0, 1, 0));
        assert!(depth.oldest.is_some(), "it is still to be done");
        let known = operator.to_do(10).await.unwrap().remove(0);
        assert_eq!((known.state, known.attempts, known.error.as_str()), (JobState::Retrying, attempt, "no"));
        make_due(&client).await;
    }
    let last = one(&worker).await;
    assert_eq!(worker.fail(&last, "no, and no again", Duration::ZERO).await.unwrap(), Failed::Dead { forgotten: 0 });
    assert_eq!(
        producer.offer(&[job("a")]).await.unwrap(),
        [JobStatus::Final],
        "it is not done behind the operator's back"
    );

    let dead = operator.dead(10).await.unwrap();
    assert_eq!(dead, [operator.show("a").await.unwrap()]);
    assert_eq!(
        (dead[0].attempts, dead[0].error.as_str(), dead[0].payload.as_slice()),
        (3, "no, and no again", b"what a is".as_slice())
    );
    assert!(dead[0].first_ms > 0 && dead[0].last_ms >= dead[0].first_ms);
    operator.retry("a").await.unwrap();
    let again = one(&worker).await;
    assert_eq!((last.is_revived, again.is_revived, again.attempts), (false, true, 1));
    assert_eq!(worker.give_up(&again, "never").await.unwrap(), Failed::Dead { forgotten: 0 });
    operator.discard("a").await.unwrap();
    assert!(operator.dead(10).await.unwrap().is_empty());
    assert_eq!(producer.offer(&[job("a")]).await.unwrap(), [JobStatus::Final]);
    assert_eq!(operator.depth().await.unwrap(), Depth::default());
    for gone in [operator.retry("a").await, operator.discard("a").await, operator.show("b").await.map(drop)] {
        assert_matches!(gone, Err(QueueError::NoSuchJob));
    }
}

#[tokio::test]
async fn the_oldest_dead_letters_make_room_for_new_ones() {
    let (_cluster, client) = redis().await;
    let rules = Rules { dead_max: 3, ..RULES };
    let worker = Consumer::new(client.clone(), QUEUE, "worker-1".to_owned(), rules);
    let (producer, operator) = (Producer::new(client.clone(), QUEUE), Operator::new(client.clone(), QUEUE));
    for number in 0..5 {
        producer.offer(&[job(&number.to_string())]).await.unwrap();
        let forgotten = u32::from(number >= 3);
        assert_eq!(worker.give_up(&one(&worker).await, "never").await.unwrap(), Failed::Dead { forgotten });
    }
    assert_eq!(operator.dead_ids().await.unwrap(), ["2", "3", "4"]);
    assert_matches!(operator.show("1").await, Err(QueueError::NoSuchJob));
    assert_eq!(producer.offer(&[job("1")]).await.unwrap(), [JobStatus::Final], "nobody does it once more");
}

#[tokio::test]
async fn giving_up_a_job_twice_creates_one_dead_letter() {
    let (_cluster, client) = redis().await;
    let (producer, worker) = (Producer::new(client.clone(), QUEUE), consumer(&client, "worker-1"));
    let operator = Operator::new(client.clone(), QUEUE);
    producer.offer(&[job("a")]).await.unwrap();
    let taken = one(&worker).await;
    for _ in 0..2 {
        // The second call is a retry after a lost reply, and must get the same result.
        assert_eq!(worker.give_up(&taken, "never").await.unwrap(), Failed::Dead { forgotten: 0 });
    }
    assert_eq!(operator.dead_ids().await.unwrap(), ["a"]);
    operator.discard("a").await.unwrap();
    assert_eq!(operator.depth().await.unwrap(), Depth::default());
}

#[tokio::test]
async fn a_multipart_job_completes_after_redis_is_flushed_midway() {
    let (_cluster, client) = redis().await;
    let (producer, worker) = (Producer::new(client.clone(), QUEUE), consumer(&client, "worker-1"));
    producer.offer(&[job("a")]).await.unwrap();
    let taken = one(&worker).await;
    run(&client, &["FLUSHALL"]).await;
    worker.part_is_done(&taken, "phone").await.unwrap();
    assert_eq!(worker.fail(&taken, "the tablet was busy", Duration::ZERO).await.unwrap(), Failed::NotMine);
    assert_eq!(producer.offer(&[job("a")]).await.unwrap(), [JobStatus::ToDo]);
    let again = one(&worker).await;
    assert_eq!((again.payload.as_slice(), again.attempts), (b"what a is".as_slice(), 1));
    assert!(worker.parts_done(&again).await.unwrap().contains("phone"), "it is not told twice");
    worker.finish(&again).await.unwrap();
    assert_eq!(producer.offer(&[job("a")]).await.unwrap(), [JobStatus::Final]);
}

#[tokio::test]
async fn offering_a_job_again_requeues_it_only_if_its_stream_entry_was_lost() {
    let (_cluster, client) = redis().await;
    let (producer, worker) = (Producer::new(client.clone(), QUEUE), consumer(&client, "worker-1"));
    producer.offer(&[job("a")]).await.unwrap();
    run(&client, &["DEL", "tertulia:queue:{push}:stream"]).await;
    assert!(worker.take(10).await.unwrap().is_empty());
    producer.offer(&[job("a")]).await.unwrap();
    let taken = one(&worker).await;
    producer.offer(&[job("a")]).await.unwrap();
    assert!(worker.take(10).await.unwrap().is_empty(), "it is under way");
    worker.fail(&taken, "no", Duration::from_secs(60)).await.unwrap();
    producer.offer(&[job("a")]).await.unwrap();
    assert!(worker.take(10).await.unwrap().is_empty(), "it waits");
    make_due(&client).await;
    let age = worker.finish(&one(&worker).await).await.unwrap();
    assert!(age.is_some_and(|age| age < Duration::from_secs(60)), "{age:?}");
}

#[tokio::test]
async fn a_dead_workers_jobs_are_reclaimed_and_its_late_results_are_ignored() {
    let (_cluster, client) = redis().await;
    let producer = Producer::new(client.clone(), QUEUE);
    let rules = Rules { claim: Duration::from_millis(100), ..RULES };
    let dead = Consumer::new(client.clone(), QUEUE, "worker-1".to_owned(), rules);
    let other = Consumer::new(client.clone(), QUEUE, "worker-2".to_owned(), rules);
    // More jobs than one `XAUTOCLAIM` scans.
    let jobs: Vec<Job> = (0..100).map(|number| job(&format!("{number}"))).collect();
    producer.offer(&jobs).await.unwrap();
    let had = dead.take(100).await.unwrap();
    assert_eq!(had.len(), 100);
    let mut claimed = HashSet::new();
    eventually("all to be claimed", async || {
        for job in other.take(7).await.unwrap() {
            assert_eq!(job.attempts, 2, "the first one counts");
            other.finish(&job).await.unwrap();
            assert!(claimed.insert(job.id));
        }
        (claimed.len() == 100).then_some(())
    })
    .await;
    assert_eq!(dead.fail(&had[0], "late", Duration::ZERO).await.unwrap(), Failed::NotMine);
    dead.finish(&had[1]).await.unwrap();
    assert_eq!(producer.offer(&jobs[..2]).await.unwrap(), [JobStatus::Final; 2]);
}

#[tokio::test]
async fn a_reclaimed_job_uses_up_attempts_but_a_returned_or_postponed_one_does_not() {
    let (_cluster, client) = redis().await;
    Producer::new(client.clone(), QUEUE).offer(&[job("a")]).await.unwrap();
    let rules = Rules { claim: Duration::ZERO, ..RULES };
    let worker = Consumer::new(client.clone(), QUEUE, "worker-1".to_owned(), rules);
    for _ in 0..5 {
        let taken = one(&worker).await;
        assert_eq!(taken.attempts, 1);
        worker.give_back(&taken).await.unwrap();
    }
    worker.postpone(&one(&worker).await, "no room").await.unwrap();
    assert!(worker.take(10).await.unwrap().is_empty(), "not at once");
    make_due(&client).await;
    for attempt in 1..=RULES.attempts_max {
        let taken = one(&worker).await;
        assert_eq!((taken.attempts, worker.is_spent(&taken)), (attempt, false));
    }
    let taken = one(&worker).await;
    assert!(worker.is_spent(&taken));
    assert_eq!(worker.give_up(&taken, "its workers died").await.unwrap(), Failed::Dead { forgotten: 0 });
}

#[tokio::test]
async fn the_queue_recovers_after_redis_is_flushed_or_killed() {
    let (cluster, client) = redis().await;
    let (producer, worker) = (Producer::new(client.clone(), QUEUE), consumer(&client, "worker-1"));
    producer.offer(&[job("a"), job("b")]).await.unwrap();
    worker.finish(&worker.take(1).await.unwrap()[0]).await.unwrap();
    cluster.flush_redis().await.unwrap();
    assert!(worker.take(10).await.unwrap().is_empty());
    // A producer keeps offering a job until Redis reports it as final.
    assert_eq!(producer.offer(&[job("b")]).await.unwrap(), [JobStatus::ToDo]);
    assert_eq!(one(&worker).await.id, "b");

    cluster.kill(Member::Redis);
    assert!(producer.offer(&[job("c")]).await.is_err() && worker.take(1).await.is_err());
    cluster.start(Member::Redis);
    eventually("Redis to be back", async || cluster.is_ready(Member::Redis).await.then_some(())).await;
    eventually("an offer", async || producer.offer(&[job("c")]).await.ok()).await;
    let taken = eventually("jobs", async || worker.take(10).await.ok().filter(|jobs| !jobs.is_empty())).await;
    assert!(taken.iter().any(|job| job.id == "c"));
}

#[tokio::test]
async fn a_full_redis_rejects_new_jobs_but_lets_existing_ones_finish() {
    let (_cluster, client) = redis().await;
    let (producer, worker) = (Producer::new(client.clone(), QUEUE), consumer(&client, "worker-1"));
    producer.offer(&[job("a"), job("b")]).await.unwrap();
    let first = worker.take(1).await.unwrap().remove(0);
    run(&client, &["CONFIG", "SET", "maxmemory", "1"]).await;
    assert_matches!(producer.offer(&[job("c")]).await, Err(QueueError::Full));
    assert_matches!(worker.fail(&first, "no", Duration::ZERO).await, Err(QueueError::Full));
    worker.finish(&first).await.unwrap();
    let second = one(&worker).await;
    worker.finish(&second).await.unwrap();
    run(&client, &["CONFIG", "SET", "maxmemory", "0"]).await;
    let statuses = producer.offer(&[job("a"), job("b"), job("c")]).await.unwrap();
    assert_eq!(statuses, [JobStatus::Final, JobStatus::Final, JobStatus::ToDo]);
    assert_eq!(one(&worker).await.id, "c");
}

#[tokio::test]
async fn an_offer_reports_dead_letters_and_extends_a_finished_jobs_ttl() {
    let (_cluster, client) = redis().await;
    let (producer, worker) = (Producer::new(client.clone(), QUEUE), consumer(&client, "worker-1"));
    producer.offer(&[job("done")]).await.unwrap();
    worker.finish(&one(&worker).await).await.unwrap();
    producer.offer(&[job("dead")]).await.unwrap();
    worker.give_up(&one(&worker).await, "refused").await.unwrap();
    let mark = "tertulia:queue:{push}:final:done";
    run(&client, &["EXPIRE", mark, "60"]).await;

    let stages = producer.offer_for_stages(&[job("done"), job("dead"), job("new")]).await.unwrap();
    assert_eq!(stages, [JobStage::Finished, JobStage::Dead, JobStage::ToDo]);
    let mut connection = client.get_multiplexed_async_connection().await.unwrap();
    let left_s: i64 = redis::cmd("TTL").arg(mark).query_async(&mut connection).await.unwrap();
    assert!(left_s > 500, "{left_s}");
}

#[tokio::test]
async fn a_worker_wakes_at_once_for_queued_jobs_but_not_twice_for_the_same_ones() {
    let (_cluster, client) = redis().await;
    let (producer, worker) = (Producer::new(client.clone(), QUEUE), consumer(&client, "worker-1"));
    producer.offer(&[job("a"), job("b")]).await.unwrap();
    worker.wait().await.unwrap();
    let started = std::time::Instant::now();
    worker.wait().await.unwrap();
    assert!(started.elapsed().as_millis() >= 400, "the same jobs do not wake it twice");
}

#[tokio::test]
async fn a_queue_probe_leaves_no_keys_in_redis_whether_or_not_a_worker_takes_it() {
    let (_cluster, client) = redis().await;
    let (prober, worker) = (Prober::new(client.clone(), QUEUE), consumer(&client, "worker-1"));
    assert!(!prober.probe(Duration::from_millis(200)).await.unwrap());
    assert!(worker.take(10).await.unwrap().is_empty());

    let (is_finished, ()) = tokio::join!(prober.probe(Duration::from_secs(10)), async {
        let probe = eventually("the probe", async || worker.take(10).await.unwrap().pop()).await;
        assert!(probe.is_probe());
        worker.finish(&probe).await.unwrap();
    });
    assert!(is_finished.unwrap());
    assert_eq!(Operator::new(client.clone(), QUEUE).depth().await.unwrap(), Depth::default());
    let mut connection = client.get_multiplexed_async_connection().await.unwrap();
    assert_eq!(redis::cmd("KEYS").arg("*probe*").query_async::<Vec<String>>(&mut connection).await.unwrap(), [""; 0]);
}
