//! Today's release works with what an earlier one has left: the data of a whole cluster, what its clients keep on devices, and the
//! clients themselves.

use std::{
    collections::BTreeMap,
    fs,
    path::{Path, PathBuf},
    process::Command,
    time::Duration,
};

use serde_json::{Value, json};
use tertulia_shard_map::{ConversationId, DirectPair};
use tertulia_test_support::{
    Client, Cluster, Inherited, Member, Release,
    app::{App, Start},
    binary,
    bindings::{python_with, python_with_the_package, run},
    eventually, terminal, within,
};
use tertulia_wire::client::{Event, Push, Reply};

use crate::fixtures::{
    commands::{keep, send, set},
    phone::Phone,
};

const RELEASE: &str = "7dd36f5";
/// Of the app's back end, in the cluster that was left; no secret.
const API_KEY: &str = "tertulia_9c7f01912b952a28812439a2c8866bcd292a403730fd3f999d5dc6228870cd30";
const PYTHON_LIMIT: Duration = Duration::from_secs(60);

fn script(name: &str) -> PathBuf {
    PathBuf::from(env!("CARGO_MANIFEST_DIR")).join("tests/releases/old_data").join(name)
}

async fn small_cluster() -> Cluster {
    Cluster::builder().nodes(1).stores(1).slots(8).start().await
}

/// The text of the next message that is pushed; other things come between.
async fn text(client: &mut Client) -> String {
    loop {
        if let Push::New(new) = client.push().await {
            return new.message.content.expect("it is not encrypted");
        }
    }
}

async fn ask(cluster: &Cluster, token: &str, method: &str, path: &str, body: Option<&str>) -> Value {
    let answer = cluster.ask_as(token, Member::Router(1), method, path, body).await;
    let answer = answer.unwrap_or_else(|error| panic!("{method} {path}: {error}"));
    assert!((200..300).contains(&answer.status), "{method} {path}: {} {}", answer.status, answer.body);
    answer.json()
}

fn texts(events: &[Event]) -> Vec<&str> {
    events.iter().filter_map(|event| event.content.as_deref()).collect()
}

/// What today's terminal client reads in the folder that an earlier one has left of a user.
async fn read_in_terminal(cluster: &Cluster, files: &Path, name: &str, peer: &str) -> Vec<Value> {
    let mut tail = Command::new(binary("tertulia"));
    tail.args(["--router", &cluster.ws_url(1), "--as", name, "--data"]).arg(files.join("clients").join(name));
    tail.args(["tail", "--json", "--conversation", peer]).current_dir(cluster.folder());
    terminal::json(tail).await
}

#[tokio::test]
async fn the_whole_data_of_an_earlier_cluster_is_there() {
    let Some(release) = Release::kept(RELEASE) else { return };
    let inherited = Inherited::start(&release).await;
    let (cluster, files) = (&inherited.cluster, &inherited.files);
    // The program that wrote down what was there compares.
    let check = || {
        run(Command::new("python3").arg(files.join("check.py")).args(["--router", &cluster.router_url(1)]));
    };
    check();

    let (ana, bruno) = (cluster.login("ana").await, cluster.login("bruno").await);
    let said = json!({ "temp_id": "compat-1", "content": "Hello Bruno" }).to_string();
    let again = ask(cluster, &ana.token, "POST", &format!("/v1/users/{}/messages", bruno.user), Some(&said)).await;
    assert_eq!(again["message"]["seq"], 1, "a retry is still one: {again}");
    let carla = cluster.login("carla").await.user;
    let carla = ask(cluster, API_KEY, "GET", &format!("/v1/app/users/{carla}"), None).await;
    assert_eq!(carla["disabled"], true, "{carla}");
    // None of this has changed anything.
    check();

    for (name, peer) in [("dora", "emil"), ("emil", "dora")] {
        let read = read_in_terminal(cluster, files, name, peer).await;
        let texts: Vec<&str> = read.iter().filter_map(|line| line["content"].as_str()).collect();
        assert_eq!(texts, ["sealed 1", "sealed 2"], "{name}: {read:?}");
    }
    let next = cluster.connect(1, "ana").await.send(bruno.user, "today", "and on it goes").await;
    assert_eq!(next.seq.get(), 12);
    let verified = cluster.ctl(&["verify", "--no-rest"]);
    assert!(verified.status.success(), "{}", String::from_utf8_lossy(&verified.stdout));
    cluster.assert_no_errors();
}

#[tokio::test]
async fn databases_of_an_earlier_python_client_are_whole_and_what_waits_in_them_is_sent() {
    let Some(release) = Release::kept(RELEASE) else { return };
    let cluster = small_cluster().await;
    release.unpack("client-database.tar.gz", cluster.folder());
    let files = cluster.folder().join("py_sdk_data");
    let expected = fs::read(files.join("expected.json")).expect("the archive says what is in it");
    let expected: Value = serde_json::from_slice(&expected).expect("JSON");
    let waiting = expected["ana"]["waits"].as_array().expect("a list");
    assert_eq!(waiting.len(), 2, "{waiting:?}");

    let mut python = Command::new(python_with_the_package(cluster.folder()));
    let (ana, mut carla) = (cluster.login("appfixa").await, cluster.connect(1, "appfixc").await);
    python.arg(script("databases.py")).arg(&files).args([&cluster.ws_url(1), &ana.token]);
    let reading = tokio::task::spawn_blocking(move || run(&mut python));
    within("the databases to be read", PYTHON_LIMIT, reading).await.expect("they are as they were");
    for wanted in waiting {
        assert_eq!(text(&mut carla).await, *wanted);
    }
    let conversation = DirectPair::new(ana.user, carla.user()).conversation_id();
    assert_eq!(texts(&carla.history(conversation).await), *waiting, "each once");
    cluster.assert_no_errors();
}

#[tokio::test]
async fn the_storage_of_an_earlier_typescript_client_is_shown_and_what_waits_in_it_is_sent() {
    let Some(release) = Release::kept(RELEASE) else { return };
    let cluster = small_cluster().await;
    let storage = fs::read(release.file("typescript-storage.json")).expect("it can be read");
    let storage: BTreeMap<String, String> = serde_json::from_slice(&storage).expect("texts by key");
    let folder = cluster.folder().join("appa");
    fs::create_dir(&folder).expect("a folder can be made");
    for (key, value) in &storage {
        fs::write(folder.join(key), value).expect("a file can be written");
    }
    let (ana, mut bruno) = (cluster.login("appa").await, cluster.connect(1, "appb").await);
    let mut app = App::typescript(&cluster.router_url(1), &ana, &folder, Start::WithoutNetwork).await;
    let mut events = 0;
    let is_row = |key: &str| key.starts_with("tertulia.cache1.") && !key.ends_with(".rev");
    for (key, value) in storage.iter().filter(|(key, _)| is_row(key)) {
        let kept: Value = serde_json::from_str(value).expect("JSON");
        let held = app.call("log", json!({ "conversation_id": kept["id"] })).await;
        assert_eq!(held, kept["parts"]["log"]["events"], "{key}");
        events += held.as_array().map_or(0, Vec::len);
    }
    assert!(events > 50, "{events} events were kept");

    let outgoing = app.call("outgoing", json!({ "to": bruno.user() })).await;
    let waiting = outgoing.as_array().expect("a list").iter().map(|item| item["content"].as_str().expect("a text"));
    let waiting: Vec<&str> = waiting.collect();
    assert_eq!(waiting.len(), 2, "{outgoing}");
    app.call("restore", json!({})).await;
    for wanted in &waiting {
        assert_eq!(text(&mut bruno).await, *wanted);
    }
    let conversation = DirectPair::new(ana.user, bruno.user()).conversation_id();
    assert_eq!(texts(&bruno.history(conversation).await), waiting, "each once");
    app.close().await;
    cluster.assert_no_errors();
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_earlier_python_client_chats_with_a_phone_of_today_also_encrypted() {
    let Some(release) = Release::kept(RELEASE) else { return };
    let cluster = small_cluster().await;
    let python = python_with(&release.file(".whl"), &cluster.folder().join("earlier-python"));
    let bea = Phone::new(&cluster, "bea").await;
    let (token, device) = (cluster.login("bea").await.token, bea.client.device_id().to_string());
    eventually("bea's keys to be there for others", async || {
        let devices = ask(&cluster, &token, "GET", "/v1/keys/devices", None).await;
        devices.to_string().contains(&device).then_some(())
    })
    .await;
    let (login, database) = (cluster.login("ana").await, cluster.folder().join("ana-python.db"));
    let mut ana = App::python(&python, &cluster.ws_url(1), &login, &database).await;
    let group = ana.call("group", json!({ "name": "we", "user_ids": [bea.user()] })).await;
    let group: ConversationId = serde_json::from_value(group["conversation_id"].clone()).expect("an id");
    let say = |text: &str| json!({ "conversation_id": group, "content": text });
    ana.call("send", say("in the open")).await;
    bea.shows(group, &["in the open"]).await;
    ana.call("encrypt", json!({ "conversation_id": group })).await;
    ana.call("send", say("in the dark")).await;
    bea.shows(group, &["in the open", "in the dark"]).await;
    // It passes over the kinds, pushes and fields that came after it.
    cluster.wait_for_level().await;
    let mut today = cluster.connect(1, "ana").await;
    let thread = today.history(group).await[1].id;
    let custom = json!({ "custom": { "a": 1 } });
    for new in
        [set(group, custom.clone()), keep(group, custom), send(group, json!({ "content": "x", "thread": thread }))]
    {
        assert!(!matches!(today.call(new).await, Reply::Error(_)));
    }
    bea.client.send(group, "I can read you").expect("it is kept");
    eventually("ana to read the answer", async || {
        let log = ana.call("log", json!({ "conversation_id": group })).await;
        log.as_array()?.iter().any(|event| event["content"] == "I can read you").then_some(())
    })
    .await;
    ana.close().await;
    cluster.assert_no_errors();
}

#[tokio::test]
async fn earlier_typescript_and_terminal_clients_chat_on_a_cluster_of_today() {
    let Some(release) = Release::kept(RELEASE) else { return };
    let cluster = small_cluster().await;
    let folder = cluster.folder().join("earlier-clients");
    release.unpack(".tgz", &folder);
    release.unpack("binaries.tar.zst", &folder);
    let (ana, mut carla) = (cluster.login("ana").await, cluster.connect(1, "carla").await);
    let mut chat = Command::new("node");
    chat.arg(script("chat.mjs")).arg(folder.join("package")).arg(cluster.router_url(1));
    chat.args([&ana.user.to_string(), &ana.token, &carla.user().to_string()]);
    let (chatted, ()) = tokio::join!(terminal::run(chat), async {
        assert_eq!(text(&mut carla).await, "hola");
        carla.send(ana.user, "t1", "buenas").await;
    });
    assert!(chatted.status.success(), "{}", String::from_utf8_lossy(&chatted.stderr));
    let held: Vec<Event> = serde_json::from_slice(&chatted.stdout).expect("events of the protocol");
    assert_eq!(texts(&held[..2]), ["hola, Carla", "buenas"]);
    let conversation = DirectPair::new(ana.user, carla.user()).conversation_id();
    assert_eq!(held, cluster.connect(1, "ana").await.history(conversation).await, "what the cluster has");

    let mut send = Command::new(folder.join("tertulia"));
    send.args(["--router", &cluster.ws_url(1), "--as", "dora", "--data"]).arg(folder.join("dora"));
    send.args(["send", "--to", "carla", "from a terminal"]);
    let sent = terminal::run(send).await;
    assert!(sent.status.success(), "{}", String::from_utf8_lossy(&sent.stderr));
    assert_eq!(text(&mut carla).await, "from a terminal");
    cluster.assert_no_errors();
}
