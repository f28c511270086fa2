"""Checks the entries of breaks.toml, and uses them.

breaks.py VERSION edit FOLDER     applies the upgrade steps to the manual of that release in FOLDER
breaks.py VERSION openapi         fails unless the entries list exactly the differences from its OpenAPI document
"""

import json
import re
import sys
from collections.abc import Iterator
from pathlib import Path

import openapi
import tomllib

ROOT = Path(__file__).resolve().parents[2]
Entry = dict[str, str]


def one_line(text: str) -> str:
    return " ".join(text.split())


def faults_of_entries(entries: list[Entry], changelog: str, version: str) -> Iterator[str]:
    unreleased = one_line(re.split(rf"^## {re.escape(version)}\b", changelog, flags=re.MULTILINE)[0])
    for entry in entries:
        causes = [key for key in ("changelog", "reason") if entry.get(key, "").strip()]
        if len(causes) != 1 or entry.keys() - causes not in ({"file", "old", "new"}, {"openapi"}):
            yield f"an entry needs `changelog` or `reason`, and either `file`, `old` and `new`, or `openapi`: {entry}"
        elif "changelog" in entry and one_line(entry["changelog"]) not in unreleased:
            yield f"CHANGELOG.md does not have this above {version}: {entry['changelog']}"


def edit(entries: list[Entry], manual: Path) -> list[str]:
    """Returns a fault for each entry that does not apply."""
    faults = []
    for entry in (it for it in entries if "file" in it):
        file = manual / entry["file"]
        if entry["old"] and file.is_file() and entry["old"] in (text := file.read_text()):
            file.write_text(text.replace(entry["old"], entry["new"]))
        else:
            faults.append(f"the release's {entry['file']} does not have this: {entry['old']}")
    return faults


def faults_of_differences(entries: list[Entry], differences: set[str]) -> Iterator[str]:
    unlisted = set(differences)
    for line in (it["openapi"] for it in entries if "openapi" in it):
        pattern = ".*".join(map(re.escape, line.split("*")))
        listed = {it for it in differences if re.fullmatch(pattern, it)}
        unlisted -= listed
        if not listed:
            yield f"the OpenAPI documents do not have this difference: {line}"
    yield from (f"an unlisted difference of the OpenAPI documents: {it}" for it in sorted(unlisted))


def faults_of(version: str, action: list[str]) -> list[str]:
    entries = tomllib.loads(Path(__file__).with_name("breaks.toml").read_text()).get("break", [])
    if faults := list(faults_of_entries(entries, (ROOT / "CHANGELOG.md").read_text(), version)):
        return faults
    match action:
        case ["edit", folder]:
            return edit(entries, Path(folder))
        case ["openapi"]:
            folders = (f"tests/releases/{version}", "docs/reference")
            released, current = (json.loads((ROOT / it / "openapi.json").read_text()) for it in folders)
            return list(faults_of_differences(entries, set(openapi.breaks(released, current))))
        case _:
            sys.exit(__doc__)


if __name__ == "__main__":
    sys.exit("\n".join(f"tests/compatibility/breaks.toml: {it}" for it in faults_of(sys.argv[1], sys.argv[2:])) or 0)
