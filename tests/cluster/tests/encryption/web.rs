//! `client/web-encryption` in a real Chromium, on an origin of its own, with Rust clients on a real cluster. Its rules
//! are tested in that package; this shows that the two implementations agree on every format.

use std::{
    io::{BufRead as _, BufReader},
    path::Path,
    process::{Child, Command, Stdio},
};

use serde_json::{Value, json};
use tertulia_client::{ClientEventKind, ConversationId, FilePart, SendMessage, UserId};
use tertulia_test_support::{
    Cluster, Member,
    browser::{Browser, Page},
    eventually,
};

use crate::{
    clients::backend::app_login,
    encryption::{
        messages::Phone,
        trust::{API_KEY, API_KEY_HASH, PHOTO, THUMBNAIL, event, photo},
    },
    fixtures::tables::tables_with,
};

/// An id of the app's own, so that the browser must derive the bytes that are signed.
const WANDA: &str = "wanda@example.org";

/// The web server of the app.
struct Site {
    child: Child,
    origin: String,
}

impl Site {
    fn start() -> Self {
        let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("../..");
        assert!(root.join("client/web-encryption/dist/vodozemac.wasm").exists(), "run scripts/web-encryption first");
        let mut node = Command::new("node");
        node.arg(root.join("tests/browser/support/encrypting.mjs")).stdin(Stdio::piped()).stdout(Stdio::piped());
        let mut child = node.spawn().expect("node starts");
        let origin = BufReader::new(child.stdout.take().unwrap()).lines().next().unwrap().unwrap();
        Self { child, origin }
    }
}

impl Drop for Site {
    fn drop(&mut self) {
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}

/// Runs the body of an async function in the page.
async fn run(page: &Page, body: &str) -> Value {
    page.eval(&format!("(async () => {{ {body} }})()")).await
}

/// Waits until the app is published, and returns its device's id.
async fn ready(page: &Page) -> String {
    page.wait_for("client.state === 'online'").await;
    page.eval("encryption.published().then(() => encryption.deviceId)").await
}

async fn shows(page: &Page, conversation: ConversationId, texts: &[&str]) {
    page.wait_for(&format!("client.conversation('{conversation}')")).await;
    run(page, &format!("client.show(client.conversation('{conversation}'))")).await;
    page.wait_for(&format!("document.body.textContent === {}", json!(texts.join("|")))).await;
}

async fn write(page: &Page, text: &str) {
    run(page, &format!("await client.send(client.shown, {})", json!(text))).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_browser_and_the_rust_client_share_encrypted_conversations() {
    let site = Site::start();
    let builder = Cluster::builder().nodes(1).routers(1).stores(1).with_bucket().long_timeouts();
    let builder = builder.set("auth.api_keys.test", API_KEY_HASH);
    let cluster = builder.set("router.allowed_origins", &site.origin).start().await;
    let login = app_login(&cluster, WANDA, "Wanda").await;
    let url = format!("{}/?url={}&userId={WANDA}&token={}", site.origin, cluster.router_url(1), login.token);
    let browser = Browser::launch().await;
    let (page, ana) = (browser.page(&url).await, Phone::new(&cluster, "ana", "phone").await);
    let device = ready(&page).await;

    // Her first message turns encryption on in the page.
    let direct = ana.client.set_encrypted_with(login.user, true).unwrap();
    let first = ana.client.send(direct, "a secret").unwrap();
    shows(&page, direct, &["a secret"]).await;
    write(&page, "a secret answer").await;
    ana.shows(direct, &["a secret", "a secret answer"]).await;
    shows(&page, direct, &["a secret", "a secret answer"]).await;
    ana.client.edit(first, "a secret, señora").unwrap();
    run(&page, "await client.edit(client.shown, messages()[1].event, 'a secret 🤫')").await;
    let mut texts = vec!["a secret, señora", "a secret 🤫"];
    ana.shows(direct, &texts).await;

    // After a reload, and in a second tab, it is the same device with the same ratchets.
    page.reload().await;
    let tab = browser.tab_beside(&page, &url).await;
    for page in [&page, &tab] {
        assert_eq!(ready(page).await, device);
        shows(page, direct, &texts).await;
    }
    tokio::join!(write(&page, "a secret from a tab"), write(&tab, "a secret from a tab"));
    texts.extend(["a secret from a tab"; 2]);
    ana.shows(direct, &texts).await;

    files_go_both_ways(&page, &ana, direct, &mut texts).await;
    shows(&tab, direct, &texts).await;
    reports_are_verified(&cluster, &page).await;
    a_keyed_conversation_is_encrypted(&cluster, &page, &ana).await;
    let group = a_group_is_confirmed(&page, &ana, login.user).await;

    // A second browser is another device. The first approves it, so Ana need not compare numbers again.
    let other = browser.page(&url).await;
    let other_device = ready(&other).await;
    for (page, device) in [(&page, &other_device), (&other, &device)] {
        let approve = format!("await devices.approve('{device}', await devices.deviceNumber('{device}'))");
        run(page, &format!("const {{ devices }} = encryption; {approve}")).await;
    }
    has_verified_devices(&ana, login.user, 2).await;
    let recovery_key = run(&page, "return encryption.createBackup()").await;
    eventually("the backup", async || (run(&page, "return encryption.notInBackup()").await == 0).then_some(())).await;
    run(&other, &format!("await encryption.restoreBackup({recovery_key})")).await;
    shows(&other, direct, &texts).await;
    run(&page, &format!("await encryption.devices.forget('{other_device}')")).await;
    has_verified_devices(&ana, login.user, 1).await;
    eventually("the signed removal", async || ana.client.is_verified(login.user).unwrap().then_some(())).await;

    one_user_has_both_kinds_of_device(&cluster, &browser, &site, &ana, group).await;
    assert_eq!(tables_with(&cluster, 1, "a secret").await, Vec::<String>::new());
    let stored = run(&tab, "await client.stop(); return JSON.stringify([localStorage, sessionStorage])").await;
    assert!(stored.to_string().contains("ciphertext") && !stored.to_string().contains("a secret"));
    for page in [&page, &tab] {
        // The browser logs the 404 that says that there is no backup yet.
        assert_eq!(page.errors().await.iter().find(|it| !it.contains("404")), None);
    }
    cluster.assert_no_errors();
}

async fn has_verified_devices(phone: &Phone, user: UserId, count: usize) {
    eventually("the Rust client to learn what a browser has signed", async || {
        phone.client.devices(user).unwrap();
        (phone.client.verified_devices(user).unwrap().len() == count).then_some(())
    })
    .await;
}

async fn files_go_both_ways(page: &Page, ana: &Phone, direct: ConversationId, texts: &mut Vec<&str>) {
    let caption = SendMessage { content: Some("my passport".into()), ..SendMessage::default() };
    ana.client.send_files(direct, caption, vec![photo()]).unwrap();
    texts.push("my passport");
    shows(page, direct, texts).await;
    let download = "const { event, files: [{ index, name }] } = messages().at(-1);
        const parts = await Promise.all(['file', 'thumbnail'].map((part) => encryption.download(event, index, part)));
        return [name, ...parts.map((bytes) => [...bytes])]";
    assert_eq!(run(page, download).await, json!(["passport.jpg", PHOTO, THUMBNAIL]));

    let upload = "const bytes = (text) => new TextEncoder().encode(text);
        const thumbnail = { content_type: 'image/png', bytes: bytes('small'), width: 2, height: 1 };
        const file = { name: 'a secret.mp4', content_type: 'video/mp4', bytes: bytes('large'), duration_ms: 9, thumbnail };
        await encryption.sendFiles(client.shown, [file], 'a secret film')";
    run(page, upload).await;
    texts.push("a secret film");
    ana.shows(direct, texts).await;
    let film = event(ana, direct, |it| it.content.text.as_deref() == Some("a secret film")).await.id;
    assert_eq!(ana.client.files(film).unwrap()[0].name, "a secret.mp4");
    assert_eq!(ana.client.download(film, 0, FilePart::File).unwrap(), b"large");
    assert_eq!(ana.client.download(film, 0, FilePart::Thumbnail).unwrap(), b"small");
}

async fn reports_are_verified(cluster: &Cluster, page: &Page) {
    let id = run(page, "return encryption.report(messages().find((it) => it.text === 'my passport').event, 'spam')");
    let path = format!("/v1/app/reports/{}", id.await.as_str().unwrap());
    let report = cluster.ask_as(API_KEY, Member::Router(1), "GET", &path, None).await.unwrap().json();
    assert_eq!(report["evidence"]["franking"], "verified", "{report}");
    assert_eq!(report["evidence"]["disclosure"]["files"][0]["name"], "passport.jpg");
}

async fn a_keyed_conversation_is_encrypted(cluster: &Cluster, page: &Page, ana: &Phone) {
    let (path, body) = (format!("/v1/app/direct/{WANDA}/{}", ana.user()), r#"{"key":"pedido ñ"}"#);
    let opened = cluster.ask_as(API_KEY, Member::Router(1), "PUT", &path, Some(body)).await.unwrap().json();
    let keyed: ConversationId = serde_json::from_value(opened["conversation_id"].clone()).unwrap();
    shows(page, keyed, &[]).await;
    run(page, "await encryption.setEncrypted(client.shown, true)").await;
    write(page, "a secret order").await;
    ana.shows(keyed, &["a secret order"]).await;
    ana.client.send(keyed, "a secret receipt").unwrap();
    shows(page, keyed, &["a secret order", "a secret receipt"]).await;
}

/// The two compare their number, and the page creates a group for verified devices only.
async fn a_group_is_confirmed(page: &Page, ana: &Phone, wanda: UserId) -> ConversationId {
    let (number, user) = (ana.client.safety_number(wanda).unwrap().to_string(), ana.user());
    assert_eq!(run(page, &format!("return encryption.devices.safetyNumber('{user}')")).await, number);
    ana.client.verify(wanda, &number).unwrap();
    let create = format!(
        "await encryption.devices.verify('{user}', '{number}');
        await encryption.devices.setVerifiedOnly(true);
        const group = await client.groups.create('two', ['{user}']);
        await encryption.setEncrypted(group, true);
        await client.send(group, 'a secret for the group');
        return group.id"
    );
    let group = serde_json::from_value(run(page, &create).await).unwrap();
    ana.shows(group, &["a secret for the group"]).await;
    ana.client.send(group, "a secret of the group").unwrap();
    shows(page, group, &["a secret for the group", "a secret of the group"]).await;
    let created = event(ana, group, |it| it.kind == ClientEventKind::Created).await;
    assert!(eventually("the confirmation", async || ana.client.authorship(created.id).unwrap()).await.is_verified);
    group
}

/// Ana's phone and her browser compare their number, and open each other's backups.
async fn one_user_has_both_kinds_of_device(
    cluster: &Cluster,
    browser: &Browser,
    site: &Site,
    phone: &Phone,
    group: ConversationId,
) {
    let (texts, login) = (["a secret for the group", "a secret of the group"], cluster.login("ana").await);
    let url = format!("{}/?url={}&userId={}&token={}", site.origin, cluster.router_url(1), login.user, login.token);
    let page = browser.page(&url).await;
    let device = ready(&page).await.parse().unwrap();
    let number = run(&page, &format!("return encryption.devices.deviceNumber('{}')", phone.client.device_id())).await;
    assert_eq!(number, phone.client.device_number(device).unwrap().to_string());

    let recovery_key = phone.client.create_backup().unwrap();
    eventually("the phone's backup", async || (phone.client.not_in_backup().unwrap() == Some(0)).then_some(())).await;
    run(&page, &format!("await encryption.restoreBackup('{recovery_key}')")).await;
    shows(&page, group, &texts).await;

    let recovery_key = run(&page, "return encryption.createBackup()").await;
    eventually("the backup", async || (run(&page, "return encryption.notInBackup()").await == 0).then_some(())).await;
    let tablet = Phone::new(cluster, "ana", "tablet").await;
    tablet.client.restore_backup(recovery_key.as_str().unwrap()).unwrap();
    tablet.shows(group, &texts).await;
}
