"""Writes one run of a model into as many messages as it needs."""

import base64
import re
import threading
import time
import uuid
from collections.abc import Callable
from dataclasses import dataclass, field, replace
from typing import Any, TypeVar

from .. import _generated as schemas
from ..errors import ConflictError, TertuliaError
from ..types import Event
from .chunks import DELTA_FIELDS, Chunk, omit, pick, to_json
from .job import Job
from .open_message import OpenMessage, Place
from .plan import Plan, temp_id_of

_T = TypeVar("_T")

# A model that never ends must not fill the conversation.
_MESSAGES_MAX = 64
# A larger chunk goes into a file. This size fits into an empty message, however much of it JSON escapes.
_CHUNK_BYTES = 24 * 1024
# A delta is cut into pieces, so that it can span messages.
_DELTA_PIECE = re.compile(".{1,1000}", re.DOTALL)
_STUB_FIELDS = ("type", "id", "toolCallId", "toolName", "dynamic", "approvalId", "transient", "preliminary")
_CLAIM_TIMEOUT_S = 15
_COMMIT_TIMEOUT_S = 120
_RETRY_S = 0.5


@dataclass(frozen=True)
class Ending:
    status: schemas.AnswerStatus
    approvals: list[schemas.Approval] = field(default_factory=list)


class AnswerWriter:
    """Its methods block, and must be called one at a time.

    It calls `abort` from any thread to end the run, with `None` for a stop.
    """

    def __init__(self, job: Job, plan: Plan, abort: Callable[[Exception | None], None]) -> None:
        self._job, self._abort, self._first_index = job, abort, plan.index
        question, after = plan.question, plan.kept[-1]["answer"]["index"] if plan.kept else None
        place = Place(question["id"], plan.index, after, plan.asked_at_ms, question.get("thread"), uuid.uuid4().hex)
        self._message = OpenMessage(job, place)
        # Whether the server has ended the answer, or another writer has it.
        self._is_lost = False
        # What separates the next text from the previous block.
        self._gap = ""

    def claim(self) -> bool:
        """Whether this writer has got the question. If so, it keeps it until `finish` or `close`."""
        if _retrying(_CLAIM_TIMEOUT_S, lambda: self._message.flush(claim=True)) == "taken":
            return False
        self._show(self._message)
        return True

    def _show(self, message: OpenMessage) -> None:
        def on_state(state: schemas.WriterState) -> None:
            # An earlier message is taken by this writer's own commit.
            if state == "taken" and message is self._message:
                self._is_lost = True
            if state == "stopping" or self._is_lost:
                self._abort(None)

        def show() -> None:
            try:
                message.show(on_state)
            except Exception as error:
                self._abort(error)

        threading.Thread(target=show, name="tertulia-deltas", daemon=True).start()

    def write(self, chunk: Chunk) -> None:
        kind = chunk["type"]
        if kind == "text-start" and self._message.has_text:
            self._gap = "\n\n"
        if name := DELTA_FIELDS.get(kind):
            for piece in _DELTA_PIECE.findall(chunk[name]) or [""]:
                text = ""
                if kind == "text-delta" and piece:
                    text, self._gap = self._gap + piece, ""
                self._add(chunk | {name: piece}, text)
        elif kind == "file" and (head := re.match("data:[^,]*;base64,", chunk["url"])):
            filename = chunk.get("filename") or "file." + re.sub(r"^[^/]*/|[+;].*", "", chunk["mediaType"])
            data = base64.b64decode(chunk["url"][head.end() :])
            self._add_file(omit(chunk, "url"), data, filename, chunk["mediaType"])
        elif len(data := to_json(chunk).encode()) > _CHUNK_BYTES:
            self._add_file(pick(chunk, *_STUB_FIELDS), data, "part.json", "application/json")
        else:
            self._add(chunk)

    def _add(self, chunk: Chunk, text: str = "") -> None:
        if not self._message.add(chunk, text):
            self._continue()
            if not self._message.add(chunk, text):
                raise ValueError(f"a chunk of the type {chunk['type']} is too large")

    def _add_file(self, stub: Chunk, data: bytes, filename: str, content_type: str) -> None:
        """Readers can fetch only the files of stored messages, so a file ends its message."""
        try:
            file = self._job.chat.upload(data, filename=filename, content_type=content_type, as_user=self._job.as_user)
        except TertuliaError as error:
            what = f"a {stub['type']} chunk of {len(data)} bytes could not be stored as a file ({error.detail})"
            error.detail = f"{what}: check the bucket and the key's scopes, or shorten it with a filter"
            raise
        self._add(stub | {"attachment": 0})
        self._message.attachments = [file]
        self._continue()

    def _continue(self) -> None:
        """Opens the next message first, so that a writer that dies in between still leaves an interrupted one."""
        full, index = self._message, self._message.place.index
        if index + 1 - self._first_index >= _MESSAGES_MAX:
            raise ValueError(f"an answer can fill at most {_MESSAGES_MAX} messages")
        following = OpenMessage(self._job, replace(full.place, index=index + 1, after=index))
        _retrying(_COMMIT_TIMEOUT_S, following.flush)
        self._message = following
        self._show(following)
        # Silent, so that the whole answer causes one notification.
        if self._commit(full, Ending("continued"), silent=True) is None:
            self._abort(None)

    def finish(self, ending: Ending) -> Event | None:
        """Commits the last message. Returns `None` if the answer is lost to this writer."""
        return None if self._is_lost else self._commit(self._message, ending)

    def close(self) -> None:
        """Gives up the claim. The server stores an unfinished answer as interrupted."""
        self._message.close()

    def _commit(self, message: OpenMessage, ending: Ending, **fields: Any) -> Event | None:
        job, place = self._job, message.place
        answer = {"index": place.index, "asked_at_ms": place.asked_at_ms, **vars(ending)}
        if place.after is not None:
            answer["after"] = place.after
        fields |= message.content() | {
            "conversation_id": job.conversation_id,
            "as_user": job.as_user,
            "temp_id": temp_id_of(place.question_id, place.index),
            "reply_to": place.question_id,
            "thread": place.thread,
            "attachments": message.attachments,
            "markdown": True,
            "answer": answer,
        }
        try:
            return _retrying(_COMMIT_TIMEOUT_S, lambda: job.chat.send(**fields))
        except ConflictError:
            return None
        finally:
            message.close()


def _retrying(timeout_s: float, attempt: Callable[[], _T]) -> _T:
    deadline = time.monotonic() + timeout_s
    while True:
        try:
            return attempt()
        except TertuliaError as error:
            if not error.retryable or time.monotonic() > deadline:
                raise
        time.sleep(_RETRY_S)
