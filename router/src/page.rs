//! Serves the chat page, the custom elements and the desk, which `build.rs` embeds from `web/`.
//!
//! `/app.js` and `/elements.js` are small, and import the rest from `/static/VERSION/`, where the version is a hash of the
//! files there. A returning browser therefore revalidates one script, and takes the others from its cache.

use std::{collections::HashMap, path, sync::Arc};

use aws_lc_rs::signature::{ECDSA_P256_SHA256_FIXED_SIGNING, EcdsaKeyPair, KeyPair};
use axum::{
    Router,
    extract::Path,
    http::{HeaderMap, HeaderValue, StatusCode, header},
    response::{IntoResponse, Response},
    routing::get,
};
use base64::{Engine, prelude::BASE64_URL_SAFE_NO_PAD};
use tertulia_http::Asset;
use tokio_rustls::rustls::pki_types::{PrivatePkcs8KeyDer, pem::PemObject};

/// Allows only the router's own scripts, styles and images.
const CONTENT_SECURITY_POLICY: &str = "default-src 'self'; img-src 'self' data:; \
     object-src 'none'; base-uri 'none'; form-action 'self'; frame-ancestors 'none'";

struct Embedded {
    /// The path of its URL, without the first slash and the version.
    path: &'static str,
    plain: &'static [u8],
    gzip: &'static [u8],
}

impl Embedded {
    fn is_of_desk(&self) -> bool {
        self.path.starts_with("desk/")
    }

    /// Whether pages of every origin may load it. The chat page's own files, with the development sign-in, are not shared.
    fn is_shared(&self) -> bool {
        let path = self.path.trim_prefix("static/");
        path == "elements.js" || path.starts_with("elements/")
    }

    /// Its URLs without a version.
    fn urls(&self) -> Vec<String> {
        let paths = match self.path {
            "index.html" => vec![""],
            "desk/index.html" => vec!["desk", "desk/"],
            path if path.starts_with("static/") => vec![],
            path => vec![path],
        };
        paths.into_iter().map(|path| format!("/{path}")).collect()
    }
}

const FILES: &[Embedded] = include!(concat!(env!("OUT_DIR"), "/page.rs"));
const VERSION: &str = env!("WEB_VERSION");
const VERSIONED_ROUTE: &str = "/static/{version}/{*path}";
const IMMUTABLE: HeaderValue = HeaderValue::from_static("public, max-age=31536000, immutable");

/// By [`Embedded::path`].
type ServedFiles = HashMap<&'static str, Arc<Served>>;

/// A file of a page that needs nothing from elsewhere, such as the reference.
pub fn asset(path: &'static str, bytes: &'static [u8]) -> Asset {
    Asset::new(path, bytes, CONTENT_SECURITY_POLICY)
}

/// `file_origins` are where the page may upload files to and show them from.
pub fn router<S: Clone + Send + Sync + 'static>(file_origins: &[String]) -> Router<S> {
    let files = Arc::new(prepare(FILES.iter().filter(|file| !file.is_of_desk()), &policy(file_origins)));
    let router = unversioned(&files);
    let handler = move |Path((version, path)): Path<(String, String)>, request: HeaderMap| async move {
        versioned(&files, &version, &path, &request)
    };
    router.route(VERSIONED_ROUTE, get(handler))
}

/// The public key with which the chat page subscribes to Web Push, in base64url. `None` if the private key cannot be
/// read: only workers need it, and they report a bad one.
pub fn push_key(private_key_file: &path::Path) -> Option<String> {
    let der = PrivatePkcs8KeyDer::from_pem_slice(&std::fs::read(private_key_file).ok()?).ok()?;
    let pair = EcdsaKeyPair::from_pkcs8(&ECDSA_P256_SHA256_FIXED_SIGNING, der.secret_pkcs8_der()).ok()?;
    Some(BASE64_URL_SAFE_NO_PAD.encode(pair.public_key()))
}

/// The desk's files. It shares only the icon with the chat page.
pub fn desk<S: Clone + Send + Sync + 'static>(file_origins: &[String]) -> Router<S> {
    let files = file_origins.join(" ");
    let policy = format!(
        "default-src 'none'; script-src 'self'; style-src 'self'; connect-src 'self' {files}; \
         img-src 'self' blob: {files}; base-uri 'none'; form-action 'none'; frame-ancestors 'none'; \
         require-trusted-types-for 'script'"
    );
    let policy = HeaderValue::from_str(&policy).expect("origins are written in visible ASCII");
    unversioned(&prepare(FILES.iter().filter(|file| file.is_of_desk()), &policy))
}

fn prepare(files: impl Iterator<Item = &'static Embedded>, policy: &HeaderValue) -> ServedFiles {
    files.map(|file| (file.path, Arc::new(Served::new(file, policy.clone())))).collect()
}

fn unversioned<S: Clone + Send + Sync + 'static>(files: &ServedFiles) -> Router<S> {
    let mut router = Router::new();
    for served in files.values() {
        for url in served.file.urls() {
            let served = served.clone();
            router = router.route(&url, get(move |request: HeaderMap| async move { served.respond(&request) }));
        }
    }
    router
}

/// During and after an upgrade, pages ask for another version. They get this router's file, which they must revalidate.
fn versioned(files: &ServedFiles, version: &str, path: &str, request: &HeaderMap) -> Response {
    let Some(served) = files.get(format!("static/{path}").as_str()) else {
        return (StatusCode::NOT_FOUND, [(header::CACHE_CONTROL, "no-store")]).into_response();
    };
    let mut response = served.respond(request);
    if version == VERSION {
        response.headers_mut().insert(header::CACHE_CONTROL, IMMUTABLE);
    }
    response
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
    file: &'static Embedded,
    plain: Asset,
    gzip: Asset,
    policy: HeaderValue,
}

impl Served {
    fn new(file: &'static Embedded, policy: HeaderValue) -> Self {
        Self { file, plain: asset(file.path, file.plain), gzip: asset(file.path, file.gzip), policy }
    }

    fn respond(&self, request: &HeaderMap) -> Response {
        let compressed = accepts_gzip(request);
        let mut response = if compressed { &self.gzip } else { &self.plain }.respond(request);
        let headers = response.headers_mut();
        headers.insert(header::CONTENT_SECURITY_POLICY, self.policy.clone());
        headers.insert(header::VARY, HeaderValue::from_static("accept-encoding"));
        if self.file.is_shared() {
            headers.insert(header::ACCESS_CONTROL_ALLOW_ORIGIN, HeaderValue::from_static("*"));
        }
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

    const CLIENT: &str = "static/elements/modules/client.js";

    #[test]
    fn every_file_has_a_type_that_browsers_take() {
        for file in FILES {
            assert_ne!(asset(file.path, file.plain).content_type, "application/octet-stream", "{}", file.path);
        }
    }

    fn embedded(path: &str) -> &'static Embedded {
        FILES.iter().find(|file| file.path == path).unwrap_or_else(|| panic!("{path} is not served"))
    }

    /// The compressed sizes of these files and of all that they import, except by `import()`.
    fn first_load(paths: &[&str]) -> HashMap<&'static str, usize> {
        let mut sizes = HashMap::new();
        let mut pending: Vec<_> = paths.iter().copied().map(embedded).collect();
        while let Some(file) = pending.pop() {
            if sizes.insert(file.path, file.gzip.len()).is_none() {
                let source = String::from_utf8_lossy(file.plain);
                let imports = ["from\"", "import\""].into_iter().flat_map(|start| source.split(start).skip(1));
                let targets = imports.filter_map(|rest| rest.split('"').next()).filter(|it| it.starts_with('.'));
                pending.extend(targets.map(|target| imported(file, target)));
            }
        }
        sizes
    }

    fn imported(importer: &Embedded, target: &str) -> &'static Embedded {
        let path = resolve(importer.path, target);
        if importer.path.starts_with("static/") {
            return embedded(&path);
        }
        let rest = path.strip_prefix(&format!("static/{VERSION}/")).unwrap_or_else(|| panic!("{path} has no version"));
        embedded(&format!("static/{rest}"))
    }

    fn resolve(importer: &str, target: &str) -> String {
        let mut parts: Vec<_> = importer.split('/').collect();
        parts.pop();
        for part in target.split('/') {
            match part {
                "." => {}
                ".." => _ = parts.pop(),
                name => parts.push(name),
            }
        }
        parts.join("/")
    }

    #[test]
    fn the_first_load_is_at_most_five_requests_and_below_200_kilobytes_compressed() {
        for paths in [vec!["elements.js"], vec!["index.html", "page.css", "app.js"]] {
            let sizes = first_load(&paths);
            assert!(sizes.contains_key(CLIENT) && sizes.len() <= 5, "{sizes:?}");
            for name in ["encryption", "emoji-picker", "recorder"] {
                let on_demand = embedded(&format!("static/elements/modules/{name}.js"));
                assert!(!sizes.contains_key(on_demand.path), "{sizes:?}");
            }
            assert!(sizes.values().sum::<usize>() < 200_000, "{sizes:?}");
        }
    }

    #[test]
    fn every_url_of_the_elements_and_the_client_leads_to_one_copy_of_the_client() {
        for path in [
            "elements.js",
            "elements/index.js",
            "elements/tertulia-client/index.js",
            "elements/tertulia-client/files/index.js",
        ] {
            let sizes = first_load(&[path]);
            assert!(sizes.contains_key(CLIENT) && sizes[path] < 1_000, "{sizes:?}");
            assert!(sizes.keys().all(|it| embedded(it).is_shared()), "{sizes:?}");
        }
    }

    #[test]
    fn the_elements_have_no_development_sign_in() {
        let signs_in = |file: &&Embedded| String::from_utf8_lossy(file.plain).contains("/v1/dev/");
        let found: Vec<_> = FILES.iter().filter(signs_in).collect();
        assert!(!found.is_empty());
        for file in found {
            assert!(!file.is_shared(), "{}", file.path);
        }
    }

    #[test]
    fn only_the_current_versions_files_are_cached_as_immutable() {
        let files = prepare(FILES.iter(), &policy(&[]));
        for (version, path, status, caching) in [
            (VERSION, "elements/index.js", 200, "immutable"),
            ("older", "elements/index.js", 200, "no-cache"),
            (VERSION, "elements/missing.js", 404, "no-store"),
        ] {
            let response = versioned(&files, version, path, &HeaderMap::new());
            assert_eq!(response.status().as_u16(), status);
            assert!(response.headers()[header::CACHE_CONTROL].to_str().unwrap().ends_with(caching), "{response:?}");
        }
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
