//! Today's release reads the data of each earlier one: the samples that `tests/releases/README.md` describes.

mod changes;
mod clients;
mod clusters;
mod migrations;
mod operations;

use std::{
    fs,
    path::{Path, PathBuf},
    process::Command,
};

use serde_json::Value;
use tertulia_test_support::{Client, Cluster, Inherited, Member, bindings::run};
use tertulia_wire::{
    client::{Event, Push},
    cluster::LEVEL,
};

/// Declares a module with one test for each named function, which is called with the release.
macro_rules! release_tests {
    ($module:ident, $release:ident: $($file:ident::$test:ident,)+) => {
        mod $module {
            $(
                // Programs and phones block a thread while others chat.
                #[tokio::test(flavor = "multi_thread", worker_threads = 2)]
                async fn $test() {
                    super::$file::$test(tertulia_test_support::Release::$release).await;
                }
            )+
        }
    };
}

release_tests! { v0_1_0, V0_1_0:
    clusters::the_cluster_data_is_intact_and_a_retry_is_recognised,
    clients::python_databases_open_and_their_outbox_is_sent,
    clients::the_typescript_storage_opens_and_its_outbox_is_sent,
}

release_tests! { v0_2_0, V0_2_0:
    clusters::the_cluster_data_and_its_audit_log_are_intact,
    clients::python_databases_open_and_their_outbox_is_sent,
    clients::the_typescript_storage_opens_and_its_outbox_is_sent,
    migrations::the_search_index_is_folded_again,
    migrations::the_replies_to_a_popular_message_are_counted_once,
    operations::a_move_that_was_under_way_ends_and_loses_nothing,
}

release_tests! { v0_3_0, V0_3_0:
    clusters::the_cluster_data_and_its_audit_log_are_intact,
    clients::client_databases_open_and_their_outboxes_are_sent,
}

release_tests! { v0_4_0, V0_4_0:
    clusters::the_cluster_data_and_its_audit_log_are_intact,
    clients::client_databases_open_and_their_outboxes_are_sent,
    clients::a_phones_keys_open_and_encrypted_outboxes_are_sent,
}

release_tests! { v0_5_0, V0_5_0:
    clusters::the_cluster_data_and_its_audit_log_are_intact,
    clusters::the_teams_are_intact_and_still_apart,
    clients::client_databases_open_and_their_outboxes_are_sent,
    clients::a_phones_keys_open_and_a_supplied_secret_restores_them,
    migrations::reactions_replies_and_bans_are_counted_once,
}

release_tests! { v0_6_0, V0_6_0:
    clusters::the_cluster_data_and_its_audit_log_are_intact,
    clusters::the_teams_are_intact_and_still_apart,
    clients::client_databases_open_and_their_outboxes_are_sent,
    clients::a_phones_keys_open_and_a_supplied_secret_restores_them,
    clients::a_terminal_keeps_its_trust_and_its_recovery_key_restores,
    clients::a_browsers_keys_open_and_its_outbox_is_sent,
    operations::a_move_that_was_under_way_ends_and_loses_nothing,
    operations::nodes_that_joined_by_address_start_again,
    operations::a_backup_is_restored_with_its_join_tokens,
    operations::a_container_continues_its_store,
    operations::an_export_is_imported_whole,
}

pub(super) fn script(name: &str) -> PathBuf {
    PathBuf::from(env!("CARGO_MANIFEST_DIR")).join("tests/releases").join(name)
}

pub(super) async fn small_cluster() -> Cluster {
    Cluster::builder().nodes(1).stores(1).slots(8).start().await
}

/// The text of the next message that is pushed; other things come between.
pub(super) async fn text(client: &mut Client) -> String {
    loop {
        if let Push::New(new) = client.push().await {
            return new.message.content.expect("it is not encrypted");
        }
    }
}

pub(super) async fn ask(cluster: &Cluster, token: &str, method: &str, path: &str, body: Option<&str>) -> Value {
    let answer = cluster.ask_as(token, Member::Router(1), method, path, body).await;
    let answer = answer.unwrap_or_else(|error| panic!("{method} {path}: {error}"));
    assert!((200..300).contains(&answer.status), "{method} {path}: {} {}", answer.status, answer.body);
    answer.json()
}

pub(super) fn texts(events: &[Event]) -> Vec<&str> {
    events.iter().filter_map(|event| event.content.as_deref()).collect()
}

fn read_json(file: &Path) -> Value {
    serde_json::from_slice(&fs::read(file).expect("the archive has this file")).expect("JSON")
}

/// Compares a router's responses with those that the release gave, by the program in the unpacked archive.
fn check_at(router_url: &str, files: &Path) {
    // The samples with teams have only facts.
    let file = files.join("expected.json");
    if file.exists() {
        let mut expected = read_json(&file);
        changes::apply(&mut expected);
        fs::write(file, expected.to_string()).expect("a file can be written");
    }
    run(Command::new("python3").arg(files.join("check.py")).args(["--router", router_url]));
}

fn check(Inherited { cluster, files, .. }: &Inherited) {
    check_at(&cluster.router_url(1), files);
}

/// Checks the data as soon as the cluster is ready, and again at today's level, where the stores must have today's layout.
async fn check_until_upgraded(inherited: &Inherited) {
    let cluster = &inherited.cluster;
    check(inherited);
    super::upgrade::reaches_level(cluster, LEVEL.get()).await;
    for store in cluster.stores() {
        let rows = cluster.sql(store).await.query("SELECT relname::text FROM pg_class WHERE relkind = 'p'", &[]).await;
        let partitioned: Vec<String> = rows.expect("the store answers").iter().map(|row| row.get(0)).collect();
        assert_eq!(partitioned, ["event"], "store {store}");
    }
    check(inherited);
}

fn verify(cluster: &Cluster) {
    cluster.ctl_ok(&["verify", "--no-rest"]);
    cluster.assert_no_errors();
}
