//! Serves the chat page and the desk. `build.rs` embeds `web/chat`, with the TypeScript client, and `web/desk`.

use std::sync::Arc;

use axum::{
    Router,
    http::{HeaderMap, HeaderValue, header},
    response::Response,
    routing::get,
};
use tertulia_http::Asset;

/// Allows only the router's own scripts, styles and images.
const CONTENT_SECURITY_POLICY: &str = "default-src 'self'; img-src 'self' data:; \
     object-src 'none'; base-uri 'none'; form-action 'self'; frame-ancestors 'none'";

struct Embedded {
    /// Relative to `web/`.
    path: &'static str,
    plain: &'static [u8],
    gzip: &'static [u8],
}

impl Embedded {
    fn is_of_desk(&self) -> bool {
        self.path.starts_with("desk/")
    }
}

const FILES: &[Embedded] = include!(concat!(env!("OUT_DIR"), "/page.rs"));

/// A file of a page that needs nothing from elsewhere, such as the reference.
pub fn asset(path: &'static str, bytes: &'static [u8]) -> Asset {
    Asset::new(path, bytes, CONTENT_SECURITY_POLICY)
}

/// `file_origins` are where the page may upload files to and show them from.
pub fn router<S: Clone + Send + Sync + 'static>(file_origins: &[String]) -> Router<S> {
    serve(FILES.iter().filter(|file| !file.is_of_desk()), "chat/", &policy(file_origins))
}

/// The desk's own files, and the chat page's modules under `/chat/`, from where the desk imports them.
pub fn desk<S: Clone + Send + Sync + 'static>(file_origins: &[String]) -> Router<S> {
    let files = file_origins.join(" ");
    let policy = format!(
        "default-src 'none'; script-src 'self'; style-src 'self'; connect-src 'self' {files}; \
         img-src 'self' blob: {files}; base-uri 'none'; form-action 'none'; frame-ancestors 'none'; \
         require-trusted-types-for 'script'"
    );
    let policy = HeaderValue::from_str(&policy).expect("origins are written in visible ASCII");
    serve(FILES.iter().filter(|file| file.is_of_desk() || file.path.ends_with(".js")), "", &policy)
}

/// Serves each file at its path without the prefix `root`.
fn serve<S: Clone + Send + Sync + 'static>(
    files: impl Iterator<Item = &'static Embedded>,
    root: &str,
    policy: &HeaderValue,
) -> Router<S> {
    files.fold(Router::new(), |router, file| {
        let served = Arc::new(Served::new(file, policy.clone()));
        let handler = get(move |headers: HeaderMap| async move { served.respond(&headers) });
        match file.path.trim_start_matches(root) {
            "index.html" => router.route("/", handler),
            "desk/index.html" => router.route("/desk", handler.clone()).route("/desk/", handler),
            path => router.route(&format!("/{path}"), handler),
        }
    })
}

fn policy(file_origins: &[String]) -> HeaderValue {
    let files = file_origins.join(" ");
    let policy = format!(
        "default-src 'self'; script-src 'self' 'wasm-unsafe-eval'; connect-src 'self' ws: wss: {files}; \
         img-src 'self' data: blob: {files}; media-src 'self' blob: {files}; object-src 'none'; base-uri 'none'; \
         form-action 'self'; frame-ancestors 'none'"
    );
    HeaderValue::from_str(&policy).expect("origins are written in visible ASCII")
}

struct Served {
    plain: Asset,
    gzip: Asset,
    policy: HeaderValue,
}

impl Served {
    fn new(file: &Embedded, policy: HeaderValue) -> Self {
        Self { plain: asset(file.path, file.plain), gzip: asset(file.path, file.gzip), policy }
    }

    fn respond(&self, request: &HeaderMap) -> Response {
        let compressed = accepts_gzip(request);
        let mut response = if compressed { &self.gzip } else { &self.plain }.respond(request);
        let headers = response.headers_mut();
        headers.insert(header::CONTENT_SECURITY_POLICY, self.policy.clone());
        headers.insert(header::VARY, HeaderValue::from_static("accept-encoding"));
        if compressed {
            headers.insert(header::CONTENT_ENCODING, HeaderValue::from_static("gzip"));
        }
        response
    }
}

fn accepts_gzip(request: &HeaderMap) -> bool {
    let lists = request.get_all(header::ACCEPT_ENCODING).into_iter().filter_map(|value| value.to_str().ok());
    lists.flat_map(|list| list.split(',')).any(|coding| {
        let (name, weight) = coding.split_once(';').unwrap_or((coding, "q=1"));
        let is_refused = weight.trim().trim_start_matches("q=").parse().is_ok_and(|weight: f32| weight <= 0.0);
        name.trim().eq_ignore_ascii_case("gzip") && !is_refused
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_file_has_a_type_that_browsers_take() {
        for file in FILES {
            assert_ne!(asset(file.path, file.plain).content_type, "application/octet-stream", "{}", file.path);
        }
    }

    /// Only `import()` loads these. `tests/browser/app.test.mjs` weighs the first load in a browser.
    const ON_DEMAND: [&str; 8] = [
        "chat/samples/",
        "chat/vendor/emoji.js",
        "chat/view/emoji-picker.js",
        "chat/view/encryption-dialog.js",
        "chat/view/reactors-dialog.js",
        "chat/view/report-dialog.js",
        "chat/view/settings-dialog.js",
        "chat/view/timer-dialog.js",
    ];
    /// Only a browser in which the user has turned encryption on loads these.
    const ENCRYPTION: [&str; 3] = ["chat/model/encryption.js", "chat/tertulia-encryption/", "chat/vendor/vodozemac"];

    #[test]
    fn the_first_load_is_below_150_kilobytes_compressed() {
        let (later, first): (Vec<_>, Vec<_>) = FILES
            .iter()
            .filter(|file| !file.is_of_desk() && !ENCRYPTION.iter().any(|start| file.path.starts_with(start)))
            .partition(|file| ON_DEMAND.iter().any(|start| file.path.starts_with(start)));
        assert!(first.iter().any(|file| file.path == "chat/tertulia-client/index.js"));
        let [first, later] = [first, later].map(|files| files.iter().map(|file| file.gzip.len()).sum::<usize>());
        assert!(first < 150_000, "{first} bytes");
        assert!(later < 30_000, "{later} bytes on demand");
    }

    #[test]
    fn a_file_is_compressed_only_for_those_who_accept_that() {
        let served = Served::new(&FILES[0], policy(&[]));
        for (accepted, compressed) in
            [("gzip, br", true), ("br, GZIP;q=0.5", true), ("gzip; q=0", false), ("br", false)]
        {
            let request = HeaderMap::from_iter([(header::ACCEPT_ENCODING, HeaderValue::from_static(accepted))]);
            assert_eq!(
                served.respond(&request).headers().contains_key(header::CONTENT_ENCODING),
                compressed,
                "{accepted}"
            );
        }
        assert!(!served.respond(&HeaderMap::new()).headers().contains_key(header::CONTENT_ENCODING));
    }
}
