//! Apps without a screen, each on a client of its own in a process of its own, driven by lines of JSON: a command has an `id`, a
//! name in `do` and fields, and is answered by `{"id", "ok"}` or `{"id", "error"}`; what the client tells by itself is
//! `{"event", "data"}`. `tests/transports` has them, each with a list of its commands.

use std::{
    collections::{HashMap, VecDeque},
    path::{Path, PathBuf},
    process::Stdio,
};

use serde_json::{Value, json};
use tertulia_shard_map::ConversationId;
use tertulia_wire::client::Event;
use tokio::{
    io::{AsyncBufReadExt, AsyncWriteExt, BufReader, Lines},
    process::{Child, ChildStdin, ChildStdout, Command},
};

use crate::{DEADLINE, Login, eventually, within};

/// Whether an app has a network when it starts.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Start {
    Online,
    WithoutNetwork,
}

#[derive(Debug)]
pub struct App {
    /// Killed when dropped, as a phone kills an app: without being asked.
    child: Child,
    commands: ChildStdin,
    lines: Lines<BufReader<ChildStdout>>,
    last_id: u64,
    replies: HashMap<u64, Value>,
    told: VecDeque<Value>,
}

impl App {
    /// On the TypeScript client (`client/typescript`), with what it keeps in a folder.
    pub async fn typescript(router_url: &str, login: &Login, folder: &Path, start: Start) -> Self {
        Self::on_typescript(Command::new("node"), router_url, login, folder, start).await
    }

    /// The same on an earlier release's package, which is unpacked in this folder.
    pub async fn earlier_typescript(package: &Path, router_url: &str, login: &Login, folder: &Path) -> Self {
        let mut command = Command::new("node");
        command.env("TERTULIA_CLIENT", package.join("package/src/index.js"));
        Self::on_typescript(command, router_url, login, folder, Start::Online).await
    }

    async fn on_typescript(mut command: Command, router_url: &str, login: &Login, folder: &Path, start: Start) -> Self {
        command.arg(transports().join("native.mjs"));
        let open = json!({
            "url": router_url,
            "user_id": login.user,
            "token": login.token,
            "folder": folder,
            "cut": start == Start::WithoutNetwork,
        });
        Self::open(command, open).await
    }

    /// On the official Socket.IO client for JavaScript, with what it keeps in memory.
    pub async fn socket_io(router_url: &str, login: &Login) -> Self {
        let mut command = Command::new("node");
        // Where its packages are.
        command.arg(root().join("target/socketio-clients/app.mjs"));
        Self::open(command, json!({ "url": router_url, "user_id": login.user, "token": login.token })).await
    }

    /// On the Python package of the offline-first client, which this interpreter has.
    pub async fn python(python: &Path, ws_url: &str, login: &Login, database: &Path) -> Self {
        let mut command = Command::new(python);
        command.arg(transports().join("offline.py"));
        let open = json!({ "url": ws_url, "user_id": login.user, "token": login.token, "database": database });
        Self::open(command, open).await
    }

    async fn open(mut command: Command, open: Value) -> Self {
        command.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::inherit()).kill_on_drop(true);
        let mut child =
            command.spawn().unwrap_or_else(|error| panic!("{command:?}: {error}; scripts/test installs it"));
        let commands = child.stdin.take().expect("piped");
        let lines = BufReader::new(child.stdout.take().expect("piped")).lines();
        let mut app = Self { child, commands, lines, last_id: 0, replies: HashMap::new(), told: VecDeque::new() };
        app.call("open", open).await;
        app
    }

    /// A command's result; panics where it is refused.
    pub async fn call(&mut self, command: &str, fields: Value) -> Value {
        match self.try_call(command, fields).await {
            Ok(value) => value,
            Err(error) => panic!("{command}: {error}"),
        }
    }

    pub async fn try_call(&mut self, command: &str, mut fields: Value) -> Result<Value, Value> {
        self.last_id += 1;
        let id = self.last_id;
        fields["id"] = id.into();
        fields["do"] = command.into();
        let line = format!("{fields}\n");
        self.commands.write_all(line.as_bytes()).await.expect("the app reads its commands");
        self.commands.flush().await.expect("the app reads its commands");
        let mut reply = within(command, DEADLINE, async {
            loop {
                if let Some(reply) = self.replies.remove(&id) {
                    return reply;
                }
                self.receive().await;
            }
        })
        .await;
        match reply.get_mut("error") {
            Some(error) => Err(error.take()),
            None => Ok(reply["ok"].take()),
        }
    }

    /// The next thing that the client told by itself under this name.
    pub async fn told(&mut self, event: &str) -> Value {
        within(event, DEADLINE, async {
            loop {
                while let Some(mut told) = self.told.pop_front() {
                    if told["event"] == event {
                        return told["data"].take();
                    }
                }
                self.receive().await;
            }
        })
        .await
    }

    /// Waits for `offline`, `connecting` or `online`.
    pub async fn wait_for(&mut self, state: &str) {
        eventually(state, async || (self.call("status", json!({})).await["state"] == state).then_some(())).await;
    }

    /// What the app holds of a conversation.
    pub async fn log(&mut self, conversation: ConversationId) -> Vec<Event> {
        let events = self.call("log", json!({ "conversation_id": conversation })).await;
        serde_json::from_value(events).expect("events of the protocol")
    }

    /// Waits until the app holds what `is_so` of a conversation.
    pub async fn wait_for_log(
        &mut self,
        what: &str,
        conversation: ConversationId,
        is_so: impl Fn(&[Event]) -> bool,
    ) -> Vec<Event> {
        eventually(what, async || {
            let log = self.log(conversation).await;
            is_so(&log).then_some(log)
        })
        .await
    }

    /// The end of an app that is killed at once.
    pub async fn kill(mut self) {
        self.child.kill().await.expect("it can be killed");
    }

    /// Lets it keep what it has.
    pub async fn close(mut self) {
        drop(self.commands);
        let _ = within("the app to end", DEADLINE, self.child.wait()).await;
    }

    async fn receive(&mut self) {
        let line = self.lines.next_line().await.expect("the app's output can be read");
        let Some(line) = line else { panic!("the app has ended") };
        let value: Value = serde_json::from_str(&line).unwrap_or_else(|error| panic!("{error}: {line}"));
        match value["id"].as_u64() {
            Some(id) => drop(self.replies.insert(id, value)),
            None => self.told.push_back(value),
        }
    }
}

fn root() -> PathBuf {
    PathBuf::from(env!("CARGO_MANIFEST_DIR")).join("../..")
}

fn transports() -> PathBuf {
    root().join("tests/transports")
}
