//! A headless Chromium, driven by Playwright through `tests/browser/support/bridge.mjs`.
//!
//! Each [`Page`] has a browser context of its own, so two pages are two people: they share no storage. Actions are real
//! input events at real positions; an element that is covered or hidden cannot be clicked. Elements are named by their
//! `data-testid`. Expressions can call `query(selector)`, `queryAll(selector)` and `pageText()`, which see into shadow roots.
//!
//! Node and the browser work in a temporary folder, which holds the profile: the [`watchdog`](crate::watchdog) ends them
//! and removes it, even after the test was killed.
//!
//! Like the rest of this crate it panics where something fails or takes too long.

use std::{
    path::{Path, PathBuf},
    process::Stdio,
    time::Duration,
};

use serde::de::DeserializeOwned;
use serde_json::{Value, json};
use tokio::{
    io::{AsyncReadExt, AsyncWriteExt},
    net::UnixStream,
    process::Command,
};

use crate::{
    wait::{DEADLINE, eventually, within},
    watchdog::Watchdog,
};

const PROGRAMS: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../browser");
const POLL_INTERVAL: Duration = Duration::from_millis(20);
/// A new browser starts several processes and loads a hundred modules: seconds of CPU, which other tests share.
const CALL_LIMIT: Duration = Duration::from_secs(90);

/// Runs a test file of `tests/browser` with these environment variables.
pub async fn run_tests(file: &str, variables: &[(&str, &str)]) {
    let folder = Folder::new();
    let mut node = folder.node();
    node.args(["--test", "--test-reporter=spec", &format!("{PROGRAMS}/{file}")]).envs(variables.iter().copied());
    let output = node.output().await.expect("node starts");
    let (report, errors) = (String::from_utf8_lossy(&output.stdout), String::from_utf8_lossy(&output.stderr));
    assert!(output.status.success(), "{report}{errors}");
}

/// A temporary folder. Dropping it ends the processes that work in it.
#[derive(Debug)]
struct Folder {
    path: PathBuf,
    _watchdog: Watchdog,
}

impl Folder {
    fn new() -> Self {
        let folder = tempfile::Builder::new().prefix("tertulia-browser-").tempdir().expect("a temporary folder");
        let path = folder.keep().canonicalize().expect("the folder was just made");
        Self { _watchdog: Watchdog::start(&path), path }
    }

    fn node(&self) -> Command {
        let mut node = Command::new("node");
        node.current_dir(&self.path).env("TMPDIR", &self.path).stdin(Stdio::null());
        node
    }
}

/// A running browser. Dropping it ends it.
#[derive(Debug)]
pub struct Browser {
    socket: PathBuf,
    _folder: Folder,
}

/// Whether a page has a network.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Network {
    Online,
    /// New requests fail, and the page's WebSockets are cut.
    Offline,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum ColourScheme {
    Light,
    Dark,
}

impl Browser {
    pub async fn launch() -> Self {
        let folder = Folder::new();
        let socket = folder.path.join("bridge");
        let mut node = folder.node();
        node.arg(format!("{PROGRAMS}/support/bridge.mjs")).arg(&socket).stdout(Stdio::piped());
        let mut output = node.spawn().expect("node starts").stdout.expect("it is piped");
        let ready = within("the browser starts", CALL_LIMIT, output.read_u8()).await;
        ready.expect("the bridge starts: it needs chromium, and `npm ci` in tests/browser");
        Self { socket, _folder: folder }
    }

    /// Opens a page of a new person and waits until it is loaded.
    pub async fn page(&self, url: &str) -> Page {
        self.open(&Value::Null, url).await
    }

    /// Opens another tab of the same person, which shares the page's storage.
    pub async fn tab_beside(&self, page: &Page, url: &str) -> Page {
        self.open(&page.id, url).await
    }

    async fn open(&self, beside: &Value, url: &str) -> Page {
        let id = call(&self.socket, beside, json!(["open"])).await.expect("a page opens");
        let page = Page { socket: self.socket.clone(), id };
        page.goto(url).await;
        page
    }
}

/// Each call has its own connection, so calls may overlap or be cancelled. An error is what the action threw.
async fn call(socket: &Path, page: &Value, action: Value) -> Result<Value, String> {
    let request = json!({ "page": page, "action": action }).to_string();
    let mut reply = Vec::new();
    let exchange = async {
        let mut stream = UnixStream::connect(socket).await?;
        stream.write_all(format!("{request}\n").as_bytes()).await?;
        stream.read_to_end(&mut reply).await
    };
    within(&request, CALL_LIMIT, exchange).await.expect("the bridge is running");
    serde_json::from_slice(&reply).expect("the bridge replies with a result")
}

/// One window of one person.
#[derive(Debug)]
pub struct Page {
    socket: PathBuf,
    id: Value,
}

impl Page {
    pub async fn goto(&self, url: &str) {
        self.call(json!(["goto", url])).await;
    }

    pub async fn reload(&self) {
        self.call(json!(["reload"])).await;
    }

    /// The value of an expression; a promise is awaited.
    pub async fn eval<T: DeserializeOwned>(&self, expression: &str) -> T {
        let value = self.try_eval(expression).await.unwrap_or_else(|error| panic!("{expression}: {error}"));
        serde_json::from_value(value).unwrap_or_else(|error| panic!("{expression} is of another type: {error}"))
    }

    /// Waits until an expression is truthy.
    pub async fn wait_for(&self, condition: &str) {
        self.wait_for_within(condition, DEADLINE).await;
    }

    /// Waits until an expression is truthy; panics with what the page shows where that takes too long.
    pub async fn wait_for_within(&self, condition: &str, limit: Duration) {
        let polling = async {
            // An error is "not yet" too: during a navigation there is no document to ask.
            while !self.try_eval(&format!("Boolean({condition})")).await.is_ok_and(|value| value == true) {
                tokio::time::sleep(POLL_INTERVAL).await;
            }
        };
        if tokio::time::timeout(limit, polling).await.is_err() {
            let shown = self.try_eval("pageText()").await.unwrap_or_default();
            panic!(
                "after {limit:?} still not: {condition}\nthe page shows: {shown}\nits errors: {:?}",
                self.errors().await
            );
        }
    }

    /// Replaces the text of a field as by typing.
    pub async fn fill(&self, testid: &str, text: &str) {
        self.wait_for(&format!("{}?.getClientRects().length", element(testid))).await;
        self.call(json!(["fill", testid, text])).await;
    }

    /// Presses a key in the focused element: `Enter`, `Escape`, `Tab`, `ArrowDown`, ….
    pub async fn press(&self, key: &str) {
        self.call(json!(["press", key])).await;
    }

    /// Clicks the first element of this name once it is there and nothing covers it.
    pub async fn click(&self, testid: &str) {
        self.click_on(&element(testid)).await;
    }

    /// Clicks the element that an expression gives, and aims again if it moves away under the pointer.
    pub async fn click_on(&self, expression: &str) {
        let click = async || (self.call(json!(["tryClick", expression])).await == true).then_some(());
        eventually(&format!("{expression} can be clicked"), click).await;
    }

    pub async fn set_network(&self, network: Network) {
        self.call(json!(["setOffline", network == Network::Offline])).await;
    }

    /// In CSS pixels.
    pub async fn resize(&self, width: u32, height: u32) {
        self.call(json!(["resize", width, height])).await;
    }

    pub async fn prefer(&self, scheme: ColourScheme) {
        let value = match scheme {
            ColourScheme::Light => "light",
            ColourScheme::Dark => "dark",
        };
        self.call(json!(["prefer", value])).await;
    }

    /// Writes a PNG of what is in view, once nothing moves; makes the folder.
    pub async fn screenshot(&self, path: &Path) {
        self.call(json!(["screenshot", std::path::absolute(path).expect("the path is not empty")])).await;
    }

    /// What the page logged as an error, and the exceptions that nobody caught, since it was opened.
    pub async fn errors(&self) -> Vec<String> {
        serde_json::from_value(self.call(json!(["errors"])).await).expect("errors are strings")
    }

    async fn try_eval(&self, expression: &str) -> Result<Value, String> {
        call(&self.socket, &self.id, json!(["evaluate", expression])).await
    }

    async fn call(&self, action: Value) -> Value {
        call(&self.socket, &self.id, action).await.unwrap_or_else(|error| panic!("{error}"))
    }
}

fn element(testid: &str) -> String {
    format!("query('[data-testid=\"{testid}\"]')")
}
