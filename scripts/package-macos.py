#!/usr/bin/env python3
"""Makes the tarball for macOS, where scripts/package cannot run. It needs only Rust and Python 3.9.

With TERTULIA_BIN it compiles nothing, and packs the programs in that folder. The tarball is named after the system that
makes it.
"""

import argparse
import hashlib
import json
import os
import platform
import shutil
import subprocess
import sys
import tarfile
import tempfile
from pathlib import Path

ROOT = Path(__file__).resolve().parents[1]
# Each program, and the crate that builds it.
PROGRAMS = {"tertulia-server": "tertulia-server", "tertulia": "tertulia-terminal"}
LINKS_TO_SERVER = ["tertulia-node", "tertulia-router", "tertulia-worker", "tertuliactl"]
MANUALS = ["LICENSE", "README.md", "ARCHITECTURE.md", "CHANGELOG.md", "CONTRIBUTING.md"]


def run(*command: str) -> str:
    return subprocess.run(command, cwd=ROOT, check=True, stdout=subprocess.PIPE, text=True).stdout.strip()


def commit() -> str:
    try:
        return run("git", "describe", "--always", "--dirty", "--exclude", "*")
    except (OSError, subprocess.CalledProcessError):
        return "unknown"


def add_programs(source: Path, folder: Path) -> None:
    folder.mkdir(parents=True)
    for name in PROGRAMS:
        # Copied unchanged: stripping would invalidate the linker's signature, without which macOS kills a program.
        shutil.copy(source / name, folder)
    for name in LINKS_TO_SERVER:
        (folder / name).symlink_to("tertulia-server")
    for program in folder.iterdir():
        run(str(program), "--version")


def add_documents(tree: Path, version: str) -> None:
    """Adds the manuals, the licences, and CONTENTS in the form of write_contents in scripts/package."""
    doc, crates = tree / "share/doc/tertulia", tree.parent / "crates"
    shutil.copytree(ROOT / "docs", doc / "docs")
    for name in MANUALS:
        shutil.copy(ROOT / name, doc)
    shutil.copy(ROOT / "cluster.toml", doc / "cluster.reference.toml")
    run(sys.executable, "deploy/package/notices.py", str(crates), str(doc / "THIRD-PARTY-LICENSES"), *PROGRAMS.values())
    files = (path for path in files_in(tree) if not path.is_symlink())
    sums = "".join(f"{hashlib.sha256(path.read_bytes()).hexdigest()}  {path.relative_to(tree)}\n" for path in files)
    (doc / "CONTENTS").write_text(
        f"Tertulia {version}, commit {commit()}\n\nFiles, with their SHA-256:\n\n{sums}\n"
        f"Software inside, with its version and licence:\n\n{crates.read_text()}"
    )


def files_in(tree: Path) -> list[Path]:
    return sorted(path for path in tree.rglob("*") if not path.is_dir())


def owned_by_root(entry: tarfile.TarInfo) -> tarfile.TarInfo:
    entry.uid, entry.gid, entry.uname, entry.gname = 0, 0, "", ""
    entry.mode = 0o755 if entry.mode & 0o100 else 0o644
    return entry


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--out", type=Path, default=ROOT / "target/packages", help="default: target/packages")
    out = parser.parse_args().out
    workspace = json.loads(run("cargo", "metadata", "--locked", "--no-deps", "--format-version=1"))
    [version] = [crate["version"] for crate in workspace["packages"] if crate["name"] == "tertulia-server"]
    prebuilt = os.environ.get("TERTULIA_BIN")
    if not prebuilt:
        run("cargo", "build", "--locked", "--release", *(f"--package={crate}" for crate in PROGRAMS.values()))

    system = "macos" if sys.platform == "darwin" else sys.platform
    tarball = out / f"tertulia-{version}-{system}-{platform.machine()}.tar.gz"
    with tempfile.TemporaryDirectory() as work:
        tree = Path(work, f"tertulia-{version}")
        add_programs(Path(prebuilt or Path(workspace["target_directory"], "release")), tree / "bin")
        add_documents(tree, version)
        out.mkdir(parents=True, exist_ok=True)
        # Only files: entries for folders would change the owner and mode of /usr/local/bin and the like.
        with tarfile.open(tarball, "w:gz", compresslevel=1 if prebuilt else 9) as archive:
            for path in files_in(tree):
                archive.add(path, path.relative_to(work), filter=owned_by_root)
    print(tarball)


if __name__ == "__main__":
    try:
        main()
    except (OSError, subprocess.CalledProcessError) as error:
        sys.exit(f"package-macos.py: {error}")
