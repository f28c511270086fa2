//! `tertulia-bench-day`, in small.

use std::{fs, process::Command};

use serde_json::{Value, json};
use tertulia_test_support::{Cluster, FakeFcm, Member, binary};
use tokio::task::block_in_place;

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_day_benchmark_sends_its_command_mix_and_fails_if_a_notification_is_missing() {
    let fcm = FakeFcm::start().await;
    let cluster = Cluster::builder().nodes(1).routers(1).workers(1).notifying_by(&fcm).long_timeouts().start().await;
    cluster.write_pid_files();
    let [report, notifications] = ["day.json", "notifications"].map(|name| cluster.folder().join(name));
    fs::write(&notifications, "").unwrap();
    let day = |task: &str| {
        let mut command = Command::new(binary("tertulia-bench-day"));
        command.args(["--router", &cluster.address(Member::Router(1)).to_string()]);
        command.args(["--users", "200", "--groups", "2", "--large-among", "0", task]);
        command
    };
    assert!(block_in_place(|| day("fill").status()).unwrap().success());
    // Nothing writes the file of notifications, so each one is missing.
    for (notified, missing) in [("0", 0), ("5", 20)] {
        let mut run = day("run");
        run.args(["--notified", notified, "--rate", "20", "--warm-up", "0", "--seconds", "2"]);
        run.args((missing > 0).then_some("--each-action"));
        run.arg("--data").arg(cluster.folder()).arg("--json").arg(&report).arg("--notifications").arg(&notifications);
        let status = block_in_place(|| run.status()).unwrap();
        let report: Value = serde_json::from_slice(&fs::read(&report).unwrap()).unwrap();
        let rate = &report["rates"][0];
        assert_eq!([&report["connected"], &rate["undelivered"], &rate["unnotified"]], [50, 0, missing], "{report}");
        assert_eq!(rate["commands"]["dm:send"], 20 + missing);
        assert_eq!(status.success(), missing == 0, "{report}");
        if missing > 0 {
            let alone = |what: &str| report["rates"].as_array().unwrap().iter().find(|it| it["what"] == what).unwrap();
            assert_eq!(alone("idle seconds")["commands"], json!({}));
            assert_eq!(alone("delivered messages")["commands"]["dm:send"], 40);
        }
    }
    cluster.assert_no_errors();
}
