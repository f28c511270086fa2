//! Sends a request on a socket or by HTTP, as plain JSON, and retries it as a client would.

use std::{collections::BTreeMap, time::Duration};

use futures_util::{SinkExt, StreamExt};
use serde_json::{Value, json};
use tertulia_shard_map::ConversationId;
use tertulia_test_support::{Cluster, DEADLINE, Member, http, routes};
use tokio::{
    net::TcpStream,
    time::{Instant, sleep_until, timeout},
};
use tokio_tungstenite::{
    MaybeTlsStream, WebSocketStream, connect_async_with_config,
    tungstenite::{ClientRequestBuilder, Message, protocol::WebSocketConfig},
};

use super::{Retry, text};
use crate::{
    operations,
    stage::{API_KEY, Stage},
    steps::{User, VISITOR, Via},
};

/// REST uses what it has read of a user for this long, however slow the machine is.
pub const REST_REMEMBERS: Duration = Duration::from_secs(1);

pub type Socket = WebSocketStream<MaybeTlsStream<TcpStream>>;
pub type Reply = Result<Value, Refusal>;

/// An operation's name, and the fields of its command or its route.
#[derive(Debug, Clone)]
pub struct Request(pub &'static str, pub Value);

#[derive(Debug)]
pub struct Refusal {
    /// The error's code, or its kind of moderation.
    pub code: String,
    pub error: Value,
}

impl Refusal {
    pub fn new(code: &str, error: Value) -> Self {
        Self { code: code.to_owned(), error }
    }

    fn of(error: Value) -> Self {
        Self::new(error["moderation"]["kind"].as_str().unwrap_or(text(&error["code"])), error.clone())
    }

    /// Slow mode lasts longer than the test.
    fn passes(&self) -> bool {
        self.error["retryable"] == true && self.error["retry_after_ms"].as_u64() < Some(3_600_000)
    }

    pub fn no_answer() -> Self {
        Self::new("no answer", json!({ "retryable": true }))
    }
}

pub struct Transport<'a> {
    stage: &'a Stage,
    cluster: &'a Cluster,
    sessions: BTreeMap<User, Session>,
    /// Every frame that the sockets have received, including pushes.
    pub heard: Vec<(User, String)>,
    /// Every response to a user's request over REST.
    pub answered: Vec<(User, String)>,
}

struct Session {
    subject: String,
    token: String,
    socket: Option<Socket>,
    rest_is_current: Instant,
}

impl<'a> Transport<'a> {
    pub fn new(stage: &'a Stage, cluster: &'a Cluster) -> Self {
        Self { stage, cluster, sessions: BTreeMap::new(), heard: Vec::new(), answered: Vec::new() }
    }

    /// The user's next request has a new token.
    pub async fn sign_in(&mut self, user: User, subject: &str, name: Option<&str>, team: Option<String>) {
        let login = self
            .cluster
            .login_with_claims(&format!("id:{subject}"), json!({ "sub": subject, "name": name, "team": team }))
            .await;
        let rest_is_current = self.sessions.get(&user).map_or_else(Instant::now, |it| it.rest_is_current);
        self.sessions
            .insert(user, Session { subject: subject.to_owned(), token: login.token, socket: None, rest_is_current });
    }

    /// Makes sure that the user's next request meets the account as it is now.
    pub fn account_changed(&mut self, user: User) {
        self.sessions
            .entry(user)
            .and_modify(|it| (it.socket, it.rest_is_current) = (None, Instant::now() + REST_REMEMBERS));
    }

    pub fn close_sockets(&mut self) {
        self.sessions.values_mut().for_each(|it| it.socket = None);
    }

    pub async fn as_app(&mut self, name: &'static str, fields: Value) -> Reply {
        self.call(User::App, Via::Backend, &Request(name, fields)).await
    }

    pub async fn call(&mut self, by: User, via: Via, Request(name, fields): &Request) -> Reply {
        let (via, operation) = operations::resolve(name, via);
        let mut retry = Retry::new(self.stage);
        loop {
            let reply = match via {
                Via::Socket => self.on_socket(by, &operation, fields).await,
                Via::Rest | Via::Backend => self.by_http(by, via, &operation, fields).await,
            };
            match &reply {
                Ok(_) => self.stage.used.borrow_mut().extend([operation]),
                Err(refusal) if refusal.passes() && retry.waits().await => continue,
                Err(_) => {}
            }
            return reply;
        }
    }

    /// Sockets go to the last router, and HTTP to the first.
    async fn on_socket(&mut self, by: User, command: &str, fields: &Value) -> Reply {
        let mut socket = match self.sessions.get_mut(&by).and_then(|it| it.socket.take()) {
            Some(socket) => socket,
            None => self.connect(by).await?,
        };
        let reply = self.exchange(by, &mut socket, command, fields).await.ok_or_else(Refusal::no_answer)?;
        self.sessions.entry(by).and_modify(|it| it.socket = Some(socket));
        reply
    }

    pub async fn connect(&mut self, by: User) -> Result<Socket, Refusal> {
        self.open(by, self.sessions[&by].token.clone()).await
    }

    pub async fn visit(&mut self, room: ConversationId) -> Result<Socket, Refusal> {
        let login = self.cluster.login_with_claims("id:visitor", json!({ "sub": null, "tertulia_room": room })).await;
        self.open(VISITOR, login.token).await
    }

    async fn open(&mut self, by: User, token: String) -> Result<Socket, Refusal> {
        let routers = self.cluster.members().iter().filter(|it| matches!(it, Member::Router(_))).count();
        let url = self.cluster.ws_url(routers as u32).parse().expect("a URL");
        let request = ClientRequestBuilder::new(url).with_sub_protocol("tertulia.v1.json");
        // An unoptimised build clears the whole buffer for each read, slowly.
        let config = WebSocketConfig::default().read_buffer_size(4096);
        let (mut socket, _) =
            connect_async_with_config(request, Some(config), true).await.map_err(|_| Refusal::no_answer())?;
        let hello = json!({ "token": token, "client": { "platform": "test", "version": "1" } });
        self.exchange(by, &mut socket, "hello", &hello).await.ok_or_else(Refusal::no_answer)??;
        self.stage.used.borrow_mut().insert("hello".into());
        Ok(socket)
    }

    /// `None` if the socket is lost.
    pub async fn exchange(&mut self, by: User, socket: &mut Socket, command: &str, fields: &Value) -> Option<Reply> {
        socket.send(Message::text(json!({ "id": 1, "type": command, "data": fields }).to_string())).await.ok()?;
        loop {
            let Message::Text(frame) = timeout(DEADLINE, socket.next()).await.ok()??.ok()? else { continue };
            self.heard.push((by, frame.to_string()));
            if let Some(mut reply) = envelopes(&frame).into_iter().find(|it| it["id"] == 1) {
                return Some(if reply["type"] == "error" {
                    Err(Refusal::of(reply["error"].take()))
                } else {
                    Ok(reply["data"].take())
                });
            }
        }
    }

    async fn by_http(&mut self, by: User, via: Via, route: &str, fields: &Value) -> Reply {
        let (method, mut path, body) = routes::fill(route, fields);
        let mut token = API_KEY;
        match self.sessions.get(&by) {
            Some(session) if via == Via::Rest => {
                sleep_until(session.rest_is_current).await;
                token = &session.token;
            }
            Some(session) => routes::add_query(&mut path, "as_user", &json!(session.subject)),
            None => {}
        }
        let body = body.map(|body| body.to_string());
        let response = self.cluster.ask_as(token, Member::Router(1), method, &path, body.as_deref()).await;
        let response = response.map_err(|_| Refusal::no_answer())?;
        self.answered.extend((via == Via::Rest).then(|| (by, response.body.clone())));
        let answer = serde_json::from_str(&response.body).unwrap_or_default();
        if response.status < 300 { Ok(answer) } else { Err(Refusal::of(answer)) }
    }

    /// A request to a signed URL of the cluster's bucket. The reply is the body, as a string.
    pub async fn in_bucket(&self, method: &str, url: &Value, body: Option<&str>) -> Reply {
        let origin = self.cluster.bucket_url();
        let path = text(url).strip_prefix(&origin).expect("a URL of the bucket");
        let address = origin.trim_start_matches("http://").parse().expect("an address");
        let response =
            http::request_within(DEADLINE, address, method, path, body).await.map_err(|_| Refusal::no_answer())?;
        if response.status == 200 {
            Ok(response.body.into())
        } else {
            Err(Refusal::new("no object", response.status.into()))
        }
    }
}

pub fn envelopes(frame: &str) -> Vec<Value> {
    match serde_json::from_str(frame).expect("a frame is JSON") {
        Value::Array(several) => several,
        one => vec![one],
    }
}
