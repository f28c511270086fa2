"""Fails if the modules in one of the given folders of Rust sources use each other in a cycle.

A folder is a crate's `src` or lies below it. Files in a folder named `tests` may use anything.
"""

import graphlib
import re
import sys
from collections.abc import Iterator
from pathlib import Path


def expand(tree: str) -> list[list[str]]:
    """The paths of a use tree: `a::{b, c}` gives [a, b] and [a, c]."""
    tree = re.sub(r"\s+as\s+\w+|\s", "", tree)
    while group := re.search(r"((?:\w+::)*)\{([^{}]*)\}", tree):
        paths = ",".join(group[1] + item for item in group[2].split(",") if item)
        tree = tree[: group.start()] + paths + tree[group.end() :]
    return [path.split("::") for path in tree.split(",")]


def used_paths(file: Path, src: Path) -> Iterator[list[str]]:
    """What the file names by `crate::` or `super::`, as paths from the crate's root."""
    own = [part for part in file.relative_to(src).with_suffix("").parts if part != "mod"]
    code, _, tests = re.sub(r"//.*", "", file.read_text()).partition("mod tests {")
    for module, text in ((own, code), ([*own, "tests"], tests)):
        for tree in re.findall(r"\b(?:crate|super)::(?:(?:\w+::)*\{[^;]*\}(?=;)|[\w:]+)", text):
            for path in expand(tree):
                up = path.count("super")
                yield module[:-up] + path[up:] if up else path[1:]


def cycle(folder: Path) -> list[str]:
    """Modules of which each uses the next, or none."""
    src = next(parent for parent in (folder, *folder.parents) if parent.name == "src")
    prefix = list(folder.relative_to(src).parts)
    root = folder / ("mod.rs" if prefix else "lib.rs")
    # To use what the root re-exports is to use the module that defines it.
    trees = re.findall(r"\buse (?:self::)?([^;]*);", re.sub(r"//.*", "", root.read_text()))
    origins = {path[-1]: path[0] for tree in trees for path in expand(tree)}
    uses: dict[str, set[str]] = {}
    for file in folder.rglob("*.rs"):
        parts = file.relative_to(folder).with_suffix("").parts
        if "tests" in parts[:-1]:
            continue
        inside = (path[len(prefix) :] for path in used_paths(file, src) if path[: len(prefix)] == prefix)
        used = {origins.get(path[0], path[0]) for path in inside if path}
        uses.setdefault(parts[0], set()).update(used - {parts[0]})
    try:
        graphlib.TopologicalSorter(uses).prepare()
    except graphlib.CycleError as error:
        return list(reversed(error.args[1]))
    return []


if __name__ == "__main__":
    cycles = {folder: found for folder in sys.argv[1:] if (found := cycle(Path(folder)))}
    for name, modules in cycles.items():
        print(f"a cycle in {name}: {' uses '.join(modules)}")
    sys.exit(1 if cycles else 0)
