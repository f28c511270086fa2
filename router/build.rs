//! Prepares the chat page, the elements and the desk for embedding: every file, plain and compressed. It needs no npm.

use std::{
    collections::BTreeMap,
    env,
    fmt::Write as _,
    fs,
    io::{self, Write as _},
    path::{Path, PathBuf},
};

use flate2::{Compression, write::GzEncoder};
use sha2::{Digest, Sha256};

const WEB: &str = "../web";
const FOLDERS: [&str; 3] = ["chat", "desk", "elements"];
/// The ends of paths that no browser loads.
const NOT_SERVED: [&str; 9] = [
    "tests",
    "dist",
    "node_modules",
    "README.md",
    "package.json",
    "tsconfig.json",
    "tertulia-client/files/node.js",
    "tertulia-client/push",
    "tertulia-client/sqlite",
];
/// Modules with a fixed URL, and what each re-exports from a URL that browsers may cache for good.
const ENTRY_POINTS: [(&str, &str); 2] = [("app.js", "chat/app.js"), ("elements.js", "elements/index.js")];

/// Contents by their path relative to `web/`. Sorted, so that builds are reproducible.
type Files = BTreeMap<String, Vec<u8>>;

fn main() -> io::Result<()> {
    let mut files = Files::new();
    for folder in FOLDERS {
        // Cargo follows the links to the client and to the phone's texts.
        println!("cargo::rerun-if-changed={WEB}/{folder}");
        read_folder(&Path::new(WEB).join(folder), &mut files)?;
    }
    files.insert("elements/style/sheet.js".to_owned(), style_sheet(&files).into_bytes());
    let version = version(&files);
    println!("cargo::rustc-env=WEB_VERSION={version}");
    for (name, target) in ENTRY_POINTS {
        files.insert(name.to_owned(), format!("export * from \"./static/{version}/{target}\";\n").into_bytes());
    }
    write(&files)
}

fn read_folder(folder: &Path, files: &mut Files) -> io::Result<()> {
    for entry in folder.read_dir()? {
        let file = entry?.path();
        let path = file.strip_prefix(WEB).expect("it was found there").to_string_lossy().into_owned();
        if path.contains("/.") || path.ends_with(".ts") || NOT_SERVED.iter().any(|end| file.ends_with(end)) {
            continue;
        }
        if file.is_dir() {
            read_folder(&file, files)?;
        } else if path.ends_with(".json") {
            // Firefox before 138 cannot import JSON.
            let json: String = fs::read_to_string(file)?.lines().map(str::trim).collect();
            files.insert(path + ".js", format!("export default {json};").into_bytes());
        } else if (path.ends_with(".js") || path.ends_with(".css")) && !path.starts_with("elements/vendor/") {
            let source = with_browser_imports(&path, &fs::read_to_string(file)?);
            let source = if path.ends_with(".js") { source.lines().map(without_spaces).collect() } else { source };
            files.insert(path, stripped(&source).into_bytes());
        } else {
            files.insert(path, fs::read(file)?);
        }
    }
    Ok(())
}

/// The encryption imports the client by its package name, and a host page has no import map for that.
fn with_browser_imports(path: &str, source: &str) -> String {
    let up = "../".repeat(path.matches('/').count() - 1);
    source
        .replace(r#"from "tertulia-client";"#, &format!(r#"from "{up}tertulia-client/index.js";"#))
        .replace(r#".json" with { type: "json" }"#, r#".json.js""#)
        .replace(r#".json", { with: { type: "json" } }"#, r#".json.js""#)
}

/// A module with the text of the style sheets that `index.css` imports.
fn style_sheet(files: &Files) -> String {
    let text = |name: &str| {
        let path = format!("elements/style/{}", name.trim_start_matches("./"));
        String::from_utf8_lossy(files.get(&path).unwrap_or_else(|| panic!("there is no web/{path}")))
    };
    let css: String = text("index.css").split('"').skip(1).step_by(2).map(text).collect();
    // Rust's escapes in a string are valid in JavaScript.
    format!("export default {css:?};")
}

fn version(files: &Files) -> String {
    let hash = files.iter().fold(Sha256::new(), |hash, (path, bytes)| hash.chain_update(path).chain_update(bytes));
    hash.finalize()[..6].iter().map(|byte| format!("{byte:02x}")).collect()
}

fn write(files: &Files) -> io::Result<()> {
    let out = PathBuf::from(env::var_os("OUT_DIR").expect("Cargo sets it"));
    let mut list = String::from("&[\n");
    for (number, (path, bytes)) in files.iter().enumerate() {
        let mut gzip = GzEncoder::new(Vec::new(), Compression::best());
        gzip.write_all(bytes)?;
        fs::write(out.join(number.to_string()), bytes)?;
        fs::write(out.join(format!("{number}.gz")), gzip.finish()?)?;
        writeln!(
            list,
            r#"Embedded {{ path: {path:?}, plain: include_bytes!("{number}"), gzip: include_bytes!("{number}.gz") }},"#
        )
        .expect("writing to a string cannot fail");
    }
    fs::write(out.join("page.rs"), list + "]\n")
}

/// Removes indentation, most line ends, comments that begin a line, and types within a line: they are a third of the page.
/// It does not parse, so no template literal may span lines.
fn stripped(source: &str) -> String {
    let mut kept = String::new();
    let mut in_comment = false;
    for line in source.lines() {
        let text = line.trim();
        if in_comment || text.starts_with("/*") {
            let rest = text.split_once("*/").map(|(_, rest)| rest);
            in_comment = rest.is_none();
            push_without_types(&mut kept, rest.unwrap_or_default());
        } else if !text.starts_with("//") {
            push_without_types(&mut kept, text);
        }
        let needs_line_end = text.contains("//") || !kept.ends_with([';', ',', '{', '(']);
        if needs_line_end && !kept.is_empty() && !kept.ends_with('\n') {
            kept.push('\n');
        }
    }
    kept
}

/// Removes the spaces around punctuation in a line of JavaScript, which saves 3% after compression. It keeps plain strings,
/// and everything from the first character that may begin a comment, a regular expression or another kind of string.
fn without_spaces(line: &str) -> String {
    let is_punctuation = |it| "=,:;{}()[]?|&<>".contains(it);
    let (code, rest) = line.split_at(line.find(['/', '\'', '`', '\\']).unwrap_or(line.len()));
    let (mut kept, mut in_string) = (String::new(), false);
    for (at, character) in code.char_indices() {
        in_string ^= character == '"';
        if character != ' '
            || in_string
            || !(kept.ends_with(is_punctuation) || code[at + 1..].starts_with(is_punctuation))
        {
            kept.push(character);
        }
    }
    kept + rest + "\n"
}

fn push_without_types(kept: &mut String, mut text: &str) {
    while let Some((before, rest)) = text.split_once("/** @")
        && let Some((_, after)) = rest.split_once("*/")
    {
        kept.push_str(before);
        text = after.trim_start();
    }
    kept.push_str(text);
}
