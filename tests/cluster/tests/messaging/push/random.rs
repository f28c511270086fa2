//! One count. People write, read, mute, hide, choose, block, delete and let messages expire at random, while nodes die.
//!
//! Each seed is a user with a closed iPhone, a desktop on the TypeScript client and a tablet on the Rust client. Whenever
//! it is quiet, the server and both apps show the model's numbers, and the icon is no higher. A notification has the
//! model's number. A seed fixes the choices, but not the timing.

use std::{panic::AssertUnwindSafe, time::Duration};

use futures_util::{FutureExt as _, future::join_all};
use rand::{RngExt as _, SeedableRng as _, rngs::StdRng};
use serde_json::{Value, json};
use tertulia_test_support::{
    Login, Member,
    apns::FakeApns,
    app::{App, Start},
    eventually_within,
};
use tokio::time::{Instant, sleep};

use super::stage::{AT_ONCE, Stage, path_of};
use crate::{
    fixtures::{commands::FAR_MS, phone::Phone},
    messaging::cache::API_KEY_HASH,
};

const ROUNDS: u32 = 6;
const STEPS_MAX: u32 = 14;
const LIMIT: Duration = Duration::from_secs(30);
/// The last correction of an icon has left its node after this time.
const QUIET: Duration = Duration::from_secs(4);

struct Message {
    event: Value,
    sender: usize,
    is_mention: bool,
    is_gone: bool,
}

/// The model of a conversation.
#[derive(Default)]
struct Chat {
    path: String,
    /// The other user of a direct conversation.
    peer: Option<usize>,
    /// Its messages disappear within a few seconds.
    has_timer: bool,
    messages: Vec<Message>,
    last_seq: u64,
    read_seq: u64,
    hidden_seq: u64,
    is_muted: bool,
    choice: Option<&'static str>,
    default: Option<&'static str>,
    keeps: Option<usize>,
}

fn seq_of(event: &Value) -> u64 {
    event["seq"].as_u64().unwrap()
}

impl Chat {
    fn expire(&mut self) {
        let expired = self.messages.len().saturating_sub(self.keeps.unwrap_or(usize::MAX));
        self.messages[..expired].iter_mut().for_each(|it| it.is_gone = true);
    }

    /// The unread messages, and what they add to the badge.
    fn count(&self, blocked: [bool; 3]) -> [u64; 2] {
        let is_ignored = |it: &Message| it.is_gone || self.peer.is_none() && blocked[it.sender];
        let unread = || self.messages.iter().filter(|it| seq_of(&it.event) > self.read_seq && !is_ignored(it));
        let in_badge = match self.choice.or(self.default) {
            _ if self.is_muted || self.hidden_seq >= self.last_seq => 0,
            Some("nothing") => 0,
            Some("mentions") => unread().filter(|it| it.is_mention).count(),
            _ => unread().count(),
        };
        [unread().count() as u64, in_badge as u64]
    }
}

struct Life<'a> {
    stage: &'a Stage,
    apns: &'a FakeApns,
    seed: u8,
    random: StdRng,
    me: Login,
    /// The last one only writes the messages that must notify.
    others: [Login; 3],
    blocked: [bool; 3],
    /// The last one is with the last of the others.
    chats: Vec<Chat>,
    desktop: App,
    tablet: Phone,
    steps: Vec<String>,
}

impl<'a> Life<'a> {
    async fn new(stage: &'a Stage, apns: &'a FakeApns, seed: u8) -> Self {
        let (cluster, name) = (&stage.cluster, format!("user{seed}"));
        let me = cluster.login(&name).await;
        let other = async |number| cluster.login(&format!("{name}-{number}")).await;
        let others = [other(0).await, other(1).await, other(2).await];
        let iphone = json!({
            "token": FakeApns::token(seed), "platform": "ios", "app_version": "1", "provider": "apns", "withdraw": true,
        });
        let sign_in = cluster.login_with_claims(&name, json!({ "sid": "iphone" })).await;
        stage.ask(&sign_in.token, "POST", "/v1/devices/register", iphone).await;

        let mut chats = Vec::new();
        for (is_large, has_timer) in [(false, false), (true, false), (seed.is_multiple_of(2), true)] {
            let members = [&me, &others[1], &others[2]];
            let path = stage.group(&others[0], &members[..2 + usize::from(is_large)]).await;
            let timer = if has_timer { Some(stage.set(&path, json!({ "disappear_after_s": 2 })).await) } else { None };
            let (last_seq, default) = (timer.as_ref().map_or(1, seq_of), is_large.then_some("all"));
            chats.push(Chat { path, has_timer, last_seq, default, ..Chat::default() });
        }
        for peer in [0, 2] {
            let event = stage.say(&others[peer], &format!("/v1/users/{}", me.user), json!({})).await;
            let (path, last_seq) = (path_of(&event), seq_of(&event));
            let messages = vec![Message { event, sender: peer, is_mention: false, is_gone: false }];
            chats.push(Chat { path, peer: Some(peer), messages, last_seq, ..Chat::default() });
        }
        let desktop = App::typescript(&cluster.router_url(1), &me, &cluster.folder().join(&name), Start::Online).await;
        let (tablet, random) = (Phone::new(cluster, &name).await, StdRng::seed_from_u64(seed.into()));
        Self { stage, apns, seed, random, me, others, blocked: [false; 3], chats, desktop, tablet, steps: Vec::new() }
    }

    /// The sum of `unread_visible`, and the badge.
    fn counts(&self) -> [u64; 2] {
        self.chats.iter().map(|it| it.count(self.blocked)).fold([0; 2], |sum, it| [sum[0] + it[0], sum[1] + it[1]])
    }

    async fn write(&mut self, chat: usize, sender: usize, mention: u32) -> Value {
        let (chat, mut fields) = (&mut self.chats[chat], json!({}));
        match mention {
            0 => fields["mentions"] = json!([self.me.user]),
            1 if chat.peer.is_none() && sender == 0 => fields["mentions_all"] = json!(true),
            _ => {}
        }
        let is_mention = fields != json!({});
        let event = self.stage.say(&self.others[sender], &chat.path, fields).await;
        chat.last_seq = seq_of(&event);
        chat.messages.push(Message { event: event.clone(), sender, is_mention, is_gone: chat.has_timer });
        chat.expire();
        event
    }

    async fn step(&mut self) {
        let Self { stage, random, .. } = self;
        let (number, kind, pick) = (random.random_range(0..4), random.random_range(0..22), random.random_range(0..60));
        let (chat, me) = (&mut self.chats[number], &self.me);
        let other = chat.peer.unwrap_or(pick % 2);
        let is_cut_off = chat.peer.is_some() && self.blocked[other];
        let level = ["all", "mentions", "nothing"].get(pick % 4).copied();
        let done = match kind {
            0..9 if !is_cut_off => format!("{} from {other}", self.write(number, other, pick as u32 / 12).await["seq"]),
            9..11 => {
                chat.read_seq = chat.read_seq.max(chat.last_seq.saturating_sub(pick as u64 % 3).max(1));
                stage.ask(&me.token, "PUT", &format!("{}/read", chat.path), json!({ "seq": chat.read_seq })).await;
                format!("read {}", chat.read_seq)
            }
            11 => {
                chat.is_muted ^= true;
                stage.keep(me, &chat.path, json!({ "muted_until_ms": if chat.is_muted { FAR_MS } else { 0 } })).await;
                format!("muted {}", chat.is_muted)
            }
            12 => {
                chat.hidden_seq = chat.last_seq;
                stage.keep(me, &chat.path, json!({ "hidden_seq": chat.hidden_seq })).await;
                format!("hidden at {}", chat.hidden_seq)
            }
            13..15 => {
                chat.choice = level;
                stage.keep(me, &chat.path, json!({ "notify": level.unwrap_or("unset") })).await;
                format!("choice {level:?}")
            }
            15 if chat.peer.is_none() && level.is_some() && level != chat.default => {
                chat.default = level;
                chat.last_seq = seq_of(&stage.set(&chat.path, json!({ "notify": level })).await);
                format!("default {level:?}")
            }
            16..18 => {
                self.blocked[other] ^= true;
                let method = if self.blocked[other] { "PUT" } else { "DELETE" };
                stage.ask(&me.token, method, &format!("/v1/blocks/{}", self.others[other].user), Value::Null).await;
                format!("{method} block of {other}")
            }
            18..21 if !is_cut_off => {
                let Some(message) = chat.messages.iter_mut().filter(|it| !it.is_gone).nth_back(pick % 3) else {
                    return;
                };
                message.is_gone = true;
                chat.last_seq = seq_of(&stage.delete(&self.others[message.sender], &message.event).await);
                format!("deleted {}", message.event["seq"])
            }
            21 if chat.keeps.is_none() => {
                chat.keeps = Some(1 + pick % 3);
                chat.last_seq = seq_of(&stage.set(&chat.path, json!({ "retention_messages": chat.keeps })).await);
                chat.expire();
                format!("keeps {:?}", chat.keeps)
            }
            _ => return,
        };
        self.steps.push(format!("chat {number}: {done}"));
    }

    async fn close_apps(&mut self) {
        self.steps.push("the apps close".into());
        self.desktop.call("cut", json!({})).await;
        self.tablet.client.close();
    }

    async fn open_apps(&mut self) {
        self.steps.push("the apps open".into());
        self.desktop.call("restore", json!({})).await;
        self.tablet.reopen();
    }

    /// Waits until the server, and the apps if they are open, show the model's numbers and the icon no more.
    async fn agrees(&mut self, are_open: bool) {
        let (model, give_up) = (self.counts(), Instant::now() + LIMIT);
        loop {
            let list = self.stage.ask(&self.me.token, "GET", "/v1/conversations?previews=true", Value::Null).await;
            let mut shown = vec![json!([list["unread_total"], self.stage.badge(&self.me).await])];
            if are_open {
                let (status, tablet) = (self.desktop.call("status", json!({})).await, &self.tablet.client);
                shown.push(json!([status["unread_total"], status["badge"]]));
                shown.push(json!([tablet.unread().unwrap(), tablet.badge().unwrap()]));
            }
            let icon = self.apns.icon(&FakeApns::token(self.seed));
            if shown.iter().all(|it| *it == json!(model)) && icon <= model[1] {
                return;
            }
            if Instant::now() > give_up {
                let (details, steps) = (self.details(&list, are_open).await, self.steps.join("\n"));
                panic!(
                    "seed {}: {model:?}, but server and apps {}, icon {icon}\n{details}{steps}",
                    self.seed,
                    json!(shown)
                );
            }
            sleep(Duration::from_millis(500)).await;
        }
    }

    /// Each conversation's unread messages, by the model, the server, the desktop and the tablet.
    async fn details(&mut self, list: &Value, are_open: bool) -> String {
        let (desktop, mut lines) = (self.desktop.call("list", json!({})).await, String::new());
        for (number, chat) in self.chats.iter().enumerate() {
            let id = chat.path.rsplit('/').next().unwrap();
            let row = |rows: &Value| rows.as_array()?.iter().find(|it| it["conversation_id"] == id).cloned();
            let server = row(&list["conversations"]).map(|it| it["preview"]["unread_visible"].clone());
            let tablet = are_open.then(|| self.tablet.client.conversation(id.parse().unwrap()).unwrap()).flatten();
            let desktop = row(&desktop).map(|it| it["unread_visible"].clone());
            let counts =
                json!([chat.count(self.blocked)[0], server, desktop, tablet.as_ref().map(|it| it.unread_visible)]);
            lines += &format!("chat {number} has {counts}\n");
        }
        lines
    }

    /// Sends a message that must notify, and compares the notification's number.
    async fn probe(&mut self) {
        let (event, token) = (self.write(4, 2, u32::MAX).await, FakeApns::token(self.seed));
        let push = eventually_within(&format!("seed {}'s notification", self.seed), LIMIT, async || {
            let is_it = |it: &Value| it["body"]["event_id"] == event["id"];
            self.apns.accepted().into_iter().find(|it| it.token == token && is_it(&it.payload))
        })
        .await;
        assert_eq!(push.payload["aps"]["badge"], self.counts()[1], "seed {}\n{}", self.seed, self.steps.join("\n"));
    }

    /// The apps are closed before and after. The icon has the exact number, so that a missing correction shows.
    async fn round(&mut self) {
        let are_open = self.random.random();
        if are_open {
            self.open_apps().await;
        }
        for _ in 0..self.random.random_range(1..=STEPS_MAX) {
            self.step().await;
        }
        sleep(QUIET).await;
        self.agrees(are_open).await;
        if !are_open {
            self.open_apps().await;
            self.agrees(true).await;
        }
        self.close_apps().await;
        self.probe().await;
    }
}

async fn run_seeds(seeds: std::ops::Range<u8>) {
    let (apns, count) = (FakeApns::start().await, seeds.len());
    let stage = Stage::new(AT_ONCE, |builder| {
        let builder = builder.nodes(3).set("auth.api_keys.test", API_KEY_HASH).set("limits.enabled", false);
        let builder = builder.set("node.fanout_limit", 3).set("push.large_group_interval_ms", 1_000);
        let builder = builder.set("retention.interval_ms", 200).long_timeouts_for_moves();
        apns.settings().into_iter().fold(builder, |it, (key, value)| it.set(&key, value))
    })
    .await;
    let mut lives = join_all(seeds.map(|seed| Life::new(&stage, &apns, seed))).await;
    join_all(lives.iter_mut().map(Life::close_apps)).await;
    for round in 1..=ROUNDS {
        let victim = round.is_multiple_of(2).then_some(Member::Node(round / 2));
        if let Some(node) = victim {
            sleep(QUIET).await;
            stage.cluster.kill(node);
            stage.cluster.start(node);
        }
        // A seed that fails has printed why, and the others go on.
        let rounds = join_all(lives.iter_mut().map(|life| AssertUnwindSafe(life.round()).catch_unwind())).await;
        let mut rounds = rounds.into_iter();
        lives.retain(|_| rounds.next().is_some_and(|it| it.is_ok()));
    }
    assert_eq!(lives.len(), count, "the seeds that have passed");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn twenty_seeds_leave_one_count_on_the_server_in_the_apps_and_on_the_icon() {
    let first = std::env::var("SEED").map_or(0, |seed| seed.parse().expect("a number up to 235"));
    run_seeds(first..first + 20).await;
}
