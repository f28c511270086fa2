//! The client in other languages, as `scripts/bindings` has made it.

use std::{
    fs,
    path::{Path, PathBuf},
    process::Command,
};

fn root() -> PathBuf {
    PathBuf::from(env!("CARGO_MANIFEST_DIR")).join("../..")
}

/// All that are in the folder, also in folders in it.
pub fn files(folder: &Path) -> Vec<PathBuf> {
    let entries = fs::read_dir(folder).unwrap_or_else(|error| panic!("{}: {error}", folder.display()));
    let paths = entries.map(|entry| entry.expect("it can be read").path());
    paths.flat_map(|path| if path.is_dir() { files(&path) } else { vec![path] }).collect()
}

/// A file of a language, by the end of its name.
pub fn made(language: &str, ends: &str) -> PathBuf {
    let folder = root().join("target/bindings").join(language);
    let found = files(&folder).into_iter().find(|path| path.to_string_lossy().ends_with(ends));
    found.unwrap_or_else(|| panic!("no {ends} in {}: scripts/bindings --dev makes it", folder.display()))
}

/// The environment with Python's tools for tests.
pub fn python_tools() -> PathBuf {
    root().join("target/python-tools/venv")
}

/// A Python that has the client's package, in an environment of its own in this folder.
/// The tools' pip installs it: giving each environment a pip takes several seconds.
pub fn python_with_the_package(folder: &Path) -> PathBuf {
    let (wheel, venv) = (made("python", ".whl"), folder.join("venv"));
    let (tools, python) = (python_tools().join("bin/python3"), venv.join("bin/python3"));
    run(Command::new(&tools).args(["-m", "venv", "--without-pip"]).arg(venv));
    let install = ["install", "--quiet", "--disable-pip-version-check", "--no-index", "--no-deps"];
    run(Command::new(tools).args(["-m", "pip", "--python"]).arg(&python).args(install).arg(wheel));
    python
}

/// Panics where it fails, with what it said.
pub fn run(command: &mut Command) {
    let output = command.output().unwrap_or_else(|error| panic!("{command:?}: {error}"));
    let (out, complaints) = (String::from_utf8_lossy(&output.stdout), String::from_utf8_lossy(&output.stderr));
    assert!(output.status.success(), "{command:?}\n{out}{complaints}");
}
