"""Compiles the Rust program of a manual's client guide against today's client.

rust_program.py FOLDER     writes hello.rs and hello into the manual's folder

It reads Cargo's JSON messages of a build of the workspace, and calls rustc with those libraries. As a package of its
own, the program would compile all dependencies again.
"""

import json
import subprocess
import sys
from pathlib import Path

DEPENDENCIES = ("tertulia_client", "reqwest", "serde_json")

manual = Path(sys.argv[1])
guide = (manual / "docs/build/client.md").read_text()
source = manual / "hello.rs"
source.write_text(guide.split("client_guide.rs -->\n```rust\n")[1].split("```")[0])

folders: set[Path] = set()
libraries: dict[str, list[str]] = {}
for message in map(json.loads, sys.stdin):
    if message["reason"] == "compiler-artifact" and not message["profile"]["test"]:
        files = [it for it in message["filenames"] if it.endswith((".rlib", ".rmeta", ".so"))]
        folders.update(Path(it).parent for it in files)
        libraries[message["target"]["name"]] = files

options = [f"-Ldependency={folder}" for folder in folders]
options += [f"--extern={name}={file}" for name in DEPENDENCIES for file in libraries[name]]
sys.exit(subprocess.call(["rustc", "--edition=2024", *options, source, "-o", manual / "hello"]))
