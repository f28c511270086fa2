"""The arguments of one call of `Tertulia.answer`, and those of its callbacks."""

import hashlib
import inspect
import json
from collections.abc import AsyncIterable, Awaitable, Callable, Iterable, Mapping
from dataclasses import dataclass
from typing import TYPE_CHECKING, Any, Protocol, TypeVar

from ..api import Api
from ..ids import APP, UserId, user_text
from ..types import Event
from .chunks import Chunk

if TYPE_CHECKING:
    from ..client import Tertulia

_T = TypeVar("_T")


@dataclass(frozen=True)
class AnswerRun:
    """What one run of a model needs."""

    question: Event
    messages: list[Any]
    """The conversation up to the question as `UIMessage` dicts, and the answer so far after an approval."""
    agent_id: str

    def idempotency_key(self, *values: object) -> str:
        """The same for the same question and JSON values, in every attempt."""
        named = [self.question["id"], self.agent_id, *values]
        text = json.dumps(named, ensure_ascii=False, separators=(",", ":"), sort_keys=True)
        return hashlib.sha256(text.encode()).hexdigest()[:32]


@dataclass(frozen=True)
class ApprovalRequest:
    """A tool call that needs approval."""

    tool_name: str
    input: Any
    question: Event


class ChunkModel(Protocol):
    """A chunk as a Pydantic model."""

    def model_dump_json(self, *, by_alias: bool) -> str: ...


Chunks = AsyncIterable[Mapping[str, Any] | ChunkModel]
Respond = Callable[[AnswerRun], Chunks | Awaitable[Chunks]]
Filter = Callable[[Chunk, str | None], Chunk | bool | Awaitable[Chunk | bool | None] | None]
Approvers = Iterable[UserId] | Callable[[ApprovalRequest], Iterable[UserId] | Awaitable[Iterable[UserId]]]


@dataclass(frozen=True, kw_only=True)
class Job:
    chat: "Tertulia"
    live: Api
    """Does not retry."""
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

    @property
    def agent(self) -> str:
        return APP if self.as_user is None else user_text(self.as_user)


async def resolved(result: _T | Awaitable[_T]) -> _T:
    """The result of a callback that may be async."""
    return await result if inspect.isawaitable(result) else result
