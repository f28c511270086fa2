//! Stores that lack what was committed last, as where a standby takes over that was behind: what is lost is lost for everybody, and all
//! chat on.

use std::time::Duration;

use serde_json::json;
use tertulia_client::ConversationId;
use tertulia_shard_map::DirectPair;
use tertulia_test_support::{
    Cluster, Member, Release,
    app::{App, Start},
    bindings::python_with,
    eventually, eventually_within,
};

use crate::fixtures::phone::Phone;

const BEFORE: [&str; 2] = ["hello", "how are you?"];
const LOST: [&str; 3] = ["lost 1", "lost 2", "lost 3"];
const AFTER: [&str; 2] = ["so where were we", "here"];

/// The cluster has to come to the level of today first.
const LEARNS_WITHIN: Duration = Duration::from_secs(45);

async fn say(from: &Phone, to: &Phone, conversation: ConversationId, texts: &[&str], shown: &[&str]) {
    for text in texts {
        from.client.send_to(to.user(), text).expect("it is kept");
    }
    from.shows(conversation, shown).await;
    to.shows(conversation, shown).await;
    from.has_sent_all(conversation).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn where_a_store_has_lost_its_end_everybody_forgets_what_is_lost_and_chats_on() {
    let cluster = Cluster::builder().start().await;
    let (ana, bruno) = (Phone::new(&cluster, "ana").await, Phone::new(&cluster, "bruno").await);
    let conversation = DirectPair::new(ana.user(), bruno.user()).conversation_id();
    say(&ana, &bruno, conversation, &BEFORE, &BEFORE).await;
    let copy = cluster.copy_stores().await;
    say(&ana, &bruno, conversation, &LOST, &[&BEFORE[..], &LOST].concat()).await;

    cluster.put_stores_back(copy).await;
    say(&ana, &bruno, conversation, &AFTER, &[&BEFORE[..], &AFTER].concat()).await;
    let log = cluster.connect(1, "ana").await.history(conversation).await;
    let seqs: Vec<u64> = log.iter().map(|event| event.seq.get()).collect();
    assert_eq!(seqs, [1, 2, 3, 4], "without a hole");
    let told = async || {
        (1..=3)
            .any(|node| cluster.log(Member::Node(node)).contains("has lost messages that were acknowledged"))
            .then_some(())
    };
    eventually("the operator to be told", told).await;
    let verified = cluster.ctl(&["verify", "--no-rest"]);
    assert!(verified.status.success(), "{}", String::from_utf8_lossy(&verified.stdout));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn clients_of_the_first_release_and_in_typescript_forget_what_is_lost_too() {
    let Some(release) = Release::kept("7dd36f5") else { return };
    let cluster = Cluster::builder().nodes(1).stores(1).start().await;
    let (bruno, folder) = (Phone::new(&cluster, "bruno").await, cluster.folder());
    let python = python_with(&release.file(".whl"), &folder.join("earlier-python"));
    release.unpack(".tgz", &folder.join("earlier-typescript"));
    let names = ["earlier-python", "earlier-typescript", "typescript"];
    let mut logins = Vec::new();
    for name in names {
        let login = cluster.login(name).await;
        // Their mailboxes have something to tell when they first ask: else that release does not notice that they have gone back.
        bruno.client.send_to(login.user, "hello").expect("it is kept");
        let mut other_device = cluster.connect(1, name).await;
        eventually("a row", async || (!other_device.sync(None).await.0.is_empty()).then_some(())).await;
        logins.push(login);
    }
    let (url, kept) = (cluster.router_url(1), |name: &str| folder.join(format!("{name}-kept")));
    let mut apps = [
        App::python(&python, &cluster.ws_url(1), &logins[0], &kept(names[0])).await,
        App::earlier_typescript(&folder.join(names[1]), &url, &logins[1], &kept(names[1])).await,
        App::typescript(&url, &logins[2], &kept(names[2]), Start::Online).await,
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
