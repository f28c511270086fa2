//! The cluster, and the credentials that last as long as it does.

use std::{
    collections::BTreeMap,
    fs,
    net::{Ipv4Addr, SocketAddr},
    sync::Arc,
};

use serde_json::{Value, json};
use sha2::{Digest, Sha256};
use tertulia_runtime::{
    PeerName,
    config::{Scope, TlsConfig},
    pki::DevPki,
    rpc::{Class, Client, Endpoint, EndpointConfig, NoInbox, PeerAddress},
    tasks::Supervisor,
    tls::Identity,
};
use tertulia_shard_map::{ConversationId, NodeId, RouterId, UserId, WorkerId};
use tertulia_test_support::{Builder, Cluster, Login, Member, PortBlock, eventually, http};

use super::{
    callers::Caller,
    limits,
    rows::{Surface, Table},
    scene::{AUTHOR, REASON, TEXT},
};

pub const OPERATOR_TOKEN: &str = "the-token-of-the-operator";
/// The API key that makes the fixtures. Each key is its own name.
pub const UNLIMITED: &str = "unlimited";
/// The API key with every write scope, and no other.
pub const WRITE_ONLY: &str = "write-only";
const ROUTER: Member = Member::Router(1);

pub struct Stage {
    /// It has one slot, so a call needs no routing and deliveries reach all mailboxes in one order.
    pub cluster: Cluster,
    pub openapi: Value,

    /// A plain member of every scene, who never calls.
    pub author: UserId,
    /// An attachment that the author has uploaded.
    pub file: Value,
    /// A member of every scene.
    pub banned: Login,
    /// For the surfaces where a user's role cannot matter.
    pub sanctioned: Login,
    /// The team of all scenes, if the cluster has teams.
    team: Option<&'static str>,
    pub store: tokio_postgres::Client,
    count_events: tokio_postgres::Statement,
    staff: Vec<(Caller, String)>,
    processes: Vec<Process>,
    router_admin: SocketAddr,
    _ports: PortBlock,
    _supervisor: Supervisor,
}

/// The holder of a certificate.
pub struct Process {
    caller: Caller,
    pub endpoint: Endpoint,
    pub node: Client,
}

impl Stage {
    pub async fn start(configure: impl FnOnce(Builder) -> Builder) -> Self {
        Box::pin(Self::new(configure(Cluster::builder()), None)).await
    }

    pub async fn with_teams() -> Self {
        Box::pin(Self::new(Cluster::builder().set("conversations.teams", "from_token"), Some("ours"))).await
    }

    async fn new(builder: Builder, team: Option<&'static str>) -> Self {
        let mut ports = PortBlock::reserve();
        let router_admin = SocketAddr::from((Ipv4Addr::LOCALHOST, ports.take()));
        let builder = builder.nodes(1).routers(1).workers(1).stores(1).slots(1).with_bucket().long_timeouts();
        let builder = builder
            .set("routers.1.admin_address", router_admin)
            .set("node.operator_token", OPERATOR_TOKEN)
            .set("attachments.content_types", "application/json")
            .set("desk.dev_sign_in", true)
            .set("search.people", true)
            .set("log.level", "info,audit=off");
        let cluster = with_keys(limits::configure(builder)).start().await;

        let mut staff = Vec::new();
        for (caller, role) in Caller::STAFF.into_iter().zip(["support", "moderator", "admin"]) {
            let person = json!({ "name": role, "role": role }).to_string();
            let signed_in = cluster.post(ROUTER, "/desk/api/development", &person).await.unwrap().json();
            staff.push((caller, text(&signed_in["token"])));
        }
        let (supervisor, store) = (Supervisor::new(), cluster.sql(1).await);
        let count_events = "SELECT count(*) FROM event WHERE conversation_id = $1::text::uuid";
        let mut stage = Self {
            openapi: cluster.get(ROUTER, "/v1/openapi.json").await.unwrap().json(),
            banned: cluster.login("banned").await,
            sanctioned: cluster.login("sanctioned").await,
            count_events: store.prepare(count_events).await.unwrap(),
            store,
            author: cluster.login("author").await.user,
            file: Value::Null,
            staff,
            team,
            processes: Caller::CERTIFICATES.map(|caller| Process::new(&cluster, caller, &supervisor)).into(),
            cluster,
            router_admin,
            _ports: ports,
            _supervisor: supervisor,
        };
        if team.is_some() {
            stage.banned = stage.new_user().await;
        }
        stage.sanction(stage.banned.user, "sign_in").await;
        stage.sanction(stage.sanctioned.user, "write").await;
        let author = stage.author;
        stage.app(&format!("PATCH users/{author}"), json!({ "name": AUTHOR, "team": team })).await;
        let upload = stage.upload(author, TEXT).await;
        let complete = format!("POST attachments/{}/complete?as_user={author}", text(&upload["attachment_id"]));
        stage.file = stage.app(&complete, json!({ "filename": TEXT, "ticket": upload["ticket"] })).await;
        stage
    }

    pub fn address(&self, surface: Surface) -> SocketAddr {
        match surface {
            Surface::RouterAdmin => self.router_admin,
            Surface::WorkerAdmin => self.cluster.address(Member::Worker(1)),
            Surface::Console => self.cluster.address(Member::Node(1)),
            _ => self.cluster.address(ROUTER),
        }
    }

    pub fn staff_token(&self, caller: Caller) -> &str {
        &self.staff.iter().find(|(it, _)| *it == caller).unwrap().1
    }

    pub fn process(&self, caller: Caller) -> &Process {
        self.processes.iter().find(|it| it.caller == caller).unwrap()
    }

    /// What the OpenAPI document asks of an API key for `METHOD ROUTE`.
    pub fn scope(&self, operation: &str) -> Option<&str> {
        let (method, route) = operation.split_once(' ')?;
        self.openapi["paths"][route][method.to_lowercase()]["security"][0]["api_key"][0].as_str()
    }

    /// Without teams it costs the cluster nothing, and has no profile until it opens a session.
    pub async fn new_user(&self) -> Login {
        match self.team {
            Some(team) => self.new_user_in(team).await,
            None => self.cluster.login(&format!("id:{}", new_id())).await,
        }
    }

    pub async fn new_user_in(&self, team: &str) -> Login {
        let login = self.cluster.login_in_team(&new_id(), Some(team));
        self.app(&format!("PATCH users/{}", login.user), json!({ "team": team })).await;
        login
    }

    /// Makes `METHOD PATH` until the answer is final. An error is the refusal's body.
    pub async fn ask(&self, token: &str, request: &str, body: Value) -> Result<Value, String> {
        let (method, path) = request.split_once(' ').unwrap();
        let body = (!body.is_null()).then(|| body.to_string());
        let answer = eventually(request, async || {
            let answer = self.cluster.ask_as(token, ROUTER, method, path, body.as_deref()).await;
            answer.ok().filter(|it| it.status != 503)
        })
        .await;
        if answer.status < 300 { Ok(serde_json::from_str(&answer.body).unwrap_or_default()) } else { Err(answer.body) }
    }

    /// The same for what must succeed.
    pub async fn granted(&self, token: &str, request: &str, body: Value) -> Value {
        self.ask(token, request, body).await.unwrap_or_else(|problem| panic!("{request}: {problem}"))
    }

    /// The same as the app's back end, with a path below `/v1/app/`.
    pub async fn app(&self, request: &str, mut body: Value) -> Value {
        if let Some(team) = self.team.filter(|_| request == "POST conversations") {
            body["settings"]["team"] = team.into();
        }
        self.granted(UNLIMITED, &request.replacen(' ', " /v1/app/", 1), body).await
    }

    /// Returns the sanction's path.
    pub async fn sanction(&self, user: UserId, kind: &str) -> String {
        let sanction = json!({ "temp_id": new_id(), "kind": kind, "reason": REASON });
        let imposed = self.app(&format!("POST users/{user}/sanctions"), sanction).await;
        format!("users/{user}/sanctions/{}", text(&imposed["sanction_id"]))
    }

    /// The length of the log that has this event, by the store itself.
    pub async fn events_beside(&self, event: &Value) -> i64 {
        let conversation: ConversationId = text(&event["conversation_id"]).parse().unwrap();
        let id = format!("{:032x}", conversation.to_u128());
        self.store.query_one(&self.count_events, &[&id]).await.unwrap().get(0)
    }

    /// Announces a file and puts it into the bucket. Returns the announcement.
    pub async fn upload(&self, user: UserId, filename: &str) -> Value {
        let file = json!({ "filename": filename, "content_type": "application/json", "size_bytes": 2 });
        let upload = self.app(&format!("POST attachments?as_user={user}"), file).await;
        let (url, bucket) = (text(&upload["upload_url"]), self.cluster.bucket_url());
        let address = bucket.strip_prefix("http://").unwrap().parse().unwrap();
        let put = http::request(address, "PUT", url.strip_prefix(&bucket).unwrap(), Some("{}")).await.unwrap();
        assert_eq!(put.status, 200, "{}", put.body);
        upload
    }
}

impl Process {
    /// Its id is that of no running process.
    fn new(cluster: &Cluster, caller: Caller, supervisor: &Supervisor) -> Self {
        let name = match caller {
            Caller::Node => PeerName::Node(NodeId::new(9)),
            Caller::Worker => PeerName::Worker(WorkerId::new(9)),
            Caller::Operator => PeerName::Operator,
            _ => PeerName::Router(RouterId::new(9)),
        };
        let dir = cluster.folder().join(if caller == Caller::OtherAuthority { "other-pki" } else { "pki" });
        DevPki::create(&dir, None, [name]).unwrap();
        let files =
            TlsConfig { ca_file: cluster.folder().join("pki/ca.pem"), dir, cluster: None, ..TlsConfig::default() };
        let identity = Arc::new(Identity::load(name, &files).unwrap());
        let config = EndpointConfig::new((Ipv4Addr::LOCALHOST, 0).into(), identity);
        let endpoint = Endpoint::bind(config, supervisor).unwrap();
        let config: toml::Table = fs::read_to_string(cluster.config_path()).unwrap().parse().unwrap();
        let address = config["nodes"]["1"]["cluster_address"].as_str().unwrap().to_owned();
        let node = PeerAddress { name: PeerName::Node(NodeId::new(1)), address };
        Self { caller, node: endpoint.peer(node, Class::Data, Arc::new(NoInbox)), endpoint }
    }
}

/// The key that has these scopes, which commas separate, and no other.
pub fn key_with(scopes: &str) -> String {
    format!("only-{}", scopes.replace([':', ','], "-"))
}

/// The key that has every scope but this one.
pub fn key_without(scope: &str) -> String {
    format!("all-but-{}", scope.replace(':', "-"))
}

fn with_keys(mut builder: Builder) -> Builder {
    let hash = |key: &str| Sha256::digest(key).iter().map(|byte| format!("{byte:02x}")).collect::<String>();
    let all: Vec<String> = Scope::all().map(|scope| scope.to_string()).collect();
    let writes: Vec<&str> = all.iter().map(String::as_str).filter(|it| it.ends_with(":write")).collect();
    let mut keys = BTreeMap::from([(WRITE_ONLY.to_owned(), writes.join(","))]);
    keys.extend(
        Table::read(Surface::AppRoutes).rows.into_iter().filter_map(|row| row.scopes).map(|it| (key_with(&it), it)),
    );
    for scope in &all {
        let others: Vec<&str> = all.iter().filter(|it| *it != scope).map(String::as_str).collect();
        keys.extend([(key_with(scope), scope.clone()), (key_without(scope), others.join(","))]);
    }
    for (key, scopes) in keys {
        builder = builder.set(&format!("auth.api_keys.{key}.hash"), hash(&key));
        builder = builder.set(&format!("auth.api_keys.{key}.scopes"), scopes);
    }
    builder.set(&format!("auth.api_keys.{UNLIMITED}"), hash(UNLIMITED))
}

/// A ULID that is good for any kind of id, and as a `temp_id`.
pub fn new_id() -> String {
    UserId::from_u128(rand::random::<u128>() >> 1).to_string()
}

pub fn text(value: &Value) -> String {
    value.as_str().unwrap_or_else(|| panic!("{value} is no text")).to_owned()
}
