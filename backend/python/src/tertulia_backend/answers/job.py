"""The arguments of one call of `Tertulia.answer`, and those of its callbacks."""

import hashlib
import inspect
import json
from collections.abc import AsyncIterable, Awaitable, Callable, Iterable, Mapping, Sequence
from dataclasses import dataclass, field
from typing import TYPE_CHECKING, Any, Literal, Protocol, TypeVar

from ..api import Api
from ..ids import APP, UserId, user_text
from ..types import Event
from .chunks import Chunk

if TYPE_CHECKING:
    from ..client import Tertulia

_T = TypeVar("_T")

FILE_TYPES = ("image/png", "image/jpeg", "image/gif", "image/webp", "application/pdf", "text/plain")


@dataclass(frozen=True)
class AnswerRun:
    """What one run of a model needs."""

    question: Event
    messages: list[Any]
    """The conversation up to the end of the turn as `UIMessage` dicts, and the answer so far after an approval."""
    agent_id: str
    turn_id: str | None = None
    """The id of the turn's first message, which is by default the question."""

    def idempotency_key(self, *values: object) -> str:
        """A key that is the same for the same JSON values throughout a turn, in every attempt."""
        named = [self.turn_id or self.question["id"], self.agent_id, *values]
        text = json.dumps(named, ensure_ascii=False, separators=(",", ":"), sort_keys=True)
        return hashlib.sha256(text.encode()).hexdigest()[:32]


@dataclass(frozen=True)
class ApprovalRequest:
    """A tool call that needs approval."""

    tool_name: str
    input: Any
    question: Event


@dataclass(frozen=True)
class SummaryRequest:
    """Messages that no longer fit into the context, and the summary of those before them."""

    messages: list[Any]
    summary: str | None


class ChunkModel(Protocol):
    """A chunk as a Pydantic model."""

    def model_dump_json(self, *, by_alias: bool) -> str: ...


Chunks = AsyncIterable[Mapping[str, Any] | ChunkModel]
Respond = Callable[[AnswerRun], Chunks | Awaitable[Chunks]]
Filter = Callable[[Chunk, str | None], Chunk | bool | Awaitable[Chunk | bool | None] | None]
Overlap = Literal["replace", "wait", "parallel"]
Summarize = Callable[[SummaryRequest], str | Awaitable[str]]
Speaker = Callable[[str, str | None], str | Awaitable[str | None] | None]
"""Takes a user's id and name."""
Approvers = Iterable[UserId] | Callable[[ApprovalRequest], Iterable[UserId] | Awaitable[Iterable[UserId]]]


@dataclass(frozen=True, kw_only=True)
class Job:
    chat: "Tertulia"
    live: Api
    """Like `api`, but without retries."""
    conversation_id: str
    respond: Respond
    as_user: UserId | None
    filter: Filter | None
    reasoning: bool
    tool_errors: bool
    approvers: Approvers
    approval_timeout_s: float
    idle_timeout_s: float
    history: int
    keep_filtered: bool
    stop_timeout_s: float
    overlap: Overlap
    burst_s: float
    context_tokens: int
    summarize: Summarize | None
    whole_history: bool
    speaker: Speaker | None
    file_types: Sequence[str]
    file_bytes: int
    # The app's own, then the cluster's once a claim has returned it, and last the API key.
    secrets: list[str] = field(repr=False)
    delta_interval_s: float

    @property
    def agent(self) -> str:
        return APP if self.as_user is None else user_text(self.as_user)


async def resolved(result: _T | Awaitable[_T]) -> _T:
    """The result of a callback that may be async."""
    return await result if inspect.isawaitable(result) else result
