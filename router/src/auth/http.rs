//! Requests to an identity provider: over TLS, without redirects, bounded in time and size.

use std::{net::IpAddr, time::Duration};

use anyhow::ensure;
use reqwest::{Client, Response, Url, redirect::Policy};

const REQUEST_TIMEOUT: Duration = Duration::from_secs(5);
const RESPONSE_BYTES_MAX: usize = 256 * 1024;

/// Requires HTTPS, because an attacker who can change a provider's response can sign in as any user.
pub(super) fn require_secure(url: &Url) -> anyhow::Result<()> {
    let is_secure = url.scheme() == "https" || url.scheme() == "http" && is_loopback(url);
    ensure!(is_secure, "expected https://, or http:// on loopback");
    Ok(())
}

pub(super) fn client_for(url: &Url) -> anyhow::Result<Client> {
    require_secure(url)?;
    let http = Client::builder()
        .redirect(Policy::none())
        .timeout(REQUEST_TIMEOUT)
        .user_agent(concat!("tertulia/", env!("CARGO_PKG_VERSION")));
    Ok(if is_loopback(url) { http.no_proxy() } else { http }.build()?)
}

pub(super) async fn body(response: &mut Response) -> anyhow::Result<Vec<u8>> {
    let mut body = Vec::new();
    while let Some(chunk) = response.chunk().await.map_err(reqwest::Error::without_url)? {
        ensure!(body.len() + chunk.len() <= RESPONSE_BYTES_MAX, "the response exceeds {RESPONSE_BYTES_MAX} bytes");
        body.extend_from_slice(&chunk);
    }
    Ok(body)
}

fn is_loopback(url: &Url) -> bool {
    let host = url.host_str().unwrap_or_default().trim_matches(['[', ']']);
    host == "localhost" || host.parse::<IpAddr>().is_ok_and(|address| address.is_loopback())
}
