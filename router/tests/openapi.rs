//! `docs/reference/openapi.json` is the document that routers serve.

#[test]
fn the_committed_openapi_document_is_current() {
    let file = concat!(env!("CARGO_MANIFEST_DIR"), "/../docs/reference/openapi.json");
    let text = serde_json::to_string_pretty(&tertulia_router::openapi()).unwrap() + "\n";
    if std::env::var_os("UPDATE_DOCS").is_some() {
        std::fs::write(file, &text).unwrap();
    }
    let is_current = std::fs::read_to_string(file).is_ok_and(|committed| committed == text);
    assert!(is_current, "docs/reference/openapi.json is out of date: run scripts/generate");
}
