//! The client in other languages: Kotlin and Swift are generated, docs/reference/client-api.md lists what they have, and the Python package
//! passes its own tests (client/python/tests) against a real cluster.

use std::{
    collections::BTreeSet,
    fs,
    path::{Path, PathBuf},
    process::Command,
    time::Duration,
};

use tertulia_test_support::{
    Cluster,
    bindings::{files, made, python_tools, python_with_the_package, run},
    within,
};

use super::backend::{API_KEY, API_KEY_HASH};

const PYTEST_LIMIT: Duration = Duration::from_secs(180);

#[test]
fn kotlin_and_swift_bindings_expose_the_main_client_calls() {
    let of = |language, ends| fs::read_to_string(made(language, ends)).expect("it can be read");
    let (kotlin, swift) = (of("kotlin", ".kt"), of("swift", ".swift"));
    for call in ["sendTo", "createGroup", "loadOlder", "networkChanged", "background", "search", "forgetKeys"] {
        assert!(kotlin.contains(&format!("fun `{call}`(")), "Kotlin has no {call}");
        assert!(swift.contains(&format!("func {call}(")), "Swift has no {call}");
    }
    assert!(kotlin.contains("package chat.tertulia"));
}

#[test]
fn the_api_list_is_up_to_date() {
    run(Command::new("python3")
        .arg(concat!(env!("CARGO_MANIFEST_DIR"), "/../../client/bindings/api_list.py"))
        .arg("--check"));
}

/// The list is made from the Rust sources, without UniFFI: this finds what its generator overlooks.
#[test]
fn the_api_list_has_every_call_type_and_field_that_swift_has() {
    let plain = |text: &str| text.replace(['_', '`'], "").to_lowercase();
    let page = fs::read_to_string(concat!(env!("CARGO_MANIFEST_DIR"), "/../../docs/reference/client-api.md")).unwrap();
    let (page, swift) = (plain(&page), fs::read_to_string(made("swift", ".swift")).unwrap());
    let (mut section, mut checked) = ("", 0);
    for line in swift.lines() {
        let name = |prefix: &str| Some(plain(line.strip_prefix(prefix)?.split(['(', ':', ' ']).next()?));
        if let Some(call) = name("open func ").or_else(|| name("public func ")).or_else(|| name("public static func "))
        {
            assert!(
                call.starts_with("fficonverter")
                    || call.starts_with("uniffi")
                    || page.contains(&format!("\n| {call}(")),
                "no call {call}"
            );
        } else if let Some(kind) = name("public struct ").or_else(|| name("public enum ")) {
            let (_, rest) = page.split_once(&format!("\n### {kind}\n")).unwrap_or_default();
            section = rest.split("\n#").next().unwrap();
            assert!(kind.starts_with("fficonverter") || !section.is_empty(), "no type {kind}");
        } else if line == "}" {
            section = "";
        } else if let Some(member) =
            name("    public var ").or_else(|| name("    case ")).filter(|_| !section.is_empty())
        {
            let is_listed = [' ', '('].iter().any(|end| section.contains(&format!("\n| {member}{end}")));
            assert!(is_listed || member == "errordescription", "no {member} in {section}");
            checked += 1;
        }
    }
    assert!(checked > 200, "only {checked} fields and values: has the layout of the Swift source changed?");
}

#[tokio::test]
async fn the_python_client_passes_its_tests_against_a_cluster() {
    let cluster =
        Cluster::builder().nodes(2).set("search.people", true).set("auth.api_keys.test", API_KEY_HASH).start().await;
    let mut tests = Command::new(python_with_the_package(cluster.folder()));
    // Reuse the pytest that `scripts/test` has installed.
    let packages = files(&python_tools().join("lib")).into_iter().find(|path| path.ends_with("pytest/__init__.py"));
    let packages = packages.expect("scripts/test installs pytest");
    let packages = packages.parent().and_then(Path::parent).expect("a folder of packages").to_path_buf();
    tests
        .args(["-m", "pytest", "--quiet", "-p", "no:cacheprovider"])
        .arg(PathBuf::from(env!("CARGO_MANIFEST_DIR")).join("../../client/python/tests"))
        .env("PYTHONPATH", packages)
        .env("PYTHONDONTWRITEBYTECODE", "1")
        .env("API_KEY", API_KEY)
        .env("ROUTERS", format!("{} {}", cluster.ws_url(1), cluster.ws_url(2)))
        .env("LOGIN", format!("{}/v1/dev/login", cluster.router_url(1)));
    within("pytest to finish", PYTEST_LIMIT, tokio::task::spawn_blocking(move || run(&mut tests)))
        .await
        .expect("no panic");
    cluster.assert_no_errors();
}

/// The names of the public functions in these files, and in the files of these folders.
fn public_functions(paths: &[&str]) -> BTreeSet<String> {
    let root = PathBuf::from(env!("CARGO_MANIFEST_DIR")).join("../../client");
    let files_of = |path: PathBuf| match path.read_dir() {
        Ok(entries) => entries.map(|entry| entry.expect("it can be listed").path()).filter(|it| it.is_file()).collect(),
        Err(_) => vec![path],
    };
    let files = paths.iter().flat_map(|path| files_of(root.join(path)));
    let source: String = files.map(|file| fs::read_to_string(file).expect("it can be read")).collect();
    let names = source.lines().filter_map(|line| line.trim_start().strip_prefix("pub fn ")?.split(['(', '<']).next());
    names.map(str::to_owned).collect()
}

#[test]
fn the_bindings_have_every_call_of_the_rust_client() {
    /// The bindings have these under other names. Their records need no `content`, and `request` is generic.
    const OTHERWISE: [&str; 9] =
        ["content", "devices", "forget_device", "new", "placeholders", "report", "request", "set_stage", "user"];
    let client = public_functions(&[
        "sdk/src/client.rs",
        "sdk/src/client",
        "sdk/src/keys.rs",
        "sdk/src/recovery.rs",
        "sdk/src/removal.rs",
    ]);
    let bindings = public_functions(&["bindings/src"]);
    assert_eq!(client.difference(&bindings).map(String::as_str).collect::<Vec<_>>(), OTHERWISE);
}
