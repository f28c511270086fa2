//! What clients store on devices: histories, outboxes and keys.

use std::{collections::BTreeMap, fs, path::Path, process::Command, time::Duration};

use serde_json::{Value, json};
use tertulia_shard_map::DirectPair;
use tertulia_test_support::{
    Cluster, Inherited, Release,
    app::{App, Start},
    binary,
    bindings::{python_with_the_package, run},
    terminal, within,
};

use super::{read_json, script, small_cluster, text, texts};

const PYTHON_LIMIT: Duration = Duration::from_secs(60);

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

pub(super) async fn terminals_decrypt_their_history(Inherited { cluster, files, .. }: &Inherited) {
    for (name, peer) in [("dora", "emil"), ("emil", "dora")] {
        let read = read_in_terminal(cluster, files, name, peer).await;
        assert_eq!(contents(&read), ["sealed 1", "sealed 2"], "{name}: {read:?}");
    }
}

/// The Rust client's database, in a folder of the terminal chat, and the TypeScript client's SQLite database. Their users belong to
/// the release's cluster.
pub(super) async fn client_databases_open_and_their_outboxes_are_sent(release: Release) {
    let inherited = Inherited::start(release).await;
    let (cluster, files) = (&inherited.cluster, &inherited.files);
    release.unpack("client-database.tar.zst", &files.join("clients"));
    let (sender, recipient, greeting) = match release {
        Release::V0_3_0 | Release::V0_4_0 => ("rosa", "quique", "Hello Quique"),
        Release::V0_5_0 => ("rita", "quim", "Hello Quim"),
        _ => ("rocio", "quino", "Hello Quino"),
    };
    for (name, peer) in [(sender, recipient), (recipient, sender)] {
        sync_in_terminal(cluster, files, name).await;
        let read = read_in_terminal(cluster, files, name, peer).await;
        assert_eq!(contents(&read), [greeting, "See you at the café", "Until then", "Never sent"], "{name}: {read:?}");
    }

    open_in_node(&inherited, release, "typescript-sqlite.tar.zst", "old_data/sqlite.mjs").await;
    cluster.assert_no_errors();
}

/// Tomas has the terminal chat, and Sara a phone's databases. Each has encrypted messages for the other in the outbox.
pub(super) async fn a_phones_keys_open_and_encrypted_outboxes_are_sent(release: Release) {
    let inherited = Inherited::start(release).await;
    let (cluster, files) = (&inherited.cluster, &inherited.files);
    release.unpack("client-database.tar.zst", &files.join("clients"));
    sync_in_terminal(cluster, files, "tomas").await;
    open_in_node(&inherited, release, "typescript-sqlite.tar.zst", "old_data/keys.mjs").await;
    let read = read_in_terminal(cluster, files, "tomas", "6F334AVH013T21JPQBK4W9T5YQ").await;
    let unsent = ["Never sent, sealed", "Unsent sealed", "Unsent sealed file"];
    assert_eq!(contents(&read), [["Sealed 1", "Sealed at the café", "Sealed file"], unsent].concat(), "{read:?}");
    cluster.assert_no_errors();
}

/// Two users have the terminal chat. Two others have phones, whose app supplies the recovery secret.
pub(super) async fn a_phones_keys_open_and_a_supplied_secret_restores_them(release: Release) {
    let inherited = Inherited::start(release).await;
    let (cluster, files) = (&inherited.cluster, &inherited.files);
    release.unpack("client-database.tar.zst", &files.join("clients"));
    let (sender, recipient) = if release == Release::V0_5_0 { ("teo", "quim") } else { ("tito", "quino") };
    for (name, peer) in [(sender, recipient), (recipient, sender)] {
        sync_in_terminal(cluster, files, name).await;
        let read = read_in_terminal(cluster, files, name, peer).await;
        assert_eq!(contents(&read), ["Sealed 1", "Sealed at the café", "Never sent, sealed"], "{name}: {read:?}");
    }
    open_in_node(&inherited, release, "typescript-sqlite.tar.zst", "old_data/secret.mjs").await;
    cluster.assert_no_errors();
}

/// Tito has verified Quino, and has backed his keys up.
pub(super) async fn a_terminal_keeps_its_trust_and_its_recovery_key_restores(release: Release) {
    let inherited = Inherited::start(release).await;
    let (cluster, files) = (&inherited.cluster, &inherited.files);
    release.unpack("client-database.tar.zst", &files.join("clients"));
    let shown = in_terminal(cluster, files, "tito", &["keys", "show", "quino"]).await;
    assert_eq!(shown[0]["verification"], "verified", "{shown:?}");

    let key = fs::read_to_string(files.join("clients/tito/recovery-key.txt")).expect("the archive has it");
    let new_device = files.join("new");
    in_terminal(cluster, &new_device, "tito", &["keys", "restore", key.trim()]).await;
    let read = read_in_terminal(cluster, &new_device, "tito", "quino").await;
    assert_eq!(contents(&read)[..2], ["Sealed 1", "Sealed at the café"], "{read:?}");
    cluster.assert_no_errors();
}

pub(super) async fn a_browsers_keys_open_and_its_outbox_is_sent(release: Release) {
    let inherited = Inherited::start(release).await;
    open_in_node(&inherited, release, "browser-profile.tar.zst", "old_data/indexed-db.mjs").await;
    inherited.cluster.assert_no_errors();
}

/// Runs a program on one of the TypeScript client's archives.
async fn open_in_node(Inherited { cluster, files, .. }: &Inherited, release: Release, archive: &str, program: &str) {
    let folder = files.join("typescript");
    release.unpack(archive, &folder);
    let mut node = Command::new("node");
    node.arg(script(program)).arg(&folder).arg(cluster.router_url(1));
    let output = terminal::run(node).await;
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
}

pub(super) async fn python_databases_open_and_their_outbox_is_sent(release: Release) {
    let cluster = small_cluster().await;
    let files = cluster.folder().join("databases");
    release.unpack("client-database.tar.zst", &files);
    let expected = read_json(&files.join("expected.json"));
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

pub(super) async fn the_typescript_storage_opens_and_its_outbox_is_sent(release: Release) {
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
