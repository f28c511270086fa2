"""An mdBook renderer that writes the manual as one text, `llms.txt`, beside the site's front page.

It leaves out the part for contributors and the appendix. Links are relative to the site's root.
"""

import json
import posixpath
import re
import sys
from collections.abc import Iterator
from pathlib import Path

from repository import CODE_OR_LINK, Json, chapters

FIRST_PART_LEFT_OUT = "Contribute"
MARKER_OR_PICTURE = re.compile(r"^ *(<!-- (not run|tested|file|generated)\b.*-->|<img .*>)\n", re.MULTILINE)


def url(page: str) -> str:
    return re.sub(r"\.md$", ".html", page)


def text_of(chapter: Json) -> str:
    def from_root(match: re.Match[str]) -> str:
        if not match["path"]:
            return match[0]
        return "](" + url(posixpath.normpath(posixpath.join(posixpath.dirname(chapter["path"]), match["path"])))

    text = CODE_OR_LINK.sub(from_root, MARKER_OR_PICTURE.sub("", chapter["content"]))
    title, _, body = text.replace("](#", f"]({url(chapter['path'])}#").partition("\n")
    return f"{title}\n\nSource: {url(chapter['path'])}\n{body.rstrip()}\n"


def pages(items: list[Json]) -> Iterator[Json]:
    end = items.index({"PartTitle": FIRST_PART_LEFT_OUT})
    return chapters(items[:end])


def main() -> None:
    context = json.load(sys.stdin.buffer)
    book = context["config"]["book"]
    parts = [f"# {book['title']}\n\n> {book['description']}. Each page follows in full.\n"]
    parts += map(text_of, pages(context["book"]["items"]))
    (Path(context["destination"]).parent / "html/llms.txt").write_text("\n".join(parts), encoding="utf-8")


if __name__ == "__main__":
    main()
