//! Finds out which rate limits count a route's requests.

use std::{collections::BTreeSet, net::Ipv6Addr};

use tertulia_test_support::{Builder, http};

use super::{
    attempt::Outcome,
    callers::Caller,
    rows::{Row, Surface},
    stage::Stage,
};

const ADDRESS: &str = "address";
const OF_USERS: [&str; 13] = [
    "sends",
    "changes",
    "groups",
    "account",
    "uploads",
    "uploads_per_day",
    "upload_mib_per_day",
    "people_per_day",
    "keys",
    "searches",
    "signals",
    "reports",
    "reads",
];
/// Health and the pages' files.
const UNCOUNTED: [&str; 12] = [
    "GET /",
    "GET /app.js",
    "GET /push-key",
    "GET /elements.js",
    "GET /static/1/elements/index.js",
    "GET /docs",
    "GET /desk",
    "GET /desk/",
    "GET /desk/app.js",
    "GET /health/live",
    "GET /health/ready",
    "GET /health/startup",
];

/// No user reaches a limit, and a forwarded address has one request. The callers come from loopback, which is exempt.
pub fn configure(builder: Builder) -> Builder {
    let builder = OF_USERS.iter().fold(builder, |builder, name| builder.set(&format!("limits.{name}"), 100_000));
    builder.set("limits.enabled", true).set("limits.requests_per_address", 1).set("router.trusted_proxies", "127.0.0.1")
}

/// `None` unless the row is a route of the client port.
pub async fn of(stage: &Stage, surface: Surface, row: &Row, cells: &[(Caller, Outcome)]) -> Option<String> {
    if !matches!(surface, Surface::UserRoutes | Surface::AppRoutes | Surface::ClientPort) {
        return None;
    }
    let request = row.request.replace(['{', '}'], "");
    let (method, path) = request.split_once(' ').unwrap();
    let from = Ipv6Addr::new(0x2001, 0xdb8, rand::random(), rand::random(), 0, 0, 0, 1).to_string();
    let (headers, mut limited) = ([("X-Forwarded-For", from.as_str())], [false; 2]);
    for it in &mut limited {
        *it = http::with_headers(stage.address(surface), &headers, method, path, None).await.unwrap().status == 429;
    }
    let is_counted = !UNCOUNTED.contains(&row.operation.as_str());
    assert_eq!(limited, [false, is_counted], "which of two requests from one address are limited: {request}");

    let of_users: BTreeSet<&String> = cells.iter().filter_map(|(_, outcome)| outcome.limit.as_ref()).collect();
    let first = if is_counted { ADDRESS } else { "none" };
    Some(of_users.iter().fold(first.to_owned(), |text, name| format!("{text}, `{name}`")))
}
