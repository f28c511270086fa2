//! Prepares `web/chat` and `web/desk` for embedding: every file, plain and compressed. The build needs no npm.

use std::{
    env,
    fmt::Write as _,
    fs,
    io::{self, Write as _},
    path::{Path, PathBuf},
};

use flate2::{Compression, write::GzEncoder};

const WEB: &str = "../web";
const PAGES: [&str; 2] = ["../web/chat", "../web/desk"];
/// Entry points of the client that the chat page does not import.
const NOT_IMPORTED: [&str; 4] =
    ["tertulia-client/files", "tertulia-client/push", "tertulia-client/sqlite", "tertulia-client/views"];
/// How the encryption imports the client, and how a browser finds it.
const CLIENT_IMPORTS: [&str; 2] = [r#"from "tertulia-client";"#, r#"from "/tertulia-client/index.js";"#];

fn main() -> io::Result<()> {
    // The chat page has these as links.
    println!("cargo::rerun-if-changed=../client/typescript/src");
    println!("cargo::rerun-if-changed=../client/web-encryption/src");
    let mut files = Vec::new();
    for page in PAGES {
        println!("cargo::rerun-if-changed={page}");
        files.extend(files_below(Path::new(page))?);
    }
    let out = PathBuf::from(env::var_os("OUT_DIR").expect("Cargo sets it"));
    let mut list = String::from("&[\n");
    for (number, file) in files.iter().enumerate() {
        let path = file.strip_prefix(WEB).expect("it was found there").to_string_lossy();
        let mut bytes = fs::read(file)?;
        if (path.ends_with(".js") || path.ends_with(".css")) && !path.starts_with("chat/vendor/") {
            // An import map would need an inline script, which the page's policy forbids.
            let source = String::from_utf8_lossy(&bytes).replace(CLIENT_IMPORTS[0], CLIENT_IMPORTS[1]);
            bytes = stripped(&source).into_bytes();
        }
        let mut gzip = GzEncoder::new(Vec::new(), Compression::best());
        gzip.write_all(&bytes)?;
        fs::write(out.join(number.to_string()), &bytes)?;
        fs::write(out.join(format!("{number}.gz")), gzip.finish()?)?;
        writeln!(
            list,
            r#"Embedded {{ path: {path:?}, plain: include_bytes!("{number}"), gzip: include_bytes!("{number}.gz") }},"#
        )
        .expect("a string takes everything");
    }
    fs::write(out.join("page.rs"), list + "]\n")
}

/// Sorted, so that builds are reproducible. Hidden files, tests and files for the type checker are not served.
fn files_below(folder: &Path) -> io::Result<Vec<PathBuf>> {
    let mut files = Vec::new();
    for entry in folder.read_dir()? {
        let entry = entry?;
        let (path, name) = (entry.path(), entry.file_name().to_string_lossy().into_owned());
        if name.starts_with('.') || name.ends_with(".ts") || name == "tsconfig.json" || name == "tests" {
            continue;
        }
        if NOT_IMPORTED.iter().any(|entry_point| path.ends_with(entry_point)) {
            continue;
        }
        if path.is_dir() {
            files.extend(files_below(&path)?);
        } else {
            files.push(path);
        }
    }
    files.sort();
    Ok(files)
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

fn push_without_types(kept: &mut String, mut text: &str) {
    while let Some((before, rest)) = text.split_once("/** @")
        && let Some((_, after)) = rest.split_once("*/")
    {
        kept.push_str(before);
        text = after.trim_start();
    }
    kept.push_str(text);
}
