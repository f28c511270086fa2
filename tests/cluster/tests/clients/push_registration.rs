//! The Rust client's push registration, on a real cluster.

use std::assert_matches;

use serde_json::Value;
use tertulia_client::{Client, DevicePlatform, DeviceRegistration, PushProvider, PushStatus, Stage};
use tertulia_test_support::{Cluster, Member, eventually};

use super::outbox_files::open;

async fn answer(client: &Client) -> PushStatus {
    eventually("the server's answer", async || client.push_status().ok().filter(|it| *it != PushStatus::Pending)).await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_registration_survives_a_restart_is_retried_and_replaces_the_one_before() {
    let cluster = Cluster::builder().nodes(1).routers(1).long_timeouts().start().await;
    let token = cluster.token("ana").await;
    let listed = async |field: &str| -> Vec<Value> {
        let list = cluster.ask_as(&token, Member::Router(1), "GET", "/v1/devices", None).await.unwrap().json();
        list["devices"].as_array().unwrap().iter().map(|it| it[field].clone()).collect()
    };
    let mut registration = DeviceRegistration::new(DevicePlatform::Ios, "ab".repeat(32), "1.0");
    registration.language = Some("es".into());
    let ana = open(&cluster, "ana").await;
    ana.register_device(&registration).unwrap();
    ana.close();

    // While Redis is full, a router stores the device but answers 503.
    cluster.fill_redis(true).await.unwrap();
    let ana = open(&cluster, "ana").await;
    ana.set_stage(Stage::Background { flush_ms: 60_000 });
    eventually("the first attempt", async || (listed("language").await == ["es"]).then_some(())).await;
    assert_eq!(ana.push_status().unwrap(), PushStatus::Pending);
    cluster.fill_redis(false).await.unwrap();
    assert_eq!(answer(&ana).await, PushStatus::Registered);

    ana.set_stage(Stage::Foreground);
    ana.register_device(&DeviceRegistration::new(DevicePlatform::Ios, "a new token", "2.0")).unwrap();
    assert_eq!(answer(&ana).await, PushStatus::Registered);
    assert_eq!(listed("app_version").await, ["2.0"]);
    ana.unregister_device().unwrap();
    assert_eq!(answer(&ana).await, PushStatus::Unregistered);
    assert!(listed("app_version").await.is_empty());

    registration.provider = Some(PushProvider::Apns);
    ana.register_device(&registration).unwrap();
    let status = answer(&ana).await;
    assert_matches!(&status, PushStatus::Refused { reason } if reason.to_lowercase().contains("apns"));
}
