"""The jobs for arm64 and macOS run on Linux for x86-64 here. Their packages get the real runners' labels."""

import hashlib
import json
import tarfile
import tempfile
from pathlib import Path
from typing import Any

LABELS = {
    "ubuntu-24.04-arm": {"x86_64": "aarch64", "amd64": "arm64"},
    "macos-15": {"linux-x86_64": "macos-arm64"},
}


def relabel(package: Path, runner: str) -> None:
    for ours, theirs in LABELS.get(runner, {}).items():
        package = package.rename(package.with_name(package.name.replace(ours, theirs)))
    if package.name.endswith("aarch64.oci.tar"):
        set_architecture(package, "arm64")


def set_architecture(image: Path, architecture: str) -> None:
    with tempfile.TemporaryDirectory() as folder:
        blobs, index_file = Path(folder, "blobs/sha256"), Path(folder, "index.json")

        def read(descriptor: dict[str, Any]) -> Any:
            return json.loads((blobs / descriptor["digest"].removeprefix("sha256:")).read_text())

        def write(descriptor: dict[str, Any], document: Any) -> None:
            content = json.dumps(document).encode()
            digest = hashlib.sha256(content).hexdigest()
            (blobs / digest).write_bytes(content)
            descriptor.update(digest=f"sha256:{digest}", size=len(content))

        with tarfile.open(image) as archive:
            archive.extractall(folder)
        index = json.loads(index_file.read_text())
        [entry] = index["manifests"]
        manifest = read(entry)
        write(manifest["config"], read(manifest["config"]) | {"architecture": architecture})
        write(entry, manifest)
        index_file.write_text(json.dumps(index))
        with tarfile.open(image, "w") as archive:
            for path in Path(folder).iterdir():
                archive.add(path, path.name)
