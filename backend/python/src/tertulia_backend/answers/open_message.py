"""One message of an answer while it is written. Streaming it to the server also renews the writer's claim."""

import re
import threading
import time
import unicodedata
from collections.abc import Callable
from dataclasses import dataclass
from typing import Any, cast

from .. import _generated as schemas
from ..api import acting, conversation_path
from ..errors import ConflictError, TertuliaError
from ..types import Attachment
from .chunks import DELTA_FIELDS, LINE_END, Chunk, omit, to_json
from .job import Job

_CONTENT_BYTES = 16 * 1024
_PARTS_BYTES = 32 * 1024 - len(LINE_END) - 1
# The limit for text and parts together, encoded as JSON. It leaves room for other fields in a 64 KiB request.
_ENCODED_BYTES = 50 * 1024
# Above this size, a message ends at the next line break, because some clients show each message separately.
_NEARLY_FULL_BYTES = 14 * 1024
# Well within the 15 s after which the server ends a silent writer's claim.
_INTERVAL_S_MAX = 5
# An idle writer polls this often, because it learns of a stop only from the response to a request.
_POLL_S = 0.4
# Invisible characters other than control and format characters. The server refuses a text that is all invisible.
_INVISIBLE = re.compile(
    r"[\s\u034f\u115f\u1160\u17b4\u17b5\u180b-\u180f\u2065\u2800\u3164\ufe00-\ufe0f\uffa0\ufff0-\ufff8"
    r"\U000e0000-\U000e0fff]"
)


@dataclass(frozen=True)
class Place:
    """The fields that every request for a message repeats."""

    question_id: str
    index: int
    after: int | None
    asked_at_ms: int
    thread: str | None
    writer: str
    turn: dict[str, Any] | None


class OpenMessage:
    """One thread adds to it while another runs `show`."""

    def __init__(self, job: Job, place: Place) -> None:
        self.place = place
        self.attachments: list[Attachment] | None = None
        self._job = job
        # The text and the parts are one value, so that the other thread reads a matching pair.
        self._written = ("", "")
        self._offsets = (0, 0)
        self._encoded_bytes = 0
        # The start of the last line, while a delta can extend it.
        self._open_line = ""
        self._is_closed = False
        self._news = threading.Event()

    @property
    def has_text(self) -> bool:
        return bool(self._written[0])

    def add(self, chunk: Chunk, more_text: str) -> bool:
        """Adds a chunk or another line, and its text for `content`. Returns false if there is no room."""
        if field := DELTA_FIELDS.get(chunk.get("type", "")):
            start, rest = f'{to_json(omit(chunk, field))[:-1]},"{field}":"', to_json(chunk[field])[1:-1]
        else:
            start, rest = "", to_json(chunk) + "\n"
        more_parts = rest if start == self._open_line else self._line_end() + start + rest
        encoded_bytes = self._encoded_bytes + len(to_json(more_text + more_parts).encode()) - 2
        text, parts = self._written
        if more_text and text.endswith("\n") and len(text.encode()) > _NEARLY_FULL_BYTES:
            return False
        text, parts = text + more_text, parts + more_parts
        if len(text.encode()) > _CONTENT_BYTES or len(parts.encode()) > _PARTS_BYTES or encoded_bytes > _ENCODED_BYTES:
            return False
        self._written, self._open_line, self._encoded_bytes = (text, parts), start, encoded_bytes
        self._news.set()
        return True

    def _line_end(self) -> str:
        return f"{LINE_END}\n" if self._open_line else ""

    def content(self) -> dict[str, Any]:
        """The fields of the message to commit."""
        text, parts = self._written
        is_blank = all(_INVISIBLE.match(it) or unicodedata.category(it) in ("Cc", "Cf") for it in text)
        return {"content": None if is_blank else text, "parts": parts + self._line_end() or None}

    def flush(self, *, claim: bool = False, read_seq: int | None = None) -> schemas.WriterState:
        (text, parts), (offset, parts_offset), job = self._written, self._offsets, self._job
        news = {"offset": offset, "text": text[offset:], "parts_offset": parts_offset, "parts": parts[parts_offset:]}
        path = f"{conversation_path(job.conversation_id)}/answers"
        turn = self.place.turn and self.place.turn | {"read_seq": read_seq}
        try:
            body = {**vars(self.place), "turn": turn, "claim": claim, **news}
            progress = job.live._call("POST", path, acting(job.as_user), body)
        except ConflictError:
            if self._offsets == (0, 0):
                raise
            # The conversation has moved to a node that lacks the text so far, so send everything again.
            self._offsets = (0, 0)
            return self.flush()
        self._offsets = (len(text), len(parts))
        if (secret := progress.get("memory_secret")) and secret not in job.secrets:
            job.secrets.insert(-1, secret)
        return cast(schemas.WriterState, progress["state"])

    def show(self, on_state: Callable[[schemas.WriterState], None]) -> None:
        """Streams added content to the server until `close`. Retries during an outage, and raises any other error."""
        while True:
            self._news.wait(_POLL_S)
            self._news.clear()
            if self._is_closed:
                return
            next_at = time.monotonic() + min(self._job.delta_interval_s, _INTERVAL_S_MAX)
            try:
                on_state(self.flush())
            except TertuliaError as error:
                if not error.retryable:
                    raise
                next_at = time.monotonic() + _POLL_S
                self._news.set()
            time.sleep(max(0, next_at - time.monotonic()))

    def close(self) -> None:
        self._is_closed = True
        self._news.set()
