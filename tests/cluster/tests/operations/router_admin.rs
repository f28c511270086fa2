//! A router's admin port.

use std::net::{Ipv4Addr, SocketAddr};

use tertulia_test_support::{Cluster, Member, PortBlock, http};

#[tokio::test]
async fn with_an_admin_port_the_client_port_has_health_but_no_metrics() {
    let mut ports = PortBlock::reserve();
    let admin = SocketAddr::from((Ipv4Addr::LOCALHOST, ports.take()));
    let cluster = Cluster::builder().nodes(1).stores(1).set("routers.1.admin_address", admin).start().await;
    let status = async |address, path| http::request(address, "GET", path, None).await.unwrap().status;
    let [with, without] = [1, 2].map(|id| cluster.address(Member::Router(id)));
    for address in [admin, with, without] {
        assert_eq!(status(address, "/health/ready").await, 200);
    }
    assert_eq!((status(with, "/metrics").await, status(without, "/metrics").await), (404, 200));
    assert_eq!(status(admin, "/v1/openapi.json").await, 404, "the admin port serves no clients");
    let metrics = http::request(admin, "GET", "/metrics", None).await.unwrap().body;
    assert!(metrics.contains("tertulia_router_held_bytes"), "{metrics}");

    let listed = cluster.ctl(&["endpoints", &format!("--set=routers.1.admin_address={admin}")]).stdout;
    let listed = String::from_utf8(listed).unwrap();
    assert!(listed.contains(&format!("router 1 {with}\nrouter-admin 1 {admin}\nrouter 2 {without}\n")), "{listed}");
    cluster.assert_no_errors();
}
