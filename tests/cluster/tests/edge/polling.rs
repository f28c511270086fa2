//! Real clients with default options, behind a real balancer: long polling, the upgrade, and pages of other origins.

use serde_json::{Value, json};
use tertulia_shard_map::DirectPair;
use tertulia_test_support::{
    Balancer, Balancing, Client, Cluster, Member,
    actor::{Bridge, Language},
    app::{App, Start},
    browser::Browser,
    eventually,
};
use tertulia_wire::client::{Command, Push, Reply};

const POLLING: &str = "tertulia_router_polling_sessions";
const PASSED_ON: &str = "tertulia_router_passed_on_total";

async fn start() -> Cluster {
    Cluster::builder().nodes(1).stores(1).set("router.drain_ms", 1_000).long_timeouts().start().await
}

async fn of_routers(cluster: &Cluster, metric: &str) -> f64 {
    cluster.metric(Member::Router(1), metric).await + cluster.metric(Member::Router(2), metric).await
}

async fn polling_sessions_come_to(cluster: &Cluster, count: f64) {
    let what = format!("{count} polling sessions");
    eventually(&what, async || (of_routers(cluster, POLLING).await == count).then_some(())).await;
}

async fn hears(client: &mut Client, text: &str) {
    while !matches!(client.push().await, Push::New(new) if new.message.content.as_deref() == Some(text)) {}
}

/// Each official client exchanges messages with a native one, and has this many polling sessions meanwhile.
async fn official_clients_chat(cluster: &Cluster, balancing: Balancing, polling: f64) {
    let balancer = Balancer::start_as(cluster, balancing).await;
    let (ana, mut bruno) = (cluster.login("ana").await, cluster.connect(2, "bruno").await);
    for language in [Language::JavaScript, Language::Python] {
        let mut client = Bridge::connect(language, &balancer.url(), &ana.token).await;
        for round in 0..3 {
            let text = format!("{balancing:?}-{language:?}-{round}");
            let message = json!({"to": bruno.user(), "temp_id": text, "content": text});
            let reply = client.call(&Command::Send(serde_json::from_value(message).unwrap())).await;
            assert!(!matches!(reply, Reply::Error(_)), "{reply:?}");
            hears(&mut bruno, &text).await;
            let answer = format!("¡{text}! 👍");
            bruno.send(ana.user, &text, &answer).await;
            while !matches!(client.push().await, Push::New(new) if new.message.content.as_ref() == Some(&answer)) {}
            polling_sessions_come_to(cluster, polling).await;
        }
        client.close().await;
        polling_sessions_come_to(cluster, 0.0).await;
    }
}

#[tokio::test]
async fn the_official_clients_upgrade_or_keep_polling_behind_any_balancer() {
    let cluster = start().await;
    official_clients_chat(&cluster, Balancing::AsShipped, 0.0).await;
    assert_eq!(of_routers(&cluster, PASSED_ON).await, 0.0, "our configuration of HAProxy saves the hop");
    official_clients_chat(&cluster, Balancing::RoundRobin, 0.0).await;
    assert!(of_routers(&cluster, PASSED_ON).await > 0.0);
    official_clients_chat(&cluster, Balancing::RoundRobinWithoutWebSockets, 1.0).await;
    cluster.assert_no_errors();
}

#[tokio::test]
async fn apps_poll_where_websockets_are_blocked_and_come_back_when_their_router_is_killed() {
    let cluster = start().await;
    let balancer = Balancer::start_as(&cluster, Balancing::RoundRobinWithoutWebSockets).await;
    let (ana, bea) = (cluster.login("ana").await, cluster.login("bea").await);
    let mut typescript = App::typescript(&balancer.url(), &ana, &cluster.folder().join("ana"), Start::Online).await;
    let mut socket_io = App::socket_io(&balancer.url(), &bea).await;
    let conversation = DirectPair::new(ana.user, bea.user).conversation_id();
    typescript.call("send", json!({ "to": bea.user, "content": "hola" })).await;
    socket_io.wait_for_log("the first message", conversation, |log| log.len() == 1).await;
    polling_sessions_come_to(&cluster, 2.0).await;
    for router in [None, Some(Member::Router(1)), Some(Member::Router(2))] {
        if let Some(router) = router {
            cluster.kill(router);
            cluster.start(router);
            cluster.wait_ready(router).await;
            eventually("the balancer to use it", async || balancer.sends_to(router).await.then_some(())).await;
        }
        let text = format!("after {router:?} 👍");
        socket_io.call("send", json!({ "conversation_id": conversation, "content": text })).await;
        assert_eq!(typescript.told("message").await["content"], text);
    }
    typescript.close().await;
    cluster.assert_no_errors();
}

#[tokio::test]
async fn a_browser_lets_the_pages_of_listed_origins_use_rest_sockets_and_polling() {
    let cluster = Cluster::builder().nodes(1).routers(1).stores(1).long_timeouts().start().await;
    let (router, api) = (Member::Router(1), cluster.router_url(1));
    // Two more origins, by the node's port: any document without a content security policy will do.
    let port = cluster.address(Member::Node(1)).port();
    let (listed, other) = (format!("http://localhost:{port}"), format!("http://127.0.0.1:{port}"));
    cluster.kill(router);
    cluster.start_with(router, &[("router.allowed_origins", &format!("{listed}/"))]);
    cluster.wait_ready(router).await;

    let script = format!(
        r#"(async () => {{
            const tried = (attempt) => attempt().catch(() => "refused");
            const headers = {{ "content-type": "application/json" }};
            const opens = (socket) => new Promise((ok, no) => Object.assign(socket, {{ onopen: ok, onerror: no }}));
            return {{
                rest: await tried(async () => {{
                    const login = await fetch("{api}/v1/dev/login", {{ method: "POST", headers, body: '{{"name":"ana"}}' }});
                    const authorization = `Bearer ${{(await login.json()).token}}`;
                    const profile = await fetch("{api}/v1/profile", {{ headers: {{ authorization }} }});
                    return [profile.status, profile.headers.has("x-trace-id")];
                }}),
                error: await tried(async () => (await (await fetch("{api}/v1/profile")).json()).code),
                polling: await tried(async () => (await fetch("{api}/socket.io/?EIO=4&transport=polling")).status),
                socket: await tried(() => opens(new WebSocket("{ws}", "tertulia.v1.json")).then(() => "open")),
            }};
        }})()"#,
        ws = cluster.ws_url(1),
    );
    let browser = Browser::launch().await;
    let tried = async |origin: &str| browser.page(&format!("{origin}/health/live")).await.eval::<Value>(&script).await;
    let all = json!({"rest": [200, true], "error": "unauthorized", "polling": 200, "socket": "open"});
    assert_eq!(tried(&listed).await, all);
    assert_eq!(tried(&api).await, all, "the router's own origin");
    let none = json!({"rest": "refused", "error": "refused", "polling": "refused", "socket": "refused"});
    assert_eq!(tried(&other).await, none);

    // The TypeScript client, as the router serves it, without a WebSocket that opens.
    let login = cluster.login("ana").await;
    let page = browser.page(&format!("{api}/health/live")).await;
    let (user, token) = (json!(login.user), &login.token);
    let opening = format!(
        r#"import("/elements/tertulia-client/index.js").then(async ({{ Client }}) => {{
            const Blocked = class extends WebSocket {{ constructor(url) {{ super(url, "blocked") }} }};
            const options = {{ url: "{api}", userId: {user}, token: () => "{token}", platform: "web", version: "1" }};
            window.client = await Client.open({{ ...options, WebSocket: Blocked }});
            client.start();
            return true;
        }})"#
    );
    page.eval::<bool>(&opening).await;
    page.wait_for("client.state === 'online'").await;
    cluster.assert_no_errors();
}
