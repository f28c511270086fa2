//! The reference page, `/docs`: shows `/v1/openapi.json` to people. The viewer is our own, because existing crates
//! embed megabytes of script or load it from a CDN.

use std::sync::LazyLock;

use axum::{Router, http::HeaderMap, routing::get};
use tertulia_http::Asset;

use crate::page::asset;

macro_rules! assets {
    ($($name:literal),+) => {
        vec![
            ("/docs", asset("index.html", include_bytes!("../../../web/reference/index.html"))),
            $((concat!("/docs/", $name), asset($name, include_bytes!(concat!("../../../web/reference/", $name))))),+
        ]
    };
}

static ASSETS: LazyLock<Vec<(&str, Asset)>> = LazyLock::new(|| {
    assets!["reference.css", "reference.js", "dom.js", "examples.js", "fields.js", "openapi.js", "trial.js"]
});

pub fn router<S: Clone + Send + Sync + 'static>() -> Router<S> {
    ASSETS.iter().fold(Router::new(), |router, (path, asset)| {
        router.route(path, get(move |headers: HeaderMap| async move { asset.respond(&headers) }))
    })
}

#[cfg(test)]
mod tests {
    use tertulia_wire::client::ErrorCode;

    use crate::rest::problem::status;

    /// A problem's `type` URL links to its code's row on this page.
    #[test]
    fn the_page_explains_every_error_code() {
        let page = include_str!("../../../web/reference/index.html");
        for code in ErrorCode::ALL {
            let row =
                format!(r#"<tr id="{}"><td><code>{0}</code></td><td>{}</td>"#, code.as_str(), status(code).as_u16());
            assert!(page.contains(&row), "{row}");
        }
    }
}
