//! Users share reactions, reply and vote in a room, at random. Members' history, the screens of viewers and of a visitor, and an
//! imported copy must all have the counts and results of the `model`.

mod model;
mod screen;

use std::{collections::BTreeMap, fs, ops::Range};

use futures_util::future::join_all;
use rand::{SeedableRng, rngs::StdRng};
use serde_json::{Value, json};
use tertulia_shard_map::{ConversationId, EventId, UserId};
use tertulia_test_support::{Builder, Cluster, Member, becomes, eventually};
use tertulia_wire::{client::Event, poll::is_vote};

use self::{
    model::{HOST, MEMBER, OPTIONS, Room, Shown, Standing, Step, USERS, User},
    screen::{Screen, messages_of},
};
use crate::{
    driver::REST_REMEMBERS,
    stage::{API_KEY, SLOTS, small},
};

const SEEDS_AT_ONCE: usize = 10;
/// In each of three phases. All slots move after the first, and their node is killed after the second.
const STEPS: usize = 50;
const CHECK_EVERY: usize = 10;

/// Plays the seeds, and panics at the first difference.
pub async fn run(seeds: Range<u64>) {
    for seeds in Vec::from_iter(seeds).chunks(SEEDS_AT_ONCE) {
        let builder = || -> Builder { small().set("limits.enabled", false).long_timeouts_for_moves() };
        let (cluster, copy) = &tokio::join!(builder().stores(2).start(), builder().start());
        let mut worlds = join_all(seeds.iter().map(|seed| World::create(cluster, *seed))).await;
        join_all(worlds.iter_mut().map(World::play)).await;
        let store = cluster.sql(1).await;
        for slot in 0..SLOTS {
            let is_here: bool =
                store.query_one(&format!("SELECT slot_is_here({slot})"), &[]).await.expect("a row").get(0);
            cluster.ctl_ok(&["move", &slot.to_string(), "--to", if is_here { "2" } else { "1" }]);
        }
        join_all(worlds.iter_mut().map(World::play)).await;
        cluster.restart(Member::Node(1)).await;
        join_all(worlds.iter_mut().map(World::play)).await;

        fs::write(copy.folder().join("lines"), cluster.ctl_ok(&["export"])).expect("a file can be written");
        copy.ctl_ok(&["import", "lines"]);
        for world in &worlds {
            world.check_copy(copy).await;
        }
        for cluster in [cluster, copy] {
            cluster.ctl_ok(&["verify"]);
            cluster.assert_no_errors();
        }
    }
}

/// The room of one seed.
struct World<'a> {
    cluster: &'a Cluster,
    seed: u64,
    random: StdRng,
    model: Room,
    steps: Vec<Step>,
    room: ConversationId,
    messages: Vec<EventId>,
    tokens: Vec<String>,
    /// The visitor's has no user.
    screens: BTreeMap<Option<User>, Screen>,
}

async fn ask(cluster: &Cluster, token: &str, method: &str, path: &str, body: &Value) -> Value {
    let body = (!body.is_null()).then(|| body.to_string());
    let attempt = async || cluster.ask_as(token, Member::Router(1), method, path, body.as_deref()).await.ok();
    let response = eventually(path, async || attempt().await.filter(|it| ![429, 503].contains(&it.status))).await;
    serde_json::from_str(&response.body).unwrap_or_default()
}

/// A ULID, which stays as it is in the events of its user's erasure.
fn name(seed: u64, user: User) -> String {
    UserId::from_u128(u128::from(seed + 1) << 8 | user as u128).to_string()
}

impl<'a> World<'a> {
    async fn create(cluster: &'a Cluster, seed: u64) -> Self {
        let settings = json!({
            "audience": "users", "audience_may": "write", "audience_rate": 200, "visitors": true, "history": "all",
            "app_owned": true, "reactions": "emoji",
        });
        let room = json!({ "temp_id": seed.to_string(), "name": "Live", "user_ids": [name(seed, HOST), name(seed, MEMBER)], "settings": settings });
        let room =
            ask(cluster, API_KEY, "POST", "/v1/app/conversations", &room).await["message"]["conversation_id"].take();
        let (room, random) = (serde_json::from_value(room).expect("a room"), StdRng::seed_from_u64(seed));
        let (model, steps, messages, tokens, screens) = Default::default();
        let mut this = Self { cluster, seed, random, model, steps, room, messages, tokens, screens };
        let role = json!({ "temp_id": "host", "role": "admin" });
        ask(cluster, API_KEY, "PATCH", &format!("/v1/app/conversations/{room}/members/{}", name(seed, HOST)), &role)
            .await;
        for user in 0..USERS {
            this.tokens.push(cluster.token(&format!("id:{}", name(seed, user))).await);
            this.reload(user).await;
        }
        let visitor = cluster.login_with_claims("id:visitor", json!({ "sub": null, "tertulia_room": room })).await;
        this.screens.insert(None, Screen::open(cluster, room, &visitor.token, false, true).await);
        this
    }

    /// The member takes no totals, like a client of 0.5.
    async fn reload(&mut self, user: User) {
        self.screens
            .insert(Some(user), Screen::open(self.cluster, self.room, &self.tokens[user], true, user != MEMBER).await);
    }

    async fn play(&mut self) {
        for number in 1..=STEPS {
            let Some(step) = (0..1000).find_map(|_| self.model.choose(&mut self.random)) else { break };
            self.steps.push(step);
            let answer = self.perform(step).await;
            if let Some(expected) = self.model.take(step) {
                assert_eq!(answer["code"].as_str().unwrap_or("ok"), expected, "{answer} in {}", self.story());
            }
            self.screens.retain(|user, _| {
                user.is_none_or(|it| !matches!(self.model.users[it], Standing::Gone | Standing::Shadowed))
            });
            if number % CHECK_EVERY == 0 {
                self.check().await;
            }
        }
    }

    fn story(&self) -> String {
        format!("seed {} after {:?}", self.seed, self.steps)
    }

    async fn by(&self, user: User, method: &str, route: &str, mut body: Value) -> Value {
        let (mut path, temp_id) = (format!("/v1/conversations/{}/{route}", self.room), self.steps.len());
        match method {
            "DELETE" => path += &format!("?temp_id={temp_id}"),
            _ => body["temp_id"] = temp_id.to_string().into(),
        }
        ask(self.cluster, &self.tokens[user], method, &path, &body).await
    }

    async fn perform(&mut self, step: Step) -> Value {
        let content = |multiple: Option<bool>| match multiple {
            Some(multiple) => json!({
                "content": format!("Which? {}\n{}", self.steps.len(), OPTIONS.join("\n")),
                "custom": { "type": tertulia_wire::poll::TYPE, "multiple": multiple },
            }),
            None => json!({ "content": "Hello" }),
        };
        let message = |at: usize| format!("messages/{}", self.messages[at]);
        let react = async |user, at, body| self.by(user, "POST", &format!("{}/reactions", message(at)), body).await;
        let name = |user| name(self.seed, user);
        let ctl = async |arguments: &[&str]| {
            let output = self.cluster.ctl_async(arguments).await;
            assert!(output.status.success(), "{output:?}");
            Value::Null
        };
        match step {
            Step::Write(by) | Step::Poll { by, .. } => {
                let multiple = if let Step::Poll { multiple, .. } = step { Some(multiple) } else { None };
                let answer = self.by(by, "POST", "messages", content(multiple)).await;
                self.messages.extend(serde_json::from_value::<EventId>(answer["message"]["id"].clone()));
                answer
            }
            Step::Reply(user, at) => {
                self.by(user, "POST", "messages", json!({ "content": "Yes", "thread": self.messages[at] })).await
            }
            Step::Add(user, at, emoji) => react(user, at, json!({ "emoji": emoji })).await,
            Step::Remove(user, at, emoji) => react(user, at, json!({ "emoji": emoji, "change": "remove" })).await,
            Step::RemoveOf { by, of, message, emoji } => {
                let answer =
                    react(by, message, json!({ "emoji": emoji, "change": "remove", "user_id": name(of) })).await;
                // A viewer gets `not_found`, as for any command that is only for members.
                if by > MEMBER && answer["code"] == "not_found" { json!({ "code": "forbidden" }) } else { answer }
            }
            Step::Edit(at) => {
                let edited = &self.model.messages[at];
                self.by(edited.author, "PUT", &message(at), content(edited.multiple)).await
            }
            Step::Delete(at) => self.by(HOST, "DELETE", &message(at), Value::Null).await,
            Step::Pin(at) => {
                self.by(HOST, "PATCH", "settings", json!({ "change": { "pin": self.messages[at] } })).await
            }
            Step::Shadow(user) => {
                let sanction = json!({ "temp_id": "shadow", "kind": "shadow", "reason": "Spam." });
                let answer =
                    ask(self.cluster, API_KEY, "POST", &format!("/v1/app/users/{}/sanctions", name(user)), &sanction)
                        .await;
                tokio::time::sleep(REST_REMEMBERS).await;
                answer
            }
            Step::BanAndRemove(user) => {
                let answer =
                    self.by(HOST, "POST", "bans", json!({ "user_ids": [name(user)], "remove_messages": true })).await;
                let path = format!("/v1/app/users/{}/removals", name(user));
                let removal =
                    async || ask(self.cluster, API_KEY, "GET", &path, &Value::Null).await["removals"][0].take();
                eventually("the removal", async || removal().await["finished_at_ms"].is_i64().then_some(())).await;
                answer
            }
            Step::Erase(user) => ctl(&["user", "erase", &name(user), "--yes"]).await,
            Step::Merge { from, into } => {
                ctl(&["user", "merge", &name(from), "--into", &name(into), "--yes"]).await;
                tokio::time::sleep(REST_REMEMBERS).await;
                self.reload(into).await;
                Value::Null
            }
            Step::Reload(user) => {
                self.reload(user).await;
                Value::Null
            }
        }
    }

    async fn history(&self, cluster: &Cluster, token: &str) -> Vec<(EventId, Shown)> {
        let (mut events, mut has_more) = (Vec::<Event>::new(), true);
        while has_more {
            let after = events.last().map_or(0, |it| it.seq.get());
            let path = format!("/v1/conversations/{}/messages?after_seq={after}&limit=200", self.room);
            let mut page = ask(cluster, token, "GET", &path, &Value::Null).await;
            has_more = page["has_more"] == true;
            events.extend(serde_json::from_value::<Vec<Event>>(page["events"].take()).expect("a page"));
        }
        messages_of(&events).collect()
    }

    fn expected(&self, reader: Option<User>) -> Vec<(EventId, Shown)> {
        self.model.shown_to(reader).into_iter().map(|(at, shown)| (self.messages[at], shown)).collect()
    }

    async fn check(&mut self) {
        let story = self.story();
        let mut screens = std::mem::take(&mut self.screens);
        for (&reader, screen) in &mut screens {
            if let Some(user) = reader {
                let history = async || self.history(self.cluster, &self.tokens[user]).await;
                becomes(&format!("the history of {user} in {story}"), self.expected(reader), history).await;
            }
            // A page is the same for all. Only with totals is it followed by the reader's own votes.
            let comparable = |mut messages: Vec<(EventId, Shown)>| {
                for (emoji, (_, mine)) in messages.iter_mut().flat_map(|it| &mut it.1.reactions) {
                    *mine &= is_vote(emoji) && reader != Some(MEMBER);
                }
                messages
            };
            let shown = async || {
                screen.catch_up().await;
                comparable(screen.messages.clone().into_iter().collect())
            };
            becomes(&format!("the screen of {reader:?} in {story}"), comparable(self.expected(reader)), shown).await;
        }
        self.screens = screens;
    }

    /// An export has a poll's newest text and the votes that count, so the copy need not know that earlier ones were void.
    async fn check_copy(&self, copy: &Cluster) {
        let results = |messages: Vec<(EventId, Shown)>| {
            let result = |shown: &Shown| shown.poll.map_or((0, false), |it| (it.voters, it.closed));
            Vec::from_iter(messages.into_iter().map(|(_, it)| (result(&it), it.reactions, it.replies)))
        };
        let token = copy.token(&format!("id:{}", name(self.seed, HOST))).await;
        assert_eq!(
            results(self.history(copy, &token).await),
            results(self.expected(Some(HOST))),
            "the copy of {}",
            self.story()
        );
    }
}
