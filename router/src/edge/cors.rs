//! Which web pages may use the router, and the CORS headers that tell their browsers.
//!
//! | `router.allowed_origins` | sockets and polling | REST |
//! |---|---|---|
//! | empty | any origin | no CORS headers |
//! | a list | those listed, and the router's own | CORS headers for those listed |
//!
//! `router.dev_origins` are treated as listed, but leave sockets and polling open to any origin.
//!
//! A request without `Origin` is not from a page, and is left alone; so is a native app's WebSocket. Tokens are never cookies, so this is not what
//! protects a user's data.

use std::{sync::Arc, time::Instant};

use axum::{
    http::{HeaderMap, HeaderValue, Method, Request, StatusCode, header},
    response::{IntoResponse, Response},
};
use tertulia_runtime::{config::OriginPattern, telemetry::Recurring};

use crate::{metrics::ORIGINS_REFUSED, polling::is_session_path};

const METHODS: HeaderValue = HeaderValue::from_static("GET, POST, PUT, PATCH, DELETE");
const EXPOSED: HeaderValue =
    HeaderValue::from_static("allow, ratelimit, ratelimit-policy, retry-after, www-authenticate, x-trace-id");
/// The longest that Chromium caches a preflight response.
const MAX_AGE_SECONDS: HeaderValue = HeaderValue::from_static("7200");
const REFUSAL: &str = "this origin is not in router.allowed_origins";
/// React Native adds `Origin` to a WebSocket, so the client marks the handshake. A page cannot add a header to one.
const NATIVE: &str = "tertulia-native";

/// The origin policy of the client port. Cheap to clone.
#[derive(Clone, Default)]
pub struct Cors {
    listed: Arc<[OriginPattern]>,
    restricts_sessions: bool,
    refusals: Arc<Recurring>,
}

/// What is to be done about a request's origin.
pub(super) enum CorsDecision {
    /// The response is the same for every origin.
    Unconcerned,
    /// The request is answered without CORS headers, so a page of another origin cannot read the response.
    Unshared,
    Shared(Grant),
    Preflight(Grant, Option<HeaderValue>),
    Refused,
}

pub(super) struct Grant {
    origin: HeaderValue,
    /// Only an origin that is listed by name may send cookies, for a proxy before the router.
    is_named: bool,
}

impl Cors {
    pub fn new(allowed: &[OriginPattern], dev: &[OriginPattern]) -> Self {
        Self {
            listed: allowed.iter().chain(dev).cloned().collect(),
            restricts_sessions: !allowed.is_empty(),
            refusals: Arc::default(),
        }
    }

    pub(super) fn rule<B>(&self, request: &Request<B>) -> CorsDecision {
        let (path, headers) = (request.uri().path(), request.headers());
        let is_session = path == "/v1/ws" || is_session_path(path);
        if !is_session && (self.listed.is_empty() || !path.starts_with("/v1/")) {
            return CorsDecision::Unconcerned;
        }
        let Some(origin) = headers.get(header::ORIGIN) else { return CorsDecision::Unshared };
        let text = origin.to_str().unwrap_or_default();
        let is_named = self.listed.iter().any(|pattern| !pattern.is_any() && pattern.contains(text));
        let is_allowed =
            is_named || (is_session && !self.restricts_sessions) || self.listed.iter().any(OriginPattern::is_any);
        let is_preflight =
            request.method() == Method::OPTIONS && headers.contains_key(header::ACCESS_CONTROL_REQUEST_METHOD);
        let grant = Grant { origin: origin.clone(), is_named };
        if is_allowed && is_preflight {
            CorsDecision::Preflight(grant, headers.get(header::ACCESS_CONTROL_REQUEST_HEADERS).cloned())
        } else if is_allowed {
            CorsDecision::Shared(grant)
        } else if is_preflight || (is_session && !is_own(text, headers) && !is_native(headers)) {
            self.log_refusal(text);
            CorsDecision::Refused
        } else {
            CorsDecision::Unshared
        }
    }

    /// Clients fall back to polling or retry silently, so the log is where an operator learns of it.
    fn log_refusal(&self, origin: &str) {
        if let Some(trouble) = self.refusals.failed(Instant::now()) {
            tracing::warn!(
                origin = origin.get(..256).unwrap_or(origin),
                refusals = trouble.failures,
                "refused an origin that is not in router.allowed_origins; if it is the routers' public address, add it"
            );
        }
    }
}

impl CorsDecision {
    /// The response, if the request is to go no further.
    pub(super) fn answer(&self) -> Option<Response> {
        match self {
            Self::Preflight(..) => Some(StatusCode::NO_CONTENT.into_response()),
            Self::Refused => {
                metrics::counter!(ORIGINS_REFUSED).increment(1);
                Some((StatusCode::FORBIDDEN, REFUSAL).into_response())
            }
            Self::Unconcerned | Self::Unshared | Self::Shared(_) => None,
        }
    }

    /// Adds the headers to any response, errors too.
    pub(super) fn mark(self, headers: &mut HeaderMap) {
        if !matches!(self, Self::Unconcerned) {
            headers.append(header::VARY, HeaderValue::from_static("origin"));
        }
        let grant = match self {
            Self::Unconcerned | Self::Unshared | Self::Refused => return,
            Self::Shared(grant) => {
                headers.insert(header::ACCESS_CONTROL_EXPOSE_HEADERS, EXPOSED);
                grant
            }
            Self::Preflight(grant, asked) => {
                headers.append(header::VARY, HeaderValue::from_static("access-control-request-headers"));
                headers.insert(header::ACCESS_CONTROL_ALLOW_METHODS, METHODS);
                headers.insert(header::ACCESS_CONTROL_MAX_AGE, MAX_AGE_SECONDS);
                headers.extend(asked.map(|asked| (header::ACCESS_CONTROL_ALLOW_HEADERS, asked)));
                grant
            }
        };
        headers.insert(header::ACCESS_CONTROL_ALLOW_ORIGIN, grant.origin);
        if grant.is_named {
            headers.insert(header::ACCESS_CONTROL_ALLOW_CREDENTIALS, HeaderValue::from_static("true"));
        }
    }
}

fn is_native(headers: &HeaderMap) -> bool {
    headers.contains_key(NATIVE) && headers.contains_key(header::UPGRADE)
}

/// Whether the origin is the host that was asked for: the router's own page, or a library that names the URL that it
/// connects to, as React Native does. A page cannot set these headers. The scheme is not known behind a balancer.
fn is_own(origin: &str, headers: &HeaderMap) -> bool {
    fn bare(host: &str) -> &str {
        host.strip_suffix(":443").or_else(|| host.strip_suffix(":80")).unwrap_or(host)
    }
    let Some((_, authority)) = origin.trim_end_matches('/').split_once("://") else { return false };
    let hosts = ["host", "x-forwarded-host"].into_iter().filter_map(|name| headers.get(name)?.to_str().ok());
    hosts.flat_map(|list| list.split(',')).any(|host| bare(host.trim()).eq_ignore_ascii_case(bare(authority)))
}
