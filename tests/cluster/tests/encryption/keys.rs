//! Keys, messages from device to device, and backups, over real routers, nodes and stores.

use std::{collections::BTreeSet, sync::Arc};

use serde_json::{Value, json};
use sha2::{Digest as _, Sha256};
use tertulia_shard_map::KeyDeviceId;
use tertulia_test_support::{
    Cluster, Login, Member,
    actor::{Actor, Transport},
    eventually,
};
use tertulia_wire::client::{KeysWaiting, Push};

/// A device of a user, which asks by REST.
#[derive(Clone)]
pub struct Phone {
    cluster: Arc<Cluster>,
    pub login: Login,
    router: u32,
    pub device: String,
}

impl Phone {
    pub async fn new(cluster: &Arc<Cluster>, name: &str, router: u32, number: u128) -> Self {
        let (cluster, login) = (cluster.clone(), cluster.login(name).await);
        Self { cluster, login, router, device: KeyDeviceId::from_u128(number).to_string() }
    }

    async fn rest(&self, method: &str, path: &str, body: Option<Value>) -> (u16, Value) {
        let (body, router) = (body.map(|body| body.to_string()), Member::Router(self.router));
        let answer = self.cluster.ask_as(&self.login.token, router, method, path, body.as_deref()).await.unwrap();
        let json = if answer.body.is_empty() { Value::Null } else { answer.json() };
        (answer.status, json)
    }

    /// Retries while the error is retryable, and asserts success.
    pub async fn ask(&self, method: &str, path: &str, body: Option<Value>) -> Value {
        let (status, answer) = eventually("an answer", async || {
            let (status, answer) = self.rest(method, path, body.clone()).await;
            (answer["retryable"] != true).then_some((status, answer))
        })
        .await;
        assert!((200..300).contains(&status), "{method} {path}: {status} {answer}");
        answer
    }

    pub async fn refused(&self, method: &str, path: &str, body: Option<Value>) -> (u16, String) {
        let (status, answer) = self.rest(method, path, body).await;
        (status, answer["code"].as_str().unwrap_or_else(|| panic!("{method} {path}: {status} {answer}")).to_owned())
    }

    pub fn path(&self) -> String {
        format!("/v1/keys/devices/{}", self.device)
    }

    pub async fn put(&self, one_time_keys: &[&str], fallback: Option<&str>) -> u64 {
        let answer = self.ask("PUT", &self.path(), Some(self.upload(one_time_keys, fallback))).await;
        answer["one_time_keys"].as_u64().unwrap()
    }

    pub fn upload(&self, one_time_keys: &[&str], fallback: Option<&str>) -> Value {
        let key = |id: &&str| json!({ "key_id": id, "key": format!("key {id}"), "signature": format!("signed {id}") });
        let one_time_keys: Vec<Value> = one_time_keys.iter().map(key).collect();
        let name = &self.login.name;
        json!({
            "name": format!("{name}'s phone"), "identity_key": format!("identity of {name}"),
            "signing_key": format!("signing key of {name}"), "signature": "signed",
            "one_time_keys": one_time_keys, "fallback_key": fallback.as_ref().map(key),
        })
    }

    /// Ids of keys, and whether each is the fallback key.
    async fn claim(&self, of: &[&Self]) -> Vec<(String, bool)> {
        let devices: Vec<Value> =
            of.iter().map(|it| json!({ "user_id": it.login.user, "device_id": it.device })).collect();
        let answer = eventually("all devices to be asked", async || {
            let answer = self.ask("POST", "/v1/keys/claim", Some(json!({ "devices": devices }))).await;
            answer["unavailable"].as_array().unwrap().is_empty().then_some(answer)
        })
        .await;
        let key = |key: &Value| (key["key_id"].as_str().unwrap().to_owned(), key["fallback"].as_bool().unwrap());
        answer["keys"].as_array().unwrap().iter().map(key).collect()
    }

    pub fn message(&self, id: u128, to: &Self) -> Value {
        json!({
            "id": KeyDeviceId::from_u128(id).to_string(), "user_id": to.login.user, "device_id": to.device,
            "sender_device_id": self.device, "body": format!("sealed {id}"),
        })
    }

    pub async fn send(&self, messages: &[Value]) -> Vec<String> {
        let answer = self.ask("POST", "/v1/keys/messages", Some(json!({ "messages": messages }))).await;
        let status = |result: &Value| result["status"].as_str().unwrap().to_owned();
        answer["results"].as_array().unwrap().iter().map(status).collect()
    }

    /// All of it, page by page.
    pub async fn waiting(&self) -> Vec<(u64, String)> {
        let mut found = Vec::new();
        loop {
            let after = found.last().map_or(0, |(position, _)| *position);
            let path = format!("/v1/keys/messages/{}?limit=100&after={after}", self.device);
            let answer = self.ask("GET", &path, None).await;
            let message = |it: &Value| (it["position"].as_u64().unwrap(), it["body"].as_str().unwrap().to_owned());
            found.extend(answer["messages"].as_array().unwrap().iter().map(message));
            if answer["has_more"] != true {
                return found;
            }
        }
    }

    /// Replaces the backup's header. With `keeps_queue` that closes the recovery device, and without it erases all of them.
    pub async fn replace_header(&self, old: &str, new: &str, keeps_queue: bool) {
        let body = json!({ "body": new, "if_header": old, "keeps_queue": keeps_queue });
        self.ask("PUT", "/v1/keys/backup", Some(body)).await;
    }

    /// Publishes the user's recovery device for the backup with this header.
    pub async fn publish_recovery(&self, header: &str) -> Self {
        let recovery = Self { device: KeyDeviceId::of_recovery(&Sha256::digest(header)).to_string(), ..self.clone() };
        recovery.put(&[], Some("f")).await;
        recovery
    }

    pub async fn closed_recovery_id(&self) -> Value {
        let query = json!({ "user_ids": [self.login.user] });
        self.ask("POST", "/v1/keys/query", Some(query)).await["devices"][0]["closed_recovery_id"].take()
    }

    pub async fn acknowledge(&self, up_to: u64) {
        self.ask("DELETE", &format!("/v1/keys/messages/{}?up_to={up_to}", self.device), None).await;
    }
}

/// Beside each other, each with users and devices of its own.
#[tokio::test]
async fn the_key_api_stores_keys_device_messages_and_backups_and_rejects_bad_requests() {
    let cluster = Arc::new(Cluster::builder().long_timeouts().nodes(2).routers(2).slots(8).start().await);
    tokio::join!(
        two_users_find_claim_and_write_to_each_others_devices(&cluster),
        a_session_is_told_that_a_message_waits_on_every_transport(&cluster),
        what_is_anothers_unknown_or_too_much_is_refused(&cluster),
        a_backup_is_put_read_in_pages_and_emptied(&cluster),
    );
    cluster.assert_no_errors();
}

async fn two_users_find_claim_and_write_to_each_others_devices(cluster: &Arc<Cluster>) {
    let (ana, bea) = (Phone::new(cluster, "ana", 1, 1).await, Phone::new(cluster, "bea", 2, 2).await);
    assert_eq!(bea.put(&["a", "b"], Some("f")).await, 2);
    assert_eq!(bea.put(&["a", "b"], Some("f")).await, 2, "the same again");
    ana.put(&[], None).await;

    let users = json!({ "user_ids": [bea.login.user, ana.login.user] });
    let found = ana.ask("POST", "/v1/keys/query", Some(users)).await;
    let devices = found["devices"].as_array().unwrap();
    assert_eq!(devices.len(), 2);
    let of_bea = devices.iter().find(|it| it["user_id"] == bea.login.user.to_string()).unwrap();
    assert_eq!((&of_bea["device_id"], &of_bea["identity_key"]), (&json!(bea.device), &json!("identity of bea")));
    let own = bea.ask("GET", "/v1/keys/devices", None).await;
    assert_eq!((&own["devices"][0]["one_time_keys"], &own["devices"][0]["name"]), (&json!(2), &json!("bea's phone")));

    assert_eq!(ana.claim(&[&bea, &ana]).await, [("a".to_owned(), false)], "she has none herself");
    assert_eq!(bea.put(&["a", "b"], None).await, 1, "what was given out does not come back");
    assert_eq!(ana.claim(&[&bea]).await, [("b".to_owned(), false)]);
    for _ in 0..2 {
        assert_eq!(ana.claim(&[&bea]).await, [("f".to_owned(), true)]);
    }

    let messages = [ana.message(1, &bea), ana.message(2, &bea), ana.message(3, &ana)];
    assert_eq!(ana.send(&messages).await, ["ok", "ok", "ok"]);
    assert_eq!(ana.send(&messages[..1]).await, ["ok"], "said again");
    assert_eq!(bea.waiting().await, [(1, "sealed 1".to_owned()), (2, "sealed 2".to_owned())]);
    let page = bea.ask("GET", &format!("/v1/keys/messages/{}?limit=1", bea.device), None).await;
    assert_eq!(page["has_more"], true);
    let first = &page["messages"][0];
    assert_eq!((&first["sender_id"], &first["sender_device_id"]), (&json!(ana.login.user), &json!(ana.device)));
    bea.acknowledge(1).await;
    assert_eq!(bea.waiting().await, [(2, "sealed 2".to_owned())]);
    assert_eq!(ana.waiting().await, [(1, "sealed 3".to_owned())]);

    let block = format!("/v1/blocks/{}", ana.login.user);
    bea.ask("PUT", &block, None).await;
    eventually("the block to be felt", async || {
        let before = bea.waiting().await.len();
        assert_eq!(ana.send(&[ana.message(100 + before as u128, &bea)]).await, ["ok"], "she is not told");
        (bea.waiting().await.len() == before).then_some(())
    })
    .await;

    bea.ask("DELETE", &bea.path(), None).await;
    bea.ask("DELETE", &bea.path(), None).await;
    assert_eq!(ana.send(&messages[..1]).await, ["not_found"]);
    assert_eq!(bea.refused("PUT", &bea.path(), Some(bea.upload(&[], None))).await, (409, "conflict".to_owned()));
}

async fn a_session_is_told_that_a_message_waits_on_every_transport(cluster: &Arc<Cluster>) {
    let (ana, bea) = (Phone::new(cluster, "ana2", 1, 21).await, Phone::new(cluster, "bea2", 2, 22).await);
    bea.put(&[], None).await;
    let mut sessions = Vec::new();
    for transport in Transport::ALL.into_iter().filter(|transport| transport.is_live()) {
        sessions.push(Actor::connect(cluster, 1, "bea2", transport).await);
    }
    let mut caro = Actor::connect(cluster, 1, "caro2", Transport::NativeJson).await;
    assert_eq!(ana.send(&[ana.message(1, &bea)]).await, ["ok"]);
    let wanted = Push::KeysWaiting(KeysWaiting { device_id: bea.device.parse().unwrap() });
    for session in &mut sessions {
        session.hear(|push| (*push == wanted).then_some(())).await;
    }
    assert_eq!(caro.pushes_so_far().await, vec![]);
    for session in sessions {
        session.close().await;
    }
}

async fn what_is_anothers_unknown_or_too_much_is_refused(cluster: &Arc<Cluster>) {
    let (ana, bea) = (Phone::new(cluster, "ana3", 1, 31).await, Phone::new(cluster, "bea3", 2, 32).await);
    bea.put(&["a"], None).await;
    assert_eq!(ana.send(&[ana.message(1, &bea)]).await, ["ok"]);
    let not_found = (404, "not_found".to_owned());
    let queue = format!("/v1/keys/messages/{}", bea.device);
    assert_eq!(ana.refused("GET", &queue, None).await, not_found, "it is not hers");
    assert_eq!(ana.refused("DELETE", &format!("{queue}?up_to=1"), None).await, not_found);
    ana.ask("DELETE", &bea.path(), None).await;
    assert_eq!(bea.waiting().await.len(), 1);
    assert_eq!(bea.ask("GET", "/v1/keys/devices", None).await["devices"].as_array().unwrap().len(), 1);
    assert_eq!(ana.ask("GET", "/v1/keys/devices", None).await["devices"], json!([]));
    assert_eq!(ana.refused("GET", "/v1/keys/backup", None).await, not_found);

    let bad = (422, "bad_request".to_owned());
    let with = |name: &str, value: Value| {
        let mut message = ana.message(2, &bea);
        message[name] = value;
        json!({ "messages": [message] })
    };
    for body in [with("body", json!("x".repeat(8193))), with("body", json!("")), with("body", json!("a\u{0}"))] {
        assert_eq!(ana.refused("POST", "/v1/keys/messages", Some(body)).await, bad);
    }
    let many = json!({ "messages": (0..101).map(|id| ana.message(id, &bea)).collect::<Vec<_>>() });
    assert_eq!(ana.refused("POST", "/v1/keys/messages", Some(many)).await, bad);
    let (status, _) = ana.rest("POST", "/v1/keys/messages", Some(with("device_id", json!("bea")))).await;
    assert_eq!(status, 400);
    let nobody = Phone { device: KeyDeviceId::from_u128(99).to_string(), ..bea.clone() };
    assert_eq!(ana.send(&[ana.message(3, &nobody), ana.message(4, &bea)]).await, ["not_found", "ok"]);
    assert_eq!(ana.claim(&[&nobody]).await, []);
    let query = json!({ "user_ids": [KeyDeviceId::from_u128(77).to_string()] });
    assert_eq!(ana.ask("POST", "/v1/keys/query", Some(query)).await["devices"], json!([]));
    assert_eq!(ana.refused("POST", "/v1/keys/query", Some(json!({ "user_ids": [] }))).await, bad);
    let mut changed = bea.upload(&[], None);
    changed["identity_key"] = json!("another");
    assert_eq!(bea.refused("PUT", &bea.path(), Some(changed)).await, (409, "conflict".to_owned()));
    let keys: Vec<String> = (0..100).map(|number| number.to_string()).collect();
    let keys: Vec<&str> = keys.iter().map(String::as_str).collect();
    let full = bea.refused("PUT", &bea.path(), Some(bea.upload(&keys, None))).await;
    assert_eq!(full, (409, "limit_reached".to_owned()));
    let long = json!({ "entries": [{ "id": "i".repeat(129), "body": "b" }] });
    assert_eq!(ana.refused("POST", "/v1/keys/backup/entries", Some(long)).await, bad);
    assert_eq!(ana.refused("GET", "/v1/keys/backup/entries?limit=0", None).await, bad);
}

async fn a_backup_is_put_read_in_pages_and_emptied(cluster: &Arc<Cluster>) {
    let (ana, bea) = (Phone::new(cluster, "ana4", 1, 41).await, Phone::new(cluster, "bea4", 2, 42).await);
    ana.ask("PUT", "/v1/keys/backup", Some(json!({ "body": "salt" }))).await;
    let entries: Vec<Value> =
        (0..5).map(|id| json!({ "id": format!("e{id}"), "body": format!("sealed {id}") })).collect();
    for _ in 0..2 {
        ana.ask("POST", "/v1/keys/backup/entries", Some(json!({ "entries": entries }))).await;
    }
    assert_eq!(ana.ask("GET", "/v1/keys/backup", None).await, json!({ "body": "salt" }));
    let page = ana.ask("GET", "/v1/keys/backup/entries?limit=3", None).await;
    assert_eq!((&page["entries"], &page["has_more"]), (&json!(entries[..3]), &json!(true)));
    let page = ana.ask("GET", "/v1/keys/backup/entries?after=e2", None).await;
    assert_eq!((&page["entries"], &page["has_more"]), (&json!(entries[3..]), &json!(false)));
    assert_eq!(bea.ask("GET", "/v1/keys/backup/entries", None).await["entries"], json!([]));
    ana.ask("DELETE", "/v1/keys/backup", None).await;
    assert_eq!(ana.refused("GET", "/v1/keys/backup", None).await.0, 404);
    assert_eq!(ana.ask("GET", "/v1/keys/backup/entries", None).await["entries"], json!([]));
}

/// One-time keys of each.
const KEYS: u64 = 60;

/// Users with keys, and a record of what the cluster has handed out and acknowledged.
struct People {
    sender: Phone,
    phones: Vec<Phone>,
    sent: u64,
    acknowledged: u64,
    given: BTreeSet<(String, String)>,
}

impl People {
    async fn new(cluster: &Arc<Cluster>) -> Self {
        let sender = Phone::new(cluster, "sender", 1, 1).await;
        let mut phones = Vec::new();
        for number in 0..8 {
            let phone = Phone::new(cluster, &format!("user{number}"), 2, 100 + number).await;
            let keys: Vec<String> = (0..KEYS).map(|number| number.to_string()).collect();
            phone.put(&keys.iter().map(String::as_str).collect::<Vec<_>>(), Some("f")).await;
            let entries = json!({ "entries": [{ "id": "e", "body": "sealed" }] });
            phone.ask("POST", "/v1/keys/backup/entries", Some(entries)).await;
            phones.push(phone);
        }
        Self { sender, phones, sent: 0, acknowledged: 0, given: BTreeSet::new() }
    }

    /// A key of each is claimed, and a message sent to each, whatever happens to the cluster.
    async fn round(&mut self) {
        let all: Vec<&Phone> = self.phones.iter().collect();
        for phone in &all {
            for (key, fallback) in self.sender.claim(&[phone]).await {
                assert!(fallback || self.given.insert((phone.device.clone(), key.clone())), "{key} was given twice");
            }
        }
        self.sent += 1;
        let messages: Vec<Value> = all.iter().map(|phone| self.sender.message(self.sent.into(), phone)).collect();
        eventually("all messages to be taken", async || {
            let results = self.sender.send(&messages).await;
            results.iter().all(|it| it == "ok").then_some(())
        })
        .await;
    }

    /// What waits is what was sent and not acknowledged, in order and once; then all but the newest is acknowledged.
    async fn check(&mut self) {
        let expected: Vec<(u64, String)> =
            (self.acknowledged + 1..=self.sent).map(|number| (number, format!("sealed {number}"))).collect();
        self.acknowledged = self.sent - 1;
        for phone in &self.phones {
            assert_eq!(phone.waiting().await, expected, "of {}", phone.login.name);
            phone.acknowledge(self.acknowledged).await;
            assert_eq!(phone.waiting().await, expected[expected.len() - 1..]);
            let backup = phone.ask("GET", "/v1/keys/backup/entries", None).await;
            assert_eq!(backup["entries"][0]["body"], "sealed");
            let own = phone.ask("GET", "/v1/keys/devices", None).await;
            let left = own["devices"][0]["one_time_keys"].as_u64().unwrap();
            let given = self.given.iter().filter(|(device, _)| *device == phone.device).count() as u64;
            assert!(left + given <= KEYS, "{left} are left of {KEYS}, {given} were given");
        }
    }
}

#[tokio::test]
async fn acknowledged_key_api_writes_survive_node_crashes() {
    // A short timeout, because the test waits for each killed node to be replaced.
    let impatient = Cluster::builder().nodes(3).routers(2).slots(8).set("node.node_timeout_ms", 1_000);
    let cluster = Arc::new(impatient.start().await);
    let mut people = People::new(&cluster).await;
    for node in 1..=3 {
        people.round().await;
        cluster.kill(Member::Node(node));
        people.round().await;
        cluster.start(Member::Node(node));
        cluster.wait_ready(Member::Node(node)).await;
        people.round().await;
        people.check().await;
    }
    cluster.assert_no_errors();
}

#[tokio::test]
async fn a_move_to_another_store_takes_keys_queues_and_backups_along() {
    let cluster = Arc::new(Cluster::builder().long_timeouts().nodes(2).routers(2).stores(2).slots(8).start().await);
    let mut people = People::new(&cluster).await;
    people.round().await;
    // Carl has an erased recovery device, and a closed one with a key in its queue.
    let carl = Phone::new(&cluster, "carl", 1, 1).await;
    carl.put(&[], Some("f")).await;
    carl.replace_header("", "first", true).await;
    carl.publish_recovery("first").await;
    carl.replace_header("first", "second", false).await;
    let closed = carl.publish_recovery("second").await;
    carl.send(&[carl.message(1, &closed)]).await;
    carl.replace_header("second", "paused", true).await;
    let closed_id = carl.closed_recovery_id().await;
    assert!(closed_id.is_string());
    for (from, to) in [("1", "2"), ("2", "1")] {
        let slots = (0..8).map(|slot| slot.to_string()).collect::<Vec<_>>().join(",");
        let (asked, arguments) = (cluster.clone(), [slots, to.to_owned()]);
        let moving = tokio::task::spawn_blocking(move || {
            asked.ctl(&["move", &arguments[0], "--to", &arguments[1], "--slots-per-move", "4"])
        });
        while !moving.is_finished() {
            people.round().await;
            // Drain the queues before the sender reaches its limit in them.
            if people.sent - people.acknowledged > 100 {
                people.check().await;
            }
        }
        let moved = moving.await.unwrap();
        assert!(moved.status.success(), "from {from} to {to}: {}", String::from_utf8_lossy(&moved.stderr));
        people.round().await;
        people.check().await;
        assert_eq!((carl.closed_recovery_id().await, closed.waiting().await.len()), (closed_id.clone(), 1));
    }
    cluster.assert_no_errors();
}
