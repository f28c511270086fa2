//! The operator's console, as an operator uses it: in a real browser, on a node of a real cluster. Pictures of it are kept under
//! `target/screenshots`.

use std::{collections::BTreeSet, path::PathBuf};

use crate::fixtures::chatting::Chatting;
use serde_json::{Value, json};
use tertulia_test_support::{
    Cluster, Member, Release,
    browser::{Browser, ColourScheme, Page},
    eventually,
};

const TOKEN: &str = "an-operator-of-the-tests";
const NODE: Member = Member::Node(1);

pub fn picture(name: &str) -> PathBuf {
    PathBuf::from(env!("CARGO_MANIFEST_DIR")).join("../../target/screenshots").join(name)
}

async fn open(browser: &Browser, cluster: &Cluster) -> Page {
    let page = browser.page(&format!("http://{}", cluster.address(NODE))).await;
    page.resize(1280, 1000).await;
    page.wait_for("document.querySelector('[data-testid=live]').textContent.startsWith('live')").await;
    page
}

async fn unlock(page: &Page) {
    page.click("operator").await;
    page.fill("token", TOKEN).await;
    page.press("Enter").await;
    page.wait_for("!document.querySelector('dialog') && document.body.classList.contains('is-operator')").await;
}

/// The slots that the ring shows for a node.
fn shown_slots(node: u32) -> String {
    let pieces = format!("[...document.querySelectorAll('[data-testid=ring] [data-owner=\"{node}\"]')]");
    format!("{pieces}.reduce((sum, it) => sum + Number(it.dataset.slots), 0)")
}

fn says(testid: &str, text: &str) -> String {
    format!("document.querySelector('[data-testid={testid}]').textContent.includes('{text}')")
}

/// An expression for the text of a process's row.
fn row(process: &str) -> String {
    format!("document.querySelector('[data-process={process}]').textContent")
}

/// Waits until the state of node 1 has such a line for the process.
async fn process(cluster: &Cluster, name: &str, is_wanted: impl Fn(&Value) -> bool) -> Value {
    eventually(&format!("the console's line of {name}"), async || {
        let state = cluster.get(NODE, "/console/state").await.ok()?.json();
        state["processes"].as_array()?.iter().find(|line| line["name"] == name && is_wanted(line)).cloned()
    })
    .await
}

/// Each kind of figure comes from the real metrics of a real process.
async fn assert_measured(page: &Page) {
    for chart in ["ack", "commit", "delivery"] {
        let readings = format!("document.querySelector('[data-testid={chart}] .readings').textContent");
        page.wait_for(&format!("/p95 [0-9.]+ m?s.*p50 [0-9.]+ m?s.*p99 [0-9.]+ m?s/.test({readings})")).await;
    }
    let version = env!("CARGO_PKG_VERSION");
    page.wait_for(&format!("/{version} level [1-9].*[1-9][0-9]* sessions?.* sends.*%.* MB/.test({})", row("router-1")))
        .await;
    page.wait_for(&format!("/B of data.*B free/.test({})", row("node-2"))).await;
    page.wait_for(&says("store", " MB")).await;
}

/// The page's errors without failed requests, which the test causes on purpose.
async fn unexpected_errors(page: &Page) -> Vec<String> {
    let errors = page.errors().await;
    errors.into_iter().filter(|error| !error.contains("Failed to load resource")).collect()
}

/// Nothing is cut off at the side, and no text is too small.
async fn assert_readable(page: &Page) {
    let is_wider = "document.documentElement.scrollWidth > innerWidth";
    assert!(!page.eval::<bool>(is_wider).await, "the page is wider than its window");
    // The picture is scaled, and its letters with it.
    let small = "[...document.querySelectorAll('body *')].filter((it) => {
        const has_text = [...it.childNodes].some((child) => child.nodeType === 3 && child.data.trim());
        const svg = it.ownerSVGElement;
        const scale = svg ? svg.getBoundingClientRect().width / svg.viewBox.baseVal.width : 1;
        return has_text && it.getClientRects().length > 0 && parseFloat(getComputedStyle(it).fontSize) * scale < 12;
    }).map((it) => it.textContent)";
    assert_eq!(page.eval::<Vec<String>>(small).await, Vec::<String>::new(), "text below 12 pixels");
}

async fn tab_to(page: &Page, selector: &str) {
    for _ in 0..20 {
        page.press("Tab").await;
        if page.eval::<bool>(&format!("document.activeElement.matches('{selector}')")).await {
            return;
        }
    }
    panic!("no key leads to {selector}");
}

/// From nothing chosen to a slot, and to what moves it, by keys alone.
async fn assert_usable_by_keys(page: &Page) {
    tab_to(page, "[data-testid=ring]").await;
    let mut chosen = BTreeSet::new();
    for _ in 0..2 {
        page.press("ArrowUp").await;
        chosen.insert(page.eval::<String>("document.activeElement.getAttribute('aria-valuetext')").await);
    }
    assert!(chosen.len() == 2 && chosen.iter().all(|text| text.starts_with("slot ")), "{chosen:?}");
    tab_to(page, "[data-testid=move-slots]").await;
    page.press("Enter").await;
    page.wait_for("document.querySelector('dialog')?.contains(document.activeElement)").await;
    page.press("Escape").await;
    page.wait_for("!document.querySelector('dialog')").await;
}

#[tokio::test]
async fn an_operator_drains_a_node_in_the_console_and_sees_its_slots_go() {
    let cluster = Cluster::builder().slots(64).long_timeouts().set("node.operator_token", TOKEN).start().await;
    let chatting = Chatting::start(&cluster).await;
    let browser = Browser::launch().await;
    // Deliveries are measured only for recipients who are online.
    let _recipient = cluster.connect(2, "b0").await;
    let page = open(&browser, &cluster).await;
    page.wait_for(&says("verdict", "All is well: 3 nodes serve 64 slots.")).await;
    page.wait_for(&format!("{} > 0", shown_slots(2))).await;
    let owned: u32 = page.eval(&shown_slots(2)).await;
    page.wait_for(&says("share-2", "Owns all 28 slots of its home store store-2, because no other node")).await;
    assert_measured(&page).await;
    assert_readable(&page).await;
    page.screenshot(&picture("console-light.png")).await;

    // Without the token nothing can be changed, and there is nothing to do it with.
    let drain = json!({ "change": "drain", "node": 2 }).to_string();
    let refused = cluster.post(NODE, "/console/changes", &drain).await.expect("it answers");
    assert_eq!((refused.status, refused.json()["reason"].is_string()), (401, true), "{}", refused.body);
    let wrong = cluster.ask_as("another", NODE, "POST", "/console/changes", Some(&drain)).await.expect("it answers");
    assert_eq!(wrong.status, 401);
    assert!(page.eval::<bool>("document.querySelector('[data-testid=change-node-2]').offsetParent === null").await);

    page.click("operator").await;
    page.fill("token", "a-wrong-one").await;
    page.press("Enter").await;
    page.wait_for("document.querySelector('dialog [role=alert]').textContent.includes('token')").await;
    page.press("Escape").await;
    unlock(&page).await;
    assert_usable_by_keys(&page).await;
    page.click("change-node-2").await;
    page.screenshot(&picture("console-dialog.png")).await;
    page.click("do").await;
    page.wait_for(&format!("{} < {owned}", shown_slots(2))).await;
    page.screenshot(&picture("console-drain.png")).await;
    page.wait_for(&format!("{} === 0", shown_slots(2))).await;
    page.wait_for(&format!("{} + {} === 64", shown_slots(1), shown_slots(3))).await;
    page.wait_for(&says("timeline", "slots drained from node-2")).await;
    page.wait_for(&says("share-1", "of store store-2, because node-2 is draining")).await;
    eventually("node 2 to serve nothing", async || (cluster.slots_serving(2).await == 0.0).then_some(())).await;

    // What the rules of the map refuse is answered with the reason.
    let abort = json!({ "change": "abort", "move": 1 }).to_string();
    let refused = cluster.ask_as(TOKEN, NODE, "POST", "/console/changes", Some(&abort)).await.expect("it answers");
    assert_eq!(
        (refused.status, &refused.json()["reason"]),
        (409, &"move 1 not found: it has ended or never started".into())
    );

    // The node has the history: a page that is opened anew has it with its first state.
    page.wait_for("document.querySelector('main[data-ready]')").await;
    page.reload().await;
    page.wait_for("document.querySelector('main:not([hidden])')").await;
    let curve = "document.querySelector('[data-series=events_per_s]').getAttribute('d')";
    assert!(page.eval::<String>(curve).await.contains('L'), "the chart has no line");

    page.resize(390, 900).await;
    page.prefer(ColourScheme::Dark).await;
    assert_readable(&page).await;
    page.screenshot(&picture("console-narrow-dark.png")).await;
    assert_eq!(unexpected_errors(&page).await, Vec::<String>::new());
    chatting.check().await;
    cluster.assert_no_errors();
}

#[tokio::test]
async fn a_move_is_begun_watched_and_aborted_in_the_console() {
    let slow = Cluster::builder()
        .slots(64)
        .long_timeouts()
        .set("node.move_bytes_per_second", 65_536)
        .set("node.operator_token", TOKEN);
    let cluster = slow.start().await;
    cluster.inflate_logs(1).await;
    let chatting = Chatting::start(&cluster).await;
    let browser = Browser::launch().await;
    let page = open(&browser, &cluster).await;
    page.prefer(ColourScheme::Dark).await;
    unlock(&page).await;

    let state: Value = cluster.get(NODE, "/console/state").await.expect("it answers").json();
    let stores = state["slots"]["store"].as_array().expect("a column");
    let of_first = stores.iter().enumerate().filter(|(_, store)| **store == 1).map(|(slot, _)| slot.to_string());
    page.click("move-slots").await;
    page.fill("slots", &of_first.take(12).collect::<Vec<_>>().join(",")).await;
    page.eval::<Value>("document.querySelector('[data-testid=target]').value = '2'").await;
    page.click("do").await;
    page.wait_for("document.querySelector('[data-testid=move]')").await;
    page.wait_for(&says("move", "12 slots: store-1 → store-2")).await;
    page.wait_for(&says("move", "B of")).await;
    page.screenshot(&picture("console-move-dark.png")).await;

    page.click("abort").await;
    page.click("do").await;
    page.wait_for(&says("timeline", "12 slots from store store-1 to store store-2 Aborted by an operator.")).await;
    page.wait_for("!document.querySelector('[data-testid=move]')").await;
    assert_eq!(unexpected_errors(&page).await, Vec::<String>::new());
    chatting.check().await;
    cluster.assert_no_errors();
}

#[tokio::test]
async fn the_console_reports_unreachable_processes_including_its_own_node() {
    let cluster = Cluster::builder().workers(1).start().await;
    let browser = Browser::launch().await;
    let page = open(&browser, &cluster).await;
    page.wait_for(&says("live", "read-only")).await;
    let off = cluster.ask_as(TOKEN, NODE, "POST", "/console/changes", Some("{}")).await.expect("it answers");
    assert_eq!(off.status, 403, "{}", off.body);

    page.wait_for(&says("verdict", "2 routers and 1 worker are connected")).await;
    page.wait_for(&format!("{}.includes('0 jobs running')", row("worker-1"))).await;

    page.wait_for(&says("checks", "PostgreSQL")).await;
    page.wait_for(&says("checks", "Redis")).await;
    page.wait_for(&says("time-axis", ":")).await;

    cluster.terminate(Member::Node(2)).await;
    page.wait_for(&says("timeline", "handed over from node-2")).await;
    page.wait_for(&says("timeline", "node-2 stopped")).await;
    page.wait_for("!document.querySelector('[data-kind=fail_over], [data-kind=outage]')").await;
    cluster.start(Member::Node(2));
    page.wait_for(&says("timeline", "rebalanced from")).await;

    cluster.kill(Member::Node(3));
    cluster.kill(Member::Router(2));
    page.wait_for(&says("verdict", "router-2 is not connected")).await;
    page.wait_for(&says("timeline", "router-2 disconnected")).await;
    page.wait_for(&says("verdict", "node-3 does not answer")).await;
    page.screenshot(&picture("console-absent.png")).await;
    page.wait_for(&format!("{} === 0", shown_slots(3))).await;
    page.wait_for(&says("timeline", "failed over from node-3")).await;
    page.wait_for(&says("share-1", "because node-3 does not answer")).await;

    cluster.kill(NODE);
    page.wait_for(&says("live", "node-1 does not answer")).await;
    page.screenshot(&picture("console-lost.png")).await;
    cluster.start(NODE);
    page.wait_for(&says("live", "live")).await;
    assert_eq!(unexpected_errors(&page).await, Vec::<String>::new());
}

#[tokio::test]
async fn the_console_shows_processes_of_the_last_release_and_outlasts_one_that_hangs() {
    let cluster = Cluster::builder().routers(1).release(&Release::V0_6_0).start().await;
    // That release reaches its level only after its start.
    eventually("the release's level", async || {
        let status: Value = serde_json::from_slice(&cluster.ctl(&["status", "--json"]).stdout).ok()?;
        (status["level"] == 19).then_some(())
    })
    .await;
    cluster.upgrade(NODE);
    cluster.terminate(NODE).await;
    cluster.start(NODE);
    for name in ["node-2", "router-1"] {
        let line = process(&cluster, name, |line| line["memory_bytes"].is_u64()).await;
        assert_eq!((&line["version"], &line["level"], &line["answers"]), (&json!("0.6.0"), &json!(19), &json!(true)));
    }
    cluster.pause(Member::Router(1));
    let line = process(&cluster, "router-1", |line| line["answers"] == false).await;
    assert!(line["memory_bytes"].is_null(), "old figures pass for current ones: {line}");
    cluster.resume(Member::Router(1));
    process(&cluster, "router-1", |line| line["memory_bytes"].is_u64()).await;
}
