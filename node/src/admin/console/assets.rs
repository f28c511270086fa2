//! The console's page, embedded: every file of `web/console/`.

use std::sync::LazyLock;

use tertulia_http::Asset;

/// Only our own scripts, styles and images, and requests to this node.
const CONTENT_SECURITY_POLICY: &str = "default-src 'self'; img-src 'self' data:; object-src 'none'; base-uri 'none'; \
     form-action 'none'; frame-ancestors 'none'";

macro_rules! assets {
    ($($path:literal,)*) => {
        vec![$(Asset::new($path, include_bytes!(concat!("../../../../web/console/", $path)), CONTENT_SECURITY_POLICY),)*]
    };
}

/// All files but tests and types. A test fails if one is missing here.
pub static ASSETS: LazyLock<Vec<Asset>> = LazyLock::new(|| {
    assets! {
        "index.html",
        "icon.svg",
        "app.js",
        "charts.css",
        "charts.js",
        "checks.js",
        "cluster.js",
        "console.css",
        "controls.css",
        "dom.js",
        "history.js",
        "members.js",
        "operator.js",
        "panes.css",
        "panes.js",
        "processes.js",
        "ring-shape.js",
        "ring.css",
        "ring.js",
        "spark.js",
        "timeline.js",
        "words.js",
    }
});

#[cfg(test)]
mod tests {
    use std::path::Path;

    use tertulia_http::files_below;

    use super::*;

    #[test]
    fn every_file_of_the_page_is_embedded_with_a_type_that_browsers_take() {
        let mut on_disk = files_below(&Path::new(env!("CARGO_MANIFEST_DIR")).join("../web/console")).unwrap();
        let mut embedded: Vec<&str> = ASSETS.iter().map(|asset| asset.path).collect();
        on_disk.retain(|path| !["tsconfig.json", "types.d.ts"].contains(&path.as_str()));
        on_disk.sort();
        embedded.sort();
        assert_eq!(on_disk, embedded, "list every file of web/console/ in ASSETS");
        assert!(ASSETS.iter().all(|asset| asset.content_type != "application/octet-stream"));
    }
}
