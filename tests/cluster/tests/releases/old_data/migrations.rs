//! What nodes derive anew from old rows: the search index, and the counts of reactions, replies and bans.

use serde_json::{Value, json};
use tertulia_test_support::{Cluster, Container, Inherited, Member, Release, becomes};

use super::{ask, read_json, verify};

/// Of the app's back end in the main clusters; no secret.
const API_KEY: &str = "tertulia_6d3a3b5a9f28fe7a9b55828d333206b306d80872296cfb0c781361f092829e5f";

async fn post(cluster: &Cluster, token: &str, path: &str, body: Value) -> Value {
    ask(cluster, token, "POST", path, Some(&body.to_string())).await
}

/// The sum of a query's one number over all stores.
async fn total(cluster: &Cluster, query: &str) -> i64 {
    let mut total = 0;
    for store in cluster.stores() {
        let row = cluster.sql(store).await.query_one(query, &[]).await.expect("a row");
        total += row.get::<_, Option<i64>>(0).unwrap_or(0);
    }
    total
}

/// A message of the sample.
struct Message {
    /// Its conversation's path.
    conversation: String,
    id: String,
    seq: u64,
}

impl Message {
    /// `api` is the prefix of users' or of the back end's paths.
    fn of(api: &str, recorded: &Value) -> Self {
        let text = |field: &str| recorded[field].as_str().expect("an id").to_owned();
        let conversation = format!("{api}/conversations/{}", text("conversation_id"));
        Self { conversation, id: text("id"), seq: recorded["seq"].as_u64().expect("a seq") }
    }

    async fn read(&self, cluster: &Cluster, token: &str) -> Value {
        let path = format!("{}/messages?after_seq={}&limit=1", self.conversation, self.seq - 1);
        ask(cluster, token, "GET", &path, None).await["events"][0].take()
    }

    async fn likes(&self, cluster: &Cluster, token: &str) -> Value {
        let message = self.read(cluster, token).await;
        let reactions = message["reactions"].as_array().expect("it has reactions");
        reactions.iter().find(|reaction| reaction["emoji"] == "👍").expect("it has this one")["count"].clone()
    }

    async fn replies(&self, cluster: &Cluster, token: &str) -> Value {
        self.read(cluster, token).await["replies"]["count"].take()
    }

    async fn like(&self, cluster: &Cluster, token: &str, query: &str) {
        let path = format!("{}/messages/{}/reactions{query}", self.conversation, self.id);
        post(cluster, token, &path, json!({ "temp_id": "today's reaction", "emoji": "👍" })).await;
    }

    async fn reply(&self, cluster: &Cluster, token: &str, query: &str) {
        let reply = json!({ "temp_id": "today's reply", "content": "Yes", "thread": self.id });
        post(cluster, token, &format!("{}/messages{query}", self.conversation), reply).await;
    }
}

/// The sample's index has `straße` and `łucja`, which today's search does not look for.
pub(super) async fn the_search_index_is_folded_again(release: Release) {
    let inherited = Inherited::start_from(release, "move-data.tar.zst").await;
    let (cluster, ana) = (&inherited.cluster, Container::token("ana"));
    let search = async |path: &str, text: &str, field: &str| {
        let found = post(cluster, &ana, path, json!({ "text": text })).await;
        found.pointer(field).cloned().unwrap_or_default()
    };
    let message = async || search("/v1/search/messages", "strasse", "/hits/0/seq").await;
    becomes("the message that is found", json!(2), message).await;
    let person = async || search("/v1/search/people", "lucja", "/users/0/name").await;
    becomes("the person who is found", json!("Łucja"), person).await;
    verify(cluster);
}

/// The message has more reactions and replies than a lane counts by itself.
pub(super) async fn the_replies_to_a_popular_message_are_counted_once(release: Release) {
    const FANS: i64 = 111;
    let inherited = Inherited::start_from(release, "move-data.tar.zst").await;
    let (cluster, ana) = (&inherited.cluster, Container::token("ana"));
    let goal = Message::of("/v1", &read_json(&inherited.files.join("sample.json"))["goal"]);
    let shown = async || [goal.likes(cluster, &ana).await, goal.replies(cluster, &ana).await];
    assert_eq!(shown().await, [FANS; 2]);

    let stored = async || total(cluster, "SELECT max(reply_count) FROM event").await;
    becomes("the stored count of replies", FANS, stored).await;
    assert_eq!(shown().await, [FANS; 2]);

    goal.like(cluster, &ana, "").await;
    goal.reply(cluster, &ana, "").await;
    assert_eq!(shown().await, [FANS + 1; 2]);
    verify(cluster);
}

/// One message has 301 reactions, which the backfill counts. A thread has 12 replies, which the lane counts with the next one.
pub(super) async fn reactions_replies_and_bans_are_counted_once(release: Release) {
    let inherited = Inherited::start(release).await;
    let (cluster, sample) = (&inherited.cluster, read_json(&inherited.files.join("sample.json")));
    let [liked, thread, poll] =
        ["liked", "thread", "open_poll"].map(|it| Message::of("/v1/app", &sample["messages"][it]));
    let bans_of_room = format!("{}/bans", poll.conversation);
    let shown = async || {
        let bans = ask(cluster, API_KEY, "GET", &bans_of_room, None).await["bans"].as_array().map(Vec::len);
        [liked.likes(cluster, API_KEY).await, thread.replies(cluster, API_KEY).await, json!(bans)]
    };
    assert_eq!(shown().await, [120, 12, 1]);

    let stored = async || {
        let reactions = total(cluster, "SELECT sum(n) FROM event, unnest(reaction_counts) n").await;
        let bans = total(cluster, "SELECT count(*) FROM ban").await;
        [reactions, bans, total(cluster, "SELECT sum(ban_count) FROM conversation").await]
    };
    becomes("the stored counts of reactions and bans", [301, 4, 4], stored).await;
    assert_eq!(shown().await, [120, 12, 1]);

    liked.like(cluster, API_KEY, "?as_user=host").await;
    thread.reply(cluster, API_KEY, "?as_user=alba").await;
    post(cluster, API_KEY, &bans_of_room, json!({ "temp_id": "today's ban", "user_ids": ["viewer"] })).await;
    assert_eq!(shown().await, [121, 13, 2]);
    let history = format!("{}/messages", poll.conversation.replace("/app", ""));
    for banned in ["heckler", "viewer"] {
        let token = sample["tokens"][banned].as_str().expect("a token");
        let answer = cluster.ask_as(token, Member::Router(1), "GET", &history, None).await.expect("an answer");
        assert_eq!(answer.status, 404, "{banned}: {}", answer.body);
    }
    verify(cluster);
}
