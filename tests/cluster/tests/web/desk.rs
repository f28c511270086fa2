//! The desk for moderators and support. Its page, roles and sign-in are tested in `tests/browser/desk.test.mjs`.

use std::fs;

use tertulia_test_support::{
    Cluster, Member, PortBlock, browser, eventually,
    http::{self, HttpResponse},
};

const ROUTER: Member = Member::Router(1);
/// With characters that must be encoded on the way to the provider.
const CLIENT_SECRET: &str = "a secret: 100% +odd";

#[tokio::test]
async fn staff_can_use_the_moderation_desk_after_single_sign_on() {
    let builder = Cluster::builder().nodes(1).routers(1).stores(1).slots(16).with_bucket().long_timeouts();
    let builder = builder.set("moderation.lists.scams.action", "hold").set("moderation.lists.scams.words", "airdrop");
    let cluster = builder.set("limits.enabled", false).start().await;
    for path in ["/desk", "/desk/app.js", "/desk/api/ways"] {
        assert_eq!(cluster.get(ROUTER, path).await.unwrap().status, 404, "{path} without [desk]");
    }

    let mut ports = PortBlock::reserve();
    let (issuer, url) = (format!("http://127.0.0.1:{}", ports.take()), cluster.router_url(1));
    let section = format!(
        r#"
[desk]
issuer = "{issuer}"
client_id = "desk"
client_secret = "{CLIENT_SECRET}"
url = "{url}/desk"
session_key = "0123456789abcdef0123456789abcdef"
dev_sign_in = true
barred = []
moderator.groups = ["safety"]
admin.people = ["root@example.org"]
"#
    );
    fs::write(cluster.config_path(), fs::read_to_string(cluster.config_path()).unwrap() + &section).unwrap();
    cluster.restart(ROUTER).await;

    let config = cluster.config_path().display().to_string();
    let variables = [
        ("TERTULIA_URL", url.as_str()),
        ("TERTULIA_CONFIG", &config),
        ("TERTULIA_ISSUER", &issuer),
        ("TERTULIA_CLIENT_SECRET", CLIENT_SECRET),
    ];
    browser::run_tests("desk.test.mjs", &variables).await;
    cluster.assert_no_errors();
}

#[tokio::test]
async fn staff_cannot_read_messages_while_the_audit_log_is_unwritable() {
    let cluster = Cluster::builder().nodes(1).routers(1).stores(1).slots(16).set("desk.dev_sign_in", true);
    let cluster = cluster.long_timeouts().start().await;
    let to = cluster.login("bruno").await.user;
    let mut ana = cluster.connect(1, "ana").await;
    let conversation = ana.send(to, "t1", "between us").await.conversation_id;
    let signed_in = cluster.post(ROUTER, "/desk/api/development", r#"{"name":"root","role":"admin"}"#).await.unwrap();
    let bearer = format!("Bearer {}", signed_in.json()["token"].as_str().unwrap());
    let headers = [("Authorization", bearer.as_str()), ("Tertulia-Reason", "a%20test")];
    let (router, path) = (cluster.address(ROUTER), format!("/v1/app/conversations/{conversation}/messages"));
    let look = async || http::with_headers(router, &headers, "GET", &path, None).await.unwrap();

    let store = cluster.sql(1).await;
    store.batch_execute("BEGIN; LOCK TABLE audit IN EXCLUSIVE MODE").await.unwrap();
    let HttpResponse { status, body, .. } = look().await;
    assert!(status == 503 && body.contains("audit log") && !body.contains("between us"), "{status} {body}");
    store.batch_execute("ROLLBACK").await.unwrap();
    eventually("the look is stored and answered", async || look().await.body.contains("between us").then_some(()))
        .await;
}
