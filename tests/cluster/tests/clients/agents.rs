//! Agents' answers with the real AI SDK, and `examples/assistant`. The cases are in `tests/agents`.

use serde_json::Value;
use tertulia_shard_map::{ConversationId, SlotCount};
use tertulia_test_support::{Cluster, Member, PortBlock};
use tokio::process::Command;

use super::backend::{API_KEY, API_KEY_HASH, ISSUER, WEBHOOK_SECRET, private_key, root};

/// A test creates this group, and kills its owner.
const GROUP: ConversationId = ConversationId::from_u128(7);

fn owner_pid(cluster: &Cluster) -> u32 {
    let map: Value = serde_json::from_str(&cluster.ctl_ok(&["map", "--json"])).unwrap();
    let slot = SlotCount::try_from(4).unwrap().of_conversation(GROUP).get();
    let owner = &map["slots"].as_array().unwrap().iter().find(|it| it["slot"] == slot).unwrap()["owner"];
    cluster.pid(Member::Node(owner.as_u64().unwrap() as u32))
}

/// SHA-256 of `tertulia_next`.
const NEXT_API_KEY_HASH: &str = "9a8712846c5a390e69c99af65b962bca0197d97eceed489e86ef58b537ea2e0e";

async fn run(files: &[&str], nodes: u32) -> Cluster {
    run_with(files, nodes, &[]).await
}

async fn run_with(files: &[&str], nodes: u32, variables: &[(&str, &str)]) -> Cluster {
    let mut ports = PortBlock::reserve();
    let (webhook_port, site_port) = (ports.take(), ports.take());
    let cluster =
        (Cluster::builder().nodes(nodes).routers(1).workers(1).stores(1).slots(4).with_bucket().long_timeouts())
            .set("auth.api_keys.test.hash", API_KEY_HASH)
            .set("auth.api_keys.next.hash", NEXT_API_KEY_HASH)
            .set("webhooks.url", format!("http://127.0.0.1:{webhook_port}/webhook"))
            .set("webhooks.events", "message.created,message.edited")
            .set("webhooks.secret", WEBHOOK_SECRET)
            .start()
            .await;
    let mut node = Command::new("node");
    node.args(["--test", "--test-reporter=spec", "--test-force-exit"]).args(files).envs([
        ("TERTULIA_URL", cluster.router_url(1).as_str()),
        ("TERTULIA_API_KEY", API_KEY),
        ("TERTULIA_PRIVATE_KEY", &private_key(&cluster)),
        ("TERTULIA_ISSUER", ISSUER),
        ("TERTULIA_WEBHOOK_SECRET", WEBHOOK_SECRET),
        ("WEBHOOK_PORT", &webhook_port.to_string()),
        ("PORT", &site_port.to_string()),
        ("GROUP", &GROUP.to_string()),
        ("OWNER_PID", &owner_pid(&cluster).to_string()),
    ]);
    node.envs(variables.iter().copied());
    let status = node.current_dir(root().join("tests/agents")).kill_on_drop(true).status().await;
    assert!(status.expect("node is on the PATH").success());
    cluster
}

#[tokio::test]
async fn use_chat_gets_the_same_message_as_over_http() {
    run(&["use-chat.test.mjs"], 3).await;
}

#[tokio::test]
async fn the_node_back_end_can_filter_stop_and_fail_agent_answers() {
    let files = ["back-end.test.mjs", "guide.test.mjs", "random.test.mjs", "readers.test.mjs", "vectors.test.mjs"];
    run(&files, 1).await.assert_no_errors();
}

#[tokio::test]
async fn the_assistant_example_refunds_only_once_despite_being_killed() {
    run(&["example.test.mjs"], 1).await.assert_no_errors();
}

#[tokio::test]
async fn agent_turns_and_memory_work_with_real_provider_packages() {
    run(&["turns.test.mjs"], 1).await.assert_no_errors();
}

#[tokio::test]
async fn random_turns_never_book_without_an_approval() {
    run(&["random-turns.test.mjs"], 1).await.assert_no_errors();
}

#[tokio::test]
async fn random_agent_turns_pass_for_thirty_more_seeds() {
    run_with(&["random-turns.test.mjs"], 1, &[("FIRST_SEED", "6"), ("SEEDS", "30")]).await.assert_no_errors();
}
