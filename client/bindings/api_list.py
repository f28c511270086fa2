#!/usr/bin/env python3
"""Writes docs/reference/client-api.md from the exported items of src/ and their doc comments. With --check, only compares.

It reads the sources as rustfmt lays them out. tests/cluster/tests/clients/bindings.rs checks that the result has every call and type
that UniFFI generates. A comment `// --- Title ---` in an exported `impl` starts a section.
"""

import re
import sys
from collections.abc import Iterator
from pathlib import Path
from typing import NamedTuple

SOURCES = Path(__file__).resolve().parent / "src"
PAGE = SOURCES.parents[2] / "docs/reference/client-api.md"
HEAD = """# Client API

Every call and type of the Python, Kotlin and Swift packages. [Client library](../build/client.md) is the guide.

<!-- Generated from the doc comments in client/bindings/src by client/bindings/api_list.py. Do not edit. -->

| here | Python | Kotlin | Swift |
|---|---|---|---|
| call or field `send_to` | `send_to` | `sendTo` | `sendTo` |
| enum value `RoleChanged` | `ROLE_CHANGED` | `ROLE_CHANGED` | `.roleChanged` |
| event `Typing` | `ChangeEvent.TYPING` | `ChangeEvent.Typing` | `.typing` |
| error `Offline` | `TertuliaError.Offline` | `TertuliaException.Offline` | `TertuliaError.Offline` |
| `T?`, `none` | `Optional[T]`, `None` | `T?`, `null` | `T?`, `nil` |
| `[T]` | `list[T]` | `List<T>` | `[T]` |
| `u64`, `i64` | `int` | `ULong`, `Long` | `UInt64`, `Int64` |

Times (`…_at_ms`) are milliseconds since 1970. A `message_id` is the local `Message.id`; all other ids of users, conversations and
events are strings.

The Rust crate has the same calls with typed ids; `cargo doc -p tertulia-client --open` shows them. These differ: `user` for
`user_id`, `set_stage` for `foreground`, `background` and `offline`, `devices` for `key_devices`, `forget_device` for
`forget_key_device`, one `sign_out` with an argument for the four, one `report` with a `ReportTarget` for the three, and `request` with a command of `protocol` for rooms and for the search on the server.
"""
ITEM = re.compile(r"^((?:///.*\n)*)((?:#\[.*\n)+)(?:pub )?(struct|enum|trait|impl|fn) (\w+)(.*;$|(?s:.*?)^\})", re.M)
CALL = re.compile(
    r"// --- (?P<title>.*) ---"
    r"|(?P<doc>(?:^ *///.*\n)*)(?P<attributes>(?:^ *#\[.*\n)*)^ *(?:pub )?fn (?P<name>\w+)"
    r"\((?P<arguments>[^)]*)\)(?: -> (?P<result>.*?))?(?: \{|;)$",
    re.M,
)
MEMBER = re.compile(r"((?:^    ///.*\n)*)(?:^    #\[uniffi\(default = (.*)\)\]\n)?^    (?:pub )?(\w+)(: .*| \{[^}]*\})?,$", re.M)
TYPES = [(r"Vec<u8>", "bytes"), (r"\bString\b", "string"), (r"\bSelf\b", "TertuliaClient"), (r"\bNone\b", "none")]
WRAPPERS = [(r"Vec<([^<>]*)>", r"[\1]"), (r"Option<([^<>]*)>", r"\1?"), (r"(?:Arc|Fallible)<(?:dyn )?([^<>]*)>", r"\1")]


class Item(NamedTuple):
    doc: str
    kind: str
    name: str
    body: str
    source: str


def prose(comment: str) -> str:
    return " ".join(line.strip().removeprefix("///").strip() for line in comment.splitlines())


def notation(rust: str) -> str:
    """Types as the table in HEAD has them, on one line."""
    text = " ".join(rust.split())
    for pattern, replacement in TYPES + WRAPPERS * 3:
        text = re.sub(pattern, replacement, text)
    return text


def exported() -> Iterator[Item]:
    for path in sorted(SOURCES.rglob("*.rs")):
        for found in ITEM.finditer(path.read_text()):
            doc, attributes, kind, name, body = found.groups()
            if "uniffi::" in attributes:
                yield Item(prose(doc), kind, name, body, found[0])


def calls(source: str) -> Iterator[str]:
    head = "\n| call | returns | |\n|---|---|---|"
    for index, call in enumerate(CALL.finditer(source)):
        if call["title"]:
            yield f"\n### {call['title']}\n{head}"
            continue
        if index == 0:
            yield head
        if not call["doc"]:
            sys.exit(f"{call['name']} has no doc comment")
        defaults = dict(re.findall(r"(\w+)( = [^,)]+)", call["attributes"]))
        arguments = [f"{name}: {kind}{defaults.get(name, '')}" for name, kind in re.findall(r"(\w+): ([^,]+)", call["arguments"])]
        result = notation(call["result"] or "()")
        returns = "" if result == "()" else f"`{result}`"
        yield f"| `{call['name']}({notation(', '.join(arguments))})` | {returns} | {prose(call['doc'])} |"


def members(item: Item) -> Iterator[str]:
    yield f"\n### `{item.name}`\n\n{item.doc}\n"
    yield "| field | type | |\n|---|---|---|" if item.kind == "struct" else "| value | |\n|---|---|"
    for doc, default, name, rest in MEMBER.findall(re.sub(r" *#\[error.*\n", "", item.body)):
        rest = notation(rest.strip(":{} ,\n"))
        if item.kind == "struct":
            yield f"| `{name}` | `{rest}{notation(default) and ' = ' + notation(default)}` | {prose(doc)} |"
        else:
            yield f"| `{name}{rest and f'({rest})'}` | {prose(doc)} |"


def page() -> str:
    items, lines = list(exported()), [HEAD.rstrip()]
    objects = [item for item in items if item.kind == "trait" or "uniffi::Object" in item.source]
    for owner in sorted(objects, key=lambda item: item.name != "TertuliaClient"):
        lines.append(f"\n## `{owner.name}`\n\n{owner.doc}")
        for item in items:
            if item.name == owner.name and item.kind in ("impl", "trait"):
                lines.extend(calls(item.body))
    lines.append("\n## Functions")
    lines.extend(calls("\n".join(item.source for item in items if item.kind == "fn")))
    lines.append("\n## Types")
    for item in sorted(items, key=lambda item: item.name):
        if item.kind in ("struct", "enum") and item not in objects:
            lines.extend(members(item))
    return "\n".join(lines).replace("|  |", "| |") + "\n"


if __name__ == "__main__":
    if sys.argv[1:] == []:
        PAGE.write_text(page())
    elif sys.argv[1:] != ["--check"]:
        sys.exit(__doc__)
    elif PAGE.read_text() != page():
        sys.exit("docs/reference/client-api.md is out of date: run client/bindings/api_list.py")
