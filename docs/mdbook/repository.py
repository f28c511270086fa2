"""An mdBook preprocessor for links that leave docs/.

Pages link to files by their paths in the repository, so that a git browser can follow the links. For the book, pages
outside docs/ move to repository/, and every other file or folder that is linked there becomes a page of an appendix.
SUMMARY.md is also the front page, and the decisions become subchapters of their own index.
"""

import json
import os
import re
import sys
from collections.abc import Iterator
from pathlib import Path
from typing import Any

Json = dict[str, Any]

ROOT = Path(__file__).resolve().parents[2]
DOCS = ROOT / "docs"
# Code comes first, so that what looks like a link inside it is skipped.
CODE_OR_LINK = re.compile(r"```.*?```|`[^`]*`|\]\((?P<path>[^)#:\s]+)(?=[)#])", re.DOTALL)


def book_path(source: Path) -> Path:
    """The path of a file or folder of the repository within the book."""
    if source.is_relative_to(DOCS):
        path = source.relative_to(DOCS)
    else:
        path = "repository" / source.relative_to(ROOT)
        if path.suffix != ".md":
            path = path.with_name(f"{path.name}.md")
    return path.with_name("index.md") if path.name in ("README.md", "SUMMARY.md") else path


def relink(text: str, source: Path, linked: set[Path]) -> str:
    """Points the links of the page `source` into the book, and adds their targets outside docs/ to `linked`."""

    def replace(match: re.Match[str]) -> str:
        if not match["path"]:
            return match[0]
        target = (source.parent / match["path"]).resolve()
        if not target.exists():
            sys.exit(f"{source.relative_to(ROOT)}: dead link: {match['path']}")
        if not target.is_relative_to(DOCS):
            linked.add(target)
        return "](" + os.path.relpath(book_path(target), book_path(source).parent)

    return CODE_OR_LINK.sub(replace, text)


def as_markdown(source: Path) -> str:
    title = f"# `{source.relative_to(ROOT)}`\n\n"
    if source.is_dir():
        names = "".join(f"- `{path.name}`\n" for path in sorted(source.iterdir()))
        return f"{title}This folder of the repository contains:\n\n{names}"
    text = source.read_text(encoding="utf-8")
    return text if source.suffix == ".md" else f"{title}````{source.suffix[1:]}\n{text.rstrip()}\n````\n"


def chapters(items: list[Json]) -> Iterator[Json]:
    for item in items:
        if "Chapter" in item:
            yield item["Chapter"]
            yield from chapters(item["Chapter"]["sub_items"])


def new_chapter(name: str, path: Path, content: str, number: list[int], sub_items: list[Json]) -> Json:
    fields = {"name": name, "path": str(path), "content": content, "number": number}
    return {"Chapter": {**fields, "sub_items": sub_items, "parent_names": []}}


def decisions(number: list[int]) -> Iterator[Json]:
    for position, source in enumerate(sorted(DOCS.glob("adr/[0-9]*.md")), 1):
        text = source.read_text(encoding="utf-8")
        yield new_chapter(text.splitlines()[0].lstrip("# "), book_path(source), text, [*number, position], [])


def main() -> None:
    _context, book = json.load(sys.stdin.buffer)
    included: set[Path] = set()
    linked: set[Path] = set()
    for chapter in chapters(book["items"]):
        source = (DOCS / chapter["path"]).resolve()
        included.add(source)
        if source == DOCS / "adr/README.md":
            chapter["sub_items"] = list(decisions(chapter["number"]))
        chapter["path"] = str(book_path(source))
        chapter["content"] = relink(chapter["content"], source, linked)

    # The sidebar nests chapters by their numbers, which it does not show.
    number = len(book["items"])
    files: list[Json] = []
    index = "# Linked files\n\nThe files of the repository that this manual links to.\n\n"
    while linked - included:
        source = min(linked - included)
        included.add(source)
        name, content = str(source.relative_to(ROOT)), as_markdown(source)
        if source.suffix == ".md":
            content = relink(content, source, linked)
        files.append(new_chapter(name, book_path(source), content, [number, len(files) + 1], []))
        index += f"- [`{name}`]({book_path(source)})\n"
    book["items"] += [{"PartTitle": "Appendix"}, new_chapter("Linked files", Path("files.md"), index, [number], files)]
    json.dump(book, sys.stdout)


# mdBook first calls it with `supports RENDERER`, and takes exit code 0 for yes.
if __name__ == "__main__" and len(sys.argv) == 1:
    main()
