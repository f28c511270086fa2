//! The last release's clients work with today's cluster and today's clients.

use std::{fs, os::unix::fs::symlink, path::Path, process::Command, time::Duration};

use serde_json::json;
use tertulia_client::SendMessage;
use tertulia_shard_map::DirectPair;
use tertulia_test_support::{
    Cluster, PortBlock, Release,
    app::{App, Start},
    eventually, eventually_within, terminal,
};
use tertulia_wire::client::Event;

use super::old_data::{ask, script, small_cluster, text, texts};
use crate::{
    encryption::{
        messages::Phone as NamedPhone,
        trust::{API_KEY, API_KEY_HASH, photo},
    },
    faults::losses::LOST,
    fixtures::phone::Phone,
};

const RELEASE: Release = Release::V0_6_0;
const LEARNS_WITHIN: Duration = Duration::from_secs(45);

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn its_typescript_and_terminal_clients_chat() {
    let cluster = small_cluster().await;
    let folder = cluster.folder().join("earlier-clients");
    RELEASE.unpack_npm("tertulia-client", &folder);
    let (ana, mut carla) = (cluster.login("ana").await, cluster.connect(1, "carla").await);
    let mut chat = Command::new("node");
    chat.arg(script("old_clients/chat.mjs")).arg(folder.join("package")).arg(cluster.router_url(1));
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

    let mut send = Command::new(RELEASE.program("tertulia"));
    send.args(["--router", &cluster.ws_url(1), "--as", "dora", "--data"]).arg(folder.join("dora"));
    send.args(["send", "--to", "carla", "from a terminal"]);
    let sent = terminal::run(send).await;
    assert!(sent.status.success(), "{}", String::from_utf8_lossy(&sent.stderr));
    assert_eq!(text(&mut carla).await, "from a terminal");
    cluster.assert_no_errors();
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn its_typescript_client_shows_the_same_result_of_a_poll() {
    let cluster = small_cluster().await;
    RELEASE.unpack_npm("tertulia-client", cluster.folder());
    let (ana, bea) = (cluster.login("ana").await, cluster.login("bea").await);
    let group = json!({ "temp_id": "we", "name": "we", "user_ids": [ana.user] }).to_string();
    let group = ask(&cluster, &bea.token, "POST", "/v1/conversations", Some(&group)).await;
    let mut node = Command::new("node");
    node.arg(script("old_clients/poll.mjs")).arg(cluster.folder().join("package")).arg(cluster.router_url(1));
    node.arg(group["message"]["conversation_id"].as_str().expect("an id"));
    node.args([&ana.user.to_string(), &ana.token, &bea.user.to_string(), &bea.token]);
    let output = terminal::run(node).await;
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    cluster.assert_no_errors();
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn its_terminal_reads_the_caption_of_an_encrypted_file() {
    let cluster = Cluster::builder().nodes(1).with_bucket().start().await;
    let folder = cluster.folder().join("earlier");
    let olga = async |arguments: &[&str]| {
        let mut command = Command::new(RELEASE.program("tertulia"));
        command.args(["--router", &cluster.ws_url(1), "--as", "olga", "--data"]).arg(folder.join("olga"));
        command.args(arguments).args(["--json", "--timeout", "30"]);
        terminal::json(command).await
    };
    olga(&["sync"]).await;
    let (ana, lost) = (NamedPhone::new(&cluster, "ana", "phone").await, NamedPhone::new(&cluster, "ana", "lost").await);
    ana.client.devices(ana.user()).unwrap();
    ana.client.forget_device(lost.client.device_id()).unwrap();
    let group = ana.client.create_group("two", vec![cluster.login("olga").await.user]).unwrap();
    ana.client.set_encrypted(group, true).unwrap();
    let message = SendMessage { content: Some("a caption".into()), ..SendMessage::default() };
    ana.client.send_files(group, message, vec![photo()]).unwrap();
    eventually("the released terminal to read it", async || {
        olga(&["tail"]).await.iter().any(|event| event["content"] == "a caption").then_some(())
    })
    .await;
    olga(&["send", "--in", "two", "an answer"]).await;
    ana.shows(group, &["a caption", "an answer"]).await;
    cluster.assert_no_errors();
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn its_typescript_client_and_the_current_one_drop_what_a_store_lost() {
    let cluster = Cluster::builder().nodes(1).stores(1).start().await;
    let (bruno, folder) = (Phone::new(&cluster, "bruno").await, cluster.folder());
    RELEASE.unpack_npm("tertulia-client", &folder.join("earlier-typescript"));
    let names = ["earlier-typescript", "typescript"];
    let mut logins = Vec::new();
    for name in names {
        let login = cluster.login(name).await;
        bruno.client.send_to(login.user, "hello").expect("it is kept");
        logins.push(login);
    }
    let (url, kept) = (cluster.router_url(1), |name: &str| folder.join(format!("{name}-kept")));
    let mut apps = [
        App::earlier_typescript(&folder.join(names[0]), &url, &logins[0], &kept(names[0])).await,
        App::typescript(&url, &logins[1], &kept(names[1]), Start::Online).await,
    ];
    let tell_all = |text| {
        for login in &logins {
            bruno.client.send_to(login.user, text).expect("it is kept");
        }
    };
    let mut all_hear = async |texts: &[&str]| {
        for (app, login) in apps.iter_mut().zip(&logins) {
            let conversation = DirectPair::new(login.user, bruno.user()).conversation_id();
            eventually_within(&format!("{} to have {texts:?}", login.name), LEARNS_WITHIN, async || {
                let log = app.call("log", json!({ "conversation_id": conversation })).await;
                let held = log.as_array()?.iter().filter_map(|event| event["content"].as_str());
                held.eq(texts.iter().copied()).then_some(())
            })
            .await;
        }
    };
    all_hear(&["hello"]).await;
    let copy = cluster.copy_stores().await;
    LOST.into_iter().for_each(tell_all);
    all_hear(&["hello", LOST[0], LOST[1], LOST[2]]).await;
    cluster.put_stores_back(copy).await;
    tell_all("after");
    all_hear(&["hello", "after"]).await;
    for app in apps {
        app.close().await;
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn its_node_backend_package_signs_sends_and_verifies_webhooks() {
    const WEBHOOK_SECRET: &str = "whsec_dGhlIHNlY3JldCBvZiB0aGUgYmFjayBlbmQncyB0ZXN0cw==";
    let mut ports = PortBlock::reserve();
    let webhook_port = ports.take().to_string();
    let builder = (Cluster::builder().nodes(1).routers(1).workers(1).stores(1))
        .set("auth.api_keys.test", API_KEY_HASH)
        .set("webhooks.url", format!("http://127.0.0.1:{webhook_port}/"))
        .set("webhooks.secret", WEBHOOK_SECRET);
    let cluster = builder.start().await;
    RELEASE.unpack_npm("tertulia-backend", cluster.folder());
    let package = cluster.folder().join("package");
    let dependencies = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../backend/node/node_modules");
    symlink(dependencies, package.join("node_modules")).expect("a link can be made");
    fs::copy(script("old_clients/backend.mjs"), package.join("backend.mjs")).expect("a file can be copied");
    let private_key = fs::read_to_string(cluster.folder().join("pki/jwt.key.pem")).expect("the cluster has a key");

    let mut node = Command::new("node");
    node.arg(package.join("backend.mjs")).envs([
        ("API_KEY", API_KEY),
        ("URL", &cluster.router_url(1)),
        ("PRIVATE_KEY", &private_key),
        ("WEBHOOK_PORT", &webhook_port),
        ("WEBHOOK_SECRET", WEBHOOK_SECRET),
    ]);
    let output = terminal::run(node).await;
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    cluster.assert_no_errors();
}
