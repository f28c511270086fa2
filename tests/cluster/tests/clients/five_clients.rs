//! Five clients of four kinds in one conversation, each behind a network that is cut and restored at random: two terminal chats, a
//! Python script, the chat page in a browser and a Socket.IO app. In the end all five have the same log.
//!
//! From the middle on it is encrypted, for those who have keys: the page and the Socket.IO app carry what they cannot read,
//! and no longer write.
//!
//! A short run by default; a longer one by `CUTS_SECONDS=600 SEED=7 cargo test --workspace --test cluster five_clients -- --nocapture`.

use std::{
    collections::{BTreeMap, BTreeSet},
    env,
    time::Duration,
};

use rand::{RngExt as _, SeedableRng as _, rngs::SmallRng};
use serde_json::{Value, json};
use tertulia_shard_map::ConversationId;
use tertulia_test_support::{
    Cluster, Gate, Member, Way,
    app::App,
    bindings::python_with_the_package,
    browser::{Browser, Page},
    terminal::{Terminal, script},
};
use tokio::time::{Instant, sleep};

const SECONDS: u64 = 8;
/// After the last cut everything has arrived within this time.
const SETTLES_WITHIN: Duration = Duration::from_secs(60);
const PEOPLE: [&str; 5] = ["ana", "bruno", "carla", "dora", "emil"];
const CARLA: usize = 2;
const DORA: usize = 3;
const CONVERSATION: &str = "the five";

/// An event as every client holds it: its seq, id, sender and `temp_id`.
type Line = (u64, String, String, String);

/// What a client holds.
#[derive(Debug, PartialEq, Eq)]
struct Log {
    events: Vec<Line>,
    messages: Vec<Line>,
    /// Of those messages that can be read.
    texts: BTreeMap<u64, String>,
}

impl Log {
    /// Of events in JSON, by the names of the protocol.
    fn of(events: &[Value]) -> Self {
        let text = |event: &Value, name: &str| event[name].as_str().unwrap_or_default().to_owned();
        let seq = |event: &Value| event["seq"].as_u64().expect("a seq");
        let line = |event: &Value| (seq(event), text(event, "id"), text(event, "sender_id"), text(event, "temp_id"));
        let messages = || events.iter().filter(|event| event["kind"] == "message");
        Self {
            events: events.iter().map(line).collect(),
            messages: messages().map(line).collect(),
            texts: messages().filter_map(|event| Some((seq(event), event["content"].as_str()?.to_owned()))).collect(),
        }
    }
}

struct Five {
    gates: Vec<Gate>,
    ana: Terminal,
    bruno: Terminal,
    carla: App,
    dora: Page,
    emil: App,
    conversation: ConversationId,
    is_encrypted: bool,
    numbers: u32,
    said: BTreeSet<String>,
    /// By `temp_id`: the newest text of what was edited.
    edited: BTreeMap<String, String>,
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn five_clients_of_four_kinds_end_with_the_same_log() {
    let seconds = env::var("CUTS_SECONDS").map_or(SECONDS, |text| text.parse().expect("CUTS_SECONDS is a number"));
    let seed = env::var("SEED").map_or_else(|_| rand::random(), |text| text.parse().expect("SEED is a number"));
    println!("seed {seed}, {seconds} s");
    let mut rng = SmallRng::seed_from_u64(seed);
    let cluster = Cluster::builder().long_timeouts().start().await;
    let browser = Browser::launch().await;
    let mut five = Five::meet(&cluster, &browser).await;

    let (mut start, time) = (Instant::now(), Duration::from_secs(seconds));
    let mut cuts = 0;
    let mut changes: Vec<Instant> = five.gates.iter().map(|_| start).collect();
    while start.elapsed() < time || !five.is_encrypted {
        for (gate, change) in five.gates.iter().zip(&mut changes) {
            if Instant::now() < *change {
                continue;
            }
            let way = match rng.random_range(0..4) {
                0 => Way::Cut,
                1 => Way::Silent,
                _ => Way::Open,
            };
            cuts += u32::from(way != Way::Open);
            gate.set(way);
            *change = Instant::now() + Duration::from_millis(rng.random_range(200..4_000));
        }
        if !five.is_encrypted && start.elapsed() > time / 2 {
            // What those without keys still had in their outboxes would fail. This wait does not count towards the time.
            let paused = Instant::now();
            for gate in &five.gates {
                gate.set(Way::Open);
            }
            five.settled().await;
            start += paused.elapsed();
            five.is_encrypted = true;
            five.carla.call("encrypt", json!({ "conversation_id": five.conversation })).await;
            // The other clients may learn of the encryption late.
            five.speaks(CARLA).await;
        }
        five.somebody_speaks(&mut rng).await;
        sleep(Duration::from_millis(rng.random_range(20..300))).await;
    }
    for gate in &five.gates {
        gate.set(Way::Open);
    }
    println!("{cuts} times a network was cut or silent; {} messages were said", five.said.len());
    five.end(&cluster).await;
    cluster.assert_no_errors();
}

impl Five {
    /// In a group of all five, which is on everybody's screen.
    async fn meet(cluster: &Cluster, browser: &Browser) -> Self {
        let mut gates = Vec::new();
        for place in 0..PEOPLE.len() {
            gates.push(Gate::to(cluster.address(Member::Router(place as u32 % 2 + 1))).await);
        }
        let mut logins = Vec::new();
        for name in PEOPLE {
            logins.push(cluster.login(name).await);
        }
        let python = python_with_the_package(cluster.folder());
        let database = cluster.folder().join("carla.db");
        let mut carla = App::python(&python, &gates[CARLA].ws_url(), &logins[CARLA], &database).await;
        let others: Vec<_> = [0, 1, 3, 4].map(|place: usize| logins[place].user).into();
        let group = carla.call("group", json!({ "name": CONVERSATION, "user_ids": others })).await;
        let conversation: ConversationId = serde_json::from_value(group["conversation_id"].clone()).expect("an id");

        let emil = App::socket_io(&gates[4].http_url(), &logins[4]).await;
        let [ana, bruno] = [0, 1]
            .map(|place| Terminal::of_device(cluster, PEOPLE[place], PEOPLE[place], &gates[place].ws_url(), (120, 30)));
        for terminal in [&ana, &bruno] {
            terminal.shows(CONVERSATION).await;
            terminal.key("Enter");
            terminal.shows("write a message").await;
        }
        let dora = browser.page(&gates[3].http_url()).await;
        dora.fill("login-name", PEOPLE[3]).await;
        dora.press("Enter").await;
        let row = format!("query('[data-testid=conversation][data-name=\"{CONVERSATION}\"] button')");
        dora.wait_for(&row).await;
        dora.click_on(&row).await;
        dora.wait_for("query('[data-testid=composer]')").await;
        Self {
            gates,
            ana,
            bruno,
            carla,
            dora,
            emil,
            conversation,
            is_encrypted: false,
            numbers: 0,
            said: BTreeSet::new(),
            edited: BTreeMap::new(),
        }
    }

    async fn somebody_speaks(&mut self, rng: &mut SmallRng) {
        let who = rng.random_range(0..PEOPLE.len());
        if who == CARLA && rng.random_range(0..4) == 0 {
            return self.carla_edits().await;
        }
        if who <= CARLA || !self.is_encrypted {
            self.speaks(who).await;
        }
    }

    async fn carla_edits(&mut self) {
        self.numbers += 1;
        let text = format!("{} {} edited", PEOPLE[CARLA], self.numbers);
        let edit = json!({ "conversation_id": self.conversation, "content": text });
        let before = self.carla.call("edit", edit).await;
        if let Some(message) = before["temp_id"].as_str() {
            // What a client shows of a change that is on its way is for other tests.
            let edited = self.edited.insert(message.to_owned(), text.clone());
            let before = edited.or_else(|| before["content"].as_str().map(str::to_owned));
            self.said.remove(&before.expect("a message has a text"));
            self.said.insert(text);
        }
    }

    async fn speaks(&mut self, who: usize) {
        self.numbers += 1;
        let text = format!("{} {}", PEOPLE[who], self.numbers);
        let to = json!({ "conversation_id": self.conversation, "content": text });
        match who {
            0 => self.ana.says(&text),
            1 => self.bruno.says(&text),
            CARLA => drop(self.carla.call("send", to).await),
            DORA => {
                self.dora.fill("composer", &text).await;
                self.dora.press("Enter").await;
            }
            _ => drop(self.emil.call("send", to).await),
        }
        self.said.insert(text);
    }

    /// What Carla holds, once it is all that was said.
    async fn settled(&mut self) -> Log {
        settles("carla", async || {
            let log = held(&mut self.carla, self.conversation).await;
            let read: BTreeSet<&String> = log.texts.values().collect();
            let said: BTreeSet<&String> = self.said.iter().collect();
            if read == said {
                return Ok(log);
            }
            let (missing, more): (Vec<_>, Vec<_>) =
                (said.difference(&read).collect(), read.difference(&said).collect());
            let unread: Vec<_> = log.messages.iter().filter(|line| !log.texts.contains_key(&line.0)).collect();
            let status = self.carla.call("status", json!({})).await;
            let (emil, dora) = (self.emil.call("status", json!({})).await, page_state(&self.dora).await);
            Err(format!(
                "misses {missing:?}, has {more:?} besides, cannot read {unread:?}; it has {status}, emil {emil}, dora {dora}"
            ))
        })
        .await
    }

    /// Waits until all clients have settled, and checks that they have the same log.
    async fn end(mut self, cluster: &Cluster) {
        let (carla, expected) = (self.settled().await, self.said.len());
        let emil = settles("emil", async || {
            let log = held(&mut self.emil, self.conversation).await;
            if log.events == carla.events {
                return Ok(log);
            }
            let missing: Vec<_> = carla.events.iter().filter(|event| !log.events.contains(event)).take(5).collect();
            let status = self.emil.call("status", json!({})).await;
            Err(format!("has {} of {} events, misses {missing:?}; {status}", log.events.len(), carla.events.len()))
        })
        .await;
        let dora = page_log(&self.dora, carla.messages.len()).await;
        drop((self.ana, self.bruno));
        let ana = terminal_log(cluster, "ana", &carla).await;
        let bruno = terminal_log(cluster, "bruno", &carla).await;

        assert_eq!(carla.texts.len(), expected, "everything once");
        assert_eq!((&ana, &bruno), (&carla, &carla), "who has keys holds the same");
        assert_eq!(emil.events, carla.events);
        assert_eq!(dora.messages, carla.messages);
        assert_eq!(dora.texts, emil.texts, "who has none can read the same");
        assert!(emil.texts.iter().all(|(seq, text)| carla.texts.get(seq) == Some(text)), "and that is what all read");
        assert!(emil.texts.len() < expected, "some of it was encrypted");
        for name in PEOPLE {
            let own = carla.texts.values().filter_map(|text| text.strip_prefix(name));
            let numbers = own.filter_map(|rest| rest.trim().parse::<u32>().ok());
            assert!(numbers.is_sorted(), "{name}'s messages are in the order in which they were said");
        }
        let (events, plain) = (carla.events.len(), emil.texts.len());
        println!("all have the same {events} events; of {expected} messages {plain} are plain");
    }
}

async fn held(app: &mut App, conversation: ConversationId) -> Log {
    let log = app.call("log", json!({ "conversation_id": conversation })).await;
    Log::of(log.as_array().expect("events"))
}

/// Waits until a client has what it should; panics with what is wrong at the end.
async fn settles<T>(who: &str, mut probe: impl AsyncFnMut() -> Result<T, String>) -> T {
    let start = Instant::now();
    loop {
        match probe().await {
            Ok(found) => return found,
            Err(why) if start.elapsed() > SETTLES_WITHIN => panic!("after {SETTLES_WITHIN:?} {who} {why}"),
            Err(_) => sleep(Duration::from_millis(200)).await,
        }
    }
}

/// Whether it has a connection, and how many of its messages are in which state.
async fn page_state(page: &Page) -> Value {
    let connection = page.eval("query('[data-testid=connection]')?.dataset.state ?? null").await;
    let states = "queryAll('[data-testid=message]').map((it) => it.dataset.state)";
    let states: Vec<Option<String>> = page.eval(states).await;
    let mut counts: BTreeMap<String, u32> = BTreeMap::new();
    states.into_iter().for_each(|state| *counts.entry(state.unwrap_or_default()).or_default() += 1);
    let connection: Option<String> = connection;
    json!({ "connection": connection, "messages": counts })
}

/// What the page shows, scrolled up to the beginning.
async fn page_log(page: &Page, messages: usize) -> Log {
    settles("dora", async || {
        let _: Value = page.eval("void (query('[data-testid=scroller]').scrollTop = 0), 0").await;
        let held = "queryAll('[data-testid=message]').map((it) => it.item?.event ?? {seq: 0})";
        let held: Vec<Value> = page.eval(held).await;
        let log = Log::of(&held);
        if log.messages.len() == messages {
            return Ok(log);
        }
        Err(format!("shows {} of {messages} messages", log.messages.len()))
    })
    .await
}

/// The log in the terminal chat's database, read by a new `tertulia tail` process.
async fn terminal_log(cluster: &Cluster, name: &str, wanted: &Log) -> Log {
    let arguments = ["tail", "--json", "-n", "10000", "--conversation", CONVERSATION];
    settles(name, async || {
        let mut command = script(cluster, name, &arguments);
        let output = tokio::task::spawn_blocking(move || command.output()).await.expect("no panic").expect("it starts");
        let complaint = String::from_utf8_lossy(&output.stderr).into_owned();
        assert_ne!(output.status.code(), Some(2), "{complaint}");
        let lines = String::from_utf8(output.stdout).expect("UTF-8");
        let events: Vec<Value> = lines.lines().map(|line| serde_json::from_str(line).expect("JSON")).collect();
        let log = Log::of(&events);
        if output.status.success() && log.texts.len() == wanted.texts.len() {
            return Ok(log);
        }
        Err(format!("reads {} of {} texts; {complaint}", log.texts.len(), wanted.texts.len()))
    })
    .await
}
