//! Today's release reads an earlier one's data: that of a whole cluster, and what its clients store on devices.

use std::{
    collections::BTreeMap,
    fs,
    path::{Path, PathBuf},
    process::Command,
    time::Duration,
};

use serde_json::{Value, json};
use tertulia_shard_map::DirectPair;
use tertulia_test_support::{
    Client, Cluster, Inherited, Member, Release,
    app::{App, Start},
    binary,
    bindings::{python_with_the_package, run},
    terminal, within,
};
use tertulia_wire::{
    client::{Event, Push},
    cluster::{LEVEL, SHARED_TABLES},
};

release_tests! { v0_1_0, V0_1_0:
    the_cluster_data_is_intact_and_a_retry_is_recognised,
    python_databases_open_and_their_outbox_is_sent,
    the_typescript_storage_opens_and_its_outbox_is_sent,
}

release_tests! { v0_2_0, V0_2_0:
    the_cluster_data_and_its_audit_log_are_intact,
    python_databases_open_and_their_outbox_is_sent,
    the_typescript_storage_opens_and_its_outbox_is_sent,
}

release_tests! { v0_3_0, V0_3_0:
    the_cluster_data_and_its_audit_log_are_intact,
    client_databases_open_and_their_outboxes_are_sent,
}

release_tests! { v0_4_0, V0_4_0:
    the_cluster_data_and_its_audit_log_are_intact,
    client_databases_open_and_their_outboxes_are_sent,
    a_phones_keys_open_and_encrypted_outboxes_are_sent,
}

release_tests! { v0_5_0, V0_5_0:
    the_cluster_data_and_its_audit_log_are_intact,
    client_databases_open_and_their_outboxes_are_sent,
    a_phones_keys_open_and_a_supplied_secret_restores_them,
    the_teams_are_intact_and_still_apart,
}

/// Of the app's back end in the cluster of 0.1.0; no secret.
const API_KEY: &str = "tertulia_9c7f01912b952a28812439a2c8866bcd292a403730fd3f999d5dc6228870cd30";
/// The last entry of the audit log in each release's cluster.
const AUDIT_HEADS: [(Release, &str); 4] = [
    (Release::V0_2_0, "52:80cdac3164aed800d198de6aa42e0450eed119aba78ccf230401a6a44d20abe6"),
    (Release::V0_3_0, "147:ea5352040b2e9e2dbfdbc39787b6ed87b86e47f0f387c6a18325f7129bb7e098"),
    (Release::V0_4_0, "300:6c47df60d73bce7ab0df6a9e0b59be52cc37c6fa64f51e08a1354433f25a24bf"),
    (Release::V0_5_0, "1331:99e6258e4debb3cfc41a0ca53ebbf2777a6224372b9169053a130beeb10a3239"),
];
const TEAMS_AUDIT_HEAD: &str = "18:965d9d5f8ac2c685a0e6c4508d5554d56c64bb5159540fd7d6bd5f9530bcdcda";
const PYTHON_LIMIT: Duration = Duration::from_secs(60);

pub(super) fn script(name: &str) -> PathBuf {
    PathBuf::from(env!("CARGO_MANIFEST_DIR")).join("tests/releases").join(name)
}

pub(super) async fn small_cluster() -> Cluster {
    Cluster::builder().nodes(1).stores(1).slots(8).start().await
}

/// The text of the next message that is pushed; other things come between.
pub(super) async fn text(client: &mut Client) -> String {
    loop {
        if let Push::New(new) = client.push().await {
            return new.message.content.expect("it is not encrypted");
        }
    }
}

pub(super) async fn ask(cluster: &Cluster, token: &str, method: &str, path: &str, body: Option<&str>) -> Value {
    let answer = cluster.ask_as(token, Member::Router(1), method, path, body).await;
    let answer = answer.unwrap_or_else(|error| panic!("{method} {path}: {error}"));
    assert!((200..300).contains(&answer.status), "{method} {path}: {} {}", answer.status, answer.body);
    answer.json()
}

pub(super) fn texts(events: &[Event]) -> Vec<&str> {
    events.iter().filter_map(|event| event.content.as_deref()).collect()
}

/// Runs today's terminal client on the folder that an earlier one has left of a user.
async fn in_terminal(cluster: &Cluster, files: &Path, name: &str, arguments: &[&str]) -> Vec<Value> {
    let mut command = Command::new(binary("tertulia"));
    command.args(["--router", &cluster.ws_url(1), "--as", name, "--data"]).arg(files.join("clients").join(name));
    command.args(arguments).arg("--json").current_dir(cluster.folder());
    terminal::json(command).await
}

async fn read_in_terminal(cluster: &Cluster, files: &Path, name: &str, peer: &str) -> Vec<Value> {
    in_terminal(cluster, files, name, &["tail", "--conversation", peer]).await
}

fn contents(lines: &[Value]) -> Vec<&str> {
    lines.iter().filter_map(|line| line["content"].as_str()).collect()
}

async fn sync_in_terminal(cluster: &Cluster, files: &Path, name: &str) {
    in_terminal(cluster, files, name, &["sync", "--timeout", "30"]).await;
}

async fn terminals_decrypt_their_history(Inherited { cluster, files, .. }: &Inherited) {
    for (name, peer) in [("dora", "emil"), ("emil", "dora")] {
        let read = read_in_terminal(cluster, files, name, peer).await;
        assert_eq!(contents(&read), ["sealed 1", "sealed 2"], "{name}: {read:?}");
    }
}

/// Compares the cluster's responses with those that the release gave.
fn check(Inherited { cluster, files, .. }: &Inherited) {
    run(Command::new("python3").arg(files.join("check.py")).args(["--router", &cluster.router_url(1)]));
}

async fn convert_and_check(inherited: &Inherited, release: Release) {
    let cluster = &inherited.cluster;
    super::upgrade::reaches_level(cluster, LEVEL.get()).await;
    let outcome = if release.level < SHARED_TABLES.get() { "is converted" } else { "has the current layout already" };
    for store in ["1", "2"] {
        let output = cluster.ctl(&["store", "convert", store, "--yes"]);
        assert!(String::from_utf8_lossy(&output.stdout).contains(outcome), "{output:?}");
    }
    check(inherited);
}

async fn the_cluster_data_is_intact_and_a_retry_is_recognised(release: Release) {
    let inherited = Inherited::start(release).await;
    let cluster = &inherited.cluster;
    check(&inherited);

    let (ana, bruno) = (cluster.login("ana").await, cluster.login("bruno").await);
    let said = json!({ "temp_id": "compat-1", "content": "Hello Bruno" }).to_string();
    let again = ask(cluster, &ana.token, "POST", &format!("/v1/users/{}/messages", bruno.user), Some(&said)).await;
    assert_eq!(again["message"]["seq"], 1, "a retry is still one: {again}");
    let carla = cluster.login("carla").await.user;
    let carla = ask(cluster, API_KEY, "GET", &format!("/v1/app/users/{carla}"), None).await;
    assert_eq!(carla["disabled"], true, "{carla}");
    // None of this has changed anything.
    check(&inherited);
    convert_and_check(&inherited, release).await;

    terminals_decrypt_their_history(&inherited).await;
    let next = cluster.connect(1, "ana").await.send(bruno.user, "today", "and on it goes").await;
    assert_eq!(next.seq.get(), 12);
    run(cluster.binary("tertuliactl").args(["verify", "--no-rest"]));
    cluster.assert_no_errors();
}

async fn the_cluster_data_and_its_audit_log_are_intact(release: Release) {
    let inherited = Inherited::start(release).await;
    let cluster = &inherited.cluster;
    check(&inherited);
    convert_and_check(&inherited, release).await;
    terminals_decrypt_their_history(&inherited).await;

    let sample = fs::read(inherited.files.join("sample.json")).expect("the archive has the users' tokens");
    let sample: Value = serde_json::from_slice(&sample).expect("JSON");
    let ana = sample["tokens"]["ana"].as_str().expect("a token");
    let message = json!({ "temp_id": "today", "content": "and on it goes" }).to_string();
    let next = ask(cluster, ana, "POST", "/v1/users/42/messages", Some(&message)).await;
    assert_eq!(next["message"]["seq"], 12, "{next}");
    run(cluster.binary("tertuliactl").args(["verify", "--no-rest"]));
    let (_, head) = AUDIT_HEADS.into_iter().find(|(of, _)| *of == release).expect("the release has an audit log");
    run(cluster.binary("tertuliactl").args(["audit", "verify", "--expect", head]));
    cluster.assert_no_errors();
}

async fn the_teams_are_intact_and_still_apart(release: Release) {
    let inherited = Inherited::start_from(release, "teams-data.tar.zst").await;
    let cluster = &inherited.cluster;
    super::upgrade::reaches_level(cluster, LEVEL.get()).await;
    check(&inherited);
    run(cluster.binary("tertuliactl").args(["verify", "--no-rest"]));
    run(cluster.binary("tertuliactl").args(["audit", "verify", "--expect", TEAMS_AUDIT_HEAD]));
    cluster.assert_no_errors();
}

/// The Rust client's database, in a folder of the terminal chat, and the TypeScript client's SQLite database. Their users belong to
/// the release's cluster.
async fn client_databases_open_and_their_outboxes_are_sent(release: Release) {
    let inherited = Inherited::start(release).await;
    let (cluster, files) = (&inherited.cluster, &inherited.files);
    release.unpack("client-database.tar.zst", &files.join("clients"));
    let (sender, recipient, greeting) = match release {
        Release::V0_3_0 | Release::V0_4_0 => ("rosa", "quique", "Hello Quique"),
        _ => ("rita", "quim", "Hello Quim"),
    };
    for (name, peer) in [(sender, recipient), (recipient, sender)] {
        sync_in_terminal(cluster, files, name).await;
        let read = read_in_terminal(cluster, files, name, peer).await;
        assert_eq!(contents(&read), [greeting, "See you at the café", "Until then", "Never sent"], "{name}: {read:?}");
    }

    open_in_typescript(&inherited, release, "old_data/sqlite.mjs").await;
    cluster.assert_no_errors();
}

/// Tomas has the terminal chat, and Sara a phone's databases. Each has encrypted messages for the other in the outbox.
async fn a_phones_keys_open_and_encrypted_outboxes_are_sent(release: Release) {
    let inherited = Inherited::start(release).await;
    let (cluster, files) = (&inherited.cluster, &inherited.files);
    release.unpack("client-database.tar.zst", &files.join("clients"));
    sync_in_terminal(cluster, files, "tomas").await;
    open_in_typescript(&inherited, release, "old_data/keys.mjs").await;
    let read = read_in_terminal(cluster, files, "tomas", "6F334AVH013T21JPQBK4W9T5YQ").await;
    let unsent = ["Never sent, sealed", "Unsent sealed", "Unsent sealed file"];
    assert_eq!(contents(&read), [["Sealed 1", "Sealed at the café", "Sealed file"], unsent].concat(), "{read:?}");
    cluster.assert_no_errors();
}

/// Teo and Quim have the terminal chat. Wanda and Xavi have phones, whose app supplies the recovery secret.
async fn a_phones_keys_open_and_a_supplied_secret_restores_them(release: Release) {
    let inherited = Inherited::start(release).await;
    let (cluster, files) = (&inherited.cluster, &inherited.files);
    release.unpack("client-database.tar.zst", &files.join("clients"));
    for (name, peer) in [("teo", "quim"), ("quim", "teo")] {
        sync_in_terminal(cluster, files, name).await;
        let read = read_in_terminal(cluster, files, name, peer).await;
        assert_eq!(contents(&read), ["Sealed 1", "Sealed at the café", "Never sent, sealed"], "{name}: {read:?}");
    }
    open_in_typescript(&inherited, release, "old_data/secret.mjs").await;
    cluster.assert_no_errors();
}

async fn open_in_typescript(Inherited { cluster, files, .. }: &Inherited, release: Release, program: &str) {
    let folder = files.join("typescript");
    release.unpack("typescript-sqlite.tar.zst", &folder);
    let mut node = Command::new("node");
    node.arg(script(program)).arg(&folder).arg(cluster.router_url(1));
    let output = terminal::run(node).await;
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
}

async fn python_databases_open_and_their_outbox_is_sent(release: Release) {
    let cluster = small_cluster().await;
    let files = cluster.folder().join("databases");
    release.unpack("client-database.tar.zst", &files);
    let expected = fs::read(files.join("expected.json")).expect("the archive says what is in it");
    let expected: Value = serde_json::from_slice(&expected).expect("JSON");
    let waiting = expected["ana"]["waits"].as_array().expect("a list");
    assert_eq!(waiting.len(), 2, "{waiting:?}");

    let mut python = Command::new(python_with_the_package(cluster.folder()));
    let (ana, mut carla) = (cluster.login("appfixa").await, cluster.connect(1, "appfixc").await);
    python.arg(script("old_data/databases.py")).arg(&files).args([&cluster.ws_url(1), &ana.token]);
    let reading = tokio::task::spawn_blocking(move || run(&mut python));
    within("the databases to be read", PYTHON_LIMIT, reading).await.expect("they are as they were");
    for wanted in waiting {
        assert_eq!(text(&mut carla).await, *wanted);
    }
    let conversation = DirectPair::new(ana.user, carla.user()).conversation_id();
    assert_eq!(texts(&carla.history(conversation).await), *waiting, "each once");
    cluster.assert_no_errors();
}

async fn the_typescript_storage_opens_and_its_outbox_is_sent(release: Release) {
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
    assert_eq!(events, if release == Release::V0_1_0 { 57 } else { 26 });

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
