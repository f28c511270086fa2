//! The main cluster of each release, and the one with teams.

use serde_json::json;
use tertulia_test_support::{Cluster, Inherited, Release};

use super::{ask, check, check_until_upgraded, clients::terminals_decrypt_their_history, read_json, verify};

/// Of the app's back end in the cluster of 0.1.0; no secret.
const API_KEY: &str = "tertulia_9c7f01912b952a28812439a2c8866bcd292a403730fd3f999d5dc6228870cd30";
/// The last entry of the audit log in each release's cluster.
const AUDIT_HEADS: [(Release, &str); 5] = [
    (Release::V0_2_0, "52:80cdac3164aed800d198de6aa42e0450eed119aba78ccf230401a6a44d20abe6"),
    (Release::V0_3_0, "147:ea5352040b2e9e2dbfdbc39787b6ed87b86e47f0f387c6a18325f7129bb7e098"),
    (Release::V0_4_0, "300:6c47df60d73bce7ab0df6a9e0b59be52cc37c6fa64f51e08a1354433f25a24bf"),
    (Release::V0_5_0, "1331:99e6258e4debb3cfc41a0ca53ebbf2777a6224372b9169053a130beeb10a3239"),
    (Release::V0_6_0, "2262:12a14eace95cc78e69ca4a4667b893aab9e33cd3dd2942c0693567397fa10dc0"),
];
const TEAMS_AUDIT_HEADS: [(Release, &str); 2] = [
    (Release::V0_5_0, "18:965d9d5f8ac2c685a0e6c4508d5554d56c64bb5159540fd7d6bd5f9530bcdcda"),
    (Release::V0_6_0, "43:330262c0c00dfde343c6a8218e6f5f90929b082221285637b281b6fb54da690c"),
];

fn verify_audit_log(cluster: &Cluster, heads: &[(Release, &str)], release: Release) {
    let (_, head) = heads.iter().find(|(of, _)| *of == release).expect("the release has an audit log");
    cluster.ctl_ok(&["audit", "verify", "--expect", head]);
}

pub(super) async fn the_cluster_data_is_intact_and_a_retry_is_recognised(release: Release) {
    let inherited = Inherited::start(release).await;
    let cluster = &inherited.cluster;
    check_until_upgraded(&inherited).await;

    let (ana, bruno) = (cluster.login("ana").await, cluster.login("bruno").await);
    let said = json!({ "temp_id": "compat-1", "content": "Hello Bruno" }).to_string();
    let again = ask(cluster, &ana.token, "POST", &format!("/v1/users/{}/messages", bruno.user), Some(&said)).await;
    assert_eq!(again["message"]["seq"], 1, "a retry is still one: {again}");
    let carla = cluster.login("carla").await.user;
    let carla = ask(cluster, API_KEY, "GET", &format!("/v1/app/users/{carla}"), None).await;
    assert_eq!(carla["disabled"], true, "{carla}");
    // None of this has changed anything.
    check(&inherited);

    terminals_decrypt_their_history(&inherited).await;
    let next = cluster.connect(1, "ana").await.send(bruno.user, "today", "and on it goes").await;
    assert_eq!(next.seq.get(), 12);
    verify(cluster);
}

/// `check.py` also retries requests that the release acknowledged, which compares the stored hashes of their payloads.
pub(super) async fn the_cluster_data_and_its_audit_log_are_intact(release: Release) {
    let inherited = Inherited::start(release).await;
    let cluster = &inherited.cluster;
    check_until_upgraded(&inherited).await;
    terminals_decrypt_their_history(&inherited).await;

    let sample = read_json(&inherited.files.join("sample.json"));
    let ana = sample["tokens"]["ana"].as_str().expect("a token");
    let message = json!({ "temp_id": "today", "content": "and on it goes" }).to_string();
    let next = ask(cluster, ana, "POST", "/v1/users/42/messages", Some(&message)).await;
    assert_eq!(next["message"]["seq"], 12, "{next}");
    for (name, file) in sample["files_without_message"].as_object().into_iter().flatten() {
        let object = cluster.folder().join("bucket/objects/files").join(file["key"].as_str().expect("a key"));
        assert!(object.is_file(), "the upgrade has removed the {name} file");
    }
    verify_audit_log(cluster, &AUDIT_HEADS, release);
    verify(cluster);
}

pub(super) async fn the_teams_are_intact_and_still_apart(release: Release) {
    let inherited = Inherited::start_from(release, "teams-data.tar.zst").await;
    check_until_upgraded(&inherited).await;
    verify_audit_log(&inherited.cluster, &TEAMS_AUDIT_HEADS, release);
    verify(&inherited.cluster);
}
