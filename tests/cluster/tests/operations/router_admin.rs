//! A router's admin port.

use tertulia_test_support::{Cluster, Member, http};

#[tokio::test]
async fn the_client_port_has_health_but_no_metrics_with_an_admin_port_or_without() {
    let cluster = Cluster::builder().nodes(1).stores(1).set("routers.2.admin_address", "").start().await;
    let status = async |address, path| http::request(address, "GET", path, None).await.unwrap().status;
    let [with, without] = [1, 2].map(|id| cluster.address(Member::Router(id)));
    let admin = cluster.metrics_address(Member::Router(1));
    for address in [admin, with, without] {
        assert_eq!(status(address, "/health/ready").await, 200);
    }
    assert_eq!((status(with, "/metrics").await, status(without, "/metrics").await), (404, 404));
    assert_eq!(status(admin, "/v1/openapi.json").await, 404, "the admin port serves no clients");
    let metrics = cluster.metrics(Member::Router(1)).await;
    assert!(metrics.contains("tertulia_router_held_bytes"), "{metrics}");

    let listed = String::from_utf8(cluster.ctl(&["endpoints", "--set=routers.2.admin_address="]).stdout).unwrap();
    assert!(listed.contains(&format!("router 1 {with}\nrouter-admin 1 {admin}\nrouter 2 {without}\n")), "{listed}");
    assert!(!listed.contains("router-admin 2"), "{listed}");
    cluster.assert_no_errors();
}
