//! Users act at random between faults, and after each step their reads from memory are compared with the store.
//!
//! A conversation's latest page is always read from the store, and so is the truth for its other reads. For a mailbox, that is its
//! tables. `SEED` repeats a run's choices.

use std::time::Duration;

use rand::{RngExt as _, SeedableRng as _, rngs::StdRng};
use serde_json::{Value, json};
use tertulia_shard_map::{ConversationId, DirectPair, UserId};
use tertulia_test_support::{Client, Cluster, Member, SLOTS, SLOTS_RETURN, eventually, eventually_within};
use tertulia_wire::client::{Command, Reply};
use tokio::time::sleep;
use uuid::Uuid;

use super::data;
use crate::fixtures::commands::{FAR_MS, about, command, keep, once, send, set, update};

const NAMES: [&str; 4] = ["ana", "bea", "caro", "dani"];
const STEPS_BETWEEN_FAULTS: usize = 40;
/// A page that begins further back than this is not in a tail.
const TAIL_EVENTS: u64 = 8;
const GROUP: ConversationId = ConversationId::from_u128(77 << 80);
const OF_USER: &str = "JOIN slot_fence f USING (slot) WHERE user_id = $1 AND f.node <> 0 AND NOT f.sealed";

#[derive(Debug, Clone, Copy)]
enum Fault {
    Freeze,
    Move,
    UnknownOutcome,
    Restore,
    Retention,
    Erasure,
}

struct World {
    cluster: Cluster,
    users: Vec<Client>,
    random: StdRng,
    comparisons: usize,
}

impl World {
    /// Repeats the command until it has a final answer.
    async fn call(&mut self, user: usize, command: &Command) -> Reply {
        let client = &mut self.users[user];
        let answered = async || match client.call(command.clone()).await {
            Reply::Error(error) if error.retryable => None,
            reply => Some(reply),
        };
        eventually_within(command.type_name(), SLOTS_RETURN, answered).await
    }

    async fn read(&mut self, user: usize, command: &Command) -> Result<Value, Value> {
        data(&self.call(user, command).await)
    }

    /// A user, another one, and a conversation of theirs.
    fn choose(&mut self) -> (usize, UserId, ConversationId) {
        let count = self.users.len();
        let user = self.random.random_range(0..count);
        let other = self.users[(user + self.random.random_range(1..count)) % count].user();
        let direct = DirectPair::new(self.users[user].user(), other).conversation_id();
        (user, other, if self.random.random_ratio(1, 3) { GROUP } else { direct })
    }

    /// Any command may be refused.
    async fn act(&mut self, user: usize, other: UserId, id: ConversationId) {
        let page = self.read(user, &about("history", id, json!({ "limit": 3 }))).await.unwrap_or_default();
        let (event, number) = (&page["events"][self.random.random_range(0..3_usize)], self.random.random::<u16>());
        let (target, seq) =
            (event["id"].as_str().map_or(json!(GROUP), Value::from), event["seq"].as_u64().unwrap_or(0));
        let (text, others) = (format!("text {number}"), json!({ "user_ids": [other] }));
        let command = match self.random.random_range(0..32) {
            0 => once("dm:edit", id, json!({ "message_id": target, "content": text })),
            1 => once("dm:delete", id, json!({ "message_id": target })),
            2 => once("dm:react", id, json!({ "message_id": target, "emoji": "👍", "change": "add" })),
            3 => send(id, json!({ "content": text, "thread": target })),
            4 => send(id, json!({ "content": text.repeat(200) })),
            5 | 6 => send(id, json!({ "content": text, "mentions": [other], "seen_seq": seq })),
            7..=9 => about("dm:read", id, json!({ "seq": seq })),
            10 => keep(id, json!({ "cleared_seq": seq })),
            11 => keep(id, json!({ "muted_until_ms": if number % 2 == 0 { FAR_MS } else { 0 } })),
            12 => command("block", &json!({ "user_id": other })),
            13..=15 => command("unblock", &json!({ "user_id": other })),
            16 => command("profile:set", &json!({ "name": text })),
            17 => once("conversation:remove", GROUP, others),
            18 | 19 => once("conversation:add", GROUP, others),
            20 => update(GROUP, json!({ "name": text })),
            21 => set(id, json!({ "disappear_after_s": if number % 4 == 0 { 5 } else { 0 } })),
            _ => send(id, json!({ "content": text })),
        };
        self.call(user, &command).await;
    }

    async fn steps(&mut self, count: usize) {
        for _ in 0..count {
            let (user, other, id) = self.choose();
            self.act(user, other, id).await;
            let reader = if self.random.random() { user } else { self.random.random_range(0..self.users.len()) };
            let back = self.random.random_range(0..=TAIL_EVENTS);
            self.check_conversation(reader, id, back).await;
            self.check_mailbox(reader).await;
        }
    }

    async fn check_all(&mut self) {
        for user in 0..self.users.len() {
            let peers = Vec::from_iter(self.users.iter().map(Client::user));
            for peer in &peers {
                let direct = DirectPair::new(peers[user], *peer).conversation_id();
                for back in [1, TAIL_EVENTS / 2, TAIL_EVENTS] {
                    self.check_conversation(user, if *peer == peers[user] { GROUP } else { direct }, back).await;
                }
            }
            self.check_mailbox(user).await;
        }
    }

    async fn check_conversation(&mut self, user: usize, id: ConversationId, back: u64) {
        let latest = about("history", id, json!({ "limit": 200 }));
        let stored = self.read(user, &latest).await;
        let page = stored.clone().unwrap_or_default();
        let after = page["last_seq"].as_u64().unwrap_or(1).saturating_sub(back);
        let limit = self.random.random_range(1..9_usize);
        let later = self.read(user, &about("history", id, json!({ "after_seq": after, "limit": limit }))).await;
        let previews = self.read(user, &command("conversation:previews", &json!({ "conversation_ids": [id] }))).await;
        // Timers and retention go on by themselves.
        if self.read(user, &latest).await != stored {
            return;
        }
        self.comparisons += 1;
        let events = page["events"].as_array().cloned().unwrap_or_default();
        let seq = |value: &Value| value.as_u64().unwrap_or(0);
        let expected = stored.map(|mut page| {
            let all = Vec::from_iter(events.iter().filter(|it| seq(&it["seq"]) > after));
            (page["has_more"], page["events"]) = (json!(all.len() > limit), json!(all[..all.len().min(limit)]));
            page
        });
        assert_eq!(later, expected, "{id} after {after}");

        let row = &previews.unwrap()["conversations"][0];
        let (preview, me) = (&row["preview"], json!(self.users[user].user()));
        if preview.is_null() {
            return;
        }
        let listed = |it: &&Value| it["kind"] == "message" && seq(&it["seq"]) <= seq(&row["last_seq"]);
        let messages = Vec::from_iter(events.iter().filter(listed));
        let last = messages.last().copied().unwrap_or(&Value::Null);
        for field in ["id", "deleted_at_ms", "edited_at_ms"] {
            assert_eq!(preview["last_message"][field], last[field], "{row}");
        }
        let is_unread = |it: &&&Value| {
            seq(&it["seq"]) > seq(&row["read_seq"]) && it["sender_id"] != me && it["deleted_at_ms"].is_null()
        };
        let unread = (messages.iter().filter(is_unread).count() as u64).min(seq(&row["unread"]));
        assert_eq!(seq(&preview["unread_visible"]), unread, "{row} of {events:#?}");
    }

    /// The user's rows, blocks and name.
    async fn mailbox(&mut self, user: usize, limit: u32) -> Value {
        let (mut rows, mut rev) = (serde_json::Map::new(), json!(0));
        loop {
            let page = self.read(user, &command("sync", &json!({ "rev": rev, "limit": limit }))).await.unwrap();
            for row in page["conversations"].as_array().unwrap() {
                let positions = json!([row["last_seq"], row["read_seq"], row["left_seq"]]);
                rows.insert(row["conversation_id"].as_str().unwrap().to_owned(), positions);
            }
            rev = if page["reset"] == true { json!(0) } else { page["rev"].clone() };
            if page["has_more"] != true && page["reset"] != true {
                break;
            }
        }
        let own = command("profile:get", &json!({ "user_ids": [self.users[user].user()] }));
        let (blocks, profiles) =
            (self.call(user, &command("block:list", &json!({}))).await, self.call(user, &own).await);
        let (Reply::Blocks(blocks), Reply::Profiles(profiles)) = (blocks, profiles) else { panic!("a refusal") };
        json!({ "rows": rows, "blocks": blocks.user_ids, "name": profiles.users[0].name })
    }

    async fn stored_mailbox(&self, user: usize) -> Value {
        let id = Uuid::from_bytes(self.users[user].user().to_bytes());
        let (mut rows, mut blocks, mut name) = (serde_json::Map::new(), Vec::new(), None::<String>);
        for store in [1, 2] {
            let sql = self.cluster.sql(store).await;
            let ask = async |select: &str, rest: &str| {
                sql.query(&format!("{select} {OF_USER} {rest}"), &[&id]).await.unwrap()
            };
            for row in ask("SELECT conversation_id, last_seq, read_seq, left_seq FROM inbox", "AND last_seq > 0").await
            {
                let positions = [1, 2, 3].map(|column| row.get::<_, Option<i64>>(column));
                rows.insert(
                    ConversationId::from_bytes(row.get::<_, Uuid>(0).into_bytes()).to_string(),
                    json!(positions),
                );
            }
            let blocked = ask("SELECT other_id FROM block", "AND by_user ORDER BY 1").await;
            blocks.extend(blocked.iter().map(|row| UserId::from_bytes(row.get::<_, Uuid>(0).into_bytes())));
            name = name.or(ask("SELECT name FROM profile", "").await.first().map(|row| row.get(0)));
        }
        json!({ "rows": rows, "blocks": blocks, "name": name })
    }

    async fn check_mailbox(&mut self, user: usize) {
        let limit = self.random.random_range(1..6);
        let (answered, stored) = (self.mailbox(user, limit).await, self.stored_mailbox(user).await);
        // A delivery can still be on its way.
        if answered != stored && self.mailbox(user, limit).await != answered {
            return;
        }
        self.comparisons += 1;
        assert_eq!(answered, stored, "{}", NAMES[user]);
    }

    async fn inflict(&mut self, fault: Fault) {
        match fault {
            Fault::Freeze => {
                let node = self.random.random_range(1..=3);
                self.cluster.pause(Member::Node(node));
                let [one, other] = [node % 3 + 1, (node + 1) % 3 + 1];
                let served = async || self.cluster.slots_serving(one).await + self.cluster.slots_serving(other).await;
                eventually("a take-over", async || (served().await == f64::from(SLOTS)).then_some(())).await;
                self.steps(10).await;
                self.cluster.resume(Member::Node(node));
            }
            Fault::Move => {
                for (slots, to) in [("0,1,2,3", "2"), ("2,3,4,5", "1")] {
                    tertulia_test_support::succeeded(&self.cluster.ctl_async(&["move", slots, "--to", to]).await);
                    self.steps(5).await;
                }
            }
            Fault::UnknownOutcome => {
                let sql = self.cluster.sql(1).await;
                let cut = "SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE application_name LIKE 'tertulia node% lane %'";
                for _ in 0..10 {
                    let delay = Duration::from_millis(self.random.random_range(0..30));
                    let cutting = async {
                        sleep(delay).await;
                        sql.batch_execute(cut).await.unwrap();
                    };
                    tokio::join!(self.steps(1), cutting);
                }
            }
            Fault::Restore => {
                let copy = self.cluster.copy_stores().await;
                self.steps(10).await;
                self.cluster.put_stores_back(copy).await;
            }
            Fault::Retention => {
                // Neither a block nor a timer may keep the messages out of the tail.
                let pair = [self.users[0].user(), self.users[1].user()];
                let id = DirectPair::new(pair[0], pair[1]).conversation_id();
                for user in [0, 1] {
                    self.read(user, &command("unblock", &json!({ "user_id": pair[1 - user] }))).await.unwrap();
                }
                self.call(0, &set(id, json!({ "disappear_after_s": 0 }))).await;
                for _ in 0..TAIL_EVENTS {
                    self.read(0, &send(id, json!({ "content": "soon expired" }))).await.unwrap();
                }
                sleep(Duration::from_secs(10)).await;
            }
            Fault::Erasure => {
                drop(self.users.pop());
                tertulia_test_support::succeeded(&self.cluster.ctl_async(&["user", "erase", "dani", "--yes"]).await);
            }
        }
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn answers_from_memory_equal_the_stores_through_random_actions_and_faults() {
    let seed = std::env::var("SEED").map_or_else(|_| rand::random(), |seed| seed.parse().unwrap());
    println!("SEED={seed}");
    let builder = Cluster::builder().routers(1).long_timeouts_for_moves().without_pings();
    let cluster = builder.set("retention.messages", 5).set("retention.interval_ms", 2000).start().await;
    let mut users = Vec::new();
    for name in NAMES {
        users.push(cluster.connect(1, name).await);
    }
    let ids = Vec::from_iter(users.iter().map(Client::user));
    for (index, user) in users.iter_mut().enumerate() {
        for &other in &ids[..index] {
            user.send(other, "first", "hello").await;
        }
    }
    let mut world = World { cluster, users, random: StdRng::seed_from_u64(seed), comparisons: 0 };
    let create = once("conversation:create", GROUP, json!({ "name": "us", "user_ids": ids[1..] }));
    world.read(0, &create).await.unwrap();
    for fault in [Fault::Retention, Fault::UnknownOutcome, Fault::Freeze, Fault::Move, Fault::Restore, Fault::Erasure] {
        world.steps(STEPS_BETWEEN_FAULTS).await;
        println!("{fault:?}");
        world.inflict(fault).await;
        world.check_all().await;
    }
    let mut from_tails = 0.0;
    for (node, store) in (1..=3).flat_map(|node| [(node, 1), (node, 2)]) {
        let confirmations = format!(r#"tertulia_node_query_seconds_count{{store="{store}",query="epoch"}}"#);
        from_tails += world.cluster.try_metric(Member::Node(node), &confirmations).await.unwrap_or(0.0);
    }
    assert!(world.comparisons > 400 && from_tails > 20.0, "{} comparisons, {from_tails} of tails", world.comparisons);
}
