//! The chat page, as two people use it: in a real browser, on two routers of a real cluster. Pictures of it are kept under
//! `target/screenshots`. The tests here need control of the cluster; the page's other features are tested in `tests/browser`.

use std::{fs, path::PathBuf};

use tertulia_test_support::{
    Cluster, FakeFcm, Member, PortBlock,
    browser::{self, Browser, ColourScheme, Network, Page},
    client::message,
    eventually,
};
use tertulia_wire::client::{Push, SendMessage};

use crate::clients::backend::app_login;

const MESSAGES: &str = "queryAll('[data-testid=message]')";
const TEXTS: &str = "queryAll('[data-testid=message-text]').map((it) => it.textContent)";

async fn sign_in(page: &Page, name: &str) {
    page.fill("login-name", name).await;
    page.press("Enter").await;
    page.wait_for(&online("==='online'")).await;
}

fn online(comparison: &str) -> String {
    format!("query('[data-testid=connection]')?.dataset.state{comparison}")
}

/// Finds somebody who has signed in, and opens the conversation.
async fn write_to(page: &Page, name: &str) {
    page.click("search").await;
    page.fill("search-text", name).await;
    page.click("option").await;
}

async fn write(page: &Page, text: &str) {
    page.fill("composer", text).await;
    page.press("Enter").await;
}

/// Waits until the page shows exactly these messages, in this order, all of them sent.
async fn shows(page: &Page, texts: &[&str]) {
    let wanted = serde_json::to_string(texts).expect("texts are JSON");
    page.wait_for(&format!("JSON.stringify({TEXTS}) === JSON.stringify({wanted})")).await;
    page.wait_for(&format!("{MESSAGES}.every((it) => it.dataset.state === 'sent')")).await;
}

async fn open(page: &Page, name: &str) {
    let row = format!("query('[data-testid=conversation][data-name=\"{name}\"] button')");
    page.click_on(&row).await;
}

fn picture(name: &str) -> PathBuf {
    PathBuf::from(env!("CARGO_MANIFEST_DIR")).join("../../target/screenshots").join(name)
}

/// Errors other than those of connections that the test itself cut.
async fn unexpected_errors(page: &Page) -> Vec<String> {
    let requests = ["WebSocket connection to", "in CLOSING or CLOSED", "/v1/poll", "/v1/openapi.json", "/elements.js)"];
    let mut errors = page.errors().await;
    // That is how the page learns that the user has no recovery key.
    errors.retain(|error| !(error.contains("404") && error.ends_with("/v1/keys/backup)")));
    errors.into_iter().filter(|error| !requests.iter().any(|request| error.contains(request))).collect()
}

#[tokio::test]
async fn the_chat_pages_browser_tests_pass() {
    run_tests("chat.test.mjs").await;
}

#[tokio::test]
async fn the_chat_pages_encryption_tests_pass() {
    run_tests("chat-encryption.test.mjs").await;
}

#[tokio::test]
async fn the_chat_pages_tests_of_devices_pass() {
    run_tests("chat-devices.test.mjs").await;
}

#[tokio::test]
async fn the_chat_pages_session_tests_pass() {
    run_tests("chat-session.test.mjs").await;
}

#[tokio::test]
async fn the_service_worker_notifies_without_a_page_and_loads_the_page_offline() {
    let key = rcgen::KeyPair::generate_for(&rcgen::PKCS_ECDSA_P256_SHA256).unwrap();
    let file = tempfile::NamedTempFile::new().unwrap();
    fs::write(file.path(), key.serialize_pem()).unwrap();
    let mut ports = PortBlock::reserve();
    let site = format!("http://127.0.0.1:{}", ports.take());
    // No worker, because it would remove the devices, whose subscriptions have a private address.
    let builder = Cluster::builder().nodes(1).routers(1).workers(0).stores(1).slots(4).long_timeouts();
    let builder = builder.set("limits.enabled", false).set("router.allowed_origins", &site);
    let builder = builder.set("push.vapid_private_key_file", file.path().display());
    let cluster = builder.set("push.vapid_contact", "mailto:push@example.org").start().await;
    let (url, key_file) = (cluster.router_url(1), file.path().display().to_string());
    let variables = [("TERTULIA_URL", url.as_str()), ("TERTULIA_SITE", &site), ("TERTULIA_VAPID_KEY", &key_file)];
    browser::run_tests("chat-worker.test.mjs", &variables).await;
    cluster.assert_no_errors();
}

async fn run_tests(file: &str) {
    let builder = Cluster::builder().nodes(1).routers(1).stores(1).slots(16).with_bucket();
    let cluster = builder.set("search.people", true).set("limits.enabled", false).long_timeouts().start().await;
    let key = cluster.folder().join("pki/jwt.key.pem").display().to_string();
    browser::run_tests(file, &[("TERTULIA_URL", &cluster.router_url(1)), ("TERTULIA_SIGNING_KEY", &key)]).await;
    cluster.assert_no_errors();
}

#[tokio::test]
async fn a_page_below_the_minimum_client_version_shows_a_too_old_banner() {
    let cluster = Cluster::builder().set("router.min_client_version.web", "1000").start().await;
    let browser = Browser::launch().await;
    let page = browser.page(&cluster.router_url(1)).await;
    page.fill("login-name", "ana").await;
    page.press("Enter").await;
    page.wait_for("query('[data-testid=banner]')?.textContent.includes('too old')").await;
    page.screenshot(&picture("outdated.png")).await;
    assert_eq!(unexpected_errors(&page).await, Vec::<String>::new());
}

#[tokio::test]
async fn without_the_development_sign_in_the_page_takes_an_apps_tokens_and_user_ids() {
    let cluster = Cluster::builder().nodes(1).routers(1).stores(1).long_timeouts().start().await;
    let config = fs::read_to_string(cluster.config_path()).unwrap();
    fs::write(cluster.config_path(), config.replace("dev_signing_key_file", "# dev_signing_key_file")).unwrap();
    cluster.restart(Member::Router(1)).await;
    let (browser, url) = (Browser::launch().await, cluster.router_url(1));
    let says = |text: &str| format!("pageText().includes('{text}')");

    let ana = browser.page(&format!("{url}/#token=not.a.token")).await;
    ana.wait_for(&says("Your sign-in was refused")).await;
    ana.wait_for(&format!("{} && !query('form')", says("Open this page from your app"))).await;

    // One follows a link in the open page, the other opens a new one.
    let (hers, his) = (app_login(&cluster, "42", "Ana").await, app_login(&cluster, "a/b@example.org", "Bruno").await);
    ana.eval::<String>(&format!("location.hash = 'token={}'", hers.token)).await;
    let bruno = browser.page(&format!("{url}/#token={}", his.token)).await;
    for page in [&ana, &bruno] {
        page.wait_for(&online("==='online'")).await;
        page.wait_for("!query('[data-testid=meet-samples]')").await;
        assert_eq!(page.eval::<String>("location.href").await, format!("{url}/"));
        assert!(!page.eval::<bool>("'tertulia.session' in localStorage").await);
    }
    write_to(&ana, "a/b@example.org").await;
    write(&ana, "hello").await;
    shows(&ana, &["hello"]).await;
    open(&bruno, "Ana").await;
    shows(&bruno, &["hello"]).await;
    bruno.reload().await;
    shows(&bruno, &["hello"]).await;
    assert_eq!(unexpected_errors(&bruno).await, Vec::<String>::new());
}

#[tokio::test]
async fn two_people_chat_in_the_page_across_two_routers() {
    let cluster = Cluster::builder().long_timeouts().start().await;
    let browser = Browser::launch().await;
    let (ana, bruno) = (browser.page(&cluster.router_url(1)).await, browser.page(&cluster.router_url(2)).await);
    ana.resize(1100, 720).await;
    bruno.resize(390, 760).await;
    bruno.prefer(ColourScheme::Dark).await;
    sign_in(&ana, "ana").await;
    sign_in(&bruno, "bruno").await;

    // A conversation comes into being with its first message.
    write_to(&ana, "Bruno").await;
    write(&ana, "¡Hola, Bruno!").await;
    shows(&ana, &["¡Hola, Bruno!"]).await;

    // The other sees it in the list, unread, by name, without a reload.
    bruno.wait_for("query('[data-testid=conversation]')?.dataset.name === 'ana'").await;
    bruno.wait_for("query('[data-testid=unread]').textContent === '1'").await;
    open(&bruno, "ana").await;
    shows(&bruno, &["¡Hola, Bruno!"]).await;
    bruno.wait_for("query('[data-testid=unread]').hidden").await;

    // Text is text, whatever it looks like.
    let answer = "Buenas, Ana. <b>Mañana</b> a las siete, ¿no?";
    write(&bruno, answer).await;
    shows(&ana, &["¡Hola, Bruno!", answer]).await;
    write(&ana, "Claro que sí").await;
    write(&ana, "Llevo el libro").await;
    let all = ["¡Hola, Bruno!", answer, "Claro que sí", "Llevo el libro"];
    shows(&ana, &all).await;
    shows(&bruno, &all).await;
    ana.wait_for("query('[data-testid=peer-status]').textContent === 'online'").await;
    ana.wait_for(&format!("{MESSAGES}.at(-1).querySelector('[data-testid=tick]').dataset.state === 'read'")).await;
    ana.screenshot(&picture("page-wide-light.png")).await;
    bruno.screenshot(&picture("page-phone-dark.png")).await;

    // A reload keeps the sign-in, the open conversation and its history.
    ana.reload().await;
    shows(&ana, &all).await;
    // So does another browser: the history is the server's.
    let elsewhere = browser.page(&cluster.router_url(2)).await;
    sign_in(&elsewhere, "ana").await;
    open(&elsewhere, "bruno").await;
    shows(&elsewhere, &all).await;

    for page in [&ana, &bruno, &elsewhere] {
        assert_eq!(unexpected_errors(page).await, Vec::<String>::new());
    }
}

#[tokio::test]
async fn a_page_without_keys_shows_a_placeholder_for_an_encrypted_message() {
    let cluster = Cluster::builder().long_timeouts().start().await;
    let browser = Browser::launch().await;
    let ana = browser.page(&cluster.router_url(1)).await;
    ana.resize(1100, 720).await;
    sign_in(&ana, "ana").await;
    let mut bruno = cluster.connect(2, "bruno").await;
    let to = cluster.login("ana").await.user;
    let text = |text: &str| Some(text.to_owned());
    let sealed = SendMessage {
        content: None,
        ciphertext: text("c2VjcmV0"),
        nonce: text("n"),
        tag: text("t"),
        key_version: text("1"),
        algorithm: text("x"),
        ..message(to, "t1", "")
    };
    bruno.try_send(sealed).await.expect("an ack");
    bruno.send(to, "t2", "and one in the open").await;
    open(&ana, "bruno").await;
    shows(&ana, &["Encrypted message: this browser has no key for it", "and one in the open"]).await;
    ana.screenshot(&picture("page-encrypted.png")).await;
    assert_eq!(unexpected_errors(&ana).await, Vec::<String>::new());
}

#[tokio::test]
async fn a_page_that_lost_its_connection_comes_back_in_order_with_what_was_missed() {
    let cluster = Cluster::builder().long_timeouts().start().await;
    let browser = Browser::launch().await;
    let (ana, bruno) = (browser.page(&cluster.router_url(1)).await, browser.page(&cluster.router_url(2)).await);
    ana.resize(1100, 720).await;
    sign_in(&ana, "ana").await;
    sign_in(&bruno, "bruno").await;
    write_to(&ana, "bruno").await;
    write(&ana, "first").await;
    open(&bruno, "ana").await;
    shows(&bruno, &["first"]).await;

    // Her network goes. What she writes waits, what he writes is missed.
    ana.set_network(Network::Offline).await;
    ana.wait_for(&online("==='offline'")).await;
    write(&ana, "waits 1").await;
    write(&ana, "waits 2").await;
    ana.wait_for(&format!("{MESSAGES}.slice(-2).every((it) => it.dataset.state === 'pending')")).await;
    ana.screenshot(&picture("page-offline.png")).await;
    for number in 1..=3 {
        write(&bruno, &format!("missed {number}")).await;
    }
    let so_far = ["first", "missed 1", "missed 2", "missed 3"];
    shows(&bruno, &so_far).await;
    ana.set_network(Network::Online).await;
    let mut all = [&so_far[..], &["waits 1", "waits 2"]].concat();
    shows(&ana, &all).await;
    shows(&bruno, &all).await;

    // Her router dies under her. She closes nothing and reloads nothing.
    cluster.kill(Member::Router(1));
    ana.wait_for(&online("!=='online'")).await;
    write(&ana, "waits 3").await;
    write(&bruno, "missed 4").await;
    all.push("missed 4");
    shows(&bruno, &all).await;
    cluster.start(Member::Router(1));
    all.push("waits 3");
    shows(&ana, &all).await;
    shows(&bruno, &all).await;
    let seqs: Vec<String> = ana.eval(&format!("{MESSAGES}.map((it) => it.dataset.seq)")).await;
    assert_eq!(seqs, (1..=all.len()).map(|seq| seq.to_string()).collect::<Vec<_>>());

    for page in [&ana, &bruno] {
        assert_eq!(unexpected_errors(page).await, Vec::<String>::new());
    }
}

/// Opens the menu of the newest message that has this text, and chooses from it.
async fn choose(page: &Page, text: &str, item: &str) {
    let text = serde_json::to_string(text).expect("text is JSON");
    let has_text = format!("(it) => it.querySelector('[data-testid=message-text]').textContent === {text}");
    page.click_on(&format!("{MESSAGES}.findLast({has_text})?.querySelector('[data-testid=message-more]')")).await;
    page.click(item).await;
}

#[tokio::test]
async fn the_page_shows_group_changes_reactions_edits_and_deletions() {
    let cluster = Cluster::builder().long_timeouts().start().await;
    let browser = Browser::launch().await;
    let (ana, bruno) = (browser.page(&cluster.router_url(1)).await, browser.page(&cluster.router_url(2)).await);
    ana.resize(1100, 720).await;
    bruno.resize(360, 700).await;
    bruno.prefer(ColourScheme::Dark).await;
    sign_in(&ana, "ana").await;
    sign_in(&bruno, "bruno").await;

    // What is written before the group is there waits for it.
    ana.click("new-group").await;
    ana.fill("group-name", "Libros").await;
    ana.fill("group-member", "bruno").await;
    ana.click("option").await;
    ana.click("group-create").await;
    write(&ana, "Bienvenidos").await;
    shows(&ana, &["Bienvenidos"]).await;

    // What happened to the group is a line, not a message.
    bruno.wait_for("query('[data-testid=conversation][data-name=Libros]')").await;
    open(&bruno, "Libros").await;
    shows(&bruno, &["Bienvenidos"]).await;
    let lines = "queryAll('[data-testid=event]').map((it) => it.textContent)";
    bruno.wait_for(&format!("{lines}.includes('ana created the group “Libros” with you')")).await;
    ana.wait_for(&format!("{MESSAGES}.at(-1).querySelector('[data-testid=tick]').dataset.state === 'read'")).await;

    // Reactions, edits and deletions change the message that they are about, on both sides.
    choose(&bruno, "Bienvenidos", "react").await;
    for page in [&ana, &bruno] {
        page.wait_for("query('[data-testid=reaction]')?.textContent === '👍1'").await;
    }
    choose(&ana, "Bienvenidos", "menu-edit").await;
    write(&ana, "Bienvenidos a todos").await;
    for page in [&ana, &bruno] {
        shows(page, &["Bienvenidos a todos"]).await;
    }
    // A busy server drops notices of typing, so he types until it is seen.
    eventually("Ana to see that Bruno types", async || {
        bruno.fill("composer", "Gra").await;
        let status: String = ana.eval("query('[data-testid=peer-status]').textContent").await;
        (status == "bruno is typing…").then_some(())
    })
    .await;
    choose(&bruno, "Bienvenidos a todos", "menu-reply").await;
    write(&bruno, "Gracias").await;
    ana.wait_for("query('[data-testid=quote]:not([hidden])')?.textContent.includes('a todos')").await;
    ana.screenshot(&picture("page-group-wide-light.png")).await;
    bruno.screenshot(&picture("page-group-phone-dark.png")).await;
    choose(&ana, "Bienvenidos a todos", "menu-delete").await;
    ana.click("confirm-yes").await;
    for page in [&ana, &bruno] {
        shows(page, &["Message deleted", "Gracias"]).await;
        page.wait_for("!query('[data-testid=reaction]')").await;
    }

    // Who is removed sees that, and can write no more.
    ana.click("conversation-menu").await;
    ana.click("menu-members").await;
    let member = "queryAll('[data-testid=member]').find((it) => it.textContent.startsWith('Bbruno'))";
    ana.click_on(&format!("{member}?.querySelector('[data-testid=member-menu]')")).await;
    ana.click("remove-member").await;
    bruno.wait_for(&format!("{lines}.includes('ana removed you')")).await;
    bruno.wait_for("query('[data-testid=composer]').getClientRects().length === 0").await;

    for page in [&ana, &bruno] {
        assert_eq!(unexpected_errors(page).await, Vec::<String>::new());
    }
}

/// Headless Chromium shows every tab, so this sets what the page reads.
async fn set_hidden(page: &Page, is_hidden: bool) {
    let hide = format!("Object.defineProperty(document, 'hidden', {{ value: {is_hidden}, configurable: true }})");
    page.eval::<bool>(&format!("({hide}, document.dispatchEvent(new Event('visibilitychange')))")).await;
}

#[tokio::test]
async fn a_hidden_page_leaves_the_notification_to_the_phone_and_reading_withdraws_it() {
    let fcm = FakeFcm::start().await;
    let cluster = Cluster::builder().nodes(1).routers(1).stores(1).workers(1).long_timeouts().notifying_by(&fcm);
    // At this interval the node learns that a notification was sent. Only then does the delivery count.
    let cluster = cluster.set("queue.resweep_ms", 1000).start().await;
    let (browser, mut ana) = (Browser::launch().await, cluster.connect(1, "ana").await);
    let page = browser.page(&cluster.router_url(1)).await;
    // Another sign-in than the page's, because a connected one gets no withdrawal.
    let bruno = cluster.login_with_claims("bruno", serde_json::json!({ "sid": "phone" })).await;
    sign_in(&page, "bruno").await;
    ana.send(bruno.user, "1", "at the desk").await;
    open(&page, "ana").await;
    shows(&page, &["at the desk"]).await;
    let conversation = ana.sync(None).await.0[0].conversation_id;
    while !matches!(ana.push().await, Push::Receipt(receipt) if receipt.read_seq.get() > 0) {}

    let phone = r#"{"token": "phone", "platform": "android", "app_version": "1", "withdraw": true}"#;
    let registered = cluster.ask_as(&bruno.token, Member::Router(1), "POST", "/v1/devices/register", Some(phone)).await;
    assert_eq!(registered.unwrap().status, 200);
    set_hidden(&page, true).await;
    let away = ana.send(bruno.user, "2", "at lunch").await;
    let sent = async |count| eventually("a push", async || Some(fcm.sent()).filter(|sent| sent.len() >= count)).await;
    assert_eq!(sent(1).await[0].body, "at lunch");
    let receipt = loop {
        match ana.push().await {
            Push::Receipt(receipt) if receipt.delivered_seq == away.seq => break receipt,
            _ => {}
        }
    };
    assert!(receipt.read_seq < away.seq, "{receipt:?}");

    set_hidden(&page, false).await;
    let withdrawal = sent(2).await.remove(1).data;
    let what = ["type", "conversation_id", "up_to_seq"].map(|key| withdrawal[key].clone());
    assert_eq!(what, ["withdraw".to_owned(), conversation.to_string(), away.seq.to_string()]);
    assert_eq!(unexpected_errors(&page).await, Vec::<String>::new());
}
