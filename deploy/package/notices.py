#!/usr/bin/env python3
"""Lists the crates that are linked into some of the workspace's packages, and collects their licence texts.

    notices.py LIST_FILE NOTICES_FILE PACKAGE… [--no-default-features] [--features=NAME]

Build scripts and procedural macros run in the compiler and are not linked, so they are left out.
"""

import json
import os
import re
import subprocess
import sys
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
LICENCE_FILE = re.compile(r"(licen[cs]e|copying|copyright|notice|unlicense)([-_.].*)?", re.IGNORECASE)
SOURCE_ENDINGS = {".rs", ".c", ".h", ".go", ".py", ".sh", ".toml"}
NOT_LINKED = {"tests", "test", "benches", "examples", "docs", "doc"}
# Compiled into the router. Each begins with its licence, in a comment.
VENDORED = {
    "@messageformat/parser": "client/typescript/src/texts/vendor/messageformat.js",
    "linkify-it": "client/typescript/src/text/vendor/linkify-it.js",
    "markdown-it": "client/typescript/src/markdown/vendor/markdown-it.js",
    "remend": "client/typescript/src/markdown/vendor/remend.js",
    "sugar-high": "client/typescript/src/markdown/vendor/sugar-high.js",
    "thumbhash": "web/elements/vendor/thumbhash.js",
    "uc.micro": "client/typescript/src/text/vendor/uc.micro.js",
    "unicode-emoji-json": "web/elements/vendor/emoji.js",
}
# Not in the workspace. The router has it as WebAssembly, for the chat page.
ENGINE, ENGINE_MANIFEST = "tertulia-vodozemac", "--manifest-path=client/web-encryption/wasm/Cargo.toml"
RULE = "=" * 79

MIT = """\
Permission is hereby granted, free of charge, to any person obtaining a copy of
this software and associated documentation files (the "Software"), to deal in
the Software without restriction, including without limitation the rights to
use, copy, modify, merge, publish, distribute, sublicense, and/or sell copies of
the Software, and to permit persons to whom the Software is furnished to do so,
subject to the following conditions:

The above copyright notice and this permission notice shall be included in all
copies or substantial portions of the Software.

THE SOFTWARE IS PROVIDED "AS IS", WITHOUT WARRANTY OF ANY KIND, EXPRESS OR
IMPLIED, INCLUDING BUT NOT LIMITED TO THE WARRANTIES OF MERCHANTABILITY, FITNESS
FOR A PARTICULAR PURPOSE AND NONINFRINGEMENT. IN NO EVENT SHALL THE AUTHORS OR
COPYRIGHT HOLDERS BE LIABLE FOR ANY CLAIM, DAMAGES OR OTHER LIABILITY, WHETHER
IN AN ACTION OF CONTRACT, TORT OR OTHERWISE, ARISING FROM, OUT OF OR IN
CONNECTION WITH THE SOFTWARE OR THE USE OR OTHER DEALINGS IN THE SOFTWARE."""


def run(*command):
    return subprocess.run(command, cwd=ROOT, check=True, stdout=subprocess.PIPE, text=True).stdout


def linked_crates(packages):
    """Cargo's metadata of each linked crate, ours included."""
    selection = [word if word.startswith("--") else f"--package={word}" for word in packages]
    options = ["--locked", "--quiet", *([ENGINE_MANIFEST] if ENGINE in packages else [])]
    tree = run("cargo", "tree", *options, "--edges=normal,no-proc-macro", "--prefix=none", *selection)
    linked = {tuple(line.split()[:2]) for line in tree.splitlines() if line}
    host = re.search(r"^host: (.*)$", run("rustc", "-vV"), re.MULTILINE)[1]
    metadata = json.loads(run("cargo", "metadata", *options, "--format-version=1", f"--filter-platform={host}"))
    known = {(crate["name"], "v" + crate["version"]): crate for crate in metadata["packages"]}
    return [known[crate] for crate in sorted(linked)]


def licence_texts(crate):
    """The licence files of a crate, including those of C libraries inside it."""
    for folder, folders, files in os.walk(Path(crate["manifest_path"]).parent):
        folders[:] = sorted(set(folders) - NOT_LINKED)
        for path in (Path(folder, name) for name in sorted(files)):
            if LICENCE_FILE.fullmatch(path.name) and path.suffix not in SOURCE_ENDINGS:
                yield path.read_text(encoding="utf-8", errors="replace").strip()


def standard_text(crate):
    """For a crate that names its licence but does not include the text."""
    choices = re.split(r" OR |/", crate["license"] or "")
    authors = ", ".join(re.sub(r" *<.*>", "", author) for author in crate["authors"]) or f"the authors of {crate['name']}"
    if "Apache-2.0" in choices:
        return "Used under the Apache License 2.0, whose text is in the file LICENSE."
    if "MIT" in choices:
        return f"Copyright (c) {authors}\n\n{MIT}"
    if "MPL-2.0" in choices:
        return (
            "Used unchanged under the Mozilla Public License 2.0, whose text is at\n"
            f"https://mozilla.org/MPL/2.0/. The source is at {crate['repository']}."
        )
    sys.exit(f"notices.py: {crate['name']} has no licence file, and there is no standard text for {crate['license']}")


def main(list_file, notices_file, *packages):
    crates = linked_crates(packages)
    has_router = any(crate["name"] == "tertulia-router" for crate in crates)
    if has_router:
        crates = list({(crate["name"], crate["version"]): crate for crate in crates + linked_crates([ENGINE])}.values())
    rust = run("rustc", "--version").split()[1]
    rows = [(crate["name"], crate["version"], crate["license"]) for crate in crates]
    rows.append(("Rust standard library", rust, "MIT OR Apache-2.0"))
    texts = [(f"Rust standard library {rust}", f"Copyright (c) The Rust Project Contributors\n\n{MIT}")]
    for crate in (crate for crate in crates if crate["source"]):
        texts += [(f"{crate['name']} {crate['version']}", text) for text in list(licence_texts(crate)) or [standard_text(crate)]]
    if has_router:
        locked = json.loads((ROOT / "web/package-lock.json").read_text())["packages"]
        for name, path in VENDORED.items():
            package = locked[f"node_modules/{name}"]
            rows.append((f"{name} (JavaScript)", package["version"], package["license"]))
            comment = re.match(r"/\*!(.*?)\*/", (ROOT / path).read_text(encoding="utf-8"), re.DOTALL)[1]
            texts.append((f"{name} {package['version']}", comment.strip()))

    # Texts that differ only in white space are printed once.
    shared = {}
    for user, text in texts:
        shared.setdefault(" ".join(text.split()), (text, {}))[1][user] = None
    sections = [f"{RULE}\n" + "\n".join(users) + f"\n{RULE}\n\n{text}\n" for text, users in shared.values()]
    heading = "Tertulia includes the following software. Each text applies to the names above it.\n"
    Path(notices_file).write_text("\n".join([heading, *sections]), encoding="utf-8")
    Path(list_file).write_text("".join(f"{name:32} {version:20} {licence}\n" for name, version, licence in rows))


if __name__ == "__main__":
    if len(sys.argv) < 4:
        sys.exit(__doc__)
    main(*sys.argv[1:])
