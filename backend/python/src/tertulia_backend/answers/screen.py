"""Splits a model's chunks into what readers get and what only the model remembers, and follows its tool calls."""

import json
import logging
import re
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from typing import Any, Literal

from .allowed import allowed_of, private_fields_of
from .chunks import DELTA_FIELDS, Chunk, fold_chunks, pick, to_json
from .job import Job, resolved

# These chunk types bypass the filter, because readers need them to interpret the other chunks.
_UNFILTERED = re.compile(r"(start|finish|reset)-step|(text|reasoning)-(start|end)|tool-approval-\w+|tool-output-denied")
_BLOCK = re.compile("(text|reasoning)-(start|delta|end)")
_NULLABLE = ("input", "output", "data")
_log = logging.getLogger("tertulia_backend")


@dataclass(frozen=True)
class Split:
    shown: Chunk | None
    kept: Chunk | None = None
    """The model gets this chunk after `shown`. For a tool call, it gets this chunk instead."""


@dataclass
class ToolCall:
    name: str
    input: Any
    is_shown: bool = True
    is_altered: bool = False
    """Whether the filter changed the call's name or input."""
    is_pending: bool = False
    """It has neither a result nor a request for approval."""
    is_running: bool = False
    """Whether this run still expects the call's final result."""
    is_approved: bool = False


class ChunkScreen:
    def __init__(self, job: Job, earlier: Sequence[Chunk], carried: Sequence[Chunk]) -> None:
        """`earlier` are the chunks that this run continues, and `carried` those with which it begins."""
        self.awaited: dict[str, ToolCall] = {}
        """The calls that wait, by the id of their approval."""
        self.status: Literal["failed", "stopped"] | None = None
        """If the stream itself has reported that."""
        self._job = job
        inputs = (it for it in earlier if it["type"] == "tool-input-available")
        self._calls = {it["toolCallId"]: ToolCall(it["toolName"], it.get("input")) for it in inputs}
        for chunk in carried:
            if chunk["type"] == "tool-approval-request":
                self.awaited[chunk["approvalId"]] = self._calls[chunk["toolCallId"]]
        for part in () if self.awaited else fold_chunks([*earlier, *carried])["parts"]:
            call = self._calls.get(part.get("toolCallId", ""))
            if call and part["state"] == "approval-responded" and part["approval"].get("approved"):
                call.is_running = call.is_approved = True

    @property
    def running(self) -> list[ToolCall]:
        """The calls whose results are still expected."""
        return [it for it in self._calls.values() if it.is_running]

    async def admit(self, value: object) -> Split:
        chunk = _chunk_of(value)
        kind = chunk["type"]
        if kind == "error":
            self.status = "failed"
        elif kind == "abort":
            self.status = self.status or "stopped"
        if (allowed := allowed_of(chunk, reasoning=self._job.reasoning, tool_errors=self._job.tool_errors)) is None:
            # Pydantic AI's `done` stands for the end of an HTTP response.
            return Split(None, None if kind == "done" else chunk)
        hidden = private_fields_of(chunk, allowed)
        if kind.startswith("tool-"):
            return self._split(chunk, await self._admit_tool(allowed), hidden)
        shown, block = await self._filter(allowed, None), _BLOCK.fullmatch(kind)
        if not hidden or not (block or kind == "finish-step"):
            return Split(shown)
        if block and block[2] != "end":
            return Split(shown, hidden | {"type": f"{block[1]}-delta", "id": chunk.get("id"), "delta": ""})
        return Split(shown, chunk)

    def finish(self) -> None:
        """Raises if the run has left a tool call to the client."""
        call = next((it for it in self._calls.values() if it.is_pending), None)
        if call and not self.status and not self.awaited:
            raise TypeError(
                f"the tool {call.name} has no result: client-side tools are not supported, "
                "and Pydantic AI's adapter needs sdk_version=6 or later to ask for approval"
            )

    def _split(self, chunk: Chunk, shown: Chunk | None, hidden: dict[str, Any]) -> Split:
        kind = chunk["type"]
        if chunk.get("preliminary") or kind == "tool-input-delta" or (kind == "tool-input-start" and not shown):
            return Split(shown)
        kept = chunk if self._job.keep_filtered else shown and shown | hidden
        return Split(shown, None if kept == shown else kept)

    async def _admit_tool(self, chunk: Chunk) -> Chunk | None:
        kind, call_id, approval_id = chunk["type"], chunk.get("toolCallId", ""), chunk.get("approvalId", "")
        # The filter cannot judge a partial input, so with a filter, inputs are not streamed.
        if kind in ("tool-input-start", "tool-input-delta"):
            return None if self._job.filter else chunk
        if kind.startswith("tool-input-"):
            shown, before = await self._filter(chunk, chunk["toolName"]), self._calls.get(call_id)
            is_pending = kind == "tool-input-available" and not chunk.get("providerExecuted")
            self._calls[call_id] = ToolCall(
                chunk["toolName"],
                chunk.get("input"),
                is_shown=shown is not None,
                is_altered=pick(shown or {}, "toolName", "input") != pick(chunk, "toolName", "input"),
                is_pending=is_pending,
                is_running=is_pending,
                # Some libraries repeat the input of an approved call when they run it.
                is_approved=bool(before and before.is_running and before.is_approved),
            )
            return shown
        call = self._calls.get(call_id) or self.awaited.get(approval_id)
        if call is None:
            return None
        call.is_pending, call.is_running = False, bool(chunk.get("preliminary") or chunk.get("approved"))
        call.is_approved |= bool(chunk.get("approved"))
        if kind == "tool-approval-response":
            self.awaited.pop(approval_id, None)
        elif kind == "tool-approval-request":
            if call.is_altered:
                # The call runs later with the stored input, which is also what its approver sees.
                if not chunk.get("isAutomatic"):
                    raise TypeError(f"the filter must not change the input of {call.name}, which needs approval")
                chunk = pick(chunk, "type", "toolCallId", "approvalId", "isAutomatic")
            self.awaited[approval_id] = call
        if not call.is_shown:
            return None
        blank: Chunk = {"errorText": ""} if kind == "tool-output-error" else {"output": None}
        return await self._filter(chunk, call.name) or pick(chunk, "type", "toolCallId", "preliminary") | blank

    async def _filter(self, chunk: Chunk, tool_name: str | None) -> Chunk | None:
        if self._job.filter is None or _UNFILTERED.fullmatch(chunk["type"]):
            return chunk
        copy = _chunk_of(chunk)
        result = await resolved(self._job.filter(copy, tool_name))
        return _chunk_of(copy if result is True else result) if result else None


def _chunk_of(value: object) -> Chunk:
    """A checked copy, because the model's library still uses the original's values."""
    chunk: Chunk = {}
    if isinstance(value, Mapping):
        chunk = json.loads(to_json(dict(value)))
    elif dump := getattr(value, "model_dump_json", None):
        chunk = json.loads(dump(by_alias=True))
        if chunk.get("type") == "error":
            # Pydantic AI sends the text of any exception, which is not meant for the readers.
            _log.error("the model's run has failed: %s", chunk.get("errorText"))
            chunk["errorText"] = "An error occurred."
    kind = chunk.get("type")
    if not isinstance(kind, str) or (kind in DELTA_FIELDS and not isinstance(chunk.get(DELTA_FIELDS[kind]), str)):
        raise TypeError("expected the chunks of a UI message stream, as `VercelAIAdapter.run_stream` yields them")
    return {name: field for name, field in chunk.items() if field is not None or name in _NULLABLE}
